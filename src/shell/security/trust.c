// This node's certificate and its trusted CAs; see guard.h.
//
//   trust-1  A connection keeps the TLS context that it started with, so loading a new certificate
//       closes no connection.
//   trust-2  A peer's certificate must be issued by a trusted CA and must name the member or the
//       host of its peer address. A peer without a certificate can only request to join.
//   trust-3  A certificate from the built-in CA is renewed after a third of its lifetime. Every other
//       certificate that the node presents causes a daily warning before its expiry. The warning
//       starts SOON_DAYS days ahead, or a quarter of the lifetime ahead if that is less.
//   trust-4  With a certificate from a file, only `tls_ca` is trusted. Otherwise both `tls_ca` and
//       the built-in CA are trusted.
//   trust-5  The certificate files are reloaded when they change. A failed load is retried, because
//       a certificate may arrive before its key or before it becomes valid.
//
// Owns: the two TLS contexts; the file ca.pem.
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <time.h>

#include "base/hash.h"
#include "shell/inside.h"
#include "shell/os/log.h"
#include "shell/security/authority.h"
#include "shell/security/certificates.h"

enum { HOUR_MS = 3600000, DAY_MS = 24 * HOUR_MS, SOON_DAYS = 30, WATCH_S = 2 };

// ---- expiry (trust-3) ------------------------------------------------------------------------

static int64_t ms_of(const ASN1_TIME *time)
{
    struct tm date = {0};
    (void)ASN1_TIME_to_tm(time, &date);
    return (int64_t)timegm(&date) * 1000;
}

static void include_expiry(struct gr_expiry *expiry, const X509 *certificate)
{
    int64_t ends = ms_of(X509_get0_notAfter(certificate));
    int64_t lifetime = ends - ms_of(X509_get0_notBefore(certificate));
    int64_t warns = ends - GR_MIN(lifetime / 4, (int64_t)SOON_DAYS * DAY_MS);
    bool first = expiry->ends.ms == 0;
    expiry->ends.ms = first ? ends : GR_MIN(expiry->ends.ms, ends);
    expiry->warns.ms = first ? warns : GR_MIN(expiry->warns.ms, warns);
}

// Covers the issuers that the context sends. Returns the last certificate that it sends.
static X509 *include_chain_expiry(struct gr_expiry *expiry, SSL_CTX *context)
{
    STACK_OF(X509) *chain = NULL;
    X509 *last = SSL_CTX_get0_certificate(context);
    gr_assert(SSL_CTX_get0_chain_certs(context, &chain));
    for (int i = 0; i < sk_X509_num(chain); i++) {
        last = sk_X509_value(chain, i);
        include_expiry(expiry, last);
    }
    return last;
}

// ---- names (trust-2) -------------------------------------------------------------------------

static bool has_common_name(const X509 *certificate, const char *name)
{
    const X509_NAME *subject = X509_get_subject_name(certificate);
    int index = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
    if (index < 0)
        return false;
    unsigned char *text = NULL;
    int size =
        ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, index)));
    bool same = size > 0 && (size_t)size == strlen(name) && memcmp(text, name, (size_t)size) == 0;
    OPENSSL_free(text);
    return same;
}

