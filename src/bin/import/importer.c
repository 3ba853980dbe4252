// Turns the keys of an RDB file or a live Redis into entries, and decides what cannot be imported.
//
//   importer-1  Nothing is dropped silently. An obstacle is reported, and stops the import unless --skip
//       names its kind. Keys outside the filter and expired keys have no obstacle.
//   importer-2  A file is read twice. The first pass verifies it and finds all obstacles, so nothing is
//       written if the import would stop, and no part of a skipped key is written.
//   importer-3  A dry run passes its entries to the loader, which only compares them with the cluster.
#include <strings.h>
#include <sys/random.h>

#include "api/text.h"
#include "base/hash.h"
#include "bin/import/import.h"
#include "bin/output.h"
#include "core/data/score.h"

enum { STOPS_SHOWN = 20, REPORTED_BYTES_MAX = 8 << 20, SKIPS_AOF = 1 << GR_OBSTACLE_COUNT };

static const struct {
    const char *name, *why;
} obstacles[GR_OBSTACLE_COUNT] = {
    [GR_OBSTACLE_STREAM] = {"stream", "Gramme has no streams"},
    [GR_OBSTACLE_MODULE] = {"module", "it belongs to a module, or has a type that Gramme lacks"},
    [GR_OBSTACLE_FUNCTION] = {"function", "Gramme has no functions"},
    [GR_OBSTACLE_FIELD_TTL] = {"field-ttl", "Gramme has no TTLs for hash fields"},
    [GR_OBSTACLE_EMPTY_KEY] = {"empty-key", "a key cannot be empty"},
    [GR_OBSTACLE_LIMIT] = {"limit", "a value exceeds the limit for its size"},
};

// ---- obstacles (importer-1) ------------------------------------------------------------------

// A key of a live source comes again with each change, and is reported once.
static bool is_reported(struct gr_importer *importer, struct gr_bytes bucket, struct gr_bytes name)
{
    if (importer->only_checks || importer->reported.bytes > REPORTED_BYTES_MAX)
        return false;
    return gr_keyset_add(&importer->reported, bucket, name)->number[0]++ > 0;
}

// False: the import stops now.
static bool report(
    struct gr_importer *importer, enum gr_obstacle obstacle, const char *what, const char *why)
{
    const char *kind = obstacles[obstacle].name;
    if (importer->skips >> obstacle & 1) {
        importer->skipped++;
        gr_report(0, "skipped %s (%s): %s", what, kind, why);
        return true;
    }
    if (importer->stopped++ < STOPS_SHOWN)
        gr_report(0, "cannot import %s: %s; --skip %s leaves it out", what, why, kind);
    importer->code = importer->only_checks ? GR_EXIT_OK : GR_EXIT_ERROR;
    return importer->only_checks;
}

static bool on_other(void *host, enum gr_obstacle obstacle, struct gr_bytes name)
{
    struct gr_importer *importer = host;
    struct gr_arena arena = {0};
    char what[600];
    if ((importer->in != NULL && !importer->only_checks) ||
        is_reported(importer, GR_WORD("-"), name))
        return true;
    snprintf(what, sizeof what, "the %s '%s'",
        obstacle == GR_OBSTACLE_FUNCTION ? "function library" : "data of the module",
        gr_text_shown(&arena, name));
    gr_arena_deinit(&arena);
    return report(importer, obstacle, what, obstacles[obstacle].why);
}

static void exceed(struct gr_importer *importer, const char *limit)
{
    importer->obstacle = GR_OBSTACLE_LIMIT;
    importer->limit = limit;
}

// importer-2. In the second pass.
static bool had_obstacle(struct gr_importer *importer)
{
    const struct gr_writer *all = &importer->obstacles;
    if (importer->only_checks || importer->next_obstacle == all->size ||
        memcmp(all->data + importer->next_obstacle, &importer->keys, sizeof importer->keys) != 0)
        return false;
    importer->next_obstacle += sizeof importer->keys;
    return true;
}

// ---- the sink --------------------------------------------------------------------------------

// importer-3.
static bool makes_entries(const struct gr_importer *importer)
{
    return !importer->only_checks || (importer->loader.is_dry && importer->loader.compares);
}

static int load(void *host, const struct gr_backup_entry *entry)
{
    struct gr_importer *importer = host;
    bool is_same = importer->has_digest && !entry->continues && !entry->has_more &&
                   gr_backup_entry_digest(entry) == importer->digest;
    int code = gr_databases_take(importer, entry->bucket);
    return code != GR_EXIT_OK || is_same
               ? code
               : gr_loader_add(&importer->loader, entry, importer->replaces);
}

