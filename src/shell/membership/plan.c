// Plans: what an operator stages, what would come of it, and its commit (§4.8.1, §4.9, §6.2).
//
// Staged changes are a fact like any other, so every node shows the same plan: placement
// (core/placement/placement.c) gives the same answer everywhere. A commit makes the plan the ring
// of the next version, and that is again a fact. Two commits that do not know of each other have
// the same version; the one whose bytes have the larger hash stays (core/members/facts.c),
// everywhere, and whoever went by the other one says that it is lost.
//
//   plan-1  What is staged counts only for the layout that it was staged for.
//   plan-2  A commit is answered after its facts are in the file FACTS (roster-3).
//   plan-3  Who is removed is removed with its store: that one is refused for ever (roster.c),
//       another one under the same name is not. It is the store that the member had when the
//       removal was staged.
//   plan-4  Nothing is staged or committed at a node that has heard of a later ring than it goes
//       by: it would be refused, or take the place of another plan without a word.
//   plan-5  A commit that names a plan commits that one, or nothing: what somebody staged since has
//       not been looked at.
//
// Owns: the view of the last look. Bounds: NOTES_MAX notes.
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "shell/inside.h"
#include "shell/membership/switch.h"
#include "shell/os/log.h"
#include "wire/peer/agreed.h"
#include "wire/peer/layout.h"

enum { NOTES_MAX = 32, NOTE_BYTES = 400, NAMES_BYTES = 200 };

static const struct gr_facts *facts_of(const struct gr_server *server)
{
    return &server->talks.members.facts;
}

// ---- what is known ---------------------------------------------------------------------------

// plan-1. False: nothing is staged.
static bool find_staged(
    const struct gr_server *server, struct gr_arena *arena, struct gr_staged *ret)
{
    const struct gr_layout *now = &server->roster.layout;
    const struct gr_known *known = gr_facts_find(facts_of(server), GR_FACT_STAGED, 0);
    return known != NULL && known->size > 0 && now->version > 0 &&
           gr_staged_decode(gr_bytes(known->value, known->size), arena, ret) == GR_OK &&
           ret->parent == now->step[now->step_count - 1].hash;
}

bool gr_plan_has(const struct gr_server *server, uint64_t member)
{
    struct gr_arena arena = {0};
    struct gr_staged staged = {.member_count = 0};
    bool has = false;
    if (find_staged(server, &arena, &staged))
        for (uint16_t m = 0; m < staged.member_count; m++)
            has |= staged.member[m].id == member && !staged.member[m].out;
    gr_arena_deinit(&arena);
    return has;
}

static bool card_of(const struct gr_server *server, uint64_t id, struct gr_card *ret)
{
    const struct gr_known *known = gr_facts_find(facts_of(server), GR_FACT_MEMBER, id);
    return known != NULL && gr_card_decode(gr_bytes(known->value, known->size), ret) == GR_OK;
}

static bool holdings_of(
    const struct gr_server *server, uint64_t id, struct gr_arena *arena, struct gr_holdings *ret)
{
    int place = gr_members_find(&server->talks.members, id);
    return place >= 0 && gr_roster_holdings(server, (uint16_t)place, arena, ret);
}

// ---- notes -----------------------------------------------------------------------------------

void gr_plan_note(struct gr_plan *plan, const char *format, ...)
{
    if (plan->view.note_count == NOTES_MAX)
        return;
    char *text = gr_arena_take(&plan->arena, NOTE_BYTES);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, NOTE_BYTES, format, arguments);
    va_end(arguments);
    plan->note[plan->view.note_count++] = text;
}

static void note_members(struct gr_server *server, struct gr_plan *plan)
{
    const struct gr_staged *staged = plan->view.staged;
    for (uint16_t i = 0; i < staged->member_count; i++) {
        const struct gr_layout_member *member = &staged->member[i];
        int place = gr_members_find(&server->talks.members, member->id);
        bool up = place == 0 || (place > 0 && gr_link_is_up(server->links.peer[place]));
        int was = gr_layout_find(plan->view.now, member->id);
        bool in = was >= 0 && !plan->view.now->member[was].out;
        if (member->gone)
            gr_removal_note(server, member);
        else if (!up && member->out && in)
            gr_plan_note(plan,
                "%s is unreachable from this node and cannot transfer its partitions until it is "
                "up. If it is permanently lost, use `gramme cluster remove`",
                member->name);
        else if (!up && !member->out && !in)
            gr_plan_note(plan,
                "%s is unreachable from this node and receives no partitions until it is up",
                member->name);
    }
    uint8_t n = plan->view.next->n;
    if (plan->view.placement.hosts_max < n)
        gr_plan_note(plan,
            "There are distinct hosts for only %u replicas of a key, but the replication "
            "factor is %u: some replicas share a host",
            plan->view.placement.hosts_max, n);
}

