// What the commands on collections share.
#ifndef GR_REDIS_DATA_REDIS_COLLECT_H
#define GR_REDIS_DATA_REDIS_COLLECT_H

#include "redis/redis_inside.h"

// ---- redis_collect.c -------------------------------------------------------------------------

// For `take`. NULL: the call continues, or the command has failed. Otherwise the result of all its
// steps: their items, and the sum of their integers. It is valid until the command ends.
const struct gr_result *gr_redis_collect(struct gr_redis *session, struct gr_redis_command *cmd,
    uint32_t index, const struct gr_result *result);
// Takes the names for one write off the front of *rest, which is an INSERT or a REMOVE.
struct gr_request gr_redis_next_batch(struct gr_request *rest);
// From `prepare`. True: the command has so many arguments that only its transaction looks at them.
bool gr_redis_defers(struct gr_redis_command *cmd);
// From `prepare`: cmd->ask becomes its first batch, and gr_redis_take_batch sends the others.
void gr_redis_split(struct gr_redis_command *cmd);
// A copy of the items of a whole collection, in the order in which clients see them.
struct gr_item *gr_redis_sorted_items(struct gr_arena *arena, const struct gr_result *whole);

// From `prepare`: the command reads or pops that section of its one key. False: failed.
bool gr_redis_ask_section(struct gr_redis_command *cmd, const struct gr_section *section);
// The elements start..stop of an ordered collection. *ret_flipped: they arrive in the opposite order.
struct gr_section gr_redis_by_index(int64_t start, int64_t stop, bool reverse, bool *ret_flipped);

// The state of a command whose reply is a range of items.
struct gr_redis_items {
    uint32_t shown; // as gr_redis_reply_items takes it
};
// An optional argument that is a count. False: failed.
bool gr_redis_read_count(struct gr_redis_command *cmd, uint32_t at, int64_t *ret);

// ---- redis_elements.c ------------------------------------------------------------------------

enum gr_redis_shown {
    GR_REDIS_NAMES = 1,
    GR_REDIS_VALUES = 2,
    GR_REDIS_SCORES = 4,
    GR_REDIS_PAIRS = 8,   // each item is an array
    GR_REDIS_FLIPPED = 16 // the last item comes first
};

// False: failed.
bool gr_redis_items_fit(struct gr_redis *session, struct gr_redis_command *cmd,
    const struct gr_item *item, size_t count, unsigned shown);
void gr_redis_write_items(
    const struct gr_resp *resp, const struct gr_item *item, size_t count, unsigned shown);
// Both of these, as one array.
void gr_redis_reply_items(struct gr_redis *session, struct gr_redis_command *cmd,
    const struct gr_item *item, size_t count, unsigned shown);
// The element of that name among the items of a GET that has named it, or NULL.
const struct gr_item *gr_redis_find_item(
    const struct gr_result *result, const struct gr_bytes *name);

// ---- redis_lists.c ---------------------------------------------------------------------------

// The request that pushes these values, which it borrows.
struct gr_request gr_redis_push(
    struct gr_arena *arena, const struct gr_bytes *value, uint32_t count, bool right);

// ---- redis_zset.c ----------------------------------------------------------------------------

// Like strtod for all of the text. False: it is no number, or NaN. *ret_rounded: it was out of range.
bool gr_redis_read_double(struct gr_bytes text, double *ret, bool *ret_rounded);

// The command is part of a block or script. The size limit of a collection then applies to the result of
// that transaction, so the command must not fail by itself.
static inline bool gr_redis_limits_result(
    const struct gr_redis *session, const struct gr_redis_command *cmd)
{
    return cmd->inner && (session->transaction.block || session->transaction.paced);
}

#endif
