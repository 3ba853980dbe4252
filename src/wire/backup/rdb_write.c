// Writes RDB version 6 without packed encodings, which every Redis since 2.6 and every Valkey loads.
//
// Owns nothing.
#include "wire/backup/rdb_inside.h"

static void write_length(struct gr_writer *out, size_t length)
{
    if (length < 1 << 6) {
        gr_write_u8(out, (uint8_t)length);
    } else if (length < 1 << 14) {
        gr_write_u16_big(out, (uint16_t)(length | 0x4000));
    } else {
        gr_write_u8(out, 0x80);
        gr_write_u32_big(out, (uint32_t)length);
    }
}

static void write_string(struct gr_writer *out, struct gr_bytes text)
{
    write_length(out, text.size);
    gr_write_bytes(out, text);
}

void gr_rdb_write_header(struct gr_writer *out)
{
    gr_write_bytes(out, gr_bytes_text("REDIS0006"));
}

void gr_rdb_write_key(struct gr_writer *out, const struct gr_rdb_key *key, uint32_t count)
{
    static const uint8_t code[GR_TYPE_COUNT] = {[GR_TYPE_STRING] = GR_RDB_STRING,
        [GR_TYPE_HASH] = GR_RDB_HASH,
        [GR_TYPE_SET] = GR_RDB_SET,
        [GR_TYPE_ZSET] = GR_RDB_ZSET,
        [GR_TYPE_LIST] = GR_RDB_LIST};
    gr_write_u8(out, GR_RDB_DATABASE); // keys come in the order of their hashes
    write_length(out, key->database);
    if (key->expires.ms != 0) {
        gr_write_u8(out, GR_RDB_EXPIRES_MS);
        gr_write_u64(out, (uint64_t)key->expires.ms);
    }
    gr_write_u8(out, code[key->type]);
    write_string(out, key->name);
    if (key->type != GR_TYPE_STRING)
        write_length(out, count);
}

void gr_rdb_write_item(struct gr_writer *out, enum gr_type type, const struct gr_item *item)
{
    char score[GR_RDB_SCORE_BYTES];
    if (type != GR_TYPE_LIST && type != GR_TYPE_STRING)
        write_string(out, item->name);
    if (type != GR_TYPE_SET) // the length of a score is one byte, like that of a short string
        write_string(
            out, type == GR_TYPE_ZSET ? gr_rdb_print_score(item->rank, score) : item->value);
}

void gr_rdb_write_end(struct gr_writer *out, uint64_t crc)
{
    const uint8_t end = GR_RDB_END;
    gr_write_u8(out, end);
    gr_write_u64(out, gr_rdb_checksum(crc, gr_bytes(&end, 1)));
}
