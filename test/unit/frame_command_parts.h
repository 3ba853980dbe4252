// Random commands and results for the tests of frames, and comparisons that look at every field.
#ifndef GR_TEST_UNIT_FRAME_COMMAND_PARTS_H
#define GR_TEST_UNIT_FRAME_COMMAND_PARTS_H

#include "core/message.h"
#include "test/unit/wire_parts.h"

static inline bool some_flag(struct gr_random *random)
{
    return gr_random_chance(random, 500);
}

static inline uint8_t some_replicas(struct gr_random *random)
{
    return (uint8_t)gr_random_below(random, GR_REPLICAS_MAX + 1);
}

static inline uint8_t some_quorum(struct gr_random *random)
{
    if (gr_random_chance(random, 200))
        return some_flag(random) ? GR_QUORUM_LOCAL : GR_QUORUM_EACH;
    return (uint8_t)(1 + gr_random_below(random, GR_REPLICAS_MAX));
}

// The names are sorted, because each begins with its index.
static inline struct gr_scope some_names(struct gr_arena *arena, uint8_t type, uint32_t count)
{
    struct gr_bytes *name = gr_arena_array(arena, struct gr_bytes, count);
    for (uint32_t i = 0; i < count; i++)
        name[i] = gr_arena_copy(arena, gr_bytes((uint8_t[]){(uint8_t)i, 'x'}, 1 + i % 2));
    return (struct gr_scope){.name = name, .count = count, .type = type};
}

static inline const struct gr_section *some_section(
    struct gr_random *random, struct gr_arena *arena, enum gr_order order)
{
    struct gr_section section = gr_section_all(order);
    section.from.rank = gr_random_below(random, GR_PLACES);
    section.start = (int64_t)(some_u64(random) - 5);
    section.limit = 1 + (uint32_t)gr_random_below(random, GR_BATCH_ELEMENTS);
    if (order == GR_ORDER_SCORE || order == GR_ORDER_NAME) {
        section.from.name = some_bytes(random, arena, 0, 50);
        section.to = (struct gr_position){some_u64(random), some_bytes(random, arena, 0, 50)};
        section.reverse = some_flag(random);
        section.inverts = some_flag(random);
    }
    return gr_section_copy(arena, &section);
}

static inline struct gr_scope some_scope(struct gr_random *random, struct gr_arena *arena)
{
    if (gr_random_chance(random, 300))
        return (struct gr_scope){.type = GR_TYPE_ZSET,
            .section = some_section(random, arena, gr_random_below(random, GR_ORDER_ROWS + 1))};
    uint32_t count = (uint32_t)gr_random_below(random, 5);
    if (count == 0)
        return (struct gr_scope){.all = some_flag(random)};
    return some_names(arena, some_flag(random) ? GR_TYPE_HASH : GR_TYPE_SET, count);
}

static inline void add_run(
    struct gr_random *random, struct gr_arena *arena, struct gr_request *request)
{
    request->op = GR_OP_UPDATE;
    request->verb = (enum gr_verb)gr_random_below(random, GR_VERB_MARK + 1);
    request->timeout = gr_span_ms((int64_t)gr_random_below(random, 10000));
    request->nx = some_flag(random);
    request->xx = some_flag(random);
    request->keep_ttl = some_flag(random);
    request->want_old = some_flag(random);
    request->persist = some_flag(random);
    if (request->verb == GR_VERB_ADD) {
        request->add = some_flag(random) ? GR_ADD_WHOLE : GR_ADD_DECIMAL;
        request->amount = (gr_number)(int32_t)gr_random_next(random) * GR_NUMBER_ONE;
        if (some_flag(random))
            request->scope = some_names(arena, GR_TYPE_HASH, 1);
        return;
    }
    request->value = some_bytes(random, arena, 0, 5000);
    request->expires.ms = (int64_t)(some_u64(random) - 5);
    request->condition = (enum gr_expire_condition)gr_random_below(random, GR_EXPIRE_XX_LT + 1);
    request->limit = (uint32_t)some_u64(random);
    request->options = (uint8_t)gr_random_below(random, 2 * GR_ONLY_EQUAL);
    request->default_ttl_s = gr_verb_may_create(request->verb) ? request->limit / 2 : 0;
    request->renews_ttl = request->limit % 2;
    request->ttl_from.ms = request->limit % 3 == 0 ? 0 : request->limit;
    if (request->verb == GR_VERB_POP)
        request->scope = (struct gr_scope){
            .type = GR_TYPE_LIST, .section = some_section(random, arena, GR_ORDER_SCORE)};
    if (request->verb == GR_VERB_RESTORE) {
        struct gr_origin *origin = gr_arena_array(arena, struct gr_origin, 2);
        for (int i = 0; i < 2; i++)
            origin[i] = (struct gr_origin){some_u64(random), {some_u64(random), some_u64(random)}};
        request->restore = (struct gr_restore){origin, 2, 1, some_flag(random), false};
    }
    if (request->verb != GR_VERB_INSERT && request->verb != GR_VERB_REMOVE)
        return;
    uint32_t count = 1 + (uint32_t)gr_random_below(random, 4);
    request->scope = some_names(arena, some_flag(random) ? GR_TYPE_HASH : GR_TYPE_SET, count);
    struct gr_bytes *values = gr_arena_array(arena, struct gr_bytes, count);
    for (uint32_t i = 0; i < count; i++)
        values[i] = some_bytes(random, arena, 0, 500);
    if (request->verb == GR_VERB_INSERT && request->scope.type == GR_TYPE_HASH)
        request->values = values;
}

