// gramme key where, key explain: the nodes of a key, and what each of them stores.
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "api/text.h"
#include "bin/ask.h"
#include "bin/output.h"

// Asks in RESP3, which tells maps from lists.
static enum gramme_outcome ask_about_key(struct gramme *client, const char *command,
    const char *key, const struct gramme_reply **ret_reply)
{
    enum gramme_outcome outcome = gr_ask(client, ret_reply, "HELLO", "3", NULL);
    return outcome != GRAMME_OK ? outcome : gr_ask(client, ret_reply, command, key, NULL);
}

// Asks a node about a key and shows what it says, to people with `print`.
static int look_at_key(const struct gr_options *options, const char *command, const char *key,
    void (*print)(const char *key, const struct gramme_reply *reply))
{
    struct gramme *client = gr_ask_open_keys(options);
    if (client == NULL)
        return GR_EXIT_USAGE;
    const struct gramme_reply *reply = NULL;
    enum gramme_outcome outcome = ask_about_key(client, command, key, &reply);
    int code = GR_EXIT_OK;
    if (outcome != GRAMME_OK) {
        code = gr_ask_failed(options, client, outcome);
    } else if (options->output == GR_OUTPUT_JSON) {
        gr_ask_print_json(reply);
        printf("\n");
    } else {
        print(key, reply);
    }
    gramme_close(client);
    return code;
}

static void print_where(const char *key, const struct gramme_reply *reply)
{
    const struct gramme_reply *nodes = gr_ask_field(reply, "nodes");
    printf("'%s' is in slot %lld, partition %lld\n", key, (long long)gr_ask_number(reply, "slot"),
        (long long)gr_ask_number(reply, "partition"));
    struct gr_table table;
    gr_table_init(&table, 5);
    gr_table_row(&table, (const char *const[]){"", "NODE", "REDIS", "ROLE", "STATE"});
    for (size_t i = 0; nodes != NULL && i < nodes->count; i++)
        gr_table_row(&table,
            (const char *const[]){gr_table_format(&table, "%zu.", i + 1),
                gr_ask_text(&nodes->item[i], "node"), gr_ask_text(&nodes->item[i], "address"),
                gr_ask_text(&nodes->item[i], "role"), gr_ask_text(&nodes->item[i], "state")});
    gr_table_print(&table);
    gr_table_deinit(&table);
}

int gr_verb_key_where(const struct gr_options *options, int argc, char **argv)
{
    (void)argc;
    return look_at_key(options, "GR.WHERE", argv[0], print_where);
}

// Milliseconds since 1970 as a local time; "-" for none.
static const char *format_time(struct gr_table *table, int64_t ms)
{
    if (ms <= 0)
        return "-";
    time_t seconds = (time_t)(ms / 1000);
    struct tm parts;
    char text[64];
    localtime_r(&seconds, &parts);
    strftime(text, sizeof(text), "%Y-%m-%d %H:%M:%S", &parts);
    return gr_table_format(table, "%s.%03d", text, (int)(ms % 1000));
}

// "value 2", "share of 5", "field milk", "field milk, share of 5", "end".
static const char *format_holds(
    struct gr_table *table, const struct gramme_reply *sibling, size_t index)
{
    const struct gramme_reply *name = gr_ask_field(sibling, "name");
    const char *of = gr_ask_text(sibling, "of"), *worth = gr_ask_text(sibling, "share");
    bool share = gr_ask_field(sibling, "share") != NULL;
    if (name == NULL)
        return share ? gr_table_format(table, "share of %s", worth)
                     : gr_table_format(table, "value %zu", index + 1);
    if (strcmp(of, "end") == 0 || strcmp(of, "element") == 0) // their names say nothing
        return of;
    return gr_table_format(table, "%s %s%s%s", of,
        gr_text_shown(&table->arena, gr_ask_bytes(name->text)), share ? ", share of " : "",
        share ? worth : "");
}

static void add_replica_rows(struct gr_table *table, const struct gramme_reply *replica)
{
    const struct gramme_reply *siblings = gr_ask_field(replica, "siblings");
    const char *name = gr_ask_text(replica, "node");
    const char *answer = gr_ask_text(replica, "answer");
    bool answered = strcmp(answer, "OK") == 0;
    const struct gramme_reply *elements = gr_ask_field(replica, "elements");
    if (elements != NULL)
        gr_table_row(table, (const char *const[]){name, gr_ask_text(replica, "state"),
                                gr_table_format(table, "%lld elements, digest %s",
                                    (long long)elements->integer, gr_ask_text(replica, "digest")),
                                "-", "-", "-"});
    if (elements == NULL && (!answered || siblings == NULL || siblings->count == 0)) {
        gr_table_row(table, (const char *const[]){name, gr_ask_text(replica, "state"),
                                answered ? "no value" : answer, "-", "-", "-"});
        return;
    }
    for (size_t i = 0; i < siblings->count; i++) {
        const struct gramme_reply *sibling = &siblings->item[i];
        gr_table_row(table, (const char *const[]){name, gr_ask_text(replica, "state"),
                                format_holds(table, sibling, i), gr_ask_text(sibling, "dot"),
                                format_time(table, gr_ask_number(sibling, "origin")),
                                format_time(table, gr_ask_number(sibling, "expires"))});
    }
}

static void print_explained(const char *key, const struct gramme_reply *reply)
{
    (void)key;
    struct gr_table table;
    gr_table_init(&table, 6);
    gr_table_row(
        &table, (const char *const[]){"NODE", "STATE", "HOLDS", "DOT", "WRITTEN", "EXPIRES"});
    for (size_t i = 0; i < reply->count; i++)
        add_replica_rows(&table, &reply->item[i]);
    gr_table_print(&table);
    gr_table_deinit(&table);
}

int gr_verb_key_explain(const struct gr_options *options, int argc, char **argv)
{
    (void)argc;
    return look_at_key(options, "GR.EXPLAIN", argv[0], print_explained);
}
