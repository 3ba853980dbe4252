// Loads and checks the operator's certificate files; see certificates.h.
//
//   certificates-1  Clients receive the chain as it is in the file, because they may trust another
//       root than the nodes do. Intermediate certificates that only tls_ca contains follow it.
#include "shell/security/certificates.h"

#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/hash.h"
#include "shell/inside.h"

bool gr_certificates_has(const struct gr_config *config, enum gr_setting setting)
{
    return !gr_config_is(config, setting, "");
}

bool gr_certificates_check_settings(const struct gr_config *config, char *why)
{
    bool has_cert = gr_certificates_has(config, GR_SETTING_TLS_CERT);
    const char *missing = NULL;
    if (has_cert != gr_certificates_has(config, GR_SETTING_TLS_KEY) ||
        (has_cert && !gr_certificates_has(config, GR_SETTING_TLS_CA)))
        missing = "An externally issued certificate requires all of tls_cert, tls_key and tls_ca.";
    else if (gr_certificates_has(config, GR_SETTING_TLS_CLIENT_PORT_CERT) !=
             gr_certificates_has(config, GR_SETTING_TLS_CLIENT_PORT_KEY))
        missing = "A separate certificate for clients requires both tls_client_port_cert and "
                  "tls_client_port_key.";
    if (missing != NULL)
        snprintf(why, GR_WHY_BYTES, "%s", missing);
    return missing == NULL;
}

static uint64_t add_to_stamp(
    const struct gr_config *config, enum gr_setting setting, uint64_t stamp)
{
    struct stat file;
    if (!gr_certificates_has(config, setting) || stat(gr_config_text(config, setting), &file) != 0)
        return stamp;
    const uint64_t version[] = {file.st_dev, file.st_ino, (uint64_t)file.st_size,
        (uint64_t)file.st_ctim.tv_sec, (uint64_t)file.st_ctim.tv_nsec};
    return gr_hash64(gr_bytes(version, sizeof version), stamp);
}

uint64_t gr_certificates_node_stamp(const struct gr_config *config)
{
    uint64_t stamp = add_to_stamp(config, GR_SETTING_TLS_CERT, 0);
    stamp = add_to_stamp(config, GR_SETTING_TLS_KEY, stamp);
    return add_to_stamp(config, GR_SETTING_TLS_CA, stamp);
}

uint64_t gr_certificates_client_port_stamp(const struct gr_config *config)
{
    uint64_t stamp = add_to_stamp(config, GR_SETTING_TLS_CLIENT_PORT_CERT, 0);
    return add_to_stamp(config, GR_SETTING_TLS_CLIENT_PORT_KEY, stamp);
}

static bool refuse(const struct gr_config *config, enum gr_setting setting, const char *reason,
    const char *wanted, char *why)
{
    snprintf(why, GR_WHY_BYTES, "%s = %.250s cannot be used (%s): it must be %s.",
        gr_setting_info(setting)->name, gr_config_text(config, setting), reason, wanted);
    return false;
}

static bool use_pair(const struct gr_config *config, SSL_CTX *context, enum gr_setting cert,
    enum gr_setting key, char *why)
{
    static char no_passphrase[] = "";
    char wanted[128];
    SSL_CTX_set_default_passwd_cb_userdata(context, no_passphrase);
    if (SSL_CTX_use_certificate_chain_file(context, gr_config_text(config, cert)) != 1)
        return refuse(config, cert, gr_tls_reason(), "a certificate in PEM format", why);
    if (SSL_CTX_use_PrivateKey_file(context, gr_config_text(config, key), SSL_FILETYPE_PEM) == 1 &&
        SSL_CTX_check_private_key(context) == 1)
        return true;
    snprintf(wanted, sizeof wanted, "the private key of %s, in PEM format and without a passphrase",
        gr_setting_info(cert)->name);
    return refuse(config, key, gr_tls_reason(), wanted, why);
}

// Verifies the context's own certificate against `trusted`. Returns NULL, or the reason.
static const char *verify_own(SSL_CTX *context, X509_STORE *trusted, int purpose)
{
    STACK_OF(X509) *chain = NULL;
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    gr_assert(check != NULL && SSL_CTX_get0_chain_certs(context, &chain));
    gr_assert(X509_STORE_CTX_init(check, trusted, SSL_CTX_get0_certificate(context), chain) &&
              X509_STORE_CTX_set_purpose(check, purpose));
    const char *reason = X509_verify_cert(check) == 1
                             ? NULL
                             : X509_verify_cert_error_string(X509_STORE_CTX_get_error(check));
    X509_STORE_CTX_free(check);
    return reason;
}

static SSL_CTX *client_context(void)
{
    SSL_CTX *context = gr_tls_context();
    gr_assert(SSL_CTX_set_num_tickets(context, 1));
    return context;
}

