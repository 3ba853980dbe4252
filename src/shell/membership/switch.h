// The upgrade switchover to formats that only the newest release can read: when it happens and
// which members it waits for.
#ifndef GR_SHELL_SWITCH_H
#define GR_SHELL_SWITCH_H

#include "base/error.h"

struct gr_server;

// The frames that every member reads, for good (gr_node_config.spoken).
uint8_t gr_switch_spoken(const struct gr_server *server);
// The cluster does not switch over before that member speaks the newest frames.
bool gr_switch_awaits(const struct gr_server *server, uint16_t member);
// No member is awaited, but this node has not switched over yet.
bool gr_switch_is_possible(const struct gr_server *server);
// A link came up, or time has passed: is it time? Not within a step.
void gr_switch_look(struct gr_server *server);
// A member that is past it says so. Likewise.
void gr_switch_told(struct gr_server *server);
// switch-2. Tells that member of the switchover, if it has a link.
void gr_switch_announce(struct gr_server *server, uint16_t member);
// The cluster has switched over, and this node has not written that down.
bool gr_switch_is_due(const struct gr_server *server);
// Does so, and tells the node; gr_links_part follows. Not within a step.
void gr_switch_take(struct gr_server *server);
// The same when the process begins; it also raises a directory of an older format. On failure
// ret_why holds one sentence: GR_ERR_INVALID (its settings do not fit any more), or as of
// gr_datadir_raise.
[[nodiscard]] enum gr_err gr_switch_open(struct gr_server *server, char *ret_why, size_t why_size);

#endif
