// Random messages for the tests of frames, and a comparison that looks at every field.
#ifndef GR_TEST_UNIT_FRAME_PARTS_H
#define GR_TEST_UNIT_FRAME_PARTS_H

#include "core/data/pages.h"
#include "core/message.h"
#include "test/unit/ballot_parts.h"
#include "test/unit/frame_command_parts.h"

static inline void add_entries(
    struct gr_random *random, struct gr_arena *arena, struct gr_message *m)
{
    m->entry_count = (uint32_t)gr_random_below(random, 6);
    struct gr_entry *entry = gr_arena_array(arena, struct gr_entry, m->entry_count);
    for (uint32_t i = 0; i < m->entry_count; i++) {
        entry[i].key = some_key(random, arena);
        entry[i].record = some_record(random, arena, SOME_BARE);
    }
    m->entry = entry;
}

static inline void add_listing(
    struct gr_random *random, struct gr_arena *arena, struct gr_message *m)
{
    m->bare = m->type == GR_MSG_PAGE && gr_random_chance(random, 500);
    if (m->type == GR_MSG_SCAN) {
        struct gr_key key = some_key(random, arena);
        m->listing = (struct gr_listing){key.bucket, key.key, gr_random_chance(random, 500)};
    } else if (m->bare) {
        m->skipped.keys = (uint32_t)gr_random_below(random, 80000);
        m->skipped.unmatched = (uint32_t)gr_random_below(random, m->skipped.keys + 1);
    }
}

static inline void add_partitions(
    struct gr_random *random, struct gr_arena *arena, struct gr_message *m)
{
    m->partition_count = (uint32_t)gr_random_below(random, 50);
    uint16_t *list = gr_arena_array(arena, uint16_t, m->partition_count);
    for (uint32_t i = 0; i < m->partition_count; i++)
        list[i] = (uint16_t)gr_random_below(random, GR_PARTITIONS_MAX);
    m->partition_list = list;
}

static inline struct gr_clock some_clock(struct gr_random *random, struct gr_arena *arena)
{
    struct gr_clock clock = {.row = gr_arena_array(arena, struct gr_clock_row, 8)};
    uint64_t rows = gr_random_below(random, 9);
    for (uint64_t store = 1; store <= rows; store++) {
        struct gr_clock_row *row = &clock.row[clock.count++];
        *row = (struct gr_clock_row){.actor = {store, gr_random_next(random)}};
        row->interval = gr_arena_array(arena, struct gr_interval, 4);
        row->base = gr_random_below(random, 3) * gr_random_below(random, 1000);
        uint64_t last = row->base;
        uint64_t count = gr_random_below(random, 5);
        for (uint64_t i = row->base > 0 ? 0 : 1; i <= count && i < 4; i++) {
            struct gr_interval *interval = &row->interval[row->interval_count++];
            interval->first = last + 2 + gr_random_below(random, 10);
            interval->last = last = interval->first + some_u64(random) % 1000;
        }
        if (last == 0)
            row->base = 1;
    }
    return clock;
}

static inline void add_clocks(
    struct gr_random *random, struct gr_arena *arena, struct gr_message *m, uint32_t count)
{
    struct gr_clock *clock = gr_arena_array(arena, struct gr_clock, count);
    for (uint32_t i = 0; i < count; i++)
        clock[i] = some_clock(random, arena);
    m->clock_list = clock;
    m->clock_count = count;
}

static inline void add_sums(struct gr_random *random, struct gr_arena *arena, struct gr_message *m)
{
    m->sum_count = (uint32_t)gr_random_below(random, GR_MERKLE_LEAVES_MAX + 1);
    struct gr_sum *sum = gr_arena_array(arena, struct gr_sum, m->sum_count);
    for (uint32_t i = 0; i < m->sum_count; i++)
        sum[i] = (struct gr_sum){gr_random_next(random), gr_random_next(random)};
    m->sum_list = sum;
}

static inline void add_hashes(
    struct gr_random *random, struct gr_arena *arena, struct gr_message *m)
{
    add_partitions(random, arena, m);
    m->hash_count = m->partition_count;
    uint64_t *hash = gr_arena_array(arena, uint64_t, m->hash_count);
    for (uint32_t i = 0; i < m->hash_count; i++)
        hash[i] = gr_random_next(random);
    m->hash_list = hash;
}

