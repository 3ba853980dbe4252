// Issues join tokens and admits joining nodes (wire/peer/join.h); see guard.h.
//
//   admit-1  Only the process that issued a token knows it. A token can therefore be used only
//       once, even during a network partition.
//   admit-2  A member with tls_cert admits only a node that presents a certificate from tls_ca.
//   admit-3  A node that proves a secret has a cluster file already, so it receives only the cluster
//       ID. The file could have a newer secret (secrets-1).
//
// Limits: GR_TOKENS_MAX tokens.
#include <stdio.h>
#include <sys/random.h>

#include "shell/os/crash.h"
#include "shell/os/file.h"
#include "shell/os/log.h"
#include "shell/peer/link.h"
#include "shell/security/certificates.h"

enum { WELCOME_HEAD_BYTES_MAX = 2 * GR_MAC_BYTES }; // before the cluster file

void gr_admit_token(
    struct gr_server *server, struct gr_span lifetime, char ret[GR_JOIN_TOKEN_BYTES])
{
    struct gr_token_given *given = &server->tokens.given[server->tokens.count++ % GR_TOKENS_MAX];
    struct gr_join_token token = {.ends = {gr_talks_time(server).ms + lifetime.ns / 1000000}};
    gr_assert(getrandom(token.secret, sizeof token.secret, 0) == (ssize_t)sizeof token.secret);
    memcpy(token.address, server->roster.card.peer, sizeof token.address);
    memcpy(token.fingerprint, server->trust.fingerprint, sizeof token.fingerprint);
    *given = (struct gr_token_given){.ends = token.ends};
    memcpy(given->secret, token.secret, sizeof given->secret);
    gr_join_token_print(&token, ret);
}

// NULL: it has proven key->secret. Else why it is refused.
static const char *judge(const struct gr_conn *conn, const struct gr_join_request *request,
    struct gr_join_key *key, bool *ret_by_token)
{
    static const char no_certificate[] =
        "joining requires a certificate from a CA in the member's tls_ca; set tls_cert, tls_key and "
        "tls_ca on the joining node";
    struct gr_server *server = conn->server;
    bool lacks_certificate = gr_certificates_has(server->config, GR_SETTING_TLS_CERT) &&
                             !gr_trust_is_shown(conn->stream.tls); // admit-2
    for (uint8_t i = 0; i < server->cluster.secrets.count; i++) {
        key->secret = server->cluster.secrets.secret[i].key;
        if (gr_join_proves(request, key))
            return lacks_certificate ? no_certificate : NULL;
    }
    *ret_by_token = true;
    for (uint64_t i = 0; i < GR_MIN(server->tokens.count, GR_TOKENS_MAX); i++) {
        struct gr_token_given *given = &server->tokens.given[i];
        key->secret = given->secret;
        if (!gr_join_proves(request, key))
            continue;
        int place = gr_ring_find(&server->roster.ring, gr_member_id(gr_bytes_text(request->name)));
        if (given->used)
            return "the token was already used; create another with `gramme token create`";
        if (given->ends.ms < gr_talks_time(server).ms)
            return "the token has expired; create another with `gramme token create`";
        if (place >= 0 && gr_links_version(server, (uint16_t)place) > 0)
            return "a node with that name is already running; the token remains valid for another name";
        if (lacks_certificate)
            return no_certificate;
        given->used = true;
        return NULL;
    }
    return "the credential is neither the cluster secret nor a token issued by the contacted node "
           "since its last start";
}

static void welcome(
    struct gr_conn *conn, const struct gr_join_key *key, const char *name, bool by_token)
{
    struct gr_server *server = conn->server;
    struct gr_writer file;
    char what[GR_JOIN_REASON_BYTES], id[2 * GR_CLUSTER_ID_BYTES + 1];
    snprintf(what, sizeof what, "%s was admitted with %s", name,
        by_token ? "a token" : "the cluster secret");
    gr_log(GR_LOG_INFO, "peer %s: %s", conn->from, what);
    gr_audit_change(server,
        &(struct gr_audit_event){"members", gr_bytes_text(""), conn->from, gr_bytes_text(what)});
    gr_writer_init(&file, GR_CLUSTER_FILE_BYTES_MAX);
    if (by_token) {
        gr_cluster_print(&file, &server->cluster);
    } else { // admit-3
        gr_text_format_hex(server->cluster.id, sizeof server->cluster.id, id);
        gr_write_bytes(&file, gr_bytes_text(id));
    }
    if (by_token) { // crash-4. The buffer must not move while it has the file.
        (void)gr_writer_reserve(&conn->out,
            GR_MIN((size_t)GR_JOIN_ANSWER_BYTES_MAX, conn->out.size_max - conn->out.size));
        gr_crash_hide(conn->out.data, conn->out.size + WELCOME_HEAD_BYTES_MAX + file.size);
    }
    gr_join_welcome(&conn->out, key, gr_writer_bytes(&file), &server->talks.members.facts);
    explicit_bzero(file.data, file.size);
    gr_writer_deinit(&file);
}

bool gr_admit_take(struct gr_conn *conn, struct gr_bytes input)
{
    struct gr_join_request request;
    struct gr_join_key key;
    bool by_token = false;
    enum gr_err err = gr_join_read_request(input, &request);
    if (err == GR_ERR_NOT_FOUND)
        return false;
    gr_tls_binding(conn->stream.tls, key.binding);
    const char *why = err != GR_OK ? "the peer sent neither a certificate nor a join request"
                                   : judge(conn, &request, &key, &by_token);
    if (why == NULL) {
        welcome(conn, &key, request.name, by_token);
        return true;
    }
    gr_log(GR_LOG_WARN, "peer %s: refused: %s", conn->from, why);
    gr_audit_refused(conn->server, conn->from, why);
    gr_join_refuse(&conn->out, why);
    return true;
}