// ---- the view --------------------------------------------------------------------------------

static void name_plan(const struct gr_server *server, struct gr_cluster_view *view)
{
    const struct gr_known *staged = gr_facts_find(facts_of(server), GR_FACT_STAGED, 0);
    uint64_t hash = gr_hash64(gr_bytes(staged->value, staged->size), 0);
    snprintf(view->plan, sizeof view->plan, "%08x", (uint32_t)hash);
}

static void look_at_plan(struct gr_server *server, struct gr_plan *plan)
{
    struct gr_cluster_view *view = &plan->view;
    struct gr_staged *staged = gr_arena_new(&plan->arena, struct gr_staged);
    struct gr_layout *next = gr_arena_new(&plan->arena, struct gr_layout);
    if (!find_staged(server, &plan->arena, staged))
        return;
    view->staged = staged;
    name_plan(server, view);
    gr_replication_follow(server, staged);
    const char *too_many = gr_replication_exceeding(server, staged->n, staged->r, staged->w);
    if (too_many != NULL) {
        gr_plan_note(plan,
            "This plan cannot be committed: the new replication factor %u is less than %s. Run "
            "`gramme cluster set %s %u` first",
            staged->n, too_many, too_many, staged->n);
        return;
    }
    enum gr_err err = gr_layout_plan(&plan->arena, view->now, staged->member, staged->member_count,
        staged->n, next, &view->placement);
    if (err == GR_ERR_MALFORMED) {
        gr_plan_note(plan,
            "This plan cannot be committed: it was staged for another ring. Discard it with "
            "`gramme cluster cancel`");
        return;
    }
    if (err != GR_OK) {
        gr_plan_note(plan,
            "This plan cannot be committed: the replication factor is %u, but only %u data "
            "nodes would remain",
            staged->n, gr_stage_owners(staged));
        return;
    }
    char loss[GR_PLAN_WHY_BYTES];
    if (gr_removal_is_refused(server, staged, loss)) {
        gr_plan_note(plan,
            "This plan cannot be committed. %s. To accept that, run `gramme cluster cancel` and stage the removal with --accept-loss",
            loss);
        return;
    }
    if (gr_replication_is_refused(server))
        return;
    view->next = next;
    gr_plan_estimate(server, view);
    gr_replication_note(server);
    note_members(server, plan);
}

// Members that are known and own nothing, and whose stores were not removed.
static void look_at_guests(struct gr_server *server, struct gr_plan *plan)
{
    const struct gr_ring *ring = &server->roster.ring;
    struct gr_card *guest = gr_arena_array(&plan->arena, struct gr_card, ring->member_count);
    for (uint16_t m = 0; m < ring->member_count; m++)
        if (ring->member[m].out && !ring->member[m].gone &&
            card_of(server, ring->member[m].id, &guest[plan->view.guest_count]))
            plan->view.guest_count++;
    plan->view.guest = guest;
}

static void look_at_lost(struct gr_server *server, struct gr_plan *plan)
{
    struct gr_lost *lost = gr_arena_array(&plan->arena, struct gr_lost, GR_LAYOUT_STEPS_MAX);
    for (const struct gr_known *known = NULL;
        (known = gr_facts_next(facts_of(server), GR_FACT_LOST, known)) != NULL;)
        if (plan->view.lost_count < GR_LAYOUT_STEPS_MAX &&
            gr_lost_decode(gr_bytes(known->value, known->size), &lost[plan->view.lost_count]) ==
                GR_OK)
            plan->view.lost_count++;
    plan->view.lost = lost;
}

