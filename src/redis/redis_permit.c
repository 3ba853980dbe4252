// ACL permission checks for commands, and ACL LOG, which records denials.
//
// Source: redis.io/docs (ACL). Error texts match redis-server 7.0.
//
//   redis_permit-1  Every command is checked here when it is prepared, including commands in
//       MULTI/EXEC blocks and scripts. A single selector of the user must allow the command and all
//       its keys and channels.
//   redis_permit-2  Unlike in Redis, keys that a user may not read are invisible to that user.
//       Commands that scan keys omit them (redis_scan-4). Commands that count or remove all keys at
//       once require access to all keys.
//   redis_permit-3  That selector must also allow every bucket that the command uses. FLUSHALL needs
//       all of them.
//   redis_permit-4  Databases 1 and above need a bucket rule in that selector, or the user's permission to SELECT
//       them. This holds for every command, however it has reached the database. The counts of INFO and GR.HINTS
//       are exempt, as INFO is in Redis.
//
// Owns: the log. Limits: LOG_MAX entries, TEXT_BYTES_MAX per text.
#include <stdio.h>

#include "redis/redis_inside.h"

enum { LOG_MAX = 128, LIKE_MAX = 10, LIKE_MS = 60000, TEXT_BYTES_MAX = 2048 };

// What the command needs of the key that is that word.
static unsigned access_to(const struct gr_attempt *attempt, uint32_t at)
{
    const struct gr_redis_spec *spec = attempt->spec;
    bool reads = spec->key_use == 'w' || (spec->flags & GR_REDIS_TAKES);
    if (spec->key_use == 'e' || spec->key_use == 'r')
        return spec->key_use == 'r' ? GR_ACCESS_READ : 0;
    if (spec->prepare == gr_redis_prepare_copy || spec->prepare == gr_redis_prepare_store ||
        spec->prepare == gr_redis_prepare_zsets)
        return (at == 1) == (spec->prepare == gr_redis_prepare_copy) ? GR_ACCESS_READ
                                                                     : GR_ACCESS_WRITE;
    if (spec->prepare == gr_redis_prepare_zrangestore || spec->prepare == gr_redis_prepare_bitop)
        return at == (uint32_t)spec->first ? GR_ACCESS_WRITE : GR_ACCESS_READ;
    if (spec->prepare == gr_redis_prepare_hll_union && at > 1)
        return GR_ACCESS_READ;
    if (spec->prepare == gr_redis_prepare_rename || spec->prepare == gr_redis_prepare_smove ||
        spec->prepare == gr_redis_prepare_lmove)
        reads = at == 1;
    if (spec->prepare == gr_redis_prepare_set) {
        reads = false;
        for (uint32_t i = 3; i < attempt->count; i++)
            reads |= gr_redis_is(attempt->word[i], "get");
    }
    return reads ? GR_ACCESS_BOTH : GR_ACCESS_WRITE;
}

// The first key that the selector does not reach; NULL: there is none.
static const struct gr_bytes *find_closed(
    const struct gr_selector *selector, const struct gr_attempt *attempt)
{
    static const struct gr_bytes every = {(const uint8_t *)"*", 1};
    uint32_t flags = attempt->spec->flags;
    struct gr_redis_places keys;
    bool writes = (flags & GR_REDIS_WRITE) || attempt->spec->key_use == 'd';
    if ((flags & GR_REDIS_WHOLE) &&
        !gr_selector_reaches(selector, NULL, writes ? GR_ACCESS_WRITE : GR_ACCESS_READ))
        return &every; // redis_permit-2
    if (!gr_redis_places(attempt->spec, attempt->word, attempt->count, &keys))
        return NULL; // it fails for its words
    for (uint32_t i = 0; i < keys.count; i++) {
        uint32_t at = gr_redis_place(&keys, i);
        if (!gr_selector_reaches(selector, &attempt->word[at], access_to(attempt, at)))
            return &attempt->word[at];
    }
    return NULL;
}

// redis_permit-4. `bucket` NULL: every database.
static bool may_select(const struct gr_user *user, const struct gr_bytes *bucket)
{
    struct gr_bytes word[2] = {gr_bytes_text("select")};
    if (bucket != NULL) {
        uint16_t database = gr_bucket_database(*bucket);
        if (database == 0 || database == GR_DATABASE_NAMED)
            return true;
        word[1] = gr_bytes(bucket->data + strlen("db"), bucket->size - strlen("db"));
    }
    const struct gr_redis_spec *select = gr_redis_find(word[0]);
    const struct gr_attempt attempt = {
        .spec = select, .top = select, .word = word, .count = bucket != NULL ? 2 : 1};
    for (uint8_t i = 0; i < user->selector_count; i++)
        if (gr_selector_runs(&user->selector[i], &attempt))
            return true;
    return false;
}

