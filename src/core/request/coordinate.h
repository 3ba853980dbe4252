// The coordinator, the node that receives a request: gets, puts and hinted handoff.
#ifndef GR_CORE_REQUEST_COORDINATE_H
#define GR_CORE_REQUEST_COORDINATE_H

#include "core/data/votes.h"
#include "core/replica/replica.h"

// ---- get.c ----------------------------------------------------------------------------------

// Describes a replica read that a batch has already sent (get_batch-2).
struct gr_get_sent {
    uint64_t id; // This is 0 if no read was sent.
    uint64_t fingerprint;
    struct gr_instant at;
    uint16_t member;
    bool is_ordered; // The member was asked as the coordinator.
};

// Holds the requirements of a bounded read (get_bounded.c).
struct gr_get_bound {
    enum gr_freshness freshness;
    uint16_t source;          // This member is asked first, unless it is GR_NO_SOURCE.
    struct gr_instant oldest; // The answer must be complete up to this time.
    struct gr_instant stamp;  // A replica that is complete beyond this time may answer alone.
    struct gr_context after;
};

struct gr_get_options {
    uint8_t r, pr;
    bool explain;      // The get asks all replicas and returns the state of each.
    bool counted;      // The number of elements must be exact (get-4).
    bool anyhow;       // If R is not reached, the get succeeds with any answers, or none.
    bool is_strict;    // The get never becomes a degraded read (get_degraded.c).
    bool takes_part;   // Hints with a part of the value may answer alone (get-9).
    bool needs_digest; // An unpaged key is read whole if the replicas differ (transaction-8).
    bool compares;     // The result says whether the replicas differ.
    struct gr_scope scope;
    bool background; // The get is not counted as a client request.
    bool is_ordered; // It is a client's, so it includes the coordinator (get_order.c).
    struct gr_span timeout;
    struct gr_get_sent sent;
    gr_term_stamp stamp; // This is 0 unless the answers should confirm a term (term-3).
    uint8_t majority;    // With fewer owners, the get waits a while for others (execute-1).
    bool wants_agreed;   // The result lists the agreed writes of the replicas (term-4).
    const struct gr_get_bound *bound; // This is NULL unless the get is a bounded read.
    // The remaining fields control how answers are combined (get_combine.c).
    bool coordinates; // A command will read this node's replica under the key's latch.
    bool is_large;    // This node's replica of the key is known to be paged.
    bool is_behind;   // This replica is behind, and the command has the key's lock (get_combine-4).
    bool is_locked;   // The key stays locked until this get ends (get-8).
    bool totals;      // The result depends on the number of elements of a paged key.
    bool bare;        // No replica is asked for values, and the result may lack them.
    bool describes;   // With `bare`, values are still read beside increments (get-10).
    uint8_t round;    // This is an enum gr_get_round.
    uint8_t awaits;   // Each bit marks a position whose owner must answer.
    const struct gr_clock *required;  // If set, an answer with this clock includes all others.
    const struct gr_section *selects; // This keeps the client's section for later rounds.
    struct gr_window window;          // The previous round collected names in this window.
};

// Says how a get has combined the replicas' answers (get_combine.c).
enum gr_combined {
    GR_COMBINED_MERGED, // The result is the ordinary merge of the answers.
    GR_COMBINED_OWN,    // This node's replica includes all answers.
    GR_COMBINED_OTHER,  // The result must not be merged with a part that has other names.
    GR_COMBINED_BEHIND, // There is no state. The coordinator must lock the key and read again.
    // With the remaining values, the get begins again.
    GR_COMBINED_WHOLE,
    GR_COMBINED_AGAIN,
    GR_COMBINED_COLLECT,
    GR_COMBINED_RESOLVE,
    GR_COMBINED_RECOUNT,
};

void gr_get_start(struct gr_node *node, const struct gr_asker *asker, const struct gr_key *key,
    const struct gr_get_options *options);
// Fills in the client's view of `merged` at result->now, in node->scratch.
void gr_get_show(struct gr_node *node, const struct gr_record *merged, struct gr_result *result);
// Reduces the items of gr_get_show to those that the scope selects, and sets the continuation.
void gr_get_select(struct gr_node *node, const struct gr_scope *scope, struct gr_result *result);
void gr_get_timer(struct gr_node *node, struct gr_call *call);
void gr_get_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer);
void gr_get_on_silence(struct gr_node *node, struct gr_call *call, uint16_t peer);
// Handles a peer's STATE.
void gr_get_on_message(
    struct gr_node *node, struct gr_call *call, uint16_t peer, const struct gr_message *message);

