// The repair module: anti-entropy, scrubbing and background cleanup, which make replicas converge.
#ifndef GR_CORE_REPAIR_REPAIR_H
#define GR_CORE_REPAIR_REPAIR_H

#include "core/request/coordinate.h"

// ---- scrub.c --------------------------------------------------------------------------------

struct gr_scrub {
    struct gr_timer timer;
    struct gr_range range;
    uint32_t partition; // The latest scrub began on this partition.
    uint32_t damages;   // That partition had this corruption count at the start.
    bool building;      // Some partition has not been scrubbed yet.
    bool asked_for;     // The scrub began after an operator requested it.
    struct gr_instant asked;
    struct gr_instant periodic_at; // No periodic scrub starts before this time (scrub-7).
    struct gr_list paged_keys;     // These paged keys wait to be checked (scrub_pages.c).
    int32_t unreported;            // The requested partition that waits for those keys, or -1.
    bool is_reading_page, is_submitting;
};

// Queues a paged key, whose pages are then read and checked.
void gr_scrub_pages_add(struct gr_node *node, const struct gr_key *key);
// Tells the scrub that no paged key is left in the queue.
void gr_scrub_on_pages_read(struct gr_node *node);
void gr_scrub_pages_deinit(struct gr_node *node);
void gr_scrub_init(struct gr_node *node);
void gr_scrub_deinit(struct gr_node *node);
void gr_scrub_timer(struct gr_node *node);
// Schedules a scrub for a partition that cannot wait for its regular turn.
void gr_scrub_soon(struct gr_node *node);
// Schedules the scrubs that an operator has requested. A scrub in progress does not count.
void gr_scrub_asked(struct gr_node *node);

// ---- compare.c ------------------------------------------------------------------------------

enum gr_compare_state {
    GR_COMPARE_REST,
    GR_COMPARE_PROBE,
    GR_COMPARE_GRACE,
    GR_COMPARE_COVER,
    GR_COMPARE_WORK
};

// Tracks one round of comparing partition clocks with a peer.
struct gr_compare {
    enum gr_compare_state state;
    struct gr_timer timer;
    uint64_t id;
    uint16_t peer;
    struct gr_instant began;
    // These are the partitions that differ, with copies of their clocks from that moment. The COVER
    // phase keeps only those that are behind.
    uint16_t *partition;
    struct gr_clock *clock;
    uint32_t count, at, kept, asked;
    uint64_t view, done;   // The pruning progress when the clocks were copied (horizon.c).
    uint32_t behind;       // The last round found this many partitions behind, less those repaired.
    uint32_t open;         // This round has not found this many partitions in sync.
    uint32_t was_open;     // A round makes progress if `open` ends below this earlier count.
    struct gr_span pause;  // This shortens the wait between rounds, unless it is 0 (compare-4).
    uint32_t waited_ms;    // The round has waited this long for hinted handoff (compare-6).
    bool repeats;          // Something has changed since this round began.
    bool is_peer_outdated; // The peer's round began before this node missed writes (board-3).
};

struct gr_exchange;
void gr_compare_timer(struct gr_node *node, struct gr_compare *round);
// These schedule an early comparison with one peer or with all peers, because their replicas
// probably differ from this node's (compare-4).
void gr_compare_hurry(struct gr_node *node, uint16_t peer);
// compare-6. True if exchanges that have waited so long should still leave the work to hints.
bool gr_compare_awaits_hints(const struct gr_node *node, struct gr_span waited);
void gr_compare_soon(struct gr_node *node);
// The store accepts writes again (board-3).
void gr_compare_on_writable(struct gr_node *node);
// Handles a link to the peer that has come up or gone down.
void gr_compare_on_link(struct gr_node *node, uint16_t peer);
// Ends the round with the peer, and starts no other.
void gr_compare_stop(struct gr_node *node, uint16_t peer);
// Restarts the comparisons after a ring change.
void gr_compare_on_ring(struct gr_node *node);
// Finds the next partition in which a peer is behind. This is a gr_exchange_source.
bool gr_compare_next(struct gr_node *node, uint16_t *ret_peer, uint32_t *ret_partition);
void gr_compare_on_exchange(struct gr_node *node, const struct gr_exchange *x, enum gr_err err);
// Answers a PROBE or COVER. Accepts a PROBED or COVERED if it belongs to the current round.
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

