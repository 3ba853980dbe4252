// The table of all metrics. It generates INFO, /metrics and docs/reference/metrics.md.
//
// A row has the name in INFO, the name in Prometheus, the unit, the field and the description. Tools
// take decisions from INFO: a client waits while `loading` is 1, and a library reads redis_version.
// Fields of Redis are therefore present where they are true of this node, or where clients need them.
//
// Source: redis.io/commands/info, and the naming conventions of Prometheus.
#include "api/metric_background.h"
#include "api/metric_row.h"

// clang-format off
#define BASE struct gr_metrics
static const struct gr_metric server[] = {
    PLACEHOLDER("redis_version", "7.0.0",
        "The Redis version whose commands Gramme follows. Libraries choose features by it."),
    TEXT("gramme_version", "version", NONE, version,
        "The Gramme release."),
    TEXT("gramme_commit", NULL, NONE, commit,
        "The commit that the binary was built from, or `unknown`. Uncommitted changes add `-modified`."),
    TEXT("redis_mode", NULL, NONE, mode,
        "`cluster` on the Redis Cluster port, and otherwise `standalone`."),
    GAUGE("arch_bits", NULL, NONE, arch_bits,
        "Pointer width of the binary."),
    TEXT("process_id", NULL, NONE, process_id,
        "Process ID."),
    TEXT("tcp_port", NULL, NONE, port,
        "Port for Redis clients."),
    TEXT("gramme_cluster_port", NULL, NONE, cluster_port,
        "Port for Redis Cluster clients. Absent if the node has no such listener.", WHEN(cluster_port)),
    TEXT("gramme_http_port", NULL, NONE, http_port,
        "HTTP port. Absent if the node has no HTTP listener.", WHEN(http_port)),
    GAUGE("server_time_usec", NULL, US, time_us,
        "Cluster time since 1970, with a resolution of 1 ms."),
    GAUGE("uptime_in_seconds", "gramme_uptime_seconds", S, uptime_s,
        "Time since the process started."),
    GAUGE("uptime_in_days", NULL, NONE, uptime_days,
        "The same in days, rounded down."),
    TEXT("config_file", NULL, NONE, config_file,
        "Path of the node's configuration file. Empty if there is none."),
    PLACEHOLDER("os", "Linux",
        "It does not include the kernel version."),
    TEXT("run_id", NULL, NONE, run_text,
        "Identifier of the node's incarnation, as 40 hexadecimal digits."),
    GAUGE("gramme_clock_ahead_ms", "gramme_clock_skew_seconds", MS, clock_ahead_ms,
        "Clock skew: the host's clock minus cluster time. Absent until it is known.", WHEN(has_clock)),
};
#undef BASE

#define BASE struct gr_metrics
static const struct gr_metric clients[] = {
    GAUGE("connected_clients", "gramme_connected_clients", NONE, clients,
        "Open client connections of both protocols."),
    GAUGE("maxclients", "gramme_max_clients", NONE, clients_max,
        "The connection limit in effect. It is less than the setting if the open file limit is "
        "too low."),
    GAUGE("blocked_clients", "gramme_blocked_clients", NONE, blocked_clients,
        "Clients waiting in `WAIT` or `WAITAOF`."),
    GAUGE("pubsub_clients", "gramme_pubsub_clients", NONE, pubsub_clients,
        "Connections with at least one subscription."),
};
#undef BASE

#define BASE struct gr_metrics
static const struct gr_metric memory[] = {
    GAUGE("used_memory", "process_resident_memory_bytes", BYTES, memory_bytes,
        "Resident size of the process."),
    GAUGE("used_memory_rss", NULL, BYTES, memory_bytes,
        "Always equal to `used_memory`."),
    PLACEHOLDER("maxmemory", "0",
        "Data is stored on disk. This field does not reflect the memory settings."),
    PLACEHOLDER("maxmemory_policy", "noeviction",
        "Keys are never evicted."),
    GAUGE("gramme_request_bytes", "gramme_request_memory_bytes", BYTES, request_bytes,
        "Memory of requests that are in flight or waiting to start."),
    GAUGE("gramme_requests_overdue", "gramme_requests_overdue", NONE, requests_overdue,
        "The part of `gramme_requests_waiting` that newer requests may overtake, because the node is overloaded."),
    GAUGE("gramme_queue_delay_us", "gramme_queue_delay_seconds", US, queue_delay_us,
        "How much longer the client requests of the last 100 ms took than on an idle cluster, on average. "
        "It is at most 100 ms. Above 25 ms the node is overloaded."),
    GAUGE("gramme_clients_slowed", "gramme_clients_slowed", NONE, clients_slowed,
        "Connections that have had to wait in the last second because they exceeded their share."),
    GAUGE("gramme_client_bytes", "gramme_client_memory_bytes", BYTES, client_bytes,
        "Memory of the buffered commands and replies of all clients."),
    GAUGE("gramme_client_bytes_max", "gramme_client_memory_limit_bytes", BYTES, client_bytes_max,
        "The setting `client_memory`, which limits the memory of client buffers."),
    GAUGE("gramme_record_cache_bytes", "gramme_record_cache_bytes", BYTES, node.cache_bytes,
        "Memory of the record cache."),
    TEXT("used_memory_human", NULL, NONE, memory_text,
        "`used_memory` in MiB, such as `26.91M`."),
    GAUGE("number_of_cached_scripts", "gramme_cached_scripts", NONE, scripts,
        "Lua scripts in the node's cache."),
};
#undef BASE

