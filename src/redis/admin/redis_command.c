// The Redis face: COMMAND, the table of commands as clients read it.
//
// redis-cli completes and explains commands from it; cluster clients learn from it where in a
// command its keys are. So our own commands are in it like any other.
//
// Source: redis.io/commands/command, command-info, command-docs; the shapes are those of
// redis-server 7.0.
//
//   redis_command-1  Each command is an array of ten: name, arity, flags, first key, last key,
//       step, ACL categories, tips, key specifications, subcommands.
//
// Owns nothing: see redis.c.
#include <string.h>

#include "redis/redis_inside.h"

struct words {
    const char *word[8];
    uint32_t count;
};

static void add(struct words *words, bool wanted, const char *word)
{
    gr_assert(words->count < GR_COUNT(words->word));
    if (wanted)
        words->word[words->count++] = word;
}

static void reply_words(const struct gr_resp *resp, const struct words *words)
{
    gr_resp_set(resp, words->count);
    for (uint32_t i = 0; i < words->count; i++)
        gr_resp_simple(resp, words->word[i]);
}

static void reply_flags(const struct gr_resp *resp, const struct gr_redis_spec *spec)
{
    struct words words = {.count = 0};
    add(&words, spec->flags & GR_REDIS_WRITE, "write");
    add(&words, spec->flags & GR_REDIS_READ, "readonly");
    add(&words, spec->flags & GR_REDIS_ADMIN, "admin");
    add(&words, spec->flags & GR_REDIS_PUBSUB, "pubsub");
    add(&words, gr_redis_categories(spec) & GR_REDIS_BLOCKS, "blocking");
    add(&words, spec->flags & GR_REDIS_LOADING, "loading");
    add(&words, spec->flags & GR_REDIS_LOADING, "stale");
    add(&words, spec->flags & GR_REDIS_FAST, "fast");
    add(&words, spec->counted > 0, "movablekeys");
    reply_words(resp, &words);
}

const struct gr_redis_category gr_redis_category_list[GR_REDIS_CATEGORIES] = {
    {"@keyspace", GR_REDIS_KEYSPACE}, {"@read", GR_REDIS_READ}, {"@write", GR_REDIS_WRITE},
    {"@set", GR_REDIS_SET}, {"@sortedset", GR_REDIS_ZSET}, {"@list", GR_REDIS_LIST},
    {"@hash", GR_REDIS_HASH}, {"@string", GR_REDIS_STRING}, {"@bitmap", GR_REDIS_BITMAP},
    {"@hyperloglog", GR_REDIS_HLL}, {"@geo", GR_REDIS_EMPTY}, {"@stream", GR_REDIS_EMPTY},
    {"@pubsub", GR_REDIS_PUBSUB}, {"@admin", GR_REDIS_ADMIN}, {"@fast", GR_REDIS_FAST},
    {"@slow", GR_REDIS_SLOW}, {"@blocking", GR_REDIS_BLOCKS}, {"@dangerous", GR_REDIS_DANGEROUS},
    {"@connection", GR_REDIS_CONNECTION}, {"@transaction", GR_REDIS_TRANSACTION},
    {"@scripting", GR_REDIS_SCRIPT}};

uint32_t gr_redis_category(struct gr_bytes name)
{
    for (size_t i = 0; i < GR_REDIS_CATEGORIES; i++)
        if (gr_redis_is(name, gr_redis_category_list[i].name + 1))
            return gr_redis_category_list[i].flag;
    return 0;
}

uint32_t gr_redis_categories(const struct gr_redis_spec *spec)
{
    uint32_t flags = spec->flags;
    if ((flags & (GR_REDIS_READ | GR_REDIS_WRITE)) &&
        !(flags & (GR_REDIS_KEYSPACE | GR_REDIS_COLLECTION | GR_REDIS_ANY_TYPE | GR_REDIS_BITMAP |
                      GR_REDIS_HLL)))
        flags |= GR_REDIS_STRING;
    if (!(flags & GR_REDIS_WRITE))
        flags &= ~(uint32_t)GR_REDIS_BLOCKS;
    if (flags & GR_REDIS_ADMIN)
        flags |= GR_REDIS_DANGEROUS;
    return flags & GR_REDIS_FAST ? flags : flags | GR_REDIS_SLOW;
}

