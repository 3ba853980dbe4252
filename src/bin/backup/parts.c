// Divides a collection into entries. A part is passed on when the next item does not fit, so the last
// part is never empty.
#include "bin/backup/transfer.h"

void gr_parts_begin(struct gr_parts *parts, const struct gr_backup_entry *head)
{
    if (parts->item == NULL)
        parts->item = gr_hook_memory(NULL, GR_PART_ITEMS * sizeof *parts->item);
    gr_arena_clear(&parts->names);
    gr_arena_clear(&parts->arena);
    parts->bytes = 0;
    parts->entry = (struct gr_backup_entry){.bucket = gr_arena_copy(&parts->names, head->bucket),
        .key = gr_arena_copy(&parts->names, head->key),
        .type = head->type,
        .item = parts->item,
        .origin = head->origin,
        .expires = head->expires};
}

static int pass_on(struct gr_parts *parts, bool has_more)
{
    parts->entry.has_more = has_more;
    int code = parts->to.visit(parts->to.host, &parts->entry);
    parts->entry.continues = true;
    parts->entry.count = 0;
    parts->bytes = 0;
    gr_arena_clear(&parts->arena);
    return code;
}

int gr_parts_add(struct gr_parts *parts, const struct gr_item *item)
{
    bool is_full = parts->entry.count == GR_PART_ITEMS || parts->bytes >= GR_PART_BYTES;
    int code = is_full ? pass_on(parts, true) : GR_EXIT_OK;
    parts->item[parts->entry.count++] = (struct gr_item){gr_arena_copy(&parts->arena, item->name),
        gr_arena_copy(&parts->arena, item->value), item->rank};
    parts->bytes += item->name.size + item->value.size;
    return code;
}

int gr_parts_end(struct gr_parts *parts)
{
    return parts->entry.count > 0 ? pass_on(parts, false) : GR_EXIT_OK;
}

void gr_parts_deinit(struct gr_parts *parts)
{
    gr_arena_deinit(&parts->names);
    gr_arena_deinit(&parts->arena);
    parts->item = gr_hook_memory(parts->item, 0);
}
