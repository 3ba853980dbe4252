// Makes a client wait until one of its keys has elements: BLPOP and the other blocking pops, and CLIENT UNBLOCK.
//
// A waiter replaces the client as the session's source of commands. It holds no lock while it waits. Each attempt is the
// ordinary pop of redis_pops.c, in a transaction. A probe asks the coordinators for the lengths of the keys, and for a
// wake-up if they are empty (core/replica/waiters.c).
//
//   redis_block-1  The waiters of a key are served in the order of their arrival at this node. A length of n lets
//       the first n attempt a pop. A new client attempts one at once only if none of its keys has waiters.
//   redis_block-2  The first waiter of a key probes it for all: after each wake-up that no attempt is left for, and at
//       each whole second. The probes of a node therefore share their messages.
//   redis_block-3  A client whose last pop had to wait begins with a probe, which costs less than an empty attempt.
//   redis_block-4  A waiter whose connection has ended pops nothing, and no later command of that connection runs. An
//       orderly stop closes such connections too. The end follows all input, so that is read meanwhile, up to INPUT_BYTES_MAX.
//   redis_block-5  A failed probe leads to one attempt, whose error is the reply. A key of another type is an error only
//       before the client has waited.
//
//   WAITS -> PROBES -> WAITS -> ATTEMPTS -> answered
//     ^---------all keys are empty---'
//
// Owns: session->waiter, and shared->queues.
#include "redis/data/redis_block.h"

#include "redis/redis_wait.h"

constexpr int64_t SECOND_NS = 1'000'000'000;
constexpr size_t INPUT_BYTES_MAX = 16 << 20;

// The waiters of one key and type.
struct queue {
    struct gr_map_node by_hash;
    struct gr_list places;
    enum gr_type type;
    bool is_watched; // A wake-up will follow the next push.
    struct gr_instant probed;
};

struct place {
    struct gr_list_node link;
    struct queue *queue;
    struct gr_redis *session;
};

struct gr_redis_waiter {
    struct gr_arena arena;
    struct gr_bytes *word;
    struct gr_key *key;
    struct place *place; // for each key; NULL until it has joined the queues
    uint32_t word_count, key_count, answers;
    enum gr_type type;
    struct gr_redis_sample sample;
    struct gr_instant deadline;
    enum { WAITS, PROBES, ATTEMPTS } stage;
    enum { BLOCKED, TIMES_OUT, FAILS, OVERFLOWS } unblock;
    bool mute;
    bool is_due; // It may attempt a pop.
    bool needs_probe;
    bool has_waited;
    bool is_empty;   // the present attempt
    bool has_failed; // redis_block-5: a probe, since the last periodic one
};

static struct place *place_of(struct gr_list_node *link)
{
    return link == nullptr ? nullptr : GR_CONTAINER(link, struct place, link);
}

static void set_timer(struct gr_redis *session, int64_t ns)
{
    session->host.timer(session->host.host, session, (struct gr_span){ns});
}

// A waiter in another stage looks at its queues when that stage ends.
static void poke(struct gr_redis *session)
{
    if (session->waiter->stage == WAITS)
        set_timer(session, 1);
}

// ---- queues --------------------------------------------------------------------------------------

static struct queue *find_queue(
    const struct gr_redis_shared *shared, uint64_t hash, enum gr_type type)
{
    struct gr_map_node *link = gr_map_first(&shared->queues, hash);
    while (link != nullptr && ((struct queue *)link)->type != type)
        link = gr_map_again(link);
    return (struct queue *)link;
}

static void join_queues(struct gr_redis *session, struct gr_redis_waiter *waiter)
{
    struct gr_redis_shared *shared = session->host.shared;
    waiter->place = gr_arena_array(&waiter->arena, struct place, waiter->key_count);
    for (uint32_t i = 0; i < waiter->key_count; i++) {
        struct queue *queue = find_queue(shared, waiter->key[i].hash, waiter->type);
        if (queue == nullptr) {
            queue = gr_hook_memory(nullptr, sizeof *queue);
            *queue = (struct queue){.type = waiter->type};
            gr_map_insert(&shared->queues, &queue->by_hash, waiter->key[i].hash);
        }
        waiter->place[i] = (struct place){.queue = queue, .session = session};
        gr_list_append(&queue->places, &waiter->place[i].link);
    }
}

