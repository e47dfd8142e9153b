# Native pages also end when an exporter shows that their subject was removed.
rule_files: [../etcd-monitor.rules.yml, ../etcd-native.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns, etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 1m

tests:
  - name: a cluster must be gone from both the exporter and service discovery
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor"}', values: '1x15'}
      - {series: 'etcd_monitor_cluster_up{cluster="removed",instance="a:8080",job="etcd-monitor"}', values: '1x2 0x4 stale'}
      - {series: 'up{cluster="removed",instance="removed-a:2379",job="etcd"}', values: '1x2 0x4 stale'}
      - {series: 'etcd_server_id{cluster="removed",instance="removed-a:2379",server_id="a",job="etcd"}', values: '1x2 stale'}
      - {series: 'etcd_server_has_leader{cluster="removed",instance="removed-a:2379",job="etcd"}', values: '1x2 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="vanished",instance="a:8080",job="etcd-monitor"}', values: '1x2 0x12'}
      - {series: 'up{cluster="vanished",instance="vanished-a:2379",job="etcd"}', values: '1x2 0x4 stale'}
      - {series: 'etcd_server_id{cluster="vanished",instance="vanished-a:2379",server_id="a",job="etcd"}', values: '1x2 stale'}
      - {series: 'etcd_server_has_leader{cluster="vanished",instance="vanished-a:2379",job="etcd"}', values: '1x2 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="down",instance="a:8080",job="etcd-monitor"}', values: '1x2 0x4 stale'}
      - {series: 'up{cluster="down",instance="down-a:2379",job="etcd"}', values: '1x2 0x12'}
      - {series: 'etcd_server_id{cluster="down",instance="down-a:2379",server_id="a",job="etcd"}', values: '1x2 stale'}
      - {series: 'etcd_server_has_leader{cluster="down",instance="down-a:2379",job="etcd"}', values: '1x2 stale'}
    promql_expr_test:
      - eval_time: 7m
        expr: group by (cluster) (ALERTS{alertname="EtcdServerClusterUnreachable",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="down"}'}, {value: 1, labels: '{cluster="removed"}'}, {value: 1, labels: '{cluster="vanished"}'}]
      - eval_time: 15m
        expr: group by (cluster) (ALERTS{alertname="EtcdServerClusterUnreachable",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="down"}'}, {value: 1, labels: '{cluster="vanished"}'}]

  - name: the target of a removed member holds no page
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="removed",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_info{cluster="removed",member_id="a",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_info{cluster="removed",member_id="b",instance="a:8080",job="etcd-monitor"}', values: '1x8 stale'}
      - {series: 'up{cluster="removed",instance="removed-a:2379",job="etcd"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="removed",instance="removed-a:2379",server_id="a",job="etcd"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{cluster="removed",instance="removed-a:2379",job="etcd"}', values: '1x20'}
      - {series: 'up{cluster="removed",instance="removed-b:2379",job="etcd"}', values: '1x6 0x13'}
      - {series: 'etcd_server_id{cluster="removed",instance="removed-b:2379",server_id="b",job="etcd"}', values: '1x6 stale'}
      - {series: 'etcd_server_has_leader{cluster="removed",instance="removed-b:2379",job="etcd"}', values: '1x6 stale'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="removed",instance="removed-b:2379",job="etcd"}', values: '97x6 stale'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="removed",instance="removed-b:2379",job="etcd"}', values: '100x6 stale'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="listed",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_info{cluster="listed",member_id="a",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_info{cluster="listed",member_id="b",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'up{cluster="listed",instance="listed-a:2379",job="etcd"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="listed",instance="listed-a:2379",server_id="a",job="etcd"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{cluster="listed",instance="listed-a:2379",job="etcd"}', values: '1x20'}
      - {series: 'up{cluster="listed",instance="listed-b:2379",job="etcd"}', values: '1x6 0x13'}
      - {series: 'etcd_server_id{cluster="listed",instance="listed-b:2379",server_id="b",job="etcd"}', values: '1x6 stale'}
      - {series: 'etcd_server_has_leader{cluster="listed",instance="listed-b:2379",job="etcd"}', values: '1x6 stale'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="listed",instance="listed-b:2379",job="etcd"}', values: '97x6 stale'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="listed",instance="listed-b:2379",job="etcd"}', values: '100x6 stale'}
    promql_expr_test:
      - eval_time: 8m
        expr: group by (cluster) (ALERTS{alertname="EtcdServerDatabaseNearQuota",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="listed"}'}, {value: 1, labels: '{cluster="removed"}'}]
      - eval_time: 20m
        expr: group by (cluster) (ALERTS{alertname="EtcdServerDatabaseNearQuota",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="listed"}'}]

  - name: a cluster that lives on without the exporter still pages
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x2 stale'}
      - {series: 'up{cluster="prod",instance="prod-a:2379",job="etcd"}', values: '1x20 stale'}
      - {series: 'etcd_server_id{cluster="prod",instance="prod-a:2379",server_id="a",job="etcd"}', values: '1x20 stale'}
      - {series: 'etcd_server_has_leader{cluster="prod",instance="prod-a:2379",job="etcd"}', values: '1x20 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="removed",instance="a:8080",job="etcd-monitor"}', values: '1x2 stale'}
      - {series: 'up{cluster="removed",instance="removed-b:2379",job="etcd"}', values: '1x5 stale'}
      - {series: 'etcd_server_id{cluster="removed",instance="removed-b:2379",server_id="b",job="etcd"}', values: '1x5 stale'}
      - {series: 'etcd_server_has_leader{cluster="removed",instance="removed-b:2379",job="etcd"}', values: '1x5 stale'}
    promql_expr_test:
      - eval_time: 25m
        expr: group by (cluster) (ALERTS{alertname="EtcdServerClusterUnreachable",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="prod"}'}]

  - name: the page of a removed member ends without a label cluster, and while another member is down
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x15'}
      - {series: 'etcd_monitor_member_info{cluster="prod",member_id="a",instance="a:8080",job="etcd-monitor"}', values: '1x15'}
      - {series: 'etcd_monitor_member_info{cluster="prod",member_id="b",instance="a:8080",job="etcd-monitor"}', values: '1x11 stale'}
      - {series: 'up{instance="bare-a:2379",job="etcd"}', values: '1x15'}
      - {series: 'etcd_server_id{instance="bare-a:2379",server_id="a",job="etcd"}', values: '1x15'}
      - {series: 'etcd_server_has_leader{instance="bare-a:2379",job="etcd"}', values: '1x15'}
      - {series: 'up{instance="bare-b:2379",job="etcd"}', values: '1x6 0x8'}
      - {series: 'etcd_server_id{instance="bare-b:2379",server_id="b",job="etcd"}', values: '1x6 stale'}
      - {series: 'etcd_server_has_leader{instance="bare-b:2379",job="etcd"}', values: '1x6 stale'}
      - {series: 'up{instance="bare-c:2379",job="etcd"}', values: '1x6 0x8'}
      - {series: 'etcd_server_id{instance="bare-c:2379",server_id="c",job="etcd"}', values: '1x6 stale'}
      - {series: 'etcd_server_has_leader{instance="bare-c:2379",job="etcd"}', values: '1x6 stale'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="bare-b:2379",job="etcd"}', values: '97x6 stale'}
      - {series: 'etcd_server_quota_backend_bytes{instance="bare-b:2379",job="etcd"}', values: '100x6 stale'}
    promql_expr_test:
      - eval_time: 11m
        expr: group by (cluster) (ALERTS{alertname="EtcdServerDatabaseNearQuota",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="etcd"}'}]
      - eval_time: 15m
        expr: group by (cluster) (ALERTS{alertname="EtcdServerDatabaseNearQuota",alertstate="firing",severity="critical"})
        exp_samples: []
