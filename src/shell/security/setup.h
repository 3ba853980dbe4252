// The output of `gramme tls init`: the cluster's CA and first user, written to a data directory for
// the node to load.
#ifndef GR_SHELL_SETUP_H
#define GR_SHELL_SETUP_H

#include "base/bytes.h"
#include "core/members/facts.h"
#include "redis/admin/user.h"
#include "shell/config/cluster.h"

struct gr_setup {
    const struct gr_cluster *cluster;
    struct gr_facts facts;     // users and the CA
    bool has_ca, has_password; // as the directory was found
    bool uses_catalogs;        // The cluster has switched over (registry-2).
    bool is_full;              // A user could not be added.
};

// Reads what the directory knows; it may be missing, or in use. Where these fail, `why` (GR_WHY_BYTES) has one sentence.
bool gr_setup_open(
    struct gr_setup *setup, const char *data, const struct gr_cluster *cluster, char *why);
void gr_setup_close(struct gr_setup *setup);
void gr_setup_ca(struct gr_setup *setup);
// GR_FIRST_USER may do everything, with this password alone.
void gr_setup_admin(struct gr_setup *setup, const char *password);
// Nobody is `default` any more.
void gr_setup_shut(struct gr_setup *setup);
// Into that data directory: the files ACCESS and, if there is a CA, ca.pem.
bool gr_setup_write(const struct gr_setup *setup, const char *data, char *why);

#endif
