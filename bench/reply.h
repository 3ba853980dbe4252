// Parses the replies that the load generator receives.
#ifndef GR_BENCH_REPLY_H
#define GR_BENCH_REPLY_H

#include <sys/types.h>

#include "base/bytes.h"

struct gr_load_reply {
    uint8_t kind; // + - : $ *, or _ for nil
    struct gr_bytes text;
    int64_t number;
};

// Parses the reply that begins at `data`. Returns its size, 0 when it is not complete, or -1 when
// it is none that the commands of a benchmark can have.
ssize_t gr_load_reply_parse(const uint8_t *data, size_t size, struct gr_load_reply *ret_reply);

#endif
