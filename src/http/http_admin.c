// The admin routes under /v1.
//
//   http_admin-1  A route returns the JSON of the `gramme` command that does the same with -o json.
//   http_admin-2  A route about all members has an entry for each. That of a member that has not
//       answered says why.
//
// Owns nothing.
#include <jansson.h>
#include <stdio.h>

#include "api/json.h"
#include "api/status.h"
#include "http/http_inside.h"

static void send_text(struct gr_http *http, const char *json)
{
    gr_text_add(&http->text, json);
    gr_http_send_json(http);
}

static void on_shown(struct gr_http *http, const struct gr_reply *reply)
{
    if (reply->type == GR_REPLY_SIMPLE)
        gr_text_add(&http->text, "{\"ok\": true}");
    else
        gr_json_write_reply(&http->text, reply);
    send_text(http, "\n");
}

static void on_no_plan(struct gr_http *http, const struct gr_reply *error)
{
    if (http->request.failure.has_no_plan)
        gr_http_fail(http, http->request.method == GR_POST ? 409 : 404, "nothing is staged");
    else
        gr_http_fail_with(http, error);
}

void gr_http_admin_show(struct gr_http *http)
{
    http->request.failed = on_no_plan;
    gr_http_call_text(http, GR_API_RUN, http->request.route->command, NULL, 0, on_shown);
}

// ---- all members (http_admin-2) --------------------------------------------------------------

static void ask_members(struct gr_http *http, const struct gr_reply *reply)
{
    http->request.kept = gr_arena_copy(&http->arena, reply->text);
    http->state = GR_HTTP_WAITING;
    http->host.report(http->host.host, http->request.report);
}

void gr_http_admin_members(struct gr_http *http)
{
    http->request.report = GR_REPORT_INFO;
    gr_http_call_text(http, GR_API_RUN, "INFO members", NULL, 0, ask_members);
}

void gr_http_admin_report(struct gr_http *http)
{
    struct gr_http_request *request = &http->request;
    while (strcmp(gr_report_command(request->report), request->route->command) != 0)
        request->report++;
    if (gr_http_authorize(http, request->route->command, NULL, 0))
        ask_members(http, &(struct gr_reply){0});
}

// NULL: *ret_error says why there is none.
static const struct gr_reply *reply_of(
    struct gr_http *http, const struct gr_member_report *report, const char **ret_error)
{
    const struct gr_reply *reply = NULL;
    struct gr_reply_parser parser;
    size_t used = 0;
    *ret_error = report->error;
    if (report->error != NULL)
        return NULL;
    gr_reply_parser_init(&parser, &http->arena, report->reply.size + 1);
    if (gr_reply_parse(&parser, report->reply, &used, &reply) != GR_REPLY_WHOLE) {
        *ret_error = "the node's reply is malformed";
    } else if (reply->type == GR_REPLY_ERROR) {
        char *text = gr_arena_take_zero(&http->arena, reply->text.size + 1);
        *ret_error = reply->text.size > 0 ? memcpy(text, reply->text.data, reply->text.size) : text;
    }
    gr_reply_parser_deinit(&parser);
    return *ret_error == NULL ? reply : NULL;
}

// request.kept has this node's INFO members.
static void send_status(struct gr_http *http, const struct gr_member_report *report, uint32_t count)
{
    struct gr_status_node *node = gr_arena_array(&http->arena, struct gr_status_node, count);
    int nodes = 0;
    for (; nodes < (int)count && gr_info_member(http->request.kept, nodes, &node[nodes].member);
        nodes++) {
        const struct gr_reply *reply = NULL;
        node[nodes].error = "the node has left the cluster";
        for (uint32_t i = 0; i < count; i++)
            if (strcmp(report[i].name, node[nodes].member.name) == 0)
                reply = reply_of(http, &report[i], &node[nodes].error);
        node[nodes].info = reply != NULL ? reply->text : gr_bytes(NULL, 0);
    }
    gr_status_write_json(&http->text, node, nodes);
    gr_http_send_json(http);
}

void gr_http_admin_reported(
    struct gr_http *http, const struct gr_member_report *report, uint32_t count)
{
    static const char *const field[GR_REPORTS] = {
        [GR_REPORT_HINTS] = "owes", [GR_REPORT_TRANSFERS] = "transfers"};
    const char *name = field[http->request.report];
    if (http->request.report == GR_REPORT_INFO) {
        send_status(http, report, count);
        return;
    }
    gr_write_u8(&http->text, '[');
    for (uint32_t i = 0; i < count; i++) {
        const char *error = NULL;
        const struct gr_reply *reply = reply_of(http, &report[i], &error);
        gr_text_add(&http->text, i == 0 ? "" : ",\n ");
        if (reply != NULL && name == NULL) { // it names its node itself
            gr_json_write_reply(&http->text, reply);
            continue;
        }
        gr_text_add(&http->text, "{\"node\": ");
        gr_json_write_text(&http->text, report[i].name);
        gr_text_print(&http->text, ", \"%s\": ", reply != NULL ? name : "error");
        if (reply != NULL)
            gr_json_write_reply(&http->text, reply);
        else
            gr_json_write_text(&http->text, error);
        gr_write_u8(&http->text, '}');
    }
    send_text(http, "]\n");
}

