// The coordinator, the node that receives a request: gets, puts and hinted handoff.
#ifndef GR_CORE_REQUEST_COORDINATE_H
#define GR_CORE_REQUEST_COORDINATE_H

#include "core/replica/replica.h"

// ---- get.c ----------------------------------------------------------------------------------

// A question that a batch has already sent (get_batch-2).
struct gr_get_sent {
    uint64_t id; // 0: there is none
    uint64_t fingerprint;
    struct gr_instant at;
    uint16_t member;
};

// What a bounded read demands of its answer (get_bounded.c).
struct gr_get_bound {
    enum gr_freshness freshness;
    uint16_t source;          // or GR_NO_SOURCE
    struct gr_instant oldest; // up to when the answer must be complete
    struct gr_instant stamp;  // beyond when one replica must be, to answer alone
    struct gr_context after;
};

struct gr_get_options {
    uint8_t r, pr;
    bool explain;   // ask all, answer with what each holds
    bool counted;   // how many elements there are must be exact (get-4)
    bool anyhow;    // where R cannot be had, what has come will do, and be it nothing
    bool is_strict; // it is never degraded (get_degraded.c)
    bool compares;  // the result says whether the replicas differ
    struct gr_scope scope;
    bool background; // no client waits for it: it is not counted
    struct gr_span timeout;
    struct gr_get_sent sent;
    const struct gr_get_bound *bound; // NULL: an ordinary get
    // get_combine.c
    bool coordinates; // for a command that will read this node's replica under the key's latch
    bool is_large;    // that replica is known to be paged
    bool is_behind;   // it has missed writes, and the command has the key's lock (get_combine-4)
    bool totals;      // the result depends on the number of elements of a paged key
    bool bare;        // no replica is asked for values, and the result may lack them
    uint8_t round;    // enum gr_get_round
    uint8_t awaits;   // positions whose owners must answer, a bit each
    const struct gr_clock *required;  // an answer with this clock includes all others; or NULL
    const struct gr_section *selects; // the client's section, if a later round reads something else
    struct gr_window window;          // of the last round
};

// What a get has made of the answers (get_combine.c).
enum gr_combined {
    GR_COMBINED_MERGED, // their ordinary merge
    GR_COMBINED_OWN,    // this node's replica includes them all
    GR_COMBINED_OTHER,  // a state that must not be merged with a part that has other names
    GR_COMBINED_BEHIND, // no state: the coordinator must lock the key and read again
    // The get begins again:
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
// After that, reduces the items to those that the scope selects, and says how to go on.
void gr_get_select(struct gr_node *node, const struct gr_scope *scope, struct gr_result *result);
void gr_get_timer(struct gr_node *node, struct gr_call *call);
void gr_get_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer);
void gr_get_on_silence(struct gr_node *node, struct gr_call *call, uint16_t peer);
// A peer's STATE.
void gr_get_on_message(
    struct gr_node *node, struct gr_call *call, uint16_t peer, const struct gr_message *message);
// A replica's answer; `member` may be this node.
void gr_get_on_state(struct gr_node *node, struct gr_call *call, uint16_t member,
    enum gr_err status, bool unverified, const struct gr_record *record);

// ---- get_source.c ---------------------------------------------------------------------------

// Starts a client's GET that has a `freshness`.
void gr_get_bounded_start(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, struct gr_get_options *options);

// ---- get_batch.c ----------------------------------------------------------------------------

// Takes a client's GET. False: it does not qualify, and needs a get of its own.
bool gr_get_batch_add(struct gr_node *node, const struct gr_request *request);
// Sends all open batches.
void gr_get_batches_send(struct gr_node *node);
void gr_get_batch_on_matched(struct gr_node *node, uint16_t peer, const struct gr_message *message);
void gr_get_batch_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer);
void gr_get_batch_timer(struct gr_node *node, struct gr_call *call);

// ---- put.c ----------------------------------------------------------------------------------

enum gr_put_state {
    GR_PUT_WAITING, // for its dot
    GR_PUT_SENT,    // to all who are to have it
};

// Someone who was sent the write, and the position of the preference list that it may vote for.
struct gr_asked {
    uint16_t member;
    uint16_t via; // who passes it on to it; itself: it was sent it from here
    struct gr_instant asked_at;
    uint8_t position;
    bool answered;
    bool applied;    // it has acknowledged, and its link has not gone down since
    bool is_stalled; // sloppy_quorum-15
    bool durable;    // it has the write on its disk, and nothing more to say
};

