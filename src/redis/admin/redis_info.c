// INFO: reads all metrics of this node (api/metrics.h), which the table of metrics then prints.
//
// Source: redis.io/commands/info; section names and order as redis-server 7.0 has them.
//
//   redis_info-1  A section is a line "# Name", its lines, and an empty line before the next
//       section.
//   redis_info-2  `INFO prometheus` returns the same metrics in the Prometheus text format. One
//       permission therefore covers both forms.
//
// Owns nothing: a reading lives in the arena of its command.
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "redis/redis_inside.h"

enum { TEXT_BYTES_MAX = 2 << 20 };

struct reading {
    const struct gr_redis_host *host;
    const struct gr_ring *ring;
    struct gr_arena *arena;
    struct gr_wall now;
    uint16_t order[GR_MEMBERS_MAX]; // the members by name
    struct gr_metrics *metrics;
};

__attribute__((format(printf, 2, 3))) static const char *format_text(
    struct gr_arena *arena, const char *format, ...)
{
    char text[128];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    return (const char *)gr_arena_copy(arena, gr_bytes(text, strlen(text) + 1)).data;
}

// ---- the node and its members ----------------------------------------------------------------

static uint32_t members_up(const struct gr_redis_host *host)
{
    const struct gr_ring *ring = host->ring(host->host);
    uint32_t up = 0;
    for (uint16_t i = 0; i < ring->member_count; i++)
        up += !ring->member[i].out && host->peer_up(host->host, i);
    return up;
}

// `each` counts as `local`, so that one lost site does not empty the load balancers of the others. Some
// partition must have its quorum. A read can replace one local node with a remote one (get_degraded-6).
static bool reaches_quorum(const struct gr_redis_host *host, enum gr_agreed_key key)
{
    const struct gr_ring *ring = host->ring(host->host);
    uint32_t quorum = host->agreed(host->host, key), up = members_up(host), up_here = 0;
    if (!gr_quorum_by_site((uint8_t)quorum))
        return up >= quorum;
    uint16_t self = host->self(host->host);
    for (uint16_t i = 0; i < ring->member_count; i++)
        up_here += !ring->member[i].out && host->peer_up(host->host, i) &&
                   gr_ring_same_site(ring, i, self);
    for (uint32_t p = 0; p < ring->partitions; p++) {
        uint32_t here = 0;
        for (uint8_t i = 0; i < ring->n; i++)
            here += gr_ring_same_site(ring, gr_ring_owners(ring, p)[i], self);
        bool has_remote = key == GR_AGREED_R && here % 2 == 0 && up > up_here;
        if (here == 0 ? up > ring->n / 2U : up_here + has_remote > here / 2)
            return true;
    }
    return false;
}

bool gr_redis_host_serves(const struct gr_redis_host *host)
{
    return host->ready(host->host) && !host->shared->is_leaving &&
           reaches_quorum(host, GR_AGREED_R) && reaches_quorum(host, GR_AGREED_W) &&
           reaches_quorum(host, GR_AGREED_PR);
}

static void count_blocked(void *arg, struct gr_redis *client)
{
    *(uint32_t *)arg += gr_redis_is_blocked(client);
}

static const char *list_refusing(const struct reading *reading, const struct gr_node *node)
{
    size_t size = (size_t)reading->ring->partitions * sizeof "16384" + 1, used = 0;
    char *list = gr_arena_take(reading->arena, size);
    for (uint32_t p = 0; p < reading->ring->partitions; p++)
        if (gr_node_is_refusing(node, p))
            used += (size_t)snprintf(list + used, size - used, "%s%u", used > 0 ? " " : "", p);
    return used > 0 ? list : NULL;
}

