// Keeps a cluster equal to a live Redis until the cut-over.
//
//   follow-1  A dirty key is unmarked, then read from the source, then replaced or deleted in the cluster. A
//       change during that time marks it again. One batch is loaded at a time, so the loads of a key are
//       ordered.
//   follow-2  The checkpoint is the position below which no key is dirty, and whether a comparison is due.
//       To resume too early is harmless.
//   follow-3  A comparison reads both sides. It copies the cluster's keys that differ, and then the source's
//       keys that are absent.
//   follow-4  The cut-over loads everything up to the source's current offset, and ends the import.
//       Otherwise a key that expires at the source would be deleted in the cluster.
//   follow-5  The import replaces and deletes keys only in databases that it has filled (databases.c).
//   follow-6  A source with a new history (health-1) is followed only if it has all keys of the cluster, unchanged.
//       --replace waives that when the import starts, but not for a later restart of the source.
//   follow-7  If the source fails, the import waits for it as long as for the cluster, and continues from the position of follow-2.
#include <poll.h>

#include "base/hash.h"
#include "bin/import/verify.h"

enum { IDLE_MS = 20, RETRY_MS = 200, SLOT_CHECK_MS = 5000 };
// The numbers of a checkpoint.
enum { OFFSET, DATABASE, NEEDS_COMPARISON, NEEDS_FINAL_COMPARISON, HISTORY };

struct follow {
    struct gr_source *source;
    struct gr_finish finish;
    bool is_in_sync;
    int64_t slots_checked_ms;
    int64_t failing_since_ms; // 0: the latest step has succeeded
    struct gr_keyset *batch;  // of a comparison, for each shard
};

static struct gr_shard *shards_end(const struct gr_source *source)
{
    return source->shard + source->shard_count;
}

// ---- dirty keys ------------------------------------------------------------------------------

// follow-1. One batch of each shard.
static int copy_dirty(struct gr_source *source)
{
    int code = GR_EXIT_OK;
    gr_stream_poll(source);
    for (struct gr_shard *shard = source->shard; shard < shards_end(source) && code == GR_EXIT_OK;
        shard++) {
        struct gr_keyset batch = {0};
        struct gr_keyset_item *item;
        while (batch.order.count < GR_COPY_KEYS_MAX &&
               (item = gr_keyset_next(&shard->dirty, NULL)) != NULL) {
            struct gr_keyset_item *copy = gr_keyset_add(&batch, item->key.bucket, item->key.key);
            copy->flags = item->flags;
            gr_keyset_append(&batch, copy, gr_bytes(item->data, item->data_size));
            gr_keyset_remove(&shard->dirty, item);
        }
        if (batch.order.count > 0)
            code = gr_copy_keys(source, shard, &batch);
    }
    return code;
}

// follow-2. No batch and no comparison is in progress.
static void note_progress(struct gr_source *source, bool saves_now)
{
    source->needs_final_comparison |= source->importer->target.has_lost_replies; // follow-1
    for (struct gr_shard *shard = source->shard; shard < shards_end(source); shard++) {
        const struct gr_keyset_item *oldest = gr_keyset_next(&shard->dirty, NULL);
        struct gr_checkpoint *saved = &shard->checkpoint;
        struct gr_stream_position safe =
            oldest == NULL ? shard->read
                           : (struct gr_stream_position){oldest->number[0], oldest->number[1]};
        const uint64_t number[] = {safe.offset, safe.database, source->needs_comparison,
            source->needs_final_comparison, shard->history};
        shard->safe = safe;
        if (!source->needs_comparison && safe.offset != shard->loaded.offset) {
            shard->loaded = safe;
            shard->acknowledged_ms = 0;
        }
        if (!saves_now &&
            (!gr_checkpoint_is_due(saved) || memcmp(saved->number, number, sizeof number) == 0))
            continue;
        memcpy(saved->number, number, sizeof number);
        memcpy(saved->text, shard->replication_id, sizeof shard->replication_id);
        gr_checkpoint_save(saved);
    }
}

// ---- comparisons -----------------------------------------------------------------------------

static int on_compared(void *host, const struct gr_backup_entry *entry)
{
    struct follow *follow = host;
    const struct gr_source *source = follow->source;
    struct gr_bytes only = source->importer->filter.bucket;
    if (!gr_databases_has(source->importer, entry->bucket))
        return GR_EXIT_OK;
    struct gr_keyset *batch =
        &follow->batch[gr_source_shard_of(source, entry->key) - source->shard];
    struct gr_keyset_item *item =
        gr_keyset_add(batch, only.size > 0 ? only : entry->bucket, entry->key);
    item->flags = GR_COPY_IF_DIFFERENT;
    item->number[0] += gr_backup_entry_digest(entry);
    return GR_EXIT_OK;
}

// follow-3.
static int compare(struct follow *follow)
{
    struct gr_source *source = follow->source;
    struct gr_filter filter;
    struct gr_walk walk =
        gr_importer_walk(source->importer, &filter, (struct gr_visitor){on_compared, follow});
    uint64_t first = source->importer->keys;
    int code = GR_EXIT_OK;
    gr_report(0, "comparing all keys with the source");
    source->needs_comparison = true;
    note_progress(source, true);
    source->needs_comparison = follow->is_in_sync = false;
    gr_progress_begin("compare", 0, 0);
    while (code == GR_EXIT_OK && walk.cursor < GR_CURSOR_END) {
        code = gr_walk_page(&walk);
        for (uint16_t i = 0; i < source->shard_count && code == GR_EXIT_OK; i++)
            if (follow->batch[i].order.count > 0)
                code = gr_copy_keys(source, &source->shard[i], &follow->batch[i]);
        code = code != GR_EXIT_OK ? code : copy_dirty(source);
        if (code == GR_EXIT_OK)
            gr_progress(gr_cursor_share(walk.cursor), source->importer->keys - first);
    }
    gr_progress_begin("scan", 0, 0);
    code = code != GR_EXIT_OK ? code : gr_copy_all(source, GR_COPY_IF_ABSENT, copy_dirty);
    source->needs_comparison |= code != GR_EXIT_OK;
    return code;
}

// ---- beginning -------------------------------------------------------------------------------

// follow-6.
static int accept_history(struct gr_source *source, struct gr_shard *shard)
{
    struct gr_health health;
    if (!gr_health_read(shard, &health))
        return gr_source_failed(&shard->extra);
    source->needs_final_comparison |=
        health.is_writable_replica; // its own writes are not in the stream
    if (health.history == shard->history)
        return GR_EXIT_OK;
    gr_report(
        0, "%s has a new history; checking that it still has the imported keys", shard->address);
    struct gr_comparison losses = {.source = source, .list = stderr, .only_losses = true};
    int code = gr_verify_all(&losses);
    source->has_lost_data = code == GR_EXIT_OK && gr_compare_differences(&losses) > 0;
    if (source->has_lost_data)
        return gr_report(GR_EXIT_ERROR,
            "the source has restarted or failed over, and lacks keys or values that the cluster has; nothing was deleted\n"
            "  If the source is right, continue with --follow --resume --replace, which deletes that data.");
    if (code == GR_EXIT_OK)
        shard->history = health.history;
    source->needs_comparison = true;
    return code;
}

// LOADS: the cluster has nothing of this shard, so a snapshot is better than a comparison.
enum start { LOADS, REPLACES, CONTINUES };

static int start_stream(struct gr_source *source, struct gr_shard *shard, enum start start)
{
    struct gr_infile snapshot;
    char id[sizeof shard->replication_id];
    memcpy(id, shard->replication_id, sizeof id);
    int code = gr_stream_start(source, shard, &snapshot);
    // follow-6. INFO stops showing a promotion when Redis frees its backlog.
    if (start == CONTINUES && code == GR_EXIT_OK && snapshot.file != NULL && id[0] != 0 &&
        strcmp(id, shard->replication_id) != 0)
        shard->history = 0;
    snapshot.on_read = gr_stream_poll; // stream-1
    snapshot.host = source;
    source->importer->loader.mirrors = false;
    source->importer->replaces = true;
    if (code == GR_EXIT_OK && snapshot.file != NULL && start == LOADS)
        code = gr_importer_load_file(source->importer, &snapshot, false);
    else if (snapshot.file != NULL)
        source->needs_comparison = true; // stream-3
    source->importer->loader.mirrors = true;
    gr_infile_close(&snapshot);
    return code != GR_EXIT_OK ? code : accept_history(source, shard);
}

static uint64_t identity_of(const struct gr_importer *importer, const char *address)
{
    return gr_filter_hash(
        &importer->filter, gr_hash64(GR_WORD(address), gr_hash64(GR_WORD(importer->target.id), 0)));
}

