// Offers a paged key: only the pages that differ, and then the head (data/pages.c; §4.7).
//
// The key needs this if either replica has it paged. The other replica computes a page table from
// its whole record. page_changes.c stores the merged pages of a key together.
//
//   offer_pages-1  Both heads are copied together with their page tables, before any page is sent.
//       When the pages that differed have been merged, each replica has all that the other had at
//       that time. It may then merge that copy of the head (pages-3).
//   offer_pages-2  If many pages differ, each is first sent unverified, which saves reading the leaf.
//       If it would remove an element, it is refused and sent again verified (absence-6).
//   offer_pages-3  Both replicas verify the key's leaf after the last page. A replica that has lost the
//       key meanwhile thus fails the exchange. A head with new dots is merged only under the latch of such
//       a check, and only if no corruption was found since the exchange began. Its context would
//       otherwise claim that the lost elements were removed.
//   offer_pages-4  If many pages differ, and one of them shows that the paged replica has missed a removal, the whole
//       state of the other replica is tried once (whole_state.c). The key then begins again with its
//       table. If both replicas are paged, it continues with that page.
//
//   read the head -PART-> TABLE -PARTED-> for each page that differs: read it -PART-> -PARTED->
//   merge the outcome -> HEAD -PART-> -PARTED-> merge the peer's head -> done
//
// Owns: the state of an item, in the exchange's arena. Limits: one page per item is in flight.
#include "core/repair/repair.h"

enum { FEW_PAGES = 2 };

struct gr_offer_pages {
    gr_offer_ended ended;
    struct gr_record own, theirs; // the heads
    uint64_t digest[GR_PAGES];    // this replica's; then nonzero for the pages that differ
    uint32_t part;                // that is in flight
    uint32_t differing;
    uint32_t page; // offer_pages-4: where to continue
    bool is_sent, verifies;
    bool is_paged, has_tried_whole; // this replica's key; offer_pages-4
};

static void next_part(struct gr_node *node, struct gr_exchange *x, uint32_t index, uint32_t from);

// NULL: the exchange has ended, or the item has.
static struct gr_offer_pages *find(const struct gr_exchange *x, uint32_t index)
{
    bool open = x != NULL && x->state == GR_EXCHANGE_OFFER && index < x->item_count &&
                x->item[index].state == GR_ITEM_PAGES;
    return open ? x->item[index].pages : NULL;
}

static void send_part(
    struct gr_node *node, struct gr_exchange *x, uint32_t index, const struct gr_record *record)
{
    struct gr_offer_pages *item = x->item[index].pages;
    struct gr_message message = {.type = GR_MSG_PART,
        .id = x->id,
        .key = x->item[index].key,
        .part = {.offer = {.record = *record, .index = index}, .number = item->part}};
    item->is_sent = true;
    (void)gr_flow_pay(node, x->work, &message);
    gr_exchange_expect(node, x);
    if (item->verifies ? !gr_absence_say(node, x->peer, &message)
                       : !gr_node_send(node, x->peer, &message))
        item->ended(node, x, index, false);
}

static void on_read(struct gr_node *node, const struct gr_keyop *op, enum gr_err err,
    const struct gr_record *filled)
{
    struct gr_exchange *x = gr_exchange_find(node, op->call);
    struct gr_offer_pages *item = find(x, op->index);
    if (item == NULL)
        return;
    // A page that was not read would be sent empty, and would remove all its elements.
    gr_assert(op->item == item->part && !item->is_sent);
    if (err != GR_OK || (item->part == GR_PART_TABLE && op->pages == NULL)) {
        item->ended(node, x, op->index, false);
        return;
    }
    struct gr_record sent = GR_RECORD_NOTHING;
    if (item->part == GR_PART_TABLE) { // offer_pages-1
        struct gr_record head = gr_pages_head(&node->scratch, filled);
        item->is_paged = gr_record_is_part(filled);
        item->own = gr_record_copy(&x->arena, &head, false);
        for (uint32_t page = 0; page < GR_PAGES; page++)
            item->digest[page] = op->pages->digest[page];
    } else if (item->part != GR_PART_WHOLE) {
        sent = gr_pages_page(&node->scratch, filled, item->part);
    } else {
        item->verifies = !(item->is_paged = gr_record_is_part(filled));
        sent = item->is_paged ? GR_RECORD_NOTHING : *filled;
    }
    send_part(node, x, op->index, &sent);
}

