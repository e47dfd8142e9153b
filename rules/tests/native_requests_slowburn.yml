# Failed requests, over days. '1x3' is 1 1 1 1.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 5m

tests:
  - name: 0.63 % failures for six hours warn 15 minutes later
    interval: 1m
    input_series:
      - {series: 'grpc_server_handled_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+119.244x420'}
      - {series: 'grpc_server_handled_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.756x420'}
      - {series: 'grpc_server_handled_total{instance="10.0.0.1:2379",job="east",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+119.244x420'}
      - {series: 'grpc_server_handled_total{instance="10.0.0.1:2379",job="east",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.756x420'}
      - {series: 'grpc_server_handled_total{cluster="less",instance="1",job="etcd",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+119.304x420'}
      - {series: 'grpc_server_handled_total{cluster="less",instance="1",job="etcd",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.696x420'}
      - {series: 'grpc_server_handled_total{cluster="idle",instance="1",job="etcd",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+57x420'}
      - {series: 'grpc_server_handled_total{cluster="idle",instance="1",job="etcd",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+2x420'}
      - {series: 'grpc_server_handled_total{cluster="one",instance="1",job="etcd",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+60x420'}
    promql_expr_test:
      - {eval_time: 6h15m, expr: 'ALERTS{alertname="EtcdServerGRPCErrorsSlowBurn",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 6h20m
        expr: ALERTS{alertname="EtcdServerGRPCErrorsSlowBurn",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerGRPCErrorsSlowBurn",alertstate="firing",cluster="prod",via="proxy",severity="warning",origin="native",kind="grpc_errors_slow_burn",type="errors"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerGRPCErrorsSlowBurn",alertstate="firing",cluster="east",severity="warning",origin="native",kind="grpc_errors_slow_burn",type="errors"}'}
    alert_rule_test:
      - alertname: EtcdServerGRPCErrorsSlowBurn
        eval_time: 6h20m
        exp_alerts:
          - exp_labels: {cluster: "east", severity: warning, origin: native, kind: grpc_errors_slow_burn, type: errors}
            exp_annotations:
              summary: 'Failed requests to etcd cluster east are using up the error budget.'
              description: >-
                In recent hours, 0.63% of the requests to east failed. At this rate, the month's error budget
                (0.1% of requests) will be used up within days.
              resolved: Too many requests to etcd cluster east failed over several hours.
              command: etcd-monitor diagnose
              run_on: any etcd host in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdGRPCErrorsSlowBurn.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", via: "proxy", severity: warning, origin: native, kind: grpc_errors_slow_burn, type: errors}
            exp_annotations:
              summary: 'Failed requests to etcd cluster prod are using up the error budget.'
              description: >-
                In recent hours, 0.63% of the requests to prod failed. At this rate, the month's error budget
                (0.1% of requests) will be used up within days.
              resolved: Too many requests to etcd cluster prod failed over several hours.
              command: etcd-monitor diagnose
              run_on: any etcd host in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdGRPCErrorsSlowBurn.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: new failures warn once they have used their part of the six-hour budget
    interval: 1m
    input_series:
      - {series: 'grpc_server_handled_total{cluster="c",instance="1",job="etcd",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+120x560 67200+117.6x140'}
      - {series: 'grpc_server_handled_total{cluster="c",instance="1",job="etcd",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0x560 0+2.4x140'}
    promql_expr_test:
      - {eval_time: 11h20m, expr: 'ALERTS{alertname="EtcdServerGRPCErrorsSlowBurn",alertstate="firing"}', exp_samples: []}
      - {eval_time: 11h25m, expr: 'count(ALERTS{alertname="EtcdServerGRPCErrorsSlowBurn",alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: the warning ends half an hour after failures that were too few for a page
    interval: 1m
    input_series:
      - {series: 'grpc_server_handled_total{cluster="c",instance="1",job="etcd",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+118.5x420 49770+120x120'}
      - {series: 'grpc_server_handled_total{cluster="c",instance="1",job="etcd",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+1.5x420 630x120'}
    promql_expr_test:
      - {eval_time: 7h15m, expr: 'count(ALERTS{alertname="EtcdServerGRPCErrorsSlowBurn",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 7h30m, expr: 'ALERTS{alertname="EtcdServerGRPCErrorsSlowBurn",alertstate="firing"}', exp_samples: []}

  - name: 0.5 % failures for a day warn, until less than two hours after they end
    interval: 1m
    input_series:
      - {series: 'grpc_server_handled_total{cluster="c",instance="1",job="etcd",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+119.4x1500 179100+120x200'}
      - {series: 'grpc_server_handled_total{cluster="c",instance="1",job="etcd",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.6x1500 900x200'}
    promql_expr_test:
      - {eval_time: 24h15m, expr: 'ALERTS{alertname="EtcdServerGRPCErrorsSlowBurn",alertstate="firing"}', exp_samples: []}
      - {eval_time: 24h20m, expr: 'count(ALERTS{alertname="EtcdServerGRPCErrorsSlowBurn",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 25h40m, expr: 'count(ALERTS{alertname="EtcdServerGRPCErrorsSlowBurn",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 26h, expr: 'ALERTS{alertname="EtcdServerGRPCErrorsSlowBurn",alertstate="firing"}', exp_samples: []}

  - name: new failures of 0.5 % warn once they have used their part of the daily budget; so do 0.32 %, but not 0.28 %
    interval: 1m
    input_series:
      - {series: 'grpc_server_handled_total{cluster="c",instance="1",job="etcd",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+120x1500 180000+119.4x1000'}
      - {series: 'grpc_server_handled_total{cluster="c",instance="1",job="etcd",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0x1500 0+0.6x1000'}
      - {series: 'grpc_server_handled_total{cluster="more",instance="1",job="etcd",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+119.616x2500'}
      - {series: 'grpc_server_handled_total{cluster="more",instance="1",job="etcd",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.384x2500'}
      - {series: 'grpc_server_handled_total{cluster="less",instance="1",job="etcd",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+119.664x2500'}
      - {series: 'grpc_server_handled_total{cluster="less",instance="1",job="etcd",grpc_code="Unavailable",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+0.336x2500'}
    promql_expr_test:
      - {eval_time: 24h15m, expr: 'ALERTS{alertname="EtcdServerGRPCErrorsSlowBurn",alertstate="firing"}', exp_samples: []}
      - {eval_time: 24h20m, expr: 'count by (cluster) (ALERTS{alertname="EtcdServerGRPCErrorsSlowBurn",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="more"}'}]}
      - {eval_time: 39h35m, expr: 'count by (cluster) (ALERTS{alertname="EtcdServerGRPCErrorsSlowBurn",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="more"}'}]}
      - eval_time: 39h40m
        expr: count by (cluster) (ALERTS{alertname="EtcdServerGRPCErrorsSlowBurn",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="more"}'}
          - {value: 1, labels: '{cluster="c"}'}
