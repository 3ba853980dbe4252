// Makes the plain writes of a pipeline take effect in their order, and those of an MSET together (§4.5).
//
// Such writes are a run. Their dots are requested in parallel, and the reservations of the dots act as short locks.
//
//   run-1  A write is sent when it and all earlier ones have their dots. The writes of one command wait for the dots of
//       all. A write that may have to wait like that reserves its key exclusively.
//   run-2  A run has no reservation while it waits for a key. If a write must wait, the later ones give their dots back
//       (put-4), and so do all others of its command. They ask again afterwards. Runs therefore never deadlock.
//   run-3  At most `window` writes of a pipeline have asked at a time. Each write that is sent adds one to that
//       number. A wait halves it, and afterwards only each whole window adds one. Busy keys thus waste few dots.
//   run-4  A command that has had to wait ATTEMPTS_MAX times, or that meets a paged or strict key, is rejected with GR_ERR_RESTART.
//       The host then runs it as a transaction.
//   run-5  A command asks for no dot before all its writes have arrived. If one was refused, the others are rejected
//       likewise after failover_timeout. If one gets no dot, the others share its error.
//
// The events of a put only set the run's timer, because they can arrive while the run asks for a dot.
//
// Owns: node->runs. A run exists while it has a put that has not been sent.
#include "core/request/coordinate.h"

enum { WINDOW_FIRST = 16, WINDOW_MAX = 128, ATTEMPTS_MAX = 3 };

struct gr_run {
    struct gr_call call;
    struct gr_map_node by_number;
    struct gr_list puts;
    struct gr_put *blocked;      // run-2, or NULL
    struct gr_list_node *queued; // No earlier put is QUEUED. NULL: none is.
    uint32_t asked, window;      // run-3, in a pipeline: the puts before `queued`, and their limit
    uint32_t credit;             // run-3: the puts that must be sent before the window grows
    bool has_waited;
    uint32_t size, missing; // of its command; the writes that have not arrived
    uint32_t holding;       // puts
    uint8_t attempts;
    enum gr_err refusal; // run-5
    bool must_retract;   // `blocked` is new
};

static struct gr_put *put_of(struct gr_list_node *link)
{
    return link == NULL ? NULL : GR_CONTAINER(link, struct gr_put, in_run);
}

static bool is_command(const struct gr_run *run)
{
    return run->size > 1;
}

static void wake(struct gr_node *node, struct gr_run *run)
{
    gr_timer_set(&node->timers, &run->call.timer, node->now);
}

// ---- events of a put -------------------------------------------------------------------------

bool gr_run_is_ready(const struct gr_node *node, const struct gr_put *put)
{
    const struct gr_run *run = put->run;
    return run == NULL || (!is_command(run) && run->puts.first == &put->in_run) ||
           !GR_RULE(node, RUN_SENT_EARLY);
}

void gr_run_on_dot(struct gr_node *node, struct gr_put *put)
{
    struct gr_run *run = put->run;
    run->holding++;
    if (!is_command(run) || run->holding == run->puts.count || run->blocked == put)
        wake(node, run);
}

static bool precedes(const struct gr_put *put, const struct gr_put *other)
{
    const struct gr_list_node *at = put->in_run.after;
    while (at != NULL && at != &other->in_run)
        at = at->after;
    return at != NULL;
}

void gr_run_on_blocked(struct gr_node *node, struct gr_put *put)
{
    struct gr_run *run = put->run;
    if (run == NULL)
        return;
    if (run->blocked == NULL || precedes(put, run->blocked) || (put->is_paged && is_command(run)))
        run->blocked = put;
    run->must_retract = true;
    wake(node, run);
}

void gr_run_leave(struct gr_node *node, struct gr_put *put)
{
    struct gr_run *run = put->run;
    if (run == NULL)
        return;
    if (run->queued == &put->in_run)
        run->queued = put->in_run.after;
    else
        run->asked--;
    gr_list_remove(&run->puts, &put->in_run);
    put->run = NULL;
    run->blocked = run->blocked == put ? NULL : run->blocked;
    if (run->credit > 0) {
        run->credit--;
    } else {
        run->window = GR_MIN(run->window + 1, (uint32_t)WINDOW_MAX);
        run->credit = run->has_waited ? run->window : 0;
    }
    wake(node, run);
}

void gr_run_on_rejected(struct gr_node *node, struct gr_put *put, enum gr_err err)
{
    if (put->run != NULL && is_command(put->run))
        put->run->refusal = err;
    gr_run_leave(node, put);
}

// ---- advancing -------------------------------------------------------------------------------

static void retract(struct gr_node *node, struct gr_run *run, struct gr_put *put)
{
    run->holding -= put->state == GR_PUT_HOLDING;
    gr_put_retract(node, put);
}

