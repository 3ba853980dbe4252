// Checks and records the seeds of seeds.txt.
//
// A target is a mutation whose row in core/canary.h names the simulator, or a probe that a thousand
// random seeds can miss. A change to the core or the simulator changes what a seed does, so a
// recorded seed can become stale.
//
//   recorded-1  Each target has exactly one seed, and each seed has a target.
//   recorded-2  A seed detects a mutation if its run fails with the mutation and passes without it.
//       It detects a probe if its run reaches the probe and passes.
//   recorded-3  A check plays only the recorded seeds, and fails for a stale one. Recording searches
//       only for the targets whose seed is stale or missing.
//
// Limits: a search ends after MUTATION_SEEDS_MAX or PROBE_SEEDS_MAX seeds.
#include "sim/recorded.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "sim/pool.h"

#define RECORD_COMMAND "make sim-canaries"

enum { MUTATION_SEEDS_MAX = 1000, PROBE_SEEDS_MAX = 5000 };

static const struct {
    const char *name;
    enum gr_probe probe;
    const char *detector; // as in core/canary.h
} rare_probes[] = {
    {"probe/message-late", GR_PROBE_MESSAGE_LATE, "sim/pause"},
    {"probe/exchange-disputed", GR_PROBE_EXCHANGE_DISPUTED, "sim/lost-record"},
    {"probe/hearsay", GR_PROBE_HEARSAY, "sim/lost-record"},
};

struct target {
    const char *name;
    struct sim_options options; // with the recorded seed, or seed 0
    enum gr_probe probe;        // if `options` has no mutation
};

struct targets {
    struct target target[GR_CANARY_COUNT + GR_COUNT(rare_probes)];
    size_t count;
    bool searches, tap;
    size_t failed;
};

struct outcome {
    uint64_t seed; // 0: no seed has detected the target
    char story[512];
};

// ---- targets -----------------------------------------------------------------------------------

static bool is_probe(const struct target *target)
{
    return target->options.canary == GR_CANARY_NONE;
}

// Returns false if the last of the detectors is not the simulator.
static bool apply_detector(const char *detectors, struct sim_options *options)
{
    const char *space = strrchr(detectors, ' '), *last = space == NULL ? detectors : space + 1;
    uint32_t faults = 0;
    if (strncmp(last, "sim/", 4) != 0)
        return false;
    const char *name = last + 4;
    if (strcmp(name, "transactions") == 0) {
        options->edit.transactions = true;
    } else if (strcmp(name, "strict") == 0 || strcmp(name, "conditional") == 0) {
        options->edit.strict = true;
        options->edit.conditional = strcmp(name, "conditional") == 0;
    } else if (strcmp(name, "crowd") == 0) {
        options->workload = SIM_WORKLOAD_CROWD;
    } else if (strcmp(name, "overload") == 0) {
        options->workload = SIM_WORKLOAD_OVERLOAD;
    } else if (strcmp(name, "keys") == 0 || sim_faults_parse(name, &faults)) {
        options->workload = SIM_WORKLOAD_KEYS;
        options->edit.with |= faults;
    } else {
        (void)fprintf(stderr, "gramme-sim: the detector %s is no workload or fault class\n", last);
        exit(2);
    }
    return true;
}

bool sim_mutate(struct sim_options *options, enum gr_canary canary)
{
    static const char *const detectors[GR_CANARY_COUNT] = {
#define X(symbol, name, tests, text) tests,
        GR_CANARIES(X)
#undef X
    };
    options->canary = canary;
    return apply_detector(detectors[canary], options);
}

static void list_targets(struct targets *all)
{
    for (enum gr_canary canary = GR_CANARY_NONE + 1; canary < GR_CANARY_COUNT; canary++) {
        struct target target = {.name = gr_canary_name(canary)};
        if (sim_mutate(&target.options, canary))
            all->target[all->count++] = target;
    }
    for (size_t i = 0; i < GR_COUNT(rare_probes); i++) {
        struct target target = {.name = rare_probes[i].name, .probe = rare_probes[i].probe};
        bool is_simulated = apply_detector(rare_probes[i].detector, &target.options);
        gr_assert(is_simulated);
        all->target[all->count++] = target;
    }
}

// ---- the file ----------------------------------------------------------------------------------

// recorded-1. Returns what is wrong with the line, or NULL.
static const char *read_line(struct targets *all, char *line)
{
    char *end = NULL, *space = strchr(line, ' ');
    uint64_t seed = space == NULL ? 0 : strtoull(space, &end, 10);
    if (seed == 0 || (*end != '\n' && *end != 0))
        return "expected a name and a seed";
    *space = 0;
    for (struct target *target = all->target; target < all->target + all->count; target++) {
        if (strcmp(target->name, line) != 0)
            continue;
        if (target->options.seed != 0)
            return "the name is listed twice";
        target->options.seed = seed;
        return NULL;
    }
    return "the seed belongs to no simulated mutation or rare probe";
}

// Prints the cause of a failure. A search skips wrong lines, such as those of a merge conflict.
static bool read_seeds(struct targets *all, const char *path)
{
    FILE *file = fopen(path, "r");
    if (file == NULL) {
        perror(path);
        return false;
    }
    char line[256];
    bool ok = true;
    for (int number = 1; fgets(line, sizeof line, file) != NULL; number++) {
        const char *wrong = line[0] == '#' ? NULL : read_line(all, line);
        if (wrong == NULL || all->searches)
            continue;
        (void)fprintf(stderr, "%s:%d: %s. Run `" RECORD_COMMAND "`\n", path, number, wrong);
        ok = false;
    }
    if (ferror(file)) {
        perror(path);
        ok = false;
    }
    (void)fclose(file);
    return ok;
}

