// The rows of old generations of a paged key, from the write that drops them to their deletion.
//
//      r slot hash 0 len bucket len key 127               ->    the marker of generation 0
//      r slot hash 0 len bucket len key 224 generation    ->    that of another generation
//      g <the key of a marker without its first byte>     ->    the index of all markers
//
//   disk_garbage-1  A marker sorts directly before the rows of its generation. A scan therefore knows
//       that they are garbage, and not the elements of a key whose own row was lost.
//   disk_garbage-2  Rows are deleted only under a marker. The marker and its index row are deleted last.
//
// Owns: nothing. Limits: a page has `limit` rows, and passes at most GR_BATCH_BYTES.
#include "wire/disk/disk_inside.h"

static struct gr_bytes with_kind(struct gr_arena *arena, struct gr_bytes row_key, uint8_t kind)
{
    gr_assert(row_key.size > 0);
    struct gr_bytes copy = gr_arena_copy(arena, row_key);
    ((uint8_t *)copy.data)[0] = kind;
    return copy;
}

void gr_disk_write_garbage(
    const struct gr_key *key, uint64_t generation, const struct gr_disk_sink *sink)
{
    struct gr_arena arena = {0};
    struct gr_bytes marker = gr_disk_range_generation(&arena, key, generation).from;
    sink->put(sink->host, marker, gr_bytes("", 0));
    sink->put(sink->host, with_kind(&arena, marker, GR_DISK_GARBAGE), gr_bytes("", 0));
    gr_arena_deinit(&arena);
}

static bool parse_index(struct gr_arena *arena, struct gr_bytes row_key, struct gr_disk_row *ret)
{
    *ret = (struct gr_disk_row){.row_key = with_kind(arena, row_key, GR_DISK_RECORD)};
    return gr_disk_parse_row(ret) && ret->is_marker;
}

bool gr_disk_is_garbage_index(struct gr_arena *arena, struct gr_bytes row_key)
{
    struct gr_disk_row marker;
    return parse_index(arena, row_key, &marker);
}

// GR_ERR_NOT_FOUND: the page has all rows that are left.
static enum gr_err read_rows(const struct gr_disk_source *source, const struct gr_disk_row *marker,
    struct gr_bytes after, uint32_t limit, struct gr_arena *arena, struct gr_garbage *page)
{
    struct gr_disk_range range = gr_disk_range_generation(arena, &marker->key, marker->generation);
    bool resumes = gr_bytes_compare(after, range.from) > 0 && gr_bytes_compare(after, range.to) < 0;
    range.from =
        gr_position_next(arena, (struct gr_position){.name = resumes ? after : range.from}).name;
    struct gr_bytes *row = (struct gr_bytes *)page->row, row_key, value;
    enum gr_err err = source->seek(source->host, &range, false);
    while (err == GR_OK && page->count < limit && page->bytes < GR_BATCH_BYTES &&
           (err = source->next(source->host, &row_key, &value)) == GR_OK) {
        row[page->count++] = gr_arena_copy(arena, row_key);
        page->bytes += row_key.size + value.size;
    }
    return err;
}

enum gr_err gr_disk_garbage(const struct gr_disk_source *source, struct gr_bytes after,
    uint32_t limit, struct gr_arena *arena, struct gr_garbage *ret)
{
    gr_assert(limit > 0);
    struct gr_bytes *row = gr_arena_array(arena, struct gr_bytes, limit + 2), index, value;
    struct gr_disk_range all = gr_disk_range_kind(arena, GR_DISK_GARBAGE);
    *ret = (struct gr_garbage){.row = row};
    enum gr_err err = source->seek(source->host, &all, false);
    if (err != GR_OK || (err = source->next(source->host, &index, &value)) != GR_OK)
        return err == GR_ERR_NOT_FOUND ? GR_OK : err;
    index = gr_arena_copy(arena, index);
    struct gr_disk_row marker;
    err = parse_index(arena, index, &marker)
              ? source->get(source->host, marker.row_key, arena, &value)
              : GR_ERR_NOT_FOUND;
    if (err == GR_OK) { // disk_garbage-2
        err = read_rows(source, &marker, after, limit, arena, ret);
        if (err == GR_ERR_NOT_FOUND)
            row[ret->count++] = marker.row_key;
    }
    if (err == GR_ERR_NOT_FOUND)
        row[ret->count++] = index;
    return err == GR_ERR_NOT_FOUND ? GR_OK : err;
}
