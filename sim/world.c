// The world: an invented time in which nodes, disks, links and clients meet.
//
// One queue of events, ordered by time and then by age. A node's effects become events: a message
// is delivered later, twice, or never; a read is carried out at some later moment and answered at a
// later one still; a sync ends when the disk pleases. A crash may come between any two effects, and
// keeps any prefix of the writes between the last synced and the last applied.
//
//   world-1  Nothing here depends on addresses or on the machine: a seed gives the same digest
//       twice.
//   world-2  A node never takes more memory than its configuration allows, and never writes to a
//       store that it was told takes nothing.
#include "sim/world.h"

#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "wire/peer/frame.h"

// Milliseconds until a crashed node starts, asks again for space, or tries its links again.
enum { RESTART_MS = 200, SPACE_MS = 100, RELINK_MS = 500, SYNC_INTERVAL_MS = 100 };

// ---- effects -----------------------------------------------------------------------------------

// A sync is due when the interval is over, or when a write came that does not wait for it: in the
// mode `commit` that is every one that somebody waits for.
static void start_sync(struct sim *sim, int n, bool due)
{
    struct sim_node *host = &sim->node[n];
    if (host->syncing || host->disk.applied == host->disk.synced)
        return;
    if (!due && host->urgent <= host->disk.synced) {
        if (!host->sync_due)
            sim_push(sim, SYNC, n, (int64_t)SYNC_INTERVAL_MS * MS);
        host->sync_due = true;
        return;
    }
    host->syncing = true;
    struct sim_event *event = sim_push(sim, SYNC, n,
        sim_within(&host->random, 50, sim->plan.sync_us_max) +
            sim_impaired_store_ns(sim, n, SIM_SLOW_SYNCS));
    event->ticket = host->disk.applied;
}

static void on_write(struct sim *sim, int n, const struct gr_store_write *write)
{
    struct sim_node *host = &sim->node[n];
    sim->report->writes++;
    if (write->owed != NULL)
        sim_ruin_found(sim, n, write);
    if (host->full || host->sync_failed)
        sim_oracle_fail(
            &sim->oracle, "node %d writes, and was told that its store takes nothing", n);
    struct sim_loss loss = {0};
    bool loses_hint = false;
    for (uint32_t i = 0; i < write->hint_count && write->hint_remove; i++)
        loses_hint |= sim_runs_removed_node(sim, write->hint[i].owner); // copies-4
    if (loses_hint || (write->owed != NULL && write->row_count > 0))    // damage-1
        sim_loss_begin(sim, SIM_EXCUSED_DISK, &loss);
    sim_typed_writing(sim, write);
    if (write->voter != NULL && write->voter->state.is_restarting)
        sim_agreed_restarting(sim, write->partition);
    if (sim->strict.on)
        sim_strict_writing(sim, n, write);
    if (write->residue != NULL)
        sim_copies_check_collected(sim, n, &write->floors);
    else if (write->floors.count > 0)
        sim_typed_spreads_floors(sim, n);
    sim_writers_write(sim, write, false);
    sim_disk_write(&host->disk, write, host->config.actor);
    sim_writers_write(sim, write, true);
    sim_loss_end(sim, &loss);
    sim_typed_trace(sim, n, &write->key);
    sim_describe_write(sim, n, write);
    if (write->owed_changed && write->owed == NULL)
        sim_oracle_whole(&sim->oracle, n, write->partition);
    for (uint32_t i = 0; i < write->hint_count && !write->hint_remove; i++)
        for (int key = 0; key < sim->clients.keys; key++)
            if (gr_key_equal(&write->hint[i].key, &sim->clients.key[key]))
                sim_oracle_kept(&sim->oracle, n, key, &write->hint[i].dot, write->number);
    for (int key = 0; key < sim->clients.keys; key++)
        sim_audit_key(sim, n, key);
    sim_staleness_written(sim, n);
    sim_audit_expiry_row(sim, n, &write->key);
    if (write->sync)
        host->urgent = write->number;
    start_sync(sim, n, false);
    if (sim_durability(sim) != GR_DURABILITY_COMMIT)
        sim_push(sim, APPLIED, n, sim_within(&host->random, 1, 50))->ticket = write->number;
}

