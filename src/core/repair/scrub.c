// The scrub: reads and verifies every partition once after startup, and then periodically.
//
// After a start it is unknown whether the store still has what was written: a row may be corrupt,
// or a tool may have removed it. The first scrub of a partition sums the hashes of its records and
// compares the result with the checksum that every write maintained. It also builds the Merkle tree
// that anti-entropy needs. Later scrubs read slowly, compute their own leaf checksums, and compare
// them with the tree in memory.
//
//   scrub-1  Before its first scrub, a partition takes no part in anti-entropy exchanges, is not a
//       source for other replicas, and does not count as covering a peer's clock. Only a newly
//       created store needs no first scrub, because it is empty.
//   scrub-2  One page is read at a time. A periodic scrub pauses between pages for as long as the
//       last page took. A first scrub does not pause. An urgent one (unverified-3) is not throttled either.
//   scrub-3  A mismatch is corruption (damage.c). A page that could not be read for lack of time or
//       memory proves nothing, and is read again later.
//   scrub-4  A first scrub, and one that an operator has requested, have the priority of repair,
//       because exchanges wait for them. A periodic scrub has the lowest priority. Partitions that
//       are known to be behind get their first scrub before the others.
//   scrub-5  A scan reads only the row of a paged key. scrub_pages.c reads its pages afterwards.
//       A first scrub does not wait for that. Others begin only when no pages are left, and a
//       requested one is complete only then.
//   scrub-6  A scrub that is not urgent yields to a backlog of hints (throttle-10). Comparisons wait for
//       the hints anyway (compare-6).
//   scrub-7  A periodic scrub never starts early. A node that hands its partitions over would
//       otherwise read the remaining ones again after each of them.
//   scrub-8  While the node serves requests, a requested scrub scans for a quarter of the time (throttle-11).
//
//   idle -timer-> range open -page-> pause -timer-> page ... -end-> compared, next partition
//
// Source: §4.7. Owns: one range. Limits: one page of keys.
#include "core/repair/repair.h"

enum { REST_MS_MAX = 1000, PAUSE_PAGES = 3, TOMBSTONES_PAID_MAX = 1 << 14, PREFETCH_KEYS = 4 };

static void on_page(
    struct gr_node *node, struct gr_range *range, const struct gr_event *event, enum gr_err err);

static void wake(struct gr_node *node, struct gr_span span)
{
    gr_assert(node->config.exchange_interval.ns > 0);
    gr_timer_set(&node->timers, &node->repair->scrub.timer, gr_instant_after(node->now, span));
}

static bool choose_urgent(struct gr_node *node)
{
    struct gr_scrub *scrub = &node->repair->scrub;
    for (uint32_t i = 1; node->scrub_urgent && i <= node->ring->partitions; i++) {
        uint32_t at = (scrub->partition + i) % node->ring->partitions;
        struct gr_partition *p = &node->partition[at];
        p->urgent &= p->leaf == NULL && gr_holder_has(node, at);
        if (p->urgent) {
            scrub->partition = at;
            return true;
        }
    }
    node->scrub_urgent = false;
    return false;
}

// The next partition of which something is here that wants a scrub: first those that had none, then
// those that an operator wants read. False if there is none.
static bool choose(struct gr_node *node)
{
    struct gr_scrub *scrub = &node->repair->scrub;
    gr_assert(!scrub->range.link.in); // scrub-2
    uint32_t partitions = node->ring->partitions;
    bool is_due = gr_instant_reached(node->now, scrub->periodic_at);
    int last = scrub->paged_keys.count > 0 ? 2 : is_due ? 0 : 1; // scrub-5, scrub-7
    for (int first = scrub->building ? 3 : 1; first >= last; first--) {
        for (uint32_t i = 1; i <= partitions; i++) {
            uint32_t at = (scrub->partition + i) % partitions;
            const struct gr_partition *p = &node->partition[at];
            if (!gr_holder_has(node, at) || (first >= 2 && p->leaf != NULL) ||
                (first == 3 && !p->is_behind) || (first == 1 && !gr_job_wants_read(node, at)))
                continue;
            scrub->partition = at;
            return true;
        }
        scrub->building &= first == 3;
    }
    return false;
}

