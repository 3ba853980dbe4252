// Locks and reads the declared keys of a group before its transactions are evaluated (§4.5).
//
//   group_keys-1  The group first waits for its hottest key, without another lock. Groups that compete
//       for that key therefore queue, instead of restarting. The other keys follow in parallel.
//   group_keys-2  If it loses a conflict (lock-2), it releases all locks and begins again, CONFLICTS_MAX times.
//       It then waits for the key of the conflict, unless its hottest key is contended.
//   group_keys-3  A script does not declare elements. A small collection is therefore read whole,
//       which saves each unit a round trip.
//   group_keys-4  Fewer keys are read at a time if they are large. After WEIGHT_MAX, the remaining keys are
//       left to the steps that use them.
//   group_keys-5  If an attempt has joined during that first wait, the key is read again under its lock. A plain
//       write can bypass the lock, so the first read can lack one that was acknowledged before the attempt began.
//
// Owns: the declared keys, in the group's arena.
#include "core/command/group.h"

enum {
    CONFLICTS_MAX = 3,
    NAMES_MAX = 256,
    SMALL_ROWS = 128,
    SMALL_BYTES = 16 << 10,
    LOADS_MAX = 64,
    WEIGHT_MAX = 1 << 20
};

struct declared {
    struct gr_list_node link;
    struct gr_key key;
    struct gr_scope scope;
    bool is_unnamed; // group_keys-3: a unit has declared no elements
    bool needs_string;
    bool must_agree;
    uint8_t r, pr, w, pw, dw;
};

static struct declared *find(const struct gr_tx_group *group, uint64_t hash)
{
    struct gr_list_node *at = group->keys.last;
    while (at != NULL && ((struct declared *)at)->key.hash != hash)
        at = at->before;
    return (struct declared *)at;
}

static void add(const struct gr_node *node, struct gr_tx_group *group,
    const struct gr_request *first, const struct gr_declared_key *declared)
{
    const struct gr_key *key = &declared->key;
    const struct gr_scope *scope = &declared->scope;
    struct gr_arena *arena = &group->call.arena;
    struct declared *known = find(group, key->hash);
    if (known == NULL) {
        known = gr_arena_array(arena, struct declared, 1);
        *known = (struct declared){.key = gr_key_copy(arena, key),
            .must_agree = first->must_agree,
            .r = first->r,
            .pr = first->pr,
            .w = first->w,
            .pw = first->pw,
            .dw = first->dw};
        gr_list_append(&group->keys, &known->link);
    }
    bool is_named = scope->count > 0 && scope->type != GR_TYPE_LIST &&
                    (known->scope.count == 0 || known->scope.type == scope->type) &&
                    known->scope.count + scope->count <=
                        GR_MIN((uint32_t)NAMES_MAX, node->config.batch_elements);
    known->is_unnamed |= !is_named;
    known->needs_string |= !declared->ignores_string;
    if (!is_named)
        return;
    struct gr_scope names = gr_scope_copy(
        arena, &(struct gr_scope){.name = scope->name, .count = scope->count, .type = scope->type});
    known->scope = gr_scope_join(arena, &known->scope, &names);
}

void gr_group_declare(
    struct gr_node *node, struct gr_tx_group *group, const struct gr_request *first)
{
    const struct gr_declaration *declared = first->transaction.declared;
    gr_assert(group->stage == GR_GROUP_GATHERS); // group-1
    add(node, group, first,
        &(struct gr_declared_key){first->key, first->scope, gr_request_ignores_string(first)});
    for (uint32_t i = 0; i < declared->count; i++) // the quorums of another bucket are not known
        if (gr_bytes_equal(declared->key[i].key.bucket, first->key.bucket))
            add(node, group, first, &declared->key[i]);
}

// An error is left to the step that uses the key, unless the transaction has failed.
static void on_loaded(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled)
{
    (void)result;
    (void)settled;
    struct gr_tx_group *group = gr_call_find(node, GR_CALL_GROUP, asker->call);
    if (group == NULL)
        return;
    gr_assert(group->loading > 0);
    if (--group->loading == 0)
        gr_timer_set(&node->timers, &group->call.timer, node->now);
}