static void read_server(const struct reading *reading)
{
    const struct gr_redis_host *host = reading->host;
    struct gr_metrics *m = reading->metrics;
    m->arch_bits = 8 * sizeof(void *);
    m->time_us = reading->now.ms * 1000;
    m->uptime_days = m->uptime_s / 86400;
    m->run_text = format_text(reading->arena, "%040" PRIx64, m->run_id);
    m->has_clock = host->clock_ahead(host->host, host->self(host->host), &m->clock_ahead_ms);
    host->sessions(host->host, count_blocked, &m->blocked_clients);
    m->memory_text = format_text(reading->arena, "%.2fM", (double)m->memory_bytes / (1 << 20));
    m->loading = !host->ready(host->host);
    m->writable = m->store == GR_OK && !m->loading;
    m->store_text = m->store == GR_OK ? "ok" : gr_err_info(m->store)->name;
    m->has_disk = m->disk_free_bytes != UINT64_MAX;
    m->tls_left_s = (m->tls_ends.ms - reading->now.ms) / 1000;
    m->counters = host->shared->traffic.counters;
    m->buckets = host->shared->buckets.by_id.count;
    m->repair.left_s = GR_PACE_UNKNOWN;
    const struct gr_node *node = host->node(host->host);
    if (node == NULL)
        return;
    gr_repair_look(node, host->now(host->host), &m->repair);
    m->transfers = gr_node_transfers(node);
    m->under_replicated = gr_node_under_replicated(node);
    if (m->node.strict_refusing > 0)
        m->strict_refusing = list_refusing(reading, node);
}

// Every node takes writes, so each is a master to a client that asks; but for one that reaches too
// few others for the R and W of the cluster. Load balancers look for this word.
static void read_replication(const struct reading *reading)
{
    const struct gr_redis_host *host = reading->host;
    const struct gr_ring *ring = reading->ring;
    struct gr_metrics *m = reading->metrics;
    m->ready = gr_redis_host_serves(host);
    m->role = m->ready ? "master" : "slave";
    m->link_status = m->ready ? NULL : "down";
    m->n = ring->n;
    uint8_t r = (uint8_t)host->agreed(host->host, GR_AGREED_R);
    uint8_t w = (uint8_t)host->agreed(host->host, GR_AGREED_W);
    m->r = gr_quorum_by_site(r) ? 0 : r;
    m->w = gr_quorum_by_site(w) ? 0 : w;
    m->members_up = members_up(host);
    m->partitions = ring->partitions;
    m->ring_version = ring->version;
    m->name = ring->member[host->self(host->host)].name;
    m->frame_version = host->frame_version(host->host, host->self(host->host));
    bool waits = m->horizon.awaits != GR_AWAITS_NOBODY;
    m->horizon_awaits = waits ? ring->member[m->horizon.awaits].name : "";
    m->horizon_s = waits ? m->horizon_s : 0;
    size_t size = (size_t)ring->member_count * (GR_NAME_BYTES_MAX + 1) + 1, used = 0;
    char *awaited = gr_arena_take_zero(reading->arena, size);
    for (uint16_t i = 0; i < ring->member_count; i++) {
        m->members += !ring->member[i].out;
        if (host->awaited(host->host, reading->order[i]))
            used += (size_t)snprintf(awaited + used, size - used, "%s%s", used > 0 ? " " : "",
                ring->member[reading->order[i]].name);
    }
    m->upgrade_awaits = awaited;
}

static void read_lag(const struct reading *reading)
{
    const struct gr_redis_host *host = reading->host;
    const struct gr_node *node = host->node(host->host);
    struct gr_metrics *m = reading->metrics;
    m->max_age_ms = host->agreed(host->host, GR_AGREED_MAX_AGE);
    if (node == NULL)
        return;
    m->lag = gr_node_lag(node, host->now(host->host));
    m->has_lag = m->lag.tracked && m->lag.known > 0;
    m->lag_ms = m->lag.lag.ns / 1000000;
    if (m->lag.awaits != GR_AWAITS_NOBODY)
        m->lag_awaits = reading->ring->member[m->lag.awaits].name;
}

static void add_name(const struct reading *reading, const char **names, const char *name)
{
    size_t size = (*names == NULL ? 0 : strlen(*names) + 1) + strlen(name) + 1;
    char *longer = gr_arena_take(reading->arena, size);
    (void)snprintf(
        longer, size, "%s%s%s", *names == NULL ? "" : *names, *names == NULL ? "" : " ", name);
    *names = longer;
}

static void read_health(const struct reading *reading, uint16_t member, struct gr_member_line *line)
{
    const struct gr_redis_host *host = reading->host;
    const struct gr_node *node = host->node(host->host);
    if (node == NULL)
        return;
    line->has_slow_disk = gr_node_slowness(node, member) == GR_SLOW_DISK;
    line->has_slow_link = gr_node_slowness(node, member) == GR_SLOW_LINK;
    line->has_broken_link = !line->up && host->status(host->host, member) == GR_STATUS_ALIVE;
    if (line->has_slow_disk)
        add_name(reading, &reading->metrics->slow_disks, line->name);
    if (line->has_slow_link)
        add_name(reading, &reading->metrics->slow_links, line->name);
    if (line->has_broken_link)
        add_name(reading, &reading->metrics->broken_links, line->name);
}

