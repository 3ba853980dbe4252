// Fibers; see fiber.h.
//
// setcontext enters a new stack once. All later switches use _setjmp and _longjmp, because
// swapcontext makes a system call for the signal mask each time.
//
//   fiber-1  `enter` never returns, so a jump to `base` is valid for the life of the stack.
//
// Owns: the stack. Limits: STACK_BYTES of address space, of which a script touches a few pages.
#undef _FORTIFY_SOURCE // Its longjmp aborts on a jump to another stack.
#include "shell/lua/fiber.h"

#include <setjmp.h>
#include <sys/mman.h>
#include <ucontext.h>

enum { STACK_BYTES = 8 << 20, GUARD_BYTES = 64 << 10 };

// AddressSanitizer, if it is linked, must know which stack is in use.
// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
__attribute__((weak, visibility("default"))) void __sanitizer_start_switch_fiber(
    void **fake, const void *bottom, size_t size);
__attribute__((weak, visibility("default"))) void __sanitizer_finish_switch_fiber(
    void *fake, const void **bottom, size_t *size);
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

struct gr_fiber {
    void (*run)(void *arg);
    void *arg;
    void *stack;
    ucontext_t entry;
    jmp_buf base, suspended, caller;
    jmp_buf *next; // `base` or `suspended`; NULL: the stack has not been entered
    // For AddressSanitizer.
    void *fake, *caller_fake;
    const void *caller_stack;
    size_t caller_stack_bytes;
};

static struct gr_fiber *entering; // makecontext cannot pass a pointer

static void finish_switch(struct gr_fiber *fiber)
{
    if (__sanitizer_finish_switch_fiber != NULL)
        __sanitizer_finish_switch_fiber(
            fiber->fake, &fiber->caller_stack, &fiber->caller_stack_bytes);
}

static void enter(void)
{
    (void)_setjmp(entering->base); // fiber-1
    struct gr_fiber *fiber = entering;
    finish_switch(fiber);
    fiber->run(fiber->arg);
    gr_unreachable("the function of a fiber does not return");
}

// This frame is abandoned, so it has no variables that AddressSanitizer would leave poisoned.
static void switch_to(struct gr_fiber *fiber)
{
    entering = fiber;
    if (__sanitizer_start_switch_fiber != NULL)
        __sanitizer_start_switch_fiber(&fiber->caller_fake, fiber->stack, STACK_BYTES);
    if (fiber->next != NULL)
        _longjmp(*fiber->next, 1);
    setcontext(&fiber->entry);
    gr_unreachable("setcontext does not return");
}

void gr_fiber_resume(struct gr_fiber *fiber)
{
    if (_setjmp(fiber->caller) == 0)
        switch_to(fiber);
    if (__sanitizer_finish_switch_fiber != NULL)
        __sanitizer_finish_switch_fiber(fiber->caller_fake, NULL, NULL);
}

void gr_fiber_yield(struct gr_fiber *fiber)
{
    fiber->next = &fiber->suspended;
    if (_setjmp(fiber->suspended) == 0) {
        if (__sanitizer_start_switch_fiber != NULL)
            __sanitizer_start_switch_fiber(
                &fiber->fake, fiber->caller_stack, fiber->caller_stack_bytes);
        _longjmp(fiber->caller, 1);
    }
    finish_switch(fiber);
}

void gr_fiber_reset(struct gr_fiber *fiber)
{
    if (fiber->next != NULL)
        fiber->next = &fiber->base;
}

struct gr_fiber *gr_fiber_new(void (*run)(void *arg), void *arg)
{
    void *stack = mmap(NULL, STACK_BYTES, PROT_READ | PROT_WRITE,
        MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK | MAP_NORESERVE, -1, 0);
    if (stack == MAP_FAILED)
        return NULL;
    (void)madvise(stack, STACK_BYTES, MADV_NOHUGEPAGE);
    if (mprotect(stack, GUARD_BYTES, PROT_NONE) != 0) {
        munmap(stack, STACK_BYTES);
        return NULL;
    }
    struct gr_fiber *fiber = gr_hook_memory(NULL, sizeof *fiber);
    *fiber = (struct gr_fiber){.run = run, .arg = arg, .stack = stack};
    gr_assert(getcontext(&fiber->entry) == 0);
    fiber->entry.uc_stack = (stack_t){.ss_sp = stack, .ss_size = STACK_BYTES};
    makecontext(&fiber->entry, enter, 0);
    return fiber;
}

void gr_fiber_free(struct gr_fiber *fiber)
{
    munmap(fiber->stack, STACK_BYTES);
    gr_hook_memory(fiber, 0);
}
