// node.h: one node among peers, clients and a disk that do as they please.
//
// Not what is answered is looked at here (test/script and sim do that) but what must hold whatever
// happens: one REPLY for each request (node-1), no assertion, a bounded number of effects in a
// step, and when all is quiet no call, no memory and no timer but housekeeping's is left. Bounds
// are drawn small, so that full queues, evicted late calls and forgotten headers are the ordinary
// case.
#include "core/inside.h"
#include "test/unit/node_repair_peer.h"
#include "test/unit/node_world.h"

// ---- answers ---------------------------------------------------------------------------------

static const struct gr_result *some_result(struct world *world, enum gr_err err)
{
    struct gr_result *result = gr_arena_new(&world->arena, struct gr_result);
    result->err = err;
    if (err != GR_OK)
        result->outcome = chance(world, 800) ? GR_REJECTED : GR_INDETERMINATE;
    return result;
}

static struct gr_message answer_match(struct world *world, const struct pending *p)
{
    struct gr_message m = {.type = GR_MSG_MATCHED, .id = p->ticket, .matched.bits = UINT64_MAX};
    if (!world->calm && chance(world, 300)) { // its first key does not match
        m.matched.bits--;
        say(world, p->peer, &m);
        m = (struct gr_message){
            .type = GR_MSG_STATE, .id = p->ticket + 1, .state.record = some_record(world, false)};
    }
    return m;
}

static void answer_peer(struct world *world, struct pending *p)
{
    struct gr_message m = {.id = p->ticket, .status = some_err(world)};
    if (answer_entropy(world, p, &m)) {
        say(world, p->peer, &m);
        return;
    }
    switch (p->message) {
    case GR_MSG_DRAW:
        m.type = GR_MSG_DRAWN;
        m.key = world->key[p->key];
        m.drawn.dot = (struct gr_dot){{1000 + ++world->drawn, 1}, 1};
        m.drawn.above = gr_hybrid_from((struct gr_wall){world->wall_ms + 100000 * below(world, 2)});
        if (chance(world, 300))
            m.drawn.context = some_record(world, true).context;
        break;
    case GR_MSG_DRAWN: // the write for which it was asked
        m = (struct gr_message){.type = GR_MSG_DELTA, .id = 1, .key = world->key[p->key]};
        m.delta.dot = p->dot;
        if (m.delta.dot.counter == 0)
            return;
        m.delta.record.context = gr_context_make(&world->arena, NULL, 0, &m.delta.dot, 1);
        break;
    case GR_MSG_PING:
        m = (struct gr_message){.type = GR_MSG_PONG};
        if (p->ticket != 0) // the transaction has ended
            m = (struct gr_message){.type = GR_MSG_UNLOCK, .id = p->ticket};
        break;
    case GR_MSG_COMMAND:
        m.type = GR_MSG_RESULT;
        m.result = some_result(world, m.status);
        break;
    case GR_MSG_DELTA:
        m.type = GR_MSG_ACK;
        m.ack.durable = world->calm || chance(world, 800);
        break;
    case GR_MSG_READ:
        m.type = GR_MSG_STATE;
        m.state.record = some_record(world, false);
        m.state.has_recency = chance(world, 500);
        m.state.recency = (struct gr_recency){
            .ring = gr_node_ring_digest(world->node), .known = chance(world, 800)};
        break;
    case GR_MSG_POLL:
        m = (struct gr_message){.type = GR_MSG_POLLED, .id = p->ticket, .polled.is_equal = true};
        break;
    case GR_MSG_MATCH:
        m = answer_match(world, p);
        break;
    case GR_MSG_SCAN:
        m.type = GR_MSG_PAGE;
        m.page.keys.end = (gr_cursor)gr_ring_first_slot(&world->ring, p->partition + 1) << 38;
        break;
    case GR_MSG_COUNT:
        m.type = GR_MSG_COUNTED;
        m.counted.keys = below(world, 9);
        break;
    default:
        return; // an answer, or a repair
    }
    struct kept *kept = find_hint(world, p->owner, p->key, &p->dot);
    if (p->message == GR_MSG_DELTA && kept != NULL && m.status == GR_OK && m.ack.durable)
        kept->acked = true;
    say(world, p->peer, &m);
}

