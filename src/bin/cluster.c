// gramme cluster ..., gramme transfers: members, plans, and what changes hands (§4.8.1, §4.9).
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>
#include <unistd.h>

#include "bin/ask.h"
#include "bin/output.h"
#include "core/placement/layout.h"

enum { WATCH_MS = 1000, BAR_WIDTH = 24, PLAN_BYTES = 64 };

// Asks the node of --at; 0, or an exit code after it was said why not. The client is the caller's.
static int ask(const struct gr_options *options, struct gramme **ret_client,
    const struct gramme_reply **ret_reply, const char *sub)
{
    struct gramme *client = *ret_client = gr_ask_open(options);
    enum gramme_outcome outcome = gr_ask(client, ret_reply, "HELLO", "3", NULL);
    if (outcome == GRAMME_OK)
        outcome = gr_ask(client, ret_reply, "GR.CLUSTER", sub, NULL);
    return outcome == GRAMME_OK ? GR_EXIT_OK : gr_ask_failed(options, client, outcome);
}

static const char *or_dash(const char *text)
{
    return text[0] != '\0' ? text : "-";
}

static bool is_json(const struct gr_options *options)
{
    return options->output == GR_OUTPUT_JSON;
}

static void print_json(const struct gramme_reply *reply)
{
    gr_ask_print_json(reply);
    printf("\n");
}

// ---- show ------------------------------------------------------------------------------------

static void print_members(const struct gramme_reply *reply)
{
    const struct gramme_reply *members = gr_ask_field(reply, "members");
    const struct gramme_reply *guests = gr_ask_field(reply, "guests");
    struct gr_table table;
    gr_table_init(&table, 7);
    gr_table_row(&table,
        (const char *const[]){"NODE", "HOST", "RACK", "SITE", "WEIGHT", "PARTITIONS", "FIRST"});
    for (size_t i = 0; members != NULL && i < members->count; i++) {
        const struct gramme_reply *m = &members->item[i];
        gr_table_row(
            &table, (const char *const[]){gr_ask_text(m, "name"), or_dash(gr_ask_text(m, "host")),
                        or_dash(gr_ask_text(m, "rack")), or_dash(gr_ask_text(m, "site")),
                        gr_table_number(&table, gr_ask_number(m, "weight")),
                        gr_table_number(&table, gr_ask_number(m, "partitions")),
                        gr_table_number(&table, gr_ask_number(m, "first"))});
    }
    for (size_t i = 0; guests != NULL && i < guests->count; i++) {
        const struct gramme_reply *m = &guests->item[i];
        gr_table_row(&table, (const char *const[]){gr_ask_text(m, "name"),
                                 or_dash(gr_ask_text(m, "host")), or_dash(gr_ask_text(m, "rack")),
                                 or_dash(gr_ask_text(m, "site")), "-", "none", "-"});
    }
    gr_table_print(&table);
    gr_table_deinit(&table);
}

int gr_verb_cluster_show(const struct gr_options *options, int argc, char **argv)
{
    (void)argc;
    (void)argv;
    struct gramme *client;
    const struct gramme_reply *reply = NULL;
    int code = ask(options, &client, &reply, "SHOW");
    if (code == GR_EXIT_OK && is_json(options)) {
        print_json(reply);
    } else if (code == GR_EXIT_OK) {
        const struct gramme_reply *staged = gr_ask_field(reply, "staged");
        const struct gramme_reply *guests = gr_ask_field(reply, "guests");
        printf("ring %lld: %lld partitions, N=%lld\n", (long long)gr_ask_number(reply, "version"),
            (long long)gr_ask_number(reply, "partitions"), (long long)gr_ask_number(reply, "n"));
        print_members(reply);
        if (staged != NULL && staged->kind == GRAMME_TEXT)
            printf("staged: %s. Review the changes with `gramme cluster plan`.\n",
                (const char *)staged->text.data);
        else if (guests != NULL && guests->count > 0)
            printf("A node without partitions is waiting for `gramme cluster join NODE`, "
                   "or is being decommissioned.\n");
    }
    gramme_close(client);
    return code;
}

// ---- stage, commit, cancel -------------------------------------------------------------------

static int show_plan(const struct gr_options *options, struct gramme *client);

