// A put, from its arrival to the last acknowledgement (§4.5, §4.6, §5).
//
// A put needs a dot, which put_dot.c obtains. The node that has received the write then sends it to all owners
// (sloppy_quorum.c), and replies to the client after W acknowledgements.
//
//   put-1  The outcome can be REJECTED only while the write has been neither sent to any node nor
//       written locally. After that it is OK or INDETERMINATE.
//   put-2  A write has one dot, and the same context in every copy. It therefore takes effect once,
//       however often it is delivered.
//   put-3  The timestamp of a write is later than that of everything it replaces.
//   put-4  A dot that arrives when it is not needed any more is sent to all owners as an empty
//       write, which closes the gap in their clocks.
//   put-5  The client receives exactly one reply. Later acknowledgements are reported separately.
//   put-6  Limits are checked by the coordinator and by the node that assigns the dot. A replica
//       accepts any write that has a dot, and a TTL update keeps the existing value, whatever the
//       limits are by then.
//
//   no dot yet -- dot --> SENT -- W votes: OK; W impossible, or deadline: INDETERMINATE
//       |                   '---- then late: until all votes, the deadline, or eviction
//       '- permanent error, or deadline: REJECTED
//
// Owns: copies of the key, value and context, in the call's arena. Limits: calls_max, memory_max.
#include "core/request/coordinate.h"

// ---- answering -----------------------------------------------------------------------------

// Acknowledgements as they count toward W.
static uint8_t reached(const struct gr_put *put, uint8_t acks)
{
    uint8_t counted = gr_need_reached(&put->need, gr_quorum_counted(&put->quorum));
    return gr_quorum_by_site(put->write.w) ? counted : acks;
}

// stamps-1.
static bool source_has(const struct gr_node *node, const struct gr_put *put)
{
    uint16_t source = gr_stamps_source(node, put->partition);
    int at = source == GR_NO_SOURCE ? -1 : gr_preference_voted(&put->list, source);
    if (put->state != GR_PUT_SENT || at < 0)
        return false;
    return at == put->own ||
           (put->quorum.vote[at] == GR_VOTE_YES && put->quorum.by[at] == GR_VOTER_OWNER);
}

static void answer(struct gr_node *node, struct gr_put *put, enum gr_outcome outcome,
    enum gr_err err, uint8_t acks, bool settled)
{
    gr_assert(!put->answered && (outcome == GR_DONE) == (err == GR_OK));
    gr_assert(outcome != GR_REJECTED || put->state != GR_PUT_SENT); // put-1
    put->answered = true;
    put->acks_told = acks;
    put->durable_told = put->quorum.durable;
    if (outcome == GR_INDETERMINATE) {
        gr_probe(&node->probes, GR_PROBE_PUT_INDETERMINATE);
        node->stats.indeterminate++;
        if (!GR_RULE(node, REJECT_LATE))
            outcome = GR_REJECTED;
    }
    if (outcome == GR_REJECTED) {
        gr_probe(&node->probes, GR_PROBE_PUT_REJECTED);
        node->stats.rejected++;
    }
    struct gr_result result = {
        .outcome = outcome,
        .err = err,
        .acks = acks,
        .primaries = put->quorum.primary,
        .confirmations = put->is_unconfirmed ? 0 : put->quorum.primary,
        .needed = gr_need_total(&put->need),
        .quorum = put->write.w,
        .reached = reached(put, acks),
        .durable = put->durable_told,
        .durable_needed = put->write.dw,
        .disk_full = put->disk_full,
        .timeout = put->timeout,
        .written = outcome == GR_DONE,
        .record = {.context = put->context},
        .now = node->wall,
        .expires = put->write.expires,
    };
    if (node->stamps != NULL && source_has(node, put))
        put->call.asker.stamps = false;
    gr_put_tell(node, put, &result, settled);
    gr_pending_remove(node, &put->pending);
}

// Answers and forgets the put: nothing more can come of it.
static void finish(struct gr_node *node, struct gr_put *put, enum gr_outcome outcome,
    enum gr_err err, uint8_t acks)
{
    gr_assert(outcome != GR_DONE || gr_quorum_met(&put->quorum));
    answer(node, put, outcome, err, acks, true);
    gr_call_free(node, &put->call);
}

