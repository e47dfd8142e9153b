# Benchmark results in a Pushgateway. Their label type is the type of benchmark.
# Time starts at 0, which is when the last run took place.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 5m

tests:
  - name: a missed objective, until the result expires
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_benchmark_slo_met{cluster="prod",type="write",slo="p99_latency",instance="",job="etcd-monitor-benchmark"}', values: '0x60'}
      - {series: 'etcd_monitor_benchmark_slo_met{cluster="prod",type="write",slo="throughput",instance="",job="etcd-monitor-benchmark"}', values: '1x60'}
      - {series: 'etcd_monitor_benchmark_slo_target{cluster="prod",type="write",slo="p99_latency",instance="",job="etcd-monitor-benchmark"}', values: '0.1x60'}
      - {series: 'etcd_monitor_benchmark_last_run_success{cluster="prod",type="write",instance="",job="etcd-monitor-benchmark"}', values: '1x60'}
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="prod",type="write",instance="",job="etcd-monitor-benchmark"}', values: '0x60'}
      - {series: 'etcd_monitor_benchmark_expected_interval_seconds{cluster="prod",type="write",instance="",job="etcd-monitor-benchmark"}', values: '3600x60'}
      # The same two figures of another benchmark must not become one alert.
      - {series: 'etcd_monitor_benchmark_slo_met{cluster="prod",type="read",slo="p99_latency",instance="",job="etcd-monitor-benchmark"}', values: '0x60'}
      - {series: 'etcd_monitor_benchmark_last_run_success{cluster="prod",type="read",instance="",job="etcd-monitor-benchmark"}', values: '1x60'}
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="prod",type="read",instance="",job="etcd-monitor-benchmark"}', values: '0x60'}
    promql_expr_test:
      - eval_time: 5m
        expr: ALERTS{alertname="EtcdBenchmarkSLOViolated",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdBenchmarkSLOViolated",alertstate="firing",cluster="prod",benchmark="write",slo="p99_latency",severity="warning",origin="exporter",kind="benchmark_slo_violated",type="benchmark"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdBenchmarkSLOViolated",alertstate="firing",cluster="prod",benchmark="read",slo="p99_latency",severity="warning",origin="exporter",kind="benchmark_slo_violated",type="benchmark"}'}
      - {eval_time: 1h55m, expr: 'count by (benchmark) (ALERTS{alertname="EtcdBenchmarkSLOViolated",alertstate="firing"})', exp_samples: [{value: 1, labels: '{benchmark="write"}'}, {value: 1, labels: '{benchmark="read"}'}]}
      # Two intervals have passed for one benchmark. The interval of the other is
      # unknown.
      - {eval_time: 2h5m, expr: 'count by (benchmark) (ALERTS{alertname="EtcdBenchmarkSLOViolated",alertstate="firing"})', exp_samples: [{value: 1, labels: '{benchmark="read"}'}]}
      - {eval_time: 2h5m, expr: 'ALERTS{alertname="EtcdBenchmarkStale",alertstate="firing"}', exp_samples: []}
      - eval_time: 2h10m
        expr: ALERTS{alertname="EtcdBenchmarkStale",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdBenchmarkStale",alertstate="firing",cluster="prod",benchmark="write",severity="warning",origin="exporter",kind="benchmark_stale",type="benchmark"}'}
    alert_rule_test:
      - alertname: EtcdBenchmarkStale
        eval_time: 2h10m
        exp_alerts:
          - exp_labels: {cluster: prod, benchmark: write, severity: warning, origin: exporter, kind: benchmark_stale, type: benchmark}
            exp_annotations:
              summary: A write benchmark of etcd cluster prod has stopped running.
              description: >-
                A job that runs the write benchmark against prod last ran 2h 10m ago, more than twice its interval.
                etcd-monitor-benchmark is overdue.
              resolved: A write benchmark of etcd cluster prod was overdue.
              command: kubectl get cronjobs,jobs -A | grep benchmark
              run_on: a machine with kubectl access to the benchmark of prod
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdBenchmarkStale.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: a result without a known interval expires after a day
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_benchmark_slo_met{cluster="prod",type="read",slo="p99_latency",instance="",job="etcd-monitor-benchmark"}', values: '0x300'}
      - {series: 'etcd_monitor_benchmark_last_run_success{cluster="prod",type="read",instance="",job="etcd-monitor-benchmark"}', values: '1x300'}
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="prod",type="read",instance="",job="etcd-monitor-benchmark"}', values: '0x300'}
    promql_expr_test:
      - {eval_time: 23h55m, expr: 'count(ALERTS{alertname="EtcdBenchmarkSLOViolated",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 24h, expr: 'ALERTS{alertname="EtcdBenchmarkSLOViolated"}', exp_samples: []}

  - name: results that the Pushgateway rejects
    interval: 5m
    input_series:
      - {series: 'push_time_seconds{cluster="prod",type="write",instance="",job="etcd-monitor-benchmark"}', values: '1000x20'}
      - {series: 'push_failure_time_seconds{cluster="prod",type="write",instance="",job="etcd-monitor-benchmark"}', values: '0x2 1300x3 2400x10'}
      - {series: 'push_time_seconds{cluster="prod",type="read",instance="",job="etcd-monitor-benchmark"}', values: '1000x20'}
      - {series: 'push_failure_time_seconds{cluster="prod",type="read",instance="",job="etcd-monitor-benchmark"}', values: '1000x20'}
      # A push by another program, and a benchmark whose first push was rejected.
      - {series: 'push_time_seconds{instance="",job="backup"}', values: '0x20'}
      - {series: 'push_failure_time_seconds{instance="",job="backup"}', values: '1000x20'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'ALERTS{alertname="EtcdBenchmarkPushFailing",alertstate="firing"}', exp_samples: []}
      - eval_time: 20m
        expr: ALERTS{alertname="EtcdBenchmarkPushFailing",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdBenchmarkPushFailing",alertstate="firing",cluster="prod",benchmark="write",severity="warning",origin="exporter",kind="benchmark_push_failing",type="benchmark"}'}
      - {eval_time: 80m, expr: 'count(count_over_time(ALERTS{alertname="EtcdBenchmarkPushFailing",alertstate="firing"}[80m]))', exp_samples: [{value: 1}]}

  - name: a rejected push under another job name
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="prod",type="write",instance="",job="nightly"}', values: '0x6'}
      - {series: 'push_time_seconds{cluster="prod",type="write",instance="",job="nightly"}', values: '0x6'}
      - {series: 'push_failure_time_seconds{cluster="prod",type="write",instance="",job="nightly"}', values: '60x6'}
      # Other programs share the job's name or the type.
      - {series: 'push_time_seconds{cluster="prod",type="dump",instance="",job="nightly"}', values: '0x6'}
      - {series: 'push_failure_time_seconds{cluster="prod",type="dump",instance="",job="nightly"}', values: '60x6'}
      - {series: 'push_time_seconds{cluster="sql",type="write",instance="",job="load"}', values: '0x6'}
      - {series: 'push_failure_time_seconds{cluster="sql",type="write",instance="",job="load"}', values: '60x6'}
    promql_expr_test:
      - eval_time: 20m
        expr: ALERTS{alertname="EtcdBenchmarkPushFailing",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdBenchmarkPushFailing",alertstate="firing",cluster="prod",benchmark="write",severity="warning",origin="exporter",kind="benchmark_push_failing",type="benchmark"}'}

  - name: a missed objective, three failed runs and a good one
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_benchmark_slo_met{cluster="prod",type="write",slo="p99_latency",instance="",job="etcd-monitor-benchmark"}', values: '0x47 1x11'}
      - {series: 'etcd_monitor_benchmark_last_run_success{cluster="prod",type="write",instance="",job="etcd-monitor-benchmark"}', values: '1x11 0x35 1x11'}
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="prod",type="write",instance="",job="etcd-monitor-benchmark"}', values: '0x11 3600x11 7200x11 10800x11 14400x11'}
      - {series: 'etcd_monitor_benchmark_last_success_timestamp_seconds{cluster="prod",type="write",instance="",job="etcd-monitor-benchmark"}', values: '0x47 14400x11'}
      - {series: 'etcd_monitor_benchmark_expected_interval_seconds{cluster="prod",type="write",instance="",job="etcd-monitor-benchmark"}', values: '3600x59'}
      # This run has no schedule.
      - {series: 'etcd_monitor_benchmark_last_run_success{cluster="typo",type="write",instance="",job="etcd-monitor-benchmark"}', values: '0x59'}
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="typo",type="write",instance="",job="etcd-monitor-benchmark"}', values: '0x59'}
      - {series: 'etcd_monitor_benchmark_expected_interval_seconds{cluster="typo",type="write",instance="",job="etcd-monitor-benchmark"}', values: '0x59'}
    promql_expr_test:
      - {eval_time: 2h, expr: 'ALERTS{alertname="EtcdBenchmarkFailing",alertstate="firing"}', exp_samples: []}
      - eval_time: 2h5m
        expr: ALERTS{alertname="EtcdBenchmarkFailing",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdBenchmarkFailing",alertstate="firing",cluster="prod",benchmark="write",severity="warning",origin="exporter",kind="benchmark_failing",type="benchmark"}'}
      - {eval_time: 1h5m, expr: 'count(ALERTS{alertname="EtcdBenchmarkSLOViolated",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 3h55m, expr: 'count(ALERTS{alertname="EtcdBenchmarkSLOViolated",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 4h, expr: 'ALERTS{alertname="EtcdBenchmarkSLOViolated",alertstate="firing"}', exp_samples: []}
      - {eval_time: 4h, expr: 'count(ALERTS{alertname="EtcdBenchmarkFailing",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 4h5m, expr: 'ALERTS{alertname="EtcdBenchmarkFailing",alertstate="firing"}', exp_samples: []}

  - name: a schedule that has never succeeded
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_benchmark_last_run_success{cluster="prod",type="write",instance="",job="etcd-monitor-benchmark"}', values: '0x6'}
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="prod",type="write",instance="",job="etcd-monitor-benchmark"}', values: '0x6'}
      - {series: 'etcd_monitor_benchmark_expected_interval_seconds{cluster="prod",type="write",instance="",job="etcd-monitor-benchmark"}', values: '3600x6'}
    promql_expr_test:
      - eval_time: 20m
        expr: ALERTS{alertname="EtcdBenchmarkFailing",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdBenchmarkFailing",alertstate="firing",cluster="prod",benchmark="write",severity="warning",origin="exporter",kind="benchmark_failing",type="benchmark"}'}

  - name: one job neither hides the alert of another, nor lends it a schedule or an age
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="stale",type="write",instance="",job="etcd-monitor-benchmark-a"}', values: '-200000x4'}
      - {series: 'etcd_monitor_benchmark_last_run_success{cluster="stale",type="write",instance="",job="etcd-monitor-benchmark-a"}', values: '1x4'}
      - {series: 'etcd_monitor_benchmark_slo_met{cluster="stale",type="write",slo="throughput",instance="",job="etcd-monitor-benchmark-a"}', values: '0x4'}
      - {series: 'etcd_monitor_benchmark_expected_interval_seconds{cluster="stale",type="write",instance="",job="etcd-monitor-benchmark-a"}', values: '3600x4'}
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="stale",type="write",instance="",job="etcd-monitor-benchmark-b"}', values: '0+300x4'}
      - {series: 'etcd_monitor_benchmark_last_run_success{cluster="stale",type="write",instance="",job="etcd-monitor-benchmark-b"}', values: '1x4'}
      - {series: 'etcd_monitor_benchmark_slo_met{cluster="stale",type="write",slo="throughput",instance="",job="etcd-monitor-benchmark-b"}', values: '1x4'}
      - {series: 'etcd_monitor_benchmark_expected_interval_seconds{cluster="stale",type="write",instance="",job="etcd-monitor-benchmark-b"}', values: '3600x4'}
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="missed",type="write",instance="",job="etcd-monitor-benchmark-a"}', values: '0+300x4'}
      - {series: 'etcd_monitor_benchmark_last_run_success{cluster="missed",type="write",instance="",job="etcd-monitor-benchmark-a"}', values: '1x4'}
      - {series: 'etcd_monitor_benchmark_slo_met{cluster="missed",type="write",slo="throughput",instance="",job="etcd-monitor-benchmark-a"}', values: '0x4'}
      - {series: 'etcd_monitor_benchmark_expected_interval_seconds{cluster="missed",type="write",instance="",job="etcd-monitor-benchmark-a"}', values: '3600x4'}
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="missed",type="write",instance="",job="etcd-monitor-benchmark-b"}', values: '-200000x4'}
      - {series: 'etcd_monitor_benchmark_last_run_success{cluster="missed",type="write",instance="",job="etcd-monitor-benchmark-b"}', values: '1x4'}
      - {series: 'etcd_monitor_benchmark_slo_met{cluster="missed",type="write",slo="throughput",instance="",job="etcd-monitor-benchmark-b"}', values: '1x4'}
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="failing",type="write",instance="",job="etcd-monitor-benchmark-a"}', values: '0+300x4'}
      - {series: 'etcd_monitor_benchmark_last_run_success{cluster="failing",type="write",instance="",job="etcd-monitor-benchmark-a"}', values: '0x4'}
      - {series: 'etcd_monitor_benchmark_slo_met{cluster="failing",type="write",slo="throughput",instance="",job="etcd-monitor-benchmark-a"}', values: '1x4'}
      - {series: 'etcd_monitor_benchmark_expected_interval_seconds{cluster="failing",type="write",instance="",job="etcd-monitor-benchmark-a"}', values: '3600x4'}
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="failing",type="write",instance="",job="etcd-monitor-benchmark-b"}', values: '0+300x4'}
      - {series: 'etcd_monitor_benchmark_last_run_success{cluster="failing",type="write",instance="",job="etcd-monitor-benchmark-b"}', values: '1x4'}
      - {series: 'etcd_monitor_benchmark_slo_met{cluster="failing",type="write",slo="throughput",instance="",job="etcd-monitor-benchmark-b"}', values: '1x4'}
      - {series: 'etcd_monitor_benchmark_last_success_timestamp_seconds{cluster="failing",type="write",instance="",job="etcd-monitor-benchmark-b"}', values: '0+300x4'}
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="fine",type="write",instance="",job="etcd-monitor-benchmark-a"}', values: '0+300x4'}
      - {series: 'etcd_monitor_benchmark_last_run_success{cluster="fine",type="write",instance="",job="etcd-monitor-benchmark-a"}', values: '1x4'}
      - {series: 'etcd_monitor_benchmark_slo_met{cluster="fine",type="write",slo="throughput",instance="",job="etcd-monitor-benchmark-a"}', values: '1x4'}
      - {series: 'etcd_monitor_benchmark_expected_interval_seconds{cluster="fine",type="write",instance="",job="etcd-monitor-benchmark-a"}', values: '3600x4'}
      - {series: 'etcd_monitor_benchmark_last_run_timestamp_seconds{cluster="fine",type="write",instance="",job="etcd-monitor-benchmark-b"}', values: '-200000x4'}
      - {series: 'etcd_monitor_benchmark_last_run_success{cluster="fine",type="write",instance="",job="etcd-monitor-benchmark-b"}', values: '0x4'}
      - {series: 'etcd_monitor_benchmark_slo_met{cluster="fine",type="write",slo="throughput",instance="",job="etcd-monitor-benchmark-b"}', values: '0x4'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'count by (cluster) (ALERTS{alertname="EtcdBenchmarkStale",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="stale"}'}]}
      - {eval_time: 15m, expr: 'count by (cluster) (ALERTS{alertname="EtcdBenchmarkSLOViolated",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="missed"}'}]}
      - {eval_time: 15m, expr: 'count by (cluster) (ALERTS{alertname="EtcdBenchmarkFailing",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="failing"}'}]}
    alert_rule_test:
      - alertname: EtcdBenchmarkFailing
        eval_time: 15m
        exp_alerts:
          - exp_labels: {cluster: failing, benchmark: write, severity: warning, origin: exporter, kind: benchmark_failing, type: benchmark}
            exp_annotations:
              summary: A write benchmark of etcd cluster failing is failing.
              description: >-
                A job that runs the write benchmark against failing has no record of a recent success.
                The last run of etcd-monitor-benchmark-a failed. See its log for the reason.
              resolved: A write benchmark of etcd cluster failing was failing.
              command: curl -sS http://localhost:9091/metrics | grep benchmark_last_
              run_on: the Pushgateway host
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdBenchmarkFailing.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=failing
