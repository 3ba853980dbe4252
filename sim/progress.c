// Promise 1: a request that has a reachable quorum succeeds, in every phase of a run.
//
// A node is reachable if it, and its link to the node that received the request, had no trouble from
// the beginning of the request to its answer. A node that refused work for lack of queue space is
// overloaded, which is trouble too. The other nodes may fail in any way meanwhile.
//
//   progress-1  A read needs R reachable voters. A write needs W reachable members, owners or not. A
//       command needs both, unless it only adds (decide-4). A quorum by site needs those sites' owners.
//       An increment or a push needs one voter, unless the cluster has conditional = available (degraded-4).
//       An idempotent increment needs a majority of the voters, or in protocol 8 the issuer of its token.
//   progress-2  A strict read may be STALE unless every owner is reachable and known to be the only
//       holders (get_bounded-3).
//   progress-3  A command may be indeterminate if it was sent to a coordinator that was not reachable
//       or had no quorum itself (route-2). It may be refused only as BUSY, as KEY_LOCKED after a pause, or as an increment
//       whose owner's store has failed (route-4). It can also time out at a slow node that is not demoted yet.
//   progress-4  A request is excused while its reachable nodes disagree about the ring or about the
//       holders of its partition, unless it needs only voters that its own node has listed.
//   progress-5  A write may be BUSY if the owner that was asked for its dot was overloaded. No fallback
//       node replaces a busy owner.
//   progress-6  A request counts as excused if any failure would have been accepted, whatever its
//       outcome was.
//   progress-7  A command may find its key locked while another command on that key has met a fault
//       and is overdue. Without an owner, that command keeps the lock until its write ends (execute-5).
//       At a failing coordinator it can also outlast the NO_REPLY that its client has got. A plain SET may find
//       its key locked too if N is 1.
//   progress-8  A request that may use a degraded read needs one voter, and a fallback node for each
//       further one. Its node must have known throughout that the other owners were unreachable.
//       An owner at another site can replace the fallback node (get_degraded-6). A command may be refused if the
//       read finds nothing, unless it writes a marker or the cluster has conditional = available (degraded-2).
//   progress-9  No other request is degraded, and none that has a quorum without it.
//   progress-10  A write that is acknowledged before failover_timeout is on W hosts, if its reachable
//       owners and fallback nodes are on that many (put_spread-1).
//   progress-11  A put with a context may meet the limit for siblings, if a node that was asked for its dot
//       stores that many values outside the context.
//   progress-12  Rules 3 and 7 excuse nothing beside a lone slow node, once its peers have had time to demote it
//       (impairments-2). R other voters must be reachable, because a command's read otherwise needs that node.
//   progress-13  A conditional command may be refused unless a majority of the voters had a state and all agreed writes,
//       and reached each other. One of them must also have had the quorums.
//       Any command may have an unknown outcome if some owners could not reach each other,
//       because a rival can then depose its coordinator (execute_reply-3).
#include "sim/world.h"

// A replica that has lost something casts no vote until it was told everything again. Nor does
// a former owner that has stopped receiving writes (holder-6).
static bool votes(const struct sim *sim, int n, const struct sim_op *op)
{
    const struct sim_node *host = &sim->node[n];
    return host->node != NULL && (op->key < 0 || !host->suspect[op->key]) &&
           !gr_node_damaged(host->node, op->partition) && gr_node_shows(host->node, op->partition);
}

static bool is_command(const struct sim_op *op)
{
    return op->kind == SIM_SET_OLD || op->kind == SIM_EXPIRE || op->kind == SIM_DEL;
}

static bool reads(const struct sim_op *op)
{
    return op->kind == SIM_GET || (is_command(op) && !op->only_adds);
}

// Acknowledgements needed: of so many nodes, some of them after a sync.
static int needed(const struct sim_op *op)
{
    return GR_MAX(op->by_site != 0 ? 0 : op->w, op->dw);
}

