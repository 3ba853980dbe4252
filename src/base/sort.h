// Sorting for the core, which does not use the C library.
#ifndef GR_BASE_SORT_H
#define GR_BASE_SORT_H

#include "base/base.h"

enum { GR_SORT_ITEM_BYTES_MAX = 72 };

// Like qsort. It is not stable.
void gr_sort(void *items, size_t count, size_t size, int (*compare)(const void *a, const void *b));

#endif
