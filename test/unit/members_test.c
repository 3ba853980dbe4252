// members.h: one node's side of gossip and of failure detection, message by message. What comes of
// it in a crowd is sim/crowd.c's to show.
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "core/members/members.h"
#include "test/hooks.h"

enum { SENT_MAX = 64, SELF = 100, PERIOD_MS = 1000, TIMEOUT_MS = 400 };
#define CLOCK_MS 1700000000000

// What the node said, oldest first; of facts only what they are about.
struct sent {
    uint16_t to;
    enum gr_talk_type type;
    uint64_t id, member, mask;
    uint32_t buckets, facts, wants;
    struct gr_fact fact; // the first
    struct gr_time_told told;
};

struct desk {
    struct gr_members members;
    struct sent sent[SENT_MAX];
    uint32_t count;
    uint32_t learned;
    int64_t ms;
};

static bool send(void *host, uint16_t to, struct gr_talk *talk)
{
    struct desk *desk = host;
    assert_true(desk->count < SENT_MAX);
    struct sent *sent = &desk->sent[desk->count++];
    *sent = (struct sent){to, talk->type, talk->id, talk->member, talk->mask, talk->bucket_count,
        talk->fact_count, talk->want_count, {0}, talk->told};
    if (talk->fact_count > 0)
        sent->fact = talk->fact_list[0];
    return true;
}

static void learned(void *host, const struct gr_fact *fact)
{
    (void)fact;
    ((struct desk *)host)->learned++;
}

static struct gr_wall read_clock(void *host)
{
    return (struct gr_wall){CLOCK_MS + ((struct desk *)host)->ms};
}

static struct gr_fact member(uint64_t id)
{
    return gr_fact_make(GR_FACT_MEMBER, id, 1, gr_bytes("some node", 9));
}

static void begin(struct desk *desk, uint16_t others)
{
    *desk = (struct desk){.ms = 0};
    struct gr_members_config config = {.self = SELF,
        .seed = 1,
        .period = gr_span_ms(PERIOD_MS),
        .timeout = gr_span_ms(TIMEOUT_MS)};
    struct gr_members_host host = {desk, send, learned, read_clock};
    gr_members_init(&desk->members, &config, &host, (struct gr_instant){0});
    desk->members.time.machine = 7;
    for (uint16_t i = 0; i <= others; i++) {
        struct gr_fact fact = member(SELF + (uint64_t)i);
        gr_members_load(&desk->members, &fact);
    }
    assert_int_equal(desk->members.count, others + 1);
}

// On to the next deadline; only what is said then is kept.
static void tick(struct desk *desk)
{
    struct gr_instant at = gr_members_deadline(&desk->members);
    assert_true(at.ns != GR_NEVER.ns);
    desk->ms = (at.ns + 999999) / 1000000;
    desk->count = 0;
    gr_members_tick(&desk->members, (struct gr_instant){desk->ms * 1000000});
}

static void hear(struct desk *desk, uint16_t from, const struct gr_talk *talk)
{
    desk->count = 0;
    gr_members_on_message(&desk->members, from, talk, (struct gr_instant){desk->ms * 1000000});
}

static void hear_fact(struct desk *desk, uint16_t from, const struct gr_fact *fact)
{
    hear(desk, from, &(struct gr_talk){.type = GR_TALK_FACTS, .fact_list = fact, .fact_count = 1});
}

static struct gr_fact status(uint64_t id, uint64_t incarnation, enum gr_status is)
{
    return gr_fact_make(GR_FACT_STATUS, id, incarnation << 2 | is, gr_bytes(NULL, 0));
}

static void pong(struct desk *desk, uint16_t from, uint64_t id)
{
    hear(desk, from, &(struct gr_talk){.type = GR_TALK_PONG, .id = id});
}

