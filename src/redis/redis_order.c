// Makes the commands of a connection take effect in their order, and each of them atomically.
//
// A command is settled when it has taken effect, which can be long before its reply. Consecutive plain reads are
// under way together, and so are consecutive plain writes. The core orders those writes (core/request/run.c).
//
//   redis_order-1  Any other command starts when all earlier ones are settled. It is settled with its result, or when its
//       coordinator announces its only write (execute-11). A plain write is settled when it has been sent to the replicas,
//       because its key is reserved until then (gate-1).
//   redis_order-2  A read is settled if no earlier read has found a change that is later than its own start. Otherwise
//       it is repeated, and so are the reads behind it.
//   redis_order-3  A read with several requests is repeated too if one of its keys has changed since its start. It then
//       runs as a transaction if that happens again, or if it reads a key in steps.
//   redis_order-4  Each repetition halves the number of reads that are under way together, and each settled read adds one.
//   redis_order-5  An MSET of up to RUN_KEYS_MAX ordinary keys is a run of its own. Any other MSET is a transaction, and
//       so is one that the core has rejected for that (run-4), and a DEL of several keys.
//   redis_order-6  A run with several writes has at most RUN_BYTES_MAX, because they must all arrive before their
//       reservations end.
//   redis_order-7  A read that has run as a transaction has delayed the writers of its keys. The next such transaction
//       of the connection leaves them half of that time first.
//
// Owns: session->order, with the commands that wait to be repeated.
#include "redis/redis_inside.h"

enum { RUN_KEYS_MAX = 1000, RUN_BYTES_MAX = 1 << 20, ATTEMPTS_MAX = 2 };

static struct gr_redis_command *next_of(const struct gr_redis_command *cmd)
{
    struct gr_list_node *link = cmd->link.after;
    return link == NULL ? NULL : GR_CONTAINER(link, struct gr_redis_command, link);
}

// ---- starting --------------------------------------------------------------------------------

static bool has_strict_key(const struct gr_redis *session, const struct gr_redis_command *cmd)
{
    const struct gr_patterns *patterns = &session->host.shared->patterns;
    for (uint32_t i = 0; i < cmd->key_count && patterns->count > 0; i++)
        if (gr_patterns_state(patterns, &cmd->key[i]) == GR_PATTERN_STRICT)
            return true;
    return false;
}

static size_t bytes_of(const struct gr_redis_command *cmd)
{
    size_t bytes = 0;
    for (uint32_t i = 1; i < cmd->arg_count; i++)
        bytes += cmd->arg[i].size;
    return bytes;
}

static bool fits_run(const struct gr_redis_command *cmd)
{
    return cmd->total == 1 || (cmd->total <= RUN_KEYS_MAX && bytes_of(cmd) <= RUN_BYTES_MAX);
}

void gr_redis_order_classify(const struct gr_redis *session, struct gr_redis_command *cmd)
{
    const struct gr_request *ask = &cmd->ask;
    bool is_write = ask->op == GR_OP_PUT || (ask->op == GR_OP_UPDATE && gr_update_is_plain(ask));
    cmd->turn.kind = GR_REDIS_OTHER;
    if (cmd->total == 0 || cmd->is_atomic || (cmd->spec->flags & GR_REDIS_ATOMIC))
        return;
    if (ask->op == GR_OP_GET && !cmd->writes)
        cmd->turn.kind = GR_REDIS_PLAIN_READ;
    else if (is_write && fits_run(cmd) && !has_strict_key(session, cmd))
        cmd->turn.kind = GR_REDIS_PLAIN_WRITE;
    else if (cmd->total > 1 && ask->op == GR_OP_UPDATE && !cmd->inner) // redis_order-5
        cmd->is_atomic = is_write || ask->verb == GR_VERB_DELETE;
}

