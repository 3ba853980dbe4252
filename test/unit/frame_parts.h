// Random messages for the tests of frames, and a comparison that looks at every field.
#ifndef GR_TEST_UNIT_FRAME_PARTS_H
#define GR_TEST_UNIT_FRAME_PARTS_H

#include "core/data/pages.h"
#include "core/message.h"
#include "test/unit/ballot_parts.h"
#include "test/unit/frame_command_parts.h"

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

// Parallel lists of `count` random items.
struct lists {
    uint32_t count;
    uint16_t *partition;
    uint64_t *hash;
    struct gr_clock *clock;
};

static inline struct lists some_lists(
    struct gr_random *random, struct gr_arena *arena, uint32_t count)
{
    struct lists lists = {count, gr_arena_array(arena, uint16_t, count),
        gr_arena_array(arena, uint64_t, count), gr_arena_array(arena, struct gr_clock, count)};
    for (uint32_t i = 0; i < count; i++) {
        lists.partition[i] = (uint16_t)gr_random_below(random, GR_PARTITIONS_MAX);
        lists.hash[i] = some_u64(random);
        lists.clock[i] = some_clock(random, arena);
    }
    return lists;
}

static inline const uint64_t *some_digests(struct gr_random *random, struct gr_arena *arena)
{
    uint64_t *digest = gr_arena_array(arena, uint64_t, GR_PAGES);
    for (uint32_t i = 0; i < GR_PAGES; i++)
        digest[i] = some_u64(random);
    return digest;
}

static inline const struct gr_sum *some_sums(
    struct gr_random *random, struct gr_arena *arena, uint32_t *ret_count)
{
    *ret_count = (uint32_t)gr_random_below(random, GR_MERKLE_LEAVES_MAX + 1);
    struct gr_sum *sum = gr_arena_array(arena, struct gr_sum, *ret_count);
    for (uint32_t i = 0; i < *ret_count; i++)
        sum[i] = (struct gr_sum){gr_random_next(random), gr_random_next(random)};
    return sum;
}

static inline struct gr_pruning some_pruning(struct gr_random *random)
{
    if (some_flag(random))
        return (struct gr_pruning){0};
    return (struct gr_pruning){
        .view = some_u64(random), .done = 1 + gr_random_below(random, UINT32_MAX)};
}

static inline struct gr_key_page some_page(struct gr_random *random, struct gr_arena *arena)
{
    uint32_t count = (uint32_t)gr_random_below(random, 6);
    struct gr_entry *entry = gr_arena_array(arena, struct gr_entry, count);
    for (uint32_t i = 0; i < count; i++) {
        entry[i].key = some_key(random, arena);
        entry[i].record = some_record(random, arena, SOME_BARE);
    }
    return (struct gr_key_page){
        entry, count, some_context(random, arena), gr_random_below(random, GR_CURSOR_END + 1)};
}

// The messages that have a list of partitions, or ask for one.
static inline void add_lists(struct gr_random *random, struct gr_arena *arena, struct gr_message *m)
{
    struct lists all = some_lists(random, arena, (uint32_t)gr_random_below(random, 50));
    struct gr_pruning pruning = some_pruning(random);
    bool flag = some_flag(random);
    if (m->type == GR_MSG_PROBE)
        m->probe = (struct gr_msg_probe){gr_random_next(random), pruning};
    if (m->type == GR_MSG_PROBED)
        m->probed = (struct gr_msg_probed){all.partition, all.hash, all.count, pruning};
    if (m->type == GR_MSG_COVER)
        m->cover = (struct gr_msg_cover){all.partition, all.clock, all.count, pruning, flag};
    if (m->type == GR_MSG_COVERED)
        m->covered = (struct gr_msg_covered){all.partition, all.count};
    if (m->type == GR_MSG_COUNT)
        m->count = (struct gr_msg_count){all.partition, all.count};
    if (m->type == GR_MSG_BOOKS)
        m->books.of_hints = flag;
    if (m->type == GR_MSG_BOOKED)
        m->booked = (struct gr_msg_booked){flag, all.partition, all.clock, all.count};
    if (m->type == GR_MSG_POLL)
        m->poll = (struct gr_msg_poll){gr_random_next(random), gr_random_next(random)};
    if (m->type == GR_MSG_POLLED)
        m->polled =
            (struct gr_msg_polled){flag, all.partition, all.clock, all.hash, flag ? 0 : all.count};
}

