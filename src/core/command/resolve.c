// Finishes a commit across partitions whose ordinary steps have failed (commit_atomic.c).
//
// Each request goes to whichever node holds the term, and may be repeated. Several nodes can resolve one commit.
//
//   resolve-1  The primary says whether it has the record, after a round. The other partitions then apply or discard
//       their prepared writes. The record is dropped when all have applied them.
//   resolve-2  The receiving node resolves its own commit at once. Its inquiry revokes its locks, so it learns
//       the outcome through a failover.
//   resolve-3  A voter resolves the prepared writes in its row: almost at once if their receiving node has failed, and
//       otherwise after twice failover_timeout. It resolves a record after RECORD_TIMEOUTS times write_timeout, so that
//       the receiving node can still ask for it. Each voter waits longer than the one before.
//
//   ask the primary -> apply or discard in the other partitions -> drop the record
//
// Owns: a copy of the commit without its writes, in the call's arena. Limits: RESOLVING_MAX for the voters.
#include "core/command/command.h"
#include "core/strict/strict.h"

enum { RESOLVING_MAX = 256, RECORD_TIMEOUTS = 5 };

struct resolution {
    struct gr_call call;
    struct gr_commit commit;
    enum gr_commit_outcome outcome;
    enum { UNSTARTED, ASKS, FINISHES } stage;
    uint32_t pending; // requests, and one while they are being started
    bool has_failed;
    bool is_own;       // resolve-2
    uint32_t found_in; // resolve-3: the partition of the voter row
};

static void one_done(struct gr_node *node, struct resolution *resolution)
{
    if (--resolution->pending == 0)
        gr_timer_set(&node->timers, &resolution->call.timer, node->now);
}

static void on_result(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_result *result, bool)
{
    struct resolution *resolution = gr_call_find(node, GR_CALL_RESOLVE, asker->call);
    gr_assert(resolution != nullptr);
    resolution->has_failed |= result->err != GR_OK;
    if (resolution->stage == ASKS && result->err == GR_OK &&
        (uint64_t)result->integer <= GR_COMMIT_FORGOTTEN)
        resolution->outcome = (enum gr_commit_outcome)result->integer;
    one_done(node, resolution);
}

// The key only selects the partition.
static void request(struct gr_node *node, struct resolution *resolution, uint32_t partition,
    enum gr_commit_step step)
{
    struct gr_commit commit = resolution->commit;
    commit.other_count = 0;
    uint16_t slot = (uint16_t)gr_ring_first_slot(node->ring, partition);
    struct gr_command command = {.kind = GR_COMMAND_RESOLVE,
        .request = {.key = gr_key_in_slot(&node->scratch, gr_bytes_text(GR_BUCKET_FIRST),
                        gr_bytes_text("commit"), slot),
            .r = 1,
            .w = 1,
            .must_agree = true},
        .transaction = commit.transaction,
        .accepts_full = true,
        .is_conditional = true,
        .step = step,
        .commit = &commit};
    struct gr_asker asker = {.kind = GR_ASKER_HERE, .told = on_result, .call = resolution->call.id};
    resolution->pending++;
    gr_route_start(node, &asker, &command, GR_ROUTE_ANY, nullptr);
}

void gr_resolve_forget(
    struct gr_node *node, uint16_t member, const struct gr_commit *commit, bool is_known)
{
    struct gr_message message = {.type = GR_MSG_FORGET,
        .forget = {.partition = commit->primary, .id = commit->id, .is_known = is_known}};
    if (member == node->config.self)
        gr_commits_on_forget(node, member, &message);
    else
        (void)gr_node_send(node, member, &message);
}

static void report(struct gr_node *node, struct resolution *resolution)
{
    struct gr_asker *asker = &resolution->call.asker;
    bool is_open = resolution->outcome == GR_COMMIT_DONE && resolution->has_failed;
    if (asker->told != nullptr)
        asker->told(node, asker,
            &(struct gr_result){.integer = is_open ? GR_COMMIT_OPEN : resolution->outcome}, true);
    asker->told = nullptr;
}

// resolve-3. A former voter may never get the state in which the commit has ended.
static void update_row(struct gr_node *node, const struct resolution *resolution)
{
    bool is_record = resolution->found_in == resolution->commit.primary;
    bool has_ended = !resolution->has_failed && resolution->outcome != GR_COMMIT_OPEN &&
                     !(is_record && resolution->outcome == GR_COMMIT_DONE);
    struct gr_voter_commits row = gr_voter_commits(node, resolution->found_in);
    uint32_t at = 0;
    while (at < row.count && !gr_commit_id_equal(row.commit[at].id, resolution->commit.id))
        at++;
    if (at < row.count && has_ended)
        gr_voter_drop_commit(node, resolution->found_in, at);
    else if (at < row.count)
        row.commit[at].retry_at = gr_instant_after(node->now, node->config.failover_timeout);
    node->resolving--;
}

