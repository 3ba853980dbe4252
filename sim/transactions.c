// Simulated clients for commands, MULTI/EXEC blocks and scripts.
//
// Each client has one operation or pipeline in progress, and does for it what the Redis interface does: it sends
// the steps, commits, and restarts the transaction with its original age. All values are numbers.
// Each run uses a random subset of the kinds of operations, and has one hot key.
#include <stdio.h>

#include "core/data/score.h"
#include "sim/world.h"

enum kind { COMMAND, READ_KEY, PLAIN_SET, BLOCK, MOVE, LIMIT, WATCH, COUNT, BARRIER, RUN, KINDS };

enum { POLL_MS = 100, LONG_TTL_MS = 1 << 30, TICKETS_PER_OP = SIM_TX_STEPS_MAX + 1 };

// Timestamps order a plain SET after the writes that ended this long before it.
enum { IDLE_MS = 2 };

enum { SLOW_BLOCK_MS = 800 };

static const struct gr_bytes names[SIM_TX_NAMES] = {
    {(const uint8_t *)"a", 1}, {(const uint8_t *)"b", 1}, {(const uint8_t *)"c", 1}};

static uint32_t below(struct sim_transactions *all, uint32_t bound)
{
    return (uint32_t)gr_random_below(&all->random, bound);
}

static void wake(struct sim *sim, int c, int64_t delay)
{
    sim->transactions.client[c].due_ns = sim->now + delay;
    sim_push(sim, TRANSACT, -1, delay)->peer = c;
}

// In the other runs, faults rarely meet a lock on the register (transactions_oracle-5).
static bool has_slow_blocks(const struct sim *sim)
{
    return sim->scenario == SIM_SCENARIO_FAULTS && sim->plan.seed % 16 == 3;
}

void sim_transactions_init(struct sim *sim)
{
    static const char *const key[SIM_TX_KEYS] = {
        "register", "number", "hash", "mixed", "limiter", "ledger", "ledgers"};
    static const uint32_t paces[] = {2000, 20000, 100000};
    struct sim_transactions *all = &sim->transactions;
    for (int k = 0; k < SIM_TX_KEYS; k++)
        all->key[k] = gr_key_make(gr_bytes_text("blocks"), gr_bytes_text(key[k]));
    all->kinds = below(all, 1u << KINDS) | 1u << below(all, KINDS);
    all->exceeds_write = sim->node[0].config.write_elements < SIM_TX_NAMES;
    if (all->exceeds_write)
        all->kinds |= 1u << BLOCK;
    if (!all->is_ordered && sim_scenario_is_serial(sim->scenario))
        all->kinds =
            (all->kinds & ~(1u << RUN | (unsigned)all->exceeds_write << READ_KEY)) | 1u << BLOCK;
    all->paged = sim->node[0].config.page_rows <= SIM_TX_NAMES;
    all->sorted = all->paged || sim->plan.seed / 32 % 2 == 1;
    all->hot = below(all, 900);
    all->client_nodes = 1 + below(all, (uint32_t)sim->node_count);
    all->hot_reads = below(all, 2) == 0 ? 7 : 2;
    all->hot_key = below(all, SIM_TX_LIMITER);
    all->pace_us = paces[below(all, GR_COUNT(paces))];
    if (sim->scenario != SIM_SCENARIO_HEALTHY) // the operations have to last for the whole run
        all->pace_us = (uint32_t)(sim->plan.until_ms * 1500 * sim->plan.clients / SIM_TX_OPS_MAX);
    if (sim->scenario == SIM_SCENARIO_OWNERLESS) {
        all->kinds = 1u << COUNT;
        all->pace_us *= 2; // the ledgers have fewer digits than there are operations
    }
    if (sim->scenario == SIM_SCENARIO_SITES)
        all->kinds |= 1u << COUNT;
    if (has_slow_blocks(sim)) {
        all->kinds |= 1u << BLOCK | 1u << COMMAND;
        all->hot_key = SIM_TX_REGISTER;
        all->hot = 900;
    }
    for (int c = 0; c < sim->plan.clients; c++)
        wake(sim, c, 100 * MS);
}

