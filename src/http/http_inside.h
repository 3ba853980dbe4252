// Declarations shared by the files of the HTTP server.
//
//   http.c             the connection: from one request to the next, and timeouts
//   http_parser.c      a request's head and body, its path and its query
//   http_guard.c       Host, Origin and login
//   http_routes.c      the table of routes, and the simple ones
//   http_query.c       the parameters that each route accepts
//   http_response.c    status lines, headers and errors
//   http_object.c      reading an object
//   http_write.c       writing and deleting an object
//   http_conditions.c  the quorum parameters and the conditional headers
//   http_listing.c     the lists of keys and buckets
//   http_props.c       bucket properties
//   http_admin.c       /v1
#ifndef GR_HTTP_HTTP_INSIDE_H
#define GR_HTTP_HTTP_INSIDE_H

#include <llhttp.h>

#include "api/metadata.h"
#include "api/text.h"
#include "http/http.h"

struct json_t;

enum {
    GR_HTTP_HEAD_BYTES_MAX = 128 << 10, // a context alone may have 64 KiB
    GR_HTTP_HEADERS_MAX = 256,
    GR_HTTP_JSON_BYTES_MAX = 64 << 10,     // of a body that is not an object
    GR_HTTP_OUTPUT_BYTES_MAX = 128 << 20,  // of one response
    GR_HTTP_OUTPUT_BYTES_IDLE = 256 << 10, // with more output unsent, no further is produced
    GR_HTTP_TAG_BYTES = 16,
};

enum gr_http_phase {
    GR_HTTP_HEAD,      // it reads a request's head, or waits for one
    GR_HTTP_BODY,      // it reads the body
    GR_HTTP_RUNNING,   // only within a step
    GR_HTTP_CALLING,   // it waits for the reply to a command
    GR_HTTP_WAITING,   // it waits for the members' reports, or for the demo
    GR_HTTP_STREAMING, // a listing waits for room in the output
    GR_HTTP_LINGERING, // http-3
    GR_HTTP_CLOSING,
};

// Of a response without a body. Riak sends a content type there too, and some clients fail without one.
#define GR_HTTP_EMPTY_TYPE "text/plain"

enum gr_http_method { GR_GET = 1, GR_HEAD = 2, GR_PUT = 4, GR_POST = 8, GR_DELETE = 16 };

// The next step of a request. `reply` is valid until the step makes another call.
typedef void gr_http_step(struct gr_http *http, const struct gr_reply *reply);

struct gr_http_route {
    unsigned methods;    // enum gr_http_method
    const char *pattern; // `*` is the bucket or name, then the key; `**` is any rest
    // The command whose ACL decision the route gets, in words. NULL: it needs no login.
    const char *command;
    enum gr_operation operation;
    void (*start)(struct gr_http *http);
    const char *refusal; // instead of `start`: why it is not supported
};

// One request, from its first byte to its response. Texts are in `head` or `arena`.
struct gr_http_request {
    uint32_t header_count;
    size_t target_size, field_end, value_start; // in `head`, while it is parsed
    size_t received;                            // bytes
    uint32_t age_s;
    bool after_cr, has_head, is_complete, too_large;
    const uint8_t *framing;         // during a call of llhttp: the first unchecked byte of a body
    bool after_data, has_bad_chunk; // http_parser-4
    bool keeps_alive, is_old;       // the latter: HTTP/1.0
    enum gr_http_method method;     // 0: another one
    struct gr_bytes host, path, query;
    const struct gr_http_route *route;
    struct gr_bytes bucket, key; // decoded
    bool has_type;               // the path begins with /types/default
    size_t body_max;
    struct gr_instant began;
    bool has_begun; // its response

    // The steps.
    struct gr_api_call call;             // of which the words are set for each command
    void (*admit)(struct gr_http *http); // after the login
    gr_http_step *next;
    gr_http_step *failed; // NULL: an error reply is the response
    struct gr_api_failure failure;
    bool is_degraded; // one of its commands has used a degraded read
    enum gr_report report;
    struct gr_bytes kept; // something of an earlier reply
    uint32_t attempts;
    bool is_created, returns_body, overwrites;
    struct gr_http_listing *listing;
};

