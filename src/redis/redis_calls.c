// The Redis face: a command under way, from its first request to its reply.
//
// A command asks the core once or many times (its calls) and keeps what it learns until all calls
// are answered; then its reply is written, straight to the output if the command is the oldest one,
// else beside it until its turn comes.
//
// Source: redis.io/docs (pipelining, WAIT); invariants I1-redis-6.
//
//   redis_calls-1  At most GR_REDIS_CALLS_MAX calls of a command are under way; after the first
//       error no further one is made, and the reply is written when those under way have ended. The
//       writes of an MSET that is a run are all made at once.
//   redis_calls-2  Results may arrive within submit: they mark their command, and the loop that
//       submitted goes on.
//   redis_calls-3  Client libraries repeat a command by themselves after certain first words of an
//       error. These are said only where nothing was written; else the word is one that none of
//       them knows.
//   redis_calls-4  Some repeat with it all that they sent together. So what came in company is told
//       a word that none of them knows, whatever became of it (docs/errors.md has who
//       does what).
//   redis_calls-5  A read of a lost connection makes no further call. That excludes the reads on which a write
//       can depend: those of a transaction, and those of single keys that another protocol makes.
//
// Where the libraries' sources say so:
//      go-redis    error.go (shouldRetry), redis.go (pipelineReadCmds, initConn)
//      Redisson    CommandDecoder.java, RedisExecutor.java, RedisCommonBatchExecutor.java
//      redis-py    _parsers/base.py, retry.py, client.py
//      Lettuce     ExceptionFactory.java, RedisHandshake.java
//      ioredis     built/Redis.js, built/redis/event_handler.js
//      node-redis  dist/lib/client/socket.js, dist/lib/multi-db/error-filter.js
//
// Owns: the reply and the arena of each command, which hold copies of all that outlives a result.
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "redis/redis_inside.h"

enum { SPARE_MAX = 16, ARENA_IDLE_BYTES = 4 << 10, REPLY_IDLE_BYTES = 256 };

// ---- commands: made and given back ---------------------------------------------------------

struct gr_redis_command *gr_redis_command_new(struct gr_redis *session)
{
    struct gr_redis_command *cmd = session->spare;
    if (cmd != NULL) {
        session->spare = (struct gr_redis_command *)cmd->link.after;
        session->spare_count--;
        struct gr_arena arena = cmd->arena;
        struct gr_writer reply = cmd->reply;
        *cmd = (struct gr_redis_command){.arena = arena, .reply = reply};
    } else {
        cmd = gr_hook_memory(NULL, sizeof *cmd);
        *cmd = (struct gr_redis_command){0};
        gr_writer_init(&cmd->reply, session->output.size_max);
    }
    cmd->session = session;
    return cmd;
}

static void drop_calls(struct gr_redis *session, struct gr_redis_command *cmd)
{
    gr_assert(cmd->pending == 0);
    for (uint32_t i = 0; i < cmd->next; i++)
        gr_map_remove(&session->calls, &cmd->call[i].link);
    cmd->next = 0;
}

static void drop_holds(struct gr_redis *session, struct gr_redis_command *cmd)
{
    for (uint32_t i = 0; cmd->hold != NULL && i < cmd->key_count; i++)
        gr_map_remove(&session->holds, &cmd->hold[i].link);
    cmd->hold = NULL;
}

void gr_redis_command_destroy(struct gr_redis_command *cmd)
{
    gr_writer_deinit(&cmd->reply);
    gr_arena_deinit(&cmd->page);
    gr_arena_deinit(&cmd->arena);
    gr_hook_memory(cmd, 0);
}

void gr_redis_command_free(struct gr_redis *session, struct gr_redis_command *cmd)
{
    if (session->spare_count == SPARE_MAX) {
        gr_redis_command_destroy(cmd);
        return;
    }
    if (cmd->reply.capacity > REPLY_IDLE_BYTES)
        gr_writer_deinit(&cmd->reply);
    gr_writer_clear(&cmd->reply);
    gr_arena_deinit(&cmd->page);
    if (cmd->arena.bytes > ARENA_IDLE_BYTES)
        gr_arena_deinit(&cmd->arena);
    else
        gr_arena_clear(&cmd->arena);
    cmd->link.after = (struct gr_list_node *)session->spare;
    session->spare = cmd;
    session->spare_count++;
}

// ---- errors --------------------------------------------------------------------------------