static void on_reply(struct sim *sim, int n, const struct gr_result *result)
{
    if (result->ticket >= STRICT_TICKET) {
        sim_strict_result(sim, result);
        return;
    }
    if (result->ticket >= WRITER_TICKET) {
        sim_writers_result(sim, result);
        return;
    }
    if (result->ticket >= TRANSACTION_TICKET) {
        sim_transactions_result(sim, result);
        return;
    }
    if (result->ticket >= AUDIT_TICKET) {
        sim_audit_reply(sim, n, result);
        return;
    }
    sim->node[n].ticket[result->ticket >> 32] = 0;
    switch (result->outcome) {
    case GR_DONE:
        sim->report->ok++;
        break;
    case GR_REJECTED:
        sim->report->rejected++;
        break;
    case GR_INDETERMINATE:
        sim->report->indeterminate++;
        break;
    }
    // A put that all have refused: its dot is a gap.
    sim->lost_any |= result->outcome == GR_INDETERMINATE &&
                     sim->oracle.op[result->ticket & 0xffffffff].held == 0;
    sim_clients_result(&sim->clients, result);
}

static void keep_effect(struct sim_event *event, const struct gr_effect *effect)
{
    event->effect = *effect;
    event->ticket = effect->ticket;
    if (effect->key.key.size > 0)
        event->effect.key = gr_key_copy(&event->arena, &effect->key);
    if (effect->scope != NULL) {
        struct gr_scope *scope = gr_arena_new(&event->arena, struct gr_scope);
        *scope = gr_scope_copy(&event->arena, effect->scope);
        event->effect.scope = scope;
    }
    if (effect->type == GR_EFFECT_SCAN && effect->scan == GR_SCAN_RECORDS &&
        effect->listing != NULL) {
        struct gr_listing *listing = gr_arena_new(&event->arena, struct gr_listing);
        *listing = gr_listing_copy(&event->arena, effect->listing);
        event->effect.listing = listing;
    }
}

// Reads are carried out at some later moment, and answered at a later one still.
static int64_t read_delay(struct sim *sim, int n)
{
    struct sim_node *host = &sim->node[n];
    host->reads++;
    bool well = sim->core >> n & 1;
    bool late = !well && sim_strikes(sim, SIM_READ_LATE, (uint64_t)n, host->reads);
    if (late) // many of them in a row, and a key's queue takes longer than a request waits
        host->bad_at = GR_MAX(host->bad_at, sim->now);
    return sim_within(&host->random, 1, late ? 30000 : 50) +
           sim_impaired_store_ns(sim, n, SIM_SLOW_READS) / 2;
}

struct emission {
    struct sim *sim;
    int node;
};

static void on_named(struct sim *sim, int n, const struct gr_named *named)
{
    if (named->id.run == TRANSACTION_TICKET)
        sim_transactions_named(sim, n, named);
    else
        sim_oracle_named(&sim->oracle, n, named);
    if (named->id.run == TYPED_TICKET && named->agreed != NULL)
        sim_typed_agreed(sim, named);
    if (named->id.run == 0)
        sim_typed_expires(sim, &named->key);
}

