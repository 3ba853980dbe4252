// The cluster's built-in certificate authority (CA); see authority.h.
//
// All nodes are equal, so each signs its own certificate and none waits for another. The CA's
// private key is never stored or sent. It is derived from the cluster secret and a salt, which the
// members gossip.
//
//   authority-1  The first salt is zero, so creating the first CA twice yields the same CA.
//   authority-2  A new CA is also cross-signed by the previous one. Trusting either CA is enough to
//       trust every node, so no client or node has to learn of the rotation first.
//   authority-3  Certificates are valid from EARLY_S in the past, so clock skew causes no lockout.
#include "shell/security/authority.h"

#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include "shell/config/config.h"
#include "shell/config/datadir.h"
#include "shell/os/file.h"
#include "wire/mac.h"
#include "wire/tls.h"

enum { FORMAT = 1, DAY_S = 86400, EARLY_S = 30 * DAY_S, CA_S = 3650 * DAY_S, DER_BYTES_MAX = 4096 };

static void derive(const struct gr_cluster *cluster, const struct gr_authority *authority,
    const char *label, uint8_t ret[GR_MAC_BYTES])
{
    const struct gr_secret *secret = gr_secrets_find(&cluster->secrets, authority->secret);
    gr_assert(secret != NULL);
    gr_mac(secret->key, label, gr_bytes(authority->salt, sizeof authority->salt), ret);
}

static EVP_PKEY *key_of(const struct gr_cluster *cluster, const struct gr_authority *authority)
{
    // An ECPrivateKey of P-256 (RFC 5915) around its number, which stays below the curve's order.
    enum { HEAD = 7 };
    uint8_t der[] = {0x30, 49, 2, 1, 1, 4, GR_MAC_BYTES, [HEAD + GR_MAC_BYTES] = 0xa0, 10, 6, 8,
        0x2a, 0x86, 0x48, 0xce, 0x3d, 3, 1, 7};
    const uint8_t *at = der;
    derive(cluster, authority, "gramme authority 1", der + HEAD);
    der[HEAD] &= 0x7f;
    EVP_PKEY *key = d2i_PrivateKey(EVP_PKEY_EC, NULL, &at, sizeof der);
    explicit_bzero(der, sizeof der);
    gr_assert(key != NULL);
    return key;
}

static void extend(X509 *certificate, X509 *issuer, int what, const char *value)
{
    X509V3_CTX context = {0};
    X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, &context, what, value);
    gr_assert(extension != NULL && X509_add_ext(certificate, extension, -1));
    X509_EXTENSION_free(extension);
}

// Not signed yet. `issuer` NULL: itself.
static X509 *draft(
    EVP_PKEY *key, const char *name, X509 *issuer, struct gr_wall now, int64_t seconds)
{
    X509 *made = X509_new();
    uint64_t serial;
    gr_assert(made != NULL && RAND_bytes((uint8_t *)&serial, sizeof serial) == 1);
    gr_assert(X509_set_version(made, X509_VERSION_3) && X509_set_pubkey(made, key));
    gr_assert(ASN1_INTEGER_set_uint64(X509_get_serialNumber(made), serial | 1));
    gr_assert(ASN1_TIME_set(X509_getm_notBefore(made), now.ms / 1000 - EARLY_S)); // authority-3
    gr_assert(ASN1_TIME_set(X509_getm_notAfter(made), now.ms / 1000 + seconds));
    X509_NAME *subject = X509_NAME_new();
    gr_assert(subject != NULL && X509_NAME_add_entry_by_NID(subject, NID_commonName, MBSTRING_UTF8,
                                     (const uint8_t *)name, -1, -1, 0));
    gr_assert(X509_set_subject_name(made, subject));
    X509_NAME_free(subject);
    gr_assert(X509_set_issuer_name(made, X509_get_subject_name(issuer != NULL ? issuer : made)));
    extend(made, NULL, NID_subject_key_identifier, "hash");
    if (issuer != NULL)
        extend(made, issuer, NID_authority_key_identifier, "keyid:always");
    return made;
}

static void sign(
    X509 *certificate, const struct gr_cluster *cluster, const struct gr_authority *authority)
{
    EVP_PKEY *key = key_of(cluster, authority);
    gr_assert(X509_sign(certificate, key, EVP_sha256()) > 0);
    EVP_PKEY_free(key);
}

static X509 *draft_ca(const struct gr_cluster *cluster, const struct gr_authority *authority,
    X509 *issuer, struct gr_wall now)
{
    char name[32] = "Gramme CA ";
    uint8_t mark[GR_MAC_BYTES];
    derive(cluster, authority, "gramme authority 1 name", mark);
    gr_text_format_hex(mark, 8, name + strlen(name));
    EVP_PKEY *key = key_of(cluster, authority);
    X509 *made = draft(key, name, issuer, now, CA_S);
    extend(made, NULL, NID_basic_constraints, "critical,CA:TRUE");
    extend(made, NULL, NID_key_usage, "critical,keyCertSign");
    EVP_PKEY_free(key);
    return made;
}

void gr_authority_advance(
    struct gr_authority *authority, const struct gr_cluster *cluster, struct gr_wall now)
{
    struct gr_authority next = {
        .former = authority->present, .secret = cluster->secrets.secret[0].number}; // authority-1
    gr_assert(authority->former == NULL);
    if (next.former != NULL) { // authority-2
        next.secret = gr_secrets_newest(&cluster->secrets)->number;
        gr_assert(RAND_bytes(next.salt, sizeof next.salt) == 1);
        next.bridge = draft_ca(cluster, &next, next.former, now);
        sign(next.bridge, cluster, authority);
    }
    next.present = draft_ca(cluster, &next, NULL, now);
    sign(next.present, cluster, &next);
    *authority = next;
}