// The scrub spreads its walks over the interval; first passes follow each other.
static void rest(struct gr_node *node)
{
    struct gr_scrub *scrub = &node->repair->scrub;
    gr_assert(!scrub->range.link.in); // scrub-2
    gr_assert(scrub->asked.ns <= node->now.ns);
    struct gr_span span = {
        node->config.scrub_interval.ns / GR_MAX((int64_t)node->stats.partitions, 1)};
    scrub->periodic_at = gr_instant_after(node->now, span);
    scrub->building &= node->stats.unread > 0;
    node->scrub_urgent &= node->stats.unread > 0;
    if (scrub->building || node->board->reading > 0)
        span.ns = 0;
    wake(node, span);
}

// scrub-4.
static enum gr_work work_of(const struct gr_node *node)
{
    const struct gr_scrub *scrub = &node->repair->scrub;
    bool is_awaited = node->partition[scrub->partition].leaf == NULL || scrub->asked_for;
    return is_awaited ? GR_WORK_FIRST_SCRUB : GR_WORK_SCRUB;
}

// scrub-2, scrub-8. A page has been read.
static void pause_after_page(struct gr_node *node)
{
    const struct gr_scrub *scrub = &node->repair->scrub;
    bool yields = node->stats.unread == 0 && gr_throttle_p99(&node->throttle).ns > 0;
    int64_t pages = work_of(node) == GR_WORK_SCRUB ? 1 : yields ? PAUSE_PAGES : 0;
    gr_throttle_rest(&node->throttle, node->now, GR_PAUSE_SCRUB,
        (struct gr_span){pages * (node->now.ns - scrub->asked.ns)});
}

static void ask(struct gr_node *node)
{
    struct gr_scrub *scrub = &node->repair->scrub;
    gr_assert(scrub->range.link.in && scrub->range.page == NULL); // scrub-2
    if (!node->scrub_urgent &&
        !gr_work_begin_scan(node, work_of(node), GR_PAUSE_SCRUB, GR_RECORD_COST, &scrub->timer))
        return;
    scrub->asked = node->now;
    gr_range_ask(node, &scrub->range, gr_repair_page_keys(node));
}

void gr_scrub_timer(struct gr_node *node)
{
    struct gr_scrub *scrub = &node->repair->scrub;
    gr_assert(scrub->range.page == NULL); // scrub-2
    struct gr_board *repair = node->board;
    if (repair->behind_since.ns == 0) // what was loaded as damaged had no time yet
        repair->behind_since = node->now;
    if (node->store != GR_OK) {
        wake(node, gr_span_ms(REST_MS_MAX));
        return;
    }
    if (!scrub->range.link.in) {
        if (!choose_urgent(node) && !choose(node)) {
            int64_t left_ns = scrub->periodic_at.ns - node->now.ns;
            wake(node, left_ns > 0 ? (struct gr_span){left_ns} : gr_span_ms(REST_MS_MAX));
            return;
        }
        uint32_t p = scrub->partition;
        scrub->asked_for = gr_job_wants_read(node, p);
        scrub->damages = node->partition[p].damages;
        if (node->partition[p].cached == GR_CACHED_SOME && node->config.cache_keys_percent > 0)
            node->partition[p].cached = GR_CACHED_FILLING;
        gr_range_open(node, &scrub->range, on_page, p, gr_merkle_first(node->ring, p, 0),
            gr_merkle_first(node->ring, p, gr_merkle_leaves(node->ring)), true);
    }
    ask(node);
}

// Damage was found in it, and this scrub is the one that makes count and sum those of what is
// there.
static bool is_being_summed(const struct gr_partition *p)
{
    return p->damage != NULL && p->damage->unsummed;
}

// The whole partition was read: is it what was written?
static void compare(struct gr_node *node, struct gr_partition *p, struct gr_range *range)
{
    gr_assert(range->frontier == range->end && range->leaf != NULL);
    node->stats.passes++;
    struct gr_scrub *scrub = &node->repair->scrub;
    bool is_outdated = scrub->damages != p->damages; // damage-6
    bool same = range->count == p->count || !GR_RULE(node, SUM_IGNORED);
    same &= gr_damage_agrees(node, range->sum, p->sum);
    if (p->leaf != NULL)
        for (uint32_t i = 0; same && i < gr_merkle_leaves(node->ring); i++)
            same = gr_damage_agrees(node, range->leaf[i], p->leaf[i]);
    if (!same && !is_being_summed(p))
        gr_damage_unsummed(node, range->partition, GR_DAMAGE_SCRUB_CHECKSUM);
    if (scrub->asked_for && scrub->paged_keys.count > 0) // scrub-5
        scrub->unreported = (int32_t)range->partition;
    else if (scrub->asked_for)
        gr_job_read(node, range->partition);
    if (p->leaf != NULL || is_outdated)
        return;
    // What was read is what is there: from now on count, sum and tree say so.
    p->urgent = p->is_behind = false;
    p->count = range->count;
    p->sum = range->sum;
    gr_keyspace_deinit(&p->keyspace);
    p->keyspace = range->keyspace;
    range->keyspace = (struct gr_keyspace){0};
    p->leaf = range->leaf;
    range->leaf = NULL;
    gr_assert(gr_holder_ready(node, range->partition)); // scrub-1
    gr_holder_count(node);
    gr_damage_summed(node, range->partition);
    gr_board_judge(node, range->partition);
    if (gr_source_is_wanted(node, range->partition))
        gr_schedule_at(node, node->now);
}

