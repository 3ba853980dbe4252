// Fuzzes the frames of the redo log, its rows, and the journal rows of earlier releases.
//
// A checksum would stop almost every input. The input therefore becomes the rows of two valid frames, and its first
// bytes then damage and shorten that file.
#include <stdlib.h>
#include <string.h>

#include "store/journal.h"
#include "store/redo_log.h"
#include "store/write_buffer.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { SALT = 7, GENERATION = 3, CONTROL_BYTES = 4 };

static bool take(void *buffer, struct gr_bytes rows)
{
    return gr_write_buffer_add(buffer, rows, 0);
}

static void expect_order(struct gr_write_buffer *buffer)
{
    struct gr_buffer_cursor cursor = {.buffer = buffer, .number = UINT64_MAX};
    struct gr_bytes last = {};
    for (const struct gr_row *row; (row = gr_buffer_cursor_row(&cursor)) != NULL;
        gr_buffer_cursor_advance(&cursor)) {
        gr_assert(last.data == NULL || gr_bytes_compare(last, row->key) < 0);
        last = row->key;
    }
}

static void replay_file(struct gr_bytes file, bool damaged)
{
    pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    struct gr_write_buffer *buffer = gr_write_buffer_new(&lock);
    struct gr_redo_replay replay = {.host = buffer, .take = take, .salt = SALT, .damaged = damaged};
    gr_assert(gr_redo_file_replay(file, GENERATION, &replay).end <= file.size);
    (void)gr_redo_file_generation(file, SALT, damaged);
    expect_order(buffer);
    gr_write_buffer_free(buffer);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < CONTROL_BYTES)
        return 0;
    struct gr_bytes rows = gr_bytes(data + CONTROL_BYTES, size - CONTROL_BYTES);
    size_t frame_bytes = GR_REDO_HEADER_BYTES + rows.size;
    size_t file_bytes = 2 * frame_bytes + GR_REDO_BLOCK_BYTES;
    uint8_t *file = calloc(file_bytes, 1);
    for (size_t at = 0; at < 2 * frame_bytes; at += frame_bytes) {
        gr_redo_frame_header(
            file + at, SALT, at, &(struct gr_redo_frame){GENERATION, at > 0 && data[0] % 2, rows});
        memcpy(file + at + GR_REDO_HEADER_BYTES, rows.data, rows.size);
    }
    file[data[1] * frame_bytes / 128] ^= data[2];
    replay_file(gr_bytes(file, file_bytes - data[3] * file_bytes / 256), data[0] & 2);
    free(file);

    struct gr_writer out;
    gr_writer_init(&out, SIZE_MAX);
    (void)gr_journal_replay(&rows, 1, &out);
    gr_writer_deinit(&out);
    return 0;
}
