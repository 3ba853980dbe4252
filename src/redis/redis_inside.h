// Internal declarations shared by the Redis server (redis.c, redis_table.c, redis_keys.c ...).
//
// A command is parsed, looked up in the command table, and prepared: its arguments become a request
// or an error. It starts when it conflicts with no command in flight. Its results arrive call by
// call, and its reply is sent after all earlier replies.
#ifndef GR_WIRE_REDIS_INSIDE_H
#define GR_WIRE_REDIS_INSIDE_H

#include "api/text.h"
#include "base/glob.h"
#include "base/list.h"
#include "base/map.h"
#include "base/random.h"
#include "redis/redis.h"
#include "redis/redis_handlers.h"
#include "wire/resp.h"

enum {
    GR_REDIS_NAME_BYTES_MAX = 255,
    GR_REDIS_ADDRESS_BYTES = 80,
    GR_REDIS_UNSELECTED_BYTES = 24,
    GR_REDIS_READ_BYTES_MIN = 16 << 10,  // the smallest reservation for a read
    GR_REDIS_READ_BYTES_FIRST = 1 << 20, // the reservation until a session's first read returns
};

enum gr_redis_flag {
    GR_REDIS_READ = 1 << 0,       // looks at keys
    GR_REDIS_WRITE = 1 << 1,      // changes keys
    GR_REDIS_FAST = 1 << 2,       // a category
    GR_REDIS_LOADING = 1 << 3,    // answered while the node is loading
    GR_REDIS_BARRIER = 1 << 4,    // starts after all before it, and all after it wait
    GR_REDIS_ADMIN = 1 << 5,      // a category
    GR_REDIS_KEYSPACE = 1 << 6,   // a category: about keys, not strings
    GR_REDIS_CONNECTION = 1 << 7, // a category: about this connection
    GR_REDIS_TAKES = 1 << 8,      // the reply may hold what the write removed: it must not be lost
    GR_REDIS_HASH = 1 << 9,       // its keys are hashes,
    GR_REDIS_SET = 1 << 10, // or sets, or as ZSET or LIST say; with none, and not KEYSPACE, strings
    GR_REDIS_CONDITION = 1 << 11,   // refused under `conditional = refuse`
    GR_REDIS_BATCH = 1 << 12,       // is not queued behind MULTI
    GR_REDIS_SCRIPT = 1 << 13,      // about scripts
    GR_REDIS_DANGEROUS = 1 << 14,   // a category, as all of ADMIN are
    GR_REDIS_TRANSACTION = 1 << 15, // a category
    GR_REDIS_OPEN = 1 << 16,        // to everybody, strangers too
    GR_REDIS_WHOLE = 1 << 17,       // counts or removes keys that it does not name (redis_permit-2)
    // Categories that follow from the others, and those of Redis that have no command here.
    GR_REDIS_STRING = 1 << 18,
    GR_REDIS_SLOW = 1 << 19,
    GR_REDIS_EMPTY = 1 << 20,
    GR_REDIS_ATOMIC = 1 << 21,     // not a category: runs as a transaction
    GR_REDIS_BLOCKS = 1 << 22,     // the client chooses how long it waits; with WRITE, a category
    GR_REDIS_BUCKET = 1 << 23,     // not a category: its third word is a bucket
    GR_REDIS_ANY_BUCKET = 1 << 24, // not a category: with WHOLE, it is not limited to one bucket
    GR_REDIS_ANY_TYPE = 1 << 25, // not a category: its key has any type, but it is not in @keyspace
    GR_REDIS_ZSET = 1 << 26,
    GR_REDIS_LIST = 1 << 27,
    GR_REDIS_BITMAP = 1 << 28, // a category, in place of STRING
    GR_REDIS_HLL = 1 << 29,    // likewise
    GR_REDIS_PUBSUB = 1 << 30, // a category
};

enum { GR_REDIS_COLLECTION = GR_REDIS_HASH | GR_REDIS_SET | GR_REDIS_ZSET | GR_REDIS_LIST };

struct gr_redis_command;

// One line of the table of commands.
struct gr_redis_spec {
    const char *name;         // lower case; a subcommand is "client|id"
    int8_t arity;             // words, its own included; -n = n or more
    uint32_t flags;           // enum gr_redis_flag
    int8_t first, last, step; // its keys among the words; a negative `last` counts from the end
    char
        key_use; // how it uses them: r reads, e looks but shows no value, o overwrites, u changes but shows no value, w reads and writes, d deletes
    const char *since, *summary;
    const char *syntax; // its words, as redis_docs.c reads them; NULL: it has none
    // Turns the words into cmd->ask, key, value and total. May be called more than once for a
    // command; changes nothing but *cmd. Errors: gr_redis_fail.
    void (*prepare)(struct gr_redis *session, struct gr_redis_command *cmd);
    // A command without calls (total is 0): writes the reply, or sets cmd->waiting.
    void (*run)(struct gr_redis *session, struct gr_redis_command *cmd);
    // One call succeeded. The result is borrowed. Writes the reply if there is no `close`.
    void (*take)(struct gr_redis *session, struct gr_redis_command *cmd, uint32_t index,
        const struct gr_result *result);
    // All calls succeeded: writes the reply and returns true; or gr_redis_more and false.
    bool (*close)(struct gr_redis *session, struct gr_redis_command *cmd);
    const struct gr_redis_spec *sub;
    uint8_t sub_count;
    uint8_t counted; // not 0: that word says how many keys follow it
};

