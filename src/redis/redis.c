// The Redis face: one connection's commands, from bytes to bytes.
//
// A client may send many commands before it reads the first reply, and expects replies in order, as
// if each command had waited for the one before. Here they run side by side where redis_order.c
// allows that. They join a queue in order, and leave it in order. The next command is "parked" while it must wait for
// an earlier one, or while the queue or the output is full. A barrier waits for the replies of all earlier commands.
//
//        input --parse--> [parked] --may_start--> queue: [done][      ][done][   ]
//                                                          |--> output, in order
//
// Source: redis.io/docs (commands, pipelining); Dynamo §5 for what a request is.
//
//   redis-1  At most one command is parked; nothing behind it is looked at.
//   redis-2  A barrier is alone in the queue. Of two commands in the queue that touch one key, none
//       writes.
//   redis-3  Replies leave in the order of the commands, each whole.
//   redis-4  Every request that was submitted has one entry in `calls` until its command leaves the
//       queue.
//   redis-5  A command's words are borrowed from the input while it starts, and copied if it
//       outlives that.
//   redis-6  No command starts while output + held + what readers will likely bring is over
//       output_max; no answer is kept that would take output + held over twice that, except what a
//       command has removed from the store, of which at most TAKING_MAX are under way.
//   redis-7  While a transaction runs or a pop blocks, commands come from there and not from the input.
//
// Owns: input, output, commands. Bounds: GR_REDIS_WINDOW commands, GR_REDIS_CALLS_MAX calls of
// each, the parser's limits, redis-6.
#include <stdio.h>
#include <string.h>

#include "redis/cluster/slots.h"
#include "redis/data/redis_block.h"
#include "redis/pubsub/channels.h"

enum {
    COMMAND_BYTES_MAX = 32 << 20,
    OUTPUT_BYTES_MAX = 64 << 20,
    TAKING_MAX = 8,
    REPLY_SLACK = TAKING_MAX * GR_VALUE_BYTES_MAX + (64 << 20), // replies of no kept answer
    BUFFER_IDLE_BYTES = 256 << 10, // larger buffers are given back when empty
};

// ---- starting ------------------------------------------------------------------------------

static bool in_conflict(const struct gr_redis *session, const struct gr_redis_command *cmd)
{
    for (uint32_t i = 0; i < cmd->key_count; i++) {
        struct gr_map_node *link = gr_map_first(&session->holds, cmd->key[i].hash);
        for (; link != NULL; link = gr_map_again(link)) {
            if (cmd->writes || GR_CONTAINER(link, struct gr_redis_hold, link)->cmd->writes)
                return true;
        }
    }
    return false;
}

static bool begins_transaction(const struct gr_redis_command *cmd)
{
    return !cmd->inner &&
           ((cmd->spec->flags & GR_REDIS_ATOMIC) || cmd->has_batches || cmd->is_atomic);
}

static bool may_start(struct gr_redis *session, struct gr_redis_command *cmd)
{
    if (cmd->called || cmd->essential) // the queue is empty
        return true;
    if (session->queue.count >= GR_REDIS_WINDOW || gr_redis_is_slowed(session, cmd))
        return false;
    if (session->queue.count > 0 && (cmd->barrier || gr_redis_first(session)->barrier))
        return false;
    size_t expected = session->guess * session->reading;
    if (gr_redis_sink(session)->size + session->held + expected >= session->output_max &&
        (!cmd->inner || session->queue.count > 0)) // redis_transaction-4
        return false;
    if (!cmd->inner && !gr_redis_order_admits(session, cmd))
        return false;
    if (cmd->takes && session->taking >= TAKING_MAX)
        return false;
    if (!cmd->failed && (cmd->spec->flags & GR_REDIS_SCRIPT) && !begins_transaction(cmd) &&
        !gr_redis_script_is_ready(session, cmd))
        return false;
    if (in_conflict(session, cmd))
        return false;
    if (!gr_redis_budget_is_tight(session))
        return true;
    if (cmd->total > 1)
        gr_redis_prepare_kept(session, cmd); // its later reads may have to wait
    return gr_redis_budget_admits(session, cmd);
}

void gr_redis_run(struct gr_redis *session, struct gr_redis_command *cmd)
{
    cmd->spec->run(session, cmd);
    if (!(cmd->spec->flags & GR_REDIS_FAST) && !cmd->inner)
        session->host.shared->now = session->host.now(session->host.host);
    if (cmd->failed)
        gr_redis_finish_with_error(session, cmd);
    else if (!cmd->waiting)
        gr_redis_finish(session, cmd);
}

