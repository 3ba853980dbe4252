// Encoding and decoding of RESULT, the answer to a command. The rules of frame.c apply.
//
// Owns nothing.
#include "core/data/pages.h"
#include "wire/peer/frame_command.h"

enum {
    EXISTED = 1 << 0,
    LACKS_OWNERS = 1 << 0, // with GRANTED
    WRITTEN = 1 << 1,
    GRANTED = 1 << 2,
    DISK_FULL = 1 << 3,
    HAS_VERSION = 1 << 3, // with GRANTED
    HAS_TERM = 1 << 1,    // with GRANTED, for an ordinary key
    MORE = 1 << 4,
    KEEPS_VALUE = 1 << 4, // with GRANTED
    DIFFER = 1 << 5,
    DEGRADED = 1 << 6,
    HAS_TIME = 1 << 7,
    // A grant with HAS_TERM
    HAS_MAJORITY = 1 << 0,
    IS_CONFIRMED = 1 << 1,
};

static uint8_t flags_of(const struct gr_result *result)
{
    const struct gr_lock_grant *grant = result->grant;
    uint8_t flags = bit(result->degraded, DEGRADED) | bit(result->time_us != 0, HAS_TIME);
    if (grant == NULL)
        return flags | bit(result->existed, EXISTED) | bit(result->written, WRITTEN) |
               bit(result->disk_full, DISK_FULL) | bit(result->more != NULL, MORE);
    return flags | GRANTED | bit(grant->version != 0, HAS_VERSION) |
           bit(grant->keeps_value, KEEPS_VALUE) | bit(result->replicas_differ, DIFFER) |
           bit(grant->lacks_owners, LACKS_OWNERS) |
           bit(grant->term != 0 && !gr_actor_is_strict(grant->pen.actor), HAS_TERM);
}

GR_FRAME_WRITE(result)
{
    const struct gr_result *result = m->result;
    struct gr_writer *w = out->writer;
    const struct gr_lock_grant *grant = result->grant;
    uint8_t flags = flags_of(result);
    gr_write_u8(w, (uint8_t)result->err);
    gr_write_u8(w, (uint8_t)result->outcome);
    gr_write_u8(w, flags);
    if (result->time_us != 0)
        gr_write_u64(w, (uint64_t)result->time_us);
    if (grant != NULL) {
        gr_write_u64(w, grant->pen.actor.store);
        gr_write_u64(w, grant->pen.actor.run);
        gr_write_varint(w, grant->pen.member);
        gr_write_varint(w, grant->pen.over);
        if (gr_actor_is_strict(grant->pen.actor)) {
            gr_write_u64(w, grant->term);
            gr_write_varint(w, (uint64_t)grant->now.ms);
        } else if (flags & HAS_TERM) {
            gr_write_u64(w, grant->term);
            gr_write_varint(w, grant->kept_bytes);
            gr_write_u8(
                w, bit(grant->has_majority, HAS_MAJORITY) | bit(grant->is_confirmed, IS_CONFIRMED));
        }
        if (flags & HAS_VERSION) {
            gr_write_u64(w, grant->version);
            gr_write_varint(w, grant->age_us);
        }
        gr_field_write_record(out, &grant->state, false);
        return;
    }
    const uint8_t counts[] = {result->acks, result->needed, result->quorum, result->reached,
        result->primaries, result->durable, result->durable_needed};
    gr_write_bytes(w, gr_bytes(counts, sizeof counts));
    write_span(w, result->timeout);
    gr_write_u64(w, (uint64_t)result->integer);
    gr_write_varint(w, (uint64_t)result->expires.ms);
    gr_write_block(w, result->old_value);
    gr_field_spend(out, result->item_count);
    gr_write_varint(w, result->item_count);
    for (uint32_t i = 0; i < result->item_count; i++) {
        gr_write_block(w, result->item[i].name);
        gr_write_block(w, result->item[i].value);
        gr_write_varint(w, result->item[i].rank);
    }
    if (result->more != NULL)
        gr_field_write_section(out, result->more);
}

