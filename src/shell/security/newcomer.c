// The joining node's side of the join protocol (wire/peer/join.h); see guard.h. It uses blocking
// I/O and runs before the event loop starts.
//
//   newcomer-1  A token is presented only to a node whose certificate was issued by the CA that the
//       token identifies.
//   newcomer-2  Local preconditions are checked before a token is consumed.
//   newcomer-3  A node with tls_cert presents that certificate, and accepts users only from a member
//       whose certificate was issued by a CA in tls_ca.
#include <errno.h>
#include <libgen.h>
#include <openssl/ssl.h>
#include <unistd.h>

#include "shell/inside.h"
#include "shell/membership/facts.h"
#include "shell/os/file.h"
#include "shell/security/certificates.h"

enum { CONNECT_S = 2, SILENCE_S = 5, ASKED_MAX = 8 };

struct visit {
    const struct gr_config *config;
    const char *at;
    const uint8_t *fingerprint; // NULL: it goes by the cluster's secret
    struct gr_join_key key;
    int socket;
    struct gr_tls *tls;
    struct gr_writer heard;
    char local[GR_ADDRESS_TEXT_BYTES]; // from where this machine has reached it
};

static bool wait_at_most(int socket, int seconds)
{
    const struct timeval limit = {.tv_sec = seconds};
    return setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) == 0 &&
           setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit) == 0;
}

static const char *trouble(void)
{
    return strerror(errno == EAGAIN || errno == EINPROGRESS ? ETIMEDOUT : errno);
}

// These return NULL, or why not.
static const char *dial(struct visit *visit)
{
    struct gr_address address;
    struct gr_addresses found = {.count = 0};
    const char *why = gr_address_parse(visit->at, &address) ? gr_address_find(&address, &found)
                                                            : "invalid address";
    for (uint8_t i = 0; i < found.count; i++) {
        struct sockaddr *at = (struct sockaddr *)&found.at[i];
        socklen_t size = sizeof found.at[i];
        int made = socket(at->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
        if (made >= 0 && wait_at_most(made, CONNECT_S) && connect(made, at, size) == 0 &&
            wait_at_most(made, SILENCE_S) && getsockname(made, at, &size) == 0) {
            visit->socket = made;
            gr_address_format(at, visit->local);
            return NULL;
        }
        why = trouble();
        if (made >= 0)
            close(made);
    }
    return why;
}

// Sends what there is, and takes in what comes next.
static const char *exchange(struct visit *visit)
{
    struct gr_tls *tls = visit->tls;
    uint8_t raw[4096], plain[4096];
    if (tls->out.size > 0 && send(visit->socket, tls->out.data, tls->out.size, MSG_NOSIGNAL) < 0)
        return trouble();
    gr_writer_clear(&tls->out);
    ssize_t size = recv(visit->socket, raw, sizeof raw, 0);
    if (size < 0)
        return trouble();
    tls->in = gr_bytes(raw, (size_t)size);
    tls->ended |= size == 0;
    while (gr_tls_has_more(tls))
        gr_write_bytes(&visit->heard, gr_bytes(plain, gr_tls_read(tls, plain, sizeof plain)));
    explicit_bzero(plain, sizeof plain);
    tls->in = gr_bytes(NULL, 0);
    if (tls->error[0] != 0)
        return tls->plain ? "it does not use TLS" : tls->error;
    if (tls->ended && visit->heard.size == 0)
        return "it closed the connection; see its log";
    return visit->heard.bad ? "its response is too large" : NULL;
}

// newcomer-1.
static const char *check_certificate(const struct visit *visit)
{
    STACK_OF(X509) *shown = SSL_get_peer_cert_chain(visit->tls->ssl);
    X509 *last = sk_X509_value(shown, sk_X509_num(shown) - 1);
    uint8_t fingerprint[GR_FINGERPRINT_BYTES];
    if (last == NULL || !X509_pubkey_digest(last, EVP_sha256(), fingerprint, NULL) ||
        memcmp(fingerprint, visit->fingerprint, sizeof fingerprint) != 0)
        return "its certificate was not issued by the CA that the token identifies";
    X509_STORE *store = X509_STORE_new();
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    gr_assert(store != NULL && check != NULL && X509_STORE_add_cert(store, last) &&
              X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN));
    gr_assert(X509_STORE_CTX_init(check, store, sk_X509_value(shown, 0), shown));
    const char *why = X509_verify_cert(check) == 1
                          ? NULL
                          : X509_verify_cert_error_string(X509_STORE_CTX_get_error(check));
    X509_STORE_CTX_free(check);
    X509_STORE_free(store);
    return why;
}