static void note_denial(struct gr_redis *session, const struct gr_redis_command *cmd)
{
    if (cmd->denial.why == GR_DENIED_NOT || gr_redis_is_stranger(session))
        return;
    gr_redis_note_denial(session, &cmd->denial, session->user->name);
    // Libraries select the first database without being asked to.
    if (cmd->spec->run == gr_redis_run_select && !session->batch.open &&
        (session->database != 0 || !gr_redis_is(cmd->arg[1], "0")))
        gr_redis_unselect(session, cmd);
    if (cmd->spec->run == gr_redis_run_gr_bucket_use && !session->batch.open)
        gr_redis_unselect(session, cmd);
}

// redis_stats-2, redis_stats-3.
static void begin_sample(struct gr_redis *session, struct gr_redis_command *cmd)
{
    const struct gr_redis_spec *spec = cmd->spec;
    bool is_queued = session->batch.open && !(spec->flags & GR_REDIS_BATCH);
    bool is_transaction = cmd->inner && !cmd->called && !session->transaction.block;
    if (cmd->top == NULL || is_queued || is_transaction || cmd->turn.is_counted)
        return;
    cmd->sample = (struct gr_redis_sample){
        .spec = spec, .top = cmd->top, .began = session->host.shared->now, .words = cmd->arg_count};
    if (cmd->inner || cmd->arg_count < 2 || spec != cmd->top ||
        !(spec->flags & (GR_REDIS_READ | GR_REDIS_WRITE | GR_REDIS_SCRIPT)))
        return;
    struct gr_bytes first = cmd->arg[1];
    cmd->sample.first_size = (uint32_t)first.size;
    first.size = GR_MIN(first.size, (size_t)GR_REDIS_SLOW_WORD_BYTES);
    cmd->sample.first = gr_arena_copy(&cmd->arena, first).data;
}

static void start(struct gr_redis *session, struct gr_redis_command *cmd)
{
    if (!cmd->inner && !cmd->turn.is_repeat) {
        cmd->mute = session->replies_off || session->skip_next;
        session->skip_next = false;
    }
    gr_list_append(&session->queue, &cmd->link);
    if (!cmd->essential)
        session->last = cmd->spec;
    gr_redis_follow(session, cmd);
    if (session->cluster)
        gr_slots_redirect(session, cmd);
    if (!cmd->failed && !(cmd->spec->flags & GR_REDIS_LOADING) &&
        !session->host.ready(session->host.host)) {
        gr_redis_fail_code(cmd, GR_ERR_LOADING);
    }
    if (!cmd->inner)
        gr_redis_order_start(session, cmd);
    if (cmd->failed) {
        cmd->total = cmd->key_count = 0;
        cmd->takes = false;
        note_denial(session, cmd);
        gr_redis_stats_reject(session, cmd);
        gr_redis_finish_with_error(session, cmd);
        return;
    }
    begin_sample(session, cmd);
    session->taking += cmd->takes;
    if (begins_transaction(cmd)) {
        if (!(cmd->spec->flags & GR_REDIS_BLOCKS) || !gr_redis_block_begin(session, cmd))
            gr_redis_transaction_of_one(session, cmd);
        cmd->total = 0;
        gr_redis_finish(session, cmd);
        return;
    }
    if (cmd->total == 0) {
        gr_redis_run(session, cmd);
        return;
    }
    session->reading += !cmd->writes || cmd->takes;
    cmd->call = gr_arena_array(&cmd->arena, struct gr_redis_call, cmd->total);
    cmd->hold = gr_arena_array(&cmd->arena, struct gr_redis_hold, cmd->key_count);
    for (uint32_t i = 0; i < cmd->key_count; i++) {
        cmd->hold[i].cmd = cmd;
        gr_map_insert(&session->holds, &cmd->hold[i].link, cmd->key[i].hash);
    }
    gr_redis_go_on(session, cmd);
}

// ---- reading -------------------------------------------------------------------------------

static struct gr_bytes unread(const struct gr_redis *session)
{
    if (session->direct.size > 0)
        return session->direct;
    if (session->input.size == 0)
        return gr_bytes(NULL, 0);
    return gr_bytes(
        session->input.data + session->input_at, session->input.size - session->input_at);
}

bool gr_redis_has_more(const struct gr_redis *session)
{
    return unread(session).size > session->starting || session->order.repeats.count > 0;
}

