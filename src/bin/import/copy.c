// Reads keys from a live Redis with ordinary commands, and passes them to the importer.
//   copy-1  A batch first reads the types, TTLs and sizes, and then the values. Larger collections continue
//       page by page. These reads are not atomic. A key that changes meanwhile is marked again by the stream
//       (follow-1), or is found by the final comparison.
//   copy-2  Redis counts unread replies toward maxmemory, and evicts keys for them. About GR_SOURCE_BYTES_MAX
//       are therefore requested at a time. The size of a collection is the source's own estimate.
//   copy-3  The large elements of a list may be adjacent, and no command tells their sizes. A list whose head is not
//       typical of it is therefore read in very small pages.
#include <stdlib.h>

#include "api/text.h"
#include "bin/import/patch.h"

enum {
    PAGE_ITEMS_MAX = 256,
    UNKNOWN_ITEM_BYTES = 32 << 10,
    HEAD_SAMPLES = 8,
    UNEVEN_PAGE_ITEMS = 2
};

struct plan {
    struct gr_rdb_key key;
    const struct gr_keyset_item *item;
    enum gr_obstacle obstacle;
    bool exists, may_have_field_ttls;
    int64_t length, page_items; // of a collection
    int64_t bytes;              // of its first read
};

// Each round of a batch begins with a SELECT, and has one wherever the database changes.
static bool needs_select(const struct plan *all, uint32_t at)
{
    return at == 0 || all[at].key.database != all[at - 1].key.database;
}

static void add_select(struct gr_pipe *pipe, uint64_t database)
{
    gr_pipe_add(pipe, GR_WORDS(GR_WORD("SELECT"), GR_NUMBER_WORD(database)));
}

// NULL: a failure. A key that has changed its type is no failure, and gives an error reply.
static const struct gr_reply *next_reply(struct gr_pipe *pipe)
{
    const struct gr_reply *reply = gr_pipe_reply(pipe);
    bool is_error = reply != NULL && reply->type == GR_REPLY_ERROR;
    return is_error && strcmp(gramme_error_word(pipe->client), "WRONGTYPE") != 0 ? NULL : reply;
}

// ---- types and TTLs --------------------------------------------------------------------------

static void set_type(struct plan *plan, struct gr_bytes name)
{
    for (enum gr_type type = GR_TYPE_HASH; type < GR_TYPE_COUNT; type++)
        if (gr_text_is(name, gr_collections[type].name))
            plan->key.type = type;
    plan->exists = !gr_text_is(name, "none");
    if (plan->exists && plan->key.type == GR_TYPE_NONE)
        plan->obstacle = gr_text_is(name, "stream") ? GR_OBSTACLE_STREAM : GR_OBSTACLE_MODULE;
}

static bool take_plan(const struct gr_source *source, struct gr_pipe *pipe, struct plan *plan)
{
    const struct gr_target *target = &source->importer->target;
    const struct gr_reply *reply = next_reply(pipe);
    if (reply == NULL)
        return false;
    set_type(plan, reply->text);
    if ((reply = next_reply(pipe)) == NULL)
        return false;
    if (reply->integer >= 0)
        plan->key.expires.ms =
            reply->integer + (source->has_expiry_times ? 0 : gr_target_now(target).ms);
    plan->exists &= reply->integer >= -1;
    if ((reply = next_reply(pipe)) == NULL)
        return false;
    plan->bytes = reply->type == GR_REPLY_INTEGER ? reply->integer : 0;
    if (reply->type == GR_REPLY_INTEGER && reply->integer > target->value_max)
        plan->obstacle = GR_OBSTACLE_LIMIT;
    if (!source->has_field_ttls)
        return true;
    reply = gr_pipe_reply(pipe); // a user may lack OBJECT
    plan->may_have_field_ttls = reply != NULL && !gr_text_is(reply->text, "listpack");
    return reply != NULL;
}

static bool make_plans(
    const struct gr_source *source, struct gr_pipe *pipe, struct plan *plan, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct gr_bytes key = plan[i].key.name;
        if (needs_select(plan, i))
            add_select(pipe, plan[i].key.database);
        gr_pipe_add(pipe, GR_WORDS(GR_WORD("TYPE"), key));
        gr_pipe_add(
            pipe, GR_WORDS(GR_WORD(source->has_expiry_times ? "PEXPIRETIME" : "PTTL"), key));
        gr_pipe_add(pipe, GR_WORDS(GR_WORD("STRLEN"), key));
        if (source->has_field_ttls)
            gr_pipe_add(pipe, GR_WORDS(GR_WORD("OBJECT"), GR_WORD("ENCODING"), key));
    }
    bool is_good = gr_pipe_flush(pipe);
    for (uint32_t i = 0; i < count && is_good; i++)
        is_good = (!needs_select(plan, i) || next_reply(pipe) != NULL) &&
                  take_plan(source, pipe, &plan[i]);
    return is_good;
}