// One request of a command, found by its ticket (link.hash).
struct gr_redis_call {
    struct gr_map_node link;
    struct gr_redis_command *cmd;
    uint32_t index;
    uint8_t acks, durable; // replicas that acknowledged, when it wrote; that have synced it
    bool in, wrote, reads;
    bool continues;  // it is not the first request of its call
    bool is_ordered; // its plain write has taken effect
};

struct gr_redis_span {
    gr_cursor from, until;
};

// One key that a command under way touches, found by the key's hash.
struct gr_redis_hold {
    struct gr_map_node link;
    const struct gr_redis_command *cmd;
};

// Why a user may not run a command.
struct gr_redis_denial {
    enum gr_denied why;
    struct gr_bytes object; // the command's name, the key, the bucket or the channel; borrowed
    bool is_bucket, lacks_select; // the latter: redis_permit-4
};

// What the statistics need of a command, whose words may be gone when it ends (redis_stats.c).
struct gr_redis_sample {
    const struct gr_redis_spec *spec, *top; // NULL: it is not counted
    struct gr_instant began;
    const uint8_t *first; // the beginning of its first argument
    uint32_t first_size, words;
};

// How a command takes its place in the order of its connection (redis_order.c).
enum gr_redis_kind { GR_REDIS_OTHER, GR_REDIS_PLAIN_READ, GR_REDIS_PLAIN_WRITE };

struct gr_redis_turn {
    enum gr_redis_kind kind;
    const struct gr_bytes *word; // a copy, if the command may have to be repeated
    struct gr_instant began, changed_at;
    struct gr_run_tag run;
    uint32_t requests;          // that it has sent
    uint32_t unordered;         // if it settles early: the calls that have not taken effect
    uint8_t attempts;           // that were not atomic
    bool is_void;               // Its reply is discarded.
    bool is_torn;               // That is because it was not atomic.
    bool is_repeat, is_counted; // An earlier attempt has started; that is in the statistics.
};

struct gr_redis_order {
    struct gr_redis_command *unsettled; // the first command that has not taken effect, or NULL
    uint32_t count;                     // of the commands from there on
    uint32_t window;                    // redis_order-4; 0: GR_REDIS_WINDOW
    uint64_t run;                       // that a further plain write may join, or 0
    size_t run_bytes;                   // redis_order-6
    struct gr_instant floor;            // redis_order-2
    struct gr_instant locked_at,
        locks_after;        // redis_order-7; the first is 0 outside such a transaction
    struct gr_list repeats; // commands that come before the input
};

struct gr_redis_command {
    struct gr_list_node link;
    struct gr_redis_turn turn;
    const struct gr_redis_spec *spec; // NULL: not a command that is offered; `error` says why
    const struct gr_redis_spec *top;  // the same, or what it is a subcommand of
    struct gr_redis_denial denial;
    struct gr_arena arena;
    struct gr_writer reply; // what comes before its turn
    struct gr_bytes *arg;   // the words; borrowed from the input until gr_redis_keep_words
    uint32_t arg_count;
    struct gr_bytes error; // said instead of a result; empty = none
    enum gr_prefix prefix; // that precedes it
    enum gr_err err;       // behind `error`, if it is one of the core
    struct gr_redis_sample sample;
    bool mute, kept, done, waiting, going, failed;
    bool timed_out; // while it waited
    bool stalled;   // its next request waits for the budget or the scheduler
    bool ends;      // the connection ends with this reply
    bool refused;   // `error` is the reply
    bool barrier, writes, takes;
    bool inner;       // of a transaction
    bool called;      // by a script, which is given the reply
    bool denied;      // it has failed for its condition
    bool has_batches; // it writes its key with several requests, so it needs a transaction
    bool is_atomic;   // it needs one for another reason
    bool needs_locks; // a prefetch whose lock timeout fails its transaction (redis_time-3)
    bool essential;   // if it fails, its transaction fails
    uint32_t database;
    const struct gr_redis *session;
    bool wrote, unsure; // something was written, or may have been; the latter

    // Set by prepare.
    struct gr_request ask;      // of every call, but for:
    struct gr_key *key;         // of call i, or NULL
    struct gr_bytes *value;     // of call i, or NULL
    struct gr_redis_span *span; // that call i scans, or NULL
    uint32_t key_count;         // keys that this command touches
    uint32_t total;             // calls

    // The calls.
    struct gr_redis_call *call;
    struct gr_redis_hold *hold;
    uint32_t next, pending, answered;

    // Between calls.
    void *state;             // of the file that implements the command (GR_REDIS_STATE)
    int64_t sum;             // its integer reply so far
    struct gr_bytes *answer; // of call i; data NULL = none
    size_t answer_bytes;
    size_t gathered; // its part of the session's `gathered`
    struct gr_arena page;
    struct gr_redis_steps *steps;   // redis_collect.c: of call i
    const struct gr_request *again; // set by `take`: the same call continues with this request
};

static inline void *gr_redis_state(struct gr_redis_command *cmd, size_t size)
{
    if (cmd->state == NULL)
        cmd->state = gr_arena_take_zero(&cmd->arena, size);
    return cmd->state;
}

// The command's state, which starts zeroed. All its handlers must name the same type.
#define GR_REDIS_STATE(cmd, type) ((type *)gr_redis_state(cmd, sizeof(type)))

