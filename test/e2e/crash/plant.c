// Preloaded into a node, this crashes it in its first call of getrandom. PLANTED_CRASH selects how.
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

// NOLINTNEXTLINE(misc-no-recursion)
static int recurse(const volatile char *outer)
{
    volatile char frame[1024] = {*outer};
    return *outer == 0 ? 0 : recurse(frame) + 1;
}

ssize_t getrandom(void *buffer, size_t length, unsigned flags)
{
    static int *volatile unmapped;
    static int (*volatile callback)(void);
    const char *kind = getenv("PLANTED_CRASH");
    (void)buffer;
    (void)length;
    (void)flags;
    if (kind != NULL && strcmp(kind, "pointer") == 0)
        return unmapped[2]; // NOLINT(clang-analyzer-core.NullDereference)
    if (kind != NULL && strcmp(kind, "call") == 0)
        return callback(); // NOLINT(clang-analyzer-core.CallAndMessage)
    if (kind != NULL && strcmp(kind, "stack") == 0)
        return recurse(kind);
    return -1; // The node asserts that the call succeeds.
}
