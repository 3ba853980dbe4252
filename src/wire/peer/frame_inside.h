// Internal declarations shared by frame.c and the frame_*.c files.
#ifndef GR_WIRE_FRAME_INSIDE_H
#define GR_WIRE_FRAME_INSIDE_H

#include "wire/field.h"
#include "wire/peer/frame.h"

// Each message of core/message_table.h has a pair of these, for the fields behind its prefix.
#define GR_FRAME_WRITE(codec)                                                                      \
    void gr_frame_write_##codec(struct gr_field_out *out, const struct gr_message *m)
#define GR_FRAME_READ(codec)                                                                       \
    void gr_frame_read_##codec(struct gr_field_in *in, struct gr_message *m)
#define GR_FRAME_CODEC(symbol, number, name, ...)                                                  \
    GR_FRAME_WRITE(name);                                                                          \
    GR_FRAME_READ(name);
GR_MESSAGE_TABLE(GR_FRAME_CODEC)

// frame_entropy.c: a list of partitions.
void gr_frame_write_partitions(struct gr_field_out *out, const uint16_t *list, uint32_t count);
const uint16_t *gr_frame_read_partitions(struct gr_field_in *in, uint32_t *ret_count);

// frame_lag.c: the recency of a STATE.
void gr_frame_write_recency(struct gr_field_out *out, const struct gr_recency *recency);
struct gr_recency gr_frame_read_recency(struct gr_field_in *in);

// frame_flush.c: the floors behind any message.
void gr_frame_write_floors(struct gr_field_out *out, const struct gr_floors *floors);
struct gr_floors gr_frame_read_floors(struct gr_field_in *in);

// The write of a DELTA or a commit, or the piece of it that the message has.
void gr_frame_write_piece(
    struct gr_field_out *out, const struct gr_message *m, const struct gr_record *write);
struct gr_record gr_frame_read_piece(
    struct gr_field_in *in, struct gr_message *m, enum gr_field_values values);

#endif
