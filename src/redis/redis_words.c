// What the chapters of the Redis face do with words: compare them, and read numbers and keys.
//
// Source: the texts of number errors as redis-server 7.0 gives them.
//
//   redis_words-1  A name in a table is lower case; what a client sent is compared without regard
//       to ASCII case.
//
// Owns nothing.
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "redis/redis_inside.h"

bool gr_redis_has_space(struct gr_bytes text)
{
    for (size_t i = 0; i < text.size; i++)
        if (text.data[i] == ' ' || text.data[i] == 0 ||
            (text.data[i] >= '\t' && text.data[i] <= '\r'))
            return true;
    return false;
}

// ---- words of a command --------------------------------------------------------------------

bool gr_redis_integer(struct gr_redis_command *cmd, struct gr_bytes text, int64_t *ret)
{
    if (gr_decimal_read(text, ret))
        return true;
    gr_redis_fail_integer(cmd);
    return false;
}

static bool fail_limit(struct gr_redis_command *cmd, enum gr_err err)
{
    gr_redis_fail_code(cmd, err);
    cmd->err = err;
    return false;
}

bool gr_redis_value_fits(struct gr_redis_command *cmd, struct gr_bytes value)
{
    return value.size <= GR_VALUE_BYTES_MAX || fail_limit(cmd, GR_ERR_LIMIT_VALUE);
}

struct gr_bytes gr_redis_bucket_name(const struct gr_redis *session, uint32_t database, char *room)
{
    if (database == 0)
        return gr_bytes(GR_BUCKET_FIRST, sizeof GR_BUCKET_FIRST - 1);
    if (database == GR_DATABASE_NAMED) // redis_bucket-1
        return gr_bytes(session->bucket, session->bucket_size);
    room[0] = 'd';
    room[1] = 'b';
    return gr_bytes(room, 2 + gr_decimal(database, room + 2));
}

struct gr_bytes gr_redis_bucket(struct gr_redis_command *cmd)
{
    return gr_redis_bucket_name(cmd->session, cmd->database,
        cmd->database == 0 ? NULL : gr_arena_take(&cmd->arena, GR_REDIS_BUCKET_BYTES));
}

static bool make_key(struct gr_redis_command *cmd, struct gr_bytes text, struct gr_key *ret)
{
    if (text.size == 0 || text.size > GR_KEY_BYTES_MAX)
        return fail_limit(cmd, GR_ERR_LIMIT_KEY);
    *ret = gr_key_make(gr_redis_bucket(cmd), text);
    return true;
}

bool gr_redis_key(struct gr_redis_command *cmd)
{
    cmd->key = gr_arena_array(&cmd->arena, struct gr_key, 1);
    if (!make_key(cmd, cmd->arg[1], &cmd->key[0]))
        return false;
    cmd->key_count = cmd->total = 1;
    return true;
}

bool gr_redis_keys(
    struct gr_redis_command *cmd, uint32_t first, uint32_t end, uint32_t step, bool once)
{
    uint32_t count = (end - first + step - 1) / step;
    cmd->key = gr_arena_array(&cmd->arena, struct gr_key, count);
    if (step == 2)
        cmd->value = gr_arena_array(&cmd->arena, struct gr_bytes, count);
    struct gr_map seen = {0}; // by hash: keys that may not come twice
    struct gr_map_node *link =
        once && count > 1 ? gr_arena_array(&cmd->arena, struct gr_map_node, count) : NULL;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct gr_key key;
        if (!make_key(cmd, cmd->arg[first + i * step], &key))
            break;
        uint32_t at = kept;
        if (link != NULL) {
            const struct gr_map_node *same = gr_map_first(&seen, key.hash);
            while (same != NULL && !gr_key_equal(&cmd->key[same - link], &key))
                same = gr_map_again(same);
            if (same != NULL)
                at = (uint32_t)(same - link);
            else
                gr_map_insert(&seen, &link[kept], key.hash);
        }
        cmd->key[at] = key;
        if (step == 2)
            cmd->value[at] = cmd->arg[first + i * step + 1];
        kept += at == kept;
    }
    gr_map_deinit(&seen);
    cmd->key_count = cmd->total = kept;
    return !cmd->failed;
}

