// A node for scheduler_test.c: one queue that serves CAPACITY cost per second, behind the real scheduler.
#ifndef GR_TEST_UNIT_SCHEDULER_MODEL_H
#define GR_TEST_UNIT_SCHEDULER_MODEL_H

#include <string.h>

#include "core/scheduler/scheduler.h"

enum { CAPACITY = 80000, CLIENTS_MAX = 64, TICK_US = 500, SLA_US = 300000, SECOND_US = 1000000 };

struct client {
    struct gr_account account;
    // It keeps `depth` requests in flight, or sends `rate` per second. A pool has a connection for each.
    int depth, rate;
    bool reads, is_pool;
    size_t bytes;
    int64_t starts_us; // of `rate`
    // Results.
    int in_flight;
    int64_t sent, answered, in_time, refused;
    int64_t longest_us, answered_us, longest_gap_us;
};

struct job {
    struct gr_start start;
    struct gr_request request;
    struct gr_account own; // of a pool's connection
    struct client *client;
    int64_t due_us, ends_us;
};

static struct {
    struct gr_scheduler scheduler;
    struct client client[CLIENTS_MAX];
    int count;
    struct gr_list served;
    int64_t us, free_us, round_trip_us; // A request takes two round trips.
} model;

static inline struct gr_instant model_now(void)
{
    return (struct gr_instant){(model.us + SECOND_US) * 1000};
}

static inline bool model_is_lone(void *host, const struct gr_request *request)
{
    (void)host;
    return model.client[request->ticket >> 32].is_pool;
}

// The clients look at their accounts in every tick.
static inline void model_resume(void *host, struct gr_account *account)
{
    (void)host;
    gr_assert(!account->must_wait);
}

static inline void model_reset(void)
{
    memset(&model, 0, sizeof model);
    model.scheduler = (struct gr_scheduler){
        .queue_wait_max = gr_span_ms(1000), .is_lone = model_is_lone, .resume = model_resume};
}

static inline const struct client *model_add(struct client client)
{
    gr_assert(model.count < CLIENTS_MAX);
    model.client[model.count] = client;
    return &model.client[model.count++];
}

static inline struct gr_account *account_of(struct job *job)
{
    return job->client->is_pool ? &job->own : &job->client->account;
}

static inline void model_send(struct client *client)
{
    struct job *job = gr_hook_memory(NULL, sizeof *job);
    *job = (struct job){.client = client,
        .due_us = client->rate > 0 ? client->starts_us + client->sent * SECOND_US / client->rate
                                   : model.us,
        .start = {.arrived = model_now(), .queued = model_now(), .request = &job->request},
        .request = {.op = client->reads ? GR_OP_GET : GR_OP_PUT,
            .ticket = (uint64_t)(client - model.client) << 32 | (uint64_t)client->sent,
            .value.size = client->reads ? 0 : client->bytes}};
    client->sent++;
    client->in_flight++;
    gr_account_begin(&model.scheduler, account_of(job), &job->request, model_now());
    gr_start_add(&model.scheduler, &job->start);
}

static inline void model_answer(struct job *job, enum gr_err err)
{
    struct client *client = job->client;
    struct gr_sibling value = {.value.size = client->bytes};
    struct gr_result result = {.op = job->request.op,
        .ticket = job->request.ticket,
        .err = err,
        .record = {.sibling = &value, .count = client->reads}};
    gr_start_answered(&model.scheduler, &result);
    gr_account_end(&model.scheduler, account_of(job), &result, model_now());
    gr_account_close(&model.scheduler, &job->own);
    client->in_flight--;
    client->refused += err != GR_OK;
    if (err == GR_OK) {
        client->answered++;
        client->in_time += model.us - job->due_us <= SLA_US;
        client->longest_us = GR_MAX(client->longest_us, model.us - job->due_us);
        client->answered_us = model.us;
    }
    gr_hook_memory(job, 0);
}

static inline void model_start_jobs(void)
{
    struct gr_scheduler *scheduler = &model.scheduler;
    for (struct gr_start *next; (next = gr_start_next(scheduler, model_now(), false)) != NULL;) {
        struct job *job = GR_CONTAINER(next, struct job, start);
        int64_t waited_ns = model_now().ns - gr_start_take(scheduler, next, model_now()).ns;
        gr_start_begun(scheduler);
        if (waited_ns > scheduler->queue_wait_max.ns) { // node-5
            model_answer(job, GR_ERR_BUSY);
            continue;
        }
        int64_t cost = (1 + (int64_t)job->client->bytes / 1024) * (job->client->reads ? 1 : 4);
        model.free_us = GR_MAX(model.free_us, model.us) + cost * SECOND_US / CAPACITY;
        job->ends_us = model.free_us + 2 * model.round_trip_us;
        gr_list_append(&model.served, &job->start.link);
    }
}

// The requests that are open at the end are dropped.
static inline void model_run(int seconds)
{
    struct gr_scheduler *scheduler = &model.scheduler;
    for (; model.us < (int64_t)seconds * SECOND_US; model.us += TICK_US) {
        gr_delay_note_base(&scheduler->delay, model_now(),
            (struct gr_span){model.round_trip_us * 1000},
            (struct gr_span){(int64_t)TICK_US * 1000});
        gr_scheduler_advance(scheduler, model_now());
        while (model.served.count > 0 && ((struct job *)model.served.first)->ends_us <= model.us)
            model_answer((struct job *)gr_list_take(&model.served), GR_OK);
        for (struct client *c = model.client; c < model.client + model.count; c++) {
            while (!c->account.must_wait &&
                   (c->in_flight < c->depth ||
                       c->sent * SECOND_US < c->rate * (model.us - c->starts_us)))
                model_send(c);
            c->longest_gap_us = GR_MAX(c->longest_gap_us, model.us - c->answered_us);
        }
        model_start_jobs();
    }
    struct gr_list *open[] = {&model.served, &scheduler->fresh, &scheduler->overdue};
    for (size_t i = 0; i < GR_COUNT(open); i++)
        while (open[i]->count > 0)
            gr_hook_memory(gr_list_take(open[i]), 0);
}

#endif
