// Start, stop, and a new run after the store has failed; see server.h.
//
//      settings -> cluster file -> data directory -> what was known -> listeners bound -> run
//                                                                  |                       ^
//                                                                  '-> let in by a member --'
//
//      run: store opened, a new actor durable in it, clocks fed to a new node, members dialled
//        | enough links are up, or no longer awaited; and enough are known to hold, or after
//        | GRACE_MS at least somebody (in a new store after FIRST_GRACE_MS)
//        v
//      serving: "ready" is said, requests are taken (before that they are answered -LOADING)
//        | the store fails (a write, a sync)
//        v
//      ending: the node refuses writes and reads as far as it can; after a second:
//        | links and clients closed, node and store gone
//        v
//      salvage, if the store is damaged: what can be read of it goes into a new one, on a thread
//        v
//      run again, under a new actor; while that fails it is tried every second
//
//      SIGINT, SIGTERM: no new clients; what is under way is answered, for STOP_MS at most; the node
//      drains, for DRAIN_MS at most; synced; closed. A second signal: closed at once. SIGHUP: certificates and settings are reloaded.
//
//   server-1  A node is stepped only with the store and the actor of its own run: a store that has
//       failed is never written to again by the node that saw it fail.
#include "shell/server.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <systemd/sd-daemon.h>

#include "shell/inside.h"
#include "shell/membership/switch.h"
#include "shell/os/address.h"
#include "shell/os/crash.h"
#include "shell/os/log.h"
#include "shell/os/machine.h"
#include "store/dir.h"
#include "wire/mac.h"

enum {
    RUN_WAIT_MS_MIN = 1000,
    RUN_WAIT_MS_MAX = 60000,
    RUN_GOOD_MS = 60000, // a run that lasted so long was no quick failure
    ASLEEP_MS = 2500,    // between two looks that should be a second apart
    GRACE_MS = 1000,     // to learn which members hold which partitions
    FIRST_GRACE_MS =
        10000, // the same for a new store: it may be one of a cluster that is just made
    SPACE_BYTES_MIN = 64 << 20,
    SPACE_BYTES_MAX = 1 << 30,
    SALVAGES_MAX = 3, // in one process: then the disk is bad, and more directories do not help
};

static void on_run(uv_timer_t *timer);
static void on_grace(uv_timer_t *timer);

// ---- runs ------------------------------------------------------------------------------------

static struct gr_node *make_node(struct gr_server *server)
{
    const struct gr_config *config = server->config;
    struct gr_node_config node = gr_node_config_default();
    node.self = 0; // roster-1
    node.actor = server->actor;
    node.called = server->called.number;
    node.run = server->this_run;
    node.ring = &server->roster.told[server->roster.told_last];
    node.newcomer = true;
    node.blank = server->datadir.created && server->this_run >> 32 == 1;
    node.is_volatile = gr_config_is(config, GR_SETTING_ENGINE, "memory");
    node.r = (uint8_t)server->roster.agreed[GR_AGREED_R];
    node.w = (uint8_t)server->roster.agreed[GR_AGREED_W];
    node.pr = (uint8_t)server->roster.agreed[GR_AGREED_PR];
    node.pw = (uint8_t)server->roster.agreed[GR_AGREED_PW];
    node.is_available = server->roster.agreed[GR_AGREED_CONDITIONAL] == GR_CONDITIONAL_AVAILABLE;
    node.durability = (enum gr_durability)server->roster.agreed[GR_AGREED_DURABILITY];
    node.value_max = server->roster.agreed[GR_AGREED_VALUE_MAX];
    node.siblings_max = server->roster.agreed[GR_AGREED_SIBLINGS_MAX];
    node.background.bandwidth = server->roster.agreed[GR_AGREED_BACKGROUND_BANDWIDTH];
    node.spoken = gr_switch_spoken(server);
    node.read_timeout = gr_config_span(config, GR_SETTING_READ_TIMEOUT);
    node.write_timeout = gr_config_span(config, GR_SETTING_WRITE_TIMEOUT);
    node.failover_timeout = gr_config_span(config, GR_SETTING_FAILOVER_TIMEOUT);
    node.service = GR_SERVICE_STARTING;
    node.exchange_interval = gr_config_span(config, GR_SETTING_EXCHANGE_INTERVAL);
    node.exchange_grace = gr_config_span(config, GR_SETTING_EXCHANGE_GRACE);
    node.scrub_interval = gr_config_span(config, GR_SETTING_SCRUB_INTERVAL);
    node.calls_max = (uint32_t)gr_config_number(config, GR_SETTING_REQUESTS_MAX);
    node.memory_max = (size_t)gr_config_number(config, GR_SETTING_MEMORY_MAX);
    node.cache_bytes_max = (size_t)gr_config_number(config, GR_SETTING_HEADER_CACHE);
    node.hint_bytes_max = (uint64_t)gr_config_number(config, GR_SETTING_HINT_BYTES_MAX);
    node.queue_wait_max = gr_config_span(config, GR_SETTING_QUEUE_WAIT_MAX);
    node.background.target = gr_config_span(config, GR_SETTING_BACKGROUND_TARGET);
    gr_assert(getrandom(&node.seed, sizeof(node.seed), 0) == (ssize_t)sizeof(node.seed));
    return gr_node_new(&node);
}