// redis_block-2.
static void leave_queues(struct gr_redis *session, struct gr_redis_waiter *waiter)
{
    for (uint32_t i = 0; waiter->place != nullptr && i < waiter->key_count; i++) {
        struct queue *queue = waiter->place[i].queue;
        bool was_first = queue->places.first == &waiter->place[i].link;
        gr_list_remove(&queue->places, &waiter->place[i].link);
        if (queue->places.count == 0) {
            gr_map_remove(&session->host.shared->queues, &queue->by_hash);
            gr_hook_memory(queue, 0);
        } else if (was_first) {
            poke(place_of(queue->places.first)->session);
        }
    }
}

// redis_block-1.
static void offer(struct queue *queue, uint64_t elements)
{
    queue->is_watched = false;
    for (struct place *place = place_of(queue->places.first); place != nullptr && elements-- > 0;
        place = place_of(place->link.after)) {
        struct gr_redis_waiter *waiter = place->session->waiter;
        waiter->is_due |= waiter->stage != ATTEMPTS;
        poke(place->session);
    }
}

void gr_redis_wake(struct gr_redis_shared *shared, uint64_t key_hash, uint32_t elements)
{
    for (struct gr_map_node *link = gr_map_first(&shared->queues, key_hash); link != nullptr;
        link = gr_map_again(link))
        offer((struct queue *)link, GR_MAX(elements, 1U));
}

// ---- beginning and end ---------------------------------------------------------------------------

bool gr_redis_block_begin(struct gr_redis *session, struct gr_redis_command *cmd)
{
    if (session->waiter != nullptr || session->caller.active)
        return false;
    struct gr_redis_waiter *waiter = session->waiter = gr_hook_memory(nullptr, sizeof *waiter);
    int64_t now_ns = session->host.now(session->host.host).ns, timeout_ns = gr_span_ms(cmd->sum).ns;
    *waiter = (struct gr_redis_waiter){.word_count = cmd->arg_count,
        .key_count = cmd->spec->take == gr_redis_take_lmove ? 1 : cmd->key_count,
        .type = gr_redis_type(cmd->spec),
        .sample = {.spec = cmd->spec, .top = cmd->top},
        .deadline.ns = timeout_ns == 0 ? INT64_MAX : now_ns + timeout_ns,
        .mute = cmd->mute,
        .is_due = !session->pop_has_waited, // redis_block-3
        .needs_probe = true};
    waiter->word = gr_arena_array(&waiter->arena, struct gr_bytes, cmd->arg_count);
    for (uint32_t i = 0; i < cmd->arg_count; i++)
        waiter->word[i] = gr_arena_copy(&waiter->arena, cmd->arg[i]);
    waiter->key = gr_arena_array(&waiter->arena, struct gr_key, waiter->key_count);
    for (uint32_t i = 0; i < waiter->key_count; i++) {
        waiter->key[i] = gr_key_copy(&waiter->arena, &cmd->key[i]);
        waiter->is_due &=
            find_queue(session->host.shared, cmd->key[i].hash, waiter->type) == nullptr;
    }
    cmd->sample.spec = nullptr;
    return true;
}

void gr_redis_block_end(struct gr_redis *session)
{
    struct gr_redis_waiter *waiter = session->waiter;
    if (waiter == nullptr)
        return;
    leave_queues(session, waiter);
    session->pop_has_waited = waiter->has_waited;
    gr_arena_deinit(&waiter->arena);
    session->waiter = gr_hook_memory(waiter, 0);
}

