// Tests of GR.DUMP and GR.LOAD on three nodes.
#include <stdio.h>
#include <string.h>

#include "test/trio.h"
#include "wire/backup/entry.h"
#include "wire/resp.h"
#include "wire/resp_reply.h"

static struct gr_arena arena;

struct dump {
    struct gr_backup_entry entry[600];
    uint32_t count;
    size_t largest_page;
    uint32_t absent; // the most holders that a page lacks
};

static const struct gr_reply *dump_page(int node, int64_t cursor)
{
    char digits[GR_DECIMAL_BYTES];
    const struct gr_bytes word[] = {gr_bytes_text("GR.DUMP"), gr_bytes_text("PAGE"),
        gr_bytes(digits, gr_decimal(cursor, digits))};
    struct gr_reply_parser parser;
    const struct gr_reply *reply = NULL;
    size_t used;
    gr_reply_parser_init(&parser, &arena, 1 << 26);
    enum gr_reply_parsed parsed =
        gr_reply_parse(&parser, trio_ask_raw(node, word, GR_COUNT(word)), &used, &reply);
    gr_reply_parser_deinit(&parser);
    gr_assert(parsed == GR_REPLY_WHOLE);
    return reply;
}

static const struct dump *dump_all(int node)
{
    struct dump *dump = gr_arena_new(&arena, struct dump);
    int64_t cursor = 0;
    do {
        const struct gr_reply *page = dump_page(node, cursor);
        trio_check(page->type == GR_REPLY_ARRAY, "a page is returned");
        if (page->type != GR_REPLY_ARRAY)
            break;
        struct gr_reader in = gr_reader_of(gr_reply_field(page, "entries")->text);
        const struct gr_reply *absent = gr_reply_field(page, "absent");
        dump->largest_page = GR_MAX(dump->largest_page, gr_reader_left(&in));
        dump->absent = GR_MAX(dump->absent, absent->count);
        while (gr_reader_left(&in) > 0)
            gr_assert(dump->count < GR_COUNT(dump->entry) &&
                      gr_backup_entry_read(&in, &arena, &dump->entry[dump->count++]));
        cursor = gr_reply_field(page, "cursor")->integer;
    } while (cursor != 0);
    return dump;
}

static void load(
    int node, const char *mode, const struct gr_backup_entry *entry, const char *wanted)
{
    struct gr_writer out;
    gr_writer_init(&out, 1 << 24);
    gr_backup_entry_write(&out, entry);
    const struct gr_bytes word[] = {
        gr_bytes_text("GR.LOAD"), gr_bytes_text(mode), gr_writer_bytes(&out)};
    struct gr_bytes reply = trio_ask_raw(node, word, GR_COUNT(word));
    gr_writer_deinit(&out);
    trio_check(strncmp((const char *)reply.data + 1, wanted, strlen(wanted)) == 0, wanted);
}

// One sibling for each letter, with old timestamps. The id of a sibling is its letter.
static struct gr_backup_entry string_of(const char *letters)
{
    uint32_t count = (uint32_t)strlen(letters);
    struct gr_sibling *sibling = gr_arena_array(&arena, struct gr_sibling, count);
    for (uint32_t i = 0; i < count; i++)
        sibling[i] =
            (struct gr_sibling){.origin = {(gr_hybrid)letters[i] << 16, {7, (uint64_t)letters[i]}},
                .value = gr_bytes(letters + i, 1)};
    return (struct gr_backup_entry){.bucket = gr_bytes_text("default"),
        .key = gr_bytes_text("k"),
        .type = GR_TYPE_STRING,
        .count = count,
        .sibling = sibling};
}

static struct gr_backup_entry hash_of(const char *letters, bool continues, bool has_more)
{
    struct gr_backup_entry entry = string_of(letters);
    struct gr_item *item = gr_arena_array(&arena, struct gr_item, entry.count);
    for (uint32_t i = 0; i < entry.count; i++)
        item[i] = (struct gr_item){gr_bytes(letters + i, 1), gr_bytes_text("old"), 0};
    entry.type = GR_TYPE_HASH;
    entry.item = item;
    entry.origin = (struct gr_origin){1 << 16, {7, 1}};
    entry.continues = continues;
    entry.has_more = has_more;
    return entry;
}

static void expect_siblings(const char *values)
{
    trio_check(strstr(trio_ask(B, "GR.GET k"), values) != NULL, values);
}

// ---- dumps -----------------------------------------------------------------------------------

