// Passes a request of the console to the `gramme demo` that started this node.
//
// The demo listens on the Unix socket of the setting demo_control. It reads one line, answers when
// the action is done, and closes the connection (bin/demo/demo_control.c).
//
// Owns: server->clients.demo_calls. Limits: one call for each connection; ANSWER_BYTES_MAX.
#include <stdio.h>

#include "shell/clients/clients.h"

enum { LINE_BYTES = 256, ANSWER_BYTES_MAX = 16 << 10 };

struct call {
    struct gr_list_node link; // first
    struct gr_server *server;
    uint64_t connection;
    gr_demo_done *done;
    uv_pipe_t pipe;
    uv_connect_t connect;
    char line[LINE_BYTES], answer[ANSWER_BYTES_MAX];
    size_t size;
};

// An answer without its last line tells the session that the demo has not answered.
static void on_closed(uv_handle_t *pipe)
{
    struct call *call = pipe->data;
    void *session = gr_clients_wake(call->server, call->connection);
    call->server->clients.shared.now = gr_machine_now();
    if (session != NULL)
        call->done(session, gr_bytes(call->answer, call->size));
    gr_hook_memory(call, 0);
}

static void end(struct call *call)
{
    if (!call->link.in)
        return;
    gr_list_remove(&call->server->clients.demo_calls, &call->link);
    uv_close((uv_handle_t *)&call->pipe, on_closed);
}

static void give_buffer(uv_handle_t *pipe, size_t wanted, uv_buf_t *ret)
{
    struct call *call = pipe->data;
    (void)wanted;
    *ret = uv_buf_init(call->answer + call->size, (unsigned)(sizeof call->answer - call->size));
}

static void on_read(uv_stream_t *pipe, ssize_t size, const uv_buf_t *buffer)
{
    struct call *call = pipe->data;
    (void)buffer;
    if (size < 0)
        end(call);
    else
        call->size += (size_t)size;
}

// One line always fits into the buffer of a new socket.
static void on_connected(uv_connect_t *connect, int status)
{
    struct call *call = connect->data;
    uv_buf_t line = uv_buf_init(call->line, (unsigned)strlen(call->line));
    if (status != 0 || uv_try_write(connect->handle, &line, 1) != (int)line.len ||
        uv_read_start(connect->handle, give_buffer, on_read) != 0)
        end(call);
}

void gr_demo_ask(struct gr_server *server, uint64_t id, const char *line, gr_demo_done *done)
{
    struct call *call = gr_hook_memory(NULL, sizeof *call);
    *call = (struct call){.server = server, .connection = id, .done = done};
    snprintf(call->line, sizeof call->line, "%s\n", line);
    gr_assert(uv_pipe_init(&server->loop, &call->pipe, 0) == 0);
    call->pipe.data = call->connect.data = call;
    gr_list_append(&server->clients.demo_calls, &call->link);
    uv_pipe_connect(&call->connect, &call->pipe,
        gr_config_text(server->config, GR_SETTING_DEMO_CONTROL), on_connected);
}

void gr_demo_close(struct gr_server *server)
{
    while (server->clients.demo_calls.first != NULL)
        end((struct call *)server->clients.demo_calls.first);
}
