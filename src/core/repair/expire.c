// Permanently deletes expired ("due") values (§4.4).
//
// Every reader hides an expired value at once. But its TTL may have been updated on a replica that
// this node has not heard from yet. An owner therefore asks all owners first. It then deletes the
// key as a client would delete what it had read: with a write that has a dot. A TTL update that
// none of them knew about is then recognized as too late, and a replica that missed the delete is
// recognized as behind.
//
//   expire-1  A key is deleted when each of its values has been expired for `expire_rest` on every
//       owner. If some owners are unreachable, more than half of the owners must confirm the
//       expiry, and the key must have been expired for `expire_patience`. A node that is not
//       certain of the time (time-6) deletes nothing.
//   expire-2  The first owner that is up performs the delete. Each further owner waits one minute
//       longer than the one before, because one delete is enough.
//   expire-3  No hint is stored for the delete, and no acknowledgement is awaited. A replica that
//       misses it has its own expiry index row, and its partition clock shows the missing dot.
//   expire-4  A paged key is cleared by a command, because only its coordinator can remove its shares
//       unread (bound-2). A later sweep deletes what is left.
//
//   index row (sweep.c) -expired here-> ask all owners -all expired-> delete, and tell the owners
//     '-otherwise: move the row (write-2)              '-otherwise: the row stays for a later sweep
//
// Owns: nothing. A key stays in the sweep's page until all keys of that page are done.
#include "core/command/command.h"
#include "core/repair/repair.h"

enum { MINUTE_MS = 60 * 1000 };

static struct gr_wall before(struct gr_wall now, struct gr_span span)
{
    return (struct gr_wall){now.ms - span.ns / 1000000};
}

// expire-1. Whoever owns something may own what is due.
struct gr_wall gr_expire_until(const struct gr_node *node)
{
    if (node->unsure)
        return (struct gr_wall){0};
    bool all = GR_RULE(node, REAP_ALONE);
    for (uint16_t m = 0; m < node->ring->member_count && all; m++)
        if (!node->ring->member[m].out && !node->ring->member[m].gone && !gr_node_peer_up(node, m))
            return before(node->wall, node->config.expire_patience);
    return before(node->wall, node->config.expire_rest);
}

// expire-2. How many of those who vote for the partition are up and come before this node; -1: it
// does not vote, and whoever does has an index row too.
static int rank_of(const struct gr_node *node, const struct gr_preference *list)
{
    int rank = 0;
    for (uint8_t i = 0; i < list->n; i++) {
        if (list->voter[i] == node->config.self)
            return rank;
        rank += gr_node_peer_up(node, list->voter[i]);
    }
    return -1;
}

bool gr_expire_is_ours(const struct gr_node *node, const struct gr_entry *entry)
{
    uint32_t partition = gr_ring_partition(node->ring, entry->key.slot);
    struct gr_preference list = gr_holder_list(node, partition);
    int rank = rank_of(node, &list);
    struct gr_wall since = before(node->wall, node->config.expire_rest);
    if (rank < 0) // its row may be an early one, which nobody else removes
        rank = list.n;
    return rank == 0 || entry->due.ms + rank * MINUTE_MS <= since.ms;
}

static void on_result(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled);

static void on_checked(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    (void)durable;
    struct gr_preference list = gr_holder_list(node, op->partition);
    if (err != GR_OK || !op->expired || rank_of(node, &list) < 0) {
        gr_sweep_on_keyop(node);
        return;
    }
    struct gr_asker asker = {.kind = GR_ASKER_HERE, .told = on_result, .call = op->index};
    struct gr_get_options options = {
        .explain = true, .background = true, .timeout = node->config.read_timeout};
    gr_get_start(node, &asker, &op->key, &options);
}