// Some of the hints that were asked for, in the order of keys; what was kept since may be missing.
static void answer_hints(struct world *world, const struct pending *p, struct gr_event *event)
{
    struct gr_hint *hint = gr_arena_array(&world->arena, struct gr_hint, HINTS_MAX);
    event->cursor = GR_CURSOR_END;
    for (uint32_t i = 0; i < world->hint_count; i++) {
        const struct kept *kept = &world->hint[i];
        bool shown = kept->hint.owner == p->owner && (!p->one_key || kept->key == p->key) &&
                     !(p->early && kept->number > p->kept);
        if (shown && event->hint_count < 64)
            hint[event->hint_count++] = kept->hint;
        else if (shown)
            event->cursor = 0;
    }
    event->hint = hint;
}

static void answer_disk(struct world *world, struct pending *p)
{
    struct gr_event event = {.ticket = p->ticket};
    struct gr_entry entry[KEYS];
    if (p->type == GR_EFFECT_READ) {
        event.type = GR_EVENT_READ_DONE;
        bool fails = !world->calm && chance(world, 50);
        event.record = p->early ? p->record : world->stored[p->key];
        event.status = fails ? GR_ERR_CORRUPT : GR_OK;
        if (!fails && gr_record_empty(&event.record))
            event.status = GR_ERR_NOT_FOUND;
        step(world, event);
        return;
    }
    event.type = GR_EVENT_SCAN_DONE;
    event.status = !world->calm && chance(world, 100) ? GR_ERR_IO : GR_OK;
    event.cursor = (gr_cursor)gr_ring_first_slot(&world->ring, p->partition + 1) << 38;
    if (p->cursor_end != 0)
        event.cursor = p->cursor_end;
    p->cursor_end = event.cursor;
    event.number = p->early ? p->number : world->written;
    if (p->scan == GR_SCAN_RECORDS && p->early)
        memcpy(entry, p->entry, sizeof entry);
    if (p->scan == GR_SCAN_RECORDS)
        event.entry_count = p->early ? p->entry_count : some_page(world, p, true, entry);
    if (p->scan == GR_SCAN_HINTS && event.status == GR_OK)
        answer_hints(world, p, &event);
    bool index = p->scan == GR_SCAN_DUE || p->scan == GR_SCAN_LEFTOVER;
    for (int k = 0; k < KEYS && index; k++)
        if (p->scan == GR_SCAN_DUE ||
            gr_ring_partition(&world->ring, world->key[k].slot) == p->partition)
            entry[event.entry_count++] = (struct gr_entry){
                .key = world->key[k], .due.ms = world->wall_ms + 60000 * (int64_t)below(world, 5)};
    event.entry = entry;
    step(world, event);
}

static void answer_one(struct world *world)
{
    if (world->pending_count == 0)
        return;
    uint32_t at = below(world, world->pending_count);
    struct pending p = world->pending[at];
    world->pending[at] = world->pending[--world->pending_count];
    if (p.type != GR_EFFECT_SEND)
        answer_disk(world, &p);
    else if (world->calm || p.message == GR_MSG_DRAWN || !chance(world, 300))
        answer_peer(world, &p);
    gr_arena_deinit(&p.arena);
}

// ---- questions -------------------------------------------------------------------------------

static uint8_t some_quorum(struct world *world)
{
    return (uint8_t)(chance(world, 300) ? GR_QUORUM_LOCAL + below(world, 2) : below(world, 5));
}

