// A journal for rows that nearly every batch rewrites; see journal.h.
//
//      noted by a batch -> in a journal row, dirty -> written in full -> clean in the store
//             ^--------- changed again --------'-----------------------------'
//
//   journal-1  The journal row that holds the latest value of a dirty row is not overwritten until
//       the dirty row has been written in full.
//   journal-2  Opening a store replays the journal rows in the order of their numbers, which have
//       no gaps. The latest journal value of a row wins, even over the row itself, which holds the
//       same value or an earlier one.
//
// Owns: the rows and their values. Limits: the rows that the callers write; a journal row is as
// large as one batch's changes, and smaller than 4 GiB.
#include "store/journal.h"

#include <stdlib.h>
#include <string.h>

#include "base/hash.h"

enum {
    FORMAT = 1,
    // How many rows of the journal may follow the last word on a row until that is written whole: a
    // few with each batch, so that none has to write many.
    AGE = GR_JOURNAL_ROWS * 3 / 4,
    AGE_MAX = GR_JOURNAL_ROWS - 1,
    WHOLE_MAX = 4,
};

struct kept {
    struct gr_map_node by_key;
    struct gr_list_node link;
    uint64_t last; // DIRTY: number of the journal's row that has the last word on it
    bool is_noted, removed;
    uint8_t *bytes; // key, then value
    size_t key_size, value_size, room;
};

bool gr_journal_is_own(struct gr_bytes key)
{
    return key.size >= GR_JOURNAL_PREFIX_BYTES &&
           memcmp(key.data, GR_JOURNAL_PREFIX, GR_JOURNAL_PREFIX_BYTES) == 0;
}

static struct gr_bytes key_of(const struct kept *kept)
{
    return gr_bytes(kept->bytes, kept->key_size);
}

static struct gr_bytes value_of(const struct kept *kept)
{
    return gr_bytes(kept->bytes + kept->key_size, kept->value_size);
}

static struct kept *find(const struct gr_journal *journal, struct gr_bytes key, uint64_t hash)
{
    struct gr_map_node *link = gr_map_first(&journal->rows, hash);
    while (link != NULL && !gr_bytes_equal(key_of(GR_CONTAINER(link, struct kept, by_key)), key))
        link = gr_map_again(link);
    return link == NULL ? NULL : GR_CONTAINER(link, struct kept, by_key);
}

