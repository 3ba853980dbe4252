// Node services for every core module: ids, timestamps, and the output of effects and messages.
//
//   effect-1  The node's hybrid logical clock never goes backward. It does not adopt a peer's
//       timestamp that is more than 60 s ahead of the node's own time.
//
// Owns: nothing.
#include "core/inside.h"

enum { TIME_AHEAD_MS_MAX = 60000 };

uint64_t gr_node_id(struct gr_node *node)
{
    return ++node->ids;
}

struct gr_request_id gr_node_request_id(struct gr_node *node, struct gr_request_id given)
{
    bool none = given.run == 0 && given.number == 0;
    return none ? (struct gr_request_id){node->run, ++node->requests} : given;
}

// expire_scan-7. The store derives the index rows of copies from their records.
static void note_expiry_rows(struct gr_node *node, const struct gr_store_write *write)
{
    for (uint32_t i = 0; i < write->due_add_count; i++)
        node->expiry_from.ms = GR_MIN(node->expiry_from.ms, write->due_add[i].ms);
    for (uint32_t i = 0; i < write->copy_count; i++) {
        struct gr_wall end = gr_record_first_end(&write->copy[i].record);
        if (end.ms != 0)
            node->expiry_from.ms = GR_MIN(node->expiry_from.ms, end.ms);
    }
}

// health-2.
static void time_store(struct gr_node *node, const struct gr_effect *effect)
{
    const struct gr_store_write *write = effect->write;
    if (effect->type == GR_EFFECT_READ)
        gr_stopwatch_start(node, &node->health.read, effect->ticket);
    else if (write != NULL && write->sync)
        gr_stopwatch_start(node, &node->health.sync, write->number);
    else if (write != NULL && node->config.durability != GR_DURABILITY_COMMIT)
        gr_stopwatch_start(node, &node->health.apply, write->number);
}

void gr_node_emit(struct gr_node *node, const struct gr_effect *effect)
{
    gr_assert(node->sink != NULL); // a step is under way
    gr_assert(effect->partition < node->ring->partitions || effect->type == GR_EFFECT_LOG);
    bool is_asked = effect->type == GR_EFFECT_READ || effect->type == GR_EFFECT_SCAN;
    gr_assert(!is_asked || effect->ticket != 0); // 0: nothing is under way
    const struct gr_store_write *write = effect->write;
    gr_assert(write == NULL || write->number == node->writes); // in order, none left out
    gr_assert(write == NULL || write->record == NULL || !gr_record_empty(write->record));
    gr_assert(write == NULL || write->key.bucket.size == 0 ||
              gr_ring_partition(node->ring, write->key.slot) == write->partition);
    if (write != NULL)
        note_expiry_rows(node, write);
    time_store(node, effect);
    node->sink->emit(node->sink->host, effect);
}

static void count(struct gr_node *node, bool out, uint64_t keys, uint64_t bytes)
{
    struct gr_pace *pace = &node->pace;
    gr_pace_add(pace, node->now, out ? GR_REPAIR_KEYS_OUT : GR_REPAIR_KEYS_IN, keys);
    gr_pace_add(pace, node->now, out ? GR_REPAIR_BYTES_OUT : GR_REPAIR_BYTES_IN, bytes);
}

// Records in a page that come with their values.
__attribute__((noinline)) static void count_page(
    struct gr_node *node, const struct gr_key_page *page, bool out)
{
    uint64_t keys = 0, bytes = 0;
    for (uint32_t i = 0; i < page->entry_count; i++) {
        const struct gr_entry *entry = &page->entry[i];
        if (!gr_value_exists(&entry->record) || !gr_record_complete(&entry->record))
            continue;
        keys++;
        bytes += entry->key.key.size + gr_record_value_bytes(&entry->record);
    }
    if (keys > 0)
        count(node, out, keys, bytes);
}

__attribute__((noinline)) static void count_offer(
    struct gr_node *node, const struct gr_message *message, bool out)
{
    const struct gr_record *record = &gr_message_offer(message)->record;
    uint64_t bytes = gr_record_value_bytes(record), siblings = 0;
    for (struct gr_siblings all = {.of = record}; gr_siblings_next(&all);)
        siblings += !all.at->bare;
    // An answer counts if it brings something.
    if (message->type != GR_MSG_OFFER && siblings == 0)
        return;
    if (message->type == GR_MSG_OFFER)
        bytes += message->key.key.size;
    count(node, out, message->type == GR_MSG_OFFER || message->type == GR_MSG_OFFERED, bytes);
}

void gr_node_count_given(struct gr_node *node, const struct gr_message *message, bool out)
{
    if (message->type == GR_MSG_PAGE)
        count_page(node, &message->page.keys, out);
    else if (gr_message_offer(message) != NULL)
        count_offer(node, message, out);
}

static struct gr_floors floors_at(const struct gr_node *node, uint32_t partition)
{
    gr_assert(partition < node->ring->partitions);
    return node->partition[partition].floors;
}

