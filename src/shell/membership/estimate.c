// Estimates the size and the duration of a staged ring change, for `gramme cluster plan`.
//
// Owns nothing.
#include <dirent.h>
#include <sys/stat.h>

#include "shell/inside.h"

// What taking over a partition costs, however little is in it: questions, answers and a sync.
enum { PARTITION_MS = 5, SLICES_PER_S = 8192 };

// Bytes of the store's files.
static uint64_t store_bytes(const struct gr_server *server)
{
    uint64_t bytes = 0;
    DIR *dir = opendir(server->datadir.store_path);
    if (dir == NULL)
        return 0;
    for (struct dirent *entry; (entry = readdir(dir)) != NULL;) {
        struct stat about;
        if (fstatat(dirfd(dir), entry->d_name, &about, AT_SYMLINK_NOFOLLOW) == 0 &&
            S_ISREG(about.st_mode))
            bytes += (uint64_t)about.st_size;
    }
    closedir(dir);
    return bytes;
}

static bool is_owner(const struct gr_layout *layout, uint32_t partition, uint64_t id)
{
    const uint16_t *owner = layout->owner + (size_t)partition * layout->n;
    for (uint8_t i = 0; i < layout->n; i++)
        if (layout->member[owner[i]].id == id)
            return true;
    return false;
}

// The replicas of partitions that come to the member to which most come.
static uint32_t most_taken(const struct gr_layout *now, const struct gr_layout *next)
{
    uint32_t taken[GR_MEMBERS_MAX] = {0}, most = 0;
    for (uint32_t i = 0; i < next->partitions * next->n; i++) {
        uint16_t owner = next->owner[i];
        if (!is_owner(now, i / next->n, next->member[owner].id))
            taken[owner]++;
        most = GR_MAX(most, taken[owner]);
    }
    return most;
}

// Members receive in parallel, so the one that receives most determines the duration. The bandwidth
// limit counts each replica twice, at its sender and at its receiver.
static void estimate_time(const struct gr_server *server, struct gr_cluster_view *view)
{
    const struct gr_throttle_config *pace = &gr_node_config(server->node)->background;
    uint64_t most = most_taken(view->now, view->next), moves = GR_MAX(view->placement.moves, 1u);
    uint64_t slices =
        most + gr_throttle_slices(view->keys * most / moves, view->bytes * most / moves);
    view->seconds = 1 + GR_MAX(slices / SLICES_PER_S, most * PARTITION_MS / 1000);
    view->seconds_busy = view->seconds + slices / pace->slice_rate_min;
    if (pace->bandwidth == 0)
        return;
    uint64_t busiest = GR_MAX(most, 2 * moves / view->next->member_count);
    view->seconds = GR_MAX(view->seconds, 1 + view->bytes * busiest / moves / pace->bandwidth);
    view->seconds_busy = GR_MAX(view->seconds_busy, view->seconds);
}

// From what this node holds itself: one partition is much like another.
void gr_plan_estimate(struct gr_server *server, struct gr_cluster_view *view)
{
    uint64_t keys = 0, held = 0;
    for (uint32_t p = 0; server->node != NULL && p < server->cluster.partitions; p++) {
        keys += gr_node_held(server->node, p) ? (uint64_t)gr_node_count(server->node, p) : 0;
        held += gr_node_held(server->node, p);
    }
    if (held == 0)
        return;
    view->estimated = true;
    view->keys = keys * view->placement.moves / held;
    view->bytes = view->keys > 0 ? store_bytes(server) * view->placement.moves / held : 0;
    estimate_time(server, view);
}