// detector-1: no answer, none through others, suspect, told so; and down when nobody says
// otherwise.
static void test_no_answer(void **state)
{
    (void)state;
    static struct desk desk;
    begin(&desk, 5);
    tick(&desk);
    assert_int_equal(desk.count, 1);
    assert_int_equal(desk.sent[0].type, GR_TALK_PING);
    uint16_t silent = desk.sent[0].to;
    uint64_t id = desk.sent[0].id;
    tick(&desk); // others are asked to ask
    assert_int_equal(desk.count, 3);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(desk.sent[i].type, GR_TALK_PING_FOR);
        assert_true(desk.sent[i].member == desk.members.member[silent]);
        assert_true(desk.sent[i].id == id && desk.sent[i].to != silent);
    }
    assert_int_equal(gr_members_status(&desk.members, silent), GR_STATUS_ALIVE);
    tick(&desk);
    assert_int_equal(gr_members_status(&desk.members, silent), GR_STATUS_SUSPECT);
    assert_int_equal(desk.members.strain, 1);
    assert_int_equal(desk.sent[0].type, GR_TALK_FACTS);
    assert_int_equal(desk.sent[0].to, silent);
    int64_t since = desk.ms;
    while (gr_members_status(&desk.members, silent) == GR_STATUS_SUSPECT) {
        tick(&desk);
        for (uint32_t i = 0; i < desk.count; i++)
            if (desk.sent[i].type == GR_TALK_PING)
                pong(&desk, desk.sent[i].to, desk.sent[i].id);
    }
    assert_int_equal(gr_members_status(&desk.members, silent), GR_STATUS_DOWN);
    assert_true(desk.ms - since >= 3 * PERIOD_MS && desk.ms - since <= 8 * PERIOD_MS);
    // It is back, and says so itself.
    struct gr_fact back = status(desk.members.member[silent], 1, GR_STATUS_ALIVE);
    hear_fact(&desk, 1, &back);
    assert_int_equal(gr_members_status(&desk.members, silent), GR_STATUS_ALIVE);
    gr_members_deinit(&desk.members);
}

// Who answers late, or through another, is not suspected; and a suspicion that was refuted is over.
static void test_answers(void **state)
{
    (void)state;
    static struct desk desk;
    begin(&desk, 4);
    tick(&desk);
    uint64_t id = desk.sent[0].id;
    uint16_t probed = desk.sent[0].to;
    tick(&desk);
    pong(&desk, (uint16_t)(probed % 4 + 1), id); // through another
    tick(&desk);
    assert_int_equal(gr_members_status(&desk.members, probed), GR_STATUS_ALIVE);
    assert_int_equal(desk.members.strain, 0);
    struct gr_fact rumour = status(SELF + 2, 0, GR_STATUS_SUSPECT);
    hear_fact(&desk, 1, &rumour);
    assert_int_equal(gr_members_status(&desk.members, 2), GR_STATUS_SUSPECT);
    struct gr_fact refuted = status(SELF + 2, 1, GR_STATUS_ALIVE);
    hear_fact(&desk, 2, &refuted);
    hear_fact(&desk, 1, &rumour); // the rumour comes round once more
    for (int i = 0; i < 40; i++) {
        tick(&desk);
        for (uint32_t k = 0; k < desk.count; k++)
            if (desk.sent[k].type == GR_TALK_PING)
                pong(&desk, desk.sent[k].to, desk.sent[k].id);
    }
    assert_int_equal(gr_members_status(&desk.members, 2), GR_STATUS_ALIVE);
    assert_int_equal(desk.members.suspicions, 0);
    gr_members_deinit(&desk.members);
}

// One who is suspected, is back, and is suspected again before anybody looked is suspected once.
static void test_suspected_once(void **state)
{
    (void)state;
    static struct desk desk;
    begin(&desk, 4);
    for (uint64_t incarnation = 0; incarnation < 9; incarnation++) {
        struct gr_fact rumour = status(SELF + 2, incarnation, GR_STATUS_SUSPECT);
        hear_fact(&desk, 1, &rumour);
        assert_int_equal(desk.members.suspicions, 1);
    }
    struct gr_fact rumour = status(SELF + 3, 0, GR_STATUS_SUSPECT);
    hear_fact(&desk, 1, &rumour);
    assert_int_equal(desk.members.suspicions, 2);
    gr_members_deinit(&desk.members);
}

// detector-1: a node that hears itself called suspect, or down, says that it is there, louder.
static void test_refutes(void **state)
{
    (void)state;
    static struct desk desk;
    begin(&desk, 4);
    struct gr_fact rumour = status(SELF, 6, GR_STATUS_DOWN);
    hear_fact(&desk, 1, &rumour);
    const struct gr_known *is = gr_facts_find(&desk.members.facts, GR_FACT_STATUS, SELF);
    assert_true(is->version == 7 << 2);
    assert_int_equal(desk.members.strain, 1); // the fault may be here
    assert_int_equal(desk.members.refuted, 1);
    tick(&desk); // and passes that on at once
    assert_int_equal(desk.count, 4);
    for (uint32_t i = 0; i < desk.count; i++)
        assert_true(
            desk.sent[i].fact.kind == GR_FACT_STATUS && desk.sent[i].fact.version == 7 << 2);
    gr_members_deinit(&desk.members);
}