int gr_importer_delete(struct gr_importer *importer, struct gr_bytes bucket, struct gr_bytes key)
{
    struct gr_backup_entry none = {
        .bucket = gr_filter_target(&importer->filter, bucket), .key = key};
    bool can_exist = key.size > 0 && key.size <= GR_KEY_BYTES_MAX &&
                     gr_bucket_database(none.bucket) < importer->target.databases &&
                     gr_databases_has(importer, none.bucket);
    return importer->loader.mirrors && importer->replaces && can_exist && !importer->only_checks
               ? gr_loader_add(&importer->loader, &none, true)
               : GR_EXIT_OK;
}

static bool on_begin(void *host, const struct gr_rdb_key *key)
{
    struct gr_importer *importer = host;
    struct gr_wall now = gr_target_now(&importer->target);
    if (importer->checkpoint != NULL && importer->keys > importer->resumed &&
        gr_checkpoint_is_due(importer->checkpoint))
        importer->code = gr_loader_save(&importer->loader, importer->checkpoint, importer->keys);
    importer->keys++;
    importer->bucket = gr_database_bucket(key->database, importer->room);
    importer->is_wanted = !had_obstacle(importer) && importer->keys > importer->resumed &&
                          gr_filter_accepts(&importer->filter, importer->bucket, key->name);
    importer->has_selected |= gr_filter_accepts(&importer->filter, importer->bucket, key->name);
    importer->is_expired = key->expires.ms != 0 && key->expires.ms <= now.ms;
    importer->head =
        (struct gr_backup_entry){.bucket = gr_filter_target(&importer->filter, importer->bucket),
            .key = key->name,
            .type = key->type,
            .origin = {gr_hybrid_from(now), {importer->source, importer->keys}},
            .expires = key->expires};
    importer->obstacle = key->name.size == 0 ? GR_OBSTACLE_EMPTY_KEY : GR_OBSTACLE_NONE;
    importer->limit = NULL;
    importer->count = importer->bytes = 0;
    importer->parts.entry.continues = false;
    if (key->name.size > GR_KEY_BYTES_MAX)
        exceed(importer, gr_err_info(GR_ERR_LIMIT_KEY)->text);
    if (gr_bucket_database(importer->head.bucket) >= importer->target.databases)
        exceed(importer, "its database is beyond the cluster setting `databases`");
    if (gr_type_is_collection(key->type) && importer->obstacle == GR_OBSTACLE_NONE)
        gr_parts_begin(&importer->parts, &importer->head);
    if (importer->in != NULL && importer->code == GR_EXIT_OK)
        gr_progress(gr_infile_share(importer->in), GR_MAX(importer->keys, importer->resumed));
    return importer->code == GR_EXIT_OK;
}

static void check_item(struct gr_importer *importer, const struct gr_item *item)
{
    enum gr_type type = importer->head.type;
    enum gr_err err = GR_OK;
    importer->count++;
    importer->bytes +=
        item->name.size + item->value.size + (gr_collections[type].is_ordered ? GR_RANK_BYTES : 0);
    if (type != GR_TYPE_STRING)
        err = gr_collection_fits(type, importer->count, importer->bytes);
    if ((int64_t)item->value.size > importer->target.value_max)
        exceed(importer, "a value exceeds the cluster setting `value_max`");
    else if (item->name.size > GR_ELEMENT_NAME_BYTES_MAX)
        exceed(importer, "a field or member is longer than 64 KiB");
    else if (err != GR_OK)
        exceed(importer, gr_err_info(err)->text);
}

static bool on_item(void *host, const struct gr_item *given)
{
    struct gr_importer *importer = host;
    struct gr_backup_entry entry = importer->head;
    struct gr_item item = *given;
    uint64_t index = htobe64(importer->count);
    if (!importer->is_wanted || importer->is_expired || importer->obstacle != GR_OBSTACLE_NONE)
        return true;
    if (entry.type == GR_TYPE_LIST)
        item = (struct gr_item){
            gr_bytes(&index, sizeof index), item.value, GR_RANK_ZERO + importer->count};
    check_item(importer, &item);
    if (!makes_entries(importer) || importer->obstacle != GR_OBSTACLE_NONE)
        return true;
    struct gr_sibling sibling = {
        .origin = entry.origin, .expires = entry.expires, .value = item.value};
    entry.sibling = &sibling;
    entry.count = 1;
    entry.expires.ms = 0;
    importer->code = entry.type == GR_TYPE_STRING ? load(importer, &entry)
                                                  : gr_parts_add(&importer->parts, &item);
    return importer->code == GR_EXIT_OK;
}

// A live source shows an obstacle only while the key is read, so its first parts may be in the cluster.
static int discard_parts(struct gr_importer *importer)
{
    struct gr_backup_entry none = {.bucket = importer->head.bucket, .key = importer->head.key};
    if (!importer->parts.entry.continues)
        return GR_EXIT_OK;
    int code = gr_loader_flush(&importer->loader); // its reply says whether the parts were taken
    gr_existing_end_key(&importer->loader.existing);
    return code == GR_EXIT_OK && !importer->loader.drops_parts && !importer->loader.mirrors
               ? gr_loader_add(&importer->loader, &none, true)
               : code;
}

static bool on_end(void *host, enum gr_obstacle found)
{
    struct gr_importer *importer = host;
    struct gr_bytes key = importer->head.key;
    enum gr_obstacle obstacle = found != GR_OBSTACLE_NONE ? found : importer->obstacle;
    if (!importer->is_wanted)
        return true;
    importer->expired += importer->is_expired && importer->only_checks;
    importer->loader.totals.expired += importer->is_expired && !importer->only_checks;
    if (!importer->is_expired && obstacle != GR_OBSTACLE_NONE) {
        const char *why = obstacle == GR_OBSTACLE_LIMIT && importer->limit != NULL
                              ? importer->limit
                              : obstacles[obstacle].why;
        struct gr_bytes shown = gr_bytes(key.data, GR_MIN(key.size, (size_t)GR_KEY_BYTES_MAX));
        if ((importer->code = discard_parts(importer)) != GR_EXIT_OK)
            return false;
        if (importer->only_checks)
            gr_write_bytes(&importer->obstacles, gr_bytes(&importer->keys, sizeof importer->keys));
        if (!is_reported(importer, importer->bucket, shown) &&
            !report(importer, obstacle, gr_report_key(importer->bucket, shown), why))
            return false;
    }
    if (!makes_entries(importer))
        return true;
    bool is_collection = gr_type_is_collection(importer->head.type);
    if (importer->is_expired || obstacle != GR_OBSTACLE_NONE || importer->count == 0)
        importer->code = gr_importer_delete(importer, importer->bucket, key);
    else if (is_collection)
        importer->code = gr_parts_end(&importer->parts);
    return importer->code == GR_EXIT_OK;
}

// ---- files -----------------------------------------------------------------------------------

void gr_importer_warn_of_eviction(void)
{
    gr_report(0,
        "warning: the source has an eviction policy. Gramme evicts nothing, so give keys a "
        "TTL, or set a default TTL with `gramme bucket set`");
}

static int read_file(struct gr_importer *importer, struct gr_infile *in, struct gr_rdb_outcome *ret)
{
    importer->keys = 0;
    importer->next_obstacle = 0;
    importer->in = in;
    int code = gr_infile_rewind(in);
    if (code == GR_EXIT_OK && !gr_rdb_read(&in->input, &importer->sink, ret))
        code = importer->code != GR_EXIT_OK ? importer->code : gr_infile_refuse(in, ret->why);
    importer->in = NULL;
    return code;
}

// importer-2.
static int check_file(
    struct gr_importer *importer, struct gr_infile *in, struct gr_rdb_outcome *ret)
{
    gr_writer_clear(&importer->obstacles);
    gr_progress_begin("check", 0, 0);
    importer->only_checks = true;
    int code = read_file(importer, in, ret);
    importer->only_checks = false;
    gr_assert(!importer->obstacles.bad);
    if (code == GR_EXIT_OK && importer->stopped > 0)
        return gr_report(GR_EXIT_ERROR,
            "nothing of %s was loaded (keys and libraries that cannot be imported: %llu)", in->name,
            (unsigned long long)importer->stopped);
    if (code == GR_EXIT_OK && ret->is_aof_base && !(importer->skips & SKIPS_AOF))
        return gr_report(GR_EXIT_ERROR,
            "%s is the base of an append-only file, and lacks the writes since its last rewrite\n  "
            "Import the running server, or a file from SAVE. --skip aof leaves those writes out.",
            in->name);
    code = code != GR_EXIT_OK ? code : gr_loader_flush(&importer->loader); // importer-3
    if (code == GR_EXIT_OK && !ret->is_checked)
        gr_report(0, "warning: %s has no checksum, so corruption may go unnoticed", in->name);
    return code;
}

