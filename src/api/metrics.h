// The metrics of a node, and the one table that generates INFO, /metrics and the reference page.
//
// To add a metric, add a field here or in struct gr_node_stats, and a row in metric_table.c.
#ifndef GR_API_METRICS_H
#define GR_API_METRICS_H

#include "api/backlog.h"
#include "base/bytes.h"
#include "base/histogram.h"
#include "core/node.h"

// ---- what the client protocols count ----------------------------------------------------------

enum gr_client_protocol { GR_CLIENT_REDIS, GR_CLIENT_HTTP, GR_CLIENT_PROTOCOLS };
enum gr_operation {
    GR_OPERATION_READ,
    GR_OPERATION_WRITE,
    GR_OPERATION_TRANSACTION,
    GR_OPERATION_SCAN,
    GR_OPERATION_OTHER,
    GR_OPERATIONS
};
enum gr_denied {
    GR_DENIED_NOT,
    GR_DENIED_AUTH,
    GR_DENIED_COMMAND,
    GR_DENIED_KEY,
    GR_DENIED_CHANNEL,
    GR_DENIED_KINDS
};
enum { GR_HTTP_STATUS_CLASSES = 6 };

struct gr_counters {
    uint64_t hits, misses; // of reads
    uint64_t denied[GR_DENIED_KINDS];
    uint64_t errors, refused; // error replies; those to unknown and unsupported commands
    uint64_t slow;            // commands that were entered in the slow log
    uint64_t published, delivered, dropped;      // messages of publish/subscribe
    uint64_t slow_subscribers, loss_subscribers; // disconnected for either reason
    // Commands on keys at the Redis Cluster port: run by the node of the slot map; by another; MOVED.
    uint64_t cluster_direct, cluster_indirect, cluster_moved;
    uint64_t http_responses[GR_HTTP_STATUS_CLASSES]; // by the first digit of the status
};

// What the sessions of a node have counted. It starts zeroed.
struct gr_traffic {
    struct gr_counters counters;
    struct gr_histogram *latency[GR_CLIENT_PROTOCOLS][GR_OPERATIONS];
    struct gr_histogram *siblings;
};
// Allocates the histograms, unless that has been done.
void gr_traffic_prepare(struct gr_traffic *traffic);
void gr_traffic_deinit(struct gr_traffic *traffic);

// ---- one reading of all metrics ---------------------------------------------------------------

// A metric with labels has one line for each of its series. All kinds of lines begin with this.
struct gr_metric_line {
    const char *name;     // in INFO
    const char *label[2]; // the values of its Prometheus labels
};
struct gr_metric_lines {
    const void *first;
    uint32_t count;
};

struct gr_member_line {
    struct gr_metric_line line;
    const char *name, *address, *host, *state, *status;
    bool up, has_clock, has_slow_disk, has_slow_link, has_broken_link, has_left;
    uint8_t frames;
    int64_t clock_ahead_ms;
};
struct gr_hint_line {
    struct gr_metric_line line;
    const char *name;
    uint64_t hints, bytes;
    int64_t oldest_s;
};
struct gr_backlog_line {
    struct gr_metric_line line;
    struct gr_backlog backlog;
    const char *awaits; // or NULL
};
struct gr_database_line {
    struct gr_metric_line line;
    int64_t keys, expiring, ttl_ms;
};
struct gr_command_line {
    struct gr_metric_line line;
    uint64_t calls, us, rejected, failed;
    double us_per_call;
};
struct gr_count_line {
    struct gr_metric_line line;
    uint64_t count;
};
struct gr_latency_line {
    struct gr_metric_line line;
    const struct gr_histogram *us;
};

// Texts and histograms are borrowed. A histogram may be NULL. The host fills the first part.
struct gr_metrics {
    struct gr_horizon_view horizon; // actors that are over
    uint64_t horizon_s;             // since when what was called last waits for `horizon.awaits`
    bool horizon_twice;             // for good, while that member has its present store
    const char *version;            // of Gramme
    const char *commit;             // of its source
    const char *config_file;        // "" if none
    uint64_t process_id;
    uint16_t port; // for Redis clients
    uint64_t uptime_s;
    uint32_t clients, clients_max;
    uint64_t connections_total, connections_refused;
    uint64_t commands_total;
    uint64_t bytes_in_total, bytes_out_total;
    uint64_t cpu_user_us, cpu_system_us, loop_user_us, loop_system_us;
    uint64_t run_id;
    uint32_t scripts;          // that it knows
    uint64_t memory_bytes;     // resident
    const char *set_aside;     // directory of a damaged store; NULL: there is none
    uint64_t salvaged, unread; // of it: rows that were kept; rows and ranges that could not be read
    bool salvaging;            // a damaged store is being read
    struct gr_node_stats node; // anti-entropy and the rest; zero when no node runs
    uint64_t hint_bytes_max;
    const char *durability;    // commit, interval, buffered
    uint64_t sync_interval_ms; // of the last two
    enum gr_err store;         // GR_OK, or why it takes no writes
    uint32_t run;              // of the store; 0: there is none
    uint32_t run_seen;         // a later run of this store that peers have seen; 0: none
    uint64_t disk_free_bytes;  // UINT64_MAX: unknown
    uint64_t disk_reserve_bytes;
    uint64_t disk_written_bytes, store_tables, store_table_files, store_backlog_bytes,
        store_reads_queued;
    bool disk_low; // the free space is approaching the reserve, or is below it
    // Load: what is under way and what it takes, what was refused, and how background work fares.
    uint32_t requests, requests_waiting, requests_overdue, clients_slowed;
    uint64_t queue_delay_us;
    uint64_t request_bytes, client_bytes, client_bytes_max;
    uint64_t busy_total, late_total;
    uint32_t background_rate;
    uint64_t background_slices_total, foreground_p99_us, background_target_us;
    // Who gets in.
    const char *tls; // off, optional, on (plain text on loopback only), required
    bool insecure;   // the setting
    uint32_t plain_links, plain_clients;
    struct gr_wall tls_ends; // of the first certificate that nobody renews; 0: there is none
    bool tls_ends_soon, tls_rotating;
    bool metadata_isolated;
    uint8_t secret[2];         // numbers of the cluster secrets, the oldest first; 0: none
    const char *secret_awaits; // a member that is not linked by the newer one, or NULL
    uint16_t http_port;        // 0: it has no HTTP listener
    uint16_t cluster_port;     // likewise for Redis Cluster clients
    uint64_t commands_per_s;
    uint64_t request_load; // per second, over the last minute
    const struct gr_histogram *syncs;

