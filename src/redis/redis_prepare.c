// Prepares a command from its words: finds it in the table, checks the user's rights, and reads its arguments.
//
// Owns: nothing.
#include <stdio.h>
#include <string.h>

#include "redis/pubsub/channels.h"

enum {
    LARGE_KEYS = 1000
}; // A larger command runs alone, so that its bookkeeping exists only once.

static void fail_unknown(struct gr_redis_command *cmd)
{
    char args[200];
    size_t size = 0;
    for (uint32_t i = 1; i < cmd->arg_count && size < 128; i++) {
        int more = snprintf(args + size, sizeof args - size, "'%.*s' ",
            (int)GR_MIN(cmd->arg[i].size, 128 - size), (const char *)cmd->arg[i].data);
        size = GR_MIN(size + (size_t)more, sizeof args - 1);
    }
    args[size] = 0;
    gr_redis_fail(cmd, "ERR unknown command '%.*s', with args beginning with: %s",
        (int)GR_MIN(cmd->arg[0].size, 128), (const char *)cmd->arg[0].data, args);
}

// "gr.cluster" becomes "GR.CLUSTER", "config|set" "CONFIG SET".
static void to_upper(char *text)
{
    for (; *text != 0; text++) {
        if (*text >= 'a' && *text <= 'z')
            *text = (char)(*text - 'a' + 'A');
        else if (*text == '|')
            *text = ' ';
    }
}

// False if Redis has no such command either. `name` as in the table.
static bool fail_refused(struct gr_redis_command *cmd, char *name)
{
    const char *reason = gr_redis_refusal(gr_bytes_text(name));
    if (reason == NULL)
        return false;
    to_upper(name);
    gr_redis_fail(cmd, "ERR %s is not supported: %s", name, reason);
    return true;
}

// The line of a subcommand, or of HELP; NULL: failed.
static const struct gr_redis_spec *look_up_sub(
    struct gr_redis_command *cmd, const struct gr_redis_spec *container)
{
    static const struct gr_redis_spec help = {
        "help", 2, GR_REDIS_LOADING, .run = gr_redis_run_help};
    struct gr_bytes word = cmd->arg[1];
    const struct gr_redis_spec *spec = gr_redis_find_sub(container, word);
    if (spec != NULL)
        return spec;
    if (gr_redis_is(word, "help"))
        return &help;
    char name[48];
    int size = (int)GR_MIN(word.size, 128);
    const char *text = size == 0 ? "" : (const char *)word.data;
    snprintf(name, sizeof name, "%s|%.*s", container->name, size, text);
    if (!fail_refused(cmd, name)) {
        snprintf(name, sizeof name, "%s", container->name);
        to_upper(name);
        gr_redis_fail(cmd, "ERR unknown subcommand '%.*s'. Try %s HELP.", size, text, name);
    }
    return NULL;
}

// Finds the line of the table for the words, or fails.
static void look_up(struct gr_redis *session, struct gr_redis_command *cmd)
{
    if (session->found == NULL || !gr_redis_is(cmd->arg[0], session->found->name))
        session->found = gr_redis_find(cmd->arg[0]);
    cmd->spec = cmd->top = session->found;
    if (cmd->spec == NULL) {
        char name[32];
        struct gr_bytes word = cmd->arg[0];
        snprintf(name, sizeof name, "%.*s", (int)GR_MIN(word.size, sizeof name),
            word.size == 0 ? "" : (const char *)word.data);
        if (!fail_refused(cmd, name))
            fail_unknown(cmd);
        return;
    }
    if (cmd->spec->sub_count > 0 && !session->cluster && strcmp(cmd->spec->name, "cluster") == 0) {
        gr_redis_fail(cmd, "ERR CLUSTER is not supported: %s", gr_redis_cluster_refusal);
        cmd->spec = cmd->top = NULL;
        return;
    }
    if (cmd->spec->sub_count > 0 && cmd->arg_count > 1) {
        cmd->spec = look_up_sub(cmd, cmd->spec);
        if (cmd->spec == NULL)
            return;
    }
    if (!gr_redis_arity_fits(cmd->spec, cmd->arg_count))
        gr_redis_fail_arity(cmd);
}

void gr_redis_prepare(struct gr_redis *session, struct gr_redis_command *cmd)
{
    cmd->error = gr_bytes(NULL, 0);
    cmd->err = GR_OK;
    cmd->failed = cmd->barrier = cmd->writes = cmd->takes = cmd->has_batches = false;
    cmd->ask = (struct gr_request){0};
    cmd->key = NULL;
    cmd->value = NULL;
    cmd->span = NULL;
    cmd->key_count = cmd->total = 0;
    cmd->sum = 0;
    cmd->answer = NULL;
    cmd->denied = false;
    cmd->database = session->database;
    look_up(session, cmd);
    bool known = !cmd->failed && (session->user->unlimited || gr_redis_permit(session, cmd));
    if (known && gr_pubsub_is_subscriber(session))
        known = gr_pubsub_admits(session, cmd);
    if (known && (!(cmd->spec->flags & GR_REDIS_CONDITION) || gr_redis_condition(session, cmd)) &&
        cmd->spec->prepare != NULL)
        cmd->spec->prepare(session, cmd);
    if (session->batch.open && known && !cmd->denied && !(cmd->spec->flags & GR_REDIS_BATCH))
        gr_redis_batch_queue(cmd);
    if (cmd->failed) {
        cmd->total = cmd->key_count = 0;
        cmd->turn.kind = GR_REDIS_OTHER;
        return;
    }
    cmd->writes = cmd->spec->flags & GR_REDIS_WRITE;
    gr_redis_order_classify(session, cmd);
    cmd->barrier = (cmd->spec->flags & GR_REDIS_BARRIER) || cmd->key_count > LARGE_KEYS ||
                   cmd->has_batches || cmd->is_atomic;
    cmd->takes = cmd->takes || (cmd->spec->flags & GR_REDIS_TAKES);
}

// Makes the command independent of the input.
void gr_redis_prepare_kept(struct gr_redis *session, struct gr_redis_command *cmd)
{
    if (cmd->kept)
        return;
    gr_redis_keep_words(cmd);
    if (cmd->arg_count > 0)
        gr_redis_prepare(session, cmd);
}

struct gr_redis_command *gr_redis_command_of(
    struct gr_redis *session, const struct gr_bytes *word, uint32_t count, bool borrows)
{
    struct gr_redis_command *cmd = gr_redis_command_new(session);
    cmd->inner = true;
    cmd->arg_count = count;
    cmd->arg = gr_arena_array(&cmd->arena, struct gr_bytes, count);
    for (uint32_t i = 0; i < count; i++)
        cmd->arg[i] = word[i];
    cmd->kept = borrows;
    gr_redis_keep_words(cmd);
    if (count > 0)
        gr_redis_prepare(session, cmd);
    return cmd;
}
