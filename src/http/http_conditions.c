// What a request demands besides its object: quorums and a timeout, and conditional headers.
//
// Source: Dynamo §4.5; RFC 9110, section 13.
//
//   http_conditions-1  A parameter or a header that cannot be read is an error that names it. The
//       exception is If-Modified-Since, which only saves a transfer.
//   http_conditions-2  The replicas of a key are always on different nodes, so node_confirms is a
//       minimum for R or W.
//   http_conditions-3  X-Riak-If-Not-Modified holds if the key exists and the given context covers all
//       its values.
//   http_conditions-4  The X-Riak-Vclock of a write to a strict key must cover all its values. In a consistent
//       bucket, a PUT with that header also needs the key to exist. A PUT without it needs the key to be
//       absent, unless If-Match or X-Riak-If-Not-Modified says what it replaces.
//
// Owns nothing.
#include <stdio.h>
#include <stdlib.h>

#include "http/http_inside.h"
#include "wire/resp.h"

enum { TIMEOUT_MS_MAX = 600000 };

// ---- parameters ------------------------------------------------------------------------------

struct gr_props gr_http_props(const struct gr_http *http)
{
    return gr_props_overlay(
        gr_buckets_find(http->host.buckets, http->request.bucket), &http->request.call.props);
}

bool gr_http_read_flag(struct gr_http *http, const char *name, bool *ret)
{
    struct gr_bytes text = gr_http_parameter(http, name);
    if (text.data == NULL)
        return true;
    *ret = gr_text_is(text, "true");
    if (*ret || gr_text_is(text, "false"))
        return true;
    gr_http_fail(http, 400, "the parameter %s must be true or false", name);
    return false;
}

// http_conditions-2.
static bool read_node_confirms(struct gr_http *http, const struct gr_http_node *node)
{
    struct gr_bytes text = gr_http_parameter(http, "node_confirms");
    bool reads = http->request.method & (GR_GET | GR_HEAD);
    enum gr_prop prop = reads ? GR_PROP_R : GR_PROP_W;
    struct gr_props given = {0}, props = gr_http_props(http);
    const char *allowed =
        text.data == NULL ? NULL : gr_prop_read(&given, GR_PROP_PW, text, node->n);
    uint8_t least = gr_prop_replicas(gr_props_get(&given, GR_PROP_PW, 0), node->n);
    uint8_t quorum =
        gr_prop_replicas(gr_props_get(&props, prop, reads ? node->r : node->w), node->n);
    if (allowed == NULL && least > 1 && gr_quorum_by_site(quorum))
        allowed = "0 or 1 with the quorums local and each";
    if (allowed != NULL)
        gr_http_fail(http, 400, "the parameter node_confirms must be %s", allowed);
    else if (least > quorum)
        gr_props_put(&http->request.call.props, prop, least);
    return allowed == NULL;
}

bool gr_http_read_parameters(struct gr_http *http, const char *names)
{
    struct gr_api_call *call = &http->request.call;
    if (http->request.query.size == 0)
        return true;
    struct gr_http_node node = http->host.node(http->host.host);
    for (struct gr_bytes rest = gr_text_strip(gr_bytes_text(names)); rest.size > 0;) {
        enum gr_prop prop = gr_prop_find(gr_text_cut(&rest, ' '));
        struct gr_bytes text = gr_http_parameter(http, gr_prop_name(prop));
        const char *allowed =
            text.data == NULL ? NULL : gr_prop_read(&call->props, prop, text, node.n);
        if (allowed != NULL) { // http_conditions-1
            gr_http_fail(http, 400, "the parameter %s must be %s", gr_prop_name(prop), allowed);
            return false;
        }
    }
    struct gr_bytes timeout = gr_http_parameter(http, "timeout");
    int64_t ms = 0;
    if (timeout.data != NULL && (!gr_decimal_read(timeout, &ms) || ms < 1 || ms > TIMEOUT_MS_MAX)) {
        gr_http_fail(
            http, 400, "the parameter timeout must be from 1 to %d milliseconds", TIMEOUT_MS_MAX);
        return false;
    }
    call->timeout = gr_span_ms(ms);
    return read_node_confirms(http, &node);
}

// ---- conditions ------------------------------------------------------------------------------

bool gr_http_is_conditional(const struct gr_http *http)
{
    return gr_http_header(http, "if-match").data != NULL ||
           gr_http_header(http, "if-none-match").data != NULL ||
           gr_http_header(http, "if-unmodified-since").data != NULL ||
           gr_http_header(http, "x-riak-if-not-modified").data != NULL;
}

// Tags without quotes are accepted too, because Riak sends those in multipart bodies.
static bool has_tag(struct gr_bytes list, const struct gr_http_object *object, bool may_be_weak)
{
    while (list.size > 0 && object->count > 0) {
        struct gr_bytes tag = gr_text_strip(gr_text_cut(&list, ','));
        if (may_be_weak && gr_text_begins(tag, "w/"))
            tag = gr_bytes(tag.data + 2, tag.size - 2);
        if (tag.size >= 2 && tag.data[0] == '"')
            tag = gr_bytes(tag.data + 1, tag.size - 2);
        if (gr_bytes_equal(tag, gr_bytes(object->tag, GR_HTTP_TAG_BYTES)))
            return true;
    }
    return false;
}

// The inverse of reply_dot in redis_context.c: "store.run.random:counter".
static struct gr_dot read_dot(struct gr_bytes text)
{
    char copy[80], *at = copy;
    snprintf(copy, sizeof copy, "%.*s", GR_TEXT_SHOWN(text));
    struct gr_dot dot = {.actor.store = strtoull(at, &at, 16)};
    dot.actor.run = strtoull(at + 1, &at, 10) << 32;
    dot.actor.run |= strtoull(at + 1, &at, 16);
    dot.counter = strtoull(at + 1, &at, 10);
    return dot;
}

// *ret_covers: the context in that header covers all values. False: the request has been answered.
static bool compare_context(struct gr_http *http, const struct gr_http_object *object,
    const char *header, struct gr_bytes text, bool *ret_covers)
{
    struct gr_key key = gr_key_make(http->request.bucket, http->request.key);
    struct gr_context context;
    if (gr_token_decode(http->host.node(http->host.host).token_key, &key,
            gr_http_url_base64(&http->arena, text), &http->arena, &context) != GR_OK) {
        gr_http_fail(http, 400, "%s: %s", header, gr_err_info(GR_ERR_BAD_CONTEXT)->text);
        return false;
    }
    *ret_covers = true;
    for (uint32_t i = 0; i < object->count; i++) {
        struct gr_dot dot = read_dot(object->sibling[i].dot);
        *ret_covers &= dot.counter > 0 && gr_context_covers(&context, &dot);
    }
    return true;
}

// http_conditions-3. 0 if it holds.
static int test_context(
    struct gr_http *http, const struct gr_http_object *object, struct gr_bytes text)
{
    bool covers;
    if (!compare_context(http, object, "X-Riak-If-Not-Modified", text, &covers))
        return 400;
    if (covers && object->count > 0)
        return 0;
    gr_http_fail(http, 409, "the object was modified after this context was read");
    return 409;
}

// http_conditions-4.
bool gr_http_test_version(struct gr_http *http, const struct gr_http_object *object)
{
    struct gr_bytes context = gr_http_header(http, "x-riak-vclock");
    bool is_consistent_put = http->request.method != GR_DELETE && gr_http_is_consistent(http);
    bool names_version = context.size > 0 || gr_http_header(http, "if-match").data != NULL ||
                         gr_http_header(http, "x-riak-if-not-modified").data != NULL;
    bool covers = true;
    if (context.size > 0 && !compare_context(http, object, "X-Riak-Vclock", context, &covers))
        return false;
    if (!covers || (is_consistent_put && context.size > 0 && object->count == 0))
        gr_http_fail(http, 412, "%s", gr_err_info(GR_ERR_STRICT_CHANGED)->text);
    else if (is_consistent_put && !names_version && object->count > 0)
        gr_http_fail(http, 412, GR_API_KEY_EXISTS);
    else
        return true;
    return false;
}

static int refuse(struct gr_http *http, const char *header)
{
    gr_http_fail(http, 412, "the condition %s does not hold", header);
    return 412;
}

int gr_http_test_conditions(
    struct gr_http *http, const struct gr_http_object *object, bool *ret_has_seen)
{
    bool reads = http->request.method & (GR_GET | GR_HEAD);
    bool exists = object->count > 0 || object->collection != NULL;
    struct gr_bytes match = gr_http_header(http, "if-match");
    struct gr_bytes none_match = gr_http_header(http, "if-none-match");
    struct gr_bytes unmodified = gr_http_header(http, "if-unmodified-since");
    struct gr_bytes context = gr_http_header(http, "x-riak-if-not-modified");
    int64_t since_s = 0, modified_s = object->modified.ms / 1000;
    *ret_has_seen = !exists || has_tag(match, object, false) || context.data != NULL;
    if (match.data != NULL && !(gr_text_is(match, "*") ? exists : has_tag(match, object, false)))
        return refuse(http, "If-Match");
    if (unmodified.data != NULL && !gr_http_read_date(unmodified, &since_s)) {
        gr_http_fail(http, 400,
            "the header If-Unmodified-Since must be a date such as Sun, 06 Nov 1994 08:49:37 GMT");
        return 400;
    }
    if (match.data == NULL && unmodified.data != NULL && exists &&
        (modified_s > since_s || object->collection != NULL))
        return refuse(http, "If-Unmodified-Since");
    if (gr_text_is(none_match, "*") ? exists : has_tag(none_match, object, true))
        return reads && object->count > 0 ? 304 : refuse(http, "If-None-Match");
    if (!reads)
        return context.data != NULL ? test_context(http, object, context) : 0;
    bool is_unchanged = none_match.data == NULL && object->count > 0 &&
                        gr_http_read_date(gr_http_header(http, "if-modified-since"), &since_s) &&
                        modified_s <= since_s;
    return is_unchanged ? 304 : 0;
}
