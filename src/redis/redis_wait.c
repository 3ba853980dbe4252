// WAIT and WAITAOF, and the acknowledgement tracking behind them.
//
// A write is answered after W acknowledgements, and the other replicas acknowledge it later. WAIT
// reports the lowest acknowledgement count among all writes of the connection. The session keeps a
// histogram of writes by acknowledgement count. An acknowledgement moves one write to a higher
// bucket, and the lowest non-empty bucket is the result.
//
// Source: redis.io/commands/wait, waitaof: both cover all earlier writes of the connection.
//
//   redis_wait-1  acked[k] and synced[k] count the writes with k acknowledgements. They include
//       writes that were dropped from the list because no further acknowledgement is expected.
//   redis_wait-2  After a WAIT has timed out and reported its count, the next write restarts the
//       counts. A replica that was down receives the missing writes by other mechanisms, which are
//       not reported here.
//
// Owns: session->write. Limits: the writes of the last WRITE_KEPT_MS.
#include "redis/redis_wait.h"

#include <string.h>

#include "redis/redis_inside.h"

enum {
    WRITES_IDLE = 16,      // places that a quiet connection keeps
    WRITE_KEPT_MS = 10000, // acknowledgements come until the write's deadline, 2 s if nobody says
};

static bool is_before(uint32_t ticket, uint32_t other)
{
    return (int32_t)(ticket - other) < 0; // they wrap
}

static uint8_t level(uint8_t acks)
{
    return GR_MIN(acks, GR_REPLICAS_MAX);
}

static void forget_writes(struct gr_redis *session)
{
    session->write_first = session->write_end = 0;
    memset(session->acked, 0, sizeof session->acked);
    memset(session->synced, 0, sizeof session->synced);
    session->told = false;
}

// Lets go of the oldest ones of which nothing more will be heard. They stay counted.
static void settle_writes(struct gr_redis *session)
{
    uint8_t n = session->host.ring(session->host.host)->n;
    struct gr_instant now = session->host.now(session->host.host);
    while (session->write_first < session->write_end) {
        const struct gr_redis_write *write = &session->write[session->write_first];
        bool whole = write->acks >= n && write->durable >= n;
        if (!whole && now.ns - write->at.ns < gr_span_ms(WRITE_KEPT_MS).ns)
            return;
        session->write_first++;
    }
    session->write_first = session->write_end = 0;
    if (session->write_capacity > WRITES_IDLE) {
        session->write = gr_hook_memory(session->write, 0);
        session->write_capacity = 0;
    }
}

static void remember_write(struct gr_redis *session, const struct gr_redis_call *call)
{
    if (session->told)
        forget_writes(session);
    session->acked[level(call->acks)]++;
    session->synced[level(call->durable)]++;
    uint32_t count = session->write_end - session->write_first;
    if (session->write_end == session->write_capacity && session->write_first > count) {
        memcpy(
            session->write, session->write + session->write_first, count * sizeof *session->write);
        session->write_first = 0;
        session->write_end = count;
    } else if (session->write_end == session->write_capacity) {
        session->write_capacity = GR_MAX(session->write_capacity * 2, WRITES_IDLE);
        session->write =
            gr_hook_memory(session->write, session->write_capacity * sizeof(struct gr_redis_write));
    }
    // Calls of commands that ran side by side took turns.
    uint32_t ticket = (uint32_t)call->link.hash, at = session->write_end++;
    for (; at > session->write_first && is_before(ticket, session->write[at - 1].ticket); at--)
        session->write[at] = session->write[at - 1];
    session->write[at] = (struct gr_redis_write){
        ticket, call->acks, call->durable, session->host.now(session->host.host)};
}

void gr_redis_remember_writes(struct gr_redis *session, struct gr_redis_command *cmd)
{
    bool any = false;
    for (uint32_t i = 0; i < cmd->next; i++) {
        if (cmd->call[i].wrote)
            remember_write(session, &cmd->call[i]);
        any |= cmd->call[i].wrote;
    }
    if (any)
        settle_writes(session);
}

static struct gr_redis_write *find_write(const struct gr_redis *session, uint32_t ticket)
{
    uint32_t low = session->write_first, high = session->write_end;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (is_before(session->write[middle].ticket, ticket))
            low = middle + 1;
        else
            high = middle;
    }
    return low < session->write_end && session->write[low].ticket == ticket ? &session->write[low]
                                                                            : NULL;
}

bool gr_redis_write_acked(struct gr_redis *session, uint32_t ticket, uint8_t acks, uint8_t durable)
{
    struct gr_redis_write *write = find_write(session, ticket);
    if (write == NULL)
        return false;
    session->acked[level(write->acks)]--;
    session->synced[level(write->durable)]--;
    write->acks = GR_MAX(write->acks, acks);
    write->durable = GR_MAX(write->durable, durable);
    session->acked[level(write->acks)]++;
    session->synced[level(write->durable)]++;
    settle_writes(session);
    return true;
}