static inline void add_exchange(
    struct gr_random *random, struct gr_arena *arena, struct gr_message *m)
{
    uint32_t partition = (uint32_t)gr_random_below(random, GR_PARTITIONS_MAX);
    struct gr_partition_history history = {some_flag(random), some_flag(random), some_flag(random)};
    const struct gr_clock *clock = some_lists(random, arena, 2).clock;
    if (m->type == GR_MSG_BEGIN)
        m->begin = (struct gr_msg_begin){partition, history, some_pruning(random)};
    if (m->type == GR_MSG_BEGUN) {
        m->begun = (struct gr_msg_begun){.history = history,
            .pruning = some_pruning(random),
            .clock = some_flag(random) ? clock : NULL};
        m->begun.sum_list = some_sums(random, arena, &m->begun.sum_count);
    }
    if (m->type == GR_MSG_BRANCH)
        m->branch.branches = (uint32_t)gr_random_below(random, 1 << GR_MERKLE_BRANCHES);
    if (m->type == GR_MSG_LEAVES)
        m->leaves.sum_list = some_sums(random, arena, &m->leaves.sum_count);
    if (m->type == GR_MSG_RANGE)
        m->range = (struct gr_msg_range){gr_random_below(random, GR_CURSOR_END + 1),
            gr_random_below(random, GR_CURSOR_END + 1), (uint32_t)some_u64(random),
            some_flag(random)};
    if (m->type == GR_MSG_JOIN)
        m->join = (struct gr_msg_join){partition, clock};
    if (m->type == GR_MSG_SEEN)
        m->seen = (struct gr_msg_seen){partition, clock, clock + 1};
}

static inline void add_offer(struct gr_random *random, struct gr_arena *arena, struct gr_message *m)
{
    if (gr_message_offer(m) == NULL)
        return;
    struct gr_offer offer = {
        some_record(random, arena, m->type == GR_MSG_OFFERED ? SOME_ANY : SOME_ALL),
        (uint32_t)some_u64(random), some_flag(random)};
    uint16_t part =
        (uint16_t)(some_flag(random) ? GR_PART_TABLE : gr_random_below(random, GR_PART_WHOLE + 1));
    if (m->type == GR_MSG_OFFER)
        m->offer = offer;
    if (m->type == GR_MSG_OFFERED)
        m->offered.offer = offer;
    if (m->type == GR_MSG_PART)
        m->part = (struct gr_msg_part){offer, part};
    if (m->type != GR_MSG_PARTED)
        return;
    m->status = some_flag(random) ? GR_OK : GR_ERR_BUSY;
    bool has_table = m->status == GR_OK && part == GR_PART_TABLE;
    m->parted = (struct gr_msg_parted){offer, part, has_table ? some_digests(random, arena) : NULL};
}

