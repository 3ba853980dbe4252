// One TCP connection; see stream.h.
//
//   stream-1  Bytes are sent in the order in which they were written: a flush does nothing while an
//       earlier buffer is in flight.
//   stream-2  `closed` is called once, and the owner's memory stays valid until then.
//   stream-3  Unsent bytes stay in the owner's buffer, except for one piece of PIECE_BYTES that
//       libuv holds until the socket is writable. The owner's own limit therefore bounds the queued
//       data.
//   stream-4  With TLS, the owner's bytes are encrypted one piece at a time, after the socket has
//       accepted the previous piece. All received bytes are decrypted immediately, because no
//       further event would announce a remainder.
//   stream-5  The TLS handshakes of clients get HANDSHAKE_NS of each iteration of the loop. Further ones wait in
//       a queue, so that a burst of connections does not stop the node.
//
// Limits: the owner's buffer, up to its maximum, and one piece. A buffer larger than KEEP_BYTES_MAX
// is freed when it becomes empty, so one large reply does not pin memory.
#include "shell/os/stream.h"

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>

#include "shell/os/address.h"

enum {
    KEEP_BYTES_MAX = 256 << 10,
    KEEPALIVE_S = 300,
    HANDSHAKE_NS = 4000000,
    RESUMED_MAX = 32, // in each iteration
    PIECE_BYTES = GR_TLS_PIECE_BYTES,
    SEALED_KEEP_BYTES = 32 << 10,
    WRITE_BYTES_MAX = 1 << 30,
};

void gr_stream_init(struct gr_stream *stream, uv_loop_t *loop, struct gr_stream_pool *pool,
    const struct gr_stream_calls *calls)
{
    *stream = (struct gr_stream){.pool = pool, .calls = calls};
    gr_assert(uv_tcp_init(loop, &stream->tcp) == 0);
    stream->tcp.data = stream;
    stream->progress_ms = uv_now(loop);
}

static bool get_socket(const struct gr_stream *stream, uv_os_fd_t *ret)
{
    if (stream->delegate == NULL)
        return uv_fileno((const uv_handle_t *)&stream->tcp, ret) == 0;
    *ret = stream->delegate->socket;
    return true;
}

// getpeername fails once the peer has reset the connection, although its bytes can still be read.
// SO_PEERNAME does not, but it needs the exact size of the address. QEMU's user mode lacks it.
static bool get_address(const struct gr_stream *stream, bool peer, struct sockaddr_storage *ret)
{
    uv_os_fd_t socket;
    socklen_t size = sizeof *ret;
    return get_socket(stream, &socket) && getsockname(socket, (struct sockaddr *)ret, &size) == 0 &&
           (!peer || getpeername(socket, (struct sockaddr *)ret, &size) == 0 ||
               getsockopt(socket, SOL_SOCKET, SO_PEERNAME, ret, &size) == 0);
}

void gr_stream_tune(struct gr_stream *stream)
{
    // Either may fail on a connection that is already gone; its end is reported by the next read.
    (void)uv_tcp_nodelay(&stream->tcp, 1);
    (void)uv_tcp_keepalive(&stream->tcp, 1, KEEPALIVE_S);
    struct sockaddr_storage address;
    stream->loopback = get_address(stream, true, &address) &&
                       gr_address_is_loopback((const struct sockaddr *)&address);
}

// ---- in --------------------------------------------------------------------------------------

// stream-5. Before its first byte, a connection may turn out to be plain text.
static bool is_limited(const struct gr_stream *stream)
{
    return !stream->open && stream->calls->limits_handshakes && *stream->offered != NULL;
}

static bool must_postpone(const struct gr_stream *stream)
{
    return is_limited(stream) && stream->pool->handshake_ns >= HANDSHAKE_NS;
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *ret_buffer)
{
    (void)suggested;
    struct gr_stream *stream = handle->data;
    size_t size = must_postpone(stream)               ? 0
                  : stream->calls->read_limit != NULL ? stream->calls->read_limit(stream)
                                                      : sizeof(stream->pool->buffer);
    *ret_buffer = uv_buf_init((char *)stream->pool->buffer, (unsigned)size);
}

static bool send_sealed(struct gr_stream *stream);

static void end_input(struct gr_stream *stream, const char *why)
{
    gr_stream_read(stream, false);
    stream->input_ended = true;
    stream->calls->end(stream, why);
}

