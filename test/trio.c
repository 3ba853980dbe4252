// Nodes in one process; see trio.h. They use real sessions, frames and rows on simulated disks.
#include "test/trio_inside.h"

#include <stdio.h>
#include <string.h>

#include "core/replica/replica.h"
#include "test/trio_slow.h"
#include "wire/disk/disk.h"
#include "wire/peer/frame.h"

enum { PARTITIONS = 4, MEND_MS = 90000 };

struct trio_state trio;

struct gr_wall trio_wall(void *host)
{
    return (struct gr_wall){1700000000000 + trio.now.ns / 1000000 + ((struct host *)host)->skew_ms};
}

// ---- events and effects ------------------------------------------------------------------------

struct waiting *trio_push(int node, struct gr_event event)
{
    struct waiting *waiting = gr_hook_memory(NULL, sizeof *waiting);
    *waiting = (struct waiting){.event = event, .node = node};
    gr_list_append(&trio.queue, &waiting->link);
    return waiting;
}

// Moves an event from the queue to its place among the delayed ones.
static void delay_until(struct waiting *waiting, int64_t ns)
{
    if (ns <= trio.now.ns)
        return;
    waiting->at.ns = ns;
    gr_list_remove(&trio.queue, &waiting->link);
    struct gr_list_node *last = trio.delayed.last, *later = NULL;
    for (struct gr_list_node *at = last; at != NULL && ((struct waiting *)at)->at.ns > ns;
        at = at->before)
        later = at;
    gr_list_append(&trio.delayed, &waiting->link);
    for (struct gr_list_node *after; later != NULL && later != &waiting->link; later = after) {
        after = later->after;
        gr_list_remove(&trio.delayed, later);
        gr_list_append(&trio.delayed, later);
    }
}

static void delay(struct waiting *waiting)
{
    delay_until(waiting, trio.now.ns + gr_span_ms(TRIO_SCRUB_PAGE_MS).ns);
}

static int64_t delayed_until(void)
{
    const struct gr_list_node *first = trio.delayed.first;
    return first == NULL ? INT64_MAX : GR_CONTAINER(first, struct waiting, link)->at.ns;
}

static void carry(int from, int to, const struct gr_message *message)
{
    struct waiting *next =
        trio_push(to, (struct gr_event){.type = GR_EVENT_MESSAGE, .peer = (uint16_t)from});
    struct gr_message *came = gr_arena_new(&next->arena, struct gr_message);
    struct gr_writer frame;
    struct gr_bytes body;
    size_t size;
    gr_writer_init(&frame, GR_FRAME_BYTES_MAX);
    gr_frame_encode(&frame, GR_FRAME_VERSION, message);
    struct gr_bytes bytes = gr_arena_copy(&next->arena, gr_writer_bytes(&frame));
    gr_writer_deinit(&frame);
    if (gr_frame_split(bytes, GR_FRAME_BYTES_MAX, &body, &size) != GR_OK ||
        gr_frame_decode(body, GR_FRAME_VERSION, &next->arena, came) != GR_OK)
        gr_unreachable("a frame is read as it was written");
    next->event.message = came;
    trio.sent[message->type]++;
    if ((trio.watcher != NULL && trio.watcher(from, to, message, size)) || trio.host[to].delays)
        delay(next);
    else
        delay_until(next, trio_slow_arrival_ns(from, to, size, trio.now.ns));
}

static struct gr_redis *session_of(uint64_t ticket)
{
    return ticket >> 32 == 0 ? NULL : trio.client[(ticket >> 32) - 1].session;
}

static void report(int from, const struct gr_holds *holds)
{
    for (int n = 0; n < trio.nodes; n++) {
        if (n == from || trio.host[n].uninformed)
            continue;
        struct waiting *next = trio_push(n,
            (struct gr_event){
                .type = GR_EVENT_HOLDS, .peer = (uint16_t)from, .run = trio.host[from].config.run});
        struct gr_holds *copy = gr_arena_new(&next->arena, struct gr_holds);
        uint64_t *held = gr_arena_array(&next->arena, uint64_t, holds->words);
        memcpy(held, holds->held, holds->words * sizeof *held);
        *copy = (struct gr_holds){.ring = holds->ring, .words = holds->words, .held = held};
        next->event.holds = copy;
    }
}