// ---- get_source.c ---------------------------------------------------------------------------

// Starts a client's GET that has a `freshness`.
void gr_get_bounded_start(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, struct gr_get_options *options);

// ---- get_batch.c ----------------------------------------------------------------------------

// Adds a client's GET to a batch. Returns false if the request needs a get of its own.
bool gr_get_batch_add(struct gr_node *node, const struct gr_request *request);
// Sends all open batches.
void gr_get_batches_send(struct gr_node *node);
void gr_get_batch_on_matched(struct gr_node *node, uint16_t peer, const struct gr_message *message);
void gr_get_batch_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer);
void gr_get_batch_timer(struct gr_node *node, struct gr_call *call);

// ---- put.c ----------------------------------------------------------------------------------

enum gr_put_state {
    GR_PUT_QUEUED,    // The put waits for the earlier ones of its run.
    GR_PUT_WAITING,   // It waits for its dot.
    GR_PUT_READING,   // It reads the key first (put_dot-2).
    GR_PUT_HOLDING,   // It has its dot, and waits for its run.
    GR_PUT_DELEGATED, // It runs as a command, because its key is paged (put_dot-4).
    GR_PUT_SENT,      // The write has been sent to the replicas.
};

// Describes a node that was sent the write, and the preference-list position that it may vote for.
struct gr_asked {
    uint16_t member;
    uint16_t via; // The node that relays the write, or `member` if it was sent directly.
    struct gr_instant asked_at;
    uint8_t position;
    bool answered;
    bool applied;    // The node has acknowledged, and its link has not gone down since.
    bool is_stalled; // The node's storage engine has stalled (sloppy_quorum-10).
    bool stored;     // The node has acknowledged.
    uint8_t keeps;   // The other seats for which it was sent a hint, a bit each (sloppy_quorum-8).
    bool durable;    // The node has synced the write, and sends no further answer.
};

enum { GR_ASKED_MAX = 32 };
// Tracks one preference-list position of a put.
struct gr_seat {
    int asked;                // The index of the node that was asked last, or -1.
    bool doubtful;            // A node may have stored the write without answering.
    bool voter_left;          // The voter is asked as a fallback node (sloppy_quorum-9).
    bool late;                // The voter is unreachable or slow, or has refused.
    struct gr_fallbacks walk; // This iterates over the fallback nodes.
    bool closed;              // No fallback node is left.
};

struct gr_put {
    struct gr_call call;
    struct gr_key key;
    struct gr_write write;
    uint32_t partition;
    struct gr_preference list;
    struct gr_need need; // The votes that W requires.
    enum gr_put_state state;
    bool answered;
    uint8_t acks_told, durable_told; // The counts last reported to the requester.
    struct gr_span timeout;
    struct gr_span work;            // A replica may need this long for the write (wide_write-3).
    struct gr_instant sent_at;      // An owner was last asked for the dot at this time.
    struct gr_instant retry_at;     // If not 0, stalled peers are retried then (sloppy_quorum-10).
    struct gr_instant spread_until; // If not 0, the wait for more copies ends then (put_spread-3).
    uint16_t target;                // This owner was last asked for the dot.
    uint8_t tried, awaited;         // These positions were asked for the dot; these may yet answer.
    bool adopted;                   // Only this node may assign the dot (gr_put_adopt).
    bool seeks;                     // It asks for the dot of the coordinator (put_dot-1).
    bool is_blocked;                // The coordinator has sent a notice (gate-5).
    bool is_signed;                 // This node has assigned the dot, although it is no owner.
    bool has_read, is_paged;        // put_dot-2, put_dot-4
    uint8_t avoided;                // The position of a coordinator that it has bypassed, as a bit.
    struct gr_seek seek;
    struct gr_run *run; // This is NULL once the put has left its run, or if it has none.
    struct gr_list_node in_run;
    struct gr_drawn held;      // GR_PUT_HOLDING: the dot, in the arena.
    struct gr_pending pending; // This delays later commands' replies until the put's (lock-4).
    struct gr_quorum quorum;
    struct gr_context context; // The client gets back this context: what it saw, and the new dot.
    bool is_unconfirmed;       // A replica has another stamp than write.stamp.
    bool disk_full;            // A node has refused the write for lack of disk space.
    uint8_t own; // This position's copy was written with the dot. It is list.n if none was.
    enum gr_copy_state own_copy;
    struct gr_dot dot;       // The dot of this write.
    struct gr_record delta;  // The record that replicas receive. It borrows from the arena.
    bool released;           // The arena was freed, so no further node can be asked.
    bool inside;             // The write is being submitted to this node.
    enum gr_copy_state kept; // It had the write already, and has answered meanwhile.
    enum gr_err refused;     // The error with which this node refused it meanwhile.
    struct gr_asked asked[GR_ASKED_MAX];
    int asked_count;
    struct gr_seat seat[GR_REPLICAS_MAX];
};

