// Settings: one table, three sources, and an origin for each value; see config.h.
//
//   config-1  A value is changed only by gr_config_set, and only after it was checked whole: a text
//       that does not parse leaves the old value.
//   config-2  Every error names its place, what was found, and what is allowed.
//
// Bounds: a file has at most 64 KiB, a value 1023 bytes.
#include "shell/config/config.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/guess.h"
#include "shell/config/cluster.h"
#include "shell/config/datadir.h"
#include "shell/config/flags.h"
#include "shell/os/address.h"
#include "shell/os/file.h"
#include "shell/os/io_threads.h"
#include "shell/os/lines.h"
#include "shell/os/machine.h"
#include "wire/peer/agreed.h"
#include "wire/peer/frame.h"
#include "wire/peer/join.h"

enum {
    FILE_BYTES_MAX = 64 << 10,
    NAME_BYTES_MAX = 64,
    IO_THREAD_CORES_MIN = 4, // with fewer cores, io_threads defaults to 0
    HEADER_CACHE_SHARE = 8,  // of the memory, by default
    RESERVE_MEMTABLES = 8,   // the storage engine limits its memtables to an eighth of the reserve
};

// ---- the types of text -----------------------------------------------------------------------

static bool is_label(const char *text)
{
    size_t size = strlen(text);
    for (size_t i = 0; i < size; i++)
        if (text[i] <= ' ' || text[i] > '~')
            return false;
    return size <= GR_NAME_BYTES_MAX;
}

static bool is_path(const char *text)
{
    return strlen(text) < GR_CONFIG_TEXT_MAX && text[0] != '~' && text[0] != '$';
}

// `audit_log = on` must not create a file named `on`.
static bool is_file(const char *text)
{
    static const struct gr_param switches = {GR_PARAM_CHOICES("yes no true false on off 1 0 none")};
    int64_t ignored;
    return is_path(text) && !gr_param_parse(&switches, text, &ignored);
}

static bool is_address(const char *text)
{
    struct gr_address address;
    return gr_address_parse(text, &address);
}

bool gr_config_place(const char *list, uint32_t turn, char ret[GR_CONFIG_TEXT_MAX])
{
    char text[GR_CONFIG_TEXT_MAX], *rest = text, *at = NULL;
    snprintf(text, sizeof(text), "%s", list);
    for (uint32_t i = 0; i <= turn; i++)
        if ((at = strsep(&rest, ",")) == NULL)
            return false;
    snprintf(ret, GR_CONFIG_TEXT_MAX, "%s", gr_text_trim(at));
    return true;
}

static bool is_join_list(const char *text)
{
    char at[GR_CONFIG_TEXT_MAX];
    bool all = strlen(text) < GR_CONFIG_TEXT_MAX;
    for (uint32_t i = 0; all && gr_config_place(text, i, at); i++)
        all = is_address(at);
    return all || gr_join_token_read(text, &(struct gr_join_token){0});
}

bool gr_config_is_host(const char *text)
{
    size_t size = 0;
    while (isalnum((unsigned char)text[size]) ||
           (text[size] != 0 && strchr("-_.*:", text[size]) != NULL))
        size++;
    bool has_port = strchr(text, ':') != NULL && strchr(text, ':') == strrchr(text, ':');
    return size > 0 && text[size] == 0 && !has_port;
}

static bool is_host_list(const char *text)
{
    char host[GR_CONFIG_TEXT_MAX];
    bool all = strlen(text) <= GR_CONFIG_HOSTS_BYTES_MAX;
    for (uint32_t i = 0; all && gr_config_place(text, i, host); i++)
        all = gr_config_is_host(host);
    return all;
}

// ---- the table -------------------------------------------------------------------------------

static_assert(
    GR_NAME_BYTES_MAX == 63 && GR_CONFIG_TEXT_MAX == 1024 && GR_CONFIG_HOSTS_BYTES_MAX == 700,
    "the descriptions of the types name these limits");

#define RANGE                     GR_PARAM_RANGE
#define OFF_OR(type, least, most) RANGE(type, least, most), .has_off = true
#define CHOICE(words)             GR_PARAM_CHOICES(words), .allowed = "one of: " words
#define BOOLEAN                   .type = GR_PARAM_BOOLEAN
#define TEXT(check, description)  .is_valid = (check), .allowed = description
#define LABEL TEXT(is_label, "at most 63 printable ASCII characters, without spaces")
#define PATH                                                                                       \
    TEXT(is_path,                                                                                  \
        "a path of at most 1023 bytes that does not start with ~ or $ (they are not expanded)")