static void ask(struct world *world)
{
    if (world->requests == REQUESTS)
        return;
    struct gr_request request = {
        .ticket = world->requests++,
        .op = (enum gr_op)below(world, GR_OP_EXPLAIN + 1),
        .key = world->key[below(world, KEYS)],
        .r = some_quorum(world),
        .pr = (uint8_t)below(world, 3),
        .w = some_quorum(world),
        .pw = (uint8_t)below(world, 3),
        .dw = (uint8_t)below(world, 3),
        .timeout = gr_span_ms(below(world, 200)),
        .value = gr_bytes("a value of a client", below(world, 20)),
        .verb = (enum gr_verb)below(world, GR_VERB_GETDEL + 1),
        .condition = (enum gr_expire_condition)below(world, GR_EXPIRE_LT + 1),
        .remove = chance(world, 200),
        .xx = chance(world, 300),
        .keep_ttl = chance(world, 300),
        .want_old = chance(world, 300),
        .persist = chance(world, 300),
        .limit = below(world, 5),
    };
    if (request.op == GR_OP_COUNT)
        request.value.size = 0;
    request.expires.ms = chance(world, 500) ? world->wall_ms + below(world, 9000) : 0;
    if (chance(world, 200))
        request.context = some_record(world, true).context;
    if (request.op == GR_OP_GET && chance(world, 500)) // as a Redis client sends it
        request = (struct gr_request){.ticket = request.ticket, .key = request.key};
    if (request.op == GR_OP_GET && chance(world, 300)) {
        request.freshness = (uint8_t)(GR_FRESH_BOUNDED + below(world, 3));
        request.max_age = gr_span_ms(below(world, 5000));
    }
    step(world, (struct gr_event){.type = GR_EVENT_REQUEST, .request = &request});
}

// A single command, or a request of a transaction that its sender never ends.
static struct gr_command some_command(struct world *world, struct gr_key key)
{
    struct gr_command command = {.kind = (enum gr_command_kind)below(world, GR_COMMAND_COMMIT + 1),
        .request = {.op = GR_OP_UPDATE,
            .id = {1, ++world->drawn},
            .key = key,
            .verb = (enum gr_verb)below(world, GR_VERB_GETDEL + 1),
            .value = gr_bytes_text("routed"),
            .r = (uint8_t)(1 + below(world, 3)),
            .w = (uint8_t)(1 + below(world, 3))}};
    if (gr_node_config(world->node)->spoken >= GR_SPOKEN_TERMS) // No peer votes, so most fall back.
        command.mode = chance(world, 800) ? GR_MODE_FALLBACK : GR_MODE_AGREED;
    if (command.kind != GR_COMMAND_RUN) {
        command.transaction = command.age = 1 + below(world, 3);
        command.has_lock = chance(world, 200);
        command.has_others = chance(world, 500);
        command.keeps_lock = chance(world, 200);
    }
    return command;
}

// An owner, or a member that does not exist. Golden scripts cover other members (hint-9).
static uint64_t hint_target(struct world *world, const struct gr_key *key)
{
    const struct gr_ring *ring = &world->ring;
    uint32_t position = below(world, ring->n + 1U);
    const uint16_t *owner = gr_ring_owners(ring, gr_ring_partition(ring, key->slot));
    return position == ring->n ? MEMBERS + 1 : ring->member[owner[position]].id;
}

