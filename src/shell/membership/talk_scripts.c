// Requests to the other members about scripts: the source of an unknown SHA-1, and SCRIPT FLUSH.
//
// A request is sent to all linked members. It ends when the script is known, when all have replied,
// or after TIMEOUT_MS. The sessions that wait for it are then woken and consult the local cache.
//
//   talk_scripts-1  There is one request in flight for each SHA-1, and one flush. A session that
//       arrives later waits for the next round, because earlier replies may predate its command.
//   talk_scripts-2  Source code is accepted only if its SHA-1 is the requested one, and only if no
//       flush has happened here since the request was sent.
//   talk_scripts-3  A member that misses the timeout is not waited for until it is heard again, or
//       for SILENT_MS. It is still sent every flush.
//
// Owns: server->talks.scripts. Limits: one waiter for each session. The waiter of a closed
// session remains for at most two rounds.
#include <string.h>

#include "base/hash.h"
#include "shell/inside.h"
#include "wire/peer/frame.h"

enum { TIMEOUT_MS = 500, CHECK_MS = 20, SILENT_MS = 5000 };

struct waiter {
    struct gr_list_node link; // first
    uint64_t session;
};

struct request {
    struct gr_map_node by_name; // first
    struct gr_list_node link;
    char name[GR_SCRIPT_NAME_BYTES];
    size_t name_size; // 0: a flush
    uint64_t id, sent_ms;
    struct gr_list waiters, later; // for this round and for the next
    bool awaited[GR_MEMBERS_MAX];
};

static struct gr_bytes name_of(const struct request *request)
{
    return gr_bytes(request->name, request->name_size);
}

static struct request *find(const struct gr_talk_scripts *peers, struct gr_bytes name)
{
    struct gr_map_node *link = gr_map_first(&peers->by_name, gr_hash64(name, 0));
    while (link != NULL && !gr_bytes_equal(name_of((struct request *)link), name))
        link = gr_map_again(link);
    return (struct request *)link;
}

static void wake(struct gr_server *server, struct gr_list *waiters)
{
    for (struct waiter *waiter; (waiter = (struct waiter *)gr_list_take(waiters)) != NULL;) {
        server->talks.scripts.wake_session(server, waiter->session);
        gr_hook_memory(waiter, 0);
    }
}

static void request_end(struct gr_server *server, struct request *request)
{
    struct gr_talk_scripts *peers = &server->talks.scripts;
    wake(server, &request->waiters);
    wake(server, &request->later);
    gr_map_remove(&peers->by_name, &request->by_name);
    gr_list_remove(&peers->requests, &request->link);
    gr_hook_memory(request, 0);
}

// False: there is no reply to wait for.
static bool send_round(struct gr_server *server, struct request *request)
{
    struct gr_talk_scripts *peers = &server->talks.scripts;
    bool flush = request->name_size == 0, any = false;
    request->id = ++peers->last_id;
    request->sent_ms = uv_now(&server->loop);
    struct gr_talk talk = {.type = flush ? GR_TALK_SCRIPT_FLUSH : GR_TALK_SCRIPT_GET,
        .id = request->id,
        .script = {.name = name_of(request)}};
    for (uint16_t member = 1; member < server->links.count; member++) {
        bool silent = request->sent_ms < peers->silent_until_ms[member]; // talk_scripts-3
        bool sent = (flush || !silent) && gr_links_talk(server, member, &talk);
        request->awaited[member] = sent && !silent;
        any |= request->awaited[member];
    }
    return any;
}

// Ends the round if no reply is outstanding on a link that is still up.
static void settle(struct gr_server *server, struct request *request)
{
    for (uint16_t member = 1; member < server->links.count; member++)
        if (request->awaited[member] && gr_links_version(server, member) != 0)
            return;
    wake(server, &request->waiters);
    request->waiters = request->later; // talk_scripts-1
    request->later = (struct gr_list){0};
    if (request->waiters.count == 0 || !send_round(server, request))
        request_end(server, request);
}