static const char *converse(struct visit *visit)
{
    const char *why = dial(visit);
    (void)gr_tls_read(visit->tls, NULL, 0);
    while (why == NULL && !visit->tls->ready)
        why = exchange(visit);
    if (why == NULL && visit->fingerprint != NULL)
        why = check_certificate(visit);
    if (why != NULL)
        return why;
    struct gr_writer request;
    gr_writer_init(&request, GR_TLS_PIECE_BYTES);
    gr_tls_binding(visit->tls, visit->key.binding);
    gr_join_ask(&request, &visit->key, gr_config_text(visit->config, GR_SETTING_NAME));
    if (!gr_tls_write(visit->tls, gr_writer_bytes(&request)))
        why = "the TLS connection failed";
    gr_writer_deinit(&request);
    while (why == NULL && !visit->tls->ended)
        why = exchange(visit);
    return why;
}

// One that is there stays: it may have addresses of its own.
static bool keep_cluster(const char *path, struct gr_bytes file, char *why)
{
    struct gr_cluster own;
    char id[2 * GR_CLUSTER_ID_BYTES + 1];
    enum gr_err err = gr_cluster_read(path, &own, why, GR_WHY_BYTES);
    if (err != GR_OK)
        return err == GR_ERR_NOT_FOUND &&
               gr_file_write_bytes(path, file, 0600, why, GR_WHY_BYTES) == GR_OK;
    gr_text_format_hex(own.id, sizeof own.id, id);
    gr_cluster_deinit(&own);
    snprintf(why, GR_WHY_BYTES,
        "%.300s belongs to another cluster. Start with an empty data directory and without "
        "that file.",
        path);
    return memmem(file.data, file.size, id, strlen(id)) != NULL;
}

static void hang_up(struct visit *visit)
{
    if (visit->socket >= 0)
        close(visit->socket);
    explicit_bzero(visit->heard.data, visit->heard.size);
    gr_writer_deinit(&visit->heard);
    gr_tls_free(visit->tls);
}

static const char *call(struct visit *visit, SSL_CTX *context)
{
    visit->socket = -1;
    visit->tls = gr_tls_new(context, true);
    gr_writer_init(&visit->heard, GR_JOIN_ANSWER_BYTES_MAX);
    // crash-4. The answer can contain the cluster secret.
    (void)gr_writer_reserve(&visit->heard, GR_JOIN_ANSWER_BYTES_MAX);
    SSL_set_options(visit->tls->ssl, SSL_OP_CLEANSE_PLAINTEXT);
    return converse(visit);
}

// newcomer-2. Returns NULL if the certificate files cannot be used.
static SSL_CTX *context_of(const struct gr_config *config, char *why)
{
    if (!gr_certificates_check_settings(config, why))
        return NULL;
    if (!gr_certificates_has(config, GR_SETTING_TLS_CERT))
        return gr_tls_context();
    SSL_CTX *context = gr_certificates_peer_context(config, why);
    if (context == NULL || gr_certificates_use(config, context, NULL, why))
        return context;
    SSL_CTX_free(context);
    return NULL;
}

static bool ask(struct visit *visit, char *why)
{
    char reason[GR_JOIN_REASON_BYTES], path[GR_DATADIR_PATH_BYTES];
    struct gr_facts facts = {0};
    struct gr_bytes file = {0};
    SSL_CTX *context = context_of(visit->config, why);
    if (context == NULL)
        return false;
    const char *failed = call(visit, context);
    bool good = failed == NULL && gr_join_read_answer(gr_writer_bytes(&visit->heard), &visit->key,
                                      &file, &facts, reason);
    if (!good)
        snprintf(why, GR_WHY_BYTES, "Cannot join through the node at %.100s: %s.", visit->at,
            failed != NULL ? failed : reason);
    gr_datadir_file(gr_config_text(visit->config, GR_SETTING_DATA), GR_FILE_ACCESS, path);
    good = good && keep_cluster(gr_config_text(visit->config, GR_SETTING_CLUSTER), file, why) &&
           gr_facts_write(path, &facts, why, GR_WHY_BYTES) == GR_OK;
    if (good)
        why[0] = 0;
    gr_facts_deinit(&facts);
    hang_up(visit);
    SSL_CTX_free(context);
    return good;
}

