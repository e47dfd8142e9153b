# Pages stay while their subject cannot be measured, and end when the repair is seen.
# count_over_time shows that a page fired in every evaluation.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 1m

tests:
  - name: the page for two leaders outlasts their scrapes
    interval: 1m
    input_series:
      - {series: 'up{cluster="prod",instance="a:2379",job="etcd"}', values: '1x3 0x7 1x5'}
      - {series: 'etcd_server_id{cluster="prod",instance="a:2379",job="etcd",server_id="a"}', values: '1x3 stale _x7 1x5'}
      - {series: 'etcd_server_has_leader{cluster="prod",instance="a:2379",job="etcd"}', values: '1x3 stale _x7 1x5'}
      - {series: 'up{cluster="prod",instance="b:2379",job="etcd"}', values: '1x3 0x7 1x5'}
      - {series: 'etcd_server_id{cluster="prod",instance="b:2379",job="etcd",server_id="b"}', values: '1x3 stale _x7 1x5'}
      - {series: 'etcd_server_has_leader{cluster="prod",instance="b:2379",job="etcd"}', values: '1x3 stale _x7 1x5'}
      - {series: 'etcd_server_is_leader{cluster="prod",instance="a:2379",job="etcd"}', values: '1x3 stale _x7 1x5'}
      - {series: 'etcd_server_is_leader{cluster="prod",instance="b:2379",job="etcd"}', values: '1x3 stale _x7 0x5'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="prod",instance="a:2379",job="etcd",To="b"}', values: '0+2x3 stale _x7 0+2x5'}
    promql_expr_test:
      - eval_time: 11m
        expr: count(count_over_time(ALERTS{alertname="EtcdServerMultipleLeaders",alertstate="firing",severity="critical"}[10m30s]) == 11)
        exp_samples: [{value: 1}]
      - {eval_time: 16m, expr: 'ALERTS{alertname="EtcdServerMultipleLeaders",alertstate="firing",severity="critical"}', exp_samples: []}

  - name: the page for a member with other data stays until it is back with the right ones
    interval: 1m
    input_series:
      - {series: 'up{cluster="prod",instance="a:2379",job="etcd"}', values: '1x33'}
      - {series: 'etcd_server_id{cluster="prod",instance="a:2379",job="etcd",server_id="a"}', values: '1x33'}
      - {series: 'etcd_server_has_leader{cluster="prod",instance="a:2379",job="etcd"}', values: '1x33'}
      - {series: 'etcd_network_active_peers{cluster="prod",instance="a:2379",job="etcd",Local="a",Remote="b"}', values: '1x14 0x11 1x6'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="prod",instance="a:2379",job="etcd"}', values: '900x33'}
      - {series: 'etcd_server_proposals_applied_total{cluster="prod",instance="a:2379",job="etcd"}', values: '1000x33'}
      - {series: 'up{cluster="prod",instance="b:2379",job="etcd"}', values: '1x14 0x11 1x6'}
      - {series: 'etcd_server_id{cluster="prod",instance="b:2379",job="etcd",server_id="b"}', values: '1x14 stale _x11 1x6'}
      - {series: 'etcd_server_has_leader{cluster="prod",instance="b:2379",job="etcd"}', values: '1x14 stale _x11 1x6'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="prod",instance="b:2379",job="etcd"}', values: '500x14 stale _x11 900x6'}
      - {series: 'etcd_server_proposals_applied_total{cluster="prod",instance="b:2379",job="etcd"}', values: '1000x14 stale _x11 1000x6'}
    promql_expr_test:
      - eval_time: 26m
        expr: count(count_over_time(ALERTS{alertname="EtcdServerMemberDataDiffers",alertstate="firing",severity="critical"}[12m30s]) == 13)
        exp_samples: [{value: 1}]
      - {eval_time: 33m, expr: 'ALERTS{alertname="EtcdServerMemberDataDiffers",alertstate="firing",severity="critical"}', exp_samples: []}

  - name: the burn page outlasts the scrapes
    interval: 1m
    input_series:
      - {series: 'up{cluster="prod",instance="a:2379",job="etcd"}', values: '1x64 0x7 1x3'}
      - {series: 'etcd_server_id{cluster="prod",instance="a:2379",job="etcd",server_id="a"}', values: '1x64 stale _x7 1x3'}
      - {series: 'etcd_server_has_leader{cluster="prod",instance="a:2379",job="etcd"}', values: '1x64 stale _x7 1x3'}
      - {series: 'grpc_server_handled_total{cluster="prod",instance="a:2379",job="etcd",grpc_code="OK",grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+600x64 stale _x7 0+600x3'}
      - {series: 'grpc_server_handled_total{cluster="prod",instance="a:2379",job="etcd",grpc_code="Unavailable",grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"}', values: '0+600x64 stale _x7 0x3'}
    promql_expr_test:
      - eval_time: 73m
        expr: count(count_over_time(ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="firing",severity="critical"}[9m30s]) == 10)
        exp_samples: [{value: 1}]
      - {eval_time: 75m, expr: 'ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="firing",severity="critical"}', exp_samples: []}

  - name: a disk page stays while its member is dead, and ends when that is removed
    interval: 1m
    input_series:
      - {series: 'up{cluster="prod",instance="a:2379",job="etcd"}', values: '1x23'}
      - {series: 'etcd_server_id{cluster="prod",instance="a:2379",job="etcd",server_id="a"}', values: '1x23'}
      - {series: 'etcd_server_has_leader{cluster="prod",instance="a:2379",job="etcd"}', values: '1x23'}
      - {series: 'up{cluster="prod",instance="b:2379",job="etcd"}', values: '1x7 0x8 stale'}
      - {series: 'etcd_server_id{cluster="prod",instance="b:2379",job="etcd",server_id="b"}', values: '1x7 stale'}
      - {series: 'etcd_server_has_leader{cluster="prod",instance="b:2379",job="etcd"}', values: '1x7 stale'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",instance="b:2379",job="etcd",le="0.512"}', values: '0x7 stale'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",instance="b:2379",job="etcd",le="2.048"}', values: '0+600x7 stale'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",instance="b:2379",job="etcd",le="+Inf"}', values: '0+600x7 stale'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="prod",instance="b:2379",job="etcd"}', values: '0+600x7 stale'}
    promql_expr_test:
      - eval_time: 16m
        expr: count(count_over_time(ALERTS{alertname="EtcdServerWALFsyncSlow",alertstate="firing",severity="critical"}[9m30s]) == 10)
        exp_samples: [{value: 1}]
      - {eval_time: 23m, expr: 'ALERTS{alertname="EtcdServerWALFsyncSlow",alertstate="firing",severity="critical"}', exp_samples: []}

  - name: a defragmentation keeps a disk page from beginning, but does not end one
    interval: 1m
    input_series:
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",instance="a:2379",job="etcd",le="0.512"}', values: '0x12'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",instance="a:2379",job="etcd",le="2.048"}', values: '0+600x12'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",instance="a:2379",job="etcd",le="+Inf"}', values: '0+600x12'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="prod",instance="a:2379",job="etcd"}', values: '0+600x12'}
      - {series: 'etcd_disk_defrag_inflight{cluster="prod",instance="a:2379",job="etcd"}', values: '1x12'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",instance="b:2379",job="etcd",le="0.512"}', values: '0x12'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",instance="b:2379",job="etcd",le="2.048"}', values: '0+600x12'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",instance="b:2379",job="etcd",le="+Inf"}', values: '0+600x12'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="prod",instance="b:2379",job="etcd"}', values: '0+600x12'}
      - {series: 'etcd_disk_defrag_inflight{cluster="prod",instance="b:2379",job="etcd"}', values: '0x7 1x4'}
    promql_expr_test:
      - eval_time: 12m
        expr: count by (instance) (ALERTS{alertname="EtcdServerWALFsyncSlow",alertstate="firing",severity="critical"})
        exp_samples:
          - {value: 1, labels: '{instance="b:2379"}'}

  - name: a disk page stays while fewer and fewer syncs end, and then none
    interval: 1m
    input_series:
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",instance="a:2379",job="etcd",le="0.256"}', values: '10000x22 10600+600x3'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",instance="a:2379",job="etcd",le="2.048"}', values: '10000+600x8 14801+1x6 14807x6 15407+600x3'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",instance="a:2379",job="etcd",le="+Inf"}', values: '10000+600x8 14801+1x6 14807x6 15407+600x3'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="prod",instance="a:2379",job="etcd"}', values: '10000+600x8 14801+1x6 14807x6 15407+600x3'}
      - {series: 'etcd_server_proposals_pending{cluster="prod",instance="a:2379",job="etcd"}', values: '0x15 3x6 0x3'}
    promql_expr_test:
      - eval_time: 22m
        expr: sum(count_over_time(ALERTS{alertname="EtcdServerWALFsyncSlow",alertstate="firing",severity="critical"}[14m30s]))
        exp_samples: [{value: 15}]
      - eval_time: 25m
        expr: sum(count_over_time(ALERTS{alertname="EtcdServerWALFsyncSlow",alertstate="firing",severity="critical"}[30s]))
        exp_samples: []

  - name: the slow syncs of a defragmentation do not page after it
    interval: 1m
    input_series:
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",instance="a:2379",job="etcd",le="0.256"}', values: '0+600x2 1200x2 1800+600x8'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",instance="a:2379",job="etcd",le="2.048"}', values: '0+600x14'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",instance="a:2379",job="etcd",le="+Inf"}', values: '0+600x14'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="prod",instance="a:2379",job="etcd"}', values: '0+600x14'}
      - {series: 'etcd_disk_defrag_inflight{cluster="prod",instance="a:2379",job="etcd"}', values: '0x2 1x2 0x8'}
    promql_expr_test:
      - eval_time: 14m
        expr: sum(count_over_time(ALERTS{alertname="EtcdServerWALFsyncSlow",alertstate="firing",severity="critical"}[14m30s]))
        exp_samples: []

  - name: the page for the quota stays until it fires for the new address of its member
    interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="prod",instance="a:2379",job="etcd"}', values: '97x6 stale'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="prod",instance="a:2379",job="etcd"}', values: '100x6 stale'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="prod",instance="b:2379",job="etcd"}', values: '_x7 97x9'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="prod",instance="b:2379",job="etcd"}', values: '_x7 100x9'}
    promql_expr_test:
      - eval_time: 11m
        expr: sum(count_over_time(ALERTS{alertname="EtcdServerDatabaseNearQuota",alertstate="firing",severity="critical"}[5m30s]))
        exp_samples: [{value: 6}]
      - eval_time: 15m
        expr: sum(count_over_time(ALERTS{alertname="EtcdServerDatabaseNearQuota",alertstate="firing",severity="critical"}[30s]))
        exp_samples: [{value: 1}]
