// Argon2id over the SHA-256 of a password; see password.h. The cost parameters are part of the
// stored user format (redis/admin/user.c).
#include "shell/security/password.h"

#include <argon2.h>
#include <sys/mman.h>

#include "wire/mac.h"

enum { PASSES = 2, MEMORY_KIB = 19 << 10, LANES = 1 };

struct gr_digest gr_password_salt(const struct gr_cluster *cluster, struct gr_bytes user)
{
    struct gr_digest salt;
    gr_mac(cluster->pepper, "gramme passwords 1", user, salt.byte);
    return salt;
}

uint64_t gr_password_pepper_id(const struct gr_cluster *cluster)
{
    struct gr_digest id;
    gr_mac(cluster->pepper, "gramme pepper id 1", gr_bytes_text(""), id.byte);
    struct gr_reader in = gr_reader_of(gr_bytes(id.byte, sizeof id.byte));
    return gr_read_u64(&in);
}

// With malloc, glibc would keep one block resident for each worker thread.
static int map_block(uint8_t **ret_block, size_t size)
{
    void *block =
        mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1, 0);
    *ret_block = block == MAP_FAILED ? NULL : block;
    return block == MAP_FAILED ? ARGON2_MEMORY_ALLOCATION_ERROR : ARGON2_OK;
}

static void unmap_block(uint8_t *block, size_t size)
{
    gr_assert(munmap(block, size) == 0);
}

struct gr_digest gr_password_hash(const struct gr_digest *salt, const struct gr_digest *digest)
{
    struct gr_digest hash, input = *digest, salt_copy = *salt;
    argon2_context context = {.out = hash.byte,
        .outlen = sizeof hash.byte,
        .pwd = input.byte,
        .pwdlen = sizeof input.byte,
        .salt = salt_copy.byte,
        .saltlen = sizeof salt_copy.byte,
        .t_cost = PASSES,
        .m_cost = MEMORY_KIB,
        .lanes = LANES,
        .threads = LANES,
        .version = ARGON2_VERSION_13,
        .allocate_cbk = map_block,
        .free_cbk = unmap_block,
        .flags = ARGON2_FLAG_CLEAR_PASSWORD};
    gr_assert(argon2id_ctx(&context) == ARGON2_OK);
    return hash;
}
