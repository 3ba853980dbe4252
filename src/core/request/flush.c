// Coordinates a flush, which deletes all keys of a bucket in three rounds (data/floor.c).
//
// The number of rounds does not depend on the number of keys. TRAYS collects the dots of writes
// that are on their way to the owners. BOOKS collects the partition clocks of the replicas. FLOORS
// distributes the resulting flush watermarks ("floors").
//
//   flush-1  The watermark of a partition is the union of the dots of all nodes that reply,
//       including dots beyond gaps in their clocks. For every partition, R of its voters must be
//       among those nodes. Otherwise the flush is rejected and has no effect.
//   flush-2  Writes on their way to the owners (hints, and partitions being transferred) are
//       collected before the owners are asked. In the opposite order, a write could move to an
//       owner that has already replied from a node that has not, and be missed by both.
//   flush-3  A flush succeeds when W voters of each partition have the watermarks on disk. It waits
//       for all members that are up, so that in a healthy cluster no node returns flushed data
//       afterward.
//   flush-4  A round that has its quorum does not wait for members that are silent or overdue (health-5). The last
//       round does not wait for demoted ones either.
//   flush-5  If the bucket has strict keys, the watermarks contain only the agreed dots that strict_flush.c names. A member refuses
//       the watermarks of a flush that began with other patterns, because that flush has not deleted their keys.
//
//   start -> TRAYS -all replied, or timeout-> BOOKS -likewise-> FLOORS -likewise-> answered
//
// Owns: one clock per partition, in the call's arena. Limits: the size of those clocks; three times
// the write timeout.
#include "core/request/coordinate.h"

#include <string.h>

enum { LOOK_PARTS = 4 }; // of failover_timeout

enum round { TRAYS, BOOKS, FLOORS };
enum member { LEFT_OUT, ASKED, ANSWERED };

struct flush {
    struct gr_call call;
    enum round round;
    uint8_t r, w;
    uint64_t patterns;          // flush-5: gr_patterns_flush_digest
    const uint64_t *agreed_max; // flush-5: by partition, or NULL
    uint8_t *member;            // enum member
    uint16_t members;
    uint32_t waiting;
    struct gr_floor *floor; // by partition,
    uint8_t *read;          // and the positions whose books it has, a bit each
};

// ---- who is asked ------------------------------------------------------------------------------

// In `arena`: never changed, never freed.
static struct gr_clock kept(struct gr_arena *arena, const struct gr_clock *clock)
{
    struct gr_clock copy = {
        gr_arena_array(arena, struct gr_clock_row, clock->count), clock->count, clock->count};
    for (uint32_t i = 0; i < clock->count; i++) {
        struct gr_clock_row *row = &copy.row[i];
        *row = clock->row[i];
        row->interval_capacity = row->interval_count;
        struct gr_bytes bytes =
            gr_bytes(row->interval, row->interval_count * sizeof *row->interval);
        row->interval = bytes.size == 0 ? NULL : (void *)gr_arena_copy(arena, bytes).data;
    }
    return copy;
}

static void join(struct gr_arena *arena, struct gr_clock *clock, const struct gr_clock *other)
{
    if (clock->count == 0) {
        *clock = kept(arena, other);
    } else if (!gr_clock_includes(clock, other)) {
        struct gr_clock both = gr_clock_copy(clock);
        gr_clock_join(&both, other);
        *clock = kept(arena, &both);
        gr_clock_deinit(&both);
    }
}

