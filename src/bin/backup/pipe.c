// Pipelined commands over a connection of the client library, which provides TLS and the login.
#include "bin/backup/pipe.h"

#include <errno.h>

#include "wire/resp.h"

void gr_pipe_init(struct gr_pipe *pipe, struct gramme *client)
{
    *pipe = (struct gr_pipe){.client = client};
    gr_writer_init(&pipe->out, (size_t)2 * GR_CLIENT_BYTES_MAX);
    gr_writer_init(&pipe->in, GR_CLIENT_BYTES_MAX);
}

void gr_pipe_deinit(struct gr_pipe *pipe)
{
    gramme_close(pipe->client);
    gr_writer_deinit(&pipe->out);
    gr_writer_deinit(&pipe->in);
    pipe->client = NULL;
}

void gr_pipe_disconnect(struct gr_pipe *pipe)
{
    gr_client_disconnect(pipe->client);
    gr_writer_clear(&pipe->out);
    gr_writer_clear(&pipe->in);
    pipe->taken = 0;
}

static bool fail(struct gr_pipe *pipe, int error)
{
    const struct gr_tls *tls = pipe->client->tls;
    const char *why = error == 0 ? "closed by the server" : strerror(error);
    (void)gr_client_fail(pipe->client, GRAMME_REJECTED, "LOST", "the connection to %s was lost: %s",
        pipe->client->address, tls != NULL && tls->error[0] != 0 ? tls->error : why);
    gr_pipe_disconnect(pipe);
    return false;
}

static const struct gr_reply *take_answer(struct gr_pipe *pipe)
{
    const struct gr_reply *reply = gr_pipe_flush(pipe) ? gr_pipe_reply(pipe) : NULL;
    return reply == NULL || reply->type == GR_REPLY_ERROR ? NULL : reply;
}

bool gr_pipe_connect(struct gr_pipe *pipe)
{
    if (gr_client_is_alive(pipe->client))
        return true;
    gr_pipe_disconnect(pipe);
    if (gr_client_connect(pipe->client) != GRAMME_OK)
        return false;
    gr_write_bytes(&pipe->out, gr_writer_bytes(&pipe->client->login));
    if (pipe->out.size > 0 && take_answer(pipe) == NULL)
        gr_pipe_disconnect(pipe);
    if (gr_pipe_is_connected(pipe) &&
        pipe->name != NULL) { // unlike CLIENT, HELLO needs no permission
        gr_pipe_add(pipe,
            GR_WORDS(GR_WORD("HELLO"), GR_WORD("2"), GR_WORD("SETNAME"), GR_WORD(pipe->name)));
        (void)take_answer(pipe); // the next command reports a missing login
    }
    return gr_pipe_is_connected(pipe);
}

void gr_pipe_add(struct gr_pipe *pipe, const struct gr_bytes *word, size_t count)
{
    struct gr_resp resp = {&pipe->out, false};
    gr_resp_array(&resp, count);
    for (size_t i = 0; i < count; i++)
        gr_resp_bulk(&resp, word[i]);
    gr_assert(!pipe->out.bad);
}

bool gr_pipe_flush(struct gr_pipe *pipe)
{
    bool is_connected = gr_pipe_is_connected(pipe);
    int error = is_connected ? gr_client_send(pipe->client, gr_writer_bytes(&pipe->out)) : 0;
    gr_writer_clear(&pipe->out);
    return error == 0 ? is_connected : fail(pipe, error);
}

bool gr_pipe_receive(struct gr_pipe *pipe, bool waits)
{
    if (!gr_pipe_is_connected(pipe))
        return false;
    if (pipe->taken > 0)
        gr_writer_consume(&pipe->in, pipe->taken);
    pipe->taken = 0;
    uint8_t *room = gr_writer_reserve(&pipe->in, GR_CLIENT_PIECE_BYTES);
    if (room == NULL)
        return fail(pipe, EMSGSIZE);
    ssize_t size = gr_client_receive(pipe->client, room, waits ? pipe->client->timeout_ms : 0);
    if (size > 0)
        pipe->in.size += (size_t)size;
    else if (waits || size != -ETIMEDOUT)
        return fail(pipe, (int)-size);
    return size > 0;
}

const struct gr_reply *gr_pipe_reply(struct gr_pipe *pipe)
{
    struct gramme *client = pipe->client;
    const struct gr_reply *reply = NULL;
    enum gr_reply_parsed parsed = GR_REPLY_MORE;
    gr_arena_clear(&client->arena);
    while (parsed == GR_REPLY_MORE) {
        size_t used = 0;
        if (gr_pipe_input(pipe).size == 0 && !gr_pipe_receive(pipe, true))
            return NULL;
        parsed = gr_reply_parse(&client->parser, gr_pipe_input(pipe), &used, &reply);
        pipe->taken += used;
    }
    if (parsed == GR_REPLY_BROKEN) {
        (void)gr_client_fail(client, GRAMME_REJECTED, "PROTOCOL",
            "%s sent an invalid Redis protocol reply: %s", client->address, client->parser.error);
        gr_pipe_disconnect(pipe);
        return NULL;
    }
    if (reply->type == GR_REPLY_ERROR)
        (void)gr_client_fail_with(client, reply->text);
    return reply;
}

const struct gr_reply *gr_pipe_call(struct gr_pipe *pipe, const struct gr_bytes *word, size_t count)
{
    if (!gr_pipe_connect(pipe))
        return NULL;
    gr_pipe_add(pipe, word, count);
    return take_answer(pipe);
}