static bool is_wanted(struct gr_node *node, const struct gr_keyop *op)
{
    return find(gr_exchange_find(node, op->call), op->index) != NULL;
}

static void read_part(struct gr_node *node, struct gr_exchange *x, uint32_t index)
{
    static const struct gr_keyop_to to_part = {.shown = on_read, .is_wanted = is_wanted};
    struct gr_offer_pages *item = x->item[index].pages;
    struct gr_keyop *op = gr_keyop_new(node, GR_KEYOP_SHOW, &x->item[index].key, 0);
    if (op == NULL) {
        item->ended(node, x, index, false);
        return;
    }
    op->to = &to_part;
    op->call = x->id;
    op->index = index;
    op->item = item->part;
    op->wants_pages = item->part == GR_PART_TABLE;
    if (item->part < GR_PAGES)
        op->scope = gr_page_scope(&op->arena, item->part);
    if (gr_replica_submit(node, op) != GR_OK)
        gr_unreachable("a reader does not wait in the queue");
}

static void next_part(struct gr_node *node, struct gr_exchange *x, uint32_t index, uint32_t from)
{
    struct gr_offer_pages *item = x->item[index].pages;
    while (from < GR_PAGES && item->digest[from] == 0)
        from++;
    item->part = from < GR_PAGES ? from : GR_PART_HEAD;
    // offer_pages-2, offer_pages-3.
    item->verifies = item->differing <= FEW_PAGES || item->part == GR_PART_HEAD;
    if (item->part == GR_PART_HEAD)
        send_part(node, x, index, &item->own);
    else
        read_part(node, x, index);
}

// offer_pages-4. The page in flight has shown a removal. False: the key continues page by page.
static bool tries_whole(struct gr_node *node, struct gr_exchange *x, uint32_t index)
{
    struct gr_offer_pages *item = x->item[index].pages;
    if (item->verifies || item->has_tried_whole)
        return false;
    gr_assert(item->part < GR_PAGES && item->differing > FEW_PAGES);
    item->has_tried_whole = true;
    item->page = item->part;
    item->part = GR_PART_WHOLE;
    read_part(node, x, index);
    return true;
}

static void begin_table(struct gr_node *node, struct gr_exchange *x, uint32_t index)
{
    struct gr_offer_pages *item = x->item[index].pages;
    gr_page_changes_begin(node, x->id, index);
    *item = (struct gr_offer_pages){
        .ended = item->ended, .part = GR_PART_TABLE, .has_tried_whole = item->has_tried_whole};
    read_part(node, x, index);
}

// offer_pages-2, offer_pages-4.
static void on_refused(struct gr_node *node, struct gr_exchange *x, uint32_t index, enum gr_err err)
{
    struct gr_offer_pages *item = x->item[index].pages;
    if (item->part == GR_PART_WHOLE) {
        next_part(node, x, index, item->page);
        return;
    }
    if (err != GR_ERR_BUSY || item->verifies || item->part >= GR_PAGES) {
        item->ended(node, x, index, false);
        return;
    }
    item->verifies = true;
    read_part(node, x, index);
}

static void on_merged(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    (void)durable;
    struct gr_exchange *x = gr_exchange_find(node, op->call);
    struct gr_offer_pages *item = find(x, op->index);
    if (item == NULL)
        return;
    if (err != GR_OK)
        on_refused(node, x, op->index, err);
    else if (item->part == GR_PART_HEAD)
        item->ended(node, x, op->index, true);
    else
        next_part(node, x, op->index, item->part + 1);
}

// The page is dropped if its exchange has ended.
static bool keeps_page(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *filled, const struct gr_record *merged)
{
    return gr_exchange_find(node, op->call) == NULL ||
           gr_page_changes_keep(node, op, filled, merged);
}

