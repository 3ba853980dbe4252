// Checks what commands and transactions promise in all runs, with or without failures.
//
//   transactions_oracle-1  No write is applied twice. A request has at most one dot. A transaction
//       that does not commit early has at most one for each key, in all its attempts together.
//       In a few runs, the changes of a collection can exceed the write size and take several dots.
//       The transaction then commits early, with all its keys.
//   transactions_oracle-2  Outcomes are truthful. A rejected operation never has a dot. A
//       successful one has a dot for each key that it changed, and W acknowledgements.
//   transactions_oracle-3  The ledgers hold each acknowledged increment once, no rejected one, and
//       any other at most once.
//   transactions_oracle-4  The source of a move gets its dot after the destination. A commit with prepared writes may
//       write them in any order, because its outcome is decided. The destination then gets its dot before the run ends, unless a
//       fault destroys data.
//   transactions_oracle-5  A command or transaction that writes the register has seen the previous
//       such write of the same coordinator, if that is an owner with a replica. A commit under a lost
//       lock would not have.
//   transactions_oracle-6  The limiter's counter never exists without a TTL.
//   transactions_oracle-7  Every operation ends. Without failures it succeeds, and so it does while
//       nodes drain and restart. On a side without owners, a block that sets a TTL succeeds. Without
//       failures W owners acknowledge it.
//   transactions_oracle-8  A node without owners opens one share for each field, split and actor.
//       An operation that is open when an owner's link comes up may open one more (ownerless-3).
//   transactions_oracle-9  Without failures, an operation succeeds only after W owners have the
//       writes that its coordinators executed before it.
//   transactions_oracle-10  A transaction that succeeds has run all its valid commands.
//   transactions_oracle-11  With local quorums and no failures, an increment takes less than a round trip to
//       the other site.
//   transactions_oracle-12  No total is invented. While the owners are cut off, the reply to a single increment
//       includes what all of them had stored when it was sent. `conditional = available` gives that up.
//
// Rule 3 excuses an increment whose last copy a fault has destroyed (copies-1).
#include "sim/world.h"

static int number_of(const struct sim *sim, const struct sim_tx_op *op)
{
    return (int)(op - sim->transactions.op);
}

static int64_t parse_number(struct sim *sim, struct gr_bytes text)
{
    gr_number number = 0;
    if (text.size > 0 && !gr_number_read_whole(text, &number))
        sim_oracle_fail(&sim->oracle, "a transaction's client reads a value that is not a number");
    return (int64_t)(number / GR_NUMBER_ONE);
}

struct sim_tx_value sim_transactions_shown(struct sim *sim, const struct gr_result *result)
{
    struct sim_tx_value shown = {.number = {parse_number(sim, result->old_value)}};
    if (result->op == GR_OP_GET && result->value.type != GR_TYPE_NONE)
        shown =
            (struct sim_tx_value){.type = result->value.type, .expires = result->value.expires.ms};
    if (shown.type == GR_TYPE_STRING) {
        shown.names = 1;
        shown.number[0] = parse_number(sim, gr_record_winner(&result->record)->value);
    }
    for (uint32_t i = 0; i < result->item_count; i++) {
        int name = result->item[i].name.data[0] - 'a';
        shown.names |= 1 << name;
        shown.number[name] = result->item[i].rank != 0 ? (int64_t)result->item[i].rank
                                                       : parse_number(sim, result->item[i].value);
    }
    return shown;
}

static int writes_of(const struct sim_tx_op *op, unsigned keys)
{
    int writes = 0;
    for (int i = 0; i < op->count; i++)
        writes += keys >> op->step[i].key & 1 ? op->step[i].writes : 0;
    return writes;
}

