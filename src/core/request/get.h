// The state of a get, and the functions that its files share. Private to core.
#ifndef GR_CORE_REQUEST_GET_H
#define GR_CORE_REQUEST_GET_H

#include "core/data/read_quorum.h"
#include "core/request/coordinate.h"

enum gr_get_phase {
    GR_GET_ASKING,
    GR_GET_STEADY,        // The fast path applies so far (get_steady.c).
    GR_GET_AWAITS_OWNER,  // Only hints have answered (get-9). This is checked again at retry_at.
    GR_GET_AWAITS_OTHERS, // R is met (missed-3). This is checked again at retry_at.
    GR_GET_AWAITS_COORDINATOR, // R is met (get_order-1).
    GR_GET_REPLIED,            // Further answers only serve read repair.
};

enum { GR_GET_FALLBACKS_MAX = 32 };

// One question to a fallback node.
struct gr_get_fallback {
    uint16_t member;
    uint8_t position;
    bool is_open;   // It has not answered.
    bool has_hints; // It has answered with hints.
    bool is_empty;  // It has answered, and has no hint that votes.
    struct gr_instant asked_at;
};

enum gr_get_stage { GR_GET_SOURCE, GR_GET_QUORUM, GR_GET_ALL };

// The state of a bounded read.
struct gr_get_bounded {
    struct gr_get_bound bound;
    enum gr_get_stage stage;
    struct gr_need need;        // of the quorum read
    struct gr_instant begun;    // The source was first asked then.
    int position;               // of the source, or -1
    struct gr_instant complete; // of the source's answer; 0 or less: unknown
    uint64_t ring;              // under which the owners were the only holders; 0: they were not
    uint8_t same_ring;          // positions that have answered under it, a bit each
};

// The rounds of a get of a paged key or a section (get_combine.c).
enum gr_get_round {
    GR_GET_FIRST,
    GR_GET_WITH_CLOCKS,
    GR_GET_LAST_CLOCKS,
    GR_GET_COLLECTS,
    GR_GET_RESOLVES,
    GR_GET_RECOUNTS, // one of the gets of get_recount.c
};

// What the answers have beside their records, by position.
struct gr_get_extras {
    struct gr_clock clock[GR_REPLICAS_MAX];
    const uint64_t *digest[GR_REPLICAS_MAX]; // of the pages, or NULL
    struct gr_clock hinted;                  // the dots of all hints,
    uint8_t hinted_count;                    // from so many fallback nodes
    uint8_t clocks;                          // positions that have a clock, a bit each
};

// The state of get_order.c.
struct gr_get_order {
    struct gr_seek seek;
    struct gr_instant resumes_at; // after a pause of the search
    struct gr_instant changed_at; // from the coordinator's latest answer
    int position;                 // of the owner that is asked as the coordinator, or -1
    bool is_active;               // The get has not given up on a coordinator.
    bool is_blocked;              // The coordinator has sent a notice (gate-5).
    bool has_asked_last;          // get_order-2
};

// Receives the answers of this node, as an owner and as a fallback node.
struct gr_get_local {
    struct gr_keyop_to replica;
    gr_hint_shown hints;
};

