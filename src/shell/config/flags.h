// Reads the flags of a command line with getopt_long.
//
// A flag is written as `--name value`, `--name=value` or, if it has a letter, `-l value`. The dashes
// within a name may be underscores. A boolean takes a value only after `=`.
#ifndef GR_SHELL_FLAGS_H
#define GR_SHELL_FLAGS_H

#include <getopt.h>

#include "wire/param.h"

enum { GR_FLAGS_MAX = 64, GR_FLAG_NAME_BYTES = 32 };

enum gr_flag_result {
    GR_FLAG_END,
    GR_FLAG_FOUND,    // `id` and `value` are set; a boolean without a value has NULL
    GR_FLAG_NO_VALUE, // `id` is set
    GR_FLAG_UNKNOWN,  // the word starts with a dash, but is none of the flags
    GR_FLAG_ARGUMENT, // any other word, a lone dash, and every word after `--`
};

// The caller sets argc and argv, which are borrowed, and zeroes the rest. argv[0] is the first word
// to read, not the program's name.
struct gr_flags {
    int argc;
    char *const *argv;
    int next; // the index of the next word
    // The last result.
    char *word;
    int id;
    const char *value;
    // Private.
    bool has_ended;
    int count;
    struct {
        int id;
        char letter, dashed[GR_FLAG_NAME_BYTES], underscored[GR_FLAG_NAME_BYTES];
    } known[GR_FLAGS_MAX];
    struct option options[2 * GR_FLAGS_MAX + 1];
    char letters[2 * GR_FLAGS_MAX + 1];
};

// Makes the parameter a known flag, which gr_flags_next reports as `id`.
void gr_flags_add(struct gr_flags *flags, const struct gr_param *param, int id);
// Reads one flag with its value, or one other word. Only the main thread may call it.
enum gr_flag_result gr_flags_next(struct gr_flags *flags);

#endif
