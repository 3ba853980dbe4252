// The marks and flags in the encoding of records and scopes. Only field.c and field_read.c use them.
#ifndef GR_WIRE_FIELD_MARKS_H
#define GR_WIRE_FIELD_MARKS_H

#include "wire/field.h"

enum {
    ACTORS_FIRST = 16,
    FOLDER = (1 << 21) - 1,   // no record has so many siblings: it says that elements follow them
    FOLDER_MORE = FOLDER - 1, // the same, with a census that release 0.2.0 cannot read
    CENSUS_PAGED = 1,
    CENSUS_WINDOW = 2,
    CENSUS_MORE = 4,
    CENSUS_BOUND = 8,    // since peer protocol 7 and data format 5
    CENSUS_WRITTEN = 16, // likewise
    SCOPE_MORE = 128,    // in place of a scope's type: a scope that release 0.2.0 cannot read
    SCOPE_FLAGS = GR_SCOPE_CLOCK | GR_SCOPE_SUMMARY | GR_SCOPE_UNSKIPPED | GR_SCOPE_PAGES,
    SCOPE_ALL = 8,
    SCOPE_SECTION = 16,
    // No touch is of these times. They say that one follows:
    RENEWED = 1,     // made since the write
    SHARE = 2,       // or none, and what was counted
    DEFAULT_TTL = 3, // it precedes those; since peer protocol 7 and data format 5
    // In place of a value's size. The size of the value with its metadata follows.
    WITH_METADATA = GR_VALUE_BYTES_MAX + 2,
};
static_assert((int)DEFAULT_TTL < (int)GR_HYBRID_FIRST, "a time is no mark");

static inline bool has_more(const struct gr_census *census)
{
    return census->rows > 0 &&
           (census->paged || census->window != NULL ||
               gr_census_live(census) > census->count[GR_TYPE_HASH] + census->count[GR_TYPE_SET]);
}

#endif
