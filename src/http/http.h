// The HTTP server: one client connection as a state machine. Bytes go in, and bytes come out.
//
// It serves Riak's resource tree, the admin routes, the metrics and the console
// (docs/reference/http-api.md). It has no access to the node. It translates each request into
// commands (api/commands.h), which its host runs on the connection's command session.
//
// The functions without a comment have the contracts of api/protocol.h. No call frees the session.
#ifndef GR_HTTP_HTTP_H
#define GR_HTTP_HTTP_H

#include "api/commands.h"
#include "api/metrics.h"
#include "api/pattern.h"
#include "api/protocol.h"
#include "core/members/agreed.h"
#include "wire/token.h"

struct gr_http;

// What the server knows of the node at this moment.
struct gr_http_node {
    uint8_t n, r, w; // of the cluster
    const struct gr_token_key *token_key;
    uint64_t users_version; // changes with every change of a user
    bool is_riak;           // http_dialect = riak
};

// Every function gets `host`, and none calls back into the session before it returns.
struct gr_http_host {
    void *host;
    const struct gr_buckets *buckets;
    const struct gr_patterns *patterns;
    struct gr_traffic *traffic;
    const struct gr_instant *now; // recent
    struct gr_wall (*wall)(void *host);
    struct gr_http_node (*node)(void *host);
    // NULL if the node can serve requests; otherwise the reason. With `complete`, it must also have
    // connected to its peers and received every partition that it owns.
    const char *(*unready)(void *host, bool complete);
    void (*random)(void *host, uint8_t *ret, size_t size); // unpredictable bytes

    // The command session; see gr_redis_call. The host calls gr_http_flushed when a reply may be there.
    void (*call)(void *host, const struct gr_api_call *call);
    const struct gr_reply *(*reply)(
        void *host, struct gr_arena *arena, struct gr_api_failure *ret_failure);
    gr_api_authorize *authorize;
    // The session becomes the default user if that needs no password. False: it has no user now.
    bool (*log_out)(void *host);
    // The session's user is admitted only from loopback.
    bool (*needs_loopback)(void *host);

    // Asks every member, as the session's user. gr_http_reported follows.
    void (*report)(void *host, enum gr_report report);
    // Sends a line to `gramme demo`. gr_http_demo_answered follows. NULL: this is not a demo.
    void (*demo)(void *host, const char *line);
};

// Which values of the header Host are accepted (http_guard-2).
enum gr_http_hosts {
    GR_HTTP_HOSTS_ANY,
    GR_HTTP_HOSTS_LOCAL_OR_LOGIN, // any, if the request has credentials
    GR_HTTP_HOSTS_LOCAL,
};

struct gr_http_config {
    enum gr_http_hosts hosts;
    bool is_spare;             // the connection exceeds maxclients (http_guard-5)
    const char *own_host;      // counts as local; it outlives the session
    struct gr_bytes own_names; // likewise, separated by commas
    uint32_t timeout_s;        // for a request to arrive, and for a response to be read
};

// Both arguments are copied. Never NULL.
struct gr_http *gr_http_new(const struct gr_http_host *host, const struct gr_http_config *config);
void gr_http_free(struct gr_http *http);

void gr_http_input(struct gr_http *http, struct gr_bytes bytes);
void gr_http_input_end(struct gr_http *http);
struct gr_writer *gr_http_output(struct gr_http *http);
void gr_http_flushed(struct gr_http *http);
void gr_http_write_refusal(struct gr_writer *to, enum gr_refusal why);
void gr_http_send_away(struct gr_http *http, enum gr_refusal why);
bool gr_http_look(struct gr_http *http, uint64_t stalled_ms, bool reading);

// The reports are borrowed, and sorted by the names of their members.
void gr_http_reported(struct gr_http *http, const struct gr_member_report *report, uint32_t count);
// Everything that the demo has written; its last line is "ok" or "error: ...".
void gr_http_demo_answered(struct gr_http *http, struct gr_bytes answer);

struct gr_session_state gr_http_state(const struct gr_http *http);
bool gr_http_is_idle(const struct gr_http *http); // it is between two requests
// It exceeds maxclients, and has not asked for a health check or the metrics.
bool gr_http_is_refused(const struct gr_http *http);

#endif
