// Reads the journal that releases up to 0.5.0 kept in RocksDB. Private to the store.
#ifndef GR_STORE_JOURNAL_H
#define GR_STORE_JOURNAL_H

#include "base/bytes.h"
#include "store/store.h"

// Keys of the journal itself begin so, and no others do.
#define GR_JOURNAL_PREFIX "\0journal"
enum { GR_JOURNAL_PREFIX_BYTES = sizeof GR_JOURNAL_PREFIX - 1 };
bool gr_journal_is_own(struct gr_bytes key);

// Appends the changes of these journal rows, oldest first, as a list of struct gr_row. It sorts `values`.
// GR_ERR_CORRUPT: one of them is malformed, and was left out from there on.
[[nodiscard]] enum gr_err gr_journal_replay(
    struct gr_bytes *values, size_t count, struct gr_writer *out);

#endif