// Tells whoever waits on stdout, and the service manager, once.
static void announce(struct gr_server *server)
{
    if (server->announced)
        return;
    server->announced = true;
    printf("ready: redis %s, peers %s, data %s\n", server->clients.redis.local, server->links.local,
        gr_config_text(server->config, GR_SETTING_DATA));
    fflush(stdout);
    gr_log(GR_LOG_INFO, "serving requests, version " GRAMME_VERSION);
    (void)sd_notify(0, "READY=1\nSTATUS=Serving requests");
}

// By site it is most of those at a site: with most of all there are these too, mostly.
static int quorum_of(const struct gr_server *server, enum gr_agreed_key key)
{
    uint8_t asked = (uint8_t)server->roster.agreed[key];
    return gr_quorum_by_site(asked) ? server->roster.ring.n / 2 + 1 : asked;
}

// One of a new store waits for those who make the cluster with it.
static bool is_young(const struct gr_server *server)
{
    return gr_node_config(server->node)->blank &&
           uv_now(&server->loop) - server->run_started_ms < FIRST_GRACE_MS;
}

// Of every partition there are enough who hold it, as far as this node knows; at first, nothing is
// on its way to this node besides. In a cluster that is just made all owners hold and are
// linked: else one that dies a moment later would be one of the two that this node knows of.
static bool is_known(const struct gr_server *server, bool at_first)
{
    bool enough = gr_node_has_voters(server->node);
    if (at_first)
        return enough && gr_node_transfers(server->node).wanted == 0 &&
               (!gr_node_config(server->node)->blank || gr_node_has_all_voters(server->node));
    return enough || (gr_node_is_founded(server->node) && !is_young(server));
}

void gr_server_look(struct gr_server *server)
{
    gr_spread_catch_up(server, gr_links_are_pending(server));
    const struct gr_ring *ring = &server->roster.ring;
    int quorum = GR_MAX(quorum_of(server, GR_AGREED_R), quorum_of(server, GR_AGREED_W));
    bool knows_time = server->node != NULL && gr_talks_know_time(server);
    struct gr_redis_shared *shared = &server->clients.shared;
    if (shared->members_noted !=
        shared->members_lost) // it may return before the next periodic look
        gr_face_note_slots(server);
    bool was_founding = server->roster.is_founding;
    if (server->node == NULL || server->serving || gr_strictness_is_uninformed(server) ||
        gr_founding_look(server))
        return;
    if (was_founding) { // founding-5: the node learns only now who holds what
        server->learning_ms = uv_now(&server->loop);
        uv_timer_start(&server->grace, on_grace, GRACE_MS, 0);
    }
    // With so many members up no preference list lacks a quorum. Before that, a node that has just
    // started would refuse what it can do a moment later.
    // A running member without a link would miss this node's claims and published messages.
    bool enough = gr_links_missing(server) <= ring->n - quorum && !gr_links_are_pending(server);
    bool at_first = uv_now(&server->loop) - server->learning_ms < GRACE_MS;
    if ((!enough && gr_links_are_awaited(server)) || !is_known(server, at_first) || !knows_time ||
        !server->spread.is_caught_up)
        return;
    server->serving = true;
    gr_server_coordinate(server);
    gr_roster_serves(server);
    uv_timer_stop(&server->grace);
    announce(server);
}

