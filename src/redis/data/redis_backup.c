// GR.DUMP and GR.LOAD, which exchange entries (wire/backup/entry.h) with the backup and import tools.
//
//   redis_backup-1  An entry has what clients see: a counter is its sum, and of a key with several types
//       only the visible one is left.
//   redis_backup-2  An entry that has expired is not loaded, and replaces nothing.
//   redis_backup-3  One GR.LOAD may have consecutive parts of a key. They are loaded in a transaction, so a key
//       that fits one write appears at once.
//
// Owns: nothing. Limits: a reply has one page, or one part of a large key.
#include <inttypes.h>
#include <stdlib.h>

#include "core/data/hll.h"
#include "core/data/pages.h"
#include "core/data/score.h"
#include "core/moves.h"
#include "redis/redis_inside.h"
#include "wire/backup/entry.h"

// False: failed.
static bool is_allowed(struct gr_redis_command *cmd)
{
    const struct gr_redis *session = cmd->session;
    if (cmd->inner && (session->transaction.block || cmd->called))
        gr_redis_fail(cmd, "ERR '%s' is not allowed in a transaction or a script", cmd->top->name);
    return !cmd->failed;
}

// False: failed.
static bool read_number(struct gr_redis_command *cmd, uint32_t at, int64_t end, int64_t *ret)
{
    if (gr_redis_integer(cmd, cmd->arg[at], ret) && (*ret < 0 || *ret >= end))
        gr_redis_fail_integer(cmd);
    return !cmd->failed;
}

// False: failed.
static bool set_key(struct gr_redis_command *cmd, struct gr_bytes bucket, struct gr_bytes key)
{
    const char *why = gr_bucket_check_name(bucket);
    if (why == NULL && (key.size == 0 || key.size > GR_KEY_BYTES_MAX))
        why = gr_err_info(GR_ERR_LIMIT_KEY)->text;
    if (why != NULL) {
        gr_redis_fail(cmd, "ERR %s", why);
        return false;
    }
    cmd->key = gr_arena_array(&cmd->arena, struct gr_key, 1);
    cmd->key[0] = gr_key_make(bucket, key);
    cmd->key_count = cmd->total = 1;
    return true;
}

// ---- GR.DUMP ---------------------------------------------------------------------------------

static void add_siblings(struct gr_arena *arena, const struct gr_record *record, struct gr_wall now,
    struct gr_backup_entry *entry)
{
    bool is_counter;
    struct gr_record view = gr_counter_view(arena, record, &is_counter);
    view = gr_hll_view(arena, &view, now);
    const struct gr_sibling **value = gr_arena_array(arena, const struct gr_sibling *, view.count);
    entry->count = gr_record_values(&view, (struct gr_wall){0}, value);
    struct gr_sibling *sibling = gr_arena_array(arena, struct gr_sibling, entry->count);
    for (uint32_t i = 0; i < entry->count; i++) {
        const struct gr_sibling *stored =
            is_counter ? NULL : gr_record_find(record, &value[i]->dot);
        sibling[i] = *value[i];
        sibling[i].has_metadata =
            stored != NULL && stored->has_metadata && stored->value.data == value[i]->value.data;
        if (sibling[i].has_metadata)
            sibling[i].value = stored->value;
    }
    entry->sibling = sibling;
    entry->type = GR_TYPE_STRING;
}

// redis_backup-1. Its type is GR_TYPE_NONE if the key has no value.
static struct gr_backup_entry entry_of(struct gr_arena *arena, const struct gr_key *key,
    const struct gr_record *record, struct gr_wall now)
{
    struct gr_backup_entry entry = {.bucket = key->bucket, .key = key->key};
    struct gr_value value = gr_value_of(arena, record, now);
    if (gr_type_is_collection(value.type)) {
        struct gr_item *item;
        entry.type = value.type;
        entry.count = gr_value_items(arena, record, value.type, &item);
        entry.item = item;
        entry.origin.time = gr_record_time_max(record);
        entry.expires = value.expires;
    } else if (value.type == GR_TYPE_STRING || record->folder == NULL) {
        add_siblings(arena, record, now, &entry);
    }
    if (gr_backup_entry_is_expired(&entry, now))
        entry = (struct gr_backup_entry){.bucket = key->bucket, .key = key->key};
    return entry;
}

