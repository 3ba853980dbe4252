// The write buffer: a hash table of rows that is sorted only when somebody walks it. See write_buffer.h.
//
// A write costs one lookup, and a row that changes again replaces its value in place. A new row joins the
// unsorted list of its group, which is a range of keys. A cursor moves that list into the group's search tree. The
// thread that writes therefore never sorts, and never waits for a thread that does.
//
//   write_buffer-1  A value that a pinned batch shows is never overwritten. A later value becomes a new version.
//   write_buffer-2  A header is merged with the value that the buffer has for its row. Otherwise it stays a header.
//   write_buffer-3  The links of the trees belong to order_lock, and everything else to the caller's lock.
//   write_buffer-4  A group with CROWDED_ROWS unsorted rows is sorted in the background. The first read of a large
//       collection would otherwise wait for all its new elements.
//
// Owns: all rows and versions, in one arena. Limits: those of the caller.
#include "store/write_buffer.h"

#include "base/arena.h"
#include "base/hash.h"
#include "base/tree.h"
#include "store/split.h"

enum {
    KINDS = 256,   // by the first byte of a key
    GROUPS = 1024, // of a kind, by the next two bytes, which are a hash slot in most keys
    GROUP_SHIFT = 4,
    PREFETCHED_ROWS = 16,
    CROWDED_ROWS = 4096,
};

struct version {
    const struct version *older;
    uint64_t number;
    uint32_t size, room;
    uint8_t kind;
    uint8_t value[];
};

struct row {
    struct version *latest;
    struct gr_tree_node node; // In the unsorted list, its first child is the next node.
};

struct group {
    struct gr_tree_node *unsorted, *root;
    uint32_t unsorted_count;
};

struct kind {
    uint64_t used[GROUPS / 64];
    struct group group[GROUPS];
};

struct gr_write_buffer {
    pthread_mutex_t *lock;
    pthread_mutex_t order_lock; // taken first
    uint32_t references;
    uint64_t pinned; // one more than the latest pinned batch
    struct gr_map rows;
    struct gr_arena arena;
    struct kind *kind[KINDS];
    struct group *crowded; // write_buffer-4, or NULL
};

// ---- lists of rows ---------------------------------------------------------------------------

void gr_row_write(struct gr_writer *out, struct gr_row row)
{
    gr_write_u8(out, (uint8_t)row.kind);
    gr_write_block(out, row.key);
    gr_write_block(out, row.value);
}

bool gr_row_read(struct gr_reader *in, struct gr_row *ret)
{
    if (gr_reader_left(in) == 0)
        return false;
    ret->kind = gr_read_u8(in);
    ret->key = gr_read_block(in, INT32_MAX);
    ret->value = gr_read_block(in, INT32_MAX);
    if (ret->kind < GR_ROW_PUT || ret->kind > GR_ROW_HEADER)
        gr_reader_fail(in);
    return !in->bad;
}

// ---- beginning and end -----------------------------------------------------------------------

struct gr_write_buffer *gr_write_buffer_new(pthread_mutex_t *lock)
{
    struct gr_write_buffer *buffer = gr_hook_memory(NULL, sizeof *buffer);
    *buffer = (struct gr_write_buffer){
        .lock = lock, .order_lock = PTHREAD_MUTEX_INITIALIZER, .references = 1};
    return buffer;
}

void gr_write_buffer_refer(struct gr_write_buffer *buffer)
{
    if (buffer != NULL)
        buffer->references++;
}

bool gr_write_buffer_release(struct gr_write_buffer *buffer)
{
    return buffer != NULL && --buffer->references == 0;
}

void gr_write_buffer_free(struct gr_write_buffer *buffer)
{
    for (size_t i = 0; i < KINDS; i++)
        gr_hook_memory(buffer->kind[i], 0);
    gr_map_deinit(&buffer->rows);
    gr_arena_deinit(&buffer->arena);
    pthread_mutex_destroy(&buffer->order_lock);
    gr_hook_memory(buffer, 0);
}