void gr_authority_retire(struct gr_authority *authority)
{
    X509_free(authority->former);
    X509_free(authority->bridge);
    authority->former = authority->bridge = NULL;
}

void gr_authority_deinit(struct gr_authority *authority)
{
    gr_authority_retire(authority);
    X509_free(authority->present);
    *authority = (struct gr_authority){0};
}

// What is neither an address nor a name of the DNS is left out.
static void add_host(GENERAL_NAMES *names, const char *host)
{
    GENERAL_NAME *name = a2i_GENERAL_NAME(NULL, NULL, NULL, GEN_IPADD, host, 0);
    if (name == NULL && gr_config_is_host(host) && strchr(host, ':') == NULL)
        name = a2i_GENERAL_NAME(NULL, NULL, NULL, GEN_DNS, host, 0);
    (void)gr_tls_reason();
    gr_assert(name == NULL || sk_GENERAL_NAME_push(names, name));
}

X509 *gr_authority_issue(const struct gr_authority *authority, const struct gr_cluster *cluster,
    const char *name, const char *hosts, struct gr_wall now, struct gr_span lifetime,
    EVP_PKEY **ret_key)
{
    char host[GR_CONFIG_TEXT_MAX];
    GENERAL_NAMES *names = GENERAL_NAMES_new();
    *ret_key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
    gr_assert(names != NULL && *ret_key != NULL);
    X509 *made = draft(*ret_key, name, authority->present, now, lifetime.ns / 1000000000);
    extend(made, NULL, NID_basic_constraints, "critical,CA:FALSE");
    extend(made, NULL, NID_key_usage, "critical,digitalSignature");
    extend(made, NULL, NID_ext_key_usage, "serverAuth,clientAuth");
    for (uint32_t i = 0; gr_config_place(hosts, i, host); i++)
        add_host(names, host);
    gr_assert(X509_add1_ext_i2d(made, NID_subject_alt_name, names, 0, 0) == 1);
    GENERAL_NAMES_free(names);
    sign(made, cluster, authority);
    return made;
}

// ---- bytes -----------------------------------------------------------------------------------

void gr_authority_encode(struct gr_writer *out, const struct gr_authority *authority)
{
    const X509 *const all[] = {authority->present, authority->former, authority->bridge};
    gr_write_u8(out, FORMAT);
    gr_write_bytes(out, gr_bytes(authority->salt, sizeof authority->salt));
    for (size_t i = 0; i < GR_COUNT(all) && all[i] != NULL; i++) {
        uint8_t *der = NULL;
        int size = i2d_X509(all[i], &der);
        gr_assert(size > 0);
        gr_write_block(out, gr_bytes(der, (size_t)size));
        OPENSSL_free(der);
    }
}

static X509 *read_certificate(struct gr_reader *in)
{
    struct gr_bytes der = gr_read_block(in, DER_BYTES_MAX);
    X509 *read = in->bad ? NULL : d2i_X509(NULL, &der.data, (long)der.size);
    if (read == NULL)
        gr_reader_fail(in);
    return read;
}

// Sets authority->secret. False: none of the secrets yields the CA's key.
static bool find_secret(const struct gr_cluster *cluster, struct gr_authority *authority)
{
    bool found = false;
    for (uint8_t i = 0; i < cluster->secrets.count && !found; i++) {
        authority->secret = cluster->secrets.secret[i].number;
        EVP_PKEY *key = key_of(cluster, authority);
        found = X509_verify(authority->present, key) == 1;
        EVP_PKEY_free(key);
    }
    return found;
}

bool gr_authority_decode(
    struct gr_bytes value, const struct gr_cluster *cluster, struct gr_authority *ret)
{
    struct gr_reader in = gr_reader_of(value);
    const uint8_t *salt = gr_read_u8(&in) == FORMAT ? gr_reader_take(&in, sizeof ret->salt) : NULL;
    *ret = (struct gr_authority){0};
    if (salt == NULL)
        return false;
    memcpy(ret->salt, salt, sizeof ret->salt);
    ret->present = read_certificate(&in);
    if (gr_reader_left(&in) > 0) {
        ret->former = read_certificate(&in);
        ret->bridge = read_certificate(&in);
    }
    bool good =
        gr_reader_done(&in) && find_secret(cluster, ret) &&
        (ret->former == NULL || X509_verify(ret->bridge, X509_get0_pubkey(ret->former)) == 1);
    (void)gr_tls_reason();
    if (!good)
        gr_authority_deinit(ret);
    return good;
}

void gr_authority_print(struct gr_writer *out, const struct gr_authority *authority)
{
    BIO *text = BIO_new(BIO_s_mem());
    char *data = NULL;
    gr_assert(text != NULL && PEM_write_bio_X509(text, authority->present));
    gr_assert(authority->former == NULL || PEM_write_bio_X509(text, authority->former));
    long size = BIO_get_mem_data(text, &data);
    gr_write_bytes(out, gr_bytes(data, (size_t)size));
    BIO_free(text);
}

bool gr_authority_save(const struct gr_authority *authority, const char *data, char *why)
{
    char path[GR_DATADIR_PATH_BYTES];
    struct gr_writer text;
    gr_writer_init(&text, (size_t)4 * DER_BYTES_MAX);
    gr_authority_print(&text, authority);
    gr_datadir_file(data, GR_FILE_CA, path);
    enum gr_err err = gr_file_write_bytes(path, gr_writer_bytes(&text), 0644, why, GR_WHY_BYTES);
    gr_writer_deinit(&text);
    return err == GR_OK;
}
