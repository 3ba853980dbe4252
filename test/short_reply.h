// RESP2 replies in the short form that the scenarios of trio.h expect.
#ifndef GR_TEST_SHORT_REPLY_H
#define GR_TEST_SHORT_REPLY_H

#include <stdlib.h>

#include "base/bytes.h"

// One reply of RESP2, whose texts have no line ends. Returns what follows.
static inline const char *shorten(const char *reply, struct gr_writer *out)
{
    const char *next = strchr(reply, '\n') + 1;
    if ((reply[0] == '$' || reply[0] == '*') && reply[1] == '-') {
        gr_write_bytes(out, gr_bytes_text("nil"));
    } else if (reply[0] == '$') {
        gr_write_bytes(out, gr_bytes(next, strcspn(next, "\r")));
        next = strchr(next, '\n') + 1;
    } else if (reply[0] == '*') {
        gr_write_u8(out, '[');
        for (long left = strtol(reply + 1, NULL, 10); left > 0; left--) {
            next = shorten(next, out);
            gr_write_bytes(out, gr_bytes(" ", left > 1));
        }
        gr_write_u8(out, ']');
    } else {
        reply += reply[0] != '-';
        gr_write_bytes(out, gr_bytes(reply, strcspn(reply, " \r")));
    }
    return next;
}

#endif
