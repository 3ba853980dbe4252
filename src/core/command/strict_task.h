// A command on a strict key at its coordinator. Shared by strict_task.c and strict_commit.c.
#ifndef GR_CORE_COMMAND_STRICT_TASK_H
#define GR_CORE_COMMAND_STRICT_TASK_H

#include "core/command/execute.h"
#include "core/strict/strict.h"

struct gr_strict_task {
    struct gr_task
        task; // Its states are STARTING, QUEUED, CLAIMING (a part waits for others) and REPLYING.
    struct gr_strict_wait wait;
    struct gr_lock_grant grant;
    uint32_t partition;
    bool has_taken_lock;
    bool waits_for_key; // a read that must delete its key
    // strict_commit-1. The first part to arrive has the list of all.
    struct gr_map_node by_transaction;
    struct gr_list parts;
    struct gr_strict_task *first;
};

// ---- strict_reply.c ----------------------------------------------------------------------------

void gr_strict_task_refuse(struct gr_node *node, struct gr_strict_task *strict, enum gr_err err);
void gr_strict_task_finish(
    struct gr_node *node, struct gr_strict_task *strict, struct gr_result *result);
// Adds the task's write to the next proposal.
void gr_strict_task_write(struct gr_node *node, struct gr_strict_task *strict, struct gr_term *term,
    const struct gr_record *draft);
// Sends task.result when the term allows it.
void gr_strict_task_reply(
    struct gr_node *node, struct gr_strict_task *strict, struct gr_term *term, bool writes);
// The task waits for its reply, and gives up.
void gr_strict_task_give_up(struct gr_node *node, struct gr_strict_task *strict);
// The draft must be refused, because it adds data to full disks.
bool gr_strict_lacks_space(
    struct gr_node *node, struct gr_term *term, const struct gr_record *draft);
// The lock of the task's transaction is from this term.
bool gr_strict_task_has_lock(
    struct gr_node *node, const struct gr_strict_task *strict, const struct gr_term *term);

// ---- strict_commit.c ---------------------------------------------------------------------------

void gr_strict_commit_add(struct gr_node *node, struct gr_strict_task *part);
// Refuses all parts that have arrived with this one.
void gr_strict_commit_refuse(struct gr_node *node, struct gr_strict_task *part, enum gr_err err);

#endif
