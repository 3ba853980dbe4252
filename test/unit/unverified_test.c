// Tests of replicas that have lost a record and have not been scrubbed yet, on three nodes.
#include <string.h>

#include "test/trio.h"

static void write_and_lose(int node, const char *command)
{
    trio_check(trio_ask(A, "%s", command)[0] != '-', "the key is written");
    trio_mend();
    trio_restart_without(node, "k");
}

static void expect_repaired(int node, const char *command, const char *reply)
{
    trio_mend();
    struct gr_record stored = trio_stored(node, "k");
    trio_check(stored.count > 0 || stored.folder != NULL, "the record is restored");
    trio_everywhere(command, reply);
}

static void reads(void)
{
    for (int node = A; node < TRIO; node++) {
        write_and_lose(node, "SET k v");
        trio_everywhere("GET k", "v");
        expect_repaired(node, "GET k", "v");
    }
}

static void scans(void)
{
    write_and_lose(A, "SET k v");
    trio_everywhere("KEYS *", "[k]");
    expect_repaired(A, "GET k", "v");
}

// A is the key's coordinator. B sends its own state with a command.
static void commands(void)
{
    for (int node = A; node <= B; node++) {
        write_and_lose(node, "SET k 10");
        trio_expect(B, "SETNX k other", "0");
        trio_expect(B, "INCR k", "11");
        trio_expect(C, "APPEND k 0", "3");
        expect_repaired(node, "GET k", "110");
    }
}

// The replica recreates the key from a later write, and still lacks the other field.
static void collections(void)
{
    write_and_lose(B, "HSET k old 1");
    trio_expect(C, "HSET k new 2", "1");
    trio_everywhere("HGETALL k", "[new 2 old 1]");
    expect_repaired(B, "HLEN k", "2");
}

static void without_a_third_replica(void)
{
    write_and_lose(A, "SET k v");
    trio_cut(C);
    const char *reply = trio_ask(A, "GET k");
    trio_check(strcmp(reply, "v") == 0 || strcmp(reply, "-TRYAGAIN") == 0, reply);
    expect_repaired(A, "GET k", "v");
}

// B has missed the delete, and only A can say that it happened.
static void deletes_stay(void)
{
    trio_expect(A, "MSET k v other v", "OK");
    trio_cut(B);
    trio_expect(A, "DEL k other", "2");
    trio_cut(C);
    trio_restart_without(A, NULL);
    trio_cut(C);
    trio_begin(B, "KEYS *");
    trio_expect(A, "GET k", "nil");
    trio_expect(B, "", "[]");
    trio_expect(B, "INCR other", "1");
    trio_nothing_is_left("k");
}

// An overwrite explains why the old value is gone, so nothing waits for the scrub.
static void overwrites_are_not_disputed(void)
{
    trio_expect(A, "SET k old", "OK");
    trio_cut(B);
    trio_expect(A, "SET k new", "OK");
    trio_restart_without(A, NULL);
    trio_cut(C);
    trio_expect(B, "GET k", "new");
    trio_check(gr_node_stats(trio_node(A)).passes == 0, "no partition has been scrubbed");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"a read finds a key that one replica has lost", reads, 2, {0}},
        {"a scan finds a key that one replica has lost", scans, 2, {0}},
        {"a command sees a value that one replica has lost", commands, 2, {0}},
        {"a hash keeps a field that one replica has lost", collections, 2, {0}},
        {"a lost key is not reported absent without a third replica", without_a_third_replica, 2,
            {0}},
        {"deletes stay", deletes_stay, 2, {GR_CANARY_NONE}},
        {"overwrites are not disputed", overwrites_are_not_disputed, 2, {GR_CANARY_NONE}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
