// Is a store what its node wrote? See verify.h.
//
// Rows come in the order of their first bytes: clocks (c), partitions (h), hints (i), meta (m),
// left-over index (o), records (r), expiry index (x). So when the records come, what their
// partition claims is known: each record is added up, and its siblings are held against the clock.
// Index rows are looked up both ways, one row at a time; a record that has gone without a trace in
// its index is found by the count and the sum.
//
//   verify-1  A store that a node wrote has no finding, whenever the node was stopped.
//   verify-2  Nothing is said about rows that could not be read, but that they could not.
//   verify-3  An early expiry row cannot be looked up from its record. A record without an exact row
//       is noted by its cursor, and the expiry index must tick it off. Such a finding names no key.
//
// Owns: the clocks, counts and sums of all partitions. Bounds: memory for
// the clocks, as in a node, and 8 bytes for each key with an early expiry row.
#include "wire/disk/verify.h"

#include <string.h>

#include "core/data/keyspace.h"

struct partition {
    struct gr_clock clock;
    struct gr_disk_partition row;  // as written
    struct gr_disk_partition sums; // as added up
    bool unsure;                   // some of its rows could not be read
    bool clock_unsure;             // and among them some of its clock
};

struct gr_verify {
    uint32_t partitions;
    struct gr_verify_host host;
    struct partition *partition;
    struct gr_verify_summary summary;
    struct gr_disk_gather gather;
    struct gr_arena arena; // of the row under way
    uint64_t *early;       // verify-3: twice the cursor, plus 1 when its row was found; sorted
    size_t early_count, early_room;
    bool index_unsure; // some rows of the expiry index could not be read
};

const struct gr_verify_text *gr_verify_text(enum gr_verify_kind kind)
{
    static const struct gr_verify_text texts[] = {
#define X(symbol, name, what, then) {name, what, then},
        GR_VERIFY_FINDINGS(X)
#undef X
    };
    gr_assert(kind < GR_VERIFY_COUNT);
    return &texts[kind];
}

static void find(struct gr_verify *verify, struct gr_verify_finding finding)
{
    verify->summary.findings++;
    verify->host.found(verify->host.host, &finding);
}

static uint32_t partition_of(const struct gr_verify *verify, uint16_t slot)
{
    return slot / (GR_SLOTS / verify->partitions);
}

static void on_record(void *host, const struct gr_entry *entry);

struct gr_verify *gr_verify_new(uint32_t partitions, const struct gr_verify_host *host)
{
    gr_assert(partitions > 0 && partitions <= GR_PARTITIONS_MAX && GR_SLOTS % partitions == 0);
    struct gr_verify *verify = gr_hook_memory(NULL, sizeof(*verify));
    *verify = (struct gr_verify){.partitions = partitions,
        .host = *host,
        .gather = {.bare = true, .found = on_record, .host = verify}};
    size_t bytes = partitions * sizeof(*verify->partition);
    verify->partition = gr_hook_memory(NULL, bytes);
    memset(verify->partition, 0, bytes);
    return verify;
}

// ---- rows ------------------------------------------------------------------------------------

// The partition that a damaged row names, if its key still says so.
static uint32_t named_partition(const struct gr_verify *verify, struct gr_bytes row_key)
{
    if (row_key.size < 3)
        return GR_VERIFY_NOWHERE;
    uint32_t number = (uint32_t)row_key.data[1] << 8 | row_key.data[2];
    if (row_key.data[0] == GR_DISK_RECORD)
        return number < GR_SLOTS ? partition_of(verify, (uint16_t)number) : GR_VERIFY_NOWHERE;
    return number < verify->partitions ? number : GR_VERIFY_NOWHERE;
}

static void bad_row(struct gr_verify *verify, enum gr_verify_kind kind, struct gr_bytes row_key)
{
    bool nowhere = kind == GR_VERIFY_HINT || kind == GR_VERIFY_META || kind == GR_VERIFY_STRANGE;
    uint32_t partition = nowhere ? GR_VERIFY_NOWHERE : named_partition(verify, row_key);
    find(verify,
        (struct gr_verify_finding){.kind = kind, .partition = partition, .row_key = row_key});
    if (partition == GR_VERIFY_NOWHERE)
        return;
    verify->partition[partition].unsure = true;
    verify->partition[partition].clock_unsure |= kind == GR_VERIFY_CLOCK;
}

