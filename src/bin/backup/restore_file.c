// gramme restore: writes the keys of a backup to a running cluster.
//
//   restore_file-1  A regular file is verified completely before the first write, also against the
//       cluster's limits. A pipe is verified chunk by chunk.
//   restore_file-2  Without --replace, a bucket gets its properties only if it has none.
//   restore_file-3  Whatever the backup has besides keys, and the restore does not apply, is named.
//   restore_file-4  The patterns of strict keys are added after the keys, because ordinary writes are faster and can be
//       larger. With --match they are only named, because they would affect other keys.
#include "base/hash.h"
#include "bin/backup/transfer.h"
#include "bin/output.h"

struct restore {
    const struct gr_options *options;
    struct gr_filter filter;
    struct gr_target target;
    struct gr_infile in;
    struct gr_backup_reader reader;
    struct gr_loader loader;
    struct gr_checkpoint checkpoint;
    struct gr_arena arena;
    uint64_t id;                 // of the backup
    uint64_t keys, resumed;      // keys that were read; that an earlier run has handled
    uint64_t expired, too_large; // while checking
};

static int check_entry(void *host, const struct gr_backup_entry *stored)
{
    struct restore *restore = host;
    struct gr_backup_entry entry = *stored;
    entry.bucket = gr_filter_target(&restore->filter, entry.bucket);
    bool is_expired = gr_backup_entry_is_expired(&entry, gr_target_now(&restore->target));
    const char *why = is_expired ? NULL : gr_target_refuses(&restore->target, &entry);
    restore->keys += !entry.continues;
    restore->expired += !entry.continues && is_expired;
    // No setting raises the limit of strict keys. The loader refuses only that key.
    bool is_too_large = why == gr_err_info(GR_ERR_LIMIT_STRICT)->text;
    if (is_too_large && restore->options->dry_run) {
        restore->too_large += !entry.continues;
        gr_report(0, "cannot restore %s: %s", gr_report_key(entry.bucket, entry.key), why);
    }
    if (why == NULL || is_too_large)
        return GR_EXIT_OK;
    return gr_report(GR_EXIT_ERROR,
        "cannot restore %s: %s\n  Nothing was written. Raise the limit with `gramme cluster set`.",
        gr_report_key(entry.bucket, entry.key), why);
}

static int load_entry(void *host, const struct gr_backup_entry *stored)
{
    struct restore *restore = host;
    struct gr_backup_entry entry = *stored;
    int code = GR_EXIT_OK;
    if (!entry.continues && restore->keys > restore->resumed &&
        gr_checkpoint_is_due(&restore->checkpoint))
        code = gr_loader_save(&restore->loader, &restore->checkpoint, restore->keys);
    restore->keys += !entry.continues;
    if (code != GR_EXIT_OK || restore->keys <= restore->resumed)
        return code;
    entry.bucket = gr_filter_target(&restore->filter, entry.bucket);
    entry.origin.id.run = restore->id; // restore-5
    gr_progress(gr_cursor_share(restore->reader.archive.cursor), restore->keys);
    return gr_loader_add(&restore->loader, &entry, restore->options->replace);
}

static int check(struct restore *restore)
{
    struct gr_backup_reader *reader = &restore->reader;
    int code = GR_EXIT_OK;
    gr_progress_begin("verify", 0, 0);
    while (code == GR_EXIT_OK && !reader->has_ended) {
        code = gr_backup_reader_next(
            reader, &restore->filter, &(struct gr_visitor){check_entry, restore});
        if (code == GR_EXIT_OK)
            gr_progress(gr_cursor_share(reader->archive.cursor), restore->keys);
    }
    return code;
}

// The name and the properties of a bucket, or NULL if it has none. `info` is the reply to GR.DUMP INFO.
static const struct gr_reply *find_bucket(const struct gr_reply *info, struct gr_bytes name)
{
    const struct gr_reply *list = gr_reply_field(info, "buckets");
    for (uint32_t i = 0; list != NULL && i < list->count; i++)
        if (list->value[i].count > 0 && gr_bytes_equal(list->value[i].value[0].text, name))
            return &list->value[i];
    return NULL;
}