// What a peer says cannot be trusted to leave a later incarnation: there is none, and nothing
// breaks.
static void test_no_incarnation_left(void **state)
{
    (void)state;
    static struct desk desk;
    begin(&desk, 4);
    struct gr_fact rumour = status(SELF, GR_FACT_VERSION_MAX >> 2, GR_STATUS_DOWN);
    hear_fact(&desk, 1, &rumour);
    assert_int_equal(gr_members_status(&desk.members, 0), GR_STATUS_DOWN);
    gr_members_deinit(&desk.members);
}

// detector-3: whoever slept for a minute has no reason to suspect anybody, and does not call a
// suspect down.
static void test_slept(void **state)
{
    (void)state;
    static struct desk desk;
    begin(&desk, 4);
    struct gr_fact rumour = status(SELF + 2, 0, GR_STATUS_SUSPECT);
    hear_fact(&desk, 1, &rumour);
    tick(&desk);
    while (desk.count == 0 || desk.sent[desk.count - 1].type != GR_TALK_PING)
        tick(&desk);
    desk.ms += 60000;
    gr_members_tick(&desk.members, (struct gr_instant){desk.ms * 1000000});
    for (uint16_t m = 1; m <= 4; m++)
        assert_int_equal(
            gr_members_status(&desk.members, m), m == 2 ? GR_STATUS_SUSPECT : GR_STATUS_ALIVE);
    assert_int_equal(desk.members.strain, 1);
    gr_members_deinit(&desk.members);
}

// Asked to ask: the question goes on, and the answer comes back under the asker's id.
static void test_helps(void **state)
{
    (void)state;
    static struct desk desk;
    begin(&desk, 3);
    hear(&desk, 1, &(struct gr_talk){.type = GR_TALK_PING_FOR, .id = 55, .member = SELF + 3});
    assert_int_equal(desk.count, 1);
    assert_true(desk.sent[0].type == GR_TALK_PING && desk.sent[0].to == 3);
    uint64_t id = desk.sent[0].id;
    pong(&desk, 3, id);
    assert_int_equal(desk.count, 1);
    assert_true(desk.sent[0].type == GR_TALK_PONG && desk.sent[0].to == 1 && desk.sent[0].id == 55);
    pong(&desk, 3, id); // once
    assert_int_equal(desk.count, 0);
    gr_members_greet(&desk.members, 2, (struct gr_instant){desk.ms * 1000000});
    assert_int_equal(desk.count, 1);
    assert_true(desk.sent[0].type == GR_TALK_PING && desk.sent[0].to == 2);
    hear(&desk, 1, &(struct gr_talk){.type = GR_TALK_PING_FOR, .id = 56, .member = 4711});
    assert_int_equal(desk.count, 0); // about somebody that nobody here has heard of
    gr_members_deinit(&desk.members);
}

