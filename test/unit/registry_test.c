// Users and bucket properties merge (api/registry.h, core/members/catalog.h).
//
// The property test lets four nodes change users, and delivers their facts in any order, repeatedly and
// after any delay. Nodes restart, also from old copies of their metadata. The oracle knows only which
// commands each node has heard of, and which commands preceded each other. GR_TEST_SEEDS sets the number of runs.
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "api/bucket.h"
#include "redis/redis_inside.h"
#include "test/hooks.h"

static uint64_t actors;

struct node {
    struct gr_facts facts;
    uint64_t actor; // 0: before the switchover
};

static struct node node_new(void)
{
    return (struct node){.actor = ++actors};
}

static void copy_facts(const struct gr_facts *from, struct gr_facts *to)
{
    for (enum gr_fact_kind kind = 1; kind < GR_FACT_KINDS; kind++)
        for (const struct gr_known *known = NULL; (known = gr_facts_next(from, kind, known));) {
            struct gr_fact fact = gr_known_fact(known);
            (void)gr_facts_take(to, &fact, false);
        }
}

static void exchange(struct node *a, struct node *b)
{
    copy_facts(&a->facts, &b->facts);
    copy_facts(&b->facts, &a->facts);
    assert_int_equal(gr_facts_digest(&a->facts), gr_facts_digest(&b->facts));
}

static void commit(
    struct node *node, const struct gr_registry_type *type, struct gr_registry_change change)
{
    static uint64_t time_ms = 2 * GR_REGISTRY_PROVISIONAL_MAX;
    struct gr_arena arena = {};
    change.actor = node->actor;
    change.time_ms = change.time_ms != 0 ? change.time_ms : ++time_ms;
    struct gr_registry_facts made = gr_registry_change(type, &node->facts, &change, &arena);
    assert_true(made.count > 0);
    for (uint32_t i = 0; i < made.count; i++)
        assert_true(gr_facts_take(&node->facts, &made.fact[i], false));
    gr_arena_deinit(&arena);
}

// ---- users -----------------------------------------------------------------------------------

// The caller frees the table. NULL: there is no such user.
static const struct gr_user *find_user(
    const struct node *node, const char *name, struct gr_users *ret)
{
    *ret = (struct gr_users){};
    gr_users_reload(ret, &node->facts, gr_registry_shard(gr_user_id(gr_bytes_text(name))));
    return gr_users_find(ret, gr_bytes_text(name));
}

static struct gr_writer encoded(const struct node *node, const char *name)
{
    struct gr_users users;
    struct gr_writer value;
    const struct gr_user *user = find_user(node, name, &users);
    gr_writer_init(&value, GR_USER_BYTES_MAX);
    if (user != NULL)
        gr_user_encode(&value, user);
    gr_users_deinit(&users);
    return value;
}

// Like ACL SETUSER, but rules that fail are skipped. The node must then have exactly that user.
static void set_user(struct node *node, const char *name, const char *rules)
{
    struct gr_writer value = encoded(node, name);
    struct gr_user user;
    if (!gr_user_decode(gr_writer_bytes(&value), &user))
        gr_user_init(&user, gr_bytes_text(name), ++actors);
    for (struct gr_bytes rest = gr_bytes_text(rules); rest.size > 0;) {
        struct gr_bytes rule = gr_text_cut(&rest, ' ');
        struct gr_digest hash = gr_digest_of(gr_bytes(rule.data + 1, rule.size - 1));
        (void)(gr_redis_is_password(rule) ? gr_user_set_password(&user, &hash, rule.data[0] == '>')
                                          : gr_user_apply(&user, rule));
    }
    gr_writer_clear(&value);
    gr_user_encode(&value, &user);
    commit(node, &gr_user_registry,
        (struct gr_registry_change){
            .id = gr_user_id(user.name), .value = gr_writer_bytes(&value), .stated = user.revoked});
    gr_user_deinit(&user);
    // Decoding drops command rules that no longer have an effect.
    assert_true(gr_user_decode(gr_writer_bytes(&value), &user));
    gr_writer_clear(&value);
    gr_user_encode(&value, &user);
    struct gr_writer stored = encoded(node, name);
    assert_true(gr_bytes_equal(gr_writer_bytes(&stored), gr_writer_bytes(&value)));
    gr_writer_deinit(&stored);
    gr_writer_deinit(&value);
    gr_user_deinit(&user);
}