// ---- changes ---------------------------------------------------------------------------------

// The body's fields with these names, as far as it has them. The first `needed` must be there.
// Returns how many there are, or -1 if the request has been answered.
static int read_fields(struct gr_http *http, const char *const *name, size_t count, size_t needed,
    struct gr_bytes *ret)
{
    json_t *root = gr_http_json_body(http);
    size_t found = 0, at = 0;
    if (root == NULL)
        return -1;
    for (; at < count; at++) {
        const json_t *value = json_object_get(root, name[at]);
        ret[found] = gr_http_json_word(http, value);
        if (ret[found].data == NULL && (value != NULL || at < needed))
            break;
        found += value != NULL;
    }
    bool has_others = json_object_size(root) != found;
    json_decref(root);
    if (at < count)
        gr_http_fail(http, 400, "the field \"%s\" must be a string or a whole number", name[at]);
    else if (has_others)
        gr_http_fail(http, 400, "the body has an unknown field");
    return at < count || has_others ? -1 : (int)found;
}

static void show_plan(struct gr_http *http, const struct gr_reply *reply)
{
    (void)reply;
    gr_http_call_text(http, GR_API_TRUSTED, "GR.CLUSTER PLAN", NULL, 0, on_shown);
}

// The replication factor is only staged.
void gr_http_admin_set(struct gr_http *http)
{
    struct gr_bytes word[2] = {http->request.bucket};
    if (read_fields(http, (const char *const[]){"value"}, 1, 1, &word[1]) > 0)
        gr_http_call_text(http, GR_API_RUN, "GR.CLUSTER SET", word, 2,
            gr_text_is(word[0], "n") ? show_plan : on_shown);
}

void gr_http_admin_stage(struct gr_http *http)
{
    static const char *const name[] = {"change", "node", "weight", "site", "rack"};
    struct gr_bytes word[GR_COUNT(name)];
    int count = read_fields(http, name, GR_COUNT(name), 2, word);
    if (count > 0)
        gr_http_call_text(http, GR_API_RUN, "GR.CLUSTER STAGE", word, (uint32_t)count, show_plan);
}

static void on_committed(struct gr_http *http, const struct gr_reply *reply)
{
    (void)reply;
    gr_http_send_json(http);
}

// Always with the name of a plan, so that the response describes what was committed.
static void on_plan(struct gr_http *http, const struct gr_reply *plan)
{
    struct gr_bytes name = http->request.kept;
    gr_text_add(&http->text, "{\"ok\": true, \"what\": ");
    gr_json_write_reply(&http->text, gr_reply_field(plan, "what"));
    gr_text_add(&http->text, "}\n");
    http->request.kept = gr_bytes(NULL, 0);
    gr_http_call_text(http, GR_API_RUN, "GR.CLUSTER COMMIT",
        name.size > 0 ? &name : &gr_reply_field(plan, "plan")->text, 1, on_committed);
}

void gr_http_admin_commit(struct gr_http *http)
{
    if ((http->body.size > 0 &&
            read_fields(http, (const char *const[]){"plan"}, 1, 0, &http->request.kept) < 0) ||
        !gr_http_authorize(http, "GR.CLUSTER COMMIT", NULL, 0))
        return;
    http->request.failed = on_no_plan;
    gr_http_call_text(http, GR_API_TRUSTED, "GR.CLUSTER PLAN", NULL, 0, on_plan);
}

// ---- one key ---------------------------------------------------------------------------------

static void write_sibling(struct gr_writer *to, const struct gr_http_sibling *sibling)
{
    gr_text_add(to, "{\"dot\": ");
    gr_json_write_bytes(to, sibling->dot);
    gr_text_print(to, ", \"vtag\": \"%.*s\", \"origin\": %lld, \"expires\": %lld, \"headers\": ",
        GR_HTTP_TAG_BYTES, sibling->tag, (long long)sibling->modified.ms,
        (long long)sibling->expires.ms);
    gr_json_write_reply(to, sibling->headers);
    gr_text_add(to, ", \"value\": ");
    gr_json_write_bytes(to, sibling->value);
    gr_write_u8(to, '}');
}

