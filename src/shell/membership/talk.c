// Gossip: runs the state machine of core/members/members.h on the event loop, over the peer links.
//
// The state machine lives as long as the process. It is paused between two incarnations, because
// there are no links then and no peer should be suspected for that.
//
//   talk-1  A member has the same index in the state machine's table and in the ring (roster-1). A
//       newly discovered member enters the table first and has no link until it is in the ring.
//   talk-2  A starting node has only its host's clock, which may be skewed. It serves requests and
//       expires values once all reachable members have reported their time and one of them knew the
//       cluster time, or once all members have reported. If it reaches no member, it starts after
//       ALONE_MS. It never waits longer than TOLD_MS_MAX.
#include <sys/random.h>
#include <time.h>

#include "base/hash.h"
#include "shell/inside.h"
#include "shell/os/log.h"
#include "shell/os/machine.h"

enum { PERIOD_MS = 1000, TIMEOUT_MS = 400 };
enum { ALONE_MS = 1000, TOLD_MS_MAX = 5000 };

static struct gr_wall read_clock(void *host)
{
    (void)host;
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return (struct gr_wall){(int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000};
}

static bool send_talk(void *host, uint16_t to, struct gr_talk *talk)
{
    return gr_links_talk(host, to, talk);
}

static void learned(void *host, const struct gr_fact *fact)
{
    struct gr_server *server = host;
    gr_roster_learned(server, fact);
    int place = gr_members_find(&server->talks.members, fact->key);
    if (fact->kind != GR_FACT_STATUS || place <= 0 || place >= server->links.count)
        return;
    enum gr_status status = gr_members_status(&server->talks.members, (uint16_t)place);
    bool *down = &server->links.peer[place]->down;
    if (status == GR_STATUS_SUSPECT || *down == (status == GR_STATUS_DOWN))
        return;
    *down = status == GR_STATUS_DOWN;
    server->roster.holds_news[place] = server->roster.any_holds_news = true; // roster-5
    gr_log(*down ? GR_LOG_WARN : GR_LOG_INFO, "peer %s: the cluster marked it as %s",
        server->roster.ring.member[place].name, gr_status_name(status));
}

// ---- time --------------------------------------------------------------------------------------

struct gr_wall gr_talks_time(const struct gr_server *server)
{
    return gr_time_at(&server->talks.members.time, gr_machine_now());
}

// Machines are told apart by the names of hosts; 0 is none.
static uint64_t machine_id(const char *host)
{
    return gr_hash64(gr_bytes_text(host), 0) | 1;
}

bool gr_talks_ahead(const struct gr_server *server, uint16_t member, int64_t *ret_ms)
{
    const char *host = server->roster.ring.member[member].host;
    return gr_time_ahead(&server->talks.members.time, member == 0 ? 0 : machine_id(host), ret_ms);
}

// time-6: this one, and those of owners. Without a ring there may be any number.
static void count_machines(struct gr_server *server)
{
    const struct gr_ring *ring = &server->roster.ring;
    uint64_t machine[GR_MEMBERS_MAX] = {server->talks.members.time.machine};
    uint16_t count = 1;
    for (uint16_t m = 1; m < ring->member_count; m++) {
        if (ring->member[m].out)
            continue;
        uint16_t at = 0;
        machine[count] = machine_id(ring->member[m].host);
        while (machine[at] != machine[count])
            at++;
        count += at == count;
    }
    server->talks.members.time.machines =
        server->roster.layout.version > 0 ? count : GR_MEMBERS_MAX;
}

// talk-2.
bool gr_talks_know_time(struct gr_server *server)
{
    struct gr_talks *talks = &server->talks;
    struct gr_time *time = &talks->members.time;
    uint64_t ran_ms = uv_now(&server->loop) - server->run_started_ms;
    bool reaches = false, all_linked = true, all = true;
    for (uint16_t m = 1; m < server->links.count && !time->knows; m++) {
        bool linked = gr_links_version(server, m) > 0;
        int64_t ahead;
        bool told = talks->told[m] && gr_talks_ahead(server, m, &ahead);
        reaches |= linked;
        all_linked &= told || !linked;
        all &= told || server->roster.ring.member[m].out;
    }
    time->knows |=
        (all_linked && time->was_told) || all || ran_ms >= (reaches ? TOLD_MS_MAX : ALONE_MS);
    return time->knows;
}

// Told once when it goes wrong, and once when it is right again. Before this node serves, it may be
// its own that is wrong.
static void look_at_clock(struct gr_server *server, uint16_t member)
{
    int64_t ahead = 0;
    bool *wrong = &server->talks.wrong[member];
    if (!server->serving || !gr_talks_ahead(server, member, &ahead))
        return;
    int64_t ms = ahead < 0 ? -ahead : ahead;
    if (*wrong ? ms > GR_TIME_NEAR_MS / 2 : ms <= GR_TIME_NEAR_MS)
        return;
    *wrong = !*wrong;
    const char *name = server->roster.ring.member[member].name;
    if (*wrong)
        gr_log(GR_LOG_WARN,
            "clock skew on %s: its clock is %s %s cluster time and is not followed; check "
            "time synchronization (NTP) on that host",
            name, gr_param_round_duration(ms).text, ahead < 0 ? "behind" : "ahead of");
    else
        gr_log(
            GR_LOG_INFO, "clock skew on %s is resolved: its clock agrees with cluster time", name);
}

// ---- the loop ----------------------------------------------------------------------------------

static void on_timer(uv_timer_t *timer);

static void arm(struct gr_server *server)
{
    int64_t away = gr_members_deadline(&server->talks.members).ns - gr_machine_now().ns;
    uint64_t ms = away > 0 ? (uint64_t)(away / 1000000) + 1 : 0;
    uv_timer_start(&server->talks.timer, on_timer, ms, 0);
}

static void on_timer(uv_timer_t *timer)
{
    struct gr_server *server = timer->data;
    count_machines(server);
    if (server->node != NULL)
        server->talks.members.doubt.margin_ms =
            gr_node_config(server->node)->failover_timeout.ns / gr_span_ms(1).ns;
    gr_members_tick(&server->talks.members, gr_machine_now());
    look_at_clock(server, 0);
    arm(server);
}

void gr_talks_examine_time(
    struct gr_server *server, uint16_t member, struct gr_wall sent, struct gr_instant now)
{
    if (gr_members_examine_time(&server->talks.members, member, sent, now))
        arm(server);
}

void gr_talks_init(struct gr_server *server)
{
    struct gr_talks *talks = &server->talks;
    struct gr_members_config config = {
        .self = gr_member_id(gr_bytes_text(gr_config_text(server->config, GR_SETTING_NAME))),
        .period = gr_span_ms(PERIOD_MS),
        .timeout = gr_span_ms(TIMEOUT_MS),
    };
    gr_assert(getrandom(&config.seed, sizeof(config.seed), 0) == (ssize_t)sizeof(config.seed));
    struct gr_members_host host = {server, send_talk, learned, read_clock};
    gr_members_init(&talks->members, &config, &host, gr_machine_now());
    gr_assert(uv_timer_init(&server->loop, &talks->timer) == 0);
    talks->timer.data = server;
    gr_spread_init(server);
}

void gr_talks_begin(struct gr_server *server)
{
    server->talks.members.time.machine = machine_id(server->roster.card.host);
    count_machines(server);
    gr_spread_begin(server);
    arm(server);
}

void gr_talks_end(struct gr_server *server)
{
    uv_timer_stop(&server->talks.timer);
}

void gr_talks_close(struct gr_server *server)
{
    uv_close((uv_handle_t *)&server->talks.timer, NULL);
    gr_talk_scripts_close(server);
    gr_spread_close(server);
}

void gr_talks_deinit(struct gr_server *server)
{
    gr_members_deinit(&server->talks.members);
    gr_arena_deinit(&server->talks.arena);
}

void gr_talks_greet(struct gr_server *server, uint16_t member)
{
    gr_doubt_on_link(&server->talks.members.doubt, member);
    gr_members_greet(&server->talks.members, member, gr_machine_now());
}

bool gr_talks_say(struct gr_server *server, const struct gr_fact *fact)
{
    bool taken = gr_members_say(&server->talks.members, fact);
    if (taken)
        gr_spread_changed(server, fact);
    if (gr_server_talks(server))
        arm(server);
    return taken;
}

bool gr_talks_meet(struct gr_server *server, uint64_t id, struct gr_bytes bytes)
{
    struct gr_talks *talks = &server->talks;
    struct gr_talk talk;
    gr_arena_clear(&talks->arena);
    if (gr_talk_decode(bytes, &talks->arena, &talk) != GR_OK || talk.type != GR_TALK_FACTS)
        return false;
    for (uint32_t i = 0; i < talk.fact_count; i++)
        if (talk.fact_list[i].kind == GR_FACT_MEMBER && talk.fact_list[i].key == id) {
            (void)gr_talks_say(server, &talk.fact_list[i]);
            gr_members_meet(&talks->members, id); // it may have been an old card
            server->roster.news = true;
            (void)gr_roster_settle(server);
            return true;
        }
    return false;
}

bool gr_talks_take(struct gr_server *server, uint16_t member, struct gr_bytes bytes)
{
    struct gr_talks *talks = &server->talks;
    struct gr_talk talk;
    gr_arena_clear(&talks->arena);
    enum gr_err err = gr_talk_decode(bytes, &talks->arena, &talk);
    if (err != GR_OK)
        return err == GR_ERR_FORMAT; // a later program's: it is as if it had been lost
    if (gr_talk_scripts_take(server, member, &talk))
        return true;
    if (gr_spread_take(server, member, &talk)) {
        gr_server_look(server); // It may have caught up.
        arm(server);
        return true;
    }
    if (talk.type == GR_TALK_REPORT_GET || talk.type == GR_TALK_REPORT) {
        talks->on_report(server, member, &talk);
        return true;
    }
    gr_members_on_message(&talks->members, member, &talk, gr_machine_now());
    if (talk.type == GR_TALK_TIME) {
        talks->told[member] = true;
        gr_server_look(server); // it may have waited for that
        look_at_clock(server, member);
    }
    arm(server);
    (void)gr_roster_settle(server);
    return true;
}

enum gr_status gr_talks_status(const struct gr_server *server, uint16_t member)
{
    return gr_members_status(&server->talks.members, member);
}
