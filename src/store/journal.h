// A journal for rows that nearly every batch rewrites, for an engine with a high cost per row.
//
// A few bookkeeping rows change with every record. In an LSM tree, each such change costs as much
// as writing a record. These rows are therefore kept in memory here, and each batch writes all its
// changes to them as one journal row. A row that has not changed for a long time is written in full
// with a later batch, before the journal row that holds its value is overwritten.
//
// The thread that applies batches owns the journal. For each batch, call gr_journal_note for every
// change, then gr_journal_seal, then gr_journal_applied once the batch is in the store. A batch
// that the store refuses must be retried before any other batch.
#ifndef GR_STORE_JOURNAL_H
#define GR_STORE_JOURNAL_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/list.h"
#include "base/map.h"

enum { GR_JOURNAL_ROWS = 4096 }; // of the journal, written in turn

struct gr_journal {
    struct gr_map rows;   // all that were written since the store was opened
    struct gr_list noted; // those that this batch changes,
    struct gr_list dirty; // and those of which only the journal has the last word, oldest first
    uint64_t number;      // of the journal's next row
    uint32_t whole;       // how many of `dirty` this batch writes whole
    struct gr_writer row;
    void **sorted; // `rows` in the order of their keys
    size_t sorted_capacity;
};

// Where rows go: into the batch that the store is given.
struct gr_journal_sink {
    void (*put)(void *host, struct gr_bytes key, struct gr_bytes value);
    void (*remove)(void *host, struct gr_bytes key);
    void *host;
};

void gr_journal_deinit(struct gr_journal *journal);

void gr_journal_note(
    struct gr_journal *journal, struct gr_bytes key, struct gr_bytes value, bool removed);
void gr_journal_seal(struct gr_journal *journal, const struct gr_journal_sink *sink);
void gr_journal_applied(struct gr_journal *journal);

// Writes rows of keys from <= k < to whole, as far as they are not; false if there is none. What was
// written is forgotten by gr_journal_settled, once it is in the store.
bool gr_journal_settle(struct gr_journal *journal, struct gr_bytes from, struct gr_bytes to,
    const struct gr_journal_sink *sink);
void gr_journal_settled(struct gr_journal *journal, struct gr_bytes from, struct gr_bytes to);

// ---- opening ---------------------------------------------------------------------------------

// Keys of the journal itself begin so, and no others do.
#define GR_JOURNAL_PREFIX "\0journal"
enum { GR_JOURNAL_PREFIX_BYTES = sizeof GR_JOURNAL_PREFIX - 1 };
bool gr_journal_is_own(struct gr_bytes key);

// What a journal says, when all its rows were read, in any order.
struct gr_journal_page;
struct gr_journal_told {
    struct gr_journal_page *page;
    uint32_t count, capacity;
};
// A row of a journal; GR_ERR_CORRUPT if it is none.
[[nodiscard]] enum gr_err gr_journal_read(struct gr_journal_told *told, struct gr_bytes value);

// The rows as they were last, in the order of their keys.
struct gr_journal_row {
    struct gr_bytes key, value;
    bool removed;
};
struct gr_journal_rows {
    struct gr_journal_row *row; // owned, with their bytes
    uint32_t count;
};
struct gr_journal_rows gr_journal_end(struct gr_journal_told *told); // frees what was told
void gr_journal_rows_deinit(struct gr_journal_rows *rows);

#endif
