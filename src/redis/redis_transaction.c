// Runs a MULTI/EXEC block, a script or a multi-key write as a transaction of the core.
//
// While a transaction runs, it replaces the client as the session's source of commands (redis-7). Their
// requests carry its tag, and their replies are kept until it has committed.
//
//     CHECKING -watched keys-> RUNNING -no more commands-> ENDING -committed-> the reply is sent
//        ^                        '-aborted by the core------^  '-lost a conflict-> backoff -.
//        '-----------------------------------------------------------------------------------'
//
//   redis_transaction-1  The client gets the replies of one attempt, and only after its commit. If
//       the transaction fails as a whole, the reply is one error.
//   redis_transaction-2  An attempt that lost a conflict or a lock is repeated with its original age,
//       after a random backoff. The error is returned after PATIENCE_MS and ATTEMPTS_MIN attempts.
//   redis_transaction-3  A command that must not be repeated, such as AUTH or CONFIG SET, runs as a part of its own. A
//       block is refused if that would separate two of its data commands, or one of them from its WATCH. If a later part
//       fails, each remaining command gets that error.
//   redis_transaction-4  A client that does not read its replies never keeps a lock. A part begins
//       only when there is room for its output.
//   redis_transaction-5  A data command that fails for a temporary reason fails the transaction, also if it
//       ran outside the working copies or was refused here. A script cannot catch that error.
//   redis_transaction-6  So does a reply that exceeds a size limit. It is a correct command in Redis, and a later
//       delete would remove the data unread. So does a script that lacks memory or time, which depends on other clients,
//       or that calls an unsupported command.
//
// Owns: session->transaction.
#include <string.h>

#include "redis/data/redis_block.h"
#include "redis/pubsub/channels.h"

enum { PATIENCE_MS = 10000, ATTEMPTS_MIN = 3, BACKOFF_US_MIN = 500, BACKOFF_DOUBLINGS = 6 };
// A group has the age of its first transaction, so later attempts use their own.
enum { GROUPED_ATTEMPTS = 16 };
enum { LOOKAHEAD_COMMANDS = 256 };

// ---- beginning and ending --------------------------------------------------------------------

static void begin_attempt(struct gr_redis *session)
{
    struct gr_redis_transaction *tx = &session->transaction;
    tx->tag.number = ++session->host.shared->transactions;
    tx->tag.continues = false;
    tx->tag.time = session->host.wall(session->host.host);
    tx->state = tx->key_count > 0 ? GR_REDIS_CHECKING : GR_REDIS_RUNNING;
    tx->next = tx->unlocked = tx->first;
    tx->started = 0;
    tx->open = tx->changed = tx->splits = tx->counted = false;
    tx->failure = (struct gr_result){0};
    tx->attempts++;
    tx->published.size = 0; // publish-2
    gr_writer_clear(&tx->reply);
    if (tx->combined != NULL)
        gr_redis_combine_enter(session, 0);
    else if (tx->block && !tx->answered)
        gr_resp_array(&(struct gr_resp){&tx->reply, session->resp3}, tx->left);
}

static void begin_part(struct gr_redis *session)
{
    struct gr_redis_transaction *tx = &session->transaction;
    tx->attempts = 0;
    tx->database = session->database;
    memcpy(tx->unselected, session->unselected, sizeof tx->unselected);
    begin_attempt(session);
    tx->began = tx->tag.time;
    tx->tag.age = (uint64_t)tx->began.ms << 16 | gr_random_below(&session->random, 1 << 16);
}

static bool may_write(const struct gr_redis_spec *spec)
{
    return (spec->flags & GR_REDIS_WRITE) ||
           (spec->run == gr_redis_run_eval && spec->key_use != 'r');
}

void gr_redis_transaction_begin(
    struct gr_redis *session, struct gr_redis_command *cmd, const struct gr_list *commands)
{
    struct gr_redis_transaction *tx = &session->transaction;
    gr_assert(tx->state == GR_REDIS_IDLE && session->queue.count == 1);
    tx->mute = cmd->mute;
    tx->sample = cmd->sample; // redis_stats-2
    tx->sample.first = gr_arena_copy(&tx->arena,
        gr_bytes(cmd->sample.first, GR_MIN(cmd->sample.first_size, GR_REDIS_SLOW_WORD_BYTES)))
                           .data;
    cmd->sample.spec = NULL;
    tx->tag.only_reads = tx->block ? !session->batch.may_write : !may_write(cmd->spec);
    tx->tag.is_plain_read = cmd->is_atomic && !cmd->writes;
    if (tx->tag.is_plain_read)
        gr_redis_order_begin_locked_read(session);
    tx->first = commands->first;
    tx->left = commands->count;
    gr_redis_declare(session, cmd);
    gr_writer_init(&tx->reply, session->output.size_max);
    begin_part(session);
    if (session->rests) // redis_order-7. The attempt takes its time after the pause.
        tx->state = GR_REDIS_RESTARTING;
}