bool gr_redis_order_admits(const struct gr_redis *session, const struct gr_redis_command *cmd)
{
    const struct gr_redis_order *order = &session->order;
    enum gr_redis_kind kind = cmd->turn.kind;
    if (order->unsettled == NULL)
        return true;
    if (kind != order->unsettled->turn.kind || kind == GR_REDIS_OTHER) // redis_order-1
        return false;
    if (kind == GR_REDIS_PLAIN_WRITE)
        return order->run != 0 && cmd->total == 1 &&
               order->run_bytes + bytes_of(cmd) <= RUN_BYTES_MAX;
    return order->window == 0 || order->count < order->window;
}

static void keep_words(struct gr_redis_command *cmd)
{
    if (cmd->kept) {
        cmd->turn.word = cmd->arg;
        return;
    }
    struct gr_bytes *word = gr_arena_array(&cmd->arena, struct gr_bytes, cmd->arg_count);
    for (uint32_t i = 0; i < cmd->arg_count; i++)
        word[i] = gr_arena_copy(&cmd->arena, cmd->arg[i]);
    cmd->turn.word = word;
}

static void start_write(struct gr_redis *session, struct gr_redis_command *cmd, bool is_first)
{
    struct gr_redis_order *order = &session->order;
    bool is_command = cmd->total > 1;
    if (is_first)
        order->run = is_command || gr_redis_has_more(session) ? ++session->host.shared->runs : 0;
    cmd->turn.run = (struct gr_run_tag){order->run, is_command ? (uint16_t)cmd->total : 0, false};
    cmd->turn.unordered = cmd->total;
    if (order->run != 0)
        order->run_bytes = (is_first ? 0 : order->run_bytes) + bytes_of(cmd);
    if (!is_command)
        return;
    order->run = 0;
    keep_words(cmd);
}

void gr_redis_order_start(struct gr_redis *session, struct gr_redis_command *cmd)
{
    struct gr_redis_order *order = &session->order;
    bool is_first = order->unsettled == NULL;
    order->count++;
    if (is_first) {
        order->unsettled = cmd;
        order->floor.ns = 0;
    }
    if (cmd->turn.kind == GR_REDIS_PLAIN_WRITE) {
        start_write(session, cmd, is_first);
    } else if (cmd->turn.kind == GR_REDIS_PLAIN_READ &&
               !(is_first && cmd->spec->take == gr_redis_take_get)) {
        cmd->turn.began = session->host.now(session->host.host);
        keep_words(cmd);
    } else if (cmd->total == 1 && cmd->ask.op == GR_OP_UPDATE && !cmd->barrier &&
               cmd->ask.verb != GR_VERB_RESTORE && // It makes a write for each sibling.
               gr_redis_has_more(session)) {
        cmd->ask.announces = true;
        cmd->turn.unordered = 1;
    }
}

// ---- repeating -------------------------------------------------------------------------------

// The command makes no further call, and leaves the queue without a reply.
static void make_void(struct gr_redis_command *cmd)
{
    cmd->turn.is_void = cmd->failed = true;
    cmd->turn.is_counted |= cmd->done;
    cmd->sample.spec = NULL;
}

static struct gr_redis_command *copy_of(
    struct gr_redis *session, const struct gr_redis_command *old)
{
    struct gr_redis_command *cmd = gr_redis_command_new(session);
    cmd->arg_count = old->arg_count;
    cmd->arg = gr_arena_array(&cmd->arena, struct gr_bytes, cmd->arg_count);
    for (uint32_t i = 0; i < cmd->arg_count; i++)
        cmd->arg[i] = gr_arena_copy(&cmd->arena, old->turn.word[i]);
    cmd->kept = true;
    cmd->mute = old->mute;
    cmd->turn = (struct gr_redis_turn){.is_repeat = true,
        .is_counted = old->turn.is_counted,
        .attempts = old->turn.attempts + old->turn.is_torn};
    cmd->is_atomic = old->turn.is_torn && (old->writes || old->turn.requests > old->key_count ||
                                              cmd->turn.attempts == ATTEMPTS_MAX);
    gr_redis_prepare(session, cmd);
    return cmd;
}

