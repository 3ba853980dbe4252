// The Redis face: one client connection as a machine, bytes and results in, requests and bytes out.
//
// The shell owns the socket and moves bytes; everything that Redis clients can see is decided here.
//
//     bytes read      -> gr_redis_input(session, bytes)
//     REPLY effect    -> gr_redis_result(session, result)       result->ticket: low 32 bits count
//     ACKED effect    -> gr_redis_acked(session, ticket, acks, durable)
//     timer fired     -> gr_redis_timer(session)
//     after any call  -> send what gr_redis_output(session) holds, then gr_redis_flushed(session);
//                        read on only while gr_redis_wants_input(session);
//                        once all is sent, close if gr_redis_closing(session)
//
// Calls never close or free the session; the shell frees it with gr_redis_free when the socket is
// gone, and then drops what still arrives for its tickets. Not thread-safe: one loop, one thread.
#ifndef GR_WIRE_REDIS_H
#define GR_WIRE_REDIS_H

#include "api/commands.h"
#include "api/metrics.h"
#include "base/bytes.h"
#include "base/map.h"
#include "core/members/agreed.h"
#include "core/members/members.h"
#include "core/node.h"
#include "core/placement/stage.h"
#include "core/scheduler/scheduler.h"
#include "redis/admin/user.h"
#include "redis/pubsub/pubsub.h"
#include "redis/redis_scripts.h"
#include "redis/redis_stats.h"
#include "wire/resp.h"
#include "wire/token.h"

struct gr_redis;

// The version that Redis clients are told; they choose features by it.
#define GR_REDIS_VERSION        "7.0.0"
#define GR_REDIS_VERSION_NUMBER 0x070000

enum {
    GR_REDIS_WINDOW = 128,            // commands of one connection under way at once
    GR_REDIS_CALLS_MAX = 64,          // requests of one command under way at once
    GR_REDIS_INPUT_SLACK = 64 << 10,  // unread bytes kept while commands wait their turn
    GR_STRANGER_BYTES_MAX = 16 << 10, // of commands before a connection has logged in
};

// The memory budget of all sessions (redis_budget.c).
struct gr_redis_budget {
    // Set by the host.
    size_t reserved_max; // 0: no limit
    bool pressed;        // the sessions hold all the memory that they may
    bool exhausted;      // they hold far more

    size_t reserved;         // estimated bytes of the reads in flight
    bool contended;          // a session waits for a reservation
    size_t first_read_bytes; // redis_budget-8; 0: there has been none
    struct gr_list waiting;
    struct gr_redis *finisher; // redis_budget-3
};
// Calls `resume` for each waiting session that may continue. `resume` calls gr_redis_flushed.
void gr_redis_budget_resume(
    struct gr_redis_budget *budget, void (*resume)(void *host, struct gr_redis *session));

// What an operator asks of the members (core/placement/stage.h).
enum { GR_PLAN_WHY_BYTES = 600, GR_PLAN_NAME_BYTES = 9 };
struct gr_stage_ask {
    enum { GR_STAGE_CHANGE, GR_STAGE_N, GR_STAGE_COMMIT, GR_STAGE_CANCEL, GR_STAGE_SET } what;
    enum gr_agreed_key key;           // SET, which is done at once, and
    uint32_t value;                   // to what; N
    uint8_t r, w;                     // N: up to `value`; 0: unchanged
    enum gr_change_op op;             // CHANGE, and what follows too
    char name[GR_NAME_BYTES_MAX + 1]; // of the member; COMMIT: of the plan, or empty: whatever is
    uint32_t weight;                  // 0: not given
    char site[GR_NAME_BYTES_MAX + 1], rack[GR_NAME_BYTES_MAX + 1];
    bool accepts_loss; // of a removal
};

