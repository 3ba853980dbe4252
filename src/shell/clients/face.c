// What the Redis face asks of its host: time, the ring, settings, numbers, and cutting links.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "shell/clients/clients.h"
#include "shell/membership/switch.h"
#include "shell/os/file.h"
#include "shell/os/log.h"
#include "shell/os/machine.h"
#include "shell/os/volume.h"

static void submit(void *host, struct gr_redis *session, const struct gr_request *request)
{
    struct gr_server *server = host;
    struct gr_request numbered = *request;
    numbered.ticket = (uint32_t)request->ticket | (gr_redis_id(session) & UINT32_MAX) << 32;
    if (server->node != NULL) {
        gr_turn_submit(server, gr_redis_account(session), &numbered);
        return;
    }
    struct gr_result result = {
        .ticket = request->ticket,
        .op = request->op,
        .outcome = GR_REJECTED,
        .err = GR_ERR_LOADING,
    };
    gr_redis_result(session, &result);
}

static struct gr_wall wall(void *host)
{
    return gr_talks_time(host);
}

static bool ready(void *host)
{
    const struct gr_server *server = host;
    return server->node != NULL && server->serving;
}

static const struct gr_ring *ring(void *host)
{
    const struct gr_server *server = host;
    return &server->roster.ring;
}

static uint16_t self(void *host)
{
    (void)host;
    return 0; // roster-1
}

static bool peer_up(void *host, uint16_t member)
{
    const struct gr_server *server = host;
    if (member == 0 || server->node == NULL)
        return member == 0;
    return gr_node_peer_up(server->node, member);
}

static const char *cluster_address(void *host, uint16_t member)
{
    const struct gr_server *server = host;
    const struct gr_announced *announced = &server->roster.announced[member];
    bool serves = member == 0 || gr_node_serving_run(server->node, member) == announced->run;
    return serves && announced->address[0] != '\0' ? announced->address : NULL;
}

static const char *last_cluster_address(void *host, uint16_t member)
{
    const char *address = ((const struct gr_server *)host)->roster.announced[member].address;
    return address[0] != '\0' ? address : NULL;
}

static uint8_t frame_version(void *host, uint16_t member)
{
    return gr_links_version(host, member);
}

static bool awaited(void *host, uint16_t member)
{
    // The list is empty only after the switchover, which `gramme wait settled` relies on.
    return gr_switch_awaits(host, member) || (member == 0 && gr_switch_is_possible(host));
}

static enum gr_status status(void *host, uint16_t member)
{
    return gr_talks_status(host, member);
}

static bool has_left(void *host, uint16_t member)
{
    return gr_roster_has_left(host, member);
}

static bool clock_ahead(void *host, uint16_t member, int64_t *ret_ms)
{
    return gr_talks_ahead(host, member, ret_ms);
}

static struct gr_owed_view owed(void *host, uint16_t member)
{
    const struct gr_server *server = host;
    if (server->node == NULL)
        return (struct gr_owed_view){0};
    struct gr_owed_view owed = gr_node_owed(server->node, member);
    if (owed.oldest.ms == 0) // kept before this node knew the time
        owed.oldest = gr_talks_time(server);
    return owed;
}

static const struct gr_node *node(void *host)
{
    const struct gr_server *server = host;
    return server->node;
}

static struct gr_instant now(void *host)
{
    (void)host;
    return gr_machine_now();
}

static uint64_t repair(void *host, const struct gr_repair_ask *ask)
{
    struct gr_server *server = host;
    struct gr_repair_view view;
    if (server->node == NULL || !gr_turn_ask(server, ask))
        return 0;
    gr_repair_look(server->node, now(host), &view);
    return view.job.number + server->turn.ask_count;
}

static const char *cluster_id(const struct gr_server *server)
{
    static char text[2 * GR_CLUSTER_ID_BYTES + 1];
    gr_text_format_hex(server->cluster.id, sizeof server->cluster.id, text);
    return text;
}

