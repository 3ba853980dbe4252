// The collection types and their limits (§4.4).
//
// All types share their storage and their merge rules (folder.c). A new type needs a row here, its
// number in record.h, and a file with its commands.
//
// Owns: nothing.
#include "core/data/collection.h"

const struct gr_collection gr_collections[GR_TYPE_COUNT] = {
    [GR_TYPE_NONE] = {.name = "none"},
    [GR_TYPE_END] = {.name = "none", .element = "end"},
    [GR_TYPE_STRING] = {.name = "string"},
    [GR_TYPE_HASH] = {"hash", "field", GR_ELEMENTS_MAX, GR_COLLECTION_BYTES_MAX, .has_values = true,
        .is_counted = true},
    [GR_TYPE_SET] = {"set", "member", GR_ELEMENTS_MAX, GR_COLLECTION_BYTES_MAX,
        .has_values = false},
    [GR_TYPE_ZSET] = {"zset", "member", GR_ELEMENTS_MAX, GR_COLLECTION_BYTES_MAX,
        .has_values = true, .is_ordered = true, .is_counted = true},
    [GR_TYPE_LIST] = {"list", "element", GR_ELEMENTS_MAX, GR_COLLECTION_BYTES_MAX,
        .has_values = true, .is_ordered = true},
};

enum gr_err gr_collection_fits(enum gr_type type, uint64_t elements, uint64_t bytes)
{
    const struct gr_collection *kind = &gr_collections[type];
    gr_assert(kind->elements_max > 0);
    return elements <= kind->elements_max && bytes <= kind->bytes_max ? GR_OK : GR_ERR_LIMIT_PAGED;
}
