// Reads the RDB files of Redis 2.8 to 8 and Valkey 7 to 9, key by key and element by element.
//
//   rdb-1  Everything in the file that is data reaches the sink, as items or as an obstacle. Only hints for
//       the server are left out: table sizes, eviction data, slot sizes and the script cache.
//   rdb-2  A newer version is read until a record has an unknown type.
//   rdb-3  A stored checksum of 0 means that the file has none.
//
// Owns: buffers for one key, name and value. Limits: GR_RDB_STRING_BYTES_MAX for each.
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/data/score.h"
#include "wire/backup/rdb_inside.h"

struct reader {
    struct gr_rdb_scanner in;
    const struct gr_rdb_sink *sink;
    bool is_valkey; // version 9 or later, which numbers some records differently
    struct gr_rdb_key key;
    enum gr_obstacle obstacle; // of that key
    struct gr_writer key_name, name, value;
};

static const struct layout {
    enum gr_type type;
    enum gr_rdb_packing packing;
    int stream_version;
} layouts[] = {
    [GR_RDB_STRING] = {GR_TYPE_STRING, GR_RDB_UNPACKED, 0},
    [GR_RDB_LIST] = {GR_TYPE_LIST, GR_RDB_UNPACKED, 0},
    [GR_RDB_SET] = {GR_TYPE_SET, GR_RDB_UNPACKED, 0},
    [GR_RDB_ZSET] = {GR_TYPE_ZSET, GR_RDB_UNPACKED, 0},
    [GR_RDB_HASH] = {GR_TYPE_HASH, GR_RDB_UNPACKED, 0},
    [GR_RDB_ZSET_BINARY] = {GR_TYPE_ZSET, GR_RDB_UNPACKED, 0},
    [GR_RDB_HASH_ZIPMAP] = {GR_TYPE_HASH, GR_RDB_ZIPMAP, 0},
    [GR_RDB_LIST_ZIPLIST] = {GR_TYPE_LIST, GR_RDB_ZIPLIST, 0},
    [GR_RDB_SET_INTSET] = {GR_TYPE_SET, GR_RDB_INTSET, 0},
    [GR_RDB_ZSET_ZIPLIST] = {GR_TYPE_ZSET, GR_RDB_ZIPLIST, 0},
    [GR_RDB_HASH_ZIPLIST] = {GR_TYPE_HASH, GR_RDB_ZIPLIST, 0},
    [GR_RDB_QUICKLIST] = {GR_TYPE_LIST, GR_RDB_ZIPLIST, 0},
    [GR_RDB_STREAM_1] = {GR_TYPE_NONE, GR_RDB_UNPACKED, 1},
    [GR_RDB_HASH_LISTPACK] = {GR_TYPE_HASH, GR_RDB_LISTPACK, 0},
    [GR_RDB_ZSET_LISTPACK] = {GR_TYPE_ZSET, GR_RDB_LISTPACK, 0},
    [GR_RDB_QUICKLIST_2] = {GR_TYPE_LIST, GR_RDB_LISTPACK, 0},
    [GR_RDB_STREAM_2] = {GR_TYPE_NONE, GR_RDB_UNPACKED, 2},
    [GR_RDB_SET_LISTPACK] = {GR_TYPE_SET, GR_RDB_LISTPACK, 0},
    [GR_RDB_STREAM_3] = {GR_TYPE_NONE, GR_RDB_UNPACKED, 3},
    [GR_RDB_HASH_TTL_EARLY] = {GR_TYPE_HASH, GR_RDB_UNPACKED, 0},
    [GR_RDB_HASH_LISTPACK_TTL_EARLY] = {GR_TYPE_HASH, GR_RDB_LISTPACK, 0},
    [GR_RDB_HASH_TTL] = {GR_TYPE_HASH, GR_RDB_UNPACKED, 0},
    [GR_RDB_HASH_LISTPACK_TTL] = {GR_TYPE_HASH, GR_RDB_LISTPACK, 0},
    [GR_RDB_STREAM_4] = {GR_TYPE_NONE, GR_RDB_UNPACKED, 4},
    [GR_RDB_STREAM_5] = {GR_TYPE_NONE, GR_RDB_UNPACKED, 5},
};

// ---- scores ----------------------------------------------------------------------------------

static bool rank_of(double score, uint64_t *ret_rank)
{
    uint64_t bits;
    memcpy(&bits, &score, sizeof bits);
    *ret_rank = gr_rank_of_bits(bits);
    return !isnan(score);
}

bool gr_rdb_parse_score(struct gr_bytes text, uint64_t *ret_rank)
{
    char copy[256], *end;
    if (text.size == 0 || text.size >= sizeof copy)
        return false;
    memcpy(copy, text.data, text.size);
    copy[text.size] = 0;
    return rank_of(strtod(copy, &end), ret_rank) && end == copy + text.size;
}

