// Before a node starts: are its settings, its cluster file, its addresses and this machine's limits
// such that it can? Each check complains itself, and returns the exit code of the program.
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "shell/inside.h"
#include "shell/os/address.h"
#include "shell/os/log.h"
#include "shell/server.h"
#include "wire/peer/join.h"

enum {
    MORE_TABLES = 1 << 16, // that the store keeps open if the limit allows it
    FILES_RESERVED = 700, // the store's tables (512), logs, peers and what the process needs itself
    CLIENTS_MIN = 16,
};

int gr_prepare_complain(int code, const char *why)
{
    gr_log_fatal(why);
    return code;
}

// A token can be used only once, so an existing cluster file is checked first.
static bool has_token_and_invalid_file(const struct gr_config *config, char why[GR_WHY_BYTES])
{
    struct gr_cluster cluster;
    if (!gr_join_token_read(gr_config_text(config, GR_SETTING_JOIN), &(struct gr_join_token){0}))
        return false;
    enum gr_err err =
        gr_cluster_read(gr_config_text(config, GR_SETTING_CLUSTER), &cluster, why, GR_WHY_BYTES);
    if (err == GR_OK)
        gr_cluster_deinit(&cluster);
    return err == GR_ERR_INVALID;
}

int gr_prepare_settings(struct gr_config *config)
{
    static const enum gr_setting needed[] = {GR_SETTING_NAME, GR_SETTING_DATA};
    char why[GR_WHY_BYTES];
    if (config->strange[0] != '\0')
        gr_log(GR_LOG_WARN,
            "ignoring environment variables that are not settings (a container service named "
            "gramme defines such variables): %s",
            config->strange);
    for (size_t i = 0; i < GR_COUNT(needed); i++) {
        if (gr_config_text(config, needed[i])[0] != '\0')
            continue;
        const struct gr_param *info = gr_setting_info(needed[i]);
        snprintf(
            why, sizeof why, "the required setting %s is missing: %s.", info->name, info->help);
        return gr_prepare_complain(GR_SERVER_USAGE, why);
    }
    bool named = !gr_config_is(config, GR_SETTING_CLUSTER, "");
    gr_config_find_cluster(config);
    if (has_token_and_invalid_file(config, why))
        return gr_prepare_complain(GR_SERVER_USAGE, why);
    if (!gr_join_by_token(config, why))
        return gr_prepare_complain(GR_SERVER_FAILED, why);
    if (!named && access(gr_config_text(config, GR_SETTING_CLUSTER), F_OK) != 0)
        return gr_prepare_complain(GR_SERVER_USAGE,
            "The setting cluster is missing, and the data directory has no cluster file. "
            "Create a cluster with `gramme tls init`, or join one with --join and a token from "
            "`gramme token create`.");
    return GR_SERVER_OK;
}

int gr_prepare_cluster(struct gr_server *server)
{
    char why[GR_WHY_BYTES];
    const char *path = gr_config_text(server->config, GR_SETTING_CLUSTER);
    enum gr_err err = gr_cluster_read(path, &server->cluster, why, sizeof(why));
    if (err != GR_OK)
        return gr_prepare_complain(err == GR_ERR_INVALID ? GR_SERVER_USAGE : GR_SERVER_FAILED, why);
    if (!gr_cluster_protect(path, why, sizeof why))
        return gr_prepare_complain(GR_SERVER_USAGE, why);
    gr_secrets_open(server);
    return GR_SERVER_OK;
}

// The addresses of a listener: the setting, or where the others are told that this member is.
int gr_prepare_address(const struct gr_server *server, enum gr_setting setting,
    const char *member_address, struct gr_addresses *ret)
{
    const struct gr_config *config = server->config;
    const char *name = gr_setting_info(setting)->name;
    const char *text = gr_config_text(config, setting);
    char why[GR_WHY_BYTES];
    if (strcmp(gr_config_origin(config, setting), "default") == 0)
        text = member_address;
    struct gr_address address;
    gr_assert(gr_address_parse(text, &address));
    const char *failed = gr_address_find(&address, ret);
    if (failed != NULL) {
        snprintf(
            why, sizeof(why), "%s = %.200s: cannot resolve the host name: %s.", name, text, failed);
        return gr_prepare_complain(GR_SERVER_FAILED, why);
    }
    return GR_SERVER_OK;
}

// It is found, and other machines may have it.
static bool is_far(const char *text)
{
    struct gr_address address;
    struct gr_addresses found;
    return gr_address_parse(text, &address) && gr_address_find(&address, &found) == NULL &&
           !gr_addresses_are_loopback(&found);
}

// Somebody to whom this node talks is on another machine. False: none, or none that can be found.
static bool is_anybody_far(const struct gr_server *server, char ret_text[GR_CONFIG_TEXT_MAX])
{
    const struct gr_cluster *cluster = &server->cluster;
    for (uint32_t i = 0, count = 1; i < count; i++) {
        count = gr_roster_join(server->config, i, ret_text);
        if (count > 0 && is_far(ret_text))
            return true;
    }
    for (uint16_t i = 0; i < cluster->member_count; i++) {
        snprintf(ret_text, GR_CONFIG_TEXT_MAX, "%s", cluster->member[i].peer);
        if (strcmp(cluster->member[i].name, server->roster.card.name) != 0 && is_far(ret_text))
            return true;
    }
    return false;
}

