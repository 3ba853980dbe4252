// Tests of the collection of flush watermarks on three nodes (src/core/replica/survey.c).
#include "core/data/floor.h"
#include "test/trio.h"

static uint32_t floors_at(int node)
{
    return trio_rows(node, GR_DISK_FLOOR);
}

static void check_kept(const char *what)
{
    trio_check(floors_at(A) > 0 && floors_at(B) > 0 && floors_at(C) > 0, what);
}

static void check_collected(void)
{
    for (int node = A; node < TRIO; node++) {
        trio_check(floors_at(node) == 0, "no watermark is stored");
        trio_check(!gr_node_horizon(trio_node(node)).has_floors, "no round is wanted");
    }
}

static void use_bucket(void)
{
    trio_props("b", "basic_quorum", "true");
    trio_everywhere("GR.BUCKET USE b", "OK");
}

static void write_key(void)
{
    use_bucket();
    trio_expect(A, "SET k old", "OK");
    trio_mend();
}

static void flush(void)
{
    trio_expect(A, "FLUSHDB", "OK");
    trio_pass(5000);
}

static uint64_t digest_of(const char *bucket)
{
    return gr_node_flush_digest(trio_node(B), gr_bytes_text(bucket));
}

static void collects_after_a_round(void)
{
    write_key();
    flush();
    trio_expect(B, "SET new 1", "OK");
    trio_mend();
    check_kept("watermarks stay until a round");
    trio_check(gr_node_horizon(trio_node(C)).has_floors, "a round is wanted");
    trio_horizon();
    check_collected();
    trio_check(trio_sent(GR_MSG_SURVEY) == 2, "only one member has surveyed");
    trio_restart(B);
    trio_mend();
    check_collected();
    trio_everywhere("KEYS *", "[new]");
    flush();
    trio_everywhere("KEYS *", "[]");
}

static void keeps_databases(void)
{
    trio_expect(A, "SET k old", "OK");
    trio_expect(A, "FLUSHALL", "OK");
    flush();
    trio_check(!gr_node_horizon(trio_node(A)).has_floors, "no round is wanted");
    write_key();
    uint32_t before = floors_at(A);
    flush();
    trio_horizon();
    trio_check(floors_at(A) == before, "only the named bucket is collected");
}

static void frees_the_limit(void)
{
    write_key();
    for (int i = 0; i < 32; i++)
        trio_ask(A, "SET %d v", i);
    for (int i = 0; i < GR_FLOOR_BUCKETS_MAX; i++) {
        const char *name = trio_ask(A, "ECHO b%d", i);
        trio_props(name, "r", "2");
        trio_ask(A, "GR.BUCKET USE %s", name);
        trio_expect(A, "FLUSHDB", "OK");
    }
    trio_expect(B, "FLUSHDB", "-ERR");
    trio_pass(5000);
    trio_horizon();
    check_collected();
    trio_check(trio_sent(GR_MSG_SURVEY) > 2, "the survey has several batches");
    trio_expect(B, "DBSIZE", "33");
    trio_expect(B, "FLUSHDB", "OK");
}

// The copy has the same clock as the other stores have after the flush.
static void restored_copy(void)
{
    write_key();
    trio_horizon();
    trio_copy_disk(C);
    flush();
    trio_restart(A); // It sees the earlier round as new.
    trio_mend();
    check_kept("a round before the flush does not count");
    trio_horizon();
    check_collected();
    trio_restore_disk(C);
    trio_mend();
    trio_everywhere("GET k", "nil");
    for (int node = A; node < TRIO; node++)
        trio_check(trio_rows(node, GR_DISK_RECORD) == 0, "the flushed row is gone");
}

static void slow_purge(void)
{
    write_key();
    trio_event(C, (struct gr_event){.type = GR_EVENT_STORE, .status = GR_ERR_STALLED});
    flush();
    trio_event(C, (struct gr_event){.type = GR_EVENT_STORE, .status = GR_OK});
    trio_horizon(); // C purges only during this round
    check_kept("the round must begin after the purge of every member");
    trio_horizon();
    check_collected();
    trio_everywhere("GET k", "nil");
}

static void member_without_watermark(void)
{
    trio_anew_with(2);
    write_key();
    trio_cut(C);
    flush();
    trio_horizon();
    check_kept("the survey gives the watermark to a member that has missed it");
    trio_horizon();
    check_collected();
}

static void lost_answer(void)
{
    write_key();
    flush();
    trio_drop(GR_MSG_SURVEYED, true);
    trio_horizon();
    check_kept("nothing is collected without all answers");
    trio_drop(GR_MSG_SURVEYED, false);
    trio_horizon();
    check_collected();
}

static void lost_collect(void)
{
    write_key();
    flush();
    trio_drop(GR_MSG_COLLECT, true);
    trio_horizon();
    check_kept("the watermark returns from those that kept it");
    trio_drop(GR_MSG_COLLECT, false);
    trio_horizon();
    check_collected();
    trio_everywhere("GET k", "nil");
}

static bool has_sent_collect;

static bool delays_collect(int from, int to, const struct gr_message *message, size_t frame_bytes)
{
    (void)from, (void)to, (void)frame_bytes;
    has_sent_collect |= message->type == GR_MSG_COLLECT;
    return message->type == GR_MSG_COLLECT;
}

