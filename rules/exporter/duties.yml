groups:
  # What the exporter does besides monitoring.
  - name: etcd-monitor-duties
    rules:
      # The stored history, which survives a restart of the exporter. These series exist
      # only if it is written to a database.
      - alert: EtcdMonitorStorageFailing
        # Fires when writes to the history fail.
        expr: >-
          etcd_monitor:exporter_audience and on (job, instance) last_over_time(etcd_monitor_storage_up[3m]) == 0
          or on (job, instance) group by (job, instance) (last_over_time(etcd_monitor_storage_up[3m]) == 0)
        for: 10m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: storage_failing, type: monitoring}
        annotations:
          summary: 'etcd-monitor {{ $labels.instance }} cannot write history to its database.'
          description: >-
            Every recent attempt by etcd-monitor {{ $labels.instance }} (job {{ $labels.job }}) to write to its
            database has failed. History is buffered in memory. Once the buffer is full, the oldest rows are lost.
          resolved: 'etcd-monitor {{ $labels.instance }} was unable to write history to its database.'
          command: journalctl -u etcd-monitor | grep 'history cannot be written' | tail -3
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: /d/etcd-monitor-cluster

      - alert: EtcdMonitorStorageDropping
        # Fires when rows of history were dropped in the last 15 minutes.
        expr: >-
          0 * etcd_monitor:exporter_audience and on (job, instance) increase(etcd_monitor_storage_dropped_rows_total[15m]) > 0
          or on (job, instance) sum by (job, instance) (max by (job, instance, kind) (increase(etcd_monitor_storage_dropped_rows_total[15m]))) > 0
        labels: {severity: warning, origin: exporter, kind: storage_dropping, type: monitoring}
        annotations:
          summary: 'etcd-monitor {{ $labels.instance }} is losing history.'
          description: >-
            etcd-monitor {{ $labels.instance }} (job {{ $labels.job }}) dropped {{ if $value }}{{ $value | printf "%.0f" }}
            {{ end }}rows of history in the last 15 minutes. Its database is accepting them too slowly or not at all.
          resolved: 'etcd-monitor {{ $labels.instance }} was losing history.'
          command: journalctl -u etcd-monitor | grep history | tail -3
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: /d/etcd-monitor-cluster

      # 512 MiB last for a day or more, even with a hundred clusters.
      - alert: EtcdMonitorStorageNearlyFull
        # Fires when less than 512 MiB is free on the history's disk.
        expr: >-
          0 * etcd_monitor:exporter_audience and on (job, instance) last_over_time(etcd_monitor_storage_free_bytes[3m]) < 536870912
          or on (job, instance) min by (job, instance) (last_over_time(etcd_monitor_storage_free_bytes[3m])) < 536870912
        for: 10m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: storage_nearly_full, type: monitoring}
        annotations:
          summary: 'The history disk of etcd-monitor {{ $labels.instance }} is nearly full.'
          description: >-
            {{ if $value }}Only {{ $value | humanize1024 }}B{{ else }}Less than 512MiB{{ end }} is free
            where etcd-monitor {{ $labels.instance }} (job {{ $labels.job }}) keeps
            its history. Once the disk is full, no more history can be stored.
          resolved: 'The history disk of etcd-monitor {{ $labels.instance }} was nearly full.'
          command: df -h /var/lib/etcd-monitor
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: /d/etcd-monitor-cluster

      # A remediation policy whose conditions are met, and which nothing is blocking.
      # These series exist only if remediation is enabled.
      - alert: EtcdRemedyProposed
        # Fires when a policy proposes a remedy.
        expr: max by (cluster, policy) (etcd_monitor_remedy_proposed or last_over_time(etcd_monitor_remedy_proposed[1m])) == 1
        for: 5m
        keep_firing_for: 3m
        labels: {severity: info, origin: exporter, kind: remedy_proposed, type: monitoring}
        annotations:
          summary: 'The {{ $labels.policy }} remediation policy proposes a remedy for etcd cluster {{ $labels.cluster }}.'
          description: >-
            The conditions of the {{ $labels.policy }} policy are met for {{ $labels.cluster }}. The cluster's status page shows
            the steps and the command that runs them.
          resolved: 'The {{ $labels.policy }} remediation policy proposed a remedy for etcd cluster {{ $labels.cluster }}.'
          command: curl -fsSG http://localhost:8080/api/v1/events -d type=remedy_proposed -d format=csv -d 'cluster={{ $labels.cluster | urlquery }}'
          run_on: the exporter's host, with https and a login if the exporter requires them
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # The policy tries again after a pause, but not for ever.
      - alert: EtcdRemedyFailed
        # Fires when a policy's last remedy has failed.
        expr: max by (cluster, policy) (etcd_monitor_remedy_failed) == 1
        keep_firing_for: 5m
        labels: {severity: warning, origin: exporter, kind: remedy_failed, type: monitoring}
        annotations:
          summary: 'The {{ $labels.policy }} remediation policy could not repair etcd cluster {{ $labels.cluster }}.'
          description: >-
            The last remedy that the {{ $labels.policy }} policy ran on {{ $labels.cluster }} failed. The cluster's status page
            shows why.
          resolved: 'The {{ $labels.policy }} remediation policy failed to repair etcd cluster {{ $labels.cluster }}.'
          command: curl -fsSG http://localhost:8080/api/v1/events -d type=remedy_failed -d format=csv -d 'cluster={{ $labels.cluster | urlquery }}'
          run_on: the exporter's host, with https and a login if the exporter requires them
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # The exporter has waited for 15 minutes already.
      - alert: EtcdLockLeftBehind
        # Fires when an operation has held the lock for 15 minutes.
        expr: max by (cluster) (etcd_monitor_operation_lock_left_behind) == 1
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: lock_left_behind, type: monitoring}
        annotations:
          summary: 'An operation has held the lock on etcd cluster {{ $labels.cluster }} for more than 15 minutes.'
          description: >-
            No other operation or remedy can start on {{ $labels.cluster }}. The cluster's status page shows who holds the
            lock, and the command that releases it if that process has crashed.
          resolved: 'An operation held the lock on etcd cluster {{ $labels.cluster }} for too long.'
          command: etcd-monitor ctl unlock --dry-run ${cluster_flags}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}
