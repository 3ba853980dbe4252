// A host for Redis sessions that is no cluster: it keeps what it is asked until the test answers,
// in any order, from a small table of keys. For test/unit/redis_test.c and test/fuzz/redis_fuzz.c.
#ifndef GR_TEST_REDIS_HOST_H
#define GR_TEST_REDIS_HOST_H

#include "test/redis_host_table.h"

// Answers a request as a healthy cluster would, from the table.
static inline void host_answer(struct host *host, const struct gr_request *request)
{
    struct gr_arena arena = {0};
    struct gr_result result = {.ticket = (uint64_t)9 << 32 | request->ticket,
        .op = request->op,
        .acks = 2,
        .primaries = 2,
        .needed = 2,
        .durable = 1,
        .now = host->wall};
    struct host_entry *entry = NULL;
    if (request->key.key.size > 0)
        entry = host_find(host, request->key.key, false);
    if (entry != NULL && entry->expires != 0 && entry->expires <= host->wall.ms) {
        entry->used = false;
        entry = NULL;
    }
    struct gr_sibling sibling = {0};
    struct gr_dot dot = {host_actor(), entry == NULL ? 1 : entry->counter};
    switch (request->op) {
    case GR_OP_GET:
    case GR_OP_EXPLAIN:
        if (entry != NULL) {
            sibling.dot = dot;
            sibling.origin.time = (gr_hybrid)1000 << 16;
            sibling.expires.ms = entry->expires;
            sibling.has_metadata = entry->has_metadata;
            sibling.value = gr_bytes(entry->value, entry->value_size);
            result.record = (struct gr_record){.sibling = &sibling, .count = 1};
            result.record.context = (struct gr_context){.vv = &dot, .vv_count = 1};
        }
        break;
    case GR_OP_PUT:
        if (request->remove && entry != NULL)
            entry->used = false;
        if (!request->remove)
            host_store_value(host, request, request->expires.ms);
        dot.counter = GR_MAX(host->counter, 1);
        result.record.context = (struct gr_context){.vv = &dot, .vv_count = 1};
        break;
    case GR_OP_UPDATE:
        host_update(host, request, entry, &result, &arena);
        break;
    case GR_OP_DUMP:
    case GR_OP_MOVES:
    case GR_OP_SCAN:
        host_scan(host, request, &result, &arena);
        break;
    case GR_OP_FLUSH:
        for (size_t i = 0; i < HOST_KEYS_MAX; i++)
            host->entry[i].used = false;
        break;
    case GR_OP_COMMIT: // the table has no working copies: test/trio.c runs real transactions
    case GR_OP_ABORT:
        break;
    case GR_OP_COUNT:
        for (size_t i = 0; i < HOST_KEYS_MAX; i++)
            result.count += host->entry[i].used;
        break;
    }
    struct gr_replica_view view[2] = {
        {.member = 0, .record = result.record}, {.member = 2, .err = GR_ERR_TIMEOUT}};
    if (request->op == GR_OP_EXPLAIN)
        result.view = view;
    const struct gr_record stored = result.record;
    bool counts;
    result.merged = &stored;
    result.record = gr_counter_view(&arena, &stored, &counts);
    result.value = gr_value_of(&arena, &result.record, host->wall);
    result.view_count = request->op == GR_OP_EXPLAIN ? 2 : 0;
    gr_redis_result(host->session, &result);
    gr_arena_deinit(&arena);
}

static inline uint32_t host_agreed(void *host, enum gr_agreed_key key)
{
    if (key == GR_AGREED_CONDITIONAL)
        return ((struct host *)host)->refuses;
    if (key == GR_AGREED_VALUE_MAX)
        return GR_VALUE_BYTES_MAX;
    if (key == GR_AGREED_R || key == GR_AGREED_W)
        return key == GR_AGREED_R ? 1 : 2;
    if (key == GR_AGREED_SYNC_INTERVAL || key == GR_AGREED_SIBLINGS_MAX)
        return 100;
    return key == GR_AGREED_DATABASES ? 16 : 0;
}

static inline void host_submit(
    void *arg, struct gr_redis *session, const struct gr_request *request)
{
    struct host *host = arg;
    host->session = session;
    if (host->at_once) {
        host_answer(host, request);
        return;
    }
    if (host->asked_count == HOST_ASKED_MAX) {
        // Room is made at the cost of what was already taken.
        for (uint32_t i = 0; i < host->asked_first; i++)
            gr_arena_deinit(&host->asked[i].arena);
        host->asked_count -= host->asked_first;
        memmove(
            host->asked, host->asked + host->asked_first, host->asked_count * sizeof *host->asked);
        host->asked_first = 0;
    }
    gr_assert(host->asked_count < HOST_ASKED_MAX);
    struct host_asked *asked = &host->asked[host->asked_count++];
    *asked = (struct host_asked){0};
    asked->request = gr_request_copy(&asked->arena, request);
}

// The oldest request, taken out; its bytes live until host_forget.
static inline const struct gr_request *host_take(struct host *host)
{
    return host->asked_first == host->asked_count ? NULL
                                                  : &host->asked[host->asked_first++].request;
}

