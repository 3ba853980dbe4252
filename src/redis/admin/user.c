// ACL users and their encoding in cluster metadata. See user.h.
//
// Source: redis.io/docs (ACL). Error texts match redis-server 7.0.
//
//   user-1  An enabled user authenticates with any of its passwords, or without one if it is
//       `nopass`. The exception is `default`, which is `nopass` unless configured otherwise: it is
//       never admitted without a password from outside this host and the trusted networks.
//   user-2  A user that cannot be decoded is treated as absent. If that user is `default`, it is
//       disabled.
//
// Owns: the users of a table. Limits: see user.h.
#include "redis/admin/user.h"

#include <openssl/sha.h>

#include "base/hash.h"
#include "redis/redis_inside.h"
#include "wire/mac.h"

enum { FORMAT = 1 };

static const struct gr_user unchanged = {.name = {(const uint8_t *)"default", 7},
    .on = true,
    .nopass = true,
    .unlimited = true,
    .selector_count = 1,
    .selector = {{.all = {true, true, true}}}};

void gr_user_init(struct gr_user *user, struct gr_bytes name, uint64_t born)
{
    *user = (struct gr_user){.born = born, .selector_count = 1};
    user->name = gr_arena_copy(&user->arena, name);
}

void gr_user_deinit(struct gr_user *user)
{
    gr_arena_deinit(&user->arena);
}

// Judged by the words, because a concurrent change may have granted what this user lacks.
static uint8_t revoked_by(const struct gr_user *user, struct gr_bytes rule)
{
    static const struct {
        const char *word;
        enum gr_revoked revoked;
    } words[] = {{"off", GR_REVOKED_ON}, {"resetpass", GR_REVOKED_NOPASS},
        {"resetkeys", GR_REVOKED_KEYS}, {"resetchannels", GR_REVOKED_CHANNELS},
        {"nocommands", GR_REVOKED_COMMANDS}, {"clearselectors", GR_REVOKED_SELECTORS},
        {"reset", GR_REVOKED_ALL}};
    for (size_t i = 0; i < GR_COUNT(words); i++)
        if (gr_redis_is(rule, words[i].word))
            return words[i].revoked;
    if (gr_text_begins(rule, "bucket:") && user->selector[0].buckets.count == 0)
        return GR_REVOKED_BUCKETS;
    return gr_text_begins(rule, "-") ? GR_REVOKED_COMMANDS : 0;
}

static const char *apply(struct gr_user *user, struct gr_bytes rule, bool is_stored)
{
    user->revoked |= revoked_by(user, rule);
    if (gr_redis_is(rule, "on") || gr_redis_is(rule, "off")) {
        user->on = gr_redis_is(rule, "on");
    } else if (gr_redis_is(rule, "nopass") || gr_redis_is(rule, "resetpass")) {
        user->nopass = gr_redis_is(rule, "nopass");
        user->password_count = 0;
    } else if (gr_redis_is(rule, "sanitize-payload")) {
        user->sanitize = GR_SANITIZE;
    } else if (gr_redis_is(rule, "skip-sanitize-payload")) {
        user->sanitize = GR_SANITIZE_SKIP;
    } else if (gr_redis_is(rule, "clearselectors")) {
        user->selector_count = 1;
    } else if (gr_redis_is(rule, "reset")) {
        *user = (struct gr_user){.arena = user->arena,
            .name = user->name,
            .born = user->born,
            .revoked = user->revoked,
            .sanitize = GR_SANITIZE,
            .selector_count = 1};
    } else if (rule.size >= 2 && rule.data[0] == '(' && rule.data[rule.size - 1] == ')') {
        if (user->selector_count == GR_USER_SELECTORS_MAX)
            return "Too many selectors";
        struct gr_selector *selector = &user->selector[user->selector_count++];
        *selector = (struct gr_selector){0};
        return gr_selector_read(
            selector, &user->arena, gr_bytes(rule.data + 1, rule.size - 2), is_stored);
    } else {
        return gr_selector_apply(&user->selector[0], &user->arena, rule, is_stored);
    }
    return NULL;
}

