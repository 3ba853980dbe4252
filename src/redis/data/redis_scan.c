// SCAN, and the commands that scan keys in the same way: KEYS, RANDOMKEY, DBSIZE and
// GR.BUCKET LIST.
//
// The core scans one partition at a time, and each costs a round trip to other nodes. A sequential
// scan of an empty store would take one round trip per partition. A page therefore starts with one
// partition. While it needs more keys, it requests the following partitions in parallel. Each round
// doubles their number, up to the number likely to be needed:
//
//     [ 1 ][ 2 ][ 3 ][ 4 ][ 5 ][ 6 ][ 7 ] ...     a bracket is one call: a partition or its remainder
//     first  second    third                      only results contiguous with the cursor are used
//
// Source: redis.io/commands/scan. Error texts and the order of checks match redis-server 7.0.
//
//   redis_scan-1  The returned cursor is the position where the returned keys end. Results beyond
//       it are discarded and requested again later.
//   redis_scan-2  The result of the call at the cursor is always used, so every round makes
//       progress.
//   redis_scan-3  Holders keep one count for all keys. DBSIZE uses these counts if all keys are in
//       database 0 and none was flushed, and either no key can have expired or there are more than
//       KEYS_MAX. Otherwise it scans.
//   redis_scan-4  A scan covers only the keys that the user may read. If the user may not read all
//       keys, a page ends only at a partition boundary, because any other cursor would leak
//       information about the key at that position.
//   redis_scan-5  In a script the default COUNT is the largest one. A script usually scans all keys
//       while it holds locks, and each page costs a round trip.
//   redis_scan-6  On the Redis Cluster port, a scan or a count covers only the slots of this node.
//       Clients of that port ask every node and add up.
//   redis_scan-7  A key that the replicas have left out for the pattern counts toward COUNT as a fraction (keys-7).
//
// Owns: the returned keys, in the command's arena. Limits: SIDE_BY_SIDE calls of COUNT_MAX keys
// each; read-ahead results are kept only while they fit within the output limit.
#include "redis/cluster/slots.h"

enum {
    COUNT_DEFAULT = 10,
    COUNT_MAX = 1000,
    SIDE_BY_SIDE = 32,
    PATIENCE_MS = 200,
    KEYS_MAX = 100000, // that DBSIZE scans; also of buckets
    NAME_BYTES = 16,   // of memory, beside the name
};

// What one call brought.
struct part {
    struct part *next; // the one behind it
    struct gr_bytes *key;
    uint32_t shown, met; // keys that the client wants to see; all
    gr_cursor end;
    size_t bytes; // that its names add to the reply
};

struct gr_redis_walk {
    struct gr_bytes pattern; // data NULL: any
    bool none;               // of a type that no key has
    bool narrow, midway;     // redis_scan-4: it is for such a user; and within a partition
    uint32_t count;          // keys to meet
    uint32_t met, shown, partitions;
    size_t bytes;             // of all names that are kept
    struct gr_instant enough; // from then on, what there is will do
    bool lists_buckets;
    bool has_wrapped;        // of RANDOMKEY
    struct gr_bytes *bucket; // sorted; there are `shown` of them
    gr_cursor cursor;
    struct part *first, **last; // the reply
    struct part part[SIDE_BY_SIDE];
    struct gr_redis_span span[SIDE_BY_SIDE];
    struct gr_bytes own; // redis_scan-6: gr_slots_own
};

static gr_cursor end_of_partition(const struct gr_ring *ring, gr_cursor at)
{
    if (at >= GR_CURSOR_END || ring->partitions == 0)
        return GR_CURSOR_END;
    return (gr_cursor)gr_ring_first_slot(ring, gr_ring_partition(ring, (uint16_t)(at >> 38)) + 1)
           << 38;
}

static bool is_own(const struct gr_ring *ring, const struct gr_redis_walk *walk, uint16_t slot)
{
    return walk->own.size == 0 || gr_partitions_have(walk->own, gr_ring_partition(ring, slot));
}

// redis_scan-6. The first cursor from `at` on that is in a slot of this node, or the end.
static gr_cursor next_own(
    const struct gr_redis *session, const struct gr_redis_walk *walk, gr_cursor at)
{
    const struct gr_ring *ring = session->host.ring(session->host.host);
    while (at < GR_CURSOR_END && !is_own(ring, walk, (uint16_t)(at >> 38)))
        at = end_of_partition(ring, at);
    return at;
}

static struct gr_redis_walk *walk_of(const struct gr_redis_command *cmd)
{
    return cmd->state;
}

