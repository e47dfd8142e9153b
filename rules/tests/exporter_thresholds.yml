# The limits that other rules read. '1x5' is 1 1 1 1 1 1.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth, etcd-monitor-growth-trends, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-resources-trends, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 30s

tests:
  # Each cluster has two exporters. The limits of "set", and all series of
  # "default", end after five minutes, and are kept for three more.
  - name: the largest limit of any exporter applies, or else the default
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="default",instance="a:8080",job="etcd-monitor"}', values: '1x5'}
      - {series: 'etcd_monitor_cluster_identity{cluster="default",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x5'}
      - {series: 'etcd_monitor_cluster_up{cluster="set",instance="a:8080",job="etcd-monitor"}', values: '1x9'}
      - {series: 'etcd_monitor_cluster_identity{cluster="set",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x9'}
      - {series: 'etcd_monitor_cluster_up{cluster="default",instance="b:8080",job="etcd-monitor"}', values: '1x5'}
      - {series: 'etcd_monitor_cluster_identity{cluster="default",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x5'}
      - {series: 'etcd_monitor_cluster_up{cluster="set",instance="b:8080",job="etcd-monitor"}', values: '1x9'}
      - {series: 'etcd_monitor_cluster_identity{cluster="set",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x9'}
      - {series: 'etcd_monitor_cluster_voters{cluster="default",instance="a:8080",job="etcd-monitor"}', values: '1x5'}
      - {series: 'etcd_monitor_cluster_voters{cluster="default",instance="b:8080",job="etcd-monitor"}', values: '5x5'}
      - {series: 'etcd_monitor_cluster_voters{cluster="set",instance="a:8080",job="etcd-monitor"}', values: '1x9'}
      - {series: 'etcd_monitor_cluster_voters{cluster="set",instance="b:8080",job="etcd-monitor"}', values: '1x9'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '40x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="max_latency_seconds",instance="b:8080",job="etcd-monitor"}', values: '20x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="max_db_size_bytes",instance="a:8080",job="etcd-monitor"}', values: '21x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="max_db_size_bytes",instance="b:8080",job="etcd-monitor"}', values: '41x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="min_available_nodes",instance="a:8080",job="etcd-monitor"}', values: '42x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="min_available_nodes",instance="b:8080",job="etcd-monitor"}', values: '22x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="max_leader_changes_per_hour",instance="a:8080",job="etcd-monitor"}', values: '23x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="max_leader_changes_per_hour",instance="b:8080",job="etcd-monitor"}', values: '43x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="max_error_ratio",instance="a:8080",job="etcd-monitor"}', values: '44x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="max_error_ratio",instance="b:8080",job="etcd-monitor"}', values: '24x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="min_free_quota_ratio",instance="a:8080",job="etcd-monitor"}', values: '25x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="min_free_quota_ratio",instance="b:8080",job="etcd-monitor"}', values: '45x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="max_pending_proposals",instance="a:8080",job="etcd-monitor"}', values: '46x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="max_pending_proposals",instance="b:8080",job="etcd-monitor"}', values: '26x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="db_quota_ratio_warning",instance="a:8080",job="etcd-monitor"}', values: '27x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="db_quota_ratio_warning",instance="b:8080",job="etcd-monitor"}', values: '47x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="db_quota_ratio_critical",instance="a:8080",job="etcd-monitor"}', values: '48x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="db_quota_ratio_critical",instance="b:8080",job="etcd-monitor"}', values: '28x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="wal_fsync_p99_seconds_warning",instance="a:8080",job="etcd-monitor"}', values: '29x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="wal_fsync_p99_seconds_warning",instance="b:8080",job="etcd-monitor"}', values: '49x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="wal_fsync_p99_seconds_critical",instance="a:8080",job="etcd-monitor"}', values: '50x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="wal_fsync_p99_seconds_critical",instance="b:8080",job="etcd-monitor"}', values: '30x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="backend_commit_p99_seconds",instance="a:8080",job="etcd-monitor"}', values: '31x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="backend_commit_p99_seconds",instance="b:8080",job="etcd-monitor"}', values: '51x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="watchers",instance="a:8080",job="etcd-monitor"}', values: '52x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="watchers",instance="b:8080",job="etcd-monitor"}', values: '32x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="leases",instance="a:8080",job="etcd-monitor"}', values: '33x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="leases",instance="b:8080",job="etcd-monitor"}', values: '53x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="memory_bytes",instance="a:8080",job="etcd-monitor"}', values: '54x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="memory_bytes",instance="b:8080",job="etcd-monitor"}', values: '34x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="certificate_warning_seconds",instance="a:8080",job="etcd-monitor"}', values: '35x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="certificate_warning_seconds",instance="b:8080",job="etcd-monitor"}', values: '55x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="certificate_critical_seconds",instance="a:8080",job="etcd-monitor"}', values: '56x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="certificate_critical_seconds",instance="b:8080",job="etcd-monitor"}', values: '36x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="snapshot_max_age_seconds",instance="a:8080",job="etcd-monitor"}', values: '900x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="keys_fall_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.5x5'}
      - {series: 'etcd_monitor_threshold{cluster="set",name="keys_fall_min",instance="a:8080",job="etcd-monitor"}', values: '700x5'}
    promql_expr_test:
      - eval_time: 7m30s
        expr: etcd_monitor:threshold
        exp_samples:
          - {value: 0.1, labels: 'etcd_monitor:threshold{cluster="default",name="max_latency_seconds"}'}
          - {value: 8589934592, labels: 'etcd_monitor:threshold{cluster="default",name="max_db_size_bytes"}'}
          - {value: 2, labels: 'etcd_monitor:threshold{cluster="default",name="min_available_nodes"}'}
          - {value: 3, labels: 'etcd_monitor:threshold{cluster="default",name="max_leader_changes_per_hour"}'}
          - {value: 0.05, labels: 'etcd_monitor:threshold{cluster="default",name="max_error_ratio"}'}
          - {value: 0.1, labels: 'etcd_monitor:threshold{cluster="default",name="min_free_quota_ratio"}'}
          - {value: 100, labels: 'etcd_monitor:threshold{cluster="default",name="max_pending_proposals"}'}
          - {value: 93600, labels: 'etcd_monitor:threshold{cluster="default",name="snapshot_max_age_seconds"}'}
          - {value: 0.1, labels: 'etcd_monitor:threshold{cluster="default",name="keys_fall_ratio"}'}
          - {value: 100, labels: 'etcd_monitor:threshold{cluster="default",name="keys_fall_min"}'}
          - {value: 0.8, labels: 'etcd_monitor:threshold{cluster="default",name="db_quota_ratio_warning"}'}
          - {value: 0.95, labels: 'etcd_monitor:threshold{cluster="default",name="db_quota_ratio_critical"}'}
          - {value: 0.1, labels: 'etcd_monitor:threshold{cluster="default",name="wal_fsync_p99_seconds_warning"}'}
          - {value: 0.5, labels: 'etcd_monitor:threshold{cluster="default",name="wal_fsync_p99_seconds_critical"}'}
          - {value: 0.25, labels: 'etcd_monitor:threshold{cluster="default",name="backend_commit_p99_seconds"}'}
          - {value: 10000, labels: 'etcd_monitor:threshold{cluster="default",name="watchers"}'}
          - {value: 100000, labels: 'etcd_monitor:threshold{cluster="default",name="leases"}'}
          - {value: 1209600, labels: 'etcd_monitor:threshold{cluster="default",name="certificate_warning_seconds"}'}
          - {value: 172800, labels: 'etcd_monitor:threshold{cluster="default",name="certificate_critical_seconds"}'}
          - {value: 40, labels: 'etcd_monitor:threshold{cluster="set",name="max_latency_seconds"}'}
          - {value: 41, labels: 'etcd_monitor:threshold{cluster="set",name="max_db_size_bytes"}'}
          - {value: 42, labels: 'etcd_monitor:threshold{cluster="set",name="min_available_nodes"}'}
          - {value: 43, labels: 'etcd_monitor:threshold{cluster="set",name="max_leader_changes_per_hour"}'}
          - {value: 44, labels: 'etcd_monitor:threshold{cluster="set",name="max_error_ratio"}'}
          - {value: 45, labels: 'etcd_monitor:threshold{cluster="set",name="min_free_quota_ratio"}'}
          - {value: 46, labels: 'etcd_monitor:threshold{cluster="set",name="max_pending_proposals"}'}
          - {value: 900, labels: 'etcd_monitor:threshold{cluster="set",name="snapshot_max_age_seconds"}'}
          - {value: 0.5, labels: 'etcd_monitor:threshold{cluster="set",name="keys_fall_ratio"}'}
          - {value: 700, labels: 'etcd_monitor:threshold{cluster="set",name="keys_fall_min"}'}
          - {value: 47, labels: 'etcd_monitor:threshold{cluster="set",name="db_quota_ratio_warning"}'}
          - {value: 48, labels: 'etcd_monitor:threshold{cluster="set",name="db_quota_ratio_critical"}'}
          - {value: 49, labels: 'etcd_monitor:threshold{cluster="set",name="wal_fsync_p99_seconds_warning"}'}
          - {value: 50, labels: 'etcd_monitor:threshold{cluster="set",name="wal_fsync_p99_seconds_critical"}'}
          - {value: 51, labels: 'etcd_monitor:threshold{cluster="set",name="backend_commit_p99_seconds"}'}
          - {value: 52, labels: 'etcd_monitor:threshold{cluster="set",name="watchers"}'}
          - {value: 53, labels: 'etcd_monitor:threshold{cluster="set",name="leases"}'}
          - {value: 54, labels: 'etcd_monitor:threshold{cluster="set",name="memory_bytes"}'}
          - {value: 55, labels: 'etcd_monitor:threshold{cluster="set",name="certificate_warning_seconds"}'}
          - {value: 56, labels: 'etcd_monitor:threshold{cluster="set",name="certificate_critical_seconds"}'}
      - eval_time: 8m30s
        expr: etcd_monitor:threshold
        exp_samples:
          - {value: 0.1, labels: 'etcd_monitor:threshold{cluster="set",name="max_latency_seconds"}'}
          - {value: 8589934592, labels: 'etcd_monitor:threshold{cluster="set",name="max_db_size_bytes"}'}
          - {value: 1, labels: 'etcd_monitor:threshold{cluster="set",name="min_available_nodes"}'}
          - {value: 3, labels: 'etcd_monitor:threshold{cluster="set",name="max_leader_changes_per_hour"}'}
          - {value: 0.05, labels: 'etcd_monitor:threshold{cluster="set",name="max_error_ratio"}'}
          - {value: 0.1, labels: 'etcd_monitor:threshold{cluster="set",name="min_free_quota_ratio"}'}
          - {value: 100, labels: 'etcd_monitor:threshold{cluster="set",name="max_pending_proposals"}'}
          - {value: 93600, labels: 'etcd_monitor:threshold{cluster="set",name="snapshot_max_age_seconds"}'}
          - {value: 0.1, labels: 'etcd_monitor:threshold{cluster="set",name="keys_fall_ratio"}'}
          - {value: 100, labels: 'etcd_monitor:threshold{cluster="set",name="keys_fall_min"}'}
          - {value: 0.8, labels: 'etcd_monitor:threshold{cluster="set",name="db_quota_ratio_warning"}'}
          - {value: 0.95, labels: 'etcd_monitor:threshold{cluster="set",name="db_quota_ratio_critical"}'}
          - {value: 0.1, labels: 'etcd_monitor:threshold{cluster="set",name="wal_fsync_p99_seconds_warning"}'}
          - {value: 0.5, labels: 'etcd_monitor:threshold{cluster="set",name="wal_fsync_p99_seconds_critical"}'}
          - {value: 0.25, labels: 'etcd_monitor:threshold{cluster="set",name="backend_commit_p99_seconds"}'}
          - {value: 10000, labels: 'etcd_monitor:threshold{cluster="set",name="watchers"}'}
          - {value: 100000, labels: 'etcd_monitor:threshold{cluster="set",name="leases"}'}
          - {value: 1209600, labels: 'etcd_monitor:threshold{cluster="set",name="certificate_warning_seconds"}'}
          - {value: 172800, labels: 'etcd_monitor:threshold{cluster="set",name="certificate_critical_seconds"}'}
