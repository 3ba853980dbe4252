// The options of all verbs: a table of names and places, and one loop that reads argv.
//
// A verb says with a set of bits which options it takes; any other is an error that names the ones
// that it does take. Numbers and spans are checked here, so that a verb only sees values that mean
// something.
#include "bin/options.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "gramme/gramme.h"

enum kind { KIND_TEXT, KIND_COUNT, KIND_QUORUM, KIND_SPAN, KIND_FLAG, KIND_OUTPUT, KIND_LIST };

struct option {
    const char *name;  // with its dashes
    const char *brief; // one dash and a letter, or ""
    enum kind kind;
    size_t place;        // in struct gr_options
    int64_t least, most; // of a number
    const char *value;   // how help names its value
    const char *help;
};

#define PLACE(member) offsetof(struct gr_options, member)

static const struct option table[GR_OPTION_COUNT] = {
    [GR_OPTION_AT] = {"--at", "", KIND_TEXT, PLACE(at), 0, 0, "HOST:PORT",
        "Node to connect to (default 127.0.0.1:7379)"},
    [GR_OPTION_OUTPUT] = {"--output", "-o", KIND_OUTPUT, PLACE(output), 0, 0, "FORMAT",
        "table (default), json, or raw (only the value's bytes)"},
    [GR_OPTION_TIMEOUT] = {"--timeout", "", KIND_SPAN, PLACE(timeout_ms), 1, 86400000, "DURATION",
        "Time to wait for each reply (default 5s)"},
    [GR_OPTION_R] = {"--r", "", KIND_QUORUM, PLACE(r), 1, 7, "N",
        "Read quorum: a number of replicas, local or each"},
    [GR_OPTION_PR] = {"--pr", "", KIND_COUNT, PLACE(pr), 1, 7, "N",
        "Replies required from owners, not fallback nodes"},
    [GR_OPTION_W] = {"--w", "", KIND_QUORUM, PLACE(w), 1, 7, "N",
        "Write quorum: a number of replicas, local or each"},
    [GR_OPTION_PW] = {"--pw", "", KIND_COUNT, PLACE(pw), 1, 7, "N",
        "Acknowledgements required from owners of the key"},
    [GR_OPTION_DW] = {"--dw", "", KIND_COUNT, PLACE(dw), 1, 7, "N",
        "Replicas that must sync the write to disk"},
    [GR_OPTION_TTL] = {"--ttl", "", KIND_SPAN, PLACE(ttl_ms), 1, INT64_C(3155760000000), "DURATION",
        "Time to live, such as 30s, 5m, 2h or 7d"},
    [GR_OPTION_CONTEXT] = {"--context", "", KIND_TEXT, PLACE(context), 0, 0, "CONTEXT",
        "Causal context from `gramme get -o json`"},
    [GR_OPTION_BLIND] = {"--blind", "", KIND_FLAG, PLACE(blind), 0, 0, "",
        "Write without a context; keep existing siblings"},
    [GR_OPTION_MATCH] = {"--match", "", KIND_TEXT, PLACE(match), 0, 0, "PATTERN",
        "Only keys that match a glob: `*`, `?`, `[a-z]`"},
    [GR_OPTION_NODES] = {"--nodes", "", KIND_COUNT, PLACE(nodes), 1, 32, "N",
        "Number of nodes (default 3)"},
    [GR_OPTION_DIR] = {"--dir", "", KIND_TEXT, PLACE(dir), 0, 0, "DIR",
        "Directory for the demo's data and logs"},
    [GR_OPTION_PORT_BASE] = {"--port-base", "", KIND_COUNT, PLACE(port_base), 1024, 65000, "PORT",
        "Client port of node 1 (default 7379); +100 per node"},
    [GR_OPTION_ENGINE] = {"--engine", "", KIND_TEXT, PLACE(engine), 0, 0, "NAME",
        "Storage engine: rocksdb (default) or memory"},
    [GR_OPTION_NO_WAIT] = {"--no-wait", "", KIND_FLAG, PLACE(no_wait), 0, 0, "",
        "Start the operation and return immediately"},
    [GR_OPTION_ACCEPT_LOSS] = {"--accept-loss", "", KIND_FLAG, PLACE(accept_loss), 0, 0, "",
        "Accept that acknowledged writes may be undone"},
    [GR_OPTION_WATCH] = {"--watch", "", KIND_FLAG, PLACE(watch), 0, 0, "",
        "Refresh every second until complete"},
    [GR_OPTION_USER] = {"--user", "", KIND_TEXT, PLACE(user), 0, 0, "NAME",
        "User to log in as; set `GRAMME_PASSWORD` too"},
    [GR_OPTION_TLS] = {"--tls", "", KIND_FLAG, PLACE(tls), 0, 0, "", "Use TLS"},
    [GR_OPTION_TLS_CA] = {"--tls-ca", "", KIND_TEXT, PLACE(tls_ca), 0, 0, "FILE",
        "Use TLS and trust these CAs instead of the system's"},
    [GR_OPTION_CREDENTIALS] = {"--credentials", "", KIND_TEXT, PLACE(credentials), 0, 0, "FILE",
        "Read instead of `~/.config/gramme/credentials`"},
    [GR_OPTION_DB] = {"--db", "", KIND_TEXT, PLACE(db), 0, 0, "N", "The Redis database to use"},
    [GR_OPTION_BUCKET] = {"--bucket", "", KIND_TEXT, PLACE(bucket), 0, 0, "NAME",
        "The bucket to use"},
    [GR_OPTION_INTO_DB] = {"--into-db", "", KIND_TEXT, PLACE(into_db), 0, 0, "N",
        "Write the keys to this database instead"},
    [GR_OPTION_REPLACE] = {"--replace", "", KIND_FLAG, PLACE(replace), 0, 0, "",
        "Overwrite keys that exist"},
    [GR_OPTION_DRY_RUN] = {"--dry-run", "", KIND_FLAG, PLACE(dry_run), 0, 0, "",
        "Check the source and write nothing"},
    [GR_OPTION_RESUME] = {"--resume", "", KIND_FLAG, PLACE(resume), 0, 0, "",
        "Continue an interrupted run"},
    [GR_OPTION_USERS] = {"--users", "", KIND_FLAG, PLACE(users), 0, 0, "",
        "Include users and their rules"},
    [GR_OPTION_AGAINST_CLUSTER] = {"--against-cluster", "", KIND_FLAG, PLACE(against_cluster), 0, 0,
        "", "List keys that differ from the cluster"},
    [GR_OPTION_SKIP] = {"--skip", "", KIND_LIST, PLACE(skip), 0, 0, "KIND",
        "Leave out this kind of data; can be repeated"},
    [GR_OPTION_FOLLOW] = {"--follow", "", KIND_FLAG, PLACE(follow), 0, 0, "",
        "Keep copying changes until the cut-over"},
    [GR_OPTION_SCAN] = {"--scan", "", KIND_FLAG, PLACE(scan), 0, 0, "",
        "Read with SCAN instead of replication"},
    [GR_OPTION_FINISH] = {"--finish", "", KIND_FLAG, PLACE(finish), 0, 0, "",
        "Drain and end a running `--follow`"},
    [GR_OPTION_SOURCE_CA] = {"--source-ca", "", KIND_TEXT, PLACE(source_ca), 0, 0, "FILE",
        "CAs to trust for a `rediss://` source"},
    [GR_OPTION_PASSWORDS] = {"--passwords", "", KIND_FLAG, PLACE(passwords), 0, 0, "",
        "With `--users`, include the password hashes"},
    [GR_OPTION_SOURCE_KEY] = {"--source-key", "", KIND_TEXT, PLACE(source_key), 0, 0, "FILE",
        "Its private key, unless that file has it too"},
    [GR_OPTION_SOURCE_CERT] = {"--source-cert", "", KIND_TEXT, PLACE(source_cert), 0, 0, "FILE",
        "Client certificate for a `rediss://` source"},
    [GR_OPTION_VERIFY] = {"--verify", "", KIND_FLAG, PLACE(verify), 0, 0, "",
        "Compare the source with the cluster, and write nothing"},
    [GR_OPTION_FROM] = {"--from", "", KIND_TEXT, PLACE(from), 0, 0, "BACKUP",
        "Read this backup instead of the cluster"},
    [GR_OPTION_FORMAT] = {"--format", "", KIND_TEXT, PLACE(format), 0, 0, "NAME",
        "rdb (default) or resp"},
    [GR_OPTION_CHECK] = {"--check", "", KIND_FLAG, PLACE(check), 0, 0, "",
        "Exit with an error if the verdict is bad"},
    [GR_OPTION_WAIT] = {"--wait", "", KIND_FLAG, PLACE(wait), 0, 0, "",
        "Repeat until every exchange has completed"},
};

