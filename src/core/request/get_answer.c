// Records the answers of a get, from peers and from this node alike.
//
// Owns: nothing. The answers are copied into the arena of the get.
#include "core/request/get.h"

enum { RETRY_MS = 5 };

// ---- answers that are set aside (get-5) ------------------------------------------------------

static bool is_disputed(const struct gr_get *get, uint8_t position)
{
    for (uint8_t i = 0; i < get->list.n; i++)
        if (i != position && gr_get_has_answer(get, i) &&
            gr_unverified_is_disputed(&get->record[position], &get->record[i]))
            return true;
    return false;
}

void gr_get_set_aside(struct gr_node *node, struct gr_get *get, uint8_t position)
{
    gr_assert(get->unverified >> position & 1);
    gr_get_fail_position(get, position, GR_ERR_LOADING);
    get->asked_values = false;
    get->disputed |= (uint8_t)(1U << position);
    get->retry_at = gr_instant_after(node->now, gr_span_ms(RETRY_MS));
    gr_unverified_report(node, get->list.voter[position], &get->key);
}

void gr_get_check_unverified(struct gr_node *node, struct gr_get *get)
{
    for (uint8_t i = 0; i < get->list.n; i++)
        if ((get->unverified >> i & 1) && gr_get_has_answer(get, i) && is_disputed(get, i))
            gr_get_set_aside(node, get, i);
}

// ---- owners ----------------------------------------------------------------------------------

static void set_bit(uint8_t *positions, uint8_t position, bool value)
{
    *positions = (uint8_t)((*positions & ~(1U << position)) | (unsigned)value << position);
}

// Keeps what an answer has beside its record.
static void take_details(struct gr_get *get, uint8_t position, const struct gr_msg_state *state)
{
    struct gr_arena *arena = &get->call.arena;
    set_bit(&get->unverified, position, state->unverified);
    set_bit(&get->unmarked, position, !state->marked);
    set_bit(&get->confirmed_by, position, state->has_stamp && get->options.stamp != 0); // term-3
    if (get->bounded != NULL && state->has_recency)
        gr_get_bounded_on_state(get, position, &state->recency);
    if (state->clock != NULL)
        gr_combine_on_clock(get, position, state->clock);
    if (state->page_digests != NULL)
        gr_combine_on_pages(get, position, state->page_digests);
    if (state->agreed == NULL || !get->options.wants_agreed)
        return;
    if (get->agreed == NULL)
        get->agreed = gr_arena_take_zero(arena, get->list.n * sizeof *get->agreed);
    get->agreed[position] = gr_clock_in_arena(arena, state->agreed, NULL); // term-4
}

// get-7. The owner decides whether it serves reads (holder-2), and a position keeps its site (site-1).
static bool passes_to_owner(const struct gr_node *node, const struct gr_get *get, uint8_t position)
{
    uint16_t owner = get->list.member[position], voter = get->list.voter[position];
    bool is_source = get->bounded != NULL && get->bounded->position == position;
    if (owner == voter || is_source || get->options.explain)
        return false;
    return (owner != node->config.self || gr_holder_shows(node, get->partition)) &&
           (!gr_quorum_by_site(get->options.r) || gr_ring_same_site(node->ring, owner, voter));
}

static void take_failure(
    struct gr_node *node, struct gr_get *get, uint8_t position, enum gr_err status)
{
    gr_get_fail_position(get, position, status);
    get->asked_values = false;       // The next replica is asked for them, in case this one was.
    if (status == GR_ERR_LIMIT_READ) // large_read-2
        get->refusal = status;
    if (status == GR_ERR_NOT_OWNER && passes_to_owner(node, get, position)) {
        get->list.voter[position] = get->list.member[position];
        gr_read_quorum_set(&get->quorum, position, GR_READ_UNASKED);
    }
}

static enum gr_get_taken take_from_owner(struct gr_node *node, struct gr_get *get, uint8_t position,
    enum gr_err status, const struct gr_msg_state *state)
{
    uint16_t member = get->list.voter[position];
    if (!(get->quorum.asked >> position & 1))
        return GR_GET_IGNORED;
    if (status == GR_OK && (get->quorum.owing >> position & 1) &&
        !gr_record_complete(&state->record))
        return GR_GET_IGNORED; // get-6. This answers an earlier question.
    bool has_waited = get->order.is_blocked && get->order.position == position;
    if (member != node->config.self && (has_waited || status == GR_ERR_KEY_LOCKED))
        gr_reach_alive(node, member);
    else if (member != node->config.self)
        gr_peer_answered(node, member, GR_ASK_READ, get->asked_at[position]);
    if (!gr_get_order_on_answer(node, get, position, status, state))
        return GR_GET_IGNORED;
    if (status != GR_OK) {
        take_failure(node, get, position, status);
        return GR_GET_RECORDED;
    }
    take_details(get, position, state);
    gr_read_quorum_set(&get->quorum, position, GR_READ_ANSWERED);
    if (get->phase == GR_GET_STEADY && !gr_get_awaits_coordinator(get) &&
        gr_get_steady_end(node, get, &state->record))
        return GR_GET_MERGED;
    get->record[position] = gr_record_copy(&get->call.arena, &state->record, false);
    gr_call_account(node, &get->call);
    return GR_GET_RECORDED;
}

// ---- fallback nodes --------------------------------------------------------------------------

static void take_from_fallback(struct gr_node *node, struct gr_get *get,
    struct gr_get_fallback *fallback, enum gr_err status, const struct gr_msg_state *state)
{
    uint8_t position = fallback->position;
    gr_assert(!fallback->has_hints); // get-1
    fallback->is_open = false;
    fallback->has_hints = gr_hint_is_shown(status, &state->record);
    fallback->is_empty = status == GR_ERR_NOT_FOUND;
    if (fallback->member != node->config.self)
        gr_peer_answered(node, fallback->member, GR_ASK_READ, fallback->asked_at);
    bool is_near = gr_ring_same_site(node->ring, fallback->member, get->list.voter[position]);
    gr_read_quorum_end_fallback(
        &get->quorum, position, status == GR_OK, is_near ? GR_VOTER_NEAR : GR_VOTER_AWAY);
    if (fallback->has_hints) {
        gr_probe(&node->probes, GR_PROBE_GET_SUBSTITUTE);
        get->hinted |= (uint8_t)(1U << position);
        if (state->clock != NULL)
            gr_combine_on_hint_dots(get, state->clock);
        struct gr_record both =
            gr_record_merge(&node->scratch, &get->hints[position], &state->record);
        both = gr_folder_part(&node->scratch, &both, &get->options.scope);
        get->hints[position] = gr_record_copy(&get->call.arena, &both, false);
        gr_call_account(node, &get->call);
    }
}

// ---- any node --------------------------------------------------------------------------------

enum gr_get_taken gr_get_take_answer(struct gr_node *node, struct gr_get *get, uint16_t member,
    enum gr_err status, const struct gr_msg_state *state)
{
    gr_assert(get->call.kind == GR_CALL_GET);
    if (get->options.scope.all && gr_record_is_part(&state->record) &&
        !gr_record_is_paged(&state->record))
        status = GR_ERR_MALFORMED;
    int position = gr_preference_voted(&get->list, member);
    if (position >= 0)
        return take_from_owner(node, get, (uint8_t)position, status, state);
    struct gr_get_fallback *fallback = gr_get_open_fallback(get, member);
    if (fallback == NULL)
        return GR_GET_IGNORED;
    take_from_fallback(node, get, fallback, status, state);
    return GR_GET_RECORDED;
}