static void clock_row(struct gr_verify *verify, struct gr_bytes row_key, struct gr_bytes value)
{
    uint32_t number;
    struct gr_clock_row row;
    verify->summary.clocks++;
    if (gr_disk_read_clock(row_key, value, &verify->arena, &number, &row) != GR_OK ||
        number >= verify->partitions) {
        bad_row(verify, GR_VERIFY_CLOCK, row_key);
        return;
    }
    struct gr_clock *clock = &verify->partition[number].clock;
    if (row.base > 0)
        gr_clock_add_interval(clock, row.actor, (struct gr_interval){1, row.base});
    for (uint32_t i = 0; i < row.interval_count; i++)
        gr_clock_add_interval(clock, row.actor, row.interval[i]);
}

static void partition_row(struct gr_verify *verify, struct gr_bytes row_key, struct gr_bytes value)
{
    uint32_t number;
    struct gr_disk_partition row;
    verify->summary.partitions++;
    if (gr_disk_read_partition(row_key, value, &number, &row) != GR_OK ||
        number >= verify->partitions) {
        bad_row(verify, GR_VERIFY_PARTITION, row_key);
        return;
    }
    verify->partition[number].row = row;
    // The last dot that was drawn went into the clock in the same batch.
    const struct partition *partition = &verify->partition[number];
    if (row.last.counter > 0 && !partition->clock_unsure &&
        !gr_clock_has(&partition->clock, &row.last))
        find(verify, (struct gr_verify_finding){
                         .kind = GR_VERIFY_UNSEEN, .partition = number, .row_key = row_key});
}

static void holds_row(struct gr_verify *verify, struct gr_bytes row_key, struct gr_bytes value)
{
    struct gr_holds holds;
    if (gr_disk_read_holds(row_key, value, &verify->arena, &holds) != GR_OK ||
        holds.words != (verify->partitions + 63) / 64)
        bad_row(verify, GR_VERIFY_META, row_key);
}

// The record that an index row names; false if there is none. Nothing is said about one that cannot
// be read: it has its own finding.
static bool read_named(
    struct gr_verify *verify, const struct gr_key *key, bool *ret_unsure, struct gr_record *ret)
{
    struct gr_disk_source source = {.get = verify->host.get, .host = verify->host.host};
    enum gr_err err = gr_disk_read(&source, key, &(struct gr_scope){0}, true, &verify->arena, ret);
    *ret_unsure = err != GR_OK && err != GR_ERR_NOT_FOUND;
    return err == GR_OK;
}

static void leftover_row(struct gr_verify *verify, struct gr_bytes row_key)
{
    uint32_t number;
    struct gr_key key;
    struct gr_record record;
    bool unsure;
    verify->summary.leftover++;
    if (gr_disk_read_leftover(row_key, &number, &key) != GR_OK ||
        number != partition_of(verify, key.slot)) {
        bad_row(verify, GR_VERIFY_INDEX, row_key);
        return;
    }
    bool there = read_named(verify, &key, &unsure, &record);
    if (!unsure && (!there || !gr_folder_has_context(&record)))
        find(verify, (struct gr_verify_finding){.kind = GR_VERIFY_LEFTOVER_EXTRA,
                         .partition = number,
                         .key = key,
                         .row_key = row_key});
}

// verify-3.
static void expect_early_row(struct gr_verify *verify, const struct gr_key *key)
{
    if (verify->early_count == verify->early_room) {
        verify->early_room = GR_MAX(2 * verify->early_room, (size_t)64);
        verify->early = gr_hook_memory(verify->early, verify->early_room * sizeof *verify->early);
    }
    verify->early[verify->early_count++] = 2 * gr_cursor_of(key->slot, key->hash);
}

