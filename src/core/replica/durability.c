// When a holder acknowledges a write: once its disk has it, or sooner where the cluster's mode lets
// it (§6.1).
//
// In `commit` a holder acknowledges once the write is durable. In `interval` it does so when the
// write is applied, and once more when it is durable, because only then a crash cannot take it. In
// `buffered` one of the N, the one that coordinates, waits for its disk first.
//
//   durability-1  An acknowledgement that says durable is told only after the write is durable; one
//       that does not, only after it is applied, and a durable one follows.
//   durability-2  The mode matters to clients only: an op that has `durable` set waits for the disk
//       whatever the mode. That is what DW asks for, and what every acknowledgement must set that
//       lets another node forget something: a hint that was delivered, a partition that was handed
//       over.
//   durability-3  node->unapplied and node->unsynced are in the order of their writes, and all of
//       the first come after all of the second, whatever the mode was when they were written.
//   durability-4  In `commit` whoever coordinates asks every replica for what is durable, as DW
//       does: who has not heard yet that this is the mode waits for its disk all the same.
//   durability-5  A repair write does not wait for the disk, because the clock that claims its contents is
//       written later. Its `stored` callback runs once, possibly before the submit returns.
//   durability-6  The plain acknowledgements of one sync are one message to each peer, which lists the further calls.
//
// Source: Dynamo §6.1. Owns: an op from gr_keyop_wait to gr_keyop_end. Bounds: ops
// that wait for the interval hold no values; calls_max of them ask for a sync
// (gr_keyop_wants_sync), and with 2 * calls_max the node is BUSY.
#include "core/replica/replica.h"

const char *gr_durability_name(enum gr_durability durability)
{
    static const char *const name[GR_DURABILITY_COUNT] = {"commit", "interval", "buffered"};
    gr_assert((unsigned)durability < GR_DURABILITY_COUNT);
    return name[durability];
}

static bool coordinates(const struct gr_keyop *op)
{
    return op->kind == GR_KEYOP_PUT && op->call != 0;
}

// durability-5.
bool gr_keyop_waits(const struct gr_keyop *op)
{
    return coordinates(op) || (op->kind == GR_KEYOP_DELTA && !op->is_repair && op->to != NULL) ||
           op->kind == GR_KEYOP_HINT || op->kind == GR_KEYOP_COVERED;
}

bool gr_keyop_waits_for_sync(const struct gr_node *node, const struct gr_keyop *op)
{
    switch (node->config.durability) {
    case GR_DURABILITY_COMMIT:
        return true;
    case GR_DURABILITY_BUFFERED:
        return op->durable || (coordinates(op) && GR_RULE(node, NOBODY_SYNCS));
    case GR_DURABILITY_INTERVAL:
    case GR_DURABILITY_COUNT:
        break;
    }
    return op->durable;
}

// Those that wait for the interval are bounded: so many ask for a sync now. What nobody waits for
// goes with the next one.
bool gr_keyop_wants_sync(const struct gr_node *node, const struct gr_keyop *op)
{
    return (gr_keyop_waits(op) && gr_keyop_waits_for_sync(node, op)) ||
           node->unsynced.count >= node->config.calls_max;
}

// The acknowledgements that a sync has not sent yet.
struct gr_due_acks {
    uint64_t call[GR_ACK_CALLS_MAX];
    uint16_t peer[GR_ACK_CALLS_MAX];
    uint32_t count;
};

// durability-6.
static void send_due_acks(struct gr_node *node, struct gr_due_acks *due)
{
    while (due->count > 0) {
        uint64_t call[GR_ACK_CALLS_MAX];
        uint16_t peer = due->peer[0];
        uint32_t count = 0, left = 0;
        for (uint32_t i = 0; i < due->count; i++) {
            if (due->peer[i] == peer) {
                call[count++] = due->call[i];
            } else {
                due->call[left] = due->call[i];
                due->peer[left++] = due->peer[i];
            }
        }
        due->count = left;
        gr_assert(count > 0);
        (void)gr_node_send(node, peer,
            &(struct gr_message){.type = GR_MSG_ACK,
                .id = call[0],
                .ack = {.durable = true, .further_list = call + 1, .further_count = count - 1}});
    }
}

void gr_keyop_tell_ack(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err status, bool durable)
{
    gr_assert(!durable || status == GR_OK);
    gr_assert(!durable || op->write_number <= node->synced || !GR_RULE(node, ACK_BEFORE_SYNC) ||
              !GR_RULE(node, EARLY_DURABLE)); // durability-1
    struct gr_due_acks *due = node->due_acks;
    bool has_other_stamp = op->stamp != 0 && op->stamp != node->partition[op->partition].stamp;
    if (due != NULL && durable && !has_other_stamp) {
        due->call[due->count] = op->peer_call;
        due->peer[due->count++] = op->peer;
        if (due->count == GR_ACK_CALLS_MAX)
            send_due_acks(node, due);
        return;
    }
    struct gr_message message = {.type = GR_MSG_ACK,
        .id = op->peer_call,
        .status = status,
        .ack = {.durable = durable, .has_other_stamp = has_other_stamp}};
    (void)gr_node_send(node, op->peer, &message);
}

