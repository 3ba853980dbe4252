// Replays a trace of a model's merges against core/data/record.c. replay_ends.py and replay_horizon.py
// generate the traces.
//
//     replay_merges <trace
//
// Exits with status 1 at the first record that differs from the model's.
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/data/record.h"
#include "test/hooks.h"
#include "test/script/words.h"

enum { LINE_BYTES_MAX = 1 << 16 };

// A record as golden scripts write it.
static void show(struct text *text, const struct gr_record *record)
{
    text->size = 0;
    text_record(text, record);
}

// "merge [siblings] {context} [siblings] {context} [siblings] {context}": of the first two the
// model makes the third. False: it is not what comes out here.
static bool replay(struct gr_arena *arena, const char *line, uint64_t number)
{
    static struct text is, other, want;
    struct words words = {.arena = arena};
    struct line cut;
    words_split(&words, line, &cut);
    struct gr_record a = words_record(&words, &cut, 1), b = words_record(&words, &cut, 3);
    struct gr_record third = words_record(&words, &cut, 5);
    struct gr_record merged = gr_record_merge(arena, &a, &b),
                     turned = gr_record_merge(arena, &b, &a);
    show(&is, &merged);
    show(&other, &turned);
    show(&want, &third);
    bool same = words.wrong == NULL && strcmp(is.data, want.data) == 0 &&
                strcmp(other.data, want.data) == 0;
    if (!same)
        printf("line %" PRIu64 ": %s, and turned round %s, where the model says %s%s\n", number,
            is.data, other.data, want.data, words.wrong == NULL ? "" : " (a word is wrong)");
    return same;
}

int main(void)
{
    static char line[LINE_BYTES_MAX];
    struct gr_arena arena = {0};
    uint64_t merges = 0;
    bool same = true;
    while (same && fgets(line, sizeof line, stdin) != NULL) {
        line[strcspn(line, "\n")] = 0;
        same = replay(&arena, line, ++merges);
        gr_arena_clear(&arena);
    }
    gr_arena_deinit(&arena);
    if (same)
        printf("%" PRIu64 " merges: the same\n", merges);
    return same ? 0 : 1;
}
