// wire/param.h and shell/config/flags.h, through the three tables that use them, and the page that
// describes those tables.
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "bin/options.h"
#include "shell/config/cluster.h"
#include "shell/config/config.h"
#include "shell/os/file.h"
#include "wire/peer/agreed.h"

enum { REFUSED = -1, WORDS_MAX = 16, TEXT_BYTES = 256 };

static char why[GR_WHY_BYTES];
static struct gr_options options;

// ---- one syntax ------------------------------------------------------------------------------

// Parses words that are separated by |. Returns the remaining arguments in the same form, or NULL.
static const char *parse_line(uint64_t allowed, const char *line)
{
    static char copy[TEXT_BYTES], arguments[TEXT_BYTES];
    char *argv[WORDS_MAX], *rest = copy;
    int argc = 0;
    snprintf(copy, sizeof copy, "%s", line);
    while (rest != NULL)
        argv[argc++] = strsep(&rest, "|");
    if (!gr_options_parse(allowed, &argc, argv, &options, why, sizeof why))
        return NULL;
    arguments[0] = '\0';
    for (int i = 0, size = 0; i < argc; i++)
        size += snprintf(
            arguments + size, sizeof arguments - (size_t)size, "%s%s", i > 0 ? "|" : "", argv[i]);
    return arguments;
}

static bool set_option(const char *name, const char *text)
{
    char line[TEXT_BYTES];
    snprintf(line, sizeof line, "--%s=%s", name, text);
    return parse_line(GR_TAKES_DASHES - 1, line) != NULL;
}

static int64_t of_node(enum gr_setting setting, const char *text)
{
    static struct gr_config config;
    enum gr_err err =
        gr_config_set(&config, gr_setting_info(setting)->name, text, "test", why, sizeof why);
    return err == GR_OK ? gr_config_number(&config, setting) : REFUSED;
}

static int64_t of_cluster(enum gr_agreed_key key, const char *text)
{
    int64_t value = REFUSED;
    return gr_param_parse_bytes(gr_agreed_param(key), gr_bytes_text(text), &value) ? value
                                                                                   : REFUSED;
}

struct spelling {
    const char *text;
    int64_t value;
};

static void test_same_spellings(void **state)
{
    (void)state;
    static const struct spelling durations[] = {{"1500ms", 1500}, {"90s", 90000}, {"90 S", 90000},
        {"05m", 300000}, {"5min", 300000}, {"2H", 7200000}, {"1d", 86400000}, {"90", REFUSED},
        {"1.5h", REFUSED}, {"1h30m", REFUSED}, {"-1s", REFUSED}, {" 1s", REFUSED}, {"1mb", REFUSED},
        {"s", REFUSED}, {"", REFUSED}, {"9223372036854775807d", REFUSED}};
    for (const struct spelling *at = durations; at < durations + GR_COUNT(durations); at++) {
        assert_int_equal(of_node(GR_SETTING_SCRUB_INTERVAL, at->text), at->value);
        assert_int_equal(of_cluster(GR_AGREED_MAX_AGE, at->text), at->value);
        assert_int_equal(set_option("ttl", at->text) ? options.ttl_ms : REFUSED, at->value);
    }
    static const struct spelling integers[] = {{"7", 7}, {"07", 7}, {"0", REFUSED}, {"+7", REFUSED},
        {"7k", REFUSED}, {"0x7", REFUSED}, {"all", REFUSED}, {"99999999999999999999", REFUSED}};
    for (const struct spelling *at = integers; at < integers + GR_COUNT(integers); at++) {
        assert_int_equal(of_node(GR_SETTING_WEIGHT, at->text), at->value);
        assert_int_equal(of_cluster(GR_AGREED_DATABASES, at->text), at->value);
        assert_int_equal(set_option("nodes", at->text) ? options.nodes : REFUSED, at->value);
    }
}