struct gr_http {
    struct gr_http_host host;
    struct gr_http_config config;
    enum gr_http_phase state;
    bool pumping, input_ended;
    bool is_probe; // http_guard-5
    llhttp_t parser;
    struct gr_writer input; // not parsed yet, from input_at on
    size_t input_at;
    struct gr_writer head, body, output;
    struct gr_http_place {
        uint32_t name, value, end;
    } *header; // in `head`
    uint32_t header_capacity;
    struct gr_arena arena, reply_arena;
    struct gr_writer text;        // a response body that is being built
    struct gr_writer credentials; // the Authorization with which the session has logged in
    uint64_t users_version;       // at that time
    uint32_t lingered_s, silent_s;
    struct gr_http_request request;
};

// ---- http.c ----------------------------------------------------------------------------------

// Runs a command in the request's bucket. `next` gets its reply unless that is an error.
void gr_http_call(struct gr_http *http, enum gr_api_mode mode, const struct gr_bytes *word,
    uint32_t count, gr_http_step *next);
// The same, of words with a space between and of further arguments.
void gr_http_call_text(struct gr_http *http, enum gr_api_mode mode, const char *command,
    const struct gr_bytes *argument, uint32_t count, gr_http_step *next);
// Whether the user may run that command. False: the request has been answered.
bool gr_http_authorize(
    struct gr_http *http, const char *command, const struct gr_bytes *argument, uint32_t count);
// The response is complete.
void gr_http_finish(struct gr_http *http, int status);

// ---- http_parser.c ---------------------------------------------------------------------------

enum gr_http_parsed { GR_HTTP_MORE, GR_HTTP_GOT_HEAD, GR_HTTP_GOT_ALL, GR_HTTP_BROKEN };
void gr_http_parser_begin(struct gr_http *http);
// Parses input up to the end of the head, or of the body. If it is broken, it has been answered.
enum gr_http_parsed gr_http_parse(struct gr_http *http, struct gr_bytes input, size_t *ret_used);
bool gr_http_has_body(const struct gr_http *http);
struct gr_header gr_http_header_at(const struct gr_http *http, uint32_t index);
// The first header with that lower-case name. Its data is NULL if there is none.
struct gr_bytes gr_http_header(const struct gr_http *http, const char *name);
// The header Accept names this media type.
bool gr_http_accepts(const struct gr_http *http, const char *type);
// Likewise a query parameter, decoded.
struct gr_bytes gr_http_parameter(struct gr_http *http, const char *name);
// False: a percent sign is not followed by two hexadecimal digits.
bool gr_http_decode(
    struct gr_arena *arena, struct gr_bytes text, bool plus_is_space, struct gr_bytes *ret);
// The body as a JSON object, which the caller releases. NULL: the request has been answered.
struct json_t *gr_http_json_body(struct gr_http *http);
// A string, whole number or boolean as a command's argument. Its data is NULL for anything else.
struct gr_bytes gr_http_json_word(struct gr_http *http, const struct json_t *value);

// ---- http_guard.c, http_routes.c -------------------------------------------------------------

// The head has arrived. Answers the request, or calls `admit`, now or after a login.
void gr_http_guard(struct gr_http *http, void (*admit)(struct gr_http *http));
extern const struct gr_http_route gr_http_routes[];
extern const size_t gr_http_route_count;
// Sets the route, the bucket and the key. False: the request has been answered.
bool gr_http_find_route(struct gr_http *http);
// False: the request has been answered.
bool gr_http_check_names(struct gr_http *http);

extern const struct gr_bytes gr_http_console_page;
extern const char gr_http_console_policy[];

// ---- http_response.c -------------------------------------------------------------------------

// The status line and the headers of every response. `policy` NULL: the response can run no script.
void gr_http_begin(struct gr_http *http, int status, const char *policy);
void gr_http_write_header(struct gr_writer *to, const char *name, struct gr_bytes value);
void gr_http_write_date(struct gr_writer *to, const char *name, struct gr_wall time);
void gr_http_write_encoded(struct gr_writer *to, struct gr_bytes segment); // for a URL
// Ends the head, and sends the body unless the method is HEAD. `type` may be NULL.
void gr_http_end(struct gr_http *http, int status, const char *type, struct gr_bytes body);
void gr_http_respond(struct gr_http *http, int status, const char *type, struct gr_bytes body);
void gr_http_send_json(struct gr_http *http); // of http->text, with status 200
__attribute__((format(printf, 3, 4))) void gr_http_fail(
    struct gr_http *http, int status, const char *format, ...);