// A commit record, which names other partitions only if it may.
static inline struct gr_commit some_commit(
    struct gr_random *random, struct gr_arena *arena, bool has_others)
{
    struct gr_commit commit = {.id.run = gr_random_next(random)};
    commit.id.time = some_u64(random);
    commit.transaction = some_counter(random);
    commit.primary = (uint32_t)gr_random_below(random, GR_PARTITIONS_MAX);
    commit.other_count = has_others ? (uint32_t)gr_random_below(random, 4) : 0;
    uint32_t *other = gr_arena_array(arena, uint32_t, commit.other_count);
    for (uint32_t i = 0; i < commit.other_count; i++)
        other[i] = (uint32_t)gr_random_below(random, GR_PARTITIONS_MAX);
    commit.other = other;
    return commit;
}

static inline bool same_commit(const struct gr_commit *a, const struct gr_commit *b)
{
    if (a == NULL || b == NULL)
        return a == b;
    bool same = gr_commit_id_equal(a->id, b->id) && a->transaction == b->transaction &&
                a->primary == b->primary && a->other_count == b->other_count &&
                a->write_count == b->write_count;
    for (uint32_t i = 0; same && i < a->other_count; i++)
        same = a->other[i] == b->other[i];
    for (uint32_t i = 0; same && i < a->write_count; i++)
        same = same_key(&a->write[i].key, &b->write[i].key) &&
               same_record(&a->write[i].draft, &b->write[i].draft) &&
               a->write[i].id.run == b->write[i].id.run &&
               a->write[i].id.number == b->write[i].id.number &&
               a->write[i].follows == b->write[i].follows;
    return same;
}

static inline void add_step(struct gr_random *random, struct gr_arena *arena,
    struct gr_command *command, enum gr_commit_step first)
{
    struct gr_commit *commit = gr_arena_new(arena, struct gr_commit);
    enum gr_commit_step last = first == GR_STEP_APPLY ? GR_STEP_REVOKE : GR_STEP_APPLY;
    command->step = (uint8_t)(first + gr_random_below(random, last - first + 1));
    *commit = some_commit(random, arena, command->step == GR_STEP_RECORD);
    command->commit = commit;
}

static inline void add_term(
    struct gr_random *random, struct gr_arena *arena, struct gr_command *command)
{
    bool is_strict = command->mode == GR_MODE_STRICT;
    command->is_conditional = is_strict || (command->mode == GR_MODE_AGREED && some_flag(random));
    command->stamp = some_flag(random) ? gr_random_next(random) : 0;
    command->is_preferred = some_flag(random);
    command->avoided = (uint8_t)gr_random_below(random, UINT8_MAX + 1);
    command->is_urgent = some_flag(random);
    command->peeks = command->is_conditional &&
                     command->kind == (is_strict ? GR_COMMAND_LOCK : GR_COMMAND_RUN) &&
                     some_flag(random);
    command->is_put = command->kind == GR_COMMAND_RUN && some_flag(random);
    if (command->is_put)
        command->request.context = some_context(random, arena);
    command->parts = command->mode >= GR_MODE_AGREED ? (uint32_t)some_u64(random) : 0;
}

static inline const struct gr_command *some_command(
    struct gr_random *random, struct gr_arena *arena, struct gr_key key)
{
    struct gr_command *command = gr_arena_new(arena, struct gr_command);
    struct gr_request *request = &command->request;
    command->kind = (enum gr_command_kind)gr_random_below(random, GR_COMMAND_COMMIT + 1);
    request->key = key;
    request->r = some_quorum(random);
    request->pr = some_replicas(random);
    request->w = some_quorum(random);
    request->pw = some_replicas(random);
    request->dw = some_replicas(random);
    if (command->kind != GR_COMMAND_RUN)
        command->transaction = some_counter(random);
    if (command->kind != GR_COMMAND_COMMIT && some_flag(random)) {
        struct gr_record *replica = gr_arena_new(arena, struct gr_record);
        *replica = some_record(random, arena, SOME_BARE);
        command->replica = replica;
    }
    command->degraded = some_flag(random);
    command->accepts_full = some_flag(random);
    command->fails_over = some_flag(random);
    command->insists = some_flag(random);
    command->mode = (enum gr_command_mode)gr_random_below(random, GR_MODE_STRICT + 1);
    if (command->mode != GR_MODE_CLAIM)
        add_term(random, arena, command);
    if (command->kind == GR_COMMAND_COMMIT && command->mode == GR_MODE_AGREED &&
        command->is_conditional && some_flag(random)) {
        command->kind = GR_COMMAND_RESOLVE;
        command->parts = 0;
        add_step(random, arena, command, GR_STEP_APPLY);
        return command;
    }
    if (command->kind == GR_COMMAND_LOCK) {
        if (command->mode == GR_MODE_AGREED)
            request->transaction.time.ms = (int64_t)(some_u64(random) >> 1);
        command->age = gr_random_next(random);
        command->has_lock = some_flag(random);
        command->has_others = some_flag(random);
        command->anyhow = some_flag(random);
        command->ignores_string = command->age % 2 == 0;
        command->only_reads = some_flag(random);
        command->counted = some_flag(random);
        request->scope = some_scope(random, arena);
        return command;
    }
    request->ticket = some_u64(random);
    request->id = some_origin(random).id;
    if (command->kind == GR_COMMAND_RUN) {
        request->sent = some_flag(random) ? some_u64(random) : 0;
        add_run(random, arena, request);
        request->announces =
            (command->mode == GR_MODE_ORDERED || command->mode == GR_MODE_AGREED) &&
            some_flag(random);
        return command;
    }
    command->time_us = some_flag(random) ? (int64_t)some_u64(random) : 0;
    command->keeps_lock = some_flag(random);
    command->follows = some_flag(random);
    command->confirms = command->transaction % 2 == 0;
    command->draft = some_record(random, arena, SOME_ALL);
    if (command->parts > 0 && some_flag(random))
        add_step(random, arena, command, GR_STEP_PREPARE);
    return command;
}

static inline const struct gr_result *some_result(struct gr_random *random, struct gr_arena *arena)
{
    struct gr_result *result = gr_arena_new(arena, struct gr_result);
    result->existed = some_flag(random);
    result->written = some_flag(random);
    result->degraded = some_flag(random);
    if (gr_random_chance(random, 300)) {
        struct gr_lock_grant *grant = gr_arena_new(arena, struct gr_lock_grant);
        grant->pen.actor = some_actor(random);
        if (some_flag(random)) {
            grant->pen.actor = GR_STRICT_ACTOR;
            grant->term = gr_random_next(random) | 1;
            grant->now.ms = (int64_t)(some_u64(random) >> 1);
            grant->has_majority = grant->is_confirmed = true;
        } else if (some_flag(random)) {
            grant->term = gr_random_next(random) | 1;
            grant->kept_bytes = (uint32_t)some_u64(random);
            grant->has_majority = some_flag(random);
            grant->is_confirmed = some_flag(random);
        }
        grant->pen.member = gr_random_below(random, GR_MEMBER_ID_MAX + 1);
        grant->pen.over = (uint32_t)some_u64(random);
        grant->state = some_record(random, arena, SOME_ALL);
        grant->keeps_value =
            grant->state.count == 1 && grant->state.folder == NULL && grant->pen.over % 2 == 0;
        grant->version = some_flag(random) ? gr_random_next(random) : 0;
        grant->age_us = (uint32_t)(grant->version >> 32);
        grant->lacks_owners = result->existed; // The two share a flag.
        result->grant = grant;
        result->existed = result->written = false;
        result->time_us = some_flag(random) ? (int64_t)some_u64(random) : 0;
        return result;
    }
    result->outcome = (enum gr_outcome)gr_random_below(random, GR_INDETERMINATE + 1);
    if (result->outcome != GR_DONE)
        result->err = (enum gr_err)(1 + gr_random_below(random, GR_ERR_COUNT - 1));
    result->acks = some_replicas(random);
    result->needed = some_replicas(random);
    result->quorum = some_quorum(random);
    result->reached = some_replicas(random);
    result->primaries = some_replicas(random);
    result->durable = some_replicas(random);
    result->durable_needed = some_replicas(random);
    result->timeout = gr_span_ms((int64_t)gr_random_below(random, 10000));
    result->integer = (int64_t)gr_random_next(random);
    result->expires.ms = (int64_t)(some_u64(random) - 5);
    result->old_value = some_bytes(random, arena, 0, 5000);
    result->item_count = (uint32_t)gr_random_below(random, 4);
    struct gr_item *item = gr_arena_array(arena, struct gr_item, result->item_count);
    for (uint32_t i = 0; i < result->item_count; i++)
        item[i] = (struct gr_item){
            some_bytes(random, arena, 0, 50), some_bytes(random, arena, 0, 50), some_u64(random)};
    result->item = item;
    result->more = some_flag(random) ? some_section(random, arena, GR_ORDER_SCORE) : NULL;
    return result;
}

