// Reads the hints stored for one key and owner, for a local get or a peer's (§4.6).
//
// While an owner is unreachable, its newest writes are on its fallback nodes, so a get may ask
// them. The fallback node reads one page of the store and merges the hints in it into one state
// (hint-4). On request it adds the dots of those hints, as a clock (get_combine-1).
//
//   hint_read-1  Most keys that are read during an outage have no hint, and a scan of the store costs more than
//       the rest of such a read. A Bloom filter with one hash function therefore has the key of every stored hint.
//       It is cleared only when the last hint for any owner is gone. A key outside it needs no scan.
//
// Owns: node->hint_reads and node->hint_filter. Limits: calls_max concurrent reads; READ_PAGE hints per key.
#include <string.h>

#include "core/request/coordinate.h"

enum { READ_PAGE = 1024, FILTER_BYTES = 64 << 10 };

// A read of what is kept of a key for an owner: for a get here, or for a peer's.
struct hint_read {
    struct gr_map_node by_ticket;
    bool bare, wants_dots;
    uint32_t partition;
    gr_hint_shown shown; // of a get here, with `call`; NULL:
    uint64_t call;
    uint16_t peer;      // the node that asks,
    uint64_t peer_call; // and its call
    struct gr_instant since, deadline;
};

void gr_hint_filter_add(struct gr_node *node, const struct gr_key *key)
{
    if (node->hint_filter == NULL) {
        node->hint_filter = gr_hook_memory(NULL, FILTER_BYTES);
        memset(node->hint_filter, 0, FILTER_BYTES);
    }
    node->hint_filter[key->hash / 8 % FILTER_BYTES] |= (uint8_t)(1U << key->hash % 8);
}

void gr_hint_filter_clear(struct gr_node *node)
{
    gr_hook_memory(node->hint_filter, 0);
    node->hint_filter = NULL;
}

// hint_read-1.
static bool may_have_hints(const struct gr_node *node, const struct gr_key *key)
{
    gr_assert(node->hint_filter != NULL || node->hint_bytes == 0);
    return node->hint_filter != NULL &&
           (node->hint_filter[key->hash / 8 % FILTER_BYTES] >> key->hash % 8 & 1);
}

static bool start_read(
    struct gr_node *node, uint64_t owner, const struct gr_key *key, struct hint_read read)
{
    gr_assert(read.shown != NULL || read.peer != node->config.self);
    if (node->hint_reads.count >= node->config.calls_max)
        return false;
    struct hint_read *kept = gr_hook_memory(NULL, sizeof *kept);
    *kept = read;
    kept->since = node->arrived;
    kept->partition = gr_ring_partition(node->ring, key->slot);
    uint64_t ticket = gr_node_id(node);
    gr_map_insert(&node->hint_reads, &kept->by_ticket, ticket);
    gr_node_emit(node, &(struct gr_effect){
                           .type = GR_EFFECT_SCAN,
                           .scan = GR_SCAN_HINTS,
                           .ticket = ticket,
                           .owner = owner,
                           .key = *key,
                           .is_empty = !may_have_hints(node, key),
                           .limit = READ_PAGE,
                       });
    return true;
}

bool gr_hint_read(struct gr_node *node, uint64_t owner, const struct gr_key *key, bool bare,
    gr_hint_shown shown, uint64_t call)
{
    gr_assert(shown != NULL);
    return start_read(
        node, owner, key, (struct hint_read){.shown = shown, .call = call, .bare = bare});
}

enum gr_err gr_hint_show(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    gr_assert(message->type == GR_MSG_READ);
    struct hint_read read = {
        .bare = message->read.without_values,
        .wants_dots = message->read.scope.flags & GR_SCOPE_CLOCK,
        .peer = peer,
        .peer_call = message->id,
        .deadline = gr_instant_after(node->arrived, gr_span_ms(message->deadline_ms)),
    };
    if (gr_instant_reached(node->now, read.deadline)) {
        gr_probe(&node->probes, GR_PROBE_MESSAGE_LATE);
        return GR_OK;
    }
    return start_read(node, message->read.owed_to, &message->key, read) ? GR_OK : GR_ERR_BUSY;
}

// By halves: each may bring an element more, and one after the other would copy all before it.
static struct gr_record merge_all(
    struct gr_arena *arena, const struct gr_hint *hint, uint32_t count)
{
    if (count <= 1)
        return count == 0 ? GR_RECORD_NOTHING : hint->record;
    struct gr_record first = merge_all(arena, hint, count / 2);
    struct gr_record second = merge_all(arena, hint + count / 2, count - count / 2);
    return gr_record_merge(arena, &first, &second);
}

// hint-4. What is kept, merged; a page that is full may not be all of it.
static enum gr_err merge_hints(struct gr_node *node, const struct hint_read *read,
    const struct gr_event *event, struct gr_record *ret)
{
    if (event->status != GR_OK)
        return event->status;
    if (event->hint_count == 0 && GR_RULE(node, HINT_SILENT))
        return GR_ERR_NOT_FOUND;
    if (event->cursor != GR_CURSOR_END)
        return GR_ERR_NOT_FOUND; // it cannot vote, but a degraded read can count it
    struct gr_record merged = merge_all(&node->scratch, event->hint, event->hint_count);
    *ret = read->bare ? gr_record_copy(&node->scratch, &merged, true) : merged;
    bool votes = event->hint_count == 0;
    for (uint32_t i = 0; i < event->hint_count; i++)
        votes |= !event->hint[i].degraded;
    return votes ? GR_OK : GR_ERR_NOT_FOUND;
}

static void on_read(struct gr_node *node, struct hint_read *read, const struct gr_event *event)
{
    struct gr_message answer = {.type = GR_MSG_STATE, .id = read->peer_call};
    answer.status = merge_hints(node, read, event, &answer.state.record);
    bool has_hints = gr_hint_is_shown(answer.status, &answer.state.record);
    // The only owner that answers may have missed a flush.
    answer.floors = node->partition[read->partition].floors;
    gr_node_foreground(node, read->since);
    struct gr_clock dots = {0};
    for (uint32_t i = 0; i < event->hint_count && has_hints; i++)
        (void)gr_clock_add(&dots, &event->hint[i].dot);
    answer.state.clock = read->wants_dots && has_hints ? &dots : NULL;
    if (read->shown != NULL)
        read->shown(node, read->call, answer.status, &answer.state.record, &dots);
    else if (!gr_instant_reached(node->now, read->deadline))
        (void)gr_node_send(node, read->peer, &answer);
    gr_clock_deinit(&dots);
    gr_hook_memory(read, 0);
}

bool gr_hint_read_on_done(struct gr_node *node, const struct gr_event *event)
{
    struct gr_map_node *link = gr_map_first(&node->hint_reads, event->ticket);
    if (link == NULL)
        return false;
    gr_map_remove(&node->hint_reads, link);
    on_read(node, GR_CONTAINER(link, struct hint_read, by_ticket), event);
    return true;
}

void gr_hint_reads_deinit(struct gr_node *node)
{
    for (uint32_t i = 0; i < node->hint_reads.bucket_count; i++) {
        while (node->hint_reads.bucket[i] != NULL) {
            struct gr_map_node *link = node->hint_reads.bucket[i];
            struct hint_read *read = GR_CONTAINER(link, struct hint_read, by_ticket);
            gr_map_remove(&node->hint_reads, link);
            gr_hook_memory(read, 0);
        }
    }
    gr_assert(node->hint_reads.count == 0);
    gr_map_deinit(&node->hint_reads);
    gr_hint_filter_clear(node);
}
