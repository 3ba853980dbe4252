// Buckets on the Redis port: GR.BUCKET, and the effect of bucket properties on every command.
//
//   redis_bucket-1  The name of a session's bucket cannot change during a transaction.
//   redis_bucket-2  In a bucket with a default TTL, no write leaves its key without a TTL, except
//       PERSIST. The request carries that TTL (core/command/default_ttl.c).
//   redis_bucket-3  A drop resets the properties and flushes the bucket. Its watermarks count toward
//       GR_FLOOR_BUCKETS_MAX (floors-5). FLUSHDB is allowed in a named bucket only if it has properties, so that
//       only an administrator can add names. The patterns of strict keys outlast a drop and a reset.
//
// Owns: nothing.
#include "redis/data/redis_strict.h"

// ---- which bucket ----------------------------------------------------------------------------

void gr_redis_use_bucket(struct gr_redis *session, struct gr_bytes name)
{
    gr_assert(name.size > 0 && name.size <= sizeof session->bucket);
    session->unselected[0] = 0;
    session->database = gr_bucket_database(name);
    session->bucket_size = name.size;
    memcpy(session->bucket, name.data, name.size);
}

// arg[2] is the name. False: failed.
static bool read_name(struct gr_redis_command *cmd)
{
    const char *why = gr_bucket_check_name(cmd->arg[2]);
    if (why != NULL)
        gr_redis_fail(cmd, "ERR %s", why);
    return why == NULL;
}

GR_REDIS_RUN(gr_bucket_use)
{
    if (cmd->inner) // redis_bucket-1
        gr_redis_fail(cmd, "ERR GR.BUCKET USE is not allowed in a MULTI/EXEC block");
    if (cmd->failed || !read_name(cmd)) {
        gr_redis_unselect(session, cmd);
        return;
    }
    gr_redis_use_bucket(session, cmd->arg[2]);
    gr_redis_run_ok(session, cmd);
}

// ---- applying properties ---------------------------------------------------------------------

struct gr_props gr_redis_props(const struct gr_redis *session, struct gr_bytes bucket)
{
    return gr_props_overlay(
        gr_buckets_find(&session->host.shared->buckets, bucket), &session->caller.props);
}

static void carry_ttl(const struct gr_props *props, struct gr_request *request)
{
    request->default_ttl_s = gr_props_get(props, GR_PROP_TTL, 0);
    request->renews_ttl = gr_props_get(props, GR_PROP_TTL_RENEW, false);
}

// redis_bucket-2.
void gr_redis_apply_props(struct gr_redis *session, struct gr_request *request)
{
    if (request->key.bucket.size == 0) // FLUSHALL, or the end of a transaction
        return;
    struct gr_props props = gr_redis_props(session, request->key.bucket);
    struct gr_wall now = {0}, own = request->expires;
    if (gr_props_has(&props, GR_PROP_TTL))
        now = request->transaction.number != 0 ? request->transaction.time
                                               : session->host.wall(session->host.host);
    bool may_lack_ttl =
        gr_props_apply(&props, session->host.ring(session->host.host)->n, now, request);
    if (request->expires.ms != own.ms)
        request->ttl_from = now;
    if (may_lack_ttl || request->expires.ms != own.ms)
        carry_ttl(&props, request);
    else if (request->condition == GR_EXPIRE_NX) // default_ttl-3
        request->renews_ttl = gr_props_get(&props, GR_PROP_TTL_RENEW, false);
    if (request->timeout.ns == 0)
        request->timeout = session->caller.timeout;
}

// ---- reading and changing properties ---------------------------------------------------------

// A majority is shown by its name, which Riak's clients expect of a new bucket.
static void reply_quorum(const struct gr_resp *resp, enum gr_prop prop, uint32_t quorum)
{
    if (gr_param_quorum_word(quorum) != NULL)
        gr_resp_entry_text(resp, gr_prop_name(prop), gr_param_quorum_word(quorum));
    else
        gr_resp_entry_integer(resp, gr_prop_name(prop), quorum);
}

