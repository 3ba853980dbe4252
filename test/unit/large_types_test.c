// Tests that a paged key changes its type like a small one.
#include <stdio.h>
#include <string.h>

#include "base/random.h"
#include "test/unit/large_keys.h"

enum { REPAIR_MS = 30000 };

// ---- a string beside elements ----------------------------------------------------------------

// value-5. That node has missed all of z, and assigns the dot of a SET.
static void overwrite_unseen(int node, const char *set)
{
    trio_cut(node);
    for (int i = 0; i < MEMBERS; i++)
        trio_check(trio_ask(B, "ZADD z %d m%d", i, i)[0] == '1', "a member is added");
    trio_pass(10);
    trio_link(node, B, true);
    trio_expect(node, set, "OK");
}

// Each command meets the string while the replicas differ, and again after repair.
static void overwrites_at_an_owner_that_is_behind(void)
{
    static const char *const then[][3] = {{"ZADD z 1 a", "-WRONGTYPE", "7"}, {"INCR z", "8", "8"},
        {"APPEND z 0", "2", "70"}, {"EXPIRE z 100000", "1", "7"}, {"SET z 9", "OK", "9"},
        {"GETDEL z", "7", "nil"}, {"RENAME z other", "OK", "nil"}, {"TYPE z", "string", "7"}};
    use_tiny_sizes(GR_WRITE_ELEMENTS);
    for (size_t i = 0; i < 2 * GR_COUNT(then); i++) {
        int node = i / 2 % 2 == 0 ? A : C;
        overwrite_unseen(node, "SET z 7");
        trio_expect(B, "GET z", "7");
        if (i % 2 == 1)
            trio_mend();
        trio_expect(node, then[i / 2][0], then[i / 2][1]);
        trio_mend();
        trio_everywhere("GET z", then[i / 2][2]);
        (void)trio_ask(B, "DEL z");
        trio_everywhere("EXISTS z", "0");
    }
}

// The hidden members expire with the string, also if they must be scanned for that.
static void expires_with_the_string(void)
{
    use_tiny_sizes(GR_WRITE_ELEMENTS);
    trio_cut(C);
    trio_expect(B, "ZINCRBY z 1 counted", "1");
    trio_cut(A);
    trio_heal();
    overwrite_unseen(C, "SET z text PX 1000000");
    trio_mend();
    trio_everywhere("GET z", "text");
    trio_pass(1000000);
    trio_everywhere("EXISTS z", "0");
    trio_expect(C, "ZADD z 1 new", "1");
    trio_everywhere("ZRANGE z 0 -1", "[new]");
}

// value-5. The members are later than the string, and have not seen it.
static void hide_a_string(void)
{
    use_tiny_sizes(GR_WRITE_ELEMENTS);
    alone(C, "SET z text", "OK");
    trio_pass(10);
    add_members();
    trio_mend();
    trio_everywhere("ZCARD z", "40");
}

// value-6. Only A and B have stored a member that is later than the string, and have removed it again.
static void forgets_a_removed_member(void)
{
    for (int round = 0; round < 2; round++) {
        (void)trio_ask(A, "DEL z");
        use_tiny_sizes(GR_WRITE_ELEMENTS);
        trio_cut(C);
        add_members();
        trio_pass(10);
        trio_expect(C, "SET z text", "OK");
        trio_pass(10);
        trio_expect(A, "ZADD z 50 late", "1");
        if (round == 1) { // B gets the string before the removal
            trio_cut(A);
            trio_link(B, C, true);
            trio_pass(REPAIR_MS);
            trio_expect(B, "ZCARD z", "41");
        }
        trio_expect(A, "ZREM z late", "1");
        trio_mend();
        trio_everywhere("GET z", "text");
    }
}

// keys-5. A has not received the string, and C has nothing else.
static void scans_for_the_string(void)
{
    use_tiny_sizes(GR_WRITE_ELEMENTS);
    overwrite_unseen(C, "SET z text");
    trio_cut(B);
    trio_link(A, C, true);
    trio_expect(A, "SCAN 0 COUNT 100000 TYPE string", "[0 [z]]");
}

// value-5. While the key gets its bound, the latest timestamp is that of some members only.
static void hide_a_string_of_an_old_key(void)
{
    hide_a_string();
    make_old();
    trio_everywhere("ZCARD z", "40");
    trio_mend();
    trio_everywhere("ZCARD z", "40");
    struct gr_record stored = trio_stored(B, "z");
    trio_check(stored.count == 1, "the string is still stored");
}

// The transaction of a token clears the key.
static void counts_in_an_expired_old_key(void)
{
    fill();
    make_old();
    trio_expect(A, "PEXPIRE z 10", "1");
    trio_pass(20);
    const char *token = trio_ask(B, "GR.TICKET z");
    trio_check(strcmp(trio_ask(B, "GR.INCR z BY 5 ID %s", token), "5") == 0,
        "the increment of the expired key starts from zero");
    trio_everywhere("GET z", "5");
}