// Random commands on a few keys. After a flush and a restore, a dump has the same contents.
static void round_trips(void)
{
    static const char *const commands[] = {"SET s%d v%d", "INCRBY n%d %d", "HSET h%d f%d v",
        "HINCRBY h%d c%d 5", "SADD e%d m%d", "ZADD z%d 1.5 m%d", "ZINCRBY z%d 2 m%d",
        "RPUSH l%d %d", "LPUSH l%d %d", "EXPIRE h%d 100%d00", "EXPIRE n%d 100%d00",
        "GR.PUT p%d \"\" v%d", "GR.PUT p%d \"\" v%d HEADER Content-Type text/plain", "SET h%d v%d",
        "DEL z%d s%d"};
    uint64_t state = 1;
    for (int round = 0; round < 10; round++) {
        for (int i = 0; i < 60; i++) {
            char command[80];
            state = state * 6364136223846793005U + 1442695040888963407U;
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
            snprintf(command, sizeof command, commands[(state >> 33) % GR_COUNT(commands)],
                (int)(state >> 20) & 3, (int)(state >> 24) & 7);
            (void)trio_ask(i % TRIO, "%s", command);
        }
        const struct dump *before = dump_all(round % TRIO);
        if (round % 2 == 0)
            trio_expect(A, "FLUSHALL", "OK");
        for (uint32_t i = 0; i < before->count; i++)
            load((int)i % TRIO, round % 2 == 0 ? "NEW" : "REPLACE", &before->entry[i], "restored");
        const struct dump *after = dump_all(B);
        trio_check(before->count > 10 && after->count == before->count, "all keys are back");
        for (uint32_t i = 0; i < GR_MIN(before->count, after->count); i++) {
            trio_check(gr_backup_entry_digest(&before->entry[i]) ==
                           gr_backup_entry_digest(&after->entry[i]),
                "the key has the same contents");
            load(C, "NEW", &before->entry[i], "present");
        }
    }
}

// All keys are in one Merkle leaf or two, which are larger than a page.
static void pages_are_bounded_and_throttled(void)
{
    enum { KEYS = 500, VALUE_BYTES = 16 << 10 };
    struct gr_bytes value = gr_bytes(gr_arena_take_zero(&arena, VALUE_BYTES), VALUE_BYTES);
    for (int node = A; node < TRIO; node++) {
        trio_config(node)->background.slice_rate_max = 128;
        trio_restart(node);
    }
    trio_mend();
    for (int i = 0; i < KEYS; i++) {
        char key[16];
        snprintf(key, sizeof key, "{t}%d", i);
        const struct gr_bytes word[] = {gr_bytes_text("SET"), gr_bytes_text(key), value};
        trio_check(trio_ask_raw(A, word, GR_COUNT(word)).data[0] == '+', "a key is written");
    }
    int64_t began = trio_ms();
    const struct dump *dump = dump_all(A);
    trio_check(dump->count == KEYS, "every key is dumped once");
    trio_check(dump->largest_page < (size_t)2 * GR_PAGE_BYTES, "a page is bounded");
    trio_check(trio_ms() - began > 1000, "the throttle delays the pages");
}

// Each key is on one holder only.
static void all_holders_are_merged(void)
{
    for (int node = A; node < TRIO; node++)
        trio_cut(node);
    for (int node = A; node < TRIO; node++)
        trio_check(trio_ask(node, "GR.PUT k%d \"\" v W 1", node)[0] != '-', "a key is written");
    trio_check(dump_page(A, 0)->type == GR_REPLY_ERROR, "one holder is not enough");
    trio_heal();
    const struct dump *dump = dump_all(A);
    trio_check(dump->count == TRIO && dump->absent == 0, "the keys of all holders are dumped");
}

static void lost_rows_are_noticed(void)
{
    for (int node = A; node < TRIO; node++) {
        trio_expect(A, "SET k v", "OK");
        trio_mend();
        if (node == C)
            trio_restart_without(node, "k");
        else
            trio_lose(node, "k");
        const struct dump *dump = dump_all(A);
        trio_check(dump->count == 1, "the key is in the dump");
        trio_check(dump->absent == 1, "the damaged holder is reported");
        trio_mend();
    }
}

// ---- restores --------------------------------------------------------------------------------

// restore-1.
static void present_keys_stay(void)
{
    struct gr_backup_entry string = string_of("5"), hash = hash_of("ab", false, false);
    trio_expect(A, "INCRBY k 3", "3");
    load(B, "NEW", &string, "present");
    load(B, "NEW", &hash, "present");
    trio_everywhere("GET k", "3");
    for (int i = 0; i < 2; i++) {
        load(B, "REPLACE", &string, "restored");
        trio_expect(C, "INCR k", "6");
    }
    load(C, "REPLACE", &hash, "restored");
    trio_everywhere("HGETALL k", "[a old b old]");
    ((struct gr_sibling *)string.sibling)->expires.ms = 1;
    load(A, "REPLACE", &string, "expired");
    trio_everywhere("HLEN k", "2");
}