SSL_CTX *gr_certificates_copy(SSL_CTX *from)
{
    STACK_OF(X509) *chain = NULL;
    SSL_CTX *copy = client_context();
    gr_assert(SSL_CTX_get0_chain_certs(from, &chain));
    gr_assert(SSL_CTX_use_cert_and_key(
        copy, SSL_CTX_get0_certificate(from), SSL_CTX_get0_privatekey(from), chain, 1));
    return copy;
}

SSL_CTX *gr_certificates_peer_context(const struct gr_config *config, char *why)
{
    SSL_CTX *context = gr_tls_context();
    gr_assert(X509_STORE_set_flags(SSL_CTX_get_cert_store(context), X509_V_FLAG_PARTIAL_CHAIN) &&
              SSL_CTX_set_num_tickets(context, 0));
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
    if (!gr_certificates_has(config, GR_SETTING_TLS_CA) ||
        SSL_CTX_load_verify_file(context, gr_config_text(config, GR_SETTING_TLS_CA)) == 1)
        return context;
    (void)refuse(config, GR_SETTING_TLS_CA, gr_tls_reason(), "CA certificates in PEM format", why);
    SSL_CTX_free(context);
    return NULL;
}

static bool has_in_chain(SSL_CTX *context, const X509 *certificate)
{
    STACK_OF(X509) *chain = NULL;
    gr_assert(SSL_CTX_get0_chain_certs(context, &chain));
    for (int i = 0; i < sk_X509_num(chain); i++)
        if (X509_cmp(sk_X509_value(chain, i), certificate) == 0)
            return true;
    return false;
}

// certificates-1.
static void add_intermediates(SSL_CTX *clients, SSL_CTX *peers)
{
    STACK_OF(X509) *chain = NULL;
    gr_assert(SSL_CTX_get0_chain_certs(peers, &chain));
    for (int i = 0; i < sk_X509_num(chain); i++) {
        X509 *issuer = sk_X509_value(chain, i);
        if (X509_self_signed(issuer, 0) != 1 && !has_in_chain(clients, issuer))
            gr_assert(SSL_CTX_add1_chain_cert(clients, issuer));
    }
}

bool gr_certificates_use(
    const struct gr_config *config, SSL_CTX *peers, SSL_CTX **ret_clients, char *why)
{
    if (!use_pair(config, peers, GR_SETTING_TLS_CERT, GR_SETTING_TLS_KEY, why))
        return false;
    SSL_CTX *clients = gr_certificates_copy(peers);
    X509_STORE *trusted = SSL_CTX_get_cert_store(peers);
    const char *reason = verify_own(peers, trusted, X509_PURPOSE_SSL_SERVER);
    if (reason == NULL)
        reason = verify_own(peers, trusted, X509_PURPOSE_SSL_CLIENT);
    // A join token identifies the last certificate of this chain.
    if (reason == NULL && SSL_CTX_build_cert_chain(peers, SSL_BUILD_CHAIN_FLAG_UNTRUSTED) != 1)
        reason = gr_tls_reason();
    if (reason == NULL && ret_clients != NULL) {
        add_intermediates(clients, peers);
        *ret_clients = clients;
    } else {
        SSL_CTX_free(clients);
    }
    return reason == NULL ||
           refuse(config, GR_SETTING_TLS_CERT, reason,
               "valid, issued by a CA in tls_ca, and allow serverAuth and clientAuth", why);
}

// The node does not know the clients' CAs, so it checks only the dates and the purpose.
static bool check_for_clients(const struct gr_config *config, SSL_CTX *context, char *why)
{
    X509_STORE *itself = X509_STORE_new();
    X509 *own = SSL_CTX_get0_certificate(context);
    gr_assert(itself != NULL && X509_STORE_add_cert(itself, own) &&
              X509_STORE_set_flags(itself, X509_V_FLAG_PARTIAL_CHAIN));
    SSL_CTX *alone = gr_tls_context();
    gr_assert(SSL_CTX_use_certificate(alone, own) == 1);
    const char *reason = verify_own(alone, itself, X509_PURPOSE_SSL_SERVER);
    SSL_CTX_free(alone);
    X509_STORE_free(itself);
    return reason == NULL || refuse(config, GR_SETTING_TLS_CLIENT_PORT_CERT, reason,
                                 "valid and allow serverAuth", why);
}

SSL_CTX *gr_certificates_client_port_context(const struct gr_config *config, char *why)
{
    SSL_CTX *context = client_context();
    if (use_pair(config, context, GR_SETTING_TLS_CLIENT_PORT_CERT, GR_SETTING_TLS_CLIENT_PORT_KEY,
            why) &&
        check_for_clients(config, context, why))
        return context;
    SSL_CTX_free(context);
    return NULL;
}
