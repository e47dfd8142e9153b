# A warning that returns after it ended muted.
rule_files: [../etcd-apiserver.rules.yml]
group_eval_order: [etcd-apiserver, etcd-apiserver-returns]
evaluation_interval: 1m

tests:
  - name: only the return after a muted end is reported, for as long as it lasts
    interval: 1m
    input_series:
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="firing",cluster="prod",kind="example",storage="etcd-0",origin="apiserver",severity="warning"}', values: '1x5 stale _x9 1x15 stale _x9 1x5'}
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="firing",cluster="prod",kind="example",storage="etcd-0",origin="apiserver",severity="critical"}', values: '_x2 1x3 stale _x15 1x1 stale'}
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="firing",cluster="alone",kind="example",storage="etcd-0",origin="apiserver",severity="warning"}', values: '1x5 stale _x9 1x15 stale'}
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="firing",cluster="covered",kind="example",storage="etcd-0",origin="apiserver",severity="warning"}', values: '1x5 stale _x9 1x15 stale'}
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="firing",cluster="covered",kind="example",storage="etcd-0",origin="apiserver",severity="critical"}', values: '1x31 stale'}
    promql_expr_test:
      - {eval_time: 16m, expr: 'ALERTS{alertname="EtcdAPIServerWarningReturned",alertstate="firing"}', exp_samples: []}
      - eval_time: 17m
        expr: ALERTS{alertname="EtcdAPIServerWarningReturned",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerWarningReturned",alertstate="firing",cluster="prod",name="EtcdExample",storage="etcd-0",severity="warning",origin="apiserver",kind="warning_returned",type="monitoring"}'}
      - {eval_time: 23m, expr: 'count by (cluster) (ALERTS{alertname="EtcdAPIServerWarningReturned",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="prod"}'}]}
      - {eval_time: 32m, expr: 'ALERTS{alertname="EtcdAPIServerWarningReturned",alertstate="firing"}', exp_samples: []}
      - {eval_time: 46m, expr: 'ALERTS{alertname="EtcdAPIServerWarningReturned",alertstate="firing"}', exp_samples: []}
