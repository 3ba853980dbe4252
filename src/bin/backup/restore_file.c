// gramme restore: writes the keys of a backup to a running cluster.
//
//   restore_file-1  Before the first write, the whole file is verified, also against the cluster's limits. It must have
//       something that the options select.
//   restore_file-2  A dry run takes the same steps as the restore. Each step then checks what it needs, and changes nothing.
//   restore_file-3  Whatever the backup has besides keys, and the restore does not apply, is named.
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
    struct gr_settings settings;
    struct gr_bucket_restore buckets;
    uint64_t id;            // of the backup
    uint64_t keys, resumed; // keys that were read; that an earlier run has handled
    uint64_t expired;       // while checking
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
    if (why == NULL && !is_expired && restore->options->dry_run)
        return gr_loader_add(&restore->loader, &entry, false);
    if (why == NULL)
        return GR_EXIT_OK;
    return gr_report(GR_EXIT_ERROR,
        "cannot restore %s: %s\n  Nothing was written. Raise the limit with `gramme cluster set`, or add --settings.",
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

// restore_file-1.
static int check(struct restore *restore)
{
    const struct gr_options *options = restore->options;
    const struct gr_filter *filter = &restore->filter;
    struct gr_backup_reader *reader = &restore->reader;
    if (options->users && gr_backup_note(&reader->archive, "user").data == NULL)
        return gr_report(GR_EXIT_ERROR, "the backup has no users; restore it without --users");
    if (options->settings && gr_backup_note(&reader->archive, "setting").data == NULL)
        return gr_report(
            GR_EXIT_ERROR, "the backup has no settings; restore it without --settings");
    int code = options->users ? gr_users_check(&restore->target) : GR_EXIT_OK;
    if (code == GR_EXIT_OK)
        code = gr_settings_plan(&restore->settings, &restore->target, &reader->archive);
    gr_progress_begin("check", 0, 0);
    while (code == GR_EXIT_OK && !reader->has_ended) {
        code = gr_backup_reader_next(reader, filter, &(struct gr_visitor){check_entry, restore});
        if (code == GR_EXIT_OK)
            gr_progress(gr_cursor_share(reader->archive.cursor), restore->keys);
    }
    bool has_more = filter->match == NULL &&
                    (gr_bucket_restore_has_any(&restore->buckets) ||
                        (filter->bucket.size == 0 && (options->users || options->settings)));
    if (code == GR_EXIT_OK && restore->keys == 0 && !has_more)
        return gr_filter_refuse(filter, "the backup");
    return code != GR_EXIT_OK ? code : gr_loader_flush(&restore->loader);
}

static int load_keys(struct restore *restore)
{
    const struct gr_options *options = restore->options;
    struct gr_backup_reader *reader = &restore->reader;
    restore->keys = 0;
    restore->id = gr_hash64(gr_backup_note(&reader->archive, "id"), 0);
    uint64_t identity = gr_hash64(
        GR_WORD(restore->target.id), restore->id + options->replace + (uint64_t)2 * options->keep);
    if (gr_checkpoint_open(&restore->checkpoint, "restore",
            gr_filter_hash(&restore->filter, identity), options->resume)) {
        restore->resumed = gr_loader_resume(&restore->loader, &restore->checkpoint);
        gr_report(0, "resuming after %llu keys", (unsigned long long)restore->resumed);
    }
    gr_report_on_interrupt("continue with --resume");
    gr_progress_begin("restore", 0, restore->resumed);
    int code = gr_backup_reader_rewind(reader);
    while (code == GR_EXIT_OK && !reader->has_ended)
        code = gr_backup_reader_next(
            reader, &restore->filter, &(struct gr_visitor){load_entry, restore});
    return code != GR_EXIT_OK ? code : gr_loader_flush(&restore->loader);
}

// restore_file-2, restore_file-3.
static int apply(struct restore *restore)
{
    const struct gr_archive *archive = &restore->reader.archive;
    uint64_t *refused = &restore->loader.totals.refused;
    int code = gr_settings_raise_limits(&restore->settings);
    code = code != GR_EXIT_OK ? code : gr_bucket_restore_properties(&restore->buckets);
    if (code == GR_EXIT_OK && !restore->options->dry_run)
        code = load_keys(restore);
    if (code == GR_EXIT_OK) {
        gr_bucket_restore_patterns(&restore->buckets);
        gr_settings_apply(&restore->settings, refused);
    }
    *refused += restore->buckets.refused;
    if (code == GR_EXIT_OK && restore->options->users)
        return gr_users_restore(&restore->target, archive, refused);
    if (code == GR_EXIT_OK && gr_backup_note(archive, "user").data != NULL)
        gr_report(0, "the backup also has users, which only --users restores");
    return code;
}

static int run(struct restore *restore)
{
    const struct gr_options *options = restore->options;
    const struct gr_load_totals *done = &restore->loader.totals;
    int code = gr_loader_prepare(&restore->loader);
    code = code != GR_EXIT_OK ? code : gr_backup_reader_index(&restore->reader, &restore->in);
    code = code != GR_EXIT_OK ? code : check(restore);
    if (code != GR_EXIT_OK)
        return code;
    code = apply(restore);
    const struct gr_total totals[] = {{"restored", done->written}, {"present", done->present},
        {"expired", done->expired}, {"refused", done->refused}, {"different", done->different}};
    const struct gr_total checked[] = {{"loadable", restore->keys - restore->expired},
        {"expired", restore->expired}, {"refused", done->refused}, {"different", done->different}};
    size_t unknown = !restore->loader.compares;
    if (!options->dry_run)
        gr_report_totals(options, stdout, code == GR_EXIT_OK ? "done" : "stopped", totals,
            GR_COUNT(totals) - unknown);
    else if (code == GR_EXIT_OK)
        gr_report_totals(options, stdout, "dry run", checked, GR_COUNT(checked) - unknown);
    if (code != GR_EXIT_OK)
        return options->dry_run
                   ? code
                   : gr_report(code, "the restore is not finished; --resume continues it");
    if (!options->dry_run)
        gr_checkpoint_remove(&restore->checkpoint);
    code = gr_loader_verdict(&restore->loader, "the backup");
    return gr_backup_verdict(&restore->reader.archive) != GR_EXIT_OK ? GR_EXIT_ERROR : code;
}

int gr_verb_restore(const struct gr_options *options, int argc, char **argv)
{
    (void)argc;
    struct restore restore = {.options = options};
    restore.buckets = (struct gr_bucket_restore){
        .target = &restore.target, .filter = &restore.filter, .archive = &restore.reader.archive};
    gr_loader_init(&restore.loader, &restore.target);
    int code = gr_filter_init(&restore.filter, options);
    code = code != GR_EXIT_OK ? code : gr_infile_open(&restore.in, argv[0]);
    code = code != GR_EXIT_OK ? code : gr_target_open(&restore.target, options);
    code = code != GR_EXIT_OK ? code : run(&restore);
    gr_backup_reader_close(&restore.reader);
    gr_loader_deinit(&restore.loader);
    gr_arena_deinit(&restore.settings.arena);
    gr_arena_deinit(&restore.buckets.arena);
    gr_target_close(&restore.target);
    gr_infile_close(&restore.in);
    return code;
}
