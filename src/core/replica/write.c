// Emits one replica write: the record and all state derived from it, in one batch (§4.5, §5).
//
// replica.c has already merged the record. This file adds the incoming dots to the partition clock,
// updates the checksums, the expiry index and the index of leftover contexts, and emits the WRITE
// effect. For a collection, the record before and after the write may be partial. All derived
// state is a sum over elements, so the elements that were not read are not needed.
//
//   write-1  A key with a TTL has a row in the expiry index at or before the minute of its first
//       expiry. A first or shorter TTL writes that row, and a longer TTL writes none.
//   write-2  A row that comes due before its key expires is moved to the right minute. If the key has
//       no TTL or is gone, the row is deleted. Neither case sends a message.
//   write-3  A write of a complete collection chooses its row layout (data/row_layout.c). A read that
//       finds an outdated layout causes such a write, without a new dot, if the throttle admits it.
//       Below the disk reserve, element rows stay as they are.
//   write-4  The page table is added or removed by the next writer, which reads the whole key for that.
//       It moves no row, so neither the throttle nor the disk reserve delays it.
//   write-5  The bound of a paged key becomes partial when a hidden string changes, or when an element
//       is removed beside one (value-6). The pass that completes it finds the latest timestamp of the
//       elements. Only a pass that began after the last such write may complete it.
//
// Owns: nothing. The data that a WRITE points to is in node->scratch.
#include "base/hash.h"
#include "core/data/row_layout.h"
#include "core/replica/replica.h"
#include "core/replica/waiters.h"

// ---- the expiry index ------------------------------------------------------------------------

// write-1. `end` has room for the two times that the write may point to.
static void index_expiry(struct gr_node *node, const struct gr_record *before,
    const struct gr_record *after, struct gr_wall end[2], struct gr_store_write *write)
{
    struct gr_wall old = end[0] = gr_record_first_end(before),
                   new = end[1] = gr_record_first_end(after);
    bool sooner = new.ms != 0 && (old.ms == 0 || (gr_wall_minute(new) < gr_wall_minute(old) &&
                                                     GR_RULE(node, SHORTER_TTL_UNINDEXED)));
    write->due_add = &end[1];
    write->due_add_count = sooner;
    write->due_remove = &end[0]; // if the row is an early one, it stays until its minute
    write->due_remove_count = old.ms != 0 && (new.ms == 0 || sooner);
}

void gr_write_reindex(struct gr_node *node, struct gr_keyop *op, const struct gr_record *stored)
{
    gr_assert(op->kind == GR_KEYOP_REINDEX);
    struct gr_wall end = gr_record_first_end(stored);
    op->expired = end.ms != 0 && gr_wall_minute(end) <= gr_wall_minute(op->due);
    if (op->expired)
        return;
    if (end.ms != 0)
        gr_probe(&node->probes, GR_PROBE_EXPIRY_ROW_MOVED);
    struct gr_store_write write = {.number = ++node->writes,
        .partition = op->partition,
        .key = op->key,
        .index_only = true,
        .due_remove = &op->due,
        .due_remove_count = 1,
        .due_add = &end,
        .due_add_count = end.ms != 0 && GR_RULE(node, EXPIRY_ROW_DROPPED)};
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_WRITE, .write = &write});
}

// ---- row layouts -----------------------------------------------------------------------------

static struct gr_row_limits limits_of(const struct gr_node *node)
{
    return (struct gr_row_limits){node->config.inline_bytes_max, node->config.page_rows};
}

enum gr_row_layout gr_write_layout(
    const struct gr_node *node, const struct gr_record *stored, const struct gr_record *whole)
{
    enum gr_row_layout was = stored->folder == NULL ? GR_ROWS_INLINE : stored->folder->layout;
    enum gr_row_layout layout = gr_row_layout_choose(stored, whole, limits_of(node));
    if (was == GR_ROWS_INLINE || !node->low_space)
        return layout;
    return was == GR_ROWS_BY_NAME ? was : layout == GR_ROWS_INLINE ? GR_ROWS_BY_HASH : layout;
}

