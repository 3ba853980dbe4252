// Lets N, R and W follow the size of the cluster, and checks a plan that changes them.
//
//   replication-1  A value is automatic unless the cluster file has it or `gramme cluster set` has set it.
//   replication-2  Each plan sets an automatic N to the number of its data nodes, up to three. The staged changes
//       do not contain that number, so it is also right after concurrent changes have merged.
//   replication-3  An automatic R or W is a majority of the N of the node's ring. It therefore changes together with
//       the ring. Reads continue while N rises (holder-9). That rule
//       knows only the previous ring, so the next plan waits until every partition has R holders.
//   replication-4  After N has fallen, an automatic R overlaps the previous W until no former owner holds a
//       partition. A plan whose N is too small for that is refused, unless it removes a node.
//   replication-5  A cluster file with one member had to have `n = 1` before 0.6.0, so that line is no choice. Such a
//       cluster does not grow until the operator has set N.
//
// Owns: nothing.
#include "shell/inside.h"
#include "shell/membership/switch.h"
#include "wire/peer/agreed.h"

static bool is_set(const struct gr_server *server, uint64_t number)
{
    return gr_facts_find(&server->talks.members.facts, GR_FACT_SETTING, number) != NULL;
}

// replication-1.
static bool is_automatic(const struct gr_server *server, enum gr_agreed_key key)
{
    return !server->cluster.has_setting[key] && !is_set(server, gr_agreed_info(key)->number);
}

// ---- N ---------------------------------------------------------------------------------------

// Before the switchover, only the recent steps of the ring can record the choice.
static bool is_n_set(const struct gr_server *server)
{
    const struct gr_layout *layout = &server->roster.layout;
    for (uint32_t i = 0; i < layout->step_count; i++)
        if (gr_stage_says_n(layout->step[i].what))
            return true;
    return is_set(server, GR_AGREED_CHOSEN_N);
}

bool gr_replication_is_n_automatic(const struct gr_server *server)
{
    return !server->cluster.has_n && !is_n_set(server);
}

bool gr_replication_is_n_chosen(const struct gr_server *server)
{
    bool had_no_choice = server->cluster.member_count == 1 && server->roster.layout.n == 1;
    return (server->cluster.has_n && !had_no_choice) || is_n_set(server); // replication-5
}

// No earlier release can read a cluster file without `n`.
bool gr_replication_records_n(const struct gr_server *server, const struct gr_staged *staged)
{
    return gr_stage_says_n(staged->what) &&
           (!server->cluster.has_n || gr_switch_spoken(server) >= GR_SPOKEN_CHOSEN_N);
}

// replication-2.
void gr_replication_follow(const struct gr_server *server, struct gr_staged *staged)
{
    if (gr_replication_is_n_automatic(server) && !gr_stage_says_n(staged->what))
        staged->n = gr_cluster_default_n(gr_stage_owners(staged));
}

// ---- R and W ---------------------------------------------------------------------------------

uint8_t gr_replication_copies(const struct gr_server *server, uint8_t n)
{
    struct gr_agreed w;
    gr_roster_agreed(server, GR_AGREED_W, &w);
    bool is_number = !is_automatic(server, GR_AGREED_W) && !gr_quorum_by_site((uint8_t)w.value);
    return is_number ? gr_quorum_cut((uint8_t)w.value, n) : gr_cluster_majority(n);
}

// The smallest R that sees every write that was made with this replication factor.
static uint8_t overlapping_r(const struct gr_server *server, uint8_t n)
{
    return (uint8_t)(n - gr_replication_copies(server, n) + 1);
}

static bool holds_as_former_owner(const struct gr_server *server, uint16_t member)
{
    struct gr_arena arena = {0};
    struct gr_holdings holdings;
    bool found = false;
    if (gr_roster_holdings(server, member, &arena, &holdings) &&
        !gr_roster_is_banned(server, holdings.store))
        for (uint32_t p = 0; p < holdings.partitions && !found; p++)
            found = (holdings.bits[p / 64] >> (p % 64) & 1) != 0 &&
                    gr_ring_position(&server->roster.ring, p, member) < 0;
    gr_arena_deinit(&arena);
    return found;
}

