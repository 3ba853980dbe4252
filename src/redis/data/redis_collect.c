// Commands that need several requests because their collection is large (core/data/section.c).
//
//   redis_collect-1  A read or a pop is repeated while its result says that there is more. The steps are
//       not a snapshot. If the key changes its type in between, the command ends with what it has.
//   redis_collect-2  A write of more than GR_BATCH_ELEMENTS names or GR_BATCH_BYTES is a transaction, which gets them in batches.
//       Each batch says how many names follow, so that a size limit applies before the first commit.
//   redis_collect-3  If a later batch or a later step of a pop is refused, its transaction fails.
//   redis_collect-4  A whole key is sorted by name as its steps arrive, because one sort at the end would
//       block the event loop. Each sorted run is more than twice as long as the next.
//   redis_collect-5  A read that needs several steps anyway takes small ones, so that other requests run between
//       them. A transaction does not, because it holds locks.
//
// Owns: the collected items, in the command's page arena. Limits: twice the output limit of a
// connection for their names and values.
#include "redis/data/redis_collect.h"

#include <stdlib.h>
#include <string.h>

enum { RUNS_MAX = 34 }; // for 2^32 items
enum { STEP_ELEMENTS = 500 };

struct gr_redis_steps {
    struct gr_result all;
    struct gr_item *item;
    size_t capacity, bytes;
    uint32_t run_start[RUNS_MAX], runs; // redis_collect-4
    bool begun, is_whole;
};

static int by_name(const void *a, const void *b)
{
    return gr_bytes_compare(((const struct gr_item *)a)->name, ((const struct gr_item *)b)->name);
}

static int by_rank(const void *a, const void *b)
{
    uint64_t first = ((const struct gr_item *)a)->rank, second = ((const struct gr_item *)b)->rank;
    return first != second ? (first > second) - (first < second) : by_name(a, b);
}

struct gr_item *gr_redis_sorted_items(struct gr_arena *arena, const struct gr_result *whole)
{
    struct gr_item *item = gr_arena_array(arena, struct gr_item, whole->item_count);
    for (uint32_t i = 0; i < whole->item_count; i++)
        item[i] = whole->item[i];
    if (whole->item_count > 1 && gr_collections[whole->value.type].is_ordered)
        qsort(item, whole->item_count, sizeof *item, by_rank);
    return item;
}

// ---- reading ---------------------------------------------------------------------------------

// The items before `middle` and those from there on are sorted.
static void merge(struct gr_item *item, uint32_t middle, uint32_t count)
{
    uint32_t left = middle, right = count - middle;
    struct gr_item *second = gr_hook_memory(NULL, right * sizeof *second);
    memcpy(second, item + middle, right * sizeof *second);
    while (right > 0) {
        bool takes_left = left > 0 && by_name(&item[left - 1], &second[right - 1]) > 0;
        item[--count] = takes_left ? item[--left] : second[--right];
    }
    gr_hook_memory(second, 0);
}

// redis_collect-4. The items from `first` on are new. After the last step one run is left.
static void sort_step(struct gr_redis_steps *steps, uint32_t first, bool is_last)
{
    uint32_t end = steps->all.item_count;
    if (first < end) {
        gr_assert(steps->runs < RUNS_MAX);
        qsort(steps->item + first, end - first, sizeof *steps->item, by_name);
        steps->run_start[steps->runs++] = first;
    }
    for (; steps->runs > 1; steps->runs--) {
        uint32_t from = steps->run_start[steps->runs - 2],
                 middle = steps->run_start[steps->runs - 1];
        if (!is_last && (middle - from) / 2 > end - middle)
            break;
        merge(steps->item + from, middle - from, end - from);
    }
}

// False: failed.
static bool keep_items(struct gr_redis *session, struct gr_redis_command *cmd,
    struct gr_redis_steps *steps, const struct gr_result *step)
{
    size_t count = steps->all.item_count, before = cmd->page.bytes;
    bool needs_values = strcmp(cmd->spec->name, "hkeys") != 0;
    if (count + step->item_count > steps->capacity) {
        steps->capacity = GR_MAX(2 * steps->capacity, count + step->item_count);
        struct gr_item *item = gr_arena_array(&cmd->page, struct gr_item, steps->capacity);
        if (count > 0)
            memcpy(item, steps->item, count * sizeof *item);
        steps->all.item = steps->item = item;
    }
    for (uint32_t i = 0; i < step->item_count; i++) {
        struct gr_item *item = &steps->item[steps->all.item_count++];
        *item = (struct gr_item){gr_arena_copy(&cmd->page, step->item[i].name),
            needs_values ? gr_arena_copy(&cmd->page, step->item[i].value) : gr_bytes(NULL, 0),
            step->item[i].rank};
        steps->bytes += item->name.size + item->value.size;
    }
    gr_redis_gather(session, cmd, cmd->page.bytes - before);
    if (steps->bytes > 2 * session->output_max && !cmd->takes) {
        gr_redis_fail(cmd,
            "ERR the elements exceed the limit of %zu MiB for one command; read them in ranges, or with "
            "HSCAN, SSCAN or ZSCAN",
            2 * session->output_max >> 20);
        gr_redis_transaction_over_limit(session, cmd);
    }
    return !cmd->failed;
}

