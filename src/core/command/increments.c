// Combines the increments that queue on a hot key into one command and one write (§4.5).
//
// While a write of a key is unanswered, the coordinator collects further increments of that key
// until the next tick. It executes their sum as one increment, and computes each reply from the
// total.
//
//   increments-1  The increments of a group are integers with one sign, for the same key, field and
//       quorums. If their total is in range, so is every intermediate sum.
//   increments-2  The group's quorum read starts after its last increment has arrived (execute-1).
//   increments-3  Every increment gets the outcome and the later acknowledgements of the one write.
//       If the total is refused as invalid, for example as an overflow, each is executed alone.
//
//   open -tick, or full-> executing -result-> late, until all replicas have acknowledged
//
// Owns: a copy of the first command, in the call's arena. Limits: OPEN_MAX open groups of
// MEMBERS_MAX increments.
#include "core/command/command.h"

enum { OPEN_MAX = 64, MEMBERS_MAX = 64 };

struct member {
    struct gr_asker asker; // with the request's ticket
    struct gr_request_id id;
    gr_number amount;
};

struct group {
    struct gr_call call;
    struct gr_list_node link; // in node->open_increments
    struct gr_command first;
    gr_number total;
    struct member *member;
    uint32_t count;
};

// ---- executing -------------------------------------------------------------------------------

static void execute_each(struct gr_node *node, struct group *group)
{
    struct gr_command command = group->first;
    for (uint32_t i = 0; i < group->count; i++) {
        const struct member *member = &group->member[i];
        command.request.ticket = member->asker.ticket;
        command.request.id = member->id;
        command.request.amount = member->amount;
        gr_execute_start(node, &member->asker, &command);
        command.replica = NULL; // it may be older than the next increment
    }
    gr_call_free(node, &group->call);
}

static void tell_sum(struct gr_node *node, const struct group *group, uint32_t i,
    const struct gr_result *total, gr_number sum)
{
    char digits[GR_NUMBER_TEXT_BYTES];
    struct gr_result result = *total;
    if (total->old_value.size > 0) {
        result.integer = (int64_t)(sum / GR_NUMBER_ONE);
        result.old_value = gr_bytes(digits, gr_number_print(sum, digits));
        result.existed |= i > 0;
    }
    gr_asker_tell(node, &group->member[i].asker, &result, true);
}

// increments-3.
static void on_result(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled)
{
    (void)settled;
    struct group *group = gr_call_find(node, GR_CALL_INCREMENTS, asker->call);
    gr_assert(group != NULL);
    if (result->outcome == GR_REJECTED && gr_err_info(result->err)->class == GR_CLASS_CALLER) {
        execute_each(node, group);
        return;
    }
    gr_number sum = result->integer * GR_NUMBER_ONE - group->total;
    for (uint32_t i = 0; i < group->count; i++) {
        sum += group->member[i].amount;
        tell_sum(node, group, i, result, sum);
    }
    if (result->outcome == GR_REJECTED || result->durable >= node->ring->n) {
        gr_call_free(node, &group->call);
        return;
    }
    gr_timer_set(
        &node->timers, &group->call.timer, gr_instant_after(node->now, group->call.timeout));
    gr_call_late(node, &group->call);
}

static void on_acked(
    struct gr_node *node, const struct gr_asker *asker, uint8_t acks, uint8_t durable, bool settled)
{
    struct group *group = gr_call_find(node, GR_CALL_INCREMENTS, asker->group);
    if (group == NULL)
        return;
    for (uint32_t i = 0; i < group->count; i++)
        gr_execute_acked(node, &group->member[i].asker, acks, durable, settled);
    if (settled && group->call.late.in)
        gr_call_free(node, &group->call);
}

