// Calls: the operations that this node coordinates, from their start until no reply can follow.
//
// Gets, puts, updates, scans and hint deliveries are all calls. Each has an id that routes replies
// to it, a deadline, memory that counts against the node's limit, and a requester (asker.c). After
// the requester has its result, a call may stay open for further replies. Such calls are "late",
// and the oldest is evicted when there are too many.
//
//   call-1  A timeout limits silence, not total time. At its deadline, a get or put continues if a
//       node that it waits for, or the local store, has shown activity within the last timeout:
//       that party is working through earlier requests, or its reply is in flight. The call fails
//       after one full timeout without such activity, and after PATIENCE timeouts at the latest. A
//       timeout that the client has set is the exception: it limits the total time.
//
// Owns: each call and its arena. Limits: calls_max unanswered calls, as many late calls, and
// memory_max bytes. Calls with GR_CALL_TRACKS do not count toward calls_max. The host's limit on
// client requests bounds them.
#include "core/inside.h"

enum { PATIENCE = 10 };

static bool has_flag(enum gr_call_kind kind, enum gr_call_flag flag)
{
#define FLAGS(symbol, flags, ...) [GR_CALL_##symbol] = (flags),
    static const uint8_t flags_of[] = {GR_CALL_TABLE(FLAGS)};
    return flags_of[kind] & flag;
}

static void *begin(struct gr_node *node, struct gr_call *call, enum gr_call_kind kind,
    const struct gr_asker *asker, struct gr_span timeout)
{
    gr_assert(timeout.ns > 0);
    call->kind = kind;
    call->id = gr_node_id(node);
    call->asker = *asker;
    call->begun = node->counted;
    gr_assert(call->begun.ns <= node->now.ns);
    call->timeout = timeout;
    call->deadline = gr_instant_after(call->begun, timeout);
    call->timer.kind = GR_TIMER_CALL;
    gr_assert(gr_map_first(&node->calls, call->id) == NULL); // node-2
    gr_map_insert(&node->calls, &call->by_id, call->id);
    node->call_count++;
    node->tracked_count += has_flag(kind, GR_CALL_TRACKS);
    return call;
}

void *gr_call_new(struct gr_node *node, enum gr_call_kind kind, size_t bytes,
    const struct gr_asker *asker, struct gr_span timeout)
{
    gr_assert(bytes >= sizeof(struct gr_call));
    return begin(node, memset(gr_hook_memory(NULL, bytes), 0, bytes), kind, asker, timeout);
}

void *gr_call_new_in_arena(struct gr_node *node, enum gr_call_kind kind, size_t bytes,
    size_t spare_bytes, const struct gr_asker *asker, struct gr_span timeout)
{
    gr_assert(bytes >= sizeof(struct gr_call));
    struct gr_arena arena = {0};
    gr_arena_reserve(&arena, bytes + spare_bytes);
    struct gr_call *call = gr_arena_take_zero(&arena, bytes);
    call->arena = arena;
    call->arena.bytes -= bytes; // Like other calls, it counts only toward calls_max.
    call->is_in_arena = true;
    return begin(node, call, kind, asker, timeout);
}

void gr_call_rename(struct gr_node *node, struct gr_call *call, uint64_t id)
{
    gr_assert(id <= node->ids && gr_map_first(&node->calls, id) == NULL); // node-2
    gr_map_remove(&node->calls, &call->by_id);
    call->id = id;
    gr_map_insert(&node->calls, &call->by_id, id);
}

void *gr_call_find(struct gr_node *node, enum gr_call_kind kind, uint64_t id)
{
    struct gr_map_node *link = gr_map_first(&node->calls, id);
    if (link == NULL)
        return NULL;
    struct gr_call *call = GR_CONTAINER(link, struct gr_call, by_id);
    gr_assert(call->id == id); // node-2
    return call->kind == kind ? call : NULL;
}

void gr_call_account(struct gr_node *node, struct gr_call *call)
{
    gr_assert(node->memory >= call->accounted);
    node->memory += call->arena.bytes - call->accounted;
    call->accounted = call->arena.bytes;
}

struct gr_span gr_call_waited(
    const struct gr_node *node, const struct gr_call *call, struct gr_span timeout)
{
    return gr_instant_reached(node->now, call->deadline) ? timeout : (struct gr_span){0};
}

struct gr_instant gr_call_end(const struct gr_call *call)
{
    gr_assert(has_flag(call->kind, GR_CALL_PATIENT)); // call-1
    int64_t times = call->asker.timed ? 1 : PATIENCE;
    return gr_instant_after(call->begun, (struct gr_span){times * call->timeout.ns});
}

bool gr_call_goes_on(struct gr_node *node, struct gr_call *call, struct gr_instant heard)
{
    gr_assert(gr_instant_reached(node->now, call->deadline));
    gr_assert(heard.ns <= node->now.ns);
    struct gr_instant last = {GR_MAX(heard.ns, node->back.ns)}; // node-6
    struct gr_instant silent = gr_instant_after(last, call->timeout), end = gr_call_end(call);
    gr_assert(call->deadline.ns <= end.ns); // call-1
    struct gr_instant until = silent.ns < end.ns ? silent : end;
    if (gr_instant_reached(node->now, until))
        return false;
    gr_probe(&node->probes, GR_PROBE_CALL_GOES_ON);
    call->deadline = until;
    return true;
}

void gr_call_late(struct gr_node *node, struct gr_call *call)
{
    gr_assert(!call->late.in);
    gr_assert(has_flag(call->kind, GR_CALL_LISTENS));
    gr_assert(node->call_count > 0);
    node->call_count--;
    node->tracked_count -= has_flag(call->kind, GR_CALL_TRACKS);
    gr_list_append(&node->late, &call->late);
    if (node->late.count > node->config.calls_max)
        gr_call_free(node, GR_CONTAINER(node->late.first, struct gr_call, late));
    gr_assert(node->late.count <= node->config.calls_max);
}

void gr_call_free(struct gr_node *node, struct gr_call *call)
{
    gr_assert(call->late.in || node->call_count > 0);
    gr_assert(node->memory >= call->accounted);
    node->tracked_count -= !call->late.in && has_flag(call->kind, GR_CALL_TRACKS);
    if (call->late.in)
        gr_list_remove(&node->late, &call->late);
    else
        node->call_count--;
    gr_timer_stop(&node->timers, &call->timer);
    gr_map_remove(&node->calls, &call->by_id);
    node->memory -= call->accounted;
    struct gr_arena arena = call->arena;
    if (!call->is_in_arena)
        gr_hook_memory(call, 0);
    gr_arena_deinit(&arena);
}