// Only C has the longer TTL. The coordinator A reads it, and the receiving node B cannot.
static void counts_in_a_key_with_two_ttls(void)
{
    fill();
    make_old();
    trio_expect(A, "PEXPIRE z 1000", "1");
    trio_drop(GR_MSG_BEGIN, true);
    trio_drop(GR_MSG_REPAIR, true);
    trio_props("default", "w", "1");
    trio_add_prop("default", "r", "1");
    alone(C, "PEXPIRE z 100000", "1");
    trio_props("default", "w", "2");
    trio_link(A, C, true);
    trio_pass(1100);
    const char *token = trio_ask(B, "GR.TICKET z");
    const char *reply = trio_ask(B, "GR.INCR z BY 5 ID %s", token);
    trio_check(strcmp(reply, "-WRONGTYPE") == 0, reply);
}

// ---- one block, two sizes --------------------------------------------------------------------

enum { BLOCKS = 120, BLOCK_COMMANDS = 7, TRANSCRIPT_BYTES = 2048 };

// B holds a share, so the bound proves no clear at A. No command counts before the last member is gone.
static void begin_with_removals(int node)
{
    trio_cut(A);
    trio_expect(B, "ZINCRBY z 0 m0", "0");
    trio_mend();
    trio_expect(node, "MULTI", "OK");
    for (int i = 0; i < MEMBERS; i += 2)
        trio_check(
            strcmp(trio_ask(node, "ZREM z m%d m%d", i, i + 1), "QUEUED") == 0, "ZREM is queued");
}

// Each block finds z filled, and ends with what z has become.
static void run_blocks(char transcript[BLOCKS][TRANSCRIPT_BYTES])
{
    static const char *const command[] = {"ZREMRANGEBYRANK z 0 -1", "ZREMRANGEBYRANK z 0 -2",
        "ZREMRANGEBYSCORE z 0 +inf", "ZPOPMIN z 39", "ZPOPMAX z", "ZREM z m0 m39", "ZADD z 3 a",
        "ZINCRBY z 1 m39", "ZCARD z", "ZRANK z m39", "SADD z a b c d e f", "SREM z a", "SCARD z",
        "HSET z a 1 b 2", "HINCRBY z c 1", "HLEN z", "RPUSH z a b c d e f", "LPOP z", "LLEN z",
        "LTRIM z 1 -1", "INCR z", "DEL z", "TYPE z", "EXISTS z", "EXPIRE z 100000", "PERSIST z"};
    static const char *const last[] = {"TYPE z", "ZCARD z", "SCARD z", "HLEN z", "LLEN z"};
    enum { EMPTYING = 4 }; // the first commands
    struct gr_random random;
    gr_random_init(&random, 2);
    for (int block = 0; block < BLOCKS; block++) {
        int node = block % TRIO;
        (void)trio_ask(A, "DEL z");
        add_members();
        if (block >= BLOCKS / 2)
            begin_with_removals(node);
        else
            trio_expect(node, "MULTI", "OK");
        for (int i = 0; i < BLOCK_COMMANDS; i++)
            queue(node, command[gr_random_below(&random, i == 1 ? EMPTYING : GR_COUNT(command))]);
        for (size_t i = 0; i < GR_COUNT(last); i++)
            queue(node, last[i]);
        int size = snprintf(transcript[block], TRANSCRIPT_BYTES, "%s", trio_ask(node, "EXEC"));
        for (size_t i = 0; i < GR_COUNT(last) && size < TRANSCRIPT_BYTES; i++)
            size += snprintf(transcript[block] + size, (size_t)(TRANSCRIPT_BYTES - size), " %s",
                trio_ask(C, "%s", last[i]));
        trio_check(size < TRANSCRIPT_BYTES, "the replies fit");
    }
}

// working-7, working-8. Blocks that empty a key and fill it as another type.
static void replies_as_for_a_small_key(void)
{
    static char small[BLOCKS][TRANSCRIPT_BYTES], paged[BLOCKS][TRANSCRIPT_BYTES];
    run_blocks(small);
    use_tiny_sizes(GR_WRITE_ELEMENTS);
    run_blocks(paged);
    for (int block = 0; block < BLOCKS; block++) {
        bool same = strcmp(small[block], paged[block]) == 0;
        if (!same)
            printf("# block %d\n# small: %s\n# paged: %s\n", block, small[block], paged[block]);
        trio_check(same, "a paged key gives the same replies");
    }
}

