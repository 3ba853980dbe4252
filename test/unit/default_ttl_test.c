// The default TTL of a bucket is part of each write, and ttl_renew renews no other TTL.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/random.h"
#include "test/trio.h"

enum { DEFAULT_S = 6, OWN_S = 4, STEPS = 30, PAGED_ELEMENTS = 12 };

// Each is followed by a number.
static const char *const writes[] = {"HSET k f", "HINCRBY k f", "SADD k", "ZADD k 1", "ZINCRBY k 1",
    "RPUSH k", "INCRBY k", "APPEND k", "SETRANGE k 0"};

static void set_defaults(bool renews)
{
    trio_props("default", "ttl", "6");
    trio_add_prop("default", "ttl_renew", renews ? "true" : "false");
}

static void write_number(int node, const char *write, int number)
{
    trio_check(trio_ask(node, "%s %d", write, number)[0] != '-', write);
}

// default_ttl-1.
static void takes_one_write(void)
{
    set_defaults(false);
    for (size_t i = 0; i < GR_COUNT(writes); i++) {
        uint64_t before = trio_sent(GR_MSG_DELTA);
        write_number(B, writes[i], 1);
        trio_check(trio_sent(GR_MSG_DELTA) - before == TRIO - 1, writes[i]);
        trio_everywhere("TTL k", "6");
        trio_expect(A, "DEL k", "1");
    }
}

// What TTL must return: -2 without a key, and -1 without a TTL.
struct model {
    int ttl_s;
    bool is_default;
};

static void random_step(struct gr_random *random, const char *write, bool renews, struct model *key)
{
    int node = (int)gr_random_below(random, TRIO), action = (int)gr_random_below(random, 12);
    if (action < 5) {
        if (action == 0)
            trio_expect(node, "MULTI", "OK");
        for (int i = 0; i < (action == 0 ? PAGED_ELEMENTS : 1); i++)
            write_number(node, write, 1 + i);
        if (action == 0)
            trio_check(strchr(trio_ask(node, "EXEC"), '-') == NULL, "the block succeeds");
        if (key->ttl_s < 0 || (renews && key->is_default))
            *key = (struct model){DEFAULT_S, true};
    } else if (action < 9) {
        trio_pass(2000);
        if (key->ttl_s > 0)
            key->ttl_s = key->ttl_s == 2 ? -2 : key->ttl_s - 2;
    } else if (key->ttl_s != -2) {
        trio_ask(node, action == 9 ? "EXPIRE k 4" : action == 10 ? "PERSIST k" : "DEL k");
        *key = (struct model){action == 9 ? OWN_S : action == 10 ? -1 : -2, false};
    }
}

// default_ttl-2.
static void follows_the_model(void)
{
    struct gr_random random;
    gr_random_init(&random, 1);
    for (int node = A; node < TRIO; node++) {
        trio_config(node)->page_rows = 4;
        trio_config(node)->inline_bytes_max = 0;
        trio_restart(node);
    }
    trio_mend();
    for (size_t i = 0; i < 2 * GR_COUNT(writes); i++) {
        struct model key = {.ttl_s = -2};
        set_defaults(i % 2);
        trio_ask(A, "DEL k");
        for (int step = 0; step < STEPS; step++) {
            random_step(&random, writes[i / 2], i % 2, &key);
            trio_check(strtol(trio_ask(C, "TTL k"), NULL, 10) == key.ttl_s, writes[i / 2]);
        }
    }
}

static void renews_a_value_that_was_set(void)
{
    set_defaults(false);
    trio_expect(B, "SET k 10", "OK");
    trio_expect(B, "SET k 100 KEEPTTL", "OK");
    trio_expect(B, "SET own 1 EX 6", "OK");
    set_defaults(true);
    for (int node = A; node < TRIO; node++)
        trio_restart(node);
    trio_heal();
    for (int i = 1; i <= 50; i++) { // beyond the expiry sweep of the first TTL
        trio_pass(4000);
        if (i % 3 == 0)
            trio_ask(C, "GR.INCR k ID %s", trio_ask(C, "GR.TICKET k"));
        else
            trio_ask(C, "INCR k");
        if (i <= 2)
            trio_expect(C, "INCR own", i == 1 ? "2" : "1");
    }
    trio_everywhere("GET k", "150");
    trio_pass(200000);
    trio_nothing_is_left("k");
}

// default_ttl-3.
static void ends_a_rate_limit(void)
{
    set_defaults(true);
    for (int i = 0; i < 4; i++) {
        trio_expect(B, "INCR k", i % 2 ? "2" : "1");
        trio_expect(B, "EXPIRE k 3 NX", i % 2 ? "0" : "1");
        trio_pass(2000);
    }
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"a command and its default TTL are one write", takes_one_write, 2, {0}},
        {"a rate limit with EXPIRE NX ends", ends_a_rate_limit, 2, {0}},
        {"the TTL follows a model under random commands", follows_the_model, 2, {0}},
        {"increments renew the TTL of a SET", renews_a_value_that_was_set, 2, {GR_CANARY_NONE}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