// GR.DUMP PAGE cursor [replicas]
GR_REDIS_PREPARE(gr_dump_page)
{
    int64_t cursor, replicas = 0;
    if (cmd->arg_count > 4)
        gr_redis_fail_arity(cmd);
    if (cmd->failed || !is_allowed(cmd) || !read_number(cmd, 2, GR_CURSOR_END, &cursor) ||
        (cmd->arg_count == 4 &&
            !read_number(cmd, 3, session->host.ring(session->host.host)->n + 1, &replicas)))
        return;
    cmd->ask =
        (struct gr_request){.op = GR_OP_DUMP, .cursor = (gr_cursor)cursor, .r = (uint8_t)replicas};
    cmd->total = 1;
}

static void reply_members(struct gr_redis *session, struct gr_resp *resp, const char *field,
    const uint16_t *member, uint8_t count)
{
    gr_resp_text(resp, field);
    gr_resp_array(resp, count);
    for (uint8_t i = 0; i < count; i++)
        gr_resp_text(resp, session->host.ring(session->host.host)->member[member[i]].name);
}

static void reply_page(struct gr_redis *session, struct gr_redis_command *cmd,
    const struct gr_result *result, struct gr_bytes entries, size_t large)
{
    const struct gr_dump *dump = result->dump;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_map(&resp, 7);
    gr_resp_entry_integer(
        &resp, "cursor", result->cursor == GR_CURSOR_END ? 0 : (int64_t)result->cursor);
    gr_resp_text(&resp, "entries");
    gr_resp_bulk(&resp, entries);
    gr_resp_text(&resp, "large");
    gr_resp_array(&resp, 2 * large);
    for (const struct gr_dumped *at = dump->key; at < dump->key + dump->count; at++) {
        if (at->is_large) {
            gr_resp_bulk(&resp, at->key.bucket);
            gr_resp_bulk(&resp, at->key.key);
        }
    }
    gr_resp_entry_integer(&resp, "replicas", result->acks);
    reply_members(session, &resp, "absent", dump->absent, dump->absent_count);
    reply_members(session, &resp, "skipped", dump->skipped, dump->skipped_count);
    gr_resp_entry_integer(&resp, "bandwidth",
        session->host.agreed(session->host.host, GR_AGREED_BACKGROUND_BANDWIDTH));
}

GR_REDIS_TAKE(gr_dump_page)
{
    (void)index;
    const struct gr_dump *dump = result->dump;
    struct gr_writer entries;
    size_t large = 0;
    gr_writer_init(&entries, SIZE_MAX / 2);
    for (const struct gr_dumped *at = dump->key; at < dump->key + dump->count; at++) {
        large += at->is_large;
        if (at->is_large)
            continue;
        struct gr_backup_entry entry = entry_of(&cmd->page, &at->key, &at->record, result->now);
        if (entry.type != GR_TYPE_NONE)
            gr_backup_entry_write(&entries, &entry);
    }
    if (gr_redis_room(session, cmd, entries.size + large * GR_KEY_BYTES_MAX))
        reply_page(session, cmd, result, gr_writer_bytes(&entries), large);
    gr_writer_deinit(&entries);
}

// GR.DUMP KEY bucket key replicas [page]
GR_REDIS_PREPARE(gr_dump_key)
{
    int64_t replicas, page = -1;
    gr_redis_keep_words(cmd);
    if (cmd->arg_count > 6)
        gr_redis_fail_arity(cmd);
    if (cmd->failed || !is_allowed(cmd) ||
        !read_number(cmd, 4, session->host.ring(session->host.host)->n + 1, &replicas) ||
        (cmd->arg_count == 6 && !read_number(cmd, 5, GR_PAGES, &page)) ||
        !set_key(cmd, cmd->arg[2], cmd->arg[3]))
        return;
    *GR_REDIS_STATE(cmd, int64_t) = page;
    cmd->ask = (struct gr_request){.op = GR_OP_GET,
        .r = (uint8_t)replicas,
        .pr = (uint8_t)replicas,
        .for_context = true,
        .is_dumped = true,
        .scope = page < 0 ? GR_SCOPE_ALL : gr_page_scope(&cmd->arena, (uint32_t)page)};
}

