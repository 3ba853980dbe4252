// Keeps the pending writes of a term, and sends the chosen ones to the replicas.
//
//   delivery-1  A write reaches no replica before it is chosen. One that `follows` also waits until all
//       earlier ones are settled.
//   delivery-2  It is settled when a majority of the replicas has synced it, this node has tried to apply it, and
//       all earlier writes are settled. A term that takes no more commands does not wait for its own replica.
//       Until then it is sent again, after a delay that doubles. No hint is stored for it.
//   delivery-3  Commands of its key wait until this node's replica has it, or the term takes no more commands.
//   delivery-4  A replica below its disk reserve is sent new data only if the majority needs it.
//
//   added -> chosen -> settled -> late, until all replicas have acknowledged
//
// Owns: one call for each write. Limits: GR_STRICT_PENDING_BYTES_MAX a partition.
#include "core/strict/term.h"

// A frame is limited in its number of elements, siblings and dots, so each of them has a weight.
struct delivery {
    struct gr_call call; // Its requester, if it has `later`, is told further acknowledgements.
    struct gr_list_node link;
    struct gr_term *term; // NULL once it is settled
    struct gr_strict_write write;
    struct gr_latch *latch; // delivery-3, or NULL
    bool follows;
    size_t weight;
    struct gr_span work;
    struct gr_preference list;
    uint8_t synced; // positions, a bit each
    enum { OWN_UNSENT, OWN_SENT, OWN_ENDED } own;
    struct gr_instant sent_at, resend_at; // 0: it has not been sent
};

static struct delivery *delivery_of(struct gr_list_node *link)
{
    return link == NULL ? NULL : GR_CONTAINER(link, struct delivery, link);
}

size_t gr_strict_value_bytes(const struct gr_record *write)
{
    size_t bytes = 0;
    for (struct gr_siblings all = {.of = write}; gr_siblings_next(&all);)
        bytes += all.at->value.size;
    return bytes;
}

bool gr_term_adds(struct gr_node *node, const struct gr_record *write)
{
    return gr_replica_lacks_space(node, write, NULL) || gr_change_adds(write, NULL);
}

void gr_delivery_add(struct gr_node *node, struct gr_term *term,
    const struct gr_strict_write *write, const struct gr_proposal *proposal)
{
    const struct gr_asker *later = proposal != NULL ? proposal->later : NULL;
    struct delivery *delivery = gr_call_new(node, GR_CALL_DELIVERY, sizeof *delivery,
        later != NULL ? later : &(struct gr_asker){0}, node->config.write_timeout);
    struct gr_arena *arena = &delivery->call.arena;
    delivery->term = term;
    delivery->write = (struct gr_strict_write){write->number, gr_key_copy(arena, &write->key),
        gr_record_copy(arena, &write->delta, false)};
    delivery->weight = gr_strict_weight(&write->key, &write->delta);
    gr_call_account(node, &delivery->call);
    if (term->writes.count == 0)
        term->advanced = node->now;
    gr_list_append(&term->writes, &delivery->link);
    term->weight += delivery->weight;
    delivery->work = gr_node_write_work(node, &write->delta);
    term->work.ns += delivery->work.ns;
    delivery->follows = proposal != NULL && proposal->follows;
    if (proposal == NULL || !(proposal->is_prepared || GR_RULE(node, STRICT_KEY_UNHELD)))
        return;
    delivery->latch = gr_latch_of(node, &write->key);
    gr_assert(proposal->is_prepared
                  ? delivery->latch->prepared != NULL
                  : !delivery->latch->is_agreeing && delivery->latch->prepared == NULL);
    delivery->latch->is_agreeing = true;
    delivery->latch->is_committing = proposal->is_part;
}

static void release_key(struct gr_node *node, struct delivery *delivery)
{
    struct gr_latch *latch = delivery->latch;
    if (latch == NULL)
        return;
    delivery->latch = NULL;
    latch->is_agreeing = latch->is_committing = false;
    latch->prepared = NULL;
    gr_replica_run(node, latch);
}

// ---- acknowledgements --------------------------------------------------------------------------

static bool has_majority(const struct delivery *delivery)
{
    return 2 * gr_need_bits(delivery->synced) > delivery->list.n;
}

