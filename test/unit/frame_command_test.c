// wire/peer/frame_command.c: commands and results that a decoder must refuse. Each case differs in one
// field from a valid message. Round trips are in frame_test.c.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "test/hooks.h"
#include "test/unit/frame_command_parts.h"
#include "wire/peer/frame.h"

// Offsets in a body whose id, sequence and deadline take one byte each.
enum {
    FIELDS = 2 + 1 + 8 + 8 + 1 + 8 + 1,
    KIND = FIELDS + 4,      // behind the key
    BEHIND = KIND + 6,      // the quorums
    VERB = BEHIND + 10 + 1, // ticket, request id, timeout
};

// Decodes the message after it has set the body's byte `at`. 0: the body is unchanged.
static enum gr_err patched(const struct gr_message *m, size_t at, uint8_t value)
{
    struct gr_writer out;
    struct gr_arena arena = {0};
    struct gr_message back;
    gr_writer_init(&out, GR_FRAME_BYTES_MAX);
    gr_frame_encode(&out, GR_FRAME_VERSION, m);
    assert_false(out.bad);
    assert_true(GR_FRAME_HEAD_BYTES + at < out.size);
    if (at > 0)
        out.data[GR_FRAME_HEAD_BYTES + at] = value;
    struct gr_bytes body = gr_bytes(out.data + GR_FRAME_HEAD_BYTES, out.size - GR_FRAME_HEAD_BYTES);
    enum gr_err err = gr_frame_decode(body, GR_FRAME_VERSION, &arena, &back);
    gr_arena_deinit(&arena);
    gr_writer_deinit(&out);
    return err;
}

// `good` and `bad` are values of one byte of the message.
#define CHECK_BYTE(m, at, good, bad)                                                               \
    do {                                                                                           \
        assert_int_equal(patched(m, at, good), GR_OK);                                             \
        assert_int_equal(patched(m, at, bad), GR_ERR_MALFORMED);                                   \
    } while (0)

static struct gr_command valid(enum gr_command_kind kind)
{
    return (struct gr_command){.kind = kind,
        .request = {.key = gr_key_make(gr_bytes_text("b"), gr_bytes_text("k")), .r = 2, .w = 2},
        .transaction = 1};
}

static void test_command_fields(void **state)
{
    (void)state;
    struct gr_command command = valid(GR_COMMAND_RUN);
    const struct gr_message *m = &(struct gr_message){.type = GR_MSG_COMMAND, .command = &command};
    CHECK_BYTE(m, KIND, GR_COMMAND_RUN, GR_COMMAND_COMMIT + 1);
    for (size_t at = KIND + 1; at < BEHIND; at++)
        CHECK_BYTE(m, at, GR_REPLICAS_MAX, GR_REPLICAS_MAX + 1);
    CHECK_BYTE(m, KIND + 1, GR_QUORUM_LOCAL, 0);
    CHECK_BYTE(m, KIND + 3, GR_QUORUM_EACH, 0);
    CHECK_BYTE(m, VERB, GR_VERB_MARK, GR_VERB_LOCK);
    CHECK_BYTE(m, VERB + 1, 0x3e, 0x80);
    CHECK_BYTE(m, VERB + 4, GR_EXPIRE_XX_LT, GR_EXPIRE_XX_LT + 1);
    command = valid(GR_COMMAND_LOCK);
    CHECK_BYTE(m, BEHIND, 1, 0); // the transaction
    assert_int_equal(patched(m, BEHIND + 9, 0xfe), GR_OK);
    command = valid(GR_COMMAND_COMMIT);
    CHECK_BYTE(m, BEHIND, 1, 0);
    CHECK_BYTE(m, BEHIND + 11, 7, 8);
    struct gr_sibling sibling = {.dot = {{1, 1}, 1}};
    command.draft = (struct gr_record){.sibling = &sibling, .count = 1};
    assert_int_equal(patched(m, 0, 0), GR_OK);
    sibling.bare = true; // kept_value-3
    assert_int_equal(patched(m, 0, 0), GR_OK);
    command.mode = GR_MODE_STRICT;
    command.parts = 1;
    assert_int_equal(patched(m, 0, 0), GR_ERR_MALFORMED);
}

static void test_increments(void **state)
{
    (void)state;
    struct gr_command command = valid(GR_COMMAND_RUN);
    const struct gr_message *m = &(struct gr_message){.type = GR_MSG_COMMAND, .command = &command};
    command.request.verb = GR_VERB_ADD;
    command.request.add = GR_ADD_WHOLE;
    CHECK_BYTE(m, VERB + 2, GR_ADD_WHOLE, GR_ADD_NOTHING);
    CHECK_BYTE(m, VERB + 2, GR_ADD_DECIMAL, GR_ADD_TICKET);
    CHECK_BYTE(m, VERB + 2 + 16, 0, 0x7f); // the amount's highest byte
}

static void test_scope_fits_verb(void **state)
{
    (void)state;
    static const struct {
        enum gr_verb verb;
        uint8_t type;
        uint32_t names;
        bool all, values;
        enum gr_err err;
    } table[] = {
        {GR_VERB_INSERT, GR_TYPE_HASH, 2, false, true, GR_OK},
        {GR_VERB_INSERT, GR_TYPE_HASH, 2, false, false, GR_ERR_MALFORMED},
        {GR_VERB_INSERT, GR_TYPE_SET, 2, false, false, GR_OK},
        {GR_VERB_INSERT, GR_TYPE_SET, 2, false, true, GR_ERR_MALFORMED},
        {GR_VERB_INSERT, GR_TYPE_SET, 0, false, false, GR_ERR_MALFORMED},
        {GR_VERB_REMOVE, GR_TYPE_HASH, 1, false, false, GR_OK},
        {GR_VERB_REMOVE, GR_TYPE_HASH, 1, false, true, GR_ERR_MALFORMED},
        {GR_VERB_REMOVE, GR_TYPE_HASH, 0, true, false, GR_ERR_MALFORMED},
        {GR_VERB_ADD, GR_TYPE_HASH, 1, false, false, GR_OK},
        {GR_VERB_ADD, GR_TYPE_HASH, 2, false, false, GR_ERR_MALFORMED},
        {GR_VERB_ADD, GR_TYPE_SET, 1, false, false, GR_ERR_MALFORMED},
        {GR_VERB_POP, GR_TYPE_SET, 0, false, false, GR_ERR_MALFORMED}, // it needs a section
        {GR_VERB_INSERT, GR_TYPE_LIST, 1, false, true, GR_ERR_MALFORMED},
        {GR_VERB_INSERT, GR_TYPE_ZSET, 1, false, true, GR_OK},
        {GR_VERB_ADD, GR_TYPE_ZSET, 1, false, false, GR_OK},
        {GR_VERB_ADD, GR_TYPE_LIST, 1, false, false, GR_ERR_MALFORMED},
        {GR_VERB_POP, GR_TYPE_SET, 1, false, false, GR_ERR_MALFORMED},
        {GR_VERB_SET, GR_TYPE_HASH, 0, false, true, GR_ERR_MALFORMED},
        {GR_VERB_SET, GR_TYPE_HASH, 0, true, false, GR_ERR_MALFORMED},
    };
    static const struct gr_bytes values[2];
    struct gr_arena arena = {0};
    for (size_t i = 0; i < GR_COUNT(table); i++) {
        struct gr_command command = valid(GR_COMMAND_RUN);
        command.request.verb = table[i].verb;
        command.request.add = GR_ADD_WHOLE;
        command.request.scope = some_names(&arena, table[i].type, table[i].names);
        command.request.scope.all = table[i].all;
        command.request.values = table[i].values ? values : NULL;
        struct gr_message m = {.type = GR_MSG_COMMAND, .command = &command};
        assert_int_equal(patched(&m, 0, 0), table[i].err);
    }
    gr_arena_deinit(&arena);
}

// The flag announces a scope, and the scope is empty. A POP would then have no type.
static void test_empty_scope(void **state)
{
    (void)state;
    struct gr_command command = valid(GR_COMMAND_LOCK);
    const struct gr_message *m = &(struct gr_message){.type = GR_MSG_COMMAND, .command = &command};
    command.request.scope = GR_SCOPE_ALL;
    CHECK_BYTE(m, BEHIND + 10, GR_TYPE_NONE, GR_TYPE_END);
    command.kind = GR_COMMAND_RUN;
    command.request.verb = GR_VERB_POP;
    assert_int_equal(patched(m, VERB + 2, GR_TYPE_END), GR_ERR_MALFORMED);
}

static void test_result_fields(void **state)
{
    (void)state;
    struct gr_result result = {0};
    const struct gr_message *m = &(struct gr_message){.type = GR_MSG_RESULT, .result = &result};
    CHECK_BYTE(m, FIELDS, GR_OK, GR_ERR_BUSY);
    CHECK_BYTE(m, FIELDS + 1, GR_DONE, GR_REJECTED);
    CHECK_BYTE(m, FIELDS + 2, 11, 32);
    CHECK_BYTE(m, FIELDS + 21, 0, 100); // more items than bytes
    result = (struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_BUSY};
    CHECK_BYTE(m, FIELDS, GR_ERR_COUNT - 1, GR_ERR_COUNT);
    CHECK_BYTE(m, FIELDS + 1, GR_INDETERMINATE, GR_INDETERMINATE + 1);
    struct gr_sibling sibling = {.dot = {{1, 1}, 1}};
    struct gr_lock_grant grant = {.state = {.sibling = &sibling, .count = 1}};
    result.grant = &grant; // with an error
    assert_int_equal(patched(m, 0, 0), GR_ERR_MALFORMED);
    result = (struct gr_result){.grant = &grant};
    assert_int_equal(patched(m, 0, 0), GR_OK);
    sibling.bare = true;
    assert_int_equal(patched(m, 0, 0), GR_ERR_MALFORMED);
}

static void test_short_messages(void **state)
{
    (void)state;
    struct gr_message m = {.type = GR_MSG_ACKED, .acked.acks = 2};
    CHECK_BYTE(&m, FIELDS + 1, GR_REPLICAS_MAX, GR_REPLICAS_MAX + 1);
    CHECK_BYTE(&m, FIELDS + 2, 2, 3);
    m.type = GR_MSG_PING;
    CHECK_BYTE(&m, FIELDS, 1, 2);
    CHECK_BYTE(&m, 1, GR_MSG_PONG, GR_MSG_UNLOCK); // which has no fields
    m.type = GR_MSG_PONG;
    CHECK_BYTE(&m, FIELDS, 1, 2);
    assert_int_equal(gr_test_blocks(), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_command_fields),
        cmocka_unit_test(test_increments),
        cmocka_unit_test(test_scope_fits_verb),
        cmocka_unit_test(test_empty_scope),
        cmocka_unit_test(test_result_fields),
        cmocka_unit_test(test_short_messages),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
