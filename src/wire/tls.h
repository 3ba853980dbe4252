// TLS 1.3 as a state machine without a socket: the caller passes network bytes in and out. Used by
// nodes and by libgramme.
#ifndef GR_WIRE_TLS_H
#define GR_WIRE_TLS_H

#include <openssl/types.h>

#include "base/bytes.h"

enum {
    GR_TLS_FIRST_BYTE = 22,        // of whoever dials with it
    GR_TLS_PIECE_BYTES = 64 << 10, // of one gr_tls_write at most
    GR_TLS_BINDING_BYTES = 32,
    GR_TLS_KEY_RECORDS = 1 << 23, // records that are sent under one key
};

struct gr_tls {
    SSL *ssl;
    struct gr_bytes
        in; // the caller sets what came, borrowed, and reads until gr_tls_has_more is false
    struct gr_writer out; // the caller sends and empties it, after any call
    bool ready;           // the handshake is done
    bool ended;           // nothing more will be read: by the other side's word, or for
    char error[200];      // one printable sentence, if not ""
    bool plain;           // the error is that the other side speaks something else
    bool heard;
    size_t idle;    // bytes that came since any were for the caller
    size_t records; // sent under the current key
};

// What every context of ours begins as. Never NULL.
SSL_CTX *gr_tls_context(void);
// Also accepts TLS 1.2, with ephemeral keys and authenticated encryption only.
void gr_tls_allow_1_2(SSL_CTX *context);
// Never NULL. Who `dials` reads once to get the first bytes to send.
struct gr_tls *gr_tls_new(SSL_CTX *context, bool dials);
void gr_tls_free(struct gr_tls *tls); // NULL is allowed
// Goes on with the handshake, then decrypts at most `room` bytes; returns how many.
size_t gr_tls_read(struct gr_tls *tls, uint8_t *to, size_t room);
bool gr_tls_has_more(const struct gr_tls *tls);
// Once it is ready. False: see `error`.
bool gr_tls_write(struct gr_tls *tls, struct gr_bytes piece);
// Says that nothing more will be written, if that can be said.
void gr_tls_end(struct gr_tls *tls);
// Once it is ready: what both ends of this connection know, and those of no other (RFC 9266).
void gr_tls_binding(const struct gr_tls *tls, uint8_t ret[GR_TLS_BINDING_BYTES]);
// Why the last call of OpenSSL failed, which is forgotten.
const char *gr_tls_reason(void);

#endif
