// Reads the journal of earlier releases. See journal.h.
//
// They wrote the changes of clock and partition rows as one journal row for each batch.
//
//      value    format:u8 number:varint change...
//      change   removed:u8 key:block [value:block]
//
//   journal-1  Opening a store replays the journal rows in the order of their numbers, which have
//       no gaps. The latest journal value of a row wins, even over the row itself, which holds the
//       same value or an earlier one.
//
// Owns nothing.
#include "store/journal.h"

#include <stdlib.h>
#include <string.h>

#include "store/write_buffer.h"

enum { FORMAT = 1 };

bool gr_journal_is_own(struct gr_bytes key)
{
    return key.size >= GR_JOURNAL_PREFIX_BYTES &&
           memcmp(key.data, GR_JOURNAL_PREFIX, GR_JOURNAL_PREFIX_BYTES) == 0;
}

static uint64_t read_number(struct gr_reader *in)
{
    if (gr_read_u8(in) != FORMAT)
        gr_reader_fail(in);
    return gr_read_varint(in);
}

static int by_number(const void *a, const void *b)
{
    struct gr_reader left = gr_reader_of(*(const struct gr_bytes *)a);
    struct gr_reader right = gr_reader_of(*(const struct gr_bytes *)b);
    uint64_t x = read_number(&left), y = read_number(&right);
    return (x > y) - (x < y);
}

enum gr_err gr_journal_replay(struct gr_bytes *values, size_t count, struct gr_writer *out)
{
    enum gr_err err = GR_OK;
    if (count > 0)
        qsort(values, count, sizeof *values, by_number);
    for (size_t i = 0; i < count; i++) {
        struct gr_reader in = gr_reader_of(values[i]);
        (void)read_number(&in);
        while (!in.bad && gr_reader_left(&in) > 0) {
            uint8_t removed = gr_read_u8(&in);
            struct gr_row row = {.kind = removed == 1 ? GR_ROW_DELETE : GR_ROW_PUT};
            row.key = gr_read_block(&in, UINT32_MAX);
            row.value = removed == 1 ? gr_bytes(NULL, 0) : gr_read_block(&in, UINT32_MAX);
            if (removed > 1 || row.key.size == 0)
                gr_reader_fail(&in);
            if (!in.bad)
                gr_row_write(out, row);
        }
        err = in.bad ? GR_ERR_CORRUPT : err;
    }
    return err;
}
