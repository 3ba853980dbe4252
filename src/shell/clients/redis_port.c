// A connection of the Redis port. Its session is the command session itself.
#include "shell/clients/clients.h"

const char *gr_refusal_text(enum gr_refusal why)
{
    static const char *const text[] = {
        [GR_REFUSAL_FULL] = "ERR max number of clients reached", // clients know Redis' words
        [GR_REFUSAL_NO_LOGIN] = "NOAUTH Authentication required within 10 seconds.",
        [GR_REFUSAL_NO_TLS] = "ERR TLS is not configured on this node; see `gramme help tls init`",
        [GR_REFUSAL_PLAINTEXT] =
            ("DENIED plaintext connections are refused; connect with TLS, for example with "
             "`redis-cli --tls --cacert ca.pem` or a rediss:// URL"),
    };
    return text[why];
}

static void *open_session(
    struct gr_server *server, struct gr_redis *commands, bool loopback, bool is_spare)
{
    (void)server;
    (void)loopback;
    (void)is_spare;
    return commands;
}

static void free_session(void *session)
{
    gr_redis_free(session);
}

static void input(void *session, struct gr_bytes bytes)
{
    gr_redis_input(session, bytes);
}

static void input_end(void *session)
{
    gr_redis_input_end(session);
}

static void result(void *session, const struct gr_result *of_request)
{
    gr_redis_result(session, of_request);
}

static struct gr_writer *output(void *session)
{
    return gr_redis_output(session);
}

static void flushed(void *session)
{
    gr_redis_flushed(session);
}

static void write_refusal(struct gr_writer *to, enum gr_refusal why)
{
    gr_resp_error(&(struct gr_resp){.to = to}, gr_bytes_text(gr_refusal_text(why)));
}

static void send_away(void *session, enum gr_refusal why)
{
    gr_redis_send_away(session, gr_refusal_text(why));
}

static struct gr_session_state state(const void *session)
{
    return (struct gr_session_state){.wants_input = gr_redis_wants_input(session),
        .awaits_reader = gr_redis_awaits_reader(session),
        .awaits_input = gr_redis_awaits_input(session),
        .closing = gr_redis_closing(session),
        .unread = gr_redis_unread(session),
        .held = gr_redis_held(session)};
}

const struct gr_port gr_redis_port = {{"redis", free_session, input, input_end, result, output,
                                          flushed, write_refusal, send_away, state, NULL},
    open_session};
