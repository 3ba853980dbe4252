// Reads and writes manually edited files of `key = value` lines; see lines.h.
//
//   lines-1  A written value or label is read back unchanged.
#include "shell/os/lines.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "shell/os/file.h"

static bool begins_with(const char *text, const char *with)
{
    return strncmp(text, with, strlen(with)) == 0;
}

// Control characters, and the Unicode spaces that text copied from a web page often has.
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

static bool is_quote(char letter)
{
    return letter == '"' || letter == '\'';
}

const char *gr_lines_fault(const char *value)
{
    static const char *const quotes[] = {"`", "\xe2\x80\x98", "\xe2\x80\x99", "\xe2\x80\x9a",
        "\xe2\x80\x9c", "\xe2\x80\x9d", "\xe2\x80\x9e", "\xc2\xab"};
    static const char *const comments[] = {"#", ";", "//"};
    if (is_quote(value[0])) // of an environment variable
        return "quotes are not supported and would become part of the value; remove them";
    for (size_t i = 0; i < GR_COUNT(quotes); i++)
        if (begins_with(value, quotes[i]))
            return "typographic quotes and backticks would become part of the value; remove them";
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

const char *gr_lines_label_fault(const char *label)
{
    return strpbrk(label, ",;=\"`") == NULL
               ? NULL
               : "a comma, semicolon, = or quote would become part of the label; remove it, or quote the label";
}

// ---- quotes ----------------------------------------------------------------------------------

// The text after the quote that closes text[0], or NULL.
static const char *after_quotes(const char *text)
{
    const char *at = text;
    while ((at = strchr(at + 1, text[0])) != NULL && at[1] == text[0])
        at++;
    return at != NULL ? at + 1 : NULL;
}

// Removes the quotes in place. Returns NULL, or the reason for a rejection.
static const char *unquote(char *text)
{
    const char *after = after_quotes(text);
    if (after == NULL)
        return "the closing quote is missing";
    if (*after != '\0')
        return "text follows the closing quote; move a comment to its own line, and double a quote "
               "that is part of the value";
    char quote = text[0], *to = text;
    for (const char *from = text + 1; from < after - 1; from += 1 + (*from == quote))
        *to++ = *from;
    *to = '\0';
    return NULL;
}

const char *gr_lines_read_label(char *word)
{
    return is_quote(word[0]) ? unquote(word) : gr_lines_label_fault(word);
}

static void write_text(struct gr_writer *out, const char *text, bool is_quoted)
{
    gr_assert(strpbrk(text, "\r\n") == NULL);
    struct gr_bytes quote = gr_bytes_text(is_quoted ? "\"" : "");
    gr_write_bytes(out, quote);
    for (; *text != '\0'; text++) {
        gr_write_u8(out, (uint8_t)*text);
        if (*text == '"')
            gr_write_bytes(out, quote);
    }
    gr_write_bytes(out, quote);
}

// lines-1.
void gr_lines_write_value(struct gr_writer *out, const char *value)
{
    size_t size = strlen(value);
    bool is_padded =
        size > 0 && (isspace((unsigned char)value[0]) || isspace((unsigned char)value[size - 1]));
    write_text(out, value, is_padded || gr_lines_fault(value) != NULL);
}

// lines-1. After the space that precedes a label, // would look like a comment.
void gr_lines_write_label(struct gr_writer *out, const char *label)
{
    write_text(out, label,
        gr_lines_label_fault(label) != NULL || gr_lines_fault(label) != NULL ||
            begins_with(label, "//"));
}

// ---- reading ---------------------------------------------------------------------------------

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

// A line ends with LF, CRLF or CR.
static char *take_line(struct gr_lines *lines)
{
    char *line = lines->rest, *end = line + strcspn(line, "\r\n");
    bool both = end[0] == '\r' && end[1] == '\n';
    lines->rest = *end == '\0' ? NULL : end + 1 + both;
    *end = '\0';
    lines->number++;
    return gr_text_trim(line);
}

static enum gr_err read_value(struct gr_lines *lines, char *ret_why, size_t why_size)
{
    const char *bare = lines->value;
    lines->is_quoted = is_quote(bare[0]);
    if (lines->is_quoted && lines->list_key != NULL && strcmp(lines->key, lines->list_key) == 0) {
        const char *after = after_quotes(bare);
        lines->is_quoted = after == NULL || *after == '\0'; // otherwise only the first label is
        bare = after;
    }
    const char *fault = lines->is_quoted ? unquote(lines->value) : gr_lines_fault(bare);
    if (fault == NULL)
        return GR_OK;
    snprintf(ret_why, why_size, "%.220s: %.40s: %s.%s", lines->origin, lines->key, fault,
        lines->is_quoted ? "" : " If the value is correct, enclose it in quotes.");
    return GR_ERR_INVALID;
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
    if (equals == NULL) { // the rest of the line may be a secret
        snprintf(ret_why, why_size, "%.220s: \"%.20s\" is not a `key = value` line.", lines->origin,
            line);
        return GR_ERR_INVALID;
    }
    *equals = '\0';
    lines->key = gr_text_trim(line);
    lines->value = gr_text_trim(equals + 1);
    for (char *at = lines->key; *at != '\0'; at++)
        *at = *at == '-' ? '_' : (char)tolower((unsigned char)*at);
    return read_value(lines, ret_why, why_size);
}

void gr_lines_close(struct gr_lines *lines)
{
    explicit_bzero(lines->text, lines->size);
    gr_hook_memory(lines->text, 0);
}
