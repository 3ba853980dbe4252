// What the chapters of a get share. Private to core.
#ifndef GR_CORE_REQUEST_GET_H
#define GR_CORE_REQUEST_GET_H

#include "core/request/coordinate.h"

enum gr_get_state { GR_GET_UNASKED, GR_GET_ASKED, GR_GET_ANSWERED, GR_GET_FAILED };

enum { GR_GET_SUBSTITUTES_MAX = 32 };

struct gr_get_substitute {
    uint16_t member;
    uint8_t position;
    bool open;     // it has not answered
    bool spoke;    // it had hints: it votes once, and R answers are those of R nodes
    bool is_empty; // it has answered, and has no hint that votes
    struct gr_instant asked_at;
};

enum gr_get_stage { GR_GET_SOURCE, GR_GET_QUORUM, GR_GET_ALL };

// The state of a bounded read.
struct gr_get_bounded {
    struct gr_get_bound bound;
    enum gr_get_stage stage;
    struct gr_need need;        // of the quorum read,
    uint8_t pr;                 // and its PR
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

struct gr_get {
    struct gr_call call;
    struct gr_key key;
    uint32_t partition;
    struct gr_preference list;
    struct gr_need need; // what R comes to
    struct gr_get_options options;
    struct gr_get_bounded *bounded; // or NULL
    bool steady;   // this node has answered, one other was asked, and nothing is wrong yet
    bool starting; // explain: not all were asked yet
    bool answered;
    bool confirmed;             // a peer has only confirmed this node's siblings (get_batch-4)
    bool summarizes;            // get_combine-5
    uint8_t summaries;          // positions that were asked for a summary, a bit each
    bool asked_values;          // one replica was asked for the data
    uint8_t fetching;           // positions that are asked for missing values, a bit each
    uint8_t unverified;         // positions that have answered so, a bit each;
    uint8_t disputed;           // of these, the FAILED ones (get-5),
    struct gr_instant retry_at; // and when they are asked again
    uint8_t state[GR_REPLICAS_MAX];
    uint8_t failed_fetch[GR_REPLICAS_MAX];
    enum gr_err error[GR_REPLICAS_MAX];
    struct gr_instant asked_at[GR_REPLICAS_MAX];
    struct gr_record record[GR_REPLICAS_MAX];
    struct gr_record merged;
    uint8_t combined;             // enum gr_combined
    struct gr_get_extras *extras; // or NULL
    // Those who stand in. A member is asked for one position at a time: its answer does not say
    // for which.
    struct gr_get_substitute *substitute; // GR_GET_SUBSTITUTES_MAX, once there is one
    int substitute_count;
    struct gr_fallbacks walk[GR_REPLICAS_MAX]; // over the healthy others
    uint8_t stood_in; // positions for which such a node has sent hints, a bit each;
    uint8_t voted;    // those where it votes (hint-4);
    uint8_t near;     // and where it is also at the position's site
    struct gr_record hints[GR_REPLICAS_MAX]; // what it said
    // get_degraded.c
    uint8_t replaced; // positions for which an empty fallback node counts, a bit each
    bool is_degraded;
    uint8_t confirmed_by;    // positions of peers that have shown options.stamp, a bit each
    struct gr_clock *agreed; // by position, or NULL
    bool needs_owner;        // get-9; checked again at retry_at
    // missed-3
    uint8_t unmarked;   // positions whose owners have answered without a mark, a bit each
    bool awaits_others; // R is met; checked again at retry_at
};

// ---- get_steady.c ----------------------------------------------------------------------------

// The position of the owner that the fast path asks; -1 if the fast path does not apply.
int gr_get_steady_peer(
    const struct gr_node *node, uint32_t partition, const struct gr_preference *list);
// Nothing is wrong so far: this node has answered, and the other who counts was asked. False: who is
// asked is open.
bool gr_get_steady_start(struct gr_node *node, struct gr_get *get);
// The other shows what this node has shown: get->merged. False: it has to be merged.
bool gr_get_steady_end(struct gr_node *node, struct gr_get *get, const struct gr_record *other);

// ---- get_combine.c ---------------------------------------------------------------------------

void gr_combine_init(const struct gr_node *node, struct gr_get *get);
// Before the answer of that member is taken.
void gr_combine_on_clock(struct gr_get *get, uint16_t member, const struct gr_clock *clock);
void gr_combine_on_pages(struct gr_get *get, uint16_t member, const uint64_t *digest);
// The merge of the answers and the hints within the scope, in node->scratch. Its totals are not exact.
struct gr_record gr_combine_parts(struct gr_node *node, const struct gr_get *get);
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

enum gr_get_verdict { GR_GET_ASK_SOURCE, GR_GET_WAIT, GR_GET_GO_ON };

// Whether a source that is complete up to that time, and its record, suffice alone.
bool gr_get_is_recent(const struct gr_get_bound *bound, struct gr_instant complete);
bool gr_get_is_covered(const struct gr_get_bound *bound, const struct gr_record *record);
void gr_get_bounded_init(struct gr_node *node, struct gr_get *get);
// Before the answer of that position is taken.
void gr_get_bounded_on_state(struct gr_get *get, int position, const struct gr_recency *recency);
// Deals with the source. From GR_GET_GO_ON on, `need` says how many replicas must answer.
enum gr_get_verdict gr_get_bounded_begin(struct gr_node *node, struct gr_get *get);
// The source is late.
void gr_get_bounded_widen(struct gr_node *node, struct gr_get *get);
// `need` is met, and `merged` is up to date. False: all replicas are needed from now on.
bool gr_get_bounded_suffices(struct gr_node *node, struct gr_get *get);
// Counts the outcome, and returns the error that the client gets.
enum gr_err gr_get_bounded_end(
    struct gr_node *node, const struct gr_get *get, enum gr_err err, bool *ret_alone);
// stamps-1, for any get.
bool gr_get_source_has(const struct gr_node *node, const struct gr_get *get);

// ---- get_status.c ------------------------------------------------------------------------------

// Those that count toward R now, a bit each; and once everyone who was asked has answered.
uint8_t gr_get_counted(const struct gr_get *get);
// True if only hints have answered, and they do not suffice (get-9). Pings the slow owners.
bool gr_get_needs_owner(struct gr_node *node, const struct gr_get *get);
// get-5, get-9.
static inline bool gr_get_will_retry(const struct gr_get *get)
{
    return (get->disputed != 0 || get->needs_owner || get->awaits_others) && !get->answered;
}
// When a get looks again whether a slow owner has become unreachable.
static inline struct gr_instant gr_get_next_check(const struct gr_node *node)
{
    enum { CHECKS_PER_TIMEOUT = 10 };
    return (struct gr_instant){
        node->now.ns + node->config.failover_timeout.ns / CHECKS_PER_TIMEOUT + 1};
}
// The last activity of any node that the get waits for.
struct gr_instant gr_get_last_heard(const struct gr_node *node, const struct gr_get *get);
// When the voter of the position is late.
struct gr_instant gr_get_hedge_at(
    const struct gr_node *node, const struct gr_get *get, uint8_t position);
// A fallback node that was asked for the position is not late yet.
bool gr_get_awaits_fallback(const struct gr_node *node, const struct gr_get *get, uint8_t position);
// Somebody who was asked is due for a hedge.
bool gr_get_late(const struct gr_node *node, const struct gr_get *get);
// R cannot be met without a node that is late. Likewise PR, if another owner can be asked.
bool gr_get_depends_on_late(const struct gr_node *node, const struct gr_get *get);
struct gr_instant gr_get_fallback_hedge_at(const struct gr_node *node, const struct gr_get *get,
    const struct gr_get_substitute *substitute);
bool gr_get_fallback_is_late(const struct gr_node *node, const struct gr_get *get,
    const struct gr_get_substitute *substitute);
// Adds what each replica has answered to the result.
void gr_get_explain(struct gr_node *node, struct gr_get *get, struct gr_result *result);

// ---- get_degraded.c ----------------------------------------------------------------------------

// True: the get has become degraded, or has set an answer aside for that, and must make progress.
bool gr_get_degrade(struct gr_node *node, struct gr_get *get);

// ---- get_unverified.c --------------------------------------------------------------------------

// The answer counts as a failure. Its replica scrubs the partition, and is asked again at get->retry_at.
void gr_get_set_aside(struct gr_node *node, struct gr_get *get, uint8_t position);
// Does that with every disputed answer.
void gr_get_check_unverified(struct gr_node *node, struct gr_get *get);

// ---- get_targets.c ---------------------------------------------------------------------------

// Positions in that state.
uint8_t gr_get_count(const struct gr_get *get, uint8_t state);
// The same positions, a bit each.
static inline uint8_t gr_get_positions(const struct gr_get *get, uint8_t state)
{
    unsigned positions = 0;
    for (uint8_t i = 0; i < get->list.n; i++)
        positions |= (unsigned)(get->state[i] == state) << i;
    return (uint8_t)positions;
}

// Positions that were answered for, by their voters or by those who stand in.
uint8_t gr_get_answers(const struct gr_get *get);
uint8_t gr_get_may_count(const struct gr_get *get);
// How many may still be answered for.
uint8_t gr_get_outstanding(const struct gr_get *get);
// Sends the question; false if it certainly did not leave. May answer at once: the caller must not
// touch the get after a local question unless it finds it again.
bool gr_get_ask(struct gr_node *node, struct gr_get *get, uint8_t position, bool bare);
// get-8. Repeats the question to each peer that has not answered.
void gr_get_ask_again(struct gr_node *node, const struct gr_get *get);
// Asks a position that has not been asked. Likewise; false: it has failed.
bool gr_get_ask_first(struct gr_node *node, struct gr_get *get, uint8_t position);
// term-3, term-4. Before that STATE is taken.
void gr_get_note_term(struct gr_get *get, uint16_t peer, const struct gr_message *message);
// term-4. The agreed writes of the answers that are merged, in node->scratch. NULL: they have none.
const struct gr_clock *gr_get_agreed(struct gr_node *node, const struct gr_get *get);
// That member is about to answer.
void gr_get_note_mark(struct gr_get *get, uint16_t member, bool is_marked);
// missed-3. R is met. True: the get waits for further owners, and its timer is set.
bool gr_get_awaits_others(struct gr_node *node, struct gr_get *get);
// Asks one more; false if nobody is left. Likewise.
bool gr_get_ask_next(struct gr_node *node, struct gr_get *get);
// get-10. False: the get has been answered meanwhile, and may be gone.
bool gr_get_replace_late(struct gr_node *node, struct gr_get *get);
// Asks one who may stand in for an owner that does not answer; false if there is none.
bool gr_get_ask_substitute(struct gr_node *node, struct gr_get *get);
// That one, if it was asked and has not answered, or NULL.
static inline struct gr_get_substitute *gr_get_substitute(struct gr_get *get, uint16_t member)
{
    for (int i = 0; i < get->substitute_count; i++)
        if (get->substitute[i].open && get->substitute[i].member == member)
            return &get->substitute[i];
    return NULL;
}

// get-7. True if the owner of the position may replace its voter, which has refused.
bool gr_get_passes_to_owner(const struct gr_node *node, const struct gr_get *get, int position);
// Of two other owners, at these positions, the first is to be asked before the second.
bool gr_get_prefers(
    const struct gr_node *node, uint32_t partition, const struct gr_preference *list, int a, int b);
// True while someone who was asked for a value is not yet late with it.
bool gr_get_fetch_in_time(const struct gr_node *node, const struct gr_get *get);
// get-6, once all who show a missing value were asked for it. False: the others do not suffice.
bool gr_get_leave_out_silent(struct gr_node *node, struct gr_get *get);
// When the first of those asked is due for a hedge, or the deadline.
void gr_get_set_timer(struct gr_node *node, struct gr_get *get);

// get-3. Has the replica at that position repaired, if its answer lacks a sibling of the merge.
void gr_get_repair(struct gr_node *node, struct gr_get *get, uint8_t position);

#endif
