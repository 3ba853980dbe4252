// RENAME and RENAMENX, implemented as a copy followed by a delete.
//
// The two keys are on different nodes, so other clients may briefly see both. For a hash or set,
// they may also see the new key missing, and then without its TTL. The END step sets the TTL.
//
//     READ -a string-> COPY -----------------------> DELETE the old key
//       '-elements-> CLEAR the new key -> COPY -> END -'
//
//   redis_rename-1  The old key is deleted last, and only the version that was read is deleted
//       (redis_condition-3). Neither a failure nor a concurrent write to the old key loses data.
//
// Owns: the value that was read, in the command's arena.
#include "redis/redis_inside.h"

enum step { READ, CLEAR, COPY, END, DELETE };

struct gr_redis_moved {
    struct gr_key *old, *new;
    struct gr_value value;
    struct gr_request copy;
    bool taken; // the new key is there
};

// RENAME key newkey, RENAMENX key newkey; cmd->option is the step under way.
GR_REDIS_PREPARE(rename)
{
    (void)session;
    gr_redis_keep_words(cmd);
    cmd->ask = (struct gr_request){.op = GR_OP_GET, .scope.all = true};
    cmd->notes = true;
    if (!gr_redis_keys(cmd, 1, 3, 1, false))
        return;
    cmd->total = cmd->spec->flags & GR_REDIS_CONDITION ? 2 : 1;
    cmd->moved = gr_arena_new(&cmd->arena, struct gr_redis_moved);
    cmd->moved->old = &cmd->key[0];
    cmd->moved->new = &cmd->key[1];
}

static struct gr_request copy_of(struct gr_arena *arena, const struct gr_result *read)
{
    const struct gr_sibling *text = gr_redis_visible(read);
    if (text != NULL)
        return (struct gr_request){.verb = GR_VERB_SET,
            .value = gr_arena_copy(arena, text->value),
            .expires = text->expires};
    struct gr_bytes *name = gr_arena_array(arena, struct gr_bytes, read->item_count);
    struct gr_bytes *value = gr_arena_array(arena, struct gr_bytes, read->item_count);
    for (uint32_t i = 0; i < read->item_count; i++) {
        name[i] = gr_arena_copy(arena, read->item[i].name);
        value[i] = gr_arena_copy(arena, read->item[i].value);
    }
    return (struct gr_request){.verb = GR_VERB_INSERT,
        .scope = {.type = (uint8_t)read->value.type, .name = name, .count = read->item_count},
        .values = read->value.type == GR_TYPE_HASH ? value : NULL};
}

GR_REDIS_TAKE(rename)
{
    (void)session;
    if (cmd->option != READ)
        return;
    if (index == 1) {
        cmd->moved->taken = result->value.type != GR_TYPE_NONE;
    } else if (result->value.type == GR_TYPE_NONE) {
        gr_redis_fail(cmd, "ERR no such key");
    } else {
        cmd->moved->value = result->value;
        cmd->moved->copy = copy_of(&cmd->arena, result);
    }
}

GR_REDIS_CLOSE(rename)
{
    const struct gr_redis_moved *moved = cmd->moved;
    bool nx = cmd->spec->flags & GR_REDIS_CONDITION, string = moved->value.type == GR_TYPE_STRING;
    if (cmd->option == DELETE || moved->taken || gr_key_equal(moved->old, moved->new)) {
        cmd->sum = cmd->option == DELETE;
        return nx ? gr_redis_close_sum(session, cmd) : gr_redis_close_ok(session, cmd);
    }
    cmd->option++;
    cmd->option += cmd->option == CLEAR && (string || nx);
    cmd->option += cmd->option == END && (string || moved->value.expires.ms == 0);
    cmd->key = cmd->option == DELETE ? moved->old : moved->new;
    cmd->ask = cmd->option == COPY ? moved->copy
               : cmd->option == END
                   ? (struct gr_request){.verb = GR_VERB_EXPIRE, .expires = moved->value.expires}
                   : (struct gr_request){.verb = GR_VERB_DELETE};
    cmd->ask.op = GR_OP_UPDATE;
    gr_redis_more(session, cmd, 1, true);
    return false;
}
