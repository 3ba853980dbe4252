// The oracle: remembers the true causal past of every write, and checks the promises.
//
// It sees what no node sees: which request a dot names, and what that request had seen.
// From this it knows of any two writes whether one had seen the other. A context that a node shows
// is a claim: "the effect of every dot that I cover is here, or was replaced by something here".
// The claim is checked whenever a replica writes and whenever a client is answered.
//
//   oracle-1  A covered write is shown, is a delete, or was seen by another covered write. (promise
//       2: what nobody had seen must not vanish) A touch is one that is never shown, and replaces no sibling.
//   oracle-2  No shown write was seen by a covered or shown one. (promises 3 and 4: no zombies, no
//       false siblings)
//   oracle-3  A get with R + W > N, counting owners, covers every write acknowledged before it
//       began. (promise 2) Not of a write that a disk lost after it was durable there: its vote is
//       empty. Not of writes that were acknowledged while its partition changed hands, until that
//       is settled; nor of one that only nodes held that nobody takes for holders, when a disk lost it
//       or an owner stopped being a holder, or when such a node stopped being an owner after that loss.
//   oracle-4  A rejected write never has a dot. (promise 7)
//   oracle-5  No dot names two writes, a write has one dot, and every request is answered at most
//       once, by as many as were asked for.
//   oracle-6  Of nodes that stand in, only those that keep a hint of the key count toward R, unless the
//       result says that the read was degraded (progress-9).
//   oracle-7  What a disk held for certain when another lost it stays. Only a write that no disk
//       held durably at such a moment is excused. So is one whose only replica loses the record, if the other
//       copies are on nodes that neither own nor hold its partition (damage-8).
//   oracle-8  A write is told no more acknowledgements than nodes held it, and no more durable ones
//       than disks did.
//   oracle-9  A node that calls a damaged partition whole has again what it lost, as far as disks
//       that held it then still do, and are those of owners and holders that it knows of.
//   oracle-10  A write that is done with W=LOCAL or EACH is held by most of the owners at the site
//       where it was asked for, or at each, or by nodes of that site that stand in for them.
//       (sites.c)
//   oracle-11  A get with R=LOCAL or EACH that only owners answered covers every write acknowledged
//       before it began that so many owners of one of its sites held that one of them must have
//       answered.
//   oracle-12  A node deletes a value as due only when it is, by the latest touch that most owners
//       have; and in the end a value has the latest end that was acknowledged.
//   oracle-13  A put or a delete with a context replaces exactly what that context covers.
//   oracle-14  A get without a context shows each write of oracle-3 unless something replaced it. It
//       shows nothing that such a write replaced, and no expiry time that such a write changed.
//   oracle-15  A logout is not undone. A state that covers an acknowledged, degraded DEL has no live winner
//       from before that DEL began, until another write has replaced the DEL.
//
// In the modes that do not wait for the disk (§6.1) a node that acknowledged may crash before its
// sync, and lose a write or a hint of it. Then oracle-3 holds as far as those owners that held the
// write when it was acknowledged, and have not lost it since, still make W + R > N; and the end may
// miss it only if everyone who held it then has lost it so, and no disk ever had it.
#include <stdarg.h>
#include <stdio.h>

#include "sim/sim.h"

static bool set_has(const struct sim_set *set, int write)
{
    return set->word[write / 64] >> (write % 64) & 1;
}

static void set_add(struct sim_set *set, int write)
{
    set->word[write / 64] |= 1ull << (write % 64);
}

// Sets of a key with so many writes are nothing beyond so many words: no need to look there.
static int words_of(const struct sim_history *history)
{
    return (history->count + 63) / 64;
}

static void set_join(struct sim_set *set, const struct sim_set *other, int words)
{
    for (int i = 0; i < words; i++)
        set->word[i] |= other->word[i];
}

