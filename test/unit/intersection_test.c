// Tests of intersections and differences of sets of very different sizes, on three nodes.
#include "test/unit/large_keys.h"
#include "wire/resp.h"

enum { WORDS_MAX = 500 };

// The set has `count` multiples of `step`.
static void fill_set(const char *key, int count, int step)
{
    static char text[WORDS_MAX][GR_DECIMAL_BYTES + 1];
    struct gr_bytes word[2 + WORDS_MAX] = {gr_bytes_text("SADD"), gr_bytes_text(key)};
    for (int first = 0; first < count; first += WORDS_MAX) {
        int words = GR_MIN(count - first, (int)WORDS_MAX);
        for (int i = 0; i < words; i++)
            word[2 + i] = gr_bytes(text[i], gr_decimal((int64_t)(first + i) * step, text[i]));
        trio_check(trio_ask_raw(A, word, 2 + (size_t)words).data[0] == ':', "members are added");
    }
}

static void expect_count(const char *command, int count)
{
    char text[GR_DECIMAL_BYTES + 1];
    text[gr_decimal(count, text)] = 0;
    trio_expect(B, command, text);
}

// redis_set_inputs-1 to redis_set_inputs-3, on both sides of each threshold.
static void compare_sizes(void)
{
    static const int sizes[][2] = {
        {0, 600}, {3, 127}, {127, 128}, {32, 128}, {31, 128}, {129, 516}, {129, 517}, {1001, 4100}};
    for (size_t i = 0; i < GR_COUNT(sizes); i++) {
        int few = sizes[i][0], many = sizes[i][1], common = GR_MIN(few, (many + 6) / 7);
        fill_set("few", few, 7);
        fill_set("many", many, 1);
        expect_count("SINTERCARD 2 many few", common);
        expect_count("SINTERCARD 3 few many few", common);
        expect_count("SINTERSTORE to many few many", common);
        expect_count("SDIFFSTORE to few many missing", few - common);
        expect_count("SDIFFSTORE to many few", many - common);
        trio_check(trio_ask(A, "DEL few many to")[0] != '-', "the keys are deleted");
    }
}

static void compare_paged_sizes(void)
{
    for (int node = A; node < TRIO; node++)
        trio_config(node)->page_rows = 100;
    restart_all();
    compare_sizes();
}

static void replies_with_members(void)
{
    fill_set("many", 600, 1);
    trio_expect(A, "SADD few 7 x 42", "3");
    trio_everywhere("SINTER many few", "[42 7]");
    trio_everywhere("SDIFF few many", "[x]");
    trio_expect(A, "SET text v", "OK");
    trio_everywhere("SINTER missing many text", "-WRONGTYPE");
}

static void sees_its_own_block(void)
{
    fill_set("many", 600, 1);
    trio_expect(B, "MULTI", "OK");
    queue(B, "SADD few 1 2 x");
    queue(B, "SREM many 2");
    queue(B, "SADD many x");
    queue(B, "SINTER few many");
    trio_expect(B, "EXEC", "[3 1 1 [1 x]]");
}

int main(void)
{
    static const struct trio_story story[] = {
        {"sets of all sizes are combined", compare_sizes, 2, {0}},
        {"paged sets of all sizes are combined", compare_paged_sizes, 2, {0}},
        {"the reply has the members", replies_with_members, 2, {0}},
        {"an intersection sees its own block", sees_its_own_block, 2, {0}},
    };
    return trio_tell(story, GR_COUNT(story));
}
