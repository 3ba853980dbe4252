// Increments while no owner of the key is reachable (§4.6).
//
// degraded-4 says which of them proceed. The node that receives such an increment adds it to a share of its
// own, and fallback nodes store the write as hints. This node has no replica that is certain to have the latest
// sum of that share. It therefore remembers its writes of the key in memory.
//
//   ownerless-1  An increment continues a share only if that share was opened while the key's entry
//       existed. The entry then has the latest sum (counter-1). Without an entry the increment opens
//       a new share, which is always safe.
//   ownerless-2  Such a share has the member id 0. The same actor therefore does not continue it if
//       it later becomes an owner, and any owner may remove it once it is reset (spent-1).
//   ownerless-3  An entry is dropped when an owner of the key becomes reachable, when it has not been
//       used for IDLE_MS, or when the actor changes. Its expiry time may be outdated by then.
//   ownerless-4  Every write leaves a hint, and a read merges all hints of the key. After WRITES_FEW
//       writes, commands that only add therefore read once per failover_timeout, and otherwise use
//       the entry. Their replies can lag behind the increments of other nodes by that long.
//
// Owns: node->ownerless. Limits: BYTES_MAX; the least recently used entries are dropped.
#include "core/request/coordinate.h"

enum { WRITES_FEW = 16, BYTES_MAX = 16 << 20, IDLE_MS = 10 * 60 * 1000 };

struct entry {
    struct gr_map_node by_key;
    struct gr_list_node link;
    struct gr_arena arena;
    struct gr_key key;
    struct gr_record state; // the merge of this node's writes and reads
    struct gr_dot first;    // of the write that created the entry
    uint64_t writes;
    struct gr_instant used, read;
};

static void drop(struct gr_node *node, struct entry *entry)
{
    struct gr_ownerless *all = &node->ownerless;
    gr_map_remove(&all->map, &entry->by_key);
    gr_list_remove(&all->by_use, &entry->link);
    all->bytes -= sizeof *entry + entry->arena.bytes;
    gr_arena_deinit(&entry->arena);
    gr_hook_memory(entry, 0);
}

static struct entry *find(struct gr_node *node, const struct gr_key *key)
{
    struct gr_map_node *link = gr_map_first(&node->ownerless.map, key->hash);
    while (link != NULL && !gr_key_equal(&GR_CONTAINER(link, struct entry, by_key)->key, key))
        link = gr_map_again(link);
    if (link == NULL)
        return NULL;
    struct entry *entry = GR_CONTAINER(link, struct entry, by_key);
    if (gr_actor_compare(entry->first.actor, node->config.actor) == 0 &&
        node->now.ns - entry->used.ns < gr_span_ms(IDLE_MS).ns)
        return entry;
    drop(node, entry); // ownerless-3
    return NULL;
}

struct gr_pen gr_ownerless_pen(
    struct gr_node *node, const struct gr_key *key, struct gr_record *ret_own)
{
    const struct entry *entry = find(node, key);
    uint64_t last = node->partition[gr_ring_partition(node->ring, key->slot)].counter;
    uint64_t after = entry == NULL ? last : entry->first.counter; // ownerless-1
    *ret_own = entry == NULL ? GR_RECORD_NOTHING : entry->state;
    return (struct gr_pen){.actor = node->config.actor,
        .after = GR_RULE(node, OWNERLESS_STALE) ? after : 0,
        .canary = node->config.canary};
}

// Replaces `old`, which may be NULL, with an entry like `like` that also has `more`.
static void store(
    struct gr_node *node, struct entry *old, const struct entry *like, const struct gr_record *more)
{
    struct gr_ownerless *all = &node->ownerless;
    struct gr_record state = gr_record_merge(&node->scratch, &like->state, more);
    struct entry *entry = gr_hook_memory(NULL, sizeof *entry);
    *entry = (struct entry){
        .first = like->first, .writes = like->writes, .used = node->now, .read = like->read};
    entry->key = gr_key_copy(&entry->arena, &like->key);
    entry->state = gr_record_copy(&entry->arena, &state, false);
    if (old != NULL)
        drop(node, old);
    gr_map_insert(&all->map, &entry->by_key, entry->key.hash);
    gr_list_append(&all->by_use, &entry->link);
    all->bytes += sizeof *entry + entry->arena.bytes;
    while (all->bytes > BYTES_MAX)
        drop(node, GR_CONTAINER(all->by_use.first, struct entry, link));
}

void gr_ownerless_note(struct gr_node *node, const struct gr_put *put, const struct gr_dot *dot,
    const struct gr_record *delta)
{
    struct entry *old = find(node, &put->key);
    if ((old == NULL && !put->write.ownerless) || !GR_RULE(node, OWNERLESS_FORGETS))
        return;
    struct entry like = old != NULL ? *old : (struct entry){.key = put->key, .first = *dot};
    like.writes++;
    store(node, old, &like, delta);
}

void gr_ownerless_note_read(
    struct gr_node *node, const struct gr_key *key, const struct gr_result *read)
{
    struct entry *entry = find(node, key);
    if (entry != NULL && read->primaries > 0) // An owner answers, so no read is skipped.
        entry->read.ns = 0;
    if (entry == NULL || read->primaries > 0 || entry->writes < WRITES_FEW ||
        gr_record_is_part(read->merged))
        return;
    entry->read = node->now;
    store(node, entry, entry, read->merged);
}

bool gr_ownerless_skips_read(struct gr_node *node, const struct gr_key *key)
{
    const struct entry *entry = find(node, key);
    return entry != NULL && entry->read.ns != 0 &&
           node->now.ns - entry->read.ns < node->config.failover_timeout.ns;
}

void gr_ownerless_on_return(struct gr_node *node, uint16_t member)
{
    for (struct gr_list_node *at = node->ownerless.by_use.first, *after; at != NULL; at = after) {
        struct entry *entry = GR_CONTAINER(at, struct entry, link);
        after = at->after;
        uint32_t partition = gr_ring_partition(node->ring, entry->key.slot);
        if (gr_ring_position(node->ring, partition, member) >= 0) // ownerless-3
            drop(node, entry);
    }
}

void gr_ownerless_deinit(struct gr_node *node)
{
    while (node->ownerless.by_use.first != NULL)
        drop(node, GR_CONTAINER(node->ownerless.by_use.first, struct entry, link));
    gr_assert(node->ownerless.bytes == 0);
    gr_map_deinit(&node->ownerless.map);
}
