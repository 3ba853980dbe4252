// Bucket names. Redis database 0 is the bucket "default", and database N is "dbN".
#ifndef GR_CORE_DATA_BUCKET_H
#define GR_CORE_DATA_BUCKET_H

#include "base/base.h"

#define GR_BUCKET_FIRST "default"
// Holds the records of idempotency tokens (command/tokens.c). No client can name it, and its keys are
// neither listed, counted nor backed up.
#define GR_BUCKET_HIDDEN "(idempotency tokens)"

enum {
    GR_DATABASES_MAX = 256,
    GR_DATABASE_NAMED = GR_DATABASES_MAX, // stands for every bucket that is not a database
};

static inline bool gr_bucket_is_hidden(struct gr_bytes bucket)
{
    return bucket.size == sizeof GR_BUCKET_HIDDEN - 1 &&
           __builtin_memcmp(bucket.data, GR_BUCKET_HIDDEN, sizeof GR_BUCKET_HIDDEN - 1) == 0;
}

// The Redis database that is stored in this bucket, or GR_DATABASE_NAMED.
static inline uint16_t gr_bucket_database(struct gr_bytes bucket)
{
    if (bucket.size == sizeof GR_BUCKET_FIRST - 1)
        return __builtin_memcmp(bucket.data, GR_BUCKET_FIRST, sizeof GR_BUCKET_FIRST - 1) == 0
                   ? 0
                   : GR_DATABASE_NAMED;
    if (bucket.size < 3 || bucket.size > 5 || bucket.data[0] != 'd' || bucket.data[1] != 'b' ||
        bucket.data[2] == '0')
        return GR_DATABASE_NAMED;
    unsigned number = 0;
    for (size_t i = 2; i < bucket.size; i++) {
        if (bucket.data[i] < '0' || bucket.data[i] > '9')
            return GR_DATABASE_NAMED;
        number = 10 * number + (bucket.data[i] - '0');
    }
    return (uint16_t)GR_MIN(number, (unsigned)GR_DATABASE_NAMED);
}

#endif
