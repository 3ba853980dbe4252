// Keys that conditional commands share with plain or merged ones, in a run without a pattern.
//
// Their histories need not be linearizable. Each of their hash tags has a counter, a token and a register, and the
// clients use one tag after the other. Each increment has its own digit in base 4, and each SET its own value.
//
//   strict_shared-1  counter: The final total has each acknowledged increment once, no rejected one, and any other
//       at most once.
//   strict_shared-2  counter: Of two acknowledged blocks, one has counted the other. If every node always finds a
//       majority soon, that holds for bare increments too. Increments by 1 would then never get equal replies.
//   strict_shared-3  one-winner: No token is consumed twice, and a rejected SET leaves none.
//   strict_shared-4  missed: GETDEL finds a token after a majority of the owners has acknowledged one, unless
//       another GETDEL may have taken it. The final read counts as a GETDEL.
//   strict_shared-5  stale-get: A plain read that a majority of the owners has answered sees every acknowledged
//       conditional write, and no rejected one.
//
// Rules 4 and 5 rest on two majorities that overlap, so one lost or corrupt replica excuses them. So does a
// majority while the holders count different voters, during a change of the ring. Its write arrives with the next
// exchange. The others are excused after the loss of half of the replicas. Only runs with `durability = commit` have
// these keys.
#include "sim/world.h"

enum { COUNTER, TOKEN, REGISTER };
enum { DIGITS = 31, OPS_PER_TAG = 30 };

// ---- choosing operations ---------------------------------------------------------------------

static void draw_increment(struct sim_strict *strict, struct sim_strict_op *op, int digit)
{
    struct sim_strict_step *step = &op->step[0];
    if (gr_random_chance(&strict->random, 400)) {
        op->units = 1;
        op->declares = gr_random_chance(&strict->random, 750);
        op->step[op->count++] = *step;
        step++->op = GR_OP_GET;
    }
    step->verb = GR_VERB_ADD;
    step->number = UINT64_C(1) << 2 * digit;
}

struct sim_strict_op sim_shared_draw(struct sim_strict *strict, int node)
{
    static_assert(OPS_PER_TAG <= DIGITS);
    static const int keys[] = {COUNTER, COUNTER, COUNTER, TOKEN, TOKEN, TOKEN, REGISTER, REGISTER};
    int number = strict->shared_ops++;
    struct sim_strict_op op = {
        .node = node, .tag = strict->tags + number / OPS_PER_TAG, .count = 1};
    struct sim_strict_step *step = &op.step[0];
    *step = (struct sim_strict_step){.op = GR_OP_UPDATE,
        .verb = GR_VERB_SET,
        .type = GR_TYPE_STRING,
        .key = keys[gr_random_below(&strict->random, GR_COUNT(keys))],
        .number = 1 + (uint64_t)number};
    if (step->key == COUNTER)
        draw_increment(strict, &op, number % OPS_PER_TAG);
    else if (step->key == TOKEN && gr_random_chance(&strict->random, 650))
        step->verb = GR_VERB_GETDEL;
    else if (step->key == REGISTER && gr_random_chance(&strict->random, 600))
        step->op = GR_OP_GET;
    else
        step->want_old = step->key == REGISTER;
    return op;
}

bool sim_shared_has_room(const struct sim_strict *strict)
{
    return strict->shared_ops < strict->shared_tags * OPS_PER_TAG;
}

// ---- the checks ------------------------------------------------------------------------------

// The operations on one key, in the order in which they began.
struct history {
    struct sim *sim;
    const struct sim_strict_op *op[SIM_STRICT_OPS_MAX];
    int count;
};

static const struct sim_strict_step *last_step(const struct sim_strict_op *op)
{
    return &op->step[op->count - 1];
}

static int number_of(const struct history *history, const struct sim_strict_op *op)
{
    return (int)(op - history->sim->strict.op);
}

// The value that a read, a GETDEL or a SET GET has found, or 0.
static uint64_t found_by(const struct sim_strict_op *op)
{
    return op->outcome == GR_DONE ? last_step(op)->shown.item[0] : 0;
}

static bool is_write(const struct sim_strict_op *op, enum gr_verb verb)
{
    return last_step(op)->op == GR_OP_UPDATE && last_step(op)->verb == verb;
}

static bool has_majority(const struct sim *sim, const struct sim_strict_op *op)
{
    int n_most = 0;
    for (int i = 0; i < sim->ring_count; i++)
        n_most = GR_MAX(n_most, sim->rings[i].ring.n);
    return op->outcome == GR_DONE && !op->had_old_voters && 2 * last_step(op)->primaries > n_most;
}

static int times_in(uint64_t total, const struct sim_strict_op *increment)
{
    return (int)(total / last_step(increment)->number % 4);
}

// strict_shared-1. The attempts at one block share their digit, and only the last one can have committed.
static void check_total(const struct history *history)
{
    const struct sim_strict_op *read = history->op[history->count - 1];
    for (int i = 0; i < history->count && !sim_strict_has_lost_half(history->sim, read->harmed);
        i++) {
        const struct sim_strict_op *op = history->op[i];
        bool is_last = is_write(op, GR_VERB_ADD);
        for (int j = i + 1; j < history->count && is_last; j++)
            is_last = !is_write(history->op[j], GR_VERB_ADD) ||
                      last_step(history->op[j])->number != last_step(op)->number;
        int times = times_in(found_by(read), op);
        if (is_last && (times > (op->outcome != GR_REJECTED) || times < (op->outcome == GR_DONE)))
            sim_oracle_fail(&history->sim->oracle, "counter: strict %d is %s, and counts %d times",
                number_of(history, op), sim_strict_outcome_name(op->outcome), times);
    }
}

