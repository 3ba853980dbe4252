// The Redis face: commands of one key.
//
// A read is a GET at R and a look at its winner; everything that changes is an update, which the
// core computes from what it reads (core/request.h). So this chapter only turns words into a
// request and a result into a reply.
//
// Source: redis.io/commands, group "string"; texts and order of checks as redis-server 7.0 has
// them.
//
//   redis_keys-1  Words are checked from left to right, the expiry last; nothing is submitted for a
//       command that is wrong anywhere.
//
// Owns nothing: see redis.c.
#include <string.h>

#include "redis/data/redis_time.h"
#include "redis/redis_inside.h"

// ---- reading -------------------------------------------------------------------------------

GR_REDIS_PREPARE(get)
{
    (void)session;
    cmd->ask.op = GR_OP_GET;
    (void)gr_redis_key(cmd);
}

// TYPE, and the commands that return a TTL
GR_REDIS_PREPARE(describe)
{
    cmd->ask.describes = !cmd->inner;
    gr_redis_prepare_get(session, cmd);
}

static void reply_value(
    struct gr_redis *session, struct gr_redis_command *cmd, bool present, struct gr_bytes value)
{
    if (present && !gr_redis_room(session, cmd, value.size))
        return;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (present)
        gr_resp_bulk(&resp, value);
    else
        gr_resp_null(&resp);
}

GR_REDIS_TAKE(get)
{
    (void)index;
    if (!gr_redis_typed(cmd, result))
        return;
    const struct gr_sibling *seen = gr_redis_visible(result);
    reply_value(session, cmd, seen != NULL, seen == NULL ? gr_bytes(NULL, 0) : seen->value);
}

GR_REDIS_TAKE(strlen)
{
    (void)index;
    if (!gr_redis_typed(cmd, result))
        return;
    const struct gr_sibling *seen = gr_redis_visible(result);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_integer(&resp, seen == NULL ? 0 : (int64_t)seen->value.size);
}

GR_REDIS_TAKE(type)
{
    (void)index;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_simple(&resp, gr_redis_type_name(result->value.type));
}

// ---- SET -----------------------------------------------------------------------------------

enum { OPT_NX = 1, OPT_XX = 2, OPT_GET = 4, OPT_KEEPTTL = 8, OPT_PERSIST = 16 };

struct options {
    uint32_t set;
    struct gr_redis_time time; // what = GR_REDIS_TIME_NONE: none was named
};

// The options that SET (`set`) and GETEX share, from arg[at] on. False: failed.
static bool read_options(struct gr_redis_command *cmd, uint32_t at, bool set, struct options *ret)
{
    *ret = (struct options){0};
    for (; at < cmd->arg_count; at++) {
        struct gr_bytes word = cmd->arg[at];
        enum gr_redis_time_word what = gr_redis_time_word(word);
        bool timed = ret->time.what != GR_REDIS_TIME_NONE;
        if (set && gr_redis_is(word, "nx") && !(ret->set & OPT_XX)) {
            ret->set |= OPT_NX;
        } else if (set && gr_redis_is(word, "xx") && !(ret->set & OPT_NX)) {
            ret->set |= OPT_XX;
        } else if (set && gr_redis_is(word, "get")) {
            ret->set |= OPT_GET;
        } else if (set && gr_redis_is(word, "keepttl") && !timed) {
            ret->set |= OPT_KEEPTTL;
        } else if (!set && gr_redis_is(word, "persist") && !timed) {
            ret->set |= OPT_PERSIST;
        } else if (what != GR_REDIS_TIME_NONE && at + 1 < cmd->arg_count &&
                   !(ret->set & (OPT_KEEPTTL | OPT_PERSIST)) &&
                   (!timed || ret->time.what == what)) {
            ret->time = (struct gr_redis_time){what, cmd->arg[++at]};
        } else {
            gr_redis_fail_syntax(cmd);
            return false;
        }
    }
    return true;
}

GR_REDIS_PREPARE(set)
{
    struct options options;
    if (!read_options(cmd, 3, true, &options))
        return;
    if (options.time.what != GR_REDIS_TIME_NONE && !gr_redis_time_read(session, cmd, &options.time))
        return;
    cmd->ask.nx = options.set & OPT_NX;
    if (cmd->ask.nx && !gr_redis_condition(session, cmd))
        return;
    cmd->ask.op = GR_OP_UPDATE;
    cmd->ask.verb = GR_VERB_SET;
    cmd->ask.value = cmd->arg[2];
    cmd->ask.xx = options.set & OPT_XX;
    cmd->ask.keep_ttl = options.set & OPT_KEEPTTL;
    cmd->ask.want_old = options.set & OPT_GET;
    cmd->takes = cmd->ask.want_old;
    (void)(gr_redis_value_fits(cmd, cmd->arg[2]) && gr_redis_key(cmd));
}

