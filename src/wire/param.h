// Typed parameters: node settings, cluster-wide settings and command-line options.
//
// A row describes one parameter. This module parses, checks and prints its value, so that all three
// kinds accept the same spellings. Words and units are case-insensitive.
#ifndef GR_WIRE_PARAM_H
#define GR_WIRE_PARAM_H

#include "base/base.h"
#include "core/data/ring.h"

enum gr_param_type {
    GR_PARAM_TEXT,     // 1, or 0 for `off`; the caller keeps the text
    GR_PARAM_BOOLEAN,  // 0 or 1
    GR_PARAM_CHOICE,   // the position of a word in `choices`
    GR_PARAM_INTEGER,  // not negative
    GR_PARAM_SIZE,     // bytes
    GR_PARAM_DURATION, // milliseconds
    GR_PARAM_REPLICAS, // a number, GR_QUORUM_MAJORITY or GR_QUORUM_ALL
    GR_PARAM_QUORUM,   // the same, GR_QUORUM_LOCAL or GR_QUORUM_EACH
};

// The quorums `quorum` and `all`. Buckets store these numbers.
enum { GR_QUORUM_MAJORITY = 252, GR_QUORUM_ALL = 253 };

struct gr_param {
    const char *name;
    const char *initial; // the default as an operator would write it, or ""
    const char *help;    // one line
    enum gr_param_type type;
    int64_t least, most;                // the range of a number
    const char *choices;                // separated by spaces
    bool has_off;                       // `off` is allowed, and has the value 0
    bool (*is_valid)(const char *text); // of a TEXT; NULL: any text is
    const char *allowed;                // if not NULL, replaces the text of gr_param_allowed
    char letter;                        // the short form of its flag, or 0
};

// The type of a row, as designated initializers.
#define GR_PARAM_RANGE(kind, from, to) .type = GR_PARAM_##kind, .least = (from), .most = (to)
#define GR_PARAM_CHOICES(words)        .type = GR_PARAM_CHOICE, .choices = (words)

// A short text that is returned by value.
struct gr_param_text {
    char text[192];
};

// Returns false, with *ret untouched, if the parameter does not allow the text.
bool gr_param_parse(const struct gr_param *param, const char *text, int64_t *ret);
// The same for an argument of a command. The type must not be TEXT.
bool gr_param_parse_bytes(const struct gr_param *param, struct gr_bytes text, int64_t *ret);
// True if gr_param_parse can return this value.
bool gr_param_fits(const struct gr_param *param, int64_t value);
// The exact value, such as "64mb". Of a TEXT, only `off` can be formatted.
struct gr_param_text gr_param_format(const struct gr_param *param, int64_t value);
// The allowed values, for an error message: "a number from 1 to 100".
struct gr_param_text gr_param_allowed(const struct gr_param *param);

// The word for a quorum, or NULL if it is a number.
const char *gr_param_quorum_word(int64_t quorum);
// Replaces `quorum` and `all` by their number of replicas. Any other value is unchanged.
static inline int64_t gr_param_replicas(int64_t quorum, uint8_t n)
{
    return quorum == GR_QUORUM_MAJORITY ? n / 2 + 1 : quorum == GR_QUORUM_ALL ? n : quorum;
}

// Approximations for reports: "1.5 MiB", "90 min" and "3d 4h".
struct gr_param_text gr_param_round_size(int64_t bytes);
struct gr_param_text gr_param_round_duration(int64_t ms);
struct gr_param_text gr_param_two_units(int64_t ms);

#endif
