// Recorded seeds: one for each mutation that the simulator detects, and one for each rare probe.
#ifndef GR_SIM_RECORDED_H
#define GR_SIM_RECORDED_H

#include "sim/seeds.h"

enum sim_recorded_task {
    SIM_CHECK_MUTATIONS,
    SIM_CHECK_PROBES,
    SIM_RECORD, // checks both, replaces the stale seeds and rewrites the file
};

// Plays the seeds of the file at `path`, and prints a line for each. Returns an exit code.
int sim_recorded_play(enum sim_recorded_task task, const char *path, int jobs, bool tap);
// Adds to `total` the rare probes that it lacks and that their recorded seeds reach.
void sim_recorded_reach_probes(const char *path, struct sim_total *total);

// Enables the mutation in `options`, with the workload and faults that its row in core/canary.h names.
// Returns false if the row does not name the simulator. The workload and faults are then unchanged.
bool sim_mutate(struct sim_options *options, enum gr_canary canary);
// Prints the first seed that detects the mutation of `options`. Returns an exit code.
int sim_search(const struct sim_options *options, bool tap);

#endif
