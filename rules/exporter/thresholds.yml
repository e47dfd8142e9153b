groups:
  # One rule per limit: the largest value that any exporter reports for the cluster,
  # or else the default. The rules therefore also work with an exporter whose
  # thresholds collector is off, or that is too old to know a limit.
  - name: etcd-monitor-thresholds
    rules:
      - record: etcd_monitor:threshold
        expr: >-
          max by (cluster) (last_over_time(etcd_monitor_threshold{name="max_latency_seconds"}[3m]))
          or group by (cluster) (last_over_time(etcd_monitor_cluster_up[3m])) * 0.1
        labels: {name: max_latency_seconds}
      - record: etcd_monitor:threshold
        expr: >-
          max by (cluster) (last_over_time(etcd_monitor_threshold{name="max_db_size_bytes"}[3m]))
          or group by (cluster) (last_over_time(etcd_monitor_cluster_up[3m])) * 8589934592
        labels: {name: max_db_size_bytes}
      # A cluster with one member cannot have two members up.
      - record: etcd_monitor:threshold
        expr: >-
          max by (cluster) (last_over_time(etcd_monitor_threshold{name="min_available_nodes"}[3m]))
          or clamp_max(max by (cluster) (last_over_time(etcd_monitor_cluster_voters[3m])), 2)
        labels: {name: min_available_nodes}
      - record: etcd_monitor:threshold
        expr: >-
          max by (cluster) (last_over_time(etcd_monitor_threshold{name="max_leader_changes_per_hour"}[3m]))
          or group by (cluster) (last_over_time(etcd_monitor_cluster_up[3m])) * 3
        labels: {name: max_leader_changes_per_hour}
      - record: etcd_monitor:threshold
        expr: >-
          max by (cluster) (last_over_time(etcd_monitor_threshold{name="max_error_ratio"}[3m]))
          or group by (cluster) (last_over_time(etcd_monitor_cluster_up[3m])) * 0.05
        labels: {name: max_error_ratio}
      - record: etcd_monitor:threshold
        expr: >-
          max by (cluster) (last_over_time(etcd_monitor_threshold{name="min_free_quota_ratio"}[3m]))
          or group by (cluster) (last_over_time(etcd_monitor_cluster_up[3m])) * 0.1
        labels: {name: min_free_quota_ratio}
      - record: etcd_monitor:threshold
        expr: >-
          max by (cluster) (last_over_time(etcd_monitor_threshold{name="max_pending_proposals"}[3m]))
          or group by (cluster) (last_over_time(etcd_monitor_cluster_up[3m])) * 100
        labels: {name: max_pending_proposals}
      - record: etcd_monitor:threshold
        expr: >-
          max by (cluster) (last_over_time(etcd_monitor_threshold{name="db_quota_ratio_warning"}[3m]))
          or group by (cluster) (last_over_time(etcd_monitor_cluster_up[3m])) * 0.8
        labels: {name: db_quota_ratio_warning}
      - record: etcd_monitor:threshold
        expr: >-
          max by (cluster) (last_over_time(etcd_monitor_threshold{name="db_quota_ratio_critical"}[3m]))
          or group by (cluster) (last_over_time(etcd_monitor_cluster_up[3m])) * 0.95
        labels: {name: db_quota_ratio_critical}
      - record: etcd_monitor:threshold
        expr: >-
          max by (cluster) (last_over_time(etcd_monitor_threshold{name="wal_fsync_p99_seconds_warning"}[3m]))
          or group by (cluster) (last_over_time(etcd_monitor_cluster_up[3m])) * 0.1
        labels: {name: wal_fsync_p99_seconds_warning}
      - record: etcd_monitor:threshold
        expr: >-
          max by (cluster) (last_over_time(etcd_monitor_threshold{name="wal_fsync_p99_seconds_critical"}[3m]))
          or group by (cluster) (last_over_time(etcd_monitor_cluster_up[3m])) * 0.5
        labels: {name: wal_fsync_p99_seconds_critical}
      - record: etcd_monitor:threshold
        expr: >-
          max by (cluster) (last_over_time(etcd_monitor_threshold{name="backend_commit_p99_seconds"}[3m]))
          or group by (cluster) (last_over_time(etcd_monitor_cluster_up[3m])) * 0.25
        labels: {name: backend_commit_p99_seconds}
      - record: etcd_monitor:threshold
        expr: >-
          max by (cluster) (last_over_time(etcd_monitor_threshold{name="watchers"}[3m]))
          or group by (cluster) (last_over_time(etcd_monitor_cluster_up[3m])) * 10000
        labels: {name: watchers}
      - record: etcd_monitor:threshold
        expr: >-
          max by (cluster) (last_over_time(etcd_monitor_threshold{name="leases"}[3m]))
          or group by (cluster) (last_over_time(etcd_monitor_cluster_up[3m])) * 100000
        labels: {name: leases}
      # No default: how much memory is too much depends on the machine.
      - record: etcd_monitor:threshold
        expr: max by (cluster) (last_over_time(etcd_monitor_threshold{name="memory_bytes"}[3m]))
        labels: {name: memory_bytes}
      - record: etcd_monitor:threshold
        expr: >-
          max by (cluster) (last_over_time(etcd_monitor_threshold{name="certificate_warning_seconds"}[3m]))
          or group by (cluster) (last_over_time(etcd_monitor_cluster_up[3m])) * 1209600
        labels: {name: certificate_warning_seconds}
      - record: etcd_monitor:threshold
        expr: >-
          max by (cluster) (last_over_time(etcd_monitor_threshold{name="certificate_critical_seconds"}[3m]))
          or group by (cluster) (last_over_time(etcd_monitor_cluster_up[3m])) * 172800
        labels: {name: certificate_critical_seconds}
      - record: etcd_monitor:threshold
        expr: >-
          max by (cluster) (last_over_time(etcd_monitor_threshold{name="snapshot_max_age_seconds"}[3m]))
          or group by (cluster) (last_over_time(etcd_monitor_cluster_up[3m])) * 93600
        labels: {name: snapshot_max_age_seconds}
      - record: etcd_monitor:threshold
        expr: >-
          max by (cluster) (last_over_time(etcd_monitor_threshold{name="keys_fall_ratio"}[3m]))
          or group by (cluster) (last_over_time(etcd_monitor_cluster_up[3m])) * 0.1
        labels: {name: keys_fall_ratio}
      - record: etcd_monitor:threshold
        expr: >-
          max by (cluster) (last_over_time(etcd_monitor_threshold{name="keys_fall_min"}[3m]))
          or group by (cluster) (last_over_time(etcd_monitor_cluster_up[3m])) * 100
        labels: {name: keys_fall_min}
