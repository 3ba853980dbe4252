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
//       longer than the one before, because one delete is enough. It also waits for its next pass
//       (expire_scan-6).
//   expire-3  No hint is stored for the delete, and no acknowledgement is awaited. A replica that
//       misses it has its own expiry index row, and its partition clock shows the missing dot.
//   expire-4  A paged key is cleared by a command, because only its coordinator can remove its shares
//       unread (bound-2). A later pass deletes what is left. So is a strict key (execute-8).
//   expire-5  Each owner gets one question for a batch of keys, with this replica's fingerprints. It
//       sends the state only of keys that differ or are not in its cache (get_batch-2). A key stays if any
//       owner has it locked or has a pending write of it, because that may extend its TTL.
//
//   index row (expire_scan.c) -expired here-> ask all owners -all expired-> delete, and tell the owners
//     '-otherwise: move the row (write-2)                    '-otherwise: the row stays
//
// Owns: one call for each batch. Limits: GR_MATCH_KEYS_MAX keys of one partition in a batch.
#include "core/command/command.h"
#include "core/repair/repair.h"
#include "core/strict/strict.h"

// The id of a batch is a multiple of this, so the id of a STATE names both the batch and the key.
enum { IDS = GR_MATCH_KEYS_MAX + 1 };
enum { NO_FINGERPRINT = 2 }; // every real one is odd

struct item {
    struct gr_key key;
    struct gr_record state; // of the owners that have answered, merged and without values
    uint8_t answers;        // 0: the key is not asked about
    bool is_held;           // expire-5
    uint8_t awaited;        // positions of the preference list, as bits
};

struct batch {
    struct gr_call call;
    struct gr_preference list;
    bool has_asked;
    uint32_t partition;
    uint32_t rows;    // that it began with
    uint32_t count;   // of the items
    uint32_t pending; // items that are being worked on, and one for a loop over them
    struct item *item;
};

static void ask_owners(struct gr_node *node, struct batch *batch);

static struct batch *batch_of(struct gr_node *node, uint64_t id)
{
    struct batch *batch = gr_call_find(node, GR_CALL_EXPIRE, id);
    gr_assert(batch != NULL && batch->pending > 0);
    return batch;
}

static void one_done(struct gr_node *node, struct batch *batch)
{
    struct gr_expire_scan *scan = &node->repair->expiry;
    gr_assert(batch->pending > 0 && scan->in_flight >= batch->rows);
    if (batch->pending == 1 && !batch->has_asked)
        ask_owners(node, batch);
    if (--batch->pending > 0)
        return;
    scan->in_flight -= batch->rows;
    gr_timer_set(&node->timers, &scan->timer, node->now);
    gr_call_free(node, &batch->call);
}

// ---- deleting --------------------------------------------------------------------------------

// expire-1.
static bool may_go(const struct gr_node *node, const struct batch *batch, const struct item *item)
{
    bool all = item->answers == batch->list.n;
    struct gr_span wait = all ? node->config.expire_rest : node->config.expire_patience;
    return (all || 2 * item->answers > batch->list.n) && !node->unsure &&
           gr_value_is_over(&item->state, gr_wall_ago(node, wait));
}

// expire-3.
static void on_written(struct gr_node *node, struct gr_keyop *op, const struct gr_record *ended)
{
    gr_assert(op->kind == GR_KEYOP_EXPIRE);
    if (op->dot.counter == 0)
        return;
    gr_probe(&node->probes, GR_PROBE_RECORD_EXPIRED);
    node->stats.expired++;
    gr_replica_tell(node, op, ended);
}

static void on_stored(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    (void)err, (void)durable;
    one_done(node, batch_of(node, op->call));
}

static void on_purged(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled)
{
    (void)result, (void)settled;
    one_done(node, batch_of(node, asker->call));
}

// expire-4.
static void purge(struct gr_node *node, const struct batch *batch, const struct gr_key *key)
{
    struct gr_command command = {.request = {.op = GR_OP_UPDATE,
                                     .verb = GR_VERB_PURGE,
                                     .id = gr_node_request_id(node, (struct gr_request_id){0}),
                                     .key = *key,
                                     .r = node->config.r,
                                     .w = node->config.w}};
    struct gr_asker asker = {.kind = GR_ASKER_HERE, .told = on_purged, .call = batch->call.id};
    gr_route_start(node, &asker, &command, GR_ROUTE_ANY, gr_solo_start);
}

