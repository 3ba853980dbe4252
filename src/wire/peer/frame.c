// Encoding and decoding of peer frames, which carry the messages between nodes.
//
// A frame has a length, a checksum and a sequence of messages. The length and checksum are checked
// first (gr_frame_split). Messages are decoded only from a complete, valid frame (gr_frame_next).
// The encoder and decoder of each message type are adjacent because they must agree field by field.
// Messages with few fields are in this file, and the others are in the frame_*.c files.
//
//   frame-1  A decoded message is valid: every field is within the range of its type, every array
//       is in order, and every sibling that will be stored with a value has one.
//   frame-2  A frame is appended to the writer completely or not at all.
//   frame-3  The encoding is canonical: within one protocol version, the same message always gives
//       the same bytes.
//
// Owns nothing. Limits: GR_FRAME_BYTES_MAX, GR_FRAME_ITEMS_MAX.
#include "wire/peer/frame.h"

#include "base/hash.h"
#include "wire/peer/frame_inside.h"
#include "wire/peer/talk.h"

enum {
    STATUS_BOUNDED = 64,       // added to the status of a STATE: its recency follows
    STATUS_FLAG = 128,         // added to a status; see status_flag
    BODY_BYTES_MIN = 2,        // version, type
    TYPE_MOVING = 64,          // added to a type: the sender is writing a move
    TYPE_FLOORS = 128,         // added to a type: floors follow its fields
    TYPE_TALK = 255,           // in place of a message's
    TYPE_PUBLISH = 254,        // likewise
    TYPE_RENEWAL = 253,        // likewise
    TYPE_SUBSCRIBERS = 252,    // likewise
    TYPE_QUIET = 251,          // likewise
    TYPE_RELAY = 250,          // likewise
    JOIN_BYTES_MAX = 64 << 10, // of a frame that one more message goes into
};

// Further from zero than any count of keys, near enough that thousands of them can be added.
static const uint64_t count_max = (uint64_t)1 << 53;

static uint32_t checksum_of(struct gr_bytes body)
{
    return (uint32_t)gr_hash64(body, 0);
}

// ---- counting --------------------------------------------------------------------------------

// Zigzag, because a count that is wrong may be below zero: 0, -1, 1, -2 ... are 0, 1, 2, 3 ...
static void write_count(struct gr_field_out *out, int64_t count)
{
    int64_t max = (int64_t)count_max;
    count = GR_MAX(GR_MIN(count, max), -max);
    gr_write_varint(out->writer, count < 0 ? 2 * (uint64_t)-count - 1 : 2 * (uint64_t)count);
}

static int64_t read_count(struct gr_field_in *in)
{
    uint64_t zigzag = gr_field_read_varint(in, 2 * count_max);
    return zigzag & 1 ? -(int64_t)(zigzag / 2) - 1 : (int64_t)(zigzag / 2);
}

// ---- messages with few fields ----------------------------------------------------------------

enum { ACK_DURABLE = 1, ACK_REPORT = 2, ACK_FURTHER = 4, ACK_OTHER_STAMP = 8 };

GR_FRAME_WRITE(ack)
{
    gr_write_u8(out->writer, m->ack.durable | (m->ack.further_count > 0 ? ACK_FURTHER : 0) |
                                 (m->ack.has_other_stamp ? ACK_OTHER_STAMP : 0));
    if (m->ack.further_count > 0)
        gr_write_u8(out->writer, (uint8_t)(m->ack.further_count - 1));
    for (uint32_t i = 0; i < m->ack.further_count; i++)
        gr_write_u64(out->writer, m->ack.further_list[i]);
}

GR_FRAME_READ(ack)
{
    uint8_t flags = gr_field_read_u8(in, 2 * ACK_OTHER_STAMP - 1);
    m->ack.has_other_stamp = flags & ACK_OTHER_STAMP;
    m->ack.durable = flags & ACK_DURABLE;
    if (flags & ACK_FURTHER) {
        m->ack.further_count = gr_field_read_u8(in, GR_ACK_CALLS_MAX - 2) + 1U;
        uint64_t *list = gr_arena_array(in->arena, uint64_t, m->ack.further_count);
        for (uint32_t i = 0; i < m->ack.further_count; i++)
            list[i] = gr_read_u64(&in->reader);
        m->ack.further_list = list;
    }
    if (flags & ACK_REPORT) // Only peer protocol 8 sends it.
        (void)gr_field_read_record(in, GR_FIELD_VALUES_ALL);
}

