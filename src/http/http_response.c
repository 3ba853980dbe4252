// Writes HTTP responses: status lines, headers and errors.
//
// Source: RFC 9110.
//
//   http_response-1  Every response but the console is sandboxed, and its content type is never
//       guessed. A stored page or image therefore cannot run script in the console's origin.
//   http_response-2  The response to a failed write says whether the write may still take effect.
//
// Owns nothing.
#include <stdarg.h>
#include <stdio.h>

#include "api/json.h"
#include "http/http_inside.h"
#include "wire/resp.h"

// ---- dates -----------------------------------------------------------------------------------

static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
enum { DAY_S = 86400, DATE_BYTES = 29, YEAR_MAX = 9999 };

// The days from 1970 to the first of that month, which counts from 0.
static int64_t days_before(int64_t year, int month)
{
    static const int in_year[] = {0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334};
    int64_t last = month > 1 ? year : year - 1; // whose leap day has passed
    return 365 * (year - 1970) + last / 4 - last / 100 + last / 400 - 477 + in_year[month];
}

static void put_digits(char *to, int64_t number, int count)
{
    for (; count-- > 0; number /= 10)
        to[count] = (char)('0' + number % 10);
}

void gr_http_write_date(struct gr_writer *to, const char *name, struct gr_wall time)
{
    char text[] = "Thu, 01 Jan 1970 00:00:00 GMT";
    int64_t seconds = GR_MAX(time.ms, 0) / 1000;
    int64_t days = GR_MIN(seconds / DAY_S, days_before(YEAR_MAX, 0)), year = 1970 + days / 366;
    int month = 11;
    while (days_before(year + 1, 0) <= days)
        year++;
    while (days_before(year, month) > days)
        month--;
    memcpy(text, &"ThuFriSatSunMonTueWed"[3 * (days % 7)], 3);
    put_digits(text + 5, days - days_before(year, month) + 1, 2);
    memcpy(text + 8, &months[3 * (size_t)month], 3);
    put_digits(text + 12, year, 4);
    put_digits(text + 17, seconds / 3600 % 24, 2);
    put_digits(text + 20, seconds / 60 % 60, 2);
    put_digits(text + 23, seconds % 60, 2);
    gr_http_write_header(to, name, gr_bytes(text, DATE_BYTES));
}

// Negative if they are not all digits.
static int64_t get_digits(const uint8_t *from, int count)
{
    int64_t number = 0;
    for (int i = 0; i < count && number >= 0; i++)
        number = from[i] >= '0' && from[i] <= '9' ? 10 * number + (from[i] - '0') : -1;
    return number;
}

bool gr_http_read_date(struct gr_bytes text, int64_t *ret_s)
{
    if (text.size != DATE_BYTES || memcmp(text.data + 25, " GMT", 4) != 0)
        return false;
    int month = 0;
    while (month < 12 && memcmp(text.data + 8, &months[3 * (size_t)month], 3) != 0)
        month++;
    int64_t day = get_digits(text.data + 5, 2), year = get_digits(text.data + 12, 4);
    int64_t hour = get_digits(text.data + 17, 2), minute = get_digits(text.data + 20, 2);
    int64_t second = get_digits(text.data + 23, 2);
    if (month == 12 || day < 1 || year < 1 || hour < 0 || minute < 0 || second < 0)
        return false;
    *ret_s = (days_before(year, month) + day - 1) * DAY_S + 3600 * hour + 60 * minute + second;
    return true;
}

// ---- heads -----------------------------------------------------------------------------------

static const char *line_of(int status)
{
    static const char *const lines[] = {"200 OK", "201 Created", "204 No Content",
        "300 Multiple Choices", "304 Not Modified", "400 Bad Request", "401 Unauthorized",
        "403 Forbidden", "404 Not Found", "405 Method Not Allowed", "408 Request Timeout",
        "409 Conflict", "410 Gone", "412 Precondition Failed", "413 Content Too Large",
        "414 URI Too Long", "431 Request Header Fields Too Large", "500 Internal Server Error",
        "501 Not Implemented", "503 Service Unavailable", "507 Insufficient Storage"};
    for (size_t i = 0; i < GR_COUNT(lines); i++)
        if (get_digits((const uint8_t *)lines[i], 3) == status)
            return lines[i];
    gr_unreachable("every status that is sent has a line");
}

