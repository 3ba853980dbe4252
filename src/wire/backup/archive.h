// The backup file: a header, compressed chunks of entries, and a trailer
// (docs/internals/backup-format.md).
#ifndef GR_WIRE_BACKUP_ARCHIVE_H
#define GR_WIRE_BACKUP_ARCHIVE_H

#include <openssl/types.h>

#include "core/data/ring.h"
#include "wire/backup/entry.h"
#include "wire/backup/input.h"

enum { GR_ARCHIVE_CHUNK_BYTES = 1 << 20, GR_ARCHIVE_WHY_BYTES = 200 };

// A property of the backup. Its first word is its name. Readers ignore names that they do not know.
struct gr_archive_note {
    const struct gr_bytes *word;
    uint32_t count; // at least 1
};
void gr_archive_note_write(struct gr_writer *notes, const struct gr_bytes *word, uint32_t count);
// False: there are no more. The array of words is in `arena`.
bool gr_archive_note_read(
    struct gr_reader *notes, struct gr_arena *arena, struct gr_archive_note *ret);

// How far a file has been read or written. After reading, the same struct can continue the file.
struct gr_archive {
    EVP_MD_CTX *digest;
    uint64_t size;          // of the file
    uint64_t chunks;        // and their totals:
    uint64_t keys;          // entries that do not continue another
    uint64_t bytes;         // of entries, uncompressed
    gr_cursor cursor;       // all keys below it are in the chunks
    bool is_resumable;      // no key at or above `cursor` is
    bool amends;            // the latest chunk is an amendment (archive-4)
    struct gr_writer notes; // of the header and all later records
    // Of the reader.
    struct gr_writer record, entries, open_key;
    char why[GR_ARCHIVE_WHY_BYTES];
};
void gr_archive_init(struct gr_archive *archive);
void gr_archive_deinit(struct gr_archive *archive);

// Each of these appends one record to `out`, and adds `notes` to those of the file.
void gr_archive_write_header(
    struct gr_archive *archive, struct gr_writer *out, struct gr_bytes notes);
struct gr_archive_chunk {
    struct gr_bytes entries, notes;
    uint64_t keys;
    gr_cursor cursor;
    bool is_resumable;
    bool amends;
};
void gr_archive_write_chunk(
    struct gr_archive *archive, struct gr_writer *out, const struct gr_archive_chunk *chunk);
void gr_archive_write_trailer(
    struct gr_archive *archive, struct gr_writer *out, struct gr_bytes notes);

enum gr_archive_record {
    GR_ARCHIVE_HEADER,
    GR_ARCHIVE_CHUNK, // archive->entries has its entries, which are all valid
    GR_ARCHIVE_END,   // the trailer matches, and nothing follows it
    GR_ARCHIVE_BAD,   // archive->why says where and why
};
// Reads and verifies the next record.
enum gr_archive_record gr_archive_read(struct gr_archive *archive, const struct gr_input *input);

#endif
