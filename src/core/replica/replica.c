// A replica's operations on one key: read, merge, write and acknowledge (§4.5, §5).
//
// Each is a key operation (struct gr_keyop). A writer takes the key's latch, reads the record,
// merges, writes, and passes the latch to the next writer. A reader does not take the latch, and
// reads again if the key was written in the meantime. The partition clock is consistent with the
// records at all times, because both change in one atomic batch.
//
//   replica-1  No other writer accesses a key between a writer's read and its write. A record is
//       filled from the partition clock (data/record.c) only while it equals the stored record, so
//       that record and clock describe the same moment.
//   replica-2  The partition clock learns a dot from the write that carries it, never from the
//       context of another write. It learns the dot in the step that emits the write of the record.
//       A dot that this node assigns to its own write is taken from the counter in that same step.
//   replica-3  A dot is acknowledged to other nodes only after its write is durable. If the
//       cluster's durability mode allows an earlier reply to clients, it is acknowledged once the
//       write is applied, and the acknowledgement is marked as not yet durable. An acknowledgement
//       that lets another node discard data always waits for the disk (`durable`).
//   replica-4  A cached record equals the stored record (cache-1).
//   replica-5  An unreadable record is an error. It is never reported as absent.
//   replica-6  An incoming state may contain a value that this replica would discard as seen and
//       removed. That operation keeps the latch and waits until the key's Merkle leaf has been
//       checksummed, after the read of the key (absence.c).
//   replica-7  A record is not returned if the node gave up its partition during the read, because
//       the partition clock that is needed to fill it is gone.
//   replica-8  A read of a collection that overlaps a write is repeated under the latch. The cache
//       may not hold it, so a key that is written continuously would starve the reader.
//   replica-9  Below its disk reserve a node refuses every write, repair and hint that adds data. It
//       does so before it assigns or learns a dot. Removals and TTL updates are stored. So is the
//       commit of a transaction whose lock this node has already granted.
//   replica-10  An operation works on the elements that it names, even if the cache or the store has
//       returned all of them. Replicas with different row layouts therefore show the same part.
//
//   submit --busy--> freed
//     | reader:  from the cache, or READ -> gr_replica_on_read -> answered (replica-1)
//     | writer:  waits in latch->queue -> run_writer -> (READ -> gr_replica_on_read) -> apply
//                (-> on_verified -> apply)
//                -> node->unsynced -> gr_replica_on_synced -> acknowledged, freed
//                   modes other than COMMIT: node->unapplied -> gr_replica_on_applied
//                   -> acknowledged, then node->unsynced as above, and acknowledged again
//
// Owns: every key operation from submission to completion, and the latches. Limits: latch_queue_max
// waiting writers per key; 2 * calls_max key operations, for peers and for this node together.
#include "core/replica/replica.h"

#include <string.h>

#include "core/replica/admission.h"

static void on_verified(struct gr_node *node, uint64_t ticket, bool sound);

// ---- reading -------------------------------------------------------------------------------

static void end_reader(
    struct gr_node *node, struct gr_keyop *op, enum gr_err status, const struct gr_record *stored)
{
    struct gr_latch *latch = op->latch;
    if (op->kind == GR_KEYOP_READ && !op->repairs)
        gr_node_foreground(node, op->since);
    gr_replica_show(node, op, status, stored);
    bool holds = latch != NULL && latch->holder == op; // replica-8
    gr_keyop_free(node, op);
    if (latch == NULL) // it was answered at once
        return;
    // Telling may have started other work on the key: the reader has kept the latch until now.
    gr_assert(latch->readers > 0);
    latch->readers--;
    latch->holder = holds ? NULL : latch->holder;
    gr_replica_run(node, latch);
}

// ---- writing -------------------------------------------------------------------------------

enum applied {
    APPLIED,      // or *ret_err says why not
    NEEDS_VALUES, // a sibling that stays has no value here: the record must be read first
    WAITS,        // for its witness
    NEXT_STEP,    // it must read again (steps.c)
};