void gr_put_reject(struct gr_node *node, struct gr_put *put, enum gr_err err)
{
    gr_assert(put->run == NULL);
    finish(node, put, GR_REJECTED, err, 0);
}

// When a node that is waited for was last heard.
static struct gr_instant last_heard(const struct gr_node *node, const struct gr_put *put)
{
    bool awaits_own = put->own < put->list.n && put->quorum.vote[put->own] == GR_VOTE_NONE;
    struct gr_instant last = {awaits_own ? node->stored.ns : 0};
    for (int i = 0; i < put->asked_count; i++) {
        uint16_t member = put->asked[i].member;
        if (!put->asked[i].answered)
            last.ns = GR_MAX(last.ns,
                member == node->config.self ? node->stored.ns : node->peer[member].heard.ns);
    }
    return last;
}

void gr_put_time_out(struct gr_node *node, struct gr_put *put)
{
    struct gr_call *call = &put->call;
    gr_assert(put->state == GR_PUT_SENT);
    if (put->answered)
        gr_call_free(node, call);
    else if (put->spread_until.ns == 0 && gr_call_goes_on(node, call, last_heard(node, put)))
        gr_timer_set(&node->timers, &call->timer, call->deadline);
    else if (gr_quorum_met(&put->quorum)) // put_spread-3
        finish(node, put, GR_DONE, GR_OK, put->quorum.yes);
    else
        finish(node, put, GR_INDETERMINATE, GR_ERR_WRITE_QUORUM, put->quorum.yes);
}

// Once it is answered and nobody else will be asked, only counts are still of interest: key, value
// and context are given back.
static void release(struct gr_node *node, struct gr_put *put)
{
    if (!put->answered || put->released || gr_sloppy_open(put))
        return;
    gr_assert(put->state == GR_PUT_SENT); // its turn would need key and value
    gr_arena_deinit(&put->call.arena);
    gr_call_account(node, &put->call);
    put->released = true;
    put->key = (struct gr_key){.slot = 0};
    put->write.value = gr_bytes(NULL, 0);
    put->write.context = put->context = GR_CONTEXT_NOTHING;
    put->write.shares = put->write.draft = GR_RECORD_NOTHING;
    put->delta = GR_RECORD_NOTHING;
}

void gr_put_count_votes(struct gr_node *node, struct gr_put *put)
{
    gr_assert(put->state == GR_PUT_SENT);
    const struct gr_quorum *quorum = &put->quorum;
    bool settled = gr_quorum_settled(quorum);
    bool met = gr_quorum_met(quorum);
    if (put->answered) {
        if (quorum->yes > put->acks_told || quorum->durable > put->durable_told) {
            gr_probe(&node->probes, GR_PROBE_PUT_LATE_ACK);
            put->acks_told = GR_MAX(put->acks_told, quorum->yes);
            put->durable_told = GR_MAX(put->durable_told, quorum->durable);
            gr_asker_acked(node, &put->call.asker, put->acks_told, put->durable_told, settled);
        }
        release(node, put);
    } else if (met ? !gr_spread_waits(node, put) : gr_quorum_lost(quorum)) {
        answer(node, put, met ? GR_DONE : GR_INDETERMINATE, met ? GR_OK : GR_ERR_WRITE_QUORUM,
            quorum->yes, settled);
        if (!settled) {
            release(node, put);
            gr_call_late(node, &put->call);
        }
    }
    if (settled && put->answered)
        gr_call_free(node, &put->call);
}

// ---- beginning -------------------------------------------------------------------------------

struct gr_write gr_put_write(struct gr_node *node, const struct gr_request *request)
{
    struct gr_request_id id = gr_node_request_id(node, request->id);
    return (struct gr_write){
        .id = id, .origin.id = id, .w = request->w, .pw = request->pw, .dw = request->dw};
}

