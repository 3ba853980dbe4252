// The parts that frames, rows and tokens are made of; see field.h for the one idea (actors by
// number) and docs/internals/peer-protocol.md, "Fields", for the bytes.
//
//   field-1  A writer and a reader that are given the same fields in the same order number actors
//       alike.
//   field-2  Memory taken while reading is bounded by items_max and by the bytes of the input: a
//       count is believed only after gr_field_read_count has compared it with both.
//   field-3  What is returned is valid or empty: a bad reader gives empty results, and the caller
//       looks once, at the end.
//
// Owns: gr_field_out owns its actor table (gr_hook_memory); everything read is in the arena or
// borrowed from the input.
#include "wire/field.h"

#include "core/data/bound.h"
#include "wire/field_marks.h"

#include <string.h>

void gr_field_out_init(struct gr_field_out *out, struct gr_writer *writer, uint32_t items_max)
{
    out->writer = writer;
    out->actor = out->few;
    out->place = out->few_place;
    out->actor_count = 0;
    out->actor_capacity = GR_FIELD_ACTORS_FEW;
    out->items_left = items_max;
    memset(out->few_place, 0, sizeof out->few_place);
}

void gr_field_out_deinit(struct gr_field_out *out)
{
    if (out->actor == out->few)
        return;
    gr_hook_memory(out->actor, 0);
    gr_hook_memory(out->place, 0);
}

void gr_field_spend(struct gr_field_out *out, uint32_t count)
{
    if (count > out->items_left) {
        out->items_left = 0;
        out->writer->bad = true;
        return;
    }
    out->items_left -= count;
}

// The place of that actor, or the free place where it belongs. There always is one: the table has
// twice as many places as actors.
static uint32_t *find_place(const struct gr_field_out *out, struct gr_actor actor)
{
    uint32_t mask = 2 * out->actor_capacity - 1;
    uint64_t hash = (actor.store ^ actor.run * 0x9e3779b97f4a7c15) * 0xbf58476d1ce4e5b9;
    for (uint32_t i = (uint32_t)(hash >> 32);; i++) {
        uint32_t *place = &out->place[i & mask];
        if (*place == 0 || gr_actor_compare(out->actor[*place - 1], actor) == 0)
            return place;
    }
}

static void grow(struct gr_field_out *out)
{
    bool few = out->actor == out->few;
    out->actor_capacity *= 2;
    out->actor = gr_hook_memory(few ? NULL : out->actor, out->actor_capacity * sizeof *out->actor);
    size_t bytes = 2 * (size_t)out->actor_capacity * sizeof *out->place;
    out->place = gr_hook_memory(few ? NULL : out->place, bytes);
    if (few)
        memcpy(out->actor, out->few, sizeof out->few);
    memset(out->place, 0, bytes);
    for (uint32_t i = 0; i < out->actor_count; i++)
        *find_place(out, out->actor[i]) = i + 1;
}

static void write_actor(struct gr_field_out *out, struct gr_actor actor)
{
    if (out->writer->bad) // over its maximum already: do not let the table grow for nothing
        return;
    if (out->actor_count == out->actor_capacity)
        grow(out);
    uint32_t *place = find_place(out, actor);
    if (*place != 0) {
        gr_write_varint(out->writer, *place - 1);
        return;
    }
    gr_field_spend(out, 1);
    gr_write_varint(out->writer, out->actor_count);
    gr_write_u64(out->writer, actor.store);
    gr_write_u64(out->writer, actor.run);
    out->actor[out->actor_count] = actor;
    *place = ++out->actor_count;
}

static void write_dot(struct gr_field_out *out, const struct gr_dot *dot)
{
    gr_assert(dot->counter > 0 && dot->counter <= GR_COUNTER_MAX);
    write_actor(out, dot->actor);
    gr_write_varint(out->writer, dot->counter);
}

void gr_field_write_dot(struct gr_field_out *out, const struct gr_dot *dot)
{
    gr_field_spend(out, 1);
    write_dot(out, dot);
}

static inline void write_dots(struct gr_field_out *out, const struct gr_dot *dot, uint32_t count)
{
    gr_field_spend(out, count);
    gr_write_varint(out->writer, count);
    for (uint32_t i = 0; i < count && !out->writer->bad; i++)
        write_dot(out, &dot[i]);
}