static void peer_asks(struct world *world)
{
    static const enum gr_message_type type[] = {GR_MSG_COMMAND, GR_MSG_DRAW, GR_MSG_DELTA,
        GR_MSG_READ, GR_MSG_REPAIR, GR_MSG_SCAN, GR_MSG_COUNT, GR_MSG_MATCH};
    struct gr_message m = {.type = type[below(world, GR_COUNT(type))],
        .id = 1 + below(world, 1000),
        .key = world->key[below(world, KEYS)]};
    // Until that write comes there is a gap, and a deleted key leaves something.
    if (m.type == GR_MSG_DRAW && !chance(world, 50))
        m.type = GR_MSG_READ;
    struct gr_msg_delta write = {.must_sync = chance(world, 200)};
    if (chance(world, 400))
        write.record = some_record(world, true);
    // 2, 1, 4, 3 ...: each second one closes the gap that the one before it left.
    uint64_t *counter = &world->counter[gr_ring_partition(&world->ring, m.key.slot)];
    write.dot = (struct gr_dot){{101, 1}, (*counter ^ 1) + 1};
    bool stands_in = (m.type == GR_MSG_DELTA || m.type == GR_MSG_READ) && chance(world, 300);
    *counter += m.type == GR_MSG_DELTA && !stands_in;
    if (stands_in) {
        write.owed_to = hint_target(world, &m.key);
        write.dot = (struct gr_dot){{102, 1}, ++world->hint_counter};
    }
    uint64_t passed[] = {1 + below(world, MEMBERS + 1), 1 + below(world, MEMBERS)};
    if (m.type == GR_MSG_DELTA && !stands_in && chance(world, 300)) {
        write.relay_list = passed;
        write.relay_count = below(world, 3);
        write.asked_by = write.relay_count > 0 ? 0 : below(world, MEMBERS + 2);
    }
    struct gr_context own = gr_context_make(&world->arena, NULL, 0, &write.dot, 1);
    write.record.context = gr_context_join(&world->arena, &write.record.context, &own);
    write.without_values = m.type == GR_MSG_DELTA && !stands_in && chance(world, 100);
    if (write.without_values) // a TTL update
        write.record = gr_record_copy(&world->arena, &write.record, true);
    static const struct gr_record absent;
    struct gr_command command = some_command(world, m.key);
    if (command.kind != GR_COMMAND_COMMIT && chance(world, 500))
        command.replica = &absent;
    static const uint64_t fingerprints[KEYS] = {1, 1, 1}; // of absent keys
    static const uint16_t list[] = {1, 2};
    if (m.type == GR_MSG_COMMAND)
        m.command = &command;
    else if (m.type == GR_MSG_DELTA)
        m.delta = write;
    else if (m.type == GR_MSG_REPAIR)
        m.repair.record = write.record;
    else if (m.type == GR_MSG_READ)
        m.read =
            (struct gr_msg_read){.owed_to = write.owed_to, .without_values = chance(world, 500)};
    else if (m.type == GR_MSG_SCAN)
        m.scan = (struct gr_msg_scan){.partition = below(world, PARTITIONS), .limit = 3};
    else if (m.type == GR_MSG_COUNT)
        m.count = (struct gr_msg_count){list, GR_COUNT(list)};
    else if (m.type == GR_MSG_MATCH)
        m.match = (struct gr_msg_match){.key_list = world->key,
            .fingerprint_list = fingerprints,
            .key_count = 1 + below(world, KEYS)};
    say(world, (uint16_t)(1 + below(world, MEMBERS - 1)), &m);
}

static void pass_time(struct world *world, int64_t us)
{
    world->now.ns += us * 1000;
    if (gr_instant_reached(world->now, gr_node_deadline(world->node)))
        step(world, (struct gr_event){.type = GR_EVENT_TICK});
}

static void change_link(struct world *world, uint16_t peer, bool up)
{
    step(world,
        (struct gr_event){.type = GR_EVENT_LINK, .peer = peer, .up = up, .run = 1000u + peer});
}

static void set_links(struct world *world, bool up)
{
    for (uint16_t m = 1; m < MEMBERS; m++)
        change_link(world, m, up);
}

static void any_event(struct world *world)
{
    uint32_t dice = below(world, 1000);
    if (dice < 200)
        ask(world);
    else if (dice < 650)
        answer_one(world);
    else if (dice < 770)
        peer_asks(world);
    else if (dice < 800)
        peer_exchanges(world);
    else if (dice < 880)
        step(world,
            (struct gr_event){.type = chance(world, 500) ? GR_EVENT_SYNCED : GR_EVENT_APPLIED,
                .number = world->written});
    else if (dice < 890)
        change_link(world, (uint16_t)(1 + below(world, MEMBERS - 1)), chance(world, 600));
    else if (dice < 893)
        step(world, (struct gr_event){.type = GR_EVENT_STORE, .status = some_err(world)});
    else if (dice < 895)
        world->wall_ms += (int64_t)below(world, 20000) - 10000;
    else if (dice == 895)
        step(world, (struct gr_event){.type = GR_EVENT_SPOKEN, .spoken = GR_SPOKEN_NEWEST});
    else if (dice == 896)
        step(world, (struct gr_event){.type = GR_EVENT_SPACE,
                        .status = chance(world, 250) ? GR_ERR_NO_SPACE : GR_OK});
    else
        pass_time(world, below(world, 10000));
}