unsigned sim_voters_at(const struct sim *sim, int node, uint32_t partition)
{
    struct gr_preference list = gr_node_voters(sim->node[node].node, partition);
    unsigned listed = 0;
    for (int i = 0; i < list.n; i++)
        listed |= (list.held >> i & 1u) << list.voter[i];
    return listed;
}

void sim_progress_begin(struct sim *sim, struct sim_op *op)
{
    op->settled = sim_settled(sim, op->partition);
    op->moves = sim->moves;
    op->informed = sim_informed(sim, op->partition);
    op->latest_ring = sim->latest;
    op->holders = sim_holders(sim, op->partition);
    for (int n = 0; n < sim->node_count; n++)
        op->voters |= (unsigned)votes(sim, n, op) << n;
    op->listed |= sim_voters_at(sim, op->node, op->partition);
    op->reported = sim_has_all_reports(sim, op->node);
    op->could_agree = is_command(op) && sim_strict_can_serve(sim, op->voters, op->partition);
}

// Who owns and holds what it is about did not change while it was under way.
bool sim_was_calm(const struct sim *sim, const struct sim_op *op)
{
    return op->settled && op->moves == sim->moves;
}

// A request for a dot does not name its client's request, so it counts for all that it may belong to.
static void note_draw(struct sim *sim, int from, int to, const struct gr_key *key)
{
    for (int c = 0; c < sim->clients.count; c++) {
        int number = sim->clients.client[c].waits_for;
        struct sim_op *op = number < 0 ? NULL : &sim->oracle.op[number];
        if (op != NULL && op->node == from && gr_key_equal(key, &sim->clients.key[op->key]))
            op->drawers |= 1u << to;
    }
    for (struct sim_typed_op *op = sim->typed.op; op < sim->typed.op + sim->typed.count; op++)
        if (op->in_flight > 0 && op->request.node == from &&
            gr_key_equal(key, &sim->typed.key[op->key]))
            op->request.drawers |= 1u << to;
}

static void note_receiver(struct sim *sim, int to, const struct gr_message *write)
{
    for (int c = 0; c < sim->clients.count; c++) {
        int number = sim->clients.client[c].waits_for;
        struct sim_op *op = number < 0 ? NULL : &sim->oracle.op[number];
        if (op != NULL && gr_key_equal(&write->key, &sim->clients.key[op->key]) &&
            gr_dot_compare(&op->dot, &write->delta.dot) == 0)
            op->receivers |= 1u << to;
    }
}

static void check_voter(const struct sim *sim, int node, struct sim_op *op, bool is_own_only)
{
    if ((!is_own_only || op->node == node) && !votes(sim, node, op))
        op->voters &= ~(1U << node);
}

// A former owner may stop voting for a moment when it adopts a ring (holder-5, holder-6).
static void note_voter(struct sim *sim, int node, bool is_own_only)
{
    for (int c = 0; c < sim->clients.count; c++)
        if (sim->clients.client[c].waits_for >= 0)
            check_voter(sim, node, &sim->oracle.op[sim->clients.client[c].waits_for], is_own_only);
    for (struct sim_typed_op *op = sim->typed.op; op < sim->typed.op + sim->typed.count; op++)
        if (op->in_flight > 0)
            check_voter(sim, node, &op->request, is_own_only);
}

// A replica refuses the read of its own node without a message.
void sim_progress_read(struct sim *sim, int node)
{
    note_voter(sim, node, true);
}

static struct sim_op *find_op(struct sim *sim, struct gr_request_id id)
{
    if (id.run == TYPED_TICKET)
        return &sim->typed.op[id.number].request;
    return id.run == 0x51 ? &sim->oracle.op[id.number - 1] : NULL;
}

static void note_result(struct sim *sim, int to, uint64_t route)
{
    for (struct sim_typed_op *op = sim->typed.op; op < sim->typed.op + sim->typed.count; op++)
        if (op->request.node == to && op->request.route == route)
            op->request.route = 0;
}

