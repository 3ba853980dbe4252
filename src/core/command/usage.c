// Remembers how this node's transactions have recently used their most frequent keys (§4.5).
//
// group.c forms groups for the keys that are contended.
//
//   usage-1  Keys that map to one slot compete for it. Each use of another key halves the heat of the
//       slot's key, which is replaced when it has none. A hot key therefore stays among many cold ones.
//   usage-2  After DISSOLVED_MAX of its groups in a row were dissolved, a key gets none for failover_timeout.
//
// Owns: node->usage. Limits: SLOTS keys.
#include <string.h>

#include "core/command/transaction.h"

enum { SLOTS = 1024, DISSOLVED_MAX = 3, HEAT_MAX = 1 << 20 };

struct gr_key_usage *gr_usage_find(const struct gr_node *node, const struct gr_key *key)
{
    struct gr_key_usage *usage = node->usage != NULL ? &node->usage[key->hash % SLOTS] : NULL;
    return usage != NULL && usage->hash == key->hash ? usage : NULL;
}

struct gr_key_usage *gr_usage_count(struct gr_node *node, const struct gr_key *key)
{
    size_t bytes = SLOTS * sizeof *node->usage;
    if (node->usage == NULL)
        node->usage = memset(gr_hook_memory(NULL, bytes), 0, bytes);
    struct gr_key_usage *usage = &node->usage[key->hash % SLOTS];
    if (usage->hash != key->hash) { // usage-1
        usage->heat /= 2;
        if (usage->heat > 0)
            return NULL;
        *usage = (struct gr_key_usage){.hash = key->hash};
    }
    usage->heat += usage->heat < HEAT_MAX;
    return usage;
}

void gr_usage_note_contention(const struct gr_node *node, struct gr_key_usage *usage)
{
    if (usage != NULL)
        usage->contended_until = gr_instant_after(node->now, node->config.failover_timeout);
}

void gr_usage_note_group(struct gr_node *node, uint64_t hash, bool is_dissolved)
{
    struct gr_key_usage *usage = gr_usage_find(node, &(struct gr_key){.hash = hash});
    if (usage == NULL)
        return;
    usage->dissolved = is_dissolved ? (uint8_t)GR_MIN(usage->dissolved + 1, DISSOLVED_MAX) : 0;
    if (usage->dissolved == DISSOLVED_MAX)
        usage->groups_from = gr_instant_after(node->now, node->config.failover_timeout);
}
