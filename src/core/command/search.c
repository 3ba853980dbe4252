// Finds the holder of a term for a command that route.c sends.
//
//   search-1  The voters are tried in the order of coordinator-1 and coordinator-2. Under `w local` the term of the
//       partition is only for strict keys and tokens, and has no hint.
//   search-2  If all refuse, they are tried again after a pause. For a conditional command the search ends after
//       write_timeout and at least two passes, or after failover_timeout if none was in an election, starting or
//       stopping. A merged command falls back to a coordinator without a term: at once if none was in an election,
//       and otherwise once it has insisted in vain. It does not fall back just after this node has paused.
//   search-3  A sender needs to replace a coordinator that it avoids or that has failed the command. It can use any
//       other, and only prefers its first choice. It insists after two times failover_timeout (election-3).
//   search-4  These times begin again when a coordinator has queued the command, and its term has ended. They also
//       do when an insisting command finds that the coordinator is yielding. The commands of a busy key would
//       otherwise depose each new coordinator.
//
// Owns: nothing.
#include "core/command/command.h"
#include "core/strict/strict.h"

enum { PAUSE_MS_MIN = 2, PAUSE_MS_MAX = 40 };

static uint32_t partition_of(const struct gr_node *node, const struct gr_command *command)
{
    return gr_ring_partition(node->ring, command->request.key.slot);
}

// search-1.
static bool has_hint(const struct gr_node *node, const struct gr_command *command)
{
    return node->config.w != GR_QUORUM_LOCAL || command->mode == GR_MODE_ORDERED;
}

int gr_search_hint(const struct gr_node *node, const struct gr_command *command)
{
    return has_hint(node, command) ? gr_coordinator_hint(node, partition_of(node, command)) : -1;
}

// search-3.
void gr_search_aim(const struct gr_node *node, const struct gr_search *search,
    const struct gr_preference *list, struct gr_command *command)
{
    command->avoided = gr_election_avoided(node, list) | search->failed;
    command->is_preferred = search->refusals == 0;
}

struct gr_span gr_search_merged_patience(const struct gr_node *node)
{
    return (struct gr_span){node->config.write_timeout.ns / 4 * 3}; // beyond the wait of term-6
}

static int64_t age_ns(
    const struct gr_node *node, const struct gr_search *search, const struct gr_call *route)
{
    return node->now.ns - GR_MAX(GR_MAX(route->begun.ns, search->dequeued.ns), node->resumed_at.ns);
}

void gr_search_note_refusal(struct gr_node *node, struct gr_search *search,
    struct gr_command *command, uint16_t member, const struct gr_result *result)
{
    enum gr_err err = result->err;
    bool is_temporary = err == GR_ERR_LOADING || err == GR_ERR_NOT_OWNER || err == GR_ERR_STALLED ||
                        err == GR_ERR_UNREACHABLE;
    if (err == GR_ERR_NOT_COORDINATOR && result->reached > 0) { // search-4
        *search = (struct gr_search){.dequeued = node->now};
        command->insists = false;
    }
    search->refusals++;
    search->has_hope |= err == GR_ERR_NOT_COORDINATOR || (is_temporary && command->is_conditional);
    if (err == GR_ERR_NOT_COORDINATOR)
        return;
    bool lacks_majority = err == GR_ERR_READ_QUORUM || err == GR_ERR_TIMEOUT ||
                          (err == GR_ERR_QUORUM && result->needed <= node->ring->n / 2 + 1);
    if (!is_temporary && search->reason != GR_ERR_STRICT_LOST)
        search->reason = lacks_majority ? GR_ERR_STRICT_QUORUM : err;
    struct gr_preference list = gr_holder_list(node, partition_of(node, command));
    int position = gr_preference_voted(&list, member);
    if (position >= 0 && command->mode != GR_MODE_STRICT) // search-3
        search->failed |= (uint8_t)(1U << position);
}

void gr_search_note_result(struct gr_node *node, const struct gr_search *search,
    const struct gr_command *command, uint16_t member, const struct gr_result *result)
{
    if (search->refusals > 0 && has_hint(node, command) && result->outcome != GR_INDETERMINATE)
        gr_coordinator_note(node, partition_of(node, command), member);
}

bool gr_search_is_overdue(const struct gr_node *node, const struct gr_search *search,
    const struct gr_call *route, const struct gr_command *command)
{
    return !command->is_conditional &&
           age_ns(node, search, route) >= gr_search_merged_patience(node).ns;
}

// search-2.
enum gr_err gr_search_again(struct gr_node *node, struct gr_search *search,
    const struct gr_call *route, struct gr_command *command, struct gr_instant *ret_at)
{
    int64_t age = age_ns(node, search, route), failover_ns = node->config.failover_timeout.ns;
    int64_t pause_ns = GR_MIN(gr_span_ms(PAUSE_MS_MIN).ns + age / 4, gr_span_ms(PAUSE_MS_MAX).ns);
    ret_at->ns =
        node->now.ns + pause_ns / 2 + (int64_t)gr_random_below(&node->random, (uint64_t)pause_ns);
    if (command->mode == GR_MODE_STRICT && gr_mode_of(node, command) != GR_MODE_STRICT)
        return GR_ERR_STRICT_CLOSED;
    bool has_hope = search->has_hope && search->reason != GR_ERR_STRICT_LOST;
    bool is_over =
        has_hope ? age >= node->config.write_timeout.ns && command->is_urgent : age >= failover_ns;
    if (!command->is_conditional && !gr_node_has_just_resumed(node))
        is_over = !has_hope || (command->insists && age >= 3 * failover_ns) ||
                  gr_search_is_overdue(node, search, route, command);
    if (is_over || ret_at->ns >= route->deadline.ns)
        return search->reason != GR_OK               ? search->reason
               : is_over || search->dequeued.ns == 0 ? GR_ERR_STRICT_QUORUM
                                                     : GR_ERR_KEY_LOCKED;
    command->is_urgent = true;
    command->insists = age >= 2 * failover_ns;
    *search = (struct gr_search){.refusals = 1, .dequeued = search->dequeued};
    return GR_OK;
}
