# Stalls of seconds.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 30s

tests:
  - name: syncs beyond the last bucket in three minutes, without a defragmentation
    interval: 1m
    input_series:
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",job="etcd",instance="m1:2379",pod="etcd-1",member="m1",le="0.002"}', values: '0+600x70'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",job="etcd",instance="m1:2379",pod="etcd-1",member="m1",le="1.024"}', values: '0+600x70'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",job="etcd",instance="m1:2379",pod="etcd-1",member="m1",le="8.192"}', values: '0+600x70'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",job="etcd",instance="m1:2379",pod="etcd-1",member="m1",le="+Inf"}', values: '0+600x4 3001+600x9 9002+600x9 15003+600x45'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="prod",job="etcd",instance="m1:2379",pod="etcd-1",member="m1"}', values: '0+600x4 3001+600x9 9002+600x9 15003+600x45'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",job="etcd",instance="once:2379",le="0.002"}', values: '0+600x70'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",job="etcd",instance="once:2379",le="1.024"}', values: '0+600x70'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",job="etcd",instance="once:2379",le="8.192"}', values: '0+600x70'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",job="etcd",instance="once:2379",le="+Inf"}', values: '0+600x4 3009+600x65'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="prod",job="etcd",instance="once:2379"}', values: '0+600x4 3009+600x65'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",job="etcd",instance="maintained:2379",le="0.002"}', values: '0+600x70'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",job="etcd",instance="maintained:2379",le="1.024"}', values: '0+600x70'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",job="etcd",instance="maintained:2379",le="8.192"}', values: '0+600x70'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",job="etcd",instance="maintained:2379",le="+Inf"}', values: '0+600x4 3001+600x9 9002+600x9 15003+600x45'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="prod",job="etcd",instance="maintained:2379"}', values: '0+600x4 3001+600x9 9002+600x9 15003+600x45'}
      - {series: 'grpc_server_started_total{cluster="prod",job="etcd",instance="maintained:2379",grpc_service="etcdserverpb.Maintenance",grpc_method="Defragment"}', values: '0x13 1x56'}
      - {series: 'grpc_server_handled_total{cluster="prod",job="etcd",instance="maintained:2379",grpc_service="etcdserverpb.Maintenance",grpc_method="Defragment",grpc_code="OK"}', values: '0x14 1x55'}
    promql_expr_test:
      - {eval_time: 24m, expr: 'ALERTS{alertname="EtcdServerMemberStalling",alertstate="firing"}', exp_samples: []}
      - eval_time: 40m
        expr: ALERTS{alertname="EtcdServerMemberStalling",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerMemberStalling",alertstate="firing",cluster="prod",instance="m1:2379",pod="etcd-1",member="m1",severity="warning",origin="native",kind="member_stalling",type="high_latency"}'}
      - {eval_time: 70m, expr: 'ALERTS{alertname="EtcdServerMemberStalling"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdServerMemberStalling
        eval_time: 40m
        exp_alerts:
          - exp_labels: {cluster: 'prod', instance: 'm1:2379', pod: etcd-1, member: m1, severity: 'warning', origin: 'native', kind: 'member_stalling', type: 'high_latency'}
            exp_annotations:
              summary: Member m1 of etcd cluster prod keeps stalling.
              description: WAL syncs on m1 in prod took more than a second on at least 3 occasions in the last hour. Each stall can expire leases and interrupt clients.
              resolved: Member m1 of etcd cluster prod stalled repeatedly.
              command: journalctl -u etcd --since=-1h | etcd-monitor explain
              run_on: the host of m1:2379 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberStalling.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod
