// Reads one page of a dump at a holder, and verifies it against the partition's Merkle tree (§4.7).
//
//   dump_page-1  A page is sent only after the leaves that it covers have matched the tree. A record that
//       was lost silently looks like a delete, and would remove its key from the merge. A mismatch is
//       corruption (damage.c).
//   dump_page-2  A page ends with a leaf if it can. A larger leaf is verified first, and is then sent in
//       several pages. It is verified again after VERIFIED_MS.
//   dump_page-3  Each read waits for the throttle. A sequential read is much cheaper than a repair, so a
//       slice has SLICE_KEYS keys or SLICE_BYTES.
//   dump_page-4  A partition without a tree waits for its first scrub, which becomes urgent.
//
//   WHOLE_LEAVES -no leaf fits into the page-> VERIFYING -leaf matches-> INSIDE_LEAF
//
// Owns: one range. Limits: PAGE_KEYS keys or about GR_PAGE_BYTES in a page.
#include "core/request/coordinate.h"

enum {
    PAGE_KEYS = 2000,
    SLICE_KEYS = 256,
    SLICE_BYTES = 32 << 10,
    VERIFIED_MS = 600000,
    SCRUB_POLL_MS = 10
};

struct reading {
    struct gr_call call;
    enum { WAITING, WHOLE_LEAVES, VERIFYING, INSIDE_LEAF } state;
    struct gr_range range;
    uint16_t coordinator;
    uint64_t dump; // its call there
    uint32_t partition, leaf, damages;
    gr_cursor cursor;
};

static void on_page(
    struct gr_node *node, struct gr_range *range, const struct gr_event *event, enum gr_err err);

void gr_dump_page_cancel(struct gr_node *node, struct gr_call *call)
{
    gr_assert(call->kind == GR_CALL_DUMP_PAGE);
    gr_range_close(node, &((struct reading *)call)->range);
    gr_call_free(node, call);
}

static void finish(struct gr_node *node, struct reading *reading, struct gr_message *page)
{
    uint16_t coordinator = reading->coordinator;
    page->type = GR_MSG_DUMPED;
    page->id = reading->dump;
    page->floors = node->partition[reading->partition].floors; // floors-2
    gr_dump_page_cancel(node, &reading->call);
    struct gr_call *own = gr_call_find(node, GR_CALL_DUMP, page->id);
    if (coordinator != node->config.self)
        (void)gr_node_send(node, coordinator, page);
    else if (own != NULL)
        gr_dump_on_page(node, own, coordinator, page);
}

static enum gr_err refusal(const struct gr_node *node, const struct reading *reading)
{
    const struct gr_partition *p = &node->partition[reading->partition];
    if (!gr_holder_shows(node, reading->partition))
        return GR_ERR_NOT_OWNER;
    if (p->damage != NULL || p->damages != reading->damages)
        return GR_ERR_CORRUPT;
    return gr_instant_reached(node->now, reading->call.deadline) ? GR_ERR_TIMEOUT : node->store;
}

static gr_cursor leaf_start(
    const struct gr_node *node, const struct reading *reading, uint32_t leaf)
{
    return gr_merkle_first(node->ring, reading->partition, leaf);
}

// `may_fit`: the leaf at the cursor is not known to be larger than a page.
static void open_range(struct gr_node *node, struct reading *reading, bool may_fit)
{
    const struct gr_partition *p = &node->partition[reading->partition];
    gr_cursor first = leaf_start(node, reading, reading->leaf);
    bool is_verified = p->dumped_leaf == reading->leaf && node->now.ns < p->dumped_until.ns;
    reading->state = may_fit && reading->cursor == first ? WHOLE_LEAVES
                     : is_verified                       ? INSIDE_LEAF
                                                         : VERIFYING;
    uint32_t end =
        reading->state == WHOLE_LEAVES ? gr_merkle_leaves(node->ring) : reading->leaf + 1;
    gr_range_close(node, &reading->range);
    gr_range_open(node, &reading->range, on_page, reading->partition,
        reading->state == VERIFYING ? first : reading->cursor, leaf_start(node, reading, end),
        true);
    reading->range.whole = reading->range.needs_fill = reading->state != VERIFYING;
}

void gr_dump_page_timer(struct gr_node *node, struct gr_call *call)
{
    gr_assert(call->kind == GR_CALL_DUMP_PAGE);
    struct reading *reading = (struct reading *)call;
    enum gr_err err = refusal(node, reading);
    if (err != GR_OK) {
        finish(node, reading, &(struct gr_message){.status = err});
    } else if (gr_unverified(node, reading->partition)) {
        gr_unverified_hurry(node, reading->partition); // dump_page-4
        gr_timer_set(
            &node->timers, &call->timer, gr_instant_after(node->now, gr_span_ms(SCRUB_POLL_MS)));
    } else if (gr_work_begin(node, GR_WORK_BACKUP, &call->timer)) { // dump_page-3
        if (reading->state == WAITING)
            open_range(node, reading, true);
        gr_range_ask(node, &reading->range, PAGE_KEYS);
    }
}