void sim_progress_sent(struct sim *sim, int from, int to, const struct gr_message *message)
{
    if (message->status == GR_ERR_NOT_OWNER || message->status == GR_ERR_LOADING)
        note_voter(sim, from, false);
    if (message->type == GR_MSG_DRAW)
        note_draw(sim, from, to, &message->key);
    if (message->type == GR_MSG_RESULT)
        note_result(sim, to, message->id);
    if (message->type == GR_MSG_DELTA)
        note_receiver(sim, to, message);
    struct sim_op *op =
        message->type == GR_MSG_COMMAND ? find_op(sim, message->command->request.id) : NULL;
    if (op == NULL)
        return;
    op->coordinator = 1u << to;
    op->route = message->id;
}

// progress-8.
void sim_progress_saw(
    struct sim *sim, const struct gr_request *request, const struct gr_result *read)
{
    struct sim_op *op = find_op(sim, request->id);
    if (op == NULL || (request->verb == GR_VERB_DELETE && !sim_plan_has(&sim->plan, SIM_VERSIONS)))
        return;
    op->missed |= read->value.type == GR_TYPE_NONE;
    if (op->missed || request->verb != GR_VERB_REMOVE)
        return;
    struct gr_arena arena = {0};
    struct gr_item *item;
    uint32_t count = gr_value_items(&arena, read->merged, request->scope.type, &item), found = 0;
    for (uint32_t i = 0; i < count; i++)
        for (uint32_t k = 0; k < request->scope.count; k++)
            found += gr_bytes_equal(item[i].name, request->scope.name[k]);
    op->missed = found < request->scope.count;
    gr_arena_deinit(&arena);
}

void sim_progress_step(struct sim *sim, int node)
{
    struct sim_node *host = &sim->node[node];
    const uint64_t *reached = gr_node_probes(host->node)->reached;
    uint64_t refusals = reached[GR_PROBE_LATCH_FULL] + reached[GR_PROBE_REQUEST_LATE];
    if (refusals > host->refusals)
        host->overloaded_at = sim->now;
    if (reached[GR_PROBE_HINT_FULL] > host->hints_refused)
        host->hints_full_at = sim->now;
    for (uint16_t n = 0; n < gr_node_config(host->node)->ring->member_count; n++) {
        if (host->lost_at[n] != 0)
            host->found_at[n] = sim->now;
        if (n == node || gr_node_serving_run(host->node, n) != 0)
            host->lost_at[n] = 0;
        else if (host->lost_at[n] == 0)
            host->lost_at[n] = sim->now;
    }
    host->refusals = refusals;
    host->hints_refused = reached[GR_PROBE_HINT_FULL];
}

static bool well_since(const struct sim *sim, int node, int64_t since)
{
    const struct sim_node *host = &sim->node[node];
    return host->node != NULL && host->bad_at < since && host->overloaded_at < since &&
           !host->full && !host->low_space && !host->sync_failed;
}

unsigned sim_trusted(const struct sim *sim, int node, int64_t since)
{
    unsigned nodes = 0;
    for (int n = 0; n < sim->node_count; n++)
        nodes |= (unsigned)(sim->node[node].lost_at[n] == 0 && sim->node[node].found_at[n] < since)
                 << n;
    return nodes;
}

unsigned sim_reachable(const struct sim *sim, int node, int64_t since)
{
    unsigned nodes = 0;
    for (int n = 0; n < sim->node_count && well_since(sim, node, since); n++)
        if (well_since(sim, n, since) && sim_network_good(sim, node, n, since))
            nodes |= 1u << n;
    return nodes;
}

// The nodes that were reachable from `node` throughout the request, a bit each.
static unsigned reachable(const struct sim *sim, const struct sim_op *op, int node)
{
    return sim_reachable(sim, node, op->issued_ns);
}

