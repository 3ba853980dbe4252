// Statistics of the commands of all sessions: INFO commandstats and errorstats, SLOWLOG and LATENCY.
#ifndef GR_REDIS_STATS_H
#define GR_REDIS_STATS_H

#include "redis/admin/hot_keys.h"

enum {
    GR_REDIS_TABLE_MAX = 256,
    GR_REDIS_ERROR_PREFIXES_MAX = 64,
    GR_REDIS_SLOWLOG_MAX = 128,
    GR_REDIS_SLOW_WORD_BYTES = 128,
    GR_REDIS_UNKNOWN_NAMES_MAX = 32,
    GR_REDIS_UNSUPPORTED_NAME_BYTES = 41, // with the terminating zero
};

struct gr_redis_command_stats {
    uint64_t calls, us, rejected, failed;
};

struct gr_redis_error_stats {
    char prefix[32];
    uint64_t count;
};

// Refusals of unsupported and unknown commands (redis_unsupported.c).
#define GR_REDIS_OTHER_NAME "other"
struct gr_redis_unsupported {
    struct gr_redis_refusals {
        char name[GR_REDIS_UNSUPPORTED_NAME_BYTES];
        uint64_t count;
    } *named;
    uint32_t count, unknown_count; // of `named`; those of them that Redis does not have either
    uint64_t other;                // refusals that have no entry there
    bool has_logged_other;
};

struct gr_redis_slow {
    uint64_t id, us;
    struct gr_wall at;
    const char *command; // as in the table
    uint32_t words;
    size_t first_size; // of the first argument, of which `first` has the beginning; 0: not shown
    uint8_t first[GR_REDIS_SLOW_WORD_BYTES];
    char address[80], name[64];
};

// Zeroed, nothing has been counted. The arrays are allocated when they are first used.
struct gr_redis_stats {
    // By position in the table: the command itself, then its subcommands.
    struct gr_redis_command_stats *command[GR_REDIS_TABLE_MAX];
    struct gr_redis_error_stats *error;
    uint32_t error_count;
    struct gr_redis_unsupported unsupported;
    struct gr_hot_keys hot;
    struct gr_redis_slow *slow; // entry N is at N % GR_REDIS_SLOWLOG_MAX
    uint32_t slow_count;        // the newest ones that SLOWLOG shows
    // LATENCY LATEST; `at` is 0 if there has been no slow command.
    struct gr_wall slow_at;
    uint64_t slow_latest_us, slow_max_us;
};

#endif