void gr_redis_keep_words(struct gr_redis_command *cmd)
{
    for (uint32_t i = 0; i < cmd->arg_count && !cmd->kept; i++)
        cmd->arg[i] = gr_arena_copy(&cmd->arena, cmd->arg[i]);
    cmd->kept = true;
}

// By their bytes, then as they stand in the command.
static int word_compare(const void *a, const void *b)
{
    const struct gr_bytes *first = *(const struct gr_bytes *const *)a;
    const struct gr_bytes *second = *(const struct gr_bytes *const *)b;
    int order = gr_bytes_compare(*first, *second);
    return order != 0 ? order : (first > second) - (first < second);
}

bool gr_redis_name_fits(struct gr_redis_command *cmd, struct gr_bytes name)
{
    if (name.size > GR_ELEMENT_NAME_BYTES_MAX)
        gr_redis_fail(cmd, "ERR field name or set member exceeds the limit of %d KiB",
            GR_ELEMENT_NAME_BYTES_MAX >> 10);
    return name.size <= GR_ELEMENT_NAME_BYTES_MAX;
}

bool gr_redis_names(struct gr_redis_command *cmd, uint32_t end, uint32_t step)
{
    uint32_t count = (end - 2) / step, kept = 0;
    const struct gr_bytes **word = gr_arena_array(&cmd->arena, const struct gr_bytes *, count);
    for (uint32_t i = 0; i < count; i++) {
        word[i] = &cmd->arg[2 + i * step];
        if (!gr_redis_name_fits(cmd, *word[i]))
            return false;
    }
    qsort(word, count, sizeof(const struct gr_bytes *), word_compare);
    struct gr_bytes *name = gr_arena_array(&cmd->arena, struct gr_bytes, count * step);
    for (uint32_t i = 0; i < count; i++) {
        if (i + 1 < count && gr_bytes_equal(*word[i], *word[i + 1]))
            continue;
        if (step == 2)
            name[count + kept] = word[i][1];
        name[kept++] = *word[i];
    }
    cmd->ask.scope =
        (struct gr_scope){.type = (uint8_t)gr_redis_type(cmd->spec), .name = name, .count = kept};
    cmd->ask.values = step == 2 ? name + count : NULL;
    return true;
}

// ---- results -------------------------------------------------------------------------------

const char *gr_redis_type_name(enum gr_type type)
{
    return gr_collections[type].name;
}

enum gr_type gr_redis_type(const struct gr_redis_spec *spec)
{
    return !(spec->flags & GR_REDIS_COLLECTION) ? GR_TYPE_STRING
           : spec->flags & GR_REDIS_HASH        ? GR_TYPE_HASH
           : spec->flags & GR_REDIS_SET         ? GR_TYPE_SET
           : spec->flags & GR_REDIS_ZSET        ? GR_TYPE_ZSET
                                                : GR_TYPE_LIST;
}

bool gr_redis_typed(struct gr_redis_command *cmd, const struct gr_result *result)
{
    return result->value.type == GR_TYPE_NONE || result->value.type == gr_redis_type(cmd->spec) ||
           fail_limit(cmd, GR_ERR_WRONG_TYPE);
}

const struct gr_sibling *gr_redis_visible(const struct gr_result *result)
{
    const struct gr_sibling *winner = gr_record_winner(&result->record);
    return winner == NULL || gr_sibling_due(winner, result->now) ? NULL : winner;
}

// "1 of W=2 replicas"; where W is by site, "1 of W=LOCAL (2) replicas": those that count there.
static void print_replicas(struct gr_writer *to, const struct gr_result *result, const char *name)
{
    if (gr_quorum_by_site(result->quorum))
        gr_redis_print(to, "%u of %s=%s (%u) replicas", result->reached, name,
            result->quorum == GR_QUORUM_LOCAL ? "LOCAL" : "EACH", result->needed);
    else
        gr_redis_print(to, "%u of %s=%u replicas", result->acks, name, result->needed);
}

