// The log: one line per event on stderr; see log.h.
//
// Each line is formatted completely and written with one system call, so lines from different
// threads never interleave.
#include "shell/os/log.h"

#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/hash.h"

enum { LINE_BYTES_MAX = 2176, TEXT_BYTES_MAX = 2000 };

static atomic_int shown = GR_LOG_INFO;
static const char *const names[] = {"error", "warn", "info", "debug"};

void gr_log_level(enum gr_log_level level)
{
    shown = (int)level;
}

enum gr_log_level gr_log_level_named(const char *name)
{
    for (int i = GR_LOG_ERROR; i <= GR_LOG_DEBUG; i++)
        if (strcmp(names[i], name) == 0)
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

// ---- a line ----------------------------------------------------------------------------------

void gr_log(enum gr_log_level level, const char *format, ...)
{
    if ((int)level > shown)
        return;
    struct timespec now;
    struct tm parts;
    char line[LINE_BYTES_MAX];
    clock_gettime(CLOCK_REALTIME, &now);
    localtime_r(&now.tv_sec, &parts);
    size_t begin = strftime(line, sizeof(line), "%Y-%m-%d %H:%M:%S", &parts);
    begin += (size_t)snprintf(line + begin, sizeof(line) - begin, ".%03d %-5s ",
        (int)(now.tv_nsec / 1000000), names[level]);

    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line + begin, TEXT_BYTES_MAX, format, arguments);
    va_end(arguments);
    if (!bound_line(line + begin, sizeof(line) - begin - 1))
        return;
    size_t size = begin;
    for (; line[size] != '\0'; size++)
        if ((unsigned char)line[size] < ' ' || line[size] == 127)
            line[size] = '.';
    line[size++] = '\n';
    // A log that cannot be written has nowhere to say so.
    ssize_t written = write(STDERR_FILENO, line, size);
    (void)written;
}
