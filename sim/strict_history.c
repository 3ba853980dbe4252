// Checks that the clients' history of each group of keys is linearizable.
//
// A depth-first search looks for an order that respects real time, and in which one server would have
// given the same replies (Wing and Gong 1993, with the memory of Lowe 2017).
//
//   strict_history-1  A rejected operation has no effect. WRONGTYPE is a reply like any other.
//   strict_history-2  An indeterminate operation takes effect once or never, at any time after it began. The
//       steps of a block do so together, and only with the replies that they had.
//   strict_history-3  A flush deletes each key at some moment of its own.
//   strict_history-4  A key can expire once the fastest clock allows it, and has expired for an operation that
//       began after the slowest one did. It never returns.
//   strict_history-5  A history begins when all nodes know the pattern, and again when a partition restarts after an
//       accepted loss. Its keys may then hold anything. What was in progress is indeterminate.
//       The history of keys in several partitions ends there, because a lost record can leave half of a commit.
//   strict_history-6  An ordinary write has no effect once the pattern is strict, even if it was indeterminate.
//
// Indeterminate operations multiply the orders, so the search first tries few of them. It begins with the order
// in which coordinators proposed the writes. It then assumes that an operation takes effect before it ends or never,
// and extends the intervals where it must. Any order that it finds is valid. A search that exceeds its limit fails.
#include <string.h>

#include "base/hash.h"
#include "sim/world.h"

enum { ENTRIES_MAX = SIM_STRICT_OPS_MAX * SIM_STRICT_KEYS, CANDIDATES_MAX = 128, SEVERAL_MAX = 24 };
enum { SEEN_MIN = 1 << 12, SEEN_MAX = 1 << 21 };

#define FOREVER (INT64_MAX / 2)

// A command, a unit of a transaction, or the flush of one key.
struct entry {
    const struct sim_strict_op *op;
    int first, end; // its steps
    int key;        // of a flush
    int64_t ended_ns;
    bool is_optional, is_answered, is_placed;
};

struct state {
    struct sim_strict_value key[SIM_STRICT_KEYS];
    uint64_t proposed[SIM_STRICT_KEYS]; // with hints: the latest write of each key
    uint64_t placed;                    // the digest of those entries
};

struct search {
    const struct sim *sim;
    struct entry entry[ENTRIES_MAX]; // by their beginning
    int count;
    int64_t from_ns;
    bool uses_hints;
    struct state initial;
    uint64_t *seen; // digests of states; 0: free
    size_t seen_count, capacity;
    const struct entry
        *stuck; // the latest required entry that was the first to end among those left
};

static bool is_exhausted(const struct search *search)
{
    return search->seen_count >= search->capacity / 2;
}

static bool is_new(struct search *search, const struct state *state)
{
    uint64_t digest = gr_hash64(gr_bytes(state, sizeof *state), 0) | 1;
    size_t at = (digest >> 1) % search->capacity;
    for (; search->seen[at] != 0; at = (at + 1) % search->capacity)
        if (search->seen[at] == digest)
            return false;
    search->seen[at] = digest;
    search->seen_count++;
    return true;
}

// ---- one entry -------------------------------------------------------------------------------

static unsigned keys_of(const struct entry *entry)
{
    if (sim_strict_is_flush(entry->op))
        return 1U << entry->key;
    unsigned keys = 0;
    for (int i = entry->first; i < entry->end; i++)
        keys |= 1U << entry->op->step[i].key;
    return keys;
}

// strict_history-4. The entry's keys that have expired by that time.
static unsigned due_keys(const struct entry *entry, const struct state *state, int64_t ms)
{
    unsigned keys = 0;
    for (int key = 0; key < SIM_STRICT_KEYS; key++)
        keys |= (unsigned)(state->key[key].expires != 0 && state->key[key].expires <= ms) << key;
    return keys & keys_of(entry);
}

static int64_t wall_ms(const struct sim *sim, int64_t ns)
{
    return sim_wall(sim).ms - sim->now / MS + ns / MS;
}

