// Simulated clients for counters and collections.
//
// In every second run, these clients run alongside the string clients. They write one counter, two
// collections and one key of mixed types through any node that is up. They do not wait for replies, so many
// writes are concurrent, although some commands are sent in batches.
//
// The keys have their own bucket, which is flushed in half of these runs. The flush must not affect the
// other clients.
#include "core/data/score.h"
#include "sim/world.h"

// Two are in the last page, two in the first, and one is alone.
static const char *const names[SIM_TYPED_NAMES] = {"a9", "b141", "c19", "d148", "e757"};

static uint32_t below(struct sim_typed *typed, uint32_t bound)
{
    return (uint32_t)gr_random_below(&typed->random, bound);
}

static int part_of(const struct sim_typed *typed, int all)
{
    return typed->late ? all : all * 3 / 4;
}

void sim_typed_init(struct sim *sim)
{
    static const char *const key[SIM_TYPED_KEYS] = {"count", "hash", "set", "mixed"};
    static const uint32_t paces[] = {100, 300, 900}, removes[] = {0, 100, 300};
    struct sim_typed *typed = &sim->typed;
    typed->on = sim->plan.seed % 2 == 1 && sim->scenario == SIM_SCENARIO_NONE && !sim->strict.on;
    sim_stream_init(&typed->random, sim->plan.seed, SIM_STREAM_COUNTS, 0);
    for (int k = 0; k < SIM_TYPED_KEYS; k++)
        typed->key[k] = gr_key_make(gr_bytes_text("typed"), gr_bytes_text(key[k]));
    typed->type[SIM_KEY_COUNTER] = GR_TYPE_STRING;
    typed->type[SIM_KEY_HASH] = below(typed, 2) == 0 ? GR_TYPE_HASH : GR_TYPE_ZSET;
    typed->type[SIM_KEY_SET] = below(typed, 3) > 0 ? GR_TYPE_SET : GR_TYPE_LIST;
    typed->pace = paces[below(typed, GR_COUNT(paces))];
    typed->removes = removes[below(typed, GR_COUNT(removes))];
}

static enum gr_verb draw_verb(struct sim_typed *typed, enum gr_type type)
{
    static const enum gr_verb takes[][4] = {
        [GR_TYPE_STRING] = {GR_VERB_DELETE, GR_VERB_DELETE, GR_VERB_SET, GR_VERB_SET},
        [GR_TYPE_HASH] = {GR_VERB_DELETE, GR_VERB_REMOVE, GR_VERB_REMOVE, GR_VERB_INSERT},
        [GR_TYPE_SET] = {GR_VERB_DELETE, GR_VERB_REMOVE, GR_VERB_REMOVE, GR_VERB_POP},
        [GR_TYPE_ZSET] = {GR_VERB_DELETE, GR_VERB_REMOVE, GR_VERB_POP, GR_VERB_POP},
        [GR_TYPE_LIST] = {GR_VERB_DELETE, GR_VERB_POP, GR_VERB_POP, GR_VERB_POP}};
    if (gr_random_chance(&typed->random, typed->removes))
        return takes[type][below(typed, 4)];
    if (below(typed, 10) == 0)
        return below(typed, 3) == 0 ? GR_VERB_PERSIST : GR_VERB_EXPIRE;
    if (type == GR_TYPE_STRING || !gr_collections[type].is_counted)
        return type == GR_TYPE_STRING ? GR_VERB_ADD : GR_VERB_INSERT;
    return below(typed, type == GR_TYPE_HASH ? 4 : 2) == 0 ? GR_VERB_INSERT : GR_VERB_ADD;
}

// False: that name has had all its increments.
static bool draw(struct sim_typed *typed, struct sim_typed_op *ret)
{
    enum sim_typed_key key = below(typed, SIM_TYPED_KEYS);
    enum gr_type type = typed->type[key == SIM_KEY_MIXED ? below(typed, 3) : key];
    bool has_names = type != GR_TYPE_STRING && type != GR_TYPE_LIST;
    uint32_t name = has_names ? below(typed, SIM_TYPED_NAMES) : 0;
    *ret = (struct sim_typed_op){
        .key = key, .type = type, .verb = draw_verb(typed, type), .names = (uint8_t)(1u << name)};
    if (type != GR_TYPE_STRING && below(typed, 10) == 0) {
        *ret = (struct sim_typed_op){.key = key, .type = type, .verb = GR_VERB_MARK, .reads = true};
        return true;
    }
    if (has_names && (ret->verb == GR_VERB_INSERT || ret->verb == GR_VERB_REMOVE))
        ret->names |= (uint8_t)(below(typed, 3) == 0 ? 1u << below(typed, SIM_TYPED_NAMES) : 0);
    if (ret->verb == GR_VERB_DELETE || ret->verb == GR_VERB_POP)
        ret->names = (1u << SIM_TYPED_NAMES) - 1;
    ret->nx = ret->verb == GR_VERB_SET && below(typed, 3) == 0;
    if (ret->verb != GR_VERB_ADD)
        return true;
    ret->ticketed = type == GR_TYPE_STRING && below(typed, 4) == 0;
    if (typed->digits[key][name] == part_of(typed, SIM_TYPED_DIGITS))
        return false;
    ret->digit = typed->digits[key][name]++;
    return true;
}

