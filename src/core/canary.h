// The mutations ("canaries") of the core. Each disables a rule, to prove that an oracle of the
// simulator or a model replay detects the defect (docs/internals/testing.md).
#ifndef GR_CORE_CANARY_H
#define GR_CORE_CANARY_H

// A release is always GR_CANARY_NONE. Each row has a symbol, a name, the tests that must detect the
// mutation, and its effect. One test is of sim/ or model/. They are separated by spaces:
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
    X(UNWITNESSED, "unwitnessed", "script/exchange_unverified sim/lost-record", "a repair takes away on the word of a replica that has not looked") \
    X(GIVEN_FORGOTTEN, "given-forgotten", "script/draw sim/loss", "who draws dots for others does not know what those writes replace") \
    X(LEAF_WITHOUT_CONTEXT, "leaf-without-context", "script/exchange_marker sim/keys", "leaf hashes leave out left-over context") \
    X(LEAF_WITHOUT_END, "leaf-without-end", "script/exchange_touched sim/keys", "leaf hashes leave out when a touched value ends") \
    X(THIN_TOUCH, "thin-touch", "script/update_touch sim/keys", "a touch says nothing of what its value had replaced") \
    X(SHARES_TAKEN, "shares-taken", "script/count_own sim/keys", "who replaces a counter takes away what others are counting") \
    X(THIN_WRITE, "thin-write", "model/types", "a write to a name says only which dots it replaced") \
    X(REMOVE_WINS, "remove-wins", "unit/types sim/keys", "a member that is there is not written again") \
    X(HIDDEN_STAY, "hidden-stay", "unit/types sim/keys", "a write leaves the hidden types that it has seen") \
    X(FOLD_AT_ONCE, "fold-at-once", "model/types", "old shares are emptied before the horizon stands for them") \
    X(FOLD_KILLS, "fold-kills", "model/types", "a share goes with the write that empties it") \
    X(FOLD_UNMET, "fold-unmet", "model/types", "an emptied share goes with the next increment") \
    X(NEVER_FOLDED, "never-folded", "model/types", "the shares of earlier runs stay") \
    X(KEPT_SHARE, "kept-share", "script/count_scrubbed sim/keys", "nobody takes away a share that was seen whole") \
    X(TICKET_AGAIN, "ticket-again", "unit/tokens sim/keys", "an increment ignores the record of its token") \
    X(ONE_BOOK, "one-book", "unit/flush sim/keys", "a flush goes by what its own node has") \
    X(FLOOR_UNSWEPT, "floor-unswept", "unit/flush sim/keys", "what is below a floor stays on the disk") \
    X(ANY_COORDINATOR, "any-coordinator", "script/command_routed sim/transactions", "every owner executes the commands that it receives") \
    X(COMMAND_RESENT, "command-resent", "script/command_sent_once sim/transactions", "a command that may have run is sent to the next owner") \
    X(COMMAND_UNREAD, "command-unread", "script/command_carried sim/transactions", "a coordinator decides on its own replica alone") \
    X(OWN_REPLICA_IGNORED, "own-replica-ignored", "script/command_executed sim/transactions", "a coordinator decides on its quorum read alone") \
    X(FALLBACK_EARLY, "fallback-early", "script/fallback_late sim/transactions", "a fallback node replaces an owner that is merely slow") \
    X(REPLY_EARLY, "reply-early", "script/command_executed sim/transactions", "a reply does not wait for the earlier writes of its key") \
    X(TTL_DELETED, "ttl-deleted", "script/command_counter sim/transactions", "an increment that survives a DEL loses the counter's TTL") \
    X(OWNERLESS_STALE, "ownerless-stale", "script/command_ownerless sim/transactions", "a node without owners continues a share that it has read") \
    X(OWNERLESS_FORGETS, "ownerless-forgets", "script/command_ownerless sim/transactions", "every increment without an owner opens a share") \
    X(SET_MISSES, "set-misses", "unit/plain_order sim/transactions", "a plain SET that bypasses its coordinator does not read first") \
    X(TERM_UNFOLLOWED, "term-unfollowed", "unit/plain_order sim/transactions", "any owner orders plain requests, whoever has the term") \
    X(DOT_UNRESERVED, "dot-unreserved", "unit/plain_order sim/transactions", "a dot does not reserve its key") \
    X(READ_UNLOCKED, "read-unlocked", "unit/plain_order sim/transactions", "a read does not wait for a lock or an agreed write") \
    X(RUN_SHARES_KEYS, "run-shares-keys", "unit/plain_order sim/transactions", "the dots of a run do not exclude other dots") \
    X(RUN_SENT_EARLY, "run-sent-early", "unit/plain_order sim/transactions", "each write of a run is sent when its own dot arrives") \
    X(WATCH_FORGETS, "watch-forgets", "unit/plain_order sim/transactions", "WATCH misses changes that cancel out") \
    X(LOCK_IGNORED, "lock-ignored", "script/lock_writers sim/transactions", "commands do not wait for a transaction's lock") \
    X(WRITE_UNLOCKED, "write-unlocked", "unit/plain_order sim/transactions", "plain writes and share cleanup do not wait for a lock") \
    X(COMMIT_EACH, "commit-each", "script/transaction_two_keys sim/transactions", "a transaction writes a key after every command") \
    X(OWNER_UNAWAITED, "owner-unawaited", "script/put_awaits_owner sim/transactions", "a hint completes W while a second owner is about to answer") \
    X(STEP_FAILS_ALONE, "step-fails-alone", "sim/transactions", "a transaction commits although one of its steps was refused") \
    X(MANY_TIMES, "many-times", "script/transaction_two_keys sim/transactions", "each command of a transaction reads the clock") \
    X(ALWAYS_WAIT, "always-wait", "script/lock_wait_die sim/transactions", "a transaction with locks waits for an older one") \
    X(WAITERS_IGNORED, "waiters-ignored", "script/lock_wait_die sim/transactions", "a transaction with locks waits behind an older waiter") \
    X(GROUP_INTERLEAVES, "group-interleaves", "unit/group sim/transactions", "the transactions of a group run at the same time") \
    X(GROUP_KEEPS_ABORTED, "group-keeps-aborted", "sim/transactions", "a group commits the changes of an aborted attempt") \
    X(LOCK_KEPT, "lock-kept", "script/lock_lost sim/transactions", "a lock outlives its holder") \
    X(LOST_LOCK_USED, "lost-lock-used", "script/lock_lost sim/transactions", "a transaction commits a key whose lock it has lost") \
    X(RESTART_WRITTEN, "restart-written", "script/transaction_partial sim/transactions", "a transaction restarts after it has written a key") \
    X(SOURCE_FIRST, "source-first", "script/transaction_partial sim/transactions", "the source of a move is written with its destination") \
    X(UNCLAIMED, "unclaimed", "unit/claim sim/transactions", "a new coordinator does not wait for the previous one") \
    X(DRAIN_UNTOLD, "drain-untold", "script/command_drain sim/transactions", "a draining node does not wait until its peers know") \
    X(REAP_SILENT, "reap-silent", "script/expiry sim/keys", "a due value goes without a dot that says so") \
    X(SUM_IGNORED, "sum-ignored", "script/exchange_refused sim/keys", "a store that is not what was written is believed") \
    X(LOSS_BELIEVED, "loss-believed", "script/exchange_served sim/keys", "an absence is believed from one that has seen no more") \
    X(DAMAGE_CLOCK_KEPT, "damage-clock-kept", "script/damage_heals sim/keys", "a partition that lost a record keeps its clock") \
    X(DAMAGE_ONE_PEER, "damage-one-peer", "script/damage_heals sim/keys", "one peer's state makes a damaged partition whole") \
    X(DAMAGE_VOTES, "damage-votes", "script/damage_heals sim/keys", "a damaged partition votes in gets") \
    X(PASS_SKIPPED, "pass-skipped", "script/exchange_refused sim/keys", "a partition is exchanged before its first scrub") \
    X(CLOCK_SALVAGED, "clock-salvaged", "sim/keys", "a salvaged store keeps the clock of records that it lost") \
    X(EARLY_DURABLE, "early-durable", "script/durability_interval sim/keys", "an acknowledgement before the sync says durable") \
    X(NOBODY_SYNCS, "nobody-syncs", "script/durability_buffered sim/keys", "no replica syncs first although the mode is buffered") \
    X(LATE_REQUEST, "late-request", "script/late sim/overload", "a request is begun however long it has waited") \
    X(BACKGROUND_FREE, "background-free", "script/hint_waits sim/overload", "background work does not ask the throttle") \
    X(RELAY_ACKS_FOR_ALL, "relay-acks-for-all", "script/put_relayed sim/site-cut", "who passes a write on acknowledges for those it passes it on to") \
    X(HEDGE_UNBOUNDED, "hedge-unbounded", "script/put_hedges_few sim/overload", "whoever is late is asked otherwise, however many are") \
    X(REMOTE_UNASKED, "remote-unasked", "script/get_local_fallback_late sim/site-cut", "a local read never asks an owner at another site") \
    X(AWAY_COUNTS, "away-counts", "script/put_sites sim/site-cut", "one who stands in at another site counts toward a quorum of the site") \
    X(SERVE_EARLY, "serve-early", "script/transfer sim/members", "an owner shows a partition before it holds it") \
    X(WRITE_NEW_ONLY, "write-new-only", "script/transfer_votes sim/members", "who holds a partition until its owner does gets no writes") \
    X(TWO_SOURCES, "two-sources", "script/transfer sim/members", "a transfer goes on with another source") \
    X(FOUND_GIVEN, "found-given", "script/transfer_given sim/members", "what others were given is taken for what was nobody's") \
    X(DROP_UNCOVERED, "drop-uncovered", "script/transfer_leave sim/members", "a former holder drops what nobody else may have") \
    X(COUNTER_FORGOTTEN, "counter-forgotten", "script/transfer_leave sim/members", "with a partition goes its counter of dots") \
    X(HINT_ASTRAY, "hint-astray", "script/transfer_hints sim/members", "a hint for one who is no owner any more is delivered to nobody") \
    X(HORIZON_ALONE, "horizon-alone", "script/horizon sim/keys", "an owner's horizon rises though it compared with nobody") \
    X(HORIZON_HINT_KEPT, "horizon-hint-kept", "script/horizon_hints sim/keys", "who keeps hints of actors that are over is done") \
    X(BATCH_BLIND, "batch-blind", "unit/get_batch sim/keys", "a peer confirms a batched read without comparing") \
    X(EXPIRY_ROW_DROPPED, "expiry-row-dropped", "unit/expiry_index sim/keys", "an early expiry row is deleted and not replaced") \
    X(SHORTER_TTL_UNINDEXED, "shorter-ttl-unindexed", "unit/expiry_index sim/keys", "a shortened TTL gets no expiry row") \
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
    X(ONE_HOST, "one-host", "unit/claim sim/keys", "two nodes of one host count as two copies") \
    X(UNCOMPARED, "uncompared", "sim/crowd", "two members who know different things do not find out what") \
    X(UNREFUTED, "unrefuted", "sim/crowd", "a member that is called down does not say that it is alive") \
    X(DOWN_UNCALLED, "down-uncalled", "sim/crowd", "nobody ever calls a member that is down") \
    X(FORGET_A_BAN, "forget-a-ban", "sim/crowd", "who is restarted forgets which stores were removed") \
    X(OWN_CLOCK, "own-clock", "model/clocks sim/clock-jump", "every node goes by its own machine's clock") \
    X(HEARD_LAST, "heard-last", "model/clocks sim/clock-jump", "of other machines only the one heard last votes on the time") \
    X(MIDDLE_LOW, "middle-low", "model/clocks sim/clock-jump", "of two middle clocks the earlier counts") \
    X(JUMP_AT_ONCE, "jump-at-once", "model/clocks", "a lone machine's jump is followed at once") \
    X(OWN_START, "own-start", "model/clocks sim/clock-jump", "a node that starts goes by its own machine's clock") \
    X(CONDITIONAL_MERGED, "conditional-merged", "unit/terms sim/conditional", "a conditional command is written like an addition") \
    X(STRICT_READS_ORDINARY, "strict-reads-ordinary", "unit/strict_faults sim/strict", "a read of a strict key is an ordinary quorum read") \
    X(STRICT_PROMISE_BROKEN, "strict-promise-broken", "unit/strict_faults sim/strict", "a voter accepts a ballot below its promise") \
    X(STRICT_VOTE_UNSYNCED, "strict-vote-unsynced", "unit/strict_faults sim/strict", "a voter answers before its row is synced") \
    X(STRICT_MINORITY, "strict-minority", "unit/strict_faults sim/strict", "one vote counts as a majority") \
    X(STRICT_FIRST_ADOPTED, "strict-first-adopted", "unit/strict_faults sim/strict", "a candidate adopts the first state, not the highest") \
    X(STRICT_PENDING_DROPPED, "strict-pending-dropped", "unit/strict_faults sim/strict", "a new coordinator drops the pending writes") \
    X(STRICT_APPLIED_EARLY, "strict-applied-early", "unit/strict_faults sim/strict", "a write reaches replicas before it is chosen") \
    X(COMMITS_SEPARATE, "commits-separate", "unit/atomic_commit sim/conditional", "each partition of a transaction commits on its own") \
    X(PREPARED_DROPPED, "prepared-dropped", "unit/atomic_commit sim/conditional", "a new coordinator drops the prepared writes") \
    X(STRICT_KEY_UNHELD, "strict-key-unheld", "unit/strict sim/strict", "a command runs before the earlier write of its key is applied") \
    X(STRICT_PROPOSAL_REPEATED, "strict-proposal-repeated", "unit/strict_faults sim/strict", "a command runs again after its proposal has failed") \
    X(STRICT_SETTLED_EARLY, "strict-settled-early", "unit/strict_faults sim/strict", "a write stops being pending before a majority has it") \
    X(STRICT_READS_BEHIND, "strict-reads-behind", "unit/strict_faults sim/strict", "a coordinator reads a replica that lacks writes") \
    X(STRICT_EXPIRY_UNWRITTEN, "strict-expiry-unwritten", "unit/strict sim/strict", "an expired strict key is hidden without a write") \
    X(STRICT_FLUSH_UNLISTED, "strict-flush-unlisted", "unit/strict sim/strict", "a flush deletes no strict key by a command") \
    X(STRICT_FLUSH_COVERS, "strict-flush-covers", "unit/strict sim/strict", "a flush watermark contains strict dots") \
    X(STRICT_FOUNDED_BY_FEW, "strict-founded-by-few", "unit/strict_faults sim/strict", "a state is created without the promises of all members") \
    X(STRICT_UNANNOUNCED, "strict-unannounced", "unit/strict_faults sim/strict", "a candidate does not wait for the coordinator") \
    X(STRICT_RESTARTS_UNASKED, "strict-restarts-unasked", "unit/strict_faults sim/strict", "a refusing partition restarts without the operator")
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
