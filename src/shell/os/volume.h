// The size and the free space of a file system, as they apply to this process.
#ifndef GR_SHELL_OS_VOLUME_H
#define GR_SHELL_OS_VOLUME_H

#include "base/base.h"

struct gr_volume {
    uint64_t size, free; // bytes; a quota lowers both
};

// Of the file system that has this directory. False: the directory cannot be examined.
bool gr_volume_read(const char *dir, struct gr_volume *ret);
// UINT64_MAX: the free space cannot be determined.
uint64_t gr_volume_free(const char *path);

#endif
