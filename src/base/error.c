// The table behind error.h: one row per error, in the order of the enum.
#include "base/error.h"

static const struct gr_err_info table[GR_ERR_COUNT] = {
    [GR_OK] = {GR_CLASS_NONE, "OK", GR_PREFIX_ERR, 200, "success"},
    [GR_ERR_NOT_FOUND] = {GR_CLASS_NONE, "NOT_FOUND", GR_PREFIX_ERR, 404, "no such key"},
    [GR_ERR_INVALID] = {GR_CLASS_CALLER, "INVALID", GR_PREFIX_ERR, 400, "the request is invalid"},
    [GR_ERR_LIMIT_BUCKET] = {GR_CLASS_CALLER, "LIMIT_BUCKET", GR_PREFIX_ERR, 400,
        "bucket name length must be 1 to 255 bytes"},
    [GR_ERR_LIMIT_KEY] = {GR_CLASS_CALLER, "LIMIT_KEY", GR_PREFIX_ERR, 400,
        "key length must be 1 to 4096 bytes"},
    [GR_ERR_LIMIT_VALUE] = {GR_CLASS_CALLER, "LIMIT_VALUE", GR_PREFIX_ERR, 413,
        "value exceeds the limit of 8 MiB"},
    [GR_ERR_LIMIT_SIBLINGS] = {GR_CLASS_CALLER, "LIMIT_SIBLINGS", GR_PREFIX_ERR, 409,
        "the key has reached the limit of 100 siblings or 32 MiB of siblings; read the key, "
        "then write with the returned context"},
    [GR_ERR_LIMIT_CONTEXT] = {GR_CLASS_CALLER, "LIMIT_CONTEXT", GR_PREFIX_BADCONTEXT, 400,
        "context exceeds the limit of 64 KiB"},
    [GR_ERR_BAD_CONTEXT] = {GR_CLASS_CALLER, "BAD_CONTEXT", GR_PREFIX_BADCONTEXT, 400,
        "the context was not issued by this cluster for this key; read the key again"},
    [GR_ERR_BUSY] = {GR_CLASS_RETRY, "BUSY", GR_PREFIX_BUSY, 503,
        "the node is overloaded; nothing was done, try again"},
    [GR_ERR_QUORUM] = {GR_CLASS_RETRY, "QUORUM", GR_PREFIX_TRYAGAIN, 503,
        "too few nodes are up; nothing was done"},
    [GR_ERR_READ_QUORUM] = {GR_CLASS_RETRY, "READ_QUORUM", GR_PREFIX_TRYAGAIN, 503,
        "too few replicas answered in time"},
    [GR_ERR_WRITE_QUORUM] = {GR_CLASS_UNKNOWN, "WRITE_QUORUM", GR_PREFIX_INCOMPLETE, 503,
        "too few replicas acknowledged in time; the write may still take effect"},
    [GR_ERR_NOT_OWNER] = {GR_CLASS_RETRY, "NOT_OWNER", GR_PREFIX_TRYAGAIN, 503,
        "the node does not hold this partition"},
    [GR_ERR_TIME_BEHIND] = {GR_CLASS_RETRY, "TIME_BEHIND", GR_PREFIX_TRYAGAIN, 503,
        "the write's timestamp is not later than that of the value it replaces"},
    [GR_ERR_UNREACHABLE] = {GR_CLASS_RETRY, "UNREACHABLE", GR_PREFIX_TRYAGAIN, 503,
        "the node is unreachable"},
    [GR_ERR_TIMEOUT] = {GR_CLASS_UNKNOWN, "TIMEOUT", GR_PREFIX_TRYAGAIN, 503,
        "the request timed out before a reply arrived"},
    [GR_ERR_LOADING] = {GR_CLASS_RETRY, "LOADING", GR_PREFIX_LOADING, 503,
        "the node is not ready to serve requests yet"},
    [GR_ERR_WOULD_BLOCK] = {GR_CLASS_RETRY, "WOULD_BLOCK", GR_PREFIX_ERR, 503,
        "the operation needs a disk read and would block"},
    [GR_ERR_IO] = {GR_CLASS_OURS, "IO", GR_PREFIX_ERR, 500,
        "I/O error during a read, write or sync; see the node's log"},
    [GR_ERR_NO_SPACE] = {GR_CLASS_OURS, "NO_SPACE", GR_PREFIX_OOM, 507,
        "the disk is full; free disk space to resume writes (reads are still served)"},
    [GR_ERR_CORRUPT] = {GR_CLASS_CORRUPTION, "CORRUPT", GR_PREFIX_ERR, 500,
        "data on disk is corrupt"},
    [GR_ERR_LOCKED] = {GR_CLASS_OURS, "LOCKED", GR_PREFIX_ERR, 500,
        "the data directory is locked by another process; stop it or use another directory"},
    [GR_ERR_FORMAT] = {GR_CLASS_OURS, "FORMAT", GR_PREFIX_ERR, 500,
        "the data directory was written by a newer release or belongs to another cluster"},
    [GR_ERR_STALLED] = {GR_CLASS_RETRY, "STALLED", GR_PREFIX_BUSY, 503,
        "the storage engine has stalled writes; nothing was written, try again"},
    [GR_ERR_MALFORMED] = {GR_CLASS_CALLER, "MALFORMED", GR_PREFIX_ERR, 400,
        "the data is malformed"},
    [GR_ERR_HINTS_FULL] = {GR_CLASS_RETRY, "HINTS_FULL", GR_PREFIX_BUSY, 503,
        "the node's hinted handoff storage is full (hint_bytes_max)"},
    [GR_ERR_WRONG_TYPE] = {GR_CLASS_CALLER, "WRONG_TYPE", GR_PREFIX_WRONGTYPE, 409,
        "Operation against a key holding the wrong kind of value"},
    [GR_ERR_NO_INTEGER] = {GR_CLASS_CALLER, "NO_INTEGER", GR_PREFIX_ERR, 409,
        "value is not an integer or out of range"},
    [GR_ERR_NO_FLOAT] = {GR_CLASS_CALLER, "NO_FLOAT", GR_PREFIX_ERR, 409,
        "value is not a valid float"},
    [GR_ERR_OVERFLOW] = {GR_CLASS_CALLER, "OVERFLOW", GR_PREFIX_ERR, 409,
        "increment or decrement would overflow"},
    [GR_ERR_LIMIT_PAGED] = {GR_CLASS_CALLER, "LIMIT_PAGED", GR_PREFIX_OOM, 413,
        "a hash, set or sorted set is limited to 1,200,000 elements and 256 MiB; split it across "
        "several keys"},
    [GR_ERR_LIMIT_LIST] = {GR_CLASS_CALLER, "LIMIT_LIST", GR_PREFIX_OOM, 413,
        "a list is limited to 120,000 elements and 32 MiB; trim it, or use a sorted set"},
    [GR_ERR_LIMIT_READ] = {GR_CLASS_CALLER, "LIMIT_READ", GR_PREFIX_ERR, 413,
        "the values of these fields exceed 64 MiB, or the free part of memory_max; request fewer "
        "at a time"},
    [GR_ERR_PAGED] = {GR_CLASS_RETRY, "PAGED", GR_PREFIX_TRYAGAIN, 503,
        "a large collection under this key must be deleted first"},
    [GR_ERR_PARTIAL_DELETE] = {GR_CLASS_UNKNOWN, "PARTIAL_DELETE", GR_PREFIX_INCOMPLETE, 503,
        "the large collection under this key was deleted only in part, so repeat the command"},
    [GR_ERR_DIVERGED] = {GR_CLASS_RETRY, "DIVERGED", GR_PREFIX_TRYAGAIN, 503,
        "the replicas of this large collection differ and are being repaired; nothing was done"},
    [GR_ERR_READ_FIRST] = {GR_CLASS_RETRY, "READ_FIRST", GR_PREFIX_TRYAGAIN, 503,
        "the key's owner may have missed writes; nothing was done"},
    [GR_ERR_NO_TICKET] = {GR_CLASS_UNKNOWN, "NO_TICKET", GR_PREFIX_INCOMPLETE, 503,
        "this increment may have been applied; retry with the same idempotency token"},
    [GR_ERR_OLD_TICKET] = {GR_CLASS_CALLER, "OLD_TICKET", GR_PREFIX_ERR, 410,
        "the idempotency token has expired: its increment was applied once or not at all, "
        "and cannot be applied now"},
    [GR_ERR_KEY_LOCKED] = {GR_CLASS_RETRY, "KEY_LOCKED", GR_PREFIX_BUSY, 503,
        "the key is locked by a script, a MULTI/EXEC block or an earlier command; nothing was done, "
        "try again"},
    [GR_ERR_RESTART] = {GR_CLASS_RETRY, "RESTART", GR_PREFIX_TRYAGAIN, 503,
        "the transaction could not keep the locks on its keys; nothing was done"},
    [GR_ERR_NO_REPLY] = {GR_CLASS_UNKNOWN, "NO_REPLY", GR_PREFIX_INCOMPLETE, 503,
        "the key's coordinator did not reply"},
    [GR_ERR_PARTIAL_COMMIT] = {GR_CLASS_UNKNOWN, "PARTIAL_COMMIT", GR_PREFIX_INCOMPLETE, 503,
        "the transaction was not acknowledged for all its keys"},
    [GR_ERR_STALE] = {GR_CLASS_RETRY, "STALE", GR_PREFIX_STALE, 503,
        "the reachable replicas cannot prove that they are as recent as requested"},
    [GR_ERR_STRICT_QUORUM] = {GR_CLASS_RETRY, "STRICT_QUORUM", GR_PREFIX_TRYAGAIN, 503,
        "a conditional command or a strict key needs a majority of the key's owners, and no majority is reachable and up to date; nothing was done"},
    [GR_ERR_STRICT_UNKNOWN] = {GR_CLASS_UNKNOWN, "STRICT_UNKNOWN", GR_PREFIX_INCOMPLETE, 503,
        "a majority of the key's owners did not confirm the write in time"},
    [GR_ERR_STRICT_CLOSED] = {GR_CLASS_RETRY, "STRICT_CLOSED", GR_PREFIX_TRYAGAIN, 503,
        "the bucket's strict property is being changed; nothing was done"},
    [GR_ERR_STRICT_LOST] = {GR_CLASS_RETRY, "STRICT_LOST", GR_PREFIX_TRYAGAIN, 503,
        "the partition of this key has lost a majority of its disks; nothing was done; "
        "see gramme status"},
    [GR_ERR_NOT_COORDINATOR] = {GR_CLASS_RETRY, "NOT_COORDINATOR", GR_PREFIX_TRYAGAIN, 503,
        "the coordinator of the key's partition is changing; nothing was done"},
    [GR_ERR_LIMIT_STRICT] = {GR_CLASS_CALLER, "LIMIT_STRICT", GR_PREFIX_ERR, 413,
        "one command, script or block can write at most 2 MiB to the strict keys of a partition, or one value of up to value_max"},
    [GR_ERR_STRICT_TICKET] = {GR_CLASS_CALLER, "STRICT_TICKET", GR_PREFIX_ERR, 409,
        "idempotency tokens are not supported for strict keys until the upgrade is complete"},
    [GR_ERR_STRICT_CHANGED] = {GR_CLASS_CALLER, "STRICT_CHANGED", GR_PREFIX_BADCONTEXT, 412,
        "the strict key has changed since this context was issued; read the key again"},
    [GR_ERR_TIME_CORRECTED] = {GR_CLASS_UNKNOWN, "TIME_CORRECTED", GR_PREFIX_INCOMPLETE, 503,
        "a node's clock was behind after a pause, so the write may expire early"},
    [GR_ERR_STRICT_FLUSH] = {GR_CLASS_UNKNOWN, "STRICT_FLUSH", GR_PREFIX_INCOMPLETE, 503,
        "the flush has deleted only some of the keys, so repeat the command"},
    [GR_ERR_REFUSED] = {GR_CLASS_CALLER, "REFUSED", GR_PREFIX_ERR, 403,
        "the peer handshake was rejected"},
};

const struct gr_err_info *gr_err_info(enum gr_err err)
{
    static const struct gr_err_info unknown = {
        GR_CLASS_OURS, "UNKNOWN", GR_PREFIX_ERR, 500, "unknown error code"};
    if ((unsigned)err >= GR_ERR_COUNT || table[err].name == NULL)
        return &unknown;
    return &table[err];
}

const char *gr_prefix_text(enum gr_prefix prefix)
{
    static const char *const text[] = {"", "ERR ", "TRYAGAIN ", "LOADING ", "BUSY ", "NOTDONE ",
        "STALE ", "INCOMPLETE ", "NOREPLICAS ", "WRONGTYPE ", "BADCONTEXT ", "OOM ", "NOAUTH ",
        "WRONGPASS ", "NOPERM "};
    static_assert(GR_COUNT(text) == GR_PREFIX_COUNT, "every prefix has a text");
    return text[prefix];
}
