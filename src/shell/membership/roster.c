// The roster: from what members tell each other to the ring that this node goes by (§4.8.1).
//
// Whoever joins a club signs the book, and from then on has a number in it. What the book says of
// each, and which of them keeps what, may change with every news; the numbers do not. So this file
// turns facts (core/members/facts.h) into a table of members, in which each has one place for as
// long as this process runs, and into the ring over that table; tells the node of both, and of what
// the others hold; and says of this node what it is and holds.
//
//   roster-1  A member has the same place in the table of the talk machine, in the ring, and in the
//       list of links: 0 is this node. A new ring's table begins with the one before.
//   roster-2  What this node says of itself is as it is now: whoever hears something else that is
//       later is told otherwise, with a later version.
//   roster-3  Facts are written to the file FACTS before anybody is told that a change was made
//       here; what is heard from others, soon. A file that is older than it could be is late news.
//   roster-4  The founders that the cluster file names make the same first ring of it. Everybody
//       else, and whoever has forgotten all, waits to be told of one.
//   roster-5  A node reports a ring only after saving it, so that it does not return to an earlier
//       one (holder-7). A member that is outside the ring, holds nothing and is down has left for
//       good or has never joined. Its report under a new ring is not waited for.
//   roster-6  Neither such a member nor a banned store is a source for a partition that has lost
//       all its holders (source-1). The owners would wait for it forever.
//
// Owns: the ring. Bounds: GR_MEMBERS_MAX members, GR_FACTS_MAX facts.
#include <stdio.h>
#include <string.h>

#include "shell/inside.h"
#include "shell/membership/facts.h"
#include "shell/membership/switch.h"
#include "shell/os/address.h"
#include "shell/os/log.h"
#include "wire/peer/frame.h"
#include "wire/peer/layout.h"

enum { SAVE_SOON_MS = 200, SAVE_LATER_MS = 10000 };

static const struct gr_known *find_fact(
    const struct gr_server *server, enum gr_fact_kind kind, uint64_t key)
{
    return gr_facts_find(&server->talks.members.facts, kind, key);
}

static uint64_t own_id(const struct gr_server *server)
{
    return server->talks.members.member[0];
}

// ---- what this node says of itself -----------------------------------------------------------

// One version later than what is known, if that is something else (roster-2).
void gr_roster_say(struct gr_server *server, enum gr_fact_kind kind, struct gr_bytes value)
{
    const struct gr_known *known = find_fact(server, kind, own_id(server));
    if (known != NULL && gr_bytes_equal(value, gr_bytes(known->value, known->size)))
        return;
    uint64_t version = known != NULL ? known->version + 1 : 1;
    if (version > GR_FACT_VERSION_MAX)
        return;
    struct gr_fact fact = gr_fact_make(kind, own_id(server), version, value);
    (void)gr_talks_say(server, &fact);
}

static void say_card(struct gr_server *server)
{
    struct gr_writer value;
    gr_writer_init(&value, GR_FACT_BYTES_MAX);
    gr_card_encode(&value, &server->roster.card);
    gr_roster_say(server, GR_FACT_MEMBER, gr_writer_bytes(&value));
    gr_writer_deinit(&value);
}

static void say_holdings(struct gr_server *server)
{
    struct gr_holdings holdings = {.store = server->datadir.store_id,
        .run = server->this_run,
        .bare_in = server->roster.bare_in,
        .ring = server->roster.reported_ring,
        .partitions = server->cluster.partitions,
        .bits = server->roster.held};
    struct gr_writer value;
    if (server->node == NULL)
        return;
    if (server->serving)
        memcpy(holdings.cluster_address, server->roster.announced[0].address,
            sizeof holdings.cluster_address);
    gr_writer_init(&value, GR_FACT_BYTES_MAX);
    gr_holdings_encode(&value, &holdings);
    gr_roster_say(server, GR_FACT_HOLDS, gr_writer_bytes(&value));
    gr_writer_deinit(&value);
}

