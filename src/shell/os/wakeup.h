// Wakes an event loop from another thread.
#ifndef GR_SHELL_WAKEUP_H
#define GR_SHELL_WAKEUP_H

#include <uv.h>

struct gr_wakeup;

// `woken` runs on the loop, and may be NULL. Returns NULL and sets errno if no descriptor is free.
struct gr_wakeup *gr_wakeup_new(uv_loop_t *loop, void (*woken)(void *arg), void *arg);
// From any thread. Several calls may result in one callback.
void gr_wakeup_send(struct gr_wakeup *wakeup);
// On the loop, after the last send has returned. The next iteration of the loop frees the memory.
void gr_wakeup_close(struct gr_wakeup *wakeup);

#endif
