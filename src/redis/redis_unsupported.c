// Counts the refusals of unsupported and unknown commands by name, and logs the first of each.
//
// Some client libraries turn an error reply into `false`, so an application may never notice it.
//
//   redis_unsupported-1  Each command that redis_refuse.c lists has its own counter. Of other names,
//       only the first GR_REDIS_UNKNOWN_NAMES_MAX get one. The rest are counted together.
//   redis_unsupported-2  A name reaches INFO, the metrics and the log only if it has the characters
//       of a command name. Arguments never do, except for the name of a subcommand.
//   redis_unsupported-3  An unauthenticated connection adds no name and no log line, so that a port
//       scanner cannot use up the names.
//   redis_unsupported-4  The counters show what an application lacks. They omit a command that libraries
//       only try when they connect, and include subscriptions to keyspace notifications.
//
// Owns: shared->stats.unsupported.
#include <stdio.h>

#include "redis/redis_inside.h"

static const char notifications[] = "keyspace-notifications", shebang[] = "script-shebang";

// Appends the word in lower case. False: it is not the name of a command (redis_unsupported-2).
static bool append_word(char *name, struct gr_bytes word)
{
    size_t at = strlen(name);
    if (word.size == 0 || at + word.size >= GR_REDIS_UNSUPPORTED_NAME_BYTES)
        return false;
    for (size_t i = 0; i < word.size; i++) {
        uint8_t byte = word.data[i];
        if (byte >= 'A' && byte <= 'Z')
            byte += 'a' - 'A';
        if (!(byte >= 'a' && byte <= 'z') && !(byte >= '0' && byte <= '9') && byte != '.' &&
            byte != '_' && byte != '-')
            return false;
        name[at++] = (char)byte;
    }
    name[at] = 0;
    return true;
}

// The name has the form of redis_table.c, such as "config|set". False: the command has none.
static bool read_name(const struct gr_redis_command *cmd, char *ret_name)
{
    ret_name[0] = 0;
    if (cmd->top == NULL)
        return append_word(ret_name, cmd->arg[0]) && strcmp(ret_name, GR_REDIS_OTHER_NAME) != 0;
    snprintf(ret_name, GR_REDIS_UNSUPPORTED_NAME_BYTES, "%s|", cmd->top->name);
    return append_word(ret_name, cmd->arg[1]);
}

static void warn(
    const struct gr_redis *session, const char *what, const char *name, const char *why)
{
    char text[640];
    snprintf(text, sizeof text,
        "redis client %s: refused %s '%s'%s: %s. Further refusals are only counted; see INFO "
        "unsupported",
        session->address, what, name, session->run.script != NULL ? " in a script" : "", why);
    if (session->host.warn != NULL)
        session->host.warn(session->host.host, text);
}

// False: there is no room for the name.
static bool count_name(struct gr_redis *session, const char *name)
{
    struct gr_redis_unsupported *all = &session->host.shared->stats.unsupported;
    for (uint32_t i = 0; i < all->count; i++) {
        if (strcmp(all->named[i].name, name) == 0) {
            all->named[i].count++;
            return true;
        }
    }
    const char *reason = name == notifications ? "the subscription is accepted, but gets no events"
                         : name == shebang     ? "remove the first line of the script"
                         : strcmp(name, "cluster") == 0 ? gr_redis_cluster_refusal
                                                        : gr_redis_refusal(gr_bytes_text(name));
    if (reason == NULL && all->unknown_count == GR_REDIS_UNKNOWN_NAMES_MAX) // redis_unsupported-1
        return false;
    all->unknown_count += reason == NULL;
    all->named = gr_hook_memory(all->named, (all->count + 1) * sizeof *all->named);
    struct gr_redis_refusals *added = &all->named[all->count++];
    added->count = 1;
    snprintf(added->name, sizeof added->name, "%s", name);
    if (reason != NULL)
        warn(session,
            name == notifications || name == shebang ? "the unsupported feature"
                                                     : "the unsupported command",
            name, reason);
    else
        warn(session, "the unknown command", name, "Redis 7.0 has no such command");
    return true;
}

// redis_unsupported-4. StackExchange.Redis tries the last two.
static bool is_only_tried(const struct gr_redis_command *cmd, const char *name)
{
    struct gr_bytes sub = cmd->arg_count == 2 ? cmd->arg[1] : gr_bytes(NULL, 0);
    return strcmp(name, "client|maint_notifications") == 0 ||
           (strcmp(name, "sentinel") == 0 && gr_redis_is(sub, "masters")) ||
           (strcmp(name, "cluster") == 0 && gr_redis_is(sub, "nodes"));
}

void gr_redis_count_unsupported(struct gr_redis *session, const struct gr_redis_command *cmd)
{
    struct gr_redis_unsupported *all = &session->host.shared->stats.unsupported;
    char name[GR_REDIS_UNSUPPORTED_NAME_BYTES];
    bool is_stranger = gr_redis_is_stranger(session); // redis_unsupported-3
    bool has_name = read_name(cmd, name);
    if (has_name && is_only_tried(cmd, name))
        return;
    if (!is_stranger && has_name && count_name(session, name))
        return;
    all->other++;
    if (is_stranger || all->has_logged_other)
        return;
    all->has_logged_other = true;
    warn(session, "an unknown command, counted as", GR_REDIS_OTHER_NAME,
        "its name is malformed, or too many unknown names have been received");
}

// redis_unsupported-4.
void gr_redis_count_subscription(struct gr_redis *session, struct gr_bytes name)
{
    if (gr_text_begins(name, "__keyspace") || gr_text_begins(name, "__keyevent") ||
        gr_text_begins(name, "__key*"))
        (void)count_name(session, notifications);
}

void gr_redis_count_refused_script(struct gr_redis *session, struct gr_bytes source)
{
    if (gr_text_begins(source, "#!"))
        (void)count_name(session, shebang);
}