static void reply_without_element(struct gr_redis *session, struct gr_redis_waiter *waiter)
{
    waiter->sample.began = session->host.shared->now;
    gr_redis_stats_count(session, &waiter->sample, GR_REDIS_SINGLE, waiter->unblock >= FAILS);
    if (waiter->mute)
        return;
    if (waiter->unblock == FAILS)
        gr_redis_send_error(session, GR_PREFIX_IN_TEXT, gr_bytes_text(GR_REDIS_UNBLOCKED));
    else if (waiter->unblock == OVERFLOWS)
        gr_redis_send_error(session, GR_PREFIX_ERR,
            gr_bytes_text(
                "over 16 MiB of commands wait behind this blocking pop; send them on another connection"));
    else
        gr_resp_null_array(&(struct gr_resp){&session->output, session->resp3});
}

// ---- attempts ------------------------------------------------------------------------------------

static struct gr_redis_command *begin_attempt(
    struct gr_redis *session, struct gr_redis_waiter *waiter)
{
    struct gr_redis_command *cmd = gr_redis_command_new(session);
    cmd->arg = waiter->word;
    cmd->arg_count = waiter->word_count;
    cmd->kept = cmd->turn.is_repeat = true;
    cmd->mute = waiter->mute;
    gr_redis_prepare(session, cmd);
    waiter->stage = ATTEMPTS;
    waiter->is_due = waiter->is_empty = false;
    return cmd;
}

bool gr_redis_block_has_waited(const struct gr_redis *session)
{
    return session->waiter != nullptr && session->waiter->has_waited;
}

void gr_redis_block_note_attempt(struct gr_redis *session, bool is_empty)
{
    if (session->waiter != nullptr)
        session->waiter->is_empty = is_empty;
}

bool gr_redis_block_continues(const struct gr_redis *session)
{
    return session->waiter != nullptr && session->waiter->is_empty;
}

// ---- probes --------------------------------------------------------------------------------------

static void take_length(struct gr_redis *session, struct gr_redis_command *, uint32_t index,
    const struct gr_result *result)
{
    struct gr_redis_waiter *waiter = session->waiter;
    waiter->answers++;
    if (result->integer > 0)
        offer(waiter->place[index].queue, (uint64_t)result->integer);
    else if (result->existed && !waiter->has_waited) // redis_block-5
        waiter->is_due = true;
}

static struct gr_redis_command *begin_probe(
    struct gr_redis *session, struct gr_redis_waiter *waiter, struct gr_instant now)
{
    static const struct gr_redis_spec spec = {"blpop", 1, GR_REDIS_LOADING, .take = take_length};
    if (waiter->place == nullptr)
        join_queues(session, waiter);
    for (uint32_t i = 0; i < waiter->key_count; i++) {
        waiter->place[i].queue->is_watched = true; // The wake-up may overtake the answer.
        waiter->place[i].queue->probed = now;
    }
    struct gr_redis_command *cmd = gr_redis_command_new(session);
    cmd->spec = &spec;
    cmd->mute = cmd->barrier = cmd->essential = cmd->writes = cmd->turn.is_repeat = true;
    cmd->ask = (struct gr_request){
        .op = GR_OP_UPDATE, .verb = GR_VERB_AWAIT, .limit = (uint32_t)waiter->type};
    cmd->key = waiter->key;
    cmd->total = waiter->key_count;
    waiter->stage = PROBES;
    waiter->answers = 0;
    waiter->needs_probe = false;
    return cmd;
}

// redis_block-2. INT64_MAX: it is the first waiter of no key.
static int64_t next_probe_ns(const struct gr_redis_waiter *waiter)
{
    int64_t next_ns = INT64_MAX;
    for (const struct place *place = waiter->place; place < waiter->place + waiter->key_count;
        place++) {
        const struct queue *queue = place->queue;
        int64_t second = ((queue->probed.ns + (SECOND_NS / 4)) / SECOND_NS) + 1;
        if (queue->places.first == &place->link)
            next_ns = GR_MIN(next_ns, queue->is_watched ? second * SECOND_NS : 0);
    }
    return next_ns;
}