#define BASE struct gr_metrics
static const struct gr_metric persistence[] = {
    GAUGE("loading", "gramme_loading", FLAG, loading,
        "1 until the node can serve requests. Meanwhile, `PING` and commands on keys return "
        "`LOADING`."),
    PLACEHOLDER("async_loading", "0",
        "Gramme has no such operation."),
    GAUGE("gramme_salvaging", "gramme_salvaging", FLAG, salvaging,
        "1 while the node copies the readable data of a corrupt store into a new one."),
    PLACEHOLDER("rdb_bgsave_in_progress", "0",
        "Gramme has no such operation."),
    PLACEHOLDER("aof_enabled", "1",
        "There is no append-only file. The value is 1 even with `engine = memory`."),
    PLACEHOLDER("aof_rewrite_in_progress", "0",
        "Gramme has no such operation."),
    TEXT("gramme_set_aside", NULL, NONE, set_aside,
        "Path of the store that a salvage has quarantined. Absent if there is no such directory.", WHEN(set_aside), PRIVATE),
    GAUGE("gramme_salvaged_rows", "gramme_salvaged_rows", NONE, salvaged,
        "Records and hints that the salvage copied to the new store. Present with "
        "`gramme_set_aside`.", WHEN(set_aside), PRIVATE),
    GAUGE("gramme_unreadable", "gramme_salvage_unreadable", NONE, unread,
        "Rows and key ranges that the salvage could not read. Present with `gramme_set_aside`.", WHEN(set_aside), PRIVATE),
    TEXT("gramme_durability", "durability", NONE, durability,
        "The durability mode in effect on this node: `commit`, `interval` or `buffered`."),
    GAUGE("gramme_sync_interval_ms", NULL, MS, sync_interval_ms,
        "The setting `sync_interval`. Absent in `commit` mode.", WHEN(sync_interval_ms)),
    TEXT("gramme_store", NULL, NONE, store_text,
        "`ok`, or the name of the error that keeps the store from accepting writes."),
    GAUGE(NULL, "gramme_store_writable", FLAG, writable,
        "1 if the store accepts writes."),
    GAUGE("gramme_store_run", "gramme_store_incarnation", NONE, run,
        "Incarnation number. It increases each time the node opens its store, and is 0 while no "
        "store is open."),
    GAUGE("gramme_store_run_seen", "gramme_store_incarnation_seen", NONE, run_seen,
        "A later incarnation of this store that a peer has seen. It is present only if the data "
        "directory was restored from a backup, or a copy of it is in use elsewhere.", WHEN(run_seen)),
    GAUGE("gramme_disk_free_bytes", "gramme_disk_free_bytes", BYTES, disk_free_bytes,
        "Free space on the store's file system, without the space reserved for root, or what is "
        "left of a quota. Absent if it cannot be determined.", WHEN(has_disk), PRIVATE),
    GAUGE("gramme_disk_reserve_bytes", "gramme_disk_reserve_bytes", BYTES, disk_reserve_bytes,
        "The disk reserve in effect.", WHEN(has_disk), PRIVATE),
    GAUGE("gramme_disk_low", "gramme_disk_low", FLAG, disk_low,
        "1 while the free space is near or below the reserve.", WHEN(has_disk), PRIVATE),
    COUNTER("gramme_disk_written_bytes", "gramme_disk_written_bytes_total", BYTES, disk_written_bytes,
        "Bytes that the process has written to disks, including compactions.", PRIVATE),
    GAUGE("gramme_store_tables", "gramme_store_tables", NONE, store_tables,
        "Table files of the store.", PRIVATE),
    GAUGE("gramme_store_tables_open_max", "gramme_store_tables_open_max", NONE, store_table_files,
        "Table files that the open file limit lets the store keep open.", PRIVATE),
    GAUGE("gramme_store_compaction_backlog_bytes", "gramme_store_compaction_backlog_bytes", BYTES, store_backlog_bytes,
        "Estimate of the bytes that pending compactions will rewrite.", PRIVATE),
    GAUGE("gramme_store_reads_queued", "gramme_store_reads_queued", NONE, store_reads_queued,
        "Disk reads that wait for a reader thread.", PRIVATE),
};
#undef BASE

