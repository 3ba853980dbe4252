// gramme export: writes the keys of a cluster or a backup for Redis, as an RDB file or as commands.
//
//   export-1  Redis has no siblings and no metadata. They stop the export unless they are skipped. The visible
//       sibling is then written, and the rest is counted.
//   export-2  A named bucket has no place in Redis. It stops the export unless it is skipped or mapped.
//   export-3  An RDB key begins with its number of elements, so the parts of a collection wait in a
//       temporary file. Those of a list wait in memory, because they must be sorted.
//   export-4  No checkpoint covers pages that may be incomplete, so a resumed export reads them again.
//   export-5  An export is incomplete when a backup would be. It also is if data has moved between keys, because its formats
//       cannot replace a key. An incomplete export does not get the requested name.
#include <inttypes.h>
#include <stdlib.h>
#include <strings.h>
#include <time.h>

#include "base/hash.h"
#include "bin/backup/transfer.h"
#include "wire/backup/rdb.h"

enum { BUFFER_BYTES = 1 << 20, BUFFER_BYTES_MAX = 1 << 30, REDIS_DATABASES = 16 };
// The numbers of a checkpoint.
enum { POSITION, SIZE, CHECKSUM, KEYS, EXPIRED, SKIPPED, SIBLINGS, METADATA };
enum { SKIPS_BUCKETS = 1, SKIPS_SIBLINGS = 2, SKIPS_METADATA = 4 };

struct export {
    const struct gr_options *options;
    bool is_rdb, has_warned;
    unsigned skips;
    struct gr_filter filter;
    struct gr_target target;
    struct gr_absent absent;
    struct gr_moves_reader moves;
    struct gr_writer flushes; // notes of the members' digests
    struct gr_infile in, spool;
    struct gr_backup_reader reader;
    struct gr_outfile out;
    struct gr_checkpoint state;
    struct gr_writer buffer, items;
    // The current key.
    bool drops_parts;
    uint32_t count;
    struct gr_arena arena;
    struct gr_writer list; // of struct gr_item
};

static int flush(struct export *export)
{
    uint64_t *checksum = &export->state.number[CHECKSUM];
    if (export->is_rdb)
        *checksum = gr_rdb_checksum(*checksum, gr_writer_bytes(&export->buffer));
    return gr_outfile_write(&export->out, &export->buffer);
}

// ---- the two formats -------------------------------------------------------------------------

static void write_command(
    struct export *export, const struct gr_bytes *word, size_t count, size_t more)
{
    struct gr_resp resp = {&export->buffer, false};
    gr_resp_array(&resp, count + more);
    for (size_t i = 0; i < count; i++)
        gr_resp_bulk(&resp, word[i]);
}

static void write_commands(
    struct export *export, const struct gr_rdb_key *key, const struct gr_backup_entry *part)
{
    static const char *const name[GR_TYPE_COUNT] = {[GR_TYPE_STRING] = "SET",
        [GR_TYPE_HASH] = "HMSET",
        [GR_TYPE_SET] = "SADD",
        [GR_TYPE_ZSET] = "ZADD",
        [GR_TYPE_LIST] = "RPUSH"};
    struct gr_resp resp = {&export->buffer, false};
    char text[GR_RDB_SCORE_BYTES];
    bool has_name = key->type != GR_TYPE_STRING && key->type != GR_TYPE_LIST;
    bool has_value = key->type != GR_TYPE_SET && key->type != GR_TYPE_ZSET;
    if (!part->continues) {
        struct gr_bytes number = gr_bytes(text, gr_decimal((int64_t)key->database, text));
        write_command(export, GR_WORDS(GR_WORD("SELECT"), number), 0);
    }
    if (!part->continues && key->type != GR_TYPE_STRING)
        write_command(export, GR_WORDS(GR_WORD("DEL"), key->name), 0);
    write_command(export, GR_WORDS(GR_WORD(name[key->type]), key->name),
        (size_t)part->count * (size_t)(has_name + has_value + (key->type == GR_TYPE_ZSET)));
    for (const struct gr_item *item = part->item; item < part->item + part->count; item++) {
        if (key->type == GR_TYPE_ZSET)
            gr_resp_bulk(&resp, gr_rdb_print_score(item->rank, text));
        if (has_name)
            gr_resp_bulk(&resp, item->name);
        if (has_value)
            gr_resp_bulk(&resp, item->value);
    }
    if (!part->has_more && key->expires.ms != 0) {
        struct gr_bytes time = gr_bytes(text, gr_decimal(key->expires.ms, text));
        write_command(export, GR_WORDS(GR_WORD("PEXPIREAT"), key->name, time), 0);
    }
}

