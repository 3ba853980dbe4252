// The fields of each peer message. message_table.h says which struct belongs to which message.
//
// Pointers are borrowed, like the message. Lists with one count are parallel.
#ifndef GR_CORE_MESSAGE_FIELDS_H
#define GR_CORE_MESSAGE_FIELDS_H

#include "core/data/ballot.h"
#include "core/data/merkle.h"
#include "core/request.h"

// For the messages that consist of the header only.
struct gr_msg_empty {
    uint8_t unused;
};

// ---- writes ----------------------------------------------------------------------------------

// At most one of `owed_to`, `relay_count` and `asked_by` is not 0.
struct gr_msg_delta {
    struct gr_record record; // the new sibling and its context
    struct gr_dot dot;
    uint64_t owed_to;           // not 0: the receiver stores a hint for this member (§4.6)
    const uint64_t *relay_list; // the members at the receiver's site to which it passes the write
    uint32_t relay_count;
    uint64_t asked_by;   // not 0: the write was passed on, and this member gets the ACK
    bool must_sync;      // before the acknowledgement, in every durability mode
    bool doubtful;       // as in struct gr_partition_history (absence-10)
    bool degraded;       // the hint does not vote
    bool without_values; // it is a TTL update
    gr_term_stamp stamp; // not 0: the ACK says if the receiver has another one (term-3)
};

enum { GR_ACK_CALLS_MAX = 256 };

struct gr_msg_ack {
    bool durable;                 // An ACK that is not durable is followed by one that is.
    bool has_other_stamp;         // than the DELTA
    const uint64_t *further_list; // more calls that get the same ACK (durability-6)
    uint32_t further_count;
};

struct gr_msg_drawn {
    struct gr_dot dot;
    struct gr_context context; // the past of a plain write
    gr_hybrid above;           // The write's time must exceed it.
    struct gr_record record;   // the shares that the write replaces, or the write of an increment
    struct gr_bytes shown;     // the sum after an increment
    bool doubtful;             // as in struct gr_partition_history (absence-10)
};

// ---- reads -----------------------------------------------------------------------------------

struct gr_msg_read {
    struct gr_scope scope;
    uint64_t owed_to; // not 0: the receiver answers from its hints for this member
    bool without_values;
    bool bounded;        // The answer must have its recency.
    bool is_ordered;     // The receiver is asked as the coordinator (gate-3).
    gr_term_stamp stamp; // not 0: the answer says if the receiver has this one (term-3)
    bool wants_agreed;   // with `stamp`: the answer lists the receiver's agreed writes (term-4)
};

// How recent a replica's state is, for a bounded read.
struct gr_recency {
    uint64_t ring; // the digest of the replica's
    bool known;
    struct gr_span lag;
};

struct gr_msg_state {
    struct gr_record record;      // filled
    const struct gr_clock *clock; // NULL unless the scope has asked for it
    const uint64_t *page_digests; // likewise; GR_PAGES of them
    struct gr_recency recency;
    const struct gr_clock *agreed; // NULL unless the READ has asked for it
    bool has_stamp;                // that of the READ
    bool is_ordered;               // The sender has answered as the coordinator,
    uint32_t age_us;               // and the key has not changed for so long (changes-2).
    bool has_recency;
    bool unverified; // The sender has not scrubbed the partition since it started.
    bool marked;     // The sender may have missed writes (missed-1).
};

struct gr_msg_repair {
    struct gr_record record; // filled, with values
};

struct gr_msg_verify {
    uint64_t member; // the id of the member that has the value
};

enum { GR_MATCH_KEYS_MAX = 64 };

struct gr_msg_match {
    const struct gr_key *key_list;
    const uint64_t *fingerprint_list;
    uint32_t key_count;
    uint64_t ordered;   // Bit i is set if the receiver is asked as the coordinator of key i.
    bool is_for_expiry; // expire-5
};

struct gr_msg_matched {
    uint64_t bits;            // Bit i is set if key i has its fingerprint.
    const uint32_t *age_list; // as in a STATE, for those of them that are ordered
    uint32_t age_count;
};

// ---- listing, counting and backups -------------------------------------------------------------

// One key of a page: the record as stored (not filled), without values.
struct gr_entry {
    struct gr_key key;
    struct gr_record record;
    struct gr_wall due; // only of an expiry index: the minute that the row stands under
    bool unreadable;    // only from a store: there is a row, and it is not what was written
};

struct gr_key_page {
    const struct gr_entry *entry;
    uint32_t entry_count;
    struct gr_context fill; // of the sender's clock
    gr_cursor end;
};

struct gr_msg_scan {
    uint32_t partition;
    gr_cursor cursor;
    uint32_t limit;
    struct gr_listing listing;
    bool has_sum;
    struct gr_sum sum; // of the sender's replica (keys-9)
};

struct gr_msg_page {
    struct gr_key_page keys;
    struct gr_skipped skipped;
    bool has_skipped; // It answers a SCAN with a listing.
    bool is_same;     // The replica has the sum of that SCAN, and the page is empty.
    bool unverified;  // as in a STATE
};

struct gr_msg_dump {
    uint32_t partition;
    gr_cursor cursor;
};

struct gr_msg_count {
    const uint16_t *partition_list;
    uint32_t partition_count;
};

struct gr_msg_counted {
    int64_t keys;
    uint8_t mixture; // enum gr_mixture
};

// ---- comparing replicas (§4.7) -----------------------------------------------------------------

