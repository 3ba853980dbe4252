// The body of a PUBLISH, RELAY or SUBSCRIBERS frame: whatever is accepted is within the limits, and survives
// another encoding.
#include "wire/peer/frame.h"

static void check_quiet(struct gr_bytes body)
{
    bool is_quiet, again;
    struct gr_writer out;
    size_t size;
    if (!gr_frame_is_quiet(body, GR_FRAME_VERSION, &is_quiet))
        return;
    gr_writer_init(&out, GR_FRAME_BYTES_MAX);
    gr_frame_quiet(&out, GR_FRAME_VERSION, is_quiet);
    gr_assert(gr_frame_split(gr_writer_bytes(&out), GR_FRAME_BYTES_MAX, &body, &size) == GR_OK);
    gr_assert(gr_frame_is_quiet(body, GR_FRAME_VERSION, &again) && again == is_quiet);
    gr_writer_deinit(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool decode(struct gr_bytes body, struct gr_publish *ret)
{
    struct gr_bytes contents;
    return gr_frame_is_publish(body, GR_FRAME_VERSION, &contents) &&
           gr_publish_decode(contents, ret) == GR_OK;
}

static void check_count(struct gr_bytes body)
{
    struct gr_topic_count count, again;
    struct gr_bytes contents;
    struct gr_writer out;
    if (!gr_frame_is_subscribers(body, GR_FRAME_VERSION, &contents) ||
        gr_topic_count_decode(contents, &count) != GR_OK)
        return;
    gr_writer_init(&out, GR_FRAME_BYTES_MAX);
    gr_topic_count_encode(&out, &count);
    gr_assert(count.kind < GR_TOPIC_KINDS &&
              gr_topic_count_decode(gr_writer_bytes(&out), &again) == GR_OK);
    gr_assert(again.kind == count.kind && again.count == count.count &&
              gr_bytes_equal(again.name, count.name));
    gr_writer_deinit(&out);
}

static void check_relay(struct gr_bytes body)
{
    struct gr_relayed relay, again;
    struct gr_bytes contents;
    struct gr_writer out;
    if (!gr_frame_is_relay(body, GR_FRAME_VERSION, &contents) ||
        gr_relayed_decode(contents, &relay) != GR_OK)
        return;
    gr_writer_init(&out, GR_FRAME_BYTES_MAX);
    gr_relayed_encode(&out, &relay);
    gr_assert(gr_relayed_decode(gr_writer_bytes(&out), &again) == GR_OK);
    gr_assert(again.origin == relay.origin && again.run == relay.run &&
              again.publish.number == relay.publish.number &&
              gr_bytes_equal(again.publish.publication.payload, relay.publish.publication.payload));
    gr_writer_deinit(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    check_relay(gr_bytes(data, size));
    check_quiet(gr_bytes(data, size));
    check_count(gr_bytes(data, size));
    struct gr_publish publish, again;
    struct gr_writer out;
    struct gr_bytes body;
    size_t used;
    if (!decode(gr_bytes(data, size), &publish))
        return 0;
    const struct gr_publication *message = &publish.publication;
    gr_assert(publish.number > 0 && message->channel.size <= GR_CHANNEL_BYTES_MAX &&
              message->payload.size <= GR_PAYLOAD_BYTES_MAX);
    gr_writer_init(&out, GR_FRAME_BYTES_MAX);
    gr_frame_publish(&out, GR_FRAME_VERSION, &publish);
    enum gr_err err = gr_frame_split(gr_writer_bytes(&out), GR_FRAME_BYTES_MAX, &body, &used);
    gr_assert(err == GR_OK && used == out.size && decode(body, &again));
    gr_assert(again.number == publish.number && again.publication.kind == message->kind &&
              gr_bytes_equal(again.publication.channel, message->channel) &&
              gr_bytes_equal(again.publication.payload, message->payload));
    gr_writer_deinit(&out);
    return 0;
}
