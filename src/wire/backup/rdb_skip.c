// Passes over streams and module data in an RDB file. They have no total length, so they must be parsed.
//
// Owns nothing.
#include "wire/backup/rdb_inside.h"

enum { ID_BYTES = 16, TIME_BYTES = 8 };

static void skip_lengths(struct gr_rdb_scanner *in, int count)
{
    while (count-- > 0)
        (void)gr_rdb_length(in);
}

// True as long as elements of a list are left.
static bool is_next(const struct gr_rdb_scanner *in, uint64_t *left)
{
    if (in->failed || *left == 0)
        return false;
    --*left;
    return true;
}

static void skip_ids(struct gr_rdb_scanner *in)
{
    for (uint64_t ids = gr_rdb_length(in); is_next(in, &ids);)
        gr_rdb_take(in, NULL, ID_BYTES);
}

static void skip_consumer_group(struct gr_rdb_scanner *in, int version)
{
    (void)gr_rdb_string(in, NULL);
    skip_lengths(in, version >= 2 ? 3 : 2); // the last ID, and the number of entries read
    for (uint64_t pending = gr_rdb_length(in); is_next(in, &pending);) {
        gr_rdb_take(in, NULL, ID_BYTES + TIME_BYTES);
        skip_lengths(in, 1);
    }
    for (uint64_t consumers = gr_rdb_length(in); is_next(in, &consumers);) {
        (void)gr_rdb_string(in, NULL);
        gr_rdb_take(in, NULL, version >= 3 ? 2 * TIME_BYTES : TIME_BYTES);
        skip_ids(in);
    }
    if (version >= 5) // pending entries without a consumer
        skip_ids(in);
}

static void skip_producers(struct gr_rdb_scanner *in)
{
    skip_lengths(in, 2); // settings
    for (uint64_t producers = gr_rdb_length(in); is_next(in, &producers);) {
        (void)gr_rdb_string(in, NULL);
        for (uint64_t tokens = gr_rdb_length(in); is_next(in, &tokens);) {
            (void)gr_rdb_string(in, NULL);
            skip_lengths(in, 2);
        }
    }
    skip_lengths(in, 2); // statistics
}

void gr_rdb_skip_stream(struct gr_rdb_scanner *in, int version)
{
    for (uint64_t nodes = gr_rdb_length(in); is_next(in, &nodes);) {
        (void)gr_rdb_string(in, NULL);
        (void)gr_rdb_string(in, NULL);
    }
    skip_lengths(in, version >= 2 ? 8 : 3); // counts and IDs
    for (uint64_t groups = gr_rdb_length(in); is_next(in, &groups);)
        skip_consumer_group(in, version);
    if (version >= 4)
        skip_producers(in);
}

void gr_rdb_skip_module(struct gr_rdb_scanner *in)
{
    enum { END, SIGNED, UNSIGNED, FLOAT, DOUBLE, STRING };
    for (uint64_t kind; (kind = gr_rdb_length(in)) != END;) {
        if (kind == SIGNED || kind == UNSIGNED)
            skip_lengths(in, 1);
        else if (kind == FLOAT || kind == DOUBLE)
            gr_rdb_take(in, NULL, kind == FLOAT ? 4 : 8);
        else if (kind == STRING)
            (void)gr_rdb_string(in, NULL);
        else
            gr_rdb_fail(in, "the data of a module is corrupt");
    }
}
