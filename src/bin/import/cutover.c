// Checks at the cut-over that the cluster has everything, because a silent stream proves nothing.
//
//   cutover-1  The source gets no write for QUIET_MS, and until the checks end. Both the stream and the counter of INFO
//       must say so.
//   cutover-2  A replica must hear from its primary meanwhile. It takes a minute to notice a dead link by itself.
//   cutover-3  A sample of keys and the key counts are compared. Both sides count expired keys for a while. If the
//       counts differ, all keys are compared, unless they are many and expiry or --skip can explain it.
//   cutover-4  What could not be checked is said.
#include <poll.h>

#include "api/text.h"
#include "bin/import/verify.h"

enum { QUIET_MS = 3000, PRIMARY_MS_MAX = 30000, LOOK_MS = 100, FEW_KEYS = 100000 };

static int fail(struct gr_cutover *cutover, const char *why)
{
    cutover->failure = why;
    return gr_report(GR_EXIT_ERROR, "%s", why);
}

static int check_health(struct gr_cutover *cutover)
{
    int code = gr_health_check(cutover->source);
    if (code != GR_EXIT_OK)
        cutover->failure =
            "the source is down, has restarted, or is a replica without a link to its primary; the output of the import has the details";
    return code;
}

int gr_cutover_begin(struct gr_cutover *cutover)
{
    struct gr_source *source = cutover->source;
    int code = check_health(cutover);
    cutover->before = gr_arena_array(&source->arena, struct gr_health, source->shard_count);
    cutover->began_ms = gr_report_now_ms();
    for (uint16_t i = 0; i < source->shard_count && code == GR_EXIT_OK; i++)
        code = gr_health_check_history(&source->shard[i], &cutover->before[i]);
    return code;
}

// ---- writes ------------------------------------------------------------------------------------

// The counter of INFO includes the keys that the filter leaves out. The replication stream tells them apart.
static bool ignores_counter(const struct gr_source *source)
{
    const struct gr_filter *filter = &source->importer->filter;
    return !source->scans && (filter->bucket.size > 0 || filter->match != NULL);
}

// *ret_awaits: a replica has not heard from its primary yet.
static int look_for_writes(struct gr_cutover *cutover, bool *ret_awaits)
{
    struct gr_source *source = cutover->source;
    *ret_awaits = false;
    for (uint16_t i = 0; i < source->shard_count; i++) {
        struct gr_health now, *before = &cutover->before[i];
        int code = gr_health_check_history(&source->shard[i], &now);
        if (code != GR_EXIT_OK)
            return code;
        gr_stream_poll(source);
        if (now.history != before->history || !gr_pipe_is_connected(&source->shard[i].stream))
            return fail(cutover,
                "the connection to the source broke during the cut-over; run the import again with --follow --resume");
        cutover->has_writes |= now.changes > before->changes;
        before->changes = now.changes; // a snapshot lowers it
        *ret_awaits |= now.is_replica && now.offset == before->offset;
    }
    if ((!cutover->has_writes || ignores_counter(source)) && source->writes == cutover->writes)
        return GR_EXIT_OK;
    return fail(cutover,
        "the source still receives writes, which the cluster lacks; stop them, and run the import again with --follow --resume");
}

// cutover-1, cutover-2.
static int watch(struct gr_cutover *cutover)
{
    for (bool awaits;; (void)poll(NULL, 0, LOOK_MS)) {
        int code = look_for_writes(cutover, &awaits);
        int64_t waited_ms = gr_report_now_ms() - cutover->began_ms;
        if (code != GR_EXIT_OK || (!awaits && waited_ms >= QUIET_MS))
            return code != GR_EXIT_OK ? code : check_health(cutover);
        if (waited_ms >= PRIMARY_MS_MAX)
            return fail(cutover,
                "the source is a replica that has not heard from its primary for 30 s, so it may lack writes");
    }
}

// ---- keys --------------------------------------------------------------------------------------

// -1: the cluster does not tell.
static int64_t count_in_cluster(struct gr_target *target, struct gr_bytes bucket)
{
    const struct gr_reply *reply = gr_pipe_call(
        &target->lane[0], GR_WORDS(GR_WORD("SELECT"), GR_NUMBER_WORD(gr_bucket_database(bucket))));
    reply = reply == NULL ? NULL : gr_pipe_call(&target->lane[0], GR_WORDS(GR_WORD("DBSIZE")));
    return reply == NULL ? -1 : reply->integer;
}