// gossip-1, gossip-2: news once, to a few; and two that differ find out what.
static void test_gossip(void **state)
{
    (void)state;
    static struct desk desk;
    begin(&desk, 9);
    struct gr_fact ring = gr_fact_make(GR_FACT_RING, 0, 2, gr_bytes("ring two", 8));
    hear_fact(&desk, 3, &ring);
    assert_int_equal(desk.learned, 1);
    hear_fact(&desk, 4, &ring);
    assert_int_equal(desk.learned, 1);
    tick(&desk);
    assert_int_equal(desk.count, 4);
    for (uint32_t i = 0; i < desk.count; i++)
        assert_true(desk.sent[i].type == GR_TALK_FACTS && desk.sent[i].fact.version == 2);
    // Whoever knows the same is told so in a word.
    hear(&desk, 2,
        &(struct gr_talk){
            .type = GR_TALK_PING, .id = 9, .digest = gr_facts_digest(&desk.members.facts)});
    assert_true(desk.sent[0].type == GR_TALK_PONG && desk.sent[0].buckets == 0);
    hear(&desk, 2, &(struct gr_talk){.type = GR_TALK_PING, .id = 9, .digest = 1});
    assert_int_equal(desk.sent[0].buckets, GR_FACT_BUCKETS);
    // A peer with an older ring, and a member that is not known here.
    struct gr_fact heads[] = {
        gr_fact_make(GR_FACT_RING, 0, 1, gr_bytes("ring one", 8)), member(777)};
    heads[0].value = heads[1].value = gr_bytes(NULL, 0);
    uint64_t mask =
        1ull << gr_fact_bucket(GR_FACT_RING, 0) | 1ull << gr_fact_bucket(GR_FACT_MEMBER, 777);
    hear(&desk, 2,
        &(struct gr_talk){
            .type = GR_TALK_HEADS, .mask = mask, .fact_list = heads, .fact_count = 2});
    assert_int_equal(desk.count, 1);
    assert_int_equal(desk.sent[0].type, GR_TALK_FACTS);
    assert_true(desk.sent[0].facts >= 1 && desk.sent[0].wants == 1);
    // What is asked for is told.
    hear(&desk, 2, &(struct gr_talk){.type = GR_TALK_FACTS, .want_list = &ring, .want_count = 1});
    assert_int_equal(desk.count, 1);
    assert_true(desk.sent[0].facts == 1 && desk.sent[0].fact.version == 2);
    // Buckets that differ: their heads.
    uint64_t buckets[GR_FACT_BUCKETS];
    memcpy(buckets, desk.members.facts.bucket, sizeof buckets);
    buckets[gr_fact_bucket(GR_FACT_RING, 0)]++;
    hear(&desk, 5,
        &(struct gr_talk){.type = GR_TALK_PONG,
            .id = 1,
            .bucket_list = buckets,
            .bucket_count = GR_FACT_BUCKETS});
    assert_true(desk.sent[0].type == GR_TALK_HEADS &&
                desk.sent[0].mask == 1ull << gr_fact_bucket(GR_FACT_RING, 0));
    gr_members_deinit(&desk.members);
}

// What only later programs know of is passed on, compared and told like everything else (facts.h).
static void test_kinds_of_later_programs(void **state)
{
    (void)state;
    static struct desk desk;
    begin(&desk, 11);
    enum { LATER = 200, LATEST = GR_FACT_KIND_MAX };
    struct gr_fact said[] = {
        gr_fact_make((enum gr_fact_kind)LATER, 5, 3, gr_bytes("new", 3)),
        gr_fact_make((enum gr_fact_kind)LATEST, 5, 4, gr_bytes("newer", 5)),
    };
    for (size_t i = 0; i < GR_COUNT(said); i++) {
        hear_fact(&desk, 3, &said[i]);
        tick(&desk);
        assert_int_equal(desk.count, 4);
        assert_int_equal(desk.sent[0].fact.kind, said[i].kind);
    }
    // Somebody who knows none of it is told both; the kinds stay apart.
    uint64_t mask =
        1ull << gr_fact_bucket(said[0].kind, 5) | 1ull << gr_fact_bucket(said[1].kind, 5);
    hear(&desk, 2, &(struct gr_talk){.type = GR_TALK_HEADS, .mask = mask});
    assert_int_equal(desk.count, 1);
    assert_true(desk.sent[0].type == GR_TALK_FACTS && desk.sent[0].facts >= 2);
    // And what is later there is asked for.
    struct gr_fact later = gr_fact_make(said[0].kind, 5, 9, gr_bytes(NULL, 0));
    hear(&desk, 2,
        &(struct gr_talk){
            .type = GR_TALK_HEADS, .mask = mask, .fact_list = &later, .fact_count = 1});
    assert_int_equal(desk.sent[0].wants, 1);
    assert_int_equal(gr_facts_find(&desk.members.facts, said[0].kind, 5)->version, 3);
    assert_int_equal(gr_facts_find(&desk.members.facts, said[1].kind, 5)->version, 4);
    gr_members_deinit(&desk.members);
}

