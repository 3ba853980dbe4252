// The inputs of an intersection, union or difference of sets and sorted sets.
#ifndef GR_REDIS_DATA_REDIS_SET_INPUTS_H
#define GR_REDIS_DATA_REDIS_SET_INPUTS_H

#include "redis/data/redis_collect.h"

// Sorted by name.
struct gr_redis_members {
    struct gr_bytes *name;
    uint64_t *rank; // of a sorted set, or NULL
    size_t count;
};

struct gr_set_input {
    struct gr_redis_members members; // at least those that the result depends on
    uint32_t size;
    enum gr_type type;
    bool is_unread;
};

// The command's state. Input i belongs to call i.
struct gr_set_inputs {
    struct gr_set_input *input;
    enum { GR_SETS_INTERSECT, GR_SETS_UNITE, GR_SETS_SUBTRACT } operation;
    uint32_t begun;         // inputs whose first read has ended
    uint32_t base, current; // redis_set_inputs-2, redis_set_inputs-3
    size_t looked_up;       // members of the base, in the current input
    uint32_t bytes;
    int64_t limit; // of SINTERCARD and ZINTERCARD; 0: none
    void *options; // of the command's own file
};

static inline struct gr_set_inputs *gr_set_inputs_of(struct gr_redis_command *cmd)
{
    return GR_REDIS_STATE(cmd, struct gr_set_inputs);
}

// From `prepare`: the words from `first` to before `end` are the inputs. A command that writes has its
// destination as its first word. It follows the inputs in cmd->key. False: failed.
bool gr_set_inputs_ask(struct gr_redis_command *cmd, uint32_t first, uint32_t end);
// The reply of SINTERCARD and ZINTERCARD.
void gr_set_inputs_reply_count(
    struct gr_redis *session, struct gr_redis_command *cmd, size_t count);

#endif