static inline uint32_t host_waiting(const struct host *host)
{
    return host->asked_count - host->asked_first;
}

static inline void host_forget(struct host *host)
{
    for (uint32_t i = 0; i < host->asked_count; i++)
        gr_arena_deinit(&host->asked[i].arena);
    host->asked_first = host->asked_count = 0;
}

// Answers all, and what is asked meanwhile, the oldest first.
static inline void host_answer_all(struct host *host)
{
    const struct gr_request *request;
    while ((request = host_take(host)) != NULL)
        host_answer(host, request);
    host_forget(host);
}

static inline struct gr_wall host_wall(void *arg)
{
    return ((struct host *)arg)->wall;
}

static inline bool host_ready(void *arg)
{
    return !((struct host *)arg)->loading;
}

static inline void host_timer(void *arg, struct gr_redis *session, struct gr_span span)
{
    (void)session;
    ((struct host *)arg)->timer = span;
}

static inline const struct gr_ring *host_ring(void *arg)
{
    return &((struct host *)arg)->ring;
}

static inline uint16_t host_self(void *arg)
{
    (void)arg;
    return 0;
}

static inline bool host_peer_up(void *arg, uint16_t member)
{
    return member == 0 || !((struct host *)arg)->peer_down;
}

static inline uint8_t host_frame_version(void *arg, uint16_t member)
{
    return host_peer_up(arg, member) ? 4 : 0;
}

static inline bool host_awaited(void *arg, uint16_t member)
{
    return !host_peer_up(arg, member);
}

static inline bool host_has_left(void *host, uint16_t member)
{
    (void)host;
    (void)member;
    return false;
}

static inline enum gr_status host_status(void *arg, uint16_t member)
{
    return host_peer_up(arg, member) ? GR_STATUS_ALIVE : GR_STATUS_DOWN;
}

static inline bool host_clock_ahead(void *arg, uint16_t member, int64_t *ret_ms)
{
    *ret_ms = member == 1 ? -7200000 : 3;
    return host_peer_up(arg, member);
}

static inline struct gr_owed_view host_debt(void *arg, uint16_t member)
{
    struct host *host = arg;
    struct gr_wall oldest = {host->wall.ms - 12345};
    return member == 1 && host->owes ? (struct gr_owed_view){7, 890, oldest}
                                     : (struct gr_owed_view){0};
}

static inline const struct gr_node *host_node(void *arg)
{
    return ((struct host *)arg)->node;
}

static inline struct gr_instant host_now(void *arg)
{
    (void)arg;
    return (struct gr_instant){0};
}

static inline uint64_t host_repair(void *arg, const struct gr_repair_ask *ask)
{
    struct host *host = arg;
    host->repaired = *ask;
    return host->peer_down ? 0 : 7;
}

static inline const struct gr_token_key *host_token(void *arg)
{
    return &((struct host *)arg)->token;
}

static inline void host_info(void *arg, struct gr_metrics *ret)
{
    (void)arg;
    *ret = (struct gr_metrics){.version = "0.1.0",
        .commit = "unknown",
        .config_file = "",
        .process_id = 42,
        .port = 7379,
        .durability = "interval",
        .sync_interval_ms = 100,
        .store = GR_ERR_NO_SPACE,
        .run = 3,
        .run_seen = 4,
        .horizon.awaits = GR_AWAITS_NOBODY,
        .tls = "off",
        .disk_free_bytes = 4096};
}

static inline void host_settings(
    void *arg, void (*visit)(void *, const char *, const char *), void *visit_arg)
{
    (void)arg;
    visit(visit_arg, "maxclients", "10000");
    visit(visit_arg, "port", "7379");
}

static inline void host_sessions(
    void *arg, void (*visit)(void *, struct gr_redis *), void *visit_arg)
{
    visit(visit_arg, ((struct host *)arg)->session);
}

static inline void host_kill(void *arg, struct gr_redis *session)
{
    (void)session;
    ((struct host *)arg)->killed++;
}

static inline void host_wake(void *arg, struct gr_redis *session)
{
    (void)session;
    ((struct host *)arg)->woken++;
}

static inline void host_broadcast(void *arg, const struct gr_publication *publication)
{
    gr_assert(publication->kind != GR_PUBLICATION_NONE);
    ((struct host *)arg)->broadcasts++;
}

static inline void host_warn(void *arg, const char *text)
{
    struct host *host = arg;
    host->warnings++;
    snprintf(host->warning, sizeof host->warning, "%s", text);
}

static inline const char *host_link(
    void *arg, const char *action, const struct gr_bytes *name, uint32_t count)
{
    struct host *host = arg;
    snprintf(host->linked, sizeof host->linked, "%s %u %.*s", action, count,
        count == 0 ? 0 : (int)GR_MIN(name[0].size, 20),
        count == 0 ? "" : (const char *)name[0].data);
    return host->peer_down ? "no such member" : NULL;
}

