// Reads the entries and notes of a backup file.
#include "bin/backup/transfer.h"
#include "bin/output.h"

int gr_backup_reader_open(struct gr_backup_reader *reader, struct gr_infile *in)
{
    *reader = (struct gr_backup_reader){.in = in};
    gr_archive_init(&reader->archive);
    return gr_backup_reader_next(reader, NULL, NULL);
}

int gr_backup_reader_next(
    struct gr_backup_reader *reader, const struct gr_filter *filter, const struct gr_visitor *to)
{
    enum gr_archive_record record = gr_archive_read(&reader->archive, &reader->in->input);
    if (record == GR_ARCHIVE_BAD)
        return gr_infile_refuse(reader->in, reader->archive.why);
    reader->has_ended = record == GR_ARCHIVE_END;
    if (record != GR_ARCHIVE_CHUNK || to == NULL)
        return GR_EXIT_OK;
    struct gr_reader in = gr_reader_of(gr_writer_bytes(&reader->archive.entries));
    struct gr_arena arena = {0};
    struct gr_backup_entry entry;
    int code = GR_EXIT_OK;
    while (code == GR_EXIT_OK && gr_backup_entry_read(&in, &arena, &entry)) {
        if (gr_filter_accepts(filter, entry.bucket, entry.key))
            code = to->visit(to->host, &entry);
        gr_arena_clear(&arena);
    }
    gr_arena_deinit(&arena);
    return code;
}

struct gr_bytes gr_backup_note(const struct gr_archive *archive, const char *name)
{
    struct gr_reader in = gr_reader_of(gr_writer_bytes(&archive->notes));
    struct gr_arena arena = {0};
    struct gr_bytes found = {0};
    for (struct gr_archive_note note;
        found.data == NULL && gr_archive_note_read(&in, &arena, &note);)
        if (note.count > 1 && gr_bytes_equal(note.word[0], gr_bytes_text(name)))
            found = note.word[1];
    gr_arena_deinit(&arena);
    return found;
}

int gr_backup_verdict(const struct gr_archive *archive)
{
    struct gr_reader in = gr_reader_of(gr_writer_bytes(&archive->notes));
    struct gr_arena arena = {0};
    int code = GR_EXIT_OK;
    for (struct gr_archive_note note; gr_archive_note_read(&in, &arena, &note);)
        if (note.count > 1 && gr_bytes_equal(note.word[0], GR_WORD("incomplete")))
            code = gr_report(GR_EXIT_ERROR,
                "the backup is incomplete and may lack acknowledged writes: %s",
                gr_text_shown(&arena, note.word[1]));
    gr_arena_deinit(&arena);
    return code;
}