enum { GR_ASKED_MAX = 32 };
// One position of the preference list.
struct gr_seat {
    int asked;                       // index of the one asked last; -1: nobody
    bool doubtful;                   // someone who was asked may have stored it, and will not say
    bool has_spare;                  // a node was moved here from another seat (sloppy_quorum-12)
    bool voter_left;                 // its voter is asked as a fallback node (sloppy_quorum-13)
    bool late;                       // its voter was not there, refused, or is slow
    struct gr_fallbacks walk;        // over those who may stand in
    bool newcomer, newcomer_durable; // its owner, who does not hold yet, has stored it
    bool closed;                     // nobody is left who could stand in
    bool lacks_keeper;               // it waits for a spare node first (sloppy_quorum-14)
    uint16_t keeper; // then one who stands in elsewhere keeps a hint for its owner too
};

struct gr_put {
    struct gr_call call;
    struct gr_key key;
    struct gr_write write;
    uint32_t partition;
    struct gr_preference list;
    struct gr_need need; // what W comes to
    enum gr_put_state state;
    bool answered;
    uint8_t acks_told, durable_told; // in the answer and after it
    struct gr_span timeout;
    struct gr_span work;        // that a replica may need for a wide write (wide_write-3)
    struct gr_instant sent_at;  // WAITING: when the last of those who may draw its dot was asked
    struct gr_instant retry_at; // sloppy_quorum-15; 0: no peer is stalled
    struct gr_instant spread_until; // put_spread-3; 0: it has not waited
    uint16_t target;                // who that is
    uint8_t tried, awaited;         // positions that were asked for it, and that may still answer
    bool adopted;                   // its dot is assigned here or not at all (gr_put_adopt)
    bool blocked;              // WAITING: this node was asked for the dot, and the key is locked
    bool watches;              // WAITING: `target` is watched (reach.c)
    uint32_t resets;           // SENT: second writes that the reply waits for (reset-2)
    struct gr_pending pending; // while its own copy is written and it is not answered
    struct gr_quorum quorum;
    struct gr_context context; // what the client gets back: what it saw, and the new dot
    struct gr_bytes shown;     // of an increment: the sum
    enum gr_add add;           // of `write.count`
    bool disk_full;            // a node has refused it for that reason
    bool doubted;              // its ticket may have been counted
    uint8_t own; // SENT: the position whose copy was written with the dot; `n` of the list: none
    struct gr_dot dot;      // of this write,
    struct gr_record delta; // and what travels; borrows from the arena
    bool released;          // the arena was given back: nobody else can be asked
    bool filling;           // seats are being filled, so none is given up yet (sloppy_quorum-10)
    bool inside;            // this node is being asked like others:
    enum gr_err refused;    // it does not take it
    struct gr_asked asked[GR_ASKED_MAX];
    int asked_count;
    struct gr_seat seat[GR_REPLICAS_MAX];
};

// Gets a dot for the write, and the write to its owners. Copies key and write.
void gr_put_start(struct gr_node *node, const struct gr_asker *asker, const struct gr_key *key,
    const struct gr_write *write, struct gr_span timeout);
// The same for a keyop that has its turn (gr_keyop_to.turn), which goes on as the put's own. False:
// the put was rejected, and the keyop is unchanged.
bool gr_put_adopt(struct gr_node *node, const struct gr_asker *asker, struct gr_keyop *op,
    const struct gr_write *write, struct gr_span timeout);
// True if enough nodes are up for the write's quorums. Otherwise *ret is the rejection.
bool gr_put_is_possible(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_key *key, const struct gr_write *write, struct gr_result *ret);
// This node may assign dots as an owner in this preference list.
bool gr_put_may_draw(const struct gr_node *node, const struct gr_preference *list);
void gr_put_on_silence(struct gr_node *node, struct gr_call *call, uint16_t peer);
void gr_put_timer(struct gr_node *node, struct gr_call *call);
void gr_put_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer);
void gr_put_on_drawn(struct gr_node *node, uint16_t peer, const struct gr_message *message);
// After a vote: answers when the result is certain, frees when nobody is left to hear.
void gr_put_count_votes(struct gr_node *node, struct gr_put *put);

// ---- put_spread.c ------------------------------------------------------------------------------

// The put has its quorum. True: its reply waits for a further copy, and its timer is set.
bool gr_spread_waits(struct gr_node *node, struct gr_put *put);
// No owner is left to ask for a dot. True: one may still answer, and the put's timer is set.
bool gr_spread_waits_for_dot(struct gr_node *node, struct gr_put *put);

// ---- compose.c ------------------------------------------------------------------------------