static bool replay(
    const struct entry *entry, unsigned expired, uint32_t choice, struct state *state)
{
    for (int key = 0; key < SIM_STRICT_KEYS; key++)
        if (expired >> key & 1)
            state->key[key] = (struct sim_strict_value){0};
    for (int i = entry->first; i < entry->end; i++) {
        const struct sim_strict_step *step = &entry->op->step[i];
        bool is_answered = entry->is_answered && step->state == SIM_STRICT_ANSWERED;
        int key = step->op == GR_OP_FLUSH ? entry->key : step->key;
        if (step->state != SIM_STRICT_UNSENT &&
            !sim_strict_apply(step, is_answered, choice, &state->key[key]))
            return false;
    }
    return true;
}

static bool has_same_keys(const struct state *a, const struct state *b)
{
    return memcmp(a->key, b->key, sizeof a->key) == 0;
}

// Placing it at once loses no order.
static bool only_observes(
    const struct search *search, const struct entry *entry, const struct state *state)
{
    int64_t slowest_ms = wall_ms(search->sim, entry->op->began_ns) - search->sim->skew_ms_max;
    bool is_pure = !entry->is_optional && due_keys(entry, state, slowest_ms) == 0;
    for (int i = entry->first; i < entry->end && is_pure; i++)
        is_pure = sim_strict_is_pure(&entry->op->step[i]) &&
                  state->key[entry->op->step[i].key].type != SIM_STRICT_UNKNOWN;
    struct state after = *state;
    return is_pure && replay(entry, 0, 0, &after) && has_same_keys(state, &after);
}

// ---- the search ------------------------------------------------------------------------------

static bool find_order(struct search *search, const struct state *state, int first);

static bool go_on(struct search *search, struct entry *entry, struct state after, int first)
{
    if (!search->uses_hints || entry->ended_ns != FOREVER) // Otherwise `proposed` excludes it.
        after.placed ^= sim_draw(0, 0, (uint64_t)(entry - search->entry), 0);
    entry->is_placed = true;
    bool is_found = find_order(search, &after, first);
    entry->is_placed = false;
    return is_found;
}

// False: the hints put the entry elsewhere.
static bool follows_hints(const struct entry *entry, int64_t limit_ns, struct state *state)
{
    const struct sim_strict_op *op = entry->op;
    uint64_t proposed = op->proposed * SIM_STRICT_UNITS_MAX + (uint64_t)op->step[entry->first].unit;
    if (op->proposed == 0)
        return true;
    for (int key = 0; key < SIM_STRICT_KEYS; key++) {
        if (!(keys_of(entry) >> key & 1))
            continue;
        if (state->proposed[key] >= proposed)
            return false;
        state->proposed[key] = proposed;
    }
    return op->proposed_ns <= limit_ns;
}

static bool place(struct search *search, struct entry *entry, const struct state *state,
    int64_t limit_ns, int first)
{
    const struct sim *sim = search->sim;
    const struct sim_strict_step *step = &entry->op->step[entry->first];
    unsigned may = due_keys(entry, state, wall_ms(sim, limit_ns) + sim->skew_ms_max);
    unsigned must = due_keys(entry, state, wall_ms(sim, entry->op->began_ns) - sim->skew_ms_max);
    bool chooses = !entry->is_answered && step->verb == GR_VERB_POP && step->type == GR_TYPE_SET;
    struct state before = *state;
    if (search->uses_hints && !follows_hints(entry, limit_ns, &before))
        return false;
    for (unsigned expired = must; expired <= may; expired++) {
        if ((expired & ~may) != 0 || (must & ~expired) != 0)
            continue;
        for (uint32_t choice = 0; choice < (chooses ? SIM_STRICT_NAMES : 1); choice++) {
            struct state after = before;
            if (replay(entry, expired, choice, &after) &&
                !(entry->is_optional && has_same_keys(state, &after)) &&
                go_on(search, entry, after, first))
                return true;
        }
    }
    return false;
}

// All entries before `first` are placed.
static bool find_order(struct search *search, const struct state *state, int first)
{
    while (first < search->count && search->entry[first].is_placed)
        first++;
    struct entry *candidate[CANDIDATES_MAX], *next = NULL;
    int count = 0;
    for (struct entry *entry = search->entry + first; entry < search->entry + search->count;
        entry++) {
        if (next != NULL && entry->op->began_ns > next->ended_ns)
            break;
        if (entry->is_placed || entry->ended_ns < search->from_ns)
            continue;
        next = next == NULL || entry->ended_ns < next->ended_ns ? entry : next;
        count -= count == CANDIDATES_MAX;
        candidate[count++] = entry;
    }
    if (next == NULL || next->ended_ns == FOREVER)
        return true;
    if (is_exhausted(search) || !is_new(search, state))
        return false;
    if (!next->is_optional && (search->stuck == NULL || next->ended_ns > search->stuck->ended_ns))
        search->stuck = next;
    for (int i = 0; i < count; i++)
        if (only_observes(search, candidate[i], state))
            return go_on(search, candidate[i], *state, first);
    if (next->is_optional && go_on(search, next, *state, first))
        return true;
    if (place(search, next, state, next->ended_ns, first))
        return true;
    for (int optional = 0; optional < 2; optional++)
        for (int i = 0; i < count; i++)
            if (candidate[i] != next && candidate[i]->is_optional == optional &&
                place(search, candidate[i], state, next->ended_ns, first))
                return true;
    return false;
}

static bool search_within(struct search *search, size_t capacity_max)
{
    for (search->capacity = SEEN_MIN;; search->capacity *= 8) {
        search->seen = gr_hook_memory(search->seen, search->capacity * sizeof *search->seen);
        memset(search->seen, 0, search->capacity * sizeof *search->seen);
        search->seen_count = 0;
        search->stuck = NULL;
        if (find_order(search, &search->initial, 0))
            return true;
        if (!is_exhausted(search) || search->capacity >= capacity_max)
            return false;
    }
}

// Combined increments and the deletes of a flush have no hints. They keep their intervals. The blocks of a group
// propose in any order, so a second search only leaves out what was never proposed.
static bool search_with_hints(struct search *search)
{
    for (struct entry *entry = search->entry; entry < search->entry + search->count; entry++) {
        const struct sim_strict_op *op = entry->op;
        bool may_hide = op->units > 0 ? op->declares
                                      : op->step[0].verb == GR_VERB_ADD || sim_strict_is_flush(op);
        if (entry->is_optional && (op->proposed != 0 || !may_hide))
            entry->ended_ns = op->proposed != 0 ? FOREVER : -1;
    }
    search->uses_hints = true;
    bool is_found = search_within(search, SEEN_MAX / 8);
    search->uses_hints = false;
    is_found = is_found || search_within(search, SEEN_MAX / 8);
    for (struct entry *entry = search->entry; entry < search->entry + search->count; entry++)
        entry->ended_ns = entry->op->ended_ns;
    return is_found;
}

// The search finds an order, or fails at a later entry than `stuck`.
static bool gets_further(struct search *search, size_t capacity_max, const struct entry *stuck)
{
    return search_within(search, capacity_max) ||
           (search->stuck != NULL && search->stuck->ended_ns > stuck->ended_ns);
}

// Lets one indeterminate entry take effect as late as the entry that no order explains. False: none helps.
static bool extend_one(struct search *search, const struct entry *stuck)
{
    for (struct entry *entry = search->entry + search->count; entry-- > search->entry;) {
        int64_t ended_ns = entry->ended_ns;
        if (!entry->is_optional || ended_ns >= stuck->ended_ns)
            continue;
        entry->ended_ns = stuck->ended_ns;
        if (gets_further(search, SEEN_MAX / 64, stuck))
            return true;
        entry->ended_ns = ended_ns;
    }
    return false;
}

// Likewise more and more of the latest ones together, as after a pause of their coordinator.
static bool extend_several(struct search *search, const struct entry *stuck)
{
    int count = 0;
    for (struct entry *entry = search->entry + search->count; entry-- > search->entry;) {
        if (!entry->is_optional || entry->ended_ns >= stuck->ended_ns)
            continue;
        entry->ended_ns = stuck->ended_ns;
        if (gets_further(search, SEEN_MAX, stuck))
            return true;
        if (++count == SEVERAL_MAX || is_exhausted(search))
            break;
    }
    return false;
}

// Returns the entry that no order explains, or NULL.
static const struct entry *find_unexplained(struct search *search)
{
    const struct entry *stuck;
    if (search_with_hints(search))
        return NULL;
    do {
        if (search_within(search, SEEN_MAX))
            return NULL;
        stuck = search->stuck;
        gr_assert(stuck != NULL);
    } while (extend_one(search, stuck) || extend_several(search, stuck));
    for (int i = 0; i < search->count; i++)
        if (search->entry[i].is_optional)
            search->entry[i].ended_ns = FOREVER;
    return search_within(search, SEEN_MAX / 8) ? NULL : stuck;
}

