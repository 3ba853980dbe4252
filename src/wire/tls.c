// TLS over memory buffers. See tls.h. OpenSSL reads from tls->in and writes to tls->out through a
// BIO that has no buffer of its own.
//
//   tls-1  Only TLS 1.3 is allowed by default. No data is accepted before the handshake completes,
//       because early data could be replayed.
//   tls-2  The connecting side may send at most HANDSHAKE_BYTES_MAX before the handshake completes.
//       Neither side may send more than IDLE_BYTES_MAX without application data.
//   tls-3  The sending key is replaced after GR_TLS_KEY_RECORDS records. RFC 8446, section 5.5, allows
//       about 2^24.5 records under one AES-GCM key. TLS 1.2 cannot replace a key.
//
// Owns: the SSL object and `out`. Limits: OUT_BYTES_MAX, and OpenSSL's two buffers of one record
// each.
#include "wire/tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdio.h>

enum {
    HANDSHAKE_BYTES_MAX = 16 << 10,
    IDLE_BYTES_MAX = 64 << 10,
    OUT_BYTES_MAX = 4 * GR_TLS_PIECE_BYTES,
    ALERT = 21
};

static CRYPTO_ONCE once = CRYPTO_ONCE_STATIC_INIT;
static BIO_METHOD *method;

static int bio_read(BIO *bio, char *to, size_t room, size_t *ret_size)
{
    struct gr_tls *tls = BIO_get_data(bio);
    size_t most = tls->ready || !SSL_is_server(tls->ssl) ? IDLE_BYTES_MAX : HANDSHAKE_BYTES_MAX;
    size_t size = *ret_size = GR_MIN(GR_MIN(room, tls->in.size), most - tls->idle); // tls-2
    if (size == 0) {
        BIO_set_retry_read(bio);
        return 0;
    }
    memcpy(to, tls->in.data, size);
    tls->in = gr_bytes(tls->in.data + size, tls->in.size - size);
    tls->idle += size;
    return 1;
}

static int bio_write(BIO *bio, const char *from, size_t size, size_t *ret_size)
{
    struct gr_tls *tls = BIO_get_data(bio);
    gr_write_bytes(&tls->out, gr_bytes(from, size));
    *ret_size = size;
    return !tls->out.bad;
}

static long bio_control(BIO *bio, int what, long number, void *pointer)
{
    (void)bio, (void)number, (void)pointer;
    return what == BIO_CTRL_FLUSH;
}

static void make_method(void)
{
    method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "gramme");
    gr_assert(method != NULL && BIO_meth_set_read_ex(method, bio_read) &&
              BIO_meth_set_write_ex(method, bio_write) && BIO_meth_set_ctrl(method, bio_control));
}

SSL_CTX *gr_tls_context(void)
{
    SSL_CTX *context = SSL_CTX_new(TLS_method());
    gr_assert(context != NULL && SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION)); // tls-1
    gr_assert(SSL_CTX_set_ciphersuites(
        context, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256"));
    SSL_CTX_set_options(context, SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA);
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF); // clients keep tickets
    return context;
}

void gr_tls_allow_1_2(SSL_CTX *context)
{
    gr_assert(SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) &&
              SSL_CTX_set_cipher_list(context, "ECDHE+AESGCM:ECDHE+CHACHA20"));
    SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION);
}

struct gr_tls *gr_tls_new(SSL_CTX *context, bool dials)
{
    struct gr_tls *tls = gr_hook_memory(NULL, sizeof *tls);
    gr_assert(CRYPTO_THREAD_run_once(&once, make_method));
    *tls = (struct gr_tls){.ssl = SSL_new(context)};
    BIO *bio = BIO_new(method);
    gr_assert(tls->ssl != NULL && bio != NULL);
    gr_writer_init(&tls->out, OUT_BYTES_MAX);
    BIO_set_data(bio, tls);
    SSL_set_bio(tls->ssl, bio, bio);
    if (dials)
        SSL_set_connect_state(tls->ssl);
    else
        SSL_set_accept_state(tls->ssl);
    return tls;
}

void gr_tls_free(struct gr_tls *tls)
{
    if (tls == NULL)
        return;
    SSL_free(tls->ssl);
    gr_writer_deinit(&tls->out);
    gr_hook_memory(tls, 0);
}

// ---- what goes wrong -------------------------------------------------------------------------

const char *gr_tls_reason(void)
{
    unsigned long error = ERR_peek_error();
    const char *reason =
        ERR_SYSTEM_ERROR(error) ? strerror(ERR_GET_REASON(error)) : ERR_reason_error_string(error);
    ERR_clear_error();
    return reason != NULL ? reason : "unknown error";
}

static void fail(struct gr_tls *tls, const char *what, const char *detail)
{
    snprintf(tls->error, sizeof tls->error, "TLS: %s%s", what, detail);
    tls->ended = true;
}

