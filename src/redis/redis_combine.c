// Runs the pipelined blocks, scripts and commands of a connection as the units of one transaction.
//
// Otherwise each would wait for the commit of the one before. redis_gather.c chooses the units, and the core
// locks their keys in parallel (group.c).
//
//   redis_combine-1  The units are evaluated one after the other, in the order of the input. Each has its own
//       reply, permission check, statistics and outcome.
//   redis_combine-2  Their input is consumed only after the commit. If the transaction fails without effect,
//       the same commands are therefore read again. They then run singly, and later transactions have fewer
//       units. Any temporary error and any limit on a whole transaction has that consequence.
//       After a partial commit, the rejected units at the end are read again too.
//   redis_combine-3  No unit begins after EVALUATION_MS, or after OUTPUT_BYTES of replies and messages.
//   redis_combine-4  Nothing is combined under WATCH, or during an upgrade, when reads do not wait for locks.
//
// Owns: session->transaction.combined.
#include "redis/pubsub/channels.h"

enum { EVALUATION_MS = 50, OUTPUT_BYTES = 1 << 20, PROBED_UNITS = 8, PAUSE_COMMANDS = 64 };

static bool is_upgrading(const struct gr_redis_host *host)
{
    const struct gr_node *node = host->node(host->host);
    return node != nullptr && gr_node_config(node)->spoken < GR_SPOKEN_ORDER;
}

// ---- beginning ---------------------------------------------------------------------------------

static bool is_allowed(const struct gr_redis *session)
{
    const struct gr_redis_batch *batch = &session->batch;
    const struct gr_redis_host *host = &session->host;
    return session->commands > session->combines_after && !batch->open && !batch->wrong &&
           batch->watched.count == 0 && !gr_redis_is_stranger(session) && !session->skip_next &&
           session->unselected[0] == 0 && !gr_pubsub_is_subscriber(session) &&
           !host->shared->budget.pressed && host->ready(host->host) && !is_upgrading(host);
}

static void resume(struct gr_redis *session, struct gr_redis_command *cmd)
{
    (void)session, (void)cmd;
}

// The commands in flight may change the session, so the units are gathered again behind them.
static void wait_for_queue(struct gr_redis *session)
{
    static const struct gr_redis_spec spec = {
        "exec", 1, GR_REDIS_LOADING | GR_REDIS_FAST, .run = resume};
    session->parked = gr_redis_command_of(session, NULL, 0, false);
    session->parked->spec = &spec;
    session->parked->barrier = true;
}

static bool begin(struct gr_redis *session)
{
    struct gr_redis_transaction *tx = &session->transaction;
    gr_assert(tx->state == GR_REDIS_IDLE && session->parked == NULL);

    uint8_t most = session->units_max != 0 ? session->units_max : GR_GROUP_UNITS_MAX;
    bool waits = session->queue.count > 0;
    bool has_units = gr_redis_gather_units(session, waits ? GR_MIN(most, PROBED_UNITS) : most);
    if (has_units && !waits) {
        gr_writer_init(&tx->reply, session->output.size_max);
        tx->state = GR_REDIS_BETWEEN_PARTS;
        return true;
    }
    gr_arena_deinit(&tx->arena);
    *tx = (struct gr_redis_transaction){0};
    if (has_units)
        wait_for_queue(session);
    return has_units;
}

bool gr_redis_combine(struct gr_redis *session, struct gr_redis_command *cmd)
{
    if (gr_redis_peek(session).size == session->parser.at || !is_allowed(session) ||
        !begin(session))
        return false;
    session->commands--;
    session->burst--;
    gr_redis_command_free(session, cmd);
    gr_resp_parser_next(&session->parser);
    return true;
}

// ---- evaluating (redis_combine-1) --------------------------------------------------------------

void gr_redis_combine_enter(struct gr_redis *session, uint8_t unit)
{
    struct gr_redis_transaction *tx = &session->transaction;
    struct gr_redis_unit *entered = tx->combined->unit[unit];
    gr_assert(unit < tx->combined->count && session->queue.count == 0);
    tx->tag.unit = unit;
    tx->tag.time = session->host.wall(session->host.host); // transaction-2
    tx->next = tx->unlocked = entered->commands.first;
    tx->started = 0;
    tx->block = entered->is_block;
    tx->counted = false;
    entered->reply_begin = tx->reply.size;
    if (entered->is_block)
        gr_resp_array(&(struct gr_resp){&tx->reply, session->resp3}, entered->commands.count);
}

bool gr_redis_combine_advance(struct gr_redis *session)
{
    struct gr_redis_transaction *tx = &session->transaction;
    struct gr_redis_combined *all = tx->combined;
    struct gr_redis_unit *unit = all->unit[tx->tag.unit];
    struct gr_instant now = session->host.shared->now;
    if (tx->next != NULL) // redis_transaction-3
        gr_redis_combine_cancel(session);
    unit->is_counted = tx->counted;
    unit->reply_end = tx->reply.size;
    unit->published_end = tx->published.size;
    if (tx->tag.unit == 0)
        all->closes = gr_instant_after(now, gr_span_ms(EVALUATION_MS));
    if (tx->failure.err != GR_OK || tx->tag.unit + 1 == all->count ||
        gr_instant_reached(now, all->closes) || tx->reply.size + tx->published.size >= OUTPUT_BYTES)
        return false;
    gr_redis_combine_enter(session, tx->tag.unit + 1);
    return true;
}

