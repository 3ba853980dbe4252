// The events of sim/loaded.c, in the order of their times.
#ifndef GR_SIM_LOADED_EVENTS_H
#define GR_SIM_LOADED_EVENTS_H

#include "base/bytes.h"

enum kind { ARRIVE, DELIVER, SYNC, TURN_END, WAKE };

struct event {
    int64_t at;
    uint64_t order;
    enum kind kind;
    int node;
    int peer;              // DELIVER
    struct gr_bytes frame; // DELIVER: owned
    uint64_t number;       // SYNC; ARRIVE: the request
};

struct event_queue {
    struct event *heap;
    size_t heap_count, heap_capacity;
    uint64_t order;
};

static inline bool before(const struct event *a, const struct event *b)
{
    return a->at < b->at || (a->at == b->at && a->order < b->order);
}

static inline void push(struct event_queue *queue, struct event event)
{
    if (queue->heap_count + 2 > queue->heap_capacity) {
        queue->heap_capacity = GR_MAX(queue->heap_capacity * 2, 1024);
        queue->heap = gr_hook_memory(queue->heap, queue->heap_capacity * sizeof *queue->heap);
    }
    event.order = ++queue->order;
    size_t at = ++queue->heap_count;
    for (; at > 1 && before(&event, &queue->heap[at / 2]); at /= 2)
        queue->heap[at] = queue->heap[at / 2];
    queue->heap[at] = event;
}

static inline struct event pop(struct event_queue *queue)
{
    struct event first = queue->heap[1], last = queue->heap[queue->heap_count--];
    size_t at = 1;
    while (at * 2 <= queue->heap_count) {
        size_t child = at * 2;
        if (child < queue->heap_count && before(&queue->heap[child + 1], &queue->heap[child]))
            child++;
        if (!before(&queue->heap[child], &last))
            break;
        queue->heap[at] = queue->heap[child];
        at = child;
    }
    queue->heap[at] = last;
    return first;
}

#endif