// SETEX key seconds value, PSETEX key milliseconds value
GR_REDIS_PREPARE(setex)
{
    bool ms = cmd->spec->name[0] == 'p';
    struct gr_redis_time time = {ms ? GR_REDIS_TIME_PX : GR_REDIS_TIME_EX, cmd->arg[2]};
    if (!gr_redis_time_read(session, cmd, &time))
        return;
    cmd->ask.op = GR_OP_UPDATE;
    cmd->ask.verb = GR_VERB_SET;
    cmd->ask.value = cmd->arg[3];
    (void)(gr_redis_value_fits(cmd, cmd->arg[3]) && gr_redis_key(cmd));
}

GR_REDIS_TAKE(set)
{
    (void)index;
    if (cmd->ask.want_old) {
        reply_value(session, cmd, result->existed, result->old_value);
        return;
    }
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if ((cmd->ask.xx || cmd->ask.nx) && !result->written)
        gr_resp_null(&resp);
    else
        gr_resp_simple(&resp, "OK");
}

// SETNX key value, GETSET key value
GR_REDIS_PREPARE(setnx)
{
    gr_redis_prepare_set(session, cmd);
    cmd->ask.nx = cmd->spec->flags & GR_REDIS_CONDITION;
    cmd->ask.want_old = !cmd->ask.nx;
}

GR_REDIS_TAKE(setnx)
{
    (void)index;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_integer(&resp, result->written);
}

// ---- parts of a value ----------------------------------------------------------------------

static bool read_range(struct gr_redis_command *cmd, int64_t *ret_first, int64_t *ret_last)
{
    return gr_redis_integer(cmd, cmd->arg[2], ret_first) &&
           gr_redis_integer(cmd, cmd->arg[3], ret_last);
}

GR_REDIS_PREPARE(getrange)
{
    int64_t first, last;
    gr_redis_keep_words(cmd);
    if (read_range(cmd, &first, &last))
        gr_redis_prepare_get(session, cmd);
}

GR_REDIS_TAKE(getrange)
{
    (void)index;
    int64_t first, last;
    if (!gr_redis_typed(cmd, result) || !read_range(cmd, &first, &last))
        return;
    const struct gr_sibling *seen = gr_redis_visible(result);
    int64_t size = seen == NULL || (first < 0 && first > last) ? 0 : (int64_t)seen->value.size;
    first = first < 0 ? GR_MAX(first + size, 0) : first;
    last = GR_MIN(last < 0 ? GR_MAX(last + size, 0) : last, size - 1);
    reply_value(session, cmd, true,
        first > last ? gr_bytes("", 0)
                     : gr_bytes(seen->value.data + first, (size_t)(last - first + 1)));
}

GR_REDIS_PREPARE(setrange)
{
    (void)session;
    int64_t offset;
    if (!gr_redis_integer(cmd, cmd->arg[2], &offset))
        return;
    cmd->ask = (struct gr_request){.op = GR_OP_UPDATE,
        .verb = GR_VERB_PATCH,
        .value = cmd->arg[3],
        .limit = (uint32_t)GR_MIN(offset, (int64_t)GR_VALUE_BYTES_MAX)};
    if (offset < 0)
        gr_redis_fail(cmd, "ERR offset is out of range");
    else
        (void)gr_redis_key(cmd);
}

// ---- the others ----------------------------------------------------------------------------

GR_REDIS_PREPARE(append)
{
    (void)session;
    cmd->ask.op = GR_OP_UPDATE;
    cmd->ask.verb = GR_VERB_APPEND;
    cmd->ask.value = cmd->arg[2];
    (void)(gr_redis_value_fits(cmd, cmd->arg[2]) && gr_redis_key(cmd));
}

GR_REDIS_TAKE(integer)
{
    (void)index;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_integer(&resp, result->integer);
}

static bool is_infinity(struct gr_bytes text)
{
    if (text.size > 0 && (text.data[0] == '+' || text.data[0] == '-'))
        text = gr_bytes(text.data + 1, text.size - 1);
    return gr_redis_is(text, "inf") || gr_redis_is(text, "infinity");
}

// Why gr_number_read has rejected an increment.
static const char *float_error(struct gr_bytes by, bool of_field)
{
    if (gr_number_is_decimal(by))
        return "ERR increment is out of range: its magnitude must be below 1e20";
    if (!is_infinity(by))
        return "ERR value is not a valid float";
    return of_field ? "ERR value is NaN or Infinity"
                    : "ERR increment would produce NaN or Infinity";
}

struct deferred {
    struct gr_bytes error; // of an argument; what the key holds decides whether it is sent
};

static struct deferred *deferred_of(struct gr_redis_command *cmd)
{
    return GR_REDIS_STATE(cmd, struct deferred);
}