// A copy that shares nothing with `write`.
struct gr_write gr_compose_copy(struct gr_arena *arena, const struct gr_write *write);
// What an owner is asked; it borrows from the put.
struct gr_draw gr_compose_draw(struct gr_put *put);
// What this node reads of the key to draw the dot of an increment or a draft, and to write it; in
// `arena`.
struct gr_scope gr_compose_scope(const struct gr_node *node, struct gr_arena *arena,
    const struct gr_put *put, const struct gr_draw *draw);
// What is sent to every owner, in node->scratch. Assigns the dots of new shares.
struct gr_record gr_compose(struct gr_node *node, struct gr_put *put, const struct gr_drawn *drawn);
// put-4. Sends the empty write for that dot. If it is lost there is a gap (dots-1). `put` may be NULL.
void gr_compose_send_unused(struct gr_node *node, const struct gr_put *put,
    const struct gr_key *key, const struct gr_dot *dot);

// ---- reset.c --------------------------------------------------------------------------------

// A replica has stored the put's value, and reports shares that the put has not reset. The put may
// be freed.
void gr_reset_on_report(struct gr_node *node, struct gr_put *put, const struct gr_record *reported);

// ---- ownerless.c ----------------------------------------------------------------------------

// The pen for increments of the key without an owner. *ret_own: what this node has recently written
// and read of the key, borrowed until the next call into this file; empty if it remembers none.
struct gr_pen gr_ownerless_pen(
    struct gr_node *node, const struct gr_key *key, struct gr_record *ret_own);
// This node has assigned the dot of a put itself.
void gr_ownerless_note(struct gr_node *node, const struct gr_put *put, const struct gr_dot *dot,
    const struct gr_record *delta);
// A read for a command without an owner has returned this state.
void gr_ownerless_note_read(
    struct gr_node *node, const struct gr_key *key, const struct gr_record *read);
// ownerless-4. What this node remembers of the key is sufficient for a command that only adds.
bool gr_ownerless_skips_read(struct gr_node *node, const struct gr_key *key);
// The member is reachable again.
void gr_ownerless_on_return(struct gr_node *node, uint16_t member);
void gr_ownerless_deinit(struct gr_node *node);

// ---- sloppy quorum.c ------------------------------------------------------------------------

// The write has its dot: sends it to the owners, and to nodes that stand in for those that cannot be
// reached. `own`: the position whose copy is in this node's store by now.
void gr_sloppy_start(struct gr_node *node, struct gr_put *put, uint8_t own,
    const struct gr_dot *dot, const struct gr_record *delta);
void gr_sloppy_on_ack(
    struct gr_node *node, struct gr_put *put, uint16_t peer, const struct gr_message *message);
// This node's own copy has voted. May free the put.
void gr_sloppy_on_own_vote(struct gr_node *node, struct gr_put *put);
void gr_sloppy_on_link_down(struct gr_node *node, struct gr_put *put, uint16_t peer);
// Asks nodes to stand in for owners that are slow, and sets the timer to when to look again.
void gr_sloppy_timer(struct gr_node *node, struct gr_put *put);
// True while someone may still be asked to stand in: key and value are needed.
bool gr_sloppy_open(const struct gr_put *put);

// ---- hint.c ---------------------------------------------------------------------------------

// What is owed to one member: its hints, and where their delivery is.
struct gr_owed {
    uint64_t owner; // id
    int place;      // of that member here, or -1
    uint64_t count, bytes;
    struct gr_wall oldest; // not later than it is, and exact after a quiet walk over all of them
    struct gr_wall walked; // the oldest that the walk under way has left or not met, 0: none
    struct gr_timer timer; // of the next page
    uint64_t ticket;       // of the page's SCAN under way, or 0
    gr_cursor cursor;      // where the next page begins
    gr_cursor from;        // where the page under way began
    uint32_t sent, failed; // of this page: under way, and answered otherwise than "stored"
    uint32_t window;       // hint-10: the most hints in a page
    struct gr_instant sent_at; // of this page
    struct gr_span fastest;    // of the pages on this link; 0: there was none
    bool stored;               // of this page, one at least was answered so
    bool fresh;                // one was kept since that SCAN was asked for
    bool unreadable;           // the last SCAN failed, and that was logged
    bool misaddressed;         // the ring has changed since all of them were looked at:
    bool whole;                // that is what the walk under way does
};

// The bytes that a hint counts for.
size_t gr_hint_bytes(const struct gr_hint *hint);
// A write that this node sends itself, kept for the owner that it names: `to` is told with `call`.
GR_MUST_USE enum gr_err gr_hint_keep(struct gr_node *node, const struct gr_message *delta,
    const struct gr_keyop_to *to, uint64_t call);
