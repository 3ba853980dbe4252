// The cluster file: who the members are and what they agree on; see cluster.h.
//
//   cluster-1  What is read is whole: every key once, every member well formed and distinct, the
//       quorums within N, N within the members. A file that is not so is refused with its line.
//   cluster-2  A node does not use a file that every account can access. Access for a group can be
//       deliberate, and gets only a warning.
#include "shell/config/cluster.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>

#include "base/bytes.h"
#include "shell/os/address.h"
#include "shell/os/file.h"
#include "shell/os/lines.h"
#include "shell/os/log.h"
#include "wire/peer/agreed.h"

enum { FORMAT = 1 };

static void set_members(struct gr_cluster *cluster, const struct gr_card *member, uint16_t count)
{
    cluster->member_count = count;
    cluster->member = gr_hook_memory(NULL, count * sizeof(*member));
    memcpy(cluster->member, member, count * sizeof(*member));
    for (uint16_t i = 0; i < count; i++)
        cluster->member[i].weight = GR_MAX(member[i].weight, 1);
}

static void set_defaults(struct gr_cluster *cluster)
{
    for (enum gr_agreed_key key = 1; key < GR_AGREED_KEYS; key++) {
        cluster->setting[key] = gr_agreed_default(key);
        cluster->has_setting[key] = key == GR_AGREED_DURABILITY || key == GR_AGREED_SYNC_INTERVAL;
    }
    cluster->setting[GR_AGREED_R] = cluster->setting[GR_AGREED_W] = gr_cluster_majority(cluster->n);
}

void gr_cluster_make(struct gr_cluster *ret_cluster, uint32_t partitions,
    const struct gr_card *member, uint16_t count)
{
    *ret_cluster = (struct gr_cluster){.partitions = partitions, .n = gr_cluster_default_n(count)};
    set_defaults(ret_cluster);
    gr_assert(
        getrandom(ret_cluster->id, sizeof(ret_cluster->id), 0) == (ssize_t)sizeof(ret_cluster->id));
    gr_assert(getrandom(ret_cluster->pepper, sizeof(ret_cluster->pepper), 0) ==
              (ssize_t)sizeof(ret_cluster->pepper));
    ret_cluster->secrets = (struct gr_secrets){.count = 1, .secret[0].number = GR_SECRET_FIRST};
    memcpy(ret_cluster->secrets.secret[0].key, ret_cluster->pepper, sizeof(ret_cluster->pepper));
    set_members(ret_cluster, member, count);
}

void gr_cluster_deinit(struct gr_cluster *cluster)
{
    gr_hook_memory(cluster->member, 0);
    explicit_bzero(&cluster->secrets, sizeof(cluster->secrets));
    explicit_bzero(cluster->pepper, sizeof(cluster->pepper));
}

int gr_cluster_find(const struct gr_cluster *cluster, const char *name)
{
    for (int i = 0; i < cluster->member_count; i++)
        if (strcmp(cluster->member[i].name, name) == 0)
            return i;
    return -1;
}

// ---- reading ---------------------------------------------------------------------------------

// The keys that appear once: the cluster-wide settings, and then these.
enum { KEY_FORMAT = GR_AGREED_KEYS, KEY_CLUSTER, KEY_PARTITIONS, KEY_N, KEYS };

static const struct gr_param *param_of(int key)
{
    static const struct gr_param own[] = {
        {.name = "format", GR_PARAM_RANGE(INTEGER, 1, UINT32_MAX)},
        {.name = "cluster"},
        {.name = "partitions", GR_PARAM_RANGE(INTEGER, 1, GR_PARTITIONS_MAX)},
    };
    if (key < KEY_FORMAT)
        return gr_agreed_param((enum gr_agreed_key)key);
    return key == KEY_N ? &gr_agreed_n : &own[key - KEY_FORMAT];
}

// KEYS if there is none with this name.
static int find_key(const char *name)
{
    int key = 1;
    while (key < KEYS && strcmp(param_of(key)->name, name) != 0)
        key++;
    return key;
}

static bool is_secret(const char *name)
{
    return strcmp(name, "secret") == 0 || strcmp(name, "pepper") == 0 ||
           strncmp(name, "secret_", strlen("secret_")) == 0;
}

bool gr_cluster_has_key(const char *name)
{
    return find_key(name) < KEYS || is_secret(name) || strcmp(name, "member") == 0;
}

