// The network: links that one or both sides believe in, cuts, and the fate of each message.
//
// What happens to the n-th message from one node to another is drawn from the seed, the pair and n,
// so a fault elsewhere does not change it. Frames are encoded and decoded as in a real node, in the
// highest version that both sides of the link speak. A link comes up only between two nodes that
// can talk both ways (the handshake needs it); it goes down when a side crashes or a cut is
// noticed, and nodes try again all the time.
//
//   network-1  In a healed core nothing is lost, slow or late.
//   network-2  A frame has no effect in a run that it was not said to, however late it comes.
//   network-3  Whatever harms a link leaves its time in link_bad: promise 1 asks for it
//       (progress.c).
//   network-4  A STATE that overtakes the MATCHED of its batch finds no get, and is as good as lost
//       (get_batch-2). A real link keeps the order, so this counts as harm to the link.
//   network-5  The pieces of wide writes keep their order, as on a real link (pieces-1).
#include <string.h>

#include "base/hash.h"
#include "sim/world.h"
#include "wire/peer/frame.h"

enum { STALL_US = 40000, SLOW_US_MAX = 400000, LATE_US_MIN = 800000, LATE_US_MAX = 5000000 };

#define NAME(symbol, number, name, ...) [number] = #name,
static const char *const message_names[GR_MSG_TYPE_COUNT] = {GR_MESSAGE_TABLE(NAME)};
#undef NAME

// Client requests cause these messages. A crash at each of them would leave no node running.
static bool is_frequent(enum gr_message_type type)
{
    static const bool frequent[GR_MSG_TYPE_COUNT] = {[GR_MSG_COMMAND] = true,
        [GR_MSG_RESULT] = true,
        [GR_MSG_DELTA] = true,
        [GR_MSG_ACK] = true,
        [GR_MSG_READ] = true,
        [GR_MSG_STATE] = true,
        [GR_MSG_REPAIR] = true,
        [GR_MSG_SCAN] = true,
        [GR_MSG_PAGE] = true,
        [GR_MSG_COUNT] = true,
        [GR_MSG_COUNTED] = true,
        [GR_MSG_ACKED] = true,
        [GR_MSG_BALLOT] = true,
        [GR_MSG_VOTE] = true};
    return frequent[type];
}

static uint64_t place_of(int from, int to)
{
    return (uint64_t)from << 8 | (uint64_t)to;
}

static bool spared(const struct sim *sim, int a, int b)
{
    return (sim->core >> a & 1) && (sim->core >> b & 1);
}

// ---- messages ----------------------------------------------------------------------------------

static bool strikes(struct sim *sim, enum sim_fault fault, int from, int to, uint64_t n)
{
    if (spared(sim, from, to) || !sim_strikes(sim, fault, place_of(from, to), n))
        return false;
    if (fault != SIM_DUPLICATE)
        sim->link_bad[from][to] = sim->now;
    return true;
}

static int64_t delay_of(struct sim *sim, int from, int to, uint64_t n)
{
    uint64_t draw = sim_draw(sim->plan.seed, SIM_STREAM_LINK, place_of(from, to), n);
    int64_t us_min = 20, us_max = sim->plan.delay_us_max;
    if (sim->quiet)
        us_max = GR_MIN(us_max, 2000);
    else if (strikes(sim, SIM_LATE, from, to, n))
        us_min = LATE_US_MIN, us_max = LATE_US_MAX;
    else if (strikes(sim, SIM_SLOW, from, to, n))
        us_max = SLOW_US_MAX;
    if (sim->plan.site[from] != sim->plan.site[to] && !sim->quiet) {
        us_min += sim->plan.wide_us;
        us_max += sim->plan.wide_us;
    }
    int64_t delay = 1000 * (us_min + (int64_t)(draw % (uint64_t)(us_max - us_min + 1)));
    if (!sim->in_order)
        return delay;
    if ((draw >> 32) % 1000 < sim->stalls)
        delay += 1000 * STALL_US;
    int64_t *arrives = &sim->arrives[from][to];
    *arrives = GR_MAX(*arrives, sim->now + delay + 1000 * sim->lag_us[from][to]);
    return *arrives - sim->now;
}