// Holds the page of one replica that is being compared.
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
    const struct gr_record *there; // The peer's record without values, or NULL if unknown.
    bool had_values;               // This node's record had values.
    bool has_seen_all;             // This node has seen all values in `there` (offer-4).
    enum gr_item_state state;
    bool again;                   // The key was refused once, perhaps as unverified (absence-6).
    struct gr_offer_pages *pages; // This tracks the item in GR_ITEM_PAGES.
    uint32_t reserved, bytes;     // These count the bytes reserved in the window, and transferred.
    struct gr_instant began;
};

// Receives the result of an exchange. GR_OK means that the partition clocks were joined.
typedef void (*gr_exchange_ended)(
    struct gr_node *node, const struct gr_exchange *x, enum gr_err err);
// Holds the state that the peer reported in BEGIN or BEGUN.
struct gr_past {
    uint32_t ownership; // This was the local partition's `ownership` at the start (source-3).
    bool lacking, passed;
    uint64_t view, done;
};

static inline struct gr_past gr_past_of(
    struct gr_partition_history history, struct gr_pruning pruning, uint32_t ownership)
{
    return (struct gr_past){ownership, history.lacking, history.passed, pruning.view, pruning.done};
}

struct gr_exchange {
    enum gr_exchange_state state;
    struct gr_timer timer;
    struct gr_list_node link; // The exchange is in repair->exchanges or repair->spare.
    struct gr_map_node by_id;
    enum gr_work work;
    struct gr_instant asked_at;  // BEGIN or the latest RANGE was sent at this time.
    uint32_t prepaid;            // This many bytes were charged for the requested page (flow-5).
    size_t in_flight, accounted; // These count its bytes in the window, and in the memory budget.
    uint32_t requests;           // This many pages and keys are in flight.
    bool is_served;              // The peer may keep state for the exchange.
    bool has_joined;             // This node has already joined the peer's clock (exchange-11).
    bool paused;                 // The exchange waits for flow control.
    bool busy;                   // gr_offer_more is running, and will notice finished items.
    uint32_t damages;            // The partition had this corruption count at the start.
    bool failed;                 // A key failed or was not compared, so the clocks are not joined.
    struct gr_past past;
    uint64_t id;
    uint16_t peer;
    uint32_t partition;
    gr_exchange_ended ended;
    struct gr_clock theirs, both; // These are the peer's clock, and its join with watch.clock.
    struct gr_watch watch;        // The peer may join the clock of this snapshot from the start.
    bool differs[GR_MERKLE_LEAVES_MAX];
    uint32_t branches;     // Each bit marks a branch whose leaves were requested.
    bool asked;            // The peer's next page has been requested.
    bool copies;           // Keys that this node lacks are copied from the peer.
    bool stages;           // Copies are written page by page (copy-3).
    bool is_mostly_known;  // The latest page had few keys that this node lacks (copy-4).
    uint32_t noted;        // The watch had this many notes when the local page was requested.
    struct gr_entry *copy; // The records that are written when the clocks are joined.
    uint32_t copy_count, copy_capacity;
    struct gr_arena copy_arena;
    struct gr_entry *page_copy; // These are staged in this step. The array is in node->scratch.
    uint32_t page_copy_count;
    uint32_t run_from, run_end; // The leaves run_from..run_end-1 are being compared.
    uint32_t run_leaves;        // At most this many leaves are compared at once (exchange-9).
    size_t bytes_max;           // The copies and the items may each use this much memory.
    struct gr_range range;
    struct gr_exchange_page here, there;
    struct gr_arena arena; // This holds the memory of the items.
    struct gr_exchange_item *item;
    struct gr_map unknown; // The items whose record at the peer is unknown, by key hash.
    uint32_t item_count, item_capacity, item_next, item_active;
};

