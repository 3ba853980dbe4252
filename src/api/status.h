// The status of a cluster, from the INFO reply of each member: `gramme status` and /v1/members.
#ifndef GR_API_STATUS_H
#define GR_API_STATUS_H

#include "api/backlog.h"
#include "base/bytes.h"
#include "core/data/ring.h"

// A member, as one node knows it.
struct gr_status_member {
    char name[GR_NAME_BYTES_MAX + 1];
    char address[GR_NAME_BYTES_MAX + 1];
    bool up;         // as the node that was asked believes
    bool has_left;   // it has been decommissioned and stopped
    char status[12]; // as the cluster says
};

// A member and its own INFO. Both texts are borrowed.
struct gr_status_node {
    struct gr_status_member member;
    struct gr_bytes info;
    const char *error; // why it has not answered, or NULL
};

// The value of a line "name:value" of INFO. Its data is NULL if there is no such line.
struct gr_bytes gr_info_field(struct gr_bytes info, const char *name);
int64_t gr_info_number(struct gr_bytes info, const char *name); // 0 if it is absent
// Whether the value of a field with names between spaces has that name.
bool gr_info_lists(struct gr_bytes names, const char *name);
// The member at that position of the section Members. False: there is none.
bool gr_info_member(struct gr_bytes info, int index, struct gr_status_member *ret);
// False: the backlog is empty, or the node does not report it.
bool gr_info_backlog(struct gr_bytes info, enum gr_backlog_kind kind, struct gr_backlog *ret);

// "down", "loading" or "up".
const char *gr_status_state(const struct gr_status_node *node);
// By how many percent the request load of node[index] is above (or, negative, below) its share of
// the cluster's load. 0 if it is in balance, or if that is not known.
int gr_status_imbalance(const struct gr_status_node *node, int count, int index);
// The replication settings that a node reports, and their weaknesses (status-4).
struct gr_status_replication {
    int n, r, w, members; // 0: not reported
    bool has_too_few_copies, lacks_overlap;
};
struct gr_status_replication gr_status_replication(struct gr_bytes info);
// Appends the partitions that any of the nodes reports as refusing (restart-1), as "3, 8-11", and returns
// their number.
int gr_status_refusing(struct gr_writer *to, const struct gr_status_node *node, int count);
void gr_status_write_json(struct gr_writer *to, const struct gr_status_node *node, int count);

#endif
