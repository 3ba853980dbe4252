// Cluster-wide settings (core/members/agreed.h): their rows, and their encoding in cluster metadata.
#ifndef GR_WIRE_AGREED_H
#define GR_WIRE_AGREED_H

#include "base/bytes.h"
#include "base/error.h"
#include "core/members/agreed.h"
#include "wire/param.h"

struct gr_agreed_info {
    struct gr_param param;
    uint8_t number; // the key of its fact
    uint8_t since;  // the first peer protocol version that has it
};

// The replication factor. Operators set it like the others, but the ring stores it.
extern const struct gr_param gr_agreed_n;

const struct gr_agreed_info *gr_agreed_info(enum gr_agreed_key key);
const struct gr_param *gr_agreed_param(enum gr_agreed_key key);
// The setting with this name, in any case, or GR_AGREED_NONE.
enum gr_agreed_key gr_agreed_find(struct gr_bytes name);
// The built-in default. It is 0 for r and w, which every cluster file has.
uint32_t gr_agreed_default(enum gr_agreed_key key);
// True if the value counts replicas: r, w, pr and pw.
bool gr_agreed_is_quorum(enum gr_agreed_key key);
// True if cluster metadata can hold the value. `quorum` and `all` must first become numbers.
bool gr_agreed_fits(enum gr_agreed_key key, uint32_t value);

// Appends the value of the fact, which must fit the key. The version is not part of it.
void gr_agreed_encode(
    struct gr_writer *out, enum gr_agreed_key key, const struct gr_agreed *agreed);
// Accepts only what gr_agreed_encode writes. The version of *ret is 0. After GR_ERR_MALFORMED, *ret
// is untouched.
[[nodiscard]] enum gr_err gr_agreed_decode(
    enum gr_agreed_key key, struct gr_bytes bytes, struct gr_agreed *ret);

#endif