const char *gr_user_apply(struct gr_user *user, struct gr_bytes rule)
{
    return apply(user, rule, false);
}

const char *gr_user_apply_stored(struct gr_user *user, struct gr_bytes rule)
{
    return apply(user, rule, true);
}

// ---- passwords -------------------------------------------------------------------------------

struct gr_digest gr_digest_of(struct gr_bytes password)
{
    struct gr_digest digest;
    gr_assert(SHA256(password.data, password.size, digest.byte) != NULL);
    return digest;
}

static uint8_t find_password(const struct gr_user *user, const struct gr_digest *hash)
{
    uint8_t at = 0;
    while (at < user->password_count &&
           !gr_mac_equal(user->password[at].byte, hash->byte, sizeof hash->byte))
        at++;
    return at;
}

bool gr_user_has_password(const struct gr_user *user, const struct gr_digest *hash)
{
    return find_password(user, hash) < user->password_count;
}

const char *gr_user_set_password(struct gr_user *user, const struct gr_digest *hash, bool wanted)
{
    uint8_t at = find_password(user, hash);
    user->revoked |= GR_REVOKED_NOPASS;
    if (wanted) {
        if (at == GR_USER_PASSWORDS_MAX)
            return "Too many passwords";
        user->password[at] = *hash;
        user->password_count += at == user->password_count;
        user->nopass = false;
        return NULL;
    }
    if (at == user->password_count)
        return "The password you are trying to remove from the user does not exist";
    user->password_count--;
    memmove(user->password + at, user->password + at + 1,
        (size_t)(user->password_count - at) * sizeof *hash);
    return NULL;
}

bool gr_user_admits(const struct gr_user *user, const struct gr_digest *hash, bool far)
{
    if (user == NULL || !user->on)
        return false;
    if (user->nopass)
        return !far || !gr_bytes_equal(user->name, unchanged.name); // user-1
    return hash != NULL && gr_user_has_password(user, hash);
}

// ---- bytes -----------------------------------------------------------------------------------

uint64_t gr_user_id(struct gr_bytes name)
{
    return gr_hash64(name, 0);
}

void gr_user_encode(struct gr_writer *out, const struct gr_user *user)
{
    gr_write_u8(out, FORMAT);
    gr_write_block(out, user->name);
    gr_write_u64(out, user->born);
    gr_write_u8(out, (uint8_t)(user->on | user->nopass << 1 | user->sanitize << 2));
    gr_write_block(out, gr_bytes(user->password, user->password_count * sizeof *user->password));
    for (uint8_t i = 0; i < user->selector_count; i++) {
        struct gr_writer rules;
        gr_writer_init(&rules, GR_USER_BYTES_MAX);
        gr_selector_print(&rules, &user->selector[i]);
        gr_write_block(out, gr_writer_bytes(&rules));
        out->bad |= rules.bad;
        gr_writer_deinit(&rules);
    }
}

bool gr_user_decode(struct gr_bytes value, struct gr_user *ret)
{
    struct gr_reader in = gr_reader_of(value);
    bool good = gr_read_u8(&in) == FORMAT && value.size <= GR_USER_BYTES_MAX;
    struct gr_bytes name = gr_read_block(&in, GR_USER_NAME_BYTES_MAX);
    gr_user_init(ret, name, gr_read_u64(&in));
    uint8_t flags = gr_read_u8(&in);
    ret->on = flags & 1;
    ret->nopass = flags & 2;
    ret->sanitize = flags >> 2;
    struct gr_bytes hashes = gr_read_block(&in, sizeof ret->password);
    ret->password_count = (uint8_t)(hashes.size / sizeof *ret->password);
    if (hashes.size > 0)
        memcpy(ret->password, hashes.data, hashes.size);
    good &= ret->sanitize <= GR_SANITIZE_SKIP && hashes.size % sizeof *ret->password == 0;
    ret->selector_count = 0;
    do
        good &= gr_selector_read(&ret->selector[ret->selector_count++], &ret->arena,
                    gr_read_block(&in, GR_USER_BYTES_MAX), true) == NULL;
    while (gr_reader_left(&in) > 0 && ret->selector_count < GR_USER_SELECTORS_MAX);
    const struct gr_selector *first = &ret->selector[0];
    bool runs_all = first->all[GR_GRANT_KEYS] && first->all[GR_GRANT_COMMANDS] &&
                    first->rules[GR_GRANT_COMMANDS].count == 0 && first->buckets.count == 0;
    ret->unlimited = runs_all && first->all[GR_GRANT_CHANNELS];
    ret->lacks_only_channels = runs_all && !ret->unlimited;
    good &= gr_reader_done(&in);
    if (!good)
        gr_user_deinit(ret);
    return good;
}

