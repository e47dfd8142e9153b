# Rolling restarts and repairs, each beside a fault that looks similar.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: leader changes and stalls are counted, not extrapolated, and a removed member still raises the limit
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="young",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_threshold{cluster="young",name="max_leader_changes_per_hour",instance="a:8080",job="etcd-monitor"}', values: '3x20'}
      - {series: 'etcd_monitor_cluster_voters{cluster="young",instance="a:8080",job="etcd-monitor"}', values: '3x20'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="young",instance="a:8080",job="etcd-monitor"}', values: '0 2 3 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="four",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_threshold{cluster="four",name="max_leader_changes_per_hour",instance="a:8080",job="etcd-monitor"}', values: '3x20'}
      - {series: 'etcd_monitor_cluster_voters{cluster="four",instance="a:8080",job="etcd-monitor"}', values: '3x20'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="four",instance="a:8080",job="etcd-monitor"}', values: '0 2 4 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="restless",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_threshold{cluster="restless",name="max_leader_changes_per_hour",instance="a:8080",job="etcd-monitor"}', values: '3x20'}
      - {series: 'etcd_monitor_cluster_voters{cluster="restless",instance="a:8080",job="etcd-monitor"}', values: '3x20'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="restless",instance="a:8080",job="etcd-monitor"}', values: '5 6 7 0 1 2x15'}
      - {series: 'etcd_monitor_cluster_up{cluster="shrunk",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_threshold{cluster="shrunk",name="max_leader_changes_per_hour",instance="a:8080",job="etcd-monitor"}', values: '3x20'}
      - {series: 'etcd_monitor_cluster_voters{cluster="shrunk",instance="a:8080",job="etcd-monitor"}', values: '5x6 4x13'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="shrunk",instance="a:8080",job="etcd-monitor"}', values: '0+1x5 5x14'}
      - {series: 'etcd_monitor_member_stalls_total{cluster="young",member="m1",cause="disk",instance="a:8080",job="etcd-monitor"}', values: '0 2 stale'}
      - {series: 'etcd_monitor_member_stalls_total{cluster="four",member="m1",cause="disk",instance="a:8080",job="etcd-monitor"}', values: '0 4 stale'}
    promql_expr_test:
      - eval_time: 20m
        expr: group by (cluster) (count_over_time(ALERTS{alertname="EtcdLeaderFlapping",alertstate="firing"}[20m]))
        exp_samples:
          - {value: 1, labels: '{cluster="four"}'}
          - {value: 1, labels: '{cluster="restless"}'}
      - eval_time: 20m
        expr: group by (cluster) (count_over_time(ALERTS{alertname="EtcdMemberStalling",alertstate="firing"}[20m]))
        exp_samples:
          - {value: 1, labels: '{cluster="four"}'}

  - name: each member is down for two minutes, and the next follows at once
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="rolling",instance="a:8080",job="etcd-monitor"}', values: '1x55'}
      - {series: 'etcd_monitor_threshold{cluster="rolling",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x55'}
      - {series: 'etcd_monitor_threshold{cluster="rolling",name="min_available_nodes",instance="a:8080",job="etcd-monitor"}', values: '2x55'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="rolling",instance="a:8080",job="etcd-monitor"}', values: '1x55'}
      - {series: 'etcd_monitor_cluster_voters{cluster="rolling",instance="a:8080",job="etcd-monitor"}', values: '3x55'}
      - {series: 'etcd_monitor_cluster_quorum_size{cluster="rolling",instance="a:8080",job="etcd-monitor"}', values: '2x55'}
      - {series: 'etcd_monitor_cluster_voters_up{cluster="rolling",instance="a:8080",job="etcd-monitor"}', values: '3x39 2x5 3x9'}
      - {series: 'etcd_monitor_cluster_voters_confirmed{cluster="rolling",instance="a:8080",job="etcd-monitor"}', values: '3x39 2x5 3x9'}
      - {series: 'etcd_monitor_cluster_failure_tolerance{cluster="rolling",instance="a:8080",job="etcd-monitor"}', values: '1x39 0x5 1x9'}
      - {series: 'etcd_monitor_member_up{cluster="rolling",member="m0",instance="a:8080",job="etcd-monitor"}', values: '1x39 0 0 1x15'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="rolling",member="m0",op="read_linearizable",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+60x39 2340 2340+60x15'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="rolling",member="m0",op="read_linearizable",instance="a:8080",job="etcd-monitor"}', values: '0+60x39 2340 2340+60x15'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="rolling",member="m0",op="read_linearizable",instance="a:8080",job="etcd-monitor"}', values: '0x56'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="rolling",member="m0",op="read_linearizable",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0x39 60 120x15'}
      - {series: 'etcd_monitor_member_up{cluster="rolling",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x41 0 0 1x15'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="rolling",member="m1",op="read_linearizable",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+60x41 2460 2460+60x15'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="rolling",member="m1",op="read_linearizable",instance="a:8080",job="etcd-monitor"}', values: '0+60x41 2460 2460+60x15'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="rolling",member="m1",op="read_linearizable",instance="a:8080",job="etcd-monitor"}', values: '0x58'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="rolling",member="m1",op="read_linearizable",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0x41 60 120x15'}
      - {series: 'etcd_monitor_member_up{cluster="rolling",member="m2",instance="a:8080",job="etcd-monitor"}', values: '1x43 0 0 1x15'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="rolling",member="m2",op="read_linearizable",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+60x43 2580 2580+60x15'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="rolling",member="m2",op="read_linearizable",instance="a:8080",job="etcd-monitor"}', values: '0+60x43 2580 2580+60x15'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="rolling",member="m2",op="read_linearizable",instance="a:8080",job="etcd-monitor"}', values: '0x60'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="rolling",member="m2",op="read_linearizable",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0x43 60 120x15'}
      - {series: 'etcd_monitor_cluster_up{cluster="failing",instance="a:8080",job="etcd-monitor"}', values: '1x55'}
      - {series: 'etcd_monitor_threshold{cluster="failing",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x55'}
      - {series: 'etcd_monitor_threshold{cluster="failing",name="min_available_nodes",instance="a:8080",job="etcd-monitor"}', values: '2x55'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="failing",instance="a:8080",job="etcd-monitor"}', values: '1x55'}
      - {series: 'etcd_monitor_cluster_voters{cluster="failing",instance="a:8080",job="etcd-monitor"}', values: '3x55'}
      - {series: 'etcd_monitor_cluster_quorum_size{cluster="failing",instance="a:8080",job="etcd-monitor"}', values: '2x55'}
      - {series: 'etcd_monitor_cluster_voters_up{cluster="failing",instance="a:8080",job="etcd-monitor"}', values: '3x55'}
      - {series: 'etcd_monitor_cluster_voters_confirmed{cluster="failing",instance="a:8080",job="etcd-monitor"}', values: '3x39 2x5 3x9'}
      - {series: 'etcd_monitor_cluster_failure_tolerance{cluster="failing",instance="a:8080",job="etcd-monitor"}', values: '1x39 0x5 1x9'}
      - {series: 'etcd_monitor_member_up{cluster="failing",member="m0",instance="a:8080",job="etcd-monitor"}', values: '1x55'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="failing",member="m0",op="read_linearizable",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+60x39 2340 2340+60x15'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="failing",member="m0",op="read_linearizable",instance="a:8080",job="etcd-monitor"}', values: '0+60x39 2340 2340+60x15'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="failing",member="m0",op="read_linearizable",instance="a:8080",job="etcd-monitor"}', values: '0x56'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="failing",member="m0",op="read_linearizable",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0x39 60 120x15'}
      - {series: 'etcd_monitor_member_up{cluster="failing",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x55'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="failing",member="m1",op="read_linearizable",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+60x41 2460 2460+60x15'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="failing",member="m1",op="read_linearizable",instance="a:8080",job="etcd-monitor"}', values: '0+60x41 2460 2460+60x15'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="failing",member="m1",op="read_linearizable",instance="a:8080",job="etcd-monitor"}', values: '0x58'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="failing",member="m1",op="read_linearizable",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0x41 60 120x15'}
      - {series: 'etcd_monitor_member_up{cluster="failing",member="m2",instance="a:8080",job="etcd-monitor"}', values: '1x55'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="failing",member="m2",op="read_linearizable",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+60x43 2580 2580+60x15'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="failing",member="m2",op="read_linearizable",instance="a:8080",job="etcd-monitor"}', values: '0+60x43 2580 2580+60x15'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="failing",member="m2",op="read_linearizable",instance="a:8080",job="etcd-monitor"}', values: '0x60'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="failing",member="m2",op="read_linearizable",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0x43 60 120x15'}
    promql_expr_test:
      - eval_time: 55m
        expr: group by (cluster) (count_over_time(ALERTS{alertname="EtcdNoFaultTolerance",alertstate="firing"}[55m]))
        exp_samples:
          - {value: 1, labels: '{cluster="failing"}'}
      - eval_time: 55m
        expr: group by (cluster) (count_over_time(ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing"}[55m]))
        exp_samples:
          - {value: 1, labels: '{cluster="failing"}'}

  - name: the bursts of three elections do not add up
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="elections",instance="a:8080",job="etcd-monitor"}', values: '1x2 2x2 3x2 4x11'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="elections",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_proposals_failed_total{cluster="elections",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x2 40x2 80x2 120x11'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="failing",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="failing",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_proposals_failed_total{cluster="failing",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x2 40x2 80x2 120x11'}
    promql_expr_test:
      - eval_time: 20m
        expr: group by (cluster) (count_over_time(ALERTS{alertname="EtcdProposalsFailing",alertstate="firing"}[20m]))
        exp_samples:
          - {value: 1, labels: '{cluster="failing"}'}

  - name: a database that was cleaned up is not filling up
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="repaired",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000x235'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="repaired",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+4x224 400x10'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="repaired",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+4x224 400x10'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="growing",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000x235'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="growing",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+4x224 900+2x10'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="growing",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+4x224 900+2x10'}
    promql_expr_test:
      - eval_time: 230m
        expr: group by (cluster) (ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="growing"}'}

  - name: the failures of an outage are not reported again after it
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="repaired",instance="a:8080",job="etcd-monitor"}', values: '1x215'}
      - {series: 'etcd_monitor_threshold{cluster="repaired",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x215'}
      - {series: 'etcd_monitor_threshold{cluster="repaired",name="max_error_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.05x215'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="repaired",instance="a:8080",job="etcd-monitor"}', values: '1x184 0x4 1x25'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="repaired",member="m1",op="read_linearizable",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+600x215'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="repaired",member="m1",op="read_linearizable",instance="a:8080",job="etcd-monitor"}', values: '0+600x215'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="repaired",member="m1",op="read_linearizable",instance="a:8080",job="etcd-monitor"}', values: '0x215'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="repaired",member="m1",op="read_linearizable",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0x184 600+600x4 3000x25'}
      - {series: 'etcd_monitor_member_requests_total{cluster="repaired",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+600x184 111600+1200x4 117000+600x25'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="repaired",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x184 600+600x4 3000x25'}
      - {series: 'etcd_monitor_cluster_up{cluster="failing",instance="a:8080",job="etcd-monitor"}', values: '1x215'}
      - {series: 'etcd_monitor_threshold{cluster="failing",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x215'}
      - {series: 'etcd_monitor_threshold{cluster="failing",name="max_error_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.05x215'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="failing",instance="a:8080",job="etcd-monitor"}', values: '1x184 0x4 1x25'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="failing",member="m1",op="read_linearizable",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+600x215'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="failing",member="m1",op="read_linearizable",instance="a:8080",job="etcd-monitor"}', values: '0+600x215'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="failing",member="m1",op="read_linearizable",instance="a:8080",job="etcd-monitor"}', values: '0x215'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="failing",member="m1",op="read_linearizable",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0x184 600+600x4 3000+60x25'}
      - {series: 'etcd_monitor_member_requests_total{cluster="failing",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+600x184 111600+1200x4 117000+660x25'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="failing",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x184 600+600x4 3000+60x25'}
    promql_expr_test:
      - eval_time: 215m
        expr: group by (cluster) (count_over_time(ALERTS{alertname="EtcdGRPCErrorsSlowBurn",alertstate="firing",severity="warning"}[215m]))
        exp_samples:
          - {value: 1, labels: '{cluster="failing"}'}
      - eval_time: 215m
        expr: group by (cluster) (count_over_time(ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing",severity="warning"}[215m]))
        exp_samples:
          - {value: 1, labels: '{cluster="failing"}'}
