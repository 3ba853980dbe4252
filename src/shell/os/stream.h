// One TCP connection: bytes in through a callback, bytes out from a writer, closed once. Its owner sees the same with TLS and without.
//
// A stream is embedded in what owns it (a peer's connection, a client). Callbacks never come after
// `closed`, and only there may the owner free it.
#ifndef GR_SHELL_STREAM_H
#define GR_SHELL_STREAM_H

#include <uv.h>

#include "base/list.h"
#include "wire/tls.h"

enum { GR_STREAM_READ_BYTES = 64 << 10 };

// What all streams of a loop share.
struct gr_stream_pool {
    uint64_t bytes_in, bytes_out;
    uint64_t handshake_ns;                // spent in this iteration of the loop (stream-5)
    struct gr_list postponed;             // streams that wait to continue their handshake
    uint8_t buffer[GR_STREAM_READ_BYTES]; // one read at a time, so one buffer is enough
    uint8_t plain[GR_STREAM_READ_BYTES];  // what TLS makes of it
};

// Call this before each wait of the loop.
void gr_stream_pool_resume(struct gr_stream_pool *pool);

struct gr_stream;
struct gr_stream_calls {
    // Before any bytes: it is plain text, which begins with `first` if it was accepted, or the handshake of TLS is done.
    void (*opened)(struct gr_stream *stream);
    // Borrowed for the call.
    void (*bytes)(struct gr_stream *stream, struct gr_bytes bytes);
    // The input has ended (`input_ended`), or a write has failed. `why` is NULL at the end of file.
    // After a failed write the owner may read the bytes that had arrived; a second call ends them.
    void (*end)(struct gr_stream *stream, const char *why);
    // What a flush could not write at once has been written: flush again.
    void (*drained)(struct gr_stream *stream);
    // The socket is gone; free the stream.
    void (*closed)(struct gr_stream *stream);
    // Optional. The first byte of an accepted connection has set `first` and `tls`.
    void (*began)(struct gr_stream *stream);
    // Optional. The size of the next read, up to GR_STREAM_READ_BYTES. 0 stops reading.
    size_t (*read_limit)(struct gr_stream *stream);
    bool limits_handshakes; // stream-5
};

struct gr_stream_operations {
    void (*set_reading)(struct gr_stream *stream);
    // Returns the number of bytes taken. Sets `writing` if that is not all of them.
    size_t (*write)(struct gr_stream *stream, struct gr_bytes bytes);
    size_t (*unsent)(const struct gr_stream *stream);
    void (*await_drain)(struct gr_stream *stream); // sets `writing`
    void (*close)(struct gr_stream *stream);
};

// Performs the I/O of a stream that has released its socket (io_threads.h). It also owns `tls`, which
// the stream's owner may then compare but not dereference.
struct gr_stream_delegate {
    const struct gr_stream_operations *operations;
    int socket;
};

struct gr_stream {
    uv_tcp_t tcp;
    uv_write_t write;
    struct gr_stream_pool *pool;
    const struct gr_stream_calls *calls;
    size_t taken;                        // of the owner's buffer: sent, or in `sending`
    struct gr_writer sending;            // the piece that waits for the socket to take more
    SSL_CTX *const *offered;             // to one that was accepted; may point to NULL
    struct gr_tls *tls;                  // NULL: plain text, or not known yet
    struct gr_stream_delegate *delegate; // or NULL
    bool tcp_closed;                     // by gr_stream_release_socket
    struct gr_list_node in_postponed;
    uint8_t first;
    bool open, loopback;
    bool writing, reading, closing, input_ended;
    uint64_t progress_ms; // uv_now when bytes last left, or when there were none to send
};

// A stream that is not connected yet: then uv_accept or uv_tcp_connect on stream->tcp.
void gr_stream_init(struct gr_stream *stream, uv_loop_t *loop, struct gr_stream_pool *pool,
    const struct gr_stream_calls *calls);
// It is connected. Small writes leave at once (TCP_NODELAY); a dead other end is noticed within minutes.
void gr_stream_tune(struct gr_stream *stream);
// Then one of these, which begin to read. The first byte tells whether the other side speaks TLS; *context is looked at then.
void gr_stream_answer(struct gr_stream *stream, SSL_CTX *const *context);
void gr_stream_call(struct gr_stream *stream, SSL_CTX *context); // NULL: in plain text
// Or this, and the caller sets `delegate`. Returns the socket, or -1 without any effect.
int gr_stream_release_socket(struct gr_stream *stream);
// Starts or stops reading; nothing happens when it is so already or the stream is closing.
void gr_stream_read(struct gr_stream *stream, bool wanted);
// If another thread is reading the stream, makes `end` follow the input that has arrived. Otherwise
// returns false, without any effect.
bool gr_stream_end_after_input(struct gr_stream *stream);
// Sends what `out` holds, always the same writer. What the socket takes at once is dropped from it;
// when it takes no more, the rest stays in `out` and `drained` comes when it is worth trying again;
// until then nothing happens. The owner may append to `out` at any time, but not remove.
void gr_stream_flush(struct gr_stream *stream, struct gr_writer *out);
// Bytes of `out` that have not left.
size_t gr_stream_unsent(const struct gr_stream *stream, const struct gr_writer *out);
// True if all of `out` has left. Otherwise `drained` comes, provided that `out` has been flushed.
bool gr_stream_await_sent(struct gr_stream *stream, const struct gr_writer *out);
// Output that a delegate holds while the stream is `writing`.
size_t gr_stream_held(const struct gr_stream *stream);
// True if the peer has closed or reset the connection, even if unread bytes precede that.
bool gr_stream_peer_closed(const struct gr_stream *stream);
// libuv reports a reset as the end of the input if it arrives together with data.
bool gr_stream_is_reset(const struct gr_stream *stream);
// Closes; `closed` comes later. Nothing happens when it is closing already.
void gr_stream_close(struct gr_stream *stream);
// "127.0.0.1:50000" of the other end (peer) or of this one.
void gr_stream_address(const struct gr_stream *stream, bool peer, char *ret, size_t size);

#endif
