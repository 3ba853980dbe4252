// Tests of faults and rare timing during operations on large keys, on three nodes with tiny pages and batches.
#include "core/inside.h"
#include "store/store.h"
#include "test/unit/large_keys.h"

// transaction_limits-1. The replicas differ, so the second command repeats a removal of the first.
// Together they fill one write.
static void names_a_removed_member_again(void)
{
    use_tiny_sizes(BATCH);
    trio_expect(A, "SADD s a b c d e f", "6");
    trio_cut(B);
    trio_expect(A, "SADD s a-member-with-a-long-name", "1");
    trio_cut(C);
    trio_link(A, B, true);
    uint64_t full = trio_reached(A, GR_PROBE_WRITE_FULL);
    trio_expect(A, "MULTI", "OK");
    queue(A, "SREM s a b c a-member-with-a-long-name");
    queue(A, "SREM s d a-member-with-a-long-name");
    trio_expect(A, "EXEC", "[4 1]");
    trio_check(trio_reached(A, GR_PROBE_WRITE_FULL) == full, "the block is one write");
}

// exceptions-2. An unused dot leaves a gap in A's clock. The share of C makes the DEL scan the key,
// and one read of that scan has all its members.
static void clears_few_pages_behind_a_gap(void)
{
    for (int node = A; node < TRIO; node++) {
        trio_config(node)->page_rows = 1;
        trio_config(node)->inline_bytes_max = trio_config(node)->cache_bytes_max = 0;
    }
    restart_all();
    trio_expect(A, "ZADD z 1 a 2 b 3 c", "3");
    alone(C, "ZINCRBY z 1 a", "2");
    trio_mend();
    trio_leave_gap(A, "{z}other");
    trio_expect(A, "DEL z", "1");
    trio_check(trio_reached(A, GR_PROBE_CLEAR_SCANNED) == 1, "the key is scanned once");
    trio_everywhere("EXISTS z", "0");
}

// leftover-1. An unused dot leaves a gap in A's clock, so the contexts stay. Only B has a paged key.
static void hashes_are_equal_behind_a_gap(void)
{
    trio_config(B)->page_rows = 1;
    trio_config(B)->inline_bytes_max = 0;
    restart_all();
    trio_expect(A, "ZADD z 1 a 2 b 3 c", "3");
    trio_leave_gap(A, "{z}other");
    trio_mend();
    alone(B, "ZADD z 9 unseen", "1");
    trio_drop(GR_MSG_DELTA, true);
    trio_heal();
    trio_drop(GR_MSG_DELTA, false);
    trio_expect(A, "MULTI", "OK");
    queue(A, "DEL z");
    queue(A, "ZADD z 4 a 5 b");
    trio_expect(A, "EXEC", "[1 2]");
    trio_mend();
    trio_everywhere("ZRANGE z 0 -1", "[a b unseen]");
    trio_check(gr_sum_equal(trio_sum(A), trio_sum(B)), "the replicas have equal hashes");
}

// leftover-1. The write takes several steps, also at the replicas whose key has no pages.
static void hashes_are_equal_after_a_wide_write(void)
{
    for (int node = A; node < TRIO; node++)
        trio_config(node)->batch_elements = BATCH;
    trio_config(B)->page_rows = 1;
    trio_config(B)->inline_bytes_max = 0;
    restart_all();
    trio_leave_gap(A, "{z}other");
    trio_expect(A, "ZADD z 1 a 2 b 3 c", "3");
    trio_mend();
    trio_expect(A, "MULTI", "OK");
    queue(A, "DEL z");
    queue(A, "ZADD z 1 d 2 e 3 f 4 g 5 h 6 i 7 j 8 k 9 l");
    trio_expect(A, "EXEC", "[1 9]");
    trio_mend();
    trio_check(gr_sum_equal(trio_sum(A), trio_sum(B)) && gr_sum_equal(trio_sum(C), trio_sum(B)),
        "the replicas have equal hashes");
}

// B's record has a context that its clock implies, because its sweep has not come yet.
static void strips_the_context_of_a_copy(void)
{
    trio_anew_with(2);
    trio_drop(GR_MSG_DELTA, true);
    trio_expect(A, "SET {k}missed 1", "OK");
    trio_drop(GR_MSG_DELTA, false);
    trio_expect(A, "SET k 1", "OK");
    struct gr_node *node = (struct gr_node *)trio_node(B);
    for (uint32_t p = 0; p < node->ring->partitions; p++)
        node->partition[p].awaited_count = 0;
    trio_mend();
    trio_ring("B", "ABC");
    trio_mend();
    struct gr_record stored = trio_stored(B, "k");
    trio_check(!gr_context_empty(&stored.context), "B has the context");
    trio_ring("C", "ABC");
    trio_mend();
    stored = trio_stored(C, "k");
    trio_check(stored.count == 1 && gr_context_empty(&stored.context), "C has stripped it");
}

