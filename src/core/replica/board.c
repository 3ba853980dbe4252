// The repair status table ("board"): which replicas are known to be in sync (§4.7).
//
// The table has a row for each partition and a column for each of its other owners. An entry
// (struct gr_pair) records the result and the time of the last comparison with that owner. WHOLE
// means in sync. The table is mainly for status reports. A get uses it to choose between two
// equally near owners.
//
//   board-1  An entry is WHOLE only if a comparison of partition clocks showed it, or if a complete
//       anti-entropy exchange joined the clocks. Data loss makes it BEHIND at once. An entry that
//       was never compared is UNKNOWN, not WHOLE.
//   board-2  A partition is WHOLE if it has been scrubbed since the node started, is not corrupt,
//       and has everything that each other owner had. It is BEHIND if it is corrupt or is missing
//       data that another node has.
//   board-3  A node misses writes while its disk is full or failing, and there may be no hints for it. Its
//       entries become UNKNOWN when it accepts writes again. Comparisons that began earlier cannot make
//       them WHOLE.
//
// Owns: one entry per partition and owner. Limits: the size of that table.
#include "core/progress.h"

#include "core/replica/replica.h"

static const char *const state_name[] = {
    [GR_REPAIR_UNKNOWN] = "unknown", [GR_REPAIR_BEHIND] = "behind", [GR_REPAIR_WHOLE] = "whole"};

const char *gr_repair_state_name(enum gr_repair_state state)
{
    gr_assert((unsigned)state < GR_COUNT(state_name));
    return state_name[state];
}

static struct gr_board *board_of(struct gr_node *node)
{
    return node->board;
}

// The pair of a partition held here and one of its other owners, or NULL.
struct gr_pair *gr_board_pair(struct gr_node *node, uint32_t partition, uint16_t peer)
{
    gr_assert(partition < node->ring->partitions);
    int at = gr_ring_position(node->ring, partition, peer);
    bool held = gr_ring_position(node->ring, partition, node->config.self) >= 0;
    if (!held || at < 0 || peer == node->config.self)
        return NULL;
    return &board_of(node)->pair[partition * node->ring->n + (uint32_t)at];
}

int gr_board_lag(const struct gr_node *node, uint32_t partition, uint32_t position)
{
    static const int lag[] = {
        [GR_REPAIR_WHOLE] = 0, [GR_REPAIR_UNKNOWN] = 1, [GR_REPAIR_BEHIND] = 2};
    if (position >= node->ring->n)
        return lag[GR_REPAIR_UNKNOWN]; // of a ring that had more owners
    return lag[node->board->pair[partition * node->ring->n + position].there];
}

void gr_board_anew(struct gr_node *node, uint16_t peer)
{
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        struct gr_pair *pair = gr_board_pair(node, p, peer);
        if (pair != NULL)
            pair->there = GR_REPAIR_UNKNOWN;
    }
}

void gr_board_forget(struct gr_node *node)
{
    for (uint32_t i = 0; i < node->ring->partitions * node->ring->n; i++)
        if (board_of(node)->pair[i].here == GR_REPAIR_WHOLE)
            board_of(node)->pair[i].here = GR_REPAIR_UNKNOWN;
    for (uint32_t p = 0; p < node->ring->partitions; p++)
        gr_board_judge(node, p);
}

// ---- what is known ---------------------------------------------------------------------------

// board-2.
static enum gr_repair_state state_of(struct gr_node *node, uint32_t partition)
{
    const struct gr_partition *p = &node->partition[partition];
    const struct gr_pair *pair = &board_of(node)->pair[partition * node->ring->n];
    if (!gr_holder_has(node, partition))
        return GR_REPAIR_UNKNOWN;
    bool lacks = !p->held && gr_holder_owns(node, partition); // it is still being brought (§4.9)
    bool whole = p->leaf != NULL, behind = p->damage != NULL || lacks;
    for (uint32_t i = 0; i < node->ring->n; i++) {
        if (gr_ring_owners(node->ring, partition)[i] == node->config.self)
            continue;
        whole &= pair[i].here == GR_REPAIR_WHOLE;
        behind |= pair[i].here == GR_REPAIR_BEHIND;
    }
    return behind ? GR_REPAIR_BEHIND : whole ? GR_REPAIR_WHOLE : GR_REPAIR_UNKNOWN;
}

void gr_board_end_job(struct gr_node *node)
{
    struct gr_board *board = board_of(node);
    gr_assert(board->job_joined + board->job_failed + board->waiting == board->job_rounds);
    gr_assert(board->job_read + board->reading == board->job_reads);
    if (!board->job_open || board->waiting > 0 || board->reading > 0)
        return;
    board->job_open = false;
    board->job_ended = node->now;
    board->job_keys = node->pace.total[GR_REPAIR_KEYS_IN] + node->pace.total[GR_REPAIR_KEYS_OUT] -
                      board->job_keys;
}

