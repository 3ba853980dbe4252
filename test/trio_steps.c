// Steps and checks of a scenario that are built from the other functions of trio.h.
#include <stdio.h>
#include <string.h>

#include "test/trio.h"

static char wrong[1024]; // the first failure of the story, which outlasts trio_anew_with

void trio_check(bool good, const char *what)
{
    if (!good && wrong[0] == 0)
        (void)snprintf(wrong, sizeof wrong, ": not so: %s", what);
}

void trio_expect(int node, const char *command, const char *reply)
{
    const char *came = trio_ask(node, "%s", command);
    if (strcmp(came, reply) != 0 && wrong[0] == 0)
        (void)snprintf(wrong, sizeof wrong, ": %c answers %s with %s, not %s", 'A' + node, command,
            came, reply);
}

const char *trio_take_failure(void)
{
    static char taken[sizeof wrong];
    memcpy(taken, wrong, sizeof wrong);
    wrong[0] = 0;
    return taken;
}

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
