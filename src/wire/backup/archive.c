// Writes and verifies the records of a backup file.
//
//   archive-1  Nothing of a record is used before its checksum matches. A chunk is returned only after
//       all its entries were decoded.
//   archive-2  Each chunk begins at the cursor where the previous one ended, and the last one ends at the
//       end of the key space. The parts of a key follow each other.
//   archive-3  A file is complete only with its trailer, which has the totals and the SHA-256 of all
//       bytes before that digest.
//   archive-4  Amendments are chunks that follow the last one. Their keys replace earlier entries, and are not counted
//       in the totals.
//
// Owns: the buffers of struct gr_archive. Limits: RECORD_BYTES_MAX of a record, NOTES_BYTES_MAX of all
// notes.
#include "wire/backup/archive.h"

#include <inttypes.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <zstd.h>

#include "base/hash.h"

enum {
    FORMAT = 1,
    HEAD_BYTES = 13, // kind, size and checksum
    DIGEST_BYTES = 32,
    ENTRIES_BYTES_MAX = GR_ARCHIVE_CHUNK_BYTES + GR_BACKUP_ENTRY_BYTES_MAX,
    NOTES_BYTES_MAX = 8 << 20,
    RECORD_BYTES_MAX = 60 << 20,
    LEVEL = 1,
};
enum kind { HEADER = 'H', CHUNK = 'C', AMENDMENT = 'A', TRAILER = 'T' };

static const char magic[] = "GRAMME-BACKUP\n";
enum { MAGIC_BYTES = sizeof magic - 1 };

void gr_archive_init(struct gr_archive *archive)
{
    *archive = (struct gr_archive){.digest = EVP_MD_CTX_new(), .is_resumable = true};
    gr_assert(archive->digest != NULL && EVP_DigestInit_ex(archive->digest, EVP_sha256(), NULL));
    gr_writer_init(&archive->notes, NOTES_BYTES_MAX);
    gr_writer_init(&archive->record, RECORD_BYTES_MAX + 1);
    gr_writer_init(&archive->entries, ENTRIES_BYTES_MAX + 1);
    gr_writer_init(&archive->open_key, GR_BUCKET_BYTES_MAX + GR_KEY_BYTES_MAX + 16);
}

void gr_archive_deinit(struct gr_archive *archive)
{
    EVP_MD_CTX_free(archive->digest);
    gr_writer_deinit(&archive->notes);
    gr_writer_deinit(&archive->record);
    gr_writer_deinit(&archive->entries);
    gr_writer_deinit(&archive->open_key);
}

static void pass(struct gr_archive *archive, struct gr_bytes bytes)
{
    gr_assert(EVP_DigestUpdate(archive->digest, bytes.data, bytes.size));
    archive->size += bytes.size;
}

static void finish_digest(struct gr_archive *archive, uint8_t ret[DIGEST_BYTES])
{
    gr_assert(EVP_DigestFinal_ex(archive->digest, ret, NULL));
    archive->size += DIGEST_BYTES;
}

// ---- notes -----------------------------------------------------------------------------------

void gr_archive_note_write(struct gr_writer *notes, const struct gr_bytes *word, uint32_t count)
{
    gr_assert(count > 0);
    gr_write_varint(notes, count);
    for (uint32_t i = 0; i < count; i++)
        gr_write_block(notes, word[i]);
}

bool gr_archive_note_read(
    struct gr_reader *notes, struct gr_arena *arena, struct gr_archive_note *ret)
{
    if (gr_reader_left(notes) == 0)
        return false;
    uint64_t count = gr_read_varint(notes);
    if (count == 0 || count > gr_reader_left(notes) || count > UINT16_MAX) {
        gr_reader_fail(notes);
        return false;
    }
    struct gr_bytes *word = gr_arena_array(arena, struct gr_bytes, count);
    for (uint32_t i = 0; i < count; i++)
        word[i] = gr_read_block(notes, NOTES_BYTES_MAX);
    *ret = (struct gr_archive_note){word, (uint32_t)count};
    return !notes->bad;
}