static void tick_off(struct gr_verify *verify, const struct gr_key *key)
{
    uint64_t wanted = 2 * gr_cursor_of(key->slot, key->hash);
    size_t low = 0, high = verify->early_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        low = verify->early[middle] < wanted ? middle + 1 : low;
        high = verify->early[middle] < wanted ? high : middle;
    }
    for (; low < verify->early_count && verify->early[low] / 2 == wanted / 2; low++)
        verify->early[low] |= 1;
}

static void find_unindexed(struct gr_verify *verify)
{
    for (size_t i = 0; i < verify->early_count && !verify->index_unsure; i++) {
        gr_cursor cursor = verify->early[i] / 2;
        gr_arena_clear(&verify->arena);
        if (!(verify->early[i] & 1))
            find(
                verify, (struct gr_verify_finding){.kind = GR_VERIFY_DUE_MISSING,
                            .partition = partition_of(verify, (uint16_t)(cursor >> 38)),
                            .row_key = gr_disk_range_cursors(&verify->arena, cursor, cursor).from});
    }
    gr_hook_memory(verify->early, 0);
}

static void due_row(struct gr_verify *verify, struct gr_bytes row_key)
{
    struct gr_wall minute;
    struct gr_key key;
    struct gr_record record;
    bool unsure, named = false;
    verify->summary.due++;
    if (gr_disk_read_due(row_key, &minute, &key) != GR_OK) {
        find(verify,
            (struct gr_verify_finding){
                .kind = GR_VERIFY_INDEX, .partition = GR_VERIFY_NOWHERE, .row_key = row_key});
        return;
    }
    bool there = read_named(verify, &key, &unsure, &record);
    if (verify->host.early_rows) {
        if (unsure ||
            (there && gr_wall_minute(minute) <= gr_wall_minute(gr_record_first_end(&record))))
            tick_off(verify, &key);
        return;
    }
    for (struct gr_siblings all = {.of = &record}; there && gr_siblings_next(&all);) {
        struct gr_wall expires = all.at->expires;
        named |= expires.ms != 0 &&
                 gr_bytes_equal(gr_disk_due_key(&verify->arena, expires, &key), row_key);
    }
    if (!unsure && !named)
        find(verify, (struct gr_verify_finding){.kind = GR_VERIFY_DUE_EXTRA,
                         .partition = partition_of(verify, key.slot),
                         .key = key,
                         .row_key = row_key});
}

// ---- records ---------------------------------------------------------------------------------

static bool is_indexed(struct gr_verify *verify, struct gr_bytes row_key)
{
    struct gr_bytes value;
    return verify->host.get(verify->host.host, row_key, &verify->arena, &value) != GR_ERR_NOT_FOUND;
}

static void record_row(struct gr_verify *verify, struct gr_bytes row_key, struct gr_bytes value)
{
    verify->summary.records++;
    if (gr_disk_gather_row(&verify->gather, row_key, value) != GR_OK)
        bad_row(verify, GR_VERIFY_RECORD, row_key);
}

