// Spreads the replica sets of a plan (§6.2); see pairs.h.
//
// Two nodes that fail together leave the partitions that they share with fewer copies. Two partitions
// therefore exchange one owner each, if that makes the numbers of shared partitions more even.
//
//   pairs-1  An exchange keeps every node's number of partitions, and costs no further move.
//   pairs-2  It lowers the sum, over all pairs of nodes, of the square of the partitions that they share.
//
// Owns: nothing between calls. Limits: TRIES exchanges are tried for each replica.
#include "core/placement/pairs.h"

#include "base/arena.h"
#include "base/random.h"

enum { TRIES = 32 };

struct search {
    const struct gr_pairs_plan *plan;
    uint16_t *owner;  // n for each partition
    uint16_t *shared; // by pair of members
};

static uint16_t *shared_by(const struct search *search, uint16_t a, uint16_t b)
{
    return &search->shared[(size_t)GR_MIN(a, b) * search->plan->members + GR_MAX(a, b)];
}

static size_t cell_of(const struct gr_pairs_plan *plan, size_t replica, uint16_t member)
{
    return replica / plan->n * plan->members + member;
}

// Returns half of the change of the sum (pairs-2).
static int set_owner(struct search *search, size_t replica, uint16_t member)
{
    const struct gr_pairs_plan *plan = search->plan;
    uint16_t old = search->owner[replica];
    int change = 0;
    for (size_t first = replica - replica % plan->n, i = first; i < first + plan->n; i++) {
        if (i == replica)
            continue;
        change -= --*shared_by(search, old, search->owner[i]);
        change += (*shared_by(search, member, search->owner[i]))++;
    }
    plan->has[cell_of(plan, replica, old)] = false;
    plan->has[cell_of(plan, replica, member)] = true;
    search->owner[replica] = member;
    return change;
}

static void try_exchange(struct search *search, size_t i, size_t k)
{
    const struct gr_pairs_plan *plan = search->plan;
    uint16_t a = search->owner[i], b = search->owner[k];
    int stay = plan->had[cell_of(plan, i, a)] + plan->had[cell_of(plan, k, b)];
    int would_stay = plan->had[cell_of(plan, i, b)] + plan->had[cell_of(plan, k, a)];
    if (plan->has[cell_of(plan, i, b)] || plan->has[cell_of(plan, k, a)] ||
        would_stay < stay) // pairs-1
        return;
    int change = set_owner(search, i, b);
    change += set_owner(search, k, a);
    if (change < 0 && plan->is_valid(plan->host, &search->owner[i - i % plan->n]) &&
        plan->is_valid(plan->host, &search->owner[k - k % plan->n]))
        return;
    change += set_owner(search, k, b);
    change += set_owner(search, i, a);
    gr_assert(change == 0);
}

void gr_pairs_spread(const struct gr_pairs_plan *plan)
{
    struct gr_arena arena = {0};
    size_t replicas = (size_t)plan->partitions * plan->n, count = 0;
    struct search search = {.plan = plan,
        .owner = gr_arena_array(&arena, uint16_t, replicas),
        .shared = gr_arena_take_zero(&arena, sizeof(uint16_t) * plan->members * plan->members)};
    for (size_t cell = 0; cell < (size_t)plan->partitions * plan->members; cell++) {
        if (!plan->has[cell])
            continue;
        gr_assert(count < replicas);
        search.owner[count] = (uint16_t)(cell % plan->members);
        for (size_t i = count - count % plan->n; i < count; i++)
            ++*shared_by(&search, search.owner[i], search.owner[count]);
        count++;
    }
    struct gr_random random;
    gr_random_init(&random, 1);
    for (size_t i = 0; i < TRIES * replicas; i++)
        try_exchange(&search, i % replicas, gr_random_below(&random, replicas));
    gr_arena_deinit(&arena);
}
