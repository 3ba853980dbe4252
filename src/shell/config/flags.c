// Reads the flags of a command line with getopt_long; see flags.h.
//
//   flags-1  A flag must be spelled out. getopt_long also accepts abbreviations, which a new flag
//       would make ambiguous.
//   flags-2  A word is never a group of short flags. The ACL rule `-object` is not `-o bject`.
//
// Owns: nothing. Limits: GR_FLAGS_MAX.
#include "shell/config/flags.h"

#include <stdio.h>
#include <string.h>

// getopt_long reports a long option as this number plus its index in `options`.
enum { FIRST_LONG = 256 };

static void spell(const char *name, char separator, char ret[GR_FLAG_NAME_BYTES])
{
    gr_assert(snprintf(ret, GR_FLAG_NAME_BYTES, "%s", name) < GR_FLAG_NAME_BYTES);
    for (char *at = ret; (at = strpbrk(at, "-_")) != NULL; at++)
        *at = separator;
}

void gr_flags_add(struct gr_flags *flags, const struct gr_param *param, int id)
{
    gr_assert(flags->count < GR_FLAGS_MAX);
    int row = flags->count++, index = 2 * row;
    bool is_boolean = param->type == GR_PARAM_BOOLEAN;
    int has_arg = is_boolean ? optional_argument : required_argument;
    char *dashed = flags->known[row].dashed, *underscored = flags->known[row].underscored;
    flags->known[row].id = id;
    flags->known[row].letter = param->letter;
    spell(param->name, '-', dashed);
    spell(param->name, '_', underscored);
    flags->options[index] = (struct option){dashed, has_arg, NULL, FIRST_LONG + index};
    flags->options[index + 1] = (struct option){underscored, has_arg, NULL, FIRST_LONG + index + 1};
    if (param->letter != 0) {
        size_t size = strlen(flags->letters);
        flags->letters[size] = param->letter;
        flags->letters[size + 1] = is_boolean ? '\0' : ':';
    }
}

// The row of the option that getopt_long has found, or -1 unless the word is exactly that option.
static int exact_row(const struct gr_flags *flags, int found)
{
    const char *word = flags->word;
    if (found >= FIRST_LONG) { // flags-1
        int index = found - FIRST_LONG;
        return strcspn(word + 2, "=") == strlen(flags->options[index].name) ? index / 2 : -1;
    }
    for (int row = 0; row < flags->count; row++)
        if (found != 0 && flags->known[row].letter == found && word[2] == '\0') // flags-2
            return row;
    return -1;
}

enum gr_flag_result gr_flags_next(struct gr_flags *flags)
{
    if (!flags->has_ended && flags->next < flags->argc &&
        strcmp(flags->argv[flags->next], "--") == 0) {
        flags->has_ended = true;
        flags->next++;
    }
    if (flags->next == flags->argc)
        return GR_FLAG_END;
    flags->word = flags->argv[flags->next++];
    if (flags->has_ended || flags->word[0] != '-' || flags->word[1] == '\0')
        return GR_FLAG_ARGUMENT;
    // getopt_long starts anew at each flag. Otherwise it would continue within a rejected word.
    char program[] = "gramme",
         *following = flags->next < flags->argc ? flags->argv[flags->next] : NULL;
    char *words[] = {program, flags->word, following, NULL};
    optind = 0;
    opterr = 0;
    int found = getopt_long(following != NULL ? 3 : 2, words, flags->letters, flags->options, NULL);
    int row = exact_row(flags, found == '?' ? optopt : found);
    if (row < 0)
        return GR_FLAG_UNKNOWN;
    flags->id = flags->known[row].id;
    flags->value = optarg;
    flags->next += optind - 2;
    return found == '?' ? GR_FLAG_NO_VALUE : GR_FLAG_FOUND;
}
