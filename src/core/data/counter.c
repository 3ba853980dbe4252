// The counter CRDT: concurrent increments on different replicas add up (§4.4).
//
// The value of a counter is the number that was SET, or 0, plus the value of all its shares. A
// share is one actor's part of the counter. Each incarnation (`run`) of an owner has its own actor
// (struct gr_pen), and no other actor adds to its share. Of two states of one share, the later
// therefore includes the earlier, and different shares merge by union.
//
// A write that replaces a counter must not remove its shares, because an increment may be
// concurrent with that write. Instead it puts a reset mark (`seen`, `seen_at`) on each share: the
// sum that it saw there. From then on the share contributes only the increments after the mark.
//
//   counter-1  A share is a sibling that keeps its dot for its whole lifetime. Only the actor that
//       holds the share adds to it. When two states of a share merge, the later sum wins.
//   counter-2  A write that replaces a counter (SET, DEL or expiry) marks each share with the sum
//       that it saw. The value of a share is its sum minus the latest marked sum, regardless of
//       which write set that mark.
//   counter-3  A share is fully reset when its mark includes all its increments. Such a share is
//       invisible to clients. Its holder removes it once the reset is on the holder's disk
//       (replica/spent.c).
//   counter-4  A context that covers a share is always sent together with that share. On its own,
//       the context would mean that the share has been removed.
//   counter-5  The expiry time of a counter is that of its SET value or that of one of its shares,
//       whichever was set last.
//   counter-6  An incarnation holds the share that it created. Once the pruning horizon
//       (replica/horizon.c) covers all earlier incarnations of the same member, no replica can have
//       a later sum for their shares, and the current incarnation holds those too. Its next
//       increment moves their value into its own share. From then on the emptied shares are sent
//       together with its own.
//   counter-7  A share that was emptied under counter-6 is kept until the horizon covers the actor
//       that emptied it. Until then a reset mark can still arrive that cancels the amount moved.
//       That debt moves on only together with the amount, so a flush cannot keep the debt alone.
//   counter-8  An increment copies the counter's expiry time to its share, and DEL leaves that time
//       on the shares that it resets. An increment that survives a concurrent DEL therefore still
//       expires. An increment that has seen the DEL clears the time (change-2). The marker of a DEL
//       (degraded-2) hides a counter only until a later increment. It then stands for the number 0.
//
// Owns: nothing. Results live in the caller's arena.
#include "core/data/counter.h"

#include <endian.h>
#include <string.h>

enum { WORDS = GR_SHARE_BYTES / 8 };

static gr_number number_of(uint64_t low, uint64_t high)
{
    return (gr_number)((unsigned __int128)high << 64 | low);
}

// The sum of a share is never set back, so it may go round; what it is worth is right all the same.
static gr_number plus(gr_number a, gr_number b)
{
    return (gr_number)((unsigned __int128)a + (unsigned __int128)b);
}

gr_number gr_share_worth(const struct gr_share *share)
{
    return (gr_number)((unsigned __int128)share->sum - (unsigned __int128)share->seen);
}

struct gr_share gr_share_read(const struct gr_sibling *sibling)
{
    uint64_t word[WORDS];
    gr_assert(sibling->share && sibling->value.size == sizeof word);
    memcpy(word, sibling->value.data, sizeof word);
    for (int i = 0; i < WORDS; i++)
        word[i] = le64toh(word[i]);
    return (struct gr_share){.sum = number_of(word[0], word[1]),
        .seen_at = word[2],
        .seen = number_of(word[3], word[4])};
}

struct gr_bytes gr_share_write(struct gr_arena *arena, const struct gr_share *share)
{
    unsigned __int128 sum = (unsigned __int128)share->sum, seen = (unsigned __int128)share->seen;
    uint64_t word[WORDS] = {(uint64_t)sum, (uint64_t)(sum >> 64), share->seen_at, (uint64_t)seen,
        (uint64_t)(seen >> 64)};
    for (int i = 0; i < WORDS; i++)
        word[i] = htole64(word[i]);
    return gr_arena_copy(arena, gr_bytes(word, sizeof word));
}