static void emit(void *host, const struct gr_effect *effect)
{
    struct emission *emission = host;
    struct sim *sim = emission->sim;
    int n = emission->node;
    struct sim_node *node = &sim->node[n];
    node->effects++;
    if (node->crash_after == 0)
        node->crashing = true;
    if (node->crashing)
        return; // the power went before this effect
    if (node->crash_after > 0)
        node->crash_after--;
    sim_note(sim, (uint64_t)effect->type << 8 | (uint64_t)n);
    struct gr_effect chosen = {.type = GR_EFFECT_NAMED};
    if (effect->type == GR_EFFECT_NAMED && effect->named->agreed != NULL) {
        chosen.named = sim_agreed_named(sim, effect->named, &n);
        if (chosen.named == NULL)
            return;
        effect = &chosen;
    }
    if (sim->scenario != SIM_SCENARIO_NONE && sim_writers_effect(sim, n, effect))
        return;
    switch (effect->type) {
    case GR_EFFECT_SEND:
        sim_network_send(sim, n, effect);
        break;
    case GR_EFFECT_WRITE:
        on_write(sim, n, effect->write);
        break;
    case GR_EFFECT_READ:
        keep_effect(sim_push(sim, READ, n, read_delay(sim, n)), effect);
        break;
    case GR_EFFECT_SCAN:
        keep_effect(sim_push(sim, SCAN, n, read_delay(sim, n)), effect);
        break;
    case GR_EFFECT_REPLY:
        on_reply(sim, n, effect->result);
        break;
    case GR_EFFECT_WAKE:
        break;
    case GR_EFFECT_ORDERED:
        sim_transactions_ordered(sim, effect->ticket);
        break;
    case GR_EFFECT_ACKED:
        break;
    case GR_EFFECT_HOLDS:
    case GR_EFFECT_WORD:
        sim_rings_say(sim, n, effect);
        break;
    case GR_EFFECT_NAMED:
        on_named(sim, n, effect->named);
        break;
    case GR_EFFECT_SAW:
        if (sim->strict.is_conditional)
            sim_strict_saw(sim, &effect->command->request);
        if (effect->result->merged == NULL || effect->ticket >= STRICT_TICKET)
            break;
        sim_progress_saw(sim, &effect->command->request, effect->result);
        if (effect->ticket >= TRANSACTION_TICKET)
            sim_transactions_saw(sim, effect->command, effect->result);
        else
            sim_typed_saw(sim, &effect->command->request, effect->result);
        break;
    case GR_EFFECT_LOG:
        sim_tell(sim, "node %d, of partition %u: %s", n, effect->partition, effect->text);
        break;
    }
}

// ---- nodes -------------------------------------------------------------------------------------

void sim_step(struct sim *sim, int n, struct gr_event *event)
{
    struct sim_node *host = &sim->node[n];
    event->now = sim_now(sim);
    event->wall = sim_clocks_time(sim, n);
    sim->latest_ms = GR_MAX(sim->latest_ms, event->wall.ms);
    struct emission emission = {sim, n};
    struct gr_sink sink = {emit, &emission};
    gr_node_step(host->node, event, &sink);
    struct gr_node_stats stats = {0}; // without memory there are no calls, and the rest is costly
    if (gr_node_memory(host->node) > 0)
        stats = gr_node_stats(host->node);
    if (stats.memory > host->config.memory_max || stats.calls > host->config.calls_max)
        sim_oracle_fail(&sim->oracle, "node %d: %u calls, %zu bytes: over its bounds", n,
            stats.calls, stats.memory);
    if (host->crashing) {
        sim_crash(sim, n);
        return;
    }
    sim->strict.is_old_copy[n] &= host->disk.synced < sim->strict.revealed[n];
    sim_staleness_check(sim, n);
    sim_progress_step(sim, n);
    if (sim->strict.on)
        sim_strict_stepped(sim, n);
    if (event->type == GR_EVENT_READ_DONE)
        sim_progress_read(sim, n);
    struct gr_instant deadline = gr_node_deadline(host->node);
    if (deadline.ns < host->tick_at) {
        host->tick_at = deadline.ns;
        // Requests that the node collects until its next tick wait for the rest of a loop turn.
        bool collects = deadline.ns == sim->now;
        sim_push(sim, TICK, n,
            collects ? sim_within(&host->random, 1, 1000) : GR_MAX(deadline.ns - sim->now, 0));
    }
}

bool sim_submit(struct sim *sim, int n, const struct gr_request *request)
{
    struct sim_node *host = &sim->node[n];
    if (host->node == NULL)
        return false;
    if (request->ticket < AUDIT_TICKET)
        host->ticket[request->ticket >> 32] = request->ticket + 1;
    if (request->op == GR_OP_GET)
        sim->report->gets++;
    else
        sim->report->puts++;
    if (host->paused_until <= sim->now && host->slow_until <= sim->now &&
        sim_impaired_pause_ns(sim, n) == 0) {
        sim_step(sim, n, &(struct gr_event){.type = GR_EVENT_REQUEST, .request = request});
        return true;
    }
    struct sim_event *later = sim_push(sim, ASK, n, 0);
    later->asked = gr_request_copy(&later->arena, request);
    return true;
}

