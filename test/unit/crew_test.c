// The reader threads of a store (shell/storage/crew.c). Each job blocks until the test releases it.
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <uv.h>

#include <cmocka.h>

#include "shell/storage/crew.h"

enum { JOBS = GR_CREW_THREADS_MAX + 8, WAIT_S = 60 };

struct jobs {
    struct gr_list_node job[JOBS];
    uv_sem_t released;
    atomic_int started, ended;
};

static void run(void *host, struct gr_list_node *job)
{
    struct jobs *jobs = host;
    (void)job;
    jobs->started++;
    uv_sem_wait(&jobs->released);
    jobs->ended++;
}

static void wake_until(struct gr_crew *crew, const atomic_int *count, int wanted)
{
    for (uint64_t began_ns = uv_hrtime(); *count < wanted; sched_yield()) {
        assert_true(uv_hrtime() - began_ns < WAIT_S * UINT64_C(1000000000));
        (void)gr_crew_wake(crew);
    }
}

// crew-3.
static void test_blocked_jobs_delay_no_other(void **state)
{
    (void)state;
    static struct jobs jobs;
    assert_int_equal(uv_sem_init(&jobs.released, 0), 0);
    struct gr_crew *crew = gr_crew_new(GR_CREW_THREADS_MAX, run, &jobs);
    for (int i = 0; i < JOBS; i++)
        gr_crew_add(crew, &jobs.job[i]);
    wake_until(crew, &jobs.started, GR_CREW_THREADS_MAX);
    assert_false(gr_crew_wake(crew));
    assert_int_equal(gr_crew_queued(crew), JOBS - GR_CREW_THREADS_MAX);
    for (int i = 0; i < JOBS; i++)
        uv_sem_post(&jobs.released);
    gr_crew_free(crew);
    assert_int_equal(jobs.ended, JOBS);
    uv_sem_destroy(&jobs.released);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_blocked_jobs_delay_no_other)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