// Each uint8_t that names positions has one bit per position.
struct gr_get {
    struct gr_call call;
    const struct gr_get_local *local;
    struct gr_key key;
    uint32_t partition;
    struct gr_preference list;
    struct gr_get_options options;
    struct gr_read_quorum quorum;
    enum gr_get_phase phase;
    struct gr_get_order order;
    enum gr_err refusal;            // If set, a replica's error ends the get.
    struct gr_get_bounded *bounded; // This is NULL unless the get is a bounded read.
    bool is_advancing;              // gr_get_advance is running.
    bool is_degraded;
    bool is_confirmed;  // A peer has only confirmed this node's siblings (get_batch-4).
    bool summarizes;    // get_combine-5
    bool asked_values;  // A replica was asked for the values.
    uint8_t summaries;  // These positions were asked for a summary.
    uint8_t unverified; // These have answered from an unverified replica.
    uint8_t disputed; // These have failed for that reason, and are asked again at retry_at (get-5).
    uint8_t unmarked; // These have answered without a mark (missed-3).
    uint8_t confirmed_by; // These have shown options.stamp (term-3).
    uint8_t hinted;       // A fallback node has sent hints for these.
    uint8_t combined;     // This is an enum gr_combined.
    struct gr_instant retry_at;
    enum gr_err error[GR_REPLICAS_MAX];
    struct gr_instant asked_at[GR_REPLICAS_MAX];
    struct gr_record record[GR_REPLICAS_MAX];
    struct gr_record hints[GR_REPLICAS_MAX];
    struct gr_record merged;
    struct gr_clock *agreed;          // The agreed writes of each position, or NULL.
    struct gr_get_extras *extras;     // This may be NULL.
    struct gr_get_fallback *fallback; // It has room for GR_GET_FALLBACKS_MAX, once one is asked.
    int fallback_count;
    struct gr_fallbacks walk[GR_REPLICAS_MAX]; // This iterates over a position's fallback nodes.
};

static inline bool gr_get_has_answer(const struct gr_get *get, int position)
{
    return position >= 0 && (get->quorum.answered >> position & 1);
}

static inline void gr_get_fail_position(struct gr_get *get, uint8_t position, enum gr_err err)
{
    gr_read_quorum_set(&get->quorum, position, GR_READ_FAILED);
    get->error[position] = err;
}

// Returns when a get checks again whether a slow owner has become unreachable.
static inline struct gr_instant gr_get_next_check(const struct gr_node *node)
{
    enum { CHECKS_PER_TIMEOUT = 10 };
    return (struct gr_instant){
        node->now.ns + node->config.failover_timeout.ns / CHECKS_PER_TIMEOUT + 1};
}

// ---- get.c -----------------------------------------------------------------------------------

// Does all that the recorded answers allow. Then it sets the timer, or frees the get.
void gr_get_advance(struct gr_node *node, struct gr_get *get);
// Handles the answer of a member, which may be this node. This may free the get.
void gr_get_on_answer(struct gr_node *node, struct gr_get *get, uint16_t member, enum gr_err status,
    const struct gr_msg_state *state);

// ---- get_answer.c ----------------------------------------------------------------------------

enum gr_get_taken {
    GR_GET_IGNORED,  // The get does not wait for this answer.
    GR_GET_RECORDED, // The get must advance.
    GR_GET_MERGED,   // The fast path has set get->merged, and only the reply is left.
};

enum gr_get_taken gr_get_take_answer(struct gr_node *node, struct gr_get *get, uint16_t member,
    enum gr_err status, const struct gr_msg_state *state);
// The answer counts as a failure. Its replica scrubs the partition, and is asked again at retry_at.
void gr_get_set_aside(struct gr_node *node, struct gr_get *get, uint8_t position);
// Sets every disputed answer aside.
void gr_get_check_unverified(struct gr_node *node, struct gr_get *get);

// ---- get_targets.c ---------------------------------------------------------------------------

// Asks the voter of the position. Returns false, and fails the position, if nothing was sent.
bool gr_get_ask(struct gr_node *node, struct gr_get *get, uint8_t position, bool bare);
// Asks the preferred one of these unasked positions. Returns false if there is none.
bool gr_get_ask_best(struct gr_node *node, struct gr_get *get, unsigned positions);
// Asks one more owner or fallback node. Returns false if none can be asked now.
bool gr_get_ask_next(struct gr_node *node, struct gr_get *get, const struct gr_read_nodes *nodes);
// get-6. Asks one replica again. Returns false if no answer shows a value that `merged` lacks.
bool gr_get_ask_for_values(struct gr_node *node, struct gr_get *get);
// get-8.
void gr_get_repeat_questions(struct gr_node *node, const struct gr_get *get);
// missed-3. R is met. Returns true, and sets retry_at, if the get waits for further owners.
bool gr_get_awaits_others(struct gr_node *node, struct gr_get *get);
// Returns true if the voter of position `a` should be asked before that of `b`.
bool gr_get_prefers(
    const struct gr_node *node, uint32_t partition, const struct gr_preference *list, int a, int b);
