// Key counts per Redis database. The scrub computes them, and every write updates them (tally.c).
//
//   keyspace-1  A record counts as a key while it has a value, even an expired one, unless its
//       bucket is hidden. It counts as expiring if that key has a TTL.
//   keyspace-2  A partial record includes the expiry time of its key (value-2), so a change can be
//       computed from the parts that a write has read.
//
// Owns: nothing. Limits: GR_DATABASE_NAMED + 1 totals per partition.
#include "core/data/keyspace.h"

#include "core/data/value.h"

// Later expiry times count as this one, so that the sum over a billion keys cannot overflow.
#define EXPIRY_S_MAX ((int64_t)1 << 33)

bool gr_keyspace_has(struct gr_bytes bucket, const struct gr_record *record)
{
    return !gr_bucket_is_hidden(bucket) && gr_value_exists(record);
}

// keyspace-1.
static inline void count(
    struct gr_arena *arena, struct gr_key_count *to, const struct gr_record *record, int64_t sign)
{
    bool is_single = record->count == 1 && record->folder == NULL;
    const struct gr_sibling *only = record->sibling;
    if (is_single ? only->share && !gr_share_counts(only) : !gr_value_exists(record))
        return;
    int64_t ms = is_single && (!only->share || only->expires.ms == 0)
                     ? only->expires.ms
                     : gr_value_counted_expiry(arena, record).ms;
    to->keys += sign;
    if (ms == 0)
        return;
    to->expiring += sign;
    to->expiry_s += sign * GR_MIN((ms + 500) / 1000, EXPIRY_S_MAX);
}

struct gr_key_count gr_keyspace_change(struct gr_arena *arena, struct gr_bytes bucket,
    const struct gr_record *before, const struct gr_record *after)
{
    struct gr_key_count change = {.database = gr_bucket_database(bucket)};
    if (gr_bucket_is_hidden(bucket))
        return change;
    count(arena, &change, before, -1);
    count(arena, &change, after, 1);
    return change;
}

void gr_keyspace_add(struct gr_keyspace *keyspace, const struct gr_key_count *change)
{
    if ((change->keys | change->expiring | change->expiry_s) == 0)
        return;
    gr_assert(change->database <= GR_DATABASE_NAMED);
    uint16_t at = 0;
    while (at < keyspace->size && keyspace->count[at].database != change->database)
        at++;
    if (at == keyspace->size) {
        keyspace->count = gr_hook_memory(keyspace->count, ++keyspace->size * sizeof *change);
        keyspace->count[at] = (struct gr_key_count){.database = change->database};
    }
    keyspace->count[at].keys += change->keys;
    keyspace->count[at].expiring += change->expiring;
    keyspace->count[at].expiry_s += change->expiry_s;
}

void gr_keyspace_deinit(struct gr_keyspace *keyspace)
{
    gr_hook_memory(keyspace->count, 0);
    *keyspace = (struct gr_keyspace){0};
}
