// A command of the load generator that is neither its SET nor its GET.
#ifndef GR_BENCH_COMMAND_H
#define GR_BENCH_COMMAND_H

#include "base/bytes.h"

enum { GR_COMMAND_KEYS_MAX = 64, GR_COMMAND_KEY_DIGITS = 10 };

// The command in RESP, with gaps that the load generator fills for each operation.
struct gr_load_command {
    struct gr_writer bytes;
    size_t key_at[GR_COMMAND_KEYS_MAX]; // where the digits of a key's number belong
    uint32_t key_count;
    size_t value_at; // 0: it has no value
};

// A word that ends in `__key__` ends in a key's number instead, and the word `__value__` is a value
// of `value_bytes`. False: there are too many keys or values.
bool gr_load_command_init(
    struct gr_load_command *ret, char *const *word, uint32_t count, uint32_t value_bytes);

#endif