// Returns the member's open question as a fallback node, or NULL.
struct gr_get_fallback *gr_get_open_fallback(struct gr_get *get, uint16_t member);
// Returns when the voter of the position is late.
struct gr_instant gr_get_hedge_at(
    const struct gr_node *node, const struct gr_get *get, uint8_t position);
// Returns true if it was asked, has not answered, and is late.
bool gr_get_is_late(const struct gr_node *node, const struct gr_get *get, uint8_t position);
// Returns true if a fallback node was asked for the position, and is not late yet.
bool gr_get_awaits_fallback(const struct gr_node *node, const struct gr_get *get, uint8_t position);
struct gr_read_nodes gr_get_nodes(const struct gr_node *node, const struct gr_get *get);
// Returns the last activity of any node that the get waits for.
struct gr_instant gr_get_last_heard(const struct gr_node *node, const struct gr_get *get);
// Returns the time of the next hedge or retry, or else the deadline.
struct gr_instant gr_get_due_at(const struct gr_node *node, const struct gr_get *get);

// ---- get_order.c -----------------------------------------------------------------------------

// coordinator-5. A read with that quorum includes the coordinator.
static inline bool gr_get_is_ordered(
    const struct gr_node *node, uint32_t partition, const struct gr_preference *list, uint8_t r)
{
    return (gr_quorum_by_site(r) || 2 * r > node->ring->n) &&
           gr_seek_applies(node, partition, list, r);
}
void gr_get_order_init(const struct gr_node *node, struct gr_get *get);
// Asks the next candidate, or gives up. Returns false if nothing was to be done.
bool gr_get_order_step(struct gr_node *node, struct gr_get *get);
// The owner of the position has answered or failed. Returns false if that was only a notice.
bool gr_get_order_on_answer(struct gr_node *node, struct gr_get *get, uint8_t position,
    enum gr_err status, const struct gr_msg_state *state);
// get_order-2. `merged` is up to date. Returns true if the coordinator has been asked again.
bool gr_get_order_asks_last(struct gr_node *node, struct gr_get *get);
// get_order-3. Sets result->changed_at, once the result has its value.
void gr_get_order_describe(
    const struct gr_node *node, struct gr_instant changed_at, struct gr_result *result);
// Returns the `changed_at` of the merged answers, or 0.
struct gr_instant gr_get_order_end(struct gr_node *node, const struct gr_get *get);

// get_order-1.
static inline bool gr_get_awaits_coordinator(const struct gr_get *get)
{
    return get->order.is_active && !gr_get_has_answer(get, get->order.position);
}

// The question to that position is for the coordinator.
static inline bool gr_get_asks_coordinator(const struct gr_get *get, int position)
{
    return get->order.is_active && get->order.position == position;
}

// ---- get_reply.c -----------------------------------------------------------------------------

// Sets get->merged. `anyhow` says that there will be no quorum.
void gr_get_merge(struct gr_node *node, struct gr_get *get, bool anyhow);
// Returns true if get->merged has the values that the requester needs.
bool gr_get_has_values(const struct gr_get *get);
// Tells the requester, or passes the request on to another read (get-4). It does not free the get.
void gr_get_reply(struct gr_node *node, struct gr_get *get, enum gr_err err);
// get-3.
void gr_get_repair(struct gr_node *node, const struct gr_get *get);

// ---- get_steady.c ----------------------------------------------------------------------------

