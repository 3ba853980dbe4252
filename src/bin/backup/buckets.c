// Restores the properties of buckets, and the patterns of their strict keys.
//
//   buckets-1  Without --replace, a bucket gets its properties only if it has none.
//   buckets-2  A quorum above the cluster's N is refused alone. The bucket gets its other properties.
//   buckets-3  Patterns are added after the keys, because ordinary writes are faster and can be larger. With --match they
//       are only named, because they would affect other keys.
//   buckets-4  A dry run makes the same decisions, and sends no change.
#include "api/text.h"
#include "bin/backup/transfer.h"
#include "bin/output.h"

static bool is_selected(
    const struct gr_bucket_restore *restore, const struct gr_archive_note *note, const char *kind)
{
    struct gr_bytes only = restore->filter->bucket;
    return note->count > 2 && gr_text_is(note->word[0], kind) &&
           (only.size == 0 || gr_bytes_equal(only, note->word[1]));
}

static struct gr_reader notes_of(const struct gr_bucket_restore *restore)
{
    return gr_reader_of(gr_writer_bytes(&restore->archive->notes));
}

bool gr_bucket_restore_has_any(struct gr_bucket_restore *restore)
{
    struct gr_reader in = notes_of(restore);
    for (struct gr_archive_note note; gr_archive_note_read(&in, &restore->arena, &note);)
        if (is_selected(restore, &note, "properties") || is_selected(restore, &note, "strict"))
            return true;
    return false;
}

// The command lacks a value, so it changes nothing.
static int check_permission(struct gr_bucket_restore *restore, struct gr_bytes bucket)
{
    return gr_target_permits(
        restore->target, GR_WORDS(GR_WORD("GR.BUCKET"), GR_WORD("SET"), bucket, GR_WORD("")));
}

// ---- properties --------------------------------------------------------------------------------

// The name and the properties of a bucket, or NULL if it has none. `info` is the reply to GR.DUMP INFO.
static const struct gr_reply *find_bucket(const struct gr_reply *info, struct gr_bytes name)
{
    const struct gr_reply *list = gr_reply_field(info, "buckets");
    for (uint32_t i = 0; list != NULL && i < list->count; i++)
        if (list->value[i].count > 0 && gr_bytes_equal(list->value[i].value[0].text, name))
            return &list->value[i];
    return NULL;
}

// buckets-2. Appends the properties that fit to `word`, and returns the new count.
static size_t add_fitting(struct gr_bucket_restore *restore, const struct gr_archive_note *note,
    uint8_t n, struct gr_bytes *word, size_t count)
{
    for (uint32_t i = 2; i + 1 < note->count; i += 2) {
        int64_t quorum = 0;
        if (gr_text_is(note->word[i], "ttl") || !gr_decimal_read(note->word[i + 1], &quorum) ||
            quorum <= n) {
            word[count++] = note->word[i];
            word[count++] = note->word[i + 1];
            continue;
        }
        restore->refused++;
        gr_report(0,
            "refused the property %s = %s of bucket '%s': the replication factor is only %u; "
            "choose a value with `gramme bucket set`",
            gr_text_shown(&restore->arena, note->word[i]),
            gr_text_shown(&restore->arena, note->word[i + 1]),
            gr_text_shown(&restore->arena, word[2]), n);
    }
    return count;
}

