// The sizes that a transaction must stay within: of one write, of its memory, and of a collection (§4.5).
//
//   transaction_limits-1  The changes of a key are one write up to write_elements elements and
//       GR_WRITE_BYTES. Before a step would exceed that, all changes so far are committed, and the locks
//       are kept. Both sizes shrink with a memory_max below its default.
//   transaction_limits-2  At WEIGHT_MAX of working copies the changes are committed likewise, and the other
//       copies are dropped. Locks are released only if the locked keys alone take half of memory_max.
//   transaction_limits-3  A step may exceed the size limit of a collection. The limit applies to what is
//       about to be committed. If that exceeds it, and is larger than before, the transaction fails.
//   transaction_limits-4  transaction_limits-1 does not apply to a step that exceeds
//       that limit, or finds it exceeded. The transaction may yet fail, and must then have written nothing.
//       If it trims the key instead, only transaction_limits-2 bounds that write.
//
// Owns: nothing.
#include "core/command/transaction.h"

enum { WEIGHT_MAX = 64 << 20, COPY_BYTES = 640, ELEMENT_BYTES = 96 };

uint32_t gr_node_write_elements(const struct gr_node *node)
{
    enum { ELEMENT_MEMORY = 2048 }; // of memory_max, so that a write takes a fraction of it
    size_t fit =
        GR_MAX(node->config.memory_max / ELEMENT_MEMORY, (size_t)node->config.batch_elements);
    return (uint32_t)GR_MIN(node->config.write_elements, fit);
}

static size_t write_bytes(const struct gr_node *node)
{
    return GR_MIN(
        (size_t)GR_WRITE_BYTES, GR_MAX(node->config.memory_max / 8, (size_t)GR_BATCH_BYTES));
}

bool gr_transaction_fits_write(const struct gr_node *node, size_t elements, size_t bytes)
{
    return elements <= gr_node_write_elements(node) + 1 &&
           bytes <= write_bytes(node); // with the expiry time
}

bool gr_transaction_fits_draft(
    const struct gr_node *node, struct gr_working *copy, const struct gr_record *delta)
{
    const struct gr_record *draft = &copy->draft.record;
    size_t elements = gr_record_elements(draft), bytes = gr_record_value_bytes(delta);
    if (gr_record_empty(draft) || !gr_context_empty(&delta->context) ||
        gr_transaction_fits_write(
            node, elements + gr_record_elements(delta), copy->draft_bytes + bytes))
        return true;
    if (copy->draft_bytes + bytes > write_bytes(node))
        copy->draft_bytes = gr_record_value_bytes(draft);
    bytes += copy->draft_bytes;
    for (uint32_t i = 0; i < gr_record_elements(delta); i++) {
        const struct gr_element *element = &delta->folder->element[i];
        const struct gr_record *replaced = gr_folder_find(draft, element->type, element->name);
        elements += gr_record_empty(replaced);
        bytes -= replaced->count * element->name.size + gr_record_value_bytes(replaced);
    }
    return gr_transaction_fits_write(node, elements, bytes);
}

size_t gr_transaction_weigh(const struct gr_working *copy)
{
    size_t elements = gr_record_elements(&copy->state.record);
    return copy->loaded ? COPY_BYTES + copy->state_bytes + ELEMENT_BYTES * elements : 0;
}

void gr_transaction_limit_memory(struct gr_node *node, struct gr_transaction *tx)
{
    if (tx->key_count * sizeof(struct gr_used_key) > node->config.memory_max / 2)
        tx->wanted = GR_ROUND_RELEASE;
    size_t most = GR_MIN((size_t)WEIGHT_MAX, node->config.memory_max / 4);
    if (tx->weight <= most)
        return;
    for (uint32_t i = 0; i < tx->key_count; i++) {
        struct gr_used_key *key = tx->key[i];
        if (!key->copy.loaded || key->in_dirty.in || key->steps.count > 0)
            continue;
        if (!key->has_digest) // transaction-8
            key->digest = key->copy.census.digest;
        key->has_digest = true;
        gr_transaction_drop_copy(node, tx, key);
    }
    if (tx->weight > most / 4 * 3 && tx->dirty.count > 0)
        tx->wanted = GR_MAX(tx->wanted, GR_ROUND_KEEP);
}

void gr_transaction_note_excess(struct gr_used_key *key, const struct gr_decision *decision)
{
    const struct gr_request *request = decision->request;
    const struct gr_value *before = &decision->read.value;
    key->excess.ahead = request->verb == GR_VERB_INSERT ? request->limit : 0;
    key->excess.bytes_ahead = gr_edit_bytes_ahead(request);
    if (decision->excess == GR_OK || key->excess.type == request->scope.type)
        return;
    key->excess.type = request->scope.type;
    key->excess.count = before->count;
    key->excess.bytes = before->count == 0 ? 0 : key->copy.census.bytes;
}

static enum gr_err check_size(const struct gr_used_key *key)
{
    const struct gr_excess *excess = &key->excess;
    const struct gr_census *result = &key->copy.census;
    if (excess->type == GR_TYPE_NONE || result->count[excess->type] == 0)
        return GR_OK;
    uint64_t count = (uint64_t)result->count[excess->type] + excess->ahead;
    uint64_t bytes = result->bytes + excess->bytes_ahead;
    return gr_collection_fits(
        excess->type, count > excess->count ? count : 0, bytes > excess->bytes ? bytes : 0);
}

bool gr_transaction_defers_write(const struct gr_used_key *key, const struct gr_decision *decision)
{
    return decision->excess != GR_OK || check_size(key) != GR_OK;
}

enum gr_err gr_transaction_check_sizes(const struct gr_transaction *tx)
{
    enum gr_err err = GR_OK;
    for (struct gr_list_node *at = tx->dirty.first; at != NULL && err == GR_OK; at = at->after)
        err = check_size(GR_CONTAINER(at, struct gr_used_key, in_dirty));
    return err;
}