// Who the members are, and what is staged.
struct gr_cluster_view {
    const struct gr_layout *now; // version 0: none is known yet
    const struct gr_card *guest; // members that are not in it
    uint16_t guest_count;
    const struct gr_staged *staged; // NULL: nothing is staged
    char plan[GR_PLAN_NAME_BYTES];  // names that and the ring that it was staged for: 8 hex digits
    const struct gr_layout *next;   // what a commit would make of it; NULL: it cannot be
    struct gr_placement placement;  // of that
    bool estimated;                 // keys and bytes that would move are about so many
    uint64_t keys, bytes;
    uint64_t seconds, seconds_busy; // that it takes an idle cluster, and one that clients keep busy
    const char *const *note;        // what an operator should know of it
    uint32_t note_count;
    const struct gr_lost *lost;
    uint32_t lost_count;
    // What is in force here: as the cluster file has it, unless somebody has set it (version is not
    // 0).
    struct gr_agreed agreed[GR_AGREED_KEYS];
    bool is_n_automatic; // N follows the number of data nodes
};

// The uses of GR.DUMP and GR.LOAD that the audit log tells apart.
enum gr_redis_transfer {
    GR_REDIS_DUMP,
    GR_REDIS_LOAD_NEW,
    GR_REDIS_LOAD_REPLACE,
    GR_REDIS_TRANSFERS
};

enum { GR_REDIS_SIZE_HINTS = 64 };

// What all sessions of a node have in common. Zeroed at first.
struct gr_redis_shared {
    struct gr_redis_budget budget;
    uint64_t transactions; // attempts that have begun
    uint64_t runs;         // of plain writes, likewise
    int64_t time_us;       // redis_time-1
    // Set by the host.
    const struct gr_scheduler *scheduler; // NULL: the host has none
    struct gr_instant now;                // recent, at each call into a session
    struct gr_instant ring_changed;       // when that last happened
    uint64_t members_lost; // counts the members that have dropped out of the slot map
    bool is_leaving;       // the node is about to stop, and has left the slot map (slots-7)
    // slots-8. For each partition, when this node last had its slots; NULL before the first look.
    struct gr_instant *served, first_served;
    uint64_t members_noted; // members_lost at the latest look
    // slots-9. The members that had slots at the last look, and how often one has been added.
    bool has_slots[GR_MEMBERS_MAX];
    uint64_t map_version;
    uint64_t slow_us;   // commands that take so long enter the slow log; 0: none do
    uint64_t pepper_id; // equal in clusters whose password hashes are compatible
    struct gr_buckets buckets;
    struct gr_patterns patterns; // of strict keys; the host's, valid until it is called
    struct gr_users
        users; // the host changes them, then calls gr_redis_users_changed for every session
    struct gr_list denials; // ACL LOG
    struct gr_redis_size_hint {
        uint64_t key_hash;
        uint32_t size, uses;
    } size_hint[GR_REDIS_SIZE_HINTS]; // redis_random-8
    struct {
        uint64_t client; // a hash of its user, name and host
        struct gr_wall at;
    } audited[GR_REDIS_TRANSFERS]; // redis_guard-3: the latest event
    struct gr_traffic traffic;
    struct gr_backlog_history backlogs; // the host records it
    struct gr_redis_stats stats;
    struct gr_pubsub pubsub;
    struct gr_map queues; // of the clients in a blocking pop, by key hash (redis_block.c)
};
void gr_redis_shared_deinit(struct gr_redis_shared *shared); // when all sessions are freed
// GR_EFFECT_WAKE. It only sets the timers of sessions.
void gr_redis_wake(struct gr_redis_shared *shared, uint64_t key_hash, uint32_t elements);

// A password of which the slow hash is wanted.
struct gr_redis_password {
    struct gr_bytes user;
    struct gr_digest digest;
    bool logs_in, far; // else it is being set; as in struct gr_redis_config
};

struct gr_audit_event {
    const char *event; // one word
    struct gr_bytes user;
    const char *address;
    struct gr_bytes what;
};

enum gr_guard_ask {
    GR_GUARD_AUDIT,
    GR_GUARD_LOG,
    GR_GUARD_TOKEN,
    GR_GUARD_CA,
    GR_GUARD_ROTATE,
    GR_GUARD_RETIRE
};
enum { GR_GUARD_WHY_BYTES = 512 };