// It is owed to a member, or was passed on, or is to be passed on.
static inline struct gr_msg_delta some_delta(struct gr_random *random, struct gr_arena *arena)
{
    uint64_t kind = gr_random_below(random, 3),
             member = gr_random_below(random, GR_MEMBER_ID_MAX + 1);
    uint64_t *list = gr_arena_array(arena, uint64_t, GR_REPLICAS_MAX);
    for (uint32_t i = 0; i < GR_REPLICAS_MAX; i++)
        list[i] = 1 + gr_random_below(random, GR_MEMBER_ID_MAX);
    struct gr_msg_delta delta = {.record = some_record(random, arena, SOME_ALL),
        .dot = some_dot(random),
        .owed_to = kind == 0 ? member : 0,
        .asked_by = kind == 1 ? member : 0,
        .relay_list = list,
        .relay_count = kind == 2 ? (uint32_t)gr_random_below(random, GR_REPLICAS_MAX) : 0,
        .must_sync = some_flag(random),
        .doubtful = some_flag(random),
        .degraded = some_flag(random),
        .stamp = some_flag(random) ? gr_random_next(random) : 0};
    delta.without_values = delta.owed_to == 0 && delta.record.folder == NULL && some_flag(random);
    if (delta.without_values)
        delta.record = gr_record_copy(arena, &delta.record, true);
    return delta;
}

static inline struct gr_msg_state some_key_state(struct gr_random *random, struct gr_arena *arena)
{
    struct gr_msg_state state = {.record = some_record(random, arena, SOME_ANY),
        .has_recency = some_flag(random),
        .unverified = some_flag(random),
        .marked = some_flag(random),
        .has_stamp = some_flag(random),
        .is_ordered = some_flag(random)};
    state.age_us = state.is_ordered ? (uint32_t)some_u64(random) : 0;
    if (gr_random_chance(random, 200))
        state.agreed = some_lists(random, arena, 1).clock;
    if (state.has_recency) {
        state.recency.ring = gr_random_next(random);
        state.recency.known = some_flag(random);
        state.recency.lag.ns = state.recency.known ? (int64_t)(some_u64(random) >> 2) : 0;
    }
    if (gr_random_chance(random, 300))
        state.clock = some_lists(random, arena, 1).clock;
    else if (gr_random_chance(random, 100))
        state.page_digests = some_digests(random, arena);
    return state;
}

static inline void add_request(
    struct gr_random *random, struct gr_arena *arena, struct gr_message *m)
{
    uint64_t member = gr_random_below(random, GR_MEMBER_ID_MAX + 1);
    if (m->type == GR_MSG_DELTA)
        m->delta = some_delta(random, arena);
    if (m->type == GR_MSG_ACK) {
        static const uint64_t further[] = {UINT64_MAX, 1, 77};
        m->ack = (struct gr_msg_ack){.durable = some_flag(random),
            .further_list = further,
            .further_count = (uint32_t)(member % (GR_COUNT(further) + 1)),
            .has_other_stamp = member % 3 == 0};
    }
    if (m->type == GR_MSG_READ)
        m->read = (struct gr_msg_read){.scope = some_scope(random, arena),
            .owed_to = member,
            .without_values = some_flag(random),
            .bounded = some_flag(random),
            .stamp = some_flag(random) ? gr_random_next(random) : 0,
            .wants_agreed = some_flag(random),
            .is_ordered = some_flag(random)};
    if (m->type == GR_MSG_STATE)
        m->state = some_key_state(random, arena);
    if (m->type == GR_MSG_REPAIR)
        m->repair.record = some_record(random, arena, SOME_ALL);
    if (m->type == GR_MSG_VERIFY)
        m->verify.member = member;
    if (m->type == GR_MSG_COUNTED)
        m->counted = (struct gr_msg_counted){
            (int64_t)gr_random_below(random, ((uint64_t)1 << 54) + 1) - ((int64_t)1 << 53),
            (uint8_t)some_u64(random)};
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
        m->drawn.dot = some_dot(random);
        m->drawn.doubtful = some_flag(random);
        m->drawn.above = gr_random_next(random);
        m->drawn.context = some_context(random, arena);
        m->drawn.record = some_record(random, arena, SOME_ALL);
        m->drawn.shown = some_bytes(random, arena, 0, GR_NUMBER_TEXT_BYTES);
    }
    if (m->type == GR_MSG_DRAW && m->draw.plain && m->draw.count == NULL)
        m->draw.may_read = gr_random_chance(random, 500);
    if (m->type == GR_MSG_DRAW && m->draw.count == NULL) {
        m->draw.is_ordered = some_flag(random);
        m->draw.is_exclusive = m->draw.is_ordered && some_flag(random);
    }
}

