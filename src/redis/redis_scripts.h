// The interface between Redis sessions and the host that stores and runs Lua scripts.
#ifndef GR_REDIS_REDIS_SCRIPTS_H
#define GR_REDIS_REDIS_SCRIPTS_H

#include "base/base.h"

enum { GR_SCRIPT_NAME_BYTES = 40, GR_SCRIPT_WHY_BYTES = 400 };

struct gr_redis;

// A script that runs has come so far. Borrowed until its next step.
struct gr_script;
struct gr_script_news {
    enum { GR_SCRIPT_CALLS, GR_SCRIPT_RESTS, GR_SCRIPT_DONE, GR_SCRIPT_FAILED } what;
    const struct gr_bytes *word; // CALLS: a command, whose reply the next step brings
    uint32_t count;
    struct gr_span rest;  // RESTS: so long, that others may work
    struct gr_bytes text; // DONE: its reply, in RESP. FAILED: an error, with its first word
    // NULL, or a static error text: the script has met a limit or a refusal that Redis lacks (redis_script-4).
    const char *exceeded;
};

// How a script has entered the cache, from the most disposable to the least.
enum gr_script_origin {
    GR_SCRIPT_EVALUATED,
    GR_SCRIPT_FETCHED,
    GR_SCRIPT_LOADED,
    GR_SCRIPT_ORIGINS
};

// Who keeps and runs scripts (shell/lua/script.h). A name is the SHA-1 of the source, in lower case.
struct gr_redis_scripts {
    void *host;
    // False: `why` (GR_SCRIPT_WHY_BYTES) has an error.
    bool (*load)(void *host, struct gr_bytes source, enum gr_script_origin origin, char *ret_name,
        char *why);
    bool (*has)(void *host, const char *name);
    void (*flush)(void *host);
    // Asks the other nodes for a script, or flushes the caches of all nodes if `name` is NULL.
    // True: gr_redis_script_wake follows, but not within this call. False: nobody is waited for.
    bool (*ask_peers)(void *host, uint64_t session_id, const char *name);
    // One that it has. The first `keys` of the words are keys; all are copied. NULL: there is no room.
    struct gr_script *(*start)(void *host, const char *name, const struct gr_bytes *word,
        uint32_t keys, uint32_t count, bool resp3, const struct gr_redis *session);
    struct gr_script_news (*step)(struct gr_script *script, struct gr_bytes reply); // in RESP2
    void (*end)(struct gr_script *script); // wherever it stands
};

// Whether the ACL rules of the session's user allow a command of one or more words.
enum gr_script_permission { GR_SCRIPT_DENIED, GR_SCRIPT_ALLOWED, GR_SCRIPT_NO_SUCH_COMMAND };
enum gr_script_permission gr_redis_script_permission(
    const struct gr_redis *session, const struct gr_bytes *word, uint32_t count);
// The request of ask_peers has ended.
void gr_redis_script_wake(struct gr_redis *session);

// ---- redis_script_cache.c: for the Redis server only -----------------------------------------

struct gr_redis_command;

// A session's request to other nodes about scripts. Zeroed at first.
struct gr_redis_script_wait {
    bool pending;
    uint32_t next; // the first argument of the waiting command that has not been looked up
};

// Called before a script command starts. False: the command waits for other nodes, and the
// session's timer fires when they have answered. After it has returned true, another call asks again.
bool gr_redis_script_is_ready(struct gr_redis *session, struct gr_redis_command *cmd);
// Finds the script of an EVALSHA, or stores that of an EVAL. False: the command has failed.
bool gr_redis_script_find(struct gr_redis *session, struct gr_redis_command *cmd, char *ret_name);

#endif
