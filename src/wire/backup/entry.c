// Encodes and decodes entries. docs/internals/backup-format.md has the layout.
//
// Owns nothing.
#include "wire/backup/entry.h"

#include "base/hash.h"
#include "core/data/score.h"

enum { TYPE_BITS = 0x3f, CONTINUES = 0x40, HAS_MORE = 0x80 };

static bool has_payload(enum gr_type type)
{
    return type == GR_TYPE_HASH || type == GR_TYPE_LIST;
}

static void write_version(struct gr_writer *out, const struct gr_origin *origin, struct gr_wall end)
{
    gr_write_u64(out, origin->time);
    gr_write_u64(out, origin->id.run);
    gr_write_varint(out, origin->id.number);
    gr_write_varint(out, (uint64_t)end.ms);
}

void gr_backup_entry_write(struct gr_writer *out, const struct gr_backup_entry *entry)
{
    gr_write_u8(out, (uint8_t)(entry->type | (entry->continues ? CONTINUES : 0) |
                               (entry->has_more ? HAS_MORE : 0)));
    gr_write_block(out, entry->bucket);
    gr_write_block(out, entry->key);
    gr_write_varint(out, entry->count);
    for (uint32_t i = 0; entry->type == GR_TYPE_STRING && i < entry->count; i++) {
        const struct gr_sibling *sibling = &entry->sibling[i];
        write_version(out, &sibling->origin, sibling->expires);
        gr_write_u8(out, sibling->has_metadata);
        gr_write_block(out, sibling->value);
    }
    if (!gr_type_is_collection(entry->type))
        return;
    write_version(out, &entry->origin, entry->expires);
    for (uint32_t i = 0; i < entry->count; i++) {
        gr_write_block(out, entry->item[i].name);
        if (gr_collections[entry->type].is_ordered)
            gr_write_u64(out, entry->item[i].rank);
        if (has_payload(entry->type))
            gr_write_block(out, entry->item[i].value);
    }
}

static void read_version(struct gr_reader *in, struct gr_origin *ret, struct gr_wall *ret_end)
{
    ret->time = gr_read_u64(in);
    ret->id.run = gr_read_u64(in);
    ret->id.number = gr_read_varint(in);
    ret_end->ms = (int64_t)gr_read_varint(in);
}

static bool is_value(struct gr_bytes stored, bool has_metadata)
{
    if (!has_metadata)
        return stored.size <= GR_VALUE_BYTES_MAX;
    if (stored.size < GR_METADATA_SIZE_BYTES)
        return false;
    size_t end = stored.size - GR_METADATA_SIZE_BYTES;
    size_t size = stored.data[end] | (size_t)stored.data[end + 1] << 8;
    return size > 0 && size <= end && size <= GR_METADATA_BYTES_MAX &&
           end - size <= GR_VALUE_BYTES_MAX;
}

static bool read_siblings(struct gr_reader *in, struct gr_arena *arena, struct gr_backup_entry *ret)
{
    if (ret->count == 0 || ret->count > GR_BACKUP_SIBLINGS_MAX)
        return false;
    struct gr_sibling *sibling = gr_arena_take_zero(arena, ret->count * sizeof *sibling);
    ret->sibling = sibling;
    for (uint32_t i = 0; i < ret->count; i++) {
        read_version(in, &sibling[i].origin, &sibling[i].expires);
        uint8_t has_metadata = gr_read_u8(in);
        sibling[i].has_metadata = has_metadata;
        sibling[i].value = gr_read_block(in, GR_BACKUP_ENTRY_BYTES_MAX);
        if (in->bad || has_metadata > 1 || !is_value(sibling[i].value, has_metadata))
            return false;
    }
    return true;
}

// score-1. The ranks beyond those of the infinities would be NaN.
static bool is_score(uint64_t rank)
{
    const uint64_t infinity = (uint64_t)0x7ff << 52;
    return rank >= gr_rank_of_bits(infinity | GR_RANK_ZERO) && rank <= gr_rank_of_bits(infinity);
}

static bool read_items(struct gr_reader *in, struct gr_arena *arena, struct gr_backup_entry *ret)
{
    struct gr_item *item = gr_arena_array(arena, struct gr_item, ret->count);
    ret->item = item;
    read_version(in, &ret->origin, &ret->expires);
    for (uint32_t i = 0; i < ret->count && !in->bad; i++) {
        item[i] = (struct gr_item){.name = gr_read_block(in, GR_ELEMENT_NAME_BYTES_MAX)};
        if (gr_collections[ret->type].is_ordered)
            item[i].rank = gr_read_u64(in);
        if (has_payload(ret->type))
            item[i].value = gr_read_block(in, GR_VALUE_BYTES_MAX);
        if (ret->type == GR_TYPE_ZSET && !is_score(item[i].rank))
            return false;
    }
    return !in->bad && (ret->count > 0 || ret->continues);
}

bool gr_backup_entry_read(struct gr_reader *in, struct gr_arena *arena, struct gr_backup_entry *ret)
{
    uint8_t head = gr_read_u8(in);
    *ret = (struct gr_backup_entry){.continues = head & CONTINUES, .has_more = head & HAS_MORE};
    ret->bucket = gr_read_block(in, GR_BUCKET_BYTES_MAX);
    ret->key = gr_read_block(in, GR_KEY_BYTES_MAX);
    uint64_t count = gr_read_varint(in);
    if (in->bad || ret->bucket.size == 0 || ret->key.size == 0 ||
        (head & TYPE_BITS) >= GR_TYPE_COUNT || count > GR_BACKUP_ITEMS_MAX ||
        count > gr_reader_left(in))
        return false;
    ret->type = (enum gr_type)(head & TYPE_BITS);
    ret->count = (uint32_t)count;
    if (gr_type_is_collection(ret->type))
        return read_items(in, arena, ret);
    return head == GR_TYPE_STRING ? read_siblings(in, arena, ret)
                                  : head == GR_TYPE_NONE && count == 0;
}

bool gr_backup_entry_is_expired(const struct gr_backup_entry *entry, struct gr_wall now)
{
    if (entry->type != GR_TYPE_STRING)
        return entry->expires.ms != 0 && entry->expires.ms <= now.ms;
    for (uint32_t i = 0; i < entry->count; i++)
        if (!gr_sibling_due(&entry->sibling[i], now))
            return false;
    return true;
}

uint64_t gr_backup_entry_digest(const struct gr_backup_entry *entry)
{
    const uint64_t head[] = {entry->type, (uint64_t)entry->expires.ms};
    uint64_t sum = entry->continues ? 0 : gr_hash64(gr_bytes(head, sizeof head), 0);
    for (uint32_t i = 0; i < entry->count; i++) {
        if (entry->type == GR_TYPE_STRING) {
            const struct gr_sibling *sibling = &entry->sibling[i];
            sum = gr_hash64(sibling->value, sum + (uint64_t)sibling->expires.ms);
        } else {
            const struct gr_item *item = &entry->item[i];
            sum += gr_hash64(item->value, gr_hash64(item->name, item->rank));
        }
    }
    return sum;
}
