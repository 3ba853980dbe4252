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

#include <string.h>

enum {
    DOT_BYTES_MIN = 2,                                    // a number, a counter
    ROW_BYTES_MIN = 3,                                    // a number, a base, a count
    INTERVAL_BYTES_MIN = 2,                               // two distances
    ORIGIN_BYTES = 17,                                    // time, run, number
    SIBLING_BYTES_MIN = DOT_BYTES_MIN + ORIGIN_BYTES + 3, // touch, expires, value
    ACTORS_FIRST = 16,
    ELEMENT_BYTES_MIN = 5,    // type, name, three counts
    FOLDER = (1 << 21) - 1,   // no record has so many siblings: it says that elements follow them
    FOLDER_MORE = FOLDER - 1, // the same, with a census that release 0.2.0 cannot read
    CENSUS_PAGED = 1,
    CENSUS_WINDOW = 2,
    CENSUS_MORE = 4,
    CENSUS_BOUND = 8, // since peer protocol 7 and data format 5
    SCOPE_MORE = 128, // in place of a scope's type: a scope that release 0.2.0 cannot read
    SCOPE_FLAGS = GR_SCOPE_CLOCK | GR_SCOPE_SUMMARY | GR_SCOPE_UNSKIPPED | GR_SCOPE_PAGES,
    SCOPE_ALL = 8,
    SCOPE_SECTION = 16,
    // No touch is of these times. They say that one follows:
    RENEWED = 1, // made since the write
    SHARE = 2,   // or none, and what was counted
    // In place of a value's size. The size of the value with its metadata follows.
    WITH_METADATA = GR_VALUE_BYTES_MAX + 2,
};
_Static_assert((int)SHARE < (int)GR_HYBRID_FIRST, "a time is no mark");

// ---- writing -------------------------------------------------------------------------------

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

static void write_dots(struct gr_field_out *out, const struct gr_dot *dot, uint32_t count)
{
    gr_field_spend(out, count);
    gr_write_varint(out->writer, count);
    for (uint32_t i = 0; i < count && !out->writer->bad; i++)
        write_dot(out, &dot[i]);
}