// "500ms", "30s", "5m", "2h", "7d" to milliseconds; false when it is none of these.
static bool read_span(const char *text, int64_t *ret_ms)
{
    static const struct {
        const char *unit;
        int64_t ms;
    } units[] = {{"ms", 1}, {"s", 1000}, {"m", 60000}, {"h", 3600000}, {"d", 86400000}};
    if (!isdigit((unsigned char)text[0]))
        return false;
    char *end = NULL;
    errno = 0;
    long long number = strtoll(text, &end, 10);
    for (size_t i = 0; errno == 0 && i < GR_COUNT(units); i++) {
        if (strcmp(end, units[i].unit) == 0 && number <= INT64_MAX / units[i].ms) {
            *ret_ms = number * units[i].ms;
            return true;
        }
    }
    return false;
}

static bool read_count(const char *text, int64_t *ret_count)
{
    char *end = NULL;
    errno = 0;
    long long number = strtoll(text, &end, 10);
    if (!isdigit((unsigned char)text[0]) || *end != 0 || errno != 0)
        return false;
    *ret_count = number;
    return true;
}

// Most of the replicas at the site of the node that is asked, or at each.
static bool read_sites(const char *text, int64_t *ret)
{
    if (strcasecmp(text, "local") == 0)
        *ret = GRAMME_LOCAL;
    else if (strcasecmp(text, "each") == 0)
        *ret = GRAMME_EACH;
    else
        return false;
    return true;
}