static int begin(struct follow *follow)
{
    struct gr_source *source = follow->source;
    const struct gr_importer *importer = source->importer;
    bool is_resumed = false;
    for (struct gr_shard *shard = source->shard; shard < shards_end(source); shard++) {
        const uint64_t *number = shard->checkpoint.number;
        is_resumed |= gr_checkpoint_open(&shard->checkpoint, "live-import",
            identity_of(importer, shard->address), importer->options->resume);
        shard->read = shard->safe = (struct gr_stream_position){number[OFFSET], number[DATABASE]};
        memcpy(shard->replication_id, shard->checkpoint.text, sizeof shard->replication_id - 1);
        source->needs_comparison |= number[NEEDS_COMPARISON] != 0;
        source->needs_final_comparison |= number[NEEDS_FINAL_COMPARISON] != 0;
        source->needs_comparison |= importer->options->replace;
    }
    for (struct gr_shard *shard = source->shard; shard < shards_end(source); shard++)
        if (is_resumed && !importer->options->replace) // follow-6
            shard->history = shard->checkpoint.number[HISTORY];
    enum start start = is_resumed ? CONTINUES : LOADS;
    if (importer->options->replace)
        start = REPLACES;
    struct gr_key_counts counts;
    int code = gr_health_count_keys(source, &counts);
    if (code == GR_EXIT_OK)
        code = gr_databases_begin(
            source->importer, counts.keys, identity_of(importer, source->address), is_resumed);
    if (code == GR_EXIT_OK && !is_resumed) // without a replication id, so a resumed run compares
        note_progress(source, true);
    for (struct gr_shard *shard = source->shard; shard < shards_end(source) && code == GR_EXIT_OK;
        shard++)
        code = start_stream(source, shard, start);
    if (code != GR_EXIT_OK && start == LOADS && importer->stopped > 0 &&
        importer->loader.totals.written == 0) { // follow-5
        memset(source->importer->filled.number, 0, sizeof importer->filled.number);
        gr_checkpoint_save(&source->importer->filled);
    }
    return code;
}

// ---- following -------------------------------------------------------------------------------

static uint64_t backlog_of(const struct gr_source *source)
{
    uint64_t keys = 0;
    for (const struct gr_shard *shard = source->shard; shard < shards_end(source); shard++)
        keys += shard->dirty.order.count;
    return keys;
}

static int reconnect(struct gr_source *source, struct gr_shard *shard)
{
    gr_report(0, "the stream from %s has ended; reconnecting", shard->address);
    return start_stream(source, shard, CONTINUES);
}

static int step(struct follow *follow)
{
    struct gr_source *source = follow->source;
    int code = GR_EXIT_OK;
    for (struct gr_shard *shard = source->shard; shard < shards_end(source) && code == GR_EXIT_OK;
        shard++)
        if (!gr_pipe_is_connected(&shard->stream))
            code = reconnect(source, shard);
    if (code == GR_EXIT_OK)
        code = source->needs_comparison ? compare(follow) : copy_dirty(source);
    if (code == GR_EXIT_OK && gr_report_now_ms() - follow->slots_checked_ms > SLOT_CHECK_MS) {
        follow->slots_checked_ms = gr_report_now_ms();
        code = gr_source_check_slots(source);
        gr_health_report_evictions(source);
    }
    if (code != GR_EXIT_OK)
        return code;
    follow->failing_since_ms = 0;
    note_progress(source, false);
    gr_stream_poll(source);
    uint64_t backlog = backlog_of(source);
    if (!follow->is_in_sync && backlog < GR_COPY_KEYS_MAX && !source->needs_comparison) {
        follow->is_in_sync = true;
        gr_report(0, "in sync; to cut over, stop the writes and run `gramme import --finish`");
    }
    gr_progress_text("following: backlog of %llu keys, %llu copied", (unsigned long long)backlog,
        (unsigned long long)source->importer->loader.totals.written);
    if (backlog == 0 && !source->needs_comparison)
        (void)poll(
            &(struct pollfd){.fd = source->shard->stream.client->fd, .events = POLLIN}, 1, IDLE_MS);
    return GR_EXIT_OK;
}

enum condition { SERVES, HAS_NEW_HISTORY, IS_DOWN };

static enum condition find_condition(struct gr_source *source)
{
    enum condition worst = SERVES;
    for (struct gr_shard *shard = source->shard; shard < shards_end(source); shard++) {
        struct gr_health health;
        gr_pipe_disconnect(&shard->extra);
        if (!gr_health_read(shard, &health) || health.is_loading || health.is_detached)
            return IS_DOWN;
        if (source->owner != NULL &&
            gr_pipe_call(&shard->extra, GR_WORDS(GR_WORD("TYPE"), GR_WORD("?"))) == NULL &&
            strcmp(gramme_error_word(shard->extra.client), "CLUSTERDOWN") == 0)
            return IS_DOWN;
        worst = health.history != shard->history ? HAS_NEW_HISTORY : worst;
    }
    return worst;
}

