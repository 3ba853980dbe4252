// Compares the steps of a read quorum with their meaning, in random states of up to seven positions.
//
// The model keeps one entry per position, and finds each step by trying which answers would suffice.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/random.h"
#include "core/data/read_quorum.h"
#include "test/hooks.h"

enum { STATES = 200'000, SITES = 2, STEPS = GR_READ_LOST + 1 };

struct position {
    enum gr_read_state owner;
    int site;
    bool is_up, is_late, is_overdue, is_required, owes_value;
    bool has_vote, has_near_vote; // A fallback node has cast it.
    bool is_covered, is_fallback_late;
};

struct model {
    uint8_t n, need_owners;
    bool by_site;
    int least[SITES]; // Unless the quorum is by site, every position is at site 0.
    struct position at[GR_POSITIONS_MAX];
};

static bool toss(struct gr_random *random, int one_in)
{
    return gr_random_below(random, (uint64_t)one_in) == 0;
}

static struct model random_model(struct gr_random *random)
{
    struct model model = {
        .n = (uint8_t)(1 + gr_random_below(random, GR_POSITIONS_MAX)), .by_site = toss(random, 3)};
    model.need_owners = toss(random, 3) ? (uint8_t)gr_random_below(random, model.n + 1U) : 0;
    for (int i = 0; i < model.n; i++) {
        struct position *at = &model.at[i];
        at->owner = (enum gr_read_state)gr_random_below(random, GR_READ_FAILED + 1);
        at->site = model.by_site && i > 0 && toss(random, 2);
        at->is_up = !toss(random, 4);
        at->is_late = at->owner == GR_READ_ASKED && toss(random, 2);
        at->is_overdue = at->is_late && toss(random, 2);
        at->owes_value = at->owner == GR_READ_ASKED && toss(random, 4);
        at->is_required = toss(random, 12);
        at->has_vote = toss(random, 6);
        at->has_near_vote = at->has_vote && toss(random, 2);
        at->is_covered = toss(random, 6);
        at->is_fallback_late = at->is_covered && toss(random, 2);
        model.least[at->site] += i == 0 || toss(random, 2);
    }
    return model;
}

static struct gr_need need_of(const struct model *model)
{
    struct gr_need need = {.by_site = model->by_site};
    for (int site = 0; site < SITES && model->least[site] > 0; site++) {
        need.group[need.count++].least = (uint8_t)model->least[site];
        for (int i = 0; i < model->n; i++)
            need.group[site].positions |= (uint8_t)((model->at[i].site == site) << i);
    }
    return need;
}

// Brings a quorum into the state of the model.
static struct gr_read_quorum quorum_of(const struct model *model, struct gr_read_nodes *ret_nodes)
{
    struct gr_need need = need_of(model);
    uint8_t required = 0;
    *ret_nodes = (struct gr_read_nodes){};
    for (int i = 0; i < model->n; i++) {
        required |= (uint8_t)(model->at[i].is_required << i);
        ret_nodes->up |= (uint8_t)(model->at[i].is_up << i);
        ret_nodes->late |= (uint8_t)(model->at[i].is_late << i);
        ret_nodes->overdue |= (uint8_t)(model->at[i].is_overdue << i);
        ret_nodes->late_fallbacks |= (uint8_t)(model->at[i].is_fallback_late << i);
    }
    struct gr_read_quorum quorum =
        gr_read_quorum_make(model->n, &need, model->need_owners, required);
    for (uint8_t i = 0; i < model->n; i++) {
        const struct position *at = &model->at[i];
        gr_read_quorum_set(&quorum, i, GR_READ_ANSWERED);
        gr_read_quorum_withdraw(&quorum, i);
        if (!at->owes_value) {
            gr_read_quorum_set(&quorum, i, GR_READ_FAILED);
            gr_read_quorum_set(&quorum, i, at->owner);
        }
        if (at->is_covered)
            gr_read_quorum_ask_fallback(&quorum, i);
        gr_read_quorum_ask_fallback(&quorum, i);
        gr_read_quorum_end_fallback(
            &quorum, i, at->has_vote, at->has_near_vote ? GR_VOTER_NEAR : GR_VOTER_AWAY);
    }
    return quorum;
}

// Says which further answers the model assumes.
enum assumption { NONE, TIMELY, OPEN, ALL_POSSIBLE };

static bool owner_answers(const struct position *at, enum assumption assumed)
{
    if (at->owner == GR_READ_ASKED)
        return assumed >= (at->is_late ? OPEN : TIMELY);
    if (at->owner == GR_READ_UNASKED)
        return assumed == ALL_POSSIBLE && (at->is_up || at->is_required);
    return at->owner == GR_READ_ANSWERED;
}

static bool counts(const struct model *model, const struct position *at, enum assumption assumed)
{
    return owner_answers(at, assumed) || (model->by_site ? at->has_near_vote : at->has_vote) ||
           (at->is_covered && assumed >= (at->is_fallback_late ? OPEN : TIMELY)) ||
           assumed == ALL_POSSIBLE;
}

// Returns the number of answers that R still lacks.
static int lack(const struct model *model, enum assumption assumed)
{
    int lacking[SITES] = {model->least[0], model->least[1]};
    for (int i = 0; i < model->n; i++)
        lacking[model->at[i].site] -= counts(model, &model->at[i], assumed);
    return GR_MAX(lacking[0], 0) + GR_MAX(lacking[1], 0);
}

static bool meets_pr(const struct model *model, enum assumption assumed)
{
    int owners = 0;
    for (int i = 0; i < model->n; i++)
        owners += owner_answers(&model->at[i], assumed);
    return owners >= model->need_owners;
}

static bool suffices(const struct model *model, enum assumption assumed)
{
    for (int i = 0; i < model->n; i++)
        if (model->at[i].is_required && !owner_answers(&model->at[i], assumed))
            return false;
    return lack(model, assumed) == 0 && meets_pr(model, assumed);
}

static bool can_be_asked(const struct position *at)
{
    return at->owner == GR_READ_UNASKED && at->is_up;
}

// read_quorum-3.
static bool awaits_value(const struct model *model)
{
    struct model without_hints = *model;
    for (int i = 0; i < model->n; i++)
        without_hints.at[i].has_vote = without_hints.at[i].has_near_vote = false;
    bool needs_hints = lack(&without_hints, NONE) > 0;
    for (int i = 0; i < model->n; i++)
        if (model->at[i].owes_value &&
            !(needs_hints ? model->at[i].is_overdue : model->at[i].is_late))
            return true;
    return false;
}

static enum gr_read_step step_of(const struct model *model)
{
    if (suffices(model, NONE))
        return awaits_value(model) ? GR_READ_WAIT : GR_READ_ENOUGH;
    if (!suffices(model, ALL_POSSIBLE))
        return GR_READ_LOST;
    if (!suffices(model, OPEN))
        return GR_READ_ASK;
    bool has_spare = false;
    for (int i = 0; i < model->n; i++)
        has_spare |= can_be_asked(&model->at[i]);
    return lack(model, TIMELY) > 0 || (has_spare && !meets_pr(model, TIMELY)) ? GR_READ_HEDGE
                                                                              : GR_READ_WAIT;
}

// read_quorum-1.
static void check_candidates(const struct model *model, uint8_t candidates)
{
    unsigned required = 0, helpful = 0, allowed = 0;
    for (int i = 0; i < model->n; i++) {
        const struct position *at = &model->at[i];
        struct model after = *model;
        after.at[i].owner = GR_READ_ASKED;
        required |= (unsigned)(at->is_required && at->owner == GR_READ_UNASKED) << i;
        helpful |= (unsigned)(can_be_asked(at) && lack(&after, OPEN) < lack(model, OPEN)) << i;
        allowed |=
            (unsigned)(can_be_asked(at) && (model->least[at->site] > 0 || model->need_owners > 0))
            << i;
    }
    if (required != 0 || helpful != 0)
        assert_int_equal(candidates, required != 0 ? required : helpful);
    else if (lack(model, OPEN) == 0 || model->need_owners > 0)
        assert_int_equal(candidates, allowed);
    else
        assert_int_equal(candidates & ~allowed, 0);
}

static void steps_have_their_meaning(void ** /*state*/)
{
    struct gr_random random;
    gr_random_init(&random, 1);
    int seen[STEPS] = {};
    for (int i = 0; i < STATES; i++) {
        struct model model = random_model(&random);
        struct gr_read_nodes nodes;
        struct gr_read_quorum quorum = quorum_of(&model, &nodes);
        enum gr_read_step step = gr_read_quorum_next(&quorum, &nodes);
        assert_int_equal(step, step_of(&model));
        check_candidates(&model, gr_read_quorum_candidates(&quorum, nodes.up));
        seen[step]++;
    }
    for (int step = 0; step < STEPS; step++)
        assert_true(seen[step] > STATES / 100);
}

// get_degraded-1.
static void empty_fallback_counts_beside_an_owner(void ** /*state*/)
{
    struct gr_need need = gr_need_any(3, 2);
    struct gr_read_quorum quorum = gr_read_quorum_make(3, &need, 0, 0);
    gr_read_quorum_set(&quorum, 0, GR_READ_ANSWERED);
    quorum.replaced = 0b010;
    assert_true(gr_read_quorum_is_met(&quorum));
    assert_int_equal(gr_read_quorum_vacant(&quorum, &(struct gr_read_nodes){}), 0b100);
    gr_read_quorum_set(&quorum, 0, GR_READ_ASKED);
    assert_int_equal(gr_read_quorum_counted(&quorum), 0);
}

// get_degraded-1. The only owner that is up is asked, although a hint has filled its position.
static void hint_does_not_replace_the_last_owner(void ** /*state*/)
{
    struct gr_need need = gr_need_any(3, 2);
    struct gr_read_quorum quorum = gr_read_quorum_make(3, &need, 0, 0);
    gr_read_quorum_ask_fallback(&quorum, 0);
    gr_read_quorum_end_fallback(&quorum, 0, true, GR_VOTER_NEAR);
    assert_int_equal(gr_read_quorum_candidates(&quorum, 0b001), 0b001);
    gr_read_quorum_set(&quorum, 0, GR_READ_ASKED);
    assert_int_equal(gr_read_quorum_candidates(&quorum, 0b001), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(steps_have_their_meaning),
        cmocka_unit_test(empty_fallback_counts_beside_an_owner),
        cmocka_unit_test(hint_does_not_replace_the_last_owner),
    };
    return cmocka_run_group_tests_name("read_quorum", tests, NULL, NULL);
}