// A write of which more acknowledgements may come: what WAIT and WAITAOF ask about.
struct gr_redis_write {
    uint32_t ticket;
    uint8_t acks, durable;
    struct gr_instant at;
};

// What stands behind WATCH and MULTI (redis_batch.c).
struct gr_redis_batch {
    bool open;  // commands are queued
    bool wrong; // one of them, or a WATCH, was refused
    // redis_transaction-3. The first command that would end a part with data commands, and whether more follow.
    const struct gr_redis_spec *separator;
    bool has_data, may_write, is_split;
    struct gr_arena arena;
    struct gr_list commands, watched;
};

// A command that is kept until its transaction has ended.
struct gr_redis_queued {
    struct gr_list_node link;
    uint32_t count;
    struct gr_bytes word[];
};

enum gr_redis_stage {
    GR_REDIS_IDLE,
    GR_REDIS_CHECKING,
    GR_REDIS_RUNNING,
    GR_REDIS_ENDING,
    GR_REDIS_RESTARTING,
    GR_REDIS_BETWEEN_PARTS,
};

// The transaction that runs (redis_transaction.c).
struct gr_redis_transaction {
    enum gr_redis_stage state;
    bool block; // of MULTI/EXEC
    bool mute;
    bool paced;                    // it has run a script
    bool counted;                  // its error reply is in the statistics
    struct gr_redis_sample sample; // of the command that began it
    bool answered;                 // the reply of an earlier part has been sent
    struct gr_arena arena;
    struct gr_key *key; // locked first, and
    uint64_t *mark;     // compared with these, unless NULL
    uint32_t key_count;
    struct gr_declaration declared; // `units` 0: nothing is declared
    struct gr_redis_combined
        *combined; // in the arena; NULL: the client has sent it as one transaction

    // The current part.
    const struct gr_list_node *first; // its first command
    uint32_t left;                    // commands from there on
    uint32_t attempts;
    struct gr_wall began;
    uint32_t database; // of the session at that time, and
    char unselected[GR_REDIS_UNSELECTED_BYTES];
    // The current attempt.
    struct gr_transaction_tag tag;
    const struct gr_list_node *next;
    const struct gr_list_node *unlocked; // the commands whose keys TIME must lock first, or NULL
    uint32_t started;
    bool open;    // the core has it, and has not been told to end it
    bool changed; // a watched key has
    bool splits;  // the part takes no further command
    struct gr_result failure;
    struct gr_bytes refusal; // its text, unless it comes from the core
    struct gr_writer reply;
    struct gr_writer published; // publish-2
};

// The list of keys that a script may be iterating over (redis_prefetch.c).
struct gr_redis_prefetch {
    struct gr_arena arena;
    struct gr_bytes *name;
    uint32_t count;
    uint32_t used, fetched; // names that the script has used; that have been prefetched
};

// The script that runs (redis_script.c).
struct gr_redis_run {
    struct gr_script *script; // NULL: none does
    struct gr_writer reply;   // to what it has called last
    struct gr_redis_prefetch prefetch;
    struct gr_script_news postponed; // a call that waits for a prefetch; `count` 0: none
    const char *refusal;             // redis_script-4: the error of its first refused call, or NULL
    bool reads_only, wrote;
    bool resp3; // of the session, and
    uint32_t database;
};

// Who has logged in (redis_login.c).
struct gr_redis_login {
    struct gr_redis_command *hashing; // waits for the host
    size_t bytes;                     // that it has sent as a stranger
    bool far, early;                  // user-1, redis_login-3
    uint64_t born;                    // by which its user is found again
    size_t name_size;
    uint8_t name[GR_USER_NAME_BYTES_MAX];
};

// The call of another protocol that runs (redis_caller.c).
struct gr_redis_caller {
    bool active; // the session has had such a call
    bool is_consistent;
    enum gr_api_mode mode;
    struct gr_props props;
    struct gr_span timeout;
    struct gr_api_failure failure;
};

struct gr_redis {
    struct gr_redis_host host;
    uint64_t id;
    char address[GR_REDIS_ADDRESS_BYTES], local[GR_REDIS_ADDRESS_BYTES];
    char name[GR_REDIS_NAME_BYTES_MAX + 1];
    char lib_name[GR_REDIS_NAME_BYTES_MAX + 1], lib_version[GR_REDIS_NAME_BYTES_MAX + 1];
    struct gr_wall born, active;
    uint64_t commands;
    uint32_t burst; // commands since nothing was under way, nor anything unread
    bool open;      // of one of them it was said that it may have been done
    uint8_t *moved; // a bit for each slot for which one of them got MOVED, or NULL
    const struct gr_redis_spec *last;  // the newest command
    const struct gr_redis_spec *found; // in the table last: the next is often the same
    bool resp3, replies_off, skip_next, ending, input_ended, pumping;
    uint64_t audited[GR_REDIS_TRANSFERS]; // redis_guard-3: the user and name of its latest event
    bool is_lost;                         // nobody can receive its replies
    size_t output_max;
    struct gr_random random;
    enum { GR_REDIS_READS_DEFAULT, GR_REDIS_READONLY, GR_REDIS_READWRITE } read_mode;
    bool cluster;             // as in struct gr_redis_config
    uint64_t members_lost;    // of the shared state, at the connection's start or last MOVED
    uint64_t map_version;     // likewise, at its start or when it last learned of the map
    struct gr_instant mapped; // when it was opened, or last fetched the map
    struct gr_instant unredirected_until; // slots-10
    bool has_fetched_map;
    struct gr_instant connected; // or its latest READONLY (redis_bounded-2)
    bool stateless;              // as in struct gr_redis_config

