// Loads and writes the credentials of the `gramme` command; see credentials.h.
//
//   credentials-1  A password is never a command-line option, because other users can see those. A
//       credentials file that other users can read or write is rejected.
//   credentials-2  The password in the file belongs to the user in the file. It is never sent for
//       another user.
#include "bin/credentials.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>

#include "api/text.h"
#include "bin/ask.h"
#include "bin/fallback.h"
#include "shell/config/config.h"
#include "shell/os/file.h"
#include "shell/os/lines.h"

enum key { AT, USER, PASSWORD, TLS_CA, KEYS };
enum { FILE_BYTES_MAX = 16 << 10 };

static const char *const key_name[KEYS] = {"at", "user", "password", "tls_ca"};

static const char *variable(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && value[0] != 0 ? value : NULL;
}

static const char *first_of(const char *a, const char *b, const char *c)
{
    return a != NULL ? a : b != NULL ? b : c;
}

bool gr_credentials_path(char ret[PATH_MAX])
{
    const char *named = getenv("GRAMME_CREDENTIALS"), *folder = variable("XDG_CONFIG_HOME"),
               *home = variable("HOME");
    ret[0] = 0;
    if (named != NULL)
        snprintf(ret, PATH_MAX, "%s", named);
    else if (folder != NULL)
        snprintf(ret, PATH_MAX, "%s/gramme/credentials", folder);
    else if (home != NULL)
        snprintf(ret, PATH_MAX, "%s/.config/gramme/credentials", home);
    return ret[0] != 0;
}

static int read_file(const char *path, const char *ret[KEYS])
{
    static struct gr_lines lines; // the values live as long as the program
    char why[GR_WHY_BYTES];
    struct stat about;
    if (stat(path, &about) == 0 && S_ISREG(about.st_mode) &&
        (about.st_mode & 077) != 0) // credentials-1
        return gr_complain(
            GR_EXIT_USAGE, "%s is accessible to other users; restrict it with chmod 600", path);
    if (gr_lines_open(&lines, path, FILE_BYTES_MAX, why, sizeof why) != GR_OK)
        return gr_complain(GR_EXIT_USAGE, "%s", why);
    enum gr_err err;
    while ((err = gr_lines_next(&lines, why, sizeof why)) == GR_OK) {
        int key = 0;
        while (key < KEYS && strcmp(key_name[key], lines.key) != 0)
            key++;
        if (key == KEYS || ret[key] != NULL)
            return gr_complain(GR_EXIT_USAGE,
                "%s: %.20s: unknown or repeated key; valid keys are at, user, password and tls_ca",
                lines.origin, lines.key);
        ret[key] = lines.value[0] != 0 ? lines.value : NULL;
    }
    return err == GR_ERR_NOT_FOUND ? GR_EXIT_OK : gr_complain(GR_EXIT_USAGE, "%s", why);
}

int gr_credentials_load(struct gr_options *options)
{
    static char usual[PATH_MAX];
    const char *filed[KEYS] = {NULL};
    struct stat about;
    if (options->credentials == NULL && gr_credentials_path(usual) &&
        (variable("GRAMME_CREDENTIALS") != NULL || stat(usual, &about) == 0))
        options->credentials = usual;
    if (options->credentials != NULL && options->credentials[0] == 0)
        options->credentials = NULL;
    int code = options->credentials != NULL ? read_file(options->credentials, filed) : GR_EXIT_OK;
    if (code != GR_EXIT_OK)
        return code;
    if (options->at == NULL)
        options->at = filed[AT] != NULL ? gr_fallback_allow(filed[AT]) : "127.0.0.1:7379";
    options->user = first_of(options->user, variable("GRAMME_USER"), filed[USER]);
    bool same = options->user == NULL ||
                strcmp(options->user, first_of(filed[USER], "default", NULL)) == 0; // credentials-2
    options->password = first_of(variable("GRAMME_PASSWORD"), same ? filed[PASSWORD] : NULL, NULL);
    options->tls_ca = first_of(options->tls_ca, variable("GRAMME_TLS_CA"), filed[TLS_CA]);
    struct gramme *client = gramme_open(options->at, 0);
    if (options->tls_ca != NULL && gramme_use_tls(client, options->tls_ca) != GRAMME_OK)
        code = gr_complain(GR_EXIT_USAGE, "%s%s%s",
            options->tls_ca == filed[TLS_CA] ? options->credentials : "",
            options->tls_ca == filed[TLS_CA] ? ": " : "", gramme_error(client));
    gramme_close(client);
    return code;
}

bool gr_credentials_write(const char *path, const struct gr_options *options, char *why)
{
    const char *const value[KEYS] = {
        options->at, options->user, options->password, options->tls_ca};
    for (int key = 0; key < KEYS; key++) {
        if (value[key] == NULL || strpbrk(value[key], "\r\n") == NULL)
            continue;
        snprintf(why, GR_WHY_BYTES, "Cannot write %.300s: the value of %s contains a line break.",
            path, key_name[key]);
        return false;
    }
    struct gr_writer text;
    gr_writer_init(&text, FILE_BYTES_MAX);
    gr_text_add(&text, "# Credentials for the `gramme` command. Keep this file secret.\n");
    for (int key = 0; key < KEYS; key++) {
        if (value[key] == NULL)
            continue;
        gr_text_print(&text, "%s = ", key_name[key]);
        gr_lines_write_value(&text, value[key]);
        gr_text_add(&text, "\n");
    }
    gr_assert(!text.bad);
    char folder[PATH_MAX];
    for (const char *slash = path; (slash = strchr(slash + 1, '/')) != NULL;) {
        snprintf(folder, sizeof folder, "%.*s", (int)(slash - path), path);
        (void)mkdir(folder, 0700); // writing tells what is wrong
    }
    enum gr_err err = gr_file_write_bytes(path, gr_writer_bytes(&text), 0600, why, GR_WHY_BYTES);
    gr_writer_deinit(&text);
    return err == GR_OK;
}

void gr_credentials_invent(char ret_password[GR_PASSWORD_BYTES])
{
    uint8_t bytes[GR_PASSWORD_BYTES / 2];
    gr_assert(getrandom(bytes, sizeof bytes, 0) == (ssize_t)sizeof bytes);
    gr_text_format_hex(bytes, sizeof bytes, ret_password);
}