// ---- writing ---------------------------------------------------------------------------------

// Returns the position of the record in `out`.
static size_t begin_record(struct gr_archive *archive, struct gr_writer *out, struct gr_bytes notes)
{
    static const uint8_t head[HEAD_BYTES];
    size_t start = out->size;
    gr_write_bytes(out, gr_bytes(head, sizeof head));
    gr_write_block(out, notes);
    gr_write_bytes(&archive->notes, notes);
    return start;
}

static void end_record(
    struct gr_archive *archive, struct gr_writer *out, size_t start, uint8_t kind)
{
    gr_assert(!out->bad && !archive->notes.bad);
    struct gr_bytes body = gr_bytes(out->data + start + HEAD_BYTES, out->size - start - HEAD_BYTES);
    gr_assert(body.size <= RECORD_BYTES_MAX);
    uint32_t size = htole32((uint32_t)body.size);
    uint64_t checksum = htole64(gr_hash64(body, kind));
    out->data[start] = kind;
    memcpy(out->data + start + 1, &size, sizeof size);
    memcpy(out->data + start + 1 + sizeof size, &checksum, sizeof checksum);
    pass(archive, gr_bytes(out->data + start, out->size - start));
}

void gr_archive_write_header(
    struct gr_archive *archive, struct gr_writer *out, struct gr_bytes notes)
{
    gr_assert(archive->size == 0);
    gr_write_bytes(out, gr_bytes(magic, MAGIC_BYTES));
    gr_write_u8(out, FORMAT);
    pass(archive, gr_bytes(out->data + out->size - MAGIC_BYTES - 1, MAGIC_BYTES + 1));
    end_record(archive, out, begin_record(archive, out, notes), HEADER);
}

void gr_archive_write_chunk(
    struct gr_archive *archive, struct gr_writer *out, const struct gr_archive_chunk *chunk)
{
    gr_assert(chunk->entries.size <= ENTRIES_BYTES_MAX && chunk->cursor >= archive->cursor);
    gr_assert(!chunk->amends || (archive->cursor == GR_CURSOR_END && !chunk->is_resumable));
    size_t start = begin_record(archive, out, chunk->notes);
    gr_write_varint(out, ++archive->chunks);
    gr_write_varint(out, archive->cursor);
    gr_write_varint(out, chunk->cursor);
    gr_write_u8(out, chunk->is_resumable);
    gr_write_varint(out, chunk->keys);
    gr_write_varint(out, chunk->entries.size);
    size_t room = ZSTD_compressBound(chunk->entries.size);
    uint8_t *to = gr_writer_reserve(out, room);
    gr_assert(to != NULL);
    size_t size = ZSTD_compress(to, room, chunk->entries.data, chunk->entries.size, LEVEL);
    gr_assert(!ZSTD_isError(size));
    out->size += size;
    end_record(archive, out, start, chunk->amends ? AMENDMENT : CHUNK);
    archive->amends = chunk->amends;
    archive->keys += chunk->amends ? 0 : chunk->keys;
    archive->bytes += chunk->entries.size;
    archive->cursor = chunk->cursor;
    archive->is_resumable = chunk->is_resumable;
}

void gr_archive_write_trailer(
    struct gr_archive *archive, struct gr_writer *out, struct gr_bytes notes)
{
    uint8_t digest[DIGEST_BYTES];
    size_t start = begin_record(archive, out, notes);
    gr_write_varint(out, archive->chunks);
    gr_write_varint(out, archive->keys);
    gr_write_varint(out, archive->bytes);
    end_record(archive, out, start, TRAILER);
    finish_digest(archive, digest);
    gr_write_bytes(out, gr_bytes(digest, sizeof digest));
}

// ---- reading ---------------------------------------------------------------------------------

// These functions return NULL, or what is wrong with the record.

