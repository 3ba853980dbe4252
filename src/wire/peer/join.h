// The join protocol, which gives a new node the users and the cluster CA
// (docs/internals/peer-protocol.md, "Joining").
//
//      joining node                        member, on its peer port, over TLS
//      its name, proof of a key    ---->
//                                  <----   proof of the same key, the cluster file, the CA and
//                                          the users; or the reason for rejection
//
// The key is the secret of a join token or the cluster secret. A proof is valid for one connection
// only, which prevents man-in-the-middle attacks.
#ifndef GR_WIRE_JOIN_H
#define GR_WIRE_JOIN_H

#include "base/error.h"
#include "core/data/ring.h"
#include "core/members/facts.h"
#include "wire/mac.h"
#include "wire/tls.h"

#define GR_JOIN_PREFIX "gramme1-"

enum {
    GR_JOIN_TOKEN_BYTES = 320,
    GR_JOIN_REASON_BYTES = 240,
    GR_JOIN_ANSWER_BYTES_MAX = 64 << 20,
    GR_FINGERPRINT_BYTES = 32,
    GR_JOIN_MARK_BYTES = 2, // enough to tell a join request from a peer handshake
};

enum { GR_JOIN_TOKEN_MS = 3600000, GR_JOIN_TOKEN_MS_MAX = 7 * 24 * GR_JOIN_TOKEN_MS };

struct gr_join_token {
    char address[GR_NAME_BYTES_MAX + 1];       // for peers, of the member that made it
    uint8_t fingerprint[GR_FINGERPRINT_BYTES]; // of the CA's key
    uint8_t secret[GR_MAC_SECRET_BYTES];
    struct gr_wall ends;
};

// One word that begins with GR_JOIN_PREFIX.
void gr_join_token_print(const struct gr_join_token *token, char ret[GR_JOIN_TOKEN_BYTES]);
// False also if it was cut off or mistyped.
bool gr_join_token_read(const char *text, struct gr_join_token *ret);

// A key, and the connection on which it is proven.
struct gr_join_key {
    const uint8_t *secret;
    uint8_t binding[GR_TLS_BINDING_BYTES];
};

struct gr_join_request {
    char name[GR_NAME_BYTES_MAX + 1];
    uint8_t proof[GR_MAC_BYTES];
};

void gr_join_ask(struct gr_writer *out, const struct gr_join_key *key, const char *name);
// `input` has at least GR_JOIN_MARK_BYTES.
bool gr_join_is_request(struct gr_bytes input);
// GR_ERR_NOT_FOUND: more bytes are needed. GR_ERR_INVALID: it is none.
[[nodiscard]] enum gr_err gr_join_read_request(struct gr_bytes input, struct gr_join_request *ret);
bool gr_join_proves(const struct gr_join_request *request, const struct gr_join_key *key);

// A joining node gets the facts of this kind: the users and the CA.
bool gr_join_carries(enum gr_fact_kind kind);
void gr_join_welcome(struct gr_writer *out, const struct gr_join_key *key,
    struct gr_bytes cluster_file, const struct gr_facts *facts);
void gr_join_refuse(struct gr_writer *out, const char *reason);
// A whole answer. *ret_cluster_file is within it; `facts` takes what it brings, and is not to be used if this fails:
// ret_reason is then one printable sentence.
bool gr_join_read_answer(struct gr_bytes input, const struct gr_join_key *key,
    struct gr_bytes *ret_cluster_file, struct gr_facts *facts,
    char ret_reason[GR_JOIN_REASON_BYTES]);

#endif
