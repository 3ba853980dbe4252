// Keeps the prepared writes and the commit records of a term. Both are part of the state that the voters agree on.
//
// command/commit_atomic.c has the steps of a commit.
//
//   commits-1  A record is in the proposal that has the writes of its commit. Prepared writes stay in the state until
//       a proposal has them as writes.
//   commits-2  All requests for a prepared key wait, as for an agreed write (delivery-3). After failover_timeout only
//       those that need a majority still do (execute-12).
//   commits-3  A commit without a record is aborted once its transaction has no locks here, because locks-2 then
//       refuses it. An inquiry by another node therefore never aborts a transaction that is still working.
//   commits-4  If a record is dropped before its receiving node knows the outcome, the state keeps the latest such time.
//       An inquiry about a commit up to that time gets no certain answer.
//
// Owns: term->commits. Limits: RECORDS_MAX, and GR_STRICT_PENDING_BYTES_MAX together with the pending writes.
#include "core/strict/term.h"

enum { RECORDS_MAX = 1024, PARTITIONS_PER_RECORD = 64 };

struct kept {
    struct gr_list_node link;
    struct gr_arena arena;
    struct gr_commit commit;
    uint64_t last;       // the number of its last write; 0: it is prepared, or an adopted record
    size_t weight;       // of the writes that are still prepared
    struct gr_span work; // likewise
    struct gr_instant added;
    bool is_overdue; // commits-2
};

static struct kept *kept_of(struct gr_list_node *link)
{
    return link == nullptr ? nullptr : GR_CONTAINER(link, struct kept, link);
}

static bool is_record(const struct kept *kept)
{
    return kept->commit.write_count == 0;
}

static bool is_waiting(const struct kept *kept)
{
    return !is_record(kept) && kept->last == 0;
}

static struct kept *find(const struct gr_term *term, struct gr_commit_id id)
{
    struct kept *kept = kept_of(term->commits.first);
    while (kept != nullptr && !gr_commit_id_equal(kept->commit.id, id))
        kept = kept_of(kept->link.after);
    return kept;
}

// A record that lists many partitions counts as several.
static uint32_t records_in(const struct gr_commit *commit)
{
    return commit->write_count > 0 ? 0 : 1 + commit->other_count / PARTITIONS_PER_RECORD;
}

// ---- adding --------------------------------------------------------------------------------------

static struct kept *add(struct gr_node *node, struct gr_term *term, const struct gr_commit *commit)
{
    struct kept *kept = gr_hook_memory(nullptr, sizeof *kept);
    *kept = (struct kept){.added = node->now};
    kept->commit = gr_commit_copy(&kept->arena, commit);
    node->memory += kept->arena.bytes;
    gr_list_append(&term->commits, &kept->link);
    for (uint32_t i = 0; i < commit->write_count; i++) {
        const struct gr_prepared_write *write = &kept->commit.write[i];
        struct gr_latch *latch = gr_latch_of(node, &write->key);
        latch->prepared = write;
        latch->is_agreeing = true; // commits-2
        kept->weight += gr_strict_weight(&write->key, &write->draft);
        kept->work.ns += gr_node_write_work(node, &write->draft).ns;
    }
    term->work.ns += kept->work.ns;
    term->prepared_weight += kept->weight;
    term->records += records_in(commit);
    return kept;
}

void gr_commits_adopt(struct gr_node *node, struct gr_term *term)
{
    for (uint32_t i = 0; i < term->state.commit_count; i++)
        if (term->state.commit[i].write_count == 0 || GR_RULE(node, PREPARED_DROPPED))
            (void)add(node, term, &term->state.commit[i]);
    term->state.commit = nullptr;
    term->state.commit_count = 0;
}

void gr_commits_prepare(struct gr_node *node, struct gr_term *term, const struct gr_commit *commit)
{
    gr_assert(commit->write_count > 0 && commit->other_count == 0);
    (void)add(node, term, commit);
}

bool gr_commits_have_room(const struct gr_term *term)
{
    return term->records < RECORDS_MAX;
}

void gr_commits_record(struct gr_node *node, struct gr_term *term, const struct gr_commit *commit)
{
    gr_assert(commit->write_count == 0 && term->last > term->state.last); // commits-1
    add(node, term, commit)->last = term->last;
}

// commits-1.
void gr_commits_list(
    struct gr_node *node, const struct gr_term *term, struct gr_strict_state *state)
{
    struct gr_commit *commit =
        gr_arena_array(&node->scratch, struct gr_commit, term->commits.count);
    state->commit = commit;
    state->commit_count = 0;
    for (const struct kept *kept = kept_of(term->commits.first); kept != nullptr;
        kept = kept_of(kept->link.after))
        if (kept->last == 0 || is_record(kept) == (kept->last <= state->last))
            commit[state->commit_count++] = kept->commit;
}

