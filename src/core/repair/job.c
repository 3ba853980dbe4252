// Repair jobs that an operator requests: scrubs and anti-entropy exchanges out of turn (§4.7).
//
// A request sets marks in the repair status table (replica/board.c): "compare this partition now"
// or "read this partition again". Anti-entropy and the scrub process marked entries first.
//
//   job-1  A job uses the same exchanges and scrubs as automatic repair. The throttle admits
//       each of them.
//   job-2  A requested exchange always terminates. It succeeds (the clocks are joined), or fails
//       after TRIES attempts. It fails at once if the peer has no link or the store rejects writes.
//   job-3  Only a scrub that started after the request satisfies the request.
//
//   scrub requested -> wanted --scrubbed--> waiting --an exchange succeeded--> done
//   run requested ------------------------> waiting --TRIES, or no link------> failed
//
// Owns: the marks in the repair status table.
#include "core/repair/repair.h"

enum { TRIES = 5, AGAIN_MS = 1000, LOOK_MS = 100 };

static struct gr_board *board_of(struct gr_node *node)
{
    return node->board;
}

enum gr_err gr_repair_refusal(const struct gr_node *node, uint32_t partition)
{
    if (node->config.exchange_interval.ns == 0)
        return GR_ERR_INVALID;
    if (partition != GR_REPAIR_ALL && partition >= node->ring->partitions)
        return GR_ERR_NOT_FOUND;
    if (partition != GR_REPAIR_ALL &&
        gr_ring_position(node->ring, partition, node->config.self) < 0)
        return GR_ERR_NOT_OWNER;
    return node->store;
}

bool gr_job_wants_read(const struct gr_node *node, uint32_t partition)
{
    gr_assert(partition < node->ring->partitions);
    return node->board->note[partition].wanted;
}

static void begin_job(struct gr_node *node)
{
    struct gr_board *board = board_of(node);
    gr_assert(board->waiting == 0 && board->reading == 0);
    gr_assert(!board->job_open);
    for (uint32_t i = 0; i < node->ring->partitions * node->ring->n; i++)
        board->pair[i].wish = GR_WISH_NONE;
    board->job++;
    board->job_open = true;
    board->job_since = node->now;
    board->job_keys = node->pace.total[GR_REPAIR_KEYS_IN] + node->pace.total[GR_REPAIR_KEYS_OUT];
    board->job_rounds = board->job_joined = board->job_failed = 0;
    board->job_reads = board->job_read = board->job_found = 0;
}

static void wish_for_rounds(struct gr_node *node, uint32_t partition)
{
    struct gr_board *board = board_of(node);
    gr_assert(board->job_open);
    for (uint32_t i = 0; i < node->ring->n; i++) {
        struct gr_pair *pair =
            gr_board_pair(node, partition, gr_ring_owners(node->ring, partition)[i]);
        if (pair == NULL)
            continue;
        board->job_rounds += pair->wish != GR_WISH_WAITS;
        board->waiting += pair->wish != GR_WISH_WAITS;
        pair->wish = GR_WISH_WAITS;
        pair->tries = TRIES;
    }
}

static void call_for_rounds(struct gr_node *node)
{
    struct gr_timer *timer = &board_of(node)->timer;
    gr_timer_set(&node->timers, timer, gr_instant_after(node->now, gr_span_ms(LOOK_MS)));
    gr_schedule_at(node, node->now);
}

void gr_job_on_ask(struct gr_node *node, const struct gr_repair_ask *ask)
{
    struct gr_board *board = board_of(node);
    if (gr_repair_refusal(node, ask->partition) != GR_OK)
        return;
    board->asks++;
    if (board->waiting == 0 && board->reading == 0)
        begin_job(node);
    bool all = ask->partition == GR_REPAIR_ALL;
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        struct gr_board_note *note = &board->note[p];
        if ((!all && p != ask->partition) || gr_ring_position(node->ring, p, node->config.self) < 0)
            continue;
        if (ask->verb == GR_REPAIR_RUN) {
            wish_for_rounds(node, p);
            continue;
        }
        board->job_reads += !note->wanted;
        board->reading += !note->wanted;
        note->wanted = true;
    }
    if (ask->verb == GR_REPAIR_SCRUB)
        gr_scrub_asked(node);
    else
        call_for_rounds(node);
    gr_board_end_job(node); // with one replica there is nobody to compare with
}

