// Derives the votes of a write from the copies that nodes have stored (§4.6).
#ifndef GR_CORE_DATA_VOTES_H
#define GR_CORE_DATA_VOTES_H

#include "core/data/quorum.h"

enum { GR_COPIES_MAX = 64 };

// Why a node was sent the write.
enum gr_copy_role {
    GR_COPY_OWNER,     // It votes for its seat, and holds the partition.
    GR_COPY_NEW_OWNER, // Another node still votes for its seat.
    GR_COPY_FALLBACK,
};

enum gr_copy_state { GR_COPY_ABSENT, GR_COPY_STORED, GR_COPY_SYNCED };

// One node that was sent the write.
struct gr_copy {
    uint8_t position; // of its seat
    uint8_t near;     // the seats at its site, a bit each
    enum gr_copy_role role;
    enum gr_copy_state state;
    bool is_awaited; // A further acknowledgement can arrive.
};

// Sets of seats, a bit each.
struct gr_seats {
    uint8_t late;      // The voter is unreachable or slow, or has refused.
    uint8_t closed;    // No further node will be asked.
    uint8_t doubtful;  // A node may have stored the write without answering.
    uint8_t must_sync; // Only a synced copy may be borrowed.
};

// The seats that have borrowed a copy, a bit each, and the index of that copy.
struct gr_loans {
    uint8_t seats;
    uint8_t copy[GR_POSITIONS_MAX];
};

// Replaces the votes of `quorum`, and keeps its requirements. Each node is listed at most once.
struct gr_loans gr_votes_derive(
    struct gr_quorum *quorum, const struct gr_seats *seats, const struct gr_copy *copy, int count);

#endif
