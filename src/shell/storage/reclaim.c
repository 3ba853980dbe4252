// Decides which key ranges of the store are compacted to return the disk space of deleted data.
//
// A delete frees no space until a compaction merges it with the deleted row. The storage engine
// compacts in response to writes, so it never gets there if the deletes were the last writes.
//
//   reclaim-1  A range is compacted when it has shrunk by a fifth of the average range. Later writes
//       offset earlier deletes, because they make the engine compact by itself.
//   reclaim-2  Below the disk reserve, every range with obsolete data is compacted.
//   reclaim-3  The range with the most to gain goes first. Ranges that also qualify go with it if
//       they are adjacent or less than a table file away, because they share table files.
//   reclaim-4  The counts do not survive a restart. Every range then has obsolete data.
//   reclaim-5  The rows of a collection are compacted when a read of it has skipped more than
//       TOMBSTONES_MAX tombstones. The collection with the most goes first.
//   reclaim-6  Above the reserve, no range is compacted while the gain grows by a sixteenth within
//       STEADY_MS. A compaction also rewrites level 0 and the level below it. One for each dropped
//       partition would keep the disk busy, and delay every sync. A throttled handover is slower than
//       that, so each partition that it hands over restarts a wait of HANDOVER_MS.
//   reclaim-7  For the same reason, all ranges together must gain a sixteenth of those two levels. The
//       hints of a short outage are not worth a compaction.
//
// Owns: nothing.
#include "shell/storage/reclaim.h"

#include "core/data/row_layout.h"

enum {
    SLOTS_PER_RANGE = GR_SLOTS / GR_RECLAIM_RECORD_RANGES,
    ROW_BYTES = 64, // that a row takes besides its key and values
    SHARES = 5,
    TABLE_BYTES = 32 << 20,
    STEADY_MS = 3000,
    HANDOVER_MS = 30000,
    FIRST_LEVELS_BYTES = 256 << 20,
    TOMBSTONES_MAX = 1000,
    SHRUNK_BYTES_MIN = 64 << 10,
};

void gr_reclaim_init(struct gr_reclaim *reclaim, bool shrunk)
{
    for (size_t i = 0; i < GR_RECLAIM_RANGES; i++) // reclaim-4
        reclaim->range[i] =
            (struct gr_reclaim_range){.obsolete = 1, .shrunk = shrunk ? INT64_MAX : 0};
}

static uint64_t bytes_of(const struct gr_key *key, const struct gr_record *record)
{
    if (record == NULL || (record->count == 0 && record->folder == NULL))
        return 0;
    if (record->folder != NULL && record->folder->layout == GR_ROWS_INLINE)
        return ROW_BYTES + key->key.size + gr_row_layout_bytes(record);
    uint64_t bytes = (uint64_t)(1 + gr_record_elements(record)) * (ROW_BYTES + key->key.size);
    for (struct gr_siblings all = {.of = record}; gr_siblings_next(&all);)
        bytes += all.at->value.size + all.at->omitted + (all.in == NULL ? 0 : all.in->name.size);
    return bytes;
}

static void change(struct gr_reclaim_range *range, uint64_t removed, uint64_t added)
{
    range->obsolete += removed;
    range->shrunk += removed;
    range->shrunk -= GR_MIN(range->shrunk, added); // reclaim-1
}

void gr_reclaim_count(struct gr_reclaim *reclaim, const struct gr_store_write *write)
{
    const struct gr_key *key = &write->key;
    if (key->key.size > 0) {
        uint64_t row = ROW_BYTES + key->key.size;
        change(&reclaim->range[key->slot / SLOTS_PER_RANGE], bytes_of(key, write->before),
            bytes_of(key, write->record));
        change(&reclaim->range[GR_RECLAIM_EXPIRY_INDEX], write->due_remove_count * row,
            write->due_add_count * row);
    }
    if (write->garbage != NULL) {
        gr_cursor cursor = gr_disk_cursor(write->garbage->row[0]);
        if (cursor != GR_CURSOR_END)
            change(&reclaim->range[(cursor >> 38) / SLOTS_PER_RANGE], write->garbage->bytes, 0);
    }
    for (uint32_t i = 0; i < write->hint_count; i++) {
        uint64_t bytes = ROW_BYTES + bytes_of(&write->hint[i].key, &write->hint[i].record);
        change(&reclaim->range[GR_RECLAIM_HINTS], write->hint_remove ? bytes : 0,
            write->hint_remove ? 0 : bytes);
    }
}

