// Exchange: one partition with one peer, until each has what the other had seen (§4.7).
//
// The two compare the sums of all, then of leaves, then page by page where leaves differ. For each
// key that differs one side sends what it has, the other merges it and answers with the outcome,
// which the first merges in turn. Only when all of that is done, in one link, each may add to its
// clock everything that the other's clock had seen when they began.
//
//   exchange-1  Clocks are joined only after a complete exchange, and only with the copies taken
//       before anything was compared: the peer's when it is asked, this node's when it is answered,
//       so that neither is older than a loss that the other side knows of. What is found equal is
//       compared as it was when its clock was copied: trees are copied with the clocks, and a key
//       that was written since is offered whatever the pages say. Else a value could be gone on both
//       sides, here because of a write that the copy does not know.
//   exchange-2  Both are still in the run in which it began, and the link never went down in
//       between; else it is abandoned, and nothing is joined.
//   exchange-3  The join is written after every state that it stands for.
//   exchange-4  A leaf is summed again from what was read, on both sides, before any of its keys is
//       offered: "seen, and gone" is not said by one that has lost a record (absence-1).
//   exchange-5  What was done stays done: an exchange that was abandoned finds fewer differences
//       next time.
//   exchange-6  A value that came after the clock was copied, and that the peer's copy has seen, is
//       offered before the join, whatever the trees say: the peer may know that it is gone.
//
//   exchange-7  An owner that does not hold the partition yet takes records of which it has nothing as the
//       peer has them stored, out of the peer's pages. What these leave out, the peer's clock says: so
//       they count from the join, and not before (copy.c). A key that is written here meanwhile is offered.
//   exchange-8  The pages of a key are compared before its head is merged. An element that came in
//       between, and that the head's context covers, is late in the sense of exchange-6.
//   exchange-9  A run whose differing keys take too much memory begins again with fewer leaves. An
//       exchange thus completes however many keys differ. The copies that it has are kept.
//   exchange-10  Records that differ only in contexts that the joined clocks imply are equal. A replica
//       with a gap in its clock stores such a context with every new write.
//   exchange-11  An exchange that has copies joins the peer's clock before it sends JOIN. During that
//       round trip a write could overtake a copy, and the peer takes no more offers afterward.
//   exchange-12  An exchange that strict keys wait for replaces one whose peer is unreachable, or has owed an answer
//       for two times write_timeout. One with the wanted peer is replaced only before its first answer, because a
//       slow step would otherwise never complete.
//
//   idle -> BEGIN -BEGUN-> leaves -LEAVES-> run of leaves that differ: range, compare -> offer keys
//     ^                |                      ^------------------- next run --------------'   |
//     |                '--- equal trees ---> join <-------------- no more runs ---------------'
//     '----- ended <-- JOINED --------------'        anything else: abandoned
//
// What happens to one key is in offer.c.
//
// Source: §4.7. Owns: two clock copies, a page of either side. Bounds: those of flow.c.
#include "core/repair/repair.h"

#include <string.h>

// Equal leaves between two that differ are read along with them if they hold about so many keys: a
// run of its own costs both sides a question, an answer and a read. A replica with few keys takes at
// most half a branch of them, because its count says little about the peer's.
enum { GAP_KEYS = 96, GAP_BRANCHES = 2 };
enum { BARE_PAGE_BYTES = 32 << 10 };

static void on_page(
    struct gr_node *node, struct gr_range *range, const struct gr_event *event, enum gr_err err);
static void compare_pages(struct gr_node *node, struct gr_exchange *x);

// ---- beginning and end -----------------------------------------------------------------------

static void forget_pages(struct gr_exchange *x)
{
    gr_arena_deinit(&x->here.arena);
    gr_arena_deinit(&x->there.arena);
    x->here = x->there = (struct gr_exchange_page){.here = false};
}