static unsigned owners_of(const struct sim *sim, const struct sim_op *op)
{
    const uint16_t *owner = gr_ring_owners(&sim->ring, op->partition);
    unsigned owners = 0;
    for (int i = 0; i < sim->ring.n; i++)
        owners |= 1u << owner[i];
    return owners;
}

// progress-4.
static bool agree(const struct sim *sim, const struct sim_op *op, unsigned nodes)
{
    unsigned involved = 1u << op->node | op->holders | owners_of(sim, op);
    return op->latest_ring == sim->latest && op->holders == sim_holders(sim, op->partition) &&
           (nodes & involved & ~(op->informed & sim_informed(sim, op->partition))) == 0;
}

// Of those nodes. While they disagree, any holder may be a voter.
static unsigned voters_among(const struct sim *sim, const struct sim_op *op, unsigned nodes)
{
    struct gr_preference list = gr_node_voters(sim->node[op->node].node, op->partition);
    bool any = !agree(sim, op, nodes);
    unsigned voters = 0;
    for (int n = 0; n < sim->node_count; n++)
        if (((nodes & op->voters) >> n & 1) && votes(sim, n, op) &&
            (any || gr_preference_position(&list, (uint16_t)n) >= 0))
            voters |= 1u << n;
    return voters;
}

// Any voter can issue a token.
static bool is_issuer(const struct sim *sim, const struct sim_op *op, int n)
{
    return op->dot.counter == 0 || gr_actor_compare(sim->node[n].config.actor, op->dot.actor) == 0;
}

// An owner that was silent is skipped until it answers the next ping (reach-1).
static bool has_issuer(const struct sim *sim, const struct sim_op *op, unsigned voters)
{
    int64_t since = op->issued_ns - 2 * sim->node[op->node].config.failover_timeout.ns;
    for (int n = 0; n < sim->node_count; n++)
        if ((voters >> n & 1) && well_since(sim, n, since) &&
            sim_network_good(sim, op->node, n, since) && is_issuer(sim, op, n))
            return true;
    return false;
}

static bool may_degrade(const struct sim_op *op)
{
    return op->by_site != GR_QUORUM_EACH &&
           (op->kind == SIM_GET ? op->freshness <= GR_FRESH_BOUNDED : op->may_degrade);
}

// progress-8. `nodes` were reachable from `node`.
static bool has_degraded_quorum(
    const struct sim *sim, const struct sim_op *op, int node, unsigned nodes)
{
    unsigned owners = owners_of(sim, op), voters = voters_among(sim, op, nodes);
    if (!may_degrade(op) || !sim_was_calm(sim, op))
        return false;
    struct sim_group group =
        op->by_site != 0 ? sim_site_need(sim, op).group[0] : (struct sim_group){owners, ~0u, op->r};
    int answers = __builtin_popcount(voters & group.owners), fallbacks = 0;
    for (int n = 0; n < sim->node_count; n++) {
        int64_t lost_at = sim->node[node].lost_at[n];
        if (((group.owners & ~voters) >> n & 1) && (lost_at == 0 || lost_at >= op->issued_ns))
            return false;
        fallbacks += ((nodes & group.nodes & ~owners) >> n & 1) && !sim->ring.member[n].out &&
                     (op->kind == SIM_GET || sim->node[n].hints_full_at < op->issued_ns);
    }
    bool has_remote = op->kind == SIM_GET && (voters & ~group.owners) != 0 &&
                      answers + group.least > __builtin_popcount(group.owners);
    return answers > 0 && (answers + fallbacks >= group.least || has_remote);
}

static bool has_enough_voters(const struct sim *sim, const struct sim_op *op, unsigned voters)
{
    return (op->by_site == 0 || sim_site_met(sim, op, voters)) &&
           (!op->returns_total || voters != 0 || sim_is_available(sim)) &&
           (!reads(op) || __builtin_popcount(voters) >= op->r);
}

