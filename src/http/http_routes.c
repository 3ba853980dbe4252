// The routes of the HTTP API, and the ones that need only a few lines.
//
// Source: Riak KV's HTTP API, as its client libraries use it.
//
//   http_routes-1  Every route but the health checks names a command. It gets the ACL decision of that
//       command, with the same entry in the ACL log and the audit log.
//   http_routes-2  A path is split at its slashes before it is percent-decoded, so a key may contain
//       any byte. A plus sign in a path is a plus sign, unless http_dialect is riak.
//   http_routes-3  A bucket is not dropped through a path that ends with a slash. Clients and proxies
//       remove dot segments, so a request to delete the key `..` arrives with such a path.
//
// Owns nothing.
#include <string.h>

#include "api/json.h"
#include "http/http_inside.h"
#include "wire/resp.h"

// ---- simple routes ---------------------------------------------------------------------------

static void send_ok(struct gr_http *http)
{
    gr_http_respond(http, 200, "text/plain", gr_bytes_text("OK"));
}

static void send_health(struct gr_http *http, bool complete)
{
    const char *why = http->host.unready(http->host.host, complete);
    if (why != NULL)
        gr_http_fail(http, 503, "%s", why);
    else
        send_ok(http);
}

static void readyz(struct gr_http *http)
{
    send_health(http, false);
}

static void startupz(struct gr_http *http)
{
    send_health(http, true);
}

static void on_pong(struct gr_http *http, const struct gr_reply *reply)
{
    (void)reply;
    send_ok(http);
}

static void ping(struct gr_http *http)
{
    gr_http_call_text(http, GR_API_RUN, "PING", NULL, 0, on_pong);
}

// Riak's clients find the resources by these names.
static void root(struct gr_http *http)
{
    static const char *const resource[][2] = {{"riak_kv_wm_bucket_type", "/types"},
        {"riak_kv_wm_buckets", "/buckets"}, {"riak_kv_wm_keylist", "/buckets"},
        {"riak_kv_wm_object", "/buckets"}, {"riak_kv_wm_ping", "/ping"},
        {"riak_kv_wm_props", "/buckets"}, {"riak_kv_wm_stats", "/stats"}, {"gramme_admin", "/v1"},
        {"gramme_metrics", "/metrics"}};
    if (!gr_http_authorize(http, "PING", NULL, 0))
        return;
    bool is_browser = gr_http_accepts(http, "text/html");
    gr_http_begin(http, 200, is_browser ? gr_http_console_policy : NULL);
    gr_text_add(&http->output, "Vary: Accept\r\nLink: ");
    for (size_t i = 0; i < GR_COUNT(resource); i++) {
        gr_text_print(&http->output, "%s<%s>; rel=\"%s\"", i == 0 ? "" : ", ", resource[i][1],
            resource[i][0]);
        gr_text_print(
            &http->text, "%s\"%s\": \"%s\"", i == 0 ? "{" : ",\n ", resource[i][0], resource[i][1]);
    }
    gr_text_add(&http->output, "\r\n");
    gr_text_add(&http->text, "}\n");
    if (is_browser)
        gr_http_end(http, 200, "text/html; charset=utf-8", gr_http_console_page);
    else
        gr_http_end(http, 200, "application/json", gr_writer_bytes(&http->text));
}

static void on_metrics(struct gr_http *http, const struct gr_reply *reply)
{
    gr_http_respond(http, 200, "text/plain; version=0.0.4; charset=utf-8", reply->text);
}

static void metrics(struct gr_http *http)
{
    gr_http_call_text(http, GR_API_RUN, "INFO prometheus", NULL, 0, on_metrics);
}

static bool is_number(struct gr_bytes text)
{
    int64_t whole;
    if (!gr_decimal_read(gr_text_cut(&text, '.'), &whole))
        return false;
    for (size_t i = 0; i < text.size; i++)
        if (text.data[i] < '0' || text.data[i] > '9')
            return false;
    return true;
}

// `part` is empty, or a name within the line.
static void write_stat(
    struct gr_writer *to, struct gr_bytes name, struct gr_bytes part, struct gr_bytes value)
{
    if (!is_number(value) || value.data[value.size - 1] == '.')
        return;
    gr_text_print(to, "%s\"%.*s%s%.*s\": %.*s", to->size == 0 ? "{" : ",\n ", GR_TEXT_SHOWN(name),
        part.size > 0 ? "_" : "", GR_TEXT_SHOWN(part), GR_TEXT_SHOWN(value));
}

