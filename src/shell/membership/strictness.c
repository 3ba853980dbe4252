// Keeps the patterns of strict keys as cluster metadata, and takes a new one from closed to strict.
//
//      GR.BUCKET SET -> closed -every member has stopped writing its keys-> a pruning round
//                         |                                                     | complete
//                         '--- after 30 s ---> off <--- strict false ------- strict
//
// The core decides when each step is due (gr_node_closing). Every node takes the steps, so a change
// does not depend on the node that began it.
//
//   strictness-1  The core receives only patterns that are saved in the FACTS file, because it reports them as saved.
//   strictness-2  A node saves a change that it makes before any member can hear of it.
//   strictness-3  On every link, the patterns precede all messages and all other metadata. A node with an empty disk
//       serves only after it has heard what other members hold, so it knows the patterns by then.
//   strictness-4  A node that is starting and cannot save its first patterns has no links and does not serve.
//   strictness-5  A pattern that has been strict keeps a horizon. A node that turned it off without hearing of that
//       would otherwise erase the record that strict keys have existed.
//
// Owns: server->strict, and the table clients.shared.patterns. Limits: GR_PATTERNS_MAX, apart from concurrent
// additions.
#include <stdio.h>

#include "api/pattern.h"
#include "api/text.h"
#include "shell/inside.h"
#include "shell/membership/facts.h"
#include "shell/os/log.h"

enum { LOOK_MS = 20, RETRY_MS = 1000 };

static const struct gr_patterns *table_of(const struct gr_server *server)
{
    return &server->clients.shared.patterns;
}

static void on_timer(uv_timer_t *timer)
{
    struct gr_server *server = timer->data;
    server->strict.news = true; // for the turn that follows
}

static void look_within(struct gr_server *server, uint64_t ms)
{
    if (!server->stopped)
        uv_timer_start(&server->strict.timer, on_timer, ms, 0);
}

static void complain(struct gr_server *server, const char *why)
{
    if (!server->strict.has_complained)
        gr_log(GR_LOG_ERROR, "%s Changes of the strict property wait until it can be saved", why);
    server->strict.has_complained = true;
    look_within(server, RETRY_MS);
}

// ---- the table -------------------------------------------------------------------------------

// All pattern facts, in `arena`. Their values are borrowed.
static struct gr_talk list_facts(const struct gr_server *server, struct gr_arena *arena)
{
    const struct gr_facts *facts = &server->talks.members.facts;
    const struct gr_known *known = NULL;
    uint32_t count = 0;
    while ((known = gr_facts_next(facts, GR_FACT_PATTERN, known)) != NULL)
        count++;
    struct gr_fact *list = gr_arena_array(arena, struct gr_fact, count);
    for (uint32_t i = 0; i < count; i++) {
        known = gr_facts_next(facts, GR_FACT_PATTERN, known);
        list[i] = gr_known_fact(known);
    }
    return (struct gr_talk){.type = GR_TALK_FACTS, .id = 1, .fact_list = list, .fact_count = count};
}

static void log_state(const struct gr_pattern *pattern)
{
    static const char *const name[GR_PATTERN_STATES] = {
        "are no longer strict", "are becoming strict and refuse writes", "are strict"};
    gr_log_private(GR_LOG_INFO, "bucket '%.*s': the keys that match '%.*s' %s",
        GR_TEXT_SHOWN(pattern->bucket), GR_TEXT_SHOWN(pattern->glob),
        name[gr_pattern_state(pattern)]);
}

// The facts are saved, and become the table. Their changes are passed on at once (strictness-3).
static void adopt(struct gr_server *server, bool is_news)
{
    struct gr_strictness *strict = &server->strict;
    struct gr_arena scratch = {0}, arena = {0};
    struct gr_talk all = list_facts(server, &scratch), changes = all;
    struct gr_fact *changed = gr_arena_array(&scratch, struct gr_fact, all.fact_count);
    struct gr_pattern *entry = gr_arena_array(&scratch, struct gr_pattern, all.fact_count);
    struct gr_strictness_history *history =
        gr_arena_array(&arena, struct gr_strictness_history, all.fact_count);
    uint32_t count = 0;
    changes.fact_list = changed;
    changes.fact_count = 0;
    for (uint32_t i = 0; i < all.fact_count; i++) {
        if (!gr_pattern_decode(&all.fact_list[i], &entry[count]))
            continue;
        const struct gr_pattern *new = &entry[count];
        const struct gr_pattern *old = gr_pattern_find(table_of(server), new->bucket, new->glob);
        struct gr_strictness_history *its = &history[count++];
        *its = old != NULL ? strict->history[old - table_of(server)->entry]
                           : (struct gr_strictness_history){0};
        its->horizon = GR_MAX(its->horizon, new->horizon);
        if (old != NULL && old->version == new->version)
            continue;
        its->since_ms = uv_now(&server->loop);
        changed[changes.fact_count++] = all.fact_list[i];
        if (is_news)
            log_state(new);
    }
    for (uint16_t m = 1; m < server->links.count && changes.fact_count > 0; m++)
        (void)gr_links_talk(server, m, &changes);
    server->clients.shared.patterns = gr_patterns_copy(&arena, &(struct gr_patterns){entry, count});
    gr_arena_deinit(&scratch);
    gr_arena_deinit(&strict->arena);
    strict->arena = arena;
    strict->history = history;
    strict->is_untold = true;
    strict->is_unsaved = strict->has_complained = false;
}

