// The parts of a command that concern the ranks of a sorted set or a list (data/score.c; §4.4).
//
//   edit_ordered-1  The conditions of ZADD are decided for each member, against the state that the
//       coordinator has. Writes of two coordinators merge without them.
//   edit_ordered-2  The name of a pushed element is the id of its request and its number there. Its rank
//       is next to that of the first or last element. Elements that were pushed concurrently can have the same rank, and
//       are then ordered by name.
//
// Owns: nothing. Results are in node->scratch.
#include "core/command/command.h"
#include "core/data/score.h"

// edit_ordered-1. `old` is NULL for a new member.
static bool is_allowed(const struct gr_request *request, const uint64_t *old, uint64_t rank)
{
    if (old == NULL)
        return !request->xx;
    return !request->nx && (!(request->options & GR_ONLY_GREATER) || rank > *old) &&
           (!(request->options & GR_ONLY_LESS) || rank < *old);
}

static const struct gr_record *member_of(const struct gr_decision *d, struct gr_bytes name)
{
    static const struct gr_record none;
    return d->read.value.type == GR_TYPE_NONE ? &none : gr_folder_find(d->seen, GR_TYPE_ZSET, name);
}

struct gr_request gr_edit_scores(struct gr_node *node, struct gr_decision *d)
{
    const struct gr_request *request = d->request;
    struct gr_bytes *name = gr_arena_array(&node->scratch, struct gr_bytes, request->scope.count);
    struct gr_bytes *value = gr_arena_array(&node->scratch, struct gr_bytes, request->scope.count);
    struct gr_request allowed = {.scope = {.type = GR_TYPE_ZSET, .name = name}, .values = value};
    for (uint32_t i = 0; i < request->scope.count; i++) {
        struct gr_bytes payload;
        uint64_t old, rank = gr_rank_split(request->values[i], &payload);
        bool exists = gr_score_find(member_of(d, request->scope.name[i]), &old);
        if (!is_allowed(request, exists ? &old : NULL, rank))
            continue;
        d->result.integer += !exists || (old != rank && (request->options & GR_COUNT_CHANGED));
        name[allowed.scope.count] = request->scope.name[i];
        value[allowed.scope.count++] = request->values[i];
    }
    return allowed;
}

enum gr_err gr_edit_score_increment(struct gr_node *node, struct gr_decision *d, bool *ret_allowed)
{
    const struct gr_request *request = d->request;
    const struct gr_value *value = &d->read.value;
    *ret_allowed = false;
    if (value->type != GR_TYPE_NONE && value->type != GR_TYPE_ZSET)
        return GR_ERR_WRONG_TYPE;
    const struct gr_record *member = member_of(d, request->scope.name[0]);
    uint64_t old, rank = gr_score_after(member, request->amount);
    bool exists = gr_score_find(member, &old);
    if (!is_allowed(request, exists ? &old : NULL, rank))
        return GR_OK;
    gr_number sum = gr_score_increments(member);
    if (!gr_number_fits(sum, false) || !gr_number_fits(sum + request->amount, false))
        return GR_ERR_OVERFLOW;
    enum gr_err err = exists ? GR_OK
                             : gr_decide_limit(d, gr_value_has_room(d->seen, value, GR_TYPE_ZSET, 1,
                                                      request->scope.name[0].size));
    *ret_allowed = err == GR_OK;
    d->result.old_value = gr_rank_join(&node->scratch, rank, gr_bytes(NULL, 0));
    return err;
}

// edit_ordered-2.
uint64_t gr_edit_bytes_ahead(const struct gr_request *request)
{
    enum { PUSH_BYTES = 3 * GR_RANK_BYTES }; // that gr_edit_pushes adds to an element
    return request->bytes_ahead == 0 ? 0
                                     : request->bytes_ahead + (uint64_t)request->limit * PUSH_BYTES;
}

struct gr_request gr_edit_pushes(struct gr_node *node, struct gr_decision *d)
{
    const struct gr_request *request = d->request;
    const struct gr_result *read = &d->read;
    struct gr_request pushes = {.scope.type = GR_TYPE_LIST};
    if (request->xx && read->value.type == GR_TYPE_NONE)
        return pushes;
    struct gr_bytes *value = gr_arena_array(&node->scratch, struct gr_bytes, request->scope.count);
    struct gr_bytes *name = gr_arena_array(&node->scratch, struct gr_bytes, request->scope.count);
    uint64_t rank = read->item_count > 0 ? read->item[0].rank : GR_RANK_ZERO;
    if (read->item_count == 0 && read->value.count > 0) { // working-6
        struct gr_census all = gr_folder_census(d->seen);
        rank = request->scope.section->reverse ? all.high : ~all.not_low;
    }
    for (uint32_t i = 0; i < request->scope.count; i++) {
        rank = request->scope.section->reverse ? rank + 1 : rank - 1;
        value[i] = gr_rank_join(&node->scratch, rank, request->values[i]);
        name[i] = gr_rank_join(&node->scratch, request->id.run,
            gr_rank_join(&node->scratch, request->id.number, request->scope.name[i]));
    }
    pushes.scope.name = name;
    pushes.scope.count = request->scope.count;
    pushes.values = value;
    d->result.integer = read->value.count + request->scope.count;
    return pushes;
}
