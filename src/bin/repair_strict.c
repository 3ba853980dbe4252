// gramme repair strict: restarts the partitions that refuse commands on strict keys.
//
//   repair_strict-1  Nothing is sent without --accept-loss, because acknowledged writes may be lost for good.
//   repair_strict-2  Only the nodes that have tried to use a partition know that it refuses, so all are asked.
//   repair_strict-3  The request is repeated while a partition refuses, because it applies only to those that a
//       member knows of. A partition whose voters are incomplete may yet turn out to refuse.
#include <stdio.h>
#include <time.h>

#include "bin/ask.h"
#include "bin/output.h"

enum { LOOK_MS = 200, LOOKS_PER_REQUEST = 10, LOOKS_PER_LINE = 50 };

static int request(const struct gr_options *options)
{
    struct gramme *client = gr_ask_open(options);
    enum gramme_outcome outcome = gr_ask(client, NULL, "GR.REPAIR", "STRICT", "ACCEPT-LOSS", NULL);
    int code = outcome == GRAMME_OK ? GR_EXIT_OK : gr_ask_failed(options, client, outcome);
    gramme_close(client);
    return code;
}

// repair_strict-2. `list` gets the refusing partitions. *ret_voting: the voters of some are incomplete.
static int survey(const struct gr_options *options, struct gr_writer *list, bool *ret_voting)
{
    static struct gr_status_member member[GR_MEMBERS_MAX];
    static struct gr_status_node node[GR_MEMBERS_MAX];
    struct gr_arena arena = {0};
    int count = 0;
    int code = gr_ask_cluster(options, member, GR_MEMBERS_MAX, &count);
    if (code != GR_EXIT_OK)
        return code;
    gr_ask_status(options, member, count, &arena, node);
    for (int i = 0; i < count && code == GR_EXIT_OK; i++)
        if (node[i].error != NULL)
            code = gr_complain(GR_EXIT_UNREACHABLE,
                "%s does not answer: %s\n  Start it, or remove it with `gramme cluster remove`.",
                member[i].name, node[i].error);
    *ret_voting = false;
    for (int i = 0; i < count; i++)
        *ret_voting |= gr_info_number(node[i].info, "gramme_transfers_voting") > 0;
    gr_writer_clear(list);
    (void)gr_status_refusing(list, node, count);
    gr_arena_deinit(&arena);
    return code;
}

static int repair(const struct gr_options *options, struct gr_writer *list)
{
    bool is_voting = false;
    int code = survey(options, list, &is_voting);
    for (uint32_t look = 0; code == GR_EXIT_OK && (look == 0 || list->size > 0 || is_voting);
        look++) {
        if (look % LOOKS_PER_LINE == 0 && list->size > 0)
            fprintf(stderr, "waiting: these partitions refuse strict keys: %.*s\n", (int)list->size,
                (const char *)list->data);
        else if (look % LOOKS_PER_LINE == 0 && is_voting)
            fprintf(stderr, "waiting: the voters of some partitions are changing\n");
        if (look % LOOKS_PER_REQUEST == 0) // repair_strict-3
            code = request(options);
        nanosleep(&(struct timespec){.tv_nsec = LOOK_MS * 1000000L}, NULL);
        code = code != GR_EXIT_OK ? code : survey(options, list, &is_voting);
    }
    return code;
}

int gr_verb_repair_strict(const struct gr_options *options, int argc, char **argv)
{
    (void)argc, (void)argv;
    if (!options->accept_loss) // repair_strict-1
        return gr_complain(GR_EXIT_USAGE,
            "this command needs --accept-loss; nothing was done.\n"
            "  A partition refuses strict keys when half or more of its owners have lost their disks.\n"
            "  Restarting it from the remaining replicas can undo acknowledged writes, so a lock or\n"
            "  a token can be granted twice.");
    struct gr_writer list;
    gr_writer_init(&list, GR_OUTPUT_BYTES_MAX);
    int code = repair(options, &list);
    gr_writer_deinit(&list);
    if (code == GR_EXIT_OK)
        printf("%s\n", options->output == GR_OUTPUT_JSON ? "{\"ok\": true}"
                                                         : "No partition refuses strict keys.");
    return code;
}