// strictness-2. False: nothing has changed, and ret_why (GR_WHY_BYTES) holds one sentence.
static bool change(
    struct gr_server *server, const struct gr_pattern *entry, uint32_t count, char *ret_why)
{
    struct gr_arena arena = {0};
    struct gr_facts next = {0};
    for (int kind = 1; kind <= GR_FACT_KINDS; kind++) {
        const struct gr_known *known = NULL;
        while ((known = gr_facts_next(&server->talks.members.facts, kind, known)) != NULL) {
            struct gr_fact fact = gr_known_fact(known);
            (void)gr_facts_take(&next, &fact, false);
        }
    }
    struct gr_fact *fact = gr_arena_array(&arena, struct gr_fact, count);
    bool fits = true;
    for (uint32_t i = 0; i < count && fits; i++) {
        fact[i] = gr_pattern_encode(&arena, &entry[i]);
        fits = fact[i].version <= GR_FACT_VERSION_MAX &&
               (gr_facts_take(&next, &fact[i], false) || next.refused == 0);
    }
    snprintf(ret_why, GR_WHY_BYTES, "The cluster metadata is full.");
    bool saved = fits && gr_roster_write(server, &next, ret_why, GR_WHY_BYTES) == GR_OK;
    for (uint32_t i = 0; i < count && saved; i++)
        (void)gr_talks_say(server, &fact[i]);
    if (saved) {
        adopt(server, true);
        look_within(server, 0);
    }
    gr_facts_deinit(&next);
    gr_arena_deinit(&arena);
    return saved;
}

void gr_strictness_learned(struct gr_server *server)
{
    server->strict.is_unsaved = server->strict.news = true;
}

// strictness-3.
void gr_strictness_greet(struct gr_server *server, uint16_t member)
{
    struct gr_arena arena = {0};
    struct gr_talk talk = list_facts(server, &arena);
    if (talk.fact_count > 0)
        (void)gr_links_talk(server, member, &talk);
    gr_arena_deinit(&arena);
}

// strictness-4.
bool gr_strictness_is_uninformed(const struct gr_server *server)
{
    return server->strict.is_unsaved && table_of(server)->count == 0 && !server->serving;
}

bool gr_strictness_is_closed(const struct gr_server *server)
{
    return gr_patterns_have(table_of(server), GR_PATTERN_CLOSED, NULL);
}

// strictness-1.
void gr_strictness_settle(struct gr_server *server)
{
    struct gr_strictness *strict = &server->strict;
    char why[GR_WHY_BYTES];
    strict->news = false;
    if (strict->is_unsaved && gr_roster_save_now(server, why, sizeof why) == GR_OK) {
        adopt(server, true);
    } else if (strict->is_unsaved) {
        complain(server, why);
        gr_links_part(server);
    }
    if (server->node == NULL)
        return;
    if (strict->is_untold) {
        strict->is_untold = false;
        gr_turn_step(
            server, &(struct gr_event){.type = GR_EVENT_PATTERNS, .patterns = table_of(server)});
    }
    if (strict->accepts_loss) {
        strict->accepts_loss = false;
        gr_turn_step(server, &(struct gr_event){.type = GR_EVENT_ACCEPT_LOSS});
    }
}

// ---- closing ---------------------------------------------------------------------------------

static struct gr_closing_view progress(void *host)
{
    const struct gr_server *server = host;
    if (server->node == NULL || server->strict.is_unsaved || server->strict.is_untold)
        return (struct gr_closing_view){.awaits = 0}; // this node (roster-1)
    return gr_node_closing(server->node);
}

