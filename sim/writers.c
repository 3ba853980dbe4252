// A simulated client that is the only writer of its keys, and waits for each reply.
//
// It sends plain writes, commands and blocks through any node at any time, with majority quorums. It
// takes a new key after a few operations. Other clients read the current key and extend its TTL.
#include <stdio.h>

#include "sim/world.h"

enum { WRITER = 0, POLL_MS = 100, TTL_MS = 1 << 30, IDS_PER_KEY = 16 };
enum { OTHERS_ID = SIM_WRITER_KEYS * IDS_PER_KEY }; // plus the number of the client

static const char bucket[] = "writer";

static uint32_t below(struct sim *sim, int bound)
{
    return (uint32_t)gr_random_below(&sim->writers.random, (uint64_t)bound);
}

static void wake(struct sim *sim, int c, int64_t delay)
{
    sim->writers.client[c].due_ns = sim->now + delay;
    sim_push(sim, WRITER_TURN, -1, delay)->peer = c;
}

void sim_writers_init(struct sim *sim)
{
    sim_stream_init(&sim->writers.random, sim->plan.seed, SIM_STREAM_WRITERS, 0);
    for (int k = 0; k < SIM_WRITER_KEYS; k++) {
        struct sim_writer_key *key = &sim->writers.key[k];
        snprintf(key->name, sizeof key->name, "own%d", k);
        key->key = gr_key_make(gr_bytes_text(bucket), gr_bytes_text(key->name));
        key->partition = gr_ring_partition(&sim->ring, key->key.slot);
    }
    wake(sim, WRITER, (int64_t)POLL_MS * MS);
}

static struct sim_writer_key *current_key(struct sim *sim)
{
    return &sim->writers.key[sim->writers.current];
}

// NULL: the writer is idle.
static struct sim_writer_op *open_op(struct sim *sim)
{
    struct sim_writer_key *key = current_key(sim);
    return sim->writers.client[WRITER].state == SIM_WRITER_IDLE ? NULL : &key->op[key->count - 1];
}

bool sim_writers_use(const struct sim *sim, int node)
{
    for (int c = 0; c < SIM_WRITER_CLIENTS; c++)
        if (sim->writers.client[c].state != SIM_WRITER_IDLE && sim->writers.client[c].node == node)
            return true;
    return false;
}

// ---- sending ---------------------------------------------------------------------------------

static void send_request(struct sim *sim, int c, const struct sim_writer_op *op)
{
    static const enum gr_verb verbs[] = {GR_VERB_SET, GR_VERB_SET, GR_VERB_ADD, GR_VERB_INSERT,
        GR_VERB_REMOVE, GR_VERB_DELETE, GR_VERB_SET, GR_VERB_EXPIRE};
    static const char *const names[] = {
        "SET", "GETSET", "INCR", "HSET", "HDEL", "DEL", "GET", "EXPIRE"};
    static const struct gr_bytes field = {(const uint8_t *)"f", 1};
    static const struct gr_declaration declared = {.units = 1};
    const struct sim_writer_key *key = current_key(sim);
    struct sim_writer_client *client = &sim->writers.client[c];
    struct gr_wall now = sim_clocks_time(sim, op->node);
    *client =
        (struct sim_writer_client){SIM_WRITER_ASKS, op->node, .life = sim->node[op->node].life};
    if (op->is_block)
        client->tag = (struct gr_transaction_tag){.number = ++sim->transactions.attempts,
            .age = sim_order(sim),
            .time = now,
            .declared = &declared};
    int index = GR_MAX(key->count - 1, 0);
    char digits[16];
    snprintf(digits, sizeof digits, "%d", 1 << (index + SIM_WRITER_KEY_OPS));
    struct gr_bytes value = gr_bytes_text(digits);
    struct gr_request request = {.ticket = WRITER_TICKET + (uint64_t)c,
        .id = {WRITER_TICKET,
            (uint64_t)(c == WRITER ? sim->writers.current * IDS_PER_KEY + index : OTHERS_ID + c)},
        .op = op->verb == SIM_WRITER_GET ? GR_OP_GET : GR_OP_UPDATE,
        .verb = verbs[op->verb],
        .key = key->key,
        .r = (uint8_t)op->quorum,
        .w = (uint8_t)op->quorum,
        .inherited = true,
        .transaction = client->tag,
        .value = value,
        .values = op->verb == SIM_WRITER_HSET ? &value : NULL,
        .want_old = op->verb == SIM_WRITER_GETSET,
        .expires.ms = op->verb == SIM_WRITER_EXPIRE ? now.ms + TTL_MS : 0,
        .add = op->verb == SIM_WRITER_INCR ? GR_ADD_WHOLE : GR_ADD_NOTHING,
        .amount = (1 << index) * GR_NUMBER_ONE};
    if (op->verb == SIM_WRITER_HSET || op->verb == SIM_WRITER_HDEL || op->verb == SIM_WRITER_GET)
        request.scope = (struct gr_scope){.type = GR_TYPE_HASH, .name = &field, .count = 1};
    sim_tell(sim, "%s.%d: client %d sends %s%s to node %d", key->name, index, c, names[op->verb],
        op->is_block ? " in a block" : "", op->node);
    wake(sim, c, (int64_t)POLL_MS * MS); // the node may crash
    (void)sim_submit(sim, op->node, &request);
}