static void close_exchange(struct gr_node *node, struct gr_exchange *x)
{
    struct gr_repair *repair = node->repair;
    gr_range_close(node, &x->range);
    gr_watch_close(node, &x->watch, x->partition);
    gr_timer_stop(&node->timers, &x->timer);
    forget_pages(x);
    gr_offer_forget(x);
    gr_page_changes_forget(node, x->id);
    gr_copy_forget(x);
    node->partition[x->partition].source_end = 0;
    gr_clock_deinit(&x->theirs);
    gr_clock_deinit(&x->both);
    gr_flow_release_all(node, x);
    gr_flow_of(node, x->peer)->exchanges--;
    repair->partition[x->partition].own = NULL;
    gr_map_remove(&repair->exchange_by_id, &x->by_id);
    gr_list_remove(&repair->exchanges, &x->link);
    gr_list_append(&repair->spare, &x->link);
    x->state = GR_EXCHANGE_IDLE;
    x->paused = false;
}

// The store is as it was when the exchange began: its clock did not begin anew (damage.c).
static bool goes_on(struct gr_node *node, struct gr_exchange *x)
{
    gr_assert(x->state != GR_EXCHANGE_IDLE);
    return gr_holder_ready(node, x->partition) &&
           node->partition[x->partition].damages == x->damages;
}

// GR_OK: clocks were joined. Else why not.
static void end(struct gr_node *node, struct gr_exchange *x, enum gr_err err)
{
    bool joined = err == GR_OK;
    gr_assert(x->state != GR_EXCHANGE_IDLE);
    gr_assert(!joined || (!x->failed && x->item_active == 0)); // exchange-1
    gr_assert(!joined || x->state == GR_EXCHANGE_JOIN);
    if (!joined && !GR_RULE(node, TWO_SOURCES) && x->theirs.count > 0) {
        gr_clock_join(&node->repair->kept, &x->theirs);
        node->repair->kept_of = x->partition;
    }
    if (!joined && goes_on(node, x))
        gr_copy_stage(node, x); // exchange-5
    if (x->is_served)
        (void)gr_node_send(node, x->peer, &(struct gr_message){.type = GR_MSG_END, .id = x->id});
    close_exchange(node, x);
    node->stats.exchanges++;
    node->stats.exchanges_failed += !joined;
    gr_probe(&node->probes, joined ? GR_PROBE_EXCHANGE_JOINED : GR_PROBE_EXCHANGE_ABANDONED);
    x->ended(node, x, err);
}

// exchange-2. False: the exchange has ended.
bool gr_exchange_tell(struct gr_node *node, struct gr_exchange *x, struct gr_message *message)
{
    gr_assert(x->state != GR_EXCHANGE_IDLE);
    message->id = x->id;
    if (gr_node_send(node, x->peer, message)) {
        gr_exchange_expect(node, x);
        return true;
    }
    end(node, x, GR_ERR_UNREACHABLE);
    return false;
}

void gr_exchange_start(
    struct gr_node *node, uint16_t peer, uint32_t partition, gr_exchange_ended ended)
{
    struct gr_repair *repair = node->repair;
    gr_assert(peer != node->config.self && partition < node->ring->partitions);
    gr_assert(peer < node->ring->member_count);
    gr_assert(gr_exchange_of(node, partition) == NULL && gr_flow_has_slot(node, peer)); // flow-3
    struct gr_list_node *spare = gr_list_take(&repair->spare);
    struct gr_exchange *x = spare != NULL ? GR_CONTAINER(spare, struct gr_exchange, link)
                                          : gr_hook_memory(NULL, sizeof *x);
    *x = (struct gr_exchange){.state = GR_EXCHANGE_BEGIN,
        .timer.kind = GR_TIMER_EXCHANGE,
        .run_leaves = GR_MERKLE_LEAVES_MAX,
        .bytes_max = node->config.exchange_bytes,
        .work = gr_flow_work(node, partition),
        .asked_at = node->now,
        .damages = node->partition[partition].damages,
        .past.ownership = node->partition[partition].ownership,
        .id = gr_node_id(node),
        .peer = peer,
        .partition = partition,
        .ended = ended};
    gr_list_append(&repair->exchanges, &x->link);
    gr_map_insert(&repair->exchange_by_id, &x->by_id, x->id);
    repair->partition[partition].own = x;
    gr_flow_of(node, peer)->exchanges++;
    gr_work_pay(node, x->work, GR_RECORD_COST, 0);
    if (!gr_holder_ready(node, partition) || node->store != GR_OK) {
        end(node, x, node->store != GR_OK ? node->store : GR_ERR_LOADING);
        return;
    }
    struct gr_message begin = {.type = GR_MSG_BEGIN,
        .begin = {.partition = x->partition,
            .history = {.doubtful = node->partition[partition].doubtful,
                .lacking = gr_damage_lacks(node, partition),
                .passed = node->partition[partition].passed},
            .pruning = {.view = node->horizon.view, .done = node->horizon.done}}};
    x->is_served = true;
    (void)gr_exchange_tell(node, x, &begin);
}

