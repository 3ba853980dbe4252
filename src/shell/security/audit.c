// The audit log of logins, failed logins, changes, and operations on all keys; see guard.h.
//
// An event is one line of FIELDS tab-separated fields in a file in the data directory.
//
//   audit-1  Changes, operations on data, logins and refusals each have their own file, so events from
//       unauthenticated connections displace only each other, and so do an application's flushes. A file
//       that reaches FILE_BYTES is rotated and replaces its predecessor.
//   audit-2  Per address and minute, each user's first login and the first REFUSALS refusals are
//       recorded. Further ones are counted, and the count is recorded as an event when the minute
//       ends.
//   audit-3  Bytes other than printable ASCII are escaped as \xNN, so a line cannot be forged.
//   audit-4  A failure to write an event blocks nothing; the event goes to the server log instead.
//
// Limits: eight files; REPEATS_MAX addresses and users are counted separately, and all others
// together.
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "base/hash.h"
#include "shell/inside.h"
#include "shell/os/file.h"
#include "shell/os/log.h"

enum {
    FILE_BYTES = 1 << 20,
    FIELD_BYTES_MAX = 16 << 10,
    FIELDS = 6,
    MINUTE_MS = 60000,
    REFUSALS = 10,
    REPEATS_MAX = 4096
};
enum book { CHANGES, DATA, LOGINS, REFUSED, BOOKS };

static const char *const file_name[BOOKS][2] = {{"audit-changes.old", "audit-changes"},
    {"audit-data.old", "audit-data"}, {"audit-logins.old", "audit-logins"},
    {"audit-refusals.old", "audit-refusals"}};
static const char *const field_name[FIELDS] = {"time", "node", "event", "user", "address", "what"};

// ---- writing ---------------------------------------------------------------------------------

// audit-3.
static void write_field(struct gr_writer *line, struct gr_bytes text, bool json)
{
    for (size_t i = 0; i < GR_MIN(text.size, FIELD_BYTES_MAX); i++) {
        char shown[8] = {(char)text.data[i]};
        bool odd = text.data[i] < ' ' || text.data[i] > '~' || text.data[i] == '\\';
        if (odd)
            snprintf(shown, sizeof shown, "\\x%02x", text.data[i]);
        if (json && (odd || shown[0] == '"'))
            gr_write_u8(line, '\\');
        gr_write_bytes(line, gr_bytes_text(shown));
    }
    if (text.size > FIELD_BYTES_MAX)
        gr_write_bytes(line, gr_bytes_text("..."));
}

static int open_end(const char *path)
{
    return open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NONBLOCK, 0600);
}

// Returns how large the file is.
static off_t append(const char *path, const struct gr_bytes field[FIELDS], bool json, bool sync)
{
    struct gr_writer line;
    gr_writer_init(&line, FILE_BYTES);
    for (int i = 0; i < FIELDS; i++) {
        char before[32];
        snprintf(before, sizeof before, "%s\"%s\": \"", i == 0 ? "{" : "\", ", field_name[i]);
        gr_write_bytes(&line, gr_bytes_text(json ? before : i > 0 ? "\t" : ""));
        write_field(&line, field[i], json);
    }
    gr_write_bytes(&line, gr_bytes_text(json ? "\"}\n" : "\n"));
    int file = open_end(path);
    off_t size = file < 0 ? 0 : lseek(file, 0, SEEK_END);
    ssize_t written = file < 0 ? -1 : write(file, line.data, line.size);
    if (written >= 0 && written < (ssize_t)line.size && ftruncate(file, size) == 0)
        errno = ENOSPC;
    if (written != (ssize_t)line.size || (sync && fdatasync(file) != 0)) // audit-4
        gr_log_private(GR_LOG_ERROR, "cannot write audit log %s: %s; unrecorded event: %.*s", path,
            strerror(errno), (int)line.size - 1, (const char *)line.data);
    if (file >= 0)
        close(file);
    gr_writer_deinit(&line);
    return size + written;
}

