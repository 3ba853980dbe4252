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
//       This is also checked on the disks just before anything that removes writes without reading them:
//       a flush, a plain SET, the removal of an expired key, or an increment with a token.
//       The marker of a delete hides the writes with earlier timestamps, and so permits their removal.
//   typed_oracle-4  A write that an acknowledged command read and replaced is absent. An attempt that
//       has lost its lock replaces nothing (solo-2). Nor does one that its coordinator has refused (route-2).
//       An increment can remain in the sum that a concurrent increment with a token has written (sums-1).
//   typed_oracle-5  No spent share (one that a reset has fully observed) remains for an incarnation that
//       is still running. A share that it opened without an owner waits for the horizon (ownerless-2).
//       So does one beside an agreed value (spent-3).
//   typed_oracle-6  A flush that all members answered removes everything that was acknowledged before it
//       began, except sums that moved to another share in the meantime (counter-6). It removes no write
//       that began after it ended. If some members did not answer, increments may be removed together
//       with their shares (floor-2).
//   typed_oracle-7  A section has no element twice, and none that only a rejected command has written.
//
// typed_losses.c excuses the single writes and removals that a fault has destroyed.
#include <stdio.h>

#include "core/data/change.h"
#include "core/data/pages.h"
#include "sim/world.h"

// Of each command the names under which a record has it. False: typed_oracle-2.
static bool decode_row(const struct sim_typed *typed, enum sim_typed_key key, enum gr_type type,
    int name, const struct gr_record *row, uint8_t ret[SIM_TYPED_OPS_MAX])
{
    gr_number sum = 0, agreed = 0;
    for (uint32_t i = 0; i < row->count; i++) {
        uint64_t writer = row->sibling[i].origin.id.number & ~GR_ORIGIN_FLAGS;
        if (gr_sibling_is_marker(&row->sibling[i]))
            continue;
        if (row->sibling[i].share) {
            struct gr_share share = gr_share_read(&row->sibling[i]);
            sum += gr_share_worth(&share) / GR_NUMBER_ONE;
        } else if (typed->op[writer].verb != GR_VERB_ADD) {
            ret[writer] |= (uint8_t)(1u << name);
        } else { // sums-1
            gr_number value = typed->op[writer].sum;
            if (!row->sibling[i].bare && !gr_number_read_whole(row->sibling[i].value, &value))
                return false;
            agreed = GR_MAX(agreed, value / GR_NUMBER_ONE);
        }
    }
    sum += agreed;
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

struct sim_typed_set sim_typed_decode(
    const struct sim_typed *typed, enum sim_typed_key key, const struct gr_record *record)
{
    struct sim_typed_set set = {0};
    set.unsound = !decode_row(typed, key, GR_TYPE_STRING, 0, record, set.names);
    for (uint32_t i = 0; i < gr_record_elements(record); i++) {
        const struct gr_element *at = &record->folder->element[i];
        if (at->type == GR_TYPE_END)
            continue;
        int name = at->type == GR_TYPE_LIST ? 0 : at->name.data[0] - 'a';
        set.unsound |= !decode_row(typed, key, at->type, name, &at->record, set.names);
    }
    return set;
}

// A read for a TTL update shows a sum without its value.
void sim_typed_agreed(struct sim *sim, const struct gr_named *write)
{
    struct sim_typed_op *op = &sim->typed.op[write->id.number];
    const struct gr_sibling *sum = gr_record_winner(write->agreed);
    if (op->verb == GR_VERB_ADD && gr_key_equal(&write->key, &sim->typed.key[op->key]) &&
        sum != NULL && !gr_number_read_whole(sum->value, &op->sum))
        sim_oracle_fail(&sim->oracle, "typed %d agrees on no sum", (int)write->id.number);
}

void sim_typed_trace(struct sim *sim, int node, const struct gr_key *key)
{
    const struct sim_typed *typed = &sim->typed;
    for (enum sim_typed_key k = 0; k < SIM_TYPED_KEYS && typed->on && sim->options->verbose; k++) {
        struct gr_arena arena = {0};
        struct gr_record stored = GR_RECORD_NOTHING;
        if (gr_key_equal(key, &typed->key[k]) &&
            sim_disk_read(&sim->node[node].disk, key, &arena, &stored) != GR_ERR_CORRUPT) {
            struct sim_typed_set there = sim_typed_decode(typed, k, &stored);
            char list[SIM_TYPED_OPS_MAX * 4 + 1] = "";
            for (int i = 0, at = 0; i < typed->count; i++)
                at += there.names[i] == 0 ? 0
                                          : snprintf(list + at, sizeof list - (size_t)at, " %d", i);
            sim_tell(sim, "node %d stores typed key %d:%s", node, k, list);
        }
        gr_arena_deinit(&arena);
    }
}

// ---- what commands read ----------------------------------------------------------------------

// Some node's clock may have passed a TTL that the key was given.
static bool may_have_expired(const struct sim *sim, enum sim_typed_key key)
{
    int64_t now = sim_wall(sim).ms + sim_skew_ms_max(sim);
    for (const struct sim_typed_op *op = sim->typed.op; op < sim->typed.op + sim->typed.count; op++)
        if (op->key == key && op->verb == GR_VERB_EXPIRE && op->rejected == 0 &&
            op->expires_ms <= now)
            return true;
    return false;
}

void sim_typed_expires(struct sim *sim, const struct gr_key *key)
{
    struct sim_typed *typed = &sim->typed;
    if (!typed->on || !gr_key_equal(key, &typed->key[SIM_KEY_MIXED]) ||
        !may_have_expired(sim, SIM_KEY_MIXED))
        return;
    sim_typed_check(sim, SIM_KEY_MIXED, true);
    typed->expired = typed->count;
}

// The siblings of the element that the context covers.
static struct gr_record covered_part(
    struct gr_arena *arena, const struct gr_record *row, const struct gr_context *context)
{
    struct gr_sibling *sibling = gr_arena_array(arena, struct gr_sibling, row->count);
    uint32_t count = 0;
    for (uint32_t i = 0; i < row->count; i++)
        if (gr_context_covers(context, &row->sibling[i].dot))
            sibling[count++] = row->sibling[i];
    return (struct gr_record){.sibling = count > 0 ? sibling : NULL, .count = count};
}

// change-5. A clear of a paged key has seen what its context covers, although it has not read it.
static struct gr_record with_unread(
    struct sim *sim, const struct gr_key *key, const struct gr_record *read)
{
    struct gr_arena *arena = &sim->oracle.arena;
    struct gr_record unread = GR_RECORD_NOTHING;
    for (int n = 0; n < sim->node_count; n++) {
        struct gr_record stored = GR_RECORD_NOTHING;
        if (sim_disk_read(&sim->node[n].disk, key, arena, &stored) != GR_OK)
            continue;
        struct gr_element *element =
            gr_arena_array(arena, struct gr_element, gr_record_elements(&stored));
        for (uint32_t i = 0; i < gr_record_elements(&stored); i++) {
            element[i] = stored.folder->element[i];
            bool was_read =
                !gr_record_empty(gr_folder_find(read, element[i].type, element[i].name));
            element[i].record = was_read ? GR_RECORD_NOTHING
                                         : covered_part(arena, &element[i].record, &read->context);
        }
        struct gr_record more = {
            .folder = gr_folder_make(arena, element, gr_record_elements(&stored), NULL)};
        unread = gr_record_merge(arena, &unread, &more);
    }
    struct gr_record all = gr_folder_without_rest(arena, read);
    all.context = GR_CONTEXT_NOTHING;
    all = gr_record_merge(arena, &all, &unread);
    all.context = read->context;
    return all;
}

void sim_typed_saw(struct sim *sim, const struct gr_request *request, const struct gr_result *read)
{
    struct sim_typed *typed = &sim->typed;
    if (request->verb == GR_VERB_PURGE && read->value.due)
        sim_typed_expires(sim, &request->key);
    if (request->ticket < TYPED_TICKET || request->verb == GR_VERB_PURGE ||
        gr_bucket_is_hidden(request->key.bucket))
        return;
    int number = (int)(request->ticket - TYPED_TICKET);
    struct sim_typed_op *op = &typed->op[number];
    bool is_string = read->value.type == GR_TYPE_STRING;
    bool clears = op->verb == GR_VERB_SET || op->verb == GR_VERB_DELETE || read->value.due ||
                  (is_string && (op->verb == GR_VERB_EXPIRE || op->verb == GR_VERB_PERSIST));
    struct gr_record state = *read->merged;
    if (clears && gr_record_is_part(&state) && gr_change_is_covered(&state))
        state = with_unread(sim, &request->key, read->merged);
    struct sim_typed_set saw = sim_typed_decode(typed, op->key, &state);
    if (saw.unsound)
        sim_oracle_fail(&sim->oracle, "typed %d reads a sum that no increments make", number);
    for (int i = 0; i < typed->count; i++)
        op->saw.names[i] |= saw.names[i];
    sim_typed_note_misread(sim, op);
    if (op->ticketed) // A retry reads too, and replaces nothing.
        return;
    if (op->attempt != request->transaction.number || op->attempt == 0) // typed_oracle-4
        op->attempt_saw = (struct sim_typed_set){0};
    op->attempt = request->transaction.number;
    for (int i = 0; i < typed->count; i++)
        op->attempt_saw.names[i] |= saw.names[i];
    if (op->verb == GR_VERB_ADD && op->key != SIM_KEY_MIXED)
        return; // it replaces nothing
    op->read = true;
    op->last = saw;
    bool keeps_hidden =
        gr_record_is_paged(&state) && !clears && read->value.type != GR_TYPE_NONE; // value-4
    for (int i = 0; i < typed->count && keeps_hidden; i++)
        if (typed->op[i].type != GR_TYPE_STRING)
            op->last.names[i] = 0;
    op->state = gr_record_copy(&sim->oracle.arena, &state, false);
    op->shown = read->value.type;
    const struct gr_sibling *winner = gr_record_winner(read->merged);
    op->winner = winner == NULL ? -1 : (int)(winner->origin.id.number & ~GR_ORIGIN_FLAGS);
}

// typed_oracle-3. A marker is about to be stored.
static void note_markers(struct sim *sim, const struct gr_record *record)
{
    for (uint32_t i = 0; i < record->count; i++) {
        const struct gr_origin *origin = &record->sibling[i].origin;
        if (!gr_sibling_is_marker(&record->sibling[i]) || origin->id.run != TYPED_TICKET)
            continue;
        struct sim_typed_op *op = &sim->typed.op[origin->id.number & ~GR_ORIGIN_FLAGS];
        if (op->marked_ms == 0)
            sim_typed_check(sim, op->key, true);
        op->marked_ms = gr_hybrid_ms(origin->time);
    }
}

// The first write of an increment with a token removes hidden and expired data.
void sim_typed_writing(struct sim *sim, const struct gr_store_write *write)
{
    struct sim_typed *typed = &sim->typed;
    const struct gr_record *record =
        write->pending != NULL ? &write->pending->slice : write->record;
    const struct gr_key *key = write->pending != NULL ? &write->pending->key : &write->key;
    if (typed->on && record != NULL)
        note_markers(sim, record);
    if (!typed->on || record == NULL || !gr_key_equal(key, &typed->key[SIM_KEY_MIXED]))
        return;
    struct gr_record string = {.sibling = record->sibling, .count = record->count};
    struct sim_typed_set there = sim_typed_decode(typed, SIM_KEY_MIXED, &string);
    for (int i = 0; i < typed->count; i++) {
        if (!typed->op[i].ticketed || typed->op[i].counted || there.names[i] == 0)
            continue;
        typed->op[i].counted = true;
        sim_typed_check(sim, SIM_KEY_MIXED, true);
        typed->retyped = typed->count;
        typed->expired = may_have_expired(sim, SIM_KEY_MIXED) ? typed->count : typed->expired;
    }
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

// ---- what must be there, and what must not -----------------------------------------------------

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

// What the other commands mean for one write under one name.
struct fate {
    bool read;               // a command that replaces it has read it
    enum sim_verdict unread; // why it may be gone without that; SIM_CHECKED: it may not
    bool must_go;
    enum sim_verdict undone; // why it may be back although it was removed; likewise
};

static void note_removal(struct fate *fate, const struct sim_typed_op *by, int number, int name)
{
    if (by->undone.names[number] >> name & 1)
        fate->undone = by->undone_excuse;
    else
        fate->must_go = true;
}

// typed_oracle-6.
static void note_flush(
    struct fate *fate, const struct sim_typed *typed, int flush, int number, int name)
{
    const struct sim_typed_op *by = &typed->op[flush], *write = &typed->op[number];
    bool heard = by->done && by->heard, adds = write->verb == GR_VERB_ADD;
    bool outlived = by->done && write->present_at[name] >= by->answered;
    if (by->armed && !outlived && (by->over == 0 || number < by->over || (adds && !heard)))
        fate->unread = SIM_EXCUSED_FLUSH;
    if (heard && write->done && write->ended <= flush &&
        !(adds && was_added_to(typed, flush, write)))
        note_removal(fate, by, number, name);
}

// typed_oracle-4.
static bool is_in_unseen_sum(
    const struct sim_typed *typed, const struct sim_typed_op *by, int number)
{
    for (int i = 0; i < typed->count && typed->op[number].verb == GR_VERB_ADD; i++)
        if (typed->op[i].sum != 0 && typed->op[i].saw.names[number] != 0 &&
            by->last.names[i] == 0 && i != number)
            return true;
    return false;
}

static struct fate find_fate(const struct sim_typed *typed, int number, int name)
{
    const struct sim_typed_op *write = &typed->op[number];
    struct fate fate = {0};
    if (write->key == SIM_KEY_MIXED &&
        (number < typed->expired || (number < typed->retyped && write->type != GR_TYPE_STRING)))
        fate.unread = SIM_EXCUSED_OVERWRITE;
    for (int i = 0; i < typed->count; i++) {
        const struct sim_typed_op *by = &typed->op[i];
        if (by->flush && by->rejected == 0)
            note_flush(&fate, typed, i, number, name);
        bool saw = by->saw.names[number] >> name & 1;
        fate.read |= by->sum != 0 && saw && write->verb != GR_VERB_ADD; // sums-1
        if (by->flush || by->key != write->key || by->rejected > 0)
            continue;
        // decide-1. A TTL update keeps the value that it has read, but not the siblings that this hides.
        fate.read |= (by->verb == GR_VERB_EXPIRE || by->verb == GR_VERB_PERSIST) &&
                     write->verb == GR_VERB_SET && saw && by->winner != number;
        if (!replaces(by, write, number, name))
            continue;
        fate.read |= saw;
        // A plain SET reads nothing: it has seen at most what began before it ended.
        if (by->verb == GR_VERB_SET && !by->nx && by->armed && (by->over == 0 || number < by->over))
            fate.unread = SIM_EXCUSED_OVERWRITE;
        if (write->began_ms <= by->marked_ms)
            fate.unread = SIM_EXCUSED_OVERWRITE;
        // Which data is hidden depends on the read, and the command decides on its last one.
        const struct sim_typed_set *removed =
            replaces_shown(by, write, number, name) ? &by->attempt_saw : &by->last;
        if ((removed->names[number] >> name & 1) && by->done &&
            !is_in_unseen_sum(typed, by, number))
            note_removal(&fate, by, number, name);
    }
    return fate;
}

// How an acknowledged write counts for typed_oracle-3. SIM_CHECKED: it must be present.
static enum sim_verdict find_duty(
    const struct sim_typed_op *write, int name, const struct fate *fate)
{
    if (fate->read || (fate->unread != SIM_CHECKED && (write->verified >> name & 1)))
        return SIM_CHECKED_UNTIL_REPLACED;
    if (write->lost >> name & 1)
        return write->excuse;
    return write->misread >> name & 1 ? SIM_EXCUSED_UNDETECTED : fate->unread;
}

static void fail(struct sim *sim, int number, int name, const char *wrong)
{
    sim_oracle_fail(&sim->oracle, "typed %d, under name %d of key %d, %s", number, name,
        sim->typed.op[number].key, wrong);
}

void sim_typed_check(struct sim *sim, enum sim_typed_key key, bool before_removal)
{
    struct sim_typed *typed = &sim->typed;
    struct sim_typed_set there = sim_typed_on_disks(sim, key);
    for (int i = 0; i < typed->count; i++) {
        struct sim_typed_op *op = &typed->op[i];
        for (int name = 0; name < SIM_TYPED_NAMES && op->key == key && sim_typed_adds(op); name++) {
            bool present = there.names[i] >> name & 1;
            op->present_at[name] = present ? sim_order(sim) : op->present_at[name];
            if (!op->done || !(op->names >> name & 1) || (present && !before_removal))
                continue;
            struct fate fate = find_fate(typed, i, name);
            if (find_duty(op, name, &fate) != SIM_CHECKED)
                continue;
            if (!present)
                fail(sim, i, name, "is lost");
            op->verified |= (uint8_t)(1U << name);
        }
    }
}

void sim_typed_begins(struct sim *sim, int number)
{
    struct sim_typed *typed = &sim->typed;
    struct sim_typed_op *op = &typed->op[number];
    op->began = sim_order(sim);
    op->began_ms = GR_MAX(sim_wall(sim).ms - sim_skew_ms_max(sim), 1);
    if (op->verb == GR_VERB_SET && !op->nx)
        sim_typed_check(sim, op->key, true);
    op->armed = !op->flush;
    for (int i = 0; i < number && op->flush; i++) { // a flush cannot see what no replica has
        op->undone.names[i] = typed->op[i].lost;
        op->undone_excuse = typed->op[i].lost != 0 ? typed->op[i].excuse : op->undone_excuse;
    }
}

void sim_typed_arm_flush(struct sim *sim, struct sim_typed_op *flush)
{
    for (enum sim_typed_key key = 0; key < SIM_TYPED_KEYS && !flush->armed; key++)
        sim_typed_check(sim, key, true);
    flush->armed = true;
}

void sim_typed_spreads_floors(struct sim *sim, int node)
{
    struct sim_typed *typed = &sim->typed;
    for (struct sim_typed_op *op = typed->op; op < typed->op + typed->count; op++)
        if (op->flush && op->over == 0 && op->request.node == node)
            sim_typed_arm_flush(sim, op);
}

void sim_typed_succeeds(struct sim *sim, int number)
{
    struct sim_typed *typed = &sim->typed;
    const struct sim_typed_op *op = &typed->op[number];
    sim_typed_acknowledged(sim, number);
    // A write that is present after a flush is not below its watermark, and so needs no excuse.
    bool doubted = sim_typed_adds(op) &&
                   find_fate(typed, number, __builtin_ctz(op->names)).unread == SIM_EXCUSED_FLUSH;
    for (enum sim_typed_key key = 0; key < SIM_TYPED_KEYS; key++)
        if (op->flush || (doubted && op->key == key))
            sim_typed_check(sim, key, false);
}

void sim_typed_review(struct sim *sim)
{
    for (enum sim_typed_key key = 0; key < SIM_TYPED_KEYS && !sim->quiet; key++)
        if (sim->typed.has_excuses[key])
            sim_typed_check(sim, key, false);
}

// ---- the end of a run ------------------------------------------------------------------------

static void audit_write(struct sim *sim, int number, int name, bool there)
{
    const struct sim_typed_op *write = &sim->typed.op[number];
    struct fate fate = find_fate(&sim->typed, number, name);
    if (there && write->rejected == write->sent)
        fail(sim, number, name, "is there, and was rejected");
    if (there && fate.must_go)
        fail(sim, number, name, "is there, and was replaced");
    if (fate.must_go || fate.undone != SIM_CHECKED)
        sim_count(sim, SIM_REMOVALS, fate.must_go ? SIM_CHECKED : fate.undone);
    if (!write->done)
        return;
    enum sim_verdict duty = find_duty(write, name, &fate);
    if (!there && duty == SIM_CHECKED)
        fail(sim, number, name, "is lost");
    sim_count(
        sim, write->type == GR_TYPE_STRING ? SIM_COUNTER_WRITES : SIM_COLLECTION_WRITES, duty);
}

static void audit_writes(struct sim *sim, enum sim_typed_key key, const struct gr_record *stored)
{
    const struct sim_typed *typed = &sim->typed;
    struct sim_typed_set there = sim_typed_decode(typed, key, stored);
    if (there.unsound)
        sim_oracle_fail(&sim->oracle, "typed key %d has a sum that no increments make", key);
    for (int i = 0; i < typed->count; i++) {
        const struct sim_typed_op *op = &typed->op[i];
        for (int name = 0; name < SIM_TYPED_NAMES && op->key == key && sim_typed_adds(op); name++)
            if (op->names >> name & 1)
                audit_write(sim, i, name, there.names[i] >> name & 1);
    }
}

// typed_oracle-5.
static bool has_spent(const struct gr_record *stored, struct gr_actor actor)
{
    for (struct gr_siblings all = {.of = stored}; gr_siblings_next(&all);)
        if (all.at->share && !gr_share_counts(all.at) && all.at->origin.id.run != 0 &&
            gr_actor_compare(all.at->dot.actor, actor) == 0 && !gr_siblings_beside_agreed(&all))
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
            else if (has_spent(&stored, gr_node_config(host->node)->actor))
                sim_oracle_fail(
                    &sim->oracle, "node %d keeps a spent share of typed key %d", owner[i], k);
        }
        if (!sim->oracle.failed)
            audit_writes(sim, k, &first);
    }
    gr_arena_deinit(&arena);
}
