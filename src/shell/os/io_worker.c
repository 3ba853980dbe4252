// An I/O thread: runs ordinary streams on its own libuv loop, and exchanges messages about them.
//
//   io_worker-1  Only this thread reads, writes and closes an adopted socket, and uses its TLS state.
//       It closes the socket only when it is told to.
//   io_worker-2  A socket is paused when its owner wants no input, and after every CREDIT_BYTES. It
//       is read again when the owner has consumed all earlier input.
//   io_worker-3  While QUEUED_BYTES_MAX wait for the event loop, the credit is SMALL_CREDIT_BYTES.
//       Many senders then cannot fill the memory, and each of them still makes progress.
//   io_worker-4  After a connection has failed, its output is discarded and counts as sent.
//
// Owns: the part `thread` of each channel. Limits: unconsumed input of CREDIT_BYTES and one read for
// each channel. The sender limits the output (io_threads-3).
#include "shell/os/io_worker.h"

#include <errno.h>
#include <openssl/ssl.h>
#include <string.h>

enum {
    FEW_MESSAGES = 2, // as one client causes
    CREDIT_BYTES = 128 << 10,
    SMALL_CREDIT_BYTES = 4 << 10,
    QUEUED_BYTES_MAX = 4 << 20,
    OUTPUT_KEEP_BYTES = 4 << 10, // a larger buffer is freed when it is empty
};

// ---- queues ------------------------------------------------------------------------------------

struct gr_io_message *gr_io_post(struct gr_io_queue *queue, struct gr_io_channel *channel,
    enum gr_io_type type, struct gr_bytes data)
{
    struct gr_io_message *message = gr_hook_memory(NULL, sizeof *message + data.size);
    *message =
        (struct gr_io_message){.channel = channel, .type = type, .size = (uint32_t)data.size};
    if (data.size > 0)
        memcpy(message->data, data.data, data.size);
    gr_list_append(&queue->collected, &message->link);
    return message;
}

void gr_io_signal(struct gr_io_queue *queue, struct gr_io_channel *channel, enum gr_io_type type)
{
    (void)gr_io_post(queue, channel, type, gr_bytes(NULL, 0));
}

void gr_io_publish(struct gr_io_queue *queue)
{
    if (queue->collected.count == 0)
        return;
    uv_mutex_lock(&queue->lock);
    for (struct gr_list_node *link; (link = gr_list_take(&queue->collected)) != NULL;)
        gr_list_append(&queue->published, link);
    uv_mutex_unlock(&queue->lock);
    gr_wakeup_send(queue->receiver);
}

struct gr_list gr_io_receive(struct gr_io_queue *queue)
{
    uv_mutex_lock(&queue->lock);
    struct gr_list messages = queue->published;
    queue->published = (struct gr_list){0};
    uv_mutex_unlock(&queue->lock);
    return messages;
}

// ---- events of a socket ------------------------------------------------------------------------

static void report(struct gr_stream *stream, enum gr_io_type type)
{
    struct gr_io_channel *channel = (struct gr_io_channel *)stream;
    gr_io_signal(&channel->worker->to_loop, channel, type);
}

static void report_progress(struct gr_io_channel *channel)
{
    struct gr_stream *stream = &channel->thread.stream;
    size_t unsent = channel->thread.failed ? 0 : gr_stream_unsent(stream, &channel->thread.output);
    uint64_t total = channel->thread.output_bytes; // can be less: `unsent` includes TLS overhead
    atomic_store_explicit(
        &channel->sent_bytes, total - GR_MIN(unsent, total), memory_order_relaxed);
    if (unsent == 0 && channel->thread.awaited) {
        channel->thread.awaited = false;
        report(stream, GR_IO_DRAINED);
    }
}

static void send_output(struct gr_stream *stream)
{
    struct gr_io_channel *channel = (struct gr_io_channel *)stream;
    struct gr_writer *output = &channel->thread.output;
    if (!channel->thread.failed)
        gr_stream_flush(stream, output);
    if (channel->thread.failed || (output->size == 0 && output->capacity > OUTPUT_KEEP_BYTES))
        gr_writer_deinit(output);
    report_progress(channel);
}

// io_worker-2, io_worker-3.
static size_t read_limit(struct gr_stream *stream)
{
    struct gr_io_channel *channel = (struct gr_io_channel *)stream;
    bool full = channel->worker->queued_input_bytes >= QUEUED_BYTES_MAX;
    if (channel->wants_input &&
        channel->thread.input_bytes < (full ? SMALL_CREDIT_BYTES : CREDIT_BYTES))
        return full ? SMALL_CREDIT_BYTES : GR_STREAM_READ_BYTES;
    report(stream, GR_IO_PAUSED);
    return 0;
}

static void on_began(struct gr_stream *stream)
{
    report(stream, GR_IO_BEGAN);
}

static void on_opened(struct gr_stream *stream)
{
    report(stream, GR_IO_OPENED);
}

static void on_bytes(struct gr_stream *stream, struct gr_bytes bytes)
{
    struct gr_io_channel *channel = (struct gr_io_channel *)stream;
    channel->thread.input_bytes += sizeof(struct gr_io_message) + bytes.size;
    channel->worker->queued_input_bytes += bytes.size;
    (void)gr_io_post(&channel->worker->to_loop, channel, GR_IO_INPUT, bytes);
}

