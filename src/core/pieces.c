// Sends a message with a wide write in pieces, and puts it together again (wide_write-2).
//
// Such a message is a DELTA or a commit. Each piece is that message with one slice of the write. Other messages
// pass between the pieces, so a wide write delays neither pings nor other keys.
//
//   pieces-1  The receiver acts on the message only when all pieces have arrived in order. Otherwise it
//       refuses the message with GR_ERR_BUSY when the last piece arrives.
//   pieces-2  A receiver without room for the write keeps no piece, and refuses the message with GR_ERR_BUSY.
//   pieces-3  If the pieces of a commit stop for write_timeout, its transaction is told to restart. Otherwise
//       it would keep the key locked while it waits for a result.
//
// Owns: the message, in the call's arena. Limits: memory_max.
#include "core/inside.h"

struct pieces {
    struct gr_call call;
    struct gr_list_node link; // in node->receiving, unless it is being sent
    uint16_t peer;
    uint32_t next; // element
    struct gr_message message;
    uint64_t owed_to; // of a DELTA that is being received
    struct gr_wide_write write;
    bool is_refused;
};

static const struct gr_record *write_of(const struct gr_message *message)
{
    return message->type == GR_MSG_DELTA ? &message->delta.record : &message->command->draft;
}

static uint64_t hint_owner(const struct gr_message *message)
{
    return message->type == GR_MSG_DELTA ? message->delta.owed_to : 0;
}

// `command` is where the result keeps its command, if it has one.
static struct gr_message with_write(
    const struct gr_message *message, struct gr_record write, struct gr_command *command)
{
    struct gr_message changed = *message;
    if (message->type == GR_MSG_DELTA) {
        changed.delta.record = write;
        return changed;
    }
    *command = *message->command;
    command->draft = write;
    changed.command = command;
    return changed;
}

static struct pieces *begin(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    struct pieces *pieces = gr_call_new(node, GR_CALL_PIECES, sizeof *pieces, &(struct gr_asker){0},
        gr_span_ms(message->deadline_ms));
    pieces->peer = peer;
    pieces->message = (struct gr_message){.type = message->type, .id = message->id};
    return pieces;
}

static void end(struct gr_node *node, struct pieces *pieces)
{
    if (pieces->link.in)
        gr_list_remove(&node->receiving, &pieces->link);
    gr_call_free(node, &pieces->call);
}

void gr_pieces_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer)
{
    if (((struct pieces *)call)->peer == peer)
        end(node, (struct pieces *)call);
}

// ---- sending ---------------------------------------------------------------------------------

static void send_next(struct gr_node *node, struct pieces *pieces)
{
    const struct gr_record *write = &pieces->write.record;
    struct gr_record slice =
        gr_wide_write_slice(&node->scratch, write, pieces->next, node->config.batch_elements);
    struct gr_command command;
    struct gr_message piece = with_write(&pieces->message, slice, &command);
    piece.piece_first = pieces->next;
    piece.piece_total = write->folder->count;
    pieces->next += slice.folder->count;
    if (gr_node_send(node, pieces->peer, &piece) && pieces->next < write->folder->count)
        gr_timer_set(&node->timers, &pieces->call.timer,
            gr_instant_after(node->now, gr_span_ms(GR_WIDE_WRITE_PAUSE_MS)));
    else
        end(node, pieces);
}

bool gr_pieces_send(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    if (message->piece_total > 0 || !gr_node_is_wide(node, write_of(message)))
        return false;
    gr_probe(&node->probes, GR_PROBE_WRITE_IN_PIECES);
    struct pieces *pieces = begin(node, peer, message);
    struct gr_arena *arena = &pieces->call.arena;
    pieces->write.record = gr_record_copy(arena, write_of(message), false);
    struct gr_command *command = gr_arena_array(arena, struct gr_command, 1);
    pieces->message = with_write(message, GR_RECORD_NOTHING, command);
    pieces->message.key = gr_key_copy(arena, &message->key);
    if (message->type == GR_MSG_COMMAND) {
        gr_command_copy(arena, command, command);
    } else {
        struct gr_msg_delta *delta = &pieces->message.delta;
        size_t bytes = delta->relay_count * sizeof *delta->relay_list;
        delta->relay_list =
            (const uint64_t *)gr_arena_copy(arena, gr_bytes(delta->relay_list, bytes)).data;
    }
    gr_call_account(node, &pieces->call);
    send_next(node, pieces);
    return true;
}

