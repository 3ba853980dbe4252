// The Redis face: the store as it is, with contexts, siblings, quorums and places.
//
// The plain commands show one value of a key. These show all that are true at once, hand out the
// context that tells the store what a writer has seen (§4.4), and let one request ask for more or
// fewer replicas than the cluster's default (§4.5).
//
// Source: Dynamo §4.4, §4.5, §5 (get returns objects and a context; put takes the context).
//
//   redis_context-1  A context is decoded for the key of its command only, before anything is
//       submitted.
//   redis_context-2  A write that was done is never answered with an error: if its new context
//       cannot be printed the reply is nil, and the key has to be read.
//   redis_context-3  The GR.PUT of a consistent call (api/commands.h) has the condition NX or XX. A put ignores
//       both unless its key is strict. It has no acknowledgement if the condition has failed.
//   redis_context-4  In a bucket without siblings (allow_mult = false, or last_write_wins), GR.GET
//       returns the value that GET returns. GR.PUT then works like SET, and GR.DEL like DEL. A strict key still
//       tests their context (strict_decide-3).
//
// Owns nothing: see redis.c. Bounds: a token's 64 KiB; TIMEOUT_MS_MAX.
#include <inttypes.h>
#include <stdio.h>

#include "api/metadata.h"
#include "redis/data/redis_collect.h"
#include "redis/data/redis_time.h"

enum { TIMEOUT_MS_MAX = 600000 };

// ---- options -------------------------------------------------------------------------------

enum {
    OPT_READ = 1,
    OPT_WRITE = 2,
    OPT_VALUE = 4,
    OPT_TIMEOUT = 8,
    OPT_COUNT = 16,
    OPT_BOUND = 32
};

// One of R W PR PW DW, the number of replicas; R and W may ask by site. False: failed.
static bool read_replicas(const struct gr_redis *session, struct gr_redis_command *cmd,
    struct gr_bytes word, struct gr_bytes number, uint8_t *ret)
{
    const struct gr_ring *ring = session->host.ring(session->host.host);
    bool by_site = word.size == 1;
    int64_t least = by_site ? 1 : 0;
    int64_t value;
    const struct gr_param param = {
        .type = by_site ? GR_PARAM_QUORUM : GR_PARAM_REPLICAS, .least = least, .most = ring->n};
    if (!gr_param_parse_bytes(&param, number, &value)) {
        gr_redis_fail(cmd, "ERR %.*s must be a replica count from %" PRId64 " to N=%u%s",
            (int)word.size, (const char *)word.data, least, ring->n,
            by_site ? ", LOCAL or EACH" : "");
        return false;
    }
    *ret = (uint8_t)gr_param_replicas(value, ring->n);
    return true;
}

static bool read_timeout(struct gr_redis_command *cmd, struct gr_bytes number)
{
    int64_t ms;
    if (!gr_decimal_read(number, &ms) || ms < 1 || ms > TIMEOUT_MS_MAX) {
        gr_redis_fail(cmd, "ERR TIMEOUT must be from 1 to %d milliseconds", TIMEOUT_MS_MAX);
        return false;
    }
    cmd->ask.timeout = gr_span_ms(ms);
    return true;
}

// The place in cmd->ask of the option R PR W PW DW, or NULL.
static uint8_t *replicas_option(struct gr_redis_command *cmd, struct gr_bytes word, uint32_t may)
{
    if ((may & OPT_READ) && gr_redis_is(word, "r"))
        return &cmd->ask.r;
    if ((may & OPT_READ) && gr_redis_is(word, "pr"))
        return &cmd->ask.pr;
    if ((may & OPT_WRITE) && gr_redis_is(word, "w"))
        return &cmd->ask.w;
    if ((may & OPT_WRITE) && gr_redis_is(word, "pw"))
        return &cmd->ask.pw;
    if ((may & OPT_WRITE) && gr_redis_is(word, "dw"))
        return &cmd->ask.dw;
    return NULL;
}

