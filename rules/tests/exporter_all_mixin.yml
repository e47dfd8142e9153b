# Mistakes of other rule bundles, with one test each.
# '1x3' is 1 1 1 1.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 5m

tests:
  - name: the exporter with the largest counter disappears, which is not a leader change
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_leader_changes_per_hour",instance="a:8080",job="etcd-monitor"}', values: '3x20'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '31x20'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '40x5 stale'}
    promql_expr_test:
      - {eval_time: 100m, expr: 'count_over_time(ALERTS{alertname="EtcdLeaderFlapping"}[100m])', exp_samples: []}

  # 3 GB in 75 minutes, with a quota of 8 GiB. Another member, and one with the same
  # name in another cluster, grow later, but not for long enough.
  - name: a load that has ended is not a trend
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m1",source="status",instance="a:8080",job="etcd-monitor"}', values: '8589934592x150'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+200e6x15 3e9x130'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m2",source="status",instance="a:8080",job="etcd-monitor"}', values: '8589934592x150'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '4e9x47 4e9+30e6x28 4.84e9x70'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="next",member="m1",source="status",instance="a:8080",job="etcd-monitor"}', values: '8589934592x150'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="next",member="m1",instance="a:8080",job="etcd-monitor"}', values: '4e9x47 4e9+30e6x28 4.84e9x70'}
    promql_expr_test:
      - {eval_time: 10h, expr: 'count_over_time(ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing"}[10h])', exp_samples: []}

  # The database must grow for nearly five of the six hours, and may pause for at
  # most 35 minutes of the last two.
  - name: new growth warns once it shows over six hours, until it no longer shows over two
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m1",source="status",instance="a:8080",job="etcd-monitor"}', values: '8589934592x270'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '4e9x143 4e9+15e6x96 5.44e9x20'}
    promql_expr_test:
      - {eval_time: 17h5m, expr: 'count_over_time(ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing"}[17h])', exp_samples: []}
      - {eval_time: 17h10m, expr: 'count(ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 20h35m, expr: 'count(ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 20h40m, expr: 'ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing"}', exp_samples: []}

  - name: four slow applies in half a minute are 0.13 per second in the message, not 133.3m
    interval: 30s
    input_series:
      - {series: 'etcd_monitor_member_slow_applies_total{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+4x60'}
    alert_rule_test:
      - alertname: EtcdSlowApplies
        eval_time: 30m
        exp_alerts:
          - exp_labels: {cluster: prod, member: m1, severity: warning, origin: exporter, kind: slow_applies, type: high_latency}
            exp_annotations:
              summary: Member m1 of etcd cluster prod is slow to apply requests.
              description: >-
                On m1 in prod, 0.13 requests per second are taking more than 100ms. etcd also counts those that only waited, for example for the leader or the disk. The member's log shows them.
              resolved: Member m1 of etcd cluster prod was slow to apply requests.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSlowApplies.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod
