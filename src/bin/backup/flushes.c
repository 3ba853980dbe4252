// Decides whether a flush has run during a walk, from the members' digests of their flush watermarks.
#include "api/text.h"
#include "base/hash.h"
#include "bin/backup/transfer.h"

// Its data is NULL if the member does not answer.
static struct gr_bytes ask_digest(const struct gr_target *target, const struct gr_filter *filter,
    const struct gr_status_member *member, char digits[GR_DECIMAL_BYTES])
{
    struct gramme *client = gr_ask_open_at(target->options, member->address);
    const struct gramme_reply *info = NULL;
    struct gr_bytes digest = {0};
    enum gramme_outcome outcome =
        gr_ask(client, &info, "GR.DUMP", "INFO", (const char *)filter->bucket.data, NULL);
    if (outcome == GRAMME_OK && strcmp(gr_ask_text(info, "cluster"), target->id) == 0)
        digest = gr_bytes(digits, gr_decimal(gr_ask_number(info, "flushes"), digits));
    gramme_close(client);
    return digest;
}

uint64_t gr_flushes_note(
    const struct gr_target *target, const struct gr_filter *filter, struct gr_writer *notes)
{
    uint64_t first = 0;
    for (int i = 0; i < target->member_count; i++) {
        char digits[GR_DECIMAL_BYTES];
        struct gr_bytes digest = ask_digest(target, filter, &target->member[i], digits);
        if (digest.data == NULL)
            continue;
        gr_archive_note_write(
            notes, GR_WORDS(GR_WORD("flushes"), GR_WORD(target->member[i].name), digest));
        first = first != 0 ? first : gr_hash64(digest, 0);
    }
    return first;
}

const char *gr_flushes_check(
    const struct gr_target *target, const struct gr_filter *filter, struct gr_bytes notes)
{
    struct gr_reader in = gr_reader_of(notes);
    struct gr_arena arena = {0};
    bool has_answer = false, has_flush = false;
    for (struct gr_archive_note note; !has_flush && gr_archive_note_read(&in, &arena, &note);) {
        if (note.count != 3 || !gr_text_is(note.word[0], "flushes"))
            continue;
        for (int i = 0; i < target->member_count; i++) {
            if (!gr_bytes_equal(note.word[1], GR_WORD(target->member[i].name)))
                continue;
            char digits[GR_DECIMAL_BYTES];
            struct gr_bytes digest = ask_digest(target, filter, &target->member[i], digits);
            has_answer |= digest.data != NULL;
            has_flush |= digest.data != NULL && !gr_bytes_equal(digest, note.word[2]);
        }
    }
    gr_arena_deinit(&arena);
    return has_flush    ? "FLUSHALL, FLUSHDB or a bucket drop ran meanwhile"
           : has_answer ? NULL
                        : "no member could say whether a flush ran";
}
