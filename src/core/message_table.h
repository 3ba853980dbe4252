// The table of peer messages.
//
// A new message needs a row here, its handler in core/handlers.c, and its codec in wire/peer. The build
// fails without either. Give the fields of a new message their own struct in the union of struct
// gr_message.
#ifndef GR_CORE_MESSAGE_TABLE_H
#define GR_CORE_MESSAGE_TABLE_H

#include <stdint.h>

#include "core/data/spoken.h"

// X(symbol, number, name, first protocol version, handler, codec, prefix)
//
// Numbers are sent, so rows are only appended. Their order has no other meaning. A message is neither
// sent nor accepted until all members use its protocol version. The prefix says whether `status` and
// `key` precede the codec's fields. The comment above a row names the fields that the message uses.
// clang-format off
#define GR_MESSAGE_TABLE(X)                                                                        \
    /* Execute `command` as the key's coordinator. */                                              \
    X(COMMAND, 1, "command", GR_SPOKEN_OLDEST, gr_command_on_command, command, NONE)               \
    /* The outcome of a COMMAND: result. */                                                        \
    X(RESULT, 2, "result", GR_SPOKEN_OLDEST, on_answer, result, NONE)                              \
    /* Store this write: key, record (the new sibling and its context), dot, owed_to, relay        \
       list, asked_by. With `durable`, sync before the acknowledgement in every durability         \
       mode. With `bare`, it is a TTL update without its values. */                                                                                    \
    X(DELTA, 3, "delta", GR_SPOKEN_OLDEST, on_replica_request, delta, KEY)                         \
    /* The write was stored: status, durable, record (reset-5). An ACK that is not durable is      \
       followed by one that is. */                                                                 \
    X(ACK, 4, "ack", GR_SPOKEN_OLDEST, on_answer, ack, STATUS)                                     \
    /* Asks for the state of a key: key, bare, owed_to, scope, bounded. */                         \
    X(READ, 5, "read", GR_SPOKEN_OLDEST, on_replica_request, read, KEY)                            \
    /* status, unverified, record (filled); recency if `bounded`; one clock, or the checksums of   \
       the pages in hash_list, if the scope asked for that. */                                     \
    X(STATE, 6, "state", GR_SPOKEN_OLDEST, on_answer, state, STATUS)                               \
    /* Read repair, not answered: key, record (filled, with values). The id of a witness is 0      \
       (absence-6). */                                                                             \
    X(REPAIR, 7, "repair", GR_SPOKEN_OLDEST, on_replica_request, repair, KEY)                      \
    /* Asks for one page of a partition: partition, cursor, limit, listing. */                    \
    X(SCAN, 8, "scan", GR_SPOKEN_OLDEST, gr_keys_on_message, scan, NONE)                           \
    /* status, unverified, context (the clock's fill), entry list, cursor (the page's end);        \
       skipped if `bare`. */ \
    X(PAGE, 9, "page", GR_SPOKEN_OLDEST, on_answer, page, STATUS)                                  \
    /* Asks for the number of keys: partition list. */                                             \
    X(COUNT, 10, "count", GR_SPOKEN_OLDEST, gr_count_on_message, partitions, NONE)                 \
    /* status, count, mixture. */                                                                  \
    X(COUNTED, 11, "counted", GR_SPOKEN_OLDEST, on_answer, counted, STATUS)                        \
    /* A command's write has more acknowledgements: ticket, acks, durable_acks. `id` is its        \
       transaction, or 0. */                                                                       \
    X(ACKED, 12, "acked", GR_SPOKEN_OLDEST, on_acked, acked, NONE)                                 \
    /* Anti-entropy (§4.7) uses the id of its round or exchange. PROBE asks whether the clocks     \
       are equal: hash, over the partitions that both nodes own. */                                \
    X(PROBE, 13, "probe", GR_SPOKEN_OLDEST, gr_compare_on_message, probe, NONE)                    \
    /* partition list, hash_list: empty if the clocks are equal, else each of those partitions. */ \
    X(PROBED, 14, "probed", GR_SPOKEN_OLDEST, gr_compare_on_message, probed, NONE)                 \
    /* Asks whether the receiver's clocks include these: partition list, clock list. With          \
       `durable`, it must also hold the data permanently (core/handover/leave.c). */               \
    X(COVER, 15, "cover", GR_SPOKEN_OLDEST, gr_compare_on_message, cover, NONE)                    \
    /* partition list: those for which they do not. */                                             \
    X(COVERED, 16, "covered", GR_SPOKEN_OLDEST, on_covered, partitions, NONE)                      \
    /* Begins an exchange: partition, doubtful, lacking, passed. */                                \
    X(BEGIN, 17, "begin", GR_SPOKEN_OLDEST, gr_serve_on_message, begin, NONE)                      \
    /* status, doubtful, lacking, passed, one clock, sum list (the branches). */                   \
    X(BEGUN, 18, "begun", GR_SPOKEN_OLDEST, gr_exchange_on_message, begun, STATUS)                 \
    /* Asks for the leaves of some branches: branches. */                                          \
    X(BRANCH, 19, "branch", GR_SPOKEN_OLDEST, gr_serve_on_message, branch, NONE)                   \
    /* status, sum list: the leaves of those branches, in order. */                                \
    X(LEAVES, 20, "leaves", GR_SPOKEN_OLDEST, gr_exchange_on_message, leaves, STATUS)              \
    /* Asks for one page of some leaves: cursor, cursor_end, limit. Answered with PAGE. */         \
    X(RANGE, 21, "range", GR_SPOKEN_OLDEST, gr_serve_on_message, range, NONE)                      \
    /* The sender's state of a key: index, verified, key, record (filled, with values). */         \
    X(OFFER, 22, "offer", GR_SPOKEN_OLDEST, gr_serve_on_message, offer, KEY)                       \
    /* status, index, verified, record (filled). The siblings that the offer brought are bare. */  \
    X(OFFERED, 23, "offered", GR_SPOKEN_OLDEST, gr_exchange_on_message, offer, STATUS)             \
    /* The receiver has all that the sender had seen: partition, one clock. Answered with          \
       JOINED, or with a PAGE of keys that must be offered before JOIN is repeated. */             \
    X(JOIN, 24, "join", GR_SPOKEN_OLDEST, gr_serve_on_message, join, NONE)                         \
    /* status. */                                                                                  \
    X(JOINED, 25, "joined", GR_SPOKEN_OLDEST, gr_exchange_on_message, nothing, STATUS)             \
    /* key, member; not answered. That member has a value that the receiver lacks. The receiver    \
       verifies its store, and sends REPAIR to the member if the value was deleted. If the         \
       member is the receiver, its state of the key is disputed (unverified-3). */                 \
    X(VERIFY, 26, "verify", GR_SPOKEN_OLDEST, on_verify, verify, KEY)                              \
    /* Asks an owner to assign the dot of a write: key, draw. */                                   \
    X(DRAW, 27, "draw", GR_SPOKEN_OLDEST, on_replica_request, draw, KEY)                           \
    /* status, key, dot, context (the past of a plain write), above, record (the shares that       \
       the write replaces). For an increment, record is the write and shown is the sum. */         \
    X(DRAWN, 28, "drawn", GR_SPOKEN_OLDEST, gr_put_on_drawn, drawn, STATUS_KEY)                    \
    /* A flush asks for the receiver's dots: with `bare` those of its hints, else those of its     \
       replicas. */                                                                                \
    X(BOOKS, 29, "books", GR_SPOKEN_OLDEST, gr_flush_on_message, books, NONE)                      \
    /* bare, partition list, clock list. */                                                        \
    X(BOOKED, 30, "booked", GR_SPOKEN_OLDEST, on_answer, booked, NONE)                             \
    /* floors. Answered with ACK when they are durable. */                                         \
    X(FLOOR, 31, "floor", GR_SPOKEN_OLDEST, gr_flush_on_message, nothing, NONE)                    \
    /* draining. `id` is 0, or a transaction of the receiver that has locks at the sender. */      \
    X(PING, 32, "ping", GR_SPOKEN_OLDEST, gr_command_on_ping, ping, NONE)                          \
    /* draining: the PING had that flag, and `id` is its sequence. Otherwise see reach-6. */       \
    X(PONG, 33, "pong", GR_SPOKEN_OLDEST, gr_reach_on_message, ping, NONE)                         \
    /* The sender's transaction `id` has ended. Not answered. */                                   \
    X(UNLOCK, 34, "unlock", GR_SPOKEN_OLDEST, on_unlock, nothing, NONE)                            \
    /* Asks whether keys have these fingerprints: key_list, hash_list. If key i does not, it       \
       counts as a READ without values, with the id `id` + 1 + i. */                               \
    X(MATCH, 35, "match", GR_SPOKEN_OLDEST, gr_replica_on_match, match, NONE)                      \
    /* hash: bit i is set if key i has its fingerprint. */                                         \
    X(MATCHED, 36, "matched", GR_SPOKEN_OLDEST, on_matched, matched, NONE)                         \
    /* Asks for the clocks of the sender's partitions: ring, hash (of its own). `id` is the        \
       time of the poll. */                                                                        \
    X(POLL, 37, "poll", GR_SPOKEN_OLDEST, gr_lag_on_message, poll, NONE)                           \
    /* With `bare`, the clocks are equal. Otherwise partition list, clock list, hash_list (of      \
       the flush watermarks). */                                                                   \
    X(POLLED, 38, "polled", GR_SPOKEN_OLDEST, gr_lag_on_message, polled, NONE)                     \
    /* Like OFFER, for `part` of a paged key. That of the page table has no record. */             \
    X(PART, 39, "part", GR_SPOKEN_OLDEST, gr_serve_on_message, part, KEY)                          \
    /* Like OFFERED. For the page table it has the head and hash_list, and for the head no         \
       record. */                                                                                  \
    X(PARTED, 40, "parted", GR_SPOKEN_OLDEST, gr_exchange_on_message, part, STATUS)                \
    /* Asks for one verified page with values, for a backup: partition, cursor. */                 \
    X(DUMP, 41, "dump", GR_SPOKEN_OLDEST, gr_dump_page_start, scan, NONE)                          \
    /* Like PAGE. */                                                                               \
    X(DUMPED, 42, "dumped", GR_SPOKEN_OLDEST, on_answer, page, STATUS)                             \
    /* The sender's exchange has ended without a JOINED. Not answered. */                          \
    X(END, 43, "end", GR_SPOKEN_OLDEST, gr_serve_on_message, nothing, NONE)                        \
    /* The sender is about to coordinate a command: key, ticket. */                                \
    X(CLAIM, 44, "claim", GR_SPOKEN_OLDEST, gr_claim_on_message, claim, KEY)                       \
    /* status: GR_OK, or GR_ERR_KEY_LOCKED. With `bare`, the whole partition is idle. */           \
    X(CLAIMED, 45, "claimed", GR_SPOKEN_OLDEST, on_answer, claimed, STATUS)                        \
    /* A CLAIM that may be declined with GR_ERR_UNREACHABLE. Its hash_list has the ids of the      \
       rivals that the sender avoids. */                                                           \
    X(BID, 46, "bid", GR_SPOKEN_OLDEST, gr_claim_on_message, bid, KEY)                             \
    /* Measures the link and the store of the receiver: check, hash_list (the ids of members       \
       that have been late). `id` is the time of sending. */                                       \
    X(CHECK, 47, "check", GR_SPOKEN_OLDEST, on_check, check, NONE)                                 \
    /* check. */                                                                                   \
    X(CHECKED, 48, "checked", GR_SPOKEN_OLDEST, gr_health_on_message, checked, NONE)     \
    /* Asks for the receiver's clocks in the exchange `id`. */                                     \
    X(TRIM, 49, "trim", GR_SPOKEN_OLDEST, gr_trim_on_message, nothing, NONE)                       \
    /* partition, and two clocks: the sender's snapshot, and its present one. */                   \
    X(SEEN, 50, "seen", GR_SPOKEN_OLDEST, gr_trim_on_message, join, NONE)                          \
    /* Asks a voter of strict keys: partition, ballot. */                                          \
    X(BALLOT, 51, "ballot", GR_SPOKEN_OLDEST, gr_upkeep_on_ballot, ballot, NONE)                   \
    /* status, partition, vote. */                                                                 \
    X(VOTE, 52, "vote", GR_SPOKEN_OLDEST, gr_electors_on_vote, vote, STATUS)                       \
    /* A FLOOR of a bucket with strict keys: hash (flush-5). */                                    \
    X(FLOOR_IF, 53, "floor-if", GR_SPOKEN_OLDEST, gr_flush_on_message, floor_if, NONE)
// clang-format on

#define GR_MESSAGE_TYPE(symbol, number, ...) GR_MSG_##symbol = (number),
enum gr_message_type { GR_MESSAGE_TABLE(GR_MESSAGE_TYPE) GR_MSG_TYPE_COUNT };
#undef GR_MESSAGE_TYPE

// The first protocol version that has the message.
static inline uint8_t gr_message_since(enum gr_message_type type)
{
#define GR_MESSAGE_SINCE(symbol, number, name, since, ...) [number] = (since),
    static const uint8_t version[GR_MSG_TYPE_COUNT] = {GR_MESSAGE_TABLE(GR_MESSAGE_SINCE)};
#undef GR_MESSAGE_SINCE
    return version[type];
}

#endif
