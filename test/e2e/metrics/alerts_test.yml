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
      - {series: 'gramme_hint_oldest_age_seconds{job="gramme",instance="bad"}', values: 0+60x120}
      - {series: 'gramme_hint_oldest_age_seconds{job="gramme",instance="good"}', values: 5x120}
      - {series: 'gramme_hints_refused_total{job="gramme",instance="bad"}', values: 0+1x120}
      - {series: 'gramme_hints_refused_total{job="gramme",instance="good"}', values: 7x120}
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
        alertname: GrammeUnderReplicated
        exp_alerts:
          - exp_labels: {job: gramme, instance: bad, severity: warning}
            exp_annotations: {summary: "bad sees partitions with fewer than N reachable replicas."}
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
