// Many runs: seeds on all cores, and one failing seed made small.
//
// Every seed is run twice, and both must give the same digest. Runs are done by a pool of workers;
// what is printed depends neither on their number nor on their speed.
#include "sim/seeds.h"

#include <setjmp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "sim/crowd.h"
#include "sim/minimise.h"
#include "sim/overload.h"
#include "sim/pool.h"
#include "sim/recorded.h"

// What is tried while a failure is shrunk must not wait long for a run that never ends.
enum { TRIES_MAX = 2000, TRY_S_MAX = 5 };

static jmp_buf panicked;
static char panic_text[400];

void gr_hook_panic(const char *file, int line, const char *what)
{
    snprintf(panic_text, sizeof panic_text, "assertion failed: %s:%d: %s", file, line, what);
    longjmp(panicked, 1);
}

void *gr_hook_memory(void *block, size_t bytes)
{
    if (bytes == 0) {
        free(block);
        return NULL;
    }
    void *grown = realloc(block, bytes);
    if (grown == NULL) {
        fprintf(stderr, "gramme-sim: out of memory\n");
        exit(1);
    }
    return grown;
}

void sim_play(const struct sim_options *options, struct sim_report *report)
{
    if (setjmp(panicked) != 0) {
        report->failed = true;
        memcpy(report->story, panic_text, sizeof panic_text);
        if (options->verbose)
            printf("FAILED %s\n", report->story);
        return;
    }
    if (options->workload == SIM_WORKLOAD_OVERLOAD)
        sim_overload_run(options, report);
    else if (options->workload == SIM_WORKLOAD_CROWD)
        sim_crowd_run(options, report);
    else
        sim_run(options, report);
}

// ---- seeds -------------------------------------------------------------------------------------

struct batch {
    const struct sim_batch *asked;
    struct sim_total total;
    bool terminal;
};

struct played {
    struct sim_report report;
    int runs;
};

static uint64_t seed_of(const struct sim_batch *batch, uint64_t index)
{
    return batch->seed != NULL ? batch->seed[index] : batch->first + index;
}

static void play_seed(void *host, uint64_t index, void *ret_result)
{
    struct batch *batch = host;
    struct played *played = ret_result;
    static struct sim_report second;
    struct sim_options options = {.seed = seed_of(batch->asked, index), .edit = batch->asked->edit};
    sim_play(&options, &played->report);
    played->runs = 1;
    if (played->report.failed || batch->asked->once)
        return;
    sim_play(&options, &second);
    played->runs = 2;
    if (played->report.digest == second.digest)
        return;
    played->report.failed = true;
    snprintf(played->report.story, sizeof played->report.story,
        "two runs differ: digests %016llx, %016llx", (unsigned long long)played->report.digest,
        (unsigned long long)second.digest);
}

static void seed_done(void *host, uint64_t index, const void *result, const char *died)
{
    struct batch *batch = host;
    struct played played;
    memcpy(&played, result, sizeof played);
    uint64_t seed = seed_of(batch->asked, index);
    if (died != NULL) {
        played.report.failed = true;
        snprintf(played.report.story, sizeof played.report.story, "%s", died);
    }
    bool known = sim_known_judge(batch->asked->known, seed, &played.report);
    sim_total_add(&batch->total, &played.report, played.runs);
    batch->total.known += known;
    if (batch->asked->tap)
        printf("%s %llu - seed %llu%s\n", played.report.failed ? "not ok" : "ok",
            (unsigned long long)index + 1, (unsigned long long)seed,
            known ? " # SKIP known failure" : "");
    if (known)
        printf(
            "# seed %llu is a known failure: %s\n", (unsigned long long)seed, played.report.story);
    if (!played.report.failed)
        return;
    struct sim_options options = {.seed = seed, .edit = batch->asked->edit};
    fprintf(stderr, "%sseed %llu: %s\n  replay: ", batch->terminal ? "\r\033[K" : "",
        (unsigned long long)seed, played.report.story);
    sim_print_replay(stderr, &options);
}

static void progress(void *host, uint64_t finished)
{
    struct batch *batch = host;
    uint64_t count = batch->asked->count;
    unsigned long long done = finished, all = count;
    if (batch->terminal)
        fprintf(stderr, "\r%llu of %llu seeds%s", done, all, finished == count ? "\r\033[K" : "");
    else if (!batch->asked->tap && count >= 100 && finished % (count / 10) == 0)
        fprintf(stderr, "%llu of %llu seeds\n", done, all);
}

static int64_t cpu_us(void)
{
    struct rusage self, children;
    getrusage(RUSAGE_SELF, &self);
    getrusage(RUSAGE_CHILDREN, &children);
    int64_t s = self.ru_utime.tv_sec + self.ru_stime.tv_sec + children.ru_utime.tv_sec +
                children.ru_stime.tv_sec;
    return s * 1000000 + self.ru_utime.tv_usec + self.ru_stime.tv_usec + children.ru_utime.tv_usec +
           children.ru_stime.tv_usec;
}

