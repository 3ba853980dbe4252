// The log: one line per event on stderr, with time, level and message (log_format.h).
//
// The levels, from least to most verbose: error (the node cannot do its work), warn (something is
// wrong, but the node continues), info (events of interest to an operator), debug.
//
// Repeated events, such as a load balancer's health checks or a flapping link, must not fill the
// disk. Each kind of message is rate-limited to a burst of ten lines and then one line every ten
// minutes, which reports the number of suppressed lines. Messages are of the same kind if they
// differ only in numbers; digits in names ("n17", "node-3") do distinguish kinds. A different fault
// is therefore logged immediately, even during a flood. At level debug nothing is suppressed.
#ifndef GR_SHELL_LOG_H
#define GR_SHELL_LOG_H

#include <stddef.h>
#include <stdint.h>

// NOTHING is for tests: no line is of that level.
enum gr_log_level { GR_LOG_NOTHING = -1, GR_LOG_ERROR, GR_LOG_WARN, GR_LOG_INFO, GR_LOG_DEBUG };

enum { GR_LOG_MESSAGE_BYTES = 2100, GR_LOG_RECENT = 500, GR_LOG_ENTRY_BYTES = 512 };

// Selects JSON or text, and detects a terminal or the journal. Call it before any thread starts.
void gr_log_open(bool json, const char *node);
// Lines above this level are not written. The beginning is GR_LOG_INFO.
void gr_log_level(enum gr_log_level level);
// "error", "warn", "info" or "debug"; any other word is info.
enum gr_log_level gr_log_level_named(const char *name);
// One line, cut at 2000 bytes; control characters are shown as dots, so what a peer or a client
// sent cannot forge a line. From any thread.
void gr_log(enum gr_log_level level, const char *format, ...) __attribute__((format(printf, 2, 3)));
// The same for a message that can contain a key, a value or a secret. gr_log_recent omits it.
void gr_log_private(enum gr_log_level level, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
// An error line from a signal handler. It takes no lock of the log, and is never suppressed.
void gr_log_crash(const char *format, ...) __attribute__((format(printf, 1, 2)));
// The reason why the server does not start. It can have several lines.
void gr_log_fatal(const char *text);

struct gr_log_entry {
    int64_t time_ms; // since 1970
    enum gr_log_level level;
    char message[GR_LOG_ENTRY_BYTES];
};

// Copies the latest lines, oldest first, and returns their number: at most `max` and GR_LOG_RECENT.
size_t gr_log_recent(struct gr_log_entry *ret, size_t max);

// ---- for gr_log, and its test ------------------------------------------------------------------

enum { GR_LOG_KINDS = 64, GR_LOG_AT_ONCE = 10, GR_LOG_PAUSE_MS = 600000 };

// Zeroed: nothing was written yet. When the table is full of kinds that came lately, all others are
// taken for one kind.
struct gr_log_bound {
    struct gr_log_kind {
        uint64_t hash;
        uint64_t free_ms; // from then on as many may come at once as at first
        uint64_t left_out;
    } kind[GR_LOG_KINDS];
};

// Whether the line may be written. Then *ret_left_out is how many were not since the last one, and
// *ret_last whether the next one would have to wait.
bool gr_log_may(struct gr_log_bound *bound, const char *text, uint64_t now_ms,
    uint64_t *ret_left_out, bool *ret_last);

#endif