void gr_redis_transaction_of_one(struct gr_redis *session, struct gr_redis_command *cmd)
{
    struct gr_redis_transaction *tx = &session->transaction;
    struct gr_list commands = {0};
    if (cmd->has_batches && cmd->kept) { // its words may be many megabytes
        tx->arena = cmd->arena;
        cmd->arena = (struct gr_arena){0};
    }
    gr_redis_keep_command(&tx->arena, &commands, cmd, cmd->has_batches && cmd->kept);
    gr_redis_transaction_begin(session, cmd, &commands);
}

void gr_redis_transaction_end(struct gr_redis *session)
{
    struct gr_redis_transaction *tx = &session->transaction;
    if (session->order.locked_at.ns != 0)
        gr_redis_order_end_locked_read(session);
    if (tx->open) {                // the session is being freed
        tx->tag.continues = false; // it must not overtake the requests that still wait (turn-5)
        struct gr_request abort = {
            .ticket = ++session->ticket, .op = GR_OP_ABORT, .transaction = tx->tag};
        session->host.submit(session->host.host, session, &abort);
    }
    if (tx->block)
        gr_redis_batch_end(session);
    gr_arena_deinit(&tx->arena);
    gr_writer_deinit(&tx->reply);
    if (tx->published.data != NULL)
        gr_writer_deinit(&tx->published);
    if (gr_pubsub_is_subscriber(session))
        gr_pubsub_resume(session);
    *tx = (struct gr_redis_transaction){0};
}

// ---- requests and results --------------------------------------------------------------------

bool gr_redis_ends_lookahead(const struct gr_redis_queued *queued)
{
    static const struct gr_redis_group ends = {.names = " select gr.bucket auth hello "};
    return gr_redis_group_has(&ends, queued->word[0]);
}

static bool creates_key(const struct gr_redis_queued *queued, struct gr_bytes key)
{
    enum { OPTION_WORDS = 8 };
    static const struct gr_redis_group creates = {
        .names = " set setex psetex mset hset hmset sadd zadd lpush rpush incr incrby "
                 "incrbyfloat decr decrby hincrby hincrbyfloat zincrby "
                 "setnx hsetnx getset append pfadd "};
    const struct gr_bytes *word = queued->word;
    uint32_t keys_end =
        GR_MIN(queued->count, gr_redis_is(word[0], "mset") ? 2U * LOOKAHEAD_COMMANDS : 2U);
    bool names_key = false;
    for (uint32_t i = 1; i < keys_end && !names_key; i += 2)
        names_key = gr_bytes_equal(word[i], key);
    if (!names_key)
        return false;
    static const struct gr_redis_group zadd_options = {.names = " nx gt lt ch incr "};
    bool is_zadd = gr_redis_is(word[0], "zadd");
    uint32_t option = is_zadd ? 2 : gr_redis_is(word[0], "set") ? 3 : OPTION_WORDS;
    for (; option < GR_MIN(queued->count, (uint32_t)OPTION_WORDS); option++) {
        if (gr_redis_is(word[option], "xx"))
            return false;
        if (is_zadd && !gr_redis_group_has(&zadd_options, word[option]))
            break;
    }
    return gr_redis_group_has(&creates, word[0]);
}

// degraded-7.
static bool is_written_later(const struct gr_redis_transaction *tx, struct gr_bytes key)
{
    const struct gr_list_node *found = tx->next;
    for (int i = 1; found != NULL && !creates_key((const struct gr_redis_queued *)found, key); i++)
        found = i < LOOKAHEAD_COMMANDS ? found->after : NULL;
    for (const struct gr_list_node *at = tx->next; found != NULL && at != found; at = at->after)
        if (gr_redis_ends_lookahead((const struct gr_redis_queued *)at))
            return false;
    return found != NULL;
}

