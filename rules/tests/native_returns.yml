# A warning that returns after it ended muted.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 1m

tests:
  - name: only the return after a muted end is reported, for as long as it lasts
    interval: 1m
    input_series:
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="firing",cluster="prod",kind="example",instance="a",member="m1",pod="p",via="proxy",origin="native",severity="warning"}', values: '1x5 stale _x9 1x15 stale _x9 1x5'}
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="firing",cluster="prod",kind="example",instance="a",member="m1",pod="p",via="proxy",origin="native",severity="critical"}', values: '_x2 1x3 stale _x15 1x1 stale'}
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="firing",cluster="alone",kind="example",instance="a",member="m1",pod="p",via="proxy",origin="native",severity="warning"}', values: '1x5 stale _x9 1x15 stale'}
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="firing",cluster="covered",kind="example",instance="a",member="m1",pod="p",via="proxy",origin="native",severity="warning"}', values: '1x5 stale _x9 1x15 stale'}
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="firing",cluster="covered",kind="example",instance="a",member="m1",pod="p",via="proxy",origin="native",severity="critical"}', values: '1x31 stale'}
    promql_expr_test:
      - {eval_time: 17m, expr: 'ALERTS{alertname="EtcdServerWarningReturned",alertstate="firing"}', exp_samples: []}
      - eval_time: 18m
        expr: ALERTS{alertname="EtcdServerWarningReturned",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerWarningReturned",alertstate="firing",cluster="prod",name="EtcdExample",instance="a",member="m1",pod="p",via="proxy",severity="warning",origin="native",kind="warning_returned",type="monitoring"}'}
      - {eval_time: 23m, expr: 'count by (cluster) (ALERTS{alertname="EtcdServerWarningReturned",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="prod"}'}]}
      - {eval_time: 32m, expr: 'ALERTS{alertname="EtcdServerWarningReturned",alertstate="firing"}', exp_samples: []}
      - {eval_time: 46m, expr: 'ALERTS{alertname="EtcdServerWarningReturned",alertstate="firing"}', exp_samples: []}
