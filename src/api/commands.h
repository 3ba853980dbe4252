// How another protocol runs the server's commands.
//
// Authentication, ACLs, the audit log, memory budgets and key operations are implemented once, by
// the command session of src/redis. The HTTP server has one such session for each connection, and
// translates each request into commands. Replies come back as RESP3 values.
#ifndef GR_API_COMMANDS_H
#define GR_API_COMMANDS_H

#include "api/bucket.h"
#include "wire/resp_reply.h"

enum gr_api_mode {
    GR_API_RUN,     // it is authorized, then executed
    GR_API_TRUSTED, // it is only executed, as a step of a request that was authorized
};

// One command. A session has one in flight at most. Everything is borrowed for the call.
struct gr_api_call {
    const struct gr_bytes *word;
    uint32_t count;
    enum gr_api_mode mode;
    bool continues; // keys stay watched, and a MULTI/EXEC block stays open
    bool
        is_consistent; // a GR.PUT of a strict key only updates with a context, and only creates without
    struct gr_bytes bucket; // a valid name; empty: "default"
    struct gr_props props;  // they take precedence over those of the bucket
    struct gr_span timeout; // 0: the default
};

// Why a consistent write without a context is refused.
#define GR_API_KEY_EXISTS                                                                          \
    "the key exists, and its bucket is consistent; send the X-Riak-Vclock of a read, or "          \
    "If-Match: * to replace any value"

// What an error reply says in words.
struct gr_api_failure {
    enum gr_prefix prefix;
    bool has_no_plan;    // GR.CLUSTER PLAN has found nothing staged
    enum gr_err err;     // GR_OK if the error did not come from the core
    bool indeterminate;  // a write may still take effect
    uint8_t got, wanted; // replicas, if a quorum was not met
    bool degraded;       // also of a success: it rests on a degraded read
};

// Makes the ACL decision for a call without executing it. Returns NULL, or the denial in `arena`.
typedef const struct gr_reply *gr_api_authorize(void *host, const struct gr_api_call *call,
    struct gr_arena *arena, struct gr_api_failure *ret_failure);

// The commands that a node runs for its peers. The numbers are sent: append only.
enum gr_report {
    GR_REPORT_INFO,
    GR_REPORT_HINTS,
    GR_REPORT_TRANSFERS,
    GR_REPORT_REPAIR,
    GR_REPORT_KILL, // the only one that has arguments, or changes anything
    GR_REPORTS
};

// Its words, with a space between. The INFO omits the members, so its size is the same in any cluster.
static inline const char *gr_report_command(enum gr_report report)
{
    static const char *const command[GR_REPORTS] = {
        "INFO server clients memory persistence stats replication security entropy", "GR.HINTS",
        "GR.CLUSTER TRANSFERS", "GR.REPAIR STATUS", "CLIENT KILL"};
    gr_assert(report < GR_REPORTS);
    return command[report];
}

// What one member has reported.
struct gr_member_report {
    const char *name;
    struct gr_bytes reply; // in RESP3
    const char *error;     // why there is no reply, or NULL
};

#endif
