// Finds the writes of counters and collections that a fault has destroyed, one by one.
//
// typed_oracle.c has the rules that use this, and copies.c reads the disks.
//
//   typed_losses-1  A write is excused from being present if a fault took its last copy (copies-1), or
//       if only corrupt replicas or removed nodes (copies-4) had it when it was acknowledged.
//   typed_losses-2  A removal is excused in the same way. The disks have a removal if, merged with the
//       state that its command read, they do not show the removed write.
//   typed_losses-3  A replica that has lost a key's row claims that its content was deleted, until it
//       detects the loss. A command that ran meanwhile may replace the writes that it failed to read.
#include "sim/world.h"

static struct sim_copies read_copies(
    struct sim *sim, enum sim_typed_key key, struct gr_arena *arena)
{
    return sim_copies_read(sim, &sim->typed.key[key], sim->typed.ruined[key], arena);
}

// typed_losses-2. The writes that `by` has read and that `state` has not removed.
static struct sim_typed_set survivors(const struct sim_typed *typed, const struct sim_typed_op *by,
    const struct gr_record *state, struct gr_arena *arena)
{
    struct gr_record both = gr_record_merge(arena, state, &by->state);
    struct sim_typed_set there = sim_typed_decode(typed, by->key, &both);
    for (int i = 0; i < typed->count; i++)
        there.names[i] &= by->saw.names[i];
    return there;
}

static void excuse_write(struct sim *sim, int number, unsigned names, enum sim_verdict excuse)
{
    struct sim_typed_op *op = &sim->typed.op[number];
    if ((names & ~op->lost) == 0)
        return;
    sim_tell(sim, "typed %d has no sound copy under names %x", number, names);
    op->lost |= (uint8_t)names;
    op->excuse = excuse;
    sim->typed.has_excuses[op->key] = true;
}

static void excuse_removal(
    struct sim *sim, struct sim_typed_op *by, int number, unsigned names, enum sim_verdict excuse)
{
    if ((names & ~by->undone.names[number]) == 0)
        return;
    sim_tell(
        sim, "typed %d: its removal of %d has no sound copy", (int)(by - sim->typed.op), number);
    by->undone.names[number] |= (uint8_t)names;
    by->undone_excuse = excuse;
    sim->typed.has_excuses[sim->typed.op[number].key] = true;
}

static void compare(struct sim *sim, enum sim_typed_key key, const struct gr_record *before,
    const struct gr_record *after, struct sim_loss *loss)
{
    struct sim_typed *typed = &sim->typed;
    struct sim_typed_set was = sim_typed_decode(typed, key, before);
    struct sim_typed_set is = sim_typed_decode(typed, key, after);
    for (int i = 0; i < typed->count; i++)
        excuse_write(sim, i, was.names[i] & ~is.names[i], loss->excuse);
    for (struct sim_typed_op *by = typed->op; by < typed->op + typed->count; by++) {
        if (!by->flush && (by->key != key || !by->read))
            continue;
        struct sim_typed_set had = by->flush ? was : survivors(typed, by, before, &loss->arena);
        struct sim_typed_set has = by->flush ? is : survivors(typed, by, after, &loss->arena);
        for (int i = 0; i < typed->count; i++)
            excuse_removal(sim, by, i, has.names[i] & ~had.names[i], loss->excuse);
    }
}

static bool is_same(const struct gr_record *a, const struct gr_record *b)
{
    return gr_record_equal(a, b) && !gr_record_lacks(a, b) && !gr_record_lacks(b, a);
}

void sim_typed_loss_begin(struct sim *sim, struct sim_loss *loss)
{
    for (enum sim_typed_key key = 0; key < SIM_TYPED_KEYS; key++) {
        loss->before[key] = read_copies(sim, key, &loss->arena);
        if (loss->before[key].unreadable)
            sim->typed.unreadable_at[key] = sim_order(sim);
    }
}

void sim_typed_loss_end(struct sim *sim, struct sim_loss *loss)
{
    for (enum sim_typed_key key = 0; key < SIM_TYPED_KEYS; key++) {
        const struct sim_copies *before = &loss->before[key];
        struct sim_copies after = read_copies(sim, key, &loss->arena);
        if (!is_same(&before->replicas, &after.replicas))
            compare(sim, key, &before->replicas, &after.replicas, loss);
        if (!is_same(&before->all, &after.all))
            compare(sim, key, &before->all, &after.all, loss);
    }
}

