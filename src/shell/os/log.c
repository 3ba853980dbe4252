// The log: one line per event on stderr; see log.h.
//
// Each line is formatted completely and written with one system call, so lines from different
// threads never interleave.
#include "shell/os/log.h"

#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/hash.h"
#include "shell/os/log_format.h"

enum { TEXT_BYTES_MAX = 2000 };

static atomic_int shown = GR_LOG_INFO;
static struct gr_log_format style;

// systemd names the device and the inode of the journal's stream. A child process whose stderr was
// redirected inherits the variable too.
static bool is_journal(void)
{
    const char *named = getenv("JOURNAL_STREAM");
    struct stat about;
    char own[48];
    if (named == NULL || fstat(STDERR_FILENO, &about) != 0)
        return false;
    snprintf(own, sizeof own, "%llu:%llu", (unsigned long long)about.st_dev,
        (unsigned long long)about.st_ino);
    return strcmp(named, own) == 0;
}

void gr_log_open(bool json, const char *node)
{
    style = (struct gr_log_format){.json = json,
        .journal = is_journal(),
        .color = isatty(STDERR_FILENO) && getenv("NO_COLOR") == NULL};
    snprintf(style.node, sizeof style.node, "%s", node);
}

void gr_log_level(enum gr_log_level level)
{
    shown = (int)level;
}

enum gr_log_level gr_log_level_named(const char *name)
{
    for (int i = GR_LOG_ERROR; i <= GR_LOG_DEBUG; i++)
        if (strcmp(gr_log_level_name((enum gr_log_level)i), name) == 0)
            return (enum gr_log_level)i;
    return GR_LOG_INFO;
}

// ---- the bound -------------------------------------------------------------------------------

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

// A hash of the text without its numbers; a digit behind a letter or a dash is part of a name.
static uint64_t hash_of(const char *text)
{
    char kept[TEXT_BYTES_MAX];
    size_t size = 0;
    bool named = false;
    for (const char *at = text; *at != '\0' && size < sizeof(kept); at++) {
        if (!is_digit(*at))
            named = *at == '-' || *at == '_' || (*at >= 'a' && *at <= 'z') ||
                    (*at >= 'A' && *at <= 'Z');
        if (!is_digit(*at) || named)
            kept[size++] = *at;
    }
    return gr_hash64(gr_bytes(kept, size), 0);
}

// The place of that kind: its own, or a free one, or the last, which is for all that have none.
static struct gr_log_kind *find_kind(struct gr_log_bound *bound, uint64_t hash, uint64_t now_ms)
{
    struct gr_log_kind *free = NULL, *last = &bound->kind[GR_LOG_KINDS - 1];
    for (struct gr_log_kind *kind = bound->kind; kind < last; kind++) {
        if (kind->hash == hash && kind->free_ms > 0)
            return kind;
        if (free == NULL && kind->free_ms <= now_ms)
            free = kind;
    }
    if (free == NULL)
        return last;
    *free = (struct gr_log_kind){.hash = hash};
    return free;
}

bool gr_log_may(struct gr_log_bound *bound, const char *text, uint64_t now_ms,
    uint64_t *ret_left_out, bool *ret_last)
{
    const uint64_t most_ms = (uint64_t)GR_LOG_AT_ONCE * GR_LOG_PAUSE_MS;
    struct gr_log_kind *kind = find_kind(bound, hash_of(text), now_ms);
    uint64_t free_ms = GR_MAX(kind->free_ms, now_ms) + GR_LOG_PAUSE_MS;
    if (free_ms > now_ms + most_ms) {
        kind->left_out++;
        return false;
    }
    kind->free_ms = free_ms;
    *ret_left_out = kind->left_out;
    *ret_last = free_ms + GR_LOG_PAUSE_MS > now_ms + most_ms;
    kind->left_out = 0;
    return true;
}

// Writes behind the text what the bound has to say. False: the line is left out.
static bool bound_line(char *text, size_t size)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static struct gr_log_bound bound;
    struct timespec now;
    uint64_t left_out = 0;
    bool last = false;
    if (shown == GR_LOG_DEBUG)
        return true;
    clock_gettime(CLOCK_MONOTONIC, &now);
    pthread_mutex_lock(&lock);
    bool may = gr_log_may(&bound, text,
        (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000, &left_out, &last);
    pthread_mutex_unlock(&lock);
    size_t used = strlen(text);
    if (may && left_out > 0)
        snprintf(text + used, size - used, " (%llu similar messages suppressed)",
            (unsigned long long)left_out);
    else if (may && last)
        snprintf(text + used, size - used,
            " (similar messages are now limited to one every %d minutes)", GR_LOG_PAUSE_MS / 60000);
    return may;
}

// ---- recent lines ----------------------------------------------------------------------------

static struct {
    pthread_mutex_t lock;
    uint64_t count;
} recent = {.lock = PTHREAD_MUTEX_INITIALIZER};
static struct gr_log_entry entries[GR_LOG_RECENT];

static void remember(int64_t time_ms, enum gr_log_level level, const char *message)
{
    pthread_mutex_lock(&recent.lock);
    struct gr_log_entry *entry = &entries[recent.count++ % GR_LOG_RECENT];
    entry->time_ms = time_ms;
    entry->level = level;
    snprintf(
        entry->message, sizeof entry->message, "%.*s", (int)sizeof entry->message - 1, message);
    gr_log_sanitize(entry->message); // the cut may have split a character
    pthread_mutex_unlock(&recent.lock);
}

size_t gr_log_recent(struct gr_log_entry *ret, size_t max)
{
    pthread_mutex_lock(&recent.lock);
    size_t count = (size_t)GR_MIN(recent.count, GR_MIN(max, (size_t)GR_LOG_RECENT));
    for (size_t i = 0; i < count; i++)
        ret[i] = entries[(recent.count - count + i) % GR_LOG_RECENT];
    pthread_mutex_unlock(&recent.lock);
    return count;
}

// ---- a line ----------------------------------------------------------------------------------

static void write_message(enum gr_log_level level, bool is_private, char *message)
{
    char line[GR_LOG_LINE_BYTES];
    struct timespec now;
    gr_log_sanitize(message);
    clock_gettime(CLOCK_REALTIME, &now);
    int64_t time_ms = (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
    if (!is_private)
        remember(time_ms, level, message);
    // A log that cannot be written has nowhere to say so.
    ssize_t written =
        write(STDERR_FILENO, line, gr_log_line(&style, time_ms, level, message, line));
    (void)written;
}

__attribute__((format(printf, 3, 0))) static void write_line(
    enum gr_log_level level, bool is_private, const char *format, va_list arguments)
{
    char message[GR_LOG_MESSAGE_BYTES];
    if ((int)level > shown)
        return;
    vsnprintf(message, TEXT_BYTES_MAX, format, arguments);
    if (bound_line(message, sizeof message))
        write_message(level, is_private, message);
}

void gr_log(enum gr_log_level level, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    write_line(level, false, format, arguments);
    va_end(arguments);
}

void gr_log_private(enum gr_log_level level, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    write_line(level, true, format, arguments);
    va_end(arguments);
}

void gr_log_crash(const char *format, ...)
{
    char message[TEXT_BYTES_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    write_message(GR_LOG_ERROR, true, message);
}

void gr_log_fatal(const char *text)
{
    if (!style.json && !style.journal) {
        fprintf(stderr, "gramme: %s\n", text);
        return;
    }
    for (size_t size = 0; *text != '\0'; text += size + strspn(text + size, "\n ")) {
        size = strcspn(text, "\n");
        gr_log_private(GR_LOG_ERROR, "%.*s", (int)size, text);
    }
}
