// One Redis server for the strict workload: what each request replies, and what it does to its key.
//
// A key of type SIM_STRICT_UNKNOWN accepts every reply, until a request shows or replaces all of it.
#include <string.h>

#include "core/data/score.h"
#include "sim/strict.h"

static const struct sim_strict_value nothing, unknown = {.type = SIM_STRICT_UNKNOWN};

static bool is_equal(const struct sim_strict_value *a, const struct sim_strict_value *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

static uint32_t digits_of(uint64_t number)
{
    uint32_t count = 1;
    for (; number >= 10; number /= 10)
        count++;
    return count;
}

static struct sim_strict_value string_of(uint64_t number, int64_t expires)
{
    return (struct sim_strict_value){GR_TYPE_STRING, digits_of(number), expires, {number}};
}

// ---- reads -----------------------------------------------------------------------------------

static bool shows_all(const struct sim_strict_step *step)
{
    uint32_t type = step->shown.type;
    return type == GR_TYPE_NONE || type == GR_TYPE_STRING ||
           (type == step->type && step->names == 0 && !step->is_partial);
}

static bool get(const struct sim_strict_step *step, struct sim_strict_value *value)
{
    const struct sim_strict_value *shown = &step->shown;
    if (value->type == SIM_STRICT_UNKNOWN) {
        *value = shows_all(step) ? *shown : unknown;
        return true;
    }
    if (shows_all(step))
        return is_equal(shown, value);
    bool is_same = shown->type == value->type && shown->expires == value->expires;
    for (int name = 0; name < SIM_STRICT_NAMES && shown->type == step->type; name++)
        if (step->names >> name & 1)
            is_same &= !((shown->shape ^ value->shape) >> name & 1) &&
                       shown->item[name] == value->item[name];
    return is_same;
}

// ---- collections -----------------------------------------------------------------------------

static void put(struct sim_strict_value *value, enum gr_type type, int name, uint64_t number)
{
    value->type = type;
    value->shape |= 1U << name;
    value->item[name] = type == GR_TYPE_SET ? 0
                        : type == GR_TYPE_ZSET
                            ? gr_rank_add(GR_RANK_ZERO, (gr_number)number * GR_NUMBER_ONE)
                            : number;
}

static void put_all(const struct sim_strict_step *step, struct sim_strict_value *value)
{
    for (int name = 0; name < SIM_STRICT_NAMES; name++)
        if (step->names >> name & 1)
            put(value, step->type, name, step->number + (uint64_t)name);
}

static void take(struct sim_strict_value *value, uint32_t names)
{
    value->shape &= ~names;
    for (int name = 0; name < SIM_STRICT_NAMES; name++)
        value->item[name] = names >> name & 1 ? 0 : value->item[name];
    if (value->shape == 0)
        *value = nothing;
}

static bool push(const struct sim_strict_step *step, struct sim_strict_value *list)
{
    uint32_t length = list->shape + (uint32_t)__builtin_popcount(step->names);
    list->type = GR_TYPE_LIST;
    for (int name = 0; name < SIM_STRICT_NAMES && length <= SIM_STRICT_ITEMS; name++) {
        if (!(step->names >> name & 1))
            continue;
        if (!step->reverse)
            memmove(list->item + 1, list->item, list->shape * sizeof *list->item);
        list->item[step->reverse ? list->shape : 0] = step->number + (uint64_t)name;
        list->shape++;
    }
    if (length > SIM_STRICT_ITEMS)
        *list = unknown;
    return step->integer == length;
}

static bool pop_list(const struct sim_strict_step *step, struct sim_strict_value *list)
{
    uint32_t count = GR_MIN(step->count, list->shape);
    bool is_same = step->integer == count;
    for (uint32_t i = 0; i < count; i++) {
        list->shape--;
        is_same &= step->shown.item[i] == list->item[step->reverse ? list->shape : 0];
        if (!step->reverse)
            memmove(list->item, list->item + 1, list->shape * sizeof *list->item);
        list->item[list->shape] = 0;
    }
    if (list->shape == 0)
        *list = nothing;
    return is_same;
}

static bool pop_ranks(const struct sim_strict_step *step, struct sim_strict_value *zset)
{
    uint32_t names = 0;
    bool is_same = true;
    for (uint32_t i = 0; i < step->count && zset->shape != 0; i++) {
        int best = __builtin_ctz(zset->shape);
        for (int name = best + 1; name < SIM_STRICT_NAMES; name++)
            if ((zset->shape >> name & 1) &&
                (zset->item[name] >= zset->item[best]) == step->reverse)
                best = name;
        is_same &= step->shown.item[best] == zset->item[best];
        names |= 1U << best;
        take(zset, 1U << best);
    }
    return is_same && step->shown.shape == names && step->integer == __builtin_popcount(names);
}

static bool pop_member(
    const struct sim_strict_step *step, uint32_t names, struct sim_strict_value *set)
{
    bool is_same = step->integer == (set->shape != 0) && (names & ~set->shape) == 0 &&
                   step->integer == __builtin_popcount(names);
    take(set, names);
    return is_same;
}

static bool insert(const struct sim_strict_step *step, struct sim_strict_value *value)
{
    if (step->type == GR_TYPE_LIST)
        return push(step, value);
    int added = __builtin_popcount(step->names & ~value->shape);
    if (!step->nx || added > 0)
        put_all(step, value);
    return step->integer == added;
}

// ---- all verbs -------------------------------------------------------------------------------

static bool add(const struct sim_strict_step *step, struct sim_strict_value *value)
{
    if (step->type == GR_TYPE_STRING) {
        *value = string_of(value->item[0] + step->number, value->expires);
        return (uint64_t)step->integer == value->item[0];
    }
    int name = __builtin_ctz(step->names);
    if (!(value->shape >> name & 1))
        put(value, step->type, name, step->number);
    else if (step->type == GR_TYPE_ZSET)
        value->item[name] = gr_rank_add(value->item[name], (gr_number)step->number * GR_NUMBER_ONE);
    else
        value->item[name] += step->number;
    return step->shown.item[0] == value->item[name];
}

static bool append(const struct sim_strict_step *step, struct sim_strict_value *value)
{
    value->type = GR_TYPE_STRING;
    for (uint32_t i = 0; i < digits_of(step->number); i++, value->shape++)
        value->item[0] *= 10;
    value->item[0] += step->number;
    return step->integer == value->shape;
}

static bool replace(const struct sim_strict_step *step, struct sim_strict_value *value)
{
    bool writes = value->type == GR_TYPE_NONE ? !step->xx : !step->nx;
    bool is_same = !step->want_old || step->shown.item[0] == value->item[0];
    if (writes && step->type == GR_TYPE_STRING) {
        *value = string_of(step->number, step->keep_ttl ? value->expires : step->expires);
    } else if (writes) {
        *value = (struct sim_strict_value){.expires = step->expires};
        put_all(step, value);
    }
    if (step->verb == GR_VERB_RESTORE)
        return step->integer == (writes ? GR_RESTORE_WRITTEN : GR_RESTORE_PRESENT);
    return step->op == GR_OP_PUT || (is_same && step->written == writes);
}

static bool update(
    const struct sim_strict_step *step, uint32_t popped, struct sim_strict_value *value)
{
    const struct sim_strict_value old = *value;
    bool exists = old.type != GR_TYPE_NONE;
    switch (step->verb) {
    case GR_VERB_SET:
    case GR_VERB_RESTORE:
        return replace(step, value);
    case GR_VERB_DELETE:
    case GR_VERB_GETDEL:
        *value = nothing;
        return step->op != GR_OP_UPDATE ||
               (step->integer == exists &&
                   (step->verb == GR_VERB_DELETE || step->shown.item[0] == old.item[0]));
    case GR_VERB_APPEND:
        return append(step, value);
    case GR_VERB_EXPIRE:
    case GR_VERB_PERSIST:
        value->expires = exists ? step->expires : 0;
        return step->integer == (step->verb == GR_VERB_EXPIRE ? exists : old.expires != 0);
    case GR_VERB_ADD:
        return add(step, value);
    case GR_VERB_INSERT:
        return insert(step, value);
    case GR_VERB_REMOVE:
        take(value, step->names);
        return step->integer == __builtin_popcount(step->names & old.shape);
    case GR_VERB_POP:
        if (step->type == GR_TYPE_SET)
            return pop_member(step, popped, value);
        return step->type == GR_TYPE_LIST ? pop_list(step, value) : pop_ranks(step, value);
    default:
        gr_unreachable("the clients use no other verb");
    }
}

static bool needs_type(const struct sim_strict_step *step)
{
    enum gr_verb verb = step->verb;
    return verb == GR_VERB_GETDEL || verb == GR_VERB_APPEND || step->want_old ||
           step->op == GR_OP_PUT || (verb >= GR_VERB_ADD && verb <= GR_VERB_POP);
}

static bool replaces_anything(const struct sim_strict_step *step)
{
    bool sets = step->verb == GR_VERB_SET || step->verb == GR_VERB_RESTORE;
    return !needs_type(step) &&
           (step->verb == GR_VERB_DELETE || (sets && !(step->nx || step->xx || step->keep_ttl)));
}

bool sim_strict_apply(const struct sim_strict_step *step, bool is_answered, uint32_t choice,
    struct sim_strict_value *value)
{
    if (step->op == GR_OP_GET)
        return !is_answered || get(step, value);
    if (value->type == SIM_STRICT_UNKNOWN) {
        if (replaces_anything(step))
            (void)update(step, 0, value);
        return true;
    }
    bool is_wrong = needs_type(step) && value->type != GR_TYPE_NONE && value->type != step->type;
    bool has_reply = step->state == SIM_STRICT_ANSWERED && step->err == GR_OK;
    bool is_same = is_wrong || update(step, has_reply ? step->shown.shape : 1U << choice, value);
    return !is_answered || (is_same && is_wrong == (step->err == GR_ERR_WRONG_TYPE));
}

bool sim_strict_is_pure(const struct sim_strict_step *step)
{
    if (step->op != GR_OP_UPDATE)
        return step->op == GR_OP_GET;
    if (step->err != GR_OK)
        return true;
    if (step->verb == GR_VERB_SET)
        return !step->written;
    return step->integer == 0 && !gr_verb_may_create(step->verb);
}