// Forgets the command that was read last.
static void consume(struct gr_redis *session, size_t size)
{
    gr_resp_parser_next(&session->parser);
    if (session->direct.size > 0) {
        session->direct.data += size;
        session->direct.size -= size;
        return;
    }
    session->input_at += size;
    if (session->input_at == session->input.size) {
        gr_writer_clear(&session->input);
        if (session->input.capacity > BUFFER_IDLE_BYTES)
            gr_writer_deinit(&session->input);
        session->input_at = 0;
    } else if (session->input_at >= GR_REDIS_INPUT_SLACK &&
               session->input_at > session->input.size / 2) {
        gr_writer_consume(&session->input, session->input_at);
        session->input_at = 0;
    }
}

struct gr_bytes gr_redis_peek(const struct gr_redis *session)
{
    return unread(session);
}

void gr_redis_consume(struct gr_redis *session, size_t size)
{
    consume(session, size);
}

// A web page can make a browser send bytes to any port: a line of HTTP ends the connection before
// the body of the request is taken for commands.
static bool is_http(const struct gr_redis_command *cmd)
{
    return gr_redis_is(cmd->arg[0], "post") || gr_redis_is(cmd->arg[0], "host:");
}

// redis_login-1.
static enum gr_resp_parsed parse_stranger(struct gr_redis *session, struct gr_bytes input)
{
    struct gr_resp_parser *parser = &session->parser;
    size_t left = GR_STRANGER_BYTES_MAX - session->login.bytes;
    enum gr_resp_parsed parsed = GR_RESP_MORE;
    if (GR_MAX(parser->seen, parser->at) <= left) // more was read if it has only just become one
        parsed = gr_resp_parse(parser, gr_bytes(input.data, GR_MIN(input.size, left)));
    if (parsed != GR_RESP_MORE) {
        session->login.bytes += parser->at;
    } else if (input.size > left) {
        snprintf(parser->error, sizeof parser->error,
            "NOAUTH Authentication required within the first %d KiB.", GR_STRANGER_BYTES_MAX >> 10);
        parsed = GR_RESP_BROKEN;
    }
    return parsed;
}

// The next command, prepared, or NULL if there is none yet. Its words are still in the input.
static struct gr_redis_command *read_command(struct gr_redis *session)
{
    for (;;) {
        struct gr_bytes input = unread(session);
        enum gr_resp_parsed parsed = session->user == &gr_redis_stranger
                                         ? parse_stranger(session, input)
                                         : gr_resp_parse(&session->parser, input);
        if (parsed == GR_RESP_MORE)
            return NULL;
        bool empty = parsed == GR_RESP_COMMAND && session->parser.count == 0;
        if (empty || parsed == GR_RESP_DROPPED) {
            consume(session, session->parser.at);
            continue;
        }
        struct gr_redis_command *cmd = gr_redis_command_new(session);
        if (parsed != GR_RESP_COMMAND) {
            cmd->ends = parsed == GR_RESP_BROKEN;
            gr_redis_fail_foreign(cmd, gr_bytes_text(session->parser.error));
            return cmd;
        }
        cmd->arg_count = session->parser.count;
        cmd->arg = gr_arena_array(&cmd->arena, struct gr_bytes, cmd->arg_count);
        for (uint32_t i = 0; i < cmd->arg_count; i++)
            cmd->arg[i] = gr_resp_argument(&session->parser, input, i);
        if (is_http(cmd)) {
            gr_redis_command_free(session, cmd);
            session->ending = true;
            return NULL;
        }
        session->commands += !session->caller.active;
        session->burst++;
        if (cmd->arg_count > GR_REDIS_CALLS_MAX || session->parser.at > GR_BATCH_BYTES)
            gr_redis_prepare_kept(session, cmd); // it may have more calls than are made at once
        else
            gr_redis_prepare(session, cmd);
        return cmd;
    }
}

bool gr_redis_in_transaction(const struct gr_redis *session)
{
    return session->transaction.state != GR_REDIS_IDLE;
}

// Some command comes before the input.
static bool has_backlog(const struct gr_redis *session)
{
    return session->parked != NULL || gr_redis_in_transaction(session) ||
           session->order.repeats.count > 0 || session->waiter != NULL;
}