// What an operator wants read, and is here no more, is not read.
static void forget_read(struct gr_node *node, uint32_t partition)
{
    struct gr_board *board = board_of(node);
    if (!board->note[partition].wanted || gr_holder_has(node, partition))
        return;
    board->note[partition].wanted = false;
    gr_assert(board->reading > 0);
    gr_assert(board->job_reads > 0);
    board->reading--;
    board->job_reads--;
    gr_board_end_job(node);
}

void gr_board_judge(struct gr_node *node, uint32_t partition)
{
    gr_assert(partition < node->ring->partitions);
    forget_read(node, partition);
    struct gr_board *board = board_of(node);
    struct gr_board_note *note = &board->note[partition];
    enum gr_repair_state was = note->state, is = state_of(node, partition);
    if (is == was)
        return;
    note->state = (uint8_t)is;
    board->whole += (is == GR_REPAIR_WHOLE);
    board->whole -= (was == GR_REPAIR_WHOLE);
    if (is == GR_REPAIR_BEHIND && board->behind++ == 0) {
        board->behind_since = node->now;
        for (uint32_t i = 0; i < GR_PACE_KINDS; i++)
            board->behind_total[i] = node->pace.total[i];
    }
    board->behind -= (was == GR_REPAIR_BEHIND);
    if (was == GR_REPAIR_BEHIND)
        gr_pace_add(&node->pace, node->now, GR_PACE_MENDED, 1);
    gr_assert(board->whole + board->behind <= node->ring->partitions);
}

// WHOLE is as old as the last look, BEHIND as old as the first.
static void chalk(uint8_t *state, struct gr_instant *at, bool whole, struct gr_instant now)
{
    gr_assert(at->ns <= now.ns);
    enum gr_repair_state is = whole ? GR_REPAIR_WHOLE : GR_REPAIR_BEHIND;
    if (whole || *state != is)
        *at = now;
    *state = (uint8_t)is;
}

void gr_board_here(
    struct gr_node *node, uint32_t partition, uint16_t peer, bool whole, uint64_t hash_of_peer)
{
    struct gr_pair *pair = gr_board_pair(node, partition, peer);
    if (pair == NULL)
        return;
    chalk(&pair->here, &pair->here_at, whole, node->now);
    pair->lacked = hash_of_peer;
    gr_board_judge(node, partition);
    gr_assert(whole || node->partition[partition].dropping ||
              node->board->note[partition].state == GR_REPAIR_BEHIND); // board-2
}

void gr_board_there(struct gr_node *node, uint32_t partition, uint16_t peer, bool whole)
{
    struct gr_pair *pair = gr_board_pair(node, partition, peer);
    if (pair != NULL)
        chalk(&pair->there, &pair->there_at, whole, node->now);
}

void gr_board_equal(struct gr_node *node, uint32_t partition, uint16_t peer)
{
    gr_board_there(node, partition, peer, true);
    gr_board_here(node, partition, peer, true, 0);
}

void gr_board_differs(
    struct gr_node *node, uint32_t partition, uint16_t peer, uint64_t hash_of_peer)
{
    const struct gr_pair *pair = gr_board_pair(node, partition, peer);
    // Who has seen nothing, as a new disk, need not be told who lacks what. Else writes may be on
    // their way, either way.
    if (pair != NULL && pair->here == GR_REPAIR_UNKNOWN &&
        node->partition[partition].clock.count == 0)
        gr_board_here(node, partition, peer, false, hash_of_peer);
}

// Equal only if the clocks are; a damaged partition's is equal to nobody's.
uint64_t gr_board_hash(struct gr_node *node, uint32_t partition)
{
    gr_assert(partition < node->ring->partitions);
    struct gr_partition *p = &node->partition[partition];
    if (!p->hashed) {
        p->clock_hash = gr_clock_hash(&p->clock) + p->floor_hash;
        if (p->damage != NULL)
            p->clock_hash += node->ring->member[node->config.self].id;
        p->hashed = true;
    }
    return p->clock_hash;
}

void gr_board_joined(struct gr_node *node, uint32_t partition, uint16_t peer)
{
    gr_assert(peer != node->config.self);
    gr_board_here(node, partition, peer, true, 0);
    // A third one that showed the very clock that this is now was caught up with too: if it begins
    // an exchange of its own, there is nothing to say in it.
    for (uint32_t i = 0; i < node->ring->n; i++) {
        uint16_t other = gr_ring_owners(node->ring, partition)[i];
        const struct gr_pair *pair = gr_board_pair(node, partition, other);
        if (pair != NULL && pair->here == GR_REPAIR_BEHIND &&
            pair->lacked == gr_board_hash(node, partition))
            gr_board_equal(node, partition, other);
    }
}

