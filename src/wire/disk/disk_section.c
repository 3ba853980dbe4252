// Reads sections of a collection from its element rows and from its index of ranks (core/data/section.c).
//
// An ordered collection with element rows has one index row for each element that is shown. An index
// row has no value. It is written in the batch of its element, and is never replicated.
//
//      r slot hash 0 len bucket len key 192+type rank name   ->
//
//   disk_section-1  An index row without a matching element, or the reverse, makes the key unreadable.
//   disk_section-2  The key's row has bounds for its ranks, and an index scan stays within them. A writer
//       that may remove the first or last element looks for the next one. A sliding window therefore
//       never scans the tombstones that it leaves behind.
//   disk_section-3  Rows that are only counted are not read if the replica has counted them before
//       (core/replica/ranks.c).
//
// Owns: nothing. Limits: a read passes PASSED_MAX rows, and returns about GR_BATCH_BYTES.
#include <stdlib.h>

#include "core/data/counter.h"
#include "core/data/score.h"
#include "wire/disk/disk_inside.h"

// A replica is silent while it reads, so one read must take far less than read_timeout.
enum { PASSED_MAX = 25000 };

struct reading {
    const struct gr_disk_source *source;
    const struct gr_scope *scope;
    struct gr_arena *arena;
    struct gr_disk_heap *heap;
    struct gr_section_rows left;
    uint64_t bytes, visited;
    struct gr_window window;
    const struct gr_jump *jump; // still ahead, or NULL
    // Of all rows of the current scan.
    enum gr_disk_rows rows;
    enum gr_type type;
    size_t shared_bytes; // with which their keys begin
};

static enum gr_err seek(struct reading *in, enum gr_disk_rows rows, enum gr_type type,
    struct gr_position from, struct gr_position to, bool reverse)
{
    const struct gr_key *key = &in->heap->key;
    struct gr_disk_range range = {
        gr_disk_row_key(in->arena, key, in->heap->generation, rows, type, from),
        gr_disk_row_key(in->arena, key, in->heap->generation, rows, type, to)};
    in->rows = rows;
    in->type = type;
    in->shared_bytes = range.from.size - sizeof from.rank - from.name.size;
    return in->source->seek(in->source->host, &range, reverse);
}

// The row is borrowed until the next one is read. Its key and generation are not set.
static enum gr_err next(const struct reading *in, struct gr_disk_row *ret)
{
    enum gr_err err = in->source->next(in->source->host, &ret->row_key, &ret->value);
    if (err != GR_OK)
        return err;
    size_t name_at = in->shared_bytes + sizeof ret->at.rank;
    if (ret->row_key.size < name_at || ret->row_key.size > name_at + GR_ELEMENT_NAME_BYTES_MAX)
        return GR_ERR_CORRUPT;
    memcpy(&ret->at.rank, ret->row_key.data + in->shared_bytes, sizeof ret->at.rank);
    ret->at.rank = be64toh(ret->at.rank);
    ret->at.name = gr_bytes(ret->row_key.data + name_at, ret->row_key.size - name_at);
    ret->rows = in->rows;
    ret->type = in->type;
    return ret->rows != GR_DISK_BY_HASH || ret->at.rank == gr_place_of(ret->at.name)
               ? GR_OK
               : GR_ERR_CORRUPT;
}

static int by_bytes(const void *a, const void *b)
{
    return gr_bytes_compare(*(const struct gr_bytes *)a, *(const struct gr_bytes *)b);
}

static bool is_named(const struct gr_scope *scope, const struct gr_bytes *name)
{
    return scope->count > 0 &&
           bsearch(name, scope->name, scope->count, sizeof *name, by_bytes) != NULL;
}

static bool is_full(const struct reading *in)
{
    return in->left.take == 0 || in->bytes > (uint64_t)2 * GR_BATCH_BYTES ||
           in->visited >= PASSED_MAX;
}

// ---- by place --------------------------------------------------------------------------------

