// Clearing up after counters: a share that nobody needs goes by a write (spent-1).
//
//   noted when it was seen whole -> that is on the disk -> its key's turn -> told to all owners
//
// Owns: nothing; node->spent is spent.c's.
#include "core/repair/repair.h"

static void on_written(
    struct gr_node *node, const struct gr_keyop *op, const struct gr_record *ended)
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
