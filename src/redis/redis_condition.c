// Best-effort conditional writes for an always-writable store.
//
// "Only if the key does not exist", "only if the key has not changed" and comparisons in scripts
// are evaluated against the state that R owners return. Another node may pass the same check
// between this node's check and its write. The code calls a node-local key lock a turn, and its
// queue a line.
//
//   redis_condition-1  If the cluster is configured to refuse conditional writes, no part of a
//       conditional command is executed.
//   redis_condition-2  On one node, conditional commands that name the same key run one at a time,
//       in arrival order. A command queues on all its keys at once, and a lock holder never waits
//       for another lock, so these locks cannot deadlock.
//   redis_condition-3  The version that a condition read is recorded in a note. The following SET
//       or DEL replaces that version and nothing newer (update-5).
//
// Owns: a lock owns its queue entries, the last entry of a queue owns the queue, and a session owns
// its notes. Limits: NOTES_BYTES_MAX of notes; beyond that, a write is an ordinary write.
#include "core/data/change.h"
#include "redis/redis_inside.h"

enum { NOTES_BYTES_MAX = 64 << 20 };

bool gr_redis_condition(struct gr_redis *session, struct gr_redis_command *cmd)
{
    cmd->denied = session->host.agreed(session->host.host, GR_AGREED_CONDITIONAL) != 0;
    cmd->in_turn = !cmd->denied;
    if (cmd->denied) // redis_condition-1
        gr_redis_fail(cmd,
            "ERR conditional writes and scripts are disabled (conditional = refuse), because two "
            "concurrent ones could both succeed; use GR.PUT with a context");
    return !cmd->denied;
}

// ---- turns -----------------------------------------------------------------------------------

// Of the keys of one hash.
struct line {
    struct gr_map_node link;
    struct gr_list places;
};

struct place {
    struct gr_list_node link;
    struct line *line;
    struct gr_redis_turn *turn;
};

struct gr_redis_turn {
    struct gr_redis *session;
    uint32_t count, behind; // places; those that are not the first of their line
    struct place place[];
};

static struct gr_redis_turn *line_up(struct gr_redis *session, const struct gr_redis_command *cmd)
{
    struct gr_map *lines = &session->host.shared->lines;
    struct gr_redis_turn *turn =
        gr_hook_memory(NULL, sizeof *turn + cmd->key_count * sizeof *turn->place);
    *turn = (struct gr_redis_turn){.session = session};
    for (uint32_t i = 0; i < cmd->key_count; i++) {
        struct line *line = (struct line *)gr_map_first(lines, cmd->key[i].hash);
        if (line != NULL && ((struct place *)line->places.last)->turn == turn)
            continue; // it is named twice
        turn->behind += line != NULL;
        if (line == NULL) {
            line = gr_hook_memory(NULL, sizeof *line);
            *line = (struct line){0};
            gr_map_insert(lines, &line->link, cmd->key[i].hash);
        }
        turn->place[turn->count] = (struct place){.line = line, .turn = turn};
        gr_list_append(&line->places, &turn->place[turn->count++].link);
    }
    return turn;
}

bool gr_redis_turn_take(struct gr_redis *session, struct gr_redis_command *cmd)
{
    if (cmd->turn == NULL &&
        (cmd->key_count == 0 || session->batch.turn != NULL)) // redis_condition-2
        return true;
    if (cmd->turn == NULL) {
        cmd->turn = line_up(session, cmd);
    } else if (cmd->turn->behind == 0) {
        session->host.timer(
            session->host.host, session, (struct gr_span){0}); // it may not have fired yet
    }
    return cmd->turn->behind == 0;
}

void gr_redis_turn_leave(struct gr_redis_turn **turn)
{
    if (*turn == NULL)
        return;
    const struct gr_redis_host *host = &(*turn)->session->host;
    for (struct place *place = (*turn)->place; place < (*turn)->place + (*turn)->count; place++) {
        struct line *line = place->line;
        bool first = line->places.first == &place->link;
        gr_list_remove(&line->places, &place->link);
        struct place *next = (struct place *)line->places.first;
        if (next == NULL) {
            gr_map_remove(&host->shared->lines, &line->link);
            gr_hook_memory(line, 0);
        } else if (first && --next->turn->behind == 0) {
            host->timer(host->host, next->turn->session, (struct gr_span){1});
        }
    }
    if (host->shared->lines.count == 0)
        gr_map_deinit(&host->shared->lines);
    gr_hook_memory(*turn, 0);
    *turn = NULL;
}

// ---- notes -----------------------------------------------------------------------------------

struct note {
    struct gr_map_node link;
    struct gr_key key;
    struct gr_record over;
    bool there;
};

// Out of the map; it stays in the arena. NULL: there is none.
static const struct note *take_note(struct gr_redis *session, const struct gr_key *key)
{
    struct gr_map_node *link = gr_map_first(&session->notes, key->hash);
    while (link != NULL && !gr_key_equal(&((struct note *)link)->key, key))
        link = gr_map_again(link);
    if (link != NULL)
        gr_map_remove(&session->notes, link);
    return (struct note *)link;
}

void gr_redis_note(struct gr_redis *session, const struct gr_key *key, const struct gr_result *read)
{
    struct gr_arena *arena = &session->notes_arena;
    (void)take_note(session, key);
    if (gr_record_is_part(read->merged) || arena->bytes > NOTES_BYTES_MAX)
        return;
    struct gr_record over = gr_change_remains(arena, read->merged);
    over.context = read->merged->context;
    struct note *note = gr_arena_new(arena, struct note);
    note->key = gr_key_copy(arena, key);
    note->over = gr_record_copy(arena, &over, false);
    note->there = read->value.type != GR_TYPE_NONE;
    gr_map_insert(&session->notes, &note->link, key->hash);
}

void gr_redis_note_use(struct gr_redis *session, struct gr_request *request)
{
    if (request->op == GR_OP_FLUSH)
        gr_redis_notes_forget(session);
    bool writes = request->op == GR_OP_UPDATE || request->op == GR_OP_PUT;
    const struct note *note = writes ? take_note(session, &request->key) : NULL;
    if (note != NULL &&
        (request->verb == GR_VERB_SET || (request->verb == GR_VERB_DELETE && note->there)))
        request->over = &note->over;
}

void gr_redis_notes_forget(struct gr_redis *session)
{
    gr_map_deinit(&session->notes);
    gr_arena_deinit(&session->notes_arena);
}
