# A steady leak of watchers. internal/tests/ruletest/watchers_test.go adds noise, rhythms, restarts and repairs.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 5m

tests:
  - name: watchers above the limit warn after three days of growth
    interval: 5m
    input_series:
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="prod",instance="prod/m1",job="etcd",member="m1",via="proxy"}', values: '10000+10x870'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="prod",instance="prod/m2",job="etcd",member="m2",via="proxy"}', values: '5000x870'}
      - {series: 'etcd_debugging_mvcc_watcher_total{instance="10.0.0.1:2379",job="east"}', values: '10000+10x870'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="level",instance="level/m1",job="etcd",member="m1",via="proxy"}', values: '40000x870'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="few",instance="few/m1",job="etcd",member="m1",via="proxy"}', values: '1000+10x870'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="few",instance="few/m2",job="etcd",member="m2",via="proxy"}', values: '1000+10x870'}
    promql_expr_test:
      - {eval_time: 72h25m, expr: 'ALERTS{alertname="EtcdServerWatcherLeak",alertstate="firing"}', exp_samples: []}
      - eval_time: 72h30m
        expr: ALERTS{alertname="EtcdServerWatcherLeak",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerWatcherLeak",alertstate="firing",cluster="prod",via="proxy",severity="warning",origin="native",kind="watcher_explosion",type="resource"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerWatcherLeak",alertstate="firing",cluster="east",severity="warning",origin="native",kind="watcher_explosion",type="resource"}'}