    struct gr_resp_parser parser;
    struct gr_writer input; // bytes that could not be taken yet, from input_at on
    size_t input_at;
    struct gr_bytes direct; // the caller's bytes, while they are taken; then `input` is empty
    size_t starting;        // bytes of the command that starts, while they are among the unread
    struct gr_writer output;

    struct gr_list queue;             // commands that are started and not yet answered
    struct gr_redis_command *parked;  // the next one, which may not start yet
    struct gr_redis_command *waiting; // a WAIT or WAITAOF
    struct gr_redis_waiter *waiter;   // a blocking pop (redis_block.c), or NULL
    bool pop_has_waited;              // redis_block-3
    struct gr_redis_order order;
    struct gr_redis_command *spare; // free commands, by link.after
    uint32_t spare_count;
    struct gr_map calls, holds;
    uint32_t ticket;
    uint32_t reading, taking; // commands under way that read; that have GR_REDIS_TAKES
    size_t held;              // bytes of answers kept until their turn
    size_t guess;             // bytes that a reading command is likely to answer

    // redis_budget.c
    struct gr_account *account; // or NULL
    struct gr_list_node in_budget;
    size_t gathered;   // bytes of keys and set members that commands have collected so far
    size_t read_bytes; // reserved for each read
    uint32_t reads;    // in flight
    uint32_t proven;   // reads in flight for which read_bytes is trusted
    uint32_t stalled;  // commands
    bool has_read;

    struct gr_redis_write *write; // those from write_first to write_end, by rising tickets
    uint32_t write_first, write_end, write_capacity;
    uint64_t acked[GR_REPLICAS_MAX + 1];  // of all writes, how many have so many acknowledgements,
    uint64_t synced[GR_REPLICAS_MAX + 1]; // and durable ones
    bool told;                            // a WAIT has run out of time for these

    uint32_t database; // GR_DATABASE_NAMED: `bucket`
    size_t bucket_size;
    uint8_t bucket[GR_BUCKET_BYTES_MAX];
    struct gr_redis_caller caller;
    char unselected
        [GR_REDIS_UNSELECTED_BYTES]; // as a SELECT named it that was refused (redis_refuse-2); else empty
    const struct gr_user *user;
    struct gr_redis_login login;
    struct gr_redis_batch batch;
    struct gr_redis_run run;
    struct gr_redis_script_wait script_wait;
    struct gr_redis_transaction transaction;
    bool rests; // the transaction continues when the timer fires
    // redis_combine.c
    uint8_t units_max;       // 0: GR_GROUP_UNITS_MAX
    uint64_t combines_after; // that many commands
    struct gr_subscriber subscriber;
};

// ---- redis.c ---------------------------------------------------------------------------------

// Turns the words of the command into its requests, or into an error. It may be called again.
void gr_redis_prepare(struct gr_redis *session, struct gr_redis_command *cmd);
// Starts all commands that may start now.
void gr_redis_pump(struct gr_redis *session);
// The input that no command has taken. It begins with the command that is being started, if any.
struct gr_bytes gr_redis_peek(const struct gr_redis *session);
// Drops that many bytes of it, and resets the parser.
void gr_redis_consume(struct gr_redis *session, size_t size);
// Something came behind the newest command that was read.
bool gr_redis_has_more(const struct gr_redis *session);
// Copies the command's words from the input (redis-5), and prepares it.
void gr_redis_prepare_kept(struct gr_redis *session, struct gr_redis_command *cmd);

// A command of a batch or a script, prepared. The words are copied, unless it `borrows` them.
struct gr_redis_command *gr_redis_command_of(
    struct gr_redis *session, const struct gr_bytes *word, uint32_t count, bool borrows);

// Of a command without calls: runs it, and finishes it unless it waits.
void gr_redis_run(struct gr_redis *session, struct gr_redis_command *cmd);

// ---- redis_order.c ---------------------------------------------------------------------------

// Sets the command's kind, and says whether it needs a transaction. It has been prepared without an error.
void gr_redis_order_classify(const struct gr_redis *session, struct gr_redis_command *cmd);
// These three are not for the commands of a transaction. The command may start; it has joined the queue; it is done, or
// its writes have taken effect.
bool gr_redis_order_admits(const struct gr_redis *session, const struct gr_redis_command *cmd);
void gr_redis_order_start(struct gr_redis *session, struct gr_redis_command *cmd);
void gr_redis_order_settle(struct gr_redis *session);
// A repeated read begins or ends as a transaction.
void gr_redis_order_begin_locked_read(struct gr_redis *session);
void gr_redis_order_end_locked_read(struct gr_redis *session);
// Before the result is taken. It may void the command.
void gr_redis_order_on_result(
    struct gr_redis *session, struct gr_redis_call *call, const struct gr_result *result);
// The plain write of that call has taken effect. Returns true if no command waits for earlier ones any more.
bool gr_redis_order_on_effect(struct gr_redis *session, struct gr_redis_call *call);

// ---- redis_budget.c --------------------------------------------------------------------------

