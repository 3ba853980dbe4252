// Tests shell/os/io_threads.h with one stream, whose peer is the other end of a socket pair.
#include <errno.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "shell/os/io_threads.h"
#include "test/hooks.h"

enum { LARGE_BYTES = 5 << 20, READ_AHEAD_BYTES_MAX = 192 << 10, GIVE_UP_MS = 30000 };

static uint8_t pattern[LARGE_BYTES];
static struct {
    uv_loop_t loop;
    struct gr_io_threads threads;
    struct gr_stream stream;
    struct gr_writer out;
    int peer;
    size_t blocks, received, peer_sent, peer_received;
    uint64_t began_ms;
    bool failed, closed;
} t;

static void on_opened(struct gr_stream *stream)
{
    assert_int_equal(stream->first, pattern[0]);
}

static void on_bytes(struct gr_stream *stream, struct gr_bytes bytes)
{
    assert_true(stream->open && stream->reading && !stream->input_ended);
    assert_memory_equal(bytes.data, pattern + t.received, bytes.size);
    t.received += bytes.size;
}

static void on_end(struct gr_stream *stream, const char *why)
{
    (void)stream;
    t.failed |= why != NULL;
}

static void on_drained(struct gr_stream *stream)
{
    gr_stream_flush(stream, &t.out);
}

static void on_closed(struct gr_stream *stream)
{
    (void)stream;
    assert_false(t.closed);
    t.closed = true;
}

// Lets the I/O thread work, without taking its messages.
static void run_thread(void)
{
    gr_io_threads_flush(&t.threads);
    assert_int_equal(sched_yield(), 0);
    uv_update_time(&t.loop);
    assert_true(uv_now(&t.loop) - t.began_ms < GIVE_UP_MS);
}

static void turn(void)
{
    run_thread();
    assert_int_not_equal(uv_run(&t.loop, UV_RUN_NOWAIT), 0);
}

static void peer_send(size_t total)
{
    ssize_t size = write(t.peer, pattern + t.peer_sent, total - t.peer_sent);
    assert_true(size >= 0 || errno == EAGAIN);
    t.peer_sent += (size_t)GR_MAX(size, 0);
}

// False at the end of the file.
static bool peer_receive(void)
{
    static uint8_t buffer[1 << 20];
    ssize_t size = read(t.peer, buffer, sizeof buffer);
    assert_true(size >= 0 || errno == EAGAIN);
    if (size > 0) {
        assert_memory_equal(buffer, pattern + t.peer_received, (size_t)size);
        t.peer_received += (size_t)size;
    }
    return size != 0;
}

static void reply(size_t size)
{
    gr_write_bytes(&t.out, gr_bytes(pattern, size));
    gr_stream_flush(&t.stream, &t.out);
}

static uint64_t bytes_read(void)
{
    uint64_t in = 0, out = 0;
    gr_io_threads_add_traffic(&t.threads, &in, &out);
    return in;
}

static void park_input(size_t total, size_t least)
{
    while (bytes_read() < least) {
        peer_send(total);
        run_thread();
    }
    gr_stream_read(&t.stream, false);
    while (t.threads.parked_bytes < least)
        turn();
    assert_int_equal(t.received, 0);
}

static int set_up(void **state)
{
    (void)state;
    static const struct gr_stream_calls calls = {.opened = on_opened,
        .bytes = on_bytes,
        .end = on_end,
        .drained = on_drained,
        .closed = on_closed};
    static SSL_CTX *const plaintext = NULL;
    int pair[2];
    memset(&t, 0, sizeof t);
    t.blocks = gr_test_blocks();
    assert_int_equal(uv_loop_init(&t.loop), 0);
    t.began_ms = uv_now(&t.loop);
    assert_null(gr_io_threads_start(&t.threads, &t.loop, 2));
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair), 0);
    t.peer = pair[1];
    gr_writer_init(&t.out, LARGE_BYTES);
    gr_stream_init(&t.stream, &t.loop, NULL, &calls); // This loop must not need a read buffer.
    assert_int_equal(uv_tcp_open(&t.stream.tcp, pair[0]), 0);
    gr_io_threads_answer(&t.threads, &t.stream, &plaintext);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    gr_stream_close(&t.stream);
    assert_int_equal(t.threads.parked_bytes, 0);
    gr_io_threads_stop(&t.threads);
    assert_int_equal(uv_run(&t.loop, UV_RUN_DEFAULT), 0);
    assert_true(t.closed);
    assert_int_equal(uv_loop_close(&t.loop), 0);
    assert_int_equal(close(t.peer), 0);
    gr_writer_deinit(&t.out);
    assert_int_equal(gr_test_blocks(), t.blocks);
    return 0;
}

