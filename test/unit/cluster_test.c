// shell/config/cluster.h: what is written is read back, and whatever is wrong is refused with its line.
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "shell/config/cluster.h"
#include "test/hooks.h"

static char dir[64], path[96], why[512];

static int make_dir(void **state)
{
    (void)state;
    snprintf(dir, sizeof(dir), "/tmp/gramme-cluster-XXXXXX");
    if (mkdtemp(dir) == NULL)
        return -1;
    snprintf(path, sizeof(path), "%s/cluster", dir);
    return 0;
}

static int remove_dir(void **state)
{
    (void)state;
    unlink(path);
    return rmdir(dir);
}

static void make(struct gr_cluster *ret, uint16_t count)
{
    struct gr_card member[9] = {0};
    assert_true(count <= GR_COUNT(member));
    for (uint16_t i = 0; i < count; i++) {
        snprintf(member[i].name, sizeof(member[i].name), "n%d", i + 1);
        snprintf(member[i].host, sizeof(member[i].host), "machine%d", i / 2);
        snprintf(member[i].peer, sizeof(member[i].peer), "127.0.0.1:%d", 7390 + 100 * i);
        snprintf(member[i].resp, sizeof(member[i].resp), "127.0.0.1:%d", 7379 + 100 * i);
        member[i].weight = 1;
    }
    snprintf(member[1].site, sizeof(member[1].site), "north");
    snprintf(member[2].rack, sizeof(member[2].rack), "r%d", 7);
    member[2].weight = 20;
    gr_cluster_make(ret, 64, member, count);
}

static void test_there_and_back(void **state)
{
    (void)state;
    size_t blocks = gr_test_blocks();
    struct gr_cluster cluster, again;
    make(&cluster, 5);
    assert_int_equal(cluster.setting[GR_AGREED_DURABILITY], GR_DURABILITY_COMMIT);
    assert_int_equal(cluster.setting[GR_AGREED_SYNC_INTERVAL], 100);
    cluster.setting[GR_AGREED_DURABILITY] = GR_DURABILITY_BUFFERED;
    cluster.setting[GR_AGREED_SYNC_INTERVAL] = 250;
    assert_int_equal(gr_cluster_write(path, &cluster, why, sizeof(why)), GR_OK);
    struct stat about;
    assert_int_equal(stat(path, &about), 0);
    assert_int_equal(about.st_mode & 0777, 0600);
    assert_int_equal(gr_cluster_read(path, &again, why, sizeof(why)), GR_OK);
    assert_memory_equal(again.id, cluster.id, sizeof(again.id));
    assert_memory_equal(&again.secrets, &cluster.secrets, sizeof(again.secrets));
    assert_int_equal(again.setting[GR_AGREED_R], 2);
    assert_int_equal(again.setting[GR_AGREED_W], 2);
    assert_int_equal(again.setting[GR_AGREED_DURABILITY], GR_DURABILITY_BUFFERED);
    assert_int_equal(again.setting[GR_AGREED_SYNC_INTERVAL], 250);
    assert_int_equal(again.n, 3);
    assert_false(again.has_n || again.has_setting[GR_AGREED_R] || again.has_setting[GR_AGREED_W]);
    assert_int_equal(again.partitions, 64);
    assert_int_equal(again.member_count, 5);
    for (int i = 0; i < 5; i++)
        assert_memory_equal(&again.member[i], &cluster.member[i], sizeof(struct gr_card));
    assert_int_equal(gr_cluster_find(&again, "n4"), 3);
    assert_int_equal(gr_cluster_find(&again, "n"), -1);
    // Written over what is there, and two clusters are not alike.
    struct gr_cluster other;
    make(&other, 3);
    assert_memory_not_equal(other.id, cluster.id, sizeof(other.id));
    assert_memory_not_equal(&other.secrets, &cluster.secrets, sizeof(other.secrets));
    assert_int_equal(gr_cluster_write(path, &other, why, sizeof(why)), GR_OK);
    gr_cluster_deinit(&again);
    assert_int_equal(gr_cluster_read(path, &again, why, sizeof(why)), GR_OK);
    assert_int_equal(again.member_count, 3);
    gr_cluster_deinit(&again);
    gr_cluster_deinit(&other);
    gr_cluster_deinit(&cluster);
    assert_int_equal(gr_test_blocks(), blocks);
}