// Starts an exchange that gr_flow_may_start has allowed. `ended` may be called before this returns.
void gr_exchange_start(
    struct gr_node *node, uint16_t peer, uint32_t partition, gr_exchange_ended ended);
void gr_exchange_timer(struct gr_node *node, struct gr_exchange *x);
enum { GR_EXCHANGE_TIMEOUTS = 5 }; // An answer may take so many times write_timeout.
void gr_exchange_end_stalled(struct gr_node *node, uint16_t wanted, uint32_t partition);
// Continues a paused exchange, as far as flow control allows.
void gr_exchange_resume(struct gr_node *node, struct gr_exchange *x);
void gr_exchange_on_link(struct gr_node *node, uint16_t peer, bool up);
// Handles BEGUN, LEAVES, OFFERED, PARTED, JOINED and PAGE. Drops a message that belongs to no open
// exchange.
void gr_exchange_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message);
// Joins the peer's clock `seen` into the partition clock, once this replica has all those writes
// (exchange-1).
void gr_exchange_learn(struct gr_node *node, uint32_t partition, uint16_t peer,
    const struct gr_clock *seen, const struct gr_past *past);
// The two halves of that (clock_join.c). The join also writes the copies of `x`, unless that is NULL (exchange-7).
void gr_clock_join_learn(
    struct gr_node *node, uint32_t partition, const struct gr_clock *seen, struct gr_exchange *x);
void gr_clock_join_report(
    struct gr_node *node, uint32_t partition, uint16_t peer, const struct gr_past *past);
// Sends the message to the peer. If that fails, it ends the exchange and returns false.
bool gr_exchange_tell(struct gr_node *node, struct gr_exchange *x, struct gr_message *message);
// Takes a record of the peer's page that this node lacks. Returns false if it must be offered instead (copy.c).
bool gr_copy_take(struct gr_node *node, struct gr_exchange *x, const struct gr_entry *there);
// Writes the copies that can be staged, if all members support that. Later ones are staged with their page.
void gr_copy_stage(struct gr_node *node, struct gr_exchange *x);
// Replaces the copies that are no longer valid, such as those of keys written meanwhile, by late notes.
void gr_copy_drop_overtaken(struct gr_node *node, struct gr_exchange *x);
// Adds the copies to the store write that joins the clocks.
void gr_copy_bring(struct gr_node *node, struct gr_exchange *x, struct gr_store_write *write);
void gr_copy_forget(struct gr_exchange *x);
// Returns true if copying records is worthwhile (copy-2). The exchange must have the peer's clock.
bool gr_copy_pays(const struct gr_node *node, const struct gr_exchange *x);
// Continues with the next range of Merkle leaves that differ, or finishes the exchange.
void gr_exchange_next_run(struct gr_node *node, struct gr_exchange *x);
void gr_exchange_deinit(struct gr_node *node);

// ---- offer.c --------------------------------------------------------------------------------

// Adds a key that may differ. `there` is its record in the peer's page, or NULL if that is unknown.
void gr_offer_add(struct gr_exchange *x, const struct gr_key *key, const struct gr_record *there,
    bool had_values);
// Discards all items of the exchange.
void gr_offer_forget(struct gr_exchange *exchange);
// Repairs the items as the throttle allows, and then continues with the next range of leaves.
void gr_offer_more(struct gr_node *node, struct gr_exchange *x);
// Returns true if the two records are equal, or will be once their leftover contexts are removed
// (exchange-10).
bool gr_offer_is_needless(struct gr_node *node, const struct gr_exchange *x,
    const struct gr_record *here, const struct gr_record *there);
void gr_offer_on_offered(
    struct gr_node *node, struct gr_exchange *x, const struct gr_message *message);
// Repeats the unanswered offers. Only a mutation test does this.
void gr_offer_again(struct gr_node *node, struct gr_exchange *x);

