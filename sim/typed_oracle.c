// Checks counters and collections without relying on their merge algorithm.
//
// Each write is identifiable in the stored data: an insert by its origin, and an increment by its own
// digit in the sum. The oracle therefore knows which writes each command had read. At the end of a run,
// these rules hold for each counter and element:
//
//   typed_oracle-1  All owners have the same state.
//   typed_oracle-2  No increment is counted twice or a negative number of times. No rejected write is
//       present.
//   typed_oracle-3  An acknowledged write is present, unless a command that replaces it may have seen it.
//   typed_oracle-4  A write that an acknowledged command read and replaced is absent.
//   typed_oracle-5  No spent share (one that a reset has fully observed) remains for an incarnation that
//       is still running. A share that it opened without an owner waits for the horizon (ownerless-2).
//   typed_oracle-6  A flush that all members answered removes everything that was acknowledged before it
//       began, except sums that moved to another share in the meantime (counter-6). It removes no write
//       that began after it ended. If some members did not answer, increments may be removed together
//       with their shares (floor-2).
//   typed_oracle-7  A section has no element twice, and none that only a rejected command has written.
//
// Rules 3 and 4 are not checked if a disk lost acknowledged writes. Rule 3 is not checked for the key of
// mixed types.
#include "core/data/pages.h"
#include "sim/world.h"

// Of each command the names under which a record has it. False: typed_oracle-2.
static bool decode_row(const struct sim_typed *typed, enum sim_typed_key key, enum gr_type type,
    int name, const struct gr_record *row, uint8_t ret[SIM_TYPED_OPS_MAX])
{
    gr_number sum = 0;
    for (uint32_t i = 0; i < row->count; i++) {
        if (row->sibling[i].share) {
            struct gr_share share = gr_share_read(&row->sibling[i]);
            sum += gr_share_worth(&share) / GR_NUMBER_ONE;
        } else {
            ret[row->sibling[i].origin.id.number & ~GR_ORIGIN_CONDITIONAL] |= (uint8_t)(1u << name);
        }
    }
    for (int i = 0; i < typed->count && sum > 0; i++) { // by rising digits
        const struct sim_typed_op *op = &typed->op[i];
        if (op->verb != GR_VERB_ADD || op->key != key || op->names != 1u << name)
            continue;
        if (sum % 3 > (op->type == type))
            return false;
        ret[i] |= (uint8_t)((unsigned)(sum % 3) << name);
        sum /= 3;
    }
    return sum == 0;
}

static bool decode(const struct sim_typed *typed, enum sim_typed_key key,
    const struct gr_record *record, uint8_t ret[SIM_TYPED_OPS_MAX])
{
    bool sound = decode_row(typed, key, GR_TYPE_STRING, 0, record, ret);
    for (uint32_t i = 0; i < gr_record_elements(record); i++) {
        const struct gr_element *at = &record->folder->element[i];
        if (at->type == GR_TYPE_END)
            continue;
        int name = at->type == GR_TYPE_LIST ? 0 : at->name.data[0] - 'a';
        sound &= decode_row(typed, key, at->type, name, &at->record, ret);
    }
    return sound;
}

static bool is_lossy(struct sim *sim)
{
    return sim_durability(sim) != GR_DURABILITY_COMMIT || sim_was_ruined(sim);
}

void sim_typed_saw(struct sim *sim, uint64_t ticket, const struct gr_result *read)
{
    if (ticket < TYPED_TICKET)
        return;
    int number = (int)(ticket - TYPED_TICKET);
    struct sim_typed_op *op = &sim->typed.op[number];
    if (op->verb == GR_VERB_ADD || op->reads)
        return; // it replaces nothing
    op->read = true;
    op->shown = read->value.type;
    op->paged = gr_record_is_paged(read->merged);
    const struct gr_sibling *winner = gr_record_winner(read->merged);
    op->winner = winner == NULL ? -1 : (int)(winner->origin.id.number & ~GR_ORIGIN_CONDITIONAL);
    if (!decode(&sim->typed, op->key, read->merged, op->saw) && !is_lossy(sim))
        sim_oracle_fail(&sim->oracle, "typed %d reads a sum that no increments make", number);
}

void sim_typed_check_section(struct sim *sim, int number, const struct gr_result *result)
{
    const struct sim_typed *typed = &sim->typed;
    const struct sim_typed_op *read = &typed->op[number];
    for (uint32_t i = 0; i < result->item_count && result->value.type == read->type; i++) {
        const struct gr_item *item = &result->item[i];
        bool sound = false;
        for (int k = 0; k < typed->count; k++) {
            const struct sim_typed_op *op = &typed->op[k];
            sound |= op->key == read->key && op->type == read->type && op->rejected < op->sent &&
                     (op->verb == GR_VERB_INSERT || op->verb == GR_VERB_ADD) &&
                     (op->type == GR_TYPE_LIST ? k == item->value.data[0]
                                               : op->names >> (item->name.data[0] - 'a') & 1);
        }
        for (uint32_t k = 0; k < i; k++)
            sound &= !gr_bytes_equal(result->item[k].name, item->name);
        if (!sound)
            sim_oracle_fail(&sim->oracle, "typed %d reads a wrong element at %u", number, i);
    }
}

// `by` takes away what it has seen of that write under that name, whatever the key's type is.
static bool replaces_shown(
    const struct sim_typed_op *by, const struct sim_typed_op *write, int number, int name)
{
    bool named =
        by->verb == GR_VERB_INSERT || by->verb == GR_VERB_REMOVE || by->verb == GR_VERB_POP;
    if (by->type == GR_TYPE_LIST)
        named = by->verb == GR_VERB_POP && (by->popped == 0 || by->popped == number + 1);
    return by->verb == GR_VERB_SET || by->verb == GR_VERB_DELETE ||
           (named && by->type == write->type && (by->names >> name & 1));
}

