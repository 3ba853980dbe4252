// One HTTP connection: its requests, one after the other, and its timeouts.
//
//     HEAD -guard-> BODY -> RUNNING <-> CALLING, WAITING, STREAMING
//      ^                       |
//      '------ keep-alive -----+-> CLOSING, or LINGERING if the request was not read to its end
//
// Source: RFC 9112.
//
//   http-1  One request runs at a time. A pipelined request is not parsed before the previous
//       response is complete, nor while much output is unsent.
//   http-2  A body is read only after the request has a route and a user.
//   http-3  After the response to a request that was not read to its end, further input is discarded
//       for a while. Closing at once would reset the connection, and the client might not get the
//       response.
//   http-4  A request must arrive within the timeout, plus one second for every BYTES_PER_S that have
//       arrived. Time during which the host does not read the socket does not count.
//   http-5  A client that reads no output for the timeout loses its listing, and then its connection.
//
// Owns: the buffers. Limits: see http_inside.h; INPUT_BYTES_IDLE of pipelined input.
#include "http/http_inside.h"

enum {
    INPUT_BYTES_IDLE = 64 << 10,
    INPUT_BYTES_MAX = 16 << 20, // the host may deliver what it had read already
    BUFFER_BYTES_KEPT = 16 << 10,
    BYTES_PER_S = 16 << 10,
    LINGER_SILENCE_S = 2,
    WORDS_MAX = 8,
};

static size_t buffered(const struct gr_http *http)
{
    return http->input.size - http->input_at;
}

static void empty(struct gr_writer *buffer)
{
    if (buffer->capacity > BUFFER_BYTES_KEPT)
        gr_writer_deinit(buffer);
    gr_writer_clear(buffer);
}

static void empty_arena(struct gr_arena *arena)
{
    if (arena->bytes > BUFFER_BYTES_KEPT)
        gr_arena_deinit(arena);
    else
        gr_arena_clear(arena);
}

// ---- one request -----------------------------------------------------------------------------

void gr_http_call(struct gr_http *http, enum gr_api_mode mode, const struct gr_bytes *word,
    uint32_t count, gr_http_step *next)
{
    struct gr_http_request *request = &http->request;
    gr_assert(http->state == GR_HTTP_RUNNING);
    request->call.word = word;
    request->call.count = count;
    request->call.mode = mode;
    request->next = next;
    http->state = GR_HTTP_CALLING;
    http->host.call(http->host.host, &request->call);
}

// Returns the number of words.
static uint32_t split(const char *command, const struct gr_bytes *argument, uint32_t count,
    struct gr_bytes word[WORDS_MAX])
{
    struct gr_bytes rest = gr_bytes_text(command);
    uint32_t words = 0;
    while (rest.size > 0 && words < WORDS_MAX)
        word[words++] = gr_text_cut(&rest, ' ');
    gr_assert(rest.size == 0 && words + count <= WORDS_MAX);
    for (uint32_t i = 0; i < count; i++)
        word[words++] = argument[i];
    return words;
}

void gr_http_call_text(struct gr_http *http, enum gr_api_mode mode, const char *command,
    const struct gr_bytes *argument, uint32_t count, gr_http_step *next)
{
    struct gr_bytes word[WORDS_MAX];
    gr_http_call(http, mode, word, split(command, argument, count, word), next);
}

bool gr_http_authorize(
    struct gr_http *http, const char *command, const struct gr_bytes *argument, uint32_t count)
{
    struct gr_bytes word[WORDS_MAX];
    const struct gr_api_call call = {.word = word,
        .count = split(command, argument, count, word),
        .bucket = http->request.call.bucket};
    const struct gr_reply *denial =
        http->host.authorize(http->host.host, &call, &http->arena, &http->request.failure);
    if (denial != NULL)
        gr_http_fail_with(http, denial);
    return denial == NULL;
}

void gr_http_finish(struct gr_http *http, int status)
{
    struct gr_http_request *request = &http->request;
    struct gr_traffic *traffic = http->host.traffic;
    traffic->counters.http_responses[status / 100]++;
    if (request->began.ns != 0)
        gr_histogram_add(traffic->latency[GR_CLIENT_HTTP][request->route->operation],
            (uint64_t)GR_MAX(http->host.now->ns - request->began.ns, 0) / 1000);
    bool is_read = request->is_complete || (request->has_head && !gr_http_has_body(http));
    http->state = request->keeps_alive ? GR_HTTP_HEAD
                  : is_read            ? GR_HTTP_CLOSING
                                       : GR_HTTP_LINGERING; // http-3
    *request = (struct gr_http_request){0};
}

