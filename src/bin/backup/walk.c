// Reads all keys of a cluster with GR.DUMP.
//
// A page names its large keys, which are then read from as many replicas as answered for the page. If a
// read fails, the page at that key is requested again, to learn which replicas are left.
// While a page without large keys is visited, the cluster already reads the next page.
//
// The walk keeps to `background_bandwidth`. The node that it asks has the most traffic: it receives the
// other replicas' data and sends the result. A node's throttle sees neither that nor the large keys.
//
// A page needs R replicas. A backup waits for them during half of its patience, and then accepts one
// replica for all further pages. It is then incomplete (backup-1).
#include <poll.h>

#include "bin/backup/transfer.h"
#include "core/data/pages.h"

// One call of gr_walk_page or gr_walk_keys.
struct step {
    struct gr_walk *walk;
    struct gr_arena arena, scratch;
    struct gr_parts parts;
};

static int malformed(void)
{
    return gr_report(GR_EXIT_ERROR, "the reply to GR.DUMP is malformed");
}

static void wait_for_bandwidth(struct gr_target *target)
{
    enum { PAUSE_MS = 100 };
    for (int64_t left_ms; (left_ms = target->next_read_us / 1000 - gr_report_now_ms()) > 0;) {
        (void)poll(NULL, 0, (int)GR_MIN(left_ms, PAUSE_MS));
        if (target->on_wait != NULL)
            target->on_wait(target->host);
    }
    target->next_read_us = GR_MAX(target->next_read_us, gr_report_now_ms() * 1000);
}

static void count_traffic(const struct step *step, const struct gr_reply *data)
{
    if (step->walk->bandwidth > 0)
        step->walk->target->next_read_us +=
            (int64_t)data->text.size * step->walk->replicas * 1000000 / step->walk->bandwidth;
}

// It ends the previous reply. A failure is reported when the page is received.
static void request_page(struct gr_target *target, gr_cursor cursor)
{
    char digits[GR_DECIMAL_BYTES];
    struct gr_bytes text = gr_bytes(digits, gr_decimal((int64_t)cursor, digits));
    if (target->requested != GR_CURSOR_END) // by a walk that has stopped early
        gr_pipe_disconnect(&target->pages);
    wait_for_bandwidth(target);
    (void)gr_pipe_connect(&target->pages);
    const struct gr_bytes word[] = {GR_WORD("GR.DUMP"), GR_WORD("PAGE"), text, GR_WORD("1")};
    gr_pipe_add(&target->pages, word, GR_COUNT(word) - (target->quorum != GR_WALK_NEEDS_ONE));
    (void)gr_pipe_flush(&target->pages);
    target->requested = cursor;
}

// True: the page that has failed is to be requested from fewer replicas.
static bool lowers_quorum(struct gr_target *target)
{
    const char *word = gramme_error_word(target->pages.client);
    if (target->quorum != GR_WALK_PREFERS_R || strcmp(word, "TRYAGAIN") != 0 ||
        target->failing_since_ms == 0 ||
        gr_report_now_ms() - target->failing_since_ms < target->patience_ms / 2)
        return false;
    gr_report(0, "warning: a partition has fewer than R replicas; trying those that are left");
    target->quorum = GR_WALK_NEEDS_ONE;
    return true;
}

static int receive_page(struct gr_target *target, gr_cursor cursor, const struct gr_reply **ret)
{
    for (;;) {
        if (target->requested != cursor)
            request_page(target, cursor);
        target->requested = GR_CURSOR_END;
        *ret = gr_pipe_reply(&target->pages);
        if (*ret != NULL && (*ret)->type != GR_REPLY_ERROR)
            break;
        int code = lowers_quorum(target) ? GR_EXIT_OK : gr_target_recover(target, &target->pages);
        if (code != GR_EXIT_OK)
            return code;
    }
    target->failing_since_ms = 0;
    target->has_lowered_quorum |= target->quorum == GR_WALK_NEEDS_ONE;
    return GR_EXIT_OK;
}

static int ask_page(struct step *step, gr_cursor cursor, const struct gr_reply **ret)
{
    struct gr_walk *walk = step->walk;
    int code = receive_page(walk->target, cursor, ret);
    if (code != GR_EXIT_OK)
        return code;
    const struct gr_reply *absent = gr_reply_field(*ret, "absent");
    if (absent == NULL || gr_reply_field(*ret, "entries") == NULL ||
        gr_reply_field(*ret, "large") == NULL)
        return malformed();
    if (walk->absent != NULL)
        gr_absent_add_page(walk->absent, walk->target, absent, gr_reply_field(*ret, "skipped"));
    step->walk->replicas = gr_reply_number(*ret, "replicas");
    step->walk->bandwidth = gr_reply_number(*ret, "bandwidth");
    count_traffic(step, gr_reply_field(*ret, "entries"));
    return GR_EXIT_OK;
}

// `page` is GR_PAGES for the whole key. *ret_is_paged: that is not possible, and *ret is not set.
static int ask_key(struct step *step, const struct gr_key *key, uint32_t page,
    struct gr_backup_entry *ret, bool *ret_is_paged)
{
    struct gr_target *target = step->walk->target;
    const struct gr_reply *reply = NULL;
    wait_for_bandwidth(target);
    for (int64_t failing_since_ms = 0;;) {
        char digits[2][GR_DECIMAL_BYTES];
        const struct gr_bytes word[] = {GR_WORD("GR.DUMP"), GR_WORD("KEY"), key->bucket, key->key,
            gr_bytes(digits[0], gr_decimal(step->walk->replicas, digits[0])),
            gr_bytes(digits[1], gr_decimal(page, digits[1]))};
        reply = gr_pipe_call(&target->lane[0], word, GR_COUNT(word) - (page == GR_PAGES));
        if (reply != NULL)
            break;
        target->failing_since_ms = failing_since_ms;
        int code = gr_target_recover(target, &target->lane[0]);
        failing_since_ms = target->failing_since_ms;
        if (code == GR_EXIT_OK)
            code = ask_page(step, gr_cursor_of(key->slot, key->hash), &reply);
        if (code != GR_EXIT_OK)
            return code;
    }
    count_traffic(step, reply);
    struct gr_reader in = gr_reader_of(reply->text);
    gr_arena_clear(&step->scratch);
    *ret_is_paged = reply->type == GR_REPLY_NULL && page == GR_PAGES;
    return *ret_is_paged || gr_backup_entry_read(&in, &step->scratch, ret) ? GR_EXIT_OK
                                                                           : malformed();
}

static int add_items(struct step *step, const struct gr_backup_entry *entry)
{
    int code = GR_EXIT_OK;
    for (uint32_t i = 0; i < entry->count && code == GR_EXIT_OK; i++)
        code = gr_parts_add(&step->parts, &entry->item[i]);
    return code;
}

static int visit(struct step *step, const struct gr_backup_entry *entry, bool is_large)
{
    const struct gr_visitor *to = &step->walk->to;
    if (entry->type == GR_TYPE_NONE)
        return GR_EXIT_OK;
    if (entry->type == GR_TYPE_STRING || (!is_large && entry->count <= GR_PART_ITEMS))
        return to->visit(to->host, entry);
    gr_parts_begin(&step->parts, entry);
    int code = add_items(step, entry);
    return code != GR_EXIT_OK ? code : gr_parts_end(&step->parts);
}

// A key that is deleted or changes its type meanwhile ends with the elements that were read.
static int read_large(struct step *step, const struct gr_key *key)
{
    struct gr_backup_entry entry = {0};
    bool is_paged = false;
    int code = ask_key(step, key, GR_PAGES, &entry, &is_paged);
    if (code != GR_EXIT_OK || !is_paged)
        return code != GR_EXIT_OK ? code : visit(step, &entry, true);
    for (uint32_t page = 0; page < GR_PAGES && code == GR_EXIT_OK; page++) {
        code = ask_key(step, key, page, &entry, &is_paged);
        if (code == GR_EXIT_OK && page == 0 && !gr_type_is_collection(entry.type))
            return visit(step, &entry, true);
        if (code == GR_EXIT_OK && page == 0)
            gr_parts_begin(&step->parts, &entry);
        if (code == GR_EXIT_OK && entry.type == step->parts.entry.type)
            code = add_items(step, &entry);
    }
    return code != GR_EXIT_OK ? code : gr_parts_end(&step->parts);
}