// The sender's view of version-vector pruning, and how far all members are done in it (horizon.c).
struct gr_pruning {
    uint64_t view, done;
};

struct gr_msg_probe {
    uint64_t hash; // of the clocks of the partitions that both nodes own
    struct gr_pruning pruning;
};

// The lists are empty if the clocks are equal. Otherwise they have each of those partitions.
struct gr_msg_probed {
    const uint16_t *partition_list;
    const uint64_t *hash_list;
    uint32_t partition_count;
    struct gr_pruning pruning;
};

struct gr_msg_cover {
    const uint16_t *partition_list;
    const struct gr_clock *clock_list;
    uint32_t partition_count;
    struct gr_pruning pruning;
    bool must_hold; // The receiver must also hold the data permanently (handover/leave.c).
};

struct gr_msg_covered {
    const uint16_t *partition_list; // those that are not covered
    uint32_t partition_count;
};

struct gr_msg_poll {
    uint64_t ring; // the digest of the sender's
    uint64_t hash; // of the sender's clocks
};

struct gr_msg_polled {
    bool is_equal; // The lists are empty.
    const uint16_t *partition_list;
    const struct gr_clock *clock_list;
    const uint64_t *floor_hash_list; // of the flush watermarks
    uint32_t partition_count;
};

// ---- exchanges (§4.7) --------------------------------------------------------------------------

// What has happened to the sender's replica of a partition.
struct gr_partition_history {
    bool doubtful; // Data was lost once, there or where it came from (absence.c).
    bool lacking;  // Other replicas have yet to return some of it (gr_damage_lacks).
    bool passed;   // The sender is no owner, and writes have bypassed it (holder-6).
};

struct gr_msg_begin {
    uint32_t partition;
    struct gr_partition_history history;
    struct gr_pruning pruning;
};

struct gr_msg_begun {
    uint32_t partition; // Not sent. It selects the flush watermarks (floors-2).
    struct gr_partition_history history;
    struct gr_pruning pruning;
    const struct gr_clock *clock;  // NULL in a refusal
    const struct gr_sum *sum_list; // of the branches
    uint32_t sum_count;
};

struct gr_msg_branch {
    uint32_t branches; // Bit i selects branch i.
};

struct gr_msg_leaves {
    const struct gr_sum *sum_list; // of the leaves of those branches, in order
    uint32_t sum_count;
};

struct gr_msg_range {
    gr_cursor cursor, end;
    uint32_t limit;
    bool with_values;
};

// The sender's state of a key, or of a part of it.
struct gr_offer {
    struct gr_record record; // filled. An answer omits the values that came with its question.
    uint32_t index;          // of the key in the exchange
    bool verified;           // The sender has summed the key's leaf after its read (absence.c).
};

struct gr_msg_offered {
    struct gr_offer offer;
    uint32_t partition; // Not sent. It selects the flush watermarks (floors-2).
};

struct gr_msg_part {
    struct gr_offer offer; // That of the page table has no record.
    uint16_t number;       // a page, GR_PART_TABLE, GR_PART_HEAD or GR_PART_WHOLE
};

struct gr_msg_parted {
    struct gr_offer offer; // That of the page table has the head, and that of the head no record.
    uint16_t number;
    const uint64_t *page_digests; // GR_PAGES of them for the page table, and otherwise NULL
};

struct gr_msg_join {
    uint32_t partition;
    const struct gr_clock *clock;
};

struct gr_msg_seen {
    uint32_t partition;
    const struct gr_clock *snapshot, *present;
};

// ---- flushes ---------------------------------------------------------------------------------

struct gr_msg_books {
    bool of_hints; // and not of the replicas
};

struct gr_msg_booked {
    bool of_hints;
    const uint16_t *partition_list;
    const struct gr_clock *clock_list;
    uint32_t partition_count;
};

struct gr_msg_survey {
    uint64_t round; // a pruning round that is complete
};

struct gr_msg_forget {
    uint32_t partition;
    struct gr_commit_id id;
    bool is_known; // The receiving node knows the outcome (commits-4).
};

struct gr_msg_wake {
    uint64_t key_hash;
    uint32_t elements;
};

struct gr_msg_floor_if {
    uint64_t patterns; // the digest of the bucket's strict patterns (flush-5)
};

// ---- commands and strict keys ------------------------------------------------------------------

struct gr_msg_acked {
    uint64_t ticket;
    uint8_t acks;
    uint8_t durable_acks; // those of them whose disk has the write
};

struct gr_msg_claim {
    uint64_t ticket;
};

struct gr_msg_bid {
    uint64_t ticket;
    const uint64_t *avoided_list; // the ids of the rivals that the sender avoids
    uint32_t avoided_count;
};

struct gr_msg_claimed {
    bool is_idle;     // the whole partition
    uint32_t idle_ms; // claim-7
};

struct gr_msg_ballot {
    uint32_t partition;
    const struct gr_ballot *request;
};

struct gr_msg_vote {
    uint32_t partition;
    const struct gr_vote_reply *reply;
};

// ---- reachability and health -------------------------------------------------------------------

struct gr_msg_ping {
    bool draining; // the sender
};

struct gr_msg_pong {
    bool confirms_draining; // `id` is the sequence of a PING with that flag. Otherwise see reach-6.
};

struct gr_msg_check {
    bool is_demoted, is_overdue; // the receiver, at the sender
    const uint64_t *late_list;   // the ids of members that have been late
    uint32_t late_count;
};

struct gr_msg_checked {
    uint32_t store_us; // the time that the sender's store currently takes
};

#endif
