// The ACL command. The host stores users for the whole cluster.
//
// Source: redis.io/commands/acl. Error texts match redis-server 7.0.
//
//   redis_acl-1  SETUSER modifies a copy of the user. The copy replaces the user only if every rule
//       is valid.
//   redis_acl-2  Replies show a password only as its slow hash. The `#` and `!` rules accept the
//       SHA-256 of a password, as in Redis, or one of the hashes shown for that user. `#argon2id:` adds a slow hash as it is, for a restore.
//
// Owns nothing. Limits: RULES_BYTES_MAX and HASHES_MAX per SETUSER.
#include <openssl/rand.h>

#include "redis/redis_inside.h"

enum { RULES_BYTES_MAX = 64 << 10, HASHES_MAX = 2 * GR_USER_PASSWORDS_MAX, BITS_MAX = 4096 };

#define SHOWN(bytes)                                                                               \
    (int)GR_MIN((bytes).size, 128), (bytes).size > 0 ? (const char *)(bytes).data : ""

static const char digits[] = "0123456789abcdef";

static const struct gr_user *find(const struct gr_redis *session, struct gr_bytes name)
{
    return gr_users_find(&session->host.shared->users, name);
}

bool gr_redis_acl_has_one(struct gr_redis_command *cmd)
{
    char name[16] = "";
    if (cmd->arg_count <= 3)
        return true;
    for (size_t i = 0; i < sizeof name - 1 && cmd->top->name[i] != 0; i++)
        name[i] = (char)(cmd->top->name[i] - 'a' + 'A');
    gr_redis_fail(cmd,
        "ERR unknown subcommand or wrong number of arguments for '%.*s'. Try %s HELP.",
        SHOWN(cmd->arg[1]), name);
    return false;
}

// ---- changing --------------------------------------------------------------------------------

bool gr_redis_is_password(struct gr_bytes rule)
{
    return rule.size > 0 && rule.data[0] != 0 && strchr("><#!", rule.data[0]) != NULL;
}

static bool read_digest(struct gr_bytes text, struct gr_digest *ret)
{
    if (text.size != 2 * sizeof ret->byte)
        return false;
    for (size_t i = 0; i < text.size; i++) {
        const char *digit = strchr(digits, text.data[i]);
        if (digit == NULL || *digit == 0)
            return false;
        ret->byte[i / 2] = (uint8_t)(ret->byte[i / 2] << 4 | (digit - digits));
    }
    return true;
}

// redis_acl-2. NULL: done, or the command waits.
static const char *apply_password(struct gr_redis *session, struct gr_redis_command *cmd,
    struct gr_user *user, struct gr_bytes rule)
{
    uint8_t mark = rule.data[0];
    struct gr_bytes text = gr_bytes(rule.data + 1, rule.size - 1);
    bool is_slow_hash = gr_text_begins(rule, "#argon2id:");
    if (is_slow_hash)
        (void)gr_text_cut(&text, ':');
    struct gr_redis_password password = {.user = user->name, .digest = gr_digest_of(text)};
    if ((mark == '#' || mark == '!') && !read_digest(text, &password.digest))
        return "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters";
    const struct gr_user *before = find(session, user->name);
    const struct gr_digest *hash =
        is_slow_hash || (before != NULL && gr_user_has_password(before, &password.digest))
            ? &password.digest
            : gr_redis_hash(session, cmd, &password);
    return hash == NULL ? NULL : gr_user_set_password(user, hash, mark == '>' || mark == '#');
}

// The rule that begins at arg[*at]: a selector may go over several words. False: failed.
static bool next_rule(struct gr_redis_command *cmd, uint32_t *at, struct gr_writer *rule)
{
    struct gr_bytes first = cmd->arg[(*at)++];
    gr_writer_clear(rule);
    gr_write_bytes(rule, first);
    while (rule->size > 0 && rule->data[0] == '(' && rule->data[rule->size - 1] != ')') {
        if (*at == cmd->arg_count) {
            gr_redis_fail(
                cmd, "ERR Unmatched parenthesis in acl selector starting at '%.*s'.", SHOWN(first));
            return false;
        }
        gr_write_u8(rule, ' ');
        gr_write_bytes(rule, cmd->arg[(*at)++]);
    }
    return true;
}

