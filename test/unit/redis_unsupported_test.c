// Refusals of unsupported and unknown commands are counted by name, and the first of each is logged.
#include "test/unit/redis_parts.h"

static void send_lines(const char *text)
{
    say(text);
    host_answer_all(&host);
    gr_writer_clear(gr_redis_output(host.session));
}

static void expect_section(const char *lines)
{
    char reply[4096];
    snprintf(reply, sizeof reply, "$%zu\r\n# Unsupported\r\n%s\r\n", 15 + strlen(lines), lines);
    ask("INFO unsupported", reply);
}

static void counted_by_name(void **state)
{
    (void)state;
    expect_section("");
    send_lines("XADD s * secret 1\r\n");
    assert_string_equal(host.warning,
        "redis client 127.0.0.1:1000: refused the unsupported command 'xadd': streams need a total "
        "order of writes; use a message broker or a log service. Further refusals are only "
        "counted; see INFO unsupported");
    send_lines(
        "xAdd\r\nMULTI\r\nXADD s\r\nEXEC\r\nCONFIG SET a b\r\nCLUSTER SLOTS\r\nJSON.GET k\r\n"
        "CLIENT NO-TOUCH on\r\nGET\r\nSET a b c\r\n");
    expect_section("unsupported_xadd:count=3\r\nunsupported_config|set:count=1\r\n"
                   "unsupported_cluster:count=1\r\nunsupported_json.get:count=1\r\n"
                   "unsupported_client|no-touch:count=1\r\n");
    assert_true(host.warnings == 5 && host.shared.traffic.counters.refused == 7);
}

// A command that waits for its turn is prepared more than once.
static void parked_command_counts_once(void **state)
{
    (void)state;
    send_lines("DBSIZE\r\nXREAD l 0\r\n");
    expect_section("unsupported_xread:count=1\r\n");
}

static void malformed_names_are_not_shown(void **state)
{
    (void)state;
    send_lines(
        "\"a\\r\\nrole:x\"\r\n'a\"}'\r\n%s%n\r\n''\r\n\"xadd\\x00\"\r\nOTHER\r\nconfig|set\r\n"
        "CONFIG 'a b'\r\n\"\\xff\"\r\naaaaaaaaaabbbbbbbbbbccccccccccdddddddddde\r\n");
    expect_section("unsupported_other:count=10\r\n");
    assert_int_equal(host.warnings, 1);
    assert_non_null(strstr(host.warning, "counted as 'other'"));
}

static void unknown_names_are_bounded(void **state)
{
    (void)state;
    const struct gr_redis_unsupported *all = &host.shared.stats.unsupported;
    for (int i = 0; i < 1000; i++) {
        char line[32];
        snprintf(line, sizeof line, "name%d\r\n", i);
        send_lines(line);
    }
    assert_int_equal(all->count, GR_REDIS_UNKNOWN_NAMES_MAX);
    assert_int_equal(all->other, 1000 - GR_REDIS_UNKNOWN_NAMES_MAX);
    assert_int_equal(host.warnings, GR_REDIS_UNKNOWN_NAMES_MAX + 1);
    send_lines("XREAD l 0\r\n");
    assert_string_equal(all->named[GR_REDIS_UNKNOWN_NAMES_MAX].name, "xread");
    assert_non_null(strstr(host.warning, "'xread'"));
}

static void unauthenticated_connections_add_no_name(void **state)
{
    (void)state;
    send_lines("ACL SETUSER default >pw\r\nRESET\r\nXADD s\r\nNOSUCH\r\nAUTH pw\r\n");
    expect_section("unsupported_other:count=2\r\n");
    assert_int_equal(host.warnings, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        REDIS_TEST(counted_by_name),
        REDIS_TEST(parked_command_counts_once),
        REDIS_TEST(malformed_names_are_not_shown),
        REDIS_TEST(unknown_names_are_bounded),
        REDIS_TEST(unauthenticated_connections_add_no_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