// The turn of a put has come. False: it needs values. Else *ret is to be merged here, if *ret_write;
// or *ret_err says why it is not.
static bool name(struct gr_node *node, struct gr_keyop *op, const struct gr_record *filled,
    struct gr_record *ret, bool *ret_write, enum gr_err *ret_err)
{
    bool lacks = false;
    struct gr_drawn drawn;
    *ret_write = false;
    *ret_err = !gr_keyop_is_wanted(node, op) ? GR_ERR_TIMEOUT
               : gr_dots_are_closed(node, &op->key)
                   ? GR_ERR_STRICT_CLOSED
                   : gr_dots_name(node, op, filled, &lacks, &drawn);
    if (*ret_err != GR_OK)
        return true;
    if (!lacks)
        *ret_write = op->to->drawn(node, op, &drawn, ret, ret_err);
    return !lacks;
}

// replica-6. False: it need not wait, or *ret_err says why it cannot.
static bool waits_for_witness(struct gr_node *node, struct gr_keyop *op,
    const struct gr_record *stored, const struct gr_record *filled, enum gr_err *ret_err)
{
    bool covers_pages = op->step == GR_STEP_ONLY_HEAD && // offer_pages-3
                        !gr_context_includes(&filled->context, &op->incoming.context);
    if (covers_pages && op->damages != node->partition[op->partition].damages) {
        *ret_err = GR_ERR_CORRUPT;
        return false;
    }
    if (!gr_admission_brings_state(op) || op->verified ||
        !(covers_pages || gr_absence_takes(&op->incoming, filled)) ||
        node->config.exchange_interval.ns == 0 || !GR_RULE(node, UNWITNESSED))
        return false;
    gr_assert(op->latch->holder == op || !GR_RULE(node, NO_LATCH)); // replica-6
    gr_assert(op->ticket == 0);
    uint64_t ticket = gr_node_id(node);
    if (!gr_absence_wait(node, &op->key, on_verified, ticket)) {
        *ret_err = GR_ERR_BUSY;
        return false;
    }
    size_t before = op->arena.bytes;
    op->stored = gr_record_copy(&op->arena, stored, false);
    node->memory += op->arena.bytes - before;
    op->version = op->latch->version;
    op->ticket = ticket;
    gr_map_insert(&node->keyops, &op->by_ticket, ticket);
    return true;
}

// replica-9. A repair that removes nothing could change only the context, which rewrites the value.
static bool needs_space(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *incoming, const struct gr_record *filled)
{
    if (op->kind != GR_KEYOP_PUT && gr_replica_lacks_space(node, incoming, filled))
        return true;
    return gr_admission_brings_state(op) && filled->count > 0 &&
           !gr_absence_takes(filled, incoming);
}

// Checks what an operation brings, and cuts the flushed siblings from it.
static enum gr_err admit(struct gr_node *node, struct gr_keyop *op, const struct gr_record *filled,
    struct gr_record *incoming)
{
    gr_floors_cut(node, op->partition, &op->key, incoming);
    if (op->hides) // it was admitted before its first step
        return GR_OK;
    bool refuses = node->low_space && !gr_actor_is_strict(op->dot.actor) && // execute_reply-2
                   needs_space(node, op, incoming, filled);
    return refuses ? GR_ERR_NO_SPACE : gr_absence_admit(node, op, filled, incoming);
}

// True: the write takes steps, or needs other elements than those in `filled`.
static bool takes_steps(struct gr_node *node, struct gr_keyop *op, const struct gr_record *read,
    const struct gr_record *filled, const struct gr_record *write)
{
    bool is_write = op->kind == GR_KEYOP_PUT || op->kind == GR_KEYOP_DELTA ||
                    op->kind == GR_KEYOP_EXPIRE || op->kind == GR_KEYOP_TIDY;
    return is_write && op->step <= GR_STEP_KEPT &&
           (write->folder != NULL || filled->folder != NULL) &&
           gr_steps_plan(node, op, read, filled, write);
}