static void execute(struct gr_node *node, struct group *group)
{
    gr_list_remove(&node->open_increments, &group->link);
    node->executing--;
    if (group->count == 1) {
        execute_each(node, group);
        return;
    }
    struct gr_command command = group->first;
    command.request.amount = group->total;
    command.replica = NULL; // increments-2
    uint64_t *ticket = gr_arena_array(&group->call.arena, uint64_t, group->count - 1);
    for (uint32_t i = 1; i < group->count; i++)
        ticket[command.combined_count++] = group->member[i].asker.ticket;
    command.combined = ticket;
    gr_call_account(node, &group->call);
    struct gr_asker asker = {.kind = GR_ASKER_HERE,
        .told = on_result,
        .later = on_acked,
        .call = group->call.id,
        .group = group->call.id};
    gr_probe(&node->probes, GR_PROBE_INCREMENTS_COMBINED);
    gr_execute_start(node, &asker, &command);
}

void gr_increments_execute(struct gr_node *node)
{
    while (node->open_increments.first != NULL)
        execute(node, GR_CONTAINER(node->open_increments.first, struct group, link));
}

// ---- collecting ------------------------------------------------------------------------------

static bool may_combine(const struct gr_node *node, const struct gr_command *command)
{
    const struct gr_request *request = &command->request;
    uint8_t n = node->ring->n;
    return command->kind == GR_COMMAND_RUN && request->verb == GR_VERB_ADD && !command->local &&
           request->add == GR_ADD_WHOLE && request->timeout.ns == 0 && request->r <= n &&
           request->w <= n && (request->pr | request->pw | request->dw) == 0 &&
           gr_node_has_room(node, 0);
}

// increments-1.
static bool joins(const struct group *group, const struct gr_command *command)
{
    const struct gr_request *first = &group->first.request, *request = &command->request;
    return group->first.mode == command->mode && gr_key_equal(&first->key, &request->key) &&
           first->r == request->r && first->w == request->w &&
           first->scope.count == request->scope.count &&
           (first->scope.count == 0 ||
               gr_bytes_equal(first->scope.name[0], request->scope.name[0])) &&
           (first->amount < 0) == (request->amount < 0) &&
           gr_number_fits(group->total + request->amount, true);
}

// NULL: the increment is executed at once.
static struct group *group_for(struct gr_node *node, const struct gr_command *command)
{
    const struct gr_latch *latch = gr_latch_find(node, &command->request.key);
    if (latch == NULL || (latch->pending.count == 0 && !latch->is_agreeing))
        return NULL;
    for (struct gr_list_node *at = node->open_increments.first; at != NULL; at = at->after)
        if (joins(GR_CONTAINER(at, struct group, link), command))
            return GR_CONTAINER(at, struct group, link);
    if (node->open_increments.count == OPEN_MAX)
        return NULL;
    struct group *group = gr_call_new(
        node, GR_CALL_INCREMENTS, sizeof *group, &(struct gr_asker){0}, node->config.write_timeout);
    struct gr_arena *arena = &group->call.arena;
    gr_command_copy(arena, command, &group->first);
    if (command->replica != NULL) {
        struct gr_record *replica = gr_arena_array(arena, struct gr_record, 1);
        *replica = gr_record_copy(arena, command->replica, false);
        group->first.replica = replica;
    }
    group->member = gr_arena_array(arena, struct member, MEMBERS_MAX);
    gr_call_account(node, &group->call);
    gr_list_append(&node->open_increments, &group->link);
    node->executing++;
    return group;
}

void gr_increments_start(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_command *command)
{
    struct group *group = may_combine(node, command) ? group_for(node, command) : NULL;
    if (group == NULL) {
        gr_execute_start(node, asker, command);
        return;
    }
    struct member *member = &group->member[group->count++];
    *member = (struct member){*asker, command->request.id, command->request.amount};
    member->asker.ticket = command->request.ticket;
    group->total += member->amount;
    gr_hybrid *sent = &group->first.request.sent; // abandoned-1; 0 stands for the present
    *sent = *sent == 0 || command->request.sent == 0 ? 0 : GR_MAX(*sent, command->request.sent);
    if (group->count == MEMBERS_MAX)
        execute(node, group);
}
