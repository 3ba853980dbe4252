// Notes the keys that are written while an anti-entropy exchange runs (§4.7).
//
// The peer joins a snapshot of the partition clock, but compares the records later. It must therefore be offered the
// keys whose writes it would otherwise miss (exchange-1, exchange-6). test/model/transfer.py is the specification.
//
//   watch-1  A note is dropped when its leaf has been compared, or when the peer has seen its write. The notes thus
//       follow the replication lag, and not the write rate.
//   watch-2  A note stays if it is late (exchange-6).
//   watch-3  After this node has joined a third clock, a write may also strip a context that the peer lacks. Its
//       note then stays until its leaf has been compared.
//   watch-4  Once notes have been dropped, every paged key whose head is merged is late (exchange-8).
//   watch-5  Only the write that brings a value notes its dot. Otherwise each write of a key that the exchange has
//       delivered would be late, and steady writes would prevent the join.
//
// Owns: the snapshot and the notes of a watch, until it is closed. Limits: GR_WATCH_BYTES_MAX bytes of notes.
#include <string.h>

#include "core/replica/replica.h"

void gr_watch_open(struct gr_node *node, struct gr_watch *watch, uint32_t partition,
    uint64_t exchange, struct gr_timer *trim_timer)
{
    struct gr_partition *p = &node->partition[partition];
    gr_assert(!watch->link.in && p->leaf != NULL);
    gr_assert(gr_sum_equal(gr_merkle_sum(p->leaf, 0, gr_merkle_leaves(node->ring)), p->sum) ||
              !GR_RULE(node, PASS_SKIPPED));
    size_t bytes = gr_merkle_leaves(node->ring) * sizeof *watch->leaf;
    *watch = (struct gr_watch){
        .exchange = exchange,
        .clock = gr_clock_copy(&p->clock),
        .leaf = gr_hook_memory(NULL, bytes),
        .trim_timer = trim_timer,
    };
    memcpy(watch->leaf, p->leaf, bytes);
    gr_list_append(&p->watches, &watch->link);
}

void gr_watch_close(struct gr_node *node, struct gr_watch *watch, uint32_t partition)
{
    if (!watch->link.in)
        return;
    gr_assert(watch->late <= watch->count);
    gr_list_remove(&node->partition[partition].watches, &watch->link);
    gr_clock_deinit(&watch->clock);
    gr_hook_memory(watch->leaf, 0);
    gr_arena_deinit(&watch->arena);
    watch->leaf = NULL;
    watch->count = watch->capacity = 0;
}

// ---- adding notes ------------------------------------------------------------------------------

static void append(struct gr_watch *watch, const struct gr_watch_note *note)
{
    watch->overflow |= watch->arena.bytes >= GR_WATCH_BYTES_MAX;
    if (watch->overflow)
        return;
    gr_assert(watch->count <= watch->capacity);
    if (watch->count == watch->capacity) {
        watch->capacity = GR_MAX(watch->capacity * 2, 16);
        struct gr_watch_note *more =
            gr_arena_array(&watch->arena, struct gr_watch_note, watch->capacity);
        if (watch->count > 0)
            memcpy(more, watch->note, watch->count * sizeof *more);
        watch->note = more;
    }
    watch->note[watch->count] = *note;
    watch->note[watch->count++].key = gr_key_copy(&watch->arena, &note->key);
    watch->added_bytes += sizeof *note + note->key.bucket.size + note->key.key.size;
}

void gr_watch_note(struct gr_watch *watch, const struct gr_key *key, bool is_late)
{
    append(watch, &(struct gr_watch_note){.key = *key, .is_late = is_late});
}

// The peer has these writes too, and their leaves have been compared already.
static bool is_own(const struct gr_watch *watch, const struct gr_keyop *op)
{
    if (op->kind == GR_KEYOP_OFFER)
        return op->peer_call == watch->exchange;
    return (op->kind == GR_KEYOP_COPY || op->kind == GR_KEYOP_OFFERED || op->is_repair) &&
           op->call == watch->exchange;
}

