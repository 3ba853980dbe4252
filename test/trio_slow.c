// The slowness of the nodes of a trio: when their events take place. See trio.h.
#include "test/trio_slow.h"

#include <string.h>

enum { NODES_MAX = 8 };

static struct {
    struct trio_slowness of[NODES_MAX];
    int64_t free_ns[NODES_MAX][NODES_MAX]; // when a link has carried all its messages
} slow;

void trio_slow(int node, struct trio_slowness slowness)
{
    gr_assert(node < NODES_MAX);
    slow.of[node] = slowness;
}

void trio_slow_reset(void)
{
    memset(&slow, 0, sizeof slow);
}

int64_t trio_slow_arrival_ns(int from, int to, size_t bytes, int64_t now_ns)
{
    if (from >= NODES_MAX || to >= NODES_MAX)
        return now_ns;
    int64_t rate = GR_MAX(slow.of[from].bytes_out_per_s, slow.of[to].bytes_in_per_s);
    int64_t *free_ns = &slow.free_ns[from][to];
    *free_ns =
        GR_MAX(*free_ns, now_ns) + (rate > 0 ? (int64_t)bytes * gr_span_ms(1000).ns / rate : 0);
    return *free_ns + gr_span_ms(slow.of[from].distance_ms + slow.of[to].distance_ms).ns;
}

int64_t trio_queued_ms(int from, int to)
{
    return GR_MAX(slow.free_ns[from][to] / gr_span_ms(1).ns - trio_ms(), 0);
}

int64_t trio_slow_store_ns(int node, bool syncs)
{
    return node >= NODES_MAX ? 0
                             : gr_span_ms(syncs ? slow.of[node].sync_ms : slow.of[node].read_ms).ns;
}

int64_t trio_slow_runs_ns(int node, int64_t at_ns)
{
    int64_t period_ns = node >= NODES_MAX ? 0 : gr_span_ms(slow.of[node].period_ms).ns;
    if (period_ns == 0 || at_ns == INT64_MAX || at_ns % period_ns < period_ns / 10)
        return at_ns;
    return at_ns - at_ns % period_ns + period_ns;
}