static void say_open(struct gr_stream *stream)
{
    stream->open = true;
    stream->calls->opened(stream);
}

// stream-4.
static void unseal(struct gr_stream *stream, struct gr_bytes bytes)
{
    struct gr_tls *tls = stream->tls;
    tls->in = bytes;
    do {
        size_t size = gr_tls_read(tls, stream->pool->plain, sizeof stream->pool->plain);
        if (tls->ready && !stream->open)
            say_open(stream);
        if (size > 0 && !stream->closing)
            stream->calls->bytes(stream, gr_bytes(stream->pool->plain, size));
    } while (!stream->closing && gr_tls_has_more(tls));
    tls->in = gr_bytes(NULL, 0);
    if (stream->closing)
        return;
    if (tls->ended) {
        end_input(stream, tls->error[0] != 0 ? tls->error : NULL);
    } else if (!stream->open) {
        (void)send_sealed(stream);
    } else if (tls->out.size > 0) {
        stream->calls->drained(stream);
    }
}

static void take(struct gr_stream *stream, struct gr_bytes bytes)
{
    if (!stream->open && stream->tls == NULL) {
        stream->first = bytes.data[0];
        if (stream->first == GR_TLS_FIRST_BYTE && *stream->offered != NULL)
            stream->tls = gr_tls_new(*stream->offered, false);
        if (stream->calls->began != NULL)
            stream->calls->began(stream);
        if (stream->tls == NULL)
            say_open(stream);
    }
    if (stream->tls != NULL)
        unseal(stream, bytes);
    else if (!stream->closing)
        stream->calls->bytes(stream, bytes);
}

void gr_stream_answer(struct gr_stream *stream, SSL_CTX *const *context)
{
    stream->offered = context;
    gr_stream_read(stream, true);
}

void gr_stream_call(struct gr_stream *stream, SSL_CTX *context)
{
    if (context == NULL) {
        say_open(stream);
    } else {
        stream->tls = gr_tls_new(context, true);
        unseal(stream, gr_bytes(NULL, 0));
    }
    gr_stream_read(stream, true);
}

static void on_read(uv_stream_t *handle, ssize_t size, const uv_buf_t *buffer)
{
    struct gr_stream *stream = handle->data;
    if (size == 0 || stream->closing)
        return;
    if (size > 0) {
        stream->pool->bytes_in += (uint64_t)size;
        uint64_t began_ns = is_limited(stream) ? uv_hrtime() : 0;
        take(stream, gr_bytes(buffer->base, (size_t)size));
        if (began_ns != 0 && stream->tls != NULL)
            stream->pool->handshake_ns += uv_hrtime() - began_ns;
        return;
    }
    if (size == UV_ENOBUFS && must_postpone(stream)) {
        uv_read_stop(handle);
        gr_list_append(&stream->pool->postponed, &stream->in_postponed);
        return;
    }
    if (size == UV_ENOBUFS && buffer->len == 0) // read_limit
        gr_stream_read(stream, false);
    else
        end_input(stream, size == UV_EOF ? NULL : uv_strerror((int)size));
}

// Their sockets are readable, so the loop does not wait.
void gr_stream_pool_resume(struct gr_stream_pool *pool)
{
    pool->handshake_ns = 0;
    for (int i = 0; i < RESUMED_MAX && pool->postponed.count > 0; i++) {
        struct gr_stream *stream =
            GR_CONTAINER(gr_list_take(&pool->postponed), struct gr_stream, in_postponed);
        stream->reading = false;
        gr_stream_read(stream, true);
    }
}

static void leave_postponed(struct gr_stream *stream)
{
    if (stream->in_postponed.in)
        gr_list_remove(&stream->pool->postponed, &stream->in_postponed);
}

void gr_stream_read(struct gr_stream *stream, bool wanted)
{
    if (stream->closing || stream->reading == wanted)
        return;
    stream->reading = wanted;
    if (stream->delegate != NULL) {
        stream->delegate->operations->set_reading(stream);
        return;
    }
    if (!wanted) {
        leave_postponed(stream);
        uv_read_stop((uv_stream_t *)&stream->tcp);
        return;
    }
    int failed = uv_read_start((uv_stream_t *)&stream->tcp, on_alloc, on_read);
    if (failed != 0) {
        stream->reading = false;
        stream->input_ended = true;
        stream->calls->end(stream, uv_strerror(failed));
    }
}

