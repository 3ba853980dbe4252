// The messages between the event loop (io_threads.c) and one I/O thread (io_worker.c).
#ifndef GR_SHELL_IO_WORKER_H
#define GR_SHELL_IO_WORKER_H

#include <stdatomic.h>

#include "base/list.h"
#include "shell/os/machine.h"
#include "shell/os/stream.h"
#include "shell/os/wakeup.h"

enum gr_io_type {
    // To the thread.
    GR_IO_ADOPT,
    GR_IO_OUTPUT,
    GR_IO_AWAIT,  // answer DRAINED when all output has left
    GR_IO_RESUME, // the answer to PAUSED
    GR_IO_CLOSE,
    GR_IO_STOP, // has no channel
    // To the loop.
    GR_IO_BEGAN,
    GR_IO_OPENED,
    GR_IO_INPUT,
    GR_IO_PAUSED, // the socket is not being read
    GR_IO_INPUT_END,
    GR_IO_WRITE_FAILED,
    GR_IO_DRAINED,
    GR_IO_CLOSED, // the channel's last message
};

// One connection. The loop allocates and frees it.
struct gr_io_channel {
    struct {
        struct gr_stream
            stream;       // first: callbacks get it. `first` and `tls` are fixed after BEGAN.
        SSL_CTX *context; // a counted reference, or NULL
        struct gr_writer output;
        uint64_t output_bytes; // in total
        size_t input_bytes;    // since the last RESUME
        bool awaited, failed, ended;
    } thread;
    _Atomic uint64_t sent_bytes; // of the output, including what a failed connection has discarded
    atomic_bool wants_input;
    struct gr_io_worker *worker;
    struct {
        struct gr_stream_delegate delegate;
        struct gr_io_threads *threads;
        struct gr_stream *stream; // NULL once it is closing
        struct gr_list parked;    // messages
        struct gr_list_node in_resumed;
        uint64_t output_bytes;
    } loop;
};

struct gr_io_message {
    struct gr_list_node link;
    struct gr_io_channel *channel;
    const char *why; // as in gr_stream_calls.end; valid until CLOSE is sent
    enum gr_io_type type;
    uint32_t size;
    uint8_t data[];
};

// Messages in one direction, in order.
struct gr_io_queue {
    struct gr_list collected; // private to the sender
    uv_mutex_t lock;
    struct gr_list published; // under the lock
    struct gr_wakeup *receiver;
};

struct gr_io_worker {
    struct gr_io_queue to_thread;
    uint32_t channel_count; // private to the loop
    uv_thread_t id;
    struct gr_helper_thread helper;
    uv_loop_t loop;
    uv_prepare_t before_wait;
    struct gr_stream_pool pool;
    struct gr_io_queue to_loop;
    _Atomic size_t queued_input_bytes;    // the loop subtracts what it has received
    _Atomic uint64_t bytes_in, bytes_out; // copies of the pool's counters
};

// Collects a message with a copy of `data`. The sender may complete it until it publishes.
struct gr_io_message *gr_io_post(struct gr_io_queue *queue, struct gr_io_channel *channel,
    enum gr_io_type type, struct gr_bytes data);
void gr_io_signal(struct gr_io_queue *queue, struct gr_io_channel *channel, enum gr_io_type type);
void gr_io_publish(struct gr_io_queue *queue);
// All published messages, which the caller frees.
struct gr_list gr_io_receive(struct gr_io_queue *queue);

// Returns 0 or a libuv error. The thread ends after STOP, when its channels are closed.
int gr_io_worker_start(struct gr_wakeup *loop_wakeup, struct gr_io_worker **ret_worker);
// After the thread has been joined and its messages have been received.
void gr_io_worker_free(struct gr_io_worker *worker);

#endif
