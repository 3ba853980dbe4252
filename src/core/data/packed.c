// The compact form in which the record cache keeps a record in memory.
//
//   record   row, element count (2); if there are elements: row layout (1), [generation],
//            elements
//   element  type (1), name size (2), name, row
//   row      counts of siblings, context ranges and context dots (1 each), siblings, dots
//   sibling  flags (1), [dot, origin], [touch], [expiry time], value size (2), [value]
//
// Numbers are in the machine's byte order. These bytes never leave the process.
//
//   packed-1  Reading returns the record that was written. A value that was left out has its size,
//       rounded down to OMITTED_UNIT.
//   packed-2  A partial collection is not packed. A collection or a counter is packed only with its
//       values. A row has at most ROW_ITEMS_MAX siblings and as many context dots.
//
// Owns: nothing.
#include "core/data/packed.h"

#include <string.h>

enum {
    ROW_ITEMS_MAX = 16,
    OMITTED_UNIT = 256,
    ROW_HEAD_BYTES = 3,
    ELEMENT_HEAD_BYTES = 3,
    SIBLING_BYTES_MAX = 1 + sizeof(struct gr_dot) + sizeof(struct gr_origin) + 8 + 8 + 2,
};

enum {
    SAME_WRITE = 1, // its dot and origin are those of the previous sibling
    TOUCHED = 2,
    EXPIRES = 4,
    RENEWED = 8,
    SHARE = 16,
    BARE = 32,
    METADATA = 64,
    DEFAULT_TTL = 128,
};

static_assert(GR_VALUE_BYTES_MAX / OMITTED_UNIT <= UINT16_MAX, "an omitted size fits");

static const struct gr_sibling no_sibling;

// ---- writing ---------------------------------------------------------------------------------

// 0: packed-2.
static size_t row_room(const struct gr_record *row, bool bare)
{
    size_t dots = (size_t)row->context.vv_count + row->context.cloud_count;
    size_t room = ROW_HEAD_BYTES + dots * sizeof(struct gr_dot);
    if (row->count > ROW_ITEMS_MAX || dots > ROW_ITEMS_MAX)
        return 0;
    for (uint32_t i = 0; i < row->count; i++) {
        const struct gr_sibling *sibling = &row->sibling[i];
        if (bare ? sibling->share : sibling->bare || sibling->value.size > UINT16_MAX)
            return 0;
        room += SIBLING_BYTES_MAX + (bare ? 0 : sibling->value.size);
    }
    return room;
}

size_t gr_packed_room(const struct gr_record *record, bool bare)
{
    size_t room = row_room(record, bare);
    uint32_t count = gr_record_elements(record);
    if (room == 0 || (record->folder != NULL && (bare || gr_record_is_part(record))) ||
        count > UINT16_MAX)
        return 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct gr_element *element = &record->folder->element[i];
        size_t row = row_room(&element->record, false);
        if (row == 0 || element->name.size > UINT16_MAX)
            return 0;
        room += ELEMENT_HEAD_BYTES + element->name.size + row;
    }
    return room + 2 + 1 + sizeof(uint64_t);
}

static inline uint8_t *put(uint8_t *to, const void *from, size_t size)
{
    if (size > 0)
        memcpy(to, from, size);
    return to + size;
}

static inline uint8_t *put_size(uint8_t *to, size_t size)
{
    uint16_t number = (uint16_t)size;
    gr_assert(number == size);
    return put(to, &number, sizeof number);
}

static uint8_t *write_row(
    uint8_t *to, const struct gr_record *row, bool bare, const struct gr_sibling **previous)
{
    const struct gr_context *context = &row->context;
    *to++ = (uint8_t)row->count;
    *to++ = (uint8_t)context->vv_count;
    *to++ = (uint8_t)context->cloud_count;
    for (uint32_t i = 0; i < row->count; i++) {
        const struct gr_sibling *at = &row->sibling[i];
        bool same = gr_dot_equal(&at->dot, &(*previous)->dot) &&
                    gr_origin_compare(&at->origin, &(*previous)->origin) == 0;
        *previous = at;
        *to++ = (uint8_t)((same ? SAME_WRITE : 0) | (at->touch != 0 ? TOUCHED : 0) |
                          (at->expires.ms != 0 ? EXPIRES : 0) | (at->renewed ? RENEWED : 0) |
                          (at->is_default_ttl ? DEFAULT_TTL : 0) | (at->share ? SHARE : 0) |
                          (bare ? BARE : 0) | (at->has_metadata ? METADATA : 0));
        if (!same)
            to = put(put(to, &at->dot, sizeof at->dot), &at->origin, sizeof at->origin);
        if (at->touch != 0)
            to = put(to, &at->touch, sizeof at->touch);
        if (at->expires.ms != 0)
            to = put(to, &at->expires, sizeof at->expires);
        if (bare)
            to = put_size(to, (at->value.size + at->omitted) / OMITTED_UNIT);
        else
            to = put(put_size(to, at->value.size), at->value.data, at->value.size);
    }
    to = put(to, context->vv, context->vv_count * sizeof *context->vv);
    return put(to, context->cloud, context->cloud_count * sizeof *context->cloud);
}

