// Scans a paged key for the elements that a clear must name, under the transaction's lock (§4.5).
//
// The scan is needed if the key's bound proves nothing (change-5). It reads the pages at R, a few at a time.
//
//   exceptions-1  An element is an exception if it has a dot beyond the key context that was read, or a share
//       that the coordinator does not hold. The exceptions join the working copy, so the clear names them.
//   exceptions-2  Each read must include that key context. Otherwise it could lack an exception, and the
//       step begins again. So it does if the key is cleared because it has expired, and its TTL changes.
//   exceptions-3  If the transaction has read the key, the pages must add up to what it has read
//       (transaction-8).
//   exceptions-4  If the exceptions do not fit one write, a second pass removes all elements by name, with one
//       commit for each read. The step itself then removes the TTL (change-6).
//   exceptions-5  From the first such commit on, the step behaves as if it had found the key, even if it loses the
//       lock and begins again. Its failure is then INDETERMINATE.
//   exceptions-6  No client sees the removal of expired elements, so it does not count as a write of the transaction. If it
//       fails, the transaction can restart.
//
//   COLLECTS -> done
//      '-too many-> (VERIFIES ->) REMOVES -> done
//
// Owns: the head of the key and the exceptions, in the scan's arena. Limits: one write of exceptions.
#include "base/sort.h"
#include "core/command/transaction.h"
#include "core/data/pages.h"

struct gr_exceptions {
    struct gr_arena arena;
    enum { COLLECTS, VERIFIES, REMOVES, DONE } stage;
    struct gr_record head; // the state when the scan began
    struct gr_context context;
    bool is_due, verifies;
    uint32_t reads, next;
    uint64_t digest[GR_PAGES]; // of each read of the first pass
    struct gr_element *element;
    uint32_t count, capacity;
    size_t bytes;
};

void gr_exceptions_free(struct gr_used_key *key)
{
    if (key->exceptions == NULL)
        return;
    gr_arena_deinit(&key->exceptions->arena);
    key->exceptions = gr_hook_memory(key->exceptions, 0);
}

size_t gr_exceptions_bytes(const struct gr_exceptions *scan)
{
    return scan == NULL ? 0 : sizeof *scan + scan->arena.bytes;
}

void gr_exceptions_begin(
    struct gr_node *node, const struct gr_transaction *tx, struct gr_used_key *key)
{
    const struct gr_record *state = &key->copy.state.record;
    gr_assert(key->exceptions == NULL && gr_record_is_paged(state));
    gr_probe(&node->probes, GR_PROBE_CLEAR_SCANNED);
    struct gr_exceptions *scan = key->exceptions = gr_hook_memory(NULL, sizeof *scan);
    *scan = (struct gr_exceptions){
        .reads = GR_PAGES / gr_pages_per_read(&key->copy.census, node->config.batch_elements),
        .is_due = gr_value_of(&node->scratch, state, tx->tag.time).due,
        .verifies = key->was_read && key->has_digest};
    struct gr_record head = gr_folder_part(&node->scratch, state, &(struct gr_scope){0});
    scan->head = gr_record_copy(&scan->arena, &head, false);
    scan->context =
        gr_draft_known(&scan->arena, &(struct gr_record){.context = scan->head.context}).context;
}

static struct gr_scope next_scope(struct gr_arena *arena, const struct gr_exceptions *scan)
{
    uint32_t width = GR_PAGES / scan->reads;
    return gr_pages_scope(arena, scan->next * width, (scan->next + 1) * width);
}

static int by_name(const void *a, const void *b)
{
    return gr_element_compare(a, b);
}

