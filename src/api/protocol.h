// What a listener needs from the protocol of its connections.
//
// shell/clients/client.c implements connection limits, TLS, backpressure and draining for every
// protocol through this table. Each function and each part of the state has the contract of its
// namesake in redis/redis.h.
#ifndef GR_API_PROTOCOL_H
#define GR_API_PROTOCOL_H

#include "core/request.h"

// Why a connection is closed before it is served.
enum gr_refusal {
    GR_REFUSAL_FULL,      // maxclients is reached
    GR_REFUSAL_NO_LOGIN,  // it has not authenticated in time
    GR_REFUSAL_NO_TLS,    // it begins a TLS handshake, but the node has no certificate
    GR_REFUSAL_PLAINTEXT, // it must use TLS
};

struct gr_session_state {
    bool wants_input, awaits_reader, awaits_input, closing;
    size_t unread, held; // bytes
};

struct gr_protocol {
    const char *name; // for the log
    void (*free)(void *session);
    void (*input)(void *session, struct gr_bytes bytes);
    void (*input_end)(void *session);
    void (*result)(void *session, const struct gr_result *result);
    struct gr_writer *(*output)(void *session);
    // Also called after the connection's command session has had a timer or a password hash.
    void (*flushed)(void *session);
    // Appends the response to a connection that has no session.
    void (*write_refusal)(struct gr_writer *to, enum gr_refusal why);
    void (*send_away)(void *session, enum gr_refusal why);
    struct gr_session_state (*state)(const void *session);
    // Once a second, for timeouts; may be NULL. `stalled_ms`: how long output has waited for the
    // client; `reading`: its socket is being read. False: close the connection at once.
    bool (*look)(void *session, uint64_t stalled_ms, bool reading);
};

#endif
