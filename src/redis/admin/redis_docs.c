// Command documentation: COMMAND DOCS, which redis-cli uses for its hints, and the HELP subcommand.
//
// The command table gives the syntax of each command as a one-line synopsis:
//
//     key value [EX seconds|PX milliseconds] [GET]     (key value)...
//
// A lower-case word is a placeholder and an upper-case word is a literal token. Brackets mark
// optional arguments, a bar separates alternatives, and dots mean one or more. This file converts
// the synopsis to Redis' argument tree.
//
// Source: redis.io/docs/reference/command-arguments. The reply format matches redis-server 7.0.
//
//   redis_docs-1  Brackets and parentheses do not nest.
//
// Owns nothing: see redis.c.
#include <stdio.h>
#include <string.h>

#include "redis/redis_inside.h"

// One argument: a word, a word behind the one in capitals that announces it, or a group.
struct argument {
    struct gr_bytes token, name, group;
    bool optional, multiple;
};

static struct gr_bytes cut(struct gr_bytes *rest, size_t size)
{
    struct gr_bytes piece = gr_bytes(rest->data, size);
    *rest = gr_bytes(rest->data + size, rest->size - size);
    return piece;
}

// Cuts off what there is before the first of the bytes in `ends`, or all.
static struct gr_bytes cut_until(struct gr_bytes *rest, const char *ends)
{
    size_t size = 0;
    while (size < rest->size && strchr(ends, rest->data[size]) == NULL)
        size++;
    return cut(rest, size);
}

static bool begins(struct gr_bytes text, char first, char last)
{
    return text.size > 0 && text.data[0] >= first && text.data[0] <= last;
}

static bool next_argument(struct gr_bytes *rest, struct argument *ret)
{
    *ret = (struct argument){0};
    while (begins(*rest, ' ', ' '))
        cut(rest, 1);
    if (rest->size == 0)
        return false;
    if (begins(*rest, '[', '[') || begins(*rest, '(', '(')) {
        ret->optional = cut(rest, 1).data[0] == '[';
        ret->group = cut_until(rest, "])");
        cut(rest, 1);
    } else if (begins(*rest, 'A', 'Z')) {
        ret->token = cut_until(rest, " ");
        if (rest->size > 1 && begins(gr_bytes(rest->data + 1, 1), 'a', 'z')) {
            cut(rest, 1);
            ret->name = cut_until(rest, " .");
        }
    } else {
        ret->name = cut_until(rest, " .");
    }
    ret->multiple = begins(*rest, '.', '.');
    cut_until(rest, " ");
    return true;
}

static uint32_t count_arguments(struct gr_bytes text)
{
    struct argument argument;
    uint32_t count = 0;
    while (next_argument(&text, &argument))
        count++;
    return count;
}

static const char *type_of(struct gr_bytes name)
{
    static const struct {
        const char *name, *type;
    } known[] = {{"key", "key"}, {"pattern", "pattern"}, {"unix-time-seconds", "unix-time"},
        {"unix-time-milliseconds", "unix-time"}, {"seconds", "integer"},
        {"milliseconds", "integer"}, {"ms", "integer"}, {"n", "integer"}, {"count", "integer"},
        {"cursor", "integer"}, {"index", "integer"}, {"numreplicas", "integer"},
        {"numlocal", "integer"}, {"timeout", "integer"}, {"protover", "integer"}};
    for (size_t i = 0; i < GR_COUNT(known); i++) {
        if (gr_bytes_equal(name, gr_bytes_text(known[i].name)))
            return known[i].type;
    }
    return "string";
}

// The map of an argument, all but what is in it.
static void reply_head(const struct gr_resp *resp, struct gr_bytes name, const char *type,
    const struct argument *argument)
{
    bool token = argument->token.size > 0, flags = argument->optional || argument->multiple;
    bool leaf = argument->group.size == 0;
    gr_resp_map(resp, 3 + token + flags);
    gr_resp_text(resp, "name");
    gr_resp_bulk(resp, name);
    gr_resp_text(resp, "type");
    gr_resp_text(resp, type);
    if (token) {
        gr_resp_text(resp, "token");
        gr_resp_bulk(resp, argument->token);
    }
    if (flags) {
        gr_resp_text(resp, "flags");
        gr_resp_set(resp, argument->optional + argument->multiple);
        if (argument->optional)
            gr_resp_simple(resp, "optional");
        if (argument->multiple)
            gr_resp_simple(resp, "multiple");
    }
    gr_resp_text(resp, leaf ? "display_text" : "arguments");
    if (leaf)
        gr_resp_bulk(resp, name);
}

static void reply_leaf(const struct gr_resp *resp, const struct argument *argument)
{
    if (argument->name.size > 0)
        reply_head(resp, argument->name, type_of(argument->name), argument);
    else
        reply_head(resp, argument->token, "pure-token", argument);
}

// Arguments that go together: one by itself, several as a block.
static void reply_block(const struct gr_resp *resp, struct gr_bytes text, struct argument around)
{
    struct argument argument;
    uint32_t count = count_arguments(text);
    if (count > 1) {
        around.group = text;
        reply_head(resp, gr_bytes_text("group"), "block", &around);
        gr_resp_array(resp, count);
    }
    while (next_argument(&text, &argument)) {
        argument.optional |= count == 1 && around.optional;
        argument.multiple |= count == 1 && around.multiple;
        reply_leaf(resp, &argument);
    }
}

