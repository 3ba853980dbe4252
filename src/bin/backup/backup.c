// gramme backup: writes all keys of a running cluster to a file.
//
//   backup-1  The backup is incomplete if a flush of its keys ran, if it has accepted fewer than R replicas,
//       if moved data may be missing (moves_reader.c), or by absent-2.
//   backup-2  Everything that this verdict needs is in the notes of the file, so a resumed backup has it.
//   backup-3  An incomplete backup does not get the requested name, and so replaces no complete one.
//   backup-4  The keys that are read again after the walk become amendments. The moves of an interrupted run are
//       unknown, so a backup is resumed only if there were none.
#include "api/text.h"
#include "base/hash.h"
#include "bin/backup/transfer.h"
#include "bin/output.h"

enum { BUFFER_BYTES_MAX = 128 << 20 };

struct backup {
    const struct gr_options *options;
    struct gr_filter filter;
    struct gr_target target;
    struct gr_outfile out;
    struct gr_archive archive;
    struct gr_walk walk;
    struct gr_writer entries, notes, record; // not yet written
    uint64_t keys;                           // in `entries`
    struct gr_arena arena;
    struct gr_absent absent;
    struct gr_moves_reader moves;
    bool skips_users, skips_settings;
    bool amends; // the walk has ended
    uint32_t absent_noted;
    bool is_quorum_noted;
};

// ---- notes -----------------------------------------------------------------------------------

static void note_text(struct backup *backup, const char *name, struct gr_bytes text)
{
    gr_archive_note_write(&backup->notes, GR_WORDS(GR_WORD(name), text));
}

static struct gr_bytes decimal(struct backup *backup, int64_t number)
{
    char *digits = gr_arena_take(&backup->arena, GR_DECIMAL_BYTES);
    return gr_bytes(digits, gr_decimal(number, digits));
}

// backup-2.
static void note_absent(struct backup *backup)
{
    while (backup->absent_noted < backup->absent.count)
        note_text(backup, "absent", backup->absent.name[backup->absent_noted++]);
    if (backup->target.has_lowered_quorum && !backup->is_quorum_noted)
        note_text(backup, "incomplete", GR_WORD("a partition had fewer than R replicas"));
    backup->is_quorum_noted = backup->target.has_lowered_quorum;
}

static int note_cluster(struct backup *backup)
{
    struct gr_target *target = &backup->target;
    const struct gr_reply *reply = NULL;
    int code = gr_target_call(target, GR_WORDS(GR_WORD("GR.DUMP"), GR_WORD("INFO")), &reply);
    const struct gr_reply *buckets = code == GR_EXIT_OK ? gr_reply_field(reply, "buckets") : NULL;
    for (uint32_t i = 0; buckets != NULL && i < buckets->count; i++) {
        const struct gr_reply *bucket = &buckets->value[i];
        struct gr_bytes *word = gr_arena_array(&backup->arena, struct gr_bytes, bucket->count + 1);
        word[0] = GR_WORD("properties");
        for (uint32_t k = 0; k < bucket->count; k++)
            word[k + 1] = bucket->value[k].text;
        if (backup->filter.bucket.size == 0 ||
            (bucket->count > 0 && gr_bytes_equal(word[1], backup->filter.bucket)))
            gr_archive_note_write(&backup->notes, word, bucket->count + 1);
    }
    for (uint32_t i = 0; i < target->strict.count; i++) {
        const struct gr_pattern *pattern = &target->strict.entry[i];
        if (backup->filter.bucket.size == 0 ||
            gr_bytes_equal(pattern->bucket, backup->filter.bucket))
            gr_archive_note_write(
                &backup->notes, GR_WORDS(GR_WORD("strict"), pattern->bucket, pattern->glob));
    }
    if (code == GR_EXIT_OK && !backup->skips_settings &&
        (code = gr_settings_back_up(target, &backup->notes)) != GR_EXIT_OK)
        return gr_report(code, "cannot read the cluster settings; --skip settings leaves them out");
    if (code == GR_EXIT_OK && !backup->skips_users &&
        (code = gr_users_back_up(target, &backup->notes)) != GR_EXIT_OK)
        return gr_report(code, "cannot read the users; --skip users leaves them out");
    return code;
}

