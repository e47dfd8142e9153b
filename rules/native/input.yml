groups:
  # An alert whose input metrics are missing stays silent, as if all were well.
  - name: etcd-native-input
    rules:
      # Metric filters drop whole families, so one metric represents each family that the rules
      # read. A member with a leader has finished starting and exports them all, but only a
      # follower is sure to have peers. If no target at all is known to be a member or an
      # exporter, members are recognised by their job name.
      - record: etcd_server:metrics_missing
        expr: >-
          group by (cluster, job, via, instance, missing) (
            label_replace(
              (
                etcd_server_id or etcd_mvcc_db_total_size_in_bytes > 0
                or up{job=~".*etcd.*", job!~".*etcd-(monitor|operator|backup|defrag|druid)([^a-z].*)?"} == 1
                and up{job=~".*etcd.*"} offset 5m
                unless on () (etcd_server:target or etcd_monitor_build_info)
              )
              unless on (cluster, job, instance) etcd_server_has_leader
            , "missing", "etcd_server_has_leader", "", "")
            or label_replace(
              etcd_server_has_leader == 1
              unless on (cluster, job, instance) etcd_server_id
            , "missing", "etcd_server_id", "", "")
            or label_replace(
              etcd_server_has_leader == 1
              unless on (cluster, job, instance) etcd_server_quota_backend_bytes
            , "missing", "etcd_server_quota_backend_bytes", "", "")
            or label_replace(
              etcd_server_has_leader == 1
              unless on (cluster, job, instance) etcd_mvcc_db_total_size_in_bytes
            , "missing", "etcd_mvcc_db_total_size_in_bytes", "", "")
            or label_replace(
              etcd_server_has_leader == 1
              unless on (cluster, job, instance) etcd_debugging_mvcc_keys_total
            , "missing", "etcd_debugging_mvcc_keys_total", "", "")
            or label_replace(
              etcd_server_has_leader == 1
              unless on (cluster, job, instance) process_cpu_seconds_total
            , "missing", "process_cpu_seconds_total", "", "")
            or label_replace(
              etcd_server_has_leader == 1
              unless on (cluster, job, instance) grpc_server_handled_total{grpc_service="etcdserverpb.KV", grpc_code="OK"}
            , "missing", "grpc_server_handled_total", "", "")
            or label_replace(
              etcd_server_has_leader == 1
              unless on (cluster, job, instance) (
                etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"}
                or etcd_disk_wal_fsync_duration_seconds
              )
            , "missing", "etcd_disk_wal_fsync_duration_seconds_bucket", "", "")
            or label_replace(
              etcd_server_has_leader == 1 and etcd_server_is_leader == 0
              unless on (cluster, job, instance) (
                etcd_network_peer_round_trip_time_seconds_count or etcd_network_peer_round_trip_time_seconds or etcd_network_active_peers
              )
            , "missing", "etcd_network_peer_round_trip_time_seconds_count", "", "")
          )

      # The range bridges failed scrapes.
      - alert: EtcdServerMetricsMissing
        # Fires when a scraped member lacks a metric that the rules need.
        expr: >-
          count by (cluster, via, missing) (label_replace(label_join(
            last_over_time(etcd_server:metrics_missing[5m])
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        for: 15m
        labels: {severity: warning, origin: native, kind: server_metrics_missing, type: monitoring}
        annotations:
          summary: 'Some alerts for etcd cluster {{ $labels.cluster }} cannot fire, because metrics are missing.'
          description: >-
            Prometheus has no {{ $labels.missing }} from {{ $value | humanize }} of the targets of {{ $labels.cluster }},
            although every healthy member exports it. A filter is probably dropping it and related metrics.
          resolved: 'The alerts for etcd cluster {{ $labels.cluster }} were missing the {{ $labels.missing }} metric.'
          command: etcd-monitor check prometheus http://localhost:9090
          run_on: the Prometheus host
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # A target that has never been up can be recognised as etcd only by its job name. Jobs
      # whose working targets are other programs are excluded, and so are faults that another
      # alert reports.
      - alert: EtcdServerTargetNeverUp
        # Fires when a target in a job named like etcd is down, and was never seen as a member.
        expr: >-
          group by (cluster, via, instance, pod, member) (label_replace(label_join(
            up{job=~".*etcd.*", job!~".*etcd-(monitor|operator|backup|defrag|druid)([^a-z].*)?"} == 0
            and up{job=~".*etcd.*"} offset 5m == 0
            unless on (cluster, job, instance) etcd_server:target
            unless on (job) (up{job=~".*etcd.*"} == 1 unless on (job) etcd_server_id)
            unless on (job, instance) (ALERTS{alertname="EtcdMonitorDown"} or etcd_monitor:probe_target)
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
          unless on (cluster) ALERTS{alertname=~"EtcdServerMemberMissing|EtcdServerClusterUnreachable|EtcdClusterUnreachable"}
        for: 10m
        labels: {severity: warning, origin: native, kind: target_never_up, type: monitoring}
        annotations:
          summary: 'Prometheus has never reached the target {{ $labels.instance }} of etcd cluster {{ $labels.cluster }}.'
          description: >-
            Every scrape of {{ $labels.instance }} is failing, with no record of an earlier success. Its address,
            scheme or certificate is probably wrong. If it is a member of {{ $labels.cluster }}, it could fail without an alert.
          resolved: 'Prometheus had never reached the target {{ $labels.instance }} of etcd cluster {{ $labels.cluster }}.'
          command: etcd-monitor check prometheus http://localhost:9090
          run_on: the Prometheus host
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # Many sites load these rules without scraping etcd, so the last condition is false as bundled.
      # Rendering with prometheus.etcd_selector makes it true, and adds that selector to `up`.
      - record: etcd_server:no_targets
        expr: (absent(up) unless on () etcd_server:target) and on () vector(0) > 0

      # absent() has only the labels that the selector requires to be equal to a value.
      - alert: EtcdServerNoTargets
        # Fires when prometheus.etcd_selector is set and matches no target.
        expr: >-
          group by (cluster) (label_replace(label_replace(label_join(
            etcd_server:no_targets
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"), "cluster", "unknown", "cluster", ""))
          unless on () ALERTS{alertname="EtcdServerClusterUnreachable"}
        for: 15m
        labels: {severity: warning, origin: native, kind: target_never_up, type: monitoring}
        annotations:
          summary: 'Prometheus has no targets for etcd cluster {{ $labels.cluster }}.'
          description: No target matches prometheus.etcd_selector, so etcd cluster {{ $labels.cluster }} could fail without a native alert.
          resolved: 'Prometheus had no targets for etcd cluster {{ $labels.cluster }}.'
          command: etcd-monitor check prometheus http://localhost:9090
          run_on: the Prometheus host
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}
