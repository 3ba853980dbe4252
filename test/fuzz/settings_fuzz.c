// The parsers of what an operator types: the node's file, the cluster file, flags and values. Whatever
// is accepted must read back unchanged after the program has written it.
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "shell/config/cluster.h"
#include "shell/config/config.h"
#include "shell/os/lines.h"
#include "wire/peer/agreed.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { INPUT_BYTES_MAX = 8 << 10, WORDS_MAX = 64 };

static char why[GR_WHY_BYTES];

// The path of a file in memory with this content. The next call overwrites it.
static const char *as_file(struct gr_bytes content)
{
    static char path[32];
    static int file = -1;
    if (file < 0) {
        file = memfd_create("settings", MFD_CLOEXEC);
        snprintf(path, sizeof path, "/proc/self/fd/%d", file);
    }
    gr_assert(ftruncate(file, 0) == 0);
    gr_assert(pwrite(file, content.data, content.size, 0) == (ssize_t)content.size);
    return path;
}

static void check_cluster(const struct gr_cluster *cluster)
{
    struct gr_cluster again;
    struct gr_writer text;
    gr_writer_init(&text, GR_CLUSTER_FILE_BYTES_MAX);
    gr_cluster_print(&text, cluster);
    gr_assert(gr_cluster_read(as_file(gr_writer_bytes(&text)), &again, why, sizeof why) == GR_OK);
    gr_assert(memcmp(again.setting, cluster->setting, sizeof again.setting) == 0);
    gr_assert(again.member_count == cluster->member_count);
    for (uint16_t i = 0; i < again.member_count; i++) {
        const struct gr_card *a = &again.member[i], *b = &cluster->member[i];
        gr_assert(strcmp(a->name, b->name) == 0 && strcmp(a->host, b->host) == 0);
        gr_assert(strcmp(a->peer, b->peer) == 0 && strcmp(a->resp, b->resp) == 0);
        gr_assert(strcmp(a->site, b->site) == 0 && strcmp(a->rack, b->rack) == 0);
        gr_assert(a->weight == b->weight);
    }
    for (enum gr_agreed_key key = 1; key < GR_AGREED_KEYS; key++)
        gr_assert(gr_agreed_fits(key, cluster->setting[key]));
    gr_cluster_deinit(&again);
    gr_writer_deinit(&text);
}

// lines-1 and param-1.
static void check_value(const char *value)
{
    struct gr_lines lines;
    struct gr_writer text;
    gr_writer_init(&text, 4 * INPUT_BYTES_MAX);
    gr_write_bytes(&text, gr_bytes_text("key = "));
    gr_lines_write_value(&text, value);
    gr_assert(gr_lines_open(&lines, as_file(gr_writer_bytes(&text)), text.size, why, sizeof why) ==
              GR_OK);
    gr_assert(gr_lines_next(&lines, why, sizeof why) == GR_OK && strcmp(lines.value, value) == 0);
    gr_lines_close(&lines);
    gr_writer_deinit(&text);
    for (enum gr_agreed_key key = 1; key < GR_AGREED_KEYS; key++) {
        const struct gr_param *param = gr_agreed_param(key);
        int64_t number = 0, again = 0;
        if (gr_param_parse(param, value, &number))
            gr_assert(gr_param_parse(param, gr_param_format(param, number).text, &again) &&
                      again == number);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct gr_config config;
    static char copy[INPUT_BYTES_MAX + 1];
    struct gr_cluster cluster;
    if (size > INPUT_BYTES_MAX)
        return 0;
    const char *path = as_file(gr_bytes(data, size));
    if (gr_config_read_file(&config, path, why, sizeof why) != GR_OK)
        gr_assert(strstr(why, path) != NULL);
    if (gr_cluster_read(path, &cluster, why, sizeof why) == GR_OK) {
        check_cluster(&cluster);
        gr_cluster_deinit(&cluster);
    }
    // Each line is also a word of a command line, and a value.
    memcpy(copy, data, size);
    copy[size] = '\0';
    char *argv[WORDS_MAX], *rest = copy;
    int argc = 0;
    while (rest != NULL && argc < WORDS_MAX) {
        argv[argc] = strsep(&rest, "\r\n");
        check_value(argv[argc++]);
    }
    enum gr_err err = gr_config_read_flags(&config, argc, argv, why, sizeof why);
    gr_assert(err == GR_OK || err == GR_ERR_INVALID);
    return 0;
}