// A token is signed like a context of another cluster, so that neither is accepted as the other.
static struct gr_token_key ticket_key(const struct gr_redis *session)
{
    struct gr_token_key key = *session->host.token_key(session->host.host);
    key.cluster[0] ^= 0xff;
    return key;
}

// BY and ID. False: failed.
static bool read_count(const struct gr_redis *session, struct gr_redis_command *cmd,
    struct gr_bytes word, struct gr_bytes value)
{
    int64_t by = 0;
    if (gr_redis_is(word, "by")) {
        bool good = gr_redis_integer(cmd, value, &by);
        cmd->ask.amount = by * GR_NUMBER_ONE;
        return good;
    }
    struct gr_token_key key = ticket_key(session);
    struct gr_context one;
    if (gr_token_decode(&key, &cmd->key[0], value, &cmd->arena, &one) != GR_OK ||
        one.vv_count != 1) {
        gr_redis_fail(cmd,
            "ERR invalid idempotency token: ID must be a token that GR.TICKET issued for this key");
        return false;
    }
    cmd->ask.once = one.vv[0];
    return true;
}

struct flags {
    bool with_meta, with_headers, overwrites;
};

static struct flags *flags_of(struct gr_redis_command *cmd)
{
    return GR_REDIS_STATE(cmd, struct flags);
}

// An option without a value. False: the word is none.
static bool read_flag(struct gr_redis_command *cmd, struct gr_bytes word, uint32_t may)
{
    if ((may & (OPT_READ | OPT_WRITE)) && !(may & OPT_COUNT) && gr_redis_is(word, "withmeta"))
        flags_of(cmd)->with_meta = true;
    else if ((may & OPT_READ) && gr_redis_is(word, "withheaders"))
        flags_of(cmd)->with_headers = true;
    else if ((may & OPT_VALUE) && gr_redis_is(word, "overwrite"))
        flags_of(cmd)->overwrites = true;
    else
        return false;
    return true;
}

// HEADER name value, of which arg[at] is the name. False: failed.
static bool read_header(struct gr_redis_command *cmd, uint32_t at, struct gr_writer *metadata)
{
    if (at + 1 == cmd->arg_count) {
        gr_redis_fail_syntax(cmd);
        return false;
    }
    const char *why =
        gr_metadata_add(metadata, &(struct gr_header){cmd->arg[at], cmd->arg[at + 1]});
    if (why != NULL)
        gr_redis_fail(
            cmd, "ERR cannot store the header '%.*s': %s", GR_TEXT_SHOWN(cmd->arg[at]), why);
    return why == NULL;
}

// Options from arg[at] on. `metadata` is NULL without OPT_VALUE. False: failed.
static bool read_options(const struct gr_redis *session, struct gr_redis_command *cmd, uint32_t at,
    uint32_t may, struct gr_writer *metadata)
{
    struct gr_redis_time time = {GR_REDIS_TIME_NONE, gr_bytes(NULL, 0)};
    for (; at < cmd->arg_count; at++) {
        struct gr_bytes word = cmd->arg[at];
        if (read_flag(cmd, word, may))
            continue;
        if (++at == cmd->arg_count) {
            gr_redis_fail_syntax(cmd);
            return false;
        }
        uint8_t *replicas = replicas_option(cmd, word, may);
        enum gr_redis_time_word what = gr_redis_time_word(word);
        if (replicas != NULL) {
            if (!read_replicas(session, cmd, word, cmd->arg[at], replicas))
                return false;
        } else if (gr_redis_is(word, "timeout")) {
            if (!read_timeout(cmd, cmd->arg[at]))
                return false;
        } else if ((may & OPT_BOUND) && gr_redis_is(word, "maxage")) {
            if (!gr_redis_read_max_age(cmd, cmd->arg[at]))
                return false;
        } else if ((may & OPT_BOUND) && gr_redis_is(word, "after")) {
            if (!gr_redis_read_after(session, cmd, cmd->arg[at]))
                return false;
        } else if ((may & OPT_COUNT) && (gr_redis_is(word, "by") || gr_redis_is(word, "id"))) {
            if (!read_count(session, cmd, word, cmd->arg[at]))
                return false;
        } else if (metadata != NULL && gr_redis_is(word, "header")) {
            if (!read_header(cmd, at++, metadata))
                return false;
        } else if ((may & OPT_VALUE) && what != GR_REDIS_TIME_NONE &&
                   (time.what == GR_REDIS_TIME_NONE || time.what == what)) {
            time = (struct gr_redis_time){what, cmd->arg[at]};
        } else {
            gr_redis_fail_syntax(cmd);
            return false;
        }
    }
    return time.what == GR_REDIS_TIME_NONE || gr_redis_time_read(session, cmd, &time);
}