// redis_permit-3, redis_permit-4. `bucket` NULL: every bucket.
static bool enters(
    const struct gr_user *user, const struct gr_selector *selector, const struct gr_bytes *bucket)
{
    return selector->buckets.count > 0 ? gr_selector_enters(selector, bucket)
                                       : may_select(user, bucket);
}

// A bucket that the selector does not allow; its data is NULL if there is none.
static struct gr_bytes find_closed_bucket(const struct gr_user *user,
    const struct gr_selector *selector, const struct gr_attempt *attempt)
{
    const struct gr_redis_spec *spec = attempt->spec;
    const struct gr_bytes none = {0}, *used = &attempt->bucket;
    if (spec->flags & GR_REDIS_ANY_BUCKET) {
        bool is_open = spec->run == gr_redis_run_gr_hints ? gr_selector_enters(selector, NULL)
                                                          : enters(user, selector, NULL);
        return is_open ? none : gr_bytes_text("*");
    }
    if (spec->flags & GR_REDIS_BUCKET)
        used = attempt->count > 2 ? &attempt->word[2] : NULL;
    else if (!(spec->flags & (GR_REDIS_READ | GR_REDIS_WRITE)) && spec->first == 0)
        used = NULL; // the commands of a script are checked one by one
    if (used != NULL && !enters(user, selector, used))
        return *used;
    bool moves = spec->prepare == gr_redis_prepare_move;
    for (uint32_t i = moves ? 2 : 4;
        (moves || spec->prepare == gr_redis_prepare_copy) && i < attempt->count; i++) {
        char name[GR_DECIMAL_BYTES + 3];
        gr_assert(attempt->word != NULL);
        if (!moves && !gr_redis_is(attempt->word[i - 1], "db"))
            continue;
        snprintf(name, sizeof name, "db%.*s", GR_TEXT_SHOWN(attempt->word[i]));
        struct gr_bytes target = gr_bytes_text(strcmp(name, "db0") == 0 ? GR_BUCKET_FIRST : name);
        if (!enters(user, selector, &target))
            return attempt->word[i];
    }
    return none;
}

// The first channel that the selector does not allow; NULL: there is none. Any user may unsubscribe.
static const struct gr_bytes *find_closed_channel(
    const struct gr_selector *selector, const struct gr_attempt *attempt)
{
    const struct gr_redis_spec *spec = attempt->spec;
    bool publishes = spec->run == gr_redis_run_publish || spec->run == gr_redis_run_spublish;
    uint32_t end = publishes ? 2 : spec->run == gr_redis_run_subscribe ? attempt->count : 0;
    for (uint32_t i = 1; i < end; i++)
        if (!gr_selector_hears(selector, attempt->word[i], strcmp(spec->name, "psubscribe") == 0))
            return &attempt->word[i];
    return NULL;
}

struct gr_redis_denial gr_redis_judge(const struct gr_user *user, const struct gr_attempt *attempt)
{
    const struct gr_bytes *key = NULL;
    struct gr_bytes bucket = {0};
    bool lacks_select = false;
    bool has_channels = attempt->spec->flags & GR_REDIS_PUBSUB; // and then no keys
    if (attempt->spec->flags & GR_REDIS_OPEN)
        return (struct gr_redis_denial){0};
    for (uint8_t i = 0; i < user->selector_count; i++) {
        if (!gr_selector_runs(&user->selector[i], attempt))
            continue;
        struct gr_bytes closed_bucket = find_closed_bucket(user, &user->selector[i], attempt);
        if (closed_bucket.data != NULL) {
            bucket = closed_bucket;
            lacks_select = user->selector[i].buckets.count == 0;
            continue;
        }
        const struct gr_bytes *closed = has_channels
                                            ? find_closed_channel(&user->selector[i], attempt)
                                            : find_closed(&user->selector[i], attempt);
        if (closed == NULL)
            return (struct gr_redis_denial){0};
        key = key == NULL || closed > key ? closed : key;
    }
    if (key != NULL)
        return (struct gr_redis_denial){
            .why = has_channels ? GR_DENIED_CHANNEL : GR_DENIED_KEY, .object = *key};
    if (bucket.data != NULL)
        return (struct gr_redis_denial){.why = GR_DENIED_KEY,
            .object = bucket,
            .is_bucket = true,
            .lacks_select = lacks_select};
    return (struct gr_redis_denial){
        .why = GR_DENIED_COMMAND, .object = gr_bytes_text(attempt->spec->name)};
}

