// Degraded reads: the sloppy quorum of a get whose other owners are unreachable (§4.6).
//
// A fallback node votes only if it has a hint for the key (hint-4). Without these rules a get would fail
// although a complete replica has answered. A degraded read can be stale.
//
//   get_degraded-1  An empty fallback node counts toward R once, in place of an unreachable owner, and only
//       beside the answer of an owner. In a quorum by site it must be at that site.
//   get_degraded-2  A get is not degraded while a reachable owner is slow or busy.
//   get_degraded-3  It first looks for hints where a put leaves them: on the first N fallback nodes.
//   get_degraded-4  Reads with PR, MAXAGE, AFTER or `each` are never degraded.
//   get_degraded-5  Nothing can dispute a lone unverified replica (unverified-1). If it shows no value, it
//       scrubs the partition and is asked again. A write could otherwise delete what it has lost.
//   get_degraded-6  If `local` has too few fallback nodes, an owner at another site replaces one local
//       owner. The local owners that have answered must overlap every local write quorum.
//
// Owns: nothing. The get belongs to get.c.
#include "core/request/get.h"

// get_degraded-4.
static bool may_degrade(const struct gr_node *node, const struct gr_get *get)
{
    const struct gr_get_options *options = &get->options;
    bool is_strict = options->is_strict || get->quorum.need_owners > 0 ||
                     options->r == GR_QUORUM_EACH ||
                     (options->bound != NULL && options->bound->freshness != GR_FRESH_BOUNDED);
    return (!is_strict || !GR_RULE(node, STRICT_DEGRADED)) && get->quorum.need.count == 1 &&
           GR_RULE(node, NEVER_DEGRADED);
}

// get_degraded-2. Of those positions, the ones whose owner is unreachable. None, if another may answer.
static uint8_t find_unreachable(struct gr_node *node, const struct gr_get *get, uint8_t positions)
{
    uint8_t unreachable = 0;
    bool waits = false;
    for (uint8_t i = 0; i < get->list.n; i++) {
        uint16_t voter = get->list.voter[i];
        if (!(positions >> i & 1))
            continue;
        if (!gr_reach_is_reachable(node, voter)) {
            unreachable |= (uint8_t)(1U << i);
            continue;
        }
        waits |= !(get->quorum.failed >> i & 1) || get->error[i] == GR_ERR_BUSY ||
                 (get->disputed >> i & 1);
        if (gr_get_is_late(node, get, i))
            gr_reach_suspect(node, voter);
    }
    return waits ? 0 : unreachable;
}

// get_degraded-3. A fallback node at another site could not vote in a quorum by site.
static bool has_searched(const struct gr_node *node, const struct gr_get *get, uint8_t position)
{
    const struct gr_fallbacks *walk = &get->walk[position];
    int empty = 0;
    for (int i = 0; i < get->fallback_count; i++)
        empty += get->fallback[i].position == position && get->fallback[i].is_empty;
    return empty >= get->list.n || (get->quorum.need.by_site && walk->away) ||
           (get->quorum.voted >> position & 1) ||
           (walk->ended && !gr_get_awaits_fallback(node, get, position));
}

static bool has_answered(const struct gr_get_fallback *fallback)
{
    return fallback->is_empty || fallback->has_hints;
}

// get_degraded-1. The fallback nodes that have answered. `site` is a member at the quorum's site.
static uint8_t count_fallbacks(const struct gr_node *node, const struct gr_get *get, uint16_t site)
{
    const struct gr_get_fallback *asked = get->fallback;
    uint8_t count = 0;
    for (int i = 0; i < get->fallback_count; i++) {
        bool counts =
            has_answered(&asked[i]) &&
            (!get->quorum.need.by_site || gr_ring_same_site(node->ring, asked[i].member, site));
        for (int k = 0; k < i; k++) // it may have been asked for several positions
            counts &= asked[k].member != asked[i].member || !has_answered(&asked[k]);
        count += counts;
    }
    return count;
}

// get_degraded-5. False: the answer has been set aside.
static bool check_lone_answer(struct gr_node *node, struct gr_get *get, uint8_t owners)
{
    uint8_t position = (uint8_t)__builtin_ctz(owners);
    if (gr_need_bits(owners) > 1 || !(owners & get->unverified) || get->options.anyhow ||
        gr_value_exists(&get->record[position]))
        return true;
    gr_get_set_aside(node, get, position);
    return false;
}