// Every number of INFO, but for the lines of members, whose names are only positions. The parts of a
// line such as "db0:keys=1" become "db0_keys".
static void on_stats(struct gr_http *http, const struct gr_reply *reply)
{
    static const char *const texts[] = {"config_file", "run_id", "gramme_node", "gramme_set_aside",
        "gramme_frame_version_awaits", "gramme_horizon_awaits", "gramme_secret_awaits"};
    if (http->host.node(http->host.host).is_riak) // clients choose their requests by it
        gr_text_add(&http->text, "{\"riak_kv_version\": \"2.2.3\"");
    for (struct gr_bytes info = reply->text; info.size > 0;) {
        struct gr_bytes line = gr_text_cut(&info, '\n'), value = gr_text_cut(&line, '\r');
        struct gr_bytes name = gr_text_cut(&value, ':');
        bool is_text = gr_text_begins(value, "name=");
        for (size_t i = 0; i < GR_COUNT(texts); i++)
            is_text |= gr_text_is(name, texts[i]);
        if (!is_text)
            write_stat(&http->text, name, gr_bytes(NULL, 0), value);
        while (!is_text && value.size > 0) {
            struct gr_bytes number = gr_text_cut(&value, ','), part = gr_text_cut(&number, '=');
            write_stat(&http->text, name, part, number);
        }
    }
    gr_text_add(&http->text, http->text.size == 0 ? "{}\n" : "}\n");
    gr_http_send_json(http);
}

static void stats(struct gr_http *http)
{
    gr_http_call_text(http, GR_API_RUN, "INFO all", NULL, 0, on_stats);
}

static void unsupported(struct gr_http *http)
{
    if (!gr_http_authorize(http, "PING", NULL, 0))
        return;
    gr_http_fail(http, 501, "%s", http->request.route->refusal);
}

static void admin_index(struct gr_http *http);

// ---- the table -------------------------------------------------------------------------------

