// JSON output, for the HTTP API and for `gramme ... -o json`.
#ifndef GR_API_JSON_H
#define GR_API_JSON_H

#include "base/bytes.h"
#include "wire/resp_reply.h"

// A string, or {"base64":"..."} if the bytes are not UTF-8.
void gr_json_write_bytes(struct gr_writer *to, struct gr_bytes bytes);
void gr_json_write_text(struct gr_writer *to, const char *text);
// Like gr_json_write_bytes, but every character outside ASCII and the byte `also` are escaped.
void gr_json_write_ascii(struct gr_writer *to, struct gr_bytes bytes, uint8_t also);
// A reply in RESP3, whose maps become objects.
void gr_json_write_reply(struct gr_writer *to, const struct gr_reply *reply);

// How a collection type appears in JSON: its name, that of its array, and, if its elements are pairs,
// the names of their two parts.
struct gr_json_collection {
    const char *type, *list, *first, *second;
};
// `type` as TYPE replies. NULL: it is no collection.
const struct gr_json_collection *gr_json_collection(struct gr_bytes type);
// `word` as GR.GET replies.
void gr_json_write_collection(struct gr_writer *to, struct gr_bytes key,
    const struct gr_json_collection *form, const struct gr_bytes *word, size_t count);

#endif