// Everyone is probed, once a round (detector-2).
static void test_turns(void **state)
{
    (void)state;
    static struct desk desk;
    begin(&desk, 10);
    uint32_t asked[11] = {0};
    for (uint32_t probes = 0; probes < 30;) {
        tick(&desk);
        if (desk.count == 0 || desk.sent[desk.count - 1].type != GR_TALK_PING)
            continue;
        asked[desk.sent[desk.count - 1].to]++;
        probes++;
        pong(&desk, desk.sent[desk.count - 1].to, desk.sent[desk.count - 1].id);
    }
    for (int m = 1; m <= 10; m++)
        assert_int_equal(asked[m], 3);
    gr_members_deinit(&desk.members);
}

// members-4: what time it is elsewhere comes with the answer to a call, and counts if that came at
// once.
static void test_time(void **state)
{
    (void)state;
    static struct desk desk;
    begin(&desk, 3);
    desk.ms = 5000;
    hear(&desk, 2, &(struct gr_talk){.type = GR_TALK_PING, .id = 9});
    assert_int_equal(desk.count, 2);
    struct gr_time_told told = desk.sent[1].told;
    assert_true(desk.sent[1].type == GR_TALK_TIME && desk.sent[1].id == 9 && told.machine == 7);
    assert_true(told.clock.ms == CLOCK_MS + 5000 && told.time.ms == CLOCK_MS + 5000);
    assert_true(told.ran_ms == 5000);
    desk.count = 0;
    gr_members_greet(&desk.members, 1, (struct gr_instant){desk.ms * 1000000});
    uint64_t id = desk.sent[0].id;
    desk.ms += 500; // in the middle of which this was said
    struct gr_talk ahead = {.type = GR_TALK_TIME,
        .id = id,
        .told = {8, {CLOCK_MS + 5250 + 60000}, {CLOCK_MS + 5250}, 100, false, false}};
    int64_t ms = 0;
    assert_false(gr_time_ahead(&desk.members.time, 8, &ms));
    hear(&desk, 1, &ahead);
    assert_true(gr_time_ahead(&desk.members.time, 8, &ms) && ms == 60000);
    desk.ms += 2000;
    ahead.told.clock.ms = CLOCK_MS;
    hear(&desk, 1, &ahead); // it lay about for too long
    ahead.id = (uint64_t)desk.ms * 1000000 + 1;
    hear(&desk, 1, &ahead); // or answers what was not asked
    assert_true(gr_time_ahead(&desk.members.time, 8, &ms) && ms == 60000);
    assert_false(desk.members.time.was_told);
    gr_members_deinit(&desk.members);
}

// time-5: one that starts with a wrong clock hears another one that just starts, then one who
// knows.
static void test_time_of_who_knows(void **state)
{
    (void)state;
    struct gr_time time;
    const struct gr_instant now = {4000000};
    const struct gr_wall right = {CLOCK_MS}, wrong = {CLOCK_MS + 86400000};
    gr_time_init(&time, now, wrong, GR_CANARY_NONE);
    time.machine = 1;
    gr_time_hear(&time, &(struct gr_time_told){2, wrong, wrong, 100, false, false}, now, now);
    assert_true(gr_time_at(&time, now).ms == wrong.ms && !time.was_told);
    assert_false(gr_time_tell(&time, now, wrong).knows);
    gr_time_hear(&time, &(struct gr_time_told){3, right, right, 0, true, false}, now, now);
    assert_true(gr_time_at(&time, now).ms == right.ms && time.was_told);
    gr_time_deinit(&time);
}

// Fewer than half of the clocks are wrong, and they are heard in any order. False: the node is not sure or not right
// when it should be.
static bool starts_right(struct gr_random *random, enum gr_canary canary)
{
    const struct gr_instant now = {4000000};
    const struct gr_wall right = {CLOCK_MS},
                         wrong = {
                             CLOCK_MS + (gr_random_chance(random, 500) ? 86400000 : -86400000)};
    uint16_t machines = (uint16_t)(3 + gr_random_below(random, 7));
    int wrongs = (machines - 1) / 2 - 1;
    bool good = true, was_told = false;
    struct gr_time time;
    gr_time_init(&time, now, wrong, canary);
    time.machine = 1;
    time.machines = machines;
    for (uint64_t other = 2; other <= machines; other++) {
        struct gr_wall clock = gr_random_chance(random, 600) && wrongs-- > 0 ? wrong : right;
        bool sure = gr_random_chance(random, 300);
        gr_time_hear(&time,
            &(struct gr_time_told){
                other, clock, sure ? right : wrong, 100, gr_random_chance(random, 500), sure},
            now, now);
        gr_time_look(&time, now, wrong);
        was_told |= sure;
        good &= time.sure ? gr_time_at(&time, now).ms == right.ms : !was_told && other < machines;
    }
    gr_time_deinit(&time);
    return good;
}