void gr_watch_on_write(struct gr_node *node, struct gr_watch *watch, const struct gr_keyop *op,
    const struct gr_record *before, const struct gr_record *after)
{
    gr_assert(watch->link.in);
    if (is_own(watch, op))
        return;
    watch->written[op->key.hash / 64 % GR_COUNT(watch->written)] |= UINT64_C(1)
                                                                    << op->key.hash % 64;
    struct gr_watch_note note = {.key = op->key, .is_late = op->replaces_staged};
    if (!watch->has_learned) // watch-3
        note.cause = op->dot;
    for (struct gr_siblings all = {.of = after}; gr_siblings_next(&all);) {
        if (gr_dot_equal(&note.dot, &all.at->dot) || gr_record_has(before, &all) != NULL ||
            gr_clock_has(&watch->clock, &all.at->dot))
            continue;
        note.dot = all.at->dot;
        append(watch, &note);
    }
    if (note.dot.counter == 0)
        append(watch, &note);
    if (watch->added_bytes < node->config.trim_bytes)
        return;
    watch->added_bytes = 0;
    watch->wants_trim = true;
    gr_timer_set(&node->timers, watch->trim_timer, node->now);
}

void gr_watch_on_head(struct gr_node *node, const struct gr_keyop *op)
{
    uint64_t exchange = op->kind == GR_KEYOP_OFFER ? op->peer_call : op->call;
    for (struct gr_list_node *link = node->partition[op->partition].watches.first; link != NULL;
        link = link->after) {
        struct gr_watch *watch = GR_CONTAINER(link, struct gr_watch, link);
        if (watch->exchange != exchange || watch->has_checked)
            continue;
        for (uint32_t i = 0; i < watch->count; i++) {
            struct gr_watch_note *note = &watch->note[i];
            note->is_late |= note->dot.counter != 0 && gr_key_equal(&note->key, &op->key) &&
                             gr_context_covers(&op->incoming.context, &note->dot);
        }
        if (watch->is_trimmed) // watch-4
            gr_watch_note(watch, &op->key, true);
    }
}

void gr_watch_on_learned(struct gr_partition *p)
{
    for (struct gr_list_node *link = p->watches.first; link != NULL; link = link->after)
        GR_CONTAINER(link, struct gr_watch, link)->has_learned = true;
}

// ---- using notes -------------------------------------------------------------------------------

bool gr_watch_may_have(const struct gr_watch *watch, const struct gr_key *key)
{
    return watch->written[key->hash / 64 % GR_COUNT(watch->written)] >> key->hash % 64 & 1;
}

static bool is_late(const struct gr_watch_note *note, const struct gr_clock *theirs)
{
    return note->is_late || (note->dot.counter != 0 && gr_clock_has(theirs, &note->dot));
}

const struct gr_key *gr_watch_late(
    struct gr_node *node, struct gr_watch *watch, const struct gr_clock *theirs)
{
    gr_assert(watch->late <= watch->count);
    while (watch->late < watch->count) {
        const struct gr_watch_note *note = &watch->note[watch->late++];
        watch->has_checked = true;
        if (!is_late(note, theirs))
            continue;
        gr_probe(&node->probes, GR_PROBE_EXCHANGE_LATE);
        return &note->key;
    }
    return NULL;
}

// watch-1.
static bool is_needed(
    const struct gr_watch *watch, const struct gr_watch_note *note, const struct gr_clock *seen)
{
    if (gr_cursor_of(note->key.slot, note->key.hash) < watch->compared)
        return false;
    return note->cause.counter == 0 || !gr_clock_has(seen, &note->cause);
}

uint32_t gr_watch_trim(struct gr_node *node, struct gr_watch *watch, const struct gr_clock *theirs,
    const struct gr_clock *seen, uint32_t count)
{
    gr_assert(watch->link.in && count <= watch->count);
    const struct gr_watch old = *watch;
    uint32_t kept = 0;
    watch->arena = (struct gr_arena){0};
    watch->note = NULL;
    watch->count = watch->capacity = watch->late = 0;
    for (uint32_t i = 0; i < old.count; i++) {
        const struct gr_watch_note *note = &old.note[i];
        bool stays = i >= old.late && is_late(note, theirs); // watch-2
        if (stays || i >= count || is_needed(watch, note, seen))
            append(watch, note);
        kept = i < count ? watch->count : kept;
        watch->late = i < old.late ? watch->count : watch->late;
    }
    if (watch->count < old.count)
        gr_probe(&node->probes, GR_PROBE_WATCH_TRIMMED);
    watch->is_trimmed |= watch->count < old.count;
    watch->added_bytes = old.added_bytes;
    struct gr_arena freed = old.arena;
    gr_arena_deinit(&freed);
    return kept;
}
