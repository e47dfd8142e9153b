groups:
  # Requests of real clients, and those of them that etcd failed to serve.
  - name: etcd-monitor-requests
    rules:
      - record: etcd_monitor:grpc_requests:rate5m
        expr: sum by (cluster) (max by (cluster, member) (rate(etcd_monitor_member_requests_total[5m])))
      - record: etcd_monitor:grpc_errors:rate5m
        expr: sum by (cluster) (max by (cluster, member) (rate(etcd_monitor_member_request_errors_total[5m])))
      - record: etcd_monitor:grpc_errors:ratio5m
        expr: etcd_monitor:grpc_errors:rate5m / etcd_monitor:grpc_requests:rate5m

      # Clusters with a member whose requests were counted in the last hour, and are not now, although it
      # is not down. They may be the ones that fail.
      - record: etcd_monitor:requests_unseen
        expr: >-
          group by (cluster) (
            last_over_time(etcd_monitor_member_requests_total[1h])
            and on (cluster, member) (etcd_monitor_member_up or etcd_monitor_member_digest_error)
            unless on (cluster, member) etcd_monitor_member_requests_total
            unless on (cluster, member) max by (cluster, member) (etcd_monitor_member_up) == 0
          )

      # Whether requests failed at half the rate that pages, or more, in the last two minutes, 1 or 0.
      - record: etcd_monitor:grpc_errors:ongoing
        expr: >-
          sum by (cluster) (max by (cluster, member) (rate(etcd_monitor_member_request_errors_total[2m])))
          > bool on (cluster) 7.2 * 0.001 * etcd_monitor:grpc_requests:rate5m
          unless on (cluster) etcd_monitor:requests_unseen

      # There are enough requests and enough history, and no outage page already reports that requests
      # are failing. With hardly any traffic, the ratio is noise. A single episode that ends before the
      # page fires is ignored.
      - record: etcd_monitor:requests_conclusive
        expr: >-
          etcd_monitor:grpc_requests:rate5m > 1
          and on (cluster) last_over_time(etcd_monitor:grpc_requests:rate5m[10m] offset 30m)
          unless on (cluster) ALERTS{alertname=~"EtcdQuorumLost|EtcdClusterUnreachable|EtcdAlarmActive",alertstate="firing"}
          unless on (cluster) (
            etcd_monitor:grpc_errors:ongoing == 0 and resets(etcd_monitor:grpc_errors:ongoing[1h]) == 1
            and on (cluster) ALERTS{alertname="EtcdGRPCErrorBudgetBurn",alertstate="pending",severity="critical"} offset 2m
          )

      # The objective and the windows are those of EtcdLatencySLOBurn.
      # Tested in rules/tests/exporter_requests.yml.
      - alert: EtcdGRPCErrorBudgetBurn
        # Fires when over 1.44 % of the requests fail, over both one hour and five minutes.
        expr: |-
          # starts
          (
            max by (cluster) (
              sum_over_time(etcd_monitor:grpc_errors:rate5m[1h]) / sum_over_time(etcd_monitor:grpc_requests:rate5m[1h]) > 14.4 * 0.001
              and etcd_monitor:grpc_errors:ratio5m > 14.4 * 0.001
            )
            # The page needs conclusive requests to start, but not to continue.
            and on (cluster) (etcd_monitor:requests_conclusive or ALERTS{alertname="EtcdGRPCErrorBudgetBurn",alertstate="firing",severity="critical"})
          )
          or (
            # holds
            0 * group by (cluster) (ALERTS{alertname="EtcdGRPCErrorBudgetBurn",alertstate="firing",severity="critical"})
            and on (cluster) (last_over_time(etcd_monitor:cluster_unseen[5m]) or last_over_time(etcd_monitor_member_digest_error[5m]))
            # clears
            unless on (cluster) (etcd_monitor:grpc_errors:ratio5m <= 14.4 * 0.001 unless on (cluster) (etcd_monitor:requests_unseen or etcd_monitor:cluster_unseen))
          )
        for: 2m
        labels: {severity: critical, origin: exporter, kind: grpc_error_budget_burn, type: errors}
        annotations:
          summary: 'Requests to etcd cluster {{ $labels.cluster }} are failing.'
          description: >-
            ${cause}
            {{ if $value }}In the last hour, {{ $value | printf "%.3g" | humanizePercentage }} of the requests to
            {{ $labels.cluster }} failed. The objective allows 0.1%{{ else }}{{ $labels.cluster }} cannot be measured right now.
            The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'Too many requests to etcd cluster {{ $labels.cluster }} were failing.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # The configured limit, independent of the objective.
      - record: etcd_monitor:grpc_errors_high
        expr: >-
          etcd_monitor:grpc_errors:ratio5m > on (cluster) etcd_monitor:threshold{name="max_error_ratio"}
          and on (cluster) etcd_monitor:grpc_requests:rate5m > 1
      # A fault can exceed a very low limit without counting as ongoing.
      - record: etcd_monitor:grpc_errors_high:ongoing
        expr: >-
          etcd_monitor:grpc_errors:ongoing and on (cluster) etcd_monitor:grpc_errors_high
          and on (cluster) etcd_monitor:threshold{name="max_error_ratio"} > 7.2 * 0.001
      - alert: EtcdGRPCErrorBudgetBurn
        # Fires when more than `max_error_rate` of the requests fail over five minutes.
        expr: |-
          etcd_monitor:grpc_errors_high
          # A single episode ended before the alert was due.
          unless on (cluster) (
            etcd_monitor:grpc_errors_high:ongoing == 0 and etcd_monitor:grpc_errors_high:ongoing offset 5m
            and resets(etcd_monitor:grpc_errors_high:ongoing[15m]) == 1
            and sum_over_time(etcd_monitor:grpc_errors_high:ongoing[15m]) <= count_over_time(etcd_monitor:grpc_errors_high:ongoing[5m])
          )
        for: 5m
        labels: {severity: warning, origin: exporter, kind: grpc_error_budget_burn, type: errors}
        annotations:
          summary: 'Too many requests to etcd cluster {{ $labels.cluster }} are failing.'
          description: >-
            ${cause}
            In the last five minutes, {{ $value | printf "%.3g" | humanizePercentage }} of the requests to
            {{ $labels.cluster }} failed{{ range printf "etcd_monitor:threshold{cluster=%q,name=\"max_error_ratio\"}"
            $labels.cluster | query }}; the limit is {{ .Value | humanizePercentage }}{{ end }}.
          resolved: 'Too many requests to etcd cluster {{ $labels.cluster }} were failing.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

  # Requests over hours.
  - name: etcd-monitor-requests-trends
    interval: 1m
    rules:
      # 5 % of the error budget in six hours, or 10 % in a day.
      - record: etcd_monitor:grpc_errors:slow_burn
        expr: >-
          sum_over_time(etcd_monitor:grpc_errors:rate5m[6h]) / sum_over_time(etcd_monitor:grpc_requests:rate5m[6h]) > 6 * 0.001
          and sum_over_time(etcd_monitor:grpc_errors:rate5m[30m]) / sum_over_time(etcd_monitor:grpc_requests:rate5m[30m]) > 6 * 0.001
          or sum_over_time(etcd_monitor:grpc_errors:rate5m[1d]) / sum_over_time(etcd_monitor:grpc_requests:rate5m[1d]) > 3 * 0.001
          and sum_over_time(etcd_monitor:grpc_errors:rate5m[2h]) / sum_over_time(etcd_monitor:grpc_requests:rate5m[2h]) > 3 * 0.001

      # An outage that had its own alert stays in the long windows after its repair. It
      # counts only if the failures go on.
      - alert: EtcdGRPCErrorsSlowBurn
        # Fires when over 0.6 % of the requests fail over six hours, or 0.3 % over a day, and still do.
        expr: >-
          etcd_monitor:grpc_errors:slow_burn
          and on (cluster) etcd_monitor:grpc_requests:rate5m > 1
          and on (cluster) last_over_time(etcd_monitor:grpc_requests:rate5m[10m] offset 3h)
          unless on (cluster) (
            etcd_monitor:grpc_errors:ratio5m <= 3 * 0.001
            and on (cluster) last_over_time(ALERTS{origin="exporter",kind=~"quorum_lost|cluster_unreachable|alarm_active|network_partition|grpc_error_budget_burn",severity!="none",alertstate="firing"}[125m])
          )
        for: 15m
        labels: {severity: warning, origin: exporter, kind: grpc_errors_slow_burn, type: errors}
        annotations:
          summary: 'Failed requests to etcd cluster {{ $labels.cluster }} are using up the error budget.'
          description: >-
            In recent hours, {{ $value | printf "%.3g" | humanizePercentage }} of the requests to {{ $labels.cluster }}
            failed. The objective allows 0.1%.
          resolved: 'Too many requests to etcd cluster {{ $labels.cluster }} failed over several hours.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}
