// Stamps give bounded reads read-your-writes and monotonic reads through one node.
//
// Contexts say nothing of TTL updates and sums, so stamps are times. A replica that is complete up
// to a later time has everything that this node had told a client by then (repair/lag.c).
//
//   stamps-1  This node reads each partition from one replica, its source. When it acknowledges a
//       write or returns a state that the source is not known to have, it stamps the key.
//   stamps-2  A change of source stamps the partition, and a flush stamps everything.
//   stamps-3  A key has two slots, chosen by its hash, and the earlier of their times counts. A
//       collision in both costs a quorum read.
//   stamps-4  Stamping begins with the node's first bounded read, which stamps everything.
//
// Owns: node->stamps. Limits: 512 KiB, and 16 bytes per partition.
#include "core/inside.h"

#include <string.h>

static uint32_t slot_of(uint64_t key_hash, unsigned which)
{
    return (uint32_t)(key_hash >> (32 * which)) % GR_STAMP_SLOTS;
}

void gr_stamps_begin(struct gr_node *node)
{
    if (node->stamps != NULL)
        return;
    size_t size = sizeof *node->stamps + node->ring->partitions * sizeof(struct gr_source);
    node->stamps = memset(gr_hook_memory(NULL, size), 0, size);
    for (uint32_t p = 0; p < node->ring->partitions; p++)
        node->stamps->source[p].member = GR_NO_SOURCE;
    node->stamps->all = node->now;
}

void gr_stamps_key(struct gr_node *node, uint64_t key_hash)
{
    if (node->stamps != NULL)
        node->stamps->key[slot_of(key_hash, 0)] = node->stamps->key[slot_of(key_hash, 1)] =
            node->now;
}

void gr_stamps_all(struct gr_node *node)
{
    if (node->stamps != NULL)
        node->stamps->all = node->now;
}

// The first source needs no stamp: until then every key was stamped.
void gr_stamps_set_source(struct gr_node *node, uint32_t partition, uint16_t member)
{
    gr_assert(partition < node->ring->partitions && member < node->ring->member_count);
    struct gr_source *source = &node->stamps->source[partition];
    if (source->member != member && source->member != GR_NO_SOURCE)
        source->since = node->now;
    source->member = member;
}

uint16_t gr_stamps_source(const struct gr_node *node, uint32_t partition)
{
    return node->stamps == NULL ? GR_NO_SOURCE : node->stamps->source[partition].member;
}

struct gr_instant gr_stamps_of(const struct gr_node *node, uint32_t partition, uint64_t key_hash)
{
    const struct gr_stamps *stamps = node->stamps;
    int64_t key =
        GR_MIN(stamps->key[slot_of(key_hash, 0)].ns, stamps->key[slot_of(key_hash, 1)].ns);
    int64_t others = GR_MAX(stamps->all.ns, stamps->source[partition].since.ns);
    return (struct gr_instant){GR_MAX(key, others)};
}
