groups:
  - name: etcd-monitor-thresholds
    rules:
      # The limits of each cluster. If exporters disagree, the largest value counts.
      - record: etcd_monitor:threshold
        expr: max by (cluster, name) (last_over_time(etcd_monitor_threshold[3m]))
