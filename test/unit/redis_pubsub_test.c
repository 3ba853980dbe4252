// Publish/subscribe in the sessions of one node: order, transactions, slow subscribers and limits.
// test/e2e/pubsub compares the replies with those of Redis.
#include <stdlib.h>

#include "test/unit/redis_parts.h"

#define MESSAGE(mark, text) mark "3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\n" text "\r\n"

// Another session, which has sent the command. Its reply is discarded.
static struct gr_redis *subscriber(const char *command, size_t output_max)
{
    static uint64_t id = 100;
    struct gr_redis *own = host.session;
    struct gr_redis *other = host_connect(
        &host, &(struct gr_redis_config){
                   .id = ++id, .address = "127.0.0.1:2000", .local = "", .output_max = output_max});
    say(command);
    gr_writer_clear(gr_redis_output(other));
    host.session = own;
    return other;
}

static void expect_at(struct gr_redis *other, const char *bytes)
{
    struct gr_redis *own = host.session;
    host.session = other;
    expect(bytes);
    host.session = own;
}

// The output contains that text, and is discarded.
static void expect_part(const char *text)
{
    struct gr_writer *output = gr_redis_output(host.session);
    assert_true(output->size > 0);
    assert_non_null(memmem(output->data, output->size, text, strlen(text)));
    gr_writer_clear(output);
}

// A message from another node. Returns the number of its receivers.
static uint32_t deliver(const char *channel, struct gr_bytes payload)
{
    return gr_pubsub_deliver(&host.shared.pubsub,
        &(struct gr_publication){GR_PUBLICATION_PLAIN, gr_bytes_text(channel), payload});
}

static void fail_commit(enum gr_outcome outcome, enum gr_err err)
{
    const struct gr_request *commit = host_take(&host);
    assert_int_equal(commit->op, GR_OP_COMMIT);
    gr_redis_result(host.session, &(struct gr_result){.ticket = commit->ticket,
                                      .op = commit->op,
                                      .outcome = outcome,
                                      .err = err,
                                      .aborted = true});
}

// Sends a command whose last argument has that many bytes. `head` is the RESP before that argument.
static void say_large(const char *head, size_t size)
{
    static const uint8_t zeros[GR_PAYLOAD_BYTES_MAX + 1];
    char line[32];
    snprintf(line, sizeof line, "$%zu\r\n", size);
    say(head);
    say(line);
    gr_redis_input(host.session, gr_bytes(zeros, size));
    say("\r\n");
}

// ---- order and transactions --------------------------------------------------------------------

static void publish_waits_for_earlier_writes(void **state)
{
    (void)state;
    struct gr_redis *other = subscriber("SUBSCRIBE c\r\n", 0);
    say("SET a 1\r\nSET b 1\r\nPUBLISH c 1\r\n");
    host_answer(&host, host_take(&host));
    assert_int_equal(host.broadcasts, 0);
    expect_at(other, "");
    host_answer_all(&host);
    expect("+OK\r\n+OK\r\n:1\r\n");
    expect_at(other, MESSAGE("*", "1"));
    assert_true(host.broadcasts == 1 && host.woken == 1);
    gr_redis_free(other);
}

static void restarted_transaction_publishes_once(void **state)
{
    (void)state;
    struct gr_redis *other = subscriber("SUBSCRIBE c\r\n", 0);
    ask("MULTI\r\nPUBLISH c 1\r\nSET a 1\r\nPUBLISH c 2",
        "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n");
    say("EXEC\r\n");
    host_answer(&host, host_take(&host));
    fail_commit(GR_REJECTED, GR_ERR_RESTART);
    gr_redis_timer(host.session);
    host_answer(&host, host_take(&host));
    assert_true(host_waiting(&host) == 1 && host.broadcasts == 0); // only the commit is left
    expect_at(other, "");
    host_answer_all(&host);
    expect("*3\r\n:1\r\n+OK\r\n:1\r\n");
    expect_at(other, MESSAGE("*", "1") MESSAGE("*", "2"));
    assert_int_equal(host.broadcasts, 2);
    gr_redis_free(other);
}

