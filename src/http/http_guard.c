// Decides whether a request may run: its Host, its Origin and its login.
//
// A node on loopback needs no password, and a browser sends stored credentials by itself. Any web
// page that the operator visits could therefore make requests in the operator's name.
//
// Source: RFC 6454 (Origin), RFC 7617 (Basic authentication).
//
//   http_guard-1  A request other than GET and HEAD is refused if its Origin is not its own Host.
//   http_guard-2  A loopback listener accepts only a local Host. Otherwise a foreign name that resolves
//       to 127.0.0.1 would be the page's own origin (DNS rebinding). Another listener does the same for
//       a request that is admitted only because it comes from loopback. The names in tls_names count
//       as local, because the operator controls them.
//   http_guard-3  Every request is authenticated on its own, because a proxy sends the requests of
//       different users over one connection. The password is not checked again while the header and
//       the users are unchanged.
//   http_guard-4  A connection without a user is closed after each response.
//   http_guard-5  A connection above maxclients can make one request, for a health check or the metrics.
//       Otherwise a busy node would fail its liveness probe, and be restarted.
//
// Owns: http->credentials.
#include "http/http_inside.h"
#include "wire/base64.h"

static bool equal_any_case(struct gr_bytes a, struct gr_bytes b)
{
    for (size_t i = 0; a.size == b.size && i < a.size; i++)
        if (a.data[i] != b.data[i] && ((a.data[i] ^ b.data[i]) != 0x20 || (a.data[i] | 0x20) < 'a'))
            return false;
    return a.size == b.size;
}

// http_guard-2. Any port will do, because a tunnel may use another one.
static bool is_local(const struct gr_http *http, struct gr_bytes host)
{
    if (gr_text_begins(host, "[::1]"))
        return true;
    struct gr_bytes name = gr_text_cut(&host, ':');
    bool is_number = gr_text_begins(name, "127.");
    for (size_t i = 0; i < name.size; i++)
        is_number &= name.data[i] == '.' || (name.data[i] >= '0' && name.data[i] <= '9');
    for (struct gr_bytes names = http->config.own_names; names.size > 0 && name.size > 0;)
        if (equal_any_case(name, gr_text_strip(gr_text_cut(&names, ','))))
            return true;
    size_t tail = GR_MIN(name.size, strlen(".localhost"));
    return is_number || gr_text_is(name, "localhost") ||
           gr_text_is(gr_bytes(name.data + name.size - tail, tail), ".localhost") ||
           equal_any_case(name, gr_bytes_text(http->config.own_host));
}

// http_guard-1. The scheme may differ, because a proxy may end TLS.
static bool is_own_origin(struct gr_bytes origin, struct gr_bytes host)
{
    size_t scheme = gr_text_begins(origin, "http://")    ? 7
                    : gr_text_begins(origin, "https://") ? 8
                                                         : 0;
    return scheme > 0 && equal_any_case(gr_bytes(origin.data + scheme, origin.size - scheme), host);
}

// http_guard-2. False: the request has been answered.
static bool check_local(struct gr_http *http)
{
    struct gr_bytes host = http->request.host;
    if (host.data == NULL || is_local(http, host))
        return true;
    gr_http_fail(http, 403, "the Host '%.*s' is not a loopback address; use 127.0.0.1 or localhost",
        GR_TEXT_SHOWN(host));
    return false;
}

// False: the request has been answered.
static bool check_source(struct gr_http *http)
{
    const struct gr_http_request *request = &http->request;
    struct gr_bytes host = request->host, origin = gr_http_header(http, "origin");
    bool needs_local =
        http->config.hosts == GR_HTTP_HOSTS_LOCAL ||
        (http->config.hosts == GR_HTTP_HOSTS_LOCAL_OR_LOGIN && request->route->command != NULL &&
            gr_http_header(http, "authorization").data == NULL);
    if (needs_local && !check_local(http))
        return false;
    if (host.data == NULL && !request->is_old)
        gr_http_fail(http, 400, "the header Host is missing");
    else if (origin.data != NULL && !(request->method & (GR_GET | GR_HEAD)) &&
             (host.data == NULL || !is_own_origin(origin, host)))
        gr_http_fail(http, 403, "requests from the Origin '%.*s' may not change anything",
            GR_TEXT_SHOWN(origin));
    else
        return true;
    return false;
}

// http_guard-5. False: the request has been answered.
static bool check_room(struct gr_http *http)
{
    const struct gr_http_route *route = http->request.route;
    if (!http->config.is_spare)
        return true;
    http->is_probe = route->command == NULL || strcmp(route->pattern, "metrics") == 0;
    if (http->is_probe)
        return true;
    gr_http_write_refusal(&http->output, GR_REFUSAL_FULL);
    gr_http_finish(http, 503);
    return false;
}

bool gr_http_is_refused(const struct gr_http *http)
{
    return http->config.is_spare && !http->is_probe;
}

// ---- logging in ------------------------------------------------------------------------------

// http_guard-2. Credentials prove nothing if the user accepts any password.
static void admit_user(struct gr_http *http)
{
    bool needs_local = http->config.hosts == GR_HTTP_HOSTS_LOCAL_OR_LOGIN &&
                       http->request.route->command != NULL &&
                       http->host.needs_loopback(http->host.host);
    if (!needs_local || check_local(http))
        http->request.admit(http);
}

static void on_logged_in(struct gr_http *http, const struct gr_reply *reply)
{
    (void)reply;
    gr_write_bytes(&http->credentials, gr_http_header(http, "authorization"));
    admit_user(http);
}

static void log_in(struct gr_http *http, struct gr_bytes authorization)
{
    struct gr_bytes scheme = gr_text_cut(&authorization, ' ');
    struct gr_bytes password = gr_base64_read(
        &http->arena, gr_http_url_base64(&http->arena, gr_text_strip(authorization)));
    if (!gr_text_is(scheme, "basic") || password.size == 0 ||
        memchr(password.data, ':', password.size) == NULL) {
        gr_http_fail(http, 401, "the header Authorization must use Basic authentication");
        return;
    }
    struct gr_bytes word[2] = {gr_text_cut(&password, ':'), password};
    if (word[0].size == 0)
        word[0] = gr_bytes_text("default");
    gr_http_call_text(http, GR_API_RUN, "AUTH", word, 2, on_logged_in);
}

void gr_http_guard(struct gr_http *http, void (*admit)(struct gr_http *http))
{
    struct gr_http_request *request = &http->request;
    request->keeps_alive &= !http->config.is_spare;
    if (!gr_http_find_route(http) || !check_room(http) || !check_source(http))
        return;
    struct gr_bytes authorization = gr_http_header(http, "authorization");
    uint64_t users_version = http->host.node(http->host.host).users_version;
    request->admit = admit;
    if (authorization.size > 0 && users_version == http->users_version &&
        gr_bytes_equal(authorization, gr_writer_bytes(&http->credentials))) { // http_guard-3
        admit_user(http);
        return;
    }
    gr_writer_clear(&http->credentials);
    http->users_version = users_version;
    bool has_user = http->host.log_out(http->host.host);
    if (request->route->command == NULL) {
        request->keeps_alive &= has_user; // http_guard-4
        admit(http);
    } else if (authorization.data != NULL) {
        log_in(http, authorization);
    } else if (has_user) {
        admit(http);
    } else {
        gr_http_fail(http, 401, "this node requires a user name and a password");
    }
}