static void on_grace(uv_timer_t *timer)
{
    struct gr_server *server = timer->data;
    if (server->node == NULL)
        return;
    gr_server_look(server);
    if (server->serving)
        return;
    if (!server->grace_said && !gr_node_is_founded(server->node)) {
        server->grace_said = true;
        (void)sd_notify(0, "STATUS=Waiting for the initial members");
        gr_log(GR_LOG_INFO,
            "waiting for the initial members: no node is known to hold data yet, and a new "
            "cluster serves requests only after all its members have started");
    }
    if (gr_links_are_awaited(server) || is_young(server) || !gr_talks_know_time(server) ||
        !server->spread.is_caught_up)
        uv_timer_start(&server->grace, on_grace, GRACE_MS, 0);
}

bool gr_server_talks(const struct gr_server *server)
{
    return server->node != NULL || server->waiting;
}

void gr_server_removed(struct gr_server *server)
{
    if (server->stopping)
        return;
    gr_log(GR_LOG_ERROR,
        "this node was removed from the cluster and its store %016llx is permanently "
        "banned; shutting down. To rejoin, start it with an empty data directory and the "
        "join setting",
        (unsigned long long)server->datadir.store_id);
    server->removed = true;
    gr_server_stop(server);
}

static void begin_talks(struct gr_server *server)
{
    gr_links_begin(server);
    gr_talks_begin(server);
}

static void end_talks(struct gr_server *server)
{
    gr_talks_end(server);
    gr_links_end(server);
}

void gr_server_told(struct gr_server *server)
{
    if (!server->waiting || server->roster.layout.version == 0 || gr_recovery_waits(server))
        return;
    gr_roster_flush(server); // recovery-1
    server->waiting = false;
    end_talks(server);
    uv_timer_start(&server->run, on_run, 0, 0);
}

static enum gr_err open_run(struct gr_server *server, char *ret_why, size_t why_size)
{
    server->space.reserve = gr_space_reserve(server);
    struct gr_storage_config config = {
        .engine = gr_store_engine_named(gr_config_text(server->config, GR_SETTING_ENGINE)),
        .dir = server->datadir.store_path,
        .cache_bytes = (uint64_t)gr_config_number(server->config, GR_SETTING_CACHE),
        .buffer_bytes = server->memtable_bytes,
        .reserve_bytes = server->space.reserve,
        .is_narrow = gr_space_is_narrow(server),
        .has_log = gr_switch_spoken(server) >= GR_SPOKEN_REDO_LOG,
        .table_files = server->space.table_files,
        .row_cache_bytes =
            (size_t)gr_config_number(server->config, GR_SETTING_HEADER_CACHE) / GR_ROW_CACHE_SHARE,
        .partitions = server->cluster.partitions,
        .loop = &server->loop,
        .reclaim = &server->space.reclaim,
        // Of what nobody waits for.
        .sync_interval = gr_span_ms(server->roster.agreed[GR_AGREED_SYNC_INTERVAL]),
    };
    gr_assert(config.engine != NULL && server->node == NULL);
    struct gr_storage *storage = NULL;
    enum gr_err err = gr_storage_open(&config, &storage, ret_why, why_size);
    if (err != GR_OK)
        return err;
    err = gr_datadir_begin_run(gr_storage_store(storage), &server->this_run, ret_why, why_size);
    if (err != GR_OK) {
        gr_storage_close(storage);
        return err;
    }
    gr_called_begin(server);
    gr_storage_begin(storage, server->actor);
    struct gr_node *node = make_node(server);
    gr_strictness_load(server, node);
    err = gr_storage_load(storage, node, ret_why, why_size);
    if (err != GR_OK) {
        gr_node_free(node);
        gr_storage_close(storage);
        return err;
    }
    server->storage = storage;
    server->node = node;
    uv_update_time(&server->loop); // The start may have taken long.
    server->run_started_ms = server->learning_ms = uv_now(&server->loop);
    server->run_ending = false;
    gr_log(GR_LOG_INFO, "started incarnation %u of store %016llx",
        (unsigned)(server->this_run >> 32), (unsigned long long)server->datadir.store_id);
    gr_roster_begin(server);
    begin_talks(server);
    gr_space_begin(server);
    uv_timer_start(&server->grace, on_grace, GRACE_MS, 0);
    gr_server_look(server);
    gr_switch_look(server);
    return GR_OK;
}

// ---- salvage ---------------------------------------------------------------------------------

static void salvage_work(uv_work_t *work)
{
    struct gr_server *server = work->data;
    struct gr_salvage_config config = {
        .engine = gr_store_engine_named(gr_config_text(server->config, GR_SETTING_ENGINE)),
        .cluster = &server->cluster,
        .name = gr_config_text(server->config, GR_SETTING_NAME),
        .stop = &server->salvage_stop,
    };
    server->salvage_err = gr_salvage_run(&config, &server->datadir, &server->salvaged,
        server->salvage_why, sizeof(server->salvage_why));
}

static void on_salvaged(uv_work_t *work, int status)
{
    struct gr_server *server = work->data;
    const struct gr_salvage_done *done = &server->salvaged;
    gr_assert(status == 0);
    server->salvaging = false;
    if (server->stopped)
        return;
    if (server->salvage_err != GR_OK) {
        gr_log(GR_LOG_ERROR, "salvage failed: %s Retrying every minute.", server->salvage_why);
        uv_timer_start(&server->run, on_run, RUN_WAIT_MS_MAX, 0);
        return;
    }
    server->salvages++;
    gr_log(GR_LOG_WARN,
        "the corrupt store was quarantined as %s; salvage recovered %llu records and %llu "
        "hints for hinted handoff; %llu rows and %llu key ranges were unreadable. Missing "
        "data is repaired from the other replicas",
        done->aside, (unsigned long long)done->records, (unsigned long long)done->hints,
        (unsigned long long)done->unsound, (unsigned long long)done->gaps);
    uv_timer_start(&server->run, on_run, 0, 0);
}

// The store is damaged, `why`: from now on a new one is wanted, and being made.
static enum gr_err begin_salvage(
    struct gr_server *server, const char *why, char *ret_why, size_t why_size)
{
    if (server->salvages >= SALVAGES_MAX) {
        snprintf(ret_why, why_size,
            "Store corruption recurred after %d salvages since startup. Last error: %.300s "
            "Check or replace the disk, then restart the node.",
            SALVAGES_MAX, why);
        return GR_ERR_CORRUPT;
    }
    enum gr_err err = gr_salvage_want(&server->datadir, why, ret_why, why_size);
    if (err != GR_OK)
        return err;
    gr_log(GR_LOG_ERROR,
        "store corruption detected: %s Salvaging the readable data into a new store", why);
    server->salvaging = true;
    server->salvage.data = server;
    gr_assert(uv_queue_work(&server->loop, &server->salvage, salvage_work, on_salvaged) == 0);
    return GR_OK;
}

// GR_OK: the run has begun, or a salvage has, after which it will.
static enum gr_err begin_run(struct gr_server *server, char *ret_why, size_t why_size)
{
    char damage[GR_WHY_BYTES] = "A SALVAGE file in the data directory requests a salvage.";
    enum gr_err err = GR_ERR_CORRUPT;
    if (!gr_salvage_wanted(&server->datadir))
        err = open_run(server, damage, sizeof(damage));
    if (err == GR_ERR_CORRUPT)
        return begin_salvage(server, damage, ret_why, why_size);
    if (err != GR_OK)
        snprintf(ret_why, why_size, "%s", damage);
    return err;
}

static void end_run(struct gr_server *server)
{
    if (server->node == NULL)
        return;
    uv_timer_stop(&server->grace);
    server->serving = false;
    end_talks(server);
    gr_clients_end(server);
    gr_turn_end(server);
    gr_node_free(server->node);
    gr_storage_close(server->storage);
    server->node = NULL;
    server->storage = NULL;
}

// What must be free before a store that was full is opened again. It is more after each run that
// soon found no room again, for a compaction may need more than that: else the node would come and
// go. The store's own data may leave no more than the reserve.
static uint64_t space_wanted(const struct gr_server *server)
{
    uint64_t times = server->run_wait_ms / RUN_WAIT_MS_MIN;
    uint64_t most = server->space.reserve > 0 ? server->space.reserve / 2 : SPACE_BYTES_MAX;
    return GR_MIN(times * SPACE_BYTES_MIN, most);
}