// transactions_oracle-5.
static void check_register(
    struct sim *sim, int node, const struct sim_tx_op *op, const struct gr_named *write)
{
    const struct sim_node *host = &sim->node[node];
    struct sim_tx_write *latest = &sim->transactions.latest[node];
    uint32_t partition = gr_ring_partition(&sim->ring, write->key.slot);
    if (gr_actor_compare(write->dot.actor, host->config.actor) != 0 || sim_tx_is_plain_set(op) ||
        sim->transactions.draining == node ||
        gr_ring_position(&sim->ring, partition, (uint16_t)node) < 0 ||
        !gr_node_shows(host->node, partition))
        return;
    if (gr_actor_compare(latest->dot.actor, write->dot.actor) == 0 &&
        !gr_context_covers(&write->seen, &latest->dot))
        sim_oracle_fail(&sim->oracle, "node %d writes operation %d without having seen its own %d",
            node, number_of(sim, op), latest->op);
    *latest = (struct sim_tx_write){write->dot, number_of(sim, op)};
}

// transactions_oracle-4.
static bool has_prepared_write(
    const struct sim *sim, const struct sim_tx_op *op, const struct gr_commit *commit)
{
    for (uint32_t i = 0; i < commit->write_count; i++) {
        struct gr_request_id id = commit->write[i].id;
        const struct sim_tx_op *writer =
            id.run == TRANSACTION_TICKET ? &sim->transactions.op[id.number / (SIM_TX_STEPS_MAX + 1)]
                                         : NULL;
        if (writer != NULL && (writer == op || sim_pipeline_shares_commit(op, writer)))
            return true;
    }
    return false;
}

// A voter has a prepared write of that operation's commit.
static bool is_prepared(struct sim *sim, const struct sim_tx_op *op)
{
    struct gr_arena arena = {0};
    bool is_found = false;
    for (int n = 0; n < sim->node_count; n++) {
        for (int key = 0; key < SIM_TX_KEYS && sim->node[n].store != 0; key++) {
            struct gr_voter_row row = {0};
            uint32_t partition = gr_ring_partition(&sim->ring, sim->transactions.key[key].slot);
            (void)sim_disk_read_voter(&sim->node[n].disk, partition, &arena, &row);
            for (uint32_t i = 0; i < row.state.commit_count; i++)
                is_found |= has_prepared_write(sim, op, &row.state.commit[i]);
        }
    }
    gr_arena_deinit(&arena);
    return is_found;
}

// transactions_oracle-4.
static void audit_move(struct sim *sim, const struct sim_tx_op *op, const struct sim_tx_step *step)
{
    if (step->last && step->writes > 0 && writes_of(op, ~(1u << step->key)) == 0 && !op->saw_loss)
        sim_oracle_fail(
            &sim->oracle, "operation %d deletes only the source of a move", number_of(sim, op));
}

static void count_write(
    struct sim *sim, struct sim_tx_op *op, struct sim_tx_step *step, bool was_prepared)
{
    int number = number_of(sim, op);
    step->writes++;
    const unsigned collections = 1u << SIM_TX_HASH | 1u << SIM_TX_MIXED;
    bool in_steps = sim->transactions.exceeds_write && (collections >> step->key & 1);
    op->was_split |= in_steps && !op->ending;
    bool is_early = op->early || op->was_split || op->run == SIM_RUN_PIPELINE;
    if (!in_steps && (step->writes > 1 || (!is_early && writes_of(op, 1u << step->key) > 1)))
        sim_oracle_fail(&sim->oracle, "operation %d writes key %d twice", number, step->key);
    if (op->answered && op->outcome == GR_REJECTED)
        sim_oracle_fail(&sim->oracle, "operation %d writes after it was rejected", number);
    if (step->last && writes_of(op, ~(1u << step->key)) == 0 && !was_prepared)
        sim_oracle_fail(&sim->oracle, "operation %d deletes the source of a move first", number);
}

static void check_write(struct sim *sim, int node, struct sim_tx_op *op, struct sim_tx_step *step,
    const struct gr_named *write)
{
    int number = number_of(sim, op);
    sim_tell(sim, "node %d writes %s for operation %d", node,
        (const char *)sim->transactions.key[step->key].key.data, number);
    count_write(sim, op, step, step->was_prepared);
    if (!sim_tx_is_plain_set(op))
        sim->transactions.written[step->key] = write->dot;
    if (step->key == SIM_TX_REGISTER)
        check_register(sim, node, op, write);
}