// Quick, and still another for each user.
static inline bool host_hash(void *arg, uint64_t id, const char *address,
    const struct gr_redis_password *password, struct gr_digest *ret_hash)
{
    struct host *host = arg;
    gr_assert(id == gr_redis_id(host->session) && address == gr_redis_address(host->session) &&
              !host->hashing);
    host->hash = password->digest;
    host->hash.byte[0] ^= (uint8_t)gr_user_id(password->user) | 1;
    host->hashing = host->slow;
    if (!host->slow)
        *ret_hash = host->hash;
    return !host->slow;
}

static inline void host_hashed(struct host *host)
{
    while (host->hashing) {
        host->hashing = false;
        gr_redis_hashed(host->session, &host->hash);
    }
}

static inline bool host_keep(void *arg, const struct gr_registry_type *type,
    const struct gr_registry_change *change, uint32_t count, char *why)
{
    struct host *host = arg;
    why[0] = 0;
    for (uint32_t i = 0; i < count; i++)
        if (type == &gr_user_registry)
            gr_users_take(&host->shared.users, change[i].id, change[i].value);
        else
            gr_buckets_take(&host->shared.buckets, change[i].id, change[i].value);
    gr_redis_users_changed(host->session);
    return true;
}

static inline void host_confirm(void *arg, uint64_t id)
{
    (void)arg, (void)id;
}

static inline void host_audit(void *arg, const struct gr_audit_event *event)
{
    (void)arg;
    gr_assert(event->what.size > 0);
}

static inline bool host_ask_guard(
    void *arg, enum gr_guard_ask what, int64_t number, const struct gr_resp *resp, char *why)
{
    (void)arg, (void)what, (void)number, (void)resp;
    snprintf(why, GR_GUARD_WHY_BYTES, "ERR this host has neither TLS nor an audit");
    return false;
}

// A node that knows no ring yet.
static inline const struct gr_cluster_view *host_cluster(void *arg)
{
    static const struct gr_layout none;
    static struct gr_cluster_view view = {.now = &none};
    for (enum gr_agreed_key key = GR_AGREED_R; key < GR_AGREED_KEYS; key++)
        view.agreed[key].value = host_agreed(arg, key);
    return &view;
}

static inline const char *host_stage(void *arg, const struct gr_stage_ask *ask, char *why)
{
    (void)arg;
    snprintf(why, GR_PLAN_WHY_BYTES, "this host has no member %s", ask->name);
    return ask->what == GR_STAGE_SET ? NULL : why;
}

static inline struct gr_redis *host_connect(struct host *host, const struct gr_redis_config *config)
{
    static const struct gr_redis_guard guard = {
        host_hash, host_keep, host_confirm, host_audit, host_ask_guard};
    struct gr_redis_host face = {.host = host,
        .guard = &guard,
        .shared = &host->shared,
        .agreed = host_agreed,
        .submit = host_submit,
        .wall = host_wall,
        .ready = host_ready,
        .timer = host_timer,
        .ring = host_ring,
        .self = host_self,
        .peer_up = host_peer_up,
        .frame_version = host_frame_version,
        .awaited = host_awaited,
        .status = host_status,
        .has_left = host_has_left,
        .clock_ahead = host_clock_ahead,
        .owed = host_debt,
        .token_key = host_token,
        .info = host_info,
        .settings = host_settings,
        .sessions = host_sessions,
        .kill = host_kill,
        .wake = host_wake,
        .broadcast = host_broadcast,
        .warn = host_warn,
        .node = host_node,
        .now = host_now,
        .repair = host_repair,
        .cluster = host_cluster,
        .stage = host_stage,
        .link = host->demo ? host_link : NULL};
    host->session = gr_redis_new(&face, config);
    return host->session;
}

static inline void host_open(struct host *host)
{
    *host = (struct host){.wall = {1700000000000}, .demo = true};
    host->asked = gr_hook_memory(NULL, HOST_ASKED_MAX * sizeof *host->asked);
    host->entry = gr_hook_memory(NULL, HOST_KEYS_MAX * sizeof *host->entry);
    memset(host->entry, 0, HOST_KEYS_MAX * sizeof *host->entry);
    static const struct gr_member members[3] = {
        {.name = "n1", .host = "h1", .peer = "127.0.0.1:7390", .resp = "127.0.0.1:7379"},
        {.name = "n2", .host = "h2", .peer = "127.0.0.1:7490", .resp = "127.0.0.1:7479"},
        {.name = "n3", .host = "h3", .peer = "127.0.0.1:7590", .resp = "127.0.0.1:7579"}};
    gr_ring_init(&host->ring, 8, 3, members, 3);
    struct gr_redis_config config = {
        .id = 5, .address = "127.0.0.1:1000", .local = "127.0.0.1:7379"};
    host_connect(host, &config);
}

static inline void host_close(struct host *host)
{
    gr_redis_free(host->session);
    host_forget(host);
    gr_redis_shared_deinit(&host->shared);
    gr_ring_deinit(&host->ring);
    gr_hook_memory(host->asked, 0);
    gr_hook_memory(host->entry, 0);
}

#endif
