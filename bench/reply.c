// Parses the replies that the load generator receives.
#include "bench/reply.h"

#include <stdlib.h>
#include <string.h>

#include "bench/options.h"

static bool read_number(struct gr_bytes text, int64_t *ret_number)
{
    bool negative = text.size > 0 && text.data[0] == '-';
    int64_t number = 0;
    size_t i = negative ? 1 : 0;
    if (text.size == i || text.size > 18)
        return false;
    for (; i < text.size; i++) {
        if (text.data[i] < '0' || text.data[i] > '9')
            return false;
        number = number * 10 + (text.data[i] - '0');
    }
    *ret_number = negative ? -number : number;
    return true;
}

// The size of the array reply at `data`, whose elements are bulk strings, nil or such arrays. 0: it is not
// complete. -1: it is something else.
static ssize_t array_bytes(const uint8_t *data, size_t size)
{
    size_t at = 0;
    for (long left = 1; left > 0; left--) {
        const uint8_t *end = at < size ? memchr(data + at, '\n', size - at) : NULL;
        if (end == NULL)
            return 0;
        long number = strtol((const char *)data + at + 1, NULL, 10);
        bool is_head = data[at] == '*';
        if ((!is_head && data[at] != '$') || number > INT32_MAX)
            return -1;
        at = (size_t)(end - data) + 1;
        if (is_head)
            left += GR_MAX(number, 0);
        else if (number >= 0)
            at += (size_t)number + 2;
    }
    return at <= size ? (ssize_t)at : 0;
}

ssize_t gr_load_reply_parse(const uint8_t *data, size_t size, struct gr_load_reply *ret_reply)
{
    const uint8_t *end = size > 0 ? memchr(data, '\n', size) : NULL;
    if (end == NULL)
        return 0;
    size_t line = (size_t)(end - data) + 1;
    if (line < 3 || end[-1] != '\r')
        return -1;
    if (data[0] == '*') {
        *ret_reply = (struct gr_load_reply){.kind = '*'};
        return array_bytes(data, size);
    }
    struct gr_load_reply reply = {.kind = data[0], .text = gr_bytes(data + 1, line - 3)};
    ssize_t used = (ssize_t)line;
    if (reply.kind == ':' || reply.kind == '$') {
        if (!read_number(reply.text, &reply.number))
            return -1;
    } else if (reply.kind != '+' && reply.kind != '-') {
        return -1;
    }
    if (reply.kind == '$' && reply.number < 0) {
        reply.kind = '_';
    } else if (reply.kind == '$') {
        if (reply.number > GR_LOAD_VALUE_BYTES_MAX)
            return -1;
        reply.text = gr_bytes(data + line, (size_t)reply.number);
        used += reply.number + 2;
        if ((size_t)used > size)
            return 0;
        if (memcmp(data + used - 2, "\r\n", 2) != 0)
            return -1;
    }
    *ret_reply = reply;
    return used;
}