// http-2.
static void read_body(struct gr_http *http)
{
    struct gr_http_request *request = &http->request;
    bool is_object = request->route->start == gr_http_put_object;
    request->body_max = is_object ? GR_VALUE_BYTES_MAX : GR_HTTP_JSON_BYTES_MAX;
    if ((http->parser.flags & F_CONTENT_LENGTH) &&
        http->parser.content_length > request->body_max) {
        gr_http_fail(http, 413, "the body exceeds the limit of %zu bytes", request->body_max);
        return;
    }
    if (is_object && gr_http_header(http, "content-range").data != NULL) {
        gr_http_fail(http, 400, "Content-Range is not supported; a write replaces the whole value");
        return;
    }
    if (gr_http_has_body(http) && !request->is_old &&
        gr_text_is(gr_http_header(http, "expect"), "100-continue"))
        gr_text_add(&http->output, "HTTP/1.1 100 Continue\r\n\r\n");
    http->state = GR_HTTP_BODY;
}

// The buffers of the previous request stay until here, because its last step may still have used them.
static void begin_request(struct gr_http *http)
{
    empty(&http->head);
    empty(&http->body);
    empty(&http->text);
    empty_arena(&http->arena);
    empty_arena(&http->reply_arena);
    gr_http_parser_begin(http);
}

// False: it needs more input.
static bool parse(struct gr_http *http)
{
    struct gr_http_request *request = &http->request;
    if (http->state == GR_HTTP_HEAD && request->received == 0) {
        begin_request(http);
        if (buffered(http) == 0 || http->output.size >= GR_HTTP_OUTPUT_BYTES_IDLE) // http-1
            return false;
    }
    size_t used = 0;
    enum gr_http_phase state = http->state;
    http->state = GR_HTTP_RUNNING;
    enum gr_http_parsed parsed = gr_http_parse(http,
        buffered(http) == 0 ? gr_bytes("", 0)
                            : gr_bytes(http->input.data + http->input_at, buffered(http)),
        &used);
    http->input_at += used;
    if (parsed == GR_HTTP_MORE) {
        http->state = state;
    } else if (parsed == GR_HTTP_GOT_HEAD) {
        gr_http_guard(http, read_body);
    } else if (parsed == GR_HTTP_GOT_ALL) {
        request->began = *http->host.now;
        if (gr_http_check_query(http))
            request->route->start(http);
    }
    return parsed != GR_HTTP_MORE;
}

// False: it has not arrived.
static bool take_reply(struct gr_http *http)
{
    struct gr_http_request *request = &http->request;
    empty_arena(&http->reply_arena);
    const struct gr_reply *reply =
        http->host.reply(http->host.host, &http->reply_arena, &request->failure);
    if (reply == NULL)
        return false;
    http->state = GR_HTTP_RUNNING;
    request->is_degraded |= request->failure.degraded;
    if (reply->type != GR_REPLY_ERROR)
        request->next(http, reply);
    else if (request->failed != NULL)
        request->failed(http, reply);
    else
        gr_http_fail_with(http, reply);
    return true;
}

// False: it has to wait.
static bool step(struct gr_http *http)
{
    switch (http->state) {
    case GR_HTTP_HEAD:
    case GR_HTTP_BODY:
        return parse(http);
    case GR_HTTP_CALLING:
        return take_reply(http);
    case GR_HTTP_STREAMING:
        if (http->output.size >= GR_HTTP_OUTPUT_BYTES_IDLE)
            return false;
        http->state = GR_HTTP_RUNNING;
        gr_http_listing_continue(http);
        return true;
    case GR_HTTP_LINGERING:
    case GR_HTTP_CLOSING:
        begin_request(http);
        http->input_at = http->input.size;
        return false;
    case GR_HTTP_WAITING:
        return false;
    case GR_HTTP_RUNNING:
        break;
    }
    gr_unreachable("every step ends with a call, a wait or a response");
}

static void pump(struct gr_http *http)
{
    if (http->pumping)
        return;
    http->pumping = true;
    while (step(http))
        continue;
    if (buffered(http) == 0)
        empty(&http->input);
    else if (http->input_at > 0)
        gr_writer_consume(&http->input, http->input_at);
    http->input_at = 0;
    http->pumping = false;
}

// ---- events ----------------------------------------------------------------------------------

void gr_http_input(struct gr_http *http, struct gr_bytes bytes)
{
    http->silent_s = 0;
    gr_write_bytes(&http->input, bytes);
    if (http->input.bad) // a gap would make requests of bodies
        http->state = GR_HTTP_CLOSING;
    pump(http);
}

