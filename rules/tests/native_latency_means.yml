# Inside the bucket of the percentile, the mean decides. It is 110 ms for the syncs of m1, 90 ms for m2 and
# 505 ms for m3. That of m4 comes from outliers, and m5 syncs too rarely. Commits take 252 and 240 ms.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 1m

tests:
  - name: syncs that are steadily a little above the limit
    interval: 1m
    input_series:
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",member="m1",instance="m1:2379",job="etcd",le="0.064"}', values: '0x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",member="m1",instance="m1:2379",job="etcd",le="0.128"}', values: '0+100x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",member="m1",instance="m1:2379",job="etcd",le="+Inf"}', values: '0+100x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="prod",member="m1",instance="m1:2379",job="etcd"}', values: '0+100x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_sum{cluster="prod",member="m1",instance="m1:2379",job="etcd"}', values: '0+11.0x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",member="m2",instance="m2:2379",job="etcd",le="0.064"}', values: '0x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",member="m2",instance="m2:2379",job="etcd",le="0.128"}', values: '0+100x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",member="m2",instance="m2:2379",job="etcd",le="+Inf"}', values: '0+100x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="prod",member="m2",instance="m2:2379",job="etcd"}', values: '0+100x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_sum{cluster="prod",member="m2",instance="m2:2379",job="etcd"}', values: '0+9.0x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",member="m3",instance="m3:2379",job="etcd",le="0.256"}', values: '0x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",member="m3",instance="m3:2379",job="etcd",le="0.512"}', values: '0+100x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",member="m3",instance="m3:2379",job="etcd",le="+Inf"}', values: '0+100x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="prod",member="m3",instance="m3:2379",job="etcd"}', values: '0+100x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_sum{cluster="prod",member="m3",instance="m3:2379",job="etcd"}', values: '0+50.5x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",member="m4",instance="m4:2379",job="etcd",le="0.002"}', values: '0x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",member="m4",instance="m4:2379",job="etcd",le="0.004"}', values: '0+100x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",member="m4",instance="m4:2379",job="etcd",le="+Inf"}', values: '0+100x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="prod",member="m4",instance="m4:2379",job="etcd"}', values: '0+100x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_sum{cluster="prod",member="m4",instance="m4:2379",job="etcd"}', values: '0+11.0x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",member="m5",instance="m5:2379",job="etcd",le="0.064"}', values: '0x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",member="m5",instance="m5:2379",job="etcd",le="0.128"}', values: '0+5x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",member="m5",instance="m5:2379",job="etcd",le="+Inf"}', values: '0+5x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="prod",member="m5",instance="m5:2379",job="etcd"}', values: '0+5x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_sum{cluster="prod",member="m5",instance="m5:2379",job="etcd"}', values: '0+0.55x20'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="prod",member="m1",instance="m1:2379",job="etcd",le="0.128"}', values: '0x20'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="prod",member="m1",instance="m1:2379",job="etcd",le="0.256"}', values: '0+100x20'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="prod",member="m1",instance="m1:2379",job="etcd",le="+Inf"}', values: '0+100x20'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_count{cluster="prod",member="m1",instance="m1:2379",job="etcd"}', values: '0+100x20'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_sum{cluster="prod",member="m1",instance="m1:2379",job="etcd"}', values: '0+25.2x20'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="prod",member="m2",instance="m2:2379",job="etcd",le="0.128"}', values: '0x20'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="prod",member="m2",instance="m2:2379",job="etcd",le="0.256"}', values: '0+100x20'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="prod",member="m2",instance="m2:2379",job="etcd",le="+Inf"}', values: '0+100x20'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_count{cluster="prod",member="m2",instance="m2:2379",job="etcd"}', values: '0+100x20'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_sum{cluster="prod",member="m2",instance="m2:2379",job="etcd"}', values: '0+24.0x20'}
    promql_expr_test:
      - eval_time: 20m
        expr: count by (member, severity) (ALERTS{alertname="EtcdServerWALFsyncSlow",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{member="m1",severity="warning"}'}
          - {value: 1, labels: '{member="m3",severity="warning"}'}
          - {value: 1, labels: '{member="m3",severity="critical"}'}
      - eval_time: 20m
        expr: count by (member) (ALERTS{alertname="EtcdServerBackendCommitSlow",alertstate="firing"})
        exp_samples: [{value: 1, labels: '{member="m1"}'}]
