// Commands on integer fields in a string: BITFIELD and BITFIELD_RO. GETBIT and SETBIT use a field of one bit.
//
// A command that writes is a transaction. It reads the string, and writes the changed bytes as SETRANGE does.
//
// Source: redis.io/commands, group "bitmap". Error texts and the order of checks match redis-server 7.0.
//
// Owns: the operations and a copy of the string, in the command's arena. Limits: value_max.
#include <string.h>

#include "redis/data/redis_bits.h"

enum overflow { WRAP, SATURATE, FAIL };

struct field {
    enum { GET, SET, INCREMENT } action;
    enum overflow overflow;
    bool is_signed, has_failed;
    uint8_t bits;
    uint64_t offset;
    int64_t operand, reply;
};

struct fields {
    struct field *field;
    uint32_t count;
    size_t size_min; // of the string, so that all written fields fit. 0: none is written.
};

// ---- arguments -------------------------------------------------------------------------------------

// With `may_scale`, "#2" is the third field of that width. False: failed.
static bool read_offset(
    struct gr_redis_command *cmd, struct gr_bytes text, struct field *field, bool may_scale)
{
    bool scales = may_scale && gr_text_begins(text, "#");
    int64_t offset, width = scales ? field->bits : 1;
    if (!gr_decimal_read(scales ? gr_bytes(text.data + 1, text.size - 1) : text, &offset) ||
        offset < 0 || offset > UINT32_MAX / width)
        gr_redis_fail(cmd, "ERR bit offset is not an integer or out of range");
    else
        field->offset = (uint64_t)(offset * width);
    return !cmd->failed;
}

// False: failed.
static bool read_type(struct gr_redis_command *cmd, struct gr_bytes text, struct field *field)
{
    int64_t bits;
    field->is_signed = gr_text_begins(text, "i");
    if ((!field->is_signed && !gr_text_begins(text, "u")) ||
        !gr_decimal_read(gr_bytes(text.data + 1, text.size - 1), &bits) || bits < 1 ||
        bits > 63 + field->is_signed)
        gr_redis_fail(cmd,
            "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.");
    else
        field->bits = (uint8_t)bits;
    return !cmd->failed;
}

static void read_overflow(struct gr_redis_command *cmd, struct gr_bytes word, enum overflow *ret)
{
    *ret = gr_redis_is(word, "sat") ? SATURATE : gr_redis_is(word, "fail") ? FAIL : WRAP;
    if (*ret == WRAP && !gr_redis_is(word, "wrap"))
        gr_redis_fail(cmd, "ERR Invalid OVERFLOW type specified");
}

static struct fields *begin_fields(struct gr_redis_command *cmd)
{
    struct fields *fields = GR_REDIS_STATE(cmd, struct fields);
    *fields =
        (struct fields){.field = gr_arena_array(&cmd->arena, struct field, cmd->arg_count / 3)};
    return fields;
}

static void add_field(struct fields *fields, struct field field)
{
    fields->field[fields->count++] = field;
    if (field.action != GET)
        fields->size_min = GR_MAX(fields->size_min, (size_t)((field.offset + field.bits + 7) / 8));
}

// GETBIT key offset, SETBIT key offset value
GR_REDIS_PREPARE(bit)
{
    struct field field = {.action = cmd->arg_count == 4 ? SET : GET, .bits = 1};
    if (!read_offset(cmd, cmd->arg[2], &field, false))
        return;
    if (field.action == SET &&
        (!gr_decimal_read(cmd->arg[3], &field.operand) || (uint64_t)field.operand > 1)) {
        gr_redis_fail(cmd, "ERR bit is not an integer or out of range");
        return;
    }
    add_field(begin_fields(cmd), field);
    gr_redis_prepare_get(session, cmd);
}

// key [GET type offset | SET type offset value | INCRBY type offset increment | OVERFLOW (WRAP|SAT|FAIL)]...
GR_REDIS_PREPARE(bitfield)
{
    struct fields *fields = begin_fields(cmd);
    enum overflow overflow = WRAP;
    for (uint32_t i = 2, words; i < cmd->arg_count && !cmd->failed; i += words) {
        const struct gr_bytes *word = &cmd->arg[i];
        struct field field = {.overflow = overflow,
            .action = gr_redis_is(*word, "set")      ? SET
                      : gr_redis_is(*word, "incrby") ? INCREMENT
                                                     : GET};
        words = field.action != GET ? 4 : gr_redis_is(*word, "get") ? 3 : 2;
        if (i + words > cmd->arg_count || (words == 2 && !gr_redis_is(*word, "overflow")))
            gr_redis_fail_syntax(cmd);
        else if (words == 2)
            read_overflow(cmd, word[1], &overflow);
        else if (read_type(cmd, word[1], &field) && read_offset(cmd, word[2], &field, true) &&
                 (field.action == GET || gr_redis_integer(cmd, word[3], &field.operand)))
            add_field(fields, field);
    }
    if (!cmd->failed && fields->size_min > 0 && !(cmd->spec->flags & GR_REDIS_WRITE))
        gr_redis_fail(cmd, "ERR BITFIELD_RO only supports the GET subcommand");
    if (!cmd->failed)
        gr_redis_prepare_get(session, cmd);
}

