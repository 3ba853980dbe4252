// A hash index over the changes of a batch; see batch_index.h.
//
//   batch_index-1  A change is indexed once, by the first search after it was added. A batch that
//       is never searched costs nothing.
//   batch_index-2  Entries hold offsets, because the bytes of a batch move when it grows.
//
// Owns: the entries. Limits: one entry for each distinct key of the batch.
#include "shell/storage/batch_index.h"

#include "base/bytes.h"
#include "base/hash.h"

struct entry {
    struct gr_map_node by_key;
    size_t offset;
};

static struct gr_store_change change_at(const struct gr_store_batch *batch, size_t offset)
{
    struct gr_store_change change;
    gr_assert(gr_store_batch_next(batch, &offset, &change));
    return change;
}

static struct entry *find(const struct gr_batch_index *index, const struct gr_store_batch *batch,
    struct gr_bytes key, uint64_t hash)
{
    for (struct gr_map_node *at = gr_map_first(&index->rows, hash); at != NULL;
        at = gr_map_again(at)) {
        struct entry *entry = GR_CONTAINER(at, struct entry, by_key);
        if (gr_bytes_equal(change_at(batch, entry->offset).key, key))
            return entry;
    }
    return NULL;
}

bool gr_batch_index_find(struct gr_batch_index *index, const struct gr_store_batch *batch,
    struct gr_bytes key, struct gr_store_change *ret_change)
{
    struct gr_store_change change;
    for (size_t next = index->indexed_bytes; gr_store_batch_next(batch, &next, &change);) {
        uint64_t hash = gr_hash64(change.key, 0);
        struct entry *entry = find(index, batch, change.key, hash);
        if (entry == NULL) {
            entry = gr_arena_new(&index->arena, struct entry);
            gr_map_insert(&index->rows, &entry->by_key, hash);
        }
        entry->offset = index->indexed_bytes;
        index->indexed_bytes = next;
    }
    const struct entry *found = find(index, batch, key, gr_hash64(key, 0));
    if (found != NULL)
        *ret_change = change_at(batch, found->offset);
    return found != NULL;
}

void gr_batch_index_reset(struct gr_batch_index *index)
{
    gr_map_deinit(&index->rows);
    gr_arena_deinit(&index->arena);
    *index = (struct gr_batch_index){0};
}