GR_FRAME_WRITE(repair)
{
    gr_field_write_record(out, &m->repair.record, false);
}

GR_FRAME_READ(repair)
{
    m->repair.record = gr_field_read_record(in, GR_FIELD_VALUES_ALL);
}

GR_FRAME_WRITE(count)
{
    gr_frame_write_partitions(out, m->count.partition_list, m->count.partition_count);
}

GR_FRAME_READ(count)
{
    m->count.partition_list = gr_frame_read_partitions(in, &m->count.partition_count);
}

GR_FRAME_WRITE(counted)
{
    write_count(out, m->counted.keys);
    gr_write_u8(out->writer, m->counted.mixture);
}

GR_FRAME_READ(counted)
{
    m->counted.keys = read_count(in);
    m->counted.mixture = gr_read_u8(&in->reader);
}

#define EMPTY_CODEC(name)                                                                          \
    GR_FRAME_WRITE(name)                                                                           \
    {                                                                                              \
        (void)out, (void)m;                                                                        \
    }                                                                                              \
    GR_FRAME_READ(name)                                                                            \
    {                                                                                              \
        (void)in, (void)m;                                                                         \
    }
EMPTY_CODEC(joined)
EMPTY_CODEC(floor)
EMPTY_CODEC(surveyed)
EMPTY_CODEC(unlock)
EMPTY_CODEC(end)
EMPTY_CODEC(trim)

// ---- all types -------------------------------------------------------------------------------

enum prefix { PREFIX_NONE, PREFIX_STATUS, PREFIX_KEY, PREFIX_STATUS_KEY };