#define FILE_PATH                                                                                  \
    TEXT(is_file,                                                                                  \
        "a path of at most 1023 bytes that does not start with ~ or $ (they are not expanded); for a file with a name such as on, write ./on")
#define FILE_OR_OFF    FILE_PATH, .has_off = true
#define ADDRESS        TEXT(is_address, "an address such as 127.0.0.1:7379 or [::1]:7379")
#define ADDRESS_OR_OFF ADDRESS ", or off", .has_off = true
#define JOIN_LIST                                                                                  \
    TEXT(is_join_list, "a complete join token, or comma-separated addresses such as 127.0.0.1:7390")
#define HOST_LIST                                                                                  \
    TEXT(is_host_list,                                                                             \
        "comma-separated host names or IP addresses without ports, at most 700 bytes")
#define ROW(symbol, text, type, by_default, summary)                                               \
    {.name = (text), .initial = (by_default), .help = (summary), type},
static const struct gr_param settings[GR_SETTING_COUNT] = {GR_SETTINGS(ROW)};

const struct gr_param *gr_setting_info(enum gr_setting setting)
{
    gr_assert((unsigned)setting < GR_SETTING_COUNT);
    return &settings[setting];
}

// ---- one value -------------------------------------------------------------------------------

static int find_setting(const char *name)
{
    for (int i = 0; i < GR_SETTING_COUNT; i++)
        if (strcmp(settings[i].name, name) == 0)
            return i;
    return -1;
}

static enum gr_err say_unknown(const char *name, const char *origin, char *ret_why, size_t why_size)
{
    if (strcmp(name, gr_agreed_n.name) == 0 ||
        gr_agreed_find(gr_bytes_text(name)) != GR_AGREED_NONE) {
        snprintf(ret_why, why_size,
            "%.200s: %.40s is a cluster-wide setting; put it in the cluster file, or run "
            "`gramme cluster set %.40s VALUE`.",
            origin, name, name);
        return GR_ERR_INVALID;
    }
    if (gr_cluster_has_key(name)) {
        snprintf(ret_why, why_size, "%.200s: %.40s belongs in the cluster file.", origin, name);
        return GR_ERR_INVALID;
    }
    struct gr_guess guess = gr_guess(name);
    for (int i = 0; i < GR_SETTING_COUNT; i++)
        gr_guess_name(&guess, settings[i].name);
    bool like = guess.name != NULL;
    snprintf(ret_why, why_size, "%.200s: unknown setting \"%.40s\"%s%s%s", origin, name,
        like ? "; did you mean " : "", like ? guess.name : "", like ? "?" : ".");
    return GR_ERR_INVALID;
}

static enum gr_err say_invalid(
    int setting, const char *text, const char *origin, char *ret_why, size_t why_size)
{
    static const struct gr_param retired_version = {RANGE(INTEGER, 0, GR_FRAME_VERSION_MIN - 1)};
    const struct gr_param *param = &settings[setting];
    struct gr_param_text allowed = gr_param_allowed(param);
    int64_t version = 0;
    if (param->type == GR_PARAM_INTEGER)
        snprintf(allowed.text, sizeof allowed.text, "an integer from %lld to %lld",
            (long long)param->least, (long long)param->most);
    if (setting == GR_SETTING_FRAME_VERSION && gr_param_parse(&retired_version, text, &version))
        snprintf(ret_why, why_size,
            "%.200s: frame_version = %d is no longer supported; complete the switchover on release "
            "0.5.0, and remove the setting.",
            origin, (int)version);
    else
        snprintf(ret_why, why_size, "%.200s: %s = \"%.60s\" is invalid; expected %s.", origin,
            param->name, text, allowed.text);
    return GR_ERR_INVALID;
}

enum gr_err gr_config_set(struct gr_config *config, const char *name, const char *text,
    const char *origin, char *ret_why, size_t why_size)
{
    int setting = find_setting(name);
    if (setting < 0)
        return say_unknown(name, origin, ret_why, why_size);
    const struct gr_param *param = &settings[setting];
    int64_t number = 0;
    bool is_unset = text[0] == '\0' && param->initial[0] == '\0';
    if (!is_unset && !gr_param_parse(param, text, &number))
        return say_invalid(setting, text, origin, ret_why, why_size);
    struct gr_config_value *value = &config->value[setting];
    bool is_off = param->type == GR_PARAM_TEXT && !is_unset && number == 0;
    snprintf(value->text, sizeof(value->text), "%s",
        is_off || param->type == GR_PARAM_CHOICE ? gr_param_format(param, number).text : text);
    snprintf(value->origin, sizeof(value->origin), "%s", origin);
    value->number = number;
    return GR_OK;
}