void gr_reclaim_skipped(struct gr_reclaim *reclaim, const struct gr_key *key, uint64_t tombstones)
{
    if (tombstones <= GR_MAX(reclaim->tombstones, (uint64_t)TOMBSTONES_MAX))
        return;
    reclaim->littered = gr_cursor_of(key->slot, key->hash);
    reclaim->tombstones = tombstones;
}

bool gr_reclaim_take_key(
    struct gr_reclaim *reclaim, struct gr_arena *arena, struct gr_disk_range *ret)
{
    if (reclaim->tombstones == 0)
        return false;
    reclaim->tombstones = 0;
    *ret = gr_disk_range_cursors(arena, reclaim->littered, reclaim->littered + 1);
    return true;
}

// reclaim-1, reclaim-2. 0: the range is left alone.
static uint64_t gain_of(const struct gr_reclaim_range *range, uint64_t store_bytes, bool low_space)
{
    uint64_t least = GR_MAX(store_bytes / GR_RECLAIM_RECORD_RANGES / SHARES, SHRUNK_BYTES_MIN);
    if (low_space)
        return range->obsolete;
    return range->shrunk >= least ? range->shrunk : 0;
}

bool gr_reclaim_is_due(
    struct gr_reclaim *reclaim, uint64_t store_bytes, uint32_t leaving, uint64_t now_ms)
{
    uint64_t gain = 0;
    for (size_t i = 0; i < GR_RECLAIM_RANGES; i++)
        gain += gain_of(&reclaim->range[i], store_bytes, false) / GR_RECLAIM_RANGES;
    bool grows = gain > reclaim->gain + reclaim->gain / 16;
    if (grows)
        reclaim->steady_ms = now_ms + STEADY_MS;
    if (grows || gain < reclaim->gain)
        reclaim->gain = gain;
    if (leaving != reclaim->leaving)
        reclaim->handover_ms = now_ms + (leaving > 0 ? HANDOVER_MS : STEADY_MS);
    reclaim->leaving = leaving;
    uint64_t rewritten = GR_MIN(store_bytes, (uint64_t)FIRST_LEVELS_BYTES); // reclaim-7
    return now_ms >= GR_MAX(reclaim->steady_ms, reclaim->handover_ms) &&
           gain >= rewritten / 16 / GR_RECLAIM_RANGES;
}

bool gr_reclaim_take(struct gr_reclaim *reclaim, uint64_t store_bytes, bool low_space,
    struct gr_arena *arena, struct gr_disk_range *ret)
{
    uint64_t gain[GR_RECLAIM_RANGES];
    uint32_t first = 0;
    for (uint32_t i = 0; i < GR_RECLAIM_RANGES; i++) {
        gain[i] = gain_of(&reclaim->range[i], store_bytes, low_space);
        first = gain[i] > gain[first] ? i : first;
    }
    if (gain[first] == 0)
        return false;
    uint32_t end = first + 1;
    if (first < GR_RECLAIM_RECORD_RANGES) { // reclaim-3
        uint64_t least = gain[first] / 4;
        uint64_t gap = low_space ? 0 : TABLE_BYTES / (store_bytes / GR_RECLAIM_RECORD_RANGES + 1);
        for (uint32_t i = first; i > 0 && first - i <= gap; i--)
            first = gain[i - 1] > least ? i - 1 : first;
        for (uint32_t i = end; i < GR_RECLAIM_RECORD_RANGES && i - end <= gap; i++)
            end = gain[i] > least ? i + 1 : end;
        *ret = gr_disk_range_cursors(arena, (gr_cursor)first * SLOTS_PER_RANGE << 38,
            (gr_cursor)end * SLOTS_PER_RANGE << 38);
    } else {
        *ret = gr_disk_range_kind(arena, first == GR_RECLAIM_HINTS ? GR_DISK_HINT : GR_DISK_DUE);
    }
    for (uint32_t i = first; i < end; i++)
        reclaim->range[i] = (struct gr_reclaim_range){0};
    return true;
}