// The next calls: `width` partitions from the cursor on.
static void ask_parts(struct gr_redis *session, struct gr_redis_command *cmd, uint32_t width)
{
    const struct gr_ring *ring = session->host.ring(session->host.host);
    struct gr_redis_walk *walk = walk_of(cmd);
    gr_cursor at = next_own(session, walk, walk->cursor);
    uint32_t calls = 0;
    if (at == GR_CURSOR_END && walk->cursor < at) // a command makes at least one call
        at--;
    do {
        walk->span[calls] = (struct gr_redis_span){at, end_of_partition(ring, at)};
        at = next_own(session, walk, walk->span[calls++].until);
    } while (calls < width && at < GR_CURSOR_END);
    cmd->span = walk->span;
    cmd->ask.limit =
        walk->narrow ? COUNT_MAX : GR_MIN(walk->count - walk->met, (uint32_t)COUNT_MAX);
    cmd->total = calls;
}

static void begin(struct gr_redis *session, struct gr_redis_command *cmd,
    struct gr_redis_walk *walk, uint32_t count, struct gr_instant enough)
{
    walk->count = count;
    walk->narrow = !gr_redis_sees(session, cmd, NULL);
    walk->last = &walk->first;
    walk->enough = enough;
    if (cmd->spec->close != gr_redis_close_gr_bucket_list)
        walk->own = gr_slots_own(session, cmd);
    cmd->state = walk;
    cmd->ask.op = GR_OP_SCAN;
    cmd->ask.value = walk->pattern;
    cmd->ask.key.bucket = gr_redis_bucket(cmd);
    ask_parts(session, cmd, 1);
}

static bool read_cursor(struct gr_redis_command *cmd, struct gr_bytes text, gr_cursor *ret)
{
    int64_t number;
    if (!gr_decimal_read(text, &number) || number < 0) {
        gr_redis_fail(cmd, "ERR invalid cursor");
        return false;
    }
    *ret = GR_MIN((gr_cursor)number, GR_CURSOR_END);
    return true;
}

// SCAN cursor [MATCH pattern] [COUNT n] [TYPE type]
GR_REDIS_PREPARE(scan)
{
    struct gr_redis_walk *walk = gr_arena_new(&cmd->arena, struct gr_redis_walk);
    int64_t count = session->run.script != NULL ? COUNT_MAX : COUNT_DEFAULT; // redis_scan-5
    if (!read_cursor(cmd, cmd->arg[1], &walk->cursor))
        return;
    for (uint32_t i = 2; i < cmd->arg_count; i += 2) {
        struct gr_bytes word = cmd->arg[i];
        bool last = i + 1 == cmd->arg_count;
        if (!last && gr_redis_is(word, "count")) {
            if (gr_redis_integer(cmd, cmd->arg[i + 1], &count) && count < 1)
                gr_redis_fail_syntax(cmd);
        } else if (!last && gr_redis_is(word, "match")) {
            walk->pattern = gr_arena_copy(&cmd->arena, cmd->arg[i + 1]);
        } else if (!last && gr_redis_is(word, "type")) {
            cmd->ask.scope.type = GR_TYPE_NONE;
            for (enum gr_type type = GR_TYPE_HASH; type < GR_TYPE_COUNT; type++)
                if (gr_redis_is(cmd->arg[i + 1], gr_redis_type_name(type)))
                    cmd->ask.scope.type = (uint8_t)type;
            walk->none = cmd->ask.scope.type == GR_TYPE_NONE;
        } else {
            gr_redis_fail_syntax(cmd);
        }
        if (cmd->failed)
            return;
    }
    struct gr_instant now = session->host.now(session->host.host);
    begin(session, cmd, walk, (uint32_t)GR_MIN(count, COUNT_MAX),
        gr_instant_after(now, gr_span_ms(PATIENCE_MS)));
}

static bool meets(
    const struct gr_redis *session, const struct gr_redis_command *cmd, const struct gr_key *key)
{
    return is_own(session->host.ring(session->host.host), walk_of(cmd), key->slot) &&
           (!walk_of(cmd)->narrow || gr_redis_sees(session, cmd, key));
}

static bool shows(const struct gr_redis_walk *walk, const struct gr_key *key)
{
    return !walk->none && (walk->pattern.data == NULL || gr_glob(walk->pattern, key->key, false));
}