// io_threads-1, io_threads-2, io_worker-2.
static void test_input_is_limited_and_ordered(void **state)
{
    (void)state;
    peer_send(LARGE_BYTES);
    park_input(LARGE_BYTES, 100 << 10);
    assert_in_range(bytes_read(), 1, READ_AHEAD_BYTES_MAX);
    gr_stream_read(&t.stream, true);
    while (t.peer_sent < LARGE_BYTES) {
        peer_send(LARGE_BYTES);
        turn();
    }
    assert_int_equal(shutdown(t.peer, SHUT_WR), 0);
    while (!t.stream.input_ended)
        turn();
    assert_int_equal(t.received, LARGE_BYTES);
    assert_false(t.failed);
}

// io_threads-3.
static void test_output_waits_for_the_peer(void **state)
{
    (void)state;
    reply(LARGE_BYTES);
    gr_stream_flush(&t.stream, &t.out);
    assert_int_equal(gr_stream_held(&t.stream), 1 << 20);
    assert_int_equal(gr_stream_unsent(&t.stream, &t.out), LARGE_BYTES);
    while (t.peer_received < LARGE_BYTES || t.stream.writing) {
        assert_true(peer_receive());
        turn();
    }
    assert_int_equal(gr_stream_unsent(&t.stream, &t.out), 0);
}

static void test_short_output_is_confirmed_on_request(void **state)
{
    (void)state;
    reply(10);
    assert_false(t.stream.writing);
    assert_false(gr_stream_await_sent(&t.stream, &t.out));
    while (t.stream.writing)
        turn();
    assert_true(gr_stream_await_sent(&t.stream, &t.out));
}

// io_threads-1.
static void test_a_close_follows_the_output(void **state)
{
    (void)state;
    reply(10);
    gr_stream_close(&t.stream);
    while (peer_receive())
        turn();
    assert_int_equal(t.peer_received, 10);
}

// shutdown-1.
static void test_an_end_follows_the_input_that_has_arrived(void **state)
{
    (void)state;
    peer_send(10);
    assert_true(gr_stream_end_after_input(&t.stream));
    while (!t.stream.input_ended)
        turn();
    assert_int_equal(t.received, 10);
    reply(10);
    while (t.peer_received < 10 && peer_receive())
        turn();
    assert_int_equal(t.peer_received, 10);
}

// io_threads-4.
static void test_a_close_drops_parked_input(void **state)
{
    (void)state;
    park_input(10, 10);
    gr_stream_read(&t.stream, true);
    gr_stream_close(&t.stream);
    turn();
    assert_true(t.closed);
    assert_int_equal(t.received, 0);
}

// io_worker-4, client-7.
static void test_input_survives_a_failed_write(void **state)
{
    (void)state;
    park_input(10, 10);
    peer_send(20);
    assert_false(gr_stream_peer_closed(&t.stream));
    assert_int_equal(shutdown(t.peer, SHUT_RDWR), 0);
    assert_true(gr_stream_peer_closed(&t.stream));
    reply(LARGE_BYTES);
    while (t.stream.writing)
        turn();
    assert_true(t.failed);
    gr_stream_read(&t.stream, true);
    while (!t.stream.input_ended)
        turn();
    assert_int_equal(t.received, 20);
}

int main(void)
{
    if (signal(SIGPIPE, SIG_IGN) == SIG_ERR)
        return 1;
    for (size_t i = 0; i < sizeof pattern; i++)
        pattern[i] = (uint8_t)(i % 251 + 1);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_input_is_limited_and_ordered, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_output_waits_for_the_peer, set_up, tear_down),
        cmocka_unit_test_setup_teardown(
            test_short_output_is_confirmed_on_request, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_close_follows_the_output, set_up, tear_down),
        cmocka_unit_test_setup_teardown(
            test_an_end_follows_the_input_that_has_arrived, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_close_drops_parked_input, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_input_survives_a_failed_write, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
