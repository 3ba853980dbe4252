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

enum gr_agreed_kind {
    GR_AGREED_QUORUM,   // a number of replicas, GR_QUORUM_LOCAL or GR_QUORUM_EACH
    GR_AGREED_OWNERS,   // a number of owners, up to the replication factor
    GR_AGREED_CHOICE,   // the position of a word among the row's choices
    GR_AGREED_INTEGER,  // a whole number
    GR_AGREED_SIZE,     // bytes; if the range includes 0, that value is written `off`
    GR_AGREED_DURATION, // milliseconds; likewise
};

enum gr_conditional { GR_CONDITIONAL_BEST_EFFORT, GR_CONDITIONAL_REFUSE, GR_CONDITIONAL_AVAILABLE };

enum gr_write_order { GR_WRITE_ORDER_KEY, GR_WRITE_ORDER_CONNECTION, GR_WRITE_ORDER_OVERLAP };

enum { GR_SYNC_INTERVAL_MS_DEFAULT = 100, GR_SYNC_INTERVAL_MS_MAX = 1000 };
enum { GR_DATABASES_DEFAULT = 16, GR_MAX_AGE_MS_MAX = 24 * 3600 * 1000 };

// The number of `full_error`. Data and peers of 0.5.0 can have a value for it, which is ignored.
enum { GR_AGREED_RETIRED = 16 };

// X(symbol, number, name, kind, allowed values, default, first protocol version, summary)
//
// Numbers are stored and sent, so they never change, and GR_AGREED_RETIRED is never used again. The
// allowed values are RANGE(least, most),
// OFF_OR(least, most) or CHOICES(words). The cluster file overrides the defaults of r, w, durability and
// sync_interval. A setting cannot be changed until all members use its protocol version.
#define GR_AGREED_TABLE(X)                                                                         \
    X(R, 1, "r", QUORUM, RANGE(1, GR_REPLICAS_MAX), 1, GR_SPOKEN_OLDEST, "Default read quorum")    \
    X(W, 2, "w", QUORUM, RANGE(1, GR_REPLICAS_MAX), 1, GR_SPOKEN_OLDEST, "Default write quorum")   \
    X(DURABILITY, 3, "durability", CHOICE, CHOICES("commit", "interval", "buffered"),              \
        GR_DURABILITY_COMMIT, GR_SPOKEN_OLDEST,                                                    \
        "Whether a write is synced to disk before it is acknowledged")                             \
    X(SYNC_INTERVAL, 4, "sync_interval", DURATION, RANGE(1, GR_SYNC_INTERVAL_MS_MAX),              \
        GR_SYNC_INTERVAL_MS_DEFAULT, GR_SPOKEN_OLDEST,                                             \
        "Time between syncs when durability is not commit")                                        \
    X(VALUE_MAX, 5, "value_max", SIZE, RANGE(1, GR_VALUE_BYTES_MAX), GR_VALUE_BYTES_MAX,           \
        GR_SPOKEN_OLDEST, "Maximum size of a value")                                               \
    X(SIBLINGS_MAX, 6, "siblings_max", INTEGER, RANGE(1, GR_SIBLINGS_MAX), GR_SIBLINGS_MAX,        \
        GR_SPOKEN_OLDEST, "Maximum number of siblings that a write may leave")                     \
    X(CONDITIONAL, 7, "conditional", CHOICE, CHOICES("best-effort", "refuse", "available"), 0,     \
        GR_SPOKEN_OLDEST, "Whether SET NX, WATCH and scripts are run or refused")                  \
    X(DATABASES, 8, "databases", INTEGER, RANGE(1, GR_DATABASES_MAX), GR_DATABASES_DEFAULT,        \
        GR_SPOKEN_OLDEST, "Number of databases available to SELECT")                               \
    X(WRITE_ORDER, 9, "write_order", CHOICE, CHOICES("key", "connection", "overlap"), 0,           \
        GR_SPOKEN_OLDEST, "Whether writes are ordered per key or per connection")                  \
    X(PW, 10, "pw", OWNERS, RANGE(0, GR_REPLICAS_MAX), 0, GR_SPOKEN_OLDEST,                        \
        "Number of owners that must acknowledge every write")                                      \
    X(MAX_AGE, 11, "max_age", DURATION, RANGE(0, GR_MAX_AGE_MS_MAX), 0, GR_SPOKEN_OLDEST,          \
        "Staleness that a bounded read accepts, or off")                                           \
    X(READS, 12, "reads", CHOICE, CHOICES("quorum", "bounded"), 0, GR_SPOKEN_OLDEST,               \
        "Whether all reads are bounded, or those after READONLY")                                  \
    X(BACKGROUND_BANDWIDTH, 13, "background_bandwidth", SIZE, OFF_OR(64 << 10, 2000 << 20), 0,     \
        GR_SPOKEN_OLDEST, "Bytes per second of background traffic per node, or off")               \
    X(PR, 14, "pr", OWNERS, RANGE(0, GR_REPLICAS_MAX), 0, GR_SPOKEN_OLDEST,                        \
        "Number of owners that must answer every read")                                            \
    X(HTTP_DIALECT, 15, "http_dialect", CHOICE, CHOICES("gramme", "riak"), 0, GR_SPOKEN_OLDEST,    \
        "Whether the HTTP port imitates Riak more closely")

#endif
