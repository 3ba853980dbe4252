// Declarations shared by the files that serve clients.
//
//   client.c         the listeners and their connections
//   pressure.c       which connections are read while client buffers are full
//   shares.c         their accounts at the scheduler
//   face.c           the host of the command sessions
//   redis_port.c     a connection that speaks the Redis protocol
//   http_port.c      a connection that speaks HTTP
//   reports.c        status reports of all members, for the admin routes
//   subscribers.c    published messages between sessions and links
//   demo_socket.c    the console's requests to `gramme demo`
#ifndef GR_SHELL_CLIENTS_H
#define GR_SHELL_CLIENTS_H

#include "api/protocol.h"
#include "shell/inside.h"

// The protocol of a listener.
struct gr_port {
    struct gr_protocol protocol;
    // A new session, which takes over the connection's command session.
    void *(*open)(
        struct gr_server *server, struct gr_redis *commands, bool loopback, bool is_spare);
};
extern const struct gr_port gr_redis_port, gr_http_port;

// ---- client.c --------------------------------------------------------------------------------

// The session of that connection, which is flushed in this turn; NULL if it has been closed.
void *gr_clients_wake(struct gr_server *server, uint64_t id);
void gr_face_timer(void *host, struct gr_redis *session, struct gr_span span);
void gr_face_sessions(void *host, void (*visit)(void *arg, struct gr_redis *session), void *arg);
void gr_face_kill(void *host, struct gr_redis *session);

// ---- face.c, redis_port.c, subscribers.c -----------------------------------------------------

struct gr_redis_host gr_face_host(struct gr_server *server);
void gr_face_look(struct gr_server *server); // once a second
extern const struct gr_count_calls gr_subscriber_counts;
// Completes server->clients.host.
void gr_subscribers_init(struct gr_server *server);
// The error that a Redis client gets.
const char *gr_refusal_text(enum gr_refusal why);

// ---- reports.c, demo_socket.c ----------------------------------------------------------------

// The connection with that id is told through `done`, later, unless it has been closed.
typedef void gr_reports_done(void *session, const struct gr_member_report *report, uint32_t count);
void gr_reports_init(struct gr_server *server);
void gr_reports_close(struct gr_server *server);
void gr_reports_ask(struct gr_server *server, uint64_t id, enum gr_report report,
    struct gr_bytes user, gr_reports_done *done);
// gr_redis_host.kill_on_peers.
void gr_reports_kill(void *host, struct gr_redis *session, struct gr_bytes filters);

typedef void gr_demo_done(void *session, struct gr_bytes answer);
void gr_demo_ask(struct gr_server *server, uint64_t id, const char *line, gr_demo_done *done);
void gr_demo_close(struct gr_server *server);

// ---- shares.c --------------------------------------------------------------------------------

void gr_shares_init(struct gr_server *server);
void gr_shares_info(const struct gr_server *server, struct gr_metrics *metrics);

#endif
