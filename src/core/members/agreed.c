// Settings of the cluster: their names, and what each may be; see agreed.h.
//
// Source: §4.5 and §6.1, which leave R, W and durability to whoever runs it. Owns: nothing.
#include "core/members/agreed.h"

#define RANGE(from, to)  .least = (from), .most = (to)
#define OFF_OR(from, to) .least_useful = (from), .most = (to)
#define WORDS(...)       ((const char *const[]){__VA_ARGS__})
#define CHOICES(...)     .choices = WORDS(__VA_ARGS__), .most = GR_COUNT(WORDS(__VA_ARGS__)) - 1
#define ROW(symbol, stored_as, text, of_kind, allowed, by_default, version, summary)               \
    [GR_AGREED_##symbol] = {.name = (text),                                                        \
        .number = (stored_as),                                                                     \
        .kind = GR_AGREED_##of_kind,                                                               \
        .initial = (by_default),                                                                   \
        .since = (version),                                                                        \
        allowed},
static const struct gr_agreed_info table[GR_AGREED_KEYS] = {GR_AGREED_TABLE(ROW)};

const struct gr_agreed_info *gr_agreed_info(enum gr_agreed_key key)
{
    gr_assert(key > 0 && key < GR_AGREED_KEYS);
    return &table[key];
}

const char *gr_agreed_name(enum gr_agreed_key key)
{
    return gr_agreed_info(key)->name;
}

bool gr_agreed_fits(enum gr_agreed_key key, uint32_t value)
{
    const struct gr_agreed_info *info = gr_agreed_info(key);
    if (info->kind == GR_AGREED_QUORUM && (value == GR_QUORUM_LOCAL || value == GR_QUORUM_EACH))
        return true;
    return value >= info->least && value <= info->most;
}