// The reply is null if the key must be read page by page.
GR_REDIS_TAKE(gr_dump_key)
{
    int64_t page = *GR_REDIS_STATE(cmd, int64_t);
    (void)index;
    if (page < 0 && gr_record_is_part(result->merged) &&
        gr_type_is_collection(result->value.type)) {
        struct gr_resp resp = gr_redis_reply(session, cmd);
        gr_resp_null(&resp);
        return;
    }
    struct gr_backup_entry entry = entry_of(&cmd->page, cmd->key, result->merged, result->now);
    if (page >= 0 && gr_type_is_collection(entry.type)) {
        struct gr_item *item = (struct gr_item *)entry.item;
        uint32_t count = 0;
        gr_assert(item != NULL || entry.count == 0);
        for (uint32_t i = 0; i < entry.count; i++)
            if (gr_page_of(item[i].name) == page)
                item[count++] = item[i];
        entry.count = count;
        entry.continues = true;
    }
    struct gr_writer out;
    gr_writer_init(&out, GR_BACKUP_ENTRY_BYTES_MAX);
    gr_backup_entry_write(&out, &entry);
    if (out.bad)
        gr_redis_fail(cmd, "ERR the key's values exceed the limit of %d MiB for one backup entry",
            GR_BACKUP_ENTRY_BYTES_MAX >> 20);
    if (!out.bad && gr_redis_room(session, cmd, out.size)) {
        struct gr_resp resp = gr_redis_reply(session, cmd);
        gr_resp_bulk(&resp, gr_writer_bytes(&out));
    }
    gr_writer_deinit(&out);
}

// GR.DUMP MOVES position [HOLD|RELEASE]
GR_REDIS_PREPARE(gr_dump_moves)
{
    (void)session;
    int64_t position;
    bool holds = cmd->arg_count == 4 && gr_redis_is(cmd->arg[3], "hold");
    bool releases = cmd->arg_count == 4 && gr_redis_is(cmd->arg[3], "release");
    if (cmd->arg_count > 3 && !holds && !releases)
        gr_redis_fail_syntax(cmd);
    if (cmd->failed || !is_allowed(cmd) || !read_number(cmd, 2, INT64_MAX, &position))
        return;
    cmd->ask = (struct gr_request){
        .op = GR_OP_MOVES, .cursor = (gr_cursor)position, .holds = holds, .releases = releases};
    cmd->total = 1;
}

// Each move is a list in which roles, buckets and keys alternate.
static void reply_moves(const struct gr_resp *resp, const struct gr_moves_view *view)
{
    const struct gr_list_node *at = view->first;
    gr_resp_array(resp, view->count);
    for (uint32_t i = 0; i < view->count; i++) {
        size_t keys = 1;
        for (const struct gr_list_node *end = at; !((const struct gr_moved_key *)end)->is_last;
            end = end->after)
            keys++;
        gr_resp_array(resp, 3 * keys);
        for (; keys > 0; keys--, at = at->after) {
            const struct gr_moved_key *moved = (const struct gr_moved_key *)at;
            gr_resp_integer(resp, moved->roles);
            gr_resp_bulk(resp, moved->key.bucket);
            gr_resp_bulk(resp, moved->key.key);
        }
    }
}

GR_REDIS_TAKE(gr_dump_moves)
{
    (void)index;
    const struct gr_moves_view *view = result->moves;
    const struct gr_ring *ring = session->host.ring(session->host.host);
    const struct gr_node *node = session->host.node(session->host.host);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    size_t movers = 0;
    gr_resp_map(&resp, 10);
    gr_resp_entry_integer(
        &resp, "run", node == NULL ? 0 : (int64_t)(gr_node_config(node)->run >> 1));
    gr_resp_entry_integer(&resp, "position", (int64_t)view->end);
    gr_resp_entry_integer(&resp, "gap", view->has_gap);
    gr_resp_entry_integer(&resp, "newest", (int64_t)view->newest);
    gr_resp_entry_integer(&resp, "oldest", (int64_t)view->oldest);
    gr_resp_entry_integer(&resp, "commits", (int64_t)view->commits);
    gr_resp_entry_integer(&resp, "prepared-ms", view->prepared_ms);
    gr_resp_entry_integer(&resp, "heard-ms", view->heard_ms);
    for (uint16_t member = 0; member < ring->member_count; member++)
        movers += view->moved_ms[member] >= 0;
    gr_resp_text(&resp, "moved-ms");
    gr_resp_array(&resp, 2 * movers);
    for (uint16_t member = 0; member < ring->member_count; member++)
        if (view->moved_ms[member] >= 0)
            gr_resp_entry_integer(&resp, ring->member[member].name, view->moved_ms[member]);
    gr_resp_text(&resp, "moves");
    reply_moves(&resp, view);
}

