// Reads from INFO whether a live Redis still has the data that the import has begun with.
//
//   health-1  A server that has restarted or was promoted may have lost keys, and so may its replicas. Each has
//       a new history. The absence of a key counts only under the history that the import knows.
//   health-2  A replica without a link keeps serving old data, so no import ends with it.
//   health-3  INFO may omit databases. DBSIZE is then asked instead.
#include "api/text.h"
#include "base/hash.h"
#include "bin/import/import.h"

bool gr_health_read(struct gr_shard *shard, struct gr_health *ret)
{
    const struct gr_reply *reply = gr_pipe_call(&shard->extra, GR_WORDS(GR_WORD("INFO")));
    struct gr_bytes info = reply != NULL ? reply->text : GR_WORD("");
    struct gr_bytes run = gr_info_field(info, "run_id"), role = gr_info_field(info, "role");
    bool is_replica = gr_text_is(role, "slave") || gr_text_is(role, "replica");
    *ret = (struct gr_health){.history = gr_hash64(run, 0),
        .offset = gr_info_number(info, "master_repl_offset"),
        .evicted = gr_info_number(info, "evicted_keys"),
        .expired = gr_info_number(info, "expired_keys"),
        .is_loading = gr_info_number(info, "loading") != 0,
        .is_replica = is_replica,
        .is_detached = is_replica && !gr_text_is(gr_info_field(info, "master_link_status"), "up"),
        .is_writable_replica = gr_text_is(gr_info_field(info, "slave_read_only"), "0")};
    // health-1. The first id of a primary changes when the import connects, and the second at a promotion.
    ret->history = gr_hash64(
        gr_info_field(info, is_replica ? "master_replid" : "master_replid2"), ret->history);
    if (!is_replica)
        ret->history = gr_hash64(gr_info_field(info, "second_repl_offset"), ret->history);
    // A replica also counts the keys that expire at its primary.
    if (is_replica ||
        !gr_decimal_read(gr_info_field(info, "rdb_changes_since_last_save"), &ret->changes))
        ret->changes = -1;
    return reply != NULL;
}

int gr_health_check_history(struct gr_shard *shard, struct gr_health *ret)
{
    if (!gr_health_read(shard, ret))
        return gr_source_failed(&shard->extra);
    return ret->history == shard->history
               ? GR_EXIT_OK
               : gr_report(GR_EXIT_ERROR, "the source %s has restarted, or has another primary",
                     shard->address);
}

int gr_health_check(struct gr_source *source)
{
    int code = GR_EXIT_OK;
    for (uint16_t i = 0; i < source->shard_count && code == GR_EXIT_OK; i++) {
        struct gr_health health;
        code = gr_health_check_history(&source->shard[i], &health);
        if (code == GR_EXIT_OK && health.is_detached) // health-2
            code = gr_report(GR_EXIT_ERROR,
                "the source %s is a replica without a link to its primary, so it may lack writes\n"
                "  Repair the link, or import from the primary. If that is lost, run REPLICAOF NO ONE.",
                source->shard[i].address);
    }
    return code;
}

int gr_health_begin(struct gr_source *source)
{
    for (struct gr_shard *shard = source->shard; shard < source->shard + source->shard_count;
        shard++) {
        struct gr_health health;
        if (!gr_health_read(shard, &health))
            return gr_source_failed(&shard->extra);
        shard->history = health.history;
        shard->evicted = health.evicted;
    }
    return gr_health_check(source);
}

void gr_health_report_evictions(struct gr_source *source)
{
    for (struct gr_shard *shard = source->shard; shard < source->shard + source->shard_count;
        shard++) {
        struct gr_health health;
        if (shard->history == 0 || !gr_pipe_is_connected(&shard->extra) ||
            !gr_health_read(shard, &health))
            continue;
        if (health.evicted > shard->evicted)
            gr_report(0,
                "warning: %s has evicted %lld keys during the import; the cluster may lack them too",
                shard->address, (long long)(health.evicted - shard->evicted));
        shard->evicted = health.evicted;
    }
}

// ---- key counts --------------------------------------------------------------------------------

static bool is_selected(const struct gr_source *source, int64_t database)
{
    struct gr_bytes only = source->importer->filter.bucket;
    return only.size == 0 || gr_bucket_database(only) == database;
}

// The next number of "keys=12,expires=0".
static int64_t cut_number(struct gr_bytes *line)
{
    int64_t number = 0;
    (void)gr_text_cut(line, '=');
    return gr_decimal_read(gr_text_cut(line, ','), &number) ? number : 0;
}

// health-3. False: the source has no such database, or no DBSIZE.
static bool add_size(struct gr_pipe *pipe, int64_t database, struct gr_key_counts *counts)
{
    const struct gr_reply *size =
        gr_pipe_call(pipe, GR_WORDS(GR_WORD("SELECT"), GR_NUMBER_WORD(database)));
    if (size == NULL || (size = gr_pipe_call(pipe, GR_WORDS(GR_WORD("DBSIZE")))) == NULL)
        return false;
    counts->keys[database] += size->integer;
    counts->with_ttl[database] += size->integer;
    return true;
}

static int count_shard(
    const struct gr_source *source, struct gr_pipe *pipe, struct gr_key_counts *counts)
{
    const struct gr_reply *reply =
        gr_pipe_call(pipe, GR_WORDS(GR_WORD("INFO"), GR_WORD("keyspace")));
    bool is_listed[GR_DATABASES_MAX] = {false};
    for (struct gr_bytes info = reply != NULL ? reply->text : GR_WORD(""); info.size > 0;) {
        struct gr_bytes line = gr_text_cut(&info, '\n'), name = gr_text_cut(&line, ':');
        int64_t database = 0;
        if (!gr_text_begins(name, "db") ||
            !gr_decimal_read(gr_bytes(name.data + 2, name.size - 2), &database) ||
            !is_selected(source, database))
            continue;
        if (database < 0 || database >= GR_DATABASES_MAX)
            return gr_report(GR_EXIT_ERROR,
                "the source uses database %lld, and Gramme has at most %d", (long long)database,
                GR_DATABASES_MAX);
        is_listed[database] = true;
        counts->keys[database] += cut_number(&line);
        counts->with_ttl[database] += cut_number(&line);
    }
    for (int64_t database = 0;
        database < GR_DATABASES_MAX && !is_listed[0] && gr_pipe_is_connected(pipe); database++)
        if (!is_listed[database] && is_selected(source, database) &&
            !add_size(pipe, database, counts))
            break;
    return gr_pipe_is_connected(pipe) ? GR_EXIT_OK : gr_source_failed(pipe);
}

int gr_health_count_keys(struct gr_source *source, struct gr_key_counts *ret)
{
    int code = GR_EXIT_OK;
    *ret = (struct gr_key_counts){0};
    for (uint16_t i = 0; i < source->shard_count && code == GR_EXIT_OK; i++)
        code = count_shard(source, &source->shard[i].extra, ret);
    for (int database = 0; database < GR_DATABASES_MAX; database++)
        ret->total += ret->keys[database];
    return code;
}