// What one more read reserves when the session has that many in flight (redis_budget-6).
static inline size_t gr_redis_budget_of_read(const struct gr_redis *session, uint32_t reads)
{
    return reads < session->proven ? session->read_bytes
                                   : GR_MAX(session->read_bytes, (size_t)GR_REDIS_READ_BYTES_FIRST);
}
// redis_budget-7.
bool gr_redis_must_continue(const struct gr_redis *session, const struct gr_redis_command *cmd);
static inline bool gr_redis_is_slowed(
    const struct gr_redis *session, const struct gr_redis_command *cmd)
{
    return session->account != NULL && session->account->must_wait &&
           !gr_redis_must_continue(session, cmd);
}
// False: everything is admitted.
static inline bool gr_redis_budget_is_tight(const struct gr_redis *session)
{
    const struct gr_redis_budget *budget = &session->host.shared->budget;
    return budget->pressed || budget->waiting.count > 0 || budget->reserved >= budget->reserved_max;
}
// True if the command may start, or submit its next read. Otherwise the session is resumed later.
bool gr_redis_budget_admits(struct gr_redis *session, const struct gr_redis_command *cmd);
// True if the command must fail while the budget is exhausted (redis_budget-5).
bool gr_redis_budget_refuses(const struct gr_redis *session, const struct gr_redis_command *cmd);
// A read has returned while the session had more than `proven` in flight.
void gr_redis_budget_prove(struct gr_redis *session);
// A read has returned that many bytes.
void gr_redis_budget_learn(struct gr_redis *session, size_t bytes);
// Submits the reads of stalled commands, as far as they are admitted.
void gr_redis_budget_continue(struct gr_redis *session);
void gr_redis_budget_leave(struct gr_redis *session);

// The command keeps that many more bytes until it finishes.
static inline void gr_redis_gather(
    struct gr_redis *session, struct gr_redis_command *cmd, size_t bytes)
{
    cmd->gathered += bytes;
    session->gathered += bytes;
}

// ---- redis_login.c, redis_permit.c, redis_acl.c, redis_guard.c -------------------------------

extern const struct gr_user gr_redis_stranger; // the user of a session that has none
// From `run` of a barrier. False, NULL: the command has failed, or waits and is run again.
bool gr_redis_log_in(struct gr_redis *session, struct gr_redis_command *cmd, struct gr_bytes name,
    struct gr_bytes password);
const struct gr_digest *gr_redis_hash(struct gr_redis *session, struct gr_redis_command *cmd,
    const struct gr_redis_password *password);

struct gr_redis_denial gr_redis_judge(const struct gr_user *user, const struct gr_attempt *attempt);
// False: failed.
bool gr_redis_permit(struct gr_redis *session, struct gr_redis_command *cmd);
// The command may show that the key is there; NULL: that of every key in every bucket.
bool gr_redis_sees(
    const struct gr_redis *session, const struct gr_redis_command *cmd, const struct gr_key *key);
void gr_redis_note_denial(
    struct gr_redis *session, const struct gr_redis_denial *denial, struct gr_bytes user);
void gr_redis_forget_denials(struct gr_redis_shared *shared);

bool gr_redis_is_password(struct gr_bytes rule);
// The subcommand has at most one argument. False: failed.
bool gr_redis_acl_has_one(struct gr_redis_command *cmd);
// The reply waits until the members have confirmed what the command has changed in the cluster metadata.
static inline void gr_redis_confirm(struct gr_redis *session)
{
    session->host.guard->confirm(session->host.host, gr_redis_id(session));
}
// The command goes on record, with `more` behind it.
void gr_redis_audit(struct gr_redis *session, const struct gr_redis_command *cmd, const char *event,
    const char *more);
// Records the request if it is a flush, or belongs to GR.DUMP or GR.LOAD.
void gr_redis_audit_data(
    struct gr_redis *session, const struct gr_redis_command *cmd, const struct gr_request *request);
// Its line of CLIENT LIST (redis_admin.c).
void gr_redis_print_client(struct gr_writer *to, const struct gr_redis *client, struct gr_wall now);
// The TYPE filter of CLIENT LIST and CLIENT KILL. A type whose data is NULL matches every client.
bool gr_redis_client_has_type(const struct gr_redis *client, struct gr_bytes type);
void gr_redis_check_client_type(struct gr_redis_command *cmd, struct gr_bytes type);

// ---- redis_command.c: what follows from a line of the table ----------------------------------

// A category is one of enum gr_redis_flag.
enum { GR_REDIS_CATEGORIES = 21 };
extern const struct gr_redis_category {
    const char *name; // with its @
    uint32_t flag;
} gr_redis_category_list[GR_REDIS_CATEGORIES];
uint32_t gr_redis_category(struct gr_bytes name); // without its @; 0: there is none
uint32_t gr_redis_categories(const struct gr_redis_spec *spec);
// Those of them that grant the command.
uint32_t gr_redis_granted_by(const struct gr_redis_spec *spec);

static inline bool gr_redis_arity_fits(const struct gr_redis_spec *spec, uint32_t words)
{
    return spec->arity > 0 ? words == (uint32_t)spec->arity : words >= (uint32_t)-spec->arity;
}

// Which of the words of a command, whose arity fits, are keys. False: their number is wrong.
struct gr_redis_places {
    uint32_t first, step, count;
    bool skips_count; // the number of the other keys stands after the first key
};
// The word of key i.
static inline uint32_t gr_redis_place(const struct gr_redis_places *places, uint32_t i)
{
    return places->first + i * places->step + (places->skips_count && i > 0);
}
bool gr_redis_places(const struct gr_redis_spec *spec, const struct gr_bytes *word, uint32_t words,
    struct gr_redis_places *ret);

