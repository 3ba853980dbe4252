// Tests the statistics of random elements (redis_random.c), on three nodes. The generator has a fixed seed.
#include <stdlib.h>
#include <string.h>

#include "test/trio.h"
#include "wire/resp.h"

enum { MEMBERS = 2000, DRAWS = 60, DRAWN_MAX = 3000 };

struct draw {
    int member[DRAWN_MAX];
    int count, distinct;
    bool has[MEMBERS];
};

static void add(const int *member, int count)
{
    static char text[MEMBERS][GR_DECIMAL_BYTES];
    static struct gr_bytes word[2 + MEMBERS];
    word[0] = gr_bytes_text("SADD");
    word[1] = gr_bytes_text("s");
    for (int i = 0; i < count; i++)
        word[2 + i] = gr_bytes(text[i], gr_decimal(member == NULL ? i : member[i], text[i]));
    trio_check(trio_ask_raw(A, word, 2 + (size_t)count).data[0] == ':', "members are added");
}

// The members that SPOP has taken are added again.
static void draw(const char *command, int count, struct draw *ret)
{
    char digits[GR_DECIMAL_BYTES];
    struct gr_bytes word[] = {
        gr_bytes_text(command), gr_bytes_text("s"), gr_bytes(digits, gr_decimal(count, digits))};
    struct gr_bytes reply = trio_ask_raw(B, word, GR_COUNT(word));
    memset(ret, 0, sizeof *ret);
    int line = 0;
    for (size_t at = 0; at + 1 < reply.size && ret->count < DRAWN_MAX; at++) {
        if (reply.data[at] != '\n' || ++line % 2 != 0) // each member follows the line with its size
            continue;
        int member = (int)strtol((const char *)reply.data + at + 1, NULL, 10) % MEMBERS;
        ret->distinct += !ret->has[member];
        ret->has[member] = true;
        ret->member[ret->count++] = member;
    }
    if (strcmp(command, "SPOP") == 0)
        add(ret->member, ret->count);
}

static void expect_independent(const char *command, int count, int shared_max)
{
    static struct draw all[DRAWS];
    int most = 0;
    for (int i = 0; i < DRAWS; i++) {
        draw(command, count, &all[i]);
        trio_check(all[i].count == count && all[i].distinct == count, "the members are distinct");
        for (int k = 0; k < i; k++) {
            int shared = 0;
            for (int m = 0; m < count; m++)
                shared += all[k].has[all[i].member[m]];
            most = GR_MAX(most, shared);
        }
    }
    trio_check(most <= shared_max, "two draws share few members");
}

static void draws_are_independent(void)
{
    add(NULL, MEMBERS);
    for (int pops = 0; pops < 2; pops++) {
        expect_independent(pops ? "SPOP" : "SRANDMEMBER", 50, 10);
        expect_independent(pops ? "SPOP" : "SRANDMEMBER", 8, 2);
    }
    trio_everywhere("SCARD s", "2000");
}

static void paged_draws_are_independent(void)
{
    for (int node = A; node < TRIO; node++) {
        trio_config(node)->page_rows = 100;
        trio_restart(node);
    }
    trio_mend();
    draws_are_independent();
}

// redis_random-2, on both sides of each threshold.
static void every_count_is_met(void)
{
    static const int counts[] = {0, 1, 2, 16, 17, 112, 113, 129, 1999, 2000, 2001};
    static struct draw one;
    add(NULL, MEMBERS);
    for (size_t i = 0; i < 2 * GR_COUNT(counts); i++) {
        draw(i % 2 == 0 || i < 2 ? "SRANDMEMBER" : "SPOP", counts[i / 2], &one);
        trio_check(one.count == GR_MIN(counts[i / 2], (int)MEMBERS) && one.distinct == one.count,
            "the draw has its count");
    }
}

// redis_random-3. Of n draws from m, m * (1 - e^(-n/m)) are distinct.
static void repetitions_follow_the_size(void)
{
    static struct draw one;
    add(NULL, MEMBERS);
    draw("SRANDMEMBER", -50, &one);
    trio_check(one.count == 50 && one.distinct >= 46, "a small draw has few repetitions");
    draw("SRANDMEMBER", -3000, &one);
    trio_check(one.count == 3000 && abs(one.distinct - 1554) < 70, "a large draw has many");
}

int main(void)
{
    static const struct trio_story story[] = {
        {"draws are independent", draws_are_independent, 2, {0}},
        {"draws from a paged key are independent", paged_draws_are_independent, 2, {0}},
        {"every count is met", every_count_is_met, 2, {0}},
        {"repetitions follow the size", repetitions_follow_the_size, 2, {0}},
    };
    return trio_tell(story, GR_COUNT(story));
}
