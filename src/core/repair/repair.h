// The repair module: anti-entropy, scrubbing and background cleanup, which make replicas converge.
#ifndef GR_CORE_REPAIR_REPAIR_H
#define GR_CORE_REPAIR_REPAIR_H

#include "core/request/coordinate.h"

// ---- scrub.c --------------------------------------------------------------------------------

struct gr_scrub {
    struct gr_timer timer;
    struct gr_range range;
    uint32_t partition; // the last one begun
    bool building;      // some partition was not yet passed over
    bool asked_for;     // the range began after an operator asked for it
    struct gr_instant asked;
};

void gr_scrub_init(struct gr_node *node);
void gr_scrub_deinit(struct gr_node *node);
void gr_scrub_timer(struct gr_node *node);
// Some partition wants a scrub before its turn.
void gr_scrub_soon(struct gr_node *node);
// An operator wants partitions read again. What was begun before does not count.
void gr_scrub_asked(struct gr_node *node);

// ---- compare.c ------------------------------------------------------------------------------

enum gr_compare_state {
    GR_COMPARE_REST,
    GR_COMPARE_PROBE,
    GR_COMPARE_GRACE,
    GR_COMPARE_COVER,
    GR_COMPARE_WORK
};

// An exchange that is wanted before its turn and can begin now; false if there is none. Each
// chapter that may want some says so once.
typedef bool (*gr_exchange_wanted)(
    struct gr_node *node, uint16_t *ret_peer, uint32_t *ret_partition);
enum { GR_WANTS_MAX = 4 };
struct gr_compare {
    gr_exchange_wanted wants[GR_WANTS_MAX]; // asked in this order
    uint32_t wants_count;
    enum gr_compare_state state;
    struct gr_timer timer;
    uint64_t id;
    uint16_t peer, probed; // of this round; of the last one that began with a probe
    bool scrub;            // WORK: one exchange whatever the clocks say
    bool asked_for;        // WORK: the exchange under way is one that was wanted before its turn,
    bool asked_last;       // or the last one was
    // Partitions that differ, with the clocks as they were when that was found; in COVER those
    // that have been asked about go, and those that are behind stay.
    uint16_t *partition;
    struct gr_clock *clock;
    uint32_t count, at, kept, asked;
    uint64_t view, done; // when they were copied: up to where all were done (horizon.c)
    uint32_t scrubbed;   // partition and position that the slow round is at
    struct gr_instant probe_at, scrub_at;
};

void gr_compare_wants(struct gr_node *node, gr_exchange_wanted wanted);
void gr_compare_timer(struct gr_node *node);
// The next round begins now, if none is under way.
void gr_compare_soon(struct gr_node *node);
// Exchanges are wanted before their turn: they begin when no round is under way; or at once, for an
// operator, and a round under way makes room.
void gr_compare_wake(struct gr_node *node);
void gr_compare_asked(struct gr_node *node);
void gr_compare_on_link_down(struct gr_node *node, uint16_t peer);
// Who shares what has changed: what was being compared is compared anew.
void gr_compare_on_ring(struct gr_node *node);
// PROBE, COVER: answered. PROBED, COVERED: taken if they are of the round under way.
void gr_compare_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message);

// ---- exchange.c -----------------------------------------------------------------------------

enum gr_exchange_state {
    GR_EXCHANGE_IDLE,
    GR_EXCHANGE_BEGIN,
    GR_EXCHANGE_LEAVES,
    GR_EXCHANGE_RANGE,
    GR_EXCHANGE_OFFER,
    GR_EXCHANGE_JOIN,
};

// A page of one side, being compared.
struct gr_exchange_page {
    bool here;
    struct gr_arena arena;
    const struct gr_entry *entry;
    uint32_t count, at;
    gr_cursor end;
};

enum gr_item_state {
    GR_ITEM_NEW,
    GR_ITEM_SHOWN,
    GR_ITEM_SENT,
    GR_ITEM_TAKEN,
    GR_ITEM_PAGES,
    GR_ITEM_DONE
};

struct gr_exchange_item {
    struct gr_key key;
    const struct gr_record *there; // what the peer's page showed, bare; NULL: that is not known
    bool had_values;               // this node's own page showed some
    enum gr_item_state state;
    bool again;                   // it was refused once, as unverified maybe (absence-6)
    struct gr_offer_pages *pages; // GR_ITEM_PAGES
};

// GR_OK: clocks were joined. Else why not.
typedef void (*gr_exchange_ended)(struct gr_node *node, enum gr_err err);
// What the peer said of itself when the exchange began: BEGIN, BEGUN.
struct gr_past {
    uint32_t ownership; // of the partition here, at that time (source-3)
    bool lacking, passed;
    uint64_t view, done;
};

static inline struct gr_past gr_past_of(const struct gr_message *message, uint32_t ownership)
{
    return (struct gr_past){
        ownership, message->lacking, message->passed, message->view, message->done};
}

