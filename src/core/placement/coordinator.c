// Says which owner coordinates a partition, so that all requests for a key pass one node (§4.5).
//
// A command needs a confirmed term, which command/search.c finds. A plain read or write follows the term too. It needs
// no confirmation, because it proceeds without a coordinator if that fails.
//
//   coordinator-1  The first choice is the first reachable voter of the preference list that is not starting or
//       draining. A demoted voter comes after the healthy ones (health-3). If the cluster's W is `local`, voters at
//       this node's site come first.
//   coordinator-2  A node that has taken a request after another one has refused it comes first for HINT_MS, unless it
//       has the term of another site.
//   coordinator-3  A node orders plain requests while its voter's latest promise is to itself, or if its election has
//       just found no majority. Otherwise it refuses them, and bids for the term: at once if it is its own first choice,
//       and else after a pause. Under `w local`, and without terms, every node accepts them.
//   coordinator-4  A plain request tries the voters in turn, and again after a pause. It proceeds without a coordinator
//       if one has failed or no majority answers, or after failover_timeout. A notice restarts that time (gate-5).
//   coordinator-5  A read with less than a majority needs no coordinator. Neither does a request with a `local` quorum
//       whose coordinator is at another site, or any request while some members use peer protocol 8.
//   coordinator-6  A node that takes over from a live coordinator is marked (missed-1) until the reservations of that
//       coordinator have ended.
//
// Owns: the hints and bids in struct gr_coordination.
#include "core/placement/coordinator.h"

enum { HINT_MS = 2000, PAUSE_MS = 2, BIDS_PER_TIMEOUT = 5 };

bool gr_coordinator_is_candidate(const struct gr_node *node, uint16_t member)
{
    if (member == node->config.self)
        return node->config.service == GR_SERVICE_READY;
    return gr_reach_is_reachable(node, member) && !node->peer[member].draining;
}

// coordinator-1, claim-8. The first voter of the lowest rank is chosen.
static int rank_of(const struct gr_node *node, uint32_t partition, uint16_t voter)
{
    const struct gr_coordination *coordination = &node->partition[partition].coordination;
    if (!GR_RULE(node, ANY_COORDINATOR))
        return voter != node->config.self;
    bool is_far = node->config.w == GR_QUORUM_LOCAL && node->peer[voter].far;
    bool prefers_other = voter != coordination->decliner &&
                         !gr_instant_reached(node->now, coordination->declined_until);
    return 4 * is_far + 2 * gr_health_is_demoted(node, voter) + prefers_other;
}

int gr_coordinator_choose(const struct gr_node *node, uint32_t partition,
    const struct gr_preference *list, uint8_t excluded)
{
    int best = -1, best_rank = 0;
    for (uint8_t i = 0; i < list->n && (best < 0 || best_rank > 0); i++) {
        if (!((list->held & ~excluded) >> i & 1) ||
            !gr_coordinator_is_candidate(node, list->voter[i]))
            continue;
        int rank = rank_of(node, partition, list->voter[i]);
        if (best < 0 || rank < best_rank) {
            best = i;
            best_rank = rank;
        }
    }
    return best;
}

int gr_coordinator_hint(const struct gr_node *node, uint32_t partition)
{
    const struct gr_coordination *hint = &node->partition[partition].coordination;
    bool is_valid = !gr_instant_reached(node->now, hint->leads_until) &&
                    !gr_health_is_demoted(node, hint->leader);
    return is_valid ? hint->leader : -1;
}

void gr_coordinator_note(struct gr_node *node, uint32_t partition, uint16_t member)
{
    if (node->config.w == GR_QUORUM_LOCAL && node->peer[member].far)
        return;
    struct gr_coordination *hint = &node->partition[partition].coordination;
    hint->leader = member;
    hint->leads_until = gr_instant_after(node->now, gr_span_ms(HINT_MS));
}

// ---- the search of a plain request (coordinator-4) -------------------------------------------