// get_degraded-6. A command that proceeds without a quorum would only lose time.
static bool add_remote_owner(struct gr_node *node, struct gr_get *get, uint8_t owners)
{
    struct gr_group *local = &get->quorum.need.group[0];
    uint8_t remote = (uint8_t)(((1U << get->list.n) - 1) & ~local->positions);
    bool overlaps = gr_need_bits(owners) + local->least > gr_need_bits(local->positions);
    if (remote == 0 || !overlaps || get->options.anyhow || !GR_RULE(node, REMOTE_UNASKED))
        return false;
    local->least--;
    gr_assert(gr_need_met(&get->quorum.need, owners));
    get->quorum.need.group[get->quorum.need.count++] = (struct gr_group){remote, 1};
    get->is_degraded = true;
    return true;
}

// get_degraded-6. A late answer from the local site makes the remote owner unnecessary.
static bool drop_remote_owner(const struct gr_node *node, struct gr_get *get, uint8_t owners)
{
    struct gr_group *local = &get->quorum.need.group[0];
    if (gr_need_bits(owners) +
            count_fallbacks(node, get, get->list.voter[__builtin_ctz(local->positions)]) <=
        local->least)
        return false;
    local->least++;
    get->quorum.need.count = 1;
    get->is_degraded = false;
    return true;
}

static bool is_partial_value(const struct gr_record *hint)
{
    for (uint32_t i = 0; i < hint->count; i++)
        if (hint->sibling[i].share)
            return true;
    return hint->folder != NULL;
}

bool gr_get_needs_owner(struct gr_node *node, const struct gr_get *get)
{
    gr_assert(get->hinted != 0);
    bool is_partial = false, is_slow = false;
    bool suffices = node->config.is_available || get->options.anyhow || get->options.takes_part;
    for (uint8_t i = 0; i < get->list.n; i++) {
        is_partial |= is_partial_value(&get->hints[i]);
        suffices |= gr_record_replaces_key(&get->hints[i]);
    }
    if (!is_partial || get->quorum.answered != 0)
        return false;
    for (uint8_t i = 0; i < get->list.n; i++) {
        is_slow |= (get->quorum.failed >> i & 1) && get->error[i] == GR_ERR_BUSY;
        if ((get->quorum.asked >> i & 1) && gr_reach_is_reachable(node, get->list.voter[i])) {
            gr_reach_suspect(node, get->list.voter[i]);
            is_slow = true;
        }
    }
    return is_slow || !suffices;
}

bool gr_get_degrade(struct gr_node *node, struct gr_get *get)
{
    if (get->fallback_count == 0 && !get->quorum.need.by_site)
        return false;
    const struct gr_group *group = &get->quorum.need.group[0];
    uint8_t owners = get->quorum.answered & group->positions;
    uint8_t counted = gr_read_quorum_counted(&get->quorum) & group->positions;
    if (get->is_degraded && get->quorum.need.count > 1)
        return drop_remote_owner(node, get, owners);
    if (owners == 0 || gr_need_bits(counted) >= group->least || !may_degrade(node, get))
        return false;
    uint8_t missing = group->least - gr_need_bits(counted);
    uint8_t open = find_unreachable(node, get, group->positions & ~owners) & ~counted, replaced = 0;
    for (uint8_t i = 0; i < get->list.n; i++) {
        if ((open >> i & 1) && !has_searched(node, get, i))
            return false;
        replaced |= gr_need_bits(replaced) < missing ? open & 1U << i : 0;
    }
    if (gr_need_bits(replaced) < missing)
        return false;
    if (count_fallbacks(node, get, get->list.voter[__builtin_ctz(owners)]) <
        group->least - gr_need_bits(owners))
        return add_remote_owner(node, get, owners);
    if (check_lone_answer(node, get, owners)) {
        gr_probe(&node->probes, GR_PROBE_GET_DEGRADED);
        get->quorum.replaced |= replaced;
        get->is_degraded = true;
    }
    return true;
}
