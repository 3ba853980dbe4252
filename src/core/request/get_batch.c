// Batched gets: the cached reads of one event loop turn share one call and one message (§4.5).
//
// In the usual get (get_steady.c), this node has the key in its cache and the nearest other owner
// has the same siblings. A batch sends that owner only the keys and a fingerprint of each record,
// and receives one bit for each. A read in a batch is thus a get that has not been created yet.
//
//   get_batch-1  A read is answered from the cache only if the peer has confirmed the fingerprint,
//       and the cached record still has that fingerprint.
//   get_batch-2  Every other read continues as an ordinary get. The peer treats a key that does not
//       match as a READ with an id that the batch has reserved, so this costs no extra round trip.
//   get_batch-3  When the peer is late, all reads continue as ordinary gets, which hedge. The late
//       reply still counts for them.
//   get_batch-4  A confirmed read returns no context, because the context of the peer is unknown.
//
//   open -tick, or full-> sent -MATCHED-> answered
//                           '-mismatch, late or link down-> get.c
//
// Owns: the keys, in the call's arena. Limits: read_batch_max reads per batch.
#include "core/request/get.h"

enum { KEY_BYTES_USUAL = 48 };

struct read {
    uint64_t ticket;
    struct gr_instant since;
    struct gr_scope scope;
    bool describes;
    bool is_ordered, asks_coordinator; // The latter: the peer is the coordinator.
};

struct batch {
    struct gr_call call;
    struct gr_list_node link; // in node->open_batches, until it is sent
    uint16_t peer;
    uint32_t count;
    struct gr_instant sent_at;
    struct read *read;
    struct gr_key *key;
    uint64_t *fingerprint;
};

static struct gr_asker asker_of(const struct batch *batch, uint32_t i)
{
    return (struct gr_asker){.kind = GR_ASKER_CLIENT,
        .op = GR_OP_GET,
        .ticket = batch->read[i].ticket,
        .since = batch->read[i].since,
        .key_hash = batch->key[i].hash,
        .stamps = true};
}

// get_batch-2. `sent`: the peer has been asked for this key.
static void start_get(struct gr_node *node, const struct batch *batch, uint32_t i, bool sent)
{
    struct gr_asker asker = asker_of(batch, i);
    struct gr_get_options options = {.r = 2,
        .scope = batch->read[i].scope,
        .counted = sent || batch->read[i].scope.count == 0,
        .bare = batch->read[i].describes,
        .describes = batch->read[i].describes,
        .is_ordered = batch->read[i].is_ordered,
        .timeout = batch->call.timeout};
    options.scope.all |= sent;
    if (sent)
        options.sent = (struct gr_get_sent){.id = batch->call.id + 1 + i,
            .fingerprint = batch->fingerprint[i],
            .at = batch->sent_at,
            .member = batch->peer,
            .is_ordered = batch->read[i].asks_coordinator};
    struct gr_instant counted = node->counted;
    node->counted = batch->call.begun; // its timeout has been running since then
    gr_get_start(node, &asker, &batch->key[i], &options);
    node->counted = counted;
}

static void dissolve(struct gr_node *node, struct batch *batch, bool sent)
{
    if (batch->link.in)
        gr_list_remove(&node->open_batches, &batch->link);
    for (uint32_t i = 0; i < batch->count; i++)
        start_get(node, batch, i, sent);
    gr_call_free(node, &batch->call);
}

// ---- sending ---------------------------------------------------------------------------------

// Keys that are not cached leave the batch. So do keys that are being written, which rarely match.
static void take_fingerprints(struct gr_node *node, struct batch *batch)
{
    uint32_t kept = 0;
    bool has_latches = node->latches.count > 0;
    gr_cache_prefetch(node, batch->key, batch->count);
    for (uint32_t i = 0; i < batch->count; i++) {
        uint64_t fingerprint = gr_replica_fingerprint(node, &batch->key[i], GR_CACHE_WHOLE, NULL);
        if (fingerprint == 0 || (has_latches && gr_latch_find(node, &batch->key[i]) != NULL)) {
            start_get(node, batch, i, false);
            continue;
        }
        batch->read[kept] = batch->read[i];
        batch->key[kept] = batch->key[i];
        batch->fingerprint[kept++] = fingerprint;
    }
    batch->count = kept;
}

static struct gr_instant late_at(const struct gr_node *node, const struct batch *batch)
{
    struct gr_instant end = batch->call.deadline;
    struct gr_instant hedge =
        gr_hedge_at(node, batch->peer, GR_ASK_READ, batch->sent_at, end, true);
    return hedge.ns < end.ns ? hedge : end;
}

static void send_batch(struct gr_node *node, struct batch *batch)
{
    gr_list_remove(&node->open_batches, &batch->link);
    take_fingerprints(node, batch);
    struct gr_message message = {.type = GR_MSG_MATCH,
        .id = batch->call.id,
        .deadline_ms = gr_node_remaining_ms(node, gr_call_end(&batch->call)),
        .match = {.key_list = batch->key,
            .fingerprint_list = batch->fingerprint,
            .key_count = batch->count}};
    for (uint32_t i = 0; i < batch->count; i++)
        message.match.ordered |= (uint64_t)batch->read[i].asks_coordinator << i;
    if (batch->count == 0 || !gr_node_send(node, batch->peer, &message)) {
        dissolve(node, batch, false);
        return;
    }
    batch->sent_at = node->now;
    gr_timer_set(&node->timers, &batch->call.timer, late_at(node, batch));
}

void gr_get_batches_send(struct gr_node *node)
{
    while (node->open_batches.first != NULL)
        send_batch(node, GR_CONTAINER(node->open_batches.first, struct batch, link));
}

static struct batch *open_batch(struct gr_node *node, uint16_t peer)
{
    for (struct gr_list_node *at = node->open_batches.first; at != NULL; at = at->after)
        if (GR_CONTAINER(at, struct batch, link)->peer == peer)
            return GR_CONTAINER(at, struct batch, link);
    uint32_t room = node->config.read_batch_max;
    struct batch *batch = gr_call_new(
        node, GR_CALL_BATCH, sizeof *batch, &(struct gr_asker){0}, node->config.read_timeout);
    node->ids += room; // get_batch-2
    struct gr_arena *arena = &batch->call.arena;
    gr_arena_reserve(arena,
        room * (sizeof *batch->read + sizeof *batch->key + sizeof(uint64_t) + KEY_BYTES_USUAL));
    batch->peer = peer;
    batch->read = gr_arena_array(arena, struct read, room);
    batch->key = gr_arena_array(arena, struct gr_key, room);
    batch->fingerprint = gr_arena_array(arena, uint64_t, room);
    gr_list_append(&node->open_batches, &batch->link);
    return batch;
}

// A read that may ask any peer needs no message of its own if another healthy one is being asked.
static int shared_position(const struct gr_node *node, const struct gr_preference *list, int best)
{
    const struct gr_list_node *link = node->open_batches.first;
    if (link == NULL)
        return best;
    uint16_t peer = GR_CONTAINER(link, const struct batch, link)->peer;
    int position = gr_preference_voted(list, peer);
    bool is_slow =
        node->peer[peer].far || node->peer[peer].was_slow || gr_health_is_demoted(node, peer);
    return position < 0 || is_slow ? best : position;
}

bool gr_get_batch_add(struct gr_node *node, const struct gr_request *request)
{
    gr_assert(request->op == GR_OP_GET);
    if (request->for_context || request->r != 2 || request->pr > 0 || request->timeout.ns > 0 ||
        node->config.read_batch_max == 0 || !gr_node_has_room(node, 0))
        return false;
    uint32_t partition = gr_ring_partition(node->ring, request->key.slot);
    struct gr_preference list = gr_holder_readers(node, partition);
    bool is_ordered =
        gr_request_is_ordered(request) && gr_get_is_ordered(node, partition, &list, 2);
    int coordinator = is_ordered ? gr_seek_first(node, partition, &list) : -1;
    int position = gr_get_steady_peer(node, partition, &list, coordinator);
    if (position < 0 || (is_ordered && coordinator < 0))
        return false;
    if (position != coordinator)
        position = shared_position(node, &list, position);
    struct batch *batch = open_batch(node, list.voter[position]);
    struct gr_arena *arena = &batch->call.arena;
    batch->read[batch->count] =
        (struct read){request->ticket, node->arrived, gr_scope_copy(arena, &request->scope),
            request->describes, is_ordered, position == coordinator};
    batch->key[batch->count++] = gr_key_copy(arena, &request->key);
    gr_call_account(node, &batch->call);
    if (batch->count == node->config.read_batch_max)
        send_batch(node, batch);
    return true;
}

// ---- replies ---------------------------------------------------------------------------------