// INCR key, DECR key, INCRBY key n, DECRBY key n, INCRBYFLOAT key n; HINCRBY and HINCRBYFLOAT key field n
GR_REDIS_PREPARE(add)
{
    (void)session;
    const char *name = cmd->spec->name;
    bool less = name[0] == 'd', decimal = strchr(name, 'f') != NULL;
    struct gr_bytes by = cmd->arg[cmd->arg_count - 1];
    gr_number amount = GR_NUMBER_ONE;
    int64_t whole;
    cmd->ask.op = GR_OP_UPDATE;
    cmd->ask.verb = GR_VERB_ADD;
    cmd->ask.add = decimal ? GR_ADD_DECIMAL : GR_ADD_WHOLE;
    if (decimal && !gr_number_read(by, &amount)) {
        bool of_field = cmd->spec->flags & GR_REDIS_HASH;
        if (of_field) {
            gr_redis_fail(cmd, "%s", float_error(by, true));
            return;
        }
        // For a string, Redis reports a wrong type or a wrong stored value first.
        deferred_of(cmd)->error = gr_bytes_text(float_error(by, false));
        cmd->ask = (struct gr_request){.op = GR_OP_GET};
        (void)gr_redis_key(cmd);
        return;
    }
    if (!decimal && cmd->arg_count >= 3) {
        if (!gr_redis_integer(cmd, by, &whole))
            return;
        if (less && whole == INT64_MIN) {
            gr_redis_fail(cmd, "ERR decrement would overflow");
            return;
        }
        amount = whole * GR_NUMBER_ONE;
    }
    cmd->ask.amount = less ? -amount : amount;
    (void)((cmd->arg_count < 4 || gr_redis_names(cmd, 3, 1)) && gr_redis_key(cmd));
}

static void fail_float(struct gr_redis_command *cmd, const struct gr_result *read)
{
    if (!gr_redis_typed(cmd, read))
        return;
    const struct gr_sibling *stored = gr_redis_visible(read);
    if (stored != NULL && !gr_number_is_decimal(stored->value) && !is_infinity(stored->value))
        gr_redis_fail(cmd, "ERR value is not a valid float");
    else
        gr_redis_fail(cmd, "%.*s", (int)deferred_of(cmd)->error.size,
            (const char *)deferred_of(cmd)->error.data);
}

GR_REDIS_TAKE(add)
{
    (void)index;
    if (cmd->ask.op == GR_OP_GET) {
        fail_float(cmd, result);
        return;
    }
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (cmd->ask.add == GR_ADD_DECIMAL)
        gr_resp_bulk(&resp, result->old_value);
    else
        gr_resp_integer(&resp, result->integer);
}

GR_REDIS_PREPARE(getdel)
{
    (void)session;
    cmd->ask.op = GR_OP_UPDATE;
    cmd->ask.verb = GR_VERB_GETDEL;
    (void)gr_redis_key(cmd);
}

GR_REDIS_PREPARE(getex)
{
    struct options options;
    if (!read_options(cmd, 2, false, &options))
        return;
    cmd->ask.op = GR_OP_UPDATE;
    cmd->ask.verb = GR_VERB_GETEX;
    deferred_of(cmd)->error = gr_bytes(NULL, 0); // why the time is none
    cmd->ask.persist = options.set & OPT_PERSIST;
    if (options.time.what != GR_REDIS_TIME_NONE) {
        if (!gr_redis_time_read(session, cmd, &options.time)) {
            // Redis looks for the key first: without one the answer is nil, whatever the time.
            deferred_of(cmd)->error = cmd->error;
            cmd->failed = false;
            cmd->ask.op = GR_OP_GET;
        } else if (gr_redis_time_past(session, cmd->ask.expires))
            cmd->ask.verb = GR_VERB_GETDEL;
    } else if (!cmd->ask.persist) {
        cmd->ask.op = GR_OP_GET;
    }
    (void)gr_redis_key(cmd);
}

GR_REDIS_TAKE(getex)
{
    if (deferred_of(cmd)->error.size > 0 && gr_redis_visible(result) != NULL)
        gr_redis_fail(cmd, "%.*s", (int)deferred_of(cmd)->error.size,
            (const char *)deferred_of(cmd)->error.data);
    else if (result->op == GR_OP_GET)
        gr_redis_take_get(session, cmd, index, result);
    else
        reply_value(session, cmd, result->existed, result->old_value);
}

// OBJECT ENCODING key, OBJECT REFCOUNT key
GR_REDIS_PREPARE(object)
{
    (void)session;
    cmd->ask.op = GR_OP_GET;
    (void)gr_redis_keys(cmd, 2, 3, 1, false);
}

GR_REDIS_TAKE(object)
{
    enum { EMBEDDED_BYTES_MAX = 44 };
    (void)index;
    int64_t number;
    const struct gr_sibling *text = gr_redis_visible(result);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (result->value.type == GR_TYPE_NONE)
        gr_resp_null(&resp);
    else if (strcmp(cmd->spec->name, "object|refcount") == 0)
        gr_resp_integer(&resp, 1);
    else if (gr_collections[result->value.type].is_ordered)
        gr_resp_text(&resp, result->value.type == GR_TYPE_LIST ? "quicklist" : "skiplist");
    else
        gr_resp_text(&resp, text == NULL                             ? "hashtable"
                            : gr_decimal_read(text->value, &number)  ? "int"
                            : text->value.size <= EMBEDDED_BYTES_MAX ? "embstr"
                                                                     : "raw");
}