static struct gr_message books(struct gr_node *node, uint64_t id, bool trays)
{
    uint16_t *partition = gr_arena_array(&node->scratch, uint16_t, node->ring->partitions);
    struct gr_clock *clock =
        gr_arena_array(&node->scratch, struct gr_clock, node->ring->partitions);
    uint32_t count = 0;
    gr_throttle_on_flush(&node->throttle, node->now);
    for (uint32_t at = 0; at < node->ring->partitions; at++) {
        const struct gr_partition *p = &node->partition[at];
        bool shows = gr_holder_shows(node, at) && p->damage == NULL;
        clock[count] = trays && shows && gr_holder_owns(node, at) ? (struct gr_clock){0} : p->clock;
        if (trays && p->tray.count > 0)
            join(&node->scratch, &clock[count], &p->tray);
        if (trays && p->unlearned.count > 0) // floors-4
            join(&node->scratch, &clock[count], &p->unlearned);
        partition[count] = (uint16_t)at;
        count += trays ? clock[count].count > 0 : shows;
    }
    return (struct gr_message){.type = GR_MSG_BOOKED,
        .id = id,
        .booked = {.of_hints = trays,
            .partition_list = partition,
            .partition_count = count,
            .clock_list = clock}};
}

static void on_durable(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    struct gr_message ack = {
        .type = GR_MSG_ACK, .id = op->peer_call, .status = err, .ack.durable = durable};
    struct gr_call *own =
        op->peer == node->config.self ? gr_call_find(node, GR_CALL_FLUSH, ack.id) : NULL;
    if (op->peer != node->config.self)
        (void)gr_node_send(node, op->peer, &ack);
    else if (own != NULL)
        gr_flush_on_answer(node, own, op->peer, &ack);
}

static const struct gr_keyop_to to_asker = {.stored = on_durable};

// flush-3. `member` may be this node.
static void acknowledge(struct gr_node *node, uint16_t member, uint64_t id)
{
    struct gr_keyop *op =
        node->store != GR_OK ? NULL : gr_keyop_new(node, GR_KEYOP_COVERED, &(struct gr_key){0}, 0);
    if (op == NULL) {
        on_durable(node, &(struct gr_keyop){.peer = member, .peer_call = id}, GR_ERR_BUSY, false);
        return;
    }
    node->memory += op->arena.bytes;
    op->to = &to_asker;
    op->peer = member;
    op->peer_call = id;
    op->durable = true;
    op->write_number = node->writes;
    gr_keyop_wait(node, op);
}

static bool is_last_round(const struct gr_message *message)
{
    return message->type == GR_MSG_FLOOR || message->type == GR_MSG_FLOOR_IF;
}

// flush-5.
static bool is_outdated(const struct gr_node *node, const struct gr_message *message)
{
    if (!is_last_round(message) || message->floors.count == 0)
        return false;
    uint64_t own = gr_patterns_flush_digest(&node->patterns, message->floors.floor->bucket);
    return own != 0 && (message->type != GR_MSG_FLOOR_IF || own != message->floor_if.patterns);
}

void gr_flush_take_floors(struct gr_node *node, const struct gr_message *message)
{
    if (message->type != GR_MSG_COLLECT && !is_outdated(node, message))
        gr_floors_raise(node, &message->floors, is_last_round(message));
}

// `member` may be this node.
static void answer_floors(struct gr_node *node, uint16_t member, const struct gr_message *message)
{
    if (is_outdated(node, message))
        on_durable(node, &(struct gr_keyop){.peer = member, .peer_call = message->id},
            GR_ERR_STRICT_CLOSED, false);
    else
        acknowledge(node, member, message->id);
}

void gr_flush_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    if (is_last_round(message)) {
        answer_floors(node, peer, message);
        return;
    }
    struct gr_message booked = books(node, message->id, message->books.of_hints);
    (void)gr_node_send(node, peer, &booked);
}

// ---- who asks ----------------------------------------------------------------------------------

static void answer(struct gr_node *node, struct flush *flush, uint32_t undone)
{
    bool written = flush->round == FLOORS;
    gr_assert(written || undone > 0);
    struct gr_result result = {.outcome = undone == 0 ? GR_DONE
                                          : written   ? GR_INDETERMINATE
                                                      : GR_REJECTED,
        .err = undone == 0 ? GR_OK
               : written   ? GR_ERR_WRITE_QUORUM
                           : GR_ERR_QUORUM,
        .count = undone,
        .now = node->wall};
    for (uint16_t m = 0; m < flush->members; m++)
        result.unheard += flush->member[m] != ANSWERED && !node->ring->member[m].gone;
    gr_asker_tell(node, &flush->call.asker, &result, true);
    gr_call_free(node, &flush->call);
}

