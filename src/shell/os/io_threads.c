// The event loop's side of streams whose sockets are on I/O threads; see io_threads.h.
//
// Operations on such a stream become messages to its thread (io_worker.c), and the thread's messages
// become the stream's callbacks. A request with a short reply costs one message in each direction.
//
//   io_threads-1  Each direction keeps its order: the end of input follows the input, and a close
//       follows the output.
//   io_threads-2  Input that arrives while a stream is not being read is parked until it is.
//   io_threads-3  A flush passes on at most OUTPUT_BYTES_MAX. If the thread then holds more than
//       UNCONFIRMED_BYTES_MAX, the stream is `writing` until all of it has left.
//   io_threads-4  A thread never accesses the owner's stream, which therefore closes without waiting.
//       Its channel remains until the thread confirms the close.
//
// Owns: the threads and the channels. Limits: io_threads-3 for output, and io_worker-2 for input.
#include "shell/os/io_threads.h"

#include <errno.h>
#include <openssl/ssl.h>
#include <string.h>

#include "shell/os/io_worker.h"

enum {
    OUTPUT_BYTES_MIN = 128 << 10,
    OUTPUT_BYTES_MAX = 1 << 20,
    UNCONFIRMED_BYTES_MAX = 32 << 10,
};

static struct gr_io_channel *channel_of(const struct gr_stream *stream)
{
    return GR_CONTAINER(stream->delegate, struct gr_io_channel, loop.delegate);
}

static void request(struct gr_io_channel *channel, enum gr_io_type type)
{
    gr_io_signal(&channel->worker->to_thread, channel, type);
}

static struct gr_io_message *unpark(struct gr_io_channel *channel)
{
    struct gr_io_message *message =
        GR_CONTAINER(gr_list_take(&channel->loop.parked), struct gr_io_message, link);
    channel->loop.threads->parked_bytes -= message->size;
    return message;
}

// ---- operations on a stream --------------------------------------------------------------------

static void set_reading(struct gr_stream *stream)
{
    struct gr_io_channel *channel = channel_of(stream);
    channel->wants_input = stream->reading;
    if (!stream->reading || channel->loop.parked.count == 0 || channel->loop.in_resumed.in)
        return;
    // The owner does not expect input during this call.
    gr_list_append(&channel->loop.threads->resumed, &channel->loop.in_resumed);
    gr_wakeup_send(channel->loop.threads->wakeup);
}

static size_t unsent(const struct gr_stream *stream)
{
    const struct gr_io_channel *channel = channel_of(stream);
    return channel->loop.output_bytes - channel->sent_bytes;
}

static void await_drain(struct gr_stream *stream)
{
    stream->writing = true;
    request(channel_of(stream), GR_IO_AWAIT);
}

// io_threads-3.
static size_t write_some(struct gr_stream *stream, struct gr_bytes bytes)
{
    struct gr_io_channel *channel = channel_of(stream);
    // Most of a backlog stays with the owner, whose limits apply to it.
    size_t piece = GR_MAX(bytes.size / 4, (size_t)OUTPUT_BYTES_MIN);
    bytes.size = GR_MIN(bytes.size, GR_MIN(piece, (size_t)OUTPUT_BYTES_MAX));
    (void)gr_io_post(&channel->worker->to_thread, channel, GR_IO_OUTPUT, bytes);
    channel->loop.output_bytes += bytes.size;
    if (unsent(stream) > UNCONFIRMED_BYTES_MAX)
        await_drain(stream);
    return bytes.size;
}

// io_threads-4.
static void close_channel(struct gr_stream *stream)
{
    struct gr_io_channel *channel = channel_of(stream);
    while (channel->loop.parked.count > 0)
        gr_hook_memory(unpark(channel), 0);
    if (channel->loop.in_resumed.in)
        gr_list_remove(&channel->loop.threads->resumed, &channel->loop.in_resumed);
    channel->loop.stream = NULL;
    request(channel, GR_IO_CLOSE);
}

static const struct gr_stream_operations operations = {
    set_reading, write_some, unsent, await_drain, close_channel};

// ---- messages from the threads -----------------------------------------------------------------

static void call_owner(struct gr_stream *stream, const struct gr_io_message *message)
{
    switch (message->type) {
    case GR_IO_BEGAN:
        stream->first = message->channel->thread.stream.first;
        stream->tls = message->channel->thread.stream.tls;
        break;
    case GR_IO_OPENED:
        stream->open = true;
        stream->calls->opened(stream);
        break;
    case GR_IO_INPUT:
        stream->calls->bytes(stream, gr_bytes(message->data, message->size));
        break;
    case GR_IO_PAUSED:
        request(message->channel, GR_IO_RESUME);
        break;
    case GR_IO_INPUT_END:
        gr_stream_read(stream, false);
        stream->input_ended = true;
        stream->calls->end(stream, message->why);
        break;
    case GR_IO_WRITE_FAILED:
        stream->calls->end(stream, message->why);
        break;
    case GR_IO_DRAINED:
        stream->writing = false;
        stream->calls->drained(stream);
        break;
    default:
        gr_unreachable("message from an I/O thread");
    }
}