// One command whose answer is OK. The client is the caller's.
static int tell(const struct gr_options *options, struct gramme **ret_client, int count,
    const struct gramme_bytes *words)
{
    const struct gramme_reply *reply = NULL;
    struct gramme *client = *ret_client = gr_ask_open(options);
    enum gramme_outcome outcome = gr_ask(client, &reply, "HELLO", "3", NULL);
    if (outcome == GRAMME_OK)
        outcome = gramme_command(client, count, words, &reply);
    return outcome == GRAMME_OK ? GR_EXIT_OK : gr_ask_failed(options, client, outcome);
}

int gr_verb_cluster_stage(const struct gr_options *options, int argc, char **argv)
{
    const char *op = strcmp(options->verb, "move-site") == 0 ? "move" : options->verb;
    struct gramme_bytes words[8] = {
        gramme_text("GR.CLUSTER"), gramme_text("STAGE"), gramme_text(op)};
    int count = 3;
    for (int i = 0; i < argc; i++)
        words[count++] = gramme_text(argv[i]);
    if (options->accept_loss)
        words[count++] = gramme_text("ACCEPT-LOSS");
    struct gramme *client;
    int code = tell(options, &client, count, words);
    if (code == GR_EXIT_OK)
        code = show_plan(options, client);
    gramme_close(client);
    return code;
}

// Always with the name of a plan, even if none was given: what is committed is what is said to be.
int gr_verb_cluster_commit(const struct gr_options *options, int argc, char **argv)
{
    const struct gramme_reply *reply = NULL;
    struct gramme *client = gr_ask_open(options);
    char plan[PLAN_BYTES] = "", what[GR_LAYOUT_WHAT_BYTES] = "";
    enum gramme_outcome outcome = gr_ask(client, &reply, "HELLO", "3", NULL);
    if (outcome == GRAMME_OK && gr_ask(client, &reply, "GR.CLUSTER", "PLAN", NULL) == GRAMME_OK) {
        snprintf(plan, sizeof(plan), "%s", gr_ask_text(reply, "plan"));
        snprintf(what, sizeof(what), "%s", gr_ask_text(reply, "what"));
    }
    const char *name = argc > 0 ? argv[0] : plan[0] != '\0' ? plan : NULL;
    if (outcome == GRAMME_OK)
        outcome = gr_ask(client, &reply, "GR.CLUSTER", "COMMIT", name, NULL);
    int code = outcome == GRAMME_OK ? GR_EXIT_OK : gr_ask_failed(options, client, outcome);
    if (code == GR_EXIT_OK && is_json(options)) {
        printf("{\"ok\": true, \"what\": ");
        gr_json_text(what);
        printf("}\n");
    } else if (code == GR_EXIT_OK) {
        printf("Committed: %s. Follow the rebalancing with `gramme transfers --watch`.\n", what);
    }
    gramme_close(client);
    return code;
}

int gr_verb_cluster_cancel(const struct gr_options *options, int argc, char **argv)
{
    (void)argc;
    (void)argv;
    struct gramme *client;
    struct gramme_bytes words[2] = {gramme_text("GR.CLUSTER"), gramme_text("CANCEL")};
    int code = tell(options, &client, 2, words);
    if (code == GR_EXIT_OK)
        printf("%s\n", is_json(options) ? "{\"ok\": true}" : "Staged changes discarded.");
    gramme_close(client);
    return code;
}

// ---- plan ------------------------------------------------------------------------------------

static void print_parts(const struct gramme_reply *plan, const struct gramme_reply *members)
{
    struct gr_table table;
    gr_table_init(&table, 7);
    gr_table_row(
        &table, (const char *const[]){"NODE", "SITE", "WEIGHT", "NOW", "THEN", "COMES", "GOES"});
    for (size_t i = 0; i < members->count; i++) {
        const struct gramme_reply *m = &members->item[i];
        int64_t weight = gr_ask_number(m, "weight");
        gr_table_row(
            &table, (const char *const[]){gr_ask_text(m, "name"), or_dash(gr_ask_text(m, "site")),
                        weight > 0 ? gr_table_number(&table, weight) : "-",
                        gr_table_number(&table, gr_ask_number(m, "now")),
                        gr_table_number(&table, gr_ask_number(m, "then")),
                        gr_table_number(&table, gr_ask_number(m, "comes")),
                        gr_table_number(&table, gr_ask_number(m, "goes"))});
    }
    gr_table_print(&table);
    const struct gramme_reply *keys = gr_ask_field(plan, "keys");
    printf("%lld partition replicas will move (the theoretical minimum is %lld)",
        (long long)gr_ask_number(plan, "moves"), (long long)gr_ask_number(plan, "ideal"));
    if (keys != NULL && keys->kind == GRAMME_INTEGER)
        printf(": about %s keys, %s.\n"
               "Estimated time: %s, or up to %s under client load",
            gr_table_number(&table, keys->integer),
            gr_param_round_size(gr_ask_number(plan, "bytes")).text,
            gr_table_seconds(&table, gr_ask_number(plan, "seconds")),
            gr_table_seconds(&table, gr_ask_number(plan, "seconds-busy")));
    printf(".\n");
    gr_table_deinit(&table);
}