// put-6.
static enum gr_err check_limits(
    const struct gr_node *node, const struct gr_key *key, const struct gr_write *write)
{
    if (key->bucket.size == 0 || key->bucket.size > GR_BUCKET_BYTES_MAX)
        return GR_ERR_LIMIT_BUCKET;
    if (key->key.size == 0 || key->key.size > GR_KEY_BYTES_MAX)
        return GR_ERR_LIMIT_KEY;
    if (gr_value_size(write->value, write->has_metadata) > node->config.value_max)
        return GR_ERR_LIMIT_VALUE;
    return GR_OK;
}

static void reject(struct gr_node *node, const struct gr_asker *asker, enum gr_err err,
    uint8_t need, struct gr_attendance there, struct gr_span timeout)
{
    gr_assert(err != GR_OK);
    gr_probe(&node->probes, GR_PROBE_PUT_REJECTED);
    node->stats.rejected++;
    struct gr_result result = {.outcome = GR_REJECTED,
        .err = err,
        .acks = there.up,
        .primaries = there.owners,
        .needed = need,
        .timeout = timeout,
        .now = node->wall};
    gr_asker_tell(node, asker, &result, true);
}

struct gr_put *gr_put_new(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_key *key, const struct gr_write *write, struct gr_span timeout)
{
    uint32_t partition = gr_ring_partition(node->ring, key->slot);
    struct gr_preference list = gr_holder_list(node, partition);
    struct gr_need need = gr_site_need(node->ring, &list, write->w, gr_asker_member(node, asker));
    struct gr_attendance there = gr_put_attendance(node, partition, &list, write, &need);
    size_t bytes = write->value.size + gr_record_copy_bytes(&write->draft);
    enum gr_err err = check_limits(node, key, write);
    if (err == GR_OK && gr_put_needed(write, &need) > list.n)
        err = gr_node_refuses_quorum(node, GR_ERR_QUORUM);
    if (err == GR_OK && !there.enough)
        err = GR_ERR_QUORUM;
    if (err == GR_OK && !gr_node_has_room(node, bytes))
        err = GR_ERR_BUSY;
    if (err != GR_OK) {
        reject(node, asker, err, gr_put_needed(write, &need), there, timeout);
        return NULL;
    }
    node->stats.puts += !write->is_repeat;
    struct gr_span work = gr_node_write_work(node, &write->draft);
    timeout.ns += asker->timed ? 0 : work.ns;
    struct gr_put *put = gr_call_new(node, GR_CALL_PUT, sizeof *put, asker, timeout);
    gr_arena_reserve(&put->call.arena, bytes + key->key.size + key->bucket.size + 512);
    put->key = gr_key_copy(&put->call.arena, key);
    put->write = gr_compose_copy(&put->call.arena, write);
    put->state = GR_PUT_WAITING;
    put->partition = partition;
    put->list = list;
    put->timeout = timeout;
    put->work = work;
    put->need = need;
    if (!GR_RULE(node, EARLY_OK) && need.group[0].least > 1)
        need.group[0].least--;
    need.by_site &= GR_RULE(node, AWAY_COUNTS);
    uint8_t pw = write->pw > 0 ? write->pw : gr_holder_write_needs_voter(node, &list, write->w);
    gr_quorum_init(&put->quorum, list.n, &need, pw, write->dw);
    gr_call_account(node, &put->call);
    return put;
}

// ---- sending ---------------------------------------------------------------------------------

// This node's replica answers at once if it has had the write before.
void gr_put_spread(struct gr_node *node, struct gr_put *put, const struct gr_dot *dot,
    const struct gr_record *delta)
{
    gr_sloppy_start(node, put, put->list.n, dot, delta);
    if (put->kept != GR_COPY_ABSENT)
        gr_sloppy_on_ack(node, put, node->config.self,
            &(struct gr_message){.type = GR_MSG_ACK, .ack.durable = put->kept == GR_COPY_SYNCED});
}

void gr_put_send(struct gr_node *node, const struct gr_asker *asker, const struct gr_key *key,
    const struct gr_write *quorums, const struct gr_dot *dot, const struct gr_record *delta,
    struct gr_span timeout)
{
    struct gr_put *put = gr_put_new(node, asker, key, quorums, timeout);
    if (put == NULL)
        return;
    struct gr_record copy = gr_record_copy(&put->call.arena, delta, false);
    gr_put_spread(node, put, dot, &copy);
}