// No option is a size, no node setting is a quorum, and no cluster-wide setting is a boolean.
static void test_same_spellings_in_two_tables(void **state)
{
    (void)state;
    static const struct spelling sizes[] = {{"64mb", 64 << 20}, {"64MiB", 64 << 20},
        {"64 M", 64 << 20}, {"1GB", 1 << 30}, {"65536b", 65536}, {"off", 0}, {"0", 0}, {"0kb", 0},
        {"64", REFUSED}, {"1.5gb", REFUSED}, {"1,024mb", REFUSED}, {"1ib", REFUSED}};
    for (const struct spelling *at = sizes; at < sizes + GR_COUNT(sizes); at++) {
        assert_int_equal(of_node(GR_SETTING_HEADER_CACHE, at->text), at->value);
        assert_int_equal(of_cluster(GR_AGREED_BACKGROUND_BANDWIDTH, at->text), at->value);
    }
    // It would mean no hints, not no limit.
    assert_int_equal(of_node(GR_SETTING_HINT_BYTES_MAX, "off"), REFUSED);
    static const struct spelling quorums[] = {{"2", 2}, {"one", 1}, {"Quorum", GR_QUORUM_MAJORITY},
        {"ALL", GR_QUORUM_ALL}, {"local", GR_QUORUM_LOCAL}, {"each", GR_QUORUM_EACH},
        {"0", REFUSED}, {"8", REFUSED}, {"253", REFUSED}, {"most", REFUSED}};
    for (const struct spelling *at = quorums; at < quorums + GR_COUNT(quorums); at++) {
        assert_int_equal(of_cluster(GR_AGREED_W, at->text), at->value);
        assert_int_equal(set_option("w", at->text) ? options.w : REFUSED, at->value);
    }
    static const struct spelling booleans[] = {
        {"yes", 1}, {"True", 1}, {"on", 1}, {"1", 1}, {"NO", 0}, {"off", 0}, {"y", REFUSED}};
    for (const struct spelling *at = booleans; at < booleans + GR_COUNT(booleans); at++) {
        assert_int_equal(of_node(GR_SETTING_INSECURE, at->text), at->value);
        assert_int_equal(set_option("tls", at->text) ? options.tls : REFUSED, at->value);
    }
}

static void test_approximations(void **state)
{
    (void)state;
    assert_string_equal(gr_param_round_size(1023).text, "1023 B");
    assert_string_equal(gr_param_round_size(3 << 19).text, "1.5 MiB");
    assert_string_equal(gr_param_round_size(12 << 20).text, "12 MiB");
    assert_string_equal(gr_param_round_duration(119000).text, "119 s");
    assert_string_equal(gr_param_round_duration(5400000).text, "90 min");
    assert_string_equal(gr_param_round_duration(172800000).text, "48 h");
    assert_string_equal(gr_param_two_units(0).text, "0s");
    assert_string_equal(gr_param_two_units(312000).text, "5m 12s");
    assert_string_equal(gr_param_two_units(273600000).text, "3d 4h");
}

// ---- flags -----------------------------------------------------------------------------------

// flags-1.
static void test_abbreviations(void **state)
{
    (void)state;
    static const char *const refused[] = {"--time|1s", "--time=1s", "--time", "--t|1s", "--tls-c|x",
        "-timeout|1s", "-ojson", "--=1s", "-:", "--dry-run"};
    for (size_t i = 0; i < GR_COUNT(refused); i++) {
        assert_null(parse_line(GR_TAKES_COMMON, refused[i]));
        assert_non_null(strstr(why, "unknown option"));
    }
    static struct gr_config config;
    char flag[] = "--maxcl=5", *argv[] = {flag};
    assert_int_equal(gr_config_read_flags(&config, 1, argv, why, sizeof why), GR_ERR_INVALID);
    assert_non_null(strstr(why, "unknown setting \"maxcl\""));
}

// flags-2.
static void test_dashes(void **state)
{
    (void)state;
    uint64_t acl = GR_TAKES_COMMON | GR_TAKES_DASHES;
    assert_string_equal(parse_line(acl, "setuser|-@all|-object|-o|json|-hset|-time|--tls|-at|x"),
        "setuser|-@all|-object|-hset|-time|-at|x");
    assert_true(options.output == GR_OUTPUT_JSON && options.tls && options.at == NULL);
    assert_null(parse_line(acl, "setuser|--nope"));
    assert_string_equal(
        parse_line(GR_TAKES_COMMON, "-|--user|--tls|--tls_ca=-a=b|--|-1|--at|--"), "-|-1|--at|--");
    assert_string_equal(options.user, "--tls");
    assert_string_equal(options.tls_ca, "-a=b");
    assert_null(parse_line(GR_TAKES_COMMON, "key|-o"));
    assert_string_equal(why, "-o needs a value: -o FORMAT");
    char rule[] = "-hset", end[] = "--", help[] = "-h", *argv[] = {rule, end, help};
    assert_false(gr_options_has_help(3, argv));
    assert_true(gr_options_has_help(1, argv + 2));
}

// ---- the reference ---------------------------------------------------------------------------

static char *page;

// The first paragraph of a section, on one line and without backticks.
static void read_summary(const char *heading, char ret[TEXT_BYTES])
{
    const char *at = strstr(page, heading);
    if (at == NULL) {
        fail_msg("the reference lacks the heading %s", heading);
        return;
    }
    size_t size = 0;
    for (at += strlen(heading); strncmp(at, "\n\n", 2) != 0 && size + 1 < TEXT_BYTES; at++)
        if (*at != '`')
            ret[size++] = *at == '\n' ? ' ' : *at;
    ret[size] = '\0';
}

