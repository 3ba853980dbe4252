// Counted blocks: a replica finds the n-th member of an ordered collection without walking to it (§4.4).
//
// For each rank index in use, the replica keeps an array of positions in memory, with the number of index
// rows from each position to the next. A read then adds up counts, and walks only the blocks at its two ends.
//
//   ranks-1  The counts equal the stored index. They are adjusted in the step that emits a write, and dropped
//       when the key's rows are replaced. A read that overlaps a write is repeated anyway (replica-1).
//   ranks-2  A key gets its array when a read has passed more than two blocks of rows. It begins as one block.
//   ranks-3  After such a read, blocks of more than twice rank_block_rows are split, by one short read at a
//       time. Neighbors that have shrunk to one block's size are joined.
//
// Owns: node->ranks. Limits: BYTES_MAX, beyond which the array that was used least recently is dropped.
#include <string.h>

#include "core/data/score.h"
#include "core/replica/replica.h"

enum { BYTES_MAX = 16 << 20 };

struct block {
    struct gr_position from; // It owns the name. The first block begins before all positions.
    uint32_t rows;
};

struct ranks {
    struct gr_map_node by_key;
    struct gr_list_node by_use;
    struct gr_arena arena; // of the key
    struct gr_key key;
    uint8_t type;
    bool splits; // a read for ranks-3 is in progress
    gr_keyop_submitter *submit;
    uint32_t total, count, capacity;
    struct block *block;
    size_t bytes;
};

static struct ranks *find(const struct gr_node *node, const struct gr_key *key)
{
    struct gr_map_node *link =
        node->ranks.by_use.count == 0 ? NULL : gr_map_first(&node->ranks.by_key, key->hash);
    while (link != NULL && !gr_key_equal(&((struct ranks *)link)->key, key))
        link = gr_map_again(link);
    return (struct ranks *)link;
}

static void drop(struct gr_node *node, struct ranks *ranks)
{
    gr_map_remove(&node->ranks.by_key, &ranks->by_key);
    gr_list_remove(&node->ranks.by_use, &ranks->by_use);
    node->ranks.bytes -= ranks->bytes;
    for (uint32_t i = 0; i < ranks->count; i++)
        gr_hook_memory((void *)ranks->block[i].from.name.data, 0);
    gr_hook_memory(ranks->block, 0);
    gr_arena_deinit(&ranks->arena);
    gr_hook_memory(ranks, 0);
}

void gr_ranks_forget(struct gr_node *node, const struct gr_key *key)
{
    struct ranks *ranks = find(node, key);
    if (ranks != NULL)
        drop(node, ranks);
}

static void drop_oldest(struct gr_node *node)
{
    drop(node, GR_CONTAINER(node->ranks.by_use.first, struct ranks, by_use));
}

void gr_ranks_deinit(struct gr_node *node)
{
    while (node->ranks.by_use.count > 0)
        drop_oldest(node);
    gr_map_deinit(&node->ranks.by_key);
}

// ---- blocks ----------------------------------------------------------------------------------

// The block that has that position.
static uint32_t block_of(const struct ranks *ranks, const struct gr_position *position)
{
    uint32_t low = 0, high = ranks->count;
    while (high - low > 1) {
        uint32_t middle = low + (high - low) / 2;
        if (gr_position_compare(&ranks->block[middle].from, position) <= 0)
            low = middle;
        else
            high = middle;
    }
    return low;
}

static void insert_block(struct gr_node *node, struct ranks *ranks, uint32_t at, struct block block)
{
    if (ranks->count == ranks->capacity) {
        ranks->capacity = 2 * ranks->capacity + 4;
        ranks->block = gr_hook_memory(ranks->block, ranks->capacity * sizeof block);
    }
    struct gr_bytes name = block.from.name;
    block.from.name.data =
        name.size == 0 ? NULL : memcpy(gr_hook_memory(NULL, name.size), name.data, name.size);
    memmove(&ranks->block[at + 1], &ranks->block[at], (ranks->count++ - at) * sizeof block);
    ranks->block[at] = block;
    ranks->bytes += 2 * sizeof block + name.size;
    node->ranks.bytes += 2 * sizeof block + name.size;
}