static void emit(void *arg, const struct gr_effect *effect)
{
    struct host *host = arg;
    int n = (int)(host - trio.host);
    struct waiting *next;
    if (effect->type == GR_EFFECT_SEND) {
        if (!trio.drops[effect->message->type] && !host->mutes[effect->peer])
            carry(n, effect->peer, effect->message);
    } else if (effect->type == GR_EFFECT_WRITE) {
        sim_disk_write(&host->disk, effect->write, host->config.actor);
        sim_disk_synced(&host->disk, effect->write->number);
        trio.expiry_changes += effect->write->due_add_count + effect->write->due_remove_count;
        next = trio_push(
            n, (struct gr_event){.type = GR_EVENT_SYNCED, .number = effect->write->number});
        if (trio.holds_syncs)
            delay(next);
        else
            delay_until(next, trio.now.ns + trio_slow_store_ns(n, true));
    } else if (effect->type == GR_EFFECT_READ) {
        next =
            trio_push(n, (struct gr_event){.type = GR_EVENT_READ_DONE, .ticket = effect->ticket});
        sim_disk_answer(&host->disk, effect, &next->arena, &next->event);
        delay_until(next, trio.now.ns + trio_slow_store_ns(n, false));
    } else if (effect->type == GR_EFFECT_SCAN) {
        next =
            trio_push(n, (struct gr_event){.type = GR_EVENT_SCAN_DONE, .ticket = effect->ticket});
        sim_disk_scan(&host->disk, trio.ring.partitions, effect, &next->arena, &next->event);
        if (effect->lenient ? trio.now.ns < host->slow_until.ns : trio.holds_syncs)
            delay(next);
        else
            delay_until(next, trio.now.ns + trio_slow_store_ns(n, false));
    } else if (effect->type == GR_EFFECT_HOLDS) {
        report(n, effect->holds);
    } else if (effect->type == GR_EFFECT_REPLY && session_of(effect->result->ticket) != NULL) {
        gr_redis_result(session_of(effect->result->ticket), effect->result);
    } else if (effect->type == GR_EFFECT_ACKED && session_of(effect->ticket) != NULL) {
        gr_redis_acked(session_of(effect->ticket), effect->ticket, effect->acks, effect->durable);
    } else if (effect->type == GR_EFFECT_ORDERED && session_of(effect->ticket) != NULL) {
        (void)gr_redis_ordered(session_of(effect->ticket), effect->ticket);
    } else if (effect->type == GR_EFFECT_WAKE) {
        gr_redis_wake(&host->shared, effect->ticket, effect->limit);
    }
    for (int i = 1; i < trio.nodes && effect->type == GR_EFFECT_WORD; i++) {
        next = trio_push(
            (n + i) % trio.nodes, (struct gr_event){.type = GR_EVENT_WORD, .peer = (uint16_t)n});
        next->event.word =
            memcpy(gr_arena_new(&next->arena, struct gr_word), effect->word, sizeof *effect->word);
    }
}

// Plays the part of members/doubt.c for trio_pause.
static void set_wall(struct host *host, struct gr_event *event)
{
    if (host->pause.is_pending && event->type == GR_EVENT_MESSAGE &&
        gr_hybrid_ms(event->message->hybrid) > trio_wall(host).ms + 1000) {
        host->pause.is_pending = false;
        host->pause.doubts_until = gr_instant_after(trio.now, gr_span_ms(TRIO_DOUBT_MS));
    }
    if (host->pause.doubts_until.ns != 0 &&
        gr_instant_reached(trio.now, host->pause.doubts_until)) {
        host->pause.doubts_until.ns = 0;
        host->skew_ms += host->pause.ms;
        host->pause.trusted_from.ms = host->pause.ms > 0 ? trio_wall(host).ms : 0;
    }
    event->wall = trio_wall(host);
    event->doubts_time = host->pause.doubts_until.ns != 0;
    event->trusted_from = host->pause.trusted_from;
}

static void settle(void)
{
    while (trio.queue.count > 0) {
        struct waiting *next = GR_CONTAINER(trio.queue.first, struct waiting, link);
        if (trio_slow_runs_ns(next->node, trio.now.ns) > trio.now.ns) {
            delay_until(next, trio_slow_runs_ns(next->node, trio.now.ns));
            continue;
        }
        gr_list_remove(&trio.queue, &next->link);
        struct gr_sink sink = {emit, &trio.host[next->node]};
        next->event.now = trio.now;
        set_wall(&trio.host[next->node], &next->event);
        if (next->event.type != GR_EVENT_MESSAGE || trio.host[next->node].up[next->event.peer])
            gr_node_step(trio.host[next->node].node, &next->event, &sink);
        gr_arena_deinit(&next->arena);
        gr_hook_memory(next, 0);
    }
}

static void advance_to(int64_t ns)
{
    trio.now.ns = ns;
    while (delayed_until() <= trio.now.ns)
        gr_list_append(&trio.queue, gr_list_take(&trio.delayed));
    for (int n = 0; n < trio.nodes; n++)
        if (trio_slow_runs_ns(n, ns) == ns)
            trio_push(n, (struct gr_event){.type = GR_EVENT_TICK});
    for (struct client *client = trio.client; client < trio.client + TRIO_CLIENTS; client++) {
        if (client->session != NULL && client->timer.ns > 0 && client->timer.ns <= trio.now.ns) {
            client->timer.ns = 0;
            gr_redis_timer(client->session);
        }
    }
    settle();
}

void trio_jump(int64_t ms)
{
    advance_to(trio.now.ns + ms * 1000000);
}

void trio_deliver_delayed(void)
{
    while (trio.delayed.count > 0)
        gr_list_append(&trio.queue, gr_list_take(&trio.delayed));
    settle();
}

void trio_pass(int64_t ms)
{
    for (int64_t end = trio.now.ns + ms * 1000000; trio.now.ns < end;) {
        int64_t next = GR_MIN(end, delayed_until());
        for (int n = 0; n < trio.nodes; n++)
            next = GR_MIN(next,
                trio_slow_runs_ns(n, GR_MAX(gr_node_deadline(trio.host[n].node).ns, trio.now.ns)));
        for (int n = 0; n < TRIO_CLIENTS; n++)
            next = trio.client[n].timer.ns > 0 ? GR_MIN(next, trio.client[n].timer.ns) : next;
        advance_to(GR_MAX(next, trio.now.ns + 1));
    }
}

// ---- what happens to them ----------------------------------------------------------------------

void trio_link(int a, int b, bool up)
{
    for (int i = 0; i < 2; i++) {
        int self = i == 0 ? a : b, peer = a + b - self;
        if (trio.host[self].up[peer] != up)
            trio_push(self, (struct gr_event){.type = GR_EVENT_LINK,
                                .peer = (uint16_t)peer,
                                .up = up,
                                .run = trio.host[peer].config.run});
        trio.host[self].up[peer] = up;
    }
    settle();
}

void trio_mend(void)
{
    trio_heal();
    trio_pass(MEND_MS);
}

static void start(struct host *host)
{
    host->config.run = ++trio.number;
    host->config.actor.run = trio.number << 32;
    host->node = gr_node_new(&host->config);
    sim_disk_load(&host->disk, host->node);
    if (host->patterns != NULL)
        gr_node_load_patterns(host->node, host->patterns);
    host->config.blank = false;
}

struct gr_store *trio_store(int node)
{
    return trio.host[node].disk.store;
}