// ---- choosing operations ---------------------------------------------------------------------

static enum sim_tx_key draw_key(struct sim_transactions *all)
{
    return gr_random_chance(&all->random, all->hot) ? all->hot_key : below(all, SIM_TX_LIMITER);
}

static struct sim_tx_step *add(struct sim_tx_op *op, enum sim_tx_key key, enum gr_verb verb)
{
    gr_assert(op->count < SIM_TX_STEPS_MAX);
    op->keys |= 1u << key;
    op->step[op->count] =
        (struct sim_tx_step){.op = GR_OP_UPDATE, .verb = verb, .key = key, .type = GR_TYPE_STRING};
    return &op->step[op->count++];
}

static void add_read(struct sim_tx_op *op, enum sim_tx_key key)
{
    struct sim_tx_step *step = add(op, key, GR_VERB_SET);
    step->op = GR_OP_GET;
    step->whole = true;
}

static void add_command(struct sim_transactions *all, struct sim_tx_op *op, enum sim_tx_key key)
{
    static const enum gr_verb verbs[][8] = {
        [GR_TYPE_STRING] = {GR_VERB_SET, GR_VERB_SET, GR_VERB_ADD, GR_VERB_ADD, GR_VERB_GETDEL,
            GR_VERB_DELETE, GR_VERB_EXPIRE, GR_VERB_PERSIST},
        [GR_TYPE_HASH] = {GR_VERB_INSERT, GR_VERB_INSERT, GR_VERB_ADD, GR_VERB_ADD, GR_VERB_REMOVE,
            GR_VERB_DELETE, GR_VERB_EXPIRE, GR_VERB_PERSIST},
        [GR_TYPE_SET] = {GR_VERB_INSERT, GR_VERB_INSERT, GR_VERB_INSERT, GR_VERB_POP,
            GR_VERB_REMOVE, GR_VERB_DELETE, GR_VERB_EXPIRE, GR_VERB_PERSIST},
        [GR_TYPE_ZSET] = {GR_VERB_INSERT, GR_VERB_INSERT, GR_VERB_INSERT, GR_VERB_POP,
            GR_VERB_REMOVE, GR_VERB_DELETE, GR_VERB_EXPIRE, GR_VERB_PERSIST}};
    enum gr_type type = key == SIM_TX_HASH ? GR_TYPE_HASH : GR_TYPE_STRING;
    if (key == SIM_TX_MIXED)
        type = GR_TYPE_HASH + below(all, 3);
    if (key == SIM_TX_MIXED && type == GR_TYPE_HASH && all->paged) // a section has one type
        type = GR_TYPE_SET;
    if (type == GR_TYPE_SET && all->sorted)
        type = GR_TYPE_ZSET;
    enum gr_verb verb = verbs[type][below(all, 8)];
    struct sim_tx_step *step =
        add(op, key, key == SIM_TX_REGISTER && verb == GR_VERB_ADD ? GR_VERB_SET : verb);
    step->type = type;
    step->name = type == GR_TYPE_STRING ? 0 : (int)below(all, SIM_TX_NAMES);
    step->number = 1 + below(all, 1000000);
    step->trims = step->verb == GR_VERB_POP && type == GR_TYPE_ZSET && step->number % 2 == 0;
    bool sets = step->verb == GR_VERB_SET;
    step->nx = (sets || step->verb == GR_VERB_INSERT) && below(all, 3) == 0;
    step->want_old = sets && !step->nx && (!op->block || below(all, 2) == 0);
    if (step->verb == GR_VERB_EXPIRE || (sets && below(all, 4) == 0))
        step->ttl_ms = below(all, 2) == 0 ? 1 + below(all, 60) : LONG_TTL_MS;
    if (op->block && below(all, 8) < (key == all->hot_key ? all->hot_reads : 2)) {
        step->op = GR_OP_GET;
        step->whole = type == GR_TYPE_STRING || below(all, 2) == 0;
    }
}

