// Chooses the operations of a run without a pattern, in which only conditional commands use the keys.
//
//   strict_conditional-1  A single command is conditional. Plain and merged commands may be stale.
//   strict_conditional-2  Each unit of a block begins with a read, and its second step always writes. That makes it
//       conditional, whatever its other steps are.
//   strict_conditional-3  Only SET NX writes a short TTL, and no command keeps that TTL under another value. Other
//       expired values are not deleted when they are found, so a slower clock could see them again.
#include "sim/world.h"

static uint32_t below(struct sim_strict *strict, uint32_t bound)
{
    return (uint32_t)gr_random_below(&strict->random, bound);
}

// The first key is a string, so that each tag has a command that writes whatever the key holds.
void sim_conditional_init(struct sim *sim)
{
    struct sim_strict *strict = &sim->strict;
    for (struct sim_strict_tag *tag = strict->tag; tag < strict->tag + strict->tags; tag++) {
        tag->kind[0] = below(strict, 2) == 0 ? SIM_STRICT_TEXT : SIM_STRICT_NUMBER;
        for (int key = 0; key < strict->keys; key++)
            if (tag->kind[key] <= SIM_STRICT_NUMBER && below(strict, 3) == 0)
                tag->locks |= 1U << key;
    }
    strict->blocks = GR_MAX(strict->blocks, 100);
    strict->flushes = 0;
}

// strict_conditional-1.
static bool is_conditional(const struct sim_strict_step *step)
{
    if (step->op != GR_OP_UPDATE)
        return false;
    if (step->verb == GR_VERB_SET)
        return step->nx || step->xx || step->want_old || step->keep_ttl;
    if (step->verb == GR_VERB_INSERT)
        return step->nx && step->type == GR_TYPE_HASH;
    return step->verb == GR_VERB_GETDEL || step->verb == GR_VERB_APPEND ||
           step->verb == GR_VERB_POP;
}

// strict_conditional-3.
static struct sim_strict_step draw_step(struct sim_strict *strict, int tag, bool is_block)
{
    struct sim_strict_step step = sim_strict_draw_step(strict, tag, is_block);
    step.ttl_ms = step.ttl_ms != 0 ? SIM_STRICT_LONG_TTL_MS : 0;
    bool keeps_ttl = step.keep_ttl || step.verb == GR_VERB_APPEND || step.verb == GR_VERB_ADD;
    if (!(strict->tag[tag].locks >> step.key & 1) || !(keeps_ttl || step.nx))
        return step;
    return (struct sim_strict_step){.op = GR_OP_UPDATE,
        .verb = GR_VERB_SET,
        .type = GR_TYPE_STRING,
        .key = step.key,
        .number = step.number,
        .nx = true,
        .ttl_ms = 1 + below(strict, SIM_STRICT_SHORT_TTL_MS)};
}

// A key of several types can refuse an insertion, and a set may have the member already.
static bool always_writes(const struct sim_strict_tag *tag, const struct sim_strict_step *step)
{
    if (step->op != GR_OP_UPDATE || step->nx || step->xx ||
        tag->kind[step->key] == SIM_STRICT_MIXED)
        return false;
    return step->verb == GR_VERB_SET || step->verb == GR_VERB_APPEND || step->verb == GR_VERB_ADD ||
           (step->verb == GR_VERB_INSERT && step->type != GR_TYPE_SET);
}

// strict_conditional-2.
static void draw_block(struct sim_strict *strict, struct sim_strict_op *op)
{
    op->count = 2 + (int)below(strict, SIM_STRICT_STEPS_MAX - 1);
    op->declares = below(strict, 4) > 0;
    op->units = op->declares && below(strict, 4) == 0 ? op->count / 2 : 1;
    op->is_parallel = op->units == 1 && below(strict, 2) == 0;
    op->discards = op->units == 1 && below(strict, 16) == 0;
    for (int i = 0, position = 0; i < op->count; i++, position++) {
        struct sim_strict_step *step = &op->step[i];
        int unit = i * op->units / op->count;
        position = i > 0 && step[-1].unit != unit ? 0 : position;
        do
            *step = draw_step(strict, op->tag, true);
        while ((position == 0 && step->op != GR_OP_GET) ||
               (position == 1 && !always_writes(&strict->tag[op->tag], step)));
        step->unit = unit;
    }
}

struct sim_strict_op sim_conditional_draw(struct sim_strict *strict, int node, int tag)
{
    struct sim_strict_op op = {.node = node, .tag = tag, .count = 1};
    if (gr_random_chance(&strict->random, strict->blocks)) {
        draw_block(strict, &op);
        return op;
    }
    do
        op.step[0] = draw_step(strict, tag, false);
    while (!is_conditional(&op.step[0]));
    return op;
}
