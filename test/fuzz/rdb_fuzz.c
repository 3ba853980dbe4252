// An RDB file: keys and items arrive in order, and what the writer makes of them reads back the same.
#include "base/hash.h"
#include "wire/backup/rdb.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct copy {
    struct gr_writer file, items;
    struct gr_rdb_key key;
    uint32_t count;
    uint64_t digest, key_digest;
    bool is_open;
};

static bool on_begin(void *host, const struct gr_rdb_key *key)
{
    struct copy *copy = host;
    gr_assert(!copy->is_open && key->expires.ms >= 0);
    copy->is_open = true;
    copy->key = *key;
    copy->key.database &= UINT32_MAX;
    copy->count = 0;
    copy->key_digest =
        gr_hash64(key->name, copy->key.database + (uint64_t)key->expires.ms + key->type);
    gr_writer_clear(&copy->items);
    return true;
}

static bool on_item(void *host, const struct gr_item *item)
{
    struct copy *copy = host;
    gr_assert(copy->is_open && copy->key.type != GR_TYPE_NONE);
    copy->count++;
    copy->key_digest = gr_hash64(item->name, gr_hash64(item->value, copy->key_digest + item->rank));
    gr_rdb_write_item(&copy->items, copy->key.type, item);
    return true;
}

static bool on_end(void *host, enum gr_obstacle obstacle)
{
    struct copy *copy = host;
    gr_assert(copy->is_open);
    copy->is_open = false;
    if (obstacle != GR_OBSTACLE_NONE)
        return true;
    gr_assert(copy->key.type != GR_TYPE_STRING || copy->count == 1);
    copy->digest += copy->key_digest;
    gr_rdb_write_key(&copy->file, &copy->key, copy->count);
    gr_write_bytes(&copy->file, gr_writer_bytes(&copy->items));
    return true;
}

static bool on_other(void *host, enum gr_obstacle obstacle, struct gr_bytes name)
{
    const struct copy *copy = host;
    gr_assert(!copy->is_open && obstacle != GR_OBSTACLE_NONE && name.size <= 100);
    return true;
}

static bool read_copy(struct gr_bytes file, struct copy *copy, struct gr_rdb_outcome *ret)
{
    struct gr_reader memory = gr_reader_of(file);
    struct gr_input input = gr_input_of(&memory);
    gr_writer_init(&copy->file, 1 << 30);
    gr_writer_init(&copy->items, 1 << 30);
    gr_rdb_write_header(&copy->file);
    bool is_valid =
        gr_rdb_read(&input, &(struct gr_rdb_sink){copy, on_begin, on_item, on_end, on_other}, ret);
    gr_assert(is_valid == (ret->why[0] == 0) && ret->size <= file.size);
    gr_rdb_write_end(&copy->file, gr_rdb_checksum(0, gr_writer_bytes(&copy->file)));
    gr_writer_deinit(&copy->items);
    return is_valid;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct copy first = {0}, second = {0};
    struct gr_rdb_outcome outcome;
    (void)read_copy(gr_bytes(data, size), &first, &outcome);
    gr_assert(read_copy(gr_writer_bytes(&first.file), &second, &outcome) && outcome.is_checked);
    gr_assert(first.digest == second.digest);
    gr_writer_deinit(&first.file);
    gr_writer_deinit(&second.file);
    return 0;
}