// redis_collect-1.
static void ask_more(struct gr_redis_command *cmd, uint32_t index,
    const struct gr_redis_steps *steps, const struct gr_result *step)
{
    struct gr_request *next = gr_arena_array(&cmd->page, struct gr_request, 1);
    *next = cmd->ask;
    next->key = step->op == GR_OP_GET ? gr_key_copy(&cmd->page, step->key) : cmd->key[index];
    struct gr_section more = *step->more;
    const struct gr_scheduler *scheduler = cmd->session->host.shared->scheduler;
    if (scheduler != NULL && step->op == GR_OP_GET && !cmd->inner && steps->is_whole &&
        steps->all.value.count > GR_BATCH_ELEMENTS) // redis_collect-5
        more.limit = (uint32_t)GR_MIN(more.limit, gr_delay_scale(&scheduler->delay, STEP_ELEMENTS));
    next->scope = (struct gr_scope){.section = gr_section_copy(&cmd->page, &more),
        .type = steps->is_whole ? (uint8_t)steps->all.value.type : cmd->ask.scope.type};
    next->essential = next->op == GR_OP_UPDATE; // redis_collect-3
    if (next->limit > 0)
        next->limit -= (uint32_t)steps->all.integer;
    cmd->again = next;
}

const struct gr_result *gr_redis_collect(struct gr_redis *session, struct gr_redis_command *cmd,
    uint32_t index, const struct gr_result *result)
{
    if (result->more == NULL && (cmd->steps == NULL || !cmd->steps[index].begun))
        return result;
    if (cmd->steps == NULL)
        cmd->steps = gr_arena_take_zero(&cmd->arena, cmd->total * sizeof *cmd->steps);
    struct gr_redis_steps *steps = &cmd->steps[index];
    if (!steps->begun)
        *steps = (struct gr_redis_steps){.begun = true,
            .is_whole = cmd->ask.scope.section == NULL,
            .all = {.op = result->op,
                .value = result->value,
                .existed = result->existed,
                .now = result->now}};
    bool goes_on = result->value.type == steps->all.value.type;
    uint32_t first = steps->all.item_count;
    if (goes_on && !keep_items(session, cmd, steps, result))
        return NULL;
    if (steps->is_whole)
        sort_step(steps, first, !goes_on || result->more == NULL);
    steps->all.integer += goes_on ? result->integer : 0;
    if (goes_on && result->more != NULL) {
        ask_more(cmd, index, steps, result);
        return NULL;
    }
    steps->begun = false;
    return &steps->all;
}

// The reply is the sum of the steps' integers: ZCOUNT, ZLEXCOUNT, ZREMRANGEBY*, LREM.
GR_REDIS_TAKE(total)
{
    if (result->op == GR_OP_GET && !gr_redis_typed(cmd, result))
        return;
    result = gr_redis_collect(session, cmd, index, result);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (result != NULL)
        gr_resp_integer(&resp, result->integer);
}

// ---- writing ---------------------------------------------------------------------------------

// The elements of other types may replace stored ones. Too many elements exceed the limit by their number.
static uint32_t pushed_bytes(const struct gr_request *rest)
{
    if (rest->scope.type != GR_TYPE_LIST ||
        gr_collection_fits(GR_TYPE_LIST, rest->scope.count, 0) != GR_OK)
        return 0;
    size_t bytes = 0;
    for (uint32_t i = 0; i < rest->scope.count; i++)
        bytes += rest->scope.name[i].size + rest->values[i].size;
    return (uint32_t)GR_MIN(bytes, (size_t)UINT32_MAX);
}