// The write itself: merge into what is stored, and let the clock learn in the same step (replica-2).
// `stored` is the part of `read` that the operation names.
static enum applied merge_in(struct gr_node *node, struct gr_keyop *op,
    const struct gr_record *read, const struct gr_record *stored, const struct gr_record *filled,
    const struct gr_record *brought, enum gr_err *ret_err)
{
    struct gr_partition *p = &node->partition[op->partition];
    struct gr_record incoming =
        op->step <= GR_STEP_KEPT ? *brought : gr_steps_change(node, op, filled, brought);
    *ret_err = admit(node, op, filled, &incoming);
    if (*ret_err != GR_OK)
        return APPLIED;
    if (takes_steps(node, op, read, filled, brought))
        return NEXT_STEP;
    struct gr_record kept;
    if (read->folder != NULL && (op->switches |= gr_steps_drops_rows(node, op, read))) { // steps-5
        kept = gr_folder_without_rest(&node->scratch, filled);
        filled = &kept;
    }
    struct gr_record merged = op->kind == GR_KEYOP_DROP
                                  ? gr_steps_dropped(node, op, filled)
                                  : gr_record_merge(&node->scratch, filled, &incoming);
    if (op->step == GR_STEP_ONLY_HEAD)
        gr_watch_on_head(node, op);
    if (op->kind == GR_KEYOP_OFFERED && gr_absence_is_known(node, op, stored, &merged))
        return APPLIED;
    if (!gr_record_complete(&merged)) {
        gr_assert(op->kind != GR_KEYOP_PUT || op->step != GR_STEP_NONE);
        return NEEDS_VALUES;
    }
    if (waits_for_witness(node, op, read, filled, ret_err))
        return WAITS;
    if (*ret_err != GR_OK)
        return APPLIED;
    if (op->step == GR_STEP_ONE_PAGE && op->to->keeps(node, op, filled, &merged)) {
        if (op->to->written != NULL)
            op->to->written(node, op, &merged);
        return APPLIED;
    }
    const struct gr_record *learns = op->step == GR_STEP_HEAD ? brought : &incoming; // steps-1
    bool learned = gr_write_learn(node, op, learns);
    struct gr_record after = op->hides ? gr_pending_write_strip(node, op, stored, &merged)
                                       : gr_record_strip(&node->scratch, &merged, &p->clock);
    bool changed = !gr_record_equal(&after, stored);
    gr_leftover_await(p, &after);
    if (after.folder != NULL)
        gr_floors_note_unlearned(p, &after);
    if (learned || changed || op->unreadable || gr_admission_rewrites(node, op, stored))
        gr_write_emit(node, op, read, stored, &after, learns);
    gr_spent_look(node, &op->key, &merged);
    op->write_number = node->writes;
    if (op->kind == GR_KEYOP_PUT && merged.count > 1)
        gr_probe(&node->probes, GR_PROBE_PUT_SIBLING);
    if (op->kind == GR_KEYOP_RESTRIP && changed)
        gr_probe(&node->probes, GR_PROBE_RECORD_RESTRIPPED);
    if (op->step == GR_STEP_PAGES || op->step == GR_STEP_SLICES) {
        gr_steps_next(node, op, read);
        return NEXT_STEP;
    }
    if (op->bounds && op->step == GR_STEP_HEAD && op->latch->bounder == NULL) { // write-5
        op->step = GR_STEP_NONE;
        return NEXT_STEP;
    }
    bool told = op->kind == GR_KEYOP_PUT && op->step != GR_STEP_NONE; // gr_steps_plan
    if (op->to != NULL && op->to->written != NULL && !told)
        op->to->written(
            node, op, op->kind == GR_KEYOP_OFFER || op->kind == GR_KEYOP_DELTA ? &merged : brought);
    return APPLIED;
}

