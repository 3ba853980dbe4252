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
    trio_expect(A, "SET text HYLL", "OK");
    trio_expect(A, "PFADD text a", "-WRONGTYPE");
}

int main(void)
{
    static const struct trio_story story[] = {
        {"concurrent additions are merged", merges_concurrent_additions, 1, {}},
        {"a HyperLogLog becomes dense", becomes_dense, 2, {}},
    };
    return trio_tell(story, GR_COUNT(story));
}