// ---- redis_transaction.c ---------------------------------------------------------------------

// From `cmd`, a barrier that then ends without a reply. The commands (gr_redis_queued) are borrowed.
void gr_redis_transaction_begin(
    struct gr_redis *session, struct gr_redis_command *cmd, const struct gr_list *commands);
// Likewise, for a copy of `cmd` itself.
void gr_redis_transaction_of_one(struct gr_redis *session, struct gr_redis_command *cmd);
// redis_transaction-3. The command is about to be queued behind MULTI.
void gr_redis_transaction_note_queued(struct gr_redis *session, const struct gr_redis_spec *spec);
// Takes one step, which may park a command. False: it has to wait.
bool gr_redis_transaction_go_on(struct gr_redis *session);
// The request is about to be submitted.
void gr_redis_transaction_tag(struct gr_redis *session, struct gr_request *request);
// A request of one of its commands has failed.
void gr_redis_transaction_failed(
    struct gr_redis *session, struct gr_redis_call *call, const struct gr_result *result);
// redis_time.c. The command that must precede `next` in its transaction, or NULL.
struct gr_redis_command *gr_redis_time_locks(
    struct gr_redis *session, const struct gr_redis_command *next);
// The commands behind this one may use another bucket, or belong to another part of the block.
bool gr_redis_ends_lookahead(const struct gr_redis_queued *queued);
// The command has failed because its reply is too large, or its script lacks memory or time.
void gr_redis_transaction_over_limit(struct gr_redis *session, const struct gr_redis_command *cmd);
// One of its commands ends with an error.
void gr_redis_transaction_refused(struct gr_redis *session, const struct gr_redis_command *cmd);
void gr_redis_transaction_end(struct gr_redis *session);

// ---- redis_gather.c, redis_combine.c ---------------------------------------------------------

// A pipelined block, script or command that shares a transaction with others.
struct gr_redis_unit {
    struct gr_list commands; // struct gr_redis_queued
    struct gr_redis_sample sample;
    bool is_block, is_counted; // the latter: its error reply is in the statistics
    size_t input_end, reply_begin, reply_end, published_end;
};

struct gr_redis_combined {
    struct gr_redis_unit *unit[GR_GROUP_UNITS_MAX];
    uint8_t count;
    struct gr_instant closes; // redis_combine-3
    struct gr_unit_outcomes outcomes;
};

static inline bool gr_redis_is_combinable_write(const struct gr_redis_command *cmd)
{
    return cmd->writes && cmd->turn.kind != GR_REDIS_PLAIN_WRITE;
}

// Declares the keys of the transaction that `cmd` begins, if that can run in a group.
void gr_redis_declare(struct gr_redis *session, const struct gr_redis_command *cmd);
// Reads units from the input without consuming it. No transaction is running. False: there are fewer than two.
// True: the transaction has `combined` and `declared`. The caller releases its arena in either case.
bool gr_redis_gather_units(struct gr_redis *session, uint8_t units_max);
// `cmd` has just been read. True: it is freed and stays in the input, as the first of several units. Their
// transaction has begun, or a command that waits for the queue is parked.
bool gr_redis_combine(struct gr_redis *session, struct gr_redis_command *cmd);
// Makes that unit the source of the transaction's commands.
void gr_redis_combine_enter(struct gr_redis *session, uint8_t unit);
// The current unit has no further command. False: the transaction ends here.
bool gr_redis_combine_advance(struct gr_redis *session);
// redis_combine-2. Makes the transaction fail, if it is a combined one.
void gr_redis_combine_cancel(struct gr_redis *session);
// The core has ended the transaction. Sends the replies, and consumes the input that they answer.
void gr_redis_combine_conclude(struct gr_redis *session);

// ---- redis_batch.c, redis_script.c -----------------------------------------------------------

// A command behind MULTI that was understood becomes one that queues it.
void gr_redis_batch_queue(struct gr_redis_command *cmd);
// Any command is answered with an error.
void gr_redis_batch_failed(struct gr_redis *session, const struct gr_redis_command *cmd);
// Appends the command's words (gr_redis_queued): a copy, unless it `borrows` them.
void gr_redis_keep_command(struct gr_arena *arena, struct gr_list *commands,
    const struct gr_redis_command *cmd, bool borrows);
// While a script runs, and no command is under way: its next. NULL: it has ended, or it rests.
struct gr_redis_command *gr_redis_script_next(struct gr_redis *session);
// What the script has called is done.
void gr_redis_script_answered(struct gr_redis *session, const struct gr_redis_command *cmd);
// Whatever there is of them goes.
void gr_redis_batch_end(struct gr_redis *session);
void gr_redis_script_end(struct gr_redis *session);

// ---- redis_prefetch.c ------------------------------------------------------------------------

// These names, or the strings of this reply, may be the script's next keys. They are copied.
void gr_redis_prefetch_list(
    struct gr_redis_prefetch *prefetch, const struct gr_bytes *name, uint32_t count);
void gr_redis_prefetch_reply(struct gr_redis_prefetch *prefetch, struct gr_bytes reply);
// A command that must run before the script's call; NULL: there is none.
struct gr_redis_command *gr_redis_prefetch(
    struct gr_redis *session, const struct gr_redis_command *call);

