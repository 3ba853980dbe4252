// A load generator socket, with or without TLS. Return values follow send(2) and recv(2).
#ifndef GR_BENCH_SOCKET_H
#define GR_BENCH_SOCKET_H

#include <netinet/in.h>
#include <openssl/types.h>

#include "base/base.h"

struct gr_socket {
    int fd;
    SSL *ssl; // NULL: plain text
};

// Connected, and not blocking from then on. `ca`: a file of PEM, or NULL for plain text. False, having said why.
bool gr_socket_open(struct gr_socket *ret, const struct sockaddr_in *address, const char *ca);
void gr_socket_close(struct gr_socket *socket);
ssize_t gr_socket_send(const struct gr_socket *socket, const void *data, size_t size);
// With TLS, what does not fit comes with the next bytes.
ssize_t gr_socket_receive(const struct gr_socket *socket, void *to, size_t room);

#endif