// Returns a write with the identity, origin id and quorums of the request.
struct gr_write gr_put_write(struct gr_node *node, const struct gr_request *request);
// Copies `key` and `write` into a put that has no dot yet. Returns NULL if the write has been rejected.
struct gr_put *gr_put_new(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_key *key, const struct gr_write *write, struct gr_span timeout);
// Rejects a put that has not been sent and is in no run, and frees it.
void gr_put_reject(struct gr_node *node, struct gr_put *put, enum gr_err err);
// The deadline of a put that has been sent has passed.
void gr_put_time_out(struct gr_node *node, struct gr_put *put);
// Counts the votes, replies once the result is certain, and frees the put once no answer is
// outstanding.
void gr_put_count_votes(struct gr_node *node, struct gr_put *put);
// Sends a write that has its dot to the key's owners, of which this node may be one. This may free the put.
void gr_put_spread(struct gr_node *node, struct gr_put *put, const struct gr_dot *dot,
    const struct gr_record *delta);
// The same for a new put, with the quorums of `quorums`. Copies all arguments. The outcome is REJECTED if this call
// has sent nothing.
void gr_put_send(struct gr_node *node, const struct gr_asker *asker, const struct gr_key *key,
    const struct gr_write *quorums, const struct gr_dot *dot, const struct gr_record *delta,
    struct gr_span timeout);

// ---- put_dot.c ------------------------------------------------------------------------------

// Obtains a dot for the write and sends the write to the key's owners. Copies `key` and `write`.
void gr_put_start(struct gr_node *node, const struct gr_asker *asker, const struct gr_key *key,
    const struct gr_write *write, struct gr_span timeout);
// Starts a put from a key operation that holds its latch (gr_keyop_to.turn). The put takes the
// operation over. Returns false, and leaves the operation unchanged, if the put is rejected.
bool gr_put_adopt(struct gr_node *node, const struct gr_asker *asker, struct gr_keyop *op,
    const struct gr_write *write, struct gr_span timeout);
// Returns true if this node may assign dots as an owner in the preference list.
bool gr_put_may_draw(const struct gr_node *node, const struct gr_preference *list);
void gr_put_timer(struct gr_node *node, struct gr_call *call);
void gr_put_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer);
void gr_put_on_silence(struct gr_node *node, struct gr_call *call, uint16_t peer);
void gr_put_on_drawn(struct gr_node *node, uint16_t peer, const struct gr_message *message);
// For run.c. The first two may free the put. They continue one that is QUEUED, and one that is HOLDING.
void gr_put_ask(struct gr_node *node, struct gr_put *put);
void gr_put_release(struct gr_node *node, struct gr_put *put);
// The put gives back its reservation, or its place at the coordinator, and is QUEUED again.
void gr_put_retract(struct gr_node *node, struct gr_put *put);

// ---- run.c ----------------------------------------------------------------------------------

// Appends a QUEUED put to the run that its write names. This may free the put.
void gr_run_join(struct gr_node *node, struct gr_put *put);
// run-1. Returns true if the put's write may be sent as soon as it has its dot.
bool gr_run_is_ready(const struct gr_node *node, const struct gr_put *put);
// These do nothing unless the put is in a run. It has begun to hold its dot; it must wait for its key; it has been
// sent or has ended.
void gr_run_on_dot(struct gr_node *node, struct gr_put *put);
void gr_run_on_blocked(struct gr_node *node, struct gr_put *put);
void gr_run_leave(struct gr_node *node, struct gr_put *put);
// The put leaves without a dot.
void gr_run_on_rejected(struct gr_node *node, struct gr_put *put, enum gr_err err);
void gr_run_timer(struct gr_node *node, struct gr_call *call);
void gr_runs_deinit(struct gr_node *node);