// What it names is a gap from now on, if it does not come.
static bool names(const struct gr_message *m)
{
    return m->type == GR_MSG_DRAWN || (m->type == GR_MSG_DELTA && m->delta.record.count == 0);
}

// network-4.
static void note_order(struct sim *sim, int from, int to, const struct gr_message *m, int64_t at)
{
    if (m->type == GR_MSG_MATCHED)
        sim->matched_at[from][to] = GR_MAX(sim->matched_at[from][to], at);
    if (m->type == GR_MSG_STATE && at < sim->matched_at[from][to])
        sim->link_bad[from][to] = sim->now;
}

void sim_network_send(struct sim *sim, int from, const struct gr_effect *effect)
{
    int to = effect->peer;
    struct gr_writer writer;
    gr_writer_init(&writer, GR_FRAME_BYTES_MAX);
    uint8_t version = sim->node[from].spoken[to];
    gr_frame_encode(&writer, version, effect->message);
    gr_assert(!writer.bad); // nothing here is too large
    sim->report->messages++;
    sim_progress_sent(sim, from, to, effect->message);
    if (sim->strict.on)
        sim_strict_sent(sim, effect->message);
    if (effect->message->type == GR_MSG_FLOOR)
        sim_typed_spreads_floors(sim, from);
    sim_note(sim, gr_hash64(gr_writer_bytes(&writer), (uint64_t)to));
    uint64_t n = ++sim->sent[from][to];
    int copies = strikes(sim, SIM_DUPLICATE, from, to, n) ? 2 : 1;
    // A link of the older version leads to a run that has ended, which has yet to be noticed.
    bool dead =
        version < sim->node[from].config.spoken && effect->message->to != sim->node[to].config.run;
    if (sim->cut[from][to] || strikes(sim, SIM_LOSS, from, to, n) || dead)
        copies = 0;
    sim->lost_any |= copies == 0 && names(effect->message);
    sim_tell(sim, "node %d sends node %d %s of call %llu, status %s%s", from, to,
        message_names[effect->message->type], (unsigned long long)effect->message->id,
        gr_err_info(effect->message->status)->name,
        copies == 0   ? ": lost"
        : copies == 2 ? ": twice"
                      : "");
    sim_describe_message(sim, effect->message);
    for (int i = 0; i < copies; i++) {
        // The second copy has a fate of its own.
        int64_t delay = delay_of(sim, from, to, n + (uint64_t)i * (1ull << 32)) +
                        sim_impaired_link_ns(sim, from, to, writer.size);
        if (effect->message->piece_total > 0) { // network-5
            delay = GR_MAX(delay, sim->piece_at[from][to] + 1 - sim->now);
            sim->piece_at[from][to] = i == 0 ? sim->now + delay : sim->piece_at[from][to];
        }
        struct sim_event *event = sim_push(sim, DELIVER, to, delay);
        event->peer = from;
        note_order(sim, from, to, effect->message, event->at);
        uint8_t *copy = gr_hook_memory(NULL, writer.size);
        memcpy(copy, writer.data, writer.size);
        event->frame = gr_bytes(copy, writer.size);
        event->version = version;
    }
    gr_writer_deinit(&writer);
}