static void deliver(struct gr_io_message *message)
{
    struct gr_io_channel *channel = message->channel;
    struct gr_stream *stream = channel->loop.stream;
    bool is_input = message->type == GR_IO_INPUT || message->type == GR_IO_PAUSED ||
                    message->type == GR_IO_INPUT_END;
    if (stream != NULL && is_input && (!stream->reading || channel->loop.parked.count > 0)) {
        gr_list_append(&channel->loop.parked, &message->link);
        channel->loop.threads->parked_bytes += message->size;
        return;
    }
    if (stream != NULL) {
        call_owner(stream, message);
    } else if (message->type == GR_IO_CLOSED) {
        channel->worker->channel_count--;
        gr_hook_memory(channel, 0);
    }
    gr_hook_memory(message, 0);
}

static void receive(struct gr_io_worker *worker)
{
    struct gr_list messages = gr_io_receive(&worker->to_loop);
    size_t bytes = 0;
    for (struct gr_list_node *link; (link = gr_list_take(&messages)) != NULL;) {
        struct gr_io_message *message = GR_CONTAINER(link, struct gr_io_message, link);
        bytes += message->size;
        deliver(message);
    }
    worker->queued_input_bytes -= bytes;
}

static void on_messages(void *arg)
{
    struct gr_io_threads *threads = arg;
    for (struct gr_list_node *link; (link = gr_list_take(&threads->resumed)) != NULL;) {
        struct gr_io_channel *channel = GR_CONTAINER(link, struct gr_io_channel, loop.in_resumed);
        while (channel->loop.parked.count > 0 && channel->loop.stream->reading) {
            struct gr_io_message *message = unpark(channel);
            call_owner(channel->loop.stream, message);
            gr_hook_memory(message, 0);
        }
    }
    for (uint32_t i = 0; i < threads->count; i++)
        receive(threads->worker[i]);
}

// ---- the threads -------------------------------------------------------------------------------

const char *gr_io_threads_start(struct gr_io_threads *threads, uv_loop_t *loop, uint32_t count)
{
    gr_assert(threads->count == 0 && count <= GR_IO_THREADS_MAX);
    if (count == 0)
        return NULL;
    threads->wakeup = gr_wakeup_new(loop, on_messages, threads);
    if (threads->wakeup == NULL)
        return strerror(errno);
    for (; threads->count < count; threads->count++) {
        int failed = gr_io_worker_start(threads->wakeup, &threads->worker[threads->count]);
        if (failed != 0)
            return uv_strerror(failed);
    }
    return NULL;
}

void gr_io_threads_stop(struct gr_io_threads *threads)
{
    for (uint32_t i = 0; i < threads->count; i++) {
        struct gr_io_worker *worker = threads->worker[i];
        gr_io_signal(&worker->to_thread, NULL, GR_IO_STOP);
        gr_io_publish(&worker->to_thread);
        gr_assert(uv_thread_join(&worker->id) == 0);
        receive(worker);
        gr_io_worker_free(worker);
    }
    if (threads->wakeup != NULL)
        gr_wakeup_close(threads->wakeup);
    *threads = (struct gr_io_threads){0};
}

void gr_io_threads_answer(
    struct gr_io_threads *threads, struct gr_stream *stream, SSL_CTX *const *context)
{
    int socket = threads->count == 0 ? -1 : gr_stream_release_socket(stream);
    if (socket < 0) {
        gr_stream_answer(stream, context);
        return;
    }
    struct gr_io_worker *worker = threads->worker[0];
    for (uint32_t i = 1; i < threads->count; i++)
        if (threads->worker[i]->channel_count < worker->channel_count)
            worker = threads->worker[i];
    worker->channel_count++;
    gr_assert(*context == NULL || SSL_CTX_up_ref(*context) == 1);
    struct gr_io_channel *channel = gr_hook_memory(NULL, sizeof *channel);
    *channel = (struct gr_io_channel){.thread.context = *context,
        .worker = worker,
        .loop = {.delegate = {&operations, socket}, .threads = threads, .stream = stream}};
    stream->delegate = &channel->loop.delegate;
    gr_stream_read(stream, true);
    request(channel, GR_IO_ADOPT);
}

void gr_io_threads_flush(struct gr_io_threads *threads)
{
    for (uint32_t i = 0; i < threads->count; i++)
        gr_io_publish(&threads->worker[i]->to_thread);
}

void gr_io_threads_add_traffic(const struct gr_io_threads *threads, uint64_t *in, uint64_t *out)
{
    for (uint32_t i = 0; i < threads->count; i++) {
        *in += threads->worker[i]->bytes_in;
        *out += threads->worker[i]->bytes_out;
    }
}
