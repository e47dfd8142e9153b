groups:
  # Results of `etcd-monitor benchmark`, from a Pushgateway that is scraped with
  # honor_labels. Their label `type` names the benchmark. It is renamed to
  # `benchmark` here, because `type` is the category of an alert. Each job and
  # scenario is judged by itself, so that a good result does not hide a bad one.
  - name: etcd-monitor-benchmark
    rules:
      # A result expires after twice the expected interval between runs, or after a
      # day if no interval is known.
      - record: etcd_monitor:benchmark_job_age_limit_seconds
        expr: >-
          2 * (max by (cluster, benchmark, benchmark_scenario, job) (
            label_replace(etcd_monitor_benchmark_expected_interval_seconds, "benchmark", "$1", "type", "(.*)")
          ) > 0)
      - record: etcd_monitor:benchmark_job_age_seconds
        expr: >-
          time() - max by (cluster, benchmark, benchmark_scenario, job) (
            label_replace(etcd_monitor_benchmark_last_run_timestamp_seconds, "benchmark", "$1", "type", "(.*)")
          )

      # A failed run does not resolve this alert, because it leaves the missed objective in
      # the Pushgateway and renews its timestamp.
      - record: etcd_monitor:benchmark_job_slo_missed
        expr: >-
          max by (cluster, benchmark, benchmark_scenario, job, slo) (
            label_replace(etcd_monitor_benchmark_slo_met, "benchmark", "$1", "type", "(.*)")
          ) == 0
          and on (cluster, benchmark, benchmark_scenario, job) etcd_monitor:benchmark_job_age_seconds
          < (etcd_monitor:benchmark_job_age_limit_seconds or etcd_monitor:benchmark_job_age_seconds * 0 + 86400)
      - alert: EtcdBenchmarkSLOViolated
        # Fires when a recent benchmark has missed an objective.
        expr: max by (cluster, benchmark, benchmark_scenario, slo) (etcd_monitor:benchmark_job_slo_missed)
        labels: {severity: warning, origin: exporter, kind: benchmark_slo_violated, type: benchmark}
        annotations:
          summary: 'A {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.cluster }} missed its {{ $labels.slo }} objective.'
          description: >-
            When last measured, a {{ $labels.benchmark }} benchmark against {{ $labels.cluster }} missed the {{ $labels.slo }}
            objective{{ range printf "max by (job) (etcd_monitor_benchmark_slo_target{cluster=%q,type=%q,slo=%q} and on (benchmark_scenario, job, slo) etcd_monitor:benchmark_job_slo_missed{cluster=%q,benchmark=%q,benchmark_scenario=%q})"
            $labels.cluster $labels.benchmark $labels.slo $labels.cluster $labels.benchmark $labels.benchmark_scenario | query }}; the target of job {{ .Labels.job }} is
            {{ if match "latency" $labels.slo }}{{ .Value | humanizeDuration }}
            {{- else if eq $labels.slo "error_rate" }}{{ .Value | humanizePercentage }}
            {{- else }}{{ .Value | printf "%.0f" }} operations per second{{ end }}{{ end }}.
          resolved: 'A {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.cluster }} missed its {{ $labels.slo }} objective.'
          command: etcd-monitor render runbook EtcdBenchmarkSLOViolated
          run_on: the exporter's host
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Only for benchmarks that run at a known interval. A single failure, which comes one interval
      # after the last success, is tolerated. If no success is known, the first failure counts.
      - alert: EtcdBenchmarkFailing
        # Fires when a scheduled benchmark has failed twice, or has never succeeded.
        expr: >-
          max by (cluster, benchmark, benchmark_scenario) (label_replace(
            (max by (cluster, type, benchmark_scenario, job) (etcd_monitor_benchmark_last_run_success) == 0)
            unless (
              max by (cluster, type, benchmark_scenario, job) (etcd_monitor_benchmark_last_run_timestamp_seconds)
              - max by (cluster, type, benchmark_scenario, job) (etcd_monitor_benchmark_last_success_timestamp_seconds)
              < 1.5 * max by (cluster, type, benchmark_scenario, job) (etcd_monitor_benchmark_expected_interval_seconds)
            ), "benchmark", "$1", "type", "(.*)"
          ) and on (cluster, benchmark, benchmark_scenario, job) etcd_monitor:benchmark_job_age_limit_seconds)
        for: 5m
        keep_firing_for: 5m
        labels: {severity: warning, origin: exporter, kind: benchmark_failing, type: benchmark}
        annotations:
          summary: 'A {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.cluster }} is failing.'
          description: >-
            A job that runs the {{ $labels.benchmark }} benchmark against {{ $labels.cluster }} has no record of a recent success.
            {{ range printf "max by (job) (etcd_monitor_benchmark_last_run_success{cluster=%q,type=%q,benchmark_scenario=%q}) == 0"
            $labels.cluster $labels.benchmark $labels.benchmark_scenario | query }}The last run of {{ .Labels.job }} failed. {{ end }}See its log for the reason.
          resolved: 'A {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.cluster }} was failing.'
          command: curl -sS http://localhost:9091/metrics | grep benchmark_last_
          run_on: the Pushgateway host
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Only for benchmarks that run at a known interval. This compares two clocks, which
      # matters only for runs minutes apart.
      - alert: EtcdBenchmarkStale
        # Fires when a scheduled benchmark has not run for twice its interval.
        expr: >-
          max by (cluster, benchmark, benchmark_scenario) (
            etcd_monitor:benchmark_job_age_seconds > etcd_monitor:benchmark_job_age_limit_seconds
          )
        for: 5m
        labels: {severity: warning, origin: exporter, kind: benchmark_stale, type: benchmark}
        annotations:
          summary: 'A {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.cluster }} has stopped running.'
          description: >-
            A job that runs the {{ $labels.benchmark }} benchmark against {{ $labels.cluster }} last ran
            {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }} ago, more than twice its interval
            {{- range printf "etcd_monitor:benchmark_job_age_seconds{cluster=%q,benchmark=%q,benchmark_scenario=%q} > on (cluster, benchmark, benchmark_scenario, job) etcd_monitor:benchmark_job_age_limit_seconds"
            $labels.cluster $labels.benchmark $labels.benchmark_scenario | query }}. {{ .Labels.job }} is overdue{{ end }}.
          resolved: 'A {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.cluster }} was overdue.'
          command: kubectl get cronjobs,jobs -A | grep benchmark
          run_on: a machine with kubectl access to the benchmark of {{ $labels.cluster }}
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # From the Pushgateway's own metrics: it records when it last rejected a push. A job with
      # another name is recognised by the results that it has pushed before.
      - alert: EtcdBenchmarkPushFailing
        # Fires when the Pushgateway has rejected the latest push.
        expr: >-
          max by (cluster, benchmark, benchmark_scenario) (
            label_replace(
              (
                push_failure_time_seconds{job=~"etcd-monitor-benchmark.*"}
                or (push_failure_time_seconds and on (job, type, benchmark_scenario) etcd_monitor_benchmark_last_run_timestamp_seconds)
              ) > push_time_seconds,
              "benchmark", "$1", "type", "(.*)"
            )
          )
        for: 5m
        labels: {severity: warning, origin: exporter, kind: benchmark_push_failing, type: benchmark}
        annotations:
          summary: 'The Pushgateway is rejecting results from the {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.cluster }}.'
          description: >-
            The Pushgateway rejected the latest results from the {{ $labels.benchmark }} benchmark of
            {{ $labels.cluster }} at {{ $value | humanizeTimestamp }}. It is still exposing older results.
          resolved: 'The Pushgateway rejected results from the {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.cluster }}.'
          command: curl -sS http://localhost:9091/metrics | grep -E '^push_(failure_)?time_seconds'
          run_on: the Pushgateway host
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}
