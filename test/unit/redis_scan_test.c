// Tests of the Redis commands that cover all keys: SCAN and FLUSHALL.
#include "test/unit/redis_parts.h"

static void scan(void **state)
{
    (void)state;
    ask("SCAN 0", "*2\r\n$1\r\n0\r\n*0\r\n");
    ask("MSET a1 x a2 x b1 x", "+OK\r\n");
    ask("SCAN 0", "*2\r\n$1\r\n0\r\n*3\r\n$2\r\na1\r\n$2\r\na2\r\n$2\r\nb1\r\n");
    ask("SCAN 0 COUNT 2", "*2\r\n$1\r\n2\r\n*2\r\n$2\r\na1\r\n$2\r\na2\r\n");
    ask("SCAN 2 COUNT 2", "*2\r\n$1\r\n0\r\n*1\r\n$2\r\nb1\r\n");
    ask("SCAN 0 MATCH a? COUNT 100", "*2\r\n$1\r\n0\r\n*2\r\n$2\r\na1\r\n$2\r\na2\r\n");
    ask("SCAN 0 TYPE list", "*2\r\n$1\r\n0\r\n*0\r\n");
    ask("SCAN 0 TYPE String MATCH *1", "*2\r\n$1\r\n0\r\n*2\r\n$2\r\na1\r\n$2\r\nb1\r\n");
    ask("SCAN x", "-ERR invalid cursor\r\n");
    ask("SCAN -1", "-ERR invalid cursor\r\n");
    ask("SCAN 0 COUNT 0", "-ERR syntax error\r\n");
    ask("SCAN 0 COUNT x", "-ERR value is not an integer or out of range\r\n");
    ask("SCAN 0 MATCH", "-ERR syntax error\r\n");
    ask("SCAN 0 FOO 1", "-ERR syntax error\r\n");
    say("SCAN 9007199254740991 COUNT 5000\r\n");
    const struct gr_request *request = host_take(&host);
    assert_true(request->cursor == GR_CURSOR_END);
    assert_int_equal(request->limit, 1000);
    host_answer_all(&host);
}

// Answers one part of a SCAN: so many keys, and where the next begins.
static void answer_part(const struct gr_request *request, const char *name, gr_cursor end)
{
    struct gr_key key = gr_key_make(gr_bytes_text("default"), gr_bytes_text(name));
    struct gr_result result = {.ticket = request->ticket,
        .op = GR_OP_SCAN,
        .key = &key,
        .key_count = *name != 0,
        .cursor = end};
    gr_redis_result(host.session, &result);
}

// Partitions without keys are asked side by side, twice as many each time.
static void scan_of_few(void **state)
{
    (void)state;
    const gr_cursor partition = GR_CURSOR_END / host.ring.partitions;
    const struct gr_request *asked[8];
    gr_cursor at = 0;
    say("SCAN 0\r\n");
    for (uint32_t width = 1; at < GR_CURSOR_END; width *= 2) {
        uint32_t left = (uint32_t)((GR_CURSOR_END - at) / partition);
        assert_int_equal(host_waiting(&host), GR_MIN(width, left));
        for (uint32_t i = 0; i < GR_MIN(width, left); i++) {
            asked[i] = host_take(&host);
            assert_true(asked[i]->cursor == at);
            at += partition;
            assert_true(asked[i]->until == at);
        }
        for (uint32_t i = GR_MIN(width, left); i-- > 0;) // in any order
            answer_part(asked[i], "", asked[i]->until);
    }
    expect("*2\r\n$1\r\n0\r\n*0\r\n");
    // What is behind a part that ended early is asked again; what is behind the last key wanted is
    // left to the next page.
    say("SCAN 0 COUNT 2\r\n");
    asked[0] = host_take(&host);
    answer_part(asked[0], "", partition);
    asked[0] = host_take(&host);
    asked[1] = host_take(&host);
    answer_part(asked[1], "forgotten", 3 * partition);
    answer_part(asked[0], "a", partition + 5);
    assert_int_equal(host_waiting(&host), 1);
    asked[0] = host_take(&host);
    assert_true(asked[0]->cursor == partition + 5 && asked[0]->until == 2 * partition);
    assert_int_equal(asked[0]->limit, 1);
    answer_part(asked[0], "", 2 * partition);
    asked[0] = host_take(&host);
    asked[1] = host_take(&host);
    answer_part(asked[0], "b", 3 * partition);
    answer_part(asked[1], "c", 4 * partition);
    expect("*2\r\n$16\r\n1688849860263936\r\n*2\r\n$1\r\na\r\n$1\r\nb\r\n");
    // One that fails is the reply.
    say("SCAN 0\r\n");
    refuse(host_take(&host), GR_ERR_READ_QUORUM, 1, 2);
    expect("-TRYAGAIN 1 of R=2 replicas answered within 500 ms\r\n");
}

static void globs(void **state)
{
    (void)state;
    static const struct {
        const char *pattern, *text;
        bool matches;
    } cases[] = {
        {"*", "", true},
        {"", "", true},
        {"", "a", false},
        {"?", "", false},
        {"a*", "a", true},
        {"*a", "bca", true},
        {"*ab*ab", "abxabab", true},
        {"*a*b*c", "xaxbxd", false},
        {"a?c", "abc", true},
        {"[a-c]x", "bx", true},
        {"[c-a]x", "bx", true},
        {"[^a]", "a", false},
        {"[^a]", "b", true},
        {"\\*", "*", true},
        {"\\*", "a", false},
        {"[\\]]", "]", true},
        {"a\\", "a\\", true},
        {"[a", "a", true},
        {"[", "a", false},
        {"abc", "ABC", false},
        {"***a", "a", true},
        {"a**", "b", false},
    };
    for (size_t i = 0; i < GR_COUNT(cases); i++)
        assert_int_equal(
            gr_glob(gr_bytes_text(cases[i].pattern), gr_bytes_text(cases[i].text), false),
            cases[i].matches);
    assert_true(gr_glob(gr_bytes_text("aB[c-d]"), gr_bytes_text("AbD"), true));
}

// Beside a member that has no floors.
static void flush(void **state)
{
    (void)state;
    for (int i = 0; i < 1200; i++) {
        char line[64];
        snprintf(line, sizeof line, "SET key%d v\r\n", i);
        say(line);
        host_answer_all(&host);
    }
    gr_writer_clear(gr_redis_output(host.session));
    say("FLUSHDB ASYNC\r\nPING\r\n");
    assert_int_equal(host_waiting(&host), 1); // however many keys there are
    host_answer(&host, host_take(&host));
    expect("+OK\r\n+PONG\r\n");
    ask("FLUSHALL FOO", "-ERR syntax error\r\n");
    ask("MSET a 1 b 2", "+OK\r\n");
    say("FLUSHALL\r\n");
    refuse(host_take(&host), GR_ERR_WRITE_QUORUM, 1, 2);
    expect("-INCOMPLETE 0 partitions were flushed on fewer than W owners; the flush may still take "
           "effect on the other owners\r\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        REDIS_TEST(scan),
        REDIS_TEST(scan_of_few),
        REDIS_TEST(globs),
        REDIS_TEST(flush),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