static void delete_user(struct node *node, const char *name)
{
    commit(node, &gr_user_registry,
        (struct gr_registry_change){.id = gr_user_id(gr_bytes_text(name))});
}

static bool has_password(const struct gr_user *user, const char *password)
{
    struct gr_digest hash = gr_digest_of(gr_bytes_text(password));
    return gr_user_has_password(user, &hash);
}

static void expect_user(const struct node *node, const char *name, const char *wanted)
{
    struct gr_users users;
    struct gr_writer text;
    const struct gr_user *user = find_user(node, name, &users);
    gr_writer_init(&text, GR_FACT_BYTES_MAX);
    if (user != NULL) {
        gr_redis_print(&text, "%s%s%s%s", user->on ? "on" : "off", user->nopass ? " nopass" : "",
            has_password(user, "p") ? " >p" : "", has_password(user, "q") ? " >q" : "");
        gr_selector_print(&text, &user->selector[0]);
        if (user->selector_count > 1)
            gr_redis_print(&text, ", %d selectors", user->selector_count - 1);
    }
    gr_write_u8(&text, 0);
    assert_string_equal((const char *)text.data, wanted);
    gr_writer_deinit(&text);
    gr_users_deinit(&users);
}

// NULL deletes the user.
static const struct {
    const char *base, *first, *second, *merged;
} races[] = {
    {"on >p ~a +@read", NULL, "~b", ""},
    {"on >p ~a +@read", NULL, "reset on >p ~a +@read", ""},
    {"on >p ~a +@read", "<p", "~b", "on ~a ~b resetchannels -@all +@read"},
    {"on >p ~a +@read", "<p", "reset on >p ~a +@read", "on ~a resetchannels -@all +@read"},
    {"on >p ~a +@read", "off", "on >q", "off >p >q ~a resetchannels -@all +@read"},
    {"off", "off", "on", "off resetchannels -@all"},
    {"on >p", "<p", "nopass", "on resetchannels -@all"},
    {"on >p", "<p >q", "&news", "on >q resetchannels &news -@all"},
    {"on ~a", "~b", "~c", "on ~a ~b ~c resetchannels -@all"},
    {"on ~a", "~b", "allkeys", "on ~* resetchannels -@all"},
    {"on ~a", "resetkeys ~b", "allkeys", "on ~b resetchannels -@all"},
    {"on ~a ~b ~c", "resetkeys ~a ~c", "resetkeys ~c ~b", "on ~c resetchannels -@all"},
    {"on +@all", "-flushall", "-keys", "on resetchannels +@all -flushall -keys"},
    {"on +@all -keys -get", "+keys", "+get", "on resetchannels +@all"},
    {"on +@read", "+set", "+del", "on resetchannels -@all +@read +set +del"},
    {"on +@read", "-flushall", "+flushall", "on resetchannels -@all +@read -flushall"},
    {"on +@all", "-@all +@read", "-get", "on resetchannels -@all +@read -get"},
    {"on", "bucket:x", "bucket:y", "on bucket:db0 resetchannels -@all"},
    {"on bucket:x", "bucket:y", "allbuckets", "on resetchannels -@all"},
    {"on", "(+get)", "(+set)", "on resetchannels -@all, 2 selectors"},
    {"on (+get)", "clearselectors", "(+set)", "on resetchannels -@all"},
};

static void test_races(void **state)
{
    (void)state;
    for (size_t i = 0; i < 2 * GR_COUNT(races); i++) {
        struct node a = {}, b = node_new();
        a.actor = i % 2 ? b.actor - 1 : 0; // Half of the users are older than the switchover.
        set_user(&a, "ann", races[i / 2].base);
        exchange(&a, &b);
        a.actor = b.actor++;
        ++actors;
        if (races[i / 2].first == NULL)
            delete_user(&a, "ann");
        else
            set_user(&a, "ann", races[i / 2].first);
        set_user(&b, "ann", races[i / 2].second);
        exchange(&a, &b);
        expect_user(&a, "ann", races[i / 2].merged);
        gr_facts_deinit(&a.facts);
        gr_facts_deinit(&b.facts);
    }
}