bool gr_write_wants_conversion(const struct gr_node *node, const struct gr_record *stored)
{
    return !node->low_space && gr_row_layout_is_outdated(stored, limits_of(node));
}

bool gr_write_wants_bound(const struct gr_record *stored)
{
    return gr_record_is_paged(stored) && !gr_bound_is_known(stored->folder->rest.bound);
}

bool gr_write_repages(const struct gr_node *node, const struct gr_record *stored)
{
    return gr_row_layout_repages(stored, limits_of(node));
}

// row_layout-5. The record with that layout, and the generation that its rows have after `stored`.
static struct gr_record with_rows(struct gr_node *node, const struct gr_record *stored,
    const struct gr_record *record, enum gr_row_layout layout)
{
    struct gr_folder *folder = gr_arena_array(&node->scratch, struct gr_folder, 1);
    *folder = *record->folder;
    folder->layout = layout;
    folder->pages = layout == GR_ROWS_PAGED ? folder->pages : NULL;
    folder->generation = 0;
    enum gr_row_layout was = stored->folder == NULL ? GR_ROWS_INLINE : stored->folder->layout;
    if (was == GR_ROWS_BY_HASH || was == GR_ROWS_PAGED) {
        folder->generation = stored->folder->generation;
    } else if (layout != GR_ROWS_BY_NAME) {
        uint64_t number = ++node->generations;
        folder->generation = gr_hash64(gr_bytes(&number, sizeof number), node->config.run) | 1;
    }
    struct gr_record laid_out = *record;
    laid_out.folder = folder;
    return laid_out;
}

// bound-1, value-5. The folder of `record` is the caller's own.
static void raise_bound(struct gr_node *node, const struct gr_partition *p,
    const struct gr_bound *bound, struct gr_record *record)
{
    struct gr_census *rest = &((struct gr_folder *)record->folder)->rest;
    rest->bound = gr_bound_raise(&node->scratch, bound, record, gr_clock_horizon(&p->clock));
    rest->is_dated = gr_bound_is_known(rest->bound);
}

struct gr_record gr_write_lay_out(struct gr_node *node, const struct gr_key *key,
    const struct gr_record *stored, const struct gr_record *whole)
{
    enum gr_row_layout layout = gr_write_layout(node, stored, whole);
    if (stored->folder != NULL && stored->folder->layout != layout)
        gr_probe(&node->probes, GR_PROBE_LAYOUT_CHANGED);
    if (layout == GR_ROWS_INLINE)
        return gr_row_layout_set(&node->scratch, whole, layout);
    if (layout != GR_ROWS_PAGED)
        return with_rows(node, stored, whole, layout);
    const struct gr_partition *p = &node->partition[gr_ring_partition(node->ring, key->slot)];
    struct gr_record paged =
        gr_pages_make(&node->scratch, key, whole, gr_floor_key_hash(&p->floors, key->bucket));
    paged = with_rows(node, stored, &paged, layout);
    raise_bound(node, p, &(struct gr_bound){0}, &paged);
    return paged;
}

// write-5.
static bool may_uncover_string(const struct gr_record *stored, const struct gr_record *after)
{
    gr_hybrid string = gr_counter_written(after);
    const struct gr_census *rest = &stored->folder->rest;
    if (string == 0 || (rest->is_dated && string >= rest->written))
        return false;
    bool may = string != gr_counter_written(stored);
    for (struct gr_pairs both = {.of_a = stored, .of_b = after}; !may && gr_pairs_next(&both);)
        may = both.a != NULL && gr_counter_written(&both.a->record) >
                                    (both.b == NULL ? 0 : gr_counter_written(&both.b->record));
    return may;
}