// Starts all that may start. Nothing in here is entered twice: a result that arrives within a
// submit only marks its command.
void gr_redis_pump(struct gr_redis *session)
{
    if (session->pumping)
        return;
    session->pumping = true;
    if (session->stalled > 0)
        gr_redis_budget_continue(session);
    while (!session->ending && session->login.hashing == NULL) {
        struct gr_redis_command *cmd = session->parked;
        bool fresh = cmd == NULL;
        if (fresh && (gr_redis_in_transaction(session) || session->waiter != NULL)) {
            if (!(gr_redis_in_transaction(session) ? gr_redis_transaction_go_on
                                                   : gr_redis_block_go_on)(session))
                break;
            continue;
        }
        if (fresh && session->order.repeats.count > 0) {
            session->parked =
                GR_CONTAINER(gr_list_take(&session->order.repeats), struct gr_redis_command, link);
            continue;
        }
        if (fresh) {
            cmd = read_command(session);
            if (cmd == NULL)
                break;
            bool stalls = cmd->barrier || gr_redis_is_combinable_write(cmd);
            if (stalls && !gr_redis_is_slowed(session, cmd) && gr_redis_combine(session, cmd))
                continue;
        }
        bool starts = may_start(session, cmd);
        if (starts) {
            if (!fresh && !cmd->called && cmd->arg_count > 0 && cmd->denial.why == GR_DENIED_NOT)
                gr_redis_prepare(
                    session, cmd); // again: time has passed, and times are counted from now
            session->parked = NULL;
            session->ending = cmd->ends;
            session->starting = fresh ? session->parser.at : 0;
            start(session, cmd);
            session->starting = 0;
        } else if (fresh) {
            gr_redis_prepare_kept(session, cmd);
            session->parked = cmd;
        }
        if (fresh)
            consume(session, session->parser.at);
        if (!starts)
            break;
    }
    if (session->ending && session->queue.count == 0 && session->parked == NULL)
        gr_redis_block_end(session);
    session->pumping = false;
}

void gr_redis_input(struct gr_redis *session, struct gr_bytes bytes)
{
    if (session->ending || session->input_ended || bytes.size == 0)
        return;
    session->active = session->host.wall(session->host.host);
    if (session->queue.count == 0 && session->input.size == 0 && !has_backlog(session)) {
        session->burst = 0;
        session->open = false;
        if (session->moved != NULL && !session->batch.open)
            session->moved = gr_hook_memory(session->moved, 0);
    }
    if (session->input.size > 0) {
        gr_resp_reserve(&session->parser, &session->input, session->input_at);
        gr_write_bytes(&session->input, bytes);
        session->ending = session->input.bad; // a gap would make words of values
        gr_redis_pump(session);
        return;
    }
    session->direct = bytes;
    gr_redis_pump(session);
    if (!session->ending && session->direct.size > 0) {
        gr_write_bytes(&session->input, session->direct);
        session->ending = session->input.bad;
    }
    session->direct = gr_bytes(NULL, 0);
}

// Who waits without end for replicas, and has hung up, is answered now.
void gr_redis_input_end(struct gr_redis *session)
{
    session->input_ended = true;
    gr_redis_timer(session);
}

void gr_redis_send_away(struct gr_redis *session, const char *error)
{
    if (!session->ending)
        gr_resp_error(&(struct gr_resp){.to = &session->output}, gr_bytes_text(error));
    session->ending = true;
}

struct gr_writer *gr_redis_output(struct gr_redis *session)
{
    return &session->output;
}

void gr_redis_flushed(struct gr_redis *session)
{
    if (session->output.size == 0 && session->output.capacity > BUFFER_IDLE_BYTES)
        gr_writer_deinit(&session->output);
    gr_redis_pump(session);
}

bool gr_redis_wants_input(const struct gr_redis *session)
{
    if (session->ending || session->input_ended || session->login.hashing != NULL)
        return false;
    return !has_backlog(session) || unread(session).size < GR_REDIS_INPUT_SLACK ||
           gr_redis_block_has_waited(session); // redis_block-4
}

bool gr_redis_awaits_reader(const struct gr_redis *session)
{
    return session->output.size >= session->output_max && !session->ending &&
           !gr_redis_is_stranger(session);
}

bool gr_redis_awaits_input(const struct gr_redis *session)
{
    return unread(session).size > 0 && !has_backlog(session) && gr_redis_wants_input(session);
}

bool gr_redis_closing(const struct gr_redis *session)
{
    if (session->output.bad)
        return true;
    if (session->queue.count > 0)
        return false;
    return session->ending || (session->input_ended && !has_backlog(session));
}

// ---- the session ---------------------------------------------------------------------------

