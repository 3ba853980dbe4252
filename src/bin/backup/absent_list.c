// The list of members that a walk has missed, and its verdict (absent-2).
#include "api/text.h"
#include "bin/backup/transfer.h"

static bool is_absent(const struct gr_absent *absent, struct gr_bytes name)
{
    for (uint32_t i = 0; i < absent->count; i++)
        if (gr_bytes_equal(absent->name[i], name))
            return true;
    return false;
}

void gr_absent_add(struct gr_absent *absent, struct gr_bytes name)
{
    if (!is_absent(absent, name) && absent->count < GR_COUNT(absent->name))
        absent->name[absent->count++] = gr_arena_copy(&absent->arena, name);
}

static bool is_listed(const struct gr_reply *list, struct gr_bytes name)
{
    for (uint32_t i = 0; list != NULL && i < list->count; i++)
        if (gr_bytes_equal(list->value[i].text, name))
            return true;
    return false;
}

void gr_absent_add_page(struct gr_absent *absent, const struct gr_target *target,
    const struct gr_reply *missing, const struct gr_reply *skipped)
{
    uint32_t count = absent->count;
    for (uint32_t i = 0; i < missing->count; i++)
        count += !is_absent(absent, missing->value[i].text);
    for (uint32_t i = 0; i < missing->count; i++)
        if (count >= target->w || !is_listed(skipped, missing->value[i].text))
            gr_absent_add(absent, missing->value[i].text);
}

const char *gr_absent_too_many(struct gr_absent *absent, const struct gr_target *target)
{
    if (absent->count < target->w)
        return NULL;
    struct gr_writer why;
    gr_writer_init(&why, 1 << 20);
    gr_text_print(&why,
        "W is %d, and these members were down, slow, unreachable or damaged:", (int)target->w);
    for (uint32_t i = 0; i < absent->count; i++)
        gr_text_print(&why, " %.*s", GR_TEXT_SHOWN(absent->name[i]));
    gr_write_u8(&why, 0);
    const char *text = (const char *)gr_arena_copy(&absent->arena, gr_writer_bytes(&why)).data;
    gr_writer_deinit(&why);
    return text;
}