static bool admits(struct sim *sim, int node)
{
    return sim_node_up(sim, node) && sim_clocks_know(sim, node) &&
           gr_node_config(sim->node[node].node)->service == GR_SERVICE_READY;
}

static void begin(struct sim *sim, struct sim_writer_op op)
{
    struct sim_writer_key *key = current_key(sim);
    key->op[key->count++] = op;
    sim_writers_note_begin(sim, key, &key->op[key->count - 1]);
    send_request(sim, WRITER, &op);
}

// Half of the keys have one type, because a command for another type changes nothing.
static enum sim_writer_verb draw_verb(struct sim *sim)
{
    static const enum sim_writer_verb verbs[] = {SIM_WRITER_SET, SIM_WRITER_SET, SIM_WRITER_GETSET,
        SIM_WRITER_INCR, SIM_WRITER_GET, SIM_WRITER_GET, SIM_WRITER_DEL, SIM_WRITER_HSET,
        SIM_WRITER_HSET, SIM_WRITER_HDEL};
    int kind = sim->writers.current % 4;
    return verbs[kind == 0 ? below(sim, 7) : kind == 1 ? 4 + below(sim, 6) : below(sim, 10)];
}

static void begin_next(struct sim *sim)
{
    struct sim_writers *all = &sim->writers;
    bool is_used =
        current_key(sim)->count == SIM_WRITER_KEY_OPS || current_key(sim)->excuse != SIM_CHECKED;
    if (all->ops == SIM_WRITER_OPS || (is_used && all->current + 1 == SIM_WRITER_KEYS))
        return;
    all->current += is_used;
    struct sim_writer_op op = {.node = all->client[WRITER].node, .quorum = sim->ring.n / 2 + 1};
    if (below(sim, 2) == 0)
        op.node = (int)below(sim, sim->node_count);
    if (!admits(sim, op.node)) {
        wake(sim, WRITER, 10 * (int64_t)MS);
        return;
    }
    op.verb = draw_verb(sim);
    op.is_block = below(sim, 3) == 0;
    all->ops++;
    for (int c = 1; c < SIM_WRITER_CLIENTS && all->current % 3 == 0; c++)
        wake(sim, c, sim_within(&all->random, 1, 3000));
    begin(sim, op);
}

// Most of these are blocks at the writer's node, where they form groups with its own.
static void begin_other(struct sim *sim, int c)
{
    struct sim_writer_op op = {
        .node = sim->writers.client[WRITER].node, .quorum = sim->ring.n / 2 + 1};
    op.verb = below(sim, 3) == 0 ? SIM_WRITER_GET : SIM_WRITER_EXPIRE;
    op.is_block = below(sim, 4) > 0;
    if (!op.is_block)
        op.node = (int)below(sim, sim->node_count);
    if (admits(sim, op.node))
        send_request(sim, c, &op);
}