static inline void add_entropy(
    struct gr_random *random, struct gr_arena *arena, struct gr_message *m)
{
    enum gr_message_type type = m->type;
    if (type == GR_MSG_PROBE)
        m->hash = gr_random_next(random);
    if (type == GR_MSG_PROBED)
        add_hashes(random, arena, m);
    if (type == GR_MSG_COVER || type == GR_MSG_COVERED)
        add_partitions(random, arena, m);
    if (type == GR_MSG_COVER)
        m->durable = gr_random_chance(random, 500);
    if (type == GR_MSG_COVER)
        add_clocks(random, arena, m, m->partition_count);
    if (type == GR_MSG_BEGUN || type == GR_MSG_JOIN)
        add_clocks(random, arena, m, 1);
    if (type == GR_MSG_SEEN)
        add_clocks(random, arena, m, 2);
    if (type == GR_MSG_BEGUN || type == GR_MSG_LEAVES)
        add_sums(random, arena, m);
    if (type == GR_MSG_BEGIN || type == GR_MSG_JOIN || type == GR_MSG_SEEN)
        m->partition = (uint32_t)gr_random_below(random, GR_PARTITIONS_MAX);
    if (type == GR_MSG_BEGIN || type == GR_MSG_BEGUN) {
        m->doubtful = gr_random_chance(random, 500);
        m->lacking = gr_random_chance(random, 500);
        m->passed = gr_random_chance(random, 500);
    }
    bool compares = type == GR_MSG_PROBE || type == GR_MSG_PROBED || type == GR_MSG_COVER ||
                    type == GR_MSG_BEGIN || type == GR_MSG_BEGUN;
    if (compares && gr_random_chance(random, 500)) {
        m->done = 1 + gr_random_below(random, UINT32_MAX);
        m->view = some_u64(random);
    }
    if (type == GR_MSG_BRANCH)
        m->branches = (uint32_t)gr_random_below(random, 1 << GR_MERKLE_BRANCHES);
    if (type == GR_MSG_RANGE) {
        m->cursor = gr_random_below(random, GR_CURSOR_END + 1);
        m->cursor_end = gr_random_below(random, GR_CURSOR_END + 1);
        m->limit = (uint32_t)some_u64(random);
    }
    if (type == GR_MSG_VERIFY)
        m->member = gr_random_below(random, GR_MEMBER_ID_MAX + 1);
    if (type == GR_MSG_OFFER || type == GR_MSG_OFFERED) {
        m->index = (uint32_t)some_u64(random);
        m->verified = gr_random_chance(random, 500);
        m->record = some_record(random, arena, type == GR_MSG_OFFER ? SOME_ALL : SOME_ANY);
    }
}

// A DELTA is owed to somebody, or passed on, or to be passed on.
static inline void add_relay(struct gr_random *random, struct gr_arena *arena, struct gr_message *m)
{
    uint64_t kind = gr_random_below(random, 3);
    m->owed_to = kind == 0 ? m->owed_to : 0;
    m->asked_by = kind == 1 ? gr_random_below(random, GR_MEMBER_ID_MAX + 1) : 0;
    m->relay_count = kind == 2 ? (uint32_t)gr_random_below(random, GR_REPLICAS_MAX) : 0;
    uint64_t *list = gr_arena_array(arena, uint64_t, GR_REPLICAS_MAX);
    for (uint32_t i = 0; i < m->relay_count; i++)
        list[i] = 1 + gr_random_below(random, GR_MEMBER_ID_MAX);
    m->relay_list = list;
}

static inline void add_draw(struct gr_random *random, struct gr_arena *arena, struct gr_message *m)
{
    if (m->type == GR_MSG_DRAW)
        m->draw = (struct gr_draw){.plain = gr_random_chance(random, 500),
            .remove = gr_random_chance(random, 500),
            .exact = gr_random_chance(random, 500),
            .bytes = gr_random_below(random, GR_VALUE_BYTES_MAX + 1),
            .seen = some_context(random, arena)};
    if (m->type == GR_MSG_DRAW && gr_random_chance(random, 660)) {
        struct gr_increment *count = gr_arena_new(arena, struct gr_increment);
        count->add = (enum gr_add)(1 + gr_random_below(random, 3));
        count->amount = (gr_number)(int64_t)gr_random_next(random);
        count->of_field = gr_random_chance(random, 500);
        count->read = gr_random_chance(random, 500);
        if (count->of_field)
            count->field = some_bytes(random, arena, 0, 50);
        else if (gr_random_chance(random, 500))
            count->once = some_dot(random);
        m->draw.count = count;
    }
    if (m->type == GR_MSG_DRAW && (m->draw.count == NULL || m->draw.count->read))
        m->draw.shares = some_record(random, arena, SOME_ALL);
    if (m->type == GR_MSG_DRAWN && m->status == GR_OK) {
        m->dot = some_dot(random);
        m->above = gr_random_next(random);
        m->context = some_context(random, arena);
        m->record = some_record(random, arena, SOME_ALL);
        m->shown = some_bytes(random, arena, 0, GR_NUMBER_TEXT_BYTES);
    }
    if (m->type == GR_MSG_DRAW && m->draw.plain && m->draw.count == NULL)
        m->draw.may_read = gr_random_chance(random, 500);
}