// progress-1.
static bool has_quorum(const struct sim *sim, const struct sim_op *op, int node)
{
    unsigned nodes = reachable(sim, op, node), voters = voters_among(sim, op, nodes),
             writers = voters;
    if (!(has_enough_voters(sim, op, voters) || has_degraded_quorum(sim, op, node, nodes)) ||
        (op->has_token && !has_issuer(sim, op, voters)))
        return false;
    for (int n = 0; n < sim->node_count; n++)
        if (!sim->ring.member[n].out && sim->node[n].hints_full_at < op->issued_ns)
            writers |= nodes & 1u << n;
    return op->kind == SIM_GET || __builtin_popcount(writers) >= needed(op);
}

static bool had_failing_coordinator(const struct sim *sim, const struct sim_op *op, unsigned nodes)
{
    // In protocol 8, an owner that is asked executes an idempotent increment.
    unsigned asked = op->has_token ? op->drawers : op->coordinator;
    for (int n = 0; n < sim->node_count; n++)
        if ((asked >> n & 1) && (!(nodes >> n & 1) || !has_quorum(sim, op, n)))
            return true;
    return false;
}

// progress-4. The node's own list has a quorum, and no other node's list takes part.
static bool has_listed_quorum(const struct sim *sim, const struct sim_op *op, unsigned nodes)
{
    unsigned voters = voters_among(sim, op, nodes) & op->listed;
    if (op->kind == SIM_SET) // After a read, its put takes the list again (put_dot-2).
        voters &= sim_voters_at(sim, op->node, op->partition);
    int listed = __builtin_popcount(voters);
    return !is_command(op) && op->by_site == 0 && op->freshness != GR_FRESH_STRICT &&
           listed >= (op->kind == SIM_GET ? op->r : needed(op));
}

static bool has_lock(const struct sim *sim, unsigned nodes)
{
    for (int n = 0; n < sim->node_count; n++)
        if ((nodes >> n & 1) && sim->node[n].node != NULL &&
            gr_node_stats(sim->node[n].node).locks > 0)
            return true;
    return false;
}

// A younger command can get the lock first, because the queue begins after the read (execute-1).
static bool is_overdue_before(
    const struct sim *sim, const struct sim_op *other, const struct sim_op *op)
{
    bool locks = is_command(other) || other->coordinator != 0; // as a plain SET of a paged key does
    return other != op && locks && other->key == op->key && other->partition == op->partition &&
           (other->issued_ns <= op->issued_ns || has_lock(sim, op->coordinator | 1U << op->node)) &&
           sim->now - other->issued_ns >= sim->node[op->node].config.write_timeout.ns &&
           reachable(sim, other, other->node) != (1u << sim->node_count) - 1;
}

// An idempotent increment is sent to several nodes. Each may lock the key.
static bool has_overdue_request(
    const struct sim *sim, const struct sim_typed_op *other, const struct sim_op *op)
{
    for (int n = 0; n < sim->node_count && &other->request != op; n++) {
        if (other->open[n] == 0)
            continue;
        struct sim_op request = other->request;
        request.node = n;
        request.issued_ns = other->open_ns[n];
        if (is_overdue_before(sim, &request, op))
            return true;
    }
    return false;
}

// Its sender may have given up, but a coordinator that is failing or has lost its messages can still be running it.
static bool runs_at_coordinator(
    const struct sim *sim, const struct sim_op *other, const struct sim_op *op)
{
    bool is_failing = other->coordinator == op->coordinator &&
                      had_failing_coordinator(sim, op, reachable(sim, op, op->node));
    return other->route != 0 &&
           sim->now - other->issued_ns < 2 * sim->node[op->node].config.write_timeout.ns &&
           is_overdue_before(sim, other, op) && (is_failing || has_lock(sim, other->coordinator));
}