struct gr_exchange {
    enum gr_exchange_state state;
    struct gr_timer timer;
    bool paused;      // the timer ends a pause, not a wait
    bool busy;        // offer_more is at work: it will see what ends meanwhile
    uint32_t damages; // of the partition here, when it began
    bool failed;      // some key was not done, or not all were compared: nothing is joined
    struct gr_past past;
    uint64_t id;
    uint16_t peer;
    uint32_t partition;
    gr_exchange_ended ended;
    struct gr_clock theirs;
    struct gr_clock kept; // canary two-sources: of exchanges of a partition that were abandoned
    uint32_t kept_of;
    struct gr_watch watch; // since it began: its clock is what the peer may join
    bool differs[GR_MERKLE_LEAVES_MAX];
    uint32_t branches;     // whose leaves were asked for
    bool asked;            // for the peer's next page
    bool copies;           // what this node has nothing of is written as the peer has it
    uint32_t noted;        // notes of the watch when the page here was asked for
    struct gr_entry *copy; // these: written with the join
    uint32_t copy_count, copy_capacity;
    struct gr_arena copy_arena;
    uint32_t run_from, run_end; // leaves being compared
    struct gr_range range;
    struct gr_exchange_page here, there;
    struct gr_arena arena; // of the items
    struct gr_exchange_item *item;
    struct gr_map unknown; // those of which nothing is known there, by the hash of their key
    uint32_t item_count, item_capacity, item_next, item_active;
};

// Begins one; `ended` is told its end, later or at once. There is at most one.
void gr_exchange_start(
    struct gr_node *node, uint16_t peer, uint32_t partition, gr_exchange_ended ended);
// The peer and partition of the exchange under way; false if there is none.
bool gr_exchange_is_with(const struct gr_node *node, uint16_t peer, uint32_t partition);
bool gr_exchange_wants(const struct gr_node *node, uint64_t id);
void gr_exchange_timer(struct gr_node *node);
void gr_exchange_on_link(struct gr_node *node, uint16_t peer, bool up);
// BEGUN, LEAVES, TAKEN, JOINED, PAGE. False: not of the exchange under way.
bool gr_exchange_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message);
// exchange-1: this side has all that the peer had seen.
void gr_exchange_learn(struct gr_node *node, uint32_t partition, uint16_t peer,
    const struct gr_clock *seen, const struct gr_past *past);
// To the peer of the exchange under way. False: it has ended.
bool gr_exchange_tell(struct gr_node *node, struct gr_message *message);
// copy.c: a record that the peer's page has may be written as it is there.
bool gr_copy_may(struct gr_node *node, const struct gr_entry *there);
void gr_copy_keep(struct gr_exchange *x, const struct gr_entry *there);
// How many copies are none any more, for their keys were written here since: they stand behind the others.
uint32_t gr_copy_overtaken(struct gr_node *node);
// The write that joins the clock brings them.
void gr_copy_bring(struct gr_node *node, struct gr_store_write *write);
void gr_copy_forget(struct gr_exchange *x);
// All keys of a run of leaves are done: the next run of leaves that differ, or the end.
void gr_exchange_next_run(struct gr_node *node);
void gr_exchange_deinit(struct gr_node *node);

// ---- offer.c --------------------------------------------------------------------------------

// A key that may differ. `there`: what the peer's page showed of it, or NULL: that is not known.
void gr_offer_add(struct gr_exchange *x, const struct gr_key *key, const struct gr_record *there,
    bool had_values);
void gr_offer_forget(struct gr_exchange *exchange); // all of them
// Goes on until all are done, as the throttle admits it; then to the next run of leaves.
void gr_offer_more(struct gr_node *node);
void gr_offer_on_offered(struct gr_node *node, const struct gr_message *message);
void gr_offer_again(struct gr_node *node); // what was not answered (a canary does)

// ---- offer_pages.c --------------------------------------------------------------------------

typedef void (*gr_offer_ended)(struct gr_node *node, uint32_t index, bool ok);
// Continues an item whose key is paged on either replica.
void gr_offer_pages_begin(struct gr_node *node, uint32_t index, gr_offer_ended ended);
void gr_offer_pages_on_parted(struct gr_node *node, const struct gr_message *message);

// ---- serve.c --------------------------------------------------------------------------------

// What a peer's exchange needs of this node.
struct gr_served {
    bool open;
    bool differs; // leaves were asked for
    struct gr_past past;
    struct gr_instant heard; // a message of it
    uint64_t id;
    uint32_t partition;
    uint32_t damages;      // of it here, when it began
    struct gr_watch watch; // since its clock was shown
    struct gr_range range;
    gr_cursor page_from; // of the page under way
};

void gr_serve_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message);
void gr_serve_timer(struct gr_node *node);
// Another than that peer gives this node what it lacks of the partition, in an exchange it began.
bool gr_serve_gives(const struct gr_node *node, uint16_t peer, uint32_t partition);
void gr_serve_on_link_down(struct gr_node *node, uint16_t peer);
// Room for members from..to-1.
void gr_serve_members(struct gr_node *node, uint16_t from, uint16_t to);
void gr_serve_deinit(struct gr_node *node);

// ---- job.c ----------------------------------------------------------------------------------

