// Checks that the only writer of a key gets the replies and the final state of one Redis server.
//
//   writers_oracle-1  A reply includes every acknowledged value and increment that no later operation has
//       replaced. It includes none that was replaced or rejected.
//   writers_oracle-2  An indeterminate write can appear at any later time, and can survive a later delete.
//       It must not remove or hide a later acknowledged value, unless its reply was lost or the clocks
//       differ by half of failover_timeout. It also hides a hash that was written without an owner.
//   writers_oracle-3  writers_excuses.c has the other excuses. Each concerns one earlier write, and all others are
//       still checked. A key is not used after an excused write.
//       Its final state is excused only by such a write, or if a fault has destroyed all copies of one.
//   writers_oracle-4  An operation counts as checked only if one reply alone would have been accepted.
//       A plain SET always gets OK, so it counts as checked only once a later reply of its key has been.
#include "sim/world.h"

unsigned sim_writers_decode(struct gr_bytes number)
{
    gr_number value = 0;
    if (number.size > 0 && !gr_number_read_whole(number, &value))
        return ~0U;
    unsigned bits = (unsigned)(value / GR_NUMBER_ONE);
    return (bits & ((1U << SIM_WRITER_KEY_OPS) - 1)) | bits >> SIM_WRITER_KEY_OPS;
}

unsigned sim_writers_shown(struct sim *sim, const struct gr_record *merged)
{
    struct gr_arena arena = {0};
    enum gr_type type = gr_value_of(&arena, merged, sim_wall(sim)).type;
    unsigned shown = 0;
    bool counts;
    struct gr_item *item;
    if (type == GR_TYPE_STRING) {
        struct gr_record view = gr_counter_view(&arena, merged, &counts);
        shown = sim_writers_decode(gr_record_winner(&view)->value);
    } else if (type == GR_TYPE_HASH && gr_value_items(&arena, merged, type, &item) > 0) {
        shown = sim_writers_decode(item->value);
    }
    gr_arena_deinit(&arena);
    return shown;
}

static bool is_for_hash(const struct sim_writer_op *op)
{
    return op->verb == SIM_WRITER_HSET || op->verb == SIM_WRITER_HDEL;
}

static bool may_have_written(const struct sim_writer_op *op)
{
    return sim_writer_is_acknowledged(op) ||
           (op->outcome == GR_INDETERMINATE && op->verb != SIM_WRITER_GET);
}

// A command for another type writes only if it has found the key empty.
static bool replaces(const struct sim_writer_op *by, const struct sim_writer_op *write)
{
    return by->verb == SIM_WRITER_INCR || by->verb == SIM_WRITER_HDEL ? is_for_hash(write) : true;
}

// writers_oracle-2.
static bool may_overtake(
    const struct sim *sim, const struct sim_writer_op *late, const struct sim_writer_op *write)
{
    int64_t behind_ms = late->ended_ms - write->began_ms;
    bool loses_type = write->verb == SIM_WRITER_HSET && write->read_owners == 0 && // value-1
                      sim_writer_has_value(late) && !is_for_hash(late);
    return late->lost_reply ||
           (late->outcome == GR_INDETERMINATE &&
               (loses_type || 2 * behind_ms * MS >= sim->node[0].config.failover_timeout.ns));
}

// The operations that the key must and may include, a bit each.
struct expected {
    unsigned must, may, hashes;
};

// The reply may lack the effects of the `missed` operations.
static struct expected expect(
    const struct sim *sim, const struct sim_writer_key *key, int count, unsigned missed)
{
    struct expected all = {0};
    for (int i = 0; i < count; i++) {
        const struct sim_writer_op *write = &key->op[i];
        bool may = sim_writer_has_value(write) && may_have_written(write);
        bool must = may && write->outcome == GR_DONE && !(missed >> i & 1);
        for (const struct sim_writer_op *by = key->op; by < key->op + count; by++) {
            if (by == write || !may_have_written(by) || !replaces(by, write))
                continue;
            must &= by < write && !may_overtake(sim, by, write);
            may &= by < write || by->outcome != GR_DONE || write->outcome != GR_DONE ||
                   (missed >> (by - key->op) & 1) || (by->spared >> i & 1);
        }
        all.must |= (unsigned)must << i;
        all.may |= (unsigned)may << i;
        all.hashes |= (unsigned)is_for_hash(write) << i;
    }
    return all;
}

// writers_oracle-1.
static bool is_right(const struct sim_writer_op *op, int index, struct expected before)
{
    if (sim_writer_is_plain(op))
        return true;
    if (op->existed ? before.may == 0 : before.must != 0)
        return false;
    if (op->verb == SIM_WRITER_SET || op->verb == SIM_WRITER_DEL)
        return true;
    unsigned other_type = op->verb == SIM_WRITER_GET ? 0
                          : is_for_hash(op)          ? ~before.hashes
                                                     : before.hashes;
    if (op->wrong_type)
        return (before.may & other_type) != 0 && (before.must & ~other_type) == 0;
    if (is_for_hash(op))
        return (before.must & other_type) == 0;
    unsigned shown = op->shown ^ (unsigned)(op->verb == SIM_WRITER_INCR) << index;
    return (before.must & ~shown) == 0 && (shown & ~before.may) == 0;
}

