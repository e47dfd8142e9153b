# Requests to etcd as the API server sees them, and what it does not report.
rule_files: [../etcd-apiserver.rules.yml]
group_eval_order: [etcd-apiserver, etcd-apiserver-returns]
evaluation_interval: 1m

tests:
  - name: slow requests
    interval: 1m
    input_series:
      - {series: 'etcd_request_duration_seconds_bucket{cluster="prod",operation="update",resource="pods",le="0.1",instance="a:443",job="apiserver"}', values: '0+980x30'}
      - {series: 'etcd_request_duration_seconds_bucket{cluster="prod",operation="update",resource="pods",le="1",instance="a:443",job="apiserver"}', values: '0+980x30'}
      - {series: 'etcd_request_duration_seconds_bucket{cluster="prod",operation="update",resource="pods",le="2",instance="a:443",job="apiserver"}', values: '0+1000x30'}
      - {series: 'etcd_request_duration_seconds_bucket{cluster="prod",operation="update",resource="pods",le="+Inf",instance="a:443",job="apiserver"}', values: '0+1000x30'}
      - {series: 'etcd_request_duration_seconds_bucket{operation="get",type="*core.Pod",le="0.1",instance="a:443",job="apiserver"}', values: '0+980x30'}
      - {series: 'etcd_request_duration_seconds_bucket{operation="get",type="*core.Pod",le="1",instance="a:443",job="apiserver"}', values: '0+980x30'}
      - {series: 'etcd_request_duration_seconds_bucket{operation="get",type="*core.Pod",le="2",instance="a:443",job="apiserver"}', values: '0+1000x30'}
      - {series: 'etcd_request_duration_seconds_bucket{operation="get",type="*core.Pod",le="+Inf",instance="a:443",job="apiserver"}', values: '0+1000x30'}
      - {series: 'etcd_request_duration_seconds_bucket{cluster="fast",operation="update",resource="pods",le="0.1",instance="a:443",job="apiserver"}', values: '0+995x30'}
      - {series: 'etcd_request_duration_seconds_bucket{cluster="fast",operation="update",resource="pods",le="1",instance="a:443",job="apiserver"}', values: '0+995x30'}
      - {series: 'etcd_request_duration_seconds_bucket{cluster="fast",operation="update",resource="pods",le="2",instance="a:443",job="apiserver"}', values: '0+1000x30'}
      - {series: 'etcd_request_duration_seconds_bucket{cluster="fast",operation="update",resource="pods",le="+Inf",instance="a:443",job="apiserver"}', values: '0+1000x30'}
      - {series: 'etcd_request_duration_seconds_bucket{cluster="fast",operation="list",resource="pods",le="0.1",instance="a:443",job="apiserver"}', values: '0+100x30'}
      - {series: 'etcd_request_duration_seconds_bucket{cluster="fast",operation="list",resource="pods",le="1",instance="a:443",job="apiserver"}', values: '0+100x30'}
      - {series: 'etcd_request_duration_seconds_bucket{cluster="fast",operation="list",resource="pods",le="2",instance="a:443",job="apiserver"}', values: '0+1000x30'}
      - {series: 'etcd_request_duration_seconds_bucket{cluster="fast",operation="list",resource="pods",le="+Inf",instance="a:443",job="apiserver"}', values: '0+1000x30'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="EtcdAPIServerRequestsSlow",alertstate="firing"}', exp_samples: []}
      - eval_time: 15m
        expr: ALERTS{alertname="EtcdAPIServerRequestsSlow",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerRequestsSlow",alertstate="firing",cluster="prod",severity="warning",origin="apiserver",kind="apiserver_requests_slow",type="high_latency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerRequestsSlow",alertstate="firing",cluster="apiserver",severity="warning",origin="apiserver",kind="apiserver_requests_slow",type="high_latency"}'}

  - name: failing writes
    interval: 1m
    input_series:
      - {series: 'etcd_requests_total{cluster="prod",operation="update",resource="pods",instance="a:443",job="apiserver"}', values: '0+100x30'}
      - {series: 'etcd_request_errors_total{cluster="prod",operation="update",resource="pods",instance="a:443",job="apiserver"}', values: '0+6x30'}
      - {series: 'etcd_requests_total{cluster="full",operation="update",resource="pods",instance="a:443",job="apiserver"}', values: '0+100x30'}
      - {series: 'etcd_request_errors_total{cluster="full",operation="update",resource="pods",instance="a:443",job="apiserver"}', values: '0+60x30'}
      - {series: 'etcd_requests_total{cluster="few",operation="update",resource="pods",instance="a:443",job="apiserver"}', values: '0+100x30'}
      - {series: 'etcd_request_errors_total{cluster="few",operation="update",resource="pods",instance="a:443",job="apiserver"}', values: '0+4x30'}
      # A webhook fails, and lists are cancelled: no write to etcd has failed.
      - {series: 'etcd_requests_total{cluster="hook",operation="update",resource="pods",instance="a:443",job="apiserver"}', values: '0+100x30'}
      - {series: 'etcd_request_errors_total{cluster="hook",operation="list",resource="pods",instance="a:443",job="apiserver"}', values: '0+100x30'}
      - {series: 'apiserver_request_total{cluster="hook",code="500",resource="pods",verb="POST",instance="a:443",job="apiserver"}', values: '0+100x30'}
      # Before 1.28. Conflicts are not errors.
      - {series: 'apiserver_request_total{code="200",resource="pods",verb="PUT",instance="a:443",job="apiserver"}', values: '0+40x30'}
      - {series: 'apiserver_request_total{code="500",resource="pods",verb="PUT",instance="a:443",job="apiserver"}', values: '0+60x30'}
      - {series: 'apiserver_request_total{cluster="conflicts",code="200",resource="pods",verb="PUT",instance="a:443",job="apiserver"}', values: '0+40x30'}
      - {series: 'apiserver_request_total{cluster="conflicts",code="409",resource="pods",verb="PUT",instance="a:443",job="apiserver"}', values: '0+60x30'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="EtcdAPIServerWritesFailing",alertstate="firing"}', exp_samples: []}
      - eval_time: 9m
        expr: ALERTS{alertname="EtcdAPIServerWritesFailing",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerWritesFailing",alertstate="firing",cluster="full",severity="critical",origin="apiserver",kind="apiserver_writes_failing",type="errors"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerWritesFailing",alertstate="firing",cluster="apiserver",severity="critical",origin="apiserver",kind="apiserver_writes_failing",type="errors"}'}
      - eval_time: 15m
        expr: ALERTS{alertname="EtcdAPIServerWritesFailing",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerWritesFailing",alertstate="firing",cluster="prod",severity="warning",origin="apiserver",kind="apiserver_writes_failing",type="errors"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerWritesFailing",alertstate="firing",cluster="full",severity="warning",origin="apiserver",kind="apiserver_writes_failing",type="errors"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerWritesFailing",alertstate="firing",cluster="apiserver",severity="warning",origin="apiserver",kind="apiserver_writes_failing",type="errors"}'}
      - {eval_time: 15m, expr: 'count(etcd_apiserver:write_errors:ratio_rate5m{cluster=~"hook|conflicts"} == 0)', exp_samples: [{value: 2}]}

  - name: Kubernetes 1.38 counts conflicts as errors, and names the reads before a write
    interval: 1m
    input_series:
      - {series: 'etcd_requests_total{cluster="races",operation="update",resource="pods",instance="a:443",job="apiserver"}', values: '0+100x15'}
      - {series: 'etcd_request_errors_total{cluster="races",operation="update",resource="pods",reason="Conflict",instance="a:443",job="apiserver"}', values: '0+60x15'}
      - {series: 'etcd_requests_total{cluster="both",operation="create",resource="pods",instance="a:443",job="apiserver"}', values: '0+100x15'}
      - {series: 'etcd_request_errors_total{cluster="both",operation="create",resource="pods",reason="Conflict",instance="a:443",job="apiserver"}', values: '0+60x15'}
      - {series: 'etcd_request_errors_total{cluster="both",operation="create",resource="pods",reason="Unavailable",instance="a:443",job="apiserver"}', values: '0+8x15'}
      - {series: 'etcd_request_duration_seconds_bucket{cluster="updates",operation="updateGet",resource="pods",le="1",instance="a:443",job="apiserver"}', values: '0+900x15'}
      - {series: 'etcd_request_duration_seconds_bucket{cluster="updates",operation="updateGet",resource="pods",le="2",instance="a:443",job="apiserver"}', values: '0+1000x15'}
      - {series: 'etcd_request_duration_seconds_bucket{cluster="updates",operation="updateGet",resource="pods",le="+Inf",instance="a:443",job="apiserver"}', values: '0+1000x15'}
      - {series: 'etcd_request_duration_seconds_bucket{cluster="deletions",operation="deleteGet",resource="pods",le="1",instance="a:443",job="apiserver"}', values: '0+900x15'}
      - {series: 'etcd_request_duration_seconds_bucket{cluster="deletions",operation="deleteGet",resource="pods",le="2",instance="a:443",job="apiserver"}', values: '0+1000x15'}
      - {series: 'etcd_request_duration_seconds_bucket{cluster="deletions",operation="deleteGet",resource="pods",le="+Inf",instance="a:443",job="apiserver"}', values: '0+1000x15'}
    promql_expr_test:
      - eval_time: 15m
        expr: group by (cluster, kind, severity) (ALERTS{kind=~"apiserver_(writes_failing|requests_slow)",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="both",kind="apiserver_writes_failing",severity="warning"}'}
          - {value: 1, labels: '{cluster="updates",kind="apiserver_requests_slow",severity="warning"}'}
          - {value: 1, labels: '{cluster="deletions",kind="apiserver_requests_slow",severity="warning"}'}

  - name: inputs are missing
    interval: 1m
    input_series:
      - {series: 'etcd_apiserver:configured_quota_bytes{cluster="prod"}', values: '1000x30'}
      - {series: 'apiserver_request_total{cluster="prod",code="200",resource="namespaces",verb="LIST",instance="a:443",job="apiserver"}', values: '1x30'}
      - {series: 'apiserver_storage_size_bytes{cluster="prod",storage_cluster_id="etcd-0",instance="a:443",job="apiserver"}', values: '100x30'}
      - {series: 'apiserver_resource_objects{cluster="prod",resource="pods",instance="a:443",job="apiserver"}', values: '0x30'}
      - {series: 'etcd_request_duration_seconds_bucket{cluster="prod",operation="get",resource="pods",le="0.1",instance="a:443",job="apiserver"}', values: '0+1000x30'}
      - {series: 'etcd_request_duration_seconds_bucket{cluster="prod",operation="get",resource="pods",le="1",instance="a:443",job="apiserver"}', values: '0+1000x30'}
      - {series: 'etcd_request_duration_seconds_bucket{cluster="prod",operation="get",resource="pods",le="2",instance="a:443",job="apiserver"}', values: '0+1000x30'}
      - {series: 'etcd_request_duration_seconds_bucket{cluster="prod",operation="get",resource="pods",le="+Inf",instance="a:443",job="apiserver"}', values: '0+1000x30'}
      - {series: 'apiserver_request_total{cluster="bare",code="200",resource="namespaces",verb="LIST",instance="a:443",job="apiserver"}', values: '1x30'}
      - {series: 'etcd_db_total_size_in_bytes{cluster="bare",endpoint="m0",instance="a:443",job="apiserver"}', values: '-1x30'}
      - {series: 'apiserver_storage_objects{cluster="bare",resource="pods",instance="a:443",job="apiserver"}', values: '-1x30'}
      # Not the API server of Kubernetes.
      - {series: 'apiserver_request_total{code="200",group="metrics.k8s.io",resource="pods",verb="LIST",instance="a:443",job="apiserver"}', values: '1x30'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="EtcdAPIServerMetricsMissing",alertstate="firing"}', exp_samples: []}
      - eval_time: 15m
        expr: ALERTS{alertname="EtcdAPIServerMetricsMissing",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerMetricsMissing",alertstate="firing",cluster="bare",missing="quota",severity="warning",origin="apiserver",kind="apiserver_metrics_missing",type="monitoring"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerMetricsMissing",alertstate="firing",cluster="bare",missing="size",severity="warning",origin="apiserver",kind="apiserver_metrics_missing",type="monitoring"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerMetricsMissing",alertstate="firing",cluster="bare",missing="objects",severity="warning",origin="apiserver",kind="apiserver_metrics_missing",type="monitoring"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerMetricsMissing",alertstate="firing",cluster="bare",missing="latency",severity="warning",origin="apiserver",kind="apiserver_metrics_missing",type="monitoring"}'}

  - name: loaded by a pattern, without a quota and without Kubernetes
    interval: 1m
    input_series:
      - {series: 'up{job="etcd"}', values: '1x90'}
    promql_expr_test:
      - {eval_time: 80m, expr: 'ALERTS{alertname="EtcdAPIServerMetricsMissing"}', exp_samples: []}

  - name: the API server is no longer scraped
    interval: 1m
    input_series:
      - {series: 'etcd_apiserver:configured_quota_bytes{set_by="test"}', values: '1000x90'}
      - {series: 'apiserver_request_total{cluster="prod",code="200",resource="namespaces",verb="LIST",instance="a:443",job="apiserver"}', values: '1x2 stale'}
    promql_expr_test:
      - {eval_time: 12m, expr: 'ALERTS{alertname="EtcdAPIServerMetricsMissing",alertstate="firing"}', exp_samples: []}
      - eval_time: 20m
        expr: ALERTS{alertname="EtcdAPIServerMetricsMissing",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerMetricsMissing",alertstate="firing",cluster="prod",missing="requests",severity="warning",origin="apiserver",kind="apiserver_metrics_missing",type="monitoring"}'}
      - eval_time: 80m
        expr: ALERTS{alertname="EtcdAPIServerMetricsMissing",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerMetricsMissing",alertstate="firing",cluster="unknown",missing="requests",severity="warning",origin="apiserver",kind="apiserver_metrics_missing",type="monitoring"}'}
