// What trio.c asks of trio_slow.c.
#ifndef GR_TEST_TRIO_SLOW_H
#define GR_TEST_TRIO_SLOW_H

#include "test/trio.h"

void trio_slow_reset(void);
// When a message arrives that is sent now.
int64_t trio_slow_arrival_ns(int from, int to, size_t bytes, int64_t now_ns);
// The time of a sync, or else of a read.
int64_t trio_slow_store_ns(int node, bool syncs);
// The first time from `at_ns` on at which the node runs.
int64_t trio_slow_runs_ns(int node, int64_t at_ns);

#endif