static const struct gr_cluster_view *cluster(void *host)
{
    return gr_plan_look(host);
}

static const char *stage(void *host, const struct gr_stage_ask *ask, char *why)
{
    return gr_plan_ask(host, ask, why);
}

static const struct gr_token_key *token_key(void *host)
{
    return gr_secrets_token_key(host);
}

static void warn(void *host, const char *text)
{
    (void)host;
    gr_log_private(GR_LOG_WARN, "%s", text);
}

void gr_face_note_slots(struct gr_server *server)
{
    struct gr_redis_host host = gr_face_host(server);
    if (server->clients.cluster.port != NULL)
        gr_redis_note_slots(&host);
}

// The load is counted by the node, which starts again at 0 when the store is reopened.
void gr_face_look(struct gr_server *server)
{
    struct gr_clients *clients = &server->clients;
    uint64_t load = server->node != NULL ? gr_node_stats(server->node).load : 0;
    gr_pace_add(&clients->load, now(server), 0,
        load - (load >= clients->load_seen ? clients->load_seen : 0));
    clients->load_seen = load;
    uint64_t commands = gr_clients_commands(server);
    clients->commands_per_s = commands - GR_MIN(commands, clients->commands_seen);
    clients->commands_seen = commands;
    struct gr_backlog_sample sample = {.at = now(server)};
    if (server->node != NULL)
        sample = gr_repair_look_backlogs(server->node, sample.at);
    gr_backlog_record(&clients->shared.backlogs, &sample);
    gr_face_note_slots(server);
}

static uint64_t request_load(struct gr_server *server)
{
    struct gr_instant at = now(server),
                      started = {(int64_t)server->started_ms * 1000000 + server->turn.slept.ns};
    return gr_pace_rate(gr_pace_minute(&server->clients.load, at, 0), gr_pace_span(at, started));
}

static const struct gr_histogram *syncs(struct gr_server *server)
{
    if (server->storage == NULL)
        return NULL;
    gr_storage_syncs(server->storage, &server->clients.syncs);
    return &server->clients.syncs;
}

static uint16_t port_of(const char *address)
{
    const char *colon = strrchr(address, ':');
    return colon == NULL ? 0 : (uint16_t)strtoul(colon + 1, NULL, 10);
}

static enum gr_err store_state(const struct gr_server *server)
{
    enum gr_err state = gr_storage_state(server->storage);
    return server->space.low && gr_storage_failed(server->storage) == GR_OK ? GR_ERR_NO_SPACE
                                                                            : state;
}

static void get_cpu_time(int who, uint64_t *ret_user_us, uint64_t *ret_system_us)
{
    struct rusage used = {0};
    (void)getrusage(who, &used);
    *ret_user_us = (uint64_t)(used.ru_utime.tv_sec * 1000000 + used.ru_utime.tv_usec);
    *ret_system_us = (uint64_t)(used.ru_stime.tv_sec * 1000000 + used.ru_stime.tv_usec);
}

static void add_threads(const struct gr_server *server, struct gr_metrics *info)
{
    get_cpu_time(RUSAGE_THREAD, &info->loop_user_us, &info->loop_system_us);
    get_cpu_time(RUSAGE_SELF, &info->cpu_user_us, &info->cpu_system_us);
    gr_io_threads_add_traffic(&server->clients.io, &info->bytes_in_total, &info->bytes_out_total);
}

static void add_store(const struct gr_server *server, struct gr_metrics *info)
{
    info->disk_written_bytes = gr_machine_written_bytes();
    info->store_tables = server->space.usage.tables;
    info->store_table_files = server->space.table_files;
    info->store_backlog_bytes = server->space.usage.backlog_bytes;
    if (server->node != NULL)
        info->store_reads_queued = gr_storage_stats(server->storage).reads_queued;
}

