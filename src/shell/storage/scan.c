// Walks over the store's rows for a node; see scan.h.
//
//   scan-1  A page and the clock that it is filled with come from one snapshot.
//   scan-2  A page of records never ends inside one cursor value: two keys with the same cursor are
//       on the same page, so a walk that goes on at `end` misses neither.
#include "shell/storage/scan.h"

#include <stdio.h>
#include <string.h>

#include "shell/os/log.h"
#include "wire/disk/disk.h"

// Entries and dots that grow in an arena: doubled, the old half is left to the arena.
static void *grow(
    struct gr_arena *arena, void *old, uint32_t count, uint32_t *capacity, size_t size)
{
    if (count < *capacity)
        return old;
    uint32_t larger = *capacity == 0 ? 64 : *capacity * 2;
    void *array = gr_arena_take(arena, larger * size);
    if (count > 0)
        memcpy(array, old, count * size);
    *capacity = larger;
    return array;
}

static enum gr_err scan_next(struct gr_scan_page *page, struct gr_store_scan *scan,
    struct gr_bytes *ret_key, struct gr_bytes *ret_value)
{
    enum gr_err err = gr_store_scan_next(scan, ret_key, ret_value);
    page->engine_corrupt |= err == GR_ERR_CORRUPT;
    return err;
}

// The fill of the partition's clock, as the snapshot has it.
static enum gr_err read_fill(struct gr_store *store, struct gr_store_snapshot *snapshot,
    struct gr_arena *arena, struct gr_scan_page *page)
{
    struct gr_disk_range range = gr_disk_range_clock(arena, page->partition);
    struct gr_store_scan *scan = gr_store_scan_open(store, snapshot, range.from, range.to);
    struct gr_dot *base = NULL;
    uint32_t count = 0, capacity = 0;
    struct gr_bytes key, value;
    enum gr_err err;
    while ((err = scan_next(page, scan, &key, &value)) == GR_OK) {
        uint32_t partition = 0;
        struct gr_clock_row row;
        err = gr_disk_read_clock(key, value, arena, &partition, &row);
        if (err != GR_OK)
            break;
        if (row.base == 0)
            continue;
        base = grow(arena, base, count, &capacity, sizeof(*base));
        base[count++] = (struct gr_dot){row.actor, row.base};
    }
    gr_store_scan_close(scan);
    if (err != GR_ERR_NOT_FOUND)
        return err;
    page->context = gr_context_make(arena, base, count, NULL, 0);
    return GR_OK;
}

// A page that is being filled.
struct filling {
    struct gr_store *store;
    struct gr_store_snapshot *snapshot;
    struct gr_scan_page *page;
    struct gr_arena *arena;
    struct gr_store_scan *scan; // of run_garbage
    uint32_t capacity;
    bool unreadable;
};

static void add_entry(void *host, const struct gr_entry *entry)
{
    struct filling *filling = host;
    struct gr_scan_page *page = filling->page;
    struct gr_entry kept = *entry;
    bool bare = gr_record_value_bytes(&entry->record) > GR_PAGE_BYTES;
    kept.key = gr_key_copy(filling->arena, &entry->key);
    kept.record = gr_record_copy(filling->arena, &entry->record, bare);
    page->entry =
        grow(filling->arena, page->entry, page->entry_count, &filling->capacity, sizeof kept);
    page->entry[page->entry_count++] = kept;
    page->bytes += gr_record_value_bytes(&kept.record) +
                   gr_record_elements(&kept.record) * sizeof(struct gr_element);
    filling->unreadable |= entry->unreadable;
}

static enum gr_err read_index(struct gr_store_scan *scan, struct filling *filling)
{
    struct gr_scan_page *page = filling->page;
    struct gr_bytes key, value;
    enum gr_err err = GR_OK;
    while (
        page->entry_count < page->limit && (err = scan_next(page, scan, &key, &value)) == GR_OK) {
        struct gr_entry entry = {0};
        uint32_t partition;
        err = page->kind == GR_SCAN_DUE ? gr_disk_read_due(key, &entry.due, &entry.key)
                                        : gr_disk_read_leftover(key, &partition, &entry.key);
        if (err != GR_OK)
            break;
        add_entry(filling, &entry);
    }
    return err;
}