static void on_record(void *host, const struct gr_entry *entry)
{
    struct gr_verify *verify = host;
    struct gr_key key = entry->key;
    struct gr_record record = entry->record;
    struct gr_bytes row_key = gr_disk_record_key(&verify->arena, &key);
    if (entry->unreadable) {
        bad_row(verify, GR_VERIFY_RECORD, row_key);
        return;
    }
    uint32_t number = partition_of(verify, key.slot);
    struct partition *partition = &verify->partition[number];
    partition->sums.count += gr_keyspace_has(key.bucket, &record);
    partition->sums.sum =
        gr_sum_add(partition->sums.sum, gr_merkle_hash(&verify->arena, &key, &record));
    verify->summary.keys += gr_keyspace_has(key.bucket, &record);
    struct gr_verify_finding finding = {.partition = number, .key = key, .row_key = row_key};
    bool seen = true, due = true;
    for (struct gr_siblings all = {.of = &record}; gr_siblings_next(&all);) {
        const struct gr_sibling *sibling = all.at;
        seen &= partition->clock_unsure || gr_record_saw(&record, &all) ||
                gr_clock_has(&partition->clock, &sibling->dot);
        due &= sibling->expires.ms == 0 || verify->host.early_rows ||
               is_indexed(verify, gr_disk_due_key(&verify->arena, sibling->expires, &key));
    }
    struct gr_wall end = gr_record_first_end(&record);
    if (verify->host.early_rows && end.ms != 0 &&
        !is_indexed(verify, gr_disk_due_key(&verify->arena, end, &key)))
        expect_early_row(verify, &key);
    finding.kind = GR_VERIFY_UNSEEN;
    if (!seen)
        find(verify, finding);
    finding.kind = GR_VERIFY_DUE_MISSING;
    if (!due)
        find(verify, finding);
    finding.kind = GR_VERIFY_LEFTOVER_MISSING;
    if (gr_folder_has_context(&record) &&
        !is_indexed(verify, gr_disk_leftover_key(&verify->arena, number, &key)))
        find(verify, finding);
}

// A partition that was damaged began its clock anew: its records may know more than that.
static void owed_row(struct gr_verify *verify, struct gr_bytes row_key, struct gr_bytes value)
{
    uint32_t number;
    struct gr_clock owed;
    if (gr_disk_read_owed(row_key, value, &verify->arena, &number, &owed) != GR_OK ||
        number >= verify->partitions)
        bad_row(verify, GR_VERIFY_CLOCK, row_key);
    else if (row_key.data[0] == GR_DISK_STAGED) // it stands for the dots of the staged copies
        gr_clock_join(&verify->partition[number].clock, &owed);
    else
        verify->partition[number].clock_unsure = true;
}

// Its elements may be stored already, although the clock lacks its dot.
static void pending_row(struct gr_verify *verify, struct gr_bytes row_key, struct gr_bytes value)
{
    struct gr_pending_row write;
    if (gr_disk_read_pending(row_key, value, &verify->arena, &write) != GR_OK)
        bad_row(verify, GR_VERIFY_HINT, row_key);
    else if (write.dot.counter != 0)
        (void)gr_clock_add(
            &verify->partition[partition_of(verify, write.key.slot)].clock, &write.dot);
}

static void voter_row(struct gr_verify *verify, struct gr_bytes row_key, struct gr_bytes value)
{
    uint32_t number;
    struct gr_voter_row row;
    if (gr_disk_read_voter(row_key, value, &verify->arena, &number, &row) != GR_OK ||
        number >= verify->partitions)
        find(verify, (struct gr_verify_finding){.kind = GR_VERIFY_VOTER,
                         .partition = named_partition(verify, row_key),
                         .row_key = row_key});
}

// ---- the whole -------------------------------------------------------------------------------

void gr_verify_row(struct gr_verify *verify, struct gr_bytes row_key, struct gr_bytes value)
{
    gr_arena_clear(&verify->arena);
    verify->summary.bytes += row_key.size + value.size;
    switch (row_key.size > 0 ? row_key.data[0] : 0) {
    case GR_DISK_CLOCK:
        clock_row(verify, row_key, value);
        return;
    case GR_DISK_PARTITION:
        partition_row(verify, row_key, value);
        return;
    case GR_DISK_OWED:
    case GR_DISK_STAGED:
        owed_row(verify, row_key, value);
        return;
    case GR_DISK_FLOOR:
        if (gr_disk_read_floor(row_key, value, &verify->arena, &(struct gr_floor){0}) != GR_OK)
            bad_row(verify, GR_VERIFY_CLOCK, row_key);
        return;
    case GR_DISK_RESIDUE:
        if (gr_disk_read_residue(row_key, value, &(struct gr_residue){0}) != GR_OK)
            bad_row(verify, GR_VERIFY_CLOCK, row_key);
        return;
    case GR_DISK_HINT:
        verify->summary.hints++;
        if (!gr_disk_is_sound(row_key, value))
            bad_row(verify, GR_VERIFY_HINT, row_key);
        return;
    case GR_DISK_PENDING:
        pending_row(verify, row_key, value);
        return;
    case GR_DISK_GARBAGE:
        if (!gr_disk_is_garbage_index(&verify->arena, row_key))
            bad_row(verify, GR_VERIFY_STRANGE, row_key);
        return;
    case GR_DISK_META:
        verify->summary.meta++; // The shell's: it knows what it keeps there.
        return;
    case GR_DISK_HOLDS:
        holds_row(verify, row_key, value);
        return;
    case GR_DISK_VOTER:
        voter_row(verify, row_key, value);
        return;
    case GR_DISK_LEFTOVER:
        leftover_row(verify, row_key);
        return;
    case GR_DISK_RECORD:
        record_row(verify, row_key, value);
        return;
    case GR_DISK_DUE:
        due_row(verify, row_key);
        return;
    default:
        bad_row(verify, GR_VERIFY_STRANGE, row_key);
    }
}

