// Coordinates a dump: one page of keys with their values, for a backup (§4.5).
//
// It is a scan (keys.c) with two differences: every holder is asked, and each verifies its page against
// its Merkle tree (dump_page.c).
//
//   dump-1  The pages of all holders that answer are merged, and they must be at least R. R alone would
//       miss a write that a fallback node has acknowledged and only one owner has.
//   dump-2  The result names the voters whose page is missing, and which of them were only skipped as demoted.
//   dump-3  A key that a page does not have completely is only named. The client reads it with gets.
//   dump-4  Demoted and silent holders are asked only if R needs them, or if W members are slow or down. The
//       backup would then be incomplete without them (backup-1).
//
// Owns: the pages, in the call's arena. Limits: one page for each holder; PATIENCE_MS.
#include "core/request/coordinate.h"

// A holder may wait for its throttle or for its first scrub.
enum { PATIENCE_MS = 20000 };

struct page {
    const struct gr_entry *entry;
    uint32_t count, at;
    struct gr_context fill;
};

struct dump {
    struct gr_call call;
    uint32_t partition;
    struct gr_preference list;
    struct gr_need need;
    gr_cursor cursor, end;              // `end` is that of the shortest page
    uint8_t unasked, waiting, answered; // a bit for each position
    struct page page[GR_REPLICAS_MAX];
};

static const struct gr_key *next_key(const struct dump *dump)
{
    const struct gr_key *least = NULL;
    for (const struct page *page = dump->page; page < dump->page + dump->list.n; page++) {
        const struct gr_key *key = page->at < page->count ? &page->entry[page->at].key : NULL;
        if (key != NULL && (least == NULL || gr_key_compare(key, least) < 0))
            least = key;
    }
    return least != NULL && gr_cursor_of(least->slot, least->hash) < dump->end ? least : NULL;
}

// dump-1, dump-3. The pages move past the key.
static struct gr_dumped merge_key(struct gr_node *node, struct dump *dump, const struct gr_key *key)
{
    struct gr_dumped merged = {.key = *key};
    for (uint8_t i = 0; i < dump->list.n; i++) {
        struct page *page = &dump->page[i];
        struct gr_record held = GR_RECORD_NOTHING;
        if (page->at < page->count && gr_key_equal(&page->entry[page->at].key, key))
            held = page->entry[page->at++].record;
        merged.is_large |= gr_record_is_part(&held);
        held.context = gr_context_join(&node->scratch, &held.context, &page->fill);
        if (!merged.is_large)
            merged.record = gr_record_merge(&node->scratch, &merged.record, &held);
    }
    gr_floors_cut(node, dump->partition, key, &merged.record);
    merged.is_large |= !gr_record_complete(&merged.record);
    return merged;
}

static void answer(struct gr_node *node, struct dump *dump)
{
    bool has_quorum = gr_need_met(&dump->need, dump->answered);
    struct gr_dump page = {0};
    uint32_t most = 0;
    for (uint8_t i = 0; i < dump->list.n; i++) {
        most += dump->page[i].count;
        if (!(dump->answered >> i & 1)) // dump-2
            page.absent[page.absent_count++] = dump->list.voter[i];
        if ((dump->unasked >> i & 1) && gr_health_is_demoted(node, dump->list.voter[i]))
            page.skipped[page.skipped_count++] = dump->list.voter[i];
    }
    struct gr_dumped *keys = gr_arena_array(&node->scratch, struct gr_dumped, most);
    page.key = keys;
    for (const struct gr_key *key; has_quorum && (key = next_key(dump)) != NULL;) {
        struct gr_dumped merged = merge_key(node, dump, key);
        if (!gr_bucket_is_hidden(merged.key.bucket))
            keys[page.count++] = merged;
    }
    gr_assert(page.count <= most && dump->end > dump->cursor);
    struct gr_result result = {.outcome = has_quorum ? GR_DONE : GR_REJECTED,
        .err = has_quorum ? GR_OK : GR_ERR_READ_QUORUM,
        .acks = gr_need_bits(dump->answered),
        .primaries = gr_need_bits(dump->answered),
        .needed = gr_need_total(&dump->need),
        .timeout = gr_call_waited(node, &dump->call, dump->call.timeout),
        .now = node->wall,
        .cursor = dump->end,
        .dump = &page};
    gr_asker_tell(node, &dump->call.asker, &result, true);
    gr_call_free(node, &dump->call);
}

