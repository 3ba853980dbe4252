// Members: the table, and the way of messages to gossip.c and detector.c; see members.h.
//
//   members-1  Whoever was heard of has one place in the table, for as long as this node runs.
//   members-2  Whatever is said of this node that it did not say, and that is later than what it
//       said, is answered by itself: nobody else begins an incarnation of it (detector.c).
//   members-3  A store that was removed is refused for ever: no later version takes that back, and
//       no restart forgets it.
//   members-4  What time it is elsewhere counts only if the answer came at once: a message that lay
//       about, or a node that stood still, would make it earlier than it is.
//
// Source: §4.8.1. Owns: the table and the facts. Bounds: GR_MEMBERS_MAX members, GR_FACTS_MAX
// facts.
#include "core/members/members.h"

#include <string.h>

enum { ANSWER_MS_MAX = 2000 };

const char *gr_status_name(enum gr_status status)
{
    static const char *const name[GR_STATUS_COUNT] = {"alive", "suspect", "down"};
    gr_assert(status < GR_STATUS_COUNT);
    return name[status];
}

int gr_members_find(const struct gr_members *members, uint64_t id)
{
    for (uint16_t m = 0; m < members->count; m++)
        if (members->member[m] == id)
            return m;
    return -1;
}

// members-1.
void gr_members_meet(struct gr_members *members, uint64_t id)
{
    if (gr_members_find(members, id) >= 0 || members->count == GR_MEMBERS_MAX)
        return;
    if (members->count == members->capacity) {
        members->capacity = (uint16_t)GR_MAX(2 * members->capacity, 8);
        members->member =
            gr_hook_memory(members->member, members->capacity * sizeof *members->member);
        members->order = gr_hook_memory(members->order, members->capacity * sizeof *members->order);
    }
    gr_assert(members->count < members->capacity);
    members->member[members->count++] = id;
    gr_doubt_add_member(members);
}

bool gr_members_say(struct gr_members *members, const struct gr_fact *fact)
{
    if (!gr_facts_take(&members->facts, fact, true))
        return false;
    if (fact->kind == GR_FACT_MEMBER)
        gr_members_meet(members, fact->key);
    gr_gossip_fresh(members);
    members->host.learned(members->host.host, fact);
    gr_detector_learned(members, fact);
    return true;
}

void gr_members_load(struct gr_members *members, const struct gr_fact *fact)
{
    gr_assert(members->said == 0); // what comes later is news, and passed on: gr_members_say
    if (fact->kind == GR_FACT_BAN && !GR_RULE(members, FORGET_A_BAN))
        return;
    if (gr_facts_take(&members->facts, fact, false) && fact->kind == GR_FACT_MEMBER)
        gr_members_meet(members, fact->key);
}

enum gr_status gr_members_status(const struct gr_members *members, uint16_t member)
{
    gr_assert(member < members->count);
    const struct gr_known *known =
        gr_facts_find(&members->facts, GR_FACT_STATUS, members->member[member]);
    gr_assert(known == NULL || (known->version & 3) < GR_STATUS_COUNT);
    return known != NULL ? (enum gr_status)(known->version & 3) : GR_STATUS_ALIVE;
}

bool gr_members_bans(const struct gr_members *members, uint64_t store)
{
    return gr_facts_find(&members->facts, GR_FACT_BAN, store) != NULL; // members-3
}

uint64_t gr_members_next_id(struct gr_members *members)
{
    members->said = GR_MAX(members->said + 1, (uint64_t)members->now.ns);
    return members->said;
}

uint32_t gr_members_draw(
    struct gr_members *members, uint16_t but, uint16_t *ret_member, uint32_t max)
{
    gr_assert(but < members->count);
    uint32_t count = 0;
    if (members->count < 2)
        return 0;
    // At random, and a few times more often than is needed: where nearly all are down, or there are
    // few, it may find fewer than there are.
    uint32_t others = members->count - 1u;
    for (uint32_t i = 0; i < 4 * max && count < max; i++) {
        uint16_t m = (uint16_t)(1 + gr_random_below(&members->random, others));
        bool taken = m == but || gr_members_status(members, m) == GR_STATUS_DOWN;
        for (uint32_t k = 0; k < count; k++)
            taken = taken || ret_member[k] == m;
        if (!taken)
            ret_member[count++] = m;
    }
    gr_assert(count <= others); // no one twice
    return count;
}