static enum gr_err read_rows(struct reading *in)
{
    const struct gr_section *section = in->scope->section;
    enum gr_err err = GR_ERR_NOT_FOUND;
    for (enum gr_type type = 0; type < GR_TYPE_COUNT && err == GR_ERR_NOT_FOUND; type++) {
        if (!gr_type_is_collection(type))
            continue;
        struct gr_disk_row row;
        err = seek(in, GR_DISK_BY_HASH, type, section->from, section->to, false);
        while (err == GR_OK && (err = next(in, &row)) == GR_OK)
            gr_disk_heap_add(in->heap, in->arena, &row);
    }
    return err == GR_ERR_NOT_FOUND ? GR_OK : err;
}

// The places from..to-1. GR_ERR_NOT_FOUND: all of them were read.
static enum gr_err read_places(struct reading *in, uint64_t from, uint64_t to)
{
    struct gr_disk_row row;
    enum gr_err err = seek(in, GR_DISK_BY_HASH, in->scope->type, (struct gr_position){.rank = from},
        (struct gr_position){.rank = to}, false);
    while (err == GR_OK && (err = next(in, &row)) == GR_OK) {
        uint64_t rank = gr_section_place(in->scope->section, row.at.rank);
        in->window.more =
            is_full(in) && in->visited > 0 && rank != in->window.last.rank; // section-3
        if (in->window.more)
            break;
        in->visited++;
        in->window.last.rank = rank;
        if (is_named(in->scope, &row.at.name))
            continue;
        gr_disk_heap_add(in->heap, in->arena, &row);
        if (in->heap->bad)
            return GR_ERR_CORRUPT;
        in->bytes += row.at.name.size + row.value.size;
        in->left.take -= in->left.take > 0 &&
                         gr_counter_written(&in->heap->element[in->heap->count - 1].record) != 0;
    }
    return err;
}

static enum gr_err read_by_place(struct reading *in)
{
    const struct gr_section *section = in->scope->section;
    uint64_t from = section->from.rank % GR_PLACES;
    uint64_t end = from + GR_MIN(section->to.rank - section->from.rank, GR_PLACES);
    enum gr_err err = read_places(in, from, GR_MIN(end, GR_PLACES));
    if (err == GR_ERR_NOT_FOUND && end > GR_PLACES)
        err = read_places(in, 0, end - GR_PLACES);
    return err == GR_ERR_NOT_FOUND ? GR_OK : err;
}

// ---- by rank ---------------------------------------------------------------------------------

// disk_section-1.
static enum gr_err take_indexed(struct reading *in, const struct gr_disk_row *index)
{
    uint32_t count = in->heap->count;
    uint64_t rank;
    enum gr_err err =
        gr_disk_heap_get(in->heap, in->source, in->arena, index->type, index->at.name);
    if (err != GR_OK)
        return err;
    if (in->heap->count == count || !gr_score_find(&in->heap->element[count].record, &rank) ||
        rank != index->at.rank)
        return GR_ERR_CORRUPT;
    in->bytes += index->at.name.size + gr_record_value_bytes(&in->heap->element[count].record);
    in->left.take--;
    return GR_OK;
}

// disk_section-3. True: the row is the first one of the jump, and all rows of the jump are passed.
static bool jumps(struct reading *in, const struct gr_position *row)
{
    const struct gr_jump *jump = in->jump;
    if (jump == NULL || (in->scope->section->reverse ? gr_position_compare(row, &jump->to) >= 0
                                                     : gr_position_compare(row, &jump->from) < 0))
        return false;
    in->jump = NULL;
    uint32_t rows = jump->rows;
    for (uint32_t i = 0; i < in->heap->count; i++) { // section-1
        const struct gr_element *named = &in->heap->element[i];
        struct gr_position at = {.name = named->name};
        rows -= named->type == in->scope->type && gr_score_find(&named->record, &at.rank) &&
                gr_position_compare(&at, &jump->from) >= 0 &&
                gr_position_compare(&at, &jump->to) < 0;
    }
    if (rows >= in->left.skip || in->visited >= PASSED_MAX) // the window must end at a row
        return false;
    in->left.skip -= rows;
    in->window.passed += rows;
    return true;
}

