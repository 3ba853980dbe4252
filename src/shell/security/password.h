// Password hashing (docs/decisions/0007-argon2.md).
#ifndef GR_SHELL_PASSWORD_H
#define GR_SHELL_PASSWORD_H

#include "redis/admin/user.h"
#include "shell/config/cluster.h"

// Another for each user and cluster, and secret: a hash is of no use to who lacks the cluster file.
struct gr_digest gr_password_salt(const struct gr_cluster *cluster, struct gr_bytes user);
// Takes some tens of milliseconds, and 19 MiB. From any thread.
struct gr_digest gr_password_hash(const struct gr_digest *salt, const struct gr_digest *digest);

// Identifies the secret that salts the hashes, and does not reveal it.
uint64_t gr_password_pepper_id(const struct gr_cluster *cluster);

#endif