// The name of a bucket, and its properties as GR.BUCKET SET takes them.
static void reply_bucket(void *host, struct gr_bytes name, const struct gr_props *props)
{
    const struct gr_resp *resp = host;
    gr_resp_array(resp, 1 + 2 * (size_t)__builtin_popcount(props->set));
    gr_resp_bulk(resp, name);
    for (enum gr_prop prop = 0; prop < GR_PROP_COUNT; prop++) {
        char digits[GR_DECIMAL_BYTES];
        uint32_t value = props->value[prop];
        if (!gr_props_has(props, prop))
            continue;
        gr_resp_text(resp, gr_prop_name(prop));
        if (prop > GR_PROP_DW && prop != GR_PROP_TTL)
            gr_resp_text(resp, value != 0 ? "true" : "false");
        else if (prop <= GR_PROP_DW && gr_param_quorum_word(value) != NULL)
            gr_resp_text(resp, gr_param_quorum_word(value));
        else
            gr_resp_bulk(resp, gr_bytes(digits, gr_decimal(value, digits)));
    }
}

// Buckets and globs alternate.
static void reply_patterns(const struct gr_resp *resp, const struct gr_patterns *all)
{
    size_t count = 0;
    for (uint32_t i = 0; i < all->count; i++)
        count += gr_pattern_state(&all->entry[i]) == GR_PATTERN_STRICT;
    gr_resp_text(resp, "strict");
    gr_resp_array(resp, 2 * count);
    for (uint32_t i = 0; i < all->count; i++) {
        if (gr_pattern_state(&all->entry[i]) == GR_PATTERN_STRICT) {
            gr_resp_bulk(resp, all->entry[i].bucket);
            gr_resp_bulk(resp, all->entry[i].glob);
        }
    }
}

// The smallest number of nodes that acknowledge a write at the cluster's W. A strict write needs only a majority.
static int64_t least_w(const struct gr_redis *session, bool has_patterns)
{
    const struct gr_redis_host *host = &session->host;
    uint32_t w = host->agreed(host->host, GR_AGREED_W);
    int64_t least = gr_quorum_by_site((uint8_t)w) ? gr_node_least_w(host->node(host->host)) : w;
    return has_patterns ? GR_MIN(least, host->ring(host->host)->n / 2 + 1) : least;
}

GR_REDIS_RUN(gr_dump_info)
{
    const struct gr_redis_host *host = &session->host;
    const struct gr_node *node = host->node(host->host);
    struct gr_bytes bucket = cmd->arg_count > 2 ? cmd->arg[2] : gr_bytes(NULL, 0);
    if (cmd->arg_count > 3)
        gr_redis_fail_arity(cmd);
    if (cmd->failed || !is_allowed(cmd))
        return;
    if (node == NULL) {
        gr_redis_fail_with(cmd, &(struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_LOADING});
        return;
    }
    const struct gr_token_key *token = host->token_key(host->host);
    struct gr_writer id;
    gr_writer_init(&id, 2 * sizeof token->cluster + 1);
    for (size_t i = 0; i < sizeof token->cluster; i++)
        gr_text_print(&id, "%02x", token->cluster[i]);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    bool has_patterns = gr_patterns_have(&host->shared->patterns, GR_PATTERN_STRICT, NULL);
    gr_resp_map(&resp, 9 + has_patterns);
    gr_resp_text(&resp, "cluster");
    gr_resp_bulk(&resp, gr_writer_bytes(&id));
    gr_resp_entry_integer(&resp, "time", host->wall(host->host).ms);
    gr_resp_entry_integer(&resp, "w", least_w(session, has_patterns));
    gr_resp_entry_integer(&resp, "databases", host->agreed(host->host, GR_AGREED_DATABASES));
    gr_resp_entry_integer(&resp, "value_max", host->agreed(host->host, GR_AGREED_VALUE_MAX));
    gr_resp_entry_integer(&resp, "flushes", (int64_t)(gr_node_flush_digest(node, bucket) >> 1));
    gr_resp_entry_integer(&resp, "load_elements", gr_node_write_elements(node));
    gr_resp_text(&resp, "buckets");
    gr_resp_array(&resp, host->shared->buckets.by_id.count);
    gr_buckets_visit(&host->shared->buckets, reply_bucket, &resp);
    gr_resp_entry_integer(&resp, "pepper_id", (int64_t)(host->shared->pepper_id >> 1));
    if (has_patterns)
        reply_patterns(&resp, &host->shared->patterns);
    gr_writer_deinit(&id);
}