static inline void add_command(
    struct gr_random *random, struct gr_arena *arena, struct gr_message *m)
{
    if (m->type == GR_MSG_COMMAND)
        m->command = some_command(random, arena, m->key);
    if (m->type == GR_MSG_RESULT)
        m->result = some_result(random, arena);
    if (m->type == GR_MSG_ACKED) {
        m->acked.ticket = some_u64(random);
        m->acked.acks = some_replicas(random);
        m->acked.durable_acks = (uint8_t)gr_random_below(random, m->acked.acks + 1u);
    }
    if (m->type == GR_MSG_MATCH) {
        m->match.key_count = 1 + (uint32_t)gr_random_below(random, GR_MATCH_KEYS_MAX);
        struct gr_key *key = gr_arena_array(arena, struct gr_key, m->match.key_count);
        uint64_t *fingerprint = gr_arena_array(arena, uint64_t, m->match.key_count);
        for (uint32_t i = 0; i < m->match.key_count; i++) {
            key[i] = some_key(random, arena);
            fingerprint[i] = gr_random_next(random);
        }
        m->match.key_list = key;
        m->match.is_for_expiry = some_flag(random);
        m->match.fingerprint_list = fingerprint;
    }
    if (m->type == GR_MSG_CLAIMED)
        m->claimed = (struct gr_msg_claimed){some_flag(random), (uint32_t)some_u64(random)};
    uint32_t count = (uint32_t)gr_random_below(random, 4);
    uint64_t *id = gr_arena_array(arena, uint64_t, count);
    for (uint32_t i = 0; i < count; i++)
        id[i] = gr_random_next(random);
    bool flag = some_flag(random);
    if (m->type == GR_MSG_BID)
        m->bid = (struct gr_msg_bid){gr_random_next(random), id, count};
    if (m->type == GR_MSG_CHECK)
        m->check = (struct gr_msg_check){flag, flag && some_flag(random), id, count};
    if (m->type == GR_MSG_CHECKED)
        m->checked.store_us = (uint32_t)gr_random_below(random, UINT32_MAX);
    if (m->type == GR_MSG_CLAIM)
        m->claim.ticket = gr_random_next(random);
    if (m->type == GR_MSG_MATCH)
        m->match.ordered = gr_random_next(random);
    static const uint32_t ages[] = {0, UINT32_MAX, 77};
    if (m->type == GR_MSG_MATCHED)
        m->matched = (struct gr_msg_matched){
            gr_random_next(random), ages, (uint32_t)gr_random_below(random, GR_COUNT(ages) + 1)};
    if (m->type == GR_MSG_PING)
        m->ping.draining = flag;
    if (m->type == GR_MSG_PONG)
        m->pong.confirms_draining = flag;
}

static inline bool same_section(const struct gr_section *a, const struct gr_section *b)
{
    if (a == NULL || b == NULL)
        return a == b;
    return gr_position_compare(&a->from, &b->from) == 0 &&
           gr_position_compare(&a->to, &b->to) == 0 && a->start == b->start && a->stop == b->stop &&
           a->limit == b->limit && a->order == b->order && a->reverse == b->reverse &&
           a->inverts == b->inverts;
}

static inline bool same_scope(const struct gr_scope *a, const struct gr_scope *b)
{
    bool same = a->all == b->all && a->count == b->count && (a->count == 0 || a->type == b->type) &&
                same_section(a->section, b->section);
    for (uint32_t i = 0; same && i < a->count; i++)
        same = gr_bytes_equal(a->name[i], b->name[i]);
    return same;
}

