// A backup file. Checksums would stop nearly every mutation, so the input is read in three ways: as a
// file, as a file whose checksums were corrected, and as the entries of a chunk.
#include "base/hash.h"
#include "wire/backup/archive.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { FIRST_RECORD = 15, HEAD_BYTES = 13 };

// Returns the number of entries that begin a key, up to the first malformed one.
static uint64_t check_entries(struct gr_bytes entries, bool must_be_valid)
{
    struct gr_reader in = gr_reader_of(entries);
    struct gr_arena arena = {0};
    struct gr_writer out;
    struct gr_backup_entry entry, again;
    uint64_t keys = 0;
    gr_writer_init(&out, 1 << 30);
    while (gr_reader_left(&in) > 0) {
        bool is_valid = gr_backup_entry_read(&in, &arena, &entry);
        gr_assert(is_valid || !must_be_valid);
        if (!is_valid)
            break;
        gr_writer_clear(&out);
        gr_backup_entry_write(&out, &entry);
        struct gr_reader copy = gr_reader_of(gr_writer_bytes(&out));
        gr_assert(gr_backup_entry_read(&copy, &arena, &again) && gr_reader_done(&copy));
        gr_assert(gr_backup_entry_digest(&entry) == gr_backup_entry_digest(&again));
        keys += !entry.continues;
        gr_arena_clear(&arena);
    }
    gr_writer_deinit(&out);
    gr_arena_deinit(&arena);
    return keys;
}

static bool read_file(struct gr_bytes file)
{
    struct gr_reader memory = gr_reader_of(file);
    struct gr_input input = gr_input_of(&memory);
    struct gr_archive archive;
    enum gr_archive_record record;
    uint64_t keys = 0;
    gr_archive_init(&archive);
    while ((record = gr_archive_read(&archive, &input)) < GR_ARCHIVE_END)
        if (record == GR_ARCHIVE_CHUNK) // An amendment repeats keys (archive-4).
            keys += check_entries(gr_writer_bytes(&archive.entries), true) * !archive.amends;
    gr_assert(keys == archive.keys && (record == GR_ARCHIVE_BAD) == (archive.why[0] != 0));
    gr_assert(record == GR_ARCHIVE_BAD || archive.size == file.size);
    gr_archive_deinit(&archive);
    return record == GR_ARCHIVE_END;
}

static void correct_checksums(struct gr_writer *file)
{
    for (size_t at = FIRST_RECORD; at + HEAD_BYTES <= file->size;) {
        struct gr_reader in = gr_reader_of(gr_bytes(file->data + at + 1, 4));
        size_t size = gr_read_u32(&in);
        if (size > file->size - at - HEAD_BYTES)
            return;
        uint64_t checksum =
            htole64(gr_hash64(gr_bytes(file->data + at + HEAD_BYTES, size), file->data[at]));
        memcpy(file->data + at + 5, &checksum, sizeof checksum);
        at += HEAD_BYTES + size;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct gr_bytes input = gr_bytes(data, size), none = gr_bytes(NULL, 0);
    struct gr_writer file;
    struct gr_archive archive;
    gr_writer_init(&file, 1 << 30);
    (void)read_file(input);
    gr_write_bytes(&file, input);
    correct_checksums(&file);
    (void)read_file(gr_writer_bytes(&file));
    gr_writer_clear(&file);
    gr_archive_init(&archive);
    gr_archive_write_header(&archive, &file, none);
    gr_archive_write_chunk(&archive, &file,
        &(struct gr_archive_chunk){
            input, none, check_entries(input, false), GR_CURSOR_END, true, false});
    gr_archive_write_chunk(&archive, &file,
        &(struct gr_archive_chunk){
            input, none, check_entries(input, false), GR_CURSOR_END, false, true});
    gr_archive_write_trailer(&archive, &file, none);
    if (read_file(gr_writer_bytes(&file))) {
        file.data[gr_hash64(input, 0) % file.size] ^= 1;
        gr_assert(!read_file(gr_writer_bytes(&file)));
    }
    gr_archive_deinit(&archive);
    gr_writer_deinit(&file);
    return 0;
}
