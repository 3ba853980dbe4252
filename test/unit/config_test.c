// shell/config/config.h: what each source sets, which one wins, and what errors say.
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include <cmocka.h>

#include "shell/config/config.h"

static struct gr_config config;
static char why[GR_WHY_BYTES];
static char path[64];

// A file of its own for each test, in the current directory's stead.
static void write_file(const char *text)
{
    snprintf(path, sizeof(path), "/tmp/gramme-config-XXXXXX");
    int file = mkstemp(path);
    assert_true(file >= 0);
    assert_int_equal(write(file, text, strlen(text)), (ssize_t)strlen(text));
    close(file);
}

static enum gr_err read_text(const char *text)
{
    gr_config_init(&config);
    write_file(text);
    enum gr_err err = gr_config_read_file(&config, path, why, sizeof(why));
    unlink(path);
    return err;
}

static void expect_why(const char *part)
{
    if (strstr(why, part) == NULL)
        fail_msg("\"%s\" does not say \"%s\"", why, part);
}

// As main gets them: the words are not changed, but they are not const either.
static char *const *words(const char *const *list)
{
    return (char *const *)list;
}

static void test_defaults_fit_the_memory(void **state)
{
    (void)state;
    static const struct {
        uint64_t memory_mib;
        const char *cache, *header_cache, *memory_max, *client_memory;
    } table[] = {
        {8192, "128mb", "1024mb", "256mb", "256mb"},
        {4096, "64mb", "512mb", "256mb", "256mb"},
        {1024, "64mb", "128mb", "256mb", "256mb"},
        {256, "16mb", "32mb", "64mb", "64mb"},
        {64, "4mb", "8mb", "32mb", "64mb"},
    };
    for (size_t i = 0; i < GR_COUNT(table); i++) {
        gr_config_init_for(&config, table[i].memory_mib << 20);
        assert_string_equal(gr_config_text(&config, GR_SETTING_CACHE), table[i].cache);
        assert_string_equal(
            gr_config_text(&config, GR_SETTING_HEADER_CACHE), table[i].header_cache);
        assert_string_equal(gr_config_text(&config, GR_SETTING_MEMORY_MAX), table[i].memory_max);
        assert_string_equal(
            gr_config_text(&config, GR_SETTING_CLIENT_MEMORY), table[i].client_memory);
    }
    gr_config_init_for(&config, (uint64_t)8 << 30);
    assert_string_equal(gr_config_text(&config, GR_SETTING_DISK_RESERVE), "1024mb");
    gr_config_init_for(&config, (uint64_t)64 << 30);
    assert_string_equal(gr_config_text(&config, GR_SETTING_DISK_RESERVE), "2048mb");
}

static void test_defaults(void **state)
{
    (void)state;
    gr_config_init(&config);
    assert_string_equal(gr_config_text(&config, GR_SETTING_RESP), "127.0.0.1:7379");
    assert_string_equal(gr_config_origin(&config, GR_SETTING_RESP), "default");
    int64_t headers = gr_config_number(&config, GR_SETTING_HEADER_CACHE);
    assert_true(
        headers >= 128 << 20 && headers <= GR_MAX((int64_t)uv_get_total_memory() / 8, 128 << 20));
    char text[64];
    snprintf(text, sizeof text, "%lldmb", (long long)headers >> 20);
    assert_string_equal(gr_config_text(&config, GR_SETTING_HEADER_CACHE), text);
    assert_int_equal(gr_config_span(&config, GR_SETTING_WRITE_TIMEOUT).ns, 2000000000);
    assert_false(gr_config_flag(&config, GR_SETTING_INSECURE));
    for (int i = 0; i < GR_SETTING_COUNT; i++) {
        const struct gr_param *info = gr_setting_info((enum gr_setting)i);
        assert_true(strlen(info->help) > 0);
        assert_true(info->least <= info->most);
    }
}