// Adds nothing if that ledger has used all its digits.
static void add_entry(struct sim *sim, struct sim_tx_op *op, uint32_t ledger)
{
    struct sim_transactions *all = &sim->transactions;
    if (all->digits[ledger] == SIM_TX_DIGITS)
        return;
    struct sim_tx_step *step = add(op, ledger == 0 ? SIM_TX_LEDGER : SIM_TX_LEDGERS, GR_VERB_ADD);
    step->type = ledger == 0 ? GR_TYPE_STRING : GR_TYPE_HASH;
    step->name = ledger == 0 ? 0 : (int)ledger - 1;
    step->number = INT64_C(1) << 2 * all->digits[ledger]++;
    all->site_digits[sim_scenario_site(sim, op->node)][ledger] |= 3 * step->number;
}

static void draw_block(struct sim *sim, struct sim_tx_op *op, bool barrier)
{
    struct sim_transactions *all = &sim->transactions;
    enum sim_tx_key key = draw_key(all);
    // After a barrier a transaction may release its locks for another key. That is a stated limit.
    bool one_key = barrier ? sim_scenario_is_serial(sim->scenario) : below(all, 4) == 0;
    op->block = true;
    op->early = barrier;
    op->parallel = !barrier && below(all, 2) == 0;
    op->discards = !barrier && below(all, 16) == 0 && !all->exceeds_write;
    for (uint32_t i = 0, count = 2 + below(all, 4); i < count; i++) {
        add_command(all, op, one_key ? key : draw_key(all));
        if (i == 0 && barrier)
            add(op, op->step[0].key, GR_VERB_LOCK)->op = GR_OP_COUNT;
    }
    if (!one_key && below(all, 2) == 0)
        add_entry(sim, op, below(all, 1 + SIM_TX_NAMES));
}

static void draw_move(struct sim_transactions *all, struct sim_tx_op *op)
{
    enum sim_tx_key from = below(all, 2) == 0 ? SIM_TX_REGISTER : SIM_TX_NUMBER;
    op->block = true;
    add_read(op, from);
    add(op, from == SIM_TX_NUMBER ? SIM_TX_REGISTER : SIM_TX_NUMBER, GR_VERB_SET)->condition =
        SIM_IF_STRING;
    add(op, from, GR_VERB_DELETE)->condition = SIM_IF_STRING;
    op->step[2].last = true;
}

static void draw_limit(struct sim_transactions *all, struct sim_tx_op *op)
{
    op->block = below(all, 4) > 0;
    add(op, SIM_TX_LIMITER, op->block ? GR_VERB_ADD : GR_VERB_DELETE)->number = 1;
    if (!op->block)
        return;
    add(op, SIM_TX_LIMITER, GR_VERB_EXPIRE)->condition = SIM_IF_NEW;
    op->step[1].ttl_ms = LONG_TTL_MS;
}

static void draw_exec(
    struct sim_transactions *all, struct sim_tx_op *op, const struct sim_tx_op *watch)
{
    op->block = true;
    op->mark = watch->step[0].integer;
    add(op, watch->step[0].key, GR_VERB_MARK);
    add_command(all, op, watch->step[0].key);
    op->step[1].condition = SIM_IF_UNCHANGED;
}

static unsigned keys_in_use(const struct sim *sim, bool exclusively)
{
    unsigned keys = 0;
    for (int c = 0; c < sim->plan.clients; c++) {
        struct sim_tx_op *op = sim->transactions.client[c].op;
        for (op = op != NULL ? sim_pipeline_first(op) : NULL; op != NULL;
            op = sim_pipeline_next(op))
            keys |= op->ended == 0 && (op->exclusive || !exclusively) ? op->keys : 0;
    }
    return keys;
}

// Where it may bypass its coordinator, the key has to be idle. Otherwise the SET becomes a command.
static void draw_plain_set(struct sim *sim, struct sim_tx_op *op, enum sim_tx_key key)
{
    struct sim_transactions *all = &sim->transactions;
    add(op, key, GR_VERB_SET)->number = 1 + below(all, 1000000);
    if (!sim_scenario_is_serial(sim->scenario) || all->is_ordered)
        return;
    op->exclusive =
        !(keys_in_use(sim, false) >> key & 1) && sim->now - all->used_ns[key] >= IDLE_MS * MS;
    op->step[0].want_old = !op->exclusive;
}

