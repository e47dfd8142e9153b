groups:
  # The alert that mutes the consequences of a fault.
  - name: etcd-native-causes
    rules:
      # Never sent. It is for this file what EtcdFaultKnown is for etcd-monitor.rules.yml.
      - alert: EtcdServerFaultKnown
        # Fires when another native alert is firing or has just ended, or one on slow syncs or peers is pending.
        expr: >-
          group by (cluster, via, instance, pod, member, kind, alarm, fault_severity) (label_replace(
            last_over_time(ALERTS{alertname=~"Etcd.+",origin="native",severity!="none",type!="monitoring",alertstate="firing"}[7m])
            or ALERTS{origin="native",kind=~"wal_fsync_slow|peer_round_trip_slow",severity="warning",alertstate="pending"}
            unless last_over_time(ALERTS{origin="native",kind=~"wal_fsync_slow|peer_round_trip_slow",alertstate="pending"}[1h] offset 12m)
          , "fault_severity", "$1", "severity", "(.*)"))
        labels: {severity: none, origin: native, type: monitoring}
        annotations:
          summary: 'A fault in etcd cluster {{ $labels.cluster }} has its own alert ({{ $labels.kind }}).'
          description: That alert is firing, is pending or has just resolved. Alerts on its consequences are muted.
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}
