// The crash report: what a node logs when a fatal signal or a failed assertion ends it.
#ifndef GR_SHELL_CRASH_H
#define GR_SHELL_CRASH_H

// Installs the handlers of the fatal signals. Call it once, on the main thread, after gr_log_open.
// `commit` must stay valid.
void gr_crash_install(const char *commit);
// Logs a failed assertion. Before gr_crash_install, it logs nothing and returns false.
bool gr_crash_log_panic(const char *file, int line, const char *what);

#endif
