// The commands whose instructions bench/lean.c counts.
#ifndef GR_BENCH_LEAN_WORKLOADS_H
#define GR_BENCH_LEAN_WORKLOADS_H

#include "base/bytes.h"

enum { LEAN_KEYS = 1000 };

struct lean_workload {
    const char *name;
    const char *fill;    // run once for each key before the measurement, or NULL
    const char *command; // a pattern for lean_command
    uint32_t pipeline;
    size_t reply_bytes; // of one command
    bool hot;           // a client of each node sends it at once
};

const struct lean_workload *lean_workload_named(const char *name); // or NULL
// Appends a command in RESP. The words of `pattern` are separated by commas. The end of a word may be
// `@` for the key's number, `%` for a tenth of it, or `?` for the number of a random key. The words
// `#` and `##` are values of 100 and 1,000 bytes, and `LIMITER` is a script.
void lean_command(
    struct gr_writer *out, const char *pattern, uint32_t key, uint32_t (*random_key)(void));

#endif