static enum gr_err read_index(struct reading *in, struct gr_position from, struct gr_position to)
{
    const struct gr_section *section = in->scope->section;
    struct gr_writer last;
    struct gr_disk_row row;
    gr_writer_init(&last, GR_ELEMENT_NAME_BYTES_MAX);
    enum gr_err err = seek(in, GR_DISK_BY_RANK, in->scope->type, from, to, section->reverse);
    while (err == GR_OK && (err = next(in, &row)) == GR_OK) {
        if (jumps(in, &row.at)) {
            gr_assert(section->jump != NULL);
            from = section->reverse ? from : section->jump->to;
            to = section->reverse ? section->jump->from : to;
            err = gr_position_compare(&from, &to) < 0
                      ? seek(in, GR_DISK_BY_RANK, in->scope->type, from, to, section->reverse)
                      : GR_ERR_NOT_FOUND;
            continue;
        }
        in->window.more =
            in->visited > 0 && is_full(in) && (in->left.skip == 0 || in->visited >= PASSED_MAX);
        if (in->window.more)
            break;
        in->visited++;
        in->window.last.rank = section->order == GR_ORDER_NAME ? 0 : row.at.rank;
        gr_writer_clear(&last);
        gr_write_bytes(&last, row.at.name);
        if (is_named(in->scope, &row.at.name))
            continue;
        if (in->left.skip == 0) {
            in->left.take += in->left.take == 0;
            err = take_indexed(in, &row);
        } else {
            in->left.skip--;
            in->window.passed++;
        }
    }
    in->window.last.name = gr_arena_copy(in->arena, gr_writer_bytes(&last));
    gr_writer_deinit(&last);
    return err == GR_ERR_NOT_FOUND ? GR_OK : err;
}

// disk_section-2.
static enum gr_err read_by_rank(struct reading *in, const struct gr_census *all)
{
    const struct gr_section *section = in->scope->section;
    struct gr_position from = section->from, to = section->to;
    struct gr_position low = {.rank = ~all->not_low}, end = {.rank = all->high + 1};
    if (section->order == GR_ORDER_NAME) { // all have the rank of the first
        struct gr_disk_row first;
        enum gr_err err = seek(in, GR_DISK_BY_RANK, in->scope->type, low, end, false);
        if (err != GR_OK || (err = next(in, &first)) != GR_OK)
            return err == GR_ERR_NOT_FOUND ? GR_OK : err;
        from.rank = first.at.rank + (from.rank > 0);
        to.rank = first.at.rank + (to.rank > 0);
    }
    bool has_all = gr_position_compare(&from, &low) <= 0 && gr_position_compare(&to, &end) >= 0;
    if (has_all && in->scope->count == 0 && in->left.skip >= all->count[in->scope->type]) {
        in->window.passed = all->count[in->scope->type];
        return GR_OK;
    }
    const struct gr_jump *jump = section->jump;
    if (jump != NULL && jump->total == all->count[in->scope->type] &&
        gr_position_compare(&from, &jump->from) <= 0 && gr_position_compare(&jump->to, &to) <= 0)
        in->jump = jump;
    from = gr_position_compare(&from, &low) < 0 ? low : from;
    to = gr_position_compare(&to, &end) > 0 ? end : to;
    return gr_position_compare(&from, &to) < 0 ? read_index(in, from, to) : GR_OK;
}

enum gr_err gr_disk_read_section(const struct gr_disk_source *source, const struct gr_scope *scope,
    const struct gr_census *all, struct gr_arena *arena, struct gr_disk_heap *heap,
    const struct gr_window **ret_window)
{
    const struct gr_section *section = scope->section;
    struct reading in = {.source = source, .scope = scope, .arena = arena, .heap = heap};
    if (section->order == GR_ORDER_ROWS)
        return read_rows(&in);
    if (all->count[scope->type] == 0 || gr_position_compare(&section->from, &section->to) >= 0)
        return GR_OK;
    bool by_place = section->order == GR_ORDER_PLACE;
    in.left = gr_section_rows(section, all->count[scope->type], scope->count,
        !by_place && !(scope->flags & GR_SCOPE_UNSKIPPED));
    enum gr_err err = by_place ? read_by_place(&in) : read_by_rank(&in, all);
    struct gr_window *window = gr_arena_array(arena, struct gr_window, 1);
    *window = in.window;
    *ret_window = window;
    return err;
}