void gr_http_write_header(struct gr_writer *to, const char *name, struct gr_bytes value)
{
    gr_text_add(to, name);
    gr_text_add(to, ": ");
    gr_write_bytes(to, value);
    gr_text_add(to, "\r\n");
}

void gr_http_write_encoded(struct gr_writer *to, struct gr_bytes segment)
{
    for (size_t i = 0; i < segment.size; i++) {
        uint8_t byte = segment.data[i], letter = byte | 0x20;
        if ((letter >= 'a' && letter <= 'z') || (byte >= '0' && byte <= '9') || byte == '-' ||
            byte == '_' || byte == '.' || byte == '~')
            gr_write_u8(to, byte);
        else
            gr_text_print(to, "%%%02X", byte);
    }
}

void gr_http_begin(struct gr_http *http, int status, const char *policy)
{
    struct gr_http_request *request = &http->request;
    struct gr_writer *to = &http->output;
    gr_assert(!request->has_begun);
    request->has_begun = true;
    request->keeps_alive &= status != 401 && (request->is_complete || !gr_http_has_body(http));
    request->keeps_alive &= !http->input_ended || http->input.size > http->input_at;
    gr_text_add(to, "HTTP/1.1 ");
    gr_text_add(to, line_of(status));
    gr_text_add(to, "\r\nServer: Gramme\r\nCache-Control: no-cache\r\n"
                    "X-Content-Type-Options: nosniff\r\n"
                    "Cross-Origin-Resource-Policy: same-origin\r\n");
    gr_http_write_header(to, "Content-Security-Policy", // http_response-1
        gr_bytes_text(policy != NULL ? policy : "sandbox; default-src 'none'"));
    gr_http_write_date(to, "Date", http->host.wall(http->host.host));
    if (request->is_degraded)
        gr_text_add(to, "X-Gramme-Degraded: true\r\n");
    if (!request->keeps_alive || request->is_old)
        gr_text_add(
            to, request->keeps_alive ? "Connection: keep-alive\r\n" : "Connection: close\r\n");
}

void gr_http_end(struct gr_http *http, int status, const char *type, struct gr_bytes body)
{
    struct gr_writer *to = &http->output;
    char digits[GR_DECIMAL_BYTES];
    if (type != NULL)
        gr_http_write_header(to, "Content-Type", gr_bytes_text(type));
    if (status != 204 && status != 304)
        gr_http_write_header(
            to, "Content-Length", gr_bytes(digits, gr_decimal((int64_t)body.size, digits)));
    gr_text_add(to, "\r\n");
    if (http->request.method != GR_HEAD)
        gr_write_bytes(to, body);
    gr_http_finish(http, status);
}

void gr_http_respond(struct gr_http *http, int status, const char *type, struct gr_bytes body)
{
    gr_http_begin(http, status, NULL);
    gr_http_end(http, status, type, body);
}

void gr_http_send_json(struct gr_http *http)
{
    if (http->text.bad)
        gr_http_fail(
            http, 500, "the response exceeds the limit of %d MiB", GR_HTTP_OUTPUT_BYTES_MAX >> 20);
    else
        gr_http_respond(http, 200, "application/json", gr_writer_bytes(&http->text));
}

// ---- errors ----------------------------------------------------------------------------------

// Control characters and bytes that are not UTF-8 become question marks.
static struct gr_bytes printable(struct gr_arena *arena, struct gr_bytes text)
{
    uint8_t *copy = (uint8_t *)gr_arena_copy(arena, text).data;
    bool is_utf8 = gr_text_is_utf8(text);
    for (size_t i = 0; i < text.size; i++)
        if (copy[i] < ' ' || copy[i] == 0x7f || (copy[i] > 0x7f && !is_utf8))
            copy[i] = '?';
    return gr_bytes(copy, text.size);
}

// http_response-2.
static const char *outcome_of(const struct gr_http_request *request)
{
    if (request->method & (GR_GET | GR_HEAD))
        return NULL;
    return request->failure.indeterminate ? "indeterminate" : "rejected";
}

