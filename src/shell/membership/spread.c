// Spreads the metadata that requests depend on, sooner than gossip does. See spread.h.
//
//      change -> PUSH to each member -> it applies and saves the change -> PUSHED -> reply
//
//   spread-1  A change is sent to every member, and its reply waits until they have confirmed it. The wait
//       ends after CONFIRM_MS, so a paused member cannot block administration.
//   spread-2  A member without a link is sent the change through up to RELAYS_MAX others, unless it is
//       marked as down. It is not waited for once all of them have said that they cannot reach it.
//   spread-3  One round is in flight at a time. The next one has all changes that were made meanwhile.
//   spread-4  A new link begins with all this metadata. The answer to the link's first probe follows it.
//   spread-5  A node that starts neither serves nor accepts logins until the members that it reaches have
//       sent their metadata. It waits for CATCH_UP_MS at most, and then uses what it has.
//   spread-6  A node that was paused catches up again before it runs a command. A link that is still up
//       carries all changes, so the answer to an empty PUSH stands for its greeting.
//
// Owns: server->spread. Limits: one copy of each fact that has changed since the last round.
#include "shell/membership/spread.h"

#include <string.h>

#include "shell/inside.h"
#include "shell/os/log.h"
#include "shell/os/machine.h"

enum { CONFIRM_MS = 2000, CATCH_UP_MS = 5000, RELAYS_MAX = 8, GREETING_BYTES = 64 << 10 };
enum {
    ECHO_ID = 0,           // No round has this number.
    PAUSE_MS = CONFIRM_MS, // without a look
};

// The catalogs precede the entries that they override (registry-3).
static const enum gr_fact_kind kinds[] = {
    GR_FACT_CATALOG, GR_FACT_USER, GR_FACT_BUCKET, GR_FACT_SETTING, GR_FACT_AUTHORITY};

// The facts of those kinds. Their values are borrowed.
static struct gr_talk list_facts(const struct gr_facts *facts, struct gr_arena *arena)
{
    struct gr_fact *list = gr_arena_array(arena, struct gr_fact, facts->map.count);
    struct gr_talk talk = {.type = GR_TALK_FACTS, .id = 1, .fact_list = list};
    for (size_t i = 0; i < GR_COUNT(kinds); i++)
        for (const struct gr_known *known = NULL;
            (known = gr_facts_next(facts, kinds[i], known)) != NULL;)
            list[talk.fact_count++] = gr_known_fact(known);
    return talk;
}

// ---- confirming ------------------------------------------------------------------------------

// False: the member has no link, or its release does not know the message.
static bool send_to(struct gr_server *server, int member, const struct gr_talk *talk)
{
    return member > 0 && gr_links_version(server, (uint16_t)member) >= GR_SPOKEN_METADATA &&
           gr_links_talk(server, (uint16_t)member, talk);
}

// Returns the number of paths on which the member may confirm.
static uint8_t push(struct gr_server *server, uint16_t member, struct gr_talk talk)
{
    uint8_t version = gr_links_version(server, member), paths = 0;
    if (version != 0 && version < GR_SPOKEN_METADATA) {
        (void)gr_links_talk(server, member, &talk);
        return 0;
    }
    talk.type = GR_TALK_PUSH;
    talk.push = (struct gr_talk_push){
        .origin = server->talks.members.member[0], .target = server->talks.members.member[member]};
    if (version != 0)
        return send_to(server, member, &talk);
    if (server->roster.ring.member[member].gone ||
        gr_talks_status(server, member) == GR_STATUS_DOWN)
        return 0;
    for (uint16_t relay = 1; relay < server->links.count && paths < RELAYS_MAX; relay++)
        paths += send_to(server, relay, &talk); // spread-2
    return paths;
}

static bool awaits_any(const struct gr_server *server)
{
    for (uint16_t m = 1; m < server->links.count; m++)
        if (server->spread.awaited[m] > 0)
            return true;
    return false;
}

static void on_timeout(uv_timer_t *timer);