static bool is_shrinking(const struct gr_server *server)
{
    const struct gr_layout *layout = &server->roster.layout;
    for (uint16_t m = 0; layout->before_n > layout->n && m < server->roster.ring.member_count; m++)
        if (holds_as_former_owner(server, m))
            return true;
    return false;
}

uint8_t gr_replication_quorum(const struct gr_server *server, enum gr_agreed_key key)
{
    const struct gr_layout *layout = &server->roster.layout;
    if ((key != GR_AGREED_R && key != GR_AGREED_W) || layout->version == 0 ||
        !is_automatic(server, key))
        return 0;
    uint8_t quorum = gr_cluster_majority(layout->n); // replication-3
    if (key == GR_AGREED_R && is_shrinking(server))  // replication-4
        quorum = GR_MAX(quorum, overlapping_r(server, layout->before_n));
    return GR_MIN(quorum, layout->n);
}

const char *gr_replication_exceeding(
    const struct gr_server *server, uint8_t n, uint8_t r, uint8_t w)
{
    static const enum gr_agreed_key keys[] = {GR_AGREED_R, GR_AGREED_W};
    for (size_t i = 0; i < GR_COUNT(keys); i++)
        if ((keys[i] == GR_AGREED_R ? r : w) == 0 && !is_automatic(server, keys[i]) &&
            !gr_quorum_fits((uint8_t)server->roster.agreed[keys[i]], n))
            return gr_agreed_param(keys[i])->name;
    return NULL;
}

// ---- plans -----------------------------------------------------------------------------------

static uint16_t count_owners(const struct gr_layout *layout)
{
    return gr_stage_owners(
        &(struct gr_staged){.member = layout->member, .member_count = layout->member_count});
}

static bool removes_any(const struct gr_staged *staged)
{
    for (uint16_t i = 0; i < staged->member_count; i++)
        if (staged->member[i].gone)
            return true;
    return false;
}

// replication-3.
static bool lacks_holders(struct gr_server *server)
{
    const struct gr_layout *now = &server->roster.layout;
    uint8_t r = gr_cluster_majority(now->n);
    if (now->before_n == 0 || now->before_n >= r || server->plan.view.staged->n <= now->before_n)
        return false;
    const uint16_t *holders =
        gr_removal_count_holders(server, server->plan.view.staged, &server->plan.arena);
    for (uint32_t p = 0; p < now->partitions; p++)
        if (holders[p] < r)
            return true;
    return false;
}

// replication-3, replication-4.
static bool disturbs_reads(struct gr_server *server)
{
    struct gr_plan *plan = &server->plan;
    const struct gr_staged *staged = plan->view.staged;
    uint8_t was = plan->view.now->n, least = GR_MIN(overlapping_r(server, was), was - 1);
    if (staged->r != 0 || !is_automatic(server, GR_AGREED_R) || removes_any(staged))
        return false;
    if (lacks_holders(server) || (staged->n < was && is_shrinking(server))) {
        gr_plan_note(plan,
            "This plan cannot be committed yet: the last change of the replication factor is still "
            "being rebalanced. Run `gramme wait settled` first");
        return true;
    }
    if (staged->n < least)
        gr_plan_note(plan,
            "This plan cannot be committed: reads could miss acknowledged writes if the "
            "replication factor fell from %u to %u at once. Run `gramme cluster cancel`, and first %s %u%s",
            was, staged->n, gr_stage_says_n(staged->what) ? "set n to" : "shrink the cluster to",
            least, gr_stage_says_n(staged->what) ? "" : " nodes");
    return staged->n < least;
}

