// Keeps a node that has data but has lost its cluster metadata from serving until a member has supplied it.
//
// The cluster file gives only the first ring. With that alone, the node would know no later ring, user or strict key.
//
//   recovery-1  The ring is saved before the store is created. A store without a saved ring has therefore lost it.
//   recovery-2  Such a node founds no cluster and does not open its store. It waits for metadata that has its own
//       report of partitions. A member that has started with an empty disk has a ring, but not that report.
//   recovery-3  The file METADATA_LOST exists during the wait, so a restart continues it.
//   recovery-4  The operator ends the wait with the file ACCEPT_METADATA_LOSS, which applies to one start.
//
// Owns: those two files.
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "shell/inside.h"
#include "shell/os/file.h"
#include "shell/os/log.h"

static const char lost_file[] = "METADATA_LOST", accept_file[] = "ACCEPT_METADATA_LOSS";

static bool has_file(const struct gr_server *server, const char *name)
{
    char path[GR_DATADIR_PATH_BYTES];
    gr_datadir_file(server->datadir.path, name, path);
    return access(path, F_OK) == 0;
}

static enum gr_err remove_file(
    const struct gr_server *server, const char *name, char *ret_why, size_t why_size)
{
    char path[GR_DATADIR_PATH_BYTES];
    gr_datadir_file(server->datadir.path, name, path);
    if (unlink(path) == 0 || errno == ENOENT)
        return GR_OK;
    snprintf(
        ret_why, why_size, "Cannot remove %.300s: %s. Delete that file.", path, strerror(errno));
    return GR_ERR_IO;
}

static bool has_data(const struct gr_server *server)
{
    return !gr_config_is(server->config, GR_SETTING_ENGINE, "memory") &&
           (has_file(server, "store") || gr_salvage_wanted(&server->datadir));
}

enum gr_err gr_recovery_open(
    struct gr_server *server, bool has_ring, char *ret_why, size_t why_size)
{
    if (has_file(server, accept_file)) { // recovery-4
        enum gr_err err = remove_file(server, lost_file, ret_why, why_size);
        gr_log(GR_LOG_WARN, "found %s: this node does not wait for lost cluster metadata",
            accept_file);
        return err != GR_OK ? err : remove_file(server, accept_file, ret_why, why_size);
    }
    bool was_lost = has_file(server, lost_file);
    server->roster.is_recovering = was_lost || (!has_ring && has_data(server)); // recovery-1
    if (was_lost || !server->roster.is_recovering)
        return GR_OK;
    char path[GR_DATADIR_PATH_BYTES];
    gr_datadir_file(server->datadir.path, lost_file, path);
    return gr_file_write(path, // recovery-3
        "# This node has lost its cluster metadata, and waits for a member that has it.\n", 0600,
        ret_why, why_size);
}

bool gr_recovery_waits(struct gr_server *server)
{
    char why[GR_WHY_BYTES];
    struct gr_roster *roster = &server->roster;
    if (!roster->is_recovering)
        return false;
    if (roster->layout.version == 0 || gr_roster_store(server, 0) == 0) // recovery-2
        return true;
    roster->is_recovering = false;
    if (gr_roster_save_now(server, why, sizeof why) == GR_OK &&
        remove_file(server, lost_file, why, sizeof why) == GR_OK)
        gr_log(GR_LOG_INFO, "the lost cluster metadata has been recovered");
    else
        gr_log(GR_LOG_ERROR, "%s", why);
    return false;
}

void gr_recovery_log(const struct gr_server *server)
{
    gr_log(GR_LOG_ERROR,
        "%s has data, but its cluster metadata (FACTS) is lost. This node serves no requests until "
        "it reaches a member that has the metadata. If no member has it, see \"Recovery from lost "
        "metadata\" in docs/troubleshooting.md",
        server->datadir.path);
}
