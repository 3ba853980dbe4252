// Prints help texts as Markdown to stdout, with prose wrapped at 120 columns.
#ifndef GR_BIN_MARKDOWN_H
#define GR_BIN_MARKDOWN_H

// Prints a text in the format that bin/verb.h describes: paragraphs and list items are wrapped, and
// preformatted lines become a fenced block. The formatted text must be shorter than 4 KiB.
__attribute__((format(printf, 1, 2))) void gr_markdown_text(const char *format, ...);

#endif