#define ID     "cluster = 00112233445566778899aabbccddeeff\n"
#define SECRET "secret = 000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f\n"
#define HEAD   "format = 1\n" ID SECRET "partitions = 16\nn = 1\nr = 1\nw = 1\n"
#define KEY(c) "0" #c "0102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f\n"
#define REST   "partitions = 16\nn = 1\nr = 1\nw = 1\n" MEMBER
#define MEMBER "member = n1 h 127.0.0.1:7390 127.0.0.1:7379\n"

static void write_text(const char *text)
{
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

static const struct {
    const char *text, *says;
} bad[] = {
    {"", "`format = ...` is missing"},
    {HEAD, "n is 1, but the file lists only 0 members"},
    {"format = 1\n" ID SECRET "partitions = 16\n", "`member = ...` is missing"},
    {"format = 1\n" ID SECRET "partitions = 16\nw = 2\n" MEMBER, "r and w must not exceed"},
    {"format = 1\n" SECRET "partitions = 16\nn = 1\nr = 1\nw = 1\n" MEMBER,
        "`cluster = ...` is missing"},
    {HEAD "color = red\n" MEMBER, ":8: unknown key \"color\""},
    {HEAD "n = 2\n" MEMBER, ":8: n is already set on line 5"},
    {HEAD "nonsense\n" MEMBER, ":8: \"nonsense\" is not a `key = value` line"},
    {HEAD "member = n1 h 127.0.0.1:7390\n", ":8: expected `member = name host"},
    {HEAD "member = n1 h 127.0.0.1:7390 127.0.0.1:7379 more\n",
        ":8: unknown member option \"more\""},
    {HEAD "member = n1 h 127.0.0.1:7390 127.0.0.1:7379 weight=1001\n",
        ":8: weight must be a number"},
    {HEAD "member = n1 h 127.0.0.1:7390 127.0.0.1:7379 site=a site=b c=d e=f\n",
        ":8: expected `member = name host"},
    {HEAD "member = n1 h 127.0.0.1 127.0.0.1:7379\n", ":8: \"127.0.0.1\" is not a valid address"},
    {HEAD MEMBER "member = n1 h 127.0.0.1:1 127.0.0.1:2\n", ":9: the name n1 is already"},
    {HEAD MEMBER "member = n2 h 127.0.0.1:7390 127.0.0.1:2\n",
        ":9: the peer address 127.0.0.1:7390 is already used on line 8"},
    {"format = 1\ncluster = 0011\n", ":2: cluster must be 32 hexadecimal digits"},
    {"format = 1\n" ID "secret = zz\n", ":3: secret must be 64 hexadecimal digits"},
    {"format = 1\n" ID SECRET "partitions = 17\n", ":4: partitions must be a power of two"},
    {"format = 1\n" ID SECRET "partitions = 32768\n", ":4: partitions must be a number from 1 to"},
    {"format = 1\n" ID SECRET "partitions = 16\nn = 8\n", ":5: n must be a number from 1 to 7"},
    {"format = 1\n" ID SECRET "partitions = 16\nn = 1\nr = 2\nw = 1\n" MEMBER,
        "r and w must not exceed the replication factor n"},
    {HEAD "pw = 2\n" MEMBER, "pr and pw must not exceed the replication factor n"},
    {HEAD "databases = 0\n" MEMBER, ":8: databases must be a number from 1 to 256"},
    {HEAD "cache = 1gb\n" MEMBER, "Node settings belong in the node's file"},
    {HEAD "durability = always\n" MEMBER, ":8: durability must be commit, interval or buffered"},
    {HEAD "sync_interval = 100\n" MEMBER, ":8: sync_interval must be a duration from 1ms to 1s"},
    {HEAD "sync_interval = 0ms\n" MEMBER, ":8: sync_interval must be a duration"},
    {HEAD "sync_interval = 2s\n" MEMBER, ":8: sync_interval must be a duration"},
    {HEAD "sync_interval = 12345678901ms\n" MEMBER, ":8: sync_interval must be a duration"},
    {HEAD "sync_interval = 1ms x\n" MEMBER, ":8: sync_interval must be a duration"},
    {HEAD "secret_1 = " KEY(1), ":8: the N of secret_N must be a number from 2 to 255"},
    {HEAD "secret_256 = " KEY(1), ":8: the N of secret_N must be"},
    {HEAD "secret_2 = 01\n", ":8: secret_2 must be 64 hexadecimal digits"},
    {HEAD "pepper = " KEY(1), ":8: secret is already set on line 3"},
    {HEAD "secret_2 = " KEY(1) "secret_2 = " KEY(2), ":9: secret_2 is already set on line 8"},
    {HEAD "secret_2 = " KEY(1) "secret_3 = " KEY(2), ":9: at most two secrets"},
    {"format = 1\n" ID "secret_2 = " KEY(1) REST, "rename its line from `secret` to `pepper`"},
    {"format = 1\n" ID "pepper = " KEY(1) REST, "`secret = ...` is missing"},
    {HEAD MEMBER "secret_2 = " KEY(0), "secret_2 repeats an earlier secret"},
    {"format = 0\n", ":1: format must be a number"},
    {"format = 1\n" ID "secret = 'zz\n", ":3: secret: the closing quote is missing"},
    {HEAD "member = n1, h h:1 h:2\n", ":8: \"n1,\": a comma"},
    {HEAD "member = \"n1 h h:1 h:2 site=a, rack=b\"\n", ":8: \"a,\": a comma"},
    {HEAD "member = n1 h h:1 h:2 site=\"new york\"\n", "the closing quote is missing"},
    {HEAD "member = n1 h h:1 h:2 site==a\n", ":8: \"=a\": a comma, semicolon, ="},
    {HEAD "member = n1 h a:1,b:1 h:2\n", "is not a valid address"},
    {HEAD "member = '' h h:1 h:2\n", "must not be empty"},
    {HEAD "member = 'n1' h h:1 h:2 # mine\n", ":8: member: a trailing comment"},
    {HEAD "member = n1 h 127.0.0.1:7390 127.0.0.1:7379 # mine\n", ":8: member: a trailing comment"},
};

static void test_refused(void **state)
{
    (void)state;
    for (size_t i = 0; i < GR_COUNT(bad); i++) {
        struct gr_cluster cluster;
        size_t blocks = gr_test_blocks();
        write_text(bad[i].text);
        assert_int_equal(gr_cluster_read(path, &cluster, why, sizeof(why)), GR_ERR_INVALID);
        if (strstr(why, bad[i].says) == NULL || strstr(why, path) == NULL)
            fail_msg("\"%s\" does not say \"%s\"", why, bad[i].says);
        assert_int_equal(gr_test_blocks(), blocks);
    }
}

// Each stage of two rotations, as a person writes it and as a node writes it.
static void test_secrets(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        uint8_t number[GR_SECRETS_MAX];
    } good[] = {
        {HEAD MEMBER, {1}},
        {HEAD MEMBER "secret_2 = " KEY(2), {1, 2}},
        {"format = 1\n" ID "pepper = " KEY(0) "secret_2 = " KEY(2) REST, {2}},
        {"format = 1\n" ID "secret_3 = " KEY(3) "secret_2 = " KEY(2) "pepper = " KEY(0) REST,
            {2, 3}},
    };
    for (size_t i = 0; i < 2 * GR_COUNT(good); i++) {
        struct gr_cluster cluster;
        const uint8_t *number = good[i / 2].number;
        if (i % 2 == 0)
            write_text(good[i / 2].text);
        assert_int_equal(gr_cluster_read(path, &cluster, why, sizeof(why)), GR_OK);
        assert_int_equal(cluster.secrets.count, number[1] == 0 ? 1 : 2);
        for (uint8_t k = 0; k < cluster.secrets.count; k++) {
            assert_int_equal(cluster.secrets.secret[k].number, number[k]);
            assert_int_equal(cluster.secrets.secret[k].key[0], number[k] == 1 ? 0 : number[k]);
        }
        assert_memory_equal(cluster.pepper, "\0\1\2\3", 4);
        assert_int_equal(gr_cluster_write(path, &cluster, why, sizeof(why)), GR_OK);
        gr_cluster_deinit(&cluster);
    }
}

