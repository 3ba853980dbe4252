// Simulated clients of strict keys: commands, blocks on the keys of one group, and flushes.
//
// Operations begin at random moments, some in bursts at one node, so that increments are combined and
// blocks form groups. Each attempt at a block is an operation of its own. Each run has its own mix.
#include <stdio.h>
#include <string.h>

#include "core/data/score.h"
#include "sim/world.h"

enum { TICKETS_PER_OP = SIM_STRICT_STEPS_MAX + 1 };

static const char *const verb_names[] = {[GR_VERB_SET] = "set",
    [GR_VERB_DELETE] = "delete",
    [GR_VERB_APPEND] = "append",
    [GR_VERB_EXPIRE] = "expire",
    [GR_VERB_PERSIST] = "persist",
    [GR_VERB_GETDEL] = "getdel",
    [GR_VERB_ADD] = "add",
    [GR_VERB_INSERT] = "insert",
    [GR_VERB_REMOVE] = "remove",
    [GR_VERB_POP] = "pop",
    [GR_VERB_RESTORE] = "restore"};

static uint32_t below(struct sim_strict *strict, uint32_t bound)
{
    return (uint32_t)gr_random_below(&strict->random, bound);
}

static int number_of(const struct sim *sim, const struct sim_strict_op *op)
{
    return (int)(op - sim->strict.op);
}

void sim_strict_clients_init(struct sim *sim)
{
    static const uint32_t blocks[] = {0, 200, 200, 700}, ttls[] = {0, 60, 250};
    struct sim_strict *strict = &sim->strict;
    strict->op = gr_hook_memory(NULL, SIM_STRICT_OPS_MAX * sizeof *strict->op);
    strict->tags = below(strict, 2) == 0 ? 1 : 1 + (int)below(strict, SIM_STRICT_TAGS);
    strict->keys = 1 + (int)below(strict, SIM_STRICT_KEYS);
    strict->spreads = strict->keys > 1 && sim->plan.seed % 4 >= 2;
    for (int t = 0; t < strict->tags + strict->shared_tags; t++) {
        struct sim_strict_tag *tag = &strict->tag[t];
        for (int k = 0; k < SIM_STRICT_KEYS; k++) {
            bool is_spread = strict->spreads && t < strict->tags;
            (void)snprintf(tag->name[k], sizeof tag->name[k], is_spread ? "s{%c%d}" : "s{%c}%d",
                t < strict->tags ? 't' + t : 'a' + t, k);
            tag->key[k] = gr_key_make(gr_bytes_text("locks"), gr_bytes_text(tag->name[k]));
            tag->kind[k] = t < strict->tags ? below(strict, SIM_STRICT_KINDS) : SIM_STRICT_NUMBER;
            tag->partition[k] = gr_ring_partition(&sim->ring, tag->key[k].slot);
        }
    }
    strict->blocks = blocks[below(strict, GR_COUNT(blocks))];
    strict->ttls = ttls[below(strict, GR_COUNT(ttls))];
    strict->flushes = below(strict, 4) == 0 ? 25 : 0;
    strict->home = below(strict, 3) == 0 ? (int)below(strict, (uint32_t)sim->node_count) : -1;
    strict->pace_us = (uint32_t)(sim->plan.until_ms * 3000 / sim_strict_ops(strict));
    if (strict->is_conditional)
        sim_conditional_init(sim);
}

// ---- choosing operations ---------------------------------------------------------------------

// Concurrent ordinary writes of several types hide each other, so a key has one type until it is strict.
static enum sim_strict_kind draw_kind(struct sim_strict *strict, int tag, int key)
{
    enum sim_strict_kind kind = strict->tag[tag].kind[key];
    if (kind != SIM_STRICT_MIXED)
        return kind;
    return strict->ready_ns == 0 ? SIM_STRICT_HASH : 1 + below(strict, SIM_STRICT_MIXED - 1);
}