void sim_network_deliver(struct sim *sim, struct sim_event *event)
{
    struct gr_bytes body;
    size_t consumed;
    enum gr_err err = gr_frame_split(event->frame, GR_FRAME_BYTES_MAX, &body, &consumed);
    gr_assert(err == GR_OK && consumed == event->frame.size);
    struct gr_message message;
    err = gr_frame_decode(body, event->version, &event->arena, &message);
    gr_assert(err == GR_OK);
    struct sim_node *host = &sim->node[event->node];
    bool strikes = (int)message.type == sim->plan.crash_at && sim_plan_has(&sim->plan, SIM_CRASH) &&
                   !sim->quiet && !(sim->core >> event->node & 1);
    if (strikes && gr_random_chance(&host->random, is_frequent(message.type) ? 30 : 200)) {
        sim_crash(sim, event->node);
        return;
    }
    if (sim->in_order && host->linked_run[event->peer] == 0 &&
        message.run == sim->node[event->peer].config.run) // the handshake precedes the messages
        sim_network_link(
            sim, &(struct sim_event){.node = event->node, .peer = event->peer, .up = true});
    bool other_run = message.to != host->config.run;
    // network-2. A due timer fires in any step, and what it does is not the frame's.
    bool timers = gr_instant_reached(sim_now(sim), gr_node_deadline(host->node));
    uint64_t effects = host->effects;
    sim_step(sim, event->node,
        &(struct gr_event){.type = GR_EVENT_MESSAGE,
            .peer = (uint16_t)event->peer,
            .message = &message,
            .waited = {event->waited}});
    if (other_run && !timers && host->effects > effects)
        sim_oracle_fail(
            &sim->oracle, "node %d took what was said to an earlier run of it", event->node);
}

// ---- links -------------------------------------------------------------------------------------

void sim_link_noticed(struct sim *sim, int node, int peer, bool up, int64_t delay_us_max)
{
    int64_t delay = sim_within(&sim->node[node].random, 10, delay_us_max);
    if (sim->in_order && !up) // a connection closes after its last message
        delay = GR_MAX(delay, sim->arrives[peer][node] - sim->now);
    struct sim_event *event = sim_push(sim, LINK, node, delay);
    event->peer = peer;
    event->up = up;
    event->linked_run = sim->node[node].linked_run[peer];
}

void sim_link_changes(struct sim *sim, int a, int b, bool up, int64_t delay_us_max)
{
    sim_link_noticed(sim, a, b, up, delay_us_max);
    sim_link_noticed(sim, b, a, up, delay_us_max);
}

static bool can_talk(const struct sim *sim, int a, int b)
{
    return sim->node[a].node != NULL && sim->node[b].node != NULL && !sim->cut[a][b] &&
           !sim->cut[b][a] && sim->node[a].alone_until <= sim->now &&
           sim->node[b].alone_until <= sim->now;
}

// Like the server, a starting node coordinates only when it has links to all running members.
static void serve_when_linked(struct sim *sim, int n)
{
    const struct sim_node *host = &sim->node[n];
    if (host->node == NULL || gr_node_config(host->node)->service != GR_SERVICE_STARTING)
        return;
    for (int peer = 0; peer < sim->node_count; peer++)
        if (peer != n && can_talk(sim, n, peer) && host->linked_run[peer] == 0)
            return;
    sim_step(sim, n, &(struct gr_event){.type = GR_EVENT_SERVICE, .service = GR_SERVICE_READY});
}

void sim_network_link(struct sim *sim, struct sim_event *event)
{
    int n = event->node, peer = event->peer;
    struct sim_node *host = &sim->node[n];
    if (event->up && !can_talk(sim, n, peer))
        return;
    // A host never reports the end of an old connection after the peer has reconnected (link-1).
    bool replaced = host->linked_run[peer] != 0 && host->linked_run[peer] != event->linked_run;
    if (!event->up && replaced && sim_is_rolling(sim))
        return;
    uint64_t run = sim->node[peer].config.run;
    if (host->linked_run[peer] != (event->up ? run : 0))
        sim->link_bad[n][peer] = sim->link_bad[peer][n] = sim->now;
    host->linked_run[peer] = event->up ? run : 0;
    host->spoken[peer] =
        host->is_old || sim->node[peer].is_old ? GR_FRAME_VERSION_MIN : GR_FRAME_VERSION;
    sim_tell(sim, "node %d: link to node %d is %s, version %u", n, peer, event->up ? "up" : "down",
        host->spoken[peer]);
    if (event->up) {
        host->linked_at[peer] = sim->now;
        sim_scenario_link_up(sim, n);
        sim_clocks_greet(sim, n, peer);
        sim_horizon_greet(sim, n, peer);
        if (host->node == NULL)
            return; // it crashed over what it heard
    }
    sim_step(sim, n,
        &(struct gr_event){
            .type = GR_EVENT_LINK, .peer = (uint16_t)peer, .up = event->up, .run = run});
    serve_when_linked(sim, n);
}

