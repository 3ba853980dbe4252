// Measures the cost of one command in instructions and bytes.
//
// Three nodes run in one process, from the bytes of the client's request to the reply. Sessions, core
// steps, frames, rows and the storage engine are real. There are no sockets, threads or clocks, so one
// build always executes the same instructions, regardless of the load on the machine.
//
//     lean WORKLOAD    bench/lean_test runs this under callgrind, which counts inside `measured`
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <valgrind/callgrind.h>

#include "bench/lean_workloads.h"
#include "redis/redis.h"
#include "shell/lua/script.h"
#include "store/store.h"
#include "wire/disk/disk.h"
#include "wire/peer/frame.h"

enum { NODES = 3, PARTITIONS = 64, OPERATIONS = 960, QUEUE_MAX = 4096 };

struct read {
    uint64_t ticket;
    struct gr_key key;
    struct gr_scope scope;
    bool bare;
};

struct node {
    struct gr_node *core;
    struct gr_redis *session;
    struct gr_redis_shared shared;
    struct gr_scripts scripts;
    struct gr_store *store;
    struct gr_store_batch *batch;
    struct gr_disk_scratch scratch;
    struct gr_actor actor;
    uint64_t written, synced;
    struct read read[QUEUE_MAX];
    uint32_t reads;
    uint64_t scan[QUEUE_MAX]; // tickets of what housekeeping asks: there is nothing to show
    uint32_t scans;
    struct gr_arena arena;       // of what is read
    struct gr_request later[64]; // asked for while it was stepping: keys and values in `asked`
    uint32_t laters;
    struct gr_arena asked;
    bool stepping;
    bool timer_set;               // of the session: it fires in the next turn
    struct gr_writer link[NODES]; // frames to each peer
    struct gr_frame_open frame[NODES];
};

static struct node node[NODES];
static struct gr_ring ring;
static size_t bytes_sent, bytes_written;
static struct gr_instant now = {1000000000};

static void must(enum gr_err err)
{
    if (err != GR_OK) {
        fprintf(stderr, "lean: %s\n", gr_err_info(err)->name);
        exit(1);
    }
}

// ---- effects -----------------------------------------------------------------------------------

static void put_row(void *host, struct gr_bytes key, struct gr_bytes value)
{
    bytes_written += key.size + value.size;
    gr_store_batch_put(((struct node *)host)->batch, key, value);
}

static void remove_row(void *host, struct gr_bytes key)
{
    bytes_written += key.size;
    gr_store_batch_delete(((struct node *)host)->batch, key);
}

static void emit(void *host, const struct gr_effect *effect)
{
    struct node *self = host;
    switch (effect->type) {
    case GR_EFFECT_SEND:
        gr_frame_add(&self->link[effect->peer], &self->frame[effect->peer], GR_FRAME_VERSION,
            effect->message);
        gr_assert(!self->link[effect->peer].bad);
        break;
    case GR_EFFECT_WRITE: {
        struct gr_disk_sink sink = {put_row, remove_row, self, &self->scratch, NULL, NULL, NULL};
        gr_disk_write(effect->write, self->actor, &sink);
        self->written = effect->write->number;
        break;
    }
    case GR_EFFECT_READ:
        gr_assert(self->reads < QUEUE_MAX);
        self->read[self->reads++] =
            (struct read){effect->ticket, gr_key_copy(&self->arena, &effect->key),
                gr_scope_copy(&self->arena, effect->scope), effect->bare};
        break;
    case GR_EFFECT_SCAN:
        gr_assert(self->scans < QUEUE_MAX);
        self->scan[self->scans++] = effect->ticket;
        break;
    case GR_EFFECT_REPLY:
        gr_redis_result(self->session, effect->result);
        break;
    case GR_EFFECT_ACKED:
        gr_redis_acked(self->session, effect->ticket, effect->acks, effect->durable);
        break;
    case GR_EFFECT_ORDERED:
        (void)gr_redis_ordered(self->session, effect->ticket);
        break;
    default:
        break;
    }
}