static void on_run(uv_timer_t *timer)
{
    struct gr_server *server = timer->data;
    char why[GR_WHY_BYTES], again[GR_WHY_BYTES];
    if (server->stopping || server->salvaging)
        return;
    // A full disk can still be read: no use in giving that up before there is room.
    if (server->node != NULL && gr_storage_failed(server->storage) == GR_ERR_NO_SPACE &&
        !gr_store_dir_has(server->datadir.store_path, space_wanted(server))) {
        uv_timer_start(&server->run, on_run, RUN_WAIT_MS_MIN, 0);
        return;
    }
    if (!gr_server_drain(server, GR_REOPEN_DRAIN_MS)) { // so that no command is in flight to it
        uv_timer_start(&server->run, on_run, GR_DRAIN_LOOK_MS, 0);
        return;
    }
    // What the engine said is asked before it is closed.
    bool damaged = server->node != NULL && gr_storage_failed(server->storage) == GR_ERR_CORRUPT;
    if (damaged)
        snprintf(why, sizeof(why), "%.300s.", gr_store_trouble(gr_storage_store(server->storage)));
    end_run(server);
    gr_restored_change_id(server);
    server->run_why = damaged ? begin_salvage(server, why, again, sizeof(again))
                              : begin_run(server, again, sizeof(again));
    if (server->run_why == GR_OK) {
        if (!server->salvaging && server->announced)
            gr_log(GR_LOG_INFO, "the store was reopened");
        server->run_said = false;
        return;
    }
    if (!server->run_said)
        gr_log(GR_LOG_ERROR, "%s Retrying every second.", again);
    server->run_said = true;
    uv_timer_start(&server->run, on_run, RUN_WAIT_MS_MIN, 0);
}

void gr_server_run_failed(struct gr_server *server)
{
    server->run_ending = true;
    uint64_t lasted = uv_now(&server->loop) - server->run_started_ms;
    uint32_t wait = RUN_WAIT_MS_MIN;
    if (lasted < RUN_GOOD_MS && server->run_wait_ms > 0)
        wait = GR_MIN(server->run_wait_ms * 2, (uint32_t)RUN_WAIT_MS_MAX);
    server->run_wait_ms = wait;
    if (gr_storage_failed(server->storage) == GR_ERR_NO_SPACE)
        gr_log(GR_LOG_WARN,
            "disk full: the store has stopped accepting writes, which go to other nodes; it "
            "will be reopened when %llu MiB are free on the disk of %s",
            (unsigned long long)space_wanted(server) >> 20, server->datadir.store_path);
    else
        gr_log(GR_LOG_WARN,
            "the store has stopped accepting writes, which go to other nodes; it will be "
            "closed and %s in %u s",
            gr_storage_failed(server->storage) == GR_ERR_CORRUPT ? "salvaged" : "reopened",
            wait / 1000);
    uv_timer_start(&server->run, on_run, wait, 0);
}

// ---- stopping --------------------------------------------------------------------------------

void gr_server_finish(struct gr_server *server)
{
    if (server->stopped)
        return;
    server->stopped = true;
    atomic_store(&server->salvage_stop, true);
    server->unsynced = server->run_ending;
    if (server->node != NULL && gr_storage_failed(server->storage) == GR_OK) {
        uint64_t number = 0;
        // This can leave a batch unapplied. None of its writes has been acknowledged.
        gr_storage_commit(server->storage);
        server->unsynced = gr_store_sync(gr_storage_store(server->storage), &number) != GR_OK;
        if (server->unsynced)
            gr_log(GR_LOG_ERROR, "the final sync before shutdown failed: %s",
                gr_store_trouble(gr_storage_store(server->storage)));
    } else if (server->unsynced) {
        gr_log(
            GR_LOG_ERROR, "the final sync before shutdown is not possible: the store has failed");
    }
    gr_clients_end(server);
    if (server->waiting)
        end_talks(server);
    server->waiting = false;
    end_run(server);
    gr_clients_close(server);
    gr_links_close(server);
    gr_roster_close(server);
    gr_strictness_close(server);
    gr_logins_close(server);
    gr_audit_look(server);
    gr_talks_close(server);
    gr_turn_close(server);
    for (size_t i = 0; i < GR_COUNT(server->signal); i++)
        uv_close((uv_handle_t *)&server->signal[i], NULL);
    uv_close((uv_handle_t *)&server->second, NULL);
    uv_close((uv_handle_t *)&server->run, NULL);
    uv_close((uv_handle_t *)&server->grace, NULL);
    uv_close((uv_handle_t *)&server->stop, NULL);
    uv_close((uv_handle_t *)&server->space.timer, NULL);
}