// ---- the verdict -----------------------------------------------------------------------------

static void survey_members(struct backup *backup)
{
    (void)gr_flushes_note(&backup->target, &backup->filter, &backup->notes);
    gr_absent_wait_for_hints(&backup->absent, &backup->target);
    note_absent(backup);
    if (backup->absent.has_timed_out)
        note_text(backup, "incomplete", GR_WORD(GR_ABSENT_TIMEOUT));
}

// backup-1.
static void judge(struct backup *backup)
{
    note_absent(backup);
    const char *flush =
        gr_flushes_check(&backup->target, &backup->filter, gr_writer_bytes(&backup->archive.notes));
    if (flush != NULL)
        note_text(backup, "incomplete", GR_WORD(flush));
    const char *absent = gr_absent_too_many(&backup->absent, &backup->target);
    if (absent != NULL)
        note_text(backup, "incomplete", GR_WORD(absent));
    const char *moved = gr_moves_why_incomplete(&backup->moves);
    if (moved != NULL)
        note_text(backup, "incomplete", GR_WORD(moved));
    char digits[GR_DECIMAL_BYTES];
    if (backup->moves.commits > 0)
        note_text(backup, "commits", gr_bytes(digits, gr_decimal(backup->moves.commits, digits)));
}

// ---- the file --------------------------------------------------------------------------------

static int write_chunk(struct backup *backup, bool is_resumable)
{
    note_absent(backup);
    gr_archive_write_chunk(&backup->archive, &backup->record,
        &(struct gr_archive_chunk){gr_writer_bytes(&backup->entries),
            gr_writer_bytes(&backup->notes), backup->keys, backup->walk.cursor, is_resumable,
            backup->amends});
    gr_writer_clear(&backup->entries);
    gr_writer_clear(&backup->notes);
    backup->keys = 0;
    return gr_outfile_write(&backup->out, &backup->record);
}

// A chunk should end with a page, where the backup can be resumed. Only large keys prevent that.
static int on_entry(void *host, const struct gr_backup_entry *entry)
{
    struct backup *backup = host;
    int code = backup->entries.size >= GR_ARCHIVE_CHUNK_BYTES ? write_chunk(backup, false) : 0;
    gr_backup_entry_write(&backup->entries, entry);
    backup->keys += !entry->continues;
    return code;
}

static int begin(struct backup *backup)
{
    const struct gr_target *target = &backup->target;
    uint64_t id = gr_hash64(GR_WORD(target->id), (uint64_t)gr_target_now(target).ms);
    note_text(backup, "id", decimal(backup, (int64_t)(gr_filter_hash(&backup->filter, id) >> 1)));
    note_text(backup, "cluster", GR_WORD(target->id));
    note_text(backup, "started", decimal(backup, gr_target_now(target).ms));
    if (backup->filter.bucket.size > 0)
        note_text(backup, "bucket", backup->filter.bucket);
    if (backup->filter.match != NULL)
        note_text(backup, "match", GR_WORD(backup->filter.match));
    int code = note_cluster(backup);
    if (code != GR_EXIT_OK)
        return code;
    survey_members(backup);
    gr_archive_write_header(&backup->archive, &backup->record, gr_writer_bytes(&backup->notes));
    gr_writer_clear(&backup->notes);
    code = gr_outfile_truncate(&backup->out, 0);
    return code != GR_EXIT_OK ? code : gr_outfile_write(&backup->out, &backup->record);
}

// Reads the records below `end`. Returns the size up to the last point at which it can be resumed.
static uint64_t read_part(struct gr_infile *in, struct gr_archive *archive, uint64_t end)
{
    uint64_t size = 0;
    while (archive->size < end && gr_archive_read(archive, &in->input) < GR_ARCHIVE_END)
        size = archive->is_resumable ? archive->size : size;
    return size;
}

