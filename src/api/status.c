// The status of a cluster, from the INFO reply of each member; see status.h.
//
//   status-1  A node is out of balance if its request load differs from its share of the total by
//       more than 15 % (§6.2). Its share is proportional to its partitions, so nodes of equal weight
//       are compared with the average, as in the paper.
//   status-2  An almost idle cluster is always in balance.
//   status-3  The load is measured over a minute, so a node that has run for less is not compared.
//   status-4  A cluster has too few copies if N is below 3 and below the number of its members. Its quorums do
//       not overlap if R + W is at most N. Quorums by site are not judged.
//
// Owns nothing.
#include "api/status.h"

#include <stdio.h>

#include "api/json.h"
#include "api/text.h"
#include "wire/resp.h"

enum { IMBALANCE_PERCENT = 15, LOAD_PER_NODE_MIN = 10, UPTIME_S_MIN = 60, COPIES_MIN = 3 };
#define REFUSING "gramme_strict_refusing_list"

// ---- reading INFO ----------------------------------------------------------------------------

// In a list such as "a=1,b=2". The data is NULL if it has no such name.
static struct gr_bytes find(struct gr_bytes list, char between, char equals, const char *name)
{
    size_t size = strlen(name);
    while (list.size > 0) {
        struct gr_bytes item = gr_text_cut(&list, between);
        if (item.size > size && item.data[size] == (uint8_t)equals &&
            memcmp(item.data, name, size) == 0)
            return gr_bytes(item.data + size + 1, item.size - size - 1);
    }
    return gr_bytes(NULL, 0);
}

struct gr_bytes gr_info_field(struct gr_bytes info, const char *name)
{
    struct gr_bytes value = find(info, '\n', ':', name);
    return gr_text_cut(&value, '\r');
}

int64_t gr_info_number(struct gr_bytes info, const char *name)
{
    int64_t number = 0;
    return gr_decimal_read(gr_info_field(info, name), &number) ? number : 0;
}

static void copy_part(struct gr_bytes line, const char *name, char *ret_text, size_t size)
{
    struct gr_bytes value = find(line, ',', '=', name);
    snprintf(ret_text, size, "%.*s", GR_TEXT_SHOWN(value));
}

bool gr_info_lists(struct gr_bytes names, const char *name)
{
    while (names.size > 0)
        if (gr_text_is(gr_text_cut(&names, ' '), name))
            return true;
    return false;
}

bool gr_info_member(struct gr_bytes info, int index, struct gr_status_member *ret)
{
    char name[32];
    snprintf(name, sizeof name, "member%d", index);
    struct gr_bytes line = gr_info_field(info, name);
    if (line.size == 0)
        return false;
    copy_part(line, "name", ret->name, sizeof ret->name);
    copy_part(line, "address", ret->address, sizeof ret->address);
    copy_part(line, "status", ret->status, sizeof ret->status);
    ret->up = gr_text_is(find(line, ',', '=', "state"), "up");
    ret->has_left = gr_text_is(find(line, ',', '=', "left"), "1");
    return true;
}

bool gr_info_backlog(struct gr_bytes info, enum gr_backlog_kind kind, struct gr_backlog *ret)
{
    char name[32];
    snprintf(name, sizeof name, "backlog_%s", gr_backlog_info[kind].name);
    struct gr_bytes line = gr_info_field(info, name);
    struct gr_backlog backlog;
    if (!gr_decimal_read(find(line, ',', '=', "left"), &backlog.left) || backlog.left <= 0 ||
        !gr_decimal_read(find(line, ',', '=', "per_minute"), &backlog.per_minute) ||
        !gr_decimal_read(find(line, ',', '=', "seconds_left"), &backlog.left_s))
        return false;
    copy_part(line, "waits_for", backlog.awaits, sizeof backlog.awaits);
    *ret = backlog;
    return true;
}

// ---- conclusions -----------------------------------------------------------------------------

const char *gr_status_state(const struct gr_status_node *node)
{
    return node->error != NULL ? "down" : gr_info_number(node->info, "loading") ? "loading" : "up";
}

// The load of the nodes that report one.
struct load {
    int64_t requests, partitions, nodes;
};