// ---- GR.LOAD (NEW|REPLACE) entry... ----------------------------------------------------------

static int by_name(const void *a, const void *b)
{
    return gr_bytes_compare(((const struct gr_item *)a)->name, ((const struct gr_item *)b)->name);
}

static void ask_elements(struct gr_redis_command *cmd, const struct gr_backup_entry *entry)
{
    struct gr_arena *arena = &cmd->arena;
    struct gr_item *item = (struct gr_item *)entry->item;
    struct gr_bytes *name = gr_arena_array(arena, struct gr_bytes, entry->count);
    struct gr_bytes *value = gr_arena_array(arena, struct gr_bytes, entry->count);
    uint32_t count = 0;
    qsort(item, entry->count, sizeof *item, by_name);
    for (uint32_t i = 0; i < entry->count; i++) {
        if (count > 0 && gr_bytes_equal(name[count - 1], item[i].name))
            continue;
        name[count] = item[i].name;
        value[count] = gr_collections[entry->type].is_ordered
                           ? gr_rank_join(arena, item[i].rank, item[i].value)
                           : item[i].value;
        if (value[count++].size > GR_VALUE_BYTES_MAX)
            gr_redis_fail(cmd, "ERR an element of a list is limited to 8 MiB");
    }
    if (count == 0 || count > GR_BATCH_ELEMENTS)
        gr_redis_fail(cmd, "ERR an entry must have from 1 to %d elements", GR_BATCH_ELEMENTS);
    cmd->ask.scope = (struct gr_scope){.type = (uint8_t)entry->type, .name = name, .count = count};
    cmd->ask.values = gr_collections[entry->type].has_values ? value : NULL;
    cmd->ask.expires = entry->expires;
    cmd->ask.restore = (struct gr_restore){.origin = &entry->origin,
        .count = 1,
        .continues = entry->continues,
        .has_more = entry->has_more};
}

static void ask_sibling(
    struct gr_redis_command *cmd, const struct gr_backup_entry *entry, uint16_t at)
{
    const struct gr_sibling *sibling = &entry->sibling[at];
    cmd->ask.value = sibling->value;
    cmd->ask.has_metadata = sibling->has_metadata;
    cmd->ask.expires = sibling->expires;
    cmd->ask.restore.at = at;
    cmd->ask.restore.continues = at > 0;
}

// An entry may be larger than one argument, so it can come in pieces.
static struct gr_bytes join_pieces(struct gr_redis_command *cmd)
{
    size_t size = 0;
    for (uint32_t i = 2; i < cmd->arg_count; i++)
        size += cmd->arg[i].size;
    uint8_t *bytes = gr_arena_take(&cmd->arena, size), *to = bytes;
    for (uint32_t i = 2; i < cmd->arg_count; to += cmd->arg[i++].size)
        if (cmd->arg[i].size > 0)
            memcpy(to, cmd->arg[i].data, cmd->arg[i].size);
    return gr_bytes(bytes, size);
}

// redis_backup-3.
struct gr_redis_load {
    struct gr_backup_entry entry;
    struct gr_redis_load *next;
};