static void restart(int node, void (*change)(int node, const char *key), const char *key)
{
    struct host *host = &trio.host[node];
    for (struct gr_list_node *at = trio.delayed.first; at != NULL; at = at->after)
        gr_assert(GR_CONTAINER(at, struct waiting, link)->node != node);
    trio_cut(node);
    gr_node_free(host->node);
    sim_disk_crash(&host->disk, host->disk.applied);
    if (key != NULL)
        change(node, key);
    start(host);
    trio_heal();
}

void trio_restart(int node)
{
    restart(node, NULL, NULL);
}

void trio_restart_without(int node, const char *key)
{
    trio.host[node].slow_until = gr_instant_after(trio.now, gr_span_ms(MEND_MS / 10));
    restart(node, trio_lose, key);
}

static void make_old(int node, const char *name)
{
    struct gr_key key = gr_key_make(gr_bytes_text("default"), gr_bytes_text(name));
    trio_check(sim_disk_make_key_old(&trio.host[node].disk, &key), "the paged key is rewritten");
}

void trio_restart_with_old_key(int node, const char *key)
{
    restart(node, make_old, key);
}

static void replace_disk(int node, const char *key)
{
    (void)key;
    struct host *host = &trio.host[node];
    sim_disk_deinit(&host->disk);
    sim_disk_init(&host->disk);
    host->config.newcomer = host->config.blank = true;
    host->config.actor.store += trio.nodes;
}

void trio_replace_disk(int node)
{
    restart(node, replace_disk, "");
    for (int n = 0; n < trio.nodes; n++) { // The new store learns what the others hold.
        uint64_t held[GR_HOLDS_WORDS_MAX] = {0};
        for (uint32_t p = 0; p < trio.ring.partitions; p++)
            held[p / 64] |= (uint64_t)gr_node_held(trio_node(n), p) << p % 64;
        report(n, &(struct gr_holds){.ring = gr_node_ring_digest(trio_node(n)),
                      .words = (trio.ring.partitions + 63) / 64,
                      .held = held});
    }
    settle();
}

void trio_copy_disk(int node)
{
    sim_disk_image(&trio.host[node].disk, &trio.copy);
}

static void restore_disk(int node, const char *key)
{
    (void)key;
    sim_disk_replace(&trio.host[node].disk, &trio.copy);
    sim_image_deinit(&trio.copy);
}

void trio_restore_disk(int node)
{
    restart(node, restore_disk, "");
}

void trio_mute_link(int a, int b, bool mutes)
{
    trio.host[a].mutes[b] = trio.host[b].mutes[a] = mutes;
}

void trio_mute(int node, bool mutes)
{
    for (int n = 0; n < trio.nodes; n++)
        trio_mute_link(n, node, mutes);
}

void trio_pause(int node, int64_t ms)
{
    struct host *host = &trio.host[node];
    gr_assert(host->pause.doubts_until.ns == 0);
    host->skew_ms -= ms;
    host->pause.ms = ms;
    host->pause.is_pending = true;
    host->pause.trusted_from.ms = 0;
}

void trio_skew(int node, int64_t ms)
{
    trio.host[node].skew_ms = ms;
}

void trio_watch(trio_watcher *watcher)
{
    trio.watcher = watcher;
}

void trio_pattern(const char *glob, uint64_t version, uint64_t horizon, const char *known_to)
{
    struct gr_pattern entry = {gr_bytes_text("default"), gr_bytes_text(glob), version, horizon};
    struct gr_patterns *all = gr_arena_new(&trio.arena, struct gr_patterns);
    *all = gr_patterns_copy(&trio.arena, &(struct gr_patterns){&entry, 1});
    for (; *known_to != 0; known_to++) {
        trio.host[*known_to - 'A'].patterns = all;
        trio_push(*known_to - 'A', (struct gr_event){.type = GR_EVENT_PATTERNS, .patterns = all});
    }
    settle();
}

void trio_delay(int node, bool delays)
{
    trio.host[node].delays = delays;
}

void trio_drop(enum gr_message_type type, bool drops)
{
    trio.drops[type] = drops;
}