static void on_check(uv_timer_t *timer)
{
    struct gr_server *server = timer->data;
    struct gr_talk_scripts *peers = &server->talks.scripts;
    uint64_t now = uv_now(&server->loop);
    for (struct gr_list_node *at = peers->requests.first, *next; at != NULL; at = next) {
        struct request *request = GR_CONTAINER(at, struct request, link);
        next = at->after;
        for (uint16_t member = 1; member < server->links.count; member++) {
            if (request->awaited[member] && now - request->sent_ms >= TIMEOUT_MS) {
                request->awaited[member] = false;
                peers->silent_until_ms[member] = now + SILENT_MS;
            }
        }
        settle(server, request);
    }
    if (peers->requests.count == 0)
        uv_timer_stop(timer);
}

static void flush_here(struct gr_server *server)
{
    server->clients.scripts.face.flush(&server->clients.scripts);
    server->talks.scripts.flushed_id = server->talks.scripts.last_id;
}

static bool ask_peers(void *host, uint64_t session, const char *sha)
{
    struct gr_server *server = GR_CONTAINER(host, struct gr_server, clients.scripts);
    struct gr_talk_scripts *peers = &server->talks.scripts;
    if (server->stopped)
        return false;
    if (sha == NULL)
        flush_here(server);
    struct gr_bytes name = sha == NULL ? gr_bytes("", 0) : gr_bytes(sha, GR_SCRIPT_NAME_BYTES);
    struct request *request = find(peers, name);
    if (request == NULL) {
        request = gr_hook_memory(NULL, sizeof *request);
        *request = (struct request){.name_size = name.size};
        memcpy(request->name, name.data, name.size);
        gr_map_insert(&peers->by_name, &request->by_name, gr_hash64(name, 0));
        gr_list_append(&peers->requests, &request->link);
        if (!send_round(server, request)) {
            request_end(server, request);
            return false;
        }
    }
    struct waiter *waiter = gr_hook_memory(NULL, sizeof *waiter);
    *waiter = (struct waiter){.session = session};
    gr_list_append(
        request->waiters.count == 0 ? &request->waiters : &request->later, &waiter->link);
    if (!uv_is_active((uv_handle_t *)&peers->timer))
        uv_timer_start(&peers->timer, on_check, CHECK_MS, CHECK_MS);
    return true;
}

static void take_reply(struct gr_server *server, uint16_t member, const struct gr_talk *talk)
{
    struct gr_talk_scripts *peers = &server->talks.scripts;
    struct request *request = find(peers, talk->script.name);
    if (request == NULL || request->id != talk->id)
        return;
    request->awaited[member] = false;
    if (talk->script.found && request->name_size > 0 && request->id > peers->flushed_id &&
        gr_scripts_accept(&server->clients.scripts, request->name, talk->script.source))
        request_end(server, request); // talk_scripts-2
    else
        settle(server, request);
}

bool gr_talk_scripts_take(struct gr_server *server, uint16_t member, const struct gr_talk *talk)
{
    struct gr_talk reply = {.type = GR_TALK_SCRIPT_REPLY, .id = talk->id, .script = talk->script};
    server->talks.scripts.silent_until_ms[member] = 0;
    switch (talk->type) {
    case GR_TALK_SCRIPT_GET:
        reply.script.found = gr_scripts_source(
            &server->clients.scripts, (const char *)talk->script.name.data, &reply.script.source);
        break;
    case GR_TALK_SCRIPT_FLUSH:
        flush_here(server);
        break;
    case GR_TALK_SCRIPT_REPLY:
        take_reply(server, member, talk);
        return true;
    default:
        return false;
    }
    (void)gr_links_talk(server, member, &reply); // If it is not sent, the request times out.
    return true;
}

void gr_talk_scripts_init(struct gr_server *server, gr_wake_session *wake_session)
{
    struct gr_talk_scripts *peers = &server->talks.scripts;
    gr_assert(uv_timer_init(&server->loop, &peers->timer) == 0);
    peers->timer.data = server;
    peers->wake_session = wake_session;
    server->clients.scripts.face.ask_peers = ask_peers;
}

void gr_talk_scripts_close(struct gr_server *server)
{
    struct gr_talk_scripts *peers = &server->talks.scripts;
    while (peers->requests.first != NULL)
        request_end(server, GR_CONTAINER(peers->requests.first, struct request, link));
    gr_map_deinit(&peers->by_name);
    uv_close((uv_handle_t *)&peers->timer, NULL);
}
