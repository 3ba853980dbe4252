// Reads the pages of the paged keys that a scrub has found, which checks them (scrub-5, pages-1).
//
//   scrub_pages-1  One page of one key is read at a time. Clients share the threads that read from disk,
//       and would otherwise wait behind a read for every large key.
//
// Owns: scrub->paged_keys. Limits: one entry for each paged key and scrub.
#include "core/repair/repair.h"

struct paged_key {
    struct gr_list_node link;
    struct gr_arena arena;
    struct gr_key key;
    uint32_t page; // the next one to read
};

static void read_next(struct gr_node *node);

static struct paged_key *first_key(const struct gr_scrub *scrub)
{
    return GR_CONTAINER(scrub->paged_keys.first, struct paged_key, link);
}

static void remove_first(struct gr_scrub *scrub)
{
    struct paged_key *first =
        GR_CONTAINER(gr_list_take(&scrub->paged_keys), struct paged_key, link);
    gr_arena_deinit(&first->arena);
    gr_hook_memory(first, 0);
}

static void on_read(struct gr_node *node, const struct gr_keyop *op, enum gr_err err,
    const struct gr_record *filled)
{
    struct gr_scrub *scrub = &node->repair->scrub;
    struct paged_key *first = first_key(scrub);
    gr_assert(scrub->is_reading_page && gr_key_equal(&first->key, &op->key)); // scrub_pages-1
    bool is_paged = err == GR_OK && gr_record_is_paged(filled);
    if (is_paged)
        gr_spent_look(node, &op->key, filled);
    first->page = is_paged ? first->page + 1 : GR_PAGES;
    while (first->page < GR_PAGES && op->pages->digest[first->page] == 0)
        first->page++;
    if (first->page == GR_PAGES)
        remove_first(scrub);
    scrub->is_reading_page = false;
    read_next(node);
}

// A read can end within gr_replica_submit, so this loops instead of recursing.
static void read_next(struct gr_node *node)
{
    static const struct gr_keyop_to to_check = {.shown = on_read};
    struct gr_scrub *scrub = &node->repair->scrub;
    while (!scrub->is_submitting && !scrub->is_reading_page && scrub->paged_keys.count > 0) {
        const struct paged_key *first = first_key(scrub);
        if (!gr_holder_has(node, gr_ring_partition(node->ring, first->key.slot))) {
            remove_first(scrub);
            continue;
        }
        struct gr_keyop *op = gr_keyop_force(node, GR_KEYOP_SHOW, &first->key, 0);
        op->to = &to_check;
        op->wants_pages = true;
        op->scope = gr_page_scope(&op->arena, first->page);
        op->scope.flags = GR_SCOPE_INDEX;
        scrub->is_reading_page = scrub->is_submitting = true;
        if (gr_replica_submit(node, op) != GR_OK)
            gr_unreachable("a reader does not wait in the queue");
        scrub->is_submitting = false;
    }
    if (!scrub->is_submitting && scrub->paged_keys.count == 0)
        gr_scrub_on_pages_read(node);
}

void gr_scrub_pages_add(struct gr_node *node, const struct gr_key *key)
{
    struct paged_key *added = gr_hook_memory(NULL, sizeof *added);
    *added = (struct paged_key){0};
    added->key = gr_key_copy(&added->arena, key);
    gr_list_append(&node->repair->scrub.paged_keys, &added->link);
    read_next(node);
}

void gr_scrub_pages_deinit(struct gr_node *node)
{
    while (node->repair->scrub.paged_keys.count > 0)
        remove_first(&node->repair->scrub);
}