// What a read or a pop selects, or the end at which a list grows.
static struct gr_section draw_section(struct sim_typed *typed, const struct sim_typed_op *op)
{
    if (!gr_collections[op->type].is_ordered) {
        struct gr_section section = gr_section_all(GR_ORDER_PLACE);
        section.from.rank = gr_random_below(&typed->random, GR_PLACES);
        section.to.rank += section.from.rank;
        section.stop = below(typed, 3);
        return section;
    }
    struct gr_section section = gr_section_first(1, below(typed, 2) == 0);
    if (op->reads) {
        section.start = below(typed, op->type == GR_TYPE_LIST ? 8 : 4);
        section.stop = section.start + below(typed, 4);
        section.limit = 1 + below(typed, 4);
    }
    return section;
}

// The values of an INSERT. That of a list element is the number of its command.
static const struct gr_bytes *draw_values(
    struct sim_typed *typed, int number, struct gr_arena *arena)
{
    enum gr_type type = typed->op[number].type;
    struct gr_bytes *value = gr_arena_array(arena, struct gr_bytes, SIM_TYPED_NAMES);
    for (int i = 0; i < SIM_TYPED_NAMES; i++) {
        value[i] = gr_bytes_text("0");
        if (type == GR_TYPE_ZSET)
            value[i] = gr_rank_join(arena,
                gr_rank_add(GR_RANK_ZERO, below(typed, 4) * GR_NUMBER_ONE), gr_bytes(NULL, 0));
        if (type == GR_TYPE_LIST)
            value[i] = gr_arena_copy(arena, gr_bytes(&(uint8_t){(uint8_t)number}, 1));
    }
    return gr_collections[type].has_values ? value : NULL;
}

// Tells progress.c what the next request of the command needs.
static void describe(struct sim *sim, int node, struct sim_typed_op *op)
{
    const struct gr_node_config *config = &sim->node[node].config;
    bool plain = op->verb == GR_VERB_SET && !op->nx;
    bool is_old = op->ticketed && config->spoken < GR_SPOKEN_TERMS;
    bool is_agreed = op->once.counter != 0 && !is_old;
    uint8_t majority = is_agreed ? sim->ring.n / 2 + 1 : 0;
    if (op->once.counter == 0)
        op->has_old_token = is_old;
    op->request = (struct sim_op){.kind = op->reads ? SIM_GET
                                          : plain   ? SIM_SET
                                                    : SIM_DEL,
        .only_adds = (op->verb == GR_VERB_ADD && !is_agreed) || op->verb == GR_VERB_INSERT,
        .returns_total =
            op->verb == GR_VERB_ADD || (op->verb == GR_VERB_INSERT && op->type == GR_TYPE_LIST),
        .may_be_conditional = is_agreed || op->nx || op->verb == GR_VERB_POP ||
                              op->verb == GR_VERB_EXPIRE || op->verb == GR_VERB_PERSIST,
        .increments = op->verb == GR_VERB_ADD,
        .mixed_types = op->key == SIM_KEY_MIXED,
        .has_token = is_old,
        .may_degrade = op->verb == GR_VERB_DELETE || op->verb == GR_VERB_REMOVE ||
                       op->verb == GR_VERB_EXPIRE || op->verb == GR_VERB_PERSIST ||
                       ((op->nx || op->verb == GR_VERB_POP) && sim_is_available(sim)),
        .dot = op->once,
        .key = -1,
        .partition = gr_ring_partition(&sim->ring, sim->typed.key[op->key].slot),
        .r = GR_MAX(config->r, majority),
        .w = config->w,
        .node = node,
        .first_ring = sim_first_ring(sim),
        .issued = sim_order(sim),
        .issued_ns = sim->now,
        .overlaps = op->in_flight++ > 0};
    op->latest_ns[node] = sim->now;
    if (op->open[node]++ == 0)
        op->open_ns[node] = sim->now;
    sim_progress_begin(sim, &op->request);
}