// copies-1. Ends the excuses of the writes and removals that a replica has again.
static void end_excuses(struct sim *sim, enum sim_typed_key key, const struct gr_record *state,
    const struct sim_typed_set *anywhere, struct gr_arena *arena)
{
    struct sim_typed *typed = &sim->typed;
    struct sim_typed_set there = sim_typed_decode(typed, key, state);
    unsigned left = 0;
    for (int i = 0; i < typed->count; i++) {
        struct sim_typed_op *op = &typed->op[i];
        for (int k = 0; op->flush && k < typed->count; k++) {
            if (typed->op[k].key != key)
                continue;
            op->undone.names[k] &= there.names[k] | anywhere->names[k];
            left |= op->undone.names[k];
        }
        if (op->flush || op->key != key)
            continue;
        op->lost &= (uint8_t)~there.names[i];
        left |= op->lost;
        if (op->undone_excuse == SIM_CHECKED)
            continue;
        struct sim_typed_set alive = survivors(typed, op, state, arena);
        for (int k = 0; k < typed->count; k++) {
            op->undone.names[k] &= alive.names[k];
            left |= op->undone.names[k];
        }
    }
    typed->has_excuses[key] = left != 0;
}

struct sim_typed_set sim_typed_on_disks(struct sim *sim, enum sim_typed_key key)
{
    struct gr_arena arena = {0};
    struct sim_copies copies = read_copies(sim, key, &arena);
    struct sim_typed_set there = sim_typed_decode(&sim->typed, key, &copies.all);
    if (sim->typed.has_excuses[key])
        end_excuses(sim, key, &copies.replicas, &there, &arena);
    gr_arena_deinit(&arena);
    return there;
}

bool sim_runs_removed_node(const struct sim *sim, uint64_t member)
{
    for (int n = 0; n < sim->node_count; n++)
        if (sim->node[n].node != NULL && sim->node[n].was_removed &&
            !(sim->rings[sim->latest].members >> n & 1) &&
            (member == 0 || sim->ring.member[n].id == member))
            return true;
    return false;
}

// typed_losses-1.
void sim_typed_acknowledged(struct sim *sim, int number)
{
    struct sim_typed *typed = &sim->typed;
    struct sim_typed_op *op = &typed->op[number];
    if (!sim->ruined || op->flush)
        return;
    struct gr_arena arena = {0};
    struct sim_copies copies = read_copies(sim, op->key, &arena);
    bool is_corrupt = copies.unreadable || typed->unreadable_at[op->key] >= op->began;
    if (is_corrupt || sim_runs_removed_node(sim, 0)) {
        const struct gr_record *sound = is_corrupt ? &copies.replicas : &copies.all;
        struct sim_typed_set there = sim_typed_decode(typed, op->key, sound);
        if (sim_typed_adds(op))
            excuse_write(sim, number, op->names & ~there.names[number], SIM_EXCUSED_DISK);
        there = survivors(typed, op, sound, &arena);
        for (int i = 0; i < typed->count; i++)
            excuse_removal(sim, op, i, there.names[i], SIM_EXCUSED_DISK);
    }
    gr_arena_deinit(&arena);
}

// ---- undetected corruption -------------------------------------------------------------------

void sim_typed_ruin(
    struct sim *sim, int node, const struct gr_key *beside, const struct sim_action *action)
{
    struct sim_typed *typed = &sim->typed;
    struct sim_disk *disk = &sim->node[node].disk;
    struct sim_loss loss;
    sim_loss_begin(sim, SIM_EXCUSED_DISK, &loss);
    for (int k = 0; k < SIM_TYPED_KEYS; k++) {
        const struct gr_key *key = &typed->key[k];
        if (gr_ring_partition(&sim->ring, key->slot) != gr_ring_partition(&sim->ring, beside->slot))
            continue;
        sim_tell(sim, "node %d: a row of %s is ruined", node, (const char *)key->key.data);
        bool rots = action->fault == SIM_BIT_ROT;
        if (!(rots ? sim_disk_rot : sim_disk_lose)(disk, key, action->draw[2]))
            continue;
        typed->ruined[k] |= 1U << node;
        typed->undetected[k] |= (unsigned)!rots << node;
    }
    sim_loss_end(sim, &loss);
}

void sim_typed_detected(struct sim *sim, int node, uint32_t partition)
{
    struct sim_typed *typed = &sim->typed;
    for (int k = 0; k < SIM_TYPED_KEYS; k++) {
        if (gr_ring_partition(&sim->ring, typed->key[k].slot) != partition ||
            !(typed->undetected[k] >> node & 1))
            continue;
        typed->undetected[k] &= ~(1U << node);
        typed->detected_at[k] = sim_order(sim);
    }
}

// typed_losses-3.
void sim_typed_note_misread(struct sim *sim, const struct sim_typed_op *by)
{
    struct sim_typed *typed = &sim->typed;
    if (typed->undetected[by->key] == 0 && typed->detected_at[by->key] < by->began)
        return;
    struct sim_typed_set there = sim_typed_on_disks(sim, by->key);
    for (int i = 0; i < typed->count; i++)
        typed->op[i].misread |= there.names[i] & ~by->saw.names[i];
}
