// Base64 encoding and decoding. See base64.h.
#include "wire/base64.h"

void gr_base64_write(struct gr_writer *out, struct gr_bytes from)
{
    static const char alphabet[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    uint8_t *to = gr_writer_reserve(out, (from.size * 4 + 2) / 3);
    if (to == NULL)
        return;
    uint32_t bits = 0;
    int have = 0;
    for (size_t i = 0; i < from.size; i++) {
        bits = bits << 8 | from.data[i];
        for (have += 8; have >= 6; have -= 6)
            *to++ = (uint8_t)alphabet[bits >> (have - 6) & 63];
    }
    if (have > 0)
        *to++ = (uint8_t)alphabet[bits << (6 - have) & 63];
    out->size = (size_t)(to - out->data);
}

static int sextet(uint8_t letter)
{
    if (letter >= 'A' && letter <= 'Z')
        return letter - 'A';
    if (letter >= 'a' && letter <= 'z')
        return letter - 'a' + 26;
    if (letter >= '0' && letter <= '9')
        return letter - '0' + 52;
    if (letter == '-')
        return 62;
    return letter == '_' ? 63 : -1;
}

// Empty when the text is not what gr_base64_write writes: token-2 needs the bits that fill up the last
// letter to be zero.
struct gr_bytes gr_base64_read(struct gr_arena *arena, struct gr_bytes text)
{
    const struct gr_bytes nothing = gr_bytes(NULL, 0);
    if (text.size % 4 == 1)
        return nothing;
    uint8_t *to = gr_arena_take(arena, text.size * 3 / 4 + 1);
    size_t size = 0;
    uint32_t bits = 0;
    int have = 0;
    for (size_t i = 0; i < text.size; i++) {
        int value = sextet(text.data[i]);
        if (value < 0)
            return nothing;
        bits = bits << 6 | (uint32_t)value;
        have += 6;
        if (have >= 8) {
            have -= 8;
            to[size++] = (uint8_t)(bits >> have);
        }
    }
    if ((bits & ((1u << have) - 1)) != 0)
        return nothing;
    return gr_bytes(to, size);
}