static inline void add_page(struct gr_random *random, struct gr_arena *arena, struct gr_message *m)
{
    uint32_t partition = (uint32_t)gr_random_below(random, GR_PARTITIONS_MAX);
    gr_cursor cursor = gr_random_below(random, GR_CURSOR_END + 1);
    if (m->type == GR_MSG_SCAN) {
        struct gr_key key = some_key(random, arena);
        m->scan = (struct gr_msg_scan){partition, cursor, (uint32_t)some_u64(random),
            {key.bucket, key.key, some_flag(random)}, .has_sum = cursor % 2 == 0};
        m->scan.sum = m->scan.has_sum ? (struct gr_sum){~cursor, cursor} : (struct gr_sum){};
    }
    if (m->type == GR_MSG_DUMP)
        m->dump = (struct gr_msg_dump){partition, cursor};
    if (m->type == GR_MSG_DUMPED)
        m->dumped = some_page(random, arena);
    if (m->type != GR_MSG_PAGE)
        return;
    m->page = (struct gr_msg_page){.keys = some_page(random, arena),
        .has_skipped = some_flag(random),
        .unverified = some_flag(random)};
    m->page.is_same = m->page.has_skipped && cursor % 4 == 0;
    if (m->page.has_skipped && !m->page.is_same) {
        m->page.skipped.keys = (uint32_t)gr_random_below(random, 80000);
        m->page.skipped.unmatched = (uint32_t)gr_random_below(random, m->page.skipped.keys + 1);
    }
}

// The fields that are not sent are zero, as a decoder leaves them.
static inline struct gr_message some_message(
    struct gr_random *random, struct gr_arena *arena, enum gr_message_type type)
{
    enum { NONE, STATUS, KEY, STATUS_KEY };
#define PREFIX(symbol, number, name, fields, prefix, ...) [number] = (prefix),
    static const int prefixes[] = {GR_MESSAGE_TABLE(PREFIX)};
#undef PREFIX
    struct gr_message m = {
        .type = type,
        .id = some_u64(random),
        .run = gr_random_next(random),
        .to = gr_random_next(random),
        .sequence = some_u64(random),
        .hybrid = gr_random_next(random),
        .deadline_ms = (uint32_t)some_u64(random),
    };
    if ((prefixes[type] & KEY) || type == GR_MSG_COMMAND)
        m.key = some_key(random, arena);
    if (prefixes[type] & STATUS)
        m.status = (enum gr_err)gr_random_below(random, GR_ERR_COUNT);
    add_command(random, arena, &m);
    add_request(random, arena, &m);
    add_draw(random, arena, &m);
    add_page(random, arena, &m);
    add_lists(random, arena, &m);
    add_exchange(random, arena, &m);
    add_offer(random, arena, &m);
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
           a->plain == b->plain && a->may_read == b->may_read && a->is_ordered == b->is_ordered &&
           a->is_exclusive == b->is_exclusive && a->remove == b->remove && a->bytes == b->bytes &&
           gr_context_equal(&a->seen, &b->seen);
}

// These compare a field of `a` and `b`. SAME_ITEMS is for a list whose items have no padding.
#define SAME(field)              (a->field == b->field)
#define SAME_BY(same, field)     same(&a->field, &b->field)
#define SAME_ITEMS(list, count)  same_items(a->list, b->list, (count) * sizeof *a->list)
#define SAME_LIST(list, count)   (SAME(count) && SAME_ITEMS(list, a->count))
#define SAME_PARTITIONS(name)    SAME_LIST(name.partition_list, name.partition_count)
#define SAME_CLOCKS(list, count) same_clocks(a->list, b->list, (count))
#define SAME_PRUNING(name)       (SAME(name.pruning.view) && SAME(name.pruning.done))
#define SAME_HISTORY(name)                                                                         \
    (SAME(name.history.doubtful) && SAME(name.history.lacking) && SAME(name.history.passed))