int gr_importer_load_file(struct gr_importer *importer, struct gr_infile *in, bool may_resume)
{
    const struct gr_options *options = importer->options;
    struct gr_rdb_outcome outcome = {0};
    struct gr_checkpoint checkpoint;
    int code = check_file(importer, in, &outcome);
    if (code == GR_EXIT_OK && outcome.evicts && may_resume)
        gr_importer_warn_of_eviction();
    if (code != GR_EXIT_OK || options->dry_run)
        return code;
    uint64_t own_source = importer->source;
    uint64_t identity = gr_hash64(GR_WORD(importer->target.id),
        outcome.checksum + options->replace + (uint64_t)2 * options->keep);
    importer->source = outcome.checksum;
    importer->checkpoint = may_resume ? &checkpoint : NULL;
    if (may_resume && gr_checkpoint_open(&checkpoint, "import",
                          gr_filter_hash(&importer->filter, identity), options->resume)) {
        importer->resumed = gr_loader_resume(&importer->loader, &checkpoint);
        gr_report(0, "resuming after %llu keys", (unsigned long long)importer->resumed);
    }
    gr_progress_begin("import", 0, importer->resumed);
    code = read_file(importer, in, &outcome);
    code = code != GR_EXIT_OK ? code : gr_loader_flush(&importer->loader);
    if (may_resume && code == GR_EXIT_OK)
        gr_checkpoint_remove(&checkpoint);
    else if (may_resume)
        gr_report(0, "the import is not finished; --resume continues it");
    importer->checkpoint = NULL;
    importer->resumed = 0;
    importer->source = own_source;
    return code;
}

// ---- beginning and end -----------------------------------------------------------------------

// The kinds are the obstacles in their order, and then the one of SKIPS_AOF.
static int read_skips(struct gr_importer *importer)
{
    const char *kinds[GR_OBSTACLE_COUNT + 1] = {[GR_OBSTACLE_COUNT - 1] = "aof"};
    for (int kind = GR_OBSTACLE_NONE + 1; kind < GR_OBSTACLE_COUNT; kind++)
        kinds[kind - 1] = obstacles[kind].name;
    int code = gr_filter_skips(importer->options, kinds, &importer->skips);
    importer->skips <<= 1;
    return code;
}

int gr_importer_open(struct gr_importer *importer, const struct gr_options *options)
{
    *importer = (struct gr_importer){.options = options,
        .sink = {importer, on_begin, on_item, on_end, on_other},
        .replaces = options->replace || options->follow,
        .parts.to = {load, importer}};
    gr_loader_init(&importer->loader, &importer->target);
    gr_writer_init(&importer->obstacles, SIZE_MAX / 2);
    gr_assert(getrandom(&importer->source, sizeof importer->source, 0) == sizeof importer->source);
    int code = gr_filter_init(&importer->filter, options);
    code = code != GR_EXIT_OK ? code : read_skips(importer);
    code = code != GR_EXIT_OK ? code : gr_target_open(&importer->target, options);
    return code != GR_EXIT_OK || options->verify || options->finish
               ? code
               : gr_loader_prepare(&importer->loader);
}

void gr_importer_close(struct gr_importer *importer)
{
    gr_parts_deinit(&importer->parts);
    gr_keyset_clear(&importer->reported);
    gr_writer_deinit(&importer->obstacles);
    gr_loader_deinit(&importer->loader);
    gr_target_close(&importer->target);
}

int gr_importer_report(const struct gr_importer *importer, int code)
{
    const struct gr_load_totals *done = &importer->loader.totals;
    const struct gr_total totals[] = {{"imported", done->written},
        importer->options->follow ? (struct gr_total){"deleted", done->deleted}
                                  : (struct gr_total){"present", done->present},
        {"expired", done->expired}, {"skipped", importer->skipped}, {"refused", done->refused},
        {"different", done->different}};
    const struct gr_total checked[] = {{"checked", importer->keys}, {"expired", importer->expired},
        {"skipped", importer->skipped}, {"different", done->different}};
    const struct gr_options *options = importer->options;
    size_t unknown = !importer->loader.compares;
    bool has_filter = options->match != NULL || options->db != NULL;
    if (code == GR_EXIT_OK && has_filter && !options->follow && !importer->has_selected)
        return gr_filter_refuse(&importer->filter, "the source");
    if (importer->options->dry_run && code == GR_EXIT_OK)
        gr_report_totals(
            importer->options, stdout, "dry run", checked, GR_COUNT(checked) - unknown);
    else if (code == GR_EXIT_OK || done->written > 0)
        gr_report_totals(importer->options, stdout, code == GR_EXIT_OK ? "done" : "stopped", totals,
            GR_COUNT(totals) - unknown);
    return code != GR_EXIT_OK ? code : gr_loader_verdict(&importer->loader, "the source");
}
