// Internal declarations shared by frame.c and the frame_*.c files.
#ifndef GR_WIRE_FRAME_INSIDE_H
#define GR_WIRE_FRAME_INSIDE_H

#include "wire/field.h"
#include "wire/peer/frame.h"

// What PROBED, COVER, COVERED and COUNT have: partition list.
void gr_frame_write_partitions(struct gr_field_out *out, const struct gr_message *m);
void gr_frame_read_partitions(struct gr_field_in *in, struct gr_message *m);

// What a message of anti-entropy (PROBE to WITNESS) has behind its status and its key.
void gr_frame_write_entropy(struct gr_field_out *out, const struct gr_message *m);
void gr_frame_read_entropy(struct gr_field_in *in, struct gr_message *m);

// frame_command.c: the types that peer protocol version 6 adds.
static inline bool gr_frame_is_command(enum gr_message_type type)
{
    return type <= GR_MSG_RESULT || type == GR_MSG_ACKED || type >= GR_MSG_PING;
}
void gr_frame_write_command(struct gr_field_out *out, const struct gr_message *m);
void gr_frame_read_command(struct gr_field_in *in, struct gr_message *m);

// frame_lag.c: POLL and POLLED; and the recency of a STATE.
void gr_frame_write_poll(struct gr_field_out *out, const struct gr_message *m);
void gr_frame_read_poll(struct gr_field_in *in, struct gr_message *m);
void gr_frame_write_recency(struct gr_field_out *out, const struct gr_recency *recency);
struct gr_recency gr_frame_read_recency(struct gr_field_in *in);

// frame_flush.c: BOOKS, BOOKED and FLOOR; and the floors behind any message.
void gr_frame_write_flush(struct gr_field_out *out, const struct gr_message *m);
void gr_frame_read_flush(struct gr_field_in *in, struct gr_message *m);
void gr_frame_write_floors(struct gr_field_out *out, const struct gr_floors *floors);
struct gr_floors gr_frame_read_floors(struct gr_field_in *in);

// frame_page.c
void gr_frame_write_page(struct gr_field_out *out, const struct gr_message *m);
void gr_frame_read_page(struct gr_field_in *in, struct gr_message *m);

#endif
