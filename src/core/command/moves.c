// Logs the transactions that move data between keys, so that a backup can read their destinations again.
//
// A backup reads one key after the other. It misses moved data if it reads the destination before the move,
// and the source after it. The log is kept by the node that received the transaction, so it does not depend on the
// coordinators of the keys. bin/backup/moves_reader.c reads it.
//
//   moves-1  A changed key is a source if the transaction has read it, removes from it or decrements it. It is a
//       destination if it gains a value or elements. A move is a transaction, or a unit of a group, with a source
//       and another key as a destination.
//   moves-2  For LEASE_MS after each request for the log, a move that may have written is added when it ends.
//   moves-3  Each logged key has a position. A reader that has missed keys is told so: after an overflow, and after
//       the lease has ended.
//   moves-4  While a move writes, every message of its node says so. A peer that receives one of its writes
//       therefore knows of the move, also if the log is lost with the node.
//   moves-5  On request, moves that have written nothing restart for HOLD_MS, so that a backup can read keys that
//       exchange data all the time. A hold begins at most once in HOLD_INTERVAL_MS.
//
// Owns: node->moves, and the keys in tx->moves. Limits: LOG_BYTES_MAX for the log, and for each transaction.
#include "core/command/transaction.h"
#include "core/strict/strict.h"

enum { LEASE_MS = 600000, HOLD_MS = 1000, HOLD_INTERVAL_MS = 5000, LOG_BYTES_MAX = 16 << 20 };

static size_t size_of(const struct gr_key *key)
{
    return sizeof(struct gr_moved_key) + key->bucket.size + key->key.size;
}

static void drop(struct gr_list *list, struct gr_list_node *link, size_t *bytes)
{
    *bytes -= size_of(&((struct gr_moved_key *)link)->key);
    gr_list_remove(list, link);
    gr_hook_memory(link, 0);
}

// moves-3. All earlier positions become invalid.
static void break_log(struct gr_moves *moves)
{
    while (moves->log.first != NULL)
        drop(&moves->log, moves->log.first, &moves->bytes);
    gr_assert(moves->bytes == 0);
    moves->end++;
}

static bool is_logging(const struct gr_node *node)
{
    return !gr_instant_reached(node->now, node->moves.logs_until);
}

// ---- transactions ------------------------------------------------------------------------------

// moves-1.
static uint8_t roles_of(const struct gr_request *request, bool was_read)
{
    if (request->op == GR_OP_PUT)
        return request->remove ? GR_MOVE_SOURCE : GR_MOVE_SOURCE | GR_MOVE_DESTINATION;
    enum gr_verb verb = request->verb;
    bool removes = verb == GR_VERB_DELETE || verb == GR_VERB_GETDEL || verb == GR_VERB_REMOVE ||
                   verb == GR_VERB_POP || (verb == GR_VERB_ADD && request->amount < 0);
    bool gains = gr_verb_may_create(verb) || verb == GR_VERB_RESTORE;
    return (removes || was_read || request->want_old ? GR_MOVE_SOURCE : 0) |
           (gains ? GR_MOVE_DESTINATION : 0);
}

// moves-1. With several keys, any source and any destination imply two different ones.
static bool is_move(const struct gr_transaction_moves *own)
{
    return own->has_several && own->roles == (GR_MOVE_SOURCE | GR_MOVE_DESTINATION);
}

// The keys of the current unit are kept only if it is a move.
static void end_unit(struct gr_transaction_moves *own)
{
    if (is_move(own) && own->unit_keys > 0)
        ((struct gr_moved_key *)own->keys.last)->is_last = true;
    for (; !is_move(own) && own->unit_keys > 0; own->unit_keys--)
        drop(&own->keys, own->keys.last, &own->bytes);
    own->has_move |= is_move(own);
    own->had_several |= own->has_several;
    own->unit_keys = own->roles = 0;
    own->has_several = false;
}

static void add_key(struct gr_transaction_moves *own, const struct gr_key *key, uint8_t roles)
{
    own->has_overflowed |= own->bytes + size_of(key) > LOG_BYTES_MAX;
    if (own->has_overflowed)
        return;
    struct gr_moved_key *moved = gr_hook_memory(NULL, size_of(key));
    *moved = (struct gr_moved_key){.key = *key, .roles = roles};
    moved->key.bucket.data = memcpy(moved->bytes, key->bucket.data, key->bucket.size);
    moved->key.key.data = memcpy(moved->bytes + key->bucket.size, key->key.data, key->key.size);
    gr_list_append(&own->keys, &moved->link);
    own->bytes += size_of(key);
    own->unit_keys++;
}

void gr_moves_note(struct gr_node *node, struct gr_transaction *tx, struct gr_used_key *used,
    const struct gr_request *request)
{
    struct gr_transaction_moves *own = &tx->moves;
    uint8_t roles = roles_of(request, used != NULL && used->was_read);
    if (request->transaction.unit != own->unit)
        end_unit(own);
    own->unit = request->transaction.unit;
    own->has_changes = true;
    if (roles == 0 || gr_bucket_is_hidden(request->key.bucket))
        return;
    own->has_several |= own->roles != 0 && own->last_hash != request->key.hash;
    own->last_hash = request->key.hash;
    own->roles |= roles;
    if (!is_logging(node) ||
        (used != NULL && used->move_unit == own->unit && used->move_roles == roles))
        return;
    add_key(own, &request->key, roles);
    if (used != NULL) {
        used->move_unit = own->unit;
        used->move_roles = roles;
    }
}

