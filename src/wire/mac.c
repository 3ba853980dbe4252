// HMAC-SHA-256 with a label; see mac.h. The arithmetic is OpenSSL's, here and nowhere else in wire.
#include "wire/mac.h"

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <string.h>

// OpenSSL fails in this file only if it is broken or out of memory. A node cannot continue then.
static EVP_MAC_CTX *new_context(void)
{
    char digest[] = OSSL_DIGEST_NAME_SHA2_256;
    const OSSL_PARAM params[] = {
        OSSL_PARAM_utf8_string(OSSL_MAC_PARAM_DIGEST, digest, sizeof digest - 1), OSSL_PARAM_END};
    EVP_MAC *hmac = EVP_MAC_fetch(NULL, OSSL_MAC_NAME_HMAC, NULL);
    EVP_MAC_CTX *context = hmac == NULL ? NULL : EVP_MAC_CTX_new(hmac);
    EVP_MAC_free(hmac);
    bool made = context != NULL && EVP_MAC_CTX_set_params(context, params) == 1;
    gr_assert(made);
    return context;
}

// If `secret` is NULL, the context keeps its previous one.
static void compute(EVP_MAC_CTX *context, const uint8_t *secret, const char *label,
    struct gr_bytes message, uint8_t ret_mac[GR_MAC_BYTES])
{
    size_t size = 0;
    bool made =
        EVP_MAC_init(context, secret, secret == NULL ? 0 : GR_MAC_SECRET_BYTES, NULL) == 1 &&
        EVP_MAC_update(context, (const uint8_t *)label, strlen(label) + 1) == 1 &&
        EVP_MAC_update(context, message.data, message.size) == 1 &&
        EVP_MAC_final(context, ret_mac, &size, GR_MAC_BYTES) == 1;
    gr_assert(made && size == GR_MAC_BYTES);
}

void gr_mac(const uint8_t secret[GR_MAC_SECRET_BYTES], const char *label, struct gr_bytes message,
    uint8_t ret_mac[GR_MAC_BYTES])
{
    EVP_MAC_CTX *context = new_context();
    compute(context, secret, label, message, ret_mac);
    EVP_MAC_CTX_free(context);
}

void gr_mac_cached(const uint8_t secret[GR_MAC_SECRET_BYTES], const char *label,
    struct gr_bytes message, uint8_t ret_mac[GR_MAC_BYTES])
{
    static thread_local EVP_MAC_CTX *context;
    static thread_local uint8_t last[GR_MAC_SECRET_BYTES];
    // Before version 3.0.3, OpenSSL computes a wrong MAC unless the secret is set again.
    bool keeps_secret = context != NULL && OpenSSL_version_num() >= 0x30000030 &&
                        gr_mac_equal(secret, last, sizeof last);
    if (context == NULL)
        context = new_context();
    memcpy(last, secret, sizeof last);
    compute(context, keeps_secret ? NULL : secret, label, message, ret_mac);
}

bool gr_mac_equal(const uint8_t *a, const uint8_t *b, size_t size)
{
    return CRYPTO_memcmp(a, b, size) == 0;
}
