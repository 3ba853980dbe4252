// The client's view of a key: its type, its expiry time, and its fields or members (§4.4).
//
// A merge discards no concurrent write, so a key that was written concurrently as two types
// contains both. Like the winner among siblings, the type is a view: every node derives the same
// type from the same record, and no data is removed.
//
//   value-1  The type of a key is the type of its latest write. Data of other types is hidden. An addition
//       or increment that was made without an owner could not check the type. It decides the type only if
//       the other data had expired at its timestamp.
//   value-2  The expiry time of a collection is stored as an element of its own (GR_TYPE_END),
//       whose latest sibling wins. It also expires the fields that its writer had not seen. A
//       string stores its expiry time on its siblings.
//   value-3  A partial record (folder.c) is enough to determine the type and existence of its key
//       if three conditions hold: an element that it omits has a value, all data is of one type,
//       and the key has not expired. Otherwise the whole key must be read.
//   value-4  A paged key is never read whole. Its type is the collection type with the most elements.
//       Elements of other types stay hidden until the key is deleted or has become small.
//   value-5  A string hides the elements of a paged key if it is the latest write, as in value-1. A plain
//       SET causes this when its dot comes from an owner that has missed the collection. The summary
//       has the latest timestamp of the elements from the time that the key has a bound (bound-3).
//   value-6  That timestamp may be of a removed element, which other replicas have never stored. If it
//       hides a string, the replica therefore determines it again from all pages (write-5).
//
// Owns: nothing. Results live in the caller's arena.
#include "core/data/value.h"

#include <string.h>

#include "core/data/score.h"

struct survey {
    enum gr_type last; // value-1
    uint8_t types;     // that have a value
    uint32_t count[GR_TYPE_COUNT];
};

// value-3, value-4. The part does not say which write was the latest.
static enum gr_type largest(const struct survey *all)
{
    enum gr_type found = GR_TYPE_NONE;
    for (enum gr_type type = 0; type < GR_TYPE_COUNT; type++)
        found = gr_type_is_collection(type) && all->count[type] > all->count[found] ? type : found;
    return found == GR_TYPE_NONE ? all->last : found;
}

// value-2.
static const struct gr_record *ends_of(const struct gr_record *record)
{
    return gr_folder_find(record, GR_TYPE_END, gr_bytes(NULL, 0));
}

// Like gr_counter_written, but without the writes that were made without an owner (ownerless-2).
static gr_hybrid checked_time(const struct gr_record *row)
{
    gr_hybrid last = 0;
    for (uint32_t i = 0; i < row->count; i++) {
        const struct gr_sibling *at = &row->sibling[i];
        if (at->share ? at->origin.id.run != 0 && gr_share_counts(at)
                      : !(at->origin.id.number & GR_ORIGIN_OWNERLESS))
            last = GR_MAX(last, GR_MAX(at->origin.time, 1));
    }
    return last;
}

// Any TTL of a collection counts, because a transaction without an owner may have added a later one.
static bool had_expired(const struct gr_record *record, enum gr_type type, gr_hybrid time)
{
    const struct gr_sibling *end = type == GR_TYPE_STRING ? gr_record_end(record) : NULL;
    int64_t ms = type != GR_TYPE_STRING ? gr_record_first_end(ends_of(record)).ms
                 : end != NULL          ? end->expires.ms
                                        : 0;
    return ms != 0 && ms <= gr_hybrid_ms(time);
}

// value-1, for a key of several types. Its latest write has that type and timestamp.
static enum gr_type checked_type(
    const struct gr_record *record, enum gr_type latest, gr_hybrid time)
{
    gr_hybrid last = checked_time(record);
    enum gr_type type = last != 0 ? GR_TYPE_STRING : GR_TYPE_NONE;
    for (uint32_t i = 0; i < record->folder->count; i++) {
        const struct gr_element *element = &record->folder->element[i];
        gr_hybrid written = element->type == GR_TYPE_END ? 0 : checked_time(&element->record);
        type = written > last ? element->type : type;
        last = GR_MAX(last, written);
    }
    return type == GR_TYPE_NONE || had_expired(record, type, time) ? latest : type;
}

