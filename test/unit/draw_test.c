// Tests the statistics of random elements (redis_random.c), on three nodes. The generator has a fixed seed.
#include <stdlib.h>
#include <string.h>

#include "core/data/section.h"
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

static int by_place(const void *a, const void *b)
{
    char first[GR_DECIMAL_BYTES], second[GR_DECIMAL_BYTES];
    uint64_t one = gr_place_of(gr_bytes(first, gr_decimal(*(const int *)a, first)));
    uint64_t other = gr_place_of(gr_bytes(second, gr_decimal(*(const int *)b, second)));
    return (one > other) - (one < other);
}

// All members in the order of their places.
static const int *sorted_members(void)
{
    static int member[MEMBERS];
    for (int i = 0; i < MEMBERS; i++)
        member[i] = i;
    qsort(member, MEMBERS, sizeof *member, by_place);
    return member;
}

// redis_random-5. The first half of the places has two thirds of the members, so it must get two thirds of the draws.
// Windows that ignore the density give it half. The tolerance is over three standard deviations.
static void chances_are_equal(void)
{
    enum { DENSE = 200, SPARSE = 100, SAMPLES = 400 };
    static struct draw one;
    const int *sorted = sorted_members();
    int member[DENSE + SPARSE];
    bool is_dense[MEMBERS] = {};
    for (int i = 0; i < DENSE; i++) {
        member[i] = sorted[i * (MEMBERS / 2 / DENSE)];
        is_dense[member[i]] = true;
    }
    for (int i = 0; i < SPARSE; i++)
        member[DENSE + i] = sorted[MEMBERS / 2 + i * (MEMBERS / 2 / SPARSE)];
    add(member, DENSE + SPARSE);
    for (int form = 0; form < 4; form++) {
        int dense = 0, count = form < 2 ? 1 : 4;
        for (int drawn = 0; drawn < SAMPLES; drawn += count) {
            draw(form % 2 == 0 ? "SRANDMEMBER" : "SPOP", count, &one);
            trio_check(one.distinct == count, "the draw has its count");
            for (int i = 0; i < one.count; i++)
                dense += is_dense[one.member[i]];
        }
        trio_check(abs(dense - SAMPLES * 2 / 3) < 32, "each member has the same chance");
    }
}

// redis_random-7. The members are in a thousandth of the places, so almost every window is empty.
static void uneven_places_end(void)
{
    enum { COUNT = 200 };
    for (int i = 0, added = 0; added < COUNT; i++) {
        char name[GR_DECIMAL_BYTES];
        if (gr_place_of(gr_bytes(name, gr_decimal(i, name))) < GR_PLACES / 1000)
            added += strcmp(trio_ask(A, "SADD s %d", i), "1") == 0;
    }
    static const char *const commands[] = {
        "SRANDMEMBER s 1", "SRANDMEMBER s 2", "SPOP s 1", "SPOP s 2"};
    for (size_t i = 0; i < GR_COUNT(commands); i++) {
        const char *reply = trio_ask(B, "%s", commands[i]);
        trio_check(
            reply[0] == '[' && reply[1] != ']' && (strchr(reply, ' ') != NULL) == (i % 2 == 1),
            "the draw has its count");
    }
    trio_everywhere("SCARD s", "197");
}

int main(void)
{
    static const struct trio_story story[] = {
        {"draws are independent", draws_are_independent, 2, {0}},
        {"draws from a paged key are independent", paged_draws_are_independent, 2, {0}},
        {"every count is met", every_count_is_met, 2, {0}},
        {"chances are equal", chances_are_equal, 1, {0}},
        {"draws end although the places are uneven", uneven_places_end, 2, {0}},
        {"repetitions follow the size", repetitions_follow_the_size, 2, {0}},
    };
    return trio_tell(story, GR_COUNT(story));
}
