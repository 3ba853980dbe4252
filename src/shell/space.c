// Watches the free disk space, keeps the reserve, and starts the compactions that return space.
//
// A delete is a write, and it frees nothing until a compaction has written its output. A store that
// has filled its disk can therefore not be emptied. The reserve keeps it from getting there.
//
//   space-1  Free space is read every second, every LOW_LOOK_MS while it is low, and whenever a
//       sixteenth of the reserve has been written.
//   space-2  The node is told to refuse new data (replica-9) while less than the reserve is free,
//       or less than the storage engine needs for its next compaction. It resumes when a quarter of
//       the reserve more is free.
//   space-3  While less than half of the reserve is free and a compaction is running, all writes
//       wait. Deletes would take the space that the compaction needs.
//   space-4  A warning is logged when the free space is within a tenth of the volume of the
//       reserve.
//   space-5  Compacting one collection (reclaim-5) also flushes the memtables and merges level 0.
//       It is therefore done at most once in KEY_PAUSE_MS, and less often if it takes long.
//   space-6  A new TTL for a string leaves its old copy until a compaction. Such writes are refused
//       below three quarters of the default reserve, or two thirds of what the engine needs. That need
//       covers two compactions, so one still fits. Deletes must always have room.
//   space-7  With less than NEAR_RESERVES reserves free, the store uses narrow levels. It returns to wide ones when
//       another reserve is free.
//
// Owns: server->space.
#include <inttypes.h>
#include <string.h>

#include "shell/inside.h"
#include "shell/os/log.h"
#include "shell/os/volume.h"

enum {
    LOOK_MS = 1000,
    LOW_LOOK_MS = 100,
    USAGE_MS = 10000,  // Listing the files of a large store takes milliseconds.
    NEAR_RESERVES = 8, // With less free space they are listed each time.
    KEY_PAUSE_MS = 10000,
    KEY_PAUSE_TIMES = 5, // of the compaction's duration
    VOLUME_SHARES = 10,
    USUAL_RESERVE_BYTES = 1 << 30,
    TOMBSTONE_SHARES = 5,
};

static const char *data_of(const struct gr_server *server)
{
    return gr_config_text(server->config, GR_SETTING_DATA);
}

uint64_t gr_space_reserve(const struct gr_server *server)
{
    const struct gr_config *config = server->config;
    uint64_t reserve = (uint64_t)gr_config_number(config, GR_SETTING_DISK_RESERVE);
    struct gr_volume volume;
    if (gr_config_is(config, GR_SETTING_ENGINE, "memory"))
        return 0;
    if (strcmp(gr_config_origin(config, GR_SETTING_DISK_RESERVE), "default") == 0 &&
        gr_volume_read(data_of(server), &volume))
        return GR_MIN(reserve, volume.size / VOLUME_SHARES);
    return reserve;
}

// space-4.
// space-7.
static bool is_narrow(const struct gr_space *space, const struct gr_volume *volume)
{
    return volume->free < (uint64_t)(NEAR_RESERVES + space->is_narrow) * space->reserve;
}

bool gr_space_is_narrow(const struct gr_server *server)
{
    struct gr_volume volume;
    return gr_volume_read(data_of(server), &volume) && is_narrow(&server->space, &volume);
}

static void warn(struct gr_server *server, const struct gr_volume *volume)
{
    struct gr_space *space = &server->space;
    uint64_t margin = GR_MAX(volume->size / VOLUME_SHARES, space->reserve);
    bool warns = volume->free < space->reserve + margin + (space->warns ? margin / 2 : 0);
    if (warns && !space->warns)
        gr_log(GR_LOG_WARN,
            "low disk space: %" PRIu64 " MiB are free on the disk of %s; below %" PRIu64
            " MiB (disk_reserve) this node stores no new data",
            volume->free >> 20, data_of(server), space->reserve >> 20);
    space->warns = warns;
}

