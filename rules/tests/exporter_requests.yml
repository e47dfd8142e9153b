# Failed requests. There are 6000 requests per minute. From 40m on, some of them
# fail.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: a tenth of the requests fail
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_error_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.05x100'}
      - {series: 'etcd_monitor_member_requests_total{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+6000x102'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x40 600+600x20 12600x40'}
      - {series: 'etcd_monitor_member_requests_total{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '0+6000x102'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '0x40 600+600x20 12600x40'}
    promql_expr_test:
      # Two exporters report the same requests.
      - {eval_time: 30m, expr: 'etcd_monitor:grpc_requests:rate5m', exp_samples: [{value: 100, labels: 'etcd_monitor:grpc_requests:rate5m{cluster="prod"}'}]}
      - {eval_time: 47m, expr: 'ALERTS{alertname="EtcdGRPCErrorBudgetBurn",alertstate="firing",severity="warning"}', exp_samples: []}
      - {eval_time: 50m, expr: 'ALERTS{alertname="EtcdGRPCErrorBudgetBurn",alertstate="firing",severity="critical"}', exp_samples: []}
      - eval_time: 51m
        expr: ALERTS{alertname="EtcdGRPCErrorBudgetBurn",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdGRPCErrorBudgetBurn",alertstate="firing",cluster="prod",severity="critical",origin="exporter",kind="grpc_error_budget_burn",type="errors"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdGRPCErrorBudgetBurn",alertstate="firing",cluster="prod",severity="warning",origin="exporter",kind="grpc_error_budget_burn",type="errors"}'}
      - {eval_time: 64m, expr: 'count(ALERTS{alertname="EtcdGRPCErrorBudgetBurn",alertstate="firing",severity="critical"})', exp_samples: [{value: 1}]}
      - {eval_time: 67m, expr: 'ALERTS{alertname="EtcdGRPCErrorBudgetBurn",severity="critical"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdGRPCErrorBudgetBurn
        eval_time: 48m
        exp_alerts:
          - exp_labels: {cluster: prod, severity: warning, origin: exporter, kind: grpc_error_budget_burn, type: errors}
            exp_annotations:
              summary: Too many requests to etcd cluster prod are failing.
              description: In the last five minutes, 10% of the requests to prod failed; the limit is 5%.
              resolved: Too many requests to etcd cluster prod were failing.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdGRPCErrorBudgetBurn.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: errors that are not failures of etcd
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_error_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.05x100'}
      # Errors of clients, and streams that they close.
      - {series: 'etcd_monitor_member_requests_total{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+18000x100'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x100'}
      # All requests fail, but there is less than one per second.
      - {series: 'etcd_monitor_cluster_up{cluster="few",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_threshold{cluster="few",name="max_error_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.05x100'}
      - {series: 'etcd_monitor_member_requests_total{cluster="few",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+60x100'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="few",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+60x100'}
      # 1.4 %.
      - {series: 'etcd_monitor_cluster_up{cluster="below",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_threshold{cluster="below",name="max_error_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.05x100'}
      - {series: 'etcd_monitor_member_requests_total{cluster="below",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+6000x100'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="below",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+84x100'}
      # 4 % from the start, for twenty minutes: without history, and below the limit.
      - {series: 'etcd_monitor_cluster_up{cluster="new",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_threshold{cluster="new",name="max_error_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.05x100'}
      - {series: 'etcd_monitor_member_requests_total{cluster="new",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+6000x101'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="new",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+240x20 4800x80'}
      # A member restarts, so its counters start at 0.
      - {series: 'etcd_monitor_cluster_up{cluster="restarted",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_threshold{cluster="restarted",name="max_error_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.05x100'}
      - {series: 'etcd_monitor_member_requests_total{cluster="restarted",member="m1",instance="a:8080",job="etcd-monitor"}', values: '900500+6000x50 0+6000x50'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="restarted",member="m1",instance="a:8080",job="etcd-monitor"}', values: '500x50 0x50'}
    promql_expr_test:
      - {eval_time: 100m, expr: 'count_over_time(ALERTS{alertname="EtcdGRPCErrorBudgetBurn",alertstate="firing"}[100m])', exp_samples: []}
