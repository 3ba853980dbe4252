// The rebalancing module: adopts a new ring, transfers partitions, and drops former ones.
#ifndef GR_CORE_HANDOVER_HANDOVER_H
#define GR_CORE_HANDOVER_HANDOVER_H

#include "core/repair/repair.h"

// ---- adopt.c --------------------------------------------------------------------------------

// adopt.c: the next ring takes the place of this one.
void gr_adopt_ring(struct gr_node *node, const struct gr_ring *ring);
// An AGREED event.
void gr_adopt_agreed(struct gr_node *node, const struct gr_event *event);
void gr_adopt_timeouts(struct gr_node *node, const struct gr_timeouts *timeouts);
void gr_adopt_spoken(struct gr_node *node, uint8_t spoken);
// Room for what is kept by member.
void gr_adopt_members(struct gr_node *node, uint16_t count);

// ---- transfer.c -----------------------------------------------------------------------------

struct gr_transfer {
    struct gr_timer timer;
    uint32_t at;              // the partition that was begun last
    uint32_t received;        // partitions since none was wanted
    bool waits, has_critical; // some partition is wanted; one of them has one copy left
};

void gr_transfer_soon(struct gr_node *node);
void gr_transfer_timer(struct gr_node *node);
// The next exchange that an owner needs and that can begin now; false if there is none.
bool gr_transfer_next(struct gr_node *node, uint16_t *ret_peer, uint32_t *ret_partition);

// ---- leave.c --------------------------------------------------------------------------------

struct gr_leave {
    struct gr_timer timer;
    uint32_t at;  // the partition that was looked at last
    bool asking;  // all owners of `partition`, by `id`:
    uint8_t said; // those who cover `clock`, by position
    bool wishes;  // an exchange of `partition` with `wish`, who lacks something
    uint16_t wish;
    uint32_t partition;
    uint64_t id;
    struct gr_clock clock; // owned
};

void gr_leave_soon(struct gr_node *node);
void gr_leave_timer(struct gr_node *node);
// COVERED: false if it is not of this file.
bool gr_leave_on_covered(struct gr_node *node, uint16_t peer, const struct gr_message *message);
void gr_leave_on_link_down(struct gr_node *node, uint16_t peer);
void gr_leave_on_ring(struct gr_node *node);
// As gr_transfer_next.
bool gr_leave_next(struct gr_node *node, uint16_t *ret_peer, uint32_t *ret_partition);
void gr_leave_deinit(struct gr_node *node);

// ---- drop.c ---------------------------------------------------------------------------------

extern const struct gr_cleanup_job gr_drop_job;

// The partition's clock goes now, its records soon.
void gr_drop_begin(struct gr_node *node, uint32_t partition);

// ---- all of it ------------------------------------------------------------------------------

struct gr_handover {
    struct gr_transfer transfer;
    struct gr_leave leave;
};

void gr_handover_init(struct gr_node *node);
void gr_handover_deinit(struct gr_node *node);

#endif