void sim_tell_store(struct sim *sim, int n, enum gr_err status)
{
    if (sim->node[n].node == NULL)
        return;
    sim_tell(sim, "node %d: its store says %s", n, gr_err_info(status)->name);
    sim_step(sim, n, &(struct gr_event){.type = GR_EVENT_STORE, .status = status});
}

void sim_tell_space(struct sim *sim, int n)
{
    if (sim->node[n].node == NULL)
        return;
    bool low = sim->node[n].low_space;
    sim_tell(sim, "node %d: its disk is %s its reserve", n, low ? "below" : "above");
    sim_step(sim, n,
        &(struct gr_event){.type = GR_EVENT_SPACE, .status = low ? GR_ERR_NO_SPACE : GR_OK});
}

void sim_crash(struct sim *sim, int n)
{
    // What it has said of a record that it had lost may be on its way, whatever disk it comes back with.
    for (int key = 0; key < SIM_KEYS_MAX; key++)
        if (sim->node[n].suspect[key])
            sim->node[n].found[key] = sim_order(sim);
    struct sim_node *host = &sim->node[n];
    if (host->node == NULL)
        return;
    sim_tell(sim, "node %d crashes", n);
    for (int p = 0; p < GR_PROBE_COUNT; p++)
        sim->report->probes.reached[p] += gr_node_probes(host->node)->reached[p];
    for (uint32_t p = 0; p < sim->ring.partitions; p++)
        sim->forgot_doubt |= (uint64_t)gr_node_is_doubtful(host->node, p) << p;
    struct gr_node_stats stats = gr_node_stats(host->node);
    sim->lost_any |= stats.calls > 0 || stats.given > 0; // dots that were drawn for nothing
    gr_node_free(host->node);
    host->node = NULL;
    host->life++;
    sim->lost_any |= host->crashing; // what it emitted last was half done
    host->crashing = false;
    host->crash_after = -1;
    host->syncing = host->sync_due = host->sync_failed = false;
    host->urgent = 0;
    host->reported_down = 0;
    host->tick_at = INT64_MAX;
    host->bad_at = GR_MAX(host->bad_at, sim->now);
    memset(host->linked_run, 0, sizeof host->linked_run);
    uint64_t unsynced = host->disk.applied - host->disk.synced;
    uint64_t kept = gr_random_below(&host->random, unsynced + 1);
    sim->lost_any |= kept < unsynced;
    sim_oracle_crashed(&sim->oracle, n, host->disk.synced + kept);
    for (int key = 0; key < SIM_KEYS_MAX; key++)
        host->suspect[key] |= host->finding[key] > host->disk.synced + kept;
    memset(host->finding, 0, sizeof host->finding);
    struct sim_loss loss = {0};
    if (kept < unsynced)
        sim_loss_begin(sim, SIM_EXCUSED_CRASH, &loss);
    sim_disk_crash(&host->disk, host->disk.synced + kept);
    sim_oracle_forget_again(&sim->oracle);
    sim_loss_end(sim, &loss);
    sim_typed_crashed(sim, n);
    sim_strict_crashed(sim, n);
    for (int c = 0; c < SIM_CLIENTS_MAX; c++) {
        if (host->ticket[c] != 0)
            sim_clients_abandon(&sim->clients, host->ticket[c] - 1);
        host->ticket[c] = 0;
    }
    for (int m = 0; m < sim->node_count; m++)
        if (m != n)
            sim_link_noticed(sim, m, n, false, 50000);
    sim_push(sim, START, n, (host->down_ms > 0 ? host->down_ms : RESTART_MS) * MS);
    host->down_ms = 0;
}