static struct sim_strict_step draw_read(
    struct sim_strict *strict, int key, enum sim_strict_kind kind)
{
    static const enum gr_type types[] = {
        GR_TYPE_STRING, GR_TYPE_STRING, GR_TYPE_HASH, GR_TYPE_SET, GR_TYPE_ZSET, GR_TYPE_LIST};
    return (struct sim_strict_step){
        .op = GR_OP_GET, .type = types[kind], .key = key, .number = 1 + below(strict, 1000000)};
}

static void draw_options(struct sim_strict *strict, bool is_block, struct sim_strict_step *step)
{
    uint32_t dice = below(strict, 8);
    bool sets = step->verb == GR_VERB_SET, restores = step->verb == GR_VERB_RESTORE;
    bool is_single = __builtin_popcount(step->names) == 1;
    step->nx = dice < 2 && (sets || restores ||
                               (step->verb == GR_VERB_INSERT && is_single &&
                                   (step->type == GR_TYPE_HASH || step->type == GR_TYPE_ZSET)));
    step->xx = sets && dice == 2;
    step->want_old = sets && dice == 3;
    step->keep_ttl = sets && dice == 4;
    step->reverse = below(strict, 2) == 0;
    step->count = is_block || step->type == GR_TYPE_SET ? 1 : 1 + below(strict, 3);
    if (dice == 7 && !is_block && strict->ready_ns != 0 && (sets || step->verb == GR_VERB_DELETE)) {
        step->op = GR_OP_PUT;
        step->type = GR_TYPE_STRING;
    }
    bool is_short = strict->ready_ns != 0 && gr_random_chance(&strict->random, 3 * strict->ttls);
    if (step->verb == GR_VERB_EXPIRE || ((sets || restores) && is_short && !step->keep_ttl))
        step->ttl_ms =
            is_short ? 1 + below(strict, SIM_STRICT_SHORT_TTL_MS) : SIM_STRICT_LONG_TTL_MS;
}

struct sim_strict_step sim_strict_draw_step(struct sim_strict *strict, int tag, bool is_block)
{
    static const enum gr_verb verbs[][8] = {
        {GR_VERB_SET, GR_VERB_SET, GR_VERB_SET, GR_VERB_APPEND, GR_VERB_APPEND, GR_VERB_GETDEL,
            GR_VERB_DELETE, GR_VERB_RESTORE},
        {GR_VERB_SET, GR_VERB_ADD, GR_VERB_ADD, GR_VERB_ADD, GR_VERB_ADD, GR_VERB_GETDEL,
            GR_VERB_SET, GR_VERB_RESTORE},
        {GR_VERB_INSERT, GR_VERB_INSERT, GR_VERB_INSERT, GR_VERB_ADD, GR_VERB_ADD, GR_VERB_REMOVE,
            GR_VERB_DELETE, GR_VERB_RESTORE},
        {GR_VERB_INSERT, GR_VERB_INSERT, GR_VERB_INSERT, GR_VERB_POP, GR_VERB_REMOVE,
            GR_VERB_REMOVE, GR_VERB_DELETE, GR_VERB_RESTORE},
        {GR_VERB_INSERT, GR_VERB_INSERT, GR_VERB_INSERT, GR_VERB_ADD, GR_VERB_POP, GR_VERB_REMOVE,
            GR_VERB_DELETE, GR_VERB_RESTORE},
        {GR_VERB_INSERT, GR_VERB_INSERT, GR_VERB_INSERT, GR_VERB_INSERT, GR_VERB_POP, GR_VERB_POP,
            GR_VERB_POP, GR_VERB_DELETE}};
    int key = (int)below(strict, (uint32_t)strict->keys);
    enum sim_strict_kind kind = draw_kind(strict, tag, key);
    struct sim_strict_step step = draw_read(strict, key, kind);
    uint32_t name = 1U << below(strict, SIM_STRICT_NAMES);
    bool is_string = step.type == GR_TYPE_STRING;
    if (below(strict, 3) == 0) {
        step.names = !is_string && step.type != GR_TYPE_LIST && below(strict, 4) == 0 ? name : 0;
        return step;
    }
    step.op = GR_OP_UPDATE;
    step.verb = verbs[kind][below(strict, 8)];
    if (step.verb == GR_VERB_RESTORE && is_block)
        step.verb = verbs[kind][0];
    if (gr_random_chance(&strict->random, strict->ttls))
        step.verb = below(strict, 4) == 0 ? GR_VERB_PERSIST : GR_VERB_EXPIRE;
    if (!is_string && step.verb >= GR_VERB_ADD && step.verb != GR_VERB_POP)
        step.names = name;
    if (step.names != 0 && step.verb != GR_VERB_ADD && below(strict, 3) == 0)
        step.names |= below(strict, 1U << SIM_STRICT_NAMES);
    draw_options(strict, is_block, &step);
    return step;
}

