// This node's certificate and its trusted CAs; see guard.h.
//
//   trust-1  A connection keeps the TLS context that it started with, so loading a new certificate
//       closes no connection.
//   trust-2  A peer's certificate must be issued by a trusted CA and must name the member or the
//       host of its peer address. A peer without a certificate can only request to join.
//   trust-3  A certificate from the built-in CA is renewed after a third of its lifetime. Among all
//       other certificates that the node presents, the one that expires first causes a daily
//       warning, starting SOON_DAYS days before its expiry.
//   trust-4  With a certificate from a file, only `tls_ca` is trusted. Otherwise both `tls_ca` and
//       the built-in CA are trusted.
//
// Owns: the two TLS contexts; the file ca.pem.
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <time.h>

#include "shell/inside.h"
#include "shell/os/log.h"
#include "shell/security/authority.h"

enum { DAY_MS = 86400000, SOON_DAYS = 30 };

static struct gr_wall end_of(const X509 *certificate)
{
    struct tm date = {0};
    (void)ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &date);
    return (struct gr_wall){(int64_t)timegm(&date) * 1000};
}

// ---- names (trust-2) -------------------------------------------------------------------------

static bool names(X509 *certificate, const char *name, const char *address)
{
    char common[GR_NAME_BYTES_MAX + 2] = "";
    struct gr_address at;
    (void)X509_NAME_get_text_by_NID(
        X509_get_subject_name(certificate), NID_commonName, common, sizeof common);
    if (strcmp(common, name) == 0 || X509_check_host(certificate, name, 0, 0, NULL) == 1)
        return true;
    return gr_address_parse(address, &at) &&
           (X509_check_ip_asc(certificate, at.host, 0) == 1 ||
               X509_check_host(certificate, at.host, 0, 0, NULL) == 1);
}

bool gr_trust_is_shown(const struct gr_tls *tls)
{
    return SSL_get0_peer_certificate(tls->ssl) != NULL &&
           SSL_get_verify_result(tls->ssl) == X509_V_OK;
}

bool gr_trust_names(const struct gr_tls *tls, const struct gr_member *member)
{
    return gr_trust_is_shown(tls) &&
           names(SSL_get0_peer_certificate(tls->ssl), member->name, member->peer);
}

// ---- of files --------------------------------------------------------------------------------

static bool refuse(
    const struct gr_config *config, enum gr_setting setting, const char *wanted, char *why)
{
    snprintf(why, GR_WHY_BYTES, "%s = %.250s cannot be used (%s): it must be %s.",
        gr_setting_info(setting)->name, gr_config_text(config, setting), gr_tls_reason(), wanted);
    return false;
}

// Peers will look at it the same way. What is shown goes up to the CA, which a token names.
static bool find_chain(SSL_CTX *context, const char *path, char *why)
{
    static const int purpose[] = {X509_PURPOSE_SSL_SERVER, X509_PURPOSE_SSL_CLIENT};
    int verdict = X509_V_OK;
    for (size_t i = 0; i < GR_COUNT(purpose) && verdict == X509_V_OK; i++) {
        STACK_OF(X509) *more = NULL;
        X509_STORE_CTX *check = X509_STORE_CTX_new();
        gr_assert(check != NULL && SSL_CTX_get0_chain_certs(context, &more));
        gr_assert(X509_STORE_CTX_init(check, SSL_CTX_get_cert_store(context),
                      SSL_CTX_get0_certificate(context), more) &&
                  X509_STORE_CTX_set_purpose(check, purpose[i]));
        if (X509_verify_cert(check) != 1)
            verdict = X509_STORE_CTX_get_error(check);
        X509_STORE_CTX_free(check);
    }
    if (verdict == X509_V_OK &&
        SSL_CTX_build_cert_chain(context, SSL_BUILD_CHAIN_FLAG_UNTRUSTED) == 1)
        return true;
    const char *reason = gr_tls_reason();
    snprintf(why, GR_WHY_BYTES,
        "tls_cert = %.250s cannot be used (%s): it must be valid, issued by a CA in "
        "tls_ca, and allow serverAuth and clientAuth.",
        path, verdict != X509_V_OK ? X509_verify_cert_error_string(verdict) : reason);
    return false;
}

