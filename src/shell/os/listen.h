// A TCP listener on all addresses that a host name resolves to.
#ifndef GR_SHELL_LISTEN_H
#define GR_SHELL_LISTEN_H

#include <uv.h>

#include "shell/os/address.h"

// A zeroed one does not listen. Its handles are the loop's until they are closed.
struct gr_listener {
    uv_tcp_t tcp[GR_ADDRESSES_MAX];
    uint8_t count;
};

// Calls on_connection, whose handle has `data`. Of several addresses it is enough if this machine
// has one; one that it has and that cannot be had (another program listens there) is a failure.
// NULL, or why not in the system's words, and then ret_at is where. To be closed in any case.
const char *gr_listener_open(struct gr_listener *listener, uv_loop_t *loop,
    const struct gr_addresses *addresses, uv_connection_cb on_connection, void *data,
    char ret_at[GR_ADDRESS_TEXT_BYTES]);
// Nothing happens when it does not listen.
void gr_listener_close(struct gr_listener *listener);

#endif