#define BASE struct gr_metrics
static const struct gr_metric stats[] = {
    COUNTER("total_connections_received", "gramme_connections_total", NONE, connections_total,
        "Client connections accepted."),
    COUNTER("total_commands_processed", "gramme_commands_total", NONE, commands_total,
        "Commands received from Redis clients."),
    GAUGE("instantaneous_ops_per_sec", NULL, NONE, commands_per_s,
        "Commands received from Redis clients in the last second."),
    COUNTER("total_net_input_bytes", "gramme_network_received_bytes_total", BYTES, bytes_in_total,
        "Data received, from clients and from other nodes."),
    COUNTER("total_net_output_bytes", "gramme_network_sent_bytes_total", BYTES, bytes_out_total,
        "Data sent, to clients and to other nodes."),
    COUNTER("rejected_connections", "gramme_rejected_connections_total", NONE, connections_refused,
        "Client connections refused because `maxclients` was reached."),
    COUNTER("total_error_replies", "gramme_error_replies_total", NONE, counters.errors,
        "Error replies to Redis clients."),
    COUNTER("gramme_refused_commands_total", "gramme_refused_commands_total", NONE, counters.refused,
        "Commands that were refused because they are unknown or unsupported. Some client "
        "libraries hide these errors."),
    COUNTER("gramme_slow_commands_total", "gramme_slow_commands_total", NONE, counters.slow,
        "Commands that took at least `slowlog_threshold`."),
    COUNTER("gramme_client_requests_total", NULL, NONE, client_requests_total,
        "Reads, writes, transactions and scans that clients of both protocols have completed."),
    GAUGE("gramme_request_load", "gramme_request_load", NONE, request_load,
        "Requests for keys per second in the last minute, from clients and from other nodes. "
        "`gramme status` compares it between nodes."),
    GAUGE("gramme_requests", "gramme_requests_in_flight", NONE, requests,
        "Requests in flight, from clients and from other nodes."),
    GAUGE("gramme_requests_waiting", "gramme_requests_waiting", NONE, requests_waiting,
        "Client requests that are waiting to start."),
    COUNTER("gramme_busy_total", "gramme_busy_total", NONE, busy_total,
        "Client requests refused with `BUSY` because of overload."),
    COUNTER("gramme_late_total", "gramme_late_total", NONE, late_total,
        "The part of `gramme_busy_total` that had waited too long to start (`queue_wait_max`)."),
    COUNTER("gramme_rejected_writes_total", "gramme_rejected_writes_total", NONE, node.rejected,
        "Writes coordinated by this node that failed and had no effect."),
    COUNTER("gramme_indeterminate_writes_total", "gramme_indeterminate_writes_total", NONE, node.indeterminate,
        "Writes coordinated by this node that were not acknowledged, but may take effect."),
    GAUGE("gramme_foreground_p99_us", "gramme_foreground_p99_seconds", US, foreground_p99_us,
        "99th percentile of request latency in the last 250 ms, over the requests that this node "
        "coordinates or serves as a replica. Under light load, the window extends until it has "
        "100 requests, up to 750 ms. The value can be up to 13% too high, and is 0 on an idle"
        " node. A request refused for overload counts as the slowest possible."),
    GAUGE("gramme_background_target_us", "gramme_background_target_seconds", US, background_target_us,
        "`background_target`, plus the mean latency of requests while background work is near "
        "its minimum."),
    GAUGE("gramme_background_slices_per_second", "gramme_background_slices_per_second", NONE, background_rate,
        "The rate currently allowed for background work, at least 128. A slice is 8 records "
        "or 8 KiB. Writes earn an additional allowance for the work that they cause."),
    COUNTER("gramme_background_slices_total", "gramme_background_slices_total", NONE, background_slices_total,
        "Slices of background work started."),
    COUNTER("keyspace_hits", "gramme_keyspace_hits_total", NONE, counters.hits,
        "Reads coordinated by this node that found the key."),
    COUNTER("keyspace_misses", "gramme_keyspace_misses_total", NONE, counters.misses,
        "Reads coordinated by this node that did not find the key."),
    PLACEHOLDER("evicted_keys", "0",
        "Keys are never evicted."),
    GAUGE("gramme_keys", "gramme_stored_keys", NONE, keys,
        "Keys of all buckets in the partitions that this node owns."),
    GAUGE("gramme_buckets_with_properties", "gramme_buckets_with_properties", NONE, buckets,
        "Buckets that have at least one property set."),
    COUNTER("gramme_type_conflicts_total", "gramme_type_conflicts_total", NONE, node.type_conflicts,
        "Times that a key on this replica came to hold two types through concurrent writes."),
    COUNTER("gramme_conditional_conflicts_total", "gramme_conditional_conflicts_total", NONE, node.conditional_conflicts,
        "Times that this replica stored two concurrent writes of which at least one was a "
        "successful conditional write."),
    COUNTER("gramme_lww_discards_total", "gramme_lww_discards_total", NONE, node.discards,
        "Concurrent values that last-write-wins has discarded. A value counts when a write "
        "without a context, such as `SET`, replaces it although a later sibling was hiding it."),
    GAUGE("gramme_locked_keys", "gramme_locked_keys", NONE, node.locks,
        "Keys that transactions have locked on this node."),
    COUNTER("gramme_grouped_transactions_total", "gramme_grouped_transactions_total", NONE, node.grouped, "Blocks, scripts and commands of this node's clients that shared a commit with others."),
    COUNTER("gramme_lock_waits_total", "gramme_lock_waits_total", NONE, node.lock_waits,
        "Requests that waited for a key's lock on this node."),
    COUNTER("gramme_transactions_total", "gramme_transactions_total", NONE, node.commits,
        "Transactions of this node's clients that committed."),
    COUNTER("gramme_transaction_restarts_total", "gramme_transaction_restarts_total", NONE, node.restarts,
        "Attempts of transactions that lost a conflict or a lock."),
    GAUGE("pubsub_channels", "gramme_pubsub_channels", NONE, pubsub_channels,
        "Channels that have a subscriber on this node."),
    GAUGE("pubsub_patterns", "gramme_pubsub_patterns", NONE, pubsub_patterns,
        "Patterns that have a subscriber on this node."),
    GAUGE("pubsubshard_channels", "gramme_pubsub_shard_channels", NONE, pubsub_shard_channels,
        "Shard channels that have a subscriber on this node."),
    COUNTER("gramme_pubsub_published_total", "gramme_pubsub_published_total", NONE, counters.published,
        "Messages that this node's clients have published."),
    COUNTER("gramme_pubsub_delivered_total", "gramme_pubsub_delivered_total", NONE, counters.delivered,
        "Messages queued for this node's subscribers. A message counts once for each subscription."),
    COUNTER("gramme_pubsub_dropped_total", "gramme_pubsub_dropped_total", NONE, counters.dropped,
        "Messages not sent to a linked member because its link was full."),
    COUNTER("gramme_pubsub_slow_disconnects_total", "gramme_pubsub_slow_disconnects_total", NONE, counters.slow_subscribers,
        "Subscribers disconnected because they had too many unread messages."),
    COUNTER("gramme_pubsub_loss_disconnects_total", "gramme_pubsub_loss_disconnects_total", NONE, counters.loss_subscribers,
        "Subscribers disconnected because messages from another node did not arrive."),
};
#undef BASE