static bool use_files(const struct gr_server *server, struct gr_trust *trust, char *why)
{
    static char no_passphrase[] = "";
    const struct gr_config *config = server->config;
    const struct gr_card *card = &server->roster.card;
    const char *path = gr_config_text(config, GR_SETTING_TLS_CERT);
    SSL_CTX_set_default_passwd_cb_userdata(trust->peers, no_passphrase);
    if (SSL_CTX_use_certificate_chain_file(trust->peers, path) != 1)
        return refuse(config, GR_SETTING_TLS_CERT, "a certificate in PEM format", why);
    if (SSL_CTX_use_PrivateKey_file(
            trust->peers, gr_config_text(config, GR_SETTING_TLS_KEY), SSL_FILETYPE_PEM) != 1 ||
        SSL_CTX_check_private_key(trust->peers) != 1)
        return refuse(config, GR_SETTING_TLS_KEY,
            "the private key of tls_cert, in PEM format and without a passphrase", why);
    X509 *own = SSL_CTX_get0_certificate(trust->peers);
    if (!names(own, card->name, card->peer))
        gr_log(GR_LOG_WARN,
            "certificate %s matches neither the node name %s nor the host of %s; other nodes "
            "will refuse it",
            path, card->name, card->peer);
    trust->ends = end_of(own);
    return find_chain(trust->peers, path, why);
}

// ---- of the cluster's CA ---------------------------------------------------------------------

static bool use_authority(
    const struct gr_server *server, const struct gr_known *known, struct gr_trust *trust, char *why)
{
    const struct gr_card *card = &server->roster.card;
    struct gr_authority authority;
    struct gr_address peer, resp;
    char hosts[GR_CONFIG_TEXT_MAX];
    if (!gr_authority_decode(gr_bytes(known->value, known->size), &server->cluster, &authority)) {
        snprintf(why, GR_WHY_BYTES,
            "The cluster CA does not match the secret in this node's cluster file. Restore the "
            "original secret.");
        return false;
    }
    gr_assert(gr_address_parse(card->peer, &peer) && gr_address_parse(card->resp, &resp));
    snprintf(hosts, sizeof hosts, "%.63s,%.63s,%s,%s,localhost,127.0.0.1,::1,%.*s", resp.host,
        peer.host, card->name, card->host, GR_CONFIG_HOSTS_BYTES_MAX,
        gr_config_text(server->config, GR_SETTING_TLS_NAMES));
    trust->made = gr_talks_time(server);
    trust->rotating = authority.former != NULL;
    trust->ends = end_of(trust->rotating ? authority.former : authority.present);
    EVP_PKEY *key;
    X509 *own = gr_authority_issue(&authority, &server->cluster, card->name, hosts, trust->made,
        gr_config_span(server->config, GR_SETTING_TLS_LIFETIME), &key);
    X509_STORE *store = SSL_CTX_get_cert_store(trust->peers);
    gr_assert(SSL_CTX_use_cert_and_key(trust->peers, own, key, NULL, 1));
    gr_assert(SSL_CTX_add1_chain_cert(
        trust->peers, trust->rotating ? authority.bridge : authority.present));
    gr_assert(X509_STORE_add_cert(store, authority.present) &&
              (!trust->rotating || X509_STORE_add_cert(store, authority.former)));
    if (!gr_authority_save(&authority, server->datadir.path, why))
        gr_log(GR_LOG_WARN, "%s Only clients need this file", why);
    X509_free(own);
    EVP_PKEY_free(key);
    gr_authority_deinit(&authority);
    return true;
}

// ---- both ------------------------------------------------------------------------------------