// What this node knows of the missing majority. A transaction's result names no key.
static void print_majority(const struct gr_redis *session, struct gr_writer *to)
{
    enum { TEXT_BYTES_MAX = 300 };
    const struct gr_redis_host *host = &session->host;
    const struct gr_ring *ring = host->ring(host->host);
    uint16_t order[GR_MEMBERS_MAX];
    const char *between = "; unreachable from this node: ";
    gr_redis_print(to, " (%u of %u owners are needed", ring->n / 2 + 1, ring->n);
    const struct gr_node *node = host->node != NULL ? host->node(host->host) : NULL;
    if (node != NULL && gr_node_lacks_voters(node))
        gr_redis_print(to, ", and all members for a partition that has no voters yet");
    gr_ring_by_name(ring, order);
    for (uint16_t i = 0; i < ring->member_count; i++) {
        if (ring->member[order[i]].out || host->peer_up(host->host, order[i]))
            continue;
        bool is_full = to->size > TEXT_BYTES_MAX;
        gr_redis_print(to, "%s%s", between, is_full ? "..." : ring->member[order[i]].name);
        between = ", ";
        if (is_full)
            break;
    }
    gr_redis_print(to, ")");
}

enum gr_prefix gr_redis_result_text(
    const struct gr_redis *session, struct gr_writer *to, const struct gr_result *result)
{
    const struct gr_err_info *info = gr_err_info(result->err);
    int64_t ms = result->timeout.ns / 1000000;
    // Nodes that stand in count toward R and W, not toward PR and PW: then this is why.
    char owners[32] = "";
    if (result->primaries < result->acks && !gr_quorum_by_site(result->quorum))
        snprintf(owners, sizeof owners, ", %u of them owners", result->primaries);
    if (result->err == GR_ERR_STRICT_FLUSH) {
        gr_redis_print(to, "%s", info->text);
    } else if (result->op == GR_OP_FLUSH && result->outcome == GR_INDETERMINATE) {
        gr_redis_print(to,
            "%" PRId64
            " partitions were flushed on fewer than W owners; the flush may still take effect on "
            "the other owners",
            result->count);
    } else if (result->err == GR_ERR_READ_QUORUM && result->needed == 0) { // degraded-2, degraded-4
        gr_redis_print(to, "%s; no other replica is available",
            result->degraded
                ? "fewer than R replicas answered, and they do not have the key or element"
                : "this command needs an owner of the key, and none answered");
    } else if (result->err == GR_ERR_READ_QUORUM) {
        print_replicas(to, result, "R");
        gr_redis_print(to, " answered%s", owners);
        if (ms > 0)
            gr_redis_print(to, " within %" PRId64 " ms", ms);
        else
            gr_redis_print(to, "; no other replica is available");
        if (ms > 0 && GR_MIN(result->primaries, result->reached) >= result->needed)
            gr_redis_print(to, "; the data of a replica did not arrive");
    } else if (result->err == GR_ERR_WRITE_QUORUM) {
        gr_redis_print(to, "write reached ");
        print_replicas(to, result, "W");
        gr_redis_print(to, "%s", owners);
        if (result->durable_needed > 0)
            gr_redis_print(to, ", %u of DW=%u synced", result->durable, result->durable_needed);
        if (result->disk_full)
            gr_redis_print(to, "; the disk of a replica is full");
        gr_redis_print(to, "; it may still take effect");
    } else if (result->err == GR_ERR_LIMIT_VALUE && result->limit > 0) {
        gr_redis_print(
            to, "value exceeds the limit of %" PRIu32 " bytes (value_max)", result->limit);
    } else if (result->err == GR_ERR_LIMIT_SIBLINGS && result->limit > 0) {
        gr_redis_print(to,
            "the key has reached the limit of %" PRIu32
            " siblings (siblings_max) or 32 MiB of siblings; read the key, then write with the "
            "returned context",
            result->limit);
    } else {
        gr_redis_print(to, "%s", info->text);
        if (result->outcome == GR_INDETERMINATE && result->err != GR_ERR_NO_TICKET)
            gr_redis_print(to, "; it may still take effect");
    }
    if (result->err == GR_ERR_STRICT_QUORUM)
        print_majority(session, to);
    return info->prefix;
}
