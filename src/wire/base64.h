// URL-safe Base64 without padding (RFC 4648 §5).
#ifndef GR_WIRE_BASE64_H
#define GR_WIRE_BASE64_H

#include "base/arena.h"
#include "base/bytes.h"

void gr_base64_write(struct gr_writer *out, struct gr_bytes from);
// In `arena`. Empty: the text is none.
struct gr_bytes gr_base64_read(struct gr_arena *arena, struct gr_bytes text);

#endif