static void on_end(struct gr_stream *stream, const char *why)
{
    struct gr_io_channel *channel = (struct gr_io_channel *)stream;
    enum gr_io_type type =
        stream->input_ended && !channel->thread.ended ? GR_IO_INPUT_END : GR_IO_WRITE_FAILED;
    channel->thread.ended = stream->input_ended;
    channel->thread.failed |= why != NULL;
    gr_io_post(&channel->worker->to_loop, channel, type, gr_bytes(NULL, 0))->why = why;
    report_progress(channel);
}

static void on_closed(struct gr_stream *stream)
{
    struct gr_io_channel *channel = (struct gr_io_channel *)stream;
    SSL_CTX_free(channel->thread.context);
    gr_writer_deinit(&channel->thread.output);
    report(stream, GR_IO_CLOSED);
}

static const struct gr_stream_calls stream_calls = {.opened = on_opened,
    .bytes = on_bytes,
    .end = on_end,
    .drained = send_output,
    .closed = on_closed,
    .began = on_began,
    .read_limit = read_limit,
    .limits_handshakes = true};

// ---- messages from the event loop --------------------------------------------------------------

static void handle(struct gr_io_worker *worker, const struct gr_io_message *message)
{
    struct gr_io_channel *channel = message->channel;
    struct gr_stream *stream = &channel->thread.stream;
    switch (message->type) {
    case GR_IO_ADOPT:
        gr_writer_init(&channel->thread.output, SIZE_MAX);
        gr_stream_init(stream, &worker->loop, &worker->pool, &stream_calls);
        gr_assert(uv_tcp_open(&stream->tcp, channel->loop.delegate.socket) == 0);
        gr_stream_answer(stream, &channel->thread.context);
        break;
    case GR_IO_OUTPUT:
        gr_write_bytes(&channel->thread.output, gr_bytes(message->data, message->size));
        channel->thread.output_bytes += message->size;
        send_output(stream);
        break;
    case GR_IO_AWAIT:
        channel->thread.awaited = true;
        report_progress(channel);
        break;
    case GR_IO_RESUME:
        channel->thread.input_bytes = 0;
        gr_stream_read(stream, !stream->input_ended);
        break;
    case GR_IO_CLOSE:
        gr_stream_close(stream);
        break;
    default:
        gr_unreachable("message to an I/O thread");
    }
}

static void on_messages(void *arg)
{
    struct gr_io_worker *worker = arg;
    struct gr_list messages = gr_io_receive(&worker->to_thread);
    gr_machine_helper_worked(&worker->helper, messages.count > FEW_MESSAGES);
    for (struct gr_list_node *link; (link = gr_list_take(&messages)) != NULL;) {
        struct gr_io_message *message = GR_CONTAINER(link, struct gr_io_message, link);
        if (message->type == GR_IO_STOP)
            uv_stop(&worker->loop); // This iteration still completes the closes.
        else
            handle(worker, message);
        gr_hook_memory(message, 0);
    }
}

// ---- the thread --------------------------------------------------------------------------------

static void before_wait(uv_prepare_t *prepare)
{
    struct gr_io_worker *worker = prepare->data;
    gr_stream_pool_resume(&worker->pool);
    atomic_store_explicit(&worker->bytes_in, worker->pool.bytes_in, memory_order_relaxed);
    atomic_store_explicit(&worker->bytes_out, worker->pool.bytes_out, memory_order_relaxed);
    gr_io_publish(&worker->to_loop);
}

static void run(void *arg)
{
    struct gr_io_worker *worker = arg;
    worker->helper = gr_machine_helper_thread("gramme-io");
    (void)uv_run(&worker->loop, UV_RUN_DEFAULT);
    gr_io_publish(&worker->to_loop);
}

int gr_io_worker_start(struct gr_wakeup *loop_wakeup, struct gr_io_worker **ret_worker)
{
    struct gr_io_worker *worker = gr_hook_memory(NULL, sizeof *worker);
    memset(worker, 0, sizeof *worker);
    int failed = uv_loop_init(&worker->loop);
    if (failed != 0) {
        gr_hook_memory(worker, 0);
        return failed;
    }
    gr_assert(uv_mutex_init(&worker->to_thread.lock) == 0);
    gr_assert(uv_mutex_init(&worker->to_loop.lock) == 0);
    gr_assert(uv_prepare_init(&worker->loop, &worker->before_wait) == 0);
    gr_assert(uv_prepare_start(&worker->before_wait, before_wait) == 0);
    worker->before_wait.data = worker;
    worker->to_loop.receiver = loop_wakeup;
    worker->to_thread.receiver = gr_wakeup_new(&worker->loop, on_messages, worker);
    failed = worker->to_thread.receiver == NULL ? uv_translate_sys_error(errno)
                                                : uv_thread_create(&worker->id, run, worker);
    if (failed != 0)
        gr_io_worker_free(worker);
    else
        *ret_worker = worker;
    return failed;
}

void gr_io_worker_free(struct gr_io_worker *worker)
{
    gr_assert(worker->channel_count == 0);
    if (worker->to_thread.receiver != NULL)
        gr_wakeup_close(worker->to_thread.receiver);
    uv_close((uv_handle_t *)&worker->before_wait, NULL);
    gr_assert(uv_run(&worker->loop, UV_RUN_DEFAULT) == 0 && uv_loop_close(&worker->loop) == 0);
    uv_mutex_destroy(&worker->to_thread.lock);
    uv_mutex_destroy(&worker->to_loop.lock);
    gr_hook_memory(worker, 0);
}
