// The cluster file: who the members are and what they agree on. Flat text, written when the cluster
// is made, the same at every member, and secret (mode 0600).
//
//     # Gramme cluster file
//     format = 1
//     cluster = 32 hex digits
//     secret = 64 hex digits
//     partitions = 1024
//     durability = commit
//     sync_interval = 100ms
//     member = node1 machine 127.0.0.1:7390 127.0.0.1:7379
//     member = node2 machine 127.0.0.1:7490 127.0.0.1:7479
//
// A later secret is a line `secret_N`, with N from 2 to 255. A file has one secret or two. When the
// first secret is retired, its line is renamed to `pepper` (security/secrets.c).
//
// The replication factor `n` and every cluster-wide setting (core/members/agreed_table.h) can have a
// line too. Without one, n, r and w follow the size of the cluster (membership/replication.c).
//
// The members are those that found the cluster, and own equal parts of its first ring; who comes
// later is not here (shell/membership/roster.c). A member is its name, its host (a key's replicas avoid
// sharing one), its address for peers and its address for Redis clients; then, if wanted, site=,
// rack= and weight=. The order of the lines is that of the first ring: all founders must have the
// same.
#ifndef GR_SHELL_CLUSTER_H
#define GR_SHELL_CLUSTER_H

#include "base/bytes.h"
#include "base/error.h"
#include "core/members/agreed.h"
#include "core/placement/layout.h"
#include "wire/secrets.h"

enum {
    GR_CLUSTER_ID_BYTES = 16,
    GR_CLUSTER_SECRET_BYTES = 32,
    GR_CLUSTER_FILE_BYTES_MAX = 1 << 20,
};

// Owns its members.
struct gr_cluster {
    uint8_t id[GR_CLUSTER_ID_BYTES];
    struct gr_secrets secrets;
    uint8_t pepper[GR_CLUSTER_SECRET_BYTES]; // the first secret; it only salts password hashes
    uint32_t partitions;
    uint8_t n; // of the first ring
    bool has_n;
    uint32_t setting[GR_AGREED_KEYS]; // the file's value, or the built-in default
    bool has_setting[GR_AGREED_KEYS]; // always true for durability and sync_interval
    uint16_t member_count;
    struct gr_card *member;
};

// The replication factor of a cluster with that many data nodes, unless the operator chooses one.
static inline uint8_t gr_cluster_default_n(uint32_t nodes)
{
    return (uint8_t)GR_MIN(GR_MAX(nodes, 1U), 3U);
}

static inline uint8_t gr_cluster_majority(uint8_t n)
{
    return (uint8_t)(n / 2 + 1);
}

// A new cluster with an id and a secret of its own (getrandom), and without n, r and w. partitions is
// a power of two up to GR_PARTITIONS_MAX; names are distinct. Copies the members.
void gr_cluster_make(struct gr_cluster *ret_cluster, uint32_t partitions,
    const struct gr_card *member, uint16_t count);
void gr_cluster_deinit(struct gr_cluster *cluster);

// On failure *ret_cluster is untouched and ret_why holds one sentence that names file and line:
// GR_ERR_NOT_FOUND, GR_ERR_IO, GR_ERR_INVALID, GR_ERR_FORMAT (made by a newer program).
[[nodiscard]] enum gr_err gr_cluster_read(
    const char *path, struct gr_cluster *ret_cluster, char *ret_why, size_t why_size);
// Restricts a file that every account can access to its owner. Call it after a successful read, so
// that no other file is changed. False: that is not permitted, and ret_why has the remedy.
bool gr_cluster_protect(const char *path, char *ret_why, size_t why_size);
// Writes the text of the file to an empty writer, whose maximum is at most GR_CLUSTER_FILE_BYTES_MAX.
void gr_cluster_print(struct gr_writer *out, const struct gr_cluster *cluster);
// Written beside, synced, and moved into place: a reader sees the old file or the new one, whole.
[[nodiscard]] enum gr_err gr_cluster_write(
    const char *path, const struct gr_cluster *cluster, char *ret_why, size_t why_size);

// True if a cluster file can have a line with this key.
bool gr_cluster_has_key(const char *name);
// The member of that name, or -1.
int gr_cluster_find(const struct gr_cluster *cluster, const char *name);

#endif
