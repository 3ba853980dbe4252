// `gramme audit`: fetches the audit events of every node and prints them as one list, sorted by time.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bin/ask.h"
#include "shell/os/file.h"

struct event {
    const struct gramme_reply *fields; // of its node's client
    size_t place;                      // in the order in which they came
};

static int by_time(const void *a, const void *b)
{
    const struct event *left = a, *right = b;
    int order = strcmp(gr_ask_text(left->fields, "time"), gr_ask_text(right->fields, "time"));
    return order != 0 ? order : (left->place > right->place) - (left->place < right->place);
}

static void print_table(const struct event *event, size_t count)
{
    enum { COLUMNS = 6, WIDTH_MAX = 48 };
    static const char *const name[COLUMNS] = {"time", "node", "event", "user", "address", "what"};
    static const char *const head[COLUMNS] = {"TIME", "NODE", "EVENT", "USER", "ADDRESS", "WHAT"};
    size_t width[COLUMNS] = {0};
    for (int prints = 0; prints < 2; prints++)
        for (size_t at = 0; at < (count + 1) * COLUMNS; at++) {
            size_t row = at / COLUMNS, i = at % COLUMNS;
            const char *cell = row == 0 ? head[i] : gr_ask_text(event[row - 1].fields, name[i]);
            if (prints)
                printf("%-*s%s", (int)width[i], cell[0] != 0 ? cell : "-",
                    i + 1 < COLUMNS ? "  " : "\n");
            else if (i + 1 < COLUMNS && strlen(cell) <= WIDTH_MAX)
                width[i] = GR_MAX(width[i], strlen(cell));
        }
}

int gr_verb_audit(const struct gr_options *options, int argc, char **argv)
{
    static struct gr_status_member member[GR_MEMBERS_MAX];
    static struct gramme *client[GR_MEMBERS_MAX];
    const char *wanted = argc > 0 ? argv[0] : "100";
    uint64_t most = 0;
    int members = 0;
    if (!gr_text_parse_number(wanted, 1, INT32_MAX, &most))
        return gr_complain(GR_EXIT_USAGE, "COUNT must be a positive integer, not '%s'", wanted);
    int code = gr_ask_cluster(options, member, GR_MEMBERS_MAX, &members);
    if (code != GR_EXIT_OK)
        return code;
    struct event *event = gr_hook_memory(NULL, sizeof *event);
    size_t count = 0;
    for (int m = 0; m < members; m++) {
        const struct gramme_reply *reply = NULL;
        client[m] = gr_ask_open_at(options, member[m].address);
        if (gr_ask(client[m], NULL, "HELLO", "3", NULL) != GRAMME_OK ||
            gr_ask(client[m], &reply, "GR.AUDIT", wanted, NULL) != GRAMME_OK) {
            code = gr_complain(GR_EXIT_ERROR, "cannot fetch the audit events of %s: %s",
                member[m].name, gramme_error(client[m]));
            continue;
        }
        event = gr_hook_memory(event, (count + reply->count + 1) * sizeof *event);
        for (size_t i = 0; i < reply->count; i++, count++)
            event[count] = (struct event){&reply->item[i], count};
    }
    qsort(event, count, sizeof *event, by_time);
    size_t first = count - GR_MIN(count, most);
    if (options->output != GR_OUTPUT_JSON)
        print_table(event + first, count - first);
    for (size_t i = first; options->output == GR_OUTPUT_JSON && i < count; i++) {
        gr_ask_print_json(event[i].fields);
        printf("\n");
    }
    gr_hook_memory(event, 0);
    for (int m = 0; m < members; m++)
        gramme_close(client[m]);
    return code;
}
