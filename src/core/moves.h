// What a node knows about transactions that move data between keys (command/moves.c).
#ifndef GR_CORE_MOVES_H
#define GR_CORE_MOVES_H

#include "base/list.h"
#include "core/data/ring.h"

enum { GR_MOVE_SOURCE = 1, GR_MOVE_DESTINATION = 2 }; // a key can have both roles

// One key of a move. The keys of a move follow each other in their list.
struct gr_moved_key {
    struct gr_list_node link; // first
    struct gr_key key;        // in `bytes`
    uint8_t roles;
    bool is_last; // of its move
    uint8_t bytes[];
};

struct gr_moves {
    struct gr_list log; // of struct gr_moved_key, oldest first
    size_t bytes;       // of the log
    uint64_t end;       // the position after its last key
    uint32_t writing;   // moves that have begun to write, and have not ended
    uint64_t commits;   // transactions that have written, and had changed several keys
    struct gr_instant logs_until, held_until, next_hold;
    struct gr_instant
        heard_since; // moves-4: peers have announced their moves since then; 0: not yet
};

// The result of GR_OP_MOVES. All is borrowed.
struct gr_moves_view {
    const struct gr_list_node *first; // the key at the requested position, or NULL
    uint32_t count;                   // of moves from there on
    uint64_t end;                     // the position for the next request
    bool has_gap;                     // the log has lost keys since the requested position
    // Transactions have rising ids. `oldest` is the first open one with changes, or 0.
    uint64_t newest, oldest;
    uint64_t commits;        // as in struct gr_moves
    int64_t prepared_ms;     // the age of the oldest prepared write in its voter rows; -1: none
    int64_t heard_ms;        // for how long `moved_ms` has been kept; -1: it has only this node
    const int64_t *moved_ms; // for each member, the time since its last move; -1: none is known
};

#endif
