// The one table of errors: what can go wrong, whose fault it is, and how each face says so.
#ifndef GR_BASE_ERROR_H
#define GR_BASE_ERROR_H

#include "base/base.h"

// Zero is success. Values travel between nodes: append only, never renumber.
enum gr_err {
    GR_OK = 0,
    GR_ERR_NOT_FOUND = 1,      // no such thing; often an ordinary answer
    GR_ERR_INVALID = 2,        // the request is not well formed
    GR_ERR_LIMIT_BUCKET = 3,   // bucket name empty or over 255 B
    GR_ERR_LIMIT_KEY = 4,      // key empty or over 4 KiB
    GR_ERR_LIMIT_VALUE = 5,    // value over 8 MiB
    GR_ERR_LIMIT_SIBLINGS = 6, // the put would leave more than 100 siblings
    GR_ERR_LIMIT_CONTEXT = 7,  // context over 64 KiB
    GR_ERR_BAD_CONTEXT = 8,    // forged, cut, or of another key or cluster
    GR_ERR_BUSY = 9,           // a bounded queue or budget is full; nothing was done
    GR_ERR_QUORUM = 10,        // too few nodes are up to try; nothing was done
    GR_ERR_READ_QUORUM = 11,   // fewer than R replicas answered in time
    GR_ERR_WRITE_QUORUM = 12,  // fewer than W acknowledged in time; may still take effect
    GR_ERR_NOT_OWNER = 13,     // the node asked does not hold this partition
    GR_ERR_TIME_BEHIND = 14, // the write's origin time is not above what it replaces; fix it again
    GR_ERR_UNREACHABLE = 15, // no link to the node; the message certainly did not leave
    GR_ERR_TIMEOUT = 16,     // the deadline passed
    GR_ERR_LOADING = 17,     // the node is not ready to serve yet
    GR_ERR_WOULD_BLOCK = 18, // only the disk knows; ask again off the loop
    GR_ERR_IO = 19,          // the operating system refused a read, write or sync
    GR_ERR_NO_SPACE = 20,    // the disk is full
    GR_ERR_CORRUPT = 21,     // bytes on disk are not what was written
    GR_ERR_LOCKED = 22,      // another process has the data directory
    GR_ERR_FORMAT = 23,      // written by a newer program, or for another cluster
    GR_ERR_STALLED = 24,     // the storage engine asks for a pause; nothing was written
    GR_ERR_MALFORMED = 25,   // bytes from a peer, a client or a disk do not parse
    GR_ERR_REFUSED = 26,     // the handshake failed
    GR_ERR_HINTS_FULL = 27,  // this node keeps as many hints for others as it may
    GR_ERR_WRONG_TYPE = 28,  // the key holds something else than the command is for
    GR_ERR_NO_INTEGER = 29,  // what is there cannot be counted on
    GR_ERR_NO_FLOAT = 30,
    GR_ERR_OVERFLOW = 31, // the sum would be too large
    // 32 and 33 are reserved.
    GR_ERR_READ_FIRST = 34,     // an owner does not count on what it alone has
    GR_ERR_NO_TICKET = 35,      // the increment of an idempotency token may have been applied
    GR_ERR_OLD_TICKET = 36,     // nobody will ever know again
    GR_ERR_KEY_LOCKED = 37,     // a transaction held the key's lock until the deadline
    GR_ERR_RESTART = 38,        // the transaction lost a lock or a conflict; it wrote nothing
    GR_ERR_NO_REPLY = 39,       // the coordinator may have executed the command
    GR_ERR_PARTIAL_COMMIT = 40, // the transaction may have written some of its keys
    GR_ERR_STALE = 41,          // a read cannot be shown to be as recent as was asked for
    GR_ERR_PAGED = 42,          // the operation needs all of a key that is never read whole
    // 43 is reserved.
    GR_ERR_LIMIT_PAGED = 44,     // a collection over 1,200,000 elements or 256 MiB
    GR_ERR_PARTIAL_DELETE = 45,  // some elements of a large key were deleted
    GR_ERR_DIVERGED = 46,        // the replicas of a paged key differ too much, or keep changing
    GR_ERR_LIMIT_LIST = 47,      // a list, in release 0.5.0
    GR_ERR_LIMIT_READ = 48,      // the values that a read names
    GR_ERR_STRICT_QUORUM = 49,   // no majority of the key's owners; nothing was done
    GR_ERR_STRICT_UNKNOWN = 50,  // an agreed write takes effect once or never
    GR_ERR_STRICT_CLOSED = 51,   // the key is becoming strict, or ordinary again
    GR_ERR_STRICT_LOST = 52,     // the partition refuses until the operator accepts the loss
    GR_ERR_NOT_COORDINATOR = 53, // another node coordinates the partition
    GR_ERR_LIMIT_STRICT = 54,    // a strict commit over 2 MiB
    GR_ERR_STRICT_TICKET = 55,   // an idempotency token for a strict key, in peer protocol 8
    GR_ERR_STRICT_FLUSH = 56,    // a flush has deleted only some keys
    GR_ERR_STRICT_CHANGED = 57,  // a strict key has a value that the context does not cover
    GR_ERR_TIME_CORRECTED = 58,  // a write has used a time that a pause had outdated
    GR_ERR_NOT_HLL = 59,         // the string is no HyperLogLog
    GR_ERR_BAD_HLL = 60,         // it has the header of one, but corrupt registers
    GR_ERR_COUNT
};

enum gr_err_class {
    GR_CLASS_NONE,       // success, or an ordinary answer
    GR_CLASS_RETRY,      // try again: nothing was done
    GR_CLASS_CALLER,     // the caller's fault: retrying will not help
    GR_CLASS_UNKNOWN,    // may have happened
    GR_CLASS_OURS,       // this node's trouble
    GR_CLASS_CORRUPTION, // bytes are not what they were
};

// The first word of a RESP error (docs/errors.md).
enum gr_prefix {
    GR_PREFIX_IN_TEXT, // a permanent error whose text begins with its prefix
    GR_PREFIX_ERR,
    GR_PREFIX_TRYAGAIN,
    GR_PREFIX_LOADING,
    GR_PREFIX_BUSY,
    GR_PREFIX_NOTDONE,
    GR_PREFIX_STALE,
    GR_PREFIX_INCOMPLETE,
    GR_PREFIX_NOREPLICAS, // only a script can raise it
    GR_PREFIX_WRONGTYPE,
    GR_PREFIX_BADCONTEXT,
    GR_PREFIX_OOM,
    GR_PREFIX_NOAUTH,
    GR_PREFIX_WRONGPASS,
    GR_PREFIX_NOPERM,
    GR_PREFIX_INVALIDOBJ,
    GR_PREFIX_COUNT
};

// With the space that follows it; empty for GR_PREFIX_IN_TEXT.
const char *gr_prefix_text(enum gr_prefix prefix);

struct gr_err_info {
    enum gr_err_class class;
    const char *name; // "BUSY": stable, for programs and logs
    enum gr_prefix prefix;
    int http;         // status of the HTTP answer
    const char *text; // one sentence for people: what is wrong and what to do
};

// Never NULL; an unknown number is described as such.
const struct gr_err_info *gr_err_info(enum gr_err err);

#endif
