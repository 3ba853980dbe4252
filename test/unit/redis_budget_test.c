// The memory budget that the sessions of the Redis server share (redis/redis_budget.c).
#include "test/unit/redis_parts.h"

static void resume_session(void *arg, struct gr_redis *session)
{
    (void)arg;
    gr_redis_flushed(session);
}

// redis_budget-1, redis_budget-5.
static void shared_budget(void **state)
{
    (void)state;
    struct gr_redis_budget *budget = &host.shared.budget;
    ask("MSET a 1 b 2", "+OK\r\n");
    budget->reserved = budget->reserved_max = 1; // by another session
    say("MGET a b\r\nPING\r\n");
    assert_int_equal(gr_redis_reads(host.session), 0);
    budget->reserved = 0;
    gr_redis_budget_resume(budget, resume_session);
    assert_int_equal(gr_redis_reads(host.session), 1);
    host_answer_all(&host);
    expect("*2\r\n$1\r\n1\r\n$1\r\n2\r\n+PONG\r\n");
    assert_int_equal(budget->reserved, 0);

    say("SET c ");
    for (int i = 0; i < 16; i++)
        say("0123456789abcdef");
    ask("", "+OK\r\n");
    budget->exhausted = true;
    say("MGET");
    for (int i = 0; i < 513; i++) // one value more than 128 KiB
        say(" c");
    ask("",
        "-BUSY the replies of all clients exceed client_memory; try again later; 512 of 513 keys were processed\r\n");
    ask("GET a", "$1\r\n1\r\n");
}

// redis_budget-6.
static void slow_start(void **state)
{
    (void)state;
    struct gr_redis_budget *budget = &host.shared.budget;
    const char *pipeline =
        "GET a\r\nGET b\r\nGET c\r\nGET d\r\nGET e\r\nGET f\r\nGET g\r\nGET h\r\n";
    for (int i = 0; i < 50; i++)
        ask("GET a", "$-1\r\n");
    budget->reserved_max = 1 << 20;
    say(pipeline);
    assert_int_equal(gr_redis_reads(host.session), 2);
    for (int i = 0; i < 8; i++) {
        host_answer_all(&host);
        gr_redis_budget_resume(budget, resume_session);
    }
    expect("$-1\r\n$-1\r\n$-1\r\n$-1\r\n$-1\r\n$-1\r\n$-1\r\n$-1\r\n");
    assert_int_equal(budget->reserved, 0);
    say(pipeline);
    assert_in_range(gr_redis_reads(host.session), 3, 8);
    host_answer_all(&host);
}

// redis_budget-7.
static void slowed_connection(void **state)
{
    (void)state;
    static struct gr_account account = {.must_wait = true};
    host.session->account = &account;
    say("EXISTS");
    for (int i = 0; i < 2 * GR_REDIS_CALLS_MAX; i++)
        say(" a");
    say("\r\n");
    assert_int_equal(gr_redis_reads(host.session), 0);
    account.must_wait = false;
    gr_redis_flushed(host.session);
    assert_int_equal(gr_redis_reads(host.session), GR_REDIS_CALLS_MAX);
    account.must_wait = true;
    host_answer_all(&host);
    expect("");
    assert_int_equal(gr_redis_reads(host.session), 0);
    account.must_wait = false;
    gr_redis_flushed(host.session);
    host_answer_all(&host);
    expect(":0\r\n");

    ask("MULTI\r\nSET a 1\r\nGET a", "+OK\r\n+QUEUED\r\n+QUEUED\r\n");
    say("EXEC\r\nPING\r\n");
    account.must_wait = true;
    host_answer_all(&host);
    expect("*2\r\n+OK\r\n$1\r\n1\r\n");
}

// redis_budget-7.
static void slowed_with_timeout(void **state)
{
    (void)state;
    static struct gr_account account = {.must_wait = true};
    host.session->account = &account;
    say("GR.GET a TIMEOUT 100\r\n");
    assert_int_equal(gr_redis_reads(host.session), 1);
    host_answer_all(&host);
    say("GR.GET a TIMEOUT 100\r\nGR.GET b TIMEOUT 100\r\n");
    assert_int_equal(gr_redis_reads(host.session), 1);
    host_answer_all(&host);
    assert_int_equal(gr_redis_reads(host.session), 0);
}

// redis_budget-7.
static void slowed_with_long_timeout(void **state)
{
    (void)state;
    static struct gr_account account = {.must_wait = true};
    host.session->account = &account;
    say("GR.GET a TIMEOUT 60000\r\n");
    assert_int_equal(gr_redis_reads(host.session), 0);
}

// start_queue-3.
static void lone_command(void **state)
{
    (void)state;
    say("GET a\r\n");
    assert_false(gr_redis_is_lone(host.session)); // redis_budget-8
    ask("", "$-1\r\n");
    say("GET a\r\n");
    assert_true(gr_redis_is_lone(host.session));
    say("GE");
    assert_false(gr_redis_is_lone(host.session));
    ask("T b", "$-1\r\n$-1\r\n");
    say("MGET a b\r\n");
    assert_false(gr_redis_is_lone(host.session));
    host_answer_all(&host);
}

// redis_budget-8.
static void first_read_in_overload(void **state)
{
    (void)state;
    static const struct gr_scheduler overloaded = {.delay.us = 50000};
    struct gr_redis_budget *budget = &host.shared.budget;
    host.shared.scheduler = &overloaded;
    budget->reserved = budget->reserved_max = 1; // by another session
    say("GET a\r\n");
    assert_int_equal(gr_redis_reads(host.session), 0);
    budget->first_read_bytes = GR_REDIS_READ_BYTES_MIN;
    gr_redis_budget_resume(budget, resume_session);
    assert_int_equal(gr_redis_reads(host.session), 1);
    host_answer_all(&host);
}

static void must_not_resume(void *arg, struct gr_redis *session)
{
    (void)arg, (void)session;
    fail_msg("%s", "a slowed session is resumed, so the event loop would spin");
}

// redis_budget-7. The command first waits for the budget, and then for the scheduler.
static void slowed_command(void **state)
{
    (void)state;
    static struct gr_account account;
    struct gr_redis_budget *budget = &host.shared.budget;
    host.session->account = &account;
    budget->reserved_max = 1;
    say("EXISTS");
    for (int i = 0; i < 2 * GR_REDIS_CALLS_MAX; i++)
        say(" a");
    say("\r\n");
    account.must_wait = true;
    budget->reserved_max = SIZE_MAX;
    host_answer_all(&host);
    assert_int_equal(budget->waiting.count, 1);
    gr_redis_budget_resume(budget, must_not_resume);
    host.shared.now.ns += gr_span_ms(1000).ns;
    gr_redis_budget_resume(budget, resume_session);
    host_answer_all(&host);
    expect(":0\r\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        REDIS_TEST(shared_budget),
        REDIS_TEST(slow_start),
        REDIS_TEST(slowed_connection),
        REDIS_TEST(slowed_with_timeout),
        REDIS_TEST(slowed_with_long_timeout),
        REDIS_TEST(lone_command),
        REDIS_TEST(first_read_in_overload),
        REDIS_TEST(slowed_command),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