static void step(struct node *self, struct gr_event event)
{
    struct gr_sink sink = {emit, self};
    event.now = now;
    event.wall.ms = 1700000000000 + now.ns / 1000000;
    self->stepping = true;
    gr_node_step(self->core, &event, &sink);
    self->stepping = false;
}

// ---- a turn of each node -------------------------------------------------------------------------

static void commit(struct node *self)
{
    uint64_t number;
    if (self->written == self->synced)
        return;
    must(gr_store_apply(self->store, self->batch, &number));
    gr_store_batch_clear(self->batch);
    self->synced = self->written;
    step(self, (struct gr_event){.type = GR_EVENT_SYNCED, .number = self->synced});
}

static enum gr_err get_row(
    void *store, struct gr_bytes row_key, struct gr_arena *arena, struct gr_bytes *ret_value)
{
    struct gr_store_value value;
    enum gr_err err = gr_store_get(store, row_key, GR_STORE_READ_CACHED, &value);
    if (err != GR_OK)
        return err;
    *ret_value = gr_arena_copy(arena, value.bytes);
    gr_store_value_done(store, &value);
    return GR_OK;
}

// No element rows are scanned here.
static void answer_reads(struct node *self)
{
    for (uint32_t i = 0; i < self->reads; i++) {
        struct gr_event event = {.type = GR_EVENT_READ_DONE, .ticket = self->read[i].ticket};
        const struct read *read = &self->read[i];
        struct gr_disk_source source = {.get = get_row, .host = self->store};
        event.status = gr_disk_read(
            &source, &read->key, &read->scope, read->bare, &self->arena, &event.record);
        step(self, event);
    }
    for (uint32_t i = 0; i < self->scans; i++)
        step(self, (struct gr_event){.type = GR_EVENT_SCAN_DONE,
                       .ticket = self->scan[i],
                       .cursor = GR_CURSOR_END,
                       .number = self->synced});
    self->reads = self->scans = 0;
    gr_arena_clear(&self->arena);
}

static void hear(struct node *self, uint16_t from)
{
    struct gr_writer *link = &node[from].link[self - node];
    gr_frame_close(link, &node[from].frame[self - node]);
    struct gr_bytes input = gr_writer_bytes(link), body;
    struct gr_arena arena = {0};
    size_t consumed;
    while (gr_frame_split(input, GR_FRAME_BYTES_MAX, &body, &consumed) == GR_OK) {
        struct gr_frame_messages messages = {.left = body, .version = GR_FRAME_VERSION};
        struct gr_message message;
        enum gr_err err;
        while ((err = gr_frame_next(&messages, &arena, &message)) == GR_OK) {
            step(self,
                (struct gr_event){.type = GR_EVENT_MESSAGE, .peer = from, .message = &message});
            gr_arena_clear(&arena);
        }
        gr_assert(err == GR_ERR_NOT_FOUND);
        input = gr_bytes(input.data + consumed, input.size - consumed);
    }
    bytes_sent += link->size;
    gr_writer_consume(link, link->size);
    gr_arena_deinit(&arena);
}

static void ask_later(struct node *self)
{
    uint32_t count = self->laters;
    struct gr_arena asked = self->asked;
    struct gr_request later[GR_COUNT(self->later)];
    memcpy(later, self->later, count * sizeof *later);
    self->laters = 0;
    self->asked = (struct gr_arena){0};
    for (uint32_t i = 0; i < count; i++)
        step(self, (struct gr_event){.type = GR_EVENT_REQUEST, .request = &later[i]});
    gr_arena_deinit(&asked);
}

