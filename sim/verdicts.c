// Adds up and prints what the oracles checked and excused.
#include "sim/verdicts.h"

#include <stdio.h>

static const struct {
    uint64_t percent_min;
    const char *text;
} subjects[SIM_SUBJECT_COUNT] = {
#define X(symbol, percent_min, text) {percent_min, text},
    SIM_SUBJECTS(X)
#undef X
};

static const char *const verdict_texts[SIM_VERDICT_COUNT] = {
#define X(symbol, text) text,
    SIM_VERDICTS(X)
#undef X
};

void sim_verdicts_add(struct sim_verdicts *total, const struct sim_verdicts *more)
{
    for (int subject = 0; subject < SIM_SUBJECT_COUNT; subject++)
        for (int verdict = 0; verdict < SIM_VERDICT_COUNT; verdict++)
            total->count[subject][verdict] += more->count[subject][verdict];
}

static uint64_t sum_before(const uint64_t *count, int end)
{
    uint64_t sum = 0;
    for (int verdict = 0; verdict < end; verdict++)
        sum += count[verdict];
    return sum;
}

static double percent_checked(const uint64_t *count)
{
    uint64_t all = sum_before(count, SIM_VERDICT_COUNT);
    return all == 0 ? 0 : 100 * (double)sum_before(count, SIM_FIRST_EXCUSE) / (double)all;
}

void sim_verdicts_print(const struct sim_verdicts *verdicts)
{
    for (int subject = 0; subject < SIM_SUBJECT_COUNT; subject++) {
        const uint64_t *count = verdicts->count[subject];
        printf("# %llu %s: %.1f %%\n", (unsigned long long)sum_before(count, SIM_VERDICT_COUNT),
            subjects[subject].text, percent_checked(count));
        for (int verdict = 0; verdict < SIM_VERDICT_COUNT; verdict++)
            if (count[verdict] > 0)
                printf(
                    "# %10llu  %s\n", (unsigned long long)count[verdict], verdict_texts[verdict]);
    }
}

bool sim_verdicts_suffice(const struct sim_verdicts *verdicts, enum sim_subject subject)
{
    double percent = percent_checked(verdicts->count[subject]);
    if (percent >= (double)subjects[subject].percent_min)
        return true;
    (void)fprintf(stderr, "too many excuses: %s: %.1f %%, and %llu %% are required\n",
        subjects[subject].text, percent, (unsigned long long)subjects[subject].percent_min);
    return false;
}