static void failed_transaction_publishes_nothing(void **state)
{
    (void)state;
    ask("MULTI\r\nSET a 1\r\nPUBLISH c 1", "+OK\r\n+QUEUED\r\n+QUEUED\r\n");
    say("EXEC\r\n");
    host_answer(&host, host_take(&host));
    fail_commit(GR_INDETERMINATE, GR_ERR_WRITE_QUORUM);
    expect_part("-INCOMPLETE ");
    ask("MULTI\r\nPUBLISH c 1\r\nDISCARD", "+OK\r\n+QUEUED\r\n+OK\r\n");
    ask("MULTI\r\nPING\r\nEXEC", "+OK\r\n+QUEUED\r\n*1\r\n+PONG\r\n");
    assert_int_equal(host.broadcasts, 0);
}

// deliver-2.
static void message_waits_for_the_reply_of_a_split_block(void **state)
{
    (void)state;
    say("HELLO 3\r\nSUBSCRIBE c\r\nMULTI\r\nPUBLISH c 1\r\nACL LOG RESET\r\nGET a\r\n");
    expect_part("+QUEUED");
    say("EXEC\r\n");
    assert_int_equal(deliver("c", gr_bytes_text("2")), 1);
    expect("*3\r\n:1\r\n+OK\r\n");
    host_answer_all(&host);
    expect("_\r\n" MESSAGE(">", "1") MESSAGE(">", "2"));
}

static void message_overtakes_a_pending_reply(void **state)
{
    (void)state;
    say("HELLO 3\r\nSUBSCRIBE c\r\nMGET a b\r\n");
    expect_part("subscribe");
    host_answer(&host, host_take(&host));
    assert_int_equal(deliver("c", gr_bytes_text("1")), 1);
    host_answer_all(&host);
    expect(MESSAGE(">", "1") "*2\r\n_\r\n_\r\n");
}

// ---- disconnection -----------------------------------------------------------------------------

static void loss_closes_subscribers_after_their_messages(void **state)
{
    (void)state;
    struct gr_redis *other = subscriber("SUBSCRIBE c\r\n", 0);
    assert_int_equal(deliver("c", gr_bytes_text("1")), 1);
    assert_int_equal(gr_pubsub_disconnect_all(&host.shared.pubsub), 1);
    assert_int_equal(deliver("c", gr_bytes_text("3")), 0);
    expect_at(other, MESSAGE("*", "1"));
    assert_true(gr_redis_closing(other) && !gr_redis_closing(host.session));
    gr_redis_free(other);
}

static void loss_ends_a_wait(void **state)
{
    (void)state;
    say("HELLO 3\r\nSUBSCRIBE c\r\nSET a 1\r\nWAIT 3 0\r\n");
    host_answer_all(&host);
    assert_int_equal(gr_pubsub_disconnect_all(&host.shared.pubsub), 1);
    assert_true(host.timer.ns == 1 && !gr_redis_closing(host.session));
    gr_redis_timer(host.session);
    assert_true(gr_redis_closing(host.session));
}

static void slow_subscriber_gets_nothing_after_a_lost_message(void **state)
{
    (void)state;
    static const uint8_t large[900];
    struct gr_redis *slow = subscriber("SUBSCRIBE c\r\n", 1000);
    struct gr_redis *fast = subscriber("PSUBSCRIBE *\r\n", 0);
    assert_int_equal(deliver("c", gr_bytes(large, sizeof large)), 2);
    size_t size = gr_redis_output(slow)->size;
    assert_int_equal(deliver("c", gr_bytes(large, sizeof large)), 1);
    assert_int_equal(deliver("c", gr_bytes(large, 0)), 1);
    assert_true(host.killed == 1 && gr_redis_output(slow)->size == size);
    assert_non_null(strstr(host.warning, "127.0.0.1:2000: connection closed: slow subscriber"));
    gr_redis_free(slow);
    gr_redis_free(fast);
}

