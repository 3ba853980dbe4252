// Reads the entries and notes of a backup file.
//
//   reader-1  A key is visited once, with its last amendment if it has any. Amendments are at the end of the file, so the
//       file is read once before any entry is visited. A pipe is stored in a temporary file for that.
//
// Owns: the names of the amended keys.
#include "bin/backup/transfer.h"
#include "bin/output.h"

int gr_backup_reader_open(struct gr_backup_reader *reader, struct gr_infile *in)
{
    *reader = (struct gr_backup_reader){.in = in};
    gr_archive_init(&reader->archive);
    return gr_backup_reader_next(reader, NULL, NULL);
}

void gr_backup_reader_close(struct gr_backup_reader *reader)
{
    gr_archive_deinit(&reader->archive);
    gr_keyset_clear(&reader->amended);
    gr_infile_close(&reader->copy);
}

int gr_backup_reader_rewind(struct gr_backup_reader *reader)
{
    for (struct gr_keyset_item *at = NULL; (at = gr_keyset_next(&reader->amended, at)) != NULL;)
        at->number[1] = 0;
    gr_archive_deinit(&reader->archive);
    gr_archive_init(&reader->archive);
    int code = gr_infile_rewind(reader->in);
    return code != GR_EXIT_OK ? code : gr_backup_reader_next(reader, NULL, NULL);
}

static int visit_entries(struct gr_backup_reader *reader, const struct gr_visitor *to)
{
    struct gr_reader in = gr_reader_of(gr_writer_bytes(&reader->archive.entries));
    struct gr_arena arena = {0};
    struct gr_backup_entry entry;
    int code = GR_EXIT_OK;
    while (code == GR_EXIT_OK && gr_backup_entry_read(&in, &arena, &entry)) {
        code = to->visit(to->host, &entry);
        gr_arena_clear(&arena);
    }
    gr_arena_deinit(&arena);
    return code;
}

static int count_amendment(void *host, const struct gr_backup_entry *entry)
{
    struct gr_backup_reader *reader = host;
    gr_keyset_add(&reader->amended, entry->bucket, entry->key)->number[0] += !entry->continues;
    return GR_EXIT_OK;
}

// reader-1.
int gr_backup_reader_index(struct gr_backup_reader *reader, struct gr_infile *in)
{
    *reader = (struct gr_backup_reader){.in = in->size > 0 ? in : &reader->copy};
    int code = in->size > 0 ? GR_EXIT_OK : gr_infile_spool(in, &reader->copy);
    code = code != GR_EXIT_OK ? code : gr_backup_reader_rewind(reader);
    gr_progress_begin("verify", 0, 0);
    while (code == GR_EXIT_OK && (code = gr_backup_reader_next(reader, NULL, NULL)) == GR_EXIT_OK &&
           !reader->has_ended) {
        if (reader->archive.amends)
            code = visit_entries(reader, &(struct gr_visitor){count_amendment, reader});
        gr_progress(gr_cursor_share(reader->archive.cursor), reader->archive.keys);
    }
    return code != GR_EXIT_OK ? code : gr_backup_reader_rewind(reader);
}

struct selection {
    struct gr_backup_reader *reader;
    const struct gr_filter *filter;
    const struct gr_visitor *to;
};

// reader-1.
static int select_entry(void *host, const struct gr_backup_entry *entry)
{
    const struct selection *selection = host;
    struct gr_backup_reader *reader = selection->reader;
    if (!entry->continues && reader->amended.order.count > 0) {
        struct gr_key key = gr_key_make(entry->bucket, entry->key);
        struct gr_keyset_item *item = gr_keyset_find(&reader->amended, &key);
        reader->drops_parts =
            item != NULL && (!reader->archive.amends || ++item->number[1] < item->number[0]);
    }
    return reader->drops_parts || !gr_filter_accepts(selection->filter, entry->bucket, entry->key)
               ? GR_EXIT_OK
               : selection->to->visit(selection->to->host, entry);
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
    return visit_entries(
        reader, &(struct gr_visitor){select_entry, &(struct selection){reader, filter, to}});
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
    struct gr_bytes commits = gr_backup_note(archive, "commits");
    if (commits.data != NULL)
        gr_report(0,
            "warning: transactions on several keys committed during the backup, and each can be in it partly (%s counted)",
            gr_text_shown(&arena, commits));
    gr_arena_deinit(&arena);
    return code;
}
