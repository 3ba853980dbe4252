// A disk that can lose power or fill up. Linking simulated_disk.c replaces libc's functions that write and sync,
// also for RocksDB.
//
// An event is a write, a sync, a truncation, a rename or a deletion in the watched directory.
#ifndef GR_TEST_STORE_SIMULATED_DISK_H
#define GR_TEST_STORE_SIMULATED_DISK_H

#include <stdint.h>

struct simulated_disk {
    const char *dir; // Its present files count as durable.
    uint64_t seed;
    // Called before each event, while no other happens. May be NULL.
    void (*on_event)(void);
    uint64_t full_from; // Writes and syncs fail with ENOSPC from this event on. 0: never.
};

void simulated_disk_watch(struct simulated_disk config);
// Returns the number of events.
uint64_t simulated_disk_stop(void);
// For on_event. Makes the directory `copy` with what a power failure may leave:
//
// - Each sector that was overwritten since its file's last sync is either old or new.
// - A file has any size between its synced size and its present one.
// - A file of the redo log is missing until the directory has been synced.
void simulated_disk_fail(const char *copy);

#endif
