// Checks votes.c exhaustively for up to four seats at two sites, with their owners and two further nodes.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "core/data/votes.h"
#include "test/hooks.h"

enum { SEATS_MAX = 4, EXTRA = 2 };

struct write {
    struct gr_quorum quorum;
    struct gr_seats seats;
    struct gr_copy copy[SEATS_MAX + EXTRA];
    int count;
    uint8_t site[2]; // the seats of each
};

typedef struct gr_loans derive_function(
    struct gr_quorum *quorum, const struct gr_seats *seats, const struct gr_copy *copy, int count);

static unsigned take_digit(uint64_t *number, unsigned base)
{
    unsigned digit = (unsigned)(*number % base);
    *number /= base;
    return digit;
}

// False: there is no case with that number. An owner that has stored the write has synced it.
static bool make_case(uint8_t n, uint64_t number, struct write *ret)
{
    uint8_t all = (uint8_t)((1U << n) - 1);
    *ret = (struct write){.count = n + EXTRA, .site = {all & 5, all & 10}};
    struct gr_need need = gr_need_any(n, 1);
    need.by_site = take_digit(&number, 2);
    gr_quorum_init(&ret->quorum, n, &need, 0, 0);
    for (int i = 0; i < ret->count; i++) {
        struct gr_copy *copy = &ret->copy[i];
        unsigned answer = take_digit(&number, i < n ? 3 : 4);
        copy->state = answer < 2 ? GR_COPY_ABSENT : answer == 2 ? GR_COPY_SYNCED : GR_COPY_STORED;
        copy->is_awaited = answer % 2 == 1;
        copy->position = (uint8_t)(i < n ? (unsigned)i : take_digit(&number, n));
        copy->near = ret->site[i < n ? (unsigned)i % 2 : take_digit(&number, 2)];
        copy->role = i < n ? GR_COPY_OWNER : GR_COPY_FALLBACK;
    }
    if (take_digit(&number, 2) == 1)
        ret->copy[n].role = GR_COPY_NEW_OWNER;
    ret->seats.late = ret->seats.closed = (uint8_t)take_digit(&number, 1U << n);
    if (take_digit(&number, 2) == 1) // the open seats are late too
        ret->seats.late = all;
    return number == 0;
}

// No count exceeds the copies that can provide it. With all seats closed, no copy is wasted either.
static bool is_right(const struct write *write)
{
    const struct gr_quorum *quorum = &write->quorum;
    int stored = 0, synced = 0, owners = 0, possible = 0, at_site[2] = {0};
    for (const struct gr_copy *copy = write->copy; copy < write->copy + write->count; copy++) {
        bool has = copy->state != GR_COPY_ABSENT;
        stored += has;
        synced += copy->state == GR_COPY_SYNCED;
        owners += has && copy->role == GR_COPY_OWNER;
        possible += has || copy->is_awaited;
        at_site[copy->near != write->site[0]] += has;
    }
    bool is_closed = gr_need_bits(write->seats.closed) == quorum->n;
    bool right = quorum->yes <= stored && quorum->durable <= synced && quorum->primary == owners;
    for (int s = 0; s < 2 && quorum->need.by_site; s++) {
        int counted = gr_need_bits(gr_quorum_counted(quorum) & write->site[s]);
        int most = GR_MIN(at_site[s], gr_need_bits(write->site[s]));
        right &= is_closed ? counted == most : counted <= most;
    }
    for (uint8_t i = 0; i < quorum->n; i++)
        right &= quorum->vote[i] != GR_VOTE_NO || (write->seats.closed >> i & 1);
    return right &&
           (!is_closed || (quorum->yes == GR_MIN(stored, quorum->n) &&
                              quorum->n - quorum->no >= GR_MIN(possible, quorum->n) &&
                              (possible > stored || quorum->yes + quorum->no == quorum->n)));
}

static bool passes_all(derive_function *derive)
{
    struct write write;
    for (int n = 1; n <= SEATS_MAX; n++) {
        for (uint64_t number = 0; make_case((uint8_t)n, number, &write); number++) {
            (void)derive(&write.quorum, &write.seats, write.copy, write.count);
            if (!is_right(&write))
                return false;
        }
    }
    return true;
}

static struct gr_loans count_last_twice(
    struct gr_quorum *quorum, const struct gr_seats *seats, const struct gr_copy *copy, int count)
{
    struct gr_copy more[SEATS_MAX + EXTRA + 1];
    for (int i = 0; i <= count; i++)
        more[i] = copy[GR_MIN(i, count - 1)];
    return gr_votes_derive(quorum, seats, more, count + 1);
}

static struct gr_loans ignore_sites(
    struct gr_quorum *quorum, const struct gr_seats *seats, const struct gr_copy *copy, int count)
{
    bool by_site = quorum->need.by_site;
    quorum->need.by_site = false;
    struct gr_loans loans = gr_votes_derive(quorum, seats, copy, count);
    quorum->need.by_site = by_site;
    return loans;
}

static void test_all_cases(void **state)
{
    (void)state;
    assert_true(passes_all(gr_votes_derive));
}

static void test_mutations(void **state)
{
    (void)state;
    assert_false(passes_all(count_last_twice));
    assert_false(passes_all(ignore_sites));
}

static void test_seat_that_must_sync(void **state)
{
    (void)state;
    struct gr_need need = gr_need_any(2, 2);
    struct gr_quorum quorum;
    gr_quorum_init(&quorum, 2, &need, 0, 0);
    struct gr_seats seats = {.late = 3, .closed = 1, .must_sync = 1};
    struct gr_copy copy[] = {{1, 3, GR_COPY_OWNER, GR_COPY_STORED, true},
        {1, 3, GR_COPY_FALLBACK, GR_COPY_STORED, true}};
    assert_int_equal(gr_votes_derive(&quorum, &seats, copy, 2).seats, 0);
    assert_false(gr_quorum_met(&quorum) || gr_quorum_lost(&quorum));
    copy[1].state = GR_COPY_SYNCED;
    assert_int_equal(gr_votes_derive(&quorum, &seats, copy, 2).seats, 1);
    assert_true(gr_quorum_met(&quorum));
    quorum.need_durable = 2; // adopt-4
    assert_int_equal(gr_votes_derive(&quorum, &seats, copy, 2).seats, 1);
    assert_false(gr_quorum_met(&quorum));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_all_cases),
        cmocka_unit_test(test_mutations),
        cmocka_unit_test(test_seat_that_must_sync),
    };
    return cmocka_run_group_tests_name("votes", tests, NULL, NULL);
}