// The numbers that rows of a kind between two keys may begin with are *first..last; false: no rows
// of that kind can be there.
static bool numbers_between(enum gr_disk_kind kind, struct gr_bytes last, struct gr_bytes next,
    uint32_t *ret_first, uint32_t *ret_last)
{
    uint8_t from = last.size > 0 ? last.data[0] : 0, to = next.size > 0 ? next.data[0] : UINT8_MAX;
    if (from > kind || to < kind)
        return false;
    *ret_first = from == kind && last.size >= 3 ? (uint32_t)last.data[1] << 8 | last.data[2] : 0;
    *ret_last = UINT16_MAX;
    if (to == kind)
        *ret_last = next.size >= 3 ? (uint32_t)next.data[1] << 8 | next.data[2] : 0;
    return true;
}

void gr_verify_gap(struct gr_verify *verify, struct gr_bytes last, struct gr_bytes next)
{
    static const enum gr_disk_kind kinds[] = {GR_DISK_CLOCK, GR_DISK_PARTITION, GR_DISK_RECORD};
    find(verify, (struct gr_verify_finding){.kind = GR_VERIFY_ENGINE,
                     .partition = GR_VERIFY_NOWHERE,
                     .row_key = last,
                     .row_end = next});
    verify->index_unsure |= next.size == 0 || next.data[0] >= GR_DISK_DUE;
    for (size_t i = 0; i < GR_COUNT(kinds); i++) {
        uint32_t first, end;
        if (!numbers_between(kinds[i], last, next, &first, &end))
            continue;
        if (kinds[i] == GR_DISK_RECORD) {
            first = partition_of(verify, (uint16_t)GR_MIN(first, (uint32_t)GR_SLOTS - 1));
            end = partition_of(verify, (uint16_t)GR_MIN(end, (uint32_t)GR_SLOTS - 1));
        }
        for (uint32_t number = first; number <= end && number < verify->partitions; number++)
            verify->partition[number].unsure = true;
        for (uint32_t number = first; number <= end && number < verify->partitions; number++)
            verify->partition[number].clock_unsure |= kinds[i] == GR_DISK_CLOCK;
    }
}

struct gr_verify_summary gr_verify_end(struct gr_verify *verify)
{
    gr_disk_gather_end(&verify->gather);
    find_unindexed(verify);
    for (uint32_t i = 0; i < verify->partitions; i++) {
        struct partition *partition = &verify->partition[i];
        struct gr_verify_finding finding = {.partition = i};
        finding.kind =
            partition->sums.count != partition->row.count ? GR_VERIFY_KEYS : GR_VERIFY_SUM;
        bool same = partition->sums.count == partition->row.count &&
                    gr_sum_equal(partition->sums.sum, partition->row.sum);
        if (!same && !partition->unsure)
            find(verify, finding);
        gr_clock_deinit(&partition->clock);
    }
    struct gr_verify_summary summary = verify->summary;
    gr_arena_deinit(&verify->arena);
    gr_hook_memory(verify->partition, 0);
    gr_hook_memory(verify, 0);
    return summary;
}
