// Base64 with OpenSSL, which knows only the standard, padded form. See base64.h.
#include "wire/base64.h"

#include <limits.h>
#include <openssl/evp.h>
#include <string.h>

enum { CHUNK_BYTES = 768 }; // a multiple of 3, so only the last chunk is padded

static void encode(struct gr_writer *out, struct gr_bytes from, bool pads)
{
    for (size_t at = 0; at < from.size; at += CHUNK_BYTES) {
        uint8_t text[CHUNK_BYTES / 3 * 4 + 1];
        int size = (int)GR_MIN(from.size - at, (size_t)CHUNK_BYTES);
        int padded = EVP_EncodeBlock(text, from.data + at, size);
        gr_write_bytes(out, gr_bytes(text, (size_t)(pads ? padded : (size * 4 + 2) / 3)));
    }
}

void gr_base64_write_standard(struct gr_writer *out, struct gr_bytes from)
{
    encode(out, from, true);
}

void gr_base64_write(struct gr_writer *out, struct gr_bytes from)
{
    size_t start = out->size;
    encode(out, from, false);
    for (size_t i = start; i < out->size; i++)
        out->data[i] = out->data[i] == '+' ? '-' : out->data[i] == '/' ? '_' : out->data[i];
}

struct gr_bytes gr_base64_read(struct gr_arena *arena, struct gr_bytes text)
{
    size_t padded = (text.size + 3) / 4 * 4;
    if (padded == 0 || padded > INT_MAX)
        return gr_bytes(NULL, 0);
    uint8_t *standard = memset(gr_arena_take(arena, padded), '=', padded);
    for (size_t i = 0; i < text.size; i++)
        standard[i] = text.data[i] == '-' ? '+' : text.data[i] == '_' ? '/' : text.data[i];
    uint8_t *decoded = gr_arena_take(arena, padded / 4 * 3);
    if (EVP_DecodeBlock(decoded, standard, (int)padded) != (int)(padded / 4 * 3))
        return gr_bytes(NULL, 0);

    // OpenSSL accepts several texts for the same bytes, and token-2 allows only one.
    struct gr_bytes bytes = gr_bytes(decoded, text.size * 3 / 4);
    struct gr_writer canonical;
    gr_writer_init(&canonical, padded);
    gr_base64_write(&canonical, bytes);
    bool is_canonical = gr_bytes_equal(gr_writer_bytes(&canonical), text);
    gr_writer_deinit(&canonical);
    return is_canonical ? bytes : gr_bytes(NULL, 0);
}
