// The metadata of a value, as a sequence of headers: a block with the name, and a block with the
// value. An empty name stands for Content-Type.
//
//   metadata-1  Only a header that is safe in an HTTP response is stored or read: its name is a token,
//       and its value has no control character but a tab.
//   metadata-2  The default content type is not stored, so a value without other headers has no
//       metadata at all.
//
// Owns nothing. Limits: GR_METADATA_BYTES_MAX.
#include "api/metadata.h"

#include "api/text.h"
#include "core/data/record.h"

bool gr_metadata_is_stored(struct gr_bytes name)
{
    return gr_text_is(name, "content-type") || gr_text_is(name, "content-encoding") ||
           gr_text_is(name, "link") || gr_text_begins(name, "x-riak-meta-");
}

// metadata-1.
static const char *check(const struct gr_header *header)
{
    if (!gr_metadata_is_stored(header->name))
        return "only Content-Type, Content-Encoding, Link and X-Riak-Meta-* can be stored";
    for (size_t i = 0; i < header->name.size; i++) {
        uint8_t byte = header->name.data[i];
        if (byte <= ' ' || byte >= 0x7f || strchr("\"(),/:;<=>?@[\\]{}", byte) != NULL)
            return "a header name must be an HTTP token";
    }
    for (size_t i = 0; i < header->value.size; i++) {
        uint8_t byte = header->value.data[i];
        if ((byte < ' ' && byte != '\t') || byte == 0x7f)
            return "a header value must not contain control characters";
    }
    return NULL;
}

const char *gr_metadata_add(struct gr_writer *metadata, const struct gr_header *header)
{
    const char *why = check(header);
    bool is_type = gr_text_is(header->name, "content-type");
    if (why != NULL ||
        (is_type && gr_text_is(header->value, GR_CONTENT_TYPE_DEFAULT))) // metadata-2
        return why;
    gr_write_block(metadata, is_type ? gr_bytes(NULL, 0) : header->name);
    gr_write_block(metadata, header->value);
    return metadata->bad || metadata->size > GR_METADATA_BYTES_MAX
               ? "the metadata of a value exceeds the limit of 16 KiB"
               : NULL;
}

bool gr_metadata_next(struct gr_reader *metadata, struct gr_header *ret)
{
    struct gr_header header = {.name = gr_read_block(metadata, GR_METADATA_BYTES_MAX)};
    header.value = gr_read_block(metadata, GR_METADATA_BYTES_MAX);
    if (header.name.size == 0)
        header.name = gr_bytes_text("Content-Type");
    if (metadata->bad || check(&header) != NULL)
        return false;
    *ret = header;
    return true;
}
