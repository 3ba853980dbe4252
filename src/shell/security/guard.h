// Access control: TLS, authentication, joining and audit. Private to the shell.
//
//   guard.c     connection policy by source address; users, bucket properties and the CA as
//               cluster metadata
//   trust.c     this node's certificate and its trusted CAs
//   secrets.c   rotation of the cluster secret
//   logins.c    password checks off the event loop, with rate limiting
//   login_cache.c  the hashes of passwords that have been checked
//   audit.c     the audit log
//   admit.c     join tokens and the admission of joining nodes
//   newcomer.c  the joining node's side of admission
//
// When a function returns false, `why` (GR_WHY_BYTES) holds the error message.
#ifndef GR_SHELL_GUARD_H
#define GR_SHELL_GUARD_H

#include <uv.h>

#include "redis/redis.h"
#include "shell/config/cluster.h"
#include "shell/config/config.h"
#include "shell/security/login_cache.h"
#include "wire/peer/join.h"

struct gr_server;
struct gr_conn;

// ---- guard.c ---------------------------------------------------------------------------------

extern const struct gr_redis_guard gr_guard_face;

// Callbacks to the client connections, which gr_clients_init registers. `id` is a connection id.
struct gr_guard_clients {
    bool (*is_open)(const struct gr_server *server, uint64_t id);
    // Delivers the password hash that the connection waits for. A closed connection ignores it.
    void (*hashed)(struct gr_server *server, uint64_t id, const struct gr_digest *hash);
    void (*users_changed)(struct gr_server *server);
    // The connection is sent nothing until that round of confirmation has ended (spread-1).
    void (*hold_replies)(struct gr_server *server, uint64_t id, uint64_t round);
};

// Behind gr_roster_open. `exposed`: an address at which it will listen and that other machines reach, or NULL.
// Returns an exit code, having said why.
int gr_guard_open(struct gr_server *server, const char *exposed);
void gr_guard_reload(struct gr_server *server); // SIGHUP
void gr_guard_learned(struct gr_server *server, const struct gr_fact *fact);
// guard-1, for one who is on `loopback` or not.
bool gr_guard_is_far(const struct gr_server *server, bool loopback);
bool gr_guard_takes_plain(const struct gr_server *server, bool loopback);
void gr_guard_info(const struct gr_server *server, struct gr_metrics *info);

// ---- trust.c ---------------------------------------------------------------------------------

// The first expiry among a set of certificates (trust-3). Zeroed, the set is empty.
struct gr_expiry {
    struct gr_wall ends, warns, warned;
};

// The state of the watch on the certificate files of one port (trust-5).
struct gr_trust_files {
    uint64_t loaded;   // their stamp at the last successful load
    uint64_t reported; // a hash of the last failure that was logged
};

struct gr_trust {
    SSL_CTX *clients, *peers;                  // NULL: TLS is not set up
    uint8_t fingerprint[GR_FINGERPRINT_BYTES]; // of the last certificate that it shows
    struct gr_wall made;                       // when it signed its own; 0: it is of a file
    struct gr_expiry node_expiry, client_port_expiry;
    struct gr_trust_files node_files, client_port_files;
    uint32_t seconds; // calls of gr_trust_look
    bool rotating;
};

// From the files, or the cluster's CA; there may be neither. If the load for a port fails, that
// port keeps its certificate.
bool gr_trust_load(struct gr_server *server, char *why);
// The cluster CA is not in use, or it is derived from one of this file's secrets.
bool gr_trust_fits(const struct gr_server *server, const struct gr_cluster *cluster);
void gr_trust_look(struct gr_server *server); // once a second
void gr_trust_deinit(struct gr_trust *trust);
struct gr_wall gr_trust_ends(const struct gr_server *server); // the first expiry
bool gr_trust_ends_soon(const struct gr_server *server);
// The other side has shown a certificate, which was good; and it is one for that member (trust-2).
bool gr_trust_is_shown(const struct gr_tls *tls);
bool gr_trust_names(const struct gr_tls *tls, const struct gr_member *member);

// ---- secrets.c -------------------------------------------------------------------------------

struct gr_secrets_state {
    struct gr_token_key token_key[GR_SECRETS_MAX]; // one for each secret
};

// The links must be told of it (gr_links_on_secrets).
struct gr_secrets_change {
    uint8_t removed[GR_SECRETS_MAX]; // their numbers
    uint8_t removed_count;
    bool added;
};

// The cluster file has been read.
void gr_secrets_open(struct gr_server *server);
// SIGHUP. Reads the secrets from the cluster file again, and logs the outcome.
struct gr_secrets_change gr_secrets_reload(struct gr_server *server);
// The key that signs contexts now.
const struct gr_token_key *gr_secrets_token_key(const struct gr_server *server);
// During a rotation, the name of a member that is not linked by the new secret; otherwise NULL.
const char *gr_secrets_awaited(const struct gr_server *server);

// ---- logins.c --------------------------------------------------------------------------------

struct gr_logins {
    uv_timer_t timer;
    uv_work_t work;
    struct gr_login *hashed; // by a thread, at present
    struct gr_list waiting, sources;
    struct gr_map by_address;
    struct gr_login_cache cache;
};

void gr_logins_init(struct gr_server *server);
void gr_logins_close(struct gr_server *server);
void gr_logins_deinit(struct gr_logins *logins);
void gr_logins_look(struct gr_server *server); // once a second
bool gr_logins_hash(void *host, uint64_t id, const char *address,
    const struct gr_redis_password *password, struct gr_digest *ret_hash);

// ---- audit.c ---------------------------------------------------------------------------------

struct gr_audit {
    struct gr_map by_mark;
    struct gr_list repeats; // oldest first
};

// A change: on the disk when this returns.
void gr_audit_change(void *host, const struct gr_audit_event *event);
void gr_audit_login(struct gr_server *server, struct gr_bytes user, const char *address, bool good);
void gr_audit_refused(struct gr_server *server, const char *address, const char *why);
// The setting audit_log names nothing, or a file that can be written.
bool gr_audit_open(const struct gr_server *server, char *why);
// Once a second, and when the server has `stopped`.
void gr_audit_look(struct gr_server *server);
// The last events, oldest first.
bool gr_audit_reply(
    const struct gr_server *server, int64_t count, const struct gr_resp *resp, char *why);

// ---- admit.c, newcomer.c ---------------------------------------------------------------------

enum { GR_TOKENS_MAX = 256 };

struct gr_tokens {
    struct gr_token_given {
        uint8_t secret[GR_MAC_SECRET_BYTES];
        struct gr_wall ends;
        bool used;
    } given[GR_TOKENS_MAX];
    uint64_t count; // the newest takes the place of the oldest
};

void gr_admit_token(
    struct gr_server *server, struct gr_span lifetime, char ret[GR_JOIN_TOKEN_BYTES]);
// `input` is everything that a joining node has sent. True: it is answered.
bool gr_admit_take(struct gr_conn *conn, struct gr_bytes input);

// Before all else. If `join` is a token it is used, unless that was done at an earlier start, and is its address
// from then on.
bool gr_join_by_token(struct gr_config *config, char *why);
// Asks those of `join`, else the other founders, for the CA and the users: these are then in the file ACCESS.
// `ret_member` receives the address of the node that answered.
bool gr_join_by_secret(
    const struct gr_server *server, char ret_member[GR_CONFIG_TEXT_MAX], char *why);

#endif
