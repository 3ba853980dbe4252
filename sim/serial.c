// Checks that the history of a run without failures is strictly serializable. Orderly restarts are no failures.
//
// A depth-first search looks for an order of all commands and transactions that respects real time,
// and in which a single Redis server would have given the same replies. The reads at the end of the
// run are part of that history. The order also keeps that of each client's pipelined transactions.
//
// Plain reads and writes are part of it too, and each command of their pipelines has its own place.
//
// Where a request can bypass its coordinator, quorum reads are not ordered among themselves. Each one is then added to
// the history on its own. It is left out if it overlaps a transaction on several keys or one that commits early,
// because it may see a part of that transaction.
//
// With local quorums each site has its own history. The sites share only the ledgers, so the other site's
// digits are left out of the replies about those.
#include <string.h>

#include "base/hash.h"
#include "sim/world.h"

enum { SEEN_MAX = 1 << 19 };

// A single server, and how far each client has come. The last lane holds the added read.
struct state {
    struct sim_tx_value key[SIM_TX_KEYS];
    struct sim_tx_value watched[SIM_CLIENTS_MAX];
    int64_t watchers[SIM_TX_KEYS], touched; // a bit for each client
    int64_t next[SIM_CLIENTS_MAX + 1];
};

// Steps of an operation that take effect together.
struct entry {
    const struct sim_tx_op *op;
    int first, end;
};

struct search {
    const struct sim_transactions *all;
    int site;
    struct entry lane[SIM_CLIENTS_MAX + 1][SIM_TX_OPS_MAX * SIM_TX_STEPS_MAX];
    uint64_t seen[SEEN_MAX]; // digests of states; 0: free
    int seen_count;
    int deepest;
    const struct sim_tx_op *stuck; // the first to end among those that the longest order lacks
};

// ---- a single server -------------------------------------------------------------------------