static void read_members(const struct reading *reading)
{
    const struct gr_redis_host *host = reading->host;
    struct gr_member_line *line =
        gr_arena_array(reading->arena, struct gr_member_line, reading->ring->member_count);
    uint32_t count = 0;
    for (uint16_t i = 0; i < reading->ring->member_count; i++) {
        uint16_t at = reading->order[i];
        const struct gr_member *member = &reading->ring->member[at];
        if (member->gone)
            continue;
        bool up = host->peer_up(host->host, at);
        line[count] = (struct gr_member_line){
            .line = {format_text(reading->arena, "member%u", count), {member->name}},
            .name = member->name,
            .address = member->resp,
            .host = member->host,
            .up = up,
            .has_left = member->out && !up && host->has_left(host->host, at),
            .state = up ? "up" : "down",
            .status = gr_status_name(host->status(host->host, at)),
            .frames = host->frame_version(host->host, at)};
        line[count].has_clock = host->clock_ahead(host->host, at, &line[count].clock_ahead_ms);
        read_health(reading, at, &line[count]);
        count++;
    }
    reading->metrics->member_lines = (struct gr_metric_lines){line, count};
}

static void read_hints(const struct reading *reading)
{
    struct gr_metrics *m = reading->metrics;
    struct gr_hint_line *line =
        gr_arena_array(reading->arena, struct gr_hint_line, reading->ring->member_count);
    uint32_t count = 0;
    for (uint16_t i = 0; i < reading->ring->member_count; i++) {
        const char *name = reading->ring->member[reading->order[i]].name;
        struct gr_owed_view owed = reading->host->owed(reading->host->host, reading->order[i]);
        if (owed.count == 0)
            continue;
        int64_t age_s = GR_MAX(reading->now.ms - owed.oldest.ms, 0) / 1000;
        line[count++] = (struct gr_hint_line){{format_text(reading->arena, "hints%u", i), {name}},
            name, owed.count, owed.bytes, age_s};
        m->hints.count += owed.count;
        m->hints.bytes += owed.bytes;
        m->hint_age_s = GR_MAX(m->hint_age_s, age_s);
    }
    m->hint_lines = (struct gr_metric_lines){line, count};
}

static void read_backlogs(const struct reading *reading)
{
    const struct gr_redis_host *host = reading->host;
    const struct gr_node *node = host->node(host->host);
    struct gr_metrics *m = reading->metrics;
    if (node == NULL)
        return;
    m->backlogs = gr_repair_look_backlogs(node, host->now(host->host));
    m->expiry_lag_s = m->node.expiry_lag.ns / gr_span_ms(1000).ns;
    struct gr_backlog_line *line =
        gr_arena_array(reading->arena, struct gr_backlog_line, GR_BACKLOG_KINDS);
    for (enum gr_backlog_kind kind = 0; kind < GR_BACKLOG_KINDS; kind++) {
        const char *name = gr_backlog_info[kind].name;
        line[kind] =
            (struct gr_backlog_line){{format_text(reading->arena, "backlog_%s", name), {name}},
                gr_backlog_estimate(&host->shared->backlogs, &m->backlogs, kind),
                m->backlogs.awaits[kind]};
    }
    m->backlog_lines = (struct gr_metric_lines){line, GR_BACKLOG_KINDS};
}

static void read_work(const struct reading *reading)
{
#define WORK_LINE(symbol, name, weight) {"background_" name, {name}},
    static const struct gr_metric_line names[] = {GR_WORK_TABLE(WORK_LINE)};
    struct gr_metrics *m = reading->metrics;
    struct gr_count_line *line =
        gr_arena_array(reading->arena, struct gr_count_line, GR_WORK_CLASSES);
    for (int work = 0; work < GR_WORK_CLASSES; work++)
        line[work] = (struct gr_count_line){names[work], m->node.work_slices[work]};
    m->work_lines = (struct gr_metric_lines){line, GR_WORK_CLASSES};
    m->background_bandwidth =
        reading->host->agreed(reading->host->host, GR_AGREED_BACKGROUND_BANDWIDTH);
}

