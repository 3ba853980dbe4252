// Classifies RocksDB errors.
#ifndef GR_STORE_STATUS_H
#define GR_STORE_STATUS_H

#include "base/error.h"

// `status` is the text that RocksDB's C API gives in place of a code. `incomplete` is what the call
// at hand means by Incomplete: a write that would have had to wait, or a read whose answer is on
// disk.
[[nodiscard]] enum gr_err gr_status_class(const char *status, enum gr_err incomplete);

#endif