// ---- redis_calls.c: for redis.c --------------------------------------------------------------

struct gr_redis_command *gr_redis_command_new(struct gr_redis *session);
// Back to the session's spares.
void gr_redis_command_free(struct gr_redis *session, struct gr_redis_command *cmd);
void gr_redis_command_destroy(struct gr_redis_command *cmd);
// The oldest command that is not answered, or NULL.
struct gr_redis_command *gr_redis_first(const struct gr_redis *session);
// The reply is written: the command leaves when it is the oldest. May free it.
void gr_redis_finish(struct gr_redis *session, struct gr_redis_command *cmd);
// With cmd->error as its reply.
void gr_redis_finish_with_error(struct gr_redis *session, struct gr_redis_command *cmd);
// Where the replies go that are due: to the client, or to the transaction until it has committed.
struct gr_writer *gr_redis_sink(struct gr_redis *session);
void gr_redis_send_error(struct gr_redis *session, enum gr_prefix prefix, struct gr_bytes error);
// Returns the error with its prefix. The caller releases it.
struct gr_writer gr_redis_error_text(enum gr_prefix prefix, struct gr_bytes error);
// Makes the calls that may be made; finishes the command when all are answered.
void gr_redis_go_on(struct gr_redis *session, struct gr_redis_command *cmd);

// ---- redis_calls.c: for commands -------------------------------------------------------------

// Where the reply of this command goes now.
struct gr_resp gr_redis_reply(struct gr_redis *session, struct gr_redis_command *cmd);
// The command is answered with this permanent error: "ERR ..." in printf's language.
__attribute__((format(printf, 2, 3))) void gr_redis_fail(
    struct gr_redis_command *cmd, const char *format, ...);
// For an error on whose prefix a server acts. The text has none.
__attribute__((format(printf, 3, 4))) void gr_redis_fail_as(
    struct gr_redis_command *cmd, enum gr_prefix prefix, const char *format, ...);
void gr_redis_fail_code(struct gr_redis_command *cmd, enum gr_err err);
// For the whole text of an error from a script or from the host. It is copied.
void gr_redis_fail_foreign(struct gr_redis_command *cmd, struct gr_bytes text);
void gr_redis_fail_with(struct gr_redis_command *cmd, const struct gr_result *result);
void gr_redis_fail_syntax(struct gr_redis_command *cmd);
void gr_redis_fail_integer(struct gr_redis_command *cmd);
void gr_redis_fail_arity(struct gr_redis_command *cmd);
// From `close`: `total` further calls; cmd->ask, key and value are set. With `clear`, what was
// taken from cmd->page is given back first.
void gr_redis_more(
    struct gr_redis *session, struct gr_redis_command *cmd, uint32_t total, bool clear);
// A waiting command has written its reply.
void gr_redis_finish_wait(struct gr_redis *session);
// True if that many more bytes of answers may be kept for this connection. False: the command has
// failed, and says so.
bool gr_redis_room(struct gr_redis *session, struct gr_redis_command *cmd, size_t bytes);
// Copies an answer until all calls are done; data NULL = none.
void gr_redis_keep_answer(
    struct gr_redis *session, struct gr_redis_command *cmd, uint32_t index, struct gr_bytes bytes);

// ---- redis_stats.c, redis_caller.c, redis_bucket.c -------------------------------------------

enum gr_redis_scope { GR_REDIS_SINGLE, GR_REDIS_TRANSACTIONAL, GR_REDIS_INNER };
// A command has ended, or was refused before it began; an error reply is sent.
void gr_redis_stats_count(struct gr_redis *session, const struct gr_redis_sample *sample,
    enum gr_redis_scope scope, bool failed);
void gr_redis_stats_reject(struct gr_redis *session, const struct gr_redis_command *cmd);
void gr_redis_stats_error(struct gr_redis *session, struct gr_bytes error);
void gr_redis_stats_deinit(struct gr_redis_stats *stats);
// The command was refused because it is not in the table (redis_unsupported.c).
void gr_redis_count_unsupported(struct gr_redis *session, const struct gr_redis_command *cmd);
// Likewise if that channel or pattern is one of keyspace notifications.
void gr_redis_count_subscription(struct gr_redis *session, struct gr_bytes name);
// Counts the script if it begins with a shebang line.
void gr_redis_count_refused_script(struct gr_redis *session, struct gr_bytes source);

// The result is the reason for the error reply to the current call.
void gr_redis_call_failed(struct gr_redis *session, const struct gr_result *result);

// Makes the command a flush of the bucket, or fails it (floors-5). An empty name stands for all databases.
void gr_redis_ask_flush(
    struct gr_redis *session, struct gr_redis_command *cmd, struct gr_bytes bucket);
void gr_redis_use_bucket(struct gr_redis *session, struct gr_bytes name);
// Those of the bucket, with those of the current call.
struct gr_props gr_redis_props(const struct gr_redis *session, struct gr_bytes bucket);
void gr_redis_apply_props(struct gr_redis *session, struct gr_request *request);

// ---- redis_bounded.c -------------------------------------------------------------------------

// The option MAXAGE or AFTER, once cmd->key is set. False: failed.
bool gr_redis_read_max_age(struct gr_redis_command *cmd, struct gr_bytes ms);
bool gr_redis_read_after(
    const struct gr_redis *session, struct gr_redis_command *cmd, struct gr_bytes token);