#define BASE struct gr_metrics
static const struct gr_metric replication[] = {
    TEXT("role", NULL, NONE, role,
        "`master` if the node is ready and reaches enough members for the cluster's R and W. "
        "Otherwise `slave`."),
    TEXT("master_link_status", NULL, NONE, link_status,
        "Present only with `role:slave`, and always `down`.", WHEN(link_status)),
    GAUGE(NULL, "gramme_ready", FLAG, ready,
        "1 if the node is ready and reaches enough members for the cluster's R and W."),
    PLACEHOLDER("connected_slaves", "0",
        "Gramme has no primaries and no Redis replicas."),
    GAUGE("gramme_replicas_per_key", "gramme_replication_factor", NONE, n,
        "The replication factor, N."),
    GAUGE("gramme_read_quorum", "gramme_read_quorum", NONE, r,
        "The default read quorum, R. Absent if it is `local` or `each`.", WHEN(r)),
    GAUGE("gramme_write_quorum", "gramme_write_quorum", NONE, w,
        "The default write quorum, W. Absent if it is `local` or `each`.", WHEN(w)),
    GAUGE("gramme_members", "gramme_members", NONE, members,
        "Members in the ring. Nodes that have not been added to it, or were decommissioned, do "
        "not count."),
    GAUGE("gramme_members_up", "gramme_members_up", NONE, members_up,
        "Members in the ring that this node can reach, itself included."),
    TEXT("gramme_slow_disks", NULL, NONE, slow_disks,
        "Members that this node avoids because their disks are slow, separated by spaces. It can "
        "name itself. Absent if there are none.", WHEN(slow_disks)),
    TEXT("gramme_slow_links", NULL, NONE, slow_links,
        "Likewise those whose links are slow, or that lack CPU time. Absent if there are none.",
        WHEN(slow_links)),
    TEXT("gramme_broken_links", NULL, NONE, broken_links,
        "Likewise those that this node has no link to, although the cluster reports them as alive. "
        "Absent if there are none.", WHEN(broken_links)),
    GAUGE("gramme_partitions", "gramme_ring_partitions", NONE, partitions,
        "Partitions in the cluster."),
    GAUGE("gramme_partitions_under_replicated", "gramme_partitions_under_replicated", NONE, under_replicated,
        "Partitions of the cluster of which this node can reach fewer than N complete replicas."),
    GAUGE("gramme_ring_version", "gramme_ring_version", NONE, ring_version,
        "Version of the ring that this node uses."),
    GAUGE("gramme_ring_unplanned", "gramme_ring_unplanned", FLAG, ring_unplanned,
        "1 if the ring ignores sites, racks, hosts or weights that a plan would apply."),
    GAUGE("gramme_transfers_incoming", "gramme_transfers_incoming", NONE, transfers.wanted,
        "Partitions that this node owns but has not received yet."),
    GAUGE("gramme_transfers_outgoing", "gramme_transfers_outgoing", NONE, transfers.leaving,
        "Partitions that this node still stores but does not own any more."),
    GAUGE("gramme_transfers_voting", "gramme_transfers_voting", NONE, transfers.voting,
        "Partitions whose voters do not follow the ring yet."),
    GAUGE("gramme_strict_refusing", "gramme_strict_refusing_partitions", NONE, node.strict_refusing,
        "Partitions that refuse conditional commands and strict keys, because they have lost too "
        "many disks. Only a node that has tried to use a partition counts it."),
    GAUGE("gramme_prepared_waiting", "gramme_prepared_writes_waiting", NONE, node.prepared_waiting,
        "Prepared writes of transactions that have waited over `failover_timeout` for their outcome. Each owner of the key counts them."),
    TEXT("gramme_strict_refusing_list", NULL, NONE, strict_refusing,
        "Those partitions, separated by spaces. Absent if there are none.", WHEN(strict_refusing)),
    COUNTER("gramme_strict_writes_total", "gramme_strict_writes_total", NONE, node.strict_writes,
        "Writes that this node coordinated and a majority agreed on, also of ordinary keys."),
    COUNTER("gramme_strict_epochs_total", "gramme_strict_epochs_total", NONE, node.strict_epochs,
        "Times that this node began to coordinate a partition. It rises after "
        "restarts, failovers and ring changes."),
    GAUGE("gramme_lag_ms", "gramme_replication_lag_seconds", MS, lag_ms,
        "The worst known replication lag among the partitions that this node owns. Up to about a "
        "second is normal. Absent if none is known.", WHEN(has_lag)),
    GAUGE("gramme_lag_unknown_partitions", "gramme_replication_lag_unknown_partitions", NONE, lag.unknown,
        "Owned partitions whose lag is unknown, as after a restart or a ring change.", WHEN(lag.tracked)),
    TEXT("gramme_lag_awaits", NULL, NONE, lag_awaits,
        "The member for which the worst partition is waiting. Absent while its lag is at most two "
        "seconds.", WHEN(lag_awaits)),
    TEXT("gramme_lag_partition", NULL, NONE, lag.partition,
        "That partition. Present with `gramme_lag_awaits`.", WHEN(lag_awaits)),
    GAUGE("gramme_max_age_ms", "gramme_max_age_seconds", MS, max_age_ms,
        "The cluster setting `max_age`. Absent while it is `off`.", WHEN(max_age_ms)),
    COUNTER("gramme_bounded_reads_single", "gramme_bounded_reads_single_total", NONE, node.reads_alone,
        "Bounded reads of this node's clients that one replica answered alone."),
    COUNTER("gramme_bounded_reads_quorum", "gramme_bounded_reads_quorum_total", NONE, node.reads_widened,
        "Bounded reads that fell back to R or more replicas."),
    COUNTER("gramme_bounded_reads_stale", "gramme_bounded_reads_stale_total", NONE, node.reads_stale,
        "Reads with `MAXAGE` or `AFTER` that failed with `STALE`."),
    COUNTER("gramme_degraded_reads", "gramme_degraded_reads_total", NONE, node.reads_degraded,
        "Reads that this node completed although too few owners and hints were reachable for R."),
    COUNTER("gramme_writes_on_few_hosts", "gramme_writes_on_few_hosts_total", NONE, node.writes_on_few_hosts,
        "Writes that were acknowledged with copies on fewer than W hosts."),
    TEXT("gramme_cluster_id", NULL, NONE, cluster_id,
        "The `cluster` line of the cluster file."),
    TEXT("gramme_node", "node", NONE, name,
        "The node's name."),
    GAUGE("gramme_frame_version", "gramme_peer_protocol_version", NONE, frame_version,
        "The highest peer protocol version that this node offers: the setting `frame_version`."),
    TEXT("gramme_frame_version_awaits", NULL, NONE, upgrade_awaits,
        "Members that keep the cluster from switching to the newest peer protocol version, "
        "separated by spaces. Normally empty."),
    GAUGE("gramme_clock_names", "gramme_clock_actors", NONE, horizon.names,
        "The largest number of actors in the clock of any partition on this node. Contexts grow "
        "with it."),
    TEXT("gramme_horizon_awaits", NULL, NONE, horizon_awaits,
        "The member for which version-vector pruning is waiting. Normally empty."),
    GAUGE("gramme_horizon_awaits_s", "gramme_pruning_wait_seconds", S, horizon_s,
        "How long version-vector pruning has been waiting, or 0."),
    GAUGE("gramme_horizon_restored", "gramme_pruning_blocked", FLAG, horizon_twice,
        "1 if pruning is waiting because a member's data directory was restored from a backup or "
        "is used by two processes."),
};
#undef BASE

