// `gramme cluster init` and `gramme tls init`: prepare a node's data directory without a server.
//
//   init-1  When root runs them, the data directory is read and written as its owner. The server's
//       account can therefore read the new files, and cannot redirect a write of root with a link.
#include <stdio.h>
#include <stdlib.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/ask.h"
#include "bin/credentials.h"
#include "shell/config/config.h"
#include "shell/config/datadir.h"
#include "shell/security/setup.h"

enum { PARTITIONS = 1024 };

static struct gr_config config;

// init-1. Switches to the owner of the data directory, or back.
static void act_as_owner(bool owner)
{
    struct stat about = {.st_gid = getegid()};
    if (geteuid() != 0 || (owner && stat(gr_config_text(&config, GR_SETTING_DATA), &about) != 0))
        return;
    (void)setfsgid(about.st_gid);
    (void)setfsuid(about.st_uid);
}

static const char *setting(enum gr_setting which, const char *otherwise)
{
    return gr_config_is(&config, which, "") ? otherwise : gr_config_text(&config, which);
}

static bool copy_address(
    enum gr_setting announced, enum gr_setting heard, char ret[GR_NAME_BYTES_MAX + 1], char *why)
{
    const char *text = setting(announced, gr_config_text(&config, heard));
    snprintf(ret, GR_NAME_BYTES_MAX + 1, "%s", text);
    return gr_config_check_address(announced, text, why, GR_WHY_BYTES) == GR_OK;
}

// Reads the cluster file, or creates one with this node as the only member. Returns an exit code.
static int find_cluster(struct gr_cluster *ret)
{
    char why[GR_WHY_BYTES];
    const char *path = gr_config_text(&config, GR_SETTING_CLUSTER);
    char machine[GR_NAME_BYTES_MAX + 1] = "", identity[GR_DATADIR_PATH_BYTES];
    enum gr_err err = gr_cluster_read(path, ret, why, GR_WHY_BYTES);
    gr_datadir_file(gr_config_text(&config, GR_SETTING_DATA), "IDENTITY", identity);
    if (err == GR_OK)
        return GR_EXIT_OK;
    if (err != GR_ERR_NOT_FOUND || access(identity, F_OK) == 0)
        return gr_complain(err == GR_ERR_INVALID ? GR_EXIT_USAGE : GR_EXIT_ERROR, "%s", why);
    struct gr_card card = {.weight = (uint32_t)gr_config_number(&config, GR_SETTING_WEIGHT)};
    (void)gethostname(machine, sizeof machine - 1);
    snprintf(card.name, sizeof card.name, "%s", setting(GR_SETTING_NAME, ""));
    snprintf(card.host, sizeof card.host, "%s", setting(GR_SETTING_HOST, machine));
    snprintf(card.rack, sizeof card.rack, "%s", setting(GR_SETTING_RACK, ""));
    snprintf(card.site, sizeof card.site, "%s", setting(GR_SETTING_SITE, ""));
    if (!copy_address(GR_SETTING_ANNOUNCE_PEER, GR_SETTING_PEER, card.peer, why) ||
        !copy_address(GR_SETTING_ANNOUNCE_RESP, GR_SETTING_RESP, card.resp, why))
        return gr_complain(GR_EXIT_ERROR, "%s", why);
    gr_cluster_make(ret, PARTITIONS, &card, 1);
    if (gr_cluster_write(path, ret, why, GR_WHY_BYTES) != GR_OK)
        return gr_complain(GR_EXIT_ERROR, "%s", why);
    printf("Created a single-node cluster with member %s: %s\n"
           "  It keeps ONE copy of each key until you add nodes. See `gramme help cluster join`.\n",
        card.name, path);
    return GR_EXIT_OK;
}

// The setting that leads to the certificates with which a client can verify this node.
static enum gr_setting trusted_by_clients(void)
{
    if (!gr_config_is(&config, GR_SETTING_TLS_CLIENT_PORT_CERT, ""))
        return GR_SETTING_TLS_CLIENT_PORT_CERT;
    return gr_config_is(&config, GR_SETTING_TLS_CERT, "") ? GR_SETTING_DATA : GR_SETTING_TLS_CA;
}

