// Collects a status report from every member, for the admin routes, the console and CLIENT KILL.
//
// A request goes over the peer links. Each member runs the report's command on a command session of
// its own, and sends the reply back.
//
//   reports-1  A member runs only the commands of enum gr_report, as the user who asked. In a request, the
//       arguments follow the user's name, each behind a space.
//   reports-2  A request ends when all members have answered, or after TIMEOUT_MS.
//
// Owns: server->clients.reports. Limits: one request for each connection, and one reply of at most
// GR_TALK_REPORT_BYTES_MAX from each member.
#include "api/text.h"
#include "shell/clients/clients.h"

enum { TIMEOUT_MS = 1000, CHECK_MS = 50, WORDS_MAX = 16 };

struct request {
    struct gr_list_node link; // first
    struct gr_arena arena;
    uint64_t id, connection, deadline_ms;
    gr_reports_done *done;
    uint32_t count, waiting;
    uint16_t *member; // of each report
    struct gr_member_report *report;
};

static const char no_answer[] = "the node did not answer within 1 s";

// reports-1. The reply, in `arena`.
static struct gr_bytes run(
    struct gr_server *server, enum gr_report kind, struct gr_bytes request, struct gr_arena *arena)
{
    struct gr_bytes user = gr_text_cut(&request, ' ');
    struct gr_bytes word[WORDS_MAX], rest = gr_bytes_text(gr_report_command(kind));
    struct gr_api_call call = {.word = word};
    while (rest.size > 0)
        word[call.count++] = gr_text_cut(&rest, ' ');
    while (kind == GR_REPORT_KILL && request.size > 0 && call.count < WORDS_MAX)
        word[call.count++] = gr_text_cut(&request, ' ');
    struct gr_redis *session =
        gr_redis_new(&server->clients.host, &(struct gr_redis_config){.address = "", .local = ""});
    struct gr_bytes reply = gr_bytes_text("-NOPERM the node does not know this user yet\r\n");
    if (gr_redis_act_as(session, user)) {
        gr_redis_call(session, &call);
        reply = gr_arena_copy(arena, gr_writer_bytes(gr_redis_output(session)));
    }
    gr_redis_free(session);
    return reply;
}

static void end(struct gr_server *server, struct request *request)
{
    void *session = gr_clients_wake(server, request->connection);
    gr_list_remove(&server->clients.reports.requests, &request->link);
    server->clients.shared.now = gr_machine_now();
    if (session != NULL)
        request->done(session, request->report, request->count);
    gr_arena_deinit(&request->arena);
    gr_hook_memory(request, 0);
}

// reports-2. A session is called only from here, and never from within its own request.
static void on_timer(uv_timer_t *timer)
{
    struct gr_server *server = timer->data;
    struct gr_list *requests = &server->clients.reports.requests;
    for (struct gr_list_node *at = requests->first, *next; at != NULL; at = next) {
        struct request *request = (struct request *)at;
        next = at->after;
        if (request->waiting == 0 || uv_now(&server->loop) >= request->deadline_ms)
            end(server, request);
    }
    if (requests->count == 0)
        uv_timer_stop(timer);
}

void gr_reports_ask(struct gr_server *server, uint64_t id, enum gr_report report,
    struct gr_bytes user, gr_reports_done *done)
{
    struct gr_reports *reports = &server->clients.reports;
    const struct gr_ring *ring = &server->roster.ring;
    struct request *request = gr_hook_memory(NULL, sizeof *request);
    *request = (struct request){.id = ++reports->last_id,
        .connection = id,
        .deadline_ms = uv_now(&server->loop) + TIMEOUT_MS,
        .done = done};
    request->member = gr_arena_array(&request->arena, uint16_t, ring->member_count);
    request->report = gr_arena_array(&request->arena, struct gr_member_report, ring->member_count);
    struct gr_talk talk = {
        .type = GR_TALK_REPORT_GET, .id = request->id, .report = {(uint8_t)report, user}};
    gr_ring_by_name(ring, request->member);
    for (uint16_t i = 0; i < ring->member_count; i++) {
        uint16_t member = request->member[i];
        const char *name = ring->member[member].name;
        if (ring->member[member].gone || (member == 0 && report == GR_REPORT_KILL))
            continue;
        struct gr_member_report *entry = &request->report[request->count];
        request->member[request->count++] = member;
        *entry = (struct gr_member_report){
            .name = (const char *)gr_arena_copy(&request->arena, gr_bytes(name, strlen(name) + 1))
                .data};
        if (member == 0)
            entry->reply = run(server, report, user, &request->arena);
        else
            entry->error =
                gr_links_talk(server, member, &talk) ? no_answer : "the node is unreachable";
        request->waiting += entry->error == no_answer;
    }
    gr_list_append(&reports->requests, &request->link);
    uv_timer_start(&reports->timer, on_timer, 0, CHECK_MS);
}

static void on_killed(void *session, const struct gr_member_report *report, uint32_t count)
{
    gr_redis_killed(session, report, count);
}

// The session has closed the connections of this node itself.
void gr_reports_kill(void *host, struct gr_redis *session, struct gr_bytes filters)
{
    struct gr_bytes user = gr_redis_user_name(session);
    struct gr_writer request;
    gr_writer_init(&request, user.size + 1 + filters.size);
    gr_write_bytes(&request, user);
    gr_write_u8(&request, ' ');
    gr_write_bytes(&request, filters);
    gr_reports_ask(
        host, gr_redis_id(session), GR_REPORT_KILL, gr_writer_bytes(&request), on_killed);
    gr_writer_deinit(&request);
}

static void take_report(struct gr_server *server, uint16_t member, const struct gr_talk *talk)
{
    struct gr_reports *reports = &server->clients.reports;
    struct request *request = (struct request *)reports->requests.first;
    while (request != NULL && request->id != talk->id)
        request = (struct request *)request->link.after;
    for (uint32_t i = 0; request != NULL && i < request->count; i++) {
        if (request->member[i] != member || request->report[i].error != no_answer)
            continue;
        request->report[i].error = NULL;
        request->report[i].reply = gr_arena_copy(&request->arena, talk->report.bytes);
        if (--request->waiting == 0)
            uv_timer_start(&reports->timer, on_timer, 0, CHECK_MS);
    }
}

// A report that only a later release knows is not answered.
static void on_talk(struct gr_server *server, uint16_t member, const struct gr_talk *talk)
{
    if (server->clients.reports.is_closed)
        return;
    if (talk->type == GR_TALK_REPORT) {
        take_report(server, member, talk);
    } else if (talk->report.kind < GR_REPORTS) {
        struct gr_arena arena = {0};
        struct gr_talk reply = {
            .type = GR_TALK_REPORT, .id = talk->id, .report.kind = talk->report.kind};
        reply.report.bytes = run(server, talk->report.kind, talk->report.bytes, &arena);
        if (reply.report.bytes.size <= GR_TALK_REPORT_BYTES_MAX)
            (void)gr_links_talk(
                server, member, &reply); // If it is not sent, the request times out.
        gr_arena_deinit(&arena);
    }
}

void gr_reports_init(struct gr_server *server)
{
    gr_assert(uv_timer_init(&server->loop, &server->clients.reports.timer) == 0);
    server->clients.reports.timer.data = server;
    server->talks.on_report = on_talk;
}

void gr_reports_close(struct gr_server *server)
{
    struct gr_reports *reports = &server->clients.reports;
    while (reports->requests.first != NULL)
        end(server, (struct request *)reports->requests.first);
    reports->is_closed = true;
    uv_close((uv_handle_t *)&reports->timer, NULL);
}
