// Tracks which nodes hold a partition, which vote for it, and which receive its writes (§4.9).
//
// An owner is a node that the ring assigns the partition to. A holder is a node that has all its
// data. A voter is a holder whose reply counts toward R or W. These differ during rebalancing: the
// new owner receives every write, but the previous holder keeps voting until the new owner has all
// the data. Each store has a `held` flag per partition, which only its own node sets. A coordinator
// uses both the ring and the flags.
//
//   holder-1  Each preference-list position has one vote. The owner of the position casts it if it
//       holds the partition. Otherwise the previous holder that this owner replaces casts it, for
//       as long as that node holds the partition. An owner that is not yet a holder receives every
//       write and serves no reads.
//   holder-2  A node decides from its own flags which reads it serves, which writes it accepts and
//       where it votes, never from what other nodes believe about it. Stale information on another
//       node therefore costs only a message.
//   holder-3  A flag is announced to other nodes only once it is durable, and after the data that
//       it vouches for.
//   holder-4  At a ring change, the nodes that join a preference list replace the nodes that leave
//       it, paired in list order: the first to join replaces the first to leave, and so on. Among
//       the remaining former owners that still hold the partition, the one with the lowest id votes
//       for the first position that has no voter.
//   holder-5  A node that becomes an owner again has missed the writes made while it was not one.
//       If another node holds the partition, this node clears its flag until those writes have been
//       transferred to it (transfer.c). A node that was down during a ring version cannot know what
//       it owned in that version. The store therefore records, for each held partition, whether the
//       node owned it.
//   holder-6  Once other nodes vote for all positions, a former owner receives no writes and
//       rejects all requests for the partition (`leaving`). This remains so if one of those voters
//       loses its data. The former owner votes again only if no other node holds the partition. It
//       still transfers the data that it has, and reports that it may have missed writes
//       (`passed`). A node that starts up as a holder but not an owner reports the same, because it
//       cannot know (source.c, leave.c).
//   holder-7  A report names the ring under which it was made, and is repeated under each new ring.
//   holder-8  A node that has cleared its flag under holder-5 sets it again if it stops being an owner before
//       the transfer has ended. It may have the only copy of a write, so the owners must poll it (lag-1). It
//       then counts as `passed`. A restart in between forgets this.
//   holder-9  After N has risen, the new positions have no previous holder. While a partition has fewer voters than
//       the default R, a read with that quorum asks all of them. They must be at least as many as the previous N.
//       A write with the default W then needs one of them, so that these reads see it.
//
// Source: §4.9. Owns: node->holding. Limits: Q bits (one per partition) for each member.
#include "core/placement/holder.h"

#include <string.h>

static uint32_t words_of(const struct gr_node *node)
{
    return (node->ring->partitions + 63) / 64;
}

static bool says(const struct gr_node *node, uint16_t member, uint32_t partition)
{
    if (member == node->config.self)
        return node->partition[partition].held;
    const uint64_t *bits = node->holding[member].bits;
    return bits != NULL && (bits[partition / 64] >> (partition % 64) & 1);
}

bool gr_holder_says(const struct gr_node *node, uint16_t member, uint32_t partition)
{
    gr_assert(member < node->ring->member_count);
    gr_assert(partition < node->ring->partitions);
    return says(node, member, partition);
}

bool gr_holder_any(const struct gr_node *node, uint32_t partition)
{
    gr_assert(partition < node->ring->partitions);
    for (uint16_t m = 0; m < node->ring->member_count; m++)
        if (m != node->config.self && gr_holder_says(node, m, partition))
            return true;
    return false;
}

uint64_t gr_holder_ring(const struct gr_node *node)
{
    return node->config.lag_interval.ns > 0 ? node->ring_digest : 0;
}

bool gr_holder_is_current(const struct gr_node *node, uint16_t member)
{
    uint64_t ring = node->holding[member].ring;
    return ring == node->ring_digest || ring == gr_holder_ring(node);
}

int gr_holder_unreported(const struct gr_node *node)
{
    for (uint16_t m = 0; m < node->ring->member_count; m++)
        if (m != node->config.self && !node->ring->member[m].gone && !gr_holder_is_current(node, m))
            return m;
    return -1;
}

// ---- who votes -------------------------------------------------------------------------------

static bool stood_before(const struct gr_ring *ring, uint32_t partition, uint16_t member)
{
    gr_assert(ring->before != NULL);
    const uint16_t *before = &ring->before[(size_t)partition * ring->before_n];
    for (uint8_t i = 0; i < ring->before_n; i++)
        if (before[i] == member)
            return true;
    return false;
}