void sim_start(struct sim *sim, int n)
{
    struct sim_node *host = &sim->node[n];
    if (host->node != NULL)
        return;
    if (host->full || host->low_space) { // it has a run to write down first
        sim_push(sim, START, n, SPACE_MS * MS);
        return;
    }
    bool first = host->store == 0;
    if (first) {
        host->store = (uint64_t)n + 1;
        sim_disk_init(&host->disk);
        sim_rings_found(sim, n);
    }
    struct gr_random random;
    sim_stream_init(&random, sim->plan.seed, SIM_STREAM_NODE, (uint64_t)n << 32 | (host->life + 1));
    uint64_t bits = gr_random_next(&random) & 0xffffffff;
    sim_horizon_start(sim, n, bits);
    // An epoch names its coordinator by the run, so two nodes must not share one.
    host->config.run = (host->life + 1) * SIM_NODES_MAX + (uint64_t)n;
    host->config.blank = first;
    bool awaits_links = !first && sim_is_rolling(sim);
    host->config.service = awaits_links ? GR_SERVICE_STARTING : GR_SERVICE_READY;
    host->config.seed = gr_random_next(&random);
    host->node = gr_node_new(&host->config);
    host->tick_at = INT64_MAX;
    host->crash_after = -1;
    host->started_at = sim->now;
    sim_tell(sim, "node %d starts", n);
    sim_clocks_start(sim, n);
    sim_disk_load(&host->disk, host->node);
    sim_strict_load(sim, n);
    sim_step(sim, n, &(struct gr_event){.type = GR_EVENT_TICK});
    sim_strict_started(sim, n);
    sim_rings_start(sim, n);
    sim_learn_spoken(sim, n);
    for (int key = 0; key < sim->clients.keys; key++)
        sim_audit_key(sim, n, key);
    sim_staleness_started(sim, n);
    for (int m = 0; m < sim->node_count; m++)
        if (m != n && sim->node[m].node != NULL && !(sim->cut[n][m] && sim->cut[m][n]))
            sim_link_changes(sim, n, m, true, 20000);
}

// ---- events ------------------------------------------------------------------------------------

static void read_store(struct sim *sim, struct sim_event *event)
{
    struct sim_node *host = &sim->node[event->node];
    bool core = sim->core >> event->node & 1;
    uint64_t bit = 1ull << event->effect.key.hash % 64;
    struct sim_event *done = sim_push(sim, event->kind == READ ? READ_DONE : SCAN_DONE, event->node,
        read_delay(sim, event->node));
    done->answer = (struct gr_event){
        .type = event->kind == READ ? GR_EVENT_READ_DONE : GR_EVENT_SCAN_DONE,
        .ticket = event->ticket,
    };
    if (event->kind == SCAN)
        sim_disk_scan(
            &host->disk, sim->ring.partitions, &event->effect, &done->arena, &done->answer);
    else if (!core && !(host->misread & bit) &&
             sim_strikes(sim, SIM_READ_ERROR, (uint64_t)event->node, host->reads)) {
        host->bad_at = GR_MAX(host->bad_at, sim->now);
        host->misread |= bit;
        done->answer.status = GR_ERR_CORRUPT;
    } else {
        sim_disk_answer(&host->disk, &event->effect, &done->arena, &done->answer);
    }
}

static void node_event(struct sim *sim, struct sim_event *event)
{
    struct sim_node *host = &sim->node[event->node];
    struct gr_event tick = {.type = GR_EVENT_TICK};
    switch (event->kind) {
    case DELIVER:
        sim_network_deliver(sim, event);
        break;
    case TICK:
        if (host->tick_at > event->at)
            break; // an earlier one was set since
        host->tick_at = INT64_MAX;
        sim_step(sim, event->node, &tick);
        break;
    case READ:
    case SCAN:
        read_store(sim, event);
        break;
    case READ_DONE:
    case SCAN_DONE:
        sim_step(sim, event->node, &event->answer);
        break;
    case ASK:
        sim_step(sim, event->node,
            &(struct gr_event){
                .type = GR_EVENT_REQUEST, .request = &event->asked, .waited = {event->waited}});
        break;
    case APPLIED:
        sim_step(sim, event->node,
            &(struct gr_event){.type = GR_EVENT_APPLIED, .number = event->ticket});
        break;
    case SYNC:
        if (host->sync_failed)
            break;
        if (event->ticket == 0) {
            host->sync_due = false;
            start_sync(sim, event->node, true);
            break;
        }
        host->syncing = false;
        sim_disk_synced(&host->disk, event->ticket);
        for (int key = 0; key < SIM_KEYS_MAX; key++)
            if (host->finding[key] <= event->ticket)
                host->finding[key] = 0;
        sim_oracle_synced(&sim->oracle, event->node, event->ticket);
        start_sync(sim, event->node, false);
        sim_step(
            sim, event->node, &(struct gr_event){.type = GR_EVENT_SYNCED, .number = event->ticket});
        break;
    case LINK:
        sim_network_link(sim, event);
        break;
    case SPEAK:
        host->config.spoken = GR_FRAME_VERSION;
        sim_step(sim, event->node,
            &(struct gr_event){.type = GR_EVENT_SPOKEN, .spoken = GR_FRAME_VERSION});
        break;
    default:
        gr_unreachable("not an event of a node");
    }
}

