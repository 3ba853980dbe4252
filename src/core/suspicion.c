// Notes which members may be slow, and times this node's store (health-1). health.c then checks and judges them.
//
// Owns: the stopwatches of node->health, and `suspected_until` of each member.
#include "core/inside.h"

enum {
    SUSPECT_MS = 1000,

    RECENT_NS = 200 * 1000000,
    FLOOR_NS = GR_STORE_FLOOR_MS * 1000000
};

void gr_health_suspect(struct gr_node *node, uint16_t member)
{
    if (node->config.skips_checks)
        return;
    node->peer[member].health.suspected_until = gr_instant_after(node->now, gr_span_ms(SUSPECT_MS));
    if (node->health.timer.place == 0)
        gr_timer_set(&node->timers, &node->health.timer, node->now);
}

// Time during which this node did not run is not the store's (node-6).
static int64_t running_ns(const struct gr_node *node, const struct gr_stopwatch *watch)
{
    return watch->id == 0 ? 0 : node->now.ns - GR_MAX(watch->began.ns, node->back.ns);
}

static int64_t recent_ns(const struct gr_node *node, const struct gr_stopwatch *watch)
{
    int64_t age_ns = node->now.ns - watch->ended.ns;
    return watch->ended.ns != 0 && age_ns < RECENT_NS ? watch->took.ns : 0;
}

void gr_stopwatch_check(struct gr_node *node, const struct gr_stopwatch *watch)
{
    if (running_ns(node, watch) > FLOOR_NS) // it may never end
        gr_health_suspect(node, node->config.self);
}

void gr_stopwatch_record(struct gr_node *node, struct gr_stopwatch *watch)
{
    int64_t ns = running_ns(node, watch);
    if (ns >= recent_ns(node, watch)) {
        watch->took.ns = ns;
        watch->ended = node->now;
    }
    if (ns > FLOOR_NS)
        gr_health_suspect(node, node->config.self);
}

struct gr_span gr_stopwatch_read(const struct gr_node *node, const struct gr_stopwatch *watch)
{
    return (struct gr_span){GR_MAX(running_ns(node, watch), recent_ns(node, watch))};
}