// cutover-3. True: all keys must be compared.
static bool do_counts_differ(struct gr_cutover *cutover, const struct gr_key_counts *counts)
{
    struct gr_importer *importer = cutover->source->importer;
    int64_t expired = 0;
    for (uint16_t i = 0; i < cutover->source->shard_count; i++)
        expired += cutover->before[i].is_replica ? counts->total : cutover->before[i].expired;
    for (uint16_t database = 0; database < GR_DATABASES_MAX; database++) {
        char room[GR_BUCKET_NAME_BYTES];
        struct gr_bytes from = gr_database_bucket(database, room),
                        to = gr_filter_target(&importer->filter, from);
        if ((importer->filter.bucket.size > 0 && !gr_bytes_equal(importer->filter.bucket, from)) ||
            gr_bucket_database(to) >= importer->target.databases ||
            (counts->keys[database] == 0 && !gr_databases_has(importer, to)))
            continue;
        int64_t theirs = counts->keys[database],
                ours =
                    importer->filter.match != NULL ? -1 : count_in_cluster(&importer->target, to);
        if (ours == theirs)
            continue;
        // Redis removes expired keys until a tenth of the keys with a TTL are left over.
        int64_t stale = GR_MIN(counts->with_ttl[database] / 10, expired);
        if (counts->total <= FEW_KEYS || importer->filter.match != NULL ||
            (ours >= 0 &&
                (ours > theirs + expired || ours < theirs - stale - (int64_t)importer->skipped)))
            return true;
        if (ours < 0)
            gr_text_print(&cutover->notes,
                "not checked: the key count of database %u, because the cluster has refused DBSIZE\n",
                database);
        else
            gr_text_print(&cutover->notes,
                "not checked: whether expired or skipped keys explain that database %u has %lld keys at the source and %lld in the cluster\n",
                database, (long long)theirs, (long long)ours);
    }
    return false;
}

// cutover-4.
static void note_checks(
    struct gr_cutover *cutover, const struct gr_comparison *done, bool is_complete)
{
    struct gr_writer *notes = &cutover->notes;
    if (is_complete)
        gr_writer_clear(notes);
    gr_text_print(notes, "compared %s %llu keys\n",
        is_complete ? "all" : "the key counts and a sample of", (unsigned long long)done->keys);
    if (done->is_cut_short)
        gr_text_print(
            notes, "not checked: the rest of the sample, because its values are too large\n");
    if (done->unread > 0)
        gr_text_print(notes, "not checked: the elements of %llu large collections in the sample\n",
            (unsigned long long)done->unread);
    if (cutover->has_writes)
        gr_text_print(notes,
            "not checked: whether deletes have stopped, because the source gets writes for other keys\n");
    if (cutover->before->changes < 0)
        gr_text_print(notes, "not checked: whether %s have stopped, because the source %s\n",
            cutover->source->scans ? "deletes and writes without a notification" : "deletes",
            cutover->before->is_replica ? "is a replica" : "reports no write counter");
}

int gr_cutover_check(struct gr_cutover *cutover)
{
    struct gr_source *source = cutover->source;
    struct gr_comparison done = {.source = source, .list = stderr};
    struct gr_key_counts counts;
    bool awaits;
    int code = look_for_writes(cutover, &awaits);
    if (code != GR_EXIT_OK || (code = gr_health_count_keys(source, &counts)) != GR_EXIT_OK)
        return code;
    bool is_complete = do_counts_differ(cutover, &counts);
    code = is_complete ? gr_verify_all(&done) : gr_verify_sample(&done);
    if (code != GR_EXIT_OK || (code = watch(cutover)) != GR_EXIT_OK)
        return code;
    note_checks(cutover, &done, is_complete);
    if (gr_compare_differences(&done) == 0)
        return GR_EXIT_OK;
    source->needs_comparison = true;
    return fail(cutover,
        "the cluster differs from the source in keys that the import has listed; --follow --resume makes them equal");
}