// A file of before there were modes.
static void test_modes(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        enum gr_durability durability;
        int64_t ms;
    } good[] = {
        {HEAD MEMBER, GR_DURABILITY_COMMIT, 100},
        {HEAD "durability = commit\n" MEMBER, GR_DURABILITY_COMMIT, 100},
        {HEAD "durability = interval\nsync_interval = 1s\n" MEMBER, GR_DURABILITY_INTERVAL, 1000},
        {HEAD "sync_interval = 1ms\ndurability = buffered\n" MEMBER, GR_DURABILITY_BUFFERED, 1},
        {"\xef\xbb\xbf" HEAD "Sync-Interval = 1S\r\ndurability = Interval\r\n" MEMBER,
            GR_DURABILITY_INTERVAL, 1000},
    };
    for (size_t i = 0; i < GR_COUNT(good); i++) {
        struct gr_cluster cluster;
        write_text(good[i].text);
        assert_int_equal(gr_cluster_read(path, &cluster, why, sizeof(why)), GR_OK);
        assert_int_equal(cluster.setting[GR_AGREED_DURABILITY], good[i].durability);
        assert_int_equal(cluster.setting[GR_AGREED_SYNC_INTERVAL], good[i].ms);
        gr_cluster_deinit(&cluster);
    }
}