static int copy_spool(struct export *export)
{
    struct gr_infile *spool = &export->spool;
    int code = gr_infile_rewind(spool);
    while (code == GR_EXIT_OK && spool->at < spool->size) {
        size_t size = spool->input.read(
            spool, gr_writer_reserve(&export->buffer, BUFFER_BYTES), BUFFER_BYTES);
        export->buffer.size += size;
        code = size == 0 ? gr_infile_refuse(spool, "it is truncated") : flush(export);
    }
    gr_infile_close(spool);
    return code;
}

// export-3.
static int write_rdb(
    struct export *export, const struct gr_rdb_key *key, const struct gr_backup_entry *part)
{
    int code = GR_EXIT_OK;
    export->count = (part->continues ? export->count : 0) + part->count;
    gr_writer_clear(&export->items);
    for (uint32_t i = 0; i < part->count; i++)
        gr_rdb_write_item(&export->items, key->type, &part->item[i]);
    if (part->has_more && !part->continues)
        code = gr_infile_temporary(&export->spool, "a large collection");
    if (part->has_more)
        return code != GR_EXIT_OK
                   ? code
                   : gr_infile_append(&export->spool, gr_writer_bytes(&export->items));
    gr_rdb_write_key(&export->buffer, key, export->count);
    code = part->continues ? copy_spool(export) : GR_EXIT_OK;
    gr_write_bytes(&export->buffer, gr_writer_bytes(&export->items));
    return code;
}

// ---- entries ---------------------------------------------------------------------------------

static int by_position(const void *a, const void *b)
{
    const struct gr_item *first = a, *second = b;
    return gr_position_compare(&(struct gr_position){first->rank, first->name},
        &(struct gr_position){second->rank, second->name});
}

// export-3. True: *part is the whole list now.
static bool gather_list(struct export *export, struct gr_backup_entry *part)
{
    if (!part->continues) {
        gr_arena_clear(&export->arena);
        gr_writer_clear(&export->list);
    }
    for (uint32_t i = 0; i < part->count; i++) {
        struct gr_item item = {gr_arena_copy(&export->arena, part->item[i].name),
            gr_arena_copy(&export->arena, part->item[i].value), part->item[i].rank};
        gr_write_bytes(&export->list, gr_bytes(&item, sizeof item));
    }
    if (part->has_more)
        return false;
    part->continues = false;
    part->count = (uint32_t)(export->list.size / sizeof *part->item);
    part->item = (const void *)export->list.data;
    qsort(export->list.data, part->count, sizeof *part->item, by_position);
    return true;
}