static void test_file(void **state)
{
    (void)state;
    enum gr_err err = read_text("# a comment\n"
                                "\n"
                                "  name = n1  \n"
                                "cache=32mb\n"
                                "read_timeout = 1 s\n"
                                "\tinsecure = yes\n"
                                "engine = memory\n"
                                "data = /a path/with = in it");
    assert_int_equal(err, GR_OK);
    assert_string_equal(gr_config_text(&config, GR_SETTING_NAME), "n1");
    assert_int_equal(gr_config_number(&config, GR_SETTING_CACHE), 32 << 20);
    assert_int_equal(gr_config_number(&config, GR_SETTING_READ_TIMEOUT), 1000);
    assert_true(gr_config_flag(&config, GR_SETTING_INSECURE));
    assert_string_equal(gr_config_text(&config, GR_SETTING_ENGINE), "memory");
    assert_string_equal(gr_config_text(&config, GR_SETTING_DATA), "/a path/with = in it");
    char origin[80];
    snprintf(origin, sizeof(origin), "%s:4", path);
    assert_string_equal(gr_config_origin(&config, GR_SETTING_CACHE), origin);
    assert_string_equal(config.file, path);
}

static void test_units(void **state)
{
    (void)state;
    static const struct {
        const char *name, *text;
        int64_t number;
    } good[] = {
        {"cache", "1048576b", 1 << 20},
        {"cache", "2048kb", 2 << 20},
        {"cache", "1tb", (int64_t)1 << 40},
        {"write_timeout", "1ms", 1},
        {"write_timeout", "1m", 60000},
        {"maxclients", "1", 1},
        {"cache", "64MB", 64 << 20},
        {"cache", "2 GiB", (int64_t)2 << 30},
        {"cache", "1g", 1 << 30},
        {"cache", "64m", 64 << 20},
        {"read_timeout", "500 MS", 500},
        {"read_timeout", "1M", 60000},
        {"insecure", "true", 1},
        {"insecure", "Off", 0},
        {"insecure", "YES", 1},
        {"insecure", "0", 0},
    };
    gr_config_init(&config);
    for (size_t i = 0; i < GR_COUNT(good); i++) {
        assert_int_equal(
            gr_config_set(&config, good[i].name, good[i].text, "test", why, sizeof(why)), GR_OK);
        bool found = false;
        for (int s = 0; s < GR_SETTING_COUNT; s++)
            if (strcmp(gr_setting_info((enum gr_setting)s)->name, good[i].name) == 0)
                found = gr_config_number(&config, (enum gr_setting)s) == good[i].number;
        assert_true(found);
    }
}

static void test_refused(void **state)
{
    (void)state;
    static const char *const bad[][2] = {
        {"cache", "64"}, // no unit
        {"cache", "-1mb"},
        {"cache", "1bb"},
        {"cache", "1.5gb"},
        {"cache", "1,024mb"},
        {"read_timeout", "500"},
        {"read_timeout", "1ib"},
        {"cache", "1kb"}, // below the least
        {"cache", "2tb"}, // above the most
        {"cache", "9999999999tb"},
        {"cache", "99999999999999999999mb"},
        {"cache", "mb"},
        {"cache", ""},
        {"write_timeout", "0ms"},
        {"write_timeout", "2h"},
        {"write_timeout", "2mb"},
        {"maxclients", "0"},
        {"maxclients", "10k"},
        {"insecure", "maybe"},
        {"insecure", ""},
        {"engine", "leveldb"},
        {"engine", "rocks"},
        {"engine", "rocksdb memory"},
        {"resp", "7379"},
        {"resp", "localhost"},
        {"resp", "localhost:0"},
        {"resp", "localhost:65536"},
        {"resp", ":7379"},
        {"resp", "::1:7379x"},
        {"resp", "[::1]"},
        {"resp", ""},
        {"name", "n1 # the first"},
        {"site", "z\xc3\xbcrich"},
        {"join", "127.0.0.1:1,"},
        {"join", "127.0.0.1:1 127.0.0.1:2"},
        {"announce_peer", "10.0.0.1"},
        {"audit_log", "yes"},
        {"audit_log", "none"},
        {"cluster", "no"},
        {"tls_cert", "off"},
        {"data", "~/gramme"},
        {"data", "$HOME/gramme"},
    };
    gr_config_init(&config);
    for (size_t i = 0; i < GR_COUNT(bad); i++) {
        struct gr_config before = config;
        if (gr_config_set(&config, bad[i][0], bad[i][1], "test", why, sizeof(why)) !=
            GR_ERR_INVALID)
            fail_msg("%s = %s was taken", bad[i][0], bad[i][1]);
        assert_memory_equal(&before, &config, sizeof(config));
        expect_why("test: ");
        expect_why("is invalid; expected ");
    }
}

