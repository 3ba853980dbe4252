// Text helpers for the client protocols; see text.h.
#include "api/text.h"

#include <stdarg.h>
#include <stdio.h>

bool gr_text_is(struct gr_bytes text, const char *word)
{
    size_t i = 0;
    for (; i < text.size && word[i] != 0; i++) {
        uint8_t byte = text.data[i];
        if ((byte >= 'A' && byte <= 'Z' ? byte + ('a' - 'A') : byte) != (uint8_t)word[i])
            return false;
    }
    return i == text.size && word[i] == 0;
}

bool gr_text_begins(struct gr_bytes text, const char *word)
{
    return gr_text_is(gr_bytes(text.data, GR_MIN(text.size, strlen(word))), word);
}

void gr_text_print(struct gr_writer *to, const char *format, ...)
{
    char text[1024];
    va_list args;
    va_start(args, format);
    int size = vsnprintf(text, sizeof text, format, args);
    va_end(args);
    gr_assert(size >= 0);
    gr_write_bytes(to, gr_bytes(text, GR_MIN((size_t)size, sizeof text - 1)));
}

struct gr_bytes gr_text_cut(struct gr_bytes *text, char separator)
{
    struct gr_bytes part = *text;
    const uint8_t *at = part.size == 0 ? NULL : memchr(part.data, separator, part.size);
    if (at == NULL) {
        text->size = 0;
        return part;
    }
    part.size = (size_t)(at - part.data);
    *text = gr_bytes(at + 1, text->size - part.size - 1);
    return part;
}

struct gr_bytes gr_text_strip(struct gr_bytes text)
{
    while (text.size > 0 && (text.data[0] == ' ' || text.data[0] == '\t'))
        text = gr_bytes(text.data + 1, text.size - 1);
    while (text.size > 0 && (text.data[text.size - 1] == ' ' || text.data[text.size - 1] == '\t'))
        text.size--;
    return text;
}

// How many bytes the UTF-8 sequence at `at` has; 0 when it is none (overlong and surrogates too).
static size_t utf8_sequence(const uint8_t *at, size_t left)
{
    static const uint32_t least[] = {0, 0, 0x80, 0x800, 0x10000};
    size_t size = at[0] < 0x80             ? 1
                  : (at[0] & 0xe0) == 0xc0 ? 2
                  : (at[0] & 0xf0) == 0xe0 ? 3
                  : (at[0] & 0xf8) == 0xf0 ? 4
                                           : 0;
    if (size < 2 || size > left)
        return size == 1 ? 1 : 0;
    uint32_t code = at[0] & (0x7fu >> size);
    for (size_t i = 1; i < size; i++) {
        if ((at[i] & 0xc0) != 0x80)
            return 0;
        code = code << 6 | (at[i] & 0x3fu);
    }
    bool surrogate = code >= 0xd800 && code < 0xe000;
    return code < least[size] || code > 0x10ffff || surrogate ? 0 : size;
}

bool gr_text_is_utf8(struct gr_bytes bytes)
{
    for (size_t i = 0; i < bytes.size;) {
        size_t size = utf8_sequence(bytes.data + i, bytes.size - i);
        if (size == 0)
            return false;
        i += size;
    }
    return true;
}