static void on_page(
    struct gr_node *node, struct gr_range *range, const struct gr_event *event, enum gr_err err)
{
    // A partition that returns to this node has a tombstone for each key that was dropped.
    uint64_t rows = event->entry_count + GR_MIN(event->tombstones, (uint32_t)TOMBSTONES_PAID_MAX);
    if (!node->scrub_urgent)
        gr_work_pay(node, work_of(node), rows * GR_SCAN_COST, 0);
    pause_after_page(node);
    struct gr_scrub *scrub = &node->repair->scrub;
    gr_assert(range == &scrub->range);
    gr_assert(range->partition == scrub->partition);
    struct gr_partition *p = &node->partition[range->partition];
    bool at_end = range->frontier >= range->end;
    if (!gr_holder_has(node, range->partition)) { // it is being dropped
        gr_range_close(node, range);
        rest(node);
        return;
    }
    for (uint32_t i = 0; i < event->entry_count && err == GR_OK; i++) {
        if (i + 2 * PREFETCH_KEYS < event->entry_count) {
            gr_node_expect(node, &event->entry[i + 2 * PREFETCH_KEYS].key, false);
            gr_node_expect(node, &event->entry[i + PREFETCH_KEYS].key, true);
        }
        gr_spent_look(node, &event->entry[i].key, &event->entry[i].record);
        gr_tally_mix(node, &event->entry[i].key, &event->entry[i].record);
        gr_cache_note(node, &event->entry[i].key);
        if (gr_record_is_part(&event->entry[i].record))
            gr_scrub_pages_add(node, &event->entry[i].key);
    }
    if (err == GR_OK && at_end && p->cached == GR_CACHED_FILLING)
        p->cached = GR_CACHED_ALL; // cache-3
    if (err == GR_ERR_CORRUPT && !is_being_summed(p))
        gr_damage_partition(node, range->partition, GR_DAMAGE_PARTITION_UNREADABLE);
    else if (err == GR_OK && at_end)
        compare(node, p, range);
    if (err != GR_OK || at_end)
        gr_range_close(node, range);
    if (err == GR_OK && !at_end)
        wake(node, (struct gr_span){0});
    else if (err == GR_OK)
        rest(node);
    else
        wake(node, gr_span_ms(REST_MS_MAX));
}

void gr_scrub_on_pages_read(struct gr_node *node)
{
    struct gr_scrub *scrub = &node->repair->scrub;
    gr_assert(scrub->paged_keys.count == 0); // scrub-5
    if (scrub->unreported >= 0)
        gr_job_read(node, (uint32_t)scrub->unreported);
    scrub->unreported = -1;
    if (!scrub->range.link.in)
        wake(node, (struct gr_span){0});
}

void gr_scrub_soon(struct gr_node *node)
{
    struct gr_scrub *scrub = &node->repair->scrub;
    scrub->building = true;
    bool pauses = node->scrub_urgent && scrub->range.page == NULL;
    if (node->config.exchange_interval.ns > 0 && (!scrub->range.link.in || pauses))
        wake(node, (struct gr_span){0});
}

void gr_scrub_asked(struct gr_node *node)
{
    node->repair->scrub.asked_for = false;
    node->repair->scrub.unreported = -1; // job-3
    gr_scrub_soon(node);
}

void gr_scrub_init(struct gr_node *node)
{
    struct gr_scrub *scrub = &node->repair->scrub;
    scrub->timer.kind = GR_TIMER_SCRUB;
    scrub->unreported = -1;
    scrub->building = true;
    scrub->partition = node->ring->partitions - 1;
    gr_holder_count(node);
    if (node->config.exchange_interval.ns > 0)
        wake(node, (struct gr_span){0});
}

void gr_scrub_deinit(struct gr_node *node)
{
    gr_timer_stop(&node->timers, &node->repair->scrub.timer);
    gr_range_close(node, &node->repair->scrub.range);
    gr_scrub_pages_deinit(node);
}
