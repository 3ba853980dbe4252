// The slot map that Redis Cluster clients get, and the redirection of their commands.
#ifndef GR_REDIS_SLOTS_H
#define GR_REDIS_SLOTS_H

#include "redis/redis_inside.h"

// An address as Redis prints it: an IPv6 host has no brackets.
struct gr_endpoint {
    char host[GR_NAME_BYTES_MAX + 1];
    unsigned port;
};

// The member to which clients of this node should send the keys of the partition. The node is ready.
uint16_t gr_slots_member(const struct gr_redis_host *host, uint32_t partition);
// The slot that the map gives to a member that is stopping or has just left the ring, or -1. Scans ignore it.
int gr_slots_kept(const struct gr_redis *session, uint16_t member);
// The member is one of those that this node shows to its clients.
bool gr_slots_lists(const struct gr_redis_host *host, uint16_t member);
// It would be one of those, but does not accept clients now.
bool gr_slots_is_down(const struct gr_redis_host *host, uint16_t member);
// Of such a member, or of one that gr_slots_member has returned.
struct gr_endpoint gr_slots_endpoint(const struct gr_redis_host *host, uint16_t member);
// The partitions that the map gives to this node, a bit each. Empty if the session is
// not of the Redis Cluster port, where every node answers for all keys.
struct gr_bytes gr_slots_own(struct gr_redis *session, struct gr_redis_command *cmd);
// slots-8. The session has been opened, or fetches the map.
void gr_slots_refresh(struct gr_redis *session, bool fetches);
// Before a command of the Redis Cluster port starts. It may fail with MOVED or CLUSTERDOWN.
void gr_slots_redirect(struct gr_redis *session, struct gr_redis_command *cmd);
// True if this node has the slot of the command's first key, and no pipelined command has been redirected.
bool gr_slots_is_direct(const struct gr_redis *session, const struct gr_redis_command *cmd);

#endif
