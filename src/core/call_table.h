// The table of call kinds. core/handlers.c resolves the handlers that it names.
#ifndef GR_CORE_CALL_TABLE_H
#define GR_CORE_CALL_TABLE_H

enum gr_call_flag {
    GR_CALL_TRACKS = 1,  // it only tracks the work of other calls, so calls_max does not limit it
    GR_CALL_PATIENT = 2, // it continues after its deadline while its peers are active (call-1)
    GR_CALL_LISTENS = 4, // it can stay open for further answers after its result
};

// X(symbol, flags, accepted answers, on answer, on link down, on silent peer, on timer)
//
// An answer of a type that the row does not accept is dropped. The order of the rows has no meaning.
// clang-format off
#define GR_CALL_TABLE(X)                                                                           \
    /* A write at quorum W. */                                                                     \
    X(PUT, GR_CALL_PATIENT | GR_CALL_LISTENS, ANSWER(ACK), on_put_answer,                          \
        gr_put_on_link_down, gr_put_on_silence, gr_put_timer)                                                 \
    /* A read at quorum R. */                                                                      \
    X(GET, GR_CALL_PATIENT | GR_CALL_LISTENS, ANSWER(STATE), gr_get_on_message,                    \
        gr_get_on_link_down, gr_get_on_silence, gr_get_timer)                                      \
    /* The gets that count a paged key whose replicas have diverged. They have the timers. */      \
    X(RECOUNT, GR_CALL_TRACKS, 0, NULL, ignore, ignore, no_timer)                                  \
    /* Gets that share a message. */                                                               \
    X(BATCH, GR_CALL_PATIENT, 0, NULL, gr_get_batch_on_link_down, ignore, gr_get_batch_timer)      \
    /* Plain writes of one connection that take effect in their order, or together. */             \
    X(RUN, GR_CALL_TRACKS, 0, NULL, ignore, ignore, gr_run_timer)                                              \
    /* A write or a reply that waits while the node doubts its time. */                            \
    X(HELD, 0, 0, NULL, ignore, ignore, gr_held_timer)                                             \
    /* One page of keys. */                                                                        \
    X(SCAN, 0, ANSWER(PAGE), gr_keys_on_page, gr_keys_on_link_down, ignore, gr_keys_timer)         \
    /* The number of keys. */                                                                      \
    X(COUNT, 0, ANSWER(COUNTED), gr_count_on_counted,                                              \
        gr_count_on_link_down, ignore, gr_count_timer)                                             \
    /* The flush of a bucket. */                                                                   \
    X(FLUSH, 0, ANSWER(BOOKED) | ANSWER(ACK), gr_flush_on_answer,                                  \
        gr_flush_on_link_down, ignore, gr_flush_timer)                                             \
    /* One page of a backup. */                                                                    \
    X(DUMP, 0, ANSWER(DUMPED), gr_dump_on_page, gr_dump_on_link_down, ignore, gr_dump_timer)       \
    /* A holder's part of a dump. It ends by itself. */                                            \
    X(DUMP_PAGE, 0, 0, NULL, ignore, ignore, gr_dump_page_timer)                                   \
    /* The delivery of one hint to its owner. */                                                   \
    X(HINT, 0, ANSWER(ACK), on_hint_answer, gr_hint_on_link_down, ignore, gr_hint_failed)          \
    /* The deletion of some expired keys. Its answers have ids of their own. */                    \
    X(EXPIRE, GR_CALL_TRACKS, 0, NULL, gr_expire_on_link_down, ignore, gr_expire_timer)            \
    /* A command at its coordinator. */                                                            \
    X(EXECUTE, GR_CALL_PATIENT, ANSWER(CLAIMED), gr_execute_on_claimed,                            \
        ignore, ignore, gr_execute_timer)                                                          \
    /* A command on its way to its coordinator. */                                                 \
    X(ROUTE, GR_CALL_TRACKS | GR_CALL_PATIENT, ANSWER(RESULT), on_route_answer,                    \
        gr_route_on_unreachable, gr_route_on_unreachable, gr_route_timer)                          \
    /* A transaction at the node that has its client. */                                           \
    X(TRANSACTION, GR_CALL_TRACKS | GR_CALL_LISTENS, 0, NULL,                                      \
        gr_transaction_on_unreachable, gr_transaction_on_unreachable, gr_transaction_timer)        \
    /* A message with a wide write that is being sent or received. */                              \
    X(PIECES, GR_CALL_TRACKS, 0, NULL, gr_pieces_on_link_down, ignore, gr_pieces_timer)            \
    /* A single command that runs as a transaction. */                                             \
    X(SOLO, GR_CALL_TRACKS, 0, NULL, ignore, ignore, gr_solo_timer)                                \
    /* A commit across partitions whose ordinary steps have failed. */                             \
    X(RESOLVE, GR_CALL_TRACKS, 0, NULL, ignore, ignore, gr_resolve_timer)                          \
    /* An increment with an idempotency token. */                                                  \
    X(TOKEN, GR_CALL_TRACKS, 0, NULL, ignore, ignore, gr_tokens_timer)                             \
    /* A request for a token, or an increment with one, before the switchover. */                  \
    X(OLD_TOKEN, GR_CALL_TRACKS, 0, NULL, gr_old_token_on_link_down, ignore, gr_old_token_timer)   \
    /* Transactions that share their locks and their commit. */ \
    X(GROUP, GR_CALL_TRACKS | GR_CALL_LISTENS, 0, NULL, ignore, ignore, gr_group_timer) \
    /* A transaction that has locks here. */                                                       \
    X(LOCK_HOLDER, GR_CALL_TRACKS, 0, NULL,                                                        \
        gr_locks_on_unreachable, gr_locks_on_unreachable, gr_locks_timer)                          \
    /* A read of a strict key that waits for its route. */                                         \
    X(STRICT_READ, GR_CALL_TRACKS, 0, NULL, ignore, ignore, no_timer)                              \
    /* The flush of a bucket with strict keys. */                                                  \
    X(STRICT_FLUSH, GR_CALL_TRACKS, 0, NULL, ignore, ignore, gr_strict_flush_timer)                \
    /* An agreed write on its way to the replicas. Its term has the timer until it is settled. */  \
    X(DELIVERY, GR_CALL_TRACKS | GR_CALL_LISTENS, ANSWER(ACK), gr_delivery_on_ack,                 \
        ignore, ignore, gr_call_free)                                                              \
    /* Increments that are executed as one. At its timer, no more acknowledgements are             \
       expected. */                                                                                \
    X(INCREMENTS, GR_CALL_TRACKS | GR_CALL_LISTENS, 0, NULL, ignore, ignore, gr_call_free)
// clang-format on

#define GR_CALL_KIND(symbol, ...) GR_CALL_##symbol,
enum gr_call_kind { GR_CALL_TABLE(GR_CALL_KIND) };
#undef GR_CALL_KIND

#endif
