// Collects the parts of a commit at their coordinator, and puts their writes into one proposal.
//
// It also takes the steps of a commit across partitions. The rules are those of commit_parts.c and commit_atomic.c.
//
// Owns: node->gathering. The list of the parts is in the arena of the first to arrive.
#include "core/command/execute.h"

struct gr_commit_parts {
    struct gr_map_node by_transaction;
    struct gr_task *first;
    struct gr_list all;
};

static struct gr_task *part_of(struct gr_list_node *link)
{
    return link == NULL ? NULL : GR_CONTAINER(link, struct gr_task, link);
}

// The result belongs to the caller.
static struct gr_list take_parts(struct gr_node *node, struct gr_commit_parts *parts)
{
    gr_map_remove(&node->gathering, &parts->by_transaction);
    return parts->all;
}

void gr_task_refuse_parts(struct gr_node *node, struct gr_task *part, enum gr_err err)
{
    struct gr_list all = take_parts(node, part->parts);
    while ((part = part_of(gr_list_take(&all))) != NULL)
        gr_task_refuse(node, part, err);
}

// commit_parts-1. *ret_weight is 0 if no part writes.
static enum gr_err check(
    struct gr_node *node, const struct gr_list *all, struct gr_term *term, size_t *ret_weight)
{
    bool adds = false;
    *ret_weight = 0;
    for (struct gr_task *part = part_of(all->first); part != NULL;
        part = part_of(part->link.after)) {
        const struct gr_key *key = gr_task_key(part);
        struct gr_record *draft = &part->command.draft;
        if (term == NULL || gr_task_has_lost_lock(node, part) ||
            gr_latch_find(node, key)->is_agreeing ||
            (gr_latch_find(node, key)->prepared != NULL && !gr_record_empty(draft)) ||
            !gr_kept_value_restore(
                gr_locks_find(node, key, &part->owner), &part->call.arena, draft))
            return GR_ERR_RESTART;
        if (gr_record_empty(draft))
            continue;
        if (!gr_draft_is_sound(draft, GR_STRICT_ACTOR) || gr_draft_shares(draft) > 0)
            return GR_ERR_INVALID;
        if (!gr_task_is_strict(part) && gr_dots_are_closed(node, key))
            return GR_ERR_STRICT_CLOSED;
        adds |= gr_term_adds(node, draft);
        *ret_weight += gr_strict_weight(key, draft);
    }
    const struct gr_command *command = &part_of(all->first)->command;
    bool records = command->commit != NULL && command->step == GR_STEP_RECORD;
    if (records && (*ret_weight == 0 || !gr_commits_have_room(term)))
        return *ret_weight == 0 ? GR_ERR_INVALID : GR_ERR_BUSY;
    return *ret_weight == 0 ? GR_OK : gr_task_may_propose(node, term, *ret_weight, adds);
}

// commit_atomic-1. Gives the parts their prepared drafts. Another node may have resolved the commit.
static enum gr_err take_prepared(
    struct gr_node *node, const struct gr_list *all, struct gr_term *term)
{
    const struct gr_commit *prepared =
        term != NULL ? gr_commits_prepared(term, part_of(all->first)->command.commit->id) : NULL;
    if (prepared == NULL || prepared->write_count != all->count)
        return GR_ERR_RESTART;
    const struct gr_prepared_write *write = prepared->write;
    for (struct gr_task *part = part_of(all->first); part != NULL;
        part = part_of(part->link.after), write++) {
        if (!gr_key_equal(&write->key, gr_task_key(part)) || gr_task_has_lost_lock(node, part))
            return GR_ERR_RESTART;
        part->command.draft = write->draft;
    }
    return GR_OK;
}

// commit_atomic-1. The parts then write nothing.
static void prepare(struct gr_node *node, const struct gr_list *all, struct gr_term *term)
{
    struct gr_commit commit = *part_of(all->first)->command.commit;
    struct gr_prepared_write *write =
        gr_arena_array(&node->scratch, struct gr_prepared_write, all->count);
    commit.other_count = 0;
    commit.write = write;
    for (struct gr_task *part = part_of(all->first); part != NULL;
        part = part_of(part->link.after)) {
        struct gr_command *command = &part->command;
        if (!gr_record_empty(&command->draft))
            write[commit.write_count++] = (struct gr_prepared_write){
                command->request.key, command->draft, command->request.id, command->follows};
        command->draft = GR_RECORD_NOTHING;
    }
    gr_commits_prepare(node, term, &commit);
}

// execute_reply-2. The voters may have freed space since their last votes.
static void refuse_after_round(
    struct gr_node *node, struct gr_commit_parts *parts, struct gr_term *term)
{
    struct gr_list all = take_parts(node, parts);
    for (struct gr_task *part; (part = part_of(gr_list_take(&all))) != NULL;) {
        part->result = (struct gr_result){
            .outcome = GR_REJECTED, .err = GR_ERR_NO_SPACE, .disk_full = true, .now = node->wall};
        gr_task_confirm(node, part, term, false);
    }
}