// follow-7. A step has failed with `code`. 0: the import can go on.
static int recover(struct follow *follow, int code)
{
    struct gr_source *source = follow->source;
    const struct gr_target *target = &source->importer->target;
    if (source->has_lost_data || target->failing_since_ms != 0 ||
        (code != GR_EXIT_UNREACHABLE && find_condition(source) == SERVES))
        return code;
    follow->failing_since_ms =
        follow->failing_since_ms != 0 ? follow->failing_since_ms : gr_report_now_ms();
    follow->is_in_sync = false;
    gr_loader_discard(&source->importer->loader);
    for (uint16_t i = 0; i < source->shard_count; i++) {
        struct gr_shard *shard = &source->shard[i];
        gr_pipe_disconnect(&shard->stream);
        gr_pipe_disconnect(&shard->reads);
        gr_keyset_clear(&shard->dirty);
        gr_keyset_clear(&follow->batch[i]);
        shard->read = shard->safe;
    }
    gr_report(0, "waiting for the source");
    while (gr_report_now_ms() - follow->failing_since_ms < target->patience_ms) {
        (void)poll(NULL, 0, RETRY_MS);
        if (find_condition(source) != IS_DOWN)
            return GR_EXIT_OK;
    }
    return gr_report(code, "gave up after %lld s; --resume continues the import",
        (long long)target->patience_ms / 1000);
}

// follow-4.
static int drain(struct follow *follow, struct gr_shard *shard)
{
    struct gr_health health;
    int code = gr_health_check_history(shard, &health);
    while (code == GR_EXIT_OK && shard->history == health.history &&
           (shard->loaded.offset < (uint64_t)health.offset || follow->source->needs_comparison))
        code = step(follow);
    return code;
}

// The keys that are dirty now. It ends even if the source keeps changing.
static int copy_backlog(struct gr_source *source)
{
    int code = GR_EXIT_OK;
    for (uint64_t left = backlog_of(source) / GR_COPY_KEYS_MAX + 1; code == GR_EXIT_OK && left > 0;
        left--)
        code = copy_dirty(source);
    return code;
}

static int cut_over(struct follow *follow, struct gr_cutover *cutover)
{
    struct gr_source *source = follow->source;
    int code = step(follow); // the stream may have ended
    code = code != GR_EXIT_OK ? code : gr_cutover_begin(cutover);
    for (struct gr_shard *shard = source->shard; shard < shards_end(source); shard++)
        code = code != GR_EXIT_OK || source->scans ? code : drain(follow, shard);
    gr_stream_poll(source);
    cutover->writes = source->writes;
    if (code == GR_EXIT_OK && source->needs_final_comparison)
        code = compare(follow);
    code = code != GR_EXIT_OK ? code : copy_backlog(source);
    if (code != GR_EXIT_OK)
        return code;
    code = gr_cutover_check(cutover);
    note_progress(source, true);
    // A delete that has reached a replica meanwhile may not have been expiry.
    return code != GR_EXIT_OK ? code : copy_backlog(source);
}

int gr_follow(struct gr_source *source)
{
    struct gr_target *target = &source->importer->target;
    struct follow follow = {.source = source};
    struct gr_cutover cutover = {
        .source = source, .failure = "the import has failed; its output has the reason"};
    gr_writer_init(&cutover.notes, GR_FINISH_NOTES_BYTES_MAX);
    follow.batch = gr_arena_take_zero(&source->arena, source->shard_count * sizeof *follow.batch);
    target->on_wait = gr_stream_poll;
    target->host = source;
    int code = gr_finish_listen(&follow.finish, target->id, source->address);
    code = code != GR_EXIT_OK ? code : begin(&follow);
    while (code == GR_EXIT_OK && !gr_finish_is_asked(&follow.finish))
        if ((code = step(&follow)) != GR_EXIT_OK)
            code = recover(&follow, code);
    code = code != GR_EXIT_OK ? code : cut_over(&follow, &cutover);
    if (code == GR_EXIT_OK && source->importer->loader.totals.refused > 0)
        code = GR_EXIT_ERROR;
    for (uint16_t i = 0; i < source->shard_count; i++) {
        gr_keyset_clear(&follow.batch[i]);
        gr_pipe_disconnect(&source->shard[i].stream);
        if (code == GR_EXIT_OK)
            gr_checkpoint_remove(&source->shard[i].checkpoint);
    }
    if (code == GR_EXIT_OK)
        gr_checkpoint_remove(&source->importer->filled);
    gr_finish_close(&follow.finish, code,
        code == GR_EXIT_OK ? "the import has ended; switch the clients to Gramme" : cutover.failure,
        gr_writer_bytes(&cutover.notes));
    gr_writer_deinit(&cutover.notes);
    return code;
}