static void on_signal(uv_signal_t *handle, int number)
{
    struct gr_server *server = handle->data;
    if (number == SIGHUP) {
        gr_links_on_secrets(server, gr_secrets_reload(server));
        gr_guard_reload(server);
        gr_reload_settings(server);
        gr_crash_wipe_stack();
        return;
    }
    if (server->stopping) {
        gr_server_finish(server);
        return;
    }
    gr_log(GR_LOG_INFO, "stopping (%s)", number == SIGINT ? "SIGINT" : "SIGTERM");
    gr_server_stop(server);
}

static void on_second(uv_timer_t *timer)
{
    struct gr_server *server = timer->data;
    uint64_t now = uv_now(&server->loop), last = server->looked_ms;
    gr_spread_look(server);
    server->looked_ms = now;
    // After this process was stopped for a while, what others sent meanwhile must be read first.
    if (now - last > ASLEEP_MS)
        return;
    gr_links_look(server);
    gr_spread_catch_up(server, gr_links_are_pending(server));
    gr_broadcast_look(server);
    gr_clients_look(server);
    gr_switch_look(server);
    gr_called_look(server);
    if (gr_restored_look(server))
        uv_timer_start(&server->run, on_run, 0, 0);
    gr_trust_look(server);
    gr_logins_look(server);
    gr_audit_look(server);
    gr_memory_look(server);
}

// ---- starting --------------------------------------------------------------------------------

static void init_timer(struct gr_server *server, uv_timer_t *timer)
{
    gr_assert(uv_timer_init(&server->loop, timer) == 0);
    timer->data = server;
}

static void init_loop(struct gr_server *server)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
    uint64_t seed = 0;
    gr_assert(getrandom(&seed, sizeof(seed), 0) == (ssize_t)sizeof(seed));
    gr_random_init(&server->random, seed);
    gr_assert(uv_loop_init(&server->loop) == 0);
    signal(SIGPIPE, SIG_IGN);
    for (size_t i = 0; i < GR_COUNT(server->signal); i++) {
        gr_assert(uv_signal_init(&server->loop, &server->signal[i]) == 0);
        server->signal[i].data = server;
        gr_assert(uv_signal_start(&server->signal[i], on_signal, numbers[i]) == 0);
    }
    server->memtable_bytes = gr_machine_memtables(gr_machine_memory(""));
    init_timer(server, &server->second);
    init_timer(server, &server->run);
    init_timer(server, &server->grace);
    init_timer(server, &server->stop);
    init_timer(server, &server->space.timer);
    uv_timer_start(&server->second, on_second, 1000, 1000);
    server->started_ms = server->looked_ms = uv_now(&server->loop);
    gr_turn_init(server);
    gr_links_init(server);
    gr_talks_init(server);
    gr_roster_init(server);
    gr_strictness_init(server);
    gr_clients_init(server);
    gr_logins_init(server);
}

static int open_data(struct gr_server *server)
{
    char why[GR_WHY_BYTES];
    const struct gr_config *config = server->config;
    enum gr_err err = gr_datadir_open(gr_config_text(config, GR_SETTING_DATA), &server->cluster,
        gr_config_text(config, GR_SETTING_NAME), gr_config_text(config, GR_SETTING_ENGINE),
        &server->datadir, why, sizeof(why));
    if (err != GR_OK)
        return gr_prepare_complain(GR_SERVER_FAILED, why);
    gr_log(GR_LOG_INFO, "starting version " GRAMME_VERSION ", commit %s", server->commit);
    if (gr_datadir_set_in_use(&server->datadir, true))
        gr_log(GR_LOG_WARN, "the previous shutdown was unclean: the node crashed, was killed, lost "
                            "power or could not sync its store");
    if (!gr_salvage_last(&server->datadir, &server->salvaged))
        server->salvaged.aside[0] = '\0';
    return GR_SERVER_OK;
}