size_t gr_write_buffer_bytes(const struct gr_write_buffer *buffer)
{
    return buffer->arena.bytes + buffer->rows.count * sizeof *buffer->rows.bucket;
}

// ---- single rows -----------------------------------------------------------------------------

// It never falls as the key rises.
static uint32_t group_of(struct gr_bytes key)
{
    uint8_t first[3] = {};
    if (key.size > 0)
        memcpy(first, key.data, GR_MIN(key.size, sizeof first));
    return first[0] * GROUPS +
           GR_MIN((uint32_t)(first[1] << 8 | first[2]) >> GROUP_SHIFT, GROUPS - 1U);
}

static struct gr_bytes key_of(const struct row *row)
{
    return gr_tree_key(&row->node);
}

static struct row *find(const struct gr_write_buffer *buffer, struct gr_bytes key, uint64_t hash)
{
    struct gr_tree_node *node = gr_tree_find(&buffer->rows, key, hash);
    return node == NULL ? NULL : GR_CONTAINER(node, struct row, node);
}

static struct row *new_row(struct gr_write_buffer *buffer, struct gr_bytes key, uint64_t hash)
{
    uint32_t at = group_of(key);
    struct kind **kind = &buffer->kind[at / GROUPS];
    if (*kind == NULL)
        *kind = memset(gr_hook_memory(NULL, sizeof **kind), 0, sizeof **kind);
    struct group *group = &(*kind)->group[at % GROUPS];
    struct row *row = gr_arena_take(&buffer->arena, offsetof(struct row, node.key) + key.size);
    row->latest = NULL;
    gr_tree_node_init(&row->node, &buffer->rows, key, hash);
    row->node.child[0] = group->unsorted;
    group->unsorted = &row->node;
    if (++group->unsorted_count >= CROWDED_ROWS)
        buffer->crowded = group;
    (*kind)->used[at % GROUPS / 64] |= (uint64_t)1 << at % 64;
    return row;
}

// write_buffer-1.
static void set_value(
    struct gr_write_buffer *buffer, struct row *row, struct gr_row change, uint64_t number)
{
    struct version *version = row->latest;
    bool is_pinned = version != NULL && version->number < buffer->pinned;
    if (version == NULL || is_pinned || version->room < change.value.size) {
        // A value that has outgrown its room is likely to grow again.
        size_t spare = version != NULL && !is_pinned ? change.value.size / 4 : 0;
        size_t bytes = offsetof(struct version, value) + change.value.size + spare;
        bytes =
            (GR_MAX(bytes, sizeof *version) + GR_ARENA_ALIGN - 1) & ~(size_t)(GR_ARENA_ALIGN - 1);
        row->latest = gr_arena_take(&buffer->arena, bytes);
        row->latest->older = is_pinned || version == NULL ? version : version->older;
        row->latest->room = (uint32_t)(bytes - offsetof(struct version, value));
        version = row->latest;
    }
    version->number = number;
    version->kind = (uint8_t)change.kind;
    version->size = (uint32_t)change.value.size;
    if (change.value.size > 0)
        memcpy(version->value, change.value.data, change.value.size);
}

static void add(
    struct gr_write_buffer *buffer, struct gr_row change, uint64_t hash, uint64_t number)
{
    struct row *row = find(buffer, change.key, hash);
    if (row == NULL || change.kind != GR_ROW_HEADER || row->latest->kind == GR_ROW_HEADER) {
        set_value(buffer, row != NULL ? row : new_row(buffer, change.key, hash), change, number);
        return;
    }
    change.kind = GR_ROW_PUT; // write_buffer-2
    change.value = gr_split_merge(gr_bytes(row->latest->value, row->latest->size), change.value);
    set_value(buffer, row, change, number);
    gr_hook_memory((void *)change.value.data, 0);
}

