// Tests that a replica acknowledges the writes of one sync together (durability-6), on three nodes.
#include <stdio.h>

#include "core/inside.h"
#include "test/trio.h"

enum { KEYS = 50 }; // of each of six clients
static_assert(6 * KEYS > GR_ACK_CALLS_MAX);

static void begin_writes(int client)
{
    char command[16 * KEYS] = "MSET";
    for (int i = 0, at = 4; i < KEYS; i++)
        at += snprintf(command + at, sizeof command - (size_t)at, " %d:%d v", client, i);
    trio_begin(client, command);
}

static void one_sync_has_few_acks(void)
{
    static const int clients[] = {A, A + TRIO, A + 2 * TRIO, C, C + TRIO, C + 2 * TRIO};
    trio_hold_syncs(true);
    for (size_t i = 0; i < GR_COUNT(clients); i++)
        begin_writes(clients[i]);
    trio_pass(1);
    uint64_t acks = trio_sent(GR_MSG_ACK);
    trio_event(B, (struct gr_event){.type = GR_EVENT_SYNCED, .number = trio_node(B)->writes});
    trio_check(
        trio_sent(GR_MSG_ACK) - acks == 3, "A gets one ACK, and C two because the list is full");
    for (size_t i = 0; i < GR_COUNT(clients); i++)
        trio_expect(clients[i], "", "OK");
    trio_hold_syncs(false);
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"one sync has few ACKs", one_sync_has_few_acks, 2, {0}}};
    return trio_tell(stories, GR_COUNT(stories));
}
