// SCRIPT LOAD, SCRIPT EXISTS and SCRIPT FLUSH, and the lookup of scripts by SHA-1.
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

static bool is_known(const struct gr_redis_scripts *scripts, struct gr_bytes word, char *ret_name)
{
    if (word.size != GR_SCRIPT_NAME_BYTES)
        return false;
    for (size_t i = 0; i < word.size; i++)
        ret_name[i] = (char)(word.data[i] >= 'A' && word.data[i] <= 'F' ? word.data[i] - 'A' + 'a'
                                                                        : word.data[i]);
    return scripts->has(scripts->host, ret_name);
}

// False: failed.
static bool load(const struct gr_redis_scripts *scripts, struct gr_redis_command *cmd,
    struct gr_bytes source, char *ret_name)
{
    char why[GR_SCRIPT_WHY_BYTES];
    if (!scripts->load(scripts->host, source, ret_name, why))
        gr_redis_fail(cmd, "%s", why);
    return !cmd->failed;
}

GR_REDIS_RUN(script_load)
{
    const struct gr_redis_scripts *scripts = scripts_of(session, cmd);
    char name[GR_SCRIPT_NAME_BYTES + 1];
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (scripts != NULL && load(scripts, cmd, cmd->arg[2], name))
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

GR_REDIS_RUN(script_flush)
{
    const struct gr_redis_scripts *scripts = scripts_of(session, cmd);
    if (cmd->arg_count > 3 || (cmd->arg_count == 3 && !gr_redis_is(cmd->arg[2], "async") &&
                                  !gr_redis_is(cmd->arg[2], "sync"))) {
        gr_redis_fail(cmd, "ERR SCRIPT FLUSH only support SYNC|ASYNC option");
    } else if (scripts != NULL) {
        scripts->flush(scripts->host);
        gr_redis_run_ok(session, cmd);
    }
}

bool gr_redis_script_is_ready(struct gr_redis *session, struct gr_redis_command *cmd)
{
    (void)cmd;
    return session->script_wait.request == 0;
}

bool gr_redis_script_find(struct gr_redis *session, struct gr_redis_command *cmd, char *ret_name)
{
    const struct gr_redis_scripts *scripts = scripts_of(session, cmd);
    if (scripts == NULL)
        return false;
    if (strstr(cmd->spec->name, "sha") == NULL)
        return load(scripts, cmd, cmd->arg[1], ret_name);
    if (!is_known(scripts, cmd->arg[1], ret_name))
        gr_redis_fail(cmd, "NOSCRIPT No matching script. Please use EVAL.");
    return !cmd->failed;
}
