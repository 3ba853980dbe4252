// Join tokens and the two messages of the join protocol. See join.h.
//
//   join-1  A request has a fixed size. No data in a response is trusted until its proof is
//       verified.
//   join-2  A response contains only users and the cluster CA. Any other metadata invalidates it.
//
// Owns nothing.
#include "wire/peer/join.h"

#include <stdio.h>

#include "base/hash.h"
#include "wire/base64.h"

enum { REFUSED, WELCOME };

static const uint8_t magic[4] = {'G', 'j', 'n', 1};
static const char newcomer[] = "gramme join 1 newcomer", member[] = "gramme join 1 member";

// With an end; what cannot be printed becomes '?'.
static void copy_text(struct gr_bytes text, char *ret, size_t size)
{
    memset(ret, 0, size);
    for (size_t i = 0; i < GR_MIN(text.size, size - 1) && text.data[i] != 0; i++)
        ret[i] = (char)(text.data[i] >= ' ' && text.data[i] <= '~' ? text.data[i] : '?');
}

void gr_join_token_print(const struct gr_join_token *token, char ret[GR_JOIN_TOKEN_BYTES])
{
    struct gr_writer bytes, text;
    gr_writer_init(&bytes, GR_JOIN_TOKEN_BYTES);
    gr_writer_init(&text, GR_JOIN_TOKEN_BYTES - 1);
    gr_write_block(&bytes, gr_bytes_text(token->address));
    gr_write_bytes(&bytes, gr_bytes(token->fingerprint, sizeof token->fingerprint));
    gr_write_bytes(&bytes, gr_bytes(token->secret, sizeof token->secret));
    gr_write_u64(&bytes, (uint64_t)token->ends.ms);
    gr_write_u32(&bytes, (uint32_t)gr_hash64(gr_writer_bytes(&bytes), 0));
    gr_write_bytes(&text, gr_bytes_text(GR_JOIN_PREFIX));
    gr_base64_write(&text, gr_writer_bytes(&bytes));
    gr_assert(!bytes.bad && !text.bad);
    copy_text(gr_writer_bytes(&text), ret, GR_JOIN_TOKEN_BYTES);
    gr_writer_deinit(&bytes);
    gr_writer_deinit(&text);
}

bool gr_join_token_read(const char *text, struct gr_join_token *ret)
{
    if (strncmp(text, GR_JOIN_PREFIX, strlen(GR_JOIN_PREFIX)) != 0)
        return false;
    struct gr_arena arena = {0};
    struct gr_bytes bytes = gr_base64_read(&arena, gr_bytes_text(text + strlen(GR_JOIN_PREFIX)));
    struct gr_reader in = gr_reader_of(bytes);
    struct gr_bytes address = gr_read_block(&in, GR_NAME_BYTES_MAX);
    const uint8_t *keys = gr_reader_take(&in, sizeof ret->fingerprint + sizeof ret->secret);
    uint64_t ends = gr_read_u64(&in);
    uint32_t check = gr_read_u32(&in);
    bool good = keys != NULL && gr_reader_done(&in) &&
                check == (uint32_t)gr_hash64(gr_bytes(bytes.data, bytes.size - sizeof check), 0);
    if (good) {
        copy_text(address, ret->address, sizeof ret->address);
        memcpy(ret->fingerprint, keys, sizeof ret->fingerprint);
        memcpy(ret->secret, keys + sizeof ret->fingerprint, sizeof ret->secret);
        ret->ends.ms = (int64_t)ends;
    }
    gr_arena_deinit(&arena);
    return good;
}

static void write_proof(struct gr_writer *out, const struct gr_join_key *key, const char *role)
{
    uint8_t proof[GR_MAC_BYTES];
    gr_mac(key->secret, role, gr_bytes(key->binding, sizeof key->binding), proof);
    gr_write_bytes(out, gr_bytes(proof, sizeof proof));
}

static bool is_proof(const uint8_t *claimed, const struct gr_join_key *key, const char *role)
{
    uint8_t proof[GR_MAC_BYTES];
    gr_mac(key->secret, role, gr_bytes(key->binding, sizeof key->binding), proof);
    return claimed != NULL && gr_mac_equal(proof, claimed, sizeof proof);
}