// moves-5.
bool gr_moves_are_held(const struct gr_node *node, const struct gr_transaction *tx)
{
    return !gr_instant_reached(node->now, node->moves.held_until) && !tx->wrote &&
           (tx->moves.has_move || is_move(&tx->moves));
}

// moves-4.
void gr_moves_on_write(struct gr_node *node, struct gr_transaction *tx)
{
    struct gr_transaction_moves *own = &tx->moves;
    if (own->is_writing || !(own->has_move || is_move(own)))
        return;
    own->is_writing = true;
    node->moves.writing++;
}

// moves-2.
void gr_moves_on_end(struct gr_node *node, struct gr_transaction *tx)
{
    struct gr_moves *moves = &node->moves;
    struct gr_transaction_moves *own = &tx->moves;
    end_unit(own);
    moves->commits += own->had_several && tx->wrote;
    while (own->keys.first != NULL && !own->is_writing)
        drop(&own->keys, own->keys.first, &own->bytes);
    if (!own->is_writing)
        return;
    gr_assert(moves->writing > 0);
    moves->writing--;
    node->peer[node->config.self].moved = node->now;
    moves->bytes += own->bytes;
    moves->end += own->keys.count;
    for (struct gr_list_node *link; (link = gr_list_take(&own->keys)) != NULL;)
        gr_list_append(&moves->log, link);
    if (own->has_overflowed || !is_logging(node))
        break_log(moves);
    while (moves->bytes > LOG_BYTES_MAX) {
        gr_assert(moves->log.first != NULL);
        drop(&moves->log, moves->log.first, &moves->bytes);
    }
}

void gr_moves_deinit(struct gr_node *node)
{
    gr_assert(node->moves.writing == 0);
    break_log(&node->moves);
}

// ---- readers -----------------------------------------------------------------------------------

static uint64_t oldest_with_changes(const struct gr_node *node)
{
    uint64_t oldest = 0;
    for (uint32_t i = 0; i < node->transactions.bucket_count; i++) {
        for (struct gr_map_node *at = node->transactions.bucket[i]; at != NULL; at = at->next) {
            const struct gr_transaction *tx = GR_CONTAINER(at, struct gr_transaction, by_number);
            if (tx->moves.has_changes && (oldest == 0 || tx->call.id < oldest))
                oldest = tx->call.id;
        }
    }
    return oldest;
}

static int64_t age_ms(const struct gr_node *node, struct gr_instant then)
{
    return then.ns == 0 ? -1 : (node->now.ns - then.ns) / gr_span_ms(1).ns;
}

// -1: its voter rows have no prepared write. One that was stored before the start counts from then.
static int64_t oldest_prepared_ms(const struct gr_node *node)
{
    int64_t oldest_ms = -1;
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        struct gr_voter_commits row = gr_voter_commits(node, p);
        for (uint32_t i = 0; i < row.count; i++) {
            int64_t since_ns = GR_MAX(row.commit[i].accepted.ns, node->started_at.ns);
            if (row.commit[i].write_count > 0)
                oldest_ms = GR_MAX(oldest_ms, (node->now.ns - since_ns) / gr_span_ms(1).ns);
        }
    }
    return oldest_ms;
}

void gr_moves_request(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_request *request)
{
    struct gr_moves *moves = &node->moves;
    if (!is_logging(node))
        break_log(moves);
    moves->logs_until = gr_instant_after(node->now, gr_span_ms(LEASE_MS));
    if (request->holds && gr_instant_reached(node->now, moves->next_hold)) { // moves-5
        moves->held_until = gr_instant_after(node->now, gr_span_ms(HOLD_MS));
        moves->next_hold = gr_instant_after(node->now, gr_span_ms(HOLD_INTERVAL_MS));
    }
    if (request->releases)
        moves->held_until = node->now;
    int64_t *moved_ms = gr_arena_array(&node->scratch, int64_t, node->ring->member_count);
    for (uint16_t member = 0; member < node->ring->member_count; member++)
        moved_ms[member] = member == node->config.self && moves->writing > 0
                               ? 0
                               : age_ms(node, node->peer[member].moved);
    struct gr_moves_view view = {.end = moves->end,
        .has_gap = request->cursor > moves->end || moves->end - request->cursor > moves->log.count,
        .newest = node->ids,
        .oldest = oldest_with_changes(node),
        .commits = moves->commits,
        .prepared_ms = oldest_prepared_ms(node),
        .heard_ms = age_ms(node, moves->heard_since),
        .moved_ms = moved_ms};
    for (uint64_t at = moves->end; !view.has_gap && at > request->cursor; at--) { // moves-3
        view.first = view.first == NULL ? moves->log.last : view.first->before;
        view.count += ((const struct gr_moved_key *)view.first)->is_last;
    }
    gr_asker_tell(node, asker, &(struct gr_result){.now = node->wall, .moves = &view}, true);
}