// GR.LOAD is revoked with the commands that write, but is not granted with them.
uint32_t gr_redis_granted_by(const struct gr_redis_spec *spec)
{
    uint32_t all = gr_redis_categories(spec);
    return all & GR_REDIS_ADMIN ? all & ~(uint32_t)(GR_REDIS_WRITE | GR_REDIS_STRING) : all;
}

static void reply_categories(const struct gr_resp *resp, const struct gr_redis_spec *spec)
{
    struct words words = {.count = 0};
    for (size_t i = 0; i < GR_REDIS_CATEGORIES; i++)
        add(&words, gr_redis_categories(spec) & gr_redis_category_list[i].flag,
            gr_redis_category_list[i].name);
    reply_words(resp, &words);
}

static void reply_key_use(const struct gr_resp *resp, char use)
{
    struct words words = {.count = 0};
    add(&words, use == 'r' || use == 'e', "RO");
    add(&words, use == 'o', "OW");
    add(&words, use == 'w' || use == 'u', "RW");
    add(&words, use == 'd', "RM");
    add(&words, use == 'r' || use == 'w', "access");
    add(&words, use == 'o' || use == 'w' || use == 'u', "update");
    add(&words, use == 'd', "delete");
    reply_words(resp, &words);
}

static void reply_key_spec(const struct gr_resp *resp, const struct gr_redis_spec *spec)
{
    gr_resp_map(resp, 3);
    gr_resp_text(resp, "flags");
    reply_key_use(resp, spec->key_use);
    gr_resp_text(resp, "begin_search");
    gr_resp_map(resp, 2);
    gr_resp_text(resp, "type");
    gr_resp_text(resp, "index");
    gr_resp_text(resp, "spec");
    gr_resp_map(resp, 1);
    gr_resp_text(resp, "index");
    gr_resp_integer(resp, spec->first + spec->counted);
    gr_resp_text(resp, "find_keys");
    gr_resp_map(resp, 2);
    gr_resp_text(resp, "type");
    gr_resp_text(resp, spec->counted > 0 ? "keynum" : "range");
    gr_resp_text(resp, "spec");
    gr_resp_map(resp, 3);
    if (spec->counted > 0) {
        gr_resp_entry_integer(resp, "keynumidx", 0);
        gr_resp_entry_integer(resp, "firstkey", 1);
        gr_resp_entry_integer(resp, "keystep", 1);
        return;
    }
    gr_resp_text(resp, "lastkey"); // counted from the first key when not negative
    gr_resp_integer(resp, spec->last > 0 ? spec->last - spec->first : spec->last);
    gr_resp_text(resp, "keystep");
    gr_resp_integer(resp, spec->step);
    gr_resp_text(resp, "limit");
    gr_resp_integer(resp, 0);
}

static void reply_key_specs(const struct gr_resp *resp, const struct gr_redis_spec *spec)
{
    gr_resp_set(resp, (spec->first > 0) + (spec->counted > 0));
    if (spec->first > 0 && spec->counted > 0) { // a destination, and its inputs
        reply_key_spec(
            resp, &(struct gr_redis_spec){
                      .first = spec->first, .last = spec->last, .step = 1, .key_use = 'o'});
        reply_key_spec(resp, &(struct gr_redis_spec){.counted = spec->counted, .key_use = 'r'});
    } else if (spec->first > 0 || spec->counted > 0) {
        reply_key_spec(resp, spec);
    }
}

// The one recursion: a command's subcommands have none.
static void reply_spec(const struct gr_resp *resp, const struct gr_redis_spec *spec)
{
    gr_resp_array(resp, 10);
    gr_resp_text(resp, spec->name);
    gr_resp_integer(resp, spec->arity);
    reply_flags(resp, spec);
    gr_resp_integer(resp, spec->first);
    gr_resp_integer(resp, spec->last);
    gr_resp_integer(resp, spec->step);
    reply_categories(resp, spec);
    gr_resp_set(resp, 0); // tips
    reply_key_specs(resp, spec);
    if (spec->sub_count == 0) {
        gr_resp_set(resp, 0);
        return;
    }
    gr_resp_array(resp, spec->sub_count);
    for (uint32_t i = 0; i < spec->sub_count; i++)
        reply_spec(resp, &spec->sub[i]);
}

