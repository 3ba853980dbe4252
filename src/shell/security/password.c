// Argon2id over the SHA-256 of a password; see password.h. The cost parameters are part of the
// stored user format (redis/admin/user.c).
#include "shell/security/password.h"

#include <argon2.h>

#include "wire/mac.h"

enum { PASSES = 2, MEMORY_KIB = 19 << 10, LANES = 1 };

struct gr_digest gr_password_salt(const struct gr_cluster *cluster, struct gr_bytes user)
{
    struct gr_digest salt;
    gr_mac(cluster->secret, "gramme passwords 1", user, salt.byte);
    return salt;
}

struct gr_digest gr_password_hash(const struct gr_digest *salt, const struct gr_digest *digest)
{
    struct gr_digest hash;
    gr_assert(argon2id_hash_raw(PASSES, MEMORY_KIB, LANES, digest, sizeof *digest, salt,
                  sizeof *salt, &hash, sizeof hash) == ARGON2_OK);
    return hash;
}
