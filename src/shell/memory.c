// Keeps the resident size of a node near the sum of its caches and memtables (docs/sizing.md).
//
// Gaps in the heap and freed pages add to that sum. They are largest while the node receives partitions.
//
//   memory-1  At that sum, the process takes no further huge pages.
//   memory-2  MARGIN_BYTES above it, the allocator returns its freed pages. The record cache gives up what is
//       still too much, up to a quarter of its size. It grows again when there is room.
//       Below that limit, the allocator returns only the pages that have long been unused.
//   memory-3  The rows of large collections take up to a quarter of header_cache. The record cache has what they leave.
//
// Owns: server->cache_withheld.
#include "shell/inside.h"
#include "shell/os/machine.h"

enum { MARGIN_BYTES = 128 << 20, ROW_STEP_BYTES = 64 << 10 };

void gr_memory_look(struct gr_server *server)
{
    uint64_t records = (uint64_t)gr_config_number(server->config, GR_SETTING_HEADER_CACHE);
    uint64_t sum = records + (uint64_t)gr_config_number(server->config, GR_SETTING_CACHE) +
                   server->memtable_bytes;
    gr_machine_limit_huge_pages(sum);                                          // memory-1
    gr_machine_return_freed(gr_machine_resident_bytes() > sum + MARGIN_BYTES); // memory-2
    uint64_t resident = gr_machine_resident_bytes();
    uint64_t withheld =
        gr_machine_withhold(server->cache_withheld, records, resident, sum + MARGIN_BYTES);
    if (server->node == NULL)
        return;
    server->cache_withheld = withheld;
    records -= withheld;
    size_t rows = gr_storage_limit_rows(server->storage, records / GR_ROW_CACHE_SHARE); // memory-3
    records -= rows / ROW_STEP_BYTES * ROW_STEP_BYTES;
    if (records != gr_node_config(server->node)->cache_bytes_max)
        gr_turn_step(server, &(struct gr_event){.type = GR_EVENT_CACHE, .number = records});
}
