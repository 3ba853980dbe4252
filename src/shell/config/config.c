// Settings: one table, three sources, and an origin for each value; see config.h.
//
//   config-1  A value is changed only by gr_config_set, and only after it was checked whole: a text
//       that does not parse leaves the old value.
//   config-2  Every error names its place, what was found, and what is allowed.
//
// Bounds: a file has at most 64 KiB, a value 1023 bytes.
#include "shell/config/config.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/guess.h"
#include "shell/config/datadir.h"
#include "shell/os/address.h"
#include "shell/os/file.h"
#include "shell/os/io_threads.h"
#include "shell/os/lines.h"
#include "shell/os/machine.h"
#include "wire/peer/frame.h"
#include "wire/peer/join.h"

enum {
    FILE_BYTES_MAX = 64 << 10,
    NAME_BYTES_MAX = 64,
    FRAME_VERSION_RELEASED = 3, // the lowest frame_version that any release took
    IO_THREAD_CORES_MIN = 4,    // with fewer cores, io_threads defaults to 0
    HEADER_CACHE_SHARE = 8,     // of the memory, by default
    RESERVE_MEMTABLES = 8, // the storage engine limits its memtables to an eighth of the reserve
};

static const struct gr_setting_info settings[GR_SETTING_COUNT] = {
#define X(symbol, name, kind, initial, least, most, choices, help)                                 \
    {name, GR_CONFIG_##kind, initial, least, most, choices, help},
    GR_SETTINGS(X)
#undef X
};

struct unit {
    const char *name;
    int64_t factor;
};
static const struct unit sizes[] = {{"tb", (int64_t)1 << 40}, {"gb", 1 << 30}, {"mb", 1 << 20},
    {"kb", 1 << 10}, {"b", 1}, {NULL, 0}};
static const struct unit spans[] = {
    {"h", 3600000}, {"m", 60000}, {"s", 1000}, {"ms", 1}, {NULL, 0}};

const struct gr_setting_info *gr_setting_info(enum gr_setting setting)
{
    gr_assert((unsigned)setting < GR_SETTING_COUNT);
    return &settings[setting];
}

// ---- one value -------------------------------------------------------------------------------

// "gb" may also be written "GB", "g" and "GiB".
static bool is_unit(const char *name, const char *text, bool of_size)
{
    char binary[] = {name[0], 'i', 'b', '\0'}, letter[] = {name[0], '\0'};
    return strcasecmp(name, text) == 0 ||
           (of_size && name[1] != '\0' &&
               (strcasecmp(letter, text) == 0 || strcasecmp(binary, text) == 0));
}

// The number that `text` begins with, times its unit; false if there is none, it is no unit of the
// list (none is needed when the list is NULL), or it is too large.
static bool parse_number(const char *text, const struct unit *units, int64_t *ret_number)
{
    if (!isdigit((unsigned char)text[0]))
        return false;
    errno = 0;
    char *end = NULL;
    long long number = strtoll(text, &end, 10);
    if (errno != 0)
        return false;
    while (*end == ' ')
        end++;
    int64_t factor = units == NULL && *end == '\0' ? 1 : 0;
    for (const struct unit *unit = units; unit != NULL && unit->name != NULL; unit++)
        if (is_unit(unit->name, end, units == sizes))
            factor = unit->factor;
    int64_t product = 0;
    if (factor == 0 || __builtin_mul_overflow((int64_t)number, factor, &product))
        return false;
    *ret_number = product;
    return true;
}

void gr_config_format(int64_t number, enum gr_config_kind kind, char *ret, size_t size)
{
    const struct unit *unit = kind == GR_CONFIG_SIZE ? sizes : spans;
    if (kind == GR_CONFIG_COUNT) {
        snprintf(ret, size, "%lld", (long long)number);
        return;
    }
    while (unit[1].name != NULL && (number == 0 || number % unit->factor != 0))
        unit++;
    snprintf(ret, size, "%lld%s", (long long)(number / unit->factor), unit->name);
}

static bool is_choice(const char *choices, const char *word)
{
    size_t size = strlen(word);
    if (strchr(word, ' ') != NULL)
        return false;
    for (const char *at = choices; size > 0 && (at = strcasestr(at, word)) != NULL; at += size)
        if ((at == choices || at[-1] == ' ') && (at[size] == ' ' || at[size] == '\0'))
            return true;
    return false;
}

static bool is_flag(const char *text, int64_t *ret_flag)
{
    static const char *const words[][2] = {
        {"no", "yes"}, {"false", "true"}, {"off", "on"}, {"0", "1"}};
    for (size_t i = 0; i < GR_COUNT(words); i++)
        for (int flag = 0; flag < 2; flag++)
            if (strcasecmp(words[i][flag], text) == 0) {
                *ret_flag = flag;
                return true;
            }
    return false;
}

static bool is_word(const char *text)
{
    size_t size = strlen(text);
    for (size_t i = 0; i < size; i++)
        if (text[i] <= ' ' || text[i] > '~')
            return false;
    return size <= GR_NAME_BYTES_MAX;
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

static bool are_places(const char *text)
{
    char at[GR_CONFIG_TEXT_MAX];
    struct gr_address address;
    bool all = strlen(text) < GR_CONFIG_TEXT_MAX;
    for (uint32_t i = 0; all && gr_config_place(text, i, at); i++)
        all = gr_address_parse(at, &address);
    return all;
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

static bool are_hosts(const char *text)
{
    char host[GR_CONFIG_TEXT_MAX];
    bool all = strlen(text) <= GR_CONFIG_HOSTS_BYTES_MAX;
    for (uint32_t i = 0; all && gr_config_place(text, i, host); i++)
        all = gr_config_is_host(host);
    return all;
}

void gr_config_allowed(const struct gr_setting_info *info, char *ret, size_t size)
{
    char least[32], most[32];
    gr_config_format(info->least, info->kind, least, sizeof(least));
    gr_config_format(info->most, info->kind, most, sizeof(most));
    switch (info->kind) {
    case GR_CONFIG_FLAG:
        snprintf(ret, size, "yes or no");
        break;
    case GR_CONFIG_CHOICE:
        snprintf(ret, size, "one of: %s", info->choices);
        break;
    case GR_CONFIG_COUNT:
        snprintf(ret, size, "an integer from %s to %s", least, most);
        break;
    case GR_CONFIG_SIZE:
        snprintf(ret, size, "a size from %s to %s (units: b, kb, mb, gb, tb)", least, most);
        break;
    case GR_CONFIG_SPAN:
        snprintf(ret, size, "a duration from %s to %s (units: ms, s, m, h)", least, most);
        break;
    case GR_CONFIG_LISTEN:
        snprintf(ret, size, "an address such as 127.0.0.1:7379 or [::1]:7379%s%s",
            info->choices[0] != 0 ? ", or " : "", info->choices);
        break;
    case GR_CONFIG_PLACES:
        snprintf(ret, size,
            "a complete join token, or comma-separated addresses such as 127.0.0.1:7390");
        break;
    case GR_CONFIG_HOSTS:
        snprintf(ret, size,
            "comma-separated host names or IP addresses without ports, at most %d bytes",
            GR_CONFIG_HOSTS_BYTES_MAX);
        break;
    case GR_CONFIG_WORD:
        snprintf(
            ret, size, "at most %d printable ASCII characters, without spaces", GR_NAME_BYTES_MAX);
        break;
    case GR_CONFIG_PATH:
        snprintf(ret, size,
            "a path of at most %d bytes that does not start with ~ or $ (they are not expanded)",
            GR_CONFIG_TEXT_MAX - 1);
        break;
    }
}

static bool parse_value(const struct gr_setting_info *info, const char *text, int64_t *ret_number)
{
    int64_t number = 0;
    struct gr_address address;
    if (text[0] == '\0' && info->initial[0] == '\0')
        return true;
    switch (info->kind) {
    case GR_CONFIG_WORD:
        return is_word(text);
    case GR_CONFIG_PATH:
        return strlen(text) < GR_CONFIG_TEXT_MAX && text[0] != '~' && text[0] != '$';
    case GR_CONFIG_PLACES:
        return are_places(text) || gr_join_token_read(text, &(struct gr_join_token){0});
    case GR_CONFIG_HOSTS:
        return are_hosts(text);
    case GR_CONFIG_LISTEN:
        return gr_address_parse(text, &address) ||
               (info->choices[0] != 0 && is_choice(info->choices, text));
    case GR_CONFIG_CHOICE:
        return is_choice(info->choices, text);
    case GR_CONFIG_FLAG:
        return is_flag(text, ret_number);
    case GR_CONFIG_COUNT:
        if (!parse_number(text, NULL, &number))
            return false;
        break;
    case GR_CONFIG_SIZE:
        if (!parse_number(text, sizes, &number))
            return false;
        break;
    case GR_CONFIG_SPAN:
        if (!parse_number(text, spans, &number))
            return false;
        break;
    }
    *ret_number = number;
    return number >= info->least && number <= info->most;
}

static int find_setting(const char *name)
{
    for (int i = 0; i < GR_SETTING_COUNT; i++)
        if (strcmp(settings[i].name, name) == 0)
            return i;
    return -1;
}

static enum gr_err say_unknown(const char *name, const char *origin, char *ret_why, size_t why_size)
{
    struct gr_guess guess = gr_guess(name);
    for (int i = 0; i < GR_SETTING_COUNT; i++)
        gr_guess_name(&guess, settings[i].name);
    bool like = guess.name != NULL;
    snprintf(ret_why, why_size, "%.200s: unknown setting \"%.40s\"%s%s%s", origin, name,
        like ? "; did you mean " : "", like ? guess.name : "", like ? "?" : ".");
    return GR_ERR_INVALID;
}

// A file of settings outlives the program that it was written for.
static const char *raise_frames(struct gr_config *config, const char *text, const char *origin)
{
    static const char lowest[] = {'0' + GR_FRAME_VERSION_MIN, '\0'};
    int64_t number = 0;
    config->raised[0] = '\0';
    if (!parse_number(text, NULL, &number) || number < FRAME_VERSION_RELEASED ||
        number >= GR_FRAME_VERSION_MIN)
        return text;
    snprintf(config->raised, sizeof(config->raised),
        "%.200s: frame_version = %.60s is treated as %s, the lowest version this release supports",
        origin, text, lowest);
    return lowest;
}

enum gr_err gr_config_set(struct gr_config *config, const char *name, const char *text,
    const char *origin, char *ret_why, size_t why_size)
{
    int setting = find_setting(name);
    if (setting < 0)
        return say_unknown(name, origin, ret_why, why_size);
    if (setting == GR_SETTING_FRAME_VERSION)
        text = raise_frames(config, text, origin);
    int64_t number = 0;
    if (!parse_value(&settings[setting], text, &number)) {
        char allowed[128];
        gr_config_allowed(&settings[setting], allowed, sizeof(allowed));
        snprintf(ret_why, why_size, "%.200s: %s = \"%.60s\" is invalid; expected %s.", origin, name,
            text, allowed);
        return GR_ERR_INVALID;
    }
    struct gr_config_value *value = &config->value[setting];
    snprintf(value->text, sizeof(value->text), "%s", text);
    snprintf(value->origin, sizeof(value->origin), "%s", origin);
    for (char *at = value->text; settings[setting].kind == GR_CONFIG_CHOICE && *at != '\0'; at++)
        *at = (char)tolower((unsigned char)*at);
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
            gr_assert(parse_value(&settings[i], settings[i].initial, &value->number));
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
        if (is_choice("config user password source_password credentials",
                name)) // of the program, not the node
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

// Takes one flag apart: its name with underscores, and its value, which may be the next word.
// Returns how many words it took, or 0 with the sentence.
static int take_flag(int argc, char *const *argv, char *ret_name, size_t name_size,
    const char **ret_value, char *ret_why, size_t why_size)
{
    if (strncmp(argv[0], "--", 2) != 0 || argv[0][2] == '\0') {
        snprintf(ret_why, why_size, "unexpected argument \"%.60s\"; write settings as --key value.",
            argv[0]);
        return 0;
    }
    const char *name = argv[0] + 2, *equals = strchr(name, '=');
    size_t size = equals != NULL ? (size_t)(equals - name) : strlen(name);
    snprintf(ret_name, name_size, "%.*s", (int)GR_MIN(size, name_size - 1), name);
    for (char *at = ret_name; *at != '\0'; at++)
        if (*at == '-')
            *at = '_';
    if (equals != NULL) {
        *ret_value = equals + 1;
        return 1;
    }
    int setting = find_setting(ret_name);
    bool alone = argc < 2 || strncmp(argv[1], "--", 2) == 0;
    if (alone && setting >= 0 && settings[setting].kind == GR_CONFIG_FLAG) {
        *ret_value = "yes";
        return 1;
    }
    if (alone) {
        if (setting < 0 && strcmp(ret_name, "config") != 0)
            (void)say_unknown(ret_name, argv[0], ret_why, why_size);
        else
            snprintf(ret_why, why_size, "%.60s needs a value.", argv[0]);
        return 0;
    }
    *ret_value = argv[1];
    return 2;
}

// Reads all flags; ret_file gets the value of --config, and settings are set unless config is NULL.
static enum gr_err read_flags(struct gr_config *config, int argc, char *const *argv,
    const char **ret_file, char *ret_why, size_t why_size)
{
    for (int i = 0; i < argc;) {
        char name[NAME_BYTES_MAX], origin[NAME_BYTES_MAX + 2];
        const char *value = NULL;
        int taken = take_flag(argc - i, argv + i, name, sizeof(name), &value, ret_why, why_size);
        if (taken == 0)
            return GR_ERR_INVALID;
        i += taken;
        if (strcmp(name, "config") == 0) {
            *ret_file = value;
            continue;
        }
        snprintf(origin, sizeof(origin), "--%s", name);
        enum gr_err err =
            config == NULL ? GR_OK : gr_config_set(config, name, value, origin, ret_why, why_size);
        if (err != GR_OK)
            return err;
    }
    return GR_OK;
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
    gr_assert(settings[setting].kind == GR_CONFIG_FLAG);
    return config->value[setting].number != 0;
}

struct gr_span gr_config_span(const struct gr_config *config, enum gr_setting setting)
{
    gr_assert(settings[setting].kind == GR_CONFIG_SPAN);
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
