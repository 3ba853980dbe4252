// Tests key updates on TLS connections, the contents of a join response, and password hashing.
#include <argon2.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "shell/security/password.h"
#include "test/fuzz/tunnel.h"
#include "test/hooks.h"
#include "wire/peer/join.h"

static void count_key_updates(
    int sent, int version, int type, const void *message, size_t size, SSL *ssl, void *count)
{
    (void)version, (void)ssl;
    if (!sent && type == SSL3_RT_HANDSHAKE && size > 0 &&
        *(const uint8_t *)message == SSL3_MT_KEY_UPDATE)
        ++*(int *)count;
}

static void test_key_update(void **state)
{
    (void)state;
    static const uint8_t two_records[SSL3_RT_MAX_PLAIN_LENGTH + 1];
    static const int expected[] = {0, 0, 1, 1};
    struct tunnel tunnel = tunnel_open(4);
    int updates = 0;
    SSL_set_msg_callback(tunnel.node->ssl, count_key_updates);
    SSL_set_msg_callback_arg(tunnel.node->ssl, &updates);
    tunnel.stranger->records = GR_TLS_KEY_RECORDS - 4;
    for (size_t i = 0; i < GR_COUNT(expected); i++) {
        struct gr_writer received;
        gr_writer_init(&received, GR_TLS_PIECE_BYTES);
        assert_true(gr_tls_write(tunnel.stranger, gr_bytes(two_records, sizeof two_records)));
        tunnel_pass(tunnel.stranger, tunnel.node, 4096, &received);
        assert_int_equal(received.size, sizeof two_records);
        assert_int_equal(updates, expected[i]);
        gr_writer_deinit(&received);
    }
    gr_tls_free(tunnel.stranger);
    gr_tls_free(tunnel.node);
}

static void test_join_takes_only_users_and_the_ca(void **state)
{
    (void)state;
    static const uint8_t secret[GR_MAC_SECRET_BYTES] = {1};
    const struct gr_join_key key = {secret, {0}};
    for (int kind = 1; kind <= GR_FACT_KIND_MAX; kind++) {
        struct gr_facts facts = {0};
        struct gr_writer answer;
        struct gr_bytes file;
        char reason[GR_JOIN_REASON_BYTES];
        gr_writer_init(&answer, 4096);
        gr_join_welcome(&answer, &key, gr_bytes_text("file"), &facts);
        answer.data[answer.size - 1] = (uint8_t)kind; // in place of the end of the list
        gr_write_u64(&answer, 0);
        gr_write_u64(&answer, 1);
        gr_write_block(&answer, gr_bytes_text("value"));
        gr_write_u8(&answer, 0);
        assert_int_equal(gr_join_read_answer(gr_writer_bytes(&answer), &key, &file, &facts, reason),
            kind == GR_FACT_USER || kind == GR_FACT_AUTHORITY || kind == GR_FACT_CATALOG);
        gr_facts_deinit(&facts);
        gr_writer_deinit(&answer);
    }
}

static long resident_bytes(void)
{
    char line[128];
    char *resident = NULL;
    FILE *file = fopen("/proc/self/statm", "r");
    assert_non_null(file);
    assert_non_null(fgets(line, sizeof line, file));
    assert_int_equal(fclose(file), 0);
    assert_true(strtol(line, &resident, 10) > 0);
    return strtol(resident, NULL, 10) * sysconf(_SC_PAGESIZE);
}

static void test_password_hash_returns_its_memory(void **state)
{
    (void)state;
    const struct gr_digest salt = {{1}};
    const struct gr_digest digest = {{2}};
    struct gr_digest hash;
    struct gr_digest stored;
    long before = resident_bytes();
    for (int i = 0; i < 3; i++)
        hash = gr_password_hash(&salt, &digest);
    assert_true(resident_bytes() - before < 8 << 20);
    // The parameters of the hashes that release 0.2.0 stored.
    assert_int_equal(argon2id_hash_raw(2, 19 << 10, 1, &digest, sizeof digest, &salt, sizeof salt,
                         &stored, sizeof stored),
        ARGON2_OK);
    assert_memory_equal(&hash, &stored, sizeof hash);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_key_update),
        cmocka_unit_test(test_join_takes_only_users_and_the_ca),
        cmocka_unit_test(test_password_hash_returns_its_memory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
