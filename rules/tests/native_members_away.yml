# A cluster that is gone for longer than the rules look back.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 4m

tests:
  - name: a cluster dropped by service discovery pages for a day
    interval: 4m
    input_series:
      - {series: 'up{cluster="prod",instance="a:2379",job="etcd"}', values: '1x2 stale'}
      - {series: 'etcd_server_id{cluster="prod",instance="a:2379",job="etcd",server_id="a"}', values: '1x2 stale'}
      - {series: 'etcd_server_has_leader{cluster="prod",instance="a:2379",job="etcd"}', values: '1x2 stale'}
    promql_expr_test:
      - eval_time: 24h
        expr: count(ALERTS{alertname="EtcdServerClusterUnreachable",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1}]
      - {eval_time: 24h24m, expr: 'ALERTS{alertname="EtcdServerClusterUnreachable",alertstate="firing",severity="critical"}', exp_samples: []}
