// Lists the keys of a bucket, and the buckets.
//
//   http_listing-1  The next page of keys is scanned only when the client has read most of the output,
//       so a listing of any length takes bounded memory.
//   http_listing-2  A listing that fails after its first bytes says so in its last JSON object. If it is
//       one document, the connection is also closed without the last chunk, so that no client takes
//       a part for the whole.
//   http_listing-3  A continuation is the scan position of the first key that was not returned, or the
//       last bucket that was. A key that exists throughout is therefore returned exactly once.
//   http_listing-4  A listing is ASCII, because Riak's Python client decodes it in blocks of any length.
//       It also splits a stream at every closing brace, so the dialect riak escapes those in names.
//
// Owns: request.listing. Limits: one page of SCAN, and CHUNK_BYTES.
#include "api/json.h"
#include "http/http_inside.h"
#include "wire/base64.h"
#include "wire/resp.h"

enum { CHUNK_BYTES = 32 << 10, PAGE_KEYS = 1000 };

struct gr_http_listing {
    bool streams, is_riak;
    int64_t left;   // how many more are wanted
    int64_t cursor; // of the next page
    bool has_item;  // the open JSON array has
};

// `name` is "keys" or "buckets". NULL: the request has been answered.
static struct gr_http_listing *begin(struct gr_http *http, const char *name, int status_without)
{
    struct gr_bytes how = gr_http_parameter(http, name), limit = gr_http_parameter(http, "limit");
    struct gr_http_listing *listing = gr_arena_new(&http->arena, struct gr_http_listing);
    *listing = (struct gr_http_listing){.streams = gr_text_is(how, "stream"),
        .is_riak = http->host.node(http->host.host).is_riak,
        .left = INT64_MAX};
    if (!listing->streams && !gr_text_is(how, "true"))
        gr_http_fail(http, how.data == NULL ? status_without : 400,
            "the parameter %s must be true or stream; a listing scans all keys of the cluster",
            name);
    else if (limit.data != NULL && (!gr_decimal_read(limit, &listing->left) || listing->left < 1))
        gr_http_fail(http, 400, "the parameter limit must be a positive whole number");
    else if (gr_http_read_parameters(http, ""))
        return http->request.listing = listing;
    return NULL;
}

static void refuse_continuation(struct gr_http *http)
{
    gr_http_fail(http, 400, "the parameter continuation must be one that a listing has returned");
}

static void write_item(struct gr_http *http, struct gr_bytes item)
{
    struct gr_http_listing *listing = http->request.listing;
    gr_text_add(&http->text, listing->has_item ? "," : "");
    gr_json_write_ascii(&http->text, item, listing->is_riak ? '}' : 0); // http_listing-4
    listing->has_item = true;
    listing->left--;
}

// ---- chunks ----------------------------------------------------------------------------------

// Sends http->text. An HTTP/1.0 client gets it as it is, and the connection's end marks its end.
static void send_chunk(struct gr_http *http)
{
    struct gr_http_request *request = &http->request;
    if (!request->has_begun) {
        request->keeps_alive &= !request->is_old;
        gr_http_begin(http, 200, NULL);
        gr_text_add(&http->output, request->is_old ? "" : "Transfer-Encoding: chunked\r\n");
        gr_text_add(&http->output, "Content-Type: application/json\r\n\r\n");
    }
    if (!request->is_old)
        gr_text_print(&http->output, "%zx\r\n", http->text.size);
    gr_write_bytes(&http->output, gr_writer_bytes(&http->text));
    gr_text_add(&http->output, request->is_old ? "" : "\r\n");
    gr_writer_clear(&http->text);
}

static void send_last_chunks(struct gr_http *http, int status)
{
    send_chunk(http);
    gr_text_add(&http->output, http->request.is_old ? "" : "0\r\n\r\n");
    gr_http_finish(http, status);
}

// Closes the array and the object. `continuation` is empty if nothing is left.
static void end(struct gr_http *http, struct gr_bytes continuation)
{
    gr_write_u8(&http->text, ']');
    if (continuation.size > 0) {
        gr_text_add(&http->text, ",\"continuation\":");
        gr_json_write_bytes(&http->text, continuation);
    }
    gr_write_u8(&http->text, '}');
    if (http->request.has_begun || http->request.listing->streams)
        send_last_chunks(http, 200);
    else
        gr_http_send_json(http);
}

// Riak's Python client does not release its connection if a stream has an error status.
static bool reports_in_body(const struct gr_http *http, int status)
{
    return http->request.has_begun ||
           (status == 503 && http->request.listing->streams && http->request.listing->is_riak);
}

