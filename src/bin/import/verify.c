// Chooses the keys that a comparison reads, and finds those that the cluster lacks.
//
//   verify-1  A walk compares every key of the cluster, and keeps a hash of its name. A scan of the source then
//       looks up each name that the walk has not seen.
//   verify-2  A key is not missing if it has expired, or if --skip names the reason why it cannot be imported.
//
// Limits: 8 bytes of memory for each key, and twice that while they are sorted.
#include "bin/import/verify.h"

#include <stdlib.h>

#include "base/hash.h"

enum { SAMPLE_KEYS = 500, SAMPLE_BYTES_MAX = 64 << 20, ENOUGH = -1 };

struct verify {
    struct gr_comparison *comparison;
    struct gr_writer seen;            // of uint64_t
    size_t bytes_left;                // that the scan may read from the cluster
    bool is_absent[GR_DATABASES_MAX]; // the source cannot select that database
};

static uint64_t hash_of(struct gr_bytes bucket, struct gr_bytes key)
{
    return gr_hash64(key, gr_hash64(bucket, 0));
}

static int by_hash(const void *a, const void *b)
{
    uint64_t first = *(const uint64_t *)a, second = *(const uint64_t *)b;
    return (first > second) - (first < second);
}

// ---- the keys of the source --------------------------------------------------------------------

// verify-2. The importer reads the key, and writes nothing.
static int judge_absence(
    struct gr_comparison *comparison, struct gr_shard *shard, const struct gr_key *key)
{
    struct gr_importer *importer = comparison->source->importer;
    struct gr_keyset one = {0};
    uint64_t keys = importer->keys, skipped = importer->skipped;
    int code = gr_compare_end(comparison, GR_EXIT_OK);
    if (code != GR_EXIT_OK)
        return code;
    (void)gr_keyset_add(&one, key->bucket, key->key);
    importer->only_checks = true;
    code = gr_copy_keys(comparison->source, shard, &one);
    importer->only_checks = false;
    if (code == GR_EXIT_OK && importer->keys > keys && !importer->is_expired &&
        importer->skipped == skipped) {
        comparison->keys++;
        comparison->missing++;
        gr_progress_clear();
        fprintf(comparison->list, "missing %s\n",
            gr_report_key(gr_filter_target(&importer->filter, key->bucket), key->key));
    }
    if (importer->options->follow) // the import has counted it
        importer->skipped = skipped;
    return code;
}

static int look_up(struct verify *verify, struct gr_shard *shard, const struct gr_key *key)
{
    struct gr_comparison *comparison = verify->comparison;
    struct gr_importer *importer = comparison->source->importer;
    struct gr_bytes bucket = gr_filter_target(&importer->filter, key->bucket);
    uint64_t hash = hash_of(bucket, key->key);
    if (verify->seen.size > 0 && bsearch(&hash, verify->seen.data, verify->seen.size / sizeof hash,
                                     sizeof hash, by_hash) != NULL)
        return GR_EXIT_OK;
    if (key->key.size == 0 || key->key.size > GR_KEY_BYTES_MAX)
        return judge_absence(comparison, shard, key);
    const struct gr_reply *reply = NULL;
    int code = gr_target_call(&importer->target,
        GR_WORDS(GR_WORD("GR.DUMP"), GR_WORD("KEY"), bucket, key->key, GR_WORD("0")), &reply);
    if (code != GR_EXIT_OK || reply->type == GR_REPLY_NULL) {
        comparison->unread++;
        return code;
    }
    struct gr_arena arena = {0};
    struct gr_backup_entry entry;
    struct gr_reader in = gr_reader_of(reply->text);
    verify->bytes_left -= GR_MIN(verify->bytes_left, reply->text.size);
    if (!gr_backup_entry_read(&in, &arena, &entry))
        code = gr_report(GR_EXIT_ERROR, "the reply to GR.DUMP is malformed");
    else
        code = entry.type == GR_TYPE_NONE ? judge_absence(comparison, shard, key)
                                          : gr_compare_add(comparison, &entry);
    gr_arena_deinit(&arena);
    return code;
}

static bool has_enough(const struct verify *verify)
{
    return gr_compare_differences(verify->comparison) >= GR_DIFFERENCES_MAX ||
           verify->bytes_left == 0;
}

static int on_page(void *host, struct gr_shard *shard, struct gr_keyset *keys)
{
    struct verify *verify = host;
    int code = GR_EXIT_OK;
    for (const struct gr_keyset_item *at = NULL;
        code == GR_EXIT_OK && (at = gr_keyset_next(keys, at)) != NULL;)
        code = has_enough(verify) ? ENOUGH : look_up(verify, shard, &at->key);
    gr_stream_poll(verify->comparison->source);
    return code;
}

