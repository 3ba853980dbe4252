// The Redis face: conditions, as well as a store can keep them that never refuses a write.
//
// "Only if it is not there", "only if it has not changed" and whatever a script compares are tested against what R
// owners show. Between the test and the write another node may do the same.
//
//   redis_condition-1  A cluster that is set to refuse conditions does nothing of a command that has one.
//   redis_condition-2  On one node those that name the same key take turns, in the order of their coming. Each
//       enters the lines of all its keys at once, and who has a turn waits for no other: so nobody waits in a circle.
//   redis_condition-3  What a condition has read is noted, and the SET or DEL that follows replaces that and nothing
//       newer (update-5).
//
// Owns: a turn its places, and the last of a line that line; a session its notes. Bounds: NOTES_BYTES_MAX, beyond
// which a write is a plain one.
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
