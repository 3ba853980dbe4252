// Getting a write to W nodes: its owners, or whoever stands in for one that does not answer (§4.6).
//
// There is one seat for each position of the preference list. Each seat's owner is asked at once;
// an owner that cannot be reached, says no, or is slower than its own p99 gets a substitute: the
// next healthy node of the walk around the ring, which keeps the write as a hint. Whoever answers
// first for a seat casts its vote. Nobody waits for a dead node's timeout. While the client
// waits, an owner that is merely slow gets its substitute later (reach-5).
//
//   sloppy_quorum-1  A seat has one vote, and each node votes for at most one seat. Once a seat is
//       late, data/votes.c derives the votes from the copies.
//   sloppy_quorum-2  A substitute's vote is never an owner's: it counts toward W and DW, never
//       toward PW.
//   sloppy_quorum-3  A seat says NO only when everyone who was asked for it certainly stored
//       nothing.
//   sloppy_quorum-4  This node is asked like any other, without a message. It is given as long as
//       there is: its vote is certain to come, or the store has failed.
//   sloppy_quorum-5  Substitutes are asked in the order of the walk, which is the same on every
//       node, so that gets look for hints where puts leave them.
//   sloppy_quorum-6  An owner that does not hold the partition yet is sent every write, beside the
//       one who votes in its place; its answer counts only where that one does not answer, as a
//       substitute's.
//   sloppy_quorum-7  Of what is sent at first, another site gets one copy: the first of its voters
//       that is up passes it on to the others, who acknowledge to this node. Whoever has not after
//       its hedge delay is sent it from here, and only then may somebody stand in. A newcomer
//       (sloppy_quorum-6) is sent it from here at first.
//   sloppy_quorum-8  A seat that nobody is left to stand in for can only borrow a copy (votes-3), and
//       its owner is remembered: one who stands in for another seat is asked to keep a hint for it
//       too. Nobody waits for the answer; if it is not kept, an exchange brings the write. A site
//       that is cut off from all others has more owners to remember than nodes to spare.
//       A fallback node whose copy the seat borrows gets that hint too. It would otherwise deliver its
//       only hint to an owner that has the write, and delete it.
//   sloppy_quorum-9  A former owner that is a voter in this node's list may take no more writes
//       (holder-6). It is then asked again, to store a hint for the owner, and votes as a fallback node.
//   sloppy_quorum-10  A peer whose storage engine has stalled counts as slow. While the client waits, it is sent
//       the write again every STALL_MS until the timeout. A nearly full disk stalls for each compaction.
//       So is a new owner that refuses a position without a holder, because it may not have the ring yet.
//   sloppy_quorum-11  While the client waits, a node whose link comes up is sent the write if a seat can use it,
//       unless it has synced the write. The other nodes may still fail, although W nodes are reachable all the time.
//   sloppy_quorum-12  A backlogged voter (health-6) counts as slow at once. It is sent the write only if the client still
//       waits after a hedge delay of another seat, or after failover_timeout.
//   sloppy_quorum-13  A TTL update is first sent to the voters without its values. A replica that has not seen one
//       of them stores nothing, answers GR_ERR_NOT_FOUND, and is sent the complete write while the put lasts.
//       Hints are always complete.
//   sloppy_quorum-14  A replica needs the value for the checksum of its row. If the coordinator had to read a small
//       value from disk, the others probably would too. Sending it costs less.
//
//   seat: owner asked --ack--> voted
//           | passed on by another (sloppy_quorum-7), hedge delay over: asked from here
//           | refused, unreachable, link down, hedge delay over
//         substitute asked --ack--> voted        (the owner's late ack still adds "primary")
//           | the same                 \--nobody left--> waits for those asked, then NO or MUTE
//
// Owns: nothing; the put's arena holds key, value and context until no seat is open. Bounds:
// GR_ASKED_MAX nodes are asked for one put.
#include "core/request/sloppy_send.h"

enum { STALL_MS = 10 };

static bool is_voted(const struct gr_put *put, uint8_t position)
{
    gr_assert(position < put->quorum.n);
    return put->quorum.vote[position] != GR_VOTE_NONE;
}