// Of the partitions that this node owns. DBSIZE asks the cluster.
static void read_keyspace(const struct reading *reading)
{
    const struct gr_redis_host *host = reading->host;
    const struct gr_node *node = host->node(host->host);
    struct gr_key_count sum[GR_DATABASE_NAMED + 1] = {0};
    for (uint32_t p = 0; node != NULL && p < reading->ring->partitions; p++)
        if (gr_ring_position(reading->ring, p, host->self(host->host)) >= 0)
            gr_node_keyspace(node, p, sum);
    struct gr_database_line *line =
        gr_arena_array(reading->arena, struct gr_database_line, GR_COUNT(sum));
    uint32_t count = 0;
    for (uint32_t i = 0; i < GR_COUNT(sum); i++) {
        if (sum[i].keys <= 0)
            continue;
        bool named = i == GR_DATABASE_NAMED;
        const char *name = named ? "gramme_named_buckets" : format_text(reading->arena, "db%u", i);
        int64_t expiry_ms = sum[i].expiring > 0 ? sum[i].expiry_s / sum[i].expiring * 1000 : 0;
        line[count++] = (struct gr_database_line){{name, {named ? "named" : name}}, sum[i].keys,
            sum[i].expiring, GR_MAX(expiry_ms - reading->now.ms, 0)};
        reading->metrics->keys += sum[i].keys;
    }
    reading->metrics->database_lines = (struct gr_metric_lines){line, count};
}

// ---- client traffic --------------------------------------------------------------------------

static void read_latency(const struct reading *reading)
{
    static const char *const protocols[GR_CLIENT_PROTOCOLS] = {"redis", "http"};
    static const char *const operations[GR_OPERATIONS] = {
        "read", "write", "transaction", "scan", "other"};
    const struct gr_traffic *traffic = &reading->host->shared->traffic;
    struct gr_latency_line *line =
        gr_arena_array(reading->arena, struct gr_latency_line, GR_CLIENT_PROTOCOLS * GR_OPERATIONS);
    uint32_t count = 0;
    for (int protocol = 0; protocol < GR_CLIENT_PROTOCOLS; protocol++) {
        for (int operation = 0; operation < GR_OPERATIONS; operation++) {
            const struct gr_histogram *us = traffic->latency[protocol][operation];
            const char *label[] = {protocols[protocol], operations[operation]};
            if (protocol == GR_CLIENT_HTTP && operation == GR_OPERATION_TRANSACTION)
                continue;
            line[count++] = (struct gr_latency_line){
                {format_text(reading->arena, "latency_%s_%s", label[0], label[1]),
                    {label[0], label[1]}},
                us};
            if (us != NULL && operation != GR_OPERATION_OTHER)
                reading->metrics->client_requests_total += us->count;
        }
    }
    reading->metrics->latency_lines = (struct gr_metric_lines){line, count};
    reading->metrics->siblings = traffic->siblings;
}

static void read_commands(const struct reading *reading)
{
    const struct gr_redis_stats *stats = &reading->host->shared->stats;
    uint32_t room = 0, count = 0;
    for (uint32_t i = 0; i < gr_redis_table_count; i++)
        room += stats->command[i] != NULL ? 1u + gr_redis_table[i].sub_count : 0;
    struct gr_command_line *line = gr_arena_array(reading->arena, struct gr_command_line, room);
    for (uint32_t i = 0; i < gr_redis_table_count; i++) {
        const struct gr_redis_spec *top = &gr_redis_table[i];
        for (uint32_t k = 0; stats->command[i] != NULL && k <= top->sub_count; k++) {
            const struct gr_redis_command_stats *of = &stats->command[i][k];
            const char *name = k == 0 ? top->name : top->sub[k - 1].name;
            if (of->calls + of->rejected > 0)
                line[count++] = (struct gr_command_line){
                    {format_text(reading->arena, "cmdstat_%s", name), {name}}, of->calls, of->us,
                    of->rejected, of->failed, (double)of->us / (double)GR_MAX(of->calls, 1u)};
        }
    }
    reading->metrics->command_lines = (struct gr_metric_lines){line, count};
}