static void draw_run(struct sim_transactions *all, struct sim_tx_op *op)
{
    op->run = below(all, 2) == 0 ? SIM_RUN_COMMAND : SIM_RUN_PIPELINE;
    bool reads = below(all, 2) == 0;
    for (uint32_t count = 2 + below(all, 4); op->count < 2 || count > 0; count -= count > 0) {
        enum sim_tx_key key = below(all, 2) == 0 ? draw_key(all) : below(all, SIM_TX_LIMITER);
        if (op->run == SIM_RUN_COMMAND && (op->keys >> key & 1))
            continue;
        reads ^= op->run == SIM_RUN_PIPELINE && below(all, 4) == 0;
        if (reads)
            add_read(op, key);
        else if (op->run == SIM_RUN_PIPELINE && below(all, 2) == 0)
            add_command(all, op, key);
        else
            add(op, key, GR_VERB_SET)->number = 1 + below(all, 1000000);
    }
}

static void draw(struct sim *sim, struct sim_tx_op *op)
{
    struct sim_transactions *all = &sim->transactions;
    enum kind kind = below(all, KINDS);
    while (!(all->kinds >> kind & 1))
        kind = below(all, KINDS);
    kind = sim_scenario_site(sim, op->node) != 0 ? COUNT : kind;
    if (kind == COMMAND) {
        add_command(all, op, draw_key(all));
    } else if (kind == READ_KEY) {
        add_read(op, draw_key(all));
    } else if (kind == PLAIN_SET) {
        draw_plain_set(sim, op, draw_key(all));
    } else if (kind == RUN) {
        draw_run(all, op);
    } else if (kind == BLOCK || kind == BARRIER) {
        draw_block(sim, op, kind == BARRIER);
    } else if (kind == MOVE) {
        draw_move(all, op);
    } else if (kind == LIMIT) {
        draw_limit(all, op);
    } else if (kind == WATCH) {
        add(op, draw_key(all), GR_VERB_MARK);
    } else {
        bool fields = sim->scenario == SIM_SCENARIO_OWNERLESS;
        op->block = below(all, 2) == 0;
        for (int i = 0; i < 1 + op->block; i++)
            add_entry(
                sim, op, fields ? 1 + below(all, SIM_TX_NAMES) : below(all, 1 + SIM_TX_NAMES));
        if (fields && op->block && op->count > 0)
            add(op, SIM_TX_LEDGERS, GR_VERB_EXPIRE)->ttl_ms = LONG_TTL_MS; // as a limiter does
    }
}

// ---- sending ---------------------------------------------------------------------------------

static void submit(struct sim *sim, struct sim_tx_op *op, int step, struct gr_request *request)
{
    uint64_t number = (uint64_t)((op - sim->transactions.op) * TICKETS_PER_OP + step);
    request->ticket = TRANSACTION_TICKET + number;
    request->id = (struct gr_request_id){TRANSACTION_TICKET, number};
    request->transaction = op->tag;
    request->run = sim_run_tag(sim, op, step);
    struct gr_arena arena = {0};
    if (step == 0 && op->declares && !op->tag.is_alone && op->tag.unit == 0)
        request->transaction.declared = sim_pipeline_declare(sim, op, &arena);
    op->in_flight++;
    (void)sim_submit(sim, op->node, request);
    gr_arena_deinit(&arena);
}

