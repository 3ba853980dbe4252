// TLS and authentication for libgramme: the CAs that a client trusts, and its login credentials.
#include "client/inside.h"

static void forget_login(struct gramme *client)
{
    if (client->login.size > 0)
        explicit_bzero(client->login.data, client->login.size);
    gr_writer_deinit(&client->login);
}

static void forget_tls(struct gramme *client)
{
    SSL_SESSION_free(client->resumed);
    SSL_CTX_free(client->context);
    client->resumed = NULL;
}

void gr_client_forget(struct gramme *client)
{
    forget_login(client);
    forget_tls(client);
}

void gramme_use_login(struct gramme *client, const char *user, const char *password)
{
    gr_client_disconnect(client);
    forget_login(client);
    gr_client_begin(client, 3);
    gr_client_text(client, "AUTH");
    gr_client_text(client, user != NULL ? user : "default");
    gr_client_text(client, password);
    client->login = client->request;
    gr_writer_init(&client->request, GR_CLIENT_BYTES_MAX);
}

enum gramme_outcome gramme_use_tls(struct gramme *client, const char *ca_file)
{
    gr_client_disconnect(client);
    forget_tls(client);
    client->word[0] = client->error[0] = 0;
    client->context = gr_tls_context();
    SSL_CTX_set_verify(client->context, SSL_VERIFY_PEER, NULL);
    gr_assert(
        X509_STORE_set_flags(SSL_CTX_get_cert_store(client->context), X509_V_FLAG_PARTIAL_CHAIN));
    if (ca_file != NULL ? SSL_CTX_load_verify_file(client->context, ca_file)
                        : SSL_CTX_set_default_verify_paths(client->context))
        return GRAMME_OK;
    return gr_client_fail(client, GRAMME_REJECTED, "TLS",
        "cannot load PEM certificates from %s: %s", ca_file != NULL ? ca_file : "the system's CAs",
        gr_tls_reason());
}

void gr_client_tls_begin(struct gramme *client)
{
    client->tls = gr_tls_new(client->context, true);
    SSL *ssl = client->tls->ssl;
    const char *name = client->certified != NULL ? client->certified : client->host;
    if (!X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), name)) {
        gr_assert(X509_VERIFY_PARAM_set1_host(SSL_get0_param(ssl), name, 0));
        (void)SSL_set_tlsext_host_name(ssl, name);
    }
    if (client->resumed != NULL)
        (void)SSL_set_session(ssl, client->resumed);
    (void)gr_tls_read(client->tls, NULL, 0);
}

void gr_client_tls_end(struct gramme *client)
{
    struct gr_tls *tls = client->tls;
    if (tls == NULL)
        return;
    SSL_SESSION_free(client->resumed);
    client->resumed = tls->ready && tls->error[0] == 0 ? SSL_get1_session(tls->ssl) : NULL;
    gr_tls_end(tls);
    gr_tls_free(tls);
    client->tls = NULL;
}
