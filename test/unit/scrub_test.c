// Tests the pace of the scrub, and background work on paged keys, on three nodes.
#include "core/replica/replica.h"
#include "store/store.h"
#include "test/unit/large_keys.h"
enum { PARTITIONS = 4, WAIT_MS_MAX = 120000 };

static uint64_t scrubs_of(int node)
{
    return gr_node_stats(trio_node(node)).passes;
}

static struct gr_key key_named(const char *name)
{
    return gr_key_make(gr_bytes_text("default"), gr_bytes_text(name));
}

// scrub-7.
static void leaving_starts_no_scrub(void)
{
    trio_anew_with(2);
    trio_expect(A, "MSET a 1 b 2 c 3 d 4", "OK");
    trio_pass(1000);
    uint64_t scrubs = scrubs_of(A);
    trio_ring("BC", "ABC");
    trio_pass(20000);
    trio_check(trio_rows(A, GR_DISK_RECORD) == 0, "the partitions are handed over");
    trio_check(scrubs_of(A) == scrubs, "none of them is scrubbed again");
}

// scrub-7.
static void periodic_scrubs_continue(void)
{
    trio_config(A)->scrub_interval = gr_span_ms(8000);
    fill();
    uint64_t scrubs = scrubs_of(A);
    trio_pass(8000);
    trio_check(scrubs_of(A) - scrubs == gr_node_stats(trio_node(A)).partitions,
        "each partition is scrubbed once per interval");
}

static void lose_member(int node, const char *name, const char *member)
{
    struct gr_arena arena = {0};
    struct gr_key key = key_named(name);
    struct gr_store_batch *batch = gr_store_batch_new();
    gr_store_batch_delete(batch, gr_disk_element_key(&arena, &key, trio_stored(node, name).folder,
                                     GR_TYPE_SET, gr_bytes_text(member)));
    uint64_t number;
    trio_check(gr_store_apply(trio_store(node), batch, &number) == GR_OK, "the row is removed");
    gr_store_batch_free(batch);
    gr_arena_deinit(&arena);
}

// scrub_pages-1. A scan reads the elements of small keys itself, so these are larger.
static void all_paged_keys_are_checked(void)
{
    static const char *const name[] = {"{k}1", "{k}2", "{k}3"};
    use_tiny_sizes(GR_WRITE_ELEMENTS);
    for (int i = 0; i < 450; i++)
        trio_check(trio_ask(A, "SADD %s m%d", name[i % 3], i / 3)[0] == '1', "a member is added");
    uint32_t rows = trio_rows(C, GR_DISK_RECORD);
    for (size_t i = 0; i < GR_COUNT(name); i++)
        lose_member(C, name[i], "m7");
    trio_mend();
    trio_check(trio_rows(C, GR_DISK_RECORD) == rows - 3, "comparisons do not find the loss");
    trio_event(
        C, (struct gr_event){.type = GR_EVENT_REPAIR, .repair = {GR_REPAIR_SCRUB, GR_REPAIR_ALL}});
    trio_mend();
    trio_check(trio_rows(C, GR_DISK_RECORD) == rows, "the scrub has all three keys repaired");
}

// scrub-5. With one owner, the job ends when the last page has been read.
static void job_checks_pages(void)
{
    trio_anew_with(1);
    use_tiny_sizes(GR_WRITE_ELEMENTS);
    for (int i = 0; i < 150; i++)
        trio_check(trio_ask(A, "SADD s m%d", i)[0] == '1', "a member is added");
    lose_member(A, "s", "m7");
    const struct gr_node *node = trio_node(A);
    uint32_t partition = gr_ring_partition(node->ring, key_named("s").slot);
    trio_event(
        A, (struct gr_event){.type = GR_EVENT_REPAIR, .repair = {GR_REPAIR_SCRUB, partition}});
    trio_pass(5000);
    trio_check(
        !node->board->job_open && node->board->job_found > 0, "the job reports the corruption");
}

static void corrupt_header(int node, const char *name)
{
    struct gr_arena arena = {0};
    struct gr_key key = key_named(name);
    struct gr_store_batch *batch = gr_store_batch_new();
    gr_store_batch_put(batch, gr_disk_record_key(&arena, &key), gr_bytes_text("corrupt"));
    uint64_t number;
    trio_check(gr_store_apply(trio_store(node), batch, &number) == GR_OK, "the row is written");
    gr_store_batch_free(batch);
    gr_arena_deinit(&arena);
}

