// Tests of the log of transactions that move data between keys (core/command/moves.c), through GR.DUMP MOVES.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test/trio.h"

enum { LEASE_MS = 600000, HOLD_MS = 1000 };

static long long number(const char *reply, const char *name)
{
    const char *at = strstr(reply, name);
    trio_check(at != NULL, name);
    return at == NULL ? -1 : strtoll(at + strlen(name), NULL, 10);
}

static long long begin_log(int node)
{
    return number(trio_ask(node, "GR.DUMP MOVES 0"), "position ");
}

// Checks the moves from that position on, and advances it.
static void expect_moves(int node, long long *position, const char *moves)
{
    const char *reply = trio_ask(node, "GR.DUMP MOVES %lld", *position);
    const char *list = strstr(reply, " moves ");
    trio_check(number(reply, "gap ") == 0, reply);
    trio_check(list != NULL && strncmp(list + 7, moves, strlen(moves)) == 0 &&
                   strcmp(list + 7 + strlen(moves), "]") == 0,
        reply);
    *position = number(reply, "position ");
}

static bool has_gap(int node, long long position)
{
    return number(trio_ask(node, "GR.DUMP MOVES %lld", position), "gap ") == 1;
}

// The commands are separated by semicolons.
static void block(int node, const char *commands)
{
    trio_expect(node, "MULTI", "OK");
    for (const char *at = commands; *at != 0;) {
        int size = (int)strcspn(at, ";");
        trio_check(strcmp(trio_ask(node, "%.*s", size, at), "QUEUED") == 0, at);
        at += size + (at[size] == ';');
    }
    trio_check(trio_ask(node, "EXEC")[0] == '[', commands);
}

// moves-1, moves-2.
static void roles(void)
{
    long long at = begin_log(B), other = begin_log(A);
    block(B, "SET a 1;SET b 1;INCR n;EXPIRE a 1000");
    block(B, "DEL a b");
    block(B, "DEL a;SET a 1;GET b");
    expect_moves(B, &at, "[]");
    block(B, "DEL a;SET b 1;SET b 2");
    expect_moves(B, &at, "[[1 default a 2 default b]]");
    block(B, "DECR n;INCR m");
    block(B, "GET b;SET b 3;SADD s x");
    expect_moves(B, &at, "[[3 default n 2 default m] [3 default b 2 default s]]");
    trio_expect(B, "MULTI", "OK");
    trio_expect(B, "DEL b", "QUEUED");
    trio_expect(B, "GR.PUT c \"\" 1", "QUEUED");
    trio_check(trio_ask(B, "EXEC")[0] == '[', "a block with a context is committed");
    expect_moves(B, &at, "[[1 default b 3 default c]]");
    expect_moves(A, &other, "[]");
}

static void aborted(void)
{
    trio_expect(A, "SET a 1", "OK");
    long long at = begin_log(B);
    trio_expect(B, "MULTI", "OK");
    trio_expect(B, "DEL a", "QUEUED");
    trio_expect(B, "SET b 1", "QUEUED");
    trio_expect(B, "SET c 1", "QUEUED");
    trio_delay(B, true);
    trio_begin(B, "EXEC");
    long long oldest = 0;
    for (int ms = 0; ms < 1000 && oldest == 0; ms++) {
        trio_pass(1);
        oldest = number(trio_ask(B2, "GR.DUMP MOVES %lld", at), "oldest ");
    }
    trio_check(oldest > 0, "an open transaction with changes is reported");
    trio_reconnect(B);
    trio_delay(B, false);
    trio_pass(2 * TRIO_DELAY_MS);
    trio_check(number(trio_ask(B2, "GR.DUMP MOVES %lld", at), "oldest ") == 0, "it has ended");
    expect_moves(B2, &at, "[]");
}

// moves-3.
static void gaps(void)
{
    long long at = begin_log(B);
    trio_check(has_gap(B, at + 1), "a position of the future is invalid");
    trio_jump(LEASE_MS - 1000);
    block(B, "SET a 1;DEL a;SET b 1");
    trio_check(!has_gap(B, at), "the log lasts for its lease");
    trio_jump(LEASE_MS);
    block(B, "DEL b;SET a 1");
    trio_check(has_gap(B, at), "it ends with its lease");
}

// A block that moves data between that many keys of 4,000 bytes.
static void long_names(int count)
{
    char name[4001];
    trio_expect(B, "MULTI", "OK");
    for (int i = 0; i < count; i++) {
        snprintf(name, sizeof name, "%04000d", i);
        (void)trio_ask_raw(B, (struct gr_bytes[]){gr_bytes_text("DECR"), gr_bytes_text(name)}, 2);
    }
    trio_check(trio_ask_raw(B, (struct gr_bytes[]){gr_bytes_text("EXEC")}, 1).data[0] == '*',
        "the block is committed");
}

// moves-3. The log has room for about 4,100 such keys.
static void overflow(void)
{
    long long first = begin_log(B);
    long_names(200);
    long_names(4000);
    trio_check(has_gap(B, first), "the oldest keys are dropped");
    long long at = first + 4200;
    expect_moves(B, &at, "[]");
    long_names(4200);
    trio_check(has_gap(B, at), "a move that does not fit leaves a gap");
}

static bool has_heard(int node)
{
    return strstr(trio_ask(node, "GR.DUMP MOVES 0"), "moved-ms []") == NULL;
}

// moves-4.
static void announced(void)
{
    block(B, "SET a 1;SET b 1");
    trio_check(!has_heard(A) && !has_heard(B), "other transactions are not announced");
    trio_expect(B, "RENAME a c", "OK");
    trio_check(has_heard(B), "a node knows of its own move");
    trio_restart(B);
    trio_check(has_heard(A), "the coordinator remembers it after that node has restarted");
}

// moves-5.
static void hold(void)
{
    trio_expect(A, "SET a 1", "OK");
    (void)trio_ask(B2, "GR.DUMP MOVES 0 HOLD");
    int64_t began_ms = trio_ms();
    block(B, "SET x 1;INCR y");
    trio_check(trio_ms() - began_ms < HOLD_MS / 2, "other transactions are not held");
    trio_expect(B, "RENAME a b", "OK");
    trio_check(trio_ms() - began_ms >= HOLD_MS, "a move waits for the end of the hold");
    (void)trio_ask(B2, "GR.DUMP MOVES 0 HOLD");
    began_ms = trio_ms();
    trio_expect(B, "RENAME b a", "OK");
    trio_check(trio_ms() - began_ms < HOLD_MS / 2, "the next hold must wait");
    trio_pass(5 * HOLD_MS);
    (void)trio_ask(B2, "GR.DUMP MOVES 0 HOLD");
    (void)trio_ask(B2, "GR.DUMP MOVES 0 RELEASE");
    began_ms = trio_ms();
    trio_expect(B, "RENAME a b", "OK");
    trio_check(trio_ms() - began_ms < HOLD_MS / 2, "a hold can be released");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"only moves are logged, with the roles of their keys", roles, 2, {0}},
        {"a transaction that has written nothing is not logged", aborted, 2, {0}},
        {"a reader learns that the lease has ended", gaps, 2, {0}},
        {"a reader learns of an overflow", overflow, 2, {0}},
        {"peers learn of a move", announced, 2, {0}},
        {"a hold delays only moves, and ends", hold, 2, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
