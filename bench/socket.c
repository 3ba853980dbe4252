// The load generator's sockets; see socket.h.
#include "bench/socket.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

enum { CONNECT_S = 5 };

static bool shake_hands(struct gr_socket *socket, const char *ca)
{
    static SSL_CTX *context;
    if (context == NULL) {
        signal(SIGPIPE, SIG_IGN);
        context = SSL_CTX_new(TLS_client_method());
        if (context == NULL || !SSL_CTX_load_verify_file(context, ca) ||
            !SSL_CTX_set1_groups_list(context, "X25519"))
            return false;
        SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
        SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE);
        SSL_CTX_set_read_ahead(context, 1); // one system call for a record, as without
    }
    socket->ssl = SSL_new(context);
    bool done =
        socket->ssl != NULL && SSL_set_fd(socket->ssl, socket->fd) && SSL_connect(socket->ssl) == 1;
    errno = EPROTO;
    return done;
}

bool gr_socket_open(struct gr_socket *ret, const struct sockaddr_in *address, const char *ca)
{
    const struct timeval limit = {.tv_sec = CONNECT_S};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), on = 1;
    *ret = (struct gr_socket){.fd = fd};
    // The limits are forgotten once the socket no longer blocks.
    bool good = fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)) == 0 &&
                setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit)) == 0 &&
                setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) == 0 &&
                connect(fd, (const struct sockaddr *)address, sizeof(*address)) == 0 &&
                (ca == NULL || shake_hands(ret, ca)) && fcntl(fd, F_SETFL, O_NONBLOCK) == 0;
    if (!good)
        fprintf(stderr, "load: cannot connect to port %d: %s\n", ntohs(address->sin_port),
            strerror(errno));
    return good;
}

void gr_socket_close(struct gr_socket *socket)
{
    SSL_free(socket->ssl);
    close(socket->fd);
    *socket = (struct gr_socket){.fd = -1};
}

static ssize_t result_of(const struct gr_socket *socket, size_t size)
{
    errno = SSL_want_nothing(socket->ssl) || errno != EAGAIN ? EPIPE : EAGAIN;
    return size > 0 ? (ssize_t)size : -1;
}

ssize_t gr_socket_send(const struct gr_socket *socket, const void *data, size_t size)
{
    size_t sent = 0;
    if (socket->ssl == NULL)
        return send(socket->fd, data, size, MSG_NOSIGNAL);
    (void)SSL_write_ex(socket->ssl, data, size, &sent);
    return result_of(socket, sent);
}

ssize_t gr_socket_receive(const struct gr_socket *socket, void *to, size_t room)
{
    size_t size = 0, more;
    if (socket->ssl == NULL)
        return recv(socket->fd, to, room, 0);
    while ((size == 0 || SSL_has_pending(socket->ssl)) && size < room &&
           SSL_read_ex(socket->ssl, (char *)to + size, room - size, &more))
        size += more;
    return result_of(socket, size);
}