// The turn of a writer has come: finds what it brings, and merges that.
static enum applied apply(
    struct gr_node *node, struct gr_keyop *op, const struct gr_record *read, enum gr_err *ret_err)
{
    if (node->store != GR_OK || !gr_admission_allows(node, op)) {
        // A clock must not learn what the store will not hold.
        *ret_err = node->store != GR_OK ? node->store : GR_ERR_NOT_OWNER;
        return APPLIED;
    }
    if (op->kind == GR_KEYOP_REINDEX) {
        gr_write_reindex(node, op, read);
        return APPLIED;
    }
    if (op->is_touch && read->folder != NULL) { // a write in steps must be complete
        *ret_err = GR_ERR_NOT_FOUND;
        return APPLIED;
    }
    if (gr_record_is_paged(read) && op->step == GR_STEP_NONE) {
        *ret_err = gr_admission_brings_state(op) ? GR_ERR_PAGED : GR_OK; // folder-3
        if (*ret_err != GR_OK || gr_steps_begin(node, op, read))
            return *ret_err != GR_OK ? APPLIED : NEXT_STEP;
    }
    struct gr_partition *p = &node->partition[op->partition];
    bool is_staged = gr_staged_here(p, read, &op->dot);
    struct gr_record stored =
        is_staged ? *read : gr_replica_part(node, op->partition, read, &op->scope);
    struct gr_record filled = gr_record_fill(
        &node->scratch, is_staged ? gr_staged_replace(node, op, read) : &stored, &p->clock);
    gr_floors_cut(node, op->partition, &op->key, &filled);
    if (op->step != GR_STEP_NONE)
        return merge_in(node, op, read, &stored, &filled, &op->incoming, ret_err);
    if (op->kind == GR_KEYOP_PUT && op->to->turn != NULL) {
        enum gr_turn turn = op->to->turn(node, op, &filled);
        if (turn != GR_TURN_WRITES)
            return turn == GR_TURN_DONE ? APPLIED : NEEDS_VALUES;
    }
    struct gr_record incoming = op->incoming;
    bool write = true;
    if (op->kind == GR_KEYOP_PUT && !name(node, op, &filled, &incoming, &write, ret_err))
        return NEEDS_VALUES;
    if (!write)
        return APPLIED;
    if (op->kind == GR_KEYOP_EXPIRE) {
        if (gr_dots_are_closed(node, &op->key))
            return APPLIED;
        if (gr_admission_lacks_values(&filled, &op->incoming.context))
            return NEEDS_VALUES;
        incoming = gr_dots_end_due(node, op);
    }
    if (op->kind == GR_KEYOP_TIDY) {
        if (gr_admission_lacks_values(&filled, &GR_CONTEXT_NOTHING))
            return NEEDS_VALUES;
        incoming = gr_spent_end(node, op, &filled);
        if (op->dot.counter == 0)
            return APPLIED;
    }
    return merge_in(node, op, read, &stored, &filled, &incoming, ret_err);
}

// Lets `op` write from the cache if the key is known and enough. False: a READ is under way, or it
// waits for its witness.
static bool run_writer(struct gr_node *node, struct gr_keyop *op)
{
    struct gr_latch *latch = op->latch;
    gr_assert(latch->holder == op);
    if (op->kind == GR_KEYOP_LOCK) {
        (void)op->to->turn(node, op, NULL);
        gr_keyop_free(node, op);
        return true;
    }
    enum gr_err err = GR_OK;
    struct gr_record stored;
    bool known = !gr_keyop_is_reader(op) && gr_cache_find(node, &op->key, GR_CACHE_ANY, &stored);
    enum applied done = known ? apply(node, op, &stored, &err) : NEEDS_VALUES;
    if (done == WAITS)
        return false;
    if (done == APPLIED) {
        if (op->kind == GR_KEYOP_PUT)
            gr_probe(&node->probes, GR_PROBE_PUT_CACHED);
        if (err == GR_OK)
            gr_keyop_wait(node, op);
        else
            gr_keyop_end(node, op, err);
        return true;
    }
    gr_replica_read(node, op);
    return false;
}

static void start_reader(struct gr_node *node, struct gr_keyop *op)
{
    struct gr_record stored;
    enum gr_cache_values values = op->bare ? GR_CACHE_BARE : GR_CACHE_WHOLE;
    op->latch = NULL;
    if (!gr_key_is_hidden(node, &op->key) && gr_cache_find(node, &op->key, values, &stored)) {
        end_reader(node, op, GR_OK, &stored);
        return;
    }
    op->latch = gr_latch_of(node, &op->key);
    op->latch->readers++;
    gr_replica_read(node, op);
}

