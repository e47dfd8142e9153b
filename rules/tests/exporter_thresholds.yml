rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 30s

tests:
  - name: the largest limit of any exporter applies, and outlasts lost scrapes
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.4x5'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_latency_seconds",instance="b:8080",job="etcd-monitor"}', values: '0.2x5'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="watchers",instance="a:8080",job="etcd-monitor"}', values: '10x5'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="watchers",instance="b:8080",job="etcd-monitor"}', values: '30x5'}
      - {series: 'etcd_monitor_threshold{cluster="dev",name="watchers",instance="a:8080",job="etcd-monitor"}', values: '50x5'}
    promql_expr_test:
      - eval_time: 7m30s
        expr: etcd_monitor:threshold
        exp_samples:
          - {value: 0.4, labels: 'etcd_monitor:threshold{cluster="prod",name="max_latency_seconds"}'}
          - {value: 30, labels: 'etcd_monitor:threshold{cluster="prod",name="watchers"}'}
          - {value: 50, labels: 'etcd_monitor:threshold{cluster="dev",name="watchers"}'}
      - {eval_time: 8m30s, expr: 'etcd_monitor:threshold', exp_samples: []}