struct parser {
    const char *path;
    int line;
    int line_of[KEYS]; // where each key stands, 0 = not yet
    int64_t number[KEYS];
    uint8_t id[GR_CLUSTER_ID_BYTES];
    struct gr_secrets secrets;
    uint8_t pepper[GR_CLUSTER_SECRET_BYTES];
    int secret_line[UINT8_MAX + 1]; // by number; that of the first secret may be the pepper's
    struct gr_card *member;
    int *member_line;
    uint16_t member_count;
    char *ret_why;
    size_t why_size;
};

static enum gr_err fault(struct parser *parser, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static enum gr_err fault(struct parser *parser, const char *format, ...)
{
    char what[256];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(what, sizeof(what), format, arguments);
    va_end(arguments);
    if (parser->line > 0)
        snprintf(
            parser->ret_why, parser->why_size, "%.200s:%d: %s.", parser->path, parser->line, what);
    else
        snprintf(parser->ret_why, parser->why_size, "%.200s: %s.", parser->path, what);
    return GR_ERR_INVALID;
}

// Copies one field of a member line, without its quotes.
static enum gr_err read_field(struct parser *parser, char *word, char ret[GR_NAME_BYTES_MAX + 1])
{
    const char *reason = gr_lines_read_label(word);
    if (reason != NULL)
        return fault(parser, "\"%.70s\": %s", word, reason);
    if (strlen(word) > GR_NAME_BYTES_MAX)
        return fault(parser, "the name \"%.70s\" is longer than %d bytes", word, GR_NAME_BYTES_MAX);
    for (const char *at = word; *at != '\0'; at++)
        if (*at <= ' ' || *at > '~')
            return fault(parser, "a name must contain only printable ASCII characters");
    memcpy(ret, word, strlen(word) + 1);
    return GR_OK;
}

static enum gr_err read_address(struct parser *parser, char *word, char ret[GR_NAME_BYTES_MAX + 1])
{
    struct gr_address address;
    if (read_field(parser, word, ret) != GR_OK || !gr_address_parse(ret, &address))
        return fault(parser,
            "\"%.70s\" is not a valid address; expected HOST:PORT (such as 127.0.0.1:7390) of "
            "at most %d bytes",
            word, GR_NAME_BYTES_MAX);
    return GR_OK;
}

// One of the words after a member's addresses. `seen` has a bit for each earlier one.
static enum gr_err read_option(
    struct parser *parser, char *word, struct gr_card *member, unsigned *seen)
{
    enum { SITE, RACK, WEIGHT };
    static const struct gr_param names = {GR_PARAM_CHOICES("site rack weight")},
                                 weights = {GR_PARAM_RANGE(INTEGER, 1, GR_WEIGHT_MAX)};
    char *equals = strchr(word, '='), text[GR_NAME_BYTES_MAX + 1];
    int64_t option = 0, weight = 0;
    if (equals == NULL ||
        !gr_param_parse_bytes(&names, gr_bytes(word, (size_t)(equals - word)), &option))
        return fault(
            parser, "unknown member option \"%.60s\"; expected site=, rack= or weight=", word);
    if ((*seen >> option & 1) != 0)
        return fault(
            parser, "the member option %s is given twice", gr_param_format(&names, option).text);
    *seen |= 1U << option;
    if (option != WEIGHT)
        return read_field(parser, equals + 1, option == SITE ? member->site : member->rack);
    if (read_field(parser, equals + 1, text) != GR_OK || !gr_param_parse(&weights, text, &weight))
        return fault(parser, "weight must be %s", gr_param_allowed(&weights).text);
    member->weight = (uint32_t)weight;
    return GR_OK;
}

static enum gr_err read_member(struct parser *parser, char *value)
{
    char *word[7] = {0}, *rest = value, *save = NULL;
    size_t count = 0;
    for (char *at; (at = strtok_r(rest, " \t", &save)) != NULL; rest = NULL) {
        if (count < GR_COUNT(word))
            word[count] = at;
        count++;
    }
    if (count < 4 || count > GR_COUNT(word))
        return fault(parser,
            "expected `member = name host peer-address redis-address`, optionally followed by "
            "site=, rack= and weight=");
    if (parser->member_count >= GR_MEMBERS_MAX)
        return fault(parser, "too many members; the limit is %d", GR_MEMBERS_MAX);
    struct gr_card *member = &parser->member[parser->member_count];
    *member = (struct gr_card){.weight = 1};
    unsigned seen = 0;
    enum gr_err err = read_field(parser, word[0], member->name);
    if (err == GR_OK)
        err = read_field(parser, word[1], member->host);
    if (err == GR_OK && (member->name[0] == '\0' || member->host[0] == '\0'))
        err = fault(parser, "the name and the host of a member must not be empty");
    if (err == GR_OK)
        err = read_address(parser, word[2], member->peer);
    if (err == GR_OK)
        err = read_address(parser, word[3], member->resp);
    for (size_t i = 4; i < count && err == GR_OK; i++)
        err = read_option(parser, word[i], member, &seen);
    if (err != GR_OK)
        return err;
    for (uint16_t i = 0; i < parser->member_count; i++) {
        const struct gr_card *other = &parser->member[i];
        if (strcmp(other->name, member->name) == 0)
            return fault(parser, "the name %s is already used on line %d", member->name,
                parser->member_line[i]);
        if (strcmp(other->peer, member->peer) == 0)
            return fault(parser, "the peer address %s is already used on line %d", member->peer,
                parser->member_line[i]);
    }
    parser->member_line[parser->member_count++] = parser->line;
    return GR_OK;
}

static enum gr_err read_value(struct parser *parser, int key, const char *value)
{
    const struct gr_param *param = param_of(key);
    int64_t *number = &parser->number[key];
    if (parser->line_of[key] != 0)
        return fault(parser, "%s is already set on line %d", param->name, parser->line_of[key]);
    parser->line_of[key] = parser->line;
    if (!gr_param_parse(param, value, number))
        return fault(parser, "%s must be %s", param->name, gr_param_allowed(param).text);
    if (key == KEY_CLUSTER && !gr_text_parse_hex(value, parser->id, sizeof(parser->id)))
        return fault(parser, "cluster must be %d hexadecimal digits", 2 * GR_CLUSTER_ID_BYTES);
    if (key == KEY_PARTITIONS && (*number & (*number - 1)) != 0)
        return fault(parser, "partitions must be a power of two");
    if (key == KEY_FORMAT && *number > FORMAT) {
        (void)fault(parser,
            "format %s is newer than this release supports (%d); use the release that wrote "
            "the file, or a newer one",
            value, FORMAT);
        return GR_ERR_FORMAT;
    }
    return GR_OK;
}

static enum gr_err add_secret(struct parser *parser, const struct gr_secret *secret)
{
    struct gr_secrets *secrets = &parser->secrets;
    if (secrets->count == GR_SECRETS_MAX)
        return fault(parser, "at most two secrets are allowed; finish the previous rotation first");
    uint8_t at = secrets->count++;
    for (; at > 0 && secrets->secret[at - 1].number > secret->number; at--)
        secrets->secret[at] = secrets->secret[at - 1];
    secrets->secret[at] = *secret;
    return GR_OK;
}

// A line `secret`, `secret_N` or `pepper`.
static enum gr_err read_secret(struct parser *parser, const char *name, const char *value)
{
    uint64_t number = GR_SECRET_FIRST;
    if (name[strlen("secret")] == '_' &&
        !gr_text_parse_number(name + strlen("secret_"), GR_SECRET_FIRST + 1, UINT8_MAX, &number))
        return fault(parser, "the N of secret_N must be a number from 2 to %d", UINT8_MAX);
    if (parser->secret_line[number] != 0)
        return fault(parser, "%s is already set on line %d",
            number == GR_SECRET_FIRST ? "secret" : name, parser->secret_line[number]);
    parser->secret_line[number] = parser->line;
    struct gr_secret secret = {.number = (uint8_t)number};
    if (!gr_text_parse_hex(value, secret.key, sizeof(secret.key)))
        return fault(parser, "%s must be %d hexadecimal digits", name, 2 * GR_CLUSTER_SECRET_BYTES);
    if (number == GR_SECRET_FIRST)
        memcpy(parser->pepper, secret.key, sizeof(parser->pepper));
    enum gr_err err = strcmp(name, "pepper") == 0 ? GR_OK : add_secret(parser, &secret);
    explicit_bzero(&secret, sizeof(secret));
    return err;
}

static enum gr_err check_secrets(struct parser *parser)
{
    const struct gr_secrets *secrets = &parser->secrets;
    if (secrets->count == 0)
        return fault(parser, "the line `secret = ...` is missing");
    if (parser->secret_line[GR_SECRET_FIRST] == 0)
        return fault(parser,
            "the line `pepper = ...` is missing; to retire the first secret, rename its line "
            "from `secret` to `pepper`");
    const struct gr_secret *newest = gr_secrets_newest(secrets);
    bool as_first = gr_mac_equal(newest->key, parser->pepper, sizeof(parser->pepper));
    bool as_older = gr_mac_equal(newest->key, secrets->secret[0].key, sizeof(newest->key));
    if ((newest->number != GR_SECRET_FIRST && as_first) || (secrets->count > 1 && as_older))
        return fault(
            parser, "secret_%u repeats an earlier secret; generate a new one", newest->number);
    return GR_OK;
}

static enum gr_err read_line(struct parser *parser, const char *name, char *value)
{
    if (strcmp(name, "member") == 0)
        return read_member(parser, value);
    if (is_secret(name))
        return read_secret(parser, name, value);
    if (find_key(name) < KEYS)
        return read_value(parser, find_key(name), value);
    return fault(parser,
        "unknown key \"%.60s\"; valid keys: format, cluster, secret, secret_N, pepper, partitions, n, r, w, "
        "member and the other cluster-wide settings. Node settings belong in the node's file",
        name);
}

// Also replaces `quorum` and `all` by numbers.
static enum gr_err check_quorums(struct parser *parser, uint8_t n)
{
    for (enum gr_agreed_key key = 1; key < GR_AGREED_KEYS; key++) {
        if (!gr_agreed_is_quorum(key))
            continue;
        int64_t replicas = parser->number[key] = gr_param_replicas(parser->number[key], n);
        if (replicas > n && !gr_quorum_by_site((uint8_t)replicas))
            return fault(parser, "%s must not exceed the replication factor n",
                key <= GR_AGREED_W ? "r and w" : "pr and pw");
    }
    return GR_OK;
}

static enum gr_err read_lines(struct parser *parser, struct gr_lines *lines)
{
    enum gr_err err;
    while ((err = gr_lines_next(lines, parser->ret_why, parser->why_size)) == GR_OK) {
        parser->line = lines->number;
        err = read_line(parser, lines->key, lines->value);
        if (err != GR_OK)
            return err;
    }
    if (err != GR_ERR_NOT_FOUND)
        return err;
    parser->line = 0;
    static const int required[] = {KEY_FORMAT, KEY_CLUSTER, KEY_PARTITIONS};
    for (size_t i = 0; i < GR_COUNT(required); i++)
        if (parser->line_of[required[i]] == 0)
            return fault(parser, "the line `%s = ...` is missing", param_of(required[i])->name);
    err = check_secrets(parser);
    if (err != GR_OK)
        return err;
    if (parser->line_of[KEY_N] == 0 && parser->member_count == 0)
        return fault(parser, "the line `member = ...` is missing");
    if (parser->line_of[KEY_N] == 0)
        parser->number[KEY_N] = gr_cluster_default_n(parser->member_count);
    if (parser->number[KEY_N] > parser->member_count)
        return fault(parser, "the replication factor n is %d, but the file lists only %d members",
            (int)parser->number[KEY_N], parser->member_count);
    return check_quorums(parser, (uint8_t)parser->number[KEY_N]);
}

enum gr_err gr_cluster_read(
    const char *path, struct gr_cluster *ret_cluster, char *ret_why, size_t why_size)
{
    struct parser parser = {.path = path, .ret_why = ret_why, .why_size = why_size};
    struct gr_lines lines;
    enum gr_err err = gr_lines_open(&lines, path, GR_CLUSTER_FILE_BYTES_MAX, ret_why, why_size);
    if (err != GR_OK)
        return err;
    lines.list_key = "member";
    parser.member = gr_hook_memory(NULL, GR_MEMBERS_MAX * sizeof(*parser.member));
    parser.member_line = gr_hook_memory(NULL, GR_MEMBERS_MAX * sizeof(*parser.member_line));
    err = read_lines(&parser, &lines);
    if (err == GR_OK) {
        *ret_cluster = (struct gr_cluster){
            .partitions = (uint32_t)parser.number[KEY_PARTITIONS],
            .n = (uint8_t)parser.number[KEY_N],
            .has_n = parser.line_of[KEY_N] != 0,
        };
        set_defaults(ret_cluster);
        for (enum gr_agreed_key key = 1; key < GR_AGREED_KEYS; key++) {
            if (parser.line_of[key] == 0)
                continue;
            ret_cluster->setting[key] = (uint32_t)parser.number[key];
            ret_cluster->has_setting[key] = true;
        }
        memcpy(ret_cluster->id, parser.id, sizeof(parser.id));
        ret_cluster->secrets = parser.secrets;
        memcpy(ret_cluster->pepper, parser.pepper, sizeof(parser.pepper));
        set_members(ret_cluster, parser.member, parser.member_count);
    }
    gr_lines_close(&lines);
    explicit_bzero(&parser.secrets, sizeof(parser.secrets));
    explicit_bzero(parser.pepper, sizeof(parser.pepper));
    gr_hook_memory(parser.member, 0);
    gr_hook_memory(parser.member_line, 0);
    return err;
}

bool gr_cluster_protect(const char *path, char *ret_why, size_t why_size)
{
    struct stat about;
    if (stat(path, &about) != 0 || !S_ISREG(about.st_mode) || (about.st_mode & 077) == 0)
        return true;
    bool is_public = (about.st_mode & 007) != 0; // cluster-2
    if (is_public && chmod(path, about.st_mode & 0700) == 0) {
        gr_log(GR_LOG_WARN,
            "the cluster secret in %s was accessible to all users; the permissions are now restricted",
            path);
        return true;
    }
    snprintf(ret_why, why_size,
        "the cluster secret in %.300s is accessible to other users; restrict the permissions with chmod 600",
        path);
    if (!is_public)
        gr_log(GR_LOG_WARN, "%s", ret_why);
    return !is_public;
}

// ---- writing ---------------------------------------------------------------------------------

static void print(struct gr_writer *out, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static void print(struct gr_writer *out, const char *format, ...)
{
    char line[512];
    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf(line, sizeof(line), format, arguments);
    va_end(arguments);
    gr_assert(size >= 0 && (size_t)size < sizeof(line));
    gr_write_bytes(out, gr_bytes(line, (size_t)size));
    explicit_bzero(line, sizeof(line));
}

static void print_label(struct gr_writer *out, const char *before, const char *label)
{
    if (label[0] == '\0')
        return;
    print(out, "%s", before);
    gr_lines_write_label(out, label);
}

static void print_secrets(struct gr_writer *out, const struct gr_cluster *cluster)
{
    char text[2 * GR_CLUSTER_SECRET_BYTES + 1];
    bool retired = gr_secrets_find(&cluster->secrets, GR_SECRET_FIRST) == NULL;
    gr_text_format_hex(cluster->pepper, sizeof(cluster->pepper), text);
    print(out, "%s = %s\n", retired ? "pepper" : "secret", text);
    for (uint8_t i = retired ? 0 : 1; i < cluster->secrets.count; i++) {
        const struct gr_secret *secret = &cluster->secrets.secret[i];
        gr_text_format_hex(secret->key, sizeof(secret->key), text);
        print(out, "secret_%u = %s\n", secret->number, text);
    }
    explicit_bzero(text, sizeof(text));
}

void gr_cluster_print(struct gr_writer *out, const struct gr_cluster *cluster)
{
    char id[2 * GR_CLUSTER_ID_BYTES + 1];
    gr_assert(out->size == 0);
    (void)gr_writer_reserve(out, out->size_max); // Growing would leave copies of the secret.
    gr_text_format_hex(cluster->id, sizeof(cluster->id), id);
    print(out,
        "# Gramme cluster file. It is the same on every member and contains the cluster secret.\n"
        "# It lists the initial members only; nodes that join later are not added.\n"
        "# The order of the members defines the first ring: do not change it.\n");
    print(out, "format = %d\ncluster = %s\n", FORMAT, id);
    print_secrets(out, cluster);
    print(out, "partitions = %u\n", cluster->partitions);
    if (cluster->has_n)
        print(out, "n = %u\n", cluster->n);
    for (enum gr_agreed_key key = 1; key < GR_AGREED_KEYS; key++) {
        const struct gr_param *param = gr_agreed_param(key);
        if (cluster->has_setting[key])
            print(
                out, "%s = %s\n", param->name, gr_param_format(param, cluster->setting[key]).text);
    }
    print(out, "# member = name host peer-address redis-address\n");
    for (uint16_t i = 0; i < cluster->member_count; i++) {
        const struct gr_card *member = &cluster->member[i];
        print_label(out, "member = ", member->name);
        print_label(out, " ", member->host);
        print_label(out, " ", member->peer);
        print_label(out, " ", member->resp);
        print_label(out, " site=", member->site);
        print_label(out, " rack=", member->rack);
        if (member->weight > 1)
            print(out, " weight=%u", member->weight);
        print(out, "\n");
    }
}

enum gr_err gr_cluster_write(
    const char *path, const struct gr_cluster *cluster, char *ret_why, size_t why_size)
{
    struct gr_writer out;
    gr_writer_init(&out, GR_CLUSTER_FILE_BYTES_MAX);
    gr_cluster_print(&out, cluster);
    gr_write_u8(&out, 0);
    gr_assert(!out.bad);
    enum gr_err err = gr_file_write(path, (const char *)out.data, 0600, ret_why, why_size);
    explicit_bzero(out.data, out.size);
    gr_writer_deinit(&out);
    return err;
}
