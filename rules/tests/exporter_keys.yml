# A sharp fall in the number of keys, which the exporter reports for 15 minutes.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: a fall is reported at once, and for an hour
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_keys_fell{cluster="deleted",instance="a:8080",job="etcd-monitor"}', values: '0x9 1200x14 0x55'}
      # The exporter restarts and forgets the fall.
      - {series: 'etcd_monitor_cluster_keys_fell{cluster="forgotten",instance="a:8080",job="etcd-monitor"}', values: '0x9 1x1 stale _ 0x66'}
      - {series: 'etcd_monitor_cluster_keys_fell{cluster="steady",instance="a:8080",job="etcd-monitor"}', values: '0x80'}
      - {series: 'etcd_monitor_cluster_keys_fell{cluster="unread",instance="a:8080",job="etcd-monitor"}', values: '0x9 stale _x70'}
    promql_expr_test:
      - eval_time: 9m
        expr: ALERTS{alertname="EtcdKeysFell",alertstate="firing"}
        exp_samples: []
      - eval_time: 10m
        expr: ALERTS{alertname="EtcdKeysFell",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdKeysFell",alertstate="firing",cluster="deleted",severity="warning",origin="exporter",kind="keys_fell",type="data_consistency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdKeysFell",alertstate="firing",cluster="forgotten",severity="warning",origin="exporter",kind="keys_fell",type="data_consistency"}'}
      - eval_time: 55m
        expr: ALERTS{alertname="EtcdKeysFell",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdKeysFell",alertstate="firing",cluster="deleted",severity="warning",origin="exporter",kind="keys_fell",type="data_consistency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdKeysFell",alertstate="firing",cluster="forgotten",severity="warning",origin="exporter",kind="keys_fell",type="data_consistency"}'}
      - eval_time: 68m
        expr: ALERTS{alertname="EtcdKeysFell",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdKeysFell",alertstate="firing",cluster="deleted",severity="warning",origin="exporter",kind="keys_fell",type="data_consistency"}'}
      - eval_time: 70m
        expr: ALERTS{alertname="EtcdKeysFell",alertstate="firing"}
        exp_samples: []