struct gr_bytes gr_rdb_print_score(uint64_t rank, char room[GR_RDB_SCORE_BYTES])
{
    uint64_t bits = gr_rank_bits(rank);
    double score;
    memcpy(&score, &bits, sizeof score);
    return gr_bytes(room, (size_t)snprintf(room, GR_RDB_SCORE_BYTES, "%.17g", score));
}

static uint64_t read_score(struct gr_rdb_scanner *in, bool is_binary)
{
    enum { POSITIVE_INFINITY = 254, NEGATIVE_INFINITY = 255 };
    uint64_t first = gr_rdb_fixed(in, is_binary ? 8 : 1), rank = 0;
    uint8_t text[256];
    double score;
    bool is_number;
    if (is_binary) {
        memcpy(&score, &first, sizeof score);
        is_number = rank_of(score, &rank);
    } else if (first >= POSITIVE_INFINITY) {
        is_number = rank_of(first == NEGATIVE_INFINITY ? -HUGE_VAL : HUGE_VAL, &rank);
    } else {
        gr_rdb_take(in, text, first);
        is_number = !in->failed && gr_rdb_parse_score(gr_bytes(text, first), &rank);
    }
    if (!is_number)
        gr_rdb_fail(in, "a score is not a number");
    return rank;
}

// ---- values ----------------------------------------------------------------------------------

static void emit(struct reader *reader, const struct gr_item *item)
{
    if (!reader->in.failed && !reader->in.passed_over)
        reader->in.failed = !reader->sink->item(reader->sink->host, item);
}

static void note_field_ttl(struct reader *reader, bool has_ttl)
{
    if (has_ttl)
        reader->obstacle = GR_OBSTACLE_FIELD_TTL;
}

static void read_element(struct reader *reader, unsigned code)
{
    struct gr_rdb_scanner *in = &reader->in;
    enum gr_type type = reader->key.type;
    bool has_ttl = code >= GR_RDB_HASH_TTL_EARLY;
    struct gr_item item = {0};
    if (has_ttl && !reader->is_valkey)
        note_field_ttl(reader, gr_rdb_length(in) != 0);
    if (type != GR_TYPE_LIST && type != GR_TYPE_STRING)
        item.name = gr_rdb_string(in, &reader->name);
    if (type == GR_TYPE_ZSET)
        item.rank = read_score(in, code == GR_RDB_ZSET_BINARY);
    else if (type != GR_TYPE_SET)
        item.value = gr_rdb_string(in, &reader->value);
    if (has_ttl && reader->is_valkey)
        note_field_ttl(reader, gr_rdb_fixed(in, 8) != UINT64_MAX);
    emit(reader, &item);
}

static void read_packed(struct reader *reader, unsigned code)
{
    struct gr_rdb_scanner *in = &reader->in;
    enum gr_type type = reader->key.type;
    struct gr_bytes bytes = gr_rdb_string(in, &reader->value), word[3];
    if (in->passed_over)
        return;
    struct gr_rdb_packed packed = gr_rdb_packed_open(layouts[code].packing, bytes);
    char digits[3][GR_DECIMAL_BYTES];
    size_t words = type == GR_TYPE_LIST || type == GR_TYPE_SET ? 1 : 2, at = 0;
    words += code >= GR_RDB_HASH_TTL_EARLY;
    while (!in->failed && gr_rdb_packed_next(&packed, digits[at], &word[at])) {
        if (++at < words)
            continue;
        struct gr_item item = {0};
        *(type == GR_TYPE_LIST ? &item.value : &item.name) = word[0];
        if (type == GR_TYPE_HASH)
            item.value = word[1];
        if (type == GR_TYPE_ZSET && !gr_rdb_parse_score(word[1], &item.rank))
            gr_rdb_fail(in, "a score is not a number");
        note_field_ttl(reader, words == 3 && !gr_bytes_equal(word[2], gr_bytes("0", 1)));
        emit(reader, &item);
        at = 0;
    }
    if (packed.in.bad || at > 0)
        gr_rdb_fail(in, "the encoding of a collection is corrupt");
}

static void read_collection(struct reader *reader, unsigned code)
{
    enum { PLAIN_NODE = 1 };
    struct gr_rdb_scanner *in = &reader->in;
    bool is_packed = layouts[code].packing != GR_RDB_UNPACKED;
    bool has_count = !is_packed || code == GR_RDB_QUICKLIST || code == GR_RDB_QUICKLIST_2;
    if (code == GR_RDB_HASH_TTL || code == GR_RDB_HASH_LISTPACK_TTL)
        (void)gr_rdb_fixed(in, 8); // the earliest expiry time
    for (uint64_t left = has_count ? gr_rdb_length(in) : 1; left > 0 && !in->failed; left--) {
        if (!is_packed || (code == GR_RDB_QUICKLIST_2 && gr_rdb_length(in) == PLAIN_NODE))
            read_element(reader, code);
        else
            read_packed(reader, code);
    }
}