static void flush_overtakes_collect(void)
{
    write_key();
    flush();
    has_sent_collect = false;
    trio_watch(delays_collect);
    trio_begin_round();
    for (int ms = 0; ms < 60000 && !has_sent_collect; ms += 10)
        trio_pass(10);
    trio_check(has_sent_collect, "COLLECT is in flight");
    trio_expect(A, "SET k newer", "OK");
    trio_expect(A, "FLUSHDB", "OK");
    trio_deliver_delayed();
    trio_watch(NULL);
    check_kept("a watermark that has risen stays");
    trio_everywhere("GET k", "nil");
}

// The message is the last one from A, because its sequence number is far ahead.
static void unusual_collect(void)
{
    write_key();
    flush();
    trio_drop(GR_MSG_SURVEYED, true);
    trio_horizon();
    struct gr_floor named[] = {{.partition = GR_PARTITIONS_MAX - 1}, {0}, {0}};
    named[1].partition = gr_ring_partition(
        trio_config(B)->ring, gr_key_make(gr_bytes_text("b"), gr_bytes_text("k")).slot);
    named[1].bucket = gr_bytes_text("b");
    named[1].below = *gr_node_clock(trio_node(B), named[1].partition);
    named[2] = named[1];
    struct gr_message message = {.type = GR_MSG_COLLECT,
        .run = trio_config(A)->run,
        .to = trio_config(B)->run,
        .sequence = UINT32_MAX,
        .floors = {named, GR_COUNT(named)},
        .collect.round = trio_config(B)->called};
    uint32_t before = floors_at(B);
    uint64_t digest = digest_of("");
    trio_event(B, (struct gr_event){.type = GR_EVENT_MESSAGE, .peer = A, .message = &message});
    trio_check(floors_at(B) == before - 1 && digest_of("") == digest, "one watermark is removed");
}

static void restart_needs_a_scan(void)
{
    write_key();
    flush();
    trio_restart(C);
    trio_horizon();
    check_kept("a loaded watermark waits for a scan");
    trio_horizon();
    check_collected();
}

static void waits_for_switchover(void)
{
    for (int node = A; node < TRIO; node++) {
        trio_config(node)->spoken = GR_SPOKEN_OLDEST;
        trio_restart(node);
    }
    write_key();
    flush();
    trio_horizon();
    trio_check(!gr_node_horizon(trio_node(A)).has_floors, "no round is wanted");
    check_kept("nothing is collected before the switchover");
    for (int node = A; node < TRIO; node++)
        trio_event(node, (struct gr_event){.type = GR_EVENT_SPOKEN, .spoken = GR_SPOKEN_SURVEY});
    trio_horizon();
    check_collected();
}

static void keeps_digests(void)
{
    write_key();
    uint64_t all_before = digest_of(""), own_before = digest_of("b");
    flush();
    uint64_t all = digest_of(""), own = digest_of("b");
    trio_check(all != all_before && own != own_before, "a flush changes the digests");
    trio_horizon();
    check_collected();
    trio_check(digest_of("") == all && digest_of("b") == own, "a collection keeps them");
    trio_restart(B);
    trio_check(digest_of("") == all && digest_of("b") == own, "a restart keeps them");
    trio_check(digest_of("other") == 0 && digest_of("default") == 0, "other buckets have none");
}

static void paged_key(void)
{
    for (int node = A; node < TRIO; node++) {
        trio_config(node)->inline_bytes_max = 16;
        trio_config(node)->page_rows = 4;
        trio_restart(node);
    }
    write_key();
    flush();
    for (int i = 0; i < 12; i++)
        trio_ask(A, "HSET h field%d value", i);
    trio_horizon();
    check_collected();
    for (int node = A; node < TRIO; node++)
        trio_restart_without(node, NULL); // The next purge is slow.
    trio_expect(A, "FLUSHALL", "OK");
    trio_check(gr_node_stats(trio_node(A)).uncleared > 0, "another bucket is being purged");
    trio_everywhere("SCAN 0 TYPE hash", "[0 [h]]");
    trio_everywhere("HLEN h", "12");
    trio_mend();
    trio_check(gr_node_stats(trio_node(A)).cleared == 0, "that purge leaves the key alone");
    flush();
    trio_everywhere("HLEN h", "0");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"watermarks are collected after a pruning round", collects_after_a_round, 2, {0}},
        {"the watermarks of databases stay", keeps_databases, 2, {0}},
        {"collected buckets do not count toward the limit", frees_the_limit, 2, {0}},
        {"a restored copy brings no flushed key back", restored_copy, 1, {0}},
        {"a member with a late purge delays the collection", slow_purge, 2, {0}},
        {"a member without the watermark delays the collection", member_without_watermark, 2, {0}},
        {"a lost answer delays the collection", lost_answer, 2, {0}},
        {"a lost COLLECT is made up for", lost_collect, 2, {0}},
        {"a late COLLECT does not undo a flush", flush_overtakes_collect, 2, {0}},
        {"a COLLECT may name a watermark twice, or a wrong partition", unusual_collect, 2, {0}},
        {"a restart repeats the purge", restart_needs_a_scan, 2, {0}},
        {"collection begins at the switchover", waits_for_switchover, 2, {0}},
        {"a backup sees flushes, but not their collection", keeps_digests, 2, {0}},
        {"a paged key outlasts the watermark", paged_key, 2, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
