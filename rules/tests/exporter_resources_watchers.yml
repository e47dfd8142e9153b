# A steady leak of watchers. internal/tests/ruletest/watchers_test.go adds noise, rhythms, restarts and repairs.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 5m

tests:
  - name: watchers above the limit warn after three days of growth
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x870'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="watchers",instance="a:8080",job="etcd-monitor"}', values: '10000x870'}
      - {series: 'etcd_monitor_member_watchers{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '10000+10x870'}
      - {series: 'etcd_monitor_member_watchers{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '5000x870'}
      - {series: 'etcd_monitor_cluster_up{cluster="level",instance="a:8080",job="etcd-monitor"}', values: '1x870'}
      - {series: 'etcd_monitor_threshold{cluster="level",name="watchers",instance="a:8080",job="etcd-monitor"}', values: '10000x870'}
      - {series: 'etcd_monitor_member_watchers{cluster="level",member="m1",instance="a:8080",job="etcd-monitor"}', values: '40000x870'}
      - {series: 'etcd_monitor_cluster_up{cluster="few",instance="a:8080",job="etcd-monitor"}', values: '1x870'}
      - {series: 'etcd_monitor_threshold{cluster="few",name="watchers",instance="a:8080",job="etcd-monitor"}', values: '10000x870'}
      - {series: 'etcd_monitor_member_watchers{cluster="few",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000+10x870'}
      - {series: 'etcd_monitor_member_watchers{cluster="few",member="m2",instance="a:8080",job="etcd-monitor"}', values: '1000+10x870'}
    promql_expr_test:
      - {eval_time: 72h25m, expr: 'ALERTS{alertname="EtcdWatcherLeak",alertstate="firing"}', exp_samples: []}
      - eval_time: 72h30m
        expr: ALERTS{alertname="EtcdWatcherLeak",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdWatcherLeak",alertstate="firing",cluster="prod",severity="warning",origin="exporter",kind="watcher_explosion",type="resource"}'}