void gr_field_write_context(struct gr_field_out *out, const struct gr_context *context)
{
    if (gr_context_empty(context)) { // as most are
        gr_write_u16(out->writer, 0);
        return;
    }
    write_dots(out, context->vv, context->vv_count);
    write_dots(out, context->cloud, context->cloud_count);
}

void gr_field_write_clock(struct gr_field_out *out, const struct gr_clock *clock)
{
    gr_field_spend(out, clock->count);
    gr_write_varint(out->writer, clock->count);
    for (uint32_t i = 0; i < clock->count && !out->writer->bad; i++) {
        const struct gr_clock_row *row = &clock->row[i];
        write_actor(out, row->actor);
        gr_write_varint(out->writer, row->base);
        gr_field_spend(out, row->interval_count);
        gr_write_varint(out->writer, row->interval_count);
        uint64_t last = row->base;
        for (uint32_t k = 0; k < row->interval_count && !out->writer->bad; k++) {
            gr_write_varint(out->writer, row->interval[k].first - last);
            gr_write_varint(out->writer, row->interval[k].last - row->interval[k].first);
            last = row->interval[k].last;
        }
        gr_assert(last > 0 && last <= GR_COUNTER_MAX);
    }
}

void gr_field_write_origin(struct gr_field_out *out, const struct gr_origin *origin)
{
    gr_write_u64(out->writer, origin->time);
    gr_write_u64(out->writer, origin->id.run);
    gr_write_varint(out->writer, origin->id.number);
}

void gr_field_write_key(struct gr_field_out *out, const struct gr_key *key)
{
    gr_assert(key->bucket.size > 0 && key->bucket.size <= GR_BUCKET_BYTES_MAX);
    gr_assert(key->key.size > 0 && key->key.size <= GR_KEY_BYTES_MAX);
    gr_write_block(out->writer, key->bucket);
    gr_write_block(out->writer, key->key);
}

static void write_siblings(struct gr_field_out *out, const struct gr_record *record, bool bare)
{
    gr_field_spend(out, record->count);
    gr_write_varint(out->writer, record->count);
    for (uint32_t i = 0; i < record->count && !out->writer->bad; i++) {
        const struct gr_sibling *sibling = &record->sibling[i];
        write_dot(out, &sibling->dot);
        gr_field_write_origin(out, &sibling->origin);
        if (sibling->is_default_ttl)
            gr_write_varint(out->writer, DEFAULT_TTL);
        if (sibling->renewed || sibling->share)
            gr_write_varint(out->writer, sibling->share ? SHARE : RENEWED);
        gr_write_varint(out->writer, sibling->touch);
        gr_write_varint(out->writer, (uint64_t)sibling->expires.ms);
        // 0 says "bare"; a value of n bytes says n + 1.
        if ((bare && !sibling->share) || sibling->bare) {
            gr_write_varint(out->writer, 0);
        } else if (sibling->has_metadata) {
            gr_write_varint(out->writer, WITH_METADATA);
            gr_write_block(out->writer, sibling->value);
        } else {
            gr_assert(sibling->value.size <= GR_VALUE_BYTES_MAX);
            gr_write_varint(out->writer, sibling->value.size + 1);
            gr_write_bytes(out->writer, sibling->value);
        }
    }
    gr_field_write_context(out, &record->context);
}

static void write_census(struct gr_writer *out, const struct gr_census *census)
{
    gr_write_varint(out, census->rows);
    if (census->rows == 0)
        return;
    gr_write_varint(out, census->count[GR_TYPE_HASH]);
    gr_write_varint(out, census->count[GR_TYPE_SET]);
    gr_write_varint(out, census->contexts);
    gr_write_varint(out, census->bytes);
    gr_write_u64(out, census->digest);
}

static void write_position(struct gr_writer *out, const struct gr_position *position)
{
    gr_write_u64(out, position->rank);
    gr_write_block(out, position->name);
}