// Makes the working copy one that the step can clear.
static void conclude(struct gr_node *node, struct gr_used_key *key)
{
    struct gr_exceptions *scan = key->exceptions;
    struct gr_arena *arena = &node->scratch;
    struct gr_working *copy = &key->copy;
    if (scan->stage == REMOVES) { // exceptions-4
        struct gr_census rest = scan->head.folder->rest;
        rest.is_removed = true;
        struct gr_record head = gr_folder_with_rest(arena, &scan->head, &rest);
        copy->extends = false;
        gr_working_load(copy, arena, &head, &GR_SCOPE_ALL, true);
    } else { // exceptions-1
        gr_sort(scan->element, scan->count, sizeof *scan->element, by_name);
        struct gr_record found = {
            .folder = gr_folder_make(arena, scan->element, scan->count, NULL)};
        gr_working_extend(copy, arena, &found, &found);
        struct gr_record proven = gr_change_with_proof(arena, &copy->state.record, true);
        ((struct gr_folder *)copy->state.record.folder)->rest.bound = proven.folder->rest.bound;
    }
    scan->stage = DONE;
}

bool gr_exceptions_are_found(
    struct gr_node *node, struct gr_used_key *key, struct gr_scope *ret_scope)
{
    struct gr_exceptions *scan = key->exceptions;
    if (scan->next < scan->reads) {
        *ret_scope = next_scope(&node->scratch, scan);
        return false;
    }
    if (scan->stage != DONE)
        conclude(node, key);
    return true;
}

// exceptions-1.
static bool is_exception(const struct gr_used_key *key, const struct gr_record *row)
{
    const struct gr_context *context = &key->exceptions->context;
    bool is_late = !gr_context_includes(context, &row->context), is_foreign = false;
    for (uint32_t i = 0; i < row->count; i++) {
        const struct gr_sibling *at = &row->sibling[i];
        is_late |= !gr_context_covers(context, &at->dot);
        is_foreign |= at->share && (key->local || !gr_pen_holds(&key->pen, at));
    }
    return is_late || is_foreign;
}

static void collect(struct gr_node *node, struct gr_used_key *key, const struct gr_record *pages)
{
    struct gr_exceptions *scan = key->exceptions;
    for (uint32_t i = 0; i < gr_record_elements(pages); i++) {
        struct gr_element element = pages->folder->element[i];
        if (!is_exception(key, &element.record))
            continue;
        if (scan->count == scan->capacity) {
            scan->capacity = 2 * scan->capacity + 8;
            struct gr_element *more =
                gr_arena_array(&scan->arena, struct gr_element, scan->capacity);
            for (uint32_t k = 0; k < scan->count; k++)
                more[k] = scan->element[k];
            scan->element = more;
        }
        element.record.context =
            gr_context_join(&node->scratch, &element.record.context, &pages->context);
        element.record =
            gr_record_copy(&scan->arena, &element.record, element.type == GR_TYPE_HASH);
        element.name = gr_arena_copy(&scan->arena, element.name);
        scan->element[scan->count++] = element;
        scan->bytes += element.name.size + gr_record_value_bytes(&element.record);
    }
}

// exceptions-4.
static void remove_all(struct gr_node *node, struct gr_transaction *tx, struct gr_used_key *key,
    struct gr_request *request, const struct gr_record *pages)
{
    struct gr_arena *arena = &node->scratch;
    struct gr_census all = gr_folder_census(pages);
    if (gr_census_live(&all) == 0)
        return;
    struct gr_record part =
        gr_folder_with_rest(arena, pages, &(struct gr_census){.rows = 1, .paged = true});
    struct gr_record removal = gr_change_clear(arena, &part, 0);
    struct gr_result saw = {
        .merged = &part, .now = tx->tag.time, .value.due = key->exceptions->is_due};
    struct gr_command command = {.request = *request};
    if (saw.value.due) // this removal stands, whatever becomes of the step
        command.request = (struct gr_request){.verb = GR_VERB_PURGE, .key = request->key};
    gr_node_emit(node,
        &(struct gr_effect){
            .type = GR_EFFECT_SAW, .ticket = request->ticket, .result = &saw, .command = &command});
    gr_transaction_drop_copy(node, tx, key);
    gr_working_load(&key->copy, arena, &GR_RECORD_NOTHING, &GR_SCOPE_ALL, false);
    gr_transaction_change(node, tx, key, request, &removal, false);
    key->only_purges = saw.value.due; // exceptions-6
    tx->wanted = GR_MAX(tx->wanted, GR_ROUND_KEEP);
    if (key->exceptions->is_due || key->has_removed)
        return;
    key->has_removed = request->essential = true; // exceptions-5
    request->xx = false;
    if (request->keep_ttl)
        request->expires = gr_value_of(arena, &key->exceptions->head, tx->tag.time).expires;
    request->keep_ttl = false;
}