static void fail_denied(const struct gr_redis *session, struct gr_redis_command *cmd)
{
    bool key = cmd->denial.why == GR_DENIED_KEY, channel = cmd->denial.why == GR_DENIED_CHANNEL;
    if (gr_redis_is_stranger(session))
        gr_redis_fail_as(cmd, GR_PREFIX_NOAUTH, "Authentication required.");
    else if (session->run.script != NULL)
        gr_redis_fail(cmd, "ERR The user executing the script can't %s",
            key       ? "access at least one of the keys mentioned in the command arguments"
            : channel ? "publish to the channel mentioned in the command"
                      : "run this command or subcommand");
    else if (session->transaction.block)
        gr_redis_fail_as(cmd, GR_PREFIX_NOPERM,
            "ACLs rules changed between the moment the transaction was accumulated and the EXEC call. This command is no longer allowed for the following reason: no permission to %s",
            key       ? "touch the specified keys"
            : channel ? "access one of the channels used as arguments"
                      : "execute the command or subcommand");
    else if (channel)
        gr_redis_fail_as(cmd, GR_PREFIX_NOPERM,
            "this user has no permissions to access one of the channels used as arguments");
    else if (cmd->denial.is_bucket)
        gr_redis_fail_as(cmd, GR_PREFIX_NOPERM,
            "this user has no permissions to access the '%.*s' bucket%s",
            GR_TEXT_SHOWN(cmd->denial.object),
            cmd->denial.lacks_select
                ? "; databases other than 0 need the rule +select or a bucket: rule"
                : "");
    else if (key && (cmd->spec->flags & GR_REDIS_WHOLE))
        gr_redis_fail_as(cmd, GR_PREFIX_NOPERM,
            "this user has no permissions to access all keys, which the '%s' command needs",
            cmd->spec->name);
    else if (key)
        gr_redis_fail_as(cmd, GR_PREFIX_NOPERM,
            "this user has no permissions to access one of the keys used as arguments");
    else
        gr_redis_fail_as(cmd, GR_PREFIX_NOPERM,
            "this user has no permissions to run the '%s' command", cmd->spec->name);
    if (cmd->spec->run == gr_redis_run_exec && session->run.script == NULL)
        gr_redis_fail(cmd, "EXECABORT Transaction discarded because of: %s%.*s",
            gr_prefix_text(cmd->prefix), (int)cmd->error.size, (const char *)cmd->error.data);
}

bool gr_redis_permit(struct gr_redis *session, struct gr_redis_command *cmd)
{
    if (session->user->lacks_only_channels && !(cmd->spec->flags & GR_REDIS_PUBSUB))
        return true;
    if (session->caller.mode == GR_API_TRUSTED && !gr_redis_is_stranger(session))
        return true;
    cmd->denial = gr_redis_judge(session->user,
        &(struct gr_attempt){cmd->spec, cmd->top, cmd->arg, cmd->arg_count, gr_redis_bucket(cmd)});
    if (cmd->denial.why != GR_DENIED_NOT)
        fail_denied(session, cmd);
    return cmd->denial.why == GR_DENIED_NOT;
}

// redis_permit-2.
bool gr_redis_sees(
    const struct gr_redis *session, const struct gr_redis_command *cmd, const struct gr_key *key)
{
    const struct gr_attempt attempt = {.spec = cmd->spec, .top = cmd->top};
    const struct gr_bytes *bucket = key != NULL ? &key->bucket : NULL;
    // Other commands that ask for all keys stay in their own bucket, or only count (redis_permit-4).
    bool names_buckets = key != NULL || (cmd->spec->flags & GR_REDIS_BUCKET);
    for (uint8_t i = 0; i < session->user->selector_count; i++) {
        const struct gr_selector *selector = &session->user->selector[i];
        if (gr_selector_reaches(selector, key != NULL ? &key->key : NULL, GR_ACCESS_READ) &&
            (names_buckets ? enters(session->user, selector, bucket)
                           : gr_selector_enters(selector, NULL)) &&
            gr_selector_runs(selector, &attempt))
            return true;
    }
    return false;
}

