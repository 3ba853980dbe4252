// Disks of the simulated nodes: the memory engine, with every unsynced batch undoable.
//
// A crash keeps any prefix of the batches between the last synced and the last applied, as the
// storage contract promises (store-3). Rows are encoded and decoded by wire/disk, as in a real
// node.
#include <string.h>

#include "core/data/pages.h"
#include "sim/world.h"
#include "wire/disk/disk.h"

static struct gr_bytes own(struct gr_bytes bytes)
{
    uint8_t *copy = gr_hook_memory(NULL, bytes.size + 1);
    if (bytes.size > 0)
        memcpy(copy, bytes.data, bytes.size);
    return gr_bytes(copy, bytes.size);
}

static void disown(struct sim_undo *undo)
{
    gr_hook_memory((void *)undo->key.data, 0);
    if (undo->had)
        gr_hook_memory((void *)undo->value.data, 0);
}

static void must(enum gr_err err)
{
    gr_assert(err == GR_OK);
}

void sim_disk_init(struct sim_disk *disk)
{
    *disk = (struct sim_disk){.batch = gr_store_batch_new()};
    struct gr_store_options options = {.create = true};
    must(gr_store_open(&gr_store_memory, "", &options, &disk->store, NULL, 0));
}

void sim_disk_deinit(struct sim_disk *disk)
{
    for (size_t i = 0; i < disk->undo_count; i++)
        disown(&disk->undo[i]);
    gr_hook_memory(disk->undo, 0);
    gr_store_batch_free(disk->batch);
    gr_store_close(disk->store);
}

static void remember(struct sim_disk *disk, struct gr_bytes key)
{
    if (disk->undo_count == disk->undo_capacity) {
        disk->undo_capacity = GR_MAX(disk->undo_capacity * 2, 64);
        disk->undo = gr_hook_memory(disk->undo, disk->undo_capacity * sizeof *disk->undo);
    }
    struct sim_undo *undo = &disk->undo[disk->undo_count++];
    *undo = (struct sim_undo){.number = disk->number, .key = own(key)};
    struct gr_store_value value;
    if (gr_store_get(disk->store, key, GR_STORE_READ_ANY, &value) == GR_OK) {
        undo->had = true;
        undo->value = own(value.bytes);
        gr_store_value_done(disk->store, &value);
    }
}

static void put(void *host, struct gr_bytes key, struct gr_bytes value)
{
    struct sim_disk *disk = host;
    remember(disk, key);
    gr_store_batch_put(disk->batch, key, value);
}

static void take(void *host, struct gr_bytes key)
{
    struct sim_disk *disk = host;
    remember(disk, key);
    gr_store_batch_delete(disk->batch, key);
}

static bool take_row(void *host, struct gr_bytes key, struct gr_bytes value)
{
    (void)value;
    take(host, key);
    return true;
}

static void clear(void *host, struct gr_bytes from, struct gr_bytes to)
{
    struct gr_arena arena = {0};
    sim_disk_walk(host, (struct gr_disk_range){from, to}, &arena, take_row, host);
    gr_arena_deinit(&arena);
}

static void apply(struct sim_disk *disk)
{
    uint64_t number;
    must(gr_store_apply(disk->store, disk->batch, &number));
    gr_store_batch_clear(disk->batch);
}

void sim_disk_write(struct sim_disk *disk, const struct gr_store_write *write, struct gr_actor self)
{
    gr_assert(write->number == disk->applied + 1);
    disk->number = write->number;
    struct gr_disk_sink sink = {.put = put, .remove = take, .clear = clear, .host = disk};
    gr_disk_write(write, self, &sink);
    apply(disk);
    disk->applied = write->number;
}

void sim_disk_synced(struct sim_disk *disk, uint64_t number)
{
    size_t done = 0;
    while (done < disk->undo_count && disk->undo[done].number <= number)
        disown(&disk->undo[done++]);
    disk->undo_count -= done;
    memmove(disk->undo, disk->undo + done, disk->undo_count * sizeof *disk->undo);
    disk->synced = number;
}

