# Values exactly at a limit, and members with two scrapers. '1x3' is 1 1 1 1.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 1m

tests:
  # With two samples within an hour, half an hour apart, increase() would return twice
  # the difference.
  - name: as many leader changes as the limit are allowed
    interval: 30m
    input_series:
      - {series: 'etcd_server_leader_changes_seen_total{cluster="at",job="etcd",instance="1"}', values: '10 10 13'}
      - {series: 'etcd_server_id{cluster="at",job="etcd",instance="1",server_id="11"}', values: '1x2'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="above",job="etcd",instance="1"}', values: '10 10 14'}
      - {series: 'etcd_server_id{cluster="above",job="etcd",instance="1",server_id="21"}', values: '1x2'}
    promql_expr_test:
      - {eval_time: 1h, expr: 'count by (cluster) (ALERTS{alertname="EtcdServerLeaderFlapping"})', exp_samples: [{labels: '{cluster="above"}', value: 1}]}

  - name: a member is a learner if either scraper sees it as one
    interval: 5m
    input_series:
      - {series: 'etcd_server_is_learner{cluster="c",job="etcd",instance="1",replica="a"}', values: '1x13'}
      - {series: 'etcd_server_is_learner{cluster="c",job="etcd",instance="1",replica="b"}', values: '0x13'}
    promql_expr_test:
      - {eval_time: 65m, expr: 'count by (instance) (ALERTS{alertname="EtcdServerLearnerStuck",alertstate="firing"})', exp_samples: [{labels: '{instance="1"}', value: 1}]}

  # Six per minute.
  - name: one sample in ten seconds is enough for a percentile, and one slow apply in ten seconds is allowed
    interval: 1m
    input_series:
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="tenth",job="etcd",instance="1",le="1"}', values: '0x25'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="tenth",job="etcd",instance="1",le="+Inf"}', values: '0+60x25'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="tenth",job="etcd",instance="1"}', values: '1000+6x25'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="tenth",job="etcd",instance="1",le="1"}', values: '0x25'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="tenth",job="etcd",instance="1",le="+Inf"}', values: '0+60x25'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_count{cluster="tenth",job="etcd",instance="1"}', values: '1000+6x25'}
      - {series: 'etcd_server_slow_apply_total{cluster="tenth",job="etcd",instance="1"}', values: '1000+6x25'}
      - {series: 'etcd_server_slow_apply_total{cluster="more",job="etcd",instance="1"}', values: '1000+6.3x25'}
    promql_expr_test:
      - eval_time: 24m
        expr: count by (alertname, cluster, severity) (ALERTS{alertstate="firing",alertname!="EtcdServerFaultKnown"})
        exp_samples:
          - {labels: '{alertname="EtcdServerWALFsyncSlow",cluster="tenth",severity="warning"}', value: 1}
          - {labels: '{alertname="EtcdServerWALFsyncSlow",cluster="tenth",severity="critical"}', value: 1}
          - {labels: '{alertname="EtcdServerBackendCommitSlow",cluster="tenth",severity="warning"}', value: 1}
          - {labels: '{alertname="EtcdServerSlowApplies",cluster="more",severity="warning"}', value: 1}

  - name: round trips to a peer, at the limit and within the window
    interval: 1m
    input_series:
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{cluster="at",job="etcd",instance="1",To="aa",le="0.2048"}', values: '0x30'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{cluster="at",job="etcd",instance="1",To="aa",le="+Inf"}', values: '0+60x30'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{cluster="above",job="etcd",instance="1",To="aa",le="0.4096"}', values: '0x30'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{cluster="above",job="etcd",instance="1",To="aa",le="+Inf"}', values: '0+60x30'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{cluster="was slow",job="etcd",instance="1",To="aa",le="0.01"}', values: '0x20 60+60x9'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{cluster="was slow",job="etcd",instance="1",To="aa",le="1"}', values: '0x20 60+60x9'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{cluster="was slow",job="etcd",instance="1",To="aa",le="+Inf"}', values: '0+60x30'}
    promql_expr_test:
      # Slow for 20 minutes, which counts for one more, and is kept for six.
      - {eval_time: 26m, expr: 'count by (cluster) (ALERTS{alertname="EtcdServerPeerRoundTripSlow",alertstate="firing"})', exp_samples: [{labels: '{cluster="above"}', value: 1}, {labels: '{cluster="was slow"}', value: 1}]}
      - {eval_time: 28m, expr: 'count by (cluster) (ALERTS{alertname="EtcdServerPeerRoundTripSlow",alertstate="firing"})', exp_samples: [{labels: '{cluster="above"}', value: 1}]}

  - name: if two scrapers disagree on a member, the slower value counts
    interval: 1m
    input_series:
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="c",job="etcd",instance="1",replica="a",le="1"}', values: '0x15'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="c",job="etcd",instance="1",replica="a",le="+Inf"}', values: '0+60x15'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="c",job="etcd",instance="1",replica="a"}', values: '0+60x15'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="c",job="etcd",instance="1",replica="b",le="2"}', values: '0x15'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="c",job="etcd",instance="1",replica="b",le="+Inf"}', values: '0+60x15'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="c",job="etcd",instance="1",replica="b"}', values: '0+60x15'}
    alert_rule_test:
      - alertname: EtcdServerWALFsyncSlow
        eval_time: 10m
        exp_alerts:
          - exp_labels: {cluster: c, instance: "1", severity: critical, origin: native, kind: wal_fsync_slow, type: high_latency}
            exp_annotations:
              summary: Disk syncs on member 1 of etcd cluster c are very slow.
              description: >-
                WAL syncs on 1 in c are taking over 1.024s (p99). Expect timeouts and failed writes.
              resolved: Disk syncs on member 1 of etcd cluster c were slow enough to make writes fail.
              command: etcd-monitor diagnose
              run_on: the host of 1 in c, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWALFsyncSlow.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=c

  - name: requests in the bucket of the limit raise no alert
    interval: 1m
    input_series:
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="inside",job="etcd",instance="1",success="true",type="Put",le="0.512"}', values: '0x15'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="inside",job="etcd",instance="1",success="true",type="Put",le="1.024"}', values: '0+120x15'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="inside",job="etcd",instance="1",success="true",type="Put",le="+Inf"}', values: '0+120x15'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="above",job="etcd",instance="1",success="true",type="Put",le="1.024"}', values: '0x15'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="above",job="etcd",instance="1",success="true",type="Put",le="2.048"}', values: '0+120x15'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="above",job="etcd",instance="1",success="true",type="Put",le="+Inf"}', values: '0+120x15'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'count by (cluster) (ALERTS{alertname="EtcdServerGRPCRequestsSlow"})', exp_samples: [{labels: '{cluster="above"}', value: 1}]}