static void test_errors_name_the_line(void **state)
{
    (void)state;
    assert_int_equal(read_text("name = a\n\ncahce = 64mb\n"), GR_ERR_INVALID);
    expect_why(path);
    expect_why(":3: unknown setting \"cahce\"");
    expect_why("cache");

    assert_int_equal(read_text("cache = 64mb\nname = a\ncache = 32mb\n"), GR_ERR_INVALID);
    expect_why(":3: cache is already set in line 1");

    assert_int_equal(read_text("name = a\nDurability = interval\n"), GR_ERR_INVALID);
    expect_why(":2: durability is a cluster-wide setting; put it in the cluster file, or run "
               "`gramme cluster set durability VALUE`");
    assert_int_equal(read_text("n = 3\n"), GR_ERR_INVALID);
    expect_why(":1: n is a cluster-wide setting");
    assert_int_equal(read_text("partitions = 64\n"), GR_ERR_INVALID);
    expect_why(":1: partitions belongs in the cluster file");

    assert_int_equal(read_text("name n1\n"), GR_ERR_INVALID);
    expect_why(":1: \"name n1\" is not a `key = value` line");

    assert_int_equal(read_text("read_timeout = soon\n"), GR_ERR_INVALID);
    expect_why("expected a duration from 1ms to 1m");

    gr_config_init(&config);
    assert_int_equal(
        gr_config_read_file(&config, "/nowhere/gramme.conf", why, sizeof(why)), GR_ERR_NOT_FOUND);
    expect_why("/nowhere/gramme.conf");
}

// What is added to a value out of habit would be part of it.
static void test_as_people_write(void **state)
{
    (void)state;
    assert_int_equal(
        read_text("\xef\xbb\xbfName = n1\r\nREAD-TIMEOUT = 7ms\r\n\tengine\t=\tMemory\t\r\n"
                  "join = 10.0.0.1:7390 , 10.0.0.2:7390\r\ndata = /a#b;c//d e\r\n"),
        GR_OK);
    assert_string_equal(gr_config_text(&config, GR_SETTING_NAME), "n1");
    assert_int_equal(gr_config_number(&config, GR_SETTING_READ_TIMEOUT), 7);
    assert_string_equal(gr_config_text(&config, GR_SETTING_ENGINE), "memory");
    assert_string_equal(gr_config_text(&config, GR_SETTING_DATA), "/a#b;c//d e");
    char at[GR_CONFIG_TEXT_MAX];
    const char *join = gr_config_text(&config, GR_SETTING_JOIN);
    assert_true(gr_config_place(join, 0, at));
    assert_string_equal(at, "10.0.0.1:7390");
    assert_true(gr_config_place(join, 1, at));
    assert_string_equal(at, "10.0.0.2:7390");
    assert_false(gr_config_place(join, 2, at));
    assert_int_equal(read_text("# old\rname = n1\r\rcache = 1g\rcache = 2g"), GR_ERR_INVALID);
    expect_why(":5: cache is already set in line 4");
    assert_string_equal(gr_config_text(&config, GR_SETTING_NAME), "n1");
    assert_int_equal(read_text("# new\r\nname = n1\r\n\r\ncache = 1x\r\n"), GR_ERR_INVALID);
    expect_why(":4: cache = \"1x\"");
    static const struct {
        const char *value, *says;
    } bad[] = {
        {"/srv/n1   # on the fast disk", "a trailing comment"},
        {"/srv/n1\t; on the fast disk", "a trailing comment"},
        {"/srv/n1 // on the fast disk", "a trailing comment"},
        {"# none yet", "a comment must be on its own line"},
        {"\"/srv/n1", "the closing quote is missing"},
        {"'/srv/n1\"", "the closing quote is missing"},
        {"\"/srv/n1\"\"", "the closing quote is missing"},
        {"\"/srv/n1\" # on the fast disk", "text follows the closing quote"},
        {"\"/srv/\\\"n1\"", "text follows the closing quote"},
        {"\xe2\x80\x9c/srv/n1\xe2\x80\x9d", "quotes"},
        {"/srv/n1;", "a trailing semicolon"},
        {"= /srv/n1", "starts with a second ="},
        {"/srv/n1\xc2\xa0", "invisible character"},
        {"/srv/\xe2\x80\x8bn1", "invisible character"},
        {"/srv/n1\x01", "invisible character"},
    };
    for (size_t i = 0; i < GR_COUNT(bad); i++) {
        char text[200];
        snprintf(text, sizeof text, "cache = 1g\ndata = %s\n", bad[i].value);
        assert_int_equal(read_text(text), GR_ERR_INVALID);
        expect_why(path);
        expect_why(":2: data: ");
        expect_why(bad[i].says);
    }
}