#define BASE struct gr_metrics
static const struct gr_metric cpu[] = {
    COUNTER("used_cpu_sys", "gramme_cpu_system_seconds_total", CPU, cpu_system_us,
        "CPU time of the process in the kernel."),
    COUNTER("used_cpu_user", "gramme_cpu_user_seconds_total", CPU, cpu_user_us,
        "CPU time of the process in user space."),
    COUNTER("used_cpu_sys_main_thread", "gramme_loop_cpu_system_seconds_total", CPU, loop_system_us,
        "CPU time of the event loop in the kernel."),
    COUNTER("used_cpu_user_main_thread", "gramme_loop_cpu_user_seconds_total", CPU, loop_user_us,
        "CPU time of the event loop in user space."),
};
#undef BASE

#define BASE struct gr_metrics
static const struct gr_metric cluster[] = {
    GAUGE("cluster_enabled", NULL, FLAG, cluster_session,
        "1 on the Redis Cluster port."),
    COUNTER("gramme_cluster_commands_direct", "gramme_cluster_commands_direct_total", NONE, counters.cluster_direct,
        "Commands on keys that reached this node through the Redis Cluster port as the slot map says."),
    COUNTER("gramme_cluster_commands_indirect", "gramme_cluster_commands_indirect_total", NONE, counters.cluster_indirect,
        "Commands that it served there although the slot map names another node."),
    COUNTER("gramme_cluster_commands_moved", "gramme_cluster_commands_moved_total", NONE, counters.cluster_moved,
        "Commands that it answered with `MOVED`."),
};
#undef BASE

