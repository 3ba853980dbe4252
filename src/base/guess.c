// Spelling suggestions: finds the known name with the smallest edit distance to a mistyped word.
//
// Source: Damerau (1964), Levenshtein (1966). This is the restricted distance: a transposed pair of
// characters is not edited again.
//
//   guess-1  A name is suggested only if the distance is at most two, and less than half the length
//       of the longer string.
#include "base/guess.h"

#include <string.h>

#include "base/base.h"

enum { MISTAKES_MAX = 2 };

struct gr_guess gr_guess(const char *word)
{
    return (struct gr_guess){.word = word, .mistakes = MISTAKES_MAX + 1};
}

static uint32_t count_mistakes(const char *word, size_t word_size, const char *name, size_t size)
{
    // Of the first i letters of the word and the first k of the name, for the last three i.
    uint32_t row[3][GR_GUESS_BYTES_MAX + 1];
    for (size_t i = 0; i <= word_size; i++) {
        uint32_t *now = row[i % 3], *last = row[(i + 2) % 3], *before = row[(i + 1) % 3];
        now[0] = (uint32_t)i;
        for (size_t k = 1; k <= size; k++) {
            now[k] = now[k - 1] + 1;
            if (i == 0)
                continue;
            now[k] = GR_MIN(now[k], last[k] + 1);
            now[k] = GR_MIN(now[k], last[k - 1] + (word[i - 1] != name[k - 1]));
            if (i > 1 && k > 1 && word[i - 1] == name[k - 2] && word[i - 2] == name[k - 1])
                now[k] = GR_MIN(now[k], before[k - 2] + 1);
        }
    }
    return row[word_size % 3][size];
}

void gr_guess_name(struct gr_guess *guess, const char *name)
{
    size_t word_size = strlen(guess->word), size = strlen(name);
    if (word_size > GR_GUESS_BYTES_MAX || size > GR_GUESS_BYTES_MAX)
        return;
    uint32_t mistakes = count_mistakes(guess->word, word_size, name, size);
    if (mistakes < guess->mistakes && 2 * mistakes < GR_MAX(word_size, size)) {
        guess->mistakes = mistakes;
        guess->name = name;
    }
}