void gr_share_join(struct gr_arena *arena, const struct gr_sibling *a, const struct gr_sibling *b,
    struct gr_sibling *ret)
{
    gr_assert(a->share && b->share);
    bool later = b->origin.time > a->origin.time; // counter-1
    struct gr_share sum = gr_share_read(later ? b : a), other = gr_share_read(later ? a : b);
    ret->origin = later ? b->origin : a->origin;
    ret->value = later ? b->value : a->value;
    if (other.seen_at <= sum.seen_at) // counter-2
        return;
    sum.seen_at = other.seen_at;
    sum.seen = other.seen;
    ret->value = gr_share_write(arena, &sum);
}

bool gr_share_lacks(const struct gr_sibling *share, const struct gr_sibling *other)
{
    struct gr_share here = gr_share_read(share), there = gr_share_read(other);
    return other->origin.time > share->origin.time || there.seen_at > here.seen_at;
}

bool gr_share_counts(const struct gr_sibling *share)
{
    uint64_t seen_at;
    gr_assert(share->share && share->value.size == GR_SHARE_BYTES);
    memcpy(&seen_at, share->value.data + 2 * sizeof seen_at, sizeof seen_at);
    return le64toh(seen_at) < share->origin.time;
}

// ---- what is shown ---------------------------------------------------------------------------

static bool has_shares(const struct gr_record *record)
{
    for (uint32_t i = 0; i < record->count; i++)
        if (record->sibling[i].share)
            return true;
    return false;
}

static bool is_shown_as_stored(const struct gr_record *record)
{
    for (uint32_t i = 0; i < record->count; i++)
        if (record->sibling[i].share || record->sibling[i].has_metadata)
            return false;
    return true;
}

static struct gr_sibling without_metadata(const struct gr_sibling *stored)
{
    struct gr_sibling shown = *stored;
    shown.value.size = gr_value_size(stored->value, stored->has_metadata && !stored->bare);
    shown.has_metadata = false;
    return shown;
}

bool gr_counter_outlives(const struct gr_record *record, const struct gr_sibling *marker)
{
    for (uint32_t i = 0; i < record->count; i++) {
        const struct gr_sibling *at = &record->sibling[i];
        if (at->share && at->origin.time > marker->origin.time && gr_share_counts(at))
            return true;
    }
    return false;
}

gr_hybrid gr_counter_written(const struct gr_record *record)
{
    gr_hybrid last = 0;
    for (uint32_t i = 0; i < record->count; i++)
        if (!record->sibling[i].share || gr_share_counts(&record->sibling[i]))
            last = GR_MAX(last, GR_MAX(record->sibling[i].origin.time, 1));
    return last;
}

struct gr_record gr_counter_view(
    struct gr_arena *arena, const struct gr_record *record, bool *ret_counts)
{
    *ret_counts = false;
    if (is_shown_as_stored(record))
        return (struct gr_record){record->sibling, record->count, record->context, NULL};
    struct gr_sibling *text = gr_arena_array(arena, struct gr_sibling, record->count);
    struct gr_sibling shown = {0};
    gr_number number = 0;
    uint32_t texts = 0;
    for (uint32_t i = 0; i < record->count; i++) {
        const struct gr_sibling *sibling = &record->sibling[i];
        if (!sibling->share) {
            text[texts++] = without_metadata(sibling);
            continue;
        }
        struct gr_share share = gr_share_read(sibling);
        *ret_counts |= gr_share_counts(sibling);
        number = plus(number, gr_share_worth(&share));
        shown.origin.time = GR_MAX(shown.origin.time, sibling->origin.time);
    }
    struct gr_record view = {
        .sibling = texts > 0 ? text : NULL, .count = texts, .context = record->context};
    const struct gr_sibling *set = gr_record_winner(&view);
    if (set != NULL && gr_sibling_is_marker(set) && gr_counter_outlives(record, set))
        set = NULL;
    gr_number base = 0;
    if (set != NULL && (set->bare || !gr_number_read(set->value, &base)))
        *ret_counts = false; // a later word, or the number is not asked for
    if (!*ret_counts)
        return view;
    if (set != NULL) {
        gr_hybrid time = GR_MAX(shown.origin.time, set->origin.time);
        shown.dot = set->dot;
        shown.origin = set->origin;
        shown.origin.time = time;
    }
    const struct gr_sibling *end = gr_record_end(record);
    if (end != NULL) {
        shown.touch = end->touch;
        shown.expires = end->expires;
        shown.is_default_ttl = end->is_default_ttl;
    }
    char digits[GR_NUMBER_TEXT_BYTES];
    shown.value =
        gr_arena_copy(arena, gr_bytes(digits, gr_number_print(plus(base, number), digits)));
    struct gr_sibling *one = gr_arena_array(arena, struct gr_sibling, 1);
    *one = shown;
    return (struct gr_record){.sibling = one, .count = 1, .context = record->context};
}