static void fail(struct gr_redis_command *cmd, enum gr_prefix prefix, struct gr_bytes text)
{
    cmd->failed = true;
    cmd->prefix = prefix;
    cmd->error = gr_arena_copy(&cmd->arena, text);
}

__attribute__((format(printf, 3, 0))) static void fail_formatted(
    struct gr_redis_command *cmd, enum gr_prefix prefix, const char *format, va_list args)
{
    char text[512];
    int size = vsnprintf(text, sizeof text, format, args);
    gr_assert(size > 0);
    fail(cmd, prefix, gr_bytes(text, GR_MIN((size_t)size, sizeof text - 1)));
}

void gr_redis_fail(struct gr_redis_command *cmd, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    fail_formatted(cmd, GR_PREFIX_IN_TEXT, format, args);
    va_end(args);
}

void gr_redis_fail_as(struct gr_redis_command *cmd, enum gr_prefix prefix, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    fail_formatted(cmd, prefix, format, args);
    va_end(args);
}

void gr_redis_fail_code(struct gr_redis_command *cmd, enum gr_err err)
{
    fail(cmd, gr_err_info(err)->prefix, gr_bytes_text(gr_err_info(err)->text));
}

void gr_redis_fail_foreign(struct gr_redis_command *cmd, struct gr_bytes text)
{
    for (enum gr_prefix prefix = GR_PREFIX_ERR; prefix < GR_PREFIX_COUNT; prefix++) {
        size_t size = strlen(gr_prefix_text(prefix));
        if (text.size >= size && memcmp(text.data, gr_prefix_text(prefix), size) == 0) {
            fail(cmd, prefix, gr_bytes(text.data + size, text.size - size));
            return;
        }
    }
    fail(cmd, GR_PREFIX_IN_TEXT, text);
}

void gr_redis_fail_syntax(struct gr_redis_command *cmd)
{
    gr_redis_fail(cmd, "ERR syntax error");
}

void gr_redis_fail_integer(struct gr_redis_command *cmd)
{
    gr_redis_fail(cmd, "ERR value is not an integer or out of range");
}

void gr_redis_fail_arity(struct gr_redis_command *cmd)
{
    gr_redis_fail(cmd, "ERR wrong number of arguments for '%s' command", cmd->spec->name);
}

// ---- answering -----------------------------------------------------------------------------

struct gr_redis_command *gr_redis_first(const struct gr_redis *session)
{
    struct gr_list_node *link = session->queue.first;
    return link == NULL ? NULL : GR_CONTAINER(link, struct gr_redis_command, link);
}

struct gr_writer *gr_redis_sink(struct gr_redis *session)
{
    return session->transaction.state != GR_REDIS_IDLE ? &session->transaction.reply
                                                       : &session->output;
}

struct gr_resp gr_redis_reply(struct gr_redis *session, struct gr_redis_command *cmd)
{
    bool now = cmd == gr_redis_first(session) && !cmd->mute;
    return (struct gr_resp){now ? gr_redis_sink(session) : &cmd->reply, session->resp3};
}

bool gr_redis_room(struct gr_redis *session, struct gr_redis_command *cmd, size_t bytes)
{
    cmd->answer_bytes += bytes;
    session->guess = GR_MAX(session->guess, cmd->answer_bytes);
    if (session->host.shared->budget.exhausted && !cmd->takes &&
        gr_redis_budget_refuses(session, cmd)) {
        gr_redis_fail_as(cmd, GR_PREFIX_BUSY,
            "the replies of all clients exceed client_memory; try again later");
        return false;
    }
    size_t limit = 2 * session->output_max;
    if (cmd->takes || gr_redis_sink(session)->size + session->held + bytes <= limit)
        return true;
    if (cmd->answer_bytes > limit)
        gr_redis_fail(cmd, "ERR reply exceeds the limit of %zu MiB; request less data at a time",
            limit >> 20);
    else if (cmd->inner)
        gr_redis_fail(cmd,
            "ERR the replies of this transaction exceed %zu MiB; request less data at a time",
            limit >> 20);
    else
        gr_redis_fail_as(cmd, GR_PREFIX_BUSY,
            "unread replies on this connection exceed %zu MiB; read them, then try again",
            limit >> 20);
    gr_redis_transaction_over_limit(session, cmd);
    return false;
}

