// Replays a trace of the model's clock events against core/members/time.c. replay_time.py generates the
// trace.
//
//     replay_time [CANARY] <trace
//
// Exits with status 1 at the first time that differs from the model's.
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/members/time.h"
#include "test/hooks.h"

enum { NODES_MAX = 8, WORDS_MAX = 7 };

static struct gr_time node[NODES_MAX];
static enum gr_canary canary = GR_CANARY_NONE;
static uint64_t runs, times;

static struct gr_instant instant(int64_t ms)
{
    return (struct gr_instant){ms * 1000000};
}

static void begin(uint64_t number, int64_t clock)
{
    gr_time_deinit(&node[number]);
    gr_time_init(&node[number], instant(0), (struct gr_wall){clock}, canary);
    node[number].machine = number;
}

static void hear(struct gr_time *time, const int64_t *word)
{
    struct gr_time_told told = {
        .machine = (uint64_t)word[1],
        .clock = {word[2]},
        .time = {word[3]},
        .ran_ms = word[0] + (word[4] != 0 ? 1 : -1),
    };
    gr_time_hear(time, &told, instant(word[0]), instant(word[0]));
}

// False: it is not the model's.
static bool look(struct gr_time *time, const int64_t *word)
{
    gr_time_look(time, instant(word[0]), (struct gr_wall){word[1]});
    int64_t is = gr_time_at(time, instant(word[0])).ms;
    times++;
    if (is != word[2])
        printf("%" PRId64 " ms where the model says %" PRId64 ", in run %" PRIu64 "\n", is, word[2],
            runs);
    return is == word[2];
}

static bool replay(const char *line)
{
    char name[8];
    uint64_t number;
    int64_t word[5] = {0};
    int words =
        sscanf(line, "%7s %" SCNu64 " %" SCNd64 " %" SCNd64 " %" SCNd64 " %" SCNd64 " %" SCNd64,
            name, &number, &word[0], &word[1], &word[2], &word[3], &word[4]);
    if (words == 2 && strcmp(name, "run") == 0) {
        runs++;
        return true;
    }
    gr_assert(words > 2 && number > 0 && number < NODES_MAX);
    if (strcmp(name, "begin") == 0)
        begin(number, word[0]);
    else if (strcmp(name, "hear") == 0)
        hear(&node[number], word);
    else
        return look(&node[number], word);
    return true;
}

int main(int argc, char **argv)
{
    char line[256];
    for (int c = 0; argc > 1 && c < GR_CANARY_COUNT; c++)
        if (strcmp(argv[1], gr_canary_name((enum gr_canary)c)) == 0)
            canary = (enum gr_canary)c;
    bool same = true;
    while (same && fgets(line, sizeof line, stdin) != NULL)
        same = replay(line);
    for (int n = 0; n < NODES_MAX; n++)
        gr_time_deinit(&node[n]);
    if (same)
        printf("%" PRIu64 " runs, %" PRIu64 " times: the same\n", runs, times);
    return same ? 0 : 1;
}