// Only the fields that message.h names at the type; the others are zero, as a decoder leaves them.
static inline void add_lag(struct gr_random *random, struct gr_arena *arena, struct gr_message *m)
{
    if (m->type == GR_MSG_READ || m->type == GR_MSG_STATE)
        m->bounded = gr_random_chance(random, 500);
    m->marked = m->type == GR_MSG_STATE && gr_random_chance(random, 500);
    if (m->type == GR_MSG_STATE && m->bounded) {
        m->recency.ring = gr_random_next(random);
        m->recency.known = gr_random_chance(random, 500);
        m->recency.lag.ns = m->recency.known ? (int64_t)(some_u64(random) >> 2) : 0;
    }
    if (m->type == GR_MSG_POLL) {
        m->ring = gr_random_next(random);
        m->hash = gr_random_next(random);
    }
    if (m->type != GR_MSG_POLLED || (m->bare = gr_random_chance(random, 300)))
        return;
    add_partitions(random, arena, m);
    add_clocks(random, arena, m, m->partition_count);
    uint64_t *hash = gr_arena_array(arena, uint64_t, m->partition_count);
    for (uint32_t i = 0; i < m->partition_count; i++)
        hash[i] = some_u64(random);
    m->hash_list = hash;
    m->hash_count = m->partition_count;
}

static inline void add_part(struct gr_random *random, struct gr_arena *arena, struct gr_message *m)
{
    if (m->type == GR_MSG_STATE && gr_random_chance(random, 300))
        add_clocks(random, arena, m, 1);
    if (m->type != GR_MSG_PART && m->type != GR_MSG_PARTED)
        return;
    m->index = (uint32_t)some_u64(random);
    m->verified = some_flag(random);
    m->part =
        (uint16_t)(some_flag(random) ? GR_PART_TABLE : gr_random_below(random, GR_PART_WHOLE + 1));
    m->record = some_record(random, arena, SOME_ALL);
    if (m->type == GR_MSG_PART)
        m->key = some_key(random, arena);
    else
        m->status = some_flag(random) ? GR_OK : GR_ERR_BUSY;
    if (m->type == GR_MSG_PART || m->status != GR_OK || m->part != GR_PART_TABLE)
        return;
    uint64_t *digest = gr_arena_array(arena, uint64_t, GR_PAGES);
    for (uint32_t i = 0; i < GR_PAGES; i++)
        digest[i] = some_u64(random);
    m->hash_list = digest;
    m->hash_count = GR_PAGES;
}

static inline void add_page(struct gr_random *random, struct gr_arena *arena, struct gr_message *m)
{
    bool asks_page = m->type == GR_MSG_SCAN || m->type == GR_MSG_DUMP;
    bool is_page = m->type == GR_MSG_PAGE || m->type == GR_MSG_DUMPED;
    if (asks_page || is_page)
        m->cursor = gr_random_below(random, GR_CURSOR_END + 1);
    if (asks_page) {
        m->partition = (uint32_t)gr_random_below(random, GR_PARTITIONS_MAX);
        m->limit = (uint32_t)some_u64(random);
    }
    if (is_page) {
        m->context = some_context(random, arena);
        add_entries(random, arena, m);
    }
    if (m->type == GR_MSG_SCAN || m->type == GR_MSG_PAGE)
        add_listing(random, arena, m);
}