static inline bool same_items(const void *a, const void *b, size_t bytes)
{
    return bytes == 0 || (a == NULL || b == NULL ? a == b : memcmp(a, b, bytes) == 0);
}

static inline bool same_clocks(const struct gr_clock *a, const struct gr_clock *b, uint32_t count)
{
    if (count > 0 && (a == NULL || b == NULL))
        return a == b;
    for (uint32_t i = 0; i < count; i++)
        if (!gr_clock_equal(&a[i], &b[i]))
            return false;
    return true;
}

static inline bool same_page(const struct gr_key_page *a, const struct gr_key_page *b)
{
    bool same = SAME(entry_count) && SAME(end) && SAME_BY(gr_context_equal, fill);
    for (uint32_t i = 0; same && i < a->entry_count; i++)
        same = SAME_BY(same_key, entry[i].key) && SAME_BY(same_record, entry[i].record);
    return same;
}

static inline bool same_offer(const struct gr_offer *a, const struct gr_offer *b)
{
    return SAME_BY(same_record, record) && SAME(index) && SAME(verified);
}

static inline bool same_delta(const struct gr_msg_delta *a, const struct gr_msg_delta *b)
{
    return SAME_BY(same_record, record) && SAME_BY(gr_dot_equal, dot) && SAME(owed_to) &&
           SAME_LIST(relay_list, relay_count) && SAME(asked_by) && SAME(must_sync) &&
           SAME(doubtful) && SAME(degraded) && SAME(without_values) && SAME(stamp);
}

static inline bool same_drawn(const struct gr_msg_drawn *a, const struct gr_msg_drawn *b)
{
    return SAME_BY(gr_dot_equal, dot) && SAME_BY(gr_context_equal, context) && SAME(above) &&
           SAME_BY(same_record, record) && gr_bytes_equal(a->shown, b->shown) && SAME(doubtful);
}

static inline bool same_key_state(const struct gr_msg_state *a, const struct gr_msg_state *b)
{
    return SAME_BY(same_record, record) && SAME_CLOCKS(clock, 1) &&
           SAME_ITEMS(page_digests, GR_PAGES) && SAME(has_recency) && SAME(recency.ring) &&
           SAME(recency.known) && SAME(recency.lag.ns) && SAME(unverified) && SAME(marked) &&
           SAME(is_ordered) && SAME(age_us) && SAME(has_stamp) && SAME_CLOCKS(agreed, 1);
}

static inline bool same_match(const struct gr_msg_match *a, const struct gr_msg_match *b)
{
    bool same = SAME_LIST(fingerprint_list, key_count) && SAME(is_for_expiry) && SAME(ordered);
    for (uint32_t i = 0; same && i < a->key_count; i++)
        same = SAME_BY(same_key, key_list[i]);
    return same;
}

static inline bool same_scan(const struct gr_msg_scan *a, const struct gr_msg_scan *b)
{
    return SAME(partition) && SAME(cursor) && SAME(limit) && SAME(listing.summarizes) &&
           SAME(has_sum) && gr_sum_equal(a->sum, b->sum) &&
           gr_bytes_equal(a->listing.bucket, b->listing.bucket) &&
           gr_bytes_equal(a->listing.pattern, b->listing.pattern);
}