int sim_play_batch(const struct sim_batch *asked)
{
    struct batch batch = {.asked = asked, .terminal = !asked->tap && isatty(2)};
    struct sim_pool pool = {.jobs = asked->jobs,
        .count = asked->count,
        .bytes = sizeof(struct played),
        .seconds_max = SIM_SEED_S_MAX,
        .work = play_seed,
        .done = seed_done,
        .progress = progress,
        .host = &batch};
    int64_t before = cpu_us();
    sim_pool_run(&pool);
    struct sim_total *total = &batch.total;
    if (asked->probes) {
        sim_recorded_reach_probes(SIM_SEEDS_FILE, total);
        sim_total_check(total);
    }
    if (asked->tap) {
        printf("1..%llu\n", (unsigned long long)asked->count);
    } else {
        sim_total_print(total, cpu_us() - before);
        uint64_t failed = total->failed + total->checks_failed;
        if (total->known > 0)
            printf("# %llu known failures, which count neither as passed nor as failed\n",
                (unsigned long long)total->known);
        printf("%llu passed, %llu failed\n",
            (unsigned long long)(total->seeds + total->checks - failed - total->known),
            (unsigned long long)failed);
    }
    return total->failed + total->checks_failed > 0 || asked->count == 0;
}

// ---- the smallest that fails -------------------------------------------------------------------

struct shrink {
    struct sim_options options;
    struct sim_report report, last; // of the try under way; of the smallest that failed
    int played;
    bool died, dies; // the try under way did; the first one did
};

static void try_work(void *host, uint64_t index, void *ret_result)
{
    struct shrink *shrink = host;
    (void)index;
    sim_play(&shrink->options, ret_result);
}

static void try_done(void *host, uint64_t index, const void *result, const char *died)
{
    struct shrink *shrink = host;
    (void)index;
    memcpy(&shrink->report, result, sizeof shrink->report);
    shrink->died = died != NULL;
    if (died != NULL) { // nobody told what it was made of: as it was before
        shrink->report = shrink->last;
        shrink->report.failed = true;
        snprintf(shrink->report.story, sizeof shrink->report.story, "%s", died);
    }
}

static bool try(void *host, const struct sim_edit *edit, struct sim_shape *ret_shape)
{
    struct shrink *shrink = host;
    shrink->options.edit = *edit;
    struct sim_pool pool = {.jobs = 1,
        .count = 1,
        .bytes = sizeof(struct sim_report),
        .seconds_max = TRY_S_MAX,
        .work = try_work,
        .done = try_done,
        .host = shrink};
    sim_pool_run(&pool);
    const struct sim_report *report = &shrink->report;
    if (shrink->played++ == 0)
        shrink->dies = shrink->died;
    // A death tells nothing of itself, so it is a failure only if that is what is being shrunk.
    if (!report->failed || shrink->died != shrink->dies)
        return false;
    if (isatty(2))
        fprintf(stderr, "\r%llu events, still fails\033[K", (unsigned long long)report->events);
    shrink->last = *report;
    *ret_shape = (struct sim_shape){.on = report->on & ~edit->without,
        .nodes = report->nodes,
        .clients = report->clients,
        .keys = report->keys,
        .ops = report->ops,
        .until_ms = report->until_ms,
        .liveness = report->live_ms > 0,
        .events = report->events};
    memcpy(ret_shape->action, report->action, sizeof ret_shape->action);
    return true;
}

int sim_play_minimised(const struct sim_options *options)
{
    static struct shrink shrink;
    shrink.options = *options;
    struct sim_minimiser minimiser = {.fails = try, .host = &shrink, .tries_max = TRIES_MAX};
    struct sim_edit edit = options->edit;
    if (!sim_minimise(&minimiser, &edit)) {
        printf("seed %llu does not fail: nothing to make smaller\n",
            (unsigned long long)options->seed);
        return 1;
    }
    if (isatty(2))
        fprintf(stderr, "\r\033[K");
    int actions = 0;
    for (int fault = 0; fault < SIM_FAULT_COUNT; fault++)
        actions += __builtin_popcount(minimiser.shape.action[fault]);
    struct sim_options smallest = *options;
    smallest.edit = edit;
    struct sim_shape shape; // the last try was another one, and may have failed too late to be kept
    bool again = try(&shrink, &edit, &shape);
    gr_assert(again);
    printf("smallest after %d runs: %llu events, %d actions, %d nodes, %d clients, "
           "%d keys, %lld ms of faults\n",
        minimiser.tries, (unsigned long long)shrink.last.events, actions, minimiser.shape.nodes,
        minimiser.shape.clients, minimiser.shape.keys, (long long)minimiser.shape.until_ms);
    printf("story: %s\nreplay: ", shrink.last.story);
    sim_print_replay(stdout, &smallest);
    return 0;
}
