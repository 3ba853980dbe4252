// The Redis face: one connection's commands, from bytes to bytes.
//
// A client may send many commands before it reads the first reply, and expects replies in order, as
// if each command had waited for the one before. Here they run side by side, like parcels on a
// belt: each is put on the belt in order, is worked on where it stands, and leaves at the end in
// order. A command that touches a key which one on the belt writes waits before the belt (it is
// "parked"), and with it all that come after; so does a command that must see everything before it
// done (a barrier), and any command while the belt or the output is full.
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
//   redis-7  While a transaction runs, commands come from there and not from the input.
//   redis-8  With `write_order = connection`, a write starts only when no other write is under way.
//
// Owns: input, output, commands. Bounds: GR_REDIS_WINDOW commands, GR_REDIS_CALLS_MAX calls of
// each, the parser's limits, redis-6.
#include <stdio.h>
#include <string.h>

#include "redis/cluster/slots.h"
#include "redis/pubsub/channels.h"

enum {
    COMMAND_BYTES_MAX = 32 << 20,
    OUTPUT_BYTES_MAX = 64 << 20,
    TAKING_MAX = 8,
    LARGE_KEYS = 1000, // a command of more runs alone, so that their bookkeeping is there only once
    REPLY_SLACK = TAKING_MAX * GR_VALUE_BYTES_MAX + (64 << 20), // replies of no kept answer
    BUFFER_IDLE_BYTES = 256 << 10, // larger buffers are given back when empty
};

// ---- prepare -------------------------------------------------------------------------------

static void fail_unknown(struct gr_redis_command *cmd)
{
    char args[200];
    size_t size = 0;
    for (uint32_t i = 1; i < cmd->arg_count && size < 128; i++) {
        int more = snprintf(args + size, sizeof args - size, "'%.*s' ",
            (int)GR_MIN(cmd->arg[i].size, 128 - size), (const char *)cmd->arg[i].data);
        size = GR_MIN(size + (size_t)more, sizeof args - 1);
    }
    args[size] = 0;
    gr_redis_fail(cmd, "ERR unknown command '%.*s', with args beginning with: %s",
        (int)GR_MIN(cmd->arg[0].size, 128), (const char *)cmd->arg[0].data, args);
}

// "gr.cluster" becomes "GR.CLUSTER", "config|set" "CONFIG SET".
static void to_upper(char *text)
{
    for (; *text != 0; text++) {
        if (*text >= 'a' && *text <= 'z')
            *text = (char)(*text - 'a' + 'A');
        else if (*text == '|')
            *text = ' ';
    }
}

// False if Redis has no such command either. `name` as in the table.
static bool fail_refused(struct gr_redis_command *cmd, char *name)
{
    const char *reason = gr_redis_refusal(gr_bytes_text(name));
    if (reason == NULL)
        return false;
    to_upper(name);
    gr_redis_fail(cmd, "ERR %s is not supported: %s", name, reason);
    return true;
}

// The line of a subcommand, or of HELP; NULL: failed.
static const struct gr_redis_spec *look_up_sub(
    struct gr_redis_command *cmd, const struct gr_redis_spec *container)
{
    static const struct gr_redis_spec help = {
        "help", 2, GR_REDIS_LOADING, .run = gr_redis_run_help};
    struct gr_bytes word = cmd->arg[1];
    const struct gr_redis_spec *spec = gr_redis_find_sub(container, word);
    if (spec != NULL)
        return spec;
    if (gr_redis_is(word, "help"))
        return &help;
    char name[48];
    int size = (int)GR_MIN(word.size, 128);
    const char *text = size == 0 ? "" : (const char *)word.data;
    snprintf(name, sizeof name, "%s|%.*s", container->name, size, text);
    if (!fail_refused(cmd, name)) {
        snprintf(name, sizeof name, "%s", container->name);
        to_upper(name);
        gr_redis_fail(cmd, "ERR unknown subcommand '%.*s'. Try %s HELP.", size, text, name);
    }
    return NULL;
}

// Finds the line of the table for the words, or fails.
static void look_up(struct gr_redis *session, struct gr_redis_command *cmd)
{
    if (session->found == NULL || !gr_redis_is(cmd->arg[0], session->found->name))
        session->found = gr_redis_find(cmd->arg[0]);
    cmd->spec = cmd->top = session->found;
    if (cmd->spec == NULL) {
        char name[32];
        struct gr_bytes word = cmd->arg[0];
        snprintf(name, sizeof name, "%.*s", (int)GR_MIN(word.size, sizeof name),
            word.size == 0 ? "" : (const char *)word.data);
        if (!fail_refused(cmd, name))
            fail_unknown(cmd);
        return;
    }
    if (cmd->spec->sub_count > 0 && !session->cluster && strcmp(cmd->spec->name, "cluster") == 0) {
        gr_redis_fail(cmd, "ERR CLUSTER is not supported: %s", gr_redis_cluster_refusal);
        cmd->spec = cmd->top = NULL;
        return;
    }
    if (cmd->spec->sub_count > 0 && cmd->arg_count > 1) {
        cmd->spec = look_up_sub(cmd, cmd->spec);
        if (cmd->spec == NULL)
            return;
    }
    if (!gr_redis_arity_fits(cmd->spec, cmd->arg_count))
        gr_redis_fail_arity(cmd);
}