// sloppy_quorum-4.
static bool is_here(const struct gr_node *node, const struct gr_put *put, uint8_t position)
{
    int asked = put->seat[position].asked;
    return position == put->own || (asked >= 0 && put->asked[asked].member == node->config.self);
}

// The owner of the seat, who does not hold yet: another votes.
static bool is_newcomer(const struct gr_put *put, const struct gr_asked *asked)
{
    const struct gr_preference *list = &put->list;
    gr_assert(asked->position < list->n);
    return asked->member == list->member[asked->position] &&
           asked->member != list->voter[asked->position];
}

static bool is_fallback(const struct gr_put *put, const struct gr_asked *asked)
{
    return asked->member != put->list.member[asked->position] &&
           asked->member != put->list.voter[asked->position];
}

// ---- counting ------------------------------------------------------------------------------

static struct gr_copy copy_of(
    const struct gr_node *node, const struct gr_put *put, const struct gr_asked *asked)
{
    struct gr_copy copy = {.position = asked->position,
        .role = is_newcomer(put, asked) ? GR_COPY_NEW_OWNER : GR_COPY_FALLBACK,
        .state = asked->durable  ? GR_COPY_SYNCED
                 : asked->stored ? GR_COPY_STORED
                                 : GR_COPY_ABSENT,
        .is_awaited = !asked->answered || asked->applied}; // durability-1
    if (gr_site_voter(node, &put->list, asked->position, asked->member) == GR_VOTER_OWNER)
        copy.role = GR_COPY_OWNER;
    for (uint8_t i = 0; i < put->list.n; i++)
        copy.near |=
            (uint8_t)(gr_ring_same_site(node->ring, put->list.voter[i], asked->member) << i);
    return copy;
}

// sloppy_quorum-1, sloppy_quorum-3. False: no seat is late, so each acknowledgement is simply a vote.
static bool derive_votes(struct gr_node *node, struct gr_put *put)
{
    struct gr_seats seats = {0};
    for (uint8_t i = 0; i < put->list.n; i++)
        seats.late |= (uint8_t)(put->seat[i].late << i);
    if (seats.late == 0)
        return false;
    for (uint8_t i = 0; i < put->list.n; i++) {
        const struct gr_seat *seat = &put->seat[i];
        bool is_closed = seat->closed || (seat->late && put->released);
        seats.closed |= (uint8_t)(is_closed << i);
        seats.doubtful |= (uint8_t)(seat->doubtful << i);
    }
    seats.must_sync = node->config.durability == GR_DURABILITY_BUFFERED && !gr_sloppy_has_own(put);
    struct gr_copy copy[GR_ASKED_MAX + 1];
    int count = 0;
    for (; count < put->asked_count; count++)
        copy[count] = copy_of(node, put, &put->asked[count]);
    if (gr_sloppy_has_own(put)) {
        gr_assert(gr_sloppy_find(put, node->config.self) == NULL);
        copy[count++] = (struct gr_copy){.position = put->own,
            .role = GR_COPY_OWNER,
            .state = put->own_copy,
            .is_awaited = true};
    }
    struct gr_loans loans = gr_votes_derive(&put->quorum, &seats, copy, count);
    for (uint8_t i = 0; i < put->list.n; i++) {
        if (!(loans.seats >> i & 1))
            continue;
        gr_probe(&node->probes, GR_PROBE_PUT_SPARE);
        gr_assert(loans.copy[i] < put->asked_count); // this node's replica has its own seat
        struct gr_asked *lender = &put->asked[loans.copy[i]];
        if (!put->released && is_fallback(put, lender))
            gr_sloppy_add_hint(node, put, lender, i); // sloppy_quorum-8
    }
    return true;
}

static void note_stored(
    struct gr_node *node, struct gr_put *put, struct gr_asked *asked, bool durable)
{
    enum gr_voter by = gr_site_voter(node, &put->list, asked->position, asked->member);
    if (by == GR_VOTER_OWNER && !asked->stored && put->quorum.vote[asked->position] == GR_VOTE_YES)
        gr_probe(&node->probes, GR_PROBE_PUT_OWNER_AFTER_ALL);
    asked->stored = asked->applied = true;
    asked->durable |= durable;
    if (!derive_votes(node, put) && !is_newcomer(put, asked))
        (void)gr_quorum_vote(&put->quorum, asked->position, GR_VOTE_YES, by, durable);
}

// Canary relay-acks-for-all: one of a site speaks for those that it passed the write on to.
static void ack_for_all(struct gr_node *node, struct gr_put *put, uint16_t relay, bool durable)
{
    for (int i = 0; i < put->asked_count; i++)
        if (put->asked[i].via == relay && put->asked[i].member != relay &&
            !GR_RULE(node, RELAY_ACKS_FOR_ALL))
            note_stored(node, put, &put->asked[i], durable);
}

// ---- standing in ---------------------------------------------------------------------------

// sloppy_quorum-6: the seat's owner, who was sent the write from the beginning, is the first that
// may stand in. False: it has not been asked, or said no.
static bool on_newcomer(struct gr_node *node, struct gr_put *put, uint8_t position)
{
    const struct gr_asked *owner = gr_sloppy_find(put, put->list.member[position]);
    if (owner == NULL || owner->position != position || !is_newcomer(put, owner) ||
        (owner->answered && !owner->stored))
        return false;
    gr_probe(&node->probes, GR_PROBE_PUT_NEWCOMER);
    put->seat[position].asked = (int)(owner - put->asked); // it is given as long as anybody
    return true;
}

// sloppy_quorum-8. The first that stands in for another seat: of this node's site if there is one,
// for who is cut off may not be known yet.
static void keep_too(struct gr_node *node, struct gr_put *put, uint8_t position)
{
    gr_assert(!put->released && position != put->own);
    gr_assert(put->seat[position].closed); // sloppy_quorum-8
    struct gr_asked *keeper = NULL;
    for (int i = 0; i < put->asked_count; i++) {
        struct gr_asked *asked = &put->asked[i];
        bool stands_in = asked->position != position && is_fallback(put, asked) &&
                         (asked->stored || !asked->answered);
        bool near = gr_ring_same_site(node->ring, asked->member, node->config.self);
        if (stands_in && gr_node_peer_up(node, asked->member) && (keeper == NULL || near))
            keeper = asked;
        if (keeper == asked && near)
            break;
    }
    if (keeper != NULL)
        gr_sloppy_add_hint(node, put, keeper, position);
}

// Asks the next healthy node of the walk to stand in, or closes the seat. The caller derives the votes.
static void stand_in(struct gr_node *node, struct gr_put *put, uint8_t position)
{
    gr_assert(position != put->own);
    struct gr_seat *seat = &put->seat[position];
    bool first = !seat->late;
    seat->late = true;
    if (first && on_newcomer(node, put, position))
        return;
    while (!seat->closed && !put->released) {
        int next = gr_site_next_fallback(
            node, put->partition, put->list.voter[position], &seat->walk, !gr_sloppy_has_own(put));
        if (next < 0 || put->asked_count == GR_ASKED_MAX) {
            seat->closed = true;
            keep_too(node, put, position);
            break;
        }
        if (gr_sloppy_ask(node, put, (uint16_t)next, position)) {
            gr_probe(&node->probes, GR_PROBE_PUT_SUBSTITUTE);
            return;
        }
    }
}

bool gr_sloppy_open(const struct gr_put *put)
{
    if (put->state != GR_PUT_SENT || put->released)
        return false;
    for (uint8_t i = 0; i < put->quorum.n; i++)
        if (!is_voted(put, i) && !put->seat[i].closed && i != put->own)
            return true;
    return false;
}

// When another way is tried for the seat.
static struct gr_instant due_at(
    const struct gr_node *node, const struct gr_put *put, const struct gr_seat *seat)
{
    gr_assert(seat->asked >= 0 && seat->asked < put->asked_count);
    const struct gr_asked *asked = &put->asked[seat->asked];
    if (put->work.ns > 0) // wide_write-3
        return gr_instant_after(asked->asked_at, (struct gr_span){put->work.ns / 2});
    struct gr_instant hedge = gr_hedge_at(
        node, asked->member, GR_ASK_WRITE, asked->asked_at, put->call.deadline, !put->answered);
    if (put->answered || put->need.by_site || seat->late || asked->via != asked->member)
        return hedge;
    return gr_reach_fallback_at(node, asked->member, asked->asked_at, hedge, put->call.deadline);
}