// holder-4: whose place the owner at that position took in the last change, or -1.
static int forerunner(const struct gr_ring *ring, uint32_t partition, uint8_t position)
{
    gr_assert(position < ring->n);
    const uint16_t *owner = gr_ring_owners(ring, partition);
    if (ring->before == NULL || stood_before(ring, partition, owner[position]))
        return -1;
    int joined = 0;
    for (uint8_t i = 0; i < position; i++)
        joined += !stood_before(ring, partition, owner[i]);
    const uint16_t *before = &ring->before[(size_t)partition * ring->before_n];
    for (uint8_t i = 0; i < ring->before_n; i++)
        if (gr_ring_position(ring, partition, before[i]) < 0 && joined-- == 0)
            return before[i];
    return -1;
}

// holder-4: one that holds the partition, owns it no more and votes for no position yet, or -1.
static int some_former(
    const struct gr_node *node, uint32_t partition, const struct gr_preference *list)
{
    gr_assert(list->held != (1u << list->n) - 1); // a place is open
    int former = -1;
    for (uint16_t m = 0; m < node->ring->member_count; m++) {
        if (!gr_holder_says(node, m, partition) || gr_preference_position(list, m) >= 0)
            continue;
        if (former < 0 || node->ring->member[m].id < node->ring->member[former].id)
            former = m;
    }
    return former;
}

static void set_voter(struct gr_preference *list, uint8_t position, uint16_t voter)
{
    gr_assert(position < list->n);
    list->voter[position] = voter;
    list->held |= (uint8_t)(1u << position);
}

// holder-1.
static void check_voters(const struct gr_preference *list)
{
    for (uint8_t i = 0; i < list->n; i++)
        for (uint8_t k = 0; k < i; k++)
            gr_assert(list->voter[i] != list->voter[k]);
}

struct gr_preference gr_holder_list(const struct gr_node *node, uint32_t partition)
{
    struct gr_preference list = gr_ring_preference(node->ring, partition);
    uint8_t all = list.held;
    list.held = 0;
    for (uint8_t i = 0; i < list.n; i++)
        list.held |= (uint8_t)(says(node, list.member[i], partition) << i);
    if (list.held == all)
        return list;
    for (uint8_t i = 0; i < list.n; i++) {
        int before = list.held >> i & 1 ? -1 : forerunner(node->ring, partition, i);
        if (before >= 0 && gr_holder_says(node, (uint16_t)before, partition))
            set_voter(&list, i, (uint16_t)before);
    }
    for (uint8_t i = 0; i < list.n; i++) {
        int former = list.held >> i & 1 ? -1 : some_former(node, partition, &list);
        if (former >= 0)
            set_voter(&list, i, (uint16_t)former);
    }
    check_voters(&list);
    return list;
}

bool gr_holder_all_serve(const struct gr_node *node, uint32_t partition)
{
    const uint16_t *owner = gr_ring_owners(node->ring, partition);
    for (uint8_t i = 0; i < node->ring->n; i++)
        if (!says(node, owner[i], partition) ||
            (owner[i] != node->config.self && !node->peer[owner[i]].up))
            return false;
    return true;
}

struct gr_preference gr_holder_readers(const struct gr_node *node, uint32_t partition)
{
    struct gr_preference list = gr_holder_list(node, partition);
    int own = gr_preference_position(&list, node->config.self);
    if (own >= 0 && !GR_RULE(node, SERVE_EARLY))
        set_voter(&list, (uint8_t)own, node->config.self);
    return list;
}

uint8_t gr_holder_read_quorum(
    const struct gr_node *node, const struct gr_preference *list, uint8_t r)
{
    uint8_t voters = gr_need_bits(list->held), before_n = node->ring->before_n;
    bool is_growing = before_n > 0 && before_n <= voters; // holder-9
    gr_assert(voters <= list->n);
    return is_growing && r == node->config.r && !gr_quorum_by_site(r) ? GR_MIN(r, voters) : r;
}

bool gr_holder_write_needs_voter(
    const struct gr_node *node, const struct gr_preference *list, uint8_t w)
{
    return w == node->config.w &&
           gr_holder_read_quorum(node, list, node->config.r) != node->config.r; // holder-9
}

// ---- this node -------------------------------------------------------------------------------

bool gr_holder_owns(const struct gr_node *node, uint32_t partition)
{
    return gr_ring_position(node->ring, partition, node->config.self) >= 0;
}