// No further answer will come for the item. The caller keeps the batch alive.
static void decide(struct gr_node *node, struct batch *batch, const struct item *item)
{
    static const struct gr_keyop_to to_batch = {.written = on_written, .stored = on_stored};
    gr_assert(item->awaited == 0 && item->answers <= batch->list.n && batch->pending > 1);
    bool goes =
        !item->is_held && may_go(node, batch, item) && !gr_voter_holds_key(node, &item->key);
    bool is_strict = gr_patterns_state(&node->patterns, &item->key) == GR_PATTERN_STRICT;
    if (goes && (gr_record_is_part(&item->state) || is_strict)) {
        purge(node, batch, &item->key);
        return;
    }
    struct gr_keyop *op =
        goes && node->store == GR_OK ? gr_keyop_new(node, GR_KEYOP_EXPIRE, &item->key, 0) : NULL;
    if (op != NULL) {
        op->to = &to_batch;
        op->call = batch->call.id;
        struct gr_record shares = gr_change_remains(&node->scratch, &item->state);
        op->incoming = gr_record_copy(&op->arena, &shares, false);
        op->incoming.context = gr_context_copy(&op->arena, &item->state.context);
    }
    if (op == NULL || gr_replica_submit(node, op) != GR_OK)
        batch->pending--;
}

// ---- asking the owners (expire-5) ------------------------------------------------------------

static void ask_owners(struct gr_node *node, struct batch *batch)
{
    struct gr_key key[GR_MATCH_KEYS_MAX];
    uint64_t fingerprint[GR_MATCH_KEYS_MAX];
    batch->has_asked = true;
    batch->list = gr_holder_readers(node, batch->partition);
    bool votes = gr_preference_voted(&batch->list, node->config.self) >= 0 &&
                 gr_holder_shows(node, batch->partition);
    for (const struct item *item = batch->item; votes && item < batch->item + batch->rows; item++) {
        if (item->answers == 0)
            continue;
        key[batch->count] = item->key;
        fingerprint[batch->count] =
            gr_record_is_part(&item->state) ? NO_FINGERPRINT : gr_merkle_fingerprint(&item->state);
        batch->item[batch->count++] = *item;
    }
    struct gr_instant deadline = gr_instant_after(node->now, node->config.write_timeout);
    uint8_t asked = 0;
    for (uint8_t i = 0; i < batch->list.n && batch->count > 0; i++) {
        struct gr_message question = {.type = GR_MSG_MATCH,
            .id = batch->call.id,
            .deadline_ms = gr_node_remaining_ms(node, deadline),
            .match = {.key_list = key,
                .fingerprint_list = fingerprint,
                .key_count = batch->count,
                .is_for_expiry = gr_node_uses_terms(node)}};
        uint16_t voter = batch->list.voter[i];
        if (voter != node->config.self && (batch->list.held >> i & 1))
            asked |= (uint8_t)(gr_node_send(node, voter, &question) << i);
    }
    gr_timer_set(&node->timers, &batch->call.timer, deadline);
    batch->pending += batch->count;
    for (uint32_t i = 0; i < batch->count; i++)
        if ((batch->item[i].awaited = asked) == 0)
            decide(node, batch, &batch->item[i]);
}

// The keys, given as bits, no longer wait for those positions.
static void stop_waiting(
    struct gr_node *node, struct batch *batch, uint64_t keys, unsigned positions, bool has_answered)
{
    batch->pending++;
    for (uint32_t i = 0; i < batch->count; i++) {
        struct item *item = &batch->item[i];
        if (!(keys >> i & 1) || !(item->awaited & positions))
            continue;
        item->answers += has_answered;
        item->awaited &= (uint8_t)~positions;
        if (item->awaited == 0)
            decide(node, batch, item);
    }
    one_done(node, batch);
}

static unsigned position_bit(const struct batch *batch, uint16_t peer)
{
    int position = batch->has_asked ? gr_preference_voted(&batch->list, peer) : -1;
    return position < 0 ? 0 : 1U << position;
}

static void add_state(
    struct gr_node *node, struct batch *batch, struct item *item, const struct gr_record *state)
{
    struct gr_record merged = gr_record_merge(&node->scratch, &item->state, state);
    item->state = gr_record_copy(&batch->call.arena, &merged, false);
    gr_call_account(node, &batch->call);
}