static void read_errors(const struct reading *reading)
{
    const struct gr_redis_stats *stats = &reading->host->shared->stats;
    struct gr_count_line *line =
        gr_arena_array(reading->arena, struct gr_count_line, GR_REDIS_ERROR_PREFIXES_MAX);
    uint32_t count = 0;
    for (uint32_t i = 0; stats->error != NULL && i < GR_REDIS_ERROR_PREFIXES_MAX; i++) {
        const char *prefix = i < stats->error_count ? stats->error[i].prefix : "OTHER";
        if (stats->error[i].count > 0)
            line[count++] = (struct gr_count_line){
                {format_text(reading->arena, "errorstat_%s", prefix), {prefix}},
                stats->error[i].count};
    }
    reading->metrics->error_lines = (struct gr_metric_lines){line, count};
    line = gr_arena_array(reading->arena, struct gr_count_line, GR_HTTP_STATUS_CLASSES);
    for (uint32_t i = 2; i < GR_HTTP_STATUS_CLASSES; i++)
        line[i - 2] = (struct gr_count_line){{format_text(reading->arena, "http_responses_%uxx", i),
                                                 {format_text(reading->arena, "%uxx", i)}},
            reading->metrics->counters.http_responses[i]};
    reading->metrics->status_lines = (struct gr_metric_lines){line, GR_HTTP_STATUS_CLASSES - 2};
}

static void read_unsupported(const struct reading *reading)
{
    const struct gr_redis_unsupported *all = &reading->host->shared->stats.unsupported;
    struct gr_count_line *line =
        gr_arena_array(reading->arena, struct gr_count_line, all->count + 1);
    uint32_t count = all->count + (all->other > 0);
    for (uint32_t i = 0; i < count; i++) {
        const char *name = i < all->count ? all->named[i].name : GR_REDIS_OTHER_NAME;
        line[i] =
            (struct gr_count_line){{format_text(reading->arena, "unsupported_%s", name), {name}},
                i < all->count ? all->named[i].count : all->other};
    }
    reading->metrics->unsupported_lines = (struct gr_metric_lines){line, count};
}

static void read_pubsub(const struct reading *reading)
{
    const struct gr_pubsub *pubsub = &reading->host->shared->pubsub;
    struct gr_metrics *m = reading->metrics;
    m->pubsub_clients = pubsub->subscribers.count;
    m->pubsub_channels = pubsub->local_topics[GR_TOPIC_CHANNEL];
    m->pubsub_patterns = pubsub->local_topics[GR_TOPIC_PATTERN];
    m->pubsub_shard_channels = pubsub->local_topics[GR_TOPIC_SHARD];
}

// ---- the command -----------------------------------------------------------------------------

static void read_all(
    const struct gr_redis_host *host, struct gr_arena *arena, struct gr_metrics *ret)
{
    struct reading reading = {.host = host,
        .ring = host->ring(host->host),
        .arena = arena,
        .now = host->wall(host->host),
        .metrics = ret};
    gr_ring_by_name(reading.ring, reading.order);
    host->info(host->host, ret);
    read_server(&reading);
    read_replication(&reading);
    read_lag(&reading);
    read_members(&reading);
    read_hints(&reading);
    read_backlogs(&reading);
    read_work(&reading);
    read_keyspace(&reading);
    read_latency(&reading);
    read_commands(&reading);
    read_errors(&reading);
    read_unsupported(&reading);
    read_pubsub(&reading);
}

static bool is_wanted(const struct gr_redis_command *cmd, const struct gr_metric_section *section)
{
    for (uint32_t i = 1; i < cmd->arg_count; i++) {
        if (gr_redis_is(cmd->arg[i], section->name) || gr_redis_is(cmd->arg[i], "all") ||
            gr_redis_is(cmd->arg[i], "everything") ||
            (gr_redis_is(cmd->arg[i], "default") && !section->on_request))
            return true;
    }
    return cmd->arg_count == 1 && !section->on_request;
}

GR_REDIS_RUN(info)
{
    struct gr_metrics metrics = {0};
    read_all(&session->host, &cmd->arena, &metrics);
    metrics.cluster_session = session->cluster;
    metrics.mode = session->cluster ? "cluster" : "standalone";
    if (gr_redis_caches_role(session)) {
        metrics.role = "master";
        metrics.link_status = NULL;
    }
    bool sees_all = gr_redis_sees(session, cmd, NULL); // redis_permit-2
    struct gr_writer text;
    gr_writer_init(&text, TEXT_BYTES_MAX);
    if (cmd->arg_count == 2 && gr_redis_is(cmd->arg[1], "prometheus")) // redis_info-2
        gr_metrics_write_prometheus(&text, &metrics, sees_all);
    for (size_t i = 0; i < gr_metric_section_count; i++)
        if (is_wanted(cmd, &gr_metric_sections[i]))
            gr_metrics_write_info(&text, &metrics, &gr_metric_sections[i], sees_all);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_verbatim(&resp, gr_writer_bytes(&text));
    gr_writer_deinit(&text);
}
