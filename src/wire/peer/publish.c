// The codec of published messages; see publish.h.
//
// Owns nothing.
#include "wire/peer/publish.h"

void gr_publication_write(struct gr_writer *out, const struct gr_publication *publication)
{
    gr_write_u8(out, (uint8_t)publication->kind);
    if (publication->kind == GR_PUBLICATION_NONE)
        return;
    gr_assert(publication->channel.size <= GR_CHANNEL_BYTES_MAX &&
              publication->payload.size <= GR_PAYLOAD_BYTES_MAX);
    gr_write_block(out, publication->channel);
    gr_write_block(out, publication->payload);
}

struct gr_publication gr_publication_read(struct gr_reader *in)
{
    struct gr_publication publication = {.kind = GR_PUBLICATION_NONE};
    uint8_t kind = gr_read_u8(in);
    if (kind > GR_PUBLICATION_SHARDED)
        gr_reader_fail(in);
    if (in->bad || kind == GR_PUBLICATION_NONE)
        return publication;
    publication.kind = (enum gr_publication_kind)kind;
    publication.channel = gr_read_block(in, GR_CHANNEL_BYTES_MAX);
    publication.payload = gr_read_block(in, GR_PAYLOAD_BYTES_MAX);
    return publication;
}

void gr_publish_encode(struct gr_writer *out, const struct gr_publish *publish)
{
    gr_write_varint(out, publish->number);
    gr_publication_write(out, &publish->publication);
}

enum gr_err gr_publish_decode(struct gr_bytes bytes, struct gr_publish *ret)
{
    struct gr_reader in = gr_reader_of(bytes);
    struct gr_publish publish = {.number = gr_read_varint(&in)};
    publish.publication = gr_publication_read(&in);
    if (!gr_reader_done(&in) || publish.number == 0)
        return GR_ERR_MALFORMED;
    *ret = publish;
    return GR_OK;
}

void gr_relayed_encode(struct gr_writer *out, const struct gr_relayed *relay)
{
    gr_write_u64(out, relay->origin);
    gr_write_u64(out, relay->run);
    if (relay->run != 0)
        gr_publish_encode(out, &relay->publish);
}

enum gr_err gr_relayed_decode(struct gr_bytes bytes, struct gr_relayed *ret)
{
    enum { HEAD_BYTES = 16 };
    struct gr_reader in = gr_reader_of(bytes);
    struct gr_relayed relay = {.origin = gr_read_u64(&in)};
    relay.run = gr_read_u64(&in);
    if (in.bad || (relay.run == 0 ? bytes.size != HEAD_BYTES
                                  : gr_publish_decode(
                                        gr_bytes(bytes.data + HEAD_BYTES, bytes.size - HEAD_BYTES),
                                        &relay.publish) != GR_OK))
        return GR_ERR_MALFORMED;
    *ret = relay;
    return GR_OK;
}

void gr_topic_count_encode(struct gr_writer *out, const struct gr_topic_count *count)
{
    gr_assert(count->name.size <= GR_CHANNEL_BYTES_MAX);
    gr_write_u8(out, (uint8_t)count->kind);
    gr_write_block(out, count->name);
    gr_write_varint(out, count->count);
}

enum gr_err gr_topic_count_decode(struct gr_bytes bytes, struct gr_topic_count *ret)
{
    struct gr_reader in = gr_reader_of(bytes);
    uint8_t kind = gr_read_u8(&in);
    struct gr_bytes name = gr_read_block(&in, GR_CHANNEL_BYTES_MAX);
    uint64_t count = gr_read_varint(&in);
    if (!gr_reader_done(&in) || kind >= GR_TOPIC_KINDS || count > UINT32_MAX)
        return GR_ERR_MALFORMED;
    *ret = (struct gr_topic_count){kind, name, (uint32_t)count};
    return GR_OK;
}