static bool write_seeds(const struct targets *all, const char *path)
{
    FILE *file = fopen(path, "w");
    if (file == NULL) {
        perror(path);
        return false;
    }
    bool ok = fputs("# Mutations and rare probes, each with a seed that detects it. "
                    "`" RECORD_COMMAND "` writes this file.\n",
                  file) >= 0;
    for (const struct target *target = all->target; target < all->target + all->count; target++)
        if (target->options.seed != 0)
            ok &= fprintf(file, "%s %" PRIu64 "\n", target->name, target->options.seed) > 0;
    ok &= fclose(file) == 0;
    if (!ok)
        perror(path);
    return ok;
}

// ---- playing -----------------------------------------------------------------------------------

static int seeds_max(const struct target *target)
{
    return is_probe(target) ? PROBE_SEEDS_MAX : MUTATION_SEEDS_MAX;
}

// recorded-2.
static struct outcome try_seed(const struct target *target, uint64_t seed)
{
    static struct sim_report report;
    struct outcome outcome = {.seed = seed, .story = "the run reaches the probe"};
    struct sim_options options = target->options;
    options.seed = seed;
    sim_pool_limit(SIM_SEED_S_MAX);
    if (!is_probe(target)) {
        sim_play(&options, &report);
        if (!report.failed)
            return (struct outcome){.story = "the run passes with the mutation"};
        (void)snprintf(outcome.story, sizeof outcome.story, "%s", report.story);
        options.canary = GR_CANARY_NONE;
    }
    sim_play(&options, &report);
    if (report.failed) {
        outcome.seed = 0;
        (void)snprintf(outcome.story, sizeof outcome.story,
            "the run fails without a mutation: %.400s", report.story);
        // A search goes on, and must not hide the defect.
        (void)fprintf(stderr, "gramme-sim: %s\n  replay: ", outcome.story);
        sim_print_replay(stderr, &options);
    } else if (is_probe(target) && report.probes.reached[target->probe] == 0) {
        return (struct outcome){.story = "the run misses the probe"};
    }
    return outcome;
}

// recorded-3.
static void play_target(void *host, uint64_t index, void *ret_result)
{
    const struct targets *all = host;
    const struct target *target = &all->target[index];
    struct outcome outcome = {0};
    if (target->options.seed != 0)
        outcome = try_seed(target, target->options.seed);
    for (int seed = 1; all->searches && outcome.seed == 0 && seed <= seeds_max(target); seed++)
        outcome = try_seed(target, (uint64_t)seed);
    memcpy(ret_result, &outcome, sizeof outcome);
}

static void on_played(void *host, uint64_t index, const void *result, const char *died)
{
    struct targets *all = host;
    struct target *target = &all->target[index];
    struct outcome outcome;
    memcpy(&outcome, result, sizeof outcome);
    printf("%s%s ", !all->tap ? "" : outcome.seed != 0 ? "ok - " : "not ok - ", target->name);
    if (died != NULL)
        printf("has no result: %s\n", died);
    else if (outcome.seed != 0)
        printf("noticed at seed %" PRIu64 " of %d: %s\n", outcome.seed, seeds_max(target),
            outcome.story);
    else if (all->searches)
        printf("NOT noticed within %d seeds: %s\n", seeds_max(target),
            is_probe(target) ? gr_probe_text(target->probe)
                             : gr_canary_text(target->options.canary));
    else if (target->options.seed == 0)
        printf("has no recorded seed. Run `" RECORD_COMMAND "`\n");
    else
        printf("has the stale seed %" PRIu64 ": %s. Run `" RECORD_COMMAND "`\n",
            target->options.seed, outcome.story);
    (void)fflush(stdout);
    target->options.seed = outcome.seed;
    all->failed += outcome.seed == 0;
}

static int play_targets(struct targets *all, int jobs)
{
    sim_pool_run(&(struct sim_pool){.jobs = jobs,
        .count = all->count,
        .bytes = sizeof(struct outcome),
        .work = play_target,
        .done = on_played,
        .host = all});
    if (all->tap)
        printf("1..%zu\n", all->count);
    else
        printf("%zu passed, %zu failed\n", all->count - all->failed, all->failed);
    return all->failed != 0;
}

int sim_recorded_play(enum sim_recorded_task task, const char *path, int jobs, bool tap)
{
    struct targets all = {.searches = task == SIM_RECORD, .tap = tap};
    list_targets(&all);
    if (!read_seeds(&all, path))
        return 2;
    size_t count = 0;
    for (size_t i = 0; i < all.count; i++)
        if (task == SIM_RECORD || is_probe(&all.target[i]) == (task == SIM_CHECK_PROBES))
            all.target[count++] = all.target[i];
    all.count = count;
    int code = play_targets(&all, jobs);
    return task == SIM_RECORD && !write_seeds(&all, path) ? 2 : code;
}

int sim_search(const struct sim_options *options, bool tap)
{
    struct targets all = {.count = 1, .searches = true, .tap = tap};
    all.target[0] = (struct target){.name = gr_canary_name(options->canary), .options = *options};
    return play_targets(&all, 1);
}

void sim_recorded_reach_probes(const char *path, struct sim_total *total)
{
    static struct sim_report report;
    struct targets all = {0};
    list_targets(&all);
    if (!read_seeds(&all, path))
        return;
    for (const struct target *target = all.target; target < all.target + all.count; target++) {
        if (!is_probe(target) || total->probes.reached[target->probe] > 0)
            continue;
        sim_play(&target->options, &report);
        if (report.failed || report.probes.reached[target->probe] == 0)
            (void)fprintf(stderr, "%s has a stale seed. Run `" RECORD_COMMAND "`\n", target->name);
        else
            total->probes.reached[target->probe] = report.probes.reached[target->probe];
    }
}
