// Remembers the slow hashes of passwords, so that a client can log in for every page that it serves.
//
//   login_cache-1  A verified password stays cached while its user has it.
//   login_cache-2  Wrong passwords share a fixed table, in which one can displace another.
//
// Owns: the entries. Limits: twice the passwords of all users, and those set within a second.
#include "shell/security/login_cache.h"

#include <string.h>

#include "wire/mac.h"

struct verified {
    struct gr_list_node link;
    struct gr_map_node by_mark;
    struct gr_login_known known;
    size_t name_size;
    uint8_t name[];
};

static uint64_t hash_of(const struct gr_digest *mark)
{
    uint64_t hash;
    memcpy(&hash, mark->byte, sizeof hash);
    return hash;
}

static struct gr_login_known *if_same(struct gr_login_known *known, const struct gr_digest *mark)
{
    return gr_mac_equal(known->mark.byte, mark->byte, sizeof *mark) ? known : NULL;
}

static struct gr_login_known *find_verified(
    const struct gr_login_cache *cache, const struct gr_digest *mark)
{
    struct gr_login_known *known = NULL;
    for (struct gr_map_node *at = gr_map_first(&cache->by_mark, hash_of(mark));
        at != NULL && known == NULL; at = gr_map_again(at))
        known = if_same(&GR_CONTAINER(at, struct verified, by_mark)->known, mark);
    return known;
}

struct gr_login_known *gr_login_cache_find(
    struct gr_login_cache *cache, const struct gr_digest *mark)
{
    struct gr_login_known *known = find_verified(cache, mark);
    return known != NULL ? known : if_same(&cache->wrong[hash_of(mark) % GR_LOGINS_WRONG], mark);
}

void gr_login_cache_add_wrong(struct gr_login_cache *cache, const struct gr_login_known *known)
{
    cache->wrong[hash_of(&known->mark) % GR_LOGINS_WRONG] = *known;
}

void gr_login_cache_add_verified(
    struct gr_login_cache *cache, const struct gr_login_known *known, struct gr_bytes user)
{
    if (find_verified(cache, &known->mark) != NULL)
        return;
    struct verified *entry = gr_hook_memory(NULL, sizeof *entry + user.size);
    *entry = (struct verified){.known = *known, .name_size = user.size};
    memcpy(entry->name, user.data, user.size);
    gr_list_append(&cache->verified, &entry->link);
    gr_map_insert(&cache->by_mark, &entry->by_mark, hash_of(&known->mark));
}

static void forget(struct gr_login_cache *cache, struct verified *entry)
{
    gr_list_remove(&cache->verified, &entry->link);
    gr_map_remove(&cache->by_mark, &entry->by_mark);
    explicit_bzero(entry, sizeof *entry);
    gr_hook_memory(entry, 0);
}

// login_cache-1.
void gr_login_cache_trim(struct gr_login_cache *cache, const struct gr_users *users)
{
    if (cache->verified.count <= 2 * cache->kept)
        return;
    for (struct gr_list_node *at = cache->verified.first, *after; at != NULL; at = after) {
        struct verified *entry = GR_CONTAINER(at, struct verified, link);
        after = at->after;
        const struct gr_user *user = gr_users_find(users, gr_bytes(entry->name, entry->name_size));
        if (user == NULL || !gr_user_has_password(user, &entry->known.hash))
            forget(cache, entry);
    }
    cache->kept = cache->verified.count;
}

void gr_login_cache_deinit(struct gr_login_cache *cache)
{
    while (cache->verified.first != NULL)
        forget(cache, GR_CONTAINER(cache->verified.first, struct verified, link));
    gr_map_deinit(&cache->by_mark);
}
