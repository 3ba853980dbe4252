// Detects truncated write-ahead logs; see wal.h.
//
// A log consists of blocks, and a block consists of record fragments (RocksDB's db/log_format.h):
//
//      checksum (4) | size (2) | kind (1) | log number (4), kinds 5 to 8 only | bytes
//
// A log record is a batch: the sequence number of its first change (8), the number of changes (4),
// and the changes. A manifest record is a list of tagged edits, with the shortest first
// (db/version_edit.cc). Its numbers are varints with seven bits per byte.
#include "store/wal.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum kind { NOTHING = 0, WHOLE = 1, FIRST = 2, MIDDLE = 3, LAST = 4, RECYCLED = 4, KINDS = 9 };
enum tag {
    COMPARATOR = 1,
    LOG = 2,
    NEXT_FILE = 3,
    LAST_CHANGE = 4,
    LOG_BEFORE = 9,
    LOG_LEAST = 10
};
enum { FRAGMENT_HEAD_BYTES = 7, RECYCLED_HEAD_BYTES = 11, NAME_BYTES = 64, PATH_BYTES = 4096 };

static uint64_t number_at(const uint8_t *bytes, size_t size)
{
    uint64_t number = 0;
    for (size_t i = 0; i < size; i++)
        number |= (uint64_t)bytes[i] << (8 * i);
    return number;
}

static void take_batch(struct gr_wal *wal)
{
    enum { NUMBER = 8, COUNT = 4 };
    if (wal->head_size < NUMBER + COUNT)
        return;
    uint64_t first = number_at(wal->head, NUMBER);
    if (wal->next == 0)
        wal->first = first;
    wal->next = first + number_at(wal->head + NUMBER, COUNT);
}

// False at the end of the head.
static bool next_number(const struct gr_wal *wal, size_t *at, uint64_t *ret)
{
    *ret = 0;
    for (unsigned shift = 0; *at < wal->head_size && shift < 64; shift += 7) {
        uint8_t byte = wal->head[(*at)++];
        *ret |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80)
            return true;
    }
    return false;
}

static void take_changes(struct gr_wal *wal)
{
    size_t at = 0;
    for (uint64_t tag, number; next_number(wal, &at, &tag) && next_number(wal, &at, &number);) {
        if (tag == LOG)
            wal->least = number;
        else if (tag == COMPARATOR)
            at += GR_MIN(number, wal->head_size - at);
        else if (tag != NEXT_FILE && tag != LAST_CHANGE && tag != LOG_BEFORE && tag != LOG_LEAST)
            return; // files, which are longer
    }
}

static void take_fragment(struct gr_wal *wal, enum kind kind, struct gr_bytes bytes)
{
    if (kind == WHOLE || kind == FIRST) {
        wal->inside = true;
        wal->head_size = 0;
    }
    if (!wal->inside)
        return;
    size_t size = GR_MIN(bytes.size, GR_WAL_HEAD_BYTES - wal->head_size);
    if (size > 0)
        memcpy(wal->head + wal->head_size, bytes.data, size);
    wal->head_size += size;
    if (kind == FIRST || kind == MIDDLE)
        return;
    wal->inside = false;
    if (wal->manifest)
        take_changes(wal);
    else
        take_batch(wal);
}

void gr_wal_feed(struct gr_wal *wal, struct gr_bytes block)
{
    for (size_t at = 0; !wal->damaged && block.size - at >= FRAGMENT_HEAD_BYTES;) {
        const uint8_t *head = block.data + at;
        size_t size = number_at(head + 4, 2), head_size = FRAGMENT_HEAD_BYTES;
        unsigned kind = head[6];
        if (kind == NOTHING && size == 0)
            return; // room that was made for later
        if (kind > RECYCLED && kind < KINDS) {
            head_size = RECYCLED_HEAD_BYTES;
            kind -= RECYCLED;
        }
        if (kind == NOTHING || kind > LAST || head_size + size > block.size - at) {
            wal->damaged = true;
            return;
        }
        take_fragment(wal, (enum kind)kind, gr_bytes(head + head_size, size));
        at += head_size + size;
    }
}

// The log with the lowest number that is not below `least`; 0: there is none.
static uint64_t next_log(const char *dir, uint64_t least)
{
    DIR *list = opendir(dir);
    uint64_t next = 0;
    for (const struct dirent *item; list != NULL && (item = readdir(list)) != NULL;) {
        char *end = NULL;
        uint64_t number = strtoull(item->d_name, &end, 10);
        if (end != item->d_name && strcmp(end, ".log") == 0 && number >= least &&
            (next == 0 || number < next))
            next = number;
    }
    if (list != NULL)
        closedir(list);
    return next;
}

static struct gr_wal read_file(const char *dir, const char *name, bool manifest, uint8_t *block)
{
    char path[PATH_BYTES];
    struct gr_wal wal = {.manifest = manifest};
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t size = fd < 0 ? -1 : GR_WAL_BLOCK_BYTES;
    while (size == GR_WAL_BLOCK_BYTES) {
        size = read(fd, block, GR_WAL_BLOCK_BYTES);
        if (size > 0)
            gr_wal_feed(&wal, gr_bytes(block, (size_t)size));
    }
    wal.damaged |= size < 0;
    if (fd >= 0)
        close(fd);
    return wal;
}

// The manifest's name is the one line of the file CURRENT.
static bool find_manifest(const char *dir, char *ret_name, int size)
{
    char path[PATH_BYTES];
    snprintf(path, sizeof(path), "%s/CURRENT", dir);
    FILE *file = fopen(path, "re");
    bool found = file != NULL && fgets(ret_name, size, file) != NULL;
    if (file != NULL)
        fclose(file);
    if (found)
        ret_name[strcspn(ret_name, "\n")] = '\0';
    return found;
}

uint64_t gr_wal_cut_short(const char *dir)
{
    char name[NAME_BYTES];
    if (!find_manifest(dir, name, sizeof(name)))
        return 0;
    uint8_t *block = gr_hook_memory(NULL, GR_WAL_BLOCK_BYTES);
    struct gr_wal manifest = read_file(dir, name, true, block), before = {0};
    uint64_t cut = 0, last = 0, least = manifest.least;
    for (uint64_t log; cut == 0 && (log = next_log(dir, least)) != 0; least = log + 1) {
        snprintf(name, sizeof(name), "%06llu.log", (unsigned long long)log);
        struct gr_wal wal = read_file(dir, name, false, block);
        // RocksDB begins no log before there is something in the last one.
        if (last != 0 && !before.damaged && wal.next != 0 && wal.first > before.next)
            cut = last;
        before = wal;
        last = log;
    }
    gr_hook_memory(block, 0);
    return manifest.damaged ? 0 : cut;
}
