// Version-vector pruning: decides which actors are retired and which actor this node writes as
// (core/replica/horizon.c). The code calls retiring actors "calling in".
//
//   called-1  An actor consists of its store ID, a number and 32 random bits. The number is the
//       time in seconds, or higher (horizon-7).
//   called-2  HELLO carries the node's retirement number. It also distinguishes "no actor is
//       retired" from "unknown".
//   called-3  A retirement number is saved in the FACTS file before the node receives it and
//       reports it.
//   called-4  Writes get their dots from a partition's owners, and from nodes that reached no
//       owner. A node starts a pruning round if it holds a partition whose clock has at least two
//       more actors than the partition has owners, or if it has assigned a dot to a write that
//       never arrives, or if it has flush watermarks to collect. The round retires the actors older than `horizon_interval`. It starts no
//       sooner than that interval after the previous round, and only when that round is complete.
//   called-5  If other members know a later incarnation of a store than the store itself does, the
//       store was restored from a copy or two processes run from it. A write that only one of the
//       copies accepted must not count as seen by any node. The member's pruning progress reports
//       (words) are therefore ignored for as long as it uses that store. shell/restored.c ends that.
//
// Owns: the cluster metadata entries CALLED, WORD and TWICE.
#include <string.h>
#include <sys/random.h>

#include "shell/inside.h"
#include "shell/os/log.h"
#include "wire/peer/layout.h"

#define CALLED_MAX      ((uint64_t)4200000000) // in the year 2103: what comes behind has room
#define NUMBER_OF(when) ((uint64_t)GR_MAX((when).ms, (int64_t)0) / 1000)

// ---- actors ------------------------------------------------------------------------------------

static uint64_t known_number(const struct gr_server *server)
{
    const struct gr_known *known = gr_facts_find(&server->talks.members.facts, GR_FACT_CALLED, 0);
    return known == NULL ? 0 : GR_MIN(known->version, CALLED_MAX);
}

// called-1, called-2.
static struct gr_actor next_actor(const struct gr_server *server)
{
    const struct gr_called *called = &server->called;
    uint64_t over = known_number(server); // also if it could not be written down yet
    uint32_t bits = 0;
    gr_assert(getrandom(&bits, sizeof(bits), 0) == (ssize_t)sizeof(bits));
    uint64_t now = NUMBER_OF(gr_talks_time(server));
    uint64_t number = GR_MIN(gr_actor_next(over, now, called->knows), UINT32_MAX);
    gr_assert(number > called->number);
    return (struct gr_actor){server->datadir.store_id, number << 32 | bits};
}

static void sign_anew(struct gr_server *server)
{
    if (server->node == NULL)
        return;
    server->actor = next_actor(server);
    gr_storage_sign(server->storage, server->actor);
    struct gr_event event = {
        .type = GR_EVENT_CALLED, .number = server->called.number, .actor = server->actor};
    gr_turn_step(server, &event);
}

// ---- what was called ---------------------------------------------------------------------------

static void call_in(struct gr_server *server, uint64_t number)
{
    struct gr_fact fact = gr_fact_make(GR_FACT_CALLED, 0, number, gr_bytes(NULL, 0));
    (void)gr_talks_say(server, &fact);
}

// called-3. True: there was news, and this node signs as another one.
static bool take_number(struct gr_server *server)
{
    struct gr_called *called = &server->called;
    char why[GR_WHY_BYTES];
    uint64_t number = known_number(server);
    if (number <= called->number)
        return false;
    if (gr_roster_save_now(server, why, sizeof(why)) != GR_OK) {
        if (!called->said)
            gr_log(GR_LOG_ERROR,
                "%s Version-vector pruning is paused until cluster metadata can be saved", why);
        called->said = true;
        return false; // gr_called_look tries again
    }
    called->said = false;
    called->number = number;
    called->at_ms = uv_now(&server->loop);
    sign_anew(server);
    return true;
}

void gr_called_begin(struct gr_server *server)
{
    struct gr_called *called = &server->called;
    *called = (struct gr_called){.number = known_number(server),
        .at_ms = uv_now(&server->loop),
        .knows = server->roster.ring.member_count == 1, // called-2: nobody else could tell
        .any_news = true};
    memset(called->news, true, sizeof(called->news));
    server->actor = next_actor(server);
}

// called-5. Runs are counted in the store itself and made durable before their first write: so a
// store that others know in a later run, or in another one of the same number, was put back to what
// it once was, or stands elsewhere a second time. Its actors are new all the same: nothing is lost.
static void look_at_run(struct gr_server *server, const struct gr_handshake_peer *other)
{
    uint64_t own = server->this_run;
    if (other->seen == own || other->seen >> 32 < own >> 32)
        return;
    if (server->outrun == 0)
        gr_log(GR_LOG_WARN,
            "this data directory is older than the cluster's record of it: %s has seen "
            "incarnation %u of store %016llx, but this is incarnation %u. Either it was "
            "restored from a backup, or a copy of it is in use elsewhere. Missing data is "
            "repaired from the other replicas",
            other->name, (unsigned)(other->seen >> 32),
            (unsigned long long)server->datadir.store_id, (unsigned)(own >> 32));
    server->outrun = GR_MAX(server->outrun, other->seen);
    if (!server->called.is_old_copy) // Its votes on strict writes may have been forgotten.
        gr_turn_step(server, &(struct gr_event){.type = GR_EVENT_OLD_COPY});
    server->called.is_old_copy = true;
    struct gr_fact fact =
        gr_fact_make(GR_FACT_TWICE, server->datadir.store_id, 1, gr_bytes(NULL, 0));
    // It is on the disk before anybody can take the next run of this store for the one that follows.
    char why[GR_WHY_BYTES];
    if (gr_talks_say(server, &fact) && gr_roster_save_now(server, why, sizeof(why)) != GR_OK)
        gr_log(GR_LOG_ERROR, "%s", why);
}