// ---- bounds and checks -----------------------------------------------------------------------

// The rank of the first index row, in that direction, whose element is not in the record.
static enum gr_err find_bound(struct reading *in, const struct gr_record *part, enum gr_type type,
    bool reverse, uint64_t *ret_rank)
{
    const struct gr_census *rest = &part->folder->rest;
    struct gr_disk_row row;
    enum gr_err err = seek(in, GR_DISK_BY_RANK, type, (struct gr_position){.rank = ~rest->not_low},
        (struct gr_position){.rank = rest->high + 1}, reverse);
    while (err == GR_OK && (err = next(in, &row)) == GR_OK) {
        *ret_rank = row.at.rank;
        if (gr_record_empty(gr_folder_find(part, type, row.at.name)))
            return GR_OK;
    }
    return err == GR_ERR_NOT_FOUND ? GR_ERR_CORRUPT : err; // disk_section-1
}

enum gr_err gr_disk_tighten(const struct gr_disk_source *source, struct gr_arena *arena,
    struct gr_disk_heap *heap, struct gr_record *part)
{
    struct gr_census *rest = (struct gr_census *)&part->folder->rest, read = {0};
    struct reading in = {.source = source, .arena = arena, .heap = heap};
    enum gr_type type = GR_TYPE_NONE;
    for (uint32_t i = 0; i < part->folder->count; i++)
        if (gr_collections[part->folder->element[i].type].is_ordered) {
            type = part->folder->element[i].type;
            gr_census_add(&read, &part->folder->element[i]);
        }
    if (read.count[type] == 0 || rest->count[type] == 0 ||
        rest->count[type] != gr_census_live(rest))
        return GR_OK;
    uint64_t low = ~rest->not_low, high = rest->high;
    enum gr_err err = read.not_low >= rest->not_low && low < high
                          ? find_bound(&in, part, type, false, &low)
                          : GR_OK;
    if (err == GR_OK && read.high >= rest->high && low < high)
        err = find_bound(&in, part, type, true, &high);
    rest->not_low = ~low;
    rest->high = high;
    return err;
}

bool gr_disk_index_margins(struct gr_arena *arena, const struct gr_key *key,
    const struct gr_record *record, struct gr_disk_range ret[2])
{
    struct gr_census all = gr_folder_census(record);
    enum gr_type type = all.count[GR_TYPE_LIST] > 0 ? GR_TYPE_LIST : GR_TYPE_ZSET;
    if (all.count[type] == 0 || all.high == UINT64_MAX)
        return false;
    const uint64_t rank[] = {0, ~all.not_low, all.high + 1, UINT64_MAX};
    struct gr_bytes bound[4];
    for (int i = 0; i < 4; i++)
        bound[i] = gr_disk_row_key(arena, key, record->folder->generation, GR_DISK_BY_RANK, type,
            (struct gr_position){.rank = rank[i]});
    ret[0] = (struct gr_disk_range){bound[0], bound[1]};
    ret[1] = (struct gr_disk_range){bound[2], bound[3]};
    return true;
}

enum gr_err gr_disk_check_index(const struct gr_disk_source *source, struct gr_arena *arena,
    const struct gr_key *key, const struct gr_record *part)
{
    enum gr_err err = GR_OK;
    for (uint32_t i = 0; i < gr_record_elements(part) && err == GR_OK; i++) {
        struct gr_bytes row_key = gr_disk_index_key(
                            arena, key, part->folder->generation, &part->folder->element[i]),
                        value;
        if (row_key.size > 0)
            err = source->get(source->host, row_key, arena, &value);
    }
    return err == GR_ERR_NOT_FOUND ? GR_ERR_CORRUPT : err; // disk_section-1
}