static void send_step(struct sim *sim, struct sim_tx_op *op, int index)
{
    struct sim_tx_step *step = &op->step[index];
    if (step->condition == SIM_IF_STRING)
        step->number = op->step[0].shown.number[0];
    char digits[24];
    snprintf(digits, sizeof digits, "%lld", (long long)step->number);
    struct gr_arena arena = {0};
    struct gr_bytes value = step->type == GR_TYPE_ZSET
                                ? gr_rank_join(&arena, (uint64_t)step->number, gr_bytes(NULL, 0))
                                : gr_bytes_text(digits);
    bool named = step->op == GR_OP_GET
                     ? !step->whole
                     : step->verb == GR_VERB_INSERT || step->verb == GR_VERB_REMOVE ||
                           step->verb == GR_VERB_ADD;
    step->expires = step->ttl_ms == 0 ? 0 : op->now + step->ttl_ms;
    step->state = SIM_SENT;
    step->sent_ns = sim->now;
    sim_transactions_note_stored(sim, step);
    struct gr_request request = {.op = step->op,
        .verb = step->verb,
        .key = sim->transactions.key[step->key],
        .r = op->final ? sim->ring.n : 0,
        .scope = {.type = (uint8_t)step->type,
            .name = &names[step->name],
            .count = named && step->type != GR_TYPE_STRING,
            .all = step->whole},
        .value = step->op == GR_OP_COUNT ? gr_bytes(NULL, 0) : value,
        .values = step->verb == GR_VERB_INSERT && step->type != GR_TYPE_SET ? &value : NULL,
        .expires.ms = step->expires,
        .nx = step->nx,
        .want_old = step->want_old || step->verb == GR_VERB_POP,
        .last = step->last,
        .announces = op->run == SIM_RUN_PIPELINE && sim_run_is_command(step),
        .add = step->verb == GR_VERB_ADD ? GR_ADD_WHOLE : GR_ADD_NOTHING,
        .amount = step->number * GR_NUMBER_ONE,
        .limit = step->verb == GR_VERB_POP && !step->trims};
    struct gr_section section = gr_section_all(GR_ORDER_PLACE);
    bool pops = step->op == GR_OP_UPDATE && step->verb == GR_VERB_POP;
    if (pops && step->type == GR_TYPE_ZSET)
        section = gr_section_first(1, false);
    if (pops && step->trims) { // the core continues a single command by itself
        section.stop = -2;
        section.limit = !op->block ? 1 : section.limit;
    }
    if (pops)
        request.scope.section = &section;
    bool is_collection =
        step->key == SIM_TX_HASH || step->key == SIM_TX_MIXED || step->key == SIM_TX_LEDGERS;
    if (step->whole && sim->transactions.paged && is_collection)
        request.scope = (struct gr_scope){
            .type = step->key == SIM_TX_MIXED ? GR_TYPE_ZSET : GR_TYPE_HASH, .section = &section};
    sim_tell(sim,
        "operation %d.%d at node %d, attempt %llu: op %d, verb %d%s, %s, type %d, name %d, "
        "number %s, TTL %lld",
        (int)(op - sim->transactions.op), index, op->node, (unsigned long long)op->tag.number,
        step->op, step->verb, step->nx ? " NX" : "", (const char *)request.key.key.data, step->type,
        step->name, digits, (long long)step->ttl_ms);
    submit(sim, op, index, &request);
    gr_arena_deinit(&arena);
}

static bool is_needed(const struct sim_tx_op *op, int index)
{
    const struct sim_tx_step *first = &op->step[0], *step = &op->step[index];
    if (step->condition == SIM_ALWAYS)
        return true;
    if (op->step[index - 1].state != SIM_ANSWERED || op->step[index - 1].err != GR_OK)
        return false;
    if (step->condition == SIM_IF_STRING)
        return first->shown.type == GR_TYPE_STRING;
    return first->integer == (step->condition == SIM_IF_NEW ? 1 : op->mark);
}

static bool is_running(const struct sim *sim, const struct sim_tx_op *op)
{
    return sim->node[op->node].node != NULL && sim->node[op->node].life == op->life;
}

static void begin_attempt(struct sim *sim, struct sim_tx_op *op);

// Like a long script, it delays its commit.
static bool keeps_its_locks(const struct sim *sim, const struct sim_tx_op *op)
{
    return has_slow_blocks(sim) && (op - sim->transactions.op) % 3 == 0 &&
           sim->now - op->began_ns < SLOW_BLOCK_MS * (int64_t)MS;
}