void gr_called_greeted(
    struct gr_server *server, uint16_t member, const struct gr_handshake_peer *other)
{
    look_at_run(server, other);
    uint64_t number = other->called;
    struct gr_called *called = &server->called;
    bool all = true;
    called->met[member] = true;
    called->greeted_ms = uv_now(&server->loop);
    for (uint16_t m = 1; m < server->roster.ring.member_count; m++)
        all &= called->met[m] || server->roster.ring.member[m].out;
    if (number > GR_MAX(known_number(server), (uint64_t)1))
        call_in(server, number);
    if (called->knows || (number == 0 && !all))
        return;
    called->knows = true;
    if (!take_number(server))
        sign_anew(server);
}

uint64_t gr_called_known(const struct gr_server *server)
{
    return server->called.knows ? GR_MAX(server->called.number, (uint64_t)1) : 0;
}

void gr_called_look(struct gr_server *server)
{
    const struct gr_called *called = &server->called;
    if (server->node == NULL || !called->knows || !server->serving)
        return;
    (void)take_number(server);
    uint64_t pause_ms =
        (uint64_t)gr_config_span(server->config, GR_SETTING_HORIZON_INTERVAL).ns / 1000000;
    struct gr_horizon_view view = gr_node_horizon(server->node);
    bool needed = view.names > server->roster.ring.n + 1u || view.gaps > 0 || view.has_floors;
    if (!needed || view.awaits != GR_AWAITS_NOBODY ||
        uv_now(&server->loop) - called->at_ms < pause_ms)
        return;
    uint64_t now = NUMBER_OF(gr_talks_time(server)), pause = pause_ms / 1000;
    uint64_t number = GR_MAX(called->number + 1, now > pause ? now - pause : 0);
    if (number <= CALLED_MAX) // else the cluster's time is wrong by decades
        call_in(server, number);
}

void gr_called_retire(struct gr_server *server, uint64_t number)
{
    if (number > known_number(server) && number <= CALLED_MAX)
        call_in(server, number);
}

// ---- words -------------------------------------------------------------------------------------

static void say_word(struct gr_server *server)
{
    struct gr_writer value;
    if (server->called.word.life == 0) // nothing was called yet
        return;
    gr_writer_init(&value, GR_FACT_BYTES_MAX);
    gr_word_encode(&value, &server->called.word);
    gr_roster_say(server, GR_FACT_WORD, gr_writer_bytes(&value));
    gr_writer_deinit(&value);
}

void gr_called_word(struct gr_server *server, const struct gr_word *word)
{
    struct gr_members *members = &server->talks.members;
    bool is_awaited =
        word->patterns != server->called.word.patterns || gr_strictness_is_closed(server);
    server->called.word = *word;
    say_word(server);
    if (!is_awaited) // Clients are refused until these words have arrived, so gossip is too slow.
        return;
    server->strict.news = true;
    const struct gr_known *known = gr_facts_find(&members->facts, GR_FACT_WORD, members->member[0]);
    for (uint16_t m = 1; m < members->count && known != NULL; m++)
        gr_gossip_tell(members, m, known);
}

bool gr_called_is_twice(const struct gr_server *server, uint16_t member)
{
    uint64_t store = gr_roster_store(server, member);
    return store != 0 && gr_facts_find(&server->talks.members.facts, GR_FACT_TWICE, store) != NULL;
}

static void tell_word(struct gr_server *server, uint16_t member)
{
    const struct gr_known *known = gr_facts_find(
        &server->talks.members.facts, GR_FACT_WORD, server->talks.members.member[member]);
    struct gr_word word;
    if (known == NULL || gr_word_decode(gr_bytes(known->value, known->size), &word) != GR_OK)
        return;
    if (gr_called_is_twice(server, member)) // called-5
        word.done = word.has = 0;
    struct gr_event event = {.type = GR_EVENT_WORD, .peer = member, .word = &word};
    gr_turn_step(server, &event);
}

void gr_called_learned(struct gr_server *server, const struct gr_fact *fact)
{
    struct gr_called *called = &server->called;
    int place = gr_members_find(&server->talks.members, fact->key);
    if (fact->kind == GR_FACT_TWICE)
        memset(called->news, true, sizeof(called->news));
    else if (fact->kind == GR_FACT_WORD && place >= 0)
        called->news[place] = true;
    called->any_news = true;
}

void gr_called_settle(struct gr_server *server)
{
    struct gr_called *called = &server->called;
    called->any_news = false;
    (void)take_number(server);
    if (called->news[0])
        say_word(server);
    for (uint16_t m = 1; m < server->roster.ring.member_count; m++)
        if (called->news[m])
            tell_word(server, m);
    memset(called->news, false, sizeof(called->news));
}