// writers_oracle-4.
static void count_plain_sets(struct sim *sim, struct sim_writer_key *key, enum sim_verdict verdict)
{
    for (; key->unverified_sets > 0; key->unverified_sets--)
        sim_count(sim, SIM_SINGLE_WRITER, verdict);
}

// writers_excuses-1, writers_excuses-4. A value that a plain SET has not seen stays as a sibling. A delete that
// misses it too makes it visible, whether or not that delete is acknowledged.
static void uncover_siblings(
    struct sim_writer_key *key, const struct sim_writer_op *del, unsigned missed)
{
    for (struct sim_writer_op *set = key->op; set < del; set++)
        set->spared |= missed & set->may_miss & ~set->covered;
}

void sim_writers_check(struct sim *sim, struct sim_writer_key *key, bool is_final)
{
    int index = key->count - 1;
    struct sim_writer_op *op = &key->op[index];
    bool is_defined = key->excuse == SIM_CHECKED, is_done = op->outcome == GR_DONE;
    enum sim_verdict excuse = key->excuse;
    unsigned missed = 0;
    if (is_defined && !is_final)
        excuse = sim_writers_excuse(sim, key, op, expect(sim, key, index, 0).may, &missed);
    struct expected before = expect(sim, key, index, missed);
    // A write that an earlier operation has replaced stays replaced, unless a reply misses that operation.
    op->spared = sim_writer_is_plain(op) ? missed : 0;
    op->may_miss = sim_writer_is_plain(op) ? sim_writers_may_miss(sim, key, op) : 0;
    if (op->verb == SIM_WRITER_DEL && op->outcome == GR_INDETERMINATE && op->readers != 0)
        uncover_siblings(key, op, missed);
    if (sim_writer_is_acknowledged(op)) // writers_oracle-3
        key->excuse = excuse;
    if (is_done && sim_writer_is_plain(op))
        key->unverified_sets++;
    else if (is_done && !is_final) // writers_oracle-4
        sim_count(sim, SIM_SINGLE_WRITER,
            excuse == SIM_CHECKED && before.must != before.may ? SIM_EXCUSED_INDETERMINATE
                                                               : excuse);
    if (key->excuse != SIM_CHECKED || (is_done && !sim_writer_is_plain(op) && missed == 0))
        count_plain_sets(sim, key, key->excuse);
    if (is_done ? is_defined && !is_right(op, index, before) : is_final)
        sim_oracle_fail(&sim->oracle,
            "%s.%d of a single writer%s: existed %d, shows %x, must have %x, may have %x",
            key->name, index, is_final ? ", at the end" : "", op->existed, op->shown, before.must,
            before.may);
}

// The copies now show `shown`. Has a fault struck since the operation that has vanished from them began?
static bool follows_loss(const struct sim_writer_key *key, unsigned shown)
{
    int latest = 31 - __builtin_clz(shown ^ key->before_loss);
    latest +=
        (int)(shown >> latest & 1); // A value has returned, so a later operation has vanished.
    return latest < key->count && key->op[latest].losses != key->losses;
}

// writers_oracle-3. Hints count as copies. Returns whether any copy has changed.
static bool compare_copies(
    struct sim *sim, struct sim_writer_key *key, bool has_struck, bool is_fault)
{
    struct gr_arena arena = {0};
    struct sim_copies copies = sim_copies_read(sim, &key->key, 0, &arena);
    unsigned shown = sim_writers_shown(sim, &copies.all);
    gr_arena_deinit(&arena);
    if (has_struck && shown != key->before_loss && (is_fault || follows_loss(key, shown))) {
        key->excuse = SIM_EXCUSED_COPY;
        count_plain_sets(sim, key, key->excuse);
    }
    bool has_changed = has_struck && copies.digest != key->digest_before_loss;
    key->before_loss = shown;
    key->digest_before_loss = copies.digest;
    return has_changed;
}

void sim_writers_loss(struct sim *sim, bool has_struck)
{
    struct sim_writers *all = &sim->writers;
    for (struct sim_writer_key *key = all->key; key <= all->key + all->current; key++)
        key->losses += compare_copies(sim, key, has_struck, true);
}

// The owner that has acknowledged a hint may have lost its disk before the hint is deleted.
void sim_writers_write(struct sim *sim, const struct gr_store_write *write, bool has_struck)
{
    struct sim_writers *all = &sim->writers;
    for (struct sim_writer_key *key = all->key; key <= all->key + all->current; key++)
        if (key->losses > 0 && write->hint_remove && gr_key_equal(&write->hint->key, &key->key))
            (void)compare_copies(sim, key, has_struck, false);
}
