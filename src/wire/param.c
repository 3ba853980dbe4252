// Parses, checks and prints the value of a typed parameter; see param.h.
//
//   param-1  A formatted value parses to the same value.
//   param-2  A size or a duration needs a unit, unless it is 0.
//
// Owns: nothing. Limits: a value has 63 bits.
#include "wire/param.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum { UNITS = 5, ARGUMENT_BYTES = 64 };

// Each of the three spellings is accepted.
struct unit {
    const char *name, *symbol, *letter;
    int64_t factor;
};

static const struct unit sizes[UNITS] = {
    {"b", "B", "b", 1},
    {"kb", "KiB", "k", INT64_C(1) << 10},
    {"mb", "MiB", "m", INT64_C(1) << 20},
    {"gb", "GiB", "g", INT64_C(1) << 30},
    {"tb", "TiB", "t", INT64_C(1) << 40},
};

enum { MILLISECOND, SECOND, MINUTE, HOUR, DAY };
static const struct unit durations[UNITS] = {
    [MILLISECOND] = {"ms", "ms", "ms", 1},
    [SECOND] = {"s", "s", "s", 1000},
    [MINUTE] = {"m", "min", "m", 60000},
    [HOUR] = {"h", "h", "h", 3600000},
    [DAY] = {"d", "d", "d", 86400000},
};

static const char booleans[] = "no yes false true off on 0 1";

__attribute__((format(printf, 2, 3))) static void append(
    struct gr_param_text *to, const char *format, ...)
{
    size_t size = strlen(to->text);
    va_list arguments;
    va_start(arguments, format);
    int added = vsnprintf(to->text + size, sizeof to->text - size, format, arguments);
    va_end(arguments);
    gr_assert(added >= 0 && (size_t)added < sizeof to->text - size);
}

// ---- words -----------------------------------------------------------------------------------

// The word at a position of a list with spaces. It is empty beyond the end of the list.
static struct gr_bytes word_at(const char *list, int64_t position)
{
    for (; position > 0 && *list != '\0'; position--) {
        list += strcspn(list, " ");
        list += strspn(list, " ");
    }
    return gr_bytes(list, strcspn(list, " "));
}

static bool is_same(struct gr_bytes text, const char *word)
{
    return text.size == strlen(word) && strncasecmp((const char *)text.data, word, text.size) == 0;
}

// -1 if the list does not have the text.
static int64_t position_of(const char *list, const char *text)
{
    for (int64_t position = 0; word_at(list, position).size > 0; position++)
        if (is_same(word_at(list, position), text))
            return position;
    return -1;
}

const char *gr_param_quorum_word(int64_t quorum)
{
    static const char *const words[] = {"quorum", "all", "local", "each"};
    return quorum >= GR_QUORUM_MAJORITY && quorum <= GR_QUORUM_EACH
               ? words[quorum - GR_QUORUM_MAJORITY]
               : NULL;
}

static uint8_t quorum_of(struct gr_bytes text)
{
    for (int quorum = GR_QUORUM_MAJORITY; quorum <= GR_QUORUM_EACH; quorum++)
        if (is_same(text, gr_param_quorum_word(quorum)))
            return (uint8_t)quorum;
    return is_same(text, "one");
}

// ---- parsing ---------------------------------------------------------------------------------

// Each of these returns -1 for an invalid text.

static int64_t parse_boolean(const char *text)
{
    int64_t position = position_of(booleans, text);
    return position < 0 ? -1 : position % 2;
}

// `units` is NULL for a number without a unit.
static int64_t parse_number(const char *text, const struct unit *units)
{
    char *rest = NULL;
    errno = 0;
    int64_t number = strtoll(text, &rest, 10);
    if (!isdigit((unsigned char)text[0]) || errno != 0)
        return -1;
    rest += strspn(rest, " ");
    if (*rest == '\0')
        return units == NULL || number == 0 ? number : -1; // param-2
    for (const struct unit *unit = units; unit != NULL && unit < units + UNITS; unit++)
        if (strcasecmp(rest, unit->name) == 0 || strcasecmp(rest, unit->symbol) == 0 ||
            strcasecmp(rest, unit->letter) == 0)
            return number <= INT64_MAX / unit->factor ? number * unit->factor : -1;
    return -1;
}

static int64_t parse_quorum(const char *text)
{
    int64_t number = parse_number(text, NULL);
    if (number >= 0)
        return number <= GR_REPLICAS_MAX ? number : -1;
    uint8_t quorum = quorum_of(gr_bytes_text(text));
    return quorum > 0 ? quorum : -1;
}

static const struct unit *units_of(const struct gr_param *param)
{
    return param->type == GR_PARAM_SIZE       ? sizes
           : param->type == GR_PARAM_DURATION ? durations
                                              : NULL;
}

static int64_t parse(const struct gr_param *param, const char *text)
{
    if (param->has_off && parse_boolean(text) == 0)
        return 0;
    switch (param->type) {
    case GR_PARAM_TEXT:
        return param->is_valid == NULL || param->is_valid(text) ? 1 : -1;
    case GR_PARAM_BOOLEAN:
        return parse_boolean(text);
    case GR_PARAM_CHOICE:
        return position_of(param->choices, text) < 0 && parse_boolean(text) == 0
                   ? position_of(param->choices, "off")
                   : position_of(param->choices, text);
    case GR_PARAM_REPLICAS:
    case GR_PARAM_QUORUM:
        return parse_quorum(text);
    default:
        return parse_number(text, units_of(param));
    }
}