static void apply_rules(
    struct gr_redis *session, struct gr_redis_command *cmd, struct gr_user *user)
{
    struct gr_writer text;
    gr_writer_init(&text, RULES_BYTES_MAX);
    for (uint32_t at = 3;
        at < cmd->arg_count && !cmd->failed && !cmd->waiting && next_rule(cmd, &at, &text);) {
        struct gr_bytes rule = gr_writer_bytes(&text);
        const char *why = gr_redis_is_password(rule) ? apply_password(session, cmd, user, rule)
                                                     : gr_user_apply(user, rule);
        if (why != NULL)
            gr_redis_fail(cmd, "ERR Error in ACL SETUSER modifier '%.*s': %s", SHOWN(rule), why);
    }
    gr_writer_deinit(&text);
}

GR_REDIS_PREPARE(acl_setuser)
{
    (void)session;
    size_t bytes = 0, hashes = 0;
    for (uint32_t i = 3; i < cmd->arg_count; i++) {
        bytes += cmd->arg[i].size + 1;
        hashes += gr_redis_is_password(cmd->arg[i]);
    }
    if (cmd->arg[2].size > GR_USER_NAME_BYTES_MAX)
        gr_redis_fail(cmd, "ERR Usernames can't be longer than %d bytes", GR_USER_NAME_BYTES_MAX);
    else if (gr_redis_has_space(cmd->arg[2]))
        gr_redis_fail(cmd, "ERR Usernames can't contain spaces or null characters");
    else if (bytes > RULES_BYTES_MAX || hashes > HASHES_MAX)
        gr_redis_fail(cmd, "ERR ACL SETUSER accepts at most %d KiB of rules and %d password rules",
            RULES_BYTES_MAX >> 10, HASHES_MAX);
}

// The change is on record first: whoever makes it may be gone afterwards.
static void keep(struct gr_redis *session, struct gr_redis_command *cmd,
    const struct gr_registry_change *change, uint32_t count)
{
    char why[GR_GUARD_WHY_BYTES];
    gr_redis_audit(session, cmd, "users", "");
    if (!session->host.guard->keep(session->host.host, &gr_user_registry, change, count, why))
        gr_redis_fail_foreign(cmd, gr_bytes_text(why));
    gr_redis_confirm(session);
}

GR_REDIS_RUN(acl_setuser)
{
    const struct gr_user *before = find(session, cmd->arg[2]);
    struct gr_user user;
    struct gr_writer value;
    gr_writer_init(&value, GR_USER_BYTES_MAX);
    if (before != NULL) // redis_acl-1
        gr_user_encode(&value, before);
    if (!gr_user_decode(gr_writer_bytes(&value), &user))
        gr_user_init(&user, cmd->arg[2], gr_random_next(&session->random));
    apply_rules(session, cmd, &user);
    if (!cmd->failed && !cmd->waiting) {
        gr_writer_clear(&value);
        gr_user_encode(&value, &user);
        if (value.bad)
            gr_redis_fail(
                cmd, "ERR the user's rules exceed the limit of %d KiB", GR_USER_BYTES_MAX >> 10);
        else if (before == NULL && session->host.shared->users.count >= GR_USERS_MAX)
            gr_redis_fail(cmd,
                "ERR the cluster has reached the limit of %d users; delete one first",
                GR_USERS_MAX);
        else
            keep(session, cmd,
                &(struct gr_registry_change){.id = gr_user_id(user.name),
                    .value = gr_writer_bytes(&value),
                    .stated = user.revoked},
                1);
        if (!cmd->failed)
            gr_redis_run_ok(session, cmd);
    }
    gr_writer_deinit(&value);
    gr_user_deinit(&user);
}

GR_REDIS_RUN(acl_deluser)
{
    const struct gr_users *users = &session->host.shared->users;
    uint32_t before = users->count;
    struct gr_registry_change *deletion =
        gr_arena_array(&cmd->arena, struct gr_registry_change, cmd->arg_count);
    uint32_t count = 0;
    for (uint32_t i = 2; i < cmd->arg_count && !cmd->failed; i++) {
        const struct gr_user *user = find(session, cmd->arg[i]);
        if (user == gr_users_default(users))
            gr_redis_fail(cmd, "ERR The 'default' user cannot be removed");
        if (user != NULL)
            deletion[count++] = (struct gr_registry_change){.id = gr_user_id(user->name)};
    }
    if (count > 0 && !cmd->failed)
        keep(session, cmd, deletion, count);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (!cmd->failed)
        gr_resp_integer(&resp, before - users->count);
}

// ---- showing ---------------------------------------------------------------------------------

