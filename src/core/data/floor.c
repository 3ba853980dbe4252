// Flush watermarks: they delete everything that a bucket contained at one moment.
//
// They implement FLUSHDB, which has no counterpart in the paper. A flush does not delete keys one
// by one. It records a watermark (struct gr_floor): the set of dots that existed at the time of the
// flush. Every read applies the watermark first, and the rows are removed later in the background.
// Because a watermark consists of dots, no timestamps are compared, and a write whose dot is not in
// the set survives. A dot in the set is "below" the watermark. test/model/floors.py is the
// executable specification.
//
//   floor-1  A watermark is a clock (a set of dots) for one partition and one bucket. Watermarks
//       are joined like partition clocks and never shrink. A partition therefore has one per
//       bucket, and version-vector pruning (replica/horizon.c) keeps it small. replica/survey.c removes those
//       of named buckets when they are not needed any more.
//   floor-2  A sibling whose dot is below a watermark is deleted. So is every update that changes
//       the sibling but keeps its dot: a TTL update, or an increment of a counter share.
//   floor-3  The dots of a watermark are never added to a partition clock or to a context, because
//       they also identify writes to other buckets.
//   floor-4  A watermark without a bucket (FLUSHALL) applies to every Redis database, and to no
//       named bucket.
//
// Owns: nothing. Results live in the caller's arena.
#include "core/data/floor.h"

#include "base/hash.h"

// floor-4.
static bool applies(const struct gr_floor *floor, struct gr_bytes bucket)
{
    return floor->bucket.size == 0 ? gr_bucket_database(bucket) != GR_DATABASE_NAMED
                                   : gr_bytes_equal(floor->bucket, bucket);
}

static bool is_below(
    const struct gr_floors *floors, struct gr_bytes bucket, const struct gr_dot *dot)
{
    for (uint32_t i = 0; i < floors->count; i++) {
        const struct gr_floor *floor = &floors->floor[i];
        gr_assert(floor->partition == floors->floor[0].partition);
        if (applies(floor, bucket) && gr_clock_has(&floor->below, dot))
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

bool gr_floor_covers(
    const struct gr_floors *floors, struct gr_bytes bucket, const struct gr_context *ranges)
{
    gr_assert(ranges->cloud_count == 0);
    for (uint32_t i = 0; i < floors->count; i++) {
        const struct gr_clock *below = &floors->floor[i].below;
        bool covers = applies(&floors->floor[i], bucket);
        for (uint32_t k = 0; k < ranges->vv_count && covers; k++) {
            struct gr_actor actor = ranges->vv[k].actor;
            covers =
                ranges->vv[k].counter <= (gr_actor_is_horizon(actor) ? gr_clock_horizon(below)
                                                                     : gr_clock_base(below, actor));
        }
        if (covers)
            return true;
    }
    return false;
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

uint64_t gr_floor_key_hash(const struct gr_floors *floors, struct gr_bytes bucket)
{
    uint64_t hash = 0;
    for (uint32_t i = 0; i < floors->count; i++)
        if (applies(&floors->floor[i], bucket))
            hash += gr_floor_hash(&(struct gr_floors){&floors->floor[i], 1});
    return hash;
}

uint64_t gr_floor_hash(const struct gr_floors *floors)
{
    uint64_t hash = 0;
    for (uint32_t i = 0; i < floors->count; i++)
        hash += gr_hash64(floors->floor[i].bucket, gr_clock_hash(&floors->floor[i].below));
    return hash;
}
