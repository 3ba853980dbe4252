// What the verbs that ask a node share: one client, and one way to say why it failed.
//
// An error on a terminal has three parts: what happened, in the node's own words; what it means for
// the data, where that is not plain; and what to do now.
#include "bin/ask.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "api/json.h"
#include "api/text.h"
#include "bin/backup/transfer.h"
#include "bin/fallback.h"
#include "bin/output.h"

enum { ERROR_BYTES = 128 };

int gr_complain(int code, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    fflush(stdout);
    fputs("gramme: ", stderr);
    vfprintf(stderr, format, list);
    fputc('\n', stderr);
    va_end(list);
    return code;
}

struct gramme *gr_ask_open_at(const struct gr_options *options, const char *address)
{
    struct gramme *client = gramme_open(address, (unsigned)options->timeout_ms);
    if (options->tls || options->tls_ca != NULL)
        (void)gramme_use_tls(client, options->tls_ca); // the first call tells
    if (options->user != NULL || options->password != NULL)
        gramme_use_login(client, options->user, options->password != NULL ? options->password : "");
    return client;
}

struct gramme *gr_ask_open(const struct gr_options *options)
{
    gr_fallback_choose(options);
    return gr_ask_open_at(options, options->at);
}

struct gramme *gr_ask_open_keys(const struct gr_options *options)
{
    struct gr_filter filter;
    if (gr_filter_init(&filter, options) != GR_EXIT_OK)
        return NULL;
    struct gramme *client = gr_ask_open(options);
    gramme_use_bucket(client, (const char *)filter.bucket.data);
    return client;
}

static bool is_word(const struct gramme *client, const char *word)
{
    return strcmp(gramme_error_word(client), word) == 0;
}

bool gr_ask_is_permanent(const struct gramme *client)
{
    static const char *const permanent[] = {
        "NOAUTH", "WRONGPASS", "NOPERM", "DENIED", "TLS", "PROTOCOL"};
    for (size_t i = 0; i < GR_COUNT(permanent); i++)
        if (is_word(client, permanent[i]))
            return true;
    return false;
}

int gr_ask_failed(
    const struct gr_options *options, const struct gramme *client, enum gramme_outcome outcome)
{
    const char *error = gramme_error(client);
    bool login = is_word(client, "NOAUTH") || is_word(client, "WRONGPASS");
    if (login || is_word(client, "TLS") || is_word(client, "DENIED"))
        return gr_complain(GR_EXIT_ERROR,
            "%s\n  %s. The default comes from %s (--credentials FILE selects another file, '' none).",
            is_word(client, "NOAUTH") ? "the node requires a user name and password" : error,
            login ? "Log in with --user NAME and GRAMME_PASSWORD"
                  : "Specify the CAs to trust with --tls-ca FILE",
            options->credentials != NULL ? options->credentials : "the credentials file");
    if (is_word(client, "UNREACHABLE"))
        return gr_complain(GR_EXIT_UNREACHABLE,
            "%s\n  Check that the node is running. Start a local cluster with `gramme demo`, "
            "or select another node with --at HOST:PORT.",
            error);
    if (is_word(client, "LOST"))
        return gr_complain(GR_EXIT_UNREACHABLE, "%s%s", error,
            outcome == GRAMME_INDETERMINATE
                ? "\n  A write may have been applied. Check with `gramme get` on another node (--at)."
                : "\n  Try another node with --at HOST:PORT.");
    if (is_word(client, "PROTOCOL"))
        return gr_complain(GR_EXIT_ERROR,
            "%s\n  Check that the address is the client port of a Gramme node.", error);
    if (outcome == GRAMME_INDETERMINATE || is_word(client, "NOREPLICAS"))
        return gr_complain(GR_EXIT_QUORUM,
            "%s\n  Some replicas may have applied the write, so it can become visible later. "
            "`gramme status --at %s` shows which nodes are down.",
            error, options->at);
    if (is_word(client, "TRYAGAIN"))
        return gr_complain(GR_EXIT_QUORUM,
            "%s\n  Nothing was changed. `gramme status --at %s` shows which nodes are down.", error,
            options->at);
    if (is_word(client, "LOADING") || is_word(client, "BUSY"))
        return gr_complain(GR_EXIT_ERROR, "%s\n  Nothing was changed; try again.", error);
    if (is_word(client, "BADCONTEXT"))
        return gr_complain(GR_EXIT_ERROR,
            "%s\n  Nothing was changed. `gramme get -o json` prints the key's current context.",
            error);
    return gr_complain(GR_EXIT_ERROR, "%s", error);
}

// ---- replies ---------------------------------------------------------------------------------

enum gramme_outcome gr_ask(
    struct gramme *client, const struct gramme_reply **ret_reply, const char *word, ...)
{
    struct gramme_bytes words[8];
    int count = 0;
    va_list list;
    va_start(list, word);
    for (; word != NULL && count < (int)GR_COUNT(words); word = va_arg(list, const char *))
        words[count++] = gramme_text(word);
    va_end(list);
    return gramme_command(client, count, words, ret_reply);
}

const struct gramme_reply *gr_ask_field(const struct gramme_reply *map, const char *name)
{
    if (map->kind != GRAMME_MAP && map->kind != GRAMME_ARRAY)
        return NULL;
    for (size_t i = 0; i + 1 < map->count; i += 2) {
        if (gr_bytes_equal(gr_ask_bytes(map->item[i].text), gr_bytes_text(name)))
            return &map->item[i + 1];
    }
    return NULL;
}

const char *gr_ask_text(const struct gramme_reply *map, const char *name)
{
    const struct gramme_reply *value = gr_ask_field(map, name);
    return value != NULL && value->kind == GRAMME_TEXT ? value->text.data : "";
}