static bool is_known(const struct reader *reader, unsigned code)
{
    if (code >= GR_COUNT(layouts) || (reader->is_valkey && code > GR_RDB_HASH_TTL_EARLY))
        return false;
    return code == GR_RDB_MODULE || layouts[code].type != GR_TYPE_NONE ||
           layouts[code].stream_version > 0;
}

static void read_key(struct reader *reader, unsigned code)
{
    struct gr_rdb_scanner *in = &reader->in;
    const struct gr_rdb_sink *sink = reader->sink;
    if (!is_known(reader, code)) { // rdb-2
        gr_rdb_fail(in,
            "unknown RDB type %u; if the file is not corrupt, load it into its server and import "
            "from there with --scan",
            code);
        return;
    }
    reader->key.type = layouts[code].type;
    reader->key.name = gr_rdb_string(in, &reader->key_name);
    in->failed = in->failed || !sink->begin(sink->host, &reader->key);
    if (code == GR_RDB_MODULE) {
        reader->obstacle = GR_OBSTACLE_MODULE;
        (void)gr_rdb_length(in);
        gr_rdb_skip_module(in);
    } else if (layouts[code].stream_version > 0) {
        reader->obstacle = GR_OBSTACLE_STREAM;
        gr_rdb_skip_stream(in, layouts[code].stream_version);
    } else if (code == GR_RDB_STRING) {
        read_element(reader, code);
    } else {
        read_collection(reader, code);
    }
    in->failed = in->failed ||
                 !sink->end(sink->host, in->passed_over ? GR_OBSTACLE_LIMIT : reader->obstacle);
    in->passed_over = false;
    reader->obstacle = GR_OBSTACLE_NONE;
    reader->key.expires.ms = 0;
}

// ---- other records ---------------------------------------------------------------------------

static void report(struct reader *reader, enum gr_obstacle obstacle, struct gr_bytes name)
{
    reader->in.failed =
        reader->in.failed || !reader->sink->other(reader->sink->host, obstacle, name);
    reader->in.passed_over = false;
}

// The first line of a library names it.
static void read_function(struct reader *reader)
{
    struct gr_bytes code = gr_rdb_string(&reader->in, &reader->value);
    const uint8_t *end = code.size == 0 ? NULL : memchr(code.data, '\n', code.size);
    code.size = GR_MIN(end == NULL ? code.size : (size_t)(end - code.data), 100);
    report(reader, GR_OBSTACLE_FUNCTION, code);
}