// gate-4.
static void start_waiting_reads(struct gr_node *node, struct gr_latch *latch)
{
    latch->readers++; // An answer may start and end other work on the key.
    for (struct gr_keyop *op; (op = gr_gate_next_read(node, latch)) != NULL;)
        start_reader(node, op);
    latch->readers--;
}

// replica-1: one writer after the other.
void gr_replica_run(struct gr_node *node, struct gr_latch *latch)
{
    for (;;) {
        if (latch->reads.count > 0)
            start_waiting_reads(node, latch);
        struct gr_keyop *op = latch->holder == NULL ? gr_lock_next(node, latch) : NULL;
        if (op == NULL)
            break;
        latch->holder = op;
        if ((!gr_latch_is_taken(latch) || !gr_lock_blocks(node, op)) && !run_writer(node, op))
            return;
        latch->holder = NULL;
    }
    gr_latch_rest(node, latch);
}

void gr_replica_gate_timer(struct gr_node *node)
{
    for (struct gr_latch *latch; (latch = gr_gate_expire(node)) != NULL;)
        gr_replica_run(node, latch);
    gr_gate_send_notices(node);
}

enum gr_err gr_replica_submit(struct gr_node *node, struct gr_keyop *op)
{
    gr_assert(op->latch == NULL && op->kind < GR_KEYOP_COVERED);
    if (op->incoming.folder != NULL && (op->kind == GR_KEYOP_DELTA || op->kind == GR_KEYOP_TIDY))
        op->scope = gr_steps_scope(node, &op->arena, &op->incoming);
    node->memory += op->arena.bytes;
    bool is_held = op->kind == GR_KEYOP_READ && !op->repairs &&
                   gr_gate_holds_read(node, &op->key, op->is_ordered);
    if (gr_keyop_is_reader(op) && !is_held) {
        start_reader(node, op);
        return GR_OK;
    }
    struct gr_latch *latch = op->latch = gr_latch_of(node, &op->key);
    if (is_held) {
        gr_gate_add(node, op);
        return GR_OK;
    }
    if (!GR_RULE(node, NO_LATCH) && latch->holder != NULL && op->kind != GR_KEYOP_LOCK) {
        latch->readers++; // keeps the latch alive: this writer has no turn to wait for
        gr_replica_read(node, op);
        return GR_OK;
    }
    if (latch->queue.count >= node->config.latch_queue_max && !op->is_admitted) {
        gr_probe(&node->probes, GR_PROBE_LATCH_FULL);
        gr_keyop_free(node, op);
        return GR_ERR_BUSY;
    }
    if (latch->holder != NULL)
        gr_probe(&node->probes, GR_PROBE_LATCH_WAITED);
    gr_list_append(&latch->queue, &op->link);
    gr_replica_run(node, latch);
    return GR_OK;
}

// ---- events --------------------------------------------------------------------------------

static void convert_soon(struct gr_node *node, const struct gr_keyop *op, enum gr_keyop_kind kind);

static void reader_done(
    struct gr_node *node, struct gr_keyop *op, enum gr_err status, const struct gr_record *stored)
{
    struct gr_latch *latch = op->latch;
    bool changed = latch->version != op->version && GR_RULE(node, FILL_NOW);
    if (status == GR_OK && changed && gr_keyop_is_wanted(node, op)) {
        gr_probe(&node->probes, GR_PROBE_GET_READ_AGAIN);
        if (stored->folder == NULL || latch->holder == op) {
            gr_replica_read(node, op);
            return;
        }
        gr_list_append(&latch->queue, &op->link); // replica-8
        gr_replica_run(node, latch);
        return;
    }
    if (status == GR_OK && changed)
        status = GR_ERR_TIMEOUT;
    else if (status != GR_OK)
        gr_cache_forget(node, &op->key);
    else if (latch->version == op->version)
        gr_cache_remember(node, &op->key, stored);
    gr_assert(status != GR_OK || latch->version == op->version || !GR_RULE(node, FILL_NOW));
    end_reader(node, op, status, stored);
}

