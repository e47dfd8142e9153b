groups:
  # Latency and availability as measured by the exporter's probes: about one read of
  # each kind per second and member, plus writes if they are enabled. Probes run
  # even when clients are idle, so there is always data.
  - name: etcd-monitor-probes
    rules:
      # The second operand is for a Prometheus that stores only native histograms.
      - record: etcd_monitor:probe_latency_seconds:p99
        expr: >-
          histogram_quantile(0.99, sum by (cluster, member, op, le) (rate(etcd_monitor_probe_duration_seconds_bucket[5m]))) >= 0
          or histogram_quantile(0.99, sum by (cluster, member, op) (rate(etcd_monitor_probe_duration_seconds[5m])))
      - record: etcd_monitor:probes_answered:rate5m
        expr: sum by (cluster, member, op) (rate(etcd_monitor_probes_answered_total[5m]))
      - record: etcd_monitor:probes_slow:rate5m
        expr: sum by (cluster, member, op) (rate(etcd_monitor_probes_slow_total[5m]))
      # Missing permissions or a wrong CA are problems of our configuration, not
      # failures of etcd.
      - record: etcd_monitor:probes_failed:rate5m
        expr: >-
          sum by (cluster, member, op) (rate(etcd_monitor_probe_errors_total{
            reason!~"auth|denied|dns|tls|tls_unknown_ca|tls_name_mismatch|tls_client_cert_rejected|unimplemented|wrong_member"
          }[5m]))
          or on (cluster, member, op) etcd_monitor:probes_answered:rate5m * 0
      - record: etcd_monitor:probes:rate5m
        expr: >-
          (etcd_monitor:probes_answered:rate5m or etcd_monitor:probes_failed:rate5m * 0)
          + on (cluster, member, op) etcd_monitor:probes_failed:rate5m
      # The failures of a member that was down do not count while a majority was up. In a
      # rolling restart every member has some, although clients could always use the others.
      # The ranges cover the range of the rate, plus the scrape before it. While all members are
      # down, there is no count of voters, so a restart of the only member is ignored too. The
      # resets() condition keeps a crash loop from being ignored in the same way.
      - record: etcd_monitor:probes_bad:rate5m
        expr: |-
          (etcd_monitor:probes_slow:rate5m or etcd_monitor:probes_failed:rate5m * 0)
          + on (cluster, member, op) (
            (
              etcd_monitor:probes_failed:rate5m
              # The member was down while a majority was up.
              unless on (cluster, member) (
                min_over_time(etcd_monitor_member_up[8m]) == 0
                and on (cluster) (
                  min_over_time(etcd_monitor_cluster_voters_up[8m]) >= min_over_time(etcd_monitor_cluster_quorum_size[8m])
                  unless resets(etcd_monitor_cluster_up[30m]) >= 4
                )
              )
            )
            # Ignored failures count as 0.
            or etcd_monitor:probes_failed:rate5m * 0
          )

      # The fraction of probes that were slow or failed, for the median member: clients
      # can switch to another member. One slow or dead member has its own alerts;
      # once half of them are affected, the service is.
      - record: etcd_monitor:probes_bad:ratio5m
        expr: >-
          quantile by (cluster, op) (0.5,
          etcd_monitor:probes_bad:rate5m / etcd_monitor:probes:rate5m)
      - record: etcd_monitor:probes_bad:ratio30m
        expr: >-
          quantile by (cluster, op) (0.5,
          sum_over_time(etcd_monitor:probes_bad:rate5m[30m]) / sum_over_time(etcd_monitor:probes:rate5m[30m]))

      # This is per member, to distinguish one slow member from a slow cluster. With only one probe
      # every ten seconds, the 99th percentile is a single sample, so at least two must be slow.
      # Interpolation can lift the percentile above a limit that lies inside a bucket, so some probes
      # must really be slow. A percentile beyond the last bucket is reported as its bound, 5 s.
      # The timeouts of a member that was down raise its percentile, but must not fire the alert.
      - record: etcd_monitor:probe_latency_high
        expr: >-
          (
            etcd_monitor:probe_latency_seconds:p99 > on (cluster) group_left () etcd_monitor:threshold{name="max_latency_seconds"}
            or etcd_monitor:probe_latency_seconds:p99 >= 5
          )
          and on (cluster, member, op) (etcd_monitor:probes_answered:rate5m >= 0.12 or etcd_monitor:probes_slow:rate5m > 1.5 / 300)
          unless on (cluster, member, op) etcd_monitor:probes_slow:rate5m < 0.001 * etcd_monitor:probes_answered:rate5m
          unless on (cluster, member, op) (etcd_monitor:probes_bad:rate5m < 0.01 * etcd_monitor:probes:rate5m and etcd_monitor:probes_failed:rate5m > 0)
          unless on (cluster, member) max_over_time(etcd_monitor_member_defrag_inflight[10m]) == 1
      - record: etcd_monitor:probe_latency_high:ongoing
        expr: >-
          sum by (cluster, member, op) (rate(etcd_monitor_probes_slow_total[2m]) or rate(etcd_monitor_probe_errors_total{reason="timeout"}[2m]))
          > bool on (cluster, member, op) 0.01 * etcd_monitor:probes:rate5m
          and on (cluster, member, op) etcd_monitor:probe_latency_high
      - alert: EtcdProbeLatencyHigh
        # Fires when the 99th percentile of a member's probes over five minutes exceeds `max_latency_ms`.
        expr: |-
          etcd_monitor:probe_latency_high
          # A single episode ended before the alert was due.
          unless on (cluster, member, op) (
            etcd_monitor:probe_latency_high:ongoing == 0 and etcd_monitor:probe_latency_high:ongoing offset 5m
            and resets(etcd_monitor:probe_latency_high:ongoing[15m]) == 1
            and sum_over_time(etcd_monitor:probe_latency_high:ongoing[15m]) <= count_over_time(etcd_monitor:probe_latency_high:ongoing[5m])
          )
        for: 5m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: latency_high, type: high_latency}
        annotations:
          summary: '{{ with $labels.member }}Member {{ . }} of {{ end }}etcd cluster {{ $labels.cluster }} is slow ({{ $labels.op }}).'
          description: >-
            ${cause_of_member}
            The 99th percentile latency of {{ $labels.op }} probes{{ with $labels.member }} through {{ . }}{{ end }} in {{ $labels.cluster }} is
            {{ $value | printf "%.3g" | humanizeDuration }}{{ range printf
            "etcd_monitor:threshold{cluster=%q,name=\"max_latency_seconds\"}" $labels.cluster | query }}; the limit is
            {{ .Value | humanizeDuration }}{{ end }}.
          resolved: '{{ with $labels.member }}Member {{ . }} of {{ end }}etcd cluster {{ $labels.cluster }} was slow ({{ $labels.op }}).'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Objective: 99.9 % of probes within the limit, over 30 days. At 14.4 times the allowed
      # failure rate, the error budget is gone in two days; at 6 times, in five. The short window
      # ends the alert soon after the problem does.
      - record: etcd_monitor:probes_bad:fast_burn
        expr: >-
          quantile by (cluster, op) (0.5, sum_over_time(etcd_monitor:probes_bad:rate5m[1h]) / sum_over_time(etcd_monitor:probes:rate5m[1h])) > 14.4 * 0.001
          and on (cluster, op) etcd_monitor:probes_bad:ratio5m > 14.4 * 0.001

      # Whether probes were slow or failed in the last two minutes, 1 or 0. Each fall to 0 marks the
      # end of an episode.
      - record: etcd_monitor:probes_bad:ongoing
        expr: |-
          # One stray probe is not an episode.
          0 * (max by (cluster, op) (etcd_monitor:probes_bad:rate5m) < 1.5 / 300)
          # Probes are failing.
          or group by (cluster, op) (
            rate(etcd_monitor_probe_errors_total[2m]) > 0 and on (cluster, member, op) etcd_monitor:probes_bad:rate5m > 0
          )
          # More than one in a hundred is slow.
          or sum by (cluster, op) (rate(etcd_monitor_probes_slow_total[2m])) > bool 0.01 * sum by (cluster, op) (rate(etcd_monitor_probes_answered_total[2m]))

      # There are enough probes and enough history, and no outage page already reports that requests
      # are failing.
      - record: etcd_monitor:probes_conclusive
        expr: |-
          sum by (cluster, op) (etcd_monitor:probes:rate5m) >= 0.02
          and on (cluster, op) last_over_time(etcd_monitor:probes_bad:ratio5m[10m] offset 30m)
          unless on (cluster) ALERTS{alertname=~"EtcdQuorumLost|EtcdClusterUnreachable|EtcdAlarmActive",alertstate="firing"}
          # A single episode that ends before the page fires is ignored.
          unless on (cluster, op) (
            etcd_monitor:probes_bad:ongoing == 0 and resets(etcd_monitor:probes_bad:ongoing[1h]) == 1
            and etcd_monitor:probes_bad:fast_burn offset 2m
          )
          # So are restarts.
          unless on (cluster, op) (
            quantile by (cluster, op) (0.5,
              (etcd_monitor:probes_bad:rate5m - etcd_monitor:probes_restart:rate5m) / etcd_monitor:probes:rate5m
            ) <= 14.4 * 0.001
            and on (cluster, op) etcd_monitor:probes_bad:fast_burn offset 2m
          )

      # Tested in rules/tests/exporter_latency_burn.yml.
      - alert: EtcdLatencySLOBurn
        # Fires when over 1.44 % of the median member's probes fail or exceed `max_latency_ms`, over both one hour and five minutes.
        expr: |-
          # starts
          (
            max by (cluster, op) (etcd_monitor:probes_bad:fast_burn)
            # The page needs conclusive probes to start, but not to continue.
            and on (cluster, op) (etcd_monitor:probes_conclusive or ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing",severity="critical"})
          )
          or (
            # holds
            0 * group by (cluster, op) (ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing",severity="critical"})
            and on (cluster) last_over_time(etcd_monitor:cluster_unseen[5m])
            # clears
            unless on (cluster, op) (etcd_monitor:probes_bad:ratio5m <= 14.4 * 0.001 unless on (cluster) etcd_monitor:cluster_unseen)
          )
        for: 2m
        labels: {severity: critical, origin: exporter, kind: latency_slo_burn, type: high_latency}
        annotations:
          summary: 'Many requests to etcd cluster {{ $labels.cluster }} are slow or failing ({{ $labels.op }}).'
          description: >-
            ${cause}
            {{ if $value }}In the last hour, {{ $value | printf "%.3g" | humanizePercentage }} of probes to
            {{ $labels.cluster }} failed or were slow. The objective allows 0.1%{{ else }}{{ $labels.cluster }} cannot be
            measured right now. The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'Too many {{ $labels.op }} probes of etcd cluster {{ $labels.cluster }} were slow or failed.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

  # Probes over hours.
  - name: etcd-monitor-probes-trends
    interval: 1m
    rules:
      - record: etcd_monitor:probes_bad:ratio6h
        expr: >-
          quantile by (cluster, op) (0.5,
          sum_over_time(etcd_monitor:probes_bad:rate5m[6h]) / sum_over_time(etcd_monitor:probes:rate5m[6h]))

      # An outage that had its own alert stays in the long windows after its repair. It
      # counts only if the failures go on. A single restart of each member does not count either.
      - alert: EtcdLatencySLOBurn
        # Fires when over 0.6 % of the median member's probes fail or exceed `max_latency_ms`, over both six hours and 30 minutes.
        expr: >-
          etcd_monitor:probes_bad:ratio6h > 6 * 0.001
          and on (cluster, op) etcd_monitor:probes_bad:ratio30m > 6 * 0.001
          and on (cluster, op) sum by (cluster, op) (etcd_monitor:probes:rate5m) >= 0.02
          and on (cluster, op) last_over_time(etcd_monitor:probes_bad:ratio5m[10m] offset 3h)
          unless on (cluster, op) (
            etcd_monitor:probes_bad:ratio5m <= 6 * 0.001
            and on (cluster) last_over_time(ALERTS{origin="exporter",kind=~"quorum_lost|cluster_unreachable|alarm_active|network_partition|latency_high|wal_fsync_slow|peer_round_trip_slow",severity!="none",alertstate="firing"}[35m])
          )
          unless on (cluster, op) (
            etcd_monitor:probes_bad_without_restart:ratio30m <= 6 * 0.001
            and on (cluster, op) min_over_time(etcd_monitor:probes_bad:ratio30m[15m]) > 6 * 0.001
          )
        for: 15m
        labels: {severity: warning, origin: exporter, kind: latency_slo_burn, type: high_latency}
        annotations:
          summary: 'In recent hours, too many requests to etcd cluster {{ $labels.cluster }} were slow or failed ({{ $labels.op }}).'
          description: >-
            ${cause}
            In the last six hours, {{ $value | printf "%.3g" | humanizePercentage }} of probes to {{ $labels.cluster }}
            failed or were slow. The objective allows 0.1%.
          resolved: 'Too many {{ $labels.op }} probes of etcd cluster {{ $labels.cluster }} were slow or failed.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}