static void write_bound(struct gr_field_out *out, const struct gr_bound *bound)
{
    write_dots(out, bound->dots.vv, bound->dots.vv_count);
    gr_write_u8(out->writer, bound->is_partial);
    gr_write_u8(out->writer, bound->holders);
    if (bound->holders != GR_HOLDERS_ONE)
        return;
    gr_write_varint(out->writer, bound->member);
    write_actor(out, bound->latest);
    gr_write_varint(out->writer, bound->earlier);
}

static void write_more(struct gr_field_out *fields, const struct gr_census *census)
{
    struct gr_writer *out = fields->writer;
    const struct gr_window *window = census->window;
    const struct gr_bound *bound = census->paged ? census->bound : NULL;
    bool has_written = census->paged && (census->is_dated || bound != NULL);
    gr_write_u8(
        out, (uint8_t)((census->paged ? CENSUS_PAGED : 0) | (window != NULL ? CENSUS_WINDOW : 0) |
                       (window != NULL && window->more ? CENSUS_MORE : 0) |
                       (bound != NULL ? CENSUS_BOUND : 0) | (has_written ? CENSUS_WRITTEN : 0)));
    for (int type = GR_TYPE_ZSET; type < GR_TYPE_COUNT; type++)
        gr_write_varint(out, census->count[type]);
    gr_write_u64(out, census->not_low);
    gr_write_u64(out, census->high);
    if (window != NULL)
        gr_write_varint(out, window->passed);
    if (window != NULL && window->more)
        write_position(out, &window->last);
    if (bound != NULL)
        write_bound(fields, bound);
    if (has_written) {
        gr_write_u64(out, census->written);
        gr_write_u8(out, census->is_dated);
    }
}

void gr_field_write_record(struct gr_field_out *out, const struct gr_record *record, bool bare)
{
    const struct gr_folder *folder = record->folder;
    bool more = folder != NULL && has_more(&folder->rest);
    if (folder != NULL)
        gr_write_varint(out->writer, more ? FOLDER_MORE : FOLDER);
    write_siblings(out, record, bare);
    if (folder == NULL)
        return;
    write_census(out->writer, &folder->rest);
    if (more)
        write_more(out, &folder->rest);
    gr_field_spend(out, folder->count);
    gr_write_varint(out->writer, folder->count);
    for (uint32_t i = 0; i < folder->count && !out->writer->bad; i++) {
        gr_assert(folder->element[i].name.size <= GR_ELEMENT_NAME_BYTES_MAX);
        gr_write_u8(out->writer, (uint8_t)folder->element[i].type);
        gr_write_block(out->writer, folder->element[i].name);
        write_siblings(out, &folder->element[i].record, bare);
    }
}

void gr_field_write_section(struct gr_field_out *out, const struct gr_section *section)
{
    struct gr_writer *w = out->writer;
    gr_write_u8(w, section->order);
    gr_write_u8(w, section->reverse);
    gr_write_u8(w, section->inverts);
    write_position(w, &section->from);
    write_position(w, &section->to);
    gr_write_varint(w, (uint64_t)section->start);
    gr_write_varint(w, (uint64_t)section->stop);
    gr_write_varint(w, section->limit);
}

void gr_field_write_scope(struct gr_field_out *out, const struct gr_scope *scope)
{
    uint8_t flags = scope->flags & SCOPE_FLAGS;
    bool more = scope->section != NULL || flags != 0 || (scope->all && scope->count > 0);
    if (more) {
        gr_write_u8(out->writer, SCOPE_MORE);
        gr_write_u8(out->writer, (uint8_t)(flags | (scope->all ? SCOPE_ALL : 0) |
                                           (scope->section != NULL ? SCOPE_SECTION : 0)));
        gr_write_u8(out->writer, scope->type);
    } else {
        gr_write_u8(out->writer, scope->all          ? GR_TYPE_NONE
                                 : scope->count == 0 ? GR_TYPE_END
                                                     : scope->type);
    }
    if (scope->section != NULL)
        gr_field_write_section(out, scope->section);
    if (!more && scope->count == 0)
        return;
    gr_field_spend(out, scope->count);
    gr_write_varint(out->writer, scope->count);
    for (uint32_t i = 0; i < scope->count; i++)
        gr_write_block(out->writer, scope->name[i]);
}
