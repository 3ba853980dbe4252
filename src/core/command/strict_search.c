// Finds the coordinator of a strict key for a command that route.c sends.
//
//   strict_search-1  The voters are tried in the order of route-1. A node that has taken a command after another one
//       has refused it comes first for HINT_MS.
//   strict_search-2  If all refuse, they are tried again after a pause. The search ends after write_timeout. It ends
//       after failover_timeout if none was in an election, starting or stopping.
//   strict_search-3  A sender needs to replace a coordinator that it avoids. It can use any other, and only
//       prefers its first choice. It insists after two times failover_timeout (election-3).
//   strict_search-4  These times begin again when a coordinator has queued the command, and its term has ended. The
//       commands of a busy key would otherwise depose each new coordinator.
//
// Owns: the hints, in struct gr_coordination.
#include "core/command/command.h"
#include "core/strict/strict.h"

enum { HINT_MS = 2000, PAUSE_MS_MIN = 2, PAUSE_MS_MAX = 40 };

static struct gr_coordination *coordination_of(
    const struct gr_node *node, const struct gr_command *command)
{
    return &node->partition[gr_ring_partition(node->ring, command->request.key.slot)].coordination;
}

// strict_search-1.
int gr_strict_search_hint(const struct gr_node *node, const struct gr_command *command)
{
    const struct gr_coordination *coordination = coordination_of(node, command);
    bool is_valid = !gr_instant_reached(node->now, coordination->leads_until) &&
                    !gr_health_is_demoted(node, coordination->leader);
    return is_valid ? coordination->leader : -1;
}

// strict_search-3.
void gr_strict_search_aim(
    const struct gr_node *node, const struct gr_strict_search *search, struct gr_command *command)
{
    uint32_t partition = gr_ring_partition(node->ring, command->request.key.slot);
    command->avoided = gr_election_avoided(node, partition);
    command->is_preferred = search->refusals == 0;
}

bool gr_strict_search_goes_on(struct gr_node *node, struct gr_strict_search *search,
    struct gr_command *command, uint16_t member, const struct gr_result *result)
{
    enum gr_err err = result->err;
    enum gr_err_class class = gr_err_info(err)->class;
    bool is_temporary = err == GR_ERR_NOT_COORDINATOR || err == GR_ERR_LOADING ||
                        err == GR_ERR_NOT_OWNER || err == GR_ERR_STALLED ||
                        err == GR_ERR_UNREACHABLE;
    bool is_lasting =
        err == GR_ERR_STRICT_QUORUM || err == GR_ERR_STRICT_LOST ||
        ((class == GR_CLASS_OURS || class == GR_CLASS_CORRUPTION) && !result->disk_full);
    if (result->outcome == GR_REJECTED && (is_temporary || is_lasting)) {
        if (result->reached > 0) { // strict_search-4
            *search = (struct gr_strict_search){.dequeued = node->now};
            command->insists = false;
        }
        search->refusals++;
        search->has_hope |= is_temporary;
        search->reason = is_lasting && search->reason != GR_ERR_STRICT_LOST ? err : search->reason;
        search->has_full |= err == GR_ERR_NO_SPACE;
        return true;
    }
    if (search->refusals > 0 && result->outcome != GR_INDETERMINATE) {
        coordination_of(node, command)->leader = member;
        coordination_of(node, command)->leads_until =
            gr_instant_after(node->now, gr_span_ms(HINT_MS));
    }
    return false;
}

// strict_search-2.
enum gr_err gr_strict_search_again(struct gr_node *node, struct gr_strict_search *search,
    const struct gr_call *route, struct gr_command *command, struct gr_instant *ret_at)
{
    int64_t age_ns = node->now.ns - GR_MAX(route->begun.ns, search->dequeued.ns);
    int64_t failover_ns = node->config.failover_timeout.ns;
    bool tries_full = search->has_full && !command->accepts_full; // route-9
    int64_t pause_ns =
        GR_MIN(gr_span_ms(PAUSE_MS_MIN).ns + age_ns / 4, gr_span_ms(PAUSE_MS_MAX).ns);
    ret_at->ns = node->now.ns + (tries_full ? 0
                                            : pause_ns / 2 + (int64_t)gr_random_below(&node->random,
                                                                 (uint64_t)pause_ns));
    if (gr_patterns_state(&node->patterns, &command->request.key) != GR_PATTERN_STRICT)
        return GR_ERR_STRICT_CLOSED;
    bool has_hope = search->has_hope && search->reason != GR_ERR_STRICT_LOST;
    bool is_over = age_ns >= (has_hope ? node->config.write_timeout.ns : failover_ns);
    if (!tries_full && (is_over || ret_at->ns >= route->deadline.ns))
        return search->reason != GR_OK               ? search->reason
               : is_over || search->dequeued.ns == 0 ? GR_ERR_STRICT_QUORUM
                                                     : GR_ERR_KEY_LOCKED;
    command->accepts_full |= tries_full;
    command->is_urgent = true;
    command->insists = age_ns >= 2 * failover_ns;
    *search = (struct gr_strict_search){.refusals = 1, .dequeued = search->dequeued};
    return GR_OK;
}