static void reject_all(struct gr_node *node, struct gr_run *run, enum gr_err err)
{
    for (struct gr_put *put; (put = put_of(gr_list_take(&run->puts))) != NULL;) {
        retract(node, run, put);
        put->run = NULL;
        gr_put_reject(node, put, err);
    }
}

// run-2, run-3, run-4.
static void give_way(struct gr_node *node, struct gr_run *run)
{
    struct gr_put *blocked = run->blocked;
    gr_probe(&node->probes, GR_PROBE_RUN_RETRACTED);
    if (is_command(run) && (blocked->is_paged || ++run->attempts > ATTEMPTS_MAX)) {
        reject_all(node, run, GR_ERR_RESTART);
        return;
    }
    run->window = run->credit = GR_MAX(run->window / 2, 1U);
    run->has_waited = true;
    struct gr_list_node *first = is_command(run)     ? run->puts.first
                                 : blocked->is_paged ? &blocked->in_run
                                                     : blocked->in_run.after;
    const struct gr_list_node *end = is_command(run) ? NULL : run->queued;
    for (struct gr_list_node *at = first; at != end; at = at->after, run->asked--)
        if (at != &blocked->in_run)
            retract(node, run, put_of(at));
    run->queued = first;
}

static bool may_ask(const struct gr_run *run)
{
    if (is_command(run))
        return run->blocked == NULL || run->blocked->state == GR_PUT_HOLDING;
    if (put_of(run->queued)->is_paged) // It becomes a command when it is the first.
        return run->asked == 0;
    return run->blocked == NULL && run->asked < run->window;
}

// Returns false if the run waits.
static bool step(struct gr_node *node, struct gr_run *run)
{
    struct gr_put *first = put_of(run->puts.first);
    if (run->refusal != GR_OK) {
        reject_all(node, run, run->refusal);
    } else if (run->must_retract) {
        run->must_retract = false;
        if (run->blocked != NULL)
            give_way(node, run);
    } else if (first->state == GR_PUT_HOLDING &&
               (!is_command(run) || run->holding == run->puts.count)) { // run-1
        run->holding--;
        gr_put_release(node, first);
    } else if (run->queued != NULL && may_ask(run)) {
        struct gr_put *put = put_of(run->queued);
        run->blocked = put->is_paged ? put : NULL;
        run->queued = run->queued->after;
        run->asked++;
        if (put->state == GR_PUT_QUEUED)
            gr_put_ask(node, put);
    } else {
        return false;
    }
    return true;
}

static void free_run(struct gr_node *node, struct gr_run *run)
{
    gr_map_remove(&node->runs, &run->by_number);
    gr_call_free(node, &run->call);
}

static void advance(struct gr_node *node, struct gr_run *run)
{
    while (run->puts.count > 0 && step(node, run))
        continue;
    gr_timer_stop(&node->timers, &run->call.timer);
    if (run->puts.count == 0)
        free_run(node, run);
}

void gr_run_timer(struct gr_node *node, struct gr_call *call)
{
    struct gr_run *run = (struct gr_run *)call;
    if (run->missing > 0) // run-5
        reject_all(node, run, GR_ERR_RESTART);
    advance(node, run);
}

void gr_run_join(struct gr_node *node, struct gr_put *put)
{
    const struct gr_run_tag *tag = &put->write.run;
    struct gr_map_node *link = gr_map_first(&node->runs, tag->number);
    struct gr_run *run = link == NULL ? NULL : GR_CONTAINER(link, struct gr_run, by_number);
    if (run == NULL) {
        run = gr_call_new(
            node, GR_CALL_RUN, sizeof *run, &(struct gr_asker){}, node->config.failover_timeout);
        run->window = WINDOW_FIRST;
        run->size = tag->size;
        run->missing = tag->size > 1 ? tag->size : 0;
        gr_map_insert(&node->runs, &run->by_number, tag->number);
    }
    gr_assert(run->size == tag->size && (run->missing > 0) == is_command(run));
    put->run = run;
    gr_list_append(&run->puts, &put->in_run);
    run->queued = run->queued != NULL ? run->queued : &put->in_run;
    if (is_command(run) && --run->missing > 0)
        gr_timer_set(
            &node->timers, &run->call.timer, gr_instant_after(node->now, run->call.timeout));
    else
        advance(node, run);
}

void gr_runs_deinit(struct gr_node *node)
{
    struct gr_map *all = &node->runs;
    for (uint32_t i = 0; i < all->bucket_count; i++)
        while (all->bucket[i] != NULL)
            gr_map_remove(all, all->bucket[i]);
    gr_map_deinit(all);
}
