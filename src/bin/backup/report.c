// Progress and results of backup, restore, import and export. A terminal gets one line that is redrawn.
// Any other standard error gets a plain line every PLAIN_MS.
#include "bin/backup/report.h"

#include <inttypes.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#include "bin/output.h"
#include "core/data/bucket.h"

enum { REDRAW_MS = 100, PLAIN_MS = 5000, BAR_WIDTH = 20, LINE_BYTES = 160 };

static struct {
    const char *title;
    double first_done;
    uint64_t first_keys;
    int64_t began_ms, next_ms;
    bool is_terminal, is_drawn;
} progress;

int64_t gr_report_now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

void gr_progress_clear(void)
{
    if (progress.is_drawn)
        fputs("\r\033[K", stderr);
    progress.is_drawn = false;
}

void gr_progress_begin(const char *title, double done, uint64_t keys)
{
    const char *terminal = getenv("TERM");
    progress.title = title;
    progress.first_done = done;
    progress.first_keys = keys;
    progress.is_terminal =
        isatty(STDERR_FILENO) && (terminal == NULL || strcmp(terminal, "dumb") != 0);
    progress.began_ms = gr_report_now_ms();
    progress.next_ms = progress.began_ms + (progress.is_terminal ? 0 : PLAIN_MS);
}

static bool is_due(void)
{
    int64_t now = gr_report_now_ms();
    if (now < progress.next_ms)
        return false;
    progress.next_ms = now + (progress.is_terminal ? REDRAW_MS : PLAIN_MS);
    return true;
}

static void show(const char *line)
{
    struct winsize window = {0};
    progress.is_drawn = progress.is_terminal;
    if (!progress.is_terminal)
        fprintf(stderr, "%s\n", line);
    else if (ioctl(STDERR_FILENO, TIOCGWINSZ, &window) == 0 && window.ws_col > 0)
        fprintf(stderr, "\r%.*s\033[K", window.ws_col - 1, line);
    else
        fprintf(stderr, "\r%s\033[K", line);
}

void gr_progress_text(const char *format, ...)
{
    char line[LINE_BYTES];
    if (!is_due())
        return;
    va_list list;
    va_start(list, format);
    vsnprintf(line, sizeof line, format, list);
    va_end(list);
    show(line);
}

void gr_progress(double done, uint64_t keys)
{
    if (!is_due())
        return;
    struct gr_table texts;
    char line[LINE_BYTES];
    double seconds = (double)GR_MAX(gr_report_now_ms() - progress.began_ms, 1) / 1000;
    const char *share = "", *left = "";
    gr_table_init(&texts, 1);
    if (done >= 0 && progress.is_terminal) {
        int filled = (int)(GR_MIN(done, 1) * BAR_WIDTH);
        share = gr_table_format(&texts, " [%.*s%*s] %d %%,", filled, "####################",
            BAR_WIDTH - filled, "", (int)(100 * done));
    } else if (done >= 0) {
        share = gr_table_format(&texts, " %d %%,", (int)(100 * done));
    }
    if (done > progress.first_done + 1e-6)
        left = gr_table_format(&texts, ", %s left",
            gr_table_seconds(
                &texts, (int64_t)(seconds * (1 - done) / (done - progress.first_done))));
    snprintf(line, sizeof line, "%s:%s %s keys, %s/s%s", progress.title, share,
        gr_table_number(&texts, (int64_t)keys),
        gr_table_number(&texts, (int64_t)((double)(keys - progress.first_keys) / seconds)), left);
    gr_table_deinit(&texts);
    show(line);
}

int gr_report(int code, const char *format, ...)
{
    va_list list;
    gr_progress_clear();
    fflush(stdout);
    fputs("gramme: ", stderr);
    va_start(list, format);
    vfprintf(stderr, format, list);
    va_end(list);
    fputc('\n', stderr);
    return code;
}

const char *gr_report_key(struct gr_bytes bucket, struct gr_bytes key)
{
    static char text[20 << 10];
    struct gr_arena arena = {0};
    uint16_t database = gr_bucket_database(bucket);
    if (database == GR_DATABASE_NAMED)
        snprintf(text, sizeof text, "key '%s' in bucket '%s'", gr_text_shown(&arena, key),
            gr_text_shown(&arena, bucket));
    else
        snprintf(
            text, sizeof text, "key '%s' in database %u", gr_text_shown(&arena, key), database);
    gr_arena_deinit(&arena);
    return text;
}

static char farewell[200];
static size_t farewell_size;

static void on_signal(int number)
{
    ssize_t written = write(STDERR_FILENO, farewell, farewell_size);
    (void)written;
    signal(number, SIG_DFL);
    raise(number);
}

void gr_report_on_interrupt(const char *advice)
{
    farewell_size = (size_t)snprintf(farewell, sizeof farewell, "%sgramme: interrupted; %s\n",
        isatty(STDERR_FILENO) ? "\n" : "", advice);
    signal(SIGINT, on_signal);
    signal(SIGTERM, on_signal);
}

void gr_report_totals(const struct gr_options *options, FILE *to, const char *title,
    const struct gr_total *total, size_t count)
{
    struct gr_table texts;
    bool is_json = options->output == GR_OUTPUT_JSON;
    gr_table_init(&texts, 1);
    gr_progress_clear();
    fprintf(to, is_json ? "{\"result\": \"%s\"" : "%s:", title);
    for (size_t i = 0; i < count; i++) {
        if (is_json)
            fprintf(to, ", \"%s\": %" PRIu64, total[i].name, total[i].count);
        else
            fprintf(to, "%s %s %s", i > 0 ? "," : "",
                gr_table_number(&texts, (int64_t)total[i].count), total[i].name);
    }
    fputs(is_json ? "}\n" : "\n", to);
    gr_table_deinit(&texts);
}
