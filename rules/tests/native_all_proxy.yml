# Members that are scraped through the exporter, with both rule files.
rule_files: [../etcd-monitor.rules.yml, ../etcd-native.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns, etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 1m

tests:
  - name: a restart of the exporter that takes three minutes pages nobody
    interval: 1m
    input_series:
      - {series: 'up{instance="a:8080",job="etcd-monitor"}', values: '1x2 0x2 1x6'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor"}', values: '1x2 stale _x2 1x6'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x2 stale _x2 1x6'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x2 stale _x2 1x6'}
      - {series: 'up{cluster="prod",instance="a:2379",job="etcd",via="proxy"}', values: '1x2 0x3 1x5'}
      - {series: 'etcd_server_id{cluster="prod",instance="a:2379",job="etcd",via="proxy",server_id="a"}', values: '1x2 stale _x3 1x5'}
      - {series: 'etcd_server_has_leader{cluster="prod",instance="a:2379",job="etcd",via="proxy"}', values: '1x2 stale _x3 1x5'}
    promql_expr_test:
      - {eval_time: 12m, expr: 'count_over_time(ALERTS{alertstate="firing",severity="critical"}[1h])', exp_samples: []}