void gr_redis_transaction_tag(struct gr_redis *session, struct gr_request *request)
{
    struct gr_redis_transaction *tx = &session->transaction;
    request->transaction = tx->tag;
    // The host may reorder the requests that precede the first result.
    if (tx->declared.units > 0 && !tx->tag.continues && !tx->tag.is_alone &&
        tx->attempts <= GROUPED_ATTEMPTS)
        request->transaction.declared = &tx->declared;
    request->paced = tx->paced;
    request->is_rewritten = request->verb == GR_VERB_DELETE && session->run.script == NULL &&
                            is_written_later(tx, request->key.key);
    tx->open = request->op != GR_OP_COMMIT && request->op != GR_OP_ABORT;
}

void gr_redis_transaction_failed(
    struct gr_redis *session, struct gr_redis_call *call, const struct gr_result *result)
{
    struct gr_redis_transaction *tx = &session->transaction;
    gr_assert(result->err != GR_OK);
    bool is_fatal = gr_err_info(result->err)->class != GR_CLASS_CALLER ||
                    result->err == GR_ERR_LIMIT_READ; // redis_transaction-5, redis_transaction-6
    bool fails = result->aborted || call->cmd->essential ||
                 (call->cmd->needs_locks && result->err == GR_ERR_KEY_LOCKED) ||
                 (is_fatal && call->cmd->ask.verb != GR_VERB_LOAD);
    if (fails && result->outcome > tx->failure.outcome) {
        if (tx->failure.err != GR_ERR_LIMIT_READ) // Other refusals say that nothing was done.
            tx->refusal.size = 0;
        tx->failure = *result; // only its numbers are used
    }
    if (is_fatal)
        gr_redis_combine_cancel(session);
    if (tx->combined == NULL || result->op != GR_OP_COMMIT || result->outcomes == NULL)
        return;
    tx->combined->outcomes = *result->outcomes;
    call->wrote = result->outcomes->done != 0; // for WAIT
    call->acks = result->outcomes->acks;
    call->durable = result->outcomes->durable;
}

// redis_transaction-5.
void gr_redis_transaction_refused(struct gr_redis *session, const struct gr_redis_command *cmd)
{
    struct gr_redis_transaction *tx = &session->transaction;
    if (tx->failure.err != GR_OK || cmd->spec == NULL ||
        !(cmd->spec->flags & (GR_REDIS_READ | GR_REDIS_WRITE | GR_REDIS_SCRIPT)) ||
        (cmd->prefix != GR_PREFIX_BUSY && cmd->prefix != GR_PREFIX_LOADING))
        return;
    tx->failure = (struct gr_result){.outcome = GR_REJECTED,
        .err = cmd->prefix == GR_PREFIX_BUSY ? GR_ERR_BUSY : GR_ERR_LOADING};
    tx->refusal = gr_arena_copy(&tx->arena, cmd->error);
}

// redis_transaction-6.
void gr_redis_transaction_over_limit(struct gr_redis *session, const struct gr_redis_command *cmd)
{
    struct gr_redis_transaction *tx = &session->transaction;
    gr_assert(cmd->failed);
    if (!cmd->inner || tx->failure.err != GR_OK)
        return;
    tx->failure = (struct gr_result){.outcome = GR_REJECTED,
        .err = cmd->prefix == GR_PREFIX_BUSY ? GR_ERR_BUSY : GR_ERR_LIMIT_READ};
    // The reply adds the prefix again.
    const char *err = gr_prefix_text(GR_PREFIX_ERR);
    bool has_prefix = cmd->prefix == GR_PREFIX_IN_TEXT && cmd->error.size >= strlen(err) &&
                      memcmp(cmd->error.data, err, strlen(err)) == 0;
    size_t prefix = has_prefix ? strlen(err) : 0;
    tx->refusal =
        gr_arena_copy(&tx->arena, gr_bytes(cmd->error.data + prefix, cmd->error.size - prefix));
}

static void take_mark(struct gr_redis *session, struct gr_redis_command *cmd, uint32_t index,
    const struct gr_result *result)
{
    (void)cmd;
    struct gr_redis_transaction *tx = &session->transaction;
    tx->changed |= tx->mark != NULL && (uint64_t)result->integer != tx->mark[index];
}