static void send(struct sim *sim, int node, int number)
{
    static const char *const verbs[] = {[GR_VERB_SET] = "set",
        [GR_VERB_DELETE] = "delete",
        [GR_VERB_EXPIRE] = "expire",
        [GR_VERB_PERSIST] = "persist",
        [GR_VERB_ADD] = "add to",
        [GR_VERB_INSERT] = "insert into",
        [GR_VERB_REMOVE] = "remove from",
        [GR_VERB_POP] = "pop from",
        [GR_VERB_MARK] = "read"};
    struct sim_typed *typed = &sim->typed;
    struct sim_typed_op *op = &typed->op[number];
    struct gr_bytes name[SIM_TYPED_NAMES];
    struct gr_arena arena = {0};
    struct gr_section section = draw_section(typed, op);
    bool asks = op->ticketed && op->once.counter == 0;
    struct gr_request request = {.op = op->flush   ? GR_OP_FLUSH
                                       : op->reads ? GR_OP_GET
                                                   : GR_OP_UPDATE,
        .nx = op->nx,
        .verb = op->verb,
        .ticket = TYPED_TICKET + (uint64_t)number,
        .id = {TYPED_TICKET, (uint64_t)number},
        .key = typed->key[op->key],
        .scope = {.type = (uint8_t)op->type, .name = name},
        .value = gr_bytes_text("0"),
        .values = op->verb == GR_VERB_INSERT ? draw_values(typed, number, &arena) : NULL,
        .want_old = op->verb == GR_VERB_POP,
        .add = asks ? GR_ADD_TICKET : GR_ADD_WHOLE,
        .amount = GR_NUMBER_ONE,
        .once = op->once,
        .limit = op->verb == GR_VERB_POP};
    if (op->reads || op->verb == GR_VERB_POP ||
        (op->verb == GR_VERB_INSERT && op->type == GR_TYPE_LIST))
        request.scope.section = &section;
    bool named =
        op->verb == GR_VERB_INSERT || op->verb == GR_VERB_REMOVE || op->verb == GR_VERB_ADD;
    for (int i = 0; i < SIM_TYPED_NAMES && named && op->type != GR_TYPE_STRING; i++)
        if (op->names >> i & 1)
            name[request.scope.count++] = gr_bytes_text(names[i]);
    for (int i = 0; i < op->digit; i++)
        request.amount *= 3;
    if (op->verb == GR_VERB_EXPIRE)
        request.expires.ms =
            op->key == SIM_KEY_MIXED ? sim_wall(sim).ms + below(typed, 2000) + 1 : INT64_C(1) << 45;
    op->expires_ms = request.expires.ms;
    if (op->began == 0)
        sim_typed_begins(sim, number);
    describe(sim, node, op);
    op->sent += !asks;
    sim_tell(sim, "typed %d: node %d is asked %sto %s %s, type %d, names %x, digit %d", number,
        node, asks ? "for a ticket " : "", op->flush ? "flush" : verbs[op->verb],
        (const char *)request.key.key.data, op->type, op->names, op->digit);
    (void)sim_submit(sim, node, &request);
    gr_arena_deinit(&arena);
}

// More increments of the same counter at once, which its coordinator may combine.
static void burst(struct sim *sim, int node, const struct sim_typed_op *first)
{
    struct sim_typed *typed = &sim->typed;
    int name = __builtin_ctz(first->names);
    for (int i = 0;
        i < 3 && sim_node_up(sim, node) && typed->count < part_of(typed, SIM_TYPED_OPS_MAX) &&
        typed->digits[first->key][name] < part_of(typed, SIM_TYPED_DIGITS);
        i++) {
        typed->op[typed->count] = (struct sim_typed_op){.key = first->key,
            .type = first->type,
            .verb = GR_VERB_ADD,
            .names = first->names,
            .digit = typed->digits[first->key][name]++};
        send(sim, node, typed->count++);
    }
}

void sim_typed_act(struct sim *sim)
{
    struct sim_typed *typed = &sim->typed;
    int node = (int)below(typed, (uint32_t)sim->node_count);
    if (!typed->on || !sim_node_up(sim, node) || !sim_clocks_know(sim, node))
        return;
    for (int i = 0; i < typed->count; i++) // whatever was answered, and whether or not
        if (sim_node_up(sim, node) && typed->op[i].once.counter != 0 && typed->op[i].sent < 3 &&
            below(typed, 1 + 8 * (uint32_t)typed->op[i].sent) == 0)
            send(sim, node, i);
    struct sim_typed_op *op = &typed->op[typed->count];
    if (typed->batch > 0 && op[-1].ended == 0 && sim_node_up(sim, typed->batch_node) &&
        below(typed, 20) > 0)
        return;
    node = typed->batch > 0 ? typed->batch_node : node;
    bool goes_on = typed->batch > 0;
    typed->batch -= goes_on;
    if (typed->count == part_of(typed, SIM_TYPED_OPS_MAX) || !sim_node_up(sim, node) ||
        !sim_clocks_know(sim, node) || !(goes_on || gr_random_chance(&typed->random, typed->pace)))
        return;
    if (sim->plan.seed % 8 > 4 && below(typed, 30) == 0)
        *op = (struct sim_typed_op){.flush = true, .verb = GR_VERB_DELETE};
    else if (!draw(typed, op))
        return;
    typed->batch += !goes_on && below(typed, 10) == 0 ? 3 : 0;
    typed->batch_node = node;
    send(sim, node, typed->count++);
    if (op->verb == GR_VERB_ADD && !op->ticketed && below(typed, 8) == 0)
        burst(sim, node, op);
}

