// RDB, the snapshot format of Redis and Valkey: a streaming reader, and a writer for version 6.
#ifndef GR_WIRE_BACKUP_RDB_H
#define GR_WIRE_BACKUP_RDB_H

#include "core/data/section.h"
#include "wire/backup/input.h"

enum {
    GR_RDB_STRING_BYTES_MAX = 32 << 20, // a longer string, ziplist or listpack is passed over
    GR_RDB_WHY_BYTES = 240,
};

// Why something cannot be imported.
enum gr_obstacle {
    GR_OBSTACLE_NONE,
    GR_OBSTACLE_STREAM,
    GR_OBSTACLE_MODULE,
    GR_OBSTACLE_FUNCTION,
    GR_OBSTACLE_FIELD_TTL,
    GR_OBSTACLE_EMPTY_KEY,
    GR_OBSTACLE_LIMIT,
    GR_OBSTACLE_COUNT
};

struct gr_rdb_key {
    uint64_t database;
    struct gr_bytes name;
    enum gr_type type;      // GR_TYPE_NONE for a stream or a module's value
    struct gr_wall expires; // 0: never
};

// All arguments are borrowed. A function that returns false ends the reading.
struct gr_rdb_sink {
    void *host;
    bool (*begin)(void *host, const struct gr_rdb_key *key);
    // A string is one item. Strings and the elements of a list have no name.
    bool (*item)(void *host, const struct gr_item *item);
    // With an obstacle, some items may have been left out.
    bool (*end)(void *host, enum gr_obstacle obstacle);
    // A function library or a module's own data, which belong to no key.
    bool (*other)(void *host, enum gr_obstacle obstacle, struct gr_bytes name);
};

struct gr_rdb_outcome {
    uint64_t size;            // bytes that were read
    uint64_t checksum;        // of those before the stored checksum
    bool is_checked;          // the file has a checksum
    bool evicts;              // its keys have LRU or LFU data, so the server had an eviction policy
    bool is_aof_base;         // later writes are in other files
    uint64_t stream_database; // in which the replication stream continues after this snapshot
    char why[GR_RDB_WHY_BYTES]; // empty if the file is valid, or if the sink has ended the reading
};

// True: the whole file was read, and it is valid.
bool gr_rdb_read(
    const struct gr_input *input, const struct gr_rdb_sink *sink, struct gr_rdb_outcome *ret);

// A score as Redis prints it. False: it is no number.
bool gr_rdb_parse_score(struct gr_bytes text, uint64_t *ret_rank);
enum { GR_RDB_SCORE_BYTES = 32 };
struct gr_bytes gr_rdb_print_score(uint64_t rank, char room[GR_RDB_SCORE_BYTES]);

// CRC-64/Jones. `crc` is that of the bytes before, and 0 at the start.
uint64_t gr_rdb_checksum(uint64_t crc, struct gr_bytes bytes);

void gr_rdb_write_header(struct gr_writer *out);
// Exactly `count` items must follow. A string has one.
void gr_rdb_write_key(struct gr_writer *out, const struct gr_rdb_key *key, uint32_t count);
void gr_rdb_write_item(struct gr_writer *out, enum gr_type type, const struct gr_item *item);
// `crc` is the checksum of everything before.
void gr_rdb_write_end(struct gr_writer *out, uint64_t crc);

#endif