const struct gr_cluster_view *gr_plan_look(struct gr_server *server)
{
    struct gr_plan *plan = &server->plan;
    gr_arena_clear(&plan->arena);
    plan->note = gr_arena_array(&plan->arena, const char *, NOTES_MAX);
    plan->view = (struct gr_cluster_view){.now = &server->roster.layout, .note = plan->note};
    look_at_guests(server, plan);
    look_at_lost(server, plan);
    for (int key = 1; key < GR_AGREED_KEYS; key++)
        gr_roster_agreed(server, (enum gr_agreed_key)key, &plan->view.agreed[key]);
    plan->view.is_n_automatic = gr_replication_is_n_automatic(server);
    if (plan->view.now->version > 0)
        look_at_plan(server, plan);
    return &plan->view;
}

void gr_plan_deinit(struct gr_server *server)
{
    gr_arena_deinit(&server->plan.arena);
    gr_writer_deinit(&server->plan.kept);
}

// ---- changes ---------------------------------------------------------------------------------

// False: it is not so now. There are too many facts, or one of them claims to be the last.
static bool say(
    struct gr_server *server, enum gr_fact_kind kind, uint64_t key, const struct gr_writer *value)
{
    const struct gr_known *known = gr_facts_find(facts_of(server), kind, key);
    uint64_t version = known != NULL ? known->version + 1 : 1;
    if (version > GR_FACT_VERSION_MAX)
        return false;
    struct gr_fact fact = gr_fact_make(
        kind, key, version, value != NULL ? gr_writer_bytes(value) : gr_bytes(NULL, 0));
    bool said = gr_talks_say(server, &fact);
    if (said && kind == GR_FACT_STAGED)
        gr_staged_said(server);
    return said;
}

static const char untold[] =
    "The cluster metadata is full, or an entry has reached its maximum version; nothing "
    "was changed";

// plan-4. NULL: this node goes by the latest ring that it knows of.
static const char *behind(const struct gr_server *server)
{
    const struct gr_known *known = gr_facts_find(facts_of(server), GR_FACT_RING, 0);
    if (server->roster.layout.version == 0)
        return "This node has not received the ring yet; retry after it has joined the cluster";
    if (known != NULL && known->version > server->roster.layout.version)
        return "This node knows of a newer ring but has not applied it yet. Retry shortly; if the "
               "error persists, see this node's log";
    return NULL;
}

// The name of everybody who could be meant.
static void list_names(const struct gr_server *server, char ret[NAMES_BYTES])
{
    const struct gr_ring *ring = &server->roster.ring;
    uint16_t order[GR_MEMBERS_MAX];
    size_t used = 0;
    gr_ring_by_name(ring, order);
    ret[0] = '\0';
    for (uint16_t i = 0; i < ring->member_count && used + GR_NAME_BYTES_MAX + 3 < NAMES_BYTES; i++)
        if (!ring->member[order[i]].gone)
            used += (size_t)snprintf(ret + used, NAMES_BYTES - used, "%s%s", used > 0 ? ", " : "",
                ring->member[order[i]].name);
}

static const char *explain(enum gr_stage_fault fault, const struct gr_change *change)
{
    switch (fault) {
    case GR_STAGE_OK:
        return NULL;
    case GR_STAGE_IN:
        return "the node is already in the ring or staged to join it";
    case GR_STAGE_OUT:
        return change->op == GR_CHANGE_REMOVE
                   ? "the node's removal is already staged"
                   : "the node is not in the ring or is staged to leave it; add it with `gramme cluster join`";
    case GR_STAGE_TOO_MANY:
        return "the plan has too many members";
    case GR_STAGE_TOO_LONG:
        return "too many changes are staged; commit them first";
    case GR_STAGE_UNCHANGED:
        return "the node already has this configuration; nothing was staged";
    case GR_STAGE_TOO_FEW:
        return "the cluster has too few data nodes; add nodes with `gramme cluster join`";
    }
    gr_unreachable("a fault");
}

// What is staged from now on; NULL: done, or why not.
static const char *say_staged(struct gr_server *server, const struct gr_staged *next)
{
    struct gr_writer value;
    gr_writer_init(&value, GR_FACT_BYTES_MAX);
    gr_staged_encode(&value, next);
    const char *failed = value.bad ? "the plan has too many members" : NULL;
    if (failed == NULL && !say(server, GR_FACT_STAGED, 0, &value))
        failed = untold;
    gr_writer_deinit(&value);
    return failed;
}

