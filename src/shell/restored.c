// Gives a store that was restored from a copy a new ID, so that version-vector pruning continues (called-5).
// test/model/bounded_clock.py models this as H8.
//
//   restored-1  A process that has started from such a store takes a new ID once it is in sync. Its start means
//       that no other copy runs, as the start of an empty directory does.
//   restored-2  A process that was in sync before it learned of a copy keeps the ID, because that copy has run at
//       the same time.
//   restored-3  The node reopens its store for the new ID. Several nodes therefore go in the order of their member
//       IDs, and each waits until all links have been up for QUIET_MS.
//
// Owns: server->restored.
#include "core/progress.h"
#include "shell/inside.h"
#include "shell/os/log.h"
#include "shell/os/machine.h"

enum { QUIET_MS = 15000 }; // also leaves time to learn of a copy

static bool is_restored(const struct gr_server *server)
{
    return gr_facts_find(&server->talks.members.facts, GR_FACT_TWICE, server->datadir.store_id) !=
           NULL;
}

static bool is_in_sync(const struct gr_server *server)
{
    struct gr_repair_view view;
    gr_repair_look(server->node, gr_machine_now(), &view);
    return view.whole == view.partitions;
}

// restored-3.
static bool is_next(const struct gr_server *server)
{
    const struct gr_ring *ring = &server->roster.ring;
    for (uint16_t m = 1; m < ring->member_count; m++)
        if (!ring->member[m].out && ring->member[m].id < ring->member[0].id &&
            gr_called_is_twice(server, m))
            return false;
    return uv_now(&server->loop) - server->called.greeted_ms >= QUIET_MS;
}

bool gr_restored_look(struct gr_server *server)
{
    struct gr_restored_store *restored = &server->restored;
    if (!server->serving || server->run_ending || server->stopping || restored->is_due)
        return false;
    if (server->outrun == 0 && is_restored(server)) { // the peers have forgotten its incarnations
        server->outrun = server->this_run;
        gr_log(GR_LOG_WARN,
            "this data directory is older than the cluster's record of it: store %016llx was "
            "restored from a backup, or a copy of it has been in use",
            (unsigned long long)server->datadir.store_id);
    }
    if ((restored->was_in_sync && !restored->may_change) || gr_links_missing(server) > 0 ||
        uv_now(&server->loop) - server->run_started_ms < QUIET_MS || !is_in_sync(server))
        return false;
    restored->was_in_sync = true;
    restored->may_change = is_restored(server); // restored-1, restored-2
    restored->is_due = restored->may_change && is_next(server);
    return restored->is_due;
}

void gr_restored_change_id(struct gr_server *server)
{
    char why[GR_WHY_BYTES];
    uint64_t old = server->datadir.store_id;
    if (!server->restored.is_due)
        return;
    server->restored.is_due = server->restored.may_change = false;
    if (gr_datadir_new_store(&server->datadir, &server->cluster,
            gr_config_text(server->config, GR_SETTING_NAME),
            gr_config_text(server->config, GR_SETTING_ENGINE), why, sizeof why) != GR_OK) {
        server->datadir.store_id = old;
        gr_log(GR_LOG_ERROR, "%s The restored store keeps its ID until the node restarts", why);
        return;
    }
    server->outrun = 0;
    gr_log(GR_LOG_INFO,
        "the restored store %016llx is in sync and now has the ID %016llx; version-vector "
        "pruning continues",
        (unsigned long long)old, (unsigned long long)server->datadir.store_id);
}