bool gr_stream_peer_closed(const struct gr_stream *stream)
{
    struct pollfd socket = {.events = POLLRDHUP};
    return get_socket(stream, &socket.fd) && poll(&socket, 1, 0) > 0;
}

bool gr_stream_is_reset(const struct gr_stream *stream)
{
    struct pollfd socket = {.events = 0}; // only an error or a hang-up is reported
    return get_socket(stream, &socket.fd) && poll(&socket, 1, 0) > 0;
}

// ---- out -------------------------------------------------------------------------------------

// The shutdown guarantees an end of file after the received bytes, whatever the error was.
static void fail_write(struct gr_stream *stream, int error)
{
    uv_os_fd_t socket;
    if (get_socket(stream, &socket))
        (void)shutdown(socket, SHUT_RDWR); // Fails if the connection is already reset.
    stream->calls->end(stream, uv_strerror(error));
}

static void on_written(uv_write_t *write, int status)
{
    struct gr_stream *stream = write->handle->data;
    stream->writing = false;
    gr_writer_deinit(&stream->sending);
    if (stream->closing)
        return;
    if (status != 0) {
        fail_write(stream, status);
        return;
    }
    stream->progress_ms = uv_now(stream->tcp.loop);
    stream->calls->drained(stream);
}

// Drops what was taken from the front of the owner's buffer: all of it, or when that is as much as
// would have to be moved, so that a byte is moved at most once on average.
static void drop_taken(struct gr_stream *stream, struct gr_writer *out)
{
    if (stream->taken == out->size) {
        if (out->capacity > KEEP_BYTES_MAX)
            gr_writer_deinit(out);
        else
            gr_writer_clear(out);
    } else if (stream->taken >= out->size - stream->taken) {
        gr_writer_consume(out, stream->taken);
    } else {
        return;
    }
    stream->taken = 0;
}

// As much as the socket takes at once. Negative when the connection is broken.
static int write_now(struct gr_stream *stream, const uint8_t *data, size_t size)
{
    uv_buf_t buffer = uv_buf_init((char *)data, (unsigned)GR_MIN(size, (size_t)WRITE_BYTES_MAX));
    int written = uv_try_write((uv_stream_t *)&stream->tcp, &buffer, 1);
    if (written == UV_EAGAIN)
        return 0;
    if (written < 0 && !stream->closing)
        fail_write(stream, written);
    if (written > 0) {
        stream->pool->bytes_out += (uint64_t)written;
        stream->progress_ms = uv_now(stream->tcp.loop);
    }
    return written;
}

// Leaves a piece with libuv, which says when it has gone.
static void write_later(struct gr_stream *stream, struct gr_bytes piece)
{
    gr_writer_init(&stream->sending, piece.size);
    gr_write_bytes(&stream->sending, piece);
    stream->pool->bytes_out += piece.size;
    uv_buf_t buffer = uv_buf_init((char *)stream->sending.data, (unsigned)piece.size);
    stream->writing = true;
    int failed = uv_write(&stream->write, (uv_stream_t *)&stream->tcp, &buffer, 1, on_written);
    if (failed != 0) {
        stream->writing = false;
        gr_writer_deinit(&stream->sending);
        fail_write(stream, failed);
    }
}

static struct gr_bytes take_piece(struct gr_stream *stream, const struct gr_writer *out)
{
    struct gr_bytes piece =
        gr_bytes(out->data + stream->taken, GR_MIN(out->size - stream->taken, (size_t)PIECE_BYTES));
    stream->taken += piece.size;
    return piece;
}

// True: the socket has taken all that TLS had to send.
static bool send_sealed(struct gr_stream *stream)
{
    struct gr_writer *sealed = &stream->tls->out;
    if (stream->writing || sealed->size == 0)
        return !stream->writing;
    size_t size = sealed->size;
    int written = write_now(stream, sealed->data, size);
    if (written >= 0 && (size_t)written < size && !stream->closing)
        write_later(stream, gr_bytes(sealed->data + written, size - (size_t)written));
    gr_writer_clear(sealed);
    return written >= 0 && (size_t)written == size;
}

// stream-4.
static void seal(struct gr_stream *stream, const struct gr_writer *out)
{
    struct gr_tls *tls = stream->tls;
    do {
        if (tls->ready && stream->taken < out->size &&
            !gr_tls_write(tls, take_piece(stream, out))) {
            end_input(stream, tls->error);
            return;
        }
    } while (send_sealed(stream) && tls->ready && stream->taken < out->size);
    if (tls->out.capacity > SEALED_KEEP_BYTES)
        gr_writer_deinit(&tls->out);
}

