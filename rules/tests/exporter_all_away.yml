# An exporter that is down for longer than the rules look back.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 4m

tests:
  - name: an exporter that is down pages for more than a day, and one that has vanished for a day
    interval: 4m
    input_series:
      - {series: 'up{instance="a:8080",job="etcd-monitor"}', values: '1x3 0x450'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor",version="1.0.0"}', values: '1x3 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x3 stale'}
      - {series: 'up{instance="b:8080",job="etcd-monitor"}', values: '1x453'}
      - {series: 'etcd_monitor_build_info{instance="b:8080",job="etcd-monitor",version="1.0.0"}', values: '1x453'}
      - {series: 'etcd_monitor_cluster_up{cluster="other",instance="b:8080",job="etcd-monitor"}', values: '1x453'}
      - {series: 'etcd_monitor_build_info{instance="c:8080",job="etcd-monitor",version="1.0.0"}', values: '1x3 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="vanished",instance="c:8080",job="etcd-monitor"}', values: '1x3 stale'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="vanished",instance="c:8080",job="etcd-monitor"}', values: '0x3 stale'}
    promql_expr_test:
      - {eval_time: 24h, expr: 'count(ALERTS{alertname="EtcdMonitorDown",alertstate="firing",severity="critical"})', exp_samples: [{value: 2}]}
      - {eval_time: 24h, expr: 'count(ALERTS{alertname="EtcdQuorumLost",alertstate="firing"})', exp_samples: [{value: 1}]}
      - eval_time: 25h
        expr: ALERTS{alertstate="firing",severity="critical"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMonitorDown",alertstate="firing",instance="a:8080",job="etcd-monitor",severity="critical",origin="exporter",kind="monitor_down",type="monitoring"}'}

  - name: a page stays if the target of its exporter vanishes, and ends if the cluster is removed
    interval: 4m
    input_series:
      - {series: 'up{instance="a:8080",job="etcd-monitor"}', values: '1x3 stale'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor",version="1.0.0"}', values: '1x3 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="vanished",instance="a:8080",job="etcd-monitor"}', values: '1x3 stale'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="vanished",instance="a:8080",job="etcd-monitor"}', values: '0x3 stale'}
      - {series: 'up{instance="b:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_build_info{instance="b:8080",job="etcd-monitor",version="1.0.0"}', values: '1x25'}
      - {series: 'etcd_monitor_cluster_up{cluster="removed",instance="b:8080",job="etcd-monitor"}', values: '1x3 stale'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="removed",instance="b:8080",job="etcd-monitor"}', values: '0x3 stale'}
    promql_expr_test:
      - eval_time: 12m
        expr: count(ALERTS{alertname="EtcdQuorumLost",alertstate="firing"})
        exp_samples: [{value: 2}]
      - eval_time: 92m
        expr: count by (cluster) (ALERTS{alertname="EtcdQuorumLost",alertstate="firing"})
        exp_samples: [{value: 1, labels: '{cluster="vanished"}'}]