// A running salvage writes to `salvaged`. A directory that has been removed is not reported.
static bool has_quarantined_store(const struct gr_server *server)
{
    const char *path = server->salvaged.aside;
    return !server->salvaging && path[0] != '\0' && access(path, F_OK) == 0;
}

static void info(void *host, struct gr_metrics *ret_info)
{
    const struct gr_server *server = host;
    const struct gr_clients *clients = &server->clients;
    const struct gr_salvage_done *done = &server->salvaged;
    bool aside = has_quarantined_store(server);
    const uint32_t *agreed = server->roster.agreed;
    bool lazy = agreed[GR_AGREED_DURABILITY] != GR_DURABILITY_COMMIT;
    struct gr_node_stats stats = {0};
    struct gr_horizon_view horizon = {.awaits = GR_AWAITS_NOBODY};
    if (server->node != NULL) {
        stats = gr_node_stats(server->node);
        horizon = gr_node_horizon(server->node);
    }
    *ret_info = (struct gr_metrics){
        .run_id = server->this_run,
        .scripts = clients->scripts.by_name.count,
        .horizon = horizon,
        .horizon_s = (uv_now(&server->loop) - server->called.at_ms) / 1000,
        .horizon_twice =
            horizon.awaits != GR_AWAITS_NOBODY && gr_called_is_twice(server, horizon.awaits),
        .version = GRAMME_VERSION,
        .commit = server->commit,
        .cluster_id = cluster_id(server),
        .config_file = server->config->file,
        .process_id = (uint64_t)getpid(),
        .port = port_of(clients->redis.local),
        .http_port = clients->http.port != NULL ? port_of(clients->http.local) : 0,
        .cluster_port = clients->cluster.port != NULL ? port_of(clients->cluster.local) : 0,
        .uptime_s = (uv_now(&server->loop) - server->started_ms) / 1000,
        .clients = clients->all.count - GR_MIN(clients->ended, clients->ended_max), // client-8
        .clients_max = clients->max,
        .connections_total = clients->accepted,
        .connections_refused = clients->refused,
        .commands_total = gr_clients_commands(server),
        .bytes_in_total = server->pool.bytes_in,
        .bytes_out_total = server->pool.bytes_out,
        .memory_bytes = gr_machine_resident_bytes(),
        .request_load = request_load(host),
        .commands_per_s = server->clients.commands_per_s,
        .syncs = syncs(host),
        .hint_bytes_max = (uint64_t)gr_config_number(server->config, GR_SETTING_HINT_BYTES_MAX),
        .set_aside = aside ? done->aside : NULL,
        .salvaged = aside ? done->records + done->hints : 0,
        .unread = aside ? done->unsound + done->gaps : 0,
        .salvaging = server->salvaging,
        .durability = gr_durability_name((enum gr_durability)agreed[GR_AGREED_DURABILITY]),
        .sync_interval_ms = lazy ? agreed[GR_AGREED_SYNC_INTERVAL] : 0,
        .store = server->node != NULL ? store_state(server) : server->run_why,
        .run = server->node != NULL ? (uint32_t)(server->this_run >> 32) : 0,
        .run_seen = (uint32_t)(server->outrun >> 32),
        .disk_free_bytes = gr_volume_free(gr_config_text(server->config, GR_SETTING_DATA)),
        .disk_reserve_bytes = server->space.reserve,
        .disk_low = server->space.warns,
        .ring_unplanned = server->serving && server->roster.planned.version != 0,
        .requests = stats.calls,
        .request_bytes = stats.memory + server->turn.deferred_bytes,
        .client_bytes = clients->held + clients->io.parked_bytes,
        .client_bytes_max = clients->held_max,
        .busy_total = stats.busy,
        .late_total = stats.late,
        .background_rate = stats.background_rate,
        .background_slices_total = stats.background_slices,
        .foreground_p99_us = (uint64_t)(stats.foreground_p99.ns / 1000),
        .background_target_us = (uint64_t)(stats.background_target.ns / 1000),
        .node = stats,
    };
    add_threads(server, ret_info);
    add_store(server, ret_info);
    gr_shares_info(server, ret_info);
    gr_guard_info(server, ret_info);
}