// A file that is there is somebody's key to something, and stays.
static bool leave_credentials(const struct gr_cluster *cluster, const char *password, char *why)
{
    char usual[PATH_MAX], path[PATH_MAX + 16], found[PATH_MAX], ca[PATH_MAX + 16];
    enum gr_setting trusted = trusted_by_clients();
    bool of_files = trusted != GR_SETTING_DATA;
    const char *near = gr_config_text(&config, trusted);
    if (!gr_credentials_path(usual)) {
        snprintf(why, GR_WHY_BYTES,
            "Cannot determine where to save the password: set HOME, GRAMME_CREDENTIALS or GRAMME_PASSWORD.");
        return password == NULL;
    }
    if (realpath(near, found) == NULL) {
        snprintf(why, GR_WHY_BYTES, "%s = %.300s: the file cannot be found.",
            gr_setting_info(trusted)->name, near);
        return false;
    }
    // A renewal may replace the target of a symbolic link, so an absolute path stays as it is.
    snprintf(ca, sizeof ca, "%s%s", of_files && near[0] == '/' ? near : found,
        of_files ? "" : "/" GR_FILE_CA);
    snprintf(path, sizeof path, "%s", usual);
    for (int i = 2; access(path, F_OK) == 0; i++)
        snprintf(path, sizeof path, "%s-%d", usual, i);
    int line = gr_cluster_find(cluster, gr_config_text(&config, GR_SETTING_NAME));
    const char *at = setting(GR_SETTING_ANNOUNCE_RESP,
        line >= 0 ? cluster->member[line].resp : gr_config_text(&config, GR_SETTING_RESP));
    if (!gr_credentials_write(path,
            &(struct gr_options){
                .at = at, .user = GR_FIRST_USER, .password = password, .tls_ca = ca},
            why))
        return false;
    printf("Wrote the credentials file%s: %s\n", password != NULL ? ", including the password" : "",
        path);
    if (strcmp(path, usual) != 0)
        printf("  %s already exists. Select the new file with --credentials.\n", usual);
    return true;
}

static bool set_up(struct gr_setup *setup, char *why)
{
    char invented[GR_PASSWORD_BYTES];
    const char *data = gr_config_text(&config, GR_SETTING_DATA), *given = getenv("GRAMME_PASSWORD");
    bool is_given = given != NULL && given[0] != 0, lenient = gr_config_is_lenient(&config);
    bool ca = !setup->has_ca && gr_config_is(&config, GR_SETTING_TLS_CERT, ""),
         admin = !setup->has_password || is_given;
    if (!ca && !admin) {
        printf("TLS and a user with a password are already set up; nothing was changed.\n");
        return true;
    }
    gr_credentials_invent(invented);
    act_as_owner(false);
    if (!setup->has_password && !leave_credentials(setup->cluster, is_given ? NULL : invented, why))
        return false;
    act_as_owner(true);
    if (ca)
        gr_setup_ca(setup);
    if (admin)
        gr_setup_admin(setup, is_given ? given : invented);
    if (!setup->has_password && !lenient)
        gr_setup_shut(setup);
    if (!gr_setup_write(setup, data, why))
        return false;
    if (ca)
        printf("Created the cluster CA, which clients must trust: %s/%s\n"
               "  It issues each node's certificate when the node starts.\n",
            data, GR_FILE_CA);
    if (admin)
        printf("Created the user %s with all permissions%s.\n", GR_FIRST_USER,
            is_given ? " and the password from GRAMME_PASSWORD" : "");
    if (!setup->has_password)
        printf(lenient ? "Clients can connect without a password until you run: "
                         "gramme acl setuser default off\n"
                       : "Clients without a password are refused.\n");
    printf(
        "\nStart this node or send it SIGHUP. Then, for each new node, run: gramme token create\n");
    return true;
}

// Loads the settings and creates the data directory. Returns an exit code.
static int prepare(const char *command, int argc, char **argv)
{
    char why[GR_WHY_BYTES];
    int code = gr_verb_settings(&config, argc, argv);
    if (code != GR_EXIT_OK)
        return code;
    if (gr_config_is(&config, GR_SETTING_NAME, "") || gr_config_is(&config, GR_SETTING_DATA, ""))
        return gr_complain(GR_EXIT_USAGE,
            "%s needs this node's settings: pass --config FILE, or at least --name and --data",
            command);
    gr_config_find_cluster(&config);
    act_as_owner(true);
    return gr_datadir_prepare(gr_config_text(&config, GR_SETTING_DATA), why, sizeof why) == GR_OK
               ? GR_EXIT_OK
               : gr_complain(GR_EXIT_ERROR, "%s", why);
}

int gr_verb_cluster_init(const struct gr_options *options, int argc, char **argv)
{
    (void)options;
    struct gr_cluster cluster = {0};
    int code = prepare("cluster init", argc, argv);
    if (code != GR_EXIT_OK)
        return code;
    const char *path = gr_config_text(&config, GR_SETTING_CLUSTER);
    bool existed = access(path, F_OK) == 0;
    code = find_cluster(&cluster);
    if (code == GR_EXIT_OK && existed) {
        printf("The cluster file %s exists; nothing was changed.\n", path);
        // The image's entry point reads these lines.
        for (uint16_t i = 0; i < cluster.member_count; i++)
            printf("  member %s %s\n", cluster.member[i].name, cluster.member[i].peer);
    }
    gr_cluster_deinit(&cluster);
    return code;
}

int gr_verb_tls_init(const struct gr_options *options, int argc, char **argv)
{
    (void)options;
    char why[GR_WHY_BYTES];
    struct gr_cluster cluster = {0};
    struct gr_setup setup = {0};
    int code = prepare("tls init", argc, argv);
    if (code != GR_EXIT_OK)
        return code;
    const char *data = gr_config_text(&config, GR_SETTING_DATA);
    code = find_cluster(&cluster);
    if (code == GR_EXIT_OK && !(gr_setup_open(&setup, data, &cluster, why) && set_up(&setup, why)))
        code = gr_complain(GR_EXIT_ERROR, "%s", why);
    gr_setup_close(&setup);
    gr_cluster_deinit(&cluster);
    return code;
}
