groups:
  # An alert whose input metrics are missing stays silent, as if all were well.
  - name: etcd-monitor-input
    rules:
      # Metric filters drop whole families, so one metric represents each collector that always
      # exports some. A disabled collector has no success metric, and so is not checked. Clusters
      # that the exporter has only just begun to monitor, or cannot read, are excluded.
      - record: etcd_monitor:metrics_missing
        expr: |-
          group by (cluster, job, instance, missing) (
            label_replace(
              etcd_monitor_cluster_up
              unless on (cluster, job, instance) etcd_monitor_scrape_collector_success
            , "missing", "etcd_monitor_scrape_collector_success", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="quorum"} == 1
              unless on (cluster, job, instance) etcd_monitor_cluster_up
            , "missing", "etcd_monitor_cluster_up", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="leader"} == 1
              unless on (cluster, job, instance) etcd_monitor_cluster_leader_changes_total
            , "missing", "etcd_monitor_cluster_leader_changes_total", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="members"} == 1
              unless on (cluster, job, instance) etcd_monitor_member_up
            , "missing", "etcd_monitor_member_up", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="alarms"} == 1
              unless on (cluster, job, instance) etcd_monitor_member_alarm_active
            , "missing", "etcd_monitor_member_alarm_active", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="database"} == 1
              unless on (cluster, job, instance) etcd_monitor_member_db_size_bytes
            , "missing", "etcd_monitor_member_db_size_bytes", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="raft"} == 1
              unless on (cluster, job, instance) etcd_monitor_member_revision
            , "missing", "etcd_monitor_member_revision", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="probes"} == 1
              unless on (cluster, job, instance) (
                etcd_monitor_probe_duration_seconds_bucket{le="+Inf"}
                or etcd_monitor_probe_duration_seconds
                or etcd_monitor_probe_errors_total > 0 unless on (cluster, job, instance) etcd_monitor_probes_answered_total
              )
            , "missing", "etcd_monitor_probe_duration_seconds_bucket", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="digest"} == 1
              unless on (cluster, job, instance) (
                etcd_monitor_member_wal_fsync_duration_seconds_bucket{le="+Inf"}
                or etcd_monitor_member_wal_fsync_duration_seconds
                or etcd_monitor_cluster_blind_spot{subject="member_metrics"}
              )
            , "missing", "etcd_monitor_member_wal_fsync_duration_seconds_bucket", "", "")
          )
          and on (cluster, job, instance) (etcd_monitor_cluster_up offset 5m or etcd_monitor_scrape_duration_seconds offset 5m)
          unless on (cluster, job, instance) (
            etcd_monitor_cluster_up == 0 or etcd_monitor_cluster_has_quorum == 0 or etcd_monitor_cluster_quorum_unknown == 1
            or max by (cluster, job, instance) (etcd_monitor_member_up) == 0
            or etcd_monitor_cluster_blind_spot{subject=~"members|status|read"}
          )
          or group by (cluster, job, instance, missing) (
            # Pages need the limits, so these are missed even if their collector is disabled.
            label_replace(
              etcd_monitor_cluster_up unless on (cluster, job, instance) etcd_monitor_threshold{name="max_latency_seconds"}
            , "missing", "etcd_monitor_threshold", "", "")
            # An exporter or a filter that is older than the rules lacks these. They are missed in an outage too.
            or label_replace(etcd_monitor_member_up unless etcd_monitor_member_down, "missing", "etcd_monitor_member_down", "", "")
            or label_replace(etcd_monitor_probes_answered_total unless etcd_monitor_probes_slow_total, "missing", "etcd_monitor_probes_slow_total", "", "")
            or label_replace(
              etcd_monitor_member_grpc_requests_total{method="Range",code="OK"}
              unless on (cluster, job, instance) (etcd_monitor_member_requests_total and etcd_monitor_member_request_errors_total)
            , "missing", "etcd_monitor_member_requests_total", "", "")
          )

      # The range bridges failed scrapes.
      - alert: EtcdMetricsMissing
        # Fires when Prometheus lacks a metric that alerts need.
        expr: >-
          group by (cluster, missing) (last_over_time(etcd_monitor:metrics_missing[5m]))
        for: 15m
        labels: {severity: warning, origin: exporter, kind: metrics_missing, type: monitoring}
        annotations:
          summary: 'Some alerts for etcd cluster {{ $labels.cluster }} cannot fire, because metrics are missing.'
          description: >-
            Prometheus has no {{ $labels.missing }} for {{ $labels.cluster }}. A filter may be dropping it and related
            metrics, {{ if eq $labels.missing "etcd_monitor_threshold" }}or the thresholds collector is disabled{{ else }}or the exporter is older than the rules{{ end }}.
          resolved: 'The alerts for etcd cluster {{ $labels.cluster }} were missing the {{ $labels.missing }} metric.'
          command: etcd-monitor check prometheus http://localhost:9090
          run_on: the Prometheus host
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # With one scrape of /probe for each cluster, an exporter and its clusters are separate targets,
      # and no label connects them. These are the clusters' targets, until an hour after their removal.
      # The value is the time when they last responded.
      # Tested in internal/tests/ruletest/probe_targets_test.go.
      - record: etcd_monitor:probe_target
        expr: |-
          max by (cluster, job, instance) (
            (
              time() * group by (cluster, job, instance) (etcd_monitor_cluster_up)
              # Some exporter is scraped without its clusters.
              and on () (etcd_monitor_build_info unless on (job, instance) last_over_time(etcd_monitor_cluster_up[5m]))
            )
            or (etcd_monitor:probe_target and last_over_time(etcd_monitor:exporter_cluster[1h]))
          )
          unless on (job, instance) last_over_time(etcd_monitor_build_info[1h])

      # A target that has never been up can be recognised as an exporter only by its job: either
      # by the name, or by other /probe targets that have responded.
      # EtcdMonitorDown covers exporters and /probe targets that were up before, and the case that there is none at all.
      - alert: EtcdMonitorNeverUp
        # Fires when an exporter's target fails, and has never responded.
        expr: >-
          max by (job, instance) (
            up{job=~".*etcd-monitor([^a-z].*)?", job!~".*etcd-monitor-(operator|benchmark).*", via!="proxy"}
            or (up and on (job) etcd_monitor:probe_target)
          ) == 0
          and on () etcd_monitor_build_info
          unless on (job, instance) (ALERTS{alertname="EtcdMonitorDown"} or etcd_monitor:probe_target)
        for: 15m
        labels: {severity: warning, origin: exporter, kind: monitor_never_up, type: monitoring}
        annotations:
          summary: 'Prometheus has never reached the etcd-monitor target {{ $labels.instance }}.'
          description: >-
            Every scrape of {{ $labels.instance }} (job {{ $labels.job }}) is failing, with no record of an
            earlier success. Clusters that only this target reports could fail without an alert.
          resolved: 'Prometheus had never reached the etcd-monitor target {{ $labels.instance }}.'
          command: etcd-monitor check prometheus http://localhost:9090
          run_on: the Prometheus host
          runbook_url: ${runbook_url}
          dashboard_url: /d/etcd-monitor-cluster

      # A round includes a linearizable read, so a raised latency limit allows for longer rounds.
      - alert: EtcdMonitorScrapeSlow
        # Fires when each round in five minutes takes over a second, and over 1.5 times `max_latency_ms`.
        expr: >-
          max by (cluster) (min_over_time(etcd_monitor_scrape_duration_seconds[5m])) > 1
          unless max by (cluster) (min_over_time(etcd_monitor_scrape_duration_seconds[5m]))
          <= on (cluster) 1.5 * etcd_monitor:threshold{name="max_latency_seconds"}
        for: 15m
        labels: {severity: info, origin: exporter, kind: scrape_slow, type: monitoring}
        annotations:
          summary: 'Checking etcd cluster {{ $labels.cluster }} is taking {{ $value | printf "%.3g" | humanizeDuration }}.'
          description: >-
            Every recent round of checks on {{ $labels.cluster }} has taken
            {{ $value | printf "%.3g" | humanizeDuration }} or longer. A member that hangs delays each round until the
            timeout, which delays alerts by the same amount.
          resolved: 'The checks of etcd cluster {{ $labels.cluster }} were slow.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # A dead man's switch: it always fires. If it stops arriving, Prometheus,
      # Alertmanager or the connection between them is broken.
      - alert: EtcdMonitorWatchdog
        # Fires when Prometheus evaluates the rules.
        expr: vector(1)
        labels: {severity: none, origin: exporter, kind: watchdog, type: monitoring}
        annotations:
          summary: 'The etcd-monitor alerting pipeline is working.'
          description: >-
            This alert always fires. If it stops arriving, either Prometheus has stopped evaluating rules or Alertmanager
            has stopped delivering alerts.
          runbook_url: ${runbook_url}
          dashboard_url: /d/etcd-monitor-cluster