void sim_oracle_fail(struct sim_oracle *oracle, const char *format, ...)
{
    if (oracle->failed)
        return;
    oracle->failed = true;
    va_list args;
    va_start(args, format);
    vsnprintf(oracle->story, sizeof oracle->story, format, args);
    va_end(args);
    sim_tell(oracle->sim, "FAILED %s", oracle->story);
}

int sim_oracle_begin(
    struct sim_oracle *oracle, enum sim_op_kind kind, int key, uint32_t partition, int r, int w)
{
    if (oracle->count - oracle->ends >= sim_ops_max(oracle->sim))
        return -1;
    oracle->op[oracle->count] = (struct sim_op){
        .kind = kind,
        .key = key,
        .partition = partition,
        .removes = kind == SIM_DELETE || kind == SIM_DEL,
        .r = r,
        .w = w,
        .issued = sim_order(oracle->sim),
        .issued_ns = sim_now(oracle->sim).ns,
        .first_ring = sim_first_ring(oracle->sim),
    };
    return oracle->count++;
}

static bool covers(const struct gr_context *context, const struct sim_op *op)
{
    return op->dot.counter != 0 && gr_context_covers(context, &op->dot);
}

// The number of the key's write that drew the dot, or -1.
static int write_of(const struct sim_history *history, const struct gr_dot *dot)
{
    for (int i = 0; i < history->count; i++)
        if (history->write[i]->dot.counter == dot->counter &&
            gr_dot_equal(&history->write[i]->dot, dot))
            return i;
    return -1;
}

// The horizon stands for that actor.
static bool is_below(const struct gr_context *context, struct gr_actor actor)
{
    return context->vv_count > 0 && gr_actor_is_horizon(context->vv[0].actor) &&
           gr_actor_number(actor) <= context->vv[0].counter;
}

// A crash took it from all who had it, or a disk from the last: the horizon stands for its dot too.
static bool is_void(const struct gr_context *context, const struct sim_op *op)
{
    return (op->holds == 0 || op->excused) && is_below(context, op->dot.actor);
}