static const char *stage_n(struct gr_server *server, const struct gr_stage_ask *ask, char *why)
{
    uint8_t n = (uint8_t)ask->value;
    struct gr_plan *plan = &server->plan;
    const struct gr_layout *now = &server->roster.layout;
    struct gr_staged staged, next;
    gr_arena_clear(&plan->arena);
    if (behind(server) != NULL)
        return behind(server);
    if (!find_staged(server, &plan->arena, &staged))
        staged = gr_stage_begin(&plan->arena, now);
    uint8_t r = ask->r != 0 ? ask->r : staged.r, w = ask->w != 0 ? ask->w : staged.w;
    if (r > n || w > n)
        return "A staged quorum exceeds this replication factor. Stage r and w again with it, or "
               "run `gramme cluster cancel`";
    const char *too_many = gr_replication_exceeding(server, n, r, w);
    if (too_many != NULL) {
        snprintf(why, GR_PLAN_WHY_BYTES,
            "Replication factor %u is less than %s, and a quorum cannot exceed the number of "
            "replicas. Run `gramme cluster set %s %u` first",
            n, too_many, too_many, n);
        return why;
    }
    if (server->roster.planned.version != 0 && staged.what[0] == '\0')
        staged.n = 0; // founding-3: the same N is a change too, because its plan applies the labels
    if (!gr_replication_is_n_chosen(server) && !gr_stage_says_n(staged.what))
        staged.n = 0; // replication-1: so is the choice of the present N
    enum gr_stage_fault fault = gr_stage_n(&staged, n, r, w, &next);
    if (fault == GR_STAGE_OK)
        return say_staged(server, &next);
    if (fault == GR_STAGE_TOO_FEW)
        snprintf(why, GR_PLAN_WHY_BYTES,
            "Replication factor %u needs %u data nodes; the cluster has %u%s. "
            "Add nodes with `gramme cluster join`",
            n, n, gr_stage_owners(&staged),
            staged.what[0] != '\0' ? " after the staged changes" : "");
    else if (fault == GR_STAGE_UNCHANGED)
        snprintf(why, GR_PLAN_WHY_BYTES,
            "The replication factor is already %u%s; nothing was staged", n,
            n != now->n ? " in the staged plan" : "");
    else
        snprintf(why, GR_PLAN_WHY_BYTES, "Replication factor %u: %s", n, explain(fault, NULL));
    return why;
}

static const char *stage(struct gr_server *server, const struct gr_stage_ask *ask, char *why)
{
    struct gr_plan *plan = &server->plan;
    const struct gr_layout *now = &server->roster.layout;
    struct gr_card card;
    char names[NAMES_BYTES];
    gr_arena_clear(&plan->arena);
    if (behind(server) != NULL)
        return behind(server);
    if (!card_of(server, gr_member_id(gr_bytes_text(ask->name)), &card)) {
        list_names(server, names);
        snprintf(why, GR_PLAN_WHY_BYTES,
            "Unknown member \"%.63s\"; known members: %s. To add a node, start it with join "
            "set to the peer address of any member",
            ask->name, names);
        return why;
    }
    int place = gr_ring_find(&server->roster.ring, gr_member_id(gr_bytes_text(ask->name)));
    if (ask->op == GR_CHANGE_JOIN && place >= 0 && server->roster.ring.member[place].gone)
        return "The node was removed and its store is banned. Restart it with an empty data "
               "directory before it joins again";
    struct gr_change change = {.op = ask->op,
        .card = &card,
        .weight = ask->weight,
        .site = ask->site,
        .rack = ask->rack,
        .accepts_loss = ask->accepts_loss};
    if (place >= 0)
        change.store = gr_roster_store(server, (uint16_t)place);
    struct gr_staged staged, next;
    if (!find_staged(server, &plan->arena, &staged))
        staged = gr_stage_begin(&plan->arena, now);
    const char *fault = explain(gr_stage_change(&plan->arena, &staged, &change, &next), &change);
    if (fault != NULL) {
        snprintf(why, GR_PLAN_WHY_BYTES, "%s: %s", card.name, fault);
        return why;
    }
    char loss[GR_PLAN_WHY_BYTES];
    if (ask->op == GR_CHANGE_REMOVE && gr_removal_is_refused(server, &next, loss)) {
        snprintf(why, GR_PLAN_WHY_BYTES,
            "%.300s. If the node can be started, decommission it with `gramme cluster leave`. "
            "Otherwise repeat the command with --accept-loss; nothing was staged",
            loss);
        return why;
    }
    return say_staged(server, &next);
}

