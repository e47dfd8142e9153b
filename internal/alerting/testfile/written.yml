# These examples are written by hand, because they follow a limit closely, or no test in rules/tests suits.
# An alert that is not here gets its example from rules/tests, in extracted.yml.

- alert: EtcdQuorumLost
  severity: critical
  kind: quorum_lost
  always: true
  fault: the quorum is lost
  healthy: the cluster has a quorum
  interval: 60
  pending: 0
  inputs:
    - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="monitor:8080",job="etcd-monitor"}', values: 1x}
    - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="monitor:8080",job="etcd-monitor"}', values: 0x, quiet: 1x}

- alert: EtcdServerQuorumLost
  severity: critical
  kind: quorum_lost
  always: true
  fault: no member has a leader
  healthy: a member has a leader
  interval: 60
  pending: 0
  inputs:
    - {series: 'etcd_server_id{cluster="prod",instance="m1:2379",job="etcd",server_id="1"}', values: 1x}
    - {series: 'etcd_server_has_leader{cluster="prod",instance="m1:2379",job="etcd"}', values: 0x, quiet: 1x}

- alert: EtcdDatabaseNearQuota
  severity: warning
  kind: database_near_quota
  always: true
  fault: the database is just above the limit
  healthy: the database is just below the limit
  interval: 60
  pending: 0
  limits: {db_quota_ratio_warning: 0.8, min_free_quota_ratio: 0.1}
  inputs:
    - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="monitor:8080",job="etcd-monitor"}', values: 1x}
    - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",instance="monitor:8080",job="etcd-monitor",member="m1"}', values: 801e6x, quiet: 799e6x}
    - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",instance="monitor:8080",job="etcd-monitor",member="m1"}', values: 1e9x}

- alert: EtcdDatabaseNearQuota
  severity: critical
  kind: database_near_quota
  always: true
  fault: the database is just above the limit
  healthy: the database is just below the limit
  interval: 60
  pending: 0
  limits: {db_quota_ratio_critical: 0.95}
  inputs:
    - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="monitor:8080",job="etcd-monitor"}', values: 1x}
    - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",instance="monitor:8080",job="etcd-monitor",member="m1"}', values: 951e6x, quiet: 949e6x}
    - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",instance="monitor:8080",job="etcd-monitor",member="m1"}', values: 1e9x}

- alert: EtcdServerDatabaseNearQuota
  severity: warning
  kind: database_near_quota
  always: true
  fault: the database is just above the limit
  healthy: the database is just below the limit
  interval: 60
  pending: 0
  limits: {db_quota_ratio_warning: 0.8}
  inputs:
    - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="prod",instance="m1:2379",job="etcd"}', values: 801e6x, quiet: 799e6x}
    - {series: 'etcd_server_quota_backend_bytes{cluster="prod",instance="m1:2379",job="etcd"}', values: 1e9x}

- alert: EtcdServerDatabaseNearQuota
  severity: critical
  kind: database_near_quota
  always: true
  fault: the database is just above the limit
  healthy: the database is just below the limit
  interval: 60
  pending: 0
  limits: {db_quota_ratio_critical: 0.95}
  inputs:
    - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="prod",instance="m1:2379",job="etcd"}', values: 951e6x, quiet: 949e6x}
    - {series: 'etcd_server_quota_backend_bytes{cluster="prod",instance="m1:2379",job="etcd"}', values: 1e9x}

- alert: EtcdAPIServerDatabaseNearQuota
  severity: warning
  kind: apiserver_database_near_quota
  always: true
  fault: the database is just above the limit
  healthy: the database is just below the limit
  interval: 60
  pending: 0
  limits: {quota: 1e9}
  inputs:
    - {series: 'apiserver_storage_size_bytes{cluster="prod",instance="api:6443",job="apiserver",storage_cluster_id="etcd-0"}', values: 801e6x, quiet: 799e6x}

- alert: EtcdAPIServerDatabaseNearQuota
  severity: critical
  kind: apiserver_database_near_quota
  always: true
  fault: the database is just above the limit
  healthy: the database is just below the limit
  interval: 60
  pending: 0
  limits: {quota: 1e9}
  inputs:
    - {series: 'apiserver_storage_size_bytes{cluster="prod",instance="api:6443",job="apiserver",storage_cluster_id="etcd-0"}', values: 951e6x, quiet: 949e6x}

