// The connection policy by source address, and the storage of users, bucket properties and the CA as
// cluster metadata; see guard.h.
//
//   guard-1  Non-loopback connections require TLS and a password, unless `insecure = yes` or `tls =
//       optional` is set. With `tls = required`, plaintext is refused from all addresses.
//   guard-2  A node that is reachable from other hosts does not start without a certificate and a
//       user with a password, unless `insecure = yes` is set. It first tries to fetch the missing
//       items from other members.
//   guard-3  Changes of the CA are last-write-wins. Their versions are cluster timestamps.
//   guard-4  The previous CA can be retired only while every member is reachable.
#include <stdio.h>
#include <unistd.h>

#include "shell/inside.h"
#include "shell/membership/facts.h"
#include "shell/membership/switch.h"
#include "shell/os/file.h"
#include "shell/os/log_format.h"
#include "shell/security/authority.h"
#include "shell/security/password.h"
#include "shell/server.h"

static bool tls_is(const struct gr_server *server, const char *choice)
{
    return gr_config_is(server->config, GR_SETTING_TLS, choice);
}

bool gr_guard_is_far(const struct gr_server *server, bool loopback)
{
    return !loopback && !gr_config_is_lenient(server->config);
}

bool gr_guard_takes_plain(const struct gr_server *server, bool loopback)
{
    return !gr_guard_is_far(server, loopback) && !tls_is(server, "required");
}

void gr_guard_info(const struct gr_server *server, struct gr_metrics *info)
{
    info->tls = server->trust.peers == NULL           ? "off"
                : tls_is(server, "required")          ? "required"
                : gr_guard_takes_plain(server, false) ? "optional"
                                                      : "on";
    info->insecure = gr_config_flag(server->config, GR_SETTING_INSECURE);
    info->plain_links = gr_links_plain(server);
    info->plain_clients = server->clients.plain;
    info->tls_ends = gr_trust_ends(server);
    info->tls_ends_soon = gr_trust_ends_soon(server);
    info->tls_rotating = server->trust.rotating;
    for (uint8_t i = 0; i < server->cluster.secrets.count; i++)
        info->secret[i] = server->cluster.secrets.secret[i].number;
    info->metadata_isolated = gr_spread_is_isolated(server);
    info->secret_awaits = gr_secrets_awaited(server);
}

// ---- news ------------------------------------------------------------------------------------

void gr_guard_learned(struct gr_server *server, const struct gr_fact *fact)
{
    char why[GR_WHY_BYTES];
    struct gr_redis_shared *shared = &server->clients.shared;
    int of_users = gr_registry_shard_of(&gr_user_registry, fact->kind, fact->key);
    int of_buckets = gr_registry_shard_of(&gr_bucket_registry, fact->kind, fact->key);
    if (of_users >= 0) {
        gr_users_reload(&shared->users, &server->talks.members.facts, (uint32_t)of_users);
        server->guard_clients.users_changed(server);
    } else if (of_buckets >= 0) {
        gr_buckets_reload(&shared->buckets, &server->talks.members.facts, (uint32_t)of_buckets);
    } else if (fact->kind == GR_FACT_AUTHORITY && !gr_trust_load(server, why)) {
        gr_log(GR_LOG_ERROR, "%s", why);
    }
}

static void audit_loaded(struct gr_server *server, const struct gr_fact *fact, const char *member)
{
    const char *source = member[0] != 0 ? "received from a member" : "loaded from the file ACCESS";
    char what[GR_WHY_BYTES];
    struct gr_user user;
    if (fact->kind == GR_FACT_AUTHORITY) {
        snprintf(what, sizeof what, "the cluster CA was %s", source);
    } else if (fact->kind == GR_FACT_CATALOG) {
        if (gr_registry_shard_of(&gr_user_registry, fact->kind, fact->key) < 0)
            return;
        snprintf(what, sizeof what, "changes of users were %s", source);
    } else if (gr_user_decode(fact->value, &user)) {
        snprintf(what, sizeof what, "user %.*s was %s", (int)user.name.size,
            (const char *)user.name.data, source);
        gr_user_deinit(&user);
    } else {
        snprintf(what, sizeof what, "the deletion of a user was %s", source);
    }
    gr_audit_change(
        server, &(struct gr_audit_event){fact->kind == GR_FACT_AUTHORITY ? "tls" : "users",
                    gr_bytes_text(""), member, gr_bytes_text(what)});
}

