# How often the leader may change.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: four leader changes within an hour are too many, three are not
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="four",instance="a:8080",job="etcd-monitor"}', values: '1x150'}
      - {series: 'etcd_monitor_threshold{cluster="four",name="max_leader_changes_per_hour",instance="a:8080",job="etcd-monitor"}', values: '3x150'}
      - {series: 'etcd_monitor_cluster_up{cluster="three",instance="a:8080",job="etcd-monitor"}', values: '1x150'}
      - {series: 'etcd_monitor_threshold{cluster="three",name="max_leader_changes_per_hour",instance="a:8080",job="etcd-monitor"}', values: '3x150'}
      - {series: 'etcd_monitor_cluster_voters{cluster="four",instance="a:8080",job="etcd-monitor"}', values: '3x150'}
      - {series: 'etcd_monitor_cluster_voters{cluster="three",instance="a:8080",job="etcd-monitor"}', values: '3x150'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="four",instance="a:8080",job="etcd-monitor"}', values: '7x4 8x4 9x4 10x4 11x130'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="three",instance="a:8080",job="etcd-monitor"}', values: '7x4 8x4 9x4 10x140'}
    promql_expr_test:
      - {eval_time: 19m, expr: 'ALERTS{alertname="EtcdLeaderFlapping"}', exp_samples: []}
      - eval_time: 21m
        expr: ALERTS{alertname="EtcdLeaderFlapping",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdLeaderFlapping",alertstate="firing",cluster="four",severity="warning",origin="exporter",kind="leader_flapping",type="leader_election"}'}
      # The first of the four changes leaves the window at 1h05m. The alert is kept
      # for 15 minutes.
      - {eval_time: 78m, expr: 'count(ALERTS{alertname="EtcdLeaderFlapping",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 81m, expr: 'ALERTS{alertname="EtcdLeaderFlapping"}', exp_samples: []}
      - {eval_time: 2h, expr: 'count_over_time(ALERTS{alertname="EtcdLeaderFlapping",cluster="three"}[2h])', exp_samples: []}

  - name: a rolling restart of five members changes the leader five times
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="five",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_threshold{cluster="five",name="max_leader_changes_per_hour",instance="a:8080",job="etcd-monitor"}', values: '3x100'}
      - {series: 'etcd_monitor_cluster_voters{cluster="five",instance="a:8080",job="etcd-monitor"}', values: '5x100'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="five",instance="a:8080",job="etcd-monitor"}', values: '0x4 1x4 2x4 3x4 4x4 5x70'}
      - {series: 'etcd_monitor_cluster_up{cluster="six changes",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_threshold{cluster="six changes",name="max_leader_changes_per_hour",instance="a:8080",job="etcd-monitor"}', values: '3x100'}
      - {series: 'etcd_monitor_cluster_voters{cluster="six changes",instance="a:8080",job="etcd-monitor"}', values: '5x100'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="six changes",instance="a:8080",job="etcd-monitor"}', values: '0x4 1x4 2x4 3x4 4x4 5x4 6x70'}
    promql_expr_test:
      - {eval_time: 90m, expr: 'count by (cluster) (count_over_time(ALERTS{alertname="EtcdLeaderFlapping",alertstate="firing"}[90m]))', exp_samples: [{value: 1, labels: '{cluster="six changes"}'}]}

  - name: the configured limit applies
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_leader_changes_per_hour",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_cluster_voters{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '3x100'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '0x9 1x9 2x70'}
    promql_expr_test:
      - {eval_time: 19m, expr: 'ALERTS{alertname="EtcdLeaderFlapping"}', exp_samples: []}
      - {eval_time: 21m, expr: 'count(ALERTS{alertname="EtcdLeaderFlapping",alertstate="firing"})', exp_samples: [{value: 1}]}

  # The largest counter disappears. If the maximum were taken before increase(),
  # that would look like a counter reset.
  - name: an exporter that restarts or disappears is not a leader change
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_leader_changes_per_hour",instance="a:8080",job="etcd-monitor"}', values: '3x100'}
      - {series: 'etcd_monitor_cluster_voters{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '3x100'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '31x20 0x70'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '40x30 stale'}
    promql_expr_test:
      - {eval_time: 90m, expr: 'count_over_time(ALERTS{alertname="EtcdLeaderFlapping"}[90m])', exp_samples: []}