static bool replaces(
    const struct sim_typed_op *by, const struct sim_typed_op *write, int number, int name)
{
    bool hidden = by->read && by->shown != write->type; // or due
    return by != write && by->key == write->key &&
           (hidden || replaces_shown(by, write, number, name));
}

// Some increment to that write's name was under way during a flush.
static bool was_added_to(const struct sim_typed *typed, int flush, const struct sim_typed_op *write)
{
    for (int i = 0; i < typed->op[flush].ended; i++) {
        const struct sim_typed_op *op = &typed->op[i];
        if (op->verb == GR_VERB_ADD && op->key == write->key && op->names == write->names &&
            op->rejected < op->sent && (!op->done || op->ended > flush))
            return true;
    }
    return false;
}

// What is wrong with that write being there, or not; NULL: nothing.
static const char *judge(struct sim *sim, int number, int name, bool there)
{
    const struct sim_typed *typed = &sim->typed;
    const struct sim_typed_op *write = &typed->op[number];
    bool may_go = !write->done || write->key == SIM_KEY_MIXED, must_go = false;
    for (int i = 0; i < typed->count; i++) {
        const struct sim_typed_op *by = &typed->op[i];
        if (by->flush && by->rejected == 0) { // typed_oracle-6
            bool heard = by->done && by->heard, adds = write->verb == GR_VERB_ADD;
            may_go |= by->ended == 0 || number < by->ended || (adds && !heard);
            must_go |= heard && write->done && write->ended <= i &&
                       !(adds && was_added_to(typed, i, write));
        }
        // decide-1. A TTL update keeps the value that it has read, but not the siblings that this hides.
        may_go |= (by->verb == GR_VERB_EXPIRE || by->verb == GR_VERB_PERSIST) &&
                  by->key == write->key && write->verb == GR_VERB_SET &&
                  (by->saw[number] >> name & 1) && by->winner != number && by->rejected == 0;
        if (by->flush || !replaces(by, write, number, name))
            continue;
        bool saw = by->saw[number] >> name & 1;
        // A SET reads nothing: it has seen at most what began before it ended.
        bool blind = by->verb == GR_VERB_SET && !by->nx && (by->ended == 0 || number < by->ended);
        may_go |= (saw || blind) && by->rejected == 0;
        must_go |= saw && by->done && (!by->paged || replaces_shown(by, write, number, name));
    }
    if (there && write->rejected == write->sent)
        return "is there, and was rejected";
    if (is_lossy(sim))
        return NULL;
    if (there)
        return must_go ? "is there, and was replaced" : NULL;
    return may_go ? NULL : "is lost";
}

static void audit_writes(struct sim *sim, enum sim_typed_key key, const struct gr_record *stored)
{
    const struct sim_typed *typed = &sim->typed;
    uint8_t there[SIM_TYPED_OPS_MAX] = {0};
    if (!decode(typed, key, stored, there)) {
        if (!is_lossy(sim))
            sim_oracle_fail(&sim->oracle, "typed key %d has a sum that no increments make", key);
        return;
    }
    for (int i = 0; i < typed->count; i++) {
        const struct sim_typed_op *op = &typed->op[i];
        bool writes =
            op->verb == GR_VERB_ADD || op->verb == GR_VERB_INSERT || op->verb == GR_VERB_SET;
        for (int name = 0; name < SIM_TYPED_NAMES && op->key == key && writes; name++) {
            const char *wrong =
                op->names >> name & 1 ? judge(sim, i, name, there[i] >> name & 1) : NULL;
            if (wrong != NULL && !sim->oracle.failed)
                sim_oracle_fail(
                    &sim->oracle, "typed %d, under name %d of key %d, %s", i, name, key, wrong);
        }
    }
}

// typed_oracle-5.
static bool has_spent(const struct gr_record *stored, struct gr_actor actor)
{
    for (struct gr_siblings all = {.of = stored}; gr_siblings_next(&all);)
        if (all.at->share && !gr_share_counts(all.at) && all.at->origin.id.run != 0 &&
            gr_actor_compare(all.at->dot.actor, actor) == 0)
            return true;
    return false;
}

void sim_typed_audit(struct sim *sim)
{
    struct gr_arena arena = {0};
    for (enum sim_typed_key k = 0; k < SIM_TYPED_KEYS && sim->typed.on; k++) {
        const struct gr_key *key = &sim->typed.key[k];
        const uint16_t *owner =
            gr_ring_owners(&sim->ring, gr_ring_partition(&sim->ring, key->slot));
        struct gr_record first = GR_RECORD_NOTHING;
        for (uint8_t i = 0; i < sim->ring.n && !sim->oracle.failed; i++) {
            struct sim_node *host = &sim->node[owner[i]];
            struct gr_record stored = GR_RECORD_NOTHING;
            enum gr_err err = sim_disk_read(&host->disk, key, &arena, &stored);
            first = i == 0 ? stored : first;
            if (err == GR_ERR_CORRUPT || gr_record_lacks(&first, &stored) ||
                gr_record_lacks(&stored, &first))
                sim_oracle_fail(
                    &sim->oracle, "nodes %d and %d differ in typed key %d", owner[0], owner[i], k);
            else if (has_spent(&stored, gr_node_config(host->node)->actor) && !is_lossy(sim))
                sim_oracle_fail(
                    &sim->oracle, "node %d keeps a spent share of typed key %d", owner[i], k);
        }
        if (!sim->oracle.failed)
            audit_writes(sim, k, &first);
    }
    gr_arena_deinit(&arena);
}
