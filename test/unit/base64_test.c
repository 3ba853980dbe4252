// Base64 in both alphabets.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "wire/base64.h"

static void check_text(
    void (*write)(struct gr_writer *, struct gr_bytes), const char *bytes, const char *text)
{
    struct gr_writer out;
    gr_writer_init(&out, gr_bytes_text(text).size);
    write(&out, gr_bytes_text(bytes));
    assert_false(out.bad);
    assert_true(gr_bytes_equal(gr_writer_bytes(&out), gr_bytes_text(text)));
    gr_writer_deinit(&out);
}

static void writes_both_forms(void **state)
{
    (void)state;
    check_text(gr_base64_write, "\xfb\xff", "-_8");
    check_text(gr_base64_write, "foob", "Zm9vYg");
    check_text(gr_base64_write_standard, "\xfb\xff", "+/8=");
    check_text(gr_base64_write_standard, "foob", "Zm9vYg==");
}

static void reads_what_it_writes(void **state)
{
    (void)state;
    uint8_t bytes[2000];
    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)(i * 167 + i / 256);
    for (size_t size = 0; size <= sizeof bytes; size++) {
        struct gr_arena arena = {0};
        struct gr_writer text;
        gr_writer_init(&text, 2 * sizeof bytes);
        gr_base64_write(&text, gr_bytes(bytes, size));
        assert_true(
            gr_bytes_equal(gr_base64_read(&arena, gr_writer_bytes(&text)), gr_bytes(bytes, size)));
        gr_writer_deinit(&text);
        gr_arena_deinit(&arena);
    }
}

static void refuses_other_spellings(void **state)
{
    (void)state;
    static const char *const texts[] = {"Z", "Zm9vY", "Zh", "Zm9", "Zg==", "Zg=", "+/8", "Z=9v",
        " Zg", "Zm9v\n", "    Zm9v", "Zm9v    ", "Zm\x80v", "Zm*v"};
    struct gr_arena arena = {0};
    for (size_t i = 0; i < GR_COUNT(texts); i++)
        assert_int_equal(gr_base64_read(&arena, gr_bytes_text(texts[i])).size, 0);
    gr_arena_deinit(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(writes_both_forms),
        cmocka_unit_test(reads_what_it_writes),
        cmocka_unit_test(refuses_other_spellings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
