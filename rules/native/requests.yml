groups:
  - name: etcd-native-requests
    rules:
      # Unary requests of clients. Streams are left out, because a watch that its client
      # closes counts as an error. etcd exports every code for every method, some 700 series
      # that are nearly all 0, so only this rule reads all of them, and it keeps those that
      # rise. It skips two codes that etcd never returns. An idle member still has the series of KV.
      - record: etcd_server:grpc_responses:rate5m
        expr: >-
          sum by (cluster, job, via, instance, method, grpc_code) (label_replace(label_replace(label_join(
            max by (cluster, job, via, instance, grpc_service, grpc_method, grpc_code) (
              rate(grpc_server_handled_total{grpc_service=~"etcdserverpb[.].*", grpc_type="unary", grpc_code!~"Aborted|AlreadyExists"}[5m]) > 0
              or rate(grpc_server_handled_total{grpc_service="etcdserverpb.KV", grpc_type="unary", grpc_code="OK"}[5m])
            )
          , "was", "", "job"), "job", "", "cluster", ".+"), "method", "$1", "grpc_method", "(.*)"))

      # Request latency per method. etcd has these metrics only with
      # --metrics=extensive. Since 3.7 it always has a metric of its own, which
      # covers most methods. Maintenance calls such as Defragment are left out: they
      # may take long.
      - record: etcd_server:request_duration_seconds_bucket:rate5m
        expr: >-
          sum by (cluster, job, via, method, le) (label_replace(label_replace(label_join(
            max by (cluster, job, via, instance, grpc_service, grpc_method, le) (
              rate(grpc_server_handling_seconds_bucket{grpc_service=~"etcdserverpb[.].*", grpc_type="unary", grpc_method!~"Defragment|Compact|Hash.*"}[5m])
            )
          , "was", "", "job"), "job", "", "cluster", ".+"), "method", "$1", "grpc_method", "(.*)"))
          or on (cluster, job, via)
          sum by (cluster, job, via, method, le) (label_replace(label_replace(label_join(
            max by (cluster, job, via, instance, type, success, le) (
              rate(etcd_server_request_duration_seconds_bucket{type!~"Compact.*"}[5m])
            )
          , "was", "", "job"), "job", "", "cluster", ".+"), "method", "$1", "type", "(.*)"))

      # The same choice of metrics for native histograms. max() ignores those, so avg()
      # merges what two replicas of Prometheus have stored.
      - record: etcd_server:request_duration_seconds:p99
        expr: >-
          histogram_quantile(0.99, etcd_server:request_duration_seconds_bucket:rate5m)
          or on (cluster, job, via)
          histogram_quantile(0.99, sum by (cluster, job, via, method) (label_replace(label_replace(label_join(
            avg by (cluster, job, via, instance, grpc_service, grpc_method) (
              rate(grpc_server_handling_seconds{grpc_service=~"etcdserverpb[.].*", grpc_type="unary", grpc_method!~"Defragment|Compact|Hash.*"}[5m])
            )
          , "was", "", "job"), "job", "", "cluster", ".+"), "method", "$1", "grpc_method", "(.*)")))
          or on (cluster, job, via)
          histogram_quantile(0.99, sum by (cluster, job, via, method) (label_replace(label_replace(label_join(
            avg by (cluster, job, via, instance, type, success) (
              rate(etcd_server_request_duration_seconds{type!~"Compact.*"}[5m])
            )
          , "was", "", "job"), "job", "", "cluster", ".+"), "method", "$1", "type", "(.*)")))

      # Whether request latency is measured, 1 or 0. Where this is 0, the next alert
      # cannot fire.
      # No alert reports a 0, because it would fire on every default
      # installation up to etcd 3.6.
      - record: etcd_server:request_duration_measured
        expr: >-
          group by (cluster, job, via) (etcd_server:request_duration_seconds:p99)
          or on (cluster, job, via) 0 * group by (cluster, job, via) (etcd_server:member)

      # Requests per second by method, which the rules cannot get from native histograms.
      - record: etcd_server:grpc_method_requests:rate5m
        expr: >-
          sum by (cluster, job, via, method) (etcd_server:grpc_responses:rate5m)

      # Less than one request per second is too little for a percentile. What etcd 3.7
      # calls ReadonlyTxn is a Txn to gRPC. etcd's histogram has the same buckets as that of
      # syncs, so the limit is compared with the lower bound of the percentile's bucket.
      - alert: EtcdServerGRPCRequestsSlow
        # Fires when a method's p99 latency reaches `request_p99_seconds`, with at least one request per second.
        expr: >-
          max by (cluster, via, method) (label_replace(label_join(
            etcd_server:request_duration_seconds:p99
            and 0.001 * 2 ^ (ceil(log2(etcd_server:request_duration_seconds:p99 / 0.001)) - 1) >= 1
            and on (cluster, job, via, method) 1 <= (
              etcd_server:request_duration_seconds_bucket:rate5m{le="+Inf"}
              or on (cluster, job, via, method) etcd_server:grpc_method_requests:rate5m
              or on (cluster, job, via, method) label_replace(etcd_server:grpc_method_requests:rate5m, "method", "ReadonlyTxn", "method", "Txn")
            )
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        for: 10m
        labels: {severity: warning, origin: native, kind: latency_high, type: high_latency}
        annotations:
          summary: '{{ $labels.method }} requests to etcd cluster {{ $labels.cluster }} are slow.'
          description: >-
            The 99th percentile latency of {{ $labels.method }} requests to {{ $labels.cluster }} is
            {{ $value | printf "%.3g" | humanizeDuration }}.
          resolved: '{{ $labels.method }} requests to etcd cluster {{ $labels.cluster }} were slow.'
          command: etcd-monitor diagnose
          run_on: any etcd host in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      - record: etcd_server:grpc_requests:rate5m
        expr: >-
          sum by (cluster, job, via) (etcd_server:grpc_responses:rate5m)

      # Requests that failed because of etcd. Errors that clients cause themselves,
      # such as FailedPrecondition, do not count. etcd 3.5 and 3.6 may report a cancelled
      # request as Unknown, which still counts because real timeouts may have that code too.
      - record: etcd_server:grpc_errors:rate5m
        expr: >-
          sum by (cluster, job, via) (
            etcd_server:grpc_responses:rate5m{grpc_code=~"Unknown|DeadlineExceeded|ResourceExhausted|Internal|Unavailable|DataLoss"}
          )
          or 0 * group by (cluster, job, via) (etcd_server:grpc_responses:rate5m)

      - record: etcd_server:grpc_errors:ratio5m
        expr: etcd_server:grpc_errors:rate5m / on (cluster, job, via) etcd_server:grpc_requests:rate5m

      # Objective: 99.9 % over 30 days. At 14.4 times the allowed failure rate, one hour uses up 2 %
      # of the error budget. The short window ends the alert soon after the problem does.
      - record: etcd_server:grpc_errors:fast_burn
        expr: >-
          etcd_server:grpc_errors:ratio5m > 0.0144
          and on (cluster, job, via) sum_over_time(etcd_server:grpc_errors:rate5m[1h]) / on (cluster, job, via) sum_over_time(etcd_server:grpc_requests:rate5m[1h]) > 0.0144

      # Clusters with a member that was scraped in the last hour, and is not now, although its peers are
      # connected to it. Its requests may be the ones that fail.
      - record: etcd_server:requests_unseen
        expr: >-
          group by (cluster, job, via) (label_replace(label_join(
            last_over_time(etcd_server_id[1h])
            unless on (cluster, job, server_id) etcd_server_id
            and on (cluster, job, server_id) label_replace(etcd_network_active_peers == 1, "server_id", "$1", "Remote", "(.*)")
          , "was", "", "job"), "job", "", "cluster", ".+"))

      # Whether requests failed at half that rate or more in the last two minutes, 1 or 0. That is unknown
      # if a member that had failures can no longer be scraped. Administrative methods have most of the
      # series and hardly any requests, so their recorded rate stands in.
      - record: etcd_server:grpc_errors:ongoing
        expr: >-
          sum by (cluster, job, via) (
            label_replace(label_join(
              rate(grpc_server_handled_total{grpc_service=~"etcdserverpb[.].*", grpc_type="unary", grpc_code=~"Unknown|DeadlineExceeded|ResourceExhausted|Internal|Unavailable|DataLoss",
                grpc_method=~"Range|Put|DeleteRange|Txn|Compact|Lease.*|Authenticate|MemberList|Status|Alarm"}[2m])
            , "was", "", "job"), "job", "", "cluster", ".+")
            or on (method) etcd_server:grpc_responses:rate5m{grpc_code=~"Unknown|DeadlineExceeded|ResourceExhausted|Internal|Unavailable|DataLoss",
              method!~"Range|Put|DeleteRange|Txn|Compact|Lease.*|Authenticate|MemberList|Status|Alarm"}
          ) > bool on (cluster, job, via) 0.0072 * etcd_server:grpc_requests:rate5m
          unless on (cluster, job, via) (
            etcd_server:grpc_responses:rate5m{grpc_code=~"Unknown|DeadlineExceeded|ResourceExhausted|Internal|Unavailable|DataLoss"}
            unless on (cluster, job, via, instance) label_replace(label_join(
              grpc_server_handled_total{grpc_service="etcdserverpb.KV", grpc_type="unary", grpc_code="OK"}
            , "was", "", "job"), "job", "", "cluster", ".+")
          )

      # Tested in rules/tests/native_requests.yml.
      - alert: EtcdServerGRPCErrorBudgetBurn
        # Fires when over 1.44% of requests fail in both five minutes and an hour, with more than one request per second.
        expr: |-
          # starts
          (
            max by (cluster, via) (label_replace(label_join(
              etcd_server:grpc_errors:fast_burn
            , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
            and on (cluster, via) (
              (
                # The page starts only with enough requests and enough history.
                label_replace(label_join(
                  etcd_server:grpc_requests:rate5m > 1 and last_over_time(etcd_server:grpc_requests:rate5m[10m] offset 1h)
                , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")
                # It does not start while the short window contains an outage that has already paged.
                unless on (cluster, via) last_over_time(ALERTS{origin="native",kind=~"quorum_lost|cluster_unreachable|alarm_active",severity!="none",alertstate="firing"}[5m])
                # Nor does it start for a single episode that is over before it would fire.
                unless on (cluster, via) (
                  label_replace(label_join(
                    etcd_server:grpc_errors:ongoing == 0 and resets(etcd_server:grpc_errors:ongoing[1h]) == 1
                  , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")
                  and on (cluster, via) ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="pending"} offset 2m
                )
              )
              # Once it is firing, those conditions no longer apply.
              or ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="firing"}
            )
          )
          or (
            # holds
            0 * group by (cluster, via) (ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="firing"})
            and on (cluster, via) label_replace(label_join(
              etcd_server:requests_unseen or (
                last_over_time(etcd_server:cluster_unseen[5m])
                # clears
                unless etcd_server:grpc_errors:ratio5m <= 0.0144
              )
            , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")
          )
        for: 2m
        labels: {severity: critical, origin: native, kind: grpc_error_budget_burn, type: errors}
        annotations:
          summary: 'Requests to etcd cluster {{ $labels.cluster }} are failing.'
          description: >-
            {{ if $value }}In the last five minutes, {{ $value | printf "%.3g" | humanizePercentage }} of the requests to
            {{ $labels.cluster }} failed. The objective allows 0.1%{{ else }}{{ $labels.cluster }} cannot be measured right now. The alert keeps firing until recovery is
            confirmed{{ end }}.
          resolved: 'Too many requests to etcd cluster {{ $labels.cluster }} were failing.'
          command: etcd-monitor diagnose
          run_on: any etcd host in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

  # Requests over hours.
  - name: etcd-native-requests-trends
    interval: 1m
    rules:
      # 5 % of the error budget in six hours, or 10 % in a day, if requests have been recorded for
      # that long.
      - record: etcd_server:grpc_errors:slow_burn
        expr: >-
          (
            sum_over_time(etcd_server:grpc_errors:rate5m[30m]) / on (cluster, job, via) sum_over_time(etcd_server:grpc_requests:rate5m[30m]) > 0.006
            and sum_over_time(etcd_server:grpc_errors:rate5m[6h]) / on (cluster, job, via) sum_over_time(etcd_server:grpc_requests:rate5m[6h]) > 0.006
            and on (cluster, job, via) last_over_time(etcd_server:grpc_requests:rate5m[10m] offset 6h)
          ) or (
            sum_over_time(etcd_server:grpc_errors:rate5m[2h]) / on (cluster, job, via) sum_over_time(etcd_server:grpc_requests:rate5m[2h]) > 0.003
            and sum_over_time(etcd_server:grpc_errors:rate5m[1d]) / on (cluster, job, via) sum_over_time(etcd_server:grpc_requests:rate5m[1d]) > 0.003
            and on (cluster, job, via) last_over_time(etcd_server:grpc_requests:rate5m[10m] offset 1d)
          )

      # An outage that had its own alert stays in the long windows after its repair. It
      # counts only if the failures go on.
      - alert: EtcdServerGRPCErrorsSlowBurn
        # Fires when over 0.6% of requests fail in six hours, or 0.3% in a day, and failures continue.
        expr: >-
          max by (cluster, via) (label_replace(label_join(
            etcd_server:grpc_errors:slow_burn
            and on (cluster, job, via) etcd_server:grpc_requests:rate5m > 1
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
          unless on (cluster, via) last_over_time(ALERTS{origin="native",kind=~"quorum_lost|cluster_unreachable|alarm_active",severity!="none",alertstate="firing"}[5m])
          unless on (cluster, via) (
            label_replace(label_join(
              etcd_server:grpc_errors:rate5m <= 0.003 * etcd_server:grpc_requests:rate5m
            , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")
            and on (cluster) last_over_time(ALERTS{origin=~"native|exporter",kind=~"quorum_lost|cluster_unreachable|alarm_active|network_partition|grpc_error_budget_burn",severity!="none",alertstate="firing"}[125m])
          )
        for: 15m
        labels: {severity: warning, origin: native, kind: grpc_errors_slow_burn, type: errors}
        annotations:
          summary: 'Failed requests to etcd cluster {{ $labels.cluster }} are using up the error budget.'
          description: >-
            In recent hours, {{ $value | printf "%.3g" | humanizePercentage }} of the requests to {{ $labels.cluster }}
            failed. At this rate, the month's error budget (0.1% of requests) will be used up within days.
          resolved: 'Too many requests to etcd cluster {{ $labels.cluster }} failed over several hours.'
          command: etcd-monitor diagnose
          run_on: any etcd host in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}