static void set_timer(struct gr_node *node, struct gr_put *put)
{
    gr_assert(put->state == GR_PUT_SENT);
    struct gr_instant at = put->retry_at.ns != 0 ? put->retry_at : put->call.deadline;
    for (uint8_t i = 0; i < put->quorum.n; i++) {
        const struct gr_seat *seat = &put->seat[i];
        if (is_voted(put, i) || is_here(node, put, i) || seat->closed || put->released ||
            seat->asked < 0)
            continue;
        struct gr_instant due = due_at(node, put, seat);
        if (due.ns < at.ns)
            at = due;
    }
    gr_timer_set(&node->timers, &put->call.timer, at);
}

// sloppy_quorum-9. False: the seat has no such voter, or it is a fallback node already.
static bool demote_voter(struct gr_put *put, uint8_t position)
{
    struct gr_seat *seat = &put->seat[position];
    if (put->list.voter[position] == put->list.member[position] || seat->voter_left ||
        put->released)
        return false;
    seat->voter_left = true;
    put->list.held &= (uint8_t)~(1U << position); // sloppy_quorum-2
    return true;
}

// Asks the seat's owner and, if that is another, who votes in its place.
static void fill_seat(struct gr_node *node, struct gr_put *put, uint8_t position)
{
    uint16_t owner = put->list.member[position], voter = put->list.voter[position];
    if (owner != voter && (owner != node->config.self || !gr_sloppy_has_own(put)))
        (void)gr_sloppy_ask(node, put, owner, position);
    if (voter == node->config.self && position != put->own &&
        !gr_holder_takes(node, put->partition))
        (void)demote_voter(put, position);
    if (position == put->own || gr_sloppy_find(put, voter) != NULL)
        return;
    bool defers = gr_health_is_backlogged(node, voter) && put->asked_count < GR_ASKED_MAX;
    if (defers)
        gr_sloppy_defer(node, put, position);
    if (defers || !gr_sloppy_ask_voters(node, put, position))
        stand_in(node, put, position);
}

void gr_sloppy_start(struct gr_node *node, struct gr_put *put, uint8_t own,
    const struct gr_dot *dot, const struct gr_record *delta)
{
    gr_assert(put->state == GR_PUT_WAITING && put->asked_count == 0);
    gr_assert(own <= put->list.n);
    gr_assert(gr_record_is_write(delta, dot)); // or nobody takes it
    gr_assert(put->quorum.yes == 0 && put->quorum.no == 0 && put->quorum.mute == 0);
    put->state = GR_PUT_SENT;
    put->own = own;
    put->dot = *dot;
    put->delta = gr_wide_write_is_shared(delta) ? gr_record_copy(&put->call.arena, delta, false)
                                                : gr_record_borrow(&put->call.arena, delta);
    put->context = put->delta.context;
    if (!GR_RULE(node, WRITE_NEW_ONLY))
        for (uint8_t i = 0; i < put->list.n; i++)
            put->list.voter[i] = put->list.member[i];
    for (uint8_t i = 0; i < put->list.n; i++)
        put->seat[i] = (struct gr_seat){.asked = -1};
    // Those of this site first: if this node stands in for one, it is for one of them.
    for (uint8_t i = 0; i < put->list.n; i++)
        if (gr_ring_same_site(node->ring, put->list.voter[i], node->config.self))
            fill_seat(node, put, i);
    for (uint8_t i = 0; i < put->list.n; i++)
        if (!gr_ring_same_site(node->ring, put->list.voter[i], node->config.self))
            fill_seat(node, put, i);
    (void)derive_votes(node, put);
    gr_call_account(node, &put->call);
    set_timer(node, put);
}