static enum gr_err get_row(
    void *host, struct gr_bytes row_key, struct gr_arena *arena, struct gr_bytes *ret_value)
{
    struct filling *filling = host;
    struct gr_store_value value;
    enum gr_err err = gr_store_snapshot_get(filling->store, filling->snapshot, row_key, &value);
    filling->page->engine_corrupt |= err == GR_ERR_CORRUPT;
    if (err != GR_OK)
        return err;
    *ret_value = gr_arena_copy(arena, value.bytes);
    gr_store_value_done(filling->store, &value);
    return GR_OK;
}

// *scan may be replaced with one that skips rows, and ends at `to` as well.
static enum gr_err read_records(
    struct gr_store_scan **scan, struct gr_bytes to, struct filling *filling)
{
    enum { GATHERED_ROWS = 128 };
    struct gr_scan_page *page = filling->page;
    struct gr_disk_source source = {.get = get_row, .host = filling};
    struct gr_disk_gather gather = {.bare = !page->whole,
        .source = &source,
        .rows_max = GATHERED_ROWS,
        .listing = page->listing,
        .found = add_entry,
        .host = filling};
    struct gr_bytes key, value;
    gr_cursor last = GR_CURSOR_END;
    enum gr_err err = GR_OK;
    while (err == GR_OK && (err = scan_next(page, *scan, &key, &value)) == GR_OK) {
        gr_cursor at = gr_disk_cursor(key);
        bool full = gr_listing_weight(page->entry_count, gather.skipped.keys) >= page->limit ||
                    page->bytes >= GR_PAGE_BYTES;
        if (full && at != last && at != GR_CURSOR_END) { // scan-2
            page->end = at;
            break;
        }
        last = at;
        err = gr_disk_gather_row(&gather, key, value);
        if (gather.resume.size > 0) {
            page->tombstones += gr_store_scan_skipped(*scan);
            gr_store_scan_close(*scan);
            *scan = gr_store_scan_open(filling->store, filling->snapshot, gather.resume, to);
        }
    }
    page->skipped = gather.skipped;
    gr_disk_gather_end(&gather);
    bool ended = err == GR_OK || err == GR_ERR_NOT_FOUND;
    return ended && filling->unreadable && !page->lenient ? GR_ERR_CORRUPT : err;
}

static struct gr_disk_range range_of(
    const struct gr_scan_page *page, uint32_t partitions, struct gr_arena *arena)
{
    const struct gr_key *after = page->key.key.size > 0 ? &page->key : NULL;
    switch (page->kind) {
    case GR_SCAN_RECORDS:
        if (page->cursor_end != 0)
            return gr_disk_range_cursors(arena, GR_MIN(page->cursor, page->end), page->end);
        return gr_disk_range_records(arena, partitions, page->partition, page->cursor);
    case GR_SCAN_DUE:
        return gr_disk_range_due(arena, page->wall, page->due, after);
    case GR_SCAN_LEFTOVER:
        return gr_disk_range_leftover(arena, page->partition, after);
    case GR_SCAN_HINTS:
    case GR_SCAN_GARBAGE:
        break; // they have their own functions
    }
    gr_unreachable("kind of scan");
}

static struct gr_store_scan *open_hints(struct gr_store *store, struct gr_store_snapshot *snapshot,
    struct gr_arena *arena, const struct gr_scan_page *page)
{
    if (page->key.key.size == 0) {
        struct gr_disk_range all = gr_disk_range_hints(arena, page->owner, page->cursor);
        return gr_store_scan_open(store, snapshot, all.from, all.to);
    }
    // A wider range would make each read step over the tombstones of delivered hints.
    struct gr_disk_range own =
        gr_disk_range_hints_at(arena, page->owner, gr_cursor_of(page->key.slot, page->key.hash));
    return gr_store_range_open(store, snapshot, own.from, own.to, false);
}

