// Text helpers for the client protocols.
#ifndef GR_API_TEXT_H
#define GR_API_TEXT_H

#include "base/bytes.h"

// Equal but for ASCII case. `word` is lower case.
bool gr_text_is(struct gr_bytes text, const char *word);
// Likewise, of the beginning of `text`.
bool gr_text_begins(struct gr_bytes text, const char *word);
// printf into a writer, of at most 1 KiB.
__attribute__((format(printf, 2, 3))) void gr_text_print(
    struct gr_writer *to, const char *format, ...);
// Removes everything up to the first `separator`, and the separator, from *text. Returns that part,
// or all of *text if it has no separator.
struct gr_bytes gr_text_cut(struct gr_bytes *text, char separator);
// Without the spaces and tabs at both ends.
struct gr_bytes gr_text_strip(struct gr_bytes text);
bool gr_text_is_utf8(struct gr_bytes bytes);

static inline void gr_text_add(struct gr_writer *to, const char *text)
{
    gr_write_bytes(to, gr_bytes_text(text));
}

// The arguments of "%.*s" for the first 128 bytes of a user's text.
#define GR_TEXT_SHOWN(bytes)                                                                       \
    (int)GR_MIN((bytes).size, (size_t)128), (bytes).size == 0 ? "" : (const char *)(bytes).data

#endif