// What `gramme tls init`, or joining, has left for this node. `member` is the address of the node
// that sent it, or "".
static bool take_access(struct gr_server *server, const char *member, char *why)
{
    char path[GR_DATADIR_PATH_BYTES];
    struct gr_arena arena = {0};
    struct gr_fact *fact = NULL;
    uint32_t count = 0;
    gr_datadir_file(server->datadir.path, GR_FILE_ACCESS, path);
    enum gr_err err = gr_facts_read(path, &arena, &fact, &count, why, GR_WHY_BYTES);
    for (uint32_t i = 0; i < count; i++)
        if (gr_talks_say(server, &fact[i]))
            audit_loaded(server, &fact[i], member);
    gr_arena_deinit(&arena);
    if (err == GR_OK && gr_roster_save_now(server, why, GR_WHY_BYTES) == GR_OK)
        (void)unlink(path); // else it is old news at the next start
    return err == GR_OK || err == GR_ERR_NOT_FOUND;
}

void gr_guard_reload(struct gr_server *server)
{
    char why[GR_WHY_BYTES];
    if (!take_access(server, "", why) || !gr_trust_load(server, why))
        gr_log(GR_LOG_ERROR, "SIGHUP: %s The current certificate remains in use", why);
    else
        gr_log(GR_LOG_INFO, "SIGHUP: %s",
            server->trust.peers != NULL ? "certificates reloaded" : "no certificates to reload");
}

// ---- the start -------------------------------------------------------------------------------

// guard-2. NULL: nothing.
static const char *lacks(const struct gr_server *server, const char *exposed)
{
    bool guarded = exposed != NULL && !gr_config_flag(server->config, GR_SETTING_INSECURE);
    if (server->trust.peers == NULL && (guarded || tls_is(server, "required")))
        return tls_is(server, "off") ? "tls = off" : "TLS is not configured";
    return guarded && !gr_users_have_password(&server->clients.shared.users)
               ? "no user has a password"
               : NULL;
}

static int refuse(const char *exposed, const char *lack, const char *asked)
{
    char text[2 * GR_WHY_BYTES];
    snprintf(text, sizeof text,
        "%s%s, but %s.\n"
        "  On the first node, with the server's settings, run:  gramme tls init\n"
        "  When that node is up, run for each additional node:  gramme token create\n"
        "  Then start the additional node with --join TOKEN.\n"
        "  Alternatively, listen on 127.0.0.1, or set insecure = yes on a trusted network.%s%s",
        exposed != NULL ? exposed : "tls = required",
        exposed != NULL ? " is reachable from other hosts" : "", lack, asked[0] != 0 ? "\n  " : "",
        asked);
    return gr_prepare_complain(GR_SERVER_USAGE, text);
}

int gr_guard_open(struct gr_server *server, const char *exposed)
{
    char why[GR_WHY_BYTES], asked[GR_WHY_BYTES] = "", member[GR_CONFIG_TEXT_MAX];
    server->metadata_actor = gr_random_next(&server->random) | 1;
    server->clients.shared.pepper_id = gr_password_pepper_id(&server->cluster);
    gr_users_load(&server->clients.shared.users, &server->talks.members.facts);
    gr_buckets_load(&server->clients.shared.buckets, &server->talks.members.facts);
    if (!gr_audit_open(server, why))
        return gr_prepare_complain(GR_SERVER_USAGE, why);
    // A data directory that has missed a rotation of the secret knows only a CA that is gone.
    if (!gr_trust_fits(server, &server->cluster) && gr_join_by_secret(server, member, asked) &&
        !take_access(server, member, why))
        return gr_prepare_complain(GR_SERVER_FAILED, why);
    if (!gr_trust_load(server, why))
        return gr_prepare_complain(GR_SERVER_USAGE, why);
    // One that is put back from a copy may know only a CA that is gone.
    bool asks = server->trust.made.ms != 0 && !gr_config_is(server->config, GR_SETTING_JOIN, "");
    bool good = take_access(server, "", why);
    asks |= lacks(server, exposed) != NULL ||
            (server->trust.peers == NULL && tls_is(server, "optional"));
    if (good && asks && !tls_is(server, "off") && gr_join_by_secret(server, member, asked))
        good = take_access(server, member, why);
    if (!good)
        return gr_prepare_complain(GR_SERVER_FAILED, why);
    if (lacks(server, exposed) != NULL)
        return refuse(exposed, lacks(server, exposed), asked);
    if (exposed != NULL && gr_guard_takes_plain(server, false))
        gr_log(GR_LOG_WARN, "%s: this node accepts plaintext connections from other hosts",
            tls_is(server, "optional") ? "tls = optional" : "insecure = yes");
    return GR_SERVER_OK;
}