// redis_collect-2. A name that is not after the previous one begins a new batch too.
struct gr_request gr_redis_next_batch(struct gr_request *rest)
{
    struct gr_request batch = *rest;
    const struct gr_bytes *name = rest->scope.name;
    // Once a command needs several batches, small ones keep each turn of the event loop short.
    uint32_t count = 0, parts = rest->essential || rest->scope.count > GR_BATCH_ELEMENTS ? 8 : 1;
    for (size_t bytes = 0; count < GR_MIN(rest->scope.count, GR_BATCH_ELEMENTS / parts) &&
                           bytes <= GR_BATCH_BYTES / parts &&
                           (count == 0 || gr_bytes_compare(name[count - 1], name[count]) < 0);
        count++)
        bytes += name[count].size + (rest->values == NULL ? 0 : rest->values[count].size);
    batch.scope.count = count;
    rest->essential = true; // redis_collect-3
    rest->scope.count -= count;
    rest->scope.name += count;
    if (rest->values != NULL)
        rest->values += count;
    batch.limit = batch.verb == GR_VERB_INSERT ? rest->scope.count : 0;
    if (batch.limit > 0) // The sum is made once, because a list can have thousands of batches.
        rest->bytes_ahead =
            rest->bytes_ahead > 0 ? rest->bytes_ahead - pushed_bytes(&batch) : pushed_bytes(rest);
    batch.bytes_ahead = batch.limit > 0 ? rest->bytes_ahead : 0;
    return batch;
}

bool gr_redis_defers(struct gr_redis_command *cmd)
{
    if (cmd->inner || cmd->arg_count <= 2 * GR_BATCH_ELEMENTS + 2)
        return false;
    cmd->has_batches = gr_redis_key(cmd);
    return true;
}

// One request with all these values might never fit into memory_max.
static bool has_large_values(const struct gr_redis_command *cmd)
{
    size_t bytes = 0;
    for (uint32_t i = 0; cmd->kept && cmd->ask.values != NULL && i < cmd->ask.scope.count; i++)
        bytes += cmd->ask.values[i].size;
    return bytes > GR_BATCH_BYTES;
}

void gr_redis_split(struct gr_redis_command *cmd)
{
    cmd->state = NULL;
    if (cmd->ask.scope.count <= GR_REDIS_CALLS_MAX && !(cmd->ask.options & GR_COUNT_CHANGED) &&
        !has_large_values(cmd))
        return;
    gr_assert(cmd->kept);
    struct gr_request *rest =
        GR_REDIS_STATE(cmd, struct gr_request); // the names that are not sent yet
    *rest = cmd->ask;
    cmd->ask = gr_redis_next_batch(rest);
    cmd->has_batches = rest->scope.count > 0;
}

// HSET, HMSET, HDEL, SADD, SREM, ZADD, ZREM, and the pushes, whose result is a length
GR_REDIS_TAKE(batch)
{
    (void)index;
    cmd->sum = result->integer + (cmd->ask.scope.type == GR_TYPE_LIST ? 0 : cmd->sum);
    struct gr_request *rest = cmd->state;
    if (rest != NULL && rest->scope.count > 0) {
        cmd->ask = gr_redis_next_batch(rest);
        cmd->ask.key = cmd->key[0];
        cmd->again = &cmd->ask;
        return;
    }
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (cmd->spec->name[0] == 'h' && cmd->spec->name[1] == 'm') // HMSET
        gr_resp_simple(&resp, "OK");
    else
        gr_resp_integer(&resp, cmd->sum);
}

// ---- arguments -------------------------------------------------------------------------------

bool gr_redis_ask_section(struct gr_redis_command *cmd, const struct gr_section *section)
{
    bool pops = cmd->spec->flags & GR_REDIS_WRITE;
    gr_redis_keep_words(cmd);
    cmd->ask.op = pops ? GR_OP_UPDATE : GR_OP_GET;
    cmd->ask.verb = pops ? GR_VERB_POP : GR_VERB_SET;
    cmd->ask.want_old = cmd->spec->flags & GR_REDIS_TAKES;
    cmd->ask.scope = (struct gr_scope){.type = (uint8_t)gr_redis_type(cmd->spec),
        .section = gr_section_copy(&cmd->arena, section)};
    return gr_redis_key(cmd);
}

// Elements near the end are found from the end.
struct gr_section gr_redis_by_index(int64_t start, int64_t stop, bool reverse, bool *ret_flipped)
{
    struct gr_section section = gr_section_all(GR_ORDER_SCORE);
    *ret_flipped = start < 0 && stop < 0;
    section.reverse = reverse != *ret_flipped;
    section.start = *ret_flipped ? -(stop + 1) : start;
    section.stop = *ret_flipped ? -(start + 1) : stop == -1 ? INT64_MAX : stop;
    return section;
}

bool gr_redis_read_count(struct gr_redis_command *cmd, uint32_t at, int64_t *ret)
{
    *ret = 1;
    if (cmd->arg_count > at && (!gr_decimal_read(cmd->arg[at], ret) || *ret < 0))
        gr_redis_fail(cmd, "ERR value is out of range, must be positive");
    return !cmd->failed;
}
