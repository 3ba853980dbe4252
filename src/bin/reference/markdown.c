// Prints help texts as Markdown; see markdown.h.
#include "bin/reference/markdown.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/base.h"

enum { COLUMNS = 120, TEXT_BYTES = 4096, CODE_INDENT = 4 };

static bool is_code(const char *line)
{
    return strspn(line, " ") >= CODE_INDENT;
}

static bool is_item(const char *line)
{
    return line[0] == '-' && line[1] == ' ';
}

static const char *next_line(const char *line)
{
    size_t size = strcspn(line, "\n");
    return line + size + (line[size] == '\n');
}

// The length of the text that must stay on one line. A code span is never split, and a line never
// starts with a character that Markdown could read as a list marker, heading or quote.
static size_t unbreakable(const char *text)
{
    bool in_span = false;
    size_t size = 0;
    for (; text[size] != '\0' && text[size] != '\n'; size++) {
        in_span ^= text[size] == '`';
        if (text[size] == ' ' && !in_span && strchr("-+*#>0123456789", text[size + 1]) == NULL)
            break;
    }
    return size;
}

// Prints one paragraph or list item, and returns the line after it.
static const char *print_wrapped(const char *text)
{
    int indent = is_item(text) ? 2 : 0, column = 0;
    for (;;) {
        int size = (int)unbreakable(text);
        if (column > 0 && column + 1 + size > COLUMNS)
            column = printf("\n%*s", indent, "") - 1;
        else if (column > 0)
            column += printf(" ");
        column += printf("%.*s", size, text);
        text += size;
        bool line_ends = text[0] != ' ';
        text += text[0] != '\0';
        if (line_ends && (text[0] == '\0' || text[0] == '\n' || is_code(text) || is_item(text)))
            break;
    }
    putchar('\n');
    return text;
}

// Prints consecutive preformatted lines, and returns the line after them.
static const char *print_code(const char *text)
{
    printf("```text\n");
    for (; is_code(text); text = next_line(text))
        printf("%.*s\n", (int)strcspn(text, "\n") - CODE_INDENT, text + CODE_INDENT);
    printf("```\n");
    return text;
}

void gr_markdown_text(const char *format, ...)
{
    char whole[TEXT_BYTES];
    va_list list;
    va_start(list, format);
    int size = vsnprintf(whole, sizeof whole, format, list);
    va_end(list);
    gr_assert(size >= 0 && size < TEXT_BYTES);
    for (const char *text = whole; text[0] != '\0';) {
        if (text[0] == '\n')
            putchar(*text++);
        else
            text = is_code(text) ? print_code(text) : print_wrapped(text);
    }
}