static bool is_exact(const struct sim *sim, const struct sim_strict_op *op)
{
    return op->outcome == GR_DONE && is_write(op, GR_VERB_ADD) &&
           !sim_strict_has_lost_half(sim, op->harmed) &&
           (op->units > 0 || sim->strict.is_mild || sim->strict.is_gentle);
}

// strict_shared-2.
static void check_replies(const struct history *history)
{
    for (int j = 0; j < history->count; j++)
        for (int i = 0; i < j && is_exact(history->sim, history->op[j]); i++) {
            const struct sim_strict_op *a = history->op[i], *b = history->op[j];
            if (is_exact(history->sim, a) && times_in((uint64_t)last_step(a)->integer, b) == 0 &&
                times_in((uint64_t)last_step(b)->integer, a) == 0)
                sim_oracle_fail(&history->sim->oracle,
                    "counter: neither of strict %d and %d has counted the other",
                    number_of(history, a), number_of(history, b));
        }
}

// The SET of the value that `read` has found. Fails the run unless that SET may have had an effect.
static const struct sim_strict_op *find_source(
    const struct history *history, const struct sim_strict_op *read)
{
    for (int i = 0; i < history->count; i++) {
        const struct sim_strict_op *op = history->op[i];
        if (is_write(op, GR_VERB_SET) && last_step(op)->number == found_by(read) &&
            op->outcome != GR_REJECTED)
            return op;
    }
    if (found_by(read) != 0)
        sim_oracle_fail(&history->sim->oracle, "refused: strict %d finds a rejected value",
            number_of(history, read));
    return NULL;
}

// Another GETDEL may have removed the value of `set` before `take` ended.
static bool may_be_taken(const struct history *history, const struct sim_strict_op *set,
    const struct sim_strict_op *take)
{
    for (int i = 0; i < history->count && history->op[i]->began_ns <= take->ended_ns; i++) {
        const struct sim_strict_op *op = history->op[i];
        if (is_write(op, GR_VERB_GETDEL) &&
            (op->outcome == GR_INDETERMINATE ||
                (found_by(op) != 0 && op->ended_ns >= set->began_ns)))
            return true;
    }
    return false;
}

// strict_shared-3, strict_shared-4.
static void check_take(const struct history *history, int index)
{
    struct sim *sim = history->sim;
    const struct sim_strict_op *take = history->op[index];
    (void)find_source(history, take);
    for (int i = 0; i < index; i++) {
        const struct sim_strict_op *op = history->op[i];
        if (found_by(take) != 0 && is_write(op, GR_VERB_GETDEL) && found_by(op) == found_by(take) &&
            !sim_strict_has_lost_half(sim, op->harmed | take->harmed))
            sim_oracle_fail(&sim->oracle, "one-winner: strict %d and %d get the same token",
                number_of(history, op), number_of(history, take));
        if (found_by(take) == 0 && take->harmed == 0 && is_write(op, GR_VERB_SET) &&
            has_majority(sim, op) && op->ended_ns < take->began_ns &&
            !may_be_taken(history, op, take))
            sim_oracle_fail(&sim->oracle, "missed: strict %d does not find the token of strict %d",
                number_of(history, take), number_of(history, op));
    }
}

// strict_shared-5.
static void check_read(const struct history *history, int index)
{
    const struct sim_strict_op *read = history->op[index], *source = find_source(history, read);
    for (int i = 0; i < index && read->harmed == 0 && has_majority(history->sim, read); i++) {
        const struct sim_strict_op *op = history->op[i];
        if (!is_write(op, GR_VERB_SET) || op->outcome != GR_DONE || op->ended_ns >= read->began_ns)
            continue;
        if (source == NULL || found_by(op) == found_by(read) ||
            (source->outcome == GR_DONE && source->ended_ns < op->began_ns))
            sim_oracle_fail(&history->sim->oracle, "stale-get: strict %d does not see strict %d",
                number_of(history, read), number_of(history, op));
    }
}

static void check_key(struct sim *sim, int tag, int key)
{
    const struct sim_strict *strict = &sim->strict;
    struct history history = {.sim = sim};
    for (const struct sim_strict_op *op = strict->op; op < strict->op + strict->count; op++)
        if (op->tag == tag && op->step[0].key == key)
            history.op[history.count++] = op;
    gr_assert(history.count > 0); // the final read
    if (key == COUNTER) {
        check_total(&history);
        check_replies(&history);
        return;
    }
    for (int i = 0; i < history.count; i++) {
        if (history.op[i]->outcome != GR_DONE || is_write(history.op[i], GR_VERB_SET))
            continue;
        (key == TOKEN ? check_take : check_read)(&history, i);
    }
}

void sim_shared_check(struct sim *sim)
{
    for (int i = 0; i < sim->strict.shared_tags * SIM_STRICT_KEYS && !sim->oracle.failed; i++)
        check_key(sim, sim->strict.tags + i / SIM_STRICT_KEYS, i % SIM_STRICT_KEYS);
}