void gr_redis_keep_answer(
    struct gr_redis *session, struct gr_redis_command *cmd, uint32_t index, struct gr_bytes bytes)
{
    gr_assert(index < cmd->total);
    if (!gr_redis_room(session, cmd, bytes.size))
        return;
    session->held += bytes.size;
    cmd->answer[index] = gr_arena_copy(&cmd->arena, bytes);
}

// redis_calls-4. By now all that was sent with this command is here, or has been answered.
static enum gr_prefix safe_prefix(struct gr_redis *session, enum gr_prefix prefix)
{
    bool block = session->transaction.block;
    bool company = block || session->burst > 1 || gr_redis_has_more(session);
    switch (prefix) {
    case GR_PREFIX_TRYAGAIN:
    case GR_PREFIX_LOADING:
        return company ? GR_PREFIX_NOTDONE : prefix;
    case GR_PREFIX_BUSY: // Only what failed too is repeated: that matters if it may have been done.
        return session->open || block ? GR_PREFIX_NOTDONE : prefix;
    case GR_PREFIX_NOREPLICAS:
    case GR_PREFIX_INCOMPLETE:
        session->open = true;
        return company ? GR_PREFIX_INCOMPLETE : prefix;
    default:
        return prefix;
    }
}

struct gr_writer gr_redis_error_text(enum gr_prefix prefix, struct gr_bytes error)
{
    struct gr_writer text;
    gr_writer_init(&text, error.size + 16);
    gr_text_add(&text, gr_prefix_text(prefix));
    gr_write_bytes(&text, error);
    return text;
}

void gr_redis_send_error(struct gr_redis *session, enum gr_prefix prefix, struct gr_bytes error)
{
    session->transaction.counted = gr_redis_in_transaction(session);
    session->caller.failure.prefix = prefix;
    struct gr_writer text = gr_redis_error_text(safe_prefix(session, prefix), error);
    gr_resp_error(
        &(struct gr_resp){gr_redis_sink(session), session->resp3}, gr_writer_bytes(&text));
    gr_redis_stats_error(session, gr_writer_bytes(&text));
    gr_writer_deinit(&text);
}

// Sends what is done at the head of the queue.
static void send_done(struct gr_redis *session)
{
    for (;;) {
        struct gr_redis_command *cmd = gr_redis_first(session);
        if (cmd == NULL || !cmd->done)
            return;
        bool is_silent = cmd->mute || cmd->turn.is_void;
        if (cmd->reply.size > 0) {
            session->held -= cmd->reply.size;
            if (!is_silent)
                gr_write_bytes(gr_redis_sink(session), gr_writer_bytes(&cmd->reply));
        }
        if (cmd->refused && !is_silent)
            gr_redis_send_error(session, cmd->prefix, cmd->error);
        if (cmd->called)
            gr_redis_script_answered(session, cmd);
        gr_list_remove(&session->queue, &cmd->link);
        gr_redis_remember_writes(session, cmd);
        drop_calls(session, cmd);
        gr_redis_command_free(session, cmd);
    }
}

// The reply is written, to the output or to cmd->reply.
void gr_redis_finish(struct gr_redis *session, struct gr_redis_command *cmd)
{
    gr_assert(!cmd->done && cmd->pending == 0);
    if (cmd->sample.spec != NULL)
        gr_redis_stats_count(
            session, &cmd->sample, cmd->inner ? GR_REDIS_INNER : GR_REDIS_SINGLE, cmd->refused);
    for (uint32_t i = 0; cmd->answer != NULL && i < cmd->total; i++)
        session->held -= cmd->answer[i].size;
    cmd->answer = NULL;
    session->gathered -= cmd->gathered;
    if (cmd->total > 0 && (!cmd->writes || cmd->takes)) {
        session->reading--;
        session->guess -= (session->guess - GR_MIN(session->guess, cmd->answer_bytes)) / 8;
    }
    if (cmd->takes)
        session->taking--;
    drop_holds(session, cmd);
    session->held += cmd->reply.size;
    cmd->done = true;
    if (cmd == session->order.unsettled)
        gr_redis_order_settle(session);
    send_done(session);
}

void gr_redis_finish_with_error(struct gr_redis *session, struct gr_redis_command *cmd)
{
    if (cmd->turn.is_void) {
        gr_redis_finish(session, cmd);
        return;
    }
    cmd->refused = true;
    if (session->caller.failure.err == GR_OK)
        session->caller.failure.err = cmd->err;
    if (cmd->inner)
        gr_redis_transaction_refused(session, cmd);
    gr_redis_batch_failed(session, cmd);
    gr_redis_finish(session, cmd);
}

