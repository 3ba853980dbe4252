// Entries: the values of one key without their history. GR.DUMP returns them, GR.LOAD writes them, and
// a backup stores them.
#ifndef GR_WIRE_BACKUP_ENTRY_H
#define GR_WIRE_BACKUP_ENTRY_H

#include "base/bytes.h"
#include "core/data/section.h"

enum {
    GR_BACKUP_ENTRY_BYTES_MAX = 48 << 20,
    GR_BACKUP_SIBLINGS_MAX = 4096, // merges can exceed GR_SIBLINGS_MAX
    GR_BACKUP_ITEMS_MAX = 1 << 16,
};

// A large collection consists of several entries, its parts. All bytes are borrowed.
struct gr_backup_entry {
    struct gr_bytes bucket, key;
    enum gr_type type; // GR_TYPE_NONE: the key does not exist
    bool continues;    // it is not the first part
    bool has_more;     // it is not the last part
    uint32_t count;    // of siblings or items
    // Of a string, the visible one last. Only origin, expires, has_metadata and value are used.
    const struct gr_sibling *sibling;
    // Of a collection.
    const struct gr_item *item;
    struct gr_origin origin;
    struct gr_wall expires;
};

void gr_backup_entry_write(struct gr_writer *out, const struct gr_backup_entry *entry);
// False: it is malformed. The arrays of *ret are in `arena`.
bool gr_backup_entry_read(
    struct gr_reader *in, struct gr_arena *arena, struct gr_backup_entry *ret);
// None of its values is left at that time.
bool gr_backup_entry_is_expired(const struct gr_backup_entry *entry, struct gr_wall now);
// The digests of all parts add up to a number that depends only on the type, values and expiry times.
uint64_t gr_backup_entry_digest(const struct gr_backup_entry *entry);

#endif