// time-6.
static void test_who_is_sure_is_right(void **state)
{
    (void)state;
    struct gr_random random;
    bool noticed = false;
    gr_random_init(&random, 6);
    for (int i = 0; i < 10000; i++) {
        assert_true(starts_right(&random, GR_CANARY_NONE));
        noticed |= !starts_right(&random, GR_CANARY_OWN_START);
    }
    assert_true(noticed);
}

// time-1: the way back takes long for a while, then the way there. Clocks are right, and so is the
// time that the node goes by; only when a clock really jumps it is followed.
static void test_time_over_slow_ways(void **state)
{
    (void)state;
    struct gr_time time;
    int64_t ms = 1000, off;
    gr_time_init(
        &time, (struct gr_instant){ms * 1000000}, (struct gr_wall){CLOCK_MS + ms}, GR_CANARY_NONE);
    time.machine = 1;
    for (int i = 0; i < 300; i++) {
        int64_t there = i >= 200 ? 700 : 1, back = i >= 100 && i < 200 ? 900 : 1;
        for (uint64_t machine = 2; machine <= 3; machine++) {
            struct gr_wall clock = {CLOCK_MS + ms + there};
            struct gr_time_told told = {machine, clock, clock, ms, true, false};
            gr_time_hear(&time, &told, (struct gr_instant){ms * 1000000},
                (struct gr_instant){(ms + there + back) * 1000000});
        }
        ms += there + back;
        struct gr_instant now = {ms * 1000000};
        gr_time_look(&time, now, (struct gr_wall){CLOCK_MS + ms});
        off = gr_time_at(&time, now).ms - CLOCK_MS - ms;
        assert_true(off >= -2 && off <= 2);
    }
    struct gr_wall jumped = {CLOCK_MS + ms + 60000};
    gr_time_hear(&time, &(struct gr_time_told){2, jumped, jumped, ms, true, false},
        (struct gr_instant){ms * 1000000}, (struct gr_instant){ms * 1000000});
    assert_true(gr_time_ahead(&time, 2, &off) && off >= 59998 && off <= 60002);
    gr_time_deinit(&time);
}

static int nothing_is_left(void **state)
{
    (void)state;
    return gr_test_blocks() == 0 ? 0 : -1;
}

// ---- pauses (time-2) ---------------------------------------------------------------------------

// The answer of a member whose clocks are `lead_ms` ahead, and whose wall clock is wrong by `wrong_ms`.
static void tell_time(struct desk *desk, uint16_t from, int64_t lead_ms, int64_t wrong_ms)
{
    struct gr_wall wall = {CLOCK_MS + desk->ms + lead_ms + wrong_ms};
    hear(desk, from,
        &(struct gr_talk){.type = GR_TALK_TIME,
            .id = (uint64_t)desk->ms * 1000000,
            .told = {10u + from, wall, wall, desk->ms + lead_ms, true, true}});
}

static void begin_with_time(struct desk *desk, uint16_t others)
{
    begin(desk, others);
    desk->members.time.knows = true;
    desk->members.time.machines = others + 1;
    for (uint16_t m = 1; m <= others; m++)
        tell_time(desk, m, 0, 0);
    desk->ms = 100;
}

// True: the message has begun a doubt.
static bool receive(struct desk *desk, uint16_t from, int64_t lead_ms)
{
    struct gr_wall sent = {CLOCK_MS + desk->ms + lead_ms};
    struct gr_instant now = {desk->ms * 1000000};
    desk->count = 0;
    return gr_doubt_is_news(&desk->members.doubt, from, sent, now) &&
           gr_members_examine_time(&desk->members, from, sent, now);
}

static int64_t correction_ms(const struct desk *desk)
{
    return gr_time_at(&desk->members.time, (struct gr_instant){0}).ms - CLOCK_MS;
}

static void await_doubt(struct desk *desk)
{
    while (desk->members.doubt.is_open)
        tick(desk);
}