- alert: EtcdServerKeysFell
  severity: warning
  kind: keys_fell
  fault: all keys are deleted
  healthy: no key is deleted
  interval: 60
  pending: 10
  limits: {keys_fall_min: 100}
  inputs:
    - {series: 'etcd_server_id{cluster="prod",instance="m1:2379",job="etcd",server_id="1"}', values: 1x}
    - {series: 'etcd_server_is_leader{cluster="prod",instance="m1:2379",job="etcd"}', values: 1x}
    - {series: 'process_start_time_seconds{cluster="prod",instance="m1:2379",job="etcd"}', values: 1x}
    - {series: 'etcd_debugging_mvcc_keys_total{cluster="prod",instance="m1:2379",job="etcd"}', values: 1000x9 0x, quiet: 1000x}

- alert: EtcdLeaderFlapping
  severity: warning
  kind: leader_flapping
  fault: the leader changes more often than the limit allows
  healthy: the leader stays
  interval: 60
  pending: 5
  limits: {max_leader_changes_per_hour: 1}
  inputs:
    - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="monitor:8080",job="etcd-monitor"}', values: 1x}
    - {series: 'etcd_monitor_cluster_voters{cluster="prod",instance="monitor:8080",job="etcd-monitor"}', values: 3x}
    - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="prod",instance="monitor:8080",job="etcd-monitor"}', values: 0x4 4x, quiet: 0x}

- alert: EtcdServerLeaderFlapping
  severity: warning
  kind: leader_flapping
  fault: the leader changes more often than the limit allows
  healthy: the leader stays
  interval: 60
  pending: 5
  limits: {max_leader_changes_per_hour: 1}
  inputs:
    - {series: 'etcd_server_id{cluster="prod",instance="m1:2379",job="etcd",server_id="1"}', values: 1x}
    - {series: 'etcd_server_leader_changes_seen_total{cluster="prod",instance="m1:2379",job="etcd"}', values: 0x4 4x, quiet: 0x}

- alert: EtcdServerMemberStalling
  severity: warning
  kind: member_stalling
  fault: a sync takes seconds in every minute
  healthy: all syncs are fast
  interval: 60
  pending: 3
  inputs:
    - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",instance="m1:2379",job="etcd",le="1.024"}', values: 0+599x, quiet: 0+600x}
    - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",instance="m1:2379",job="etcd",le="8.192"}', values: 0+600x}
    - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",instance="m1:2379",job="etcd",le="+Inf"}', values: 0+600x}

# The labels of the real record depend on prometheus.etcd_selector, so the target keeps it from being written.
- alert: EtcdServerNoTargets
  severity: warning
  kind: target_never_up
  interval: 60
  pending: 0
  inputs:
    - {series: 'up{cluster="prod",instance="m1:2379",job="etcd"}', values: 1x}
    - {series: 'etcd_server:no_targets{cluster="prod"}', values: 1x}

- alert: EtcdServerAlarmActive
  severity: critical
  kind: alarm_active
  fault: an alarm is raised
  healthy: there is no alarm
  interval: 60
  pending: 0
  inputs:
    - {series: 'etcd_debugging_server_alarms{cluster="prod",instance="m1:2379",job="etcd",alarm_type="NOSPACE",server_id="1"}', values: 1x, quiet: 0x}

- alert: EtcdCertificateExpiring
  severity: warning
  kind: certificate_expiring
  interval: 60
  pending: 0
  limits: {certificate_warning_seconds: 1209600}
  inputs:
    - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="monitor:8080",job="etcd-monitor"}', values: 1x}
    - {series: 'etcd_monitor_certificate_not_after_timestamp_seconds{cluster="prod",instance="monitor:8080",job="etcd-monitor",file="ca.pem",kind="ca",subject="CN=ca"}', values: 1197504x}

- alert: EtcdCertificateExpiring
  severity: critical
  kind: certificate_expiring
  interval: 60
  pending: 0
  limits: {certificate_critical_seconds: 172800}
  inputs:
    - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="monitor:8080",job="etcd-monitor"}', values: 1x}
    - {series: 'etcd_monitor_certificate_not_after_timestamp_seconds{cluster="prod",instance="monitor:8080",job="etcd-monitor",file="ca.pem",kind="ca",subject="CN=ca"}', values: 171072x}

# promtool's clock starts at 0, so a backup from before that saves simulating a day.
- alert: EtcdSnapshotTooOld
  severity: warning
  kind: snapshot_too_old
  interval: 60
  pending: 0
  limits: {snapshot_max_age_seconds: 100000}
  inputs:
    - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="monitor:8080",job="etcd-monitor"}', values: 1x}
    - {series: 'etcd_monitor_snapshot_last_success_timestamp_seconds{cluster="prod",instance="monitor:8080",job="etcd-monitor"}', values: -101000x}

- alert: EtcdDefragOverdue
  severity: warning
  kind: defrag_overdue
  interval: 120
  pending: 0
  inputs:
    - {series: 'etcd_monitor_member_defrag_due{cluster="prod",instance="monitor:8080",job="etcd-monitor",member="m1"}', values: 1x, quiet: 0x}
