groups:
  # Findings that have no alert of their own, and the alert that mutes the consequences of a fault.
  - name: etcd-monitor-causes
    rules:
      # Findings that another alert already names as its cause.
      - record: etcd_monitor:finding_reported
        expr: >-
          group by (cluster, code, member) (
            (
              last_over_time(etcd_monitor_cluster_finding{code=~"certificate_.+|login_rejected|peer_port_closed|status_denied"}[3m])
              and on (cluster) (
                ALERTS{origin="exporter",kind=~"quorum_lost|cluster_unreachable|quorum_unknown|network_partition|member_unstarted|connections_failing",severity!="none"}
                or (ALERTS{alertname="EtcdMemberDown"} and on (cluster, member) etcd_monitor_member_unreachable{reason=~"tls.*"})
              )
            ) or (
              last_over_time(etcd_monitor_cluster_finding{code="member_unconfirmed"}[3m])
              and on (cluster) ALERTS{alertname="EtcdNoFaultTolerance"}
            )
          )

      # Findings that have no alert of their own. If another alert already reports the finding,
      # this one does not start, but it does continue if it is already firing.
      # `make generate` copies the codes from the catalogue of checks.
      - alert: EtcdFindingPersists
        # Fires when a check reports a warning that no other alert covers.
        expr: >-
          group by (cluster, code, member) (last_over_time(etcd_monitor_cluster_finding{
            severity="warning",
            code=~"backups_endangered|certificate_other_ca|certificate_wrong_name|certificate_wrong_usage|hash_denied|login_rejected|login_unanswered|member_unconfirmed|peer_port_closed|release_loses_data|status_denied|too_old_for_kubernetes"
          }[3m]))
          unless on (cluster, code, member) (
            etcd_monitor:finding_reported
            unless on (cluster, code, member) ALERTS{alertname="EtcdFindingPersists",alertstate="firing"}
          )
        for: 10m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: finding_persists, type: cluster_health}
        annotations:
          summary: 'etcd cluster {{ $labels.cluster }} has a persistent {{ $labels.code }} finding.'
          description: >-
            ${cause_of_finding}
            {{ $labels.code }} persists{{ with $labels.member }} on {{ . }}{{ end }} in
            {{ $labels.cluster }}.
          resolved: 'etcd cluster {{ $labels.cluster }} had a persistent {{ $labels.code }} finding.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Never sent. Alertmanager mutes warnings by the `kind` label of their cause. This alert
      # copies the kind of the other alerts and extends it in time, because a consequence stays
      # in a five-minute range after its cause has ended, and may fire before a cause with a long
      # `for`. A pending cause counts only for its first twelve minutes. Otherwise one that never
      # fires could mute warnings for ever.
      - alert: EtcdFaultKnown
        # Fires when another alert is firing, or was in the last seven minutes.
        expr: >-
          group by (cluster, member, kind, alarm, fault_severity) (label_replace(
            last_over_time(ALERTS{alertname=~"Etcd.+",origin="exporter",severity!="none",type!="monitoring",alertstate="firing"}[7m])
            or ALERTS{origin="exporter",kind=~"wal_fsync_slow|peer_round_trip_slow|member_unstarted",severity="warning",alertstate="pending"}
            unless last_over_time(ALERTS{origin="exporter",kind=~"wal_fsync_slow|peer_round_trip_slow|member_unstarted",alertstate="pending"}[1h] offset 12m)
          , "fault_severity", "$1", "severity", "(.*)"))
        labels: {severity: none, origin: exporter, type: monitoring}
        annotations:
          summary: 'A fault in etcd cluster {{ $labels.cluster }} has its own alert ({{ $labels.kind }}).'
          description: That alert is firing, is pending or has just resolved. Alerts on its consequences are muted.
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}
