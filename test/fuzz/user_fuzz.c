// Fuzzes users: arbitrary bytes as a user's metadata entry, and arbitrary lines as ACL rules.
//
// The stored form of a user must grant exactly the permissions of the original. The bytes are also read as the
// metadata entry of a pattern of strict keys, and as a catalog of users and of bucket properties.
#include "api/bucket.h"
#include "api/pattern.h"
#include "redis/redis_inside.h"
#include "test/hooks.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void assert_kept(const struct gr_user *user)
{
    const struct gr_bytes one = gr_bytes_text("1"), key = gr_bytes_text("app:a"),
                          word[] = {one, key, one, key, key, key};
    struct gr_writer value;
    struct gr_user kept;
    gr_writer_init(&value, GR_USER_BYTES_MAX);
    gr_user_encode(&value, user);
    if (!value.bad) {
        gr_assert(gr_user_decode(gr_writer_bytes(&value), &kept));
        gr_assert(kept.on == user->on && kept.nopass == user->nopass &&
                  kept.selector_count == user->selector_count);
        for (uint32_t i = 0; i < gr_redis_table_count; i++) {
            const struct gr_redis_spec *top = &gr_redis_table[i];
            const struct gr_attempt attempt = {
                top->sub_count > 0 ? top->sub : top, top, word, GR_COUNT(word), word[1]};
            enum gr_denied why = gr_redis_judge(user, &attempt).why;
            gr_assert(why == gr_redis_judge(&kept, &attempt).why &&
                      (!kept.unlimited || why == GR_DENIED_NOT));
        }
        gr_user_deinit(&kept);
    }
    gr_writer_deinit(&value);
}

// Whatever the cells are, the entries can be read and changed.
static void use_catalog(const struct gr_registry_type *type, struct gr_bytes bytes)
{
    struct gr_facts facts = {};
    struct gr_users users = {};
    struct gr_buckets buckets = {};
    struct gr_arena arena = {};
    uint64_t id = gr_user_id(gr_bytes_text("ann"));
    uint32_t shard = gr_registry_shard(id);
    struct gr_fact fact =
        gr_fact_make(GR_FACT_CATALOG, (uint64_t)type->kind * GR_REGISTRY_SHARDS + shard, 1, bytes);
    if (gr_facts_take(&facts, &fact, false)) {
        gr_assert(!gr_facts_take(&facts, &fact, false));
        gr_users_reload(&users, &facts, shard);
        gr_buckets_reload(&buckets, &facts, shard);
        struct gr_registry_facts made = gr_registry_change(
            type, &facts, &(struct gr_registry_change){.id = id, .actor = 1}, &arena);
        if (made.count > 0)
            (void)gr_facts_take(&facts, &made.fact[0], false);
    }
    gr_arena_deinit(&arena);
    gr_buckets_deinit(&buckets);
    gr_users_deinit(&users);
    gr_facts_deinit(&facts);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    use_catalog(&gr_user_registry, gr_bytes(data, size));
    use_catalog(&gr_bucket_registry, gr_bytes(data, size));
    struct gr_fact fact = gr_fact_make(GR_FACT_PATTERN, 0, 1, gr_bytes(data, size));
    (void)gr_pattern_decode(&fact, &(struct gr_pattern){0});
    struct gr_user user;
    if (gr_user_decode(gr_bytes(data, size), &user)) {
        assert_kept(&user);
        gr_user_deinit(&user);
    }
    gr_user_init(&user, gr_bytes_text("ann"), 1);
    for (size_t at = 0, from = 0; at < size; at++)
        if (data[at] == '\n') {
            (void)gr_user_apply(&user, gr_bytes(data + from, at - from));
            from = at + 1;
        }
    assert_kept(&user);
    gr_user_deinit(&user);
    gr_assert(gr_test_blocks() == 0);
    return 0;
}
