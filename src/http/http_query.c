// Refuses the query parameters that a route would otherwise ignore.
//
// Source: Riak KV's HTTP API, and the options of its get and put requests.
//
//   http_query-1  A route accepts its own parameters, and those that Riak defines for its resource. Riak's
//       clients send some that do not apply to the method, such as `w` in a GET.
//   http_query-2  A parameter of Riak that has no counterpart here is refused if its value asks for another
//       result than the default does.
//   http_query-3  The routes for probes, scrapers and browsers accept any query. They read no parameter and
//       change nothing, and a refused health check would restart the node.
//
// Owns nothing.
#include <string.h>

#include "http/http_inside.h"
#include "wire/resp.h"

#define OF_OBJECTS                                                                                 \
    "r pr w pw dw rw node_confirms notfound_ok basic_quorum returnbody vtag asis sloppy_quorum "   \
    "n_val sync_on_write timeout"

// http_query-1. Names with a space between. NULL: any (http_query-3).
static const char *accepted_by(const struct gr_http_route *route)
{
    if (route->start == gr_http_get_object)
        return OF_OBJECTS " max_age after";
    if (route->start == gr_http_put_object || route->start == gr_http_delete_object)
        return OF_OBJECTS;
    if (route->start == gr_http_list_keys)
        return "keys props limit continuation timeout";
    if (route->start == gr_http_list_buckets)
        return "buckets limit continuation timeout";
    if (route->start == gr_http_admin_key)
        return "key bucket r pr node_confirms timeout";
    if (route->refusal != NULL || strchr(route->pattern, '/') == NULL)
        return NULL;
    return strstr(route->pattern, "/props") != NULL ? "props keys timeout" : "timeout";
}

static bool is_among(struct gr_bytes name, const char *names)
{
    for (struct gr_bytes rest = gr_bytes_text(names); rest.size > 0;) {
        struct gr_bytes one = gr_text_cut(&rest, ' ');
        if (one.size == name.size &&
            strncasecmp((const char *)one.data, (const char *)name.data, name.size) == 0)
            return true;
    }
    return false;
}

// http_query-2. Why the value is refused, or NULL.
static const char *refusal_of(
    const struct gr_http *http, struct gr_bytes name, struct gr_bytes value)
{
    bool writes = !(http->request.method & (GR_GET | GR_HEAD));
    int64_t number;
    if (gr_text_is(value, "default"))
        return NULL;
    if (gr_text_is(name, "sloppy_quorum") && !gr_text_is(value, "true"))
        return "sloppy_quorum must be true; use pr and pw to require owners";
    if (gr_text_is(name, "sync_on_write") && writes && !gr_text_is(value, "backend"))
        return "sync_on_write must be backend; use dw to require synced replicas";
    if (gr_text_is(name, "n_val") &&
        (!gr_decimal_read(value, &number) || number != http->host.node(http->host.host).n))
        return "n_val must be the cluster's replication factor; use r and w to wait for fewer replicas";
    return NULL;
}

bool gr_http_check_query(struct gr_http *http)
{
    struct gr_bytes query = http->request.query;
    const char *accepted = query.size > 0 ? accepted_by(http->request.route) : NULL;
    while (accepted != NULL && query.size > 0) {
        struct gr_bytes value = gr_text_cut(&query, '&'), name = gr_text_cut(&value, '=');
        if (name.size + value.size > 0 && !is_among(name, accepted)) {
            gr_http_fail(http, 400, "unknown parameter '%.*s'; %s%s", GR_TEXT_SHOWN(name),
                gr_text_is(name, "ttl") && http->request.route->start == gr_http_put_object
                    ? "set a TTL with the header X-Gramme-Expires-In. The request accepts: "
                    : "the request accepts: ",
                accepted);
            return false;
        }
        const char *why = refusal_of(http, name, value);
        if (why != NULL) {
            gr_http_fail(http, 400, "the parameter %s", why);
            return false;
        }
    }
    return true;
}