static bool has_value(const struct plan *plan)
{
    return plan->exists && plan->obstacle == GR_OBSTACLE_NONE;
}

static bool is_collection(const struct plan *plan)
{
    return has_value(plan) && gr_type_is_collection(plan->key.type);
}

// copy-2. A source may lack MEMORY.
static bool take_size(struct gr_pipe *pipe, struct plan *plan)
{
    const struct gr_reply *reply = gr_pipe_reply(pipe);
    if (reply == NULL)
        return false;
    plan->length = reply->type == GR_REPLY_INTEGER ? GR_MAX(reply->integer, 1) : 1;
    if ((reply = gr_pipe_reply(pipe)) == NULL)
        return false;
    int64_t item_bytes = reply->type == GR_REPLY_INTEGER ? GR_MAX(reply->integer / plan->length, 1)
                                                         : UNKNOWN_ITEM_BYTES;
    plan->page_items = GR_MAX(GR_MIN(GR_SOURCE_BYTES_MAX / item_bytes, (int64_t)PAGE_ITEMS_MAX), 1);
    plan->bytes = GR_MIN(plan->length, plan->page_items) * item_bytes;
    if (plan->key.type != GR_TYPE_LIST)
        return true;
    int64_t total = item_bytes * plan->length;
    if ((reply = gr_pipe_reply(pipe)) == NULL)
        return false;
    // copy-3. One of the samples may be a node that is nearly empty.
    if (reply->type == GR_REPLY_INTEGER &&
        llabs(reply->integer - total) > GR_SOURCE_BYTES_MAX + total / HEAD_SAMPLES) {
        plan->page_items = GR_MIN(plan->page_items, (int64_t)UNEVEN_PAGE_ITEMS);
        plan->bytes = GR_SOURCE_BYTES_MAX;
    }
    return true;
}

// `samples`: 0 for all.
static void add_usage(struct gr_pipe *pipe, const struct plan *plan, int samples)
{
    gr_pipe_add(pipe, GR_WORDS(GR_WORD("MEMORY"), GR_WORD("USAGE"), plan->key.name,
                          GR_WORD("SAMPLES"), GR_NUMBER_WORD(samples)));
}

static bool measure_collections(struct gr_pipe *pipe, struct plan *plan, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (needs_select(plan, i))
            add_select(pipe, plan[i].key.database);
        if (!is_collection(&plan[i]))
            continue;
        gr_pipe_add(
            pipe, GR_WORDS(GR_WORD(gr_type_commands[plan[i].key.type].length), plan[i].key.name));
        bool is_list = plan[i].key.type == GR_TYPE_LIST;
        add_usage(pipe, &plan[i], is_list ? 0 : PAGE_ITEMS_MAX);
        if (is_list)
            add_usage(pipe, &plan[i], HEAD_SAMPLES);
    }
    bool is_good = gr_pipe_flush(pipe);
    for (uint32_t i = 0; i < count && is_good; i++)
        is_good = (!needs_select(plan, i) || next_reply(pipe) != NULL) &&
                  (!is_collection(&plan[i]) || take_size(pipe, &plan[i]));
    return is_good;
}

// ---- values ----------------------------------------------------------------------------------

// `cursor` is that of a scan, and `index` the position in a list.
static void add_read(
    struct gr_pipe *pipe, const struct plan *plan, struct gr_bytes cursor, int64_t index)
{
    enum gr_type type = plan->key.type;
    if (type == GR_TYPE_STRING)
        gr_pipe_add(pipe, GR_WORDS(GR_WORD("GET"), plan->key.name));
    else if (type == GR_TYPE_LIST)
        gr_pipe_add(pipe, GR_WORDS(GR_WORD("LRANGE"), plan->key.name, GR_NUMBER_WORD(index),
                              GR_NUMBER_WORD(index + plan->page_items - 1)));
    else
        gr_pipe_add(pipe, GR_WORDS(GR_WORD(gr_type_commands[type].scan), plan->key.name, cursor,
                              GR_WORD("COUNT"), GR_NUMBER_WORD(plan->page_items)));
}

// False: the importer has failed.
static bool pass_items(struct gr_importer *importer, enum gr_type type, const struct gr_reply *list)
{
    uint32_t step = type == GR_TYPE_HASH || type == GR_TYPE_ZSET ? 2 : 1;
    for (uint32_t i = 0; i + step <= list->count; i += step) {
        struct gr_item item = {0};
        *(type == GR_TYPE_LIST ? &item.value : &item.name) = list->value[i].text;
        if (type == GR_TYPE_HASH)
            item.value = list->value[i + 1].text;
        if (type == GR_TYPE_ZSET && !gr_rdb_parse_score(list->value[i + 1].text, &item.rank))
            importer->code =
                gr_report(GR_EXIT_ERROR, "the source has sent a score that is no number");
        if (importer->code != GR_EXIT_OK || !importer->sink.item(importer, &item))
            return false;
    }
    return true;
}