void gr_roster_tell_banned(
    struct gr_server *server, uint64_t store, uint8_t version, struct gr_writer *out)
{
    struct gr_fact ban = gr_known_fact(find_fact(server, GR_FACT_BAN, store));
    struct gr_talk talk = {.type = GR_TALK_FACTS, .id = 1, .fact_list = &ban, .fact_count = 1};
    gr_frame_talk(out, version, &talk);
}

void gr_roster_introduce(struct gr_server *server, uint8_t version, struct gr_writer *out)
{
    struct gr_fact card = gr_known_fact(find_fact(server, GR_FACT_MEMBER, own_id(server)));
    struct gr_talk talk = {.type = GR_TALK_FACTS, .id = 1, .fact_list = &card, .fact_count = 1};
    gr_frame_talk(out, version, &talk);
}

void gr_roster_serves(struct gr_server *server)
{
    say_holdings(server);
}

// roster-5.
static void report_ring(struct gr_server *server, uint64_t digest)
{
    if (digest != server->roster.reported_ring)
        gr_roster_flush(server);
    server->roster.reported_ring = digest;
}

void gr_roster_holds(struct gr_server *server, const struct gr_holds *holds)
{
    memcpy(server->roster.held, holds->held, holds->words * sizeof *holds->held);
    server->roster.bare_in = holds->bare_in;
    report_ring(server, holds->ring);
    say_holdings(server);
}

// ---- the ring --------------------------------------------------------------------------------

static const struct gr_card *founder(const struct gr_server *server, const char *name)
{
    int at = gr_cluster_find(&server->cluster, name);
    return at >= 0 ? &server->cluster.member[at] : NULL;
}

// The member's card as it tells it itself; as long as it has not, what the cluster file says.
static bool find_card(const struct gr_server *server, uint16_t place, struct gr_card *ret)
{
    uint64_t id = server->talks.members.member[place];
    const struct gr_known *known = find_fact(server, GR_FACT_MEMBER, id);
    if (known != NULL && gr_card_decode(gr_bytes(known->value, known->size), ret) == GR_OK)
        return true;
    for (uint16_t i = 0; i < server->cluster.member_count; i++)
        if (gr_member_id(gr_bytes_text(server->cluster.member[i].name)) == id) {
            *ret = server->cluster.member[i];
            return true;
        }
    return false;
}

uint32_t gr_roster_where(
    const struct gr_server *server, uint16_t place, const char *ret[GR_WHERE_MAX])
{
    const struct gr_member *member = &server->roster.ring.member[place];
    const struct gr_card *line = founder(server, member->name);
    ret[0] = member->peer;
    if (member->peer[0] == '\0' || line == NULL || strcmp(line->peer, member->peer) == 0)
        return member->peer[0] != '\0';
    ret[1] = line->peer;
    return 2;
}

bool gr_roster_is_banned(const struct gr_server *server, uint64_t store)
{
    return gr_members_bans(&server->talks.members, store);
}

bool gr_roster_holdings(
    const struct gr_server *server, uint16_t place, struct gr_arena *arena, struct gr_holdings *ret)
{
    const struct gr_known *known =
        find_fact(server, GR_FACT_HOLDS, server->talks.members.member[place]);
    return known != NULL &&
           gr_holdings_decode(gr_bytes(known->value, known->size), arena, ret) == GR_OK &&
           ret->partitions == server->cluster.partitions;
}

uint64_t gr_roster_store(const struct gr_server *server, uint16_t member)
{
    struct gr_arena arena = {0};
    struct gr_holdings holdings = {0};
    (void)gr_roster_holdings(server, member, &arena, &holdings);
    gr_arena_deinit(&arena);
    return holdings.store;
}

uint64_t gr_roster_run(const struct gr_server *server, uint64_t store)
{
    struct gr_arena arena = {0};
    uint64_t run = 0;
    for (uint16_t m = 0; m < server->talks.members.count; m++) {
        struct gr_holdings holdings;
        if (gr_roster_holdings(server, m, &arena, &holdings) && holdings.store == store)
            run = GR_MAX(run, holdings.run);
        gr_arena_clear(&arena);
    }
    gr_arena_deinit(&arena);
    return run;
}