// sloppy_quorum-10. False: the refusal is final.
static bool awaits_stalled(struct gr_node *node, struct gr_put *put, struct gr_asked *asked)
{
    struct gr_instant at = gr_instant_after(node->now, gr_span_ms(STALL_MS));
    if (put->answered || asked->member == node->config.self ||
        at.ns >= put->call.begun.ns + put->timeout.ns)
        return false;
    asked->is_stalled = true;
    put->retry_at = at;
    set_timer(node, put);
    return true;
}

static void retry_stalled(struct gr_node *node, struct gr_put *put)
{
    put->retry_at.ns = 0;
    for (struct gr_asked *asked = put->asked; asked < put->asked + put->asked_count; asked++) {
        if (asked->is_stalled && !asked->answered)
            asked->answered =
                put->answered || !gr_sloppy_send(node, put, asked->member, asked->position);
        asked->is_stalled = false;
    }
    (void)derive_votes(node, put);
}

static void on_answer(
    struct gr_node *node, struct gr_put *put, uint16_t peer, enum gr_err status, bool durable)
{
    struct gr_asked *asked = gr_sloppy_find(put, peer);
    if (asked == NULL || put->state != GR_PUT_SENT)
        return;
    uint8_t position = asked->position;
    bool first = !asked->answered; // of what was passed on to it and of what was sent to it
    if (first && peer != node->config.self)
        gr_peer_answered(node, peer, GR_ASK_WRITE, asked->asked_at);
    bool lacks_value = // sloppy_quorum-13
        status == GR_ERR_NOT_FOUND && !put->released;
    if (first &&
        (lacks_value || (status == GR_ERR_NOT_OWNER && peer == put->list.voter[position] &&
                            !is_voted(put, position) && demote_voter(put, position))) &&
        gr_sloppy_send(node, put, peer, position)) {
        asked->via = lacks_value ? peer : asked->via;
        asked->asked_at = node->now;
        return;
    }
    bool lacks_ring = status == GR_ERR_NOT_OWNER && peer == put->list.member[position] &&
                      !(put->list.held >> position & 1);
    asked->answered =
        !(first && (status == GR_ERR_STALLED || lacks_ring) && awaits_stalled(node, put, asked));
    put->disk_full |= status == GR_ERR_NO_SPACE;
    if (status == GR_OK) {
        note_stored(node, put, asked, durable);
        ack_for_all(node, put, peer, durable);
    } else {
        if (first && !is_newcomer(put, asked) && !is_voted(put, position) && position != put->own)
            stand_in(node, put, position);
        (void)derive_votes(node, put);
    }
    gr_put_count_votes(node, put);
}

void gr_sloppy_on_own_vote(struct gr_node *node, struct gr_put *put, bool durable)
{
    gr_assert(gr_sloppy_has_own(put) && put->list.voter[put->own] == node->config.self);
    put->own_copy = durable ? GR_COPY_SYNCED : GR_COPY_STORED;
    if (!derive_votes(node, put))
        (void)gr_quorum_vote(&put->quorum, put->own, GR_VOTE_YES, GR_VOTER_OWNER, durable);
    gr_put_count_votes(node, put);
}

void gr_sloppy_on_ack(
    struct gr_node *node, struct gr_put *put, uint16_t peer, const struct gr_message *message)
{
    put->is_unconfirmed |= message->ack.has_other_stamp;
    on_answer(node, put, peer, message->status, message->ack.durable);
}

// The seat for a peer that has not been asked, or -1. A fallback node prefers a seat of its site.
static int seat_for(const struct gr_node *node, const struct gr_put *put, uint16_t peer)
{
    int position = gr_preference_voted(&put->list, peer);
    position = position >= 0 ? position : gr_preference_position(&put->list, peer);
    if (position >= 0 || node->ring->member[peer].out)
        return position;
    for (uint8_t i = 0; i < put->list.n; i++)
        if (put->seat[i].closed && put->quorum.vote[i] != GR_VOTE_YES &&
            (position < 0 || gr_ring_same_site(node->ring, put->list.voter[i], peer)))
            position = i;
    return position;
}