static bool linked(const struct sim *sim, int a, int b)
{
    return can_talk(sim, a, b) && sim->node[a].linked_run[b] == sim->node[b].config.run &&
           sim->node[b].linked_run[a] == sim->node[a].config.run;
}

// Like the failure detector, a node also asks its peers whether they reach a member.
static bool seems_down(const struct sim *sim, int n, int member)
{
    for (int peer = 0; peer < sim->node_count && sim->node[member].paused_until <= sim->now; peer++)
        if (peer != member && (peer == n || linked(sim, n, peer)) && linked(sim, peer, member))
            return false;
    return true;
}

static void detect_failures(struct sim *sim, int n)
{
    struct sim_node *host = &sim->node[n];
    for (uint16_t m = 0; host->node != NULL && host->paused_until <= sim->now &&
                         m < gr_node_config(host->node)->ring->member_count;
        m++) {
        bool was_down = host->reported_down >> m & 1;
        if (m == n || seems_down(sim, n, m) == was_down)
            continue;
        host->reported_down ^= 1U << m;
        sim_step(sim, n, &(struct gr_event){.type = GR_EVENT_DETECTOR, .peer = m, .up = was_down});
    }
}

void sim_network_relink(struct sim *sim)
{
    for (int n = 0; n < sim->node_count; n++)
        detect_failures(sim, n);
    for (int a = 0; a < sim->node_count; a++)
        for (int b = 0; b < a; b++)
            if (can_talk(sim, a, b) && !linked(sim, a, b))
                sim_link_changes(sim, a, b, true, 20000);
    sim_clocks_call(sim);
}

void sim_network_upgrade(struct sim *sim)
{
    for (int n = 0; n < sim->node_count; n++)
        sim->node[n].is_old = false;
    for (int a = 0; a < sim->node_count; a++)
        for (int b = 0; b < a; b++)
            if (linked(sim, a, b) && (sim->node[a].spoken[b] < GR_FRAME_VERSION ||
                                         sim->node[b].spoken[a] < GR_FRAME_VERSION))
                sim_link_changes(sim, a, b, false, 20000);
}

// It is durable before the node is told, so its next run begins with it.
void sim_learn_spoken(struct sim *sim, int n)
{
    if (sim->spoken && sim->node[n].config.spoken < GR_FRAME_VERSION)
        sim_push(sim, SPEAK, n, sim_within(&sim->node[n].random, 10, 500000));
}

void sim_speak(struct sim *sim)
{
    if (sim->spoken)
        return;
    sim_tell(sim, "all speak version %d for good", GR_FRAME_VERSION);
    sim->spoken = true;
    for (int n = 0; n < sim->node_count; n++)
        if (sim->node[n].node != NULL)
            sim_learn_spoken(sim, n);
}

bool sim_network_good(const struct sim *sim, int a, int b, int64_t since)
{
    return a == b ||
           (linked(sim, a, b) && sim->link_bad[a][b] < since && sim->link_bad[b][a] < since);
}

// ---- cuts --------------------------------------------------------------------------------------

void sim_network_cut(struct sim *sim, bool notice)
{
    uint16_t to[SIM_NODES_MAX] = {0};
    for (int i = 0; i < SIM_ACTIONS_MAX; i++)
        for (int a = 0; a < sim->node_count && sim->going[i].on; a++)
            to[a] |= sim->going[i].cut[a];
    bool fresh[SIM_NODES_MAX][SIM_NODES_MAX] = {{false}};
    for (int a = 0; a < sim->node_count; a++)
        for (int b = 0; b < sim->node_count; b++) {
            bool cut = (to[a] >> b & 1) && a != b;
            fresh[a][b] = cut && !sim->cut[a][b];
            if (cut != sim->cut[a][b])
                sim->link_bad[a][b] = sim->now;
            sim->cut[a][b] = cut;
        }
    for (int a = 0; a < sim->node_count && notice; a++)
        for (int b = 0; b < a; b++)
            if (fresh[a][b] || fresh[b][a])
                sim_link_changes(sim, a, b, false, 100000);
    sim_network_relink(sim);
}
