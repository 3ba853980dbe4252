// Fuzzes the decoder of the cluster CA's metadata entry, starting from a valid entry during a CA rotation.
//
// Each group of three input bytes selects a position and an XOR mask. Two remaining bytes truncate the
// entry. Any entry that is accepted must have the cluster's key and must be able to sign a certificate.
#include "shell/security/authority.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct gr_cluster cluster = {.secrets = {1, {{GR_SECRET_FIRST, {1}}}}};
    static struct gr_authority honest;
    const struct gr_wall now = {1800000000000};
    struct gr_authority read;
    struct gr_writer value;
    while (honest.former == NULL)
        gr_authority_advance(&honest, &cluster, now);
    gr_writer_init(&value, 1 << 16);
    gr_authority_encode(&value, &honest);
    for (size_t i = 0; i + 1 < size; i += 3) {
        size_t at = (size_t)(data[i] << 8 | data[i + 1]) % value.size;
        if (i + 2 < size)
            value.data[at] ^= data[i + 2];
        else
            value.size = at;
    }
    bool taken = gr_authority_decode(gr_writer_bytes(&value), &cluster, &read);
    gr_assert(taken || size > 1);
    if (taken) {
        EVP_PKEY *key;
        X509 *issued =
            gr_authority_issue(&read, &cluster, "n1", "::1,a b,host", now, gr_span_ms(1000), &key);
        gr_assert(X509_verify(issued, X509_get0_pubkey(honest.present)) == 1);
        X509_free(issued);
        EVP_PKEY_free(key);
    }
    gr_authority_deinit(&read);
    gr_writer_deinit(&value);
    return 0;
}