void gr_keyop_queue(struct gr_list *list, struct gr_keyop *op)
{
    gr_assert(op->ticket == 0);
    gr_assert(list->last == NULL || GR_CONTAINER(list->last, struct gr_keyop, link)->write_number <=
                                        op->write_number); // durability-3
    gr_list_append(list, &op->link);
}

void gr_keyop_applied(struct gr_node *node, struct gr_keyop *op)
{
    gr_assert(op->write_number <= node->applied && !op->told);
    gr_assert(op->write_number > node->synced); // durability-1: a durable one follows
    gr_keyop_queue(&node->unsynced, op);
    if (gr_keyop_waits_for_sync(node, op))
        return;
    gr_assert(!op->durable); // durability-2
    op->told = true;
    gr_node_foreground(node, op->since);
    gr_assert(node->memory >= op->arena.bytes);
    node->memory -= op->arena.bytes;
    gr_arena_deinit(&op->arena);
    op->key = (struct gr_key){.slot = 0};
    op->incoming = GR_RECORD_NOTHING;
    bool durable = !GR_RULE(node, EARLY_DURABLE);
    op->to->stored(node, op, GR_OK, durable);
}

void gr_replica_on_applied(struct gr_node *node, uint64_t number)
{
    gr_assert(number <= node->writes);
    node->applied = GR_MAX(node->applied, number);
    while (node->unapplied.first != NULL) {
        struct gr_keyop *op = GR_CONTAINER(node->unapplied.first, struct gr_keyop, link);
        if (op->write_number > number)
            return;
        gr_list_remove(&node->unapplied, &op->link);
        gr_keyop_applied(node, op);
    }
}

// The write is durable, or failed: tells whoever waits and frees the op.
void gr_keyop_end(struct gr_node *node, struct gr_keyop *op, enum gr_err err)
{
    gr_assert(!op->told || err == GR_OK); // what was acknowledged is not taken back
    gr_assert(!op->told || op->arena.bytes == 0);
    gr_assert(err != GR_OK || !gr_keyop_waits(op) || op->write_number <= node->synced ||
              !GR_RULE(node, ACK_BEFORE_SYNC));             // replica-3
    bool own = op->kind == GR_KEYOP_DELTA && op->call != 0; // a hint kept here for this node
    bool acked =
        !own && !op->is_repair && (op->kind == GR_KEYOP_DELTA || op->kind == GR_KEYOP_HINT);
    bool put = op->kind == GR_KEYOP_PUT && op->call != 0;
    // asker-3: what was told when it was applied has been sampled.
    bool waited = put || (acked && node->config.durability == GR_DURABILITY_COMMIT);
    if (waited && !op->told)
        gr_node_foreground(node, op->since);
    if (op->to != NULL && op->to->stored != NULL)
        op->to->stored(node, op, err, err == GR_OK);
    gr_keyop_free(node, op);
}

// replica-3: what others may count on waits for the store; housekeeping waits for nothing.
void gr_keyop_wait(struct gr_node *node, struct gr_keyop *op)
{
    gr_assert(op->write_number <= node->writes);
    if (!gr_keyop_waits(op) || op->write_number <= node->synced || !GR_RULE(node, ACK_BEFORE_SYNC))
        gr_keyop_end(node, op, GR_OK);
    else if (node->config.durability == GR_DURABILITY_COMMIT && node->unapplied.first == NULL)
        gr_keyop_queue(&node->unsynced, op); // durability-3
    else if (op->write_number > node->applied || node->unapplied.first != NULL)
        gr_keyop_queue(&node->unapplied, op);
    else
        gr_keyop_applied(node, op);
}

void gr_replica_on_synced(struct gr_node *node, uint64_t number)
{
    gr_replica_on_applied(node, number);
    node->synced = GR_MAX(node->synced, number);
    gr_assert(node->synced <= node->applied);
    gr_holder_on_synced(node);
    struct gr_due_acks due;
    due.count = 0;
    node->due_acks = node->config.spoken >= GR_SPOKEN_ACK_LIST ? &due : NULL;
    while (node->unsynced.first != NULL) {
        struct gr_keyop *op = GR_CONTAINER(node->unsynced.first, struct gr_keyop, link);
        if (op->write_number > number)
            break;
        gr_list_remove(&node->unsynced, &op->link);
        if (op->told)
            gr_probe(&node->probes, GR_PROBE_ACK_DURABLE_LATER);
        gr_keyop_end(node, op, GR_OK);
    }
    node->due_acks = NULL;
    send_due_acks(node, &due);
}