// expire-5. These refusals precede the answers to the same question.
void gr_expire_on_question(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    for (uint32_t i = 0; i < message->match.key_count; i++)
        if (gr_voter_holds_key(node, &message->match.key_list[i]))
            (void)gr_node_send(node, peer,
                &(struct gr_message){
                    .type = GR_MSG_STATE, .id = message->id + 1 + i, .status = GR_ERR_KEY_LOCKED});
}

bool gr_expire_on_answer(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    uint64_t number = message->id % IDS;
    struct batch *batch = gr_call_find(node, GR_CALL_EXPIRE, message->id - number);
    if (batch == NULL)
        return false;
    unsigned position = position_bit(batch, peer);
    if (message->type == GR_MSG_MATCHED && number == 0)
        stop_waiting(node, batch, message->matched.bits, position, true);
    if (message->type != GR_MSG_STATE || number == 0 || number > batch->count)
        return true;
    struct item *item = &batch->item[number - 1];
    const struct gr_record *state = &message->state.record;
    item->is_held |= message->status == GR_ERR_KEY_LOCKED;
    bool is_valid =
        message->status == GR_OK && (!gr_record_is_part(state) || gr_record_is_paged(state));
    if (is_valid && (item->awaited & position))
        add_state(node, batch, item, state);
    stop_waiting(node, batch, UINT64_C(1) << (number - 1), position, is_valid);
    return true;
}

void gr_expire_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer)
{
    struct batch *batch = (struct batch *)call;
    stop_waiting(node, batch, UINT64_MAX, position_bit(batch, peer), false);
}

void gr_expire_timer(struct gr_node *node, struct gr_call *call)
{
    stop_waiting(node, (struct batch *)call, UINT64_MAX, UINT8_MAX, false);
}

// ---- reading this replica --------------------------------------------------------------------

static void on_read(struct gr_node *node, const struct gr_keyop *op, enum gr_err err,
    const struct gr_record *filled)
{
    struct batch *batch = batch_of(node, op->call);
    gr_work_pay(node, GR_WORK_EXPIRY, (uint64_t)gr_record_elements(filled) * GR_SCAN_COST, 0);
    // The states of the other owners may take as much again. A key that is left out keeps its row.
    bool fits = filled->folder == NULL || filled->folder->count <= GR_MATCH_KEYS_MAX ||
                node->memory < node->config.memory_max / 8;
    if (err == GR_OK && fits) {
        add_state(node, batch, &batch->item[op->index], filled);
        batch->item[op->index].answers = 1;
    }
    one_done(node, batch);
}

static void on_checked(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    (void)durable;
    static const struct gr_keyop_to to_batch = {.shown = on_read};
    struct gr_keyop *read =
        err == GR_OK && op->expired ? gr_keyop_new(node, GR_KEYOP_READ, &op->key, 0) : NULL;
    if (read != NULL) {
        read->to = &to_batch;
        read->call = op->call;
        read->index = op->index;
        read->bare = read->repairs = true;
        read->deadline = gr_instant_after(node->now, node->config.write_timeout);
    }
    if (read == NULL || gr_replica_submit(node, read) != GR_OK)
        one_done(node, batch_of(node, op->call));
}

void gr_expire_start(struct gr_node *node, const struct gr_entry *row, uint32_t count)
{
    static const struct gr_keyop_to to_batch = {.stored = on_checked};
    gr_assert(count > 0 && count <= GR_MATCH_KEYS_MAX);
    node->ids += IDS - 1 - node->ids % IDS;
    struct batch *batch = gr_call_new(
        node, GR_CALL_EXPIRE, sizeof *batch, &(struct gr_asker){0}, node->config.write_timeout);
    node->ids += IDS - 1;
    gr_assert(batch->call.id % IDS == 0);
    batch->partition = gr_ring_partition(node->ring, row->key.slot);
    batch->item = gr_arena_take_zero(&batch->call.arena, count * sizeof *batch->item);
    batch->rows = count;
    batch->pending = count + 1;
    node->repair->expiry.in_flight += count;
    for (uint32_t i = 0; i < count; i++) {
        batch->item[i].key = gr_key_copy(&batch->call.arena, &row[i].key);
        struct gr_keyop *op = gr_keyop_new(node, GR_KEYOP_REINDEX, &row[i].key, 0);
        if (op != NULL) {
            op->to = &to_batch;
            op->call = batch->call.id;
            op->index = i;
            op->due = row[i].due;
            op->bare = true;
            op->scope.all = false;
        }
        if (op == NULL || gr_replica_submit(node, op) != GR_OK)
            batch->pending--;
    }
    gr_call_account(node, &batch->call);
    one_done(node, batch);
}
