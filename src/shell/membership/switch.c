// The upgrade switchover: the point from which a cluster sends and stores formats that only the
// newest release can read.
//
// The cluster switches over when one node is connected to all members and all of them support the
// newest peer protocol version. A member that was down learns of the switchover when it reconnects.
// A member that lacks the new version is refused until it is upgraded.
//
//      waiting     a member is down, or uses an older peer protocol version because of its
//        |         release or its `frame_version` setting
//        |
//        | one node is connected to all members and all use the newest version (gr_switch_look),
//        | or a node that has switched over says so (the metadata entry SPOKEN, or its HELLO)
//        v
//      switched    IDENTITY gets the newest format; then the node is notified; HELLO announces
//                  that older versions are not supported
//
//   switch-1  A new release can always read the new formats. A node starts to produce them only
//       when older releases refuse its data directory.
//   switch-2  On every link, the switchover announcement precedes all messages that depend on it.
//       Existing links are notified before the node is, and a new link starts with a HELLO that
//       carries the announcement. If its HELLO was sent earlier, the link is notified when it comes up.
//       A node that receives a new format has therefore already recorded the switchover.
//   switch-3  A node that has switched over has no link to a node that supports only older
//       versions.
//   switch-4  A node that cannot record the switchover has no links until it can.
//   switch-5  The cluster does not wait for a member that owns no partitions and is marked as down,
//       unless a staged plan includes it.
//   switch-6  A node always uses the formats of the oldest peer protocol version that it supports. It
//       therefore raises an older directory before it writes to the store. Its HELLO excludes earlier
//       versions, which makes a peer record the switchover to that version before the first message.
//
// The switchover is irreversible. Before it, any node can be downgraded to the previous release.
#include "shell/membership/switch.h"

#include <stdio.h>

#include "shell/inside.h"
#include "shell/os/log.h"
#include "wire/peer/frame.h"

// This node has recorded the switchover.
static bool is_over(const struct gr_server *server)
{
    return server->datadir.format >= GR_DATADIR_FORMAT;
}

static bool can_speak(const struct gr_server *server)
{
    return gr_identity_version(server) >= GR_FRAME_VERSION;
}

uint8_t gr_switch_spoken(const struct gr_server *server)
{
    return is_over(server) ? GR_FRAME_VERSION : GR_FRAME_VERSION_MIN;
}

bool gr_switch_awaits(const struct gr_server *server, uint16_t member)
{
    const struct gr_member *about = &server->roster.ring.member[member];
    if (!can_speak(server)) // its links do not show what the others could speak
        return member == 0;
    if (is_over(server) || about->gone || gr_links_version(server, member) >= GR_FRAME_VERSION)
        return false;
    return !about->out || gr_talks_status(server, member) != GR_STATUS_DOWN ||
           gr_plan_has(server, about->id);
}

bool gr_switch_is_possible(const struct gr_server *server)
{
    if (is_over(server) || server->node == NULL)
        return false;
    for (uint16_t m = 0; m < server->roster.ring.member_count; m++)
        if (gr_switch_awaits(server, m))
            return false;
    return true;
}

void gr_switch_look(struct gr_server *server)
{
    if (gr_switch_is_due(server))
        gr_switch_told(server);
    if (gr_switch_is_possible(server))
        gr_switch_told(server);
}

static struct gr_fact spoken_fact(void)
{
    return gr_fact_make(GR_FACT_SPOKEN, 0, GR_FRAME_VERSION, gr_bytes(NULL, 0));
}

void gr_switch_told(struct gr_server *server)
{
    struct gr_fact fact = spoken_fact();
    if (is_over(server))
        return;
    (void)gr_talks_say(server, &fact);
    server->roster.news = true; // it may be known, and could not be written down
    (void)gr_roster_settle(server);
}

void gr_switch_announce(struct gr_server *server, uint16_t member)
{
    struct gr_fact fact = spoken_fact();
    struct gr_talk talk = {.type = GR_TALK_FACTS, .id = 1, .fact_list = &fact, .fact_count = 1};
    (void)gr_links_talk(server, member, &talk);
}

bool gr_switch_is_due(const struct gr_server *server)
{
    const struct gr_known *known = gr_facts_find(&server->talks.members.facts, GR_FACT_SPOKEN, 0);
    return known != NULL && known->version >= GR_FRAME_VERSION && !is_over(server) &&
           can_speak(server) &&
           !server->salvaging; // which writes IDENTITY too, and keeps its format
}

void gr_switch_take(struct gr_server *server)
{
    char why[GR_WHY_BYTES];
    if (gr_switch_is_due(server)) {
        if (gr_datadir_raise(&server->datadir, GR_DATADIR_FORMAT, why, sizeof why) != GR_OK) {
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
        for (uint16_t m = 1; m < server->links.count; m++)
            gr_switch_announce(server, m);
    }
    struct gr_event event = {.type = GR_EVENT_SPOKEN, .spoken = gr_switch_spoken(server)};
    if (server->node == NULL || gr_node_config(server->node)->spoken >= event.spoken)
        return;
    if (event.spoken >= GR_SPOKEN_REDO_LOG)
        gr_store_begin_log(gr_storage_store(server->storage));
    gr_turn_step(server, &event);
}

// switch-6.
static enum gr_err raise_older(struct gr_datadir *datadir, char *ret_why, size_t why_size)
{
    int format = (int)datadir->format;
    enum gr_err err = gr_datadir_raise(datadir, GR_DATADIR_FORMAT_BASE, ret_why, why_size);
    if (err == GR_OK)
        gr_log(GR_LOG_WARN,
            "the data directory was upgraded from format %d to %d: releases before 0.5.0 cannot open "
            "it, and members that run them are refused",
            format, GR_DATADIR_FORMAT_BASE);
    return err;
}

enum gr_err gr_switch_open(struct gr_server *server, char *ret_why, size_t why_size)
{
    if (gr_switch_is_due(server)) // it was heard, and the process ended
        return gr_datadir_raise(&server->datadir, GR_DATADIR_FORMAT, ret_why, why_size);
    if (server->datadir.format < GR_DATADIR_FORMAT_BASE)
        return raise_older(&server->datadir, ret_why, why_size);
    if (!is_over(server) || can_speak(server))
        return GR_OK;
    snprintf(ret_why, why_size,
        "frame_version is %u, but this cluster requires peer protocol version %d and does "
        "not allow a downgrade. Remove the setting.",
        gr_identity_version(server), GR_FRAME_VERSION);
    return GR_ERR_INVALID;
}