static bool is_gone(const struct gr_server *server, uint16_t place)
{
    uint64_t store = gr_roster_store(server, place);
    return store != 0 && gr_roster_is_banned(server, store);
}

static void fill_member(const struct gr_server *server, uint16_t place,
    const struct gr_layout *layout, struct gr_member *ret)
{
    struct gr_card card;
    *ret = (struct gr_member){
        .id = server->talks.members.member[place], .out = true, .gone = is_gone(server, place)};
    int at = gr_layout_find(layout, ret->id);
    if (at >= 0) {
        memcpy(ret->name, layout->member[at].name, sizeof ret->name);
        memcpy(ret->host, layout->member[at].host, sizeof ret->host);
    }
    if (!find_card(server, place, &card))
        return;
    memcpy(ret->name, card.name, sizeof ret->name);
    memcpy(ret->peer, card.peer, sizeof ret->peer);
    memcpy(ret->resp, card.resp, sizeof ret->resp);
    if (at < 0) {
        memcpy(ret->host, card.host, sizeof ret->host);
        memcpy(ret->site, card.site, sizeof ret->site);
    }
}

// roster-1. The ring over the table as it is now.
static void make_ring(struct gr_server *server, struct gr_ring *ret)
{
    const struct gr_layout *layout = &server->roster.layout;
    uint16_t count = server->talks.members.count;
    struct gr_member *member = gr_hook_memory(NULL, count * sizeof *member);
    for (uint16_t m = 0; m < count; m++)
        fill_member(server, m, layout, &member[m]);
    if (layout->version > 0) {
        gr_layout_ring(layout, member, count, ret);
    } else { // roster-4: nobody goes by this one
        gr_ring_init(ret, server->cluster.partitions, 1, member, count);
        ret->version = 0;
    }
    gr_hook_memory(member, 0);
}

// The layout of the fact RING, if it is another one than the present; members are met (roster-1).
static void take_layout(struct gr_server *server)
{
    struct gr_roster *roster = &server->roster;
    const struct gr_known *known = find_fact(server, GR_FACT_RING, 0);
    if (known == NULL)
        return;
    struct gr_fact fact = gr_known_fact(known);
    struct gr_layout layout;
    if (fact.hash == roster->taken)
        return;
    roster->taken = fact.hash;
    struct gr_arena arena = {0};
    enum gr_err err = gr_layout_decode(fact.value, &arena, &layout);
    for (uint16_t m = 0; err == GR_OK && m < layout.member_count; m++) {
        gr_members_meet(&server->talks.members, layout.member[m].id);
        if (gr_members_find(&server->talks.members, layout.member[m].id) < 0)
            err = GR_ERR_BUSY; // the table is full of others
    }
    bool fits = err == GR_OK && layout.partitions == server->cluster.partitions &&
                layout.version == fact.version;
    if (!fits) {
        gr_log(GR_LOG_ERROR,
            "cannot apply ring %llu, which other members use; this node continues with ring %llu. %s",
            (unsigned long long)fact.version, (unsigned long long)roster->layout.version,
            err == GR_ERR_BUSY ? "Its member table is full of members that own no partitions"
                               : "Upgrade it to the release that the other members run");
        gr_arena_deinit(&arena);
        return;
    }
    const struct gr_layout_step *step = &layout.step[layout.step_count - 1];
    gr_log(GR_LOG_INFO, "ring %llu: %s%s%s", (unsigned long long)layout.version, step->what,
        step->by[0] != '\0' ? ", committed on " : "", step->by);
    if (roster->layout.version > 0) {
        gr_plan_replaced(server, &roster->layout, &layout);
        server->clients.shared.ring_changed = gr_machine_now();
    }
    gr_arena_deinit(&roster->arena);
    roster->arena = arena;
    roster->layout = layout;
    if (!gr_layout_improve(&roster->arena, &layout, &roster->planned))
        roster->planned.version = 0;
}