static void reply_group(const struct gr_resp *resp, const struct argument *argument)
{
    struct gr_bytes rest = argument->group;
    uint32_t choices = 1;
    for (size_t i = 0; i < rest.size; i++)
        choices += rest.data[i] == '|';
    if (choices == 1) {
        reply_block(resp, rest, *argument);
        return;
    }
    reply_head(resp, gr_bytes_text("choice"), "oneof", argument);
    gr_resp_array(resp, choices);
    for (uint32_t i = 0; i < choices; i++) {
        reply_block(resp, cut_until(&rest, "|"), (struct argument){0});
        cut(&rest, rest.size > 0);
    }
}

static void reply_arguments(const struct gr_resp *resp, struct gr_bytes syntax)
{
    struct argument argument;
    gr_resp_array(resp, count_arguments(syntax));
    while (next_argument(&syntax, &argument)) {
        if (argument.group.size > 0)
            reply_group(resp, &argument);
        else
            reply_leaf(resp, &argument);
    }
}

// ---- COMMAND DOCS --------------------------------------------------------------------------

static const char *group_of(const struct gr_redis_spec *spec)
{
    if (strncmp(spec->name, "gr.", 3) == 0)
        return "gramme";
    if (spec->flags & GR_REDIS_CONNECTION)
        return "connection";
    if (spec->flags & (GR_REDIS_SCRIPT | GR_REDIS_BATCH))
        return spec->flags & GR_REDIS_SCRIPT ? "scripting" : "transactions";
    if (spec->flags & GR_REDIS_KEYSPACE)
        return "generic";
    if (spec->flags & (GR_REDIS_BITMAP | GR_REDIS_HLL))
        return spec->flags & GR_REDIS_BITMAP ? "bitmap" : "hyperloglog";
    return spec->flags & (GR_REDIS_READ | GR_REDIS_WRITE) ? gr_redis_type_name(gr_redis_type(spec))
                                                          : "server";
}

static void reply_docs(const struct gr_resp *resp, const struct gr_redis_spec *spec)
{
    gr_resp_text(resp, spec->name);
    gr_resp_map(resp, 3 + (spec->syntax != NULL) + (spec->sub_count > 0));
    gr_resp_text(resp, "summary");
    gr_resp_text(resp, spec->summary);
    gr_resp_text(resp, "since");
    gr_resp_text(resp, spec->since);
    gr_resp_text(resp, "group");
    gr_resp_text(resp, group_of(spec));
    if (spec->syntax != NULL) {
        gr_resp_text(resp, "arguments");
        reply_arguments(resp, gr_bytes_text(spec->syntax));
    }
    if (spec->sub_count == 0)
        return;
    gr_resp_text(resp, "subcommands");
    gr_resp_map(resp, spec->sub_count);
    for (uint32_t i = 0; i < spec->sub_count; i++)
        reply_docs(resp, &spec->sub[i]);
}

GR_REDIS_RUN(command_docs)
{
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (cmd->arg_count == 2) {
        gr_resp_map(&resp, gr_redis_table_count);
        for (uint32_t i = 0; i < gr_redis_table_count; i++)
            reply_docs(&resp, &gr_redis_table[i]);
        return;
    }
    uint32_t known = 0;
    for (uint32_t i = 2; i < cmd->arg_count; i++)
        known += gr_redis_find_full(cmd->arg[i]) != NULL;
    gr_resp_map(&resp, known);
    for (uint32_t i = 2; i < cmd->arg_count; i++) {
        const struct gr_redis_spec *spec = gr_redis_find_full(cmd->arg[i]);
        if (spec != NULL)
            reply_docs(&resp, spec);
    }
}

// ---- HELP ----------------------------------------------------------------------------------

static void reply_line(
    const struct gr_resp *resp, const char *indent, const char *word, const char *rest)
{
    char line[256];
    size_t size = 0;
    for (; *indent != 0; indent++)
        line[size++] = *indent;
    for (; *word != 0 && size < sizeof line - 1; word++)
        line[size++] = *word >= 'a' && *word <= 'z' ? (char)(*word - 'a' + 'A') : *word;
    snprintf(line + size, sizeof line - size, "%s", rest);
    gr_resp_simple(resp, line);
}

// "CONFIG HELP", of any command that has subcommands: two lines for each.
GR_REDIS_RUN(help)
{
    const struct gr_redis_spec *spec = gr_redis_find(cmd->arg[0]);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, 1 + 2 * (size_t)spec->sub_count);
    reply_line(&resp, "", spec->name, " <subcommand> [<argument> ...]. Subcommands are:");
    for (uint32_t i = 0; i < spec->sub_count; i++) {
        const struct gr_redis_spec *sub = &spec->sub[i];
        char syntax[200] = "";
        if (sub->syntax != NULL)
            snprintf(syntax, sizeof syntax, " %s", sub->syntax);
        reply_line(&resp, "", strchr(sub->name, '|') + 1, syntax);
        reply_line(&resp, "    ", "", sub->summary);
    }
}