// arg[1] is the key; it is needed again when the result comes. False: failed.
static bool read_key(struct gr_redis_command *cmd)
{
    if (!gr_redis_key(cmd))
        return false;
    cmd->key[0] = gr_key_copy(&cmd->arena, &cmd->key[0]);
    return true;
}

// arg[2] is the context. False: failed.
static bool read_context(const struct gr_redis *session, struct gr_redis_command *cmd)
{
    enum gr_err err = gr_token_decode(session->host.token_key(session->host.host), &cmd->key[0],
        cmd->arg[2], &cmd->arena, &cmd->ask.context);
    if (err == GR_OK)
        return true;
    gr_redis_fail_code(cmd, err);
    return false;
}

// ---- printing ------------------------------------------------------------------------------

enum { DOT_BYTES = 64, SIBLING_BYTES = 200 };

// "store.run.random:counter", the store and the random part in hexadecimal.
static void reply_dot(const struct gr_resp *resp, const struct gr_dot *dot)
{
    char text[DOT_BYTES];
    int size = snprintf(text, sizeof text, "%016" PRIx64 ".%" PRIu64 ".%08" PRIx64 ":%" PRIu64,
        dot->actor.store, dot->actor.run >> 32, dot->actor.run & UINT32_MAX, dot->counter);
    gr_assert(size > 0 && (size_t)size < sizeof text);
    gr_resp_bulk(resp, gr_bytes(text, (size_t)size));
}

static void reply_expiry(const struct gr_resp *resp, struct gr_wall expires)
{
    gr_resp_integer(resp, expires.ms == 0 ? -1 : expires.ms);
}

// Appends the token of a context of this command's key, as a bulk. False: it is too long, and
// nothing is written.
static bool reply_token(struct gr_redis *session, struct gr_redis_command *cmd,
    const struct gr_resp *resp, const struct gr_context *context)
{
    struct gr_writer token;
    gr_writer_init(&token, GR_TOKEN_BYTES_MAX);
    enum gr_err err =
        gr_token_encode(session->host.token_key(session->host.host), &cmd->key[0], context, &token);
    bool fits = err == GR_OK && !token.bad;
    if (fits)
        gr_resp_bulk(resp, gr_writer_bytes(&token));
    gr_writer_deinit(&token);
    return fits;
}

// ---- GR.GET GR.PUT GR.DEL ------------------------------------------------------------------

// redis_context-4.
static bool keeps_latest(const struct gr_redis *session, const struct gr_redis_command *cmd)
{
    return gr_props_keep_latest(
        gr_buckets_find(&session->host.shared->buckets, cmd->key[0].bucket));
}

// redis_context-4.
static bool ignores_context(const struct gr_redis *session, const struct gr_redis_command *cmd)
{
    return keeps_latest(session, cmd) &&
           (gr_context_empty(&cmd->ask.context) ||
               gr_patterns_state(&session->host.shared->patterns, &cmd->key[0]) == GR_PATTERN_OFF);
}

// GR.GET key [R n] [PR n] [MAXAGE ms] [AFTER context] [TIMEOUT ms] [WITHMETA] [WITHHEADERS]
GR_REDIS_PREPARE(gr_get)
{
    cmd->ask.op = GR_OP_GET;
    cmd->ask.for_context = true;
    cmd->ask.scope = GR_SCOPE_ALL;
    (void)(read_key(cmd) && read_options(session, cmd, 2, OPT_READ | OPT_BOUND, NULL));
}

// No context, for none can say what was seen of them; the elements; the type.
static void reply_typed(
    struct gr_redis *session, struct gr_redis_command *cmd, const struct gr_result *result)
{
    static const unsigned shown_of[GR_TYPE_COUNT] = {
        [GR_TYPE_HASH] = GR_REDIS_NAMES | GR_REDIS_VALUES,
        [GR_TYPE_SET] = GR_REDIS_NAMES,
        [GR_TYPE_ZSET] = GR_REDIS_NAMES | GR_REDIS_SCORES,
        [GR_TYPE_LIST] = GR_REDIS_VALUES};
    unsigned shown = shown_of[result->value.type];
    if (!gr_redis_items_fit(session, cmd, result->item, result->item_count, shown))
        return;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, 3);
    gr_resp_null(&resp);
    gr_resp_array(&resp, (size_t)result->item_count * (size_t)__builtin_popcount(shown));
    resp.resp3 = false; // a score is a string here
    gr_redis_write_items(
        &resp, gr_redis_sorted_items(&cmd->page, result), result->item_count, shown);
    gr_resp_text(&resp, gr_redis_type_name(result->value.type));
}

// Names and values alternate. `stored` may be NULL.
static void reply_headers(const struct gr_resp *resp, const struct gr_sibling *stored)
{
    struct gr_bytes metadata = {0};
    struct gr_header header;
    size_t count = 0;
    if (stored != NULL && stored->has_metadata)
        (void)gr_metadata_split(stored->value, &metadata);
    for (struct gr_reader in = gr_reader_of(metadata); gr_metadata_next(&in, &header);)
        count++;
    gr_resp_array(resp, 2 * count);
    for (struct gr_reader in = gr_reader_of(metadata); gr_metadata_next(&in, &header);) {
        gr_resp_bulk(resp, header.name);
        gr_resp_bulk(resp, header.value);
    }
}

GR_REDIS_TAKE(gr_get)
{
    if ((result = gr_redis_collect(session, cmd, index, result)) == NULL)
        return;
    if (gr_type_is_collection(result->value.type)) {
        reply_typed(session, cmd, result);
        return;
    }
    const struct gr_record *record = &result->record;
    const struct gr_sibling **seen =
        gr_arena_array(&cmd->arena, const struct gr_sibling *, record->count);
    uint32_t count = gr_record_values(record, result->now, seen);
    if (record->count > 1 && keeps_latest(session, cmd)) {
        seen[0] = gr_redis_visible(result);
        count = seen[0] != NULL;
    }
    if (!gr_redis_room(session, cmd, gr_record_value_bytes(record)))
        return;
    bool with_headers = flags_of(cmd)->with_headers;
    flags_of(cmd)->with_meta |= with_headers;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    size_t start = resp.to->size;
    gr_resp_array(&resp, 2);
    if (record->count == 0 && gr_context_empty(&record->context)) {
        gr_resp_null(&resp);
    } else if (!reply_token(session, cmd, &resp, &record->context)) {
        resp.to->size = start;
        gr_redis_fail_code(cmd, GR_ERR_LIMIT_CONTEXT);
        return;
    }
    gr_resp_array(&resp, count);
    for (uint32_t i = 0; i < count; i++) {
        if (flags_of(cmd)->with_meta)
            gr_resp_array(&resp, 4 + with_headers);
        gr_resp_bulk(&resp, seen[i]->value);
        if (flags_of(cmd)->with_meta) {
            gr_resp_integer(&resp, gr_hybrid_ms(seen[i]->origin.time));
            reply_expiry(&resp, seen[i]->expires);
            reply_dot(&resp, &seen[i]->dot);
        }
        if (with_headers)
            reply_headers(&resp, gr_record_find(result->merged, &seen[i]->dot));
    }
}