#define BASE struct gr_member_line
static const struct gr_metric member[] = {
    TEXT("name", NULL, NONE, name,
        "The member's name."),
    TEXT("address", NULL, NONE, address,
        "Its address for Redis clients."),
    TEXT("host", NULL, NONE, host,
        "Its `host` setting."),
    TEXT("state", NULL, NONE, state,
        "Whether this node can reach the member: `up` or `down`."),
    GAUGE(NULL, "gramme_member_up", FLAG, up,
        "1 if this node can reach the member."),
    GAUGE(NULL, "gramme_member_slow_disk", FLAG, has_slow_disk,
        "1 if this node avoids the member because its disk is slow."),
    GAUGE(NULL, "gramme_member_slow_link", FLAG, has_slow_link,
        "1 if this node avoids the member because its link is slow, or it lacks CPU time."),
    GAUGE(NULL, "gramme_member_broken_link", FLAG, has_broken_link,
        "1 if this node has no link to the member, although the cluster reports it as alive."),
    TEXT("status", NULL, NONE, status,
        "The member's status according to the cluster's failure detector: `alive`, `suspect` or "
        "`down`."),
    GAUGE("frames", "gramme_member_protocol_version", NONE, frames,
        "Peer protocol version of the link to the member, or 0 without a link. For the node "
        "itself, it is `gramme_frame_version`."),
    GAUGE("clock_ahead_ms", NULL, MS, clock_ahead_ms,
        "The member's clock minus cluster time. Absent if it is not known.", WHEN(has_clock)),
    GAUGE("left", "gramme_member_left", FLAG, has_left,
        "1 if the member is down, is not in the ring and holds no partition. It has been "
        "decommissioned, or has never been added. Absent otherwise.", WHEN(has_left)),
};
#undef BASE

#define BASE struct gr_metrics
static const struct gr_metric security[] = {
    TEXT("gramme_tls", "tls", NONE, tls,
        "`off`: the node does not use TLS. `optional`: it also accepts plaintext from any host. "
        "`on`: it accepts plaintext only from loopback. `required`: it accepts no plaintext."),
    GAUGE("gramme_insecure", "gramme_insecure", FLAG, insecure,
        "1 if the node runs with `insecure = yes`."),
    GAUGE("gramme_plain_links", "gramme_plaintext_links", NONE, plain_links,
        "Links to other nodes without TLS."),
    GAUGE("gramme_plain_clients", "gramme_plaintext_clients", NONE, plain_clients,
        "Client connections without TLS."),
    GAUGE("gramme_tls_expires_in_seconds", "gramme_tls_expires_in_seconds", S, tls_left_s,
        "Time until the first expiry of a certificate that Gramme does not renew. These are the "
        "cluster CA, and a certificate in `tls_cert` or `tls_client_port_cert` or its CA. "
        "Negative after the expiry. Absent without TLS.", WHEN(tls_ends.ms)),
    GAUGE("gramme_tls_expires_soon", "gramme_tls_expires_soon", FLAG, tls_ends_soon,
        "1 if a certificate that Gramme does not renew expires within 30 days and is in the last "
        "quarter of its lifetime. Absent without TLS.", WHEN(tls_ends.ms)),
    GAUGE("gramme_tls_rotating", "gramme_tls_rotating", FLAG, tls_rotating,
        "1 between `gramme tls rotate` and `gramme tls retire`. Absent without TLS.", WHEN(tls_ends.ms)),
    GAUGE("gramme_metadata_isolated", "gramme_metadata_isolated", FLAG, metadata_isolated,
        "1 if the node reaches no other member, so that its users, bucket properties and settings "
        "may be outdated."),
    GAUGE("gramme_secret", NULL, NONE, secret[0],
        "The number of the cluster secret: 1 for `secret`, N for `secret_N`. During a rotation, "
        "that of the older one.", WHEN(secret[0])),
    GAUGE("gramme_secret_next", NULL, NONE, secret[1],
        "The number of the new secret. Present only during a rotation.", WHEN(secret[1])),
    TEXT("gramme_secret_awaits", NULL, NONE, secret_awaits,
        "A member whose link does not use the new secret yet; empty if there is none. Present "
        "only during a rotation.", WHEN(secret[1])),
    COUNTER("acl_access_denied_auth", "gramme_failed_logins_total", NONE, counters.denied[GR_DENIED_AUTH],
        "Failed logins."),
    COUNTER("acl_access_denied_cmd", "gramme_denied_commands_total", NONE, counters.denied[GR_DENIED_COMMAND],
        "Commands denied because the user may not run them."),
    COUNTER("acl_access_denied_key", "gramme_denied_keys_total", NONE, counters.denied[GR_DENIED_KEY],
        "Commands denied because the user may not access a key or a bucket."),
    COUNTER("acl_access_denied_channel", "gramme_denied_channels_total", NONE, counters.denied[GR_DENIED_CHANNEL],
        "Commands denied because the user may not access a channel."),
};
#undef BASE

