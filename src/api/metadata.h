// The metadata of a value: the HTTP headers that are stored with it.
#ifndef GR_API_METADATA_H
#define GR_API_METADATA_H

#include "base/bytes.h"

// The content type of a value that has none stored.
#define GR_CONTENT_TYPE_DEFAULT "application/octet-stream"

struct gr_header {
    struct gr_bytes name, value;
};

// Content-Type, Content-Encoding, Link and X-Riak-Meta-*, in any case.
bool gr_metadata_is_stored(struct gr_bytes name);
// Appends a header. Returns NULL, or the reason why it cannot be stored.
const char *gr_metadata_add(struct gr_writer *metadata, const struct gr_header *header);
// Reads the next header, which is borrowed. False: there is none, or the rest is malformed.
bool gr_metadata_next(struct gr_reader *metadata, struct gr_header *ret);

#endif