static int by_name(const void *a, const void *b)
{
    enum gr_setting left, right;
    memcpy(&left, a, sizeof(left));
    memcpy(&right, b, sizeof(right));
    return strcmp(gr_setting_info(left)->name, gr_setting_info(right)->name);
}

static void settings(
    void *host, void (*visit)(void *arg, const char *name, const char *value), void *arg)
{
    const struct gr_server *server = host;
    enum gr_setting order[GR_SETTING_COUNT];
    for (int i = 0; i < GR_SETTING_COUNT; i++)
        order[i] = (enum gr_setting)i;
    qsort(order, GR_COUNT(order), sizeof(order[0]), by_name);
    for (size_t i = 0; i < GR_COUNT(order); i++)
        visit(arg, gr_setting_info(order[i])->name, gr_config_text(server->config, order[i]));
}

// ---- cutting links: demo = yes only ------------------------------------------------------------

static const char *find_member(
    const struct gr_server *server, struct gr_bytes name, uint16_t *ret_member)
{
    const struct gr_ring *members = &server->roster.ring;
    for (uint16_t i = 0; i < members->member_count; i++) {
        if (!gr_bytes_equal(name, gr_bytes_text(members->member[i].name)))
            continue;
        *ret_member = i;
        return i != 0 ? NULL : "a node cannot cut the link to itself";
    }
    return "unknown member name";
}

static const char *link_action(
    void *host, const char *action, const struct gr_bytes *name, uint32_t name_count)
{
    struct gr_server *server = host;
    uint16_t member = 0;
    if (strcmp(action, "HEAL") == 0 && name_count == 0) {
        for (uint16_t i = 1; i < server->links.count; i++)
            gr_links_cut(server, i, false);
        return NULL;
    }
    for (uint32_t i = 0; i < name_count; i++) {
        const char *why = find_member(server, name[i], &member);
        if (why != NULL)
            return why;
    }
    for (uint32_t i = 0; i < name_count; i++)
        if (find_member(server, name[i], &member) == NULL)
            gr_links_cut(server, member, strcmp(action, "CUT") == 0);
    return NULL;
}

static uint32_t agreed(void *host, enum gr_agreed_key key)
{
    struct gr_server *server = host;
    struct gr_agreed known = {.value = server->roster.agreed[key]};
    if (server->roster.agreed[GR_AGREED_R] == 0) // none is in force yet
        gr_roster_agreed(server, key, &known);
    return known.value;
}

struct gr_redis_host gr_face_host(struct gr_server *server)
{
    return (struct gr_redis_host){
        .host = server,
        .shared = &server->clients.shared,
        .guard = &gr_guard_face,
        .strict = &gr_strictness_face,
        .scripts = &server->clients.scripts.face,
        .agreed = agreed,
        .submit = submit,
        .wall = wall,
        .ready = ready,
        .timer = gr_face_timer,
        .ring = ring,
        .self = self,
        .peer_up = peer_up,
        .cluster_address = cluster_address,
        .last_cluster_address = last_cluster_address,
        .frame_version = frame_version,
        .awaited = awaited,
        .status = status,
        .has_left = has_left,
        .clock_ahead = clock_ahead,
        .owed = owed,
        .token_key = token_key,
        .info = info,
        .settings = settings,
        .sessions = gr_face_sessions,
        .kill = gr_face_kill,
        .kill_on_peers = gr_reports_kill,
        .warn = warn,
        .node = node,
        .now = now,
        .repair = repair,
        .cluster = cluster,
        .stage = stage,
        .link = gr_config_flag(server->config, GR_SETTING_DEMO) ? link_action : NULL,
    };
}
