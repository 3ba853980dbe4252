// Tests the scheduler (core/scheduler/) on a simulated node.
#include <stdio.h>

#include "base/random.h"
#include "test/unit/scheduler_model.h"

enum { SECONDS = 4, KIB = 1024, SMALL_WRITES = CAPACITY / 4 * SECONDS };

static const struct client light = {.rate = 200, .reads = true};
static const struct client loader = {.depth = 128, .bytes = KIB};

static int64_t cost_of_all(void)
{
    int64_t cost = 0;
    for (int i = 0; i < model.count; i++)
        cost += model.client[i].account.cost;
    return cost;
}

static int64_t percent_used(void)
{
    return 100 * cost_of_all() / CAPACITY / SECONDS;
}

static bool protects_from(struct client heavy)
{
    const struct client *other = model_add(light);
    for (int i = 0; i < 4; i++)
        model_add(heavy);
    model_run(SECONDS);
    return other->in_time >= other->sent - other->in_flight && other->account.slowed.ns == 0 &&
           model.scheduler.delay.us < 15000 && percent_used() >= 15;
}

// share-2, share-3.
static bool large_writes_are_slowed(void)
{
    return protects_from((struct client){.depth = 128, .bytes = (size_t)100 * KIB});
}

// share-1.
static bool large_reads_are_slowed(void)
{
    return protects_from((struct client){.depth = 8, .bytes = (size_t)200 * KIB, .reads = true});
}

// share-2, share-3.
static bool many_loaders_count_as_two(void)
{
    const struct client *other = model_add(light);
    for (int i = 0; i < 40; i++)
        model_add(loader);
    model_run(SECONDS);
    return other->longest_us < SLA_US && model.scheduler.delay.us < 8000 && percent_used() >= 40;
}

// share-2. The other client starts when the loaders have used up their bursts. It spends twice as much as each.
static bool busy_client_is_spared(void)
{
    const struct client *other =
        model_add((struct client){.rate = 700, .starts_us = (int64_t)SECONDS * SECOND_US});
    for (int i = 0; i < 50; i++)
        model_add(loader);
    model_run(2 * SECONDS);
    return other->answered > 0 && other->longest_us < SLA_US && other->account.slowed.ns == 0;
}

// share-4. The loaders come first, so the other client has many requests in flight from its start.
static bool delayed_client_stays_light(void)
{
    model.scheduler.peers_are_quiet = true;
    for (int i = 0; i < 40; i++)
        model_add(loader);
    model_add((struct client){.rate = 150});
    model_run(SECONDS);
    return gr_scheduler_has_light(&model.scheduler) && model.scheduler.delay.us < 8000;
}

// share-4. The other client spends more than LIGHT_RATE, and starts into the delay of a quiet node.
static bool busy_client_stays_light(void)
{
    model.scheduler.peers_are_quiet = true;
    for (int i = 0; i < 4; i++)
        model_add((struct client){.depth = 8, .bytes = (size_t)100 * KIB});
    model_add((struct client){
        .rate = 20, .bytes = (size_t)10 * KIB, .starts_us = 2 * (int64_t)SECOND_US});
    model_run(2 * SECONDS);
    return gr_scheduler_has_light(&model.scheduler);
}

// delay-5. Fifty connections take turns with a lock, for 5 ms each. Another one is answered within a tick.
static bool hot_key_slows_nobody(void)
{
    enum { WAITERS = 50, TURN_US = 5000 };
    struct gr_scheduler *scheduler = &model.scheduler;
    for (; model.us < (int64_t)SECONDS * SECOND_US; model.us += TICK_US) {
        gr_scheduler_advance(scheduler, model_now());
        bool is_turn = model.us % TURN_US == 0;
        struct gr_account *account =
            &model.client[is_turn ? model.us / TURN_US % WAITERS : WAITERS].account;
        if (account->in_flight[1].count > 0)
            gr_account_end(
                scheduler, account, &(struct gr_result){.op = GR_OP_UPDATE}, model_now());
        gr_account_begin(scheduler, account,
            &(struct gr_request){.op = GR_OP_UPDATE, .key.hash = is_turn}, model_now());
    }
    return model.client[WAITERS].account.slowed.ns == 0 && scheduler->delay.us < 2000;
}

// share-4.
static bool loaders_alone_are_not_slowed(void)
{
    model.scheduler.peers_are_quiet = true;
    const struct client *first = model_add(loader);
    model_add(loader);
    model_run(SECONDS);
    return first->account.slowed.ns == 0 && percent_used() >= 95;
}

static bool loaders_yield_to_the_clients_of_peers(void)
{
    const struct client *first = model_add(loader);
    model_add(loader);
    model_run(SECONDS);
    return gr_account_is_slowed(&first->account, model_now()) &&
           gr_account_rate(&first->account, model_now()) > 0;
}