// restore-2.
static void ttl_comes_first(void)
{
    struct gr_backup_entry first = hash_of("ab", false, true);
    first.expires.ms = 4000000000000;
    uint64_t writes = trio_sent(GR_MSG_DELTA);
    load(A, "NEW", &first, "restored");
    trio_check(
        trio_sent(GR_MSG_DELTA) - writes == TRIO - 1, "the values and the TTL are one write");
    trio_everywhere("PEXPIRETIME k", "4000000000000");
}

// restore-5.
static void parts_are_completed(void)
{
    struct gr_backup_entry first = hash_of("ab", false, true), second = hash_of("cd", true, true),
                           last = hash_of("e", true, false), other = first;
    other.origin.id.run++;
    load(A, "NEW", &first, "restored");
    trio_expect(B, "HSET k a new c new", "1");
    trio_expect(B, "EXPIRE k 100", "1");
    trio_expect(B, "PERSIST k", "1");
    load(A, "NEW", &other, "unfinished");
    load(B, "NEW", &first, "restored");
    load(B, "NEW", &second, "restored");
    load(C, "NEW", &last, "restored");
    trio_everywhere("HGETALL k", "[a new b old c new d old e old]");
    trio_everywhere("TTL k", "-1");
    trio_expect(B, "HDEL k d e", "2");
    load(A, "NEW", &first, "present");
    load(A, "NEW", &last, "restored");
    trio_everywhere("HLEN k", "3");
    load(A, "REPLACE", &first, "restored");
    trio_expect(B, "DEL k", "1");
    load(A, "REPLACE", &last, "present");
    trio_everywhere("EXISTS k", "0");
}

// restore-3.
static void siblings_are_completed(void)
{
    struct gr_backup_entry some = string_of("b"), all = string_of("abc"), other = string_of("abx");
    load(A, "NEW", &some, "restored");
    load(B, "NEW", &all, "restored");
    load(C, "NEW", &all, "present");
    load(C, "NEW", &other, "present");
    expect_siblings("[a b c]");
    trio_expect(A, "SET k later", "OK");
    load(B, "REPLACE", &all, "restored"); // their timestamps are raised
    expect_siblings("[a b c]");
}

// restore-4.
static void concurrent_writes_win(void)
{
    struct gr_backup_entry old = string_of("a");
    trio_cut(C);
    trio_expect(C, "SET k client", "OK");
    trio_pass(100);
    load(A, "NEW", &old, "restored");
    trio_mend();
    trio_everywhere("GET k", "client");
}

// restore-6.
static void limits_do_not_apply(void)
{
    struct gr_backup_entry many = string_of("abcde");
    for (int node = A; node < TRIO; node++) {
        trio_config(node)->siblings_max = 2;
        trio_restart(node);
    }
    trio_mend();
    load(B, "NEW", &many, "restored");
    expect_siblings("[a b c d e]");
}

static void a_page_needs_its_replicas(void)
{
    trio_expect(A, "GR.DUMP PAGE 0 4", "-ERR");
    trio_expect(A, "GR.DUMP PAGE 0 two", "-ERR");
    trio_expect(A, "GR.DUMP PAGE 0 2 2", "-ERR");
    trio_cut(A);
    trio_expect(A, "GR.DUMP PAGE 0", "-TRYAGAIN");
    trio_check(trio_ask(A, "GR.DUMP PAGE 0 1")[0] == '[', "one replica answers a page");
    trio_mend();
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"a restored dump has the same contents", round_trips, 2, {GR_CANARY_NONE}},
        {"pages are bounded and throttled", pages_are_bounded_and_throttled, 2, {0}},
        {"all holders are merged", all_holders_are_merged, 2, {0}},
        {"a page needs its replicas", a_page_needs_its_replicas, 2, {GR_CANARY_NONE}},
        {"lost rows are noticed", lost_rows_are_noticed, 2, {0}},
        {"present keys stay", present_keys_stay, 2, {0}},
        {"the TTL comes first", ttl_comes_first, 2, {0}},
        {"parts are completed", parts_are_completed, 2, {0}},
        {"siblings are completed", siblings_are_completed, 2, {0}},
        {"concurrent writes win", concurrent_writes_win, 1, {0}},
        {"limits do not apply", limits_do_not_apply, 2, {0}},
    };
    int code = trio_tell(stories, GR_COUNT(stories));
    gr_arena_deinit(&arena);
    return code;
}
