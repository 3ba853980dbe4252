// Tests of how a Redis session ends, restarts and orders transactions, against a scripted host.
#include "test/script_stub.h"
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

// redis_transaction-3.
static void split_block_is_refused(void **state)
{
    (void)state;
    ask("MULTI\r\nSET a 1\r\nSUBSCRIBE c\r\nGET a", "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n");
    say("EXEC\r\n");
    assert_int_equal(host_waiting(&host), 0);
    expect_errors("-EXECABORT ", 1);
}

static void wait_does_not_split(void **state)
{
    (void)state;
    ask("MULTI\r\nWAIT 0 0\r\nSET a 1\r\nGET b", "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n");
    say("EXEC\r\n");
    host_answer(&host, take(GR_OP_UPDATE));
    host_answer(&host, take(GR_OP_GET));
    abort_with(take(GR_OP_COMMIT), GR_INDETERMINATE, GR_ERR_NO_REPLY);
    expect_errors("-INCOMPLETE ", 1);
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

static void source_is_deleted_last(void **state)
{
    (void)state;
    ask("SET a 1", "+OK\r\n");
    say("RENAME a c\r\n");
    host_answer(&host, take(GR_OP_GET));
    host_answer(&host, take(GR_OP_UPDATE));
    const struct gr_request *source = take(GR_OP_UPDATE);
    assert_true(source->last);
    host_answer(&host, source);
    (void)take(GR_OP_COMMIT);
}

// Starts a script that deletes 40 keys, and answers the calls that precede the first prefetch.
static void begin_deleting(void)
{
    host.session->host.scripts = &stub_scripts;
    say(stub_eval("DEL", 40));
    say("\r\n");
    for (int i = 0; i < 4; i++) {
        assert_int_equal(host_waiting(&host), 1);
        host_answer(&host, take(GR_OP_UPDATE));
    }
}

static void answer_updates(enum gr_verb verb, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct gr_request *request = take(GR_OP_UPDATE);
        assert_int_equal(request->verb, verb);
        assert_true(verb != GR_VERB_LOAD || request->scope.all);
        host_answer(&host, request);
    }
}

static void prefetch_doubles(void **state)
{
    (void)state;
    begin_deleting();
    static const uint32_t batches[] = {4, 8, 16, 8};
    for (size_t i = 0; i < GR_COUNT(batches); i++) {
        assert_int_equal(host_waiting(&host), batches[i]);
        answer_updates(GR_VERB_LOAD, batches[i]);
        answer_updates(GR_VERB_DELETE, batches[i]);
    }
    const struct gr_request *commit = take(GR_OP_COMMIT);
    assert_true(commit->paced);
    host_answer(&host, commit);
    expect(":40\r\n");
}

static void prefetch_errors_are_ignored(void **state)
{
    (void)state;
    begin_deleting();
    for (int i = 0; i < 4; i++)
        refuse(take(GR_OP_UPDATE), GR_ERR_READ_QUORUM, 1, 2);
    answer_updates(GR_VERB_DELETE, 4);
    host_answer_all(&host);
    expect(":40\r\n");
}

static void prefetch_respects_key_patterns(void **state)
{
    (void)state;
    ask("ACL SETUSER app on nopass +@all ~k[0-5]", "+OK\r\n");
    ask("AUTH app any", "+OK\r\n");
    static const char reply[] = "*16\r\n$2\r\nk0\r\n$2\r\nk1\r\n$2\r\nk2\r\n$2\r\nk3\r\n"
                                "$2\r\nk4\r\n$2\r\nk5\r\n$2\r\nk6\r\n$2\r\nk7\r\n"
                                "$2\r\nk8\r\n$2\r\nk9\r\n$2\r\nka\r\n$2\r\nkb\r\n"
                                "$2\r\nkc\r\n$2\r\nkd\r\n$2\r\nke\r\n$2\r\nkf\r\n";
    host.session->host.scripts = &stub_scripts;
    say(stub_eval("DEL", 5));
    say("\r\n");
    gr_redis_prefetch_reply(&host.session->run.prefetch, gr_bytes_text(reply));
    host.session->run.prefetch.used = 1; // the first call is in flight
    answer_updates(GR_VERB_DELETE, 4);
    assert_int_equal(host_waiting(&host), 2);
    host_answer_all(&host);
    expect(":5\r\n");
}

static struct gr_instant running_clock(void *arg)
{
    static int64_t ns;
    (void)arg;
    return (struct gr_instant){ns += 1000};
}

// redis_time-1. The microseconds wrap between two readings of the clock, while the cluster time stands still.
static void time_never_falls(void **state)
{
    (void)state;
    host.session->host.now = running_clock;
    for (int64_t us = 990; us < 1000; us++) {
        int64_t before = host.shared.time_us = host.wall.ms * 1000 + 900;
        while (running_clock(NULL).ns / 1000 % 1000 != us)
            continue;
        say("TIME\r\n");
        assert_true(host.shared.time_us > before);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        REDIS_TEST(restart_keeps_age_and_database),
        REDIS_TEST(time_never_falls),
        REDIS_TEST(restarts_end),
        REDIS_TEST(failed_commit_is_one_error),
        REDIS_TEST(split_block_is_refused),
        REDIS_TEST(wait_does_not_split),
        REDIS_TEST(ttl_counts_from_the_start),
        REDIS_TEST(source_is_deleted_last),
        REDIS_TEST(prefetch_doubles),
        REDIS_TEST(prefetch_errors_are_ignored),
        REDIS_TEST(prefetch_respects_key_patterns),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
