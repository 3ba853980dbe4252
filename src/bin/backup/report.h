// What long operations tell their user: progress, notices and a summary.
#ifndef GR_BIN_BACKUP_REPORT_H
#define GR_BIN_BACKUP_REPORT_H

#include <stdio.h>

#include "base/arena.h"
#include "bin/options.h"

int64_t gr_report_now_ms(void); // monotonic

// There is one operation at a time. `done`: the share that an earlier run has finished, from 0 to 1.
void gr_progress_begin(const char *title, double done, uint64_t keys);
// `done` is negative if the total is unknown. It may be called as often as is convenient.
void gr_progress(double done, uint64_t keys);
// Shows a text in place of the bar.
__attribute__((format(printf, 1, 2))) void gr_progress_text(const char *format, ...);
// Removes the bar from a terminal until the next update.
void gr_progress_clear(void);

// A line on standard error. It returns `code`.
__attribute__((format(printf, 2, 3))) int gr_report(int code, const char *format, ...);
// "key 'NAME' in database 0". The text is valid until the next call.
const char *gr_report_key(struct gr_bytes bucket, struct gr_bytes key);
// An interruption prints how to continue.
void gr_report_on_interrupt(const char *advice);

struct gr_total {
    const char *name;
    uint64_t count;
};
// "TITLE: 12 restored, 0 present", or JSON with the member "result".
void gr_report_totals(const struct gr_options *options, FILE *to, const char *title,
    const struct gr_total *total, size_t count);

#endif