// registry-5, user_cells-7.
static void test_created_twice(void **state)
{
    (void)state;
    struct node a = node_new(), b = node_new();
    set_user(&a, "default", ">p");
    set_user(&b, "default", "-flushall");
    set_user(&a, "ann", ">q +get");
    set_user(&b, "ann", "on >p ~a");
    exchange(&a, &b);
    expect_user(&a, "default", "on >p ~* &* +@all -flushall");
    expect_user(&a, "ann", "on >p ~a resetchannels -@all");
    gr_facts_deinit(&a.facts);
    gr_facts_deinit(&b.facts);
}

// user_cells-6.
static void test_merge_beyond_the_limits(void **state)
{
    (void)state;
    struct node a = node_new(), b = node_new();
    set_user(&a, "ann", "on >p");
    exchange(&a, &b);
    for (int i = 0; i < GR_USER_SELECTORS_MAX - 1; i++) {
        char rule[16];
        snprintf(rule, sizeof rule, "(~%d)", i);
        set_user(&a, "ann", rule);
    }
    set_user(&b, "ann", "(~other)");
    exchange(&a, &b);
    expect_user(&a, "ann", "off resetchannels -@all");
    set_user(&a, "ann", "on >q");
    exchange(&a, &b);
    expect_user(&b, "ann", "on >q resetchannels -@all");
    gr_facts_deinit(&a.facts);
    gr_facts_deinit(&b.facts);
}

// registry-3, registry-4.
static void test_whole_entries(void **state)
{
    (void)state;
    struct node a = {}, b = {}, fresh = {};
    set_user(&a, "ann", "on >p");
    exchange(&a, &b);
    set_user(&b, "ann", "<p >q");
    a.actor = ++actors;
    set_user(&a, "bob", "on >p");
    exchange(&a, &b);
    expect_user(&a, "ann", "on >q resetchannels -@all");
    delete_user(&a, "ann");
    assert_int_equal(
        gr_facts_find(&a.facts, GR_FACT_USER, gr_user_id(gr_bytes_text("ann")))->size, 0);
    set_user(&fresh, "bob", "off >q");
    struct gr_fact provisional = gr_known_fact(gr_facts_next(&fresh.facts, GR_FACT_USER, NULL));
    provisional.version = GR_REGISTRY_PROVISIONAL_MAX;
    assert_true(gr_facts_take(&a.facts, &provisional, false));
    expect_user(&a, "bob", "on >p resetchannels -@all");
    gr_facts_deinit(&a.facts);
    gr_facts_deinit(&b.facts);
    gr_facts_deinit(&fresh.facts);
}

static void test_deleted_users_leave_nothing(void **state)
{
    (void)state;
    struct node node = node_new();
    for (int i = 0; i < 2 * GR_USERS_MAX; i++) {
        char name[16];
        snprintf(name, sizeof name, "lease-%d", i);
        set_user(&node, name, "on >p ~* +@read");
        delete_user(&node, name);
    }
    // The clock of each catalog has one actor.
    assert_true(node.facts.bytes <= (size_t)GR_REGISTRY_SHARDS * (1 + 8 + 2));
    gr_facts_deinit(&node.facts);
}

// ---- the property test -----------------------------------------------------------------------

enum { NODES = 4, COMMANDS = 63, COPIES = 48, SEEDS = 400 };

enum right {
    EXISTS = 1 << 0,
    ON = 1 << 1,
    NOPASS = 1 << 2,
    PASSWORD_P = 1 << 3,
    PASSWORD_Q = 1 << 4,
    KEY_A = 1 << 5,
    KEY_B = 1 << 6,
    RUNS_GET = 1 << 7,
    RUNS_SET = 1 << 8,
    CHANNEL = 1 << 9,
    BUCKET_X = 1 << 10,
    SELECTOR = 1 << 11,
    ALL = (1 << 12) - 1,
    PASSWORDS = PASSWORD_P | PASSWORD_Q,
};

