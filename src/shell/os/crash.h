// The crash report: what a node logs when a fatal signal or a failed assertion ends it.
#ifndef GR_SHELL_CRASH_H
#define GR_SHELL_CRASH_H

#include <stddef.h>

// Installs the handlers of the fatal signals. Call it once, on the main thread, after gr_log_open.
// `commit` must stay valid.
void gr_crash_install(const char *commit);
// Logs a failed assertion. Before gr_crash_install, it logs nothing and returns false.
bool gr_crash_log_panic(const char *file, int line, const char *what);
// Keeps the pages that contain these bytes out of core dumps, also after they have been freed.
void gr_crash_hide(const void *secret, size_t size);
// Overwrites the stack below the caller, where finished calls may have left a secret.
void gr_crash_wipe_stack(void);

#endif