size_t gr_packed_write(uint8_t *to, const struct gr_record *record, bool bare)
{
    const struct gr_sibling *previous = &no_sibling;
    uint32_t count = gr_record_elements(record);
    uint8_t *at = put_size(write_row(to, record, bare, &previous), count);
    if (count > 0)
        *at++ = (uint8_t)record->folder->layout;
    if (count > 0 && record->folder->layout != GR_ROWS_INLINE)
        at = put(at, &record->folder->generation, sizeof(uint64_t));
    for (uint32_t i = 0; i < count; i++) {
        const struct gr_element *element = &record->folder->element[i];
        *at++ = (uint8_t)element->type;
        at = put(put_size(at, element->name.size), element->name.data, element->name.size);
        at = write_row(at, &element->record, false, &previous);
    }
    return (size_t)(at - to);
}

// ---- reading ---------------------------------------------------------------------------------

struct unpacker {
    struct gr_arena *arena;
    const uint8_t *at;
    const struct gr_sibling *previous;
    bool copied; // `at` points into the arena
};

static inline void take(struct unpacker *from, void *to, size_t size)
{
    memcpy(to, from->at, size);
    from->at += size;
}

static inline uint16_t take_size(struct unpacker *from)
{
    uint16_t size;
    take(from, &size, sizeof size);
    return size;
}

static inline struct gr_bytes take_bytes(struct unpacker *from, size_t size)
{
    struct gr_bytes bytes = gr_bytes(from->at, size);
    from->at += size;
    return from->copied ? bytes : gr_arena_copy(from->arena, bytes);
}

static inline const struct gr_dot *take_dots(struct unpacker *from, uint32_t count)
{
    if (count == 0)
        return NULL;
    struct gr_dot *dot = gr_arena_array(from->arena, struct gr_dot, count);
    take(from, dot, count * sizeof *dot);
    return dot;
}

static inline void read_sibling(struct unpacker *from, bool bare, struct gr_sibling *ret)
{
    uint8_t flags = *from->at++;
    *ret = (struct gr_sibling){.dot = from->previous->dot,
        .origin = from->previous->origin,
        .renewed = flags & RENEWED,
        .is_default_ttl = flags & DEFAULT_TTL,
        .share = flags & SHARE,
        .has_metadata = flags & METADATA,
        .bare = (flags & BARE) || (bare && !(flags & SHARE))};
    from->previous = ret;
    if (!(flags & SAME_WRITE)) {
        take(from, &ret->dot, sizeof ret->dot);
        take(from, &ret->origin, sizeof ret->origin);
    }
    if (flags & TOUCHED)
        take(from, &ret->touch, sizeof ret->touch);
    if (flags & EXPIRES)
        take(from, &ret->expires, sizeof ret->expires);
    uint32_t size = take_size(from);
    if (!ret->bare) {
        ret->value = take_bytes(from, size);
    } else if (flags & BARE) {
        ret->omitted = size * OMITTED_UNIT;
    } else {
        ret->omitted = size;
        from->at += size;
    }
}

static inline void read_row(struct unpacker *from, bool bare, struct gr_record *ret)
{
    uint32_t count = from->at[0], vv = from->at[1], cloud = from->at[2];
    from->at += ROW_HEAD_BYTES;
    struct gr_sibling *sibling =
        count == 0 ? NULL : gr_arena_array(from->arena, struct gr_sibling, count);
    for (uint32_t i = 0; i < count; i++)
        read_sibling(from, bare, &sibling[i]);
    *ret = (struct gr_record){
        .sibling = sibling, .count = count, .context = {.vv_count = vv, .cloud_count = cloud}};
    ret->context.vv = take_dots(from, vv);
    ret->context.cloud = take_dots(from, cloud);
}

struct gr_record gr_packed_read(struct gr_arena *arena, struct gr_bytes from, bool bare)
{
    struct unpacker unpacker = {arena, from.data, &no_sibling, false};
    struct gr_record record;
    read_row(&unpacker, bare, &record);
    uint32_t count = take_size(&unpacker);
    if (count == 0)
        return record;
    // One copy for all names and values.
    size_t left = (size_t)(from.data + from.size - unpacker.at);
    unpacker.at = gr_arena_copy(arena, gr_bytes(unpacker.at, left)).data;
    unpacker.copied = true;
    struct gr_element *element = gr_arena_array(arena, struct gr_element, count);
    struct gr_folder *folder = gr_arena_array(arena, struct gr_folder, 1);
    *folder = (struct gr_folder){.element = element, .count = count, .layout = *unpacker.at++};
    if (folder->layout != GR_ROWS_INLINE)
        take(&unpacker, &folder->generation, sizeof(uint64_t));
    for (uint32_t i = 0; i < count; i++) {
        element[i].type = *unpacker.at++;
        element[i].name = take_bytes(&unpacker, take_size(&unpacker));
        read_row(&unpacker, false, &element[i].record);
    }
    record.folder = folder;
    return record;
}
