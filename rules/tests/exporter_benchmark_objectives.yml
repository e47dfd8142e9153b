# Which benchmark results count, and for how long. There is a sample every minute.
# '1x3' is 1 1 1 1.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: the last run of a benchmark counts, with its best figures
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_benchmark_expected_interval_seconds{cluster="prod",type="put",instance="a:8080",job="etcd-monitor"}', values: '60x12'}
      - {series: 'etcd_monitor_benchmark_expected_interval_seconds{cluster="prod",type="put",instance="b:8080",job="etcd-monitor"}', values: '90x12'}
      - {series: 'etcd_monitor_benchmark_expected_interval_seconds{cluster="prod",type="often",instance="a:8080",job="etcd-monitor"}', values: '1x12'}
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="prod",type="put",instance="a:8080",job="etcd-monitor"}', values: '30x12'}
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="prod",type="put",instance="b:8080",job="etcd-monitor"}', values: '60x12'}
      # The last run of "put" met its objective. Those of "get" and "two" did not,
      # and the run of "get" failed.
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="prod",type="get",instance="a:8080",job="etcd-monitor"}', values: '60x12'}
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="prod",type="two",instance="a:8080",job="etcd-monitor"}', values: '60x12'}
      - {series: 'etcd_monitor_benchmark_slo_met{cluster="prod",type="put",slo="p99",instance="a:8080",job="etcd-monitor"}', values: '0x12'}
      - {series: 'etcd_monitor_benchmark_slo_met{cluster="prod",type="put",slo="p99",instance="b:8080",job="etcd-monitor"}', values: '1x12'}
      - {series: 'etcd_monitor_benchmark_slo_met{cluster="prod",type="get",slo="p99",instance="a:8080",job="etcd-monitor"}', values: '0x12'}
      - {series: 'etcd_monitor_benchmark_slo_met{cluster="prod",type="two",slo="p99",instance="a:8080",job="etcd-monitor"}', values: '0x12'}
      - {series: 'etcd_monitor_benchmark_last_run_success{cluster="prod",type="put",instance="a:8080",job="etcd-monitor"}', values: '1x12'}
      - {series: 'etcd_monitor_benchmark_last_run_success{cluster="prod",type="get",instance="a:8080",job="etcd-monitor"}', values: '0x12'}
      - {series: 'etcd_monitor_benchmark_last_run_success{cluster="prod",type="two",instance="a:8080",job="etcd-monitor"}', values: '1x12'}
      - {series: 'etcd_monitor_benchmark_last_run_success{cluster="prod",type="two",instance="b:8080",job="etcd-monitor"}', values: '0x12'}
    promql_expr_test:
      - eval_time: 3m
        expr: count by (benchmark) (ALERTS{alertname="EtcdBenchmarkSLOViolated"})
        exp_samples:
          - {value: 1, labels: '{benchmark="get"}'}
          - {value: 1, labels: '{benchmark="two"}'}
      # The result expires after four minutes, so the alert is pending from the
      # fifth on.
      - eval_time: 9m
        expr: count by (benchmark, alertstate) (ALERTS{alertname="EtcdBenchmarkStale"})
        exp_samples:
          - {value: 1, labels: '{benchmark="put",alertstate="pending"}'}
      - eval_time: 10m
        expr: count by (benchmark, alertstate) (ALERTS{alertname="EtcdBenchmarkStale"})
        exp_samples:
          - {value: 1, labels: '{benchmark="put",alertstate="firing"}'}

  - name: rejected pushes of benchmarks
    interval: 1m
    input_series:
      - {series: 'push_failure_time_seconds{cluster="prod",type="put",instance="a",job="etcd-monitor-benchmark"}', values: '120x12'}
      - {series: 'push_time_seconds{cluster="prod",type="put",instance="a",job="etcd-monitor-benchmark"}', values: '60x12'}
      - {series: 'push_failure_time_seconds{cluster="prod",type="put",instance="b",job="etcd-monitor-benchmark"}', values: '180x12'}
      - {series: 'push_time_seconds{cluster="prod",type="put",instance="b",job="etcd-monitor-benchmark"}', values: '60x12'}
      - {series: 'push_failure_time_seconds{cluster="dev",type="put",instance="a",job="backup"}', values: '120x12'}
      - {series: 'push_time_seconds{cluster="dev",type="put",instance="a",job="backup"}', values: '60x12'}
      - {series: 'push_failure_time_seconds{cluster="prod",type="get",instance="a",job="etcd-monitor-benchmark-2"}', values: '60x12'}
      - {series: 'push_time_seconds{cluster="prod",type="get",instance="a",job="etcd-monitor-benchmark-2"}', values: '120x12'}
    promql_expr_test:
      - eval_time: 4m
        expr: count by (cluster, benchmark, alertstate) (ALERTS{alertname="EtcdBenchmarkPushFailing"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod",benchmark="put",alertstate="pending"}'}
      - eval_time: 5m
        expr: count by (cluster, benchmark, alertstate) (ALERTS{alertname="EtcdBenchmarkPushFailing"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod",benchmark="put",alertstate="firing"}'}
    alert_rule_test:
      - alertname: EtcdBenchmarkPushFailing
        eval_time: 5m
        exp_alerts:
          - exp_labels: {cluster: prod, benchmark: put, severity: warning, origin: exporter, kind: benchmark_push_failing, type: benchmark}
            exp_annotations:
              summary: The Pushgateway is rejecting results from the put benchmark of etcd cluster prod.
              description: >-
                The Pushgateway rejected the latest results from the put benchmark of prod at 1970-01-01 00:03:00 +0000
                UTC. It is still exposing older results.
              resolved: The Pushgateway rejected results from the put benchmark of etcd cluster prod.
              command: curl -sS http://localhost:9091/metrics | grep -E '^push_(failure_)?time_seconds'
              run_on: the Pushgateway host
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdBenchmarkPushFailing.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: two exporters fail to collect different things
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_scrape_collector_success{cluster="prod",collector="digest",instance="a:8080",job="etcd-monitor"}', values: '0x8 1x12'}
      - {series: 'etcd_monitor_cluster_quorum_unknown{cluster="prod",reason="auth",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_quorum_unknown{cluster="prod",reason="auth",instance="b:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x20'}
      # In prod, m1 is down for only one exporter. In dev, m1 is down.
      - {series: 'etcd_monitor_member_digest_error{cluster="prod",member="m1",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_digest_error{cluster="prod",member="m1",reason="timeout",instance="b:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_member_digest_error{cluster="dev",member="m1",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_up{cluster="dev",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x20'}
    promql_expr_test:
      - eval_time: 11m
        expr: count by (cluster, kind) (ALERTS{alertname="EtcdMonitorScrapeErrors",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod",kind="collector_failed"}'}
          - {value: 1, labels: '{cluster="prod",kind="quorum_unknown"}'}
          - {value: 1, labels: '{cluster="prod",kind="digest_failed"}'}
      - eval_time: 12m
        expr: count by (cluster, kind) (ALERTS{alertname="EtcdMonitorScrapeErrors",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod",kind="quorum_unknown"}'}
          - {value: 1, labels: '{cluster="prod",kind="digest_failed"}'}

  - name: each scenario is judged by itself
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="prod",type="write",job="etcd-monitor-benchmark"}', values: '0+60x12'}
      - {series: 'etcd_monitor_benchmark_last_success_timestamp_seconds{cluster="prod",type="write",job="etcd-monitor-benchmark"}', values: '0+60x12'}
      - {series: 'etcd_monitor_benchmark_last_run_success{cluster="prod",type="write",job="etcd-monitor-benchmark"}', values: '1x12'}
      - {series: 'etcd_monitor_benchmark_slo_met{cluster="prod",type="write",job="etcd-monitor-benchmark",slo="p99_latency"}', values: '1x12'}
      - {series: 'etcd_monitor_benchmark_expected_interval_seconds{cluster="prod",type="write",job="etcd-monitor-benchmark"}', values: '3600x12'}
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="prod",type="write",job="etcd-monitor-benchmark",benchmark_scenario="small"}', values: '0+60x12'}
      - {series: 'etcd_monitor_benchmark_last_success_timestamp_seconds{cluster="prod",type="write",job="etcd-monitor-benchmark",benchmark_scenario="small"}', values: '0+60x12'}
      - {series: 'etcd_monitor_benchmark_last_run_success{cluster="prod",type="write",job="etcd-monitor-benchmark",benchmark_scenario="small"}', values: '1x12'}
      - {series: 'etcd_monitor_benchmark_slo_met{cluster="prod",type="write",job="etcd-monitor-benchmark",benchmark_scenario="small",slo="p99_latency"}', values: '1x12'}
      - {series: 'etcd_monitor_benchmark_expected_interval_seconds{cluster="prod",type="write",job="etcd-monitor-benchmark",benchmark_scenario="small"}', values: '3600x12'}
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="prod",type="write",job="etcd-monitor-benchmark",benchmark_scenario="große/last 1"}', values: '0x12'}
      - {series: 'etcd_monitor_benchmark_slo_met{cluster="prod",type="write",job="etcd-monitor-benchmark",benchmark_scenario="große/last 1",slo="p99_latency"}', values: '0x12'}
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="prod",type="write",job="etcd-monitor-benchmark",benchmark_scenario="stopped"}', values: '0x12'}
      - {series: 'etcd_monitor_benchmark_expected_interval_seconds{cluster="prod",type="write",job="etcd-monitor-benchmark",benchmark_scenario="stopped"}', values: '60x12'}
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="prod",type="write",job="etcd-monitor-benchmark",benchmark_scenario="broken"}', values: '0+60x12'}
      - {series: 'etcd_monitor_benchmark_expected_interval_seconds{cluster="prod",type="write",job="etcd-monitor-benchmark",benchmark_scenario="broken"}', values: '60x12'}
      - {series: 'etcd_monitor_benchmark_last_run_success{cluster="prod",type="write",job="etcd-monitor-benchmark",benchmark_scenario="broken"}', values: '0x12'}
      - {series: 'push_failure_time_seconds{cluster="prod",type="write",job="etcd-monitor-benchmark",benchmark_scenario="rejected"}', values: '120x12'}
      - {series: 'push_time_seconds{cluster="prod",type="write",job="etcd-monitor-benchmark",benchmark_scenario="rejected"}', values: '60x12'}
    promql_expr_test:
      - eval_time: 12m
        expr: ALERTS{alertname="EtcdBenchmarkSLOViolated",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdBenchmarkSLOViolated",alertstate="firing",cluster="prod",benchmark="write",benchmark_scenario="große/last 1",slo="p99_latency",severity="warning",origin="exporter",kind="benchmark_slo_violated",type="benchmark"}'}
      - eval_time: 12m
        expr: ALERTS{alertname="EtcdBenchmarkStale",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdBenchmarkStale",alertstate="firing",cluster="prod",benchmark="write",benchmark_scenario="stopped",severity="warning",origin="exporter",kind="benchmark_stale",type="benchmark"}'}
      - eval_time: 12m
        expr: ALERTS{alertname="EtcdBenchmarkFailing",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdBenchmarkFailing",alertstate="firing",cluster="prod",benchmark="write",benchmark_scenario="broken",severity="warning",origin="exporter",kind="benchmark_failing",type="benchmark"}'}
      - eval_time: 12m
        expr: ALERTS{alertname="EtcdBenchmarkPushFailing",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdBenchmarkPushFailing",alertstate="firing",cluster="prod",benchmark="write",benchmark_scenario="rejected",severity="warning",origin="exporter",kind="benchmark_push_failing",type="benchmark"}'}
    alert_rule_test:
      - alertname: EtcdBenchmarkStale
        eval_time: 12m
        exp_alerts:
          - exp_labels: {cluster: prod, benchmark: write, benchmark_scenario: stopped, severity: warning, origin: exporter, kind: benchmark_stale, type: benchmark}
            exp_annotations:
              summary: A write benchmark (stopped) of etcd cluster prod has stopped running.
              description: A job that runs the write benchmark against prod last ran 12m ago, more than twice its interval. etcd-monitor-benchmark is overdue.
              resolved: A write benchmark (stopped) of etcd cluster prod was overdue.
              command: kubectl get cronjobs,jobs -A | grep benchmark
              run_on: a machine with kubectl access to the benchmark of prod
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdBenchmarkStale.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod
