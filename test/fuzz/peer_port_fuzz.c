// The port for peers: a stranger who says anything, in pieces of any size, with TLS off and on, to either side of the
// handshake and of joining. Nobody who does not know the secret is ever let in, and what a reason says can be printed.
//
// The first byte chooses the side and how the conversation begins: with nothing, or with the honest
// HELLO of another node, behind which the rest of the input follows.
#include <string.h>

#include "test/fuzz/tunnel.h"
#include "wire/peer/handshake.h"
#include "wire/peer/join.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct gr_secrets secrets = {
    1, {{GR_SECRET_FIRST, "0123456789abcdef0123456789abcde"}}};

static struct gr_handshake_identity identity(uint16_t node)
{
    struct gr_handshake_identity identity = {
        .cluster = "cluster of tests",
        .secrets = &secrets,
        .partitions = 64,
        .name = "node",
        .store = 77u + node,
        .run = 1000u + node,
        .durability = GR_DURABILITY_INTERVAL,
        .frame_version_min = 1,
        .frame_version_max = 2,
    };
    identity.name[4] = (char)('0' + node);
    return identity;
}

static void check(const struct gr_handshake *h, const struct gr_writer *out)
{
    gr_assert(h->state != GR_HANDSHAKE_DONE);
    gr_assert(out->size <= 3 * GR_HANDSHAKE_BYTES_MAX);
    gr_assert((h->state == GR_HANDSHAKE_REFUSED) == (h->reason[0] != 0));
    tunnel_assert_printable(h->reason);
}

// As a request, an answer, what follows the proof of an honest answer, and a token.
static void join(struct gr_bytes input)
{
    const struct gr_join_key key = {.secret = (const uint8_t *)"0123456789abcdef0123456789abcde"};
    struct gr_join_request request;
    struct gr_join_token token;
    struct gr_facts facts = {0};
    struct gr_bytes file;
    struct gr_writer more;
    char reason[GR_JOIN_REASON_BYTES];
    if (gr_join_read_request(input, &request) == GR_OK) {
        gr_assert(!gr_join_proves(&request, &key));
        tunnel_assert_printable(request.name);
    }
    gr_assert(!gr_join_read_answer(input, &key, &file, &facts, reason) && facts.map.count == 0);
    tunnel_assert_printable(reason);
    gr_writer_init(&more, 2 << 20);
    gr_join_welcome(&more, &key, gr_bytes("", 0), &facts);
    more.size = 1 + GR_MAC_BYTES;
    gr_write_bytes(&more, input);
    gr_assert(!gr_join_read_answer(gr_writer_bytes(&more), &key, &file, &facts, reason) ||
              file.size < input.size);
    gr_write_u8(&more, 0);
    if (gr_join_token_read((const char *)more.data + 1 + GR_MAC_BYTES, &token))
        tunnel_assert_printable(token.address);
    gr_facts_deinit(&facts);
    gr_writer_deinit(&more);
}

static enum gr_handshake_refusal visit(bool tls, const uint8_t *data, size_t size)
{
    uint8_t choice = data[0];
    struct gr_handshake_identity ours = identity(1), theirs = identity(2);
    struct gr_secrets wrong = secrets;
    wrong.secret[0].key[0] ^= 1;
    theirs.secrets = &wrong;
    struct gr_handshake h, other;
    bool dialled = choice & 1;
    gr_handshake_init(&h, &ours, dialled, (const uint8_t *)"nonce of our own");
    gr_handshake_init(&other, &theirs, true, (const uint8_t *)"nonce of another");
    if (tls) {
        uint8_t binding[GR_TLS_BINDING_BYTES];
        gr_tls_binding(tunnel_kept()->node, binding);
        gr_handshake_bind(&h, gr_bytes(binding, sizeof binding));
    }
    struct gr_writer in, out;
    gr_writer_init(&in, 1 << 20);
    gr_writer_init(&out, 1 << 20);
    size_t consumed;
    if (choice & 2)
        gr_handshake_feed(&other, gr_bytes("", 0), &consumed, &in);
    tunnel_send(tls, gr_bytes(data + 1, size - 1), &in);
    join(gr_writer_bytes(&in));
    size_t piece = GR_MAX(choice >> 2, 1), have = 0, at = 0;
    while (have < in.size && h.state == GR_HANDSHAKE_IN_PROGRESS) {
        have = GR_MIN(have + piece, in.size);
        gr_handshake_feed(&h, gr_bytes(in.data + at, have - at), &consumed, &out);
        gr_assert(consumed <= have - at);
        at += consumed;
        gr_assert(h.state != GR_HANDSHAKE_IN_PROGRESS || have - at <= GR_HANDSHAKE_BYTES_MAX);
        check(&h, &out);
    }
    gr_writer_deinit(&in);
    gr_writer_deinit(&out);
    return h.refusal;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size > 0 && size <= GR_TLS_PIECE_BYTES)
        gr_assert(visit(false, data, size) == visit(true, data, size));
    return 0;
}
