// Records: the siblings of one key, their exact merge, and the views derived from them (§4.4).
//
// A record is a set of siblings, each identified by its dot, and a context: the set of dots that
// the key has seen. A merge keeps a sibling if the other record also has it, or has never seen it.
// If the other record has seen the dot but does not have the sibling, the sibling was replaced.
//
// A TTL update (`touch`: EXPIRE, PERSIST, GETEX) changes the expiry time of a value and nothing
// else. It is sent as the same value, with the same dot and the new expiry. A replica that has seen
// the value replaced or deleted therefore discards it, regardless of which node updated the TTL.
//
// Each replica has a partition clock, the set of all dots that it has seen in the partition. The
// base of that clock is each actor's gap-free prefix. Dots in the base need not be stored with
// every record: "strip" removes them from the context on write, and "fill" adds them back on read.
// In the steady state a record stores only the dots of its siblings, and a deleted key stores
// nothing.
//
//   record-1  Siblings are sorted by dot, and no dot occurs twice.
//   record-2  On filled records, merge is associative, commutative and idempotent.
//   record-3  fill(strip(x, clock), clock) covers exactly the dots that x or the clock's base
//       covers.
//   record-4  A view, such as the choice of a winner among siblings, never changes a record.
//   record-5  A value keeps its dot for its whole lifetime. Its expiry time is that of the latest
//       known TTL update.
//   record-6  The part of a context beyond the base is stored as single dots, not as a range. A
//       range starts at counter 1, so it would still claim the dots of the base after corruption
//       has invalidated the base (damage.c). single_dots lists the exceptions.
//
// Owns: nothing. Results live in the caller's arena and borrow values from the inputs.
#include "core/data/record.h"

#include "core/data/counter.h"
#include "core/data/folder.h"

enum { SINGLE_DOTS_MAX = 32 };

int gr_origin_compare(const struct gr_origin *a, const struct gr_origin *b)
{
    if (a->time != b->time)
        return a->time < b->time ? -1 : 1;
    if (a->id.run != b->id.run)
        return a->id.run < b->id.run ? -1 : 1;
    return a->id.number < b->id.number ? -1 : a->id.number > b->id.number;
}

// By touch, then by end, of which never is the last.
static int end_compare(const struct gr_sibling *a, const struct gr_sibling *b)
{
    if (a->touch != b->touch)
        return a->touch < b->touch ? -1 : 1;
    int64_t a_ms = a->expires.ms != 0 ? a->expires.ms : INT64_MAX;
    int64_t b_ms = b->expires.ms != 0 ? b->expires.ms : INT64_MAX;
    return a_ms < b_ms ? -1 : a_ms > b_ms;
}

bool gr_sibling_same(const struct gr_sibling *a, const struct gr_sibling *b)
{
    return gr_dot_equal(&a->dot, &b->dot) && end_compare(a, b) == 0 &&
           (!a->share || (a->origin.time == b->origin.time && gr_bytes_equal(a->value, b->value)));
}

// record-5. One dot is one write: both sides show the same value, but one may be without it.
static struct gr_sibling join(
    struct gr_arena *arena, const struct gr_sibling *a, const struct gr_sibling *b)
{
    struct gr_sibling both = a->bare ? *b : *a;
    const struct gr_sibling *later = end_compare(a, b) < 0 ? b : a;
    both.touch = later->touch;
    both.expires = later->expires;
    both.is_default_ttl = later->is_default_ttl;
    both.renewed = later->renewed;
    gr_assert(end_compare(&both, a) >= 0 && end_compare(&both, b) >= 0);
    if (a->share && b->share)
        gr_share_join(arena, a, b, &both);
    return both;
}

static const struct gr_record *row_of(const struct gr_record *record, const struct gr_siblings *all)
{
    if (all->in == NULL)
        return record;
    return record == all->of ? &all->in->record
                             : gr_folder_find(record, all->in->type, all->in->name);
}

const struct gr_sibling *gr_record_has(
    const struct gr_record *record, const struct gr_siblings *all)
{
    return gr_record_find(row_of(record, all), &all->at->dot);
}

