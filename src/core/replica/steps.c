// Divides a replica's operation on a large key into steps of one batch each (data/pages.c; §4.5).
//
// Most operations name few elements and need no steps. The others are wide writes, and what would touch
// every element: a write with a key context, and the removal of leftover contexts, flushed elements or
// a partition.
//
//   steps-1  A write that needs steps applies its key context to one page after the other, then its
//       elements in slices, and the head last. The clock learns its dots in that last step. It keeps
//       the latch throughout, and pending_write.c makes it atomic.
//   steps-2  Housekeeping visits only the pages that need it, and lets other writers pass between two
//       steps.
//   steps-3  The totals of a paged key may count elements that a flush has deleted. No client is
//       answered from them until those elements are purged (floors-3).
//   steps-4  The rows of a large unreadable key are removed in several batches, before the write that
//       replaces the key (damage-4).
//   steps-5  No page is visited if the write's key context or a flush watermark covers the key's bound,
//       or if the partition is being removed. One batch then switches to a new generation, which has
//       only the elements that were read. Those must include each element of which the write has a
//       sibling that this replica has seen, because the old row may be newer.
//
//   NONE -> (KEPT) -> merged at once
//              '----> PAGES ... -> SLICES ... -> HEAD: the operation ends as usual
//
// Owns: nothing. The position is in the key operation.
#include "core/data/row_layout.h"
#include "core/replica/replica.h"

bool gr_steps_predates_flush(const struct gr_node *node, uint32_t partition,
    const struct gr_key *key, const struct gr_record *stored)
{
    const struct gr_partition *p = &node->partition[partition];
    if (!gr_record_is_paged(stored) || stored->folder->pages == NULL)
        return false;
    uint64_t floors = gr_floor_key_hash(&p->floors, key->bucket);
    return floors != 0 && stored->folder->pages->floors != floors; // 0: they were collected
}

bool gr_steps_is_stale(const struct gr_node *node, uint32_t partition, const struct gr_key *key,
    const struct gr_record *stored)
{
    return node->partition[partition].unswept &&
           gr_steps_predates_flush(node, partition, key, stored);
}

bool gr_steps_drops_rows(
    const struct gr_node *node, const struct gr_keyop *op, const struct gr_record *read)
{
    if (!gr_record_is_paged(read))
        return false;
    const struct gr_bound *bound = read->folder->rest.bound;
    return op->kind == GR_KEYOP_DROP ||
           (gr_bound_is_known(bound) && gr_steps_is_stale(node, op->partition, &op->key, read) &&
               gr_floor_covers(
                   &node->partition[op->partition].floors, op->key.bucket, &bound->dots));
}

// ---- the next step ---------------------------------------------------------------------------

// steps-2. The first write of a bound must precede every page that is skipped.
static bool needs_step(const struct gr_keyop *op, const struct gr_pages *pages, uint32_t page)
{
    if (op->kind == GR_KEYOP_RESTRIP && !op->bounds)
        return pages->contexts[page] > 0;
    return pages->digest[page] != 0 || (op->bounds && page == 0);
}

// The next names of the write become the operation's scope. False: there are none.
static bool next_slice(struct gr_node *node, struct gr_keyop *op)
{
    const struct gr_record *write = &op->incoming;
    uint32_t total = gr_record_elements(write);
    op->index += op->index < total && write->folder->element[op->index].type == GR_TYPE_END;
    if (op->index == total)
        return false;
    // Merging an element costs several times as much as sending it, so these slices are smaller.
    struct gr_record slice =
        gr_wide_write_slice(&node->scratch, write, op->index, node->config.batch_elements / 4);
    struct gr_scope scope =
        gr_scope_names(&op->arena, &slice, (uint8_t)slice.folder->element[0].type);
    op->index += scope.count;
    op->scope = scope;
    return true;
}

// Makes the first page from `page` on that needs a step the operation's scope. For a write, GR_PAGES
// stands for all of a key that is not paged. False: there is none.
static bool next_page(struct gr_keyop *op, const struct gr_record *read, uint32_t page)
{
    const struct gr_pages *pages = read->folder == NULL ? NULL : read->folder->pages;
    if (page > GR_PAGES && !gr_record_is_paged(read))
        return false;
    if (pages == NULL) {
        op->page = GR_PAGES;
        op->scope = GR_SCOPE_ALL;
        return op->hides && read->folder != NULL;
    }
    for (page = page > GR_PAGES ? 0 : page; page < GR_PAGES && !needs_step(op, pages, page);)
        page++;
    op->page = (uint16_t)page;
    if (page < GR_PAGES)
        op->scope = gr_page_scope(&op->arena, page);
    return page < GR_PAGES;
}