static const struct command {
    const char *rules;
    unsigned grants, revokes;
} commands[] = {{"on", ON, 0}, {"off", 0, ON}, {">p", PASSWORD_P, NOPASS},
    {">q", PASSWORD_Q, NOPASS}, {"<p", 0, PASSWORD_P}, {"nopass", NOPASS, PASSWORDS},
    {"resetpass", 0, PASSWORDS | NOPASS}, {"~a", KEY_A, 0}, {"~b", KEY_B, 0},
    {"allkeys", KEY_A | KEY_B, 0}, {"resetkeys ~b", KEY_B, KEY_A}, {"resetkeys", 0, KEY_A | KEY_B},
    {"+get", RUNS_GET, 0}, {"+@write", RUNS_SET, 0}, {"+@all", RUNS_GET | RUNS_SET, 0},
    {"-get", 0, RUNS_GET}, {"-@string", 0, RUNS_GET | RUNS_SET},
    {"-@all +@read", RUNS_GET, RUNS_SET}, {"&c", CHANNEL, 0}, {"resetchannels", 0, CHANNEL},
    {"allbuckets", BUCKET_X, 0}, {"allbuckets bucket:y", 0, BUCKET_X}, {"bucket:x", BUCKET_X, 0},
    {"(+ping)", SELECTOR, 0}, {"clearselectors", 0, SELECTOR},
    {"reset on >p ~a +get", ON | PASSWORD_P | KEY_A | RUNS_GET | BUCKET_X,
        NOPASS | PASSWORD_Q | KEY_B | RUNS_SET | CHANNEL | SELECTOR}};

static bool runs(const struct gr_user *user, const char *name)
{
    struct gr_bytes word = gr_bytes_text(name);
    const struct gr_redis_spec *spec = gr_redis_find(word);
    return gr_selector_runs(&user->selector[0], &(struct gr_attempt){spec, spec, &word, 1, word});
}

static unsigned rights_of(const struct node *node)
{
    struct gr_users users;
    const struct gr_user *user = find_user(node, "ann", &users);
    struct gr_bytes a = gr_bytes_text("a"), b = gr_bytes_text("b"), x = gr_bytes_text("x");
    unsigned rights = 0;
    if (user != NULL) {
        const struct gr_selector *first = &user->selector[0];
        rights = EXISTS | user->on * ON | user->nopass * NOPASS |
                 has_password(user, "p") * PASSWORD_P | has_password(user, "q") * PASSWORD_Q |
                 gr_selector_reaches(first, &a, GR_ACCESS_READ) * KEY_A |
                 gr_selector_reaches(first, &b, GR_ACCESS_READ) * KEY_B |
                 runs(user, "get") * RUNS_GET | runs(user, "set") * RUNS_SET |
                 gr_selector_hears(first, gr_bytes_text("c"), false) * CHANNEL |
                 gr_selector_enters(first, &x) * BUCKET_X | (user->selector_count > 1) * SELECTOR;
    }
    gr_users_deinit(&users);
    return rights;
}

// A set of commands has a bit for each.
struct replica {
    struct node node;
    uint64_t heard;
};

struct world {
    struct gr_random random;
    bool deletes;
    struct replica replica[NODES], copy[COPIES];
    struct {
        unsigned grants, revokes;
        uint64_t past;
    } done[COMMANDS];
    uint32_t count;
};

static uint64_t granting(const struct world *world, uint64_t among, unsigned right, bool revokes)
{
    uint64_t found = 0;
    for (uint32_t i = 0; i < world->count; i++)
        if ((revokes ? world->done[i].revokes : world->done[i].grants) & right)
            found |= (uint64_t)1 << i;
    return found & among;
}

static uint64_t past_of(const struct world *world, uint64_t set)
{
    uint64_t past = 0;
    for (uint32_t i = 0; i < world->count; i++)
        past |= set >> i & 1 ? world->done[i].past : 0;
    return past;
}

static void check(const struct world *world, const struct replica *replica)
{
    unsigned rights = rights_of(&replica->node);
    for (unsigned right = 1; right < ALL; right <<= 1) {
        if (!(rights & right))
            continue;
        uint64_t grants = granting(world, replica->heard, right, false);
        uint64_t revocations = granting(world, replica->heard, right, true);
        // Some grant has not been revoked afterwards.
        assert_true((grants & ~past_of(world, revocations)) != 0);
        // A grant has followed each revocation. A new user or a new password is not subject to that.
        if (!world->deletes && !(right & PASSWORDS))
            assert_true((revocations & ~past_of(world, grants)) == 0);
    }
}

static void run_command(struct world *world, struct replica *replica)
{
    const struct command *command = &commands[gr_random_below(&world->random, GR_COUNT(commands))];
    unsigned rights = rights_of(&replica->node);
    auto done = &world->done[world->count];
    *done = (typeof(*done)){command->grants, command->revokes, replica->heard};
    if (world->deletes && rights != 0 && gr_random_below(&world->random, 5) == 0) {
        *done = (typeof(*done)){0, ALL, replica->heard};
        delete_user(&replica->node, "ann");
    } else {
        done->grants |= rights == 0 ? (EXISTS | BUCKET_X) & ~command->revokes : 0;
        set_user(&replica->node, "ann", command->rules);
    }
    replica->heard |= (uint64_t)1 << world->count++;
}