void sim_disk_crash(struct sim_disk *disk, uint64_t number)
{
    gr_assert(number >= disk->synced && number <= disk->applied);
    while (disk->undo_count > 0 && disk->undo[disk->undo_count - 1].number > number) {
        struct sim_undo *undo = &disk->undo[--disk->undo_count];
        if (undo->had)
            gr_store_batch_put(disk->batch, undo->key, undo->value);
        else
            gr_store_batch_delete(disk->batch, undo->key);
        apply(disk);
        disown(undo);
    }
    while (disk->undo_count > 0)
        disown(&disk->undo[--disk->undo_count]);
    disk->applied = disk->synced = 0;
}

// ---- ruin --------------------------------------------------------------------------------------

// Sets a row of an image, or takes it out.
static void image_set(struct sim_image *image, struct gr_bytes key, const struct gr_bytes *value)
{
    size_t at = 0;
    while (at < image->count && !gr_bytes_equal(image->row[2 * at], key))
        at++;
    bool there = at < image->count;
    if (there)
        gr_hook_memory((void *)image->row[2 * at + 1].data, 0);
    if (value != NULL) {
        if (!there) {
            size_t bytes = (image->count + 1) * 2 * sizeof *image->row;
            image->row = gr_hook_memory(image->row, bytes);
            image->row[2 * image->count++] = own(key);
        }
        image->row[2 * at + 1] = own(*value);
    } else if (there) {
        gr_hook_memory((void *)image->row[2 * at].data, 0);
        image->count--;
        image->row[2 * at] = image->row[2 * image->count];
        image->row[2 * at + 1] = image->row[2 * image->count + 1];
    }
}

void sim_disk_image(struct sim_disk *disk, struct sim_image *ret)
{
    *ret = (struct sim_image){.row = NULL};
    struct gr_store_snapshot *snapshot = gr_store_snapshot_open(disk->store);
    struct gr_bytes all = gr_bytes("", 0), key, value;
    struct gr_store_scan *scan = gr_store_scan_open(disk->store, snapshot, all, all);
    while (gr_store_scan_next(scan, &key, &value) == GR_OK)
        image_set(ret, key, &value);
    gr_store_scan_close(scan);
    gr_store_snapshot_close(disk->store, snapshot);
    for (size_t i = disk->undo_count; i-- > 0;)
        image_set(ret, disk->undo[i].key, disk->undo[i].had ? &disk->undo[i].value : NULL);
}

void sim_image_deinit(struct sim_image *image)
{
    for (size_t i = 0; i < 2 * image->count; i++)
        gr_hook_memory((void *)image->row[i].data, 0);
    gr_hook_memory(image->row, 0);
    *image = (struct sim_image){.row = NULL};
}

void sim_disk_replace(struct sim_disk *disk, const struct sim_image *image)
{
    gr_assert(disk->undo_count == 0 && disk->applied == 0);
    sim_disk_deinit(disk);
    sim_disk_init(disk);
    for (size_t i = 0; image != NULL && i < image->count; i++)
        gr_store_batch_put(disk->batch, image->row[2 * i], image->row[2 * i + 1]);
    apply(disk);
}

void sim_disk_found(struct sim_disk *disk, const struct gr_holds *holds)
{
    struct gr_store_write write = {.holds = holds};
    struct gr_disk_sink sink = {.put = put, .remove = take, .host = disk};
    gr_disk_write(&write, (struct gr_actor){0, 0}, &sink);
    for (size_t i = 0; i < disk->undo_count; i++)
        disown(&disk->undo[i]);
    disk->undo_count = 0;
    apply(disk);
}