// A write has the request id of the key's last change. It also has the changes of the earlier units of its group.
static void credit_group(
    struct sim *sim, const struct sim_tx_op *last, const struct sim_tx_step *written)
{
    struct sim_transactions *all = &sim->transactions;
    enum sim_tx_key key = written->key;
    for (struct sim_tx_op *op = all->op; op < all->op + all->count && last->group != 0; op++) {
        struct sim_tx_step *change = NULL;
        if (op == last || !sim_pipeline_shares_commit(op, last))
            continue;
        for (struct sim_tx_step *step = op->step; step < op->step + op->count; step++)
            change =
                step->key == key && step->state == SIM_ANSWERED && step->written ? step : change;
        if (change != NULL)
            count_write(sim, op, change, written->was_prepared);
    }
}

void sim_transactions_proposed(struct sim *sim, const struct gr_named *write)
{
    struct sim_tx_op *op = &sim->transactions.op[write->id.number / (SIM_TX_STEPS_MAX + 1)];
    op->step[write->id.number % (SIM_TX_STEPS_MAX + 1)].was_prepared = is_prepared(sim, op);
}

void sim_transactions_named(struct sim *sim, int node, const struct gr_named *write)
{
    struct sim_tx_op *op = &sim->transactions.op[write->id.number / (SIM_TX_STEPS_MAX + 1)];
    struct sim_tx_step *step = &op->step[write->id.number % (SIM_TX_STEPS_MAX + 1)];
    if (step->was_prepared && gr_dot_equal(&step->dot, &write->dot))
        return; // A replaced coordinator has proposed the same write, which a recovery sends again.
    step->dot = write->dot;
    check_write(sim, node, op, step, write);
    credit_group(sim, op, step);
    while ((op = op->combined) != NULL)
        check_write(sim, node, op, &op->step[0], write);
}

void sim_transactions_saw(
    struct sim *sim, const struct gr_command *command, const struct gr_result *read)
{
    struct sim_tx_op *next = NULL;
    if (command->request.ticket < TRANSACTION_TICKET) // the removal of expired elements
        return;
    for (uint32_t i = command->combined_count + 1; i-- > 0;) {
        uint64_t ticket = i == 0 ? command->request.ticket : command->combined[i - 1];
        struct sim_tx_op *op =
            &sim->transactions.op[(ticket - TRANSACTION_TICKET) / (SIM_TX_STEPS_MAX + 1)];
        if (op->run != SIM_RUN_NONE) {
            op->step[(ticket - TRANSACTION_TICKET) % (SIM_TX_STEPS_MAX + 1)].now = read->now.ms;
            continue;
        }
        op->now = read->now.ms;
        op->step[0].follows = sim->transactions.written[op->step[0].key];
        op->combined = next;
        next = op;
    }
}

static bool must_succeed(const struct sim *sim, const struct sim_tx_op *op)
{
    if (sim->scenario != SIM_SCENARIO_OWNERLESS || op->final)
        return op->must;
    return op->must && op->began_ns > sim->transactions.change_ns &&
           (op->block || sim_is_available(sim));
}

// Of the counter or the field that the step increments.
static int64_t total_of(const struct gr_record *ledger, const struct sim_tx_step *step)
{
    const uint8_t name = (uint8_t)('a' + step->name);
    const struct gr_record *row = gr_folder_find(ledger, step->type, gr_bytes(&name, 1));
    const struct gr_sibling *agreed = gr_record_winner(row); // sums-1
    gr_number sum = 0;
    if (agreed != NULL && !gr_number_read_whole(agreed->value, &sum))
        return 0;
    return (int64_t)((sum + gr_score_increments(row)) / GR_NUMBER_ONE);
}