// Hints owed to one member: of one key, or a page from a cursor on.
static enum gr_err run_hints(struct gr_store *store, struct gr_store_snapshot *snapshot,
    struct gr_arena *arena, struct gr_scan_page *page)
{
    bool one_key = page->key.key.size > 0;
    struct gr_store_scan *scan = open_hints(store, snapshot, arena, page);
    struct gr_bytes row_key, value;
    uint32_t capacity = 0;
    size_t bytes = 0;
    enum gr_err err;
    page->end = GR_CURSOR_END;
    while ((err = gr_store_scan_next(scan, &row_key, &value)) == GR_OK) {
        struct gr_hint hint;
        err = gr_disk_read_hint(row_key, value, arena, &hint);
        if (err != GR_OK)
            break;
        if (page->hint_count >= page->limit || bytes >= GR_HINT_PAGE_BYTES) {
            page->end = gr_cursor_of(hint.key.slot, hint.key.hash);
            break;
        }
        if (one_key && !gr_key_equal(&hint.key, &page->key))
            continue;
        hint.key = gr_key_copy(arena, &hint.key);
        hint.record = gr_record_copy(arena, &hint.record, false);
        bytes += gr_record_value_bytes(&hint.record);
        page->hint = grow(arena, page->hint, page->hint_count, &capacity, sizeof(hint));
        page->hint[page->hint_count++] = hint;
    }
    gr_store_scan_close(scan);
    if (err == GR_OK || err == GR_ERR_NOT_FOUND)
        return GR_OK;
    page->hint_count = 0;
    return err == GR_ERR_FORMAT ? GR_ERR_CORRUPT : err;
}

static enum gr_err seek_rows(void *host, const struct gr_disk_range *range, bool reverse)
{
    struct filling *filling = host;
    gr_assert(!reverse);
    if (filling->scan != NULL)
        gr_store_scan_close(filling->scan);
    filling->scan = gr_store_scan_open(filling->store, filling->snapshot, range->from, range->to);
    return GR_OK;
}

static enum gr_err next_row(void *host, struct gr_bytes *ret_key, struct gr_bytes *ret_value)
{
    struct filling *filling = host;
    return scan_next(filling->page, filling->scan, ret_key, ret_value);
}

static enum gr_err run_garbage(struct gr_store *store, struct gr_store_snapshot *snapshot,
    struct gr_arena *arena, struct gr_scan_page *page)
{
    struct filling filling = {.store = store, .snapshot = snapshot, .page = page};
    struct gr_disk_source source = {get_row, seek_rows, next_row, &filling};
    enum gr_err err = gr_disk_garbage(&source, page->after, page->limit, arena, &page->garbage);
    gr_store_scan_close(filling.scan);
    return err;
}

enum gr_err gr_scan_run(struct gr_store *store, struct gr_store_snapshot *snapshot,
    uint32_t partitions, struct gr_arena *arena, struct gr_scan_page *page)
{
    if (page->kind == GR_SCAN_HINTS)
        return run_hints(store, snapshot, arena, page);
    if (page->kind == GR_SCAN_GARBAGE)
        return run_garbage(store, snapshot, arena, page);
    enum gr_err err = GR_OK;
    page->end = (gr_cursor)(page->partition + 1) * (GR_SLOTS / partitions) << 38;
    if (page->cursor_end != 0)
        page->end = GR_MIN(page->end, page->cursor_end);
    if (page->kind == GR_SCAN_RECORDS && !page->no_fill)
        err = read_fill(store, snapshot, arena, page);
    if (err != GR_OK)
        return err == GR_ERR_FORMAT ? GR_ERR_CORRUPT : err;

    struct gr_disk_range range = range_of(page, partitions, arena);
    struct gr_store_scan *scan = gr_store_scan_open(store, snapshot, range.from, range.to);
    struct filling filling = {.store = store, .snapshot = snapshot, .page = page, .arena = arena};
    err = page->kind == GR_SCAN_RECORDS ? read_records(&scan, range.to, &filling)
                                        : read_index(scan, &filling);
    page->tombstones += gr_store_scan_skipped(scan);
    gr_store_scan_close(scan);
    if (err == GR_OK || err == GR_ERR_NOT_FOUND)
        return GR_OK;
    page->entry_count = 0;
    return err;
}

// ---- what a node is fed at the start -----------------------------------------------------------