static void set_default_size(struct gr_config_value *value, uint64_t bytes)
{
    value->number = (int64_t)(bytes >> 20 << 20);
    snprintf(value->text, sizeof value->text, "%llumb", (unsigned long long)(bytes >> 20));
}

// The caches also grow with the memory, because every miss is a read from the store or the disk.
static void fit_memory(struct gr_config *config, uint64_t memory)
{
    static const enum gr_setting budgets[] = {GR_SETTING_MEMORY_MAX, GR_SETTING_CLIENT_MEMORY};
    for (size_t i = 0; i < GR_COUNT(budgets); i++) {
        struct gr_config_value *value = &config->value[budgets[i]];
        set_default_size(value, GR_MAX(gr_machine_budget((uint64_t)value->number, memory),
                                    (uint64_t)settings[budgets[i]].least));
    }
    set_default_size(&config->value[GR_SETTING_HEADER_CACHE], memory / HEADER_CACHE_SHARE);
    struct gr_config_value *cache = &config->value[GR_SETTING_CACHE];
    set_default_size(cache, GR_MAX(gr_machine_share((uint64_t)cache->number, memory),
                                (uint64_t)settings[GR_SETTING_CACHE].least));
    struct gr_config_value *reserve = &config->value[GR_SETTING_DISK_RESERVE];
    set_default_size(reserve,
        GR_MAX((uint64_t)reserve->number, RESERVE_MEMTABLES * gr_machine_memtables(memory)));
}

void gr_config_init(struct gr_config *config)
{
    gr_config_init_for(config, gr_machine_memory(""));
    if (gr_machine_cores("") < IO_THREAD_CORES_MIN) {
        struct gr_config_value *threads = &config->value[GR_SETTING_IO_THREADS];
        threads->number = 0;
        snprintf(threads->text, sizeof threads->text, "0");
    }
}

void gr_config_init_for(struct gr_config *config, uint64_t memory)
{
    memset(config, 0, sizeof(*config));
    for (int i = 0; i < GR_SETTING_COUNT; i++) {
        struct gr_config_value *value = &config->value[i];
        snprintf(value->text, sizeof(value->text), "%s", settings[i].initial);
        snprintf(value->origin, sizeof(value->origin), "default");
        if (settings[i].initial[0] != '\0')
            gr_assert(gr_param_parse(&settings[i], settings[i].initial, &value->number));
    }
    fit_memory(config, memory);
}

// ---- from a file -----------------------------------------------------------------------------

enum gr_err gr_config_read_file(
    struct gr_config *config, const char *path, char *ret_why, size_t why_size)
{
    struct gr_lines lines;
    enum gr_err err = gr_lines_open(&lines, path, FILE_BYTES_MAX, ret_why, why_size);
    if (err != GR_OK)
        return err;
    int line_of[GR_SETTING_COUNT] = {0};
    snprintf(config->file, sizeof(config->file), "%s", path);
    while (err == GR_OK && (err = gr_lines_next(&lines, ret_why, why_size)) == GR_OK) {
        int setting = find_setting(lines.key);
        if (setting >= 0 && line_of[setting] != 0) {
            snprintf(ret_why, why_size,
                "%.200s: %s is already set in line %d; remove one of the two lines.", lines.origin,
                lines.key, line_of[setting]);
            err = GR_ERR_INVALID;
            break;
        }
        bool is_bare_label =
            setting >= 0 && settings[setting].is_valid == is_label && !lines.is_quoted;
        if (is_bare_label && gr_lines_label_fault(lines.value) != NULL) {
            snprintf(ret_why, why_size, "%.200s: %s: %s.", lines.origin, lines.key,
                gr_lines_label_fault(lines.value));
            err = GR_ERR_INVALID;
            break;
        }
        if (setting >= 0)
            line_of[setting] = lines.number;
        err = gr_config_set(config, lines.key, lines.value, lines.origin, ret_why, why_size);
    }
    gr_lines_close(&lines);
    return err == GR_ERR_NOT_FOUND ? GR_OK : err;
}