// progress-7.
static bool is_behind_failing_command(const struct sim *sim, const struct sim_op *op)
{
    bool behind = false;
    for (int c = 0; c < sim->clients.count; c++) {
        int number = sim->clients.client[c].waits_for;
        behind |= number >= 0 && is_overdue_before(sim, &sim->oracle.op[number], op);
    }
    for (const struct sim_typed_op *other = sim->typed.op; other < sim->typed.op + sim->typed.count;
        other++)
        behind |=
            has_overdue_request(sim, other, op) || runs_at_coordinator(sim, &other->request, op);
    bool has_one_owner = op->kind == SIM_SET && sim_replicas(sim) == 1; // gate-2
    return behind && (is_command(op) || op->coordinator != 0 || has_one_owner);
}

static void check_waiter(const struct sim *sim, const struct sim_op *ended, struct sim_op *op)
{
    const struct gr_node_config *config = &sim->node[op->node].config;
    op->was_behind_fault |=
        is_command(op) && is_overdue_before(sim, ended, op) &&
        sim->now - op->issued_ns >= config->write_timeout.ns - config->failover_timeout.ns;
}

// progress-7. A command that has spent nearly its whole timeout behind `ended` may still be refused, because the
// earlier waiters run first.
void sim_progress_note_waiters(struct sim *sim, const struct sim_op *ended)
{
    for (int c = 0; c < sim->clients.count; c++)
        if (sim->clients.client[c].waits_for >= 0)
            check_waiter(sim, ended, &sim->oracle.op[sim->clients.client[c].waits_for]);
    for (struct sim_typed_op *op = sim->typed.op; op < sim->typed.op + sim->typed.count; op++)
        if (op->in_flight > 0)
            check_waiter(sim, ended, &op->request);
}

// progress-12.
static bool must_mask(const struct sim *sim, const struct sim_op *op, unsigned nodes)
{
    return sim_must_mask(sim, op->issued_ns) &&
           __builtin_popcount(voters_among(sim, op, nodes)) >= op->r;
}

// Those of the nodes that have reached all owners among them since that time.
static unsigned connected(
    const struct sim *sim, const struct sim_op *op, unsigned nodes, int64_t since)
{
    unsigned owners = nodes & owners_of(sim, op), found = 0;
    for (int n = 0; n < sim->node_count; n++)
        found |= (unsigned)((sim_reachable(sim, n, since) & owners) == owners) << n;
    return found & nodes;
}

// progress-13. The coordinator needs the write quorum, and the node that has received the command cannot replace it.
static bool has_able_voter(const struct sim *sim, const struct sim_op *op, unsigned nodes)
{
    for (int n = 0; n < sim->node_count; n++)
        if ((voters_among(sim, op, nodes) >> n & 1) && has_quorum(sim, op, n))
            return true;
    return false;
}

// progress-13. An election can begin shortly before the command.
static bool lacks_agreement(
    struct sim *sim, const struct sim_op *op, unsigned nodes, enum gr_err err)
{
    if (err == GR_ERR_QUORUM && is_command(op) && op->may_be_conditional)
        return !has_able_voter(sim, op, nodes);
    // The error of an owner's store is reported in place of the missing majority (search-2).
    bool is_refusal = err == GR_ERR_STRICT_QUORUM || err == GR_ERR_READ_QUORUM ||
                      err == GR_ERR_STRICT_LOST || gr_err_info(err)->class == GR_CLASS_OURS;
    bool is_unknown = err == GR_ERR_STRICT_UNKNOWN || err == GR_ERR_NO_TICKET;
    if (!is_command(op) || (is_refusal ? !op->may_be_conditional : !is_unknown))
        return false;
    int64_t since = op->issued_ns - 3 * sim->node[op->node].config.failover_timeout.ns;
    unsigned voters =
        voters_among(sim, op, connected(sim, op, nodes, is_refusal ? op->issued_ns : since));
    return !op->could_agree || !sim_strict_can_serve(sim, voters, op->partition) ||
           (!is_refusal && voters != owners_of(sim, op));
}