// Clients are shown the same, are asked for no certificate, and may resume.
static void complete(struct gr_trust *trust)
{
    STACK_OF(X509) *chain = NULL;
    X509 *last = SSL_CTX_get0_certificate(trust->peers);
    trust->clients = gr_tls_context();
    gr_assert(SSL_CTX_get0_chain_certs(trust->peers, &chain));
    gr_assert(SSL_CTX_use_cert_and_key(
        trust->clients, last, SSL_CTX_get0_privatekey(trust->peers), chain, 1));
    for (int i = 0; i < sk_X509_num(chain); i++) {
        last = sk_X509_value(chain, i);
        trust->ends.ms = GR_MIN(trust->ends.ms, end_of(last).ms);
    }
    gr_assert(X509_pubkey_digest(last, EVP_sha256(), trust->fingerprint, NULL));
    gr_assert(
        SSL_CTX_set_num_tickets(trust->clients, 1) && SSL_CTX_set_num_tickets(trust->peers, 0));
    SSL_CTX_set_verify(trust->peers, SSL_VERIFY_PEER, NULL);
}

bool gr_trust_load(struct gr_server *server, char *why)
{
    const struct gr_config *config = server->config;
    const struct gr_known *known =
        gr_facts_find(&server->talks.members.facts, GR_FACT_AUTHORITY, 0);
    bool of_files = !gr_config_is(config, GR_SETTING_TLS_CERT, ""),
         has_ca = !gr_config_is(config, GR_SETTING_TLS_CA, "");
    if (of_files == gr_config_is(config, GR_SETTING_TLS_KEY, "") || (of_files && !has_ca)) {
        snprintf(why, GR_WHY_BYTES,
            "An externally issued certificate requires all of tls_cert, tls_key and tls_ca.");
        return false;
    }
    if (gr_config_is(config, GR_SETTING_TLS, "off") || (!of_files && known == NULL))
        return true;
    struct gr_trust next = {.peers = gr_tls_context()};
    gr_assert(X509_STORE_set_flags(SSL_CTX_get_cert_store(next.peers), X509_V_FLAG_PARTIAL_CHAIN));
    bool good =
        !has_ca ||
        SSL_CTX_load_verify_file(next.peers, gr_config_text(config, GR_SETTING_TLS_CA)) == 1 ||
        refuse(config, GR_SETTING_TLS_CA, "CA certificates in PEM format", why);
    if (!good || !(of_files ? use_files(server, &next, why)
                            : use_authority(server, known, &next, why))) { // trust-4
        gr_trust_deinit(&next);
        return false;
    }
    complete(&next);
    gr_trust_deinit(&server->trust); // trust-1
    server->trust = next;
    return true;
}

void gr_trust_deinit(struct gr_trust *trust)
{
    SSL_CTX_free(trust->clients);
    SSL_CTX_free(trust->peers);
}

bool gr_trust_ends_soon(const struct gr_server *server)
{
    return server->trust.peers != NULL &&
           server->trust.ends.ms - gr_talks_time(server).ms < (int64_t)SOON_DAYS * DAY_MS;
}

// trust-3. The time may also have gone back.
void gr_trust_look(struct gr_server *server)
{
    struct gr_trust *trust = &server->trust;
    struct gr_wall now = gr_talks_time(server);
    char why[GR_WHY_BYTES];
    bool own = trust->made.ms != 0;
    if (own && llabs(now.ms - trust->made.ms) >
                   gr_config_number(server->config, GR_SETTING_TLS_LIFETIME) / 3) {
        if (gr_trust_load(server, why))
            gr_log(GR_LOG_INFO, "this node's certificate was renewed");
        else
            gr_log(GR_LOG_ERROR, "cannot renew this node's certificate: %s", why);
    }
    if (!gr_trust_ends_soon(server) || now.ms - trust->warned.ms < DAY_MS)
        return;
    trust->warned = now;
    bool over = trust->ends.ms <= now.ms;
    gr_log(over ? GR_LOG_ERROR : GR_LOG_WARN, "%s %s %lld days: %s",
        own ? "the cluster CA certificate" : "the certificate in tls_cert, or its CA,",
        over ? "has been expired for" : "expires in", llabs(trust->ends.ms - now.ms) / DAY_MS,
        own ? "see `gramme help tls rotate`" : "replace it and send SIGHUP");
}
