// Tests store/status.h: the classification of error texts as Debian's librocksdb produces them.
#include "store/status.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/base.h"
#include "test/hooks.h"

#define NO_SPACE                                                                                   \
    "IO error: No space left on device: While appending to file: /d/9.sst: No space left"

// Where a text ends with the words for an errno, that is named apart.
static const struct {
    const char *status;
    int number;
    enum gr_err err;
} texts[] = {
    {NO_SPACE, 0, GR_ERR_NO_SPACE},
    {"IO error: Space limit reached: Max allowed space was reached", 0, GR_ERR_NO_SPACE},
    {"IO error: While appending to file: /d/000004.log: ", EDQUOT, GR_ERR_NO_SPACE},
    {"IO error: While fdatasync: /d/000004.log: ", EIO, GR_ERR_IO},
    {"IO error: While appending to file: /d/000004.log: ", EIO, GR_ERR_IO},
    {"IO error: While pread offset 4096 len 16389: /d/000009.sst: ", EIO, GR_ERR_CORRUPT},
    {"IO error: While reading file sequentially: /d/000004.log: ", EIO, GR_ERR_CORRUPT},
    {"IO error: While open a file for random read: /d/000009.sst: ", EIO, GR_ERR_CORRUPT},
    {"IO error: While open a file for random read: /d/000009.sst: ", EMFILE, GR_ERR_IO},
    {"IO error: While open a file for random read: /d/000009.sst: ", EACCES, GR_ERR_IO},
    {"IO error: No such file or directory: While open a file for random read: /d/000009.sst: ",
        ENOENT, GR_ERR_CORRUPT},
    {"IO error: No such file or directory: while stat a file for size: /d/000009.sst: ", ENOENT,
        GR_ERR_CORRUPT},
    {"IO error: No such file or directory: While mkdir: /no/where.tmp: ", ENOENT, GR_ERR_IO},
    {"IO error: No such file or directory: While open a file for appending: /d/000004.log: ",
        ENOENT, GR_ERR_IO},
    {"IO error: lock hold by current process, acquire time 1 acquiring thread 2: /d/LOCK: ", ENOLCK,
        GR_ERR_LOCKED},
    {"IO error: While lock file: /d/LOCK: ", EAGAIN, GR_ERR_LOCKED},
    {"IO error: While lock file: /d/LOCK: ", EACCES, GR_ERR_LOCKED},
    {"IO error: While lock file: /d/LOCK: ", ENOLCK, GR_ERR_IO},
    {"IO error: Stale file handle", 0, GR_ERR_IO},
    {"Corruption: block checksum mismatch: stored = 1, computed = 2", 0, GR_ERR_CORRUPT},
    {"Resource busy: ", 0, GR_ERR_BUSY},
    {"Operation failed. Try again.: ", 0, GR_ERR_BUSY},
    {"Invalid argument: Directory exists: /d", 0, GR_ERR_INVALID},
    {"Not implemented: ", 0, GR_ERR_FORMAT},
    {"Shutdown in progress: stalled writes", 0, GR_ERR_IO},
    {"Operation aborted: ", 0, GR_ERR_IO},
    {"", 0, GR_ERR_IO},
    // A write that waits, and one that would wait for ever.
    {"Result incomplete", 0, GR_ERR_STALLED},
    {"Result incomplete: ", 0, GR_ERR_STALLED},
    {"Result incomplete: Write stall", 0, GR_ERR_STALLED},
    {"Result incomplete: Operation failed. Try again.: ", 0, GR_ERR_STALLED},
    {"Result incomplete: " NO_SPACE, 0, GR_ERR_NO_SPACE},
    {"Result incomplete: Corruption: block checksum mismatch", 0, GR_ERR_CORRUPT},
    {"Result incomplete: IO error: While pread offset 0 len 53: /d/000009.sst: ", EIO,
        GR_ERR_CORRUPT},
};

static void test_texts(void **state)
{
    (void)state;
    for (size_t i = 0; i < GR_COUNT(texts); i++) {
        char status[512];
        const char *end = texts[i].number != 0 ? strerror(texts[i].number) : "";
        snprintf(status, sizeof(status), "%s%s", texts[i].status, end);
        enum gr_err err = gr_status_class(status, GR_ERR_STALLED);
        if (err != texts[i].err)
            fail_msg(
                "%s: %s, not %s", status, gr_err_info(err)->name, gr_err_info(texts[i].err)->name);
    }
    assert_int_equal(
        gr_status_class("Result incomplete: ", GR_ERR_WOULD_BLOCK), GR_ERR_WOULD_BLOCK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_texts)};
    return cmocka_run_group_tests_name("status", tests, NULL, NULL);
}
