groups:
  # Certificates that endpoints present, and the exporter's own. The limits leave
  # time first for automatic renewal, then for a person to step in.
  - name: etcd-monitor-certificates
    rules:
      # The range equals that of the page. Otherwise this warning would be sent when the page ends
      # and stops muting it.
      - alert: EtcdCertificateExpiring
        # Fires when a certificate expires within `certificate_warning_seconds`.
        expr: >-
          min by (cluster, endpoint, file, subject) (label_replace(label_join(
            last_over_time(etcd_monitor_certificate_not_after_timestamp_seconds[12m])
          , "was", "", "endpoint"), "endpoint", "$1", "exported_endpoint", "(.+)")) - time()
          < on (cluster) group_left () etcd_monitor:threshold{name="certificate_warning_seconds"}
        for: 1h
        labels: {severity: warning, origin: exporter, kind: certificate_expiring, type: certificate}
        annotations:
          summary: 'A certificate for etcd cluster {{ $labels.cluster }} {{ if lt $value 0.0 }}has expired{{ else }}expires in {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }}{{ end }}.'
          description: >-
            ${cause_of_certificate}
            Renew {{ $labels.subject }} ({{ or $labels.file $labels.endpoint }}) for {{ $labels.cluster }}.
          resolved: 'A certificate for etcd cluster {{ $labels.cluster }} was about to expire, or had expired.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # The range is short enough to end the page within a quarter of an hour after a member is
      # removed.
      # Tested in rules/tests/exporter_certificates.yml.
      - alert: EtcdCertificateExpiring
        # Fires when a certificate expires within `certificate_critical_seconds`.
        expr: |-
          # starts
          # The time left is below the critical limit. No other page foresees this outage, so without the limit's
          # series, its default applies.
          min by (cluster, endpoint, file, subject) (label_replace(label_join(
            last_over_time(etcd_monitor_certificate_not_after_timestamp_seconds[12m])
          , "was", "", "endpoint"), "endpoint", "$1", "exported_endpoint", "(.+)")) - time()
          < on (cluster) group_left () (
            etcd_monitor:threshold{name="certificate_critical_seconds"} or on (cluster) 172800 * group by (cluster) (etcd_monitor_cluster_up)
          )
          # The page does not start if another file or subject has taken the certificate's place by then.
          unless on (cluster, endpoint, file, subject) (
            label_replace(label_join(
              last_over_time(etcd_monitor_certificate_not_after_timestamp_seconds[12m])
              and ignoring (file, subject) last_over_time(etcd_monitor_certificate_not_after_timestamp_seconds[2m])
              unless on (cluster, endpoint, exported_endpoint, file, subject) last_over_time(etcd_monitor_certificate_not_after_timestamp_seconds[2m])
            , "was", "", "endpoint"), "endpoint", "$1", "exported_endpoint", "(.+)")
            and on (cluster, endpoint, file, subject) ALERTS{alertname="EtcdCertificateExpiring",alertstate="pending",severity="critical"} offset 10m
            unless on (cluster, endpoint, file, subject) ALERTS{alertname="EtcdCertificateExpiring",alertstate="firing",severity="critical"}
          )
          or (
            # holds
            0 * group by (cluster, endpoint, file, subject) (ALERTS{alertname="EtcdCertificateExpiring",alertstate="firing",severity="critical"})
            and on (cluster, endpoint) last_over_time(etcd_monitor:endpoint_unseen[3m])
            # clears
            unless on (cluster, endpoint, file) (
              # Both the certificate and its limit are known again.
              label_replace(label_join(etcd_monitor_certificate_not_after_timestamp_seconds, "was", "", "endpoint"), "endpoint", "$1", "exported_endpoint", "(.+)")
              and on (cluster) etcd_monitor:threshold{name="certificate_critical_seconds"}
            )
          )
        for: 10m
        labels: {severity: critical, origin: exporter, kind: certificate_expiring, type: certificate}
        annotations:
          summary: 'A certificate for etcd cluster {{ $labels.cluster }} {{ if lt $value 0.0 }}has expired{{ else if $value }}expires in {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }}{{ else }}was about to expire when it was last seen{{ end }}.'
          description: >-
            ${cause_of_certificate}
            TLS connections fail once a certificate has expired. Renew {{ $labels.subject }}
            ({{ or $labels.file $labels.endpoint }}) for {{ $labels.cluster }}.
          resolved: 'A certificate for etcd cluster {{ $labels.cluster }} was about to expire, or had expired.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}