// The pipe has selected the key's database. `pairs` is not valid afterwards.
static bool find_field_ttls(struct gr_pipe *pipe, struct plan *plan, const struct gr_reply *pairs)
{
    uint32_t count = pairs->count / 2;
    struct gr_bytes *word = gr_hook_memory(NULL, (4 + (size_t)count) * sizeof *word);
    word[0] = GR_WORD("HPTTL");
    word[1] = plan->key.name;
    word[2] = GR_WORD("FIELDS");
    word[3] = GR_NUMBER_WORD(count);
    for (size_t i = 0; i < count; i++)
        word[4 + i] = pairs->value[2 * i].text;
    gr_pipe_add(pipe, word, 4 + (size_t)count);
    gr_hook_memory(word, 0);
    const struct gr_reply *ttls = gr_pipe_flush(pipe) ? next_reply(pipe) : NULL;
    for (uint32_t i = 0; ttls != NULL && i < ttls->count; i++)
        if (ttls->value[i].integer >= 0)
            plan->obstacle = GR_OBSTACLE_FIELD_TTL;
    return ttls != NULL;
}

// `reply` is its first page.
static int read_collection(struct gr_importer *importer, struct gr_pipe *extra, struct plan *plan,
    const struct gr_reply *reply)
{
    bool is_list = plan->key.type == GR_TYPE_LIST;
    for (int64_t index = plan->page_items; is_list || reply->count == 2;
        index += plan->page_items) {
        const struct gr_reply *list = is_list ? reply : &reply->value[1];
        char cursor[32] = "0";
        if (!is_list)
            snprintf(cursor, sizeof cursor, "%.*s", GR_TEXT_SHOWN(reply->value[0].text));
        bool has_more = is_list ? list->count == plan->page_items : strcmp(cursor, "0") != 0;
        bool asks_ttls =
            plan->key.type == GR_TYPE_HASH && plan->may_have_field_ttls && list->count > 1;
        if (!pass_items(importer, plan->key.type, list))
            return importer->code;
        if (index == plan->page_items && (has_more || asks_ttls) &&
            gr_pipe_call(extra, GR_WORDS(GR_WORD("SELECT"), GR_NUMBER_WORD(plan->key.database))) ==
                NULL)
            return gr_source_failed(extra);
        if (asks_ttls && !find_field_ttls(extra, plan, list))
            return gr_source_failed(extra);
        if (!has_more || plan->obstacle != GR_OBSTACLE_NONE ||
            importer->obstacle != GR_OBSTACLE_NONE)
            break;
        add_read(extra, plan, GR_WORD(cursor), index);
        if (!gr_pipe_flush(extra) || (reply = next_reply(extra)) == NULL)
            return gr_source_failed(extra);
        if (importer->target.on_wait != NULL)
            importer->target.on_wait(importer->target.host);
    }
    return GR_EXIT_OK;
}

static int copy_key(struct gr_importer *importer, struct gr_shard *shard, struct plan *plan)
{
    const struct gr_reply *reply = has_value(plan) ? next_reply(&shard->reads) : NULL;
    int code = GR_EXIT_OK;
    importer->replaces = importer->loader.mirrors ? !(plan->item->flags & GR_COPY_IF_ABSENT)
                                                  : importer->options->replace;
    importer->has_digest = plan->item->flags & GR_COPY_IF_DIFFERENT;
    importer->digest = plan->item->number[0];
    if (has_value(plan) && reply == NULL)
        return gr_source_failed(&shard->reads);
    if (!plan->exists)
        return gr_importer_delete(importer, plan->item->key.bucket, plan->key.name);
    if (!importer->sink.begin(importer, &plan->key))
        return importer->code;
    if (reply != NULL && reply->type == GR_REPLY_BULK)
        code = importer->sink.item(importer, &(struct gr_item){.value = reply->text})
                   ? 0
                   : importer->code;
    else if (reply != NULL && reply->type == GR_REPLY_ARRAY)
        code = read_collection(importer, &shard->extra, plan, reply);
    return code != GR_EXIT_OK || importer->sink.end(importer, plan->obstacle) ? code
                                                                              : importer->code;
}

