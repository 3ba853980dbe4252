// Glob patterns, as redis.io/docs describes them for KEYS.
//
//   glob-1  A match takes at most pattern x text steps. Of two stars, only the later one is retried.
//
// Owns nothing.
#include "base/glob.h"

static uint8_t folded(uint8_t byte, bool any_case)
{
    return any_case && byte >= 'A' && byte <= 'Z' ? (uint8_t)(byte + ('a' - 'A')) : byte;
}

// Matches one byte against the class that begins at pattern[*at] == '[', and moves *at behind it.
static bool match_class(struct gr_bytes pattern, size_t *at, uint8_t byte, bool any_case)
{
    size_t i = *at + 1;
    bool inverted = i < pattern.size && pattern.data[i] == '^';
    i += inverted;
    bool found = false;
    byte = folded(byte, any_case);
    while (i < pattern.size && pattern.data[i] != ']') {
        if (pattern.data[i] == '\\' && i + 1 < pattern.size)
            i++;
        uint8_t first = folded(pattern.data[i], any_case), last = first;
        if (i + 2 < pattern.size && pattern.data[i + 1] == '-') {
            last = folded(pattern.data[i + 2], any_case);
            i += 2;
        }
        if (byte >= GR_MIN(first, last) && byte <= GR_MAX(first, last))
            found = true;
        i++;
    }
    *at = GR_MIN(i + 1, pattern.size);
    return found != inverted;
}

// Matches one byte against the element at pattern[*at], which is not a star; moves *at behind it.
static bool match_one(struct gr_bytes pattern, size_t *at, uint8_t byte, bool any_case)
{
    uint8_t element = pattern.data[*at];
    if (element == '[')
        return match_class(pattern, at, byte, any_case);
    if (element == '\\' && *at + 1 < pattern.size)
        element = pattern.data[++*at];
    else if (element == '?')
        element = byte;
    ++*at;
    return folded(element, any_case) == folded(byte, any_case);
}

bool gr_glob(struct gr_bytes pattern, struct gr_bytes text, bool any_case)
{
    size_t p = 0, t = 0;
    size_t star = SIZE_MAX, star_text = 0; // the last star, and where its text ends so far
    while (t < text.size) {
        if (p < pattern.size && pattern.data[p] == '*') {
            star = p++;
            star_text = t;
            continue;
        }
        if (p < pattern.size && match_one(pattern, &p, text.data[t], any_case)) {
            t++;
            continue;
        }
        if (star == SIZE_MAX)
            return false;
        p = star + 1;
        t = ++star_text;
    }
    while (p < pattern.size && pattern.data[p] == '*')
        p++;
    return p == pattern.size;
}
