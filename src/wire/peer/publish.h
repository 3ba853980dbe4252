// Publish/subscribe between nodes, as bytes and back (docs/internals/peer-protocol.md).
#ifndef GR_WIRE_PUBLISH_H
#define GR_WIRE_PUBLISH_H

#include "base/bytes.h"
#include "base/error.h"

enum {
    GR_CHANNEL_BYTES_MAX = 4096,
    GR_PAYLOAD_BYTES_MAX = 1 << 20,
};

enum gr_publication_kind {
    GR_PUBLICATION_NONE,    // no message: the frame only states the sender's latest number
    GR_PUBLICATION_PLAIN,   // of PUBLISH
    GR_PUBLICATION_SHARDED, // of SPUBLISH
};

// One published message. The bytes are borrowed.
struct gr_publication {
    enum gr_publication_kind kind;
    struct gr_bytes channel, payload;
};

// Appends the fields of a publication, which must be within the limits.
void gr_publication_write(struct gr_writer *out, const struct gr_publication *publication);
// The reader is bad if the fields are malformed.
struct gr_publication gr_publication_read(struct gr_reader *in);

// The contents of a PUBLISH frame.
struct gr_publish {
    uint64_t number; // 1, 2, 3 ... in each incarnation of the sender
    struct gr_publication publication;
};

void gr_publish_encode(struct gr_writer *out, const struct gr_publish *publish);
// Parses all of `bytes`, and borrows from them. GR_ERR_MALFORMED leaves *ret untouched.
[[nodiscard]] enum gr_err gr_publish_decode(struct gr_bytes bytes, struct gr_publish *ret);

// The contents of a RELAY frame. A request asks the receiver to pass on what `origin` publishes.
struct gr_relayed {
    uint64_t origin; // the id of a member
    uint64_t run;    // its incarnation; 0: this is a request, and has no `publish`
    struct gr_publish publish;
};

void gr_relayed_encode(struct gr_writer *out, const struct gr_relayed *relay);
// Like gr_publish_decode.
[[nodiscard]] enum gr_err gr_relayed_decode(struct gr_bytes bytes, struct gr_relayed *ret);

// The three separate namespaces of subscriptions. The numbers are sent.
enum gr_topic_kind { GR_TOPIC_CHANNEL, GR_TOPIC_PATTERN, GR_TOPIC_SHARD, GR_TOPIC_KINDS };

// The contents of a SUBSCRIBERS frame: the sender's subscriptions to one topic. The name is borrowed.
struct gr_topic_count {
    enum gr_topic_kind kind;
    struct gr_bytes name;
    uint32_t count;
};

void gr_topic_count_encode(struct gr_writer *out, const struct gr_topic_count *count);
// Like gr_publish_decode.
[[nodiscard]] enum gr_err gr_topic_count_decode(struct gr_bytes bytes, struct gr_topic_count *ret);

#endif
