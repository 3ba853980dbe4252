// A proof of a later cluster secret is valid only for its secret, connection and direction.
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "test/hooks.h"
#include "wire/peer/handshake.h"

static const struct gr_secret second = {2, "second"};

// Completes a handshake. `nonce` is the dialler's.
static void shake_hands(struct gr_handshake ends[2], const char *nonce)
{
    static const struct gr_secrets secrets = {1, {{GR_SECRET_FIRST, "first"}}};
    struct gr_writer in[2];
    for (int i = 0; i < 2; i++) {
        struct gr_handshake_identity self = {.secrets = &secrets,
            .partitions = 64,
            .name = {(char)('a' + i)},
            .frame_version_min = 7,
            .frame_version_max = 7};
        gr_handshake_init(
            &ends[i], &self, i == 0, (const uint8_t *)(i == 0 ? nonce : "nonce of acceptor"));
        gr_writer_init(&in[i], 4096);
    }
    for (int turn = 0; turn < 6; turn++) {
        int i = turn % 2;
        size_t consumed = 0;
        assert_int_not_equal(
            gr_handshake_feed(&ends[i], gr_writer_bytes(&in[i]), &consumed, &in[1 - i]),
            GR_HANDSHAKE_REFUSED);
        gr_writer_consume(&in[i], consumed);
    }
    for (int i = 0; i < 2; i++) {
        assert_int_equal(ends[i].state, GR_HANDSHAKE_DONE);
        gr_writer_deinit(&in[i]);
    }
}

static bool is_accepted(const struct gr_handshake *sender, const struct gr_handshake *receiver,
    const struct gr_secret *receivers_secret, const char *receivers_binding)
{
    uint8_t sent[GR_RENEWAL_BYTES], expected[GR_RENEWAL_BYTES];
    gr_handshake_renewal(sender, &second, gr_bytes_text("binding"), true, sent);
    gr_handshake_renewal(
        receiver, receivers_secret, gr_bytes_text(receivers_binding), false, expected);
    return memcmp(sent, expected, sizeof sent) == 0;
}

static void test_renewal(void **state)
{
    (void)state;
    const struct gr_secret typo = {2, "secnod"}, third = {3, "second"};
    struct gr_handshake link[2], other[2];
    shake_hands(link, "nonce of dialler");
    shake_hands(other, "a different nonce");
    for (int side = 0; side < 2; side++) {
        const struct gr_handshake *sender = &link[side], *receiver = &link[1 - side];
        assert_true(is_accepted(sender, receiver, &second, "binding"));
        assert_false(is_accepted(sender, receiver, &typo, "binding"));
        assert_false(is_accepted(sender, receiver, &third, "binding"));
        assert_false(is_accepted(sender, receiver, &second, "another binding"));
        assert_false(is_accepted(sender, sender, &second, "binding"));
        assert_false(is_accepted(sender, &other[1 - side], &second, "binding"));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_renewal)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
