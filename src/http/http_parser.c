// Reads an HTTP request with llhttp, and a JSON body with Jansson.
//
// Source: RFC 9112, RFC 3986.
//
//   http_parser-1  The parser pauses after the head and after the body. It never reads into the next
//       request.
//   http_parser-2  A CR in the head must be followed by LF. Some versions of llhttp take a bare CR for
//       a line end, and a proxy in front of the node might not.
//   http_parser-3  Trailers are dropped, and no upgrade to another protocol is accepted.
//   http_parser-4  The data of a chunk is followed by CRLF, and so is every other line of a chunked body.
//       llhttp 8.1 checks this only in its strict mode, which also refuses UTF-8 in a URL.
//
// Owns: http->head and http->body. Limits: GR_HTTP_HEAD_BYTES_MAX, GR_HTTP_HEADERS_MAX, body_max.
#include <jansson.h>
#include <openssl/crypto.h>

#include "http/http_inside.h"
#include "wire/resp.h"

// ---- llhttp's callbacks ----------------------------------------------------------------------

static int on_head_bytes(llhttp_t *parser, const char *at, size_t size)
{
    struct gr_http *http = parser->data;
    if (!http->request.has_head) // http_parser-3
        gr_write_bytes(&http->head, gr_bytes(at, size));
    return 0;
}

static int on_target_end(llhttp_t *parser)
{
    struct gr_http *http = parser->data;
    http->request.target_size = http->request.field_end = http->head.size;
    return 0;
}

static int on_name_end(llhttp_t *parser)
{
    struct gr_http *http = parser->data;
    http->request.value_start = http->head.size;
    return 0;
}

static int on_value_end(llhttp_t *parser)
{
    struct gr_http *http = parser->data;
    struct gr_http_request *request = &http->request;
    if (request->has_head)
        return 0;
    if (request->header_count == GR_HTTP_HEADERS_MAX) {
        request->too_large = true;
        return -1;
    }
    if (request->header_count == http->header_capacity) {
        http->header_capacity = GR_MAX(2 * http->header_capacity, 16u);
        http->header = gr_hook_memory(http->header, http->header_capacity * sizeof *http->header);
    }
    http->header[request->header_count++] = (struct gr_http_place){(uint32_t)request->field_end,
        (uint32_t)GR_MAX(request->value_start, request->field_end), (uint32_t)http->head.size};
    request->field_end = http->head.size;
    return 0;
}

static int on_head_end(llhttp_t *parser)
{
    parser->upgrade = 0; // http_parser-3
    return HPE_PAUSED;   // http_parser-1
}

// http_parser-4. Checks the bytes from request->framing to `end`, which belong to no chunk's data.
static void check_framing(struct gr_http_request *request, const uint8_t *end)
{
    for (; request->framing < end; request->framing++) {
        uint8_t byte = *request->framing;
        request->has_bad_chunk |=
            (request->after_data && byte != '\r') || request->after_cr != (byte == '\n');
        request->after_cr = byte == '\r';
        request->after_data = false;
    }
}

static int on_body(llhttp_t *parser, const char *at, size_t size)
{
    struct gr_http *http = parser->data;
    check_framing(&http->request, (const uint8_t *)at);
    http->request.framing += size;
    http->request.after_data |= size > 0;
    http->request.too_large = size > http->request.body_max - http->body.size;
    if (http->request.too_large)
        return -1;
    gr_write_bytes(&http->body, gr_bytes(at, size));
    return 0;
}

static int on_end(llhttp_t *parser)
{
    (void)parser;
    return HPE_PAUSED;
}

void gr_http_parser_begin(struct gr_http *http)
{
    static const llhttp_settings_t settings = {.on_url = on_head_bytes,
        .on_url_complete = on_target_end,
        .on_header_field = on_head_bytes,
        .on_header_field_complete = on_name_end,
        .on_header_value = on_head_bytes,
        .on_header_value_complete = on_value_end,
        .on_headers_complete = on_head_end,
        .on_body = on_body,
        .on_message_complete = on_end};
    llhttp_init(&http->parser, HTTP_REQUEST, &settings);
    http->parser.data = http;
}

// ---- parsing ---------------------------------------------------------------------------------

// http_parser-2.
static bool has_bare_cr(struct gr_http_request *request, struct gr_bytes bytes)
{
    if (bytes.size == 0)
        return false;
    bool found = request->after_cr && bytes.data[0] != '\n';
    const uint8_t *last = bytes.data + bytes.size - 1;
    for (const uint8_t *at = bytes.data; (at = memchr(at, '\r', (size_t)(last - at))) != NULL; at++)
        found |= at[1] != '\n';
    request->after_cr = *last == '\r';
    return found;
}

