// Numbered batches. See numbered.h.
#include "test/store/numbered.h"

#include <stdio.h>
#include <string.h>

#include "base/bytes.h"

enum { VALUE_BYTES_MAX = 700, BODY_BYTES = 300, BODY_BATCHES = 40 };

struct gr_bytes numbered_value(uint64_t n, int i)
{
    static uint8_t bytes[VALUE_BYTES_MAX + 8];
    uint64_t random = n * KEYS_OF_BATCH + (uint64_t)i;
    size_t size = test_random(&random) % VALUE_BYTES_MAX;
    for (size_t at = 0; at < size; at += 8) {
        uint64_t word = test_random(&random);
        memcpy(bytes + at, &word, 8);
    }
    return gr_bytes(bytes, size);
}

struct gr_bytes numbered_key(char *to, uint64_t n, int i)
{
    int size = snprintf(to, 32, "n%010llu/%d", (unsigned long long)n, i);
    return gr_bytes(to, (size_t)size);
}

// The batch's number, and a body that changes with every BODY_BATCHES of them.
static struct gr_bytes split_value(uint64_t n)
{
    static uint8_t bytes[sizeof n + BODY_BYTES];
    memcpy(bytes, &n, sizeof n);
    memset(bytes + sizeof n, (int)((n - 1) / BODY_BATCHES), BODY_BYTES);
    return gr_bytes(bytes, sizeof bytes);
}

void numbered_fill(struct gr_store_batch *batch, uint64_t n)
{
    char key[32];
    gr_store_batch_clear(batch);
    for (int i = 0; i < KEYS_OF_BATCH; i++)
        gr_store_batch_put(batch, numbered_key(key, n, i), numbered_value(n, i));
    gr_write_bytes(gr_store_batch_begin_parts(batch, gr_bytes_text("last")), split_value(n));
    gr_store_batch_end_parts(
        batch, (struct gr_store_body){sizeof n, BODY_BYTES, (n - 1) % BODY_BATCHES != 0});
}

uint64_t numbered_last(struct gr_store *store)
{
    struct gr_store_value value;
    uint64_t last = 0;
    enum gr_err err = gr_store_get(store, gr_bytes_text("last"), GR_STORE_READ_ANY, &value);
    gr_assert(err == GR_OK || err == GR_ERR_NOT_FOUND);
    if (err == GR_OK) {
        gr_assert(value.bytes.size > sizeof(last));
        memcpy(&last, value.bytes.data, sizeof(last));
        gr_assert(gr_bytes_equal(value.bytes, split_value(last)));
        gr_store_value_done(store, &value);
    }
    return last;
}

uint64_t numbered_verify(struct gr_store *store)
{
    uint64_t last = numbered_last(store);
    struct gr_store_snapshot *snapshot = gr_store_snapshot_open(store);
    struct gr_store_scan *scan =
        gr_store_scan_open(store, snapshot, gr_bytes_text("n"), gr_bytes_text(""));
    struct gr_bytes key, value;
    char expected[32];
    for (uint64_t n = 1; n <= last; n++) {
        for (int i = 0; i < KEYS_OF_BATCH; i++) {
            gr_assert(gr_store_scan_next(scan, &key, &value) == GR_OK);
            gr_assert(gr_bytes_equal(key, numbered_key(expected, n, i)));
            gr_assert(gr_bytes_equal(value, numbered_value(n, i)));
        }
    }
    gr_assert(gr_store_scan_next(scan, &key, &value) == GR_ERR_NOT_FOUND);
    gr_store_scan_close(scan);
    gr_store_snapshot_close(store, snapshot);
    return last;
}

void numbered_write(struct gr_store *store, uint64_t from, uint64_t to)
{
    struct gr_store_batch *batch = gr_store_batch_new();
    for (uint64_t n = from; n <= to; n++) {
        numbered_fill(batch, n);
        test_apply(store, batch);
    }
    gr_store_batch_free(batch);
}