bool gr_record_saw(const struct gr_record *record, const struct gr_siblings *all)
{
    return gr_context_covers(&record->context, &all->at->dot) ||
           (all->in != NULL && gr_context_covers(&row_of(record, all)->context, &all->at->dot));
}

// What a peer says was written must be covered by the context that it came with: else the clock
// would learn dots whose effect is not in the record.
bool gr_record_is_sound(const struct gr_record *record)
{
    for (struct gr_siblings all = {.of = record}; gr_siblings_next(&all);)
        if (all.at->bare || !gr_record_saw(record, &all))
            return false;
    return !gr_record_is_part(record); // folder-3
}

bool gr_record_is_write(const struct gr_record *record, const struct gr_dot *dot)
{
    return record->folder != NULL || (record->count > 0 && record->sibling[0].share) ||
           gr_context_covers(&record->context, dot);
}

// The context of an increment names only its shares, and replaces nothing.
bool gr_record_replaces_key(const struct gr_record *hinted)
{
    return gr_record_winner(hinted) != NULL ||
           (gr_counter_written(hinted) == 0 && !gr_context_empty(&hinted->context));
}

bool gr_sibling_lacks(const struct gr_sibling *sibling, const struct gr_sibling *other)
{
    return sibling == NULL || end_compare(sibling, other) < 0 ||
           (sibling->share && other->share && gr_share_lacks(sibling, other));
}

bool gr_record_lacks(const struct gr_record *record, const struct gr_record *other)
{
    for (struct gr_siblings all = {.of = other}; gr_siblings_next(&all);)
        if (gr_sibling_lacks(gr_record_has(record, &all), all.at))
            return true;
    return false;
}

static bool has_values(const struct gr_record *row)
{
    for (uint32_t i = 0; i < row->count; i++)
        if (row->sibling[i].bare)
            return false;
    return true;
}

bool gr_record_complete(const struct gr_record *record)
{
    bool complete = has_values(record);
    for (uint32_t i = 0, count = gr_record_elements(record); i < count && complete; i++)
        complete = has_values(&record->folder->element[i].record);
    return complete;
}

size_t gr_record_value_bytes(const struct gr_record *record)
{
    size_t bytes = 0;
    for (struct gr_siblings all = {.of = record}; gr_siblings_next(&all);) {
        gr_assert(!all.at->bare || all.at->value.size == 0);
        bytes += all.at->value.size + (all.in == NULL ? 0 : all.in->name.size);
    }
    return bytes;
}

// record-1.
static void check_order(const struct gr_sibling *sibling, uint32_t count)
{
    for (uint32_t i = 1; i < count; i++)
        gr_assert(gr_dot_compare(&sibling[i - 1].dot, &sibling[i].dot) < 0);
}

static bool has_seen(
    const struct gr_record *record, const struct gr_context *over, const struct gr_dot *dot)
{
    return gr_context_covers(&record->context, dot) ||
           (over != NULL && gr_context_covers(over, dot));
}

struct gr_record gr_record_merge_under(struct gr_arena *arena, const struct gr_record *a,
    const struct gr_context *over_a, const struct gr_record *b, const struct gr_context *over_b)
{
    struct gr_sibling *out = gr_arena_array(arena, struct gr_sibling, a->count + b->count);
    uint32_t count = 0, i = 0, k = 0;
    while (i < a->count || k < b->count) {
        int order = i == a->count   ? 1
                    : k == b->count ? -1
                                    : gr_dot_compare(&a->sibling[i].dot, &b->sibling[k].dot);
        if (order == 0) {
            out[count++] = join(arena, &a->sibling[i], &b->sibling[k]);
            i++, k++;
        } else if (order < 0) {
            if (!has_seen(b, over_b, &a->sibling[i].dot))
                out[count++] = a->sibling[i];
            i++;
        } else {
            if (!has_seen(a, over_a, &b->sibling[k].dot))
                out[count++] = b->sibling[k];
            k++;
        }
    }
    check_order(out, count);
    return (struct gr_record){
        .sibling = count > 0 ? out : NULL,
        .count = count,
        .context = gr_context_join(arena, &a->context, &b->context),
    };
}