// ---- calls ---------------------------------------------------------------------------------

// `request` has everything but its ticket, its transaction and the properties of its bucket.
static inline void send_request(
    struct gr_redis *session, struct gr_redis_call *call, struct gr_request *request)
{
    struct gr_redis_command *cmd = call->cmd;
    request->ticket = ++session->ticket;
    if (cmd->inner)
        gr_redis_transaction_tag(session, request);
    if (session->host.shared->buckets.by_id.count > 0 || session->caller.active)
        gr_redis_apply_props(session, request);
    request->run = cmd->turn.run;
    request->run.continues = cmd->turn.run.size > 1 && cmd->turn.requests > 0;
    cmd->turn.requests++;
    gr_map_insert(&session->calls, &call->link, request->ticket);
    cmd->pending++;
    if (request->op == GR_OP_GET) {
        call->reads = true;
        if (session->host.agreed(session->host.host, GR_AGREED_MAX_AGE) != 0)
            gr_redis_bound(session, cmd, request);
        session->host.shared->budget.reserved += gr_redis_budget_of_read(session, session->reads++);
    }
    if (request->op == GR_OP_FLUSH || (cmd->spec->flags & GR_REDIS_ADMIN))
        gr_redis_audit_data(session, cmd, request);
    session->host.submit(session->host.host, session, request);
}

static void submit(struct gr_redis *session, struct gr_redis_command *cmd)
{
    uint32_t i = cmd->next++;
    struct gr_redis_call *call = &cmd->call[i];
    *call = (struct gr_redis_call){.cmd = cmd, .index = i, .in = true};
    struct gr_request request = cmd->ask;
    if (cmd->key != NULL)
        request.key = cmd->key[i];
    if (!cmd->essential)
        gr_hot_keys_count(
            &session->host.shared->stats.hot, &request.key, session->host.shared->now);
    if (cmd->value != NULL)
        request.value = cmd->value[i];
    if (cmd->span != NULL) {
        request.cursor = cmd->span[i].from;
        request.until = cmd->span[i].until;
    }
    send_request(session, call, &request);
}

// Its result may arrive at once, and must not finish the command yet.
static void continue_call(struct gr_redis *session, struct gr_redis_call *call)
{
    struct gr_redis_command *cmd = call->cmd;
    struct gr_request request = *cmd->again;
    cmd->again = NULL;
    if (cmd->failed)
        return;
    if (call->wrote)
        gr_redis_remember_writes(session, cmd);
    gr_map_remove(&session->calls, &call->link);
    *call = (struct gr_redis_call){.cmd = cmd, .index = call->index, .in = true, .continues = true};
    bool going = cmd->going;
    cmd->going = true;
    send_request(session, call, &request);
    cmd->going = going;
}

// The first call was admitted with its command. Calls whose words are borrowed cannot wait. A later
// round of calls borrows nothing.
static bool must_wait(struct gr_redis *session, const struct gr_redis_command *cmd)
{
    if (cmd->next == 0)
        return cmd->answered > 0 && gr_redis_is_slowed(session, cmd);
    return cmd->kept && (gr_redis_is_slowed(session, cmd) ||
                            (cmd->ask.op == GR_OP_GET && gr_redis_budget_is_tight(session) &&
                                !gr_redis_budget_admits(session, cmd)));
}

static bool stall(struct gr_redis *session, struct gr_redis_command *cmd)
{
    cmd->stalled = true;
    session->stalled++;
    return true;
}

// redis_calls-5.
static void abandon(const struct gr_redis *session, struct gr_redis_command *cmd)
{
    bool is_read = cmd->ask.op == GR_OP_SCAN ||
                   (cmd->ask.op == GR_OP_GET && !cmd->writes && !session->caller.active);
    if (is_read && !cmd->inner && !cmd->failed)
        gr_redis_fail(cmd, "ERR the client has reset the connection");
}