// The position of the owner that the fast path asks; -1 if the fast path does not apply. `coordinator` is a position
// whose owner must answer, or -1.
int gr_get_steady_peer(const struct gr_node *node, uint32_t partition,
    const struct gr_preference *list, int coordinator);
// Enters GR_GET_STEADY if the fast path applies.
void gr_get_steady_start(struct gr_node *node, struct gr_get *get);
// Sets get->merged and returns true if the other owner shows the same siblings as this node.
bool gr_get_steady_end(struct gr_node *node, struct gr_get *get, const struct gr_record *other);

// ---- get_combine.c ---------------------------------------------------------------------------

void gr_combine_init(const struct gr_node *node, struct gr_get *get);
// These keep copies of what an answer has beside its record.
void gr_combine_on_clock(struct gr_get *get, uint8_t position, const struct gr_clock *clock);
void gr_combine_on_pages(struct gr_get *get, uint8_t position, const uint64_t *digest);
void gr_combine_on_hint_dots(struct gr_get *get, const struct gr_clock *dots);
// The merge of the answers and the hints within the scope, in node->scratch. Its totals are not exact.
struct gr_record gr_combine_parts(struct gr_node *node, const struct gr_get *get);
// Both have the same siblings and the same elements, also among those that they omit.
bool gr_combine_is_same(const struct gr_record *a, const struct gr_record *b);
// The answers so far need more than the ordinary merge.
bool gr_combine_applies(const struct gr_get *get);
// `anyhow`: there will be no quorum. *ret is in node->scratch, and borrows from the answers.
enum gr_combined gr_combine(
    struct gr_node *node, const struct gr_get *get, bool anyhow, struct gr_record *ret);
// The options with which the get begins again, in node->scratch.
struct gr_get_options gr_combine_next(
    struct gr_node *node, const struct gr_get *get, enum gr_combined verdict);

// ---- get_recount.c ---------------------------------------------------------------------------

typedef void gr_get_starter(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_key *key, const struct gr_get_options *options);
// Takes over the requester of a get whose answers have diverged. It starts its reads with `read`.
void gr_recount_start(struct gr_node *node, const struct gr_get *get, gr_get_starter *read);
// gr_combine for the gets that it starts.
struct gr_record gr_recount_combine(struct gr_node *node, const struct gr_get *get);

// ---- get_bounded.c ---------------------------------------------------------------------------

// Whether a source that is complete up to that time, and its record, suffice alone.
bool gr_get_is_recent(const struct gr_get_bound *bound, struct gr_instant complete);
bool gr_get_is_covered(const struct gr_get_bound *bound, const struct gr_record *record);
void gr_get_bounded_init(struct gr_node *node, struct gr_get *get);
// Before the answer of that position is taken.
void gr_get_bounded_on_state(struct gr_get *get, int position, const struct gr_recency *recency);
// Returns true until the source has answered or failed. Then the quorum says what is needed.
bool gr_get_bounded_needs_source(struct gr_node *node, struct gr_get *get);
// The source is late.
void gr_get_bounded_widen(struct gr_node *node, struct gr_get *get);
// `need` is met, and `merged` is up to date. False: all replicas are needed from now on.
bool gr_get_bounded_suffices(struct gr_node *node, struct gr_get *get);
// Counts the outcome, and returns the error that the client gets.
enum gr_err gr_get_bounded_end(
    struct gr_node *node, const struct gr_get *get, enum gr_err err, bool *ret_alone);
// stamps-1, for any get.
bool gr_get_source_has(const struct gr_node *node, const struct gr_get *get);

// ---- get_degraded.c ----------------------------------------------------------------------------

// Returns true if the get has become degraded, or has set an answer aside for that.
bool gr_get_degrade(struct gr_node *node, struct gr_get *get);
// Returns true if only hints have answered, and they do not suffice (get-9). Pings the slow owners.
bool gr_get_needs_owner(struct gr_node *node, const struct gr_get *get);

#endif
