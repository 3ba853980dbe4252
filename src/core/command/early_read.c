// Reads a key while its claim is still unanswered, which saves a round trip on a slow link (§4.5).
//
// The command still waits for every grant (claim-1). Only its quorum read begins earlier.
//
//   early_read-1  The read begins when an uncontested claim is first repeated. Prompt rivals cause none.
//   early_read-2  It is used only if every rival was idle from its start until that rival's grant (claim-7).
//       It then has each write that a rival has acknowledged.
//   early_read-3  A failed or degraded early read is discarded, and the command reads again.
//
// Owns: struct gr_early_read, in the arena of its task.
#include "core/command/execute.h"

struct gr_early_read {
    struct gr_instant begun;
    enum { RUNNING, KEPT, DISCARDED } state;
    struct gr_result result; // if KEPT
    struct gr_record merged;
    gr_task_resumer *resume; // if the grant came first
};

static void keep(struct gr_node *node, struct gr_task *task, const struct gr_result *read)
{
    struct gr_early_read *early = task->early_read;
    early->merged = gr_record_copy(&task->call.arena, read->merged, false);
    early->result = (struct gr_result){.merged = &early->merged,
        .combined = read->combined,
        .replicas_differ = read->replicas_differ};
    early->state = KEPT;
    gr_call_account(node, &task->call);
}

static void on_read(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_result *read, bool settled)
{
    (void)settled;
    struct gr_task *task = gr_call_find(node, GR_CALL_EXECUTE, asker->call);
    if (task == NULL || task->early_read->state != RUNNING)
        return;
    gr_assert(task->state == CLAIMING || task->state == READING);
    bool is_usable = read->err == GR_OK && !read->degraded; // early_read-3
    task->early_read->state = DISCARDED;
    if (task->state == READING)
        task->early_read->resume(node, task, is_usable ? read : NULL);
    else if (is_usable)
        keep(node, task, read);
}

void gr_early_read_start(struct gr_node *node, struct gr_task *task, struct gr_asker asker)
{
    gr_assert(task->state == CLAIMING && !task->command.local);
    if (task->early_read != NULL || gr_claim_is_contested(task) || !GR_RULE(node, NO_EARLY_READ))
        return;
    task->early_read = gr_arena_new(&task->call.arena, struct gr_early_read);
    task->early_read->begun = node->now;
    gr_call_account(node, &task->call);

    struct gr_get_options options = gr_task_read_options(node, task);
    asker.told = on_read;
    options.timeout.ns *= asker.timed ? 1 : 2; // it spans the claim and the read that it replaces
    gr_get_start(node, &asker, &task->command.request.key, &options);
}

void gr_early_read_on_grant(struct gr_node *node, struct gr_task *task, gr_task_resumer *resume)
{
    gr_assert(task->state == READING);
    struct gr_early_read *early = task->early_read;
    if (early != NULL && !gr_claim_was_idle_since(task, early->begun) &&
        GR_RULE(node, EARLY_READ_STALE))
        early->state = DISCARDED; // early_read-2
    if (early == NULL || early->state == DISCARDED)
        resume(node, task, NULL);
    else if (early->state == KEPT)
        resume(node, task, &early->result);
    else
        early->resume = resume;
}