static void deliver(const struct replica *from, struct replica *to)
{
    copy_facts(&from->node.facts, &to->node.facts);
    to->heard |= from->heard;
}

static void replace(const struct replica *from, struct replica *to)
{
    gr_facts_deinit(&to->node.facts);
    *to = (struct replica){node_new(), 0};
    deliver(from, to);
}

static void step(struct world *world)
{
    struct replica *replica = &world->replica[gr_random_below(&world->random, NODES)];
    struct replica *copy = &world->copy[gr_random_below(&world->random, COPIES)];
    uint64_t choice = gr_random_below(&world->random, 20);
    if (choice < 6)
        run_command(world, replica);
    else if (choice < 10)
        replace(replica, copy); // a message that is sent, or a copy of the data directory
    else if (choice < 14)
        deliver(copy, replica);
    else if (choice < 18)
        deliver(&world->replica[gr_random_below(&world->random, NODES)], replica);
    else if (choice < 19)
        replica->node.actor = ++actors; // a restart
    else
        replace(copy, replica);
    check(world, replica);
}

static void play(uint64_t seed)
{
    struct world world = {.deletes = seed & 1};
    struct replica *first = &world.replica[0], *last = &world.replica[NODES - 1];
    gr_random_init(&world.random, seed);
    first->node.actor = seed & 2 ? ++actors : 0;
    run_command(&world, first);
    first->node.actor = ++actors;
    for (int n = 1; n < NODES + COPIES; n++)
        replace(first, n < NODES ? &world.replica[n] : &world.copy[n - NODES]);
    while (world.count < COMMANDS)
        step(&world);
    // Two nodes receive everything, in opposite orders.
    for (int n = 0; n < NODES + COPIES; n++) {
        int other = NODES + COPIES - 1 - n;
        deliver(n < NODES ? &world.replica[n] : &world.copy[n - NODES], first);
        deliver(other < NODES ? &world.replica[other] : &world.copy[other - NODES], last);
    }
    assert_int_equal(gr_facts_digest(&first->node.facts), gr_facts_digest(&last->node.facts));
    check(&world, first);
    delete_user(&first->node, "ann");
    for (int n = 1; n < NODES + COPIES; n++) {
        struct replica *absent = n < NODES ? &world.replica[n] : &world.copy[n - NODES];
        deliver(absent, first);
        assert_int_equal(rights_of(&first->node), 0);
        gr_facts_deinit(&absent->node.facts);
    }
    gr_facts_deinit(&first->node.facts);
}

static void test_any_order(void **state)
{
    (void)state;
    const char *given = getenv("GR_TEST_SEEDS");
    uint64_t seeds = given != NULL ? strtoull(given, NULL, 10) : SEEDS;
    for (uint64_t seed = 1; seed <= seeds; seed++)
        play(seed);
}

// ---- buckets ---------------------------------------------------------------------------------

static struct gr_props props_of(const struct node *node)
{
    struct gr_buckets buckets = {};
    gr_buckets_load(&buckets, &node->facts);
    struct gr_props props = *gr_buckets_find(&buckets, gr_bytes_text("cache"));
    gr_buckets_deinit(&buckets);
    return props;
}

static void set_prop(struct node *node, enum gr_prop prop, const char *text)
{
    struct gr_props props = props_of(node);
    struct gr_writer value;
    assert_null(gr_prop_read(&props, prop, gr_bytes_text(text), 3));
    gr_writer_init(&value, GR_BUCKET_FACT_BYTES);
    gr_bucket_encode(&value, gr_bytes_text("cache"), &props);
    commit(node, &gr_bucket_registry,
        (struct gr_registry_change){.id = gr_bucket_id(gr_bytes_text("cache")),
            .value = gr_writer_bytes(&value),
            .stated = 1U << prop});
    gr_writer_deinit(&value);
}