#define BASE struct gr_metrics
static const struct gr_metric hints[] = {
    GAUGE("hints", "gramme_hints", NONE, hints.count,
        "Hints waiting for delivery."),
    GAUGE("hint_bytes", "gramme_hint_bytes", BYTES, hints.bytes,
        "Total size of the waiting hints."),
    GAUGE("hint_bytes_max", "gramme_hint_limit_bytes", BYTES, hint_bytes_max,
        "The setting `hint_bytes_max`, which limits the size of the waiting hints."),
    COUNTER("hints_kept", "gramme_hints_stored_total", NONE, node.hints_kept,
        "Hints stored."),
    COUNTER("hints_delivered", "gramme_hints_delivered_total", NONE, node.hints_delivered,
        "Hints delivered."),
    COUNTER("hints_refused", "gramme_hints_refused_total", NONE, node.hints_refused,
        "Hints refused because `hint_bytes_max` was reached."),
    GAUGE("hint_oldest_seconds", "gramme_hint_oldest_age_seconds", S, hint_age_s,
        "Age of the oldest waiting hint, or 0."),
};
#undef BASE

#define BASE struct gr_hint_line
static const struct gr_metric hint[] = {
    TEXT("name", NULL, NONE, name,
        "The member for which hints are waiting."),
    GAUGE("hints", "gramme_member_hints", NONE, hints,
        "Hints waiting for the member."),
    GAUGE("bytes", "gramme_member_hint_bytes", BYTES, bytes,
        "Size of the hints waiting for the member."),
    GAUGE("oldest_seconds", "gramme_member_hint_oldest_age_seconds", S, oldest_s,
        "Age of the oldest hint waiting for the member."),
};
#undef BASE

#define BASE struct gr_metrics
static const struct gr_metric latency[] = {
    HISTOGRAM("gramme_fsync_usec", "gramme_fsync_duration_seconds", US, syncs,
        "Duration of the syncs of the write-ahead log."),
    HISTOGRAM("gramme_siblings_per_read", "gramme_read_siblings", NONE, siblings,
        "Concurrent values per read of a string that exists, including values that "
        "last-write-wins hides."),
};
#undef BASE

#define BASE struct gr_latency_line
static const struct gr_metric operation[] = {
    HISTOGRAM("latency", "gramme_request_duration_seconds", US, us,
        "Time from the start of a command or HTTP request until its reply is ready."),
};
#undef BASE

#define BASE struct gr_command_line
static const struct gr_metric command[] = {
    COUNTER("calls", "gramme_command_calls_total", NONE, calls,
        "Executions of the command, including those in transactions and scripts."),
    COUNTER("usec", "gramme_command_duration_seconds_total", US, us,
        "Total time of the executions, including the wait for other nodes and for the disk."),
    GAUGE("usec_per_call", NULL, US, us_per_call,
        "Average time of an execution."),
    COUNTER("rejected_calls", "gramme_command_rejected_total", NONE, rejected,
        "Calls that were refused before they started, for example for their syntax or by an ACL."),
    COUNTER("failed_calls", "gramme_command_failed_total", NONE, failed,
        "Executions that returned an error."),
};
#undef BASE

#define BASE struct gr_count_line
static const struct gr_metric unsupported[] = {
    COUNTER("count", "gramme_unsupported_commands_total", NONE, count,
        "Refusals of an unsupported or unknown command, including those in transactions and scripts."),
};
static const struct gr_metric error[] = {
    COUNTER("count", "gramme_errors_total", NONE, count,
        "Error replies to Redis clients, by error prefix."),
};
#undef BASE

#define BASE struct gr_count_line
static const struct gr_metric status[] = {
    COUNTER("count", "gramme_http_responses_total", NONE, count,
        "HTTP responses, by the class of their status."),
};
#undef BASE

#define BASE struct gr_database_line
static const struct gr_metric database[] = {
    GAUGE("keys", "gramme_database_keys", NONE, keys,
        "Keys of the database in the partitions that this node owns."),
    GAUGE("expires", "gramme_database_expiring_keys", NONE, expiring,
        "Keys of the database that have a TTL."),
    GAUGE("avg_ttl", NULL, MS, ttl_ms,
        "Average remaining TTL of those keys."),
};
#undef BASE

#define METRICS(array) .metric = (array), .metric_count = GR_COUNT(array)
#define LINES(shown, member, type, array) .line_name = (shown), \
    .lines_offset = offsetof(struct gr_metrics, member), .line_size = sizeof(struct type), \
    .column = (array), .column_count = GR_COUNT(array)

