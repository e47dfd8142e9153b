# Sizes that rise and fall with each compaction. '1x3' is 1 1 1 1.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 150s

tests:
  - name: the alert on free space lasts through compactions, until a defragmentation or a day without free space
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="hourly",member="m1",instance="a:8080",job="etcd-monitor"}', values: '600e6x320'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="hourly",member="m1",instance="a:8080",job="etcd-monitor"}', values: '180e6+14e6x11 180e6+14e6x11 180e6+14e6x11 180e6+14e6x11 180e6x280'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="daily",member="m1",instance="a:8080",job="etcd-monitor"}', values: '600e6x320'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="daily",member="m1",instance="a:8080",job="etcd-monitor"}', values: '180e6+14e5x287 180e6x32'}
      # The peak is now and then just over half of the file.
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="often",member="m1",instance="a:8080",job="etcd-monitor"}', values: '600e6x320'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="often",member="m1",instance="a:8080",job="etcd-monitor"}', values: '290e6x8 310e6 290e6x8 310e6 290e6x300'}
      # Defragmented at 115m, with much more data than just after a compaction.
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="defragmented",member="m1",instance="a:8080",job="etcd-monitor"}', values: '6e9x22 4e9x300'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="defragmented",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1e9+25e7x11 1e9+3e8x10 4e9x300'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="refilled",member="m1",instance="a:8080",job="etcd-monitor"}', values: '600e6x320'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="refilled",member="m1",instance="a:8080",job="etcd-monitor"}', values: '180e6x12 550e6x310'}
    promql_expr_test:
      - eval_time: 110m
        expr: group by (cluster) (count_over_time(ALERTS{alertname="EtcdDatabaseFragmented",alertstate="firing"}[81m]) == 33)
        exp_samples: [{value: 1, labels: '{cluster="hourly"}'}, {value: 1, labels: '{cluster="daily"}'}, {value: 1, labels: '{cluster="often"}'}, {value: 1, labels: '{cluster="defragmented"}'}, {value: 1, labels: '{cluster="refilled"}'}]
      - &firing
        eval_time: 115m
        expr: group by (cluster) (ALERTS{alertname="EtcdDatabaseFragmented",alertstate="firing"})
        exp_samples: [{value: 1, labels: '{cluster="hourly"}'}, {value: 1, labels: '{cluster="daily"}'}, {value: 1, labels: '{cluster="often"}'}, {value: 1, labels: '{cluster="refilled"}'}]
      - {<<: *firing, eval_time: 1435m, exp_samples: [{value: 1, labels: '{cluster="hourly"}'}, {value: 1, labels: '{cluster="daily"}'}, {value: 1, labels: '{cluster="often"}'}, {value: 1, labels: '{cluster="refilled"}'}]}
      - {<<: *firing, eval_time: 1505m, exp_samples: [{value: 1, labels: '{cluster="hourly"}'}, {value: 1, labels: '{cluster="daily"}'}, {value: 1, labels: '{cluster="often"}'}]}