struct gr_record gr_record_merge(
    struct gr_arena *arena, const struct gr_record *a, const struct gr_record *b)
{
    if (gr_record_empty(a) || gr_record_empty(b)) // record-2
        return gr_record_empty(a) ? *b : *a;
    struct gr_record merged = gr_record_merge_under(arena, a, NULL, b, NULL);
    if (a->folder != NULL || b->folder != NULL)
        merged.folder = gr_folder_merge(arena, a, b);
    return merged;
}

struct gr_record gr_record_fill(
    struct gr_arena *arena, const struct gr_record *stored, const struct gr_clock *clock)
{
    struct gr_context base = gr_clock_fill(arena, clock);
    struct gr_record filled = *stored;
    filled.context = gr_context_join(arena, &stored->context, &base);
    // A clock that began anew (core/replica/damage.c) may not know the siblings' own dots.
    for (uint32_t i = 0; i < stored->count; i++) {
        if (gr_context_covers(&filled.context, &stored->sibling[i].dot))
            continue;
        struct gr_context own = gr_context_make(arena, NULL, 0, &stored->sibling[i].dot, 1);
        filled.context = gr_context_join(arena, &filled.context, &own);
        gr_assert(gr_context_covers(&filled.context, &stored->sibling[i].dot));
    }
    if (filled.folder != NULL)
        filled.folder = gr_folder_fill(arena, &filled);
    return filled;
}

// record-6. How many single dots stay of what is seen of an actor up to `last`. None if all stay as a
// range: the base has none of that actor, or there are many; and the horizon is no dot.
static uint32_t single_dots(const struct gr_dot *last, uint64_t base)
{
    bool whole = base == 0 || last->counter <= base || last->counter - base > SINGLE_DOTS_MAX ||
                 gr_actor_is_horizon(last->actor);
    return whole ? 0 : (uint32_t)(last->counter - base);
}

struct gr_record gr_record_strip(
    struct gr_arena *arena, const struct gr_record *filled, const struct gr_clock *clock)
{
    const struct gr_context *from = &filled->context;
    struct gr_dot *vv = gr_arena_array(arena, struct gr_dot, from->vv_count);
    uint64_t *base = gr_arena_array(arena, uint64_t, from->vv_count);
    uint32_t vv_count = 0, cloud_count = 0, room = from->cloud_count, at = 0;
    for (uint32_t i = 0; i < from->vv_count; i++) {
        base[i] = gr_clock_base(clock, from->vv[i].actor);
        room += single_dots(&from->vv[i], base[i]);
    }
    struct gr_dot *cloud = gr_arena_array(arena, struct gr_dot, room);
    for (uint32_t i = 0; i <= from->vv_count; i++) {
        // Single dots stay in order: first those of the actors before this one.
        const struct gr_dot *last = i < from->vv_count ? &from->vv[i] : NULL;
        for (; at < from->cloud_count &&
               (last == NULL || gr_actor_compare(from->cloud[at].actor, last->actor) < 0);
            at++)
            if (from->cloud[at].counter > gr_clock_base(clock, from->cloud[at].actor))
                cloud[cloud_count++] = from->cloud[at];
        uint32_t single = last == NULL ? 0 : single_dots(last, base[i]);
        for (uint32_t n = 1; n <= single; n++)
            cloud[cloud_count++] = (struct gr_dot){last->actor, base[i] + n};
        if (last != NULL && single == 0 && last->counter > base[i])
            vv[vv_count++] = *last;
    }
    gr_assert(cloud_count <= room);
    struct gr_record stripped = *filled;
    stripped.context = (struct gr_context){
        .vv = vv_count > 0 ? vv : NULL,
        .vv_count = vv_count,
        .cloud = cloud_count > 0 ? cloud : NULL,
        .cloud_count = cloud_count,
    };
    if (filled->folder != NULL)
        stripped.folder = gr_folder_strip(arena, filled, clock);
    return stripped;
}

