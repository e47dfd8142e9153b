groups:
  # Slow writes, which etcd measures since 3.7, or with --metrics=extensive. They are counted, because
  # a client that waits for each slow write stays below the minimum rate of EtcdServerGRPCRequestsSlow.
  - name: etcd-native-writes
    rules:
      # All writes, and those within a second. To gRPC, a Txn may also be a read, so those are kept apart
      # by the label op. Prometheus 3 writes the bound 1 as 1.0.
      - record: etcd_server:write_duration_seconds_bucket:rate5m
        expr: >-
          max by (cluster, job, via, instance, op, le) (label_replace(label_join(
            sum by (cluster, job, via, instance, le) (max by (cluster, job, via, instance, type, success, le) (
              rate(etcd_server_request_duration_seconds_bucket{type=~"Put|DeleteRange|Txn", le=~"1[.]024|[+]Inf"}[5m])
            ))
            or on (cluster, job, via, instance)
            sum by (cluster, job, via, instance, op, le) (label_replace(max by (cluster, job, via, instance, grpc_method, le) (
              rate(grpc_server_handling_seconds_bucket{grpc_service="etcdserverpb.KV", grpc_method=~"Put|DeleteRange|Txn", le=~"1|1[.]0|[+]Inf"}[5m])
            ), "op", "transaction", "grpc_method", "Txn"))
          , "was", "", "job"), "job", "", "cluster", ".+"))

      - record: etcd_server:writes_slow:rate5m
        expr: >-
          max by (cluster, job, via, instance, op) (etcd_server:write_duration_seconds_bucket:rate5m{le="+Inf"})
          - max by (cluster, job, via, instance, op) (etcd_server:write_duration_seconds_bucket:rate5m{le!="+Inf"})

      # The second half makes the same choice of metrics for native histograms.
      - record: etcd_server:writes_slow:ratio5m
        expr: >-
          etcd_server:writes_slow:rate5m / on (cluster, job, via, instance, op) etcd_server:write_duration_seconds_bucket:rate5m{le="+Inf"}
          or on (cluster, job, via, instance)
          max by (cluster, job, via, instance, op) (label_replace(label_join(
            1 - histogram_fraction(0, 1.024,
              sum by (cluster, job, via, instance) (rate(etcd_server_request_duration_seconds{type=~"Put|DeleteRange|Txn"}[5m]))
              or on (cluster, job, via, instance)
              sum by (cluster, job, via, instance, op) (label_replace(
                rate(grpc_server_handling_seconds{grpc_service="etcdserverpb.KV", grpc_method=~"Put|DeleteRange|Txn"}[5m])
              , "op", "transaction", "grpc_method", "Txn"))
            )
          , "was", "", "job"), "job", "", "cluster", ".+"))

      # Each member is judged separately, because a client sticks to one member, but a cluster gets
      # one alert. In a nearly idle cluster, one or two slow writes in five minutes are not enough.
      # With native histograms, the number of proposals replaces the number of writes.
      - alert: EtcdServerWritesSlow
        # Fires when over 10% of a member's writes take more than a second.
        expr: >-
          max by (cluster, via) (label_replace(label_join(
            etcd_server:writes_slow:ratio5m > 0.1
            unless on (cluster, via, instance) max_over_time(etcd_disk_defrag_inflight[6m]) == 1
            unless on (cluster, job, via) (
              sum by (cluster, job, via) (etcd_server:writes_slow:rate5m)
              or on (cluster, job, via) max by (cluster, job, via) (label_replace(label_join(
                rate(etcd_server_proposals_committed_total[5m])
              , "was", "", "job"), "job", "", "cluster", ".+"))
            ) < 3 / 300
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        for: 10m
        keep_firing_for: 3m
        labels: {severity: warning, origin: native, kind: writes_slow, type: high_latency}
        annotations:
          summary: 'Writes to etcd cluster {{ $labels.cluster }} are slow.'
          description: >-
            On the slowest member of {{ $labels.cluster }}, {{ $value | printf "%.3g" | humanizePercentage }} of recent writes or
            transactions took more than a second.
          resolved: 'Writes to etcd cluster {{ $labels.cluster }} were slow.'
          command: etcd-monitor diagnose
          run_on: any etcd host in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}