void gr_http_input_end(struct gr_http *http)
{
    http->input_ended = true;
}

void gr_http_flushed(struct gr_http *http)
{
    if (http->output.size == 0)
        empty(&http->output);
    pump(http);
}

void gr_http_reported(struct gr_http *http, const struct gr_member_report *report, uint32_t count)
{
    if (http->state != GR_HTTP_WAITING)
        return;
    http->state = GR_HTTP_RUNNING;
    gr_http_admin_reported(http, report, count);
    pump(http);
}

void gr_http_demo_answered(struct gr_http *http, struct gr_bytes answer)
{
    if (http->state != GR_HTTP_WAITING)
        return;
    http->state = GR_HTTP_RUNNING;
    gr_http_admin_demo_answered(http, answer);
    pump(http);
}

// An idle connection that has not logged in gets no response, because it has made no request.
void gr_http_send_away(struct gr_http *http, enum gr_refusal why)
{
    bool is_silent = why == GR_REFUSAL_NO_LOGIN && gr_http_is_idle(http);
    if (http->state < GR_HTTP_LINGERING && !http->request.has_begun && !is_silent)
        gr_http_write_refusal(&http->output, why);
    http->state = GR_HTTP_CLOSING;
}

bool gr_http_look(struct gr_http *http, uint64_t stalled_ms, bool reading)
{
    struct gr_http_request *request = &http->request;
    uint32_t timeout_s = http->config.timeout_s;
    if (stalled_ms >= 1000 * (uint64_t)timeout_s) { // http-5
        if (http->state != GR_HTTP_STREAMING)
            return false;
        gr_http_listing_abort(http, gr_bytes_text("timeout"));
    } else if (http->state == GR_HTTP_LINGERING) { // http-3
        if (++http->silent_s > LINGER_SILENCE_S || ++http->lingered_s > timeout_s)
            http->state = GR_HTTP_CLOSING;
    } else if (http->state <= GR_HTTP_BODY && request->received > 0 && reading &&
               ++request->age_s > timeout_s + request->received / BYTES_PER_S) { // http-4
        gr_http_fail(http, 408, "the request did not arrive within %u s (http_timeout)", timeout_s);
    }
    return true;
}

// ---- the session -----------------------------------------------------------------------------

struct gr_http *gr_http_new(const struct gr_http_host *host, const struct gr_http_config *config)
{
    struct gr_http *http = gr_hook_memory(NULL, sizeof *http);
    *http = (struct gr_http){.host = *host, .config = *config};
    gr_writer_init(&http->input, INPUT_BYTES_MAX);
    gr_writer_init(&http->head, GR_HTTP_HEAD_BYTES_MAX + 1);
    gr_writer_init(&http->credentials, GR_HTTP_HEAD_BYTES_MAX);
    gr_writer_init(&http->body, GR_VALUE_BYTES_MAX + 1);
    gr_writer_init(&http->text, GR_HTTP_OUTPUT_BYTES_MAX);
    gr_writer_init(&http->output, 2 * (size_t)GR_HTTP_OUTPUT_BYTES_MAX);
    return http;
}

void gr_http_free(struct gr_http *http)
{
    gr_writer_deinit(&http->input);
    gr_writer_deinit(&http->head);
    gr_writer_deinit(&http->credentials);
    gr_writer_deinit(&http->body);
    gr_writer_deinit(&http->text);
    gr_writer_deinit(&http->output);
    gr_arena_deinit(&http->arena);
    gr_arena_deinit(&http->reply_arena);
    gr_hook_memory(http->header, 0);
    gr_hook_memory(http, 0);
}

struct gr_writer *gr_http_output(struct gr_http *http)
{
    return &http->output;
}

bool gr_http_is_idle(const struct gr_http *http)
{
    return http->state == GR_HTTP_HEAD && http->request.received == 0 && buffered(http) == 0;
}

struct gr_session_state gr_http_state(const struct gr_http *http)
{
    bool reads = http->state <= GR_HTTP_BODY, is_closing = http->state == GR_HTTP_CLOSING;
    bool needs_input = http->state == GR_HTTP_LINGERING || (reads && buffered(http) == 0);
    size_t unread = buffered(http) + http->head.size + http->body.size;
    return (struct gr_session_state){
        .wants_input = !http->input_ended && !is_closing && buffered(http) < INPUT_BYTES_IDLE,
        .awaits_input = reads && http->request.received > 0 && !http->input_ended,
        .closing = is_closing || http->output.bad || (http->input_ended && needs_input),
        .unread = unread,
        .held = unread + http->text.size + http->output.size};
}
