// Reads a paged key with exact totals when no replica includes the others (get_combine-3; §4.5).
//
// One replica becomes the base. The pages that differ are merged, to find the elements that the base
// lacks. A last read names those elements. The base's answer, merged with the other answers for these
// names, has every acknowledged write. Its totals are those of one moment of the base.
//
//   get_recount-1  The owners that have sent their page checksums answer every later read too. A page
//       with equal checksums and no hint needs no read, because the base only gains writes. The other
//       voters may change meanwhile.
//   get_recount-2  A scope names elements of one type. Differences in another type correct the totals
//       instead, which is valid only if the base has not changed since the first read.
//   get_recount-3  The base is the replica that lacks the fewest elements. If each lacks more than one
//       read can name, the result is GR_ERR_DIVERGED until repair has caught up.
//
//   TABLES -> PAGES, reads of the pages that differ -> LAST -> answered
//      ^-- an owner has failed, or the base has changed --'
//
// Owns: the names, in the call's arena. Limits: GR_BATCH_ELEMENTS names per replica; ATTEMPTS_MAX attempts;
// LONG_MAX_COUNT recounts of more than FEW_READS reads at a time, which leaves time for repair.
#include "core/data/pages.h"
#include "core/request/get.h"

enum { ATTEMPTS_MAX = 3, FEW_READS = 16, LONG_MAX_COUNT = 16 };

// What one replica lacks.
struct lack {
    struct gr_bytes *name;
    uint32_t count, capacity;
    size_t bytes;
    struct gr_census was, is; // get_recount-2: its elements of other types, and their merged state
    uint64_t digest;          // of its first answer
};

struct attempt {
    enum { TABLES, PAGES, LAST } stage;
    struct gr_preference list;
    uint8_t owners, bases; // positions, a bit each: get_recount-1, get_recount-3
    uint8_t base, type;
    bool is_void; // it must be repeated
    bool differs[GR_PAGES];
    uint32_t page, width; // the next one; how many one read may cover
    struct lack lack[GR_REPLICAS_MAX];
};

struct recount {
    struct gr_call call;
    struct gr_key key;
    struct gr_get_options options; // of the requester
    struct gr_get_bound bound;
    gr_get_starter *read;
    struct attempt now;
    uint8_t attempts;
    bool is_long;
};

static void on_read(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled);

// ---- the answers -----------------------------------------------------------------------------

static void compare_tables(struct attempt *now, const struct gr_get *get)
{
    now->list = get->list;
    now->owners = now->bases = get->quorum.answered;
    now->is_void = now->owners == 0;
    const uint64_t *first = NULL;
    bool all = false;
    now->width = GR_PAGES;
    for (int i = 0; i < get->list.n; i++) {
        struct gr_census census = gr_folder_census(&get->record[i]);
        now->width = GR_MIN(now->width, gr_pages_per_read(&census, GR_BATCH_ELEMENTS));
        for (uint32_t k = 0; k < gr_record_elements(&get->hints[i]); k++)
            now->differs[gr_page_of(get->hints[i].folder->element[k].name)] = true;
        if (!(now->owners >> i & 1))
            continue;
        const uint64_t *digest = get->extras == NULL ? NULL : get->extras->digest[i];
        now->lack[i].digest = census.digest;
        first = first == NULL ? digest : first;
        all |= digest == NULL;
        for (int k = 0; k < get->list.n; k++) // a hint may remove elements without naming them
            all |= !gr_context_includes(&get->record[i].context, &get->hints[k].context);
        for (uint32_t page = 0; page < GR_PAGES && !all; page++)
            now->differs[page] |= digest[page] != first[page];
    }
    for (uint32_t page = 0; page < GR_PAGES; page++)
        now->differs[page] |= all;
}

static bool has_same_siblings(const struct gr_element *a, const struct gr_element *b)
{
    uint32_t count = a == NULL ? 0 : a->record.count;
    bool same = count == (b == NULL ? 0 : b->record.count);
    for (uint32_t i = 0; i < count && same; i++)
        same = gr_sibling_same(&a->record.sibling[i], &b->record.sibling[i]);
    return same;
}

// False: there are too many.
static bool add_name(struct gr_arena *arena, struct lack *lack, struct gr_bytes name)
{
    lack->bytes += name.size;
    if (lack->count >= GR_BATCH_ELEMENTS || lack->bytes > GR_BATCH_BYTES)
        return false;
    if (lack->count == lack->capacity) {
        lack->capacity = 2 * lack->capacity + 8;
        struct gr_bytes *more = gr_arena_array(arena, struct gr_bytes, lack->capacity);
        if (lack->count > 0)
            memcpy(more, lack->name, lack->count * sizeof *more);
        lack->name = more;
    }
    lack->name[lack->count++] = gr_arena_copy(arena, name);
    return true;
}