static void go_on(struct sim *sim, struct sim_tx_op *op)
{
    unsigned busy = 0;
    bool done = true;
    for (int i = 0; i < op->count && is_running(sim, op); i++) {
        struct sim_tx_step *step = &op->step[i];
        bool waits = op->run != SIM_RUN_NONE ? !sim_run_admits(op, i)
                     : op->parallel          ? busy >> step->key & 1
                                             : busy != 0;
        if (step->state == SIM_UNSENT && !waits && (op->failed || !is_needed(op, i)))
            step->state = SIM_SKIPPED;
        else if (step->state == SIM_UNSENT && !waits)
            send_step(sim, op, i);
        if (step->state <= SIM_SENT) {
            busy |= 1u << step->key;
            done = false;
        }
    }
    if (!done || !op->block || op->ending || !is_running(sim, op) || keeps_its_locks(sim, op))
        return;
    if (op->is_combined && !op->failed && sim_pipeline_next(op) != NULL) {
        begin_attempt(sim, op + 1);
        go_on(sim, op + 1);
        return;
    }
    op->ending = true;
    bool aborts = op->failed || (op->discards && !op->early);
    submit(
        sim, op, SIM_TX_STEPS_MAX, &(struct gr_request){.op = aborts ? GR_OP_ABORT : GR_OP_COMMIT});
}

static void begin_attempt(struct sim *sim, struct sim_tx_op *op)
{
    op->now = sim_clocks_time(sim, op->node).ms;
    op->failed = op->ending = op->answered = false;
    op->group = 0;
    sim->transactions.client[op->client].op = op;
    for (int i = 0; i < op->count; i++)
        op->step[i].state = SIM_UNSENT;
    if (op != sim_pipeline_first(op)) {
        op->tag = op[-1].tag;
        op->tag.unit++;
        op->tag.time.ms = op->now;
        return;
    }
    if (op->block)
        op->tag = (struct gr_transaction_tag){.number = ++sim->transactions.attempts,
            .age = (uint64_t)(op - sim->transactions.op) + 1,
            .time = {op->now},
            .is_strict = op->tag.is_strict,
            .is_alone = op->tag.is_alone};
}

static void begin(struct sim *sim, struct sim_tx_op *op)
{
    for (struct sim_tx_op *each = op; each != NULL; each = sim_pipeline_next(each)) {
        each->life = sim->node[op->node].life;
        each->began = sim_order(sim);
        each->began_ns = sim->now;
        sim->transactions.count++;
    }
    begin_attempt(sim, op);
    go_on(sim, op);
}

static bool has_incremented(const struct sim_tx_op *op)
{
    return op != NULL && !op->block && op->step[0].verb == GR_VERB_ADD &&
           op->step[0].type == GR_TYPE_STRING && op->step[0].key < SIM_TX_LIMITER;
}

// Appends more blocks to the one that is about to begin.
static void draw_pipeline(struct sim *sim, struct sim_tx_op *first)
{
    struct sim_transactions *all = &sim->transactions;
    int count = 1;
    for (int i = 1; i < SIM_TX_PIPELINE_MAX && all->count + count < SIM_TX_OPS_MAX; i++) {
        struct sim_tx_op op = {.client = first->client, .node = first->node, .must = first->must};
        draw(sim, &op);
        if (op.block && op.count > 0 && !(op.keys & keys_in_use(sim, true)))
            first[count++] = op;
    }
    for (int i = 0; i < count; i++) {
        first[i].pipelined = count;
        first[i].position = i;
        first[i].is_combined = first[i].declares = true;
        first[i].discards = false;
    }
}