// ---- from the environment and the command line -----------------------------------------------

// Docker's links set GRAMME_NAME too, to "/this/that": whose link it is, and its name.
static bool is_setting_of(const char *name, const char *value)
{
    return find_setting(name) >= 0 && !(strcmp(name, "name") == 0 && value[0] == '/');
}

static void add_strange(struct gr_config *config, const char *variable)
{
    size_t used = strlen(config->strange);
    snprintf(config->strange + used, sizeof(config->strange) - used, "%s%s", used > 0 ? ", " : "",
        variable);
}

enum gr_err gr_config_read_environment(
    struct gr_config *config, char *const *environment, char *ret_why, size_t why_size)
{
    static const char prefix[] = "GRAMME_";
    static const struct gr_param of_program = {
        CHOICE("config user password source_password credentials")};
    for (; *environment != NULL; environment++) {
        const char *equals = strchr(*environment, '=');
        if (equals == NULL || strncmp(*environment, prefix, strlen(prefix)) != 0)
            continue;
        char origin[NAME_BYTES_MAX + sizeof(prefix)], name[NAME_BYTES_MAX + 1];
        int size = (int)(equals - *environment);
        snprintf(origin, sizeof(origin), "%.*s", size, *environment);
        snprintf(name, sizeof(name), "%s", origin + strlen(prefix));
        for (char *at = name; *at != '\0'; at++)
            *at = (char)tolower((unsigned char)*at);
        int64_t ignored;
        if (gr_param_parse(&of_program, name, &ignored))
            continue;
        if (!is_setting_of(name, equals + 1)) {
            add_strange(config, origin);
            continue;
        }
        const char *fault = gr_lines_fault(equals + 1); // of a file of variables
        if (fault != NULL) {
            snprintf(ret_why, why_size, "%s: %s.", origin, fault);
            return GR_ERR_INVALID;
        }
        enum gr_err err = gr_config_set(config, name, equals + 1, origin, ret_why, why_size);
        if (err != GR_OK)
            return err;
    }
    return GR_OK;
}

// The name in `--some-name=value`, with underscores.
static void name_of_flag(const char *word, char ret[NAME_BYTES_MAX])
{
    snprintf(ret, NAME_BYTES_MAX, "%.*s", (int)strcspn(word + 2, "="), word + 2);
    for (char *at = ret; (at = strchr(at, '-')) != NULL;)
        *at = '_';
}

// The value of the flag that was just found, or NULL. Another flag is never taken for a value.
static const char *value_of_flag(struct gr_flags *flags)
{
    if (flags->value == NULL) { // a boolean
        bool follows = flags->next < flags->argc && flags->argv[flags->next][0] != '-';
        return follows ? flags->argv[flags->next++] : "yes";
    }
    bool is_next_word = strchr(flags->word, '=') == NULL;
    return is_next_word && strncmp(flags->value, "--", 2) == 0 ? NULL : flags->value;
}

// Reads all flags; ret_file gets the value of --config, and settings are set unless config is NULL.
static enum gr_err read_flags(struct gr_config *config, int argc, char *const *argv,
    const char **ret_file, char *ret_why, size_t why_size)
{
    struct gr_flags flags = {.argc = argc, .argv = argv};
    for (int i = 0; i < GR_SETTING_COUNT; i++)
        gr_flags_add(&flags, &settings[i], i);
    gr_flags_add(&flags, &(struct gr_param){.name = "config"}, GR_SETTING_COUNT);
    enum gr_err err = GR_OK;
    for (enum gr_flag_result result;
        err == GR_OK && (result = gr_flags_next(&flags)) != GR_FLAG_END;) {
        if (result == GR_FLAG_ARGUMENT || flags.word[1] != '-') {
            snprintf(ret_why, why_size,
                "unexpected argument \"%.60s\"; write settings as --key value.", flags.word);
            return GR_ERR_INVALID;
        }
        char name[NAME_BYTES_MAX], origin[NAME_BYTES_MAX + 2];
        name_of_flag(flags.word, name);
        snprintf(origin, sizeof(origin), "--%s", name);
        if (result == GR_FLAG_UNKNOWN)
            return say_unknown(name, origin, ret_why, why_size);
        const char *value = result == GR_FLAG_FOUND ? value_of_flag(&flags) : NULL;
        if (value == NULL) {
            snprintf(ret_why, why_size, "%.60s needs a value.", flags.word);
            return GR_ERR_INVALID;
        }
        if (flags.id == GR_SETTING_COUNT)
            *ret_file = value;
        else if (config != NULL)
            err = gr_config_set(config, name, value, origin, ret_why, why_size);
    }
    return err;
}

