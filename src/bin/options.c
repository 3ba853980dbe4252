// The options of all commands; see options.h.
//
// A command names its options with a set of bits. Any other option is an error that lists the valid
// ones. Values are checked here, so a command sees only valid ones.
#include "bin/options.h"

#include <stdio.h>
#include <string.h>

#include "shell/config/flags.h"

struct row {
    struct gr_param param;
    size_t offset;     // in struct gr_options
    const char *value; // its name in help
};

#define TEXT    .type = GR_PARAM_TEXT
#define BOOLEAN .type = GR_PARAM_BOOLEAN
#define RANGE   GR_PARAM_RANGE
#define DURATION(most)                                                                             \
    RANGE(DURATION, 1, most), .allowed = "a duration such as 500ms, 30s, 5m or 2h"
#define OUTPUT_FORMAT GR_PARAM_CHOICES("table json raw"), .letter = 'o' // as in enum gr_output
#define ROW(symbol, text, member, type, value, summary)                                            \
    {{.name = (text), .initial = "", .help = (summary), type},                                     \
        offsetof(struct gr_options, member), value},
static const struct row table[GR_OPTION_COUNT] = {GR_OPTIONS(ROW)};

const struct gr_param *gr_options_param(enum gr_option option)
{
    return &table[option].param;
}

static bool add_skip(struct gr_options *options, const char *text, char *ret_why, size_t why_size)
{
    size_t count = 0;
    while (options->skip[count] != NULL)
        count++;
    if (count == GR_OPTION_LIST_MAX) {
        snprintf(ret_why, why_size, "--skip can be given %d times at most", GR_OPTION_LIST_MAX);
        return false;
    }
    options->skip[count] = text;
    return true;
}

static bool set_value(enum gr_option option, const char *text, struct gr_options *options,
    char *ret_why, size_t why_size)
{
    const struct gr_param *param = &table[option].param;
    void *member = (char *)options + table[option].offset;
    int64_t number = 0;
    if (!gr_param_parse(param, text, &number)) {
        snprintf(ret_why, why_size, "--%s must be %s, not '%s'", param->name,
            gr_param_allowed(param).text, text);
        return false;
    }
    if (option == GR_OPTION_SKIP)
        return add_skip(options, text, ret_why, why_size);
    if (option == GR_OPTION_OUTPUT)
        options->output = (enum gr_output)number;
    else if (param->type == GR_PARAM_TEXT)
        *(const char **)member = text;
    else if (param->type == GR_PARAM_BOOLEAN)
        *(bool *)member = number != 0;
    else
        *(int64_t *)member = number;
    return true;
}

static void say_unknown(uint64_t allowed, const char *word, char *ret_why, size_t why_size)
{
    char names[256];
    gr_options_names(allowed, names, sizeof(names));
    snprintf(ret_why, why_size,
        "unknown option %s%s%s (put -- before an argument that starts with a dash)", word,
        names[0] != 0 ? "; valid options: " : "", names);
}

bool gr_options_parse(uint64_t allowed, int *argc, char **argv, struct gr_options *ret_options,
    char *ret_why, size_t why_size)
{
    struct gr_options options = {0};
    struct gr_flags flags = {.argc = *argc, .argv = argv};
    int words = 0;
    for (int i = 0; i < GR_OPTION_COUNT; i++)
        if ((allowed >> i & 1) != 0)
            gr_flags_add(&flags, &table[i].param, i);
    for (enum gr_flag_result result; (result = gr_flags_next(&flags)) != GR_FLAG_END;) {
        bool is_rule =
            result == GR_FLAG_UNKNOWN && (allowed & GR_TAKES_DASHES) && flags.word[1] != '-';
        if (result == GR_FLAG_ARGUMENT || is_rule) {
            argv[words++] = flags.word;
        } else if (result == GR_FLAG_UNKNOWN) {
            say_unknown(allowed, flags.word, ret_why, why_size);
            return false;
        } else if (result == GR_FLAG_NO_VALUE) {
            snprintf(ret_why, why_size, "%s needs a value: %s %s", flags.word, flags.word,
                table[flags.id].value);
            return false;
        } else if (!set_value((enum gr_option)flags.id, flags.value != NULL ? flags.value : "yes",
                       &options, ret_why, why_size)) {
            return false;
        }
    }
    *argc = words;
    *ret_options = options;
    return true;
}

bool gr_options_take_output(int *argc, char **argv, bool *ret_json)
{
    const struct gr_param *param = &table[GR_OPTION_OUTPUT].param;
    struct gr_flags flags = {.argc = *argc, .argv = argv};
    int64_t output = GR_OUTPUT_TABLE;
    *argc = 0;
    gr_flags_add(&flags, param, 0);
    for (enum gr_flag_result result; (result = gr_flags_next(&flags)) != GR_FLAG_END;) {
        if (result == GR_FLAG_ARGUMENT || result == GR_FLAG_UNKNOWN)
            argv[(*argc)++] = flags.word;
        else if (result == GR_FLAG_NO_VALUE || !gr_param_parse(param, flags.value, &output))
            return false;
    }
    *ret_json = output == GR_OUTPUT_JSON;
    return output != GR_OUTPUT_RAW;
}

bool gr_options_has_help(int argc, char **argv)
{
    struct gr_flags flags = {.argc = argc, .argv = argv};
    gr_flags_add(&flags, &(struct gr_param){.name = "help", BOOLEAN, .letter = 'h'}, 0);
    for (enum gr_flag_result result; (result = gr_flags_next(&flags)) != GR_FLAG_END;)
        if (result == GR_FLAG_FOUND)
            return true;
    return false;
}

const char *gr_options_row(enum gr_option option, char *ret_name, size_t size)
{
    const struct row *row = &table[option];
    char brief[] = {'-', row->param.letter, ',', ' ', '\0'};
    snprintf(ret_name, size, "%s--%s%s%s", row->param.letter != 0 ? brief : "", row->param.name,
        row->value[0] != 0 ? " " : "", row->value);
    return row->param.help;
}

void gr_options_print(uint64_t allowed)
{
    for (size_t i = 0; i < GR_OPTION_COUNT; i++) {
        if ((allowed >> i & 1) == 0)
            continue;
        char name[64];
        const char *help = gr_options_row((enum gr_option)i, name, sizeof(name));
        printf("    %-22s %s\n", name, help);
    }
}

void gr_options_names(uint64_t allowed, char *ret, size_t size)
{
    size_t used = 0;
    ret[0] = 0;
    for (size_t i = 0; i < GR_OPTION_COUNT && used < size; i++)
        if ((allowed >> i & 1) != 0)
            used += (size_t)snprintf(
                ret + used, size - used, "%s--%s", used > 0 ? " " : "", table[i].param.name);
}
