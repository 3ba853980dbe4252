// gramme backup verify: checks a backup file, and optionally compares it with a cluster.
//
// The file and the cluster are both read in the order of cursors. A key is remembered with its digests
// until both have passed its cursor. A key with an amendment is remembered until the end.
#include <inttypes.h>
#include <time.h>

#include "bin/backup/keyset.h"
#include "bin/backup/transfer.h"
#include "bin/output.h"

enum side { IN_FILE, IN_CLUSTER };
enum { MISSING, EXTRA, DIFFERENT };

struct verify {
    const struct gr_options *options;
    struct gr_filter filter;
    struct gr_target target;
    struct gr_backup_reader reader;
    struct gr_walk walk;
    struct gr_keyset keys, amended;
    struct gr_arena arena;
    struct gr_total total[5];
};

static int remember(struct verify *verify, enum side side, const struct gr_backup_entry *entry)
{
    if (gr_backup_entry_is_expired(entry, gr_target_now(&verify->target)))
        return GR_EXIT_OK;
    struct gr_key key = gr_key_make(entry->bucket, entry->key);
    bool is_amended = gr_keyset_find(&verify->reader.amended, &key) != NULL;
    struct gr_keyset_item *item =
        gr_keyset_add(is_amended ? &verify->amended : &verify->keys, entry->bucket, entry->key);
    item->number[side] += gr_backup_entry_digest(entry);
    item->flags |= (uint8_t)(1U << side);
    return GR_EXIT_OK;
}

static int on_file_entry(void *host, const struct gr_backup_entry *entry)
{
    return remember(host, IN_FILE, entry);
}

static int on_cluster_entry(void *host, const struct gr_backup_entry *entry)
{
    return remember(host, IN_CLUSTER, entry);
}

static void judge_below(struct verify *verify, struct gr_keyset *keys, gr_cursor end)
{
    struct gr_keyset_item *item = gr_keyset_next(keys, NULL);
    for (struct gr_keyset_item *next; item != NULL; item = next) {
        next = gr_keyset_next(keys, item);
        if (gr_cursor_of(item->key.slot, item->key.hash) >= end)
            continue;
        struct gr_total *total = &verify->total[2 + item->flags - 1];
        if (item->flags - 1 != DIFFERENT || item->number[IN_FILE] != item->number[IN_CLUSTER]) {
            total->count++;
            gr_progress_clear();
            fprintf(verify->options->output == GR_OUTPUT_JSON ? stderr : stdout, "%s %s\n",
                total->name, gr_report_key(item->key.bucket, item->key.key));
        }
        gr_keyset_remove(keys, item);
    }
}

// The cluster is read with the filter that the backup was made with.
static int open_cluster(struct verify *verify)
{
    const struct gr_archive *archive = &verify->reader.archive;
    struct gr_bytes match = gr_backup_note(archive, "match");
    verify->filter.bucket = gr_arena_copy(&verify->arena, gr_backup_note(archive, "bucket"));
    if (match.data != NULL)
        verify->filter.match =
            memcpy(gr_arena_take_zero(&verify->arena, match.size + 1), match.data, match.size);
    verify->walk = (struct gr_walk){
        .target = &verify->target, .filter = &verify->filter, .to = {on_cluster_entry, verify}};
    return gr_target_open(&verify->target, verify->options);
}

static void print_origin(struct verify *verify)
{
    const struct gr_archive *archive = &verify->reader.archive;
    int64_t ms = 0;
    char text[32] = "";
    struct tm parts;
    (void)gr_decimal_read(gr_backup_note(archive, "started"), &ms);
    if (gmtime_r(&(time_t){ms / 1000}, &parts) != NULL)
        strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S", &parts);
    printf("backup of cluster %s, started %s UTC\n",
        gr_text_shown(&verify->arena, gr_backup_note(archive, "cluster")), text);
}

static int run(struct verify *verify)
{
    const struct gr_archive *archive = &verify->reader.archive;
    const struct gr_visitor to = {on_file_entry, verify};
    bool compares = verify->options->against_cluster;
    int code = compares ? open_cluster(verify) : GR_EXIT_OK;
    if (code == GR_EXIT_OK && verify->options->output != GR_OUTPUT_JSON)
        print_origin(verify);
    gr_progress_begin("verify", 0, 0);
    while (code == GR_EXIT_OK && !verify->reader.has_ended) {
        code = gr_backup_reader_next(&verify->reader, &verify->filter, compares ? &to : NULL);
        while (code == GR_EXIT_OK && compares && verify->walk.cursor < archive->cursor &&
               (code = gr_walk_page(&verify->walk)) == GR_EXIT_OK)
            judge_below(verify, &verify->keys, GR_MIN(verify->walk.cursor, archive->cursor));
        if (code == GR_EXIT_OK && compares)
            judge_below(verify, &verify->keys, archive->cursor);
        if (code == GR_EXIT_OK)
            gr_progress(gr_cursor_share(archive->cursor), archive->keys);
    }
    if (code != GR_EXIT_OK)
        return code;
    judge_below(verify, &verify->amended, GR_CURSOR_END);
    struct gr_total *total = verify->total;
    bool differs =
        total[2 + MISSING].count + total[2 + EXTRA].count + total[2 + DIFFERENT].count > 0;
    bool is_complete = gr_backup_note(archive, "incomplete").data == NULL;
    total[0].count = archive->keys;
    total[1].count = archive->size;
    gr_report_totals(verify->options, stdout, is_complete ? "complete" : "incomplete", total,
        compares ? GR_COUNT(verify->total) : 2);
    return gr_backup_verdict(archive) != GR_EXIT_OK || differs ? GR_EXIT_ERROR : GR_EXIT_OK;
}

int gr_verb_backup_verify(const struct gr_options *options, int argc, char **argv)
{
    (void)argc;
    struct verify verify = {.options = options,
        .total = {{"keys", 0}, {"bytes", 0}, {"missing", 0}, {"extra", 0}, {"different", 0}}};
    struct gr_infile in;
    int code = gr_infile_open(&in, argv[0]);
    if (code == GR_EXIT_OK)
        code = (options->against_cluster ? gr_backup_reader_index : gr_backup_reader_open)(
            &verify.reader, &in);
    code = code != GR_EXIT_OK ? code : run(&verify);
    gr_backup_reader_close(&verify.reader);
    gr_keyset_clear(&verify.amended);
    gr_keyset_clear(&verify.keys);
    gr_arena_deinit(&verify.arena);
    gr_target_close(&verify.target);
    gr_infile_close(&in);
    return code;
}