static void fail_certificate(struct gr_tls *tls, long verdict)
{
    switch (verdict) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
        fail(tls, "the remote certificate has expired", "");
        break;
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
        fail(tls, "the remote certificate does not match the host name or address", "");
        break;
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
        fail(tls, "the remote certificate is signed by an untrusted CA", "");
        break;
    default:
        fail(tls, "the remote certificate was rejected: ", X509_verify_cert_error_string(verdict));
    }
}

static void fail_call(struct gr_tls *tls)
{
    int code = ERR_GET_REASON(ERR_peek_last_error());
    const char *reason = gr_tls_reason();
    if (code == SSL_R_CERTIFICATE_VERIFY_FAILED)
        fail_certificate(tls, SSL_get_verify_result(tls->ssl));
    else if (code == SSL_R_UNSUPPORTED_PROTOCOL)
        fail(tls, "the remote side does not support TLS 1.3",
            SSL_get_min_proto_version(tls->ssl) == TLS1_2_VERSION ? " or 1.2" : "");
    else if (code >= SSL_AD_REASON_OFFSET && code < SSL_AD_REASON_OFFSET + 256)
        fail(tls, "the remote side sent an alert: ",
            SSL_alert_desc_string_long(code - SSL_AD_REASON_OFFSET));
    else
        fail(tls, reason, "");
}

// A call brought nothing. SSL_get_error would go by what anybody has left in the thread's queue of errors.
static void stalled(struct gr_tls *tls)
{
    if (!SSL_want_read(tls->ssl) &&
        (ERR_peek_error() != 0 || !(SSL_get_shutdown(tls->ssl) & SSL_RECEIVED_SHUTDOWN)))
        fail_call(tls);
    else if (SSL_get_shutdown(tls->ssl) & SSL_RECEIVED_SHUTDOWN)
        tls->ended = true;
    else if (tls->in.size > 0)
        fail(tls,
            tls->ready ? "the remote side sent too many bytes without application data"
                       : "the handshake exceeds the size limit",
            "");
}

// ---- in and out ------------------------------------------------------------------------------

static void shake(struct gr_tls *tls)
{
    if (!tls->heard && tls->in.size > 0) {
        tls->heard = true;
        tls->plain = tls->in.data[0] != GR_TLS_FIRST_BYTE && tls->in.data[0] != ALERT;
    }
    if (tls->plain) {
        fail(tls, "the remote side uses plaintext", "");
        return;
    }
    tls->ready = SSL_do_handshake(tls->ssl) == 1;
    if (!tls->ready)
        stalled(tls);
}

bool gr_tls_has_more(const struct gr_tls *tls)
{
    return !tls->ended && (tls->in.size > 0 || SSL_pending(tls->ssl) > 0);
}

size_t gr_tls_read(struct gr_tls *tls, uint8_t *to, size_t room)
{
    size_t size = 0, more;
    if (!tls->ready && !tls->ended)
        shake(tls);
    while (tls->ready && size < room && gr_tls_has_more(tls)) {
        if (SSL_read_ex(tls->ssl, to + size, room - size, &more) != 1) {
            stalled(tls);
            break;
        }
        size += more;
        tls->idle = 0;
    }
    return size;
}

bool gr_tls_write(struct gr_tls *tls, struct gr_bytes piece)
{
    size_t written;
    gr_assert(tls->ready && piece.size <= GR_TLS_PIECE_BYTES);
    if (tls->error[0] == 0 && tls->records >= GR_TLS_KEY_RECORDS &&
        SSL_version(tls->ssl) >= TLS1_3_VERSION) { // tls-3
        tls->records = 0;
        if (SSL_key_update(tls->ssl, SSL_KEY_UPDATE_NOT_REQUESTED) != 1)
            fail_call(tls);
    }
    tls->records += (piece.size + SSL3_RT_MAX_PLAIN_LENGTH - 1) / SSL3_RT_MAX_PLAIN_LENGTH;
    if (tls->error[0] == 0 && piece.size > 0 &&
        SSL_write_ex(tls->ssl, piece.data, piece.size, &written) != 1)
        fail_call(tls);
    return tls->error[0] == 0;
}

void gr_tls_end(struct gr_tls *tls)
{
    if (tls->ready && tls->error[0] == 0 && SSL_shutdown(tls->ssl) < 0)
        ERR_clear_error();
}

void gr_tls_binding(const struct gr_tls *tls, uint8_t ret[GR_TLS_BINDING_BYTES])
{
    static const char label[] = "EXPORTER-Channel-Binding";
    gr_assert(SSL_export_keying_material(
                  tls->ssl, ret, GR_TLS_BINDING_BYTES, label, sizeof label - 1, NULL, 0, 0) == 1);
}