// damage-7. C loses a new record while its scrub waits for an earlier page.
static void a_loss_before_the_scrub_deletes_nothing(void)
{
    trio_config(C)->cache_bytes_max = 0;
    trio_restart_without(C, NULL);
    trio_expect(A, "SET {k}first 1", "OK");
    trio_pass(10 * TRIO_SCRUB_PAGE_MS);
    trio_event(
        C, (struct gr_event){.type = GR_EVENT_REPAIR, .repair = {GR_REPAIR_SCRUB, GR_REPAIR_ALL}});
    trio_pass(1);
    corrupt_header(C, "{k}first");
    trio_expect(C, "GET {k}first", "1");
    trio_pass(1);
    trio_check(trio_reached(C, GR_PROBE_DAMAGE_FOUND) == 1, "the corruption is detected");
    trio_expect(B, "SET {k}second 2", "OK"); // its first dot leaves no gap in the new clock
    trio_pass(1);
    trio_lose(C, "{k}second");
    trio_mend();
    trio_everywhere("MGET {k}first {k}second", "[1 2]");
}

// throttle-10. Each page of garbage has one row.
static void flushes_do_not_delay_garbage(void)
{
    fill();
    trio_pass(10000); // the throttle of an idle node is at its highest rate
    trio_expect(B, "SELECT 1", "OK");
    trio_expect(B, "FLUSHDB", "OK");
    trio_expect(A, "DEL z", "1");
    for (int i = 0; i < 50; i++) {
        trio_expect(B, "FLUSHDB", "OK");
        trio_pass(10);
    }
    trio_check(
        trio_reached(A, GR_PROBE_GARBAGE_DELETED) >= MEMBERS, "the rows are deleted meanwhile");
}

// The members are newer than the watch, like those that its exchange brings.
static void stripping_takes_one_note(void)
{
    use_tiny_sizes(GR_WRITE_ELEMENTS);
    struct gr_node *node = (struct gr_node *)trio_node(A);
    struct gr_keyop strip = {.kind = GR_KEYOP_RESTRIP, .key = key_named("z")};
    strip.partition = gr_ring_partition(node->ring, strip.key.slot);
    struct gr_watch watch = {0};
    gr_watch_open(node, &watch, strip.partition, 1, NULL);
    add_members();
    uint32_t notes = watch.count;
    struct gr_record stored = trio_stored(A, "z");
    gr_tally_written(node, &strip, &stored, &stored, (struct gr_sum){0}, (struct gr_sum){0},
        &(struct gr_key_count){0});
    trio_check(gr_record_elements(&stored) == MEMBERS && watch.count == notes + 1,
        "the key is noted, and none of its members");
    gr_watch_close(node, &watch, strip.partition);
}

// The time until B has scrubbed each partition once more.
static int64_t scrub_ms(bool has_clients)
{
    uint64_t passes = scrubs_of(B);
    int64_t begun = trio_ms();
    while (scrubs_of(B) < passes + PARTITIONS && trio_ms() - begun < WAIT_MS_MAX) {
        for (int i = 0; i < 10 && has_clients; i++)
            trio_expect(B, "GET k", "v");
        trio_pass(10);
    }
    return trio_ms() - begun;
}

// scrub-2, scrub-8. Each partition is one page.
static void requested_scrub_yields_to_clients(void)
{
    const int64_t reading_ms = (int64_t)PARTITIONS * TRIO_SCRUB_PAGE_MS;
    trio_expect(B, "SET k v", "OK");
    for (int has_clients = 0; has_clients <= 1; has_clients++) {
        trio_restart_without(B, NULL);
        trio_check(scrub_ms(has_clients) < reading_ms * 5 / 4, "a first scrub does not pause");
        trio_event(B,
            (struct gr_event){.type = GR_EVENT_REPAIR, .repair = {GR_REPAIR_SCRUB, GR_REPAIR_ALL}});
        int64_t paused_ms = scrub_ms(has_clients) - reading_ms;
        trio_check(paused_ms / TRIO_SCRUB_PAGE_MS == (has_clients ? 3 * (PARTITIONS - 1) : 0),
            "a requested scrub pauses only for clients");
    }
}

int main(void)
{
    static const struct trio_story story[] = {
        {"leaving starts no scrub", leaving_starts_no_scrub, 2, {0}},
        {"periodic scrubs continue", periodic_scrubs_continue, 2, {0}},
        {"a requested scrub yields to clients", requested_scrub_yields_to_clients, 2, {0}},
        {"all paged keys are checked", all_paged_keys_are_checked, 2, {0}},
        {"a requested scrub checks the pages, and ends", job_checks_pages, 1, {0}},
        {"a loss before the scrub deletes nothing", a_loss_before_the_scrub_deletes_nothing, 2,
            {0}},
        {"a series of flushes does not delay garbage", flushes_do_not_delay_garbage, 2, {0}},
        {"stripping contexts does not fill a watch", stripping_takes_one_note, 2, {0}},
    };
    return trio_tell(story, GR_COUNT(story));
}