// The GET is about to be submitted, and max_age is set.
void gr_redis_bound(
    const struct gr_redis *session, const struct gr_redis_command *cmd, struct gr_request *request);

// ---- redis_wait.c ----------------------------------------------------------------------------

// The calls of this command are over: WAIT will ask about what they wrote.
void gr_redis_remember_writes(struct gr_redis *session, struct gr_redis_command *cmd);
// False: the write is not known any more.
bool gr_redis_write_acked(struct gr_redis *session, uint32_t ticket, uint8_t acks, uint8_t durable);

#define GR_REDIS_UNBLOCKED "UNBLOCKED client unblocked via CLIENT UNBLOCK"
// The session's WAIT replies as after its timeout, or with that error.
void gr_redis_wait_unblock(struct gr_redis *session, bool fails);

// ---- redis_words.c: looking at words ---------------------------------------------------------

#define gr_redis_is    gr_text_is
#define gr_redis_print gr_text_print
// White space, or a zero byte.
bool gr_redis_has_space(struct gr_bytes text);
// Keys arg[first], arg[first + step] ... before arg[end] become cmd->key and total, and with step 2 the words
// between them cmd->value; each key at most once if `once`, with its last value. False: failed.
bool gr_redis_keys(
    struct gr_redis_command *cmd, uint32_t first, uint32_t end, uint32_t step, bool once);
// The bucket of a database of the session. The name may be in `room`.
enum { GR_REDIS_BUCKET_BYTES = 2 + GR_DECIMAL_BYTES };
struct gr_bytes gr_redis_bucket_name(const struct gr_redis *session, uint32_t database, char *room);
// The bucket of the command's database.
struct gr_bytes gr_redis_bucket(struct gr_redis_command *cmd);
// arg[1] is the one key. False: failed.
bool gr_redis_key(struct gr_redis_command *cmd);
// False: failed.
bool gr_redis_value_fits(struct gr_redis_command *cmd, struct gr_bytes value);
bool gr_redis_integer(struct gr_redis_command *cmd, struct gr_bytes text, int64_t *ret);
// The words are needed when results come.
void gr_redis_keep_words(struct gr_redis_command *cmd);
// arg[2], arg[2 + step] ... before arg[end] become cmd->ask.scope, and with step 2 the words between them its
// values; of a name that stands twice the last. False: failed.
bool gr_redis_names(struct gr_redis_command *cmd, uint32_t end, uint32_t step);
// False: failed.
bool gr_redis_name_fits(struct gr_redis_command *cmd, struct gr_bytes name);
// As TYPE replies.
const char *gr_redis_type_name(enum gr_type type);
// The type that the command is for.
enum gr_type gr_redis_type(const struct gr_redis_spec *spec);
// The key that was read has it, or is not there. False: failed.
bool gr_redis_typed(struct gr_redis_command *cmd, const struct gr_result *result);
// What the plain face shows of a GET, or NULL.
const struct gr_sibling *gr_redis_visible(const struct gr_result *result);
// Writes the words of an error of the core: "1 of R=2 replicas answered within 500 ms".
// Returns its prefix, which changes if something was written (redis_calls-3).
enum gr_prefix gr_redis_result_text(
    const struct gr_redis *session, struct gr_writer *to, const struct gr_result *result);

// ---- redis_table.c, redis_refuse.c -----------------------------------------------------------

extern const struct gr_redis_spec gr_redis_table[];
extern const uint32_t gr_redis_table_count;
// NULL if there is none. `name` as the client spelled it.
const struct gr_redis_spec *gr_redis_find(struct gr_bytes name);
const struct gr_redis_spec *gr_redis_find_sub(
    const struct gr_redis_spec *spec, struct gr_bytes name);
// Likewise, or of "client|id".
const struct gr_redis_spec *gr_redis_find_full(struct gr_bytes name);
// Commands, and a sentence on them. A list of these ends with NULL.
struct gr_redis_group {
    const char *text;
    const char *names; // as in redis_table.c, a space before and after each
};
extern const struct gr_redis_group gr_redis_refused[];
// Whatever its case.
bool gr_redis_group_has(const struct gr_redis_group *group, struct gr_bytes word);
// Why CLUSTER is not offered on the Redis port.
extern const char gr_redis_cluster_refusal[];
// Why a Redis command is not offered, or NULL if Redis has no such command either.
const char *gr_redis_refusal(struct gr_bytes name);
// The command is a SELECT or a GR.BUCKET USE that was refused.
void gr_redis_unselect(struct gr_redis *session, const struct gr_redis_command *cmd);
// From `prepare`: the command has a condition. False: it has failed, because the cluster refuses them.
bool gr_redis_condition(struct gr_redis *session, struct gr_redis_command *cmd);
// Of a command that starts: what was refused before it may refuse it too.
void gr_redis_follow(struct gr_redis *session, struct gr_redis_command *cmd);

// Writes the map entry "backlogs", which lists those of the node that are not empty.
void gr_redis_reply_backlogs(
    const struct gr_redis *session, const struct gr_node *of, const struct gr_resp *resp);

static inline bool gr_redis_uses_library(const struct gr_redis *session, const char *name)
{
    return strncmp(session->lib_name, name, strlen(name)) == 0;
}

// StackExchange.Redis sends no write for a minute after it has been told that the node is a replica.
static inline bool gr_redis_caches_role(const struct gr_redis *session)
{
    return gr_redis_uses_library(session, "SE.Redis");
}

#endif
