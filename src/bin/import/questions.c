// Asks a live Redis whether it has what an entry of the cluster has.
//
// Each question is an ordinary read with an expected answer. It shares no code with the copy, so a defect there
// cannot hide its own effect.
//
//   questions-1  Two collections are equal if the source has every element of the cluster, and as many.
//   questions-2  The expected answers bound the bytes in flight (copy-2).
//   questions-3  Clocks differ, so a key that expires within SKEW_MS may be absent. Expiry times must be equal. If the
//       source has no PEXPIRETIME, they may differ by as much.
//
// Owns: the open questions, and a hash of each element of the current list.
#include <stdlib.h>

#include "base/hash.h"
#include "bin/import/verify.h"
#include "bin/output.h"

enum {
    QUESTIONS_MAX = 4096,
    RANGE_ITEMS = 256,
    SKEW_MS = 2000,
    NO_KEY = -2,
    NAME_BYTES_SHOWN = 200
};

struct key {
    struct gr_shard *shard;
    struct gr_bytes bucket, name; // in the cluster
    struct gr_wall expires;
    uint64_t length;
    bool is_settled; // its further answers do not matter
};

enum subject { DATABASE, EXPIRY, STRING, FIELD, MEMBER, SCORE, RANGE, LENGTH };

struct question {
    struct key *key;
    enum subject subject;
    uint64_t expected;
    struct gr_bytes element;
};

struct list_item {
    struct gr_position position;
    uint64_t hash, bytes;
};

struct gr_questions {
    struct question open[QUESTIONS_MAX];
    uint32_t count;
    size_t bytes;
    struct gr_arena keys, elements;
    bool has_old_keys;     // all whose questions are answered can be freed
    struct key *key;       // the current one
    struct gr_writer list; // of struct list_item
    uint16_t selected[];   // for each shard, its database plus 1; 0: none yet
};

// ---- answers -----------------------------------------------------------------------------------

static uint64_t add_to_range(uint64_t range, uint64_t hash)
{
    return gr_hash64(gr_bytes(&hash, sizeof hash), range);
}

static bool is_expected(
    const struct gr_source *source, const struct question *question, const struct gr_reply *reply)
{
    int64_t expires_ms = question->key->expires.ms;
    uint64_t value = 0;
    switch (question->subject) {
    case DATABASE:
        return true;
    case EXPIRY: // questions-3. `expected` is the time of the question.
        if (reply->integer < 0 || source->has_expiry_times)
            return reply->integer == (expires_ms != 0 ? expires_ms : -1);
        return expires_ms - reply->integer >= (int64_t)question->expected - SKEW_MS &&
               expires_ms - reply->integer <= gr_target_now(&source->importer->target).ms + SKEW_MS;
    case STRING:
    case FIELD:
        return reply->type == GR_REPLY_BULK && gr_hash64(reply->text, 0) == question->expected;
    case SCORE:
        return reply->type == GR_REPLY_BULK && gr_rdb_parse_score(reply->text, &value) &&
               value == question->expected;
    case RANGE:
        for (uint32_t i = 0; i < reply->count; i++)
            value = add_to_range(value, gr_hash64(reply->value[i].text, 0));
        return value == question->expected;
    case MEMBER:
    case LENGTH:
        break;
    }
    return reply->type == GR_REPLY_INTEGER && (uint64_t)reply->integer == question->expected;
}

static void note_difference(
    struct gr_comparison *comparison, const struct question *question, const struct gr_reply *reply)
{
    static const char *const what[] = {[EXPIRY] = "the TTL",
        [STRING] = "the value",
        [FIELD] = "the field",
        [MEMBER] = "the member",
        [SCORE] = "the member",
        [RANGE] = "the elements",
        [LENGTH] = "the number of elements"};
    struct key *key = question->key;
    enum subject subject = question->subject;
    bool is_extra = subject == EXPIRY && reply->integer == NO_KEY,
         is_type = reply->type == GR_REPLY_ERROR;
    bool has_expired =
        key->expires.ms != 0 && (is_extra || subject != EXPIRY) &&
        key->expires.ms <= gr_target_now(&comparison->source->importer->target).ms + SKEW_MS;
    if (has_expired) // questions-3
        return;
    key->is_settled = true;
    ++*(is_extra ? &comparison->extra : &comparison->different);
    gr_progress_clear();
    fprintf(comparison->list, "%s %s", is_extra ? "extra" : "different",
        gr_report_key(key->bucket, key->name));
    if (!is_extra)
        fprintf(comparison->list, ": %s", is_type ? "the type" : what[subject]);
    if (!is_type && subject >= FIELD && subject <= SCORE)
        fprintf(comparison->list, " '%s'",
            gr_text_shown(&comparison->questions->elements, question->element));
    fputc('\n', comparison->list);
}