// pages-1.
static struct gr_record update_pages(struct gr_node *node, struct gr_keyop *op,
    const struct gr_record *stored, const struct gr_record *after)
{
    struct gr_pages *pages = gr_arena_array(&node->scratch, struct gr_pages, 1);
    *pages = *stored->folder->pages;
    gr_pages_take(pages, &op->key, stored);
    gr_pages_add(pages, &op->key, after);
    if (op->kind == GR_KEYOP_CLEAR && op->step == GR_STEP_HEAD)
        pages->floors = op->floors; // steps-3
    struct gr_record record = with_rows(node, stored, after, GR_ROWS_PAGED);
    ((struct gr_folder *)record.folder)->pages = pages;
    const struct gr_bound *old = stored->folder->rest.bound;
    struct gr_bound bound = old != NULL ? *old : (struct gr_bound){.is_partial = true}; // bound-3
    if (op->bounds && op->step == GR_STEP_PAGES && op->page == 0) {
        op->latch->bounder = op;
        bound.is_partial = true;
        ((struct gr_folder *)record.folder)->rest.written = 0;
    }
    bound.is_partial &= !(op->bounds && op->step == GR_STEP_HEAD && op->latch->bounder == op);
    if (old != NULL && may_uncover_string(stored, after)) {
        op->latch->bounder = NULL;
        op->uncovers = bound.is_partial = true;
    }
    raise_bound(
        node, &node->partition[op->partition], old != NULL || op->bounds ? &bound : NULL, &record);
    return record;
}

// What is stored of the key after the write: all of it if `stored` is complete, else the part.
static struct gr_record lay_out(struct gr_node *node, struct gr_keyop *op,
    const struct gr_record *stored, const struct gr_record *before, const struct gr_record *after)
{
    if (after->folder == NULL)
        return *after;
    if (gr_record_is_paged(stored))
        return op->switches ? gr_write_lay_out(node, &op->key, &GR_RECORD_NOTHING, after)
                            : update_pages(node, op, stored, after);
    if (gr_record_is_part(stored))
        return with_rows(node, stored, after, stored->folder->layout);
    struct gr_record whole = *after;
    if (gr_record_is_part(before)) // replica-10
        whole = gr_folder_splice(&node->scratch, stored, before, after);
    return gr_write_lay_out(node, &op->key, stored, &whole);
}

// ---- the clock -------------------------------------------------------------------------------

// pages-5, term-4. The dot of the keyop itself is learned in any case.
static bool is_learned(const struct gr_keyop *op, const struct gr_siblings *at)
{
    if (gr_actor_is_strict(at->at->dot.actor))
        return false;
    return at->in == NULL || at->at->share || gr_context_covers(&at->of->context, &at->at->dot) ||
           op->step == GR_STEP_ONE_PAGE || op->is_repair;
}

static uint32_t with_row(const struct gr_clock *clock, const struct gr_dot *seen,
    const struct gr_clock_row **row, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        if (gr_actor_compare(row[i]->actor, seen->actor) == 0)
            return count;
    row[count] = gr_clock_row(clock, seen->actor);
    gr_assert(row[count] != NULL || gr_clock_has(clock, seen)); // replica-2
    return count + (row[count] != NULL);
}

// The rows of the actors whose dots a write made seen.
static uint32_t changed_rows(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *incoming, const struct gr_clock_row *const **ret)
{
    const struct gr_clock *clock = &node->partition[op->partition].clock;
    const struct gr_dot *dot = &op->dot;
    const struct gr_clock_row **row =
        gr_arena_array(&node->scratch, const struct gr_clock_row *, clock->count + 1);
    uint32_t count = 0;
    for (struct gr_siblings all = {.of = incoming}; gr_siblings_next(&all);)
        if (is_learned(op, &all))
            count = with_row(clock, &all.at->dot, row, count);
    *ret = row;
    return dot->counter == 0 ? count : with_row(clock, dot, row, count);
}

static bool learn(struct gr_partition *p, const struct gr_dot *dot)
{
    bool learned = gr_clock_add(&p->clock, dot);
    if (learned)
        gr_leftover_moved(p, dot->actor);
    return learned;
}

