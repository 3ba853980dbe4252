// Reads and writes manually edited files of `key = value` lines.
//
// The parser skips empty lines, lines that start with # and a byte order mark. It accepts any line
// ending. A value can be enclosed in double or single quotes, within which that quote is doubled and
// nothing else is special. Any other value is the rest of its line. It is rejected if it seems to have
// a trailing comment, a stray separator or an invisible character.
#ifndef GR_SHELL_LINES_H
#define GR_SHELL_LINES_H

#include "base/bytes.h"
#include "base/error.h"

enum { GR_LINE_ORIGIN_BYTES = 256 };

struct gr_lines {
    const char *path;
    char *text, *rest;
    size_t size;          // of the text
    const char *list_key; // the value of this key is a list of labels; NULL after gr_lines_open
    // The current line.
    int number;                        // from 1
    char origin[GR_LINE_ORIGIN_BYTES]; // "gramme.conf:7"
    char *key;                         // in lower case, with underscores; it points into `text`
    char *value;                       // without its quotes; likewise
    bool is_quoted;
};

// Reads the whole file. `path` is borrowed. On failure ret_why holds the sentence of gr_file_read, and
// there is nothing to close.
[[nodiscard]] enum gr_err gr_lines_open(
    struct gr_lines *lines, const char *path, size_t bytes_max, char *ret_why, size_t why_size);
// Reads the next line that has a key. GR_ERR_NOT_FOUND: there is none. GR_ERR_INVALID: ret_why has
// the reason.
[[nodiscard]] enum gr_err gr_lines_next(struct gr_lines *lines, char *ret_why, size_t why_size);
// Wipes the text, which can contain a secret.
void gr_lines_close(struct gr_lines *lines);

// The next three return NULL, or the reason for a rejection and its remedy.

// Checks a value that is not quoted.
const char *gr_lines_fault(const char *value);
// Checks a label that is not quoted: the name of a node, host, rack or site, or an address.
const char *gr_lines_label_fault(const char *label);
// Checks one word of a list, and removes its quotes in place.
const char *gr_lines_read_label(char *word);

// These append a value or a label, with quotes if it needs them. It must not contain a line break.
void gr_lines_write_value(struct gr_writer *out, const char *value);
void gr_lines_write_label(struct gr_writer *out, const char *label);

#endif