// ---- held.c ------------------------------------------------------------------------------------

// The write has a relative TTL from a time that the node does not trust.
static inline bool gr_held_is_due(const struct gr_node *node, const struct gr_write *write)
{
    return write->ttl_from.ms != 0 && !gr_node_trusts_time(node, write->ttl_from);
}

// Like gr_put_start, for a write that may have a relative TTL. It sets `holds_reply`.
void gr_held_put_start(struct gr_node *node, const struct gr_asker *asker, const struct gr_key *key,
    struct gr_write *write, struct gr_span timeout);

static inline void gr_put_tell(
    struct gr_node *node, const struct gr_put *put, struct gr_result *result, bool settled)
{
    if (result->outcome == GR_DONE && gr_held_is_due(node, &put->write))
        put->write.holds_reply(node, put, result);
    else
        gr_asker_tell(node, &put->call.asker, result, settled);
}

// Sends the result of a command. That of a write waits while the node doubts `use`.
void gr_held_tell(struct gr_node *node, const struct gr_asker *asker, struct gr_result *result,
    struct gr_time_use use);
void gr_held_timer(struct gr_node *node, struct gr_call *call);

// ---- put_spread.c ------------------------------------------------------------------------------

// Returns true, and sets the timer, if a put that has its quorum must wait for a further copy.
bool gr_spread_waits(struct gr_node *node, struct gr_put *put);
// Returns true, and sets the timer, if an owner may still assign the dot although none is left to
// ask.
bool gr_spread_waits_for_dot(struct gr_node *node, struct gr_put *put);

// ---- compose.c ------------------------------------------------------------------------------

// Returns a deep copy of `write` in `arena`.
struct gr_write gr_compose_copy(struct gr_arena *arena, const struct gr_write *write);
// Returns the request for a dot that is sent to an owner. It borrows from the put.
struct gr_draw gr_compose_draw(struct gr_put *put);
// Returns the request of a plain SET. It borrows from the put.
struct gr_request gr_compose_request(const struct gr_node *node, const struct gr_put *put);
// Returns the record that every owner receives, in node->scratch. Assigns the dots of new shares.
struct gr_record gr_compose(struct gr_node *node, struct gr_put *put, const struct gr_drawn *drawn);
// Sends an empty write for an unused dot (put-4). Losing it leaves a gap in the partition clock
// (dots-1). `put` may be NULL.
void gr_compose_send_unused(struct gr_node *node, const struct gr_put *put,
    const struct gr_key *key, const struct gr_dot *dot);

// ---- ownerless.c ----------------------------------------------------------------------------

// Returns the actor for increments of a key without a reachable owner. *ret_own is this node's
// recent state of the key, or empty. It is valid until the next call into this file.
struct gr_pen gr_ownerless_pen(
    struct gr_node *node, const struct gr_key *key, struct gr_record *ret_own);
// Records a put whose dot this node has assigned itself.
void gr_ownerless_note(struct gr_node *node, const struct gr_put *put, const struct gr_dot *dot,
    const struct gr_record *delta);
// Records the state that was read for a command without a reachable owner.
void gr_ownerless_note_read(
    struct gr_node *node, const struct gr_key *key, const struct gr_result *read);
// Returns true if the remembered state of the key suffices for a command that only adds
// (ownerless-4).
bool gr_ownerless_skips_read(struct gr_node *node, const struct gr_key *key);
// Forgets the keys that the member owns, because it is reachable again.
void gr_ownerless_on_return(struct gr_node *node, uint16_t member);
void gr_ownerless_deinit(struct gr_node *node);

// ---- sloppy_quorum.c ------------------------------------------------------------------------

// Sends a write that has its dot to the owners, and to fallback nodes for unreachable owners. `own`
// is the position whose copy this node has already written.
void gr_sloppy_start(struct gr_node *node, struct gr_put *put, uint8_t own,
    const struct gr_dot *dot, const struct gr_record *delta);
