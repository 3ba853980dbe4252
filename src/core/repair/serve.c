// Serving: what a peer's exchange needs of this node (§4.7).
//
// The peer asks, this node shows its clock, its sums, its pages, merges what it is offered, and in
// the end joins the clock that the peer showed. For each exchange it remembers the
// partition, and how far its own range has come, because it sums the leaves that it shows once more
// (exchange-4).
//
//   serve-1  Whatever does not belong to an exchange that is open for that peer is refused: a peer
//       that goes on after this node restarted finds nothing open (exchange-2).
//   serve-2  Pages are read and offers are taken as the throttle of this node admits them, whatever
//       the peer's throttle says. The offers of an exchange keep their order.
//   serve-3  The last page of a range is given only if all of it adds up to the leaves of the tree.
//   serve-4  Where a peer gives, no other begins: what it gives the others need not give as well.
//       What this node is to hold is given by its source (transfer-1), and by nobody else before.
//   serve-5  Nor does one begin before the sweep has stripped what the last one gave: until then
//       every key differs from the peer's. What is damaged waits for neither.
//
// Source: §4.7; exchange.c. Owns: a range per exchange, and the keys that wait for serve-2. Limits:
// the exchanges per peer of flow-3. One more replaces the one that has been silent longest.
#include "core/repair/repair.h"

enum { LIMIT_MAX = 10000, LATE_MAX = 64 };

static void on_page(
    struct gr_node *node, struct gr_range *range, const struct gr_event *event, enum gr_err err);

// The most recently active exchanges are at the end of the list.
struct gr_served *gr_serve_find(const struct gr_node *node, uint16_t peer, uint64_t id)
{
    for (struct gr_list_node *link = node->repair->partner[peer]->served.last; link != NULL;
        link = link->before)
        if (GR_CONTAINER(link, struct gr_served, of_peer)->id == id)
            return GR_CONTAINER(link, struct gr_served, of_peer);
    return NULL;
}

static struct gr_served *open_served(
    struct gr_node *node, uint16_t peer, uint64_t id, uint32_t partition)
{
    struct gr_served *served = gr_hook_memory(NULL, sizeof *served);
    *served = (struct gr_served){.work = gr_flow_work(node, partition),
        .peer = peer,
        .heard = node->now,
        .id = id,
        .partition = partition,
        .damages = node->partition[partition].damages};
    gr_list_append(&node->repair->partner[peer]->served, &served->of_peer);
    gr_list_append(&node->repair->partition[partition].served, &served->of_partition);
    return served;
}

static void close_served(struct gr_node *node, struct gr_served *served)
{
    struct gr_repair *repair = node->repair;
    gr_range_close(node, &served->range);
    gr_watch_close(node, &served->watch, served->partition);
    gr_page_changes_forget(node, served->id);
    for (struct gr_list_node *link; (link = gr_list_take(&served->offers)) != NULL;)
        gr_keyop_free(node, GR_CONTAINER(link, struct gr_keyop, link));
    if (served->waiting.in)
        gr_list_remove(&repair->waiting, &served->waiting);
    gr_list_remove(&repair->partner[served->peer]->served, &served->of_peer);
    gr_list_remove(&repair->partition[served->partition].served, &served->of_partition);
    gr_hook_memory(served, 0);
}

// flow-3. Closes the exchanges that the peer must have ended before it could begin another.
static void close_ended(struct gr_node *node, uint16_t peer, uint32_t partition)
{
    struct gr_list *list = &node->repair->partner[peer]->served;
    for (struct gr_list_node *link = list->first, *after; link != NULL; link = after) {
        struct gr_served *served = GR_CONTAINER(link, struct gr_served, of_peer);
        after = link->after;
        if (list->count >= GR_PEER_EXCHANGES_MAX || served->partition == partition)
            close_served(node, served);
    }
}

// The store is as it was when the exchange began: its clock did not begin anew (damage.c).
static bool goes_on(const struct gr_node *node, const struct gr_served *served)
{
    return gr_holder_ready(node, served->partition) &&
           node->partition[served->partition].damages == served->damages;
}

static void answer(struct gr_node *node, uint16_t peer, const struct gr_message *asked,
    enum gr_message_type type, enum gr_err status)
{
    gr_assert(status != GR_OK || type == GR_MSG_JOINED); // all others have something to show
    struct gr_message message = {.type = type, .id = asked->id, .status = status};
    if (type == GR_MSG_OFFERED)
        message.offered.offer.index = gr_message_offer(asked)->index;
    else if (type == GR_MSG_PARTED)
        message.parted.offer.index = gr_message_offer(asked)->index;
    (void)gr_node_send(node, peer, &message);
}

static enum gr_message_type answer_of(enum gr_message_type type)
{
    return type == GR_MSG_BRANCH  ? GR_MSG_LEAVES
           : type == GR_MSG_RANGE ? GR_MSG_PAGE
           : type == GR_MSG_OFFER ? GR_MSG_OFFERED
           : type == GR_MSG_PART  ? GR_MSG_PARTED
                                  : GR_MSG_JOINED;
}

bool gr_serve_gives(const struct gr_node *node, uint16_t peer, uint32_t partition)
{
    gr_assert(partition < node->ring->partitions);
    if (node->partition[partition].damage != NULL)
        return false;
    for (struct gr_list_node *link = node->repair->partition[partition].served.first; link != NULL;
        link = link->after) {
        const struct gr_served *served = GR_CONTAINER(link, struct gr_served, of_partition);
        bool silent = node->now.ns - served->heard.ns > node->config.write_timeout.ns;
        if (served->peer != peer && served->differs && !silent)
            return true;
    }
    return false;
}

// serve-4, serve-5.
static bool is_occupied(const struct gr_node *node, uint16_t peer, uint32_t partition)
{
    const struct gr_exchange *x = gr_exchange_of(node, partition);
    if (node->partition[partition].damage != NULL)
        return false;
    bool own = x != NULL && x->state > GR_EXCHANGE_BEGIN && x->peer != peer;
    return own || gr_leftover_strips(node, partition) || gr_serve_gives(node, peer, partition) ||
           gr_source_is_anothers(node, partition, peer);
}

// Why no exchange of that partition can be served, or GR_OK.
static enum gr_err refusal(const struct gr_node *node, uint16_t peer, uint32_t partition)
{
    gr_assert(peer < node->ring->member_count);
    if (partition >= node->ring->partitions)
        return GR_ERR_INVALID;
    if (!gr_holder_has(node, partition))
        return GR_ERR_NOT_OWNER;
    if (!gr_holder_ready(node, partition))
        return GR_ERR_LOADING;
    const struct gr_member *member = node->ring->member;
    const struct gr_exchange *own = gr_exchange_of(node, partition);
    if (own != NULL && own->peer == peer && member[node->config.self].id < member[peer].id)
        return GR_ERR_BUSY; // both began the same: one is enough
    if (is_occupied(node, peer, partition))
        return GR_ERR_BUSY;
    return node->store;
}

static void begin(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    uint32_t partition = message->begin.partition;
    close_ended(node, peer, partition);
    enum gr_err err = refusal(node, peer, partition);
    if (err == GR_ERR_BUSY && node->partition[partition].strippable && !node->low_space)
        gr_leftover_soon(node, &node->partition[partition]); // serve-5
    if (err != GR_OK) {
        answer(node, peer, message, GR_MSG_BEGUN, err);
        return;
    }
    struct gr_served *served = open_served(node, peer, message->id, partition);
    served->past = gr_past_of(
        message->begin.history, message->begin.pruning, node->partition[partition].ownership);
    gr_watch_open(node, &served->watch, partition, message->id, &node->repair->trim_timer);
    struct gr_partition *p = &node->partition[partition];
    p->doubtful |= message->begin.history.doubtful;
    uint32_t width = gr_merkle_leaves(node->ring) / GR_MERKLE_BRANCHES;
    struct gr_sum branch[GR_MERKLE_BRANCHES];
    for (uint32_t i = 0; i < GR_MERKLE_BRANCHES; i++)
        branch[i] = gr_merkle_sum(p->leaf, i * width, (i + 1) * width);
    uint64_t done = gr_horizon_shut(node, message->begin.pruning.view, message->begin.pruning.done);
    struct gr_message begun = {.type = GR_MSG_BEGUN,
        .id = message->id,
        .begun = {.history = {.doubtful = p->doubtful,
                      .lacking = gr_damage_lacks(node, partition),
                      .passed = p->passed},
            .pruning = {.view = node->horizon.view, .done = done},
            .partition = partition,
            .clock = &p->clock,
            .sum_list = branch,
            .sum_count = GR_MERKLE_BRANCHES}};
    (void)gr_node_send(node, peer, &begun);
}

