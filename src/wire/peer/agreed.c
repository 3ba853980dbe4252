// Settings of the cluster, as bytes and as words; see agreed.h.
//
//   agreed-1  One value, one row of bytes (layout-1): u8 format | the value, u8 of R, W and
//       durability, else u32 | u64 ms since 1970, when, and text, at which node it was set.
//   agreed-2  What is printed is read back as the same value.
#include "wire/peer/agreed.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { FORMAT = 1, DIGITS_MAX = 9 };

// ---- bytes -----------------------------------------------------------------------------------

static bool is_narrow(enum gr_agreed_key key)
{
    return key <= GR_AGREED_DURABILITY; // u8; the others are u32
}

static bool is_word(const char *text, size_t size)
{
    for (size_t i = 0; i < size; i++)
        if (text[i] <= ' ' || text[i] > '~')
            return false;
    return true;
}

void gr_agreed_encode(struct gr_writer *out, enum gr_agreed_key key, const struct gr_agreed *agreed)
{
    size_t size = strlen(agreed->by);
    gr_assert(gr_agreed_fits(key, agreed->value));
    gr_assert(size <= GR_NAME_BYTES_MAX && is_word(agreed->by, size));
    gr_write_u8(out, FORMAT);
    if (is_narrow(key))
        gr_write_u8(out, (uint8_t)agreed->value);
    else
        gr_write_u32(out, agreed->value);
    gr_write_u64(out, (uint64_t)agreed->at.ms);
    gr_write_u8(out, (uint8_t)size);
    gr_write_bytes(out, gr_bytes(agreed->by, size));
}

enum gr_err gr_agreed_decode(enum gr_agreed_key key, struct gr_bytes bytes, struct gr_agreed *ret)
{
    struct gr_reader in = gr_reader_of(bytes);
    struct gr_agreed agreed = {0};
    if (gr_read_u8(&in) != FORMAT)
        return GR_ERR_MALFORMED;
    agreed.value = is_narrow(key) ? gr_read_u8(&in) : gr_read_u32(&in);
    agreed.at = (struct gr_wall){(int64_t)gr_read_u64(&in)};
    struct gr_bytes by = gr_read_bytes(&in, gr_read_u8(&in));
    if (!gr_reader_done(&in) || !gr_agreed_fits(key, agreed.value) || by.size > GR_NAME_BYTES_MAX ||
        !is_word((const char *)by.data, by.size))
        return GR_ERR_MALFORMED;
    if (by.size > 0)
        memcpy(agreed.by, by.data, by.size);
    *ret = agreed;
    return GR_OK;
}

// ---- words -----------------------------------------------------------------------------------

static char lower(uint8_t letter)
{
    return (char)(letter >= 'A' && letter <= 'Z' ? letter + 'a' - 'A' : letter);
}

static bool is(struct gr_bytes text, const char *word)
{
    size_t size = strlen(word);
    for (size_t i = 0; i < size && i < text.size; i++)
        if (lower(text.data[i]) != word[i])
            return false;
    return text.size == size;
}

// Up to DIGITS_MAX digits and no zero before others; what is behind them is *ret_unit.
static bool read_digits(struct gr_bytes text, uint32_t *ret_number, struct gr_bytes *ret_unit)
{
    size_t digits = 0;
    uint32_t number = 0;
    for (; digits < text.size && text.data[digits] >= '0' && text.data[digits] <= '9'; digits++) {
        if (digits == DIGITS_MAX)
            return false;
        number = number * 10 + (uint32_t)(text.data[digits] - '0');
    }
    if (digits == 0 || (digits > 1 && text.data[0] == '0'))
        return false;
    *ret_number = number;
    *ret_unit = gr_bytes(text.data + digits, text.size - digits);
    return true;
}

struct unit {
    const char *name;
    uint32_t size;
};

// One of the units, which end with a size of 0.
static bool read_number(struct gr_bytes text, const struct unit *unit, uint64_t *ret_number)
{
    uint32_t number;
    struct gr_bytes behind;
    if (!read_digits(text, &number, &behind))
        return false;
    while (unit->size > 0 && !is(behind, unit->name))
        unit++;
    *ret_number = (uint64_t)number * unit->size;
    return unit->size > 0;
}

static const struct unit *units_of(enum gr_agreed_kind kind)
{
    static const struct unit times[] = {
        {"ms", 1}, {"s", 1000}, {"m", 60000}, {"h", 3600000}, {NULL, 0}};
    static const struct unit sizes[] = {{"b", 1}, {"kb", 1 << 10}, {"mb", 1 << 20}, {NULL, 0}};
    static const struct unit counts[] = {{"", 1}, {NULL, 0}};
    return kind == GR_AGREED_DURATION ? times : kind == GR_AGREED_SIZE ? sizes : counts;
}

