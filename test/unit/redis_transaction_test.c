// Tests of how a Redis session ends, restarts and orders transactions, against a scripted host.
#include "test/unit/redis_parts.h"

static const struct gr_request *take(enum gr_op op)
{
    const struct gr_request *request = host_take(&host);
    assert_non_null(request);
    assert_int_equal(request->op, op);
    return request;
}

static void abort_with(const struct gr_request *request, enum gr_outcome outcome, enum gr_err err)
{
    gr_redis_result(host.session, &(struct gr_result){.ticket = request->ticket,
                                      .op = request->op,
                                      .outcome = outcome,
                                      .err = err,
                                      .aborted = true});
}

static void expect_errors(const char *prefix, size_t count)
{
    struct gr_writer *output = gr_redis_output(host.session);
    gr_write_u8(output, 0);
    const char *at = (const char *)output->data;
    for (size_t i = 0; i < count; i++) {
        assert_int_equal(strncmp(at, prefix, strlen(prefix)), 0);
        at = strchr(at, '\n');
        assert_non_null(at);
        at++;
    }
    assert_string_equal(at, "");
    gr_writer_clear(output);
}

static void restart_keeps_age_and_database(void **state)
{
    (void)state;
    ask("MULTI\r\nGET a\r\nSELECT 1\r\nGET b", "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n");
    say("EXEC\r\n");
    const struct gr_request *first = take(GR_OP_GET);
    host_answer(&host, first);
    abort_with(take(GR_OP_GET), GR_REJECTED, GR_ERR_RESTART);
    host_answer(&host, take(GR_OP_ABORT));
    assert_true(host.timer.ns > 0 && host_waiting(&host) == 0);
    expect("");
    host.wall.ms += 5;
    gr_redis_timer(host.session);
    const struct gr_request *again = take(GR_OP_GET);
    assert_int_equal(again->transaction.age, first->transaction.age);
    assert_int_not_equal(again->transaction.number, first->transaction.number);
    assert_int_equal(again->transaction.time.ms, host.wall.ms);
    assert_true(gr_key_equal(&again->key, &first->key));
    host_answer(&host, again);
    host_answer_all(&host);
    expect("*3\r\n$-1\r\n+OK\r\n$-1\r\n");
}

static void restarts_end(void **state)
{
    (void)state;
    ask("MULTI\r\nGET a", "+OK\r\n+QUEUED\r\n");
    say("EXEC\r\n");
    for (int attempt = 0; attempt < 3; attempt++) {
        expect("");
        host_answer(&host, take(GR_OP_GET));
        abort_with(take(GR_OP_COMMIT), GR_REJECTED, GR_ERR_RESTART);
        host.wall.ms += 20000;
        gr_redis_timer(host.session);
    }
    expect_errors("-NOTDONE ", 1);
    ask("PING", "+PONG\r\n");
}

static void failed_commit_is_one_error(void **state)
{
    (void)state;
    ask("MULTI\r\nSET a 1\r\nSET b 1", "+OK\r\n+QUEUED\r\n+QUEUED\r\n");
    say("EXEC\r\n");
    assert_int_equal(host_waiting(&host), 2); // different keys run concurrently
    host_answer(&host, take(GR_OP_UPDATE));
    host_answer(&host, take(GR_OP_UPDATE));
    abort_with(take(GR_OP_COMMIT), GR_INDETERMINATE, GR_ERR_PARTIAL_COMMIT);
    expect_errors("-INCOMPLETE ", 1);
}

static void later_part_fails(void **state)
{
    (void)state;
    ask("MULTI\r\nWAIT 0 0\r\nSET a 1\r\nGET b", "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n");
    say("EXEC\r\n");
    expect("*3\r\n:2\r\n");
    host_answer(&host, take(GR_OP_UPDATE));
    host_answer(&host, take(GR_OP_GET));
    abort_with(take(GR_OP_COMMIT), GR_INDETERMINATE, GR_ERR_NO_REPLY);
    expect_errors("-INCOMPLETE ", 2);
}

static void ttl_counts_from_the_start(void **state)
{
    (void)state;
    ask("MULTI\r\nGET a\r\nPING\r\nSET a 1 PX 100", "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n");
    say("EXEC\r\n");
    int64_t start = host.wall.ms;
    host.wall.ms += 50;
    host_answer(&host, take(GR_OP_GET));
    assert_int_equal(take(GR_OP_UPDATE)->expires.ms, start + 100);
}

static void write_order(void **state)
{
    (void)state;
    host.ordered = true;
    say("SET a 1\r\nGET c\r\nSET b 1\r\n");
    assert_int_equal(host_waiting(&host), 2);
    host_answer(&host, take(GR_OP_UPDATE));
    assert_int_equal(host_waiting(&host), 2);
    host_answer_all(&host);
    expect("+OK\r\n$-1\r\n+OK\r\n");
    say("RENAME a c\r\n");
    host_answer(&host, take(GR_OP_GET));
    host_answer(&host, take(GR_OP_UPDATE));
    const struct gr_request *source = take(GR_OP_UPDATE);
    assert_true(source->last);
    host_answer(&host, source);
    assert_true(take(GR_OP_COMMIT)->ordered);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        REDIS_TEST(restart_keeps_age_and_database),
        REDIS_TEST(restarts_end),
        REDIS_TEST(failed_commit_is_one_error),
        REDIS_TEST(later_part_fails),
        REDIS_TEST(ttl_counts_from_the_start),
        REDIS_TEST(write_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