void gr_compare_send(const struct gr_comparison *comparison)
{
    for (uint16_t i = 0; i < comparison->source->shard_count; i++)
        if (comparison->source->shard[i].reads.out.size > 0)
            (void)gr_pipe_flush(&comparison->source->shard[i].reads); // its first answer fails too
}

static int take_answers(struct gr_comparison *comparison)
{
    struct gr_questions *all = comparison->questions;
    gr_compare_send(comparison);
    for (const struct question *at = all->open; at < all->open + all->count; at++) {
        struct gr_pipe *pipe = &at->key->shard->reads;
        const struct gr_reply *reply = gr_pipe_reply(pipe);
        if (reply == NULL || (reply->type == GR_REPLY_ERROR &&
                                 strcmp(gramme_error_word(pipe->client), "WRONGTYPE") != 0))
            return gr_source_failed(pipe);
        if (!at->key->is_settled && !is_expected(comparison->source, at, reply))
            note_difference(comparison, at, reply);
    }
    all->count = 0;
    all->bytes = 0;
    all->has_old_keys = true;
    gr_arena_clear(&all->elements);
    gr_stream_poll(comparison->source);
    return GR_EXIT_OK;
}

// ---- questions ---------------------------------------------------------------------------------

// questions-2. `bytes`: of the expected answer.
static int ask(struct gr_comparison *comparison, struct question question, size_t bytes,
    const struct gr_bytes *word, size_t count)
{
    struct gr_questions *all = comparison->questions;
    gr_pipe_add(&all->key->shard->reads, word, count);
    all->bytes += bytes + all->key->name.size + question.element.size;
    question.key = all->key;
    question.element.size = GR_MIN(question.element.size, (size_t)NAME_BYTES_SHOWN);
    question.element = gr_arena_copy(&all->elements, question.element);
    all->open[all->count++] = question;
    return all->count == QUESTIONS_MAX || all->bytes >= GR_SOURCE_BYTES_MAX
               ? take_answers(comparison)
               : GR_EXIT_OK;
}

static int begin_key(struct gr_comparison *comparison, const struct gr_backup_entry *entry)
{
    struct gr_source *source = comparison->source;
    struct gr_questions *all = comparison->questions;
    int code = all->has_old_keys ? take_answers(comparison) : GR_EXIT_OK;
    if (code != GR_EXIT_OK)
        return code;
    if (all->has_old_keys)
        gr_arena_clear(&all->keys);
    all->has_old_keys = false;
    struct gr_shard *shard = gr_source_shard_of(source, entry->key);
    all->key = gr_arena_new(&all->keys, struct key);
    *all->key = (struct key){.shard = shard,
        .bucket = gr_arena_copy(&all->keys, entry->bucket),
        .name = gr_arena_copy(&all->keys, entry->key),
        .expires = entry->type == GR_TYPE_STRING ? entry->sibling[entry->count - 1].expires
                                                 : entry->expires};
    comparison->keys++;
    struct gr_bytes only = source->importer->filter.bucket;
    uint16_t database = gr_bucket_database(only.size > 0 ? only : entry->bucket),
             *selected = &all->selected[shard - source->shard];
    if (*selected == 0 && !gr_pipe_connect(&shard->reads))
        return gr_source_failed(&shard->reads);
    if (*selected != database + 1)
        code = ask(comparison, (struct question){.subject = DATABASE}, 0,
            GR_WORDS(GR_WORD("SELECT"), GR_NUMBER_WORD(database)));
    *selected = database + 1;
    struct question expiry = {
        .subject = EXPIRY, .expected = (uint64_t)gr_target_now(&source->importer->target).ms};
    return code != GR_EXIT_OK
               ? code
               : ask(comparison, expiry, 0,
                     GR_WORDS(
                         GR_WORD(source->has_expiry_times ? "PEXPIRETIME" : "PTTL"), entry->key));
}