// spread-1, spread-3.
static void begin_round(struct gr_server *server)
{
    struct gr_spread *spread = &server->spread;
    gr_assert(spread->begun == spread->ended);
    struct gr_arena arena = {};
    struct gr_talk talk = list_facts(&spread->unsent, &arena);
    talk.id = ++spread->begun;
    for (uint16_t m = 1; m < server->links.count; m++)
        spread->awaited[m] = push(server, m, talk);
    gr_arena_deinit(&arena);
    gr_facts_deinit(&spread->unsent);
    if (awaits_any(server))
        uv_timer_start(&spread->timer, on_timeout, CONFIRM_MS, 0);
    else
        spread->ended = spread->begun;
}

static void end_round(struct gr_server *server)
{
    struct gr_spread *spread = &server->spread;
    uv_timer_stop(&spread->timer);
    memset(spread->awaited, 0, sizeof spread->awaited);
    spread->ended = spread->begun;
    if (spread->unsent.map.count > 0)
        begin_round(server);
    spread->on_progress(server);
}

static void on_timeout(uv_timer_t *timer)
{
    struct gr_server *server = timer->data;
    for (uint16_t m = 1; m < server->links.count; m++)
        if (server->spread.awaited[m] > 0)
            gr_log(GR_LOG_WARN,
                "peer %s: it has not confirmed a change of the cluster metadata within %d s, and "
                "gets the change when it responds again",
                server->roster.ring.member[m].name, CONFIRM_MS / 1000);
    end_round(server);
}

void gr_spread_changed(struct gr_server *server, const struct gr_fact *fact)
{
    for (size_t i = 0; i < GR_COUNT(kinds); i++)
        if (fact->kind == kinds[i] && gr_server_talks(server))
            (void)gr_facts_take(&server->spread.unsent, fact, false);
}

uint64_t gr_spread_confirm(struct gr_server *server)
{
    struct gr_spread *spread = &server->spread;
    if (spread->unsent.map.count > 0 && spread->begun == spread->ended)
        begin_round(server);
    return spread->begun + (spread->unsent.map.count > 0);
}

static void apply(struct gr_server *server, uint16_t member, struct gr_talk talk)
{
    char why[GR_WHY_BYTES];
    talk.type = GR_TALK_FACTS;
    gr_members_on_message(&server->talks.members, member, &talk, gr_machine_now());
    (void)gr_roster_settle(server);
    // The change is in effect even if it cannot be saved. The next attempt logs the cause.
    if (gr_roster_is_unsaved(server) && gr_roster_save_now(server, why, sizeof why) != GR_OK)
        gr_roster_save(server, 0);
}

static void on_push(struct gr_server *server, uint16_t member, const struct gr_talk *talk)
{
    const struct gr_members *members = &server->talks.members;
    struct gr_talk answer = {.type = GR_TALK_PUSHED, .id = talk->id, .push = talk->push};
    answer.push.is_applied = talk->push.target == members->member[0];
    if (answer.push.is_applied)
        apply(server, member, *talk);
    else if (talk->push.origin == members->member[member] &&
             send_to(server, gr_members_find(members, talk->push.target), talk))
        return; // spread-2
    (void)send_to(server, member, &answer);
}

static void on_pushed(struct gr_server *server, uint16_t member, const struct gr_talk *talk)
{
    struct gr_spread *spread = &server->spread;
    const struct gr_members *members = &server->talks.members;
    int target = gr_members_find(members, talk->push.target);
    if (talk->push.origin != members->member[0]) {
        if (target == member)
            (void)send_to(server, gr_members_find(members, talk->push.origin), talk);
        return;
    }
    if (talk->id == ECHO_ID && spread->greeting[member] == GR_GREETING_ECHO)
        spread->greeting[member] = GR_GREETING_RECEIVED; // spread-6
    if (talk->id != spread->begun || target <= 0 || spread->awaited[target] == 0)
        return;
    spread->awaited[target] = talk->push.is_applied ? 0 : spread->awaited[target] - 1;
    if (!awaits_any(server))
        end_round(server);
}

bool gr_spread_take(struct gr_server *server, uint16_t member, const struct gr_talk *talk)
{
    if (talk->type == GR_TALK_TIME && server->spread.greeting[member] == GR_GREETING_AWAITED)
        server->spread.greeting[member] = GR_GREETING_RECEIVED; // spread-4
    else if (talk->type == GR_TALK_PUSH)
        on_push(server, member, talk);
    else if (talk->type == GR_TALK_PUSHED)
        on_pushed(server, member, talk);
    return talk->type == GR_TALK_PUSH || talk->type == GR_TALK_PUSHED;
}