void gr_members_init(struct gr_members *members, const struct gr_members_config *config,
    const struct gr_members_host *host, struct gr_instant now)
{
    gr_assert(config->self > 0 && config->self <= GR_MEMBER_ID_MAX);
    gr_assert(now.ns >= 0); // ids of messages are made of it
    *members = (struct gr_members){.config = *config, .host = *host, .now = now};
    gr_random_init(&members->random, config->seed);
    members->flush_at = GR_NEVER;
    gr_time_init(&members->time, now, host->clock(host->host), config->canary);
    gr_doubt_init(&members->doubt);
    gr_members_meet(members, config->self);
    gr_detector_init(members);
}

void gr_members_deinit(struct gr_members *members)
{
    gr_assert(members->count <= members->capacity);
    gr_facts_deinit(&members->facts);
    gr_time_deinit(&members->time);
    gr_hook_memory(members->doubt.peer, 0);
    gr_hook_memory(members->member, 0);
    gr_hook_memory(members->order, 0);
    gr_hook_memory(members->suspicion, 0);
    *members = (struct gr_members){0};
}

static void look_at_clock(struct gr_members *members)
{
    gr_time_look(&members->time, members->now, members->host.clock(members->host.host));
    gr_doubt_look(members);
}

// True: a doubt has just begun, and all members have been asked for the time.
static bool ask_if_new_doubt(struct gr_members *members, bool had_doubt)
{
    bool is_new = members->doubt.is_open && !had_doubt;
    for (uint16_t m = 1; is_new && m < members->count; m++)
        members->doubt.peer[m].is_awaited &= gr_members_greet(members, m, members->now);
    return is_new;
}

bool gr_members_examine_time(
    struct gr_members *members, uint16_t member, struct gr_wall sent, struct gr_instant now)
{
    gr_assert(now.ns >= members->now.ns);
    members->now = now;
    bool had_doubt = members->doubt.is_open;
    gr_doubt_examine(members, member, sent);
    return ask_if_new_doubt(members, had_doubt);
}

// members-4.
static void on_time(struct gr_members *members, uint16_t from, const struct gr_talk *message)
{
    uint64_t now = (uint64_t)members->now.ns;
    if (message->id > now || now - message->id > (uint64_t)gr_span_ms(ANSWER_MS_MAX).ns)
        return;
    struct gr_instant asked = {(int64_t)message->id};
    bool had_doubt = members->doubt.is_open;
    gr_doubt_hear(members, from, &message->told, asked);
    (void)ask_if_new_doubt(members, had_doubt);
    gr_time_hear(&members->time, &message->told, asked, members->now);
    look_at_clock(members);
}

void gr_members_on_message(
    struct gr_members *members, uint16_t from, const struct gr_talk *message, struct gr_instant now)
{
    gr_assert(from > 0 && from < members->count);
    gr_assert(now.ns >= members->now.ns);
    members->now = now;
    if (message->type == GR_TALK_HEADS || message->type == GR_TALK_FACTS)
        gr_gossip_on_message(members, from, message);
    else if (message->type == GR_TALK_TIME)
        on_time(members, from, message);
    else
        gr_detector_on_message(members, from, message);
}

void gr_members_tick(struct gr_members *members, struct gr_instant now)
{
    gr_assert(now.ns >= members->now.ns);
    members->now = now;
    look_at_clock(members);
    gr_gossip_tick(members);
    gr_detector_tick(members);
    gr_assert(gr_members_deadline(members).ns > now.ns); // or the next tick would be wanted at once
}

struct gr_instant gr_members_deadline(const struct gr_members *members)
{
    struct gr_instant at = members->flush_at;
    at.ns = GR_MIN(at.ns, members->probe_at.ns);
    at.ns = GR_MIN(at.ns, members->relay_at.ns);
    at.ns = GR_MIN(at.ns, members->doubt.until.ns);
    return at;
}