static void draw_block(struct sim_strict *strict, struct sim_strict_op *op)
{
    op->count = 2 + (int)below(strict, SIM_STRICT_STEPS_MAX - 2);
    op->declares = below(strict, 4) > 0;
    op->units = op->declares && below(strict, 4) == 0 ? GR_MIN(op->count, SIM_STRICT_UNITS_MAX) : 1;
    op->is_parallel = op->units == 1 && below(strict, 2) == 0;
    op->discards = op->units == 1 && below(strict, 16) == 0;
    for (int i = 0; i < op->count; i++) {
        op->step[i] = sim_strict_draw_step(strict, op->tag, true);
        op->step[i].unit = i * op->units / op->count;
    }
}

static struct sim_strict_op draw(struct sim_strict *strict, int node, int tag)
{
    if (sim_shared_has_room(strict) && below(strict, 2) == 0)
        return sim_shared_draw(strict, node);
    if (strict->is_conditional)
        return sim_conditional_draw(strict, node, tag);
    struct sim_strict_op op = {.node = node, .tag = tag, .count = 1};
    if (gr_random_chance(&strict->random, strict->flushes))
        op.step[0] = (struct sim_strict_step){.op = GR_OP_FLUSH, .verb = GR_VERB_DELETE};
    else if (gr_random_chance(&strict->random, strict->blocks))
        draw_block(strict, &op);
    else
        op.step[0] = sim_strict_draw_step(strict, tag, false);
    return op;
}

// ---- sending ---------------------------------------------------------------------------------

static struct gr_bytes text_of(struct gr_arena *arena, uint64_t number)
{
    char digits[24];
    (void)snprintf(digits, sizeof digits, "%llu", (unsigned long long)number);
    return gr_arena_copy(arena, gr_bytes_text(digits));
}

static struct gr_scope names_of(struct gr_arena *arena, const struct sim_strict_step *step)
{
    struct gr_bytes *name = gr_arena_array(arena, struct gr_bytes, SIM_STRICT_NAMES);
    struct gr_scope scope = {.type = (uint8_t)step->type, .name = name};
    for (int i = 0; i < SIM_STRICT_NAMES; i++)
        if (step->names >> i & 1)
            name[scope.count++] = gr_bytes(&"abcd"[i], 1);
    return scope;
}

static const struct gr_bytes *values_of(struct gr_arena *arena, const struct sim_strict_step *step)
{
    struct gr_bytes *value = gr_arena_array(arena, struct gr_bytes, SIM_STRICT_NAMES);
    for (uint32_t i = 0, count = 0; i < SIM_STRICT_NAMES; i++) {
        uint64_t rank = gr_rank_add(GR_RANK_ZERO, (gr_number)(step->number + i) * GR_NUMBER_ONE);
        if (step->names >> i & 1)
            value[count++] = step->type == GR_TYPE_ZSET
                                 ? gr_rank_join(arena, rank, gr_bytes(NULL, 0))
                                 : text_of(arena, step->number + i);
    }
    bool writes = step->verb == GR_VERB_INSERT || step->verb == GR_VERB_RESTORE;
    return writes && step->names != 0 && step->type != GR_TYPE_SET ? value : NULL;
}