static enum sim_verdict find_excuse(const struct sim *sim, const struct sim_op *op, unsigned nodes)
{
    if (!agree(sim, op, nodes) && !has_listed_quorum(sim, op, nodes))
        return SIM_EXCUSED_REBALANCING;
    unsigned owners = owners_of(sim, op);
    if (op->by_site != 0 && op->holders != owners) // the voters may be at other sites (site-1)
        return SIM_EXCUSED_REBALANCING;
    if (op->freshness == GR_FRESH_STRICT &&
        (op->holders != owners || voters_among(sim, op, nodes) != owners || !op->reported))
        return SIM_EXCUSED_STRICT;
    if (must_mask(sim, op, nodes))
        return SIM_CHECKED;
    if (had_failing_coordinator(sim, op, nodes))
        return SIM_EXCUSED_COORDINATOR;
    for (int n = 0; n < sim->node_count && op->kind != SIM_GET; n++)
        if ((op->drawers >> n & 1) && sim->node[n].overloaded_at >= op->issued_ns)
            return SIM_EXCUSED_OVERLOAD;
    return is_behind_failing_command(sim, op) ? SIM_EXCUSED_LOCKED : SIM_CHECKED;
}

// progress-3.
static bool had_paused_coordinator(const struct sim *sim, const struct sim_op *op)
{
    bool was_paused = false;
    for (int n = 0; n < sim->node_count; n++)
        was_paused |= (op->coordinator >> n & 1) && sim->node[n].paused_until > op->issued_ns;
    return was_paused;
}

static bool is_permitted(const struct sim *sim, const struct sim_op *op, enum sim_verdict excuse,
    const struct gr_result *result)
{
    enum gr_err err = result->err;
    bool store_failed = op->increments && gr_err_info(err)->class == GR_CLASS_OURS; // route-4
    if (err == GR_OK || (err == GR_ERR_WRONG_TYPE && op->mixed_types))
        return true;
    switch (excuse) {
    case SIM_EXCUSED_REBALANCING:
        return true;
    case SIM_EXCUSED_STRICT:
        return err == GR_ERR_STALE;
    case SIM_EXCUSED_OVERLOAD:
        return err == GR_ERR_BUSY;
    case SIM_EXCUSED_LOCKED:
        return err == GR_ERR_KEY_LOCKED;
    case SIM_EXCUSED_COORDINATOR:
        return result->outcome == GR_INDETERMINATE || store_failed || err == GR_ERR_BUSY ||
               (err == GR_ERR_KEY_LOCKED && had_paused_coordinator(sim, op)) ||
               (err == GR_ERR_TIMEOUT && sim_plan_has(&sim->plan, SIM_IMPAIRED));
    default:
        return false;
    }
}

// progress-11.
static bool meets_sibling_limit(struct sim *sim, const struct sim_op *op)
{
    bool meets = false;
    for (int n = 0; n < sim->node_count && op->kind == SIM_PUT && op->key >= 0; n++) {
        struct gr_arena arena = {0};
        struct gr_record stored = GR_RECORD_NOTHING;
        uint32_t kept = 0;
        if ((n == op->node || (op->drawers >> n & 1)) &&
            sim_disk_read(&sim->node[n].disk, &sim->clients.key[op->key], &arena, &stored) == GR_OK)
            for (uint32_t i = 0; i < stored.count; i++)
                kept += !gr_context_covers(&op->sent, &stored.sibling[i].dot);
        meets |= kept >= GR_SIBLINGS_MAX;
        gr_arena_deinit(&arena);
    }
    return meets;
}

// progress-9. An owner that was silent counts as unreachable until it answers the next ping (reach-1).
static bool is_wrongly_degraded(
    const struct sim *sim, const struct sim_op *op, const struct gr_result *result)
{
    if (op->kind != SIM_GET || !may_degrade(op))
        return !may_degrade(op);
    struct sim_op earlier = *op;
    earlier.issued_ns -= 2 * sim->node[op->node].config.failover_timeout.ns;
    return result->primaries == 0 ||
           (sim_was_calm(sim, op) &&
               has_enough_voters(
                   sim, op, voters_among(sim, op, reachable(sim, &earlier, op->node))));
}