static enum gr_err feed_clock(struct gr_node *node, uint32_t partitions, struct gr_bytes key,
    struct gr_bytes value, struct gr_arena *arena)
{
    uint32_t partition = 0;
    struct gr_clock_row row;
    enum gr_err err = gr_disk_read_clock(key, value, arena, &partition, &row);
    if (err != GR_OK)
        return err;
    if (partition >= partitions)
        return GR_ERR_CORRUPT;
    if (row.base > 0)
        gr_node_load_clock(node, partition, row.actor, (struct gr_interval){1, row.base});
    for (uint32_t i = 0; i < row.interval_count; i++)
        gr_node_load_clock(node, partition, row.actor, row.interval[i]);
    return GR_OK;
}

static enum gr_err feed_partition(
    struct gr_node *node, uint32_t partitions, struct gr_bytes key, struct gr_bytes value)
{
    uint32_t partition = 0;
    struct gr_disk_partition row;
    enum gr_err err = gr_disk_read_partition(key, value, &partition, &row);
    if (err != GR_OK)
        return err;
    if (partition >= partitions)
        return GR_ERR_CORRUPT;
    gr_node_load_partition(node, partition, row.count, row.sum);
    return GR_OK;
}

static enum gr_err feed_leftover(
    struct gr_node *node, uint32_t partitions, struct gr_bytes key, uint32_t *last)
{
    uint32_t partition = 0;
    struct gr_key named;
    enum gr_err err = gr_disk_read_leftover(key, &partition, &named);
    if (err != GR_OK)
        return err;
    if (partition >= partitions)
        return GR_ERR_CORRUPT;
    if (partition != *last)
        gr_node_load_leftover(node, partition);
    *last = partition;
    return GR_OK;
}

static enum gr_err feed_owed(struct gr_node *node, uint32_t partitions, struct gr_bytes key,
    struct gr_bytes value, struct gr_arena *arena)
{
    uint32_t partition = 0;
    struct gr_clock owed;
    enum gr_err err = gr_disk_read_owed(key, value, arena, &partition, &owed);
    if (err != GR_OK)
        return err;
    if (partition >= partitions)
        return GR_ERR_CORRUPT;
    (key.data[0] == GR_DISK_STAGED ? gr_node_load_staged : gr_node_load_owed)(
        node, partition, &owed);
    return GR_OK;
}

static enum gr_err feed_residue(struct gr_node *node, struct gr_bytes key, struct gr_bytes value)
{
    struct gr_residue residue;
    enum gr_err err = gr_disk_read_residue(key, value, &residue);
    if (err == GR_OK)
        gr_node_load_residue(node, residue);
    return err;
}

static enum gr_err feed_floor(struct gr_node *node, uint32_t partitions, struct gr_bytes key,
    struct gr_bytes value, struct gr_arena *arena)
{
    struct gr_floor floor;
    if (gr_disk_read_floor(key, value, arena, &floor) != GR_OK || floor.partition >= partitions)
        return GR_ERR_CORRUPT;
    gr_node_load_floor(node, &floor);
    return GR_OK;
}

static enum gr_err feed_holds(struct gr_node *node, uint32_t partitions, struct gr_bytes key,
    struct gr_bytes value, struct gr_arena *arena)
{
    struct gr_holds holds;
    enum gr_err err = gr_disk_read_holds(key, value, arena, &holds);
    if (err == GR_OK && holds.words != (partitions + 63) / 64)
        err = GR_ERR_CORRUPT;
    if (err == GR_OK)
        gr_node_load_holds(node, &holds);
    return err;
}

static enum gr_err feed_hint(
    struct gr_node *node, struct gr_bytes key, struct gr_bytes value, struct gr_arena *arena)
{
    struct gr_hint hint;
    enum gr_err err = gr_disk_read_hint(key, value, arena, &hint);
    if (err != GR_OK)
        return err;
    gr_node_load_hint(node, &hint);
    return GR_OK;
}

static enum gr_err feed_pending(
    struct gr_node *node, struct gr_bytes key, struct gr_bytes value, struct gr_arena *arena)
{
    struct gr_pending_row write;
    enum gr_err err = gr_disk_read_pending(key, value, arena, &write);
    if (err == GR_OK)
        gr_node_load_pending(node, &write);
    return err;
}

