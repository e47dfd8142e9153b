groups:
  # The exporter compares the number of keys with keys_fall_ratio and keys_fall_min, and
  # reports a fall for 15 minutes. The range extends that to an hour, even across a restart.
  # There is no `for`, because Kubernetes compacts the deleted keys after five minutes.
  - name: etcd-monitor-keys
    rules:
      - alert: EtcdKeysFell
        # Fires when at least `keys_fall_ratio` of the keys, and `keys_fall_min` of them, have vanished within minutes.
        expr: max by (cluster) (max_over_time(etcd_monitor_cluster_keys_fell[45m])) > 0
        labels: {severity: warning, origin: exporter, kind: keys_fell, type: data_consistency}
        annotations:
          summary: 'The number of keys in etcd cluster {{ $labels.cluster }} has dropped sharply.'
          description: >-
            {{ $labels.cluster }} lost {{ $value | printf "%.0f" }} keys within minutes. If they were deleted by mistake,
            save a snapshot now: they stay in the history only until the next compaction. If the cluster has lost its data,
            only a backup has them.
          resolved: 'The number of keys in etcd cluster {{ $labels.cluster }} dropped sharply. The alert has expired, but the keys may still be missing.'
          command: etcd-monitor ctl snapshot save etcd-backups/ ${cluster_flags}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}