static bool set_output(const char *text, enum gr_output *ret_output)
{
    static const char *const forms[] = {
        [GR_OUTPUT_TABLE] = "table", [GR_OUTPUT_JSON] = "json", [GR_OUTPUT_RAW] = "raw"};
    for (size_t i = 0; i < GR_COUNT(forms); i++) {
        if (strcmp(text, forms[i]) == 0) {
            *ret_output = (enum gr_output)i;
            return true;
        }
    }
    return false;
}

static bool add_to_list(const char **list, const char *text)
{
    size_t count = 0;
    while (list[count] != NULL)
        count++;
    if (count < GR_OPTION_LIST_MAX)
        list[count] = text;
    return count < GR_OPTION_LIST_MAX;
}

static bool set_value(const struct option *option, const char *text, struct gr_options *options,
    char *ret_why, size_t why_size)
{
    char *place = (char *)options + option->place;
    int64_t number = 0;
    switch (option->kind) {
    case KIND_TEXT:
        memcpy(place, &text, sizeof(text));
        return true;
    case KIND_LIST:
        if (add_to_list((const char **)(void *)place, text))
            return true;
        snprintf(ret_why, why_size, "%s can be given %d times at most", option->name,
            GR_OPTION_LIST_MAX);
        return false;
    case KIND_OUTPUT:
        if (set_output(text, (enum gr_output *)(void *)place))
            return true;
        snprintf(ret_why, why_size, "%s must be table, json or raw, not '%s'", option->name, text);
        return false;
    case KIND_SPAN:
        if (!read_span(text, &number) || number < option->least || number > option->most) {
            snprintf(ret_why, why_size,
                "%s must be a duration such as 500ms, 30s, 5m or 2h, not '%s'", option->name, text);
            return false;
        }
        break;
    case KIND_QUORUM:
        if (read_sites(text, &number))
            break;
        if (!read_count(text, &number) || number < option->least || number > option->most) {
            snprintf(ret_why, why_size,
                "%s must be a number from %lld to %lld, local or each, not '%s'", option->name,
                (long long)option->least, (long long)option->most, text);
            return false;
        }
        break;
    case KIND_COUNT:
        if (!read_count(text, &number) || number < option->least || number > option->most) {
            snprintf(ret_why, why_size, "%s must be a number from %lld to %lld, not '%s'",
                option->name, (long long)option->least, (long long)option->most, text);
            return false;
        }
        break;
    case KIND_FLAG:
        gr_unreachable("a flag has no value");
    }
    memcpy(place, &number, sizeof(number));
    return true;
}

