// Batches whose contents follow from their numbers.
//
// Batch n puts four keys of its own, and its number in the header of the key `last`. Any store therefore shows
// whether it has a prefix of the batches, whether one is torn, and whether a byte is wrong.
#ifndef GR_TEST_STORE_NUMBERED_H
#define GR_TEST_STORE_NUMBERED_H

#include "test/store/support.h"

enum { KEYS_OF_BATCH = 4 };

struct gr_bytes numbered_key(char *to, uint64_t n, int i); // `to` has 32 bytes
struct gr_bytes numbered_value(uint64_t n, int i);         // in a static buffer
void numbered_fill(struct gr_store_batch *batch, uint64_t n);
// Applies the batches from `from` to `to`, inclusive.
void numbered_write(struct gr_store *store, uint64_t from, uint64_t to);
uint64_t numbered_last(struct gr_store *store);
// Asserts that the store has all batches up to its last, and no other keys. Returns that number.
uint64_t numbered_verify(struct gr_store *store);

#endif
