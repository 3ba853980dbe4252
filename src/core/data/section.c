// Selects elements by position, from a whole collection or from the part that a replica has read.
//
// A replica answers a section from an index, and reads a bounded number of rows. A command that needs
// more continues with another section, which begins after the last position of the previous one.
//
//   section-1  A replica returns the elements that the scope names, wherever they are. Of the other rows
//       in the range it only counts the first ones, and returns the next ones. It begins early enough
//       that the named elements may have been changed, added or removed, as in a transaction.
//   section-2  An element's number is the count of passed rows plus the count of known elements before
//       it. Elements beyond the last row that was read are left to the next step.
//   section-3  A step by place never ends between elements with the same place. A place is therefore a
//       cursor that every node understands, and that stays valid when elements are removed.
//
// Owns: nothing. Limits: a step selects `limit` elements and about GR_BATCH_BYTES.
#include "core/data/section.h"

#include <string.h>

#include "base/hash.h"
#include "base/sort.h"

uint64_t gr_place_of(struct gr_bytes name)
{
    return gr_hash64(name, 0) >> (64 - GR_PLACE_BITS);
}

struct gr_section gr_section_all(enum gr_order order)
{
    bool by_place = order == GR_ORDER_PLACE || order == GR_ORDER_ROWS;
    return (struct gr_section){.to.rank = by_place ? GR_PLACES : UINT64_MAX,
        .stop = INT64_MAX,
        .limit = GR_BATCH_ELEMENTS,
        .order = (uint8_t)order};
}

struct gr_section gr_section_first(uint64_t count, bool reverse)
{
    struct gr_section section = gr_section_all(GR_ORDER_SCORE);
    section.reverse = reverse;
    if (count == 0)
        section.to = section.from;
    else
        section.stop = (int64_t)GR_MIN(count - 1, (uint64_t)INT64_MAX);
    return section;
}

const struct gr_section *gr_section_copy(struct gr_arena *arena, const struct gr_section *section)
{
    if (section == NULL)
        return NULL;
    struct gr_section *copy = gr_arena_array(arena, struct gr_section, 1);
    *copy = *section;
    copy->from.name = gr_arena_copy(arena, section->from.name);
    copy->to.name = gr_arena_copy(arena, section->to.name);
    if (section->jump == NULL)
        return copy;
    struct gr_jump *jump = gr_arena_array(arena, struct gr_jump, 1);
    *jump = *section->jump;
    jump->from.name = gr_arena_copy(arena, jump->from.name);
    jump->to.name = gr_arena_copy(arena, jump->to.name);
    copy->jump = jump;
    return copy;
}

int gr_position_compare(const struct gr_position *a, const struct gr_position *b)
{
    if (a->rank != b->rank)
        return a->rank < b->rank ? -1 : 1;
    return gr_bytes_compare(a->name, b->name);
}

struct gr_position gr_position_next(struct gr_arena *arena, struct gr_position position)
{
    uint8_t *name = gr_arena_take_zero(arena, position.name.size + 1);
    if (position.name.size > 0)
        memcpy(name, position.name.data, position.name.size);
    return (struct gr_position){position.rank, gr_bytes(name, position.name.size + 1)};
}

uint64_t gr_section_place(const struct gr_section *section, uint64_t place)
{
    return section->from.rank + ((place - section->from.rank) & (GR_PLACES - 1));
}

// The numbers of the first selected element and of the one after the last.
struct span {
    uint64_t first, end;
};

static struct span span_of(const struct gr_section *section, uint32_t total)
{
    int64_t start = section->start < 0 ? GR_MAX(section->start + total, 0) : section->start;
    int64_t stop = section->stop < 0 ? section->stop + total : section->stop;
    return (struct span){(uint64_t)start, stop < start ? (uint64_t)start : (uint64_t)stop + 1};
}

struct gr_section_rows gr_section_rows(
    const struct gr_section *section, uint32_t total, uint32_t names, bool may_skip)
{
    if (section->inverts)
        return (struct gr_section_rows){.take = section->limit};
    struct span span = span_of(section, total);
    uint64_t margin = may_skip ? GR_MIN(span.first, 2 * (uint64_t)names) : span.first;
    uint64_t wanted = GR_MIN(span.end - span.first, section->limit);
    return (struct gr_section_rows){.skip = span.first - margin,
        .take = GR_MIN(margin, GR_BATCH_ELEMENTS + 2 * (uint64_t)names) + wanted + names};
}