// NULL: the request selects no elements.
static const struct gr_section *section_of(
    struct gr_arena *arena, const struct sim_strict_step *step)
{
    bool is_ordered = step->type == GR_TYPE_ZSET || step->type == GR_TYPE_LIST;
    bool pushes = step->verb == GR_VERB_INSERT && step->type == GR_TYPE_LIST;
    bool reads = step->op == GR_OP_GET && step->names == 0 && step->type != GR_TYPE_STRING;
    if (!reads && !pushes && step->verb != GR_VERB_POP)
        return NULL;
    struct gr_section *section = gr_arena_new(arena, struct gr_section);
    if (reads || !is_ordered)
        *section = gr_section_all(is_ordered ? GR_ORDER_SCORE : GR_ORDER_PLACE);
    else
        *section = gr_section_first(pushes ? 1 : step->count, step->reverse);
    if (!reads && is_ordered && step->number % 2 == 0) // the core continues a pop by itself
        section->limit = 1;
    return section;
}

static const struct gr_declaration *declare(
    const struct sim *sim, const struct sim_strict_op *op, struct gr_arena *arena)
{
    struct gr_declaration *declared = gr_arena_new(arena, struct gr_declaration);
    struct gr_declared_key *key =
        gr_arena_array(arena, struct gr_declared_key, SIM_STRICT_STEPS_MAX);
    *declared = (struct gr_declaration){.key = key, .units = (uint8_t)op->units};
    for (const struct sim_strict_step *step = op->step; step < op->step + op->count; step++) {
        struct gr_scope scope = names_of(arena, step);
        scope.count = step->type == GR_TYPE_LIST || step->number % 3 == 0 ? 0 : scope.count;
        if (step->number % 11 != 3) // like a script, it leaves out some keys and some elements
            key[declared->count++] = (struct gr_declared_key){
                sim->strict.tag[op->tag].key[step->key], scope, step->number % 2 == 0};
    }
    return declared;
}

static void submit(struct sim *sim, struct sim_strict_op *op, int step, struct gr_request *request)
{
    uint64_t number = (uint64_t)number_of(sim, op) * TICKETS_PER_OP + (uint64_t)step;
    request->ticket = STRICT_TICKET + number;
    request->id = (struct gr_request_id){STRICT_TICKET, number};
    request->transaction = op->attempt;
    struct gr_arena arena = {0};
    if (step == 0 && op->declares && !op->attempt.is_alone)
        request->transaction.declared = declare(sim, op, &arena);
    (void)sim_submit(sim, op->node, request);
    gr_arena_deinit(&arena);
}

static void tell_step(const struct sim *sim, const struct sim_strict_op *op, int index)
{
    const struct sim_strict_step *step = &op->step[index];
    sim_tell(sim,
        "strict %d.%d (%d units) at node %d: %s%s %s%s%s%s%s%s, type %d, names %x, number %llu, "
        "count %u, expires %lld",
        number_of(sim, op), index, op->units, op->node, step->op == GR_OP_PUT ? "put " : "",
        step->op == GR_OP_GET     ? "get"
        : step->op == GR_OP_FLUSH ? "flush"
                                  : verb_names[step->verb],
        sim->strict.tag[op->tag].name[step->key], step->nx ? " NX" : "", step->xx ? " XX" : "",
        step->want_old ? " GET" : "", step->keep_ttl ? " KEEPTTL" : "", step->reverse ? " REV" : "",
        step->type, step->names, (unsigned long long)step->number, step->count,
        (long long)(step->expires == 0 ? 0 : step->expires - sim_wall(sim).ms + sim->now / MS));
}