static void record(
    const struct gr_server *server, enum book book, const struct gr_audit_event *event)
{
    char when[40], path[2][GR_DATADIR_PATH_BYTES];
    int64_t ms = gr_talks_time(server).ms;
    struct tm date;
    size_t size =
        strftime(when, sizeof when, "%Y-%m-%dT%H:%M:%S", gmtime_r(&(time_t){ms / 1000}, &date));
    snprintf(when + size, sizeof when - size, ".%03dZ", (int)(ms % 1000));
    const struct gr_bytes field[FIELDS] = {gr_bytes_text(when),
        gr_bytes_text(server->roster.card.name), gr_bytes_text(event->event), event->user,
        gr_bytes_text(event->address), event->what};
    for (int i = 0; i < 2; i++)
        gr_datadir_file(server->datadir.path, file_name[book][i], path[i]);
    if (append(path[1], field, false, book <= DATA) >= FILE_BYTES &&
        rename(path[1], path[0]) != 0) // audit-1
        gr_log(GR_LOG_ERROR, "cannot rename %s: %s", path[1], strerror(errno));
    if (gr_config_number(server->config, GR_SETTING_AUDIT_LOG) != 0)
        (void)append(gr_config_text(server->config, GR_SETTING_AUDIT_LOG), field, true, false);
}

bool gr_audit_open(const struct gr_server *server, char *why)
{
    const char *path = gr_config_text(server->config, GR_SETTING_AUDIT_LOG);
    if (gr_config_number(server->config, GR_SETTING_AUDIT_LOG) == 0)
        return true;
    int file = open_end(path);
    if (file < 0)
        snprintf(
            why, GR_WHY_BYTES, "audit_log = %.300s is not writable: %s.", path, strerror(errno));
    else
        close(file);
    return file >= 0;
}

void gr_audit_change(void *host, const struct gr_audit_event *event)
{
    bool is_data = strcmp(event->event, "flush") == 0 || strcmp(event->event, "dump") == 0 ||
                   strcmp(event->event, "load") == 0;
    record(host, is_data ? DATA : CHANGES, event);
}

// ---- what comes again and again (audit-2) ----------------------------------------------------

struct repeat {
    struct gr_list_node link;
    struct gr_map_node by_mark;
    enum book book;
    const char *event;
    char user[GR_USER_NAME_BYTES_MAX + 1], address[GR_ADDRESS_TEXT_BYTES];
    uint64_t since_ms;
    int64_t over; // what is allowed
};

static void record_some(
    struct gr_server *server, enum book book, const struct gr_audit_event *event)
{
    struct gr_audit *audit = &server->audit;
    struct gr_bytes user = book == LOGINS ? event->user : gr_bytes_text("");
    uint64_t kind = gr_hash64(gr_bytes_text(event->event), 0),
             mark = gr_hash64(user, kind ^ gr_address_source(event->address));
    bool others =
        gr_map_first(&audit->by_mark, mark) == NULL && audit->repeats.count >= REPEATS_MAX;
    if (others && book == LOGINS) { // who has logged in is always named
        record(server, book, event);
        return;
    }
    struct gr_map_node *link = gr_map_first(&audit->by_mark, others ? kind : mark);
    struct repeat *repeat = link != NULL ? GR_CONTAINER(link, struct repeat, by_mark)
                                         : gr_hook_memory(NULL, sizeof *repeat);
    if (link == NULL) {
        *repeat = (struct repeat){.book = book,
            .event = event->event,
            .since_ms = uv_now(&server->loop),
            .over = book == LOGINS ? -1 : -REFUSALS};
        snprintf(
            repeat->user, sizeof repeat->user, "%.*s", (int)user.size, (const char *)user.data);
        snprintf(repeat->address, sizeof repeat->address, "%s", others ? "others" : event->address);
        gr_list_append(&audit->repeats, &repeat->link);
        gr_map_insert(&audit->by_mark, &repeat->by_mark, others ? kind : mark);
    }
    if (++repeat->over <= 0)
        record(server, book, event);
}

