// Writes a RocksDB manifest that lists the tables of a directory, for a rescue (rescue.c).
//
//   manifest-1  The levels say nothing about the age of a table, and tables have no sequence numbers. A scan merges them
//       by the sequence number of each row, so it returns the latest version. A point read would not.
//   manifest-2  A scan keeps every table of level 0 open, but only one of each other level. Each table therefore goes to
//       the first level in which it overlaps no other. Level 0 gets only those that fit nowhere.
//
// The file is a log (wal.c) with one record of tagged fields (RocksDB's db/version_edit.cc).
#include "store/manifest.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "store/wal.h"

enum { COMPARATOR = 1, FIRST_LOG = 2, NEXT_FILE = 3, LAST_SEQUENCE = 4, NEW_TABLE = 100 };
enum { WHOLE = 1, FIRST = 2, MIDDLE = 3, LAST = 4, FRAGMENT_HEAD_BYTES = 7 };
enum { NAME_BYTES = 32 };

static const uint64_t sequence_max = UINT64_C(1) << 55;

static uint32_t add_to_crc32c(uint32_t crc, struct gr_bytes bytes)
{
    for (size_t i = 0; i < bytes.size; i++) {
        crc ^= bytes.data[i];
        for (int bit = 0; bit < 8; bit++)
            crc = (crc >> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
    }
    return crc;
}

static void write_fragments(struct gr_writer *file, struct gr_bytes record)
{
    for (size_t at = 0, size; at < record.size; at += size) {
        size = GR_MIN(record.size - at, (size_t)GR_WAL_BLOCK_BYTES - FRAGMENT_HEAD_BYTES);
        bool is_last = at + size == record.size;
        uint8_t kind = at == 0 ? (is_last ? WHOLE : FIRST) : (is_last ? LAST : MIDDLE);
        struct gr_bytes part = gr_bytes(record.data + at, size);
        uint32_t crc = ~add_to_crc32c(add_to_crc32c(UINT32_MAX, gr_bytes(&kind, 1)), part);
        gr_write_u32(file, (crc >> 15 | crc << 17) + 0xa282ead8); // RocksDB's mask
        gr_write_u16(file, (uint16_t)size);
        gr_write_u8(file, kind);
        gr_write_bytes(file, part);
    }
}

static void write_field(struct gr_writer *edit, uint64_t tag, uint64_t value)
{
    gr_write_varint(edit, tag);
    gr_write_varint(edit, value);
}

// A row key with a sequence number and the type of a value.
static void write_bound(struct gr_writer *edit, struct gr_bytes key, uint64_t sequence)
{
    gr_write_varint(edit, key.size + sizeof(uint64_t));
    gr_write_bytes(edit, key);
    gr_write_u64(edit, sequence << 8 | 1);
}

static int compare_tables(const void *a, const void *b)
{
    const struct gr_manifest_table *left = a, *right = b;
    return gr_bytes_compare(left->first, right->first);
}

// manifest-2.
static void write_tables(struct gr_writer *edit, struct gr_manifest_table *table, size_t count)
{
    const struct gr_manifest_table *last[GR_MANIFEST_LEVELS] = {NULL};
    if (count > 0)
        qsort(table, count, sizeof *table, compare_tables);
    for (size_t i = 0; i < count; i++) {
        size_t level = 1;
        while (level < GR_MANIFEST_LEVELS && last[level] != NULL &&
               gr_bytes_compare(last[level]->last, table[i].first) >= 0)
            level++;
        level %= GR_MANIFEST_LEVELS;
        last[level] = &table[i];
        write_field(edit, NEW_TABLE, level);
        gr_write_varint(edit, table[i].number);
        gr_write_varint(edit, table[i].bytes);
        write_bound(edit, table[i].first, sequence_max);
        write_bound(edit, table[i].last, 0);
        gr_write_varint(edit, 0); // its first and last sequence numbers
        gr_write_varint(edit, 0);
    }
}

static uint64_t find_unused_number(DIR *list)
{
    uint64_t next = 1;
    for (const struct dirent *item; (item = readdir(list)) != NULL;) {
        const char *dash = strchr(item->d_name, '-');
        uint64_t number = strtoull(dash != NULL ? dash + 1 : item->d_name, NULL, 10);
        next = GR_MAX(next, number + 1);
    }
    return next;
}

static int write_file(DIR *list, const char *name, struct gr_bytes bytes)
{
    int file = openat(dirfd(list), name, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (file < 0)
        return errno;
    ssize_t written = write(file, bytes.data, bytes.size);
    int number = written < 0 ? errno : (size_t)written < bytes.size ? ENOSPC : 0;
    close(file);
    return number;
}

int gr_manifest_write(const char *dir, struct gr_manifest_table *table, size_t count)
{
    DIR *list = opendir(dir);
    if (list == NULL)
        return errno;
    struct gr_writer edit, file;
    gr_writer_init(&edit, UINT32_MAX);
    gr_writer_init(&file, UINT32_MAX);
    struct gr_bytes comparator = gr_bytes_text("leveldb.BytewiseComparator");
    write_field(&edit, COMPARATOR, comparator.size);
    gr_write_bytes(&edit, comparator);
    write_tables(&edit, table, count);
    uint64_t own = find_unused_number(list);
    write_field(&edit, FIRST_LOG, 0);
    write_field(&edit, NEXT_FILE, own + 1);
    write_field(&edit, LAST_SEQUENCE, sequence_max);
    write_fragments(&file, gr_writer_bytes(&edit));
    char name[NAME_BYTES], current[NAME_BYTES + 1];
    (void)snprintf(name, sizeof name, "MANIFEST-%06llu", (unsigned long long)own);
    (void)snprintf(current, sizeof current, "%s\n", name);
    int number = write_file(list, name, gr_writer_bytes(&file));
    if (number == 0)
        number = write_file(list, "CURRENT", gr_bytes_text(current));
    gr_writer_deinit(&edit);
    gr_writer_deinit(&file);
    closedir(list);
    return number;
}