// GR.PUT key context value [W n] [PW n] [DW n] [EX s|PX ms|EXAT s|PXAT ms] [TIMEOUT ms] [WITHMETA]
//     [OVERWRITE] [HEADER name value ...]
GR_REDIS_PREPARE(gr_put)
{
    cmd->ask.op = GR_OP_PUT;
    cmd->ask.value = cmd->arg[3];
    struct gr_writer metadata;
    gr_writer_init(&metadata, 2 * (size_t)GR_METADATA_BYTES_MAX);
    if (read_options(session, cmd, 4, OPT_WRITE | OPT_VALUE, &metadata) &&
        gr_redis_value_fits(cmd, cmd->arg[3]) && read_key(cmd) && read_context(session, cmd) &&
        metadata.size > 0) {
        cmd->ask.value = gr_metadata_join(&cmd->arena, cmd->arg[3], gr_writer_bytes(&metadata));
        cmd->ask.has_metadata = true;
    }
    gr_writer_deinit(&metadata);
    if (!cmd->failed && session->caller.is_consistent) { // redis_context-3
        cmd->ask.nx = gr_context_empty(&cmd->ask.context);
        cmd->ask.xx = !cmd->ask.nx;
    } else if (!cmd->failed && (flags_of(cmd)->overwrites || ignores_context(session, cmd))) {
        cmd->ask.op = GR_OP_UPDATE;
        cmd->ask.verb = GR_VERB_SET;
        cmd->ask.context = GR_CONTEXT_NOTHING;
    }
}

// GR.DEL key context [W n] [PW n] [DW n] [TIMEOUT ms] [WITHMETA]
GR_REDIS_PREPARE(gr_del)
{
    cmd->ask.op = GR_OP_PUT;
    cmd->ask.remove = true;
    if (read_options(session, cmd, 3, OPT_WRITE, NULL) && read_key(cmd) &&
        read_context(session, cmd) && ignores_context(session, cmd)) {
        cmd->ask.op = GR_OP_UPDATE;
        cmd->ask.verb = GR_VERB_DELETE;
        cmd->ask.context = GR_CONTEXT_NOTHING;
    }
}

GR_REDIS_TAKE(gr_put)
{
    (void)index;
    if ((cmd->ask.nx || cmd->ask.xx) && result->acks == 0) { // redis_context-3
        gr_redis_fail_as(cmd, GR_PREFIX_BADCONTEXT, "%s",
            cmd->ask.xx ? gr_err_info(GR_ERR_STRICT_CHANGED)->text : GR_API_KEY_EXISTS);
        cmd->err = GR_ERR_STRICT_CHANGED;
        cmd->wrote = false;
        return;
    }
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (flags_of(cmd)->with_meta)
        gr_resp_array(&resp, 3);
    if (!reply_token(session, cmd, &resp, &result->record.context))
        gr_resp_null(&resp);
    if (flags_of(cmd)->with_meta) {
        gr_resp_integer(&resp, result->acks);
        gr_resp_integer(&resp, result->primaries);
    }
}

// ---- GR.TICKET GR.INCR ---------------------------------------------------------------------

GR_REDIS_PREPARE(gr_ticket)
{
    (void)session;
    cmd->ask = (struct gr_request){.op = GR_OP_UPDATE, .verb = GR_VERB_ADD, .add = GR_ADD_TICKET};
    (void)read_key(cmd);
}

GR_REDIS_TAKE(gr_ticket)
{
    (void)index;
    struct gr_token_key key = ticket_key(session);
    struct gr_context one = {.vv = &result->once, .vv_count = 1};
    struct gr_writer token;
    gr_writer_init(&token, GR_TOKEN_BYTES_MAX);
    if (gr_token_encode(&key, &cmd->key[0], &one, &token) != GR_OK)
        gr_unreachable("one dot is not too long");
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_bulk(&resp, gr_writer_bytes(&token));
    gr_writer_deinit(&token);
}