void gr_job_on_ask(struct gr_node *node, const struct gr_repair_ask *ask);
// What could not begin at once is looked at again.
void gr_job_timer(struct gr_node *node);
// The next exchange that was asked for and can begin now; false if there is none.
bool gr_job_next(struct gr_node *node, uint16_t *ret_peer, uint32_t *ret_partition);
bool gr_job_wants_read(const struct gr_node *node, uint32_t partition);
// A partition was read that was wanted: exchanges follow.
void gr_job_read(struct gr_node *node, uint32_t partition);
// An exchange that began here has ended.
void gr_job_ended(struct gr_node *node, uint16_t peer, uint32_t partition, enum gr_err err);

// ---- sweep.c --------------------------------------------------------------------------------

void gr_sweep_init(struct gr_node *node);
void gr_sweep_timer(struct gr_node *node);
// Replaces the page with a copy of the keys and times of these entries.
void gr_index_page_keep(struct gr_index_page *page, const struct gr_entry *entry, uint32_t count);

// ---- expire_scan.c --------------------------------------------------------------------------

struct gr_expire_scan {
    struct gr_timer timer;
    struct gr_index_page page;
    uint32_t next;         // entry of the page
    uint32_t in_flight;    // rows in the batches of expire.c
    struct gr_wall until;  // where this pass ends
    struct gr_wall oldest; // no earlier row was there when this pass began; 0: unknown
    bool is_open, is_reading, has_more;
};

void gr_expire_scan_init(struct gr_node *node);
void gr_expire_scan_timer(struct gr_node *node);
// How long the oldest row of the index has been due.
struct gr_span gr_expire_scan_lag(const struct gr_node *node);

// ---- expire.c -------------------------------------------------------------------------------

// Deletes the keys of these index rows if all owners agree. The rows belong to one partition, and are
// copied. The timer of the scan fires when the batch has ended.
void gr_expire_start(struct gr_node *node, const struct gr_entry *row, uint32_t count);
// Takes a MATCHED or a STATE. Returns false if its id belongs to no batch.
bool gr_expire_on_answer(struct gr_node *node, uint16_t peer, const struct gr_message *message);
void gr_expire_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer);
void gr_expire_timer(struct gr_node *node, struct gr_call *call);

static inline struct gr_wall gr_wall_ago(const struct gr_node *node, struct gr_span span)
{
    return (struct gr_wall){node->wall.ms - span.ns / 1000000};
}

// ---- lag.c ----------------------------------------------------------------------------------

struct gr_lag {
    uint16_t *partition; // owned or held here, in order; NULL: not listed under this ring yet
    uint32_t partition_count;
    struct gr_lag_pair *pair;
    uint32_t pair_count;
    bool holders_changed;       // since the pairs were made
    bool overdue;               // a pair may need an exchange,
    uint32_t next;              // and the search for it continues behind this one
    struct gr_instant since;    // polls until then were made under another ring
    struct gr_instant polled;   // when the latest poll began; 0: none has under this ring
    struct gr_instant poll_at;  // when the next one is due
    struct gr_instant hurry_at; // from when on gr_lag_soon has an effect again
    struct gr_timer timer;
};

void gr_lag_timer(struct gr_node *node);
// POLL or POLLED.
void gr_lag_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message);
// Polls now, at most twice per interval.
void gr_lag_soon(struct gr_node *node);
void gr_lag_on_holds(struct gr_node *node);
// The ring has changed, or all members have come to support polls.
void gr_lag_restart(struct gr_node *node);
void gr_lag_init(struct gr_node *node);
void gr_lag_deinit(struct gr_node *node);

// ---- all of it ------------------------------------------------------------------------------

struct gr_repair {
    struct gr_scrub scrub;
    struct gr_compare compare;
    struct gr_exchange exchange;
    struct gr_lag lag;
    struct gr_expire_scan expiry;
    struct gr_served **served; // by member, each owned
    struct gr_list offers;     // keyops of keys that were offered and wait for a slice
    struct gr_timer offers_timer;
};

void gr_repair_init(struct gr_node *node);
void gr_repair_deinit(struct gr_node *node);

// ---- tidy.c ---------------------------------------------------------------------------------

// More is on the disk.
void gr_tidy(struct gr_node *node);

// ---- clear.c --------------------------------------------------------------------------------

void gr_clear_timer(struct gr_node *node);

// ---- garbage.c ------------------------------------------------------------------------------

// The store has an old generation.
void gr_garbage_soon(struct gr_node *node);
void gr_garbage_timer(struct gr_node *node);

// The peer of the exchange was asked, or has answered. Its next message must arrive in time.
static inline void gr_exchange_expect(struct gr_node *node)
{
    enum { ANSWER_TIMEOUTS = 5 };
    struct gr_exchange *x = &node->repair->exchange;
    gr_assert(x->state != GR_EXCHANGE_IDLE);
    struct gr_span span = {node->config.write_timeout.ns * ANSWER_TIMEOUTS};
    x->paused = false;
    gr_timer_set(&node->timers, &x->timer, gr_instant_after(node->now, span));
}

#endif