static bool has_unit(const struct gr_agreed_info *info)
{
    return info->kind == GR_AGREED_DURATION || info->kind == GR_AGREED_SIZE;
}

bool gr_agreed_read(enum gr_agreed_key key, struct gr_bytes text, uint32_t *ret_value)
{
    const struct gr_agreed_info *info = gr_agreed_info(key);
    uint64_t value = 0;
    if (info->kind == GR_AGREED_CHOICE) {
        while (value <= info->most && !is(text, info->choices[value]))
            value++;
    } else if (info->kind == GR_AGREED_QUORUM && (is(text, "local") || is(text, "each"))) {
        *ret_value = is(text, "local") ? GR_QUORUM_LOCAL : GR_QUORUM_EACH;
        return true;
    } else if (!(has_unit(info) && (is(text, "off") || is(text, "0"))) &&
               !read_number(text, units_of(info->kind), &value)) {
        return false;
    }
    if (value < info->least || value > info->most)
        return false;
    *ret_value = (uint32_t)value;
    return true;
}

// In the largest unit that has it whole.
static void print_number(uint32_t value, const struct unit *unit, char ret[GR_AGREED_TEXT])
{
    const struct unit *best = unit;
    for (; unit->size > 0; unit++)
        if (unit->size > best->size && value % unit->size == 0)
            best = unit;
    snprintf(ret, GR_AGREED_TEXT, "%" PRIu32 "%s", value / best->size, best->name);
}

void gr_agreed_print(enum gr_agreed_key key, uint32_t value, char ret[GR_AGREED_TEXT])
{
    const struct gr_agreed_info *info = gr_agreed_info(key);
    gr_assert(gr_agreed_fits(key, value));
    if (info->kind == GR_AGREED_CHOICE)
        snprintf(ret, GR_AGREED_TEXT, "%s", info->choices[value]);
    else if (info->kind == GR_AGREED_QUORUM && gr_quorum_by_site((uint8_t)value))
        snprintf(ret, GR_AGREED_TEXT, value == GR_QUORUM_LOCAL ? "local" : "each");
    else if (has_unit(info) && value == 0)
        snprintf(ret, GR_AGREED_TEXT, "off");
    else
        print_number(value, units_of(info->kind), ret);
}

// Appends a word of a list such as "a, b or c". `last` separates the last two words.
static void add_word(struct gr_agreed_words *list, const char *word, bool is_last, const char *last)
{
    size_t size = strlen(list->text), room = sizeof list->text - size;
    int added = snprintf(list->text + size, room, "%s%s",
        size == 0 ? ""
        : is_last ? last
                  : ", ",
        word);
    gr_assert(added > 0 && (size_t)added < room);
}

struct gr_agreed_words gr_agreed_possible(enum gr_agreed_key key)
{
    const struct gr_agreed_info *info = gr_agreed_info(key);
    struct gr_agreed_words words = {""};
    char least[GR_AGREED_TEXT], most[GR_AGREED_TEXT];
    uint32_t lowest = GR_MAX(info->least, info->least_useful);
    print_number(GR_MAX(lowest, (uint32_t)has_unit(info)), units_of(info->kind), least);
    print_number(info->most, units_of(info->kind), most);
    const char *off = info->least == 0 ? "off, or " : "";
    switch (info->kind) {
    case GR_AGREED_QUORUM:
    case GR_AGREED_OWNERS:
        snprintf(words.text, sizeof words.text, "%s to N%s", least,
            info->kind == GR_AGREED_QUORUM ? ", local or each" : "");
        break;
    case GR_AGREED_CHOICE:
        for (uint32_t i = 0; i <= info->most; i++)
            add_word(&words, info->choices[i], i == info->most, " or ");
        break;
    case GR_AGREED_INTEGER:
        snprintf(words.text, sizeof words.text, "a number from %s to %s", least, most);
        break;
    case GR_AGREED_SIZE:
        snprintf(
            words.text, sizeof words.text, "%sa size from %s to %s (b, kb, mb)", off, least, most);
        break;
    case GR_AGREED_DURATION:
        snprintf(words.text, sizeof words.text, "%sa duration from %s to %s", off, least, most);
        break;
    }
    return words;
}

struct gr_agreed_words gr_agreed_names(void)
{
    struct gr_agreed_words words = {""};
    for (enum gr_agreed_key key = 1; key < GR_AGREED_KEYS; key++)
        add_word(&words, gr_agreed_name(key), key == GR_AGREED_KEYS - 1, " and ");
    return words;
}
