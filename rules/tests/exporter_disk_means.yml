# Inside the bucket of the percentile, the mean decides. It is 110 ms for the syncs of m1, 90 ms for m2 and
# 505 ms for m3. That of m4 comes from outliers, and m5 syncs too rarely. Commits take 252 and 240 ms.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: syncs that are steadily a little above the limit
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="wal_fsync_p99_seconds_warning",instance="a:8080",job="etcd-monitor"}', values: '0.1x20'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="wal_fsync_p99_seconds_critical",instance="a:8080",job="etcd-monitor"}', values: '0.5x20'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="backend_commit_p99_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.25x20'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor",le="0.064"}', values: '0x20'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor",le="0.128"}', values: '0+100x20'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor",le="+Inf"}', values: '0+100x20'}
      - {series: 'etcd_monitor_member_wal_fsync_p99_floor_seconds{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '_ 0.11x19'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+100x20'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor",le="0.064"}', values: '0x20'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor",le="0.128"}', values: '0+100x20'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor",le="+Inf"}', values: '0+100x20'}
      - {series: 'etcd_monitor_member_wal_fsync_p99_floor_seconds{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '_ 0.09x19'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '0+100x20'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor",le="0.256"}', values: '0x20'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor",le="0.512"}', values: '0+100x20'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor",le="+Inf"}', values: '0+100x20'}
      - {series: 'etcd_monitor_member_wal_fsync_p99_floor_seconds{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '_ 0.505x19'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '0+100x20'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m4",instance="a:8080",job="etcd-monitor",le="0.002"}', values: '0x20'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m4",instance="a:8080",job="etcd-monitor",le="0.004"}', values: '0+100x20'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m4",instance="a:8080",job="etcd-monitor",le="+Inf"}', values: '0+100x20'}
      - {series: 'etcd_monitor_member_wal_fsync_p99_floor_seconds{cluster="prod",member="m4",instance="a:8080",job="etcd-monitor"}', values: '_ 0.002x19'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="prod",member="m4",instance="a:8080",job="etcd-monitor"}', values: '0+100x20'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m5",instance="a:8080",job="etcd-monitor",le="0.064"}', values: '0x20'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m5",instance="a:8080",job="etcd-monitor",le="0.128"}', values: '0+5x20'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m5",instance="a:8080",job="etcd-monitor",le="+Inf"}', values: '0+5x20'}
      - {series: 'etcd_monitor_member_wal_fsync_p99_floor_seconds{cluster="prod",member="m5",instance="a:8080",job="etcd-monitor"}', values: ''}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="prod",member="m5",instance="a:8080",job="etcd-monitor"}', values: '0+5x20'}
      - {series: 'etcd_monitor_member_backend_commit_p99_floor_seconds{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '_ 0.252x19'}
      - {series: 'etcd_monitor_member_backend_commit_p99_floor_seconds{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '_ 0.24x19'}
    promql_expr_test:
      - eval_time: 20m
        expr: count by (member, severity) (ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{member="m1",severity="warning"}'}
          - {value: 1, labels: '{member="m3",severity="warning"}'}
          - {value: 1, labels: '{member="m3",severity="critical"}'}
      - eval_time: 20m
        expr: count by (member) (ALERTS{alertname="EtcdBackendCommitSlow",alertstate="firing"})
        exp_samples: [{value: 1, labels: '{member="m1"}'}]

  - name: with 30 % of the syncs slow, the exporter's bound decides about a limit of 300 ms
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="490ms",instance="a:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_threshold{cluster="490ms",name="wal_fsync_p99_seconds_warning",instance="a:8080",job="etcd-monitor"}', values: '0.1x10'}
      - {series: 'etcd_monitor_threshold{cluster="490ms",name="wal_fsync_p99_seconds_critical",instance="a:8080",job="etcd-monitor"}', values: '0.3x10'}
      - {series: 'etcd_monitor_member_wal_fsync_p99_floor_seconds{cluster="490ms",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0.489x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="490ms",member="m1",le="0.004",instance="a:8080",job="etcd-monitor"}', values: '0+70x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="490ms",member="m1",le="0.256",instance="a:8080",job="etcd-monitor"}', values: '0+70x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="490ms",member="m1",le="0.512",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="490ms",member="m1",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="490ms",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_cluster_up{cluster="260ms",instance="a:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_threshold{cluster="260ms",name="wal_fsync_p99_seconds_warning",instance="a:8080",job="etcd-monitor"}', values: '0.1x10'}
      - {series: 'etcd_monitor_threshold{cluster="260ms",name="wal_fsync_p99_seconds_critical",instance="a:8080",job="etcd-monitor"}', values: '0.3x10'}
      - {series: 'etcd_monitor_member_wal_fsync_p99_floor_seconds{cluster="260ms",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0.256x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="260ms",member="m1",le="0.004",instance="a:8080",job="etcd-monitor"}', values: '0+70x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="260ms",member="m1",le="0.256",instance="a:8080",job="etcd-monitor"}', values: '0+70x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="260ms",member="m1",le="0.512",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="260ms",member="m1",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="260ms",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_cluster_up{cluster="repaired",instance="a:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_threshold{cluster="repaired",name="wal_fsync_p99_seconds_warning",instance="a:8080",job="etcd-monitor"}', values: '0.1x10'}
      - {series: 'etcd_monitor_threshold{cluster="repaired",name="wal_fsync_p99_seconds_critical",instance="a:8080",job="etcd-monitor"}', values: '0.3x10'}
      - {series: 'etcd_monitor_member_wal_fsync_p99_floor_seconds{cluster="repaired",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0.489x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="repaired",member="m1",le="0.004",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="repaired",member="m1",le="0.256",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="repaired",member="m1",le="0.512",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="repaired",member="m1",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="repaired",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
    promql_expr_test:
      - eval_time: 10m
        expr: group by (cluster) (ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="490ms"}'}]