// One of this node's own, in a state that it may be in.
static const struct gr_partition *partition_of(const struct gr_node *node, uint32_t partition)
{
    gr_assert(partition < node->ring->partitions);
    const struct gr_partition *p = &node->partition[partition];
    gr_assert(!p->dropping || !p->held); // drop-1
    gr_assert(!p->dropping || !p->leaving);
    gr_assert(!p->leaving || p->held); // holder-6
    return p;
}

bool gr_holder_takes(const struct gr_node *node, uint32_t partition)
{
    const struct gr_partition *p = partition_of(node, partition);
    return !p->dropping && !p->leaving && (p->held || gr_holder_owns(node, partition));
}

bool gr_holder_shows(const struct gr_node *node, uint32_t partition)
{
    const struct gr_partition *p = partition_of(node, partition);
    bool early = !GR_RULE(node, SERVE_EARLY) && gr_holder_owns(node, partition);
    return !p->dropping && !p->leaving && (p->held || early);
}

bool gr_holder_has(const struct gr_node *node, uint32_t partition)
{
    const struct gr_partition *p = partition_of(node, partition);
    bool empty = p->count == 0 && gr_sum_equal(p->sum, (struct gr_sum){0}) && p->clock.count == 0;
    return !p->dropping &&
           (p->held || !empty || p->damage != NULL || gr_holder_owns(node, partition));
}

bool gr_holder_ready(const struct gr_node *node, uint32_t partition)
{
    const struct gr_partition *p = partition_of(node, partition);
    gr_assert(!p->dropping || p->leaf == NULL); // drop-1
    return p->leaf != NULL && gr_holder_has(node, partition);
}

bool gr_holder_shares(const struct gr_node *node, uint16_t member, uint32_t partition)
{
    gr_assert(member < node->ring->member_count && member != node->config.self);
    return gr_holder_has(node, partition) &&
           (gr_ring_position(node->ring, partition, member) >= 0 ||
               gr_holder_says(node, member, partition));
}

const struct gr_holds *gr_holder_all(struct gr_node *node)
{
    uint32_t words = words_of(node);
    uint64_t *held = gr_arena_take_zero(&node->scratch, words * sizeof *held);
    uint64_t *dropping = gr_arena_take_zero(&node->scratch, words * sizeof *dropping);
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        gr_assert(!node->partition[p].held || !node->partition[p].dropping); // drop-1
        held[p / 64] |= (uint64_t)node->partition[p].held << (p % 64);
        dropping[p / 64] |= (uint64_t)node->partition[p].dropping << (p % 64);
    }
    struct gr_holds *holds = gr_arena_new(&node->scratch, struct gr_holds);
    *holds = (struct gr_holds){.bare_in = node->bare_in,
        .ring = gr_holder_ring(node),
        .words = words,
        .held = held,
        .dropping = dropping};
    return holds;
}

// holder-5. For the store.
static const struct gr_holds *all_kept(struct gr_node *node)
{
    struct gr_holds *holds = gr_arena_new(&node->scratch, struct gr_holds);
    *holds = *gr_holder_all(node);
    uint64_t *parting = gr_arena_take_zero(&node->scratch, holds->words * sizeof *parting);
    for (uint32_t p = 0; p < node->ring->partitions; p++)
        parting[p / 64] |= (uint64_t)(node->partition[p].held && !gr_holder_owns(node, p))
                           << (p % 64);
    holds->parting = parting;
    return holds;
}

// What a partition may be at once, looked at whenever that changes for any.
static void check_partition(const struct gr_node *node, uint32_t partition)
{
    const struct gr_partition *p = partition_of(node, partition);
    gr_assert(!p->leaving || !gr_holder_owns(node, partition)); // leave-1
    gr_assert(!p->held || p->given_count == 0);                 // source-1: nobody has yet to give
    gr_assert(!p->dropping || p->leaf == NULL);                 // drop-1: nobody compares it
    gr_assert(!p->dropping || p->given_count == 0);
}

void gr_holder_count(struct gr_node *node)
{
    node->stats.partitions = node->stats.unread = 0;
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        check_partition(node, p);
        bool has = gr_holder_has(node, p);
        node->stats.partitions += has;
        node->stats.unread += has && node->partition[p].leaf == NULL;
    }
}