static enum gr_http_method method_of(const llhttp_t *parser)
{
    switch (parser->method) {
    case HTTP_GET:
        return GR_GET;
    case HTTP_HEAD:
        return GR_HEAD;
    case HTTP_PUT:
        return GR_PUT;
    case HTTP_POST:
        return GR_POST;
    default:
        return parser->method == HTTP_DELETE ? GR_DELETE : 0;
    }
}

// RFC 9112, 3.2.2. A target can be a whole URL, whose host then replaces the header Host.
static void take_authority(struct gr_http_request *request)
{
    struct gr_bytes rest = request->path;
    if (!gr_text_begins(rest, "http://") && !gr_text_begins(rest, "https://"))
        return;
    (void)gr_text_cut(&rest, '/');
    (void)gr_text_cut(&rest, '/');
    request->host = gr_text_cut(&rest, '/');
    request->path = rest.size == 0 ? gr_bytes_text("/") : gr_bytes(rest.data - 1, rest.size + 1);
}

static void take_head(struct gr_http *http)
{
    struct gr_http_request *request = &http->request;
    request->has_head = true;
    request->method = method_of(&http->parser);
    request->is_old = http->parser.http_major == 0 ||
                      (http->parser.http_major == 1 && http->parser.http_minor == 0);
    request->keeps_alive = llhttp_should_keep_alive(&http->parser) != 0;
    request->query = gr_bytes(http->head.data, request->target_size);
    request->path = gr_text_cut(&request->query, '?');
    request->host = gr_http_header(http, "host");
    take_authority(request);
}

// Refuses what llhttp accepts, but a proxy could read differently. False: the request has been answered.
static bool check_head(struct gr_http *http)
{
    uint32_t hosts = 0, codings = 0;
    bool has_bad_name = false, has_other_coding = false;
    for (uint32_t i = 0; i < http->request.header_count; i++) {
        struct gr_header header = gr_http_header_at(http, i);
        has_bad_name |=
            header.name.size == 0 || memchr(header.name.data, ' ', header.name.size) != NULL;
        hosts += gr_text_is(header.name, "host");
        if (gr_text_is(header.name, "transfer-encoding"))
            has_other_coding |= ++codings > 1 || !gr_text_is(header.value, "chunked");
    }
    http->request.keeps_alive &= codings == 0 || !http->request.is_old; // RFC 9112, 6.1
    if (!has_bad_name && hosts <= 1 && !has_other_coding)
        return true;
    http->request.keeps_alive = false;
    if (has_other_coding)
        gr_http_fail(http, http->parser.flags & F_CHUNKED ? 501 : 400,
            "the only supported Transfer-Encoding is chunked; use Content-Encoding for compressed values");
    else
        gr_http_fail(http, 400, "the request is not valid HTTP/1.1: %s",
            has_bad_name ? "a header name is empty or has a space" : "it has several Host headers");
    return false;
}

static void refuse(struct gr_http *http, llhttp_errno_t err, bool has_cr)
{
    struct gr_http_request *request = &http->request;
    const char *reason = llhttp_get_error_reason(&http->parser);
    request->keeps_alive = false;
    if (request->too_large && request->has_head)
        gr_http_fail(http, 413, "the body exceeds the limit of %zu bytes", request->body_max);
    else if (request->too_large)
        gr_http_fail(http, request->target_size == 0 ? 414 : 431,
            "the request line and headers exceed the limit of %d KiB or %d headers",
            GR_HTTP_HEAD_BYTES_MAX >> 10, GR_HTTP_HEADERS_MAX);
    else
        gr_http_fail(http, 400, "the request is not valid HTTP/1.1: %s",
            has_cr                   ? "a CR is not followed by LF"
            : request->has_bad_chunk ? "a chunk or its size line does not end with CRLF"
            : reason != NULL         ? reason
                                     : llhttp_errno_name(err));
}

enum gr_http_parsed gr_http_parse(struct gr_http *http, struct gr_bytes input, size_t *ret_used)
{
    struct gr_http_request *request = &http->request;
    bool in_head = !request->has_head;
    if (in_head)
        input.size = GR_MIN(input.size, GR_HTTP_HEAD_BYTES_MAX - request->received);
    request->framing = input.data;
    llhttp_errno_t err = llhttp_execute(&http->parser, (const char *)input.data, input.size);
    if (err == HPE_PAUSED) {
        input.size = (size_t)(llhttp_get_error_pos(&http->parser) - (const char *)input.data);
        llhttp_resume(&http->parser);
    }
    *ret_used = input.size;
    request->received += input.size;
    request->too_large |= in_head && err == HPE_OK && request->received == GR_HTTP_HEAD_BYTES_MAX;
    bool is_parsed = err == HPE_OK || err == HPE_PAUSED;
    bool has_cr = in_head && is_parsed && has_bare_cr(request, input);
    if (!in_head && is_parsed)
        check_framing(request, input.data + input.size);
    if (!is_parsed || request->too_large || has_cr || request->has_bad_chunk) {
        refuse(http, err, has_cr);
        return GR_HTTP_BROKEN;
    }
    if (err == HPE_OK)
        return GR_HTTP_MORE;
    if (in_head)
        take_head(http);
    if (in_head && !check_head(http))
        return GR_HTTP_BROKEN;
    request->is_complete = !in_head;
    return in_head ? GR_HTTP_GOT_HEAD : GR_HTTP_GOT_ALL;
}