// "Size from 1b to 1tb, or off". It is empty for a text, whose syntax the table does not have.
static void describe(const struct gr_param *param, char ret[TEXT_BYTES])
{
    static const char *const nouns[] = {[GR_PARAM_INTEGER] = "Integer",
        [GR_PARAM_SIZE] = "Size",
        [GR_PARAM_DURATION] = "Duration",
        [GR_PARAM_REPLICAS] = "Replicas",
        [GR_PARAM_QUORUM] = "Quorum"};
    int size = snprintf(ret, TEXT_BYTES, "%s", param->type == GR_PARAM_BOOLEAN ? "Boolean" : "");
    for (int i = 0; param->type == GR_PARAM_CHOICE && gr_param_fits(param, i); i++)
        size += snprintf(ret + size, (size_t)(TEXT_BYTES - size), "%s%.32s",
            i > 0 ? ", " : "One of ", gr_param_format(param, i).text);
    if (nouns[param->type] != NULL)
        size = snprintf(ret, TEXT_BYTES, "%s from %.32s to %.32s", nouns[param->type],
            gr_param_format(param, param->least).text,
            param->type >= GR_PARAM_REPLICAS ? "N" : gr_param_format(param, param->most).text);
    snprintf(ret + size, (size_t)(TEXT_BYTES - size), "%s", param->has_off ? ", or off" : "");
}

static void check_section(const struct gr_param *param)
{
    char heading[TEXT_BYTES], summary[TEXT_BYTES] = "", type[TEXT_BYTES], wanted[2 * TEXT_BYTES];
    snprintf(heading, sizeof heading, "\n### `%s`\n\n", param->name);
    read_summary(heading, summary);
    describe(param, type);
    int size = snprintf(wanted, sizeof wanted, "%s. Default: %s", type, param->initial);
    const char *at = strstr(summary, wanted);
    if (at == NULL || (param->type != GR_PARAM_TEXT && at != summary)) {
        fail_msg("%s: the reference says \"%s\", not \"%s\"", param->name, summary, wanted);
        return;
    }
    // Without a constant default, the page says `none` or where the value comes from.
    const char *rest = at + size;
    if (param->initial[0] != '\0' ? rest[0] != ',' && strcmp(rest, ".") != 0
                                  : strncmp(rest, "none", 4) != 0 && strncmp(rest, "the ", 4) != 0)
        fail_msg("%s: the reference has another default: %s", param->name, summary);
}

static int check_cluster_file(void)
{
    struct gr_card member = {.name = "n1", .host = "h1", .peer = "h1:7390", .resp = "h1:7379"};
    struct gr_cluster cluster;
    struct gr_writer out;
    gr_cluster_make(&cluster, 8, &member, 1);
    gr_writer_init(&out, GR_CLUSTER_FILE_BYTES_MAX);
    gr_cluster_print(&out, &cluster);
    gr_write_bytes(&out, gr_bytes_text("secret_N\npepper"));
    gr_write_u8(&out, 0);
    int sections = 0;
    for (char *rest = (char *)out.data, *line; (line = strsep(&rest, "\n")) != NULL;) {
        char heading[TEXT_BYTES], summary[TEXT_BYTES];
        line[strcspn(line, " ")] = '\0';
        if (line[0] == '#' || strcmp(line, "n") == 0 ||
            gr_agreed_find(gr_bytes_text(line)) != GR_AGREED_NONE)
            continue;
        snprintf(heading, sizeof heading, "\n### `%s` (cluster file)\n\n", line);
        read_summary(heading, summary);
        sections++;
    }
    gr_writer_deinit(&out);
    gr_cluster_deinit(&cluster);
    return sections;
}

static void test_reference(void **state)
{
    (void)state;
    assert_int_equal(gr_file_read(REFERENCE, 1 << 20, &page, why, sizeof why), GR_OK);
    for (int i = 0; i < GR_SETTING_COUNT; i++)
        check_section(gr_setting_info((enum gr_setting)i));
    check_section(&gr_agreed_n);
    for (enum gr_agreed_key key = 1; key < GR_AGREED_KEYS; key++)
        check_section(gr_agreed_param(key));
    int sections = 0;
    for (const char *at = page; (at = strstr(at + 1, "\n### `")) != NULL;)
        sections++;
    // No section describes a setting that does not exist.
    assert_int_equal(sections, GR_SETTING_COUNT + GR_AGREED_KEYS + check_cluster_file());
    gr_hook_memory(page, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_same_spellings),
        cmocka_unit_test(test_same_spellings_in_two_tables),
        cmocka_unit_test(test_approximations),
        cmocka_unit_test(test_abbreviations),
        cmocka_unit_test(test_dashes),
        cmocka_unit_test(test_reference),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
