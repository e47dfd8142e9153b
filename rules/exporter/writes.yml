groups:
  # Slow writes of real clients, which etcd measures since 3.7, or with --metrics=extensive. They are
  # counted, because a client that waits for each slow write sends too few for a percentile.
  - name: etcd-monitor-writes
    rules:
      - record: etcd_monitor:writes:rate5m
        expr: >-
          max by (cluster, member, op) (rate(etcd_monitor_member_request_duration_seconds_bucket{op!="read", le="+Inf"}[5m]))

      # The bound is 1.024 in etcd's own histogram and 1 in gRPC's, which Prometheus 3 writes as 1.0.
      - record: etcd_monitor:writes_slow:rate5m
        expr: >-
          etcd_monitor:writes:rate5m - on (cluster, member, op)
          max by (cluster, member, op) (rate(etcd_monitor_member_request_duration_seconds_bucket{op!="read", le=~"1|1[.]0|1[.]024"}[5m]))

      - record: etcd_monitor:writes_slow:ratio5m
        expr: >-
          etcd_monitor:writes_slow:rate5m / on (cluster, member, op) etcd_monitor:writes:rate5m
          or max by (cluster, member, op) (
            1 - histogram_fraction(0, 1.024, rate(etcd_monitor_member_request_duration_seconds{op!="read"}[5m]))
          )

      # Each member is judged separately, because a client sticks to one member, but a cluster gets
      # one alert. In a nearly idle cluster, one or two slow writes in five minutes are not enough.
      # With native histograms, the number of proposals replaces the number of writes.
      - alert: EtcdWritesSlow
        # Fires when over a tenth of a member's writes take more than a second.
        expr: >-
          max by (cluster) (
            etcd_monitor:writes_slow:ratio5m > 0.1
            unless on (cluster, member) max_over_time(etcd_monitor_member_defrag_inflight[6m]) == 1
          )
          unless on (cluster) (
            sum by (cluster) (etcd_monitor:writes_slow:rate5m)
            or on (cluster) max by (cluster) (rate(etcd_monitor_member_proposals_committed[5m]))
          ) < 3 / 300
        for: 10m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: writes_slow, type: high_latency}
        annotations:
          summary: 'Writes to etcd cluster {{ $labels.cluster }} are slow.'
          description: >-
            ${cause}
            On the slowest member of {{ $labels.cluster }}, {{ $value | printf "%.3g" | humanizePercentage }} of recent writes or
            transactions took more than a second.
          resolved: 'Writes to etcd cluster {{ $labels.cluster }} were slow.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}