// The response to an error reply.
void gr_http_fail_with(struct gr_http *http, const struct gr_reply *error);
void gr_http_fail_wrong_type(struct gr_http *http);
int gr_http_status_of(const struct gr_http *http); // of request.failure
// An IMF-fixdate, such as "Sun, 06 Nov 1994 08:49:37 GMT", in seconds since 1970. False: it is none.
bool gr_http_read_date(struct gr_bytes text, int64_t *ret_s);

// ---- http_object.c, http_conditions.c --------------------------------------------------------

// One value of GR.GET ... WITHHEADERS.
struct gr_http_sibling {
    struct gr_bytes value, dot;
    struct gr_wall modified, expires; // the latter is negative without a TTL
    const struct gr_reply *headers;
    char tag[GR_HTTP_TAG_BYTES];
};
struct gr_http_object {
    const struct gr_reply *collection; // the reply, if the key is a hash or set
    struct gr_bytes context;
    struct gr_http_sibling *sibling;
    uint32_t count;
    struct gr_wall modified;     // the latest
    char tag[GR_HTTP_TAG_BYTES]; // of the only value, or of all siblings
};
void gr_http_read_object(struct gr_http *http, enum gr_api_mode mode, gr_http_step *next);
struct gr_http_object gr_http_object_of(struct gr_http *http, const struct gr_reply *reply);
// The object exists. `status`: of a single value.
void gr_http_send_object(struct gr_http *http, const struct gr_http_object *object, int status);
void gr_http_write_context(struct gr_writer *to, struct gr_bytes token);
void gr_http_write_location(struct gr_http *http);
// Base64 of either alphabet, with or without padding, as gr_base64_read and tokens have it.
struct gr_bytes gr_http_url_base64(struct gr_arena *arena, struct gr_bytes text);

// Reads these parameters, which have a space before and after each, and `timeout`, into
// request.call. False: the request has been answered.
bool gr_http_read_parameters(struct gr_http *http, const char *names);
// *ret stays as it is without the parameter. False: likewise.
bool gr_http_read_flag(struct gr_http *http, const char *name, bool *ret);
struct gr_props gr_http_props(const struct gr_http *http); // of the bucket and the parameters
bool gr_http_is_conditional(const struct gr_http *http);
bool gr_http_is_consistent(const struct gr_http *http); // all keys of the bucket are strict
// 0 if the conditions hold, 304, or the status with which the request has been answered.
// *ret_has_seen: the conditions prove that the client knows all that the key holds.
int gr_http_test_conditions(
    struct gr_http *http, const struct gr_http_object *object, bool *ret_has_seen);
// Tests the X-Riak-Vclock of a write to a strict key. False: the request has been answered.
bool gr_http_test_version(struct gr_http *http, const struct gr_http_object *object);

// ---- http_query.c ----------------------------------------------------------------------------

// Whether the route accepts all parameters of the request. False: the request has been answered.
bool gr_http_check_query(struct gr_http *http);

// ---- what the routes start -------------------------------------------------------------------

void gr_http_get_object(struct gr_http *http);
void gr_http_put_object(struct gr_http *http);
void gr_http_delete_object(struct gr_http *http);
void gr_http_list_keys(struct gr_http *http);
void gr_http_list_buckets(struct gr_http *http);
void gr_http_listing_continue(struct gr_http *http);
void gr_http_listing_abort(struct gr_http *http, struct gr_bytes error);
void gr_http_get_props(struct gr_http *http);
void gr_http_put_props(struct gr_http *http);
void gr_http_change_bucket(struct gr_http *http); // with the route's command
void gr_http_admin_show(struct gr_http *http);    // the reply to the route's command
void gr_http_admin_members(struct gr_http *http);
void gr_http_admin_report(struct gr_http *http);
void gr_http_admin_set(struct gr_http *http);
void gr_http_admin_stage(struct gr_http *http);
void gr_http_admin_commit(struct gr_http *http);
void gr_http_admin_key(struct gr_http *http);
void gr_http_admin_demo(struct gr_http *http);
void gr_http_admin_reported(
    struct gr_http *http, const struct gr_member_report *report, uint32_t count);
void gr_http_admin_demo_answered(struct gr_http *http, struct gr_bytes answer);

#endif
