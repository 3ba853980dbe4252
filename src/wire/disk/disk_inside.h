// Internal declarations shared by the disk row codecs (disk.c, disk_read.c, disk_folder.c).
#ifndef GR_WIRE_DISK_INSIDE_H
#define GR_WIRE_DISK_INSIDE_H

#include "base/hash.h"
#include "wire/disk/disk.h"

enum {
    DOT_BYTES = 8 + 8 + 8,
    VALUE_HEAD_BYTES = 1 + 4, // format, sum
    MINUTE_MS = 60000,
};

// disk-1.
static inline uint32_t gr_disk_sum(struct gr_bytes row_key, uint8_t format, struct gr_bytes content)
{
    return (uint32_t)gr_hash64(content, gr_hash64(row_key, format));
}

// Hands over a row whose value is that record. `value` is room to write it in.
void gr_disk_put_record(struct gr_writer *value, struct gr_bytes row_key,
    const struct gr_record *record, const struct gr_disk_sink *sink);
// The value of such a row, whatever its key says. GR_ERR_CORRUPT: it is none.
GR_MUST_USE enum gr_err gr_disk_take_record(struct gr_bytes row_key, struct gr_bytes value,
    bool bare, struct gr_arena *arena, struct gr_record *ret);
// The rows of the elements that a write changes.
void gr_disk_write_elements(
    struct gr_writer *value, const struct gr_store_write *w, const struct gr_disk_sink *sink);

#endif