// How far a context's version vector goes for an actor.
static uint64_t base_of(const struct gr_context *context, struct gr_actor actor)
{
    uint32_t low = 0, high = context->vv_count;
    if (is_below(context, actor))
        return UINT64_MAX;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        int order = gr_actor_compare(context->vv[middle].actor, actor);
        if (order == 0)
            return context->vv[middle].counter;
        if (order < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return 0;
}

// What a context of a key covers, and everything that those writes had seen; `may`: and what those
// had that may have been lost, but for their dots.
static void covered_of(const struct sim_oracle *oracle, const struct sim_history *history,
    const struct gr_context *context, struct sim_set *ret_covered, struct sim_set *ret_past,
    struct sim_set *ret_may)
{
    *ret_covered = *ret_past = *ret_may = (struct sim_set){0};
    // Looked up once for each actor: this is what a run spends its time with.
    uint64_t base[SIM_ACTORS_MAX];
    bool known[SIM_ACTORS_MAX];
    for (int a = 0; a < oracle->actor_count; a++)
        known[a] = false;
    for (int i = 0; i < history->count; i++) {
        const struct sim_write *write = history->write[i];
        int a = write->actor;
        if (!known[a])
            base[a] = base_of(context, write->dot.actor);
        known[a] = true;
        if (write->dot.counter > base[a] &&
            (context->cloud_count == 0 || !gr_context_covers(context, &write->dot)))
            continue;
        const struct sim_op *op = &oracle->op[write->op];
        if (is_void(context, op)) {
            set_join(ret_may, &write->past, words_of(history));
            continue;
        }
        set_add(ret_covered, i);
        set_join(ret_past, &write->past, words_of(history));
    }
}

// Who claims it: a replica, a get's answer, or all of them in the end.
struct claim {
    const char *where;
    const struct sim_op *get;
    bool final;
};

// A damaged replica forgets what its clock had seen, and keeps what stands beside a record: that a
// write was replaced, and not by which. So of such a write it is enough that some write replaced it.
static bool was_replaced(const struct sim_history *history, int number)
{
    for (int i = 0; i < history->count; i++)
        if (set_has(&history->write[i]->past, number))
            return true;
    return false;
}

// A copy that has silently lost a record may say so, until it is found out, in a get: that a write
// is gone which nothing replaced, or that what it replaced is all there is.
static bool may_be_wrong(const struct sim_oracle *oracle, const struct claim *claim, int key)
{
    return claim->get != NULL && sim_was_suspect(oracle->sim, key, claim->get->issued);
}

// What a write replaces that names no context is what its coordinator holds; and what one replaces
// that names the context of a get, what those held who answered that. Had one of them silently lost
// the record (absence-1), and with it what the lost value had replaced beyond its clock, the new
// write covers the lost one without covering what that had seen: whoever is given it shows that
// again, until the loss is found.
static bool is_blind(const struct sim_oracle *oracle, const struct sim_history *history,
    const struct sim_set *covered, const struct sim_set *shown)
{
    for (int i = 0; i < history->count; i++)
        if ((set_has(covered, i) || set_has(shown, i)) && oracle->op[history->write[i]->op].blind)
            return true;
    return false;
}

// A write that is covered and not shown, and that nothing replaced: a loss.
static void check_missing(
    struct sim_oracle *oracle, const struct claim *claim, int key, const struct sim_write *write)
{
    if (oracle->op[write->op].excused || may_be_wrong(oracle, claim, key))
        return;
    sim_oracle_fail(oracle,
        "%s: key %d claims to have seen write %d, does not show it, "
        "and nothing that it covers replaced it",
        claim->where, key, write->op);
}

// oracle-15. `latest` are the covered writes that nothing has replaced.
static void check_returned(struct sim_oracle *oracle, const struct claim *claim, int key,
    const struct gr_record *record, const struct sim_set *latest)
{
    const struct sim_history *history = &oracle->history[key];
    const struct gr_sibling *winner = gr_record_winner(record);
    if (winner == NULL || gr_sibling_due(winner, sim_wall(oracle->sim)))
        return;
    for (int i = 0; i < history->count; i++) {
        const struct sim_op *op = &oracle->op[history->write[i]->op];
        if (gr_hybrid_ms(winner->origin.time) < op->hides_ms && set_has(latest, i) &&
            !op->excused && !sim_oracle_saw_repair(oracle, op) && !may_be_wrong(oracle, claim, key))
            sim_oracle_fail(oracle, "%s: key %d has returned after the degraded delete %d",
                claim->where, key, history->write[i]->op);
    }
}

// oracle-1 and oracle-2 of a filled record or an answer.
static void check_claim(
    struct sim_oracle *oracle, const struct claim *claim, int key, const struct gr_record *record)
{
    struct sim_set covered, past, may, shown = {0};
    const struct sim_history *history = &oracle->history[key];
    int words = words_of(history);
    covered_of(oracle, history, &record->context, &covered, &past, &may);
    for (uint32_t i = 0; i < record->count; i++) {
        int write = write_of(history, &record->sibling[i].dot);
        if (write < 0) {
            sim_oracle_fail(oracle, "%s: key %d shows a dot that nobody drew", claim->where, key);
            return;
        }
        set_add(&shown, write);
        set_join(&past, &history->write[write]->past, words);
    }
    struct sim_set latest = {0};
    for (int word = 0; word < words; word++) {
        latest.word[word] = covered.word[word] & ~past.word[word] & ~may.word[word];
        uint64_t missing = latest.word[word] & ~shown.word[word] & ~history->removes.word[word];
        uint64_t back = shown.word[word] & past.word[word];
        for (; missing != 0; missing &= missing - 1) {
            int number = word * 64 + __builtin_ctzll(missing);
            if (!sim_oracle_saw_repair(oracle, &oracle->op[history->write[number]->op]) ||
                !was_replaced(history, number))
                check_missing(oracle, claim, key, history->write[number]);
        }
        for (; back != 0; back &= back - 1) {
            int number = word * 64 + __builtin_ctzll(back);
            bool excused = sim_oracle_saw_repair(oracle, &oracle->op[history->write[number]->op]) ||
                           may_be_wrong(oracle, claim, key) ||
                           is_blind(oracle, history, &covered, &shown);
            if (!excused || (claim->final && !oracle->op[history->write[number]->op].forgotten))
                sim_oracle_fail(oracle,
                    "%s: key %d shows write %d, which a write that it covers had seen",
                    claim->where, key, history->write[number]->op);
        }
    }
    check_returned(oracle, claim, key, record, &latest);
}

static bool is_read_where_run(enum sim_op_kind kind)
{
    return kind != SIM_PUT && kind != SIM_DELETE;
}

static int actor_of(struct sim_oracle *oracle, struct gr_actor actor)
{
    int a = 0;
    while (a < oracle->actor_count && gr_actor_compare(oracle->actor[a], actor) != 0)
        a++;
    gr_assert(a < SIM_ACTORS_MAX);
    oracle->actor_count = GR_MAX(oracle->actor_count, a + 1);
    oracle->actor[a] = actor;
    return a;
}

// Who drew the dot of the last write may have drawn others since, for writes that replace it and were
// sent before.
static void catch_up(struct sim_history *history)
{
    int last = history->count - 1, words = words_of(history);
    const struct sim_write *late = history->write[last];
    for (int i = 0; i < last; i++) {
        struct sim_write *write = history->write[i];
        if (!gr_context_covers(&write->seen, &late->dot) ||
            is_below(&write->seen, late->dot.actor) || set_has(&late->past, i))
            continue;
        set_add(&write->past, last);
        set_join(&write->past, &late->past, words);
        for (int k = 0; k < last; k++)
            if (set_has(&history->write[k]->past, i))
                set_join(&history->write[k]->past, &write->past, words);
    }
}

// The dot of operation `number`, with the past that it stands for.
static void enter(struct sim_oracle *oracle, int number, const struct gr_named *named,
    const struct sim_set *past, bool removes)
{
    const struct gr_dot *dot = &named->dot;
    struct sim_history *history = &oracle->history[oracle->op[number].key];
    for (int i = 0; i < oracle->write_count; i++) {
        const struct sim_write *other = &oracle->write[i];
        if (oracle->op[other->op].partition == oracle->op[number].partition &&
            gr_dot_equal(&other->dot, dot))
            sim_oracle_fail(oracle, "writes %d and %d have the same dot", other->op, number);
    }
    if (history->count == SIM_WRITES_MAX || oracle->write_count == SIM_WRITES_MAX) {
        sim_oracle_fail(oracle, "there are too many writes at write %d", number);
        return;
    }
    struct sim_write *write = &oracle->write[oracle->write_count++];
    *write = (struct sim_write){
        .op = number, .dot = *dot, .actor = actor_of(oracle, dot->actor), .past = *past};
    write->seen = gr_context_copy(&oracle->arena, &named->seen);
    if (removes)
        set_add(&history->removes, history->count);
    history->write[history->count++] = write;
    catch_up(history);
}

// What a writer had seen, and all that this had replaced.
static struct sim_set past_of(const struct sim_oracle *oracle, const struct sim_history *history,
    const struct gr_context *context)
{
    struct sim_set covered, past, may;
    covered_of(oracle, history, context, &covered, &past, &may);
    set_join(&past, &covered, words_of(history));
    return past;
}

// oracle-1. A TTL update replaces only what had been replaced before. After corruption its context can
// cover a write without the one that replaced it (absence-1).
static struct sim_set note_touch(
    struct sim_oracle *oracle, struct sim_op *op, const struct gr_named *write)
{
    const struct sim_history *history = &oracle->history[op->key];
    struct sim_set covered, past, may;
    covered_of(oracle, history, &write->seen, &covered, &past, &may);
    op->touch = gr_record_winner(write->touched)->touch;
    for (int i = 0; i < history->count; i++) {
        const struct sim_write *value = history->write[i];
        const struct gr_sibling *kept = gr_record_find(write->touched, &value->dot);
        if (kept != NULL && kept->touch == op->touch)
            set_add(&op->touched, value->op);
        if (kept != NULL)
            past.word[i / 64] &= ~(1ull << (i % 64));
        else if (set_has(&covered, i) &&
                 (op->blind || set_has(&may, i) || was_replaced(history, i)))
            set_add(&past, i);
    }
    return past;
}

static void named(struct sim_oracle *oracle, int number, const struct gr_named *write)
{
    struct sim_op *op = &oracle->op[number];
    const struct sim_history *history = &oracle->history[op->key];
    if (op->replied && op->outcome == GR_REJECTED)
        sim_oracle_fail(oracle, "write %d was rejected, and was given a dot afterwards", number);
    if (op->dot.counter != 0)
        sim_oracle_fail(oracle, "write %d was given two dots", number);
    if ((op->kind == SIM_PUT || op->kind == SIM_DELETE) &&
        !gr_context_equal(&op->sent, &write->seen))
        sim_oracle_fail(oracle, "write %d replaces other versions than its context names", number);
    op->blind |= is_read_where_run(op->kind) && sim_was_suspect(oracle->sim, op->key, op->issued);
    op->dot = write->dot;
    struct sim_set past = write->touched != NULL ? note_touch(oracle, op, write)
                                                 : past_of(oracle, history, &write->seen);
    enter(oracle, number, write, &past, op->removes || write->touched != NULL);
}

// ---- ends ------------------------------------------------------------------------------------

static bool is_touch_of(const struct sim_op *op, int value)
{
    return op->touch != 0 && set_has(&op->touched, value);
}

// Most owners have it, and did when its client was told that it is done.
static bool is_known(const struct sim_oracle *oracle, const struct sim_op *op)
{
    const uint16_t *owner;
    int n = sim_owners(oracle->sim, op->partition, &owner), held = 0;
    for (int i = 0; i < n; i++)
        held += op->holds >> owner[i] & 1;
    return op->replied && op->outcome == GR_DONE && !op->excused && 2 * held > n;
}

// The latest touch of a value that most owners have; 0: none.
static gr_hybrid touch_known(const struct sim_oracle *oracle, int value)
{
    gr_hybrid latest = 0;
    for (int i = 0; i < oracle->count; i++)
        if (is_touch_of(&oracle->op[i], value) && is_known(oracle, &oracle->op[i]))
            latest = GR_MAX(latest, oracle->op[i].touch);
    return latest;
}

// oracle-12: by that touch, or any later one, it is due.
static bool may_be_due(const struct sim_oracle *oracle, int value)
{
    int64_t now = sim_wall(oracle->sim).ms + sim_skew_ms_max(oracle->sim);
    gr_hybrid known = touch_known(oracle, value);
    const struct sim_op *written = &oracle->op[value];
    bool due = known == 0 && written->expires_ms != 0 && written->expires_ms <= now;
    for (int i = 0; i < oracle->count; i++) {
        const struct sim_op *op = &oracle->op[i];
        due |= is_touch_of(op, value) && op->touch >= known && op->expires_ms != 0 &&
               op->expires_ms <= now;
    }
    return due;
}

static void ended(struct sim_oracle *oracle, int node, int key, const struct gr_named *write)
{
    struct sim_history *history = &oracle->history[key];
    if (oracle->ends == SIM_ENDS_MAX) {
        sim_oracle_fail(oracle, "nodes delete due values over and over");
        return;
    }
    int number = oracle->count++;
    oracle->ends++;
    oracle->op[number] = (struct sim_op){.kind = SIM_DEL,
        .key = key,
        .partition = sim_key_partition(oracle->sim, key),
        .removes = true,
        .issued = sim_order(oracle->sim),
        .first_ring = sim_first_ring(oracle->sim),
        .dot = write->dot};
    struct sim_set covered, replaced, may;
    covered_of(oracle, history, &write->seen, &covered, &replaced, &may);
    for (int i = 0; i < history->count; i++) {
        int value = history->write[i]->op;
        bool ends = set_has(&covered, i) && !set_has(&replaced, i) && !set_has(&may, i) &&
                    !set_has(&history->removes, i);
        if (ends && !sim_oracle_saw_repair(oracle, &oracle->op[value]) &&
            !may_be_due(oracle, value))
            sim_oracle_fail(oracle, "node %d deletes write %d as due, and it is not", node, value);
    }
    sim_tell(oracle->sim, "node %d deletes what is due of key %d, as %d", node, key, number);
    struct sim_set past = past_of(oracle, history, &write->seen);
    enter(oracle, number, write, &past, true);
}

void sim_oracle_named(struct sim_oracle *oracle, int node, const struct gr_named *write)
{
    if (write->id.run == 0x51)
        named(oracle, (int)write->id.number - 1, write);
    int key = sim_key_number(oracle->sim, &write->key);
    if (write->id.run == 0 && key >= 0)
        ended(oracle, node, key, write);
}

static void check_ends(struct sim_oracle *oracle, int key, const struct gr_record *merged)
{
    const struct sim_history *history = &oracle->history[key];
    for (uint32_t i = 0; i < merged->count; i++) {
        int write = write_of(history, &merged->sibling[i].dot);
        int value = write < 0 ? -1 : history->write[write]->op;
        if (value >= 0 && merged->sibling[i].touch < touch_known(oracle, value))
            sim_oracle_fail(
                oracle, "write %d of key %d was touched, and ends as before", value, key);
    }
}

static void came(struct sim_op *op, int node, uint64_t number)
{
    unsigned bit = 1u << node;
    if (op->came & bit)
        return;
    op->held |= bit;
    op->came |= bit;
    op->came_at[node] = number;
}

static void holds(struct sim_op *op, int node, uint64_t number)
{
    unsigned bit = 1u << node;
    came(op, node, number);
    if (op->holds & bit)
        return;
    op->holds |= bit;
    op->held_at[node] = number;
}

// A node that keeps a hint holds the write as a replica does.
void sim_oracle_kept(
    struct sim_oracle *oracle, int node, int key, const struct gr_dot *dot, uint64_t number)
{
    oracle->keepers[key] |= 1u << node;
    int write = write_of(&oracle->history[key], dot);
    if (write >= 0)
        holds(&oracle->op[oracle->history[key].write[write]->op], node, number);
}

// How many of the owners that acknowledged can still be met by a reader.
static int kept_of(const struct sim_oracle *oracle, const struct sim_op *op)
{
    if (sim_durability(oracle->sim) == GR_DURABILITY_COMMIT)
        return op->primaries;
    unsigned holders = sim_holders(oracle->sim, op->partition);
    return GR_MIN(op->primaries, __builtin_popcount(op->keeps & holders));
}

// oracle-14.
static bool reflects(const struct sim_oracle *oracle, const struct sim_op *get,
    const struct gr_record *record, const struct sim_op *op)
{
    const struct sim_history *history = &oracle->history[get->key];
    int write = write_of(history, &op->dot);
    struct sim_set all = {0};
    bool stale = false;
    set_add(&all, write);
    for (uint32_t i = 0; i < record->count; i++) {
        int shown = write_of(history, &record->sibling[i].dot);
        if (shown < 0)
            return false;
        set_add(&all, shown);
        stale |=
            set_has(&history->write[write]->past, shown) ||
            (is_touch_of(op, history->write[shown]->op) && record->sibling[i].touch < op->touch);
    }
    bool missing = gr_record_find(record, &op->dot) == NULL && !set_has(&history->removes, write) &&
                   !was_replaced(history, write);
    return sim_was_suspect(oracle->sim, get->key, get->issued) ||
           (!missing && (!stale || sim_oracle_saw_repair(oracle, op) ||
                            is_blind(oracle, history, &all, &all)));
}

// oracle-3: whatever was acknowledged before the get began.
static void check_acknowledged(
    struct sim_oracle *oracle, int number, const struct gr_record *record, bool batched)
{
    const struct sim_op *get = &oracle->op[number];
    bool calm = sim_was_calm(oracle->sim, get);
    // What the only replica lost may still be on its way from a node that has it besides.
    bool only = sim_replicas(oracle->sim) == 1;
    for (int i = 0; i < oracle->count; i++) {
        const struct sim_op *op = &oracle->op[i];
        bool acknowledged =
            op->key == get->key && op->dot.counter != 0 && op->replied && op->outcome == GR_DONE &&
            op->ended < get->issued &&
            kept_of(oracle, op) + get->primaries > sim_n_most(oracle->sim, op->first_ring) &&
            !op->false_vote && !(only && op->lost_copy) &&
            (calm || sim_is_met(oracle->sim, op->partition, op->issued, op->ended));
        if (acknowledged && !op->excused && !op->unmet &&
            !(batched ? reflects(oracle, get, record, op) : covers(&record->context, op)))
            sim_oracle_fail(oracle,
                "get %d (R=%d) of key %d does not cover write %d (W=%d), acknowledged before",
                number, get->r, get->key, i, op->w);
    }
}

// oracle-8, and of the modes: in `buffered` one of the N has synced before it acknowledged.
static void check_acknowledgement(
    struct sim_oracle *oracle, int number, const struct gr_result *result)
{
    struct sim_op *op = &oracle->op[number];
    int held = __builtin_popcount(op->held), safe = __builtin_popcount(op->was_safe);
    op->keeps = op->holds;
    if (result->acks > held || result->durable > safe)
        sim_oracle_fail(oracle,
            "write %d was told %u acknowledgements, %u of them durable; "
            "%d nodes held it, %d of them for good",
            number, result->acks, result->durable, held, safe);
    int need = sim_durability(oracle->sim) == GR_DURABILITY_COMMIT ? op->w : op->dw;
    if (result->durable < need)
        sim_oracle_fail(oracle, "write %d is done with %u of %d durable acknowledgements", number,
            result->durable, need);
    if (sim_durability(oracle->sim) == GR_DURABILITY_BUFFERED && result->durable == 0 &&
        result->acks == sim_n_most(oracle->sim, op->first_ring))
        sim_oracle_fail(oracle, "all replicas acknowledged write %d, and none had synced", number);
}

void sim_oracle_result(struct sim_oracle *oracle, int number, const struct gr_result *result)
{
    struct sim_op *op = &oracle->op[number];
    if (op->replied)
        sim_oracle_fail(oracle, "request %d was answered twice", number);
    op->replied = true;
    op->outcome = result->outcome;
    op->ended = sim_order(oracle->sim);
    if (op->kind == SIM_DEL && result->outcome == GR_DONE && result->degraded &&
        !sim_plan_has(sim_plan_of(oracle->sim), SIM_VERSIONS))
        op->hides_ms = sim_wall(oracle->sim).ms - sim_skew_ms_max(oracle->sim) - 1 -
                       (sim_now(oracle->sim).ns - op->issued_ns) / gr_span_ms(1).ns;
    // What a node that stands in has, a get of owners need not meet. Where none can stand in, the
    // request's own R and W are what counts, whatever the result says.
    bool strict = sim_node_count(oracle->sim) == sim_n_least(oracle->sim, op->first_ring);
    op->primaries = !strict || op->by_site != 0 ? result->primaries
                    : op->kind == SIM_GET       ? op->r
                                                : op->w;
    if (result->outcome == GR_DONE && op->kind == SIM_GET && result->acks < op->r)
        sim_oracle_fail(oracle, "get %d was answered by %d of R=%d", number, result->acks, op->r);
    if (result->outcome == GR_DONE && op->kind == SIM_GET && !result->degraded &&
        result->acks - result->primaries > __builtin_popcount(oracle->keepers[op->key]))
        sim_oracle_fail(oracle, "get %d counts nodes that never kept a hint of the key", number);
    if (result->outcome == GR_DONE && result->written && result->acks < op->w)
        sim_oracle_fail(
            oracle, "write %d was acknowledged by %d of W=%d", number, result->acks, op->w);
    if (op->kind != SIM_GET && op->dot.counter != 0 && result->outcome == GR_DONE)
        check_acknowledgement(oracle, number, result);
    if (op->kind != SIM_GET && op->by_site != 0 && result->outcome == GR_DONE && result->written)
        sim_sites_written(oracle, number);
    if (op->kind != SIM_GET && op->dot.counter != 0 && result->outcome == GR_DONE &&
        result->written)
        sim_progress_check_hosts(oracle->sim, op, number);
    if ((result->err == GR_OK) != (result->outcome == GR_DONE))
        sim_oracle_fail(oracle, "request %d: outcome and error disagree", number);
    if (result->outcome == GR_REJECTED && op->kind != SIM_GET && op->dot.counter != 0)
        sim_oracle_fail(oracle, "write %d was rejected after it had drawn a dot", number);
    if (op->kind == SIM_GET && result->outcome == GR_DONE) {
        struct claim claim = {.where = "get", .get = op};
        check_claim(oracle, &claim, op->key, &result->record);
        check_acknowledged(oracle, number, &result->record, sim_oracle_is_batched(op, result));
        if (op->by_site != 0)
            sim_sites_read(oracle, number, result, strict);
        for (uint32_t i = 0; i < result->record.count; i++)
            if (result->record.sibling[i].bare)
                sim_oracle_fail(oracle, "get %d answers without a value", number);
    }
    bool plain = op->kind == SIM_SET || op->kind == SIM_PUT || op->kind == SIM_DELETE;
    if (plain && result->outcome == GR_DONE && op->dot.counter == 0)
        sim_oracle_fail(oracle, "write %d was acknowledged, and never drew a dot", number);
}

void sim_oracle_state(struct sim_oracle *oracle, int node, int key, const struct gr_record *filled)
{
    char where[32];
    snprintf(where, sizeof where, "replica %d", node);
    struct claim claim = {.where = where};
    check_claim(oracle, &claim, key, filled);
    for (int i = 0; i < oracle->count; i++)
        if (oracle->op[i].key == key && covers(&filled->context, &oracle->op[i]) &&
            !is_void(&filled->context, &oracle->op[i])) {
            holds(&oracle->op[i], node, sim_written(oracle->sim, node));
            oracle->op[i].forgotten &= gr_record_find(filled, &oracle->op[i].dot) != NULL;
        }
}

void sim_oracle_damaged_state(
    struct sim_oracle *oracle, int node, int key, const struct gr_record *filled)
{
    for (int i = 0; i < oracle->count; i++)
        if (oracle->op[i].key == key && covers(&filled->context, &oracle->op[i]))
            came(&oracle->op[i], node, sim_written(oracle->sim, node));
}

void sim_oracle_final(struct sim_oracle *oracle, int key, const struct gr_record *merged)
{
    struct claim claim = {.where = "final", .final = true};
    check_claim(oracle, &claim, key, merged);
    for (int i = 0; i < oracle->count; i++) {
        const struct sim_op *op = &oracle->op[i];
        bool acknowledged = op->key == key && op->dot.counter != 0 && op->replied &&
                            op->outcome == GR_DONE && op->kind != SIM_GET;
        bool may_be_lost =
            sim_durability(oracle->sim) != GR_DURABILITY_COMMIT && op->keeps == 0 && op->safe == 0;
        if (acknowledged)
            sim_count(oracle->sim, SIM_STRING_WRITES,
                op->excused   ? SIM_EXCUSED_DISK
                : may_be_lost ? SIM_EXCUSED_CRASH
                              : SIM_CHECKED);
        if (acknowledged && !op->excused && !may_be_lost && !covers(&merged->context, op))
            sim_oracle_fail(
                oracle, "write %d (W=%d) of key %d was acknowledged and is lost", i, op->w, key);
    }
    check_ends(oracle, key, merged);
}