static void print_hex(struct gr_writer *to, const uint8_t *bytes, size_t count)
{
    for (size_t i = 0; i < count; i++)
        gr_write_u8(to, (uint8_t)digits[bytes[i / 2] >> (i % 2 ? 0 : 4) & 15]);
}

static uint32_t flags_of(const struct gr_user *user, const char *ret[3])
{
    uint32_t count = 0;
    ret[count++] = user->on ? "on" : "off";
    if (user->nopass)
        ret[count++] = "nopass";
    if (user->sanitize != GR_SANITIZE_UNSAID)
        ret[count++] = user->sanitize == GR_SANITIZE ? "sanitize-payload" : "skip-sanitize-payload";
    return count;
}

// Without a space that it begins with. `text` is empty afterwards.
static void reply_text(const struct gr_resp *resp, struct gr_writer *text)
{
    if (text->size > 0 && text->data[0] == ' ')
        gr_writer_consume(text, 1);
    gr_resp_bulk(resp, gr_writer_bytes(text));
    gr_writer_deinit(text);
}

static void reply_selector(
    const struct gr_resp *resp, const struct gr_selector *selector, struct gr_writer *text)
{
    static const char *const name[GR_GRANTS] = {"keys", "channels", "commands"};
    static const enum gr_grant order[] = {GR_GRANT_COMMANDS, GR_GRANT_KEYS, GR_GRANT_CHANNELS};
    for (size_t i = 0; i < GR_COUNT(order); i++) {
        gr_resp_text(resp, name[order[i]]);
        gr_selector_print_part(text, selector, order[i]);
        reply_text(resp, text);
    }
    if (selector->buckets.count > 0) {
        gr_resp_text(resp, "buckets");
        gr_selector_print_buckets(text, selector);
        reply_text(resp, text);
    }
}

GR_REDIS_RUN(acl_getuser)
{
    const struct gr_user *user = find(session, cmd->arg[2]);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (user == NULL) {
        gr_resp_null(&resp);
        return;
    }
    struct gr_writer text;
    const char *flag[3];
    uint32_t flags = flags_of(user, flag);
    gr_writer_init(&text, RULES_BYTES_MAX);
    gr_resp_map(&resp, 3u + GR_GRANTS + (user->selector[0].buckets.count > 0));
    gr_resp_text(&resp, "flags");
    gr_resp_set(&resp, flags);
    for (uint32_t i = 0; i < flags; i++)
        gr_resp_text(&resp, flag[i]);
    gr_resp_text(&resp, "passwords");
    gr_resp_array(&resp, user->password_count);
    for (uint8_t i = 0; i < user->password_count; i++) {
        print_hex(&text, user->password[i].byte, 2 * sizeof user->password[i]);
        reply_text(&resp, &text);
    }
    reply_selector(&resp, &user->selector[0], &text);
    gr_resp_text(&resp, "selectors");
    gr_resp_array(&resp, user->selector_count - 1u);
    for (uint8_t i = 1; i < user->selector_count; i++) {
        gr_resp_map(&resp, GR_GRANTS + (user->selector[i].buckets.count > 0));
        reply_selector(&resp, &user->selector[i], &text);
    }
}

static void reply_line(const struct gr_resp *resp, const struct gr_user *user)
{
    struct gr_writer text;
    const char *flag[3];
    gr_writer_init(&text, RULES_BYTES_MAX);
    gr_redis_print(&text, "user ");
    gr_write_bytes(&text, user->name);
    for (uint32_t i = 0, flags = flags_of(user, flag); i < flags; i++)
        gr_redis_print(&text, " %s", flag[i]);
    for (uint8_t i = 0; i < user->password_count; i++) {
        gr_redis_print(&text, " #");
        print_hex(&text, user->password[i].byte, 2 * sizeof user->password[i]);
    }
    gr_selector_print(&text, &user->selector[0]);
    for (uint8_t i = 1; i < user->selector_count; i++) {
        gr_write_u8(&text, ' ');
        size_t space = text.size;
        gr_selector_print(&text, &user->selector[i]);
        text.data[space] = '(';
        gr_write_u8(&text, ')');
    }
    reply_text(resp, &text);
}

// ACL LIST, ACL USERS
GR_REDIS_RUN(acl_list)
{
    const struct gr_users *users = &session->host.shared->users;
    const struct gr_user *extra = gr_users_default(users);
    for (uint32_t i = 0; i < users->count; i++)
        extra = extra == &users->sorted[i] ? NULL : extra;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, users->count + (extra != NULL));
    for (uint32_t i = 0; i < users->count || extra != NULL;) {
        const struct gr_user *user = extra;
        if (extra == NULL ||
            (i < users->count && gr_bytes_compare(users->sorted[i].name, extra->name) < 0))
            user = &users->sorted[i++];
        else
            extra = NULL;
        if (gr_redis_is(cmd->arg[1], "list"))
            reply_line(&resp, user);
        else
            gr_resp_bulk(&resp, user->name);
    }
}