static void send_step(struct sim *sim, struct sim_strict_op *op, int index)
{
    struct sim_strict_step *step = &op->step[index];
    struct gr_arena arena = {0};
    op->attempt.unit = (uint8_t)step->unit;
    step->expires = step->ttl_ms == 0 ? 0 : op->attempt.time.ms + step->ttl_ms;
    step->state = SIM_STRICT_SENT;
    struct gr_request request = {.op = step->op,
        .verb = step->verb,
        .key = sim->strict.tag[op->tag].key[step->key],
        .scope = names_of(&arena, step),
        .value = text_of(&arena, step->number),
        .values = values_of(&arena, step),
        .expires.ms = step->expires,
        .remove = step->op == GR_OP_PUT && step->verb == GR_VERB_DELETE,
        .nx = step->nx,
        .xx = step->xx,
        .keep_ttl = step->keep_ttl,
        .want_old = step->want_old || step->verb == GR_VERB_POP,
        .add = step->verb != GR_VERB_ADD    ? GR_ADD_NOTHING
               : step->type == GR_TYPE_ZSET ? GR_ADD_DECIMAL
                                            : GR_ADD_WHOLE,
        .amount = (gr_number)step->number * GR_NUMBER_ONE,
        .limit = step->verb == GR_VERB_POP && step->type == GR_TYPE_SET};
    request.scope.section = section_of(&arena, step);
    struct gr_origin origin = {
        GR_HYBRID_FIRST, {STRICT_TICKET + 1 + (uint64_t)number_of(sim, op), 0}};
    if (step->verb == GR_VERB_RESTORE) {
        request.restore = (struct gr_restore){.origin = &origin, .count = 1};
        request.scope.type = step->type == GR_TYPE_STRING ? GR_TYPE_NONE : request.scope.type;
    }
    if (sim->strict.is_conditional) {
        request.r = op->units == 0 && step->op == GR_OP_GET && sim->quiet ? sim->ring.n : 0;
    } else if (op->units == 0 && step->op != GR_OP_FLUSH && step->number % 8 == 5) {
        // These do not apply to a strict key.
        request.r = request.w = 1;
        if (step->op == GR_OP_GET && step->type == GR_TYPE_STRING && step->number % 16 == 5)
            request.freshness = GR_FRESH_ANY;
    }
    tell_step(sim, op, index);
    submit(sim, op, index, &request);
    gr_arena_deinit(&arena);
}

static void go_on(struct sim *sim, struct sim_strict_op *op)
{
    unsigned busy = 0;
    for (int i = 0; i < op->count && op->ended_ns == 0; i++) {
        struct sim_strict_step *step = &op->step[i];
        bool waits = op->is_parallel ? busy >> step->key & 1 : busy != 0;
        if (step->state == SIM_STRICT_UNSENT && !waits && !op->has_failed)
            send_step(sim, op, i);
        if (step->state == SIM_STRICT_SENT || (step->state == SIM_STRICT_UNSENT && !op->has_failed))
            busy |= 1U << step->key;
    }
    if (busy != 0 || op->is_ending || op->ended_ns != 0)
        return;
    op->is_ending = true;
    bool aborts = op->has_failed || op->discards;
    sim_tell(sim, "strict %d %s", number_of(sim, op), aborts ? "aborts" : "commits");
    submit(sim, op, SIM_STRICT_STEPS_MAX,
        &(struct gr_request){.op = aborts ? GR_OP_ABORT : GR_OP_COMMIT});
}

static struct sim_strict_op *begin(struct sim *sim, const struct sim_strict_op *drawn)
{
    struct sim_strict *strict = &sim->strict;
    struct sim_strict_op *op = &strict->op[strict->count++];
    *op = *drawn;
    strict->open++;
    op->began_ns = sim->now;
    op->attempt.time = sim_clocks_time(sim, op->node);
    if (op->units > 0) {
        op->attempt.number = (uint64_t)strict->count;
        op->attempt.age = op->attempt.age != 0 ? op->attempt.age : op->attempt.number;
    }
    go_on(sim, op);
    return op;
}

static bool may_begin(struct sim *sim, int node)
{
    return sim->strict.count < sim->strict.count_max && sim_strict_admits(sim, node);
}