void gr_stream_flush(struct gr_stream *stream, struct gr_writer *out)
{
    gr_assert(stream->taken <= out->size);
    if (stream->closing || stream->writing)
        return;
    if (stream->delegate != NULL) {
        if (out->size > 0)
            stream->taken += stream->delegate->operations->write(
                stream, gr_bytes(out->data + stream->taken, out->size - stream->taken));
    } else if (stream->tls != NULL) {
        seal(stream, out);
    } else if (out->size > 0) {
        int written = write_now(stream, out->data + stream->taken, out->size - stream->taken);
        if (written < 0)
            return;
        stream->taken += (size_t)written;
        if (stream->taken < out->size)
            write_later(stream, take_piece(stream, out));
    }
    if (stream->taken > 0)
        drop_taken(stream, out);
}

size_t gr_stream_unsent(const struct gr_stream *stream, const struct gr_writer *out)
{
    size_t under_way = 0;
    if (stream->delegate != NULL)
        under_way = stream->delegate->operations->unsent(stream);
    else if (stream->writing)
        under_way = uv_stream_get_write_queue_size((const uv_stream_t *)&stream->tcp);
    return under_way + out->size - stream->taken;
}

bool gr_stream_await_sent(struct gr_stream *stream, const struct gr_writer *out)
{
    if (gr_stream_unsent(stream, out) == 0)
        return true;
    if (stream->delegate != NULL && !stream->writing)
        stream->delegate->operations->await_drain(stream);
    return false;
}

size_t gr_stream_held(const struct gr_stream *stream)
{
    return stream->delegate != NULL && stream->writing
               ? stream->delegate->operations->unsent(stream)
               : 0;
}

// ---- the end ---------------------------------------------------------------------------------

static void on_closed(uv_handle_t *handle)
{
    struct gr_stream *stream = handle->data;
    // A write under way was cancelled, and said so, before.
    gr_assert(!stream->writing);
    gr_tls_free(stream->tls);
    stream->calls->closed(stream);
}

static void on_released(uv_handle_t *handle)
{
    struct gr_stream *stream = handle->data;
    stream->tcp_closed = true;
    if (stream->closing)
        stream->calls->closed(stream);
}

// libuv cannot detach a descriptor from its handle, so the caller gets a duplicate.
int gr_stream_release_socket(struct gr_stream *stream)
{
    uv_os_fd_t own;
    int socket = get_socket(stream, &own) ? fcntl(own, F_DUPFD_CLOEXEC, 0) : -1;
    if (socket >= 0)
        uv_close((uv_handle_t *)&stream->tcp, on_released);
    return socket;
}

// Closing an empty handle makes `closed` come at the same point of the loop as for any stream.
static void close_delegated(struct gr_stream *stream)
{
    stream->delegate->operations->close(stream);
    stream->delegate = NULL;
    if (!stream->tcp_closed)
        return;
    gr_assert(uv_tcp_init(stream->tcp.loop, &stream->tcp) == 0);
    stream->tcp.data = stream;
    uv_close((uv_handle_t *)&stream->tcp, on_released);
}

// After SHUT_RD, Linux returns the buffered input and then the end of the file.
bool gr_stream_end_after_input(struct gr_stream *stream)
{
    return stream->delegate != NULL && stream->reading && (stream->open || stream->tls == NULL) &&
           shutdown(stream->delegate->socket, SHUT_RD) == 0;
}

void gr_stream_close(struct gr_stream *stream)
{
    if (stream->closing)
        return;
    leave_postponed(stream);
    stream->closing = true;
    stream->reading = false;
    if (stream->delegate != NULL) {
        close_delegated(stream);
        return;
    }
    if (stream->tls != NULL) { // its last words, if the socket takes them
        gr_tls_end(stream->tls);
        (void)send_sealed(stream);
    }
    uv_close((uv_handle_t *)&stream->tcp, on_closed);
}

void gr_stream_address(const struct gr_stream *stream, bool peer, char *ret, size_t size)
{
    struct sockaddr_storage address = {0};
    char text[GR_ADDRESS_TEXT_BYTES] = "?";
    if (get_address(stream, peer, &address))
        gr_address_format((const struct sockaddr *)&address, text);
    snprintf(ret, size, "%s", text);
}