static int continue_part(struct backup *backup)
{
    const struct gr_archive *archive = &backup->archive;
    const char *match = backup->filter.match;
    if (!gr_bytes_equal(gr_backup_note(archive, "cluster"), GR_WORD(backup->target.id)) ||
        !gr_bytes_equal(gr_backup_note(archive, "bucket"), backup->filter.bucket) ||
        !gr_bytes_equal(gr_backup_note(archive, "match"), GR_WORD(match == NULL ? "" : match)) ||
        (gr_backup_note(archive, "user").data == NULL) != backup->skips_users ||
        (gr_backup_note(archive, "setting").data == NULL) != backup->skips_settings ||
        (gr_backup_note(archive, "pepper_id").data != NULL) != backup->options->passwords)
        return gr_report(GR_EXIT_ERROR,
            "%s is from another cluster or was made with other options; omit --resume to replace it",
            backup->out.part);
    struct gr_wall started = {0};
    (void)gr_decimal_read(gr_backup_note(archive, "started"), &started.ms);
    if (gr_moves_ran_since(&backup->moves, started)) { // backup-4
        gr_report(0, GR_MOVES_START_AGAIN);
        gr_archive_deinit(&backup->archive);
        gr_archive_init(&backup->archive);
        return begin(backup);
    }
    struct gr_reader in = gr_reader_of(gr_writer_bytes(&archive->notes));
    for (struct gr_archive_note note; gr_archive_note_read(&in, &backup->arena, &note);)
        if (note.count == 2 && gr_bytes_equal(note.word[0], GR_WORD("absent")))
            gr_absent_add(&backup->absent, note.word[1]);
    backup->absent_noted = backup->absent.count;
    backup->walk.cursor = archive->cursor;
    gr_report(0, "resuming at %d %%", (int)(100 * gr_cursor_share(archive->cursor)));
    return gr_outfile_truncate(&backup->out, archive->size);
}

static int resume(struct backup *backup)
{
    struct gr_infile in;
    struct gr_archive trial;
    int code = gr_infile_open(&in, backup->out.part);
    gr_archive_init(&trial);
    uint64_t size = code == GR_EXIT_OK ? read_part(&in, &trial, UINT64_MAX) : 0;
    gr_archive_deinit(&trial);
    code = code != GR_EXIT_OK ? code : gr_infile_rewind(&in);
    if (code == GR_EXIT_OK && read_part(&in, &backup->archive, size) != size)
        code = gr_infile_refuse(&in, backup->archive.why);
    gr_infile_close(&in);
    if (code != GR_EXIT_OK || size > 0)
        return code != GR_EXIT_OK ? code : continue_part(backup);
    gr_report(0, "no interrupted backup was found; starting from the beginning");
    return begin(backup);
}

static int finish(struct backup *backup)
{
    const struct gr_archive *archive = &backup->archive;
    judge(backup);
    gr_archive_write_trailer(&backup->archive, &backup->record, gr_writer_bytes(&backup->notes));
    bool is_complete = gr_backup_note(archive, "incomplete").data == NULL;
    int code = gr_outfile_write(&backup->out, &backup->record);
    if (code == GR_EXIT_OK) // backup-3
        code = gr_outfile_commit(&backup->out, is_complete ? "" : ".incomplete");
    if (code != GR_EXIT_OK)
        return code;
    const struct gr_total totals[] = {{"keys", archive->keys}, {"bytes", archive->size}};
    gr_report_totals(backup->options, gr_outfile_console(&backup->out),
        is_complete ? "complete" : "incomplete", totals, GR_COUNT(totals));
    if (!is_complete && backup->out.part[0] != 0)
        gr_report(0, "the backup was saved as %s.incomplete", backup->out.path);
    return gr_backup_verdict(archive);
}