// floors-2.
static struct gr_floors floors_of(struct gr_node *node, const struct gr_message *message)
{
    bool carries = message->type == GR_MSG_COMMAND && message->command->replica != NULL; // route-6
    enum gr_message_type type = carries ? GR_MSG_STATE : message->type;
    if (type == GR_MSG_STATE || type == GR_MSG_REPAIR || type == GR_MSG_OFFER ||
        type == GR_MSG_PART || (type == GR_MSG_PARTED && message->key.key.size > 0)) {
        const struct gr_partition *p =
            &node->partition[gr_ring_partition(node->ring, message->key.slot)];
        bool said = type == GR_MSG_STATE &&
                    (message->key.key.size == 0 || gr_floor_is_in_base(&p->floors, &p->clock));
        return said ? message->floors : p->floors;
    }
    if (type == GR_MSG_BEGIN)
        return floors_at(node, message->begin.partition);
    if (type == GR_MSG_BEGUN)
        return floors_at(node, message->begun.partition);
    if (type == GR_MSG_OFFERED)
        return floors_at(node, message->offered.partition);
    if (type != GR_MSG_COVER)
        return message->floors;
    uint32_t count = 0;
    for (uint32_t i = 0; i < message->cover.partition_count; i++)
        count += node->partition[message->cover.partition_list[i]].floors.count;
    struct gr_floors all = {gr_arena_array(&node->scratch, struct gr_floor, count), 0};
    for (uint32_t i = 0; i < message->cover.partition_count; i++) {
        const struct gr_floors *floors = &node->partition[message->cover.partition_list[i]].floors;
        for (uint32_t k = 0; k < floors->count; k++)
            all.floor[all.count++] = floors->floor[k];
    }
    return all;
}

bool gr_node_send(struct gr_node *node, uint16_t peer, struct gr_message *message)
{
    gr_assert(peer < node->ring->member_count);
    gr_assert(peer != node->config.self);
    gr_assert(message->type > 0 && message->type < GR_MSG_TYPE_COUNT);
    gr_assert(gr_message_since(message->type) <= node->config.spoken);
    if (message->type == GR_MSG_DELTA) {
        const struct gr_msg_delta *delta = &message->delta;
        gr_assert(delta->dot.counter > 0);
        gr_assert((delta->relay_count > 0) + (delta->asked_by != 0) + (delta->owed_to != 0) <= 1);
    }
    struct gr_peer *to = &node->peer[peer];
    if (!to->up)
        return false;
    bool has_elements = message->type == GR_MSG_COMMAND
                            ? message->command->draft.folder != NULL
                            : message->type == GR_MSG_DELTA && message->delta.record.folder != NULL;
    if (has_elements && gr_pieces_send(node, peer, message))
        return true;
    if (node->floor_count > 0)
        message->floors = floors_of(node, message);
    gr_node_count_given(node, message, true);
    message->run = node->config.run;
    message->to = to->run;
    message->sequence = ++to->sequence;
    message->hybrid = GR_MAX(node->hybrid, gr_hybrid_from(node->wall)); // node-6
    message->is_moving = node->moves.writing > 0 && node->config.spoken >= GR_SPOKEN_MOVES;
    gr_node_emit(
        node, &(struct gr_effect){.type = GR_EFFECT_SEND, .peer = peer, .message = message});
    return true;
}

void gr_node_call_for(struct gr_node *node, enum gr_timer_kind chapter)
{
    // node.c goes to these.
    gr_assert(chapter == GR_TIMER_SCRUB || chapter == GR_TIMER_COMPARE ||
              chapter == GR_TIMER_TRANSFER || chapter == GR_TIMER_LAG ||
              chapter == GR_TIMER_SCHEDULE || chapter == GR_TIMER_UPKEEP);
    node->called |= 1u << chapter;
}

void gr_node_emit_read(struct gr_node *node, const struct gr_command *command,
    const struct gr_context *seen, uint8_t owners)
{
    struct gr_result read = {.primaries = owners, .record.context = *seen};
    gr_node_emit(
        node, &(struct gr_effect){.type = GR_EFFECT_SAW, .result = &read, .command = command});
}

void gr_node_log(struct gr_node *node, const char *text)
{
    gr_node_emit(
        node, &(struct gr_effect){.type = GR_EFFECT_LOG, .text = text, .partition = UINT32_MAX});
}

gr_hybrid gr_node_hybrid(struct gr_node *node, gr_hybrid floor)
{
    gr_hybrid before = node->hybrid;
    node->hybrid = GR_MAX(GR_MAX(node->hybrid + 1, GR_HYBRID_FIRST), gr_hybrid_from(node->wall));
    gr_assert(node->hybrid > before); // effect-1
    // A floor far ahead is exceeded for this write alone: the node's own time does not follow it.
    if (node->hybrid > floor)
        return node->hybrid;
    if (gr_hybrid_ms(floor) <= node->wall.ms + TIME_AHEAD_MS_MAX)
        node->hybrid = floor + 1;
    return floor + (floor < UINT64_MAX); // the greatest time is its own successor
}

void gr_node_adopt_hybrid(struct gr_node *node, gr_hybrid hybrid)
{
    if (gr_hybrid_ms(hybrid) > node->wall.ms + TIME_AHEAD_MS_MAX)
        gr_probe(&node->probes, GR_PROBE_PEER_TIME_AHEAD);
    else
        node->hybrid = GR_MAX(node->hybrid, hybrid);
}

bool gr_node_has_room(const struct gr_node *node, size_t bytes)
{
    return node->call_count - node->tracked_count < node->config.calls_max &&
           node->memory + bytes <= node->config.memory_max;
}

uint32_t gr_node_remaining_ms(const struct gr_node *node, struct gr_instant deadline)
{
    int64_t ms = (deadline.ns - node->now.ns) / 1000000;
    return (uint32_t)GR_MIN(GR_MAX(ms, 0), 3600000);
}

bool gr_node_peer_up(const struct gr_node *node, uint16_t peer)
{
    gr_assert(peer < node->ring->member_count);
    return peer == node->config.self || node->peer[peer].up;
}

void gr_node_foreground(struct gr_node *node, struct gr_instant since)
{
    gr_throttle_sample(&node->throttle, node->now, (struct gr_span){node->now.ns - since.ns});
}