// transactions_oracle-12. The ledgers only grow, and this scenario destroys no data.
void sim_transactions_note_stored(struct sim *sim, struct sim_tx_step *step)
{
    if (sim->scenario != SIM_SCENARIO_OWNERLESS || step->verb != GR_VERB_ADD)
        return;
    const struct gr_key *key = &sim->transactions.key[step->key];
    const uint16_t *owner = gr_ring_owners(&sim->ring, gr_ring_partition(&sim->ring, key->slot));
    struct gr_arena arena = {0};
    step->stored = INT64_MAX;
    for (int i = 0; i < sim->ring.n; i++) {
        struct gr_record stored = GR_RECORD_NOTHING;
        enum gr_err err = sim_disk_read(&sim->node[owner[i]].disk, key, &arena, &stored);
        gr_assert(err == GR_OK || err == GR_ERR_NOT_FOUND);
        step->stored = GR_MIN(step->stored, total_of(&stored, step));
    }
    gr_arena_deinit(&arena);
}

// Under faults, a site can have any number of the owners.
static int write_quorum(const struct sim *sim, int node)
{
    if (!sim->transactions.is_local)
        return sim->node[node].config.w;
    return sim->scenario == SIM_SCENARIO_SITES ? sim->ring.n / sim->plan.sites / 2 + 1 : 1;
}

// A block that counts the keys asks the other site while it has its locks. A node that has just returned waits for
// all locks of a partition before it takes the term (term-6).
static bool was_behind_barrier(const struct sim *sim, const struct sim_tx_op *op)
{
    const struct sim_transactions *all = &sim->transactions;
    bool is_handover = false;
    for (int n = 0; n < sim->node_count; n++)
        is_handover |= sim->node[n].life > 0 && op->began_ns - sim->node[n].started_at <
                                                    sim->node[n].config.write_timeout.ns / 2;
    for (const struct sim_tx_op *other = all->op; other < all->op + all->count; other++)
        if (other->early && (is_handover || (other->keys & op->keys) != 0) &&
            (other->ended == 0 || other->ended > op->began))
            return true;
    return false;
}

// transactions_oracle-11.
static void check_latency(struct sim *sim, const struct sim_tx_op *op)
{
    bool increments =
        !op->block && op->step[0].op == GR_OP_UPDATE && op->step[0].verb == GR_VERB_ADD;
    if (increments && sim->now - op->began_ns >= 2000 * (int64_t)sim->plan.wide_us &&
        !was_behind_barrier(sim, op))
        sim_oracle_fail(&sim->oracle, "the increment of operation %d waits for the other site",
            number_of(sim, op));
}

// `step` is NULL for a commit or an abort.
void sim_transactions_check_step(struct sim *sim, const struct sim_tx_op *op,
    const struct sim_tx_step *step, const struct gr_result *result)
{
    int number = number_of(sim, op), w = write_quorum(sim, op->node);
    bool restarts =
        (result->aborted || op->run == SIM_RUN_COMMAND) && result->err == GR_ERR_RESTART;
    if (must_succeed(sim, op) && result->err != GR_OK && result->err != GR_ERR_WRONG_TYPE &&
        !restarts)
        sim_oracle_fail(&sim->oracle, "operation %d had to succeed: %s", number,
            gr_err_info(result->err)->name);
    if (result->err != GR_OK)
        return;
    if (result->written && (step == NULL || !op->block) && result->acks < w)
        sim_oracle_fail(
            &sim->oracle, "operation %d succeeds with %d of W=%d", number, result->acks, w);
    if (result->written && !op->block && sim->scenario == SIM_SCENARIO_HEALTHY &&
        result->primaries < w)
        sim_oracle_fail(
            &sim->oracle, "operation %d counts a fallback node, and no owner has failed", number);
    if (step != NULL && step->stored > 0 && !op->block && !sim_is_available(sim) &&
        result->integer < step->stored + step->number)
        sim_oracle_fail(&sim->oracle, "operation %d invents the total %lld; all owners had %lld",
            number, (long long)result->integer, (long long)step->stored);
    if (step == NULL || step->key != SIM_TX_LIMITER)
        return;
    bool immortal = step->op == GR_OP_GET
                        ? step->shown.type != GR_TYPE_NONE && step->shown.expires == 0
                        : step->verb == GR_VERB_ADD && result->existed && result->expires.ms == 0;
    if (immortal)
        sim_oracle_fail(&sim->oracle, "operation %d finds the limiter without a TTL", number);
}

