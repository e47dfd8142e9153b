# Pages stay while the API server is away, and end when the repair is seen.
# count_over_time shows that a page fired in every evaluation.
rule_files: [../etcd-apiserver.rules.yml]
group_eval_order: [etcd-apiserver, etcd-apiserver-returns]
evaluation_interval: 1m

tests:
  - name: both pages outlast the API server
    interval: 1m
    input_series:
      - {series: 'etcd_apiserver:configured_quota_bytes{cluster="prod"}', values: '1000x22'}
      - {series: 'apiserver_storage_size_bytes{cluster="prod",instance="a:6443",job="apiserver",storage_cluster_id="etcd-0"}', values: '990x7 stale _x9 100x4'}
      - {series: 'etcd_requests_total{cluster="prod",instance="a:6443",job="apiserver",operation="update"}', values: '0+60x7 stale _x9 0+60x4'}
      - {series: 'etcd_request_errors_total{cluster="prod",instance="a:6443",job="apiserver",operation="update"}', values: '0+60x7 stale _x9 0x4'}
    promql_expr_test:
      - eval_time: 17m
        expr: count(count_over_time(ALERTS{alertname=~"EtcdAPIServerDatabaseNearQuota|EtcdAPIServerWritesFailing",alertstate="firing",severity="critical"}[10m30s]) == 11)
        exp_samples: [{value: 2}]
      - {eval_time: 20m, expr: 'ALERTS{alertname=~"EtcdAPIServerDatabaseNearQuota|EtcdAPIServerWritesFailing",alertstate="firing",severity="critical"}', exp_samples: []}
