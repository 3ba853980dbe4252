// Parser for manually edited files of `key = value` lines.
//
// The parser skips empty lines, lines that start with #, a byte order mark and Windows line
// endings. The value is everything after the first =, so a trailing comment or quotes would
// silently become part of it. Such values are rejected with their line number, as are invisible
// characters.
#ifndef GR_SHELL_LINES_H
#define GR_SHELL_LINES_H

#include "base/base.h"
#include "base/error.h"

enum { GR_LINE_ORIGIN_BYTES = 256 };

struct gr_lines {
    const char *path;
    char *text, *rest;
    size_t size;                       // of the text
    int number;                        // of the present line, from 1
    char origin[GR_LINE_ORIGIN_BYTES]; // "gramme.conf:7"
    char *key, *value; // of it; in `text`. The key in small letters, with underscores
};

// Reads the whole file; `path` must live on. On failure ret_why holds one sentence, as of
// gr_file_read, and there is nothing to close.
GR_MUST_USE enum gr_err gr_lines_open(
    struct gr_lines *lines, const char *path, size_t bytes_max, char *ret_why, size_t why_size);
// The next line that says something. GR_ERR_NOT_FOUND: there is none; GR_ERR_INVALID: ret_why says
// what is wrong with it.
GR_MUST_USE enum gr_err gr_lines_next(struct gr_lines *lines, char *ret_why, size_t why_size);
// Wipes what was read: there may be a secret in it.
void gr_lines_close(struct gr_lines *lines);

// What somebody may have added to a value without meaning it, and what to do about it; NULL:
// nothing.
const char *gr_lines_fault(const char *value);

#endif