bool gr_join_by_secret(
    const struct gr_server *server, char ret_member[GR_CONFIG_TEXT_MAX], char *why)
{
    const struct gr_cluster *cluster = &server->cluster;
    char at[GR_CONFIG_TEXT_MAX];
    uint32_t named = gr_roster_join(server->config, 0, at),
             count = named > 0 ? named : cluster->member_count;
    for (uint32_t turn = 0; turn < GR_MIN(count, ASKED_MAX) * cluster->secrets.count; turn++) {
        uint32_t i = turn / cluster->secrets.count;
        const struct gr_secret *secret =
            gr_secrets_newest(&cluster->secrets) - turn % cluster->secrets.count;
        struct visit visit = {.config = server->config, .at = at, .key.secret = secret->key};
        if (gr_roster_join(server->config, i, at) == 0)
            visit.at = cluster->member[i].peer;
        if (strcmp(visit.at, server->roster.card.peer) != 0 && ask(&visit, why)) {
            snprintf(ret_member, GR_CONFIG_TEXT_MAX, "%s", visit.at);
            return true;
        }
    }
    return false;
}

// ---- by a token ------------------------------------------------------------------------------

static bool set(struct gr_config *config, enum gr_setting setting, const char *text, char *why)
{
    return gr_config_set(config, gr_setting_info(setting)->name, text, GR_ORIGIN_TOKEN, why,
               GR_WHY_BYTES) == GR_OK;
}

// Who has no line in the cluster file and says nothing else is found where it has come from, at the usual ports.
static bool take_addresses(struct gr_config *config, const char *local, char *why)
{
    struct gr_cluster cluster;
    if (gr_cluster_read(gr_config_text(config, GR_SETTING_CLUSTER), &cluster, why, GR_WHY_BYTES) !=
        GR_OK)
        return false;
    bool good = true,
         founder = gr_cluster_find(&cluster, gr_config_text(config, GR_SETTING_NAME)) >= 0;
    gr_cluster_deinit(&cluster);
    for (enum gr_setting setting = GR_SETTING_RESP; setting <= GR_SETTING_PEER && !founder;
        setting++) {
        char text[2 * GR_ADDRESS_TEXT_BYTES];
        snprintf(text, sizeof text, "%.*s%s", (int)(strrchr(local, ':') - local), local,
            strrchr(gr_setting_info(setting)->initial, ':'));
        if (strcmp(gr_config_origin(config, setting), "default") == 0)
            good &= set(config, setting, text, why);
    }
    return good;
}

static bool has_file(const char *data, const char *name)
{
    char path[GR_DATADIR_PATH_BYTES];
    gr_datadir_file(data, name, path);
    return access(path, F_OK) == 0;
}

bool gr_join_by_token(struct gr_config *config, char *why)
{
    struct gr_join_token token;
    const char *data = gr_config_text(config, GR_SETTING_DATA);
    const char *cluster = gr_config_text(config, GR_SETTING_CLUSTER);
    if (!gr_join_token_read(gr_config_text(config, GR_SETTING_JOIN), &token))
        return true;
    if (!set(config, GR_SETTING_JOIN, token.address, why) ||
        gr_datadir_prepare(data, why, GR_WHY_BYTES) != GR_OK) // newcomer-2
        return false;
    if (access(cluster, F_OK) == 0 && (has_file(data, GR_FILE_ACCESS) || has_file(data, "FACTS")))
        return true;
    char folder[GR_CONFIG_TEXT_MAX];
    snprintf(folder, sizeof folder, "%s", cluster);
    if (access(cluster, F_OK) != 0 && access(dirname(folder), W_OK) != 0) { // newcomer-2
        snprintf(why, GR_WHY_BYTES,
            "Cannot write %.300s: %s. Remove the setting cluster to keep that file in the data "
            "directory.",
            cluster, strerror(errno));
        return false;
    }
    struct visit visit = {.config = config,
        .at = token.address,
        .fingerprint = token.fingerprint,
        .key.secret = token.secret};
    return ask(&visit, why) && take_addresses(config, visit.local, why);
}