// ---- a run -----------------------------------------------------------------------------------

static void begin(struct world *world, uint64_t seed)
{
    static const char *const name[KEYS] = {"foo", "{foo}2", "{foo}3", "bar", "{bar}2", "baz"};
    static struct gr_member member[MEMBERS];
    *world = (struct world){.wall_ms = 1200000000000};
    gr_random_init(&world->random, seed);
    for (int k = 0; k < KEYS; k++)
        world->key[k] = gr_key_make(gr_bytes_text("b"), gr_bytes_text(name[k]));
    uint32_t sites = 1 + below(world, 3);
    for (int m = 0; m < MEMBERS; m++)
        member[m].site[0] = (char)('a' + below(world, sites));
    gr_ring_init(&world->ring, PARTITIONS, 3, member, MEMBERS);
    struct gr_node_config config = gr_node_config_default();
    config.actor = (struct gr_actor){1, 1};
    config.run = RUN;
    config.seed = seed;
    config.ring = &world->ring;
    config.spoken = seed % 2 == 0 ? GR_SPOKEN_NEWEST : GR_SPOKEN_OLDEST;
    config.durability = (enum gr_durability)below(world, GR_DURABILITY_COUNT);
    config.failover_timeout = gr_span_ms(chance(world, 500) ? 250 : 10 + below(world, 40));
    config.calls_max = 1 + below(world, 60);
    config.memory_max = 2000 + below(world, 100000);
    config.latch_queue_max = 1 + below(world, 5);
    config.cache_bytes_max = below(world, 2000);
    config.cache_value_max = below(world, 200);
    config.hint_bytes_max = below(world, 20000);
    config.exchange_interval = gr_span_ms(1 + below(world, 40));
    config.exchange_grace = gr_span_ms(1 + below(world, 10));
    config.scrub_interval = gr_span_ms(1 + below(world, 1000));
    config.background.slice_rate_min = 64;
    config.background.slice_rate_max = chance(world, 300) ? 64 : 8000;
    if (config.background.slice_rate_max == 64) // a scrub without end would take them all
        config.scrub_interval = gr_span_ms(100000);
    if (seed % 2 == 0) // Random peers rarely end the marks of missed.c, which need polls.
        config.lag_interval.ns = 0;
    world->node = gr_node_new(&config);
    set_links(world, true);
}

static bool all_replied(const struct world *world)
{
    uint32_t i = 0;
    while (i < world->requests && world->replies[i] > 0)
        i++;
    return i == world->requests;
}

// A command that was lost waits while its coordinator answers other requests: ten times its timeout
// of 4.25 s at most (call-1).
static void settle(struct world *world)
{
    world->calm = true;
    set_links(world, true);
    step(world, (struct gr_event){.type = GR_EVENT_STORE, .status = GR_OK});
    step(world, (struct gr_event){.type = GR_EVENT_SPACE, .status = GR_OK});
    for (int i = 0; i < 200 || (i < 430 && !all_replied(world)); i++) {
        pass_time(world, 100000);
        for (int k = 0; k < PENDING_MAX && world->pending_count > 0; k++)
            answer_one(world);
        step(world, (struct gr_event){.type = GR_EVENT_SYNCED, .number = world->written});
    }
    assert_int_equal(world->pending_count, 0);
    assert_int_equal(world->hint_count, 0); // all were handed over
}

static void end(struct world *world)
{
    gr_node_free(world->node);
    gr_ring_deinit(&world->ring);
    for (uint32_t i = 0; i < world->pending_count; i++)
        gr_arena_deinit(&world->pending[i].arena);
    for (int k = 0; k < KEYS; k++)
        gr_arena_deinit(&world->stored_arena[k]);
    for (uint32_t i = 0; i < world->hint_count; i++)
        gr_arena_deinit(&world->hint[i].arena);
    gr_arena_deinit(&world->arena);
    assert_int_equal(gr_test_blocks(), 0);
}