// The elements of the pages that were asked for, with the key context. The read may have all of the key.
static struct gr_record pages_of(
    struct gr_arena *arena, const struct gr_exceptions *scan, const struct gr_record *read)
{
    struct gr_scope scope = next_scope(arena, scan);
    struct gr_record part = gr_folder_part(arena, read, &scope);
    uint32_t count = gr_record_elements(&part);
    uint32_t end = count > 0 && part.folder->element[0].type == GR_TYPE_END;
    return (struct gr_record){.context = read->context,
        .folder = count == end
                      ? NULL
                      : gr_folder_make(arena, (struct gr_element *)part.folder->element + end,
                            count - end, NULL)};
}

// exceptions-2.
static bool is_valid(struct gr_node *node, const struct gr_transaction *tx,
    const struct gr_exceptions *scan, const struct gr_record *read)
{
    bool is_due = gr_value_elements_are_due(read, tx->tag.time) ||
                  gr_value_of(&node->scratch, read, tx->tag.time).due; // value-5
    if (scan->is_due && !is_due)
        return false;
    return scan->stage == REMOVES || gr_context_includes(&read->context, &scan->context);
}

// exceptions-3. The first pass has ended with `read`.
static bool adds_up(
    struct gr_node *node, const struct gr_used_key *key, const struct gr_record *read)
{
    struct gr_record head = gr_pages_head(&node->scratch, read);
    uint64_t sum = gr_folder_census(&head).digest;
    for (uint32_t i = 0; i < key->exceptions->reads; i++)
        sum += key->exceptions->digest[i];
    return sum == key->digest;
}

// False: the step must begin again.
static bool take_pages(struct gr_node *node, struct gr_transaction *tx, struct gr_used_key *key,
    struct gr_request *request, const struct gr_record *read)
{
    struct gr_exceptions *scan = key->exceptions;
    struct gr_record pages = pages_of(&node->scratch, scan, read);
    uint64_t digest = gr_folder_census(&pages).digest;
    key->has_changed |=
        scan->verifies && scan->stage == REMOVES && digest != scan->digest[scan->next];
    scan->digest[scan->next++] = digest;
    key->has_changed |= scan->verifies && scan->stage != REMOVES && scan->next == scan->reads &&
                        !adds_up(node, key, read);
    if (key->has_changed || !is_valid(node, tx, scan, read))
        return false;
    if (scan->stage == REMOVES) {
        remove_all(node, tx, key, request, &pages);
        return true;
    }
    if (scan->stage == COLLECTS)
        collect(node, key, &pages);
    if (!gr_transaction_fits_write(node, scan->count, scan->bytes))
        scan->stage = VERIFIES;
    if (scan->stage == VERIFIES && key->in_dirty.in) { // the head must not have provisional dots
        tx->wanted = GR_MAX(tx->wanted, GR_ROUND_KEEP);
        return false;
    }
    if (scan->stage == VERIFIES && (!scan->verifies || scan->next == scan->reads)) {
        gr_probe(&node->probes, GR_PROBE_CLEAR_IN_STEPS);
        scan->stage = REMOVES;
        scan->next = 0;
    }
    return true;
}

void gr_exceptions_on_pages(struct gr_node *node, struct gr_transaction *tx,
    struct gr_used_key *key, struct gr_request *request, const struct gr_record *read)
{
    if (take_pages(node, tx, key, request, read))
        return;
    gr_exceptions_free(key);
    key->copy.is_outdated = key->copy.loaded;
}