// A command that the client did not send. If it fails, the transaction fails.
static struct gr_redis_command *own_command(struct gr_redis *session, struct gr_request request)
{
    static const struct gr_redis_spec spec = {"exec", 1, GR_REDIS_LOADING, .take = take_mark};
    static const struct gr_redis_spec end = {
        "exec", 1, GR_REDIS_LOADING, .take = gr_redis_take_nothing};
    struct gr_redis_command *cmd = gr_redis_command_of(session, NULL, 0, false);
    cmd->spec = request.op == GR_OP_UPDATE ? &spec : &end;
    cmd->mute = cmd->barrier = cmd->writes = cmd->essential = true;
    cmd->ask = request;
    cmd->total = 1;
    return cmd;
}

static struct gr_redis_command *check_keys(struct gr_redis *session)
{
    struct gr_redis_transaction *tx = &session->transaction;
    struct gr_redis_command *cmd =
        own_command(session, (struct gr_request){.op = GR_OP_UPDATE,
                                 .verb = tx->mark != NULL ? GR_VERB_MARK : GR_VERB_LOCK});
    cmd->key = tx->key;
    cmd->total = tx->key_count;
    tx->state = GR_REDIS_RUNNING;
    return cmd;
}

// ---- outcomes --------------------------------------------------------------------------------

// redis_transaction-2. False: it has been tried for long enough.
static bool back_off(struct gr_redis *session)
{
    struct gr_redis_transaction *tx = &session->transaction;
    if (tx->attempts >= ATTEMPTS_MIN && tx->tag.time.ms - tx->began.ms >= PATIENCE_MS)
        return false;
    uint32_t limit_us = (uint32_t)BACKOFF_US_MIN << GR_MIN(tx->attempts, BACKOFF_DOUBLINGS);
    int64_t us = (int64_t)gr_random_below(&session->random, limit_us);
    tx->state = GR_REDIS_RESTARTING;
    session->rests = true;
    session->host.timer(session->host.host, session, (struct gr_span){1 + us * 1000});
    return true;
}

// redis_transaction-1, redis_transaction-3, redis_calls-3.
static void reply_with_failure(struct gr_redis *session)
{
    struct gr_redis_transaction *tx = &session->transaction;
    struct gr_writer text;
    gr_writer_init(&text, 512);
    enum gr_prefix prefix = gr_redis_result_text(session, &text, &tx->failure);
    if (tx->failure.outcome == GR_INDETERMINATE)
        prefix = GR_PREFIX_INCOMPLETE;
    gr_writer_clear(&tx->reply);
    if (session->caller.active)
        gr_redis_call_failed(session, &tx->failure);
    for (uint32_t i = 0; i < (tx->answered ? tx->left : 1); i++)
        gr_redis_send_error(
            session, prefix, tx->refusal.size > 0 ? tx->refusal : gr_writer_bytes(&text));
    gr_writer_deinit(&text);
}

// A script writes its error reply itself.
static void count(struct gr_redis *session)
{
    const struct gr_redis_transaction *tx = &session->transaction;
    bool is_error = tx->reply.size > 0 && tx->reply.data[0] == '-';
    if (is_error && !tx->counted)
        gr_redis_stats_error(session, gr_bytes(tx->reply.data + 1, tx->reply.size - 1));
    if (tx->sample.spec != NULL)
        gr_redis_stats_count(session, &tx->sample, GR_REDIS_TRANSACTIONAL, is_error);
}

// The core has ended the attempt.
static void conclude(struct gr_redis *session)
{
    struct gr_redis_transaction *tx = &session->transaction;
    if (tx->combined != NULL) {
        gr_redis_combine_conclude(session);
        gr_redis_transaction_end(session);
        return;
    }
    bool failed = tx->failure.err != GR_OK;
    if (failed && tx->failure.outcome == GR_REJECTED) {
        session->database = tx->database;
        memcpy(session->unselected, tx->unselected, sizeof tx->unselected);
    }
    tx->tag.is_strict |= tx->failure.degraded; // degraded-6
    tx->tag.is_alone |= tx->failure.alone;     // group-4
    if (failed)
        gr_redis_block_note_attempt(session, false);
    if (tx->failure.err == GR_ERR_RESTART && back_off(session))
        return;
    if (gr_redis_block_continues(session)) {
        gr_redis_transaction_end(session);
        return;
    }
    if (failed) {
        reply_with_failure(session);
    } else if (tx->changed) {
        gr_writer_clear(&tx->reply);
        gr_resp_null_array(&(struct gr_resp){&tx->reply, session->resp3});
    }
    if (!tx->mute)
        gr_write_bytes(&session->output, gr_writer_bytes(&tx->reply));
    session->output.bad |= tx->reply.bad;
    tx->answered = true; // The session's own messages wait for the rest of the reply (deliver-2).
    if (!failed && tx->published.size > 0)
        gr_pubsub_commit(session);
    if (failed || tx->changed || tx->next == NULL) {
        count(session);
        gr_redis_transaction_end(session);
        return;
    }
    gr_writer_clear(&tx->reply);
    tx->first = tx->next;
    tx->left -= tx->started;
    tx->key_count = 0;
    tx->state = GR_REDIS_BETWEEN_PARTS;
}

