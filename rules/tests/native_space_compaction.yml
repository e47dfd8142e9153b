# Sizes that rise and fall with each compaction. '1x3' is 1 1 1 1.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 150s

tests:
  - name: the alert on free space lasts through compactions, until a defragmentation or a day without free space
    interval: 5m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="hourly",instance="1",job="etcd"}', values: '600e6x320'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="hourly",instance="1",job="etcd"}', values: '180e6+14e6x11 180e6+14e6x11 180e6+14e6x11 180e6+14e6x11 180e6x280'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="daily",instance="1",job="etcd"}', values: '600e6x320'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="daily",instance="1",job="etcd"}', values: '180e6+14e5x287 180e6x32'}
      # The peak is now and then just over half of the file.
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="often",instance="1",job="etcd"}', values: '600e6x320'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="often",instance="1",job="etcd"}', values: '290e6x8 310e6 290e6x8 310e6 290e6x300'}
      # Defragmented at 115m, with much more data than just after a compaction.
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="defragmented",instance="1",job="etcd"}', values: '6e9x22 4e9x300'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="defragmented",instance="1",job="etcd"}', values: '1e9+25e7x11 1e9+3e8x10 4e9x300'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="refilled",instance="1",job="etcd"}', values: '600e6x320'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="refilled",instance="1",job="etcd"}', values: '180e6x12 550e6x310'}
    promql_expr_test:
      - eval_time: 110m
        expr: group by (cluster) (count_over_time(ALERTS{alertname="EtcdServerDatabaseFragmented",alertstate="firing"}[81m]) == 33)
        exp_samples: [{value: 1, labels: '{cluster="hourly"}'}, {value: 1, labels: '{cluster="daily"}'}, {value: 1, labels: '{cluster="often"}'}, {value: 1, labels: '{cluster="defragmented"}'}, {value: 1, labels: '{cluster="refilled"}'}]
      - &firing
        eval_time: 115m
        expr: group by (cluster) (ALERTS{alertname="EtcdServerDatabaseFragmented",alertstate="firing"})
        exp_samples: [{value: 1, labels: '{cluster="hourly"}'}, {value: 1, labels: '{cluster="daily"}'}, {value: 1, labels: '{cluster="often"}'}, {value: 1, labels: '{cluster="refilled"}'}]
      - {<<: *firing, eval_time: 1435m, exp_samples: [{value: 1, labels: '{cluster="hourly"}'}, {value: 1, labels: '{cluster="daily"}'}, {value: 1, labels: '{cluster="often"}'}, {value: 1, labels: '{cluster="refilled"}'}]}
      - {<<: *firing, eval_time: 1505m, exp_samples: [{value: 1, labels: '{cluster="hourly"}'}, {value: 1, labels: '{cluster="daily"}'}, {value: 1, labels: '{cluster="often"}'}]}