// dump_page-1, for the leaves from the one at the cursor up to `end`. A node without anti-entropy has
// no tree.
static bool matches_tree(struct gr_node *node, const struct reading *reading, uint32_t end)
{
    const struct gr_sum *tree = node->partition[reading->partition].leaf;
    gr_assert(reading->range.frontier >= leaf_start(node, reading, end));
    if (tree == NULL ||
        gr_damage_agrees(node, gr_merkle_sum(reading->range.leaf, reading->leaf, end),
            gr_merkle_sum(tree, reading->leaf, end)))
        return true;
    gr_damage_unsummed(node, reading->partition, GR_DAMAGE_LEAF_CHECKSUM);
    return false;
}

static void send_page(
    struct gr_node *node, struct reading *reading, const struct gr_event *event, gr_cursor end)
{
    struct gr_key_page page = {.entry = event->entry, .fill = event->context, .end = end};
    for (const struct gr_entry *at = event->entry;
        page.entry_count < event->entry_count && gr_cursor_of(at->key.slot, at->key.hash) < end;
        at++)
        page.entry_count++;
    finish(node, reading, &(struct gr_message){.dumped = page});
}

static void pay(struct gr_node *node, const struct gr_event *event)
{
    size_t bytes = 0;
    for (uint32_t i = 0; i < event->entry_count; i++)
        bytes += event->entry[i].key.key.size + gr_record_value_bytes(&event->entry[i].record);
    uint64_t cost = GR_MAX(
        event->entry_count * (GR_SLICE_BYTES / SLICE_KEYS), bytes / (SLICE_BYTES / GR_SLICE_BYTES));
    gr_work_pay(node, GR_WORK_BACKUP, cost, bytes);
}

static void on_page(
    struct gr_node *node, struct gr_range *range, const struct gr_event *event, enum gr_err err)
{
    struct reading *reading = GR_CONTAINER(range, struct reading, range);
    struct gr_partition *p = &node->partition[reading->partition];
    pay(node, event);
    if (err == GR_ERR_CORRUPT)
        gr_damage_partition(node, reading->partition, GR_DAMAGE_PARTITION_UNREADABLE);
    err = err != GR_OK ? err : refusal(node, reading);
    for (uint32_t i = 0; i < event->entry_count && err == GR_OK; i++)
        err = event->entry[i].unreadable ? GR_ERR_CORRUPT : GR_OK;
    uint32_t end = range->frontier == leaf_start(node, reading, gr_merkle_leaves(node->ring))
                       ? gr_merkle_leaves(node->ring)
                       : gr_merkle_leaf(node->ring, reading->partition, range->frontier);
    bool has_leaf = reading->state != INSIDE_LEAF && end > reading->leaf;
    if (err == GR_OK && has_leaf && !matches_tree(node, reading, end))
        err = GR_ERR_CORRUPT;
    if (err != GR_OK) {
        finish(node, reading, &(struct gr_message){.status = err});
        return;
    }
    if (reading->state == INSIDE_LEAF || (reading->state == WHOLE_LEAVES && has_leaf)) {
        send_page(
            node, reading, event, has_leaf ? leaf_start(node, reading, end) : range->frontier);
        return;
    }
    if (has_leaf) { // dump_page-2
        p->dumped_leaf = reading->leaf;
        p->dumped_until = gr_instant_after(node->now, gr_span_ms(VERIFIED_MS));
    }
    if (has_leaf || reading->state == WHOLE_LEAVES)
        open_range(node, reading, false);
    gr_dump_page_timer(node, &reading->call);
}

void gr_dump_page_start(struct gr_node *node, uint16_t member, const struct gr_message *question)
{
    gr_assert(question->type == GR_MSG_DUMP);
    uint32_t partition = gr_ring_partition(
        node->ring, (uint16_t)(GR_MIN(question->dump.cursor, GR_CURSOR_END - 1) >> 38));
    bool is_valid = question->dump.cursor < GR_CURSOR_END && question->dump.partition == partition;
    if (member != node->config.self && (!is_valid || !gr_node_has_room(node, 0))) {
        (void)gr_node_send(node, member,
            &(struct gr_message){.type = GR_MSG_DUMPED,
                .id = question->id,
                .status = is_valid ? GR_ERR_BUSY : GR_ERR_INVALID});
        return;
    }
    struct reading *reading = gr_call_new(node, GR_CALL_DUMP_PAGE, sizeof *reading,
        &(struct gr_asker){0}, gr_span_ms(GR_MAX(question->deadline_ms, 1)));
    reading->call.deadline = gr_instant_after(node->now, reading->call.timeout);
    reading->coordinator = member;
    reading->dump = question->id;
    reading->partition = partition;
    reading->cursor = question->dump.cursor;
    reading->leaf = gr_merkle_leaf(node->ring, partition, question->dump.cursor);
    reading->damages = node->partition[partition].damages;
    gr_timer_set(&node->timers, &reading->call.timer, node->now);
}
