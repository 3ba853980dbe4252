// The commands that send their arguments to a node and print its reply: `gramme acl` and
// `gramme bucket`.
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "api/pattern.h"
#include "bin/ask.h"
#include "bin/output.h"

// A list has a line for each item, and a map one for each entry.
static void print_reply(struct gr_arena *arena, const struct gramme_reply *reply, bool top)
{
    if (reply->kind == GRAMME_BOOLEAN)
        printf("%s", reply->integer != 0 ? "true" : "false");
    else if (reply->kind == GRAMME_INTEGER)
        printf("%lld", (long long)reply->integer);
    else if (reply->text.size > 0)
        printf("%s", gr_text_shown(arena, gr_ask_bytes(reply->text)));
    for (size_t i = 0; i < reply->count; i++) {
        printf("%s", i == 0                                    ? ""
                     : reply->kind == GRAMME_MAP && i % 2 == 1 ? ": "
                     : top                                     ? "\n"
                                                               : ", ");
        print_reply(arena, &reply->item[i], false);
    }
}

int gr_ask_relay(
    const struct gr_options *options, const char *command, int argc, const char *const *argv)
{
    struct gr_arena arena = {0};
    struct gramme_bytes *word = gr_arena_array(&arena, struct gramme_bytes, (size_t)argc + 1);
    for (int i = 0; i <= argc; i++)
        word[i] = gramme_text(i == 0 ? command : argv[i - 1]);
    struct gramme *client = gr_ask_open(options);
    const struct gramme_reply *reply = NULL;
    enum gramme_outcome outcome = gr_ask(client, NULL, "HELLO", "3", NULL);
    if (outcome == GRAMME_OK)
        outcome = gramme_command(client, argc + 1, word, &reply);
    int code = GR_EXIT_OK;
    if (outcome != GRAMME_OK)
        code = gr_ask_failed(options, client, outcome);
    else if (reply->kind == GRAMME_NIL)
        code = gr_complain(GR_EXIT_NOT_FOUND, "user not found");
    else if (options->output == GR_OUTPUT_JSON)
        gr_ask_print_json(reply);
    else if (strcmp(command, "GR.TLS") == 0)
        printf("%.*s", (int)reply->text.size - 1, (const char *)reply->text.data);
    else
        print_reply(&arena, reply, true);
    if (code == GR_EXIT_OK)
        printf("\n");
    gramme_close(client);
    gr_arena_deinit(&arena);
    return code;
}

int gr_verb_acl(const struct gr_options *options, int argc, char **argv)
{
    return gr_ask_relay(options, "ACL", argc, (const char *const *)argv);
}

int gr_verb_bucket(const struct gr_options *options, int argc, char **argv)
{
    if (strcasecmp(argv[0], "use") == 0)
        return gr_complain(
            GR_EXIT_USAGE, "GR.BUCKET USE applies to one connection of a Redis client");
    struct gr_options patient = *options;
    bool is_long = strcasecmp(argv[0], "drop") == 0; // It deletes strict keys one by one.
    for (int i = 2; i < argc; i += 2)
        is_long |= strcasecmp(argv[i], "strict") == 0; // It waits for all members.
    if (is_long && options->timeout_ms == 0)
        patient.timeout_ms = 2 * (int64_t)GR_PATTERN_REPLY_MS_MAX;
    return gr_ask_relay(&patient, "GR.BUCKET", argc, (const char *const *)argv);
}