static void merge(struct gr_node *node, struct gr_exchange *x, uint32_t index,
    const struct gr_record *record, bool is_verified)
{
    static const struct gr_keyop_to to_outcome = {.keeps = keeps_page, .stored = on_merged};
    struct gr_offer_pages *item = x->item[index].pages;
    struct gr_keyop *op =
        gr_keyop_new(node, GR_KEYOP_OFFERED, &x->item[index].key, gr_record_value_bytes(record));
    if (op != NULL) {
        op->peer = x->peer;
        op->to = &to_outcome;
        op->call = x->id;
        op->index = index;
        op->unverified = !is_verified;
        op->incoming = gr_record_copy(&op->arena, record, false);
        gr_keyop_limit_to(op, item->part, x->damages);
    }
    if (op == NULL || gr_page_changes_submit(node, op) != GR_OK)
        item->ended(node, x, index, false);
}

static void on_whole_merged(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    (void)durable;
    struct gr_exchange *x = gr_exchange_find(node, op->call);
    if (find(x, op->item) == NULL)
        return;
    if (err == GR_OK)
        begin_table(node, x, op->item);
    else
        on_refused(node, x, op->item, err);
}

static void on_whole(
    struct gr_node *node, struct gr_exchange *x, uint32_t index, const struct gr_message *message)
{
    static const struct gr_keyop_to to_state = {.stored = on_whole_merged};
    if (!x->item[index].pages->is_paged) { // the peer has merged this replica's state
        begin_table(node, x, index);
        return;
    }
    struct gr_keyop *op = gr_whole_state_write(node, &x->item[index].key, &message->parted.offer);
    if (op != NULL) {
        op->to = &to_state;
        op->call = x->id;
        op->item = index;
    }
    if (op == NULL || gr_replica_submit(node, op) != GR_OK)
        on_refused(node, x, index, GR_ERR_BUSY);
}

// offer_pages-4. The paged replica refuses an unverified page that removes an element. The other
// replica verifies its outcome if it has discarded one.
static bool shows_removal(const struct gr_offer_pages *item, const struct gr_message *message)
{
    return item->part < GR_PAGES &&
           (item->is_paged ? message->status == GR_OK && message->parted.offer.verified
                           : message->status == GR_ERR_BUSY);
}

void gr_offer_pages_on_parted(
    struct gr_node *node, struct gr_exchange *x, const struct gr_message *message)
{
    const struct gr_offer *outcome = &message->parted.offer;
    uint32_t index = outcome->index;
    struct gr_offer_pages *item = find(x, index);
    if (item == NULL || !item->is_sent ||
        (message->status == GR_OK && message->parted.number != item->part))
        return;
    item->is_sent = false;
    (void)gr_flow_pay(node, x->work, message);
    bool sound = item->part != GR_PART_TABLE || message->parted.page_digests != NULL;
    for (struct gr_siblings all = {.of = &outcome->record}; gr_siblings_next(&all);)
        sound &= gr_record_saw(&outcome->record, &all);
    if (shows_removal(item, message) && tries_whole(node, x, index))
        return;
    if (message->status != GR_OK || !sound) {
        on_refused(node, x, index, message->status);
    } else if (item->part == GR_PART_WHOLE) {
        on_whole(node, x, index, message);
    } else if (item->part == GR_PART_TABLE) {
        item->theirs = gr_record_copy(&x->arena, &outcome->record, false);
        for (uint32_t page = 0; page < GR_PAGES; page++) {
            item->digest[page] ^= message->parted.page_digests[page];
            item->differing += item->digest[page] != 0;
        }
        next_part(node, x, index, 0);
    } else {
        merge(node, x, index, item->part == GR_PART_HEAD ? &item->theirs : &outcome->record,
            outcome->verified);
    }
}

void gr_offer_pages_begin(
    struct gr_node *node, struct gr_exchange *x, uint32_t index, gr_offer_ended ended)
{
    gr_probe(&node->probes, GR_PROBE_PAGES_OFFERED);
    x->item[index].state = GR_ITEM_PAGES;
    x->item[index].pages = gr_arena_new(&x->arena, struct gr_offer_pages);
    x->item[index].pages->ended = ended;
    begin_table(node, x, index);
}