// ---- what writes say of them -----------------------------------------------------------------

struct gr_record gr_counter_shares(struct gr_arena *arena, const struct gr_record *record)
{
    if (!has_shares(record))
        return GR_RECORD_NOTHING;
    struct gr_sibling *share = gr_arena_array(arena, struct gr_sibling, record->count);
    uint32_t count = 0;
    for (uint32_t i = 0; i < record->count; i++)
        if (record->sibling[i].share)
            share[count++] = record->sibling[i];
    return (struct gr_record){.sibling = share, .count = count};
}

struct gr_record gr_counter_reset(
    struct gr_arena *arena, const struct gr_record *shares, gr_hybrid time)
{
    struct gr_record reset = gr_counter_touch(arena, shares, time, (struct gr_wall){0});
    struct gr_sibling *sibling = (struct gr_sibling *)reset.sibling;
    for (uint32_t i = 0; i < reset.count; i++) {
        gr_assert(time == 0 || time >= sibling[i].origin.time); // counter-2
        struct gr_share share = gr_share_read(&sibling[i]);
        share.seen_at = sibling[i].origin.time;
        share.seen = share.sum;
        sibling[i].value = gr_share_write(arena, &share);
    }
    return reset;
}

struct gr_record gr_counter_touch(
    struct gr_arena *arena, const struct gr_record *shares, gr_hybrid time, struct gr_wall expires)
{
    struct gr_record touched = gr_record_borrow(arena, shares);
    struct gr_sibling *sibling = (struct gr_sibling *)touched.sibling;
    for (uint32_t i = 0; i < touched.count; i++) {
        gr_assert(sibling[i].share);
        sibling[i].touch = time;
        sibling[i].expires = expires;
        sibling[i].is_default_ttl = false;
    }
    return touched;
}

struct gr_record gr_counter_with(
    struct gr_arena *arena, const struct gr_record *record, const struct gr_record *shares)
{
    gr_assert(record->folder == NULL);
    struct gr_record both = *record;
    both.folder = shares->folder;
    if (shares->count == 0)
        return both;
    struct gr_sibling *sibling =
        gr_arena_array(arena, struct gr_sibling, record->count + shares->count);
    uint32_t i = 0, k = 0;
    while (i + k < record->count + shares->count) {
        bool first = k == shares->count ||
                     (i < record->count &&
                         gr_dot_compare(&record->sibling[i].dot, &shares->sibling[k].dot) < 0);
        sibling[i + k] = first ? record->sibling[i] : shares->sibling[k];
        i += first;
        k += !first;
    }
    both.sibling = sibling;
    both.count = i + k;
    return both;
}

// ---- counting --------------------------------------------------------------------------------

static bool is_own(const struct gr_pen *pen, const struct gr_sibling *share)
{
    return gr_actor_compare(share->dot.actor, pen->actor) == 0 &&
           share->origin.id.run == pen->member && share->dot.counter > pen->after;
}

const struct gr_sibling *gr_counter_own(const struct gr_record *record, const struct gr_pen *pen)
{
    for (uint32_t i = record->count; i-- > 0;)
        if (record->sibling[i].share && is_own(pen, &record->sibling[i]))
            return &record->sibling[i];
    return NULL;
}

bool gr_pen_holds(const struct gr_pen *pen, const struct gr_sibling *share)
{
    gr_assert(share->share);
    bool over = pen->over > 0 && gr_actor_number(share->dot.actor) <= pen->over;
    return is_own(pen, share) || (share->origin.id.run == pen->member &&
                                     (over || !GR_RULE_OF(pen->canary, FOLD_AT_ONCE)));
}

