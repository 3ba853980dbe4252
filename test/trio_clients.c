// The client sessions of the nodes in trio.h, and the properties of their buckets.
#include "test/script_stub.h"
#include "test/short_reply.h"
#include "test/trio_inside.h"

static void submit(void *host, struct gr_redis *session, const struct gr_request *request)
{
    struct waiting *next = trio_push(
        (int)((struct host *)host - trio.host), (struct gr_event){.type = GR_EVENT_REQUEST});
    struct gr_request *copy = gr_arena_new(&next->arena, struct gr_request);
    *copy = gr_request_copy(&next->arena, request);
    copy->ticket |= gr_redis_id(session) << 32;
    next->event.request = copy;
}

static uint32_t agreed(void *host, enum gr_agreed_key key)
{
    (void)host;
    if (key == GR_AGREED_VALUE_MAX)
        return GR_VALUE_BYTES_MAX;
    return key == GR_AGREED_DATABASES ? 16 : trio.agreed[key];
}

static void set_timer(void *host, struct gr_redis *session, struct gr_span span)
{
    (void)host;
    trio.client[gr_redis_id(session) - 1].timer.ns = span.ns == 0 ? 0 : trio.now.ns + span.ns;
}

static const struct gr_node *node_of(void *host)
{
    return ((struct host *)host)->node;
}

static bool peer_up(void *host, uint16_t member)
{
    const struct host *own = host;
    return member == own->config.self || own->up[member];
}

static bool ready(void *host)
{
    return host != NULL;
}

static struct gr_instant instant(void *host)
{
    (void)host;
    return trio.now;
}

static const struct gr_ring *ring(void *host)
{
    (void)host;
    return &trio.ring;
}

static const struct gr_token_key *token_key(void *host)
{
    static const struct gr_token_key key = {.secret = "of a trio"};
    (void)host;
    return &key;
}

void trio_begin(int node, const char *command)
{
    gr_redis_input(trio.client[node].session, gr_bytes_text(command));
    gr_redis_input(trio.client[node].session, gr_bytes_text("\r\n"));
}

// The reply is followed by a zero byte.
static struct gr_bytes await_reply(struct gr_redis *session)
{
    struct gr_writer *output = gr_redis_output(session);
    do
        trio_pass(1);
    while (output->size == 0);
    gr_write_u8(output, 0);
    struct gr_bytes reply = gr_arena_copy(&trio.arena, gr_writer_bytes(output));
    gr_writer_consume(output, output->size);
    gr_redis_flushed(session);
    return gr_bytes(reply.data, reply.size - 1);
}

const char *trio_replies(int client, int count)
{
    struct gr_writer text;
    gr_writer_init(&text, 1 << 20);
    for (const char *at = ""; count-- > 0; gr_write_u8(&text, count > 0 ? ' ' : 0))
        at = shorten(
            *at != 0 ? at : (const char *)await_reply(trio.client[client].session).data, &text);
    const char *replies = (const char *)gr_arena_copy(&trio.arena, gr_writer_bytes(&text)).data;
    gr_writer_deinit(&text);
    return replies;
}

struct gr_bytes trio_ask_raw(int node, const struct gr_bytes *word, size_t count)
{
    struct gr_writer command;
    struct gr_resp resp = {&command, false};
    gr_writer_init(&command, 1 << 26);
    gr_resp_array(&resp, count);
    for (size_t i = 0; i < count; i++)
        gr_resp_bulk(&resp, word[i]);
    gr_redis_input(trio.client[node].session, gr_writer_bytes(&command));
    gr_writer_deinit(&command);
    return await_reply(trio.client[node].session);
}

static void set_props(
    const char *bucket, struct gr_props props, const char *name, const char *value)
{
    struct gr_writer fact;
    gr_assert(gr_prop_read(&props, gr_prop_find(gr_bytes_text(name)), gr_bytes_text(value), TRIO) ==
              NULL);
    gr_writer_init(&fact, GR_BUCKET_FACT_BYTES);
    gr_bucket_encode(&fact, gr_bytes_text(bucket), &props);
    for (int n = 0; n < trio.nodes; n++)
        gr_buckets_take(&trio.host[n].shared.buckets, gr_bucket_id(gr_bytes_text(bucket)),
            gr_writer_bytes(&fact));
    gr_writer_deinit(&fact);
}

void trio_props(const char *bucket, const char *name, const char *value)
{
    set_props(bucket, (struct gr_props){0}, name, value);
}

void trio_add_prop(const char *bucket, const char *name, const char *value)
{
    set_props(
        bucket, *gr_buckets_find(&trio.host[A].shared.buckets, gr_bytes_text(bucket)), name, value);
}

static void check_event(void *host, const struct gr_audit_event *event)
{
    (void)host;
    trio_check(event->what.size > 0, "an audit event names its command");
}

void trio_open_session(int client)
{
    static const struct gr_redis_guard guard = {.record = check_event};
    struct host *host = &trio.host[client % TRIO];
    struct gr_redis_host face = {.host = host,
        .shared = &host->shared,
        .guard = &guard,
        .agreed = agreed,
        .scripts = &stub_scripts,
        .submit = submit,
        .wall = trio_wall,
        .peer_up = peer_up,
        .ready = ready,
        .timer = set_timer,
        .node = node_of,
        .now = instant,
        .ring = ring,
        .token_key = token_key};
    trio.client[client].session = gr_redis_new(
        &face, &(struct gr_redis_config){.id = (uint64_t)client + 1, .address = "", .local = ""});
}

void trio_reconnect(int node)
{
    gr_redis_free(trio.client[node].session);
    trio.client[node].session = NULL;
    trio_pass(1);
    trio_open_session(node);
}