// For the first part of a key. Sets drops_parts if it is left out.
static int admit(
    struct export *export, const struct gr_backup_entry *entry, const struct gr_rdb_key *key)
{
    uint64_t *number = export->state.number;
    export->drops_parts = true;
    if (key->expires.ms != 0 && key->expires.ms <= gr_target_now(&export->target).ms) {
        number[EXPIRED]++;
        return GR_EXIT_OK;
    }
    if (key->database == GR_DATABASE_NAMED) { // export-2
        number[SKIPPED]++;
        return export->skips & SKIPS_BUCKETS
                   ? GR_EXIT_OK
                   : gr_report(GR_EXIT_ERROR,
                         "cannot export %s: Redis has no named buckets\n  Export a bucket with "
                         "--bucket NAME --into-db N, or leave them out with --skip bucket.",
                         gr_report_key(entry->bucket, entry->key));
    }
    if (key->database >= REDIS_DATABASES && !export->has_warned)
        export->has_warned = !gr_report(0,
            "warning: database %u is used; Redis must be configured "
            "with more than its default of 16 databases",
            (unsigned)key->database);
    uint32_t siblings = 0; // export-1
    for (uint32_t i = 0; entry->type == GR_TYPE_STRING && i + 1 < entry->count; i++)
        siblings += !gr_sibling_due(&entry->sibling[i], gr_target_now(&export->target));
    bool has_metadata =
        entry->type == GR_TYPE_STRING && entry->sibling[entry->count - 1].has_metadata;
    if (siblings > 0 && !(export->skips & SKIPS_SIBLINGS))
        return gr_report(GR_EXIT_ERROR,
            "cannot export %s: Redis has no siblings\n  Resolve them, or keep only the value that GET "
            "returns with --skip siblings.",
            gr_report_key(entry->bucket, entry->key));
    if (has_metadata && !(export->skips & SKIPS_METADATA))
        return gr_report(GR_EXIT_ERROR,
            "cannot export %s: Redis has no HTTP metadata\n  Export only the value with --skip metadata.",
            gr_report_key(entry->bucket, entry->key));
    export->drops_parts = false;
    number[KEYS]++;
    number[SIBLINGS] += siblings;
    number[METADATA] += has_metadata;
    return GR_EXIT_OK;
}

static int on_entry(void *host, const struct gr_backup_entry *entry)
{
    struct export *export = host;
    struct gr_backup_entry part = *entry;
    struct gr_rdb_key key = {gr_bucket_database(gr_filter_target(&export->filter, entry->bucket)),
        entry->key, entry->type, entry->expires};
    struct gr_item string = {0};
    if (entry->type == GR_TYPE_STRING) {
        const struct gr_sibling *visible = &entry->sibling[entry->count - 1];
        string.value =
            gr_bytes(visible->value.data, gr_value_size(visible->value, visible->has_metadata));
        key.expires = visible->expires;
        part.item = &string;
        part.count = 1;
    }
    int code = entry->continues ? GR_EXIT_OK : admit(export, entry, &key);
    if (export->drops_parts || (entry->type == GR_TYPE_LIST && !gather_list(export, &part)))
        return code;
    if (export->is_rdb)
        code = write_rdb(export, &key, &part);
    else
        write_commands(export, &key, &part);
    return code != GR_EXIT_OK || export->buffer.size < BUFFER_BYTES ? code : flush(export);
}

// ---- the run ---------------------------------------------------------------------------------

// NULL, or why the walk can have missed acknowledged writes.
static const char *why_incomplete(struct export *export)
{
    if (export->options->from != NULL)
        return NULL;
    return export->absent.has_timed_out ? GR_ABSENT_TIMEOUT
                                        : gr_absent_too_many(&export->absent, &export->target);
}

// export-5. After the walk.
static const char *judge(struct export *export)
{
    const char *why = why_incomplete(export);
    if (export->options->from != NULL || why != NULL)
        return why;
    if (gr_moves_end_walk(&export->moves) > 0)
        return "transactions have moved data between keys meanwhile; stop the writes, or make a backup and export it with --from";
    why = gr_flushes_check(&export->target, &export->filter, gr_writer_bytes(&export->flushes));
    return why != NULL ? why : gr_moves_why_incomplete(&export->moves);
}

static int save(struct export *export, uint64_t position)
{
    if (export->out.part[0] == 0 || !gr_checkpoint_is_due(&export->state) ||
        why_incomplete(export) != NULL) // export-4
        return GR_EXIT_OK;
    int code = flush(export);
    code = code != GR_EXIT_OK ? code : gr_outfile_sync(&export->out);
    export->state.number[POSITION] = position;
    export->state.number[SIZE] = export->out.size;
    if (code == GR_EXIT_OK)
        gr_checkpoint_save(&export->state);
    return code;
}