// The key's own row, or that of one of its elements.
static struct gr_bytes any_row(
    struct sim_disk *disk, const struct gr_key *key, uint64_t draw, struct gr_arena *arena)
{
    struct gr_record stored = GR_RECORD_NOTHING;
    (void)sim_disk_read(disk, key, arena, &stored);
    uint64_t at = (draw >> 8) % (gr_record_elements(&stored) + 1);
    if (at == 0 || stored.folder->layout == GR_ROWS_INLINE)
        return gr_disk_record_key(arena, key);
    const struct gr_element *element = &stored.folder->element[at - 1];
    return gr_disk_element_key(arena, key, stored.folder, element->type, element->name);
}

bool sim_disk_lose(struct sim_disk *disk, const struct gr_key *key, uint64_t draw)
{
    struct gr_arena arena = {0};
    struct gr_bytes row = any_row(disk, key, draw, &arena);
    struct gr_store_value value;
    bool there = gr_store_get(disk->store, row, GR_STORE_READ_ANY, &value) == GR_OK;
    if (there) {
        gr_store_value_done(disk->store, &value);
        gr_store_batch_delete(disk->batch, row);
        apply(disk);
    }
    gr_arena_deinit(&arena);
    return there;
}

bool sim_disk_rot(struct sim_disk *disk, const struct gr_key *key, uint64_t draw)
{
    struct gr_arena arena = {0};
    struct gr_bytes row = any_row(disk, key, draw, &arena);
    struct gr_store_value value;
    bool there = gr_store_get(disk->store, row, GR_STORE_READ_ANY, &value) == GR_OK;
    if (there) {
        struct gr_bytes rotten = own(value.bytes);
        gr_store_value_done(disk->store, &value);
        ((uint8_t *)rotten.data)[draw % rotten.size] ^= (uint8_t)(1u << (draw >> 32) % 8);
        gr_store_batch_put(disk->batch, row, rotten);
        apply(disk);
        gr_hook_memory((void *)rotten.data, 0);
    }
    gr_arena_deinit(&arena);
    return there;
}

// A row as it was before the oldest write that is not durable; false: it was not there.
static bool durable_row(
    struct sim_disk *disk, struct gr_bytes row, struct gr_arena *arena, struct gr_bytes *ret)
{
    for (size_t i = 0; i < disk->undo_count; i++) {
        *ret = disk->undo[i].value;
        if (gr_bytes_equal(disk->undo[i].key, row))
            return disk->undo[i].had;
    }
    struct gr_store_value value;
    if (gr_store_get(disk->store, row, GR_STORE_READ_ANY, &value) != GR_OK)
        return false;
    *ret = gr_arena_copy(arena, value.bytes);
    gr_store_value_done(disk->store, &value);
    return true;
}

static struct gr_clock_row clock_row_of(
    struct sim_disk *disk, struct gr_arena *arena, uint32_t partition, struct gr_actor actor)
{
    struct gr_bytes key = gr_disk_clock_key(arena, partition, actor), value;
    struct gr_clock_row row = {0};
    if (durable_row(disk, key, arena, &value))
        must(gr_disk_read_clock(key, value, arena, &partition, &row));
    return row;
}

bool sim_disk_covers(struct sim_disk *disk, uint32_t partition, const struct gr_dot *dot)
{
    struct gr_arena arena = {0};
    uint64_t horizon = clock_row_of(disk, &arena, partition, GR_HORIZON).base;
    struct gr_clock_row row = clock_row_of(disk, &arena, partition, dot->actor);
    bool covers = dot->counter <= row.base || gr_actor_number(dot->actor) <= horizon;
    for (uint32_t i = 0; i < row.interval_count; i++)
        covers |= row.interval[i].first <= dot->counter && dot->counter <= row.interval[i].last;
    gr_arena_deinit(&arena);
    return covers;
}

// By the clock, or by what the record itself says beyond it.
bool sim_disk_replaced(
    struct sim_disk *disk, uint32_t partition, const struct gr_key *key, const struct gr_dot *dot)
{
    struct gr_arena arena = {0};
    struct gr_bytes row = gr_disk_record_key(&arena, key), value;
    struct gr_record record = GR_RECORD_NOTHING;
    bool there = durable_row(disk, row, &arena, &value) &&
                 gr_disk_read_record(row, value, true, &arena, &record) == GR_OK;
    bool seen =
        sim_disk_covers(disk, partition, dot) || (there && gr_context_covers(&record.context, dot));
    bool shown = there && gr_record_find(&record, dot) != NULL;
    gr_arena_deinit(&arena);
    return seen && !shown;
}