struct gr_record gr_record_copy(struct gr_arena *arena, const struct gr_record *record, bool bare)
{
    struct gr_record copy = {.count = record->count};
    if (record->count > 0) {
        struct gr_sibling *out = gr_arena_array(arena, struct gr_sibling, record->count);
        for (uint32_t i = 0; i < record->count; i++) {
            gr_assert(!record->sibling[i].bare || record->sibling[i].value.size == 0);
            out[i] = record->sibling[i];
            out[i].bare = out[i].bare || (bare && !out[i].share);
            out[i].omitted += out[i].bare ? (uint32_t)out[i].value.size : 0;
            out[i].value =
                out[i].bare ? gr_bytes(NULL, 0) : gr_arena_copy(arena, record->sibling[i].value);
        }
        copy.sibling = out;
    }
    copy.context = gr_context_copy(arena, &record->context);
    if (record->folder != NULL)
        copy.folder = gr_folder_copy(arena, record->folder, bare);
    return copy;
}

struct gr_record gr_record_borrow(struct gr_arena *arena, const struct gr_record *record)
{
    struct gr_record copy = {.count = record->count};
    if (record->count > 0) {
        struct gr_sibling *out = gr_arena_array(arena, struct gr_sibling, record->count);
        for (uint32_t i = 0; i < record->count; i++)
            out[i] = record->sibling[i];
        copy.sibling = out;
    }
    copy.context = gr_context_copy(arena, &record->context);
    if (record->folder != NULL)
        copy.folder = gr_folder_borrow(arena, record->folder);
    return copy;
}

struct gr_record gr_record_spare(
    struct gr_arena *arena, const struct gr_record *record, const struct gr_record *other)
{
    struct gr_record spare = gr_record_borrow(arena, record);
    for (struct gr_siblings all = {.of = &spare}; gr_siblings_next(&all);) {
        if (all.at->share || gr_record_has(other, &all) == NULL)
            continue;
        struct gr_sibling *own = (struct gr_sibling *)all.at;
        own->bare = true;
        own->value = gr_bytes(NULL, 0);
    }
    return spare;
}

const struct gr_sibling *gr_record_find(const struct gr_record *record, const struct gr_dot *dot)
{
    for (uint32_t i = 0; i < record->count; i++)
        if (gr_dot_equal(&record->sibling[i].dot, dot))
            return &record->sibling[i];
    return NULL;
}

struct gr_bytes gr_metadata_join(
    struct gr_arena *arena, struct gr_bytes value, struct gr_bytes metadata)
{
    gr_assert(metadata.size > 0 && metadata.size <= GR_METADATA_BYTES_MAX);
    size_t end = value.size + metadata.size;
    uint8_t *bytes = gr_arena_take(arena, end + GR_METADATA_SIZE_BYTES);
    if (value.size > 0)
        memcpy(bytes, value.data, value.size);
    memcpy(bytes + value.size, metadata.data, metadata.size);
    bytes[end] = (uint8_t)metadata.size;
    bytes[end + 1] = (uint8_t)(metadata.size >> 8);
    return gr_bytes(bytes, end + GR_METADATA_SIZE_BYTES);
}

bool gr_record_equal(const struct gr_record *a, const struct gr_record *b)
{
    if (a->count != b->count || !gr_context_equal(&a->context, &b->context))
        return false;
    for (uint32_t i = 0; i < a->count; i++)
        if (!gr_sibling_same(&a->sibling[i], &b->sibling[i]))
            return false;
    return a->folder == b->folder || gr_folder_equal(a, b);
}

// ---- views ---------------------------------------------------------------------------------

bool gr_sibling_due(const struct gr_sibling *sibling, struct gr_wall now)
{
    return sibling->expires.ms != 0 && sibling->expires.ms <= now.ms;
}

// By origin, then touch, then dot: a total order, the same on every node.
static int view_compare(const struct gr_sibling *a, const struct gr_sibling *b)
{
    int order = gr_origin_compare(&a->origin, &b->origin);
    if (order != 0)
        return order;
    if (a->touch != b->touch)
        return a->touch < b->touch ? -1 : 1;
    return gr_dot_compare(&a->dot, &b->dot);
}

