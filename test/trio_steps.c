// Steps of a scenario that are built from the other functions of trio.h.
#include "test/trio.h"

void trio_cut(int node)
{
    trio_link(node, (node + 1) % TRIO, false);
    trio_link(node, (node + 2) % TRIO, false);
}

void trio_heal(void)
{
    for (int n = 0; n < TRIO; n++)
        trio_link(n, (n + 1) % TRIO, true);
}

void trio_repair(int node)
{
    trio_event(
        node, (struct gr_event){.type = GR_EVENT_REPAIR, .repair = {GR_REPAIR_RUN, GR_REPAIR_ALL}});
}

void trio_low_space(int node, bool low)
{
    trio_event(
        node, (struct gr_event){.type = GR_EVENT_SPACE, .status = low ? GR_ERR_NO_SPACE : GR_OK});
}

void trio_everywhere(const char *command, const char *reply)
{
    for (int n = A; n < TRIO; n++)
        trio_expect(n, command, reply);
}

void trio_nothing_is_left(const char *key)
{
    trio_mend();
    for (int n = A; n < TRIO; n++) {
        struct gr_record stored = trio_stored(n, key);
        trio_check(gr_record_empty(&stored), "nothing is left");
    }
}

void trio_skip_claims(int node)
{
    trio_config(node)->skips_claims = true;
    trio_restart(node);
    trio_mend();
}
