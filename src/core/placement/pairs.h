// Spreads the replica sets of a plan, so that any two nodes share about equally many partitions.
#ifndef GR_CORE_PLACEMENT_PAIRS_H
#define GR_CORE_PLACEMENT_PAIRS_H

#include "base/base.h"

struct gr_pairs_plan {
    uint32_t partitions;
    uint8_t n;
    uint16_t members;
    const uint8_t *had; // by partition and member: it owned the partition before
    uint8_t *has;       // likewise in the plan
    // Those n owners of a partition keep the rules for sites, racks and hosts.
    bool (*is_valid)(const void *host, const uint16_t *owner);
    const void *host;
};

// Changes plan->has. The result is the same on every node.
void gr_pairs_spread(const struct gr_pairs_plan *plan);

#endif