#define CODEC(symbol, number, name, fields, prefix, ...)                                           \
    [number] = {gr_frame_write_##name, gr_frame_read_##name, PREFIX_##prefix},
static const struct codec {
    void (*write)(struct gr_field_out *out, const struct gr_message *m);
    void (*read)(struct gr_field_in *in, struct gr_message *m);
    enum prefix prefix;
} codecs[GR_MSG_TYPE_COUNT] = {GR_MESSAGE_TABLE(CODEC)};

// The field that STATUS_FLAG stands for, or NULL if the type has none.
static bool *status_flag(struct gr_message *m)
{
    return m->type == GR_MSG_STATE   ? &m->state.unverified
           : m->type == GR_MSG_PAGE  ? &m->page.unverified
           : m->type == GR_MSG_DRAWN ? &m->drawn.doubtful
                                     : NULL;
}

static void write_status(struct gr_field_out *out, const struct gr_message *m)
{
    static_assert((int)GR_ERR_COUNT <= (int)STATUS_BOUNDED, "flags are added to a status");
    const bool *flag = status_flag((struct gr_message *)m);
    bool bounded = m->type == GR_MSG_STATE && m->state.has_recency;
    gr_write_u8(out->writer, (uint8_t)(m->status | (flag != NULL && *flag ? STATUS_FLAG : 0) |
                                       (bounded ? STATUS_BOUNDED : 0)));
    if (bounded)
        gr_frame_write_recency(out, &m->state.recency);
}

static void write_fields(struct gr_field_out *out, const struct gr_message *m)
{
    const struct codec *codec = &codecs[m->type];
    if (codec->prefix & PREFIX_STATUS)
        write_status(out, m);
    if (codec->prefix & PREFIX_KEY)
        gr_field_write_key(out, &m->key);
    codec->write(out, m);
}

static void read_status(struct gr_field_in *in, struct gr_message *m)
{
    uint8_t status = gr_read_u8(&in->reader);
    bool *flag = status_flag(m);
    if ((status & STATUS_FLAG) && flag != NULL) {
        status -= STATUS_FLAG;
        *flag = true;
    }
    if ((status & STATUS_BOUNDED) && m->type == GR_MSG_STATE) {
        status -= STATUS_BOUNDED;
        m->state.has_recency = true;
        m->state.recency = gr_frame_read_recency(in);
    }
    if (status < GR_ERR_COUNT)
        m->status = (enum gr_err)status;
    else
        gr_reader_fail(&in->reader);
}

static void read_fields(struct gr_field_in *in, struct gr_message *m)
{
    const struct codec *codec = &codecs[m->type];
    if (codec->prefix & PREFIX_STATUS)
        read_status(in, m);
    if (codec->prefix & PREFIX_KEY)
        m->key = gr_field_read_key(in);
    codec->read(in, m);
}

// Head, to be filled in, version and type.
static void begin(struct gr_writer *out, uint8_t version, uint8_t type)
{
    gr_write_u32(out, 0);
    gr_write_u32(out, 0);
    gr_write_u8(out, version);
    gr_write_u8(out, type);
}

// Fills in the head of the frame that begins at `start`, or takes it back (frame-2).
static void finish(struct gr_writer *out, size_t start)
{
    if (out->size - start > GR_FRAME_BYTES_MAX)
        out->bad = true;
    if (out->bad) {
        out->size = start;
        return;
    }
    struct gr_bytes body =
        gr_bytes(out->data + start + GR_FRAME_HEAD_BYTES, out->size - start - GR_FRAME_HEAD_BYTES);
    uint32_t head[2] = {(uint32_t)body.size, checksum_of(body)};
    for (int i = 0; i < GR_FRAME_HEAD_BYTES; i++)
        out->data[start + (size_t)i] = (uint8_t)(head[i / 4] >> (8 * (i % 4)));
}

// ---- messages in a frame -----------------------------------------------------------------------
//
// The first says whose it is and when it was said; those behind it go on from there.

static bool joins(
    const struct gr_writer *out, const struct gr_frame_open *frame, const struct gr_message *m)
{
    return frame->open && out->size - frame->start < JOIN_BYTES_MAX && m->run == frame->run &&
           m->to == frame->to && m->sequence == frame->sequence + 1 && m->hybrid >= frame->hybrid;
}

// Whole, or not at all: then `out` is bad.
static bool write_message(struct gr_writer *out, const struct gr_frame_open *frame, uint8_t version,
    const struct gr_message *m)
{
    bool floors = m->floors.count > 0;
    uint8_t type =
        (uint8_t)(m->type | (floors ? TYPE_FLOORS : 0) | (m->is_moving ? TYPE_MOVING : 0));
    static_assert((int)GR_MSG_TYPE_COUNT < TYPE_MOVING, "no type with both flags is TYPE_TALK");
    size_t start = out->size;
    if (frame->open) {
        gr_write_u8(out, type);
        gr_write_varint(out, m->id);
        gr_write_varint(out, m->hybrid - frame->hybrid);
    } else {
        begin(out, version, type);
        gr_write_varint(out, m->id);
        gr_write_u64(out, m->run);
        gr_write_u64(out, m->to);
        gr_write_varint(out, m->sequence);
        gr_write_u64(out, m->hybrid);
    }
    gr_write_varint(out, m->deadline_ms);
    struct gr_field_out fields;
    gr_field_out_init(&fields, out, GR_FRAME_ITEMS_MAX);
    fields.version = version;
    write_fields(&fields, m);
    if (floors)
        gr_frame_write_floors(&fields, &m->floors);
    gr_field_out_deinit(&fields);
    if (out->size - frame->start > GR_FRAME_BYTES_MAX)
        out->bad = true;
    if (out->bad)
        out->size = start;
    return !out->bad;
}

void gr_frame_close(struct gr_writer *out, struct gr_frame_open *frame)
{
    if (frame->open)
        finish(out, frame->start);
    frame->open = false;
}

void gr_frame_add(
    struct gr_writer *out, struct gr_frame_open *frame, uint8_t version, const struct gr_message *m)
{
    gr_assert(m->type > 0 && m->type < GR_MSG_TYPE_COUNT);
    gr_assert(m->status < GR_ERR_COUNT);
    gr_assert(version >= GR_FRAME_VERSION_MIN && version <= GR_FRAME_VERSION);
    if (out->bad)
        return;
    if (!joins(out, frame, m) || !write_message(out, frame, version, m)) {
        out->bad = false; // it may fit into a frame of its own
        gr_frame_close(out, frame);
        frame->start = out->size;
        if (!write_message(out, frame, version, m))
            return;
    }
    *frame = (struct gr_frame_open){true, frame->start, m->run, m->to, m->sequence, m->hybrid};
}

void gr_frame_encode(struct gr_writer *out, uint8_t version, const struct gr_message *m)
{
    struct gr_frame_open frame = {0};
    gr_frame_add(out, &frame, version, m);
    gr_frame_close(out, &frame);
}

void gr_frame_talk(struct gr_writer *out, uint8_t version, const struct gr_talk *talk)
{
    if (out->bad)
        return;
    size_t start = out->size;
    begin(out, version, TYPE_TALK);
    gr_talk_encode(out, talk);
    finish(out, start);
}

bool gr_frame_is_talk(struct gr_bytes frame_body, uint8_t version, struct gr_bytes *ret_talk)
{
    struct gr_reader reader = gr_reader_of(frame_body);
    bool same = gr_read_u8(&reader) == version;
    if (gr_read_u8(&reader) != TYPE_TALK || !same || reader.bad)
        return false;
    *ret_talk = gr_read_bytes(&reader, gr_reader_left(&reader));
    return true;
}

void gr_frame_publish(struct gr_writer *out, uint8_t version, const struct gr_publish *publish)
{
    if (out->bad)
        return;
    size_t start = out->size;
    begin(out, version, TYPE_PUBLISH);
    gr_publish_encode(out, publish);
    finish(out, start);
}

static bool is_of_type(struct gr_bytes body, uint8_t version, uint8_t type, struct gr_bytes *ret)
{
    if (body.size < BODY_BYTES_MIN || body.data[1] != type || body.data[0] != version)
        return false;
    *ret = gr_bytes(body.data + BODY_BYTES_MIN, body.size - BODY_BYTES_MIN);
    return true;
}

bool gr_frame_is_publish(struct gr_bytes frame_body, uint8_t version, struct gr_bytes *ret_publish)
{
    return is_of_type(frame_body, version, TYPE_PUBLISH, ret_publish);
}

void gr_frame_subscribers(
    struct gr_writer *out, uint8_t version, const struct gr_topic_count *count)
{
    if (out->bad)
        return;
    size_t start = out->size;
    begin(out, version, TYPE_SUBSCRIBERS);
    gr_topic_count_encode(out, count);
    finish(out, start);
}

bool gr_frame_is_subscribers(
    struct gr_bytes frame_body, uint8_t version, struct gr_bytes *ret_count)
{
    return is_of_type(frame_body, version, TYPE_SUBSCRIBERS, ret_count);
}

void gr_frame_renewal(struct gr_writer *out, uint8_t version, struct gr_bytes proof)
{
    if (out->bad)
        return;
    size_t start = out->size;
    begin(out, version, TYPE_RENEWAL);
    gr_write_bytes(out, proof);
    finish(out, start);
}

bool gr_frame_is_renewal(struct gr_bytes frame_body, uint8_t version, struct gr_bytes *ret_proof)
{
    return is_of_type(frame_body, version, TYPE_RENEWAL, ret_proof);
}

void gr_frame_quiet(struct gr_writer *out, uint8_t version, bool is_quiet)
{
    if (out->bad)
        return;
    size_t start = out->size;
    begin(out, version, TYPE_QUIET);
    gr_write_u8(out, is_quiet);
    finish(out, start);
}

bool gr_frame_is_quiet(struct gr_bytes frame_body, uint8_t version, bool *ret_is_quiet)
{
    struct gr_bytes rest;
    if (!is_of_type(frame_body, version, TYPE_QUIET, &rest))
        return false;
    *ret_is_quiet = rest.size > 0 && rest.data[0] == 1;
    return true;
}

void gr_frame_relay(struct gr_writer *out, uint8_t version, const struct gr_relayed *relay)
{
    if (out->bad)
        return;
    size_t start = out->size;
    begin(out, version, TYPE_RELAY);
    gr_relayed_encode(out, relay);
    finish(out, start);
}

bool gr_frame_is_relay(struct gr_bytes frame_body, uint8_t version, struct gr_bytes *ret_relay)
{
    return is_of_type(frame_body, version, TYPE_RELAY, ret_relay);
}

void gr_frame_keepalive(struct gr_writer *out)
{
    if (gr_writer_reserve(out, GR_FRAME_HEAD_BYTES) == NULL)
        return;
    gr_write_u32(out, 0);
    gr_write_u32(out, checksum_of(gr_bytes(NULL, 0)));
}

enum gr_err gr_frame_split(
    struct gr_bytes input, size_t frame_bytes_max, struct gr_bytes *ret_body, size_t *ret_consumed)
{
    *ret_consumed = 0;
    if (input.size < GR_FRAME_HEAD_BYTES)
        return GR_ERR_NOT_FOUND;
    struct gr_reader reader = gr_reader_of(input);
    size_t length = gr_read_u32(&reader);
    uint32_t checksum = gr_read_u32(&reader);
    size_t whole = length + GR_FRAME_HEAD_BYTES;
    bool keepalive = length == 0;
    if ((length < BODY_BYTES_MIN && !keepalive) ||
        whole > GR_MIN(frame_bytes_max, (size_t)GR_FRAME_BYTES_MAX))
        return GR_ERR_MALFORMED;
    if (input.size >= whole) {
        struct gr_bytes body = gr_read_bytes(&reader, length);
        if (checksum_of(body) != checksum)
            return GR_ERR_MALFORMED;
        *ret_body = body;
        *ret_consumed = whole;
        return GR_OK;
    }
    *ret_consumed = whole;
    return GR_ERR_NOT_FOUND;
}

// Version and type are there.
static void read_first(
    struct gr_frame_messages *from, struct gr_reader *reader, struct gr_message *m)
{
    m->id = gr_read_varint(reader);
    m->run = from->run = gr_read_u64(reader);
    m->to = from->to = gr_read_u64(reader);
    m->sequence = from->sequence = gr_read_varint(reader);
    m->hybrid = from->hybrid = gr_read_u64(reader);
}

static void read_further(
    struct gr_frame_messages *from, struct gr_reader *reader, struct gr_message *m)
{
    m->id = gr_read_varint(reader);
    uint64_t later = gr_read_varint(reader);
    if (later > UINT64_MAX - from->hybrid || from->sequence == UINT64_MAX)
        gr_reader_fail(reader);
    m->run = from->run;
    m->to = from->to;
    m->sequence = ++from->sequence;
    m->hybrid = from->hybrid += later;
}

enum gr_err gr_frame_next(
    struct gr_frame_messages *from, struct gr_arena *arena, struct gr_message *ret)
{
    gr_assert(from->version >= GR_FRAME_VERSION_MIN && from->version <= GR_FRAME_VERSION);
    if (from->left.size == 0)
        return from->begun ? GR_ERR_NOT_FOUND : GR_ERR_MALFORMED;
    struct gr_field_in in;
    gr_field_in_init(&in, from->left, arena, GR_FRAME_ITEMS_MAX);
    struct gr_reader *reader = &in.reader;
    bool first = !from->begun, same = !first || gr_read_u8(reader) == from->version;
    uint8_t type = gr_read_u8(reader);
    from->begun = true;
    from->left = gr_bytes(NULL, 0);
    if (!same || reader->bad || type == 0 || type == TYPE_TALK)
        return GR_ERR_MALFORMED;
    bool floors = type > TYPE_FLOORS;
    type -= floors ? TYPE_FLOORS : 0;
    bool is_moving = type > TYPE_MOVING && from->version >= GR_SPOKEN_MOVES;
    type -= is_moving ? TYPE_MOVING : 0;
    if (type >= GR_MSG_TYPE_COUNT)
        return GR_ERR_FORMAT;
    *ret = (struct gr_message){.type = (enum gr_message_type)type, .is_moving = is_moving};
    if (first)
        read_first(from, reader, ret);
    else
        read_further(from, reader, ret);
    ret->deadline_ms = (uint32_t)gr_field_read_varint(&in, UINT32_MAX);
    in.version = from->version;
    read_fields(&in, ret);
    if (floors)
        ret->floors = gr_frame_read_floors(&in);
    if (reader->bad)
        return GR_ERR_MALFORMED;
    from->left = gr_bytes(reader->at, gr_reader_left(reader));
    return GR_OK;
}

enum gr_err gr_frame_decode(
    struct gr_bytes frame_body, uint8_t version, struct gr_arena *arena, struct gr_message *ret)
{
    struct gr_frame_messages from = {.left = frame_body, .version = version};
    struct gr_message m;
    enum gr_err err = gr_frame_next(&from, arena, &m);
    if (err == GR_OK && from.left.size > 0)
        return GR_ERR_MALFORMED;
    if (err == GR_OK)
        *ret = m;
    return err;
}
