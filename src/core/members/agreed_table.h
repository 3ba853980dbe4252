// The table of cluster-wide settings.
//
// A new setting needs a row here, a section in docs/reference/configuration.md, and its use.
// Parsing, printing, validation, the default and the help follow from the row.
#ifndef GR_CORE_MEMBERS_AGREED_TABLE_H
#define GR_CORE_MEMBERS_AGREED_TABLE_H

#include "core/data/bucket.h"
#include "core/data/record.h"
#include "core/data/ring.h"
#include "core/data/spoken.h"

enum gr_conditional { GR_CONDITIONAL_BEST_EFFORT, GR_CONDITIONAL_REFUSE, GR_CONDITIONAL_AVAILABLE };

enum { GR_SYNC_INTERVAL_MS_MAX = 1000, GR_MAX_AGE_MS_MAX = 24 * 3600 * 1000 };

// The numbers of `write_order` and `full_error`. Data and peers of 0.5.0 can have values for them, which are ignored.
static inline bool gr_agreed_is_retired(unsigned number)
{
    return number == 9 || number == 16;
}

// The number of the entry which records that the operator has set N. It is encoded like `r`.
enum { GR_AGREED_CHOSEN_N = 0 };

// X(symbol, number, name, type, default, first protocol version, summary)
//
// Numbers are stored and sent, so they never change, and a retired one is never used again. The
// value of a choice is its position. wire/peer/agreed.c defines the types. A setting cannot be
// changed until all members use its protocol version.
#define GR_AGREED_TABLE(X)                                                                         \
    X(R, 1, "r", QUORUM, "", GR_SPOKEN_OLDEST, "Default read quorum")                              \
    X(W, 2, "w", QUORUM, "", GR_SPOKEN_OLDEST, "Default write quorum")                             \
    X(DURABILITY, 3, "durability", CHOICE("commit interval buffered"), "commit", GR_SPOKEN_OLDEST, \
        "Whether a write is synced to disk before it is acknowledged")                             \
    X(SYNC_INTERVAL, 4, "sync_interval", RANGE(DURATION, 1, GR_SYNC_INTERVAL_MS_MAX), "100ms",     \
        GR_SPOKEN_OLDEST, "Time between syncs when durability is not commit")                      \
    X(VALUE_MAX, 5, "value_max", RANGE(SIZE, 1, GR_VALUE_BYTES_MAX), "8mb", GR_SPOKEN_OLDEST,      \
        "Maximum size of a value")                                                                 \
    X(SIBLINGS_MAX, 6, "siblings_max", RANGE(INTEGER, 1, GR_SIBLINGS_MAX), "100",                  \
        GR_SPOKEN_OLDEST, "Maximum number of siblings that a write may leave")                     \
    X(CONDITIONAL, 7, "conditional", CHOICE("best-effort refuse available"), "best-effort",        \
        GR_SPOKEN_OLDEST, "Whether SET NX, WATCH and scripts are run or refused")                  \
    X(DATABASES, 8, "databases", RANGE(INTEGER, 1, GR_DATABASES_MAX), "16", GR_SPOKEN_OLDEST,      \
        "Number of databases available to SELECT")                                                 \
    X(PW, 10, "pw", OWNERS, "0", GR_SPOKEN_OLDEST,                                                 \
        "Number of owners that must acknowledge every write")                                      \
    X(MAX_AGE, 11, "max_age", OFF_OR(DURATION, 1, GR_MAX_AGE_MS_MAX), "off", GR_SPOKEN_OLDEST,     \
        "Staleness that a bounded read accepts, or off")                                           \
    X(READS, 12, "reads", CHOICE("quorum bounded"), "quorum", GR_SPOKEN_OLDEST,                    \
        "Whether all reads are bounded, or those after READONLY")                                  \
    X(BACKGROUND_BANDWIDTH, 13, "background_bandwidth", BANDWIDTH, "off", GR_SPOKEN_OLDEST,        \
        "Bytes per second of background traffic per node, or off")                                 \
    X(PR, 14, "pr", OWNERS, "0", GR_SPOKEN_OLDEST, "Number of owners that must answer every read") \
    X(HTTP_DIALECT, 15, "http_dialect", CHOICE("gramme riak"), "gramme", GR_SPOKEN_OLDEST,         \
        "Whether the HTTP port imitates Riak more closely")

#endif
