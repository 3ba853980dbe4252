// Counts commands, their latency and their errors.
//
//   redis_stats-1  The latency of a command runs from its start to its reply. The time that it has
//       waited behind earlier commands of its connection does not count.
//   redis_stats-2  A transaction is one request in the latency histogram and the slow log. The
//       commands inside it count only in commandstats.
//   redis_stats-3  The slow log has no value and no password. Of the arguments it keeps only the
//       first, and only for commands on keys and for scripts.
//   redis_stats-4  The commands of another protocol appear only in the slow log. That protocol counts
//       its own requests.
//
// Owns: shared->stats. Limits: see redis_stats.h.
#include <stdio.h>

#include "redis/redis_inside.h"

__attribute__((noinline)) static void *zeroed(size_t size)
{
    return memset(gr_hook_memory(NULL, size), 0, size);
}

void gr_redis_stats_deinit(struct gr_redis_stats *stats)
{
    for (size_t i = 0; i < GR_COUNT(stats->command); i++)
        gr_hook_memory(stats->command[i], 0);
    gr_hook_memory(stats->error, 0);
    gr_hook_memory(stats->unsupported.named, 0);
    gr_hook_memory(stats->slow, 0);
    gr_hot_keys_deinit(&stats->hot);
    *stats = (struct gr_redis_stats){0};
}

// HELP counts for the command that it explains.
static inline struct gr_redis_command_stats *stats_of(
    struct gr_redis_stats *stats, const struct gr_redis_sample *sample)
{
    const struct gr_redis_spec *top = sample->top;
    struct gr_redis_command_stats **slot = &stats->command[top - gr_redis_table];
    if (*slot == NULL)
        *slot = zeroed((1u + top->sub_count) * sizeof **slot);
    for (uint8_t i = 0; i < top->sub_count; i++)
        if (sample->spec == &top->sub[i])
            return &(*slot)[1 + i];
    return *slot;
}

static enum gr_operation operation_of(const struct gr_redis_spec *spec)
{
    if (spec->close == gr_redis_close_scan || spec->close == gr_redis_close_keys)
        return GR_OPERATION_SCAN;
    if (spec->take == NULL) // it has no key operation
        return GR_OPERATION_OTHER;
    return spec->flags & GR_REDIS_WRITE  ? GR_OPERATION_WRITE
           : spec->flags & GR_REDIS_READ ? GR_OPERATION_READ
                                         : GR_OPERATION_OTHER;
}

__attribute__((noinline)) static void log_slow(
    struct gr_redis *session, const struct gr_redis_sample *sample, uint64_t us)
{
    struct gr_redis_stats *stats = &session->host.shared->stats;
    uint64_t id = session->host.shared->traffic.counters.slow++;
    if (stats->slow == NULL)
        stats->slow = zeroed(GR_REDIS_SLOWLOG_MAX * sizeof *stats->slow);
    struct gr_redis_slow *slow = &stats->slow[id % GR_REDIS_SLOWLOG_MAX];
    *slow = (struct gr_redis_slow){.id = id,
        .us = us,
        .at = session->host.wall(session->host.host),
        .command = sample->spec->name,
        .words = sample->words,
        .first_size = sample->first_size};
    if (sample->first_size > 0)
        memcpy(slow->first, sample->first, GR_MIN(sample->first_size, sizeof slow->first));
    snprintf(slow->address, sizeof slow->address, "%s", session->address);
    snprintf(slow->name, sizeof slow->name, "%.63s", session->name);
    stats->slow_count = GR_MIN(stats->slow_count + 1, (uint32_t)GR_REDIS_SLOWLOG_MAX);
    stats->slow_at = slow->at;
    stats->slow_latest_us = us;
    stats->slow_max_us = GR_MAX(stats->slow_max_us, us);
}

void gr_redis_stats_count(struct gr_redis *session, const struct gr_redis_sample *sample,
    enum gr_redis_scope scope, bool failed)
{
    struct gr_redis_shared *shared = session->host.shared;
    uint64_t us = (uint64_t)GR_MAX(shared->now.ns - sample->began.ns, 0) / 1000;
    bool is_timed = scope != GR_REDIS_INNER && !(sample->spec->flags & GR_REDIS_BLOCKS);
    if (is_timed && us >= shared->slow_us && shared->slow_us > 0)
        log_slow(session, sample, us);
    if (session->caller.active) // redis_stats-4
        return;
    struct gr_redis_command_stats *stats = stats_of(&shared->stats, sample);
    stats->calls++;
    stats->us += us;
    stats->failed += failed;
    if (is_timed) // redis_stats-2
        gr_histogram_add(shared->traffic.latency[GR_CLIENT_REDIS][scope == GR_REDIS_TRANSACTIONAL
                                                                      ? GR_OPERATION_TRANSACTION
                                                                      : operation_of(sample->spec)],
            us);
}

void gr_redis_stats_reject(struct gr_redis *session, const struct gr_redis_command *cmd)
{
    struct gr_redis_shared *shared = session->host.shared;
    if (session->caller.active || cmd->arg_count == 0)
        return;
    if (cmd->spec == NULL) {
        shared->traffic.counters.refused++;
        gr_redis_count_unsupported(session, cmd);
        return;
    }
    stats_of(&shared->stats, &(struct gr_redis_sample){.spec = cmd->spec, .top = cmd->top})
        ->rejected++;
}

void gr_redis_stats_error(struct gr_redis *session, struct gr_bytes error)
{
    struct gr_redis_stats *stats = &session->host.shared->stats;
    char prefix[sizeof stats->error->prefix] = "";
    size_t size = 0;
    if (session->caller.active)
        return;
    session->host.shared->traffic.counters.errors++;
    while (size < GR_MIN(error.size, sizeof prefix - 1) &&
           ((error.data[size] >= 'A' && error.data[size] <= 'Z') || error.data[size] == '_'))
        size++;
    bool is_word = size > 0 && (size == error.size || error.data[size] <= ' ');
    snprintf(prefix, sizeof prefix, "%.*s", is_word ? (int)size : 3,
        is_word ? (const char *)error.data : "ERR");
    if (stats->error == NULL)
        stats->error = zeroed(GR_REDIS_ERROR_PREFIXES_MAX * sizeof *stats->error);
    uint32_t at = 0;
    while (at < stats->error_count && strcmp(stats->error[at].prefix, prefix) != 0)
        at++;
    if (strcmp(prefix, "OTHER") == 0 || at >= GR_REDIS_ERROR_PREFIXES_MAX - 1)
        at = GR_REDIS_ERROR_PREFIXES_MAX - 1;
    else if (at == stats->error_count)
        memcpy(stats->error[stats->error_count++].prefix, prefix, sizeof prefix);
    stats->error[at].count++;
}