static bool equal(const struct sim_tx_value *a, const struct sim_tx_value *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

static struct sim_tx_value at_time(const struct sim_tx_value *value, int64_t now)
{
    return value->expires != 0 && value->expires <= now ? (struct sim_tx_value){0} : *value;
}

static bool shows(const struct sim_tx_step *step, const struct sim_tx_value *value)
{
    const struct sim_tx_value *shown = &step->shown;
    if (step->whole || value->type != step->type)
        return step->whole ? equal(shown, value) : shown->type == value->type;
    return shown->type == value->type && shown->expires == value->expires &&
           !((shown->names ^ value->names) >> step->name & 1) &&
           shown->number[step->name] == value->number[step->name];
}

static bool needs_type(const struct sim_tx_step *step)
{
    enum gr_verb verb = step->verb;
    return verb == GR_VERB_GETDEL || step->want_old || (verb >= GR_VERB_ADD && verb <= GR_VERB_POP);
}

static void put(struct sim_tx_value *value, const struct sim_tx_step *step, int64_t number)
{
    value->type = step->type;
    value->names |= 1 << step->name;
    value->number[step->name] = step->type == GR_TYPE_SET ? 0 : number;
}

static void take(struct sim_tx_value *value, int name)
{
    value->names &= ~(1 << name);
    value->number[name] = 0;
    if (value->names == 0)
        *value = (struct sim_tx_value){0};
}

// ZREMRANGEBYRANK 0 -2 removes all members but the best one.
static bool trim(const struct sim_tx_step *step, struct sim_tx_value *value)
{
    int64_t removed = value->names;
    int best = -1;
    for (int name = 0; name < SIM_TX_NAMES; name++)
        if ((value->names >> name & 1) && (best < 0 || value->number[name] >= value->number[best]))
            best = name;
    for (int name = 0; name < SIM_TX_NAMES; name++)
        if (name == best)
            removed &= ~(1 << name);
        else if (value->names >> name & 1)
            take(value, name);
    return step->shown.names == removed && step->integer == __builtin_popcountll((uint64_t)removed);
}

// Changes the value. False: a single server would have replied differently.
static bool update(const struct sim_tx_step *step, struct sim_tx_value *value)
{
    const struct sim_tx_value old = *value;
    bool exists = old.type != GR_TYPE_NONE, has = old.names >> step->name & 1;
    switch (step->verb) {
    case GR_VERB_SET:
        if (!(step->nx && exists))
            *value = (struct sim_tx_value){GR_TYPE_STRING, 1, step->expires, {step->number}};
        return step->written == !(step->nx && exists) &&
               (!step->want_old || step->shown.number[0] == old.number[0]);
    case GR_VERB_DELETE:
    case GR_VERB_GETDEL:
        *value = (struct sim_tx_value){0};
        return step->integer == exists &&
               (step->verb == GR_VERB_DELETE || step->shown.number[0] == old.number[0]);
    case GR_VERB_EXPIRE:
    case GR_VERB_PERSIST:
        value->expires = exists ? step->expires : 0;
        return step->integer == (step->verb == GR_VERB_EXPIRE ? exists : old.expires != 0);
    case GR_VERB_ADD:
        put(value, step, old.number[step->name] + step->number);
        return step->integer == value->number[step->name];
    case GR_VERB_INSERT:
        if (!(step->nx && has))
            put(value, step, step->number);
        return step->integer == !has;
    case GR_VERB_REMOVE:
        take(value, step->name);
        return step->integer == has;
    case GR_VERB_POP:
        if (step->trims)
            return trim(step, value);
        for (int name = 0; name < SIM_TX_NAMES && step->type == GR_TYPE_ZSET; name++)
            if ((old.names >> name & 1) && step->shown.names != 0 &&
                old.number[name] < old.number[__builtin_ctzll((uint64_t)step->shown.names)])
                return false;
        if (step->shown.names != 0)
            take(value, __builtin_ctzll((uint64_t)step->shown.names));
        return step->integer == exists && (step->shown.names & ~old.names) == 0;
    case GR_VERB_MARK:
        return (step->integer & 1) == exists;
    default:
        gr_unreachable("the clients use no other verb");
    }
}

static struct sim_tx_step as_seen_at(const struct search *search, struct sim_tx_step step)
{
    const int64_t *others = search->all->site_digits[1 - search->site];
    if (step.key < SIM_TX_LEDGER || !search->all->is_local)
        return step;
    others += step.key == SIM_TX_LEDGERS;
    step.integer &= ~others[step.name];
    for (int name = 0; name < SIM_TX_NAMES; name++) {
        if (!(step.shown.names >> name & 1))
            continue;
        step.shown.number[name] &= ~others[name];
        if (step.shown.number[name] == 0)
            take(&step.shown, name);
    }
    return step;
}

static bool replay(const struct search *search, const struct entry *entry, struct state *state)
{
    const struct sim_tx_op *op = entry->op;
    for (int i = entry->first; i < entry->end; i++) {
        const struct sim_tx_step seen = as_seen_at(search, op->step[i]), *step = &seen;
        struct sim_tx_value old = at_time(&state->key[step->key],
                                op->run != SIM_RUN_NONE ? step->now : op->now),
                            value = old;
        if (step->state != SIM_ANSWERED || step->op == GR_OP_COUNT || step->err == GR_ERR_RESTART)
            continue;
        if (step->op == GR_OP_GET) {
            if (!shows(step, &value))
                return false;
            continue;
        }
        bool wrong = needs_type(step) && value.type != GR_TYPE_NONE && value.type != step->type;
        bool same = wrong == (step->err == GR_ERR_WRONG_TYPE) && (wrong || update(step, &value));
        if (!same)
            return false;
        if (!equal(&old, &value)) { // an expired value stays for transactions that began earlier
            state->key[step->key] = value;
            state->touched |= state->watchers[step->key];
        }
        if (step->verb != GR_VERB_MARK)
            continue;
        if (op->block && step->integer == op->mark &&
            (!equal(&state->watched[op->client], &value) || (state->touched >> op->client & 1)))
            return false;
        state->watched[op->client] = op->block ? (struct sim_tx_value){0} : value;
        state->touched &= ~(INT64_C(1) << op->client);
        for (int key = 0; key < SIM_TX_KEYS; key++)
            state->watchers[key] &= ~(INT64_C(1) << op->client);
        state->watchers[step->key] |= (int64_t)(!op->block && search->all->is_ordered)
                                      << op->client;
    }
    return true;
}

// ---- the search ------------------------------------------------------------------------------

static bool is_new(struct search *search, const struct state *state)
{
    uint64_t digest = gr_hash64(gr_bytes(state, sizeof *state), 0) | 1,
             at = (digest >> 1) % SEEN_MAX;
    for (; search->seen[at] != 0; at = (at + 1) % SEEN_MAX)
        if (search->seen[at] == digest)
            return false;
    gr_assert(search->seen_count < SEEN_MAX - 1);
    search->seen[at] = digest;
    search->seen_count++;
    return true;
}

static struct state without_keys(const struct state *state, uint64_t keys)
{
    struct state rest = *state;
    for (int key = 0; key < SIM_TX_KEYS; key++)
        if (keys >> key & 1)
            rest.key[key] = (struct sim_tx_value){0};
    return rest;
}

// A bit for each.
static uint64_t expired_strings(const struct state *state, int64_t now)
{
    uint64_t keys = 0;
    for (int key = 0; key < SIM_TX_KEYS; key++)
        if (state->key[key].type == GR_TYPE_STRING &&
            at_time(&state->key[key], now).type == GR_TYPE_NONE)
            keys |= UINT64_C(1) << key;
    return keys;
}

static bool find_order(struct search *search, const struct state *state, int depth)
{
    const struct sim_tx_op *first = NULL;
    for (int lane = 0; lane <= SIM_CLIENTS_MAX; lane++) {
        const struct sim_tx_op *op = search->lane[lane][state->next[lane]].op;
        first = op != NULL && (first == NULL || op->ended < first->ended) ? op : first;
    }
    if (first == NULL || !is_new(search, state))
        return first == NULL;
    if (depth >= search->deepest) {
        search->deepest = depth;
        search->stuck = first;
    }
    for (int lane = 0; lane <= SIM_CLIENTS_MAX; lane++) {
        const struct entry *entry = &search->lane[lane][state->next[lane]];
        const struct sim_tx_op *op = entry->op;
        if (op == NULL || op->began > first->ended)
            continue;
        uint64_t lapsed = expired_strings(state, op->ended_ms) & op->keys, deleted = 0;
        do { // execute-8. Any of them may have been deleted.
            struct state after = without_keys(state, deleted);
            after.next[lane]++;
            if (replay(search, entry, &after) && find_order(search, &after, depth + 1))
                return true;
            deleted = (deleted - lapsed) & lapsed;
        } while (deleted != 0);
    }
    return false;
}

static bool is_unordered_read(const struct sim_transactions *all, const struct sim_tx_op *op)
{
    return !all->is_ordered && !op->block && !op->final && op->step[0].op == GR_OP_GET;
}

// `read` may be NULL.
static bool is_serializable(
    const struct sim *sim, struct search *search, int site, const struct sim_tx_op *read)
{
    const struct sim_transactions *all = &sim->transactions;
    int count[SIM_CLIENTS_MAX] = {0};
    memset(search, 0, sizeof *search);
    search->all = all;
    search->site = site;
    for (const struct sim_tx_op *op = all->op; op < all->op + all->count; op++) {
        if (sim_scenario_site(sim, op->node) != site || is_unordered_read(all, op) ||
            (op->block && op->outcome != GR_DONE))
            continue;
        int steps = op->run == SIM_RUN_PIPELINE ? 1 : op->count;
        for (int i = 0; i < op->count; i += steps)
            search->lane[op->client][count[op->client]++] = (struct entry){op, i, i + steps};
    }
    search->lane[SIM_CLIENTS_MAX][0] = (struct entry){read, 0, 1};
    return find_order(search, &(struct state){0}, 0);
}

static bool may_see_part(const struct sim_transactions *all, const struct sim_tx_op *read)
{
    for (const struct sim_tx_op *op = all->op; op < all->op + all->count; op++)
        if ((op->keys & read->keys) && (op->keys != read->keys || op->early) &&
            op->began < read->ended && read->began < op->ended)
            return true;
    return false;
}

void sim_serial_check(struct sim *sim)
{
    const struct sim_transactions *all = &sim->transactions;
    struct search *search = gr_hook_memory(NULL, sizeof *search);
    sim->report->serialized++;
    for (const struct sim_tx_op *op = all->op; op < all->op + all->count; op++)
        for (const struct sim_tx_step *step = op->step; step < op->step + op->count; step++)
            if (step->state == SIM_ANSWERED && !is_unordered_read(all, op))
                sim_count(sim, SIM_REPLIES, SIM_CHECKED);
    for (int site = 0; site < sim->plan.sites; site++)
        if (!is_serializable(sim, search, site, NULL))
            sim_oracle_fail(&sim->oracle, "no serial order explains the replies up to operation %d",
                (int)(search->stuck - all->op));
    for (const struct sim_tx_op *op = all->op; op < all->op + all->count && !sim->oracle.failed;
        op++)
        if (is_unordered_read(all, op) && !may_see_part(all, op) &&
            !is_serializable(sim, search, 0, op))
            sim_oracle_fail(&sim->oracle, "no serial order explains the read of operation %d",
                (int)(op - all->op));
    gr_hook_memory(search, 0);
}