static void write_error(struct gr_http *http, int status, struct gr_bytes message, bool is_json)
{
    const struct gr_api_failure *failure = &http->request.failure;
    const char *outcome = outcome_of(&http->request);
    struct gr_writer *to = &http->text;
    gr_writer_clear(to);
    if (!is_json) {
        gr_write_bytes(to, message);
        if (failure->wanted > 0)
            gr_text_print(to, " (got/wanted: %u/%u)", failure->got, failure->wanted);
        gr_write_u8(to, '\n');
        return;
    }
    gr_text_print(to, "{\"status\": %d, \"error\": ", status);
    gr_json_write_bytes(to, message);
    if (outcome != NULL)
        gr_text_print(to, ", \"outcome\": \"%s\"", outcome);
    if (failure->wanted > 0)
        gr_text_print(to, ", \"got\": %u, \"wanted\": %u", failure->got, failure->wanted);
    gr_text_add(to, "}\n");
}

static void send_error(struct gr_http *http, int status, struct gr_bytes message)
{
    const struct gr_http_request *request = &http->request;
    bool is_json =
        gr_http_accepts(http, "application/json") || gr_text_begins(request->path, "/v1");
    write_error(http, status, printable(&http->arena, message), is_json);
    gr_http_begin(http, status, NULL);
    if (status == 401)
        gr_text_add(
            &http->output, "WWW-Authenticate: Basic realm=\"Gramme\", charset=\"UTF-8\"\r\n");
    if (status == 405)
        gr_http_write_header(&http->output, "Allow", request->kept);
    if (status == 404 && request->kept.size > 0)
        gr_http_write_context(&http->output, request->kept);
    if (outcome_of(request) != NULL)
        gr_http_write_header(&http->output, "X-Gramme-Outcome", gr_bytes_text(outcome_of(request)));
    gr_http_end(http, status, is_json ? "application/json" : "text/plain; charset=utf-8",
        gr_writer_bytes(&http->text));
}

void gr_http_fail(struct gr_http *http, int status, const char *format, ...)
{
    char text[512];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    send_error(http, status, gr_bytes_text(text));
}

int gr_http_status_of(const struct gr_http *http)
{
    static const int statuses[GR_PREFIX_COUNT] = {[GR_PREFIX_IN_TEXT] = 400,
        [GR_PREFIX_ERR] = 400,
        [GR_PREFIX_BADCONTEXT] = 400,
        [GR_PREFIX_NOAUTH] = 401,
        [GR_PREFIX_WRONGPASS] = 401,
        [GR_PREFIX_NOPERM] = 403,
        [GR_PREFIX_WRONGTYPE] = 409};
    const struct gr_api_failure *failure = &http->request.failure;
    if (failure->err != GR_OK)
        return gr_err_info(failure->err)->http;
    return statuses[failure->prefix] != 0 ? statuses[failure->prefix] : 503;
}

void gr_http_fail_wrong_type(struct gr_http *http)
{
    gr_http_fail(http, 409,
        "the key holds a counter or a collection; change it on the Redis "
        "port, or delete it without X-Riak-Vclock");
}

void gr_http_fail_with(struct gr_http *http, const struct gr_reply *error)
{
    struct gr_api_failure *failure = &http->request.failure;
    struct gr_bytes message = error->text;
    failure->indeterminate |= failure->prefix == GR_PREFIX_INCOMPLETE;
    (void)gr_text_cut(&message, ' '); // the prefix is for Redis clients
    if (failure->prefix == GR_PREFIX_WRONGTYPE)
        gr_http_fail_wrong_type(http);
    else
        send_error(http, gr_http_status_of(http), message);
}

void gr_http_write_refusal(struct gr_writer *to, enum gr_refusal why)
{
    static const struct {
        int status;
        const char *text;
    } refusals[] = {
        [GR_REFUSAL_FULL] = {503, "the node has reached its limit of connections (maxclients)\n"},
        [GR_REFUSAL_NO_LOGIN] = {408, "the request did not log in within 10 seconds\n"},
        [GR_REFUSAL_NO_TLS] = {400, "TLS is not configured on this node; use http://\n"},
        [GR_REFUSAL_PLAINTEXT] = {403, "plaintext connections are refused; use https://\n"},
    };
    gr_text_print(to,
        "HTTP/1.1 %s\r\nConnection: close\r\nContent-Type: text/plain\r\nContent-Length: %zu\r\n\r\n%s",
        line_of(refusals[why].status), strlen(refusals[why].text), refusals[why].text);
}
