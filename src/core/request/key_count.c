// Counts the keys of the cluster, from the number that one holder keeps for each partition.
//
//   key_count-1  This node counts the partitions that it holds, and the healthiest holder each of the others.
//       A draining member comes after the other healthy ones, because it may stop before it answers.
//   key_count-2  If a member is late or fails, the count begins again without it. If some partition has no other
//       holder, the count waits for a late member until read_timeout.
//
// Owns: the state of each member and the wanted partitions, in the call's arena.
#include "core/request/coordinate.h"

enum member { UNASKED, ASKED, AVOIDED };

struct count {
    struct gr_call call;
    struct gr_bytes wanted; // as in the request
    int64_t keys;
    uint8_t mixture;
    uint8_t *member; // enum member
    uint16_t members;
    uint32_t waiting; // members that are ASKED
    struct gr_instant asked_at;
};

static int64_t count_partitions(
    const struct gr_node *node, const uint16_t *partition, uint32_t count)
{
    int64_t keys = 0;
    for (uint32_t i = 0; i < count; i++)
        keys += node->partition[partition[i]].count;
    return keys;
}

// Of a partition that was not scrubbed yet nothing is known.
static uint8_t mixture_of(const struct gr_node *node)
{
    return (uint8_t)(node->mixture | (node->stats.uncleared > 0 ? GR_MIXED_FLUSHED : 0) |
                     (node->stats.unread > 0 ? GR_MIXED_BUCKETS | GR_MIXED_DUE : 0));
}

void gr_count_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    struct gr_message counted = {
        .type = GR_MSG_COUNTED, .id = message->id, .counted.mixture = mixture_of(node)};
    for (uint32_t i = 0; i < message->count.partition_count; i++)
        if (message->count.partition_list[i] >= node->ring->partitions)
            counted.status = GR_ERR_INVALID;
    if (counted.status == GR_OK)
        counted.counted.keys =
            count_partitions(node, message->count.partition_list, message->count.partition_count);
    (void)gr_node_send(node, peer, &counted);
}

static void answer(struct gr_node *node, struct count *count, enum gr_err err)
{
    gr_assert(err != GR_OK || count->waiting == 0);
    struct gr_result result = {
        .outcome = err == GR_OK ? GR_DONE : GR_REJECTED,
        .err = err,
        .needed = 1,
        .timeout = gr_call_waited(node, &count->call, node->config.read_timeout),
        .now = node->wall,
        .count = count->keys,
        .mixture = count->mixture | mixture_of(node),
    };
    gr_asker_tell(node, &count->call.asker, &result, true);
    gr_call_free(node, &count->call);
}

static struct gr_instant late_at(
    const struct gr_node *node, const struct count *count, uint16_t member)
{
    return gr_keys_late_at(node, &count->call, member, count->asked_at);
}

static void set_timer(struct gr_node *node, struct count *count)
{
    struct gr_instant at = count->call.deadline;
    for (uint16_t m = 0; m < count->members; m++)
        if (count->member[m] == ASKED && late_at(node, count, m).ns > node->now.ns)
            at.ns = GR_MIN(at.ns, late_at(node, count, m).ns);
    gr_timer_set(&node->timers, &count->call.timer, at);
}

// key_count-1. -1: no holder can be asked.
static int counter_of(const struct gr_node *node, const struct count *count, uint32_t partition)
{
    if (gr_holder_shows(node, partition))
        return node->config.self;
    struct gr_preference list = gr_holder_list(node, partition);
    int best = -1, best_rank = 0;
    for (uint8_t i = 0; i < list.n; i++) {
        uint16_t voter = list.voter[i];
        if (!(list.held >> i & 1) || voter == node->config.self || !node->peer[voter].up ||
            voter >= count->members || count->member[voter] == AVOIDED)
            continue;
        int rank = 2 * gr_health_rank(node, voter) + node->peer[voter].draining;
        if (best < 0 || rank < best_rank) {
            best = voter;
            best_rank = rank;
        }
    }
    return best;
}

// The member that counts each partition, or -1 if it is not wanted. NULL: some partition has none.
static const int32_t *choose_counters(struct gr_node *node, const struct count *count)
{
    int32_t *counter = gr_arena_array(&node->scratch, int32_t, node->ring->partitions);
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        bool is_wanted = gr_partitions_have(count->wanted, p);
        counter[p] = is_wanted ? counter_of(node, count, p) : -1;
        if (is_wanted && counter[p] < 0)
            return NULL;
    }
    return counter;
}