    // Derived by the command session.
    const char *run_text, *memory_text, *store_text, *role, *link_status;
    const char *name, *upgrade_awaits, *horizon_awaits;
    const char *cluster_id;
    int64_t keys, time_us, clock_ahead_ms, tls_left_s;
    uint64_t uptime_days;
    bool has_clock, has_disk, loading, ready, writable;
    uint32_t arch_bits, blocked_clients;
    uint32_t pubsub_clients, pubsub_channels, pubsub_patterns, pubsub_shard_channels;
    uint8_t n, r, w, frame_version; // r and w are 0 if they are by site
    uint32_t members, members_up, partitions, under_replicated, buckets;
    uint64_t ring_version;
    bool ring_unplanned;
    uint64_t client_requests_total;
    const struct gr_histogram *siblings;
    struct gr_counters counters;
    struct gr_owed_view hints;
    int64_t hint_age_s;
    struct gr_repair_view repair;
    struct gr_transfer_view transfers;
    struct gr_backlog_sample backlogs;
    int64_t expiry_lag_s;
    uint32_t background_bandwidth;
    struct gr_lag_view lag;
    int64_t lag_ms;
    bool has_lag;                                       // of at least one partition
    const char *lag_awaits;                             // a member, or NULL
    const char *slow_disks, *slow_links, *broken_links; // names with spaces between them, or NULL
    const char *strict_refusing;                        // likewise partitions
    uint32_t max_age_ms;
    bool cluster_session; // it was asked through the Redis Cluster port
    const char *mode;
    struct gr_metric_lines member_lines, hint_lines, database_lines, backlog_lines, work_lines;
    struct gr_metric_lines command_lines, error_lines, unsupported_lines, latency_lines,
        status_lines;
};

// ---- the table --------------------------------------------------------------------------------

enum gr_metric_type { GR_METRIC_TEXT, GR_METRIC_GAUGE, GR_METRIC_COUNTER, GR_METRIC_HISTOGRAM };

// In INFO. Prometheus has times in seconds.
enum gr_metric_unit {
    GR_UNIT_NONE,
    GR_UNIT_FLAG,
    GR_UNIT_BYTES,
    GR_UNIT_S,
    GR_UNIT_MS,
    GR_UNIT_US,
    GR_UNIT_CPU, // stored in microseconds, shown in seconds
};

// Where a value is, in struct gr_metrics or in a line.
struct gr_metric_field {
    uint16_t offset;
    enum {
        GR_FIELD_ABSENT,
        GR_FIELD_U8,
        GR_FIELD_U16,
        GR_FIELD_U32,
        GR_FIELD_U64,
        GR_FIELD_I64,
        GR_FIELD_DOUBLE,
        GR_FIELD_STRING,
        GR_FIELD_HISTOGRAM,
    } storage;
};

struct gr_metric {
    const char *info;       // its name in INFO, or NULL
    const char *prometheus; // or NULL. A text is this label of gramme_node_info.
    enum gr_metric_type type;
    enum gr_metric_unit unit;
    struct gr_metric_field field;
    const char *help;            // plain text, with code in backticks
    struct gr_metric_field when; // it is present only while this field is not zero
    const char *constant;        // instead of `field`
    bool is_private;             // only for users who may read all keys
};

struct gr_metric_section {
    const char *name, *title;
    bool is_private, on_request; // the latter: plain INFO omits it
    const char *notes;           // Markdown for the reference page
    const struct gr_metric *metric;
    size_t metric_count;
    // Its lines, if it has any.
    const char *line_name; // as the reference page shows it
    const char *label[2];
    size_t lines_offset, line_size;
    const struct gr_metric *column;
    size_t column_count;
};

extern const struct gr_metric_section gr_metric_sections[];
extern const size_t gr_metric_section_count;

// `sees_all`: the user may read all keys.
void gr_metrics_write_info(struct gr_writer *to, const struct gr_metrics *metrics,
    const struct gr_metric_section *section, bool sees_all);
// In the Prometheus text format, version 0.0.4.
void gr_metrics_write_prometheus(
    struct gr_writer *to, const struct gr_metrics *metrics, bool sees_all);

#endif