// ---- steps ---------------------------------------------------------------------------------------

// False: the waiter has been answered.
static bool end_stage(struct gr_redis_waiter *waiter)
{
    if (waiter->stage == ATTEMPTS && !waiter->is_empty)
        return false;
    if (waiter->stage == PROBES && waiter->answers < waiter->key_count) { // redis_block-5
        waiter->is_due |= !waiter->has_failed;
        waiter->has_failed = true;
    }
    waiter->needs_probe |= waiter->stage == ATTEMPTS;
    waiter->has_waited |= waiter->stage != WAITS && !waiter->is_due;
    waiter->stage = WAITS;
    return true;
}

static bool finish(struct gr_redis *session)
{
    set_timer(session, 0);
    gr_redis_block_end(session);
    return true;
}

bool gr_redis_block_go_on(struct gr_redis *session)
{
    struct gr_redis_waiter *waiter = session->waiter;
    if (session->queue.count > 0)
        return false;
    if (!end_stage(waiter))
        return finish(session);
    struct gr_instant now = session->host.now(session->host.host);
    if (waiter->has_waited && (session->input_ended || session->is_lost)) { // redis_block-4
        session->ending = true;
        return finish(session);
    }
    if (waiter->has_waited && gr_redis_unread(session) > INPUT_BYTES_MAX)
        waiter->unblock = OVERFLOWS;
    if (waiter->has_waited && (waiter->unblock != BLOCKED || now.ns >= waiter->deadline.ns)) {
        reply_without_element(session, waiter);
        return finish(session);
    }
    int64_t probe_ns = waiter->is_due || waiter->needs_probe ? 0 : next_probe_ns(waiter);
    if (probe_ns <= now.ns) {
        waiter->has_failed &= probe_ns == 0;
        set_timer(session, 0);
        session->parked =
            waiter->is_due ? begin_attempt(session, waiter) : begin_probe(session, waiter, now);
        return true;
    }
    int64_t next_ns = GR_MIN(probe_ns, waiter->deadline.ns);
    set_timer(session, next_ns == INT64_MAX ? 0 : next_ns - now.ns);
    return false;
}

bool gr_redis_is_blocked(const struct gr_redis *session)
{
    return session->waiting != nullptr || gr_redis_block_has_waited(session);
}

// ---- CLIENT UNBLOCK id [TIMEOUT|ERROR] -----------------------------------------------------------

struct unblocking {
    int64_t id;
    bool fails, is_done;
};

// An attempt in progress may still pop, so that client is not blocked.
static void unblock_if_matching(void *arg, struct gr_redis *client)
{
    struct unblocking *unblocking = arg;
    struct gr_redis_waiter *waiter = client->waiter;
    if (client->id != (uint64_t)unblocking->id)
        return;
    if (gr_redis_awaits_replicas(client)) {
        unblocking->is_done = true;
        gr_redis_wait_unblock(client, unblocking->fails);
    } else if (waiter != nullptr && waiter->stage != ATTEMPTS && waiter->unblock == BLOCKED) {
        unblocking->is_done = waiter->has_waited = true;
        waiter->unblock = unblocking->fails ? FAILS : TIMES_OUT;
        poke(client);
    }
}

GR_REDIS_RUN(client_unblock)
{
    struct unblocking unblocking = {
        .fails = cmd->arg_count == 4 && gr_redis_is(cmd->arg[3], "error")};
    if (cmd->arg_count > 4)
        gr_redis_fail(cmd,
            "ERR unknown subcommand or wrong number of arguments for 'UNBLOCK'. Try CLIENT HELP.");
    else if (cmd->arg_count == 4 && !unblocking.fails && !gr_redis_is(cmd->arg[3], "timeout"))
        gr_redis_fail(cmd, "ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
    if (cmd->failed || !gr_redis_integer(cmd, cmd->arg[2], &unblocking.id))
        return;
    session->host.sessions(session->host.host, unblock_if_matching, &unblocking);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_integer(&resp, unblocking.is_done);
}