// A stopped process: its events wait for it. A slow one: each comes late, in order.
static int64_t waits(struct sim *sim, struct sim_event *event)
{
    struct sim_node *host = &sim->node[event->node];
    int64_t ns = GR_MAX(host->paused_until - sim->now, sim_impaired_pause_ns(sim, event->node));
    if (host->slow_until > sim->now && !event->slowed) {
        event->slowed = true;
        ns = GR_MAX(ns, host->slow_ns);
    }
    return ns;
}

// True if the event was put off, and lives on as another.
static bool put_off(struct sim *sim, struct sim_event *event)
{
    int64_t ns = waits(sim, event);
    if (ns == 0)
        return false;
    struct sim_event *later = sim_push(sim, event->kind, event->node, ns);
    int64_t at = later->at;
    uint64_t order = later->order;
    *later = *event;
    later->at = at;
    later->order = order;
    later->waited += ns;
    gr_hook_memory(event, 0);
    return true;
}

// Events of no node. False if it is one of a node's.
static bool world_event(struct sim *sim, struct sim_event *event)
{
    switch (event->kind) {
    case CLIENT:
        if (sim->quiet)
            break;
        sim_clients_act(&sim->clients, event->node);
        sim_typed_act(sim);
        struct gr_random *pace = &sim->clients.client[event->node].random;
        int64_t pause_us_max =
            sim->plan.on == 1U << SIM_IMPAIRED || sim->strict.on ? 200000 : 60000; // impairments-2
        sim_push(sim, CLIENT, -1, sim_within(pace, 200, pause_us_max))->node = event->node;
        break;
    case WRITER_TURN:
        sim_writers_act(sim, event->peer);
        break;
    case TRANSACT:
        sim_transactions_act(sim, event->peer);
        break;
    case SCENARIO:
        sim_scenario_act(sim);
        break;
    case STRICT_TURN:
        sim_strict_act(sim, event->peer);
        break;
    case STRICT_HOST:
        sim_strict_tend(sim);
        break;
    case FAULT:
        if (!sim->quiet)
            sim_fault_begin(sim, (int)event->ticket);
        break;
    case FAULT_END:
        sim_fault_end(sim, (int)event->ticket);
        break;
    case NEWS:
        sim_rings_news(sim, event);
        break;
    case RELINK:
        sim_network_relink(sim);
        sim_horizon_call(sim);
        sim_typed_review(sim);
        sim_push(sim, RELINK, -1, RELINK_MS * MS);
        break;
    case START:
        if (event->life == sim->node[event->node].life)
            sim_start(sim, event->node);
        break;
    default:
        return false;
    }
    return true;
}

static void dispatch(struct sim *sim, struct sim_event *event)
{
    sim->now = event->at;
    sim->report->events++;
    sim_note(sim, (uint64_t)event->kind << 32 | (uint64_t)event->at);
    if (!world_event(sim, event)) {
        const struct sim_node *host = &sim->node[event->node];
        bool ours = event->kind == DELIVER || event->kind == LINK || event->life == host->life;
        if (host->node != NULL && ours) {
            if (put_off(sim, event))
                return;
            node_event(sim, event);
        }
    }
    sim_event_free(event);
}

void sim_run_until(struct sim *sim, int64_t until)
{
    while (sim->heap_count > 0 && sim->heap[1]->at <= until && !sim->oracle.failed)
        dispatch(sim, sim_pop(sim));
    sim->now = GR_MAX(sim->now, until);
}
