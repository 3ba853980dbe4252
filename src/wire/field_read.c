// Reads the fields that field.c writes (field-1 to field-3).
//
// Owns: nothing. Results are in the arena, or point into the input.
#include "wire/field.h"

#include "core/data/bound.h"
#include "wire/field_marks.h"

#include <string.h>

enum {
    DOT_BYTES_MIN = 2,                                    // a number, a counter
    ROW_BYTES_MIN = 3,                                    // a number, a base, a count
    INTERVAL_BYTES_MIN = 2,                               // two distances
    ORIGIN_BYTES = 17,                                    // time, run, number
    SIBLING_BYTES_MIN = DOT_BYTES_MIN + ORIGIN_BYTES + 3, // touch, expires, value
    ELEMENT_BYTES_MIN = 5,                                // type, name, three counts
};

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

static inline const struct gr_dot *read_dots(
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
    if (in->reader.bad || vv_count + cloud_count == 0)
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
    sibling.is_default_ttl = sibling.touch == DEFAULT_TTL;
    if (sibling.is_default_ttl)
        sibling.touch = gr_read_varint(&in->reader);
    sibling.renewed = sibling.touch == RENEWED;
    sibling.share = sibling.touch == SHARE;
    if (sibling.renewed || sibling.share)
        sibling.touch = gr_read_varint(&in->reader);
    if (sibling.touch > 0 ? sibling.touch < GR_HYBRID_FIRST : sibling.renewed)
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
    uint8_t flags = gr_field_read_u8(in, 2 * CENSUS_WRITTEN - 1);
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
    if (flags & CENSUS_WRITTEN) {
        census->written = gr_read_u64(&in->reader);
        census->is_dated = gr_field_read_u8(in, 1);
    }
    if (!has_more(census) || ((flags & (CENSUS_BOUND | CENSUS_WRITTEN)) && !census->paged))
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