// bucket-6.
static void test_properties(void **state)
{
    (void)state;
    struct node a = {}, b = node_new();
    set_prop(&a, GR_PROP_W, "one");
    set_prop(&a, GR_PROP_PW, "2");
    set_prop(&a, GR_PROP_TTL, "60");
    a.actor = ++actors;
    exchange(&a, &b);
    set_prop(&a, GR_PROP_TTL, "3600");
    set_prop(&a, GR_PROP_PW, "default");
    set_prop(&a, GR_PROP_ALLOW_MULT, "true");
    set_prop(&b, GR_PROP_R, "3");
    set_prop(&b, GR_PROP_LAST_WRITE_WINS, "true");
    set_prop(&b, GR_PROP_TTL, "60");
    exchange(&a, &b);
    struct gr_props props = props_of(&a);
    assert_int_equal(
        props.set, 1 << GR_PROP_R | 1 << GR_PROP_W | 1 << GR_PROP_TTL | 1 << GR_PROP_ALLOW_MULT);
    assert_int_equal(props.ones, 1 << GR_PROP_W);
    assert_int_equal(props.value[GR_PROP_TTL], 60);
    commit(&a, &gr_bucket_registry,
        (struct gr_registry_change){.id = gr_bucket_id(gr_bytes_text("cache"))});
    exchange(&a, &b);
    assert_int_equal(props_of(&b).set, 0);
    gr_facts_deinit(&a.facts);
    gr_facts_deinit(&b.facts);
}

// ---- bytes -----------------------------------------------------------------------------------

static bool is_taken(struct gr_bytes value)
{
    struct gr_facts facts = {};
    struct gr_fact fact = gr_fact_make(GR_FACT_CATALOG, 0, 1, value);
    bool taken = gr_facts_take(&facts, &fact, false);
    gr_facts_deinit(&facts);
    return taken;
}

static void test_malformed(void **state)
{
    (void)state;
    static const struct {
        struct gr_catalog_dot clock[2];
        struct gr_cell second;
        bool is_valid;
    } cases[] = {
        {{{1, 1}, {2, 1}}, {.field = 2, .dot = {2, 1}, .parent = {1, 1}, .parent_field = 1}, true},
        {{{2, 1}, {1, 1}}, {.field = 2, .dot = {2, 1}}, false}, // unsorted actors
        {{{1, 1}, {2, 0}}, {.field = 2, .dot = {1, 1}}, false}, // no counter
        {{{1, 1}, {2, 1}}, {.field = 0, .dot = {2, 1}}, false}, // unsorted cells
        {{{1, 1}, {2, 1}}, {.field = 2, .dot = {2, 2}}, false}, // beyond the clock
        {{{1, 1}, {2, 1}}, {.field = 2, .dot = {2, 1}, .parent = {2, 1}, .parent_field = 1}, false},
        {{{1, 1}, {2, 1}}, {.field = 1, .dot = {2, 1}, .parent = {1, 1}, .parent_field = 1}, false},
    };
    for (size_t i = 0; i < GR_COUNT(cases); i++) {
        struct gr_catalog_dot clock[] = {cases[i].clock[0], cases[i].clock[1]};
        struct gr_cell cell[] = {{.field = 1, .dot = {1, 1}}, cases[i].second};
        struct gr_writer value;
        gr_writer_init(&value, GR_CATALOG_BYTES_MAX);
        gr_catalog_encode(&value, &(struct gr_catalog){clock, 2, {cell, 2}});
        assert_int_equal(is_taken(gr_writer_bytes(&value)), cases[i].is_valid);
        assert_false(is_taken(gr_bytes(value.data, value.size - 1)));
        gr_writer_deinit(&value);
    }
    assert_false(is_taken(gr_bytes("", 0)));
    assert_false(is_taken(gr_bytes("\x7f", 1)));
}

// Either of two different catalogs may have something that the other lacks.
static void test_heads(void **state)
{
    (void)state;
    struct gr_fact a = gr_fact_make(GR_FACT_CATALOG, 0, 1, gr_bytes_text("a"));
    struct gr_fact b = gr_fact_make(GR_FACT_CATALOG, 0, 1, gr_bytes_text("b"));
    assert_true(gr_fact_may_add(&a, &b) && gr_fact_may_add(&b, &a) && !gr_fact_may_add(&a, &a));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_races),
        cmocka_unit_test(test_created_twice),
        cmocka_unit_test(test_merge_beyond_the_limits),
        cmocka_unit_test(test_whole_entries),
        cmocka_unit_test(test_deleted_users_leave_nothing),
        cmocka_unit_test(test_any_order),
        cmocka_unit_test(test_properties),
        cmocka_unit_test(test_malformed),
        cmocka_unit_test(test_heads),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
