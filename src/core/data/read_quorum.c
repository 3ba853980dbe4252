// Counts the answers of one read, and tells what the read needs next (§4.5).
//
// It knows the state of each position of the preference list. It has no records, nodes or clocks:
// the caller sends the questions, and says which nodes are up and which are late.
//
//   read_quorum-1  An owner is asked only if its position counts toward R, is required, or is needed
//       for PR. Required owners come first, and then those that bring R nearer.
//   read_quorum-2  Several nodes can be late at once. A read asks further nodes until it does not
//       depend on a late one.
//   read_quorum-3  An owner that owes a value may be the only one with the newest version. Before the deadline, other
//       owners replace it only once it is late, and fallback nodes only once it is overdue.
#include "core/data/read_quorum.h"

static uint8_t all_positions(const struct gr_read_quorum *quorum)
{
    return quorum->unasked | quorum->asked | quorum->answered | quorum->failed;
}

struct gr_read_quorum gr_read_quorum_make(
    uint8_t n, const struct gr_need *need, uint8_t need_owners, uint8_t required)
{
    gr_assert(n > 0 && n <= GR_POSITIONS_MAX && required >> n == 0);
    gr_assert(gr_need_total(need) <= n);
    return (struct gr_read_quorum){.need = *need,
        .need_owners = need_owners,
        .required = required,
        .unasked = (uint8_t)((1U << n) - 1)};
}

static uint8_t with_bit(uint8_t set, uint8_t bit, bool is_member)
{
    return is_member ? set | bit : set & (uint8_t)~bit;
}

void gr_read_quorum_set(struct gr_read_quorum *quorum, uint8_t position, enum gr_read_state state)
{
    uint8_t bit = (uint8_t)(1U << position);
    gr_assert(all_positions(quorum) & bit);
    quorum->unasked = with_bit(quorum->unasked, bit, state == GR_READ_UNASKED);
    quorum->asked = with_bit(quorum->asked, bit, state == GR_READ_ASKED);
    quorum->answered = with_bit(quorum->answered, bit, state == GR_READ_ANSWERED);
    quorum->failed = with_bit(quorum->failed, bit, state == GR_READ_FAILED);
    quorum->owing &= quorum->asked;
}

void gr_read_quorum_withdraw(struct gr_read_quorum *quorum, uint8_t position)
{
    gr_assert(quorum->answered >> position & 1);
    gr_read_quorum_set(quorum, position, GR_READ_ASKED);
    quorum->owing |= (uint8_t)(1U << position);
}

void gr_read_quorum_ask_fallback(struct gr_read_quorum *quorum, uint8_t position)
{
    gr_assert(all_positions(quorum) >> position & 1);
    quorum->open_fallbacks[position]++;
    quorum->covered |= (uint8_t)(1U << position);
}

void gr_read_quorum_end_fallback(
    struct gr_read_quorum *quorum, uint8_t position, bool votes, enum gr_voter by)
{
    uint8_t bit = (uint8_t)(1U << position);
    gr_assert((quorum->covered & bit) && by != GR_VOTER_OWNER);
    quorum->covered = with_bit(quorum->covered, bit, --quorum->open_fallbacks[position] > 0);
    quorum->voted |= votes ? bit : 0;
    quorum->near |= votes && by == GR_VOTER_NEAR ? bit : 0;
}

// get-1, quorum-4, get_degraded-1.
uint8_t gr_read_quorum_counted(const struct gr_read_quorum *quorum)
{
    uint8_t hinted = quorum->need.by_site ? quorum->near : quorum->voted;
    return quorum->answered | hinted | (quorum->answered != 0 ? quorum->replaced : 0);
}

static bool are_enough_owners(const struct gr_read_quorum *quorum, uint8_t owners)
{
    return (quorum->required & ~owners) == 0 &&
           (quorum->need_owners == 0 || gr_need_bits(owners) >= quorum->need_owners);
}

bool gr_read_quorum_is_met(const struct gr_read_quorum *quorum)
{
    return gr_need_met(&quorum->need, gr_read_quorum_counted(quorum)) &&
           are_enough_owners(quorum, quorum->answered);
}

// The positions that count once all open questions are answered. A fallback node is expected to be
// at the site of its position, because those are asked first.
static uint8_t expected(const struct gr_read_quorum *quorum)
{
    return gr_read_quorum_counted(quorum) | quorum->asked | quorum->covered;
}

// read_quorum-2. Only another owner can replace a late one for PR.
static bool depends_on_late(const struct gr_read_quorum *quorum, const struct gr_read_nodes *nodes)
{
    if ((nodes->late | nodes->late_fallbacks) == 0)
        return false;
    uint8_t owners = quorum->answered | (quorum->asked & ~nodes->late);
    uint8_t others = gr_read_quorum_counted(quorum) | (quorum->covered & ~nodes->late_fallbacks);
    return !gr_need_met(&quorum->need, owners | others) ||
           ((quorum->unasked & nodes->up) != 0 && gr_need_bits(owners) < quorum->need_owners);
}

// read_quorum-3.
static bool awaits_value(const struct gr_read_quorum *quorum, const struct gr_read_nodes *nodes)
{
    if (quorum->owing == 0)
        return false;
    bool owners_suffice = gr_need_met(&quorum->need, quorum->answered);
    return (quorum->owing & ~(owners_suffice ? nodes->late : nodes->overdue)) != 0;
}

enum gr_read_step gr_read_quorum_next(
    const struct gr_read_quorum *quorum, const struct gr_read_nodes *nodes)
{
    if (gr_read_quorum_is_met(quorum))
        return awaits_value(quorum, nodes) ? GR_READ_WAIT : GR_READ_ENOUGH;
    uint8_t owners = quorum->answered | quorum->asked;
    if (!are_enough_owners(quorum, owners | (quorum->unasked & (nodes->up | quorum->required))))
        return GR_READ_LOST;
    if (!are_enough_owners(quorum, owners) || !gr_need_met(&quorum->need, expected(quorum)))
        return GR_READ_ASK;
    return depends_on_late(quorum, nodes) ? GR_READ_HEDGE : GR_READ_WAIT;
}

// read_quorum-1.
static uint8_t useful(const struct gr_read_quorum *quorum)
{
    return quorum->need_owners > 0 ? all_positions(quorum) : gr_need_positions(&quorum->need);
}

uint8_t gr_read_quorum_candidates(const struct gr_read_quorum *quorum, uint8_t up)
{
    if (quorum->unasked & quorum->required)
        return quorum->unasked & quorum->required;
    uint8_t spare = quorum->unasked & up & useful(quorum);
    uint8_t counts = expected(quorum), lacking = 0;
    for (uint8_t g = 0; g < quorum->need.count; g++) {
        const struct gr_group *group = &quorum->need.group[g];
        if (gr_need_bits(counts & group->positions) < group->least)
            lacking |= group->positions & ~counts;
    }
    if (spare & lacking)
        return spare & lacking;
    // get_degraded-1 needs the answer of an owner, even if a hint has filled its position.
    bool lacks_owner = quorum->voted != 0 && (quorum->answered | quorum->asked) == 0;
    return lacking == 0 || quorum->need_owners > 0 || lacks_owner ? spare : 0;
}

uint8_t gr_read_quorum_vacant(
    const struct gr_read_quorum *quorum, const struct gr_read_nodes *nodes)
{
    uint8_t awaited =
        (quorum->asked & ~nodes->overdue) | (quorum->covered & ~nodes->late_fallbacks);
    return useful(quorum) & (uint8_t)~(gr_read_quorum_filled(quorum) | awaited);
}