// get-6. B is ahead, shows the elements and fails before it sends their values. A and C have sent theirs.
static void reads_without_a_lost_leader(void)
{
    trio_skip_terms();
    use_tiny_sizes(GR_WRITE_ELEMENTS);
    trio_expect(A, "RPUSH l 1 2 3 4 5 6", "6");
    trio_mend();
    alone(B, "RPUSH l 7", "7");
    trio_cut(C);
    trio_link(B, C, true);
    trio_props("default", "r", "2");
    trio_delay(B, true);
    trio_begin(C, "LRANGE l 0 1");
    for (int ms = 0; ms < 1000 && trio_reached(C, GR_PROBE_GET_ASKED_AGAIN) == 0; ms++)
        trio_pass(1);
    trio_link(A, C, true);
    trio_link(B, C, false);
    trio_expect(C, "", "[1 2]");
    trio_check(trio_reached(C, GR_PROBE_GET_ASKED_AGAIN) > 0, "B was asked for its values");
}

static void corrupt_member(int node, const char *member)
{
    struct gr_arena arena = {0};
    struct gr_key key = gr_key_make(gr_bytes_text("default"), gr_bytes_text("z"));
    struct gr_record stored = trio_stored(node, "z");
    struct gr_store_batch *batch = gr_store_batch_new();
    gr_store_batch_put(batch,
        gr_disk_element_key(
            &arena, &key, stored.folder, stored.folder->element[0].type, gr_bytes_text(member)),
        gr_bytes_text("corrupt"));
    uint64_t number;
    trio_check(gr_store_apply(trio_store(node), batch, &number) == GR_OK, "the row is overwritten");
    gr_store_batch_free(batch);
    gr_arena_deinit(&arena);
}

// steps-4. The page that repair brings is unreadable at B, and readable once the corrupt row is discarded.
static void repairs_a_corrupt_page(void)
{
    fill();
    trio_mend();
    alone(A, "ZADD z 50 late", "1");
    corrupt_member(B, "late");
    trio_link(A, B, true);
    trio_repair(A);
    trio_pass(1000);
    trio_check(trio_reached(B, GR_PROBE_PAGES_DISCARDED) > 0, "rows are discarded");
    trio_mend();
    trio_everywhere("ZCARD z", "41");
    trio_everywhere("ZSCORE z late", "50");
}

// pages-1.
static void restores_a_lost_expiry_row(void)
{
    fill();
    trio_expect(A, "EXPIRE z 100000", "1");
    trio_mend();
    struct gr_arena arena = {0};
    struct gr_key key = gr_key_make(gr_bytes_text("default"), gr_bytes_text("z"));
    struct gr_store_batch *batch = gr_store_batch_new();
    gr_store_batch_delete(batch, gr_disk_element_key(&arena, &key, trio_stored(B, "z").folder,
                                     GR_TYPE_END, gr_bytes(NULL, 0)));
    uint64_t number;
    trio_check(gr_store_apply(trio_store(B), batch, &number) == GR_OK, "the row is deleted");
    gr_store_batch_free(batch);
    gr_arena_deinit(&arena);
    trio_check(trio_ask(B, "TTL z")[0] == '9', "the key still has its TTL");
    trio_mend();
    struct gr_record stored = trio_stored(B, "z");
    trio_check(gr_record_elements(&stored) == MEMBERS + 1, "all rows are back");
}

// damage-6. A scan reads only the intact row of the key, and the key is removed afterwards.
static void restores_a_key_that_a_scrub_has_counted(void)
{
    use_tiny_sizes(GR_WRITE_ELEMENTS);
    for (int i = 0; i < 150; i++)
        trio_check(trio_ask(A, "SADD z m%d", i)[0] == '1', "a member is added");
    uint32_t rows = trio_rows(B, GR_DISK_RECORD);
    for (int ms = -TRIO_SCRUB_PAGE_MS; ms < 5 * TRIO_SCRUB_PAGE_MS; ms += TRIO_SCRUB_PAGE_MS / 2) {
        if (ms >= 0) { // the first scrub is in progress
            trio_restart_without(B, NULL);
            trio_pass(ms);
        }
        corrupt_member(B, "m7");
        trio_expect(B, "SISMEMBER z m7", "1");
        trio_mend();
        bool is_restored = trio_rows(B, GR_DISK_RECORD) == rows;
        trio_check(is_restored, "repair restores the key");
        if (!is_restored)
            return;
        trio_expect(B, "SCARD z", "150");
    }
}

// offer_pages-3. B has merged all pages of a key, and the head is still on its way.
static void repair_up_to_the_head(int initiator)
{
    use_tiny_sizes(GR_WRITE_ELEMENTS);
    alone(A, "SADD z a b c d e f g", "7");
    alone(A, "SREM z g", "1"); // only the head has this dot
    trio_drop(GR_MSG_PROBE, true);
    trio_delay(B, true);
    trio_link(A, B, true);
    trio_short_of_memory(true);
    trio_repair(initiator);
    struct gr_record stored = GR_RECORD_NOTHING;
    for (int ms = 0; ms < 10000 && gr_record_elements(&stored) < 6; ms += 10) {
        trio_pass(10);
        stored = trio_stored(B, "z");
    }
    trio_short_of_memory(false);
    trio_check(gr_record_elements(&stored) == 6, "the pages arrive");
}