static const char *read_notes(struct gr_archive *archive, struct gr_reader *body)
{
    struct gr_bytes notes = gr_read_block(body, NOTES_BYTES_MAX);
    struct gr_reader in = gr_reader_of(notes);
    struct gr_arena arena = {0};
    for (struct gr_archive_note note; gr_archive_note_read(&in, &arena, &note);)
        gr_arena_clear(&arena);
    gr_arena_deinit(&arena);
    gr_write_bytes(&archive->notes, notes);
    return body->bad || in.bad || archive->notes.bad ? "its notes are malformed" : NULL;
}

// archive-2.
static bool follows(struct gr_archive *archive, const struct gr_backup_entry *entry)
{
    struct gr_writer *open = &archive->open_key;
    struct gr_reader in = gr_reader_of(gr_writer_bytes(open));
    if (entry->continues != (open->size > 0))
        return false;
    if (entry->continues && !(gr_read_u8(&in) == entry->type &&
                                gr_bytes_equal(gr_read_block(&in, SIZE_MAX), entry->bucket) &&
                                gr_bytes_equal(gr_read_block(&in, SIZE_MAX), entry->key)))
        return false;
    open->size = 0;
    if (entry->has_more) {
        gr_write_u8(open, (uint8_t)entry->type);
        gr_write_block(open, entry->bucket);
        gr_write_block(open, entry->key);
    }
    return true;
}

static const char *check_entries(struct gr_archive *archive, uint64_t keys)
{
    struct gr_reader in = gr_reader_of(gr_writer_bytes(&archive->entries));
    struct gr_arena arena = {0};
    const char *wrong = NULL;
    while (wrong == NULL && gr_reader_left(&in) > 0) {
        struct gr_backup_entry entry;
        if (!gr_backup_entry_read(&in, &arena, &entry) || entry.type == GR_TYPE_NONE)
            wrong = "an entry is malformed";
        else if (!follows(archive, &entry))
            wrong = "a part of a collection is missing";
        keys -= !entry.continues;
        gr_arena_clear(&arena);
    }
    gr_arena_deinit(&arena);
    return wrong == NULL && keys != 0 ? "its key count is wrong" : wrong;
}

static const char *read_chunk(struct gr_archive *archive, struct gr_reader *body, bool amends)
{
    uint64_t number = gr_read_varint(body), from = gr_read_varint(body), to = gr_read_varint(body);
    bool is_resumable = gr_read_u8(body);
    uint64_t keys = gr_read_varint(body), size = gr_read_varint(body);
    if (body->bad || size > ENTRIES_BYTES_MAX || to < from || to > GR_CURSOR_END)
        return "it is malformed";
    if (number != archive->chunks + 1 || from != archive->cursor ||
        (amends ? from != GR_CURSOR_END || (!archive->amends && archive->open_key.size > 0)
                : archive->amends))
        return "it is missing or out of order"; // archive-2, archive-4
    gr_writer_clear(&archive->entries);
    uint8_t *room = gr_writer_reserve(&archive->entries, size + 1);
    if (ZSTD_decompress(room, size, body->at, gr_reader_left(body)) != size)
        return "it cannot be decompressed";
    archive->entries.size = size;
    const char *wrong = check_entries(archive, keys);
    if (wrong != NULL)
        return wrong;
    archive->chunks++;
    archive->amends = amends;
    archive->keys += amends ? 0 : keys;
    archive->bytes += size;
    archive->cursor = to;
    archive->is_resumable = is_resumable && archive->open_key.size == 0 && !amends;
    return NULL;
}

// archive-3.
static const char *read_trailer(
    struct gr_archive *archive, struct gr_reader *body, const struct gr_input *input)
{
    uint8_t digest[DIGEST_BYTES], stored[DIGEST_BYTES + 1];
    uint64_t chunks = gr_read_varint(body), keys = gr_read_varint(body),
             bytes = gr_read_varint(body);
    if (!gr_reader_done(body) || chunks != archive->chunks || keys != archive->keys ||
        bytes != archive->bytes || archive->cursor != GR_CURSOR_END || archive->open_key.size > 0)
        return "chunks are missing before it";
    finish_digest(archive, digest);
    size_t size = input->read(input->host, stored, sizeof stored);
    if (size != DIGEST_BYTES)
        return size < DIGEST_BYTES ? "the file is truncated" : "other data follows it";
    return memcmp(digest, stored, DIGEST_BYTES) == 0 ? NULL : "the SHA-256 does not match";
}