// ---- the next command ------------------------------------------------------------------------

// redis_transaction-3.
static bool runs_alone(const struct gr_redis_spec *spec)
{
    return spec != NULL &&
           ((spec->flags & (GR_REDIS_ADMIN | GR_REDIS_OPEN)) ||
               ((spec->flags & GR_REDIS_PUBSUB) && gr_pubsub_changes_subscriptions(spec)));
}

void gr_redis_transaction_note_queued(struct gr_redis *session, const struct gr_redis_spec *spec)
{
    struct gr_redis_batch *batch = &session->batch;
    bool uses_data =
        spec->flags & (GR_REDIS_READ | GR_REDIS_WRITE) || spec->run == gr_redis_run_eval;
    if (batch->separator != NULL && uses_data)
        batch->is_split = true;
    else if (batch->separator == NULL && runs_alone(spec) &&
             (batch->has_data || batch->watched.count > 0))
        batch->separator = spec;
    batch->has_data |= uses_data;
    batch->may_write |= may_write(spec);
}

// NULL: this part has no further command.
static struct gr_redis_command *next_queued(struct gr_redis *session)
{
    struct gr_redis_transaction *tx = &session->transaction;
    if (tx->next == NULL || tx->splits || tx->changed || tx->failure.err != GR_OK)
        return NULL;
    const struct gr_redis_queued *queued = (const struct gr_redis_queued *)tx->next;
    struct gr_redis_command *cmd = gr_redis_command_of(session, queued->word, queued->count, true);
    tx->splits = runs_alone(cmd->spec);
    struct gr_redis_command *locks = gr_redis_time_locks(session, cmd);
    if (locks != NULL || (tx->splits && (tx->started > 0 || tx->open))) {
        gr_redis_command_free(session, cmd);
        return locks;
    }
    tx->next = tx->next->after;
    tx->started++;
    if (cmd->key_count == 0 && gr_redis_ends_lookahead(queued))
        tx->unlocked = tx->next; // redis_time-2
    return cmd;
}

// False: it waits.
static bool run(struct gr_redis *session)
{
    struct gr_redis_transaction *tx = &session->transaction;
    const struct gr_redis_command *first = gr_redis_first(session);
    bool failed = tx->failure.err != GR_OK;
    if (first != NULL && (first->barrier || session->run.script != NULL))
        return false;
    if (failed)
        gr_redis_script_end(session);
    if (session->run.script != NULL) {
        session->parked = gr_redis_script_next(session);
        return true;
    }
    session->parked = next_queued(session);
    if (session->parked != NULL || first != NULL)
        return session->parked != NULL;
    if (tx->combined != NULL && gr_redis_combine_advance(session))
        return true;
    failed = tx->failure.err != GR_OK;
    tx->state = GR_REDIS_ENDING;
    if (tx->open)
        session->parked =
            own_command(session, (struct gr_request){.op = failed ? GR_OP_ABORT : GR_OP_COMMIT});
    return true;
}

bool gr_redis_transaction_go_on(struct gr_redis *session)
{
    enum gr_redis_stage state = session->transaction.state;
    gr_assert(state != GR_REDIS_IDLE && session->parked == NULL);
    if (session->rests)
        return false;
    if (state == GR_REDIS_RUNNING)
        return run(session);
    if (session->queue.count > 0)
        return false;
    if (state == GR_REDIS_CHECKING)
        session->parked = check_keys(session);
    else if (state == GR_REDIS_ENDING)
        conclude(session);
    else if (state == GR_REDIS_RESTARTING)
        begin_attempt(session);
    else if (session->output.size < session->output_max) // redis_transaction-4
        begin_part(session);
    else
        return false;
    return true;
}