// ---- offer_pages.c --------------------------------------------------------------------------

typedef void (*gr_offer_ended)(
    struct gr_node *node, struct gr_exchange *x, uint32_t index, bool ok);
// Continues an item whose key is paged on either replica.
void gr_offer_pages_begin(
    struct gr_node *node, struct gr_exchange *x, uint32_t index, gr_offer_ended ended);
void gr_offer_pages_on_parted(
    struct gr_node *node, struct gr_exchange *x, const struct gr_message *message);

// ---- whole_state.c --------------------------------------------------------------------------

// Returns the write that merges the state in a PART or PARTED of GR_PART_WHOLE. The caller sets `to`
// and submits it. NULL: the state is not acceptable, or the node is busy.
struct gr_keyop *gr_whole_state_write(
    struct gr_node *node, const struct gr_key *key, const struct gr_offer *offer);
// Answers such a PART.
void gr_whole_state_serve(struct gr_node *node, uint16_t peer, const struct gr_message *message);

// ---- page_changes.c -------------------------------------------------------------------------

void gr_page_changes_begin(struct gr_node *node, uint64_t exchange, uint32_t index);
// Works like gr_keyop_to.keeps, for an exchange that is open.
bool gr_page_changes_keep(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *filled, const struct gr_record *merged);
// Works like gr_replica_submit. The merge of a head first waits for the write of its key's changes.
enum gr_err gr_page_changes_submit(struct gr_node *node, struct gr_keyop *op);
void gr_page_changes_forget(struct gr_node *node, uint64_t exchange);

// ---- serve.c --------------------------------------------------------------------------------

// Holds this node's state for an exchange that a peer has started.
struct gr_served {
    struct gr_list_node of_peer, of_partition, waiting;
    struct gr_list offers; // These key operations wait for the throttle.
    uint32_t page_limit;   // The size of a page that waits for the throttle, or 0.
    enum gr_work work;
    uint16_t peer;
    bool differs; // The peer has requested Merkle leaves.
    struct gr_past past;
    struct gr_instant heard; // The time of the peer's latest message.
    uint64_t id;
    uint32_t partition;
    uint32_t damages;      // The partition's corruption count when the exchange began.
    struct gr_watch watch; // This tracks the writes since the partition clock was sent.
    struct gr_range range;
    gr_cursor page_from; // The start of the page in flight.
};

void gr_serve_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message);
struct gr_served *gr_serve_find(const struct gr_node *node, uint16_t peer, uint64_t id); // or NULL
void gr_serve_timer(struct gr_node *node);
// Returns true if a different peer is repairing the partition here, in an exchange that it started.
// Always returns false for a corrupt partition.
bool gr_serve_gives(const struct gr_node *node, uint16_t peer, uint32_t partition);
// Forgets all exchanges that the peer has started.
void gr_serve_close_all(struct gr_node *node, uint16_t peer);

// ---- trim.c ---------------------------------------------------------------------------------

void gr_trim_timer(struct gr_node *node);
// Handles a TRIM or a SEEN.
void gr_trim_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message);

// ---- flow.c ---------------------------------------------------------------------------------

enum { GR_EXCHANGES_MAX = 192, GR_PEER_EXCHANGES_MAX = 64 };

// Holds the flow control state of the exchanges that this node has started with one peer.
struct gr_flow {
    uint32_t exchanges;
    uint32_t item_bytes;       // The next key is expected to have this size.
    uint32_t page_cost;        // The next page of copies is expected to have this cost.
    size_t window, in_flight;  // Both are in bytes.
    struct gr_instant filled;  // The window last refused a request at this time.
    struct gr_span round_trip; // This is the shortest round trip on the link, or 0 if unknown.
};