// ---- histories -------------------------------------------------------------------------------

static enum gr_outcome outcome_of(const struct sim_strict_op *op, int unit)
{
    if (op->err == GR_ERR_WRONG_TYPE || (op->known.done >> unit & 1))
        return GR_DONE;
    return op->known.rejected >> unit & 1 ? GR_REJECTED : op->outcome;
}

static void add_entries(struct search *search, const struct sim_strict_op *op, int64_t until_ns)
{
    bool is_inside = op->began_ns >= search->from_ns && op->ended_ns < until_ns;
    for (int first = 0, end = 0; first < op->count; first = end) {
        bool writes = false;
        for (; end < op->count && op->step[end].unit == op->step[first].unit; end++)
            writes |= op->step[end].op != GR_OP_GET;
        enum gr_outcome outcome = outcome_of(op, op->step[first].unit);
        bool is_optional = !is_inside || outcome != GR_DONE;
        if (outcome == GR_REJECTED || (is_optional && !writes) ||
            (outcome == GR_DONE && op->ended_ns < search->from_ns))
            continue;
        for (int key = 0; key < (sim_strict_is_flush(op) ? SIM_STRICT_KEYS : 1); key++)
            search->entry[search->count++] = (struct entry){.op = op,
                .first = first,
                .end = end,
                .key = key,
                .ended_ns = op->ended_ns,
                .is_optional = is_optional,
                .is_answered = is_inside && (op->units > 0 || outcome == GR_DONE)};
    }
}

static void check_between(
    struct sim *sim, struct search *search, int tag, int64_t from_ns, int64_t until_ns)
{
    const struct sim_strict *strict = &sim->strict;
    search->count = 0;
    search->from_ns = from_ns;
    for (int key = 0; key < SIM_STRICT_KEYS; key++)
        search->initial.key[key].type = strict->op[0].began_ns < from_ns ? SIM_STRICT_UNKNOWN : 0;
    for (const struct sim_strict_op *op = strict->op; op < strict->op + strict->count; op++)
        if ((op->tag == tag || sim_strict_is_flush(op)) && op->began_ns < until_ns &&
            op->ended_ns >= strict->ready_ns) // strict_history-6
            add_entries(search, op, until_ns);
    const struct entry *stuck = find_unexplained(search);
    for (int i = 0; i < search->count; i++)
        sim->report->linearized += !search->entry[i].is_optional;
    if (stuck != NULL)
        sim_oracle_fail(&sim->oracle, "no order of the operations on tag %d explains strict %d%s",
            tag, (int)(stuck->op - strict->op),
            is_exhausted(search) ? ", within the search's limit" : "");
}

static int64_t first_restart_ns(const struct sim_strict *strict, int tag)
{
    int64_t first_ns = FOREVER;
    for (int key = 0; key < strict->keys; key++) {
        const struct sim_strict_partition *partition =
            &strict->partition[strict->tag[tag].partition[key]];
        if (partition->restarts > 0)
            first_ns = GR_MIN(first_ns, partition->restarted_ns[0]);
    }
    return first_ns;
}

void sim_strict_check_history(struct sim *sim)
{
    const struct sim_strict *strict = &sim->strict;
    struct search *search = gr_hook_memory(NULL, sizeof *search);
    memset(search, 0, sizeof *search);
    search->sim = sim;
    for (int tag = 0; tag < strict->tags && !sim->oracle.failed; tag++) {
        const struct sim_strict_partition *partition =
            &strict->partition[strict->tag[tag].partition[0]];
        int64_t from_ns = strict->guaranteed_ns;
        if (strict->spreads && first_restart_ns(strict, tag) > from_ns)
            check_between(sim, search, tag, from_ns, first_restart_ns(strict, tag));
        for (int i = 0; i <= partition->restarts && !strict->spreads; i++) { // strict_history-5
            int64_t until_ns = i < partition->restarts ? partition->restarted_ns[i] : FOREVER;
            if (until_ns > from_ns)
                check_between(sim, search, tag, from_ns, until_ns);
            from_ns = GR_MAX(from_ns, until_ns);
        }
    }
    gr_hook_memory(search->seen, 0);
    gr_hook_memory(search, 0);
}