static void end(struct gr_node *node, struct resolution *resolution)
{
    const struct gr_commit *commit = &resolution->commit;
    bool has_all_partitions = resolution->is_own || resolution->found_in == commit->primary;
    if (resolution->outcome == GR_COMMIT_DONE && !resolution->has_failed && has_all_partitions) {
        struct gr_preference list = gr_holder_list(node, commit->primary);
        for (uint8_t i = 0; i < list.n; i++)
            gr_resolve_forget(node, list.voter[i], commit, resolution->is_own);
    }
    report(node, resolution);
    if (!resolution->is_own)
        update_row(node, resolution);
    gr_call_free(node, &resolution->call);
}

// resolve-1.
void gr_resolve_timer(struct gr_node *node, struct gr_call *call)
{
    struct resolution *resolution = (struct resolution *)call;
    const struct gr_commit *commit = &resolution->commit;
    bool is_open = resolution->outcome == GR_COMMIT_OPEN;
    if (resolution->stage == FINISHES || (resolution->stage == ASKS && is_open)) {
        end(node, resolution);
        return;
    }
    resolution->stage = is_open ? ASKS : FINISHES;
    resolution->pending = 1;
    bool applies = resolution->outcome == GR_COMMIT_DONE;
    if (is_open)
        request(
            node, resolution, commit->primary, resolution->is_own ? GR_STEP_REVOKE : GR_STEP_ASK);
    for (uint32_t i = 0; i < commit->other_count && !is_open; i++)
        request(node, resolution, commit->other[i], applies ? GR_STEP_APPLY : GR_STEP_DISCARD);
    if (!is_open && !applies)
        report(node, resolution);
    one_done(node, resolution);
}

static struct resolution *start(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_commit *commit)
{
    gr_assert(commit->write_count == 0);
    struct resolution *resolution =
        gr_call_new(node, GR_CALL_RESOLVE, sizeof *resolution, asker, node->config.write_timeout);
    resolution->commit = gr_commit_copy(&resolution->call.arena, commit);
    gr_call_account(node, &resolution->call);
    gr_timer_set(&node->timers, &resolution->call.timer, node->now);
    return resolution;
}

void gr_resolve_start(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_commit *commit, enum gr_commit_outcome known)
{
    gr_probe(&node->probes, GR_PROBE_COMMIT_RESOLVED);
    struct resolution *resolution = start(node, asker, commit);
    resolution->outcome = known;
    resolution->is_own = true;
}

// ---- voters (resolve-3) --------------------------------------------------------------------------

static struct gr_span patience_with(
    const struct gr_node *node, const struct gr_commit *commit, uint8_t position)
{
    int64_t failover_ns = node->config.failover_timeout.ns;
    if (commit->write_count == 0)
        return (struct gr_span){
            (RECORD_TIMEOUTS * node->config.write_timeout.ns) + (2 * failover_ns * position)};
    int receiver = gr_node_member_of_run(node, commit->id.run);
    bool has_failed = receiver < 0 || !gr_health_is_awaited(node, (uint16_t)receiver);
    return (struct gr_span){has_failed ? 0 : 2 * failover_ns * (1 + position)};
}

static void resolve_as_voter(struct gr_node *node, uint32_t partition, struct gr_commit *commit)
{
    struct gr_commit own = *commit;
    if (commit->write_count > 0) {
        gr_probe(&node->probes, GR_PROBE_PREPARED_RESOLVED);
        own.other = &partition;
        own.other_count = 1;
        own.write_count = 0;
    }
    start(node, &(struct gr_asker){}, &own)->found_in = partition;
    commit->retry_at.ns = INT64_MAX;
    node->resolving++;
}

void gr_resolve_look(struct gr_node *node)
{
    bool may_start = node->config.service == GR_SERVICE_READY && gr_node_uses_terms(node);
    node->stats.prepared_waiting = 0;
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        struct gr_voter_commits row = gr_voter_commits(node, p);
        for (uint32_t i = 0; i < row.count; i++) {
            struct gr_commit *commit = &row.commit[i];
            int64_t age_ns = node->now.ns - GR_MAX(commit->accepted.ns, node->started_at.ns);
            if (age_ns >= node->config.failover_timeout.ns)
                node->stats.prepared_waiting += commit->write_count;
            if (may_start && node->resolving < RESOLVING_MAX &&
                gr_instant_reached(node->now, commit->retry_at) &&
                age_ns >= patience_with(node, commit, row.position).ns)
                resolve_as_voter(node, p, commit);
            gr_voter_watch_commit(node, commit);
        }
    }
}