// clang-format off
#define READS (GR_GET | GR_HEAD)
#define ANY (READS | GR_PUT | GR_POST | GR_DELETE)
#define ROUTE(methods, pattern, command, operation, start) \
    {methods, pattern, command, GR_OPERATION_##operation, start, NULL}
#define REFUSED(pattern, why) {ANY, pattern, "PING", GR_OPERATION_OTHER, unsupported, why}

static const char data_types[] =
    "Riak's data types are not supported; use counters and collections on the Redis port";
static const char search[] = "search is not supported; list the keys of a bucket instead";

const struct gr_http_route gr_http_routes[] = {
    ROUTE(READS, "buckets/*/keys/*", "GR.GET", READ, gr_http_get_object),
    ROUTE(GR_PUT | GR_POST, "buckets/*/keys/*", "GR.PUT", WRITE, gr_http_put_object),
    ROUTE(GR_DELETE, "buckets/*/keys/*", "GR.DEL", WRITE, gr_http_delete_object),
    ROUTE(GR_POST, "buckets/*/keys", "GR.PUT", WRITE, gr_http_put_object),
    ROUTE(GR_GET, "buckets/*/keys", "SCAN", SCAN, gr_http_list_keys),
    ROUTE(GR_GET, "buckets", "GR.BUCKET LIST", SCAN, gr_http_list_buckets),
    ROUTE(READS, "buckets/*/props", "GR.BUCKET GET", OTHER, gr_http_get_props),
    ROUTE(GR_PUT, "buckets/*/props", "GR.BUCKET SET", OTHER, gr_http_put_props),
    ROUTE(GR_DELETE, "buckets/*/props", "GR.BUCKET RESET", OTHER, gr_http_change_bucket),
    ROUTE(GR_DELETE, "buckets/*", "GR.BUCKET DROP", OTHER, gr_http_change_bucket),
    ROUTE(READS, "types/default/props", "GR.BUCKET GET", OTHER, gr_http_get_props),
    ROUTE(READS, "", "PING", OTHER, root),
    ROUTE(READS, "ping", "PING", OTHER, ping),
    ROUTE(READS, "stats", "INFO", OTHER, stats),
    ROUTE(READS, "metrics", "INFO", OTHER, metrics),
    ROUTE(READS, "livez", NULL, OTHER, send_ok),
    ROUTE(READS, "readyz", NULL, OTHER, readyz),
    ROUTE(READS, "startupz", NULL, OTHER, startupz),
    ROUTE(READS, "v1", "PING", OTHER, admin_index),
    ROUTE(READS, "v1/members", "INFO", OTHER, gr_http_admin_members),
    ROUTE(READS, "v1/ring", "GR.CLUSTER SHOW", OTHER, gr_http_admin_show),
    ROUTE(READS, "v1/ring/partitions", "GR.CLUSTER RING", OTHER, gr_http_admin_show),
    ROUTE(READS, "v1/ring/history", "GR.CLUSTER HISTORY", OTHER, gr_http_admin_show),
    ROUTE(READS, "v1/transfers", "GR.CLUSTER TRANSFERS", OTHER, gr_http_admin_report),
    ROUTE(READS, "v1/hints", "GR.HINTS", OTHER, gr_http_admin_report),
    ROUTE(READS, "v1/repair", "GR.REPAIR STATUS", OTHER, gr_http_admin_report),
    ROUTE(GR_POST, "v1/repair/run", "GR.REPAIR RUN", OTHER, gr_http_admin_show),
    ROUTE(GR_POST, "v1/repair/scrub", "GR.REPAIR SCRUB", OTHER, gr_http_admin_show),
    ROUTE(READS, "v1/settings", "GR.CLUSTER SETTINGS", OTHER, gr_http_admin_show),
    ROUTE(GR_PUT, "v1/settings/*", "GR.CLUSTER SET", OTHER, gr_http_admin_set),
    ROUTE(READS, "v1/plan", "GR.CLUSTER PLAN", OTHER, gr_http_admin_show),
    ROUTE(GR_POST, "v1/plan", "GR.CLUSTER STAGE", OTHER, gr_http_admin_stage),
    ROUTE(GR_DELETE, "v1/plan", "GR.CLUSTER CANCEL", OTHER, gr_http_admin_show),
    ROUTE(GR_POST, "v1/plan/commit", "GR.CLUSTER COMMIT", OTHER, gr_http_admin_commit),
    ROUTE(READS, "v1/key", "GR.GET", READ, gr_http_admin_key),
    ROUTE(READS, "v1/key/siblings", "GR.GET", READ, gr_http_admin_key),
    ROUTE(READS, "v1/key/where", "GR.WHERE", OTHER, gr_http_admin_key),
    ROUTE(READS, "v1/key/explain", "GR.EXPLAIN", OTHER, gr_http_admin_key),
    ROUTE(READS | GR_POST, "v1/demo", "GR.LINK", OTHER, gr_http_admin_demo),
    REFUSED("buckets/*/keys/*/**", "link walking is not supported; links are only stored. If this "
        "is one key, write each slash in it as %2F"),
    REFUSED("buckets/*/index/**", "secondary indexes are not supported; keep the keys in a set"),
    REFUSED("buckets/*/counters/**", data_types),
    REFUSED("buckets/*/datatypes/**", data_types),
    REFUSED("riak/**", "Riak's old URLs are not supported; use /buckets/BUCKET/keys/KEY"),
    REFUSED("mapred/**", "MapReduce is not supported; read the keys and process them in the client"),
    REFUSED("search/**", search),
    REFUSED("solr/**", search),
    {GR_PUT, "types/default/props", "PING", GR_OPERATION_OTHER, unsupported,
        "the defaults of new buckets are the cluster's settings; see /v1/settings"},
};
// clang-format on

const size_t gr_http_route_count = GR_COUNT(gr_http_routes);

static const char *const method_names[] = {"GET", "HEAD", "PUT", "POST", "DELETE"};

static void write_methods(struct gr_writer *to, unsigned methods)
{
    for (unsigned i = 0; i < GR_COUNT(method_names); i++)
        if (methods >> i & 1)
            gr_text_print(
                to, "%s%s", (methods & ((1u << i) - 1)) != 0 ? ", " : "", method_names[i]);
}

// The table of routes.
static void admin_index(struct gr_http *http)
{
    if (!gr_http_authorize(http, "PING", NULL, 0))
        return;
    for (const struct gr_http_route *at = gr_http_routes; at < gr_http_routes + gr_http_route_count;
        at++) {
        if (at->refusal != NULL)
            continue;
        gr_text_print(&http->text, "%s{\"path\": \"/%s\", \"methods\": \"",
            http->text.size == 0 ? "[" : ",\n ", at->pattern);
        write_methods(&http->text, at->methods);
        gr_text_print(&http->text, at->command != NULL ? "\", \"command\": \"%s\"}" : "\"%s}",
            at->command != NULL ? at->command : ", \"command\": null");
    }
    gr_text_add(&http->text, "]\n");
    gr_http_send_json(http);
}

// ---- finding the route -----------------------------------------------------------------------

// `path` has no slash at either end. `ret_name` receives what the stars stand for.
static bool matches(const char *text, struct gr_bytes path, struct gr_bytes ret_name[2])
{
    struct gr_bytes pattern = gr_bytes_text(text);
    size_t names = 0;
    while (pattern.size > 0) {
        struct gr_bytes wanted = gr_text_cut(&pattern, '/');
        if (wanted.size == 2 && wanted.data[0] == '*')
            return true;
        struct gr_bytes segment = gr_text_cut(&path, '/');
        if (wanted.data[0] == '*' && segment.size > 0)
            ret_name[names++] = segment;
        else if (!gr_bytes_equal(wanted, segment))
            return false;
    }
    return path.size == 0;
}

// Removes the slashes at both ends, and the bucket type. False: the request has been answered.
static bool shorten(struct gr_http *http, struct gr_bytes *path)
{
    if (path->size == 0 || path->data[0] != '/') {
        gr_http_fail(http, 400, "the request target must be a path that begins with a slash");
        return false;
    }
    size_t ends = 1 + (path->size > 1 && path->data[path->size - 1] == '/');
    *path = gr_bytes(path->data + 1, path->size - ends);
    if (!gr_text_begins(*path, "types/"))
        return true;
    struct gr_bytes rest = gr_bytes(path->data + 6, path->size - 6), type = gr_text_cut(&rest, '/');
    if (!gr_bytes_equal(type, gr_bytes_text("default"))) {
        gr_http_fail(http, 404,
            "unknown bucket type '%.*s': the only type is 'default', and each bucket has its own "
            "properties",
            GR_TEXT_SHOWN(type));
        return false;
    }
    http->request.has_type = gr_text_begins(rest, "buckets");
    *path = http->request.has_type ? rest : *path;
    return true;
}

bool gr_http_check_names(struct gr_http *http)
{
    struct gr_http_request *request = &http->request;
    const char *why = gr_bucket_check_name(request->bucket);
    if (why == NULL && request->key.size > GR_KEY_BYTES_MAX)
        why = gr_err_info(GR_ERR_LIMIT_KEY)->text;
    if (why != NULL)
        gr_http_fail(http, 400, "%s", why);
    else
        request->call.bucket = request->bucket;
    return why == NULL;
}

// http_routes-2.
static bool take_names(struct gr_http *http, const struct gr_bytes name[2])
{
    struct gr_http_request *request = &http->request;
    struct gr_bytes query;
    bool is_riak = http->host.node(http->host.host).is_riak;
    if (!gr_http_decode(&http->arena, name[0], is_riak, &request->bucket) ||
        !gr_http_decode(&http->arena, name[1], is_riak, &request->key) ||
        !gr_http_decode(&http->arena, request->query, true, &query)) {
        gr_http_fail(
            http, 400, "the URL has a percent sign that two hexadecimal digits do not follow");
        return false;
    }
    return !gr_text_begins(gr_bytes_text(request->route->pattern), "buckets/") ||
           gr_http_check_names(http);
}

// http_routes-3. False: the request has been answered.
static bool check_drop(struct gr_http *http)
{
    const struct gr_http_request *request = &http->request;
    if (strcmp(request->route->pattern, "buckets/*") != 0 ||
        request->path.data[request->path.size - 1] != '/')
        return true;
    gr_http_fail(http, 400,
        "nothing was deleted: the path ends with a slash, as it does after a client has removed the "
        "key '..' from it. To drop the whole bucket, omit the final slash");
    return false;
}

bool gr_http_find_route(struct gr_http *http)
{
    struct gr_http_request *request = &http->request;
    struct gr_bytes path = request->path;
    unsigned allowed = 0;
    if (!shorten(http, &path))
        return false;
    for (size_t i = 0; i < gr_http_route_count; i++) {
        const struct gr_http_route *route = &gr_http_routes[i];
        struct gr_bytes name[2] = {{0}};
        if (!matches(route->pattern, path, name) ||
            (route->refusal != NULL && allowed != 0 && route->methods == ANY))
            continue;
        if (route->command == NULL && http->parser.method == HTTP_OPTIONS)
            request->method = GR_GET; // the default of HAProxy's health checks
        if (route->methods & request->method) {
            request->route = route;
            return check_drop(http) && take_names(http, name);
        }
        allowed |= route->methods;
    }
    if (allowed == 0) {
        gr_http_fail(http, 404, "there is no resource %.*s; /v1 lists all routes",
            GR_TEXT_SHOWN(request->path));
        return false;
    }
    write_methods(&http->text, allowed);
    request->kept = gr_arena_copy(&http->arena, gr_writer_bytes(&http->text));
    gr_http_fail(http, 405, "the allowed methods are %.*s", GR_TEXT_SHOWN(request->kept));
    return false;
}