// ---- for the Redis face ----------------------------------------------------------------------

static bool fail(char *why, const char *word, const char *text)
{
    snprintf(why, GR_GUARD_WHY_BYTES, "%s %.400s", word, text);
    return false;
}

static bool fail_full(char *why)
{
    return fail(why, "ERR", "the cluster metadata is full");
}

// guard-3.
static bool say_authority(struct gr_server *server, struct gr_bytes value, char *why)
{
    const struct gr_known *known =
        gr_facts_find(&server->talks.members.facts, GR_FACT_AUTHORITY, 0);
    uint64_t version = GR_MAX((uint64_t)gr_talks_time(server).ms, known->version + 1);
    struct gr_fact fact = gr_fact_make(GR_FACT_AUTHORITY, 0, version, value);
    return (version <= GR_FACT_VERSION_MAX && gr_talks_say(server, &fact)) || fail_full(why);
}

static bool save(struct gr_server *server, char *why)
{
    char trouble[GR_WHY_BYTES];
    if (gr_roster_save_now(server, trouble, sizeof trouble) == GR_OK)
        return true;
    gr_roster_save(server, 1000);
    return fail(why,
        "INCOMPLETE the change is in effect but is not yet saved on this node's disk:", trouble);
}

// registry-2. Whole entries are never removed, and they must leave room for the other facts.
static bool has_room_for_entry(const struct gr_server *server, enum gr_fact_kind kind, uint64_t id)
{
    const struct gr_facts *facts = &server->talks.members.facts;
    uint32_t count = 0;
    for (const struct gr_known *known = NULL; (known = gr_facts_next(facts, kind, known)) != NULL;)
        count++;
    return count < (kind == GR_FACT_USER ? (uint32_t)GR_USERS_MAX : (uint32_t)GR_BUCKETS_MAX) ||
           gr_facts_find(facts, kind, id) != NULL;
}

static bool change_entry(struct gr_server *server, const struct gr_registry_type *type,
    struct gr_registry_change change, char *why)
{
    change.time_ms = (uint64_t)gr_talks_time(server).ms;
    change.actor = gr_switch_spoken(server) >= GR_SPOKEN_METADATA ? server->metadata_actor : 0;
    if (change.actor == 0 && !has_room_for_entry(server, type->kind, change.id))
        return fail(why, "ERR",
            "deleted users and buckets count toward their limits until the upgrade is complete; "
            "reuse a name, or see `gramme status`");
    struct gr_arena arena = {};
    struct gr_registry_facts made =
        gr_registry_change(type, &server->talks.members.facts, &change, &arena);
    bool is_taken = made.count > 0;
    for (uint32_t i = 0; i < made.count && is_taken; i++)
        is_taken = gr_talks_say(server, &made.fact[i]);
    gr_arena_deinit(&arena);
    return is_taken || fail_full(why);
}

static bool keep(void *host, const struct gr_registry_type *type,
    const struct gr_registry_change *change, uint32_t count, char *why)
{
    for (uint32_t i = 0; i < count; i++)
        if (!change_entry(host, type, change[i], why))
            return false;
    return save(host, why);
}

// guard-4.
static bool may_retire(const struct gr_server *server, char *why)
{
    const struct gr_ring *ring = &server->roster.ring;
    for (uint16_t m = 1; m < ring->member_count; m++)
        if (!ring->member[m].out && gr_links_version(server, m) == 0) {
            snprintf(why, GR_GUARD_WHY_BYTES,
                "ERR %s is unreachable and may know only the previous CA; start it or remove it "
                "from the cluster",
                ring->member[m].name);
            return false;
        }
    return true;
}