// False: the entry stays as it is.
static bool advance(const struct gr_server *server, const struct gr_closing_view *view,
    uint32_t index, struct gr_pattern *ret)
{
    const struct gr_pattern *entry = &table_of(server)->entry[index];
    const struct gr_strictness_history *history = &server->strict.history[index];
    bool is_closed = gr_pattern_state(entry) == GR_PATTERN_CLOSED;
    bool is_overdue = uv_now(&server->loop) - history->since_ms >= GR_PATTERN_CLOSED_MS_MAX;
    bool lacks_horizon = entry->horizon == 0 && history->horizon != 0; // strictness-5
    if (is_closed ? !view->is_ready && !is_overdue : !lacks_horizon)
        return false;
    bool succeeds = is_closed && view->is_ready;
    *ret = gr_pattern_advance(entry, succeeds ? GR_PATTERN_STRICT : GR_PATTERN_OFF);
    ret->horizon = succeeds ? view->cutoff : history->horizon;
    if (is_closed && !succeeds)
        gr_log(GR_LOG_WARN, "setting the strict property has timed out, waiting for %s",
            server->roster.ring.member[view->awaits == GR_AWAITS_NOBODY ? 0 : view->awaits].name);
    return true;
}

void gr_strictness_look(struct gr_server *server)
{
    const struct gr_patterns *table = table_of(server);
    if (table->count == 0 || server->strict.is_unsaved)
        return;
    struct gr_closing_view view = progress(server);
    if (gr_strictness_is_closed(server)) {
        gr_called_retire(server, view.cutoff);
        look_within(server, LOOK_MS);
    }
    struct gr_pattern *next = gr_hook_memory(NULL, table->count * sizeof *next);
    uint32_t count = 0;
    char why[GR_WHY_BYTES];
    for (uint32_t i = 0; i < table->count; i++)
        count += advance(server, &view, i, &next[count]);
    if (count > 0 && !change(server, next, count, why))
        complain(server, why);
    gr_hook_memory(next, 0);
}

// ---- for the Redis server --------------------------------------------------------------------

static bool admits(void *host, enum gr_strict_ask ask, char *why)
{
    const struct gr_server *server = host;
    const struct gr_ring *ring = &server->roster.ring;
    const char *what =
        ask == GR_STRICT_ACCEPT_LOSS ? "accepting the loss" : "changing the strict property";
    for (uint16_t m = 0; m < ring->member_count; m++) {
        const char *name = ring->member[m].name;
        if (ring->member[m].gone)
            continue;
        if (gr_roster_has_left(server, m))
            snprintf(why, GR_GUARD_WHY_BYTES,
                "ERR %s needs every member, and %s has left; nothing was done. Run `gramme cluster "
                "remove %s` and `gramme cluster commit`",
                what, name, name);
        else if (gr_links_version(server, m) == 0)
            snprintf(why, GR_GUARD_WHY_BYTES,
                "TRYAGAIN %s needs every member, and %s is unreachable; nothing was done. Start it "
                "or remove it from the cluster",
                what, name);
        else if (ask == GR_STRICT_CLOSE && gr_called_is_twice(server, m))
            snprintf(why, GR_GUARD_WHY_BYTES,
                "TRYAGAIN keys cannot become strict while the store of %s is restored; nothing was "
                "done. See `gramme status`",
                name);
        else
            continue;
        return false;
    }
    return true;
}

static bool keep(void *host, const struct gr_patterns *changes, char *why)
{
    char trouble[GR_WHY_BYTES];
    if (change(host, changes->entry, changes->count, trouble))
        return true;
    snprintf(why, GR_GUARD_WHY_BYTES, "ERR the strict property was not changed: %.400s", trouble);
    return false;
}

static void accept_loss(void *host)
{
    struct gr_server *server = host;
    gr_log(GR_LOG_WARN, "an operator has accepted the loss of strict writes");
    server->strict.accepts_loss = true; // turn-2
    look_within(server, 0);
}

const struct gr_redis_strict gr_strictness_face = {admits, keep, progress, accept_loss};

// ---- beginning and end -----------------------------------------------------------------------

void gr_strictness_init(struct gr_server *server)
{
    gr_assert(uv_timer_init(&server->loop, &server->strict.timer) == 0);
    server->strict.timer.data = server;
}

void gr_strictness_open(struct gr_server *server)
{
    adopt(server, false);
}

void gr_strictness_load(struct gr_server *server, struct gr_node *node)
{
    gr_node_load_patterns(node, table_of(server));
    server->strict.is_untold = server->strict.accepts_loss = false;
    server->strict.news = true;
}

void gr_strictness_close(struct gr_server *server)
{
    uv_close((uv_handle_t *)&server->strict.timer, NULL);
}

void gr_strictness_deinit(struct gr_server *server)
{
    gr_arena_deinit(&server->strict.arena);
}