// sloppy_quorum-11.
void gr_sloppy_on_link_up(struct gr_node *node, struct gr_put *put, uint16_t peer)
{
    if (put->state != GR_PUT_SENT || put->answered)
        return;
    struct gr_asked *asked = gr_sloppy_find(put, peer);
    // A walk may have skipped this peer. Restarting it asks no node twice.
    for (uint8_t i = 0; asked == NULL && i < put->list.n; i++)
        put->seat[i].walk = (struct gr_fallbacks){0};
    int position = asked != NULL ? asked->position : seat_for(node, put, peer);
    if (position < 0)
        return;
    gr_assert(position != put->own || peer == put->list.member[position]); // sloppy_quorum-4
    struct gr_seat *seat = &put->seat[position];
    if (asked == NULL) {
        int timed = seat->asked;
        if (!gr_sloppy_ask(node, put, peer, (uint8_t)position))
            return;
        if (!seat->late) // sloppy_quorum-6: the seat still waits for its voter
            seat->asked = timed;
    } else {
        if (asked->durable || !gr_sloppy_send(node, put, peer, asked->position))
            return;
        *asked = (struct gr_asked){.member = peer,
            .via = peer,
            .position = asked->position,
            .asked_at = node->now,
            .stored = asked->stored};
    }
    (void)derive_votes(node, put);
}

void gr_sloppy_on_link_down(struct gr_node *node, struct gr_put *put, uint16_t peer)
{
    gr_assert(put->state == GR_PUT_SENT);
    struct gr_asked *asked = gr_sloppy_find(put, peer);
    if (asked != NULL)
        asked->applied = false; // its sync will not be reported
    if (asked != NULL && !asked->answered) {
        // What was sent may have arrived, and its acknowledgement may not come.
        asked->answered = true;
        put->seat[asked->position].doubtful = true;
        bool waits = is_newcomer(put, asked) && !put->seat[asked->position].late;
        if (!is_voted(put, asked->position) && asked->position != put->own && !waits)
            stand_in(node, put, asked->position);
    }
    for (int i = 0; i < put->asked_count; i++) {
        const struct gr_asked *behind = &put->asked[i];
        if (behind->via == peer && behind->member != peer && !behind->answered &&
            !is_voted(put, behind->position) && !gr_sloppy_bypass(node, put, behind->position))
            stand_in(node, put, behind->position);
    }
    (void)derive_votes(node, put);
    gr_put_count_votes(node, put);
}

static void check_seats(const struct gr_put *put)
{
    gr_assert(put->state == GR_PUT_SENT && put->own <= put->list.n);
    gr_assert(put->quorum.n == put->list.n);
    gr_assert(put->answered || !put->released);
    for (uint8_t i = 0; i < put->list.n; i++) {
        const struct gr_seat *seat = &put->seat[i];
        gr_assert(seat->asked < put->asked_count);
        gr_assert(seat->asked < 0 || put->asked[seat->asked].position == i);
        gr_assert(seat->late || !seat->closed);
        gr_assert(i != put->own || !seat->late); // sloppy_quorum-4
    }
}

void gr_sloppy_timer(struct gr_node *node, struct gr_put *put)
{
    gr_assert(!gr_instant_reached(node->now, put->call.deadline));
    check_seats(put);
    if (put->retry_at.ns != 0)
        retry_stalled(node, put);
    for (uint8_t i = 0; i < put->quorum.n; i++) {
        struct gr_seat *seat = &put->seat[i];
        if (is_voted(put, i) || is_here(node, put, i) || seat->closed || seat->asked < 0)
            continue;
        if (!gr_instant_reached(node->now, due_at(node, put, seat))) {
            if (!put->answered)
                gr_reach_suspect(node, put->asked[seat->asked].member);
            continue;
        }
        if (!put->answered)
            gr_hedge_spend(node);
        gr_health_suspect(node, put->asked[seat->asked].member);
        if (!gr_sloppy_bypass(node, put, i))
            stand_in(node, put, i);
    }
    (void)derive_votes(node, put);
    set_timer(node, put);
    // When the walk has ended everywhere, nobody needs the value of an answered put any more.
    gr_put_count_votes(node, put);
}