// restore_file-2. The note's words are the name of a bucket and its properties.
static int apply_properties(struct restore *restore, const struct gr_archive_note *note)
{
    struct gr_target *target = &restore->target;
    struct gr_bytes *word = gr_arena_array(&restore->arena, struct gr_bytes, note->count + 1);
    struct gr_bytes name = gr_filter_target(&restore->filter, note->word[1]);
    const char *shown = gr_text_shown(&restore->arena, name);
    const struct gr_reply *reply = NULL;
    int code = gr_target_call(target, GR_WORDS(GR_WORD("GR.DUMP"), GR_WORD("INFO")), &reply);
    const struct gr_reply *now = code == GR_EXIT_OK ? find_bucket(reply, name) : NULL;
    bool is_same = now != NULL && now->count + 1 == note->count;
    for (uint32_t i = 1; is_same && i < now->count; i++)
        is_same = gr_bytes_equal(now->value[i].text, note->word[i + 1]);
    if (code != GR_EXIT_OK || is_same)
        return code;
    if (now != NULL && !restore->options->replace)
        return gr_report(
            0, "kept the properties of bucket '%s', which differ from the backup", shown);
    if (now != NULL)
        code =
            gr_target_call(target, GR_WORDS(GR_WORD("GR.BUCKET"), GR_WORD("RESET"), name), &reply);
    word[0] = GR_WORD("GR.BUCKET");
    word[1] = GR_WORD("SET");
    word[2] = name;
    memcpy(word + 3, note->word + 2, (note->count - 2) * sizeof *word);
    if (code == GR_EXIT_OK && gr_target_call(target, word, note->count + 1, &reply) != GR_EXIT_OK) {
        restore->loader.totals.refused++;
        gr_report(0, "refused the properties of bucket '%s'", shown);
    }
    return code;
}

// restore_file-3. A user who may not read the settings can still restore.
static void compare_setting(struct restore *restore, struct gr_bytes name, struct gr_bytes saved)
{
    struct gr_arena *arena = &restore->arena;
    const struct gr_reply *all = gr_pipe_call(
        &restore->target.lane[0], GR_WORDS(GR_WORD("GR.CLUSTER"), GR_WORD("SETTINGS")));
    for (uint32_t i = 0; all != NULL && i < all->count; i++) {
        const struct gr_reply *its_name = gr_reply_field(&all->value[i], "name");
        const struct gr_reply *value = gr_reply_field(&all->value[i], "value");
        if (its_name != NULL && value != NULL && gr_bytes_equal(its_name->text, name) &&
            !gr_bytes_equal(value->text, saved))
            gr_report(0, "kept the cluster setting %s = %s; the backup has %s",
                gr_text_shown(arena, name), gr_text_shown(arena, value->text),
                gr_text_shown(arena, saved));
    }
}

static int apply_notes(struct restore *restore)
{
    const struct gr_archive *archive = &restore->reader.archive;
    struct gr_reader in = gr_reader_of(gr_writer_bytes(&archive->notes));
    struct gr_bytes only = restore->filter.bucket;
    struct gr_archive_note note;
    int code = GR_EXIT_OK;
    while (code == GR_EXIT_OK && gr_archive_note_read(&in, &restore->arena, &note)) {
        if (note.count == 3 && gr_bytes_equal(note.word[0], GR_WORD("setting")))
            compare_setting(restore, note.word[1], note.word[2]);
        if (note.count > 1 && gr_bytes_equal(note.word[0], GR_WORD("properties")) &&
            (only.size == 0 || gr_bytes_equal(only, note.word[1])))
            code = apply_properties(restore, &note);
    }
    if (!restore->options->users && gr_backup_note(archive, "user").data != NULL)
        gr_report(0, "the backup also has users, which only --users restores");
    return code;
}

static bool is_pattern(const struct restore *restore, const struct gr_archive_note *note)
{
    struct gr_bytes only = restore->filter.bucket;
    return note->count == 3 && gr_bytes_equal(note->word[0], GR_WORD("strict")) &&
           (only.size == 0 || gr_bytes_equal(only, note->word[1]));
}

// One command sets all patterns of the bucket, because each command waits for every member.
static void apply_patterns_of(struct restore *restore, struct gr_bytes bucket)
{
    struct gr_reader in = gr_reader_of(gr_writer_bytes(&restore->reader.archive.notes));
    struct gr_bytes word[3 + 2 * GR_PATTERNS_MAX] = {
        GR_WORD("GR.BUCKET"), GR_WORD("SET"), gr_filter_target(&restore->filter, bucket)};
    size_t count = 3;
    struct gr_archive_note note;
    while (count < GR_COUNT(word) && gr_archive_note_read(&in, &restore->arena, &note)) {
        if (is_pattern(restore, &note) && gr_bytes_equal(note.word[1], bucket)) {
            word[count++] = note.word[0];
            word[count++] = note.word[2];
        }
    }
    const struct gr_reply *reply = NULL;
    bool is_set = gr_target_call(&restore->target, word, count, &reply) == GR_EXIT_OK;
    for (size_t i = 4; i < count && is_set; i += 2)
        gr_report(0, "the keys '%s' of bucket '%s' are strict, as in the backup",
            gr_text_shown(&restore->arena, word[i]), gr_text_shown(&restore->arena, word[2]));
    if (is_set)
        return;
    restore->loader.totals.refused++;
    gr_report(0, "refused the strict patterns of bucket '%s'; restore again to set them",
        gr_text_shown(&restore->arena, word[2]));
}

