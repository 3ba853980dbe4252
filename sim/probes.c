// Seeds for the probes that a thousand random seeds can miss.
//
// A large batch of seeds fails unless it reaches every probe. For a rare probe, the batch also
// plays the seed recorded here. A change to the core or the simulator changes what a seed does, so
// a seed that misses its probe starts a search. Record the seed that the search prints.
#include "sim/seeds.h"

enum { SEARCH_SEEDS_MAX = 5000 };

static const struct rare_probe {
    enum gr_probe probe;
    enum sim_fault with; // every run of the search has this class of fault
    uint64_t seed;
} rare[] = {
    {GR_PROBE_MESSAGE_LATE, SIM_PAUSE, 803},
    {GR_PROBE_EXCHANGE_DISPUTED, SIM_LOST_RECORD, 171},
    {GR_PROBE_HEARSAY, SIM_LOST_RECORD, 19},
};

// Returns how often the first run that reaches the probe does so. Returns 0 if no run reaches it,
// or if a run fails. Prints the result as a TAP comment.
static uint64_t reach(const struct rare_probe *wanted)
{
    static struct sim_report report;
    for (uint64_t tried = 0; tried <= SEARCH_SEEDS_MAX; tried++) {
        struct sim_options options = {.seed = tried == 0 ? wanted->seed : tried};
        options.edit.with = 1U << wanted->with;
        sim_play(&options, &report);
        uint64_t times = report.probes.reached[wanted->probe];
        if (times == 0 && !report.failed)
            continue;
        printf("# %s: ", report.failed ? report.story : gr_probe_text(wanted->probe));
        sim_print_replay(stdout, &options);
        return report.failed ? 0 : times;
    }
    return 0;
}

void sim_reach_rare_probes(struct sim_total *total)
{
    for (size_t i = 0; i < GR_COUNT(rare); i++)
        if (total->probes.reached[rare[i].probe] == 0)
            total->probes.reached[rare[i].probe] = reach(&rare[i]);
}

int sim_play_rare_probes(void)
{
    int failed = 0;
    printf("1..%zu\n", GR_COUNT(rare));
    for (size_t i = 0; i < GR_COUNT(rare); i++) {
        bool reached = reach(&rare[i]) > 0;
        printf("%s %zu - %s\n", reached ? "ok" : "not ok", i + 1, gr_probe_text(rare[i].probe));
        failed += !reached;
    }
    return failed > 0;
}