int64_t gr_ask_number(const struct gramme_reply *map, const char *name)
{
    const struct gramme_reply *value = gr_ask_field(map, name);
    return value != NULL ? value->integer : 0;
}

void gr_ask_write_json(struct gr_writer *to, const struct gramme_reply *reply)
{
    bool map = reply->kind == GRAMME_MAP;
    switch (reply->kind) {
    case GRAMME_NIL:
        gr_text_add(to, "null");
        break;
    case GRAMME_INTEGER:
        gr_text_print(to, "%lld", (long long)reply->integer);
        break;
    case GRAMME_DOUBLE:
        gr_text_print(to, "%g", reply->real);
        break;
    case GRAMME_BOOLEAN:
        gr_text_add(to, reply->integer != 0 ? "true" : "false");
        break;
    case GRAMME_TEXT:
    case GRAMME_ERROR:
        gr_json_write_bytes(to, gr_ask_bytes(reply->text));
        break;
    case GRAMME_ARRAY:
    case GRAMME_MAP:
        gr_text_add(to, map ? "{" : "[");
        for (size_t i = 0; i < reply->count; i++) {
            gr_text_add(to, i == 0 ? "" : map && i % 2 == 1 ? ": " : ", ");
            gr_ask_write_json(to, &reply->item[i]);
        }
        gr_text_add(to, map ? "}" : "]");
        break;
    }
}

int gr_ask_write_backlogs(
    struct gr_writer *to, const char *prefix, const struct gramme_reply *reply)
{
    const struct gramme_reply *list = reply != NULL ? gr_ask_field(reply, "backlogs") : NULL;
    if (list == NULL)
        return 0;
    struct gr_table texts;
    gr_table_init(&texts, 1);
    for (size_t i = 0; i < list->count; i++) {
        const struct gramme_reply *item = &list->item[i];
        int64_t left_s = gr_ask_number(item, "seconds-left");
        struct gr_backlog_info info = {
            gr_ask_text(item, "name"), gr_ask_text(item, "unit"), gr_ask_text(item, "rate-unit")};
        struct gr_backlog backlog = {.left = gr_ask_number(item, "left"),
            .per_minute = gr_ask_number(item, "per-minute"),
            .left_s = left_s > 0 ? left_s : GR_PACE_UNKNOWN};
        if (gr_ask_field(item, "waits-for") != NULL)
            snprintf(backlog.awaits, sizeof backlog.awaits, "%s", gr_ask_text(item, "waits-for"));
        gr_text_print(to, "%s backlog %.200s\n", prefix, gr_table_backlog(&texts, &info, &backlog));
    }
    gr_table_deinit(&texts);
    return (int)list->count;
}

void gr_ask_print_json(const struct gramme_reply *reply)
{
    struct gr_writer text;
    gr_writer_init(&text, GR_OUTPUT_BYTES_MAX);
    gr_ask_write_json(&text, reply);
    gr_output_flush(&text);
}

// ---- INFO ------------------------------------------------------------------------------------

void gr_ask_status(const struct gr_options *options, const struct gr_status_member *member,
    int count, struct gr_arena *arena, struct gr_status_node *ret_node)
{
    for (int i = 0; i < count; i++) {
        struct gramme *client = gr_ask_open_at(options, member[i].address);
        const struct gramme_reply *reply = NULL;
        ret_node[i] = (struct gr_status_node){.member = member[i]};
        if (gr_ask(client, &reply, "INFO", NULL) == GRAMME_OK) {
            ret_node[i].info = gr_arena_copy(arena, gr_ask_bytes(reply->text));
        } else {
            char *error = gr_arena_take(arena, ERROR_BYTES);
            snprintf(error, ERROR_BYTES, "%s", gramme_error(client));
            ret_node[i].error = error;
        }
        gramme_close(client);
    }
}

enum gramme_outcome gr_ask_members(
    struct gramme *client, struct gr_status_member *ret_member, int max, int *ret_count)
{
    const struct gramme_reply *reply = NULL;
    enum gramme_outcome outcome = gr_ask(client, &reply, "INFO", "members", NULL);
    if (outcome != GRAMME_OK)
        return outcome;
    int count = 0;
    while (count < max && gr_info_member(gr_ask_bytes(reply->text), count, &ret_member[count]))
        count++;
    *ret_count = count;
    return GRAMME_OK;
}

int gr_ask_listed(
    const struct gr_options *options, struct gr_status_member *ret_member, int max, int *ret_count)
{
    struct gramme *client = gr_ask_open(options);
    enum gramme_outcome outcome = gr_ask_members(client, ret_member, max, ret_count);
    int code = outcome == GRAMME_OK ? GR_EXIT_OK : gr_ask_failed(options, client, outcome);
    gramme_close(client);
    if (code == GR_EXIT_OK && *ret_count == 0)
        code = gr_complain(
            GR_EXIT_ERROR, "%s is not a Gramme node: its INFO reply lists no members", options->at);
    return code;
}

int gr_ask_cluster(
    const struct gr_options *options, struct gr_status_member *ret_member, int max, int *ret_count)
{
    int listed = 0, code = gr_ask_listed(options, ret_member, max, &listed);
    *ret_count = 0;
    for (int i = 0; i < listed; i++)
        if (!ret_member[i].has_left)
            ret_member[(*ret_count)++] = ret_member[i];
    return code;
}

int gr_ask_may(const struct gr_options *options, const char *command, const char *sub)
{
    struct gramme *client = gr_ask_open(options);
    enum gramme_outcome outcome = gr_ask(client, NULL, command, sub, NULL);
    int code = is_word(client, "NOPERM") ? gr_ask_failed(options, client, outcome) : GR_EXIT_OK;
    gramme_close(client);
    return code;
}
