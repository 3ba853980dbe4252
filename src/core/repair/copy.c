// Bulk copy for partition transfers: a new owner stores a peer's records as is (exchange-7, §4.9).
//
// Partitions have equal, fixed ranges, so moving one means copying it. Records that the new owner
// does not have at all need no comparison, so the peer's pages include their values. But a stored
// record omits the context that its partition clock implies. The copies are therefore buffered
// here, and written in the same batch that joins the peer's clock. If a key is written locally in
// the meantime, or is about to be, its record is merged instead, like any other record that
// differs.
//
//   copy-1  A copy is written only for a key without local history: it has no record, no operation
//       in flight, and no value that this replica has seen and removed.
//   copy-2  Pages with values also carry the keys that this replica has. They are not requested if it has
//       more than twice as many keys as it lacks writes.
//   copy-3  Beyond stage_bytes, and when an exchange fails, the copies are written before the join
//       (replica/staged_copy.c). The runs then become about twice that large, so that few copies are unverified.
//   copy-4  After a page whose keys this replica has nearly all, the next one has no values. That does not apply to
//       the copies of this exchange.
//
//   page -gr_copy_take-> buffered -gr_copy_bring, with the clock join-> written
//                           |--- gr_copy_stage-> staged
//                           '--- overtaken by a local write: offered (offer.c)
//
// Source: §4.9, §6.2. Owns: the copies of an anti-entropy exchange. Limits: exchange_bytes
// of buffered copies. Records that can be neither buffered nor staged are offered.
#include "core/repair/repair.h"

#include <string.h>

// copy-1, but for writes that the exchange has noted.
static bool is_free(struct gr_node *node, struct gr_exchange *x, const struct gr_entry *there)
{
    const struct gr_partition *p = &node->partition[x->partition];
    bool free = node->store == GR_OK && !node->low_space && !p->held && !p->dropping &&
                gr_record_complete(&there->record) && gr_latch_find(node, &there->key) == NULL &&
                !gr_floor_hits(&p->floors, there->key.bucket, &there->record);
    for (struct gr_siblings all = {.of = &there->record}; free && gr_siblings_next(&all);)
        free = !gr_clock_has(&p->clock, &all.at->dot);
    return free;
}

bool gr_copy_pays(const struct gr_node *node, const struct gr_exchange *x)
{
    const struct gr_partition *p = &node->partition[x->partition];
    return gr_clock_horizon(&x->theirs) > gr_clock_horizon(&p->clock) ||
           (uint64_t)p->count / 2 <= gr_clock_lacks(&p->clock, &x->theirs);
}

static bool may_copy(struct gr_node *node, struct gr_exchange *x, const struct gr_entry *there)
{
    if (!x->copies || gr_record_is_part(&there->record) || x->watch.overflow ||
        (x->stages ? !gr_staged_fits(node, &there->record, &x->theirs)
                   : x->copy_arena.bytes >= x->bytes_max))
        return false;
    for (uint32_t i = x->noted; i < x->watch.count; i++)
        if (x->watch.note[i].key.hash == there->key.hash)
            return false;
    return is_free(node, x, there);
}

static void keep(struct gr_exchange *x, const struct gr_entry *there)
{
    gr_assert(x->copies && x->copy_count <= x->copy_capacity);
    if (x->copy_count == x->copy_capacity) {
        x->copy_capacity = GR_MAX(x->copy_capacity * 2, 256);
        struct gr_entry *more = gr_arena_array(&x->copy_arena, struct gr_entry, x->copy_capacity);
        if (x->copy_count > 0)
            memcpy(more, x->copy, x->copy_count * sizeof *more);
        x->copy = more;
    }
    x->copy[x->copy_count++] = (struct gr_entry){.key = gr_key_copy(&x->copy_arena, &there->key),
        .record = gr_record_copy(&x->copy_arena, &there->record, false)};
}

static bool is_buffered(const struct gr_exchange *x, const struct gr_key *key)
{
    for (uint32_t from = 0, end = x->copy_count; from < end;) {
        uint32_t middle = from + (end - from) / 2;
        int order = gr_key_compare(key, &x->copy[middle].key);
        if (order == 0)
            return true;
        if (order < 0)
            end = middle;
        else
            from = middle + 1;
    }
    return false;
}

