// Tells the other nodes whether this one has light connections, and learns the same of them (share-4).
//
// A heavy client at one node delays the clients of all others, because they share the replicas.
//
//   quiet-1  A linked peer has light connections unless its latest QUIET frame on that link denies it.
//
// Owns: what each link has said and heard.
#include "shell/peer/link.h"
#include "wire/peer/frame.h"

void gr_quiet_exchange(struct gr_server *server)
{
    struct gr_scheduler *scheduler = &server->turn.scheduler;
    bool is_quiet = !gr_scheduler_has_light(scheduler) && server->node != NULL;
    scheduler->peers_are_quiet = true;
    for (uint16_t member = 1; member < server->links.count; member++) {
        if (gr_links_version(server, member) == 0)
            continue;
        struct gr_conn *conn = server->links.peer[member]->conn;
        scheduler->peers_are_quiet &= conn->heard_quiet; // quiet-1
        if (conn->said_quiet == is_quiet)
            continue;
        gr_frame_close(&conn->out, &conn->frame);
        gr_frame_quiet(&conn->out, gr_conn_version(conn), is_quiet);
        if (!conn->out.bad) // Otherwise the send queue is full, and the next call tries again.
            conn->said_quiet = is_quiet;
        conn->out.bad = false;
        gr_conn_mark_dirty(conn);
    }
}

void gr_quiet_take(struct gr_conn *conn, bool is_quiet)
{
    conn->heard_quiet = is_quiet;
    conn->server->turn.scheduler.peers_are_quiet &= is_quiet;
}