// The attempt keeps its age. If it must run alone, only its first unit does.
static void restart(struct sim *sim, struct sim_strict_op *failed)
{
    struct sim_strict_op op = *failed;
    failed->restarts = false;
    op.restarts = op.has_failed = op.is_ending = false;
    op.ended_ns = op.proposed_ns = 0;
    op.proposed = 0;
    op.err = GR_OK;
    op.known = (struct gr_unit_outcomes){0};
    op.units = op.attempt.is_alone ? 1 : op.units;
    while (op.step[op.count - 1].unit >= op.units)
        op.count--;
    for (int i = 0; i < op.count; i++)
        op.step[i].state = SIM_STRICT_UNSENT;
    if (may_begin(sim, op.node))
        (void)begin(sim, &op);
}

static void begin_some(struct sim *sim)
{
    struct sim_strict *strict = &sim->strict;
    int node = (int)below(strict, (uint32_t)sim->node_count);
    int tag = (int)below(strict, (uint32_t)strict->tags);
    node = strict->home >= 0 && below(strict, 4) > 0 ? strict->home : node;
    for (uint32_t left = below(strict, 4) == 0 ? 3 : 1;
        left > 0 && strict->open < sim->plan.clients + 5 && may_begin(sim, node); left--) {
        struct sim_strict_op op = draw(strict, node, tag);
        sim_strict_ambush_command(sim, begin(sim, &op));
    }
    sim_push(sim, STRICT_TURN, -1, sim_within(&strict->random, 1, strict->pace_us))->peer = -1;
}

void sim_strict_act(struct sim *sim, int number)
{
    if (number < 0)
        begin_some(sim);
    else if (sim->strict.op[number].restarts)
        restart(sim, &sim->strict.op[number]);
    else
        go_on(sim, &sim->strict.op[number]);
}

const struct sim_strict_op *sim_strict_probe(
    struct sim *sim, int node, int tag, int key, bool writes)
{
    struct sim_strict *strict = &sim->strict;
    struct sim_strict_op op = {.node = node, .tag = tag, .count = 1, .is_probe = true};
    op.step[0] = draw_read(strict, key, writes ? SIM_STRICT_NUMBER : draw_kind(strict, tag, key));
    op.step[0].op = writes ? GR_OP_UPDATE : GR_OP_GET;
    op.step[0].want_old = writes && strict->is_conditional;
    return strict->count < SIM_STRICT_OPS_MAX ? begin(sim, &op) : NULL;
}

// ---- replies ---------------------------------------------------------------------------------

static uint64_t read_number(struct gr_bytes text)
{
    uint64_t number = 0;
    for (size_t i = 0; i < text.size; i++)
        number = number * 10 + (uint64_t)(text.data[i] - '0');
    return number;
}

static void keep_items(struct sim_strict_step *step, const struct gr_result *result)
{
    struct sim_strict_value *shown = &step->shown;
    bool is_list = step->type == GR_TYPE_LIST;
    step->is_partial = result->more != NULL || result->item_count > SIM_STRICT_ITEMS;
    for (uint32_t i = 0; i < result->item_count && i < SIM_STRICT_ITEMS; i++) {
        const struct gr_item *item = &result->item[i];
        uint32_t at = is_list ? i : (uint32_t)(item->name.data[0] - 'a');
        gr_assert(at < SIM_STRICT_ITEMS);
        shown->shape = is_list ? i + 1 : shown->shape | 1U << at;
        shown->item[at] = step->type == GR_TYPE_ZSET ? item->rank : read_number(item->value);
    }
}

static void keep_reply(struct sim_strict_step *step, const struct gr_result *result)
{
    struct sim_strict_value *shown = &step->shown;
    step->state = SIM_STRICT_ANSWERED;
    step->err = result->err;
    step->written = result->written;
    step->primaries = result->primaries;
    step->integer = result->integer;
    *shown = (struct sim_strict_value){0};
    if (result->err != GR_OK)
        return;
    struct gr_bytes text = result->old_value;
    if (step->op == GR_OP_GET && result->value.type != GR_TYPE_NONE) {
        shown->type = result->value.type;
        shown->expires = result->value.expires.ms;
    }
    if (shown->type == GR_TYPE_STRING) {
        text = gr_record_winner(&result->record)->value;
        shown->shape = (uint32_t)text.size;
    }
    bool is_rank = step->verb == GR_VERB_ADD && step->type == GR_TYPE_ZSET;
    shown->item[0] = is_rank ? gr_rank_split(text, &text) : read_number(text);
    if (step->verb == GR_VERB_POP || (shown->type == step->type && shown->type != GR_TYPE_STRING))
        keep_items(step, result);
}