static void prefetch_value(const struct row *row, size_t size)
{
    enum { LINE_BYTES = 64, BYTES_MAX = 512 };
    for (size_t at = 0; row != NULL && at < GR_MIN(size, BYTES_MAX) + LINE_BYTES; at += LINE_BYTES)
        __builtin_prefetch((const uint8_t *)row->latest + at, 1);
}

bool gr_write_buffer_add(struct gr_write_buffer *buffer, struct gr_bytes rows, uint64_t number)
{
    struct gr_reader in = gr_reader_of(rows);
    for (uint32_t count = PREFETCHED_ROWS; count == PREFETCHED_ROWS;) {
        struct gr_row row[PREFETCHED_ROWS];
        uint64_t hash[PREFETCHED_ROWS];
        for (count = 0; count < PREFETCHED_ROWS && gr_row_read(&in, &row[count]); count++) {
            hash[count] = gr_hash64(row[count].key, 0);
            gr_map_fetch(&buffer->rows, hash[count], false);
        }
        for (uint32_t i = 0; i < count; i++)
            gr_map_fetch(&buffer->rows, hash[i], true);
        for (uint32_t i = 0; i < count; i++)
            gr_map_fetch_second(&buffer->rows, hash[i]);
        for (uint32_t i = 0; i < count; i++)
            prefetch_value(find(buffer, row[i].key, hash[i]), row[i].value.size);
        for (uint32_t i = 0; i < count; i++)
            add(buffer, row[i], hash[i], number);
    }
    return !in.bad;
}

void gr_write_buffer_pin(struct gr_write_buffer *buffer, uint64_t number)
{
    buffer->pinned = GR_MAX(buffer->pinned, number + 1);
}

static bool show(const struct row *row, uint64_t number, struct gr_row *ret)
{
    const struct version *version = row != NULL ? row->latest : NULL;
    while (version != NULL && version->number > number)
        version = version->older;
    if (version != NULL)
        *ret = (struct gr_row){version->kind, key_of(row), gr_bytes(version->value, version->size)};
    return version != NULL;
}

bool gr_write_buffer_find(
    const struct gr_write_buffer *buffer, struct gr_bytes key, uint64_t number, struct gr_row *ret)
{
    return buffer != NULL && buffer->rows.count > 0 &&
           show(find(buffer, key, gr_hash64(key, 0)), number, ret);
}

// ---- in order --------------------------------------------------------------------------------

struct collection {
    const struct gr_buffer_cursor *cursor;
    const struct row *row[GR_CURSOR_ROWS];
    uint32_t count;
};

// The cursor has passed that key, or its range begins after it.
static bool is_behind(const struct gr_buffer_cursor *cursor, struct gr_bytes key)
{
    if (cursor->last.data != NULL)
        return gr_bytes_compare(key, cursor->last) * (cursor->reverse ? -1 : 1) <= 0;
    return cursor->reverse ? cursor->to.size > 0 && gr_bytes_compare(key, cursor->to) >= 0
                           : gr_bytes_compare(key, cursor->from) < 0;
}

static bool is_beyond(const struct gr_buffer_cursor *cursor, struct gr_bytes key)
{
    return cursor->reverse ? gr_bytes_compare(key, cursor->from) < 0
                           : cursor->to.size > 0 && gr_bytes_compare(key, cursor->to) >= 0;
}

// Collects the next rows of the cursor from a subtree. The flags say if it may have rows behind or beyond those.
static void collect(
    const struct gr_tree_node *node, struct collection *found, bool has_behind, bool has_beyond)
{
    const struct gr_buffer_cursor *cursor = found->cursor;
    for (; node != NULL && found->count < GR_CURSOR_ROWS; node = node->child[!cursor->reverse]) {
        if (has_behind && is_behind(cursor, gr_tree_key(node)))
            continue;
        bool ends = has_beyond && is_beyond(cursor, gr_tree_key(node));
        collect(node->child[cursor->reverse], found, has_behind, ends);
        if (ends || found->count == GR_CURSOR_ROWS)
            return;
        found->row[found->count++] = GR_CONTAINER(node, struct row, node);
        has_behind = false;
    }
}