static inline struct gr_message some_message(
    struct gr_random *random, struct gr_arena *arena, enum gr_message_type type)
{
    struct gr_message m = {
        .type = type,
        .id = some_u64(random),
        .run = gr_random_next(random),
        .to = gr_random_next(random),
        .sequence = some_u64(random),
        .hybrid = gr_random_next(random),
        .deadline_ms = (uint32_t)some_u64(random),
    };
    if (type == GR_MSG_COMMAND || type == GR_MSG_DELTA || type == GR_MSG_READ ||
        type == GR_MSG_REPAIR || type == GR_MSG_OFFER || type == GR_MSG_VERIFY ||
        type == GR_MSG_DRAW || type == GR_MSG_DRAWN || type == GR_MSG_CLAIM || type == GR_MSG_BID)
        m.key = some_key(random, arena);
    if (type == GR_MSG_ACK || type == GR_MSG_STATE || type == GR_MSG_PAGE ||
        type == GR_MSG_COUNTED || type == GR_MSG_BEGUN || type == GR_MSG_LEAVES ||
        type == GR_MSG_OFFERED || type == GR_MSG_JOINED || type == GR_MSG_DRAWN ||
        type == GR_MSG_DUMPED || type == GR_MSG_CLAIMED)
        m.status = (enum gr_err)gr_random_below(random, GR_ERR_COUNT);
    add_command(random, arena, &m);
    add_draw(random, arena, &m);
    if (type == GR_MSG_DELTA || type == GR_MSG_REPAIR)
        m.record = some_record(random, arena, SOME_ALL);
    if (type == GR_MSG_DELTA)
        m.dot = some_dot(random);
    if (type == GR_MSG_DELTA || type == GR_MSG_READ)
        m.owed_to = gr_random_below(random, GR_MEMBER_ID_MAX + 1);
    if (type == GR_MSG_DELTA)
        add_relay(random, arena, &m);
    m.durable = (type == GR_MSG_ACK || type == GR_MSG_DELTA) && gr_random_chance(random, 500);
    if (type == GR_MSG_DELTA || type == GR_MSG_DRAWN)
        m.doubtful = gr_random_chance(random, 500);
    m.bare = type == GR_MSG_READ && gr_random_chance(random, 500);
    if (type == GR_MSG_DELTA && m.owed_to == 0 && m.piece_total == 0 && m.record.folder == NULL &&
        gr_random_chance(random, 500)) {
        m.bare = true;
        m.record = gr_record_copy(arena, &m.record, true);
    }
    if (type == GR_MSG_READ)
        m.scope = some_scope(random, arena);
    if (type == GR_MSG_ACK) {
        struct gr_record report = some_record(random, arena, SOME_ALL);
        m.record = report.count > 0 ? report : GR_RECORD_NOTHING;
    }
    if (type == GR_MSG_STATE)
        m.record = some_record(random, arena, SOME_ANY);
    add_page(random, arena, &m);
    if (type == GR_MSG_COUNT)
        add_partitions(random, arena, &m);
    if (type == GR_MSG_COUNTED)
        m.count = (int64_t)gr_random_below(random, ((uint64_t)1 << 54) + 1) - ((int64_t)1 << 53);
    if (type == GR_MSG_BOOKS || type == GR_MSG_BOOKED || type == GR_MSG_CLAIMED)
        m.bare = gr_random_chance(random, 500);
    if (type == GR_MSG_BOOKED) {
        add_partitions(random, arena, &m);
        add_clocks(random, arena, &m, m.partition_count);
    }
    add_entropy(random, arena, &m);
    add_lag(random, arena, &m);
    add_part(random, arena, &m);
    add_ballot(random, arena, &m);
    return m;
}

static inline bool same_count(const struct gr_increment *a, const struct gr_increment *b)
{
    if (a == NULL || b == NULL)
        return a == b;
    return a->add == b->add && a->amount == b->amount && a->of_field == b->of_field &&
           a->read == b->read && gr_bytes_equal(a->field, b->field) &&
           gr_dot_equal(&a->once, &b->once);
}

static inline bool same_draw(const struct gr_draw *a, const struct gr_draw *b)
{
    return same_count(a->count, b->count) && gr_record_equal(&a->shares, &b->shares) &&
           a->plain == b->plain && a->may_read == b->may_read && a->remove == b->remove &&
           a->bytes == b->bytes && gr_context_equal(&a->seen, &b->seen);
}

static inline bool same_entropy(const struct gr_message *a, const struct gr_message *b)
{
    bool same = a->hash == b->hash && a->hash_count == b->hash_count &&
                a->clock_count == b->clock_count && a->sum_count == b->sum_count &&
                a->branches == b->branches && a->cursor_end == b->cursor_end &&
                a->index == b->index && a->part == b->part && a->verified == b->verified &&
                a->member == b->member;
    for (uint32_t i = 0; same && i < a->hash_count; i++)
        same = a->hash_list[i] == b->hash_list[i];
    for (uint32_t i = 0; same && i < a->clock_count; i++)
        same = gr_clock_equal(&a->clock_list[i], &b->clock_list[i]);
    for (uint32_t i = 0; same && i < a->sum_count; i++)
        same = gr_sum_equal(a->sum_list[i], b->sum_list[i]);
    return same;
}

