// The Redis face: every command of Redis and what it is here, for people (`gramme help redis`).
//
// Made of the table of commands, the differences below and the refusals, so it cannot say other than the program does.
//
// Owns nothing.
#include "redis/admin/redis_compat.h"

#include <string.h>

#include "redis/redis_inside.h"

static const struct gr_redis_group differences[] = {
    {"With `NX` it is a [condition](applications.md#conditions).", " set "},
    {"Reads at R first, then writes: of two at once through different nodes the later is shown, and `GR.GET` has both.",
        " append setrange getset "},
    {"Two at once may both get the value.", " getdel spop "},
    {"Each key is done by itself; the first error is the reply and says how many were.",
        " mget mset msetnx del unlink exists touch "},
    {"Each set is read by itself.", " sinter sunion sdiff sintercard "},
    {"The sum is that of one owner, and [adds up](types.md) with what others count.",
        " incr incrby decr decrby incrbyfloat hincrby hincrbyfloat "},
    {"At most 10,000 elements and 8 MiB a key; two at once may both call an element new.",
        " hset hmset sadd "},
    {"What is added at the same time stays.", " hdel srem del unlink "},
    {"Sorted by name.", " hgetall hkeys hvals "},
    {"All in one page.", " hscan sscan "},
    {"A page has at most about 1,000 keys, and fewer if it would take over 200 ms.", " scan "},
    {"Walks all keys; refused if over 100,000 match.", " keys "},
    {"Not every key is as likely as the others.", " randomkey "},
    {"[May walk all keys](applications.md#databases).", " dbsize "},
    {"[What no node that answers has seen stays](applications.md#flushing).", " flushall flushdb "},
    {"After one that is refused no command on keys is done, until another succeeds.", " select "},
    {"A copy, then a delete: others may see both keys; of a hash or set also the new one absent, or without its end.",
        " rename renamenx "},
    {"Others may see a [batch](applications.md#batches) half done.", " multi exec "},
    {"Others may see a [script](applications.md#scripts) half done.",
        " eval evalsha eval_ro evalsha_ro "},
    {"Of this node only.", " script|load script|exists script|flush client|list info acl|log "},
    {"Counts replicas of each key [that have this connection's writes](PROTOCOL.md#resp).",
        " wait waitaof "},
    {"Wrong passwords [slow their address down](access.md#strangers).", " auth "},
    {"For the [whole cluster](access.md#users).", " acl|setuser acl|deluser "},
    {"Shows salted, slow hashes, and rules for commands in the order in which they were said.",
        " acl|getuser acl|list "},
    {"Knows only commands that are offered.", " acl|cat acl|dryrun "},
    {"Leaves out keys that the user may not read.", " scan keys randomkey dbsize "},
    {"Needs a user who may write all keys.", " flushall flushdb "},
    {"Gramme's settings, and those of Redis that libraries ask for.", " config|get "},
    {"Hashes and sets are always `hashtable`.", " object|encoding "},
    {"Changes nothing: every node serves both.", " readonly readwrite "},
    {NULL, NULL},
};

// "`CONFIG GET`"
static void print_name(struct gr_writer *to, const char *name, size_t size)
{
    gr_write_u8(to, '`');
    for (size_t i = 0; i < size; i++)
        gr_write_u8(to, (uint8_t)(name[i] == '|'   ? ' '
                                  : name[i] >= 'a' ? name[i] - 'a' + 'A'
                                                   : name[i]));
    gr_redis_print(to, "` ");
}

// If it `differs`, as a row of a table; else by name.
static void print_spec(struct gr_writer *to, const struct gr_redis_spec *spec, bool differs)
{
    bool condition = spec->flags & GR_REDIS_CONDITION, any = condition;
    for (const struct gr_redis_group *group = differences; group->names != NULL; group++)
        any |= gr_redis_group_has(group, gr_bytes_text(spec->name));
    if (any != differs || strncmp(spec->name, "gr.", 3) == 0 ||
        (spec->run == NULL && spec->take == NULL))
        return;
    gr_redis_print(to, differs ? "| " : "- ");
    print_name(to, spec->name, strlen(spec->name));
    if (!differs) {
        gr_redis_print(to, "%s\n", spec->summary);
        return;
    }
    gr_redis_print(
        to, "| %s", condition ? "Follows [`conditional`](applications.md#conditions). " : "");
    for (const struct gr_redis_group *group = differences; group->names != NULL; group++)
        if (gr_redis_group_has(group, gr_bytes_text(spec->name)))
            gr_redis_print(to, "%s ", group->text);
    gr_redis_print(to, "|\n");
}

static void print_table(struct gr_writer *to, bool differs)
{
    for (const struct gr_redis_spec *spec = gr_redis_table;
         spec < gr_redis_table + gr_redis_table_count; spec++) {
        print_spec(to, spec, differs);
        for (uint32_t i = 0; i < spec->sub_count; i++)
            print_spec(to, &spec->sub[i], differs);
    }
}

void gr_redis_compat(struct gr_writer *to)
{
    gr_redis_print(to,
        "# The commands of Redis 7\n\nThis page is what `gramme help redis` prints. All reads show what R replicas show, and all writes are\n"
        "answered when W have them. Commands with subcommands have `HELP`.\n\n## As in Redis\n\n");
    print_table(to, false);
    gr_redis_print(to, "\n## With a difference\n\n| command | difference |\n|---|---|\n");
    print_table(to, true);
    gr_redis_print(to,
        "\n## Refused\n\nWith all their subcommands. The error has the reason, and nothing is done.\n\n| commands | reason |\n|---|---|\n");
    for (const struct gr_redis_group *group = gr_redis_refused; group->names != NULL; group++) {
        gr_redis_print(to, "| ");
        for (const char *name = group->names + 1; *name != 0; name += strcspn(name, " ") + 1)
            print_name(to, name, strcspn(name, " "));
        gr_redis_print(to, "| %s |\n", group->text);
    }
}