// Submits what may be submitted, and finishes the command when all is answered. Results may arrive
// within submit: then `going` leaves the rest to the outer loop.
void gr_redis_go_on(struct gr_redis *session, struct gr_redis_command *cmd)
{
    if (cmd->going)
        return;
    cmd->going = true;
    if (cmd->stalled) {
        cmd->stalled = false;
        session->stalled--;
    }
    if (session->is_lost)
        abandon(session, cmd);
    for (;;) {
        while (cmd->again != NULL && !(gr_redis_is_slowed(session, cmd) && stall(session, cmd)))
            continue_call(session, &cmd->call[0]);
        while (cmd->turn.run.size > 1 && cmd->next < cmd->total) // run-5
            submit(session, cmd);
        while (!cmd->failed && cmd->next < cmd->total && cmd->pending < GR_REDIS_CALLS_MAX &&
               !(must_wait(session, cmd) && stall(session, cmd)))
            submit(session, cmd);
        if (cmd->again != NULL && !cmd->stalled)
            continue;
        if (cmd->pending > 0 || cmd->stalled) {
            cmd->going = false;
            return;
        }
        if (cmd->failed) {
            gr_redis_finish_with_error(session, cmd);
            return;
        }
        if (cmd->next < cmd->total)
            continue;
        if (cmd->spec->close == NULL || cmd->spec->close(session, cmd)) {
            gr_redis_finish(session, cmd);
            return;
        }
    }
}

void gr_redis_more(
    struct gr_redis *session, struct gr_redis_command *cmd, uint32_t total, bool clear)
{
    gr_redis_remember_writes(session, cmd);
    drop_calls(session, cmd);
    if (clear)
        gr_arena_clear(&cmd->page);
    cmd->total = total;
    cmd->call = gr_arena_array(&cmd->page, struct gr_redis_call, total);
}

void gr_redis_finish_wait(struct gr_redis *session)
{
    struct gr_redis_command *cmd = session->waiting;
    session->waiting = NULL;
    gr_redis_finish(session, cmd);
}

void gr_redis_fail_with(struct gr_redis_command *cmd, const struct gr_result *result)
{
    bool whole = result->err == GR_ERR_NO_INTEGER;
    if ((cmd->spec->flags & GR_REDIS_HASH) && (whole || result->err == GR_ERR_NO_FLOAT)) {
        gr_redis_fail(cmd, "ERR hash value is not %s", whole ? "an integer" : "a float");
        return;
    }
    struct gr_writer text;
    gr_writer_init(&text, 512);
    enum gr_prefix prefix = gr_redis_result_text(cmd->session, &text, result);
    fail(cmd, prefix, gr_writer_bytes(&text));
    gr_writer_deinit(&text);
}

// "First error wins and says how many keys were done": once all calls that were under way ended.
static void count_done(struct gr_redis_command *cmd)
{
    char done[64] = "";
    if (cmd->key_count > 1 && cmd->spec->last < 0 &&
        !(cmd->spec->flags & (GR_REDIS_COLLECTION | GR_REDIS_BITMAP | GR_REDIS_HLL)))
        snprintf(done, sizeof done, "%u of %u keys were processed", cmd->answered, cmd->total);
    else if (cmd->wrote && !cmd->unsure) // the error of a later step may say "nothing was done"
        snprintf(done, sizeof done, "the command was partly applied");
    struct gr_bytes error = cmd->error;
    if (cmd->inner && cmd->session->transaction.failure.err != GR_OK)
        return; // The transaction's outcome says what was written.
    if (!cmd->wrote) {
        if (done[0] != 0)
            gr_redis_fail_as(
                cmd, cmd->prefix, "%.*s; %s", (int)error.size, (const char *)error.data, done);
        return;
    }
    if (cmd->prefix == GR_PREFIX_IN_TEXT)
        (void)gr_text_cut(&error, ' ');
    gr_redis_fail_as(cmd, GR_PREFIX_INCOMPLETE, "%s%s%.*s", done, // redis_calls-3
        done[0] != 0 ? "; another operation failed: " : "", (int)error.size,
        (const char *)error.data);
}

static struct gr_redis_call *find_call(const struct gr_redis *session, uint32_t ticket)
{
    struct gr_map_node *link = gr_map_first(&session->calls, ticket);
    return link == NULL ? NULL : GR_CONTAINER(link, struct gr_redis_call, link);
}

static void count_read(
    struct gr_redis *session, struct gr_redis_command *cmd, const struct gr_result *result)
{
    struct gr_traffic *traffic = &session->host.shared->traffic;
    if (session->caller.mode == GR_API_TRUSTED) // no client has asked for it
        return;
    ++*(result->value.type != GR_TYPE_NONE ? &traffic->counters.hits : &traffic->counters.misses);
    if (result->value.type == GR_TYPE_STRING)
        gr_histogram_add(traffic->siblings,
            1 + (result->record.count > 1
                        ? gr_record_conflicts(&cmd->arena, &result->record, result->now)
                        : 0));
}