// The write is settled. It may be freed.
static void tell_later(struct gr_node *node, struct delivery *delivery)
{
    uint8_t count = gr_need_bits(delivery->synced);
    bool is_last = count == delivery->list.n;
    if (delivery->call.asker.later != NULL && count > delivery->list.n / 2 + 1)
        gr_asker_acked(node, &delivery->call.asker, count, count, is_last);
    if (is_last || delivery->call.asker.later == NULL)
        gr_call_free(node, &delivery->call);
}

static void note_synced(struct gr_node *node, struct delivery *delivery, uint16_t member)
{
    int position = gr_preference_voted(&delivery->list, member);
    if (position < 0 || (delivery->synced >> position & 1))
        return;
    delivery->synced |= (uint8_t)(1U << position);
    if (delivery->term == NULL)
        tell_later(node, delivery);
    else if (has_majority(delivery))
        gr_term_wake(node, delivery->term, 0);
}

void gr_delivery_on_ack(
    struct gr_node *node, struct gr_call *call, uint16_t peer, const struct gr_message *message)
{
    if (message->status == GR_OK && message->ack.durable)
        note_synced(node, (struct delivery *)call, peer);
}

static void end_own(struct gr_node *node, struct delivery *delivery, enum gr_err err)
{
    if (delivery->term == NULL || delivery->own != OWN_SENT)
        return;
    bool repeats = (err == GR_ERR_BUSY || err == GR_ERR_STALLED) &&
                   (delivery->latch != NULL || !has_majority(delivery));
    delivery->own = repeats ? OWN_UNSENT : OWN_ENDED;
    if (!repeats && has_majority(delivery))
        gr_term_wake(node, delivery->term, 0);
}

static void on_own_written(
    struct gr_node *node, struct gr_keyop *op, const struct gr_record *merged)
{
    (void)merged;
    struct delivery *delivery = gr_call_find(node, GR_CALL_DELIVERY, op->call);
    if (delivery == NULL)
        return;
    end_own(node, delivery, GR_OK);
    release_key(node, delivery); // The waiting commands run when `op` passes the latch on.
}

static void on_own_stored(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    struct delivery *delivery = gr_call_find(node, GR_CALL_DELIVERY, op->call);
    if (delivery == NULL)
        return;
    end_own(node, delivery, err);
    if (err == GR_OK && durable)
        note_synced(node, delivery, node->config.self);
}

// ---- sending -----------------------------------------------------------------------------------

static void send_own(
    struct gr_node *node, struct delivery *delivery, const struct gr_message *delta)
{
    static const struct gr_keyop_to to = {.written = on_own_written, .stored = on_own_stored};
    delivery->own = OWN_SENT;
    enum gr_err err = gr_replica_take(node, delta, &to, delivery->call.id);
    if (err != GR_OK)
        end_own(node, delivery, err);
}

// delivery-2, delivery-4. A new owner gets the write too, although a former one still votes for it.
static void send(struct gr_node *node, struct gr_term *term, struct delivery *delivery)
{
    const struct gr_strict_write *write = &delivery->write;
    struct gr_preference list = gr_holder_list(node, term->partition);
    bool is_first = delivery->resend_at.ns == 0;
    for (uint8_t i = 0; i < delivery->list.n; i++)
        if (i >= list.n || list.voter[i] != delivery->list.voter[i])
            delivery->synced &= (uint8_t)~(1U << i);
    delivery->list = list;
    delivery->sent_at = is_first ? node->now : delivery->sent_at;
    delivery->resend_at.ns = node->now.ns + (node->now.ns - delivery->sent_at.ns) +
                             node->config.failover_timeout.ns + delivery->work.ns;
    struct gr_message delta = {.type = GR_MSG_DELTA,
        .id = delivery->call.id,
        .deadline_ms =
            gr_node_remaining_ms(node, gr_instant_after(node->now, gr_term_patience(node, term))),
        .key = write->key,
        .delta = {.must_sync = true,
            .doubtful = node->partition[term->partition].doubtful, // absence-10
            .record = write->delta,
            .dot = {GR_STRICT_ACTOR, write->number}}};
    if (is_first)
        gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_NAMED,
                               .named = &(struct gr_named){.key = write->key,
                                   .dot = delta.delta.dot,
                                   .agreed = &write->delta,
                                   .is_chosen = true}});
    bool spares_low = is_first && !gr_term_lacks_space(node, term);
    for (uint8_t i = 0; i < 2 * list.n; i++) {
        uint16_t member = i < list.n ? list.voter[i] : list.member[i - list.n];
        bool is_due = i < list.n ? !(delivery->synced >> i & 1)
                                 : is_first && gr_preference_voted(&list, member) < 0;
        if (!is_due || member == node->config.self ||
            (spares_low && gr_elector_of(node, term, member)->vote.is_low &&
                write->delta.count + gr_record_elements(&write->delta) > 0))
            continue;
        if (gr_node_send(node, member, &delta) && !is_first)
            gr_reach_suspect(node, member);
    }
    int own = gr_preference_voted(&list, node->config.self);
    bool lacks_own_vote = delivery->own == OWN_ENDED && own >= 0 && !(delivery->synced >> own & 1);
    if (delivery->own == OWN_UNSENT || lacks_own_vote)
        send_own(node, delivery, &delta);
}

