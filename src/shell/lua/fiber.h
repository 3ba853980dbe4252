// A C stack on which a function can be suspended and resumed.
#ifndef GR_SHELL_FIBER_H
#define GR_SHELL_FIBER_H

#include "base/base.h"

struct gr_fiber;

// `run` must not return. NULL: the system has no memory for the stack.
struct gr_fiber *gr_fiber_new(void (*run)(void *arg), void *arg);
void gr_fiber_free(struct gr_fiber *fiber);
// Starts or continues `run`. Returns when that calls gr_fiber_yield.
void gr_fiber_resume(struct gr_fiber *fiber);
void gr_fiber_yield(struct gr_fiber *fiber);
// Abandons the suspended calls. The next gr_fiber_resume starts `run` again.
void gr_fiber_reset(struct gr_fiber *fiber);

#endif
