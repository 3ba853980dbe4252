// The certificate files that the operator configures: tls_cert, tls_key, tls_ca,
// tls_client_port_cert and tls_client_port_key. trust.c decides when they are loaded.
//
// When a function fails, `why` (GR_WHY_BYTES) holds the error message.
#ifndef GR_SHELL_CERTIFICATES_H
#define GR_SHELL_CERTIFICATES_H

#include "shell/config/config.h"
#include "wire/tls.h"

bool gr_certificates_has(const struct gr_config *config, enum gr_setting setting);
// Fails if a setting is given without the others that it requires.
bool gr_certificates_check_settings(const struct gr_config *config, char *why);
// Values that change when a file is written, replaced or removed: tls_cert, tls_key or tls_ca for the
// first, and the two files of the client port for the second.
uint64_t gr_certificates_node_stamp(const struct gr_config *config);
uint64_t gr_certificates_client_port_stamp(const struct gr_config *config);

// A context for the peer port that trusts tls_ca and has no certificate yet, or NULL.
SSL_CTX *gr_certificates_peer_context(const struct gr_config *config, char *why);
// Loads tls_cert and tls_key into a context from gr_certificates_peer_context. Its chain ends at the
// first certificate in tls_ca. If `ret_clients` is not NULL, it receives a context for the client
// port that has the whole chain of the file.
bool gr_certificates_use(
    const struct gr_config *config, SSL_CTX *peers, SSL_CTX **ret_clients, char *why);
// A context with tls_client_port_cert and its key, or NULL.
SSL_CTX *gr_certificates_client_port_context(const struct gr_config *config, char *why);
// A context for the client port with the certificate, key and chain of `from`.
SSL_CTX *gr_certificates_copy(SSL_CTX *from);

#endif