static void begin_next(struct sim *sim, int c)
{
    struct sim_transactions *all = &sim->transactions;
    struct sim_tx_client *client = &all->client[c];
    bool is_anywhere = below(all, 4) == 0 || sim->scenario == SIM_SCENARIO_OWNERLESS;
    struct sim_tx_op op = {.client = c,
        .node = (int)below(all, is_anywhere ? (uint32_t)sim->node_count : all->client_nodes)};
    op.node = sim_scenario_node_for(sim, c, op.node);
    if (!sim_node_up(sim, op.node) || !sim_clocks_know(sim, op.node) ||
        !sim_scenario_admits(sim, op.node, &op.must))
        return;
    if (client->watch != NULL)
        draw_exec(all, &op, client->watch);
    else if (has_incremented(client->op) && (all->kinds >> PLAIN_SET & 1))
        draw_plain_set(sim, &op, client->op->step[0].key);
    else
        draw(sim, &op);
    if (op.count == 0 || (op.keys & keys_in_use(sim, true)))
        return;
    op.declares = op.block && client->watch == NULL && below(all, 4) > 0;
    client->watch = NULL;
    all->op[all->count] = op;
    if (op.declares && below(all, 4) == 0)
        draw_pipeline(sim, &all->op[all->count]);
    begin(sim, &all->op[all->count]);
}

void sim_transactions_act(struct sim *sim, int c)
{
    struct sim_transactions *all = &sim->transactions;
    struct sim_tx_op *op = all->client[c].op;
    if (all->client[c].due_ns != sim->now)
        return; // a later call of wake has replaced this turn
    if (op != NULL && op->ended == 0 && !is_running(sim, op)) {
        for (struct sim_tx_op *each = sim_pipeline_first(op); each != NULL;
            each = sim_pipeline_next(each)) {
            each->outcome = GR_INDETERMINATE;
            each->ended = sim_order(sim);
        }
    }
    if (op == NULL || op->ended != 0) {
        if (sim->quiet || all->count >= SIM_TX_OPS_MAX)
            return;
        wake(sim, c, sim_within(&all->random, 1, all->pace_us));
        begin_next(sim, c);
        return;
    }
    wake(sim, c, POLL_MS * MS); // the node may crash
    if (op->answered)
        begin_attempt(sim, op);
    go_on(sim, op);
}

void sim_transactions_read_all(struct sim *sim)
{
    struct sim_transactions *all = &sim->transactions;
    for (int s = 0; s < SIM_OPEN_S_MAX && keys_in_use(sim, false) != 0; s++)
        sim_run_until(sim, sim->now + 1000 * MS);
    for (enum sim_tx_key key = 0; key < SIM_TX_KEYS; key++) {
        struct sim_tx_op *op = &all->op[all->count];
        *op = (struct sim_tx_op){.must = true, .final = true};
        add_read(op, key);
        begin(sim, op);
        for (int ms = 0; ms < 4000 && op->ended == 0 && !sim->oracle.failed; ms++)
            sim_run_until(sim, sim->now + MS);
    }
}

// ---- replies ---------------------------------------------------------------------------------

static void keep_reply(struct sim *sim, struct sim_tx_step *step, const struct gr_result *result)
{
    step->state = SIM_ANSWERED;
    step->outcome = result->outcome;
    step->err = result->err;
    step->existed = result->existed;
    step->written = result->written;
    step->integer = result->integer;
    step->changed_ns = result->changed_at.ns;
    step->now = sim_run_is_command(step) ? step->now : result->now.ms;
    step->shown =
        result->err == GR_OK ? sim_transactions_shown(sim, result) : (struct sim_tx_value){0};
}

static void end_operation(struct sim *sim, struct sim_tx_op *op)
{
    struct sim_transactions *all = &sim->transactions;
    op->ended = sim_order(sim);
    op->ended_ms = sim_clocks_time(sim, op->node).ms;
    for (int key = 0; key < SIM_TX_KEYS; key++)
        all->used_ns[key] = op->keys >> key & 1 ? sim->now : all->used_ns[key];
    if (!op->block && op->step[0].verb == GR_VERB_MARK && op->err == GR_OK)
        all->client[op->client].watch = op;
    int64_t pause = sim_within(&all->random, 1, all->pace_us);
    wake(sim, op->client, has_incremented(op) ? IDLE_MS * MS : pause);
}