static void test_quotes(void **state)
{
    (void)state;
    static const char *const good[][2] = {{"\"/a b\"", "/a b"}, {"' /a # b; '", " /a # b; "},
        {"\"\"", ""}, {"\"\"\"a\"\"\"", "\"a\""}, {"'a''b\"'", "a'b\""}, {"\"a\\\"", "a\\"},
        {"a\"b\"", "a\"b\""}};
    for (size_t i = 0; i < GR_COUNT(good); i++) {
        char text[200];
        snprintf(text, sizeof text, "data = %s \r\n", good[i][0]);
        assert_int_equal(read_text(text), GR_OK);
        assert_string_equal(gr_config_text(&config, GR_SETTING_DATA), good[i][1]);
    }
}

static void test_environment(void **state)
{
    (void)state;
    const char *const good[] = {"PATH=/bin", "GRAMME_CACHE=2mb", "GRAMME_READ_TIMEOUT=7ms",
        "GRAMME_CONFIG=/not/read/here", NULL};
    gr_config_init(&config);
    assert_int_equal(gr_config_read_environment(&config, words(good), why, sizeof(why)), GR_OK);
    assert_int_equal(gr_config_number(&config, GR_SETTING_CACHE), 2 << 20);
    assert_int_equal(gr_config_number(&config, GR_SETTING_READ_TIMEOUT), 7);
    assert_string_equal(gr_config_origin(&config, GR_SETTING_CACHE), "GRAMME_CACHE");

    const char *const impossible[] = {"GRAMME_CACHE=tcp://10.96.3.7:7379", NULL};
    assert_int_equal(
        gr_config_read_environment(&config, words(impossible), why, sizeof(why)), GR_ERR_INVALID);
    expect_why("GRAMME_CACHE: cache = \"tcp:");
    const char *const quoted[] = {"GRAMME_SITE=\"zurich\"", NULL};
    assert_int_equal(
        gr_config_read_environment(&config, words(quoted), why, sizeof(why)), GR_ERR_INVALID);
    expect_why("GRAMME_SITE: quotes");
}

static void test_retired_frame_version(void **state)
{
    (void)state;
    assert_int_equal(read_text("cache = 1g\nframe_version = 7\n"), GR_ERR_INVALID);
    expect_why(":2: frame_version = 7 is no longer supported; complete the switchover on release "
               "0.5.0, and remove the setting.");
    assert_int_equal(read_text("frame_version = 3\n"), GR_ERR_INVALID);
    expect_why("no longer supported");
    assert_int_equal(read_text("frame_version = 8\n"), GR_OK);
    static const char *const never[] = {"10", "-3", "3.5", "new"};
    for (size_t i = 0; i < GR_COUNT(never); i++) {
        assert_int_equal(
            gr_config_set(&config, "frame_version", never[i], "--frame-version", why, sizeof(why)),
            GR_ERR_INVALID);
        expect_why("an integer from 8 to 9");
    }
}

static void test_words_for_off(void **state)
{
    (void)state;
    assert_int_equal(read_text("tls = No\n"), GR_OK);
    assert_true(gr_config_is(&config, GR_SETTING_TLS, "off"));
    assert_int_equal(read_text("tls = yes\n"), GR_ERR_INVALID);
    assert_int_equal(read_text("engine = no\n"), GR_ERR_INVALID);
}