static int show_plan(const struct gr_options *options, struct gramme *client)
{
    const struct gramme_reply *plan = NULL;
    enum gramme_outcome outcome = gr_ask(client, &plan, "GR.CLUSTER", "PLAN", NULL);
    if (outcome != GRAMME_OK)
        return gr_ask_failed(options, client, outcome);
    if (is_json(options)) {
        print_json(plan);
        return GR_EXIT_OK;
    }
    const struct gramme_reply *members = gr_ask_field(plan, "members");
    const struct gramme_reply *notes = gr_ask_field(plan, "notes");
    printf("staged for ring %lld: %s\n", (long long)gr_ask_number(plan, "version"),
        gr_ask_text(plan, "what"));
    if (members != NULL)
        print_parts(plan, members);
    for (size_t i = 0; notes != NULL && i < notes->count; i++)
        printf("! %s.\n", (const char *)notes->item[i].text.data);
    if (members != NULL)
        printf("Apply this plan with `gramme cluster commit %s`, "
               "or discard it with `gramme cluster cancel`.\n",
            gr_ask_text(plan, "plan"));
    return GR_EXIT_OK;
}

int gr_verb_cluster_plan(const struct gr_options *options, int argc, char **argv)
{
    (void)argc;
    (void)argv;
    const struct gramme_reply *reply = NULL;
    struct gramme *client = gr_ask_open(options);
    enum gramme_outcome outcome = gr_ask(client, &reply, "HELLO", "3", NULL);
    int code =
        outcome == GRAMME_OK ? show_plan(options, client) : gr_ask_failed(options, client, outcome);
    gramme_close(client);
    return code;
}

// ---- history ---------------------------------------------------------------------------------

static const char *time_text(struct gr_table *table, const struct gramme_reply *at)
{
    char text[32];
    struct tm when;
    time_t seconds = at != NULL ? (time_t)(at->integer / 1000) : 0;
    if (at == NULL || at->kind != GRAMME_INTEGER || localtime_r(&seconds, &when) == NULL)
        return "-";
    strftime(text, sizeof(text), "%Y-%m-%d %H:%M:%S", &when);
    return gr_table_format(table, "%s", text);
}

int gr_verb_cluster_history(const struct gr_options *options, int argc, char **argv)
{
    (void)argc;
    (void)argv;
    struct gramme *client;
    const struct gramme_reply *reply = NULL;
    int code = ask(options, &client, &reply, "HISTORY");
    if (code == GR_EXIT_OK && is_json(options)) {
        print_json(reply);
    } else if (code == GR_EXIT_OK) {
        struct gr_table table;
        gr_table_init(&table, 4);
        gr_table_row(&table, (const char *const[]){"RING", "WHEN", "AT NODE", "WHAT"});
        for (size_t i = 0; i < reply->count; i++) {
            const struct gramme_reply *step = &reply->item[i];
            const struct gramme_reply *lost = gr_ask_field(step, "lost-to");
            bool is_lost = lost != NULL && lost->kind == GRAMME_INTEGER;
            gr_table_row(&table,
                (const char *const[]){gr_table_number(&table, gr_ask_number(step, "version")),
                    time_text(&table, gr_ask_field(step, "at")), or_dash(gr_ask_text(step, "by")),
                    gr_table_format(&table, "%s%s", gr_ask_text(step, "what"),
                        is_lost ? "  (LOST: another plan was committed at the same time)" : "")});
        }
        gr_table_print(&table);
        gr_table_deinit(&table);
    }
    gramme_close(client);
    return code;
}

// ---- settings --------------------------------------------------------------------------------

// 0 for a quorum by site.
static long setting_of(const struct gramme_reply *settings, const char *name)
{
    for (size_t i = 0; i < settings->count; i++)
        if (strcmp(gr_ask_text(&settings->item[i], "name"), name) == 0)
            return strtol(gr_ask_text(&settings->item[i], "value"), NULL, 10);
    return 0;
}