// redis_order-2, redis_order-4. All commands that are not settled go back before the input.
static void repeat(struct gr_redis *session)
{
    struct gr_redis_order *order = &session->order;
    struct gr_list later = order->repeats;
    order->repeats = (struct gr_list){};
    for (struct gr_redis_command *old = order->unsettled; old != NULL; old = next_of(old)) {
        if (!old->turn.is_void)
            make_void(old);
        gr_list_append(&order->repeats, &copy_of(session, old)->link);
    }
    if (session->parked != NULL)
        gr_list_append(&order->repeats, &session->parked->link);
    for (struct gr_list_node *link; (link = gr_list_take(&later)) != NULL;)
        gr_list_append(&order->repeats, link);
    session->parked = NULL;
    order->window = GR_MAX(order->count / 2, 1U);
    order->unsettled = NULL;
    order->count = 0;
}

// redis_order-7.
void gr_redis_order_begin_locked_read(struct gr_redis *session)
{
    struct gr_redis_order *order = &session->order;
    struct gr_instant now = session->host.now(session->host.host);
    order->locked_at.ns = GR_MAX(now.ns, order->locks_after.ns);
    session->rests = order->locked_at.ns > now.ns;
    if (session->rests)
        session->host.timer(
            session->host.host, session, (struct gr_span){order->locked_at.ns - now.ns});
}

void gr_redis_order_end_locked_read(struct gr_redis *session)
{
    struct gr_redis_order *order = &session->order;
    struct gr_instant now = session->host.now(session->host.host);
    order->locks_after.ns = now.ns + (now.ns - order->locked_at.ns) / 2;
    order->locked_at.ns = 0;
}

// ---- results ---------------------------------------------------------------------------------

static bool is_outdated(const struct gr_redis_order *order, const struct gr_redis_command *cmd)
{
    return cmd->turn.kind == GR_REDIS_PLAIN_READ && cmd->turn.began.ns < order->floor.ns;
}

static bool settles_early(const struct gr_redis_command *cmd)
{
    return cmd->turn.kind == GR_REDIS_PLAIN_WRITE || cmd->ask.announces;
}

void gr_redis_order_settle(struct gr_redis *session)
{
    struct gr_redis_order *order = &session->order;
    for (struct gr_redis_command *cmd; (cmd = order->unsettled) != NULL; order->count--) {
        bool is_sent = settles_early(cmd) && cmd->turn.unordered == 0 && !cmd->turn.is_void;
        if (!cmd->done && !is_sent)
            return;
        if (cmd->turn.is_void || is_outdated(order, cmd)) {
            repeat(session);
            return;
        }
        order->floor.ns = GR_MAX(order->floor.ns, cmd->turn.changed_at.ns);
        if (order->window != 0 && cmd->turn.kind == GR_REDIS_PLAIN_READ)
            order->window = (order->window + 1) % GR_REDIS_WINDOW;
        order->unsettled = next_of(cmd);
    }
}

bool gr_redis_order_on_effect(struct gr_redis *session, struct gr_redis_call *call)
{
    struct gr_redis_command *cmd = call->cmd;
    if (cmd->inner || !settles_early(cmd) || call->is_ordered)
        return false;
    call->is_ordered = true;
    if (--cmd->turn.unordered == 0)
        gr_redis_order_settle(session);
    return session->order.unsettled == NULL;
}

void gr_redis_order_on_result(
    struct gr_redis *session, struct gr_redis_call *call, const struct gr_result *result)
{
    struct gr_redis_command *cmd = call->cmd;
    struct gr_redis_turn *turn = &cmd->turn;
    turn->changed_at.ns = GR_MAX(turn->changed_at.ns, result->changed_at.ns);
    if (turn->word != NULL && !cmd->failed) {
        turn->is_torn = turn->kind == GR_REDIS_PLAIN_WRITE
                            ? result->err == GR_ERR_RESTART
                            : turn->requests > 1 && turn->changed_at.ns > turn->began.ns;
        // The reply of the first command goes straight to the output.
        if (turn->is_torn || (cmd == session->order.unsettled && is_outdated(&session->order, cmd)))
            make_void(cmd);
    }
    if (turn->kind == GR_REDIS_PLAIN_WRITE) // Another command may make further calls.
        (void)gr_redis_order_on_effect(session, call);
}