// Replicas that have all writes of this connection; on disk, if `durable`. With nothing written
// there is nothing that one could lack.
static uint8_t replicas_with_writes(const struct gr_redis *session, bool durable)
{
    const uint64_t *count = durable ? session->synced : session->acked;
    uint8_t n = session->host.ring(session->host.host)->n, least = 0;
    while (least < n && count[least] == 0)
        least++;
    return least;
}

// ---- WAIT and WAITAOF ------------------------------------------------------------------------

struct wanted {
    int64_t replicas;
    uint32_t local; // of WAITAOF
};

static struct wanted *wanted_of(struct gr_redis_command *cmd)
{
    return GR_REDIS_STATE(cmd, struct wanted);
}

// arg[at] replicas, arg[at + 1] milliseconds
static void read_wait(struct gr_redis_command *cmd, uint32_t at)
{
    int64_t timeout;
    cmd->timed_out = false;
    if (!gr_redis_integer(cmd, cmd->arg[at], &wanted_of(cmd)->replicas))
        return;
    if (!gr_decimal_read(cmd->arg[at + 1], &timeout) || timeout > INT64_MAX / 1000000)
        gr_redis_fail(cmd, "ERR timeout is not an integer or out of range");
    else if (timeout < 0)
        gr_redis_fail(cmd, "ERR timeout is negative");
    else
        cmd->ask.timeout = gr_span_ms(timeout);
}

// WAIT replicas milliseconds
GR_REDIS_PREPARE(wait)
{
    (void)session;
    read_wait(cmd, 1);
}

// WAITAOF local replicas milliseconds
GR_REDIS_PREPARE(waitaof)
{
    (void)session;
    int64_t local;
    if (!gr_redis_integer(cmd, cmd->arg[1], &local))
        return;
    if (local < 0 || local > 1) {
        gr_redis_fail(cmd, "ERR value is out of range, must be between 0 and 1");
        return;
    }
    read_wait(cmd, 2);
    wanted_of(cmd)->local = (uint32_t)local;
}

// True: the answer is due. Else it waits, for the next acknowledgement or until the time is over
// (cmd->timed_out).
static bool wait_ends(struct gr_redis *session, struct gr_redis_command *cmd, bool reached)
{
    if (reached || cmd->inner) // A block does not wait, as in Redis.
        return true;
    session->told = cmd->timed_out;
    if (cmd->timed_out)
        return true;
    if (!cmd->waiting && cmd->ask.timeout.ns > 0)
        session->host.timer(session->host.host, session, cmd->ask.timeout);
    cmd->waiting = true;
    session->waiting = cmd;
    return false;
}

static void end_wait(struct gr_redis *session, struct gr_redis_command *cmd)
{
    if (!cmd->waiting)
        return;
    if (!cmd->timed_out && cmd->ask.timeout.ns > 0)
        session->host.timer(session->host.host, session, (struct gr_span){0});
    gr_redis_finish_wait(session);
}

bool gr_redis_awaits_replicas(const struct gr_redis *session)
{
    const struct gr_redis_command *cmd = session->waiting;
    return cmd != NULL &&
           (cmd->spec->run == gr_redis_run_wait || cmd->spec->run == gr_redis_run_waitaof);
}

void gr_redis_wait_unblock(struct gr_redis *session, bool fails)
{
    struct gr_redis_command *cmd = session->waiting;
    if (fails) {
        session->waiting = NULL;
        gr_redis_fail(cmd, GR_REDIS_UNBLOCKED);
        gr_redis_finish_with_error(session, cmd);
    }
    session->host.timer(session->host.host, session, (struct gr_span){1});
}

// These two run first when the command starts; then at each acknowledgement.
GR_REDIS_RUN(wait)
{
    // Beside the coordinator, which is what Redis calls the master.
    int64_t reached = GR_MAX(replicas_with_writes(session, false) - 1, 0);
    if (!wait_ends(session, cmd, reached >= wanted_of(cmd)->replicas))
        return;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_integer(&resp, reached);
    end_wait(session, cmd);
}

// One synced copy, wherever it is, is the local one; the others are those of replicas.
GR_REDIS_RUN(waitaof)
{
    int64_t synced = replicas_with_writes(session, true);
    int64_t local = GR_MIN(synced, 1), others = synced - local;
    if (!wait_ends(
            session, cmd, local >= wanted_of(cmd)->local && others >= wanted_of(cmd)->replicas))
        return;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, 2);
    gr_resp_integer(&resp, local);
    gr_resp_integer(&resp, others);
    end_wait(session, cmd);
}