// A plain SET does not run at the node that holds the counter's share. A run that ends with it
// leaves a spent share, which that node must remove (typed_oracle-5).
static void reset_counter(struct sim *sim)
{
    struct sim_typed *typed = &sim->typed;
    int node = (int)below(typed, (uint32_t)sim->node_count);
    if (typed->count == SIM_TYPED_OPS_MAX || !sim_node_up(sim, node) || !sim_clocks_know(sim, node))
        return;
    typed->op[typed->count] = (struct sim_typed_op){
        .key = SIM_KEY_COUNTER, .type = GR_TYPE_STRING, .verb = GR_VERB_SET, .names = 1};
    typed->reset = true;
    send(sim, node, typed->count++);
}

void sim_typed_go_on(struct sim *sim)
{
    struct sim_typed *typed = &sim->typed;
    typed->late = true;
    typed->pace = 1000;
    for (int i = 0; i < SIM_TYPED_OPS_MAX / 4 && typed->on && sim->plan.seed % 4 == 3; i++) {
        sim_run_until(sim, sim->now + (i % 10 == 0 ? 1000 : below(typed, 3)) * (int64_t)MS);
        sim_typed_act(sim);
    }
    if (typed->on && sim->plan.seed % 8 == 3)
        reset_counter(sim);
}

// The oldest request of `op` at that node has ended.
static void note_waiters(struct sim *sim, const struct sim_typed_op *op, int node)
{
    struct sim_op ended = op->request;
    ended.node = node;
    ended.issued_ns = op->open_ns[node];
    sim_progress_note_waiters(sim, &ended);
}

void sim_typed_result(struct sim *sim, int node, const struct gr_result *result)
{
    int number = (int)(result->ticket - TYPED_TICKET);
    struct sim_typed_op *op = &sim->typed.op[number];
    sim_tell(sim, "typed %d is answered: %s, %lld", number, gr_err_info(result->err)->name,
        (long long)result->integer);
    // An answer does not say which request it is for, so overlapping retries cannot be judged.
    op->in_flight--;
    gr_assert(op->open[node] > 0);
    if (op->request.overlaps)
        note_waiters(sim, op, node);
    op->open[node]--;
    op->open_ns[node] = op->latest_ns[node];
    bool is_too_old = op->has_old_token && !op->request.has_token; // after the switchover
    if (is_too_old && !op->request.overlaps && result->err == GR_OK)
        sim_oracle_fail(&sim->oracle, "typed %d has a token from before the switchover", number);
    if (!op->flush && !op->request.overlaps && !is_too_old)
        sim_progress_end(sim, &op->request, "typed", number, result);
    // A node with no link and a failed store keeps the watermarks in memory, and passes them on later.
    if (op->flush && result->outcome == GR_INDETERMINATE)
        sim_typed_arm_flush(sim, op);
    if (op->sent == 0) {
        op->once = result->err == GR_OK ? result->once : op->once;
        return;
    }
    bool inserts = op->verb == GR_VERB_INSERT; // is done when it is said to be (edit-1)
    op->done |=
        result->outcome == GR_DONE && (result->written || inserts || op->flush || op->ticketed);
    if (op->verb == GR_VERB_REMOVE &&
        result->integer == 0) // decide-7: it leaves hidden types alone
        op->last = (struct sim_typed_set){0};
    op->heard = result->unheard == 0 && op->request.first_ring == sim->latest;
    op->rejected += result->outcome == GR_REJECTED || (result->outcome == GR_DONE && !op->done);
    op->ended = op->over = sim->typed.count;
    op->answered = sim_order(sim);
    if (op->done)
        sim_typed_succeeds(sim, number);
    if (op->reads && result->err == GR_OK)
        sim_typed_check_section(sim, number, result);
    if (op->verb != GR_VERB_POP || result->item_count != 1)
        return;
    if (op->type == GR_TYPE_LIST)
        op->popped = result->item[0].value.data[0] + 1;
    else
        op->names = (uint8_t)(1u << (result->item[0].name.data[0] - 'a'));
}

void sim_typed_crashed(struct sim *sim, int node)
{
    struct sim_typed *typed = &sim->typed;
    for (struct sim_typed_op *op = typed->op; op < typed->op + typed->count; op++) {
        if (op->open[node] > 0)
            note_waiters(sim, op, node);
        op->open[node] = 0;
        if (op->over == 0 && op->request.node == node)
            op->over = typed->count;
    }
}
