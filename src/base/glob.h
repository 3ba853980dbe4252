// The patterns of KEYS and SCAN, for the server and the command-line tools.
#ifndef GR_BASE_GLOB_H
#define GR_BASE_GLOB_H

#include "base/base.h"

// Redis' glob: * ? [a-z] [^a] and backslash.
bool gr_glob(struct gr_bytes pattern, struct gr_bytes text, bool any_case);

#endif