// The option that `word` names, and its value if one is joined on with '='.
static const struct option *find(uint64_t allowed, const char *word, const char **ret_value)
{
    for (size_t i = 0; i < GR_OPTION_COUNT; i++) {
        const struct option *option = &table[i];
        size_t size = strlen(option->name);
        if ((allowed >> i & 1) == 0)
            continue;
        *ret_value = NULL;
        if (option->brief[0] != 0 && strcmp(word, option->brief) == 0)
            return option;
        if (strncmp(word, option->name, size) != 0)
            continue;
        if (word[size] == 0)
            return option;
        if (word[size] == '=') {
            *ret_value = word + size + 1;
            return option;
        }
    }
    return NULL;
}

static void say_unknown(uint64_t allowed, const char *word, char *ret_why, size_t why_size)
{
    char names[256];
    gr_options_names(allowed, names, sizeof(names));
    snprintf(ret_why, why_size,
        "unknown option %s%s%s (put -- before an argument that starts with a dash)", word,
        names[0] != 0 ? "; valid options: " : "", names);
}

bool gr_options_parse(uint64_t allowed, int *argc, char **argv, struct gr_options *ret_options,
    char *ret_why, size_t why_size)
{
    struct gr_options options = {0};
    int words = 0;
    bool only_words = false;
    for (int i = 0; i < *argc; i++) {
        char *word = argv[i];
        // A lone dash is a word: it stands for standard input.
        if (only_words || word[0] != '-' || word[1] == 0) {
            argv[words++] = word;
            continue;
        }
        if (strcmp(word, "--") == 0) {
            only_words = true;
            continue;
        }
        const char *value = NULL;
        const struct option *option = find(allowed, word, &value);
        if (option == NULL && (allowed & GR_TAKES_DASHES) && word[1] != '-') {
            argv[words++] = word;
            continue;
        }
        if (option == NULL) {
            say_unknown(allowed, word, ret_why, why_size);
            return false;
        }
        if (option->kind == KIND_FLAG) {
            if (value != NULL) {
                snprintf(ret_why, why_size, "%s takes no value", option->name);
                return false;
            }
            *((bool *)((char *)&options + option->place)) = true;
            continue;
        }
        if (value == NULL && i + 1 < *argc)
            value = argv[++i];
        if (value == NULL) {
            snprintf(ret_why, why_size, "%s needs a value: %s %s", word, word, option->value);
            return false;
        }
        if (!set_value(option, value, &options, ret_why, why_size))
            return false;
    }
    *argc = words;
    *ret_options = options;
    return true;
}

bool gr_options_take_output(int *argc, char **argv, bool *ret_json)
{
    int kept = 0;
    for (int i = 0; i < *argc; i++) {
        bool wide = strncmp(argv[i], "--output=", 9) == 0;
        if (!wide && strcmp(argv[i], "-o") != 0 && strcmp(argv[i], "--output") != 0) {
            argv[kept++] = argv[i];
            continue;
        }
        const char *form = wide ? argv[i] + 9 : i + 1 < *argc ? argv[++i] : "";
        *ret_json = strcmp(form, "json") == 0;
        if (!*ret_json && strcmp(form, "table") != 0)
            return false;
    }
    *argc = kept;
    return true;
}

const char *gr_options_row(enum gr_option option, char *ret_name, size_t size)
{
    const struct option *row = &table[option];
    snprintf(ret_name, size, "%s%s%s%s%s", row->brief, row->brief[0] != 0 ? ", " : "", row->name,
        row->value[0] != 0 ? " " : "", row->value);
    return row->help;
}

struct gr_option_info gr_options_info(enum gr_option option)
{
    const struct option *row = &table[option];
    const char *choices = row->kind == KIND_FLAG     ? NULL
                          : row->kind == KIND_OUTPUT ? "table json raw"
                          : row->kind == KIND_QUORUM ? "1 2 3 local each"
                                                     : "";
    return (struct gr_option_info){row->name, row->brief, row->help, choices};
}

void gr_options_print(uint64_t allowed)
{
    for (size_t i = 0; i < GR_OPTION_COUNT; i++) {
        if ((allowed >> i & 1) == 0)
            continue;
        char name[64];
        const char *help = gr_options_row((enum gr_option)i, name, sizeof(name));
        printf("    %-22s %s\n", name, help);
    }
}

void gr_options_names(uint64_t allowed, char *ret, size_t size)
{
    size_t used = 0;
    ret[0] = 0;
    for (size_t i = 0; i < GR_OPTION_COUNT && used < size; i++)
        if ((allowed >> i & 1) != 0)
            used += (size_t)snprintf(
                ret + used, size - used, "%s%s", used > 0 ? " " : "", table[i].name);
}
