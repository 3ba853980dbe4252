// Repairs a paged key with the whole state of a replica at which that key is small or absent (§4.7).
//
// That is the state after a missed DEL, expiry or overwrite. Page by page, every element would be sent, and removed
// with a tombstone. offer_pages.c decides when to use this instead.
//
//   whole_state-1  The state is merged as one write without a dot. Its key context removes the elements that the
//       other replica has seen, and no others. It usually only switches the generation (steps-5).
//   whole_state-2  The state must be verified (absence-3). The clock learns nothing from it (pages-4).
//
// Owns: nothing.
#include "core/repair/repair.h"

struct gr_keyop *gr_whole_state_write(
    struct gr_node *node, const struct gr_key *key, const struct gr_offer *offer)
{
    const struct gr_record *state = &offer->record;
    if (!offer->verified || !gr_record_is_sound(state)) // whole_state-2
        return NULL;
    struct gr_keyop *op = gr_keyop_new(node, GR_KEYOP_DELTA, key, gr_record_value_bytes(state));
    if (op == NULL)
        return NULL;
    gr_probe(&node->probes, GR_PROBE_WHOLE_STATE);
    op->incoming = gr_record_copy(&op->arena, state, false);
    op->scope = (struct gr_scope){0};
    op->is_repair = true;
    return op;
}

static struct gr_message reply_to(const struct gr_keyop *op, enum gr_err status)
{
    return (struct gr_message){.type = GR_MSG_PARTED,
        .id = op->peer_call,
        .key = op->key,
        .status = status,
        .parted = {.offer.index = op->item, .number = GR_PART_WHOLE}};
}

static void on_stored(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    (void)durable;
    struct gr_message reply = reply_to(op, err);
    (void)gr_node_send(node, op->peer, &reply);
}

static void on_shown(struct gr_node *node, const struct gr_keyop *op, enum gr_err err,
    const struct gr_record *filled)
{
    struct gr_message reply = reply_to(op, err);
    reply.parted.offer.record = *filled;
    if (err == GR_OK && gr_record_is_part(filled))
        err = GR_ERR_PAGED;
    else if (err == GR_OK && !gr_absence_say(node, op->peer, &reply))
        err = GR_ERR_BUSY;
    if (err != GR_OK)
        on_stored(node, op, err, false);
}

// A PART that is not verified asks for this replica's state.
void gr_whole_state_serve(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    static const struct gr_keyop_to to_peer = {.shown = on_shown, .stored = on_stored};
    const struct gr_offer *offer = &message->part.offer;
    const struct gr_keyop asked = {
        .peer = peer, .peer_call = message->id, .key = message->key, .item = offer->index};
    struct gr_keyop *op = offer->verified ? gr_whole_state_write(node, &message->key, offer)
                                          : gr_keyop_new(node, GR_KEYOP_SHOW, &message->key, 0);
    if (op != NULL) {
        op->to = &to_peer;
        op->peer = peer;
        op->peer_call = message->id;
        op->item = offer->index;
    }
    if (op == NULL || gr_replica_submit(node, op) != GR_OK)
        on_stored(node, &asked, GR_ERR_BUSY, false);
}