// ranks-3.
static void join_with_previous(struct gr_node *node, struct ranks *ranks, uint32_t at)
{
    struct block *block = &ranks->block[at];
    if (at == 0 || at == ranks->count ||
        block[-1].rows + block->rows > node->config.rank_block_rows)
        return;
    block[-1].rows += block->rows;
    ranks->bytes -= 2 * sizeof *block + block->from.name.size;
    node->ranks.bytes -= 2 * sizeof *block + block->from.name.size;
    gr_hook_memory((void *)block->from.name.data, 0);
    memmove(block, block + 1, (--ranks->count - at) * sizeof *block);
}

// ---- writes (ranks-1) ------------------------------------------------------------------------

// False: it has no row in the index.
static bool position_of(
    const struct ranks *ranks, const struct gr_element *element, struct gr_position *ret)
{
    if (element == NULL || element->type != ranks->type)
        return false;
    ret->name = element->name;
    return gr_score_find(&element->record, &ret->rank);
}

void gr_ranks_written(struct gr_node *node, const struct gr_key *key,
    const struct gr_record *before, const struct gr_record *after)
{
    struct ranks *ranks = find(node, key);
    for (struct gr_pairs both = {.of_a = before, .of_b = after};
        ranks != NULL && gr_pairs_next(&both);) {
        struct gr_position at;
        if (position_of(ranks, both.b, &at)) {
            ranks->block[block_of(ranks, &at)].rows++;
            ranks->total++;
        }
        if (!position_of(ranks, both.a, &at))
            continue;
        uint32_t block = block_of(ranks, &at);
        if (ranks->block[block].rows == 0) { // the store has lost an index row
            drop(node, ranks);
            return;
        }
        ranks->block[block].rows--;
        ranks->total--;
        join_with_previous(node, ranks, block + 1);
        join_with_previous(node, ranks, block);
    }
}

// ---- reads -----------------------------------------------------------------------------------

static bool uses_index(const struct gr_scope *scope)
{
    return gr_scope_selects(scope) && scope->section->order != GR_ORDER_PLACE &&
           !(scope->flags & (GR_SCOPE_SUMMARY | GR_SCOPE_UNSKIPPED));
}

// As disk_section.c places a bound of a section by name: all members have one rank.
static struct gr_position in_index(
    const struct ranks *ranks, const struct gr_section *section, struct gr_position bound)
{
    if (section->order == GR_ORDER_NAME)
        bound.rank = ranks->block[1].from.rank + (bound.rank > 0);
    return bound;
}

const struct gr_section *gr_ranks_plan(
    struct gr_node *node, const struct gr_key *key, const struct gr_scope *scope)
{
    const struct gr_section *section = scope->section;
    struct ranks *ranks = uses_index(scope) ? find(node, key) : NULL;
    if (ranks == NULL || ranks->type != scope->type || ranks->count < 3)
        return section;
    struct gr_position from = in_index(ranks, section, section->from),
                       to = in_index(ranks, section, section->to);
    uint32_t first = block_of(ranks, &from), last = block_of(ranks, &to); // These two are walked.
    if (first + 1 >= last)
        return section;
    uint64_t skip = gr_section_rows(section, ranks->total, scope->count, true).skip;
    uint32_t walked = ranks->block[section->reverse ? last : first].rows, rows = 0, blocks = 0;
    for (; first + 1 + blocks < last; blocks++) {
        uint32_t next =
            ranks->block[section->reverse ? last - 1 - blocks : first + 1 + blocks].rows;
        if ((uint64_t)walked + rows + next >= skip)
            break;
        rows += next;
    }
    if (blocks == 0)
        return section;
    gr_probe(&node->probes, GR_PROBE_RANKS_JUMPED);
    gr_list_remove(&node->ranks.by_use, &ranks->by_use);
    gr_list_append(&node->ranks.by_use, &ranks->by_use);
    uint32_t begin = section->reverse ? last - blocks : first + 1;
    struct gr_section planned = *section;
    planned.jump = &(struct gr_jump){
        ranks->block[begin].from, ranks->block[begin + blocks].from, rows, ranks->total};
    return gr_section_copy(&node->scratch, &planned);
}