void gr_expire_start(struct gr_node *node, uint32_t index)
{
    static const struct gr_keyop_to to_check = {.stored = on_checked};
    gr_assert(index < node->sweep_count);
    gr_assert(node->sweep_phase == GR_SWEEP_DUE);
    const struct gr_entry *entry = &node->sweep_entry[index];
    struct gr_keyop *op = gr_keyop_new(node, GR_KEYOP_REINDEX, &entry->key, 0);
    if (op != NULL) {
        op->to = &to_check;
        op->index = index;
        op->due = entry->due;
        op->bare = true;
        op->scope.all = false;
    }
    if (op == NULL || gr_replica_submit(node, op) != GR_OK)
        gr_sweep_on_keyop(node);
}

// expire-1: what the owners that answered show together may go.
static bool may_go(struct gr_node *node, const struct gr_result *result, struct gr_record *ret)
{
    uint32_t answered = 0;
    *ret = GR_RECORD_NOTHING;
    for (uint32_t i = 0; i < result->view_count; i++) {
        const struct gr_replica_view *view = &result->view[i];
        if (view->err != GR_OK || (!GR_RULE(node, REAP_ALONE) && view->member != node->config.self))
            continue;
        *ret = gr_record_merge(&node->scratch, ret, &view->record);
        answered++;
    }
    bool all = answered == result->view_count || !GR_RULE(node, REAP_ALONE);
    bool soon = all || !GR_RULE(node, REAP_SOON);
    struct gr_span wait = soon ? node->config.expire_rest : node->config.expire_patience;
    return (all || 2 * answered > result->view_count) &&
           gr_value_is_over(ret, before(node->wall, wait));
}

// expire-3.
static void on_written(
    struct gr_node *node, const struct gr_keyop *op, const struct gr_record *ended)
{
    gr_assert(op->kind == GR_KEYOP_EXPIRE);
    if (op->dot.counter == 0)
        return;
    gr_probe(&node->probes, GR_PROBE_RECORD_EXPIRED);
    gr_replica_tell(node, op, ended);
}

static void on_stored(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    gr_assert(node->sweep_phase == GR_SWEEP_DUE); // sweep-1
    (void)op, (void)err, (void)durable;
    gr_sweep_on_keyop(node);
}

static const struct gr_keyop_to to_sweep = {.written = on_written, .stored = on_stored};

static void on_purged(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled)
{
    (void)asker, (void)result, (void)settled;
    gr_sweep_on_keyop(node);
}

// expire-4.
static void purge(struct gr_node *node, const struct gr_key *key)
{
    struct gr_command command = {.request = {.op = GR_OP_UPDATE,
                                     .verb = GR_VERB_PURGE,
                                     .id = gr_node_request_id(node, (struct gr_request_id){0}),
                                     .key = *key,
                                     .r = node->config.r,
                                     .w = node->config.w}};
    gr_route_start(node, &(struct gr_asker){.kind = GR_ASKER_HERE, .told = on_purged}, &command,
        GR_ROUTE_ANY, gr_solo_start);
}

static void on_result(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled)
{
    (void)settled;
    uint64_t index = asker->call;
    gr_assert(index < node->sweep_count && node->sweep_phase == GR_SWEEP_DUE);
    const struct gr_entry *entry = &node->sweep_entry[index];
    struct gr_record shown = GR_RECORD_NOTHING;
    bool goes = result->err == GR_OK && may_go(node, result, &shown);
    struct gr_keyop *op = NULL;
    if (goes && gr_record_is_part(&shown)) {
        purge(node, &entry->key);
        return;
    }
    if (node->store == GR_OK && goes)
        op = gr_keyop_new(node, GR_KEYOP_EXPIRE, &entry->key, 0);
    if (op != NULL) {
        op->to = &to_sweep;
        struct gr_record shares = gr_change_remains(&node->scratch, &shown);
        op->incoming = gr_record_copy(&op->arena, &shares, false);
        op->incoming.context = gr_context_copy(&op->arena, &shown.context);
    }
    if (op == NULL || gr_replica_submit(node, op) != GR_OK)
        gr_sweep_on_keyop(node);
}