void gr_holder_hold(struct gr_node *node, uint32_t partition, bool given)
{
    gr_assert(gr_holder_owns(node, partition));
    gr_assert(!node->partition[partition].held);
    gr_assert(!node->partition[partition].dropping);
    gr_assert(!node->partition[partition].leaving); // leave-1
    gr_assert(node->partition[partition].damage == NULL);
    gr_assert(node->partition[partition].leaf != NULL); // it was passed over in this run
    bool bare = true;
    for (uint32_t p = 0; p < node->ring->partitions && bare; p++)
        bare = !node->partition[p].held;
    if (bare || given)
        node->bare_in = given ? 0 : node->ring->version;
    node->partition[partition].held = true;
    node->partition[partition].passed = node->partition[partition].slept = false;
    node->partition[partition].was_held = false;
}

// ---- what is told ----------------------------------------------------------------------------

uint64_t gr_holder_counter(const struct gr_node *node, const struct gr_partition *p)
{
    struct gr_dot last = {node->config.actor, p->counter};
    return p->counter > 0 && gr_clock_has(&p->clock, &last) ? p->counter : 0;
}

struct gr_store_write gr_holder_row(struct gr_node *node, uint32_t partition,
    const struct gr_clock_row *const *row, uint32_t row_count)
{
    gr_assert(node->store == GR_OK);
    gr_assert(partition < node->ring->partitions);
    const struct gr_partition *p = &node->partition[partition];
    return (struct gr_store_write){
        .number = ++node->writes,
        .partition = partition,
        .row = row,
        .row_count = row_count,
        .counter = gr_holder_counter(node, p),
        .count = p->count,
        .sum = p->sum,
    };
}

void gr_holder_write(struct gr_node *node, uint32_t partition,
    const struct gr_clock_row *const *gone, uint32_t gone_count)
{
    struct gr_store_write write = gr_holder_row(node, partition, gone, gone_count);
    // It owes nothing, whatever an earlier run has left there; and the others wait for the news.
    write.owed_changed = node->partition[partition].held;
    gr_assert(!write.owed_changed || node->partition[partition].damage == NULL);
    write.holds = all_kept(node);
    write.sync = true;
    node->holds_number = node->writes; // holder-3
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_WRITE, .write = &write});
}

void gr_holder_wrote(struct gr_node *node)
{
    if (node->bare_in == 0)
        return;
    node->bare_in = 0;
    node->holds_number = node->writes; // holder-3
}

// holder-5: this node owned the partition all the while from the ring before to this one.
static bool stayed(const struct gr_node *node, const struct gr_ring *before, uint32_t partition)
{
    gr_assert(before->version <= node->ring->version);
    uint64_t steps = node->ring->version - before->version;
    return gr_ring_position(before, partition, node->config.self) >= 0 &&
           (steps == 0 || (steps == 1 && stood_before(node->ring, partition, node->config.self)));
}

// holder-6.
static bool is_leaving(const struct gr_node *node, uint32_t partition)
{
    const struct gr_partition *p = &node->partition[partition];
    if (!p->held || gr_holder_owns(node, partition))
        return false;
    gr_assert(!p->dropping); // drop-1
    struct gr_preference list = gr_holder_list(node, partition);
    return gr_preference_position(&list, node->config.self) < 0 ||
           (p->leaving && gr_holder_any(node, partition));
}

static void look_whether_leaving(struct gr_node *node, uint32_t partition)
{
    struct gr_partition *p = &node->partition[partition];
    p->leaving = is_leaving(node, partition);
    p->passed |= p->leaving;
}

// It holds some no more, the last of them this one.
static void give_up(struct gr_node *node, uint32_t last)
{
    gr_probe(&node->probes, GR_PROBE_OWNER_AGAIN);
    if (node->store == GR_OK)
        gr_holder_write(node, last, NULL, 0);
}

// holder-5: it owned some that it holds, the last of them this one.
static void write_parting(struct gr_node *node, uint32_t last)
{
    struct gr_store_write write = gr_holder_row(node, last, NULL, 0);
    write.holds = all_kept(node);
    write.sync = true;
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_WRITE, .write = &write});
}

// holder-8.
static bool holds_again(struct gr_node *node, uint32_t partition)
{
    struct gr_partition *p = &node->partition[partition];
    if (!p->was_held || gr_holder_owns(node, partition))
        return false;
    gr_assert(!p->held && !p->dropping);
    p->was_held = false;
    if (node->store != GR_OK || p->damage != NULL)
        return false;
    gr_source_forget(p);
    p->held = p->leaving = p->passed = true;
    return true;
}