// working-9. The pops also see the members that the block has added and moved.
static void pops_share_reads(void)
{
    fill();
    for (int node = A; node < TRIO; node++)
        trio_config(node)->batch_elements = GR_BATCH_ELEMENTS;
    restart_all();
    uint64_t reads = trio_sent(GR_MSG_READ);
    trio_expect(A, "MULTI", "OK");
    for (int i = 0; i < 10; i++)
        queue(A, "ZPOPMIN z");
    queue(A, "ZADD z -1 m30 99 m10");
    queue(A, "ZPOPMIN z 2");
    queue(A, "ZPOPMAX z 2");
    trio_expect(A, "EXEC",
        "[[m0 0] [m1 1] [m2 2] [m3 3] [m4 4] [m5 5] [m6 6] [m7 7] [m8 8] [m9 9] 0 "
        "[m30 -1 m11 11] [m10 99 m39 39]]");
    trio_check(trio_sent(GR_MSG_READ) - reads < 12, "there are fewer reads than pops");
}

// redis_collect-4. A paged key arrives in the order of its hashes, in four steps.
static void whole_key_is_sorted(void)
{
    enum { COUNT = 35000, PART = 5000, DIGITS = 5 };
    static char name[COUNT][DIGITS + 1];
    static struct gr_bytes word[2 + PART];
    word[0] = gr_bytes_text("SADD");
    word[1] = gr_bytes_text("s");
    for (int i = 0; i < COUNT; i++) {
        gr_assert(snprintf(name[i], sizeof name[i], "%05d", i) == DIGITS);
        word[2 + i % PART] = gr_bytes_text(name[i]);
        if (i % PART == PART - 1)
            trio_check(trio_ask_raw(A, word, 2 + PART).data[0] == ':', "members are added");
    }
    word[0] = gr_bytes_text("SMEMBERS");
    struct gr_bytes reply = trio_ask_raw(B, word, 2);
    size_t head = strlen("*35000\r\n"), prefix = strlen("$5\r\n"), each = prefix + DIGITS + 2;
    bool is_sorted = reply.size == head + COUNT * each;
    for (size_t i = 0; i < COUNT && is_sorted; i++)
        is_sorted = memcmp(reply.data + head + i * each + prefix, name[i], DIGITS) == 0;
    trio_check(is_sorted, "all members arrive in the order of their names");
}

static size_t bytes_sent;

static bool count_bytes(int from, int to, const struct gr_message *message, size_t frame_bytes)
{
    (void)from, (void)to, (void)message;
    bytes_sent += frame_bytes;
    return false;
}

static size_t bytes_of_removal(const char *command, const char *reply)
{
    bytes_sent = 0;
    trio_expect(B, command, reply);
    return bytes_sent;
}

// edit-4.
static void lrem_reads_only_near_its_end(void)
{
    for (int i = 0; i < 3000; i += 4)
        (void)trio_ask(A, "RPUSH l e%d e%d e%d e%d", i, i + 1, i + 2, i + 3);
    trio_mend();
    trio_watch(count_bytes);
    size_t far = bytes_of_removal("LREM l 1 e2900", "1");
    trio_check(bytes_of_removal("LREM l 1 e3", "1") < far / 20, "the head is cheap");
    trio_check(bytes_of_removal("LREM l -1 e2990", "1") < far / 20, "the tail is cheap");
    trio_check(bytes_of_removal("LREM l 1 e100", "1") < far / 4, "the second step is short");
    trio_expect(B, "LREM l 1 none", "0");
    trio_everywhere("LLEN l", "2996");
}

// edit-4. The match is beyond the first step.
static void lrem_searches_a_whole_list_at_once(void)
{
    for (int i = 0; i < 40; i += 4)
        (void)trio_ask(A, "RPUSH l e%d e%d e%d e%d", i, i + 1, i + 2, i + 3);
    trio_expect(B, "LREM l 1 e30", "1");
    trio_expect(B, "MULTI", "OK");
    queue(B, "LREM l 1 e31");
    queue(B, "LLEN l");
    trio_expect(B, "EXEC", "[1 38]");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"a SET at an owner that is behind replaces a paged key",
            overwrites_at_an_owner_that_is_behind, 2, {0}},
        {"a string expires beside members", expires_with_the_string, 1, {0}},
        {"a removed member does not hide a string", forgets_a_removed_member, 1, {0}},
        {"a scan by type finds a string that hides members", scans_for_the_string, 2, {0}},
        {"later members hide an earlier string", hide_a_string, 1, {0}},
        {"members of release 0.3.0 hide an earlier string", hide_a_string_of_an_old_key, 1, {0}},
        {"a token increments an expired key of release 0.3.0", counts_in_an_expired_old_key, 2,
            {0}},
        {"a token increments a key whose replicas have two TTLs", counts_in_a_key_with_two_ttls, 2,
            {0}},
        {"blocks that change the type reply as for a small key", replies_as_for_a_small_key, 2,
            {0}},
        {"a whole key is sorted", whole_key_is_sorted, 2, {0}},
        {"LREM reads only near its end", lrem_reads_only_near_its_end, 2, {0}},
        {"LREM searches a whole list at once", lrem_searches_a_whole_list_at_once, 2, {0}},
        {"pops share their reads", pops_share_reads, 2, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
