// Admission of commands and reads against the memory budget that all sessions share.
//
// The size of a reply is unknown until its reads have returned. Each read in flight therefore
// reserves the size of the session's recent reads. Reads wait here, before they become requests, so
// they take no memory and do not delay the requests of other clients.
//
//   redis_budget-1  A read waits while the reservations fill the budget or earlier sessions wait
//       for them. A session that reserves at most LIGHT_BYTES does not wait for this.
//   redis_budget-2  Under memory pressure, a session that uses LIGHT_BYTES starts no command and no
//       read.
//   redis_budget-3  One session at a time is exempt from redis_budget-2 for a command that has
//       begun, so that partial replies cannot block each other. It keeps this place until its
//       client has read the reply.
//   redis_budget-4  A transaction may always have one read in flight, because other reads may be
//       waiting for its locks.
//   redis_budget-5  If the estimates were too low and the budget is exhausted, a large reply fails
//       with BUSY, unless its command has removed the data.
//   redis_budget-6  The size of recent reads is trusted only for as many concurrent reads as the
//       session has had before. That number grows like a TCP window in slow start. A connection that
//       has only sent single GETs can therefore not start hundreds of large reads at once.
//   redis_budget-7  While the scheduler makes a connection wait, it starts no command, and its commands send no
//       further request. These continue: a transaction, which holds locks; the session of redis_budget-3; the
//       steps of a read of several large keys; and a command that began SLOWED_MS_MAX ago, whose client would time out.
//       Nor does a command wait whose own timeout is as short as that wait can be, unless it is pipelined.
//   redis_budget-8  On an overloaded node, the first read of a connection counts like the recent first reads of others.
//       Otherwise new connections would wait here in the order of their arrival, and all be late. A read with
//       a large reservation never becomes overdue (start_queue-3), because it would keep the others here.
//
// Owns: the queue of waiting sessions, which has each session at most once.
#include "redis/redis_inside.h"

enum { LIGHT_BYTES = 128 << 10, SLOWED_MS_MAX = 1000 };

static size_t reserved(const struct gr_redis *session)
{
    uint32_t proven = GR_MIN(session->reads, session->proven);
    return proven * session->read_bytes +
           (session->reads - proven) * gr_redis_budget_of_read(session, session->proven);
}

static bool is_read(const struct gr_redis_command *cmd)
{
    return cmd->total > 0 && cmd->ask.op == GR_OP_GET;
}

static bool has_unread_replies(const struct gr_redis *session)
{
    return session->output.size >= LIGHT_BYTES;
}

// redis_budget-2.
static bool is_throttled(const struct gr_redis *session)
{
    size_t used = session->output.size + session->held + session->gathered + reserved(session);
    return session->host.shared->budget.pressed && used >= LIGHT_BYTES;
}

// redis_budget-3.
static bool may_finish(const struct gr_redis *session)
{
    const struct gr_redis *finisher = session->host.shared->budget.finisher;
    return finisher == session || (finisher == NULL && !has_unread_replies(session));
}

// redis_budget-1.
static bool may_reserve(const struct gr_redis *session)
{
    const struct gr_redis_budget *budget = &session->host.shared->budget;
    size_t max = budget->pressed ? budget->reserved_max / 4 : budget->reserved_max;
    return (budget->reserved < max && !budget->contended) ||
           reserved(session) + gr_redis_budget_of_read(session, session->reads) <= LIGHT_BYTES;
}

// redis_budget-8.
static void trust_first_read(struct gr_redis *session)
{
    const struct gr_redis_shared *shared = session->host.shared;
    if (session->proven > 0 || session->reads > 0 || shared->budget.pressed ||
        shared->budget.first_read_bytes == 0 || shared->budget.first_read_bytes > LIGHT_BYTES ||
        shared->scheduler == NULL || !gr_scheduler_is_overloaded(shared->scheduler))
        return;
    session->read_bytes = shared->budget.first_read_bytes;
    session->proven = 1;
}

static bool wait_in_queue(struct gr_redis *session)
{
    if (!session->in_budget.in)
        gr_list_append(&session->host.shared->budget.waiting, &session->in_budget);
    return false;
}

bool gr_redis_budget_admits(struct gr_redis *session, const struct gr_redis_command *cmd)
{
    struct gr_redis_budget *budget = &session->host.shared->budget;
    bool begun = cmd->link.in;
    if (!begun && session->stalled > 0)
        return false;
    if (cmd->inner && (!is_read(cmd) || session->reads == 0)) // redis_budget-4
        return true;
    trust_first_read(session);
    bool throttled = is_throttled(session);
    if (throttled && !(begun && may_finish(session)))
        return wait_in_queue(session);
    if (is_read(cmd) && !may_reserve(session)) {
        budget->contended = true;
        return wait_in_queue(session);
    }
    if (throttled)
        budget->finisher = session;
    else if (!begun && budget->finisher == session)
        budget->finisher = NULL;
    return true;
}

