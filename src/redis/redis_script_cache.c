// SCRIPT LOAD, SCRIPT EXISTS and SCRIPT FLUSH, and the lookup of scripts by SHA-1.
//
// A command that names an unknown script waits while the host asks the other nodes for it. SCRIPT
// FLUSH waits for their confirmation. The command then runs on the local cache.
//
// Owns nothing. The host stores the scripts (shell/lua/script.c).
#include <string.h>

#include "redis/redis_inside.h"

// NULL: failed.
static const struct gr_redis_scripts *scripts_of(
    struct gr_redis *session, struct gr_redis_command *cmd)
{
    if (session->host.scripts == NULL)
        gr_redis_fail(cmd, "ERR Lua scripts are not available on this server");
    return session->host.scripts;
}

// False: the word is not a SHA-1.
static bool read_name(struct gr_bytes word, char *ret_name)
{
    if (word.size != GR_SCRIPT_NAME_BYTES)
        return false;
    for (size_t i = 0; i < word.size; i++) {
        uint8_t digit = word.data[i];
        if (digit >= 'A' && digit <= 'F')
            digit += 'a' - 'A';
        if ((digit < '0' || digit > '9') && (digit < 'a' || digit > 'f'))
            return false;
        ret_name[i] = (char)digit;
    }
    return true;
}

static bool is_known(const struct gr_redis_scripts *scripts, struct gr_bytes word, char *ret_name)
{
    return read_name(word, ret_name) && scripts->has(scripts->host, ret_name);
}

static bool is_evalsha(const struct gr_redis_command *cmd)
{
    return strstr(cmd->spec->name, "sha") != NULL;
}

// False: failed.
static bool load(struct gr_redis *session, const struct gr_redis_scripts *scripts,
    struct gr_redis_command *cmd, struct gr_bytes source, char *ret_name)
{
    char why[GR_SCRIPT_WHY_BYTES];
    enum gr_script_origin origin =
        cmd->spec->run == gr_redis_run_script_load ? GR_SCRIPT_LOADED : GR_SCRIPT_EVALUATED;
    if (!scripts->load(scripts->host, source, origin, ret_name, why)) {
        gr_redis_count_refused_script(session, source);
        gr_redis_fail_foreign(cmd, gr_bytes_text(why));
    }
    return !cmd->failed;
}

GR_REDIS_RUN(script_load)
{
    const struct gr_redis_scripts *scripts = scripts_of(session, cmd);
    char name[GR_SCRIPT_NAME_BYTES + 1];
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (scripts != NULL && load(session, scripts, cmd, cmd->arg[2], name))
        gr_resp_text(&resp, name);
}

GR_REDIS_RUN(script_exists)
{
    const struct gr_redis_scripts *scripts = scripts_of(session, cmd);
    if (scripts == NULL)
        return;
    char name[GR_SCRIPT_NAME_BYTES + 1] = "";
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, cmd->arg_count - 2);
    for (uint32_t i = 2; i < cmd->arg_count; i++)
        gr_resp_integer(&resp, is_known(scripts, cmd->arg[i], name));
}

static bool is_valid_flush(const struct gr_redis_command *cmd)
{
    return cmd->arg_count == 2 || (cmd->arg_count == 3 && (gr_redis_is(cmd->arg[2], "async") ||
                                                              gr_redis_is(cmd->arg[2], "sync")));
}

GR_REDIS_RUN(script_flush)
{
    const struct gr_redis_scripts *scripts = scripts_of(session, cmd);
    if (!is_valid_flush(cmd)) {
        gr_redis_fail(cmd, "ERR SCRIPT FLUSH only support SYNC|ASYNC option");
    } else if (scripts != NULL) {
        scripts->flush(scripts->host);
        gr_redis_run_ok(session, cmd);
    }
}

// Starts the command's next request to the other nodes. False: it needs no further one.
static bool ask_next(struct gr_redis *session, const struct gr_redis_command *cmd)
{
    const struct gr_redis_scripts *scripts = session->host.scripts;
    uint32_t *next = &session->script_wait.next;
    if (cmd->spec->run == gr_redis_run_script_flush)
        return (*next)++ == 0 && is_valid_flush(cmd) &&
               scripts->ask_peers(scripts->host, session->id, NULL);
    bool exists = cmd->spec->run == gr_redis_run_script_exists;
    uint32_t end = exists ? cmd->arg_count : is_evalsha(cmd) ? 2 : 0;
    for (*next = GR_MAX(*next, exists ? 2U : 1U); *next < end;) {
        char name[GR_SCRIPT_NAME_BYTES];
        if (read_name(cmd->arg[(*next)++], name) && !scripts->has(scripts->host, name) &&
            scripts->ask_peers(scripts->host, session->id, name))
            return true;
    }
    return false;
}

bool gr_redis_script_is_ready(struct gr_redis *session, struct gr_redis_command *cmd)
{
    struct gr_redis_script_wait *wait = &session->script_wait;
    if (!wait->pending && session->host.scripts != NULL && session->host.ready(session->host.host))
        wait->pending = ask_next(session, cmd);
    if (!wait->pending)
        wait->next = 0;
    return !wait->pending;
}

void gr_redis_script_wake(struct gr_redis *session)
{
    session->script_wait.pending = false;
    session->host.timer(session->host.host, session, (struct gr_span){1});
}

bool gr_redis_script_find(struct gr_redis *session, struct gr_redis_command *cmd, char *ret_name)
{
    const struct gr_redis_scripts *scripts = scripts_of(session, cmd);
    if (scripts == NULL)
        return false;
    if (!is_evalsha(cmd))
        return load(session, scripts, cmd, cmd->arg[1], ret_name);
    if (!is_known(scripts, cmd->arg[1], ret_name))
        gr_redis_fail(cmd, "NOSCRIPT No matching script. Please use EVAL.");
    return !cmd->failed;
}

enum gr_script_permission gr_redis_script_permission(
    const struct gr_redis *session, const struct gr_bytes *word, uint32_t count)
{
    const struct gr_user *user = session->user;
    const struct gr_redis_spec *top = gr_redis_find(word[0]);
    char name[GR_REDIS_BUCKET_BYTES];
    struct gr_attempt attempt = {
        top, top, word, count, gr_redis_bucket_name(session, session->database, name)};
    if (top != NULL && top->sub_count > 0 && count > 1)
        attempt.spec = gr_redis_find_sub(top, word[1]);
    if (attempt.spec == NULL)
        return gr_redis_refusal(word[0]) != NULL ? GR_SCRIPT_DENIED : GR_SCRIPT_NO_SUCH_COMMAND;
    bool allowed = false;
    if (gr_redis_arity_fits(attempt.spec, count))
        allowed = gr_redis_judge(user, &attempt).why == GR_DENIED_NOT;
    else // The keys cannot be located, so only the command is checked.
        for (uint8_t i = 0; i < user->selector_count; i++)
            allowed |= gr_selector_runs(&user->selector[i], &attempt);
    return allowed ? GR_SCRIPT_ALLOWED : GR_SCRIPT_DENIED;
}