// backup-4.
static int amend(struct backup *backup)
{
    if (gr_moves_end_walk(&backup->moves) == 0)
        return GR_EXIT_OK;
    bool had_timed_out = backup->absent.has_timed_out;
    if (!had_timed_out) // a destination may be on fallback nodes only
        gr_absent_wait_for_hints(&backup->absent, &backup->target);
    if (backup->absent.has_timed_out && !had_timed_out)
        note_text(backup, "incomplete", GR_WORD(GR_ABSENT_TIMEOUT));
    backup->amends = true;
    int code = gr_moves_read_again(&backup->moves, &backup->walk);
    return code != GR_EXIT_OK ? code : write_chunk(backup, false);
}

static int run(struct backup *backup)
{
    struct gr_walk *walk = &backup->walk;
    backup->target.quorum = GR_WALK_PREFERS_R;
    gr_progress_begin("backup", 0, 0);
    gr_moves_open(&backup->moves, &backup->target, &backup->filter);
    int code = backup->options->resume ? resume(backup) : begin(backup);
    if (code != GR_EXIT_OK)
        return code;
    gr_progress_begin("backup", gr_cursor_share(walk->cursor), backup->archive.keys);
    while (code == GR_EXIT_OK && walk->cursor < GR_CURSOR_END) {
        code = gr_walk_page(walk);
        gr_moves_poll(&backup->moves);
        bool is_full = backup->entries.size >= GR_ARCHIVE_CHUNK_BYTES * 3 / 4;
        if (code == GR_EXIT_OK &&
            (is_full || !backup->archive.is_resumable || walk->cursor == GR_CURSOR_END))
            code = write_chunk(backup, true);
        if (code == GR_EXIT_OK)
            gr_progress(gr_cursor_share(walk->cursor), backup->archive.keys + backup->keys);
    }
    code = code != GR_EXIT_OK ? code : amend(backup);
    if (code != GR_EXIT_OK && backup->out.part[0] != 0)
        gr_report(0, "the backup is not finished; --resume continues %s", backup->out.part);
    return code != GR_EXIT_OK ? code : finish(backup);
}

int gr_verb_backup(const struct gr_options *options, int argc, char **argv)
{
    (void)argc;
    static const char *const kinds[] = {"users", "settings", NULL};
    unsigned skips = 0;
    if (gr_filter_skips(options, kinds, &skips) != GR_EXIT_OK)
        return GR_EXIT_USAGE;
    struct backup backup = {
        .options = options, .out.fd = -1, .skips_users = skips & 1, .skips_settings = skips & 2};
    if (backup.skips_users && (options->passwords || options->users))
        return gr_report(GR_EXIT_USAGE, "--skip users excludes --users and --passwords");
    struct gr_writer *buffers[] = {&backup.entries, &backup.notes, &backup.record};
    backup.walk = (struct gr_walk){.target = &backup.target,
        .filter = &backup.filter,
        .to = {on_entry, &backup},
        .absent = &backup.absent};
    gr_archive_init(&backup.archive);
    for (size_t i = 0; i < GR_COUNT(buffers); i++)
        gr_writer_init(buffers[i], BUFFER_BYTES_MAX);
    int code = gr_filter_init(&backup.filter, options);
    code = code != GR_EXIT_OK ? code : gr_outfile_open(&backup.out, argv[0], options->resume);
    code = code != GR_EXIT_OK ? code : gr_target_open(&backup.target, options);
    gr_report_on_interrupt(
        backup.out.part[0] != 0 ? "continue with --resume" : "the output is not a complete backup");
    code = code != GR_EXIT_OK ? code : run(&backup);
    for (size_t i = 0; i < GR_COUNT(buffers); i++)
        gr_writer_deinit(buffers[i]);
    gr_archive_deinit(&backup.archive);
    gr_arena_deinit(&backup.arena);
    gr_arena_deinit(&backup.absent.arena);
    gr_moves_close(&backup.moves);
    gr_target_close(&backup.target);
    gr_outfile_close(&backup.out);
    return code;
}