void gr_field_write_context(struct gr_field_out *out, const struct gr_context *context)
{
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

static bool has_more(const struct gr_census *census)
{
    return census->rows > 0 &&
           (census->paged || census->window != NULL ||
               gr_census_live(census) > census->count[GR_TYPE_HASH] + census->count[GR_TYPE_SET]);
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
    gr_write_u8(
        out, (uint8_t)((census->paged ? CENSUS_PAGED : 0) | (window != NULL ? CENSUS_WINDOW : 0) |
                       (window != NULL && window->more ? CENSUS_MORE : 0) |
                       (bound != NULL ? CENSUS_BOUND : 0)));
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

// ---- reading -------------------------------------------------------------------------------

void gr_field_in_init(
    struct gr_field_in *in, struct gr_bytes bytes, struct gr_arena *arena, uint32_t items_max)
{
    gr_assert(bytes.size > 0);
    *in = (struct gr_field_in){
        .reader = gr_reader_of(bytes),
        .arena = arena,
        .items_left = items_max,
    };
}

static bool spend(struct gr_field_in *in, uint64_t count)
{
    if (in->reader.bad || count > in->items_left) {
        gr_reader_fail(&in->reader);
        return false;
    }
    in->items_left -= (uint32_t)count;
    return true;
}

uint32_t gr_field_read_count(struct gr_field_in *in, size_t bytes_min)
{
    uint64_t count = gr_field_read_varint(in, gr_reader_left(&in->reader) / bytes_min);
    return spend(in, count) ? (uint32_t)count : 0;
}

static struct gr_actor read_actor(struct gr_field_in *in)
{
    uint64_t number = gr_field_read_varint(in, in->actor_count);
    if (in->reader.bad)
        return (struct gr_actor){0};
    if (number < in->actor_count)
        return in->actor[number];
    struct gr_actor actor = {
        .store = gr_read_u64(&in->reader),
        .run = gr_read_u64(&in->reader),
    };
    if (!spend(in, 1))
        return (struct gr_actor){0};
    if (in->actor_count == in->actor_capacity) {
        in->actor_capacity = GR_MAX(2 * in->actor_capacity, ACTORS_FIRST);
        struct gr_actor *more = gr_arena_array(in->arena, struct gr_actor, in->actor_capacity);
        if (in->actor_count > 0)
            memcpy(more, in->actor, in->actor_count * sizeof *more);
        in->actor = more;
    }
    in->actor[in->actor_count++] = actor;
    return actor;
}

static struct gr_dot read_dot(struct gr_field_in *in)
{
    struct gr_actor actor = read_actor(in);
    uint64_t counter = gr_field_read_varint(in, GR_COUNTER_MAX);
    if (counter == 0) {
        gr_reader_fail(&in->reader);
        return (struct gr_dot){0};
    }
    return (struct gr_dot){actor, counter};
}

// One that names a write: the horizon has made none.
static struct gr_dot read_dot_of_write(struct gr_field_in *in)
{
    struct gr_dot dot = read_dot(in);
    if (gr_actor_is_horizon(dot.actor))
        gr_reader_fail(&in->reader);
    return dot;
}

struct gr_dot gr_field_read_dot(struct gr_field_in *in)
{
    return spend(in, 1) ? read_dot_of_write(in) : (struct gr_dot){0};
}

static const struct gr_dot *read_dots(
    struct gr_field_in *in, struct gr_dot (*read)(struct gr_field_in *in), uint32_t *ret_count)
{
    uint32_t count = gr_field_read_count(in, DOT_BYTES_MIN);
    struct gr_dot *dot = count > 0 ? gr_arena_array(in->arena, struct gr_dot, count) : NULL;
    for (uint32_t i = 0; i < count && !in->reader.bad; i++)
        dot[i] = read(in);
    *ret_count = count;
    return dot;
}

struct gr_context gr_field_read_context(struct gr_field_in *in)
{
    uint32_t vv_count, cloud_count;
    const struct gr_dot *vv = read_dots(in, read_dot, &vv_count);
    const struct gr_dot *cloud = read_dots(in, read_dot_of_write, &cloud_count);
    if (in->reader.bad)
        return GR_CONTEXT_NOTHING;
    return gr_context_make(in->arena, vv, vv_count, cloud, cloud_count);
}

// The distance from `last` to what follows: bad when that passes the largest counter.
static uint64_t read_step(struct gr_field_in *in, uint64_t last, uint64_t min)
{
    uint64_t step = gr_field_read_varint(in, GR_COUNTER_MAX - last);
    if (step < min)
        gr_reader_fail(&in->reader);
    return last + step;
}

static struct gr_clock_row read_row(struct gr_field_in *in)
{
    struct gr_clock_row row = {.actor = read_actor(in)};
    uint64_t last = row.base = gr_field_read_varint(in, GR_COUNTER_MAX);
    row.interval_count = row.interval_capacity = gr_field_read_count(in, INTERVAL_BYTES_MIN);
    if (row.interval_count > 0)
        row.interval = gr_arena_array(in->arena, struct gr_interval, row.interval_count);
    for (uint32_t i = 0; i < row.interval_count && !in->reader.bad; i++) {
        row.interval[i].first = read_step(in, last, 2); // 1 would touch what went before
        row.interval[i].last = last = read_step(in, row.interval[i].first, 0);
    }
    if (last == 0 || (gr_actor_is_horizon(row.actor) && row.interval_count > 0))
        gr_reader_fail(&in->reader);
    return row;
}

struct gr_clock gr_field_read_clock(struct gr_field_in *in)
{
    struct gr_clock clock = {.count = gr_field_read_count(in, ROW_BYTES_MIN)};
    clock.capacity = clock.count;
    if (clock.count > 0)
        clock.row = gr_arena_array(in->arena, struct gr_clock_row, clock.count);
    for (uint32_t i = 0; i < clock.count && !in->reader.bad; i++) {
        clock.row[i] = read_row(in);
        if (i > 0 && gr_actor_compare(clock.row[i - 1].actor, clock.row[i].actor) >= 0)
            gr_reader_fail(&in->reader);
    }
    return in->reader.bad ? (struct gr_clock){0} : clock;
}

struct gr_origin gr_field_read_origin(struct gr_field_in *in)
{
    struct gr_origin origin = {.time = gr_read_u64(&in->reader)};
    origin.id.run = gr_read_u64(&in->reader);
    origin.id.number = gr_read_varint(&in->reader);
    return origin;
}

struct gr_key gr_field_read_key(struct gr_field_in *in)
{
    struct gr_bytes bucket = gr_read_block(&in->reader, GR_BUCKET_BYTES_MAX);
    struct gr_bytes key = gr_read_block(&in->reader, GR_KEY_BYTES_MAX);
    if (bucket.size == 0 || key.size == 0)
        gr_reader_fail(&in->reader);
    return in->reader.bad ? (struct gr_key){0} : gr_key_make(bucket, key);
}

struct gr_bytes gr_field_read_with_metadata(struct gr_field_in *in)
{
    struct gr_bytes stored = gr_read_block(
        &in->reader, GR_VALUE_BYTES_MAX + GR_METADATA_BYTES_MAX + GR_METADATA_SIZE_BYTES);
    size_t end = stored.size - GR_MIN(stored.size, (size_t)GR_METADATA_SIZE_BYTES);
    size_t size = end == 0 ? 0 : stored.data[end] | (size_t)stored.data[end + 1] << 8;
    if (size == 0 || size > GR_MIN(end, (size_t)GR_METADATA_BYTES_MAX) ||
        end - size > GR_VALUE_BYTES_MAX)
        gr_reader_fail(&in->reader);
    return stored;
}

static struct gr_sibling read_sibling(struct gr_field_in *in, enum gr_field_values values)
{
    struct gr_sibling sibling = {.dot = read_dot_of_write(in)};
    sibling.origin = gr_field_read_origin(in);
    sibling.touch = gr_read_varint(&in->reader);
    sibling.renewed = sibling.touch == RENEWED;
    sibling.share = sibling.touch == SHARE;
    if (sibling.renewed || sibling.share)
        sibling.touch = gr_read_varint(&in->reader);
    if (sibling.touch > 0 ? sibling.touch <= SHARE : sibling.renewed)
        gr_reader_fail(&in->reader);
    sibling.expires.ms = (int64_t)gr_read_varint(&in->reader);
    uint64_t size = gr_field_read_varint(in, WITH_METADATA);
    sibling.bare = size == 0;
    sibling.has_metadata = size == WITH_METADATA;
    if (sibling.has_metadata)
        sibling.value = gr_field_read_with_metadata(in);
    else if (size > 0)
        sibling.value = gr_read_bytes(&in->reader, (size_t)size - 1);
    if (sibling.share) {
        if (size != GR_SHARE_BYTES + 1)
            gr_reader_fail(&in->reader);
        return sibling;
    }
    if (values == GR_FIELD_VALUES_NONE ? !sibling.bare
                                       : sibling.bare && values != GR_FIELD_VALUES_ANY)
        gr_reader_fail(&in->reader);
    if (values == GR_FIELD_VALUES_SKIP) {
        sibling.bare = true;
        sibling.omitted = (uint32_t)sibling.value.size;
        sibling.value = gr_bytes(NULL, 0);
    }
    return sibling;
}

static struct gr_record read_siblings(struct gr_field_in *in, enum gr_field_values values)
{
    uint32_t count = gr_field_read_count(in, SIBLING_BYTES_MIN);
    struct gr_sibling *sibling =
        count > 0 ? gr_arena_array(in->arena, struct gr_sibling, count) : NULL;
    for (uint32_t i = 0; i < count && !in->reader.bad; i++) {
        sibling[i] = read_sibling(in, values);
        if (i > 0 && gr_dot_compare(&sibling[i - 1].dot, &sibling[i].dot) >= 0)
            gr_reader_fail(&in->reader);
    }
    struct gr_context context = gr_field_read_context(in);
    if (in->reader.bad)
        return GR_RECORD_NOTHING;
    return (struct gr_record){.sibling = sibling, .count = count, .context = context};
}

static struct gr_census read_census(struct gr_field_in *in)
{
    struct gr_census census = {
        .rows = (uint32_t)gr_field_read_varint(in, in->parts ? INT32_MAX : 0)};
    if (census.rows == 0)
        return census;
    census.count[GR_TYPE_HASH] = (uint32_t)gr_field_read_varint(in, INT32_MAX);
    census.count[GR_TYPE_SET] = (uint32_t)gr_field_read_varint(in, INT32_MAX);
    census.contexts = (uint32_t)gr_field_read_varint(in, INT32_MAX);
    census.bytes = gr_field_read_varint(in, INT64_MAX);
    census.digest = gr_read_u64(&in->reader);
    return census;
}

// A bound may be the position after the longest name.
static struct gr_position read_position(struct gr_field_in *in)
{
    struct gr_position position = {.rank = gr_read_u64(&in->reader)};
    position.name = gr_read_block(&in->reader, GR_ELEMENT_NAME_BYTES_MAX + 1);
    return position;
}

static const struct gr_bound *read_bound(struct gr_field_in *in)
{
    struct gr_bound *bound = gr_arena_new(in->arena, struct gr_bound);
    uint32_t count;
    const struct gr_dot *dot = read_dots(in, read_dot, &count);
    if (!in->reader.bad)
        bound->dots = gr_context_make(in->arena, dot, count, NULL, 0);
    bound->is_partial = gr_field_read_u8(in, 1);
    bound->holders = gr_field_read_u8(in, GR_HOLDERS_MANY);
    if (bound->holders != GR_HOLDERS_ONE)
        return bound;
    bound->member = gr_read_varint(&in->reader);
    bound->latest = read_actor(in);
    bound->earlier = gr_read_varint(&in->reader);
    return bound;
}

static void read_more(struct gr_field_in *in, struct gr_census *census)
{
    uint8_t flags = gr_field_read_u8(in, 2 * CENSUS_BOUND - 1);
    census->paged = flags & CENSUS_PAGED;
    for (int type = GR_TYPE_ZSET; type < GR_TYPE_COUNT; type++)
        census->count[type] = (uint32_t)gr_field_read_varint(in, INT32_MAX);
    census->not_low = gr_read_u64(&in->reader);
    census->high = gr_read_u64(&in->reader);
    if (flags & CENSUS_WINDOW) {
        struct gr_window *window = gr_arena_new(in->arena, struct gr_window);
        window->passed = (uint32_t)gr_field_read_varint(in, INT32_MAX);
        window->more = flags & CENSUS_MORE;
        window->last = window->more ? read_position(in) : window->last;
        census->window = window;
    }
    census->bound = flags & CENSUS_BOUND ? read_bound(in) : NULL;
    if (!has_more(census) || (census->bound != NULL && !census->paged))
        gr_reader_fail(&in->reader);
}

struct gr_record gr_field_read_record(struct gr_field_in *in, enum gr_field_values values)
{
    struct gr_reader ahead = in->reader;
    uint64_t mark = gr_read_varint(&ahead);
    if (mark != FOLDER && mark != FOLDER_MORE)
        return read_siblings(in, values);
    in->reader = ahead;
    struct gr_record record = read_siblings(in, values);
    struct gr_census rest = read_census(in);
    if (mark == FOLDER_MORE)
        read_more(in, &rest);
    uint32_t count = gr_field_read_count(in, ELEMENT_BYTES_MIN);
    struct gr_element *element = gr_arena_array(in->arena, struct gr_element, count);
    for (uint32_t i = 0; i < count && !in->reader.bad; i++) {
        enum gr_type type = element[i].type = (enum gr_type)gr_field_read_u8(in, GR_TYPE_COUNT - 1);
        element[i].name =
            gr_read_block(&in->reader, type == GR_TYPE_END ? 0 : GR_ELEMENT_NAME_BYTES_MAX);
        element[i].record = read_siblings(in, values);
        if (!gr_type_has_rows(type) || gr_record_empty(&element[i].record) ||
            (i > 0 && gr_element_compare(&element[i - 1], &element[i]) >= 0))
            gr_reader_fail(&in->reader);
    }
    if (count == 0 && rest.rows == 0)
        gr_reader_fail(&in->reader);
    if (in->reader.bad)
        return GR_RECORD_NOTHING;
    record.folder = gr_folder_make(in->arena, element, count, &rest);
    return record;
}

const struct gr_section *gr_field_read_section(struct gr_field_in *in)
{
    struct gr_section *section = gr_arena_new(in->arena, struct gr_section);
    section->order = gr_field_read_u8(in, GR_ORDER_ROWS);
    bool by_place = section->order == GR_ORDER_PLACE || section->order == GR_ORDER_ROWS;
    section->reverse = gr_field_read_u8(in, !by_place);
    section->inverts = gr_field_read_u8(in, !by_place);
    section->from = read_position(in);
    section->to = read_position(in);
    section->start = (int64_t)gr_read_varint(&in->reader);
    section->stop = (int64_t)gr_read_varint(&in->reader);
    section->limit = (uint32_t)gr_field_read_varint(in, GR_BATCH_ELEMENTS);
    if (section->limit == 0 ||
        (by_place && (section->from.rank > section->to.rank || section->to.rank > 2 * GR_PLACES ||
                         section->from.name.size + section->to.name.size > 0)))
        gr_reader_fail(&in->reader);
    return section;
}

// Names and a section need a collection type, and ranks an ordered one.
static bool fits_type(const struct gr_scope *scope)
{
    if (scope->section != NULL && !gr_scope_selects(scope))
        return scope->count == 0;
    if (scope->section != NULL && scope->section->order != GR_ORDER_PLACE)
        return gr_collections[scope->type].is_ordered;
    return (scope->count == 0 && scope->section == NULL) || gr_type_is_collection(scope->type);
}

struct gr_scope gr_field_read_scope(struct gr_field_in *in)
{
    uint8_t type = gr_field_read_u8(in, SCOPE_MORE), flags = 0;
    if (type <= GR_TYPE_END)
        return (struct gr_scope){.all = type == GR_TYPE_NONE};
    if (type == SCOPE_MORE) {
        flags = gr_read_u8(&in->reader);
        if (flags & ~(SCOPE_FLAGS | SCOPE_ALL | SCOPE_SECTION))
            gr_reader_fail(&in->reader);
        type = gr_read_u8(&in->reader);
    }
    struct gr_scope scope = {.type = type, .all = flags & SCOPE_ALL, .flags = flags & SCOPE_FLAGS};
    scope.section = flags & SCOPE_SECTION ? gr_field_read_section(in) : NULL;
    scope.count = gr_field_read_count(in, 1);
    struct gr_bytes *name = gr_arena_array(in->arena, struct gr_bytes, scope.count);
    for (uint32_t i = 0; i < scope.count && !in->reader.bad; i++) {
        name[i] = gr_read_block(&in->reader, GR_ELEMENT_NAME_BYTES_MAX);
        if (i > 0 && gr_bytes_compare(name[i - 1], name[i]) >= 0)
            gr_reader_fail(&in->reader);
    }
    scope.name = name;
    if (type >= GR_TYPE_COUNT || !fits_type(&scope))
        gr_reader_fail(&in->reader);
    return in->reader.bad ? (struct gr_scope){0} : scope;
}