// ---- replies ---------------------------------------------------------------------------------

// `result` is NULL if the node has crashed.
static void end(struct sim *sim, int c, const struct gr_result *result)
{
    struct sim_writer_op *op = open_op(sim);
    sim->writers.client[c].state = SIM_WRITER_IDLE;
    sim->writers.client[c].due_ns = 0;
    if (c != WRITER)
        return;
    op->lost_reply = result == NULL;
    op->outcome = result == NULL                     ? GR_INDETERMINATE
                  : op->aborted                      ? GR_REJECTED
                  : result->err == GR_ERR_WRONG_TYPE ? GR_DONE
                                                     : result->outcome;
    op->primaries = result == NULL ? 0 : result->primaries;
    sim_writers_note_end(sim, current_key(sim), op);
    sim_writers_check(sim, current_key(sim), sim->writers.ops > SIM_WRITER_OPS);
    int64_t pause_us = below(sim, 4) == 0 ? sim->plan.until_ms * 6000 / SIM_WRITER_OPS : 3000;
    wake(sim, WRITER, sim_within(&sim->writers.random, 1, pause_us));
}

// The earlier operations of the key whose writes are in that context.
static unsigned covered_by(struct sim *sim, const struct gr_context *context)
{
    const struct sim_writer_key *key = current_key(sim);
    unsigned covered = 0;
    for (const struct sim_writer_op *op = key->op; op < key->op + key->count - 1; op++)
        if (op->dot.counter != 0 && gr_context_covers(context, &op->dot))
            covered |= 1U << (op - key->op);
    return covered;
}

static void note_read(
    struct sim *sim, struct sim_writer_op *op, int node, const struct gr_result *read)
{
    const struct gr_record *state = read->merged != NULL ? read->merged : &read->record;
    unsigned answered = covered_by(sim, &state->context);
    op->answered = op->readers == 0 ? answered : op->answered & answered;
    op->read_owners = op->readers == 0 ? read->primaries : GR_MIN(op->read_owners, read->primaries);
    op->readers |= 1U << node;
    sim_writers_note_answer(sim, current_key(sim), op, node);
}

static void keep_reply(struct sim *sim, struct sim_writer_op *op, const struct gr_result *result)
{
    bool has_read = op->verb == SIM_WRITER_GET && result->err == GR_OK;
    op->wrong_type = result->err == GR_ERR_WRONG_TYPE;
    op->written = result->written;
    op->aborted = op->is_block && result->aborted;
    op->existed = has_read ? result->value.type != GR_TYPE_NONE : result->existed;
    op->shown =
        has_read ? sim_writers_shown(sim, result->merged) : sim_writers_decode(result->old_value);
    if (has_read && !op->is_block)
        note_read(sim, op, op->node, result);
}

void sim_writers_result(struct sim *sim, const struct gr_result *result)
{
    int c = (int)(result->ticket - WRITER_TICKET);
    struct sim_writer_client *client = &sim->writers.client[c];
    gr_assert(client->state == SIM_WRITER_ASKS || client->state == SIM_WRITER_ENDS);
    sim_tell(sim, "%s: client %d gets %s, %d owners, existed %d, written %d",
        current_key(sim)->name, c, gr_err_info(result->err)->name, result->primaries,
        result->existed, result->written);
    sim->lost_any |= result->outcome == GR_INDETERMINATE; // its dot may be a gap
    if (c == WRITER && client->state == SIM_WRITER_ASKS)
        keep_reply(sim, open_op(sim), result);
    if (client->state == SIM_WRITER_ENDS || client->tag.number == 0) {
        end(sim, c, result);
        return;
    }
    client->state = SIM_WRITER_WILL_END;
    client->group = gr_node_group_of(sim->node[client->node].node, client->tag.number);
    wake(sim, c, sim_within(&sim->writers.random, 1, 500));
}