// The number of rows before that key.
static size_t position_of(const struct gr_journal *journal, struct gr_bytes key)
{
    size_t low = 0, high = journal->rows.count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (gr_bytes_compare(key_of(journal->sorted[middle]), key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static void insert(struct gr_journal *journal, struct kept *kept, uint64_t hash)
{
    size_t count = journal->rows.count, at = position_of(journal, key_of(kept));
    if (count == journal->sorted_capacity) {
        journal->sorted_capacity = 2 * count + 64;
        journal->sorted =
            gr_hook_memory(journal->sorted, journal->sorted_capacity * sizeof(void *));
    }
    memmove(&journal->sorted[at + 1], &journal->sorted[at], (count - at) * sizeof(void *));
    journal->sorted[at] = kept;
    gr_map_insert(&journal->rows, &kept->by_key, hash);
}

static void forget(struct gr_journal *journal, size_t at)
{
    struct kept *kept = journal->sorted[at];
    memmove(&journal->sorted[at], &journal->sorted[at + 1],
        (journal->rows.count - at - 1) * sizeof(void *));
    gr_map_remove(&journal->rows, &kept->by_key);
    gr_hook_memory(kept->bytes, 0);
    gr_hook_memory(kept, 0);
}

void gr_journal_deinit(struct gr_journal *journal)
{
    while (journal->rows.count > 0)
        forget(journal, journal->rows.count - 1);
    gr_hook_memory(journal->sorted, 0);
    gr_map_deinit(&journal->rows);
    gr_writer_deinit(&journal->row);
    *journal = (struct gr_journal){0};
}

// ---- a batch ---------------------------------------------------------------------------------

void gr_journal_note(
    struct gr_journal *journal, struct gr_bytes key, struct gr_bytes value, bool removed)
{
    gr_assert(!gr_journal_is_own(key));
    uint64_t hash = gr_hash64(key, 0);
    struct kept *kept = find(journal, key, hash);
    if (kept == NULL) {
        kept = gr_hook_memory(NULL, sizeof *kept);
        *kept = (struct kept){.key_size = key.size, .room = key.size + value.size};
        kept->bytes = gr_hook_memory(NULL, kept->room);
        memcpy(kept->bytes, key.data, key.size);
        insert(journal, kept, hash);
    } else if (key.size + value.size > kept->room) {
        kept->room = key.size + value.size;
        kept->bytes = gr_hook_memory(kept->bytes, kept->room);
    }
    if (value.size > 0)
        memcpy(kept->bytes + key.size, value.data, value.size);
    kept->value_size = value.size;
    kept->removed = removed;
    if (kept->link.in)
        gr_list_remove(kept->is_noted ? &journal->noted : &journal->dirty, &kept->link);
    kept->is_noted = true;
    gr_list_append(&journal->noted, &kept->link);
}

static void write_whole(const struct kept *kept, const struct gr_journal_sink *sink)
{
    if (kept->removed)
        sink->remove(sink->host, key_of(kept));
    else
        sink->put(sink->host, key_of(kept), value_of(kept));
}

// journal-1.
static void write_oldest(struct gr_journal *journal, const struct gr_journal_sink *sink)
{
    journal->whole = 0;
    for (struct gr_list_node *link = journal->dirty.first; link != NULL; link = link->after) {
        const struct kept *kept = GR_CONTAINER(link, struct kept, link);
        uint64_t age = journal->number - kept->last;
        gr_assert(age <= AGE_MAX); // journal-1
        if (age < AGE || (age < AGE_MAX && journal->whole >= WHOLE_MAX))
            return;
        write_whole(kept, sink);
        journal->whole++;
    }
}

void gr_journal_seal(struct gr_journal *journal, const struct gr_journal_sink *sink)
{
    write_oldest(journal, sink);
    if (journal->noted.count == 0)
        return;
    uint16_t place = (uint16_t)(journal->number % GR_JOURNAL_ROWS);
    uint8_t key[GR_JOURNAL_PREFIX_BYTES + 2] = GR_JOURNAL_PREFIX;
    key[GR_JOURNAL_PREFIX_BYTES] = (uint8_t)(place >> 8);
    key[GR_JOURNAL_PREFIX_BYTES + 1] = (uint8_t)place;
    struct gr_writer *row = &journal->row;
    row->size_max = UINT32_MAX;
    gr_writer_clear(row);
    gr_write_u8(row, FORMAT);
    gr_write_varint(row, journal->number);
    for (struct gr_list_node *link = journal->noted.first; link != NULL; link = link->after) {
        const struct kept *kept = GR_CONTAINER(link, struct kept, link);
        gr_write_u8(row, kept->removed);
        gr_write_block(row, key_of(kept));
        if (!kept->removed)
            gr_write_block(row, value_of(kept));
    }
    gr_assert(!row->bad);
    sink->put(sink->host, gr_bytes(key, sizeof key), gr_writer_bytes(row));
}

static void is_whole(struct gr_journal *journal, struct kept *kept)
{
    gr_list_remove(&journal->dirty, &kept->link);
    if (kept->removed)
        forget(journal, position_of(journal, key_of(kept)));
}

void gr_journal_applied(struct gr_journal *journal)
{
    for (; journal->whole > 0; journal->whole--)
        is_whole(journal, GR_CONTAINER(journal->dirty.first, struct kept, link));
    if (journal->noted.count == 0)
        return;
    for (struct gr_list_node *link; (link = gr_list_take(&journal->noted)) != NULL;) {
        struct kept *kept = GR_CONTAINER(link, struct kept, link);
        kept->is_noted = false;
        kept->last = journal->number;
        gr_list_append(&journal->dirty, link);
    }
    journal->number++;
}

// ---- settling --------------------------------------------------------------------------------

static bool is_dirty(const struct kept *kept)
{
    return kept->link.in && !kept->is_noted;
}

bool gr_journal_settle(struct gr_journal *journal, struct gr_bytes from, struct gr_bytes to,
    const struct gr_journal_sink *sink)
{
    bool any = false;
    for (size_t at = position_of(journal, from), end = position_of(journal, to); at < end; at++) {
        if (!is_dirty(journal->sorted[at]))
            continue;
        write_whole(journal->sorted[at], sink);
        any = true;
    }
    return any;
}

void gr_journal_settled(struct gr_journal *journal, struct gr_bytes from, struct gr_bytes to)
{
    // Backward, because a removed row leaves the array.
    for (size_t first = position_of(journal, from), end = position_of(journal, to); end > first;
        end--)
        if (is_dirty(journal->sorted[end - 1]))
            is_whole(journal, journal->sorted[end - 1]);
}

// ---- opening ---------------------------------------------------------------------------------

struct gr_journal_page {
    uint64_t number;
    struct gr_bytes bytes; // owned: what follows the number
};

// The changes of a page, one after the other; false at its end.
static bool next_change(struct gr_reader *reader, struct gr_journal_row *ret)
{
    if (gr_reader_left(reader) == 0)
        return false;
    uint8_t removed = gr_read_u8(reader);
    *ret = (struct gr_journal_row){.removed = removed == 1};
    ret->key = gr_read_block(reader, UINT32_MAX);
    if (!ret->removed)
        ret->value = gr_read_block(reader, UINT32_MAX);
    if (removed > 1 || ret->key.size == 0)
        gr_reader_fail(reader);
    return !reader->bad;
}

enum gr_err gr_journal_read(struct gr_journal_told *told, struct gr_bytes value)
{
    struct gr_reader reader = gr_reader_of(value);
    uint8_t format = gr_read_u8(&reader);
    struct gr_journal_page page = {.number = gr_read_varint(&reader)};
    struct gr_reader changes = reader;
    struct gr_journal_row row;
    while (next_change(&changes, &row))
        continue;
    if (format != FORMAT || changes.bad || reader.bad)
        return GR_ERR_CORRUPT;
    size_t size = gr_reader_left(&reader);
    uint8_t *bytes = gr_hook_memory(NULL, GR_MAX(size, (size_t)1));
    if (size > 0)
        memcpy(bytes, reader.at, size);
    page.bytes = gr_bytes(bytes, size);
    if (told->count == told->capacity) {
        told->capacity = GR_MAX(2 * told->capacity, 64u);
        told->page = gr_hook_memory(told->page, told->capacity * sizeof *told->page);
    }
    told->page[told->count++] = page;
    return GR_OK;
}

static int by_number(const void *a, const void *b)
{
    const struct gr_journal_page *x = a, *y = b;
    return x->number < y->number ? -1 : x->number > y->number;
}

static int by_key(const void *a, const void *b)
{
    const struct gr_journal_row *x = a, *y = b;
    return gr_bytes_compare(x->key, y->key);
}

struct gr_journal_rows gr_journal_end(struct gr_journal_told *told)
{
    struct gr_journal last = {0};
    if (told->count > 0)
        qsort(told->page, told->count, sizeof *told->page, by_number);
    for (uint32_t i = 0; i < told->count; i++) { // journal-2
        struct gr_reader reader = gr_reader_of(told->page[i].bytes);
        struct gr_journal_row row;
        while (next_change(&reader, &row))
            gr_journal_note(&last, row.key, row.value, row.removed);
        gr_hook_memory((uint8_t *)told->page[i].bytes.data, 0);
    }
    gr_hook_memory(told->page, 0);
    *told = (struct gr_journal_told){0};

    struct gr_journal_rows rows = {.count = last.noted.count};
    if (rows.count > 0)
        rows.row = gr_hook_memory(NULL, rows.count * sizeof *rows.row);
    uint32_t at = 0;
    for (struct gr_list_node *link; (link = gr_list_take(&last.noted)) != NULL;) {
        struct kept *kept = GR_CONTAINER(link, struct kept, link);
        gr_assert(at < rows.count && rows.row != NULL);
        rows.row[at++] = (struct gr_journal_row){
            .key = key_of(kept), .value = value_of(kept), .removed = kept->removed};
        kept->bytes = NULL; // it goes with the row
    }
    gr_journal_deinit(&last);
    if (rows.count > 0)
        qsort(rows.row, rows.count, sizeof *rows.row, by_key);
    return rows;
}

void gr_journal_rows_deinit(struct gr_journal_rows *rows)
{
    for (uint32_t i = 0; i < rows->count; i++)
        gr_hook_memory((uint8_t *)rows->row[i].key.data, 0);
    gr_hook_memory(rows->row, 0);
    *rows = (struct gr_journal_rows){0};
}
