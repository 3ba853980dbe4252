// Logs the version, the commit and a stack trace on a fatal signal; see crash.h.
//
// A failed assertion logs its condition and aborts, so it arrives here as SIGABRT. A frame is
// logged as a file and an offset, which addr2line resolves with the symbols of that file.
//
//   crash-1  The process ends with the original signal, so its exit status and core dump are those
//       of the fault.
//   crash-2  The report allocates no memory and takes none of Gramme's locks. A lock of the C
//       library or a full log pipe can still block it, so an alarm ends it after REPORT_S_MAX.
//   crash-3  Each line is written at once, because unwinding a corrupt stack can fault again.
//   crash-4  A core dump does not contain the cluster secret. Memory that keeps the secret is excluded from the dump,
//       and every other copy is overwritten after its use.
//
// Limits: FRAMES_MAX frames. Only the main thread, which runs the parsers and the scripts, has a
// separate stack for reporting a stack overflow.
#include "shell/os/crash.h"

#include <dlfcn.h>
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include <ucontext.h>
#include <unistd.h>
#include <unwind.h>

#include "base/base.h"
#include "shell/os/log.h"

enum { FRAMES_MAX = 64, REPORT_S_MAX = 2, STACK_BYTES = 128 << 10 };

static const int fatal_signals[] = {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT, SIGTRAP, SIGSYS};
static const char *source_commit;
static atomic_int first_signal;

// crash-1.
[[noreturn]] static void end_process(void)
{
    sigset_t pending;
    sigemptyset(&pending);
    sigaddset(&pending, first_signal);
    (void)signal(first_signal, SIG_DFL);
    (void)pthread_sigmask(SIG_UNBLOCK, &pending, NULL);
    (void)raise(first_signal);
    _exit(128 + first_signal); // The first process of a container ignores its own signals.
}

static void on_alarm(int number)
{
    (void)number;
    end_process();
}

// crash-3.
static _Unwind_Reason_Code log_frame(struct _Unwind_Context *context, void *arg)
{
    int *count = arg, is_interrupted = 0;
    uintptr_t address = _Unwind_GetIPInfo(context, &is_interrupted);
    if (!is_interrupted && (*count == 0 || address == 0))
        return _URC_NO_REASON; // a frame of this report, or the end of the stack
    if (!is_interrupted)
        address--; // A return address can belong to the next line or function.
    Dl_info place, own;
    // NOLINTNEXTLINE(performance-no-int-to-ptr)
    if (dladdr((void *)address, &place) == 0)
        place = (Dl_info){.dli_fname = "unknown"};
    else if (dladdr(fatal_signals, &own) != 0 && own.dli_fbase == place.dli_fbase)
        place.dli_fname = "gramme"; // also if the binary was renamed
    const char *slash = strrchr(place.dli_fname, '/');
    gr_log_crash("frame %d: %s+0x%" PRIxPTR "%s%s", (*count)++,
        slash != NULL ? slash + 1 : place.dli_fname, address - (uintptr_t)place.dli_fbase,
        place.dli_sname != NULL ? " " : "", place.dli_sname != NULL ? place.dli_sname : "");
    return *count < FRAMES_MAX ? _URC_NO_REASON : _URC_END_OF_STACK;
}

// After a call through an invalid pointer, there is no code to unwind from. This moves the saved
// registers back into the calling instruction.
static void undo_invalid_call(mcontext_t *saved, uintptr_t fault)
{
#if defined(__x86_64__)
    if ((uintptr_t)saved->gregs[REG_RIP] == fault) {
        // NOLINTNEXTLINE(performance-no-int-to-ptr)
        saved->gregs[REG_RIP] = *(const greg_t *)saved->gregs[REG_RSP] - 1;
        saved->gregs[REG_RSP] += (greg_t)sizeof(greg_t);
    }
#elif defined(__aarch64__)
    if (saved->pc == fault)
        saved->pc = saved->regs[30] - 4;
#else
    (void)saved;
    (void)fault;
#endif
}

static void on_fatal_signal(int number, siginfo_t *about, void *context)
{
    int none = 0, frames = 0;
    if (!atomic_compare_exchange_strong(&first_signal, &none, number))
        for (;;)
            pause(); // The first report, or its alarm, ends the process.
    (void)sigaction(
        SIGALRM, &(struct sigaction){.sa_handler = on_alarm, .sa_flags = SA_ONSTACK}, NULL);
    alarm(REPORT_S_MAX); // crash-2
    gr_log_crash("crashed with SIG%s: version " GRAMME_VERSION ", commit %s", sigabbrev_np(number),
        source_commit);
    if (about->si_code > 0)
        gr_log_crash("the fault was at address 0x%" PRIxPTR, (uintptr_t)about->si_addr);
    else if (about->si_pid != getpid())
        gr_log_crash("the signal was sent by process %d", (int)about->si_pid);
    if (number == SIGSEGV && about->si_code > 0)
        undo_invalid_call(&((ucontext_t *)context)->uc_mcontext, (uintptr_t)about->si_addr);
    _Unwind_Backtrace(log_frame, &frames);
    end_process();
}

bool gr_crash_log_panic(const char *file, int line, const char *what)
{
    if (source_commit != NULL)
        gr_log_crash("%s:%d: panic: %s", file, line, what);
    return source_commit != NULL;
}

// crash-4.
void gr_crash_hide(const void *secret, size_t size)
{
    size_t offset = (uintptr_t)secret % (size_t)sysconf(_SC_PAGESIZE);
    if (madvise((char *)secret - offset, offset + size, MADV_DONTDUMP) != 0)
        gr_log(
            GR_LOG_WARN, "cannot exclude the cluster secret from core dumps: %s", strerror(errno));
}

// crash-4. The compiler and the dynamic linker save registers on the stack.
[[gnu::noinline]] void gr_crash_wipe_stack(void)
{
    char stack[STACK_BYTES];
    explicit_bzero(stack, sizeof stack);
}

void gr_crash_install(const char *commit)
{
    static char stack[STACK_BYTES];
    const struct sigaction action = {
        .sa_sigaction = on_fatal_signal, .sa_flags = SA_SIGINFO | SA_ONSTACK};
    source_commit = commit;
    gr_assert(sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = sizeof stack}, NULL) == 0);
    for (size_t i = 0; i < GR_COUNT(fatal_signals); i++) {
        struct sigaction before;
        gr_assert(sigaction(fatal_signals[i], NULL, &before) == 0);
        if ((before.sa_flags & SA_SIGINFO) == 0) // A sanitizer's handler reports more, and stays.
            gr_assert(sigaction(fatal_signals[i], &action, NULL) == 0);
    }
}