// Until nobody has anything to do.
static void settle(void)
{
    for (bool any = true; any;) {
        any = false;
        for (uint16_t n = 0; n < NODES; n++) {
            for (uint16_t m = 0; m < NODES; m++)
                if (m != n && node[m].link[n].size > 0) {
                    any = true;
                    hear(&node[n], m);
                }
            any |= node[n].reads + node[n].scans + node[n].laters > 0 ||
                   node[n].written > node[n].synced;
            ask_later(&node[n]);
            if (gr_instant_reached(now, gr_node_deadline(node[n].core))) {
                any = true;
                step(&node[n], (struct gr_event){.type = GR_EVENT_TICK});
            }
            if (node[n].timer_set) {
                any = true;
                node[n].timer_set = false;
                gr_redis_timer(node[n].session);
            }
            answer_reads(&node[n]);
            commit(&node[n]);
        }
        now.ns += 1000;
    }
}

// ---- the face ------------------------------------------------------------------------------------

static void submit(void *host, struct gr_redis *session, const struct gr_request *request)
{
    (void)session;
    struct node *self = host;
    if (!self->stepping) {
        step(self, (struct gr_event){.type = GR_EVENT_REQUEST, .request = request});
        return;
    }
    gr_assert(self->laters < GR_COUNT(self->later));
    self->later[self->laters++] = gr_request_copy(&self->asked, request);
}

static struct gr_wall wall(void *host)
{
    (void)host;
    return (struct gr_wall){1700000000000};
}

static bool ready(void *host)
{
    (void)host;
    return true;
}

static uint32_t agreed(void *host, enum gr_agreed_key key)
{
    (void)host;
    return key == GR_AGREED_DATABASES ? 16 : 0;
}

static void timer(void *host, struct gr_redis *session, struct gr_span span)
{
    (void)session;
    ((struct node *)host)->timer_set = span.ns != 0;
}

static struct gr_instant instant(void *host)
{
    (void)host;
    return now;
}

static const struct gr_ring *ring_of(void *host)
{
    (void)host;
    return &ring;
}

static const struct gr_node *core_of(void *host)
{
    return ((struct node *)host)->core;
}

static bool others_wait(void *host, const struct gr_redis *session)
{
    (void)host;
    (void)session;
    return false;
}

// The budgets are those of a healthy cluster. Requests read more until the nodes have polled each other
// after their start (missed-2).
static void await_first_polls(void)
{
    for (uint16_t n = 0; n < NODES; n++) {
        for (uint32_t p = 0; p < PARTITIONS; p++) {
            while (gr_node_may_have_missed(node[n].core, p)) {
                gr_assert(now.ns < gr_span_ms(60000).ns);
                now = gr_instant_after(now, gr_span_ms(10));
                settle();
            }
        }
    }
}

static void begin(void)
{
    static const uint64_t counter;
    const struct gr_scripts_host scripts = {.loop = uv_default_loop(),
        .turns = &counter,
        .steps = &counter,
        .input = &counter,
        .others_wait = others_wait};
    struct gr_member member[NODES] = {{.id = 0}};
    for (int n = 0; n < NODES; n++)
        snprintf(member[n].name, sizeof member[n].name, "n%d", n);
    gr_ring_init(&ring, PARTITIONS, NODES, member, NODES);
    for (uint16_t n = 0; n < NODES; n++) {
        struct node *self = &node[n];
        struct gr_store_options options = {.create = true};
        must(gr_store_open(&gr_store_memory, "", &options, &self->store, NULL, 0));
        self->batch = gr_store_batch_new();
        for (int m = 0; m < NODES; m++)
            gr_writer_init(&self->link[m], GR_FRAME_BYTES_MAX);
        self->actor = (struct gr_actor){n + 1u, 1};
        struct gr_node_config config = gr_node_config_default();
        config.self = n;
        config.actor = self->actor;
        config.run = n + 1u;
        config.seed = n;
        config.ring = &ring;
        config.blank = true;
        config.exchange_interval = config.scrub_interval = (struct gr_span){0};
        self->core = gr_node_new(&config);
        gr_scripts_init(&self->scripts, &scripts);
        struct gr_redis_host host = {.host = self,
            .scripts = &self->scripts.face,
            .shared = &self->shared,
            .agreed = agreed,
            .submit = submit,
            .wall = wall,
            .ready = ready,
            .timer = timer,
            .node = core_of,
            .now = instant,
            .ring = ring_of};
        self->session = gr_redis_new(
            &host, &(struct gr_redis_config){.id = 1, .address = "lean", .local = "lean"});
    }
    for (uint16_t n = 0; n < NODES; n++)
        for (uint16_t m = 0; m < NODES; m++)
            if (m != n)
                step(&node[n],
                    (struct gr_event){.type = GR_EVENT_LINK, .peer = m, .up = true, .run = m + 1u});
    settle();
    await_first_polls();
}