static bool change_authority(
    struct gr_server *server, struct gr_authority *authority, bool rotates, char *why)
{
    if (rotates == (authority->former != NULL))
        return fail(why, "ERR",
            rotates ? "the previous CA is still trusted; run `gramme tls retire` first"
                    : "there is no previous CA to retire; run `gramme tls rotate` first");
    const char *awaited = gr_secrets_awaited(server);
    if (rotates && awaited != NULL) {
        snprintf(why, GR_GUARD_WHY_BYTES,
            "ERR %s is unreachable, or has not loaded the new cluster secret", awaited);
        return false;
    }
    if (rotates)
        gr_authority_advance(authority, &server->cluster, gr_talks_time(server));
    else if (may_retire(server, why))
        gr_authority_retire(authority);
    else
        return false;
    struct gr_writer value;
    gr_writer_init(&value, GR_FACT_BYTES_MAX);
    gr_authority_encode(&value, authority);
    bool good = say_authority(server, gr_writer_bytes(&value), why) && save(server, why);
    gr_writer_deinit(&value);
    return good;
}

static bool ask_authority(
    struct gr_server *server, enum gr_guard_ask what, const struct gr_resp *resp, char *why)
{
    const struct gr_known *known =
        gr_facts_find(&server->talks.members.facts, GR_FACT_AUTHORITY, 0);
    struct gr_authority authority;
    struct gr_writer text;
    if (known == NULL ||
        !gr_authority_decode(gr_bytes(known->value, known->size), &server->cluster, &authority))
        return fail(
            why, "ERR", "the cluster has no built-in CA; create one with `gramme tls init`");
    bool good =
        what == GR_GUARD_CA || change_authority(server, &authority, what == GR_GUARD_ROTATE, why);
    gr_writer_init(&text, GR_FACT_BYTES_MAX);
    gr_authority_print(&text, &authority);
    if (good)
        gr_resp_verbatim(resp, gr_writer_bytes(&text));
    gr_writer_deinit(&text);
    gr_authority_deinit(&authority);
    return good;
}

static bool reply_log(int64_t most, const struct gr_resp *resp)
{
    struct gr_log_entry *entry = gr_hook_memory(NULL, GR_LOG_RECENT * sizeof *entry);
    size_t count = gr_log_recent(entry, (size_t)most);
    gr_resp_array(resp, count);
    for (size_t i = 0; i < count; i++) {
        char time[GR_LOG_TIME_BYTES];
        gr_log_utc(entry[i].time_ms, time);
        gr_resp_map(resp, 3);
        gr_resp_entry_text(resp, "time", time);
        gr_resp_entry_text(resp, "level", gr_log_level_name(entry[i].level));
        gr_resp_entry_text(resp, "message", entry[i].message);
    }
    gr_hook_memory(entry, 0);
    return true;
}

static bool ask(
    void *host, enum gr_guard_ask what, int64_t number, const struct gr_resp *resp, char *why)
{
    struct gr_server *server = host;
    char text[GR_WHY_BYTES];
    if (what == GR_GUARD_AUDIT)
        return gr_audit_reply(server, number, resp, text) || fail(why, "ERR", text);
    if (what == GR_GUARD_LOG)
        return reply_log(number, resp);
    if (what != GR_GUARD_TOKEN)
        return ask_authority(server, what, resp, why);
    if (server->trust.peers == NULL)
        return fail(
            why, "ERR", "join tokens require TLS, which is not configured; see `gramme tls init`");
    if (server->cluster.secrets.count > 1) // secrets-4
        return fail(
            why, "ERR", "join tokens are refused while the cluster secret is being rotated");
    gr_admit_token(server, gr_span_ms(number), text);
    gr_resp_text(resp, text);
    return true;
}

static void confirm(void *host, uint64_t id)
{
    struct gr_server *server = host;
    server->guard_clients.hold_replies(server, id, gr_spread_confirm(server));
}

const struct gr_redis_guard gr_guard_face = {gr_logins_hash, keep, confirm, gr_audit_change, ask};