// ---- reading -----------------------------------------------------------------------------------

struct source {
    struct gr_store *store;
    struct gr_store_snapshot *snapshot;
    struct gr_store_scan *scan;
};

static enum gr_err source_get(
    void *host, struct gr_bytes row_key, struct gr_arena *arena, struct gr_bytes *ret_value)
{
    struct source *from = host;
    struct gr_store_value value;
    if (gr_store_get(from->store, row_key, GR_STORE_READ_ANY, &value) != GR_OK)
        return GR_ERR_NOT_FOUND;
    *ret_value = gr_arena_copy(arena, value.bytes);
    gr_store_value_done(from->store, &value);
    return GR_OK;
}

static void end_scan(struct source *from)
{
    if (from->scan == NULL)
        return;
    gr_store_scan_close(from->scan);
    gr_store_snapshot_close(from->store, from->snapshot);
}

static enum gr_err source_seek(void *host, const struct gr_disk_range *range, bool reverse)
{
    struct source *from = host;
    end_scan(from);
    from->snapshot = gr_store_snapshot_open(from->store);
    from->scan = gr_store_range_open(from->store, from->snapshot, range->from, range->to, reverse);
    return GR_OK;
}

static enum gr_err source_next(void *host, struct gr_bytes *ret_key, struct gr_bytes *ret_value)
{
    return gr_store_scan_next(((struct source *)host)->scan, ret_key, ret_value);
}

enum gr_err sim_disk_read_part(struct sim_disk *disk, const struct gr_key *key,
    const struct gr_scope *scope, struct gr_arena *arena, struct gr_record *ret)
{
    struct source from = {.store = disk->store};
    struct gr_disk_source source = {source_get, source_seek, source_next, &from};
    enum gr_err err = gr_disk_read(&source, key, scope, false, arena, ret);
    end_scan(&from);
    return err;
}

void sim_disk_answer(struct sim_disk *disk, const struct gr_effect *read, struct gr_arena *arena,
    struct gr_event *ret)
{
    enum { DISCARDED_ROWS = 2 };
    ret->status = sim_disk_read_part(disk, &read->key, read->scope, arena, &ret->record);
    if (ret->status != GR_ERR_CORRUPT && !(read->scope->flags & GR_SCOPE_REMAINS))
        return;
    struct source from = {.store = disk->store};
    struct gr_disk_source source = {source_get, source_seek, source_next, &from};
    ret->remains = gr_disk_remains(&source, &read->key, DISCARDED_ROWS, arena);
    end_scan(&from);
}

enum gr_err sim_disk_read(
    struct sim_disk *disk, const struct gr_key *key, struct gr_arena *arena, struct gr_record *ret)
{
    struct gr_scope whole = {.all = true, .flags = GR_SCOPE_UNPAGED};
    return sim_disk_read_part(disk, key, &whole, arena, ret);
}

// ---- scans -----------------------------------------------------------------------------------

void sim_disk_walk(struct sim_disk *disk, struct gr_disk_range range, struct gr_arena *arena,
    bool (*row)(void *host, struct gr_bytes key, struct gr_bytes value), void *host)
{
    struct gr_store_snapshot *snapshot = gr_store_snapshot_open(disk->store);
    struct gr_store_scan *scan = gr_store_scan_open(disk->store, snapshot, range.from, range.to);
    struct gr_bytes key, value;
    while (gr_store_scan_next(scan, &key, &value) == GR_OK)
        if (!row(host, gr_arena_copy(arena, key), gr_arena_copy(arena, value)))
            break;
    gr_store_scan_close(scan);
    gr_store_snapshot_close(disk->store, snapshot);
}

