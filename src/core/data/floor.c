// Floors: all of a bucket that was there at some moment is gone (FLUSHDB; the paper has no such thing).
//
// A shop clears out one department. Nobody carries off article after article: a note on the door says
// "all that stood in our books this morning is gone", with the numbers. Who comes in reads the note
// first, and the shelves are emptied at leisure. The numbers are dots, so no time is compared, and what
// the books did not have stays. test/model/floors.py states the rules, executable.
//
//   floor-1  A floor is a clock, of one partition and one bucket. Floors are joined as clocks are, and
//       never sink: there is one for each bucket, which the horizon keeps small.
//   floor-2  A sibling whose dot is below a floor is gone, with whatever changes it and leaves it its dot:
//       a touch, and an increment to a share.
//   floor-3  Neither clocks nor contexts learn anything from a floor: its dots name writes of other
//       buckets too.
//
// Owns nothing: results live in the caller's arena.
#include "core/data/floor.h"

#include "base/hash.h"

static bool is_below(
    const struct gr_floors *floors, struct gr_bytes bucket, const struct gr_dot *dot)
{
    for (uint32_t i = 0; i < floors->count; i++) {
        const struct gr_floor *floor = &floors->floor[i];
        gr_assert(floor->partition == floors->floor[0].partition);
        if ((floor->bucket.size == 0 || gr_bytes_equal(floor->bucket, bucket)) &&
            gr_clock_has(&floor->below, dot))
            return true;
    }
    return false;
}

bool gr_floor_hits(
    const struct gr_floors *floors, struct gr_bytes bucket, const struct gr_record *record)
{
    for (struct gr_siblings all = {.of = record}; floors->count > 0 && gr_siblings_next(&all);)
        if (is_below(floors, bucket, &all.at->dot))
            return true;
    return false;
}

// floor-2. Its siblings are the caller's own.
static void cut_row(const struct gr_floors *floors, struct gr_bytes bucket, struct gr_record *row)
{
    struct gr_sibling *sibling = (struct gr_sibling *)row->sibling;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < row->count; i++)
        if (!is_below(floors, bucket, &sibling[i].dot))
            sibling[kept++] = sibling[i];
    row->count = kept;
    row->sibling = kept > 0 ? sibling : NULL;
}

struct gr_record gr_floor_cut(struct gr_arena *arena, const struct gr_floors *floors,
    struct gr_bytes bucket, const struct gr_record *record)
{
    if (!gr_floor_hits(floors, bucket, record))
        return *record;
    struct gr_record cut = gr_record_borrow(arena, record);
    cut_row(floors, bucket, &cut);
    if (cut.folder == NULL)
        return cut;
    struct gr_element *element = (struct gr_element *)cut.folder->element;
    for (uint32_t i = 0; i < cut.folder->count; i++)
        cut_row(floors, bucket, &element[i].record);
    cut.folder = gr_folder_make(arena, element, cut.folder->count, &cut.folder->rest);
    return cut;
}

bool gr_floor_is_in_base(const struct gr_floors *floors, const struct gr_clock *clock)
{
    for (uint32_t i = 0; i < floors->count; i++) {
        const struct gr_clock *below = &floors->floor[i].below;
        for (const struct gr_clock_row *row = below->row; row < below->row + below->count; row++) {
            uint64_t last =
                row->interval_count > 0 ? row->interval[row->interval_count - 1].last : row->base;
            if (last > (gr_actor_is_horizon(row->actor) ? gr_clock_horizon(clock)
                                                        : gr_clock_base(clock, row->actor)))
                return false;
        }
    }
    return true;
}

uint64_t gr_floor_hash(const struct gr_floors *floors)
{
    uint64_t hash = 0;
    for (uint32_t i = 0; i < floors->count; i++)
        hash += gr_hash64(floors->floor[i].bucket, gr_clock_hash(&floors->floor[i].below));
    return hash;
}
