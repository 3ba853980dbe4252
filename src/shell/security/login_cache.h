// The cache of password hashes. A zeroed cache is empty.
#ifndef GR_SHELL_LOGIN_CACHE_H
#define GR_SHELL_LOGIN_CACHE_H

#include "base/list.h"
#include "redis/admin/user.h"

enum { GR_LOGINS_WRONG = 2048 };

struct gr_login_known {
    struct gr_digest mark, hash; // a fast keyed hash of the user and the password; the slow hash
    uint32_t failures;
};

struct gr_login_cache {
    struct gr_list verified;
    struct gr_map by_mark;
    uint32_t kept; // by the latest trim
    struct gr_login_known wrong[GR_LOGINS_WRONG];
};

// NULL: it is not cached.
struct gr_login_known *gr_login_cache_find(
    struct gr_login_cache *cache, const struct gr_digest *mark);
void gr_login_cache_add_wrong(struct gr_login_cache *cache, const struct gr_login_known *known);
void gr_login_cache_add_verified(
    struct gr_login_cache *cache, const struct gr_login_known *known, struct gr_bytes user);
// Drops the passwords that no user has, if the cache has doubled since it last did so.
void gr_login_cache_trim(struct gr_login_cache *cache, const struct gr_users *users);
void gr_login_cache_deinit(struct gr_login_cache *cache);

#endif