// False: nothing was asked, because some partition has no holder left.
static bool ask_all(struct gr_node *node, struct count *count)
{
    const int32_t *counter = choose_counters(node, count);
    if (counter == NULL)
        return false;
    if (count->asked_at.ns != 0) // Earlier answers must not be added.
        gr_call_rename(node, &count->call, gr_node_id(node));
    count->keys = count->waiting = 0;
    count->asked_at = node->now;
    uint16_t *list = gr_arena_array(&node->scratch, uint16_t, node->ring->partitions);
    for (uint16_t m = 0; m < count->members; m++) {
        struct gr_message question = {
            .type = GR_MSG_COUNT, .id = count->call.id, .count.partition_list = list};
        for (uint32_t p = 0; p < node->ring->partitions; p++)
            if (counter[p] == m)
                list[question.count.partition_count++] = (uint16_t)p;
        count->member[m] = count->member[m] == AVOIDED ? AVOIDED : UNASKED;
        if (m == node->config.self) {
            count->keys += count_partitions(node, list, question.count.partition_count);
        } else if (question.count.partition_count > 0) {
            bool is_sent = gr_node_send(node, m, &question);
            gr_assert(is_sent); // its link is up
            count->member[m] = ASKED;
            count->waiting++;
        }
    }
    if (count->waiting == 0)
        answer(node, count, GR_OK);
    else
        set_timer(node, count);
    return true;
}

static bool is_asked(const struct count *count, uint16_t member)
{
    return member < count->members && count->member[member] == ASKED;
}

// key_count-2.
void gr_count_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer)
{
    gr_assert(call->kind == GR_CALL_COUNT);
    struct count *count = (struct count *)call;
    if (!is_asked(count, peer))
        return;
    count->member[peer] = AVOIDED;
    if (!ask_all(node, count))
        answer(node, count, GR_ERR_READ_QUORUM);
}

void gr_count_on_counted(
    struct gr_node *node, struct gr_call *call, uint16_t member, const struct gr_message *message)
{
    gr_assert(call->kind == GR_CALL_COUNT);
    struct count *count = (struct count *)call;
    if (!is_asked(count, member))
        return;
    if (message->status != GR_OK) {
        gr_count_on_link_down(node, call, member);
        return;
    }
    gr_assert(count->waiting > 0);
    count->member[member] = UNASKED;
    count->keys += message->counted.keys;
    count->mixture |= message->counted.mixture;
    if (--count->waiting == 0)
        answer(node, count, GR_OK);
}

// key_count-2.
void gr_count_timer(struct gr_node *node, struct gr_call *call)
{
    gr_assert(call->kind == GR_CALL_COUNT);
    struct count *count = (struct count *)call;
    if (gr_instant_reached(node->now, call->deadline)) {
        answer(node, count, GR_ERR_READ_QUORUM);
        return;
    }
    for (uint16_t m = 0; m < count->members; m++) {
        if (!is_asked(count, m) || !gr_instant_reached(node->now, late_at(node, count, m)))
            continue;
        gr_reach_suspect(node, m);
        gr_health_suspect(node, m);
        count->member[m] = AVOIDED;
        if (ask_all(node, count))
            return;
        count->member[m] = ASKED;
    }
    set_timer(node, count);
}

void gr_count_start(struct gr_node *node, const struct gr_request *request)
{
    struct gr_asker asker = gr_asker_client(node, request);
    gr_assert(request->value.size == 0 || request->value.size == (node->ring->partitions + 7) / 8);
    if (!gr_node_has_room(node, 0)) {
        gr_asker_refuse(node, &asker, GR_ERR_BUSY);
        return;
    }
    struct count *count =
        gr_call_new(node, GR_CALL_COUNT, sizeof *count, &asker, node->config.read_timeout);
    count->wanted = gr_arena_copy(&count->call.arena, request->value);
    count->members = node->ring->member_count;
    count->member = gr_arena_take_zero(&count->call.arena, count->members);
    gr_call_account(node, &count->call);
    if (!ask_all(node, count))
        answer(node, count, GR_ERR_READ_QUORUM);
}