static int read_cluster(struct export *export)
{
    struct gr_walk walk = {.target = &export->target,
        .filter = &export->filter,
        .to = {on_entry, export},
        .cursor = export->state.number[POSITION],
        .absent = &export->absent};
    int code = GR_EXIT_OK;
    gr_absent_wait_for_hints(&export->absent, &export->target);
    while (code == GR_EXIT_OK && walk.cursor < GR_CURSOR_END) {
        code = gr_walk_page(&walk);
        gr_moves_poll(&export->moves);
        code = code != GR_EXIT_OK ? code : save(export, walk.cursor);
        if (code == GR_EXIT_OK)
            gr_progress(gr_cursor_share(walk.cursor), export->state.number[KEYS]);
    }
    return code;
}

static int read_backup(struct export *export)
{
    const struct gr_archive *archive = &export->reader.archive;
    const struct gr_visitor to = {on_entry, export};
    uint64_t resumed = export->state.number[POSITION];
    int code = GR_EXIT_OK;
    while (code == GR_EXIT_OK && !export->reader.has_ended) {
        bool is_new = archive->cursor >= resumed;
        code = gr_backup_reader_next(&export->reader, &export->filter, is_new ? &to : NULL);
        if (code == GR_EXIT_OK && is_new && archive->is_resumable)
            code = save(export, archive->cursor);
        if (code == GR_EXIT_OK)
            gr_progress(gr_cursor_share(archive->cursor), export->state.number[KEYS]);
    }
    return code;
}

static int begin(struct export *export)
{
    const struct gr_options *options = export->options;
    char *path = export->out.part[0] != 0 ? realpath(export->out.part, NULL) : NULL;
    struct gr_bytes source = options->from != NULL ? gr_backup_note(&export->reader.archive, "id")
                                                   : GR_WORD(export->target.id);
    uint64_t *number = export->state.number;
    // The checkpoint belongs to the file, so that any new export of that name discards it.
    bool resumes = gr_checkpoint_open(
        &export->state, "export", gr_hash64(GR_WORD(path != NULL ? path : ""), 0), options->resume);
    // Its text has the identity of the export, the digest of the flushes, and the time of the first run.
    char text[GR_CHECKPOINT_TEXT_BYTES];
    enum { IDENTITY_BYTES = 17, DIGEST_BYTES = 17 };
    snprintf(text, sizeof text, "%016" PRIx64 " %016" PRIx64 " %" PRIx64,
        gr_filter_hash(&export->filter, gr_hash64(source, export->is_rdb + 2U * export->skips)),
        options->from != NULL ? 0
                              : gr_flushes_note(&export->target, &export->filter, &export->flushes),
        (uint64_t)gr_target_now(&export->target).ms);
    free(path);
    const char *saved = export->state.text;
    if (resumes && (strncmp(text, saved, IDENTITY_BYTES) != 0 || number[SIZE] > export->out.size))
        return gr_report(GR_EXIT_ERROR,
            "%s is from another export, or was truncated; omit --resume to replace it",
            export->out.part);
    if (resumes && strncmp(text, saved, IDENTITY_BYTES + DIGEST_BYTES) != 0)
        resumes = gr_report(0, "a flush has run since the first run; starting from the beginning");
    if (resumes && options->from == NULL &&
        gr_moves_ran_since(&export->moves,
            (struct gr_wall){strtoll(saved + IDENTITY_BYTES + DIGEST_BYTES, NULL, 16)}))
        resumes = gr_report(0, GR_MOVES_START_AGAIN);
    if (resumes) {
        gr_report(0, "resuming at %d %%", (int)(100 * gr_cursor_share(number[POSITION])));
    } else {
        gr_checkpoint_remove(&export->state);
        memset(export->state.number, 0, sizeof export->state.number);
        memcpy(export->state.text, text, sizeof text);
    }
    if (!resumes && export->is_rdb)
        gr_rdb_write_header(&export->buffer);
    gr_progress_begin("export", gr_cursor_share(number[POSITION]), number[KEYS]);
    gr_report_on_interrupt(
        export->out.part[0] != 0 ? "continue with --resume" : "the output is not complete");
    return gr_outfile_truncate(&export->out, number[SIZE]);
}