// A node without the row has no vote until the other voters admit it again, which is safe.
static void feed_voter(struct gr_node *node, uint32_t partitions, struct gr_bytes key,
    struct gr_bytes value, struct gr_arena *arena)
{
    uint32_t partition = 0;
    struct gr_voter_row row;
    bool is_sound = gr_disk_read_voter(key, value, arena, &partition, &row) == GR_OK;
    if (partition < partitions)
        gr_node_load_voter(node, partition, is_sound ? &row : NULL);
    if (!is_sound || partition >= partitions)
        gr_log(GR_LOG_WARN,
            "a voter row for strict keys is corrupt and is ignored; this node votes "
            "in that partition again once the other owners have admitted it");
}

static enum gr_err feed_kind(struct gr_store *store, struct gr_store_snapshot *snapshot,
    uint32_t partitions, enum gr_disk_kind kind, struct gr_node *node)
{
    struct gr_arena range_arena = {0}, arena = {0};
    struct gr_disk_range range = gr_disk_range_kind(&range_arena, kind);
    struct gr_store_scan *scan = gr_store_scan_open(store, snapshot, range.from, range.to);
    struct gr_bytes key, value;
    uint32_t last = UINT32_MAX;
    enum gr_err err = GR_OK;
    while (err == GR_OK && (err = gr_store_scan_next(scan, &key, &value)) == GR_OK) {
        gr_arena_clear(&arena);
        if (kind == GR_DISK_CLOCK)
            err = feed_clock(node, partitions, key, value, &arena);
        else if (kind == GR_DISK_PARTITION)
            err = feed_partition(node, partitions, key, value);
        else if (kind == GR_DISK_HOLDS)
            err = feed_holds(node, partitions, key, value, &arena);
        else if (kind == GR_DISK_FLOOR)
            err = feed_floor(node, partitions, key, value, &arena);
        else if (kind == GR_DISK_RESIDUE)
            err = feed_residue(node, key, value);
        else if (kind == GR_DISK_OWED || kind == GR_DISK_STAGED)
            err = feed_owed(node, partitions, key, value, &arena);
        else if (kind == GR_DISK_HINT)
            err = feed_hint(node, key, value, &arena);
        else if (kind == GR_DISK_PENDING)
            err = feed_pending(node, key, value, &arena);
        else if (kind == GR_DISK_VOTER)
            feed_voter(node, partitions, key, value, &arena);
        else if (kind == GR_DISK_GARBAGE)
            gr_node_load_garbage(node);
        else
            err = feed_leftover(node, partitions, key, &last);
        gr_assert(err != GR_ERR_NOT_FOUND);
    }
    gr_store_scan_close(scan);
    gr_arena_deinit(&arena);
    gr_arena_deinit(&range_arena);
    return err == GR_ERR_NOT_FOUND ? GR_OK : err;
}

enum gr_err gr_scan_load(struct gr_store *store, uint32_t partitions, struct gr_node *node,
    char *ret_why, size_t why_size)
{
    static const struct {
        enum gr_disk_kind kind;
        const char *name;
    } kinds[] = {{GR_DISK_CLOCK, "clock"}, {GR_DISK_PARTITION, "partition"},
        {GR_DISK_HOLDS, "holder"}, {GR_DISK_LEFTOVER, "leftover context"},
        {GR_DISK_OWED, "pending repair"}, {GR_DISK_FLOOR, "flush watermark"},
        {GR_DISK_HINT, "hinted handoff"}, {GR_DISK_PENDING, "pending write"},
        {GR_DISK_GARBAGE, "garbage"}, {GR_DISK_STAGED, "transfer"}, {GR_DISK_VOTER, "voter"},
        {GR_DISK_RESIDUE, "flush digest"}};
    struct gr_store_snapshot *snapshot = gr_store_snapshot_open(store);
    enum gr_err err = GR_OK;
    for (size_t i = 0; err == GR_OK && i < GR_COUNT(kinds); i++) {
        err = feed_kind(store, snapshot, partitions, kinds[i].kind, node);
        if (err != GR_OK)
            snprintf(ret_why, why_size, "Cannot read a %s row of the store (%s: %.200s).",
                kinds[i].name, gr_err_info(err)->text, gr_store_trouble(store));
    }
    gr_store_snapshot_close(store, snapshot);
    return err;
}
