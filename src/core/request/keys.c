// A page of keys (§5's reads, over a range).
//
// A scan walks the partitions in order. Of each it asks R holders for a page from the same place;
// each page comes from one snapshot, with the fill of that snapshot's clock, so that "this holder
// does not have the key" is as exact as in a get. The pages are merged key by key up to where the
// shortest of them ends.
//
//   keys-1  A key that is present throughout a walk from 0 to the end is returned at least once.
//   keys-2  A page never ends inside one cursor value.
//   keys-3  A key is shown if the merge of R holders has a value that is not due.
//   keys-4  A page is not used if the state of one of its keys is disputed (unverified-2). If too few
//       other holders are left, the partition is read again after RETRY_MS.
//   keys-5  A paged key is listed with its totals only. The state whose context includes the other's
//       decides. Totals that may count flushed elements are left out (steps-3).
//   keys-6  Healthy holders are asked first. When a page is late, one more holder is asked, and the first R pages count.
//   keys-7  Holders leave out the keys of other buckets and those that do not match the pattern. The filter
//       uses only names, so all holders leave out the same keys. Those count toward `limit` as a fraction.
//   keys-8  Holders send a summary of each collection. If the summaries of a key differ, or do not determine
//       its type (value-3), the page is read again with the elements. So is one that may count flushed elements.
//   keys-9  If this node reads a page itself, the others get the checksum of its partition. A holder with the same one
//       reads nothing, and that page counts for it too. If that page is late or fails, the holder is asked again.
//       This needs a quorum of two, because a third page could have a key that only that holder's clock shows as deleted.
//
// Owns: pages are copied into the call's arena. Bounds: about `limit` keys, or ARENA_BYTES_MAX and
// the pages then at hand in one call; and it ends with the first partition behind PATIENCE_MS, so
// an answer may be short, or empty, and still have more behind it.
#include "core/request/coordinate.h"

#include <string.h>

enum {
    PATIENCE_MS = 200,
    LIMIT_MAX = 10000,
    ARENA_BYTES_MAX = 4 << 20,
    LATE_PARTS = 4, // of failover_timeout
    RETRY_MS = 50,
    RETRIES_MAX = 100
};

enum page_state { UNASKED, ASKED, LATE, SAME, ANSWERED, FAILED };

struct page {
    uint8_t state;
    bool unverified;
    bool is_copy; // of this node's page (keys-9)
    const struct gr_entry *entry;
    uint32_t count, at;
    struct gr_context fill;
    gr_cursor end;
    struct gr_skipped skipped;
    struct gr_instant asked_at;
};

struct gr_keys {
    struct gr_call call;
    struct gr_listing listing;
    struct gr_skipped skipped; // of all merged pages
    enum gr_type type;         // that is wanted; NONE: any
    uint32_t limit;
    uint8_t r;
    gr_cursor cursor, until;
    uint32_t partition;
    struct gr_preference list; // of that partition
    struct gr_need need;       // what `r` means for that list
    struct gr_instant enough;  // from then on, what there is will do
    bool disputed, pauses;     // keys-4
    bool lists_expired;
    uint32_t retries;
    struct page page[GR_REPLICAS_MAX];
    struct gr_key *key;
    uint32_t key_count, key_capacity;
};

static void ask_partition(struct gr_node *node, struct gr_keys *scan);
static void ask_more(struct gr_node *node, struct gr_keys *scan);

// ---- the holder's side ---------------------------------------------------------------------

// keys-5.
static const struct gr_entry *without_flushed(
    struct gr_node *node, uint32_t partition, const struct gr_event *event)
{
    struct gr_entry *entry = gr_arena_array(&node->scratch, struct gr_entry, event->entry_count);
    for (uint32_t i = 0; i < event->entry_count; i++) {
        entry[i] = event->entry[i];
        bool is_summary = gr_listing_is_summary(&entry[i].record); // keys-8
        if (is_summary || gr_steps_predates_flush(node, partition, &entry[i].key, &entry[i].record))
            entry[i].record = gr_folder_with_rest(&node->scratch, &entry[i].record,
                &(struct gr_census){.rows = 1, .paged = !is_summary});
    }
    return entry;
}

// What this node holds, for a call here or for a peer.
static void on_read(struct gr_node *node, const struct gr_page *read, const struct gr_event *event)
{
    gr_assert(read->call != 0 || read->peer != node->config.self);
    struct gr_message answer = {.type = GR_MSG_PAGE,
        .id = read->peer_call,
        .status = event->status,
        .floors = node->partition[read->partition].floors,
        .page = {.keys = {.fill = event->context,
                     .entry = event->entry,
                     .entry_count = event->entry_count,
                     .end = event->cursor},
            .unverified = gr_unverified(node, read->partition),
            .has_skipped = true,
            .skipped = event->skipped}};
    if (read->before_purge || node->partition[read->partition].unswept)
        answer.page.keys.entry = without_flushed(node, read->partition, event);
    if (read->call == 0) {
        (void)gr_node_send(node, read->peer, &answer);
        return;
    }
    struct gr_call *call = gr_call_find(node, GR_CALL_SCAN, read->call);
    if (call != NULL)
        gr_keys_on_page(node, call, node->config.self, &answer);
}

static void read_page(struct gr_node *node, struct gr_page want, const struct gr_msg_scan *scan)
{
    gr_assert(scan->partition < node->ring->partitions);
    want.on_read = on_read;
    want.partition = scan->partition;
    want.before_purge = node->partition[scan->partition].unswept;
    (void)gr_page_ask(node, &want,
        &(struct gr_effect){.partition = scan->partition,
            .cursor = scan->cursor,
            .limit = scan->limit,
            .listing = &scan->listing});
}

// keys-9. The checksum describes what a page would show.
static bool can_compare(const struct gr_node *node, uint32_t partition)
{
    const struct gr_partition *p = &node->partition[partition];
    return !gr_unverified(node, partition) && !p->unswept && p->staged.count == 0 &&
           node->store == GR_OK && node->hidden == 0;
}

static bool answers_same(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    const struct gr_partition *p = &node->partition[message->scan.partition];
    if (!message->scan.has_sum || !can_compare(node, message->scan.partition) ||
        !gr_sum_equal(p->sum, message->scan.sum))
        return false;
    gr_probe(&node->probes, GR_PROBE_SCAN_SAME);
    (void)gr_node_send(node, peer,
        &(struct gr_message){.type = GR_MSG_PAGE,
            .id = message->id,
            .floors = p->floors,
            .page = {.has_skipped = true, .is_same = true}});
    return true;
}

void gr_keys_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    gr_assert(message->type == GR_MSG_SCAN);
    struct gr_message refusal = {.type = GR_MSG_PAGE, .id = message->id, .status = GR_ERR_BUSY};
    if (message->scan.partition >= node->ring->partitions || message->scan.limit > LIMIT_MAX)
        refusal.status = GR_ERR_INVALID;
    else if (!gr_holder_shows(node, message->scan.partition))
        refusal.status = GR_ERR_NOT_OWNER;
    else if (node->partition[message->scan.partition].damage != NULL)
        refusal.status = GR_ERR_CORRUPT;
    else if (answers_same(node, peer, message))
        return;
    else if (node->pages.count < node->config.calls_max) {
        read_page(node, (struct gr_page){.peer = peer, .peer_call = message->id}, &message->scan);
        return;
    }
    (void)gr_node_send(node, peer, &refusal);
}

// ---- the coordinator's side ------------------------------------------------------------------

// The positions whose pages are in that state, a bit each.
static uint8_t positions(const struct gr_keys *scan, enum page_state state)
{
    unsigned found = 0;
    for (uint8_t i = 0; i < scan->list.n; i++)
        found |= (unsigned)(scan->page[i].state == state) << i;
    return (uint8_t)found;
}

static void answer(struct gr_node *node, struct gr_keys *scan, enum gr_err err)
{
    uint8_t answered = gr_need_bits(positions(scan, ANSWERED));
    gr_assert(err != GR_OK || gr_need_met(&scan->need, positions(scan, ANSWERED))); // keys-3
    struct gr_result result = {
        .outcome = err == GR_OK ? GR_DONE : GR_REJECTED,
        .err = err,
        .acks = answered,
        .primaries = answered,
        .needed = gr_need_total(&scan->need),
        .timeout = gr_call_waited(node, &scan->call, node->config.read_timeout),
        .now = node->wall,
        .key = scan->key,
        .key_count = scan->key_count,
        .cursor = scan->cursor,
        .skipped = scan->skipped,
    };
    gr_asker_tell(node, &scan->call.asker, &result, true);
    gr_call_free(node, &scan->call);
}

static void show(struct gr_keys *scan, const struct gr_key *key)
{
    if (!gr_listing_has_bucket(&scan->listing, key->bucket))
        return;
    gr_assert(scan->key_count <= scan->key_capacity);
    if (scan->key_count == scan->key_capacity) {
        scan->key_capacity = GR_MAX(scan->key_capacity * 2, 32);
        struct gr_key *more = gr_arena_array(&scan->call.arena, struct gr_key, scan->key_capacity);
        if (scan->key_count > 0)
            memcpy(more, scan->key, scan->key_count * sizeof *more);
        scan->key = more;
    }
    scan->key[scan->key_count++] = *key;
}

// The smallest key that some page has not shown yet, below `end`; NULL when there is none.
static const struct gr_key *smallest(const struct gr_keys *scan, gr_cursor end)
{
    const struct gr_key *least = NULL;
    for (uint8_t i = 0; i < scan->list.n; i++) {
        const struct page *page = &scan->page[i];
        gr_assert(page->at <= page->count);
        if (page->state != ANSWERED || page->at == page->count)
            continue;
        const struct gr_key *key = &page->entry[page->at].key;
        if (gr_cursor_of(key->slot, key->hash) < end &&
            (least == NULL || gr_key_compare(key, least) < 0))
            least = key;
    }
    return least;
}

// The filled state of the key, which is the smallest that any page has left. The page moves past it.
static struct gr_record take_state(
    struct gr_node *node, struct page *page, const struct gr_key *key)
{
    struct gr_record held = GR_RECORD_NOTHING;
    if (page->at < page->count && gr_key_compare(&page->entry[page->at].key, key) == 0)
        held = page->entry[page->at++].record;
    held.context = gr_context_join(&node->scratch, &held.context, &page->fill);
    return held;
}

// keys-8. Of the entry at `at` in the page at that position.
static bool is_settled(
    struct gr_node *node, const struct gr_keys *scan, uint8_t position, uint32_t at, uint32_t *next)
{
    const struct gr_entry *entry = &scan->page[position].entry[at];
    struct gr_value value = gr_value_of(&node->scratch, &entry->record, node->wall);
    bool settled = gr_value_tells(&entry->record, &value);
    for (uint8_t i = 0; i < scan->list.n && settled; i++) {
        const struct page *other = &scan->page[i];
        if (other->state != ANSWERED || other->is_copy || i == position)
            continue;
        while (
            next[i] < other->count && gr_key_compare(&other->entry[next[i]].key, &entry->key) < 0)
            next[i]++;
        settled = next[i] < other->count && gr_key_equal(&other->entry[next[i]].key, &entry->key) &&
                  !gr_folder_differs(&other->entry[next[i]].record, &entry->record);
    }
    return settled;
}

// keys-8.
static bool needs_elements(struct gr_node *node, const struct gr_keys *scan, gr_cursor end)
{
    for (uint8_t i = 0; i < scan->list.n; i++) {
        const struct page *page = &scan->page[i];
        uint32_t next[GR_REPLICAS_MAX] = {0};
        for (uint32_t at = 0; at < page->count; at++) {
            const struct gr_entry *entry = &page->entry[at];
            if (gr_listing_is_summary(&entry->record) &&
                gr_cursor_of(entry->key.slot, entry->key.hash) < end &&
                !is_settled(node, scan, i, at, next))
                return true;
        }
    }
    return false;
}

// keys-4. The position of a page with a disputed state below `end`, or -1.
static int find_disputed(struct gr_node *node, struct gr_keys *scan, gr_cursor end)
{
    int found = -1;
    for (const struct gr_key *key; found < 0 && (key = smallest(scan, end)) != NULL;) {
        struct gr_record state[GR_REPLICAS_MAX] = {0};
        for (uint8_t i = 0; i < scan->list.n; i++)
            if (scan->page[i].state == ANSWERED)
                state[i] = take_state(node, &scan->page[i], key);
        for (uint8_t i = 0; i < scan->list.n; i++)
            for (uint8_t k = 0; k < scan->list.n && scan->page[i].unverified; k++)
                found = gr_unverified_is_disputed(&state[i], &state[k]) ? i : found;
        if (found >= 0)
            gr_unverified_report(node, scan->list.voter[found], key);
    }
    for (uint8_t i = 0; i < scan->list.n; i++)
        scan->page[i].at = 0;
    return found;
}

// keys-5.
static struct gr_record merge_states(
    struct gr_node *node, const struct gr_record *a, const struct gr_record *b)
{
    if (!gr_record_is_part(a) && !gr_record_is_part(b))
        return gr_record_merge(&node->scratch, a, b);
    const struct gr_record *paged = gr_record_is_part(a) ? a : b, *other = paged == a ? b : a;
    bool is_behind = gr_context_includes(&other->context, &paged->context);
    if (is_behind || (paged->count == 0 && gr_change_can_clear(paged)))
        return *other;
    return other->count == 0
               ? *paged // value-5
               : gr_change_overlay(&node->scratch, paged, other, &(struct gr_scope){0});
}

// keys-3, for one key: what R holders say of it together.
static bool alive(struct gr_node *node, struct gr_keys *scan, const struct gr_key *key)
{
    struct gr_record merged = GR_RECORD_NOTHING, summary = GR_RECORD_NOTHING;
    for (uint8_t i = 0; i < scan->list.n; i++) {
        struct page *page = &scan->page[i];
        if (page->state != ANSWERED || page->is_copy)
            continue;
        struct gr_record held = take_state(node, page, key);
        if (gr_listing_is_summary(&held)) // keys-8: the other states are the same
            summary = held;
        else
            merged = merge_states(node, &merged, &held);
    }
    gr_floors_cut(node, scan->partition, key, &merged);
    if (summary.folder != NULL)
        merged = summary;
    struct gr_value value = gr_value_of(&node->scratch, &merged, node->wall);
    if (value.type == GR_TYPE_NONE)
        return value.due && scan->lists_expired;
    return scan->type == GR_TYPE_NONE || value.type == scan->type;
}

// R pages of a partition are here: show what they have in common range, and go on.
static void merge_pages(struct gr_node *node, struct gr_keys *scan)
{
    gr_cursor end = GR_CURSOR_END;
    bool unverified = false;
    struct gr_skipped skipped = {0};
    for (uint8_t i = 0; i < scan->list.n; i++) {
        if (scan->page[i].state == ANSWERED && scan->page[i].end <= end) {
            end = scan->page[i].end;
            skipped = scan->page[i].skipped;
        }
        unverified |= scan->page[i].unverified;
    }
    if (scan->listing.summarizes && needs_elements(node, scan, end)) {
        gr_probe(&node->probes, GR_PROBE_SCAN_ELEMENTS);
        scan->listing.summarizes = false;
        ask_partition(node, scan);
        return;
    }
    int disputed = unverified ? find_disputed(node, scan, end) : -1;
    if (disputed >= 0) { // keys-4
        for (uint8_t i = 0; i < scan->list.n; i++)
            scan->page[i].state = scan->page[i].is_copy ? UNASKED : scan->page[i].state;
        scan->page[disputed] = (struct page){.state = FAILED};
        scan->disputed = true;
        if (gr_need_met(&scan->need, positions(scan, ANSWERED)))
            merge_pages(node, scan);
        else
            ask_more(node, scan);
        return;
    }
    const struct gr_key *key;
    while ((key = smallest(scan, end)) != NULL) {
        struct gr_key at = *key;
        if (alive(node, scan, &at))
            show(scan, &at);
    }
    gr_probe(&node->probes, GR_PROBE_SCAN_MERGED);
    gr_assert(end > scan->cursor || end == GR_CURSOR_END);
    scan->cursor = end;
    scan->listing.summarizes = true;
    scan->skipped.keys += skipped.keys;
    scan->skipped.unmatched += skipped.unmatched;
    gr_call_account(node, &scan->call);
    if (scan->cursor >= scan->until ||
        gr_listing_weight(scan->key_count, scan->skipped.unmatched) >= scan->limit ||
        node->now.ns >= scan->enough.ns || scan->call.arena.bytes >= ARENA_BYTES_MAX)
        answer(node, scan, GR_OK);
    else
        ask_partition(node, scan);
}

// The state of this node's own page.
static enum page_state own_state(const struct gr_node *node, const struct gr_keys *scan)
{
    int own = gr_preference_voted(&scan->list, node->config.self);
    return own >= 0 ? scan->page[own].state : FAILED;
}

// `is_first`: this node's own page, if any, is asked for in the same step, so it includes the present checksum.
static bool ask(struct gr_node *node, struct gr_keys *scan, uint8_t position, bool is_first)
{
    gr_assert(scan->page[position].state == UNASKED);
    uint16_t member = scan->list.voter[position];
    bool own = member == node->config.self;
    if (!(scan->list.held >> position & 1) ||
        (own && (node->partition[scan->partition].damage != NULL ||
                    !gr_holder_shows(node, scan->partition))))
        return false; // what is missing here is unknown, not absent
    struct gr_message message = {.type = GR_MSG_SCAN,
        .id = scan->call.id,
        .deadline_ms = gr_node_remaining_ms(node, scan->call.deadline),
        .scan = {.partition = scan->partition,
            .cursor = scan->cursor,
            .limit = scan->limit,
            .listing = scan->listing,
            .has_sum = own_state(node, scan) == ASKED && is_first && scan->need.count == 1 &&
                       gr_need_total(&scan->need) == 2 && can_compare(node, scan->partition) &&
                       node->config.spoken >= GR_SPOKEN_SCAN_SUM,
            .sum = node->partition[scan->partition].sum}};
    if (own)
        read_page(node, (struct gr_page){.call = scan->call.id}, &message.scan);
    return own || gr_node_send(node, member, &message);
}

// A page takes longer than a read, and a second one costs more.
struct gr_instant gr_keys_late_at(const struct gr_node *node, const struct gr_call *call,
    uint16_t member, struct gr_instant asked)
{
    struct gr_instant least = {asked.ns + node->config.failover_timeout.ns / LATE_PARTS};
    struct gr_instant hedge = gr_hedge_at(node, member, GR_ASK_READ, asked, call->deadline, true);
    return hedge.ns > least.ns ? hedge : least;
}

static struct gr_instant late_at(
    const struct gr_node *node, const struct gr_keys *scan, uint8_t position)
{
    return gr_keys_late_at(
        node, &scan->call, scan->list.voter[position], scan->page[position].asked_at);
}

// keys-6. The next holder that brings `busy` nearer to R, or -1. This node is preferred.
static int next_position(const struct gr_node *node, const struct gr_keys *scan, uint8_t busy)
{
    int best = -1, best_rank = 0;
    for (uint8_t i = 0; i < scan->list.n; i++) {
        uint16_t voter = scan->list.voter[i];
        int rank = 2 * gr_health_rank(node, voter) + (voter != node->config.self);
        if (scan->page[i].state == UNASKED && (best < 0 || rank < best_rank) &&
            gr_need_reached(&scan->need, (uint8_t)(busy | 1U << i)) >
                gr_need_reached(&scan->need, busy)) {
            best = i;
            best_rank = rank;
        }
    }
    return best;
}

// Keeps R holders asked that are not late. Fails when too few are left.
static void ask_more(struct gr_node *node, struct gr_keys *scan)
{
    for (uint8_t i = 0; i < scan->list.n && own_state(node, scan) != ASKED; i++) // keys-9
        scan->page[i].state = scan->page[i].state == SAME ? UNASKED : scan->page[i].state;
    uint8_t busy = positions(scan, ASKED) | positions(scan, SAME) | positions(scan, ANSWERED);
    bool is_first = own_state(node, scan) == UNASKED;
    for (int i; (i = next_position(node, scan, busy)) >= 0;) {
        bool asked = ask(node, scan, (uint8_t)i, is_first);
        scan->page[i] = (struct page){.state = asked ? ASKED : FAILED, .asked_at = node->now};
        busy |= (uint8_t)(asked << i);
    }
    bool enough = gr_need_met(&scan->need, busy | positions(scan, LATE));
    scan->pauses = !enough && scan->disputed && scan->retries < RETRIES_MAX;
    if (!enough && !scan->pauses) {
        answer(node, scan, GR_ERR_READ_QUORUM);
        return;
    }
    struct gr_instant at =
        scan->pauses ? gr_instant_after(node->now, gr_span_ms(RETRY_MS)) : scan->call.deadline;
    for (uint8_t i = 0; i < scan->list.n && !scan->pauses; i++)
        if (scan->page[i].state == ASKED)
            at.ns = GR_MIN(at.ns, late_at(node, scan, i).ns);
    gr_timer_set(&node->timers, &scan->call.timer, at);
}

static bool is_awaited(const struct gr_keys *scan, int position)
{
    return position >= 0 &&
           (scan->page[position].state == ASKED || scan->page[position].state == LATE);
}

static void ask_partition(struct gr_node *node, struct gr_keys *scan)
{
    gr_assert(scan->cursor < GR_CURSOR_END);
    if (positions(scan, ASKED) |
        positions(scan, LATE)) // Their pages must not be taken for the next ones.
        gr_call_rename(node, &scan->call, gr_node_id(node));
    scan->partition = gr_ring_partition(node->ring, (uint16_t)(scan->cursor >> 38));
    scan->list = gr_holder_list(node, scan->partition);
    scan->need = gr_site_need(node->ring, &scan->list,
        gr_holder_read_quorum(node, &scan->list, scan->r), node->config.self);
    memset(scan->page, 0, sizeof scan->page);
    scan->disputed = false;
    scan->call.deadline = gr_instant_after(node->now, node->config.read_timeout);
    ask_more(node, scan);
}

// keys-9. A copy of a page adds nothing to a merge, so it has no entries.
static void merge_if_enough(struct gr_node *node, struct gr_keys *scan)
{
    int own = gr_preference_voted(&scan->list, node->config.self);
    for (uint8_t i = 0; i < scan->list.n && own_state(node, scan) == ANSWERED; i++)
        if (scan->page[i].state == SAME)
            scan->page[i] = (struct page){.state = ANSWERED,
                .is_copy = true,
                .end = scan->page[own].end,
                .skipped = scan->page[own].skipped};
    if (gr_need_met(&scan->need, positions(scan, ANSWERED)))
        merge_pages(node, scan);
    else if (positions(scan, SAME) != 0)
        ask_more(node, scan);
}

void gr_keys_on_page(
    struct gr_node *node, struct gr_call *call, uint16_t member, const struct gr_message *message)
{
    gr_assert(call->kind == GR_CALL_SCAN);
    struct gr_keys *scan = (struct gr_keys *)call;
    int position = gr_preference_position(&scan->list, member);
    if (!is_awaited(scan, position))
        return;
    const struct gr_key_page *keys = &message->page.keys;
    struct page *page = &scan->page[position];
    if (message->status == GR_OK && message->page.is_same) {
        page->state = SAME;
        merge_if_enough(node, scan);
        return;
    }
    gr_cursor partition_end = (gr_cursor)gr_ring_first_slot(node->ring, scan->partition + 1) << 38;
    if (message->status != GR_OK || keys->end <= scan->cursor || keys->end > partition_end) {
        page->state = FAILED;
        ask_more(node, scan);
        return;
    }
    struct gr_entry *entry = gr_arena_array(&call->arena, struct gr_entry, keys->entry_count);
    for (uint32_t i = 0; i < keys->entry_count; i++)
        entry[i] = (struct gr_entry){
            .key = gr_key_copy(&call->arena, &keys->entry[i].key),
            .record = gr_record_copy(&call->arena, &keys->entry[i].record, true),
        };
    *page = (struct page){
        .state = ANSWERED,
        .unverified = message->page.unverified,
        .entry = entry,
        .count = keys->entry_count,
        .fill = gr_context_copy(&call->arena, &keys->fill),
        .end = keys->end,
        .skipped = message->page.has_skipped ? message->page.skipped : (struct gr_skipped){0},
    };
    gr_call_account(node, call);
    merge_if_enough(node, scan);
}

void gr_keys_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer)
{
    gr_assert(call->kind == GR_CALL_SCAN);
    struct gr_keys *scan = (struct gr_keys *)call;
    int position = gr_preference_position(&scan->list, peer);
    if (!is_awaited(scan, position))
        return;
    scan->page[position].state = FAILED;
    ask_more(node, scan);
}

void gr_keys_timer(struct gr_node *node, struct gr_call *call)
{
    gr_assert(call->kind == GR_CALL_SCAN);
    struct gr_keys *scan = (struct gr_keys *)call;
    scan->retries += scan->pauses;
    if (scan->pauses) {
        ask_partition(node, scan);
        return;
    }
    if (gr_instant_reached(node->now, call->deadline)) {
        answer(node, scan, GR_ERR_READ_QUORUM);
        return;
    }
    for (uint8_t i = 0; i < scan->list.n; i++) { // keys-6
        if (scan->page[i].state != ASKED || !gr_instant_reached(node->now, late_at(node, scan, i)))
            continue;
        scan->page[i].state = LATE;
        gr_hedge_spend(node);
        gr_reach_suspect(node, scan->list.voter[i]);
        gr_health_suspect(node, scan->list.voter[i]);
    }
    ask_more(node, scan);
}

void gr_keys_start(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_request *request)
{
    bool valid = (request->r <= node->ring->n || gr_quorum_by_site(request->r)) &&
                 request->cursor < GR_CURSOR_END;
    if (!valid || !gr_node_has_room(node, 0)) {
        gr_asker_refuse(node, asker, valid ? GR_ERR_BUSY : GR_ERR_INVALID);
        return;
    }
    struct gr_keys *scan =
        gr_call_new(node, GR_CALL_SCAN, sizeof *scan, asker, node->config.read_timeout);
    struct gr_listing listing = {.bucket = request->key.bucket, .summarizes = true};
    if (request->value.size <= GR_PATTERN_BYTES_MAX)
        listing.pattern = request->value;
    scan->listing = gr_listing_copy(&scan->call.arena, &listing);
    scan->limit = GR_MIN(GR_MAX(request->limit, 1), LIMIT_MAX);
    scan->r = request->r;
    scan->type = request->scope.type;
    scan->lists_expired = request->lists_expired;
    gr_assert(scan->r > 0); // keys-3
    scan->cursor = request->cursor;
    scan->until = request->until == 0 ? GR_CURSOR_END : request->until;
    scan->enough = gr_instant_after(node->now, gr_span_ms(PATIENCE_MS));
    gr_call_account(node, &scan->call);
    ask_partition(node, scan);
}