// Each of the next three functions compares some types, and passes the others on.
static inline bool same_repair_fields(const struct gr_message *a, const struct gr_message *b)
{
    switch (a->type) {
    case GR_MSG_PROBE:
        return SAME(probe.hash) && SAME_PRUNING(probe);
    case GR_MSG_PROBED:
        return SAME_PARTITIONS(probed) && SAME_LIST(probed.hash_list, probed.partition_count) &&
               SAME_PRUNING(probed);
    case GR_MSG_COVER:
        return SAME_PARTITIONS(cover) && SAME_CLOCKS(cover.clock_list, a->cover.partition_count) &&
               SAME_PRUNING(cover) && SAME(cover.must_hold);
    case GR_MSG_COVERED:
        return SAME_PARTITIONS(covered);
    case GR_MSG_POLL:
        return SAME(poll.ring) && SAME(poll.hash);
    case GR_MSG_POLLED:
        return SAME(polled.is_equal) && SAME_PARTITIONS(polled) &&
               SAME_CLOCKS(polled.clock_list, a->polled.partition_count) &&
               SAME_LIST(polled.floor_hash_list, polled.partition_count);
    case GR_MSG_BEGIN:
        return SAME(begin.partition) && SAME_HISTORY(begin) && SAME_PRUNING(begin);
    case GR_MSG_BEGUN:
        return SAME_HISTORY(begun) && SAME_PRUNING(begun) && SAME_CLOCKS(begun.clock, 1) &&
               SAME_LIST(begun.sum_list, begun.sum_count);
    case GR_MSG_BRANCH:
        return SAME(branch.branches);
    case GR_MSG_LEAVES:
        return SAME_LIST(leaves.sum_list, leaves.sum_count);
    case GR_MSG_RANGE:
        return SAME(range.cursor) && SAME(range.end) && SAME(range.limit) &&
               SAME(range.with_values);
    case GR_MSG_OFFER:
        return SAME_BY(same_offer, offer);
    case GR_MSG_OFFERED:
        return SAME_BY(same_offer, offered.offer);
    case GR_MSG_PART:
        return SAME_BY(same_offer, part.offer) && SAME(part.number);
    case GR_MSG_PARTED:
        return SAME_BY(same_offer, parted.offer) && SAME(parted.number) &&
               SAME_ITEMS(parted.page_digests, GR_PAGES);
    case GR_MSG_JOIN:
        return SAME(join.partition) && SAME_CLOCKS(join.clock, 1);
    case GR_MSG_SEEN:
        return SAME(seen.partition) && SAME_CLOCKS(seen.snapshot, 1) &&
               SAME_CLOCKS(seen.present, 1);
    default: // A type with fields needs a case.
        return a->type == GR_MSG_JOINED || a->type == GR_MSG_END || a->type == GR_MSG_TRIM ||
               a->type == GR_MSG_FLOOR || a->type == GR_MSG_SURVEYED || a->type == GR_MSG_UNLOCK;
    }
}

static inline bool same_command_fields(const struct gr_message *a, const struct gr_message *b)
{
    switch (a->type) {
    case GR_MSG_COMMAND:
        return same_command(a->command, b->command);
    case GR_MSG_RESULT:
        return same_result(a->result, b->result);
    case GR_MSG_ACKED:
        return SAME(acked.ticket) && SAME(acked.acks) && SAME(acked.durable_acks);
    case GR_MSG_CLAIM:
        return SAME(claim.ticket);
    case GR_MSG_BID:
        return SAME(bid.ticket) && SAME_LIST(bid.avoided_list, bid.avoided_count);
    case GR_MSG_CLAIMED:
        return SAME(claimed.is_idle) && SAME(claimed.idle_ms);
    case GR_MSG_BALLOT:
        return SAME(ballot.partition) && same_ballot(a->ballot.request, b->ballot.request);
    case GR_MSG_VOTE:
        return SAME(vote.partition) && same_vote(a->vote.reply, b->vote.reply);
    case GR_MSG_PING:
        return SAME(ping.draining);
    case GR_MSG_PONG:
        return SAME(pong.confirms_draining);
    case GR_MSG_CHECK:
        return SAME(check.is_demoted) && SAME(check.is_overdue) &&
               SAME_LIST(check.late_list, check.late_count);
    case GR_MSG_CHECKED:
        return SAME(checked.store_us);
    default:
        return same_repair_fields(a, b);
    }
}

