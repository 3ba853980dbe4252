// Encoding and decoding of flush messages and flush watermarks ("floors" in the code). The rules of
// frame.c apply.
//
// Owns nothing.
#include "wire/peer/frame_inside.h"

enum { FLOOR_BYTES_MIN = 6 }; // partition, bucket, a clock with one row

GR_FRAME_WRITE(books)
{
    gr_write_u8(out->writer, m->books.of_hints);
}

GR_FRAME_READ(books)
{
    m->books.of_hints = gr_field_read_u8(in, 1);
}

GR_FRAME_WRITE(booked)
{
    gr_write_u8(out->writer, m->booked.of_hints);
    gr_frame_write_partitions(out, m->booked.partition_list, m->booked.partition_count);
    for (uint32_t i = 0; i < m->booked.partition_count; i++)
        gr_field_write_clock(out, &m->booked.clock_list[i]);
}

GR_FRAME_READ(booked)
{
    m->booked.of_hints = gr_field_read_u8(in, 1);
    m->booked.partition_list = gr_frame_read_partitions(in, &m->booked.partition_count);
    struct gr_clock *clock = gr_arena_array(in->arena, struct gr_clock, m->booked.partition_count);
    for (uint32_t i = 0; i < m->booked.partition_count; i++)
        clock[i] = gr_field_read_clock(in);
    m->booked.clock_list = clock;
}

GR_FRAME_WRITE(survey)
{
    gr_write_varint(out->writer, m->survey.round);
}

GR_FRAME_READ(survey)
{
    m->survey.round = gr_field_read_varint(in, UINT32_MAX);
}

GR_FRAME_WRITE(collect)
{
    gr_write_varint(out->writer, m->collect.round);
}

GR_FRAME_READ(collect)
{
    m->collect.round = gr_field_read_varint(in, UINT32_MAX);
}

void gr_frame_write_floors(struct gr_field_out *out, const struct gr_floors *floors)
{
    gr_field_spend(out, floors->count);
    gr_write_varint(out->writer, floors->count);
    for (uint32_t i = 0; i < floors->count; i++) {
        gr_write_varint(out->writer, floors->floor[i].partition);
        gr_write_block(out->writer, floors->floor[i].bucket);
        gr_field_write_clock(out, &floors->floor[i].below);
    }
}

struct gr_floors gr_frame_read_floors(struct gr_field_in *in)
{
    struct gr_floors floors = {.count = gr_field_read_count(in, FLOOR_BYTES_MIN)};
    floors.floor = gr_arena_array(in->arena, struct gr_floor, floors.count);
    for (struct gr_floor *floor = floors.floor; floor < floors.floor + floors.count; floor++) {
        *floor = (struct gr_floor){
            .partition = (uint32_t)gr_field_read_varint(in, GR_PARTITIONS_MAX - 1)};
        floor->bucket = gr_read_block(&in->reader, GR_BUCKET_BYTES_MAX);
        floor->below = gr_field_read_clock(in);
        if (floor->below.count == 0)
            gr_reader_fail(&in->reader);
    }
    return floors;
}