// ---- looking at a request --------------------------------------------------------------------

bool gr_http_has_body(const struct gr_http *http)
{
    return (http->parser.flags & (F_CHUNKED | F_TRANSFER_ENCODING)) ||
           http->parser.content_length > 0 || http->body.size > 0;
}

struct gr_header gr_http_header_at(const struct gr_http *http, uint32_t index)
{
    const struct gr_http_place *place = &http->header[index];
    return (struct gr_header){gr_bytes(http->head.data + place->name, place->value - place->name),
        gr_text_strip(gr_bytes(http->head.data + place->value, place->end - place->value))};
}

struct gr_bytes gr_http_header(const struct gr_http *http, const char *name)
{
    size_t size = strlen(name);
    for (uint32_t i = 0; i < http->request.header_count; i++)
        if (http->header[i].value - http->header[i].name == size &&
            gr_text_is(gr_http_header_at(http, i).name, name))
            return gr_http_header_at(http, i).value;
    return gr_bytes(NULL, 0);
}

bool gr_http_accepts(const struct gr_http *http, const char *type)
{
    for (struct gr_bytes list = gr_http_header(http, "accept"); list.size > 0;) {
        struct gr_bytes item = gr_text_cut(&list, ',');
        if (gr_text_is(gr_text_strip(gr_text_cut(&item, ';')), type))
            return !gr_text_is(gr_text_strip(item), "q=0");
    }
    return false;
}

bool gr_http_decode(
    struct gr_arena *arena, struct gr_bytes text, bool plus_is_space, struct gr_bytes *ret)
{
    uint8_t *decoded = gr_arena_take(arena, text.size + 1);
    size_t size = 0;
    for (size_t i = 0; i < text.size; i++) {
        uint8_t byte = text.data[i];
        if (byte == '%') {
            if (i + 2 >= text.size || OPENSSL_hexchar2int(text.data[i + 1]) < 0 ||
                OPENSSL_hexchar2int(text.data[i + 2]) < 0)
                return false;
            byte = (uint8_t)(16 * OPENSSL_hexchar2int(text.data[i + 1]) +
                             OPENSSL_hexchar2int(text.data[i + 2]));
            i += 2;
        } else if (byte == '+' && plus_is_space) {
            byte = ' ';
        }
        decoded[size++] = byte;
    }
    *ret = gr_bytes(decoded, size);
    return true;
}

// The route has checked that the query can be decoded.
struct gr_bytes gr_http_parameter(struct gr_http *http, const char *name)
{
    for (struct gr_bytes query = http->request.query; query.size > 0;) {
        struct gr_bytes value = gr_text_cut(&query, '&');
        if (gr_text_is(gr_text_cut(&value, '='), name) &&
            gr_http_decode(&http->arena, value, true, &value))
            return value;
    }
    return gr_bytes(NULL, 0);
}

// ---- JSON ------------------------------------------------------------------------------------

json_t *gr_http_json_body(struct gr_http *http)
{
    struct gr_bytes text = http->body.size > 0 ? gr_writer_bytes(&http->body) : gr_bytes("", 0);
    if (gr_text_begins(text, "\xef\xbb\xbf")) // a byte order mark
        text = gr_bytes(text.data + 3, text.size - 3);
    json_error_t error;
    json_t *root = json_loadb((const char *)text.data, text.size, JSON_REJECT_DUPLICATES, &error);
    if (root == NULL)
        gr_http_fail(http, 400, "the body is not valid JSON: %s (line %d, column %d)", error.text,
            error.line, error.column);
    else if (!json_is_object(root))
        gr_http_fail(http, 400, "the body must be a JSON object");
    else
        return root;
    json_decref(root);
    return NULL;
}

struct gr_bytes gr_http_json_word(struct gr_http *http, const json_t *value)
{
    char digits[GR_DECIMAL_BYTES];
    if (json_is_boolean(value))
        return gr_bytes_text(json_is_true(value) ? "true" : "false");
    if (json_is_integer(value))
        return gr_arena_copy(
            &http->arena, gr_bytes(digits, gr_decimal(json_integer_value(value), digits)));
    if (json_is_string(value))
        return gr_arena_copy(&http->arena, gr_bytes_text(json_string_value(value)));
    return gr_bytes(NULL, 0);
}