// ---- receiving -------------------------------------------------------------------------------

// Two transmissions of one DELTA can overlap. Those of a commit cannot.
static struct pieces *find(
    const struct gr_node *node, uint16_t peer, const struct gr_message *piece)
{
    for (struct gr_list_node *at = node->receiving.first; at != NULL; at = at->after) {
        struct pieces *pieces = GR_CONTAINER(at, struct pieces, link);
        if (pieces->peer == peer && pieces->message.id == piece->id &&
            pieces->owed_to == hint_owner(piece) &&
            (pieces->next == piece->piece_first || piece->type == GR_MSG_COMMAND))
            return pieces;
    }
    return NULL;
}

static void refuse(
    struct gr_node *node, uint16_t peer, const struct gr_message *piece, enum gr_err err)
{
    const struct gr_result refusal = {.outcome = GR_REJECTED, .err = err};
    struct gr_message answer = {.type = GR_MSG_ACK, .id = piece->id, .status = err};
    if (piece->type == GR_MSG_COMMAND)
        answer = (struct gr_message){.type = GR_MSG_RESULT, .id = piece->id, .result = &refusal};
    else if (piece->delta.asked_by != 0) // The coordinator is another node, which times out.
        return;
    (void)gr_node_send(node, peer, &answer);
}

// False: pieces-1.
static bool keep(struct gr_node *node, struct pieces *pieces, const struct gr_message *piece)
{
    const struct gr_record *slice = write_of(piece);
    struct gr_arena *arena = &pieces->call.arena;
    pieces->is_refused |= pieces->next != piece->piece_first;
    pieces->next = piece->piece_first + gr_record_elements(slice);
    if (!pieces->is_refused && !gr_wide_write_add(arena, &pieces->write, slice, piece->piece_total))
        return false;
    pieces->is_refused |=
        node->memory - pieces->call.accounted + arena->bytes > node->config.memory_max;
    if (pieces->is_refused)
        gr_arena_deinit(arena);
    gr_call_account(node, &pieces->call);
    return true;
}

void gr_pieces_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *piece,
    void (*handle)(struct gr_node *node, uint16_t peer, const struct gr_message *message))
{
    struct pieces *pieces =
        piece->piece_first == 0 ? begin(node, peer, piece) : find(node, peer, piece);
    if (pieces == NULL) { // pieces-1
        if (piece->piece_first + gr_record_elements(write_of(piece)) == piece->piece_total)
            refuse(node, peer, piece, GR_ERR_BUSY);
        return;
    }
    if (!pieces->link.in)
        gr_list_append(&node->receiving, &pieces->link);
    pieces->owed_to = hint_owner(piece);
    gr_timer_set(&node->timers, &pieces->call.timer,
        gr_instant_after(node->now, node->config.write_timeout));
    bool is_sound = keep(node, pieces, piece);
    if (is_sound && pieces->next < piece->piece_total)
        return;
    if (!is_sound || pieces->is_refused) {
        end(node, pieces);
        if (is_sound)
            refuse(node, peer, piece, GR_ERR_BUSY);
        return;
    }
    struct gr_command command;
    struct gr_message whole = with_write(piece, pieces->write.record, &command);
    struct gr_shared *shared = gr_wide_write_share(&pieces->call.arena, write_of(&whole));
    whole.piece_total = whole.piece_first = 0;
    end(node, pieces);
    handle(node, peer, &whole);
    gr_shared_release(shared);
}

void gr_pieces_timer(struct gr_node *node, struct gr_call *call)
{
    struct pieces *pieces = (struct pieces *)call;
    if (!pieces->link.in) {
        send_next(node, pieces);
        return;
    }
    if (pieces->message.type == GR_MSG_COMMAND) // pieces-3
        refuse(node, pieces->peer, &pieces->message, GR_ERR_RESTART);
    end(node, pieces);
}