static inline bool same_request(const struct gr_request *a, const struct gr_request *b)
{
    bool same = a->ticket == b->ticket && a->op == b->op && a->id.run == b->id.run &&
                a->id.number == b->id.number && same_key(&a->key, &b->key) && a->r == b->r &&
                a->pr == b->pr && a->w == b->w && a->pw == b->pw && a->dw == b->dw &&
                a->timeout.ns == b->timeout.ns && same_scope(&a->scope, &b->scope) &&
                a->scope.type == b->scope.type && gr_bytes_equal(a->value, b->value) &&
                a->expires.ms == b->expires.ms && a->ttl_from.ms == b->ttl_from.ms &&
                a->verb == b->verb && a->condition == b->condition && a->nx == b->nx &&
                a->xx == b->xx && a->keep_ttl == b->keep_ttl && a->want_old == b->want_old &&
                a->persist == b->persist && a->add == b->add && a->amount == b->amount &&
                a->limit == b->limit && a->options == b->options &&
                a->default_ttl_s == b->default_ttl_s && a->renews_ttl == b->renews_ttl &&
                (a->values == NULL) == (b->values == NULL);
    for (uint32_t i = 0; same && a->values != NULL && i < a->scope.count; i++)
        same = gr_bytes_equal(a->values[i], b->values[i]);
    return same;
}

static inline bool same_command(const struct gr_command *a, const struct gr_command *b)
{
    return a->kind == b->kind && same_request(&a->request, &b->request) &&
           a->transaction == b->transaction && a->age == b->age && a->has_lock == b->has_lock &&
           a->has_others == b->has_others && a->anyhow == b->anyhow &&
           a->ignores_string == b->ignores_string && a->only_reads == b->only_reads &&
           a->request.announces == b->request.announces && a->counted == b->counted &&
           a->keeps_lock == b->keeps_lock && a->confirms == b->confirms &&
           a->degraded == b->degraded && a->accepts_full == b->accepts_full &&
           a->fails_over == b->fails_over && a->insists == b->insists && a->time_us == b->time_us &&
           a->request.sent == b->request.sent && same_record(&a->draft, &b->draft) &&
           a->local == b->local && a->counts == b->counts && a->refusal == b->refusal &&
           a->mode == b->mode && a->request.transaction.time.ms == b->request.transaction.time.ms &&
           a->is_conditional == b->is_conditional && a->stamp == b->stamp &&
           a->follows == b->follows && a->is_preferred == b->is_preferred &&
           a->avoided == b->avoided && a->is_urgent == b->is_urgent && a->peeks == b->peeks &&
           a->step == b->step && same_commit(a->commit, b->commit) && a->parts == b->parts &&
           a->is_put == b->is_put && gr_context_equal(&a->request.context, &b->request.context);
}

static inline bool same_grant(const struct gr_lock_grant *a, const struct gr_lock_grant *b)
{
    if (a == NULL || b == NULL)
        return a == b;
    return gr_actor_compare(a->pen.actor, b->pen.actor) == 0 && a->pen.member == b->pen.member &&
           a->pen.over == b->pen.over && a->term == b->term && a->now.ms == b->now.ms &&
           a->keeps_value == b->keeps_value && a->kept_bytes == b->kept_bytes &&
           a->lacks_owners == b->lacks_owners && a->has_majority == b->has_majority &&
           a->is_confirmed == b->is_confirmed && a->version == b->version &&
           a->age_us == b->age_us && same_record(&a->state, &b->state);
}

static inline bool same_result(const struct gr_result *a, const struct gr_result *b)
{
    bool same = a->outcome == b->outcome && a->err == b->err && a->acks == b->acks &&
                a->needed == b->needed && a->quorum == b->quorum && a->reached == b->reached &&
                a->primaries == b->primaries && a->durable == b->durable &&
                a->durable_needed == b->durable_needed && a->timeout.ns == b->timeout.ns &&
                a->existed == b->existed && a->degraded == b->degraded &&
                a->written == b->written && a->time_us == b->time_us && a->integer == b->integer &&
                gr_bytes_equal(a->old_value, b->old_value) && a->expires.ms == b->expires.ms &&
                a->item_count == b->item_count && same_grant(a->grant, b->grant) &&
                same_section(a->more, b->more);
    for (uint32_t i = 0; same && i < a->item_count; i++)
        same = gr_bytes_equal(a->item[i].name, b->item[i].name) &&
               gr_bytes_equal(a->item[i].value, b->item[i].value) &&
               a->item[i].rank == b->item[i].rank;
    return same;
}

#endif
