// Divides a replica's operation on a paged key into steps of one page each (data/pages.c; §4.5).
//
// Most operations name their elements and need no steps. The others would touch every element: a
// write with a key context, and the removal of leftover contexts, flushed elements or a partition.
//
//   steps-1  A write with a key context is applied to one page after the other, and to the head last.
//       The clock learns its dots in that last step, so the write is repeated or repaired after a
//       crash. It keeps the latch throughout.
//   steps-2  Housekeeping visits only the pages that need it, and lets other writers pass between two
//       steps.
//   steps-3  The totals of a paged key may count elements that a flush has deleted. No client is
//       answered from them until those elements are purged (floors-3).
//   steps-4  The rows of a large unreadable key are removed in several batches, before the write that
//       replaces the key (damage-4).
//
//   NONE --the key is paged--> PAGES: read a page, write it, ... --> HEAD: the operation ends as usual
//
// Owns: nothing. The position is in the key operation.
#include "core/data/row_layout.h"
#include "core/replica/replica.h"

bool gr_steps_is_stale(const struct gr_node *node, uint32_t partition, const struct gr_key *key,
    const struct gr_record *stored)
{
    const struct gr_partition *p = &node->partition[partition];
    return gr_record_is_paged(stored) && p->unswept && stored->folder->pages != NULL &&
           stored->folder->pages->floors != gr_floor_key_hash(&p->floors, key->bucket) &&
           GR_RULE(node, STALE_TOTALS);
}

// steps-2. `written`: the pages in which the write has elements, a bit each.
static bool needs_step(const struct gr_keyop *op, const struct gr_pages *pages, uint32_t page,
    const uint64_t written[GR_PAGES / 64])
{
    if (op->kind == GR_KEYOP_RESTRIP)
        return pages->contexts[page] > 0;
    return pages->digest[page] != 0 || (written[page / 64] >> page % 64 & 1);
}

// Makes the first page from `page` on that needs a step the operation's scope, or else the head.
static void go_to(struct gr_keyop *op, const struct gr_record *read, uint32_t page)
{
    const struct gr_pages *pages = read->folder == NULL ? NULL : read->folder->pages;
    uint64_t written[GR_PAGES / 64] = {0};
    for (uint32_t i = 0; pages != NULL && i < gr_record_elements(&op->incoming); i++) {
        uint32_t at = gr_page_of(op->incoming.folder->element[i].name);
        written[at / 64] |= (uint64_t)1 << at % 64;
    }
    while (pages != NULL && page < GR_PAGES && !needs_step(op, pages, page, written))
        page++;
    op->step = pages != NULL && page < GR_PAGES ? GR_STEP_PAGES : GR_STEP_HEAD;
    op->page = (uint16_t)page;
    op->scope = op->step == GR_STEP_PAGES ? gr_page_scope(&op->arena, page) : GR_SCOPE_ALL;
}

void gr_steps_next(struct gr_node *node, struct gr_keyop *op, const struct gr_record *read)
{
    size_t before = op->arena.bytes;
    go_to(op, read, op->step == GR_STEP_PAGES ? op->page + 1U : 0);
    node->memory += op->arena.bytes - before;
    gr_probe(&node->probes, GR_PROBE_PAGE_STEP);
}

bool gr_steps_begin(struct gr_node *node, struct gr_keyop *op, const struct gr_record *read)
{
    bool purges =
        op->kind == GR_KEYOP_CLEAR && gr_steps_is_stale(node, op->partition, &op->key, read);
    if (op->step != GR_STEP_NONE || !gr_record_is_paged(read) ||
        !(purges || op->kind == GR_KEYOP_RESTRIP || op->kind == GR_KEYOP_DROP))
        return false;
    op->bare = false;
    op->floors = gr_floor_key_hash(&node->partition[op->partition].floors, op->key.bucket);
    gr_steps_next(node, op, read);
    return true;
}

void gr_steps_defer(struct gr_node *node, struct gr_keyop *op, const struct gr_record *read,
    const struct gr_record *write)
{
    gr_assert(op->step == GR_STEP_NONE);
    size_t before = op->arena.bytes;
    op->incoming = gr_record_copy(&op->arena, write, false);
    node->memory += op->arena.bytes - before;
    bool is_put = op->kind == GR_KEYOP_PUT && op->to->written != NULL;
    if (is_put) // the others need not wait for this replica
        op->to->written(node, op, write);
    gr_steps_next(node, op, GR_RULE(node, PAGES_SKIPPED) ? read : &GR_RECORD_NOTHING);
}

bool gr_steps_yields(const struct gr_keyop *op)
{
    return op->step != GR_STEP_NONE && op->to != NULL && gr_record_empty(&op->incoming);
}

struct gr_record gr_steps_change(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *filled, const struct gr_record *incoming)
{
    if (op->step == GR_STEP_PAGES || op->step == GR_STEP_ONE_PAGE)
        return gr_pages_change(&node->scratch, filled, incoming, op->page, node->config.canary);
    bool is_head =
        op->step == GR_STEP_ONLY_HEAD || (op->step == GR_STEP_HEAD && gr_record_is_part(filled));
    if (!is_head)
        return *incoming;
    return gr_pages_head_change(
        &node->scratch, GR_RULE(node, HEAD_REMOVES) ? filled : &GR_RECORD_NOTHING, incoming);
}

struct gr_record gr_steps_dropped(
    struct gr_node *node, const struct gr_keyop *op, const struct gr_record *filled)
{
    if (op->step != GR_STEP_PAGES || !gr_record_is_part(filled))
        return GR_RECORD_NOTHING;
    struct gr_record head = gr_pages_head(&node->scratch, filled);
    return gr_folder_with_rest(&node->scratch, &head, &filled->folder->rest);
}

void gr_keyop_limit_to(struct gr_keyop *op, uint32_t part)
{
    gr_assert(part < GR_PAGES || part == GR_PART_HEAD);
    op->step = part == GR_PART_HEAD ? GR_STEP_ONLY_HEAD : GR_STEP_ONE_PAGE;
    op->page = (uint16_t)part;
    op->scope = part == GR_PART_HEAD ? (struct gr_scope){0} : gr_page_scope(&op->arena, part);
}

bool gr_steps_are_needed(
    struct gr_node *node, const struct gr_keyop *op, const struct gr_record *write)
{
    if (op->step != GR_STEP_NONE)
        return false;
    struct gr_scope read = op->scope;
    read.all = false;
    struct gr_record named = gr_folder_part(&node->scratch, write, &read); // folder-4
    return !gr_context_empty(&write->context) || gr_record_is_part(&named);
}

void gr_steps_discard(struct gr_node *node, struct gr_keyop *op, struct gr_bytes until)
{
    gr_assert(op->latch->holder == op || !GR_RULE(node, NO_LATCH)); // replica-1
    gr_probe(&node->probes, GR_PROBE_PAGES_DISCARDED);
    op->unreadable = op->discards = true;
    op->latch->version++;
    gr_cache_forget(node, &op->key);
    struct gr_store_write write = {.number = ++node->writes,
        .partition = op->partition,
        .key = op->key,
        .index_only = true,
        .discard_until = until};
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_WRITE, .write = &write});
}