static void writer_done(
    struct gr_node *node, struct gr_keyop *op, enum gr_err status, const struct gr_record *stored)
{
    struct gr_latch *latch = op->latch;
    bool holds = latch->holder == op;
    gr_assert(holds ? latch->version == op->version || !GR_RULE(node, NO_LATCH)
                    : !GR_RULE(node, NO_LATCH));
    enum gr_err err = status;
    enum applied done = err == GR_OK ? apply(node, op, stored, &err) : APPLIED;
    if (done == NEEDS_VALUES && gr_large_read_reserve(node, op, stored)) {
        gr_replica_read(node, op);
        return;
    }
    if (done == NEEDS_VALUES)
        err = op->kind == GR_KEYOP_PUT && op->dot.counter == 0 ? GR_ERR_LIMIT_READ : GR_ERR_BUSY;
    if (done == WAITS)
        return;
    op->repages = false;
    if (done == NEXT_STEP && holds && gr_steps_yields(op) && latch->queue.count > 0) { // steps-2
        gr_list_append(&latch->queue, &op->link);
        latch->holder = NULL;
        gr_replica_run(node, latch);
        return;
    }
    if (done == NEXT_STEP && latch->is_hidden)
        gr_pending_write_report(node, latch);
    if (done == NEXT_STEP && op->hides && op->step != GR_STEP_PAGES &&
        gr_node_is_wide(node, &op->incoming)) {
        gr_pending_write_pause(node, op);
        return;
    }
    if (done == NEXT_STEP) {
        gr_replica_read(node, op);
        return;
    }
    if (op->hides && !gr_pending_write_end(node, op, err))
        return;
    if (op->uncovers)
        convert_soon(node, op, GR_KEYOP_RESTRIP);
    if (status != GR_OK || (op->unreadable && latch->version == op->version))
        gr_cache_forget(node, &latch->key);
    else if (latch->version == op->version)
        gr_cache_remember(node, &latch->key, stored); // nothing was written
    if (err == GR_OK)
        gr_keyop_wait(node, op);
    else
        gr_keyop_end(node, op, err);
    // Only now: what was told may have started other work on the key, and must find the pen taken.
    if (holds)
        latch->holder = NULL;
    else
        latch->readers--;
    gr_replica_run(node, latch);
}

void gr_replica_resume_writes(struct gr_node *node)
{
    for (uint32_t left = node->paused.count; left > 0; left--) {
        struct gr_keyop *op = GR_CONTAINER(gr_list_take(&node->paused), struct gr_keyop, link);
        struct gr_latch *latch = op->latch;
        op->since = node->now;
        if (!op->is_torn) {
            gr_replica_read(node, op);
            continue;
        }
        gr_pending_write_discard(node, op);
        gr_replica_run(node, latch);
    }
}

void gr_replica_unreadable(struct gr_node *node, const struct gr_key *key)
{
    uint32_t partition = gr_ring_partition(node->ring, key->slot);
    if (!gr_holder_has(node, partition) || node->store != GR_OK)
        return;
    gr_damage_partition(node, partition, GR_DAMAGE_RECORD_UNREADABLE);
    gr_assert(node->partition[partition].damage != NULL); // damage-4
    struct gr_keyop *op = gr_keyop_new(node, GR_KEYOP_REPAIR, key, 0);
    if (op == NULL)
        return;            // the next scrub meets it again
    op->unreadable = true; // damage-4: nothing is merged into it, and it goes
    if (gr_replica_submit(node, op) != GR_OK)
        return;
}

static void on_converted(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    (void)node, (void)err, (void)durable;
    op->latch->converts = false;
}

