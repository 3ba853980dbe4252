// The simulator's event queue: all future events, ordered by simulated time.
#include "sim/world.h"

static bool before(const struct sim_event *a, const struct sim_event *b)
{
    return a->at < b->at || (a->at == b->at && a->order < b->order);
}

static void rise(struct sim *sim, struct sim_event *event, size_t at)
{
    for (; at > 1 && before(event, sim->heap[at / 2]); at /= 2)
        sim->heap[at] = sim->heap[at / 2];
    sim->heap[at] = event;
}

struct sim_event *sim_push(struct sim *sim, enum sim_event_kind kind, int node, int64_t delay)
{
    if (sim->heap_count + 1 >= sim->heap_capacity) {
        sim->heap_capacity = GR_MAX(sim->heap_capacity * 2, 256);
        sim->heap = gr_hook_memory(sim->heap, sim->heap_capacity * sizeof(struct sim_event *));
    }
    struct sim_event *event = gr_hook_memory(NULL, sizeof *event);
    *event = (struct sim_event){.at = sim->now + delay,
        .order = ++sim->order,
        .kind = kind,
        .node = node,
        .life = node >= 0 ? sim->node[node].life : 0};
    rise(sim, event, ++sim->heap_count);
    return event;
}

void sim_end_pause(struct sim *sim, int node)
{
    int64_t until = sim->node[node].paused_until;
    if (until <= sim->now)
        return;
    sim->node[node].paused_until = sim->now;
    for (size_t at = 1; at <= sim->heap_count; at++) {
        struct sim_event *event = sim->heap[at];
        if (event->node != node || event->waited == 0 || event->at != until)
            continue;
        event->waited -= until - sim->now;
        event->at = sim->now;
        rise(sim, event, at);
    }
}

struct sim_event *sim_pop(struct sim *sim)
{
    if (sim->heap_count == 0)
        return NULL;
    struct sim_event *first = sim->heap[1], *last = sim->heap[sim->heap_count--];
    size_t at = 1;
    while (at * 2 <= sim->heap_count) {
        size_t child = at * 2;
        if (child < sim->heap_count && before(sim->heap[child + 1], sim->heap[child]))
            child++;
        if (!before(sim->heap[child], last))
            break;
        sim->heap[at] = sim->heap[child];
        at = child;
    }
    sim->heap[at] = last;
    return first;
}

void sim_event_free(struct sim_event *event)
{
    gr_hook_memory((void *)event->frame.data, 0);
    gr_arena_deinit(&event->arena);
    gr_hook_memory(event, 0);
}

int64_t sim_within(struct gr_random *random, int64_t from_us, int64_t to_us)
{
    return 1000 * (from_us + (int64_t)gr_random_below(random, (uint64_t)(to_us - from_us + 1)));
}
