// Flushes a bucket that has strict keys.
//
//   strict_flush-1  Commands delete every key that a pattern selects, also if the pattern is off or the key has
//       expired. A majority of the replicas lists those keys, and has every write that a client has seen (term-3).
//   strict_flush-2  The flush watermarks follow, for the other keys. Of the agreed dots they contain only those
//       that were settled before the keys were listed (flush-5). No strict key still has one of them. The coordinator first
//       waits for the writes that are prepared by then, so that their keys are listed.
//   strict_flush-3  It is refused while a pattern is closed, and fails if the patterns change meanwhile.
//
//   ask each coordinator what is settled; for each bucket: a page of keys -> its deletes -> the next page; then the watermarks
//
// Owns: a copy of the patterns, in the call's arena. Limits: about PAGE_KEYS deletes at a time.
#include "core/command/command.h"
#include "core/data/bucket.h"

enum { PAGE_KEYS = 256 };

struct flush {
    struct gr_call call;
    struct gr_request request;
    struct gr_patterns patterns;
    gr_request_starter *if_paged;
    uint64_t *settled; // strict_flush-2: by partition; NULL under claims
    uint32_t asked;    // partitions
    uint32_t at;       // the first pattern of the bucket
    gr_cursor cursor;
    uint32_t pending; // deletes, and one while they are being started
    bool has_deleted;
    enum gr_err err;
};

static struct flush *flush_of(struct gr_node *node, const struct gr_asker *asker)
{
    struct flush *flush = gr_call_find(node, GR_CALL_STRICT_FLUSH, asker->call);
    gr_assert(flush != NULL);
    return flush;
}

static void finish(struct gr_node *node, struct flush *flush, struct gr_result result)
{
    if (result.outcome == GR_REJECTED && flush->has_deleted) {
        result.outcome = GR_INDETERMINATE;
        result.err = GR_ERR_STRICT_FLUSH;
    }
    gr_asker_tell(node, &flush->call.asker, &result, true);
    gr_call_free(node, &flush->call);
}

static void on_flushed(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled)
{
    (void)settled;
    finish(node, flush_of(node, asker), *result);
}

static void one_done(struct gr_node *node, struct flush *flush)
{
    if (--flush->pending == 0)
        gr_timer_set(&node->timers, &flush->call.timer, node->now);
}

static void on_deleted(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled)
{
    (void)settled;
    struct flush *flush = flush_of(node, asker);
    flush->has_deleted |= result->outcome != GR_REJECTED;
    flush->err = flush->err != GR_OK ? flush->err : result->err;
    one_done(node, flush);
}

static bool is_selected(const struct gr_patterns *all, const struct gr_key *key)
{
    for (uint32_t i = 0; i < all->count; i++)
        if (gr_pattern_selects(&all->entry[i], key))
            return true;
    return false;
}

// The patterns from `from` to before `to` that have the bucket of the present one.
static uint32_t count_alike(const struct flush *flush, uint32_t from, uint32_t to)
{
    uint32_t count = 0;
    for (const struct gr_pattern *entry = flush->patterns.entry; from < to; from++)
        count += gr_bytes_equal(entry[from].bucket, entry[flush->at].bucket);
    return count;
}

// strict_flush-1.
static void on_listed(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled)
{
    (void)settled;
    struct flush *flush = flush_of(node, asker);
    flush->err = result->err == GR_ERR_READ_QUORUM ? GR_ERR_STRICT_QUORUM : result->err;
    flush->cursor = result->cursor;
    for (uint32_t i = 0; i < result->key_count && flush->err == GR_OK; i++) {
        if (!is_selected(&flush->patterns, &result->key[i]))
            continue;
        struct gr_command command = {.request = {.op = GR_OP_UPDATE,
                                         .verb = GR_VERB_DELETE,
                                         .id = gr_node_request_id(node, (struct gr_request_id){0}),
                                         .key = result->key[i],
                                         .r = flush->request.r,
                                         .w = flush->request.w}};
        struct gr_asker deleter = {
            .kind = GR_ASKER_HERE, .told = on_deleted, .call = flush->call.id};
        flush->pending++;
        gr_route_start(node, &deleter, &command, GR_ROUTE_ANY, flush->if_paged);
    }
    one_done(node, flush);
}

static void on_settled(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled)
{
    (void)settled;
    struct flush *flush = flush_of(node, asker);
    flush->settled[asker->ticket] = (uint64_t)result->integer;
    flush->err = flush->err != GR_OK ? flush->err : result->err;
    one_done(node, flush);
}

