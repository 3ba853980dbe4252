// Collects the repaired pages of a paged key, and stores them as one write (§4.7).
//
// One write can have changed many pages. If each page were stored as it arrives, a read or a crash could expose a part
// of that write.
//
//   page_changes-1  A replica that votes only computes the merge of a page, and keeps the elements that would change.
//   page_changes-2  They are stored before the head, as a pending write without a dot (replica/pending_write.c).
//       The head is refused if that write fails (pages-3).
//   page_changes-3  A page is stored at once if the changes of its key already exceed the limits of one write, or if
//       the node is short of memory.
//   page_changes-4  Pages come in order. One that is sent again (offer_pages-2) replaces its earlier changes.
//   page_changes-5  An item begins without changes, because a failed item of an earlier run can have had its index.
//
// Owns: repair->page_changes, with the heads that wait. Limits: half of memory_max.
#include "base/sort.h"
#include "core/command/transaction.h"
#include "core/repair/repair.h"

struct changes {
    struct gr_list_node link;
    uint64_t exchange;
    uint32_t index; // of the item
    struct gr_arena arena;
    struct gr_element *element; // owned
    uint32_t count;
    uint32_t page, page_first; // the latest page, and its first element
    uint64_t key_hash;
    size_t value_bytes, memory;
    struct gr_keyop *head;        // waits for `write`
    const struct gr_keyop *write; // has the elements
};

static uint64_t exchange_of(const struct gr_keyop *op)
{
    return op->kind == GR_KEYOP_OFFER ? op->peer_call : op->call;
}

// Those of an item that are not being written yet, or with `write`, those that it writes.
static struct changes *find(
    const struct gr_node *node, uint64_t exchange, uint32_t index, const struct gr_keyop *write)
{
    for (struct gr_list_node *link = node->repair->page_changes.first; link != NULL;
        link = link->after) {
        struct changes *changes = GR_CONTAINER(link, struct changes, link);
        if (changes->exchange == exchange && changes->write == write &&
            (write != NULL || changes->index == index))
            return changes;
    }
    return NULL;
}

static struct changes *changes_of(const struct gr_node *node, const struct gr_keyop *op)
{
    struct changes *changes = find(node, exchange_of(op), op->index, NULL);
    return changes != NULL && changes->key_hash == op->key.hash ? changes : NULL;
}

static void account(struct gr_node *node, struct changes *changes, size_t bytes)
{
    gr_assert(node->memory >= changes->memory);
    node->memory += bytes - changes->memory;
    changes->memory = bytes;
}

// Returns the head that has waited, or NULL. It is not counted in node->memory.
static struct gr_keyop *end_changes(struct gr_node *node, struct changes *changes)
{
    struct gr_keyop *head = changes->head;
    account(node, changes, 0);
    gr_list_remove(&node->repair->page_changes, &changes->link);
    gr_arena_deinit(&changes->arena);
    gr_hook_memory(changes->element, 0);
    gr_hook_memory(changes, 0);
    return head;
}

static void discard(struct gr_node *node, struct changes *changes)
{
    struct gr_keyop *head = end_changes(node, changes);
    if (head == NULL)
        return;
    node->memory += head->arena.bytes;
    gr_keyop_free(node, head);
}

// page_changes-5.
void gr_page_changes_begin(struct gr_node *node, uint64_t exchange, uint32_t index)
{
    struct changes *changes = find(node, exchange, index, NULL);
    if (changes != NULL)
        discard(node, changes);
}

static bool has_room(const struct gr_node *node, const struct changes *changes)
{
    return node->memory <= node->config.memory_max / 2 &&
           (changes == NULL ||
               gr_transaction_fits_write(node, changes->count, changes->value_bytes));
}

bool gr_page_changes_keep(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *filled, const struct gr_record *merged)
{
    struct changes *changes = changes_of(node, op);
    if (changes != NULL && op->page == changes->page) // page_changes-4
        changes->count = changes->page_first;
    if (!gr_holder_shows(node, op->partition) || !has_room(node, changes) ||
        (changes != NULL && op->page < changes->page))
        return false;
    struct gr_record change = gr_pages_change(&node->scratch, filled, merged, op->page);
    uint32_t count = gr_record_elements(&change);
    if (count == 0)
        return true;
    if (changes == NULL) {
        changes = gr_hook_memory(NULL, sizeof *changes);
        *changes = (struct changes){
            .exchange = exchange_of(op), .index = op->index, .key_hash = op->key.hash};
        gr_list_append(&node->repair->page_changes, &changes->link);
    }
    changes->page = op->page;
    changes->page_first = changes->count;
    size_t array_bytes = (changes->count + count) * sizeof *changes->element;
    changes->element = gr_hook_memory(changes->element, array_bytes);
    for (const struct gr_element *at = change.folder->element; count > 0; count--, at++)
        changes->element[changes->count++] =
            (struct gr_element){at->type, gr_arena_copy(&changes->arena, at->name),
                gr_record_copy(&changes->arena, &at->record, false)};
    changes->value_bytes += gr_record_value_bytes(&change);
    account(node, changes, changes->arena.bytes + array_bytes);
    return true;
}

static void on_stored(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    (void)durable;
    struct changes *changes = find(node, op->call, 0, op);
    if (changes == NULL)
        return;
    struct gr_keyop *head = end_changes(node, changes);
    const struct gr_latch *latch = gr_latch_find(node, &head->key); // that of `op` may be gone
    if (err == GR_OK && (latch == NULL || latch->queue.count < node->config.latch_queue_max)) {
        gr_assert(gr_replica_submit(node, head) == GR_OK);
        return;
    }
    node->memory += head->arena.bytes;
    gr_keyop_end(node, head, err == GR_OK ? GR_ERR_BUSY : err);
}

static int by_name(const void *a, const void *b)
{
    return gr_element_compare(a, b);
}

// page_changes-2.
enum gr_err gr_page_changes_submit(struct gr_node *node, struct gr_keyop *op)
{
    static const struct gr_keyop_to to_head = {.stored = on_stored};
    struct changes *changes = op->step == GR_STEP_ONLY_HEAD ? changes_of(node, op) : NULL;
    if (changes == NULL || changes->count == 0)
        return gr_replica_submit(node, op);
    gr_sort(changes->element, changes->count, sizeof *changes->element, by_name);
    struct gr_keyop *write = gr_keyop_force(node, GR_KEYOP_DELTA, &op->key, 0);
    struct gr_record all = {
        .folder = gr_folder_make(&node->scratch, changes->element, changes->count, NULL)};
    write->incoming = gr_record_copy(&write->arena, &all, false);
    write->to = &to_head;
    write->call = changes->exchange;
    write->is_repair = true;
    gr_arena_deinit(&changes->arena);
    account(node, changes, 0);
    changes->head = op;
    changes->write = write;
    gr_probe(&node->probes, GR_PROBE_PAGES_COLLECTED);
    enum gr_err err = gr_replica_submit(node, write);
    if (err != GR_OK)
        discard(node, changes);
    return err;
}

void gr_page_changes_forget(struct gr_node *node, uint64_t exchange)
{
    for (struct gr_list_node *link = node->repair->page_changes.first, *after; link != NULL;
        link = after) {
        struct changes *changes = GR_CONTAINER(link, struct changes, link);
        after = link->after;
        if (changes->exchange == exchange)
            discard(node, changes);
    }
}