static struct load load_of(const struct gr_status_node *node, int count)
{
    struct load sum = {0};
    for (int i = 0; i < count; i++) {
        int64_t partitions = gr_info_number(node[i].info, "partitions");
        if (partitions <= 0 || gr_info_field(node[i].info, "gramme_request_load").size == 0 ||
            gr_info_number(node[i].info, "uptime_in_seconds") < UPTIME_S_MIN) // status-3
            continue;
        sum.requests += gr_info_number(node[i].info, "gramme_request_load");
        sum.partitions += partitions;
        sum.nodes++;
    }
    return sum;
}

// status-1, status-2.
static int imbalance(const struct gr_status_node *node, const struct load *all)
{
    struct load own = load_of(node, 1);
    if (own.nodes == 0 || all->requests < LOAD_PER_NODE_MIN * all->nodes)
        return 0;
    double share = (double)all->requests * (double)own.partitions / (double)all->partitions;
    double percent = 100 * ((double)own.requests - share) / share;
    if (percent >= -IMBALANCE_PERCENT && percent <= IMBALANCE_PERCENT)
        return 0;
    return (int)(percent + (percent < 0 ? -0.5 : 0.5));
}

int gr_status_imbalance(const struct gr_status_node *node, int count, int index)
{
    struct load all = load_of(node, count);
    return imbalance(&node[index], &all);
}

// status-4.
struct gr_status_replication gr_status_replication(struct gr_bytes info)
{
    struct gr_status_replication found = {
        .n = (uint8_t)gr_info_number(info, "gramme_replicas_per_key"),
        .r = (uint8_t)gr_info_number(info, "gramme_read_quorum"),
        .w = (uint8_t)gr_info_number(info, "gramme_write_quorum"),
        .members = (uint16_t)gr_info_number(info, "gramme_members")};
    found.has_too_few_copies = found.n > 0 && found.n < GR_MIN(found.members, COPIES_MIN);
    found.lacks_overlap = found.r > 0 && found.w > 0 && found.r + found.w <= found.n;
    return found;
}

int gr_status_refusing(struct gr_writer *to, const struct gr_status_node *node, int count)
{
    bool refuses[GR_PARTITIONS_MAX + 1] = {false};
    int64_t number = 0;
    for (int i = 0; i < count; i++)
        for (struct gr_bytes list = gr_info_field(node[i].info, REFUSING); list.size > 0;)
            if (gr_decimal_read(gr_text_cut(&list, ' '), &number) && number >= 0 &&
                number < GR_PARTITIONS_MAX)
                refuses[number] = true;
    int found = 0;
    for (int p = 0; p < GR_PARTITIONS_MAX; p++) {
        if (refuses[p] && (p == 0 || !refuses[p - 1]))
            gr_text_print(to, "%s%d", found > 0 ? ", " : "", p);
        else if (refuses[p] && !refuses[p + 1])
            gr_text_print(to, "-%d", p);
        found += refuses[p];
    }
    return found;
}

// ---- JSON ------------------------------------------------------------------------------------

static void write_text(struct gr_writer *to, const char *name, struct gr_bytes value)
{
    gr_text_print(to, ", \"%s\": ", name);
    gr_json_write_bytes(to, value);
}

static void write_number(struct gr_writer *to, const char *name, struct gr_bytes digits)
{
    int64_t number;
    gr_text_print(to, ", \"%s\": ", name);
    gr_write_bytes(to, gr_decimal_read(digits, &number) ? digits : gr_bytes_text("null"));
}

// A field of INFO with names between spaces becomes an array.
static void write_names(struct gr_writer *to, const char *name, struct gr_bytes names)
{
    if (names.data == NULL)
        return;
    gr_text_print(to, ", \"%s\": [", name);
    while (names.size > 0) {
        gr_json_write_bytes(to, gr_text_cut(&names, ' '));
        gr_text_add(to, names.size > 0 ? ", " : "");
    }
    gr_write_u8(to, ']');
}

static void write_refusing(struct gr_writer *to, struct gr_bytes list)
{
    int64_t number = 0;
    if (list.size == 0)
        return;
    gr_text_add(to, ", \"strict_refusing\": [");
    for (const char *between = "";
        list.size > 0 && gr_decimal_read(gr_text_cut(&list, ' '), &number); between = ", ")
        gr_text_print(to, "%s%lld", between, (long long)number);
    gr_write_u8(to, ']');
}