const struct gr_sibling *gr_record_winner(const struct gr_record *record)
{
    const struct gr_sibling *winner = NULL;
    for (uint32_t i = 0; i < record->count; i++)
        if (!record->sibling[i].share &&
            (winner == NULL || view_compare(&record->sibling[i], winner) > 0))
            winner = &record->sibling[i];
    return winner;
}

uint32_t gr_record_values(
    const struct gr_record *record, struct gr_wall now, const struct gr_sibling **ret)
{
    // Insertion sort by view order: there are at most a hundred siblings, and mostly one.
    uint32_t count = 0;
    for (uint32_t i = 0; i < record->count; i++) {
        if (record->sibling[i].share)
            continue;
        uint32_t at = count++;
        for (; at > 0 && view_compare(&record->sibling[i], ret[at - 1]) < 0; at--)
            ret[at] = ret[at - 1];
        ret[at] = &record->sibling[i];
    }
    uint32_t kept = 0;
    for (uint32_t i = 0; i < count; i++) {
        bool last_of_origin =
            i + 1 == count || gr_origin_compare(&ret[i]->origin, &ret[i + 1]->origin) != 0;
        if (!last_of_origin || gr_sibling_due(ret[i], now))
            continue;
        gr_assert(kept == 0 || gr_origin_compare(&ret[kept - 1]->origin, &ret[i]->origin) < 0);
        ret[kept++] = ret[i];
    }
    return kept;
}

uint32_t gr_record_conflicts(
    struct gr_arena *arena, const struct gr_record *record, struct gr_wall now)
{
    const struct gr_sibling **live =
        gr_arena_array(arena, const struct gr_sibling *, record->count);
    uint32_t count = gr_record_values(record, now, live), values = 0;
    for (uint32_t i = 0; i < count; i++)
        values += !live[i]->share;
    return values > 0 ? values - 1 : 0;
}

gr_hybrid gr_record_time_max(const struct gr_record *record)
{
    gr_hybrid max = 0;
    for (struct gr_siblings all = {.of = record}; gr_siblings_next(&all);)
        max = GR_MAX(max, GR_MAX(all.at->origin.time, all.at->touch));
    return max;
}

uint32_t gr_record_ends(
    struct gr_arena *arena, const struct gr_record *record, struct gr_wall **ret)
{
    uint32_t count = 0;
    for (struct gr_siblings all = {.of = record}; gr_siblings_next(&all);)
        count += all.at->expires.ms != 0;
    *ret = NULL;
    if (count == 0)
        return 0;
    struct gr_wall *end = *ret = gr_arena_array(arena, struct gr_wall, count);
    for (struct gr_siblings all = {.of = record}; gr_siblings_next(&all);)
        if (all.at->expires.ms != 0)
            *end++ = all.at->expires;
    return count;
}

struct gr_wall gr_record_first_end(const struct gr_record *record)
{
    struct gr_wall first = {0};
    for (struct gr_siblings all = {.of = record}; gr_siblings_next(&all);)
        if (all.at->expires.ms != 0 && (first.ms == 0 || all.at->expires.ms < first.ms))
            first = all.at->expires;
    return first;
}

const struct gr_sibling *gr_record_end(const struct gr_record *record)
{
    const struct gr_sibling *end = NULL;
    gr_hybrid last = 0;
    for (uint32_t i = 0; i < record->count; i++) {
        const struct gr_sibling *sibling = &record->sibling[i];
        gr_hybrid set = GR_MAX(sibling->touch, sibling->share ? 0 : sibling->origin.time);
        if (gr_sibling_is_marker(sibling) && gr_counter_outlives(record, sibling))
            continue;
        if (set > last || (set == last && !sibling->share)) { // SET clears those of shares
            end = sibling;
            last = set;
        }
    }
    return end;
}

bool gr_record_due(const struct gr_record *record, struct gr_wall now)
{
    bool shares = false;
    for (uint32_t i = 0; i < record->count; i++) {
        shares |= record->sibling[i].share;
        if (!record->sibling[i].share && !gr_sibling_due(&record->sibling[i], now))
            return false;
    }
    const struct gr_sibling *end = shares ? gr_record_end(record) : NULL;
    return shares ? end != NULL && gr_sibling_due(end, now) : record->count > 0;
}