// plan-3. False: a store could not be banned.
static bool ban(struct gr_server *server, const struct gr_staged *staged)
{
    struct gr_arena arena = {0};
    bool all = true;
    for (uint16_t i = 0; i < staged->member_count; i++) {
        const struct gr_layout_member *member = &staged->member[i];
        struct gr_holdings holdings;
        if (!member->gone || !holdings_of(server, member->id, &arena, &holdings))
            continue;
        struct gr_writer value;
        gr_writer_init(&value, GR_NAME_BYTES_MAX);
        gr_write_bytes(&value, gr_bytes_text(member->name));
        uint64_t store = member->store != 0 ? member->store : holdings.store;
        if (!gr_roster_is_banned(server, store))
            all &= say(server, GR_FACT_BAN, store, &value);
        gr_writer_deinit(&value);
    }
    gr_arena_deinit(&arena);
    return all;
}

// It would stop before anybody else has heard of the ring.
static bool removes_itself(const struct gr_server *server, const struct gr_staged *staged)
{
    for (uint16_t i = 0; i < staged->member_count; i++)
        if (staged->member[i].gone && staged->member[i].id == server->talks.members.member[0])
            return true;
    return false;
}

// plan-2.
static const char *save(struct gr_server *server, const char *done, char *why)
{
    char failed[GR_WHY_BYTES];
    if (gr_roster_save_now(server, failed, sizeof failed) == GR_OK)
        return NULL;
    snprintf(why, GR_PLAN_WHY_BYTES,
        "%s, but it is not saved on this node and may be lost if the node stops now: %.400s", done,
        failed);
    return why;
}

// `key` selects the encoding of the entry with that number.
static bool say_entry(
    struct gr_server *server, uint64_t number, enum gr_agreed_key key, uint32_t setting)
{
    struct gr_agreed agreed = {.value = setting, .at = gr_talks_time(server)};
    memcpy(agreed.by, server->roster.card.name, sizeof agreed.by);
    struct gr_writer value;
    gr_writer_init(&value, GR_FACT_BYTES_MAX);
    gr_agreed_encode(&value, key, &agreed);
    bool said = say(server, GR_FACT_SETTING, number, &value);
    gr_writer_deinit(&value);
    return said;
}

static bool say_setting(struct gr_server *server, enum gr_agreed_key key, uint32_t setting)
{
    return say_entry(server, gr_agreed_info(key)->number, key, setting);
}

// They are announced before the ring. A node that lacks the ring reduces them to its N (agreed-2).
static bool say_quorums(struct gr_server *server, const struct gr_staged *staged)
{
    return (!gr_replication_records_n(server, staged) ||
               say_entry(server, GR_AGREED_CHOSEN_N, GR_AGREED_R, staged->n)) &&
           (staged->r == 0 || say_setting(server, GR_AGREED_R, staged->r)) &&
           (staged->w == 0 || say_setting(server, GR_AGREED_W, staged->w));
}

static const char *commit(struct gr_server *server, const struct gr_stage_ask *ask, char *why)
{
    const struct gr_cluster_view *view = gr_plan_look(server);
    if (behind(server) != NULL)
        return behind(server);
    if (view->staged == NULL)
        return "No staged changes are known to this node";
    if (ask->name[0] != '\0' && strcmp(ask->name, view->plan) != 0) { // plan-5
        snprintf(why, GR_PLAN_WHY_BYTES,
            "The plan ID does not match the changes staged on this node: `gramme cluster plan` "
            "shows %s (%s)",
            view->staged->what, view->plan);
        return why;
    }
    if (removes_itself(server, view->staged))
        return "This node cannot commit its own removal. Commit on another node, or decommission "
               "this one with `gramme cluster leave`";
    if (view->next == NULL)
        return view->note[0];
    struct gr_layout next = *view->next;
    struct gr_layout_step *step =
        gr_arena_array(&server->plan.arena, struct gr_layout_step, next.step_count);
    memcpy(step, next.step, next.step_count * sizeof *step);
    struct gr_layout_step *last = &step[next.step_count - 1];
    last->at = gr_talks_time(server);
    memcpy(last->by, server->roster.card.name, sizeof last->by);
    memcpy(last->what, view->staged->what, sizeof last->what);
    next.step = step;
    struct gr_writer value;
    gr_writer_init(&value, GR_FACT_BYTES_MAX);
    gr_layout_encode(&value, &next);
    const char *failed = NULL;
    if (value.bad)
        failed = "The ring exceeds the size limit for cluster metadata with this many partitions, "
                 "replicas and members. Use shorter names";
    else if (next.version > GR_FACT_VERSION_MAX || !ban(server, view->staged) ||
             !say_quorums(server, view->staged))
        failed = untold;
    struct gr_fact fact = gr_fact_make(GR_FACT_RING, 0, next.version, gr_writer_bytes(&value));
    if (failed == NULL && !gr_talks_say(server, &fact))
        failed = untold;
    gr_writer_deinit(&value);
    if (failed != NULL)
        return failed;
    (void)say(server, GR_FACT_STAGED, 0, NULL); // it is of no use any more (plan-1)
    return save(server, "The plan was committed", why);
}