// The range has one byte more than is expected.
static int ask_string(struct gr_comparison *comparison, const struct gr_backup_entry *entry)
{
    const struct gr_sibling *visible = &entry->sibling[entry->count - 1];
    struct gr_bytes value =
        gr_bytes(visible->value.data, gr_value_size(visible->value, visible->has_metadata));
    return ask(comparison, (struct question){.subject = STRING, .expected = gr_hash64(value, 0)},
        value.size,
        GR_WORDS(GR_WORD("GETRANGE"), entry->key, GR_WORD("0"), GR_NUMBER_WORD(value.size)));
}

static int ask_element(
    struct gr_comparison *comparison, enum gr_type type, const struct gr_item *item)
{
    struct gr_questions *all = comparison->questions;
    uint64_t hash = gr_hash64(item->value, 0);
    if (type == GR_TYPE_LIST) { // its parts are not in the order of the list
        struct list_item kept = {
            {item->rank, gr_arena_copy(&all->keys, item->name)}, hash, item->value.size};
        gr_write_bytes(&all->list, gr_bytes(&kept, sizeof kept));
        return GR_EXIT_OK;
    }
    struct question question = {.subject = MEMBER, .expected = 1, .element = item->name};
    if (type != GR_TYPE_SET) {
        question.subject = type == GR_TYPE_HASH ? FIELD : SCORE;
        question.expected = type == GR_TYPE_HASH ? hash : item->rank;
    }
    return ask(comparison, question, item->value.size,
        GR_WORDS(GR_WORD(gr_type_commands[type].get), all->key->name, item->name));
}

static int by_position(const void *a, const void *b)
{
    return gr_position_compare(
        &((const struct list_item *)a)->position, &((const struct list_item *)b)->position);
}

static int ask_list(struct gr_comparison *comparison)
{
    struct gr_questions *all = comparison->questions;
    struct list_item *item = (void *)all->list.data;
    size_t count = all->list.size / sizeof *item;
    int code = GR_EXIT_OK;
    qsort(item, count, sizeof *item, by_position);
    for (size_t first = 0, end = 0; first < count && code == GR_EXIT_OK; first = end) {
        struct question question = {.subject = RANGE};
        size_t bytes = 0;
        for (; end < GR_MIN(count, first + RANGE_ITEMS) && bytes < GR_SOURCE_BYTES_MAX; end++) {
            question.expected = add_to_range(question.expected, item[end].hash);
            bytes += item[end].bytes + sizeof *item;
        }
        code = ask(comparison, question, bytes,
            GR_WORDS(
                GR_WORD("LRANGE"), all->key->name, GR_NUMBER_WORD(first), GR_NUMBER_WORD(end - 1)));
    }
    gr_writer_clear(&all->list);
    return code;
}

int gr_compare_add(struct gr_comparison *comparison, const struct gr_backup_entry *entry)
{
    struct gr_questions *all = comparison->questions;
    if (all == NULL) {
        size_t size = sizeof *all + comparison->source->shard_count * sizeof *all->selected;
        all = comparison->questions = memset(gr_hook_memory(NULL, size), 0, size);
        gr_writer_init(&all->list, SIZE_MAX / 2);
    }
    int code = entry->continues ? GR_EXIT_OK : begin_key(comparison, entry);
    if (code != GR_EXIT_OK || entry->type == GR_TYPE_STRING)
        return code != GR_EXIT_OK ? code : ask_string(comparison, entry);
    gr_assert(all->key != NULL);
    all->key->length += entry->count;
    for (uint32_t i = 0; i < entry->count && code == GR_EXIT_OK; i++)
        code = ask_element(comparison, entry->type, &entry->item[i]);
    if (code != GR_EXIT_OK || entry->has_more)
        return code;
    code = ask(comparison, (struct question){.subject = LENGTH, .expected = all->key->length}, 0,
        GR_WORDS(GR_WORD(gr_type_commands[entry->type].length), entry->key)); // questions-1
    return code != GR_EXIT_OK || all->list.size == 0 ? code : ask_list(comparison);
}

int gr_compare_end(struct gr_comparison *comparison, int code)
{
    struct gr_questions *all = comparison->questions;
    if (all == NULL)
        return code;
    code = code != GR_EXIT_OK ? code : take_answers(comparison);
    gr_arena_deinit(&all->keys);
    gr_arena_deinit(&all->elements);
    gr_writer_deinit(&all->list);
    comparison->questions = gr_hook_memory(all, 0);
    return code;
}