void gr_job_read(struct gr_node *node, uint32_t partition)
{
    struct gr_board *board = board_of(node);
    if (!board->note[partition].wanted)
        return;
    board->note[partition].wanted = false;
    gr_assert(board->reading > 0);
    board->reading--;
    board->job_read++;
    wish_for_rounds(node, partition);
    call_for_rounds(node);
    gr_board_end_job(node);
}

static void end_wish(struct gr_node *node, struct gr_pair *pair, bool joined)
{
    struct gr_board *board = board_of(node);
    gr_assert(board->waiting > 0);
    gr_assert(board->job_open);
    gr_assert(pair->wish == GR_WISH_WAITS);
    pair->wish = joined ? GR_WISH_DONE : GR_WISH_FAILED;
    board->waiting--;
    board->job_joined += joined;
    board->job_failed += !joined;
    gr_board_end_job(node);
}

// job-2. What may still be had has a try less.
static void fail(struct gr_node *node, struct gr_pair *pair, enum gr_err err)
{
    gr_assert(err != GR_OK);
    gr_assert(pair->tries > 0);
    pair->err = err;
    pair->tried = true;
    pair->tried_at = node->now;
    bool last = --pair->tries == 0 || err == GR_ERR_UNREACHABLE || node->store != GR_OK;
    if (last)
        end_wish(node, pair, false);
}

void gr_job_ended(struct gr_node *node, uint16_t peer, uint32_t partition, enum gr_err err)
{
    gr_assert(gr_exchange_of(node, partition) == NULL);
    struct gr_pair *pair = gr_board_pair(node, partition, peer);
    if (pair == NULL)
        return;
    if (err == GR_OK)
        gr_board_there(node, partition, peer, true);
    if (err != GR_OK && pair->wish == GR_WISH_WAITS) {
        fail(node, pair, err);
        return;
    }
    pair->err = err;
    pair->tried = true;
    pair->tried_at = node->now;
    if (pair->wish == GR_WISH_WAITS)
        end_wish(node, pair, true);
}

bool gr_job_next(struct gr_node *node, uint16_t *ret_peer, uint32_t *ret_partition)
{
    struct gr_board *board = board_of(node);
    uint32_t all = node->ring->partitions * node->ring->n;
    for (uint32_t i = 0; i < all && board->waiting > 0; i++) {
        board->at = (board->at + 1) % all;
        struct gr_pair *pair = &board->pair[board->at];
        uint32_t partition = board->at / node->ring->n;
        uint16_t peer = gr_ring_owners(node->ring, partition)[board->at % node->ring->n];
        if (pair->wish != GR_WISH_WAITS)
            continue;
        gr_assert(peer != node->config.self && pair->tries > 0);
        if (!node->peer[peer].up || node->store != GR_OK) {
            fail(node, pair, node->store != GR_OK ? node->store : GR_ERR_UNREACHABLE);
            continue;
        }
        struct gr_instant again = gr_instant_after(pair->tried_at, gr_span_ms(AGAIN_MS));
        bool rests = pair->tries < TRIES && !gr_instant_reached(node->now, again);
        if (rests || !gr_holder_ready(node, partition) || !gr_flow_may_start(node, peer, partition))
            continue;
        *ret_peer = peer;
        *ret_partition = partition;
        return true;
    }
    return false;
}

void gr_job_timer(struct gr_node *node)
{
    if (board_of(node)->waiting > 0)
        call_for_rounds(node);
}