void gr_board_damaged(struct gr_node *node, uint32_t partition, const char *how)
{
    gr_assert(node->partition[partition].damage != NULL);
    struct gr_board *board = board_of(node);
    struct gr_board_note *note = &board->note[partition];
    for (uint32_t i = 0; i < node->ring->n; i++) {
        struct gr_pair *pair =
            gr_board_pair(node, partition, gr_ring_owners(node->ring, partition)[i]);
        if (pair == NULL)
            continue;
        chalk(&pair->here, &pair->here_at, false, node->now);
        pair->lacked = 0;
    }
    note->before |= how == NULL;
    if (how != NULL) {
        bool again = note->how != NULL && note->job == board->job;
        board->job_found += !again;
        *note = (struct gr_board_note){.how = how,
            .at = node->wall,
            .job = board->job,
            .state = note->state,
            .wanted = note->wanted,
            .before = note->before};
    }
    gr_board_judge(node, partition);
    gr_assert(note->state == GR_REPAIR_BEHIND); // board-2
}

// Marks and states are counted as they are. O(partitions * N).
static void check_counts(const struct gr_node *node)
{
    const struct gr_board *board = node->board;
    uint32_t waiting = 0, reading = 0, whole = 0, behind = 0;
    for (uint32_t i = 0; i < node->ring->partitions * node->ring->n; i++)
        waiting += board->pair[i].wish == GR_WISH_WAITS;
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        reading += board->note[p].wanted;
        whole += board->note[p].state == GR_REPAIR_WHOLE;
        behind += board->note[p].state == GR_REPAIR_BEHIND;
    }
    gr_assert(board->waiting == waiting);
    gr_assert(board->reading == reading);
    gr_assert(board->whole == whole);
    gr_assert(board->behind == behind);
}

void gr_board_on_ring(struct gr_node *node, const struct gr_ring *before)
{
    struct gr_board *board = board_of(node);
    const struct gr_ring *ring = node->ring;
    gr_assert(ring->partitions == before->partitions);
    uint32_t pairs = ring->partitions * ring->n;
    struct gr_pair *old = board->pair;
    board->pair = gr_hook_memory(NULL, pairs * sizeof *board->pair);
    for (uint32_t i = 0; i < pairs; i++) {
        uint16_t member = ring->owner[i];
        int at = gr_ring_position(before, i / ring->n, member);
        bool owned = gr_holder_owns(node, i / ring->n);
        board->pair[i] = (struct gr_pair){.here = GR_REPAIR_UNKNOWN};
        if (at < 0 || !owned)
            continue;
        struct gr_pair *was = &old[i / ring->n * before->n + (uint32_t)at];
        board->pair[i] = *was;
        was->wish = GR_WISH_NONE;
    }
    // What was asked for with one that is no owner any more has failed.
    for (uint32_t i = 0; i < ring->partitions * before->n; i++) {
        board->waiting -= old[i].wish == GR_WISH_WAITS;
        board->job_failed += old[i].wish == GR_WISH_WAITS;
    }
    gr_hook_memory(old, 0);
    board->at = 0;
    for (uint32_t p = 0; p < ring->partitions; p++)
        gr_board_judge(node, p);
    gr_board_end_job(node);
    check_counts(node);
}

// ---- beginning and end -----------------------------------------------------------------------

void gr_board_init(struct gr_node *node)
{
    struct gr_board *board = node->board = gr_hook_memory(NULL, sizeof *board);
    uint32_t pairs = node->ring->partitions * node->ring->n;
    *board = (struct gr_board){.timer.kind = GR_TIMER_JOB};
    board->pair = gr_hook_memory(NULL, pairs * sizeof *board->pair);
    board->note = gr_hook_memory(NULL, node->ring->partitions * sizeof *board->note);
    for (uint32_t i = 0; i < pairs; i++)
        board->pair[i] = (struct gr_pair){.here = GR_REPAIR_UNKNOWN};
    for (uint32_t p = 0; p < node->ring->partitions; p++)
        board->note[p] = (struct gr_board_note){.how = NULL};
}

void gr_board_deinit(struct gr_node *node)
{
    gr_timer_stop(&node->timers, &board_of(node)->timer);
    gr_hook_memory(board_of(node)->pair, 0);
    gr_hook_memory(board_of(node)->note, 0);
    gr_hook_memory(node->board, 0);
}