// It travels without its note: that is part of another write, which takes effect whole or not at all.
static void write_sum(struct gr_arena *arena, struct gr_sibling *sibling, gr_number sum)
{
    sibling->value = gr_share_write(arena, &(struct gr_share){.sum = sum});
}

struct gr_record gr_counter_add(struct gr_arena *arena, const struct gr_record *record,
    const struct gr_pen *pen, const struct gr_dot *dot, gr_hybrid time, gr_number amount,
    bool *ret_takes)
{
    const struct gr_sibling *had = gr_counter_own(record, pen), *end = gr_record_end(record);
    struct gr_sibling own = had != NULL ? *had : (struct gr_sibling){.dot = *dot, .share = true};
    struct gr_share sum = had != NULL ? gr_share_read(had) : (struct gr_share){0};
    struct gr_sibling *held = gr_arena_array(arena, struct gr_sibling, record->count + 1);
    struct gr_dot *named = gr_arena_array(arena, struct gr_dot, record->count + 1);
    uint32_t count = 0, names = 0;
    struct gr_origin now = {time, {pen->member, gr_actor_number(pen->actor)}};
    gr_assert(time >= own.origin.time); // counter-1
    for (uint32_t i = 0; i < record->count && GR_RULE_OF(pen->canary, NEVER_FOLDED); i++) {
        const struct gr_sibling *old = &record->sibling[i];
        if (!old->share || old == had || !gr_pen_holds(pen, old) || !gr_share_counts(old))
            continue;
        struct gr_share share = gr_share_read(old);
        gr_number moved = gr_share_worth(&share); // counter-6
        bool settled = old->origin.id.number <= pen->over || !GR_RULE_OF(pen->canary, FOLD_UNMET);
        if (moved != 0 && !settled && old->origin.id.number != now.id.number)
            continue; // counter-7
        named[names++] = old->dot;
        amount = plus(amount, moved);
        if ((moved == 0 && settled) || !GR_RULE_OF(pen->canary, FOLD_KILLS)) // counter-7
            continue;
        held[count] = *old;
        held[count].origin = moved != 0 ? now : old->origin;
        write_sum(arena, &held[count++], share.seen);
    }
    *ret_takes = names > count;
    if (end != NULL &&
        (end->share || (end->expires.ms != 0 && GR_RULE_OF(pen->canary, TTL_DELETED)))) {
        own.touch = GR_MAX(end->touch, end->share ? 0 : end->origin.time); // counter-8
        own.expires = end->expires;
        own.is_default_ttl = end->is_default_ttl;
    }
    own.origin = now;
    write_sum(arena, &own, plus(sum.sum, amount));
    uint32_t at = count++;
    for (; at > 0 && gr_dot_compare(&own.dot, &held[at - 1].dot) < 0; at--)
        held[at] = held[at - 1];
    held[at] = own;
    named[names++] = own.dot;
    return (struct gr_record){held, count, gr_context_make(arena, NULL, 0, named, names), NULL};
}

// ---- the score of a member (score-2) ---------------------------------------------------------

gr_number gr_score_increments(const struct gr_record *element)
{
    unsigned __int128 sum = 0;
    bool counts = false;
    for (uint32_t i = 0; i < element->count; i++) {
        if (!element->sibling[i].share)
            continue;
        struct gr_share share = gr_share_read(&element->sibling[i]);
        sum += (unsigned __int128)gr_share_worth(&share);
        counts |= gr_share_counts(&element->sibling[i]);
    }
    return counts ? (gr_number)sum : 0;
}

uint64_t gr_score_after(const struct gr_record *element, gr_number amount)
{
    const struct gr_sibling *latest = gr_record_winner(element);
    struct gr_bytes payload;
    uint64_t rank = latest == NULL ? GR_RANK_ZERO : gr_rank_split(latest->value, &payload);
    gr_number sum =
        (gr_number)((unsigned __int128)gr_score_increments(element) + (unsigned __int128)amount);
    return gr_rank_add(rank, sum);
}

bool gr_score_find(const struct gr_record *element, uint64_t *ret_rank)
{
    const struct gr_sibling *latest = gr_record_winner(element);
    if (latest == NULL ? gr_counter_written(element) == 0 : latest->bare)
        return false;
    *ret_rank = gr_score_after(element, 0);
    return true;
}