static void keep_page(
    struct gr_node *node, struct dump *dump, int position, const struct gr_key_page *page)
{
    struct gr_arena *arena = &dump->call.arena;
    struct gr_entry *entry = gr_arena_array(arena, struct gr_entry, page->entry_count);
    for (uint32_t i = 0; i < page->entry_count; i++)
        entry[i] = (struct gr_entry){.key = gr_key_copy(arena, &page->entry[i].key),
            .record = gr_record_copy(arena, &page->entry[i].record, false)};
    dump->page[position] = (struct page){
        .entry = entry, .count = page->entry_count, .fill = gr_context_copy(arena, &page->fill)};
    dump->end = GR_MIN(dump->end, page->end);
    dump->answered |= (uint8_t)(1U << position);
    gr_call_account(node, &dump->call);
}

static void ask(struct gr_node *node, struct dump *dump, uint8_t position)
{
    uint16_t voter = dump->list.voter[position];
    struct gr_message question = {.type = GR_MSG_DUMP,
        .id = dump->call.id,
        .deadline_ms = gr_node_remaining_ms(node, dump->call.deadline),
        .dump = {.partition = dump->partition, .cursor = dump->cursor}};
    dump->unasked &= (uint8_t)~(1U << position);
    if (voter == node->config.self)
        gr_dump_page_start(node, voter, &question);
    if (voter == node->config.self || gr_node_send(node, voter, &question))
        dump->waiting |= (uint8_t)(1U << position);
}

static int count_unhealthy(const struct gr_node *node)
{
    int count = 0;
    for (uint16_t member = 0; member < node->ring->member_count; member++)
        count += !node->ring->member[member].gone && gr_health_rank(node, member) > 0;
    return count;
}

// dump-1, dump-4.
static void ask_enough(struct gr_node *node, struct dump *dump)
{
    for (uint8_t i = 0; i < dump->list.n; i++)
        if ((dump->unasked >> i & 1) && gr_health_rank(node, dump->list.voter[i]) == 0)
            ask(node, dump, i);
    uint8_t expected = dump->waiting | dump->answered;
    struct gr_need w = gr_site_need(node->ring, &dump->list, node->config.w, node->config.self);
    bool is_enough =
        gr_need_met(&dump->need, expected) &&
        GR_MAX(dump->list.n - gr_need_bits(expected), count_unhealthy(node)) < gr_need_total(&w);
    for (uint8_t i = 0; i < dump->list.n && !is_enough; i++)
        if (dump->unasked >> i & 1)
            ask(node, dump, i);
}

void gr_dump_on_page(
    struct gr_node *node, struct gr_call *call, uint16_t member, const struct gr_message *page)
{
    gr_assert(call->kind == GR_CALL_DUMP);
    struct dump *dump = (struct dump *)call;
    int position = gr_preference_voted(&dump->list, member);
    if (position < 0 || !(dump->waiting >> position & 1))
        return;
    dump->waiting &= (uint8_t)~(1U << position);
    if (page->status == GR_OK && page->dumped.end > dump->cursor)
        keep_page(node, dump, position, &page->dumped);
    else
        ask_enough(node, dump);
    if (dump->waiting == 0)
        answer(node, dump);
}

void gr_dump_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer)
{
    gr_dump_on_page(node, call, peer, &(struct gr_message){.status = GR_ERR_UNREACHABLE});
}

void gr_dump_timer(struct gr_node *node, struct gr_call *call)
{
    gr_assert(call->kind == GR_CALL_DUMP);
    answer(node, (struct dump *)call);
}

void gr_dump_start(struct gr_node *node, const struct gr_request *request)
{
    struct gr_asker asker = gr_asker_client(node, request);
    gr_assert(request->cursor < GR_CURSOR_END);
    if (!gr_node_has_room(node, 0)) {
        gr_asker_refuse(node, &asker, GR_ERR_BUSY);
        return;
    }
    struct dump *dump =
        gr_call_new(node, GR_CALL_DUMP, sizeof *dump, &asker, gr_span_ms(PATIENCE_MS));
    dump->cursor = request->cursor;
    dump->partition = gr_ring_partition(node->ring, (uint16_t)(dump->cursor >> 38));
    dump->end = gr_merkle_first(node->ring, dump->partition, gr_merkle_leaves(node->ring));
    dump->list = gr_holder_list(node, dump->partition);
    dump->need = gr_site_need(node->ring, &dump->list,
        gr_holder_read_quorum(node, &dump->list, request->r), node->config.self);
    dump->unasked = dump->list.held;
    ask_enough(node, dump);
    gr_timer_set(
        &node->timers, &dump->call.timer, dump->waiting != 0 ? dump->call.deadline : node->now);
}