// flush-1, flush-3. Partitions of which too few have answered this round, or are there for the next.
static uint32_t count_undone(struct gr_node *node, const struct flush *flush)
{
    uint32_t undone = 0;
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        struct gr_preference list = gr_holder_list(node, p);
        struct gr_need r = gr_site_need(
            node->ring, &list, gr_holder_read_quorum(node, &list, flush->r), node->config.self);
        struct gr_need w = gr_site_need(node->ring, &list, flush->w, node->config.self);
        unsigned there = 0;
        for (uint8_t i = 0; i < list.n; i++)
            there |= (unsigned)(list.voter[i] < flush->members &&
                                flush->member[list.voter[i]] == ANSWERED)
                     << i;
        undone += !gr_need_met(&r, flush->round == TRAYS ? (uint8_t)there : flush->read[p]) ||
                  !gr_need_met(&w, (uint8_t)there);
    }
    return undone;
}

static void set_timer(struct gr_node *node, struct flush *flush)
{
    int64_t look_ns = node->now.ns + node->config.failover_timeout.ns / LOOK_PARTS + 1;
    gr_timer_set(&node->timers, &flush->call.timer,
        (struct gr_instant){GR_MIN(look_ns, flush->call.deadline.ns)});
}

// flush-5.
static void limit_agreed_dots(struct gr_clock *clock, uint64_t max)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < clock->count; i++) {
        bool is_agreed = gr_actor_is_strict(clock->row[i].actor);
        if (!is_agreed || max > 0)
            clock->row[count++] = is_agreed
                                      ? (struct gr_clock_row){.actor = GR_STRICT_ACTOR, .base = max}
                                      : clock->row[i];
    }
    clock->count = count;
}

// Who has answered the round before is waited for. Floors go to the others too.
static void ask(struct gr_node *node, struct flush *flush, enum round round)
{
    gr_assert(flush->waiting == 0);
    struct gr_message message = {
        .type = round == FLOORS ? GR_MSG_FLOOR : GR_MSG_BOOKS, .id = flush->call.id};
    if (round != FLOORS)
        message.books.of_hints = round == TRAYS;
    message.floors.floor = flush->floor;
    if (round == FLOORS && flush->patterns != 0) {
        message.type = GR_MSG_FLOOR_IF;
        message.floor_if.patterns = flush->patterns;
    }
    for (uint32_t p = 0; p < node->ring->partitions && round == FLOORS; p++) {
        if (flush->patterns != 0 && GR_RULE(node, STRICT_FLUSH_COVERS))
            limit_agreed_dots(
                &flush->floor[p].below, flush->agreed_max != NULL ? flush->agreed_max[p] : 0);
        if (flush->floor[p].below.count > 0)
            flush->floor[message.floors.count++] = flush->floor[p];
    }
    flush->round = round;
    for (uint16_t m = 0; m < flush->members; m++) {
        bool waited = flush->member[m] == ANSWERED;
        bool sent = m == node->config.self ||
                    ((waited || round == FLOORS) && gr_node_send(node, m, &message));
        flush->member[m] = waited && sent ? ASKED : LEFT_OUT;
        flush->waiting += waited && sent;
    }
    flush->call.deadline = gr_instant_after(node->now, flush->call.timeout);
    set_timer(node, flush);
    if (round == FLOORS) {
        gr_flush_take_floors(node, &message);
        answer_floors(node, node->config.self, &message);
        return;
    }
    struct gr_message own = books(node, flush->call.id, round == TRAYS);
    gr_flush_on_answer(node, &flush->call, node->config.self, &own);
}

static void end_round(struct gr_node *node, struct flush *flush)
{
    flush->waiting = 0;
    uint32_t undone = flush->round == TRAYS ? 0 : count_undone(node, flush);
    if (flush->round == FLOORS || undone > 0)
        answer(node, flush, undone);
    else
        ask(node, flush, flush->round + 1); // flush-2
}

static bool is_asked(const struct flush *flush, uint16_t member)
{
    return member < flush->members && flush->member[member] == ASKED;
}

