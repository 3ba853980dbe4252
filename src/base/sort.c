// Heapsort: it needs no memory, and no input makes it slow.
//
// Owns: nothing. Limits: items of GR_SORT_ITEM_BYTES_MAX.
#include "base/sort.h"

#include <string.h>

struct heap {
    uint8_t *item;
    size_t size;
    int (*compare)(const void *a, const void *b);
};

static bool is_less(const struct heap *heap, size_t a, size_t b)
{
    return heap->compare(heap->item + a * heap->size, heap->item + b * heap->size) < 0;
}

static void swap(const struct heap *heap, size_t a, size_t b)
{
    uint8_t kept[GR_SORT_ITEM_BYTES_MAX];
    memcpy(kept, heap->item + a * heap->size, heap->size);
    memcpy(heap->item + a * heap->size, heap->item + b * heap->size, heap->size);
    memcpy(heap->item + b * heap->size, kept, heap->size);
}

static void sift_down(const struct heap *heap, size_t at, size_t count)
{
    for (size_t child; (child = 2 * at + 1) < count; at = child) {
        child += child + 1 < count && is_less(heap, child, child + 1);
        if (!is_less(heap, at, child))
            return;
        swap(heap, at, child);
    }
}

void gr_sort(void *items, size_t count, size_t size, int (*compare)(const void *a, const void *b))
{
    gr_assert(size <= GR_SORT_ITEM_BYTES_MAX);
    const struct heap heap = {items, size, compare};
    for (size_t at = count / 2; at > 0; at--)
        sift_down(&heap, at - 1, count);
    for (; count > 1; count--) {
        swap(&heap, 0, count - 1);
        sift_down(&heap, 0, count - 1);
    }
}