static bool names(X509 *certificate, const char *name, const char *address)
{
    struct gr_address at;
    if (has_common_name(certificate, name) || X509_check_host(certificate, name, 0, 0, NULL) == 1)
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

static bool use_files(const struct gr_server *server, struct gr_trust *trust, char *why)
{
    const struct gr_card *card = &server->roster.card;
    if (!gr_certificates_use(server->config, trust->peers, &trust->clients, why))
        return false;
    X509 *own = SSL_CTX_get0_certificate(trust->peers);
    if (!names(own, card->name, card->peer))
        gr_log(GR_LOG_WARN,
            "certificate %s matches neither the node name %s nor the host of %s; other nodes "
            "will refuse it",
            gr_config_text(server->config, GR_SETTING_TLS_CERT), card->name, card->peer);
    include_expiry(&trust->node_expiry, own);
    return true;
}

// ---- of the cluster's CA ---------------------------------------------------------------------

static bool use_authority(
    const struct gr_server *server, const struct gr_known *known, struct gr_trust *trust, char *why)
{
    const struct gr_card *card = &server->roster.card;
    struct gr_authority authority;
    struct gr_address peer, resp;
    char hosts[GR_CONFIG_TEXT_MAX + GR_NAME_BYTES_MAX];
    if (!gr_authority_decode(gr_bytes(known->value, known->size), &server->cluster, &authority)) {
        snprintf(why, GR_WHY_BYTES,
            "The cluster CA does not match the secret in this node's cluster file. Restore the "
            "original secret. If the secret was rotated, set join to the peer address of a member.");
        return false;
    }
    gr_assert(gr_address_parse(card->peer, &peer) && gr_address_parse(card->resp, &resp));
    struct gr_address cluster = resp;
    (void)gr_address_parse(server->roster.announced[0].address, &cluster); // it may have none
    snprintf(hosts, sizeof hosts, "%.63s,%.63s,%.63s,%s,%s,localhost,127.0.0.1,::1,%.*s", resp.host,
        cluster.host, peer.host, card->name, card->host, GR_CONFIG_HOSTS_BYTES_MAX,
        gr_config_text(server->config, GR_SETTING_TLS_NAMES));
    trust->made = gr_talks_time(server);
    trust->rotating = authority.former != NULL;
    include_expiry(&trust->node_expiry, trust->rotating ? authority.former : authority.present);
    EVP_PKEY *key;
    X509 *own = gr_authority_issue(&authority, &server->cluster, card->name, hosts, trust->made,
        gr_config_span(server->config, GR_SETTING_TLS_LIFETIME), &key);
    X509_STORE *store = SSL_CTX_get_cert_store(trust->peers);
    gr_assert(SSL_CTX_use_cert_and_key(trust->peers, own, key, NULL, 1));
    gr_assert(SSL_CTX_add1_chain_cert(
        trust->peers, trust->rotating ? authority.bridge : authority.present));
    gr_assert(X509_STORE_add_cert(store, authority.present) &&
              (!trust->rotating || X509_STORE_add_cert(store, authority.former)));
    trust->clients = gr_certificates_copy(trust->peers);
    if (!gr_authority_save(&authority, server->datadir.path, why))
        gr_log(GR_LOG_WARN, "%s Only clients need this file", why);
    X509_free(own);
    EVP_PKEY_free(key);
    gr_authority_deinit(&authority);
    return true;
}

// ---- both ------------------------------------------------------------------------------------

static bool has_client_port_cert(const struct gr_server *server)
{
    return gr_certificates_has(server->config, GR_SETTING_TLS_CLIENT_PORT_CERT);
}

static void set_min_version(const struct gr_server *server, SSL_CTX *clients)
{
    if (gr_config_is(server->config, GR_SETTING_TLS_MIN_VERSION, "1.2"))
        gr_tls_allow_1_2(clients);
}

static bool load_node(struct gr_server *server, char *why)
{
    struct gr_trust *trust = &server->trust;
    const struct gr_known *known =
        gr_facts_find(&server->talks.members.facts, GR_FACT_AUTHORITY, 0);
    bool of_files = gr_certificates_has(server->config, GR_SETTING_TLS_CERT);
    // Taken first, so that a change during the load causes another load.
    uint64_t stamp = gr_certificates_node_stamp(server->config);
    if (!of_files && known == NULL) {
        trust->node_files.loaded = stamp;
        return true;
    }
    struct gr_trust next = {.peers = gr_certificates_peer_context(server->config, why),
        .client_port_expiry = trust->client_port_expiry,
        .node_files.loaded = stamp,
        .client_port_files = trust->client_port_files};
    if (next.peers == NULL || !(of_files ? use_files(server, &next, why)
                                         : use_authority(server, known, &next, why))) { // trust-4
        gr_trust_deinit(&next);
        return false;
    }
    X509 *last = include_chain_expiry(&next.node_expiry, next.peers);
    gr_assert(X509_pubkey_digest(last, EVP_sha256(), next.fingerprint, NULL));
    if (has_client_port_cert(server)) {
        SSL_CTX_free(next.clients);
        next.clients = trust->clients;
        trust->clients = NULL;
    } else {
        (void)include_chain_expiry(&next.node_expiry, next.clients);
        set_min_version(server, next.clients);
    }
    gr_trust_deinit(trust); // trust-1
    *trust = next;
    return true;
}

static bool load_client_port(struct gr_server *server, char *why)
{
    struct gr_trust *trust = &server->trust;
    uint64_t stamp = gr_certificates_client_port_stamp(server->config);
    SSL_CTX *context = gr_certificates_client_port_context(server->config, why);
    if (context == NULL)
        return false;
    SSL_CTX_free(trust->clients); // trust-1
    trust->clients = context;
    set_min_version(server, context);
    trust->client_port_files.loaded = stamp;
    trust->client_port_expiry = (struct gr_expiry){0};
    include_expiry(&trust->client_port_expiry, SSL_CTX_get0_certificate(context));
    (void)include_chain_expiry(&trust->client_port_expiry, context);
    return true;
}

bool gr_trust_fits(const struct gr_server *server, const struct gr_cluster *cluster)
{
    const struct gr_known *known =
        gr_facts_find(&server->talks.members.facts, GR_FACT_AUTHORITY, 0);
    struct gr_authority authority;
    if (known == NULL || gr_certificates_has(server->config, GR_SETTING_TLS_CERT) ||
        gr_config_is(server->config, GR_SETTING_TLS, "off"))
        return true;
    bool fits = gr_authority_decode(gr_bytes(known->value, known->size), cluster, &authority);
    gr_authority_deinit(&authority);
    return fits;
}

bool gr_trust_load(struct gr_server *server, char *why)
{
    if (!gr_certificates_check_settings(server->config, why))
        return false;
    if (gr_config_is(server->config, GR_SETTING_TLS, "off"))
        return true;
    // An invalid file for one port does not hold up the other port's certificate.
    bool good = !has_client_port_cert(server) || load_client_port(server, why);
    return load_node(server, why) && good;
}

void gr_trust_deinit(struct gr_trust *trust)
{
    SSL_CTX_free(trust->clients);
    SSL_CTX_free(trust->peers);
}

static bool is_due(const struct gr_server *server, const struct gr_expiry *expiry)
{
    return expiry->ends.ms != 0 && expiry->warns.ms < gr_talks_time(server).ms;
}

struct gr_wall gr_trust_ends(const struct gr_server *server)
{
    struct gr_wall node = server->trust.node_expiry.ends,
                   client_port = server->trust.client_port_expiry.ends;
    return client_port.ms != 0 && client_port.ms < node.ms ? client_port : node;
}

bool gr_trust_ends_soon(const struct gr_server *server)
{
    return is_due(server, &server->trust.node_expiry) ||
           is_due(server, &server->trust.client_port_expiry);
}

// trust-5.
static void reload_if_changed(struct gr_server *server, struct gr_trust_files *files,
    uint64_t stamp, bool (*load)(struct gr_server *server, char *why))
{
    char why[GR_WHY_BYTES];
    if (stamp == files->loaded)
        return;
    if (load(server, why)) {
        gr_log(GR_LOG_INFO, "the certificate files have changed: certificates reloaded");
        return;
    }
    uint64_t failure = gr_hash64(gr_bytes_text(why), stamp);
    if (failure != files->reported)
        gr_log(GR_LOG_ERROR,
            "the certificate files have changed: %s The current certificate remains in use", why);
    files->reported = failure;
}

// trust-3.
static void warn_of_expiry(
    struct gr_server *server, struct gr_expiry *expiry, const char *what, const char *remedy)
{
    struct gr_wall now = gr_talks_time(server);
    if (!is_due(server, expiry) || now.ms - expiry->warned.ms < DAY_MS)
        return;
    expiry->warned = now;
    bool over = expiry->ends.ms <= now.ms;
    long long span = llabs(expiry->ends.ms - now.ms);
    bool in_days = span >= 2LL * DAY_MS;
    gr_log(over ? GR_LOG_ERROR : GR_LOG_WARN, "%s %s %lld %s: %s", what,
        over ? "has been expired for" : "expires in", span / (in_days ? DAY_MS : HOUR_MS),
        in_days ? "days" : "hours", remedy);
}

// trust-3. The time may also have gone back.
void gr_trust_look(struct gr_server *server)
{
    struct gr_trust *trust = &server->trust;
    char why[GR_WHY_BYTES];
    bool own = trust->made.ms != 0;
    if (own && llabs(gr_talks_time(server).ms - trust->made.ms) >
                   gr_config_number(server->config, GR_SETTING_TLS_LIFETIME) / 3) {
        if (load_node(server, why))
            gr_log(GR_LOG_INFO, "this node's certificate was renewed");
        else
            gr_log(GR_LOG_ERROR, "cannot renew this node's certificate: %s", why);
    }
    if (++trust->seconds % WATCH_S == 0 && !gr_config_is(server->config, GR_SETTING_TLS, "off")) {
        reload_if_changed(
            server, &trust->node_files, gr_certificates_node_stamp(server->config), load_node);
        reload_if_changed(server, &trust->client_port_files,
            gr_certificates_client_port_stamp(server->config), load_client_port);
    }
    warn_of_expiry(server, &trust->node_expiry,
        own ? "the cluster CA certificate" : "the certificate in tls_cert, or its CA,",
        own ? "see `gramme help tls rotate`" : "replace the file");
    warn_of_expiry(server, &trust->client_port_expiry,
        "the certificate in tls_client_port_cert, or its CA,", "replace the file");
}