// A module's id has nine characters of 6 bits, and 10 bits of version.
static void read_module_data(struct reader *reader)
{
    static const char letters[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    uint64_t id = gr_rdb_length(&reader->in);
    char name[9];
    for (size_t i = 0; i < sizeof name; i++)
        name[i] = letters[id >> (58 - 6 * i) & 63];
    gr_rdb_skip_module(&reader->in);
    report(reader, GR_OBSTACLE_MODULE, gr_bytes(name, sizeof name));
}

static void read_key_metadata(struct reader *reader)
{
    struct gr_rdb_scanner *in = &reader->in;
    if (reader->is_valkey) // the name of a job, and its slot ranges
        (void)gr_rdb_string(in, NULL);
    for (uint64_t left = gr_rdb_length(in); left > 0 && !in->failed; left--) {
        if (reader->is_valkey) {
            (void)gr_rdb_length(in);
            (void)gr_rdb_length(in);
        } else {
            reader->obstacle = GR_OBSTACLE_MODULE;
            (void)gr_rdb_fixed(in, 4);
            gr_rdb_skip_module(in);
        }
    }
}

static void read_expiry(struct reader *reader, bool in_seconds)
{
    uint64_t stored = gr_rdb_fixed(&reader->in, in_seconds ? 4 : 8);
    int64_t ms = in_seconds ? (int64_t)stored * 1000 : (int64_t)stored;
    reader->key.expires.ms = GR_MAX(ms, 1);
}

static void read_property(struct reader *reader)
{
    struct gr_bytes name = gr_rdb_string(&reader->in, &reader->name);
    int64_t number = 0;
    if (!gr_decimal_read(gr_rdb_string(&reader->in, &reader->value), &number) || number < 0)
        return;
    if (gr_bytes_equal(name, gr_bytes_text("repl-stream-db")))
        reader->in.outcome->stream_database = (uint64_t)number;
    if (gr_bytes_equal(name, gr_bytes_text("aof-base")))
        reader->in.outcome->is_aof_base = number != 0;
}

static void read_record(struct reader *reader, unsigned code)
{
    struct gr_rdb_scanner *in = &reader->in;
    switch (code) {
    case GR_RDB_KEY_METADATA:
        read_key_metadata(reader);
        break;
    case GR_RDB_SLOT_INFO:
    case GR_RDB_TABLE_SIZES:
        for (int i = code == GR_RDB_SLOT_INFO ? 3 : 2; i > 0; i--)
            (void)gr_rdb_length(in);
        break;
    case GR_RDB_FUNCTION:
        read_function(reader);
        break;
    case GR_RDB_MODULE_DATA:
        read_module_data(reader);
        break;
    case GR_RDB_IDLE_TIME:
    case GR_RDB_FREQUENCY:
        in->outcome->evicts = true;
        (void)(code == GR_RDB_IDLE_TIME ? gr_rdb_length(in) : gr_rdb_fixed(in, 1));
        break;
    case GR_RDB_PROPERTY:
        read_property(reader);
        break;
    case GR_RDB_EXPIRES_MS:
    case GR_RDB_EXPIRES_S:
        read_expiry(reader, code == GR_RDB_EXPIRES_S);
        break;
    case GR_RDB_DATABASE:
        reader->key.database = gr_rdb_length(in);
        break;
    default:
        read_key(reader, code);
    }
}

// ---- the file --------------------------------------------------------------------------------

// Returns the version.
static int read_header(struct reader *reader)
{
    struct gr_rdb_scanner *in = &reader->in;
    char header[10] = "", *end = header;
    gr_rdb_take(in, (uint8_t *)header, sizeof header - 1);
    reader->is_valkey = memcmp(header, "VALKEY", 6) == 0;
    long version = 0;
    if (reader->is_valkey || memcmp(header, "REDIS", 5) == 0)
        version = strtol(header + 5 + reader->is_valkey, &end, 10);
    if (version > 0 && end == header + sizeof header - 1)
        return (int)version;
    const char *what = "not an RDB file";
    if (in->outcome->size == 0)
        what = "empty";
    else if (memcmp(header, "GRAMME", 6) == 0)
        what = "a Gramme backup, not an RDB file; load it with `gramme restore`";
    else if (memcmp(header, "\x1f\x8b", 2) == 0)
        what = "compressed with gzip; decompress it first";
    else if (header[0] == '*')
        what = "a list of commands, not an RDB file; send it with `redis-cli --pipe`";
    snprintf(in->outcome->why, sizeof in->outcome->why, "it is %s", what);
    in->failed = true;
    return 0;
}

static void read_end(struct gr_rdb_scanner *in, int version)
{
    enum { FIRST_WITH_CHECKSUM = 5 };
    struct gr_rdb_outcome *outcome = in->outcome;
    gr_rdb_sum(in);
    uint64_t computed = outcome->checksum;
    uint64_t stored = version >= FIRST_WITH_CHECKSUM ? gr_rdb_fixed(in, 8) : 0;
    outcome->checksum = computed;
    outcome->is_checked = stored != 0; // rdb-3
    if (outcome->is_checked && stored != computed)
        gr_rdb_fail(in, "the checksum does not match, so the file is corrupt");
    uint8_t next = 0;
    if (in->at < in->size)
        next = in->buffer[in->at];
    else if (!in->failed)
        (void)in->input->read(in->input->host, &next, 1);
    if (next == '*') // rdb-1
        gr_rdb_fail(in, "commands follow the snapshot, so this is an append-only file; import an "
                        "RDB file or the running server");
}

bool gr_rdb_read(
    const struct gr_input *input, const struct gr_rdb_sink *sink, struct gr_rdb_outcome *ret)
{
    struct reader *reader = gr_hook_memory(NULL, sizeof *reader);
    struct gr_writer *buffers[] = {
        &reader->key_name, &reader->name, &reader->value, &reader->in.compressed};
    *ret = (struct gr_rdb_outcome){0};
    memset(reader, 0, sizeof *reader);
    reader->in.input = input;
    reader->in.outcome = ret;
    reader->sink = sink;
    for (size_t i = 0; i < GR_COUNT(buffers); i++)
        gr_writer_init(buffers[i], GR_RDB_STRING_BYTES_MAX + 1);
    int version = read_header(reader);
    for (uint64_t code; (code = gr_rdb_fixed(&reader->in, 1)) != GR_RDB_END && !reader->in.failed;)
        read_record(reader, (unsigned)code);
    read_end(&reader->in, version);
    bool is_valid = !reader->in.failed;
    for (size_t i = 0; i < GR_COUNT(buffers); i++)
        gr_writer_deinit(buffers[i]);
    gr_hook_memory(reader, 0);
    return is_valid;
}