// deliver-3. No subscriber reaches its own limit.
static void subscribers_together_are_bounded(void **state)
{
    (void)state;
    static const uint8_t payload[1000];
    struct gr_redis *slow[8], *fast = subscriber("SUBSCRIBE c\r\n", 0);
    host.shared.pubsub.backlog_max = 100000;
    for (size_t i = 0; i < GR_COUNT(slow); i++)
        slow[i] = subscriber("SUBSCRIBE c\r\n", 0);
    for (int round = 0; round < 200; round++) {
        size_t held = 0;
        (void)deliver("c", gr_bytes(payload, sizeof payload));
        assert_true(gr_redis_output(fast)->size > sizeof payload);
        gr_writer_clear(gr_redis_output(fast));
        for (size_t i = 0; i < GR_COUNT(slow); i++)
            held += gr_redis_closing(slow[i]) ? 0 : gr_redis_output(slow[i])->size;
        assert_true(held <= host.shared.pubsub.backlog_max);
    }
    assert_true(host.killed == GR_COUNT(slow) && !gr_redis_closing(fast));
    for (size_t i = 0; i < GR_COUNT(slow); i++)
        gr_redis_free(slow[i]);
    gr_redis_free(fast);
}

// ---- limits ------------------------------------------------------------------------------------

static void size_limits(void **state)
{
    (void)state;
    static const char publish[] = "*3\r\n$7\r\nPUBLISH\r\n$1\r\nc\r\n";
    say_large(publish, GR_PAYLOAD_BYTES_MAX);
    expect(":0\r\n");
    say_large(publish, GR_PAYLOAD_BYTES_MAX + 1);
    expect_part("-ERR message exceeds the limit of 1 MiB");
    say_large("*3\r\n$7\r\nPUBLISH\r\n", GR_CHANNEL_BYTES_MAX + 1);
    say("$1\r\nx\r\n");
    expect("-ERR channel name exceeds the limit of 4096 bytes\r\n");
    say_large("*3\r\n$10\r\nPSUBSCRIBE\r\n$1\r\nc\r\n", GR_CHANNEL_BYTES_MAX + 1);
    expect("-ERR pattern exceeds the limit of 4096 bytes\r\n");
    ask("PUBSUB NUMPAT", ":0\r\n"); // subscribe-3
    say("MULTI\r\n");
    for (int i = 0; i < 4; i++)
        say_large(publish, GR_PAYLOAD_BYTES_MAX);
    say("EXEC\r\n");
    expect_part(
        "*4\r\n:0\r\n:0\r\n:0\r\n-ERR the messages of this transaction exceed the limit of 4 MiB");
    assert_int_equal(host.broadcasts, 4);
}

// Subscribes to channels of the maximum length until that is refused. Returns their number.
static int fill(struct gr_redis *session, const char *refusal)
{
    static char line[GR_CHANNEL_BYTES_MAX + 16];
    struct gr_redis *own = host.session;
    int count = 0;
    host.session = session;
    for (;; count++) {
        snprintf(line, sizeof line, "SUBSCRIBE %0*d\r\n", GR_CHANNEL_BYTES_MAX, count);
        say(line);
        if (gr_redis_output(session)->data[0] == '-')
            break;
        gr_writer_clear(gr_redis_output(session));
    }
    expect_part(refusal);
    host.session = own;
    return count;
}

static void subscription_limits(void **state)
{
    (void)state;
    struct gr_redis *other[8];
    for (size_t i = 0; i < GR_COUNT(other); i++) {
        other[i] = subscriber("PING\r\n", 0);
        assert_int_equal(fill(other[i], "this connection would exceed the limit of 32 MiB"), 7810);
    }
    assert_int_equal(fill(host.session, "this node would exceed the limit of 256 MiB"), 4);
    for (size_t i = 0; i < GR_COUNT(other); i++)
        gr_redis_free(other[i]);
    assert_int_equal(fill(host.session, "this connection would exceed the limit of 32 MiB"), 7810);
}