// That node has an outdated ring, or a running holder counts other voters than it does.
static bool has_old_voters(const struct sim *sim, int node, uint32_t partition)
{
    if (sim->node[node].ring != sim->latest || sim->node[node].node == NULL)
        return true;
    unsigned holders = sim_holders(sim, partition), own = sim_voters_at(sim, node, partition);
    for (int n = 0; n < sim->node_count; n++)
        if ((holders >> n & 1) && sim->node[n].node != NULL &&
            sim_voters_at(sim, n, partition) != own)
            return true;
    return false;
}

static void end(struct sim *sim, struct sim_strict_op *op)
{
    op->ended_ns = sim->now;
    uint32_t partition = sim->strict.tag[op->tag].partition[op->step[0].key];
    op->had_old_voters = has_old_voters(sim, op->node, partition);
    op->harmed = sim->strict.partition[partition].harmed;
    sim->strict.open--;
    sim->lost_any |= op->outcome != GR_DONE && op->tag >= sim->strict.tags;
    sim->lost_any |= op->outcome != GR_DONE && op->began_ns < sim->strict.guaranteed_ns;
    sim->lost_any |= op->outcome != GR_DONE && sim->strict.guaranteed_ns == 0;
    sim->report->ok += op->outcome == GR_DONE;
    sim->report->rejected += op->outcome == GR_REJECTED;
    sim->report->indeterminate += op->outcome == GR_INDETERMINATE;
    bool is_expected = op->err == GR_OK || op->err == GR_ERR_WRONG_TYPE || op->restarts;
    int64_t from_ns = sim->strict.guaranteed_ns;
    if (sim->strict.is_gentle && !is_expected && from_ns != 0 && op->began_ns >= from_ns)
        sim_oracle_fail(&sim->oracle, "strict %d fails without a fault: %s", number_of(sim, op),
            gr_err_info(op->err)->name);
    bool pops = op->units == 0 && op->step[0].verb == GR_VERB_POP;
    if (sim->strict.is_mild && pops && op->outcome == GR_INDETERMINATE &&
        op->err != GR_ERR_UNREACHABLE)
        sim_oracle_fail(
            &sim->oracle, "strict %d may have lost a job", number_of(sim, op)); // strict_run-5
}

const char *sim_strict_outcome_name(enum gr_outcome outcome)
{
    static const char *const names[] = {"done", "rejected", "indeterminate"};
    return names[outcome];
}

static void tell_reply(const struct sim *sim, int ticket, const struct gr_result *result,
    const struct sim_strict_value *shown)
{
    sim_tell(sim,
        "strict %d.%d is answered: %s (%s%s), integer %lld, written %d, type %u, shape %x, items %llu "
        "%llu %llu %llu",
        ticket / TICKETS_PER_OP, ticket % TICKETS_PER_OP, sim_strict_outcome_name(result->outcome),
        gr_err_info(result->err)->name, result->aborted ? ", aborted" : "",
        (long long)result->integer, result->written, shown->type, shown->shape,
        (unsigned long long)shown->item[0], (unsigned long long)shown->item[1],
        (unsigned long long)shown->item[2], (unsigned long long)shown->item[3]);
}