// get_batch-1. False: the cached record has changed.
static bool answer(struct gr_node *node, const struct batch *batch, uint32_t i, uint32_t age_us)
{
    struct gr_record stored;
    if (gr_replica_fingerprint(node, &batch->key[i], GR_CACHE_WHOLE, &stored) !=
        batch->fingerprint[i])
        return false;
    stored.context = GR_CONTEXT_NOTHING; // get_batch-4
    struct gr_result result = {
        .acks = 2, .primaries = 2, .needed = 2, .quorum = 2, .reached = 2, .now = node->wall};
    struct gr_asker asker = asker_of(batch, i);
    if (node->stamps != NULL) // stamps-1
        asker.stamps = gr_stamps_source(node, gr_ring_partition(node->ring, batch->key[i].slot)) !=
                       node->config.self;
    gr_probe(&node->probes, GR_PROBE_GET_BATCHED);
    node->stats.gets++;
    gr_get_show(node, &stored, &result);
    if (batch->read[i].is_ordered && !batch->read[i].asks_coordinator)
        age_us = gr_changes_age_us(node, &batch->key[i]);
    if (batch->read[i].is_ordered)
        gr_get_order_describe(node, gr_changes_time(node, age_us), &result);
    if (batch->read[i].scope.section != NULL) {
        result.key = &batch->key[i];
        gr_get_select(node, &batch->read[i].scope, &result);
    }
    gr_asker_tell(node, &asker, &result, true);
    return true;
}

// get_batch-3. The peer has the siblings whose fingerprint was sent for the get with this id.
static void confirm(struct gr_node *node, uint16_t peer, uint64_t id)
{
    struct gr_get *get = gr_call_find(node, GR_CALL_GET, id);
    if (get == NULL || get->options.sent.id != id || get->options.sent.member != peer)
        return;
    int own = gr_preference_voted(&get->list, node->config.self);
    int other = gr_preference_voted(&get->list, peer);
    gr_assert(own >= 0 && other >= 0);
    if (!(get->quorum.asked >> other & 1))
        return;
    // The age of the key is unknown, and so is the mark of a peer that is not the coordinator (missed-3).
    bool is_ordered = get->options.sent.is_ordered;
    struct gr_msg_state same = {
        .record = get->record[own], .marked = !is_ordered, .is_ordered = is_ordered};
    get->is_confirmed = gr_get_has_answer(get, own) &&
                        gr_merkle_fingerprint(&same.record) == get->options.sent.fingerprint;
    if (get->is_confirmed) {
        gr_get_on_answer(node, get, peer, GR_OK, &same);
        return;
    }
    (void)gr_get_ask(node, get, (uint8_t)other, true);
    gr_get_advance(node, get);
}

void gr_get_batch_on_matched(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    struct batch *batch = gr_call_find(node, GR_CALL_BATCH, message->id);
    uint64_t matched = message->matched.bits;
    if (batch != NULL && batch->peer == peer && !batch->link.in) {
        gr_cache_prefetch(node, batch->key, batch->count);
        for (uint32_t i = 0; i < batch->count; i++)
            if (!batch->read[i].asks_coordinator)
                gr_changes_expect(node, &batch->key[i]);
        for (uint32_t i = 0, aged = 0; i < batch->count; i++) {
            bool has_age = (matched >> i & 1) && batch->read[i].asks_coordinator &&
                           aged < message->matched.age_count;
            uint32_t age_us = has_age ? message->matched.age_list[aged++] : 0;
            if ((matched >> i & 1) && answer(node, batch, i, age_us))
                matched &= ~(UINT64_C(1) << i);
            else
                start_get(node, batch, i, true);
        }
        gr_peer_answered(node, peer, GR_ASK_READ, batch->sent_at);
        gr_call_free(node, &batch->call);
    }
    for (; matched != 0; matched &= matched - 1)
        confirm(node, peer, message->id + 1 + (uint64_t)__builtin_ctzll(matched));
}

void gr_get_batch_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer)
{
    struct batch *batch = (struct batch *)call;
    if (batch->peer == peer)
        dissolve(node, batch, false);
}

void gr_get_batch_timer(struct gr_node *node, struct gr_call *call)
{
    struct batch *batch = (struct batch *)call;
    struct gr_instant late = late_at(node, batch);
    if (!gr_instant_reached(node->now, late)) { // the peer is only slow (peer-3)
        gr_timer_set(&node->timers, &call->timer, late);
        return;
    }
    gr_probe(&node->probes, GR_PROBE_GET_BATCH_LATE);
    dissolve(node, batch, true);
}
