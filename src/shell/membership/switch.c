// Switching over: from when on a cluster says and keeps what only its newest programs can read.
//
// A family that wants to speak a new language at home waits until everybody has learned it, and
// for that it sits down at one table: whoever sees all others there, and hears each of them speak
// it, says "from now on". Who was away is told at the door, and who has not learned it stays
// outside until he has.
//
//      waits       a member speaks older frames, by its program or by `frame_version`, or is away
//        | one node is linked with all members, and all of them speak the newest (gr_switch_look);
//        | or one that is past this says so (the fact SPOKEN, or its HELLO)
//        v
//      for good    IDENTITY has the newest format; then the node is told; HELLO says that older
//                  frames are not spoken
//
//   switch-1  New programs read what is new at any time. It is begun only by a node whose data
//       directory older programs refuse.
//   switch-2  Over every link the news goes ahead of whatever needs it: links that are there are
//       told before the node is, and a new one begins with a HELLO that says it. So who is given
//       what is new has written down that he was.
//   switch-3  Who is past it has no link to one who speaks only what is older.
//   switch-4  Who cannot write it down has no link at all until he can.
//   switch-5  A member that owns nothing and is taken for down is not waited for, unless a plan has
//       it.
//
// There is no way back. Until then any node may be replaced by the program before.
#include "shell/membership/switch.h"

#include <stdio.h>

#include "shell/inside.h"
#include "shell/os/log.h"
#include "wire/peer/frame.h"

bool gr_switch_is_over(const struct gr_server *server)
{
    return server->datadir.format >= GR_DATADIR_FORMAT;
}

static bool can_speak(const struct gr_server *server)
{
    return gr_identity_version(server) >= GR_FRAME_VERSION;
}

uint8_t gr_switch_spoken(const struct gr_server *server)
{
    return gr_switch_is_over(server) ? GR_FRAME_VERSION : GR_FRAME_VERSION_MIN;
}

bool gr_switch_awaits(const struct gr_server *server, uint16_t member)
{
    const struct gr_member *about = &server->roster.ring.member[member];
    if (!can_speak(server)) // its links do not show what the others could speak
        return member == 0;
    if (gr_switch_is_over(server) || about->gone ||
        gr_links_version(server, member) >= GR_FRAME_VERSION)
        return false;
    return !about->out || gr_talks_status(server, member) != GR_STATUS_DOWN ||
           gr_plan_has(server, about->id);
}

void gr_switch_look(struct gr_server *server)
{
    if (gr_switch_is_due(server))
        gr_switch_told(server);
    if (gr_switch_is_over(server) || server->node == NULL)
        return;
    for (uint16_t m = 0; m < server->roster.ring.member_count; m++)
        if (gr_switch_awaits(server, m))
            return;
    gr_switch_told(server);
}

static struct gr_fact spoken_fact(void)
{
    return gr_fact_make(GR_FACT_SPOKEN, 0, GR_FRAME_VERSION, gr_bytes(NULL, 0));
}

void gr_switch_told(struct gr_server *server)
{
    struct gr_fact fact = spoken_fact();
    if (gr_switch_is_over(server))
        return;
    (void)gr_talks_say(server, &fact);
    server->roster.news = true; // it may be known, and could not be written down
    (void)gr_roster_settle(server);
}

// switch-2.
static void tell_links(struct gr_server *server)
{
    struct gr_fact fact = spoken_fact();
    struct gr_talk talk = {.type = GR_TALK_FACTS, .id = 1, .fact_list = &fact, .fact_count = 1};
    for (uint16_t m = 1; m < server->links.count; m++)
        (void)gr_links_talk(server, m, &talk);
}

bool gr_switch_is_due(const struct gr_server *server)
{
    const struct gr_known *known = gr_facts_find(&server->talks.members.facts, GR_FACT_SPOKEN, 0);
    return known != NULL && known->version >= GR_FRAME_VERSION && !gr_switch_is_over(server) &&
           can_speak(server) &&
           !server->salvaging; // which writes IDENTITY too, and keeps its format
}

void gr_switch_take(struct gr_server *server)
{
    char why[GR_WHY_BYTES];
    if (gr_switch_is_due(server)) {
        if (gr_datadir_raise(&server->datadir, why, sizeof why) != GR_OK) {
            gr_log(GR_LOG_ERROR,
                "%s The cluster has upgraded its disk format; this node closes all peer "
                "connections until it can record the upgrade",
                why);
            return;
        }
        gr_log(GR_LOG_INFO,
            "all members support peer protocol version %d: the cluster has switched to the new "
            "protocol and disk format and refuses older releases, so a downgrade is not "
            "possible",
            GR_FRAME_VERSION);
        tell_links(server);
        if (server->storage != NULL)
            gr_storage_keep(server->storage);
    }
    struct gr_event event = {.type = GR_EVENT_SPOKEN, .spoken = gr_switch_spoken(server)};
    if (server->node != NULL && gr_node_config(server->node)->spoken < event.spoken)
        gr_turn_step(server, &event);
}

enum gr_err gr_switch_open(struct gr_server *server, char *ret_why, size_t why_size)
{
    if (gr_switch_is_due(server)) // it was heard, and the process ended
        return gr_datadir_raise(&server->datadir, ret_why, why_size);
    if (!gr_switch_is_over(server) || can_speak(server))
        return GR_OK;
    snprintf(ret_why, why_size,
        "frame_version is %u, but this cluster requires peer protocol version %d and does "
        "not allow a downgrade. Remove the setting.",
        gr_identity_version(server), GR_FRAME_VERSION);
    return GR_ERR_INVALID;
}
