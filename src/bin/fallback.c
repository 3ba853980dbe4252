// Finds another member when the node of the credentials file does not answer; see fallback.h.
//
//   fallback-1  A command tries other members only if its address came from the credentials file.
//   fallback-2  The member is chosen before the first request, so no request is sent twice.
//   fallback-3  The addresses are those that a member has listed after a login. They are kept in the
//       state directory, in one file for each address and user. Its first line is the cluster's ID.
//   fallback-4  A node of another cluster is never chosen, although it may have taken over a member's address.
//   fallback-5  The search should not add to the security logs. A failed login ends the command. A user
//       that may not run INFO gets an empty file, and is not tried again for DENIED_S.
#include "bin/fallback.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "api/text.h"
#include "base/hash.h"
#include "bin/ask.h"
#include "bin/backup/files.h"
#include "shell/config/config.h"
#include "shell/os/file.h"

enum { LIST_BYTES = (GR_MEMBERS_MAX + 1) * (GR_NAME_BYTES_MAX + 1) + 1, DENIED_S = 86400 };

static char chosen[GR_CONFIG_TEXT_MAX];
static bool is_pending;

const char *gr_fallback_allow(const char *address)
{
    bool has_state = getenv("XDG_STATE_HOME") != NULL || getenv("HOME") != NULL;
    is_pending = has_state && strlen(address) < sizeof chosen;
    snprintf(chosen, sizeof chosen, "%s", address);
    return is_pending ? chosen : address;
}

// Returns the client's error word, or "". *ret_list is empty unless the node has listed its members.
static const char *list_members(
    const struct gr_options *options, const char *address, bool is_first, char *ret_list)
{
    static char word[32];
    struct gramme *client = gr_ask_open_at(options, address);
    const struct gramme_reply *reply = NULL;
    enum gramme_outcome outcome = gr_ask(client, &reply, "INFO", "replication", "members", NULL);
    snprintf(word, sizeof word, "%s", outcome == GRAMME_OK ? "" : gramme_error_word(client));
    if (is_first && strcmp(word, "WRONGPASS") == 0) // fallback-5
        exit(gr_ask_failed(options, client, outcome));
    struct gr_bytes info = outcome == GRAMME_OK ? gr_ask_bytes(reply->text) : gr_bytes(NULL, 0);
    struct gr_bytes id = gr_info_field(info, "gramme_cluster_id");
    ret_list[0] = '\0';
    if (id.size > 0 && id.size <= GR_NAME_BYTES_MAX) {
        int size = snprintf(ret_list, LIST_BYTES, "%.*s\n", (int)id.size, (const char *)id.data);
        struct gr_status_member member;
        for (int i = 0; i < GR_MEMBERS_MAX && gr_info_member(info, i, &member); i++)
            if (!member.has_left && member.address[0] != '\0')
                size +=
                    snprintf(ret_list + size, LIST_BYTES - (size_t)size, "%s\n", member.address);
    }
    gramme_close(client);
    return word;
}

static void try_others(const struct gr_options *options, struct gr_bytes known, char *ret_list)
{
    struct gr_bytes id = gr_text_cut(&known, '\n');
    while (known.size > 0) {
        struct gr_bytes line = gr_text_cut(&known, '\n');
        char address[GR_NAME_BYTES_MAX + 1];
        snprintf(address, sizeof address, "%.*s", (int)line.size, (const char *)line.data);
        if (strcmp(address, chosen) == 0)
            continue;
        (void)list_members(options, address, false, ret_list);
        struct gr_bytes listed = gr_bytes_text(ret_list);
        if (listed.size > 0 && gr_bytes_equal(gr_text_cut(&listed, '\n'), id)) { // fallback-4
            gr_complain(GR_EXIT_OK, "%s does not answer; using %s", chosen, address);
            snprintf(chosen, sizeof chosen, "%s", address);
            return;
        }
        ret_list[0] = '\0';
    }
}

// fallback-5.
static bool was_denied(const char *path)
{
    struct stat about;
    return stat(path, &about) == 0 && about.st_size == 0 && time(NULL) - about.st_mtime < DENIED_S;
}

void gr_fallback_choose(const struct gr_options *options)
{
    static char list[LIST_BYTES];
    if (!is_pending || options->at != chosen) // fallback-1
        return;
    is_pending = false; // fallback-2
    char path[PATH_MAX], why[PATH_MAX + GR_WHY_BYTES];
    uint64_t user = gr_hash64(gr_bytes_text(options->user != NULL ? options->user : ""), 0);
    snprintf(path, sizeof path, "%s/members-%016" PRIx64, gr_checkpoint_directory(),
        gr_hash64(gr_bytes_text(chosen), user));
    if (was_denied(path))
        return;
    uint8_t *bytes = NULL;
    size_t size = 0;
    bool is_known = gr_file_read_bytes(path, LIST_BYTES, &bytes, &size, why, sizeof why) == GR_OK;
    struct gr_bytes known = gr_bytes(bytes, is_known ? size : 0);
    const char *error = list_members(options, chosen, true, list);
    bool is_denied = strcmp(error, "NOPERM") == 0;
    if (known.size > 0 && (strcmp(error, "UNREACHABLE") == 0 || strcmp(error, "LOST") == 0))
        try_others(options, known, list);
    if ((is_denied || (list[0] != '\0' && !gr_bytes_equal(known, gr_bytes_text(list)))) &&
        gr_file_write(path, list, 0600, why, sizeof why) != GR_OK) // fallback-3
        list[0] = '\0'; // The command itself does not need the file.
    gr_hook_memory(bytes, 0);
}