enum gr_err gr_config_read_flags(
    struct gr_config *config, int argc, char *const *argv, char *ret_why, size_t why_size)
{
    const char *file = NULL;
    return read_flags(config, argc, argv, &file, ret_why, why_size);
}

bool gr_setting_reloads(enum gr_setting setting)
{
    return setting == GR_SETTING_LOG_LEVEL || setting == GR_SETTING_READ_TIMEOUT ||
           setting == GR_SETTING_WRITE_TIMEOUT || setting == GR_SETTING_FAILOVER_TIMEOUT ||
           setting == GR_SETTING_HTTP_TIMEOUT || setting == GR_SETTING_QUEUE_WAIT_MAX ||
           setting == GR_SETTING_BACKGROUND_TARGET;
}

enum gr_err gr_config_load(struct gr_config *config, int argc, char *const *argv,
    char *const *environment, char *ret_why, size_t why_size)
{
    gr_config_init(config);
    config->argc = argc;
    config->argv = argv;
    const char *file = NULL;
    static const char variable[] = "GRAMME_CONFIG=";
    for (char *const *at = environment; *at != NULL; at++)
        if (strncmp(*at, variable, strlen(variable)) == 0)
            file = *at + strlen(variable);
    enum gr_err err = read_flags(NULL, argc, argv, &file, ret_why, why_size);
    if (err == GR_OK && file != NULL && file[0] != '\0')
        err = gr_config_read_file(config, file, ret_why, why_size);
    if (err == GR_OK)
        err = gr_config_read_environment(config, environment, ret_why, why_size);
    if (err == GR_OK)
        err = gr_config_read_flags(config, argc, argv, ret_why, why_size);
    return err;
}

// ---- looking ---------------------------------------------------------------------------------

const char *gr_config_text(const struct gr_config *config, enum gr_setting setting)
{
    return config->value[setting].text;
}

int64_t gr_config_number(const struct gr_config *config, enum gr_setting setting)
{
    return config->value[setting].number;
}

bool gr_config_flag(const struct gr_config *config, enum gr_setting setting)
{
    gr_assert(settings[setting].type == GR_PARAM_BOOLEAN);
    return config->value[setting].number != 0;
}

struct gr_span gr_config_span(const struct gr_config *config, enum gr_setting setting)
{
    gr_assert(settings[setting].type == GR_PARAM_DURATION);
    return gr_span_ms(config->value[setting].number);
}

const char *gr_config_origin(const struct gr_config *config, enum gr_setting setting)
{
    return config->value[setting].origin;
}

bool gr_config_is(const struct gr_config *config, enum gr_setting setting, const char *text)
{
    return strcmp(gr_config_text(config, setting), text) == 0;
}

bool gr_config_is_lenient(const struct gr_config *config)
{
    return gr_config_flag(config, GR_SETTING_INSECURE) ||
           gr_config_is(config, GR_SETTING_TLS, "optional");
}

void gr_config_find_cluster(struct gr_config *config)
{
    char path[GR_DATADIR_PATH_BYTES];
    gr_datadir_file(gr_config_text(config, GR_SETTING_DATA), GR_FILE_CLUSTER, path);
    if (gr_config_is(config, GR_SETTING_CLUSTER, "") && strlen(path) < GR_CONFIG_TEXT_MAX)
        memcpy(config->value[GR_SETTING_CLUSTER].text, path, strlen(path) + 1);
}

enum gr_err gr_config_check_address(
    enum gr_setting setting, const char *text, char *ret_why, size_t why_size)
{
    struct gr_address address;
    struct gr_addresses found;
    const char *name = gr_setting_info(setting)->name;
    if (strlen(text) <= GR_NAME_BYTES_MAX && gr_address_parse(text, &address) &&
        (gr_address_find(&address, &found) != NULL ||
            !gr_address_is_any((const struct sockaddr *)&found.at[0])))
        return GR_OK;
    snprintf(ret_why, why_size,
        "Other hosts cannot reach this node at %.200s: "
        "set %s to a reachable address of at most %d bytes.",
        text, name, GR_NAME_BYTES_MAX);
    return GR_ERR_INVALID;
}
