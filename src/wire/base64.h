// Base64 (RFC 4648). Tokens use the URL-safe alphabet without padding.
#ifndef GR_WIRE_BASE64_H
#define GR_WIRE_BASE64_H

#include "base/arena.h"
#include "base/bytes.h"

// Appends the URL-safe form.
void gr_base64_write(struct gr_writer *out, struct gr_bytes from);
// Appends the standard, padded form.
void gr_base64_write_standard(struct gr_writer *out, struct gr_bytes from);
// The result is in `arena`. It is empty unless gr_base64_write could have written the text.
struct gr_bytes gr_base64_read(struct gr_arena *arena, struct gr_bytes text);

#endif