static void adopt(struct gr_server *server)
{
    struct gr_roster *roster = &server->roster;
    uint16_t had = roster->ring.member_count;
    struct gr_ring ring, before = roster->ring;
    make_ring(server, &ring);
    roster->ring = ring;
    roster->told_last ^= 1; // the node looks at the one before once more
    roster->told[roster->told_last] = ring;
    gr_links_grow(server, &before);
    for (uint16_t m = 0; m < ring.member_count; m++)
        if (m >= had || (m > 0 && ring.member[m].out))
            roster->holds_news[m] = roster->any_holds_news = true;
    if (server->node != NULL) {
        struct gr_event event = {.type = GR_EVENT_RING, .ring = &roster->told[roster->told_last]};
        gr_turn_step(server, &event);
    }
    gr_ring_deinit(&before);
}

// ---- what others hold ------------------------------------------------------------------------

bool gr_roster_has_left(const struct gr_server *server, uint16_t member)
{
    if (!server->roster.ring.member[member].out ||
        gr_members_status(&server->talks.members, member) != GR_STATUS_DOWN)
        return false;
    struct gr_arena arena = {0};
    struct gr_holdings holdings;
    bool holds = false;
    if (gr_roster_holdings(server, member, &arena, &holdings) &&
        !gr_roster_is_banned(server, holdings.store))
        for (uint32_t word = 0; word < (holdings.partitions + 63) / 64; word++)
            holds |= holdings.bits[word] != 0;
    gr_arena_deinit(&arena);
    return !holds;
}

static void tell_holds(struct gr_server *server, uint16_t place)
{
    struct gr_arena arena = {0};
    static const uint64_t none[GR_HOLDS_WORDS_MAX];
    struct gr_holdings holdings = {0};
    bool known = gr_roster_holdings(server, place, &arena, &holdings);
    bool counts = known && !gr_roster_is_banned(server, holdings.store);
    struct gr_holds holds = {.bare_in = holdings.bare_in,
        .ring = holdings.ring,
        .words = (server->cluster.partitions + 63) / 64,
        .held = counts ? holdings.bits : none};
    bool is_down = gr_members_status(&server->talks.members, place) == GR_STATUS_DOWN;
    gr_turn_step(
        server, &(struct gr_event){.type = GR_EVENT_DETECTOR, .peer = place, .up = !is_down});
    bool absent = gr_roster_has_left(server, place); // roster-5
    struct gr_announced *announced = &server->roster.announced[place];
    announced->run =
        holdings.cluster_address[0] != '\0' ? holdings.run : UINT64_MAX; // never a peer's run
    if (holdings.cluster_address[0] != '\0') // the last one stays known (topology-4)
        memcpy(announced->address, holdings.cluster_address, sizeof announced->address);
    if (absent)
        holds.ring = gr_node_ring_digest(server->node);
    if (absent || (known && !counts)) // roster-6
        holds.bare_in = server->roster.layout.version;
    if ((known || absent) && !server->roster.is_founding)
        gr_turn_step(server,
            &(struct gr_event){
                .type = GR_EVENT_HOLDS, .peer = place, .run = holdings.run, .holds = &holds});
    gr_arena_deinit(&arena);
}

static void tell_all_holds(struct gr_server *server)
{
    struct gr_roster *roster = &server->roster;
    roster->any_holds_news = false;
    for (uint16_t m = 1; m < roster->ring.member_count; m++) {
        if (roster->holds_news[m])
            tell_holds(server, m);
        roster->holds_news[m] = false;
    }
}

// ---- news ------------------------------------------------------------------------------------

