# Quantiles, rates, and the samples that they need. There is a sample every minute,
# so a rate over five minutes sees four steps. '0+5x3' is 0 5 10 15.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  # m1 was slow in the last two minutes. The exporters disagree on m2. The others
  # differ in their number of samples: one in ten seconds, fewer, more, and only
  # some four minutes ago.
  - name: the percentile of WAL syncs, and the samples that it needs
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_cluster_up{cluster="dev",instance="a:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="wal_fsync_p99_seconds_warning",instance="a:8080",job="etcd-monitor"}', values: '0.1x10'}
      - {series: 'etcd_monitor_threshold{cluster="dev",name="wal_fsync_p99_seconds_warning",instance="a:8080",job="etcd-monitor"}', values: '0.128x10'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="wal_fsync_p99_seconds_critical",instance="a:8080",job="etcd-monitor"}', values: '0.1x10'}
      - {series: 'etcd_monitor_threshold{cluster="dev",name="wal_fsync_p99_seconds_critical",instance="a:8080",job="etcd-monitor"}', values: '0.128x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m1",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+1000x8 8960+960x1'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m1",le="0.2",instance="a:8080",job="etcd-monitor"}', values: '0+1000x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m1",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+1000x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000+1000x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m2",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m2",le="0.2",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m2",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '1000+100x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m2",le="0.1",instance="b:8080",job="etcd-monitor"}', values: '0+50x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m2",le="0.2",instance="b:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m2",le="+Inf",instance="b:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="prod",member="m2",instance="b:8080",job="etcd-monitor"}', values: '1000x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m3",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m3",le="0.2",instance="a:8080",job="etcd-monitor"}', values: '0+200x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m3",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+200x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '1000+6x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m4",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m4",le="0.2",instance="a:8080",job="etcd-monitor"}', values: '0+200x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m4",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+200x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="prod",member="m4",instance="a:8080",job="etcd-monitor"}', values: '1000+5.7x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m5",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m5",le="0.2",instance="a:8080",job="etcd-monitor"}', values: '0+200x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m5",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+200x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="prod",member="m5",instance="a:8080",job="etcd-monitor"}', values: '1000+6.3x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m6",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m6",le="0.2",instance="a:8080",job="etcd-monitor"}', values: '0+200x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m6",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+200x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="prod",member="m6",instance="a:8080",job="etcd-monitor"}', values: '1000x6 1040 1040x2'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="dev",member="m4",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="dev",member="m4",le="0.2",instance="a:8080",job="etcd-monitor"}', values: '0+200x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="dev",member="m4",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+200x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="dev",member="m4",instance="a:8080",job="etcd-monitor"}', values: '1000+200x10'}
      # If all are slower than the highest bound, the result is that bound.
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m8",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m8",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="prod",member="m8",instance="a:8080",job="etcd-monitor"}', values: '1000+100x10'}
    promql_expr_test:
      - eval_time: 10m
        expr: round(etcd_monitor:wal_fsync_seconds:p99 and etcd_monitor:wal_fsync_seconds:p99_floor, 0.001)
        exp_samples:
          - {value: 0.15, labels: '{cluster="prod",member="m1"}'}
          - {value: 0.196, labels: '{cluster="prod",member="m2"}'}
          - {value: 0.198, labels: '{cluster="prod",member="m3"}'}
          - {value: 0.198, labels: '{cluster="prod",member="m5"}'}
          - {value: 0.198, labels: '{cluster="prod",member="m6"}'}
          - {value: 0.198, labels: '{cluster="dev",member="m4"}'}
          - {value: 0.1, labels: '{cluster="prod",member="m8"}'}
      # m1 and m6 have not been slow for long enough for a page to be pending.
      - eval_time: 10m
        expr: count by (severity, cluster, member) (ALERTS{alertname="EtcdWALFsyncSlow"})
        exp_samples:
          - {value: 1, labels: '{severity="warning",cluster="prod",member="m1"}'}
          - {value: 1, labels: '{severity="warning",cluster="prod",member="m2"}'}
          - {value: 1, labels: '{severity="critical",cluster="prod",member="m2"}'}
          - {value: 1, labels: '{severity="warning",cluster="prod",member="m3"}'}
          - {value: 1, labels: '{severity="critical",cluster="prod",member="m3"}'}
          - {value: 1, labels: '{severity="warning",cluster="prod",member="m5"}'}
          - {value: 1, labels: '{severity="critical",cluster="prod",member="m5"}'}
          - {value: 1, labels: '{severity="warning",cluster="prod",member="m6"}'}
          - {value: 1, labels: '{severity="warning",cluster="dev",member="m4"}'}
          - {value: 1, labels: '{severity="critical",cluster="dev",member="m4"}'}

  # m1 was slow in the last two minutes. The exporters disagree on m2. The others
  # differ in their number of samples: one in ten seconds, fewer, more, and only
  # some four minutes ago.
  - name: the percentile of commits reaches the limit
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_cluster_up{cluster="dev",instance="a:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="backend_commit_p99_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x10'}
      - {series: 'etcd_monitor_threshold{cluster="dev",name="backend_commit_p99_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.128x10'}
      - {series: 'etcd_monitor_member_backend_commit_p99_floor_seconds{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '_ 0.064x8 0.128'}
      - {series: 'etcd_monitor_member_backend_commit_p99_floor_seconds{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '_ 0.064x9'}
      - {series: 'etcd_monitor_member_backend_commit_p99_floor_seconds{cluster="prod",member="m2",instance="b:8080",job="etcd-monitor"}', values: '_ 0.128x9'}
      - {series: 'etcd_monitor_member_backend_commit_p99_floor_seconds{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '_ 0.128x9'}
      - {series: 'etcd_monitor_member_backend_commit_p99_floor_seconds{cluster="dev",member="m4",instance="a:8080",job="etcd-monitor"}', values: '_ 0.128x9'}
    promql_expr_test:
      - eval_time: 10m
        expr: count by (cluster, member) (ALERTS{alertname="EtcdBackendCommitSlow"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod",member="m1"}'}
          - {value: 1, labels: '{cluster="prod",member="m2"}'}
          - {value: 1, labels: '{cluster="prod",member="m3"}'}
          - {value: 1, labels: '{cluster="dev",member="m4"}'}

  - name: round trips to peers
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x10'}
      - {series: 'etcd_monitor_member_peer_round_trip_p25_floor_seconds{cluster="prod",member="m1",peer="above",instance="a:8080",job="etcd-monitor"}', values: '_ 0.0256x4 0.0512x1 0.1024 0.2048x1'}
      - {series: 'etcd_monitor_member_peer_round_trip_p25_floor_seconds{cluster="prod",member="m1",peer="below",instance="a:8080",job="etcd-monitor"}', values: '_ 0.0256x4 0.0512x1 0.1024x2'}
      - {series: 'etcd_monitor_member_peer_round_trip_p25_floor_seconds{cluster="prod",member="m1",peer="disputed",instance="a:8080",job="etcd-monitor"}', values: '_ 0.1024x9'}
      - {series: 'etcd_monitor_member_peer_round_trip_p25_floor_seconds{cluster="prod",member="m1",peer="disputed",instance="b:8080",job="etcd-monitor"}', values: '_ 0.2048x9'}
    promql_expr_test:
      - eval_time: 10m
        expr: count by (cluster, member, peer) (ALERTS{alertname="EtcdPeerRoundTripSlow"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod",member="m1",peer="above"}'}
          - {value: 1, labels: '{cluster="prod",member="m1",peer="disputed"}'}

  # Only one exporter sees the defragmentation of m1. That of m2 ended seven minutes
  # ago, that of m3 fifteen. dev has members with the same names, and no
  # defragmentation.
  - name: slow commits and probes are ignored until ten minutes after a defragmentation
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x20'}
      - {series: 'etcd_monitor_cluster_up{cluster="dev",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_threshold{cluster="dev",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x20'}
      - {series: 'etcd_monitor_threshold{cluster="dev",name="backend_commit_p99_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.128x20'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="backend_commit_p99_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x20'}
      - {series: 'etcd_monitor_member_backend_commit_p99_floor_seconds{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '_ 0.128x19'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+100x20'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="0.2",instance="a:8080",job="etcd-monitor"}', values: '0+200x20'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+200x20'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+200x20'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+100x20'}
      - {series: 'etcd_monitor_member_backend_commit_p99_floor_seconds{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '_ 0.128x19'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m2",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+100x20'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m2",op="write",le="0.2",instance="a:8080",job="etcd-monitor"}', values: '0+200x20'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m2",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+200x20'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m2",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+200x20'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m2",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+100x20'}
      - {series: 'etcd_monitor_member_backend_commit_p99_floor_seconds{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '_ 0.128x19'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m3",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+100x20'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m3",op="write",le="0.2",instance="a:8080",job="etcd-monitor"}', values: '0+200x20'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m3",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+200x20'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m3",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+200x20'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m3",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+100x20'}
      - {series: 'etcd_monitor_member_backend_commit_p99_floor_seconds{cluster="dev",member="m1",instance="a:8080",job="etcd-monitor"}', values: '_ 0.128x19'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="dev",member="m1",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+100x20'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="dev",member="m1",op="write",le="0.2",instance="a:8080",job="etcd-monitor"}', values: '0+200x20'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="dev",member="m1",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+200x20'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="dev",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+200x20'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="dev",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+100x20'}
      - {series: 'etcd_monitor_member_backend_commit_p99_floor_seconds{cluster="dev",member="m2",instance="a:8080",job="etcd-monitor"}', values: '_ 0.128x19'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="dev",member="m2",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+100x20'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="dev",member="m2",op="write",le="0.2",instance="a:8080",job="etcd-monitor"}', values: '0+200x20'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="dev",member="m2",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+200x20'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="dev",member="m2",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+200x20'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="dev",member="m2",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+100x20'}
      - {series: 'etcd_monitor_member_backend_commit_p99_floor_seconds{cluster="dev",member="m3",instance="a:8080",job="etcd-monitor"}', values: '_ 0.128x19'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="dev",member="m3",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+100x20'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="dev",member="m3",op="write",le="0.2",instance="a:8080",job="etcd-monitor"}', values: '0+200x20'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="dev",member="m3",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+200x20'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="dev",member="m3",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+200x20'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="dev",member="m3",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+100x20'}
      - {series: 'etcd_monitor_member_defrag_inflight{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_defrag_inflight{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_member_defrag_inflight{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '0x12 1 0x6'}
      - {series: 'etcd_monitor_member_defrag_inflight{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '0x4 1 0x14'}
    promql_expr_test:
      - eval_time: 20m
        expr: count by (cluster, member) (ALERTS{alertname="EtcdBackendCommitSlow"})
        exp_samples:
          - {value: 1, labels: '{cluster="dev",member="m1"}'}
          - {value: 1, labels: '{cluster="dev",member="m2"}'}
          - {value: 1, labels: '{cluster="dev",member="m3"}'}
          - {value: 1, labels: '{cluster="prod",member="m3"}'}
      - eval_time: 20m
        expr: count by (cluster, member) (ALERTS{alertname="EtcdProbeLatencyHigh"})
        exp_samples:
          - {value: 1, labels: '{cluster="dev",member="m1"}'}
          - {value: 1, labels: '{cluster="dev",member="m2"}'}
          - {value: 1, labels: '{cluster="dev",member="m3"}'}
          - {value: 1, labels: '{cluster="prod",member="m3"}'}
      - eval_time: 20m
        expr: count by (cluster, member) (ALERTS{alertname="EtcdDefragRunning"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod",member="m1"}'}

  - name: counts within minutes, and the larger one of two exporters
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '0x25'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="recent",instance="a:8080",job="etcd-monitor"}', values: '1x12 0 1x12'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="past",instance="a:8080",job="etcd-monitor"}', values: '1x4 0 1x20'}
      - {series: 'etcd_monitor_member_proposals_failed_total{cluster="prod",member="above",instance="a:8080",job="etcd-monitor"}', values: '1000+1.125x25'}
      - {series: 'etcd_monitor_member_proposals_failed_total{cluster="recent",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000+9x25'}
      - {series: 'etcd_monitor_member_proposals_failed_total{cluster="past",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000+9x25'}
      - {series: 'etcd_monitor_member_proposals_failed_total{cluster="prod",member="two",instance="a:8080",job="etcd-monitor"}', values: '1000x25'}
      - {series: 'etcd_monitor_member_proposals_failed_total{cluster="prod",member="two",instance="b:8080",job="etcd-monitor"}', values: '1000+9x25'}
      - {series: 'etcd_monitor_member_proposals_failed_total{cluster="prod",member="ends",instance="a:8080",job="etcd-monitor"}', values: '1000+10x12 1120x12'}
      - {series: 'etcd_monitor_member_slow_applies_total{cluster="prod",member="two",instance="a:8080",job="etcd-monitor"}', values: '1000x25'}
      - {series: 'etcd_monitor_member_slow_applies_total{cluster="prod",member="two",instance="b:8080",job="etcd-monitor"}', values: '1000+9x25'}
      - {series: 'etcd_monitor_member_proposals_committed{cluster="prod",member="two",instance="a:8080",job="etcd-monitor"}', values: '9000x25'}
      - {series: 'etcd_monitor_member_proposals_committed{cluster="prod",member="two",instance="b:8080",job="etcd-monitor"}', values: '9000x25'}
      - {series: 'etcd_monitor_member_proposals_applied{cluster="prod",member="two",instance="a:8080",job="etcd-monitor"}', values: '9000x25'}
      - {series: 'etcd_monitor_member_proposals_applied{cluster="prod",member="two",instance="b:8080",job="etcd-monitor"}', values: '7000x25'}
      - {series: 'etcd_monitor_cluster_membership_changes_total{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '3x25'}
      - {series: 'etcd_monitor_cluster_membership_changes_total{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '3x15 4x9'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_pending_proposals",instance="a:8080",job="etcd-monitor"}', values: '100x25'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_cluster_up{cluster="dev",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_threshold{cluster="dev",name="max_pending_proposals",instance="a:8080",job="etcd-monitor"}', values: '300x25'}
      - {series: 'etcd_monitor_member_proposals_pending{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '200x25'}
      - {series: 'etcd_monitor_member_proposals_pending{cluster="dev",member="m1",instance="a:8080",job="etcd-monitor"}', values: '200x25'}
    promql_expr_test:
      - eval_time: 18m
        expr: count by (member, alertstate) (ALERTS{alertname="EtcdProposalsFailing",cluster="prod"})
        exp_samples:
          - {value: 1, labels: '{member="above",alertstate="firing"}'}
          - {value: 1, labels: '{member="two",alertstate="firing"}'}
          - {value: 1, labels: '{member="ends",alertstate="firing"}'}
      - eval_time: 19m
        expr: count by (cluster, member, alertstate) (ALERTS{alertname="EtcdProposalsFailing"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod",member="above",alertstate="firing"}'}
          - {value: 1, labels: '{cluster="prod",member="two",alertstate="firing"}'}
          - {value: 1, labels: '{cluster="past",member="m1",alertstate="pending"}'}
      - {eval_time: 20m, expr: 'count by (member) (ALERTS{alertname="EtcdSlowApplies"})', exp_samples: [{value: 1, labels: '{member="two"}'}]}
      - {eval_time: 20m, expr: 'count by (member) (ALERTS{alertname="EtcdApplyLag"})', exp_samples: [{value: 1, labels: '{member="two"}'}]}
      - eval_time: 20m
        expr: count by (cluster) (ALERTS{alertname="EtcdMembershipChanged"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod"}'}
      - eval_time: 20m
        expr: count by (cluster) (ALERTS{alertname="EtcdProposalsPending"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod"}'}

  # Each series has a different rate, so that the sum shows which of them it
  # contains. One exporter has seen only half of the first. dev has no errors.
  - name: which requests count, and which count as failed
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_requests_total{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '1000000+30x10'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '1000000+30x10'}
      - {series: 'etcd_monitor_member_requests_total{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '1000000+3840x10'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '1000000+3840x10'}
      # Only in the last two of four minutes, so at half the rate.
      - {series: 'etcd_monitor_member_requests_total{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '1000000x8 1061440 1122880'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '1000000x8 1061440 1122880'}
      - {series: 'etcd_monitor_member_requests_total{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '10000000+395460x10'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '8000000+26820x10'}
      - {series: 'etcd_monitor_member_requests_total{cluster="dev",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000000+1920x10'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="dev",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x10'}
    promql_expr_test:
      - eval_time: 10m
        expr: round(etcd_monitor:grpc_requests:rate5m, 0.01)
        exp_samples:
          - {value: 7167, labels: '{cluster="prod"}'}
          - {value: 32, labels: '{cluster="dev"}'}
      - eval_time: 10m
        expr: round(etcd_monitor:grpc_errors:rate5m, 0.01)
        exp_samples:
          - {value: 1023, labels: '{cluster="prod"}'}
          - {value: 0, labels: '{cluster="dev"}'}

  - name: a ratio of exactly one half is within a limit of 0.5
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="half",instance="a:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_cluster_up{cluster="more",instance="a:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_threshold{cluster="half",name="max_error_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.5x10'}
      - {series: 'etcd_monitor_threshold{cluster="more",name="max_error_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.5x10'}
      - {series: 'etcd_monitor_member_requests_total{cluster="half",member="m1",instance="a:8080",job="etcd-monitor"}', values: '2000000+120x10'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="half",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000000+60x10'}
      - {series: 'etcd_monitor_member_requests_total{cluster="more",member="m1",instance="a:8080",job="etcd-monitor"}', values: '2000000+125x10'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="more",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000000+65x10'}
    promql_expr_test:
      - eval_time: 10m
        expr: count by (cluster, severity) (ALERTS{alertname="EtcdGRPCErrorBudgetBurn"})
        exp_samples:
          - {value: 1, labels: '{cluster="more",severity="warning"}'}

  - name: a member's number of CPUs is kept for three minutes
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000+6x10'}
      - {series: 'etcd_monitor_member_gomaxprocs{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x5'}
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '1000+57x10'}
      - {series: 'etcd_monitor_member_gomaxprocs{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '1x5'}
    promql_expr_test:
      - eval_time: 7m
        expr: count by (cluster, member) (ALERTS{alertname="EtcdCPUHigh"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod",member="m1"}'}
      - {eval_time: 9m, expr: 'ALERTS{alertname="EtcdCPUHigh"}', exp_samples: []}