static void write_answer(struct gr_writer *to, struct gr_bytes info)
{
    static const char *const number[][2] = {{"clients", "connected_clients"},
        {"uptime_s", "uptime_in_seconds"}, {"process", "process_id"},
        {"store_run", "gramme_store_run"}, {"store_run_seen", "gramme_store_run_seen"},
        {"disk_free_bytes", "gramme_disk_free_bytes"}, {"frame_version", "gramme_frame_version"},
        {"clock_ahead_ms", "gramme_clock_ahead_ms"}, {"clock_names", "gramme_clock_names"},
        {"plain_links", "gramme_plain_links"},
        {"tls_expires_in_s", "gramme_tls_expires_in_seconds"},
        {"disk_reserve_bytes", "gramme_disk_reserve_bytes"}, {"secret", "gramme_secret"},
        {"secret_next", "gramme_secret_next"}, {"http_port", "gramme_http_port"},
        {"requests_total", "gramme_client_requests_total"}, {"p99_us", "gramme_foreground_p99_us"},
        {"request_load", "gramme_request_load"}, {"memory_bytes", "used_memory"},
        {"cluster_port", "gramme_cluster_port"}, {"lag_ms", "gramme_lag_ms"},
        {"lag_unknown_partitions", "gramme_lag_unknown_partitions"},
        {"oldest_hint_s", "hint_oldest_seconds"},
        {"prepared_writes_waiting", "gramme_prepared_waiting"}};
    write_text(to, "version", gr_info_field(info, "gramme_version"));
    write_text(to, "store", gr_info_field(info, "gramme_store"));
    write_text(to, "durability", gr_info_field(info, "gramme_durability"));
    write_number(to, "keys", gr_info_field(info, "gramme_keys"));
    for (size_t i = 0; i < GR_COUNT(number); i++)
        write_number(to, number[i][0], gr_info_field(info, number[i][1]));
    if (gr_info_field(info, "gramme_tls").size > 0) {
        gr_text_print(
            to, ", \"insecure\": %s", gr_info_number(info, "gramme_insecure") ? "true" : "false");
        write_text(to, "tls", gr_info_field(info, "gramme_tls"));
    }
    struct gr_status_replication replication = gr_status_replication(info);
    if (replication.has_too_few_copies)
        gr_text_add(to, ", \"too_few_copies\": true");
    if (replication.lacks_overlap)
        gr_text_add(to, ", \"no_quorum_overlap\": true");
    write_names(to, "waits_for", gr_info_field(info, "gramme_frame_version_awaits"));
    write_names(to, "slow_disks", gr_info_field(info, "gramme_slow_disks"));
    write_names(to, "slow_links", gr_info_field(info, "gramme_slow_links"));
    write_names(to, "broken_links", gr_info_field(info, "gramme_broken_links"));
    write_refusing(to, gr_info_field(info, REFUSING));
    if (gr_info_field(info, "gramme_clock_names").size > 0)
        write_text(to, "horizon_waits_for", gr_info_field(info, "gramme_horizon_awaits"));
    if (gr_info_field(info, "gramme_lag_unknown_partitions").size > 0)
        write_text(to, "lag_waits_for", gr_info_field(info, "gramme_lag_awaits"));
    if (gr_info_field(info, "gramme_set_aside").size > 0) {
        write_text(to, "set_aside", gr_info_field(info, "gramme_set_aside"));
        write_number(to, "unreadable", gr_info_field(info, "gramme_unreadable"));
    }
}

void gr_status_write_json(struct gr_writer *to, const struct gr_status_node *node, int count)
{
    struct load all = load_of(node, count);
    gr_write_u8(to, '[');
    for (int i = 0; i < count; i++) {
        const struct gr_status_member *member = &node[i].member;
        gr_text_add(to, i == 0 ? "{\"name\": " : ",\n {\"name\": ");
        gr_json_write_text(to, member->name);
        write_text(to, "address", gr_bytes_text(member->address));
        write_text(to, "seen", gr_bytes_text(member->up ? "up" : "down"));
        write_text(to, "status", gr_bytes_text(member->status));
        if (member->has_left)
            gr_text_add(to, ", \"left\": true");
        write_text(to, "asked", gr_bytes_text(gr_status_state(&node[i])));
        if (node[i].error != NULL) {
            write_text(to, "error", gr_bytes_text(node[i].error));
        } else {
            write_answer(to, node[i].info);
            gr_text_print(
                to, ", \"out_of_balance\": %s", imbalance(&node[i], &all) != 0 ? "true" : "false");
        }
        gr_write_u8(to, '}');
    }
    gr_text_add(to, "]\n");
}