// ---- catching up -----------------------------------------------------------------------------

// spread-4.
void gr_spread_greet(struct gr_server *server, uint16_t member)
{
    struct gr_arena arena = {};
    struct gr_talk all = list_facts(&server->talks.members.facts, &arena), batch = all;
    server->spread.greeting[member] = GR_GREETING_AWAITED;
    for (uint32_t sent = 0; sent < all.fact_count; sent += batch.fact_count) {
        batch.fact_list = all.fact_list + sent;
        batch.fact_count = 0;
        for (size_t bytes = 0; bytes < GREETING_BYTES && sent + batch.fact_count < all.fact_count;)
            bytes += batch.fact_list[batch.fact_count++].value.size;
        (void)gr_links_talk(server, member, &batch);
    }
    gr_arena_deinit(&arena);
}

// Other members own partitions, and none of them has a link.
static bool is_alone(const struct gr_server *server)
{
    bool has_others = false;
    for (uint16_t m = 1; m < server->roster.ring.member_count; m++) {
        if (server->roster.ring.member[m].out)
            continue;
        if (gr_links_version(server, m) != 0)
            return false;
        has_others = true;
    }
    return has_others;
}

// spread-5.
void gr_spread_catch_up(struct gr_server *server, bool expects_links)
{
    struct gr_spread *spread = &server->spread;
    if (spread->is_caught_up)
        return;
    bool waits = is_alone(server) || expects_links;
    for (uint16_t m = 1; m < server->links.count; m++)
        waits |= gr_links_version(server, m) != 0 && spread->greeting[m] != GR_GREETING_RECEIVED;
    if (waits && uv_now(&server->loop) - spread->since_ms < CATCH_UP_MS)
        return;
    spread->is_caught_up = true;
    spread->on_progress(server);
    if (is_alone(server))
        gr_log(GR_LOG_WARN,
            "no member was reachable within %d s: this node uses its stored users, bucket "
            "properties and settings, which may be outdated, until it reaches one",
            CATCH_UP_MS / 1000);
}

bool gr_spread_is_isolated(const struct gr_server *server)
{
    return server->spread.is_caught_up && is_alone(server);
}

// ---- beginning and end -----------------------------------------------------------------------

void gr_spread_init(struct gr_server *server)
{
    gr_assert(uv_timer_init(&server->loop, &server->spread.timer) == 0);
    server->spread.timer.data = server;
    server->spread.since_ms = server->spread.awake_ms = uv_now(&server->loop);
}

void gr_spread_begin(struct gr_server *server)
{
    struct gr_spread *spread = &server->spread;
    memset(spread->greeting, GR_GREETING_AWAITED, sizeof spread->greeting);
    spread->since_ms = uv_now(&server->loop);
    spread->is_caught_up = false;
}

// spread-6.
static void resume(struct gr_server *server)
{
    const uint64_t *id = server->talks.members.member;
    gr_spread_begin(server);
    for (uint16_t m = 1; m < server->links.count; m++) {
        struct gr_talk echo = {
            .type = GR_TALK_PUSH, .id = ECHO_ID, .push = {.origin = id[0], .target = id[m]}};
        if (send_to(server, m, &echo))
            server->spread.greeting[m] = GR_GREETING_ECHO;
    }
    gr_spread_catch_up(server, false);
}

void gr_spread_look(struct gr_server *server)
{
    uint64_t now_ms = uv_now(&server->loop), last_ms = server->spread.awake_ms;
    server->spread.awake_ms = now_ms;
    if (now_ms - last_ms > PAUSE_MS && server->serving)
        resume(server);
}

bool gr_spread_is_resuming(struct gr_server *server)
{
    gr_spread_look(server);
    return server->serving && !server->spread.is_caught_up;
}

void gr_spread_close(struct gr_server *server)
{
    uv_close((uv_handle_t *)&server->spread.timer, NULL);
    gr_facts_deinit(&server->spread.unsent);
}
