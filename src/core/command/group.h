// The state of a group of transactions. Shared by group.c and group_keys.c.
#ifndef GR_CORE_COMMAND_GROUP_H
#define GR_CORE_COMMAND_GROUP_H

#include "core/command/transaction.h"

enum gr_group_stage {
    GR_GROUP_GATHERS,   // it waits for its first lock, and attempts may join
    GR_GROUP_LOCKS,     // the other declared keys
    GR_GROUP_COMPLETES, // small collections are read whole
    GR_GROUP_EVALUATES,
    GR_GROUP_COMMITS,
};

struct gr_tx_group {
    struct gr_call call; // its deadline is that of group-5
    enum gr_group_stage stage;
    struct gr_transaction_tag tag; // of the transaction that does the work
    uint8_t units;

    // group.c
    struct gr_list attempts;
    struct gr_list_node *current; // the attempt whose turn it is
    uint8_t unit;                 // of the latest step
    struct gr_instant closes;     // group-6

    // group_keys.c
    struct gr_list keys;
    struct gr_list_node *next_key;
    uint32_t loading;
    uint64_t contended; // the hash of the key for which it has formed, or 0
    uint8_t conflicts;
};

// Adds the key of an attempt's first request, and the keys that it declares. They are copied.
void gr_group_declare(
    struct gr_node *node, struct gr_tx_group *group, const struct gr_request *first);
// Begins the group's transaction. Its first lock is that of the key with this hash, if it was declared.
void gr_group_lock_first(struct gr_node *node, struct gr_tx_group *group, uint64_t hash);
// Continues towards GR_GROUP_EVALUATES. Results set the group's timer. False: its transaction has failed.
bool gr_group_lock_rest(struct gr_node *node, struct gr_tx_group *group);
// Ends the group's transaction without a write.
void gr_group_abort(struct gr_node *node, struct gr_tx_group *group);

#endif