static void warn_of_quorums(struct gramme *client)
{
    const struct gramme_reply *settings = NULL;
    if (gr_ask(client, &settings, "GR.CLUSTER", "SETTINGS", NULL) != GRAMME_OK)
        return;
    long n = setting_of(settings, "n"), r = setting_of(settings, "r");
    long w = setting_of(settings, "w");
    if (r > 0 && w > 0 && r + w <= n)
        gr_complain(GR_EXIT_OK,
            "warning: R + W is %ld: with replication factor %ld, a read may miss an acknowledged "
            "write unless R + W is at least %ld",
            r + w, n, n + 1);
}

int gr_verb_cluster_set(const struct gr_options *options, int argc, char **argv)
{
    if (argc > 2 && (argc % 2 != 0 || strcasecmp(argv[0], "n") != 0))
        return gr_complain(GR_EXIT_USAGE,
            "too many arguments; usage: gramme cluster set NAME VALUE\n"
            "  See `gramme help cluster set`.");
    struct gramme *client;
    struct gramme_bytes words[8] = {gramme_text("GR.CLUSTER"), gramme_text("SET")};
    for (int i = 0; i < argc; i++)
        words[2 + i] = gramme_text(argv[i]);
    int code = tell(options, &client, 2 + argc, words);
    if (code == GR_EXIT_OK && strcasecmp(argv[0], "n") == 0)
        code = show_plan(options, client); // only staged
    else if (code == GR_EXIT_OK)
        printf("%s\n", is_json(options) ? "{\"ok\": true}" : "Cluster-wide setting updated.");
    if (code == GR_EXIT_OK && (strcasecmp(argv[0], "r") == 0 || strcasecmp(argv[0], "w") == 0))
        warn_of_quorums(client);
    gramme_close(client);
    return code;
}

int gr_verb_cluster_settings(const struct gr_options *options, int argc, char **argv)
{
    (void)argc;
    (void)argv;
    struct gramme *client;
    const struct gramme_reply *reply = NULL;
    int code = ask(options, &client, &reply, "SETTINGS");
    if (code == GR_EXIT_OK && is_json(options)) {
        print_json(reply);
    } else if (code == GR_EXIT_OK) {
        struct gr_table table;
        gr_table_init(&table, 6);
        gr_table_row(&table,
            (const char *const[]){"SETTING", "VALUE", "ORIGIN", "AT NODE", "WHEN", "VERSION"});
        for (size_t i = 0; i < reply->count; i++) {
            const struct gramme_reply *one = &reply->item[i];
            int64_t version = gr_ask_number(one, "version");
            gr_table_row(
                &table, (const char *const[]){gr_ask_text(one, "name"), gr_ask_text(one, "value"),
                            gr_ask_text(one, "origin"), or_dash(gr_ask_text(one, "by")),
                            time_text(&table, gr_ask_field(one, "at")),
                            version > 0 ? gr_table_number(&table, version) : "-"});
        }
        gr_table_print(&table);
        gr_table_deinit(&table);
    }
    gramme_close(client);
    return code;
}

// ---- transfers -------------------------------------------------------------------------------

// What one node said; wanted is -1 if it did not answer.
struct transfers {
    int64_t wanted, total, leaving, rate, left;
    int backlogs;
    int64_t voting;
};

static struct transfers ask_node(const struct gr_options *options,
    const struct gr_status_member *member, bool json, struct gr_writer *backlogs)
{
    struct transfers said = {.wanted = -1, .left = -1};
    struct gramme *client = gr_ask_open_at(options, member->address);
    const struct gramme_reply *reply = NULL;
    bool answered = gr_ask(client, &reply, "HELLO", "3", NULL) == GRAMME_OK &&
                    gr_ask(client, &reply, "GR.CLUSTER", "TRANSFERS", NULL) == GRAMME_OK;
    if (json) {
        printf("{\"node\": ");
        gr_json_text(member->name);
        printf(", \"%s\": ", answered ? "transfers" : "error");
        if (answered)
            gr_ask_print_json(reply);
        else
            gr_json_text(gramme_error(client));
        printf("}");
    }
    if (answered) {
        const struct gramme_reply *left = gr_ask_field(reply, "seconds-left");
        said = (struct transfers){gr_ask_number(reply, "wanted"),
            GR_MAX(gr_ask_number(reply, "gained"),
                gr_ask_number(reply, "wanted") + gr_ask_number(reply, "received")),
            gr_ask_number(reply, "leaving"), gr_ask_number(reply, "keys-per-second"),
            left != NULL && left->kind == GRAMME_INTEGER ? left->integer : -1, 0,
            gr_ask_number(reply, "voting")};
        if (!json && said.wanted + said.leaving > 0)
            said.backlogs = gr_ask_write_backlogs(backlogs, member->name, reply);
    }
    gramme_close(client);
    return said;
}