static void end_attempt(struct sim *sim, struct sim_tx_op *last)
{
    struct sim_tx_op *first = sim_pipeline_first(last), *next = sim_pipeline_next(last);
    bool restarts = last->block && last->err == GR_ERR_RESTART;
    for (struct sim_tx_op *op = first; op <= last; op++) {
        op->answered = true;
        sim_transactions_check_end(sim, op);
        if (!restarts || op->outcome == GR_DONE)
            end_operation(sim, op);
    }
    for (; restarts && first->ended != 0; first++) // the others run one after the other
        last->tag.is_alone = true;
    if (restarts) {
        next = first;
        first->tag = last->tag;
    }
    if (next == NULL)
        return;
    for (struct sim_tx_op *op = first; op != NULL; op = sim_pipeline_next(op))
        op->is_combined &= restarts && !last->tag.is_alone;
    next->answered = true; // its next turn begins an attempt
    sim->transactions.client[next->client].op = next;
    wake(sim, next->client, sim_within(&sim->transactions.random, 100, 10000));
}

// The time between two steps. Under faults some scripts are slow, so that they lose their locks.
static int64_t think(struct sim *sim)
{
    struct sim_transactions *all = &sim->transactions;
    bool slow =
        sim->scenario == SIM_SCENARIO_FAULTS && sim->plan.seed % 8 == 1 && below(all, 8) == 0;
    return sim_within(&all->random, 1, slow ? 400000 : 500);
}

void sim_transactions_ordered(struct sim *sim, uint64_t ticket)
{
    if (ticket < TRANSACTION_TICKET || ticket >= WRITER_TICKET)
        return;
    int number = (int)(ticket - TRANSACTION_TICKET);
    struct sim_tx_op *op = &sim->transactions.op[number / TICKETS_PER_OP];
    op->step[number % TICKETS_PER_OP].is_ordered = true;
    if (op->run != SIM_RUN_NONE)
        wake(sim, op->client, 0);
}

static void on_run_result(struct sim *sim, struct sim_tx_op *op)
{
    if (sim_run_end(sim, op))
        end_attempt(sim, op);
    else
        wake(sim, op->client, 0);
}

void sim_transactions_result(struct sim *sim, const struct gr_result *result)
{
    int number = (int)(result->ticket - TRANSACTION_TICKET), index = number % TICKETS_PER_OP;
    struct sim_tx_op *op = &sim->transactions.op[number / TICKETS_PER_OP];
    sim_tell(sim,
        "operation %d.%d is answered: %s%s, integer %lld, existed %d, written %d, type %d, changed at %.3f",
        number / TICKETS_PER_OP, index, gr_err_info(result->err)->name,
        result->aborted ? ", aborted" : "", (long long)result->integer, result->existed,
        result->written, result->value.type, (double)result->changed_at.ns / MS);
    bool ends = index == SIM_TX_STEPS_MAX;
    if (op->in_flight-- == 0 || (ends ? !op->ending : op->step[index].state != SIM_SENT)) {
        sim_oracle_fail(&sim->oracle, "operation %d is answered twice", number / TICKETS_PER_OP);
        return;
    }
    sim->lost_any |= result->outcome == GR_INDETERMINATE; // its dot may be a gap
    if (!ends) {
        keep_reply(sim, &op->step[index], result);
        op->group = gr_node_group_of(sim->node[op->node].node, op->tag.number);
    }
    if (!ends && op->block)
        op->step[index].follows = sim->transactions.written[op->step[index].key];
    sim_transactions_check_step(sim, op, ends ? NULL : &op->step[index], result);
    if (op->run != SIM_RUN_NONE) {
        on_run_result(sim, op);
        return;
    }
    if (!op->failed && (ends || result->aborted || !op->block)) {
        op->outcome = result->op == GR_OP_ABORT ? GR_REJECTED : result->outcome;
        op->err = result->err;
        op->now = result->op == GR_OP_GET && !op->block ? result->now.ms : op->now;
    }
    op->failed |= result->aborted;
    op->tag.is_strict |= result->aborted && result->degraded;
    op->tag.is_alone |= result->aborted && result->alone;
    if (ends)
        sim_pipeline_settle(op, result);
    if (ends || !op->block)
        end_attempt(sim, op);
    else
        wake(sim, op->client, think(sim));
}