// ---- ending --------------------------------------------------------------------------------------

// The requests that wait for the keys run meanwhile.
static void release_keys(struct gr_node *node, const struct kept *kept, bool stays_prepared)
{
    for (uint32_t i = 0; i < kept->commit.write_count; i++) {
        struct gr_latch *latch = gr_latch_find(node, &kept->commit.write[i].key);
        gr_assert(latch != nullptr && latch->prepared == &kept->commit.write[i]);
        latch->prepared = stays_prepared ? latch->prepared : nullptr;
        latch->is_agreeing = false;
        gr_replica_run(node, latch);
    }
}

static void remove_weight(struct gr_term *term, struct kept *kept)
{
    term->prepared_weight -= kept->weight;
    term->work.ns -= kept->work.ns;
    kept->weight = 0;
    kept->work.ns = 0;
}

static void drop(struct gr_node *node, struct gr_term *term, struct kept *kept)
{
    gr_list_remove(&term->commits, &kept->link);
    remove_weight(term, kept);
    term->records -= records_in(&kept->commit);
    if (is_waiting(kept) && node->sink != nullptr) // Otherwise the latches are being freed.
        release_keys(node, kept, false);
    node->memory -= kept->arena.bytes;
    gr_arena_deinit(&kept->arena);
    gr_hook_memory(kept, 0);
}

const struct gr_commit *gr_commits_prepared(const struct gr_term *term, struct gr_commit_id id)
{
    const struct kept *kept = find(term, id);
    return kept != nullptr && is_waiting(kept) ? &kept->commit : nullptr;
}

void gr_commits_note_applied(struct gr_term *term, struct gr_commit_id id)
{
    struct kept *kept = find(term, id);
    gr_assert(is_waiting(kept) && term->last > term->state.last); // commits-1
    kept->last = term->last;
    remove_weight(term, kept);
}

void gr_commits_discard(struct gr_node *node, struct gr_term *term, struct gr_commit_id id)
{
    struct kept *kept = find(term, id);
    if (kept != nullptr && is_waiting(kept))
        drop(node, term, kept);
}

// commits-3, commits-4.
enum gr_commit_outcome gr_commits_outcome(
    const struct gr_term *term, struct gr_commit_id id, bool has_locks)
{
    if (find(term, id) != nullptr)
        return GR_COMMIT_DONE;
    if (has_locks)
        return GR_COMMIT_OPEN;
    return id.time <= term->state.forgotten ? GR_COMMIT_FORGOTTEN : GR_COMMIT_ABORTED;
}

// commits-4.
void gr_commits_on_forget(struct gr_node *node, uint16_t, const struct gr_message *message)
{
    const struct gr_msg_forget *forget = &message->forget;
    if (node->strict == nullptr || forget->partition >= node->ring->partitions)
        return;
    struct gr_term *term = node->strict->partition[forget->partition].term;
    struct kept *kept = term != nullptr ? find(term, forget->id) : nullptr;
    if (kept == nullptr || !is_record(kept) || kept->last > term->settled)
        return;
    if (!forget->is_known)
        term->state.forgotten = GR_MAX(term->state.forgotten, forget->id.time);
    drop(node, term, kept);
    term->has_dropped = true;
    gr_term_wake(node, term, GR_STRICT_TRIM_MS);
}

// The requests that run meanwhile do not change the list.
void gr_commits_go_on(struct gr_node *node, struct gr_term *term)
{
    for (struct kept *kept = kept_of(term->commits.first), *after; kept != nullptr; kept = after) {
        after = kept_of(kept->link.after);
        if (!is_record(kept) && kept->last != 0 && kept->last <= term->settled)
            drop(node, term, kept);
        else if (is_waiting(kept) && !kept->is_overdue) { // commits-2
            struct gr_instant at = gr_instant_after(kept->added, node->config.failover_timeout);
            kept->is_overdue = gr_instant_reached(node->now, at);
            if (kept->is_overdue)
                release_keys(node, kept, true);
            else
                gr_strict_wake_at(node, &term->timer, at.ns);
        }
    }
}

bool gr_commits_were_prepared(const struct gr_term *term, struct gr_instant by)
{
    for (const struct kept *kept = kept_of(term->commits.first); kept != nullptr;
        kept = kept_of(kept->link.after))
        if (!is_record(kept))
            return kept->added.ns <= by.ns;
    return false;
}

void gr_commits_abandon(struct gr_node *node, struct gr_term *term)
{
    while (term->commits.first != nullptr)
        drop(node, term, kept_of(term->commits.first));
}