// space-2.
static void keep_reserve(struct gr_server *server, const struct gr_volume *volume)
{
    struct gr_space *space = &server->space;
    // Pending writes will take free space, and will enlarge the next compaction as much.
    uint64_t pending = 2 * gr_storage_pending(server->storage), free = volume->free;
    uint64_t needed = GR_MAX(space->reserve, space->usage.needed_bytes) + pending;
    uint64_t resumes = needed + space->reserve / 4;
    uint64_t usual =
        GR_MIN(space->reserve, GR_MIN(volume->size / VOLUME_SHARES, (uint64_t)USUAL_RESERVE_BYTES));
    bool was_low = space->low, low = free < (was_low ? resumes : needed);
    bool refuses_rewrites =
        free < GR_MAX(usual / 4 * 3, space->usage.needed_bytes / 3 * 2) + pending; // space-6
    if (low == was_low && refuses_rewrites == space->refuses_rewrites)
        return;
    space->low = low;
    space->refuses_rewrites = refuses_rewrites;
    if (low && !was_low)
        gr_log(GR_LOG_WARN,
            "disk full: %" PRIu64 " MiB are free on the disk of %s; this node stores no new data "
            "until %" PRIu64 " MiB are free (disk_reserve). Reads, deletes and expiry continue",
            free >> 20, data_of(server), resumes >> 20);
    else if (was_low && !low)
        gr_log(GR_LOG_INFO,
            "%" PRIu64 " MiB of disk space are free; this node stores new data again", free >> 20);
    gr_turn_step(server, &(struct gr_event){.type = GR_EVENT_SPACE,
                             .status = low ? GR_ERR_NO_SPACE : GR_OK,
                             .refuses_rewrites = refuses_rewrites});
}

static void reclaim(struct gr_server *server)
{
    struct gr_space *space = &server->space;
    struct gr_store *store = gr_storage_store(server->storage);
    struct gr_arena arena = {0};
    struct gr_disk_range range;
    uint64_t now = uv_now(&server->loop);
    if (gr_store_is_reclaiming(store)) {
        if (space->key_began_ms != 0)
            space->key_due_ms =
                GR_MAX(space->key_due_ms, now + KEY_PAUSE_TIMES * (now - space->key_began_ms));
        return;
    }
    bool of_key = now >= space->key_due_ms && gr_reclaim_take_key(&space->reclaim, &arena, &range);
    space->key_began_ms = of_key ? now : 0;
    if (of_key)
        space->key_due_ms = now + KEY_PAUSE_MS; // space-5
    bool can_wait =
        space->reserve > 0 && !space->warns; // without a reserve, the free space is unknown
    uint32_t leaving = can_wait ? gr_node_transfers(server->node).leaving : 0;
    bool is_due =
        space->low || gr_reclaim_is_due(&space->reclaim, space->usage.bytes, leaving, now);
    if (of_key || (is_due && gr_reclaim_take(
                                 &space->reclaim, space->usage.bytes, space->low, &arena, &range)))
        gr_store_reclaim(store, range.from, range.to);
    gr_arena_deinit(&arena);
}

static void warn_of_files(struct gr_space *space)
{
    if (space->lacks_files || space->usage.tables <= space->table_files)
        return;
    space->lacks_files = true;
    gr_log(GR_LOG_WARN,
        "the store has %u table files, but the open file limit leaves it only %u descriptors, so "
        "reads are slower; raise the limit (ulimit -n) and restart the node",
        space->usage.tables, space->table_files);
}

static void on_timer(uv_timer_t *timer);

static void look(struct gr_server *server)
{
    struct gr_space *space = &server->space;
    struct gr_volume volume;
    uint64_t now = uv_now(&server->loop);
    if (server->node == NULL || gr_storage_failed(server->storage) != GR_OK)
        return;
    space->written = gr_storage_written(server->storage);
    bool known = space->reserve > 0 && gr_volume_read(data_of(server), &volume);
    if (now - space->usage_ms >= USAGE_MS ||
        (known && volume.free < NEAR_RESERVES * space->reserve)) {
        space->usage = gr_store_usage(gr_storage_store(server->storage));
        space->usage_ms = now;
        warn_of_files(space);
    }
    if (known) {
        warn(server, &volume);
        keep_reserve(server, &volume);
        space->is_narrow = is_narrow(space, &volume);
        gr_store_narrow(gr_storage_store(server->storage), space->is_narrow);
        gr_storage_pause(server->storage,
            volume.free < space->reserve / 2 && space->usage.compacting); // space-3
    }
    // There may be no space for a second compaction.
    if (gr_storage_state(server->storage) == GR_OK && !(space->low && space->usage.compacting))
        reclaim(server);
    uv_timer_start(&space->timer, on_timer, space->low ? LOW_LOOK_MS : LOOK_MS, 0); // space-1
}

static void on_timer(uv_timer_t *timer)
{
    look(timer->data);
}

void gr_space_check(struct gr_server *server)
{
    struct gr_space *space = &server->space;
    space->wrote = false;
    if (space->reserve > 0 &&
        gr_storage_written(server->storage) - space->written >= space->reserve / 16) // space-1
        look(server);
}

void gr_space_begin(struct gr_server *server)
{
    struct gr_space *space = &server->space;
    space->low = space->refuses_rewrites = false;
    space->usage = gr_store_usage(gr_storage_store(server->storage));
    space->usage_ms = uv_now(&server->loop);
    gr_reclaim_init(
        &space->reclaim, space->usage.tombstones > space->usage.rows / TOMBSTONE_SHARES);
    look(server);
}