bool gr_write_learn(
    struct gr_node *node, const struct gr_keyop *op, const struct gr_record *incoming)
{
    const struct gr_dot *dot = &op->dot;
    if (!gr_step_learns(op))
        return false;
    gr_assert(node->store == GR_OK); // it will hold what is learned
    struct gr_partition *p = &node->partition[op->partition];
    gr_assert(!p->dropping || (incoming->count == 0 && dot->counter == 0)); // drop-1
    bool learned = false;
    gr_assert(!gr_record_is_part(incoming)); // folder-3
    for (struct gr_siblings all = {.of = incoming}; gr_siblings_next(&all);)
        if (is_learned(op, &all))
            learned |= learn(p, &all.at->dot);
    if (dot->counter != 0) {
        learned |= learn(p, dot);
        gr_dots_came(node, &op->key, dot);
        if (op->latch->reservations.count > 0)
            gr_gate_on_write(node, op);
    }
    const struct gr_clock_row *row = gr_clock_row(&p->clock, dot->actor);
    if (row != NULL && row->interval_count > 0)
        gr_probe(&node->probes, GR_PROBE_CLOCK_GAP);
    p->hashed &= !learned;
    return learned;
}

// ---- the write -------------------------------------------------------------------------------

// decide-5. A value that is new stands beside another.
static bool is_contested(const struct gr_record *before, const struct gr_record *after)
{
    for (struct gr_siblings all = {.of = after}; gr_siblings_next(&all);) {
        const struct gr_record *row = all.in == NULL ? after : &all.in->record;
        if (row->count == 1 || all.at->share || gr_record_has(before, &all) != NULL)
            continue;
        for (const struct gr_sibling *other = row->sibling; other < row->sibling + row->count;
            other++)
            if (other != all.at && !other->share &&
                ((other->origin.id.number | all.at->origin.id.number) & GR_ORIGIN_CONDITIONAL))
                return true;
    }
    return false;
}

// The Merkle hash of the record, with the elements that a switch drops (steps-5).
static struct gr_sum hash_before(
    struct gr_node *node, const struct gr_keyop *op, const struct gr_record *before)
{
    struct gr_sum hash = gr_tally_hash(node, &op->key, before);
    if (!op->switches || !gr_record_is_part(before))
        return hash;
    struct gr_pages rest = *before->folder->pages;
    gr_pages_take(&rest, &op->key, before);
    return gr_sum_add(hash, rest.sum);
}

// throttle-8. One of the N replicas deletes an expired key, and it may work at twice the clients' pace
// to make up for the time between two sweeps. Repair reads the keys that a replica has, so it too must outpace writes.
static void earn_credit(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_store_write *write, bool has_ttl)
{
    if (write->record == NULL || (op->kind != GR_KEYOP_PUT && op->kind != GR_KEYOP_DELTA))
        return;
    gr_throttle_credit(&node->throttle, GR_WORK_REPAIR, 2 * GR_RECORD_COST);
    if (has_ttl)
        gr_throttle_credit(&node->throttle, GR_WORK_EXPIRY, 2 * GR_RECORD_COST / node->ring->n);
    if (write->leftover > 0)
        gr_throttle_credit(&node->throttle, GR_WORK_STRIP, UINT64_C(2) * GR_RECORD_COST);
    if (node->hint_bytes > 0)
        gr_throttle_credit(
            &node->throttle, GR_WORK_HINTS, GR_RECORD_COST + gr_record_value_bytes(write->record));
}

// changes-1. Housekeeping changes nothing that a client sees. A transaction's write counts even if it is empty.
static bool changes_value(const struct gr_keyop *op, const struct gr_record *before,
    const struct gr_record *after, const struct gr_record *incoming)
{
    if (op->kind == GR_KEYOP_CONVERT || op->kind == GR_KEYOP_RESTRIP || op->kind == GR_KEYOP_TIDY ||
        op->kind == GR_KEYOP_CLEAR || op->kind == GR_KEYOP_EXPIRE)
        return false;
    return op->kind == GR_KEYOP_PUT || op->kind == GR_KEYOP_DELTA || incoming->count > 0 ||
           incoming->folder != NULL || op->switches || gr_record_lacks(after, before);
}