static void on_key(struct gr_http *http, const struct gr_reply *reply)
{
    struct gr_http_object object = gr_http_object_of(http, reply);
    bool in_detail = strcmp(http->request.route->pattern, "v1/key") != 0;
    if (object.collection != NULL) {
        gr_http_send_object(http, &object, 200);
        return;
    }
    gr_text_add(&http->text, "{\"key\": ");
    gr_json_write_bytes(&http->text, http->request.key);
    gr_text_add(&http->text, in_detail ? ", \"siblings\": [" : ", \"values\": [");
    for (uint32_t i = 0; i < object.count; i++) {
        gr_text_add(&http->text, i == 0 ? "" : ", ");
        if (in_detail)
            write_sibling(&http->text, &object.sibling[i]);
        else
            gr_json_write_bytes(&http->text, object.sibling[i].value);
    }
    gr_text_add(&http->text, "], \"context\": ");
    gr_json_write_bytes(&http->text, object.context);
    send_text(http, "}\n");
}

// The key is a parameter, because a browser would resolve the keys "." and ".." in a path.
void gr_http_admin_key(struct gr_http *http)
{
    struct gr_http_request *request = &http->request;
    request->key = gr_http_parameter(http, "key");
    request->bucket = gr_http_parameter(http, "bucket");
    if (request->bucket.data == NULL)
        request->bucket = gr_bytes_text(GR_BUCKET_FIRST);
    if (request->key.size == 0)
        gr_http_fail(http, 400, "the parameter key is missing");
    else if (!gr_http_check_names(http) || !gr_http_read_parameters(http, " r pr "))
        return;
    else if (request->route->operation == GR_OPERATION_READ)
        gr_http_read_object(http, GR_API_RUN, on_key);
    else
        gr_http_call_text(http, GR_API_RUN, request->route->command, &request->key, 1, on_shown);
}

// ---- the demo --------------------------------------------------------------------------------

// The demo's status has a head line, then a line "NAME STATE ..." for each node, then two more.
static void send_demo_status(struct gr_http *http, struct gr_bytes lines)
{
    gr_text_add(&http->text, "{\"demo\": true, \"nodes\": [");
    (void)gr_text_cut(&lines, '\n');
    for (bool first = true; lines.size > 0 && !gr_text_begins(lines, "directory "); first = false) {
        struct gr_bytes line = gr_text_cut(&lines, '\n');
        gr_text_add(&http->text, first ? "{\"name\": " : ", {\"name\": ");
        gr_json_write_bytes(&http->text, gr_text_cut(&line, ' '));
        line = gr_text_strip(line);
        gr_text_add(&http->text, ", \"state\": ");
        gr_json_write_bytes(&http->text, gr_text_cut(&line, ' '));
        gr_text_print(&http->text, ", \"partitioned\": %s}",
            line.size > 0 && line.data[line.size - 1] != '-' ? "true" : "false");
    }
    send_text(http, "]}\n");
}

void gr_http_admin_demo_answered(struct gr_http *http, struct gr_bytes answer)
{
    struct gr_bytes last = {0};
    for (struct gr_bytes rest = answer; rest.size > 0;)
        last = gr_text_cut(&rest, '\n');
    if (gr_text_begins(last, "error: "))
        gr_http_fail(
            http, 409, "%.*s", (int)GR_MIN(last.size - 7, 400u), (const char *)last.data + 7);
    else if (!gr_text_is(last, "ok"))
        gr_http_fail(http, 503, "the demo has not answered");
    else if (http->request.method == GR_POST)
        send_text(http, "{\"ok\": true}\n");
    else
        send_demo_status(http, answer);
}

// False: the request has been answered.
static bool read_action(struct gr_http *http, char *ret_line, size_t size)
{
    static const char *const name[] = {"action", "nodes"};
    struct gr_bytes word[GR_COUNT(name)] = {{0}};
    if (read_fields(http, name, GR_COUNT(name), 1, word) < 0)
        return false;
    bool good = gr_text_is(word[0], "kill") || gr_text_is(word[0], "start") ||
                gr_text_is(word[0], "split") || gr_text_is(word[0], "heal");
    for (size_t i = 0; i < word[1].size; i++)
        good &= strchr("n0123456789,|/", word[1].data[i]) != NULL;
    if (!good || word[1].size > 128) {
        gr_http_fail(http, 400,
            "the action must be kill, start, split or heal, with nodes such as \"2\" or \"1|2,3\"");
        return false;
    }
    snprintf(ret_line, size, "%.*s%s%.*s", GR_TEXT_SHOWN(word[0]), word[1].size > 0 ? " " : "",
        GR_TEXT_SHOWN(word[1]));
    return true;
}

void gr_http_admin_demo(struct gr_http *http)
{
    if (!gr_http_authorize(http, "GR.LINK HEAL", NULL, 0))
        return;
    char line[160] = "status";
    if (http->host.demo == NULL && http->request.method != GR_POST) {
        send_text(http, "{\"demo\": false}\n");
    } else if (http->host.demo == NULL) {
        gr_http_fail(http, 404, "this node was not started by `gramme demo`");
    } else if (http->request.method != GR_POST || read_action(http, line, sizeof line)) {
        http->state = GR_HTTP_WAITING;
        http->host.demo(http->host.host, line);
    }
}