static int read_page(struct step *step, const struct gr_reply *page, gr_cursor next)
{
    const struct gr_filter *filter = step->walk->filter;
    const struct gr_reply *large = gr_reply_field(page, "large");
    struct gr_key *key = gr_arena_array(&step->arena, struct gr_key, large->count);
    uint32_t count = 0;
    for (uint32_t i = 0; i + 1 < large->count; i += 2) {
        struct gr_key named = gr_key_make(large->value[i].text, large->value[i + 1].text);
        if (gr_filter_accepts(filter, named.bucket, named.key))
            key[count++] = gr_key_copy(&step->arena, &named);
    }
    struct gr_reader in =
        gr_reader_of(gr_arena_copy(&step->arena, gr_reply_field(page, "entries")->text));
    if (count == 0 && next != GR_CURSOR_END)
        request_page(step->walk->target, next);
    int code = GR_EXIT_OK;
    while (code == GR_EXIT_OK && gr_reader_left(&in) > 0) {
        struct gr_backup_entry entry;
        gr_arena_clear(&step->scratch);
        if (!gr_backup_entry_read(&in, &step->scratch, &entry))
            code = malformed();
        else if (gr_filter_accepts(filter, entry.bucket, entry.key))
            code = visit(step, &entry, false);
    }
    for (uint32_t i = 0; i < count && code == GR_EXIT_OK; i++)
        code = read_large(step, &key[i]);
    return code;
}

static void end_step(struct step *step)
{
    gr_parts_deinit(&step->parts);
    gr_arena_deinit(&step->arena);
    gr_arena_deinit(&step->scratch);
}

// The keys are requested together. One that fails, or is paged, is then read alone.
int gr_walk_keys(struct gr_walk *walk, const struct gr_key *key, uint32_t count)
{
    struct step step = {.walk = walk, .parts.to = walk->to};
    struct gr_pipe *pipe = &walk->target->lane[1];
    bool *is_read = gr_arena_take_zero(&step.arena, count + 1);
    char digits[GR_DECIMAL_BYTES];
    struct gr_bytes replicas = gr_bytes(digits, gr_decimal(walk->replicas, digits));
    int code = GR_EXIT_OK;
    wait_for_bandwidth(walk->target);
    (void)gr_pipe_connect(pipe);
    for (uint32_t i = 0; i < count; i++)
        gr_pipe_add(pipe,
            GR_WORDS(GR_WORD("GR.DUMP"), GR_WORD("KEY"), key[i].bucket, key[i].key, replicas));
    (void)gr_pipe_flush(pipe);
    for (uint32_t i = 0; i < count && code == GR_EXIT_OK; i++) {
        const struct gr_reply *reply = gr_pipe_reply(pipe);
        is_read[i] = reply != NULL && reply->type == GR_REPLY_BULK;
        if (!is_read[i])
            continue;
        struct gr_backup_entry entry;
        struct gr_reader in = gr_reader_of(reply->text);
        count_traffic(&step, reply);
        gr_arena_clear(&step.scratch);
        code = gr_backup_entry_read(&in, &step.scratch, &entry) ? visit(&step, &entry, true)
                                                                : malformed();
    }
    for (uint32_t i = 0; i < count && code == GR_EXIT_OK; i++)
        code = is_read[i] ? GR_EXIT_OK : read_large(&step, &key[i]);
    end_step(&step);
    return code;
}

int gr_walk_page(struct gr_walk *walk)
{
    struct step step = {.walk = walk, .parts.to = walk->to};
    const struct gr_reply *page = NULL;
    int code = ask_page(&step, walk->cursor, &page);
    if (code != GR_EXIT_OK)
        return code;
    gr_cursor next = (gr_cursor)gr_reply_number(page, "cursor");
    next = next == 0 ? GR_CURSOR_END : next;
    code =
        next > walk->cursor && next <= GR_CURSOR_END ? read_page(&step, page, next) : malformed();
    if (code == GR_EXIT_OK)
        walk->cursor = next;
    end_step(&step);
    return code;
}