static void test_pause(void **state)
{
    (void)state;
    static struct desk desk;
    const struct gr_doubt *doubt = &desk.members.doubt;
    begin_with_time(&desk, 2);
    assert_false(receive(&desk, 1, 250));
    for (int64_t lead_ms = 4000; lead_ms <= 8000; lead_ms += 4000) {
        assert_true(receive(&desk, 1, lead_ms));
        assert_true(desk.count == 2 && desk.sent[0].type == GR_TALK_PING);
        tell_time(&desk, 1, lead_ms, 0);
        assert_true(doubt->is_open);
        tell_time(&desk, 2, lead_ms, 0);
        assert_false(doubt->is_open);
        assert_int_equal(correction_ms(&desk), lead_ms);
        assert_int_equal(doubt->trusted_from.ms, CLOCK_MS + desk.ms + lead_ms);
        assert_false(receive(&desk, 2, lead_ms));
    }
    gr_members_deinit(&desk.members);
}

// The votes of the silent members would otherwise keep the old time. Gossip alone reveals the pause here.
static void test_pause_with_silent_members(void **state)
{
    (void)state;
    static struct desk desk;
    for (uint16_t others = 1; others <= 4; others++) {
        begin_with_time(&desk, others);
        tell_time(&desk, 1, 4000, 0);
        assert_int_equal(desk.count, others); // It asks them all.
        for (uint16_t m = 1; m <= (others + 1) / 2; m++)
            tell_time(&desk, m, 4000, 0);
        await_doubt(&desk);
        assert_in_range(desk.ms, 100, 1100);
        assert_int_equal(correction_ms(&desk), 4000);
        tell_time(&desk, others, 4000, 0);
        assert_false(desk.members.doubt.is_open);
        assert_int_equal(correction_ms(&desk), 4000);
        gr_members_deinit(&desk.members);
    }
}

// The peers have closed their links during the pause, so the first doubt gets no answer.
static void test_pause_with_lost_links(void **state)
{
    (void)state;
    static struct desk desk;
    begin_with_time(&desk, 2);
    assert_true(receive(&desk, 1, 4000));
    await_doubt(&desk);
    assert_false(receive(&desk, 1, 4000));
    gr_doubt_on_link(&desk.members.doubt, 1);
    assert_true(receive(&desk, 1, 4000));
    await_doubt(&desk);
    tell_time(&desk, 1, 4000, 0); // One answer suffices, however late it comes for that doubt.
    await_doubt(&desk);
    assert_int_equal(correction_ms(&desk), 4000);
    gr_members_deinit(&desk.members);
}

// A peer with a wrong time causes one doubt and no correction, even if no other member answers.
static void test_false_doubt(void **state)
{
    (void)state;
    static struct desk desk;
    begin_with_time(&desk, 2);
    assert_true(receive(&desk, 1, 30000));
    tell_time(&desk, 1, 0, 30000);
    await_doubt(&desk);
    assert_true(correction_ms(&desk) == 0 && desk.members.doubt.trusted_from.ms == 0);
    for (; desk.ms < 60000; tick(&desk))
        assert_false(receive(&desk, 1, 30000));
    // Once its time is right again, it can reveal a pause. One agreeing member is a majority with this node.
    for (; desk.ms < 90000; tick(&desk))
        assert_false(receive(&desk, 1, 0));
    assert_true(receive(&desk, 1, 4000));
    tell_time(&desk, 2, 0, 0);
    assert_false(desk.members.doubt.is_open);
    gr_members_deinit(&desk.members);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_no_answer),
        cmocka_unit_test(test_answers),
        cmocka_unit_test(test_suspected_once),
        cmocka_unit_test(test_refutes),
        cmocka_unit_test(test_no_incarnation_left),
        cmocka_unit_test(test_slept),
        cmocka_unit_test(test_helps),
        cmocka_unit_test(test_gossip),
        cmocka_unit_test(test_kinds_of_later_programs),
        cmocka_unit_test(test_turns),
        cmocka_unit_test(test_time),
        cmocka_unit_test(test_time_of_who_knows),
        cmocka_unit_test(test_who_is_sure_is_right),
        cmocka_unit_test(test_time_over_slow_ways),
        cmocka_unit_test(test_pause),
        cmocka_unit_test(test_pause_with_silent_members),
        cmocka_unit_test(test_pause_with_lost_links),
        cmocka_unit_test(test_false_doubt),
    };
    return cmocka_run_group_tests_name("members", tests, NULL, nothing_is_left);
}