// stream-5. Returns the number of plans that are left. A key of one page is cheaper to copy in the batch.
static uint32_t patch_large_keys(
    struct gr_source *source, struct gr_shard *shard, struct plan *plan, uint32_t count)
{
    uint32_t left = 0;
    for (const struct plan *at = plan; at < plan + count; at++) {
        struct gr_patch patch = {.source = source,
            .shard = shard,
            .item = at->item,
            .key = at->key,
            .page_items = at->page_items};
        if (at->item->flags != GR_COPY_ELEMENTS || at->length <= at->page_items ||
            !gr_patch(&patch))
            plan[left++] = *at;
    }
    return left;
}

// copy-2. How many of the plans are read together.
static uint32_t count_next(const struct plan *plan, uint32_t left)
{
    uint32_t count = 1;
    for (int64_t bytes = plan->bytes;
        count < left && bytes + plan[count].bytes <= GR_SOURCE_BYTES_MAX; count++)
        bytes += plan[count].bytes;
    return count;
}

static int copy_values(
    struct gr_source *source, struct gr_shard *shard, struct plan *plan, uint32_t count)
{
    struct gr_pipe *pipe = &shard->reads;
    for (uint32_t i = 0; i < count; i++) {
        if (needs_select(plan, i))
            add_select(pipe, plan[i].key.database);
        if (has_value(&plan[i]))
            add_read(pipe, &plan[i], GR_WORD("0"), 0);
    }
    int code = gr_pipe_flush(pipe) ? GR_EXIT_OK : gr_source_failed(pipe);
    for (uint32_t i = 0; i < count && code == GR_EXIT_OK; i++)
        code = needs_select(plan, i) && next_reply(pipe) == NULL
                   ? gr_source_failed(pipe)
                   : copy_key(source->importer, shard, &plan[i]);
    gr_stream_poll(source); // unread notifications count toward maxmemory too
    return code;
}

int gr_copy_keys(struct gr_source *source, struct gr_shard *shard, struct gr_keyset *keys)
{
    struct gr_pipe *pipe = &shard->reads;
    struct plan *plan = gr_hook_memory(NULL, (keys->order.count + 1) * sizeof *plan);
    uint32_t count = 0;
    for (const struct gr_keyset_item *at = NULL; (at = gr_keyset_next(keys, at)) != NULL;)
        plan[count++] = (struct plan){
            .key = {.database = gr_bucket_database(at->key.bucket), .name = at->key.key},
            .item = at};
    bool is_good = gr_pipe_connect(pipe) && make_plans(source, pipe, plan, count) &&
                   measure_collections(pipe, plan, count);
    struct gr_health health;
    int code =
        is_good ? gr_health_check_history(shard, &health) : gr_source_failed(pipe); // health-1
    count = code == GR_EXIT_OK ? patch_large_keys(source, shard, plan, count) : 0;
    for (uint32_t at = 0, next; at < count && code == GR_EXIT_OK; at += next) {
        next = count_next(plan + at, count - at);
        code = copy_values(source, shard, plan + at, next);
    }
    source->importer->has_digest = false;
    gr_hook_memory(plan, 0);
    gr_keyset_clear(keys);
    return code != GR_EXIT_OK ? code : gr_loader_flush(&source->importer->loader);
}

// ---- all keys --------------------------------------------------------------------------------

struct scan {
    struct gr_source *source;
    uint8_t flag;
    int (*between)(struct gr_source *source);
};

static int copy_page(void *host, struct gr_shard *shard, struct gr_keyset *keys)
{
    const struct scan *scan = host;
    for (struct gr_keyset_item *at = NULL; (at = gr_keyset_next(keys, at)) != NULL;)
        at->flags = scan->flag;
    int code = gr_copy_keys(scan->source, shard, keys);
    return code != GR_EXIT_OK || scan->between == NULL ? code : scan->between(scan->source);
}

static int report_functions(struct gr_importer *importer, struct gr_shard *shard)
{
    const struct gr_reply *list =
        gr_pipe_call(&shard->extra, GR_WORDS(GR_WORD("FUNCTION"), GR_WORD("LIST")));
    if (list == NULL && strcmp(gramme_error_word(shard->extra.client), "NOPERM") == 0)
        gr_report(0,
            "not checked: whether the source has functions, which are not imported; the user lacks +function|list");
    for (uint32_t i = 0; list != NULL && i < list->count; i++) {
        const struct gr_reply *name = gr_reply_field(&list->value[i], "library_name");
        if (name != NULL && !importer->sink.other(importer, GR_OBSTACLE_FUNCTION, name->text))
            return importer->code;
    }
    return GR_EXIT_OK;
}

int gr_copy_all(struct gr_source *source, uint8_t flag, int (*between)(struct gr_source *source))
{
    struct scan scan = {source, flag, between};
    int code = report_functions(source->importer, source->shard);
    return code != GR_EXIT_OK
               ? code
               : gr_source_scan(source, &(struct gr_source_scan){copy_page, &scan, 0});
}
