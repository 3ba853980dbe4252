// Cluster-wide settings: their rows, and their encoding in cluster metadata; see agreed.h.
//
//   agreed-1  A value has one encoding (layout-1): u8 format | the value, as u8 for r, w and
//       durability and otherwise as u32 | u64 time of the change, in ms since 1970 | the name of the
//       node that made the change.
#include "wire/peer/agreed.h"

#include <string.h>
#include <strings.h>

enum { FORMAT = 1 };

#define RANGE                     GR_PARAM_RANGE
#define CHOICE                    GR_PARAM_CHOICES
#define OFF_OR(type, least, most) RANGE(type, least, most), .has_off = true
#define QUORUM                                                                                     \
    RANGE(QUORUM, 1, GR_REPLICAS_MAX), .allowed = "1 to N, local or each (or one, quorum, all)"
#define OWNERS RANGE(REPLICAS, 0, GR_REPLICAS_MAX), .allowed = "0 to N (or one, quorum, all)"
#define BANDWIDTH                                                                                  \
    OFF_OR(SIZE, 64 << 10, 2000 << 20),                                                            \
        .allowed = "off, or a size from 64kb to 2000mb. A lower limit would stall repair"
#define ROW(symbol, number, text, type, by_default, since, summary)                                \
    [GR_AGREED_##symbol] = {                                                                       \
        {.name = (text), .initial = (by_default), .help = (summary), type}, number, since},
static const struct gr_agreed_info table[GR_AGREED_KEYS] = {GR_AGREED_TABLE(ROW)};

const struct gr_param gr_agreed_n = {
    .name = "n", .initial = "", RANGE(INTEGER, 1, GR_REPLICAS_MAX)};

const struct gr_agreed_info *gr_agreed_info(enum gr_agreed_key key)
{
    gr_assert(key > GR_AGREED_NONE && key < GR_AGREED_KEYS);
    return &table[key];
}

const struct gr_param *gr_agreed_param(enum gr_agreed_key key)
{
    return &gr_agreed_info(key)->param;
}

enum gr_agreed_key gr_agreed_find(struct gr_bytes name)
{
    for (enum gr_agreed_key key = 1; key < GR_AGREED_KEYS; key++)
        if (name.size == strlen(table[key].param.name) &&
            strncasecmp((const char *)name.data, table[key].param.name, name.size) == 0)
            return key;
    return GR_AGREED_NONE;
}

uint32_t gr_agreed_default(enum gr_agreed_key key)
{
    const struct gr_param *param = gr_agreed_param(key);
    int64_t value = 0;
    gr_assert(param->initial[0] == '\0' || gr_param_parse(param, param->initial, &value));
    return (uint32_t)value;
}

bool gr_agreed_is_quorum(enum gr_agreed_key key)
{
    enum gr_param_type type = gr_agreed_param(key)->type;
    return type == GR_PARAM_QUORUM || type == GR_PARAM_REPLICAS;
}

bool gr_agreed_fits(enum gr_agreed_key key, uint32_t value)
{
    const struct gr_param *param = gr_agreed_param(key);
    if (gr_agreed_is_quorum(key) && (value == GR_QUORUM_MAJORITY || value == GR_QUORUM_ALL))
        return false;
    // A stored limit can be lower than an operator may set it.
    return gr_param_fits(param, value) || (param->has_off && value < param->least);
}

// ---- encoding --------------------------------------------------------------------------------

static bool is_narrow(enum gr_agreed_key key)
{
    return key <= GR_AGREED_DURABILITY; // u8; the others are u32
}

static bool is_word(const char *text, size_t size)
{
    for (size_t i = 0; i < size; i++)
        if (text[i] <= ' ' || text[i] > '~')
            return false;
    return true;
}

void gr_agreed_encode(struct gr_writer *out, enum gr_agreed_key key, const struct gr_agreed *agreed)
{
    size_t size = strlen(agreed->by);
    gr_assert(gr_agreed_fits(key, agreed->value));
    gr_assert(size <= GR_NAME_BYTES_MAX && is_word(agreed->by, size));
    gr_write_u8(out, FORMAT);
    if (is_narrow(key))
        gr_write_u8(out, (uint8_t)agreed->value);
    else
        gr_write_u32(out, agreed->value);
    gr_write_u64(out, (uint64_t)agreed->at.ms);
    gr_write_u8(out, (uint8_t)size);
    gr_write_bytes(out, gr_bytes(agreed->by, size));
}

enum gr_err gr_agreed_decode(enum gr_agreed_key key, struct gr_bytes bytes, struct gr_agreed *ret)
{
    struct gr_reader in = gr_reader_of(bytes);
    struct gr_agreed agreed = {0};
    if (gr_read_u8(&in) != FORMAT)
        return GR_ERR_MALFORMED;
    agreed.value = is_narrow(key) ? gr_read_u8(&in) : gr_read_u32(&in);
    agreed.at = (struct gr_wall){(int64_t)gr_read_u64(&in)};
    struct gr_bytes by = gr_read_bytes(&in, gr_read_u8(&in));
    if (!gr_reader_done(&in) || !gr_agreed_fits(key, agreed.value) || by.size > GR_NAME_BYTES_MAX ||
        !is_word((const char *)by.data, by.size))
        return GR_ERR_MALFORMED;
    if (by.size > 0)
        memcpy(agreed.by, by.data, by.size);
    *ret = agreed;
    return GR_OK;
}
