// Threads that run jobs from one queue for the event loop.
#ifndef GR_SHELL_STORAGE_CREW_H
#define GR_SHELL_STORAGE_CREW_H

#include "base/list.h"

enum { GR_CREW_THREADS_MAX = 32, GR_CREW_STUCK_MS = 1 };

struct gr_crew;
// Runs on one of the threads, and takes over the job.
typedef void gr_crew_run(void *host, struct gr_list_node *job);

struct gr_crew *gr_crew_new(uint32_t threads_max, gr_crew_run *run, void *host);
void gr_crew_free(struct gr_crew *crew); // after the queued jobs have run
// Queues a job. It may not start before gr_crew_wake.
void gr_crew_add(struct gr_crew *crew, struct gr_list_node *job);
// Starts as many threads as the queue needs. While it returns true, it must be called again after GR_CREW_STUCK_MS.
bool gr_crew_wake(struct gr_crew *crew);
uint32_t gr_crew_queued(struct gr_crew *crew);

#endif
