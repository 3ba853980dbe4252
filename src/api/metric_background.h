// The metrics of anti-entropy, backlogs and background work. Only metric_table.c includes this file.
#ifndef GR_API_METRIC_BACKGROUND_H
#define GR_API_METRIC_BACKGROUND_H

#include "api/metric_row.h"

// clang-format off
#define BASE struct gr_metrics
static const struct gr_metric entropy[] = {
    GAUGE("partitions", "gramme_partitions_stored", NONE, node.partitions,
        "Partitions stored on this node."),
    GAUGE("partitions_unread", "gramme_partitions_unscrubbed", NONE, node.unread,
        "Partitions that have not been scrubbed since the store was opened."),
    GAUGE("partitions_damaged", "gramme_partitions_corrupt", NONE, node.damaged,
        "Partitions with detected corruption that is not repaired yet."),
    GAUGE("partitions_behind", NULL, NONE, node.behind,
        "Partitions that still need an exchange, counted once for each peer. For alerts,"
        " use `partitions_lacking`."),
    COUNTER("exchanges", "gramme_repair_exchanges_total", NONE, node.exchanges,
        "Exchanges that this node started and that have ended."),
    COUNTER("exchanges_failed", "gramme_repair_exchanges_failed_total", NONE, node.exchanges_failed,
        "Exchanges that this node started and that did not complete. Anti-entropy tries again by "
        "itself."),
    GAUGE("exchanges_open", "gramme_repair_exchanges_open", NONE, node.exchanges_open,
        "Exchanges that this node started and that are in progress."),
    GAUGE("exchange_bytes", "gramme_repair_exchange_memory_bytes", BYTES, node.exchange_bytes,
        "Memory of these exchanges."),
    COUNTER("keys_offered", NULL, NONE, node.keys_offered,
        "Keys reconciled in exchanges that this node started."),
    COUNTER("keys_taken", NULL, NONE, node.keys_taken,
        "Keys reconciled in exchanges that a peer started."),
    COUNTER("passes", "gramme_scrubs_total", NONE, node.passes,
        "Completed scrubs of one partition."),
    GAUGE("partitions_uncleared", "gramme_partitions_unpurged", NONE, node.uncleared,
        "Partitions that may still have rows of a flush on disk."),
    GAUGE("flush_watermarks", "gramme_flush_watermarks", NONE, node.named_floors,
        "Flush watermarks of named buckets that have not been collected yet. A bucket has up to "
        "one in each partition."),
    GAUGE("partitions_whole", "gramme_partitions_in_sync", NONE, repair.whole,
        "Partitions in which this node has everything that the other owners had when they were "
        "last compared."),
    GAUGE("partitions_lacking", "gramme_partitions_behind", NONE, repair.behind,
        "Partitions in which this node is behind another owner."),
    GAUGE("partitions_unknown", "gramme_partitions_uncompared", NONE, repair.unknown,
        "Partitions that have not been compared yet. This field and the previous two add up to "
        "`partitions`."),
    COUNTER("keys_received", "gramme_repair_received_keys_total", NONE, repair.total[GR_REPAIR_KEYS_IN],
        "Keys that repairs and transfers moved to this node."),
    COUNTER("keys_sent", "gramme_repair_sent_keys_total", NONE, repair.total[GR_REPAIR_KEYS_OUT],
        "Keys that repairs and transfers moved from this node."),
    COUNTER("bytes_received", "gramme_repair_received_bytes_total", BYTES, repair.total[GR_REPAIR_BYTES_IN],
        "Size of the keys that repairs and transfers moved to this node."),
    COUNTER("bytes_sent", "gramme_repair_sent_bytes_total", BYTES, repair.total[GR_REPAIR_BYTES_OUT],
        "Size of the keys that repairs and transfers moved from this node."),
    GAUGE("repair_keys_per_second", NULL, NONE, repair.keys_per_second,
        "Rate at which keys were received in the last minute. 0 if no partition is behind."),
    GAUGE("repair_seconds_left", "gramme_repair_remaining_seconds", S, repair.left_s,
        "Estimated time until no partition is behind. 0 if none is behind, and -1 if there is no "
        "estimate yet."),
};
#undef BASE

#define BASE struct gr_metrics
static const struct gr_metric backlogs[] = {
    GAUGE("gramme_expiry_lag_seconds", "gramme_expiry_lag_seconds", S, expiry_lag_s,
        "How long the removal of the oldest expired key is overdue. Up to about 180 is normal."),
    COUNTER("expired_keys", NULL, NONE, node.expired,
        "The same as `gramme_expired_keys_total`, under the name that Redis tools read."),
    COUNTER("gramme_expired_keys_total", "gramme_expired_keys_total", NONE, node.expired,
        "Expired keys whose deletion this node has issued for all replicas."),
    GAUGE("partitions_unstripped", "gramme_partitions_unstripped", NONE, backlogs.left[GR_BACKLOG_CONTEXTS],
        "Partitions with leftover contexts or tombstones that are ready for removal."),
    GAUGE("partitions_dropping", "gramme_partitions_dropping", NONE, backlogs.left[GR_BACKLOG_DROP],
        "Partitions that were transferred to other nodes and are being deleted here."),
};

static const struct gr_metric background[] = {
    GAUGE("gramme_background_bandwidth", "gramme_background_limit_bytes_per_second", NONE, background_bandwidth,
        "The cluster setting `background_bandwidth`. Absent while it is `off`.", WHEN(background_bandwidth)),
    COUNTER("gramme_background_bytes_total", "gramme_background_bytes_total", BYTES, node.background_bytes,
        "Traffic of the kinds that `background_bandwidth` limits, sent plus received."),
};
#undef BASE

#define BASE struct gr_backlog_line
static const struct gr_metric backlog[] = {
    GAUGE("left", NULL, NONE, backlog.left,
        "Size of the backlog."),
    GAUGE("per_minute", NULL, NONE, backlog.per_minute,
        "Partitions, hints or expired keys completed per minute. 0 if the backlog is empty."),
    GAUGE("seconds_left", "gramme_backlog_remaining_seconds", S, backlog.left_s,
        "Estimated time until the backlog is empty. -1 if it has not shrunk in the last minute, or is "
        "blocked."),
    TEXT("waits_for", NULL, NONE, awaits,
        "An unreachable member that blocks the transfers. Absent if there is none.", WHEN(awaits)),
};
#undef BASE

#define BASE struct gr_count_line
static const struct gr_metric work[] = {
    COUNTER("slices", "gramme_background_class_slices_total", NONE, count,
        "Slices of background work of this class."),
};
#undef BASE
// clang-format on

#endif
