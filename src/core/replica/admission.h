// What replica.c must know about an operation before it merges what that brings.
#ifndef GR_CORE_REPLICA_ADMISSION_H
#define GR_CORE_REPLICA_ADMISSION_H

#include "core/replica/replica.h"

// True if a sibling that would stay under this context has no value here.
static inline bool gr_admission_lacks_values(
    const struct gr_record *record, const struct gr_context *context)
{
    for (uint32_t i = 0; i < record->count; i++)
        if (record->sibling[i].bare && !gr_context_covers(context, &record->sibling[i].dot))
            return true;
    return false;
}

static inline bool gr_admission_brings_state(const struct gr_keyop *op)
{
    return op->kind == GR_KEYOP_REPAIR || op->kind == GR_KEYOP_OFFER ||
           op->kind == GR_KEYOP_OFFERED;
}

// What is let go takes nothing any more, and what is being dropped is only dropped.
// The read of an offer can outlast a whole drop.
static inline bool gr_admission_allows(const struct gr_node *node, const struct gr_keyop *op)
{
    bool dropping = node->partition[op->partition].dropping;
    if (op->kind == GR_KEYOP_DROP)
        return dropping;
    if (op->is_pending || op->kind == GR_KEYOP_OFFER || op->kind == GR_KEYOP_OFFERED)
        return gr_holder_has(node, op->partition); // pending_write-3
    bool write = op->kind == GR_KEYOP_PUT || op->kind == GR_KEYOP_DELTA ||
                 op->kind == GR_KEYOP_REPAIR || op->kind == GR_KEYOP_TIDY;
    return write && !op->unreadable ? gr_holder_takes(node, op->partition) : !dropping;
}

// The key is written although its record stays the same.
static inline bool gr_admission_rewrites(
    const struct gr_node *node, const struct gr_keyop *op, const struct gr_record *stored)
{
    if (op->kind == GR_KEYOP_CONVERT)
        return stored->folder != NULL && !gr_record_is_part(stored) &&
               gr_write_layout(node, stored, stored) != stored->folder->layout;
    return op->switches || op->bounds ||
           (op->kind == GR_KEYOP_RESTRIP && !gr_folder_has_context(stored)) ||
           (op->kind == GR_KEYOP_CLEAR && op->step == GR_STEP_HEAD);
}

#endif