// GR.INCR key [BY n] [ID ticket] [W n] [PW n] [DW n] [TIMEOUT ms]
GR_REDIS_PREPARE(gr_incr)
{
    cmd->ask = (struct gr_request){
        .op = GR_OP_UPDATE, .verb = GR_VERB_ADD, .add = GR_ADD_WHOLE, .amount = GR_NUMBER_ONE};
    (void)(gr_redis_key(cmd) && read_options(session, cmd, 2, OPT_WRITE | OPT_COUNT, NULL));
}

// ---- GR.WHERE GR.EXPLAIN -------------------------------------------------------------------

static void reply_node(const struct gr_redis *session, const struct gr_resp *resp, uint16_t member)
{
    const struct gr_member *node = &session->host.ring(session->host.host)->member[member];
    gr_resp_text(resp, "node");
    gr_resp_text(resp, node->name);
    gr_resp_text(resp, "address");
    gr_resp_text(resp, node->resp);
    gr_resp_text(resp, "state");
    gr_resp_text(resp, session->host.peer_up(session->host.host, member) ? "up" : "down");
}

// GR.WHERE key
GR_REDIS_RUN(gr_where)
{
    if (!gr_redis_key(cmd))
        return;
    cmd->total = cmd->key_count = 0; // nothing is asked of the key
    const struct gr_ring *ring = session->host.ring(session->host.host);
    uint16_t slot = cmd->key[0].slot;
    uint32_t partition = gr_ring_partition(ring, slot);
    const uint16_t *owner = gr_ring_owners(ring, partition);
    const struct gr_node *node = session->host.node(session->host.host);
    int coordinator = node == NULL ? -1 : gr_route_coordinator(node, &cmd->key[0]);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_map(&resp, 3);
    gr_resp_text(&resp, "slot");
    gr_resp_integer(&resp, slot);
    gr_resp_text(&resp, "partition");
    gr_resp_integer(&resp, partition);
    gr_resp_text(&resp, "nodes");
    gr_resp_array(&resp, ring->n);
    for (uint32_t i = 0; i < ring->n; i++) {
        gr_resp_map(&resp, 4);
        reply_node(session, &resp, owner[i]);
        gr_resp_text(&resp, "role");
        gr_resp_text(&resp, owner[i] == coordinator ? "coordinator" : "owner");
    }
}

// GR.EXPLAIN key [TIMEOUT ms]
GR_REDIS_PREPARE(gr_explain)
{
    cmd->ask.op = GR_OP_EXPLAIN;
    (void)(read_options(session, cmd, 2, OPT_TIMEOUT, NULL) && read_key(cmd));
}

static void reply_dots(
    const struct gr_resp *resp, const char *name, const struct gr_dot *dot, uint32_t count)
{
    gr_resp_text(resp, name);
    gr_resp_array(resp, count);
    for (uint32_t i = 0; i < count; i++)
        reply_dot(resp, &dot[i]);
}

// Of an element also its type and name; of a share what it is worth.
static void reply_sibling(const struct gr_resp *resp, const struct gr_siblings *all)
{
    const struct gr_sibling *sibling = all->at;
    gr_resp_map(resp, 4 + 2 * (all->in != NULL) + sibling->share);
    gr_resp_text(resp, "dot");
    reply_dot(resp, &sibling->dot);
    gr_resp_entry_integer(resp, "origin", gr_hybrid_ms(sibling->origin.time));
    gr_resp_entry_integer(resp, "touch", gr_hybrid_ms(sibling->touch));
    gr_resp_text(resp, "expires");
    reply_expiry(resp, sibling->expires);
    if (all->in != NULL) {
        enum gr_type type = all->in->type;
        gr_resp_entry_text(resp, "of", gr_collections[type].element);
        gr_resp_text(resp, "name");
        gr_resp_bulk(resp, all->in->name);
    }
    if (sibling->share) {
        char digits[GR_NUMBER_TEXT_BYTES];
        struct gr_share share = gr_share_read(sibling);
        gr_resp_text(resp, "share");
        gr_resp_bulk(resp, gr_bytes(digits, gr_number_print(gr_share_worth(&share), digits)));
    }
}