int sim_transactions_owners_with(
    const struct sim *sim, enum sim_tx_key key, const struct gr_dot *dot)
{
    uint32_t partition = gr_ring_partition(&sim->ring, sim->transactions.key[key].slot);
    int owners = 0;
    for (int i = 0; i < sim->ring.n; i++)
        owners += sim_has_seen(sim, gr_ring_owners(&sim->ring, partition)[i], partition, dot);
    return owners;
}

// transactions_oracle-9.
static void check_earlier_write(
    struct sim *sim, const struct sim_tx_op *op, const struct sim_tx_step *step)
{
    int owners = sim_transactions_owners_with(sim, step->key, &step->follows);
    if (owners < sim->node[op->node].config.w)
        sim_oracle_fail(&sim->oracle, "operation %d succeeds while only %d owners have what it saw",
            number_of(sim, op), owners);
}

void sim_transactions_check_end(struct sim *sim, const struct sim_tx_op *op)
{
    if (op->must && op->run == SIM_RUN_COMMAND && op->outcome == GR_INDETERMINATE)
        sim_oracle_fail(
            &sim->oracle, "operation %d writes only some of its keys", number_of(sim, op));
    if (sim->scenario == SIM_SCENARIO_SITES)
        check_latency(sim, op);
    if (op->outcome == GR_REJECTED && writes_of(op, ~0u) > 0)
        sim_oracle_fail(
            &sim->oracle, "operation %d is rejected after it has written", number_of(sim, op));
    for (int i = 0; i < op->count && op->outcome == GR_DONE; i++) {
        const struct sim_tx_step *step = &op->step[i];
        if (sim->scenario == SIM_SCENARIO_HEALTHY && step->state == SIM_ANSWERED &&
            step->follows.counter != 0)
            check_earlier_write(sim, op, step);
        if (step->state == SIM_ANSWERED && step->op != GR_OP_COUNT && step->err != GR_OK &&
            gr_err_info(step->err)->class != GR_CLASS_CALLER) // the host judges a barrier
            sim_oracle_fail(&sim->oracle, "operation %d succeeds without step %d: %s",
                number_of(sim, op), i, gr_err_info(step->err)->name);
        if (step->state == SIM_ANSWERED && step->written && writes_of(op, 1u << step->key) == 0)
            sim_oracle_fail(&sim->oracle, "operation %d succeeds without having written key %d",
                number_of(sim, op), step->key);
    }
}

// ---- the ledgers -----------------------------------------------------------------------------

static bool has_entry(const struct gr_record *ledger, const struct sim_tx_step *step)
{
    return total_of(ledger, step) / step->number % 4 != 0;
}

static struct sim_copies read_ledger(struct sim *sim, int key, struct gr_arena *arena)
{
    return sim_copies_read(sim, &sim->transactions.key[key], 0, arena);
}

void sim_transactions_loss_begin(struct sim *sim, struct sim_loss *loss)
{
    sim_writers_loss(sim, false);
    for (int key = SIM_TX_LEDGER; key < SIM_TX_KEYS; key++)
        loss->before[key - SIM_TX_LEDGER] = read_ledger(sim, key, &loss->arena);
}

// copies-1.
static void compare_entry(struct sim_tx_step *step, const struct sim_copies *before,
    const struct sim_copies *after, enum sim_verdict excuse)
{
    if (has_entry(&after->replicas, step))
        step->excuse = SIM_CHECKED;
    else if (has_entry(&before->replicas, step) ||
             (has_entry(&before->all, step) && !has_entry(&after->all, step)))
        step->excuse = excuse;
}

