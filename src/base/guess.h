// Spelling suggestions ("did you mean") for unknown names.
#ifndef GR_BASE_GUESS_H
#define GR_BASE_GUESS_H

#include <stdint.h>

enum { GR_GUESS_BYTES_MAX = 32 }; // longer words are like no other

struct gr_guess {
    const char *word;  // what was typed; borrowed
    const char *name;  // the name that is most like it, the first of equals; NULL: none is
    uint32_t mistakes; // letters in it that are wrong, missing, too many, or two that are swapped
};

struct gr_guess gr_guess(const char *word);
// One more name that there is; borrowed.
void gr_guess_name(struct gr_guess *guess, const char *name);

#endif