static int count_hosts(const struct sim *sim, unsigned nodes)
{
    int count = __builtin_popcount(nodes);
    for (int n = 0; n + 1 < sim->node_count; n += 2)
        count -= (nodes >> n & 3) == 3 && sim->plan.site[n] == sim->plan.site[n + 1];
    return count;
}

// progress-10. A node that was silent counts as unreachable until it answers the next ping (reach-1).
void sim_progress_check_hosts(struct sim *sim, const struct sim_op *op, int number)
{
    int64_t failover_ns = sim->node[op->node].config.failover_timeout.ns;
    if (!sim_shares_hosts(sim) || op->by_site != 0 || !sim_was_calm(sim, op) ||
        sim->now - op->issued_ns >= failover_ns)
        return;
    struct sim_op earlier = *op;
    earlier.issued_ns -= 2 * failover_ns;
    unsigned nodes = reachable(sim, &earlier, op->node);
    if (op->coordinator != 0)
        nodes &= reachable(sim, &earlier, __builtin_ctz(op->coordinator));
    unsigned able = voters_among(sim, op, nodes);
    for (int n = 0; n < sim->node_count; n++)
        if (sim->node[n].hints_full_at < op->issued_ns)
            able |= nodes & op->receivers & ~owners_of(sim, op) & 1u << n;
    int hosts = count_hosts(sim, op->held);
    if (hosts < GR_MIN(op->w, count_hosts(sim, op->held | able)))
        sim_oracle_fail(&sim->oracle,
            "write %d (W=%d) was acknowledged with copies on %d hosts, although nodes %x were reachable",
            number, op->w, hosts, able);
}

void sim_progress_end(struct sim *sim, const struct sim_op *op, const char *name, int number,
    const struct gr_result *result)
{
    sim_progress_step(sim, op->node); // it may have refused work in this very step
    sim_progress_note_waiters(sim, op);
    unsigned nodes = reachable(sim, op, op->node);
    if (result->degraded && result->err == GR_OK && is_wrongly_degraded(sim, op, result))
        sim_oracle_fail(&sim->oracle, "%s %d must not be degraded", name, number);
    if (nodes == 0 || !has_quorum(sim, op, op->node))
        return;
    if (result->degraded && result->err == GR_ERR_READ_QUORUM && op->missed &&
        !sim_is_available(sim) && !has_enough_voters(sim, op, voters_among(sim, op, nodes)))
        return; // progress-8
    if (lacks_agreement(sim, op, nodes, result->err)) {
        sim_count(sim, SIM_WRITES, SIM_EXCUSED_COORDINATOR);
        return;
    }
    enum sim_verdict excuse = find_excuse(sim, op, nodes);
    sim_count(sim, op->kind == SIM_GET ? SIM_READS : SIM_WRITES, excuse);
    if (is_permitted(sim, op, excuse, result) ||
        (result->err == GR_ERR_LIMIT_SIBLINGS && meets_sibling_limit(sim, op)) ||
        ((op->was_behind_fault || is_behind_failing_command(sim, op)) &&
            !must_mask(sim, op, nodes) && is_permitted(sim, op, SIM_EXCUSED_LOCKED, result)))
        return;
    struct gr_preference list = gr_node_voters(sim->node[op->node].node, op->partition);
    for (int i = 0; i < list.n; i++)
        sim_tell(sim, "position %d: owner %u, voter %u%s", i, list.member[i], list.voter[i],
            list.held >> i & 1 ? "" : ", which is no holder");
    sim_oracle_fail(&sim->oracle,
        "%s %d (R=%d, W=%d%s): %s, although node %d could reach nodes %x throughout", name, number,
        op->r, op->w, op->by_site != 0 ? ", by site" : "", gr_err_info(result->err)->name, op->node,
        nodes);
}