struct gr_redis *gr_redis_new(
    const struct gr_redis_host *host, const struct gr_redis_config *config)
{
    struct gr_redis *session = gr_hook_memory(NULL, sizeof *session);
    *session = (struct gr_redis){.host = *host, .id = config->id, .login.far = config->far};
    session->read_bytes = GR_REDIS_READ_BYTES_FIRST;
    gr_traffic_prepare(&host->shared->traffic);
    if (host->shared->budget.reserved_max == 0)
        host->shared->budget.reserved_max = SIZE_MAX;
    gr_redis_log_out(session);
    snprintf(session->address, sizeof session->address, "%s", config->address);
    snprintf(session->local, sizeof session->local, "%s", config->local);
    session->account = config->account;
    session->cluster = config->cluster;
    session->stateless = config->stateless;
    session->members_lost = host->shared->members_lost;
    gr_slots_refresh(session, false);
    session->connected = host->now(host->host);
    session->born = session->active = host->wall(host->host);
    gr_random_init(&session->random,
        config->id ^ (uint64_t)session->born.ms << 20 ^ (uint64_t)session->connected.ns << 32);
    session->output_max = config->output_max > 0 ? config->output_max : OUTPUT_BYTES_MAX;
    size_t command_max = config->command_max > 0 ? config->command_max : COMMAND_BYTES_MAX;
    gr_resp_parser_init(
        &session->parser, command_max, GR_MIN(command_max, (size_t)GR_VALUE_BYTES_MAX));
    // Up to half of the buffer is input that has been consumed.
    gr_writer_init(&session->input, command_max + COMMAND_BYTES_MAX + 2 * config->backlog_max);
    gr_writer_init(&session->output, 2 * session->output_max + REPLY_SLACK);
    return session;
}

void gr_redis_free(struct gr_redis *session)
{
    gr_hook_memory(session->moved, 0);
    struct gr_list_node *link;
    while ((link = gr_list_take(&session->queue)) != NULL ||
           (link = gr_list_take(&session->order.repeats)) != NULL)
        gr_redis_command_destroy(GR_CONTAINER(link, struct gr_redis_command, link));
    if (session->parked != NULL)
        gr_redis_command_destroy(session->parked);
    while (session->spare != NULL) {
        struct gr_redis_command *cmd = session->spare;
        session->spare = (struct gr_redis_command *)cmd->link.after;
        gr_redis_command_destroy(cmd);
    }
    gr_redis_block_end(session);
    gr_pubsub_remove_all(session);
    gr_redis_script_end(session);
    gr_map_deinit(&session->calls);
    gr_redis_transaction_end(session); // no call is left that its result could reach
    gr_redis_batch_end(session);
    gr_redis_budget_leave(session);
    gr_map_deinit(&session->holds);
    gr_resp_parser_deinit(&session->parser);
    gr_writer_deinit(&session->input);
    gr_writer_deinit(&session->output);
    gr_hook_memory(session->write, 0);
    gr_hook_memory(session, 0);
}

void gr_redis_shared_deinit(struct gr_redis_shared *shared)
{
    shared->served = gr_hook_memory(shared->served, 0);
    gr_users_deinit(&shared->users);
    gr_redis_forget_denials(shared);
    gr_buckets_deinit(&shared->buckets);
    gr_traffic_deinit(&shared->traffic);
    gr_redis_stats_deinit(&shared->stats);
    gr_pubsub_deinit(&shared->pubsub);
    gr_map_deinit(&shared->queues);
}

const char *gr_redis_address(const struct gr_redis *session)
{
    return session->address;
}

uint64_t gr_redis_id(const struct gr_redis *session)
{
    return session->id;
}

uint64_t gr_redis_commands(const struct gr_redis *session)
{
    return session->commands;
}

size_t gr_redis_unread(const struct gr_redis *session)
{
    return unread(session).size;
}

size_t gr_redis_held(const struct gr_redis *session)
{
    return gr_resp_room(&session->parser, unread(session).size) + session->output.size +
           session->transaction.reply.size + session->held + session->gathered +
           session->transaction.published.size + session->subscriber.deferred.size;
}

size_t gr_redis_memory(const struct gr_redis *session)
{
    size_t bytes = sizeof *session + session->input.capacity + session->output.capacity;
    bytes += session->parser.capacity * sizeof(struct gr_resp_place);
    bytes += session->batch.arena.bytes + session->transaction.arena.bytes;
    bytes += session->transaction.reply.capacity;
    bytes += session->transaction.published.capacity;
    bytes += session->subscriber.bytes + session->subscriber.deferred.capacity;
    bytes += session->write_capacity * sizeof(struct gr_redis_write);
    for (const struct gr_list_node *link = session->queue.first; link != NULL; link = link->after) {
        const struct gr_redis_command *cmd = GR_CONTAINER(link, struct gr_redis_command, link);
        bytes += sizeof *cmd + cmd->arena.bytes + cmd->page.bytes + cmd->reply.capacity;
    }
    if (session->parked != NULL)
        bytes += sizeof *session->parked + session->parked->arena.bytes;
    return bytes;
}