static bool is_not_of(void *host, struct gr_bytes row_key, struct gr_bytes value)
{
    const struct gr_key **wanted = host;
    struct gr_key key;
    (void)value;
    must(gr_disk_read_due(row_key, &(struct gr_wall){0}, &key));
    *wanted = gr_key_equal(&key, *wanted) ? NULL : *wanted;
    return *wanted != NULL;
}

bool sim_disk_indexes(struct sim_disk *disk, const struct gr_key *key, struct gr_wall by)
{
    struct gr_arena arena = {0};
    struct gr_wall minute = {gr_wall_minute(by) * 60000};
    sim_disk_walk(disk, gr_disk_range_due(&arena, minute, (struct gr_wall){0}, NULL), &arena,
        is_not_of, &key);
    gr_arena_deinit(&arena);
    return key == NULL;
}

struct page {
    size_t bytes; // of values
    const struct gr_effect *effect;
    struct gr_arena *arena;
    struct gr_clock clock;
    struct gr_entry *entry;
    uint32_t count, capacity;
    struct gr_disk_gather gather;
    struct gr_bytes resume; // rows before it are skipped
    gr_cursor end;          // of the page, once it is full
    bool full;
    enum gr_err status;
    struct gr_hint *hint;
    uint32_t hint_count;
};

static struct gr_entry *add_entry(struct page *page)
{
    if (page->count == page->capacity) {
        page->capacity = GR_MAX(page->capacity * 2, 16);
        struct gr_entry *more = gr_arena_array(page->arena, struct gr_entry, page->capacity);
        if (page->count > 0)
            memcpy(more, page->entry, page->count * sizeof *more);
        page->entry = more;
    }
    page->entry[page->count] = (struct gr_entry){.key = {.slot = 0}};
    return &page->entry[page->count++];
}

static void on_record(void *host, const struct gr_entry *entry)
{
    struct page *page = host;
    *add_entry(page) = (struct gr_entry){.key = gr_key_copy(page->arena, &entry->key),
        .record = gr_record_copy(page->arena, &entry->record, !page->effect->whole),
        .unreadable = entry->unreadable};
    page->bytes += page->effect->whole ? gr_record_value_bytes(&entry->record) : 0;
    if (entry->unreadable && !page->effect->lenient)
        page->status = GR_ERR_CORRUPT;
}

static bool record_row(void *host, struct gr_bytes key, struct gr_bytes value)
{
    struct page *page = host;
    if (gr_bytes_compare(key, page->resume) < 0)
        return true;
    gr_cursor cursor = gr_disk_cursor(key);
    uint32_t keys = gr_listing_weight(page->count, page->gather.skipped.keys);
    page->full =
        (keys >= page->effect->limit || page->bytes >= GR_PAGE_BYTES) && cursor >= page->end;
    if (page->full)
        return false;
    must(gr_disk_gather_row(&page->gather, key, value));
    if (page->gather.resume.size > 0)
        page->resume = gr_arena_copy(page->arena, page->gather.resume);
    page->end = cursor + 1;
    return page->status == GR_OK;
}

static bool clock_row(void *host, struct gr_bytes key, struct gr_bytes value)
{
    struct page *page = host;
    uint32_t partition;
    struct gr_clock_row row;
    must(gr_disk_read_clock(key, value, page->arena, &partition, &row));
    if (row.base > 0)
        gr_clock_add_interval(&page->clock, row.actor, (struct gr_interval){1, row.base});
    return true;
}

// Hints as the shell reads them: a page ends after `limit`, and says where the next one begins.
static bool hint_row(void *host, struct gr_bytes key, struct gr_bytes value)
{
    struct page *page = host;
    struct gr_hint hint;
    must(gr_disk_read_hint(key, value, page->arena, &hint));
    gr_cursor at = gr_cursor_of(hint.key.slot, hint.key.hash);
    bool one_key = page->effect->key.key.size > 0;
    if (one_key && !gr_key_equal(&hint.key, &page->effect->key))
        return true;
    if (page->hint_count == page->effect->limit) {
        page->end = at;
        return false;
    }
    if (page->hint == NULL)
        page->hint = gr_arena_array(page->arena, struct gr_hint, page->effect->limit);
    page->hint[page->hint_count++] = hint;
    return true;
}

