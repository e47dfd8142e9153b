# A new Prometheus, new rules, and a repair.
rule_files: [../etcd-apiserver.rules.yml]
group_eval_order: [etcd-apiserver, etcd-apiserver-returns]
evaluation_interval: 1m

tests:
  - name: nothing is pending before and after the first scrape
    interval: 1m
    input_series:
      - {series: 'etcd_apiserver:configured_quota_bytes{name="apiserver"}', values: '1000x40'}
      - {series: 'apiserver_request_total{instance="1",job="apiserver",resource="namespaces"}', values: '_x2 0+9x40'}
      - {series: 'apiserver_storage_size_bytes{instance="1",job="apiserver",storage_cluster_id="etcd-0"}', values: '_x2 100x40'}
      - {series: 'apiserver_storage_objects{instance="1",job="apiserver",resource="pods"}', values: '_x2 9x40'}
      - {series: 'etcd_request_duration_seconds_bucket{instance="1",job="apiserver",operation="get",le="0.1"}', values: '_x2 0+9x40'}
      - {series: 'etcd_request_duration_seconds_bucket{instance="1",job="apiserver",operation="get",le="+Inf"}', values: '_x2 0+9x40'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'count_over_time(ALERTS[1h])', exp_samples: []}

  - name: a database that was cleaned up is not filling up
    interval: 1m
    input_series:
      - {series: 'etcd_apiserver:configured_quota_bytes{name="repaired"}', values: '1000x235'}
      - {series: 'apiserver_storage_size_bytes{instance="1",job="repaired"}', values: '0+4x224 400x10'}
      - {series: 'etcd_apiserver:configured_quota_bytes{name="growing"}', values: '1000x235'}
      - {series: 'apiserver_storage_size_bytes{instance="1",job="growing"}', values: '0+4x224 900+2x10'}
    promql_expr_test:
      - eval_time: 232m
        expr: group by (cluster) (ALERTS{alertname="EtcdAPIServerDatabaseFillingUp",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="growing"}'}
