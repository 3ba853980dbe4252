// Makes compactions yield busy cores to requests while they have time to spare.
//
// A low priority cannot do this, because an unprivileged thread cannot raise it again when it falls behind.
// The compaction thread sleeps instead, in a compaction filter that keeps every row.
//
//   rocksdb_pace-1  After each preemption, a compaction pauses for PAUSE_FACTOR times as long as it has worked since
//       its last pause. A thread with a core to itself is rarely preempted.
//   rocksdb_pace-2  It does not pause if level 0 has grown by SPARE_TABLES beyond the size that starts a compaction,
//       or if disk space is low. Writes therefore slow down only if compaction at full speed cannot keep up.
//
// Owns: rocks->pace, rocks->may_pause and rocks->first_tables.
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <time.h>

#include "store/rocks.h"

enum {
    LOOK_BYTES = 64 << 10, // about half a millisecond of work
    ROW_BYTES = 64,        // that a row costs besides its key and value
    PAUSE_FACTOR = 3,
    PAUSE_NS_MAX = 50000000,
    SPARE_TABLES = 3,
};

// Stores of one process share the compaction thread.
static thread_local struct {
    size_t bytes;
    long preemptions;
    int64_t resumed_ns;
} worker;

static int64_t now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

// rocksdb_pace-1.
static void pause_if_preempted(void)
{
    struct rusage usage;
    if (getrusage(RUSAGE_THREAD, &usage) != 0 || usage.ru_nivcsw == worker.preemptions)
        return;
    int64_t worked_ns = GR_MIN(now_ns() - worker.resumed_ns, PAUSE_NS_MAX / PAUSE_FACTOR);
    (void)nanosleep(&(struct timespec){.tv_nsec = PAUSE_FACTOR * worked_ns}, NULL);
    worker.preemptions = usage.ru_nivcsw;
    worker.resumed_ns = now_ns();
}

// NOLINTBEGIN(readability-non-const-parameter): RocksDB determines the signature.
static unsigned char on_row(void *state, int level, const char *key, size_t key_size,
    const char *value, size_t value_size, char **new_value, size_t *new_size,
    unsigned char *is_changed)
// NOLINTEND(readability-non-const-parameter)
{
    (void)level, (void)key, (void)value, (void)new_value, (void)new_size, (void)is_changed;
    struct gr_rocks *rocks = state;
    worker.bytes += ROW_BYTES + key_size + value_size;
    if (worker.bytes < LOOK_BYTES)
        return 0;
    worker.bytes = 0;
    if (atomic_load(&rocks->may_pause))
        pause_if_preempted();
    return 0;
}

static void on_destroy(void *state)
{
    (void)state;
}

static const char *name_of(void *state)
{
    (void)state;
    return "gramme.pace";
}

void gr_rocks_pace_init(struct gr_rocks *rocks)
{
    rocks->pace = rocksdb_compactionfilter_create(rocks, on_destroy, on_row, name_of);
    rocksdb_options_set_compaction_filter(rocks->options, rocks->pace);
}

// rocksdb_pace-2.
void gr_rocks_pace_look(struct gr_rocks *rocks)
{
    uint64_t most = (uint64_t)gr_rocks_levels(rocks)->compact_tables + SPARE_TABLES;
    char *text = rocksdb_property_value(rocks->db, "rocksdb.num-files-at-level0");
    gr_assert(text != NULL);
    uint64_t tables = strtoull(text, NULL, 10);
    rocksdb_free(text);
    atomic_store(&rocks->first_tables, tables);
    atomic_store(&rocks->may_pause, !atomic_load(&rocks->lacks_space) && tables < most);
}