void gr_steps_next(struct gr_node *node, struct gr_keyop *op, const struct gr_record *read)
{
    size_t before = op->arena.bytes;
    bool sweeps =
        op->step != GR_STEP_SLICES && (!op->hides || !gr_context_empty(&op->incoming.context));
    if (sweeps && next_page(op, read, op->step == GR_STEP_PAGES ? op->page + 1U : 0)) {
        op->step = GR_STEP_PAGES;
    } else if (op->hides && next_slice(node, op)) {
        op->step = GR_STEP_SLICES;
    } else {
        op->step = GR_STEP_HEAD;
        op->scope = (struct gr_scope){.all = !op->hides};
    }
    op->switches = false;
    node->memory += op->arena.bytes - before;
    gr_probe(&node->probes, GR_PROBE_PAGE_STEP);
}

bool gr_steps_begin(struct gr_node *node, struct gr_keyop *op, const struct gr_record *read)
{
    bool purges =
        op->kind == GR_KEYOP_CLEAR && gr_steps_is_stale(node, op->partition, &op->key, read);
    if (op->step != GR_STEP_NONE || !gr_record_is_paged(read) ||
        !(purges || op->kind == GR_KEYOP_RESTRIP || op->kind == GR_KEYOP_DROP) ||
        gr_steps_drops_rows(node, op, read))
        return false;
    op->bare = false;
    op->bounds = op->kind == GR_KEYOP_RESTRIP && gr_write_wants_bound(read);
    if (op->bounds)
        op->latch->bounder = op;
    op->floors = gr_floor_key_hash(&node->partition[op->partition].floors, op->key.bucket);
    gr_steps_next(node, op, read);
    return true;
}

// ---- writes ----------------------------------------------------------------------------------

struct gr_scope gr_steps_scope(
    const struct gr_node *node, struct gr_arena *arena, const struct gr_record *write)
{
    return gr_node_is_wide(node, write) ? (struct gr_scope){0} : gr_scope_of(arena, write);
}

// folder-4. The elements that a command adds to a list have new names.
static bool has_names(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *filled, const struct gr_record *write)
{
    struct gr_scope read = op->scope;
    read.all = false;
    if (!gr_scope_selects(&read)) {
        struct gr_record named = gr_folder_part(&node->scratch, write, &read);
        return !gr_record_is_part(&named);
    }
    for (uint32_t i = 0; i < gr_record_elements(write); i++) {
        const struct gr_element *at = &write->folder->element[i];
        if (at->type != GR_TYPE_END && at->type != GR_TYPE_LIST &&
            gr_record_empty(gr_folder_find(filled, at->type, at->name)))
            return false;
    }
    return true;
}

// steps-5. The elements whose old rows matter become the operation's scope. False: they are too many.
static bool keep_seen(
    const struct gr_node *node, struct gr_keyop *op, const struct gr_record *filled)
{
    uint32_t most = GR_MIN(gr_record_elements(&op->incoming), node->config.batch_elements);
    struct gr_bytes *name = gr_arena_array(&op->arena, struct gr_bytes, most);
    struct gr_scope scope = {.name = name};
    const struct gr_element *last = NULL;
    for (struct gr_siblings all = {.of = &op->incoming}; gr_siblings_next(&all);) {
        if (all.in == NULL || all.in == last || all.in->type == GR_TYPE_END ||
            !(gr_context_covers(&filled->context, &all.at->dot) ||
                gr_bound_may_have(filled->folder->rest.bound, &all.at->dot)))
            continue;
        if (scope.count == most || (scope.count > 0 && scope.type != all.in->type))
            return false;
        last = all.in;
        scope.type = (uint8_t)last->type;
        name[scope.count++] = last->name;
    }
    op->scope = scope;
    return true;
}

// steps-1.
static void begin_steps(struct gr_node *node, struct gr_keyop *op, const struct gr_record *read,
    const struct gr_record *filled, bool switches)
{
    size_t before = op->arena.bytes;
    if (!gr_pending_write_store(node, op)) // it reads again first
        return;
    op->index = 0;
    switches = switches && keep_seen(node, op, filled);
    if (switches && op->scope.count == 0) // scans then never miss the key
        (void)next_slice(node, op);
    node->memory += op->arena.bytes - before;
    op->step = switches ? GR_STEP_SLICES : GR_STEP_KEPT;
    op->switches = switches;
    if (!switches)
        gr_steps_next(node, op, read);
}