bool gr_redis_must_continue(const struct gr_redis *session, const struct gr_redis_command *cmd)
{
    const struct gr_redis_shared *shared = session->host.shared;
    bool is_old = shared->now.ns - cmd->sample.began.ns >= gr_span_ms(SLOWED_MS_MAX).ns;
    int64_t timeout_ns = GR_MAX(cmd->ask.timeout.ns, session->caller.timeout.ns);
    bool is_urgent = timeout_ns > 0 && timeout_ns <= gr_span_ms(SLOWED_MS_MAX).ns;
    return cmd->inner || (is_urgent && session->burst <= 1) ||
           (cmd->link.in && (is_old || shared->budget.finisher == session));
}

bool gr_redis_budget_refuses(const struct gr_redis *session, const struct gr_redis_command *cmd)
{
    return cmd->answer_bytes > LIGHT_BYTES && session->host.shared->budget.finisher != session;
}

void gr_redis_budget_prove(struct gr_redis *session)
{
    struct gr_redis_budget *budget = &session->host.shared->budget;
    budget->reserved -= reserved(session);
    session->proven++;
    budget->reserved += reserved(session);
}

void gr_redis_budget_learn(struct gr_redis *session, size_t bytes)
{
    struct gr_redis_budget *budget = &session->host.shared->budget;
    size_t decayed = session->has_read ? session->read_bytes - session->read_bytes / 8 : 0;
    budget->reserved -= reserved(session);
    session->read_bytes = GR_MAX(GR_MAX(bytes, decayed), (size_t)GR_REDIS_READ_BYTES_MIN);
    if (!session->has_read) {
        size_t others =
            budget->first_read_bytes != 0 ? budget->first_read_bytes : GR_REDIS_READ_BYTES_FIRST;
        budget->first_read_bytes = GR_MAX(session->read_bytes, others - others / 8);
    }
    session->has_read = true;
    budget->reserved += reserved(session);
}

static struct gr_redis_command *first_stalled(const struct gr_redis *session)
{
    struct gr_redis_command *cmd = gr_redis_first(session);
    while (!cmd->stalled)
        cmd = GR_CONTAINER(cmd->link.after, struct gr_redis_command, link);
    return cmd;
}

void gr_redis_budget_continue(struct gr_redis *session)
{
    for (uint32_t left = session->stalled; left > 0 && session->stalled > 0; left--)
        gr_redis_go_on(session, first_stalled(session));
}

uint32_t gr_redis_reads(const struct gr_redis *session)
{
    return session->reads;
}

struct gr_account *gr_redis_account(const struct gr_redis *session)
{
    return session->account;
}

bool gr_redis_is_lone(const struct gr_redis *session)
{
    const struct gr_redis_command *cmd = gr_redis_first(session);
    return session->burst <= 1 && !gr_redis_has_more(session) && session->queue.count == 1 &&
           !session->transaction.block && session->transaction.combined == NULL &&
           cmd->total == 1 && cmd->answered == 0 && !cmd->call[0].continues &&
           reserved(session) <= LIGHT_BYTES;
}

void gr_redis_budget_leave(struct gr_redis *session)
{
    struct gr_redis_budget *budget = &session->host.shared->budget;
    budget->reserved -= reserved(session);
    if (session->in_budget.in)
        gr_list_remove(&budget->waiting, &session->in_budget);
    if (budget->finisher == session)
        budget->finisher = NULL;
}

void gr_redis_budget_resume(
    struct gr_redis_budget *budget, void (*resume)(void *host, struct gr_redis *session))
{
    const struct gr_redis *finisher = budget->finisher;
    if (finisher != NULL && finisher->stalled == 0 && finisher->reads == 0 &&
        !has_unread_replies(finisher))
        budget->finisher = NULL;
    budget->contended = false;
    struct gr_list_node *next = budget->waiting.first;
    for (uint32_t left = budget->waiting.count; left > 0; left--) {
        struct gr_redis *session = GR_CONTAINER(next, struct gr_redis, in_budget);
        next = next->after;
        if (session->stalled > 0 && gr_redis_is_slowed(session, first_stalled(session)))
            continue; // The scheduler resumes it.
        if (is_throttled(session) && !(session->stalled > 0 && may_finish(session)))
            continue;
        trust_first_read(session);
        if (!may_reserve(session)) {
            budget->contended = true;
            continue;
        }
        // A partial reply keeps its place in the queue, so that few replies are partial at a time.
        if (session->stalled == 0)
            gr_list_remove(&budget->waiting, &session->in_budget);
        resume(session->host.host, session);
    }
}