void gr_write_emit(struct gr_node *node, struct gr_keyop *op, const struct gr_record *stored,
    const struct gr_record *before, const struct gr_record *after, const struct gr_record *incoming)
{
    gr_assert(op->latch->holder == op || !GR_RULE(node, NO_LATCH)); // replica-1
    gr_assert(gr_record_complete(after));                           // absence-2
    struct gr_partition *p = &node->partition[op->partition];
    gr_assert(!op->switches || !gr_record_is_part(stored) || gr_record_is_paged(stored)); // steps-5
    before = op->switches ? stored : before;
    bool gone = after->count == 0 && after->folder == NULL &&
                (gr_context_empty(&after->context) || !GR_RULE(node, BARE_DELETE));
    gr_assert(gone || op->kind != GR_KEYOP_DROP || op->step == GR_STEP_PAGES);
    bool left_after = !gone && gr_folder_has_context(after);
    // A swept key may or may not have an index row: its record can be lost, or another write can
    // have removed the row since the scan. So the sweep removes the row, but never relies on it.
    bool left_before =
        gr_folder_has_context(before) || (op->kind == GR_KEYOP_RESTRIP && !left_after);
    gr_assert(op->kind != GR_KEYOP_PUT || op->dot.counter > 0);
    ++node->writes;
    struct gr_key_count counted = gr_keyspace_change(&node->scratch, op->key.bucket, before, after);
    gr_tally_written(node, op, before, after, hash_before(node, op, before),
        gone ? (struct gr_sum){0} : gr_tally_hash(node, &op->key, after), &counted);
    gr_leftover_note_context(node, p, stored, after);
    struct gr_record record = lay_out(node, op, stored, before, after);
    struct gr_store_write write = {
        .number = node->writes,
        .partition = op->partition,
        .key = op->key,
        .record = gone ? NULL : &record,
        .before = stored,
        .anew = op->unreadable,
        .switches = op->switches && gr_record_is_part(stored),
        .counter = gr_holder_counter(node, p),
        .count = p->count,
        .sum = p->sum,
        .leftover = (int)left_after - (int)left_before,
        .sync = gr_keyop_wants_sync(node, op),
    };
    if (gr_step_learns(op))
        write.row_count = changed_rows(node, op, incoming, &write.row);
    struct gr_wall end[2];
    index_expiry(node, before, after, end, &write);
    earn_credit(node, op, &write, end[1].ms != 0);
    if (gone && before->count > 0)
        gr_probe(&node->probes, GR_PROBE_RECORD_GONE);
    if (after->count == 0 && left_after)
        gr_probe(&node->probes, GR_PROBE_RECORD_MARKER);
    if (write.switches) {
        gr_probe(&node->probes, GR_PROBE_GENERATION_SWITCHED);
        gr_cleanup_wake(node, GR_CLEANUP_GARBAGE);
    }
    if (op->switches || op->unreadable || (after->folder == NULL && before->folder != NULL))
        gr_ranks_forget(node, &op->key);
    else if (after->folder != NULL)
        gr_ranks_written(node, &op->key, before, after);
    node->stats.replica_writes++;
    if (after->folder != NULL && gr_value_is_mixed(after) && !gr_value_is_mixed(before))
        node->stats.type_conflicts++;
    if (after->count > 1 || after->folder != NULL)
        node->stats.conditional_conflicts += is_contested(before, after);
    if (before->count == 0 || write.due_add_count > 0)
        gr_tally_mix(node, &op->key, after);
    gr_holder_wrote(node);
    op->latch->version++;
    if (changes_value(op, before, after, incoming))
        gr_changes_note(node, &op->key);
    if (node->waiters.all.count > 0)
        gr_waiters_on_write(node, &op->key, after);
    if (gone)
        gr_cache_remember(node, &op->key, &GR_RECORD_NOTHING);
    else if (GR_RULE(node, OLD_CACHE))
        gr_cache_remember(node, &op->key, &record);
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_WRITE, .write = &write});
}