static bool index_row(void *host, struct gr_bytes key, struct gr_bytes value)
{
    struct page *page = host;
    (void)value;
    struct gr_entry *entry = add_entry(page);
    struct gr_wall minute;
    uint32_t partition;
    if (page->effect->scan == GR_SCAN_DUE) {
        must(gr_disk_read_due(key, &minute, &entry->key));
        entry->due = minute;
    } else
        must(gr_disk_read_leftover(key, &partition, &entry->key));
    return page->count < page->effect->limit;
}

void sim_disk_scan(struct sim_disk *disk, uint32_t partitions, const struct gr_effect *effect,
    struct gr_arena *arena, struct gr_event *ret)
{
    struct source from = {.store = disk->store};
    struct gr_disk_source source = {source_get, source_seek, source_next, &from};
    struct page page = {.effect = effect,
        .arena = arena,
        .gather = {.source = &source, .rows_max = 1, .found = on_record, .host = &page}};
    const struct gr_key *after = effect->key.key.size > 0 ? &effect->key : NULL;
    gr_cursor end;
    switch (effect->scan) {
    case GR_SCAN_RECORDS:
        page.gather.listing = effect->listing;
        sim_disk_walk(disk, gr_disk_range_clock(arena, effect->partition), arena, clock_row, &page);
        end = effect->cursor_end != 0
                  ? effect->cursor_end
                  : (gr_cursor)((effect->partition + 1) * (GR_SLOTS / partitions)) << 38;
        sim_disk_walk(disk,
            effect->cursor_end != 0
                ? gr_disk_range_cursors(arena, effect->cursor, end)
                : gr_disk_range_records(arena, partitions, effect->partition, effect->cursor),
            arena, record_row, &page);
        ret->skipped = page.gather.skipped;
        gr_disk_gather_end(&page.gather);
        ret->context = gr_clock_fill(arena, &page.clock);
        ret->cursor = page.full ? page.end : end;
        ret->number = disk->applied;
        break;
    case GR_SCAN_DUE:
        sim_disk_walk(disk, gr_disk_range_due(arena, effect->wall, effect->due, after), arena,
            index_row, &page);
        break;
    case GR_SCAN_LEFTOVER:
        sim_disk_walk(
            disk, gr_disk_range_leftover(arena, effect->partition, after), arena, index_row, &page);
        break;
    case GR_SCAN_HINTS:
        page.end = GR_CURSOR_END;
        if (!effect->is_empty)
            sim_disk_walk(disk, gr_disk_range_hints(arena, effect->owner, effect->cursor), arena,
                hint_row, &page);
        ret->cursor = page.end;
        ret->hint = page.hint;
        ret->hint_count = page.hint_count;
        break;
    case GR_SCAN_GARBAGE:
        ret->garbage = gr_arena_new(arena, struct gr_garbage);
        must(gr_disk_garbage(
            &source, *effect->after, effect->limit, arena, (struct gr_garbage *)ret->garbage));
        end_scan(&from);
        break;
    }
    gr_clock_deinit(&page.clock);
    ret->status = page.status;
    ret->entry = page.entry;
    ret->entry_count = page.count;
}

