// Spreads the metadata that requests depend on: users, bucket properties, cluster-wide settings and the
// CA. Private to the shell.
#ifndef GR_SHELL_SPREAD_H
#define GR_SHELL_SPREAD_H

#include <uv.h>

#include "core/members/members.h"

struct gr_server;

enum gr_greeting : uint8_t { GR_GREETING_AWAITED, GR_GREETING_ECHO, GR_GREETING_RECEIVED };

struct gr_spread {
    // Rounds of confirmation are numbered from 1.
    uint64_t begun, ended;
    struct gr_facts unsent;          // changes for the next round
    uint8_t awaited[GR_MEMBERS_MAX]; // the paths on which each member may still confirm
    uv_timer_t timer;
    void (*on_progress)(struct gr_server *server); // `ended` has risen, or the node has caught up
    // Catching up.
    enum gr_greeting greeting[GR_MEMBERS_MAX];
    uint64_t since_ms, awake_ms;
    bool is_caught_up; // The node may act on its metadata.
};

void gr_spread_init(struct gr_server *server);
void gr_spread_close(struct gr_server *server);

// This node has changed a fact.
void gr_spread_changed(struct gr_server *server, const struct gr_fact *fact);
// Sends the changes so far. They are confirmed when `ended` reaches the returned number.
uint64_t gr_spread_confirm(struct gr_server *server);
// Called for all talk of a member. True: it was a PUSH or a PUSHED, and has been handled.
bool gr_spread_take(struct gr_server *server, uint16_t member, const struct gr_talk *talk);

void gr_spread_begin(struct gr_server *server); // The node begins to connect to the members.
void gr_spread_greet(struct gr_server *server, uint16_t member); // before all else on a new link
// Sets is_caught_up when it is due. `expects_links`: a member may still be connecting.
void gr_spread_catch_up(struct gr_server *server, bool expects_links);
// Notices a pause of the process. Call it every second.
void gr_spread_look(struct gr_server *server);
// Likewise, and returns true until the node has caught up after a pause.
bool gr_spread_is_resuming(struct gr_server *server);
// The node uses its metadata without a link to any member.
bool gr_spread_is_isolated(const struct gr_server *server);

#endif
