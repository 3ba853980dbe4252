// The client's view of a key: its type, its expiry time, and its fields or members.
#ifndef GR_CORE_DATA_VALUE_H
#define GR_CORE_DATA_VALUE_H

#include "core/data/counter.h"
#include "core/data/folder.h"

struct gr_value {
    enum gr_type type;      // NONE: there is no such key, or it is due
    bool due;               // it would be there but for its end
    bool mixed;             // it was written as another type too, which is hidden
    bool is_default_ttl;    // as in struct gr_sibling
    uint32_t count;         // of elements
    uint32_t due_ms;        // for how long it has been due, at most UINT32_MAX
    struct gr_wall expires; // 0 = never
};

// Of a whole record, or of a part that tells.
struct gr_value gr_value_of(
    struct gr_arena *arena, const struct gr_record *record, struct gr_wall now);
// value-3. True of every whole record.
bool gr_value_tells(const struct gr_record *part, const struct gr_value *value);
// value-3, value-4. The part is all that will be known of the key.
static inline bool gr_value_suffices(const struct gr_record *part, const struct gr_value *value)
{
    return (part->folder != NULL && part->folder->rest.paged) || gr_value_tells(part, value);
}
// Due or not: it counts as a key; as one of more than one type.
bool gr_value_exists(const struct gr_record *record);
bool gr_value_is_mixed(const struct gr_record *record);
// The expiry time of a key that exists; 0: none. A key of several types has that of its collection
// here, so that a partial record gives the same result as the whole one.
struct gr_wall gr_value_counted_expiry(struct gr_arena *arena, const struct gr_record *record);
// The TTL of its collection has passed, whichever type the key has.
bool gr_value_elements_are_due(const struct gr_record *record, struct gr_wall now);
// All of it may go for good at that time.
bool gr_value_is_over(const struct gr_record *whole, struct gr_wall now);
// What is shown of the key's own siblings, or of an element's: the latest, with what was counted on
// it. NULL: nothing.
const struct gr_sibling *gr_value_shown(struct gr_arena *arena, const struct gr_record *record);
// Its elements of that type, by name, in `arena`; how many.
uint32_t gr_value_items(struct gr_arena *arena, const struct gr_record *record, enum gr_type type,
    struct gr_item **ret);
// Returns GR_OK if the key may grow by `elements` elements of that type and by `bytes` bytes.
[[nodiscard]] enum gr_err gr_value_has_room(const struct gr_record *record,
    const struct gr_value *value, enum gr_type type, uint64_t elements, int64_t bytes);
// Computes the number after an increment of that hash field, or of the string if `field` is NULL.
// `value` describes `record`. *ret is also set if only a size limit is exceeded.
[[nodiscard]] enum gr_err gr_value_sum(struct gr_arena *arena, const struct gr_record *record,
    const struct gr_value *value, const struct gr_bytes *field, gr_number amount, bool is_whole,
    gr_number *ret);

#endif