bool gr_copy_take(struct gr_node *node, struct gr_exchange *x, const struct gr_entry *there)
{
    if (is_buffered(x, &there->key))
        return true;
    if (!may_copy(node, x, there))
        return false;
    if (!x->stages) {
        keep(x, there);
        return true;
    }
    if (x->page_copy_count == 0)
        x->page_copy = gr_arena_array(&node->scratch, struct gr_entry, x->there.count);
    x->page_copy[x->page_copy_count++] = *there;
    return true;
}

void gr_copy_drop_overtaken(struct gr_node *node, struct gr_exchange *x)
{
    if (x->copy_count == 0)
        return;
    struct gr_map written = {0};
    struct gr_map_node *link = gr_arena_array(&node->scratch, struct gr_map_node, x->watch.count);
    for (uint32_t i = 0; i < x->watch.count; i++)
        gr_map_insert(&written, &link[i], x->watch.note[i].key.hash);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < x->copy_count; i++) {
        const struct gr_entry *copy = &x->copy[i];
        if (gr_map_first(&written, copy->key.hash) != NULL || !is_free(node, x, copy))
            gr_watch_note(&x->watch, &copy->key, true);
        else
            x->copy[kept++] = *copy;
    }
    gr_map_deinit(&written);
    x->copy_count = kept;
}

static void bring(struct gr_node *node, const struct gr_exchange *x, struct gr_entry *copies,
    uint32_t count, struct gr_store_write *write)
{
    struct gr_partition *p = &node->partition[write->partition];
    const struct gr_sum none = {0};
    gr_assert(write->number == node->writes); // it is about to be emitted
    gr_assert(write->partition == x->partition && count > 0);
    for (struct gr_entry *copy = copies; copy < copies + count; copy++) {
        gr_spent_look(node, &copy->key, &copy->record);
        if (copy->record.folder != NULL)
            copy->record = gr_write_lay_out(node, &copy->key, &GR_RECORD_NOTHING, &copy->record);
        struct gr_keyop op = {
            .kind = GR_KEYOP_COPY, .key = copy->key, .partition = write->partition, .call = x->id};
        struct gr_key_count counted =
            gr_keyspace_change(&node->scratch, copy->key.bucket, &GR_RECORD_NOTHING, &copy->record);
        gr_tally_written(node, &op, &GR_RECORD_NOTHING, &copy->record, none,
            gr_tally_hash(node, &copy->key, &copy->record), &counted);
        gr_tally_mix(node, &copy->key, &copy->record);
        gr_cache_forget(node, &copy->key); // the entry may say that the key is absent
        gr_leftover_await(p, &copy->record);
    }
    write->copy = copies;
    write->copy_count = count;
    write->count = p->count;
    write->sum = p->sum;
    node->stats.replica_writes += count;
    gr_probe(&node->probes, GR_PROBE_EXCHANGE_COPIED);
}

void gr_copy_bring(struct gr_node *node, struct gr_exchange *x, struct gr_store_write *write)
{
    bring(node, x, x->copy, x->copy_count, write);
}

// Leaves only those copies in the buffer that cannot be staged.
static void take_from_buffer(struct gr_node *node, struct gr_exchange *x)
{
    gr_assert(x->page_copy_count == 0);
    gr_copy_drop_overtaken(node, x);
    x->page_copy = gr_arena_array(&node->scratch, struct gr_entry, x->copy_count);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < x->copy_count; i++) {
        if (gr_staged_fits(node, &x->copy[i].record, &x->theirs))
            x->page_copy[x->page_copy_count++] = x->copy[i];
        else
            x->copy[kept++] = x->copy[i];
    }
    x->copy_count = kept;
}

// copy-3.
void gr_copy_stage(struct gr_node *node, struct gr_exchange *x)
{
    if (!x->stages && x->copies && !x->watch.overflow) {
        x->stages = true;
        take_from_buffer(node, x);
    }
    if (x->page_copy_count == 0)
        return;
    struct gr_store_write write = gr_holder_row(node, x->partition, NULL, 0);
    bring(node, x, x->page_copy, x->page_copy_count, &write);
    gr_staged_add(&node->partition[x->partition], &x->theirs, &write);
    gr_probe(&node->probes, GR_PROBE_COPIES_STAGED);
    x->page_copy_count = 0;
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_WRITE, .write = &write});
    if (x->copy_count == 0)
        gr_copy_forget(x);
}

void gr_copy_forget(struct gr_exchange *x)
{
    gr_arena_deinit(&x->copy_arena);
    x->copy = NULL;
    x->copy_count = x->copy_capacity = 0;
}