void gr_roster_learned(struct gr_server *server, const struct gr_fact *fact)
{
    struct gr_roster *roster = &server->roster;
    int place = gr_members_find(&server->talks.members, fact->key);
    switch (fact->kind) {
    case GR_FACT_MEMBER:
        roster->news = true;
        break;
    case GR_FACT_HOLDS:
        if (place >= 0)
            roster->holds_news[place] = roster->any_holds_news = true;
        // Whose store was removed may have another one now.
        if (place >= 0 && place < roster->ring.member_count && roster->ring.member[place].gone)
            roster->news = true;
        break;
    case GR_FACT_BAN:
        memset(roster->holds_news, true, sizeof roster->holds_news);
        roster->news = roster->any_holds_news = true;
        break;
    case GR_FACT_SETTING:
        gr_roster_learned_agreed(fact);
        roster->news = true;
        break;
    case GR_FACT_RING:
    case GR_FACT_SPOKEN:
        roster->news = true;
        break;
    case GR_FACT_STAGED:
        roster->staged_news = true;
        break;
    case GR_FACT_CALLED:
    case GR_FACT_TWICE:
        gr_called_learned(server, fact);
        break;
    case GR_FACT_WORD:
        gr_called_learned(server, fact);
        return;
    case GR_FACT_PATTERN:
        gr_strictness_learned(server);
        return;
    case GR_FACT_USER:
    case GR_FACT_AUTHORITY:
    case GR_FACT_BUCKET:
    case GR_FACT_CATALOG:
        gr_guard_learned(server, fact);
        break;
    case GR_FACT_STATUS:
        return;
    default:
        break;
    }
    gr_roster_save(server, fact->kind == GR_FACT_HOLDS ? SAVE_LATER_MS : SAVE_SOON_MS);
}

bool gr_roster_settle(struct gr_server *server)
{
    struct gr_roster *roster = &server->roster;
    if (!roster->news && !roster->any_holds_news && !roster->staged_news &&
        !server->called.any_news && !server->strict.news)
        return false;
    if (gr_roster_is_banned(server, server->datadir.store_id)) {
        gr_server_removed(server);
        return false;
    }
    if (roster->news) {
        roster->news = false;
        gr_switch_take(server);
        say_card(server); // roster-2
        take_layout(server);
        adopt(server);
        gr_roster_take_agreed(server);
        gr_links_part(server);
    }
    if (roster->staged_news) { // behind the layout, which may have come with it
        roster->staged_news = false;
        gr_staged_learned(server);
    }
    gr_strictness_settle(server);
    if (server->node == NULL) {
        gr_server_told(server);
        return true;
    }
    if (roster->holds_news[0])
        say_holdings(server); // roster-2
    if (roster->any_holds_news && roster->layout.before_n > roster->layout.n)
        gr_roster_take_agreed(server); // replication-4
    tell_all_holds(server);
    if (server->called.any_news)
        gr_called_settle(server);
    gr_strictness_look(server);
    gr_server_look(server);
    return true;
}

void gr_roster_begin(struct gr_server *server)
{
    struct gr_roster *roster = &server->roster;
    memset(roster->held, 0, sizeof roster->held);
    roster->bare_in = 0;
    roster->is_founding = roster->planned.version != 0 || gr_layout_is_scattered(&roster->layout);
    for (uint32_t p = 0; p < server->cluster.partitions; p++) {
        roster->held[p / 64] |= (uint64_t)gr_node_held(server->node, p) << (p % 64);
        roster->is_founding &= !gr_node_held(server->node, p);
    }
    report_ring(server, gr_node_ring_digest(server->node));
    say_holdings(server);
    memset(roster->holds_news, true, roster->ring.member_count);
    tell_all_holds(server);
}

// ---- beginning and end -----------------------------------------------------------------------

uint32_t gr_roster_join(const struct gr_config *config, uint32_t turn, char ret[GR_CONFIG_TEXT_MAX])
{
    const char *list = gr_config_text(config, GR_SETTING_JOIN);
    uint32_t count = 0;
    while (list[0] != '\0' && gr_config_place(list, count, ret))
        count++;
    if (count > 0)
        (void)gr_config_place(list, turn % count, ret);
    return count;
}

static void meet_founders(struct gr_server *server)
{
    const struct gr_cluster *cluster = &server->cluster;
    struct gr_writer value;
    gr_writer_init(&value, GR_FACT_BYTES_MAX);
    for (uint16_t m = 0; m < cluster->member_count; m++) {
        gr_card_encode(&value, &cluster->member[m]);
        struct gr_fact card = gr_fact_make(GR_FACT_MEMBER,
            gr_member_id(gr_bytes_text(cluster->member[m].name)), 1, gr_writer_bytes(&value));
        gr_members_load(&server->talks.members, &card);
        gr_writer_consume(&value, value.size);
    }
    gr_writer_deinit(&value);
}

