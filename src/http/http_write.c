// Writes and deletes an object (§4.4).
//
//     plain        GR.PUT, GR.DEL or DEL
//     conditional  WATCH, GR.GET, the conditions, then MULTI, GR.PUT OVERWRITE or DEL, EXEC
//
//   http_write-1  A request is authorized before its first effect. With returnbody, that includes
//       the read.
//   http_write-2  If the conditions prove that the client knows all that the key holds, the write is a
//       transaction that watches the key. Of concurrent such writes one succeeds, unless a failure
//       gives the key two coordinators. Other conditions are tested before an ordinary write.
//   http_write-3  A write that was acknowledged is answered with a success, even if its returnbody
//       cannot be read.
//   http_write-4  A PUT never replaces a hash or set. An owner refuses a write with a context. A bucket
//       without siblings writes without one, so the key's type is read first, if that is possible.
//   http_write-5  Every conditional write of a strict key is a transaction, so its conditions still hold when it takes
//       effect.
//   http_write-6  As in Riak, every PUT to a consistent bucket is conditional (http_conditions-4). Without
//       conditional headers it needs no transaction, so its response has a context.
//
// Owns nothing. Limits: ATTEMPTS_MAX transactions for one request.
#include "api/json.h"
#include "http/http_inside.h"
#include "wire/resp.h"

enum { ATTEMPTS_MAX = 16, NEW_KEY_BYTES = 22 };

static bool deletes(const struct gr_http *http)
{
    return http->request.method == GR_DELETE;
}

static bool is_strict(const struct gr_http *http)
{
    if (http->host.patterns->count == 0)
        return false;
    struct gr_key key = gr_key_make(http->request.bucket, http->request.key);
    return gr_patterns_state(http->host.patterns, &key) != GR_PATTERN_OFF;
}

static struct gr_bytes context_of(struct gr_http *http)
{
    return gr_http_url_base64(&http->arena, gr_http_header(http, "x-riak-vclock"));
}

// ---- the response ----------------------------------------------------------------------------

// request.kept has the context of the write, if it has one.
static void send_written(struct gr_http *http, const struct gr_reply *unused)
{
    (void)unused;
    int status = http->request.is_created ? 201 : 204;
    gr_http_begin(http, status, NULL);
    gr_http_write_location(http);
    gr_http_write_context(&http->output, http->request.kept);
    gr_http_end(http, status, GR_HTTP_EMPTY_TYPE, gr_bytes(NULL, 0));
}

static void on_read_back(struct gr_http *http, const struct gr_reply *reply)
{
    struct gr_http_object object = gr_http_object_of(http, reply);
    if (object.count == 0)
        send_written(http, NULL);
    else
        gr_http_send_object(http, &object, http->request.is_created ? 201 : 200);
}

static void on_written(struct gr_http *http, const struct gr_reply *reply)
{
    struct gr_http_request *request = &http->request;
    if (reply->type == GR_REPLY_INTEGER && reply->integer == 0) {
        gr_http_fail(http, 404, "not found");
        return;
    }
    if (!request->overwrites && !deletes(http))
        request->kept = gr_arena_copy(&http->arena, reply->text);
    if (!request->returns_body) {
        send_written(http, NULL);
        return;
    }
    request->failed = send_written; // http_write-3
    gr_http_read_object(http, GR_API_TRUSTED, on_read_back);
}

// ---- the command -----------------------------------------------------------------------------

// Riak's clients send back the link to the bucket, which every response has.
static struct gr_bytes without_up_link(struct gr_http *http, struct gr_bytes links)
{
    gr_writer_clear(&http->text);
    while (links.size > 0) {
        struct gr_bytes link = gr_text_cut(&links, ',');
        if (link.size > 0 && memmem(link.data, link.size, "rel=\"up\"", 8) != NULL)
            continue;
        gr_text_add(&http->text, http->text.size > 0 ? "," : "");
        gr_write_bytes(&http->text, link);
    }
    struct gr_bytes kept = gr_arena_copy(&http->arena, gr_text_strip(gr_writer_bytes(&http->text)));
    gr_writer_clear(&http->text);
    return kept;
}

static void call_put(struct gr_http *http, enum gr_api_mode mode, gr_http_step *next)
{
    const struct gr_http_request *request = &http->request;
    struct gr_bytes *word =
        gr_arena_array(&http->arena, struct gr_bytes, 7 + 3 * request->header_count);
    struct gr_bytes ttl = gr_http_header(http, "x-gramme-expires-in");
    uint32_t count = 0;
    word[count++] = gr_bytes_text("GR.PUT");
    word[count++] = request->key;
    word[count++] = context_of(http);
    word[count++] = gr_writer_bytes(&http->body);
    if (request->overwrites)
        word[count++] = gr_bytes_text("OVERWRITE");
    if (ttl.data != NULL) {
        word[count++] = gr_bytes_text("EX");
        word[count++] = ttl;
    }
    for (uint32_t i = 0; i < request->header_count; i++) {
        struct gr_header header = gr_http_header_at(http, i);
        bool is_link = gr_text_is(header.name, "link");
        header.value = is_link ? without_up_link(http, header.value) : header.value;
        if (!gr_metadata_is_stored(header.name) || (is_link && header.value.size == 0))
            continue;
        word[count++] = gr_bytes_text("HEADER");
        word[count++] = header.name;
        word[count++] = header.value;
    }
    gr_http_call(http, mode, word, count, next);
}

// The request has been authorized. A delete without a context removes what R replicas hold.
static void call_write(struct gr_http *http, gr_http_step *next)
{
    const struct gr_bytes word[] = {http->request.key, context_of(http)};
    struct gr_props props = gr_http_props(http);
    http->request.failed = NULL;
    if (!deletes(http))
        call_put(http, GR_API_TRUSTED, next);
    else if (word[1].size == 0 || http->request.overwrites ||
             (gr_props_keep_latest(&props) && !is_strict(http)))
        gr_http_call_text(http, GR_API_TRUSTED, "DEL", word, 1, next);
    else
        gr_http_call_text(http, GR_API_TRUSTED, "GR.DEL", word, 2, next);
}

// ---- conditional writes (http_write-2) -------------------------------------------------------

static void watch(struct gr_http *http);

static void on_executed(struct gr_http *http, const struct gr_reply *reply)
{
    if (reply->count == 1 && reply->value[0].type == GR_REPLY_ERROR)
        gr_http_fail_with(http, &reply->value[0]);
    else if (reply->count == 1)
        on_written(http, &reply->value[0]);
    else if (++http->request.attempts < ATTEMPTS_MAX) // the key has changed
        watch(http);
    else
        gr_http_fail(http, 503, "the key keeps changing; nothing was done, try again");
}

static void on_queued(struct gr_http *http, const struct gr_reply *reply)
{
    (void)reply;
    gr_http_call_text(http, GR_API_TRUSTED, "EXEC", NULL, 0, on_executed);
}

static void on_multi(struct gr_http *http, const struct gr_reply *reply)
{
    (void)reply;
    call_write(http, on_queued);
}

static void on_current(struct gr_http *http, const struct gr_reply *reply)
{
    struct gr_http_object object = gr_http_object_of(http, reply);
    if (gr_http_test_conditions(http, &object, &http->request.overwrites) != 0)
        return;
    http->request.overwrites |= is_strict(http); // http_write-5
    if (object.collection != NULL && !deletes(http))
        gr_http_fail_wrong_type(http);
    else if (is_strict(http) && !gr_http_test_version(http, &object))
        return;
    else if (http->request.overwrites)
        gr_http_call_text(http, GR_API_TRUSTED, "MULTI", NULL, 0, on_multi);
    else
        call_write(http, on_written);
}

static void on_watched(struct gr_http *http, const struct gr_reply *reply)
{
    (void)reply;
    http->request.call.continues = true;
    gr_http_read_object(http, GR_API_TRUSTED, on_current);
}

static void watch(struct gr_http *http)
{
    http->request.call.continues = false;
    gr_http_call_text(http, GR_API_TRUSTED, "WATCH", &http->request.key, 1, on_watched);
}

// ---- the beginning ---------------------------------------------------------------------------

// http_write-4. Also called with an error.
static void on_type(struct gr_http *http, const struct gr_reply *reply)
{
    http->request.failure = (struct gr_api_failure){0};
    if (gr_json_collection(reply->text) != NULL)
        gr_http_fail_wrong_type(http);
    else
        call_write(http, on_written);
}

static void begin_write(struct gr_http *http)
{
    const struct gr_bytes word[] = {http->request.key, gr_bytes("", 0), gr_bytes("", 0)};
    if (!gr_http_authorize(http, http->request.route->command, word, deletes(http) ? 2 : 3) ||
        (http->request.returns_body && !gr_http_authorize(http, "GR.GET", word, 1))) // http_write-1
        return;
    struct gr_props props = gr_http_props(http);
    if (gr_http_is_conditional(http)) {
        watch(http);
    } else if (!deletes(http) && gr_http_is_consistent(http)) { // http_write-6
        http->request.call.is_consistent = true;
        call_write(http, on_written);
    } else if (!deletes(http) && !http->request.is_created && gr_props_keep_latest(&props)) {
        http->request.failed = on_type;
        gr_http_call_text(http, GR_API_TRUSTED, "TYPE", &http->request.key, 1, on_type);
    } else {
        call_write(http, on_written);
    }
}

static void make_key(struct gr_http *http)
{
    static const char alphabet[] = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
    uint8_t *key = gr_arena_take(&http->arena, NEW_KEY_BYTES);
    http->host.random(http->host.host, key, NEW_KEY_BYTES);
    for (size_t i = 0; i < NEW_KEY_BYTES; i++)
        key[i] = (uint8_t)alphabet[key[i] % (sizeof alphabet - 1)];
    http->request.key = gr_bytes(key, NEW_KEY_BYTES);
    http->request.is_created = true;
}

static bool has_index(const struct gr_http *http)
{
    for (uint32_t i = 0; i < http->request.header_count; i++)
        if (gr_text_begins(gr_http_header_at(http, i).name, "x-riak-index-"))
            return true;
    return false;
}

void gr_http_put_object(struct gr_http *http)
{
    struct gr_http_request *request = &http->request;
    struct gr_bytes ttl = gr_http_header(http, "x-gramme-expires-in");
    int64_t ttl_s = 0;
    bool as_is = false;
    if (!gr_http_read_parameters(http, " r pr w pw dw ") ||
        !gr_http_read_flag(http, "asis", &as_is) ||
        !gr_http_read_flag(http, "returnbody", &request->returns_body))
        return;
    if (request->key.size == 0)
        make_key(http);
    if (gr_http_header(http, "content-type").size == 0)
        gr_http_fail(http, 400, "the header Content-Type is missing");
    else if (ttl.data != NULL && (!gr_decimal_read(ttl, &ttl_s) || ttl_s < 1 || ttl_s > UINT32_MAX))
        gr_http_fail(
            http, 400, "the header X-Gramme-Expires-In must be a positive whole number of seconds");
    else if (as_is)
        gr_http_fail(http, 400,
            "the parameter asis is not supported: every write gets a new version in this cluster");
    else if (has_index(http))
        gr_http_fail(http, 501, "secondary indexes are not supported; remove X-Riak-Index-*");
    else
        begin_write(http);
}

void gr_http_delete_object(struct gr_http *http)
{
    struct gr_props *props = &http->request.call.props;
    if (!gr_http_read_parameters(http, " rw r w pr pw dw "))
        return;
    // The parameters r and w take precedence over rw, and all three over the bucket's rw.
    uint32_t rw = gr_props_get(props, GR_PROP_RW, 0);
    for (enum gr_prop prop = GR_PROP_R; rw != 0 && prop <= GR_PROP_W; prop++)
        gr_props_put(props, prop, gr_props_get(props, prop, rw));
    if (gr_props_has(props, GR_PROP_R) || gr_props_has(props, GR_PROP_W))
        gr_props_put(props, GR_PROP_RW, 0);
    begin_write(http);
}
