// The memory available to this process.
#ifndef GR_SHELL_MACHINE_H
#define GR_SHELL_MACHINE_H

#include <stdint.h>

// Bytes of memory: the machine's, or less where a container or a service may have less. `root` is "",
// or what /proc and /sys stand under.
uint64_t gr_machine_memory(const char *root);

#endif