// ---- ACL LOG ---------------------------------------------------------------------------------

struct entry {
    struct gr_list_node link; // the newest is the last
    struct gr_arena arena;
    struct gr_redis_denial denial;
    const char *context;
    struct gr_bytes user, client;
    int64_t count;
    struct gr_wall at;
};

static void drop(struct gr_list *log, struct gr_list_node *link)
{
    gr_list_remove(log, link);
    gr_arena_deinit(&((struct entry *)link)->arena);
    gr_hook_memory(link, 0);
}

void gr_redis_forget_denials(struct gr_redis_shared *shared)
{
    while (shared->denials.first != NULL)
        drop(&shared->denials, shared->denials.first);
}

static struct gr_bytes keep(struct entry *entry, struct gr_bytes text)
{
    return gr_arena_copy(&entry->arena, gr_bytes(text.data, GR_MIN(text.size, TEXT_BYTES_MAX)));
}

static bool is_like(const struct entry *old, const struct entry *new)
{
    return old->denial.why == new->denial.why && strcmp(old->context, new->context) == 0 &&
           new->at.ms - old->at.ms <= LIKE_MS &&
           gr_bytes_equal(old->denial.object, new->denial.object) &&
           gr_bytes_equal(old->user, new->user);
}

void gr_redis_note_denial(
    struct gr_redis *session, const struct gr_redis_denial *denial, struct gr_bytes user)
{
    struct gr_list *log = &session->host.shared->denials;
    struct entry *entry = gr_hook_memory(NULL, sizeof *entry);
    *entry = (struct entry){
        .denial.why = denial->why, .count = 1, .at = session->host.wall(session->host.host)};
    entry->context = session->run.script != NULL                         ? "lua"
                     : session->batch.open || session->transaction.block ? "multi"
                                                                         : "toplevel";
    entry->denial.object = keep(entry, denial->object);
    entry->user = keep(entry, user);
    struct gr_writer line;
    gr_writer_init(&line, TEXT_BYTES_MAX);
    gr_redis_print_client(&line, session, entry->at);
    entry->client = keep(entry, gr_bytes(line.data, line.size - 1));
    gr_writer_deinit(&line);
    struct gr_list_node *at = log->last;
    for (int i = 0; at != NULL && i < LIKE_MAX; i++, at = at->before)
        if (is_like((struct entry *)at, entry)) {
            entry->count += ((struct entry *)at)->count;
            drop(log, at);
            break;
        }
    gr_list_append(log, &entry->link);
    if (log->count > LOG_MAX)
        drop(log, log->first);
    session->host.shared->traffic.counters.denied[denial->why]++;
}

static void reply_entry(const struct gr_resp *resp, const struct entry *entry, struct gr_wall now)
{
    static const char *const reason[GR_DENIED_KINDS] = {"", "auth", "command", "key", "channel"};
    gr_resp_map(resp, 7);
    gr_resp_entry_integer(resp, "count", entry->count);
    gr_resp_entry_text(resp, "reason", reason[entry->denial.why]);
    gr_resp_entry_text(resp, "context", entry->context);
    gr_resp_text(resp, "object");
    gr_resp_bulk(resp, entry->denial.object);
    gr_resp_text(resp, "username");
    gr_resp_bulk(resp, entry->user);
    gr_resp_text(resp, "age-seconds");
    gr_resp_double(resp, (double)(now.ms - entry->at.ms) / 1000);
    gr_resp_text(resp, "client-info");
    gr_resp_bulk(resp, entry->client);
}

GR_REDIS_RUN(acl_log)
{
    const struct gr_list *log = &session->host.shared->denials;
    int64_t count = 10;
    if (!gr_redis_acl_has_one(cmd))
        return;
    if (cmd->arg_count == 3 && gr_redis_is(cmd->arg[2], "reset")) {
        gr_redis_forget_denials(session->host.shared);
        gr_redis_run_ok(session, cmd);
    } else if (cmd->arg_count == 2 || gr_redis_integer(cmd, cmd->arg[2], &count)) {
        struct gr_resp resp = gr_redis_reply(session, cmd);
        count = GR_MIN(GR_MAX(count, 0), (int64_t)log->count);
        gr_resp_array(&resp, (size_t)count);
        for (const struct gr_list_node *at = log->last; count-- > 0; at = at->before)
            reply_entry(&resp, (const struct entry *)at, session->host.wall(session->host.host));
    }
}
