// Calls (the operations that this node coordinates) and their requesters. Private to core.
#ifndef GR_CORE_CALL_H
#define GR_CORE_CALL_H

#include "base/list.h"
#include "base/map.h"
#include "base/timers.h"
#include "core/call_table.h"
#include "core/request.h"

struct gr_node;

// Who is told how a call ended.
enum gr_asker_kind { GR_ASKER_CLIENT, GR_ASKER_HERE };

struct gr_asker {
    enum gr_asker_kind kind;
    enum gr_op op;                 // CLIENT: what was asked
    uint64_t ticket;               // CLIENT; HERE: of the client whose update it is
    struct gr_instant since;       // CLIENT: when the request arrived
    struct gr_instant waits_until; // for further owners (missed-4); 0: it does not wait
    // HERE: the chapter that is told, by `call`; and of acknowledgements after that (NULL: a client
    // is).
    void (*told)(struct gr_node *node, const struct gr_asker *asker, const struct gr_result *result,
        bool settled);
    void (*later)(struct gr_node *node, const struct gr_asker *asker, uint8_t acks, uint8_t durable,
        bool settled);
    union {
        uint64_t call;     // HERE
        uint64_t key_hash; // CLIENT
    };
    uint64_t transaction; // of a command that is executed for one
    uint64_t group;       // the call that has combined increments into this command, or 0
    uint16_t peer;        // if `remote`: the node where the client is
    bool remote;
    bool timed;  // CLIENT, HERE: by a timeout that the client set
    bool stamps; // CLIENT: its result stamps the key (stamps-1)
};

// Who is told of a client's request that is being stepped.
struct gr_asker gr_asker_client(const struct gr_node *node, const struct gr_request *request);
// The member whose site `local` quorums refer to.
uint16_t gr_asker_member(const struct gr_node *node, const struct gr_asker *asker);
// Tells the requester that the request had no effect.
void gr_asker_refuse(struct gr_node *node, const struct gr_asker *asker, enum gr_err err);
// Tells whoever asked. Fills in ticket and op.
void gr_asker_tell(
    struct gr_node *node, const struct gr_asker *asker, struct gr_result *result, bool settled);
// A replica acknowledged after the answer.
void gr_asker_acked(struct gr_node *node, const struct gr_asker *asker, uint8_t acks,
    uint8_t durable, bool settled);

struct gr_call {
    enum gr_call_kind kind;
    bool is_in_arena; // gr_call_new_in_arena
    uint64_t id;
    struct gr_map_node by_id;
    struct gr_list_node late; // answered, but still listening
    struct gr_timer timer;
    struct gr_arena arena;
    size_t accounted; // bytes of arena that node->memory counts
    struct gr_asker asker;
    struct gr_instant begun, deadline;
    struct gr_span timeout; // that it was begun with
};

// A call of `bytes` bytes whose first member is struct gr_call; in node->calls, timer not set.
void *gr_call_new(struct gr_node *node, enum gr_call_kind kind, size_t bytes,
    const struct gr_asker *asker, struct gr_span timeout);
// The same in one allocation with `spare_bytes` of its arena, which must therefore never be cleared.
void *gr_call_new_in_arena(struct gr_node *node, enum gr_call_kind kind, size_t bytes,
    size_t spare_bytes, const struct gr_asker *asker, struct gr_span timeout);
// Gives the call an id that was reserved for it, before anything has used its first id.
void gr_call_rename(struct gr_node *node, struct gr_call *call, uint64_t id);
void *gr_call_find(struct gr_node *node, enum gr_call_kind kind, uint64_t id);
// Brings node->memory up to date with what the call's arena has taken.
void gr_call_account(struct gr_node *node, struct gr_call *call);
// The timeout that it was begun with, if that is over; else 0.
struct gr_span gr_call_waited(
    const struct gr_node *node, const struct gr_call *call, struct gr_span timeout);
// The deadline has come, and who is waited for was heard then. True: the call goes on, with a later
// one; its timer is to be set (call-1).
bool gr_call_goes_on(struct gr_node *node, struct gr_call *call, struct gr_instant heard);
// The latest that its deadline may become.
struct gr_instant gr_call_end(const struct gr_call *call);
// Answered: from now on it counts as late and may be forgotten when there are too many.
void gr_call_late(struct gr_node *node, struct gr_call *call);
void gr_call_free(struct gr_node *node, struct gr_call *call);

#endif
