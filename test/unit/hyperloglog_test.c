// Tests HyperLogLogs through a network partition. With R = W = 1, both sides accept additions.
#include <stdio.h>
#include <string.h>

#include "test/trio.h"

// hll-2.
static void merges_concurrent_additions(void)
{
    trio_expect(A, "PFADD visitors ann", "1");
    trio_mend();
    trio_cut(C);
    trio_expect(A, "PFADD visitors bob cy", "1");
    trio_expect(C, "PFADD visitors cy dee eve", "1");
    trio_mend();
    trio_check(trio_stored(A, "visitors").count == 2, "both versions are stored");
    trio_everywhere("PFCOUNT visitors", "5");
    trio_expect(B, "PFADD visitors bob eve", "0");
    trio_expect(B, "PFMERGE copy visitors", "OK");
    trio_expect(B, "PFADD visitors fay", "1");
    trio_mend();
    trio_check(trio_stored(A, "visitors").count == 1, "the next addition stores the merge");
    trio_everywhere("PFCOUNT visitors", "6");
    trio_everywhere("PFCOUNT copy", "5");
}

// hll-1.
static void becomes_dense(void)
{
    trio_expect(A, "PFADD visitors", "1");
    trio_expect(A, "STRLEN visitors", "18");
    for (int i = 0; i < 3000; i += 4)
        (void)trio_ask(A, "PFADD visitors %d %d %d %d", i, i + 1, i + 2, i + 3);
    trio_expect(A, "STRLEN visitors", "12304");
    const char *count = trio_ask(A, "PFCOUNT visitors");
    trio_check(strlen(count) == 4 && strcmp(count, "2900") > 0 && strcmp(count, "3100") < 0, count);
    trio_expect(A, "PFMERGE copy visitors", "OK");
    trio_expect(A, "PFCOUNT copy", count);
}

static void refuses_other_strings(void)
{
    trio_expect(A, "SET text HYLL", "OK");
    trio_expect(A, "PFADD text a", "-WRONGTYPE");
    trio_expect(A, "PFADD long", "1");
    trio_expect(A, "APPEND long 0", "19");
    trio_expect(A, "PFADD long a", "-INVALIDOBJ");
    trio_expect(A, "PFADD cut", "1");
    trio_expect(A, "APPEND cut A", "19");
    trio_expect(A, "PFCOUNT cut", "-INVALIDOBJ");
}

// hll-2. The later write is visible.
static void merges_no_other_string(void)
{
    trio_cut(C);
    trio_expect(A, "SET text v", "OK");
    trio_expect(A, "PFADD corrupt", "1");
    trio_expect(A, "APPEND corrupt 0", "19");
    trio_pass(10);
    trio_expect(C, "PFADD text a b", "1");
    trio_expect(C, "PFADD corrupt a b", "1");
    trio_mend();
    trio_everywhere("PFCOUNT text", "2");
    trio_everywhere("PFCOUNT corrupt", "2");
}

int main(void)
{
    static const struct trio_story story[] = {
        {"concurrent additions are merged", merges_concurrent_additions, 1, {}},
        {"a HyperLogLog becomes dense", becomes_dense, 2, {}},
        {"other strings are refused", refuses_other_strings, 2, {}},
        {"other strings are not merged", merges_no_other_string, 1, {}},
    };
    return trio_tell(story, GR_COUNT(story));
}