static int run(struct export *export)
{
    const uint64_t *number = export->state.number;
    int code = begin(export);
    if (code == GR_EXIT_OK)
        code = export->options->from != NULL ? read_backup(export) : read_cluster(export);
    code = code != GR_EXIT_OK ? code : flush(export);
    if (code == GR_EXIT_OK && export->is_rdb)
        gr_rdb_write_end(&export->buffer, number[CHECKSUM]);
    code = code != GR_EXIT_OK ? code : flush(export);
    const char *why = code == GR_EXIT_OK ? judge(export) : NULL;
    bool is_complete =
        why == NULL && gr_backup_note(&export->reader.archive, "incomplete").data == NULL;
    if (code == GR_EXIT_OK) // export-5
        code = gr_outfile_commit(&export->out, is_complete ? "" : ".incomplete");
    if (code != GR_EXIT_OK)
        return code;
    gr_checkpoint_remove(&export->state);
    const struct gr_total totals[] = {{"exported", number[KEYS]}, {"expired", number[EXPIRED]},
        {"skipped", number[SKIPPED]}, {"dropped siblings", number[SIBLINGS]},
        {"dropped metadata", number[METADATA]}};
    gr_report_totals(export->options, gr_outfile_console(&export->out),
        is_complete ? "done" : "incomplete", totals, GR_COUNT(totals));
    if (export->moves.commits > 0)
        gr_report(0,
            "warning: transactions on several keys committed during the export, and each can be in it partly (%lld counted)",
            (long long)export->moves.commits);
    if (export->is_rdb)
        gr_report(0,
            "start Redis with `appendonly no`; otherwise it ignores an RDB file and starts empty");
    if (!is_complete && export->out.part[0] != 0)
        gr_report(0, "the export was saved as %s.incomplete", export->out.path);
    if (why != NULL)
        return gr_report(
            GR_EXIT_ERROR, "the export is incomplete and may lack acknowledged writes: %s", why);
    return gr_backup_verdict(&export->reader.archive);
}

static int open_source(struct export *export)
{
    struct timespec now;
    if (export->options->from == NULL) {
        int code = gr_target_open(&export->target, export->options);
        if (code == GR_EXIT_OK)
            gr_moves_open(&export->moves, &export->target, &export->filter);
        return code;
    }
    clock_gettime(CLOCK_REALTIME, &now);
    export->target.clock_ms = now.tv_sec * 1000 + now.tv_nsec / 1000000 - gr_report_now_ms();
    int code = gr_infile_open(&export->in, export->options->from);
    return code != GR_EXIT_OK ? code : gr_backup_reader_index(&export->reader, &export->in);
}

int gr_verb_export(const struct gr_options *options, int argc, char **argv)
{
    (void)argc;
    static const char *const kinds[] = {"bucket", "siblings", "metadata", NULL};
    struct export export = {.options = options, .out.fd = -1};
    struct gr_writer *buffers[] = {&export.buffer, &export.items, &export.list, &export.flushes};
    export.is_rdb = options->format == NULL || strcasecmp(options->format, "rdb") == 0;
    if (!export.is_rdb && strcasecmp(options->format, "resp") != 0)
        return gr_report(GR_EXIT_USAGE, "--format must be rdb or resp, not '%s'", options->format);
    if (gr_filter_skips(options, kinds, &export.skips) != GR_EXIT_OK)
        return GR_EXIT_USAGE;
    for (size_t i = 0; i < GR_COUNT(buffers); i++)
        gr_writer_init(buffers[i], BUFFER_BYTES_MAX);
    int code = gr_filter_init(&export.filter, options);
    code = code != GR_EXIT_OK ? code : gr_outfile_open(&export.out, argv[0], options->resume);
    code = code != GR_EXIT_OK ? code : open_source(&export);
    code = code != GR_EXIT_OK ? code : run(&export);
    for (size_t i = 0; i < GR_COUNT(buffers); i++)
        gr_writer_deinit(buffers[i]);
    gr_backup_reader_close(&export.reader);
    gr_moves_close(&export.moves);
    gr_arena_deinit(&export.arena);
    gr_arena_deinit(&export.absent.arena);
    gr_target_close(&export.target);
    gr_infile_close(&export.in);
    gr_infile_close(&export.spool);
    gr_outfile_close(&export.out);
    return code;
}
