// The table of peer messages.
//
// A new message needs a row here, its struct in core/message_fields.h, its handler in
// core/handlers.c, and its codec in wire/peer. The build fails without any of them.
#ifndef GR_CORE_MESSAGE_TABLE_H
#define GR_CORE_MESSAGE_TABLE_H

#include <stdint.h>

#include "core/data/spoken.h"

// X(symbol, number, name, type of its fields, prefix, handler, first protocol version)
//
// The name is that of the member in struct gr_message, and that of the codec. Numbers are sent, so
// rows are only appended. Their order has no other meaning. The prefix says whether `status` and
// `key` precede the fields. A message is neither sent nor accepted until all members use its
// protocol version.
// clang-format off
#define GR_MESSAGE_TABLE(X)                                                                        \
    /* Execute a command as the coordinator of `key`, which is that of its request. */             \
    X(COMMAND, 1, command, const struct gr_command *, NONE, gr_command_on_command,                 \
        GR_SPOKEN_OLDEST)                                                                          \
    /* The outcome of a COMMAND. */                                                                \
    X(RESULT, 2, result, const struct gr_result *, NONE, on_answer, GR_SPOKEN_OLDEST)              \
    /* Store this write. */                                                                        \
    X(DELTA, 3, delta, struct gr_msg_delta, KEY, on_delta, GR_SPOKEN_OLDEST)                       \
    /* The write was stored. */                                                                    \
    X(ACK, 4, ack, struct gr_msg_ack, STATUS, on_ack, GR_SPOKEN_OLDEST)                         \
    /* Asks for the state of a key. */                                                             \
    X(READ, 5, read, struct gr_msg_read, KEY, on_read, GR_SPOKEN_OLDEST)                           \
    /* The answer to a READ. */                                                                    \
    X(STATE, 6, state, struct gr_msg_state, STATUS, on_answer, GR_SPOKEN_OLDEST)                   \
    /* Read repair. Not answered. The id of a witness is 0 (absence-6). */                         \
    X(REPAIR, 7, repair, struct gr_msg_repair, KEY, gr_replica_on_message, GR_SPOKEN_OLDEST)       \
    /* Asks for one page of a partition. */                                                        \
    X(SCAN, 8, scan, struct gr_msg_scan, NONE, gr_keys_on_message, GR_SPOKEN_OLDEST)               \
    /* The answer to a SCAN, a RANGE or a JOIN. */                                                 \
    X(PAGE, 9, page, struct gr_msg_page, STATUS, on_answer, GR_SPOKEN_OLDEST)                      \
    /* Asks for the number of keys in some partitions. */                                          \
    X(COUNT, 10, count, struct gr_msg_count, NONE, gr_count_on_message, GR_SPOKEN_OLDEST)          \
    /* The answer to a COUNT. */                                                                   \
    X(COUNTED, 11, counted, struct gr_msg_counted, STATUS, on_answer, GR_SPOKEN_OLDEST)            \
    /* A command's write has more acknowledgements. `id` is its transaction, or 0. */              \
    X(ACKED, 12, acked, struct gr_msg_acked, NONE, on_acked, GR_SPOKEN_OLDEST)                     \
    /* Asks whether the clocks are equal. Anti-entropy uses the id of its round or exchange. */    \
    X(PROBE, 13, probe, struct gr_msg_probe, NONE, gr_compare_on_message, GR_SPOKEN_OLDEST)        \
    /* The answer to a PROBE. */                                                                   \
    X(PROBED, 14, probed, struct gr_msg_probed, NONE, gr_compare_on_message, GR_SPOKEN_OLDEST)     \
    /* Asks whether the receiver's clocks include these. */                                        \
    X(COVER, 15, cover, struct gr_msg_cover, NONE, gr_compare_on_message, GR_SPOKEN_OLDEST)        \
    /* The answer to a COVER. */                                                                   \
    X(COVERED, 16, covered, struct gr_msg_covered, NONE, on_covered, GR_SPOKEN_OLDEST)             \
    /* Begins an exchange. */                                                                      \
    X(BEGIN, 17, begin, struct gr_msg_begin, NONE, gr_serve_on_message, GR_SPOKEN_OLDEST)          \
    /* The answer to a BEGIN. */                                                                   \
    X(BEGUN, 18, begun, struct gr_msg_begun, STATUS, gr_exchange_on_message, GR_SPOKEN_OLDEST)     \
    /* Asks for the leaves of some branches. */                                                    \
    X(BRANCH, 19, branch, struct gr_msg_branch, NONE, gr_serve_on_message, GR_SPOKEN_OLDEST)       \
    /* The answer to a BRANCH. */                                                                  \
    X(LEAVES, 20, leaves, struct gr_msg_leaves, STATUS, gr_exchange_on_message, GR_SPOKEN_OLDEST)  \
    /* Asks for one page of some leaves. */                                                        \
    X(RANGE, 21, range, struct gr_msg_range, NONE, gr_serve_on_message, GR_SPOKEN_OLDEST)          \
    /* Merge the sender's state of a key. */                                                       \
    X(OFFER, 22, offer, struct gr_offer, KEY, gr_serve_on_message, GR_SPOKEN_OLDEST)               \
    /* The merged state. */                                                                        \
    X(OFFERED, 23, offered, struct gr_msg_offered, STATUS, gr_exchange_on_message,                 \
        GR_SPOKEN_OLDEST)                                                                          \
    /* The receiver has all that the sender had seen. Answered with JOINED, or with a PAGE of      \
       keys that must be offered before JOIN is repeated. */                                       \
    X(JOIN, 24, join, struct gr_msg_join, NONE, gr_serve_on_message, GR_SPOKEN_OLDEST)             \
    /* The receiver has joined the clock. */                                                       \
    X(JOINED, 25, joined, struct gr_msg_empty, STATUS, gr_exchange_on_message, GR_SPOKEN_OLDEST)   \
    /* A member has a value that the receiver lacks. Not answered. The receiver verifies its       \
       store, and sends REPAIR to the member if the value was deleted. If the member is the        \
       receiver, its state of the key is disputed (unverified-3). */                               \
    X(VERIFY, 26, verify, struct gr_msg_verify, KEY, on_verify, GR_SPOKEN_OLDEST)                  \
    /* Asks an owner to assign the dot of a write. */                                              \
    X(DRAW, 27, draw, struct gr_draw, KEY, gr_replica_on_message, GR_SPOKEN_OLDEST)                \
    /* The answer to a DRAW. */                                                                    \
    X(DRAWN, 28, drawn, struct gr_msg_drawn, STATUS_KEY, on_drawn, GR_SPOKEN_OLDEST)               \
    /* A flush asks for the receiver's dots. */                                                    \
    X(BOOKS, 29, books, struct gr_msg_books, NONE, gr_flush_on_message, GR_SPOKEN_OLDEST)          \
    /* The answer to BOOKS. */                                                                     \
    X(BOOKED, 30, booked, struct gr_msg_booked, NONE, on_answer, GR_SPOKEN_OLDEST)                 \
    /* Carries `floors`. Answered with ACK when they are durable. */                               \
    X(FLOOR, 31, floor, struct gr_msg_empty, NONE, gr_flush_on_message, GR_SPOKEN_OLDEST)          \
    /* `id` is 0, or a transaction of the receiver that has locks at the sender. */                \
    X(PING, 32, ping, struct gr_msg_ping, NONE, gr_command_on_ping, GR_SPOKEN_OLDEST)              \
    /* The answer to a PING, or a report of progress. */                                           \
    X(PONG, 33, pong, struct gr_msg_pong, NONE, gr_reach_on_message, GR_SPOKEN_OLDEST)             \
    /* The sender's transaction `id` has ended. Not answered. */                                   \
    X(UNLOCK, 34, unlock, struct gr_msg_empty, NONE, on_unlock, GR_SPOKEN_OLDEST)                  \
    /* Asks whether keys have these fingerprints. If key i does not, it counts as a READ without   \
       values, with the id `id` + 1 + i. */                                                        \
    X(MATCH, 35, match, struct gr_msg_match, NONE, on_match, GR_SPOKEN_OLDEST)                     \
    /* The answer to a MATCH. */                                                                   \
    X(MATCHED, 36, matched, struct gr_msg_matched, NONE, on_matched, GR_SPOKEN_OLDEST)             \
    /* Asks for the clocks of the sender's partitions. `id` is the time of the poll. */            \
    X(POLL, 37, poll, struct gr_msg_poll, NONE, gr_lag_on_message, GR_SPOKEN_OLDEST)               \
    /* The answer to a POLL. */                                                                    \
    X(POLLED, 38, polled, struct gr_msg_polled, NONE, gr_lag_on_message, GR_SPOKEN_OLDEST)         \
    /* Like OFFER, for a part of a paged key. */                                                   \
    X(PART, 39, part, struct gr_msg_part, KEY, gr_serve_on_message, GR_SPOKEN_OLDEST)              \
    /* The answer to a PART. */                                                                    \
    X(PARTED, 40, parted, struct gr_msg_parted, STATUS, gr_exchange_on_message, GR_SPOKEN_OLDEST)  \
    /* Asks for one verified page with values, for a backup. */                                    \
    X(DUMP, 41, dump, struct gr_msg_dump, NONE, gr_dump_page_start, GR_SPOKEN_OLDEST)              \
    /* The answer to a DUMP. */                                                                    \
    X(DUMPED, 42, dumped, struct gr_key_page, STATUS, on_answer, GR_SPOKEN_OLDEST)                 \
    /* The sender's exchange has ended without a JOINED. Not answered. */                          \
    X(END, 43, end, struct gr_msg_empty, NONE, gr_serve_on_message, GR_SPOKEN_OLDEST)              \
    /* The sender is about to coordinate a command. */                                             \
    X(CLAIM, 44, claim, struct gr_msg_claim, KEY, gr_claim_on_message, GR_SPOKEN_OLDEST)           \
    /* The answer to a CLAIM or a BID: GR_OK, or GR_ERR_KEY_LOCKED. */                             \
    X(CLAIMED, 45, claimed, struct gr_msg_claimed, STATUS, on_answer, GR_SPOKEN_OLDEST)            \
    /* A CLAIM that may be declined with GR_ERR_UNREACHABLE. */                                    \
    X(BID, 46, bid, struct gr_msg_bid, KEY, gr_claim_on_message, GR_SPOKEN_OLDEST)                 \
    /* Measures the link and the store of the receiver. `id` is the time of sending. */            \
    X(CHECK, 47, check, struct gr_msg_check, NONE, on_check, GR_SPOKEN_OLDEST)                     \
    /* The answer to a CHECK. */                                                                   \
    X(CHECKED, 48, checked, struct gr_msg_checked, NONE, gr_health_on_message, GR_SPOKEN_OLDEST)   \
    /* Asks for the receiver's clocks in the exchange `id`. */                                     \
    X(TRIM, 49, trim, struct gr_msg_empty, NONE, gr_trim_on_message, GR_SPOKEN_OLDEST)             \
    /* The answer to a TRIM. */                                                                    \
    X(SEEN, 50, seen, struct gr_msg_seen, NONE, gr_trim_on_message, GR_SPOKEN_OLDEST)              \
    /* Asks a voter of a partition. */                                                             \
    X(BALLOT, 51, ballot, struct gr_msg_ballot, NONE, gr_upkeep_on_ballot, GR_SPOKEN_OLDEST)       \
    /* The answer to a BALLOT. */                                                                  \
    X(VOTE, 52, vote, struct gr_msg_vote, STATUS, gr_electors_on_vote, GR_SPOKEN_OLDEST)           \
    /* A FLOOR of a bucket with strict keys. */                                                    \
    X(FLOOR_IF, 53, floor_if, struct gr_msg_floor_if, NONE, gr_flush_on_message, GR_SPOKEN_OLDEST) \
    /* Asks which of `floors` the receiver still needs. */                                         \
    X(SURVEY, 54, survey, struct gr_msg_survey, NONE, gr_survey_on_survey, GR_SPOKEN_SURVEY)       \
    /* The answer to a SURVEY. Its `floors` are needed. */                                         \
    X(SURVEYED, 55, surveyed, struct gr_msg_empty, NONE, gr_survey_on_surveyed, GR_SPOKEN_SURVEY)  \
    /* No member needs `floors`. They are not recorded. Not answered. */                           \
    X(COLLECT, 56, collect, struct gr_msg_survey, NONE, gr_survey_on_collect, GR_SPOKEN_SURVEY)  \
    /* All partitions have applied the commit, so its record may go. Not answered. */              \
    X(FORGET, 57, forget, struct gr_msg_forget, NONE, gr_commits_on_forget, GR_SPOKEN_TERMS)       \
    /* A key that the receiver's clients wait for has elements. Not answered. */                   \
    X(WAKE, 58, wake, struct gr_msg_wake, NONE, gr_waiters_on_wake, GR_SPOKEN_TERMS)
// clang-format on

#define GR_MESSAGE_TYPE(symbol, number, ...) GR_MSG_##symbol = (number),
enum gr_message_type { GR_MESSAGE_TABLE(GR_MESSAGE_TYPE) GR_MSG_TYPE_COUNT };
#undef GR_MESSAGE_TYPE

// The first protocol version that has the message.
static inline uint8_t gr_message_since(enum gr_message_type type)
{
#define GR_MESSAGE_SINCE(symbol, number, name, fields, prefix, handler, since) [number] = (since),
    static const uint8_t version[GR_MSG_TYPE_COUNT] = {GR_MESSAGE_TABLE(GR_MESSAGE_SINCE)};
#undef GR_MESSAGE_SINCE
    return version[type];
}

#endif