static int choose_with_hint(const struct gr_node *node, uint32_t partition,
    const struct gr_preference *list, uint8_t excluded)
{
    int hint = gr_coordinator_hint(node, partition);
    int position = hint < 0 ? -1 : gr_preference_voted(list, (uint16_t)hint);
    if (position >= 0 && ((list->held & ~excluded) >> position & 1) &&
        gr_coordinator_is_candidate(node, (uint16_t)hint))
        return position;
    return gr_coordinator_choose(node, partition, list, excluded);
}

int gr_seek_first(const struct gr_node *node, uint32_t partition, const struct gr_preference *list)
{
    return gr_node_uses_terms(node) ? choose_with_hint(node, partition, list, 0) : GR_SEEK_NONE;
}

struct gr_seek gr_seek_make(
    const struct gr_node *node, struct gr_span timeout, struct gr_instant since)
{
    struct gr_span patience = {GR_MIN(node->config.failover_timeout.ns, timeout.ns / 2)};
    return (struct gr_seek){.until = gr_instant_after(since, patience), .patience = patience};
}

struct gr_instant gr_seek_ends_at(const struct gr_node *node, const struct gr_seek *seek)
{
    int64_t after_break_ns = node->back.ns != 0 ? node->back.ns + seek->patience.ns : 0; // node-6
    return (struct gr_instant){GR_MAX(seek->until.ns, after_break_ns)};
}

struct gr_instant gr_seek_resumes_at(const struct gr_node *node)
{
    return gr_instant_after(node->now, gr_span_ms(PAUSE_MS));
}

int gr_seek_next(const struct gr_node *node, uint32_t partition, const struct gr_preference *list,
    struct gr_seek *seek)
{
    if (gr_instant_reached(node->now, gr_seek_ends_at(node, seek)))
        return GR_SEEK_NONE;
    int next = choose_with_hint(node, partition, list, seek->refused);
    bool leaves_site = next >= 0 && seek->refused != 0 && node->config.w == GR_QUORUM_LOCAL &&
                       node->peer[list->voter[next]].far;
    if (next >= 0)
        return leaves_site ? GR_SEEK_NONE : next;
    if (seek->has_failed || 2 * gr_need_bits(seek->refused) <= list->n)
        return GR_SEEK_NONE;
    seek->refused = 0;
    return GR_SEEK_PAUSE;
}

// ---- this node as the coordinator (coordinator-3) --------------------------------------------

bool gr_coordinator_is_self(const struct gr_node *node, uint32_t partition)
{
    const struct gr_coordination *own = &node->partition[partition].coordination;
    if (own->has_promised_self || node->config.w == GR_QUORUM_LOCAL || !gr_node_uses_terms(node) ||
        !GR_RULE(node, TERM_UNFOLLOWED))
        return true;
    return own->failed.ns != 0 && own->failed_marks == node->missed.marks &&
           node->now.ns - own->failed.ns < node->config.write_timeout.ns;
}

bool gr_coordinator_accepts(struct gr_node *node, uint32_t partition)
{
    if (gr_coordinator_is_self(node, partition))
        return true;
    struct gr_coordination *own = &node->partition[partition].coordination;
    struct gr_span pause = {node->config.failover_timeout.ns / BIDS_PER_TIMEOUT};
    struct gr_preference list = gr_holder_list(node, partition);
    int first = gr_coordinator_choose(node, partition, &list, 0);
    bool is_preferred = first >= 0 && list.voter[first] == node->config.self;
    if (node->now.ns - own->bids_at.ns > pause.ns) // No request was refused since the last pause.
        own->bids_at.ns = node->now.ns + (is_preferred ? 0 : pause.ns);
    if (!gr_instant_reached(node->now, own->bids_at))
        return false;
    own->bids_at = gr_instant_after(node->now, pause);
    own->is_preferred = is_preferred;
    own->wants_bid = true;
    gr_timer_set(&node->timers, &node->bid_timer, node->now);
    return false;
}

void gr_coordinator_on_promise(struct gr_node *node, uint32_t partition, int former, int leader)
{
    struct gr_coordination *own = &node->partition[partition].coordination;
    own->has_promised_self = leader == node->config.self;
    own->failed.ns = 0;
    if (own->has_promised_self && former >= 0 && former != leader)
        own->marked_until = gr_instant_after(node->now, node->config.failover_timeout);
}
