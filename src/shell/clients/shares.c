// Connects the client connections to the scheduler (core/scheduler/), and reports its state.
#include "shell/clients/connection.h"

// Nobody waits for the request of a connection that has been killed, so it may be refused.
static bool is_lone(void *host, const struct gr_request *request)
{
    struct gr_server *server = host;
    const struct gr_client *client = find(&server->clients, (uint32_t)(request->ticket >> 32));
    return client == NULL || gr_redis_is_lone(client->commands);
}

static void on_credit(void *host, struct gr_account *account)
{
    (void)host;
    touch(GR_CONTAINER(account, struct gr_client, account));
}

void gr_shares_init(struct gr_server *server)
{
    struct gr_scheduler *scheduler = &server->turn.scheduler;
    *scheduler = (struct gr_scheduler){.host = server,
        .is_lone = is_lone,
        .resume = on_credit,
        .queue_wait_max = gr_config_span(server->config, GR_SETTING_QUEUE_WAIT_MAX)};
    gr_scheduler_advance(scheduler, gr_machine_now());
    server->clients.shared.scheduler = scheduler;
}

void gr_shares_info(const struct gr_server *server, struct gr_metrics *metrics)
{
    const struct gr_scheduler *scheduler = &server->turn.scheduler;
    metrics->requests_waiting = gr_start_count(scheduler);
    metrics->requests_overdue = scheduler->overdue.count;
    metrics->queue_delay_us = (uint64_t)scheduler->delay.us;
    for (const struct gr_list_node *at = server->clients.all.first; at != NULL; at = at->after)
        metrics->clients_slowed += gr_account_is_slowed(
            &GR_CONTAINER(at, struct gr_client, in_all)->account, scheduler->now);
}