// Why the exchange cannot go on although nothing was refused.
static enum gr_err trouble(struct gr_node *node, struct gr_exchange *x, enum gr_err status)
{
    if (status != GR_OK)
        return status;
    return node->store != GR_OK ? node->store
           : !goes_on(node, x)  ? GR_ERR_CORRUPT
                                : GR_ERR_MALFORMED;
}

static void take_all(struct gr_node *node, struct gr_exchange *x)
{
    gr_assert(x->state == GR_EXCHANGE_JOIN);
    gr_assert(node->store == GR_OK);
    gr_clock_join_learn(node, x->partition, &x->theirs, x);
    gr_clock_join_report(node, x->partition, x->peer, &x->past);
}

// exchange-6. True: there are keys to offer first.
static bool offers_late(struct gr_node *node, struct gr_exchange *x)
{
    gr_assert(x->state == GR_EXCHANGE_JOIN);
    const struct gr_key *key;
    while (x->arena.bytes < x->bytes_max / 4 &&
           (key = gr_watch_late(node, &x->watch, &x->theirs)) != NULL)
        gr_offer_add(x, key, NULL, false);
    if (x->item_count == 0)
        return false;
    x->state = GR_EXCHANGE_OFFER;
    gr_offer_more(node, x);
    return true;
}

static void join(struct gr_node *node, struct gr_exchange *x)
{
    gr_assert(x->item_count == 0); // offer-3
    gr_assert(x->watch.link.in);   // exchange-1
    x->state = GR_EXCHANGE_JOIN;
    uint32_t copies = x->copy_count;
    gr_copy_drop_overtaken(node, x); // exchange-7
    if (x->copy_count < copies && goes_on(node, x))
        gr_copy_stage(node, x); // further writes then overtake no copy (staged_copy-3)
    x->failed |= x->watch.overflow;
    if (x->failed || !goes_on(node, x) || node->store != GR_OK) {
        end(node, x, trouble(node, x, x->failed ? GR_ERR_BUSY : GR_OK));
        return;
    }
    if (offers_late(node, x))
        return;
    const struct gr_clock *now = &node->partition[x->partition].clock;
    bool late = !GR_RULE(node, LATE_COPY);
    if (gr_clock_equal(&x->watch.clock, &x->theirs) && !late) {
        take_all(node, x);
        end(node, x, GR_OK); // there is nothing to say
        return;
    }
    if (x->copy_count > 0) { // exchange-11
        gr_clock_join_learn(node, x->partition, &x->theirs, x);
        gr_copy_forget(x);
        x->has_joined = true;
    }
    struct gr_message message = {.type = GR_MSG_JOIN,
        .join = {.partition = x->partition, .clock = late ? now : &x->watch.clock}};
    (void)gr_exchange_tell(node, x, &message);
}

// ---- which leaves ----------------------------------------------------------------------------

// How many equal leaves may be part of a run.
static uint32_t gap_of(struct gr_node *node, struct gr_exchange *x)
{
    uint32_t leaves = gr_merkle_leaves(node->ring);
    int64_t keys = GR_MAX(node->partition[x->partition].count, 1);
    uint32_t most = x->copies ? leaves : leaves / GR_MERKLE_BRANCHES / GAP_BRANCHES;
    return (uint32_t)GR_MIN((int64_t)GAP_KEYS * leaves / keys, GR_MAX((int64_t)most, keys));
}