// flush-4.
static bool may_end_round(struct gr_node *node, const struct flush *flush)
{
    for (uint16_t m = 0; m < flush->members; m++)
        if (is_asked(flush, m) &&
            (m == node->config.self ||
                (gr_health_is_awaited(node, m) &&
                    (flush->round != FLOORS || !gr_health_is_demoted(node, m)))))
            return false;
    return flush->waiting == 0 || count_undone(node, flush) == 0;
}

static void one_less(struct gr_node *node, struct flush *flush, uint16_t member, enum member state)
{
    gr_assert(is_asked(flush, member) && flush->waiting > 0);
    flush->member[member] = (uint8_t)state;
    flush->waiting--;
    if (may_end_round(node, flush))
        end_round(node, flush);
}

void gr_flush_on_answer(
    struct gr_node *node, struct gr_call *call, uint16_t member, const struct gr_message *message)
{
    gr_assert(call->kind == GR_CALL_FLUSH);
    struct flush *flush = (struct flush *)call;
    enum round of = message->type == GR_MSG_ACK ? FLOORS : message->booked.of_hints ? TRAYS : BOOKS;
    if (!is_asked(flush, member) || of != flush->round)
        return;
    for (uint32_t i = 0; of != FLOORS && i < message->booked.partition_count; i++) {
        uint32_t p = message->booked.partition_list[i];
        if (p >= node->ring->partitions)
            continue;
        struct gr_preference list = gr_holder_list(node, p);
        int position = gr_preference_voted(&list, member);
        if (of == BOOKS && position >= 0)
            flush->read[p] |= (uint8_t)(1U << position);
        if (member == node->config.self || GR_RULE(node, ONE_BOOK))
            join(&call->arena, &flush->floor[p].below, &message->booked.clock_list[i]);
    }
    gr_call_account(node, call);
    one_less(node, flush, member, message->status == GR_OK ? ANSWERED : LEFT_OUT);
}

void gr_flush_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer)
{
    gr_assert(call->kind == GR_CALL_FLUSH);
    if (is_asked((struct flush *)call, peer))
        one_less(node, (struct flush *)call, peer, LEFT_OUT);
}

void gr_flush_timer(struct gr_node *node, struct gr_call *call)
{
    gr_assert(call->kind == GR_CALL_FLUSH);
    struct flush *flush = (struct flush *)call;
    if (gr_instant_reached(node->now, call->deadline) || may_end_round(node, flush)) {
        end_round(node, flush);
        return;
    }
    for (uint16_t m = 0; m < flush->members; m++) {
        if (!is_asked(flush, m))
            continue;
        gr_reach_suspect(node, m);
        gr_health_suspect(node, m);
    }
    set_timer(node, flush);
}

void gr_flush_start(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, const uint64_t *agreed_max)
{
    gr_assert(request->key.bucket.size <= GR_BUCKET_BYTES_MAX);
    if (!gr_node_has_room(node, node->ring->partitions * sizeof(struct gr_floor))) {
        gr_asker_refuse(node, asker, GR_ERR_BUSY);
        return;
    }
    struct flush *flush =
        gr_call_new(node, GR_CALL_FLUSH, sizeof *flush, asker, node->config.write_timeout);
    struct gr_arena *arena = &flush->call.arena;
    struct gr_bytes bucket = gr_arena_copy(arena, request->key.bucket);
    flush->agreed_max = agreed_max;
    flush->r = request->r;
    flush->w = request->w;
    flush->patterns = gr_patterns_flush_digest(&node->patterns, bucket);
    flush->members = node->ring->member_count;
    flush->member = memset(gr_arena_take(arena, flush->members), ANSWERED, flush->members);
    flush->read = gr_arena_take_zero(arena, node->ring->partitions);
    flush->floor = gr_arena_array(arena, struct gr_floor, node->ring->partitions);
    for (uint32_t p = 0; p < node->ring->partitions; p++)
        flush->floor[p] = (struct gr_floor){.partition = p, .bucket = bucket};
    ask(node, flush, TRAYS);
}
