// Moves the socket calls and TLS of accepted streams to other threads.
//
// The owner of a stream keeps using stream.h on its own loop, where all these functions run too.
#ifndef GR_SHELL_IO_THREADS_H
#define GR_SHELL_IO_THREADS_H

#include "base/list.h"
#include "shell/os/stream.h"

enum {
    GR_IO_THREADS_MAX = 16,
    GR_IO_THREAD_FILES = 8, // descriptors that a thread needs for itself, at most
};

// A zeroed one has no threads.
struct gr_io_threads {
    struct gr_io_worker *worker[GR_IO_THREADS_MAX];
    uint32_t count;
    struct gr_wakeup *wakeup;
    struct gr_list resumed; // channels with parked input that is wanted again
    size_t parked_bytes;    // received for streams that are not being read
};

// Returns NULL, or the system's reason for a failure. Call gr_io_threads_stop in either case.
const char *gr_io_threads_start(struct gr_io_threads *threads, uv_loop_t *loop, uint32_t count);
// All their streams must be closing. Waits for the threads.
void gr_io_threads_stop(struct gr_io_threads *threads);
// Like gr_stream_answer, on the thread with the fewest streams, which uses the present *context.
// Without a thread or a free descriptor, the stream stays on its loop.
void gr_io_threads_answer(
    struct gr_io_threads *threads, struct gr_stream *stream, SSL_CTX *const *context);
// Passes on all operations on their streams since the last call. Call it before the loop waits.
void gr_io_threads_flush(struct gr_io_threads *threads);
// Adds the bytes that the threads have received and sent.
void gr_io_threads_add_traffic(const struct gr_io_threads *threads, uint64_t *in, uint64_t *out);

#endif