// restore_file-4.
static void apply_patterns(struct restore *restore)
{
    struct gr_reader in = gr_reader_of(gr_writer_bytes(&restore->reader.archive.notes));
    struct gr_bytes done[GR_PATTERNS_MAX];
    size_t count = 0;
    for (struct gr_archive_note note; gr_archive_note_read(&in, &restore->arena, &note);) {
        bool is_new = is_pattern(restore, &note);
        if (is_new && restore->filter.match != NULL) {
            gr_report(0, "the backup also has patterns of strict keys, which --match leaves out");
            return;
        }
        for (size_t i = 0; i < count && is_new; i++)
            is_new = !gr_bytes_equal(done[i], note.word[1]);
        if (is_new)
            apply_patterns_of(restore, note.word[1]);
        if (is_new && count < GR_COUNT(done))
            done[count++] = note.word[1];
    }
}

static int load(struct restore *restore)
{
    const struct gr_options *options = restore->options;
    struct gr_backup_reader *reader = &restore->reader;
    restore->keys = 0;
    restore->id = gr_hash64(gr_backup_note(&reader->archive, "id"), 0);
    uint64_t identity = gr_hash64(GR_WORD(restore->target.id), restore->id + options->replace);
    if (gr_checkpoint_open(&restore->checkpoint, "restore",
            gr_filter_hash(&restore->filter, identity), options->resume)) {
        restore->resumed = gr_loader_resume(&restore->loader, &restore->checkpoint);
        gr_report(0, "resuming after %llu keys", (unsigned long long)restore->resumed);
    }
    gr_report_on_interrupt("continue with --resume");
    gr_progress_begin("restore", 0, restore->resumed);
    int code = apply_notes(restore);
    while (code == GR_EXIT_OK && !reader->has_ended)
        code = gr_backup_reader_next(
            reader, &restore->filter, &(struct gr_visitor){load_entry, restore});
    code = code != GR_EXIT_OK ? code : gr_loader_flush(&restore->loader);
    if (code == GR_EXIT_OK)
        apply_patterns(restore);
    if (code == GR_EXIT_OK && options->users)
        code =
            gr_users_restore(&restore->target, &reader->archive, &restore->loader.totals.refused);
    const struct gr_load_totals *done = &restore->loader.totals;
    const struct gr_total totals[] = {{"restored", done->written}, {"present", done->present},
        {"expired", done->expired}, {"refused", done->refused}};
    gr_report_totals(
        options, stdout, code == GR_EXIT_OK ? "done" : "stopped", totals, GR_COUNT(totals));
    if (code != GR_EXIT_OK)
        return gr_report(code, "the restore is not finished; --resume continues it");
    gr_checkpoint_remove(&restore->checkpoint);
    return done->refused > 0 ? GR_EXIT_ERROR : GR_EXIT_OK;
}

static int run(struct restore *restore)
{
    const struct gr_options *options = restore->options;
    struct gr_backup_reader *reader = &restore->reader;
    bool checks = restore->in.size > 0 || options->dry_run; // restore_file-1
    int code = gr_backup_reader_open(reader, &restore->in);
    if (code == GR_EXIT_OK && options->users &&
        gr_backup_note(&reader->archive, "user").data == NULL)
        return gr_report(GR_EXIT_ERROR, "the backup has no users; it was made without --users");
    code = code != GR_EXIT_OK || !checks ? code : check(restore);
    if (code == GR_EXIT_OK && options->dry_run) {
        const struct gr_total totals[] = {
            {"loadable", restore->keys - restore->expired - restore->too_large},
            {"expired", restore->expired}};
        gr_report_totals(options, stdout, "dry run", totals, GR_COUNT(totals));
        code = gr_backup_verdict(&reader->archive);
        return code == GR_EXIT_OK && restore->too_large > 0 ? GR_EXIT_ERROR : code;
    }
    if (code == GR_EXIT_OK && checks && (code = gr_infile_rewind(&restore->in)) == GR_EXIT_OK) {
        gr_archive_deinit(&reader->archive);
        code = gr_backup_reader_open(reader, &restore->in);
    }
    code = code != GR_EXIT_OK ? code : load(restore);
    int verdict = reader->has_ended ? gr_backup_verdict(&reader->archive) : GR_EXIT_OK;
    return code != GR_EXIT_OK ? code : verdict;
}

int gr_verb_restore(const struct gr_options *options, int argc, char **argv)
{
    (void)argc;
    struct restore restore = {.options = options};
    gr_loader_init(&restore.loader, &restore.target);
    int code = gr_filter_init(&restore.filter, options);
    code = code != GR_EXIT_OK ? code : gr_infile_open(&restore.in, argv[0]);
    code = code != GR_EXIT_OK ? code : gr_target_open(&restore.target, options);
    code = code != GR_EXIT_OK ? code : run(&restore);
    gr_archive_deinit(&restore.reader.archive);
    gr_loader_deinit(&restore.loader);
    gr_arena_deinit(&restore.arena);
    gr_target_close(&restore.target);
    gr_infile_close(&restore.in);
    return code;
}
