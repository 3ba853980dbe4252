// JSON output, for the HTTP API and for `gramme ... -o json`.
#ifndef GR_API_JSON_H
#define GR_API_JSON_H

#include "base/bytes.h"
#include "wire/resp_reply.h"

// A string, or {"base64":"..."} if the bytes are not UTF-8.
void gr_json_write_bytes(struct gr_writer *to, struct gr_bytes bytes);
void gr_json_write_text(struct gr_writer *to, const char *text);
// A reply in RESP3, whose maps become objects.
void gr_json_write_reply(struct gr_writer *to, const struct gr_reply *reply);
// A hash, whose fields and values alternate in `word`, or a set.
void gr_json_write_collection(struct gr_writer *to, struct gr_bytes key, bool is_hash,
    const struct gr_bytes *word, size_t count);

#endif
