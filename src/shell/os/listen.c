// Listens on all addresses that a host name resolves to; see listen.h.
#include "shell/os/listen.h"

enum { BACKLOG = 128 };

// 0, or the system's number. The handle is open in any case.
static int listen_at(
    uv_loop_t *loop, uv_tcp_t *tcp, const struct sockaddr *address, uv_connection_cb on_connection)
{
    gr_assert(uv_tcp_init(loop, tcp) == 0);
    int failed = uv_tcp_bind(tcp, address, 0);
    return failed != 0 ? failed : uv_listen((uv_stream_t *)tcp, BACKLOG, on_connection);
}

// A name may stand for addresses of other machines too, or for one of a protocol that is off here.
static bool is_elsewhere(int failed)
{
    return failed == UV_EADDRNOTAVAIL || failed == UV_EAFNOSUPPORT;
}

const char *gr_listener_open(struct gr_listener *listener, uv_loop_t *loop,
    const struct gr_addresses *addresses, uv_connection_cb on_connection, void *data,
    char ret_at[GR_ADDRESS_TEXT_BYTES])
{
    int failed = 0;
    bool any = false;
    for (uint8_t i = 0; i < addresses->count; i++) {
        const struct sockaddr *address = (const struct sockaddr *)&addresses->at[i];
        uv_tcp_t *tcp = &listener->tcp[listener->count++];
        int now = listen_at(loop, tcp, address, on_connection);
        tcp->data = data;
        any |= now == 0;
        if (now == 0 || (failed != 0 && is_elsewhere(now)))
            continue;
        failed = now;
        gr_address_format(address, ret_at);
        if (!is_elsewhere(now))
            return uv_strerror(now);
    }
    return any ? NULL : uv_strerror(failed);
}

void gr_listener_close(struct gr_listener *listener)
{
    while (listener->count > 0)
        uv_close((uv_handle_t *)&listener->tcp[--listener->count], NULL);
}