static bool is_next_part(const struct gr_backup_entry *before, const struct gr_backup_entry *part)
{
    return before->has_more && part->continues && part->type == before->type &&
           gr_bytes_equal(part->bucket, before->bucket) && gr_bytes_equal(part->key, before->key) &&
           part->count > 0 && part->count <= GR_BATCH_ELEMENTS;
}

// NULL: they are malformed.
static struct gr_redis_load *read_entries(struct gr_redis_command *cmd)
{
    struct gr_reader in = gr_reader_of(join_pieces(cmd));
    struct gr_redis_load *first = NULL, *last = NULL;
    do {
        struct gr_redis_load *load = gr_arena_new(&cmd->arena, struct gr_redis_load);
        if (!gr_backup_entry_read(&in, &cmd->arena, &load->entry) ||
            (last != NULL && !is_next_part(&last->entry, &load->entry)))
            return NULL;
        *(last == NULL ? &first : &last->next) = load;
        last = load;
    } while (!gr_reader_done(&in));
    return first;
}

static struct gr_redis_load *load_of(struct gr_redis_command *cmd)
{
    return GR_REDIS_STATE(cmd, struct gr_redis_load);
}

GR_REDIS_PREPARE(gr_load)
{
    bool replaces = gr_redis_is(cmd->arg[1], "replace");
    if (!replaces && !gr_redis_is(cmd->arg[1], "new"))
        gr_redis_fail_syntax(cmd);
    if (cmd->failed || !is_allowed(cmd))
        return;
    struct gr_redis_load *load = read_entries(cmd);
    const struct gr_backup_entry *entry = load == NULL ? NULL : &load->entry;
    if (entry == NULL || (entry->type == GR_TYPE_NONE && !replaces)) {
        gr_redis_fail(cmd, "ERR the entry is malformed");
        return;
    }
    if (gr_backup_entry_is_expired(entry, session->host.wall(session->host.host)) ||
        !set_key(cmd, entry->bucket, entry->key))
        return; // redis_backup-2
    cmd->state = load;
    cmd->has_batches = load->next != NULL;
    cmd->sum = GR_RESTORE_PRESENT;
    cmd->ask = (struct gr_request){.op = GR_OP_UPDATE, .verb = GR_VERB_RESTORE, .nx = !replaces};
    if (entry->type == GR_TYPE_NONE) {
        cmd->ask.verb = GR_VERB_DELETE;
    } else if (entry->type != GR_TYPE_STRING) {
        ask_elements(cmd, entry);
    } else {
        struct gr_origin *origin = gr_arena_array(&cmd->arena, struct gr_origin, entry->count);
        for (uint32_t i = 0; i < entry->count; i++)
            origin[i] = entry->sibling[i].origin;
        cmd->ask.restore = (struct gr_restore){.origin = origin, .count = (uint16_t)entry->count};
        ask_sibling(cmd, entry, 0);
    }
}

GR_REDIS_RUN(gr_load)
{
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_simple(&resp, "expired");
}

GR_REDIS_TAKE(gr_load)
{
    static const char *const outcome[] = {[GR_RESTORE_PRESENT] = "present",
        [GR_RESTORE_WRITTEN] = "restored",
        [GR_RESTORE_UNFINISHED] = "unfinished"};
    (void)index;
    uint16_t next = cmd->ask.restore.at + 1;
    cmd->sum = GR_MAX(cmd->sum, result->integer);
    const struct gr_backup_entry *entry = &load_of(cmd)->entry;
    bool has_sibling = entry->type == GR_TYPE_STRING && next < entry->count; // restore-3
    bool has_part = load_of(cmd)->next != NULL && result->integer == GR_RESTORE_WRITTEN;
    if (has_sibling)
        ask_sibling(cmd, entry, next);
    if (has_part) { // redis_backup-3
        cmd->state = load_of(cmd)->next;
        cmd->ask.essential = true;
        ask_elements(cmd, &load_of(cmd)->entry);
    }
    if (has_sibling || has_part) {
        cmd->ask.key = cmd->key[0];
        cmd->again = &cmd->ask;
        return;
    }
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_simple(&resp,
        entry->type == GR_TYPE_NONE ? "deleted" : outcome[GR_MIN(cmd->sum, GR_RESTORE_UNFINISHED)]);
}