static void compare_page(struct gr_node *node, struct recount *recount, const struct gr_get *get,
    const struct gr_record *merged, int position)
{
    struct attempt *now = &recount->now;
    struct lack *lack = &now->lack[position];
    struct gr_record own =
        gr_folder_part(&node->scratch, &get->record[position], &get->options.scope);
    for (struct gr_pairs both = {.of_a = &own, .of_b = merged}; gr_pairs_next(&both);) {
        const struct gr_element *any = both.b != NULL ? both.b : both.a;
        if (any->type == GR_TYPE_END || has_same_siblings(both.a, both.b))
            continue;
        now->type = now->type == GR_TYPE_NONE ? (uint8_t)any->type : now->type;
        if (any->type == now->type && !add_name(&recount->call.arena, lack, any->name)) {
            now->bases &= (uint8_t)~(1U << position); // get_recount-3
            return;
        }
        if (any->type != now->type && both.a != NULL)
            gr_census_add(&lack->was, both.a);
        if (any->type != now->type && both.b != NULL)
            gr_census_add(&lack->is, both.b);
    }
}

// get_recount-2. The values were not read, so the bytes stay as they are.
static void correct(struct gr_census *rest, const struct lack *lack)
{
    for (int type = 0; type < GR_TYPE_COUNT; type++)
        rest->count[type] += lack->is.count[type] - lack->was.count[type];
    rest->rows = GR_MAX(rest->rows + lack->is.rows - lack->was.rows, gr_census_live(rest));
    rest->digest += lack->is.digest - lack->was.digest;
    rest->written = GR_MAX(rest->written, lack->is.written);
    rest->bound = NULL;
}

static struct gr_record merge_last(
    struct gr_node *node, struct attempt *now, const struct gr_get *get)
{
    struct gr_arena *arena = &node->scratch;
    const struct lack *lack = &now->lack[now->base];
    struct gr_scope names = get->options.scope;
    struct gr_record merged = get->record[now->base];
    bool corrects = lack->was.rows + lack->is.rows > 0;
    now->is_void |= corrects && gr_folder_census(&merged).digest != lack->digest;
    if (corrects && !gr_record_is_part(&merged)) { // all its elements are in `was` or named
        names.all = false;
        names.section = NULL;
        merged = gr_folder_part(arena, &merged, &names);
    }
    struct gr_census rest = merged.folder == NULL ? (struct gr_census){0} : merged.folder->rest;
    for (int i = 0; i < get->list.n; i++) {
        if (i != now->base && gr_get_has_answer(get, i))
            merged = gr_change_overlay(arena, &merged, &get->record[i], &names);
        if (get->hinted >> i & 1)
            merged = gr_change_overlay(arena, &merged, &get->hints[i], &names);
    }
    if (corrects && !now->is_void)
        correct(&rest, lack);
    rest.paged = true; // nothing more will be known (value-4)
    return gr_folder_with_rest(arena, &merged, &rest);
}

struct gr_record gr_recount_combine(struct gr_node *node, const struct gr_get *get)
{
    struct recount *recount = gr_call_find(node, GR_CALL_RECOUNT, get->call.asker.call);
    gr_assert(recount != NULL);
    struct attempt *now = &recount->now;
    if (now->stage == TABLES)
        compare_tables(now, get);
    now->is_void |= get->list.n != now->list.n;
    for (uint8_t i = 0; i < now->list.n && !now->is_void; i++) // get_recount-1
        now->is_void = get->list.voter[i] != now->list.voter[i] && (now->owners >> i & 1);
    if (now->is_void)
        return GR_RECORD_NOTHING;
    gr_assert((now->owners & ~get->quorum.answered) == 0); // get_recount-1
    if (now->stage == LAST)
        return merge_last(node, now, get);
    struct gr_record merged = gr_combine_parts(node, get);
    for (int i = 0; i < get->list.n && now->stage == PAGES; i++)
        if (now->bases >> i & 1)
            compare_page(node, recount, get, &merged, i);
    gr_call_account(node, &recount->call);
    return (struct gr_record){.context = merged.context};
}

// ---- the reads -------------------------------------------------------------------------------

static void start_read(struct gr_node *node, struct recount *recount, const struct gr_scope *scope)
{
    const struct gr_get_options *asked = &recount->options;
    struct gr_get_options options = {.r = asked->r,
        .pr = asked->pr,
        .is_strict = asked->is_strict,
        .scope = *scope,
        .background = true,
        .timeout = asked->timeout,
        .bound = recount->now.stage == TABLES ? asked->bound : NULL,
        .is_behind = asked->is_behind,
        .is_locked = asked->is_locked,
        .bare = recount->now.stage != LAST,
        .round = GR_GET_RECOUNTS,
        .awaits = recount->now.owners};
    struct gr_asker asker = {.kind = GR_ASKER_HERE,
        .told = on_read,
        .call = recount->call.id,
        .waits_until = recount->call.asker.waits_until,
        .peer = recount->call.asker.peer,
        .remote = recount->call.asker.remote,
        .timed = recount->call.asker.timed};
    recount->read(node, &asker, &recount->key, &options);
}