static struct world world;

// GR_PROBE_COUNT: none.
static enum gr_probe first_unreached(const struct gr_probes *reached)
{
    int p = 0;
    while (p < GR_PROBE_COUNT &&
           (reached->reached[p] > 0 || (p >= GR_PROBE_RING_ADOPTED && p <= GR_PROBE_HINT_OWN) ||
               p == GR_PROBE_CLAIM_DECLINED || // its peers send no claims
               p == GR_PROBE_RESERVATION_EXPIRED ||
               p == GR_PROBE_RUN_RETRACTED || // nor ask for ordered dots
               p == GR_PROBE_PUT_DEFERRED ||  // nor stay slow for seconds
               p == GR_PROBE_SCAN_ELEMENTS || p == GR_PROBE_WHOLE_STATE || // need collections
               (p >= GR_PROBE_PAGE_STEP &&
                   p <= GR_PROBE_SECTION_RESOLVED))) // this world has only strings
        p++;
    return (enum gr_probe)p;
}

static void test_whatever_happens(void **state)
{
    (void)state;
    struct gr_probes reached = {0};
    for (uint64_t seed = 1; seed <= 300 || first_unreached(&reached) < GR_PROBE_COUNT; seed++) {
        if (seed > 1500) // this test would show little
            fail_msg("never reached: %s", gr_probe_text(first_unreached(&reached)));
        begin(&world, seed);
        for (int i = 0; i < 6000; i++)
            any_event(&world);
        settle(&world);
        for (uint32_t i = 0; i < world.requests; i++)
            assert_int_equal(world.replies[i], 1); // node-1
        struct gr_node_stats stats = gr_node_stats(world.node);
        assert_int_equal(stats.calls, 0);
        assert_int_equal(stats.memory, 0);
        assert_true(stats.cache_bytes <= gr_node_config(world.node)->cache_bytes_max);
        assert_int_equal(stats.latches > 0, stats.cache_bytes > 0);
        assert_true(gr_node_deadline(world.node).ns <= world.now.ns + 1000000000);
        for (int p = 0; p < GR_PROBE_COUNT; p++)
            reached.reached[p] += gr_node_probes(world.node)->reached[p];
        end(&world);
    }
}

// A node may be freed in the middle of everything.
static void test_freed_at_any_time(void **state)
{
    (void)state;
    for (uint64_t seed = 100; seed <= 140; seed++) {
        begin(&world, seed);
        for (uint64_t i = 0; i < (seed - 99) * 20; i++)
            any_event(&world);
        end(&world);
    }
}

// The clock that names the most actors counts, and the horizon is none of them.
static void test_names(void **state)
{
    (void)state;
    begin(&world, 7);
    struct gr_node *node = gr_node_new(gr_node_config(world.node)); // one that was never stepped
    gr_node_load_clock(node, 0, (struct gr_actor){50, 3}, (struct gr_interval){4, 5});
    assert_int_equal(gr_node_horizon(node).names, 1);
    gr_node_load_clock(node, 5, GR_HORIZON, (struct gr_interval){1, 1});
    gr_node_load_clock(node, 5, (struct gr_actor){50, 8ULL << 32}, (struct gr_interval){1, 1});
    gr_node_load_clock(node, 5, (struct gr_actor){50, 6ULL << 32}, (struct gr_interval){1, 9});
    assert_int_equal(gr_node_horizon(node).names, 2);
    gr_node_free(node);
    end(&world);
}

// What replaces a value of the greatest time is not the oldest of all.
static void test_greatest_time(void **state)
{
    (void)state;
    begin(&world, 9);
    assert_true(gr_node_hybrid(world.node, UINT64_MAX) == UINT64_MAX);
    assert_true(gr_node_hybrid(world.node, 0) < UINT64_MAX); // its own time does not follow
    end(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_whatever_happens),
        cmocka_unit_test(test_freed_at_any_time),
        cmocka_unit_test(test_names),
        cmocka_unit_test(test_greatest_time),
    };
    return cmocka_run_group_tests_name("node", tests, NULL, NULL);
}
