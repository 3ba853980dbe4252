// Executes an increment on an owner, in the step in which it assigns the dot (counter.h; §4.4).
//
// Only peer protocol 8 needs this file. Its nodes send such increments in a DRAW: those with an
// idempotency token (command/old_token.c), and single ones under `w local`. The owner adds the amount
// to its own share and writes the share. The sender then replicates that write.
//
// The sender has read the key at quorum R. The owner uses the merge of that result and its own copy,
// and asks for another read if that part of the key is not enough.
//
// A token is a dot that has been assigned but not yet written. The owner that assigned it executes
// the increment under that dot. An owner whose partition clock has the dot reports that the increment
// was already counted, and writes the shares again so that W replicas back this reply. Any other
// owner cannot tell.
//
// Owns: nothing. Results (struct gr_drawn) are in node->scratch.
#include "core/replica/replica.h"

const struct gr_increment *gr_count_copy(struct gr_arena *arena, const struct gr_increment *count)
{
    if (count == NULL)
        return NULL;
    struct gr_increment *copy = gr_arena_array(arena, struct gr_increment, 1);
    *copy = *count;
    if (count->of_field)
        copy->field = gr_arena_copy(arena, count->field);
    return copy;
}

static enum gr_type type_of(const struct gr_increment *count)
{
    return count->of_field ? GR_TYPE_HASH : GR_TYPE_STRING;
}

static enum gr_err check_ticket(struct gr_node *node, const struct gr_keyop *op, bool *ret_counted)
{
    const struct gr_dot *once = &op->draw.count->once;
    const struct gr_clock *clock = &node->partition[op->partition].clock;
    *ret_counted = false;
    if (once->counter == 0)
        return GR_OK;
    if (gr_clock_base(clock, once->actor) == UINT64_MAX)
        return GR_ERR_OLD_TICKET;
    bool has = gr_clock_has(clock, once);
    *ret_counted = has;
    bool gave = gr_dots_given(node, &op->key, once) != NULL;
    return has || gave ? GR_OK : GR_ERR_NO_TICKET;
}

static void write_again(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *filled, struct gr_drawn *ret)
{
    struct gr_record shares = gr_counter_shares(&node->scratch, filled);
    ret->dot = gr_dot_draw(node, op->partition);
    shares.context = gr_context_make(&node->scratch, NULL, 0, &ret->dot, 1);
    for (uint32_t i = 0; i < shares.count; i++)
        shares.context = gr_context_with(&node->scratch, &shares.context, &shares.sibling[i].dot);
    ret->written = shares;
}

// draft-3. `first`: what the write does before it counts.
static void write_increment(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *seen, const struct gr_record *first, gr_hybrid time,
    struct gr_drawn *ret)
{
    struct gr_arena *arena = &node->scratch;
    const struct gr_increment *count = op->draw.count;
    bool once = count->once.counter != 0, takes;
    struct gr_pen pen = gr_dots_pen(node, op->partition);
    struct gr_record then = gr_record_merge(arena, seen, first);
    const struct gr_record *row = gr_folder_find(&then, type_of(count), count->field);
    bool opens = gr_counter_own(row, &pen) == NULL;
    bool more = once || !gr_record_empty(first) || (pen.over != 0 && row->count > 0);
    ret->dot = once ? count->once : gr_dot_draw(node, op->partition);
    struct gr_dot share = opens && more ? gr_dot_draw(node, op->partition) : ret->dot;
    struct gr_record added = gr_counter_add(arena, row, &pen, &share, time, count->amount, &takes);
    if (added.count > 1)
        gr_probe(&node->probes, GR_PROBE_SHARE_FOLDED);
    added = gr_change_at(arena, type_of(count), count->field, &added);
    ret->written = gr_record_merge(arena, first, &added);
    if (!gr_record_empty(first) || (takes && !count->of_field)) // change-4
        ret->written.context = gr_context_with(arena, &ret->written.context, &ret->dot);
}

// Of a paged key, only the coordinator's read has totals that include the other replicas.
static struct gr_record combine(
    struct gr_node *node, const struct gr_keyop *op, const struct gr_record *own)
{
    const struct gr_record *read = &op->draw.shares;
    bool is_paged = gr_record_is_paged(own) || gr_record_is_paged(read);
    if (!is_paged || gr_record_empty(read))
        return gr_record_merge(&node->scratch, own, read);
    const struct gr_record *base = gr_record_is_paged(own) == gr_record_is_paged(read) ||
                                           !gr_context_includes(&own->context, &read->context)
                                       ? read
                                       : own;
    return gr_change_overlay(&node->scratch, base, base == read ? own : read, &op->scope);
}

enum gr_err gr_count_add(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *filled, struct gr_drawn *ret)
{
    const struct gr_increment *count = op->draw.count;
    gr_assert(count->add != GR_ADD_NOTHING);
    struct gr_record seen = combine(node, op, filled);
    gr_floors_cut(node, op->partition, &op->key, &seen);
    if (node->partition[op->partition].damage != NULL)
        return GR_ERR_LOADING; // dots-4
    if (!gr_horizon_signs(node, &seen.context) ||
        gr_unverified_refuses(node, op, filled, &op->draw.shares))
        return GR_ERR_BUSY;
    if (count->add == GR_ADD_TICKET) {
        ret->dot = gr_dot_draw(node, op->partition);
        return GR_OK;
    }
    bool counted;
    enum gr_err err = check_ticket(node, op, &counted);
    if (err != GR_OK)
        return err;
    struct gr_value value = gr_value_of(&node->scratch, &seen, node->wall);
    if (!count->read || !gr_value_suffices(&seen, &value))
        return GR_ERR_READ_FIRST;
    if (value.type == GR_TYPE_NONE && !gr_change_can_clear(&seen))
        return GR_ERR_PAGED;
    gr_number number;
    err = gr_value_sum(&node->scratch, &seen, &value, count->of_field ? &count->field : NULL,
        counted ? 0 : count->amount, count->add == GR_ADD_WHOLE, &number);
    if (counted) {
        number = err == GR_OK ? number : 0; // it was replaced since
        write_again(node, op, filled, ret);
    } else if (err != GR_OK) {
        return err;
    } else {
        gr_hybrid above = GR_MAX(gr_record_time_max(&seen), gr_record_time_max(filled));
        gr_hybrid time = gr_node_hybrid(node, above);
        struct gr_record first =
            gr_change_begin(&node->scratch, &seen, &value, time, node->config.canary);
        write_increment(node, op, &seen, &first, time, ret);
    }
    char digits[GR_NUMBER_TEXT_BYTES];
    ret->shown = gr_arena_copy(&node->scratch, gr_bytes(digits, gr_number_print(number, digits)));
    return GR_OK;
}
