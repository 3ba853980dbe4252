// Fields that frame_command.c and frame_result.c share.
#ifndef GR_WIRE_FRAME_COMMAND_H
#define GR_WIRE_FRAME_COMMAND_H

#include "wire/peer/frame_inside.h"

enum { TIMEOUT_MS_MAX = 3600 * 1000 };

static inline uint8_t bit(bool set, unsigned flag)
{
    return set ? (uint8_t)flag : 0;
}

static inline void require(struct gr_field_in *in, bool condition)
{
    if (!condition)
        gr_reader_fail(&in->reader);
}

// Rounded up to whole milliseconds.
static inline void write_span(struct gr_writer *w, struct gr_span span)
{
    gr_write_varint(w, (uint64_t)GR_MIN((span.ns + 999999) / 1000000, TIMEOUT_MS_MAX));
}

static inline struct gr_span read_span(struct gr_field_in *in)
{
    return gr_span_ms((int64_t)gr_field_read_varint(in, TIMEOUT_MS_MAX));
}

// A client may name a time before 1970, so every value is valid.
static inline struct gr_wall read_wall(struct gr_field_in *in)
{
    return (struct gr_wall){(int64_t)gr_read_varint(&in->reader)};
}

// A time that a flag has announced is not 0.
static inline uint64_t read_time(struct gr_field_in *in, bool is_present)
{
    uint64_t time = is_present ? gr_read_u64(&in->reader) : 0;
    require(in, (time != 0) == is_present);
    return time;
}

#endif