void gr_exchange_next_run(struct gr_node *node, struct gr_exchange *x)
{
    gr_assert(x->item_active == 0);
    gr_assert(x->watch.link.in); // exchange-1
    uint32_t leaves = gr_merkle_leaves(node->ring);
    gr_range_close(node, &x->range);
    forget_pages(x);
    gr_offer_forget(x);
    uint32_t from = x->run_end;
    while (from < leaves && !x->differs[from])
        from++;
    x->watch.compared = gr_merkle_first(node->ring, x->partition, from);
    memset(x->watch.written, 0, sizeof x->watch.written); // offer-1
    if (!x->failed && !x->watch.overflow) {               // staged_copy-3
        node->partition[x->partition].source = &x->theirs;
        node->partition[x->partition].source_end = x->watch.compared;
    }
    if (from == leaves) {
        join(node, x);
        return;
    }
    x->run_from = x->run_end = from;
    for (uint32_t leaf = from, gap = gap_of(node, x);
        leaf < GR_MIN(leaves, from + x->run_leaves) && leaf <= x->run_end + gap; leaf++)
        if (x->differs[leaf])
            x->run_end = leaf + 1;
    gr_assert(x->run_end > x->run_from && x->run_end <= leaves);
    x->state = GR_EXCHANGE_RANGE;
    x->asked = false;
    x->here.end = x->there.end = x->watch.compared;
    gr_range_open(node, &x->range, on_page, x->partition, x->watch.compared,
        gr_merkle_first(node->ring, x->partition, x->run_end), false);
    compare_pages(node, x);
}

// exchange-1. The tree as it was when the clock was copied.
static const struct gr_sum *tree_of(struct gr_exchange *x)
{
    gr_assert(x->watch.link.in); // exchange-1
    return x->watch.leaf;
}

static void on_begun(struct gr_node *node, struct gr_exchange *x, const struct gr_message *message)
{
    gr_assert(x->state == GR_EXCHANGE_BEGIN);
    const struct gr_msg_begun *begun = &message->begun;
    gr_flow_on_answer(node, x->peer, x->asked_at);
    if (message->status != GR_OK) {
        x->is_served = false;
        gr_probe(&node->probes, GR_PROBE_EXCHANGE_REFUSED);
        if (message->status == GR_ERR_NOT_OWNER) // it has nothing of it
            gr_source_gave(node, x->partition, x->peer, false, false);
        end(node, x, message->status);
        return;
    }
    if (begun->clock == NULL || begun->sum_count != GR_MERKLE_BRANCHES || !goes_on(node, x)) {
        end(node, x, trouble(node, x, GR_OK));
        return;
    }
    gr_watch_open(node, &x->watch, x->partition, x->id, &node->repair->trim_timer); // exchange-1
    gr_assert(x->theirs.count == 0);
    x->theirs = gr_clock_copy(begun->clock);
    if (node->repair->kept.count > 0 && node->repair->kept_of == x->partition)
        gr_clock_join(&x->theirs, &node->repair->kept);
    (void)gr_horizon_shut(node, begun->pruning.view, begun->pruning.done);
    x->past = gr_past_of(begun->history, begun->pruning, x->past.ownership);
    x->copies = gr_source_is_wanted(node, x->partition) && !begun->history.lacking &&
                gr_holder_says(node, x->peer, x->partition) && gr_copy_pays(node, x);
    node->partition[x->partition].doubtful |= begun->history.doubtful;
    if (!GR_RULE(node, EARLY_JOIN))
        gr_clock_join_learn(node, x->partition, &x->theirs, NULL);
    uint32_t width = gr_merkle_leaves(node->ring) / GR_MERKLE_BRANCHES;
    memset(x->differs, 0, sizeof x->differs);
    x->branches = 0;
    x->run_end = 0;
    for (uint32_t i = 0; i < GR_MERKLE_BRANCHES; i++)
        if (!gr_sum_equal(
                begun->sum_list[i], gr_merkle_sum(tree_of(x), i * width, (i + 1) * width)))
            x->branches |= 1u << i;
    if (x->branches == 0) {
        gr_probe(&node->probes, GR_PROBE_EXCHANGE_EQUAL);
        x->run_end = gr_merkle_leaves(node->ring);
        join(node, x);
        return;
    }
    if (gr_serve_gives(node, x->peer, x->partition)) { // V4
        end(node, x, GR_ERR_BUSY);
        return;
    }
    x->both = gr_clock_copy(&x->theirs);
    gr_clock_join(&x->both, &x->watch.clock);
    x->state = GR_EXCHANGE_LEAVES;
    struct gr_message branch = {.type = GR_MSG_BRANCH, .branch.branches = x->branches};
    (void)gr_exchange_tell(node, x, &branch);
}