static void load(struct gr_node *node, struct gr_tx_group *group, const struct declared *key,
    struct gr_scope scope)
{
    struct gr_asker asker = {.kind = GR_ASKER_HERE, .told = on_loaded, .call = group->call.id};
    group->loading++;
    gr_transaction_request(node, &asker,
        &(struct gr_request){.op = GR_OP_UPDATE,
            .verb = GR_VERB_LOAD,
            .key = key->key,
            .scope = scope,
            .describes = !key->needs_string,
            .transaction = group->tag,
            .must_agree = key->must_agree,
            .r = key->r,
            .pr = key->pr,
            .w = key->w,
            .pw = key->pw,
            .dw = key->dw});
}

void gr_group_abort(struct gr_node *node, struct gr_tx_group *group)
{
    gr_assert(group->stage != GR_GROUP_COMMITS); // group-4
    gr_transaction_request(node, &(struct gr_asker){.kind = GR_ASKER_HERE, .told = on_loaded},
        &(struct gr_request){.op = GR_OP_ABORT, .transaction = group->tag});
}

void gr_group_lock_first(struct gr_node *node, struct gr_tx_group *group, uint64_t hash)
{
    gr_assert(group->loading == 0); // group_keys-1
    const struct declared *key = find(group, hash);
    key = key != NULL ? key : (struct declared *)group->keys.first;
    gr_assert(key != NULL);
    group->stage = GR_GROUP_GATHERS;
    group->tag.number = gr_node_id(node) | (uint64_t)1
                                               << 63; // the host numbers its attempts from 1
    struct gr_transaction *tx = gr_transaction_begin(node, &group->tag);
    tx->units = group->units;
    load(node, group, key, key->scope);
}

// group_keys-3.
static bool is_small_part(const struct gr_used_key *used)
{
    return used != NULL && gr_record_is_part(&used->copy.state.record) &&
           !used->copy.census.paged && used->copy.census.rows <= SMALL_ROWS &&
           used->copy.census.bytes <= SMALL_BYTES;
}

// group_keys-4.
static void load_next(
    struct gr_node *node, struct gr_tx_group *group, const struct gr_transaction *tx)
{
    size_t window =
        GR_MIN((size_t)LOADS_MAX, 1 + (size_t)WEIGHT_MAX * tx->key_count / (tx->weight + 1));
    if (tx->weight >= WEIGHT_MAX)
        group->next_key = NULL;
    for (; group->next_key != NULL && group->loading < window;
        group->next_key = group->next_key->after) {
        const struct declared *key = (struct declared *)group->next_key;
        if (group->stage == GR_GROUP_LOCKS)
            load(node, group, key, key->scope);
        else if (key->is_unnamed && group->units > 1 &&
                 is_small_part(gr_transaction_find_key(tx, &key->key)))
            load(node, group, key, GR_SCOPE_ALL);
    }
}

bool gr_group_lock_rest(struct gr_node *node, struct gr_tx_group *group)
{
    while (group->loading == 0 && group->stage != GR_GROUP_EVALUATES) {
        struct gr_transaction *tx = gr_transaction_find(node, group->tag.number);
        gr_assert(tx != NULL && tx->dirty.count == 0); // group_keys-2
        if (tx->failure.err != GR_OK) {
            uint64_t hash = group->contended != 0 ? group->contended : tx->conflict;
            if (tx->failure.alone || group->conflicts++ == CONFLICTS_MAX)
                return false;
            gr_probe(&node->probes, GR_PROBE_GROUP_CONFLICT);
            gr_group_abort(node, group);
            gr_group_lock_first(node, group, hash);
        } else if (group->stage == GR_GROUP_GATHERS || group->next_key == NULL) {
            if (tx->units < group->units && tx->key_count > 0)
                gr_transaction_drop_copy(node, tx, tx->key[0]); // group_keys-5
            tx->units = group->units;
            group->stage++;
            group->next_key = group->keys.first;
            group->call.deadline = gr_instant_after(node->now, group->call.timeout);
        } else {
            load_next(node, group, tx);
        }
    }
    return true;
}