const struct gr_metric_section gr_metric_sections[] = {
    {"server", "Server", METRICS(server)},
    {"clients", "Clients", METRICS(clients)},
    {"memory", "Memory", PRIVATE, METRICS(memory)},
    {"persistence", "Persistence", METRICS(persistence),
        .notes = "These are the usual errors in `gramme_store`. [Troubleshooting and "
            "recovery](../troubleshooting.md) has the remedies.\n\n- `NO_SPACE`: the free space "
            "is below the [reserve](../sizing.md#the-disk-reserve), or the disk is completely"
            " full.\n- `STALLED`: the storage engine has paused writes until the disk catches "
            "up.\n- `IO`: a read, write or sync failed.\n- `CORRUPT`: the node has detected "
            "corruption in its store."},
    {"stats", "Stats", PRIVATE, METRICS(stats),
        .notes = "Every replica of a key counts a [conflict](../conflicts.md#merge-rules), so the sum "
            "over all nodes can be N times the number of conflicts."},
    {"replication", "Replication", METRICS(replication),
        .notes = "Gramme has no primary. `role` exists for the usual Redis health check of a load "
            "balancer, and only counts reachable members. It stays `master` on a node with a full"
            " disk, and on an isolated node if the quorums are `local` or `each`. See [Load "
            "balancers and health checks](../deployment.md#load-balancers-and-health-checks)."},
    {"cpu", "CPU", PRIVATE, METRICS(cpu)},
    {"cluster", "Cluster", METRICS(cluster)},
    {"members", "Members", .label = {"member"},
        LINES("memberN", member_lines, gr_member_line, member),
        .notes = "There is one line for each member, sorted by name. It includes members that are not "
            "in the ring, but not removed ones. The number after `member` is only a position in "
            "this list."},
    {"security", "Security", METRICS(security)},
    {"entropy", "Entropy", PRIVATE, METRICS(entropy),
        .notes = "This section describes anti-entropy and the scrub. An *exchange* is one anti-entropy"
            " session between two replicas of a partition. [`GR.REPAIR "
            "STATUS`](gr-commands.md#grrepair) has the same state in more detail."},
    {"hints", "Hints", PRIVATE, METRICS(hints), .label = {"member"},
        LINES("hintsN", hint_lines, gr_hint_line, hint),
        .notes = "This section describes the writes that the node stores as a fallback node for "
            "[hinted handoff](../consistency.md#sloppy-quorums-and-hinted-handoff). There is one "
            "line for each member for which hints are waiting. Identify the member by `name`, not"
            " by the number after `hints`."},
    {"backlogs", "Backlogs", PRIVATE, METRICS(backlogs), .label = {"backlog"},
        LINES("backlog_NAME", backlog_lines, gr_backlog_line, backlog),
        .notes = "There is one line for each [backlog](diagnostics.md#backlogs)."},
    {"background", "Background", PRIVATE, METRICS(background), .label = {"class"},
        LINES("background_CLASS", work_lines, gr_count_line, work),
        .notes = "There is one line for each class of [background work](diagnostics.md#classes-of-background-work)."},
    {"latency", "Latency", PRIVATE, .on_request = true, METRICS(latency),
        .label = {"protocol", "operation"},
        LINES("latency_PROTOCOL_OPERATION", latency_lines, gr_latency_line, operation),
        .notes = "The protocol is `redis` or `http`. The operation is `read`, `write`, `transaction`, "
            "`scan` or `other`. Scripts and multi-key writes such as `RENAME` count as "
            "transactions. `WAIT` and `WAITAOF` are not counted. In `INFO`, a histogram has the "
            "form `count=N,p50=X,p99=X,p99.9=X,max=X` and covers the time since the start. A "
            "percentile is at most 0.8% too high."},
    {"commandstats", "Commandstats", PRIVATE, .on_request = true, .label = {"command"},
        LINES("cmdstat_COMMAND", command_lines, gr_command_line, command),
        .notes = "There is one line for each command that a Redis client has sent. A command of a "
            "transaction counts again when the transaction restarts."},
    {"errorstats", "Errorstats", PRIVATE, .label = {"prefix"},
        LINES("errorstat_PREFIX", error_lines, gr_count_line, error),
        .notes = "There is one line for each [error prefix](../errors.md). Scripts can return any "
            "prefix, so those after the first 63 are counted as `OTHER`."},
    {"unsupported", "Unsupported", PRIVATE, .label = {"command"},
        LINES("unsupported_COMMAND", unsupported_lines, gr_count_line, unsupported),
        .notes = "There is one line for each [unsupported command](../monitoring.md#unsupported-commands) "
            "that a client has sent. Their sum is `gramme_refused_commands_total`."},
    {"http", "HTTP", PRIVATE, .label = {"status"},
        LINES("http_responses_CLASS", status_lines, gr_count_line, status),
        .notes = "The class is `2xx`, `3xx`, `4xx` or `5xx`."},
    {"keyspace", "Keyspace", PRIVATE, .label = {"database"},
        LINES("dbN", database_lines, gr_database_line, database),
        .notes = "There is one line for each Redis database that has keys on this node. The keys of "
            "all named buckets are in one more line, `gramme_named_buckets`, whose Prometheus "
            "label is `named`.\n\nEach key counts on all N of its owners. For the number of keys "
            "in one database of the whole cluster, use [`DBSIZE`](../buckets.md#databases). "
            "Expired keys count until they are "
            "[removed](../expiry.md#how-expired-keys-are-removed), and flushed keys until "
            "`partitions_uncleared` is 0. After a restart, the node learns the database and the "
            "TTL of its keys from the first scrub. Until `partitions_unread` is 0, the keys of "
            "unscrubbed partitions count under `db0`, without a TTL."},
};
// clang-format on

const size_t gr_metric_section_count = GR_COUNT(gr_metric_sections);
