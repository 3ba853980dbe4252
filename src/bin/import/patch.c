// Copies the changed elements and the TTL of a large collection, with ordinary commands.
//
//   patch-1  No command is replayed. Each named element gets the state that the source has now, so a patch can be repeated.
//   patch-2  Pops and removals by range name no member of a sorted set. They leave a surplus in the cluster, which
//       is sought at both ends.
//   patch-3  Afterwards both sides must have as many elements, or the key is copied whole. If the key has changed
//       again, its next patch makes that check.
#include "bin/import/patch.h"

#include "api/text.h"

enum { SURPLUS_MAX = 10000, NAMES_MAX = 256 };

// patch-1. Takes up to a page of names from the set.
static bool copy_page(const struct gr_patch *patch, struct gr_keyset *names, struct gr_arena *arena)
{
    const struct gr_type_commands *command = &gr_type_commands[patch->key.type];
    struct gr_bytes add[2 + 2 * NAMES_MAX] = {GR_WORD(command->add), patch->key.name};
    struct gr_bytes remove[2 + NAMES_MAX] = {GR_WORD(command->remove), patch->key.name},
                               name[NAMES_MAX];
    size_t adds = 2, removes = 2;
    int64_t count = 0;
    for (; count < GR_MIN(patch->page_items, (int64_t)NAMES_MAX) && names->order.count > 0;
        count++) {
        struct gr_keyset_item *next = gr_keyset_next(names, NULL);
        name[count] = gr_arena_copy(arena, next->key.key);
        gr_keyset_remove(names, next);
        gr_pipe_add(patch->from, GR_WORDS(GR_WORD(command->get), patch->key.name, name[count]));
    }
    (void)gr_pipe_flush(patch->from);
    for (int64_t i = 0; i < count; i++) {
        const struct gr_reply *reply = gr_pipe_reply(patch->from);
        if (reply == NULL || reply->type == GR_REPLY_ERROR ||
            arena->bytes + reply->text.size > GR_WRITE_BYTES) {
            gr_pipe_disconnect(patch->from); // replies are outstanding
            return false;
        }
        if (reply->type == GR_REPLY_NULL ||
            (reply->type == GR_REPLY_INTEGER && reply->integer == 0)) {
            remove[removes++] = name[i];
            continue;
        }
        if (patch->key.type == GR_TYPE_ZSET)
            add[adds++] = gr_arena_copy(arena, reply->text);
        add[adds++] = name[i];
        if (patch->key.type == GR_TYPE_HASH)
            add[adds++] = gr_arena_copy(arena, reply->text);
    }
    return (adds == 2 || gr_patch_call(patch->to, add, adds) != NULL) &&
           (removes == 2 || gr_patch_call(patch->to, remove, removes) != NULL);
}

// Empties the set.
static bool copy_elements(const struct gr_patch *patch, struct gr_keyset *names)
{
    bool is_good = true;
    while (is_good && names->order.count > 0) {
        struct gr_arena arena = {0};
        is_good = copy_page(patch, names, &arena);
        gr_arena_deinit(&arena);
        gr_stream_poll(patch->source);
    }
    gr_keyset_clear(names);
    return is_good;
}

static bool count_surplus(const struct gr_patch *patch, int64_t *ret)
{
    const struct gr_bytes word[] = {
        GR_WORD(gr_type_commands[patch->key.type].length), patch->key.name};
    const struct gr_reply *theirs = gr_patch_call(patch->from, word, GR_COUNT(word));
    const struct gr_reply *ours = gr_patch_call(patch->to, word, GR_COUNT(word));
    *ret = theirs != NULL && ours != NULL ? ours->integer - theirs->integer : 0;
    return theirs != NULL && ours != NULL;
}

// patch-2.
static bool trim(const struct gr_patch *patch, const char *range, int64_t *surplus)
{
    struct gr_keyset names = {0};
    if (patch->key.type != GR_TYPE_ZSET || *surplus <= 0)
        return true;
    const struct gr_reply *end =
        *surplus > SURPLUS_MAX
            ? NULL
            : gr_patch_call(patch->to, GR_WORDS(GR_WORD(range), patch->key.name, GR_WORD("0"),
                                           GR_NUMBER_WORD(*surplus - 1)));
    for (uint32_t i = 0; end != NULL && i < end->count; i++)
        (void)gr_keyset_add(&names, GR_WORD("-"), end->value[i].text);
    return end != NULL && copy_elements(patch, &names) && count_surplus(patch, surplus);
}

static bool patch_named(const struct gr_patch *patch)
{
    struct gr_keyset names = {0};
    int64_t surplus = 0;
    for (struct gr_reader in = gr_reader_of(gr_bytes(patch->item->data, patch->item->data_size));
        gr_reader_left(&in) > 0;)
        (void)gr_keyset_add(&names, GR_WORD("-"), gr_read_bytes(&in, gr_read_u32(&in)));
    if (!copy_elements(patch, &names) || !count_surplus(patch, &surplus) ||
        !trim(patch, "ZRANGE", &surplus) || !trim(patch, "ZREVRANGE", &surplus))
        return false;
    gr_stream_poll(patch->source);
    return surplus == 0 ||
           gr_keyset_find(&patch->shard->dirty, &patch->item->key) != NULL; // patch-3
}

static bool copy_ttl(const struct gr_patch *patch)
{
    if (patch->key.expires.ms == 0)
        return gr_patch_call(patch->to, GR_WORDS(GR_WORD("PERSIST"), patch->key.name)) != NULL;
    const struct gr_reply *reply = gr_patch_call(patch->to,
        GR_WORDS(GR_WORD("PEXPIREAT"), patch->key.name, GR_NUMBER_WORD(patch->key.expires.ms)));
    return reply != NULL && reply->integer == 1;
}

bool gr_patch(struct gr_patch *patch)
{
    struct gr_importer *importer = patch->source->importer;
    struct gr_bytes bucket = gr_filter_target(&importer->filter, patch->item->key.bucket);
    patch->from = &patch->shard->extra;
    patch->to = &importer->target.lane[0];
    if (!gr_databases_has(importer, bucket) ||
        gr_patch_call(patch->from,
            GR_WORDS(GR_WORD("SELECT"), GR_NUMBER_WORD(patch->key.database))) == NULL ||
        gr_pipe_call(patch->to,
            GR_WORDS(GR_WORD("SELECT"), GR_NUMBER_WORD(gr_bucket_database(bucket)))) == NULL)
        return false;
    (void)gr_patch_call(patch->to, GR_WORDS(GR_WORD("READWRITE"))); // no bounded reads
    const struct gr_reply *type =
        gr_patch_call(patch->to, GR_WORDS(GR_WORD("TYPE"), patch->key.name));
    if (type == NULL || !gr_text_is(type->text, gr_collections[patch->key.type].name))
        return false;
    if ((patch->key.type == GR_TYPE_LIST ? gr_patch_list(patch) : patch_named(patch)) &&
        copy_ttl(patch)) {
        importer->loader.totals.written++;
        return true;
    }
    importer->target.has_lost_replies |=
        !gr_pipe_is_connected(patch->to) ||
        strcmp(gramme_error_word(patch->to->client), "INCOMPLETE") == 0;
    return false;
}
