// Runs jobs on as few threads as keep the queue moving; see crew.h.
//
//   crew-1  While jobs are fast, one thread runs them all. Waking a thread costs more than a read from the page cache.
//   crew-2  While many jobs take longer than SLOW_NS, each queued job gets a thread.
//   crew-3  Another thread is woken if no job has started for GR_CREW_STUCK_MS, so one blocked job delays no other.
//
// Owns: the threads, which are created when they are first needed. Limits: GR_CREW_THREADS_MAX threads.
#include "shell/storage/crew.h"

#include <uv.h>

#include "base/base.h"

enum { SLOW_NS = 100000, SLOW_POINTS = 4, SLOW_SCORE = 12, SCORE_MAX = 64 };

struct gr_crew {
    gr_crew_run *run;
    void *host;
    uv_thread_t thread[GR_CREW_THREADS_MAX];
    uint32_t threads, threads_max;
    uv_mutex_t lock; // of the following fields
    uv_cond_t ready;
    struct gr_list queue;
    uint32_t idle;     // threads that wait, and have not been woken
    uint32_t wakeups;  // that no thread has taken yet
    uint32_t score;    // rises with each slow job, and falls with each fast one
    uint64_t moved_ns; // when a job last started, or a thread was last woken
    bool stops;
};

static void run_jobs(struct gr_crew *crew)
{
    uint64_t now_ns = uv_hrtime();
    for (struct gr_list_node *job; (job = gr_list_take(&crew->queue)) != NULL;) {
        uint64_t began_ns = crew->moved_ns = now_ns;
        uv_mutex_unlock(&crew->lock);
        crew->run(crew->host, job);
        now_ns = uv_hrtime();
        uv_mutex_lock(&crew->lock);
        crew->score = now_ns - began_ns > SLOW_NS ? GR_MIN(crew->score + SLOW_POINTS, SCORE_MAX)
                                                  : crew->score - (crew->score > 0);
    }
}

static void thread_main(void *argument)
{
    struct gr_crew *crew = argument;
    uv_mutex_lock(&crew->lock);
    for (bool stops = false; !stops; crew->idle++) {
        while (crew->wakeups == 0 && !crew->stops)
            uv_cond_wait(&crew->ready, &crew->lock);
        crew->wakeups -= crew->wakeups > 0;
        run_jobs(crew);
        stops = crew->stops;
    }
    uv_mutex_unlock(&crew->lock);
}

// Without further threads, those that exist do the work.
static void add_thread(struct gr_crew *crew)
{
    if (crew->threads < crew->threads_max &&
        uv_thread_create(&crew->thread[crew->threads], thread_main, crew) == 0) {
        crew->threads++;
        crew->idle++;
    }
}

struct gr_crew *gr_crew_new(uint32_t threads_max, gr_crew_run *run, void *host)
{
    gr_assert(threads_max > 0 && threads_max <= GR_CREW_THREADS_MAX);
    struct gr_crew *crew = gr_hook_memory(NULL, sizeof *crew);
    *crew = (struct gr_crew){.run = run, .host = host, .threads_max = threads_max};
    gr_assert(uv_mutex_init(&crew->lock) == 0 && uv_cond_init(&crew->ready) == 0);
    uv_mutex_lock(&crew->lock);
    add_thread(crew);
    uv_mutex_unlock(&crew->lock);
    gr_assert(crew->threads == 1);
    return crew;
}

void gr_crew_free(struct gr_crew *crew)
{
    uv_mutex_lock(&crew->lock);
    crew->stops = true;
    uv_cond_broadcast(&crew->ready);
    uv_mutex_unlock(&crew->lock);
    for (uint32_t i = 0; i < crew->threads; i++)
        gr_assert(uv_thread_join(&crew->thread[i]) == 0);
    uv_cond_destroy(&crew->ready);
    uv_mutex_destroy(&crew->lock);
    gr_hook_memory(crew, 0);
}

void gr_crew_add(struct gr_crew *crew, struct gr_list_node *job)
{
    uv_mutex_lock(&crew->lock);
    gr_list_append(&crew->queue, job);
    uv_mutex_unlock(&crew->lock);
}

static uint32_t threads_to_wake(const struct gr_crew *crew, uint64_t now_ns)
{
    if (crew->score > SLOW_SCORE) // crew-2
        return crew->queue.count - GR_MIN(crew->wakeups, crew->queue.count);
    bool is_stuck = now_ns > crew->moved_ns + (uint64_t)GR_CREW_STUCK_MS * 1000000;
    return crew->idle == crew->threads || (is_stuck && crew->wakeups == 0); // crew-1, crew-3
}

bool gr_crew_wake(struct gr_crew *crew)
{
    uv_mutex_lock(&crew->lock);
    uint32_t woken = 0;
    if (crew->queue.count > 0) {
        uint64_t now_ns = uv_hrtime();
        for (uint32_t wanted = threads_to_wake(crew, now_ns); woken < wanted; woken++) {
            if (crew->idle == 0)
                add_thread(crew);
            if (crew->idle == 0)
                break;
            crew->idle--;
            crew->wakeups++;
            crew->moved_ns = now_ns;
        }
    }
    bool may_stick =
        crew->queue.count > crew->wakeups && crew->threads - crew->idle < crew->threads_max;
    uv_mutex_unlock(&crew->lock);
    for (; woken > 0; woken--)
        uv_cond_signal(&crew->ready);
    return may_stick;
}

uint32_t gr_crew_queued(struct gr_crew *crew)
{
    uv_mutex_lock(&crew->lock);
    uint32_t count = crew->queue.count;
    uv_mutex_unlock(&crew->lock);
    return count;
}
