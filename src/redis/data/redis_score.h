// Converts between the scores that clients use and the ranks of the core (score-1).
#ifndef GR_REDIS_DATA_REDIS_SCORE_H
#define GR_REDIS_DATA_REDIS_SCORE_H

#include <string.h>

#include "core/data/score.h"

// The score is not NaN.
static inline uint64_t gr_score_rank(double score)
{
    uint64_t bits;
    memcpy(&bits, &score, sizeof bits);
    return gr_rank_of_bits(bits);
}

static inline double gr_rank_score(uint64_t rank)
{
    uint64_t bits = gr_rank_bits(rank);
    double score;
    memcpy(&score, &bits, sizeof score);
    return score;
}

#endif
