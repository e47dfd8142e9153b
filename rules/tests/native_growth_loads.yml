# Growth, and whether it will fill the database. '1x3' is 1 1 1 1.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 5m

tests:
  - name: a database without a quota does not fill up
    interval: 5m
    input_series:
      - {series: 'etcd_server_quota_backend_bytes{cluster="c",instance="1",job="etcd"}', values: '-1x100'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="c",instance="1",job="etcd"}', values: '1e9+1e7x100'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="c",instance="1",job="etcd"}', values: '9e8+1e7x100'}
    promql_expr_test:
      - {eval_time: 8h, expr: 'count_over_time(ALERTS{alertstate="firing",type="disk_usage"}[8h])', exp_samples: []}

  # 3 GB in 75 minutes, with a quota of 8 GiB; and growth of 250 MB per hour, with
  # another 200 MB that are compacted every hour.
  - name: a load that has ended is not a trend, growth in waves is
    interval: 5m
    input_series:
      - {series: 'etcd_server_quota_backend_bytes{cluster="loaded",instance="1",job="etcd"}', values: '8589934592x150'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="loaded",instance="1",job="etcd"}', values: '0+200e6x15 3e9x130'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="waves",instance="2",job="etcd"}', values: '8589934592x150'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="waves",instance="2",job="etcd"}', values: '4500e6+37e6x11 4750e6+37e6x11 5000e6+37e6x11 5250e6+37e6x11 5500e6+37e6x11 5750e6+37e6x11 6000e6+37e6x11 6250e6+37e6x11 6500e6+37e6x11 6750e6+37e6x11 7000e6+37e6x11 7250e6+37e6x11'}
    promql_expr_test:
      - {eval_time: 10h, expr: 'count_over_time(ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing",cluster="loaded"}[10h])', exp_samples: []}
      - {eval_time: 10h, expr: 'count_over_time(ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing",cluster="waves"}[6h:5m]) == 72', exp_samples: [{value: 72, labels: '{alertname="EtcdServerDatabaseFillingUp",alertstate="firing",cluster="waves",instance="2",kind="database_filling_up",origin="native",severity="warning",type="disk_usage"}'}]}

  # The database must grow for nearly five of the six hours, and may pause for at
  # most 35 minutes of the last two.
  - name: new growth warns once it shows over six hours, until it no longer shows over two
    interval: 5m
    input_series:
      - {series: 'etcd_server_quota_backend_bytes{cluster="c",instance="1",job="etcd"}', values: '8589934592x270'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="c",instance="1",job="etcd"}', values: '4e9x143 4e9+15e6x96 5.44e9x20'}
    promql_expr_test:
      - {eval_time: 17h5m, expr: 'count_over_time(ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing"}[17h])', exp_samples: []}
      - {eval_time: 17h10m, expr: 'count(ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 20h35m, expr: 'count(ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 20h40m, expr: 'ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing"}', exp_samples: []}