static void on_leaves(struct gr_node *node, struct gr_exchange *x, const struct gr_message *message)
{
    gr_assert(x->state == GR_EXCHANGE_LEAVES && x->branches != 0);
    uint32_t width = gr_merkle_leaves(node->ring) / GR_MERKLE_BRANCHES, at = 0;
    uint32_t want = 0;
    for (uint32_t i = 0; i < GR_MERKLE_BRANCHES; i++)
        want += (x->branches >> i & 1) * width;
    if (message->status != GR_OK || message->leaves.sum_count != want || !goes_on(node, x)) {
        end(node, x, trouble(node, x, message->status));
        return;
    }
    for (uint32_t leaf = 0; leaf < gr_merkle_leaves(node->ring); leaf++)
        if (x->branches >> (leaf / width) & 1)
            x->differs[leaf] = !gr_sum_equal(message->leaves.sum_list[at++], tree_of(x)[leaf]);
    gr_assert(at == want);
    gr_exchange_next_run(node, x);
}

// ---- which keys ------------------------------------------------------------------------------

// The entry that this side shows next, below `end`; NULL when there is none.
static const struct gr_entry *entry_below(const struct gr_exchange_page *page, gr_cursor end)
{
    gr_assert(page->at <= page->count);
    if (page->at == page->count)
        return NULL;
    const struct gr_entry *entry = &page->entry[page->at];
    return gr_cursor_of(entry->key.slot, entry->key.hash) < end ? entry : NULL;
}

// What both sides have shown: keys that differ become items.
static void merge_pages(struct gr_node *node, struct gr_exchange *x)
{
    gr_assert(x->here.here && x->there.here);
    gr_cursor end = GR_MIN(x->here.end, x->there.end);
    const struct gr_record nothing = GR_RECORD_NOTHING;
    uint32_t known = 0, lacking = 0;
    for (;;) {
        const struct gr_entry *here = entry_below(&x->here, end);
        const struct gr_entry *there = entry_below(&x->there, end);
        if (here == NULL && there == NULL)
            break;
        int order = here == NULL ? 1 : there == NULL ? -1 : gr_key_compare(&here->key, &there->key);
        known += order == 0;
        lacking += order > 0;
        if (order > 0 ? !gr_copy_take(node, x, there)
                      : order < 0 || !gr_offer_is_needless(node, x, &here->record, &there->record))
            gr_offer_add(x, order <= 0 ? &here->key : &there->key,
                order < 0 ? &nothing : &there->record,
                order <= 0 && gr_value_exists(&here->record));
        x->here.at += order <= 0;
        x->there.at += order >= 0;
    }
    if (known + lacking > 0)
        x->is_mostly_known = known > 8 * lacking;
    if (x->stages)
        gr_copy_stage(node, x);
    x->here.here &= x->here.end > end;
    x->there.here &= x->there.end > end;
}

