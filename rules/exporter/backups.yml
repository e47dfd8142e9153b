groups:
  # These rules apply only if the configuration says where the backups are. If two
  # exporters disagree, the one that sees a newer backup is right: the other may be
  # reading a different directory.
  - name: etcd-monitor-backups
    rules:
      - alert: EtcdSnapshotTooOld
        # Fires when the newest backup is older than `snapshot_max_age_seconds`.
        expr: >-
          time() - max by (cluster) (last_over_time(etcd_monitor_snapshot_last_success_timestamp_seconds[15m]))
          > on (cluster) group_left () etcd_monitor:threshold{name="snapshot_max_age_seconds"}
        for: 10m
        labels: {severity: warning, origin: exporter, kind: snapshot_too_old, type: backup}
        annotations:
          summary: 'The last backup of etcd cluster {{ $labels.cluster }} is {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }} old.'
          description: >-
            ${cause}
            The backups of {{ $labels.cluster }} have stopped or are failing. A restore would lose all later changes.
          resolved: 'The last backup of etcd cluster {{ $labels.cluster }} was too old.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Since when the first backup has been awaited. It is -Inf once there was a backup or the alert
      # has fired, so that backups that vanish are not mistaken for a new cluster.
      - record: etcd_monitor:first_snapshot_awaited_timestamp_seconds
        expr: >-
          (
            -Inf * group by (cluster) (etcd_monitor_snapshots > 0 or ALERTS{alertname="EtcdSnapshotNeverTaken",alertstate="firing"} offset 1ms)
            or min by (cluster) (last_over_time(etcd_monitor:first_snapshot_awaited_timestamp_seconds[1d]))
            or time() * group by (cluster) (etcd_monitor_snapshots)
          )
          and on (cluster) last_over_time(etcd_monitor_snapshots[15m])

      # The first backup may take as long as a backup may be old, of which `for` is the last hour.
      # A location that cannot be read gets only that hour.
      - alert: EtcdSnapshotNeverTaken
        # Fires when the backups' location cannot be read, is empty again, or has stayed empty for `snapshot_max_age_seconds`.
        expr: >-
          max by (cluster) (last_over_time(etcd_monitor_snapshots[15m])
          or last_over_time(etcd_monitor_snapshots_readable[15m]) == 0) == 0
          unless on (cluster) (
            time() - etcd_monitor:first_snapshot_awaited_timestamp_seconds
            < on (cluster) etcd_monitor:threshold{name="snapshot_max_age_seconds"} - 3600
          )
        for: 1h
        labels: {severity: warning, origin: exporter, kind: snapshot_never_taken, type: backup}
        annotations:
          summary: 'No backup was found for etcd cluster {{ $labels.cluster }}.'
          description: >-
            ${cause}
            The configured backup location for {{ $labels.cluster }} is empty or cannot be read.
          resolved: 'etcd cluster {{ $labels.cluster }} had no known backup.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Not every backup has to be tested, but one in seven must be. If there has been
      # no backup since the last test, the two alerts above fire instead.
      - alert: EtcdSnapshotUnproven
        # Fires when no backup has passed a test restore, or none for seven times `snapshot_max_age_seconds`.
        expr: >-
          (
            max by (cluster) (last_over_time(etcd_monitor_snapshots_proven[15m])) == 0
            and on (cluster) last_over_time(etcd_monitor_snapshots[15m]) > 0
          ) or (
            max by (cluster) (last_over_time(etcd_monitor_snapshots_unread{reason="record"}[15m]))
            unless on (cluster) last_over_time(etcd_monitor_snapshots_proven[15m])
          ) or (
            time() - (
              max by (cluster) (last_over_time(etcd_monitor_snapshot_last_proven_timestamp_seconds[15m]))
              < max by (cluster) (last_over_time(etcd_monitor_snapshot_last_success_timestamp_seconds[15m]))
            ) > on (cluster) 7 * etcd_monitor:threshold{name="snapshot_max_age_seconds"}
          )
        for: 1h
        labels: {severity: warning, origin: exporter, kind: snapshot_unproven, type: backup}
        annotations:
          summary: 'No recent backup of etcd cluster {{ $labels.cluster }} has been tested by restoring it.'
          description: >-
            There are backups of {{ $labels.cluster }}, but none of the recent ones is known to have passed a test restore.
          resolved: 'etcd cluster {{ $labels.cluster }} had no recent backup that was known to have passed a test restore.'
          command: etcd-monitor render runbook EtcdSnapshotUnproven
          run_on: the exporter's host
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}
