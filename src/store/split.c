// Stores the body of a value apart from its header, so that a new header does not rewrite the body; see split.h.
//
//      mark:u8 codec:u8 header_size:varint at:varint body_size:varint header payload
//
// The header is the value without its body, which belongs at offset `at`. A merge operand has no payload.
//
//   split-1  A body of COMPRESSED_BYTES_MIN bytes is compressed once, before it enters the log.
//   split-2  A merge gives the latest header the stored payload. If the stored value is not split, its body is found by
//       the distance from its end.
//   split-3  Neither a merge nor a read fails, because a failed merge would stop all compaction. A value without a
//       usable payload is read as its header alone, which fails the checksum of its row.
#include "store/split.h"

#include <lz4.h>
#include <string.h>

enum { COMPRESSED_BYTES_MIN = 4 << 10 };
enum codec { RAW, LZ4 };

struct split {
    uint8_t codec;
    uint64_t at, body_size;
    struct gr_bytes header, payload;
};

static void write_front(
    struct gr_writer *out, uint8_t codec, size_t header_size, size_t at, size_t body_size)
{
    gr_write_u8(out, GR_SPLIT_MARK);
    gr_write_u8(out, codec);
    gr_write_varint(out, header_size);
    gr_write_varint(out, at);
    gr_write_varint(out, body_size);
}

void gr_split_write(struct gr_writer *out, struct gr_bytes value, struct gr_store_body body)
{
    size_t end = (size_t)body.at + body.size;
    gr_assert(out->size == 0 && end <= value.size);
    write_front(out, RAW, value.size - body.size, body.at, body.size);
    gr_write_bytes(out, gr_bytes(value.data, body.at));
    gr_write_bytes(out, gr_bytes(value.data + end, value.size - end));
    if (body.is_unchanged)
        return;
    size_t front = out->size;
    gr_write_bytes(out, gr_bytes(value.data + body.at, body.size));
    gr_assert(!out->bad);
    if (body.size < COMPRESSED_BYTES_MIN || body.size > LZ4_MAX_INPUT_SIZE)
        return;
    const char *from = (const char *)value.data + body.at;
    int size = LZ4_compress_default(
        from, (char *)out->data + front, (int)body.size, (int)(body.size - body.size / 8));
    if (size > 0) { // split-1
        out->data[1] = LZ4;
        out->size = front + (size_t)size;
    } else {
        memcpy(out->data + front, from, body.size);
    }
}

// Malformed bytes give an empty header.
static struct split parse(struct gr_bytes stored)
{
    struct gr_reader in = gr_reader_of(stored);
    bool is_marked = gr_read_u8(&in) == GR_SPLIT_MARK;
    struct split split = {.codec = gr_read_u8(&in)};
    uint64_t header_size = gr_read_varint(&in);
    split.at = gr_read_varint(&in);
    split.body_size = gr_read_varint(&in);
    if (!is_marked || in.bad || header_size > gr_reader_left(&in) || split.at > header_size ||
        split.body_size > INT32_MAX)
        return (struct split){0};
    split.header = gr_read_bytes(&in, header_size);
    split.payload = gr_read_bytes(&in, gr_reader_left(&in));
    return split;
}

static bool unpack(const struct split *split, uint8_t *ret_body)
{
    if (split->codec == LZ4)
        return split->payload.size <= INT32_MAX &&
               LZ4_decompress_safe((const char *)split->payload.data, (char *)ret_body,
                   (int)split->payload.size, (int)split->body_size) == (int)split->body_size;
    if (split->codec != RAW || split->payload.size != split->body_size)
        return false;
    if (split->body_size > 0)
        memcpy(ret_body, split->payload.data, split->body_size);
    return true;
}

static struct gr_bytes read_value(struct split split)
{
    enum { LZ4_RATIO_MAX = 255 };
    size_t size = split.body_size <= LZ4_RATIO_MAX * split.payload.size ? split.body_size : 0;
    uint8_t *value = gr_hook_memory(NULL, split.header.size + size + 1);
    if (size > 0 && !unpack(&split, value + split.at)) // split-3
        size = 0;
    if (split.header.size > 0) {
        memcpy(value, split.header.data, split.at);
        memcpy(value + split.at + size, split.header.data + split.at, split.header.size - split.at);
    }
    return gr_bytes(value, split.header.size + size);
}

struct gr_bytes gr_split_read(struct gr_bytes stored)
{
    return read_value(parse(stored));
}

// split-2.
static struct split combine(struct gr_bytes stored, struct gr_bytes operand)
{
    struct split latest = parse(operand), base = parse(stored);
    size_t from_end = latest.header.size - latest.at + latest.body_size;
    if (!gr_split_is(stored) && stored.size >= from_end && from_end > 0)
        base.payload = gr_bytes(stored.data + stored.size - from_end, latest.body_size);
    latest.codec = base.codec;
    latest.payload = base.payload;
    return latest;
}

struct gr_bytes gr_split_read_merged(struct gr_bytes stored, struct gr_bytes operand)
{
    return read_value(combine(stored, operand));
}

struct gr_bytes gr_split_merge(struct gr_bytes stored, struct gr_bytes operand)
{
    struct split split = combine(stored, operand);
    struct gr_writer out;
    gr_writer_init(&out, SIZE_MAX);
    write_front(&out, split.codec, split.header.size, split.at, split.body_size);
    gr_write_bytes(&out, split.header);
    gr_write_bytes(&out, split.payload);
    return gr_writer_bytes(&out);
}

// ---- the merge operator ------------------------------------------------------------------------

static char *merge(void *state, const char *key, size_t key_size, const char *old, size_t old_size,
    const char *const *operand, const size_t *operand_size, int count, unsigned char *ret_ok,
    size_t *ret_size)
{
    (void)state, (void)key, (void)key_size;
    struct gr_bytes merged = gr_split_merge(gr_bytes(old, old == NULL ? 0 : old_size),
        gr_bytes(operand[count - 1], operand_size[count - 1]));
    *ret_ok = true;
    *ret_size = merged.size;
    return (char *)merged.data;
}

static char *merge_operands(void *state, const char *key, size_t key_size,
    const char *const *operand, const size_t *operand_size, int count, unsigned char *ret_ok,
    size_t *ret_size)
{
    return merge(state, key, key_size, NULL, 0, operand, operand_size, count, ret_ok, ret_size);
}

static void free_result(void *state, const char *result, size_t size)
{
    (void)state, (void)size;
    gr_hook_memory((void *)result, 0);
}

static void destroy(void *state)
{
    (void)state;
}

static const char *name(void *state)
{
    (void)state;
    return "gramme.header";
}

void gr_split_set_merge_operator(rocksdb_options_t *options)
{
    rocksdb_options_set_merge_operator(options,
        rocksdb_mergeoperator_create(NULL, destroy, merge, merge_operands, free_result, name));
}