// write-3. `op` has read a collection whose row layout is outdated, or that lacks a bound.
static void convert_soon(struct gr_node *node, const struct gr_keyop *op, enum gr_keyop_kind kind)
{
    static const struct gr_keyop_to to_latch = {.stored = on_converted};
    if (op->repages || op->latch->converts || !gr_work_begin(node, GR_WORK_RECLAIM, NULL))
        return;
    struct gr_keyop *convert = gr_keyop_new(node, kind, &op->key, 0);
    if (convert == NULL)
        return;
    convert->to = &to_latch;
    op->latch->converts = true;
    if (gr_replica_submit(node, convert) != GR_OK)
        op->latch->converts = false;
}

// steps-3. False: `op` cannot wait.
static bool waits_for_purge(struct gr_node *node, struct gr_keyop *op)
{
    struct gr_latch *latch = op->latch;
    struct gr_keyop *purge = op->waited ? NULL : gr_keyop_new(node, GR_KEYOP_CLEAR, &op->key, 0);
    if (purge == NULL)
        return false;
    op->waited = true;
    purge->latch = latch;
    node->memory += purge->arena.bytes;
    gr_list_append(&latch->queue, &purge->link);
    gr_list_append(&latch->queue, &op->link);
    if (latch->holder == op)
        latch->holder = NULL;
    gr_replica_run(node, latch);
    return true;
}

// `op` has read a part. True: it needs another read. Otherwise it ends if *status is set.
static bool reads_again(
    struct gr_node *node, struct gr_keyop *op, const struct gr_record *stored, enum gr_err *status)
{
    bool shows = (op->kind == GR_KEYOP_READ && !op->repairs) ||
                 (op->kind == GR_KEYOP_PUT && op->step == GR_STEP_NONE && GR_RULE(node, NO_LATCH));
    if (!gr_keyop_is_reader(op) && gr_write_repages(node, stored)) {
        op->repages = true;
    } else if (shows && gr_steps_is_stale(node, op->partition, &op->key, stored)) {
        *status = waits_for_purge(node, op) ? GR_OK : GR_ERR_BUSY;
        return *status == GR_OK;
    } else if (!gr_record_is_paged(stored) && node->partition[op->partition].unswept) {
        op->scope.all = true; // floors-3
    } else {
        return false;
    }
    gr_replica_read(node, op);
    return true;
}

void gr_replica_on_read(struct gr_node *node, const struct gr_event *event)
{
    struct gr_map_node *link = gr_map_first(&node->keyops, event->ticket);
    gr_assert(link != NULL);
    struct gr_keyop *op = GR_CONTAINER(link, struct gr_keyop, by_ticket);
    gr_map_remove(&node->keyops, link);
    op->ticket = 0;
    enum gr_err status = event->status;
    struct gr_record stored = event->record;
    if (status == GR_ERR_NOT_FOUND || (status != GR_OK && !GR_RULE(node, ABSENT_ON_ERROR))) {
        status = GR_OK;
        stored = GR_RECORD_NOTHING;
    }
    if (status != GR_OK)
        gr_probe(&node->probes, GR_PROBE_READ_DAMAGED);
    if (status == GR_ERR_CORRUPT && !op->again) {
        op->again = true; // an error that passes is no damage
        gr_replica_read(node, op);
        return;
    }
    if (status == GR_OK && gr_record_is_part(&stored) && !op->unreadable &&
        reads_again(node, op, &stored, &status))
        return;
    if (status == GR_OK && gr_keyop_is_reader(op) && !op->bare &&
        gr_large_read_lacks_values(&stored)) {
        if (gr_large_read_reserve(node, op, &stored)) {
            gr_replica_read(node, op);
            return;
        }
        status = GR_ERR_LIMIT_READ;
    }
    if (status == GR_ERR_CORRUPT && !op->unreadable)
        gr_replica_unreadable(node, &op->key);
    bool replaced = status == GR_ERR_CORRUPT ||
                    (status == GR_OK && op->unreadable &&
                        (op->discards || gr_record_is_part(&stored) || event->remains.size > 0));
    if (replaced && !gr_keyop_is_reader(op) && event->remains.size > 0 && node->store == GR_OK) {
        gr_steps_discard(node, op, event->remains);
        gr_replica_read(node, op);
        return;
    }
    // What is there says nothing. A page cannot be answered or merged without the rest of its key.
    if (replaced && op->kind != GR_KEYOP_READ && !op->wants_pages &&
        (gr_keyop_is_reader(op) ? op->scope.all : op->step <= GR_STEP_HEAD)) {
        if (op->step > GR_STEP_KEPT) // a write is merged whole
            op->step = op->hides ? GR_STEP_KEPT : GR_STEP_HEAD;
        if (!gr_keyop_is_reader(op)) // damage-6
            gr_damage_partition(node, op->partition, GR_DAMAGE_RECORD_UNREADABLE);
        op->switches = false;
        status = GR_OK;
        stored = GR_RECORD_NOTHING;
        op->unreadable = true;
    } else if (replaced) {
        status = GR_ERR_CORRUPT; // also if the page is readable after other rows were discarded
    }
    if (status == GR_OK && gr_write_wants_conversion(node, &stored))
        convert_soon(node, op, GR_KEYOP_CONVERT);
    else if (status == GR_OK && gr_write_wants_bound(&stored) && op->kind != GR_KEYOP_RESTRIP)
        convert_soon(node, op, GR_KEYOP_RESTRIP);
    if (status == GR_OK && gr_record_is_part(&stored) && op->latch->version == op->version)
        gr_ranks_on_read(node, op, &stored, gr_replica_submit);
    if (gr_keyop_is_reader(op))
        reader_done(node, op, status, &stored);
    else
        writer_done(node, op, status, &stored);
}