static uint32_t cluster_quorum(const struct gr_redis *session, enum gr_agreed_key key, uint8_t n)
{
    uint32_t quorum = session->host.agreed(session->host.host, key);
    return quorum == n / 2u + 1 ? GR_QUORUM_MAJORITY : quorum;
}

static void reply_flag(const struct gr_resp *resp, enum gr_prop prop, bool value)
{
    gr_resp_text(resp, gr_prop_name(prop));
    gr_resp_bool(resp, value);
}

// GR.BUCKET GET [name]. Without a name: the properties of a new bucket.
GR_REDIS_RUN(gr_bucket_get)
{
    if (cmd->arg_count > 3)
        gr_redis_fail_arity(cmd);
    if (cmd->failed || (cmd->arg_count == 3 && !read_name(cmd)))
        return;
    bool named = cmd->arg_count == 3;
    struct gr_bytes name = named ? cmd->arg[2] : gr_bytes(NULL, 0);
    const struct gr_props *props = gr_buckets_find(&session->host.shared->buckets, name);
    const struct gr_patterns *patterns = &session->host.shared->patterns;
    uint8_t n = session->host.ring(session->host.host)->n;
    uint32_t w = gr_props_get(props, GR_PROP_W, cluster_quorum(session, GR_AGREED_W, n));
    bool syncs =
        session->host.agreed(session->host.host, GR_AGREED_DURABILITY) == GR_DURABILITY_COMMIT;
    uint32_t dw = syncs && w <= GR_QUORUM_ALL ? w : 0;
    uint32_t pr = session->host.agreed(session->host.host, GR_AGREED_PR);
    uint32_t pw = session->host.agreed(session->host.host, GR_AGREED_PW);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_map(&resp, GR_PROP_COUNT + 1u + named + gr_redis_strict_entries(patterns, name));
    if (named) {
        gr_resp_text(&resp, "name");
        gr_resp_bulk(&resp, cmd->arg[2]);
    }
    gr_resp_entry_integer(&resp, "n_val", n);
    reply_quorum(
        &resp, GR_PROP_R, gr_props_get(props, GR_PROP_R, cluster_quorum(session, GR_AGREED_R, n)));
    reply_quorum(&resp, GR_PROP_W, w);
    reply_quorum(&resp, GR_PROP_RW, gr_props_get(props, GR_PROP_RW, w));
    reply_quorum(&resp, GR_PROP_PR, gr_props_get(props, GR_PROP_PR, pr));
    reply_quorum(&resp, GR_PROP_PW, gr_props_get(props, GR_PROP_PW, pw));
    reply_quorum(&resp, GR_PROP_DW, gr_props_get(props, GR_PROP_DW, dw));
    reply_flag(&resp, GR_PROP_ALLOW_MULT, !gr_props_keep_latest(props));
    reply_flag(&resp, GR_PROP_LAST_WRITE_WINS, gr_props_get(props, GR_PROP_LAST_WRITE_WINS, false));
    reply_flag(&resp, GR_PROP_BASIC_QUORUM, gr_props_get(props, GR_PROP_BASIC_QUORUM, false));
    reply_flag(&resp, GR_PROP_NOTFOUND_OK, gr_props_get(props, GR_PROP_NOTFOUND_OK, true));
    gr_resp_entry_integer(&resp, "ttl", gr_props_get(props, GR_PROP_TTL, 0));
    reply_flag(&resp, GR_PROP_TTL_RENEW, gr_props_get(props, GR_PROP_TTL_RENEW, false));
    gr_redis_strict_reply(&resp, patterns, name);
}