// Returns the open exchange with this id, or NULL.
struct gr_exchange *gr_exchange_find(const struct gr_node *node, uint64_t id);
// Returns the class of background work for an exchange of the partition.
enum gr_work gr_flow_work(const struct gr_node *node, uint32_t partition);
// These charge the throttle when a page is requested, and when it has arrived (flow-5).
void gr_flow_prepay_page(struct gr_node *node, struct gr_exchange *x);
void gr_flow_pay_page(
    struct gr_node *node, const struct gr_exchange *x, const struct gr_key_page *page);
// Charges the class for the records of a message that is sent or received, and returns their bytes.
size_t gr_flow_pay(struct gr_node *node, enum gr_work work, const struct gr_message *message);
void gr_flow_on_link(struct gr_flow *flow);
// Measures the round trip of a request that needed no disk access.
void gr_flow_on_answer(struct gr_node *node, uint16_t peer, struct gr_instant asked);
// Updates the exchange's part of the memory budget.
void gr_flow_account(struct gr_node *node, struct gr_exchange *x);
// Reserves window space for a page or a key. Returns false if there is none, and pauses the
// exchange until there is.
[[nodiscard]] bool gr_flow_reserve(struct gr_node *node, struct gr_exchange *x, size_t bytes);
// These release the window space of one answered request, or of all requests.
void gr_flow_release(
    struct gr_node *node, struct gr_exchange *x, size_t bytes, struct gr_instant asked);
void gr_flow_release_all(struct gr_node *node, struct gr_exchange *x);
// Returns true if the peer is up and may take part in one more exchange.
bool gr_flow_has_slot(const struct gr_node *node, uint16_t peer);
// Returns true if this exchange may start now. Otherwise the sources are asked again when that may
// have changed.
bool gr_flow_may_start(struct gr_node *node, uint16_t peer, uint32_t partition);

// ---- schedule.c -----------------------------------------------------------------------------

// Finds an exchange that gr_flow_may_start allows, which then starts. Returns false if there is
// none.
typedef bool (*gr_exchange_source)(
    struct gr_node *node, uint16_t *ret_peer, uint32_t *ret_partition);

struct gr_schedule {
    struct gr_timer timer;
    gr_exchange_source source[6];
    uint32_t source_count, turn;
    uint32_t pair;                 // This partition and position are exchanged next (schedule-3).
    struct gr_instant periodic_at; // The next periodic exchange is due at this time.
};

void gr_schedule_timer(struct gr_node *node);
void gr_schedule_resume(struct gr_node *node);

// ---- job.c ----------------------------------------------------------------------------------

void gr_job_on_ask(struct gr_node *node, const struct gr_repair_ask *ask);
// Retries the requested exchanges that could not start yet.
void gr_job_timer(struct gr_node *node);
// Finds the next requested exchange that can start now. Returns false if there is none.
bool gr_job_next(struct gr_node *node, uint16_t *ret_peer, uint32_t *ret_partition);
bool gr_job_wants_read(const struct gr_node *node, uint32_t partition);
// Records a finished scrub. If an operator requested it, this schedules the partition's exchanges.
void gr_job_read(struct gr_node *node, uint32_t partition);
// Records the result of an exchange that this node started.
void gr_job_ended(struct gr_node *node, uint16_t peer, uint32_t partition, enum gr_err err);

// ---- cleanup.c ------------------------------------------------------------------------------

struct gr_cleanup_job {
    enum gr_work work;
    enum gr_pause pause;
    uint64_t page_cost;
    enum gr_keyop_kind operation; // It runs on each selected key.
    bool needs_space;             // No key starts below the disk reserve.
    bool is_periodic;             // It also makes a pass once per second.
    // Returns false if the partition needs no scan. Otherwise it sets the parameters of the first page.
    bool (*open)(struct gr_node *node, uint32_t partition, struct gr_effect *ret_scan);
    // Selects keys, and advances cleanup->scan. Returns whether another page follows.
    bool (*on_page)(struct gr_node *node, struct gr_cleanup *cleanup, const struct gr_event *page);
    // These two can be NULL.
    void (*on_key_done)(struct gr_node *node);
    void (*close)(struct gr_node *node, uint32_t partition, bool is_complete);
};