// ---- load ----------------------------------------------------------------------------------------

static uint64_t dice = 1;

static uint32_t random_key(void)
{
    dice = dice * 6364136223846793005 + 1442695040888963407;
    return (uint32_t)(dice >> 33) % LEAN_KEYS;
}

static void expect_replies(struct node *self, const struct lean_workload *workload, size_t bytes)
{
    struct gr_writer *output = gr_redis_output(self->session);
    bool good = output->size > 0 && output->data[0] != '-' && (bytes == 0 || output->size == bytes);
    if (!good) {
        fprintf(stderr, "lean: unexpected reply to %s: %.*s\n", workload->name,
            (int)GR_MIN(output->size, 200u), (const char *)output->data);
        exit(1);
    }
    gr_writer_consume(output, output->size);
    gr_redis_flushed(self->session);
}

// The nodes take turns. The clients of a hot key send at once.
__attribute__((noinline)) static void measured(
    const struct lean_workload *workload, const struct gr_writer *input, uint32_t count)
{
    uint32_t clients = workload->hot ? NODES : 1;
    for (uint32_t i = 0; i < count; i += clients) {
        uv_update_time(uv_default_loop()); // A script pauses when it has held the loop for long.
        for (uint32_t k = i; k < i + clients; k++)
            gr_redis_input(node[k % NODES].session, gr_writer_bytes(&input[k]));
        settle();
        for (uint32_t k = i; k < i + clients; k++)
            expect_replies(&node[k % NODES], workload, workload->pipeline * workload->reply_bytes);
    }
}

int main(int argc, char **argv)
{
    const struct lean_workload *workload = argc == 2 ? lean_workload_named(argv[1]) : NULL;
    if (workload == NULL) {
        fprintf(stderr, "usage: lean WORKLOAD (bench/lean_workloads.c lists them)\n");
        return 2;
    }
    begin();
    static struct gr_writer input[OPERATIONS];
    for (uint32_t key = 0; key < LEAN_KEYS && workload->fill != NULL; key++) {
        gr_writer_init(&input[0], 1 << 20);
        lean_command(&input[0], workload->fill, key, random_key);
        gr_redis_input(node[0].session, gr_writer_bytes(&input[0]));
        for (settle(); gr_redis_output(node[0].session)->size == 0; settle()) {
            gr_assert(now.ns < gr_span_ms(120000).ns);
            now = gr_instant_after(now, gr_span_ms(1)); // The partition elects its coordinator.
        }
        expect_replies(&node[0], workload, 0);
        gr_writer_deinit(&input[0]);
    }
    uint32_t count = OPERATIONS / workload->pipeline;
    for (uint32_t i = 0; i < count; i++) {
        gr_writer_init(&input[i], 1 << 20);
        for (uint32_t k = 0; k < workload->pipeline; k++)
            lean_command(&input[i], workload->command, random_key(), random_key);
    }
    bytes_sent = bytes_written = 0;
    CALLGRIND_START_INSTRUMENTATION; // the setup runs much faster without it
    measured(workload, input, count);
    printf("%u operations, %zu bytes sent, %zu written\n", (unsigned)OPERATIONS, bytes_sent,
        bytes_written);
    return 0;
}
