// Encodes and parses the frames of the redo log. redo_log.c has the rules.
//
//      frame   salt:u64 generation:u64 size:u32 rows_hash:u64 header_hash:u64 rows
//
// The highest bit of `size` marks the last frame of a generation. header_hash is seeded with the frame's offset.
//
// Owns nothing.
#include <string.h>

#include "base/hash.h"
#include "store/redo_log.h"

enum { HASHED_BYTES = GR_REDO_HEADER_BYTES - 8 };
static const uint32_t ends_bit = 1U << 31;

static uint8_t *put_u64(uint8_t *to, uint64_t number)
{
    return mempcpy(to, &(uint64_t){htole64(number)}, sizeof number);
}

void gr_redo_frame_header(uint8_t ret[GR_REDO_HEADER_BYTES], uint64_t salt, uint64_t offset,
    const struct gr_redo_frame *frame)
{
    gr_assert(frame->rows.size < ends_bit);
    uint32_t size = htole32((uint32_t)frame->rows.size | (frame->ends ? ends_bit : 0));
    uint8_t *to = put_u64(put_u64(ret, salt), frame->generation);
    to = put_u64(mempcpy(to, &size, sizeof size), gr_hash64(frame->rows, 0));
    (void)put_u64(to, gr_hash64(gr_bytes(ret, HASHED_BYTES), offset));
}

struct header {
    uint64_t salt, generation; // both 0 if it is not valid
    uint64_t rows_hash, end;
    bool ends;
};

static struct header header_at(struct gr_bytes file, uint64_t offset)
{
    if (offset > file.size || file.size - offset < GR_REDO_HEADER_BYTES)
        return (struct header){};
    struct gr_reader in = gr_reader_of(gr_bytes(file.data + offset, GR_REDO_HEADER_BYTES));
    struct header header = {.salt = gr_read_u64(&in)};
    header.generation = gr_read_u64(&in);
    uint32_t size = gr_read_u32(&in);
    header.rows_hash = gr_read_u64(&in);
    header.ends = size & ends_bit;
    header.end = offset + GR_REDO_HEADER_BYTES + (size & ~ends_bit);
    bool is_valid =
        gr_read_u64(&in) == gr_hash64(gr_bytes(file.data + offset, HASHED_BYTES), offset);
    return is_valid ? header : (struct header){};
}

// The offset of the first valid header from `offset` on, or the size of the file.
static uint64_t find_header(struct gr_bytes file, uint64_t offset, uint64_t salt)
{
    uint8_t wanted[sizeof salt];
    (void)put_u64(wanted, salt);
    for (; offset < file.size; offset++) {
        const uint8_t *at = memmem(file.data + offset, file.size - offset, wanted, sizeof wanted);
        if (at == NULL)
            break;
        offset = (uint64_t)(at - file.data);
        if (header_at(file, offset).generation != 0)
            return offset;
    }
    return file.size;
}

static uint64_t find_generation(
    struct gr_bytes file, uint64_t offset, uint64_t salt, uint64_t generation)
{
    while ((offset = find_header(file, offset, salt)) < file.size &&
           header_at(file, offset).generation != generation)
        offset++;
    return offset;
}

uint64_t gr_redo_file_salt(struct gr_bytes file)
{
    return header_at(file, 0).salt;
}

uint64_t gr_redo_file_generation(struct gr_bytes file, uint64_t salt, bool any)
{
    uint64_t generation = gr_redo_file_salt(file) == salt ? header_at(file, 0).generation : 0;
    for (uint64_t at = 0; any && (at = find_header(file, at, salt)) < file.size; at++)
        generation = GR_MAX(generation, header_at(file, at).generation);
    return generation;
}

// False: there is no intact frame of that generation at extent->end.
static bool replay_frame(struct gr_bytes file, uint64_t generation,
    const struct gr_redo_replay *replay, struct gr_redo_extent *extent)
{
    struct header header = header_at(file, extent->end);
    bool is_own = header.salt == replay->salt && header.generation == generation;
    if ((is_own ? header.end : extent->end) + GR_REDO_BLOCK_BYTES > file.size) // redo_log-5
        extent->damage = "is truncated";
    if (!is_own || header.end > file.size)
        return false;
    uint64_t begin = extent->end + GR_REDO_HEADER_BYTES;
    struct gr_bytes rows = gr_bytes(file.data + begin, header.end - begin);
    if (gr_hash64(rows, 0) != header.rows_hash)
        return false;
    if (rows.size > 0 && !replay->take(replay->host, rows))
        extent->damage = "has a malformed frame";
    extent->end = header.end;
    extent->ends = header.ends;
    extent->has_rows |= rows.size > 0;
    extent->is_sealed = rows.size == 0;
    return true;
}

struct gr_redo_extent gr_redo_file_replay(
    struct gr_bytes file, uint64_t generation, const struct gr_redo_replay *replay)
{
    struct gr_redo_extent extent = {};
    while (!extent.ends) {
        if (replay_frame(file, generation, replay, &extent))
            continue;
        uint64_t later = find_generation(file, extent.end + 1, replay->salt, generation);
        if (later < file.size) // redo_log-3
            extent.damage = "has a damaged frame before its last one";
        if (later == file.size || !replay->damaged)
            break;
        extent.end = later;
    }
    return extent;
}
