// wire/peer/publish.h: the bytes of a PUBLISH frame, and what its decoder refuses.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "wire/peer/frame.h"

#define BYTES(literal) gr_bytes(literal, sizeof(literal) - 1)

static void frame_bytes(void **state)
{
    (void)state;
    const struct gr_publish publish = {300, {GR_PUBLICATION_SHARDED, BYTES("news"), BYTES("x\0y")}};
    struct gr_publish read;
    struct gr_writer out;
    struct gr_bytes body, contents;
    size_t used;
    gr_writer_init(&out, 64);
    gr_frame_publish(&out, 7, &publish);
    assert_int_equal(gr_frame_split(gr_writer_bytes(&out), 64, &body, &used), GR_OK);
    assert_true(gr_bytes_equal(body, BYTES("\7\376\254\2\2\4news\3x\0y")));
    assert_false(gr_frame_is_talk(body, 7, &contents));
    assert_true(gr_frame_is_publish(body, 7, &contents));
    assert_int_equal(gr_publish_decode(contents, &read), GR_OK);
    assert_true(read.number == 300 && read.publication.kind == GR_PUBLICATION_SHARDED);
    assert_true(gr_bytes_equal(read.publication.channel, BYTES("news")));
    assert_true(gr_bytes_equal(read.publication.payload, BYTES("x\0y")));
    gr_writer_deinit(&out);
}

static void frames_have_the_version_of_their_link(void **state)
{
    (void)state;
    struct gr_bytes contents;
    assert_true(gr_frame_is_publish(BYTES("\7\376\1\0"), 7, &contents));
    assert_true(gr_frame_is_publish(BYTES("\10\376\1\0"), 8, &contents));
    assert_false(gr_frame_is_publish(BYTES("\10\376\1\0"), 7, &contents));
}

static void malformed(void **state)
{
    (void)state;
    const struct gr_bytes wrong[] = {BYTES(""), BYTES("\1"), BYTES("\0\0"), BYTES("\1\0x"),
        BYTES("\1\3\0\0"), BYTES("\1\1\1c"), BYTES("\1\1\1c\2x"), BYTES("\1\1\1c\1xy")};
    struct gr_publish read = {.number = 7};
    for (size_t i = 0; i < GR_COUNT(wrong); i++)
        assert_int_equal(gr_publish_decode(wrong[i], &read), GR_ERR_MALFORMED);
    assert_int_equal(read.number, 7);
}

static enum gr_err decode_sizes(size_t channel, size_t payload)
{
    static uint8_t zeros[GR_PAYLOAD_BYTES_MAX + 1];
    struct gr_publish read;
    struct gr_writer out;
    gr_writer_init(&out, 2 * sizeof zeros);
    gr_write_bytes(&out, BYTES("\1\1"));
    gr_write_block(&out, gr_bytes(zeros, channel));
    gr_write_block(&out, gr_bytes(zeros, payload));
    enum gr_err err = gr_publish_decode(gr_writer_bytes(&out), &read);
    gr_writer_deinit(&out);
    return err;
}

static void limits(void **state)
{
    (void)state;
    assert_int_equal(decode_sizes(GR_CHANNEL_BYTES_MAX, GR_PAYLOAD_BYTES_MAX), GR_OK);
    assert_int_equal(decode_sizes(GR_CHANNEL_BYTES_MAX + 1, 0), GR_ERR_MALFORMED);
    assert_int_equal(decode_sizes(0, GR_PAYLOAD_BYTES_MAX + 1), GR_ERR_MALFORMED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(frame_bytes),
        cmocka_unit_test(frames_have_the_version_of_their_link),
        cmocka_unit_test(malformed),
        cmocka_unit_test(limits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