void sim_transactions_loss_end(struct sim *sim, struct sim_loss *loss)
{
    sim_writers_loss(sim, true);
    struct sim_transactions *all = &sim->transactions;
    for (struct sim_tx_op *op = all->op; op < all->op + all->count; op++)
        op->saw_loss = true;
    for (int key = SIM_TX_LEDGER; key < SIM_TX_KEYS; key++) {
        struct sim_copies after = read_ledger(sim, key, &loss->arena);
        for (struct sim_tx_op *op = all->op; op < all->op + all->count; op++)
            for (struct sim_tx_step *step = op->step; step < op->step + op->count; step++)
                if ((int)step->key == key && step->verb == GR_VERB_ADD)
                    compare_entry(step, &loss->before[key - SIM_TX_LEDGER], &after, loss->excuse);
    }
}

// transactions_oracle-3.
static void audit_entry(struct sim *sim, const struct sim_tx_op *op, const struct sim_tx_step *step)
{
    const struct sim_transactions *all = &sim->transactions;
    const struct sim_tx_value *ledger =
        &all->op[all->count - SIM_TX_KEYS + (int)step->key].step[0].shown;
    int64_t times = ledger->number[step->name] / step->number % 4;
    bool answered = step->state == SIM_ANSWERED;
    bool refused = op->outcome == GR_REJECTED ||
                   (op->outcome == GR_DONE && (!answered || step->outcome == GR_REJECTED));
    bool done = op->outcome == GR_DONE && answered && step->outcome == GR_DONE;
    if (done)
        sim_count(sim, SIM_LEDGER_WRITES, step->excuse);
    if (times > !refused || (times == 0 && done && step->excuse == SIM_CHECKED))
        sim_oracle_fail(&sim->oracle, "the increment of operation %d is %s, and counts %d times",
            number_of(sim, op),
            done      ? "done"
            : refused ? "rejected"
                      : "uncertain",
            (int)times);
}

// transactions_oracle-8.
static void audit_shares(struct sim *sim)
{
    const struct gr_key *key = &sim->transactions.key[SIM_TX_LEDGERS];
    uint16_t owner = gr_ring_owners(&sim->ring, gr_ring_partition(&sim->ring, key->slot))[0];
    struct gr_arena arena = {0};
    struct gr_record stored = GR_RECORD_NOTHING;
    enum gr_err err = sim_disk_read(&sim->node[owner].disk, key, &arena, &stored);
    gr_assert(err == GR_OK || err == GR_ERR_NOT_FOUND);
    for (uint32_t field = 0; field < gr_record_elements(&stored); field++) {
        const struct gr_record *row = &stored.folder->element[field].record;
        int shares = 0; // of one actor, whose dots are adjacent
        for (const struct gr_sibling *at = row->sibling; at < row->sibling + row->count; at++) {
            if (at > row->sibling && gr_actor_compare(at->dot.actor, at[-1].dot.actor) != 0)
                shares = 0;
            shares += at->share && at->origin.id.run == 0;
            if (shares > sim->transactions.splits + sim->transactions.spanning)
                sim_oracle_fail(&sim->oracle,
                    "an actor has opened %d shares of a field in %d splits", shares,
                    sim->transactions.splits);
        }
    }
    gr_arena_deinit(&arena);
}

void sim_transactions_audit(struct sim *sim)
{
    const struct sim_transactions *all = &sim->transactions;
    sim_transactions_read_all(sim);
    sim_writers_audit(sim);
    for (const struct sim_tx_op *op = all->op; op < all->op + all->count; op++)
        if (op->ended == 0)
            sim_oracle_fail(&sim->oracle, "operation %d never ends", number_of(sim, op));
    for (const struct sim_tx_op *op = all->op; op < all->op + all->count; op++)
        for (int i = 0; i < op->count && !op->final; i++)
            if (op->step[i].key >= SIM_TX_LEDGER && op->step[i].verb == GR_VERB_ADD)
                audit_entry(sim, op, &op->step[i]);
            else
                audit_move(sim, op, &op->step[i]);
    if (sim->scenario == SIM_SCENARIO_OWNERLESS)
        audit_shares(sim);
    if (sim_scenario_is_serial(sim->scenario) && !sim->oracle.failed)
        sim_serial_check(sim);
}