// Who keeps users, certificates and the audit (shell/security/guard.h). Where one returns false, `why` has an error with its
// first word, which is ERR if nothing was done.
struct gr_redis_guard {
    // False: gr_redis_hashed brings it, later. Logins are slowed down and put on record there.
    // `id` and `address` identify the connection.
    bool (*hash)(void *host, uint64_t id, const char *address,
        const struct gr_redis_password *password, struct gr_digest *ret_hash);
    // Applies and saves changes of users or of bucket properties. It sets their `time_ms` and `actor`.
    bool (*keep)(void *host, const struct gr_registry_type *type,
        const struct gr_registry_change *change, uint32_t count, char *why);
    // The replies of that connection wait until the members have confirmed this node's changes of the
    // cluster metadata.
    void (*confirm)(void *host, uint64_t id);
    void (*record)(void *host, const struct gr_audit_event *event);
    // Writes the reply. `number`: of events or log lines; of milliseconds that a token lasts.
    bool (*ask)(
        void *host, enum gr_guard_ask what, int64_t number, const struct gr_resp *resp, char *why);
};

enum gr_strict_ask { GR_STRICT_CLOSE, GR_STRICT_TURN_OFF, GR_STRICT_ACCEPT_LOSS };

// Who keeps the patterns of strict keys (shell/membership/strictness.c). `why` is as in struct gr_redis_guard.
struct gr_redis_strict {
    bool (*admits)(void *host, enum gr_strict_ask ask, char *why);
    // Saves these entries, and puts them into shared->patterns. False: nothing has changed.
    bool (*keep)(void *host, const struct gr_patterns *changes, char *why);
    struct gr_closing_view (*progress)(void *host); // of shared->patterns
    void (*accept_loss)(void *host);
};

// What a session asks of its host. Every function gets `host`. None may free the session; submit
// and link may call gr_redis_result and gr_redis_acked back before they return.
struct gr_redis_host {
    void *host;
    struct gr_redis_shared *shared;
    const struct gr_redis_guard *guard;
    const struct gr_redis_strict *strict;
    const struct gr_redis_scripts *scripts;                 // NULL: this host runs none
    uint32_t (*agreed)(void *host, enum gr_agreed_key key); // as it is in force

    // Takes a request in: everything in it is borrowed for the call. request->ticket is the
    // session's own number, in the low 32 bits; the host adds the connection's in the high 32 bits.
    // Exactly one gr_redis_result follows, unless the session is freed first.
    void (*submit)(void *host, struct gr_redis *session, const struct gr_request *request);
    struct gr_wall (*wall)(void *host); // the cluster's time, not that of the machine
    // False while the node is loading: commands that touch data are answered with -LOADING.
    bool (*ready)(void *host);
    // Sets this session's one timer, replacing what was set; 0 ns stops it, 1 ns is as soon as can be. When it fires:
    // gr_redis_timer(session).
    void (*timer)(void *host, struct gr_redis *session, struct gr_span span);

    // The ring, this node's place in it, and what this node believes of the others.
    const struct gr_ring *(*ring)(void *host);
    uint16_t (*self)(void *host);
    bool (*peer_up)(void *host, uint16_t member); // true for self
    // Where it accepts Redis Cluster clients now, "host:port"; NULL: it does not. The node is ready.
    const char *(*cluster_address)(void *host, uint16_t member);
    // Where it has last accepted them; NULL: that is not known.
    const char *(*last_cluster_address)(void *host, uint16_t member);
    // Of the link to it, 0 if it is down; for self, the highest that this node speaks.
    uint8_t (*frame_version)(void *host, uint16_t member);
    // Before it speaks the newest frames nothing begins that older programs cannot read.
    bool (*awaited)(void *host, uint16_t member);
    // What the cluster says of it, as far as it has come here.
    enum gr_status (*status)(void *host, uint16_t member);
    // Asked only about a member outside the ring. True: it is down and holds no partition.
    bool (*has_left)(void *host, uint16_t member);
    // How far the clock of its machine is ahead of the time that this node goes by. False: not
    // heard.
    bool (*clock_ahead)(void *host, uint16_t member, int64_t *ret_ms);
    // What this node keeps for a member; nothing for itself, and while it is loading.
    struct gr_owed_view (*owed)(void *host, uint16_t member);
    const struct gr_token_key *(*token_key)(void *host);