// A peer's DELTA or READ that names whom this node stands in for.
void gr_hint_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message);
// What is owed to the member of that id; made if there is none.
struct gr_owed *gr_hint_owed(struct gr_node *node, uint64_t owner);
// One is kept, or was there when this run began.
void gr_hint_loaded(struct gr_node *node, const struct gr_hint *hint);
// False if the ticket is not of this file.
bool gr_hint_on_done(struct gr_node *node, const struct gr_event *event);
// The ring has changed: what is owed to one who is no owner any more is owed to those who are.
void gr_hint_on_ring(struct gr_node *node);
// A hint of a partition of this node may still be on its way to it.
bool gr_hint_own_pending(const struct gr_node *node);
// A link to the peer was made: what it is owed can go.
void gr_hint_on_link(struct gr_node *node, uint16_t peer);
void gr_hint_on_ack(struct gr_node *node, struct gr_call *call, const struct gr_message *message);
// The hint was not acknowledged: it stays.
void gr_hint_failed(struct gr_node *node, struct gr_call *call);
void gr_hint_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer);
void gr_hint_timer(struct gr_node *node, struct gr_timer *timer);
void gr_hint_deinit(struct gr_node *node);

// ---- hint_read.c ----------------------------------------------------------------------------

// `shown` is told what this node keeps of a key for `owner`, as the state of this node. False if it
// cannot be asked.
typedef void (*gr_hint_shown)(struct gr_node *node, uint64_t call, enum gr_err err,
    const struct gr_record *record, const struct gr_clock *dots);
bool gr_hint_read(struct gr_node *node, uint64_t owner, const struct gr_key *key, bool bare,
    gr_hint_shown shown, uint64_t call);
// hint-4. The answer of a fallback node has hints. With GR_ERR_NOT_FOUND they do not vote.
static inline bool gr_hint_is_shown(enum gr_err status, const struct gr_record *record)
{
    return status == GR_OK || (status == GR_ERR_NOT_FOUND && !gr_record_empty(record));
}
// A peer's READ, likewise. GR_OK: it is answered later, or nobody waits for it any more.
GR_MUST_USE enum gr_err gr_hint_show(
    struct gr_node *node, uint16_t peer, const struct gr_message *message);
// False if the ticket is not of this file.
bool gr_hint_read_on_done(struct gr_node *node, const struct gr_event *event);
void gr_hint_reads_deinit(struct gr_node *node);

// ---- update.c -------------------------------------------------------------------------------

// The identity, origin id and quorums of the request's write.
struct gr_write gr_update_write(struct gr_node *node, const struct gr_request *request);
// The increment that a GR_VERB_ADD asks for. It borrows from the request.
struct gr_increment gr_update_increment(const struct gr_request *request);
// A plain SET, or an increment that the first owner executes when it assigns the dot.
void gr_update_start(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, gr_as_command as_command);
// The request of a plain SET or an increment. It borrows from the put.
struct gr_request gr_update_request(const struct gr_node *node, const struct gr_put *put);

// ---- flush.c --------------------------------------------------------------------------------

void gr_flush_start(struct gr_node *node, const struct gr_request *request);
void gr_flush_timer(struct gr_node *node, struct gr_call *call);
void gr_flush_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer);
// BOOKED, or ACK.
void gr_flush_on_answer(
    struct gr_node *node, struct gr_call *call, uint16_t member, const struct gr_message *message);
// A peer's BOOKS; or FLOOR, whose floors were raised.
void gr_flush_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message);

// ---- keys.c ---------------------------------------------------------------------------------

void gr_keys_start(struct gr_node *node, const struct gr_request *request);
void gr_keys_timer(struct gr_node *node, struct gr_call *call);
void gr_keys_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer);
void gr_keys_on_page(
    struct gr_node *node, struct gr_call *call, uint16_t member, const struct gr_message *page);
// A peer asks for a page, or for counts.
void gr_keys_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message);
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
// A DUMP from that member, which may be this node. It is never answered within the call.
void gr_dump_page_start(struct gr_node *node, uint16_t member, const struct gr_message *question);
void gr_dump_page_timer(struct gr_node *node, struct gr_call *call);
// Frees the call without an answer.
void gr_dump_page_cancel(struct gr_node *node, struct gr_call *call);

// ---- attendance.c ---------------------------------------------------------------------------

struct gr_attendance {
    uint8_t up;  // nodes that could acknowledge; if W is by site, those that count
    bool enough; // for the write to begin
};
struct gr_attendance gr_put_attendance(struct gr_node *node, uint32_t partition,
    const struct gr_preference *list, const struct gr_write *write, const struct gr_need *need);
uint8_t gr_put_needed(const struct gr_write *write, const struct gr_need *need);

#endif