static void show_leaves(
    struct gr_node *node, struct gr_served *served, const struct gr_message *message)
{
    uint16_t peer = served->peer;
    gr_assert(served->watch.link.in);
    if (is_occupied(node, peer, served->partition)) { // both had begun, the other was quicker
        answer(node, peer, message, GR_MSG_LEAVES, GR_ERR_BUSY);
        close_served(node, served);
        return;
    }
    served->differs = true;
    uint32_t width = gr_merkle_leaves(node->ring) / GR_MERKLE_BRANCHES, count = 0;
    struct gr_sum sum[GR_MERKLE_LEAVES_MAX];
    for (uint32_t leaf = 0; leaf < gr_merkle_leaves(node->ring); leaf++)
        if (message->branch.branches >> (leaf / width) & 1)
            sum[count++] = served->watch.leaf[leaf];
    struct gr_message leaves = {
        .type = GR_MSG_LEAVES, .id = message->id, .leaves = {.sum_list = sum, .sum_count = count}};
    (void)gr_node_send(node, peer, &leaves);
}

// The leaf that begins at a cursor (or the number of leaves, at the end); -1 if none does.
static int leaf_at(const struct gr_node *node, uint32_t partition, gr_cursor cursor)
{
    uint32_t leaves = gr_merkle_leaves(node->ring);
    if (cursor == gr_merkle_first(node->ring, partition, leaves))
        return (int)leaves;
    if (cursor < gr_merkle_first(node->ring, partition, 0) ||
        cursor > gr_merkle_first(node->ring, partition, leaves))
        return -1;
    uint32_t leaf = gr_merkle_leaf(node->ring, partition, cursor);
    return cursor == gr_merkle_first(node->ring, partition, leaf) ? (int)leaf : -1;
}

// serve-2.
static void enqueue(struct gr_node *node, struct gr_served *served)
{
    if (served->waiting.in)
        return;
    gr_list_append(&node->repair->waiting, &served->waiting);
    gr_timer_set(&node->timers, &node->repair->serve_timer, node->now);
}

static void ask(struct gr_node *node, struct gr_served *served, const struct gr_message *message)
{
    gr_assert(served->range.frontier == message->range.cursor);
    served->page_from = message->range.cursor;
    served->range.whole = message->range.with_values;
    served->page_limit = message->range.limit;
    enqueue(node, served);
}

// The next page of the range that is being walked, or the first of a new one.
static void range(struct gr_node *node, struct gr_served *served, const struct gr_message *message)
{
    uint16_t peer = served->peer;
    gr_assert(served->id == message->id); // serve-1
    struct gr_range *at = &served->range;
    bool goes_on = at->link.in && at->frontier == message->range.cursor &&
                   at->end == message->range.end && at->frontier > at->first;
    bool valid = at->page == NULL && served->page_limit == 0 && message->range.limit > 0 &&
                 message->range.limit <= LIMIT_MAX;
    if (valid && !goes_on) {
        int from = leaf_at(node, served->partition, message->range.cursor);
        int to = leaf_at(node, served->partition, message->range.end);
        valid = from >= 0 && to > from;
        gr_range_close(node, at);
        if (valid) {
            gr_range_open(node, at, on_page, served->partition, message->range.cursor,
                message->range.end, false);
            served->watch.compared = message->range.cursor;
        }
    }
    if (valid)
        ask(node, served, message);
    else
        answer(node, peer, message, GR_MSG_PAGE, GR_ERR_INVALID);
}

// The page, and behind it each key of its range that was written since this node's clock was shown,
// without a record: the peer must offer it whatever it holds (exchange-1).
static uint32_t with_written(struct gr_node *node, const struct gr_served *served, gr_cursor from,
    const struct gr_event *event, const struct gr_entry **ret)
{
    gr_assert(from < served->range.frontier);
    gr_assert(served->watch.link.in || !GR_RULE(node, JOIN_ACROSS_RESTART)); // exchange-1
    const struct gr_watch *watch = &served->watch;
    struct gr_entry *entry =
        gr_arena_array(&node->scratch, struct gr_entry, event->entry_count + watch->count);
    uint32_t count = event->entry_count;
    for (uint32_t i = 0; i < count; i++)
        entry[i] = event->entry[i];
    for (uint32_t i = 0; i < watch->count; i++) {
        const struct gr_key *key = &watch->note[i].key;
        gr_cursor cursor = gr_cursor_of(key->slot, key->hash);
        if (cursor >= from && cursor < served->range.frontier)
            entry[count++] = (struct gr_entry){.key = *key};
    }
    *ret = entry;
    return count;
}