void sim_disk_sums(
    struct sim_disk *disk, const struct gr_ring *ring, uint32_t partition, struct sim_sums *sums)
{
    struct gr_arena arena = {0};
    struct gr_effect all = {.scan = GR_SCAN_RECORDS, .partition = partition, .limit = UINT32_MAX};
    struct gr_event page;
    sim_disk_scan(disk, ring->partitions, &all, &arena, &page);
    sums->is_unreadable = page.status != GR_OK;
    memset(sums->leaf, 0, GR_MERKLE_LEAVES_MAX * sizeof *sums->leaf);
    for (uint32_t i = 0; i < page.entry_count; i++) {
        const struct gr_entry *at = &page.entry[i];
        struct gr_sum *leaf =
            &sums->leaf[gr_merkle_leaf(ring, partition, gr_cursor_of(at->key.slot, at->key.hash))];
        *leaf = gr_sum_add(*leaf, gr_merkle_hash(&arena, &at->key, &at->record));
        *leaf = gr_sum_add(*leaf, gr_pages_sum(&at->record));
        sums->count += gr_keyspace_has(at->key.bucket, &at->record);
        sums->leftover += gr_folder_has_context(&at->record);
    }
    gr_arena_deinit(&arena);
}

void sim_disk_forge(struct sim_disk *disk, const struct gr_ring *ring, uint32_t partition)
{
    struct gr_sum leaf[GR_MERKLE_LEAVES_MAX];
    struct sim_sums sums = {.leaf = leaf};
    sim_disk_sums(disk, ring, partition, &sums);
    gr_assert(!sums.is_unreadable);
    // Any key's removal writes the partition's row: this one's name is in nobody's way.
    struct gr_store_write write = {
        .number = disk->applied + 1,
        .partition = partition,
        .key = gr_key_make(gr_bytes_text("forged"), gr_bytes_text("forged")),
        .count = sums.count,
        .sum = gr_merkle_sum(leaf, 0, gr_merkle_leaves(ring)),
    };
    sim_disk_write(disk, &write, (struct gr_actor){1, 1});
    sim_disk_crash(disk, disk->applied);
}

static bool count_row(void *host, struct gr_bytes key, struct gr_bytes value)
{
    (void)key, (void)value;
    ++*(uint64_t *)host;
    return true;
}

uint64_t sim_disk_hints(struct sim_disk *disk, uint64_t owner)
{
    struct gr_arena arena = {0};
    uint64_t count = 0;
    sim_disk_walk(disk, gr_disk_range_hints(&arena, owner, 0), &arena, count_row, &count);
    gr_arena_deinit(&arena);
    return count;
}

// ---- keys of release 0.3.0 -----------------------------------------------------------------------

static bool note_row(void *found, struct gr_bytes key, struct gr_bytes value)
{
    (void)key;
    (void)value;
    *(bool *)found = true;
    return false;
}

// The partition's totals do not depend on a key's generation or bound, so their row stays.
static void put_unless_totals(void *host, struct gr_bytes key, struct gr_bytes value)
{
    if (key.data[0] != GR_DISK_PARTITION)
        put(host, key, value);
}

bool sim_disk_make_key_old(struct sim_disk *disk, const struct gr_key *key)
{
    gr_assert(disk->undo_count == 0 && disk->applied == 0);
    struct gr_arena arena = {0};
    struct gr_record stored;
    bool is_newer = false;
    sim_disk_walk(disk, gr_disk_range_kind(&arena, GR_DISK_GARBAGE), &arena, note_row, &is_newer);
    sim_disk_walk(disk, gr_disk_range_kind(&arena, GR_DISK_PENDING), &arena, note_row, &is_newer);
    bool rewrites = !is_newer && sim_disk_read(disk, key, &arena, &stored) == GR_OK &&
                    stored.folder != NULL && stored.folder->layout == GR_ROWS_PAGED;
    if (rewrites) {
        struct gr_folder folder = *stored.folder;
        folder.generation = 0;
        folder.rest.bound = NULL;
        folder.rest.is_dated = false;
        struct gr_record old = stored;
        old.folder = &folder;
        struct gr_store_write write = {.key = *key, .before = &stored, .record = &old};
        struct gr_disk_sink sink = {.put = put_unless_totals, .remove = take, .host = disk};
        disk->number = 0;
        gr_disk_write(&write, (struct gr_actor){0, 0}, &sink);
        apply(disk);
        sim_disk_synced(disk, 0);
    }
    gr_arena_deinit(&arena);
    return rewrites;
}
