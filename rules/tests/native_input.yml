# Input that is missing. families_test.go drops each family of metrics.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 1m

tests:
  - name: a filter drops etcd_server_*, unlike a member that is down or starting, or a program with its packages
    interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="filtered",instance="1",job="etcd"}', values: '9x20'}
      - {series: 'etcd_server_id{cluster="down",instance="1",job="etcd",server_id="1"}', values: '1 stale'}
      - {series: 'up{instance="1",job="etcd",cluster="down"}', values: '1 0x19'}
      - {series: 'etcd_server_id{cluster="starting",instance="1",job="etcd",server_id="1"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{cluster="starting",instance="1",job="etcd"}', values: '0x20'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="loki",instance="1",job="etcd"}', values: '0x20'}
      - {series: 'up{instance="1",job="etcd-hosts"}', values: '1x20'}
    promql_expr_test:
      - {eval_time: 14m, expr: 'ALERTS{alertname="EtcdServerMetricsMissing",alertstate="firing"}', exp_samples: []}
      - eval_time: 20m
        expr: ALERTS{alertname="EtcdServerMetricsMissing",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerMetricsMissing",alertstate="firing",cluster="filtered",missing="etcd_server_has_leader",severity="warning",origin="native",kind="server_metrics_missing",type="monitoring"}'}

  - name: a filter leaves nothing but up
    interval: 1m
    input_series:
      - {series: 'up{instance="1",job="kube-etcd"}', values: '1x25'}
      - {series: 'up{instance="1",job="etcd-operator"}', values: '1x25'}
      - {series: 'up{instance="1",job="node"}', values: '1x25'}
    promql_expr_test:
      - eval_time: 25m
        expr: group by (cluster) (ALERTS{alertname="EtcdServerMetricsMissing",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="kube-etcd"}'}

  - name: a target was never up, and no other alert says so
    interval: 1m
    input_series:
      - {series: 'up{instance="wrong:2381",job="kube-etcd"}', values: '0x20'}
      - {series: 'up{instance="1",job="node"}', values: '0x20'}
      - {series: 'up{instance="1",job="etcd-monitor"}', values: '0x20'}
      - {series: 'up{instance="1",job="monitoring/etcd-monitor-members"}', values: '0x20'}
      - {series: 'up{instance="wrong:2381",job="etcd-monitoring"}', values: '0x20'}
      - {series: 'up{instance="1",job="etcd-hosts"}', values: '0x20'}
      - {series: 'up{instance="2",job="etcd-hosts"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="down",instance="1",job="etcd",server_id="1"}', values: '1 stale'}
      - {series: 'up{cluster="down",instance="1",job="etcd"}', values: '1 0x19'}
      - {series: 'etcd_server_id{cluster="down",instance="2",job="etcd",server_id="2"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{cluster="down",instance="2",job="etcd"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="missing",instance="2",job="etcd",server_id="2"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{cluster="missing",instance="2",job="etcd"}', values: '1x20'}
      - {series: 'up{cluster="missing",instance="1",job="etcd"}', values: '0x20'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="missing",instance="2",job="etcd",To="1"}', values: '0+4x20'}
    promql_expr_test:
      - {eval_time: 14m, expr: 'ALERTS{alertname="EtcdServerTargetNeverUp",alertstate="firing"}', exp_samples: []}
      - eval_time: 20m
        expr: ALERTS{alertname="EtcdServerTargetNeverUp",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerTargetNeverUp",alertstate="firing",cluster="kube-etcd",instance="wrong:2381",severity="warning",origin="native",kind="target_never_up",type="monitoring"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerTargetNeverUp",alertstate="firing",cluster="etcd-monitoring",instance="wrong:2381",severity="warning",origin="native",kind="target_never_up",type="monitoring"}'}

  # The bundled rules never record this series. site_test.go renders them with a selector.
  - name: no target matches the selector
    interval: 1m
    input_series:
      - {series: 'etcd_server:no_targets{job="kube-etcd"}', values: '1x20'}
    promql_expr_test:
      - {eval_time: 14m, expr: 'ALERTS{alertname="EtcdServerNoTargets",alertstate="firing"}', exp_samples: []}
      - eval_time: 20m
        expr: ALERTS{alertname="EtcdServerNoTargets",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerNoTargets",alertstate="firing",cluster="kube-etcd",severity="warning",origin="native",kind="target_never_up",type="monitoring"}'}

  - name: the targets have disappeared, which the page already reports
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{instance="1",job="kube-etcd",server_id="1"}', values: '1x4 stale'}
      - {series: 'etcd_server_has_leader{instance="1",job="kube-etcd"}', values: '1x4 stale'}
      - {series: 'etcd_server:no_targets{job="kube-etcd"}', values: '_x5 1x25'}
    promql_expr_test:
      - {eval_time: 30m, expr: 'ALERTS{alertname="EtcdServerNoTargets"}', exp_samples: []}