void gr_join_ask(struct gr_writer *out, const struct gr_join_key *key, const char *name)
{
    char padded[GR_NAME_BYTES_MAX + 1];
    copy_text(gr_bytes_text(name), padded, sizeof padded);
    gr_write_bytes(out, gr_bytes(magic, sizeof magic));
    gr_write_bytes(out, gr_bytes(padded, sizeof padded));
    write_proof(out, key, newcomer);
}

bool gr_join_is_request(struct gr_bytes input)
{
    gr_assert(input.size >= GR_JOIN_MARK_BYTES);
    return memcmp(input.data, magic, GR_JOIN_MARK_BYTES) == 0;
}

enum gr_err gr_join_read_request(struct gr_bytes input, struct gr_join_request *ret)
{
    const size_t size = sizeof magic + sizeof ret->name + sizeof ret->proof;
    if (input.size > size ||
        (input.size > 0 && memcmp(input.data, magic, GR_MIN(input.size, sizeof magic)) != 0))
        return GR_ERR_INVALID;
    if (input.size < size)
        return GR_ERR_NOT_FOUND;
    copy_text(gr_bytes(input.data + sizeof magic, sizeof ret->name), ret->name, sizeof ret->name);
    memcpy(ret->proof, input.data + size - sizeof ret->proof, sizeof ret->proof);
    return GR_OK;
}

bool gr_join_proves(const struct gr_join_request *request, const struct gr_join_key *key)
{
    return is_proof(request->proof, key, newcomer);
}

bool gr_join_carries(enum gr_fact_kind kind)
{
    return kind == GR_FACT_USER || kind == GR_FACT_AUTHORITY || kind == GR_FACT_CATALOG;
}

void gr_join_welcome(struct gr_writer *out, const struct gr_join_key *key,
    struct gr_bytes cluster_file, const struct gr_facts *facts)
{
    gr_write_u8(out, WELCOME);
    write_proof(out, key, member);
    gr_write_block(out, cluster_file);
    for (enum gr_fact_kind kind = 1; kind < GR_FACT_KINDS; kind++)
        for (const struct gr_known *known = NULL;
            gr_join_carries(kind) && (known = gr_facts_next(facts, kind, known)) != NULL;) {
            gr_write_u8(out, known->kind);
            gr_write_u64(out, known->key);
            gr_write_u64(out, known->version);
            gr_write_block(out, gr_bytes(known->value, known->size));
        }
    gr_write_u8(out, 0);
}

void gr_join_refuse(struct gr_writer *out, const char *reason)
{
    gr_write_u8(out, REFUSED);
    gr_write_bytes(out, gr_bytes_text(reason));
}

bool gr_join_read_answer(struct gr_bytes input, const struct gr_join_key *key,
    struct gr_bytes *ret_cluster_file, struct gr_facts *facts,
    char ret_reason[GR_JOIN_REASON_BYTES])
{
    struct gr_reader in = gr_reader_of(input);
    if (gr_read_u8(&in) == REFUSED && !in.bad) {
        copy_text(gr_read_bytes(&in, gr_reader_left(&in)), ret_reason, GR_JOIN_REASON_BYTES);
        return false;
    }
    if (!is_proof(gr_reader_take(&in, GR_MAC_BYTES), key, member)) { // join-1
        snprintf(ret_reason, GR_JOIN_REASON_BYTES,
            "the remote node failed to prove that it is a member of the cluster");
        return false;
    }
    *ret_cluster_file = gr_read_block(&in, input.size);
    for (uint8_t kind; (kind = gr_read_u8(&in)) != 0;) {
        uint64_t id = gr_read_u64(&in), version = gr_read_u64(&in);
        struct gr_fact fact = gr_fact_make(
            (enum gr_fact_kind)kind, id, version, gr_read_block(&in, gr_fact_bytes_max(kind)));
        if (version == 0 || version > GR_FACT_VERSION_MAX || !gr_join_carries(kind)) // join-2
            gr_reader_fail(&in);
        else
            (void)gr_facts_take(facts, &fact, false);
    }
    snprintf(ret_reason, GR_JOIN_REASON_BYTES, "the response is truncated or malformed");
    return gr_reader_done(&in);
}