static void begin_attempt(struct gr_node *node, struct recount *recount)
{
    const struct gr_scope *asked = &recount->options.scope;
    bool has_type = asked->count > 0 || asked->section != NULL;
    recount->now = (struct attempt){.stage = TABLES, .type = has_type ? asked->type : GR_TYPE_NONE};
    recount->attempts++;
    start_read(node, recount, &(struct gr_scope){.all = true, .flags = GR_SCOPE_PAGES});
}

static void start_last_read(struct gr_node *node, struct recount *recount)
{
    struct attempt *now = &recount->now;
    now->base = (uint8_t)__builtin_ctz(now->bases);
    for (uint8_t i = now->base; i < now->list.n; i++)
        if ((now->bases >> i & 1) && now->lack[i].count < now->lack[now->base].count)
            now->base = i;
    struct lack *lack = &now->lack[now->base];
    struct gr_scope scope = recount->options.scope;
    struct gr_scope asked = {.name = scope.name, .count = scope.count, .type = scope.type};
    struct gr_scope lacked = {
        .name = lack->name, .count = gr_names_sort(lack->name, lack->count), .type = now->type};
    struct gr_scope both = gr_scope_join(&node->scratch, &asked, &lacked);
    scope.name = both.name;
    scope.count = both.count;
    scope.type = now->type;
    scope.flags = 0;
    now->stage = LAST;
    start_read(node, recount, &scope);
}

static void finish(struct gr_node *node, struct recount *recount, struct gr_result *result)
{
    const struct gr_get_options *asked = &recount->options;
    if (result->err != GR_OK && asked->anyhow) { // any state will do
        static const struct gr_record nothing;
        *result = (struct gr_result){.now = node->wall,
            .combined = asked->coordinates ? GR_COMBINED_OWN : GR_COMBINED_OTHER};
        gr_get_show(node, &nothing, result);
    }
    result->key = &recount->key;
    result->changed_at.ns = asked->is_ordered ? node->now.ns : 0; // get_order-3
    if (result->err == GR_OK && recount->call.asker.kind == GR_ASKER_CLIENT)
        gr_get_select(node, &asked->scope, result);
    node->long_recounts -= recount->is_long;
    gr_asker_tell(node, &recount->call.asker, result, true);
    gr_call_free(node, &recount->call);
}

// False: too many long ones are in progress.
static bool admit(struct gr_node *node, struct recount *recount)
{
    uint32_t pages = 0;
    for (uint32_t page = 0; page < GR_PAGES; page++)
        pages += recount->now.differs[page];
    if (pages <= FEW_READS * recount->now.width || recount->is_long)
        return true;
    recount->is_long = node->long_recounts < LONG_MAX_COUNT;
    node->long_recounts += recount->is_long;
    return recount->is_long;
}

static void on_read(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled)
{
    (void)settled;
    struct recount *recount = gr_call_find(node, GR_CALL_RECOUNT, asker->call);
    gr_assert(recount != NULL);
    struct attempt *now = &recount->now;
    struct gr_result answer = *result;
    bool repeats = result->err == GR_OK ? now->is_void
                                        : result->err == GR_ERR_READ_QUORUM && now->stage != TABLES;
    if (repeats && recount->attempts < ATTEMPTS_MAX) {
        begin_attempt(node, recount);
        return;
    }
    if (result->err == GR_OK &&
        (repeats || now->bases == 0 || (now->stage == TABLES && !admit(node, recount))))
        answer =
            (struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_DIVERGED, .now = node->wall};
    if (answer.err != GR_OK || now->stage == LAST) {
        finish(node, recount, &answer);
        return;
    }
    now->stage = PAGES;
    while (now->page < GR_PAGES && !now->differs[now->page])
        now->page++;
    if (now->page == GR_PAGES) {
        start_last_read(node, recount);
        return;
    }
    gr_probe(&node->probes, GR_PROBE_PAGE_RECOUNTED);
    uint32_t first = now->page;
    for (uint32_t page = first; page < GR_MIN(first + now->width, (uint32_t)GR_PAGES); page++)
        now->page = now->differs[page] ? page + 1 : now->page;
    struct gr_scope pages = gr_pages_scope(&node->scratch, first, now->page);
    start_read(node, recount, &pages);
}

void gr_recount_start(struct gr_node *node, const struct gr_get *get, gr_get_starter *read)
{
    struct recount *recount =
        gr_call_new(node, GR_CALL_RECOUNT, sizeof *recount, &get->call.asker, get->options.timeout);
    struct gr_arena *arena = &recount->call.arena;
    recount->key = gr_key_copy(arena, &get->key);
    recount->read = read;
    recount->options = get->options;
    recount->options.is_ordered = get->order.is_active;
    recount->options.scope = gr_scope_copy(arena, &get->options.scope);
    if (get->options.bound != NULL) {
        recount->bound = *get->options.bound;
        recount->bound.after = gr_context_copy(arena, &recount->bound.after);
        recount->options.bound = &recount->bound;
    }
    gr_call_account(node, &recount->call);
    begin_attempt(node, recount);
}