// share-5.
static bool draining_node_slows_nobody(void)
{
    model.scheduler.is_draining = true;
    model_add(light);
    const struct client *heavy = model_add(loader);
    model_run(SECONDS);
    return heavy->account.slowed.ns == 0 && percent_used() >= 90;
}

// delay-3.
static bool distance_is_no_delay(void)
{
    model.round_trip_us = 80000;
    model_add(light);
    const struct client *heavy = model_add(loader);
    model_run(SECONDS);
    return heavy->account.slowed.ns == 0 && heavy->answered > 0;
}

// start_queue-2, start_queue-3, start_queue-4.
static bool overload_keeps_its_goodput(void)
{
    const struct client *pool = model_add((struct client){.rate = CAPACITY / 2, .is_pool = true});
    model_run(SECONDS);
    return pool->in_time >= SMALL_WRITES * 7 / 10 && pool->refused > 0 &&
           pool->answered - pool->in_time >= SMALL_WRITES / 16;
}

// start_queue-4.
static bool pipelines_are_not_refused(void)
{
    model.scheduler.queue_wait_max = gr_span_ms(50);
    model_add((struct client){.rate = CAPACITY / 2, .is_pool = true});
    const struct client *heavy = model_add(loader);
    model_run(SECONDS);
    return heavy->refused == 0 && heavy->answered > 2 * (int64_t)loader.depth;
}

// start_queue-5.
static bool abort_stays_behind(void)
{
    struct gr_scheduler *scheduler = &model.scheduler;
    model_add((struct client){.is_pool = true});
    struct gr_start step = {.request = &(struct gr_request){.op = GR_OP_UPDATE}};
    struct gr_start abort = {
        .request = &(struct gr_request){.op = GR_OP_ABORT}, .arrived = model_now()};
    scheduler->delay.us = 50000;
    gr_start_add(scheduler, &step);
    gr_start_add(scheduler, &abort);
    struct gr_start rest = {
        .request = &(struct gr_request){.op = GR_OP_UPDATE, .run.continues = true},
        .arrived = model_now()};
    bool is_first =
        gr_start_next(scheduler, model_now(), false) == &step && step.queue == &scheduler->overdue;
    gr_start_add(scheduler, &rest); // run-5
    is_first &= gr_start_next(scheduler, model_now(), false) == &rest;
    model_reset();
    return is_first;
}

// share-5. Random mixes of clients, half of them beside an overload.
static bool no_connection_starves(void)
{
    bool holds = true;
    for (uint64_t seed = 1; seed <= 16 && holds; seed++) {
        struct gr_random random;
        gr_random_init(&random, seed);
        model_reset();
        model.scheduler.peers_are_quiet = gr_random_chance(&random, 500);
        model_add((struct client){.rate = seed % 2 == 0 ? CAPACITY / 3 : 100, .is_pool = true});
        for (uint64_t left = 1 + gr_random_below(&random, 6); left > 0; left--) {
            struct client client = {.bytes = (size_t)KIB << gr_random_below(&random, 11)};
            client.reads = gr_random_chance(&random, 500);
            client.depth = 1 + (int)gr_random_below(&random, client.reads ? 8 : 128);
            model_add(client);
        }
        model_run(2 * SECONDS);
        for (int i = 1; i < model.count; i++)
            holds &= model.client[i].refused == 0 &&
                     model.client[i].longest_gap_us < 2 * (int64_t)SECOND_US;
    }
    return holds;
}

int main(void)
{
    static const struct {
        const char *name;
        bool (*holds)(void);
    } cases[] = {
        {"large writes are slowed", large_writes_are_slowed},
        {"large reads are slowed", large_reads_are_slowed},
        {"many loaders count as two", many_loaders_count_as_two},
        {"a busy client is spared beside many loaders", busy_client_is_spared},
        {"a delayed client stays light", delayed_client_stays_light},
        {"a busy client stays light beside heavier ones", busy_client_stays_light},
        {"a hot key slows nobody", hot_key_slows_nobody},
        {"loaders alone are not slowed", loaders_alone_are_not_slowed},
        {"loaders yield to the clients of peers", loaders_yield_to_the_clients_of_peers},
        {"a draining node slows nobody", draining_node_slows_nobody},
        {"distance is no delay", distance_is_no_delay},
        {"an overload keeps its goodput", overload_keeps_its_goodput},
        {"pipelines are not refused", pipelines_are_not_refused},
        {"an abort stays behind its transaction", abort_stays_behind},
        {"no connection starves", no_connection_starves},
    };
    int failed = 0;
    for (size_t i = 0; i < GR_COUNT(cases); i++) {
        model_reset();
        bool passes = cases[i].holds();
        failed += !passes;
        printf("%s %zu - %s\n", passes ? "ok" : "not ok", i + 1, cases[i].name);
        if (!passes)
            printf("# the delay is %lld us, and %lld%% of the capacity is used\n",
                (long long)model.scheduler.delay.us, (long long)percent_used());
    }
    printf("1..%zu\n", GR_COUNT(cases));
    return failed != 0;
}