GR_REDIS_RUN(acl_whoami)
{
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_bulk(&resp, session->user->name);
}

// ---- helping ---------------------------------------------------------------------------------

// How many commands it has; `resp` NULL: only that.
static size_t reply_category(const struct gr_resp *resp, uint32_t category)
{
    size_t count = 0;
    for (const struct gr_redis_spec *top = gr_redis_table;
        top < gr_redis_table + gr_redis_table_count; top++)
        for (int i = -1; i < top->sub_count; i++) {
            const struct gr_redis_spec *spec = i < 0 ? top : &top->sub[i];
            bool has = gr_redis_granted_by(spec) & category;
            count += has;
            if (has && resp != NULL)
                gr_resp_text(resp, spec->name);
        }
    return count;
}

GR_REDIS_RUN(acl_cat)
{
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (!gr_redis_acl_has_one(cmd))
        return;
    if (cmd->arg_count == 2) {
        gr_resp_array(&resp, GR_REDIS_CATEGORIES);
        for (size_t i = 0; i < GR_REDIS_CATEGORIES; i++)
            gr_resp_text(&resp, gr_redis_category_list[i].name + 1);
        return;
    }
    uint32_t category = gr_redis_category(cmd->arg[2]);
    if (category == 0) {
        gr_redis_fail(cmd, "ERR Unknown category '%.*s'", SHOWN(cmd->arg[2]));
        return;
    }
    gr_resp_array(&resp, reply_category(NULL, category));
    (void)reply_category(&resp, category);
}

static void reply_denial(const struct gr_resp *resp, struct gr_redis_denial denial)
{
    bool key = denial.why == GR_DENIED_KEY, channel = denial.why == GR_DENIED_CHANNEL;
    struct gr_writer text;
    if (denial.why == GR_DENIED_NOT) {
        gr_resp_simple(resp, "OK");
        return;
    }
    gr_writer_init(&text, denial.object.size + 1024);
    gr_redis_print(
        &text, "This user has no permissions to %s the '", key || channel ? "access" : "run");
    gr_write_bytes(&text, denial.object);
    gr_redis_print(&text, "' %s",
        denial.is_bucket ? "bucket"
        : key            ? "key"
        : channel        ? "channel"
                         : "command");
    reply_text(resp, &text);
}

GR_REDIS_RUN(acl_dryrun)
{
    const struct gr_user *user = find(session, cmd->arg[2]);
    const struct gr_redis_spec *top = gr_redis_find(cmd->arg[3]);
    struct gr_attempt attempt = {top, top, cmd->arg + 3, cmd->arg_count - 3, gr_redis_bucket(cmd)};
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (top != NULL && top->sub_count > 0 && attempt.count > 1)
        attempt.spec = gr_redis_find_sub(top, attempt.word[1]);
    if (user == NULL)
        gr_redis_fail(cmd, "ERR User '%.*s' not found", SHOWN(cmd->arg[2]));
    else if (attempt.spec == NULL)
        gr_redis_fail(cmd, "ERR Command '%.*s' not found", SHOWN(cmd->arg[3]));
    else if (!gr_redis_arity_fits(attempt.spec, attempt.count))
        gr_redis_fail(cmd, "ERR wrong number of arguments for '%s' command", attempt.spec->name);
    else
        reply_denial(&resp, gr_redis_judge(user, &attempt));
}

GR_REDIS_RUN(acl_genpass)
{
    int64_t bits = 256;
    if (!gr_redis_acl_has_one(cmd) ||
        (cmd->arg_count == 3 && !gr_redis_integer(cmd, cmd->arg[2], &bits)))
        return;
    if (bits <= 0 || bits > BITS_MAX) {
        gr_redis_fail(cmd,
            "ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up to %d",
            BITS_MAX);
        return;
    }
    uint8_t bytes[BITS_MAX / 8];
    struct gr_writer text;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_assert(RAND_bytes(bytes, sizeof bytes) == 1);
    gr_writer_init(&text, BITS_MAX);
    print_hex(&text, bytes, (size_t)(bits + 3) / 4);
    reply_text(&resp, &text);
}