// Of `all` partitions `wanted` are still to come.
static const char *bar(struct gr_table *table, int64_t wanted, int64_t all)
{
    char text[BAR_WIDTH + 1];
    int64_t full = all > 0 ? (all - wanted) * BAR_WIDTH / all : BAR_WIDTH;
    for (int i = 0; i < BAR_WIDTH; i++)
        text[i] = i < full ? '#' : '.';
    text[BAR_WIDTH] = '\0';
    return gr_table_format(
        table, "[%s] %lld of %lld", text, (long long)(all - wanted), (long long)all);
}

static void add_row(
    struct gr_table *table, const struct gr_status_member *member, const struct transfers *said)
{
    if (said->wanted < 0) {
        gr_table_row(table, (const char *const[]){member->name, "no answer", "-", "-", "-"});
        return;
    }
    int64_t all = said->total;
    bool busy = said->wanted > 0;
    gr_table_row(table,
        (const char *const[]){member->name, all > 0 ? bar(table, said->wanted, all) : "-",
            busy ? gr_table_format(table, "%s keys/s", gr_table_number(table, said->rate)) : "-",
            !busy            ? "-"
            : said->left < 0 ? "not known"
                             : gr_table_seconds(table, said->left),
            said->leaving > 0 ? gr_table_number(table, said->leaving) : "-"});
}

// Prints once; how many partitions are still on their way, or are not known to be.
static int64_t show_transfers(const struct gr_options *options,
    const struct gr_status_member *member, int count, int *ret_lines)
{
    int64_t open = 0, voting = 0;
    int silent = 0, lines = 0;
    struct gr_writer backlogs;
    gr_writer_init(&backlogs, GR_OUTPUT_BYTES_MAX);
    struct gr_table table;
    gr_table_init(&table, 5);
    gr_table_row(&table, (const char *const[]){"NODE", "TAKES OVER", "RATE", "LEFT", "HANDS OVER"});
    for (int i = 0; i < count; i++) {
        if (is_json(options))
            printf(i == 0 ? "[" : ",\n ");
        struct transfers said = ask_node(options, &member[i], is_json(options), &backlogs);
        lines += said.backlogs;
        silent += said.wanted < 0;
        voting += said.voting;
        open += said.wanted < 0 ? 1 : said.wanted + said.leaving; // it may have some
        if (!is_json(options))
            add_row(&table, &member[i], &said);
    }
    if (is_json(options))
        printf("]\n");
    else
        gr_table_print(&table);
    if (silent > 0 && !is_json(options))
        printf("Transfer progress is unknown for nodes that did not answer.\n");
    if (voting > 0 && !is_json(options))
        printf("The voters of some partitions are still changing.\n");
    gr_table_deinit(&table);
    gr_output_flush_progress(&backlogs);
    *ret_lines = 1 + count + (silent > 0) + (voting > 0) + (isatty(STDERR_FILENO) ? lines : 0);
    return open + voting;
}

int gr_verb_transfers(const struct gr_options *options, int argc, char **argv)
{
    (void)argc;
    (void)argv;
    static struct gr_status_member member[GR_MEMBERS_MAX];
    for (;;) {
        int count = 0;
        int code = gr_ask_cluster(options, member, GR_MEMBERS_MAX, &count);
        if (code == GR_EXIT_OK)
            code = gr_ask_may(options, "GR.CLUSTER", "TRANSFERS");
        if (code != GR_EXIT_OK)
            return code;
        int lines = 0;
        int64_t open = show_transfers(options, member, count, &lines);
        if (open == 0 && !is_json(options))
            printf("No transfers in progress.\n");
        fflush(stdout);
        if (!options->watch || open == 0)
            return GR_EXIT_OK;
        nanosleep(&(struct timespec){.tv_sec = WATCH_MS / 1000}, NULL);
        if (!is_json(options) && isatty(STDOUT_FILENO)) // over what was printed before
            printf("\033[%dA\033[J", lines);
    }
}