// exchange-1: keys of the run that were written here since the clock was copied.
static void add_written(struct gr_node *node, struct gr_exchange *x)
{
    gr_assert(x->range.link.in);
    x->failed |= x->watch.overflow;
    for (uint32_t i = 0, count = x->watch.count; i < count; i++) {
        const struct gr_key *key = &x->watch.note[i].key;
        gr_cursor cursor = gr_cursor_of(key->slot, key->hash);
        if (cursor < x->range.first || cursor >= x->range.end)
            continue;
        gr_probe(&node->probes, GR_PROBE_EXCHANGE_WRITTEN);
        gr_offer_add(x, key, NULL, false);
    }
}

// exchange-4: the whole run was read.
static void end_run(struct gr_node *node, struct gr_exchange *x)
{
    gr_assert(x->range.frontier == x->range.end); // exchange-4
    struct gr_sum sum = gr_merkle_sum(node->partition[x->partition].leaf, x->run_from, x->run_end);
    if (!gr_damage_agrees(node, x->range.sum, sum)) {
        gr_damage_unsummed(node, x->partition, GR_DAMAGE_EXCHANGE_CHECKSUM);
        end(node, x, GR_ERR_CORRUPT);
        return;
    }
    if (x->copy_arena.bytes >= node->config.stage_bytes)
        gr_copy_stage(node, x); // copy-3
    add_written(node, x);
    gr_range_close(node, &x->range);
    x->state = GR_EXCHANGE_OFFER;
    gr_offer_more(node, x);
}

// exchange-9, copy-3. True: the run must begin again.
static bool shortens_run(struct gr_node *node, struct gr_exchange *x)
{
    bool has_many_items = x->arena.bytes >= x->bytes_max / 4;
    if (!has_many_items && (x->stages || x->copy_arena.bytes < node->config.stage_bytes))
        return false;
    gr_copy_stage(node, x);
    uint32_t reached = gr_merkle_leaf(node->ring, x->partition, GR_MIN(x->here.end, x->there.end));
    gr_assert(reached >= x->run_from && reached < x->run_end);
    uint32_t done = reached - x->run_from;
    uint32_t leaves = has_many_items ? GR_MAX(done / 2, 1) : 2 * (done + 1);
    if (x->run_end - x->run_from <= leaves || !(has_many_items || x->stages))
        return false;
    x->run_leaves = leaves;
    x->run_end = x->run_from;
    x->copies &= x->stages; // buffered copies must stay in order
    return true;
}

// Both pages are here, or one was used up: goes on.
static void compare_pages(struct gr_node *node, struct gr_exchange *x)
{
    gr_assert(x->state == GR_EXCHANGE_RANGE);
    gr_cursor end = x->range.end;
    gr_assert(x->here.end <= end && x->there.end <= end);
    bool has_both = x->here.here && x->there.here;
    if (has_both)
        merge_pages(node, x);
    gr_flow_account(node, x);
    if (x->here.end == end && x->there.end == end && !x->here.here && !x->there.here) {
        end_run(node, x);
        return;
    }
    if (has_both && shortens_run(node, x)) {
        gr_exchange_next_run(node, x);
        return;
    }
    bool more_there = !x->there.here && x->there.end < end;
    if (x->copies) // trim-2: a short page that is read last needs few notes
        x->range.page_end = x->there.end;
    if (!x->here.here && x->here.end < x->range.page_end && x->range.page == NULL) {
        x->noted = x->watch.count;
        gr_range_ask(node, &x->range, gr_repair_page_keys(node));
    }
    if (!more_there || x->asked)
        return;
    bool whole = x->copies && (x->stages || !x->is_mostly_known); // copy-4
    if (!gr_flow_reserve(node, x, whole ? GR_PAGE_BYTES : BARE_PAGE_BYTES))
        return;
    gr_flow_prepay_page(node, x);
    x->asked_at = node->now;
    x->asked = true;
    struct gr_message range = {.type = GR_MSG_RANGE,
        .range = {.cursor = x->there.end,
            .end = end,
            .limit = gr_repair_page_keys(node),
            .with_values = whole}};
    (void)gr_exchange_tell(node, x, &range);
}