static void expect_all_members(void)
{
    trio_pass(TRIO_DELAY_MS);
    trio_delay(B, false);
    trio_drop(GR_MSG_PROBE, false);
    trio_mend();
    trio_everywhere("SCARD z", "6");
}

static void finds_corruption_before_the_head(void)
{
    repair_up_to_the_head(B);
    corrupt_member(B, "a");
    trio_begin(B, "SISMEMBER z a");
    trio_pass(1);
    trio_check(trio_reached(B, GR_PROBE_DAMAGE_FOUND) == 1, "the corruption is detected");
    trio_pass(TRIO_DELAY_MS / 4); // The second scrub sums the partition without the discarded rows.
    trio_event(
        B, (struct gr_event){.type = GR_EVENT_REPAIR, .repair = {GR_REPAIR_SCRUB, GR_REPAIR_ALL}});
    trio_expect(B, "", "1");
    expect_all_members();
}

static void loses_the_key_before_the_head(void)
{
    repair_up_to_the_head(A);
    trio_lose(B, "z");
    expect_all_members();
}

// horizon-1. The expiry resets a share of each field, which takes several steps. Pruning begins between them.
static void expires_while_its_actor_retires(void)
{
    enum { EXPIRY_MS_MAX = 200000 };
    for (int node = A; node < TRIO; node++)
        trio_config(node)->batch_elements = BATCH;
    restart_all();
    for (int i = 0; i < MEMBERS; i++)
        trio_check(trio_ask(A, "HINCRBY h f%d 1", i)[0] == '1', "a field is added");
    trio_expect(A, "EXPIRE h 1", "1");
    for (int ms = 0; ms < EXPIRY_MS_MAX && trio_reached(A, GR_PROBE_WRITE_PENDING) == 0; ms++)
        trio_pass(1);
    trio_check(trio_rows(A, GR_DISK_PENDING) > 0, "the write is pending");
    trio_horizon();
    trio_everywhere("EXISTS h", "0");
    trio_check(trio_rows(A, GR_DISK_PENDING) == 0, "the write has finished");
}

// execute-5. The owners are about to stop, so C coordinates without a replica and remembers its increment.
static void reads_a_field_beside_its_own_share(void)
{
    trio_anew_with(2);
    use_tiny_sizes(GR_WRITE_ELEMENTS);
    trio_expect(A, "HSET h a 1 b 2 c 3 d 4 e 5 f 6 g 7 i 8", "8");
    trio_mend();
    for (int node = A; node <= B; node++)
        trio_event(
            node, (struct gr_event){.type = GR_EVENT_SERVICE, .service = GR_SERVICE_DRAINING});
    trio_set(GR_AGREED_CONDITIONAL, GR_CONDITIONAL_AVAILABLE); // for the DEL after a read
    trio_expect(C, "HINCRBY h d 10", "14");
    trio_expect(C, "MULTI", "OK");
    queue(C, "HGET h a");
    queue(C, "HGET h d");
    queue(C, "HLEN h");
    trio_expect(C, "EXEC", "[1 14 8]");
    trio_expect(C, "MULTI", "OK");
    queue(C, "HGETALL h");
    queue(C, "DEL h");
    trio_expect(C, "EXEC", "[[a 1 b 2 c 3 d 14 e 5 f 6 g 7 i 8] 1]");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"a block names a removed member again", names_a_removed_member_again, 2, {0}},
        {"a clear scans few pages behind a gap", clears_few_pages_behind_a_gap, 1, {0}},
        {"equal replicas have equal hashes behind a gap", hashes_are_equal_behind_a_gap, 1, {0}},
        {"equal replicas have equal hashes after a wide write", hashes_are_equal_after_a_wide_write,
            1, {0}},
        {"a new owner strips the context of a copy", strips_the_context_of_a_copy, 1, {0}},
        {"a read survives the loss of the replica that is ahead", reads_without_a_lost_leader, 1,
            {0}},
        {"repair meets a corrupt page", repairs_a_corrupt_page, 1, {0}},
        {"repair restores a lost expiry row", restores_a_lost_expiry_row, 1, {0}},
        {"repair restores a key that a scrub has counted", restores_a_key_that_a_scrub_has_counted,
            1, {0}},
        {"corruption during repair deletes nothing", finds_corruption_before_the_head, 1, {0}},
        {"a silent loss during repair deletes nothing", loses_the_key_before_the_head, 1, {0}},
        {"a block reads a field beside its own share", reads_a_field_beside_its_own_share, 2, {0}},
        {"an expiry outlasts its actor", expires_while_its_actor_retires, 2, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
