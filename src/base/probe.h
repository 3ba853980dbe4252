// Named probes on rare branches: a simulator that never reaches one is not testing that branch.
//
// A probe is a number in this table and a counter that the host supplies; a release pays one
// increment. Add a line to the table, then write gr_probe(probes, GR_PROBE_NAME) on the branch.
#ifndef GR_BASE_PROBE_H
#define GR_BASE_PROBE_H

#include "base/base.h"

#define GR_PROBES(X)                                                                               \
    X(PUT_ASKED, "a put asked an owner for its dot")                                               \
    X(PUT_TIME_BEHIND, "an origin time was not above what it replaces and was fixed again")        \
    X(PUT_INDETERMINATE, "a put ended with some acknowledgements, but fewer than W")               \
    X(PUT_REJECTED, "a put was rejected before its first write or send")                           \
    X(PUT_LATE_ACK, "an acknowledgement came after the reply")                                     \
    X(PUT_SIBLING, "a put left siblings")                                                          \
    X(PUT_CACHED, "a put needed no read because the version header was cached")                    \
    X(GET_HEDGED, "a get asked one more replica because one was slow")                             \
    X(CALL_GOES_ON, "a call went on after its timeout, for who was asked answers others")          \
    X(GET_ASKED_AGAIN, "a get asked a replica again, for its values")                              \
    X(GET_REPAIRED, "a get repaired a replica that was behind")                                    \
    X(GET_READ_AGAIN, "a key changed while its read was under way")                                \
    X(GET_SIBLINGS, "a get answered with siblings")                                                \
    X(GET_FAILED, "a get ended with fewer than R answers")                                         \
    X(LATCH_WAITED, "a request waited for another of the same key")                                \
    X(CLAIM_REFUSED, "a new coordinator waited for the previous one")                              \
    X(CLAIM_DECLINED, "a better placed rival declined a claim")                                    \
    X(MEMBER_DEMOTED, "a slow member was demoted")                                                 \
    X(PUT_DEFERRED, "a write was held back from a backlogged peer")                                \
    X(COMMAND_FAILOVER, "a command went to another coordinator")                                   \
    X(COMMAND_CARRIED, "a command carried the state of its sender's replica")                      \
    X(DOT_WAITED, "a plain write waited at its coordinator")                                       \
    X(READ_WAITED, "a read waited at its coordinator")                                             \
    X(RESERVATION_EXPIRED, "a reserved key got no write")                                          \
    X(RUN_RETRACTED, "a run of plain writes gave its dots back")                                   \
    X(PUT_BYPASSED, "a plain write proceeded without a coordinator")                               \
    X(GET_BYPASSED, "a read proceeded without a coordinator")                                      \
    X(COMMAND_WITHOUT_TERM, "a merged command found no term")                                      \
    X(COMMAND_OWNERLESS, "a command was coordinated without an owner")                             \
    X(PEER_SILENT, "a peer left a ping unanswered")                                                \
    X(LATCH_FULL, "a key's queue was full")                                                        \
    X(RECORD_MARKER, "a deleted key stayed as a marker because its past has a gap")                \
    X(RECORD_GONE, "a deleted key left nothing")                                                   \
    X(RECORD_EXPIRED, "a due sibling was dropped from the store")                                  \
    X(RECORD_RESTRIPPED, "left-over context was stripped when the base moved")                     \
    X(CLOCK_GAP, "a clock row had a gap")                                                          \
    X(SCAN_ELEMENTS, "a scan page was read again with the elements")                               \
    X(TOUCH_UNKNOWN, "a replica lacked the value of a TTL update")                                 \
    X(WHOLE_STATE, "a paged key was repaired with a whole state")                                  \
    X(SCAN_MERGED, "a scan page was merged from several holders")                                  \
    X(READ_DAMAGED, "a record could not be read")                                                  \
    X(DAMAGE_HEALED, "a damaged partition was whole again")                                        \
    X(WALK_NOTED, "a write came while a page of a pass was read, and was not in it")               \
    X(WALK_SHOWN, "a write came while a page of a pass was read, and was in it")                   \
    X(DAMAGE_FOUND, "a store was not what was written")                                            \
    X(WITNESS, "a replica looked again at what it says is gone, before others lose it")            \
    X(UNVERIFIED_DISPUTED, "an unverified replica lacked a value that another replica had")        \
    X(SPACE_REFUSED, "a node below its disk reserve refused new data")                             \
    X(HEARSAY, "a state that nobody verified would have taken what came meanwhile")                \
    X(PROBE_EQUAL, "a peer's clocks were equal")                                                   \
    X(COVER_ALL, "a peer's clock caught up by itself")                                             \
    X(EXCHANGE_EQUAL, "an exchange found equal trees")                                             \
    X(EXCHANGE_LATE, "a value came late, which the peer of an exchange had seen")                  \
    X(EXCHANGE_JOINED, "an exchange ended with joined clocks")                                     \
    X(EXCHANGE_ABANDONED, "an exchange was abandoned")                                             \
    X(EXCHANGE_WRITTEN, "a key was written while its exchange was under way")                      \
    X(EXCHANGE_REFUSED, "an exchange was refused")                                                 \
    X(EXCHANGE_DISPUTED, "an absence was not taken from one that has seen no more")                \
    X(EXCHANGE_LOST, "a peer showed what this replica must have lost")                             \
    X(DOT_UNUSED, "a dot was drawn for a put that did not need it any more")                       \
    X(PUT_SIGNED, "a node that is no owner drew the dot of a put")                                 \
    X(PUT_SUBSTITUTE, "a put asked a node to stand in for an owner")                               \
    X(PUT_KEPT_TOO, "one who stands in was asked to keep a hint for another owner too")            \
    X(PUT_SPARE, "one who was not needed for its seat voted for another")                          \
    X(PUT_OWNER_AFTER_ALL, "an owner acknowledged after a node had stood in for it")               \
    X(PUT_RELAYED, "a put sent one copy to another site, to be passed on there")                   \
    X(PUT_RELAY_BYPASSED, "who was to be passed a write on was sent it after all")                 \
    X(RELAY_PASSED, "a replica passed a write on to another one of its site")                      \
    X(ALL_SPEAK, "a node learned that all members read the newest frames for good")                \
    X(RING_ADOPTED, "a node adopted a new ring")                                                   \
    X(RING_OF_OTHER_N, "a node adopted a ring of another N")                                       \
    X(OWNER_AGAIN,                                                                                 \
        "a node owned a partition again that it still had, and was given what it missed")          \
    X(TRANSFER_HELD, "an owner came to hold a partition")                                          \
    X(PAGES_COLLECTED, "the repaired pages of a key were stored as one write")                     \
    X(COPIES_STAGED, "copies were stored before the clock join")                                   \
    X(STAGED_HIDDEN, "a staged copy counted as no record")                                         \
    X(STAGED_USED, "a staged copy got the source's context")                                       \
    X(WATCH_TRIMMED, "a watch dropped notes")                                                      \
    X(EXCHANGE_COPIED, "records were written as a page of the peer's had them")                    \
    X(LEAVE_UNCOVERED, "a former holder had what an owner lacked, and gave it")                    \
    X(PARTITION_DROPPED, "a former holder let a partition go")                                     \
    X(PUT_NEWCOMER, "a put counted an owner that does not hold yet")                               \
    X(HINT_REROUTED, "a hint was owed to one who is no owner any more, and is owed to all owners") \
    X(LAG_PENDING, "a polled clock had writes that had not arrived")                               \
    X(LAG_FETCHED, "an exchange was requested for a polled clock")                                 \
    X(HORIZON_ROSE, "one number took the place of actors that are over")                           \
    X(GET_WHOLE, "the parts of a key would not do, and all of it was read")                        \
    X(SHARE_FOLDED, "a share of an earlier run was emptied")                                       \
    X(TICKET_COUNTED, "an increment came again, and its ticket was counted")                       \
    X(LAYOUT_CHANGED, "a collection was rewritten in another row layout")                          \
    X(INCREMENTS_COMBINED, "several increments of a key were executed as one")                     \
    X(FLOOR_CLEARED, "a row below a floor was cleared")                                            \
    X(FLOOR_COLLECTED, "a flush watermark was collected")                                          \
    X(HINT_OWN, "a node applied a hint that it kept of a partition of its own")                    \
    X(GET_STEADY, "a get was answered where nothing was wrong")                                    \
    X(GET_BATCHED, "a get was answered in a batch")                                                \
    X(GET_BATCH_LATE, "a batch of gets was late and continued as single gets")                     \
    X(GET_ALONE_HERE, "a bounded read was answered from this node's cache")                        \
    X(GET_ALONE, "a bounded read was answered by its source alone")                                \
    X(GET_NOT_ALONE, "a bounded read needed more replicas than its source")                        \
    X(GET_STALE, "a strict read could not keep its bound")                                         \
    X(EXPIRY_ROW_MOVED, "an early row of the expiry index was moved")                              \
    X(GET_DEGRADED, "an empty fallback node counted toward R")                                     \
    X(GET_SUBSTITUTE, "a get was answered by a node that keeps hints for the key")                 \
    X(HINT_DELIVERED, "a hint was delivered")                                                      \
    X(HINT_FAILED, "a hint could not be delivered and was kept")                                   \
    X(HINT_FULL, "a node would not stand in because it keeps too many hints")                      \
    X(PEER_OTHER_RUN, "a frame was meant for an earlier run and was dropped")                      \
    X(ACK_DURABLE_LATER,                                                                           \
        "an acknowledgement did not wait for the disk, and a durable one followed")                \
    X(PEER_TIME_AHEAD, "a peer's hybrid time was too far ahead and was not adopted")               \
    X(REQUEST_LATE, "a request had waited too long and was refused at once")                       \
    X(MESSAGE_LATE, "a peer's question came after its deadline and was dropped")                   \
    X(PAGE_STEP, "an operation on a paged key went on to its next step")                           \
    X(GENERATION_SWITCHED, "a paged key dropped its rows with one write")                          \
    X(GARBAGE_DELETED, "rows of an old generation were deleted")                                   \
    X(WRITE_PENDING, "a write was stored as pending, and applied in steps")                        \
    X(CLEAR_SCANNED, "the pages of a key were scanned before it was cleared")                      \
    X(CLEAR_IN_STEPS, "a key had too many exceptions for one write")                               \
    X(COMMAND_SOLO, "a single command ran as a transaction")                                       \
    X(COMMIT_RESOLVED, "a node resolved its commit after a failure")                               \
    X(PREPARED_RESOLVED, "a voter resolved prepared writes")                                       \
    X(PREPARED_PASSED, "a merged command passed a prepared write")                                 \
    X(VALUE_KEPT, "a commit omitted a value that its lock had kept")                               \
    X(SCAN_SAME, "a replica answered a scan with its checksum")                                    \
    X(RESTART_ALONE, "a transaction restarted to run alone")                                       \
    X(GROUP_JOINED, "a transaction joined a group")                                                \
    X(GROUP_CONFLICT, "a group released its locks to wait for another")                            \
    X(GROUP_PARTIAL, "the units of a group had different outcomes")                                \
    X(WRITE_FULL, "a transaction committed a key that had reached the write size")                 \
    X(RANKS_JUMPED, "a read passed counted blocks of a rank index")                                \
    X(WRITE_IN_PIECES, "a wide write was sent in pieces")                                          \
    X(PAGES_OFFERED, "an exchange compared the pages of a key")                                    \
    X(PAGES_DISCARDED, "rows of a large unreadable key were removed")                              \
    X(PARTS_DIVERGED, "the replicas of a paged key had each missed a write")                       \
    X(PAGE_RECOUNTED, "a page that differed between replicas was merged for a count")              \
    X(COORDINATOR_BEHIND, "a coordinator that was behind read a paged key again under its lock")   \
    X(SECTION_RESOLVED, "the names of a section were read in a second round")                      \
    X(BACKGROUND_WAITED, "a slice of background work waited for its turn")

enum gr_probe {
#define X(name, text) GR_PROBE_##name,
    GR_PROBES(X)
#undef X
        GR_PROBE_COUNT
};

struct gr_probes {
    uint64_t reached[GR_PROBE_COUNT];
};

// The phrase of a probe.
const char *gr_probe_text(enum gr_probe probe);

static inline void gr_probe(struct gr_probes *probes, enum gr_probe probe)
{
    probes->reached[probe]++;
}

#endif
