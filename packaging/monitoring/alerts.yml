# Prometheus alert rules for Gramme. docs/monitoring.md explains each alert and the response to it.
# The rules expect one scrape job per cluster. GrammeNodeDown expects that job's name to begin with "gramme".
groups:
  - name: gramme
    rules:
      - alert: GrammeNodeDown
        expr: up{job=~"gramme.*"} == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} does not answer scrapes."
      - alert: GrammeNodeNotReady
        expr: gramme_ready == 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is loading, or reaches too few members for a quorum."
      - alert: GrammeMemberUnreachable
        expr: gramme_members_up < gramme_members
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot reach every member."
      - alert: GrammeSlowDisk
        expr: gramme_member_slow_disk == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.member }} has a slow disk, as seen by {{ $labels.instance }}."
      - alert: GrammeSlowLink
        expr: gramme_member_slow_link == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.member }} has a slow link to {{ $labels.instance }}, or lacks CPU time."
      - alert: GrammeLinkBroken
        expr: gramme_member_broken_link == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has no link to {{ $labels.member }}, which is running."
      - alert: GrammeUnderReplicated
        expr: gramme_partitions_under_replicated > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} sees partitions with fewer than N reachable replicas."
      - alert: GrammeStrictPartitionsRefusing
        expr: gramme_strict_refusing_partitions > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has partitions that refuse conditional commands and strict keys."
      - alert: GrammeStoreNotWritable
        expr: gramme_store_writable == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has a full, stalled, failing or corrupt disk."
      - alert: GrammeDiskLow
        expr: gramme_disk_low == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is near its disk reserve."
      - alert: GrammeCorruption
        expr: gramme_partitions_corrupt > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has corrupt partitions that are not repaired yet."
      - alert: GrammeReplicaBehind
        expr: gramme_partitions_behind > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} stays behind other replicas."
      - alert: GrammeReplicationLag
        expr: gramme_replication_lag_seconds > gramme_max_age_seconds or gramme_replication_lag_seconds > 60
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has a replication lag above max_age or a minute."
      - alert: GrammeReplicationLagUnknown
        expr: gramme_replication_lag_unknown_partitions > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot measure its replication lag."
      - alert: GrammeTransactionsWaiting
        expr: gramme_prepared_writes_waiting > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has prepared writes whose outcome is unknown."
      - alert: GrammeHintsOld
        expr: gramme_hint_oldest_age_seconds > 3600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has held hints for over an hour."
      - alert: GrammeHintsRefused
        expr: increase(gramme_hints_refused_total[10m]) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has reached hint_bytes_max."
      - alert: GrammeOverloaded
        expr: rate(gramme_busy_total[5m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} refuses requests because of overload."
      - alert: GrammeQueueDelayHigh
        expr: avg_over_time(gramme_queue_delay_seconds[5m]) > 0.025
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Requests queue at {{ $labels.instance }}."
      - alert: GrammeWritesFailing
        expr: rate(gramme_indeterminate_writes_total[5m]) > 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} coordinates writes that miss their quorum."
      - alert: GrammeLatencyHigh
        expr: >-
          histogram_quantile(0.999, sum by (job, instance, le)
          (rate(gramme_request_duration_seconds_bucket{operation=~"read|write"}[5m]))) > 0.3
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} takes over 300 ms for the slowest 0.1% of reads and writes."
      - alert: GrammeManySiblings
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(gramme_read_siblings_bucket[10m]))) > 10
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} reads keys with over 10 siblings."
      - alert: GrammeConnectionsNearLimit
        expr: gramme_connected_clients > 0.9 * gramme_max_clients
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} uses over 90% of maxclients."
      - alert: GrammeClockSkew
        expr: abs(gramme_clock_skew_seconds) > 2
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has a clock that differs from cluster time by over 2 s."
      - alert: GrammePruningPaused
        expr: gramme_pruning_wait_seconds > 86400
        for: 5m
        labels:
          severity: info
        annotations:
          summary: "{{ $labels.instance }} has waited over a day to prune version vectors."
      - alert: GrammeCertificateExpiring
        expr: gramme_tls_expires_soon == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has a certificate that expires soon."
      - alert: GrammeInsecure
        expr: gramme_insecure == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} admits other hosts without TLS or a password."
      - alert: GrammeLoginsFailing
        expr: rate(gramme_failed_logins_total[5m]) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} keeps refusing logins."
      # Backlogs. Each has existed for 30 minutes, and is no smaller than it was then.
      - alert: GrammeHintsGrowing
        expr: >-
          gramme_hints >= gramme_hints offset 30m
          and min_over_time(gramme_hints[30m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has hints that are not being delivered fast enough."
      - alert: GrammeRepairStalled
        expr: >-
          gramme_partitions_behind >= gramme_partitions_behind offset 30m
          and min_over_time(gramme_partitions_behind[30m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is not catching up with other replicas."
      - alert: GrammeIncomingTransfersStalled
        expr: >-
          gramme_transfers_incoming >= gramme_transfers_incoming offset 30m
          and min_over_time(gramme_transfers_incoming[30m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is not receiving its new partitions."
      - alert: GrammeOutgoingTransfersStalled
        expr: >-
          gramme_transfers_outgoing >= gramme_transfers_outgoing offset 30m
          and min_over_time(gramme_transfers_outgoing[30m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is not handing over its former partitions."
      - alert: GrammeFirstScrubStalled
        expr: >-
          gramme_partitions_unscrubbed >= gramme_partitions_unscrubbed offset 30m
          and min_over_time(gramme_partitions_unscrubbed[30m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} makes no progress with its first scrub."
      - alert: GrammeExpiryBehind
        expr: >-
          gramme_expiry_lag_seconds >= gramme_expiry_lag_seconds offset 30m
          and min_over_time(gramme_expiry_lag_seconds[30m]) > 600
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} does not keep up with expired keys."
      - alert: GrammeContextsGrowing
        expr: >-
          gramme_partitions_unstripped >= gramme_partitions_unstripped offset 30m
          and min_over_time(gramme_partitions_unstripped[30m]) > 0
        for: 10m
        labels:
          severity: info
        annotations:
          summary: "{{ $labels.instance }} does not keep up with leftover contexts."
      - alert: GrammePurgeStalled
        expr: >-
          gramme_partitions_unpurged >= gramme_partitions_unpurged offset 30m
          and min_over_time(gramme_partitions_unpurged[30m]) > 0
        for: 10m
        labels:
          severity: info
        annotations:
          summary: "{{ $labels.instance }} makes no progress purging flushed keys."
      - alert: GrammeDropStalled
        expr: >-
          gramme_partitions_dropping >= gramme_partitions_dropping offset 30m
          and min_over_time(gramme_partitions_dropping[30m]) > 0
        for: 10m
        labels:
          severity: info
        annotations:
          summary: "{{ $labels.instance }} makes no progress deleting its former partitions."