static int scan_source(struct verify *verify, uint64_t limit)
{
    gr_progress_begin("scan", 0, 0);
    int code = gr_source_scan(
        verify->comparison->source, &(struct gr_source_scan){on_page, verify, limit});
    verify->comparison->is_cut_short = verify->bytes_left == 0;
    return gr_compare_end(verify->comparison, code == ENOUGH ? GR_EXIT_OK : code);
}

int gr_verify_sample(struct gr_comparison *comparison)
{
    return scan_source(
        &(struct verify){.comparison = comparison, .bytes_left = SAMPLE_BYTES_MAX}, SAMPLE_KEYS);
}

// ---- the keys of the cluster -------------------------------------------------------------------

static int on_entry(void *host, const struct gr_backup_entry *entry)
{
    struct verify *verify = host;
    struct gr_comparison *comparison = verify->comparison;
    uint64_t hash = hash_of(entry->bucket, entry->key);
    if (!gr_databases_has(comparison->source->importer, entry->bucket))
        return GR_EXIT_OK;
    if (!entry->continues && !comparison->only_losses)
        gr_write_bytes(&verify->seen, gr_bytes(&hash, sizeof hash));
    if (!verify->is_absent[gr_bucket_database(entry->bucket)])
        return gr_compare_add(comparison, entry);
    if (!entry->continues) {
        comparison->keys++;
        comparison->extra++;
        gr_progress_clear();
        fprintf(comparison->list, "extra %s\n", gr_report_key(entry->bucket, entry->key));
    }
    return GR_EXIT_OK;
}

// A Redis Cluster has only database 0.
static void find_absent_databases(struct verify *verify)
{
    const struct gr_importer *importer = verify->comparison->source->importer;
    struct gr_pipe *pipe = &verify->comparison->source->shard->extra;
    for (int64_t i = 1; i < GR_MIN(importer->target.databases, (int64_t)GR_DATABASES_MAX) &&
                        importer->filter.bucket.size == 0;
        i++)
        verify->is_absent[i] =
            gr_pipe_call(pipe, GR_WORDS(GR_WORD("SELECT"), GR_NUMBER_WORD(i))) == NULL &&
            strcmp(gramme_error_word(pipe->client), "ERR") == 0;
}

int gr_verify_all(struct gr_comparison *comparison)
{
    struct verify verify = {.comparison = comparison, .bytes_left = SIZE_MAX};
    struct gr_filter filter;
    struct gr_walk walk = gr_importer_walk(
        comparison->source->importer, &filter, (struct gr_visitor){on_entry, &verify});
    int code = GR_EXIT_OK;
    gr_writer_init(&verify.seen, SIZE_MAX / 2);
    find_absent_databases(&verify);
    gr_progress_begin("verify", 0, 0);
    while (code == GR_EXIT_OK && walk.cursor < GR_CURSOR_END && !has_enough(&verify)) { // verify-1
        code = gr_walk_page(&walk);
        gr_compare_send(comparison);
        gr_stream_poll(comparison->source);
        if (code == GR_EXIT_OK)
            gr_progress(gr_cursor_share(walk.cursor), comparison->keys);
    }
    code = gr_compare_end(comparison, code);
    if (verify.seen.size > 0)
        qsort(verify.seen.data, verify.seen.size / sizeof(uint64_t), sizeof(uint64_t), by_hash);
    if (code == GR_EXIT_OK && !comparison->only_losses)
        code = scan_source(&verify, 0);
    gr_writer_deinit(&verify.seen);
    return code;
}

int gr_verify(struct gr_source *source)
{
    const struct gr_options *options = source->importer->options;
    struct gr_comparison done = {
        .source = source, .list = options->output == GR_OUTPUT_JSON ? stderr : stdout};
    int code = gr_verify_all(&done);
    if (code != GR_EXIT_OK || (code = gr_health_check(source)) != GR_EXIT_OK)
        return code;
    uint64_t differences = gr_compare_differences(&done);
    const struct gr_total totals[] = {{"compared", done.keys}, {"missing", done.missing},
        {"extra", done.extra}, {"different", done.different},
        {"skipped", source->importer->skipped}};
    if (differences >= GR_DIFFERENCES_MAX)
        gr_report(0, "the comparison has stopped early, because of the number of differences");
    gr_report_totals(
        options, stdout, differences == 0 ? "equal" : "not equal", totals, GR_COUNT(totals));
    return differences == 0 ? GR_EXIT_OK : GR_EXIT_ERROR;
}