void gr_sloppy_on_ack(
    struct gr_node *node, struct gr_put *put, uint16_t peer, const struct gr_message *message);
// Handles the vote of this node's own replica. This may free the put.
void gr_sloppy_on_own_vote(struct gr_node *node, struct gr_put *put, bool durable);
void gr_sloppy_on_link_up(struct gr_node *node, struct gr_put *put, uint16_t peer);
void gr_sloppy_on_link_down(struct gr_node *node, struct gr_put *put, uint16_t peer);
// Asks fallback nodes in place of slow owners, and sets the timer for the next check.
void gr_sloppy_timer(struct gr_node *node, struct gr_put *put);
// Returns true while a fallback node may still be asked, so the key and value must be kept.
bool gr_sloppy_open(const struct gr_put *put);

// ---- hint.c ---------------------------------------------------------------------------------

// Tracks the pending hints for one owner, and the progress of their handoff.
struct gr_owed {
    uint64_t owner; // The owner's member id.
    int place;      // The owner's index in the member table, or -1.
    uint64_t count, bytes;
    struct gr_wall oldest;     // No hint is older. It is exact after an undisturbed full scan.
    struct gr_wall walked;     // The oldest hint that the current scan has left or missed, or 0.
    struct gr_timer timer;     // This starts the next page.
    uint64_t ticket;           // The ticket of the SCAN in flight, or 0.
    gr_cursor cursor;          // The next page begins here.
    gr_cursor from;            // The current page began here.
    uint32_t sent, failed;     // The hints of this page that are in flight, and that failed.
    uint32_t window;           // This limits the number of hints in a page (hint-10).
    struct gr_instant sent_at; // The current page was sent at this time.
    struct gr_span fastest;    // The fastest page on this link took this long. It is 0 at first.
    bool stored;               // The owner has stored at least one hint of this page.
    bool fresh;                // A hint was added since the SCAN was requested.
    bool unreadable;           // The last SCAN failed, and that was logged.
    bool misaddressed;         // The ring has changed since the last full scan.
    bool whole;                // The current scan checks all hints against the new ring.
};

// Returns the size with which a hint is accounted, in bytes.
size_t gr_hint_bytes(const struct gr_hint *hint);
// Stores one of this node's own writes as a hint for the owner that it names. The callbacks in `to`
// receive the result, with `call`.
[[nodiscard]] enum gr_err gr_hint_keep(struct gr_node *node, const struct gr_message *delta,
    const struct gr_keyop_to *to, uint64_t call);
// Handles a DELTA or READ that addresses this node as a fallback node.
void gr_hint_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message);
// Returns the pending hints for the member with that id. Creates the entry if there is none.
struct gr_owed *gr_hint_owed(struct gr_node *node, uint64_t owner);
// Registers a new hint, or one found at startup, for pruning, flushes and reads.
void gr_hint_loaded(struct gr_node *node, const struct gr_hint *hint);
// Handles a store completion. Returns false if the ticket belongs to another module.
bool gr_hint_on_done(struct gr_node *node, const struct gr_event *event);
// Redirects the hints for former owners to the current owners after a ring change.
void gr_hint_on_ring(struct gr_node *node);
// Returns true if this node may store hints that it must still deliver to itself.
bool gr_hint_own_pending(const struct gr_node *node);
// Starts hinted handoff to a peer whose link has come up.
void gr_hint_on_link(struct gr_node *node, uint16_t peer);
void gr_hint_on_ack(struct gr_node *node, struct gr_call *call, const struct gr_message *message);
// Ends a delivery that was not acknowledged. The hint stays stored.
void gr_hint_failed(struct gr_node *node, struct gr_call *call);
void gr_hint_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer);
void gr_hint_timer(struct gr_node *node, struct gr_timer *timer);
void gr_hint_deinit(struct gr_node *node);

// ---- hint_read.c ----------------------------------------------------------------------------

// Receives the result of gr_hint_read.
typedef void (*gr_hint_shown)(struct gr_node *node, uint64_t call, enum gr_err err,
    const struct gr_record *record, const struct gr_clock *dots);
// Reads this node's hints of the key for `owner`, and passes them to `shown` as one state. Returns
// false if the read cannot start.
bool gr_hint_read(struct gr_node *node, uint64_t owner, const struct gr_key *key, bool bare,
    gr_hint_shown shown, uint64_t call);