bool gr_param_fits(const struct gr_param *param, int64_t value)
{
    if (param->has_off && value == 0)
        return true;
    if (param->type == GR_PARAM_TEXT || param->type == GR_PARAM_BOOLEAN)
        return value == 0 || value == 1;
    if (param->type == GR_PARAM_CHOICE)
        return value >= 0 && word_at(param->choices, value).size > 0;
    if (param->type == GR_PARAM_QUORUM && gr_param_quorum_word(value) != NULL)
        return true;
    if (param->type == GR_PARAM_REPLICAS && (value == GR_QUORUM_MAJORITY || value == GR_QUORUM_ALL))
        return true;
    return value >= param->least && value <= param->most;
}

bool gr_param_parse(const struct gr_param *param, const char *text, int64_t *ret)
{
    int64_t value = parse(param, text);
    if (!gr_param_fits(param, value))
        return false;
    *ret = value;
    return true;
}

bool gr_param_parse_bytes(const struct gr_param *param, struct gr_bytes text, int64_t *ret)
{
    char copy[ARGUMENT_BYTES] = "";
    if (text.size == 0 || text.size >= sizeof copy)
        return false;
    memcpy(copy, text.data, text.size);
    return strlen(copy) == text.size && gr_param_parse(param, copy, ret);
}

// ---- printing --------------------------------------------------------------------------------

// Uses the largest unit that divides the value, except days: `24h` is printed as it is
// usually written.
static void append_number(struct gr_param_text *to, const struct unit *units, int64_t value)
{
    if (units == NULL) {
        append(to, "%" PRId64, value);
        return;
    }
    const struct unit *unit = units == durations ? &units[HOUR] : &units[UNITS - 1];
    while (unit > units && (value == 0 || value % unit->factor != 0))
        unit--;
    append(to, "%" PRId64 "%s", value / unit->factor, unit->name);
}

struct gr_param_text gr_param_format(const struct gr_param *param, int64_t value)
{
    struct gr_param_text ret = {""};
    bool is_quorum = param->type == GR_PARAM_QUORUM || param->type == GR_PARAM_REPLICAS;
    gr_assert(param->type != GR_PARAM_TEXT || value == 0);
    if (param->type == GR_PARAM_CHOICE || param->type == GR_PARAM_BOOLEAN) {
        struct gr_bytes word =
            word_at(param->type == GR_PARAM_CHOICE ? param->choices : booleans, value);
        append(&ret, "%.*s", (int)word.size, (const char *)word.data);
    } else if (param->has_off && value == 0) {
        append(&ret, "off");
    } else if (is_quorum && gr_param_quorum_word(value) != NULL) {
        append(&ret, "%s", gr_param_quorum_word(value));
    } else {
        append_number(&ret, units_of(param), value);
    }
    return ret;
}

// "a, b or c"
static void append_choices(struct gr_param_text *to, const char *choices)
{
    for (int64_t i = 0; word_at(choices, i).size > 0; i++) {
        struct gr_bytes word = word_at(choices, i);
        const char *separator = word_at(choices, i + 1).size > 0 ? ", " : " or ";
        append(to, "%s%.*s", i > 0 ? separator : "", (int)word.size, (const char *)word.data);
    }
}

static void append_range(struct gr_param_text *to, const struct gr_param *param)
{
    const struct unit *units = units_of(param);
    const char *noun = units == sizes ? "size" : units == durations ? "duration" : "number";
    append(to, "%sa %s from ", param->has_off ? "off, or " : "", noun);
    append_number(to, units, param->least);
    append(to, " to ");
    append_number(to, units, param->most);
    for (int i = 0; units != NULL && i < UNITS; i++)
        append(to, "%s%s%s", i == 0 ? " (units: " : ", ", units[i].name, i == UNITS - 1 ? ")" : "");
    if (param->type == GR_PARAM_QUORUM)
        append(to, ", local or each");
    if (param->type == GR_PARAM_QUORUM || param->type == GR_PARAM_REPLICAS)
        append(to, " (or one, quorum, all)");
}

struct gr_param_text gr_param_allowed(const struct gr_param *param)
{
    struct gr_param_text ret = {""};
    if (param->allowed != NULL)
        append(&ret, "%s", param->allowed);
    else if (param->type == GR_PARAM_BOOLEAN)
        append(&ret, "yes or no");
    else if (param->type == GR_PARAM_CHOICE)
        append_choices(&ret, param->choices);
    else
        append_range(&ret, param);
    return ret;
}

// ---- approximations --------------------------------------------------------------------------

// The largest unit from `first` to `last` that does not exceed the value; otherwise `first`.
static const struct unit *unit_within(
    const struct unit *first, const struct unit *last, int64_t value)
{
    while (last > first && value < last->factor)
        last--;
    return last;
}

struct gr_param_text gr_param_round_size(int64_t bytes)
{
    struct gr_param_text ret = {""};
    const struct unit *unit = unit_within(sizes, &sizes[UNITS - 1], bytes);
    double number = (double)bytes / (double)unit->factor;
    append(&ret, "%.*f %s", number < 10 && unit > sizes, number, unit->symbol);
    return ret;
}

struct gr_param_text gr_param_round_duration(int64_t ms)
{
    struct gr_param_text ret = {""};
    const struct unit *unit = unit_within(&durations[SECOND], &durations[HOUR], ms / 2);
    append(&ret, "%" PRId64 " %s", (ms + unit->factor / 2) / unit->factor, unit->symbol);
    return ret;
}

struct gr_param_text gr_param_two_units(int64_t ms)
{
    struct gr_param_text ret = {""};
    const struct unit *unit = unit_within(&durations[SECOND], &durations[DAY], ms);
    append(&ret, "%" PRId64 "%s", ms / unit->factor, unit->name);
    if (unit > &durations[SECOND])
        append(&ret, " %" PRId64 "%s", ms % unit->factor / unit[-1].factor, unit[-1].name);
    return ret;
}
