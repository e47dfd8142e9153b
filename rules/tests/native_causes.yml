# For how long a fault mutes its consequences.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 1m

tests:
  - name: a fault that ends, one that never fires, and an alert of somebody else
    interval: 1m
    input_series:
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="pending",cluster="ends",kind="member_down",instance="a",member="m1",pod="p",via="proxy",origin="native",severity="warning"}', values: '1x2 stale'}
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="firing",cluster="ends",kind="member_down",instance="a",member="m1",pod="p",via="proxy",origin="native",severity="warning"}', values: '_x3 1x2 stale'}
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="pending",cluster="waits",kind="wal_fsync_slow",instance="a",member="m1",pod="p",via="proxy",origin="native",severity="warning"}', values: '1x7 stale 1x7'}
      - {series: 'ALERTS{alertname="NodeDown",alertstate="firing",cluster="foreign",kind="member_down",instance="a",member="m1",pod="p",via="proxy",origin="native",severity="warning"}', values: '1x5'}
    promql_expr_test:
      - {eval_time: 2m, expr: 'ALERTS{alertname="EtcdServerFaultKnown",cluster="ends"}', exp_samples: []}
      - eval_time: 11m
        expr: ALERTS{alertname="EtcdServerFaultKnown",cluster="ends"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerFaultKnown",alertstate="firing",cluster="ends",fault_severity="warning",kind="member_down",instance="a",member="m1",pod="p",via="proxy",origin="native",severity="none",type="monitoring"}'}
      - {eval_time: 13m, expr: 'ALERTS{alertname="EtcdServerFaultKnown",cluster="ends"}', exp_samples: []}
      - eval_time: 11m
        expr: ALERTS{alertname="EtcdServerFaultKnown",cluster="waits"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerFaultKnown",alertstate="firing",cluster="waits",fault_severity="warning",kind="wal_fsync_slow",instance="a",member="m1",pod="p",via="proxy",origin="native",severity="none",type="monitoring"}'}
      - {eval_time: 12m, expr: 'ALERTS{alertname="EtcdServerFaultKnown",cluster="waits"}', exp_samples: []}
      - {eval_time: 5m, expr: 'ALERTS{alertname="EtcdServerFaultKnown",cluster="foreign"}', exp_samples: []}