static void prepare(struct gr_redis *session, struct gr_redis_command *cmd)
{
    cmd->error = gr_bytes(NULL, 0);
    cmd->err = GR_OK;
    cmd->failed = cmd->barrier = cmd->writes = cmd->takes = cmd->has_batches = false;
    cmd->ask = (struct gr_request){0};
    cmd->key = NULL;
    cmd->value = NULL;
    cmd->span = NULL;
    cmd->key_count = cmd->total = 0;
    cmd->sum = 0;
    cmd->answer = NULL;
    cmd->denied = false;
    cmd->database = session->database;
    look_up(session, cmd);
    bool known = !cmd->failed && (session->user->unlimited || gr_redis_permit(session, cmd));
    if (known && gr_pubsub_is_subscriber(session))
        known = gr_pubsub_admits(session, cmd);
    if (known && (!(cmd->spec->flags & GR_REDIS_CONDITION) || gr_redis_condition(session, cmd)) &&
        cmd->spec->prepare != NULL)
        cmd->spec->prepare(session, cmd);
    if (session->batch.open && known && !cmd->denied && !(cmd->spec->flags & GR_REDIS_BATCH))
        gr_redis_batch_queue(cmd);
    if (cmd->failed) {
        cmd->total = cmd->key_count = 0;
        return;
    }
    cmd->barrier =
        (cmd->spec->flags & GR_REDIS_BARRIER) || cmd->key_count > LARGE_KEYS || cmd->has_batches;
    cmd->writes = cmd->spec->flags & GR_REDIS_WRITE;
    cmd->takes = cmd->takes || (cmd->spec->flags & GR_REDIS_TAKES);
}

// Makes the command independent of the input.
static void keep_words(struct gr_redis *session, struct gr_redis_command *cmd)
{
    if (cmd->kept)
        return;
    gr_redis_keep_words(cmd);
    if (cmd->arg_count > 0)
        prepare(session, cmd);
}

struct gr_redis_command *gr_redis_command_of(
    struct gr_redis *session, const struct gr_bytes *word, uint32_t count, bool borrows)
{
    struct gr_redis_command *cmd = gr_redis_command_new(session);
    cmd->inner = true;
    cmd->arg_count = count;
    cmd->arg = gr_arena_array(&cmd->arena, struct gr_bytes, count);
    for (uint32_t i = 0; i < count; i++)
        cmd->arg[i] = word[i];
    cmd->kept = borrows;
    gr_redis_keep_words(cmd);
    if (count > 0)
        prepare(session, cmd);
    return cmd;
}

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
    return !cmd->inner && ((cmd->spec->flags & GR_REDIS_ATOMIC) || cmd->has_batches);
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
    if (cmd->writes && session->writing > 0 && !cmd->inner &&
        session->host.agreed(session->host.host, GR_AGREED_WRITE_ORDER) ==
            GR_WRITE_ORDER_CONNECTION) // redis-8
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
        keep_words(session, cmd); // its later reads may have to wait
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
    if (cmd->top == NULL || is_queued || is_transaction)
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
    if (!cmd->inner) {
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
    session->writing += cmd->writes;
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
    return unread(session).size > session->starting;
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
            keep_words(session, cmd); // it may have more calls than are made at once
        else
            prepare(session, cmd);
        return cmd;
    }
}

bool gr_redis_in_transaction(const struct gr_redis *session)
{
    return session->transaction.state != GR_REDIS_IDLE;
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
        if (fresh && gr_redis_in_transaction(session)) {
            if (!gr_redis_transaction_go_on(session))
                break;
            continue;
        }
        if (fresh) {
            cmd = read_command(session);
            if (cmd == NULL)
                break;
            bool stalls = cmd->barrier || (gr_redis_is_combinable_write(cmd) &&
                                              (session->may_combine || in_conflict(session, cmd)));
            if (stalls && !gr_redis_is_slowed(session, cmd) && gr_redis_combine(session, cmd))
                continue;
        }
        bool starts = may_start(session, cmd);
        if (starts) {
            if (!fresh && !cmd->called && cmd->arg_count > 0 && cmd->denial.why == GR_DENIED_NOT)
                prepare(session, cmd); // again: time has passed, and times are counted from now
            session->parked = NULL;
            session->ending = cmd->ends;
            session->starting = fresh ? session->parser.at : 0;
            start(session, cmd);
            session->starting = 0;
        } else if (fresh) {
            keep_words(session, cmd);
            session->parked = cmd;
        }
        if (fresh)
            consume(session, session->parser.at);
        if (!starts)
            break;
    }
    session->pumping = false;
}

void gr_redis_input(struct gr_redis *session, struct gr_bytes bytes)
{
    if (session->ending || session->input_ended || bytes.size == 0)
        return;
    session->active = session->host.wall(session->host.host);
    if (session->queue.count == 0 && session->parked == NULL && session->input.size == 0 &&
        !gr_redis_in_transaction(session)) {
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
    return (session->parked == NULL && !gr_redis_in_transaction(session)) ||
           unread(session).size < GR_REDIS_INPUT_SLACK;
}

bool gr_redis_awaits_reader(const struct gr_redis *session)
{
    return session->output.size >= session->output_max && !session->ending &&
           !gr_redis_is_stranger(session);
}

bool gr_redis_awaits_input(const struct gr_redis *session)
{
    return unread(session).size > 0 && session->parked == NULL &&
           !gr_redis_in_transaction(session) && gr_redis_wants_input(session);
}

bool gr_redis_closing(const struct gr_redis *session)
{
    if (session->output.bad)
        return true;
    if (session->queue.count > 0)
        return false;
    return session->ending ||
           (session->input_ended && session->parked == NULL && !gr_redis_in_transaction(session));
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
    while ((link = gr_list_take(&session->queue)) != NULL)
        gr_redis_command_destroy(GR_CONTAINER(link, struct gr_redis_command, link));
    if (session->parked != NULL)
        gr_redis_command_destroy(session->parked);
    while (session->spare != NULL) {
        struct gr_redis_command *cmd = session->spare;
        session->spare = (struct gr_redis_command *)cmd->link.after;
        gr_redis_command_destroy(cmd);
    }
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