    void (*info)(void *host, struct gr_metrics *ret_info);
    // Calls visit for every setting, in order of names; CONFIG GET chooses among them.
    void (*settings)(
        void *host, void (*visit)(void *arg, const char *name, const char *value), void *arg);
    // Calls visit for every session of this face, in order of ids.
    void (*sessions)(void *host, void (*visit)(void *arg, struct gr_redis *session), void *arg);
    // Closes the connection of a session at once, and discards its output.
    void (*kill)(void *host, struct gr_redis *session);
    // Runs CLIENT KILL on the other members, as the session's user. `filters` are words with a space between.
    // gr_redis_killed follows, but not within this call. NULL: there are no other members.
    void (*kill_on_peers)(void *host, struct gr_redis *session, struct gr_bytes filters);
    // The session has new output or has begun to close, possibly outside any call into it.
    void (*wake)(void *host, struct gr_redis *session);
    // Sends a published message to the other nodes, whose hosts call gr_pubsub_deliver.
    void (*broadcast)(void *host, const struct gr_publication *publication);
    void (*warn)(void *host, const char *text); // writes one line to the log; may be NULL
    // For GR.REPAIR (core/progress.h): the node to look at, NULL while it is loading; the clock
    // that it lives by; and what an operator asks of it, which is done as soon as it can be: the
    // number that the ask will have, 0 if too many are waiting.
    const struct gr_node *(*node)(void *host);
    struct gr_instant (*now)(void *host);
    uint64_t (*repair)(void *host, const struct gr_repair_ask *ask);
    // For GR.CLUSTER: valid until the next call of either; and what an operator asks, done when it
    // returns: NULL, or one sentence that says why not, which may be in `why` (GR_PLAN_WHY_BYTES).
    const struct gr_cluster_view *(*cluster)(void *host);
    const char *(*stage)(void *host, const struct gr_stage_ask *ask, char *why);
    // GR.LINK, for demos and tests: `action` is "CUT" or "HEAL" (upper case); CUT names the members
    // to cut this node off from. NULL = done, else one sentence that says why not. May itself be
    // NULL: then GR.LINK answers that it needs the setting `demo = yes`.
    const char *(*link)(
        void *host, const char *action, const struct gr_bytes *name, uint32_t name_count);
};

// The node is ready, and reaches enough members for the cluster's R and W.
bool gr_redis_host_serves(const struct gr_redis_host *host);

// How one connection begins. Texts are copied.
struct gr_redis_config {
    struct gr_account *account; // at the scheduler, if the host has one; borrowed
    uint64_t id;                // CLIENT ID: never used twice in one run
    const char *address;        // of the client, "ip:port"
    const char *local;          // of the listener, "ip:port"
    size_t command_max;         // bytes of one command; 0 = 32 MiB
    size_t output_max;          // see gr_redis_output; 0 = 64 MiB
    size_t backlog_max;         // input that the host may add while gr_redis_awaits_reader is true
    bool cluster;               // it came through the Redis Cluster port
    bool stateless;             // its requests are unrelated, as in HTTP
    bool far;                   // not of this machine, nor of a network that is trusted (user-1)
};

// `host` is copied; what it points to outlives the session. Never NULL.
struct gr_redis *gr_redis_new(
    const struct gr_redis_host *host, const struct gr_redis_config *config);
void gr_redis_free(struct gr_redis *session);

// Bytes that the client sent; borrowed for the call. May be called when gr_redis_wants_input is
// false (what was already read is kept), but then not for long: that would be memory without a
// bound.
void gr_redis_input(struct gr_redis *session, struct gr_bytes bytes);
// The client will send no more (end of file): what is under way is answered, then
// gr_redis_closing turns true.
void gr_redis_input_end(struct gr_redis *session);
// The connection was reset, or a write to it has failed. Reads end early from now on.
void gr_redis_lose(struct gr_redis *session);
// The result of a request. Only the low 32 bits of the ticket are looked at; a ticket that is not
// under way is ignored.
void gr_redis_result(struct gr_redis *session, const struct gr_result *result);
// More replicas have acknowledged a put or update that was already answered (or will be): `acks`
// so far, the coordinator included; `durable` of them are synced.
// GR_EFFECT_ORDERED. Returns true if further commands may have started.
bool gr_redis_ordered(struct gr_redis *session, uint64_t ticket);
void gr_redis_acked(struct gr_redis *session, uint64_t ticket, uint8_t acks, uint8_t durable);
void gr_redis_timer(struct gr_redis *session);
// The replies to kill_on_peers.
void gr_redis_killed(
    struct gr_redis *session, const struct gr_member_report *report, uint32_t count);
