# Latency of disks and network, from the members' own metrics. There are 100
# observations per minute, with 2 % in the bucket that ends above the limit.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: WAL syncs that take longer than a heartbeat, or than half an election timeout
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x60'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="wal_fsync_p99_seconds_warning",instance="a:8080",job="etcd-monitor"}', values: '0.1x60'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="wal_fsync_p99_seconds_critical",instance="a:8080",job="etcd-monitor"}', values: '0.5x60'}
      # 1000 per minute, 1.5 % of them between 0.128 and 0.256 s, and from 20m on
      # between 0.512 and 1.024 s.
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m1",le="0.064",instance="a:8080",job="etcd-monitor"}', values: '0+985x60'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m1",le="0.128",instance="a:8080",job="etcd-monitor"}', values: '0+985x60'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m1",le="0.256",instance="a:8080",job="etcd-monitor"}', values: '0+1000x20 20985+985x40'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m1",le="0.512",instance="a:8080",job="etcd-monitor"}', values: '0+1000x20 20985+985x40'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m1",le="1.024",instance="a:8080",job="etcd-monitor"}', values: '0+1000x60'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m1",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+1000x60'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+1000x60'}
      # Syncs in the bucket of the limit, and slow ones of which there are only five per minute.
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m2",le="0.064",instance="a:8080",job="etcd-monitor"}', values: '0x60'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m2",le="0.128",instance="a:8080",job="etcd-monitor"}', values: '0+100x60'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m2",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+100x60'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '0+100x60'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m3",le="0.512",instance="a:8080",job="etcd-monitor"}', values: '0x60'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m3",le="1.024",instance="a:8080",job="etcd-monitor"}', values: '0+5x60'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m3",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+5x60'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '0+5x60'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing"}', exp_samples: []}
      - eval_time: 11m
        expr: ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",cluster="prod",member="m1",severity="warning",origin="exporter",kind="wal_fsync_slow",type="high_latency"}'}
      # After three minutes, two thirds of the slow syncs in the window are of the
      # new kind.
      - {eval_time: 27m, expr: 'ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",severity="critical"}', exp_samples: []}
      - eval_time: 28m
        expr: ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",severity="critical"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",cluster="prod",member="m1",severity="critical",origin="exporter",kind="wal_fsync_slow",type="high_latency"}'}
      - {eval_time: 60m, expr: 'count_over_time(ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",member!="m1"}[1h])', exp_samples: []}

  - name: slow commits, except during a defragmentation
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x60'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="backend_commit_p99_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.25x60'}
      - {series: 'etcd_monitor_member_backend_commit_p99_floor_seconds{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '_ 0.256x59'}
      - {series: 'etcd_monitor_member_backend_commit_p99_floor_seconds{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '_ 0.128x59'}
      - {series: 'etcd_monitor_member_backend_commit_p99_floor_seconds{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: ''}
      - {series: 'etcd_monitor_member_backend_commit_p99_floor_seconds{cluster="prod",member="m4",instance="a:8080",job="etcd-monitor"}', values: '_ 0.256x23 0.064x35'}
      - {series: 'etcd_monitor_member_defrag_inflight{cluster="prod",member="m4",instance="a:8080",job="etcd-monitor"}', values: '1x20 0x40'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="EtcdBackendCommitSlow",alertstate="firing"}', exp_samples: []}
      - eval_time: 11m
        expr: ALERTS{alertname="EtcdBackendCommitSlow",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdBackendCommitSlow",alertstate="firing",cluster="prod",member="m1",severity="warning",origin="exporter",kind="backend_commit_slow",type="high_latency"}'}
      - {eval_time: 60m, expr: 'count_over_time(ALERTS{alertname="EtcdBackendCommitSlow",alertstate="firing",member!="m1"}[1h])', exp_samples: []}
      - eval_time: 15m
        expr: ALERTS{alertname="EtcdDefragRunning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDefragRunning",alertstate="firing",cluster="prod",member="m4",severity="none",origin="exporter",kind="defrag_running",type="disk_usage"}'}
      - {eval_time: 21m, expr: 'ALERTS{alertname="EtcdDefragRunning"}', exp_samples: []}

  - name: slow round trips to one peer
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x40'}
      - {series: 'etcd_monitor_member_peer_round_trip_p25_floor_seconds{cluster="prod",member="m1",peer="m2",instance="a:8080",job="etcd-monitor"}', values: '_ 0.2048x39'}
      - {series: 'etcd_monitor_member_peer_round_trip_p25_floor_seconds{cluster="prod",member="m1",peer="m3",instance="a:8080",job="etcd-monitor"}', values: '_ 0.1024x39'}
    promql_expr_test:
      - {eval_time: 6m, expr: 'ALERTS{alertname="EtcdPeerRoundTripSlow",alertstate="firing"}', exp_samples: []}
      - eval_time: 7m
        expr: ALERTS{alertname="EtcdPeerRoundTripSlow",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdPeerRoundTripSlow",alertstate="firing",cluster="prod",member="m1",peer="m2",severity="warning",origin="exporter",kind="peer_round_trip_slow",type="high_latency"}'}
      - {eval_time: 40m, expr: 'count_over_time(ALERTS{alertname="EtcdPeerRoundTripSlow",alertstate="firing",peer!="m2"}[40m])', exp_samples: []}

  # A probe that took an hour arrives at 5m30s. The member reports a moving average,
  # in which each probe weighs an eighth. With a probe every 4 s, it is below 0.15 s
  # after 60 probes, when nine samples have been affected.
  - name: a single probe that was delayed for an hour
    interval: 30s
    input_series:
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x80'}
      - {series: 'etcd_monitor_member_peer_round_trip_p25_floor_seconds{cluster="prod",member="m1",peer="m2",instance="a:8080",job="etcd-monitor"}', values: '_ 0.0002x9 0.0004x3 0.0008x1 0.2048 0.8192x2 0.1024 0.0008x1 0.0004x3 0.0002x52'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'count(ALERTS{alertname="EtcdPeerRoundTripSlow",alertstate="pending"})', exp_samples: [{value: 1}]}
      - {eval_time: 10m, expr: 'count(ALERTS{alertname="EtcdPeerRoundTripSlow",alertstate="pending"})', exp_samples: [{value: 1}]}
      - {eval_time: 12m, expr: 'ALERTS{alertname="EtcdPeerRoundTripSlow"}', exp_samples: []}
      - {eval_time: 40m, expr: 'count_over_time(ALERTS{alertname="EtcdPeerRoundTripSlow",alertstate="firing"}[40m])', exp_samples: []}