void trio_hold_syncs(bool holds)
{
    trio.holds_syncs = holds;
}

void trio_event(int node, struct gr_event event)
{
    trio_push(node, event);
    settle();
}

void trio_set(enum gr_agreed_key key, uint32_t value)
{
    trio.agreed[key] = value;
    for (int n = 0; n < trio.nodes; n++) {
        const struct gr_node_config *config = &trio.host[n].config;
        trio_push(
            n, (struct gr_event){.type = GR_EVENT_AGREED,
                   .r = config->r,
                   .w = config->w,
                   .pr = (uint8_t)trio.agreed[GR_AGREED_PR],
                   .pw = (uint8_t)trio.agreed[GR_AGREED_PW],
                   .is_available = trio.agreed[GR_AGREED_CONDITIONAL] == GR_CONDITIONAL_AVAILABLE,
                   .durability = config->durability,
                   .value_max = config->value_max,
                   .siblings_max = config->siblings_max});
    }
    settle();
}

void trio_ring(const char *owners, const char *known_to)
{
    gr_assert(trio.nodes == TRIO && trio.later_rings < RINGS_MAX);
    struct gr_ring *ring = &trio.later_ring[trio.later_rings];
    const struct gr_ring *before = trio.later_rings++ == 0 ? &trio.ring : ring - 1;
    uint16_t *owner = gr_arena_array(&trio.arena, uint16_t, (size_t)before->partitions *TRIO);
    size_t count = strcspn(owners, " "), lists = (strlen(owners) + 1) / (count + 1);
    for (size_t i = 0; i < before->partitions * count; i++)
        owner[i] = (uint16_t)(owners[i / count % lists * (count + 1) + i % count] - 'A');
    gr_ring_follow(ring, before, before->member, TRIO, (uint8_t)count, owner);
    for (; *known_to != 0; known_to++)
        trio_push(*known_to - 'A', (struct gr_event){.type = GR_EVENT_RING, .ring = ring});
    settle();
}

void trio_share_host(int a, int b)
{
    trio.ring.member[a].host[0] = trio.ring.member[b].host[0] = 'h';
    gr_ring_find_sites(&trio.ring);
}

void trio_share_site(int a, int b)
{
    trio.ring.member[a].site[0] = trio.ring.member[b].site[0] = 's';
    gr_ring_find_sites(&trio.ring);
}

void trio_withhold_reports(int node)
{
    trio.host[node].uninformed = true;
}

void trio_begin_round(void)
{
    uint64_t called = trio.number++;
    for (int n = 0; n < trio.nodes; n++) {
        struct gr_node_config *config = &trio.host[n].config;
        config->called = called;
        config->actor.run = trio.number << 32;
        trio_push(n,
            (struct gr_event){.type = GR_EVENT_CALLED, .number = called, .actor = config->actor});
    }
}

void trio_horizon(void)
{
    uint64_t called = trio.number;
    trio_begin_round();
    trio_mend();
    trio_check(
        gr_clock_horizon(gr_node_clock(trio.host[A].node, 0)) == called, "the horizon rises");
}

// ---- what tests can look at ------------------------------------------------------------------------

const struct gr_node *trio_node(int node)
{
    return trio.host[node].node;
}

void trio_leave_gap(int node, const char *key)
{
    struct gr_node *owner = trio.host[node].node;
    struct gr_keyop op = {.key = gr_key_make(gr_bytes_text("default"), gr_bytes_text(key))};
    op.partition = gr_ring_partition(owner->ring, op.key.slot);
    gr_dots_give(owner, &op, &(struct gr_drawn){.dot = gr_dot_draw(owner, op.partition)});
}

struct gr_record trio_stored(int node, const char *key)
{
    struct gr_key named = gr_key_make(gr_bytes_text("default"), gr_bytes_text(key));
    struct gr_record stored = GR_RECORD_NOTHING;
    trio_check(sim_disk_read(&trio.host[node].disk, &named, &trio.arena, &stored) != GR_ERR_CORRUPT,
        "the stored record is readable");
    return stored;
}

