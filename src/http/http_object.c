// Reads an object: its value or its siblings, with their context (§4.4).
//
//   http_object-1  X-Riak-Vclock is the context token in standard, padded Base64, because some clients
//       decode it. A request may use either alphabet.
//   http_object-2  The tag of a value is a hash of its version and its bytes, so it is the same on
//       every node. The tag of several siblings is a hash of their tags. A context cannot serve as a
//       tag, because it also grows with writes to other keys.
//   http_object-3  With notfound_ok = false, a key that R replicas lack is read again from all replicas,
//       or with basic_quorum from a majority. If that read fails, so does the request.
//   http_object-4  In a consistent bucket a missing key has no context, because a PUT with one only updates
//       (http_write-6).
//
// Owns nothing.
#include "api/json.h"
#include "base/hash.h"
#include "core/members/agreed.h"
#include "http/http_inside.h"
#include "wire/resp.h"

// ---- contexts (http_object-1) ----------------------------------------------------------------

struct gr_bytes gr_http_url_base64(struct gr_arena *arena, struct gr_bytes text)
{
    while (text.size > 0 && text.data[text.size - 1] == '=')
        text.size--;
    uint8_t *copy = (uint8_t *)gr_arena_copy(arena, text).data;
    for (size_t i = 0; i < text.size; i++) // a query turns an unescaped + into a space
        copy[i] = copy[i] == '+' || copy[i] == ' ' ? '-' : copy[i] == '/' ? '_' : copy[i];
    return gr_bytes(copy, text.size);
}

void gr_http_write_context(struct gr_writer *to, struct gr_bytes token)
{
    if (token.size == 0)
        return;
    gr_text_add(to, "X-Riak-Vclock: ");
    size_t start = to->size;
    gr_write_bytes(to, token);
    for (size_t i = start; i < to->size; i++)
        to->data[i] = to->data[i] == '-' ? '+' : to->data[i] == '_' ? '/' : to->data[i];
    gr_write_bytes(to, gr_bytes("===", (4 - token.size % 4) % 4));
    gr_text_add(to, "\r\n");
}

// ---- the reply of GR.GET ---------------------------------------------------------------------

void gr_http_read_object(struct gr_http *http, enum gr_api_mode mode, gr_http_step *next)
{
    const struct gr_bytes word[] = {
        gr_bytes_text("GR.GET"), http->request.key, gr_bytes_text("WITHHEADERS")};
    gr_http_call(http, mode, word, GR_COUNT(word), next);
}

static void put_tag(char to[GR_HTTP_TAG_BYTES], uint64_t hash)
{
    for (int i = 0; i < GR_HTTP_TAG_BYTES; i++, hash >>= 4)
        to[i] = "0123456789abcdef"[hash & 15];
}

struct gr_http_object gr_http_object_of(struct gr_http *http, const struct gr_reply *reply)
{
    struct gr_http_object object = {0};
    if (reply->count == 3) {
        object.collection = reply;
        return object;
    }
    gr_assert(reply->count == 2);
    object.context = reply->value[0].text;
    object.count = reply->value[1].count;
    object.sibling = gr_arena_array(&http->arena, struct gr_http_sibling, object.count);
    uint64_t all = 0;
    for (uint32_t i = 0; i < object.count; i++) {
        const struct gr_reply *part = reply->value[1].value[i].value;
        struct gr_http_sibling *sibling = &object.sibling[i];
        *sibling = (struct gr_http_sibling){.value = part[0].text,
            .modified.ms = part[1].integer,
            .expires.ms = part[2].integer,
            .dot = part[3].text,
            .headers = &part[4]};
        uint64_t hash = gr_hash64(sibling->value, gr_hash64(sibling->dot, 0)); // http_object-2
        put_tag(sibling->tag, hash);
        all += hash;
        object.modified.ms = GR_MAX(object.modified.ms, sibling->modified.ms);
    }
    put_tag(object.tag, all);
    return object;
}

// ---- responses -------------------------------------------------------------------------------

static void write_bucket_path(struct gr_writer *to, const struct gr_http_request *request)
{
    gr_text_add(to, request->has_type ? "/types/default/buckets/" : "/buckets/");
    gr_http_write_encoded(to, request->bucket);
}

void gr_http_write_location(struct gr_http *http)
{
    if (!http->request.is_created)
        return;
    gr_text_add(&http->output, "Location: ");
    write_bucket_path(&http->output, &http->request);
    gr_text_add(&http->output, "/keys/");
    gr_http_write_encoded(&http->output, http->request.key);
    gr_text_add(&http->output, "\r\n");
}

// `quote`: the parts of a multipart body have their tags without quotes, as in Riak.
static void write_validators(
    struct gr_writer *to, const char *tag, struct gr_wall modified, const char *quote)
{
    gr_text_add(to, quote[0] != 0 ? "ETag: \"" : "Etag: ");
    gr_write_bytes(to, gr_bytes(tag, GR_HTTP_TAG_BYTES));
    gr_text_add(to, quote);
    gr_text_add(to, "\r\n");
    gr_http_write_date(to, "Last-Modified", modified);
}

// All links are in one header, because clients read only one.
static void write_stored_headers(
    struct gr_http *http, struct gr_writer *to, const struct gr_http_sibling *sibling)
{
    const struct gr_reply *header = sibling->headers->value;
    struct gr_bytes type = gr_bytes_text(GR_CONTENT_TYPE_DEFAULT);
    gr_text_add(to, "Link: ");
    for (uint32_t i = 0; i < sibling->headers->count; i += 2) {
        if (gr_text_is(header[i].text, "link")) {
            gr_write_bytes(to, header[i + 1].text);
            gr_text_add(to, ", ");
        }
    }
    gr_text_add(to, "</buckets/");
    gr_http_write_encoded(to, http->request.bucket);
    gr_text_add(to, ">; rel=\"up\"\r\n");
    for (uint32_t i = 0; i < sibling->headers->count; i += 2) {
        if (gr_text_is(header[i].text, "content-type")) {
            type = header[i + 1].text;
        } else if (!gr_text_is(header[i].text, "link")) {
            gr_write_bytes(to, header[i].text);
            gr_http_write_header(to, "", header[i + 1].text);
        }
    }
    gr_http_write_header(to, "Content-Type", type);
    if (sibling->expires.ms > 0) {
        int64_t left_ms = sibling->expires.ms - http->host.wall(http->host.host).ms;
        gr_text_print(
            to, "X-Gramme-Expires-In: %lld\r\n", (long long)GR_MAX((left_ms - 1) / 1000 + 1, 1));
    }
}

static void begin_object(struct gr_http *http, const struct gr_http_object *object, int status)
{
    gr_http_begin(http, status, NULL);
    gr_http_write_location(http);
    gr_http_write_context(&http->output, object->context);
    write_validators(&http->output, object->tag, object->modified, "\"");
    gr_text_add(&http->output, "Vary: Accept\r\n");
}

// A boundary that is in no value.
static void choose_boundary(const struct gr_http_object *object, char ret[2 * GR_HTTP_TAG_BYTES])
{
    memcpy(ret, object->tag, GR_HTTP_TAG_BYTES);
    for (uint64_t attempt = 0;; attempt++) {
        uint32_t i = 0;
        put_tag(ret + GR_HTTP_TAG_BYTES, gr_hash64(gr_bytes(ret, GR_HTTP_TAG_BYTES), attempt));
        while (i < object->count &&
               (object->sibling[i].value.size == 0 ||
                   memmem(object->sibling[i].value.data, object->sibling[i].value.size, ret,
                       2 * (size_t)GR_HTTP_TAG_BYTES) == NULL))
            i++;
        if (i == object->count)
            return;
    }
}

static void send_siblings(struct gr_http *http, const struct gr_http_object *object)
{
    struct gr_writer *body = &http->text;
    char type[] = "multipart/mixed; boundary=0123456789abcdef0123456789abcdef";
    char *boundary = strchr(type, '=') + 1;
    bool is_multipart = gr_http_accepts(http, "multipart/mixed");
    if (is_multipart)
        choose_boundary(object, boundary);
    gr_text_add(body, is_multipart ? "" : "Siblings:\n");
    for (uint32_t i = 0; i < object->count; i++) {
        const struct gr_http_sibling *sibling = &object->sibling[i];
        if (!is_multipart) {
            gr_text_print(body, "%.*s\n", GR_HTTP_TAG_BYTES, sibling->tag);
            continue;
        }
        gr_text_print(body, "\r\n--%s\r\n", boundary);
        write_stored_headers(http, body, sibling);
        write_validators(body, sibling->tag, sibling->modified, "");
        gr_text_add(body, "\r\n");
        gr_write_bytes(body, sibling->value);
    }
    if (is_multipart)
        gr_text_print(body, "\r\n--%s--\r\n", boundary);
    gr_assert(!body->bad); // a reply has half of that limit at most
    begin_object(http, object, 300);
    gr_http_end(http, 300, is_multipart ? type : "text/plain", gr_writer_bytes(body));
}

static void send_collection(struct gr_http *http, const struct gr_reply *reply)
{
    const struct gr_reply *items = &reply->value[1];
    struct gr_bytes *word = gr_arena_array(&http->arena, struct gr_bytes, items->count);
    for (uint32_t i = 0; i < items->count; i++)
        word[i] = items->value[i].text;
    gr_json_write_collection(&http->text, http->request.key,
        gr_json_collection(reply->value[2].text), word, items->count);
    gr_http_send_json(http);
}

void gr_http_send_object(struct gr_http *http, const struct gr_http_object *object, int status)
{
    if (object->collection != NULL) {
        send_collection(http, object->collection);
    } else if (object->count > 1) {
        send_siblings(http, object);
    } else {
        begin_object(http, object, status);
        write_stored_headers(http, &http->output, &object->sibling[0]);
        gr_http_end(http, status, NULL, object->sibling[0].value);
    }
}

// ---- GET and HEAD ----------------------------------------------------------------------------

static void on_read(struct gr_http *http, const struct gr_reply *reply);

// http_object-3.
static void on_absent(struct gr_http *http, const struct gr_http_object *object)
{
    struct gr_http_request *request = &http->request;
    struct gr_props props = gr_http_props(http);
    if (request->attempts++ > 0 || gr_props_get(&props, GR_PROP_NOTFOUND_OK, true)) {
        if (!gr_http_is_consistent(http)) // http_object-4
            request->kept = gr_arena_copy(&http->arena, object->context);
        request->failure = (struct gr_api_failure){0};
        gr_http_fail(http, 404, "not found");
        return;
    }
    gr_props_put(&request->call.props, GR_PROP_R,
        gr_props_get(&props, GR_PROP_BASIC_QUORUM, false) ? GR_QUORUM_MAJORITY : GR_QUORUM_ALL);
    gr_http_read_object(http, GR_API_TRUSTED, on_read);
}

// Narrows the object to the sibling of the parameter vtag. False: it has none with that tag.
static bool choose_sibling(struct gr_http *http, struct gr_http_object *object)
{
    struct gr_bytes tag = gr_http_parameter(http, "vtag");
    if (tag.data == NULL)
        return true;
    if (tag.size == GR_HTTP_TAG_BYTES + 2 && tag.data[0] == '"')
        tag = gr_bytes(tag.data + 1, GR_HTTP_TAG_BYTES);
    for (uint32_t i = 0; i < object->count; i++) {
        struct gr_http_sibling *sibling = &object->sibling[i];
        if (!gr_bytes_equal(tag, gr_bytes(sibling->tag, GR_HTTP_TAG_BYTES)))
            continue;
        *object = (struct gr_http_object){.context = object->context,
            .sibling = sibling,
            .count = 1,
            .modified = sibling->modified};
        memcpy(object->tag, sibling->tag, GR_HTTP_TAG_BYTES);
        return true;
    }
    return false;
}

static void on_read(struct gr_http *http, const struct gr_reply *reply)
{
    struct gr_http_object object = gr_http_object_of(http, reply);
    bool has_seen = false;
    if (object.collection == NULL && object.count == 0) {
        on_absent(http, &object);
        return;
    }
    if (!choose_sibling(http, &object)) {
        gr_http_fail(http, 404, "the key has no sibling with this vtag; read it again");
        return;
    }
    int status = gr_http_test_conditions(http, &object, &has_seen);
    if (status == 304) {
        begin_object(http, &object, 304);
        gr_http_end(http, 304, NULL, gr_bytes(NULL, 0));
    } else if (status == 0) {
        gr_http_send_object(http, &object, 200);
    }
}

void gr_http_get_object(struct gr_http *http)
{
    struct gr_bytes word[7] = {
        gr_bytes_text("GR.GET"), http->request.key, gr_bytes_text("WITHHEADERS")};
    struct gr_bytes max_age = gr_http_parameter(http, "max_age");
    struct gr_bytes after = gr_http_parameter(http, "after");
    uint32_t count = 3;
    int64_t ms;
    if (!gr_http_read_parameters(http, " r pr basic_quorum notfound_ok "))
        return;
    if (max_age.data != NULL &&
        (!gr_decimal_read(max_age, &ms) || ms < 0 || ms > GR_MAX_AGE_MS_MAX)) {
        gr_http_fail(http, 400, "the parameter max_age must be from 0 to %d milliseconds",
            GR_MAX_AGE_MS_MAX);
        return;
    }
    if (max_age.data != NULL) {
        word[count++] = gr_bytes_text("MAXAGE");
        word[count++] = max_age;
    }
    if (after.data != NULL) {
        word[count++] = gr_bytes_text("AFTER");
        word[count++] = gr_http_url_base64(&http->arena, after);
    }
    gr_http_call(http, GR_API_RUN, word, count, on_read);
}