// A paged key's elements are not listed. Replicas with the same elements have the same digest.
static void reply_summary(const struct gr_resp *resp, const struct gr_census *elements)
{
    char digest[17];
    snprintf(digest, sizeof digest, "%016" PRIx64, elements->digest);
    gr_resp_entry_integer(resp, "elements", gr_census_live(elements));
    gr_resp_entry_text(resp, "digest", digest);
}

GR_REDIS_TAKE(gr_explain)
{
    (void)index;
    for (uint32_t i = 0; i < result->view_count; i++) {
        const struct gr_record *record = &result->view[i].record;
        if (!gr_redis_room(session, cmd,
                gr_record_value_bytes(record) + (size_t)gr_record_elements(record) * SIBLING_BYTES))
            return;
    }
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, result->view_count);
    for (uint32_t i = 0; i < result->view_count; i++) {
        const struct gr_replica_view *view = &result->view[i];
        bool is_paged = gr_record_is_part(&view->record);
        gr_resp_map(&resp, 7 + 2 * is_paged);
        reply_node(session, &resp, view->member);
        gr_resp_text(&resp, "answer");
        gr_resp_text(&resp, gr_err_info(view->err)->name);
        gr_resp_text(&resp, "siblings");
        size_t count = 0;
        for (struct gr_siblings all = {.of = &view->record}; gr_siblings_next(&all);)
            count++;
        gr_resp_array(&resp, count);
        for (struct gr_siblings all = {.of = &view->record}; gr_siblings_next(&all);)
            reply_sibling(&resp, &all);
        const struct gr_context *context = &view->record.context;
        reply_dots(&resp, "seen-up-to", context->vv, context->vv_count);
        reply_dots(&resp, "seen-also", context->cloud, context->cloud_count);
        if (is_paged)
            reply_summary(&resp, &view->record.folder->rest);
    }
}

// GR.HINTS: what this node keeps for each member that it owes something
GR_REDIS_RUN(gr_hints)
{
    const struct gr_redis_host *host = &session->host;
    const struct gr_ring *ring = host->ring(host->host);
    int64_t now = host->wall(host->host).ms;
    size_t members = 0;
    for (uint16_t i = 0; i < ring->member_count; i++)
        members += host->owed(host->host, i).count > 0;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, members);
    uint16_t order[GR_MEMBERS_MAX];
    gr_ring_by_name(ring, order);
    for (uint16_t i = 0; i < ring->member_count; i++) {
        struct gr_owed_view owed = host->owed(host->host, order[i]);
        if (owed.count == 0)
            continue;
        gr_resp_map(&resp, 6);
        reply_node(session, &resp, order[i]);
        gr_resp_text(&resp, "hints");
        gr_resp_integer(&resp, (int64_t)owed.count);
        gr_resp_text(&resp, "bytes");
        gr_resp_integer(&resp, (int64_t)owed.bytes);
        gr_resp_text(&resp, "oldest-seconds");
        gr_resp_integer(&resp, GR_MAX(now - owed.oldest.ms, 0) / 1000);
    }
}

// GR.LINK CUT name ... | HEAL
GR_REDIS_RUN(gr_link)
{
    bool cut = gr_redis_is(cmd->arg[1], "cut");
    bool heal = gr_redis_is(cmd->arg[1], "heal");
    if ((!cut && !heal) || (cut ? cmd->arg_count < 3 : cmd->arg_count != 2)) {
        gr_redis_fail_syntax(cmd);
        return;
    }
    if (session->host.link == NULL) {
        gr_redis_fail(cmd, "ERR GR.LINK requires the setting demo = yes");
        return;
    }
    const char *why = session->host.link(
        session->host.host, cut ? "CUT" : "HEAL", cmd->arg + 2, cmd->arg_count - 2);
    if (why != NULL)
        gr_redis_fail(cmd, "ERR %s", why);
    else
        gr_redis_run_ok(session, cmd);
}