static void keep_page(
    struct gr_exchange_page *page, const struct gr_entry *entry, uint32_t count, gr_cursor end)
{
    gr_assert(!page->here);
    gr_assert(page->end < end);
    gr_arena_clear(&page->arena);
    struct gr_entry *kept = gr_arena_array(&page->arena, struct gr_entry, count);
    for (uint32_t i = 0; i < count; i++)
        kept[i] = (struct gr_entry){
            .key = gr_key_copy(&page->arena, &entry[i].key),
            .record = gr_record_copy(&page->arena, &entry[i].record, false),
        };
    page->here = true;
    page->entry = kept;
    page->count = count;
    page->at = 0;
    page->end = end;
}

static void on_page(
    struct gr_node *node, struct gr_range *range, const struct gr_event *event, enum gr_err err)
{
    struct gr_exchange *x = GR_CONTAINER(range, struct gr_exchange, range);
    gr_assert(x->state == GR_EXCHANGE_RANGE);
    gr_work_pay(node, x->work, (uint64_t)event->entry_count * GR_SCAN_COST, 0);
    if (err == GR_ERR_CORRUPT)
        gr_damage_partition(node, x->partition, GR_DAMAGE_PARTITION_UNREADABLE);
    if (err != GR_OK || !goes_on(node, x)) {
        end(node, x, trouble(node, x, err));
        return;
    }
    gr_exchange_expect(node, x);
    keep_page(&x->here, event->entry, event->entry_count, x->range.frontier);
    compare_pages(node, x);
}

static void on_their_page(
    struct gr_node *node, struct gr_exchange *x, const struct gr_message *message)
{
    gr_assert(x->state == GR_EXCHANGE_RANGE && x->range.link.in);
    const struct gr_key_page *page = &message->page.keys;
    if (message->status != GR_OK || page->end <= x->there.end || page->end > x->range.end ||
        !x->asked || !goes_on(node, x)) {
        end(node, x, trouble(node, x, message->status));
        return;
    }
    x->asked = false;
    gr_flow_release(node, x, x->in_flight, x->asked_at);
    gr_flow_pay_page(node, x, page);
    keep_page(&x->there, page->entry, page->entry_count, page->end);
    // An entry without a record names a key that was written there since its clock was copied.
    struct gr_entry *entry = (struct gr_entry *)x->there.entry;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < x->there.count; i++) {
        if (!gr_record_empty(&entry[i].record))
            entry[kept++] = entry[i];
        else
            gr_offer_add(x, &entry[i].key, NULL, false);
    }
    x->there.count = kept;
    compare_pages(node, x);
}

// ---- joining ---------------------------------------------------------------------------------

// exchange-6: what came late there.
static void on_late(struct gr_node *node, struct gr_exchange *x, const struct gr_message *message)
{
    gr_assert(x->state == GR_EXCHANGE_JOIN && x->item_count == 0);
    for (uint32_t i = 0; i < message->page.keys.entry_count; i++)
        gr_offer_add(x, &message->page.keys.entry[i].key, NULL, false);
    if (message->status != GR_OK || x->item_count == 0 || !goes_on(node, x)) {
        end(node, x, trouble(node, x, message->status));
        return;
    }
    x->state = GR_EXCHANGE_OFFER;
    gr_offer_more(node, x);
}

static void on_joined(struct gr_node *node, struct gr_exchange *x, const struct gr_message *message)
{
    if (message->status != GR_OK || !goes_on(node, x) || node->store != GR_OK) {
        end(node, x, trouble(node, x, message->status));
        return;
    }
    x->is_served = false;
    // exchange-6: the peer has joined; here it is for the next exchange.
    gr_assert(!x->failed && x->item_active == 0);
    gr_copy_drop_overtaken(node, x);
    bool late =
        !x->has_joined && (x->watch.overflow || gr_watch_late(node, &x->watch, &x->theirs) != NULL);
    if (!late)
        take_all(node, x);
    end(node, x, late ? GR_ERR_BUSY : GR_OK);
}

// ---- events ----------------------------------------------------------------------------------