// archive-1. The body goes to archive->record.
static const char *read_record(
    struct gr_archive *archive, const struct gr_input *input, uint8_t *ret_kind)
{
    uint8_t head[HEAD_BYTES];
    struct gr_reader in = gr_reader_of(gr_bytes(head, input->read(input->host, head, HEAD_BYTES)));
    *ret_kind = gr_read_u8(&in);
    uint32_t size = gr_read_u32(&in);
    uint64_t checksum = gr_read_u64(&in);
    if (in.bad)
        return "the file is truncated";
    if (size > RECORD_BYTES_MAX)
        return "its size is corrupt";
    struct gr_writer *record = &archive->record;
    gr_writer_clear(record);
    while (record->size < size) { // a corrupt size takes no more memory than the input has
        size_t piece = GR_MIN(size - record->size, (size_t)GR_ARCHIVE_CHUNK_BYTES);
        if (input->read(input->host, gr_writer_reserve(record, piece), piece) != piece)
            return "the file is truncated";
        record->size += piece;
    }
    if (gr_hash64(gr_writer_bytes(record), *ret_kind) != checksum)
        return "its checksum does not match";
    pass(archive, gr_bytes(head, sizeof head));
    pass(archive, gr_writer_bytes(record));
    return NULL;
}

static bool read_magic(struct gr_archive *archive, const struct gr_input *input)
{
    uint8_t start[MAGIC_BYTES + 1];
    size_t size = input->read(input->host, start, sizeof start);
    if (size >= 5 && (memcmp(start, "REDIS", 5) == 0 || memcmp(start, "VALKE", 5) == 0))
        snprintf(archive->why, sizeof archive->why,
            "it is an RDB file, not a Gramme backup; load it with `gramme import`");
    else if (size < sizeof start || memcmp(start, magic, MAGIC_BYTES) != 0)
        snprintf(archive->why, sizeof archive->why, "it is %s",
            size == 0 ? "empty" : "not a Gramme backup");
    else if (start[MAGIC_BYTES] != FORMAT)
        snprintf(archive->why, sizeof archive->why,
            "it has backup format %u, and this version of Gramme reads format %d",
            start[MAGIC_BYTES], FORMAT);
    else
        pass(archive, gr_bytes(start, sizeof start));
    return archive->size > 0;
}

enum gr_archive_record gr_archive_read(struct gr_archive *archive, const struct gr_input *input)
{
    bool is_first = archive->size == 0;
    if (is_first && !read_magic(archive, input))
        return GR_ARCHIVE_BAD;
    uint64_t offset = archive->size;
    uint8_t kind;
    const char *wrong = read_record(archive, input, &kind);
    struct gr_reader body = gr_reader_of(gr_writer_bytes(&archive->record));
    bool is_chunk = kind == CHUNK || kind == AMENDMENT;
    if (wrong == NULL && (is_first ? kind != HEADER : !is_chunk && kind != TRAILER))
        wrong = "its kind is unknown";
    if (wrong == NULL)
        wrong = read_notes(archive, &body);
    if (wrong == NULL && !is_first)
        wrong = is_chunk ? read_chunk(archive, &body, kind == AMENDMENT)
                         : read_trailer(archive, &body, input);
    if (wrong == NULL)
        return is_first ? GR_ARCHIVE_HEADER : is_chunk ? GR_ARCHIVE_CHUNK : GR_ARCHIVE_END;
    char name[32];
    snprintf(name, sizeof name, "chunk %" PRIu64, archive->chunks + 1);
    bool is_last = !is_chunk && archive->cursor == GR_CURSOR_END;
    snprintf(archive->why, sizeof archive->why, "%s at byte %" PRIu64 ": %s",
        is_first  ? "the header"
        : is_last ? "the trailer"
                  : name,
        offset, wrong);
    return GR_ARCHIVE_BAD;
}