static void keep(struct gr_node *node, struct gr_keyop *op, const struct gr_record *write)
{
    size_t before = op->arena.bytes;
    if (op->kind != GR_KEYOP_DELTA)
        op->incoming = gr_record_copy(&op->arena, write, false);
    op->scope = gr_steps_scope(node, &op->arena, &op->incoming);
    op->step = GR_STEP_KEPT;
    node->memory += op->arena.bytes - before;
    if (op->kind == GR_KEYOP_PUT && op->to->written != NULL) // the others need not wait
        op->to->written(node, op, write);
}

bool gr_steps_plan(struct gr_node *node, struct gr_keyop *op, const struct gr_record *read,
    const struct gr_record *filled, const struct gr_record *write)
{
    gr_assert(op->step <= GR_STEP_KEPT);
    bool wide = gr_node_is_wide(node, write), paged = gr_record_is_paged(read);
    bool may_read_again = op->step == GR_STEP_NONE && gr_large_read_lacks_values(filled);
    if (op->unreadable || (!wide && !gr_record_is_part(filled) && !may_read_again))
        return false;
    bool clears = !gr_context_empty(&write->context);
    bool switches =
        clears && paged && gr_bound_is_within(read->folder->rest.bound, &write->context);
    bool is_one_batch = !wide && (switches || !clears);
    op->switches = switches;
    if (is_one_batch && !may_read_again && has_names(node, op, filled, write))
        return false;
    op->switches = false;
    bool was_kept = op->step == GR_STEP_KEPT;
    if (!was_kept)
        keep(node, op, write);
    if (was_kept || (paged ? !is_one_batch : wide))
        begin_steps(node, op, read, filled, switches);
    return true;
}

bool gr_steps_yields(const struct gr_keyop *op)
{
    return op->step != GR_STEP_NONE && op->to != NULL && gr_record_empty(&op->incoming);
}

struct gr_record gr_steps_change(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *filled, const struct gr_record *incoming)
{
    if (op->step == GR_STEP_PAGES)
        return gr_pages_sweep(&node->scratch, filled, incoming);
    if (op->step == GR_STEP_SLICES)
        return gr_change_restate(&node->scratch, incoming, &op->scope);
    if (op->step == GR_STEP_ONE_PAGE)
        return gr_pages_change(&node->scratch, filled, incoming, op->page);
    bool is_head = op->step == GR_STEP_ONLY_HEAD || (op->step == GR_STEP_HEAD && op->hides);
    if (!is_head)
        return *incoming;
    return gr_pages_head_change(&node->scratch, filled, incoming);
}

struct gr_record gr_steps_dropped(
    struct gr_node *node, const struct gr_keyop *op, const struct gr_record *filled)
{
    if (op->step != GR_STEP_PAGES || !gr_record_is_part(filled))
        return GR_RECORD_NOTHING;
    struct gr_record head = gr_pages_head(&node->scratch, filled);
    return gr_folder_with_rest(&node->scratch, &head, &filled->folder->rest);
}

void gr_keyop_limit_to(struct gr_keyop *op, uint32_t part, uint32_t damages)
{
    gr_assert(part < GR_PAGES || part == GR_PART_HEAD);
    op->step = part == GR_PART_HEAD ? GR_STEP_ONLY_HEAD : GR_STEP_ONE_PAGE;
    op->page = (uint16_t)part;
    op->damages = damages;
    op->scope = part == GR_PART_HEAD ? (struct gr_scope){0} : gr_page_scope(&op->arena, part);
}

void gr_steps_discard(struct gr_node *node, struct gr_keyop *op, struct gr_bytes until)
{
    gr_assert(op->latch->holder == op || !GR_RULE(node, NO_LATCH)); // replica-1
    gr_probe(&node->probes, GR_PROBE_PAGES_DISCARDED);
    op->unreadable = op->discards = true;
    op->latch->version++;
    gr_cache_forget(node, &op->key);
    gr_ranks_forget(node, &op->key);
    struct gr_store_write write = {.number = ++node->writes,
        .partition = op->partition,
        .key = op->key,
        .index_only = true,
        .discard_until = until};
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_WRITE, .write = &write});
}