// Everything before the loop runs: what is wrong now ends the process, and says why.
static int start(struct gr_server *server)
{
    char why[GR_WHY_BYTES];
    int code = open_data(server);
    if (code != GR_SERVER_OK)
        return code;
    enum gr_err err = gr_roster_open(server, why, sizeof(why));
    if (err != GR_OK)
        return gr_prepare_complain(
            err == GR_ERR_INVALID || err == GR_ERR_NOT_FOUND ? GR_SERVER_USAGE : GR_SERVER_FAILED,
            why);
    if (gr_roster_is_banned(server, server->datadir.store_id)) {
        snprintf(why, sizeof(why),
            "This node was removed from the cluster and its store %016llx is permanently "
            "banned. To rejoin, start it with an empty data directory and the join setting.",
            (unsigned long long)server->datadir.store_id);
        return gr_prepare_complain(GR_SERVER_REMOVED, why);
    }
    code = gr_prepare_join(server);
    if (code == GR_SERVER_OK)
        code = gr_prepare_files(server);
    if (code == GR_SERVER_OK)
        code = gr_prepare_io_threads(server);
    if (code == GR_SERVER_OK)
        code = gr_server_listen(server);
    if (code != GR_SERVER_OK)
        return code;
    server->waiting = gr_recovery_waits(server) || server->roster.layout.version == 0;
    if (server->waiting) {
        if (server->roster.is_recovering)
            gr_recovery_log(server);
        else
            gr_log(GR_LOG_INFO, "joining: waiting to receive the ring from a member at %s",
                gr_config_text(server->config, GR_SETTING_JOIN));
        (void)sd_notify(0, "STATUS=Waiting to receive the ring from a member");
        begin_talks(server);
        return GR_SERVER_OK;
    }
    return begin_run(server, why, sizeof(why)) == GR_OK
               ? GR_SERVER_OK
               : gr_prepare_complain(GR_SERVER_FAILED, why);
}

static int serve(struct gr_server *server)
{
    init_loop(server);
    int code = start(server);
    if (code != GR_SERVER_OK)
        gr_server_finish(server);
    gr_crash_wipe_stack();
    uv_run(&server->loop, UV_RUN_DEFAULT);
    if (server->datadir.lock >= 0 && !server->unsynced)
        (void)gr_datadir_set_in_use(&server->datadir, false);
    gr_datadir_close(&server->datadir);
    if (code == GR_SERVER_OK)
        gr_log(GR_LOG_INFO, "stopped");
    gr_assert(uv_loop_close(&server->loop) == 0);
    gr_clients_deinit(server);
    gr_logins_deinit(&server->logins);
    gr_trust_deinit(&server->trust);
    gr_links_deinit(server);
    gr_roster_deinit(server);
    gr_strictness_deinit(server);
    gr_plan_deinit(server);
    gr_talks_deinit(server);
    return server->removed ? GR_SERVER_REMOVED : server->unsynced ? GR_SERVER_FAILED : code;
}

int gr_server_run(struct gr_config *config, const char *commit)
{
    gr_log_open(gr_config_is(config, GR_SETTING_LOG_FORMAT, "json"),
        gr_config_text(config, GR_SETTING_NAME));
    gr_log_level(gr_log_level_named(gr_config_text(config, GR_SETTING_LOG_LEVEL)));
    gr_crash_install(commit);
    static struct gr_config loaded;
    loaded = *config;
    int code = gr_prepare_settings(config);
    if (code != GR_SERVER_OK)
        return code;
    struct gr_server *server = gr_hook_memory(NULL, sizeof(*server));
    memset(server, 0, sizeof(*server));
    gr_crash_hide(&server->cluster, sizeof server->cluster);
    server->config = config;
    server->loaded = &loaded;
    server->commit = commit;
    server->datadir.lock = -1;
    code = gr_prepare_cluster(server);
    if (code == GR_SERVER_OK) {
        code = serve(server);
        gr_cluster_deinit(&server->cluster);
    }
    explicit_bzero(&server->secrets, sizeof(server->secrets));
    gr_hook_memory(server, 0);
    return code;
}