static void take_result(
    struct gr_redis *session, struct gr_redis_call *call, const struct gr_result *result)
{
    struct gr_redis_command *cmd = call->cmd;
    if (result->op == GR_OP_GET && !call->continues && !cmd->turn.is_void && !cmd->turn.is_counted)
        count_read(session, cmd, result);
    bool wrote = result->op == GR_OP_PUT || result->written;
    call->wrote = wrote && (!cmd->inner || result->acks > 0); // not just a working copy
    cmd->wrote |= wrote || result->op == GR_OP_FLUSH;
    session->caller.failure.degraded |= result->degraded;
    bool failed_before = cmd->failed;
    size_t before = cmd->answer_bytes;
    if (!failed_before)
        cmd->spec->take(session, cmd, call->index, result);
    size_t bytes = cmd->answer_bytes - before;
    if (call->reads && !failed_before &&
        GR_MAX(bytes, session->read_bytes) > GR_REDIS_READ_BYTES_MIN)
        gr_redis_budget_learn(session, bytes);
    cmd->answered += cmd->again == NULL && (failed_before || !cmd->failed);
}

void gr_redis_result(struct gr_redis *session, const struct gr_result *result)
{
    struct gr_redis_call *call = find_call(session, (uint32_t)result->ticket);
    if (call == NULL || !call->in)
        return;
    struct gr_redis_command *cmd = call->cmd;
    call->in = false;
    call->acks = GR_MAX(call->acks, result->acks);
    call->durable = GR_MAX(call->durable, result->durable);
    cmd->pending--;
    if (call->reads) {
        session->host.shared->budget.reserved -= gr_redis_budget_of_read(session, --session->reads);
        if (session->reads >= session->proven)
            gr_redis_budget_prove(session);
    }
    if (!cmd->inner)
        gr_redis_order_on_result(session, call, result);
    bool unsure = result->outcome == GR_INDETERMINATE && !cmd->unsure;
    cmd->unsure |= unsure;
    cmd->wrote |= unsure;
    session->transaction.tag.continues |= cmd->inner;
    if (result->err != GR_OK && cmd->inner)
        gr_redis_transaction_failed(session, call, result);
    if (result->err == GR_OK) {
        take_result(session, call, result);
    } else if (!cmd->failed || unsure) { // of what is refused, nothing else needs to be known
        gr_redis_fail_with(cmd, result);
        if (session->caller.active)
            gr_redis_call_failed(session, result);
    }
    bool submits_more = cmd->turn.run.size > 1 && cmd->next < cmd->total; // run-5
    if (cmd->failed && cmd->pending == 0 && !submits_more)
        count_done(cmd);
    if (cmd->again != NULL && cmd->total > 1) // A command has room for one request that waits.
        continue_call(session, call);
    gr_redis_go_on(session, cmd);
    gr_redis_pump(session);
}

bool gr_redis_ordered(struct gr_redis *session, uint64_t ticket)
{
    struct gr_redis_call *call = find_call(session, (uint32_t)ticket);
    if (call == NULL || !gr_redis_order_on_effect(session, call) || session->parked == NULL)
        return false;
    gr_redis_pump(session);
    return true;
}

void gr_redis_acked(struct gr_redis *session, uint64_t ticket, uint8_t acks, uint8_t durable)
{
    struct gr_redis_call *call = find_call(session, (uint32_t)ticket);
    if (call != NULL) {
        call->acks = GR_MAX(call->acks, acks);
        call->durable = GR_MAX(call->durable, durable);
        return;
    }
    if (!gr_redis_write_acked(session, (uint32_t)ticket, acks, durable))
        return;
    if (session->waiting != NULL) {
        session->waiting->spec->run(session, session->waiting);
        gr_redis_pump(session);
    }
}

void gr_redis_timer(struct gr_redis *session)
{
    session->rests = false;
    if (session->waiting != NULL) {
        session->waiting->timed_out = true;
        session->waiting->spec->run(session, session->waiting);
    }
    gr_redis_pump(session);
}

void gr_redis_lose(struct gr_redis *session)
{
    session->is_lost = true;
}
