// Tests when the members that pages have missed make a backup incomplete (absent-2).
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "bin/backup/transfer.h"

static const struct gr_target target = {.w = 2};

static void add_page(struct gr_absent *absent, const char *member, bool is_skipped)
{
    const struct gr_reply name = {.text = gr_bytes_text(member)};
    gr_absent_add_page(absent, &target, &(struct gr_reply){.value = &name, .count = 1},
        &(struct gr_reply){.value = &name, .count = is_skipped});
}

static void test_skipped_and_then_down(void ** /*state*/)
{
    struct gr_absent absent = {0};
    add_page(&absent, "n3", true);
    add_page(&absent, "n1", false);
    assert_null(gr_absent_too_many(&absent, &target));
    gr_arena_deinit(&absent.arena);
}

static void test_down_and_then_skipped(void ** /*state*/)
{
    struct gr_absent absent = {0};
    add_page(&absent, "n1", false);
    add_page(&absent, "n1", true);
    assert_null(gr_absent_too_many(&absent, &target));
    add_page(&absent, "n3", true);
    assert_string_equal(gr_absent_too_many(&absent, &target),
        "W is 2, and these members were down, slow, unreachable or damaged: n1 n3");
    gr_arena_deinit(&absent.arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_skipped_and_then_down),
        cmocka_unit_test(test_down_and_then_skipped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