// The member of the union that the type uses.
static inline bool same_union(const struct gr_message *a, const struct gr_message *b)
{
    switch (a->type) {
    case GR_MSG_COMMAND:
        return same_command(a->command, b->command);
    case GR_MSG_RESULT:
        return same_result(a->result, b->result);
    case GR_MSG_BALLOT:
        return same_ballot(a->ballot, b->ballot);
    case GR_MSG_VOTE:
        return same_vote(a->vote, b->vote);
    case GR_MSG_ACKED:
    case GR_MSG_CLAIM:
    case GR_MSG_BID:
        return a->ticket == b->ticket;
    case GR_MSG_SCAN:
        return gr_bytes_equal(a->listing.bucket, b->listing.bucket) &&
               gr_bytes_equal(a->listing.pattern, b->listing.pattern) &&
               a->listing.summarizes == b->listing.summarizes;
    case GR_MSG_PAGE:
        return a->skipped.keys == b->skipped.keys && a->skipped.unmatched == b->skipped.unmatched;
    case GR_MSG_CLAIMED:
        return a->idle_ms == b->idle_ms;
    case GR_MSG_CHECK:
    case GR_MSG_CHECKED:
        return a->check.store_us == b->check.store_us &&
               a->check.is_demoted == b->check.is_demoted &&
               a->check.is_overdue == b->check.is_overdue;
    case GR_MSG_MATCH:
        for (uint32_t i = 0; i < GR_MIN(a->hash_count, b->hash_count); i++)
            if (!same_key(&a->key_list[i], &b->key_list[i]))
                return false;
        return true;
    case GR_MSG_READ:
        return same_scope(&a->scope, &b->scope);
    case GR_MSG_POLL:
        return a->ring == b->ring;
    case GR_MSG_STATE:
        return a->recency.ring == b->recency.ring && a->recency.known == b->recency.known &&
               a->recency.lag.ns == b->recency.lag.ns;
    default:
        return same_draw(&a->draw, &b->draw);
    }
}

static inline bool same_message(const struct gr_message *a, const struct gr_message *b)
{
    bool same = a->type == b->type && a->id == b->id && a->run == b->run && a->to == b->to &&
                a->sequence == b->sequence && a->hybrid == b->hybrid &&
                a->deadline_ms == b->deadline_ms && a->status == b->status && a->acks == b->acks &&
                a->durable_acks == b->durable_acks && a->owed_to == b->owed_to &&
                a->draining == b->draining && a->degraded == b->degraded &&
                a->durable == b->durable && a->bare == b->bare && a->bounded == b->bounded &&
                a->marked == b->marked && same_key(&a->key, &b->key) && same_union(a, b) &&
                same_record(&a->record, &b->record) && gr_dot_equal(&a->dot, &b->dot) &&
                gr_context_equal(&a->context, &b->context) && a->above == b->above &&
                a->partition == b->partition && a->cursor == b->cursor && a->limit == b->limit &&
                a->entry_count == b->entry_count && a->partition_count == b->partition_count &&
                a->count == b->count;
    same = same && a->asked_by == b->asked_by && a->relay_count == b->relay_count;
    for (uint32_t i = 0; same && i < a->relay_count; i++)
        same = a->relay_list[i] == b->relay_list[i];
    for (uint32_t i = 0; same && i < a->entry_count; i++)
        same = same_key(&a->entry[i].key, &b->entry[i].key) &&
               same_record(&a->entry[i].record, &b->entry[i].record);
    for (uint32_t i = 0; same && i < a->partition_count; i++)
        same = a->partition_list[i] == b->partition_list[i];
    same = same && a->floors.count == b->floors.count;
    for (uint32_t i = 0; same && i < a->floors.count; i++) {
        const struct gr_floor *x = &a->floors.floor[i], *y = &b->floors.floor[i];
        same = x->partition == y->partition && gr_bytes_equal(x->bucket, y->bucket) &&
               gr_clock_equal(&x->below, &y->below);
    }
    return same && same_entropy(a, b);
}

#endif