// http_listing-2.
void gr_http_listing_abort(struct gr_http *http, struct gr_bytes error)
{
    bool streams = http->request.listing->streams;
    if (!reports_in_body(http, 503)) {
        gr_http_fail(http, 503, "%.*s", GR_TEXT_SHOWN(error));
        return;
    }
    if (streams)
        gr_writer_clear(&http->text);
    gr_text_add(&http->text, streams ? "{\"error\":" : "],\"error\":");
    gr_json_write_bytes(&http->text, error);
    gr_write_u8(&http->text, '}');
    if (streams) {
        send_last_chunks(http, 503);
        return;
    }
    send_chunk(http);
    http->request.keeps_alive = false;
    gr_http_finish(http, 503);
}

// ---- keys ------------------------------------------------------------------------------------

static void on_failed(struct gr_http *http, const struct gr_reply *error)
{
    int status = gr_http_status_of(http);
    if (!reports_in_body(http, status))
        gr_http_fail_with(http, error);
    else
        gr_http_listing_abort(http, status == 503 ? gr_bytes_text("timeout") : error->text);
}

static int64_t position_of(const struct gr_http *http, struct gr_bytes name)
{
    struct gr_key key = gr_key_make(http->request.bucket, name);
    return (int64_t)gr_cursor_of(key.slot, key.hash);
}

static void on_page(struct gr_http *http, const struct gr_reply *reply)
{
    struct gr_http_listing *listing = http->request.listing;
    const struct gr_reply *keys = &reply->value[1];
    gr_assert(reply->count == 2 && gr_decimal_read(reply->value[0].text, &listing->cursor));
    for (uint32_t i = 0; i < keys->count; i++) {
        // http_listing-3. Keys at one position stay together.
        if (listing->left <= 0 &&
            position_of(http, keys->value[i].text) != position_of(http, keys->value[i - 1].text)) {
            listing->cursor = position_of(http, keys->value[i].text);
            break;
        }
        write_item(http, keys->value[i].text);
    }
    if (listing->cursor == 0 || listing->left <= 0) {
        char digits[GR_DECIMAL_BYTES];
        end(http, gr_bytes(digits, listing->cursor == 0 ? 0 : gr_decimal(listing->cursor, digits)));
        return;
    }
    if (listing->streams && listing->has_item) {
        gr_text_add(&http->text, "]}");
        send_chunk(http);
        gr_text_add(&http->text, "{\"keys\":[");
        listing->has_item = false;
    } else if (http->text.size >= CHUNK_BYTES) {
        send_chunk(http);
    }
    http->state = GR_HTTP_STREAMING; // http_listing-1
}

void gr_http_listing_continue(struct gr_http *http)
{
    const struct gr_http_listing *listing = http->request.listing;
    char cursor[GR_DECIMAL_BYTES], count[GR_DECIMAL_BYTES];
    const struct gr_bytes word[] = {gr_bytes(cursor, gr_decimal(listing->cursor, cursor)),
        gr_bytes_text("COUNT"),
        gr_bytes(count, gr_decimal(GR_MIN(listing->left, PAGE_KEYS), count))};
    gr_http_call_text(http, GR_API_RUN, "SCAN", word, GR_COUNT(word), on_page);
}

void gr_http_list_keys(struct gr_http *http)
{
    struct gr_http_listing *listing = begin(http, "keys", 400);
    if (listing == NULL)
        return;
    struct gr_bytes continuation = gr_http_parameter(http, "continuation");
    if (continuation.size > 0 &&
        (!gr_decimal_read(continuation, &listing->cursor) || listing->cursor < 0)) {
        refuse_continuation(http);
        return;
    }
    http->request.failed = on_failed;
    gr_text_add(&http->text, "{\"keys\":[");
    gr_http_listing_continue(http);
}

// ---- buckets ---------------------------------------------------------------------------------

// request.kept has the bucket after which the listing continues.
static void on_buckets(struct gr_http *http, const struct gr_reply *reply)
{
    struct gr_writer continuation;
    uint32_t i = 0;
    gr_text_add(&http->text, "{\"buckets\":[");
    for (; i < reply->count && http->request.listing->left > 0; i++)
        if (gr_bytes_compare(reply->value[i].text, http->request.kept) > 0)
            write_item(http, reply->value[i].text);
    gr_writer_init(&continuation, 2 * (size_t)GR_BUCKET_BYTES_MAX);
    if (i < reply->count)
        gr_base64_write(&continuation, reply->value[i - 1].text);
    end(http, gr_writer_bytes(&continuation));
    gr_writer_deinit(&continuation);
}

void gr_http_list_buckets(struct gr_http *http)
{
    if (begin(http, "buckets", 404) == NULL)
        return;
    struct gr_bytes continuation = gr_http_parameter(http, "continuation");
    http->request.kept = gr_base64_read(&http->arena, continuation);
    if (continuation.size > 0 && http->request.kept.size == 0)
        refuse_continuation(http);
    else
        gr_http_call_text(http, GR_API_RUN, "GR.BUCKET LIST", NULL, 0, on_buckets);
}
