// Wakes an event loop from another thread; see wakeup.h.
//
// With uv_async_t of libuv 1.44, the loop spins until the sender has returned from its system call.
// On busy cores the loop has often preempted that sender, so it spins in vain.
//
//   wakeup-1  Each send is followed by a callback that sees what the sender wrote before it.
//   wakeup-2  Neither side waits for the other.
//
// Owns: one eventfd. Limits: one write to it for each callback.
#include "shell/os/wakeup.h"

#include <stdatomic.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/base.h"

struct gr_wakeup {
    uv_poll_t poll;
    int fd;
    atomic_bool pending;
    void (*woken)(void *arg);
    void *arg;
};

static void on_readable(uv_poll_t *poll, int status, int events)
{
    (void)events;
    struct gr_wakeup *wakeup = poll->data;
    eventfd_t count;
    gr_assert(status == 0);
    // The flag is cleared after the read, which would otherwise consume the next send (wakeup-1).
    if (eventfd_read(wakeup->fd, &count) == 0 && atomic_exchange(&wakeup->pending, false) &&
        wakeup->woken != NULL)
        wakeup->woken(wakeup->arg);
}

struct gr_wakeup *gr_wakeup_new(uv_loop_t *loop, void (*woken)(void *arg), void *arg)
{
    int fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (fd < 0)
        return NULL;
    struct gr_wakeup *wakeup = gr_hook_memory(NULL, sizeof *wakeup);
    *wakeup = (struct gr_wakeup){.fd = fd, .woken = woken, .arg = arg};
    gr_assert(uv_poll_init(loop, &wakeup->poll, fd) == 0);
    wakeup->poll.data = wakeup;
    gr_assert(uv_poll_start(&wakeup->poll, UV_READABLE, on_readable) == 0);
    return wakeup;
}

void gr_wakeup_send(struct gr_wakeup *wakeup)
{
    if (!atomic_exchange(&wakeup->pending, true))
        gr_assert(eventfd_write(wakeup->fd, 1) == 0);
}

static void on_closed(uv_handle_t *handle)
{
    gr_hook_memory(handle->data, 0);
}

void gr_wakeup_close(struct gr_wakeup *wakeup)
{
    uv_close((uv_handle_t *)&wakeup->poll, on_closed);
    close(wakeup->fd);
}
