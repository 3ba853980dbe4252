// Both endpoints of an in-memory TLS connection, for fuzzing what unauthenticated connections can reach.
#ifndef GR_TEST_FUZZ_TUNNEL_H
#define GR_TEST_FUZZ_TUNNEL_H

#include <openssl/ssl.h>

#include "wire/tls.h"

struct tunnel {
    struct gr_tls *stranger, *node;
};

static inline int tunnel_trusts(int good, X509_STORE_CTX *store)
{
    (void)good, (void)store;
    return 1;
}

// Both show a certificate, as peers do.
static inline SSL_CTX *tunnel_context(void)
{
    static SSL_CTX *context;
    if (context != NULL)
        return context;
    context = gr_tls_context();
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
    X509 *own = X509_new();
    gr_assert(X509_gmtime_adj(X509_getm_notBefore(own), 0) &&
              X509_gmtime_adj(X509_getm_notAfter(own), 0));
    gr_assert(X509_set_pubkey(own, key) && X509_sign(own, key, EVP_sha256()));
    gr_assert(SSL_CTX_use_cert_and_key(context, own, key, NULL, 1));
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, tunnel_trusts);
    X509_free(own);
    EVP_PKEY_free(key);
    return context;
}

// Bytes of the network arrive, so many at a time. What they say is appended to `said`.
static inline void tunnel_arrive(
    struct gr_tls *at, struct gr_bytes bytes, size_t piece, struct gr_writer *said)
{
    uint8_t plain[700];
    for (size_t done = 0; done < bytes.size && !at->ended; done += piece) {
        at->in = gr_bytes(bytes.data + done, GR_MIN(piece, bytes.size - done));
        while (gr_tls_has_more(at))
            gr_write_bytes(said, gr_bytes(plain, gr_tls_read(at, plain, sizeof plain)));
    }
}

static inline void tunnel_pass(
    struct gr_tls *from, struct gr_tls *to, size_t piece, struct gr_writer *said)
{
    tunnel_arrive(to, gr_writer_bytes(&from->out), piece, said);
    gr_writer_deinit(&from->out);
}

// After so many flights of the handshake, which has three.
static inline struct tunnel tunnel_open(int flights)
{
    struct tunnel tunnel = {
        gr_tls_new(tunnel_context(), true), gr_tls_new(tunnel_context(), false)};
    struct gr_writer none = {0};
    (void)gr_tls_read(tunnel.stranger, NULL, 0);
    for (int i = 0; i < flights; i++)
        tunnel_pass(i % 2 ? tunnel.node : tunnel.stranger, i % 2 ? tunnel.stranger : tunnel.node,
            4096, &none);
    gr_assert(tunnel.node->ready == (flights >= 3));
    gr_writer_deinit(&none);
    return tunnel;
}

// One that stays open from input to input: a handshake costs as much as a hundred of them.
static inline const struct tunnel *tunnel_kept(void)
{
    static struct tunnel tunnel;
    if (tunnel.node == NULL)
        tunnel = tunnel_open(4);
    return &tunnel;
}

// What the stranger sends, with TLS `on` or off, is appended to `heard` as the node reads it.
static inline void tunnel_send(bool on, struct gr_bytes bytes, struct gr_writer *heard)
{
    if (!on) {
        gr_write_bytes(heard, bytes);
        return;
    }
    const struct tunnel *tunnel = tunnel_kept();
    gr_assert(gr_tls_write(tunnel->stranger, bytes));
    tunnel_pass(tunnel->stranger, tunnel->node, bytes.size / 2 + 9, heard);
}

static inline void tunnel_assert_printable(const char *text)
{
    for (; *text != 0; text++)
        gr_assert(*text >= ' ' && *text <= '~');
}

#endif