// ---- ending ------------------------------------------------------------------------------------

static void count(struct gr_redis *session, const struct gr_redis_unit *unit)
{
    const uint8_t *reply = session->transaction.reply.data + unit->reply_begin;
    bool is_error = unit->reply_end > unit->reply_begin && reply[0] == '-';
    if (is_error && !unit->is_counted)
        gr_redis_stats_error(session, gr_bytes(reply + 1, unit->reply_end - unit->reply_begin - 1));
    gr_redis_stats_count(session, &unit->sample,
        unit->sample.spec->flags & GR_REDIS_BARRIER ? GR_REDIS_TRANSACTIONAL : GR_REDIS_SINGLE,
        is_error);
    if (unit->is_block) {
        const struct gr_redis_spec *multi = gr_redis_find(gr_bytes_text("multi"));
        gr_redis_stats_count(session,
            &(struct gr_redis_sample){
                .spec = multi, .top = multi, .began = session->host.shared->now},
            GR_REDIS_SINGLE, false);
    }
    uint32_t commands = unit->commands.count + 2U * unit->is_block;
    session->commands += commands;
    session->burst += commands;
    session->host.shared->traffic.counters.cluster_direct += session->cluster && !unit->is_block;
}

// A rejected unit cannot run again, because later units have committed.
static void replace_reply(struct gr_redis *session, struct gr_redis_unit *unit, bool is_rejected)
{
    struct gr_redis_transaction *tx = &session->transaction;
    const struct gr_result rejection = {.outcome = GR_REJECTED, .err = GR_ERR_RESTART};
    struct gr_writer text;
    gr_writer_init(&text, 512);
    (void)gr_redis_result_text(session, &text, is_rejected ? &rejection : &tx->failure);
    unit->reply_begin = tx->reply.size;
    gr_redis_send_error(
        session, is_rejected ? GR_PREFIX_NOTDONE : GR_PREFIX_INCOMPLETE, gr_writer_bytes(&text));
    unit->reply_end = tx->reply.size;
    unit->is_counted = true;
    gr_writer_deinit(&text);
}

static void send_reply(struct gr_redis *session, const struct gr_redis_unit *unit)
{
    for (uint32_t i = 0; unit->is_block && i <= unit->commands.count; i++)
        gr_resp_simple(&(struct gr_resp){.to = &session->output}, i == 0 ? "OK" : "QUEUED");
    gr_write_bytes(&session->output, gr_bytes(session->transaction.reply.data + unit->reply_begin,
                                         unit->reply_end - unit->reply_begin));
}

static void send_replies(struct gr_redis *session, uint8_t units)
{
    struct gr_redis_transaction *tx = &session->transaction;
    const struct gr_unit_outcomes *outcomes = &tx->combined->outcomes;
    size_t from = 0, kept = 0; // of the messages (publish-2)
    for (uint8_t i = 0; i < units; i++) {
        struct gr_redis_unit *unit = tx->combined->unit[i];
        if (tx->failure.err != GR_OK && !(outcomes->done >> i & 1)) {
            bool only_reads = !(unit->sample.spec->flags & (GR_REDIS_WRITE | GR_REDIS_BARRIER));
            replace_reply(session, unit, only_reads || (outcomes->rejected >> i & 1));
        } else if (unit->published_end > from) {
            memmove(
                tx->published.data + kept, tx->published.data + from, unit->published_end - from);
            kept += unit->published_end - from;
        }
        from = unit->published_end;
        if (!session->replies_off)
            send_reply(session, unit);
        count(session, unit);
    }
    session->output.bad |= tx->reply.bad;
    tx->published.size = kept;
    if (kept > 0)
        gr_pubsub_commit(session);
}

void gr_redis_combine_conclude(struct gr_redis *session)
{
    const struct gr_redis_transaction *tx = &session->transaction;
    const struct gr_redis_combined *all = tx->combined;
    if (tx->failure.outcome == GR_REJECTED) { // redis_combine-2
        // If even the smallest transactions fail, most further attempts would be wasted.
        session->combines_after =
            session->commands + (session->units_max == 2 ? PAUSE_COMMANDS : 0);
        for (uint8_t i = 0; i < all->count; i++)
            session->combines_after += all->unit[i]->commands.count + 2U * all->unit[i]->is_block;
        session->units_max = GR_MAX(all->count / 2, 2);
        return;
    }
    uint8_t last = tx->tag.unit;
    while (last > 0 && (all->outcomes.rejected >> last & 1))
        last--;
    send_replies(session, last + 1);
    gr_redis_consume(session, all->unit[last]->input_end);
    if (session->units_max != 0)
        session->units_max =
            GR_MIN(session->units_max + 1 + session->units_max / 8, GR_GROUP_UNITS_MAX);
}

void gr_redis_combine_cancel(struct gr_redis *session)
{
    struct gr_redis_transaction *tx = &session->transaction;
    if (tx->combined != NULL && tx->failure.err == GR_OK)
        tx->failure = (struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_RESTART};
}