static void commit(struct gr_node *node, struct gr_commit_parts *parts)
{
    struct gr_term *term = gr_task_term(node, parts->first);
    const struct gr_command *first = &parts->first->command;
    bool applies = gr_command_applies(first);
    size_t weight = 0;
    enum gr_err err =
        applies ? take_prepared(node, &parts->all, term) : check(node, &parts->all, term, &weight);
    if (err == GR_ERR_NO_SPACE && !node->low_space) {
        refuse_after_round(node, parts, term);
        return;
    }
    if (err != GR_OK) {
        gr_task_refuse_parts(node, parts->first, err);
        return;
    }
    bool prepares = weight > 0 && first->commit != NULL && first->step == GR_STEP_PREPARE;
    bool writes = applies || (weight > 0 && !prepares);
    bool has_round = writes || prepares || first->confirms; // commit_parts-4
    struct gr_list all = take_parts(node, parts);
    if (prepares)
        prepare(node, &all, term);
    struct gr_task *part;
    for (part = part_of(all.first); part != NULL; part = part_of(part->link.after)) {
        const struct gr_record *draft = &part->command.draft;
        part->result = (struct gr_result){.written = !gr_record_empty(draft), .now = node->wall};
        if (!gr_task_is_strict(part))
            gr_pending_add(gr_latch_find(node, gr_task_key(part)), &part->pending);
        if (part->result.written)
            gr_task_propose(node, part, term, draft);
    }
    if (applies)
        gr_commits_note_applied(term, first->commit->id);
    else if (writes && first->commit != NULL)
        gr_commits_record(node, term, first->commit);
    for (part = part_of(all.first); part != NULL && has_round; part = part_of(part->link.after))
        gr_task_confirm(node, part, term, writes);
    while ((part = part_of(gr_list_take(&all))) != NULL) {
        if (!part->command.keeps_lock) // Other commands may run now.
            gr_locks_release(node, gr_task_key(part), &part->owner);
        if (!has_round)
            gr_task_reply(node, part);
    }
}

void gr_task_gather(struct gr_node *node, struct gr_task *part)
{
    uint64_t hash = part->owner.transaction + part->partition;
    for (struct gr_map_node *link = gr_map_first(&node->gathering, hash); link != NULL;
        link = gr_map_again(link)) {
        struct gr_commit_parts *other = GR_CONTAINER(link, struct gr_commit_parts, by_transaction);
        if (other->first->partition == part->partition &&
            other->first->owner.member == part->owner.member)
            part->parts = other;
    }
    if (part->parts == NULL) {
        part->parts = gr_arena_new(&part->call.arena, struct gr_commit_parts);
        part->parts->first = part;
        gr_map_insert(&node->gathering, &part->parts->by_transaction, hash);
        gr_call_account(node, &part->call);
    }
    part->state = GR_TASK_GATHERING;
    gr_list_append(&part->parts->all, &part->link);
    if (part->parts->all.count >= part->parts->first->command.parts)
        commit(node, part->parts);
    else
        gr_task_set_timer(node, part, part->call.timeout);
}

// resolve-1.
void gr_task_resolve(struct gr_node *node, struct gr_task *task, struct gr_term *term)
{
    struct gr_commit_id id = task->command.commit->id;
    enum gr_commit_step step = task->command.step;
    const struct gr_commit *prepared = gr_commits_prepared(term, id);
    task->result = (struct gr_result){.now = node->wall};
    if (step == GR_STEP_APPLY && prepared != NULL) {
        for (const struct gr_prepared_write *write = prepared->write;
            write < prepared->write + prepared->write_count; write++)
            (void)gr_term_write(node, term,
                &(struct gr_proposal){.key = &write->key,
                    .draft = &write->draft,
                    .id = write->id,
                    .follows = write->follows,
                    .is_prepared = true});
        gr_commits_note_applied(term, id);
    } else if (step == GR_STEP_DISCARD) {
        gr_commits_discard(node, term, id);
    } else if (step >= GR_STEP_ASK) {
        if (step == GR_STEP_REVOKE)
            gr_locks_release_all(node, &task->owner);
        task->result.integer =
            gr_commits_outcome(term, id, gr_locks_exist(node, task->command.transaction));
    }
    if (step >= GR_STEP_ASK && task->result.integer == GR_COMMIT_OPEN)
        gr_task_reply(node, task);
    else
        gr_task_confirm(node, task, term, false);
}

void gr_execute_deinit(struct gr_node *node)
{
    struct gr_map *all = &node->gathering;
    for (uint32_t i = 0; i < all->bucket_count; i++)
        while (all->bucket[i] != NULL)
            gr_map_remove(all, all->bucket[i]);
    gr_map_deinit(all);
}
