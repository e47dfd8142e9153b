# Slow disks, networks and requests. '1x3' is 1 1 1 1.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 30s

tests:
  - name: syncs above 128 ms warn after ten minutes; those in the bucket of the limit, or only a few syncs, do not
    interval: 30s
    input_series:
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",le="0.128"}', values: '0+98x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",le="0.128"}', values: '0+98.5x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",le="0.256"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",le="0.256"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",le="+Inf"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",le="+Inf"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="10.0.0.1:2379",job="east",le="0.128"}', values: '0+98x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="10.0.0.1:2379",job="east",le="0.256"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="10.0.0.1:2379",job="east",le="+Inf"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{instance="10.0.0.1:2379",job="east"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="10.0.0.9:2379",job="east",le="0.064"}', values: '0x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="10.0.0.9:2379",job="east",le="0.128"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="10.0.0.9:2379",job="east",le="+Inf"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{instance="10.0.0.9:2379",job="east"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="10.0.0.8:2379",job="east",le="0.128"}', values: '0+2.45x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="10.0.0.8:2379",job="east",le="0.256"}', values: '0+2.5x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="10.0.0.8:2379",job="east",le="+Inf"}', values: '0+2.5x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{instance="10.0.0.8:2379",job="east"}', values: '0+2.5x60'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="EtcdServerWALFsyncSlow",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 10m30s
        expr: ALERTS{alertname="EtcdServerWALFsyncSlow",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerWALFsyncSlow",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",severity="warning",origin="native",kind="wal_fsync_slow",type="high_latency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerWALFsyncSlow",alertstate="firing",cluster="east",instance="10.0.0.1:2379",severity="warning",origin="native",kind="wal_fsync_slow",type="high_latency"}'}
    alert_rule_test:
      - alertname: EtcdServerWALFsyncSlow
        eval_time: 10m30s
        exp_alerts:
          - exp_labels: {cluster: "east", instance: "10.0.0.1:2379", severity: warning, origin: native, kind: wal_fsync_slow, type: high_latency}
            exp_annotations:
              summary: Disk syncs on member 10.0.0.1:2379 of etcd cluster east are slow.
              description: >-
                WAL syncs on 10.0.0.1:2379 in east are taking over 128ms (p99). Below 10ms is healthy. Every write waits for a
                sync.
              resolved: Disk syncs on member 10.0.0.1:2379 of etcd cluster east were slow.
              command: etcd-monitor diagnose
              run_on: the host of 10.0.0.1:2379 in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWALFsyncSlow.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", instance: "prod/m1", member: "m1", pod: "etcd-1", via: "proxy", severity: warning, origin: native, kind: wal_fsync_slow, type: high_latency}
            exp_annotations:
              summary: Disk syncs on member m1 of etcd cluster prod are slow.
              description: >-
                WAL syncs on m1 in prod are taking over 128ms (p99). Below 10ms is healthy. Every write waits for a sync.
              resolved: Disk syncs on member m1 of etcd cluster prod were slow.
              command: etcd-monitor diagnose
              run_on: the host of prod/m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWALFsyncSlow.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: syncs above 512 ms page after five minutes; those in the bucket of the limit, or only a few syncs, do not
    interval: 30s
    input_series:
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",le="0.512"}', values: '0+98x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",le="0.512"}', values: '0+98.5x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",le="1.024"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",le="1.024"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",le="+Inf"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",le="+Inf"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="10.0.0.1:2379",job="east",le="0.512"}', values: '0+98x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="10.0.0.1:2379",job="east",le="1.024"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="10.0.0.1:2379",job="east",le="+Inf"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{instance="10.0.0.1:2379",job="east"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="10.0.0.9:2379",job="east",le="0.256"}', values: '0x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="10.0.0.9:2379",job="east",le="0.512"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="10.0.0.9:2379",job="east",le="+Inf"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{instance="10.0.0.9:2379",job="east"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="10.0.0.8:2379",job="east",le="0.512"}', values: '0+2.45x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="10.0.0.8:2379",job="east",le="1.024"}', values: '0+2.5x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="10.0.0.8:2379",job="east",le="+Inf"}', values: '0+2.5x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{instance="10.0.0.8:2379",job="east"}', values: '0+2.5x60'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="EtcdServerWALFsyncSlow",alertstate="firing",severity="critical"}', exp_samples: []}
      - eval_time: 5m30s
        expr: ALERTS{alertname="EtcdServerWALFsyncSlow",alertstate="firing",severity="critical"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerWALFsyncSlow",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",severity="critical",origin="native",kind="wal_fsync_slow",type="high_latency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerWALFsyncSlow",alertstate="firing",cluster="east",instance="10.0.0.1:2379",severity="critical",origin="native",kind="wal_fsync_slow",type="high_latency"}'}

  - name: commits above 256 ms warn after ten minutes; those in the bucket of the limit, or only a few commits, do not
    interval: 30s
    input_series:
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",le="0.256"}', values: '0+98x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",le="0.256"}', values: '0+98.5x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",le="0.512"}', values: '0+100x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",le="0.512"}', values: '0+100x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",le="+Inf"}', values: '0+100x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",le="+Inf"}', values: '0+100x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_count{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '0+100x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_count{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '0+100x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{instance="10.0.0.1:2379",job="east",le="0.256"}', values: '0+98x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{instance="10.0.0.1:2379",job="east",le="0.512"}', values: '0+100x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{instance="10.0.0.1:2379",job="east",le="+Inf"}', values: '0+100x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_count{instance="10.0.0.1:2379",job="east"}', values: '0+100x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{instance="10.0.0.9:2379",job="east",le="0.128"}', values: '0x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{instance="10.0.0.9:2379",job="east",le="0.256"}', values: '0+100x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{instance="10.0.0.9:2379",job="east",le="+Inf"}', values: '0+100x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_count{instance="10.0.0.9:2379",job="east"}', values: '0+100x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{instance="10.0.0.8:2379",job="east",le="0.256"}', values: '0+2.45x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{instance="10.0.0.8:2379",job="east",le="0.512"}', values: '0+2.5x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{instance="10.0.0.8:2379",job="east",le="+Inf"}', values: '0+2.5x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_count{instance="10.0.0.8:2379",job="east"}', values: '0+2.5x60'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="EtcdServerBackendCommitSlow",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 10m30s
        expr: ALERTS{alertname="EtcdServerBackendCommitSlow",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerBackendCommitSlow",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",severity="warning",origin="native",kind="backend_commit_slow",type="high_latency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerBackendCommitSlow",alertstate="firing",cluster="east",instance="10.0.0.1:2379",severity="warning",origin="native",kind="backend_commit_slow",type="high_latency"}'}
    alert_rule_test:
      - alertname: EtcdServerBackendCommitSlow
        eval_time: 10m30s
        exp_alerts:
          - exp_labels: {cluster: "east", instance: "10.0.0.1:2379", severity: warning, origin: native, kind: backend_commit_slow, type: high_latency}
            exp_annotations:
              summary: Database commits on member 10.0.0.1:2379 of etcd cluster east are slow.
              description: >-
                Commits on 10.0.0.1:2379 in east are taking over 256ms (p99). Below 25ms is healthy.
              resolved: Database commits on member 10.0.0.1:2379 of etcd cluster east were slow.
              command: journalctl -u etcd --since=-30min | etcd-monitor explain
              run_on: the host of 10.0.0.1:2379 in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdBackendCommitSlow.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", instance: "prod/m1", member: "m1", pod: "etcd-1", via: "proxy", severity: warning, origin: native, kind: backend_commit_slow, type: high_latency}
            exp_annotations:
              summary: Database commits on member m1 of etcd cluster prod are slow.
              description: Commits on m1 in prod are taking over 256ms (p99). Below 25ms is healthy.
              resolved: Database commits on member m1 of etcd cluster prod were slow.
              command: journalctl -u etcd --since=-30min | etcd-monitor explain
              run_on: the host of prod/m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdBackendCommitSlow.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  # A probe that took an hour arrives at 5m30s. The member reports a moving average,
  # in which each probe weighs an eighth. With a probe every 4 s, it is below 0.15 s
  # after 60 probes, when nine samples have been affected.
  - name: a single probe that was delayed for an hour does not warn
    interval: 30s
    input_series:
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="10.0.0.1:2379",job="east",To="bb",le="0.0016"}', values: '0+2x10 20x8 22+2x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="10.0.0.1:2379",job="east",To="bb",le="3.2768"}', values: '0+2x10 20x3 22+2x65'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="10.0.0.1:2379",job="east",To="bb",le="+Inf"}', values: '0+2x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'count(ALERTS{alertname="EtcdServerPeerRoundTripSlow",alertstate="pending"})', exp_samples: [{value: 1}]}
      - {eval_time: 10m, expr: 'count(ALERTS{alertname="EtcdServerPeerRoundTripSlow",alertstate="pending"})', exp_samples: [{value: 1}]}
      - {eval_time: 12m, expr: 'ALERTS{alertname="EtcdServerPeerRoundTripSlow"}', exp_samples: []}
      - {eval_time: 40m, expr: 'count_over_time(ALERTS{alertname="EtcdServerPeerRoundTripSlow",alertstate="firing"}[40m])', exp_samples: []}

  - name: slow round trips warn; those in the bucket of the limit, slow new connections, or a removed peer do not
    interval: 30s
    input_series:
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",To="bb",le="0.2048"}', values: '0+24x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",To="bb",le="0.2048"}', values: '0+20x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",To="bb",le="0.4096"}', values: '0+100x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",To="bb",le="0.4096"}', values: '0+100x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",To="bb",le="+Inf"}', values: '0+100x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",To="bb",le="+Inf"}', values: '0+100x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",To="bb"}', values: '0+100x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",To="bb"}', values: '0+100x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="10.0.0.1:2379",job="east",To="bb",le="0.2048"}', values: '0+24x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="10.0.0.1:2379",job="east",To="bb",le="0.4096"}', values: '0+100x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="10.0.0.1:2379",job="east",To="bb",le="+Inf"}', values: '0+100x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{instance="10.0.0.1:2379",job="east",To="bb"}', values: '0+100x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="10.0.0.1:2379",job="east",To="cc",le="0.1024"}', values: '0x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="10.0.0.1:2379",job="east",To="cc",le="0.2048"}', values: '0+100x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="10.0.0.1:2379",job="east",To="cc",le="+Inf"}', values: '0+100x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{instance="10.0.0.1:2379",job="east",To="cc"}', values: '0+100x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="10.0.0.1:2379",job="east",To="dd",le="0.2048"}', values: '50x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="10.0.0.1:2379",job="east",To="dd",le="+Inf"}', values: '100x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="10.0.0.1:2379",job="east",To="ee",le="0.0008"}', values: '0+26x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="10.0.0.1:2379",job="east",To="ee",le="0.4096"}', values: '0+26x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="10.0.0.1:2379",job="east",To="ee",le="0.8192"}', values: '0+100x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="10.0.0.1:2379",job="east",To="ee",le="+Inf"}', values: '0+100x60'}
    promql_expr_test:
      - {eval_time: 6m, expr: 'ALERTS{alertname="EtcdServerPeerRoundTripSlow",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 6m30s
        expr: ALERTS{alertname="EtcdServerPeerRoundTripSlow",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerPeerRoundTripSlow",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",peer="bb",severity="warning",origin="native",kind="peer_round_trip_slow",type="high_latency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerPeerRoundTripSlow",alertstate="firing",cluster="east",instance="10.0.0.1:2379",peer="bb",severity="warning",origin="native",kind="peer_round_trip_slow",type="high_latency"}'}
    alert_rule_test:
      - alertname: EtcdServerPeerRoundTripSlow
        eval_time: 6m30s
        exp_alerts:
          - exp_labels: {cluster: "east", instance: "10.0.0.1:2379", peer: "bb", severity: warning, origin: native, kind: peer_round_trip_slow, type: high_latency}
            exp_annotations:
              summary: The network from member 10.0.0.1:2379 of etcd cluster east to its peer bb is slow.
              description: >-
                Most round trips from 10.0.0.1:2379 in east to the member with the ID bb take more than 204.8ms,
                including the peer's response time. They must fit within the heartbeat interval (100ms by default).
              resolved: The network from member 10.0.0.1:2379 of etcd cluster east to its peer bb was slow.
              command: etcd-monitor diagnose
              run_on: the host of 10.0.0.1:2379 in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdPeerRoundTripSlow.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", instance: "prod/m1", member: "m1", pod: "etcd-1", via: "proxy", peer: "bb", severity: warning, origin: native, kind: peer_round_trip_slow, type: high_latency}
            exp_annotations:
              summary: The network from member m1 of etcd cluster prod to its peer bb is slow.
              description: >-
                Most round trips from m1 in prod to the member with the ID bb take more than 204.8ms, including the
                peer's response time. They must fit within the heartbeat interval (100ms by default).
              resolved: The network from member m1 of etcd cluster prod to its peer bb was slow.
              command: etcd-monitor diagnose
              run_on: the host of prod/m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdPeerRoundTripSlow.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: more than five late heartbeats in five minutes warn, a burst does not
    interval: 30s
    input_series:
      - {series: 'etcd_server_heartbeat_send_failures_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '0+0.55x80'}
      - {series: 'etcd_server_heartbeat_send_failures_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '0+0.55x40 23.1+1.1x40'}
      - {series: 'etcd_server_heartbeat_send_failures_total{instance="10.0.0.1:2379",job="east"}', values: '0+0.55x80'}
      - {series: 'etcd_server_heartbeat_send_failures_total{instance="10.0.0.7:2379",job="east"}', values: '0+0.45x80'}
      - {series: 'etcd_server_heartbeat_send_failures_total{instance="10.0.0.8:2379",job="east"}', values: '0+0.5x80'}
      - {series: 'etcd_server_heartbeat_send_failures_total{instance="10.0.0.9:2379",job="east"}', values: '0x9 100x70'}
    promql_expr_test:
      - {eval_time: 10m30s, expr: 'ALERTS{alertname="EtcdServerHeartbeatSendFailures",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 11m
        expr: ALERTS{alertname="EtcdServerHeartbeatSendFailures",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerHeartbeatSendFailures",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",severity="warning",origin="native",kind="heartbeat_send_failures",type="high_latency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerHeartbeatSendFailures",alertstate="firing",cluster="east",instance="10.0.0.1:2379",severity="warning",origin="native",kind="heartbeat_send_failures",type="high_latency"}'}
    alert_rule_test:
      - alertname: EtcdServerHeartbeatSendFailures
        eval_time: 25m
        exp_alerts:
          - exp_labels: {cluster: "east", instance: "10.0.0.1:2379", severity: warning, origin: native, kind: heartbeat_send_failures, type: high_latency}
            exp_annotations:
              summary: Leader 10.0.0.1:2379 of etcd cluster east is sending heartbeats too late.
              description: >-
                10.0.0.1:2379 in east sent 6 late heartbeats within five minutes. Its disk or CPU cannot keep up.
                Followers may elect a new leader.
              resolved: Leader 10.0.0.1:2379 of etcd cluster east was sending heartbeats too late.
              command: journalctl -u etcd --since=-30min | etcd-monitor explain
              run_on: the host of 10.0.0.1:2379 in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdServerHeartbeatSendFailures.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", instance: "prod/m1", member: "m1", pod: "etcd-1", via: "proxy", severity: warning, origin: native, kind: heartbeat_send_failures, type: high_latency}
            exp_annotations:
              summary: Leader m1 of etcd cluster prod is sending heartbeats too late.
              description: >-
                m1 in prod sent 11 late heartbeats within five minutes. Its disk or CPU cannot keep up. Followers
                may elect a new leader.
              resolved: Leader m1 of etcd cluster prod was sending heartbeats too late.
              command: journalctl -u etcd --since=-30min | etcd-monitor explain
              run_on: the host of prod/m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdServerHeartbeatSendFailures.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: more than five slow reads in five minutes warn, those of one election do not
    interval: 30s
    input_series:
      - {series: 'etcd_server_slow_read_indexes_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '0+0.55x80'}
      - {series: 'etcd_server_slow_read_indexes_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '0+0.55x40 23.1+1.1x40'}
      - {series: 'etcd_server_slow_read_indexes_total{instance="10.0.0.1:2379",job="east"}', values: '0+0.55x80'}
      - {series: 'etcd_server_slow_read_indexes_total{instance="10.0.0.7:2379",job="east"}', values: '0+0.45x80'}
      - {series: 'etcd_server_slow_read_indexes_total{instance="10.0.0.8:2379",job="east"}', values: '0+0.5x80'}
      - {series: 'etcd_server_slow_read_indexes_total{instance="10.0.0.9:2379",job="east"}', values: '0x9 100x70'}
    promql_expr_test:
      - {eval_time: 10m30s, expr: 'ALERTS{alertname="EtcdServerSlowReadIndex",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 11m
        expr: ALERTS{alertname="EtcdServerSlowReadIndex",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerSlowReadIndex",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",severity="warning",origin="native",kind="slow_read_index",type="high_latency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerSlowReadIndex",alertstate="firing",cluster="east",instance="10.0.0.1:2379",severity="warning",origin="native",kind="slow_read_index",type="high_latency"}'}
    alert_rule_test:
      - alertname: EtcdServerSlowReadIndex
        eval_time: 25m
        exp_alerts:
          - exp_labels: {cluster: "east", instance: "10.0.0.1:2379", severity: warning, origin: native, kind: slow_read_index, type: high_latency}
            exp_annotations:
              summary: Linearizable reads through member 10.0.0.1:2379 of etcd cluster east are slow.
              description: >-
                Within five minutes, 10.0.0.1:2379 in east had 6 long waits for the leader to confirm a
                linearizable read.
              resolved: Linearizable reads through member 10.0.0.1:2379 of etcd cluster east were slow.
              command: journalctl -u etcd --since=-30min | etcd-monitor explain
              run_on: the host of 10.0.0.1:2379 in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdServerSlowReadIndex.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", instance: "prod/m1", member: "m1", pod: "etcd-1", via: "proxy", severity: warning, origin: native, kind: slow_read_index, type: high_latency}
            exp_annotations:
              summary: Linearizable reads through member m1 of etcd cluster prod are slow.
              description: >-
                Within five minutes, m1 in prod had 11 long waits for the leader to confirm a linearizable
                read.
              resolved: Linearizable reads through member m1 of etcd cluster prod were slow.
              command: journalctl -u etcd --since=-30min | etcd-monitor explain
              run_on: the host of prod/m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdServerSlowReadIndex.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: one slow apply in ten seconds warns after ten minutes, fewer do not
    interval: 30s
    input_series:
      - {series: 'etcd_server_slow_apply_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '0+3.15x80'}
      - {series: 'etcd_server_slow_apply_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '0+3.15x40 132.3+6.3x40'}
      - {series: 'etcd_server_slow_apply_total{instance="10.0.0.1:2379",job="east"}', values: '0+3.15x80'}
      - {series: 'etcd_server_slow_apply_total{instance="10.0.0.7:2379",job="east"}', values: '0+2.85x80'}
      - {series: 'etcd_server_slow_apply_total{instance="10.0.0.8:2379",job="east"}', values: '0+3x80'}
      - {series: 'etcd_server_slow_apply_total{instance="10.0.0.9:2379",job="east"}', values: '0x9 1000x70'}
    promql_expr_test:
      - {eval_time: 14m30s, expr: 'ALERTS{alertname="EtcdServerSlowApplies",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 15m
        expr: ALERTS{alertname="EtcdServerSlowApplies",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerSlowApplies",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",severity="warning",origin="native",kind="slow_applies",type="high_latency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerSlowApplies",alertstate="firing",cluster="east",instance="10.0.0.1:2379",severity="warning",origin="native",kind="slow_applies",type="high_latency"}'}
    alert_rule_test:
      - alertname: EtcdServerSlowApplies
        eval_time: 35m
        exp_alerts:
          - exp_labels: {cluster: "east", instance: "10.0.0.1:2379", severity: warning, origin: native, kind: slow_applies, type: high_latency}
            exp_annotations:
              summary: Member 10.0.0.1:2379 of etcd cluster east is slow to apply requests.
              description: On 10.0.0.1:2379 in east, 0.11 requests per second are taking more than 100ms. etcd also counts those that only waited, for example for the leader or the disk.
              resolved: Member 10.0.0.1:2379 of etcd cluster east was slow to apply requests.
              command: journalctl -u etcd --since=-15min | etcd-monitor explain
              run_on: the host of 10.0.0.1:2379 in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSlowApplies.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", instance: "prod/m1", member: "m1", pod: "etcd-1", via: "proxy", severity: warning, origin: native, kind: slow_applies, type: high_latency}
            exp_annotations:
              summary: Member m1 of etcd cluster prod is slow to apply requests.
              description: On m1 in prod, 0.21 requests per second are taking more than 100ms. etcd also counts those that only waited, for example for the leader or the disk.
              resolved: Member m1 of etcd cluster prod was slow to apply requests.
              command: journalctl -u etcd --since=-15min | etcd-monitor explain
              run_on: the host of prod/m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSlowApplies.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: requests of 1.1 s, one per second, warn after ten minutes; fewer or faster ones, streams and maintenance do not
    interval: 30s
    input_series:
      - {series: 'grpc_server_handling_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary",le="1"}', values: '0+29.4x60'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary",le="1.2"}', values: '0+30x60'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary",le="+Inf"}', values: '0+30x60'}
      - {series: 'grpc_server_handling_seconds_count{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+30x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary",le="1"}', values: '0+29.4x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary",le="1.2"}', values: '0+30x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary",le="+Inf"}', values: '0+30x60'}
      - {series: 'grpc_server_handling_seconds_count{instance="10.0.0.1:2379",job="east",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+30x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary",le="0.78"}', values: '0+58.8x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary",le="1.2"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary",le="+Inf"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_count{instance="10.0.0.1:2379",job="east",grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary",le="1"}', values: '0+28x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary",le="1.2"}', values: '0+28.57x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary",le="+Inf"}', values: '0+28.57x60'}
      - {series: 'grpc_server_handling_seconds_count{instance="10.0.0.1:2379",job="east",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+28.57x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Defragment",grpc_service="etcdserverpb.KV",grpc_type="unary",le="1"}', values: '0+0x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Defragment",grpc_service="etcdserverpb.KV",grpc_type="unary",le="10"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Defragment",grpc_service="etcdserverpb.KV",grpc_type="unary",le="+Inf"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_count{instance="10.0.0.1:2379",job="east",grpc_method="Defragment",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Compact",grpc_service="etcdserverpb.KV",grpc_type="unary",le="1"}', values: '0+0x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Compact",grpc_service="etcdserverpb.KV",grpc_type="unary",le="10"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Compact",grpc_service="etcdserverpb.KV",grpc_type="unary",le="+Inf"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_count{instance="10.0.0.1:2379",job="east",grpc_method="Compact",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Hash",grpc_service="etcdserverpb.KV",grpc_type="unary",le="1"}', values: '0+0x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Hash",grpc_service="etcdserverpb.KV",grpc_type="unary",le="10"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Hash",grpc_service="etcdserverpb.KV",grpc_type="unary",le="+Inf"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_count{instance="10.0.0.1:2379",job="east",grpc_method="Hash",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="HashKV",grpc_service="etcdserverpb.KV",grpc_type="unary",le="1"}', values: '0+0x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="HashKV",grpc_service="etcdserverpb.KV",grpc_type="unary",le="10"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="HashKV",grpc_service="etcdserverpb.KV",grpc_type="unary",le="+Inf"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_count{instance="10.0.0.1:2379",job="east",grpc_method="HashKV",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Watch",grpc_service="etcdserverpb.KV",grpc_type="bidi_stream",le="1"}', values: '0+0x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Watch",grpc_service="etcdserverpb.KV",grpc_type="bidi_stream",le="10"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Watch",grpc_service="etcdserverpb.KV",grpc_type="bidi_stream",le="+Inf"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_count{instance="10.0.0.1:2379",job="east",grpc_method="Watch",grpc_service="etcdserverpb.KV",grpc_type="bidi_stream"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Check",grpc_service="grpc.health.v1.Health",grpc_type="unary",le="1"}', values: '0+0x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Check",grpc_service="grpc.health.v1.Health",grpc_type="unary",le="10"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="Check",grpc_service="grpc.health.v1.Health",grpc_type="unary",le="+Inf"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_count{instance="10.0.0.1:2379",job="east",grpc_method="Check",grpc_service="grpc.health.v1.Health",grpc_type="unary"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="DeleteRange",grpc_service="etcdserverpb.KV",grpc_type="unary",le="0.5"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="DeleteRange",grpc_service="etcdserverpb.KV",grpc_type="unary",le="1.2"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",job="east",grpc_method="DeleteRange",grpc_service="etcdserverpb.KV",grpc_type="unary",le="+Inf"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_count{instance="10.0.0.1:2379",job="east",grpc_method="DeleteRange",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+60x60'}
    promql_expr_test:
      - {eval_time: 14m30s, expr: 'ALERTS{alertname="EtcdServerGRPCRequestsSlow",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 15m
        expr: ALERTS{alertname="EtcdServerGRPCRequestsSlow",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerGRPCRequestsSlow",alertstate="firing",cluster="prod",method="Range",via="proxy",severity="warning",origin="native",kind="latency_high",type="high_latency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerGRPCRequestsSlow",alertstate="firing",cluster="east",method="Range",severity="warning",origin="native",kind="latency_high",type="high_latency"}'}
    alert_rule_test:
      - alertname: EtcdServerGRPCRequestsSlow
        eval_time: 15m
        exp_alerts:
          - exp_labels: {cluster: "east", method: "Range", severity: warning, origin: native, kind: latency_high, type: high_latency}
            exp_annotations:
              summary: Range requests to etcd cluster east are slow.
              description: The 99th percentile latency of Range requests to east is 1.1s.
              resolved: Range requests to etcd cluster east were slow.
              command: etcd-monitor diagnose
              run_on: any etcd host in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdProbeLatencyHigh.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", method: "Range", via: "proxy", severity: warning, origin: native, kind: latency_high, type: high_latency}
            exp_annotations:
              summary: Range requests to etcd cluster prod are slow.
              description: The 99th percentile latency of Range requests to prod is 1.1s.
              resolved: Range requests to etcd cluster prod were slow.
              command: etcd-monitor diagnose
              run_on: any etcd host in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdProbeLatencyHigh.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: etcd 3.7 reports request latency by default
    interval: 30s
    input_series:
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",success="true",type="Txn",le="1"}', values: '0+29.4x60'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",success="true",type="Txn",le="1.2"}', values: '0+30x60'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",success="true",type="Txn",le="+Inf"}', values: '0+30x60'}
      - {series: 'etcd_server_request_duration_seconds_count{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",success="true",type="Txn"}', values: '0+30x60'}
      - {series: 'etcd_server_request_duration_seconds_bucket{instance="10.0.0.1:2379",job="east",success="true",type="Txn",le="1"}', values: '0+29.4x60'}
      - {series: 'etcd_server_request_duration_seconds_bucket{instance="10.0.0.1:2379",job="east",success="true",type="Txn",le="1.2"}', values: '0+30x60'}
      - {series: 'etcd_server_request_duration_seconds_bucket{instance="10.0.0.1:2379",job="east",success="true",type="Txn",le="+Inf"}', values: '0+30x60'}
      - {series: 'etcd_server_request_duration_seconds_count{instance="10.0.0.1:2379",job="east",success="true",type="Txn"}', values: '0+30x60'}
      - {series: 'etcd_server_request_duration_seconds_bucket{instance="10.0.0.1:2379",job="east",success="true",type="Compaction",le="1"}', values: '0+0x60'}
      - {series: 'etcd_server_request_duration_seconds_bucket{instance="10.0.0.1:2379",job="east",success="true",type="Compaction",le="10"}', values: '0+60x60'}
      - {series: 'etcd_server_request_duration_seconds_bucket{instance="10.0.0.1:2379",job="east",success="true",type="Compaction",le="+Inf"}', values: '0+60x60'}
      - {series: 'etcd_server_request_duration_seconds_count{instance="10.0.0.1:2379",job="east",success="true",type="Compaction"}', values: '0+60x60'}
      - {series: 'etcd_server_request_duration_seconds_bucket{instance="10.0.0.1:2379",job="east",success="true",type="Put",le="1"}', values: '0+28x60'}
      - {series: 'etcd_server_request_duration_seconds_bucket{instance="10.0.0.1:2379",job="east",success="true",type="Put",le="1.2"}', values: '0+28.57x60'}
      - {series: 'etcd_server_request_duration_seconds_bucket{instance="10.0.0.1:2379",job="east",success="true",type="Put",le="+Inf"}', values: '0+28.57x60'}
      - {series: 'etcd_server_request_duration_seconds_count{instance="10.0.0.1:2379",job="east",success="true",type="Put"}', values: '0+28.57x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",cluster="both",job="east",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary",le="0.5"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",cluster="both",job="east",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary",le="1.2"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_bucket{instance="10.0.0.1:2379",cluster="both",job="east",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary",le="+Inf"}', values: '0+60x60'}
      - {series: 'grpc_server_handling_seconds_count{instance="10.0.0.1:2379",cluster="both",job="east",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+60x60'}
      - {series: 'etcd_server_request_duration_seconds_bucket{instance="10.0.0.1:2379",cluster="both",job="east",success="true",type="Txn",le="1"}', values: '0+0x60'}
      - {series: 'etcd_server_request_duration_seconds_bucket{instance="10.0.0.1:2379",cluster="both",job="east",success="true",type="Txn",le="10"}', values: '0+60x60'}
      - {series: 'etcd_server_request_duration_seconds_bucket{instance="10.0.0.1:2379",cluster="both",job="east",success="true",type="Txn",le="+Inf"}', values: '0+60x60'}
      - {series: 'etcd_server_request_duration_seconds_count{instance="10.0.0.1:2379",cluster="both",job="east",success="true",type="Txn"}', values: '0+60x60'}
    promql_expr_test:
      - {eval_time: 14m30s, expr: 'ALERTS{alertname="EtcdServerGRPCRequestsSlow",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 15m
        expr: ALERTS{alertname="EtcdServerGRPCRequestsSlow",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerGRPCRequestsSlow",alertstate="firing",cluster="prod",method="Txn",via="proxy",severity="warning",origin="native",kind="latency_high",type="high_latency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerGRPCRequestsSlow",alertstate="firing",cluster="east",method="Txn",severity="warning",origin="native",kind="latency_high",type="high_latency"}'}
    alert_rule_test:
      - alertname: EtcdServerGRPCRequestsSlow
        eval_time: 15m
        exp_alerts:
          - exp_labels: {cluster: "east", method: "Txn", severity: warning, origin: native, kind: latency_high, type: high_latency}
            exp_annotations:
              summary: Txn requests to etcd cluster east are slow.
              description: The 99th percentile latency of Txn requests to east is 1.1s.
              resolved: Txn requests to etcd cluster east were slow.
              command: etcd-monitor diagnose
              run_on: any etcd host in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdProbeLatencyHigh.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", method: "Txn", via: "proxy", severity: warning, origin: native, kind: latency_high, type: high_latency}
            exp_annotations:
              summary: Txn requests to etcd cluster prod are slow.
              description: The 99th percentile latency of Txn requests to prod is 1.1s.
              resolved: Txn requests to etcd cluster prod were slow.
              command: etcd-monitor diagnose
              run_on: any etcd host in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdProbeLatencyHigh.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: a record shows which members do not report request latency
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="plain",instance="1",job="etcd",server_id="1"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="extensive",instance="1",job="etcd",server_id="1"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="new",instance="1",job="etcd",server_id="1"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="new",instance="2",job="etcd",server_id="1",via="proxy"}', values: '1x20'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="extensive",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary",instance="1",job="etcd",le="1"}', values: '0+1x20'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="new",instance="1",job="etcd",success="true",type="Txn",le="1.024"}', values: '0+1x20'}
    promql_expr_test:
      - eval_time: 5m
        expr: etcd_server:request_duration_measured
        exp_samples:
          - {value: 0, labels: 'etcd_server:request_duration_measured{cluster="plain"}'}
          - {value: 1, labels: 'etcd_server:request_duration_measured{cluster="extensive"}'}
          - {value: 1, labels: 'etcd_server:request_duration_measured{cluster="new"}'}
          - {value: 0, labels: 'etcd_server:request_duration_measured{cluster="new",via="proxy"}'}

  - name: two slow read-only transactions per second
    interval: 30s
    input_series:
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="c",instance="1",job="etcd",type="ReadonlyTxn",success="true",le="1.024"}', values: '0x30'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="c",instance="1",job="etcd",type="ReadonlyTxn",success="true",le="2.048"}', values: '0+60x30'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="c",instance="1",job="etcd",type="ReadonlyTxn",success="true",le="+Inf"}', values: '0+60x30'}
    promql_expr_test:
      - eval_time: 14m
        expr: ALERTS{alertname="EtcdServerGRPCRequestsSlow",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerGRPCRequestsSlow",alertstate="firing",cluster="c",method="ReadonlyTxn",severity="warning",origin="native",kind="latency_high",type="high_latency"}'}