struct placed {
    struct gr_position at;
    const struct gr_item *item;
};

static int ascending(const void *a, const void *b)
{
    return gr_position_compare(&((const struct placed *)a)->at, &((const struct placed *)b)->at);
}

static int descending(const void *a, const void *b)
{
    return ascending(b, a);
}

// section-2. The known elements of the range, in their order. A single pop needs only the first.
static uint32_t arrange(const struct gr_section *section, const struct gr_item *item,
    uint32_t count, const struct gr_window *window, struct placed *ret)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct gr_position at = {section->order == GR_ORDER_SCORE ? item[i].rank : 0, item[i].name};
        if (section->order == GR_ORDER_PLACE)
            at.rank = gr_section_place(section, gr_place_of(at.name));
        int beyond = window != NULL && window->more ? gr_position_compare(&at, &window->last) : 0;
        if (section->order == GR_ORDER_PLACE && beyond > 0 && at.rank == window->last.rank)
            beyond = 0; // section-3
        if (gr_position_compare(&at, &section->from) >= 0 &&
            gr_position_compare(&at, &section->to) < 0 &&
            (section->reverse ? -beyond : beyond) <= 0)
            ret[kept++] = (struct placed){at, &item[i]};
    }
    int (*compare)(const void *, const void *) = section->reverse ? descending : ascending;
    if (section->stop != 0 || section->start != 0 || section->inverts) {
        gr_sort(ret, kept, sizeof *ret, compare);
        return kept;
    }
    for (uint32_t i = 1; i < kept; i++)
        if (compare(&ret[i], ret) < 0)
            ret[0] = ret[i];
    return GR_MIN(kept, 1);
}

// The rest of the section after `last`. `done` elements of the range were up to there.
static const struct gr_section *rest_of(struct gr_arena *arena, const struct gr_section *section,
    struct span span, struct gr_position last, uint64_t done)
{
    struct gr_section rest = *section;
    if (section->reverse)
        rest.to = last;
    else if (section->order == GR_ORDER_PLACE) // section-3
        rest.from = (struct gr_position){.rank = last.rank + 1};
    else
        rest.from = gr_position_next(arena, last);
    bool kept_all = span.end <= done; // only if it inverts
    rest.start = kept_all ? 1 : (int64_t)(span.first - GR_MIN(span.first, done));
    rest.stop = kept_all ? 0 : (int64_t)(span.end - 1 - done);
    return gr_position_compare(&rest.from, &rest.to) < 0 ? gr_section_copy(arena, &rest) : NULL;
}

struct gr_selection gr_section_select(struct gr_arena *arena, const struct gr_section *section,
    const struct gr_item *item, uint32_t count, const struct gr_window *window, uint32_t total)
{
    gr_assert(section->order != GR_ORDER_ROWS && section->limit > 0);
    struct placed *known = gr_arena_array(arena, struct placed, count);
    count = arrange(section, item, count, window, known);
    struct gr_item *selected = gr_arena_array(arena, struct gr_item, count);
    struct span span = span_of(section, total);
    uint64_t passed = window == NULL ? 0 : window->passed, bytes = 0;
    struct gr_selection step = {.item = selected, .passed = (int64_t)passed};
    uint32_t at = 0;
    for (; at < count && (section->inverts || passed + at < span.end); at++) {
        bool full = step.count >= section->limit || bytes > GR_BATCH_BYTES;
        if (full &&
            (section->order != GR_ORDER_PLACE || known[at].at.rank != known[at - 1].at.rank))
            break;
        step.passed += passed + at < span.first;
        if ((passed + at >= span.first && passed + at < span.end) == section->inverts)
            continue;
        selected[step.count++] = *known[at].item;
        bytes += known[at].item->name.size + known[at].item->value.size;
    }
    if (!section->inverts && passed + at >= span.end)
        return step;
    if (at < count)
        step.more = rest_of(arena, section, span, known[at - 1].at, passed + at);
    else if (window != NULL && window->more)
        step.more = rest_of(arena, section, span, window->last, passed + at);
    return step;
}