// Returns true if a fallback node's answer has hints. With GR_ERR_NOT_FOUND they do not vote
// (hint-4).
static inline bool gr_hint_is_shown(enum gr_err status, const struct gr_record *record)
{
    return status == GR_OK || (status == GR_ERR_NOT_FOUND && !gr_record_empty(record));
}
// Reads hints for a peer's READ. GR_OK means that the answer follows later or is no longer awaited.
[[nodiscard]] enum gr_err gr_hint_show(
    struct gr_node *node, uint16_t peer, const struct gr_message *message);
// Handles a store completion. Returns false if the ticket belongs to another module.
bool gr_hint_read_on_done(struct gr_node *node, const struct gr_event *event);
// Maintain the filter of the keys that have hints (hint_read-1).
void gr_hint_filter_add(struct gr_node *node, const struct gr_key *key);
void gr_hint_filter_clear(struct gr_node *node);
void gr_hint_reads_deinit(struct gr_node *node);

// ---- flush.c --------------------------------------------------------------------------------

// `agreed_max` is NULL, or has a number for each partition until the result (flush-5).
void gr_flush_start(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, const uint64_t *agreed_max);
// Raises this node's flush watermarks to those of any message, unless flush-5 forbids it.
void gr_flush_take_floors(struct gr_node *node, const struct gr_message *message);
void gr_flush_timer(struct gr_node *node, struct gr_call *call);
void gr_flush_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer);
// Handles a BOOKED or an ACK.
void gr_flush_on_answer(
    struct gr_node *node, struct gr_call *call, uint16_t member, const struct gr_message *message);
// Answers a peer's BOOKS, or a FLOOR whose flush watermarks have already been applied.
void gr_flush_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message);

// ---- keys.c ---------------------------------------------------------------------------------

void gr_keys_start(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_request *request);
void gr_keys_timer(struct gr_node *node, struct gr_call *call);
void gr_keys_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer);
void gr_keys_on_page(
    struct gr_node *node, struct gr_call *call, uint16_t member, const struct gr_message *page);
// Answers a peer's request for a page of keys.
void gr_keys_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message);
// keys-6. When a page or a count is late that the call has asked of that member.
struct gr_instant gr_keys_late_at(const struct gr_node *node, const struct gr_call *call,
    uint16_t member, struct gr_instant asked);

// ---- key_count.c ----------------------------------------------------------------------------

void gr_count_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message);
void gr_count_start(struct gr_node *node, const struct gr_request *request);
void gr_count_timer(struct gr_node *node, struct gr_call *call);
void gr_count_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer);
void gr_count_on_counted(
    struct gr_node *node, struct gr_call *call, uint16_t member, const struct gr_message *message);

// ---- dump.c, dump_page.c --------------------------------------------------------------------

void gr_dump_start(struct gr_node *node, const struct gr_request *request);
void gr_dump_timer(struct gr_node *node, struct gr_call *call);
void gr_dump_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer);
void gr_dump_on_page(
    struct gr_node *node, struct gr_call *call, uint16_t member, const struct gr_message *page);
// Starts to serve a DUMP from the member, which may be this node. The answer is always
// asynchronous.
void gr_dump_page_start(struct gr_node *node, uint16_t member, const struct gr_message *question);
void gr_dump_page_timer(struct gr_node *node, struct gr_call *call);
// Frees the call without an answer.
void gr_dump_page_cancel(struct gr_node *node, struct gr_call *call);

// ---- attendance.c ---------------------------------------------------------------------------

struct gr_attendance {
    uint8_t up;     // This many nodes could acknowledge. If W is by site, only those sites count.
    uint8_t owners; // This many owners are up.
    bool enough;    // Enough nodes are up for the write to begin.
};
struct gr_attendance gr_put_attendance(struct gr_node *node, uint32_t partition,
    const struct gr_preference *list, const struct gr_write *write, const struct gr_need *need);
// Returns true if enough nodes are up for the write's quorums. Otherwise *ret is the rejection.
bool gr_put_is_possible(struct gr_node *node, const struct gr_asker *asker, uint32_t partition,
    const struct gr_preference *list, const struct gr_write *write, struct gr_result *ret);
uint8_t gr_put_needed(const struct gr_write *write, const struct gr_need *need);

#endif