// strict_flush-2. The key only selects the partition.
static void ask_coordinators(struct gr_node *node, struct flush *flush)
{
    flush->pending = 1;
    for (uint32_t i = 0; i < PAGE_KEYS && flush->asked < node->ring->partitions; i++) {
        uint32_t partition = flush->asked++;
        uint16_t slot = (uint16_t)gr_ring_first_slot(node->ring, partition);
        struct gr_command command = {
            .request = {.op = GR_OP_UPDATE,
                .verb = GR_VERB_MARK,
                .key = gr_key_in_slot(
                    &node->scratch, gr_bytes_text(GR_BUCKET_FIRST), gr_bytes_text("flush"), slot),
                .r = node->ring->n / 2 + 1,
                .w = node->ring->n / 2 + 1,
                .must_agree = true},
            .peeks = true};
        struct gr_asker asker = {
            .kind = GR_ASKER_HERE, .told = on_settled, .call = flush->call.id, .ticket = partition};
        flush->pending++;
        gr_route_start(node, &asker, &command, GR_ROUTE_ANY, NULL);
    }
    one_done(node, flush);
}

void gr_strict_flush_timer(struct gr_node *node, struct gr_call *call)
{
    struct flush *flush = (struct flush *)call;
    if (flush->err == GR_OK && flush->settled != NULL && flush->asked < node->ring->partitions) {
        ask_coordinators(node, flush);
        return;
    }
    struct gr_bytes bucket = flush->request.key.bucket;
    while (flush->at < flush->patterns.count &&
           (flush->cursor >= GR_CURSOR_END || count_alike(flush, 0, flush->at) > 0 ||
               !gr_pattern_is_flushed(&flush->patterns.entry[flush->at], bucket))) {
        flush->at++;
        flush->cursor = 0;
    }
    if (flush->err == GR_OK && // strict_flush-3
        gr_patterns_flush_digest(&node->patterns, bucket) !=
            gr_patterns_flush_digest(&flush->patterns, bucket))
        flush->err = GR_ERR_STRICT_CLOSED;
    struct gr_asker asker = {.kind = GR_ASKER_HERE, .told = on_flushed, .call = call->id};
    if (flush->err != GR_OK) {
        finish(node, flush,
            (struct gr_result){.outcome = GR_REJECTED, .err = flush->err, .now = node->wall});
    } else if (flush->at == flush->patterns.count) { // strict_flush-2
        gr_flush_start(node, &asker, &flush->request, flush->settled);
    } else {
        const struct gr_pattern *pattern = &flush->patterns.entry[flush->at];
        bool is_alone = count_alike(flush, flush->at, flush->patterns.count) == 1;
        asker.told = on_listed;
        flush->pending = 1;
        gr_keys_start(node, &asker,
            &(struct gr_request){.op = GR_OP_SCAN,
                .key.bucket = pattern->bucket,
                .value = is_alone ? pattern->glob : gr_bytes_text("*"),
                .r = node->ring->n / 2 + 1,
                .lists_expired = true,
                .cursor = flush->cursor,
                .limit = PAGE_KEYS});
    }
}

bool gr_strict_flush_start(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, gr_request_starter *if_paged)
{
    const struct gr_bytes *bucket = &request->key.bucket;
    if (gr_patterns_have(&node->patterns, GR_PATTERN_CLOSED, bucket)) { // strict_flush-3
        gr_asker_refuse(node, asker, GR_ERR_STRICT_CLOSED);
        return true;
    }
    if (!gr_patterns_have(&node->patterns, GR_PATTERN_STRICT, bucket) ||
        !GR_RULE(node, STRICT_FLUSH_UNLISTED))
        return false;
    struct flush *flush =
        gr_call_new(node, GR_CALL_STRICT_FLUSH, sizeof *flush, asker, node->config.write_timeout);
    flush->if_paged = if_paged;
    if (gr_node_uses_terms(node))
        flush->settled = gr_arena_array(&flush->call.arena, uint64_t, node->ring->partitions);
    flush->request = gr_request_copy(&flush->call.arena, request);
    flush->patterns = gr_patterns_copy(&flush->call.arena, &node->patterns);
    gr_call_account(node, &flush->call);
    gr_timer_set(&node->timers, &flush->call.timer, node->now);
    return true;
}
