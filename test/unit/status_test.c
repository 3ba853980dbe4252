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

// api/status-4.
static void replication(void **state)
{
    (void)state;
    static const struct {
        int members, n, r, w;
        bool has_too_few_copies, lacks_overlap;
    } rows[] = {{1, 1, 1, 1, false, false}, {2, 1, 1, 1, true, false}, {2, 2, 2, 2, false, false},
        {3, 2, 2, 2, true, false}, {9, 3, 2, 2, false, false}, {3, 3, 1, 2, false, true},
        {3, 3, 1, 3, false, false}, {6, 6, 0, 2, false, false}};
    for (size_t i = 0; i < GR_COUNT(rows); i++) {
        char text[160];
        snprintf(text, sizeof text,
            "gramme_members:%d\r\ngramme_replicas_per_key:%d\r\ngramme_read_quorum:%d\r\n"
            "gramme_write_quorum:%d\r\n",
            rows[i].members, rows[i].n, rows[i].r, rows[i].w);
        struct gr_status_replication found = gr_status_replication(gr_bytes_text(text));
        assert_int_equal(found.has_too_few_copies, rows[i].has_too_few_copies);
        assert_int_equal(found.lacks_overlap, rows[i].lacks_overlap);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(threshold), cmocka_unit_test(weights),
        cmocka_unit_test(not_compared), cmocka_unit_test(replication)};
    return cmocka_run_group_tests_name("status", tests, NULL, NULL);
}
