// Tests the repair of a paged key whose delete a replica has missed (offer_pages-4), on three nodes.
#include "core/data/pages.h"
#include "test/unit/large_keys.h"

enum { PARTS_MAX = MEMBERS / 2 }; // page by page, there are two for each member

// One node of the pair initiates their exchanges, so the stale one is the first owner or the last.
static int stale, other;

static void miss_delete(void)
{
    fill();
    trio_mend();
    trio_cut(stale);
    trio_expect(B, "DEL z", "1");
}

static void expect_repair(const char *members)
{
    trio_drop(GR_MSG_DELTA, true);
    uint64_t parts = trio_sent(GR_MSG_PART);
    trio_link(stale, B, true);
    trio_pass(90000);
    trio_check(trio_sent(GR_MSG_PART) - parts <= PARTS_MAX, "the members are not sent");
    trio_check(trio_reached(stale, GR_PROBE_WHOLE_STATE) == 1, "the repair is one write");
    trio_drop(GR_MSG_DELTA, false);
    trio_mend();
    trio_everywhere("ZRANGE z 0 -1", members);
    trio_check(gr_sum_equal(trio_sum(stale), trio_sum(other)), "the replicas are equal");
}

static void repairs_a_delete(void)
{
    miss_delete();
    expect_repair("[]");
    trio_check(trio_reached(stale, GR_PROBE_GENERATION_SWITCHED) == 1, "no row is visited");
    trio_nothing_is_left("z");
}

static void repairs_a_new_key(void)
{
    miss_delete();
    trio_expect(B, "ZADD z 1 new 2 m7", "2");
    expect_repair("[new m7]");
}

static void keeps_unseen_additions(void)
{
    miss_delete();
    trio_expect(B, "ZADD z 1 new", "1");
    trio_expect(stale, "ZADD z 2 unseen 3 m9", "1");
    expect_repair("[new unseen m9]");
}

// pending_write-2. The new key is not paged at B, and the stale node stores it in slices.
static void a_restart_completes_the_write(void)
{
    fill();
    trio_config(B)->page_rows = 1000;
    restart_all();
    trio_cut(stale);
    trio_expect(B, "DEL z", "1");
    trio_expect(B, "ZADD z 1 a 2 b 3 c 4 d 5 e 6 f", "6");
    trio_drop(GR_MSG_DELTA, true);
    trio_link(stale, B, true);
    for (int ms = 0; ms < 90000 && trio_rows(stale, GR_DISK_PENDING) == 0; ms++)
        trio_pass(1);
    trio_check(
        trio_reached(stale, GR_PROBE_WHOLE_STATE) == 1 && trio_rows(stale, GR_DISK_PENDING) > 0,
        "the write is pending");
    trio_cut(stale);
    trio_restart(stale);
    trio_pass(1000);
    trio_expect(stale, "ZRANGE z 0 -1", "[a b c d e f]");
}

static void two_paged_keys_use_pages(void)
{
    miss_delete();
    trio_expect(B, "ZADD z 1 a 2 b 3 c 4 d 5 e 6 f", "6");
    trio_mend();
    trio_check(trio_reached(stale, GR_PROBE_WHOLE_STATE) == 0, "no whole state is sent");
    trio_everywhere("ZRANGE z 0 -1", "[a b c d e f]");
}

static int tables;

static bool count_tables(int from, int to, const struct gr_message *message, size_t frame_bytes)
{
    (void)from, (void)to, (void)frame_bytes;
    tables += message->type == GR_MSG_PART && message->part.number == GR_PART_TABLE;
    return false;
}

// durability-5. In this mode, the write of a client is reported twice.
static void continues_once_after_the_state(void)
{
    for (int node = A; node < TRIO; node++)
        trio_config(node)->durability = GR_DURABILITY_INTERVAL;
    miss_delete();
    trio_expect(B, "ZADD z 1 new 2 m7", "2");
    tables = 0;
    trio_watch(count_tables);
    trio_drop(GR_MSG_DELTA, true);
    trio_link(stale, B, true);
    trio_repair(stale); // the paged replica initiates the exchange
    expect_repair("[new m7]");
    trio_watch(NULL);
    trio_check(tables == 2, "the pages are compared once before the state, and once after it");
}

#define AT_BOTH_ENDS(story)                                                                        \
    static void story##_at_a(void)                                                                 \
    {                                                                                              \
        stale = A, other = C;                                                                      \
        story();                                                                                   \
    }                                                                                              \
    static void story##_at_c(void)                                                                 \
    {                                                                                              \
        stale = C, other = A;                                                                      \
        story();                                                                                   \
    }
AT_BOTH_ENDS(repairs_a_delete)
AT_BOTH_ENDS(repairs_a_new_key)
AT_BOTH_ENDS(keeps_unseen_additions)
AT_BOTH_ENDS(a_restart_completes_the_write)
AT_BOTH_ENDS(two_paged_keys_use_pages)
AT_BOTH_ENDS(continues_once_after_the_state)

int main(void)
{
    static const struct trio_story story[] = {
        {"the first owner has missed a delete", repairs_a_delete_at_a, 2, {0}},
        {"the last owner has missed a delete", repairs_a_delete_at_c, 2, {0}},
        {"the first owner has missed a new key", repairs_a_new_key_at_a, 2, {0}},
        {"the last owner has missed a new key", repairs_a_new_key_at_c, 2, {0}},
        {"the first owner keeps unseen additions", keeps_unseen_additions_at_a, 1, {0}},
        {"the last owner keeps unseen additions", keeps_unseen_additions_at_c, 1, {0}},
        {"the first owner restarts", a_restart_completes_the_write_at_a, 1, {0}},
        {"the last owner restarts", a_restart_completes_the_write_at_c, 1, {0}},
        {"the first owner has missed a paged key", two_paged_keys_use_pages_at_a, 2, {0}},
        {"the last owner has missed a paged key", two_paged_keys_use_pages_at_c, 2, {0}},
        {"the first owner continues once", continues_once_after_the_state_at_a, 2, {0}},
        {"the last owner continues once", continues_once_after_the_state_at_c, 2, {0}},
    };
    return trio_tell(story, GR_COUNT(story));
}