// transfer-5. The node owned partitions in the first ring, and has never had any data. Reporting that
// spares a cluster that is founded with its second ring an exchange for each partition and member.
static bool is_empty_founder(const struct gr_node *node, const struct gr_ring *before)
{
    bool is_empty = node->config.blank && before->version == 1, owned = false;
    for (uint32_t p = 0; p < node->ring->partitions && is_empty; p++) {
        const struct gr_partition *at = &node->partition[p];
        is_empty = !at->held && !at->dropping && at->count == 0 && at->clock.count == 0;
        owned |= gr_ring_position(before, p, node->config.self) >= 0;
    }
    return is_empty && owned;
}

void gr_holder_on_ring(struct gr_node *node, const struct gr_ring *before)
{
    gr_assert(before->partitions == node->ring->partitions);
    if (node->ring->version == 2 && is_empty_founder(node, before))
        node->bare_in = node->ring->version;
    bool some = false, parts = false, holds_more = false;
    uint32_t last = 0, parting = 0;
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        holds_more |= holds_again(node, p);
        look_whether_leaving(node, p);
        if (!gr_holder_owns(node, p) || !stayed(node, before, p))
            gr_source_forget(&node->partition[p]); // source-3
        if (node->partition[p].held && !gr_holder_owns(node, p) &&
            gr_ring_position(before, p, node->config.self) >= 0) {
            parts = true;
            parting = p;
        }
        if (!node->partition[p].held || !gr_holder_owns(node, p) || stayed(node, before, p) ||
            !gr_holder_any(node, p))
            continue;
        gr_assert(node->partition[p].given_count == 0); // source-1
        node->partition[p].held = false;
        node->partition[p].was_held = true;
        some = true;
        last = p;
    }
    if (some)
        give_up(node, last);
    else if (parts && node->store == GR_OK)
        write_parting(node, parting);
    if (holds_more)
        node->holds_number = node->writes; // holder-3
}

void gr_holder_report(struct gr_node *node)
{
    if (node->holds_number == 0) // else gr_holder_on_synced does
        gr_node_emit(
            node, &(struct gr_effect){.type = GR_EFFECT_HOLDS, .holds = gr_holder_all(node)});
}

void gr_holder_on_synced(struct gr_node *node)
{
    gr_assert(node->holds_number <= node->writes); // holder-3
    if (node->holds_number == 0 || node->synced < node->holds_number)
        return;
    node->holds_number = 0;
    gr_holder_report(node);
}

void gr_holder_on_holds(struct gr_node *node, const struct gr_event *event)
{
    uint32_t words = words_of(node);
    gr_assert(event->peer < node->ring->member_count);
    gr_assert(event->peer != node->config.self);
    gr_assert(event->holds->words == words);
    struct gr_holding *holding = &node->holding[event->peer];
    if (holding->bits == NULL)
        holding->bits = gr_hook_memory(NULL, words * sizeof *holding->bits);
    memcpy(holding->bits, event->holds->held, words * sizeof *holding->bits);
    holding->run = event->run;
    holding->bare_in = event->holds->bare_in;
    holding->ring = event->holds->ring;
    bool some = false;
    uint32_t last = 0;
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        look_whether_leaving(node, p);
        if (!node->partition[p].slept || !gr_holder_owns(node, p) ||
            !gr_holder_says(node, event->peer, p))
            continue;
        node->partition[p].held = node->partition[p].slept = false;
        node->partition[p].was_held = true;
        some = true;
        last = p;
    }
    if (some)
        give_up(node, last);
}

// ---- beginning and end -----------------------------------------------------------------------

// What a cluster that has just been made holds: everyone all that he owns.
static void assume_held(struct gr_node *node)
{
    uint32_t words = words_of(node);
    for (uint16_t m = 0; m < node->ring->member_count; m++) {
        struct gr_holding *holding = &node->holding[m];
        gr_assert(holding->bits == NULL);
        holding->ring = gr_holder_ring(node);
        holding->bits = gr_hook_memory(NULL, words * sizeof *holding->bits);
        memset(holding->bits, 0, words * sizeof *holding->bits);
        for (uint32_t p = 0; p < node->ring->partitions; p++)
            if (gr_ring_position(node->ring, p, m) >= 0)
                holding->bits[p / 64] |= 1ull << (p % 64);
    }
    for (uint32_t p = 0; p < node->ring->partitions; p++)
        node->partition[p].held = gr_holder_owns(node, p);
}

void gr_holder_init(struct gr_node *node)
{
    if (!node->config.newcomer)
        assume_held(node);
}

void gr_holder_deinit(struct gr_node *node)
{
    for (uint16_t m = 0; m < node->member_capacity; m++)
        gr_hook_memory(node->holding[m].bits, 0);
    gr_hook_memory(node->holding, 0);
}
