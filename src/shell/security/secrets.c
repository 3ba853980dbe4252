// Rotation of the cluster secret (docs/security.md); see guard.h.
//
//   secrets-1  The cluster file alone decides which secrets a node holds. A secret is never sent to a
//       peer, because the link may rest on a secret that was stolen.
//   secrets-2  When the secrets change, each link moves to the newest secret of both sides
//       (peer/renewal.c). Links that rest on a removed secret are closed at once.
//   secrets-3  Contexts of both secrets are accepted. They are signed with the new secret unless a
//       member is known to lack it.
//   secrets-4  A join token would hand out the new secret to whoever has gained a login with the old
//       one. Tokens are therefore dropped when the secrets change, and refused while there are two.
//   secrets-5  A reload is refused if the node could not restart with that file, or if it would
//       invalidate the password hashes.
//
// Owns: server->secrets, and the secrets in server->cluster.
#include <stdio.h>
#include <string.h>

#include "shell/inside.h"
#include "shell/os/log.h"

static void derive_token_keys(struct gr_server *server)
{
    const struct gr_cluster *cluster = &server->cluster;
    struct gr_token_key *key = server->secrets.token_key;
    explicit_bzero(server->secrets.token_key, sizeof server->secrets.token_key);
    for (uint8_t i = 0; i < cluster->secrets.count; i++) {
        key[i].number = cluster->secrets.secret[i].number;
        key[i].other = cluster->secrets.count > 1 ? &key[1 - i] : NULL; // secrets-3
        memcpy(key[i].cluster, cluster->id, sizeof key[i].cluster);
        gr_mac(cluster->secrets.secret[i].key, "gramme context tokens 1",
            gr_bytes(cluster->id, sizeof cluster->id), key[i].secret);
    }
}

void gr_secrets_open(struct gr_server *server)
{
    derive_token_keys(server);
}

// secrets-3. A member that is down counts as it was last seen.
const struct gr_token_key *gr_secrets_token_key(const struct gr_server *server)
{
    const struct gr_token_key *key = server->secrets.token_key;
    if (server->cluster.secrets.count == 1)
        return &key[0];
    for (uint16_t m = 1; m < server->links.count; m++)
        if (server->links.peer[m]->secret == key[0].number &&
            (!server->roster.ring.member[m].out || gr_links_version(server, m) > 0))
            return &key[0];
    return &key[1];
}

const char *gr_secrets_awaited(const struct gr_server *server)
{
    const struct gr_ring *ring = &server->roster.ring;
    const struct gr_secrets *secrets = &server->cluster.secrets;
    for (uint16_t m = 1; m < ring->member_count && secrets->count > 1; m++)
        if (!ring->member[m].out && (gr_links_version(server, m) == 0 ||
                                        server->links.peer[m]->secret != secrets->secret[1].number))
            return ring->member[m].name;
    return NULL;
}

// ---- reloading -------------------------------------------------------------------------------

static bool has(const struct gr_secrets *secrets, const struct gr_secret *secret)
{
    const struct gr_secret *found = gr_secrets_find(secrets, secret->number);
    return found != NULL && gr_mac_equal(found->key, secret->key, sizeof secret->key);
}

static bool has_all(const struct gr_secrets *secrets, const struct gr_secrets *others)
{
    for (uint8_t i = 0; i < others->count; i++)
        if (!has(secrets, &others->secret[i]))
            return false;
    return true;
}

// secrets-5. NULL: the file can be used.
static const char *objection(const struct gr_server *server, const struct gr_cluster *file)
{
    const struct gr_cluster *current = &server->cluster;
    if (memcmp(file->id, current->id, sizeof file->id) != 0)
        return "it belongs to another cluster";
    if (!gr_mac_equal(file->pepper, current->pepper, sizeof file->pepper))
        return "the value of `secret` or `pepper` has changed, which would invalidate all "
               "passwords; add the new secret as `secret_2`";
    if (gr_trust_fits(server, current) && !gr_trust_fits(server, file))
        return "the cluster CA is still derived from the removed secret; run `gramme tls rotate` "
               "first";
    return NULL;
}

static void report(struct gr_server *server)
{
    const struct gr_secrets *secrets = &server->cluster.secrets;
    char what[64];
    if (secrets->count == 1)
        snprintf(
            what, sizeof what, "only cluster secret %u is accepted", secrets->secret[0].number);
    else
        snprintf(what, sizeof what, "cluster secrets %u and %u are accepted",
            secrets->secret[0].number, secrets->secret[1].number);
    gr_log(GR_LOG_INFO, "SIGHUP: %s", what);
    gr_audit_change(
        server, &(struct gr_audit_event){"tls", gr_bytes_text(""), "", gr_bytes_text(what)});
}

static void adopt(
    struct gr_server *server, const struct gr_secrets *secrets, struct gr_secrets_change *ret)
{
    const struct gr_secrets *old = &server->cluster.secrets;
    for (uint8_t i = 0; i < old->count; i++) // secrets-2
        if (!has(secrets, &old->secret[i]))
            ret->removed[ret->removed_count++] = old->secret[i].number;
    ret->added = !has_all(old, secrets);
    server->cluster.secrets = *secrets;
    derive_token_keys(server);
    explicit_bzero(&server->tokens, sizeof server->tokens); // secrets-4
    report(server);
}

struct gr_secrets_change gr_secrets_reload(struct gr_server *server)
{
    struct gr_secrets_change change = {0};
    char why[GR_WHY_BYTES];
    struct gr_cluster file;
    const char *path = gr_config_text(server->config, GR_SETTING_CLUSTER);
    if (gr_cluster_read(path, &file, why, sizeof why) != GR_OK) {
        gr_log_private(GR_LOG_ERROR, "SIGHUP: %s The current secrets remain in use", why);
        return change;
    }
    const struct gr_secrets *current = &server->cluster.secrets;
    bool changed = !has_all(current, &file.secrets) || !has_all(&file.secrets, current);
    const char *refusal =
        gr_cluster_protect(path, why, sizeof why) ? objection(server, &file) : why;
    if (refusal != NULL)
        gr_log(GR_LOG_ERROR, "SIGHUP: cannot use %s: %s. The current secrets remain in use", path,
            refusal);
    else if (changed)
        adopt(server, &file.secrets, &change);
    gr_cluster_deinit(&file);
    return change;
}
