// JSON output; see json.h.
#include "api/json.h"

#include <inttypes.h>

#include "api/text.h"
#include "wire/base64.h"

// `at` points to a valid UTF-8 sequence of several bytes. Returns their number.
static size_t write_escaped(struct gr_writer *to, const uint8_t *at)
{
    size_t size = at[0] < 0xe0 ? 2 : at[0] < 0xf0 ? 3 : 4;
    uint32_t code = at[0] & (0x7fU >> size);
    for (size_t i = 1; i < size; i++)
        code = code << 6 | (at[i] & 0x3fU);
    if (code > 0xffff) {
        gr_text_print(to, "\\u%04x", 0xd800 + ((code - 0x10000) >> 10));
        code = 0xdc00 + (code & 0x3ff);
    }
    gr_text_print(to, "\\u%04x", code);
    return size;
}

static void write_string(struct gr_writer *to, struct gr_bytes bytes, bool is_ascii, uint8_t also)
{
    if (!gr_text_is_utf8(bytes)) {
        gr_text_add(to, "{\"base64\":\"");
        gr_base64_write_standard(to, bytes);
        gr_text_add(to, "\"}");
        return;
    }
    gr_write_u8(to, '"');
    for (size_t i = 0; i < bytes.size; i++) {
        uint8_t byte = bytes.data[i];
        if (byte == '"' || byte == '\\')
            gr_write_u8(to, '\\');
        if (byte == '\n')
            gr_text_add(to, "\\n");
        else if (byte < 0x20 || byte == 0x7f || byte == also)
            gr_text_print(to, "\\u%04x", byte);
        else if (byte > 0x7f && is_ascii)
            i += write_escaped(to, bytes.data + i) - 1;
        else
            gr_write_u8(to, byte);
    }
    gr_write_u8(to, '"');
}

void gr_json_write_bytes(struct gr_writer *to, struct gr_bytes bytes)
{
    write_string(to, bytes, false, 0);
}

void gr_json_write_ascii(struct gr_writer *to, struct gr_bytes bytes, uint8_t also)
{
    write_string(to, bytes, true, also);
}

void gr_json_write_text(struct gr_writer *to, const char *text)
{
    gr_json_write_bytes(to, gr_bytes_text(text));
}

// NOLINTNEXTLINE(misc-no-recursion): the parser limits the depth to GR_REPLY_DEPTH_MAX
void gr_json_write_reply(struct gr_writer *to, const struct gr_reply *reply)
{
    bool is_map = reply->type == GR_REPLY_MAP;
    switch (reply->type) {
    case GR_REPLY_NULL:
        gr_text_add(to, "null");
        break;
    case GR_REPLY_INTEGER:
        gr_text_print(to, "%" PRId64, reply->integer);
        break;
    case GR_REPLY_DOUBLE:
        gr_text_print(to, "%g", reply->number);
        break;
    case GR_REPLY_BOOL:
        gr_text_add(to, reply->integer != 0 ? "true" : "false");
        break;
    case GR_REPLY_ARRAY:
    case GR_REPLY_MAP:
    case GR_REPLY_SET:
    case GR_REPLY_PUSH:
        gr_write_u8(to, is_map ? '{' : '[');
        for (uint32_t i = 0; i < reply->count; i++) {
            gr_text_add(to, i == 0 ? "" : is_map && i % 2 == 1 ? ": " : ", ");
            gr_json_write_reply(to, &reply->value[i]);
        }
        gr_write_u8(to, is_map ? '}' : ']');
        break;
    default:
        gr_json_write_bytes(to, reply->text);
    }
}

static const struct gr_json_collection collections[] = {
    {"hash", "fields", "field", "value"},
    {"set", "members", NULL, NULL},
    {"zset", "members", "member", "score"},
    {"list", "elements", NULL, NULL},
};

const struct gr_json_collection *gr_json_collection(struct gr_bytes type)
{
    for (size_t i = 0; i < GR_COUNT(collections); i++)
        if (gr_bytes_equal(type, gr_bytes_text(collections[i].type)))
            return &collections[i];
    return NULL;
}

void gr_json_write_collection(struct gr_writer *to, struct gr_bytes key,
    const struct gr_json_collection *form, const struct gr_bytes *word, size_t count)
{
    size_t step = form->first != NULL ? 2 : 1;
    gr_text_add(to, "{\"key\": ");
    gr_json_write_bytes(to, key);
    gr_text_print(to, ", \"type\": \"%s\", \"%s\": [", form->type, form->list);
    for (size_t i = 0; i + step <= count; i += step) {
        gr_text_add(to, i == 0 ? "" : ", ");
        if (step == 2)
            gr_text_print(to, "{\"%s\": ", form->first);
        gr_json_write_bytes(to, word[i]);
        if (step == 2) {
            gr_text_print(to, ", \"%s\": ", form->second);
            gr_json_write_bytes(to, word[i + 1]);
            gr_write_u8(to, '}');
        }
    }
    gr_text_add(to, "]}\n");
}
