// Canaries: each is a rule of core that can be left out, so that it can be shown that somebody
// would notice (docs/internals/testing.md).
#ifndef GR_CORE_CANARY_H
#define GR_CORE_CANARY_H

// A release is always GR_CANARY_NONE. Each row has a symbol, a name, the tests that must detect the
// mutation, and its effect. The tests are separated by spaces:
//
//   script/NAME, unit/NAME, model/NAME   checked by test/mutations_test
//   sim/WORKLOAD                         at most one, and last; its seed is in sim/seeds.txt
//
// WORKLOAD is keys, transactions, crowd or overload. A fault class stands for keys with that fault.
// clang-format off
#define GR_CANARIES(X) \
    X(NONE, "none", "", "no rule is left out") \
    X(FILL_NOW, "fill-now", "script/get_reads_again sim/keys", "a read is filled although the key changed under way") \
    X(NO_LATCH, "no-latch", "script/latch sim/keys", "two writes of one key work from the same read") \
    X(EARLY_DOT, "early-dot", "script/draw sim/keys", "the clock learns a dot before its record is written") \
    X(SAME_ACTOR, "same-actor", "sim/keys", "a crashed node goes on with its old actor and reissues dots") \
    X(BARE_DELETE, "bare-delete", "script/delete_marker sim/keys", "a delete leaves nothing although its past has a gap") \
    X(NO_FILL, "no-fill", "script/delta sim/keys", "a replica answers without its clock's base") \
    X(ACK_BEFORE_SYNC, "ack-before-sync", "script/hint_kept sim/keys", "a replica acknowledges before its disk has it") \
    X(RENAMED, "renamed", "script/put_next_owner sim/keys", "a write that was sent and is not answered is sent again by another name") \
    X(FILLED_DELTA, "filled-delta", "script/delta sim/keys", "a put travels with the coordinator's fill") \
    X(EARLY_OK, "early-ok", "script/put_at_an_owner sim/keys", "a put is called done one acknowledgement before W") \
    X(ONE_READ, "one-read", "script/get_merges sim/keys", "a get answers after one replica whatever R says") \
    X(STEADY_BLIND, "steady-blind", "script/get_steady sim/keys", "a get shows what this node has, whatever the other shows") \
    X(STEADY_PAST, "steady-past", "script/get_steady sim/keys", "a get of two equal values knows the past of one") \
    X(REJECT_LATE, "reject-late", "script/put_indeterminate sim/keys", "a write that was sent is called rejected") \
    X(OLD_CACHE, "old-cache", "script/put_cached sim/keys", "the record cache is not changed by a write") \
    X(NO_DEDUPE, "no-dedupe", "script/delta_relayed sim/keys", "a frame that comes twice is taken twice") \
    X(ELEMENT_LOST, "element-lost", "sim/keys", "a command that adds several elements omits the last") \
    X(NEEDLESS_REFUSAL, "needless-refusal", "sim/keys", "a get is refused unless all owners are reachable") \
    X(SILENT_KEPT, "silent-kept", "script/get_leaves_out", "a get waits for a value although R others have answered") \
    X(NEWCOMER_UNUSED, "newcomer-unused", "script/put_spare_newcomer", "a new owner never serves as a fallback node") \
    X(SPARE_UNAWAITED, "spare-unawaited", "script/put_spare_interval", "a seat does not wait for a copy that it could borrow") \
    X(SPARE_WITHHELD, "spare-withheld", "script/put_spare_silent", "a seat without a fallback node borrows no copy") \
    X(LEAVER_REFUSES, "leaver-refuses", "script/put_after_leaving", "a former owner refuses a put that no owner can take") \
    X(HINT_RING_BOUND, "hint-ring-bound", "script/hint_other_ring", "a fallback node with another ring refuses a hint") \
    X(SUCCESSOR_UNASKED, "successor-unasked", "script/get_handed_over", "a get does not follow a handover") \
    X(STRICT_KEEPS, "strict-keeps", "unit/bounded", "a strict read relies on a replica whose link is down") \
    X(READ_ONCE, "read-once", "unit/lost_message", "a get does not repeat a question that may be lost") \
    X(LOAD_ONCE, "load-once", "unit/lost_message", "a transaction does not repeat a read that may be lost") \
    X(TOKEN_WAITS, "token-waits", "unit/lost_message", "only one owner is asked for an idempotency token") \
    X(RECOUNT_ALL_SEATS, "recount-all-seats", "unit/recount", "a recount fails because a voter that it does not use has changed") \
    X(DOT_AWAITED, "dot-awaited", "script/put_dot_retried", "a put keeps waiting for a silent owner after others have returned") \
    X(CUT_COMMIT_KEPT, "cut-commit-kept", "unit/lost_message", "a commit that has lost its last pieces keeps its key locked") \
    X(RESET_REFUSED, "reset-refused", "script/horizon_reset", "a write that resets a retired actor's share comes too late") \
    X(DOUBT_UNSHARED, "doubt-unshared", "script/exchange_doubtful_write", "a write from a doubtful replica casts no doubt") \
    X(LEAVER_UNUSED, "leaver-unused", "script/put_voter_left", "a voter that has left is not asked to store a hint") \
    X(HINT_EARLY, "hint-deleted-early", "script/hint_delivered sim/keys", "a hint goes when it is sent, not when its owner has it") \
    X(HINT_FOLD, "fold", "script/put_stands_in sim/keys", "a fallback folds its own dots into a range") \
    X(NEVER_DEGRADED, "never-degraded", "script/get_substitute sim/keys", "an empty fallback node never counts toward R") \
    X(STRICT_DEGRADED, "strict-degraded", "script/get_hedges sim/keys", "strict reads and conditional commands are degraded too") \
    X(TOUCH_DISCARDS, "touch-discards", "script/limits sim/keys", "a TTL update keeps only the latest sibling") \
    X(HINT_SILENT, "hint-silent", "script/get_substitute sim/keys", "a fallback without a hint for the key counts toward R") \
    X(ANY_RUN, "any-run", "script/other_run sim/keys", "a frame that was meant for an earlier run is taken") \
    X(ABSENT_ON_ERROR, "absent-on-error", "script/get_damaged sim/keys", "a record that cannot be read is called absent") \
    X(EARLY_JOIN, "early-join", "script/exchange_one_key_behind sim/keys", "clocks are joined before the states are sent") \
    X(JOIN_ACROSS_RESTART, "join-across-restart", "script/exchange_abandoned sim/keys", "an exchange goes on with a peer that crashed") \
    X(LATE_COPY, "late-copy", "script/exchange_one_key_behind sim/keys", "the clock that is joined is copied when the exchange ends") \
    X(LATE_UNOFFERED, "late-unoffered", "script/exchange_late", "what came late is not offered before clocks are joined") \
    X(LATE_COMPARE, "late-compare", "script/exchange_delete_spreads", "states are compared as they are, not as when copied") \
    X(UNWITNESSED, "unwitnessed", "script/exchange_unverified sim/lost-record", "a repair takes away on the word of a replica that has not looked") \
    X(UNUSED_UNTOLD, "unused-untold", "script/put_next_owner", "owners are not told of a dot that nobody needs any more") \
    X(GIVEN_FORGOTTEN, "given-forgotten", "script/draw sim/loss", "who draws dots for others does not know what those writes replace") \
    X(LEAF_WITHOUT_CONTEXT, "leaf-without-context", "script/exchange_marker sim/keys", "leaf hashes leave out left-over context") \
    X(LEAF_WITHOUT_END, "leaf-without-end", "script/exchange_touched sim/keys", "leaf hashes leave out when a touched value ends") \
    X(TOUCH_WRITES, "touch-writes", "script/touch_late", "a touch is a value of its own, and escapes a delete") \
    X(THIN_TOUCH, "thin-touch", "script/update_touch sim/keys", "a touch says nothing of what its value had replaced") \
    X(COUNT_AGAIN, "count-again", "script/count_asks", "an increment that may have been counted is asked of another owner") \
    X(SHARES_TAKEN, "shares-taken", "script/count_own sim/keys", "who replaces a counter takes away what others are counting") \
    X(THIN_WRITE, "thin-write", "model/types", "a write to a name says only which dots it replaced") \
    X(REMOVE_WINS, "remove-wins", "unit/types sim/keys", "a member that is there is not written again") \
    X(LEFT_BEHIND, "left-behind", "unit/types", "the first write to a key that is not there leaves what is left") \
    X(HIDDEN_STAY, "hidden-stay", "unit/types sim/keys", "a write leaves the hidden types that it has seen") \
    X(END_STAYS, "end-stays", "unit/types", "the end of a hash outlives its last field") \
    X(PART_BELIEVED, "part-believed", "unit/types", "parts of a key that differ are taken for all of it") \
    X(SHARE_NAMED, "share-named", "unit/types", "a share has the dot of a write that does more") \
    X(FOLD_AT_ONCE, "fold-at-once", "model/types", "old shares are emptied before the horizon stands for them") \
    X(FOLD_KILLS, "fold-kills", "unit/types", "a share goes with the write that empties it") \
    X(FOLD_UNMET, "fold-unmet", "unit/types", "an emptied share goes with the next increment") \
    X(NEVER_FOLDED, "never-folded", "unit/types", "the shares of earlier runs stay") \
    X(ANYONE_REMOVES, "anyone-removes", "unit/types", "any owner takes away a share that was seen whole") \
    X(KEPT_SHARE, "kept-share", "script/count_scrubbed sim/keys", "nobody takes away a share that was seen whole") \
    X(REFUSAL_DOUBTED, "refusal-doubted", "unit/types", "the refusal of a ticket's issuer is indeterminate") \
    X(TICKET_AGAIN, "ticket-again", "unit/types sim/keys", "who has counted a ticket counts it again") \
    X(TICKET_ANYWHERE, "ticket-anywhere", "unit/types sim/keys", "any owner counts a ticket that it has not seen") \
    X(ONE_BOOK, "one-book", "unit/flush sim/keys", "a flush goes by what its own node has") \
    X(NO_TRAYS, "no-trays", "unit/flush", "a flush asks nobody for his hints") \
    X(FLOOR_BASES, "floor-bases", "unit/flush", "owners tell a flush what they have seen without a gap") \
    X(FLOOR_HIGHEST, "floor-highest", "unit/flush", "the highest dot of an actor stands for all below it") \
    X(FLOOR_ONE_OWNER, "floor-one-owner", "unit/flush", "a flush is done with fewer than R and W owners") \
    X(FLOOR_SILENT, "floor-silent", "unit/flush", "what a replica says comes without its floors") \
    X(FLOOR_LEAKS, "floor-leaks", "unit/flush", "what comes late is stored below a floor") \
    X(FLOOR_UNSWEPT, "floor-unswept", "unit/flush sim/keys", "what is below a floor stays on the disk") \
    X(CLEANUP_UNCHECKED, "cleanup-unchecked", "script/cleanup_retries", "a background scan counts as complete although a key has failed") \
    X(CLEANUP_ONCE, "cleanup-once", "script/cleanup_retries", "a background scan that has failed is not repeated") \
    X(PURGE_UNPAUSED, "purge-unpaused", "unit/flush", "the purge runs at full rate between flushes") \
    X(PURGE_STARVED, "purge-starved", "unit/flush", "a series of flushes stops the purge") \
    X(FLOOR_PARTS, "floor-parts", "unit/flush", "a part of a hash is believed that has elements below a floor") \
    X(ANY_COORDINATOR, "any-coordinator", "script/command_routed sim/transactions", "every owner executes the commands that it receives") \
    X(COMMAND_RESENT, "command-resent", "script/command_sent_once sim/transactions", "a command that may have run is sent to the next owner") \
    X(SLOW_COORDINATOR, "slow-coordinator", "script/command_slow_coordinator", "a coordinator whose read times out keeps the command") \
    X(COMMAND_UNREAD, "command-unread", "script/command_carried sim/transactions", "a coordinator decides on its own replica alone") \
    X(OWN_REPLICA_IGNORED, "own-replica-ignored", "script/command_executed sim/transactions", "a coordinator decides on its quorum read alone") \
    X(FALLBACK_EARLY, "fallback-early", "script/fallback_late sim/transactions", "a fallback node replaces an owner that is merely slow") \
    X(REPLY_EARLY, "reply-early", "script/command_executed sim/transactions", "a reply does not wait for the earlier writes of its key") \
    X(TTL_DELETED, "ttl-deleted", "script/command_counter sim/transactions", "an increment that survives a DEL loses the counter's TTL") \
    X(OWNERLESS_STALE, "ownerless-stale", "script/command_ownerless sim/transactions", "a node without owners continues a share that it has read") \
    X(OWNERLESS_FORGETS, "ownerless-forgets", "script/command_ownerless sim/transactions", "every increment without an owner opens a share") \
    X(SET_MISSES, "set-misses", "script/put_reset sim/transactions", "a plain SET resets only the increments that one owner has") \
    X(LOCK_IGNORED, "lock-ignored", "script/lock_writers sim/transactions", "commands do not wait for a transaction's lock") \
    X(WRITE_UNLOCKED, "write-unlocked", "script/lock_writers sim/transactions", "plain writes and share cleanup do not wait for a lock") \
    X(COMMIT_EACH, "commit-each", "script/transaction_two_keys sim/transactions", "a transaction writes a key after every command") \
    X(BUCKET_SPLITS, "bucket-splits", "unit/bucket", "a write with its bucket's quorums commits the transaction") \
    X(TTL_SEPARATE, "ttl-separate", "unit/default_ttl", "a default TTL needs a second write") \
    X(OWN_TTL_RENEWED, "own-ttl-renewed", "unit/default_ttl", "a write renews a TTL that a client has set") \
    X(FLUSHALL_NAMED, "flushall-named", "unit/bucket", "FLUSHALL also clears named buckets") \
    X(READERS_OVERTAKE, "readers-overtake", "script/lock_shared", "a shared lock is granted while a writer waits") \
    X(SHARERS_IGNORED, "sharers-ignored", "script/lock_shared", "wait-die considers only one owner of a shared lock") \
    X(GROUP_WAITS, "group-waits", "unit/group", "a group waits for a slow transaction without a limit") \
    X(GROUP_ONE_OUTCOME, "group-one-outcome", "unit/group", "a failed write makes its whole group indeterminate") \
    X(GROUP_LEAKS, "group-leaks", "unit/group", "a unit is rejected although a written one has seen its change") \
    X(UNITS_OVERLAP, "units-overlap", "unit/group sim/transactions", "the pipelined transactions of a connection are committed in parallel") \
    X(LATE_REPORT, "late-report", "script/put_late_report", "an increment that is reported after the reply to a SET remains") \
    X(REPORT_ONCE, "report-once", "unit/order", "an acknowledgement counts although the report before it was lost") \
    X(SET_UNREAD, "set-unread", "unit/marks", "a marked owner assigns the dot of a plain SET without a read") \
    X(OWNER_UNAWAITED, "owner-unawaited", "script/put_awaits_owner sim/transactions", "a hint completes W while a second owner is about to answer") \
    X(MARKED_SUFFICE, "marked-suffice", "unit/marks", "two marked owners make a read quorum") \
    X(MARKED_STEADY, "marked-steady", "unit/marks", "a marked owner takes the fast path of a read") \
    X(MARKED_CARRIED, "marked-carried", "unit/marks", "a marked coordinator relies on the state of its sender") \
    X(MARK_UNCONFIRMED, "mark-unconfirmed", "unit/marks", "a mark ends before the missed writes have arrived") \
    X(RETURN_UNMARKED, "return-unmarked", "unit/marks", "an owner that returns from a network partition is not marked") \
    X(CUT_UNMARKED, "cut-unmarked", "unit/marks", "the mark of an owner ends while one of its links is cut") \
    X(MARK_UNHURRIED, "mark-unhurried", "unit/marks", "a mark lasts until the next regular poll") \
    X(MARK_UNENDING, "mark-unending", "unit/marks", "after a ring change, marks last as long as a member is down") \
    X(ABANDONED_EARLY, "abandoned-early", "script/command_gives_up", "a broken link ends a command at once") \
    X(PAUSE_IGNORED, "pause-ignored", "unit/order", "a node runs the commands from before its pause") \
    X(LATE_REPLACES, "late-replaces", "script/command_abandoned", "an abandoned command replaces a later write") \
    X(LATE_TIMESTAMP, "late-timestamp", "script/command_abandoned", "an abandoned command gets a new timestamp") \
    X(TIME_UNCARRIED, "time-uncarried", "unit/order", "TIME can fall between two transactions on one key") \
    X(REWRITE_REFUSED, "rewrite-refused", "unit/order", "a block that replaces a key needs a read quorum") \
    X(WEAK_AGAIN, "weak-again", "unit/order", "a transaction repeats a first read that its later step cannot use") \
    X(STEP_FAILS_ALONE, "step-fails-alone", "sim/transactions", "a transaction commits although one of its steps was refused") \
    X(GROUP_READS_EARLY, "group-reads-early", "unit/group", "a transaction uses a read that began before it joined its group") \
    X(STAGE_UNLOCKED, "stage-unlocked", "unit/group", "an ordered unit begins to commit after it has lost a lock") \
    X(STAGES_UNBOUNDED, "stages-unbounded", "unit/group", "slow ordered commits keep the later keys locked") \
    X(UNITS_INTERLOCK, "units-interlock", "unit/group", "pipelined transactions that alternate between keys share a commit") \
    X(READ_UNLOCKS_EARLY, "read-unlocks-early", "unit/group", "a pipelined read releases its lock before earlier writes are visible") \
    X(KEYSPACE_STALE, "keyspace-stale", "unit/bucket", "only a scrub updates the key counts of a database") \
    X(MANY_TIMES, "many-times", "script/transaction_two_keys sim/transactions", "each command of a transaction reads the clock") \
    X(ALWAYS_WAIT, "always-wait", "script/lock_wait_die sim/transactions", "a transaction with locks waits for an older one") \
    X(WAITERS_IGNORED, "waiters-ignored", "script/lock_wait_die sim/transactions", "a transaction with locks waits behind an older waiter") \
    X(SHARED_WRITTEN, "shared-written", "unit/group sim/transactions", "a transaction changes a key under a shared lock") \
    X(GROUP_INTERLEAVES, "group-interleaves", "unit/group sim/transactions", "the transactions of a group run at the same time") \
    X(GROUP_KEEPS_ABORTED, "group-keeps-aborted", "sim/transactions", "a group commits the changes of an aborted attempt") \
    X(LOCK_KEPT, "lock-kept", "script/lock_lost sim/transactions", "a lock outlives its holder") \
    X(LOST_LOCK_USED, "lost-lock-used", "script/lock_lost sim/transactions", "a transaction commits a key whose lock it has lost") \
    X(RESTART_WRITTEN, "restart-written", "script/transaction_partial sim/transactions", "a transaction restarts after it has written a key") \
    X(SOURCE_FIRST, "source-first", "script/transaction_partial sim/transactions", "the source of a move is written with its destination") \
    X(UNCLAIMED, "unclaimed", "unit/claim sim/transactions", "a new coordinator does not wait for the previous one") \
    X(DRAIN_UNTOLD, "drain-untold", "script/command_drain sim/transactions", "a draining node does not wait until its peers know") \
    X(SHARE_EARLY, "share-early", "script/count_own", "a share goes before what replaced its counter is on the disk") \
    X(REAP_ALONE, "reap-alone", "script/expiry", "who deletes a due value has not asked the other owners") \
    X(REAP_SOON, "reap-soon", "script/expiry_waits", "most owners are enough at once to delete a due value") \
    X(REAP_SILENT, "reap-silent", "script/expiry sim/keys", "a due value goes without a dot that says so") \
    X(SUM_IGNORED, "sum-ignored", "script/exchange_refused sim/keys", "a store that is not what was written is believed") \
    X(DOUBT_IGNORED, "doubt-ignored", "script/exchange_doubtful", "what was lost once makes others damaged later") \
    X(LOSS_BELIEVED, "loss-believed", "script/exchange_served sim/keys", "an absence is believed from one that has seen no more") \
    X(DAMAGE_CLOCK_KEPT, "damage-clock-kept", "script/damage_heals sim/keys", "a partition that lost a record keeps its clock") \
    X(DAMAGE_ONE_PEER, "damage-one-peer", "script/damage_heals sim/keys", "one peer's state makes a damaged partition whole") \
    X(DAMAGE_LACKING, "damage-lacking", "script/damage_lacking", "who lacks what others have counts as having given all") \
    X(DAMAGE_ONCE, "damage-once", "script/damage_again", "a partition that owes is not checked again") \
    X(DAMAGE_ALONE, "damage-alone", "script/damage_deserted", "the only replica keeps an empty clock after corruption") \
    X(DAMAGE_UNCHECKED, "damage-unchecked", "unit/scrub", "a clock keeps dots that no scrub has checked") \
    X(SUMMARY_UNMERGED, "summary-unmerged", "unit/listing", "one summary of a collection decides whether it is listed") \
    X(SUMMARY_FLUSHED, "summary-flushed", "unit/listing", "a summary counts flushed elements") \
    X(TOUCH_UNSENT, "touch-unsent", "unit/touch", "a replica that lacks the value of a TTL update is not sent it") \
    X(TOUCH_ACKED, "touch-acked", "unit/touch", "a replica acknowledges a TTL update without having its value") \
    X(DELETE_BY_PAGES, "delete-by-pages", "unit/missed_delete", "a missed delete is repaired page by page") \
    X(DAMAGE_VOTES, "damage-votes", "script/damage_heals sim/keys", "a damaged partition votes in gets") \
    X(PASS_SKIPPED, "pass-skipped", "script/exchange_refused sim/keys", "a partition is exchanged before its first scrub") \
    X(CLOCK_SALVAGED, "clock-salvaged", "sim/keys", "a salvaged store keeps the clock of records that it lost") \
    X(EARLY_DURABLE, "early-durable", "script/durability_interval sim/keys", "an acknowledgement before the sync says durable") \
    X(NOBODY_SYNCS, "nobody-syncs", "script/durability_buffered sim/keys", "no replica syncs first although the mode is buffered") \
    X(LATE_REQUEST, "late-request", "script/late sim/overload", "a request is begun however long it has waited") \
    X(IMPATIENT, "impatient", "script/call_goes_on", "a call ends at its timeout though answers are on their way") \
    X(BACKGROUND_FREE, "background-free", "script/hint_waits sim/overload", "background work does not ask the throttle") \
    X(RELAY_ACKS_FOR_ALL, "relay-acks-for-all", "script/put_relayed sim/site-cut", "who passes a write on acknowledges for those it passes it on to") \
    X(RELAY_NOT_BYPASSED, "relay-not-bypassed", "script/put_relayed", "who was passed a write on and is silent is not asked again") \
    X(HEDGE_UNBOUNDED, "hedge-unbounded", "script/put_hedges_few sim/overload", "whoever is late is asked otherwise, however many are") \
    X(UNKEPT, "unkept", "script/put_kept_too", "an owner that nobody is left to stand in for is forgotten") \
    X(LOAN_UNKEPT, "loan-unkept", "script/put_borrowed_copy", "a copy that votes for one owner is kept only for another") \
    X(REMOTE_UNASKED, "remote-unasked", "script/get_local_fallback_late sim/site-cut", "a local read never asks an owner at another site") \
    X(AWAY_COUNTS, "away-counts", "script/put_sites sim/site-cut", "one who stands in at another site counts toward a quorum of the site") \
    X(SERVE_EARLY, "serve-early", "script/transfer sim/members", "an owner shows a partition before it holds it") \
    X(SHOWN_GONE, "shown-gone", "script/transfer_leave_read", "what is dropped while it is read is shown") \
    X(HOLD_ON, "hold-on", "script/transfer_again", "who has missed writes of a partition holds it still") \
    X(WRITE_NEW_ONLY, "write-new-only", "script/transfer_votes sim/members", "who holds a partition until its owner does gets no writes") \
    X(ANY_SOURCE, "any-source", "script/transfer", "an owner holds after an exchange with whomever") \
    X(OWNERS_GIVE, "owners-give", "script/transfer_nobody", "what nobody holds is given by its owners alone") \
    X(COPY_OVER, "copy-over", "script/exchange_copies", "what a peer has is written over what came here meanwhile") \
    X(TWO_SOURCES, "two-sources", "script/transfer sim/members", "a transfer goes on with another source") \
    X(FOUND_GIVEN, "found-given", "script/transfer_given sim/members", "what others were given is taken for what was nobody's") \
    X(FOUND_WRITTEN, "found-written", "script/transfer_founded", "what others have written to is taken for what was nobody's") \
    X(DROP_UNCOVERED, "drop-uncovered", "script/transfer_leave sim/members", "a former holder drops what nobody else may have") \
    X(COUNTER_FORGOTTEN, "counter-forgotten", "script/transfer_leave sim/members", "with a partition goes its counter of dots") \
    X(HINT_ASTRAY, "hint-astray", "script/transfer_hints sim/members", "a hint for one who is no owner any more is delivered to nobody") \
    X(HORIZON_ANY_VIEW, "horizon-any-view", "script/horizon", "words count that were said of another ring or life") \
    X(HORIZON_ALONE, "horizon-alone", "script/horizon sim/keys", "an owner's horizon rises though it compared with nobody") \
    X(HORIZON_LATE, "horizon-late", "script/horizon", "a late message brings a write of an actor that is over") \
    X(OLD_VALUE_REFUSED, "old-value-refused", "script/horizon_old_value", "an owner that lacks an old value refuses its TTL update") \
    X(OLD_VALUE_UNNOTED, "old-value-unnoted", "script/horizon_old_value", "comparisons stay valid although an owner has learned an old value") \
    X(HORIZON_DATA_KEPT, "horizon-data-kept", "script/horizon_waits", "who has others' partitions says that he is done") \
    X(HORIZON_HINT_KEPT, "horizon-hint-kept", "script/horizon_hints sim/keys", "who keeps hints of actors that are over is done") \
    X(HORIZON_HINT_TAKEN, "horizon-hint-taken", "script/horizon_closed", "who is done keeps a write of such an actor") \
    X(UNVERIFIED_BELIEVED, "unverified-believed", "unit/unverified", "an unverified replica's absence wins a read") \
    X(RESERVE_IGNORED, "reserve-ignored", "unit/reserve", "a node below its disk reserve stores new data") \
    X(BATCH_BLIND, "batch-blind", "unit/get_batch sim/keys", "a peer confirms a batched read without comparing") \
    X(EXPIRY_ROW_DROPPED, "expiry-row-dropped", "unit/expiry_index sim/keys", "an early expiry row is deleted and not replaced") \
    X(SHORTER_TTL_UNINDEXED, "shorter-ttl-unindexed", "unit/expiry_index sim/keys", "a shortened TTL gets no expiry row") \
    X(CACHE_HOLES, "cache-holes", "unit/cache", "the cache frees the small entry of a removed key at once") \
    X(EVICTED_ABSENT, "evicted-absent", "unit/cache sim/keys", "a key that was evicted from the cache counts as absent") \
    X(LAG_QUORUM, "lag-quorum", "unit/lag sim/keys", "one other replica is enough to measure the lag") \
    X(LAG_OWNERS_ONLY, "lag-owners-only", "sim/members", "former holders are not polled") \
    X(LAG_FROM_REPLY, "lag-from-reply", "sim/keys", "the lag counts from the reply, not from the poll") \
    X(LAG_LATE_REPLY, "lag-late-reply", "sim/keys", "a late reply counts for the latest poll") \
    X(LAG_OVER_GAPS, "lag-over-gaps", "sim/keys", "a clock with gaps counts as including a peer's") \
    X(LAG_WHILE_DAMAGED, "lag-while-damaged", "sim/keys", "the lag of a corrupt partition stays known") \
    X(AGE_IGNORED, "age-ignored", "unit/bounded sim/keys", "one replica answers whatever its lag") \
    X(WRITES_UNSTAMPED, "writes-unstamped", "unit/bounded sim/keys", "an acknowledged write stamps no key") \
    X(CONNECTION_UNSTAMPED, "connection-unstamped", "unit/bounded sim/keys", "a new connection has no stamp") \
    X(STRICT_AT_QUORUM, "strict-at-quorum", "unit/bounded sim/keys", "a strict read settles for R replicas") \
    X(LAG_ANY_REPORT, "lag-any-report", "unit/lag", "holders' reports of other rings are good enough") \
    X(LAG_ANY_RING, "lag-any-ring", "unit/lag", "a poll is answered under another ring") \
    X(FORMER_UNPOLLED, "former-unpolled", "unit/lag", "a former holder that has cleared its flag is not polled") \
    X(SOURCE_EARLY, "source-early", "script/transfer_regained", "an exchange from before a ring change counts as a transfer") \
    X(SOURCE_ANY_RING, "source-any-ring", "unit/lag", "an owner holds before any holder knows its ring") \
    X(READS_UNSTAMPED, "reads-unstamped", "unit/bounded", "a read that its source lacks stamps no key") \
    X(STRICT_ANY_RING, "strict-any-ring", "unit/lag", "a strict read trusts owners under another ring") \
    X(LAG_NO_FLOORS, "lag-no-floors", "unit/lag", "flush watermarks do not count for the lag") \
    X(LAG_UNSCRUBBED, "lag-unscrubbed", "unit/lag", "the lag is known before the first scrub") \
    X(LAG_WAITS_FOREVER, "lag-waits-forever", "unit/lag", "a polled clock is never given up") \
    X(LAG_UNFETCHED, "lag-unfetched", "unit/lag", "no exchange fetches what a polled clock has") \
    X(SOURCE_UNSTAMPED, "source-unstamped", "unit/bounded", "a change of source stamps nothing") \
    X(FLUSH_UNSTAMPED, "flush-unstamped", "unit/bounded", "a flush stamps nothing") \
    X(COMMIT_UNSTAMPED, "commit-unstamped", "unit/bounded", "the commit of a transaction stamps nothing") \
    X(STAMPS_BEGIN_EMPTY, "stamps-begin-empty", "unit/bounded", "the first bounded read stamps nothing") \
    X(AFTER_IGNORED, "after-ignored", "unit/bounded", "a read ignores the context that it is to follow") \
    X(NEED_LOWERED, "need-lowered", "unit/bounded", "a bounded read that is widened still needs one answer") \
    X(PW_IGNORED, "pw-ignored", "unit/bounded", "the cluster's PW does not apply to writes") \
    X(PAGE_RAISES, "page-raises", "unit/collections", "a page raises the context of its whole key") \
    X(PAGE_LEARNS, "page-learns", "unit/collections", "a clock learns the dots of a repaired page") \
    X(STATE_LEARNS, "state-learns", "unit/collections", "a clock learns the dot of every element of a state") \
    X(HEAD_FIRST, "head-first", "unit/collections", "the head of a paged key is merged without its pages") \
    X(PAGES_SKIPPED, "pages-skipped", "unit/collections", "a write with a key context changes only the head") \
    X(STALE_TOTALS, "stale-totals", "unit/collections", "the totals of a paged key are used after a flush") \
    X(ANY_LEADER, "any-leader", "unit/collections", "any replica answers for a paged key") \
    X(LARGER_TOTAL, "larger-total", "unit/large_keys", "of diverged replicas, the larger total stands for all") \
    X(HINTS_INCLUDED, "hints-included", "unit/large_keys", "any replica of a paged key includes the hints") \
    X(BEHIND_UNLOCKED, "behind-unlocked", "unit/large_keys", "a coordinator that is behind reads without the lock") \
    X(BOUND_VALUES, "bound-values", "unit/large_keys", "a bound omits the contexts of elements") \
    X(BOUND_REPAIR, "bound-repair", "unit/large_keys", "repair does not raise the bound") \
    X(BOUND_HOLDERS, "bound-holders", "unit/large_keys", "a bound omits the holders of shares") \
    X(BOUND_UNKNOWN, "bound-unknown", "unit/large_keys", "a key of release 0.3.0 gets a bound without being read") \
    X(ALWAYS_SWITCH, "always-switch", "unit/large_keys", "a replica drops its rows for any clear") \
    X(NAMED_UNMERGED, "named-unmerged", "unit/large_keys", "a clear drops the old rows of the elements it names") \
    X(GENERATION_REUSED, "generation-reused", "unit/large_keys", "a new key begins at generation 0") \
    X(GARBAGE_KEPT, "garbage-kept", "unit/large_keys", "the rows of an old generation are never deleted") \
    X(PENDING_VOLATILE, "pending-volatile", "unit/large_keys", "a crash forgets a pending write") \
    X(PENDING_VISIBLE, "pending-visible", "unit/large_keys", "readers see the steps of a pending write") \
    X(PENDING_SILENT, "pending-silent", "unit/large_keys", "a pending write reports no progress to its peers") \
    X(HINTS_ALONE, "hints-alone", "unit/degraded", "hints answer for a collection whose owners are only slow") \
    X(CLEAR_UNPROVEN, "clear-unproven", "unit/large_keys", "a clear ignores elements beyond its context") \
    X(FOREIGN_SHARES, "foreign-shares", "unit/large_keys", "a clear removes another holder's share by its context") \
    X(OUTSTANDING_DOT, "outstanding-dot", "unit/large_keys", "a clear covers an own dot whose write has not arrived") \
    X(CHANGE_UNNOTICED, "change-unnoticed", "unit/large_keys", "a transaction clears what it has not read") \
    X(EXPIRY_UNWATCHED, "expiry-unwatched", "unit/large_keys", "a scan goes on although the key is alive again") \
    X(CLEAR_UNLOCKS, "clear-unlocks", "unit/large_keys", "a transaction releases its locks for a clear") \
    X(SIZE_UNLOCKS, "size-unlocks", "unit/large_keys", "a transaction releases its locks at its write size") \
    X(WRITE_SPLIT, "write-split", "unit/large_keys", "a write is committed in batches although it fits") \
    X(POP_SPLIT, "pop-split", "unit/large_keys", "each step of a single pop is a write of its own") \
    X(STEP_LIMITED, "step-limited", "unit/large_keys", "a size limit applies to each step of a transaction") \
    X(RESULT_UNLIMITED, "result-unlimited", "unit/large_keys", "no size limit applies to a transaction") \
    X(EXCESS_COMMITS, "excess-commits", "unit/large_keys", "a full write is committed at a size limit") \
    X(EMPTIED_REFILLS, "emptied-refills", "unit/large_types", "a transaction counts the elements that it has removed") \
    X(POPS_RELOAD, "pops-reload", "unit/large_types", "each pop of a transaction reads the key again") \
    X(WRONG_TYPE_LOADS, "wrong-type-loads", "unit/large_keys", "a command of another type reloads a changed key") \
    X(SET_HIDDEN, "set-hidden", "unit/large_types", "a paged collection hides a later string") \
    X(REMOVED_DATES, "removed-dates", "unit/large_types", "a removed element of a paged key hides an earlier string") \
    X(MARKER_LOST, "marker-lost", "unit/backup", "a TTL update removes the marker of a restore") \
    X(REMOVAL_UNREPEATED, "removal-unrepeated", "unit/transaction", "a removal that finds nothing never writes") \
    X(VALUES_UNCOUNTED, "values-uncounted", "unit/large_keys", "a read loads values without reserving memory") \
    X(UNLEARNED_KEPT, "unlearned-kept", "unit/large_keys", "a flush spares the elements whose dots no clock has") \
    X(RANKS_UNADJUSTED, "ranks-unadjusted", "unit/large_keys", "a write does not adjust the counted blocks") \
    X(RANKS_UNUSED, "ranks-unused", "unit/large_keys", "every rank walks the index from its beginning") \
    X(HEAD_REMOVES, "head-removes", "unit/collections", "a repaired head removes the elements of an unpaged key") \
    X(OWN_STRING_UNREAD, "own-string-unread", "unit/folder", "only one replica's string of a paged key is read") \
    X(PAGED_CACHED, "paged-cached", "unit/collections", "a paged key is cached without its page table") \
    X(TTL_REREAD, "ttl-reread", "unit/large_types", "a repeated increment misses the TTL that prevented the clear of its key") \
    X(PURGE_UNEXPIRED, "purge-unexpired", "unit/command", "a purge for expiry does not check the expiry time") \
    X(DUMP_QUORUM_ONLY, "dump-quorum-only", "unit/backup", "a dump asks only R holders") \
    X(DUMP_UNVERIFIED, "dump-unverified", "unit/backup", "a page of a dump is not compared with the Merkle tree") \
    X(DUMP_UNTHROTTLED, "dump-unthrottled", "unit/backup", "a dump ignores the throttle") \
    X(RESTORE_OVERWRITES, "restore-overwrites", "unit/backup", "a restore always replaces the key") \
    X(RESTORE_TTL_LAST, "restore-ttl-last", "unit/backup", "a large collection gets its TTL with the last part") \
    X(RESTORE_ONE_SIBLING, "restore-one-sibling", "unit/backup", "a key that has some of its siblings is not completed") \
    X(RESTORE_NEW_TIME, "restore-new-time", "unit/backup", "a restored value gets the current time") \
    X(RESTORE_ONE_PART, "restore-one-part", "unit/backup", "a collection that has some of its parts is not completed") \
    X(RESTORE_LIMITED, "restore-limited", "unit/backup", "the limit for siblings applies to a restore") \
    X(NO_CREDIT, "no-credit", "unit/throttle", "writes earn no allowance for the work that they cause") \
    X(EQUAL_WEIGHTS, "equal-weights", "unit/throttle", "all classes of background work have the same priority") \
    X(STRICT_PRIORITY, "strict-priority", "unit/throttle", "the most urgent class takes the whole allowance") \
    X(STRIP_STARVED, "strip-starved", "unit/recovery", "the throttle never admits stripping") \
    X(TRANSFER_IN_ORDER, "transfer-in-order", "unit/recovery", "no partition is transferred before its turn") \
    X(NO_BASELINE, "no-baseline", "unit/throttle", "latency with another cause keeps the throttle at its minimum") \
    X(BASELINE_CREEPS, "baseline-creeps", "unit/throttle", "the delay from background work becomes the baseline") \
    X(LOAD_IGNORED, "load-ignored", "unit/throttle", "a light load tolerates no more delay than a heavy one") \
    X(CREDIT_UNDISTURBING, "credit-undisturbing", "unit/throttle", "the delay of work that credit pays for raises the baseline") \
    X(NEVER_STRAINED, "never-strained", "unit/recovery", "pages of hints grow although they delay requests") \
    X(HINT_CREDIT_SAVED, "hint-credit-saved", "unit/recovery", "the writes of an outage pay for a burst of hints") \
    X(HINT_FILTER_EARLY, "hint-filter-early", "unit/hint", "the delivery of one hint hides the others from reads") \
    X(NO_SLOW_START, "no-slow-start", "unit/throttle", "background work starts at full speed under client load") \
    X(NO_PROBATION, "no-probation", "unit/command", "a peer with a slow link is declared silent again and again") \
    X(SLOW_FETCH, "slow-fetch", "unit/command", "a coordinator reads twice from a slow replica") \
    X(EXPIRY_UNBATCHED, "expiry-unbatched", "script/expiry", "the owners are asked about each expired key separately") \
    X(RISK_IGNORED, "risk-ignored", "unit/recovery", "a partition with one copy has no priority") \
    X(EXCHANGES_UNBOUNDED, "exchanges-unbounded", "unit/recovery", "exchanges have no memory budget") \
    X(NO_WINDOW, "no-window", "unit/recovery", "any amount of bulk data may be in flight on a link") \
    X(ONE_EXCHANGE, "one-exchange", "unit/recovery", "a peer is in one exchange at a time") \
    X(UNHURRIED, "unhurried", "unit/recovery", "a peer that returns waits for the next regular comparison") \
    X(SCRUB_IN_ORDER, "scrub-in-order", "unit/recovery", "a partition that is behind waits for its turn to be scrubbed") \
    X(SCRUB_EARLY, "scrub-early", "unit/scrub", "each change of the partitions starts a periodic scrub") \
    X(LOOKUP_EACH, "lookup-each", "script/verify_shared", "a leaf is verified separately for each of its keys") \
    X(LOOKUP_EARLY, "lookup-early", "script/verify_shared", "a key is verified by a scan that began before it was read") \
    X(RUNS_UNBOUNDED, "runs-unbounded", "unit/recovery", "all keys of a run must fit into memory") \
    X(COPIES_WAIT, "copies-wait", "unit/recovery", "copied records are stored only after the peer has joined") \
    X(COPIES_ALWAYS, "copies-always", "unit/recovery", "a transfer fetches the values of keys that it has") \
    X(EXPIRY_AWAITS_ALL, "expiry-awaits-all", "unit/recovery", "expiry waits for members that are not owners") \
    X(EXPIRY_REREADS, "expiry-rereads", "unit/recovery", "each pass reads all rows that wait for an owner") \
    X(EXPIRY_DUPLICATED, "expiry-duplicated", "unit/recovery", "all owners delete the same overdue keys") \
    X(EXPIRY_FROM_ZERO, "expiry-from-zero", "unit/recovery", "each pass steps over all deleted index rows") \
    X(LATE_ROW_MISSED, "late-row-missed", "unit/recovery", "an index row for a past minute is never read") \
    X(REPLACED_AS_LOST, "replaced-as-lost", "unit/recovery", "a concurrent delete fails an exchange") \
    X(REFUSALS_FORGOTTEN, "refusals-forgotten", "unit/reserve", "a node that has refused writes still reports its partitions as in sync") \
    X(HINTS_RACED, "hints-raced", "unit/recovery", "exchanges repeat the work of hint delivery") \
    X(CONTEXTS_OFFERED, "contexts-offered", "unit/recovery", "a key is offered although only its leftover context differs") \
    X(PR_IGNORED, "pr-ignored", "unit/degraded", "the cluster's pr does not apply to reads") \
    X(SLOW_REPLACED, "slow-replaced", "unit/degraded", "an empty fallback node replaces an owner that is only slow") \
    X(HEDGE_ONCE, "hedge-once", "script/get_two_late", "a get replaces only one of two replicas that are late at once") \
    X(HINTS_UNSOUGHT, "hints-unsought", "script/get_substitute", "a degraded read does not look for hints first") \
    X(OWNERLESS_UNSCOPED, "ownerless-unscoped", "unit/large_faults", "a remembered increment merges with a read of other fields") \
    X(REMOVED_STAYS_SUMMED, "removed-stays-summed", "unit/large_faults", "a key that is removed as unreadable stays in the Merkle tree") \
    X(SCRUB_SPANS_DAMAGE, "scrub-spans-damage", "unit/large_faults", "a scrub that began before a corruption provides the Merkle tree") \
    X(OWNER_UNASKED, "owner-unasked", "unit/degraded", "a lone owner is not asked again once a hint has its position") \
    X(LONE_BELIEVED, "lone-believed", "unit/degraded", "the absence at a lone unverified replica is believed") \
    X(FLUSH_UNSHARED, "flush-unshared", "unit/degraded", "a fallback node does not send its flush watermarks") \
    X(DEGRADED_VOTES, "degraded-votes", "unit/degraded", "a hint that follows from a degraded read votes") \
    X(HINTS_DELETED, "hints-deleted", "unit/degraded", "a delete succeeds without an owner") \
    X(MISS_ACCEPTED, "miss-accepted", "unit/degraded", "a delete succeeds although a degraded read found nothing") \
    X(SILENT_UNAWAITED, "silent-unawaited", "script/command_owners_return script/command_slow_owner", "a delete is refused while the answers of returned owners are in flight") \
    X(DEGRADED_WRITES, "degraded-writes", "unit/degraded", "a transaction writes after a degraded read") \
    X(HIDDEN_UNDELETED, "hidden-undeleted", "unit/degraded", "a delete leaves the siblings behind an expired value") \
    X(FULL_UNORDERED, "full-unordered", "unit/reserve", "every node coordinates its own commands while all disks are full") \
    X(RETURN_UNUSED, "return-unused", "script/put_fallback_reconnects", "a write in flight is not sent to an owner that returns") \
    X(STALL_FINAL, "stall-final", "unit/reserve", "a write is not repeated for a replica that had stalled") \
    X(ONE_HOST, "one-host", "unit/claim sim/keys", "two nodes of one host count as two copies") \
    X(FALLBACK_UNAWAITED, "fallback-unawaited", "script/put_second_host", "a write stays on one host although a fallback node is about to be asked") \
    X(RESTART_SLOPPY, "restart-sloppy", "script/put_restart", "a hint replaces an owner during an orderly restart") \
    X(CLAIM_WAITS, "claim-waits", "unit/claim", "a transaction that has locks waits for a claim") \
    X(CLAIM_KEPT, "claim-kept", "unit/claim", "a claim outlasts the return of a rival") \
    X(NO_EARLY_READ, "no-early-read", "unit/claim", "a command reads only after its slow claim is granted") \
    X(EARLY_READ_STALE, "early-read-stale", "unit/claim", "a command uses a read from before a rival's write") \
    X(LEAVER_ABORTS, "leaver-aborts", "unit/claim", "a former owner refuses the commits of its locks") \
    X(SCRUB_UNPAUSED, "scrub-unpaused", "unit/scrub", "a requested scrub does not pause for clients") \
    X(BANDWIDTH_FREE, "bandwidth-free", "unit/throttle", "background work ignores the bandwidth limit") \
    X(EMPTY_UNASKED, "empty-unasked", "script/transfer_unfinished", "a member that holds no partition is never a source") \
    X(OWNERS_EXCLUDE, "owners-exclude", "script/transfer_mutual", "a new owner that waits for another serves no exchange") \
    X(TRANSFER_KEPT, "transfer-kept", "script/transfer_forgotten", "a finished transfer outlasts the loss of ownership") \
    X(HORIZONS_COMPARED, "horizons-compared", "script/exchange_horizons", "contexts with different pruning horizons prove a loss") \
    X(VANISHED_OFFERED, "vanished-offered", "script/exchange_vanished_here", "the absence of a record that was just lost is offered unverified") \
    X(DROP_UNNOTICED, "drop-unnoticed", "script/exchange_dropped", "an exchange continues after its partition was dropped") \
    X(DAMAGE_UNTOLD, "damage-untold", "script/exchange_damaged_meanwhile", "an offer's outcome is sent after corruption was found") \
    X(COPY_UNSPENT, "copy-unspent", "script/exchange_copies_spent", "reset shares in copied records stay until a scrub") \
    X(SIGNED_SEEN, "signed-seen", "script/put_before_holding", "a plain write replaces own dots whose writes this node has not seen") \
    X(SELF_FALLBACK, "self-fallback", "script/put_own_copy_once", "a node that has voted is also a fallback node") \
    X(LATE_VALUE_DROPPED, "late-value-dropped", "script/get_keeps_late", "a get ignores the late value of a replica that it has left out") \
    X(BATCH_CONTEXT, "batch-context", "script/get_batch_late", "a late batch returns this node's context as that of the quorum") \
    X(REMOTE_AWAITED, "remote-awaited", "script/get_local_fallback_late", "a local read waits for a remote owner although it has its quorum") \
    X(INCREMENT_WAITS, "increment-waits", "unit/transaction", "a peer's increment waits for a lock until its outcome is unknown") \
    X(TOKEN_LOCKED, "token-locked", "script/lock_token", "a request for an idempotency token waits for a lock") \
    X(FAILED_EXTENDED, "failed-extended", "script/transaction_abandoned", "the lock request of a failed transaction outlasts its timeout") \
    X(STRICT_LEAVES, "strict-leaves", "unit/bounded", "a strict read leaves out a replica whose value is late") \
    X(SOURCE_TIMER, "source-timer", "unit/bounded", "an answered bounded read never times out") \
    X(FIRST_ACTOR_AWAITED, "first-actor-awaited", "script/sweep_each_actor", "a leftover context waits only for its first actor") \
    X(CONTEXT_REPEATED, "context-repeated", "unit/large_faults", "the elements of a paged key keep dots that its context has") \
    X(LOCKED_GET_NEEDS_HEDGE, "locked-get-needs-hedge", "unit/lost_message", "a get under a lock is repeated only with a hedge") \
    X(LOAD_NEEDS_HEDGE, "load-needs-hedge", "unit/lost_message", "every repetition of a read under a lock needs a hedge") \
    X(BUSY_OWNER_TIMED, "busy-owner-timed", "script/lock_owner_works", "a command times out behind a lock whose owner works on the key") \
    X(SWEPT_UNINDEXED, "swept-unindexed", "script/sweep_after_reset", "a sweep stores a new context without an index row") \
    X(PAGES_GAP, "pages-gap", "unit/large_faults", "pages that are a whole key lack the own dots behind a gap") \
    X(HEAD_AFTER_CORRUPTION, "head-after-corruption", "unit/large_faults", "repair merges the head of a paged key whose pages were discarded") \
    X(HEAD_UNVERIFIED, "head-unverified", "unit/large_faults", "repair merges the head of a paged key whose pages were silently lost") \
    X(SUMMARY_IGNORED, "summary-ignored", "unit/recount", "a step of a large read ignores a replica that has more") \
    X(SHARE_UNLIMITED, "share-unlimited", "unit/scheduler", "a connection may spend at any rate") \
    X(WINDOW_UNLIMITED, "window-unlimited", "unit/scheduler", "a connection may have any cost in flight") \
    X(WINDOWS_ADD_UP, "windows-add-up", "unit/scheduler", "each of many heavy connections has a whole window") \
    X(DELAYED_IS_HEAVY, "delayed-is-heavy", "unit/scheduler", "a delay makes ordinary connections count as heavy") \
    X(LOCK_WAITS_TIMED, "lock-waits-timed", "unit/scheduler", "all requests that wait for one lock add to the delay") \
    X(ALL_DIVIDE, "all-divide", "unit/scheduler", "many heavy connections also shrink the share of the others") \
    X(BUSY_IS_HEAVY, "busy-is-heavy", "unit/scheduler", "a delayed connection counts as heavy beside much heavier ones") \
    X(NEVER_DEMOTED, "never-demoted", "unit/health", "a slow member keeps its roles") \
    X(DISTANCE_DEMOTES, "distance-demotes", "unit/health", "a distant peer counts as slow") \
    X(HEALTH_ABSOLUTE, "health-absolute", "unit/health", "members are demoted although all are equally slow") \
    X(PAUSE_DEMOTES, "pause-demotes", "unit/health", "a single pause demotes a member") \
    X(BUSY_IS_SILENT, "busy-is-silent", "unit/health", "a late peer becomes silent although all peers are late") \
    X(PAUSE_IS_LOAD, "pause-is-load", "unit/health", "the pause of one peer delays the failover from another") \
    X(HEALTH_FLAPS, "health-flaps", "unit/health", "a demoted member returns with its first punctual answer") \
    X(NEVER_OVERDUE, "never-overdue", "unit/health", "claims wait for a rival whose link is far behind") \
    X(BACKLOG_UNBOUNDED, "backlog-unbounded", "unit/health", "every write is queued for a peer whose link is far behind") \
    X(STORE_UNPROBED, "store-unprobed", "unit/health", "a store that gets no reads counts as recovered") \
    X(SLOW_CHOSEN, "slow-chosen", "unit/health", "commands go to a demoted coordinator") \
    X(SLOW_CLAIMS, "slow-claims", "unit/health", "a demoted node coordinates for its own clients") \
    X(NEVER_STAGED, "never-staged", "unit/transfer", "all copies wait in memory for the clock join") \
    X(STAGED_SHOWN, "staged-shown", "unit/transfer", "a staged copy counts as a record without its context") \
    X(STAGED_UNUSED, "staged-unused", "unit/transfer", "each write of a staged copy postpones the clock join") \
    X(REPLACED_UNOFFERED, "replaced-unoffered", "unit/transfer", "a key is not offered after a write has replaced its staged copy") \
    X(NEVER_TRIMMED, "never-trimmed", "unit/transfer", "a watch keeps a note of every write") \
    X(TRIM_UNSEEN, "trim-unseen", "unit/transfer", "a watch drops the note of a write that the peer lacks") \
    X(TRIM_LATE, "trim-late", "unit/transfer", "a watch drops the note of a value that the peer has removed") \
    X(REWRITTEN_UNVERIFIED, "rewritten-unverified", "script/exchange_rewritten_here", "a record that was lost and written again is offered unverified") \
    X(PAGES_EXPOSED, "pages-exposed", "unit/transfer", "each repaired page of a key is stored at once") \
    X(ORPHAN_CLAIMS, "orphan-claims", "unit/claim", "a command keeps its claim after its sender has failed") \
    X(STUCK_RUNS, "stuck-runs", "unit/claim", "a stuck command runs after its key was handed over") \
    X(SLOW_DECLINES, "slow-declines", "unit/health", "a demoted rival declines the claims of healthy nodes") \
    X(BOTH_GRANTED, "both-granted", "unit/health", "two nodes without a link both get a third one's grant") \
    X(NEVER_INSISTS, "never-insists", "unit/health", "a command whose claims were all declined runs without a claim") \
    X(OVERDUE_KEEPS_CLAIMS, "overdue-keeps-claims", "unit/health", "an overdue node keeps the partitions that it has claimed") \
    X(OVERDUE_KEEPS_LOCKS, "overdue-keeps-locks", "unit/health", "writers wait for the locks of an overdue node") \
    X(STUCK_AT_DEMOTED, "stuck-at-demoted", "unit/health", "a command fails after it has timed out in the queue of a demoted node") \
    X(SCAN_UNHEDGED, "scan-unhedged", "unit/health", "a scan waits for a holder that does not answer") \
    X(COUNT_UNHEDGED, "count-unhedged", "unit/health", "a count waits for a holder that does not answer") \
    X(FLUSH_AWAITS_SLOW, "flush-awaits-slow", "unit/health", "a flush waits for a slow member that its quorum does not need") \
    X(DUMP_AWAITS_SLOW, "dump-awaits-slow", "unit/health", "a backup reads every page from a slow holder too") \
    X(SHARES_ADD_UP, "shares-add-up", "unit/scheduler", "each of many heavy connections has a whole share") \
    X(READS_UNCOUNTED, "reads-uncounted", "unit/scheduler", "the size of a reply costs nothing") \
    X(NEVER_QUIET, "never-quiet", "unit/scheduler", "a heavy client is slowed although nobody needs protection") \
    X(QUIET_LOCALLY, "quiet-locally", "unit/scheduler", "a node ignores the light connections of its peers") \
    X(DEBT_KEPT, "debt-kept", "unit/scheduler", "a connection waits until its whole debt is paid") \
    X(DISTANCE_IGNORED, "distance-ignored", "unit/scheduler", "a further round trip counts as queueing delay") \
    X(FLIGHT_UNLIMITED, "flight-unlimited", "unit/scheduler", "an overloaded node starts every request at once") \
    X(OLDEST_FIRST, "oldest-first", "unit/scheduler", "an overloaded node starts the oldest request first") \
    X(OVERDUE_STARVE, "overdue-starve", "unit/scheduler", "overdue requests get only the unused starts") \
    X(ABORT_OVERTAKES, "abort-overtakes", "unit/scheduler", "an abort overtakes an overdue request") \
    X(PIPELINE_REFUSED, "pipeline-refused", "unit/scheduler", "a pipelined request is refused for its wait") \
    X(UNCOMPARED, "uncompared", "sim/crowd", "two members who know different things do not find out what") \
    X(UNREFUTED, "unrefuted", "sim/crowd", "a member that is called down does not say that it is alive") \
    X(DOWN_UNCALLED, "down-uncalled", "sim/crowd", "nobody ever calls a member that is down") \
    X(FORGET_A_BAN, "forget-a-ban", "sim/crowd", "who is restarted forgets which stores were removed") \
    X(OWN_CLOCK, "own-clock", "model/clocks sim/clock-jump", "every node goes by its own machine's clock") \
    X(HEARD_LAST, "heard-last", "model/clocks sim/clock-jump", "of other machines only the one heard last votes on the time") \
    X(MIDDLE_LOW, "middle-low", "model/clocks sim/clock-jump", "of two middle clocks the earlier counts") \
    X(JUMP_AT_ONCE, "jump-at-once", "model/clocks", "a lone machine's jump is followed at once") \
    X(OWN_START, "own-start", "model/clocks sim/clock-jump", "a node that starts goes by its own machine's clock") \
    X(STRICT_READS_ORDINARY, "strict-reads-ordinary", "unit/strict_faults sim/strict", "a read of a strict key is an ordinary quorum read") \
    X(STRICT_PROMISE_BROKEN, "strict-promise-broken", "unit/strict_faults sim/strict", "a voter accepts a ballot below its promise") \
    X(STRICT_OLDER_ACCEPTED, "strict-older-accepted", "unit/strict_faults", "a voter replaces its state with an older one") \
    X(STRICT_VOTE_UNSYNCED, "strict-vote-unsynced", "unit/strict_faults sim/strict", "a voter answers before its row is synced") \
    X(STRICT_ID_REUSED, "strict-id-reused", "unit/strict_faults", "a new voter row has the id of the lost one") \
    X(STRICT_OLD_COPY_VOTES, "strict-old-copy-votes", "unit/strict_faults", "an old copy of a store keeps its votes") \
    X(STRICT_MINORITY, "strict-minority", "unit/strict_faults sim/strict", "one vote counts as a majority") \
    X(STRICT_FIRST_ADOPTED, "strict-first-adopted", "unit/strict_faults sim/strict", "a candidate adopts the first state, not the highest") \
    X(STRICT_ADOPTED_UNCHOSEN, "strict-adopted-unchosen", "unit/strict_faults", "adopted writes are sent before they are chosen again") \
    X(STRICT_PENDING_DROPPED, "strict-pending-dropped", "unit/strict_faults sim/strict", "a new coordinator drops the pending writes") \
    X(STRICT_APPLIED_EARLY, "strict-applied-early", "unit/strict_faults sim/strict", "a write reaches replicas before it is chosen") \
    X(STRICT_KEY_UNHELD, "strict-key-unheld", "unit/strict sim/strict", "a command runs before the earlier write of its key is applied") \
    X(STRICT_PROPOSAL_REPEATED, "strict-proposal-repeated", "unit/strict_faults sim/strict", "a command runs again after its proposal has failed") \
    X(STRICT_SETTLED_EARLY, "strict-settled-early", "unit/strict_faults sim/strict", "a write stops being pending before a majority has it") \
    X(STRICT_REPLY_UNSETTLED, "strict-reply-unsettled", "unit/strict_faults", "a reply does not wait until its write is settled") \
    X(STRICT_READS_BEHIND, "strict-reads-behind", "unit/strict_faults sim/strict", "a coordinator reads a replica that lacks writes") \
    X(STRICT_HORIZON_IGNORED, "strict-horizon-ignored", "unit/strict", "a coordinator lacks the horizon of the patterns") \
    X(STRICT_READ_UNCONFIRMED, "strict-read-unconfirmed", "unit/strict_faults", "a reply without a write waits for no round") \
    X(STRICT_LOCK_OUTLIVES, "strict-lock-outlives", "unit/strict_faults", "a lock outlasts its term") \
    X(STRICT_PARTS_SEPARATE, "strict-parts-separate", "unit/strict", "the keys of a commit are proposed separately") \
    X(STRICT_EXPIRY_UNWRITTEN, "strict-expiry-unwritten", "unit/strict sim/strict", "an expired strict key is hidden without a write") \
    X(STRICT_EXPIRES_EARLY, "strict-expires-early", "unit/strict", "a transaction hides a strict key by its own clock") \
    X(STRICT_FLUSH_UNLISTED, "strict-flush-unlisted", "unit/strict sim/strict", "a flush deletes no strict key by a command") \
    X(STRICT_FLUSH_COVERS, "strict-flush-covers", "unit/strict sim/strict", "a flush watermark contains strict dots") \
    X(STRICT_FLUSH_LATE, "strict-flush-late", "unit/strict", "a flush that began before a pattern applies to its keys") \
    X(STRICT_VOTERS_JUMP, "strict-voters-jump", "unit/strict_faults", "the voters change in one proposal") \
    X(STRICT_VOTER_LEAVES, "strict-voter-leaves", "unit/strict_faults", "a voter leaves before it is replaced") \
    X(STRICT_FOUNDED_BY_FEW, "strict-founded-by-few", "unit/strict_faults sim/strict", "a state is created without the promises of all members") \
    X(STRICT_CLOSED_WRITTEN, "strict-closed-written", "unit/strict", "a closed key takes ordinary writes") \
    X(STRICT_CLOSED_BY_ONE, "strict-closed-by-one", "unit/strict", "a pattern becomes strict before all members have closed it") \
    X(STRICT_ID_OUTDATED, "strict-id-outdated", "unit/strict_faults", "new voters are named by promises of an earlier ring") \
    X(STRICT_ACTOR_FORGOTTEN, "strict-actor-forgotten", "unit/strict", "the cutoff ignores the earlier actors of a node") \
    X(STRICT_FLOOR_KEPT, "strict-floor-kept", "unit/strict", "keys become strict although their owners lack a watermark") \
    X(STRICT_CONTEXT_IGNORED, "strict-context-ignored", "unit/strict", "a put replaces a strict value that its context misses") \
    X(STRICT_WIDE_HURRIED, "strict-wide-hurried", "unit/strict_faults", "a term gives slow replicas no further time") \
    X(STRICT_LIMIT_LATE, "strict-limit-late", "unit/strict", "only the coordinator checks the size of a strict commit") \
    X(STRICT_GROUP_UNEXPIRED, "strict-group-unexpired", "unit/strict", "a group shows a strict key to units that began after its expiry") \
    X(STRICT_GAPS_UNCHOSEN, "strict-gaps-unchosen", "unit/strict_faults", "a restart closes the gaps before its state is chosen") \
    X(STRICT_QUEUE_COUNTED, "strict-queue-counted", "unit/strict_faults", "the wait for a key counts as a search for the coordinator") \
    X(STRICT_EXCHANGE_WAITS, "strict-exchange-waits", "unit/strict_faults", "survivors wait for an exchange with a silent node") \
    X(STRICT_RESTART_FORGOTTEN, "strict-restart-forgotten", "unit/strict_faults", "only its first coordinator can finish a restart") \
    X(STRICT_UNANNOUNCED, "strict-unannounced", "unit/strict_faults sim/strict", "a candidate does not wait for the coordinator") \
    X(STRICT_ANY_DEPOSED, "strict-any-deposed", "unit/strict_faults", "a sender that avoids one voter deposes another") \
    X(STRICT_LOCKS_AWAITED, "strict-locks-awaited", "unit/strict_faults", "a transaction waits for an election that waits for its lock") \
    X(STRICT_DUEL, "strict-duel", "unit/strict_faults", "a candidate deposes a coordinator that another voter reaches") \
    X(STRICT_DOUBT_IGNORED, "strict-doubt-ignored", "unit/strict_faults", "a coordinator proposes after a pause without a confirmation") \
    X(STRICT_RESTARTS_UNASKED, "strict-restarts-unasked", "unit/strict_faults sim/strict", "a refusing partition restarts without the operator") \
    X(STRICT_NUMBERS_REUSED, "strict-numbers-reused", "unit/strict_faults", "a restarted partition reuses the numbers of lost writes")
// clang-format on

enum gr_canary {
#define X(symbol, name, tests, text) GR_CANARY_##symbol,
    GR_CANARIES(X)
#undef X
        GR_CANARY_COUNT
};

// True: the rule holds. It can be left out only in programs that are there to notice
// (GR_CANARIES_FLY, set by meson.build); in a release there is no such branch.
#ifdef GR_CANARIES_FLY
#define GR_RULE_OF(canary, RULE) ((canary) != GR_CANARY_##RULE)
#else
#define GR_RULE_OF(canary, RULE) ((void)(canary), true)
#endif
#define GR_RULE(of, RULE) GR_RULE_OF((of)->config.canary, RULE)

const char *gr_canary_name(enum gr_canary canary);
const char *gr_canary_text(enum gr_canary canary);

#endif
