// Parser for manually edited files of `key = value` lines; see lines.h.
#include "shell/os/lines.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "shell/os/file.h"

static bool begins_with(const char *text, const char *with)
{
    return strncmp(text, with, strlen(with)) == 0;
}

// Control characters, and in UTF-8 spaces that are none: they come with what is copied from a page.
static bool has_unseen(const char *text)
{
    static const char *const unseen[] = {"\xc2\xa0", "\xe2\x80\x80", "\xe2\x80\x81", "\xe2\x80\x82",
        "\xe2\x80\x83", "\xe2\x80\x84", "\xe2\x80\x85", "\xe2\x80\x86", "\xe2\x80\x87",
        "\xe2\x80\x88", "\xe2\x80\x89", "\xe2\x80\x8a", "\xe2\x80\x8b", "\xe2\x80\x8c",
        "\xe2\x80\x8d", "\xe2\x80\x8e", "\xe2\x80\x8f", "\xe2\x80\xaf", "\xe2\x81\xa0",
        "\xe3\x80\x80", "\xef\xbb\xbf"};
    for (; *text != '\0'; text++) {
        if (((unsigned char)*text < ' ' && *text != '\t') || *text == 127)
            return true;
        for (size_t i = 0; (unsigned char)*text >= 0x80 && i < GR_COUNT(unseen); i++)
            if (begins_with(text, unseen[i]))
                return true;
    }
    return false;
}

const char *gr_lines_fault(const char *value)
{
    static const char *const quotes[] = {"\"", "'", "`", "\xe2\x80\x98", "\xe2\x80\x99",
        "\xe2\x80\x9a", "\xe2\x80\x9c", "\xe2\x80\x9d", "\xe2\x80\x9e", "\xc2\xab"};
    static const char *const comments[] = {"#", ";", "//"};
    for (size_t i = 0; i < GR_COUNT(quotes); i++)
        if (begins_with(value, quotes[i]))
            return "quotes are not supported and would become part of the value; remove them";
    for (size_t i = 0; i < GR_COUNT(comments); i++)
        for (const char *at = value; (at = strstr(at, comments[i])) != NULL; at++)
            if (i < 2 && at == value)
                return "a comment must be on its own line";
            else if (at > value && (at[-1] == ' ' || at[-1] == '\t'))
                return "a trailing comment would become part of the value; move it to its own line";
    size_t size = strlen(value);
    if (size > 0 && (value[size - 1] == ';' || value[size - 1] == ','))
        return "a trailing semicolon or comma would become part of the value; remove it";
    if (value[0] == '=')
        return "the value starts with a second =; remove it";
    return has_unseen(value) ? "the value contains an invisible character; retype it" : NULL;
}

enum gr_err gr_lines_open(
    struct gr_lines *lines, const char *path, size_t bytes_max, char *ret_why, size_t why_size)
{
    char *text = NULL;
    enum gr_err err = gr_file_read(path, bytes_max, &text, ret_why, why_size);
    if (err != GR_OK)
        return err;
    *lines = (struct gr_lines){.path = path, .text = text, .rest = text, .size = strlen(text)};
    if (begins_with(text, "\xef\xbb\xbf"))
        lines->rest += 3;
    return GR_OK;
}

// The text up to the next line end, be it that of Unix, Windows or old Macs.
static char *take_line(struct gr_lines *lines)
{
    char *line = lines->rest, *end = line + strcspn(line, "\r\n");
    bool both = end[0] == '\r' && end[1] == '\n';
    lines->rest = *end == '\0' ? NULL : end + 1 + both;
    *end = '\0';
    lines->number++;
    return gr_text_trim(line);
}

enum gr_err gr_lines_next(struct gr_lines *lines, char *ret_why, size_t why_size)
{
    char *line;
    do {
        if (lines->rest == NULL)
            return GR_ERR_NOT_FOUND;
        line = take_line(lines);
    } while (line[0] == '\0' || line[0] == '#');
    snprintf(lines->origin, sizeof(lines->origin), "%.200s:%d", lines->path, lines->number);
    char *equals = strchr(line, '=');
    if (equals == NULL) { // not all of it: it may be a secret
        snprintf(ret_why, why_size, "%.220s: \"%.20s\" is not a `key = value` line.", lines->origin,
            line);
        return GR_ERR_INVALID;
    }
    *equals = '\0';
    lines->key = gr_text_trim(line);
    lines->value = gr_text_trim(equals + 1);
    for (char *at = lines->key; *at != '\0'; at++)
        *at = *at == '-' ? '_' : (char)tolower((unsigned char)*at);
    const char *fault = gr_lines_fault(lines->value);
    if (fault == NULL)
        return GR_OK;
    snprintf(ret_why, why_size, "%.220s: %.40s: %s.", lines->origin, lines->key, fault);
    return GR_ERR_INVALID;
}

void gr_lines_close(struct gr_lines *lines)
{
    explicit_bzero(lines->text, lines->size);
    gr_hook_memory(lines->text, 0);
}
