// The HTTP server without sockets: dates, and requests that arrive in pieces. test/e2e/http_api has the routes.
#include <setjmp.h>
#include <stdarg.h>
#include <time.h>

#include <cmocka.h>

#include "base/random.h"
#include "http/http_inside.h"
#include "test/hooks.h"
#include "test/http_host.h"

static struct http_host host;

// Property: dates agree with the C library, and are read back.
static void dates(void **state)
{
    (void)state;
    struct gr_random random;
    gr_random_init(&random, 1);
    for (int i = 0; i < 20000; i++) {
        time_t seconds = (time_t)gr_random_below(&random, UINT64_C(1) << (i % 2 == 0 ? 32 : 37));
        struct tm parts;
        struct gr_writer written;
        char wanted[64];
        int64_t read = -1;
        assert_non_null(gmtime_r(&seconds, &parts));
        size_t size = strftime(wanted, sizeof wanted, "D: %a, %d %b %Y %H:%M:%S GMT\r\n", &parts);
        gr_writer_init(&written, sizeof wanted);
        gr_http_write_date(&written, "D", (struct gr_wall){1000 * seconds + 999});
        assert_int_equal(written.size, size);
        assert_memory_equal(written.data, wanted, size);
        assert_true(gr_http_read_date(gr_bytes(wanted + 3, size - 5), &read));
        assert_int_equal(read, seconds);
        gr_writer_deinit(&written);
    }
}

// Appends the responses.
static void feed(struct gr_bytes input, size_t piece, struct gr_writer *responses)
{
    for (size_t at = 0; at < input.size; at += piece) {
        gr_http_input(host.http, gr_bytes(input.data + at, GR_MIN(piece, input.size - at)));
        do {
            gr_write_bytes(responses, gr_writer_bytes(gr_http_output(host.http)));
            gr_writer_clear(gr_http_output(host.http));
            gr_redis_flushed(host.host.session);
            gr_http_flushed(host.http);
            while (host_waiting(&host.host) > 0) {
                struct gr_request request = *host_take(&host.host);
                host_answer(&host.host, &request);
                gr_http_flushed(host.http);
            }
        } while (gr_http_output(host.http)->size > 0);
    }
}

static void serve(struct gr_bytes input, size_t piece, struct gr_writer *responses)
{
    http_host_open(&host);
    feed(input, piece, responses);
    http_host_close(&host);
}

static void expect_status(const char *name, const char *credentials, const char *status)
{
    char request[256];
    struct gr_writer response;
    int size = snprintf(request, sizeof request,
        "GET /buckets/default/keys/a HTTP/1.1\r\nHost: %s\r\nAuthorization: Basic %s\r\n\r\n", name,
        credentials);
    assert_in_range(size, 1, sizeof request - 1);
    gr_writer_init(&response, 1 << 16);
    feed(gr_bytes_text(request), sizeof request, &response);
    if (response.size < strlen(status) || memcmp(response.data, status, strlen(status)) != 0)
        fail_msg("%s: %.*s", status, (int)response.size, (const char *)response.data);
    gr_writer_deinit(&response);
}

// http_guard-2: any web page can log in as `default` while that has no password.
static void foreign_host_needs_a_password(void **state)
{
    (void)state;
    const char *any = "ZGVmYXVsdDp4", *app = "YXBwOnB3"; // default:x and app:pw
    http_host_open(&host);
    gr_redis_input(host.host.session, gr_bytes_text("ACL SETUSER app on >pw ~* +@all\r\n"));
    gr_writer_clear(gr_redis_output(host.host.session));
    gr_redis_flushed(host.host.session);
    for (int is_logged_in = 0; is_logged_in < 2; is_logged_in++) {
        http_host_connect(&host);
        host.http->config.hosts = GR_HTTP_HOSTS_LOCAL_OR_LOGIN;
        expect_status("other.example", app, "HTTP/1.1 404");
        if (is_logged_in)
            expect_status("localhost", any, "HTTP/1.1 404");
        expect_status("other.example", any, "HTTP/1.1 403");
    }
    http_host_close(&host);
}

// Property: the responses do not depend on where the input is split.
static void pieces(void **state)
{
    (void)state;
    struct gr_bytes input = gr_bytes_text(
        "PUT /buckets/default/keys/a%20b HTTP/1.1\r\nHost: localhost\r\nContent-Type: a/b\r\n"
        "X-Riak-Meta-Empty:\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nhe\r\n3\r\nllo\r\n0\r\n\r\n"
        "GET /buckets/default/keys/a%20b?r=1 HTTP/1.1\r\nHost: localhost\r\n\r\n"
        "GET /livez HTTP/1.1\r\nHost: localhost\r\nX: a\rb\r\n\r\n");
    static const char *const part[] = {"HTTP/1.1 204", "\r\n\r\nhello", "HTTP/1.1 400"};
    struct gr_writer whole, split;
    gr_writer_init(&whole, 1 << 16);
    gr_writer_init(&split, 1 << 16);
    serve(input, input.size, &whole);
    for (size_t i = 0; i < GR_COUNT(part); i++)
        assert_non_null(memmem(whole.data, whole.size, part[i], strlen(part[i])));
    for (size_t piece = 1; piece < input.size; piece++) {
        gr_writer_clear(&split);
        serve(input, piece, &split);
        assert_true(gr_bytes_equal(gr_writer_bytes(&whole), gr_writer_bytes(&split)));
    }
    gr_writer_deinit(&whole);
    gr_writer_deinit(&split);
    assert_int_equal(gr_test_blocks(), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(dates), cmocka_unit_test(pieces),
        cmocka_unit_test(foreign_host_needs_a_password)};
    return cmocka_run_group_tests_name("http", tests, NULL, NULL);
}