// False: failed.
static bool keep(struct gr_redis *session, struct gr_redis_command *cmd,
    const struct gr_props *props, uint32_t stated)
{
    const struct gr_buckets *buckets = &session->host.shared->buckets;
    if (props->set != 0 && gr_buckets_find(buckets, cmd->arg[2])->set == 0 &&
        buckets->by_id.count >= GR_BUCKETS_MAX) {
        gr_redis_fail(cmd,
            "ERR the cluster has reached the limit of %d buckets with properties; reset or drop "
            "one first",
            GR_BUCKETS_MAX);
        return false;
    }
    char why[GR_GUARD_WHY_BYTES];
    struct gr_writer value;
    gr_writer_init(&value, GR_BUCKET_FACT_BYTES);
    gr_bucket_encode(&value, cmd->arg[2], props);
    gr_assert(!value.bad);
    struct gr_registry_change change = {
        .id = gr_bucket_id(cmd->arg[2]), .value = gr_writer_bytes(&value), .stated = stated};
    if (!session->host.guard->keep(session->host.host, &gr_bucket_registry, &change, 1, why))
        gr_redis_fail_foreign(cmd, gr_bytes_text(why));
    if (!cmd->failed || cmd->prefix != GR_PREFIX_ERR)
        gr_redis_audit(session, cmd, "buckets", "");
    gr_redis_confirm(session);
    gr_writer_deinit(&value);
    return !cmd->failed;
}

static void read_prop(const struct gr_redis *session, struct gr_redis_command *cmd,
    struct gr_props *props, struct gr_bytes name, struct gr_bytes value)
{
    uint8_t n = session->host.ring(session->host.host)->n;
    enum gr_prop prop = gr_prop_find(name);
    const char *allowed = prop == GR_PROP_COUNT ? NULL : gr_prop_read(props, prop, value, n);
    int64_t number = 0;
    if (allowed != NULL)
        gr_redis_fail(cmd, "ERR %s must be %s", gr_prop_name(prop), allowed);
    else if (gr_redis_is(name, "n_val") && (!gr_decimal_read(value, &number) || number != n))
        gr_redis_fail(cmd,
            "ERR n_val must be %u: all buckets have the cluster's replication factor, because a "
            "partition has one clock and one Merkle tree for all its keys",
            n);
    else if (gr_redis_is(name, GR_PROP_STRICT))
        gr_redis_strict_read(cmd, value);
    else if (prop == GR_PROP_COUNT && !gr_redis_is(name, "n_val"))
        gr_redis_fail(cmd, "ERR unknown bucket property '%.*s'", GR_TEXT_SHOWN(name));
}

// GR.BUCKET SET name [property value ...]
GR_REDIS_RUN(gr_bucket_set)
{
    if (cmd->waiting) {
        gr_redis_strict_continue(session, cmd);
        return;
    }
    if (cmd->arg_count % 2 == 0)
        gr_redis_fail_arity(cmd);
    if (cmd->failed || !read_name(cmd))
        return;
    struct gr_props props = *gr_buckets_find(&session->host.shared->buckets, cmd->arg[2]);
    uint32_t stated = 0;
    for (uint32_t i = 3; i < cmd->arg_count && !cmd->failed; i += 2) {
        read_prop(session, cmd, &props, cmd->arg[i], cmd->arg[i + 1]);
        stated |= 1U << gr_prop_find(cmd->arg[i]);
    }
    if (!cmd->failed && gr_props_get(&props, GR_PROP_ALLOW_MULT, false) &&
        gr_props_get(&props, GR_PROP_LAST_WRITE_WINS, false))
        gr_redis_fail(cmd, "ERR allow_mult and last_write_wins cannot both be true: "
                           "last-write-wins keeps no siblings");
    if (!cmd->failed)
        gr_redis_strict_check(session, cmd);
    if (!cmd->failed && keep(session, cmd, &props, stated))
        gr_redis_strict_change(session, cmd);
}

GR_REDIS_RUN(gr_bucket_reset)
{
    if (read_name(cmd) && (gr_buckets_find(&session->host.shared->buckets, cmd->arg[2])->set == 0 ||
                              keep(session, cmd, &(struct gr_props){0}, 0)))
        gr_redis_run_ok(session, cmd);
}

// ---- dropping (redis_bucket-3) ---------------------------------------------------------------

GR_REDIS_PREPARE(gr_bucket_drop)
{
    gr_redis_keep_words(cmd);
    if (read_name(cmd))
        gr_redis_ask_flush(session, cmd, cmd->arg[2]);
}

// The properties stay if the flush has failed, because the keys do.
GR_REDIS_TAKE(gr_bucket_drop)
{
    (void)index;
    (void)result;
    if (keep(session, cmd, &(struct gr_props){0}, 0))
        gr_redis_run_ok(session, cmd);
}