// The second pass reads the file as a node writes it, for example for a node that joins.
static void test_every_setting(void **state)
{
    (void)state;
    write_text("format = 1\n" ID SECRET "partitions = 16\nr = quorum\nw = ALL\nn = 3\n"
               "durability = buffered\nsync_interval = 1 s\nvalue_max = 1MiB\nsiblings_max = 5\n"
               "conditional = refuse\ndatabases = 4\npw = one\nmax_age = 1d\n"
               "reads = bounded\nbackground_bandwidth = 1g\npr = all\nhttp_dialect = riak\n" MEMBER
               "member = n2 h h:1 h:2\nmember = n3 h h:3 h:4\n");
    static const uint32_t wanted[GR_AGREED_KEYS] = {
        0, 2, 3, 2, 1000, 1 << 20, 5, 1, 4, 1, 86400000, 1, 1 << 30, 3, 1};
    for (int pass = 0; pass < 2; pass++) {
        struct gr_cluster cluster;
        assert_int_equal(gr_cluster_read(path, &cluster, why, sizeof(why)), GR_OK);
        assert_memory_equal(cluster.setting, wanted, sizeof wanted);
        assert_int_equal(gr_cluster_write(path, &cluster, why, sizeof(why)), GR_OK);
        gr_cluster_deinit(&cluster);
    }
}

static void test_newer_and_absent(void **state)
{
    (void)state;
    struct gr_cluster cluster;
    write_text("format = 2\nsomething = new\n");
    assert_int_equal(gr_cluster_read(path, &cluster, why, sizeof(why)), GR_ERR_FORMAT);
    assert_non_null(strstr(why, "newer than this release"));
    unlink(path);
    assert_int_equal(gr_cluster_read(path, &cluster, why, sizeof(why)), GR_ERR_NOT_FOUND);
    assert_non_null(strstr(why, path));
}

static void test_write_refused(void **state)
{
    (void)state;
    struct gr_cluster cluster;
    make(&cluster, 3);
    assert_int_equal(
        gr_cluster_write("/nowhere/at/all", &cluster, why, sizeof(why)), GR_ERR_NOT_FOUND);
    assert_non_null(strstr(why, "/nowhere/at/all"));
    gr_cluster_deinit(&cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_there_and_back, make_dir, remove_dir),
        cmocka_unit_test_setup_teardown(test_refused, make_dir, remove_dir),
        cmocka_unit_test_setup_teardown(test_secrets, make_dir, remove_dir),
        cmocka_unit_test_setup_teardown(test_modes, make_dir, remove_dir),
        cmocka_unit_test_setup_teardown(test_every_setting, make_dir, remove_dir),
        cmocka_unit_test_setup_teardown(test_newer_and_absent, make_dir, remove_dir),
        cmocka_unit_test_setup_teardown(test_write_refused, make_dir, remove_dir),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
