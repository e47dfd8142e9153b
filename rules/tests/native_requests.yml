# Failed requests, over hours. '1x3' is 1 1 1 1.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 1m

tests:
  - name: 1.5 % failures for an hour page; less, few requests, streams, health checks and client errors do not
    interval: 1m
    input_series:
      - {series: 'grpc_server_handled_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+59.1x130'}
      - {series: 'grpc_server_handled_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",grpc_code="Unknown",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.15x130'}
      - {series: 'grpc_server_handled_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",grpc_code="DeadlineExceeded",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.15x130'}
      - {series: 'grpc_server_handled_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",grpc_code="ResourceExhausted",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.15x130'}
      - {series: 'grpc_server_handled_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",grpc_code="Internal",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.15x130'}
      - {series: 'grpc_server_handled_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.15x130'}
      - {series: 'grpc_server_handled_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",grpc_code="DataLoss",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.15x130'}
      - {series: 'grpc_server_handled_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",grpc_code="OK",grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"}', values: '0+900x130'}
      - {series: 'grpc_server_handled_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",grpc_code="OK",grpc_method="Check",grpc_service="grpc.health.v1.Health",grpc_type="unary"}', values: '0+900x130'}
      - {series: 'grpc_server_handled_total{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="a",via="proxy",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+59.1x130'}
      - {series: 'grpc_server_handled_total{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="a",via="proxy",grpc_code="Unknown",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.15x130'}
      - {series: 'grpc_server_handled_total{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="a",via="proxy",grpc_code="DeadlineExceeded",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.15x130'}
      - {series: 'grpc_server_handled_total{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="a",via="proxy",grpc_code="ResourceExhausted",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.15x130'}
      - {series: 'grpc_server_handled_total{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="a",via="proxy",grpc_code="Internal",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.15x130'}
      - {series: 'grpc_server_handled_total{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="a",via="proxy",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.15x130'}
      - {series: 'grpc_server_handled_total{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="a",via="proxy",grpc_code="DataLoss",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.15x130'}
      - {series: 'grpc_server_handled_total{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="a",via="proxy",grpc_code="OK",grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"}', values: '0+900x130'}
      - {series: 'grpc_server_handled_total{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="a",via="proxy",grpc_code="OK",grpc_method="Check",grpc_service="grpc.health.v1.Health",grpc_type="unary"}', values: '0+900x130'}
      - {series: 'grpc_server_handled_total{instance="10.0.0.1:2379",job="east",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+118.2x130'}
      - {series: 'grpc_server_handled_total{instance="10.0.0.1:2379",job="east",grpc_code="Unknown",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.3x130'}
      - {series: 'grpc_server_handled_total{instance="10.0.0.1:2379",job="east",grpc_code="DeadlineExceeded",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.3x130'}
      - {series: 'grpc_server_handled_total{instance="10.0.0.1:2379",job="east",grpc_code="ResourceExhausted",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.3x130'}
      - {series: 'grpc_server_handled_total{instance="10.0.0.1:2379",job="east",grpc_code="Internal",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.3x130'}
      - {series: 'grpc_server_handled_total{instance="10.0.0.1:2379",job="east",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.3x130'}
      - {series: 'grpc_server_handled_total{instance="10.0.0.1:2379",job="east",grpc_code="DataLoss",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.3x130'}
      - {series: 'grpc_server_handled_total{instance="10.0.0.1:2379",job="east",grpc_code="OK",grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"}', values: '0+900x130'}
      - {series: 'grpc_server_handled_total{instance="10.0.0.1:2379",job="east",grpc_code="OK",grpc_method="Check",grpc_service="grpc.health.v1.Health",grpc_type="unary"}', values: '0+900x130'}
      - {series: 'grpc_server_handled_total{cluster="less",instance="1",job="etcd",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+118.32x130'}
      - {series: 'grpc_server_handled_total{cluster="less",instance="1",job="etcd",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+1.68x130'}
      - {series: 'grpc_server_handled_total{cluster="idle",instance="1",job="etcd",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+30x130'}
      - {series: 'grpc_server_handled_total{cluster="idle",instance="1",job="etcd",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+27x130'}
      - {series: 'grpc_server_handled_total{cluster="one",instance="1",job="etcd",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+60x130'}
      - {series: 'grpc_server_handled_total{cluster="streams",instance="1",job="etcd",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+120x130'}
      - {series: 'grpc_server_handled_total{cluster="streams",instance="1",job="etcd",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"}', values: '0+60x130'}
      - {series: 'grpc_server_handled_total{cluster="health",instance="1",job="etcd",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+120x130'}
      - {series: 'grpc_server_handled_total{cluster="health",instance="1",job="etcd",grpc_code="Unavailable",grpc_method="Txn",grpc_service="grpc.health.v1.Health",grpc_type="unary"}', values: '0+60x130'}
      - {series: 'grpc_server_handled_total{cluster="clients",instance="1",job="etcd",grpc_code="Canceled",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+20x130'}
      - {series: 'grpc_server_handled_total{cluster="clients",instance="1",job="etcd",grpc_code="InvalidArgument",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+20x130'}
      - {series: 'grpc_server_handled_total{cluster="clients",instance="1",job="etcd",grpc_code="NotFound",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+20x130'}
      - {series: 'grpc_server_handled_total{cluster="clients",instance="1",job="etcd",grpc_code="FailedPrecondition",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+20x130'}
      - {series: 'grpc_server_handled_total{cluster="clients",instance="1",job="etcd",grpc_code="PermissionDenied",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+20x130'}
      - {series: 'grpc_server_handled_total{cluster="clients",instance="1",job="etcd",grpc_code="OutOfRange",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+20x130'}
      - {series: 'grpc_server_handled_total{cluster="clients",instance="1",job="etcd",grpc_code="AlreadyExists",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+20x130'}
      - {series: 'grpc_server_handled_total{cluster="clients",instance="1",job="etcd",grpc_code="Aborted",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+20x130'}
      - {series: 'grpc_server_handled_total{cluster="clients",instance="1",job="etcd",grpc_code="Unauthenticated",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+20x130'}
      - {series: 'grpc_server_handled_total{cluster="clients",instance="1",job="etcd",grpc_code="Unimplemented",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+20x130'}
      - {series: 'grpc_server_handled_total{cluster="clients",instance="1",job="etcd",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+120x130'}
    promql_expr_test:
      - {eval_time: 1h2m, expr: 'ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="firing",severity="critical"}', exp_samples: []}
      - eval_time: 1h3m
        expr: ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="firing",severity="critical"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="firing",cluster="prod",via="proxy",severity="critical",origin="native",kind="grpc_error_budget_burn",type="errors"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="firing",cluster="east",severity="critical",origin="native",kind="grpc_error_budget_burn",type="errors"}'}
    alert_rule_test:
      - alertname: EtcdServerGRPCErrorBudgetBurn
        eval_time: 1h3m
        exp_alerts:
          - exp_labels: {cluster: "east", severity: critical, origin: native, kind: grpc_error_budget_burn, type: errors}
            exp_annotations:
              summary: Requests to etcd cluster east are failing.
              description: >-
                In the last five minutes, 1.5% of the requests to east failed. The objective allows 0.1%.
              resolved: Too many requests to etcd cluster east were failing.
              command: etcd-monitor diagnose
              run_on: any etcd host in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdGRPCErrorBudgetBurn.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", via: "proxy", severity: critical, origin: native, kind: grpc_error_budget_burn, type: errors}
            exp_annotations:
              summary: Requests to etcd cluster prod are failing.
              description: >-
                In the last five minutes, 1.5% of the requests to prod failed. The objective allows 0.1%.
              resolved: Too many requests to etcd cluster prod were failing.
              command: etcd-monitor diagnose
              run_on: any etcd host in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdGRPCErrorBudgetBurn.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: a burst that uses little of the budget does not page, however high its error rate
    interval: 1m
    input_series:
      - {series: 'grpc_server_handled_total{cluster="c",instance="1",job="etcd",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+120x150'}
      - {series: 'grpc_server_handled_total{cluster="c",instance="1",job="etcd",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0x90 0+25x4 100x60'}
    promql_expr_test:
      - {eval_time: 150m, expr: 'count_over_time(ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="firing"}[150m])', exp_samples: []}

  - name: the page ends soon after the failures
    interval: 1m
    input_series:
      - {series: 'grpc_server_handled_total{cluster="c",instance="1",job="etcd",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+100x99 9900+120x60'}
      - {series: 'grpc_server_handled_total{cluster="c",instance="1",job="etcd",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+20x99 1980x60'}
    promql_expr_test:
      - {eval_time: 1h39m, expr: 'count(ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 1h42m, expr: 'count(ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 1h43m, expr: 'ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="firing"}', exp_samples: []}

  - name: new failures page once they have used 2 % of the budget
    interval: 1m
    input_series:
      - {series: 'grpc_server_handled_total{cluster="c",instance="1",job="etcd",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+120x120 14400+117.6x80'}
      - {series: 'grpc_server_handled_total{cluster="c",instance="1",job="etcd",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0x120 0+2.4x80'}
    promql_expr_test:
      - {eval_time: 2h47m, expr: 'ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="firing"}', exp_samples: []}
      - {eval_time: 2h49m, expr: 'count(ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: a cluster that has just started does not page
    interval: 1m
    input_series:
      - {series: 'grpc_server_handled_total{cluster="c",instance="1",job="etcd",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+60x120'}
      - {series: 'grpc_server_handled_total{cluster="c",instance="1",job="etcd",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+60x5 300x115'}
    promql_expr_test:
      - {eval_time: 1h30m, expr: 'count_over_time(ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="firing"}[90m])', exp_samples: []}

  - name: a gap of eight minutes an hour ago does not end the page
    interval: 1m
    input_series:
      - {series: 'grpc_server_handled_total{cluster="c",instance="1",job="etcd",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+60x29 stale _x7 1800+60x130'}
      - {series: 'grpc_server_handled_total{cluster="c",instance="1",job="etcd",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+60x29 stale _x7 1800+60x130'}
    promql_expr_test:
      - eval_time: 1h50m
        expr: count_over_time(ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="firing"}[40m:1m])
        exp_samples:
          - {value: 40, labels: '{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="firing",cluster="c",kind="grpc_error_budget_burn",origin="native",severity="critical",type="errors"}'}

  - name: members that disappear or restart do not add failures
    interval: 1m
    input_series:
      - {series: 'grpc_server_handled_total{cluster="c",instance="1",job="etcd",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '9000+60x80'}
      - {series: 'grpc_server_handled_total{cluster="c",instance="2",job="etcd",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '9000+60x40 0+60x40'}
      - {series: 'grpc_server_handled_total{cluster="c",instance="3",job="etcd",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '9000+60x20 stale'}
      - {series: 'grpc_server_handled_total{cluster="c",instance="1",job="etcd",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '50x80'}
      - {series: 'grpc_server_handled_total{cluster="c",instance="2",job="etcd",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '900x40 0x40'}
      - {series: 'grpc_server_handled_total{cluster="c",instance="3",job="etcd",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '5000x20 stale'}
    promql_expr_test:
      - {eval_time: 75m, expr: 'count_over_time(ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="firing"}[75m])', exp_samples: []}

  - name: rates cover five minutes
    interval: 1m
    input_series:
      - {series: 'grpc_server_handled_total{cluster="c",instance="1",job="etcd",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0x10 0+60x10 600x20'}
      - {series: 'grpc_server_handled_total{cluster="c",instance="1",job="etcd",grpc_code="Internal",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0x10 0+6x10 60x20'}
    promql_expr_test:
      - {eval_time: 13m, expr: 'etcd_server:grpc_requests:rate5m', exp_samples: [{value: 0.44, labels: 'etcd_server:grpc_requests:rate5m{cluster="c"}'}]}
      - {eval_time: 24m, expr: 'etcd_server:grpc_requests:rate5m', exp_samples: [{value: 0.275, labels: 'etcd_server:grpc_requests:rate5m{cluster="c"}'}]}
      - {eval_time: 13m, expr: 'etcd_server:grpc_errors:rate5m', exp_samples: [{value: 0.04, labels: 'etcd_server:grpc_errors:rate5m{cluster="c"}'}]}
      - {eval_time: 24m, expr: 'etcd_server:grpc_errors:rate5m', exp_samples: [{value: 0.025, labels: 'etcd_server:grpc_errors:rate5m{cluster="c"}'}]}

  - name: failures of administrative methods count as ongoing too, and only once
    interval: 1m
    input_series:
      - {series: 'grpc_server_handled_total{cluster="admin",instance="1",job="etcd",grpc_code="OK",grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+1000x10'}
      - {series: 'grpc_server_handled_total{cluster="admin",instance="1",job="etcd",grpc_code="Unavailable",grpc_method="UserAdd",grpc_service="etcdserverpb.Auth",grpc_type="unary"}', values: '0+10x10'}
      - {series: 'grpc_server_handled_total{cluster="few",instance="1",job="etcd",grpc_code="OK",grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+1000x10'}
      - {series: 'grpc_server_handled_total{cluster="few",instance="1",job="etcd",grpc_code="Unavailable",grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0x10'}
      - {series: 'grpc_server_handled_total{cluster="few",instance="1",job="etcd",grpc_code="Unavailable",grpc_method="UserAdd",grpc_service="etcdserverpb.Auth",grpc_type="unary"}', values: '0+5x10'}
    promql_expr_test:
      - eval_time: 10m
        expr: max by (cluster) (etcd_server:grpc_errors:ongoing)
        exp_samples: [{value: 1, labels: '{cluster="admin"}'}, {value: 0, labels: '{cluster="few"}'}]
