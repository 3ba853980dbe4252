// What the oracles checked and what they excused, counted for each operation.
//
// An oracle never skips a check for a whole run. It excuses one operation for a reason that
// docs/consistency.md states, and counts that here. A large batch of seeds fails if too few
// operations of a subject were checked.
#ifndef GR_SIM_VERDICTS_H
#define GR_SIM_VERDICTS_H

#include <stdint.h>

// Symbol, the least percentage that must be checked, and the operations that are counted.
#define SIM_SUBJECTS(X)                                                                            \
    X(STRING_WRITES, 90, "acknowledged writes of strings, checked for loss")                       \
    X(COLLECTION_WRITES, 90, "acknowledged writes of collection elements, checked for loss")       \
    X(COUNTER_WRITES, 80, "acknowledged writes of counters, checked for loss")                     \
    X(REMOVALS, 90, "acknowledged removals of elements and increments, checked for resurrection")  \
    X(LEDGER_WRITES, 90, "acknowledged increments among transactions, checked for loss")           \
    X(REPLIES, 90, "replies to commands without failures, checked for a serial order")             \
    X(SINGLE_WRITER, 90, "acknowledged operations of single writers, compared with one server")    \
    X(READS, 90, "reads with a reachable quorum, checked for success")                             \
    X(WRITES, 90, "writes with a reachable quorum, checked for success")

// Symbol and text. Those before SIM_FIRST_EXCUSE count as checked.
#define SIM_VERDICTS(X)                                                                            \
    X(CHECKED, "checked")                                                                          \
    X(CHECKED_UNTIL_REPLACED, "checked until a command or a flush removed it")                     \
    X(EXCUSED_CRASH, "excused: every node that had it crashed before a sync")                      \
    X(EXCUSED_DISK, "excused: its last copy was lost, rolled back or corrupt")                     \
    X(EXCUSED_UNDETECTED, "excused: a command relied on a replica with undetected corruption")     \
    X(EXCUSED_FLUSH, "excused: concurrent with a flush")                                           \
    X(EXCUSED_OVERWRITE, "excused: concurrent with an overwrite or an expiry")                     \
    X(EXCUSED_INDETERMINATE, "excused: it may or may not include an indeterminate write")          \
    X(EXCUSED_OVERLAP, "excused: its quorum did not overlap that of an earlier write")             \
    X(EXCUSED_UNSEEN, "excused: a plain SET did not see the write before it")                      \
    X(EXCUSED_COPY, "excused: an acknowledged copy was lost")                                      \
    X(EXCUSED_STRICT, "excused: a strict bound needs every owner, and one was missing")            \
    X(EXCUSED_OVERLOAD, "excused: an owner that it needed was overloaded")                         \
    X(EXCUSED_COORDINATOR, "excused: it was sent to a coordinator that was failing")               \
    X(EXCUSED_LOCKED, "excused: it waited for an earlier command that had met a fault")            \
    X(EXCUSED_REBALANCING, "excused: the ring or the holders of its partition were changing")

enum sim_subject {
#define X(symbol, percent_min, text) SIM_##symbol,
    SIM_SUBJECTS(X)
#undef X
        SIM_SUBJECT_COUNT
};

enum sim_verdict {
#define X(symbol, text) SIM_##symbol,
    SIM_VERDICTS(X)
#undef X
        SIM_VERDICT_COUNT,
    SIM_FIRST_EXCUSE = SIM_EXCUSED_CRASH,
};

struct sim_verdicts {
    uint64_t count[SIM_SUBJECT_COUNT][SIM_VERDICT_COUNT];
};

void sim_verdicts_add(struct sim_verdicts *total, const struct sim_verdicts *more);
// Prints each subject and its verdicts on stdout.
void sim_verdicts_print(const struct sim_verdicts *verdicts);
// True if enough operations of the subject were checked. Otherwise says so on stderr. A subject
// without any operation does not suffice.
bool sim_verdicts_suffice(const struct sim_verdicts *verdicts, enum sim_subject subject);

#endif