static inline bool same_fields(const struct gr_message *a, const struct gr_message *b)
{
    switch (a->type) {
    case GR_MSG_DELTA:
        return SAME_BY(same_delta, delta);
    case GR_MSG_ACK:
        return SAME(ack.durable) && SAME(ack.has_other_stamp) && SAME(ack.further_count) &&
               (a->ack.further_count == 0 || memcmp(a->ack.further_list, b->ack.further_list,
                                                 a->ack.further_count * sizeof(uint64_t)) == 0);
    case GR_MSG_DRAW:
        return SAME_BY(same_draw, draw);
    case GR_MSG_DRAWN:
        return SAME_BY(same_drawn, drawn);
    case GR_MSG_READ:
        return SAME_BY(same_scope, read.scope) && SAME(read.owed_to) && SAME(read.without_values) &&
               SAME(read.bounded) && SAME(read.stamp) && SAME(read.wants_agreed) &&
               SAME(read.is_ordered);
    case GR_MSG_STATE:
        return SAME_BY(same_key_state, state);
    case GR_MSG_REPAIR:
        return SAME_BY(same_record, repair.record);
    case GR_MSG_VERIFY:
        return SAME(verify.member);
    case GR_MSG_MATCH:
        return SAME_BY(same_match, match);
    case GR_MSG_MATCHED:
        return SAME(matched.bits) && SAME_LIST(matched.age_list, matched.age_count);
    case GR_MSG_SCAN:
        return SAME_BY(same_scan, scan);
    case GR_MSG_PAGE:
        return SAME_BY(same_page, page.keys) && SAME(page.has_skipped) && SAME(page.skipped.keys) &&
               SAME(page.skipped.unmatched) && SAME(page.unverified) && SAME(page.is_same);
    case GR_MSG_DUMP:
        return SAME(dump.partition) && SAME(dump.cursor);
    case GR_MSG_DUMPED:
        return SAME_BY(same_page, dumped);
    case GR_MSG_COUNT:
        return SAME_PARTITIONS(count);
    case GR_MSG_COUNTED:
        return SAME(counted.keys) && SAME(counted.mixture);
    case GR_MSG_BOOKS:
        return SAME(books.of_hints);
    case GR_MSG_BOOKED:
        return SAME(booked.of_hints) && SAME_PARTITIONS(booked) &&
               SAME_CLOCKS(booked.clock_list, a->booked.partition_count);
    case GR_MSG_SURVEY:
        return SAME(survey.round);
    case GR_MSG_COLLECT:
        return SAME(collect.round);
    case GR_MSG_FLOOR_IF:
        return SAME(floor_if.patterns);
    case GR_MSG_FORGET:
        return SAME(forget.partition) && SAME(forget.id.run) && SAME(forget.id.time) &&
               SAME(forget.is_known);
    case GR_MSG_WAKE:
        return SAME(wake.key_hash) && SAME(wake.elements);
    default:
        return same_command_fields(a, b);
    }
}

static inline bool same_message(const struct gr_message *a, const struct gr_message *b)
{
    bool same = SAME(type) && SAME(id) && SAME(run) && SAME(to) && SAME(sequence) && SAME(hybrid) &&
                SAME(deadline_ms) && SAME(status) && SAME_BY(same_key, key) && SAME(floors.count);
    for (uint32_t i = 0; same && i < a->floors.count; i++) {
        const struct gr_floor *x = &a->floors.floor[i], *y = &b->floors.floor[i];
        same = x->partition == y->partition && gr_bytes_equal(x->bucket, y->bucket) &&
               gr_clock_equal(&x->below, &y->below);
    }
    return same && same_fields(a, b);
}

#endif