// Only where it is to listen at what the others are told: who sets the two apart has a reason.
// Redis clients may all be on this machine, unless their address is a name, which is for others.
enum gr_err gr_prepare_reach(const struct gr_server *server, char *ret_why, size_t why_size)
{
    const struct gr_card *card = &server->roster.card;
    const struct {
        enum gr_setting setting;
        const char *text;
    } told[] = {{GR_SETTING_PEER, card->peer}, {GR_SETTING_RESP, card->resp}};
    for (size_t i = 0; i < GR_COUNT(told); i++) {
        struct gr_address address;
        struct gr_addresses found;
        char other[GR_CONFIG_TEXT_MAX], here[GR_ADDRESS_TEXT_BYTES];
        bool is_set = strcmp(gr_config_origin(server->config, told[i].setting), "default") != 0;
        if (is_set || !gr_address_parse(told[i].text, &address) ||
            (told[i].setting == GR_SETTING_RESP && !gr_address_is_name(&address)) ||
            gr_address_find(&address, &found) != NULL || !gr_addresses_are_loopback(&found) ||
            !is_anybody_far(server, other))
            continue;
        gr_address_format((const struct sockaddr *)&found.at[0], here);
        const char *name = gr_setting_info(told[i].setting)->name;
        if (gr_address_is_name(&address))
            snprintf(ret_why, why_size,
                "%.70s resolves to %s on this host (see /etc/hosts), so other nodes such as %.70s "
                "cannot reach this node. Set %s = 0.0.0.0:%u to listen on all addresses.",
                told[i].text, here, other, name, address.port);
        else
            snprintf(ret_why, why_size,
                "Other nodes such as %.70s cannot reach this node at %s. Set %s to an address of "
                "this host that they can reach.",
                other, here, name);
        return GR_ERR_INVALID;
    }
    return GR_OK;
}

// A token is not presented if the data directory is in use. A node that knows no other member has
// never joined, so it would keep serving a cluster of its own.
int gr_prepare_join(const struct gr_server *server)
{
    char why[GR_WHY_BYTES];
    const struct gr_roster *roster = &server->roster;
    if (strcmp(gr_config_origin(server->config, GR_SETTING_JOIN), GR_ORIGIN_TOKEN) != 0 ||
        roster->layout.version == 0 || roster->ring.member_count > 1)
        return GR_SERVER_OK;
    snprintf(why, sizeof why,
        "Cannot use the join token: %.200s belongs to a single-node cluster. To join, empty that "
        "directory, which deletes its keys. To keep this cluster, remove the setting join.",
        server->datadir.path);
    return gr_prepare_complain(GR_SERVER_USAGE, why);
}

// Raises the limit of open files as far as needed; serves fewer clients where that is not allowed.
int gr_prepare_files(struct gr_server *server)
{
    struct rlimit limit;
    char why[GR_WHY_BYTES];
    uint32_t wanted = (uint32_t)gr_config_number(server->config, GR_SETTING_MAXCLIENTS);
    server->clients.max = wanted;
    server->clients.held_max = (size_t)gr_config_number(server->config, GR_SETTING_CLIENT_MEMORY);
    server->clients.overrun_min = gr_machine_budget((uint64_t)256 << 20, gr_machine_memory(""));
    server->space.table_files = GR_STORE_TABLE_FILES;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return GR_SERVER_OK;
    rlim_t reserved =
        FILES_RESERVED + (rlim_t)2 * server->roster.ring.member_count +
        GR_IO_THREAD_FILES * (rlim_t)gr_config_number(server->config, GR_SETTING_IO_THREADS);
    rlim_t need = wanted + reserved;
    if (limit.rlim_cur < need + wanted + MORE_TABLES) { // client-8
        limit.rlim_cur = GR_MIN(need + wanted + MORE_TABLES, limit.rlim_max);
        if (setrlimit(RLIMIT_NOFILE, &limit) != 0)
            (void)getrlimit(RLIMIT_NOFILE, &limit);
    }
    if (limit.rlim_cur >= need) {
        rlim_t spare = limit.rlim_cur - need; // the store gets at least a quarter
        server->clients.ended_max = (uint32_t)GR_MIN(spare - spare / 4, wanted);
        server->space.table_files +=
            (uint32_t)GR_MIN(spare - server->clients.ended_max, MORE_TABLES);
        return GR_SERVER_OK;
    }
    if (limit.rlim_cur < reserved + CLIENTS_MIN) {
        snprintf(why, sizeof(why),
            "The open file limit is %llu, but %llu files are needed. Raise the limit (ulimit "
            "-n %llu) and restart the node.",
            (unsigned long long)limit.rlim_cur, (unsigned long long)need, (unsigned long long)need);
        return gr_prepare_complain(GR_SERVER_FAILED, why);
    }
    server->clients.max = (uint32_t)(limit.rlim_cur - reserved);
    gr_log(GR_LOG_WARN,
        "the open file limit is %llu, so maxclients is reduced to %u from %u; raise the "
        "limit (ulimit -n %llu)",
        (unsigned long long)limit.rlim_cur, server->clients.max, wanted, (unsigned long long)need);
    return GR_SERVER_OK;
}

int gr_prepare_io_threads(struct gr_server *server)
{
    uint32_t count = (uint32_t)gr_config_number(server->config, GR_SETTING_IO_THREADS);
    const char *reason = gr_io_threads_start(&server->clients.io, &server->loop, count);
    if (reason == NULL)
        return GR_SERVER_OK;
    char why[GR_WHY_BYTES];
    snprintf(why, sizeof(why),
        "Cannot start the I/O threads: %s. Lower io_threads, or raise the limits of the process.",
        reason);
    return gr_prepare_complain(GR_SERVER_FAILED, why);
}
