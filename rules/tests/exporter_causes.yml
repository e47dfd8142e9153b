# For how long a fault mutes its consequences.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: a fault that ends, one that never fires, and an alert of somebody else
    interval: 1m
    input_series:
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="pending",cluster="ends",kind="member_down",member="m1",origin="exporter",severity="warning"}', values: '1x2 stale'}
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="firing",cluster="ends",kind="member_down",member="m1",origin="exporter",severity="warning"}', values: '_x3 1x2 stale'}
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="pending",cluster="waits",kind="wal_fsync_slow",member="m1",origin="exporter",severity="warning"}', values: '1x7 stale 1x7'}
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="pending",cluster="waits",kind="wal_fsync_slow",member="m1",origin="exporter",severity="critical"}', values: '1x7 stale 1x7'}
      - {series: 'ALERTS{alertname="NodeDown",alertstate="firing",cluster="foreign",kind="member_down",member="m1",origin="exporter",severity="warning"}', values: '1x5'}
    promql_expr_test:
      - {eval_time: 2m, expr: 'ALERTS{alertname="EtcdFaultKnown",cluster="ends"}', exp_samples: []}
      - eval_time: 11m
        expr: ALERTS{alertname="EtcdFaultKnown",cluster="ends"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdFaultKnown",alertstate="firing",cluster="ends",fault_severity="warning",kind="member_down",member="m1",origin="exporter",severity="none",type="monitoring"}'}
      - {eval_time: 13m, expr: 'ALERTS{alertname="EtcdFaultKnown",cluster="ends"}', exp_samples: []}
      # A page that is only pending has woken nobody, and so must not mute one.
      - eval_time: 11m
        expr: ALERTS{alertname="EtcdFaultKnown",cluster="waits"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdFaultKnown",alertstate="firing",cluster="waits",fault_severity="warning",kind="wal_fsync_slow",member="m1",origin="exporter",severity="none",type="monitoring"}'}
      - {eval_time: 12m, expr: 'ALERTS{alertname="EtcdFaultKnown",cluster="waits"}', exp_samples: []}
      - {eval_time: 5m, expr: 'ALERTS{alertname="EtcdFaultKnown",cluster="foreign"}', exp_samples: []}

  # In "slowly" the alerts on the size were sent before the alarm, in "suddenly" they never were.
  - name: warnings that the alarm has muted outlast it, so that their resolution is sent
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="slowly"}', values: '1x40'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="slowly"}', values: '1x40'}
      - {series: 'etcd_monitor_threshold{cluster="slowly",name="max_db_size_bytes"}', values: '8589934592x40'}
      - {series: 'etcd_monitor_threshold{cluster="slowly",name="min_free_quota_ratio"}', values: '0.1x40'}
      - {series: 'etcd_monitor_threshold{cluster="slowly",name="db_quota_ratio_warning"}', values: '0.8x40'}
      - {series: 'etcd_monitor_threshold{cluster="slowly",name="db_quota_ratio_critical"}', values: '0.95x40'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="slowly",member="m1"}', values: '99x29 10x10'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="slowly",member="m1"}', values: '100x40'}
      - {series: 'etcd_monitor_member_alarm_active{cluster="slowly",member="m1",alarm="NOSPACE"}', values: '0x14 1x14 0x10'}
      - {series: 'etcd_monitor_cluster_up{cluster="suddenly"}', values: '1x40'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="suddenly"}', values: '1x40'}
      - {series: 'etcd_monitor_threshold{cluster="suddenly",name="max_db_size_bytes"}', values: '8589934592x40'}
      - {series: 'etcd_monitor_threshold{cluster="suddenly",name="min_free_quota_ratio"}', values: '0.1x40'}
      - {series: 'etcd_monitor_threshold{cluster="suddenly",name="db_quota_ratio_warning"}', values: '0.8x40'}
      - {series: 'etcd_monitor_threshold{cluster="suddenly",name="db_quota_ratio_critical"}', values: '0.95x40'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="suddenly",member="m1"}', values: '10x14 99x14 10x10'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="suddenly",member="m1"}', values: '100x40'}
      - {series: 'etcd_monitor_member_alarm_active{cluster="suddenly",member="m1",alarm="NOSPACE"}', values: '0x14 1x14 0x10'}
    promql_expr_test:
      - eval_time: 29m
        expr: count by (cluster) (ALERTS{alertname="EtcdDatabaseNearQuota",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="slowly"}'}]
      - eval_time: 34m
        expr: count by (cluster, severity) (ALERTS{alertname="EtcdDatabaseNearQuota",alertstate="firing"})
        exp_samples: [{value: 1, labels: '{cluster="slowly",severity="warning"}'}]
      - {eval_time: 37m, expr: 'ALERTS{alertname="EtcdDatabaseNearQuota"}', exp_samples: []}

  - name: a slow disk that makes the cluster slow pages before its consequence does
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="slow"}', values: '1x20'}
      - {series: 'etcd_monitor_threshold{cluster="slow",name="wal_fsync_p99_seconds_warning"}', values: '0.1x20'}
      - {series: 'etcd_monitor_threshold{cluster="slow",name="wal_fsync_p99_seconds_critical"}', values: '0.5x20'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="slow",member="m1",le="0.008"}', values: '0+60x10 600x9'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="slow",member="m1",le="0.512"}', values: '0+60x10 600x9'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="slow",member="m1",le="1.024"}', values: '0+60x20'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="slow",member="m1",le="+Inf"}', values: '0+60x20'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="slow",member="m2",le="0.008"}', values: '0+60x20'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="slow",member="m2",le="0.512"}', values: '0+60x20'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="slow",member="m2",le="+Inf"}', values: '0+60x20'}
      - {series: 'etcd_monitor:probes_bad:fast_burn{cluster="slow",op="write"}', values: '_x11 1x9'}
      - {series: 'etcd_monitor:probes_conclusive{cluster="slow",op="write"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_up{cluster="unaffected"}', values: '1x20'}
      - {series: 'etcd_monitor_threshold{cluster="unaffected",name="wal_fsync_p99_seconds_warning"}', values: '0.1x20'}
      - {series: 'etcd_monitor_threshold{cluster="unaffected",name="wal_fsync_p99_seconds_critical"}', values: '0.5x20'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="unaffected",member="m1",le="0.008"}', values: '0+60x10 600x9'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="unaffected",member="m1",le="0.512"}', values: '0+60x10 600x9'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="unaffected",member="m1",le="1.024"}', values: '0+60x20'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="unaffected",member="m1",le="+Inf"}', values: '0+60x20'}
    promql_expr_test:
      - {eval_time: 11m, expr: 'ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",severity="critical"}', exp_samples: []}
      - eval_time: 12m
        expr: count by (cluster, member) (ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="slow",member="m1"}'}]
      - {eval_time: 15m, expr: 'ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",cluster="unaffected",severity="critical"}', exp_samples: []}
      - eval_time: 16m
        expr: count(ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",severity="critical"})
        exp_samples: [{value: 2}]

  - name: a disk that is fast for a moment must be slow for five minutes again
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_threshold{cluster="prod",name="wal_fsync_p99_seconds_critical",instance="a:8080",job="etcd-monitor"}', values: '0.5x20'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod"}', values: '1x20'}
      - {series: 'etcd_monitor:wal_fsync_seconds:p99{cluster="prod",member="m1"}', values: '0.9x9 0.01 0.9x9'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'count(ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",severity="critical"})', exp_samples: [{value: 1}]}
      - {eval_time: 15m, expr: 'count_over_time(ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",severity="critical"}[5m30s])', exp_samples: []}
      - {eval_time: 16m, expr: 'count(ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",severity="critical"})', exp_samples: [{value: 1}]}