static const struct gr_lock_grant *read_grant(struct gr_field_in *in, uint8_t flags)
{
    struct gr_lock_grant *grant = gr_arena_new(in->arena, struct gr_lock_grant);
    grant->pen.actor.store = gr_read_u64(&in->reader);
    grant->pen.actor.run = gr_read_u64(&in->reader);
    grant->pen.member = gr_field_read_varint(in, GR_MEMBER_ID_MAX);
    grant->pen.over = gr_field_read_varint(in, UINT32_MAX);
    if (gr_actor_is_strict(grant->pen.actor)) {
        grant->term = read_time(in, true);
        grant->now = read_wall(in);
        grant->has_majority = grant->is_confirmed = true;
        require(in, !(flags & HAS_TERM));
    } else if (flags & HAS_TERM) {
        grant->term = read_time(in, true);
        grant->kept_bytes = (uint32_t)gr_field_read_varint(in, UINT32_MAX);
        uint8_t read = gr_field_read_u8(in, HAS_MAJORITY | IS_CONFIRMED);
        grant->has_majority = read & HAS_MAJORITY;
        grant->is_confirmed = read & IS_CONFIRMED;
    }
    grant->version = read_time(in, flags & HAS_VERSION);
    if (flags & HAS_VERSION)
        grant->age_us = (uint32_t)gr_field_read_varint(in, UINT32_MAX);
    in->parts = true;
    grant->state = gr_field_read_record(in, GR_FIELD_VALUES_ANY);
    grant->keeps_value = flags & KEEPS_VALUE;
    grant->lacks_owners = flags & LACKS_OWNERS;
    require(in, grant->keeps_value ? grant->state.count == 1 && grant->state.folder == NULL
                                   : gr_record_has_needed_values(&grant->state));
    return grant;
}

GR_FRAME_READ(result)
{
    struct gr_result *result = gr_arena_new(in->arena, struct gr_result);
    m->result = result;
    result->err = (enum gr_err)gr_field_read_u8(in, GR_ERR_COUNT - 1);
    result->outcome = (enum gr_outcome)gr_field_read_u8(in, GR_INDETERMINATE);
    require(in, (result->err == GR_OK) == (result->outcome == GR_DONE));
    uint8_t flags = gr_read_u8(&in->reader);
    result->time_us = (int64_t)read_time(in, flags & HAS_TIME);
    result->degraded = flags & DEGRADED;
    require(in, (flags & GRANTED) || !(flags & (DIFFER | HAS_TIME)));
    result->replicas_differ = flags & DIFFER;
    if (flags & GRANTED) {
        require(in, result->err == GR_OK);
        result->grant = read_grant(in, flags);
        return;
    }
    result->existed = flags & EXISTED;
    result->written = flags & WRITTEN;
    result->disk_full = flags & DISK_FULL;
    uint8_t *const counts[] = {&result->acks, &result->needed, &result->quorum, &result->reached,
        &result->primaries, &result->durable, &result->durable_needed};
    for (size_t i = 0; i < GR_COUNT(counts); i++)
        *counts[i] = gr_read_u8(&in->reader);
    result->timeout = read_span(in);
    result->integer = (int64_t)gr_read_u64(&in->reader);
    result->expires = read_wall(in);
    result->old_value = gr_read_block(&in->reader, GR_VALUE_BYTES_MAX);
    result->item_count = gr_field_read_count(in, 1);
    struct gr_item *item = gr_arena_array(in->arena, struct gr_item, result->item_count);
    for (uint32_t i = 0; i < result->item_count; i++) {
        item[i].name = gr_read_block(&in->reader, GR_ELEMENT_NAME_BYTES_MAX);
        item[i].value = gr_read_block(&in->reader, GR_VALUE_BYTES_MAX);
        item[i].rank = gr_read_varint(&in->reader);
    }
    result->item = item;
    result->more = flags & MORE ? gr_field_read_section(in) : NULL;
}