void gr_audit_look(struct gr_server *server)
{
    struct gr_audit *audit = &server->audit;
    struct repeat *repeat;
    while ((repeat = (struct repeat *)audit->repeats.first) != NULL &&
           (server->stopped || uv_now(&server->loop) - repeat->since_ms >= MINUTE_MS)) {
        char what[64];
        snprintf(what, sizeof what, "%lld more within a minute", (long long)repeat->over);
        if (repeat->over > 0)
            record(server, repeat->book,
                &(struct gr_audit_event){repeat->event, gr_bytes_text(repeat->user),
                    repeat->address, gr_bytes_text(what)});
        gr_list_remove(&audit->repeats, &repeat->link);
        gr_map_remove(&audit->by_mark, &repeat->by_mark);
        gr_hook_memory(repeat, 0);
    }
    if (audit->repeats.count == 0)
        gr_map_deinit(&audit->by_mark);
}

void gr_audit_login(struct gr_server *server, struct gr_bytes user, const char *address, bool good)
{
    const struct gr_user *known = gr_users_find(&server->clients.shared.users, user);
    const char *why = good            ? ""
                      : known == NULL ? "unknown user"
                      : !known->on    ? "the user is disabled"
                      : known->nopass ? "the user needs a password for non-loopback connections"
                                      : "wrong password";
    record_some(server, good ? LOGINS : REFUSED,
        &(struct gr_audit_event){
            good ? "login" : "login-failed", user, address, gr_bytes_text(why)});
    if (!good) // without the name: each would be a kind of line of its own
        gr_log(GR_LOG_WARN, "redis client %s: login failed: %s", address, why);
}

void gr_audit_refused(struct gr_server *server, const char *address, const char *why)
{
    record_some(server, REFUSED,
        &(struct gr_audit_event){"refused", gr_bytes_text(""), address, gr_bytes_text(why)});
}

// ---- reading ---------------------------------------------------------------------------------

// Lines of the same time stay in their order.
static int by_time(const void *a, const void *b)
{
    const char *left = *(const char *const *)a, *right = *(const char *const *)b;
    int order = strncmp(left, right, sizeof "2000-01-01T00:00:00.000");
    return order != 0 ? order : (left > right) - (left < right);
}

static bool read_all(const struct gr_server *server, struct gr_writer *all, char *why)
{
    for (int i = 0; i < 2 * BOOKS; i++) {
        char path[GR_DATADIR_PATH_BYTES];
        uint8_t *bytes = NULL;
        size_t size = 0;
        gr_datadir_file(server->datadir.path, file_name[i / 2][i % 2], path);
        enum gr_err err =
            gr_file_read_bytes(path, all->size_max / BOOKS / 2, &bytes, &size, why, GR_WHY_BYTES);
        if (err != GR_OK && err != GR_ERR_NOT_FOUND)
            return false;
        gr_write_bytes(all, gr_bytes(bytes, size));
        gr_hook_memory(bytes, 0);
    }
    return true;
}

static void reply_line(const struct gr_resp *resp, char *line)
{
    gr_resp_map(resp, FIELDS);
    for (int i = 0; i < FIELDS; i++)
        gr_resp_entry_text(resp, field_name[i], line != NULL ? strsep(&line, "\t") : "");
}

bool gr_audit_reply(
    const struct gr_server *server, int64_t count, const struct gr_resp *resp, char *why)
{
    struct gr_writer all;
    gr_writer_init(&all, (size_t)4 * BOOKS * FILE_BYTES);
    bool good = read_all(server, &all, why);
    char **line = gr_hook_memory(NULL, (all.size / FIELDS + 1) * sizeof *line);
    size_t lines = 0;
    for (size_t at = 0, from = 0; at < all.size; at++)
        if (all.data[at] == '\n' || all.data[at] == 0) { // a power cut may leave zeros
            all.data[at] = 0;
            if (at - from >= FIELDS)
                line[lines++] = (char *)all.data + from;
            from = at + 1;
        }
    qsort(line, lines, sizeof *line, by_time);
    size_t shown = GR_MIN(lines, (size_t)count);
    if (good)
        gr_resp_array(resp, shown);
    for (size_t i = lines - shown; good && i < lines; i++)
        reply_line(resp, line[i]);
    gr_hook_memory(line, 0);
    gr_writer_deinit(&all);
    return good;
}