// A bucket counts as soon as one of its keys is seen, even in a page that is asked for again.
static void note_bucket(
    struct gr_redis *session, struct gr_redis_command *cmd, struct gr_bytes name)
{
    struct gr_redis_walk *walk = walk_of(cmd);
    uint32_t low = 0, high = walk->shown;
    while (low < high) {
        uint32_t middle = (low + high) / 2;
        int order = gr_bytes_compare(walk->bucket[middle], name);
        if (order == 0)
            return;
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    if ((walk->shown & (walk->shown - 1)) == 0) {
        struct gr_bytes *more = gr_arena_array(&cmd->arena, struct gr_bytes, 2 * walk->shown + 1);
        if (walk->shown > 0)
            memcpy(more, walk->bucket, walk->shown * sizeof *more);
        walk->bucket = more;
    }
    memmove(walk->bucket + low + 1, walk->bucket + low, (walk->shown++ - low) * sizeof name);
    walk->bucket[low] = gr_arena_copy(&cmd->arena, name);
    gr_redis_gather(session, cmd, name.size);
}

GR_REDIS_TAKE(scan)
{
    struct gr_redis_walk *walk = walk_of(cmd);
    struct part *part = &walk->part[index];
    *part = (struct part){.end = result->cursor};
    if (!walk->narrow) // redis_scan-4, redis_scan-7
        part->met = gr_listing_weight(0, result->skipped.unmatched);
    size_t bytes = 0;
    for (uint32_t i = 0; i < result->key_count; i++) {
        if (!meets(session, cmd, &result->key[i]))
            continue;
        part->met++;
        if (walk->lists_buckets)
            note_bucket(session, cmd, result->key[i].bucket);
        if (shows(walk, &result->key[i])) {
            part->shown++;
            bytes += NAME_BYTES + result->key[i].key.size;
        }
    }
    if (index > 0 &&
        gr_redis_sink(session)->size + cmd->answer_bytes + bytes > session->output_max) {
        *part = (struct part){.end = walk->span[index].from}; // not begun
        return;
    }
    cmd->answer_bytes = 0; // all names so far are judged each time
    part->bytes = bytes;
    if (!gr_redis_room(session, cmd, walk->bytes += bytes))
        return;
    gr_redis_gather(session, cmd, bytes);
    part->key = gr_arena_array(&cmd->arena, struct gr_bytes, part->shown);
    for (uint32_t i = 0, at = 0; i < result->key_count; i++) {
        if (meets(session, cmd, &result->key[i]) && shows(walk, &result->key[i]))
            part->key[at++] = gr_arena_copy(&cmd->arena, result->key[i].key);
    }
}

// Takes what joins on to the cursor. False: something is missing there.
static bool join_parts(const struct gr_redis *session, struct gr_redis_command *cmd)
{
    struct gr_redis_walk *walk = walk_of(cmd);
    for (uint32_t i = 0; i < cmd->total && (walk->midway || walk->met < walk->count); i++) {
        struct part *part = gr_arena_new(&cmd->arena, struct part);
        *part = walk->part[i];
        *walk->last = part;
        walk->last = &part->next;
        walk->cursor = next_own(session, walk, part->end);
        walk->met += part->met;
        walk->shown += part->shown;
        walk->partitions++;
        walk->midway = walk->narrow && part->end < walk->span[i].until;
        if (part->end >= walk->span[i].until)
            continue;
        while (++i < cmd->total) // These parts are asked for again.
            walk->bytes -= walk->part[i].bytes;
        return false;
    }
    return true;
}

static void reply_keys(const struct gr_resp *resp, const struct gr_redis_walk *walk)
{
    gr_resp_array(resp, walk->shown);
    for (const struct part *part = walk->first; part != NULL; part = part->next) {
        for (uint32_t i = 0; i < part->shown; i++)
            gr_resp_bulk(resp, part->key[i]);
    }
}

// All calls of a round are answered. False: the next one is asked for.
static bool is_over(struct gr_redis *session, struct gr_redis_command *cmd)
{
    struct gr_redis_walk *walk = walk_of(cmd);
    uint32_t width = join_parts(session, cmd) ? GR_MIN(2 * cmd->total, SIDE_BY_SIDE) : 1;
    bool enough = walk->met >= walk->count || (walk->lists_buckets && walk->shown > KEYS_MAX) ||
                  session->host.now(session->host.host).ns >= walk->enough.ns;
    if (walk->cursor >= GR_CURSOR_END || (enough && !walk->midway))
        return true;
    if (walk->met > 0 && !enough) {
        uint64_t needed = (uint64_t)(walk->count - walk->met) * walk->partitions / walk->met + 1;
        width = (uint32_t)GR_MIN((uint64_t)width, needed);
    }
    ask_parts(session, cmd, width);
    gr_redis_more(session, cmd, cmd->total, true);
    return false;
}

GR_REDIS_CLOSE(scan)
{
    if (!is_over(session, cmd))
        return false;
    char cursor[GR_DECIMAL_BYTES];
    int64_t next = walk_of(cmd)->cursor >= GR_CURSOR_END ? 0 : (int64_t)walk_of(cmd)->cursor;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, 2);
    gr_resp_bulk(&resp, gr_bytes(cursor, gr_decimal(next, cursor)));
    reply_keys(&resp, walk_of(cmd));
    return true;
}

