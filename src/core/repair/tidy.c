// Removes fully reset counter shares, each with a write (spent-1).
//
//   share fully reset: queued -> reset on disk -> key's latch taken -> write sent to all owners
//
// Owns: nothing. node->spent belongs to spent.c.
#include "core/repair/repair.h"

static void on_written(struct gr_node *node, struct gr_keyop *op, const struct gr_record *ended)
{
    if (op->dot.counter != 0)
        gr_replica_tell(node, op, ended);
}

static const struct gr_keyop_to to_nobody = {.written = on_written};

void gr_tidy(struct gr_node *node)
{
    struct gr_key key;
    struct gr_record shares;
    while (gr_spent_next(node, &key, &shares)) {
        struct gr_keyop *op = gr_keyop_new(node, GR_KEYOP_TIDY, &key, 0);
        if (op == NULL)
            continue; // there is no room: its next write, or a scrub, finds it again
        op->to = &to_nobody;
        op->incoming = gr_record_copy(&op->arena, &shares, false);
        if (gr_replica_submit(node, op) != GR_OK)
            continue; // its key is busy: likewise
    }
}
