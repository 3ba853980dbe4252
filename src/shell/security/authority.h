// The cluster's built-in certificate authority (docs/decisions/0006-tls.md).
#ifndef GR_SHELL_AUTHORITY_H
#define GR_SHELL_AUTHORITY_H

#include <openssl/x509.h>

#include "base/bytes.h"
#include "shell/config/cluster.h"

// Owns its certificates. Zeroed, there is none.
struct gr_authority {
    uint8_t salt[32];
    uint8_t secret; // the number of the cluster secret that the present CA is derived from
    X509 *present;
    X509 *former, *bridge; // while it is being replaced; the present one, signed by the former
};

// The first CA, of the oldest secret; or the next, of the newest secret, if there is one and no former.
void gr_authority_advance(
    struct gr_authority *authority, const struct gr_cluster *cluster, struct gr_wall now);
void gr_authority_retire(struct gr_authority *authority);
void gr_authority_deinit(struct gr_authority *authority);

// As the value of GR_FACT_AUTHORITY. False: it is none of this cluster, and *ret is zeroed.
void gr_authority_encode(struct gr_writer *out, const struct gr_authority *authority);
bool gr_authority_decode(
    struct gr_bytes value, const struct gr_cluster *cluster, struct gr_authority *ret);
// Appends, as PEM, what is to be trusted.
void gr_authority_print(struct gr_writer *out, const struct gr_authority *authority);
// The same as ca.pem of a data directory. False: `why` (GR_WHY_BYTES) has one sentence.
bool gr_authority_save(const struct gr_authority *authority, const char *data, char *why);

// A new key and its certificate, both the caller's, for the node `name`. `hosts`: names and addresses with commas between.
X509 *gr_authority_issue(const struct gr_authority *authority, const struct gr_cluster *cluster,
    const char *name, const char *hosts, struct gr_wall now, struct gr_span lifetime,
    EVP_PKEY **ret_key);

#endif
