# Slow writes of clients. Each cluster is one case.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 1m

tests:
  - name: more than a tenth of a member's writes or transactions take over a second, for ten minutes
    interval: 1m
    input_series:
      # One client waits for each write, beside a busy member that is fast. It recovers after 20 minutes.
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="waits",instance="m1:2379",job="etcd",success="true",type="Put",le="1.024"}', values: '0x20 6000+6000x19'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="waits",instance="m1:2379",job="etcd",success="true",type="Put",le="+Inf"}', values: '0+10x20 6200+6000x19'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="waits",instance="m2:2379",job="etcd",success="true",type="Put",le="1.024"}', values: '0+6000x40'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="waits",instance="m2:2379",job="etcd",success="true",type="Put",le="+Inf"}', values: '0+6000x40'}
      # Fast transactions, which may be reads, do not hide slow writes.
      - {series: 'grpc_server_handling_seconds_bucket{cluster="deletes",instance="m1:2379",job="etcd",grpc_service="etcdserverpb.KV",grpc_method="DeleteRange",le="1"}', values: '0+88x40'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="deletes",instance="m1:2379",job="etcd",grpc_service="etcdserverpb.KV",grpc_method="DeleteRange",le="+Inf"}', values: '0+100x40'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="deletes",instance="m1:2379",job="etcd",grpc_service="etcdserverpb.KV",grpc_method="Txn",le="1"}', values: '0+6000x40'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="deletes",instance="m1:2379",job="etcd",grpc_service="etcdserverpb.KV",grpc_method="Txn",le="+Inf"}', values: '0+6000x40'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="transactions",instance="m1:2379",job="etcd",grpc_service="etcdserverpb.KV",grpc_method="Txn",le="1.0"}', values: '0+50x40'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="transactions",instance="m1:2379",job="etcd",grpc_service="etcdserverpb.KV",grpc_method="Txn",le="+Inf"}', values: '0+100x40'}
      # The rest stay quiet.
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="small share",instance="m1:2379",job="etcd",success="true",type="Put",le="1.024"}', values: '0+91x40'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="small share",instance="m1:2379",job="etcd",success="true",type="Put",le="+Inf"}', values: '0+100x40'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="lists",instance="m1:2379",job="etcd",success="true",type="Range",le="1.024"}', values: '0x40'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="lists",instance="m1:2379",job="etcd",success="true",type="Range",le="+Inf"}', values: '0+100x40'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="one burst",instance="m1:2379",job="etcd",success="true",type="Put",le="1.024"}', values: '0x40'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="one burst",instance="m1:2379",job="etcd",success="true",type="Put",le="+Inf"}', values: '0x2 5000x37'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="defragmented",instance="m1:2379",job="etcd",success="true",type="Put",le="1.024"}', values: '0x40'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="defragmented",instance="m1:2379",job="etcd",success="true",type="Put",le="+Inf"}', values: '0+100x40'}
      - {series: 'etcd_disk_defrag_inflight{cluster="defragmented",instance="m1:2379",job="etcd"}', values: '1x40'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="maintenance",instance="m1:2379",job="etcd",success="true",type="Compaction",le="1.024"}', values: '0x40'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="maintenance",instance="m1:2379",job="etcd",success="true",type="Compaction",le="+Inf"}', values: '0+100x40'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="logins",instance="m1:2379",job="etcd",success="true",type="Authenticate",le="1.024"}', values: '0x40'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="logins",instance="m1:2379",job="etcd",success="true",type="Authenticate",le="+Inf"}', values: '0+100x40'}
      # etcd's own histogram shows that the slow transactions are reads.
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="both",instance="m1:2379",job="etcd",success="true",type="Txn",le="1.024"}', values: '0+10x40'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="both",instance="m1:2379",job="etcd",success="true",type="Txn",le="+Inf"}', values: '0+10x40'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="both",instance="m1:2379",job="etcd",grpc_service="etcdserverpb.KV",grpc_method="Txn",le="1"}', values: '0+10x40'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="both",instance="m1:2379",job="etcd",grpc_service="etcdserverpb.KV",grpc_method="Txn",le="+Inf"}', values: '0+100x40'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="EtcdServerWritesSlow",alertstate="firing"}', exp_samples: []}
      - eval_time: 11m
        expr: ALERTS{alertname="EtcdServerWritesSlow",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerWritesSlow",alertstate="firing",cluster="waits",severity="warning",origin="native",kind="writes_slow",type="high_latency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerWritesSlow",alertstate="firing",cluster="deletes",severity="warning",origin="native",kind="writes_slow",type="high_latency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerWritesSlow",alertstate="firing",cluster="transactions",severity="warning",origin="native",kind="writes_slow",type="high_latency"}'}
      - eval_time: 23m
        expr: ALERTS{alertname="EtcdServerWritesSlow",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerWritesSlow",alertstate="firing",cluster="waits",severity="warning",origin="native",kind="writes_slow",type="high_latency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerWritesSlow",alertstate="firing",cluster="deletes",severity="warning",origin="native",kind="writes_slow",type="high_latency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerWritesSlow",alertstate="firing",cluster="transactions",severity="warning",origin="native",kind="writes_slow",type="high_latency"}'}
      - eval_time: 24m
        expr: ALERTS{alertname="EtcdServerWritesSlow",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerWritesSlow",alertstate="firing",cluster="deletes",severity="warning",origin="native",kind="writes_slow",type="high_latency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerWritesSlow",alertstate="firing",cluster="transactions",severity="warning",origin="native",kind="writes_slow",type="high_latency"}'}

  - name: a cluster needs three slow writes in five minutes
    interval: 1m
    input_series:
      - {series: 'etcd_server_proposals_committed_total{cluster="idle",instance="m1:2379",job="etcd"}', values: '0+0.5x30'}
      - {series: 'etcd_server_proposals_committed_total{cluster="prod",instance="m1:2379",job="etcd"}', values: '0+0.7x30'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="idle",instance="m1:2379",job="etcd",success="true",type="Put",le="1.024"}', values: '0x30'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="idle",instance="m1:2379",job="etcd",success="true",type="Put",le="+Inf"}', values: '0+0.5x30'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="prod",instance="m1:2379",job="etcd",success="true",type="Put",le="1.024"}', values: '0x30'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="prod",instance="m1:2379",job="etcd",success="true",type="Put",le="+Inf"}', values: '0+0.35x30'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="prod",instance="m2:2379",job="etcd",success="true",type="Put",le="1.024"}', values: '0x30'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="prod",instance="m2:2379",job="etcd",success="true",type="Put",le="+Inf"}', values: '0+0.35x30'}
    alert_rule_test:
      - alertname: EtcdServerWritesSlow
        eval_time: 20m
        exp_alerts:
          - exp_labels: {cluster: prod, severity: warning, origin: native, kind: writes_slow, type: high_latency}
            exp_annotations:
              summary: Writes to etcd cluster prod are slow.
              description: On the slowest member of prod, 100% of recent writes or transactions took more than a second.
              resolved: Writes to etcd cluster prod were slow.
              command: etcd-monitor diagnose
              run_on: any etcd host in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWritesSlow.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod
