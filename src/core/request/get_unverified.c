// Sets aside the answers of unverified replicas that a get must not use (get-5, unverified-2).
//
// Owns: nothing. The get belongs to get.c.
#include "core/request/get.h"

enum { RETRY_MS = 5 };

static bool is_disputed(const struct gr_get *get, uint8_t position)
{
    const struct gr_record *state = &get->record[position];
    for (uint8_t i = 0; i < get->list.n; i++)
        if (i != position && get->state[i] == GR_GET_ANSWERED &&
            gr_unverified_is_disputed(state, &get->record[i]))
            return true;
    return false;
}

void gr_get_set_aside(struct gr_node *node, struct gr_get *get, uint8_t position)
{
    gr_assert(get->unverified >> position & 1);
    get->state[position] = GR_GET_FAILED;
    get->error[position] = GR_ERR_LOADING;
    get->fetching &= (uint8_t)~(1U << position);
    get->failed_fetch[position] = get->asked_values = false;
    get->disputed |= (uint8_t)(1U << position);
    get->retry_at = gr_instant_after(node->now, gr_span_ms(RETRY_MS));
    gr_unverified_report(node, get->list.voter[position], &get->key);
}

void gr_get_check_unverified(struct gr_node *node, struct gr_get *get)
{
    for (uint8_t i = 0; i < get->list.n; i++)
        if ((get->unverified >> i & 1) && get->state[i] == GR_GET_ANSWERED && is_disputed(get, i))
            gr_get_set_aside(node, get, i);
}