static void on_page(
    struct gr_node *node, struct gr_range *at, const struct gr_event *event, enum gr_err err)
{
    struct gr_served *served = GR_CONTAINER(at, struct gr_served, range);
    uint16_t peer = served->peer;
    uint32_t partition = served->partition;
    gr_assert(at->partition == partition);
    if (err == GR_ERR_CORRUPT)
        gr_damage_partition(node, partition, GR_DAMAGE_PARTITION_UNREADABLE);
    bool whole = err == GR_OK && at->frontier == at->end;
    if (whole && goes_on(node, served)) {
        uint32_t from = (uint32_t)leaf_at(node, partition, at->first);
        uint32_t to = (uint32_t)leaf_at(node, partition, at->end);
        gr_assert(from < to);
        struct gr_sum sum = gr_merkle_sum(node->partition[partition].leaf, from, to);
        if (!gr_damage_agrees(node, at->sum, sum))
            gr_damage_unsummed(node, partition, GR_DAMAGE_EXCHANGE_CHECKSUM);
    }
    if (err == GR_OK && !goes_on(node, served))
        err = GR_ERR_CORRUPT;
    if (err == GR_OK && served->watch.overflow)
        err = GR_ERR_BUSY;
    struct gr_message reply = {
        .type = GR_MSG_PAGE, .id = served->id, .status = err, .page.keys.end = at->frontier};
    if (err == GR_OK)
        reply.page.keys.entry_count =
            with_written(node, served, served->page_from, event, &reply.page.keys.entry);
    if (whole || err != GR_OK)
        gr_range_close(node, at);
    (void)gr_flow_pay(node, served->work, &reply);
    (void)gr_node_send(node, peer, &reply);
}

// Why an exchange that is open cannot go on, or GR_OK.
static enum gr_err trouble(const struct gr_node *node, const struct gr_served *served)
{
    bool goes = goes_on(node, served) || !GR_RULE(node, JOIN_ACROSS_RESTART);
    return node->store != GR_OK ? node->store : goes ? GR_OK : GR_ERR_CORRUPT;
}

static void take_offer(struct gr_node *node, struct gr_served *served)
{
    struct gr_keyop *op = GR_CONTAINER(gr_list_take(&served->offers), struct gr_keyop, link);
    gr_assert(op->kind == GR_KEYOP_OFFER && op->peer == served->peer);
    const struct gr_message asked = {.type = GR_MSG_OFFER,
        .id = op->peer_call,
        .key = op->key,
        .offer = {.record = op->incoming, .index = op->index}};
    enum gr_message_type type = op->step == GR_STEP_NONE ? GR_MSG_OFFERED : GR_MSG_PARTED;
    (void)gr_flow_pay(node, served->work, &asked);
    enum gr_err err = trouble(node, served);
    if (err == GR_OK) {
        gr_assert(node->memory >= op->arena.bytes);
        node->memory -= op->arena.bytes; // until it is submitted
        err = gr_page_changes_submit(node, op);
    } else {
        gr_keyop_free(node, op);
    }
    if (err != GR_OK)
        answer(node, served->peer, &asked, type, err);
}

// serve-2. The exchanges take turns, so that none of them times out behind another.
void gr_serve_timer(struct gr_node *node)
{
    struct gr_repair *repair = node->repair;
    for (struct gr_list_node *link = repair->waiting.first, *after; link != NULL; link = after) {
        struct gr_served *served = GR_CONTAINER(link, struct gr_served, waiting);
        after = link->after;
        if (!gr_work_begin(node, served->work, &repair->serve_timer))
            continue;
        if (served->page_limit > 0)
            gr_range_ask(node, &served->range, served->page_limit);
        else
            take_offer(node, served);
        served->page_limit = 0;
        gr_list_remove(&repair->waiting, link);
        if (served->offers.count > 0)
            enqueue(node, served);
    }
}

// The merged page, or only how it differs from the offered one. Each element of a change has a context.
static struct gr_record outcome_of(
    struct gr_node *node, const struct gr_keyop *op, const struct gr_record *state)
{
    struct gr_record page = gr_pages_page(&node->scratch, state, op->page);
    struct gr_record change = gr_pages_change(&node->scratch, &op->incoming, state, op->page);
    return 2 * gr_record_elements(&change) <= gr_record_elements(&page) ? change : page;
}

static void send_outcome(
    struct gr_node *node, const struct gr_keyop *op, struct gr_message *outcome)
{
    const struct gr_served *served = gr_serve_find(node, op->peer, op->peer_call);
    if (served != NULL)
        (void)gr_flow_pay(node, served->work, outcome);
    (void)gr_node_send(node, op->peer, outcome);
}

// Answers a PART (offer_pages.c). `state` is what the keyop has read, or the outcome of its merge.
static void answer_part(struct gr_node *node, const struct gr_keyop *op, enum gr_err status,
    const struct gr_record *state)
{
    struct gr_message reply = {.type = GR_MSG_PARTED,
        .id = op->peer_call,
        .key = op->key,
        .status = status,
        .parted = {.offer = {.index = op->index, .verified = op->verified},
            .number = op->kind == GR_KEYOP_SHOW ? GR_PART_TABLE : op->page}};
    if (status == GR_OK && reply.parted.number == GR_PART_TABLE) {
        reply.parted.offer.record = gr_pages_head(&node->scratch, state);
        reply.parted.page_digests = op->pages->digest;
    } else if (status == GR_OK && reply.parted.number < GR_PAGES) {
        struct gr_record page = outcome_of(node, op, state);
        reply.parted.offer.record = gr_record_spare(&node->scratch, &page, &op->incoming);
    } else if (status == GR_OK) { // offer_pages-3
        if (gr_absence_say(node, op->peer, &reply))
            return;
        reply.status = GR_ERR_BUSY;
    }
    send_outcome(node, op, &reply);
}

// The outcome of an OFFER, bare where the offer had the value; or why there is none.
static void tell_outcome(struct gr_node *node, const struct gr_keyop *op, enum gr_err status,
    const struct gr_record *merged)
{
    gr_assert(op->kind == GR_KEYOP_OFFER);
    // The peer does not know of corruption that was found meanwhile, and would trust this state (absence-1).
    const struct gr_served *served = gr_serve_find(node, op->peer, op->peer_call);
    if (status == GR_OK && served != NULL)
        status = trouble(node, served);
    if (op->step != GR_STEP_NONE) {
        answer_part(node, op, status, merged);
        return;
    }
    struct gr_message taken = {.type = GR_MSG_OFFERED,
        .id = op->peer_call,
        .status = status,
        .offered = {
            .offer = {.index = op->index, .verified = op->verified}, .partition = op->partition}};
    if (status == GR_OK)
        taken.offered.offer.record = gr_record_spare(&node->scratch, merged, &op->incoming);
    send_outcome(node, op, &taken);
}

static void on_merged(struct gr_node *node, struct gr_keyop *op, const struct gr_record *merged)
{
    tell_outcome(node, op, GR_OK, merged);
}

static void on_stored(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    (void)durable;
    if (err != GR_OK)
        tell_outcome(node, op, err, NULL);
}

// The page is dropped if its exchange has ended.
static bool keeps_page(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *filled, const struct gr_record *merged)
{
    return gr_serve_find(node, op->peer, op->peer_call) == NULL ||
           gr_page_changes_keep(node, op, filled, merged);
}

static const struct gr_keyop_to to_peer = {
    .shown = answer_part, .keeps = keeps_page, .written = on_merged, .stored = on_stored};

static void take(struct gr_node *node, struct gr_served *served, const struct gr_message *message)
{
    uint16_t peer = served->peer;
    gr_assert(served->id == message->id); // serve-1
    const struct gr_offer *offer = gr_message_offer(message);
    if (gr_ring_partition(node->ring, message->key.slot) != served->partition ||
        !gr_record_is_sound(&offer->record)) {
        answer(node, peer, message, answer_of(message->type), GR_ERR_INVALID);
        return;
    }
    if (message->type == GR_MSG_PART && message->part.number == GR_PART_WHOLE) {
        gr_whole_state_serve(node, peer, message);
        return;
    }
    bool reads = message->type == GR_MSG_PART && message->part.number == GR_PART_TABLE;
    struct gr_keyop *op = gr_keyop_new(node, reads ? GR_KEYOP_SHOW : GR_KEYOP_OFFER, &message->key,
        gr_record_value_bytes(&offer->record));
    if (op == NULL) {
        answer(node, peer, message, answer_of(message->type), GR_ERR_BUSY);
        return;
    }
    op->to = &to_peer;
    op->peer = peer;
    op->peer_call = message->id;
    op->index = offer->index;
    op->wants_pages = reads;
    if (reads) {
        gr_page_changes_begin(node, served->id, offer->index);
        if (gr_replica_submit(node, op) != GR_OK)
            gr_unreachable("a reader does not wait in the queue");
        return;
    }
    if (message->type == GR_MSG_PART)
        gr_keyop_limit_to(op, message->part.number, served->damages);
    op->unverified = !offer->verified;
    op->incoming = gr_record_copy(&op->arena, &offer->record, false);
    node->stats.keys_taken += op->step != GR_STEP_ONE_PAGE;
    node->memory += op->arena.bytes;
    gr_list_append(&served->offers, &op->link);
    enqueue(node, served);
}

static bool is_named(const struct gr_key_page *page, const struct gr_key *key)
{
    for (uint32_t i = page->entry_count; i > 0; i--)
        if (gr_key_equal(&page->entry[i - 1].key, key))
            return true;
    return false;
}

// exchange-6: names keys that the peer must offer before it asks again. False: there are
// none.
static bool names_late(
    struct gr_node *node, struct gr_served *served, const struct gr_message *message)
{
    uint16_t peer = served->peer;
    gr_assert(served->watch.link.in || !GR_RULE(node, JOIN_ACROSS_RESTART)); // exchange-1
    struct gr_entry *entry = gr_arena_array(&node->scratch, struct gr_entry, LATE_MAX);
    struct gr_key_page page = {.entry = entry};
    const struct gr_key *key = NULL;
    while (page.entry_count < LATE_MAX &&
           (key = gr_watch_late(node, &served->watch, message->join.clock)) != NULL)
        if (!is_named(&page, key))
            entry[page.entry_count++] = (struct gr_entry){.key = *key};
    if (page.entry_count > 0)
        (void)gr_node_send(node, peer,
            &(struct gr_message){.type = GR_MSG_PAGE, .id = message->id, .page.keys = page});
    return page.entry_count > 0;
}

static void join(struct gr_node *node, struct gr_served *served, const struct gr_message *message)
{
    gr_assert(message->type == GR_MSG_JOIN);
    uint16_t peer = served->peer;
    gr_assert(served->id == message->id); // serve-1
    bool valid = message->join.partition == served->partition;
    enum gr_err err = !valid ? GR_ERR_INVALID : served->watch.overflow ? GR_ERR_BUSY : GR_OK;
    if (err == GR_OK && names_late(node, served, message))
        return;
    if (err == GR_OK) {
        gr_exchange_learn(node, served->partition, peer, message->join.clock, &served->past);
    }
    close_served(node, served);
    answer(node, peer, message, GR_MSG_JOINED, err);
}

// The canary: an exchange that this run knows nothing of goes on where it is.
static struct gr_served *take_up(
    struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    gr_assert(!GR_RULE(node, JOIN_ACROSS_RESTART)); // serve-1
    if (message->type == GR_MSG_OFFER)
        return open_served(
            node, peer, message->id, gr_ring_partition(node->ring, message->key.slot));
    return message->type == GR_MSG_JOIN
               ? open_served(node, peer, message->id, message->join.partition)
               : NULL;
}

void gr_serve_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    gr_assert(peer < node->member_capacity && peer != node->config.self);
    struct gr_served *served = gr_serve_find(node, peer, message->id);
    if (message->type == GR_MSG_BEGIN || message->type == GR_MSG_END) {
        if (served != NULL)
            close_served(node, served);
        if (message->type == GR_MSG_BEGIN)
            begin(node, peer, message);
        return;
    }
    if (served == NULL && !GR_RULE(node, JOIN_ACROSS_RESTART))
        served = take_up(node, peer, message);
    enum gr_err err = served != NULL ? trouble(node, served) : GR_ERR_TIMEOUT;
    if (err != GR_OK) { // serve-1
        answer(node, peer, message, answer_of(message->type), err);
        return;
    }
    served->heard = node->now;
    gr_list_remove(&node->repair->partner[peer]->served, &served->of_peer);
    gr_list_append(&node->repair->partner[peer]->served, &served->of_peer);
    if (message->type == GR_MSG_BRANCH)
        show_leaves(node, served, message);
    else if (message->type == GR_MSG_RANGE)
        range(node, served, message);
    else if (message->type == GR_MSG_OFFER || message->type == GR_MSG_PART)
        take(node, served, message);
    else
        join(node, served, message);
}

void gr_serve_close_all(struct gr_node *node, uint16_t peer)
{
    const struct gr_list *list = &node->repair->partner[peer]->served;
    while (list->first != NULL)
        close_served(node, GR_CONTAINER(list->first, struct gr_served, of_peer));
}