bool gr_replication_is_refused(struct gr_server *server)
{
    struct gr_plan *plan = &server->plan;
    const struct gr_staged *staged = plan->view.staged;
    uint16_t owners = gr_stage_owners(staged);
    if (!server->cluster.has_n || gr_replication_is_n_chosen(server) ||
        gr_stage_says_n(staged->what) || owners <= count_owners(plan->view.now))
        return disturbs_reads(server);
    uint8_t n = gr_cluster_default_n(owners);
    gr_plan_note(plan, // replication-5
        "This plan cannot be committed until you choose the replication factor: %u nodes would "
        "keep only one copy of each key. Run `gramme cluster set n %u r %u w %u`, or "
        "`gramme cluster set n 1` to keep one copy",
        owners, n, gr_cluster_majority(n), gr_cluster_majority(n));
    return true;
}

// The R or W after the commit and its rebalancing, or 0 if it is by site.
static uint8_t planned_quorum(const struct gr_server *server, enum gr_agreed_key key)
{
    const struct gr_cluster_view *view = &server->plan.view;
    uint8_t staged = key == GR_AGREED_R ? view->staged->r : view->staged->w;
    if (staged == 0 && is_automatic(server, key))
        return gr_cluster_majority(view->staged->n);
    uint8_t asked = staged != 0 ? staged : (uint8_t)view->agreed[key].value;
    return gr_quorum_by_site(asked) ? 0 : asked;
}

// A read sees every acknowledged write if R + W exceeds the N of both the read and the write.
static void note_overlap(struct gr_server *server, uint8_t r, uint8_t w)
{
    struct gr_plan *plan = &server->plan;
    const struct gr_staged *staged = plan->view.staged;
    uint8_t was = plan->view.now->n, n = staged->n;
    bool has_quorums = staged->r != 0 || staged->w != 0;
    bool is_r_automatic = staged->r == 0 && is_automatic(server, GR_AGREED_R);
    if (has_quorums && r + w <= (is_r_automatic ? n : GR_MAX(n, was)))
        gr_plan_note(plan,
            "R + W is %u: with replication factor %u, a read may miss an acknowledged write%s",
            r + w, r + w <= n ? n : was, r + w <= n ? "" : " until rebalancing ends");
    if (has_quorums || n == was)
        return;
    if (r + w <= n)
        gr_plan_note(plan,
            "R + W is %u: with replication factor %u, a read may miss an acknowledged write "
            "unless R + W is at least %u. Raise r or w after the commit, or stage them with "
            "n: `gramme cluster set n N r R w W`",
            r + w, n, n + 1);
    else if (n < was && r + w > was && !is_r_automatic)
        gr_plan_note(plan,
            "Do not change r or w until rebalancing ends: R + W = %u exceeds the old "
            "replication factor %u, which still applies to writes that have not been "
            "transferred",
            r + w, was);
}

void gr_replication_note(struct gr_server *server)
{
    struct gr_plan *plan = &server->plan;
    const struct gr_staged *staged = plan->view.staged;
    uint8_t was = plan->view.now->n, n = staged->n;
    uint8_t r = planned_quorum(server, GR_AGREED_R), w = planned_quorum(server, GR_AGREED_W);
    uint16_t owners = gr_stage_owners(staged);
    bool has_automatic = is_automatic(server, GR_AGREED_R) || is_automatic(server, GR_AGREED_W);
    if (n != was && !gr_stage_says_n(staged->what))
        gr_plan_note(plan, "The replication factor changes from %u to %u", was, n);
    if (n != was && has_automatic && r != 0 && w != 0)
        gr_plan_note(plan, "The quorums will be R = %u and W = %u", r, w);
    if (n == 1)
        gr_plan_note(plan, "Each key will have only one copy, so the loss of one disk loses data");
    if (owners == 2 && w == 2)
        gr_plan_note(plan, "Writes will need both nodes. A cluster of three tolerates a failure");
    if (r != 0 && w != 0)
        note_overlap(server, r, w);
}