void gr_exchange_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    struct gr_exchange *x = gr_exchange_find(node, message->id);
    if (x == NULL || peer != x->peer)
        return;
    gr_assert(x->state == GR_EXCHANGE_BEGIN || x->watch.link.in); // exchange-1
    gr_exchange_expect(node, x);
    if (message->type == GR_MSG_BEGUN && x->state == GR_EXCHANGE_BEGIN)
        on_begun(node, x, message);
    else if (message->type == GR_MSG_LEAVES && x->state == GR_EXCHANGE_LEAVES)
        on_leaves(node, x, message);
    else if (message->type == GR_MSG_PAGE && x->state == GR_EXCHANGE_RANGE)
        on_their_page(node, x, message);
    else if (message->type == GR_MSG_OFFERED && x->state == GR_EXCHANGE_OFFER)
        gr_offer_on_offered(node, x, message);
    else if (message->type == GR_MSG_PARTED)
        gr_offer_pages_on_parted(node, x, message);
    else if (message->type == GR_MSG_PAGE && x->state == GR_EXCHANGE_JOIN)
        on_late(node, x, message);
    else if (message->type == GR_MSG_JOINED && x->state == GR_EXCHANGE_JOIN)
        on_joined(node, x, message);
}

void gr_exchange_timer(struct gr_node *node, struct gr_exchange *x)
{
    gr_assert(x->state == GR_EXCHANGE_BEGIN || x->watch.link.in);
    if (x->paused && x->requests == 0) // the peer owes no answer
        gr_exchange_expect(node, x);
    else
        end(node, x, GR_ERR_TIMEOUT);
}

// exchange-12.
void gr_exchange_end_stalled(struct gr_node *node, uint16_t wanted, uint32_t partition)
{
    struct gr_exchange *x = gr_exchange_of(node, partition);
    if (x == NULL)
        return;
    int64_t early_ns = (GR_EXCHANGE_TIMEOUTS - 2) * node->config.write_timeout.ns;
    if (!gr_reach_is_reachable(node, x->peer))
        end(node, x, GR_ERR_UNREACHABLE);
    else if (node->now.ns >= x->timer.at.ns - early_ns &&
             (x->peer != wanted || x->state == GR_EXCHANGE_BEGIN))
        gr_exchange_timer(node, x);
}

void gr_exchange_resume(struct gr_node *node, struct gr_exchange *x)
{
    gr_assert(x->paused && (x->state == GR_EXCHANGE_RANGE || x->state == GR_EXCHANGE_OFFER));
    if (x->state == GR_EXCHANGE_RANGE)
        compare_pages(node, x);
    else
        gr_offer_more(node, x);
}

// The canary: what was not answered is said again over the new link, whoever is there now.
static void say_again(struct gr_node *node, struct gr_exchange *x)
{
    gr_assert(!GR_RULE(node, JOIN_ACROSS_RESTART)); // exchange-2
    if (x->state == GR_EXCHANGE_JOIN)
        join(node, x);
    gr_offer_again(node, x);
}

void gr_exchange_on_link(struct gr_node *node, uint16_t peer, bool up)
{
    for (struct gr_list_node *link = node->repair->exchanges.first, *after; link != NULL;
        link = after) {
        struct gr_exchange *x = GR_CONTAINER(link, struct gr_exchange, link);
        after = link->after;
        if (peer != x->peer)
            continue;
        x->is_served = false;
        if (GR_RULE(node, JOIN_ACROSS_RESTART))
            end(node, x, GR_ERR_UNREACHABLE); // exchange-2, and a new link may be to another run
        else if (up)
            say_again(node, x);
    }
}

void gr_exchange_deinit(struct gr_node *node)
{
    struct gr_repair *repair = node->repair;
    repair->awaits_room = false;
    while (repair->exchanges.first != NULL)
        close_exchange(node, GR_CONTAINER(repair->exchanges.first, struct gr_exchange, link));
    for (struct gr_list_node *link; (link = gr_list_take(&repair->spare)) != NULL;)
        gr_hook_memory(GR_CONTAINER(link, struct gr_exchange, link), 0);
    gr_map_deinit(&repair->exchange_by_id);
    gr_clock_deinit(&repair->kept);
}
