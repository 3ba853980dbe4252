// Offers: the keys of an exchange that differ, one by one, until both sides have the same (§4.7).
//
// Each key is read here, with its values, and sent; the peer merges it into what it has and answers
// with the outcome, which is merged here. What either says of a value that it does not show takes
// that value from the other, so it looks first (absence.c), unless it is clear that nothing is
// taken; and if it turns out not to have been, that key is begun again.
//
//   offer-1  An offer is verified unless the peer's page showed nothing that it would take
//       (absence-3), and this node's own page no value of a key that has none by now. It is also verified if the key
//       may have been written since its leaf was read, because that write would hide a loss.
//   offer-2  What was refused, as unverified (absence-6) or because the peer was busy, is offered
//       once more, as if nothing were known of what the peer holds; then it is left to the next
//       exchange.
//   offer-3  A key that was not done, for whatever reason, fails the exchange: nothing is joined.
//   offer-4  An unverified outcome is refused if it has no new value, and lacks a value that the
//       peer's page showed and that this node has not seen. The peer may have lost the record since,
//       and this node would pass that absence on as verified. The next exchange checksums the leaf.
//       A value that this node's own record has replaced counts as seen.
//
//   A key that is paged on either side continues in offer_pages.c.
//
//   new -> shown: read here -> sent: OFFER -TAKEN-> taken: merged here -> done
//            ^                        '-- refused, the first time --'
//            '------------------------------------'
//
// Source: §4.7; exchange.c. Owns: the items of an exchange. Bounds: exchange_bytes of keys
// (what does not fit waits for the next exchange), OFFERS_MAX keys under way.
#include "core/repair/repair.h"

#include <string.h>

enum { OFFERS_MAX = 256, ITEM_BYTES_MIN = 512 };

struct unknown {
    struct gr_map_node link;
    uint32_t index;
};

// A key that is written all the time is named as often, and offered once. False: it is the next item.
static bool is_added(struct gr_exchange *x, const struct gr_key *key)
{
    for (struct gr_map_node *at = gr_map_first(&x->unknown, key->hash); at != NULL;
        at = gr_map_again(at))
        if (gr_key_equal(&x->item[GR_CONTAINER(at, struct unknown, link)->index].key, key))
            return true;
    struct unknown *unknown = gr_arena_new(&x->arena, struct unknown);
    unknown->index = x->item_count;
    gr_map_insert(&x->unknown, &unknown->link, key->hash);
    return false;
}

bool gr_offer_is_needless(struct gr_node *node, const struct gr_exchange *x,
    const struct gr_record *here, const struct gr_record *there)
{
    if (gr_record_is_part(here) || gr_record_is_part(there))
        return false;
    if (gr_record_equal(here, there))
        return true;
    struct gr_record own = gr_record_strip(&node->scratch, here, &x->both);
    struct gr_record other = gr_record_strip(&node->scratch, there, &x->both);
    return gr_record_equal(&own, &other);
}

void gr_offer_add(
    struct gr_exchange *x, const struct gr_key *key, const struct gr_record *there, bool had_values)
{
    gr_assert(x->item_count <= x->item_capacity);
    gr_assert(x->item_next == 0 && x->item_active == 0); // all are added first
    if (x->arena.bytes >= x->bytes_max) {
        x->failed = true; // the next exchange finds the others
        return;
    }
    if (there == NULL && is_added(x, key))
        return;
    if (there == NULL && (x->copies || x->copy_count > 0))
        gr_watch_note(
            &x->watch, key, false); // a copy of it must not overwrite the outcome (copy-1)
    if (x->item_count == x->item_capacity) {
        x->item_capacity = GR_MAX(x->item_capacity * 2, 32);
        struct gr_exchange_item *more =
            gr_arena_array(&x->arena, struct gr_exchange_item, x->item_capacity);
        if (x->item_count > 0)
            memcpy(more, x->item, x->item_count * sizeof *more);
        x->item = more;
    }
    struct gr_record *shown = there == NULL ? NULL : gr_arena_new(&x->arena, struct gr_record);
    if (there != NULL)
        *shown = gr_record_copy(&x->arena, there, true);
    x->item[x->item_count++] = (struct gr_exchange_item){.key = gr_key_copy(&x->arena, key),
        .there = shown,
        .had_values = had_values,
        .state = GR_ITEM_NEW};
}

void gr_offer_forget(struct gr_exchange *x)
{
    gr_map_deinit(&x->unknown);
    gr_arena_deinit(&x->arena);
    x->item = NULL;
    x->item_count = x->item_capacity = x->item_next = x->item_active = 0;
}

static void item_done(struct gr_node *node, struct gr_exchange *x, uint32_t index, bool ok)
{
    gr_assert(index < x->item_count);
    gr_assert(x->item[index].state != GR_ITEM_NEW && x->item[index].state != GR_ITEM_DONE);
    x->item[index].state = GR_ITEM_DONE;
    x->failed |= !ok;
    gr_assert(x->item_active > 0);
    x->item_active--;
    // The estimate rises at once and falls slowly, because large values tend to come together.
    const struct gr_exchange_item *item = &x->item[index];
    uint32_t *estimate = &gr_flow_of(node, x->peer)->item_bytes;
    *estimate = GR_MAX(GR_MAX(item->bytes, *estimate - *estimate / 8), ITEM_BYTES_MIN);
    gr_flow_release(node, x, item->reserved, item->began);
    gr_offer_more(node, x);
}

// The item of an answer, if it is in that state.
static bool is_item(const struct gr_exchange *x, uint32_t index, enum gr_item_state state)
{
    return x != NULL && x->state == GR_EXCHANGE_OFFER && index < x->item_count &&
           x->item[index].state == state;
}

static void on_shown(struct gr_node *node, const struct gr_keyop *op, enum gr_err err,
    const struct gr_record *filled);
static void on_merged(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable);

static bool is_wanted(struct gr_node *node, const struct gr_keyop *op)
{
    return gr_exchange_find(node, op->call) != NULL;
}

static const struct gr_keyop_to to_offer = {.shown = on_shown, .is_wanted = is_wanted};
static const struct gr_keyop_to to_outcome = {.stored = on_merged};

static void show_item(struct gr_node *node, struct gr_exchange *x, uint32_t index)
{
    gr_assert(index < x->item_count);
    gr_assert(index < x->item_next && x->item[index].state != GR_ITEM_DONE);
    struct gr_keyop *op = gr_keyop_new(node, GR_KEYOP_SHOW, &x->item[index].key, 0);
    x->item[index].state = GR_ITEM_SHOWN;
    x->item_active++;
    gr_assert(x->item_active <= OFFERS_MAX);
    if (op == NULL) {
        item_done(node, x, index, false);
        return;
    }
    op->to = &to_offer;
    op->call = x->id;
    op->index = index;
    if (gr_replica_submit(node, op) != GR_OK)
        gr_unreachable("a reader does not wait in the queue");
}

// absence-6: what was refused is offered once more, with nothing taken for known.
static void item_refused(
    struct gr_node *node, struct gr_exchange *x, uint32_t index, enum gr_err err)
{
    struct gr_exchange_item *item = &x->item[index];
    gr_assert(item->state == GR_ITEM_TAKEN);
    if (err == GR_ERR_PAGED) {
        gr_offer_pages_begin(node, x, index, item_done);
        return;
    }
    if (err != GR_ERR_BUSY || item->again) {
        item_done(node, x, index, false);
        return;
    }
    item->again = true;
    item->there = NULL;
    gr_assert(x->item_active > 0);
    x->item_active--;
    show_item(node, x, index);
}

// Keeps as many keys in flight as flow control allows, until all are done.
void gr_offer_more(struct gr_node *node, struct gr_exchange *x)
{
    if (x->busy)
        return;
    gr_assert(x->item_next <= x->item_count);
    x->busy = true;
    x->paused = false;
    while (x->state != GR_EXCHANGE_IDLE && x->item_next < x->item_count &&
           x->item_active < OFFERS_MAX) {
        struct gr_exchange_item *item = &x->item[x->item_next];
        item->reserved = gr_flow_of(node, x->peer)->item_bytes;
        item->began = node->now;
        if (!gr_flow_reserve(node, x, item->reserved))
            break;
        show_item(node, x, x->item_next++);
    }
    x->busy = false;
    if (x->state == GR_EXCHANGE_IDLE)
        return;
    if (x->item_active == 0 && x->item_next == x->item_count)
        gr_exchange_next_run(node, x);
}

// offer-4.
static bool has_seen_all(const struct gr_record *filled, const struct gr_record *there)
{
    for (struct gr_siblings all = {.of = there}; gr_siblings_next(&all);)
        if (!gr_record_saw(filled, &all))
            return false;
    return true;
}

// The filled state of a key was read here.
static void on_shown(struct gr_node *node, const struct gr_keyop *op, enum gr_err err,
    const struct gr_record *filled)
{
    uint32_t index = op->index;
    struct gr_exchange *x = gr_exchange_find(node, op->call);
    if (!is_item(x, index, GR_ITEM_SHOWN))
        return;
    if (err != GR_OK) {
        item_done(node, x, index, false);
        return;
    }
    gr_assert(op->kind == GR_KEYOP_SHOW && !op->bare);
    node->stats.keys_offered++;
    if (gr_record_is_part(filled)) {
        gr_offer_pages_begin(node, x, index, item_done);
        return;
    }
    x->item[index].state = GR_ITEM_SENT;
    struct gr_message offer = {.type = GR_MSG_OFFER,
        .key = x->item[index].key,
        .offer = {.record = *filled, .index = index}};
    x->item[index].bytes += (uint32_t)gr_flow_pay(node, x->work, &offer);
    const struct gr_record *there = x->item[index].there;
    x->item[index].has_seen_all = there != NULL && has_seen_all(filled, there);
    bool vanished = x->item[index].had_values && !gr_value_exists(filled);
    vanished |= gr_watch_may_have(&x->watch, &offer.key);
    if (there != NULL && !vanished && !gr_absence_takes(there, filled)) {
        (void)gr_exchange_tell(node, x, &offer);
        return;
    }
    offer.id = x->id;
    if (gr_absence_say(node, x->peer, &offer))
        gr_exchange_expect(node, x);
    else
        item_done(node, x, index, false);
}

// offer-4.
static bool may_be_lost(struct gr_node *node, struct gr_exchange *x, const struct gr_record *there,
    const struct gr_offer *outcome)
{
    if (there == NULL || outcome->verified || !GR_RULE(node, UNWITNESSED))
        return false;
    for (struct gr_siblings all = {.of = &outcome->record}; gr_siblings_next(&all);)
        if (!all.at->bare && !all.at->share)
            return false;
    const struct gr_clock *clock = &node->partition[x->partition].clock;
    for (struct gr_siblings all = {.of = there}; gr_siblings_next(&all);)
        if (gr_record_has(&outcome->record, &all) == NULL && !gr_clock_has(clock, &all.at->dot))
            return true;
    return false;
}

void gr_offer_on_offered(
    struct gr_node *node, struct gr_exchange *x, const struct gr_message *message)
{
    const struct gr_offer *outcome = &message->offered.offer;
    uint32_t index = outcome->index;
    if (!is_item(x, index, GR_ITEM_SENT))
        return;
    gr_assert(index < x->item_next && x->item_active > 0);
    x->item[index].state = GR_ITEM_TAKEN;
    x->item[index].bytes += (uint32_t)gr_flow_pay(node, x->work, message);
    if (message->status != GR_OK) {
        item_refused(node, x, index, message->status);
        return;
    }
    bool sound = !gr_record_is_part(&outcome->record);
    for (struct gr_siblings all = {.of = &outcome->record}; gr_siblings_next(&all);)
        sound &= gr_record_saw(&outcome->record, &all);
    size_t bytes = gr_record_value_bytes(&outcome->record);
    struct gr_keyop *op = NULL;
    if (sound &&
        (x->item[index].has_seen_all || !may_be_lost(node, x, x->item[index].there, outcome)))
        op = gr_keyop_new(node, GR_KEYOP_OFFERED, &x->item[index].key, bytes);
    if (op == NULL) {
        item_done(node, x, index, false);
        return;
    }
    op->peer = x->peer;
    op->to = &to_outcome;
    op->call = x->id;
    op->index = index;
    op->unverified = !outcome->verified;
    op->incoming = gr_record_copy(&op->arena, &outcome->record, false);
    if (gr_replica_submit(node, op) != GR_OK)
        item_done(node, x, index, false);
}

// The peer's outcome was merged here, or could not be.
static void on_merged(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    gr_assert(op->kind == GR_KEYOP_OFFERED);
    (void)durable;
    struct gr_exchange *x = gr_exchange_find(node, op->call);
    if (!is_item(x, op->index, GR_ITEM_TAKEN))
        return;
    if (err == GR_OK)
        item_done(node, x, op->index, true);
    else
        item_refused(node, x, op->index, err);
}

void gr_offer_again(struct gr_node *node, struct gr_exchange *x)
{
    for (uint32_t i = 0; x->state == GR_EXCHANGE_OFFER && i < x->item_count; i++) {
        if (x->item[i].state != GR_ITEM_SENT)
            continue;
        gr_assert(x->item_active > 0);
        x->item_active--;
        show_item(node, x, i);
    }
}