struct gr_node_config *trio_config(int node)
{
    return &trio.host[node].config;
}

uint64_t trio_reached(int node, enum gr_probe probe)
{
    return gr_node_probes(trio.host[node].node)->reached[probe];
}

uint64_t trio_sent(enum gr_message_type type)
{
    return trio.sent[type];
}

uint64_t trio_expiry_changes(void)
{
    return trio.expiry_changes;
}

int trio_nodes(void)
{
    return trio.nodes;
}

int64_t trio_ms(void)
{
    return trio.now.ns / 1000000;
}

// ---- stories -----------------------------------------------------------------------------------

void trio_open(struct gr_ring first_ring, struct gr_node_config config, trio_watcher *watcher)
{
    gr_assert(first_ring.member_count >= TRIO);
    memset(&trio, 0, sizeof trio);
    trio_slow_reset();
    trio.now.ns = 1;
    trio.ring = first_ring;
    trio.nodes = first_ring.member_count;
    trio.watcher = watcher;
    trio.host = gr_hook_memory(NULL, trio.nodes * sizeof *trio.host);
    for (uint16_t n = 0; n < trio.nodes; n++) {
        struct host *host = &trio.host[n];
        *host = (struct host){.config = config};
        host->config.self = n;
        host->config.seed = host->config.actor.store = n + 1U;
        host->config.ring = &trio.ring;
        host->config.blank = true;
        sim_disk_init(&host->disk);
        start(host);
    }
    for (int client = 0; client < TRIO_CLIENTS; client++)
        trio_open_session(client);
    trio_heal();
}

static void begin(
    uint32_t partitions, uint8_t owners, uint8_t quorum, enum gr_canary canary, bool skips_terms)
{
    struct gr_ring first_ring;
    gr_ring_init(&first_ring, partitions, owners,
        (struct gr_member[TRIO]){{.name = "a"}, {.name = "b"}, {.name = "c"}}, TRIO);
    for (uint32_t i = 0; i < partitions * owners; i++)
        first_ring.owner[i] = (uint16_t)(i % owners);
    struct gr_node_config config = gr_node_config_default();
    config.r = config.w = quorum;
    config.canary = canary;
    config.skips_terms = skips_terms;
    trio_open(first_ring, config, NULL);
    trio_pass(MEND_MS);
}

void trio_close(void)
{
    trio_slow_reset();
    for (int n = 0; n < trio.nodes; n++)
        trio_delay(n, false);
    if (trio.delayed.count > 0)
        trio_mend();
    for (int n = 0; n < trio.nodes; n++) {
        trio_check(gr_node_stats(trio.host[n].node).damaged == 0, "nothing is damaged");
        trio_check(gr_node_stats(trio.host[n].node).locks == 0, "no lock is left");
        for (int client = n; n < TRIO && client < TRIO_CLIENTS; client += TRIO)
            gr_redis_free(trio.client[client].session);
        gr_redis_shared_deinit(&trio.host[n].shared);
        gr_node_free(trio.host[n].node);
        sim_disk_deinit(&trio.host[n].disk);
    }
    gr_hook_memory(trio.host, 0);
    gr_ring_deinit(&trio.ring);
    for (int i = 0; i < trio.later_rings; i++)
        gr_ring_deinit(&trio.later_ring[i]);
    gr_arena_deinit(&trio.arena);
}

void trio_anew_with_partitions(uint32_t partitions, uint8_t owners)
{
    struct gr_node_config config = trio.host[A].config;
    trio_close();
    begin(partitions, owners, config.r, config.canary, config.skips_terms);
}

void trio_anew_with(uint8_t owners)
{
    trio_anew_with_partitions(PARTITIONS, owners);
}

void trio_open_story(uint8_t quorum, enum gr_canary canary)
{
    begin(PARTITIONS, TRIO, quorum, canary, false);
}