void sim_writers_act(struct sim *sim, int c)
{
    struct sim_writer_client *client = &sim->writers.client[c];
    if (client->due_ns != sim->now || (client->state == SIM_WRITER_IDLE && sim->quiet))
        return;
    if (client->state == SIM_WRITER_IDLE && c == WRITER) {
        begin_next(sim);
    } else if (client->state == SIM_WRITER_IDLE) {
        begin_other(sim, c);
    } else if (client->life != sim->node[client->node].life) {
        end(sim, c, NULL);
    } else {
        wake(sim, c, (int64_t)POLL_MS * MS);
        if (client->state != SIM_WRITER_WILL_END)
            return;
        client->state = SIM_WRITER_ENDS;
        client->tag.declared = NULL;
        (void)sim_submit(sim, client->node,
            &(struct gr_request){.ticket = WRITER_TICKET + (uint64_t)c,
                .op = GR_OP_COMMIT,
                .transaction = client->tag});
    }
}

// ---- watching its messages ---------------------------------------------------------------------

// The write of a group has the id of its last change.
static bool is_own(struct sim *sim, struct gr_request_id id)
{
    const struct sim_writer_client *client = sim->writers.client;
    if (id.run != WRITER_TICKET)
        return false;
    if (id.number < OTHERS_ID)
        return (int)id.number % IDS_PER_KEY == current_key(sim)->count - 1;
    return client[WRITER].group != 0 && client[WRITER].group == client[id.number - OTHERS_ID].group;
}

static void note_write(
    struct sim *sim, struct sim_writer_op *op, int node, const struct gr_named *write)
{
    op->dot = write->dot;
    op->sender = node;
    op->covered |= covered_by(sim, &write->seen);
}

bool sim_writers_effect(struct sim *sim, int node, const struct gr_effect *effect)
{
    const struct gr_key *key = effect->type == GR_EFFECT_SEND    ? &effect->message->key
                               : effect->type == GR_EFFECT_NAMED ? &effect->named->key
                               : effect->type == GR_EFFECT_SAW   ? &effect->command->request.key
                                                                 : NULL;
    if (key == NULL || !gr_bytes_equal(key->bucket, gr_bytes(bucket, sizeof bucket - 1)))
        return false;
    struct sim_writer_op *op = gr_key_equal(key, &current_key(sim)->key) ? open_op(sim) : NULL;
    if (op == NULL)
        return effect->type != GR_EFFECT_SEND;
    if (effect->type == GR_EFFECT_SEND) {
        sim_writers_note_answer(sim, current_key(sim), op, node);
        return false;
    }
    if (effect->type == GR_EFFECT_NAMED && is_own(sim, effect->named->id))
        note_write(sim, op, node, effect->named);
    const struct gr_command *command = effect->command;
    if (effect->type == GR_EFFECT_SAW && command->request.transaction.number == 0 &&
        (command->kind == GR_COMMAND_LOCK
                ? op->is_block || (op->verb != SIM_WRITER_GET && op->verb != SIM_WRITER_SET)
                : is_own(sim, command->request.id)))
        note_read(sim, op, node, effect->result);
    return true;
}

// ---- the end -----------------------------------------------------------------------------------

static void await_replies(struct sim *sim)
{
    int64_t until = sim->now + (int64_t)MS * 1000 * SIM_OPEN_S_MAX;
    for (int n = 0; n < sim->node_count; n++) {
        while (sim_writers_use(sim, n) && sim->now < until && !sim->oracle.failed)
            sim_run_until(sim, sim->now + MS);
        if (sim_writers_use(sim, n))
            sim_oracle_fail(&sim->oracle, "a request for a single writer's key never ends");
    }
}

void sim_writers_audit(struct sim *sim)
{
    struct sim_writers *all = &sim->writers;
    await_replies(sim);
    all->ops = SIM_WRITER_OPS + 1;
    for (int k = all->current; k >= 0 && !sim->oracle.failed; k--) {
        if (all->key[k].excuse != SIM_CHECKED || all->key[k].count == 0)
            continue;
        all->current = k;
        begin(sim, (struct sim_writer_op){.verb = SIM_WRITER_GET, .quorum = sim->ring.n});
        await_replies(sim);
    }
}
