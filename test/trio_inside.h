// What trio.c and trio_clients.c share.
#ifndef GR_TEST_TRIO_INSIDE_H
#define GR_TEST_TRIO_INSIDE_H

#include "base/list.h"
#include "redis/redis.h"
#include "sim/world.h"
#include "test/trio.h"

enum { RINGS_MAX = 4 };

struct client {
    struct gr_redis *session; // its id is its index plus 1
    struct gr_instant timer;  // 0: not set
};

struct host {
    struct gr_node *node;
    struct gr_node_config config;
    struct gr_redis_shared shared;
    struct sim_disk disk;
    struct gr_instant slow_until; // scrub pages are delayed
    bool delays;                  // so are messages to it
    bool uninformed;              // reports of holders do not reach it
    bool up[GR_MEMBERS_MAX];      // its links
    bool mutes[GR_MEMBERS_MAX];   // what it sends there is lost
    int64_t skew_ms;
    struct {
        bool is_pending;
        int64_t ms;
        struct gr_instant doubts_until; // 0: there is no doubt
        struct gr_wall trusted_from;
    } pause;
    const struct gr_patterns *patterns; // or NULL
};

// An event that waits for its step.
struct waiting {
    struct gr_list_node link;
    struct gr_arena arena;
    struct gr_event event;
    int node;
    struct gr_instant at; // in trio.delayed: when it is stepped
};

struct trio_state {
    struct host *host;
    uint16_t nodes;
    trio_watcher *watcher;
    struct client client[TRIO_CLIENTS];
    struct gr_ring ring, later_ring[RINGS_MAX];
    int later_rings;
    uint32_t agreed[GR_AGREED_KEYS];
    struct gr_list queue, delayed;
    struct sim_image copy; // of a disk
    struct gr_instant now;
    struct gr_arena arena; // of what was handed out
    bool holds_syncs, drops[GR_MSG_TYPE_COUNT];
    uint64_t number; // of the latest actor
    uint64_t sent[GR_MSG_TYPE_COUNT], expiry_changes;
};

extern struct trio_state trio;

struct waiting *trio_push(int node, struct gr_event event);
struct gr_wall trio_wall(void *host);
void trio_open_session(int client);

#endif
