// Tests of spelling suggestions (guess.h).
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/base.h"
#include "base/guess.h"

static const char *meant(const char *word)
{
    static const char *const names[] = {
        "get", "put", "del", "keys", "status", "cache", "header_cache", "exchange_interval"};
    struct gr_guess guess = gr_guess(word);
    for (size_t i = 0; i < GR_COUNT(names); i++)
        gr_guess_name(&guess, names[i]);
    return guess.name == NULL ? "" : guess.name;
}

static void test_slips(void **state)
{
    (void)state;
    static const char *const pairs[][2] = {{"statsu", "status"}, {"satus", "status"},
        {"statuss", "status"}, {"staxus", "status"}, {"got", "get"}, {"gte", "get"},
        {"cashe", "cache"}, {"cash", "cache"}, {"headercache", "header_cache"},
        {"exchange_intreval", "exchange_interval"}, {"key", "keys"}, {"status", "status"}};
    for (size_t i = 0; i < GR_COUNT(pairs); i++)
        assert_string_equal(meant(pairs[i][0]), pairs[i][1]);
}

static void test_other_words(void **state)
{
    (void)state;
    static const char *const words[] = {"", "x", "foo", "stop", "staaaaus", "cluster",
        "a word that is longer than any of the names that there may be, and more"};
    for (size_t i = 0; i < GR_COUNT(words); i++)
        assert_string_equal(meant(words[i]), "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_slips),
        cmocka_unit_test(test_other_words),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