static void on_verified(struct gr_node *node, uint64_t ticket, bool sound)
{
    struct gr_map_node *link = gr_map_first(&node->keyops, ticket);
    gr_assert(link != NULL);
    struct gr_keyop *op = GR_CONTAINER(link, struct gr_keyop, by_ticket);
    gr_map_remove(&node->keyops, link);
    op->ticket = 0;
    gr_assert(!op->verified);
    gr_assert(op->latch->holder == op || !GR_RULE(node, NO_LATCH)); // replica-6
    op->verified = true;
    writer_done(node, op, sound ? GR_OK : GR_ERR_BUSY, &op->stored);
}

void gr_replica_deinit(struct gr_node *node)
{
    struct gr_list_node *link;
    while ((link = gr_list_take(&node->unapplied)) != NULL)
        gr_keyop_free(node, GR_CONTAINER(link, struct gr_keyop, link));
    while ((link = gr_list_take(&node->unsynced)) != NULL ||
           (link = gr_list_take(&node->paused)) != NULL)
        gr_keyop_free(node, GR_CONTAINER(link, struct gr_keyop, link));
    for (uint32_t i = 0; i < node->keyops.bucket_count; i++) {
        while (node->keyops.bucket[i] != NULL) {
            struct gr_keyop *op = GR_CONTAINER(node->keyops.bucket[i], struct gr_keyop, by_ticket);
            gr_map_remove(&node->keyops, &op->by_ticket);
            op->ticket = 0;
            gr_keyop_free(node, op);
        }
    }
    for (uint32_t i = 0; i < node->latches.bucket_count; i++) {
        while (node->latches.bucket[i] != NULL) {
            struct gr_latch *latch = GR_CONTAINER(node->latches.bucket[i], struct gr_latch, link);
            while ((link = gr_list_take(&latch->queue)) != NULL ||
                   (link = gr_list_take(&latch->blocked)) != NULL ||
                   (link = gr_list_take(&latch->waiting)) != NULL)
                gr_keyop_free(node, GR_CONTAINER(link, struct gr_keyop, link));
            gr_latch_free(node, latch);
        }
    }
    gr_cache_clear(node);
    gr_ranks_deinit(node);
    gr_spent_deinit(node);
    gr_floors_deinit(node);
    gr_assert(node->keyops.count == 0 && node->latches.count == 0);
    gr_map_deinit(&node->keyops);
    gr_map_deinit(&node->latches);
    gr_map_deinit(&node->cache.map);
}