static struct survey survey(const struct gr_record *record)
{
    gr_hybrid last = gr_counter_written(record);
    struct survey all = {.last = last != 0 ? GR_TYPE_STRING : GR_TYPE_NONE};
    if (record->folder != NULL)
        memcpy(all.count, record->folder->rest.count, sizeof all.count);
    all.count[GR_TYPE_STRING] = all.types = last != 0;
    if (record->folder == NULL)
        return all;
    for (uint32_t i = 0; i < record->folder->count; i++) {
        const struct gr_element *element = &record->folder->element[i];
        gr_assert(element->type > GR_TYPE_NONE && element->type < GR_TYPE_COUNT);
        gr_hybrid written = element->type == GR_TYPE_END ? 0 : gr_counter_written(&element->record);
        all.count[element->type] += written != 0;
        all.last = written > last ? element->type : all.last;
        last = GR_MAX(last, written);
    }
    all.types = 0;
    for (int type = GR_TYPE_HASH; type < GR_TYPE_COUNT; type++)
        all.types += all.count[type] > 0;
    const struct gr_census *rest = &record->folder->rest;
    bool is_overwritten = all.last == GR_TYPE_STRING && rest->is_dated && last >= rest->written;
    if (is_overwritten && rest->paged && checked_time(record) == 0) // value-1
        is_overwritten = had_expired(record, GR_TYPE_END, last);
    if (all.types > 1 && !rest->paged)
        all.last = checked_type(record, all.last, last);
    if (all.types > 0 && (all.last == GR_TYPE_NONE || (rest->paged && !is_overwritten)))
        all.last = largest(&all);
    return all;
}

static bool is_mixed(const struct survey *all)
{
    return all->types > 1;
}

static const struct gr_sibling *end_of(const struct gr_record *record)
{
    return gr_record_winner(ends_of(record));
}

const struct gr_sibling *gr_value_shown(struct gr_arena *arena, const struct gr_record *record)
{
    bool counts;
    struct gr_record view = gr_counter_view(arena, record, &counts);
    return gr_record_winner(&view);
}

// counter-5.
static const struct gr_sibling *end_of_string(
    struct gr_arena *arena, const struct gr_record *record)
{
    const struct gr_sibling *text = gr_record_winner(record);
    if (text == NULL)
        return gr_record_end(record);
    return record->count == 1 ? text : gr_value_shown(arena, record);
}

struct gr_value gr_value_of(
    struct gr_arena *arena, const struct gr_record *record, struct gr_wall now)
{
    struct survey all = survey(record);
    if (all.last == GR_TYPE_NONE)
        return (struct gr_value){.type = GR_TYPE_NONE};
    const struct gr_sibling *end =
        all.last == GR_TYPE_STRING ? end_of_string(arena, record) : end_of(record);
    if (end != NULL && gr_sibling_due(end, now))
        return (struct gr_value){.type = GR_TYPE_NONE,
            .due = true,
            .due_ms = (uint32_t)GR_MIN(now.ms - end->expires.ms, (int64_t)UINT32_MAX)};
    return (struct gr_value){.type = all.last,
        .mixed = is_mixed(&all),
        .count = all.count[all.last],
        .is_default_ttl = end != NULL && end->is_default_ttl,
        .expires.ms = end == NULL ? 0 : end->expires.ms};
}

bool gr_value_tells(const struct gr_record *part, const struct gr_value *value)
{
    if (!gr_record_is_part(part))
        return true;
    const struct gr_census *rest = &part->folder->rest;
    return !value->mixed && rest->count[value->type] > 0 &&
           rest->count[value->type] == gr_census_live(rest);
}

bool gr_value_exists(const struct gr_record *record)
{
    if (record->count > 0 && !record->sibling[0].share)
        return true;
    return record->folder == NULL ? gr_counter_written(record) != 0
                                  : survey(record).last != GR_TYPE_NONE;
}

bool gr_value_is_mixed(const struct gr_record *record)
{
    struct survey all = survey(record);
    return is_mixed(&all);
}