// Done at once, without a plan: nothing moves.
static const char *set(struct gr_server *server, const struct gr_stage_ask *ask, char *why)
{
    uint8_t n = server->roster.layout.n;
    if (server->roster.layout.version == 0)
        return "This node has not received the ring yet; retry after it has joined the cluster";
    if ((ask->key == GR_AGREED_R || ask->key == GR_AGREED_W) &&
        !gr_quorum_fits((uint8_t)ask->value, n)) {
        snprintf(why, GR_PLAN_WHY_BYTES,
            "%s must be 1 to %u (the replication factor), local or each",
            gr_agreed_param(ask->key)->name, n);
        return why;
    }
    if (ask->key == GR_AGREED_PW && ask->value > n)
        return "pw cannot exceed the replication factor";
    if (ask->key == GR_AGREED_PR && ask->value > n)
        return "pr cannot exceed the replication factor";
    uint8_t since = gr_agreed_info(ask->key)->since;
    if (gr_switch_spoken(server) < since) {
        snprintf(why, GR_PLAN_WHY_BYTES,
            "%s cannot be set until all members use peer protocol version %u. Finish "
            "the rolling upgrade; `gramme status` lists the members that it waits for",
            gr_agreed_param(ask->key)->name, since);
        return why;
    }
    bool said = say_setting(server, ask->key, ask->value);
    return said ? save(server, "The setting was changed", why) : untold;
}

const char *gr_plan_ask(struct gr_server *server, const struct gr_stage_ask *ask, char *why)
{
    switch (ask->what) {
    case GR_STAGE_CHANGE:
        return stage(server, ask, why);
    case GR_STAGE_N:
        return stage_n(server, ask, why);
    case GR_STAGE_COMMIT:
        return commit(server, ask, why);
    case GR_STAGE_SET:
        return set(server, ask, why);
    case GR_STAGE_CANCEL:
        return say(server, GR_FACT_STAGED, 0, NULL) ? NULL : untold;
    }
    gr_unreachable("a word");
}

// ---- lost ------------------------------------------------------------------------------------

void gr_plan_replaced(
    struct gr_server *server, const struct gr_layout *old, const struct gr_layout *new)
{
    const struct gr_layout_step *was = &old->step[old->step_count - 1];
    const struct gr_layout_step *is = &new->step[new->step_count - 1];
    for (uint32_t i = 0; i < new->step_count; i++)
        if (new->step[i].version == was->version && new->step[i].hash == was->hash)
            return;
    // So many steps later nobody can tell any more.
    if (new->step[0].version > was->version)
        return;
    gr_log(GR_LOG_WARN,
        "ring %llu (%s, committed on %s) was discarded: ring %llu (%s) was committed "
        "concurrently on %s. Stage the discarded changes again",
        (unsigned long long)was->version, was->what, was->by, (unsigned long long)is->version,
        is->what, is->by);
    struct gr_lost lost = {.step = *was, .to_version = is->version, .to_hash = is->hash};
    struct gr_writer value;
    gr_writer_init(&value, GR_FACT_BYTES_MAX);
    gr_lost_encode(&value, &lost);
    if (gr_facts_find(facts_of(server), GR_FACT_LOST, was->hash) == NULL)
        (void)say(server, GR_FACT_LOST, was->hash, &value);
    gr_writer_deinit(&value);
}
