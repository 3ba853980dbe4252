// Estimates the bytes that a pending or prepared write takes in a voter row.
//
// Owns: nothing.
#include "core/strict/strict.h"

enum { WRITE_BYTES = 64, ITEM_BYTES = 5 };

size_t gr_strict_weight(const struct gr_key *key, const struct gr_record *write)
{
    size_t items = 0, removed_bytes = 0;
    for (uint32_t i = 0; i < gr_record_elements(write); i++) {
        const struct gr_record *element = &write->folder->element[i].record;
        items += 1 + element->count + element->context.vv_count + element->context.cloud_count;
        removed_bytes += element->count == 0 ? write->folder->element[i].name.size : 0;
    }
    return WRITE_BYTES + key->key.size + gr_record_value_bytes(write) + removed_bytes +
           ITEM_BYTES * items;
}