void sim_strict_result(struct sim *sim, const struct gr_result *result)
{
    int ticket = (int)(result->ticket - STRICT_TICKET), index = ticket % TICKETS_PER_OP;
    struct sim_strict_op *op = &sim->strict.op[ticket / TICKETS_PER_OP];
    bool is_step = index < SIM_STRICT_STEPS_MAX, ends = !is_step || op->units == 0;
    if (op->ended_ns != 0 ||
        (is_step ? op->step[index].state != SIM_STRICT_SENT : !op->is_ending)) {
        sim_oracle_fail(&sim->oracle, "strict %d is answered twice", number_of(sim, op));
        return;
    }
    if (is_step)
        keep_reply(&op->step[index], result);
    tell_reply(
        sim, ticket, result, is_step ? &op->step[index].shown : &(struct sim_strict_value){0});
    bool is_odd = result->err != GR_OK ? result->err != GR_ERR_WRONG_TYPE
                                       : result->op == GR_OP_UPDATE && result->more != NULL;
    if (!ends && is_odd && !result->aborted)
        op->discards = true; // the model has no such reply
    if (!op->has_failed && (ends || result->aborted)) {
        op->outcome = result->op == GR_OP_ABORT ? GR_REJECTED : result->outcome;
        op->err = result->err;
    }
    if (!is_step && result->outcomes != NULL)
        op->known = *result->outcomes;
    op->has_failed |= result->aborted;
    op->attempt.is_strict |= result->aborted && result->degraded;
    op->attempt.is_alone |= result->err == GR_ERR_RESTART && result->alone;
    op->restarts = ends && op->units > 0 && op->err == GR_ERR_RESTART;
    if (ends)
        end(sim, op);
    if (ends && !op->restarts)
        return;
    bool is_slow = !sim->strict.is_gentle && sim->plan.seed % 8 == 1 && below(&sim->strict, 8) == 0;
    int64_t us_max = is_slow ? 600000 : op->restarts ? 10000 : 500; // slow scripts lose their locks
    sim_push(sim, STRICT_TURN, -1, sim_within(&sim->strict.random, 1, us_max))->peer =
        number_of(sim, op);
}

static void note_proposal(struct sim *sim, struct sim_strict_op *op)
{
    sim_tell(sim, "a write of strict %d is proposed", number_of(sim, op));
    op->proposed = ++sim->strict.proposals;
    op->proposed_ns = sim->now;
    op->grouped = 0;
}

void sim_strict_saw(struct sim *sim, const struct gr_request *request)
{
    if (request->id.run != STRICT_TICKET)
        return;
    struct sim_strict_op *op = &sim->strict.op[request->id.number / TICKETS_PER_OP];
    op->grouped = request->transaction.number != 0 && op->units == 0 ? sim_order(sim) : 0;
}

// The earliest grouped command of that node and key whose write has not been proposed, or NULL.
static struct sim_strict_op *first_of_group(struct sim *sim, int node, const struct gr_key *key)
{
    struct sim_strict_op *first = NULL;
    for (struct sim_strict_op *op = sim->strict.op; op < sim->strict.op + sim->strict.count; op++)
        if (op->grouped != 0 && op->node == node &&
            gr_key_equal(key, &sim->strict.tag[op->tag].key[op->step[0].key]) &&
            (first == NULL || op->grouped < first->grouped))
            first = op;
    return first;
}

// solo-3. The write of a group has the id of its last change.
void sim_strict_named(struct sim *sim, const struct gr_named *write)
{
    struct sim_strict_op *op = &sim->strict.op[write->id.number / TICKETS_PER_OP], *other;
    bool is_noted =
        op->grouped != 0 || (sim->strict.spreads && op->proposed != 0); // by its primary
    while ((other = first_of_group(sim, op->node, &write->key)) != NULL)
        note_proposal(sim, other);
    if (!is_noted)
        note_proposal(sim, op);
}

void sim_strict_crashed(struct sim *sim, int node)
{
    struct sim_strict *strict = &sim->strict;
    for (struct sim_strict_op *op = strict->op; strict->open > 0; op++) {
        if (op == strict->op + strict->count)
            break;
        if (op->node != node || op->ended_ns != 0)
            continue;
        bool may_write = op->units == 0 || (op->is_ending && !op->has_failed && !op->discards);
        op->outcome = may_write ? GR_INDETERMINATE : GR_REJECTED;
        op->err = GR_ERR_UNREACHABLE;
        end(sim, op);
    }
}