extern const struct gr_cleanup_job gr_sweep_job, gr_clear_job, gr_garbage_job;

void gr_cleanup_init(
    struct gr_node *node, enum gr_cleanup_kind kind, const struct gr_cleanup_job *job);
void gr_cleanup_deinit(struct gr_node *node); // of all kinds
void gr_cleanup_timer(struct gr_node *node, struct gr_timer *timer);
// For on_page. The returned copy is valid until the next page arrives.
const struct gr_key *gr_cleanup_select(struct gr_cleanup *cleanup, const struct gr_key *key);
// For on_page. Advances a scan of records, and returns whether the partition has another page.
bool gr_cleanup_continues(
    const struct gr_node *node, struct gr_cleanup *cleanup, const struct gr_event *page);

// ---- expire_scan.c --------------------------------------------------------------------------

// A page of the index, without records.
struct gr_index_page {
    struct gr_arena arena;
    struct gr_entry *entry;
    uint32_t count;
};

struct gr_expire_scan {
    struct gr_timer timer;
    struct gr_index_page page;
    uint32_t next;          // This is the index of the page's next entry.
    uint32_t in_flight;     // This many rows are in the batches of expire.c.
    struct gr_wall until;   // The current pass ends at this expiry time.
    struct gr_wall visited; // The previous pass ended at this expiry time.
    struct gr_wall oldest;  // This is the oldest known time of a remaining row, or 0 if unknown.
    uint64_t expired;       // This was stats.expired at the previous page.
    bool is_open, is_reading, has_more;
    bool has_waiting; // This pass has met a row that waits for an owner.
};

void gr_expire_scan_init(struct gr_node *node);
void gr_expire_scan_timer(struct gr_node *node);
// Returns how long the oldest row of the expiry index has been overdue.
struct gr_span gr_expire_scan_lag(const struct gr_node *node);

// ---- expire.c -------------------------------------------------------------------------------

// Deletes the keys of these index rows if all owners agree. The rows belong to one partition, and
// are copied. The timer of the scan fires when the batch has ended.
void gr_expire_start(struct gr_node *node, const struct gr_entry *row, uint32_t count);
// Takes a MATCHED or a STATE. Returns false if its id belongs to no batch.
bool gr_expire_on_answer(struct gr_node *node, uint16_t peer, const struct gr_message *message);
void gr_expire_on_question(struct gr_node *node, uint16_t peer, const struct gr_message *message);
void gr_expire_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer);
void gr_expire_timer(struct gr_node *node, struct gr_call *call);

static inline struct gr_wall gr_wall_ago(const struct gr_node *node, struct gr_span span)
{
    return (struct gr_wall){node->wall.ms - span.ns / 1000000};
}

// ---- lag.c ----------------------------------------------------------------------------------

struct gr_lag {
    uint16_t *partition; // These are owned or held here, in order. A new ring resets this to NULL.
    uint32_t partition_count;
    struct gr_lag_pair *pair;
    uint32_t pair_count;
    bool holders_changed;       // The holders have changed since the pairs were made.
    bool overdue;               // A pair may need an exchange.
    uint32_t next;              // The search for an overdue pair continues after this index.
    struct gr_span waited;      // Overdue pairs have waited this long for hinted handoff.
    struct gr_instant since;    // Polls up to this time were made under another ring.
    struct gr_instant polled;   // The latest poll under this ring began then. It is 0 if none has.
    struct gr_instant poll_at;  // The next poll is due at this time.
    struct gr_instant hurry_at; // gr_lag_soon causes no poll before this time.
    struct gr_timer timer;
};

void gr_lag_timer(struct gr_node *node);
// Handles a POLL or a POLLED.
void gr_lag_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message);
// Polls as soon as possible, and at most twice per interval.
void gr_lag_soon(struct gr_node *node);
void gr_lag_on_holds(struct gr_node *node);
// Restarts the measurement after a ring change, or once all members support polls.
void gr_lag_restart(struct gr_node *node);
void gr_lag_init(struct gr_node *node);
void gr_lag_on_link(struct gr_node *node, uint16_t peer);
void gr_lag_deinit(struct gr_node *node);

