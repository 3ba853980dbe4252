// The Unix socket through which `gramme import --finish` ends a live import of the same user on the same
// host. A connection is the request. The reply is the exit code as one digit, a NUL-terminated
// message, and lines of notes.
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "api/text.h"
#include "base/hash.h"
#include "bin/import/import.h"

// Without an address, the prefix of all names for that cluster.
static void make_name(char name[64], const char *cluster, const char *address)
{
    int size = snprintf(name, 64, "finish-%.16s-", cluster);
    if (address != NULL)
        snprintf(name + size, 64 - (size_t)size, "%016" PRIx64, gr_hash64(GR_WORD(address), 0));
}

// The directory's own path may be too long for a socket.
static struct sockaddr_un address_of(int directory, const char *name)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    snprintf(address.sun_path, sizeof address.sun_path, "/proc/self/fd/%d/%.64s", directory, name);
    return address;
}

// A running import holds a lock on this file, so it can be found without a connection.
static int open_lock(int directory, const char *name, int flags)
{
    char path[80];
    snprintf(path, sizeof path, "lock-%.64s", name);
    return openat(directory, path, flags | O_RDWR | O_CLOEXEC, 0600);
}

static bool is_running(int directory, const char *name)
{
    int lock = open_lock(directory, name, 0);
    bool is_locked = lock >= 0 && lockf(lock, F_TEST, 0) != 0;
    if (lock >= 0)
        (void)close(lock);
    return is_locked;
}

int gr_finish_listen(struct gr_finish *finish, const char *cluster, const char *address)
{
    const char *path = gr_checkpoint_directory();
    *finish = (struct gr_finish){open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC), -1, -1, -1, ""};
    make_name(finish->name, cluster, address);
    finish->lock = finish->directory < 0 ? -1 : open_lock(finish->directory, finish->name, O_CREAT);
    if (finish->lock >= 0 && lockf(finish->lock, F_TLOCK, 0) != 0)
        return gr_report(
            GR_EXIT_ERROR, "another import of %s into this cluster is running", address);
    struct sockaddr_un place = address_of(finish->directory, finish->name);
    if (finish->lock >= 0) {
        (void)unlinkat(finish->directory, finish->name, 0);
        finish->listener = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    }
    if (finish->listener < 0 ||
        bind(finish->listener, (struct sockaddr *)&place, sizeof place) != 0 ||
        listen(finish->listener, 1) != 0)
        return gr_report(GR_EXIT_ERROR,
            "cannot create a socket in %s: %s; XDG_STATE_HOME selects another place", path,
            strerror(errno));
    return GR_EXIT_OK;
}

bool gr_finish_is_asked(struct gr_finish *finish)
{
    char none;
    finish->client = accept(finish->listener, NULL, NULL);
    if (finish->client >= 0 &&
        recv(finish->client, &none, 1, MSG_DONTWAIT) == 0) { // it has given up
        (void)close(finish->client);
        finish->client = -1;
    }
    return finish->client >= 0;
}

void gr_finish_close(struct gr_finish *finish, int code, const char *text, struct gr_bytes notes)
{
    char reply[256];
    int size = snprintf(reply, sizeof reply, "%d%s", code, text);
    if (finish->client >= 0 && send(finish->client, reply, (size_t)size + 1, MSG_NOSIGNAL) > 0 &&
        notes.size > 0)
        (void)send(finish->client, notes.data, notes.size, MSG_NOSIGNAL);
    if (finish->listener >= 0)
        (void)unlinkat(finish->directory, finish->name, 0);
    const int all[] = {finish->lock, finish->listener, finish->directory, finish->client};
    for (size_t i = 0; i < GR_COUNT(all); i++)
        if (all[i] >= 0)
            (void)close(all[i]);
}

static int ask(int directory, const char *name)
{
    char reply[256 + GR_FINISH_NOTES_BYTES_MAX] = "";
    struct sockaddr_un place = address_of(directory, name);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd >= 0 && connect(fd, (struct sockaddr *)&place, sizeof place) == 0)
        (void)recv(fd, reply, sizeof reply - 2, MSG_WAITALL);
    if (fd >= 0)
        (void)close(fd);
    if (reply[0] == 0)
        return gr_report(
            GR_EXIT_ERROR, "the import has ended before the cut-over; its output has the reason");
    for (struct gr_bytes notes = GR_WORD(reply + strlen(reply) + 1); notes.size > 0;) {
        struct gr_bytes note = gr_text_cut(&notes, '\n');
        gr_report(0, "%.*s", (int)note.size, (const char *)note.data);
    }
    if (reply[0] != '0')
        return gr_report(reply[0] - '0', "%s", reply + 1);
    puts(reply + 1);
    return GR_EXIT_OK;
}

int gr_finish_ask(const char *cluster, const char *address)
{
    char wanted[64], found[64] = "";
    int count = 0;
    DIR *directory = opendir(gr_checkpoint_directory());
    make_name(wanted, cluster, address);
    for (struct dirent *at; directory != NULL && (at = readdir(directory)) != NULL;) {
        if (strncmp(at->d_name, wanted, strlen(wanted)) == 0 &&
            is_running(dirfd(directory), at->d_name)) {
            snprintf(found, sizeof found, "%.63s", at->d_name);
            count++;
        }
    }
    int code =
        count == 1 ? ask(dirfd(directory), found)
        : count > 1
            ? gr_report(GR_EXIT_USAGE,
                  "%d imports into this cluster are running; name the URL of one", count)
            : gr_report(GR_EXIT_ERROR,
                  "this user runs no `gramme import --follow` into this cluster on this host");
    if (directory != NULL)
        (void)closedir(directory);
    return code;
}