// ---- the others that walk --------------------------------------------------------------------

GR_REDIS_PREPARE(keys)
{
    struct gr_redis_walk *walk = gr_arena_new(&cmd->arena, struct gr_redis_walk);
    walk->pattern = gr_arena_copy(&cmd->arena, cmd->arg[1]);
    begin(session, cmd, walk, UINT32_MAX, GR_NEVER);
}

GR_REDIS_CLOSE(keys)
{
    if (!is_over(session, cmd))
        return false;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    reply_keys(&resp, walk_of(cmd));
    return true;
}

GR_REDIS_PREPARE(gr_bucket_list)
{
    begin(session, cmd, gr_arena_new(&cmd->arena, struct gr_redis_walk), UINT32_MAX, GR_NEVER);
    cmd->ask.key.bucket = gr_bytes(NULL, 0);
    walk_of(cmd)->none = walk_of(cmd)->lists_buckets = true;
}

GR_REDIS_CLOSE(gr_bucket_list)
{
    if (!is_over(session, cmd))
        return false;
    if (walk_of(cmd)->shown > KEYS_MAX) {
        gr_redis_fail(
            cmd, "ERR there are more than %d buckets, which is too many to list", KEYS_MAX);
        return false;
    }
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, walk_of(cmd)->shown);
    for (uint32_t i = 0; i < walk_of(cmd)->shown; i++)
        gr_resp_bulk(&resp, walk_of(cmd)->bucket[i]);
    return true;
}

// The first behind any place; if there is none, the first of all.
GR_REDIS_PREPARE(randomkey)
{
    struct gr_redis_walk *walk = gr_arena_new(&cmd->arena, struct gr_redis_walk);
    walk->cursor = gr_random_below(&session->random, GR_CURSOR_END);
    begin(session, cmd, walk, 1, GR_NEVER);
}

GR_REDIS_CLOSE(randomkey)
{
    if (!is_over(session, cmd))
        return false;
    const struct part *part = walk_of(cmd)->first;
    while (part != NULL && part->shown == 0)
        part = part->next;
    if (part == NULL && !walk_of(cmd)->has_wrapped) {
        begin(session, cmd, gr_arena_new(&cmd->arena, struct gr_redis_walk), 1, GR_NEVER);
        walk_of(cmd)->has_wrapped = true;
        gr_redis_more(session, cmd, cmd->total, true);
        return false;
    }
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (part == NULL)
        gr_resp_null(&resp);
    else
        gr_resp_bulk(&resp, part->key[0]);
    return true;
}

GR_REDIS_PREPARE(dbsize)
{
    cmd->ask.op = GR_OP_COUNT;
    cmd->ask.value = gr_slots_own(session, cmd); // redis_scan-6
    cmd->ask.key.bucket = gr_redis_bucket(cmd);
    cmd->total = 1;
}

// redis_scan-3.
GR_REDIS_TAKE(dbsize)
{
    if (result->op == GR_OP_SCAN) {
        gr_redis_take_scan(session, cmd, index, result);
        return;
    }
    cmd->sum = cmd->database == 0 || (result->mixture & GR_MIXED_BUCKETS) ? result->count : 0;
    bool walks = cmd->sum > 0 && result->mixture != 0 &&
                 (result->mixture != GR_MIXED_DUE || cmd->sum <= KEYS_MAX);
    if (walks || !gr_redis_sees(session, cmd, NULL)) // redis_scan-4
        GR_REDIS_STATE(cmd, struct gr_redis_walk)->none = true;
}

GR_REDIS_CLOSE(dbsize)
{
    struct gr_redis_walk *walk = cmd->state;
    if (walk != NULL && cmd->ask.op == GR_OP_COUNT) {
        begin(session, cmd, walk, UINT32_MAX, GR_NEVER);
        gr_redis_more(session, cmd, cmd->total, true);
        return false;
    }
    if (walk != NULL && !is_over(session, cmd))
        return false;
    cmd->sum = walk != NULL ? walk->met : cmd->sum;
    return gr_redis_close_sum(session, cmd);
}