struct gr_wall gr_value_counted_expiry(struct gr_arena *arena, const struct gr_record *record)
{
    if (gr_record_first_end(record).ms == 0)
        return (struct gr_wall){0};
    struct survey all = survey(record);
    gr_assert(all.last != GR_TYPE_NONE);
    bool is_collection = all.types > all.count[GR_TYPE_STRING];
    const struct gr_sibling *end = is_collection ? end_of(record) : end_of_string(arena, record);
    return (struct gr_wall){end == NULL ? 0 : end->expires.ms};
}

bool gr_value_elements_are_due(const struct gr_record *record, struct gr_wall now)
{
    const struct gr_sibling *end = end_of(record);
    return end != NULL && gr_sibling_due(end, now);
}

bool gr_value_is_over(const struct gr_record *whole, struct gr_wall now)
{
    enum gr_type type = survey(whole).last;
    const struct gr_sibling *end = type == GR_TYPE_STRING ? NULL : end_of(whole);
    if (end != NULL)
        return gr_sibling_due(end, now);
    return !gr_type_is_collection(type) && gr_record_due(whole, now);
}

// False: it has no value.
static inline bool show_element(
    struct gr_arena *arena, const struct gr_element *element, struct gr_item *item)
{
    if (!gr_collections[element->type].is_ordered) {
        const struct gr_sibling *shown = gr_value_shown(arena, &element->record);
        if (shown != NULL)
            item->value = shown->value;
        return shown != NULL;
    }
    const struct gr_sibling *latest = gr_record_winner(&element->record);
    if (latest != NULL)
        (void)gr_rank_split(latest->value, &item->value);
    return gr_score_find(&element->record, &item->rank) || latest != NULL;
}

uint32_t gr_value_items(
    struct gr_arena *arena, const struct gr_record *record, enum gr_type type, struct gr_item **ret)
{
    struct gr_item *item = gr_arena_array(arena, struct gr_item, gr_record_elements(record));
    uint32_t count = 0;
    for (uint32_t i = 0; i < gr_record_elements(record); i++) {
        const struct gr_element *element = &record->folder->element[i];
        item[count] = (struct gr_item){.name = element->name};
        count += element->type == type && show_element(arena, element, &item[count]);
    }
    *ret = item;
    return count;
}

enum gr_err gr_value_has_room(const struct gr_record *record, const struct gr_value *value,
    enum gr_type type, uint64_t elements, int64_t bytes)
{
    uint64_t had = value->type == GR_TYPE_NONE || bytes <= 0 ? 0 : gr_folder_census(record).bytes;
    return gr_collection_fits(
        type, elements > 0 ? value->count + elements : 0, bytes > 0 ? had + (uint64_t)bytes : 0);
}

// The number that an increment finds. *ret is unchanged if there is none.
static enum gr_err find_number(struct gr_arena *arena, const struct gr_record *record,
    const struct gr_value *value, const struct gr_bytes *field, bool is_whole, gr_number *ret)
{
    if (value->type != (field != NULL ? GR_TYPE_HASH : GR_TYPE_STRING))
        return value->type == GR_TYPE_NONE ? GR_OK : GR_ERR_WRONG_TYPE;
    struct gr_bytes name = field != NULL ? *field : gr_bytes(NULL, 0);
    const struct gr_sibling *shown =
        gr_value_shown(arena, gr_folder_find(record, value->type, name));
    if (shown == NULL)
        return gr_value_has_room(record, value, value->type, 1, (int64_t)name.size);
    if (is_whole)
        return gr_number_read_whole(shown->value, ret) ? GR_OK : GR_ERR_NO_INTEGER;
    return gr_number_read(shown->value, ret) ? GR_OK : GR_ERR_NO_FLOAT;
}

enum gr_err gr_value_sum(struct gr_arena *arena, const struct gr_record *record,
    const struct gr_value *value, const struct gr_bytes *field, gr_number amount, bool is_whole,
    gr_number *ret)
{
    *ret = 0;
    enum gr_err err = find_number(arena, record, value, field, is_whole, ret);
    *ret += amount;
    return err != GR_OK || gr_number_fits(*ret, is_whole) ? err : GR_ERR_OVERFLOW;
}