// Moves to the first group from the current one on that has rows. NULL: there is none in the range.
static struct group *seek_group(struct gr_buffer_cursor *cursor)
{
    int64_t low = group_of(cursor->from);
    int64_t high = cursor->to.size > 0 ? group_of(cursor->to) : KINDS * GROUPS - 1;
    int64_t step = cursor->reverse ? -1 : 1;
    int64_t at = cursor->has_begun ? (int32_t)cursor->group : cursor->reverse ? high : low;
    cursor->has_begun = true;
    for (; at >= low && at <= high; at += step) {
        struct kind *kind = cursor->buffer->kind[at / GROUPS];
        uint64_t used = kind != NULL ? kind->used[at % GROUPS / 64] : 0;
        if (used >> at % 64 & 1) {
            cursor->group = (uint32_t)at;
            return &kind->group[at % GROUPS];
        }
        int64_t skipped = kind == NULL ? GROUPS - 1 : used == 0 ? 63 : 0;
        at = cursor->reverse ? at & ~skipped : at | skipped;
    }
    return NULL;
}

// write_buffer-3. The caller has both locks, and keeps only order_lock. `group` may be NULL.
static void sort_and_unlock(struct gr_write_buffer *buffer, struct group *group)
{
    struct gr_tree_node *unsorted = group != NULL ? group->unsorted : NULL;
    if (group != NULL) {
        group->unsorted = NULL;
        group->unsorted_count = 0;
    }
    buffer->crowded = buffer->crowded == group ? NULL : buffer->crowded;
    pthread_mutex_unlock(buffer->lock);
    for (struct gr_tree_node *node = unsorted, *next; node != NULL; node = next) {
        next = node->child[0];
        gr_tree_insert(&group->root, node);
    }
}

bool gr_write_buffer_is_crowded(const struct gr_write_buffer *buffer)
{
    return buffer->crowded != NULL;
}

void gr_write_buffer_sort_crowded(struct gr_write_buffer *buffer)
{
    pthread_mutex_lock(&buffer->order_lock);
    pthread_mutex_lock(buffer->lock);
    sort_and_unlock(buffer, buffer->crowded);
    pthread_mutex_unlock(&buffer->order_lock);
}

// Fetches the next rows of one group, of which the batch may show none.
static void refill(struct gr_buffer_cursor *cursor)
{
    struct gr_write_buffer *buffer = cursor->buffer;
    struct collection found = {.cursor = cursor};
    pthread_mutex_lock(&buffer->order_lock);
    pthread_mutex_lock(buffer->lock);
    struct group *group = seek_group(cursor);
    sort_and_unlock(buffer, group);
    if (group != NULL)
        collect(group->root, &found, true, true);
    pthread_mutex_unlock(&buffer->order_lock);

    cursor->has_ended = group == NULL;
    cursor->next = cursor->count = 0;
    if (found.count > 0) {
        pthread_mutex_lock(buffer->lock);
        for (uint32_t i = 0; i < found.count; i++)
            cursor->count += show(found.row[i], cursor->number, &cursor->row[cursor->count]);
        pthread_mutex_unlock(buffer->lock);
    }
    if (found.count == GR_CURSOR_ROWS) {
        cursor->last = key_of(found.row[found.count - 1]);
    } else {
        cursor->last = (struct gr_bytes){};
        cursor->group += cursor->reverse ? UINT32_MAX : 1;
    }
}

const struct gr_row *gr_buffer_cursor_row(struct gr_buffer_cursor *cursor)
{
    while (cursor->next == cursor->count && cursor->buffer != NULL && !cursor->has_ended)
        refill(cursor);
    return cursor->next < cursor->count ? &cursor->row[cursor->next] : NULL;
}

void gr_buffer_cursor_advance(struct gr_buffer_cursor *cursor)
{
    gr_assert(cursor->next < cursor->count);
    cursor->next++;
}
