// The table of collection types. Code that handles collections asks this table, and names no type.
#ifndef GR_CORE_DATA_COLLECTION_H
#define GR_CORE_DATA_COLLECTION_H

#include "base/error.h"
#include "core/data/record.h"

struct gr_collection {
    const char *name;      // as TYPE replies
    const char *element;   // what one of its elements is called
    uint32_t elements_max; // of a key; 0: the type is no collection
    uint32_t bytes_max;    // of its names and values together
    bool has_values;       // an element has more than its name
    bool is_ordered;       // an element's value begins with its rank (score.h)
    bool is_counted;       // an element can be incremented
};

extern const struct gr_collection gr_collections[GR_TYPE_COUNT];

static inline bool gr_type_is_collection(enum gr_type type)
{
    return gr_collections[type].elements_max > 0;
}

// Rows and messages may have elements of that type. The number is not trusted.
static inline bool gr_type_has_rows(unsigned type)
{
    return type == GR_TYPE_END || (type < GR_TYPE_COUNT && gr_type_is_collection(type));
}

// GR_OK if a key of the type may grow to that size.
[[nodiscard]] enum gr_err gr_collection_fits(enum gr_type type, uint64_t elements, uint64_t bytes);
static inline bool gr_collection_is_limit(enum gr_err err)
{
    return err == GR_ERR_LIMIT_PAGED;
}

#endif
