// A connection to Gramme or Redis that can have many commands in flight.
#ifndef GR_BIN_BACKUP_PIPE_H
#define GR_BIN_BACKUP_PIPE_H

#include "client/inside.h"

// After a failure it is disconnected, and gramme_error(pipe->client) says why.
struct gr_pipe {
    struct gramme *client;
    struct gr_writer out, in;
    size_t taken;     // of `in`
    const char *name; // that each new connection gives itself; borrowed; may be NULL
};

// It owns the client from now on.
void gr_pipe_init(struct gr_pipe *pipe, struct gramme *client);
void gr_pipe_deinit(struct gr_pipe *pipe); // a zeroed one is allowed
// Connects and logs in, unless it is connected and idle.
bool gr_pipe_connect(struct gr_pipe *pipe);
void gr_pipe_disconnect(struct gr_pipe *pipe);

void gr_pipe_add(struct gr_pipe *pipe, const struct gr_bytes *word, size_t count);
#define GR_WORD(text) gr_bytes_text(text)
// The last two arguments of gr_pipe_add and its like.
#define GR_WORDS(...)                                                                              \
    (const struct gr_bytes[]){__VA_ARGS__},                                                        \
        sizeof((const struct gr_bytes[]){__VA_ARGS__}) / sizeof(struct gr_bytes)
bool gr_pipe_flush(struct gr_pipe *pipe);
// The next reply, which may be an error. It is valid until the next one is read. NULL: a failure.
const struct gr_reply *gr_pipe_reply(struct gr_pipe *pipe);
// One command and its reply. NULL also for an error reply, which leaves it connected.
const struct gr_reply *gr_pipe_call(
    struct gr_pipe *pipe, const struct gr_bytes *word, size_t count);

static inline bool gr_pipe_is_connected(const struct gr_pipe *pipe)
{
    return pipe->client->fd >= 0;
}

// For streams that are not replies. The caller adds what it has used to `taken`.
static inline struct gr_bytes gr_pipe_input(const struct gr_pipe *pipe)
{
    return pipe->in.size == 0 ? gr_bytes(NULL, 0)
                              : gr_bytes(pipe->in.data + pipe->taken, pipe->in.size - pipe->taken);
}
// True: more input has arrived. With `waits`, false is a failure.
bool gr_pipe_receive(struct gr_pipe *pipe, bool waits);

#endif