// ---- splitting (ranks-2, ranks-3) ------------------------------------------------------------

static void split_next(struct gr_node *node, struct ranks *ranks, uint32_t at);

static void on_split(struct gr_node *node, const struct gr_keyop *op, enum gr_err status,
    const struct gr_record *filled)
{
    struct ranks *ranks = find(node, &op->key);
    if (ranks == NULL)
        return;
    ranks->splits = false;
    const struct gr_position *from = &op->scope.section->from;
    const struct gr_window *window = gr_record_is_part(filled) ? filled->folder->rest.window : NULL;
    uint32_t at = block_of(ranks, from);
    if (status != GR_OK || window == NULL || ranks->type != op->scope.type ||
        gr_position_compare(&ranks->block[at].from, from) != 0)
        return;
    if (window->passed == op->scope.section->start && window->passed < ranks->block[at].rows &&
        window->more && block_of(ranks, &window->last) == at) {
        insert_block(node, ranks, at + 1,
            (struct block){window->last, ranks->block[at].rows - window->passed});
        ranks->block[at].rows = window->passed;
    }
    split_next(node, ranks, at + 1);
    while (node->ranks.bytes > BYTES_MAX)
        drop_oldest(node);
}

static bool is_wanted(struct gr_node *node, const struct gr_keyop *op)
{
    return find(node, &op->key) != NULL;
}

// Reads the position of a new block within the first large block from `at` on.
static void split_next(struct gr_node *node, struct ranks *ranks, uint32_t at)
{
    static const struct gr_keyop_to to_ranks = {.shown = on_split, .is_wanted = is_wanted};
    while (at < ranks->count && ranks->block[at].rows <= 2 * node->config.rank_block_rows)
        at++;
    struct gr_keyop *op =
        at == ranks->count ? NULL : gr_keyop_new(node, GR_KEYOP_READ, &ranks->key, 0);
    if (op == NULL)
        return;
    struct gr_section section = gr_section_all(GR_ORDER_SCORE);
    section.from = ranks->block[at].from;
    section.start = section.stop = node->config.rank_block_rows;
    op->scope =
        (struct gr_scope){.type = ranks->type, .section = gr_section_copy(&op->arena, &section)};
    op->to = &to_ranks;
    op->bare = op->repairs = ranks->splits = true;
    enum gr_err err = ranks->submit(node, op);
    gr_assert(err == GR_OK); // a reader is never queued
}

static struct ranks *begin(struct gr_node *node, const struct gr_keyop *op, uint32_t total)
{
    struct ranks *ranks = gr_hook_memory(NULL, sizeof *ranks);
    *ranks = (struct ranks){.type = op->scope.type, .total = total};
    ranks->key = gr_key_copy(&ranks->arena, &op->key);
    ranks->bytes = sizeof *ranks + ranks->arena.bytes;
    node->ranks.bytes += ranks->bytes;
    gr_map_insert(&node->ranks.by_key, &ranks->by_key, op->key.hash);
    gr_list_append(&node->ranks.by_use, &ranks->by_use);
    insert_block(node, ranks, 0, (struct block){.rows = total});
    return ranks;
}

void gr_ranks_on_read(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *stored, gr_keyop_submitter *submit)
{
    const struct gr_window *window = stored->folder->rest.window;
    if (window == NULL || window->passed <= 2 * node->config.rank_block_rows ||
        !uses_index(&op->scope))
        return;
    uint32_t total = gr_folder_census(stored).count[op->scope.type];
    struct ranks *ranks = find(node, &op->key);
    if (ranks != NULL && (ranks->type != op->scope.type || ranks->total != total)) {
        drop(node, ranks);
        ranks = NULL;
    }
    if (ranks == NULL && (window->passed < total || window->last.name.size > 0)) // it has walked
        ranks = begin(node, op, total);
    if (ranks == NULL || ranks->splits)
        return;
    ranks->submit = submit;
    split_next(node, ranks, 0);
}
