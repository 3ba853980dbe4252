// The list of seeds that are known to fail, each with the exact failure that is expected.
#ifndef GR_SIM_KNOWN_H
#define GR_SIM_KNOWN_H

#include "sim/sim.h"

enum { SIM_KNOWN_MAX = 256 };

struct sim_known {
    uint64_t count;
    uint64_t seed[SIM_KNOWN_MAX];
    char story[SIM_KNOWN_MAX][sizeof((struct sim_report *)0)->story];
};

// False if the file cannot be read or is malformed, which is explained on stderr.
bool sim_known_read(const char *path, struct sim_known *ret);
// Applies the list to the report of a seed; `known` may be NULL. True: the seed failed as listed, and
// the report no longer counts as failed. A listed seed with any other result is made a failure.
bool sim_known_judge(const struct sim_known *known, uint64_t seed, struct sim_report *report);

#endif