GR_REDIS_RUN(command)
{
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, gr_redis_table_count);
    for (uint32_t i = 0; i < gr_redis_table_count; i++)
        reply_spec(&resp, &gr_redis_table[i]);
}

GR_REDIS_RUN(command_count)
{
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_integer(&resp, gr_redis_table_count);
}

GR_REDIS_RUN(command_info)
{
    if (cmd->arg_count == 2) {
        gr_redis_run_command(session, cmd);
        return;
    }
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, cmd->arg_count - 2);
    for (uint32_t i = 2; i < cmd->arg_count; i++) {
        const struct gr_redis_spec *spec = gr_redis_find_full(cmd->arg[i]);
        if (spec == NULL)
            gr_resp_null(&resp);
        else
            reply_spec(&resp, spec);
    }
}

// ---- COMMAND LIST, COMMAND GETKEYS ---------------------------------------------------------

// COMMAND LIST [FILTERBY PATTERN pattern]
GR_REDIS_RUN(command_list)
{
    bool filter = cmd->arg_count == 5 && gr_redis_is(cmd->arg[2], "filterby") &&
                  gr_redis_is(cmd->arg[3], "pattern");
    if (!filter && cmd->arg_count > 2) {
        gr_redis_fail_syntax(cmd);
        return;
    }
    struct gr_bytes pattern = filter ? cmd->arg[4] : gr_bytes_text("*");
    uint32_t count = 0;
    for (uint32_t i = 0; i < gr_redis_table_count; i++)
        count += gr_glob(pattern, gr_bytes_text(gr_redis_table[i].name), true);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, count);
    for (uint32_t i = 0; i < gr_redis_table_count; i++) {
        if (gr_glob(pattern, gr_bytes_text(gr_redis_table[i].name), true))
            gr_resp_text(&resp, gr_redis_table[i].name);
    }
}

bool gr_redis_places(const struct gr_redis_spec *spec, const struct gr_bytes *word, uint32_t words,
    struct gr_redis_places *ret)
{
    uint32_t last =
        spec->last > 0 ? (uint32_t)spec->last : words - (uint32_t)GR_MAX(-spec->last, 1);
    uint32_t first = spec->counted > 0 ? spec->counted + 1u : (uint32_t)spec->first;
    uint32_t step = (uint32_t)GR_MAX(spec->step, 1);
    int64_t count = first == 0 ? 0 : (last - first) / step + 1;
    if (spec->counted > 0 &&
        (!gr_decimal_read(word[spec->counted], &count) || count < 0 || count > words - first))
        return false;
    bool skips_count = spec->counted > 0 && spec->first > 0;
    *ret = (struct gr_redis_places){skips_count ? (uint32_t)spec->first : first, step,
        (uint32_t)count + skips_count, skips_count};
    return true;
}

GR_REDIS_RUN(command_getkeys)
{
    uint32_t words = cmd->arg_count - 2;
    const struct gr_redis_spec *spec = gr_redis_find(cmd->arg[2]);
    if (spec == NULL) {
        gr_redis_fail(cmd, "ERR Invalid command specified");
        return;
    }
    if (spec->first == 0 && spec->counted == 0) {
        gr_redis_fail(cmd, "ERR The command has no key arguments");
        return;
    }
    if (!gr_redis_arity_fits(spec, words)) {
        gr_redis_fail(cmd, "ERR Invalid number of arguments specified for command");
        return;
    }
    struct gr_redis_places keys;
    if (!gr_redis_places(spec, cmd->arg + 2, words, &keys)) {
        gr_redis_fail(cmd, "ERR Invalid arguments specified for command");
        return;
    }
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, keys.count);
    for (uint32_t i = 0; i < keys.count; i++)
        gr_resp_bulk(&resp, cmd->arg[2 + gr_redis_place(&keys, i)]);
}