static bool is_done(const struct gr_node *node, const struct delivery *delivery)
{
    return (delivery->own == OWN_ENDED || gr_term_is_over(node, delivery->term)) &&
           (has_majority(delivery) || !GR_RULE(node, STRICT_SETTLED_EARLY));
}

// The commands that run meanwhile only append to the list.
void gr_delivery_go_on(struct gr_node *node, struct gr_term *term)
{
    uint64_t chosen = GR_RULE(node, STRICT_APPLIED_EARLY) ? term->chosen : term->last; // delivery-1
    uint64_t settled = term->chosen;
    for (struct delivery *delivery = delivery_of(term->writes.first);
        delivery != NULL && delivery->write.number <= chosen;
        delivery = delivery_of(delivery->link.after)) {
        if (delivery->follows && settled < delivery->write.number - 1) // delivery-1
            break;
        if (!is_done(node, delivery) && gr_instant_reached(node->now, delivery->resend_at))
            send(node, term, delivery);
        if (is_done(node, delivery))
            continue;
        settled = GR_MIN(settled, delivery->write.number - 1);
        gr_strict_wake_at(node, &term->timer, // also for term-9
            GR_MIN(delivery->resend_at.ns, node->now.ns + node->config.failover_timeout.ns));
    }
    if (settled <= term->settled)
        return;
    term->settled = settled;
    term->advanced = node->now;
}

static void detach(struct gr_node *node, struct gr_term *term, struct delivery *delivery)
{
    gr_list_remove(&term->writes, &delivery->link);
    term->weight -= delivery->weight;
    term->work.ns -= delivery->work.ns;
    delivery->term = NULL;
    release_key(node, delivery);
}

void gr_delivery_retire(struct gr_node *node, struct gr_term *term)
{
    for (struct delivery *delivery; (delivery = delivery_of(term->writes.first)) != NULL &&
                                    delivery->write.number <= term->settled;) {
        detach(node, term, delivery);
        gr_arena_deinit(&delivery->call.arena);
        gr_call_account(node, &delivery->call);
        delivery->write = (struct gr_strict_write){0};
        gr_timer_set(&node->timers, &delivery->call.timer,
            gr_instant_after(node->now, node->config.write_timeout));
        gr_call_late(node, &delivery->call);
        tell_later(node, delivery);
    }
}

struct gr_strict_state gr_delivery_state(struct gr_node *node, const struct gr_term *term)
{
    struct gr_strict_state state = term->state;
    struct gr_strict_write *pending =
        gr_arena_array(&node->scratch, struct gr_strict_write, term->writes.count);
    state.pending = pending;
    state.pending_count = 0;
    for (const struct delivery *delivery = delivery_of(term->writes.first);
        delivery != NULL && delivery->write.number <= state.last;
        delivery = delivery_of(delivery->link.after))
        pending[state.pending_count++] = delivery->write;
    if (term->commits.count > 0)
        gr_commits_list(node, term, &state);
    return state;
}

void gr_delivery_abandon(struct gr_node *node, struct gr_term *term)
{
    for (struct delivery *delivery; (delivery = delivery_of(term->writes.first)) != NULL;) {
        if (node->sink == NULL) // The node is being freed, with its latches.
            delivery->latch = NULL;
        detach(node, term, delivery);
        gr_call_free(node, &delivery->call);
    }
}
