// Serving: what a peer's exchange needs of this node (§4.7).
//
// The peer asks, this node shows its clock, its sums, its pages, merges what it is offered, and in
// the end joins the clock that the peer showed. It remembers one exchange per peer: which
// partition, and how far its own range has come, because it sums the leaves that it shows once more
// (exchange-4).
//
//   serve-1  Whatever does not belong to the exchange that is open for that peer is refused: a peer
//       that goes on after this node restarted finds nothing open (exchange-2).
//   serve-2  What is offered is taken as the throttle of this node admits it (throttle-7), in the
//       order in which it came.
//   serve-3  The last page of a range is given only if all of it adds up to the leaves of the tree.
//   serve-4  Where a peer gives, no other begins: what it gives the others need not give as well.
//       What this node is to hold is given by its source (transfer-1), and by nobody else before.
//   serve-5  Nor does one begin before the sweep has stripped what the last one gave: until then
//       every key differs from the peer's. What is damaged waits for neither.
//
// Source: §4.7; exchange.c. Owns: a range per peer, and the keys that wait for serve-2. Bounds: one
// exchange per peer, keys as many as keyops may be.
#include "core/repair/repair.h"

enum { LIMIT_MAX = 10000, LATE_MAX = 64 };

static void on_page(
    struct gr_node *node, struct gr_range *range, const struct gr_event *event, enum gr_err err);

// What a peer offered in an exchange that is over.
static void forget_offers(struct gr_node *node, const struct gr_served *served)
{
    struct gr_list *offers = &node->repair->offers;
    for (struct gr_list_node *link = offers->first, *after; link != NULL; link = after) {
        struct gr_keyop *op = GR_CONTAINER(link, struct gr_keyop, link);
        gr_assert(op->kind == GR_KEYOP_OFFER && op->peer < node->member_capacity);
        after = link->after;
        if (served != node->repair->served[op->peer])
            continue;
        gr_list_remove(offers, link);
        gr_keyop_free(node, op);
    }
}

static void close_served(struct gr_node *node, struct gr_served *served)
{
    gr_range_close(node, &served->range);
    gr_watch_close(node, &served->watch, served->partition);
    forget_offers(node, served);
    gr_assert(!served->range.link.in && !served->watch.link.in);
    served->open = false;
}

// The store is as it was when the exchange began: its clock did not begin anew (damage.c).
static bool goes_on(const struct gr_node *node, const struct gr_served *served)
{
    gr_assert(served->open);
    return gr_holder_ready(node, served->partition) &&
           node->partition[served->partition].damages == served->damages;
}

static void answer(struct gr_node *node, uint16_t peer, const struct gr_message *asked,
    enum gr_message_type type, enum gr_err status)
{
    gr_assert(status != GR_OK || type == GR_MSG_JOINED); // all others have something to show
    struct gr_message message = {
        .type = type, .id = asked->id, .status = status, .index = asked->index};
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
    for (uint16_t m = 0; m < node->ring->member_count; m++) {
        const struct gr_served *served = node->repair->served[m];
        bool silent = node->now.ns - served->heard.ns > node->config.write_timeout.ns;
        if (m != peer && served->open && served->differs && !silent &&
            served->partition == partition)
            return true;
    }
    return false;
}

// serve-4, serve-5.
static bool is_occupied(const struct gr_node *node, uint16_t peer, uint32_t partition)
{
    const struct gr_exchange *x = &node->repair->exchange;
    if (node->partition[partition].damage != NULL)
        return false;
    bool own = x->state > GR_EXCHANGE_BEGIN && x->partition == partition && x->peer != peer;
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
    if (gr_exchange_is_with(node, peer, partition) &&
        member[node->config.self].id < member[peer].id)
        return GR_ERR_BUSY; // both began the same: one is enough
    if (is_occupied(node, peer, partition))
        return GR_ERR_BUSY;
    return node->store;
}

static void begin(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    struct gr_served *served = node->repair->served[peer];
    enum gr_err err = refusal(node, peer, message->partition);
    close_served(node, served);
    if (err != GR_OK) {
        answer(node, peer, message, GR_MSG_BEGUN, err);
        return;
    }
    *served = (struct gr_served){.open = true,
        .past = gr_past_of(message, node->partition[message->partition].ownership),
        .id = message->id,
        .partition = message->partition,
        .damages = node->partition[message->partition].damages};
    gr_watch_open(node, &served->watch, message->partition, message->id);
    struct gr_partition *p = &node->partition[message->partition];
    p->doubtful |= message->doubtful;
    uint32_t width = gr_merkle_leaves(node->ring) / GR_MERKLE_BRANCHES;
    struct gr_sum branch[GR_MERKLE_BRANCHES];
    for (uint32_t i = 0; i < GR_MERKLE_BRANCHES; i++)
        branch[i] = gr_merkle_sum(p->leaf, i * width, (i + 1) * width);
    uint64_t done = gr_horizon_shut(node, message->view, message->done);
    struct gr_message begun = {
        .type = GR_MSG_BEGUN,
        .partition = message->partition,
        .id = message->id,
        .doubtful = p->doubtful,
        .lacking = gr_damage_lacks(node, message->partition),
        .passed = p->passed,
        .view = node->horizon.view,
        .done = done,
        .clock_list = &p->clock,
        .clock_count = 1,
        .sum_list = branch,
        .sum_count = GR_MERKLE_BRANCHES,
    };
    (void)gr_node_send(node, peer, &begun);
}

static void show_leaves(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    struct gr_served *served = node->repair->served[peer];
    gr_assert(served->watch.link.in);
    if (is_occupied(node, peer, served->partition)) { // both had begun, the other was quicker
        answer(node, peer, message, GR_MSG_LEAVES, GR_ERR_BUSY);
        close_served(node, served);
        return;
    }
    served->differs = true;
    bool late = !GR_RULE(node, LATE_COMPARE);
    const struct gr_sum *leaf_of =
        late ? node->partition[served->partition].leaf : served->watch.leaf;
    uint32_t width = gr_merkle_leaves(node->ring) / GR_MERKLE_BRANCHES, count = 0;
    struct gr_sum sum[GR_MERKLE_LEAVES_MAX];
    for (uint32_t leaf = 0; leaf < gr_merkle_leaves(node->ring); leaf++)
        if (message->branches >> (leaf / width) & 1)
            sum[count++] = leaf_of[leaf];
    struct gr_message leaves = {
        .type = GR_MSG_LEAVES,
        .id = message->id,
        .sum_list = sum,
        .sum_count = count,
    };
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

static void ask(struct gr_node *node, struct gr_served *served, const struct gr_message *message)
{
    gr_assert(served->range.frontier == message->cursor);
    served->page_from = message->cursor;
    served->range.whole = message->whole;
    gr_range_ask(node, &served->range, message->limit);
}

// The next page of the range that is being walked, or the first of a new one.
static void range(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    struct gr_served *served = node->repair->served[peer];
    gr_assert(served->open && served->id == message->id); // serve-1
    struct gr_range *at = &served->range;
    bool goes_on = at->link.in && at->frontier == message->cursor &&
                   at->end == message->cursor_end && at->frontier > at->first;
    bool valid = at->page == NULL && message->limit > 0 && message->limit <= LIMIT_MAX;
    if (valid && !goes_on) {
        int from = leaf_at(node, served->partition, message->cursor);
        int to = leaf_at(node, served->partition, message->cursor_end);
        valid = from >= 0 && to > from;
        gr_range_close(node, at);
        if (valid)
            gr_range_open(
                node, at, on_page, served->partition, message->cursor, message->cursor_end, false);
        at->peer = peer;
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
    uint16_t peer = at->peer;
    struct gr_served *served = node->repair->served[peer];
    uint32_t partition = served->partition;
    gr_assert(at->partition == partition);
    gr_assert(at == &served->range);
    gr_assert(served->open);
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
    struct gr_message page = {
        .type = GR_MSG_PAGE,
        .id = served->id,
        .status = err,
        .context = err == GR_OK ? event->context : GR_CONTEXT_NOTHING,
        .cursor = at->frontier,
    };
    if (err == GR_OK)
        page.entry_count = with_written(node, served, served->page_from, event, &page.entry);
    if (whole || err != GR_OK)
        gr_range_close(node, at);
    (void)gr_node_send(node, peer, &page);
}

// Why an exchange that is open cannot go on, or GR_OK.
static enum gr_err trouble(const struct gr_node *node, const struct gr_served *served)
{
    bool goes = goes_on(node, served) || !GR_RULE(node, JOIN_ACROSS_RESTART);
    return node->store != GR_OK ? node->store : goes ? GR_OK : GR_ERR_CORRUPT;
}

// serve-2.
static void take_offers(struct gr_node *node)
{
    struct gr_repair *repair = node->repair;
    while (repair->offers.first != NULL) {
        if (!gr_work_begin(node, GR_WORK_REPAIR, &repair->offers_timer))
            return;
        struct gr_keyop *op = GR_CONTAINER(repair->offers.first, struct gr_keyop, link);
        gr_assert(op->kind == GR_KEYOP_OFFER && op->peer < node->member_capacity);
        gr_list_remove(&repair->offers, &op->link);
        const struct gr_message asked = {.id = op->peer_call, .index = op->index};
        uint16_t peer = op->peer;
        enum gr_message_type type = op->step == GR_STEP_NONE ? GR_MSG_OFFERED : GR_MSG_PARTED;
        enum gr_err err = trouble(node, repair->served[peer]);
        if (err == GR_OK) {
            gr_assert(node->memory >= op->arena.bytes);
            node->memory -= op->arena.bytes; // until it is submitted
            gr_work_pay(node, GR_WORK_REPAIR, gr_record_value_bytes(&op->incoming), 0);
            err = gr_replica_submit(node, op);
        } else {
            gr_keyop_free(node, op);
        }
        if (err != GR_OK)
            answer(node, peer, &asked, type, err);
    }
}

void gr_serve_timer(struct gr_node *node)
{
    take_offers(node);
}

// The merged page, or only how it differs from the offered one. Each element of a change has a context.
static struct gr_record outcome_of(
    struct gr_node *node, const struct gr_keyop *op, const struct gr_record *state)
{
    struct gr_record page = gr_pages_page(&node->scratch, state, op->page);
    struct gr_record change =
        gr_pages_change(&node->scratch, &op->incoming, state, op->page, node->config.canary);
    return 2 * gr_record_elements(&change) <= gr_record_elements(&page) ? change : page;
}

// Answers a PART (offer_pages.c). `state` is what the keyop has read, or the outcome of its merge.
static void answer_part(struct gr_node *node, const struct gr_keyop *op, enum gr_err status,
    const struct gr_record *state)
{
    struct gr_message reply = {.type = GR_MSG_PARTED,
        .id = op->peer_call,
        .key = op->key,
        .index = op->index,
        .part = op->kind == GR_KEYOP_SHOW ? GR_PART_TABLE : op->page,
        .status = status,
        .verified = op->verified};
    if (status == GR_OK && reply.part == GR_PART_TABLE) {
        reply.record = gr_pages_head(&node->scratch, state);
        reply.hash_list = op->pages->digest;
        reply.hash_count = GR_PAGES;
    } else if (status == GR_OK && reply.part < GR_PAGES) {
        struct gr_record page = outcome_of(node, op, state);
        reply.record = gr_record_spare(&node->scratch, &page, &op->incoming);
    } else if (status == GR_OK) { // offer_pages-3
        if (gr_absence_say(node, op->peer, &reply))
            return;
        reply.status = GR_ERR_BUSY;
    }
    (void)gr_node_send(node, op->peer, &reply);
}

// The outcome of an OFFER, bare where the offer had the value; or why there is none.
static void tell_outcome(struct gr_node *node, const struct gr_keyop *op, enum gr_err status,
    const struct gr_record *merged)
{
    gr_assert(op->kind == GR_KEYOP_OFFER);
    // The peer does not know of corruption that was found meanwhile, and would trust this state (absence-1).
    const struct gr_served *served = node->repair->served[op->peer];
    if (status == GR_OK && served->open && served->id == op->peer_call)
        status = trouble(node, served);
    if (op->step != GR_STEP_NONE) {
        answer_part(node, op, status, merged);
        return;
    }
    struct gr_message taken = {
        .type = GR_MSG_OFFERED,
        .id = op->peer_call,
        .index = op->index,
        .status = status,
        .verified = op->verified,
        .partition = op->partition,
    };
    if (status == GR_OK)
        taken.record = gr_record_spare(&node->scratch, merged, &op->incoming);
    (void)gr_node_send(node, op->peer, &taken);
}

static void on_merged(
    struct gr_node *node, const struct gr_keyop *op, const struct gr_record *merged)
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

static const struct gr_keyop_to to_peer = {
    .shown = answer_part, .written = on_merged, .stored = on_stored};

static void take(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    const struct gr_served *served = node->repair->served[peer];
    gr_assert(served->open && served->id == message->id); // serve-1
    if (gr_ring_partition(node->ring, message->key.slot) != served->partition ||
        !gr_record_is_sound(&message->record)) {
        answer(node, peer, message, answer_of(message->type), GR_ERR_INVALID);
        return;
    }
    bool reads = message->type == GR_MSG_PART && message->part == GR_PART_TABLE;
    struct gr_keyop *op = gr_keyop_new(node, reads ? GR_KEYOP_SHOW : GR_KEYOP_OFFER, &message->key,
        gr_record_value_bytes(&message->record));
    if (op == NULL) {
        answer(node, peer, message, answer_of(message->type), GR_ERR_BUSY);
        return;
    }
    op->to = &to_peer;
    op->peer = peer;
    op->peer_call = message->id;
    op->index = message->index;
    op->wants_pages = reads;
    if (reads) {
        if (gr_replica_submit(node, op) != GR_OK)
            gr_unreachable("a reader does not wait in the queue");
        return;
    }
    if (message->type == GR_MSG_PART)
        gr_keyop_limit_to(op, message->part);
    op->unverified = !message->verified;
    op->incoming = gr_record_copy(&op->arena, &message->record, false);
    node->stats.keys_taken += op->step != GR_STEP_ONE_PAGE;
    node->memory += op->arena.bytes;
    gr_list_append(&node->repair->offers, &op->link);
    if (node->repair->offers.count == 1)
        take_offers(node);
}

// exchange-6: names keys that the peer must offer before it asks again. False: there are
// none.
static bool names_late(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    struct gr_served *served = node->repair->served[peer];
    gr_assert(message->clock_count == 1);
    gr_assert(served->watch.link.in || !GR_RULE(node, JOIN_ACROSS_RESTART)); // exchange-1
    struct gr_entry *entry = gr_arena_array(&node->scratch, struct gr_entry, LATE_MAX);
    struct gr_message page = {.type = GR_MSG_PAGE, .id = message->id, .entry = entry};
    const struct gr_key *key = NULL;
    while (page.entry_count < LATE_MAX &&
           (key = gr_watch_late(node, &served->watch, &message->clock_list[0])) != NULL)
        entry[page.entry_count++] = (struct gr_entry){.key = *key};
    if (page.entry_count > 0)
        (void)gr_node_send(node, peer, &page);
    return page.entry_count > 0;
}

static void join(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    gr_assert(message->type == GR_MSG_JOIN);
    struct gr_served *served = node->repair->served[peer];
    gr_assert(served->open && served->id == message->id); // serve-1
    bool valid = message->clock_count == 1 && message->partition == served->partition;
    enum gr_err err = !valid ? GR_ERR_INVALID : served->watch.overflow ? GR_ERR_BUSY : GR_OK;
    if (err == GR_OK && names_late(node, peer, message))
        return;
    if (err == GR_OK) {
        gr_exchange_learn(node, served->partition, peer, &message->clock_list[0], &served->past);
    }
    close_served(node, served);
    answer(node, peer, message, GR_MSG_JOINED, err);
}

// The canary: an exchange that this run knows nothing of goes on where it is.
static bool take_up(
    struct gr_node *node, struct gr_served *served, const struct gr_message *message)
{
    gr_assert(!GR_RULE(node, JOIN_ACROSS_RESTART)); // serve-1
    uint32_t partition = message->type == GR_MSG_OFFER
                             ? gr_ring_partition(node->ring, message->key.slot)
                             : message->partition;
    if (message->type != GR_MSG_OFFER && message->type != GR_MSG_JOIN)
        return false;
    close_served(node, served);
    *served = (struct gr_served){.open = true, .id = message->id, .partition = partition};
    return true;
}

void gr_serve_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    gr_assert(peer < node->member_capacity && peer != node->config.self);
    struct gr_served *served = node->repair->served[peer];
    if (message->type == GR_MSG_BEGIN)
        begin(node, peer, message);
    served->heard = node->now;
    if (message->type == GR_MSG_BEGIN)
        return;
    bool known = served->open && served->id == message->id;
    if (!known && !GR_RULE(node, JOIN_ACROSS_RESTART))
        known = take_up(node, served, message);
    enum gr_err err = known ? trouble(node, served) : GR_ERR_TIMEOUT;
    if (err != GR_OK) { // serve-1
        answer(node, peer, message, answer_of(message->type), err);
        return;
    }
    if (message->type == GR_MSG_BRANCH)
        show_leaves(node, peer, message);
    else if (message->type == GR_MSG_RANGE)
        range(node, peer, message);
    else if (message->type == GR_MSG_OFFER || message->type == GR_MSG_PART)
        take(node, peer, message);
    else
        join(node, peer, message);
}

void gr_serve_on_link_down(struct gr_node *node, uint16_t peer)
{
    close_served(node, node->repair->served[peer]);
}

void gr_serve_members(struct gr_node *node, uint16_t from, uint16_t to)
{
    gr_assert(from < to);
    struct gr_repair *repair = node->repair;
    repair->served = gr_hook_memory(repair->served, to * sizeof *repair->served);
    for (uint16_t m = from; m < to; m++) {
        repair->served[m] = gr_hook_memory(NULL, sizeof **repair->served);
        *repair->served[m] = (struct gr_served){.open = false};
    }
}

void gr_serve_deinit(struct gr_node *node)
{
    gr_timer_stop(&node->timers, &node->repair->offers_timer);
    for (uint16_t m = 0; m < node->member_capacity; m++) {
        close_served(node, node->repair->served[m]);
        gr_hook_memory(node->repair->served[m], 0);
    }
    gr_assert(node->repair->offers.count == 0);
    gr_hook_memory(node->repair->served, 0);
}