// counts-1, counts-2. Each peer reports back what it is sent, so it doubles this node's counts.
static void peers_converge_at_any_pace(void **state)
{
    (void)state;
    enum { PEERS = 3, TOPICS = 5, STEPS = 4000 };
    struct gr_pubsub *pubsub = &host.shared.pubsub;
    struct gr_pubsub_peer peers[PEERS] = {0};
    struct gr_redis *sessions[2 * TOPICS] = {0};
    unsigned short seed[3] = {1};
    char text[32], reply[16];
    int checks = 0;
    pubsub->remote_max = 4096;
    for (int step = 0; step < STEPS; step++) {
        struct gr_pubsub_peer *peer = &peers[nrand48(seed) % PEERS];
        long action = nrand48(seed) % 32, at = nrand48(seed) % (long)GR_COUNT(sessions);
        snprintf(text, sizeof text, "SUBSCRIBE c%ld\r\n", at % TOPICS);
        if (action == 0) {
            (peer->link.in ? gr_pubsub_remove_peer : gr_pubsub_add_peer)(pubsub, peer);
        } else if (action < 8 && sessions[at] == NULL) {
            sessions[at] = subscriber(text, 0);
        } else if (action < 8) {
            gr_redis_free(sessions[at]);
            sessions[at] = NULL;
        } else if (peer->next != NULL) {
            struct gr_topic_count count = gr_pubsub_next_count(peer);
            assert_true(gr_pubsub_take_count(pubsub, peer, &count));
            gr_pubsub_count_sent(pubsub, peer);
        }
        for (int i = 0; i < TOPICS && !gr_pubsub_has_unsent(pubsub); i++) {
            unsigned local = (sessions[i] != NULL) + (sessions[i + TOPICS] != NULL);
            snprintf(text, sizeof text, "PUBLISH c%d 1", i);
            snprintf(reply, sizeof reply, ":%u\r\n", local * (1 + pubsub->peers.count));
            ask(text, reply);
            checks += pubsub->peers.count > 1;
        }
    }
    assert_true(checks > 100);
    for (size_t i = 0; i < GR_COUNT(sessions); i++)
        if (sessions[i] != NULL)
            gr_redis_free(sessions[i]);
    for (int i = 0; i < PEERS; i++)
        gr_pubsub_remove_peer(pubsub, &peers[i]);
    assert_int_equal(pubsub->by_name.count + pubsub->changes.count + pubsub->remote_bytes, 0);
}

static void remote_counts_are_bounded(void **state)
{
    (void)state;
    struct gr_pubsub *pubsub = &host.shared.pubsub;
    struct gr_pubsub_peer peer = {0};
    struct gr_topic_count a = {GR_TOPIC_CHANNEL, gr_bytes_text("a"), 1},
                          b = {GR_TOPIC_CHANNEL, gr_bytes_text("b"), 1};
    pubsub->remote_max = 300;
    gr_pubsub_add_peer(pubsub, &peer);
    assert_true(gr_pubsub_take_count(pubsub, &peer, &a));
    assert_false(gr_pubsub_take_count(pubsub, &peer, &b));
    a.count = 0;
    assert_true(gr_pubsub_take_count(pubsub, &peer, &a) && gr_pubsub_take_count(pubsub, &peer, &b));
    ask("PUBSUB CHANNELS", "*1\r\n$1\r\nb\r\n");
    gr_pubsub_remove_peer(pubsub, &peer);
}

static void loading(void **state)
{
    (void)state;
    host.loading = true;
    ask("SUBSCRIBE c", "-LOADING the node is not ready to serve requests yet\r\n");
    ask("PUBLISH c 1", "-LOADING the node is not ready to serve requests yet\r\n");
    ask("PUBSUB NUMSUB c", "*2\r\n$1\r\nc\r\n:0\r\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        REDIS_TEST(publish_waits_for_earlier_writes),
        REDIS_TEST(restarted_transaction_publishes_once),
        REDIS_TEST(failed_transaction_publishes_nothing),
        REDIS_TEST(message_waits_for_the_reply_of_a_split_block),
        REDIS_TEST(message_overtakes_a_pending_reply),
        REDIS_TEST(loss_closes_subscribers_after_their_messages),
        REDIS_TEST(loss_ends_a_wait),
        REDIS_TEST(slow_subscriber_gets_nothing_after_a_lost_message),
        REDIS_TEST(subscribers_together_are_bounded),
        REDIS_TEST(size_limits),
        REDIS_TEST(subscription_limits),
        REDIS_TEST(peers_converge_at_any_pace),
        REDIS_TEST(remote_counts_are_bounded),
        REDIS_TEST(loading),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