// ---- fields ----------------------------------------------------------------------------------------

// The number that the lowest bits stand for.
static int64_t truncated(const struct field *field, uint64_t bits)
{
    uint64_t mask = UINT64_MAX >> (64 - field->bits);
    bool is_negative = field->is_signed && (bits >> (field->bits - 1) & 1);
    return (int64_t)(is_negative ? bits | ~mask : bits & mask);
}

static int64_t load(const struct field *field, struct gr_bytes text)
{
    uint64_t bits = 0;
    for (unsigned i = 0; i < field->bits; i++)
        bits = bits << 1 | gr_bit_at(text, field->offset + i);
    return truncated(field, bits);
}

static void store(const struct field *field, uint8_t *text, int64_t value)
{
    for (unsigned i = 0; i < field->bits; i++) {
        uint64_t offset = field->offset + i;
        unsigned shift = 7 - (unsigned)(offset % 8),
                 bit = (uint64_t)value >> (field->bits - 1 - i) & 1;
        text[offset / 8] = (uint8_t)((text[offset / 8] & ~(1U << shift)) | bit << shift);
    }
}

// As in Redis, a negative value for an unsigned field counts as a very large one.
static void write_field(struct field *field, uint8_t *text, size_t size)
{
    int64_t old = load(field, gr_bytes(text, size));
    __int128 max = ((__int128)1 << (field->bits - field->is_signed)) - 1,
             min = field->is_signed ? -max - 1 : 0;
    __int128 exact = field->operand;
    if (field->action == INCREMENT)
        exact += old;
    else if (!field->is_signed)
        exact = (uint64_t)field->operand;
    __int128 nearest = GR_MIN(GR_MAX(exact, min), max);
    int64_t value = truncated(field, (uint64_t)(field->overflow == SATURATE ? nearest : exact));
    field->has_failed = field->overflow == FAIL && nearest != exact;
    field->reply = field->action == SET ? old : value;
    if (!field->has_failed)
        store(field, text, value);
}

// ---- results ---------------------------------------------------------------------------------------

static void reply_fields(struct gr_redis *session, struct gr_redis_command *cmd)
{
    const struct fields *fields = GR_REDIS_STATE(cmd, struct fields);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (cmd->spec->prepare == gr_redis_prepare_bitfield)
        gr_resp_array(&resp, fields->count);
    for (const struct field *field = fields->field; field < fields->field + fields->count;
        field++) {
        if (field->has_failed)
            gr_resp_null(&resp);
        else
            gr_resp_integer(&resp, field->reply);
    }
}

// Writes the bytes from the first changed one on. False: none has changed.
static bool write_changes(
    struct gr_redis_command *cmd, struct gr_bytes old, struct gr_bytes text, size_t end)
{
    size_t first = 0;
    while (first < GR_MIN(old.size, end) && old.data[first] == text.data[first])
        first++;
    if (first == end)
        return false;
    cmd->ask = (struct gr_request){.op = GR_OP_UPDATE,
        .verb = GR_VERB_PATCH,
        .key = cmd->key[0],
        .value = gr_bytes(text.data + first, end - first),
        .limit = (uint32_t)first};
    cmd->again = &cmd->ask;
    return true;
}

GR_REDIS_TAKE(bitfield)
{
    (void)index;
    const struct fields *fields = GR_REDIS_STATE(cmd, struct fields);
    uint32_t value_max = session->host.agreed(session->host.host, GR_AGREED_VALUE_MAX);
    struct gr_bytes old;
    if (result->op != GR_OP_GET) {
        reply_fields(session, cmd);
        return;
    }
    if (!gr_redis_string(cmd, result, &old))
        return;
    if (fields->size_min > value_max) {
        gr_redis_fail_with(
            cmd, &(struct gr_result){
                     .outcome = GR_REJECTED, .err = GR_ERR_LIMIT_VALUE, .limit = value_max});
        return;
    }
    size_t size = GR_MAX(old.size, fields->size_min);
    uint8_t *copy = fields->size_min > 0 ? gr_arena_take_zero(&cmd->page, size) : nullptr;
    if (copy != nullptr && old.size > 0)
        memcpy(copy, old.data, old.size);
    struct gr_bytes text = copy != nullptr ? gr_bytes(copy, size) : old;
    for (struct field *field = fields->field; field < fields->field + fields->count; field++) {
        if (field->action == GET || copy == nullptr)
            field->reply = load(field, text);
        else
            write_field(field, copy, size);
    }
    if (!write_changes(cmd, old, text, fields->size_min))
        reply_fields(session, cmd);
}
