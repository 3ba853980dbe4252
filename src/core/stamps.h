// What this node has told its clients, as far as bounded reads need to know. Private to core.
#ifndef GR_CORE_STAMPS_H
#define GR_CORE_STAMPS_H

#include "base/base.h"

struct gr_node;

enum { GR_STAMP_SLOTS = 1 << 16, GR_NO_SOURCE = UINT16_MAX };

// The replica from which this node reads a partition.
struct gr_source {
    uint16_t member; // or GR_NO_SOURCE
    struct gr_instant since;
};

struct gr_stamps {
    struct gr_instant all;
    struct gr_instant key[GR_STAMP_SLOTS];
    struct gr_source source[]; // by partition
};

// Before the first bounded read (stamps-4).
void gr_stamps_begin(struct gr_node *node);
// These two do nothing before that.
void gr_stamps_key(struct gr_node *node, uint64_t key_hash);
void gr_stamps_all(struct gr_node *node);
void gr_stamps_set_source(struct gr_node *node, uint32_t partition, uint16_t member);
// GR_NO_SOURCE before the partition's first bounded read.
uint16_t gr_stamps_source(const struct gr_node *node, uint32_t partition);
// The latest stamp that concerns the key.
struct gr_instant gr_stamps_of(const struct gr_node *node, uint32_t partition, uint64_t key_hash);

#endif
