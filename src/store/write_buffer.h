// The write buffer (§6.1): the rows that one generation of the redo log has changed. Private to the store.
#ifndef GR_STORE_WRITE_BUFFER_H
#define GR_STORE_WRITE_BUFFER_H

#include <pthread.h>

#include "base/bytes.h"

// A change of a row, as RocksDB stores it. The numbers are in the redo log.
struct gr_row {
    enum gr_row_kind {
        GR_ROW_PUT = 1,
        GR_ROW_DELETE = 2,
        GR_ROW_HEADER = 3, // a merge operand (split.h)
    } kind;
    struct gr_bytes key, value;
};

// A list of rows is `kind:u8 key:block value:block` for each.
void gr_row_write(struct gr_writer *out, struct gr_row row);
// False at the end, and for malformed bytes, which make `in` bad.
bool gr_row_read(struct gr_reader *in, struct gr_row *ret);

struct gr_write_buffer;

// `lock` outlives the buffer. The caller holds it for all functions but those of a cursor.
struct gr_write_buffer *gr_write_buffer_new(pthread_mutex_t *lock);
// The caller of gr_write_buffer_new has the first reference. NULL is allowed.
void gr_write_buffer_refer(struct gr_write_buffer *buffer);
// True: that was the last reference. The caller then frees the buffer, which needs no lock.
bool gr_write_buffer_release(struct gr_write_buffer *buffer);
void gr_write_buffer_free(struct gr_write_buffer *buffer);
size_t gr_write_buffer_bytes(const struct gr_write_buffer *buffer); // of memory; 0 if it is empty

// Adds the rows of batch `number`, which is not below an earlier one. False: they are malformed.
bool gr_write_buffer_add(struct gr_write_buffer *buffer, struct gr_bytes rows, uint64_t number);
// The rows as of that batch, which is the latest, stay unchanged until the buffer is freed.
void gr_write_buffer_pin(struct gr_write_buffer *buffer, uint64_t number);
// The row as of that batch. Unless the batch is pinned, the row is valid until the lock is released.
bool gr_write_buffer_find(
    const struct gr_write_buffer *buffer, struct gr_bytes key, uint64_t number, struct gr_row *ret);

// Many rows of one range wait to be sorted.
bool gr_write_buffer_is_crowded(const struct gr_write_buffer *buffer);
// Sorts those. The caller does not hold the lock.
void gr_write_buffer_sort_crowded(struct gr_write_buffer *buffer);

// Walks the rows of a pinned batch with from <= key < to. An empty `to` means to the end.
enum { GR_CURSOR_ROWS = 32 };
struct gr_buffer_cursor {
    struct gr_write_buffer *buffer; // NULL: there are no rows
    uint64_t number;
    struct gr_bytes from, to; // borrowed
    bool reverse;
    // Private, and zeroed at first.
    bool has_begun, has_ended;
    uint32_t group, next, count;
    struct gr_bytes last; // the key at which the group continues
    struct gr_row row[GR_CURSOR_ROWS];
};

// The current row; NULL at the end.
const struct gr_row *gr_buffer_cursor_row(struct gr_buffer_cursor *cursor);
void gr_buffer_cursor_advance(struct gr_buffer_cursor *cursor);

#endif