void gr_redis_hashed(struct gr_redis *session, const struct gr_digest *hash);
// May be called within any other call. The session ends if its user is gone, or has lost access to
// one of its subscriptions.
void gr_redis_users_changed(struct gr_redis *session);
// The session ends with this error, if it does not end already.
void gr_redis_send_away(struct gr_redis *session, const char *error);

// The bytes to send. Two ways to take them: send some and gr_writer_consume them; or move the
// whole struct away and gr_writer_init a new one with the old size_max. Call gr_redis_flushed
// after either, so that commands that were held back go on.
//
// Over output_max no further command starts; a command whose reply would pass twice output_max is
// answered with an error instead. How long a client may leave its replies unread is the shell's
// business.
struct gr_writer *gr_redis_output(struct gr_redis *session);
void gr_redis_flushed(struct gr_redis *session);
// A transaction is running. If the session is freed, the transaction is discarded, unless its commit has begun.
bool gr_redis_in_transaction(const struct gr_redis *session);
// False while commands wait for others to end, or for output to leave: stop reading.
bool gr_redis_wants_input(const struct gr_redis *session);
// True while no command starts until the client reads replies. The client may be blocked in sending
// its pipeline, so the host should continue to read, up to backlog_max.
bool gr_redis_awaits_reader(const struct gr_redis *session);
// True if the unread input is the beginning of a command, and nothing else keeps it from starting.
bool gr_redis_awaits_input(const struct gr_redis *session);
// True once nothing more will be written: close when the output is sent.
bool gr_redis_closing(const struct gr_redis *session);

// ---- for another protocol (api/commands.h), instead of input and output ---------------------

// See gr_api_authorize.
const struct gr_reply *gr_redis_authorize(struct gr_redis *session, const struct gr_api_call *call,
    struct gr_arena *arena, struct gr_api_failure *ret_failure);
void gr_redis_call(struct gr_redis *session, const struct gr_api_call *call);
// The reply to that call, in `arena`; NULL: it has none yet.
const struct gr_reply *gr_redis_call_reply(
    struct gr_redis *session, struct gr_arena *arena, struct gr_api_failure *ret_failure);
// As a new connection is.
void gr_redis_log_out(struct gr_redis *session);
// The session acts as this user, without a password. False: there is no such user.
bool gr_redis_act_as(struct gr_redis *session, struct gr_bytes name);
struct gr_bytes gr_redis_user_name(const struct gr_redis *session);

// ---- looking -------------------------------------------------------------------------------

uint64_t gr_redis_id(const struct gr_redis *session);
const char *gr_redis_address(const struct gr_redis *session);
// It waits in a blocking pop, or for replicas.
bool gr_redis_is_blocked(const struct gr_redis *session);
// It has yet to log in.
bool gr_redis_is_stranger(const struct gr_redis *session);
// Its user is admitted only from loopback.
bool gr_redis_needs_loopback(const struct gr_redis *session);
// Reads in flight, including one that is being submitted.
uint32_t gr_redis_reads(const struct gr_redis *session);
struct gr_account *gr_redis_account(const struct gr_redis *session);
// The client has sent one command, which is at its only request or its first.
bool gr_redis_is_lone(const struct gr_redis *session);
// Commands that were taken in so far.
uint64_t gr_redis_commands(const struct gr_redis *session);
// Bytes that the client sent and no command has taken up yet; and with them the replies that are
// being assembled or have not left.
size_t gr_redis_unread(const struct gr_redis *session);
size_t gr_redis_held(const struct gr_redis *session);
// Bytes of memory that the session takes, input and output included.
size_t gr_redis_memory(const struct gr_redis *session);

// slots-8. Records the slot map. The host calls it periodically, and when a link changes.
void gr_redis_note_slots(const struct gr_redis_host *host);

#endif
