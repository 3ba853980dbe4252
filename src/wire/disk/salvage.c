// What a new store keeps of the rows of a damaged one; see salvage.h.
//
// Think of a library after a fire. The catalogue is gone, or cannot be trusted, so the books that
// can still be read go to new shelves, each with a slip that says which editions it replaces; the
// catalogue is written again as other libraries tell what they have.
//
//   salvage-1  No clock row is kept: a clock that claims a dot whose record was lost would delete
//       that value everywhere else. An empty clock claims nothing.
//   salvage-2  A record that is kept has seen its own siblings and what stood in its left-over
//       context, and says both; what the old clock's base covered is not said, and comes back with
//       the exchange.
//   salvage-3  What the old clock had seen is owed, and as a clock row may be among what could not
//       be read, so is a dot that nobody has: until every other owner has told what it has, the
//       partition casts no vote for a get.
//   salvage-4  Count and sum of a partition are those of the records kept, so the new store's first
//       pass agrees with it. Its last dot is nobody's (store 0, counter 0).
//   salvage-5  Every record is in the index of left-over context until a clock's base covers it.
//       Hints are kept as they are; floors as unswept, for rows may have come back.
//   salvage-6  Old generations are left behind. A pending write is kept, so that it is finished.
//   salvage-7  No voter row is kept. A damaged store can return an old version of one, and the node would then break
//       a promise. The new rows have no id, and show that agreed writes may have been lost.
//
// Owns: count and sum per partition. Bounds: as for one write.
#include "wire/disk/salvage.h"

#include <string.h>

#include "core/data/keyspace.h"
#include "core/data/pages.h"
#include "core/data/row_layout.h"

static void on_record(void *host, const struct gr_entry *entry);

void gr_salvage_init(struct gr_salvage *salvage, uint32_t partitions)
{
    gr_assert(partitions > 0 && partitions <= GR_PARTITIONS_MAX && GR_SLOTS % partitions == 0);
    *salvage = (struct gr_salvage){.partitions = partitions,
        .gather = {.ignores_index = true, .found = on_record, .host = salvage}};
    size_t bytes = partitions * sizeof(*salvage->partition);
    salvage->partition = gr_hook_memory(NULL, bytes);
    memset(salvage->partition, 0, bytes);
    // salvage-3.
    for (uint32_t p = 0; p < partitions; p++)
        (void)gr_clock_add(&salvage->partition[p].owed, &GR_SALVAGE_DOT);
}

void gr_salvage_deinit(struct gr_salvage *salvage)
{
    gr_disk_gather_end(&salvage->gather);
    for (uint32_t p = 0; p < salvage->partitions; p++)
        gr_clock_deinit(&salvage->partition[p].owed);
    gr_hook_memory(salvage->partition, 0);
    salvage->partition = NULL;
}

static void keep_record(struct gr_salvage *salvage, struct gr_arena *arena,
    const struct gr_key *key, const struct gr_record *stored, const struct gr_disk_sink *sink)
{
    struct gr_record record = gr_record_fill(arena, stored, &(struct gr_clock){0}); // salvage-2
    gr_assert(gr_folder_has_context(&record));
    if (stored->folder != NULL && stored->folder->layout == GR_ROWS_PAGED)
        record = gr_pages_make(arena, key, &record, 0);
    else if (stored->folder != NULL)
        record = gr_row_layout_set(arena, &record, stored->folder->layout);
    uint32_t number = key->slot / (GR_SLOTS / salvage->partitions);
    struct gr_salvage_partition *partition = &salvage->partition[number];
    partition->sum = gr_sum_add(partition->sum, gr_merkle_hash(arena, key, &record));
    partition->count += gr_keyspace_has(key->bucket, &record);
    struct gr_wall *due;
    uint32_t due_count = gr_record_ends(arena, &record, &due);
    struct gr_store_write write = {
        .partition = number,
        .key = *key,
        .record = &record,
        .count = partition->count,
        .sum = partition->sum,
        .due_add = due,
        .due_add_count = due_count,
        .leftover = 1,
        .owed_changed = true,
        .owed = &partition->owed,
    };
    gr_disk_write(&write, (struct gr_actor){0, 0}, sink);
}