// ---- all of it ------------------------------------------------------------------------------

// Holds the state of anti-entropy with one peer.
struct gr_partner {
    struct gr_compare round;
    struct gr_flow flow;
    struct gr_list served; // The peer started these exchanges. The least recently active is first.
};

// Lists the open exchanges of one partition.
struct gr_exchanged {
    struct gr_exchange *own; // This is the exchange that this node has started, or NULL.
    struct gr_list served;
};

struct gr_repair {
    struct gr_scrub scrub;
    struct gr_schedule schedule;
    struct gr_lag lag;
    struct gr_expire_scan expiry;
    struct gr_partner **partner; // Each member has one entry, which this struct owns.
    struct gr_exchanged *partition;
    uint16_t compared; // This peer's round was the last to start an exchange.
    // An exchange that has ended stays allocated, because its callers still look at it.
    struct gr_list exchanges, spare;
    struct gr_map exchange_by_id;
    uint32_t requests; // This many requests are in flight in all exchanges.
    bool awaits_room;  // Some exchange is paused until a request is answered.
    struct gr_timer resume_timer;
    struct gr_list waiting; // These served exchanges wait for the throttle.
    struct gr_list page_changes;
    struct gr_timer serve_timer, trim_timer;
    struct gr_clock kept; // The clocks of abandoned exchanges (mutation test two-sources).
    uint32_t kept_of;
};

static inline struct gr_flow *gr_flow_of(const struct gr_node *node, uint16_t peer)
{
    return &node->repair->partner[peer]->flow;
}

// Returns the exchange of the partition that this node has started, or NULL.
static inline struct gr_exchange *gr_exchange_of(const struct gr_node *node, uint32_t partition)
{
    return node->repair->partition[partition].own;
}

// Returns the number of records in a page of a scrub or an exchange.
static inline uint32_t gr_repair_page_keys(const struct gr_node *node)
{
    return GR_MAX(node->config.index_page_rows / 4, GR_RANGE_PAGE_KEYS);
}

static inline void gr_schedule_add_source(struct gr_node *node, gr_exchange_source source)
{
    struct gr_schedule *schedule = &node->repair->schedule;
    gr_assert(schedule->source_count < GR_COUNT(schedule->source));
    schedule->source[schedule->source_count++] = source;
}

// Ensures that the sources are asked for exchanges no later than `at`.
static inline void gr_schedule_at(struct gr_node *node, struct gr_instant at)
{
    struct gr_timer *timer = &node->repair->schedule.timer;
    if (timer->place == 0 || at.ns < timer->at.ns)
        gr_timer_set(&node->timers, timer, at);
}

// Allocates the repair state of the members from..to-1.
void gr_repair_members(struct gr_node *node, uint16_t from, uint16_t to);
void gr_repair_on_link(struct gr_node *node, uint16_t peer, bool up);
void gr_repair_init(struct gr_node *node);
void gr_repair_deinit(struct gr_node *node);

// ---- tidy.c ---------------------------------------------------------------------------------

// Removes the fully reset shares whose reset has become durable.
void gr_tidy(struct gr_node *node);

// Restarts the timeout for the peer's next message in the exchange.
static inline void gr_exchange_expect(struct gr_node *node, struct gr_exchange *x)
{
    enum { QUEUED_BYTES = 64 << 20 };
    gr_assert(x->state != GR_EXCHANGE_IDLE);
    struct gr_span span = {node->config.write_timeout.ns * GR_EXCHANGE_TIMEOUTS};
    uint32_t bandwidth = node->throttle.config.bandwidth;
    if (bandwidth > 0) // the request may wait behind those of other nodes
        span.ns += gr_span_ms(1000).ns * (QUEUED_BYTES / bandwidth);
    gr_timer_set(&node->timers, &x->timer, gr_instant_after(node->now, span));
}

#endif
