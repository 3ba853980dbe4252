// Reads and applies the list of seeds that are known to fail (known_failures.txt).
//
//   known-1  A listed seed that fails as listed is reported as known, and does not fail its batch.
//   known-2  A listed seed that passes, or fails in another way, fails its batch. The list therefore
//       cannot outlive a fix or hide a new failure.
//   known-3  Each entry has a cause: its paragraph begins with a comment.
#include "sim/known.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *find_story(const struct sim_known *known, uint64_t seed)
{
    for (uint64_t i = 0; known != NULL && i < known->count; i++)
        if (known->seed[i] == seed)
            return known->story[i];
    return NULL;
}

// Returns what is wrong with the line, or NULL.
static const char *add_entry(struct sim_known *known, const char *line, bool has_cause)
{
    char *end;
    uint64_t seed = strtoull(line, &end, 10);
    const char *story = end + strspn(end, " ");
    if (!isdigit((unsigned char)line[0]) || story == end || *story == 0)
        return "expected a seed and its failure";
    if (!has_cause) // known-3
        return "the paragraph does not begin with a comment that states the cause";
    if (find_story(known, seed) != NULL)
        return "the seed is listed twice";
    if (known->count == SIM_KNOWN_MAX)
        return "too many seeds are listed";
    known->seed[known->count] = seed;
    (void)snprintf(known->story[known->count++], sizeof known->story[0], "%s", story);
    return NULL;
}

bool sim_known_read(const char *path, struct sim_known *ret)
{
    FILE *file = fopen(path, "r");
    if (file == NULL) {
        (void)fprintf(stderr, "gramme-sim: cannot read the known failures in %s\n", path);
        return false;
    }
    char line[sizeof ret->story[0] + 32];
    const char *wrong = NULL;
    bool has_cause = false;
    int number = 0;
    ret->count = 0;
    while (wrong == NULL && fgets(line, sizeof line, file) != NULL) {
        number++;
        line[strcspn(line, "\n")] = 0;
        if (line[0] == 0 || line[0] == '#')
            has_cause = line[0] == '#';
        else
            wrong = add_entry(ret, line, has_cause);
    }
    (void)fclose(file);
    if (wrong != NULL)
        (void)fprintf(stderr, "gramme-sim: %s:%d: %s\n", path, number, wrong);
    return wrong == NULL;
}

bool sim_known_judge(const struct sim_known *known, uint64_t seed, struct sim_report *report)
{
    const char *listed = find_story(known, seed);
    if (listed == NULL)
        return false;
    if (report->failed && strcmp(report->story, listed) == 0) { // known-1
        report->failed = false;
        return true;
    }
    char story[sizeof report->story]; // known-2
    (void)snprintf(story, sizeof story, "is listed as a known failure, but %s%.400s",
        report->failed ? "fails in another way: " : "passes; remove it from the list",
        report->failed ? report->story : "");
    memcpy(report->story, story, sizeof story);
    report->failed = true;
    return false;
}