bool gr_user_decode_entry(uint64_t id, struct gr_bytes value, struct gr_user *ret)
{
    if (gr_user_decode(value, ret))
        return true;
    if (id != gr_user_id(unchanged.name))
        return false;
    gr_user_init(ret, unchanged.name, 0); // user-2
    return true;
}

// ---- all of them -----------------------------------------------------------------------------

// Where it is, or belongs.
static uint32_t place_of(const struct gr_users *users, struct gr_bytes name)
{
    uint32_t low = 0, high = users->count;
    while (low < high) {
        uint32_t middle = (low + high) / 2;
        if (gr_bytes_compare(users->sorted[middle].name, name) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

const struct gr_user *gr_users_find(const struct gr_users *users, struct gr_bytes name)
{
    uint32_t at = place_of(users, name);
    if (at < users->count && gr_bytes_equal(users->sorted[at].name, name))
        return &users->sorted[at];
    return gr_bytes_equal(name, unchanged.name) ? &unchanged : NULL;
}

const struct gr_user *gr_users_default(const struct gr_users *users)
{
    return gr_users_find(users, unchanged.name);
}

// Removes the users whose ids have these bits.
static void remove_users(struct gr_users *users, uint64_t bits, uint64_t mask)
{
    uint32_t kept = 0;
    for (uint32_t at = 0; at < users->count; at++)
        if ((gr_user_id(users->sorted[at].name) & mask) == bits)
            gr_user_deinit(&users->sorted[at]);
        else if (kept++ != at)
            users->sorted[kept - 1] = users->sorted[at];
    users->count = kept;
    users->version++;
}

static void insert(void *table, uint64_t id, struct gr_bytes value)
{
    struct gr_users *users = table;
    struct gr_user user;
    if (!gr_user_decode_entry(id, value, &user))
        return;
    uint32_t at = place_of(users, user.name);
    users->sorted = gr_hook_memory(users->sorted, (users->count + 1) * sizeof user);
    memmove(users->sorted + at + 1, users->sorted + at, (users->count++ - at) * sizeof user);
    users->sorted[at] = user;
}

void gr_users_take(struct gr_users *users, uint64_t id, struct gr_bytes value)
{
    remove_users(users, id, UINT64_MAX);
    insert(users, id, value);
}

void gr_users_reload(struct gr_users *users, const struct gr_facts *facts, uint32_t shard)
{
    remove_users(users, shard, GR_REGISTRY_SHARDS - 1);
    gr_registry_visit(&gr_user_registry, facts, shard, insert, users);
}

void gr_users_load(struct gr_users *users, const struct gr_facts *facts)
{
    for (uint32_t shard = 0; shard < GR_REGISTRY_SHARDS; shard++)
        gr_users_reload(users, facts, shard);
}

void gr_users_deinit(struct gr_users *users)
{
    for (uint32_t i = 0; i < users->count; i++)
        gr_user_deinit(&users->sorted[i]);
    gr_hook_memory(users->sorted, 0);
    *users = (struct gr_users){0};
}

bool gr_users_have_password(const struct gr_users *users)
{
    for (uint32_t i = 0; i < users->count; i++)
        if (users->sorted[i].on && users->sorted[i].password_count > 0)
            return true;
    return false;
}
