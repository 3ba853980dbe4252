// api/status.h: which nodes are out of balance.
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "api/status.h"

enum { NODES = 3 };

struct reported {
    int load, partitions, uptime_s; // no partitions: it has not answered
};

static void expect(const struct reported reported[NODES], const int percent[NODES])
{
    char text[NODES][128];
    struct gr_status_node node[NODES] = {0};
    for (int i = 0; i < NODES; i++) {
        snprintf(text[i], sizeof text[i],
            "uptime_in_seconds:%d\r\ngramme_request_load:%d\r\npartitions:%d\r\n",
            reported[i].uptime_s, reported[i].load, reported[i].partitions);
        node[i].info = gr_bytes_text(reported[i].partitions > 0 ? text[i] : "");
    }
    for (int i = 0; i < NODES; i++)
        assert_int_equal(gr_status_imbalance(node, NODES, i), percent[i]);
}

// api/status-1.
static void threshold(void **state)
{
    (void)state;
    expect((struct reported[]){{115, 8, 60}, {100, 8, 60}, {85, 8, 60}}, (int[]){0, 0, 0});
    expect((struct reported[]){{116, 8, 60}, {100, 8, 60}, {84, 8, 60}}, (int[]){16, 0, -16});
}

static void weights(void **state)
{
    (void)state;
    expect((struct reported[]){{200, 16, 60}, {100, 8, 60}, {100, 8, 60}}, (int[]){0, 0, 0});
    expect((struct reported[]){{100, 16, 60}, {100, 8, 60}, {100, 8, 60}}, (int[]){-33, 33, 33});
}

// api/status-2, api/status-3.
static void not_compared(void **state)
{
    (void)state;
    expect((struct reported[]){{29, 8, 60}, {0, 8, 60}, {0, 8, 60}}, (int[]){0, 0, 0});
    expect((struct reported[]){{100, 8, 60}, {100, 8, 60}, {900, 8, 59}}, (int[]){0, 0, 0});
    expect((struct reported[]){{150, 8, 60}, {50, 8, 60}, {0, 0, 0}}, (int[]){50, -50, 0});
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(threshold), cmocka_unit_test(weights), cmocka_unit_test(not_compared)};
    return cmocka_run_group_tests_name("status", tests, NULL, NULL);
}