// buckets-1. The note's words are the name of a bucket and its properties.
static int apply_properties(struct gr_bucket_restore *restore, const struct gr_archive_note *note)
{
    struct gr_target *target = restore->target;
    struct gr_bytes name = gr_filter_target(restore->filter, note->word[1]);
    const char *shown = gr_text_shown(&restore->arena, name);
    const struct gr_reply *reply = NULL;
    int code = gr_target_call(target, GR_WORDS(GR_WORD("GR.DUMP"), GR_WORD("INFO")), &reply);
    const struct gr_reply *now = code == GR_EXIT_OK ? find_bucket(reply, name) : NULL;
    bool exists = now != NULL, is_same = exists && now->count + 1 == note->count;
    for (uint32_t i = 1; is_same && i < now->count; i++)
        is_same = gr_bytes_equal(now->value[i].text, note->word[i + 1]);
    if (code != GR_EXIT_OK || is_same)
        return code;
    if (exists && !target->options->replace)
        return gr_report(0,
            "kept the properties of bucket '%s', which differ from the backup; --replace applies those",
            shown);
    code = check_permission(restore, name);
    if (code == GR_EXIT_OK)
        code = gr_target_call(target, GR_WORDS(GR_WORD("GR.BUCKET"), GR_WORD("GET"), name), &reply);
    if (code != GR_EXIT_OK)
        return code;
    struct gr_bytes *word = gr_arena_array(&restore->arena, struct gr_bytes, note->count + 1);
    word[0] = GR_WORD("GR.BUCKET");
    word[1] = GR_WORD("SET");
    word[2] = name;
    size_t count = add_fitting(restore, note, (uint8_t)gr_reply_number(reply, "n_val"), word, 3);
    if (target->options->dry_run) // buckets-4
        return GR_EXIT_OK;
    if (exists)
        code =
            gr_target_call(target, GR_WORDS(GR_WORD("GR.BUCKET"), GR_WORD("RESET"), name), &reply);
    if (code == GR_EXIT_OK && count > 3 &&
        gr_target_call(target, word, count, &reply) != GR_EXIT_OK) {
        restore->refused++;
        gr_report(0, "refused the properties of bucket '%s'", shown);
    }
    return code;
}

int gr_bucket_restore_properties(struct gr_bucket_restore *restore)
{
    struct gr_reader in = notes_of(restore);
    struct gr_archive_note note;
    int code = GR_EXIT_OK;
    while (code == GR_EXIT_OK && gr_archive_note_read(&in, &restore->arena, &note))
        if (is_selected(restore, &note, "properties"))
            code = apply_properties(restore, &note);
    return code;
}

// ---- patterns ----------------------------------------------------------------------------------

// buckets-4. A pattern needs every member.
static bool could_set_patterns(struct gr_bucket_restore *restore, struct gr_bytes bucket)
{
    const struct gr_target *target = restore->target;
    for (int i = 0; i < target->member_count; i++)
        if (!target->member[i].up)
            return gr_report(
                0, "strict patterns need every member, and %s is down", target->member[i].name);
    return check_permission(restore, bucket) == GR_EXIT_OK;
}

// One command sets all patterns of the bucket, because each command waits for every member.
static void apply_patterns_of(struct gr_bucket_restore *restore, struct gr_bytes bucket)
{
    struct gr_reader in = notes_of(restore);
    struct gr_bytes word[3 + 2 * GR_PATTERNS_MAX] = {
        GR_WORD("GR.BUCKET"), GR_WORD("SET"), gr_filter_target(restore->filter, bucket)};
    size_t count = 3;
    struct gr_archive_note note;
    while (count < GR_COUNT(word) && gr_archive_note_read(&in, &restore->arena, &note)) {
        if (is_selected(restore, &note, "strict") && gr_bytes_equal(note.word[1], bucket)) {
            word[count++] = note.word[0];
            word[count++] = note.word[2];
        }
    }
    const struct gr_reply *reply = NULL;
    bool is_dry = restore->target->options->dry_run;
    bool is_set = is_dry ? could_set_patterns(restore, word[2])
                         : gr_target_call(restore->target, word, count, &reply) == GR_EXIT_OK;
    for (size_t i = 4; i < count && is_set; i += 2)
        gr_report(0, "the keys '%s' of bucket '%s' %s strict, as in the backup",
            gr_text_shown(&restore->arena, word[i]), gr_text_shown(&restore->arena, word[2]),
            is_dry ? "would be" : "are");
    if (is_set)
        return;
    restore->refused++;
    gr_report(0, "refused the strict patterns of bucket '%s'; restore again to set them",
        gr_text_shown(&restore->arena, word[2]));
}

// buckets-3.
void gr_bucket_restore_patterns(struct gr_bucket_restore *restore)
{
    struct gr_reader in = notes_of(restore);
    struct gr_bytes done[GR_PATTERNS_MAX];
    size_t count = 0;
    for (struct gr_archive_note note; gr_archive_note_read(&in, &restore->arena, &note);) {
        bool is_new = is_selected(restore, &note, "strict");
        if (is_new && restore->filter->match != NULL) {
            gr_report(0, "the backup also has patterns of strict keys, which --match leaves out");
            return;
        }
        for (size_t i = 0; i < count && is_new; i++)
            is_new = !gr_bytes_equal(done[i], note.word[1]);
        if (is_new)
            apply_patterns_of(restore, note.word[1]);
        if (is_new && count < GR_COUNT(done))
            done[count++] = note.word[1];
    }
}