// What Kubernetes and Docker write there for a service called gramme, or gramme-peer.
static void test_strange_variables(void **state)
{
    (void)state;
    static char long_name[300] = "GRAMME_";
    memset(long_name + strlen(long_name), 'A', 200);
    snprintf(long_name + 207, sizeof(long_name) - 207, "=1");
    const char *const strange[] = {"GRAMME_SERVICE_HOST=10.96.3.7", "GRAMME_SERVICE_PORT=7379",
        "GRAMME_SERVICE_PORT_PEER=7390", "GRAMME_PORT=tcp://10.96.3.7:7379",
        "GRAMME_PORT_7379_TCP_ADDR=10.96.3.7", "GRAMME_PEER_SERVICE_HOST=10.96.3.8",
        "GRAMME_PEER_PORT=tcp://10.96.3.8:7390", "GRAMME_NAME=/web/gramme", "GRAMME_ENV_CACHE=7",
        long_name, "GRAMME_CACHE=2mb", NULL};
    gr_config_init(&config);
    assert_int_equal(gr_config_read_environment(&config, words(strange), why, sizeof(why)), GR_OK);
    assert_int_equal(gr_config_number(&config, GR_SETTING_CACHE), 2 << 20);
    assert_string_equal(gr_config_text(&config, GR_SETTING_NAME), "");
    assert_string_equal(gr_config_origin(&config, GR_SETTING_PEER), "default");
    assert_non_null(strstr(config.strange, "GRAMME_SERVICE_HOST, GRAMME_SERVICE_PORT, "));
    assert_non_null(strstr(config.strange, "GRAMME_NAME, GRAMME_ENV_CACHE"));
    assert_null(strstr(config.strange, "GRAMME_CACHE"));
}

static void test_flags(void **state)
{
    (void)state;
    const char *const good[] = {
        "--cache", "2mb", "--read-timeout=7ms", "--insecure", "--name", "n2"};
    gr_config_init(&config);
    assert_int_equal(gr_config_read_flags(&config, 6, words(good), why, sizeof(why)), GR_OK);
    assert_int_equal(gr_config_number(&config, GR_SETTING_CACHE), 2 << 20);
    assert_int_equal(gr_config_number(&config, GR_SETTING_READ_TIMEOUT), 7);
    assert_true(gr_config_flag(&config, GR_SETTING_INSECURE));
    assert_string_equal(gr_config_text(&config, GR_SETTING_NAME), "n2");
    assert_string_equal(gr_config_origin(&config, GR_SETTING_READ_TIMEOUT), "--read_timeout");

    const char *const word[] = {"cache"};
    assert_int_equal(
        gr_config_read_flags(&config, 1, words(word), why, sizeof(why)), GR_ERR_INVALID);
    expect_why("unexpected argument \"cache\"");
    const char *const lonely[] = {"--cache"};
    assert_int_equal(
        gr_config_read_flags(&config, 1, words(lonely), why, sizeof(why)), GR_ERR_INVALID);
    expect_why("--cache needs a value");
    const char *const unknown[] = {"--frobnicate"};
    assert_int_equal(
        gr_config_read_flags(&config, 1, words(unknown), why, sizeof(why)), GR_ERR_INVALID);
    expect_why("unknown setting \"frobnicate\"");
}

static void test_rising_order(void **state)
{
    (void)state;
    write_file("name = file\ncache = 2mb\nread_timeout = 1ms\n");
    char variable[80];
    snprintf(variable, sizeof(variable), "GRAMME_CONFIG=%s", path);
    const char *const environment[] = {
        variable, "GRAMME_NAME=environment", "GRAMME_CACHE=3mb", NULL};
    const char *const flags[] = {"--name", "flag"};
    assert_int_equal(
        gr_config_load(&config, 2, words(flags), words(environment), why, sizeof(why)), GR_OK);
    assert_string_equal(gr_config_text(&config, GR_SETTING_NAME), "flag");
    assert_int_equal(gr_config_number(&config, GR_SETTING_CACHE), 3 << 20);
    assert_int_equal(gr_config_number(&config, GR_SETTING_READ_TIMEOUT), 1);
    assert_string_equal(gr_config_origin(&config, GR_SETTING_DATA), "default");

    // --config wins over GRAMME_CONFIG.
    const char *const named[] = {"--config", "/nowhere/other.conf"};
    assert_int_equal(gr_config_load(&config, 2, words(named), words(environment), why, sizeof(why)),
        GR_ERR_NOT_FOUND);
    expect_why("/nowhere/other.conf");
    unlink(path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_defaults),
        cmocka_unit_test(test_defaults_fit_the_memory),
        cmocka_unit_test(test_file),
        cmocka_unit_test(test_units),
        cmocka_unit_test(test_refused),
        cmocka_unit_test(test_errors_name_the_line),
        cmocka_unit_test(test_as_people_write),
        cmocka_unit_test(test_quotes),
        cmocka_unit_test(test_environment),
        cmocka_unit_test(test_strange_variables),
        cmocka_unit_test(test_retired_frame_version),
        cmocka_unit_test(test_words_for_off),
        cmocka_unit_test(test_flags),
        cmocka_unit_test(test_rising_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
