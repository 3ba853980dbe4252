# For `promtool test rules`. Every alert must fire for the instance "bad", and not for "good".
rule_files:
  - ../../../packaging/monitoring/alerts.yml
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="gramme",instance="bad"}', values: 0x120}
      - {series: 'up{job="gramme",instance="good"}', values: 1x120}
      - {series: 'gramme_ready{job="gramme",instance="bad"}', values: 0x120}
      - {series: 'gramme_ready{job="gramme",instance="good"}', values: 0 0 1x118}
      - {series: 'gramme_members_up{job="gramme",instance="bad"}', values: 2x120}
      - {series: 'gramme_members_up{job="gramme",instance="good"}', values: 3x120}
      - {series: 'gramme_members{job="gramme",instance="bad"}', values: 3x120}
      - {series: 'gramme_members{job="gramme",instance="good"}', values: 3x120}
      - {series: 'gramme_partitions_under_replicated{job="gramme",instance="bad"}', values: 768x120}
      - {series: 'gramme_partitions_under_replicated{job="gramme",instance="good"}', values: 0x82 768x40}
      - {series: 'gramme_member_slow_disk{job="gramme",instance="bad",member="n3"}', values: 1x120}
      - {series: 'gramme_member_slow_disk{job="gramme",instance="good",member="n3"}', values: 0x87 1x33}
      - {series: 'gramme_member_slow_link{job="gramme",instance="bad",member="n3"}', values: 1x120}
      - {series: 'gramme_member_slow_link{job="gramme",instance="good",member="n3"}', values: 0x87 1x33}
      - {series: 'gramme_member_broken_link{job="gramme",instance="bad",member="n3"}', values: 1x120}
      - {series: 'gramme_member_broken_link{job="gramme",instance="good",member="n3"}', values: 0x87 1x33}
      - {series: 'gramme_strict_refusing_partitions{job="gramme",instance="bad"}', values: 2x120}
      - {series: 'gramme_strict_refusing_partitions{job="gramme",instance="good"}', values: 0x120}
      - {series: 'gramme_store_writable{job="gramme",instance="bad"}', values: 0x120}
      - {series: 'gramme_store_writable{job="gramme",instance="good"}', values: 1x120}
      - {series: 'gramme_disk_low{job="gramme",instance="bad"}', values: 1x120}
      - {series: 'gramme_disk_low{job="gramme",instance="good"}', values: 0x120}
      - {series: 'gramme_partitions_corrupt{job="gramme",instance="bad"}', values: 1x120}
      - {series: 'gramme_partitions_corrupt{job="gramme",instance="good"}', values: 0x120}
      - {series: 'gramme_partitions_behind{job="gramme",instance="bad"}', values: 9x120}
      - {series: 'gramme_partitions_behind{job="gramme",instance="good"}', values: 0x60 9x60}
      - {series: 'gramme_replication_lag_seconds{job="gramme",instance="bad"}', values: 9x120}
      - {series: 'gramme_replication_lag_seconds{job="gramme",instance="good"}', values: 1x87 9x33}
      - {series: 'gramme_replication_lag_seconds{job="gramme",instance="unbounded"}', values: 30x60 90x60}
      - {series: 'gramme_max_age_seconds{job="gramme",instance="bad"}', values: 5x120}
      - {series: 'gramme_max_age_seconds{job="gramme",instance="good"}', values: 5x120}
      - {series: 'gramme_replication_lag_unknown_partitions{job="gramme",instance="bad"}', values: 9x120}
      - {series: 'gramme_replication_lag_unknown_partitions{job="gramme",instance="good"}', values: 0x60 9x60}
      - {series: 'gramme_prepared_writes_waiting{job="gramme",instance="bad"}', values: 2x120}
      - {series: 'gramme_prepared_writes_waiting{job="gramme",instance="good"}', values: 0x89 2x31}
      - {series: 'gramme_hint_oldest_age_seconds{job="gramme",instance="bad"}', values: 0+60x120}
      - {series: 'gramme_hint_oldest_age_seconds{job="gramme",instance="good"}', values: 5x120}
      - {series: 'gramme_hints_refused_total{job="gramme",instance="bad"}', values: 0+1x120}
      - {series: 'gramme_hints_refused_total{job="gramme",instance="good"}', values: 7x120}
      - {series: 'gramme_queue_delay_seconds{job="gramme",instance="bad"}', values: 0.05x120}
      - {series: 'gramme_queue_delay_seconds{job="gramme",instance="good"}', values: 0.01x85 0.1x35}
      - {series: 'gramme_busy_total{job="gramme",instance="bad"}', values: 0+9x120}
      - {series: 'gramme_busy_total{job="gramme",instance="good"}', values: 7x120}
      - {series: 'gramme_indeterminate_writes_total{job="gramme",instance="bad"}', values: 0+9x120}
      - {series: 'gramme_indeterminate_writes_total{job="gramme",instance="good"}', values: 7x120}
      - {series: 'gramme_request_duration_seconds_bucket{job="gramme",instance="bad",operation="read",le="0.25"}', values: 0+990x120}
      - {series: 'gramme_request_duration_seconds_bucket{job="gramme",instance="good",operation="read",le="0.25"}', values: 0+1000x120}
      - {series: 'gramme_request_duration_seconds_bucket{job="gramme",instance="bad",operation="read",le="1"}', values: 0+1000x120}
      - {series: 'gramme_request_duration_seconds_bucket{job="gramme",instance="good",operation="read",le="1"}', values: 0+1000x120}
      - {series: 'gramme_request_duration_seconds_bucket{job="gramme",instance="bad",operation="read",le="+Inf"}', values: 0+1000x120}
      - {series: 'gramme_request_duration_seconds_bucket{job="gramme",instance="good",operation="read",le="+Inf"}', values: 0+1000x120}
      - {series: 'gramme_read_siblings_bucket{job="gramme",instance="bad",le="1"}', values: 0+90x120}
      - {series: 'gramme_read_siblings_bucket{job="gramme",instance="good",le="1"}', values: 0+100x120}
      - {series: 'gramme_read_siblings_bucket{job="gramme",instance="bad",le="50"}', values: 0+100x120}
      - {series: 'gramme_read_siblings_bucket{job="gramme",instance="good",le="50"}', values: 0+100x120}
      - {series: 'gramme_read_siblings_bucket{job="gramme",instance="bad",le="+Inf"}', values: 0+100x120}
      - {series: 'gramme_read_siblings_bucket{job="gramme",instance="good",le="+Inf"}', values: 0+100x120}
      - {series: 'gramme_connected_clients{job="gramme",instance="bad"}', values: 95x120}
      - {series: 'gramme_connected_clients{job="gramme",instance="good"}', values: 85x120}
      - {series: 'gramme_max_clients{job="gramme",instance="bad"}', values: 100x120}
      - {series: 'gramme_max_clients{job="gramme",instance="good"}', values: 100x120}
      - {series: 'gramme_clock_skew_seconds{job="gramme",instance="bad"}', values: -3x120}
      - {series: 'gramme_clock_skew_seconds{job="gramme",instance="good"}', values: 1x120}
      - {series: 'gramme_pruning_wait_seconds{job="gramme",instance="bad"}', values: 90000x120}
      - {series: 'gramme_pruning_wait_seconds{job="gramme",instance="good"}', values: 600x120}
      - {series: 'gramme_tls_expires_soon{job="gramme",instance="bad"}', values: 1x120}
      - {series: 'gramme_tls_expires_soon{job="gramme",instance="good"}', values: 0x120}
      - {series: 'gramme_insecure{job="gramme",instance="bad"}', values: 1x120}
      - {series: 'gramme_insecure{job="gramme",instance="good"}', values: 0x120}
      - {series: 'gramme_failed_logins_total{job="gramme",instance="bad"}', values: 0+9x120}
      - {series: 'gramme_failed_logins_total{job="gramme",instance="good"}', values: 7x120}
    alert_rule_test:
      - eval_time: 90m
        alertname: GrammeNodeDown
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: critical}
            exp_annotations: {summary: "bad does not answer scrapes."}
      - eval_time: 90m
        alertname: GrammeNodeNotReady
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: critical}
            exp_annotations: {summary: "bad is loading, or reaches too few members for a quorum."}
      - eval_time: 90m
        alertname: GrammeMemberUnreachable
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: warning}
            exp_annotations: {summary: "bad cannot reach every member."}
      - eval_time: 90m
        alertname: GrammeSlowDisk
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, member: n3, severity: warning}
            exp_annotations: {summary: "n3 has a slow disk, as seen by bad."}
      - eval_time: 90m
        alertname: GrammeSlowLink
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, member: n3, severity: warning}
            exp_annotations: {summary: "n3 has a slow link to bad, or lacks CPU time."}
      - eval_time: 90m
        alertname: GrammeLinkBroken
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, member: n3, severity: warning}
            exp_annotations: {summary: "bad has no link to n3, which is running."}
      - eval_time: 90m
        alertname: GrammeUnderReplicated
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: warning}
            exp_annotations: {summary: "bad sees partitions with fewer than N reachable replicas."}
      - eval_time: 90m
        alertname: GrammeStrictPartitionsRefusing
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: critical}
            exp_annotations: {summary: "bad has partitions that refuse conditional commands and strict keys."}
      - eval_time: 90m
        alertname: GrammeStoreNotWritable
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: critical}
            exp_annotations: {summary: "bad has a full, stalled, failing or corrupt disk."}
      - eval_time: 90m
        alertname: GrammeDiskLow
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: warning}
            exp_annotations: {summary: "bad is near its disk reserve."}
      - eval_time: 90m
        alertname: GrammeCorruption
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: critical}
            exp_annotations: {summary: "bad has corrupt partitions that are not repaired yet."}
      - eval_time: 90m
        alertname: GrammeReplicaBehind
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: warning}
            exp_annotations: {summary: "bad stays behind other replicas."}
      - eval_time: 90m
        alertname: GrammeReplicationLag
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: warning}
            exp_annotations: {summary: "bad has a replication lag above max_age or a minute."}
          - exp_labels: {job: gramme, instance: unbounded, severity: warning}
            exp_annotations: {summary: "unbounded has a replication lag above max_age or a minute."}
      - eval_time: 90m
        alertname: GrammeReplicationLagUnknown
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: warning}
            exp_annotations: {summary: "bad cannot measure its replication lag."}
      - eval_time: 90m
        alertname: GrammeTransactionsWaiting
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: critical}
            exp_annotations: {summary: "bad has prepared writes whose outcome is unknown."}
      - eval_time: 90m
        alertname: GrammeHintsOld
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: warning}
            exp_annotations: {summary: "bad has held hints for over an hour."}
      - eval_time: 90m
        alertname: GrammeHintsRefused
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: critical}
            exp_annotations: {summary: "bad has reached hint_bytes_max."}
      - eval_time: 90m
        alertname: GrammeOverloaded
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: warning}
            exp_annotations: {summary: "bad refuses requests because of overload."}
      - eval_time: 90m
        alertname: GrammeQueueDelayHigh
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: warning}
            exp_annotations: {summary: "Requests queue at bad."}
      - eval_time: 90m
        alertname: GrammeWritesFailing
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: critical}
            exp_annotations: {summary: "bad coordinates writes that miss their quorum."}
      - eval_time: 90m
        alertname: GrammeLatencyHigh
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: warning}
            exp_annotations: {summary: "bad takes over 300 ms for the slowest 0.1% of reads and writes."}
      - eval_time: 90m
        alertname: GrammeManySiblings
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: warning}
            exp_annotations: {summary: "bad reads keys with over 10 siblings."}
      - eval_time: 90m
        alertname: GrammeConnectionsNearLimit
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: warning}
            exp_annotations: {summary: "bad uses over 90% of maxclients."}
      - eval_time: 90m
        alertname: GrammeClockSkew
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: warning}
            exp_annotations: {summary: "bad has a clock that differs from cluster time by over 2 s."}
      - eval_time: 90m
        alertname: GrammePruningPaused
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: info}
            exp_annotations: {summary: "bad has waited over a day to prune version vectors."}
      - eval_time: 90m
        alertname: GrammeCertificateExpiring
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: warning}
            exp_annotations: {summary: "bad has a certificate that expires soon."}
      - eval_time: 90m
        alertname: GrammeInsecure
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: warning}
            exp_annotations: {summary: "bad admits other hosts without TLS or a password."}
      - eval_time: 90m
        alertname: GrammeLoginsFailing
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: warning}
            exp_annotations: {summary: "bad keeps refusing logins."}
  # Backlogs: one that grows or is stuck fires. One that shrinks, is new or empties regularly does not.
  - interval: 1m
    input_series:
      - {series: 'gramme_hints{instance="growing"}', values: 700+9x60}
      - {series: 'gramme_hints{instance="stuck"}', values: 700x60}
      - {series: 'gramme_hints{instance="shrinking"}', values: 900-1x60}
      - {series: 'gramme_hints{instance="new"}', values: 0x35 700+9x25}
      - {series: 'gramme_hints{instance="normal"}', values: 9x19 0 9x19 0 9x19}
      - {series: 'gramme_partitions_behind{instance="growing"}', values: 700+9x60}
      - {series: 'gramme_partitions_behind{instance="stuck"}', values: 700x60}
      - {series: 'gramme_partitions_behind{instance="shrinking"}', values: 900-1x60}
      - {series: 'gramme_partitions_behind{instance="new"}', values: 0x35 700+9x25}
      - {series: 'gramme_partitions_behind{instance="normal"}', values: 9x19 0 9x19 0 9x19}
      - {series: 'gramme_transfers_incoming{instance="growing"}', values: 700+9x60}
      - {series: 'gramme_transfers_incoming{instance="stuck"}', values: 700x60}
      - {series: 'gramme_transfers_incoming{instance="shrinking"}', values: 900-1x60}
      - {series: 'gramme_transfers_incoming{instance="new"}', values: 0x35 700+9x25}
      - {series: 'gramme_transfers_incoming{instance="normal"}', values: 9x19 0 9x19 0 9x19}
      - {series: 'gramme_transfers_outgoing{instance="growing"}', values: 700+9x60}
      - {series: 'gramme_transfers_outgoing{instance="stuck"}', values: 700x60}
      - {series: 'gramme_transfers_outgoing{instance="shrinking"}', values: 900-1x60}
      - {series: 'gramme_transfers_outgoing{instance="new"}', values: 0x35 700+9x25}
      - {series: 'gramme_transfers_outgoing{instance="normal"}', values: 9x19 0 9x19 0 9x19}
      - {series: 'gramme_partitions_unscrubbed{instance="growing"}', values: 700+9x60}
      - {series: 'gramme_partitions_unscrubbed{instance="stuck"}', values: 700x60}
      - {series: 'gramme_partitions_unscrubbed{instance="shrinking"}', values: 900-1x60}
      - {series: 'gramme_partitions_unscrubbed{instance="new"}', values: 0x35 700+9x25}
      - {series: 'gramme_partitions_unscrubbed{instance="normal"}', values: 9x19 0 9x19 0 9x19}
      - {series: 'gramme_expiry_lag_seconds{instance="growing"}', values: 700+9x60}
      - {series: 'gramme_expiry_lag_seconds{instance="stuck"}', values: 700x60}
      - {series: 'gramme_expiry_lag_seconds{instance="shrinking"}', values: 900-1x60}
      - {series: 'gramme_expiry_lag_seconds{instance="new"}', values: 0x35 700+9x25}
      - {series: 'gramme_expiry_lag_seconds{instance="normal"}', values: 180x60}
      - {series: 'gramme_partitions_unstripped{instance="growing"}', values: 700+9x60}
      - {series: 'gramme_partitions_unstripped{instance="stuck"}', values: 700x60}
      - {series: 'gramme_partitions_unstripped{instance="shrinking"}', values: 900-1x60}
      - {series: 'gramme_partitions_unstripped{instance="new"}', values: 0x35 700+9x25}
      - {series: 'gramme_partitions_unstripped{instance="normal"}', values: 9x19 0 9x19 0 9x19}
      - {series: 'gramme_partitions_unpurged{instance="growing"}', values: 700+9x60}
      - {series: 'gramme_partitions_unpurged{instance="stuck"}', values: 700x60}
      - {series: 'gramme_partitions_unpurged{instance="shrinking"}', values: 900-1x60}
      - {series: 'gramme_partitions_unpurged{instance="new"}', values: 0x35 700+9x25}
      - {series: 'gramme_partitions_unpurged{instance="normal"}', values: 9x19 0 9x19 0 9x19}
      - {series: 'gramme_partitions_dropping{instance="growing"}', values: 700+9x60}
      - {series: 'gramme_partitions_dropping{instance="stuck"}', values: 700x60}
      - {series: 'gramme_partitions_dropping{instance="shrinking"}', values: 900-1x60}
      - {series: 'gramme_partitions_dropping{instance="new"}', values: 0x35 700+9x25}
      - {series: 'gramme_partitions_dropping{instance="normal"}', values: 9x19 0 9x19 0 9x19}
    alert_rule_test:
      - eval_time: 60m
        alertname: GrammeHintsGrowing
        exp_alerts:
          - exp_labels: {instance: growing, severity: warning}
            exp_annotations: {summary: "growing has hints that are not being delivered fast enough."}
          - exp_labels: {instance: stuck, severity: warning}
            exp_annotations: {summary: "stuck has hints that are not being delivered fast enough."}
      - eval_time: 60m
        alertname: GrammeRepairStalled
        exp_alerts:
          - exp_labels: {instance: growing, severity: warning}
            exp_annotations: {summary: "growing is not catching up with other replicas."}
          - exp_labels: {instance: stuck, severity: warning}
            exp_annotations: {summary: "stuck is not catching up with other replicas."}
      - eval_time: 60m
        alertname: GrammeIncomingTransfersStalled
        exp_alerts:
          - exp_labels: {instance: growing, severity: warning}
            exp_annotations: {summary: "growing is not receiving its new partitions."}
          - exp_labels: {instance: stuck, severity: warning}
            exp_annotations: {summary: "stuck is not receiving its new partitions."}
      - eval_time: 60m
        alertname: GrammeOutgoingTransfersStalled
        exp_alerts:
          - exp_labels: {instance: growing, severity: warning}
            exp_annotations: {summary: "growing is not handing over its former partitions."}
          - exp_labels: {instance: stuck, severity: warning}
            exp_annotations: {summary: "stuck is not handing over its former partitions."}
      - eval_time: 60m
        alertname: GrammeFirstScrubStalled
        exp_alerts:
          - exp_labels: {instance: growing, severity: warning}
            exp_annotations: {summary: "growing makes no progress with its first scrub."}
          - exp_labels: {instance: stuck, severity: warning}
            exp_annotations: {summary: "stuck makes no progress with its first scrub."}
      - eval_time: 60m
        alertname: GrammeExpiryBehind
        exp_alerts:
          - exp_labels: {instance: growing, severity: warning}
            exp_annotations: {summary: "growing does not keep up with expired keys."}
          - exp_labels: {instance: stuck, severity: warning}
            exp_annotations: {summary: "stuck does not keep up with expired keys."}
      - eval_time: 60m
        alertname: GrammeContextsGrowing
        exp_alerts:
          - exp_labels: {instance: growing, severity: info}
            exp_annotations: {summary: "growing does not keep up with leftover contexts."}
          - exp_labels: {instance: stuck, severity: info}
            exp_annotations: {summary: "stuck does not keep up with leftover contexts."}
      - eval_time: 60m
        alertname: GrammePurgeStalled
        exp_alerts:
          - exp_labels: {instance: growing, severity: info}
            exp_annotations: {summary: "growing makes no progress purging flushed keys."}
          - exp_labels: {instance: stuck, severity: info}
            exp_annotations: {summary: "stuck makes no progress purging flushed keys."}
      - eval_time: 60m
        alertname: GrammeDropStalled
        exp_alerts:
          - exp_labels: {instance: growing, severity: info}
            exp_annotations: {summary: "growing makes no progress deleting its former partitions."}
          - exp_labels: {instance: stuck, severity: info}
            exp_annotations: {summary: "stuck makes no progress deleting its former partitions."}
