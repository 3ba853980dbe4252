// Updates a long list at its ends. Elements of a list have no names, so both sides are read.
//
// The cluster keeps a run of elements that the source also has. The rest is trimmed, and what the source has before and after that run is
// pushed. Any common run gives the right list.
//
// Limits: both lists are in memory, each up to GR_WRITE_BYTES.
#include "bin/import/patch.h"

enum { ANCHOR_ITEMS = 16, PUSH_ITEMS = 1000, CLUSTER_PAGE_ITEMS = 5000 };

struct list {
    struct gr_arena arena;
    struct gr_bytes *value;
    int64_t count;
};

// A list that changes meanwhile is marked again, so any length will do.
static bool read_list(
    const struct gr_patch *patch, struct gr_pipe *pipe, int64_t page_items, struct list *list)
{
    const struct gr_reply *reply = gr_patch_call(pipe, GR_WORDS(GR_WORD("LLEN"), patch->key.name));
    int64_t length = reply != NULL ? reply->integer : 0;
    if (length <= 0 || gr_collection_fits(GR_TYPE_LIST, (uint64_t)length, 0) != GR_OK)
        return false;
    list->value = gr_arena_array(&list->arena, struct gr_bytes, (size_t)length);
    for (int64_t first = 0; first < length; first += page_items) {
        reply =
            gr_patch_call(pipe, GR_WORDS(GR_WORD("LRANGE"), patch->key.name, GR_NUMBER_WORD(first),
                                    GR_NUMBER_WORD(first + page_items - 1)));
        if (reply == NULL || list->arena.bytes > GR_WRITE_BYTES)
            return false;
        for (uint32_t i = 0; i < reply->count && list->count < length; i++)
            list->value[list->count++] = gr_arena_copy(&list->arena, reply->value[i].text);
        gr_stream_poll(patch->source);
    }
    return list->count > 0;
}

// How many elements are equal from those indexes on, in the direction of `step`.
static int64_t count_equal(
    const struct list *a, int64_t at_a, const struct list *b, int64_t at_b, int step)
{
    int64_t count = 0;
    for (; at_a >= 0 && at_a < a->count && at_b >= 0 && at_b < b->count &&
           gr_bytes_equal(a->value[at_a], b->value[at_b]);
        at_a += step, at_b += step)
        count++;
    return count;
}

// The index in `ours` of the elements in the middle of `theirs`; the nearest one, or -1.
static int64_t find_anchor(const struct list *ours, const struct list *theirs)
{
    int64_t middle = theirs->count / 2,
            wanted = GR_MIN(theirs->count - middle, (int64_t)ANCHOR_ITEMS);
    for (int64_t i = 0; i <= 2 * GR_MAX(ours->count, middle); i++) {
        int64_t at = middle + (i % 2 == 0 ? i / 2 : -(i + 1) / 2);
        if (count_equal(ours, at, theirs, middle, 1) >= wanted)
            return at;
    }
    return -1;
}

// The elements from `at` to the end of the list in the direction of `step`.
static bool push(const struct gr_patch *patch, const struct list *list, int64_t at, int step)
{
    struct gr_bytes word[2 + PUSH_ITEMS] = {GR_WORD(step > 0 ? "RPUSH" : "LPUSH"), patch->key.name};
    while (at >= 0 && at < list->count) {
        size_t count = 2;
        for (size_t bytes = 0;
            at >= 0 && at < list->count && count < GR_COUNT(word) && bytes < GR_PART_BYTES;
            at += step) {
            word[count++] = list->value[at];
            bytes += list->value[at].size;
        }
        if (gr_patch_call(patch->to, word, count) == NULL)
            return false;
    }
    return true;
}

static bool write_ends(
    const struct gr_patch *patch, const struct list *ours, const struct list *theirs)
{
    int64_t middle = theirs->count / 2, anchor = find_anchor(ours, theirs);
    if (anchor < 0)
        return false;
    int64_t before = count_equal(ours, anchor - 1, theirs, middle - 1, -1),
            after = count_equal(ours, anchor, theirs, middle, 1);
    if (before + after < ours->count / 2) // replacing the key is cheaper
        return false;
    if (before + after < ours->count &&
        gr_patch_call(
            patch->to, GR_WORDS(GR_WORD("LTRIM"), patch->key.name, GR_NUMBER_WORD(anchor - before),
                           GR_NUMBER_WORD(anchor + after - 1))) == NULL)
        return false;
    if (!push(patch, theirs, middle - before - 1, -1) || !push(patch, theirs, middle + after, 1))
        return false;
    const struct gr_reply *length =
        gr_patch_call(patch->to, GR_WORDS(GR_WORD("LLEN"), patch->key.name));
    return length != NULL && length->integer == theirs->count; // it may have expired meanwhile
}

bool gr_patch_list(const struct gr_patch *patch)
{
    struct list ours = {0}, theirs = {0};
    bool is_done = read_list(patch, patch->from, patch->page_items, &theirs) &&
                   read_list(patch, patch->to, CLUSTER_PAGE_ITEMS, &ours) &&
                   write_ends(patch, &ours, &theirs);
    gr_arena_deinit(&ours.arena);
    gr_arena_deinit(&theirs.arena);
    return is_done;
}