static void on_record(void *host, const struct gr_entry *entry)
{
    struct gr_salvage *salvage = host;
    struct gr_arena arena = {0};
    if (!entry->unreadable)
        keep_record(salvage, &arena, &entry->key, &entry->record, salvage->sink);
    gr_arena_deinit(&arena);
    salvage->records += !entry->unreadable;
    salvage->unsound += entry->unreadable;
}

// What partition `number` owes so far.
static void write_owed(const struct gr_salvage *salvage, uint32_t number,
    const struct gr_voter_row *voter, const struct gr_disk_sink *sink)
{
    const struct gr_salvage_partition *partition = &salvage->partition[number];
    struct gr_store_write write = {
        .partition = number,
        .count = partition->count,
        .sum = partition->sum,
        .owed_changed = true,
        .voter = voter,
        .owed = &partition->owed,
    };
    gr_disk_write(&write, (struct gr_actor){0, 0}, sink);
}

static void owe(struct gr_salvage *salvage, struct gr_bytes row_key, struct gr_bytes value,
    const struct gr_disk_sink *sink)
{
    struct gr_arena arena = {0};
    uint32_t number = 0;
    struct gr_clock_row row;
    struct gr_clock seen = {.row = &row, .count = 1};
    bool clock = gr_disk_read_clock(row_key, value, &arena, &number, &row) == GR_OK;
    if ((clock || gr_disk_read_owed(row_key, value, &arena, &number, &seen) == GR_OK) &&
        number < salvage->partitions) {
        gr_clock_join(&salvage->partition[number].owed, &seen);
        write_owed(salvage, number, NULL, sink);
    }
    gr_arena_deinit(&arena);
}

static bool keep_floor(const struct gr_salvage *salvage, struct gr_bytes row_key,
    struct gr_bytes value, const struct gr_disk_sink *sink)
{
    struct gr_arena arena = {0};
    struct gr_floor floor;
    bool good = gr_disk_read_floor(row_key, value, &arena, &floor) == GR_OK &&
                floor.partition < salvage->partitions;
    floor.swept = false; // salvage-5
    if (good)
        gr_disk_write(
            &(struct gr_store_write){.floors = {&floor, 1}}, (struct gr_actor){0, 0}, sink);
    gr_arena_deinit(&arena);
    return good;
}

bool gr_salvage_row(struct gr_salvage *salvage, struct gr_bytes row_key, struct gr_bytes value,
    const struct gr_disk_sink *sink)
{
    uint8_t kind = row_key.size > 0 ? row_key.data[0] : 0;
    bool good = true;
    uint64_t unsound = salvage->unsound;
    if (kind == GR_DISK_RECORD) {
        salvage->sink = sink;
        good = gr_disk_gather_row(&salvage->gather, row_key, value) == GR_OK;
    } else if (kind == GR_DISK_CLOCK || kind == GR_DISK_OWED) {
        owe(salvage, row_key, value, sink);
    } else if (kind == GR_DISK_FLOOR) {
        good = keep_floor(salvage, row_key, value, sink);
    } else if (kind == GR_DISK_HINT || kind == GR_DISK_PENDING || kind == GR_DISK_RESIDUE) {
        good = gr_disk_is_sound(row_key, value);
        if (good)
            sink->put(sink->host, row_key, value);
        salvage->hints += good && kind == GR_DISK_HINT;
    }
    salvage->unsound += !good;
    return salvage->unsound == unsound;
}

void gr_salvage_end(const struct gr_salvage *salvage, const struct gr_disk_sink *sink)
{
    static const struct gr_voter_row lost = {.promised.number = GR_EPOCH_SALVAGED}; // salvage-7
    for (uint32_t p = 0; p < salvage->partitions; p++)
        write_owed(salvage, p, &lost, sink);
}