// roster-4.
static enum gr_err found(struct gr_server *server, char *ret_why, size_t why_size)
{
    struct gr_arena arena = {0};
    const struct gr_cluster *cluster = &server->cluster;
    struct gr_layout layout = gr_layout_first(
        &arena, cluster->partitions, cluster->n, cluster->member, cluster->member_count);
    struct gr_writer value;
    gr_writer_init(&value, GR_FACT_BYTES_MAX);
    gr_layout_encode(&value, &layout);
    bool fits = !value.bad;
    struct gr_fact ring = gr_fact_make(GR_FACT_RING, 0, 1, gr_writer_bytes(&value));
    if (fits)
        gr_members_load(&server->talks.members, &ring);
    else
        snprintf(ret_why, why_size,
            "A ring of %u partitions with replication factor %u and %u members exceeds the "
            "size limit for cluster metadata. Create the cluster file with fewer partitions or "
            "initial members.",
            cluster->partitions, cluster->n, cluster->member_count);
    gr_writer_deinit(&value);
    gr_arena_deinit(&arena);
    return fits ? GR_OK : GR_ERR_INVALID;
}

static enum gr_err load(struct gr_server *server, char *ret_why, size_t why_size)
{
    struct gr_arena arena = {0};
    struct gr_fact *fact = NULL;
    uint32_t count = 0;
    enum gr_err err =
        gr_facts_read(server->roster.file.path, &arena, &fact, &count, ret_why, why_size);
    for (uint32_t i = 0; err == GR_OK && i < count; i++)
        gr_members_load(&server->talks.members, &fact[i]);
    gr_arena_deinit(&arena);
    return err == GR_ERR_NOT_FOUND ? GR_OK : err;
}

enum gr_err gr_roster_open(struct gr_server *server, char *ret_why, size_t why_size)
{
    struct gr_roster *roster = &server->roster;
    const char *name = gr_config_text(server->config, GR_SETTING_NAME);
    const char *path = gr_config_text(server->config, GR_SETTING_CLUSTER);
    bool joins = gr_config_text(server->config, GR_SETTING_JOIN)[0] != '\0';
    snprintf(roster->file.path, sizeof roster->file.path, "%s/FACTS", server->datadir.path);
    enum gr_err err = load(server, ret_why, why_size);
    if (err != GR_OK)
        return err;
    gr_strictness_open(server);
    bool known = find_fact(server, GR_FACT_RING, 0) != NULL;
    if (!known && !joins && founder(server, name) == NULL) {
        snprintf(ret_why, why_size,
            "%.200s has no member named %.63s. Set name to one of its members, or set join to "
            "the peer address of a running node to join as a new member.",
            path, name);
        return GR_ERR_NOT_FOUND;
    }
    err = gr_recovery_open(server, known, ret_why, why_size);
    if (!known && !joins)
        meet_founders(server);
    if (err == GR_OK && !known && !joins && !roster->is_recovering)
        err = found(server, ret_why, why_size);
    if (err == GR_OK)
        err = gr_card_make(server, ret_why, why_size);
    if (err == GR_OK && gr_prepare_reach(server, ret_why, why_size) != GR_OK) {
        if (!known)
            return GR_ERR_INVALID;
        gr_log(GR_LOG_WARN, "%s", ret_why); // it has been a member all the same
    }
    if (err == GR_OK)
        err = gr_switch_open(server, ret_why, why_size);
    if (err != GR_OK)
        return err;
    say_card(server);
    take_layout(server);
    adopt(server);
    gr_roster_take_agreed(server);
    gr_staged_learned(server);
    roster->news = false;
    bool must_save = gr_roster_is_unsaved(server) || !known; // roster-3, recovery-1
    return must_save ? gr_roster_save_now(server, ret_why, why_size) : GR_OK;
}

void gr_roster_deinit(struct gr_server *server)
{
    uv_mutex_destroy(&server->roster.file.mutex);
    gr_ring_deinit(&server->roster.ring);
    gr_arena_deinit(&server->roster.arena);
}
