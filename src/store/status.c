// Classifies RocksDB errors; see status.h.
//
// The C API returns only text. The text consists of parts in a fixed order, and each part is
// matched at its own position:
//
//   IO error: No space left on device: While appending to file: /d/4.log: No space left on device
//   '- code   '- subcode, if any       '- operation                       '- errno
//
//   status-1  A write is refused as Incomplete for two reasons: it would have had to wait, or
//       background work failed with an error that RocksDB considers transient. In the second case
//       that error follows the code, and the status is classified as that error. Otherwise a store
//       whose disk is too full for a compaction would appear stalled forever.
//   status-2  An unreadable file counts as corruption, like a checksum mismatch. A bad sector
//       returns EIO permanently, and a file that the manifest lists must not be missing. Other
//       nodes have replicas of the data, and reopening the store would recover nothing.
#include "store/status.h"

#include <errno.h>
#include <string.h>

static bool begins(const char *text, const char *with)
{
    return strncmp(text, with, strlen(with)) == 0;
}

// The text ends with the words for `number`.
static bool is_errno(const char *text, int number)
{
    const char *words = strerror(number);
    size_t size = strlen(text), words_size = strlen(words);
    return size >= words_size && strcmp(text + size - words_size, words) == 0;
}

static bool begins_any(const char *text, const char *const *with, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (begins(text, with[i]))
            return true;
    return false;
}

// `text` is what follows "IO error: ".
static enum gr_err io_class(const char *text)
{
    static const char *const full[] = {"No space left on device", "Space limit reached"};
    static const char *const lock[] = {"lock hold by current process", "While lock file"};
    static const char *const read[] = {"While pread", "While read", "While open a file for random",
        "While opening", "While prefetching", "While mmap read", "while stat a file", "Req failed"};
    static const char gone[] = "No such file or directory: ";
    if (begins_any(text, full, GR_COUNT(full)) || is_errno(text, EDQUOT))
        return GR_ERR_NO_SPACE;
    if (begins(text, lock[0]) ||
        (begins(text, lock[1]) && (is_errno(text, EAGAIN) || is_errno(text, EACCES))))
        return GR_ERR_LOCKED;
    bool missing = begins(text, gone);
    if (missing)
        text += strlen(gone);
    if ((missing || is_errno(text, EIO)) && begins_any(text, read, GR_COUNT(read)))
        return GR_ERR_CORRUPT; // status-2
    return GR_ERR_IO;
}

enum gr_err gr_status_class(const char *status, enum gr_err incomplete)
{
    static const char io[] = "IO error: ", waits[] = "Result incomplete";
    static const struct {
        const char *code;
        enum gr_err err;
    } codes[] = {
        {"Corruption: ", GR_ERR_CORRUPT},
        {"Resource busy: ", GR_ERR_BUSY},
        {"Operation failed. Try again.: ", GR_ERR_BUSY},
        {"Invalid argument: ", GR_ERR_INVALID},
        {"Not implemented: ", GR_ERR_FORMAT},
    };
    if (begins(status, waits)) {
        const char *why = status + strlen(waits); // ": " and more, or nothing
        why += begins(why, ": ") ? 2 : 0;
        return begins(why, io) || begins(why, codes[0].code) ? gr_status_class(why, incomplete)
                                                             : incomplete; // status-1
    }
    if (begins(status, io))
        return io_class(status + strlen(io));
    for (size_t i = 0; i < GR_COUNT(codes); i++)
        if (begins(status, codes[i].code))
            return codes[i].err;
    return GR_ERR_IO;
}
